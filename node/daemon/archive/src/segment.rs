//! Reads and encodes [`Segment`] files.
//!
//! The preface is verified against the shard's [`Trust`], and each epoch's [`Body`] against the
//! preface.
//!
//! | part | bytes |
//! | --- | --- |
//! | a magic line that ends in the format's version | `smt segment 1` and a line feed |
//! | the [`Preface`] | one [`Frame`] |
//! | the body of each epoch in which something has happened | one frame each |
//! | a checksum | BLAKE3 of all bytes before it |
//!
//! The checksum does not authenticate the content, because anybody can recompute it. Its purpose is
//! to detect damage that the other checks miss: changes to bits that decompression (DEFLATE)
//! ignores.

use crate::body::{Decided, Expected};
use crate::error::{ArchiveError, Flaw};
use crate::frame::{CUT_OFF, Frame, LENGTH_BYTES};
use crate::preface::{PREFACE_BYTES_MAX, Preface};
use crate::trust::Trust;
use smt_ledger::history::Body;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Write};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

/// The first bytes of a segment file.
pub const MAGIC: &[u8] = b"smt segment 1\n";

/// Reads and verifies the magic line and the preface at the beginning of a segment.
///
/// # Errors
/// As for [`Frame::read`], or a wrapped `Flaw` that describes why the preface is invalid.
pub fn read_preface(source: &mut dyn Read, trust: &Trust) -> io::Result<Preface> {
    let preface: Preface =
        Frame::read_first(source, MAGIC, PREFACE_BYTES_MAX)?.unpack(PREFACE_BYTES_MAX)?;
    preface.verify(trust)?;
    Ok(preface)
}

/// Encodes the start of a segment file, which is the magic line followed by `preface`.
#[must_use]
pub fn beginning(preface: &Preface) -> Vec<u8> {
    [MAGIC, Frame::pack(preface).as_bytes()].concat()
}

pub(crate) struct ChecksumWriter<W> {
    output: W,
    hasher: blake3::Hasher,
}

impl<W: Write> ChecksumWriter<W> {
    pub(crate) fn new(output: W) -> ChecksumWriter<W> {
        ChecksumWriter { output, hasher: blake3::Hasher::new() }
    }

    pub(crate) fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.hasher.update(bytes);
        self.output.write_all(bytes)
    }

    pub(crate) fn finish(mut self) -> io::Result<W> {
        self.output.write_all(self.hasher.finalize().as_bytes())?;
        Ok(self.output)
    }
}

/// Reads an open file from an offset on. It does not move the file's cursor, so threads can share
/// the file.
struct ReadAt<'a>(&'a File, u64);

impl Read for ReadAt<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.0.read_at(buffer, self.1)?;
        self.1 = self.1.saturating_add(count as u64);
        Ok(count)
    }
}

/// An open *segment*, the archive file for a [span](crate::span::Span) of one shard's epochs, with
/// a verified preface. It stays readable if the file is deleted.
#[derive(Debug)]
pub struct Segment {
    path: PathBuf,
    file: File,
    preface: Preface,
    offsets: BTreeMap<u64, u64>,
    end: u64,
}

impl Segment {
    /// Opens a file and verifies its preface. It finds the offset of each body by following the
    /// frames' length prefixes, but reads none of the bodies.
    ///
    /// # Errors
    /// [`ArchiveError::File`], [`ArchiveError::Invalid`].
    pub fn open(path: &Path, trust: &Trust) -> Result<Segment, ArchiveError> {
        let (unreadable, invalid) =
            (ArchiveError::file(path), ArchiveError::invalid(path.display()));
        let file = File::open(path).map_err(&unreadable)?;
        let mut source = ReadAt(&file, 0);
        let preface = read_preface(&mut source, trust).map_err(&unreadable)?;
        let (mut offsets, mut end, size) =
            (BTreeMap::new(), source.1, file.metadata().map_err(&unreadable)?.len());
        for expected in Expected::all(&preface) {
            let mut length = [0; LENGTH_BYTES];
            if end.saturating_add(LENGTH_BYTES as u64) > size {
                return Err(invalid(CUT_OFF));
            }
            file.read_exact_at(&mut length, end).map_err(&unreadable)?;
            offsets.insert(expected.epoch(), end);
            end = end
                .saturating_add(LENGTH_BYTES as u64)
                .saturating_add(u32::from_le_bytes(length).into());
        }
        if end.saturating_add(blake3::OUT_LEN as u64) != size {
            return Err(invalid(Flaw::Malformed("it is cut off, or has bytes after its end")));
        }
        Ok(Segment { path: path.to_owned(), file, preface, offsets, end })
    }

    /// Returns the segment's verified preface.
    #[must_use]
    pub fn preface(&self) -> &Preface {
        &self.preface
    }

    /// Reads the frame of an epoch without verifying it. Returns `None` if the epoch's body is
    /// empty.
    ///
    /// # Errors
    /// [`ArchiveError::File`], [`ArchiveError::Invalid`].
    pub fn frame(&self, epoch: u64) -> Result<Option<Frame>, ArchiveError> {
        let Some((offset, expected)) =
            self.offsets.get(&epoch).zip(Expected::of(&self.preface, epoch))
        else {
            return Ok(None);
        };
        let frame = Frame::read(&mut ReadAt(&self.file, *offset), expected.bytes_max());
        frame.map(Some).map_err(ArchiveError::file(&self.path))
    }

    /// Reads and verifies what the cut of an epoch has decided.
    ///
    /// # Errors
    /// [`ArchiveError`], which is `Missing` for an epoch of another segment.
    pub fn read(&self, epoch: u64) -> Result<Decided, ArchiveError> {
        // An epoch without a frame must match the empty body.
        let expected = Expected::of(&self.preface, epoch).ok_or(ArchiveError::missing(epoch))?;
        let decided = self
            .frame(epoch)?
            .map_or_else(|| expected.verify(Body::default()), |frame| expected.open(&frame));
        decided.map_err(ArchiveError::invalid(self.path.display()))
    }

    /// Verifies every byte of the file: all bodies, the signatures of all payers, and the checksum.
    /// It calls `visit` with each body.
    ///
    /// # Errors
    /// [`ArchiveError::File`], [`ArchiveError::Invalid`].
    pub fn verify(
        &self,
        trust: &Trust,
        mut visit: impl FnMut(&Decided),
    ) -> Result<(), ArchiveError> {
        let (unreadable, invalid) =
            (ArchiveError::file(&self.path), ArchiveError::invalid(self.path.display()));
        for epoch in self.offsets.keys() {
            let decided = self.read(*epoch)?;
            decided.check_payers(trust).map_err(&invalid)?;
            visit(&decided);
        }
        let (mut hasher, mut checksum) = (blake3::Hasher::new(), [0; blake3::OUT_LEN]);
        hasher.update_reader(ReadAt(&self.file, 0).take(self.end)).map_err(&unreadable)?;
        self.file.read_exact_at(&mut checksum, self.end).map_err(&unreadable)?;
        if hasher.finalize() == checksum {
            Ok(())
        } else {
            Err(invalid(Flaw::Malformed("its checksum is wrong")))
        }
    }
}
