//! The container of iden3's binary formats: four letters, version, number of sections; a section:
//! kind, length, content. Numbers are little endian, kinds come in any order.

use super::CeremonyError;
use ark_ff::{BigInt, PrimeField};
use std::collections::BTreeMap;
use std::io::{Read, Seek, SeekFrom, Write};

/// A file whose sections are read in parts.
pub(super) struct Sections<R> {
    source: R,
    format: &'static str,
    /// Index and length.
    indices: BTreeMap<u32, (u64, u64)>,
}

/// Takes bytes off the front; `None` if there are fewer.
pub(super) fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (taken, after) = rest.split_first_chunk()?;
    *rest = after;
    Some(*taken)
}

/// Takes a number off the front.
pub(super) fn number(rest: &mut &[u8]) -> Option<u32> {
    take(rest).map(u32::from_le_bytes)
}

/// Takes a field's size and modulus off the front, which have to be these.
pub(super) fn is_field<F: PrimeField<BigInt = BigInt<4>>>(rest: &mut &[u8]) -> bool {
    let modulus: Vec<u8> = F::MODULUS.0.into_iter().flat_map(u64::to_le_bytes).collect();
    number(rest) == Some(32) && take::<32>(rest).is_some_and(|bytes| *modulus == bytes)
}

impl<R: Read + Seek> Sections<R> {
    /// # Errors
    /// [`CeremonyError::Format`] for another format or version, or a file that ends early.
    pub(super) fn open(mut source: R, format: &'static str) -> Result<Sections<R>, CeremonyError> {
        let fault = |fault| CeremonyError::Format { format, fault };
        let length = source.seek(SeekFrom::End(0))?;
        source.rewind()?;
        let mut head = [0; 12];
        source.read_exact(&mut head).map_err(|_| fault("it is too short"))?;
        let rest = &mut head.as_slice();
        if take::<4>(rest).as_ref().map(<[u8; 4]>::as_slice) != Some(format.as_bytes())
            || number(rest) != Some(1)
        {
            return Err(fault("another format or version"));
        }
        let mut indices = BTreeMap::new();
        let mut at = 12u64;
        for _ in 0..number(rest).unwrap_or(0) {
            let mut head = [0; 12];
            source.seek(SeekFrom::Start(at))?;
            source.read_exact(&mut head).map_err(|_| fault("it ends early"))?;
            let (kind, size) = head.split_at(4);
            let kind = kind.try_into().map(u32::from_le_bytes).unwrap_or_default();
            let size = size.try_into().map(u64::from_le_bytes).unwrap_or_default();
            let start = at.saturating_add(12);
            at = start.saturating_add(size);
            if at > length {
                return Err(fault("it ends early"));
            }
            if indices.insert(kind, (start, size)).is_some() {
                return Err(fault("a section comes twice"));
            }
        }
        Ok(Sections { source, format, indices })
    }

    pub(super) fn fault(&self, fault: &'static str) -> CeremonyError {
        CeremonyError::Format { format: self.format, fault }
    }

    /// Length of a section; 0 if there is none.
    pub(super) fn length(&self, kind: u32) -> u64 {
        self.indices.get(&kind).map_or(0, |(_, length)| *length)
    }

    /// A part of a section.
    pub(super) fn part(
        &mut self,
        kind: u32,
        from: u64,
        length: u64,
    ) -> Result<Vec<u8>, CeremonyError> {
        let (start, size) =
            *self.indices.get(&kind).ok_or_else(|| self.fault("a section is missing"))?;
        if from.checked_add(length).is_none_or(|end| end > size) {
            return Err(self.fault("a section is too short"));
        }
        let mut bytes =
            vec![0; usize::try_from(length).map_err(|_| self.fault("a section is too long"))?];
        self.source.seek(SeekFrom::Start(start.saturating_add(from)))?;
        self.source.read_exact(&mut bytes)?;
        Ok(bytes)
    }

    /// A whole section.
    pub(super) fn whole(&mut self, kind: u32) -> Result<Vec<u8>, CeremonyError> {
        self.part(kind, 0, self.length(kind))
    }
}

/// Writes the head of a file.
pub(super) fn begin(
    out: &mut impl Write,
    format: &str,
    sections: u32,
) -> Result<(), CeremonyError> {
    out.write_all(format.as_bytes())?;
    out.write_all(&1u32.to_le_bytes())?;
    Ok(out.write_all(&sections.to_le_bytes())?)
}

/// Writes a section.
pub(super) fn write(out: &mut impl Write, kind: u32, content: &[u8]) -> Result<(), CeremonyError> {
    out.write_all(&kind.to_le_bytes())?;
    out.write_all(&u64::try_from(content.len()).unwrap_or(u64::MAX).to_le_bytes())?;
    Ok(out.write_all(content)?)
}
