//! Encodes and decodes frames, the compressed blocks of which a shard's archive files consist.
//!
//! A frame is a length (u32, little endian) and that many bytes of DEFLATE (RFC 1951), which
//! inflate to one Borsh-encoded value. Files may come from anybody, so every reader passes a size
//! limit, which is fixed or follows from a certified header.
//!
//! Statements and checkpoints are files with a single frame. No header limits their size, so their
//! frame is not compressed. Otherwise a small forged file could make its reader allocate gigabytes.

use crate::error::Flaw;
use borsh::{BorshDeserialize, BorshSerialize};
use flate2::Compression;
use flate2::bufread::{DeflateDecoder, DeflateEncoder};
use smt_base::version::{self, Unsupported};
use std::io::{self, BufReader, Read};

pub(crate) const LENGTH_BYTES: usize = 4;

const UNDECODABLE: Flaw = Flaw::Malformed("a frame cannot be decoded");

pub(crate) const CUT_OFF: Flaw = Flaw::Malformed("it is cut off");

/// One frame, including its length prefix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame(Vec<u8>);

impl Frame {
    /// Compresses a value. Most bytes of an archive are hashes and signatures, so the fastest
    /// compression level saves nearly as much space as the highest.
    #[must_use]
    pub fn pack(value: &impl BorshSerialize) -> Frame {
        let (plain, mut packed) = (smt_types::codec::to_bytes(value), Vec::new());
        let read =
            DeflateEncoder::new(plain.as_slice(), Compression::fast()).read_to_end(&mut packed);
        let length =
            u32::try_from(read.expect("compressing in memory cannot fail")).unwrap_or(u32::MAX);
        Frame([&length.to_le_bytes()[..], &packed].concat())
    }

    /// Reads the next frame, whose value has at most `bytes_max` bytes.
    ///
    /// # Errors
    /// The source's own error, or a [`Flaw`] if the frame is too long or the source ends within it.
    pub fn read(source: &mut dyn Read, bytes_max: usize) -> io::Result<Frame> {
        let mut frame = Vec::new();
        source.take(LENGTH_BYTES as u64).read_to_end(&mut frame)?;
        let length = u64::from(u32::from_le_bytes(*frame.first_chunk().ok_or(CUT_OFF)?));
        // Allow a quarter more, because DEFLATE makes incompressible data up to an eighth longer.
        if length > bytes_max.saturating_add(bytes_max / 4) as u64 {
            return Err(Flaw::Malformed("a frame is too long").into());
        }
        let is_whole = source.take(length).read_to_end(&mut frame)? as u64 == length;
        if is_whole { Ok(Frame(frame)) } else { Err(CUT_OFF.into()) }
    }

    /// Decompresses and decodes the frame's value, inflating at most `bytes_max` bytes.
    ///
    /// # Errors
    /// [`Flaw::Malformed`] unless the frame holds exactly one value.
    pub fn unpack<T: BorshDeserialize>(&self, bytes_max: usize) -> Result<T, Flaw> {
        self.unpack_with(bytes_max, |mut plain| T::deserialize_reader(&mut plain))
    }

    pub(crate) fn unpack_with<T>(
        &self,
        bytes_max: usize,
        decode: impl FnOnce(&mut dyn Read) -> io::Result<T>,
    ) -> Result<T, Flaw> {
        let mut plain = BufReader::new(DeflateDecoder::new(self.content())).take(bytes_max as u64);
        let value = decode(&mut plain).map_err(|_| UNDECODABLE)?;
        let mut rest = plain.into_inner();
        let is_exact = matches!(rest.read(&mut [0]), Ok(0)) && rest.get_ref().get_ref().is_empty();
        if is_exact { Ok(value) } else { Err(UNDECODABLE) }
    }

    pub(crate) fn content(&self) -> &[u8] {
        self.0.get(LENGTH_BYTES..).unwrap_or_default()
    }

    /// Returns the contents of a single-frame file: the format's `magic` line, an uncompressed
    /// frame with `value`, and a BLAKE3 checksum of both.
    #[must_use]
    pub fn file_of(magic: &[u8], value: &impl BorshSerialize) -> Vec<u8> {
        let plain = smt_types::codec::to_bytes(value);
        let length = u32::try_from(plain.len()).unwrap_or(u32::MAX).to_le_bytes();
        let mut file = [magic, length.as_slice(), plain.as_slice()].concat();
        file.extend(blake3::hash(&file).as_bytes());
        file
    }

    /// Reads a single-frame file as written by `file_of`, verifies its checksum, and decodes its
    /// value.
    ///
    /// # Errors
    /// As for [`Frame::read`].
    pub fn read_file<T: BorshDeserialize>(source: &mut dyn Read, magic: &[u8]) -> io::Result<T> {
        let (frame, mut checksum) = (Frame::read_first(source, magic, usize::MAX)?, Vec::new());
        source.take(const { blake3::OUT_LEN as u64 + 1 }).read_to_end(&mut checksum)?;
        if blake3::Hasher::new().update(magic).update(&frame.0).finalize() != *checksum.as_slice() {
            return Err(Flaw::Malformed("its checksum is wrong").into());
        }
        borsh::from_slice(frame.content()).map_err(|_| UNDECODABLE.into())
    }

    /// Checks that the file begins with `magic`, a line such as `smt segment 1` that names its
    /// format and version, and reads the frame that follows.
    pub(crate) fn read_first(
        source: &mut dyn Read,
        magic: &[u8],
        bytes_max: usize,
    ) -> io::Result<Frame> {
        let mut found = Vec::new();
        source.take(magic.len() as u64).read_to_end(&mut found)?;
        match version::of_line(&found).zip(version::of_line(magic)) {
            _ if found == magic => Frame::read(source, bytes_max),
            // A later version is no `Flaw`, because a file with a flaw is set aside and replaced.
            Some((found, known)) if found > known => {
                Err(io::Error::other(Unsupported::new("it".as_ref(), found, known)))
            }
            _ => Err(Flaw::Malformed("it is another kind of file").into()),
        }
    }

    /// Returns the frame's bytes, as they are stored in a file or sent to a peer.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}
