//! Reads and writes snapshot files, which hold a shard's state at one cut. State sync downloads
//! into such a file, and operators export and import them.
//!
//! ```text
//! file   = "smt-snapshot 1\n\0" · record …
//! record = tag u8 · length u32 LE · body
//! ```
//!
//! | tag | body |
//! | --- | --- |
//! | 1 | The canonical [`Manifest`]. There is exactly one, directly after the hand-overs. |
//! | 2 | A canonical [`StateChunk`] with accounts or with objects' key-value pairs. Chunks may come in any order. |
//! | 3 | A canonical [`Outbox`]. There is one for each shard that has ever been sent credits, after all chunks. |
//! | 4 | The end record, with the number of preceding records as u32 LE. |
//! | 5 | A canonical [`HandOver`]. The shard's hand-overs from genesis to the manifest's committee come first, oldest first. |
//! | 6 | A canonical [`Stretch`] with consecutive parcels of the preceding outbox. An outbox's records go from its newest parcels to its oldest. |
//!
//! Records have no checksums, because each is verified against the manifest, and the manifest
//! against its committee's signatures. While a state is being fetched, the file has no end record,
//! and a partial last record is removed after a crash.

use smt_base::version::{Format, Unsupported};
use smt_ledger::snapshot::{MAX_CHUNK_BYTES, MAX_MANIFEST_BYTES, Manifest, Outbox, StateChunk};
use smt_types::credit::Stretch;
use smt_types::message::MAX_MESSAGE_BYTES;
use smt_types::seat::{MAX_HAND_OVER_BYTES, MAX_HAND_OVERS};
use smt_types::{Canonical, DecodeError, HandOver};
use std::fs::{File, OpenOptions};
use std::io::{self, BufReader, BufWriter, Read, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};

/// The first bytes of a snapshot, which include the format's version.
const MAGIC: &[u8; 16] = b"smt-snapshot 1\n\0";

const FORMAT: Format = Format::new("snapshot", 1);

const BODY_BYTES_MAX: usize = 320 << 20;

/// A record of a snapshot file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Part {
    /// The state without its accounts, objects and credits.
    Manifest(Box<Manifest>),
    /// A chunk of accounts, or of objects' key-value pairs.
    Chunk(StateChunk),
    /// The outbox for another shard.
    Outbox(Box<Outbox>),
    /// [Parcels](smt_types::credit::Parcel) of credits from the preceding outbox that the receiving
    /// shard has not consumed yet.
    Parcels(Stretch),
    /// The end of the file, with the number of preceding records.
    End(u32),
    /// A change of the shard's committee.
    HandOver(Box<HandOver>),
}

/// Why a snapshot cannot be read or written.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FileError {
    /// An error of the file system.
    #[error("{operation} the snapshot {}", file.display())]
    Io {
        /// What failed.
        operation: &'static str,
        /// The file.
        file: PathBuf,
        /// The cause.
        #[source]
        source: io::Error,
    },
    /// The file has another format.
    #[error("{} is no snapshot", .0.display())]
    Magic(PathBuf),
    /// The file has a format version that this release cannot read.
    #[error(transparent)]
    Version(#[from] Unsupported),
    /// The file is incomplete.
    #[error("the snapshot {} is incomplete: it ends after {bytes} bytes", file.display())]
    Torn {
        /// The file.
        file: PathBuf,
        /// Where its last complete record ends.
        bytes: u64,
    },
    /// A record is damaged.
    #[error("the record at byte {at} of the snapshot {} is damaged", file.display())]
    Damaged {
        /// The file.
        file: PathBuf,
        /// The record's offset in the file.
        at: u64,
        /// The cause, if known.
        #[source]
        source: Option<DecodeError>,
    },
}

impl Part {
    fn encode(&self) -> (u8, Vec<u8>) {
        match self {
            Part::Manifest(manifest) => (1, manifest.to_bytes()),
            Part::Chunk(chunk) => (2, chunk.to_bytes()),
            Part::Outbox(outbox) => (3, outbox.to_bytes()),
            Part::Parcels(stretch) => (6, stretch.to_bytes()),
            Part::End(count) => (4, count.to_le_bytes().to_vec()),
            Part::HandOver(hand_over) => (5, hand_over.to_bytes()),
        }
    }

    /// Decodes a record from its tag and body. The error is `None` if the tag is unknown.
    fn decode(tag: u8, body: &[u8]) -> Result<Part, Option<DecodeError>> {
        match tag {
            1 => Ok(Part::Manifest(Box::new(Manifest::from_bytes(body, MAX_MANIFEST_BYTES)?))),
            2 => Ok(Part::Chunk(StateChunk::from_bytes(body, MAX_CHUNK_BYTES)?)),
            3 => Ok(Part::Outbox(Box::new(Outbox::from_bytes(body, MAX_MESSAGE_BYTES)?))),
            4 => Ok(Part::End(u32::from_bytes(body, 4)?)),
            5 => Ok(Part::HandOver(Box::new(HandOver::from_bytes(body, MAX_HAND_OVER_BYTES)?))),
            6 => Ok(Part::Parcels(Stretch::from_bytes(body, MAX_MESSAGE_BYTES)?)),
            _ => Err(None),
        }
    }
}

/// Reads a snapshot's records in order. It decodes them, but does not verify them.
pub struct Reader {
    file: PathBuf,
    input: BufReader<File>,
    at: u64,
    count: u32,
}

impl Reader {
    /// Opens a snapshot, and checks that it has the format version of this release.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn open(file: &Path) -> Result<Reader, FileError> {
        let failed = |source| FileError::Io { operation: "reading", file: file.to_owned(), source };
        let mut input = BufReader::new(File::open(file).map_err(failed)?);
        let mut magic = [0; 16];
        match input.read_exact(&mut magic) {
            Ok(()) if magic == *MAGIC => {
                Ok(Reader { file: file.to_owned(), input, at: 16, count: 0 })
            }
            Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => Err(failed(error)),
            _ => {
                FORMAT.check(file, &magic)?;
                Err(FileError::Magic(file.to_owned()))
            }
        }
    }

    /// Reads the hand-overs and the manifest with which a snapshot begins. Returns `None` if the
    /// file begins with anything else.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn beginning(&mut self) -> Result<Option<(Vec<HandOver>, Manifest)>, FileError> {
        let mut hand_overs = Vec::new();
        loop {
            match self.part()? {
                Some(Part::HandOver(hand_over)) if hand_overs.len() < MAX_HAND_OVERS => {
                    hand_overs.push(*hand_over)
                }
                Some(Part::Manifest(manifest)) => return Ok(Some((hand_overs, *manifest))),
                _ => return Ok(None),
            }
        }
    }

    /// Returns the number of records read so far.
    #[must_use]
    pub fn count(&self) -> u32 {
        self.count
    }

    /// Reads the next record. Returns `None` at the end of the file, and `FileError::Torn` if the
    /// file ends in the middle of a record.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn part(&mut self) -> Result<Option<Part>, FileError> {
        let file = || self.file.clone();
        let torn = FileError::Torn { file: file(), bytes: self.at };
        let damaged = |source| FileError::Damaged { file: file(), at: self.at, source };
        let mut manifest = [0u8; 5];
        match read_up_to(&mut self.input, &mut manifest) {
            Ok(0) => return Ok(None),
            Ok(5) => {}
            Ok(_) => return Err(torn),
            Err(source) => {
                return Err(FileError::Io { operation: "reading", file: file(), source });
            }
        }
        let [tag, length @ ..] = manifest;
        let length = u32::from_le_bytes(length);
        if usize::try_from(length).map_or(true, |length| length > BODY_BYTES_MAX) {
            return Err(damaged(None));
        }
        // Let the buffer grow with the data that is actually read, because the length is not
        // trusted.
        let mut body = Vec::new();
        let read = (&mut self.input).take(u64::from(length)).read_to_end(&mut body);
        match read {
            Ok(read) if u32::try_from(read) == Ok(length) => {}
            Ok(_) => return Err(torn),
            Err(source) => {
                return Err(FileError::Io { operation: "reading", file: file(), source });
            }
        }
        let part = Part::decode(tag, &body).map_err(damaged)?;
        self.at = self.at.saturating_add(5).saturating_add(u64::from(length));
        self.count = self.count.saturating_add(1);
        Ok(Some(part))
    }

    /// Moves to the record at a position that [`Reader::at`] has returned.
    ///
    /// # Errors
    /// [`FileError::Io`].
    pub fn seek(&mut self, at: u64) -> Result<(), FileError> {
        let failed =
            |source| FileError::Io { operation: "reading", file: self.file.clone(), source };
        self.at = self.input.seek(SeekFrom::Start(at)).map_err(failed)?;
        Ok(())
    }

    /// Returns the byte offset of the next record.
    #[must_use]
    pub fn at(&self) -> u64 {
        self.at
    }
}

/// Reads until `buffer` is full or the input ends, and returns the number of bytes read. Unlike
/// `read_exact`, this lets the caller tell a clean end of the file from a truncated record.
fn read_up_to(input: &mut impl Read, buffer: &mut [u8]) -> io::Result<usize> {
    let mut have = 0;
    while let Some(rest @ [_, ..]) = buffer.get_mut(have..) {
        match input.read(rest) {
            Ok(0) => break,
            Ok(read) => have = have.saturating_add(read),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(have)
}

/// Appends records to a snapshot file.
pub struct Writer {
    file: PathBuf,
    output: BufWriter<File>,
    count: u32,
}

impl Writer {
    /// Creates a snapshot without records, replacing any existing file.
    ///
    /// # Errors
    /// [`FileError::Io`].
    pub fn create(file: &Path) -> Result<Writer, FileError> {
        let failed =
            |source| FileError::Io { operation: "creating", file: file.to_owned(), source };
        let mut output = BufWriter::new(File::create(file).map_err(failed)?);
        output.write_all(MAGIC).map_err(failed)?;
        Ok(Writer { file: file.to_owned(), output, count: 0 })
    }

    /// Creates a snapshot and writes its hand-overs and `manifest`. `hand_overs` are the shard's
    /// hand-overs from genesis on, and those later than `manifest` are left out.
    ///
    /// # Errors
    /// [`FileError::Io`].
    pub fn begin<'a>(
        file: &Path,
        hand_overs: impl Iterator<Item = &'a HandOver>,
        manifest: &Manifest,
    ) -> Result<Writer, FileError> {
        let mut writer = Writer::create(file)?;
        for hand_over in hand_overs
            .filter(|hand_over| hand_over.header.epoch <= manifest.opening.certified.header.epoch)
        {
            writer.append(&Part::HandOver(Box::new(hand_over.clone())))?;
        }
        writer.append(&Part::Manifest(Box::new(manifest.clone())))?;
        Ok(writer)
    }

    /// Reopens an unfinished snapshot for appending. The file is truncated to its first `at` bytes,
    /// which hold `count` records.
    ///
    /// # Errors
    /// [`FileError::Io`].
    pub fn resume(file: &Path, at: u64, count: u32) -> Result<Writer, FileError> {
        let failed =
            |source| FileError::Io { operation: "continuing", file: file.to_owned(), source };
        let mut output = OpenOptions::new().write(true).open(file).map_err(failed)?;
        output.set_len(at).map_err(failed)?;
        output.seek(SeekFrom::Start(at)).map_err(failed)?;
        Ok(Writer { file: file.to_owned(), output: BufWriter::new(output), count })
    }

    /// Appends a record. It is passed to the kernel, but not synced.
    ///
    /// # Errors
    /// [`FileError::Io`].
    pub fn append(&mut self, part: &Part) -> Result<(), FileError> {
        let (tag, body) = part.encode();
        let length = u32::try_from(body.len()).unwrap_or(u32::MAX);
        let output = &mut self.output;
        let written =
            output.write_all(&[tag]).and_then(|()| output.write_all(&length.to_le_bytes()));
        let written = written.and_then(|()| output.write_all(&body)).and_then(|()| output.flush());
        self.count = self.count.saturating_add(1);
        written.map_err(|source| FileError::Io {
            operation: "writing",
            file: self.file.clone(),
            source,
        })
    }

    /// Appends the end record and syncs the file.
    ///
    /// # Errors
    /// [`FileError::Io`].
    pub fn finish(mut self) -> Result<(), FileError> {
        self.append(&Part::End(self.count))?;
        let synced = self.output.get_ref().sync_all();
        synced.map_err(|source| FileError::Io { operation: "writing", file: self.file, source })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_ledger::snapshot::Tree;

    fn parts(file: &Path) -> Result<Vec<Part>, FileError> {
        let mut reader = Reader::open(file)?;
        std::iter::from_fn(|| reader.part().transpose()).collect()
    }

    #[test]
    fn records_come_back_and_what_is_cut_off_is_said() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("snapshot");
        let mut writer = Writer::create(&file).unwrap();
        let chunk = |leaves| {
            Part::Chunk(StateChunk { tree: Tree::Accounts, leaves, rows: Default::default() })
        };
        let chunks = [vec![1; 300], Vec::new(), vec![3; 7]].map(chunk);
        chunks.iter().for_each(|part| writer.append(part).unwrap());
        // Simulate a crash that leaves half a record.
        let whole = std::fs::metadata(&file).unwrap().len();
        writer.append(&chunks[0]).unwrap();
        drop(writer);
        let bytes = std::fs::read(&file).unwrap();
        for end in [whole + 1, whole + 4, whole + 5, whole + 200] {
            std::fs::write(&file, &bytes[..usize::try_from(end).unwrap()]).unwrap();
            assert!(
                matches!(parts(&file), Err(FileError::Torn { bytes, .. }) if bytes == whole),
                "at {end}"
            );
        }
        let mut writer = Writer::resume(&file, whole, 3).unwrap();
        writer.append(&chunks[1]).unwrap();
        writer.finish().unwrap();
        let again = parts(&file).unwrap();
        assert_eq!(
            (&again[..3], &again[3..]),
            (&chunks[..], &[chunks[1].clone(), Part::End(4)][..])
        );
    }

    #[test]
    fn other_files_and_false_lengths_are_refused() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("snapshot");
        for other in [&b""[..], b"smt", b"smt-snapshot x\n\0", &[0; 64]] {
            std::fs::write(&file, other).unwrap();
            assert!(matches!(parts(&file), Err(FileError::Magic(_))), "{other:?}");
        }
        for record in [
            &[2, 255, 255, 255, 255][..],
            &[9, 0, 0, 0, 0],
            &[1, 1, 0, 0, 0, 0],
            &[4, 1, 0, 0, 0, 0],
        ] {
            std::fs::write(&file, [&MAGIC[..], record].concat()).unwrap();
            assert!(matches!(parts(&file), Err(FileError::Damaged { at: 16, .. })), "{record:?}");
        }
    }
}
