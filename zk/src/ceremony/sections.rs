//! Reads and writes the sections of a `.zkey` file.
//!
//! The file uses iden3's binary container. It begins with the letters "zkey", the version (u32) and
//! the number of sections (u32). Each section consists of its kind (u32), its length (u64) and its
//! content. Numbers are little endian, and the sections can come in any order.

use super::CeremonyError::{self, Format};
use ark_ff::{BigInt, PrimeField};
use std::collections::BTreeMap;
use std::io::{Read, Seek, SeekFrom, Write};

const MAGIC: [u8; 4] = *b"zkey";

/// A file whose sections are read on demand.
pub(super) struct Sections<R> {
    source: R,
    /// For each kind of section, the offset of its content in the file and its length, in bytes.
    locations: BTreeMap<u32, (u64, u64)>,
}

pub(super) fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (taken, after) = rest.split_first_chunk()?;
    *rest = after;
    Some(*taken)
}

pub(super) fn number(rest: &mut &[u8]) -> Option<u32> {
    take(rest).map(u32::from_le_bytes)
}

/// Consumes the description of a prime field from `rest`, and returns whether it describes `F`. The
/// description is the size of an element in bytes, followed by the modulus.
pub(super) fn is_field<F: PrimeField<BigInt = BigInt<4>>>(rest: &mut &[u8]) -> bool {
    let modulus: Vec<u8> = F::MODULUS.0.into_iter().flat_map(u64::to_le_bytes).collect();
    number(rest) == Some(32) && take::<32>(rest).is_some_and(|bytes| *modulus == bytes)
}

impl<R: Read + Seek> Sections<R> {
    /// Checks the file's header and locates all sections, without reading their contents.
    ///
    /// # Errors
    /// [`CeremonyError::Format`] if the file has another format or version, is truncated, or has
    /// two sections of the same kind.
    pub(super) fn open(mut source: R) -> Result<Sections<R>, CeremonyError> {
        let length = source.seek(SeekFrom::End(0))?;
        source.rewind()?;
        let mut head = [0; 12];
        source.read_exact(&mut head).map_err(|_| Format("it is too short"))?;
        let rest = &mut head.as_slice();
        if take(rest) != Some(MAGIC) || number(rest) != Some(1) {
            return Err(Format("another format or version"));
        }
        let mut locations = BTreeMap::new();
        let mut at = 12u64;
        for _ in 0..number(rest).unwrap_or(0) {
            let mut head = [0; 12];
            source.seek(SeekFrom::Start(at))?;
            source.read_exact(&mut head).map_err(|_| Format("it ends early"))?;
            let (kind, size) = head.split_at(4);
            let kind = kind.try_into().map(u32::from_le_bytes).unwrap_or_default();
            let size = size.try_into().map(u64::from_le_bytes).unwrap_or_default();
            let start = at.saturating_add(12);
            at = start.saturating_add(size);
            if at > length {
                return Err(Format("it ends early"));
            }
            if locations.insert(kind, (start, size)).is_some() {
                return Err(Format("a section comes twice"));
            }
        }
        Ok(Sections { source, locations })
    }

    /// Returns the length in bytes of the section of this kind, or 0 if the section is missing.
    pub(super) fn length(&self, kind: u32) -> u64 {
        self.locations.get(&kind).map_or(0, |(_, length)| *length)
    }

    pub(super) fn read(&mut self, kind: u32) -> Result<Vec<u8>, CeremonyError> {
        let (start, size) = *self.locations.get(&kind).ok_or(Format("a section is missing"))?;
        let size = usize::try_from(size).map_err(|_| Format("a section is too long"))?;
        let mut bytes = vec![0; size];
        self.source.seek(SeekFrom::Start(start))?;
        self.source.read_exact(&mut bytes)?;
        Ok(bytes)
    }
}

pub(super) fn begin(out: &mut impl Write, sections: u32) -> Result<(), CeremonyError> {
    out.write_all(&MAGIC)?;
    out.write_all(&1u32.to_le_bytes())?;
    Ok(out.write_all(&sections.to_le_bytes())?)
}

pub(super) fn write(out: &mut impl Write, kind: u32, content: &[u8]) -> Result<(), CeremonyError> {
    out.write_all(&kind.to_le_bytes())?;
    out.write_all(&u64::try_from(content.len()).unwrap_or(u64::MAX).to_le_bytes())?;
    Ok(out.write_all(content)?)
}
