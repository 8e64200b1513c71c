//! Encodes and decodes proofs that a key is in the trie, or is absent. Proofs come from untrusted
//! nodes, so decoding accepts only one encoding of each proof, and only structures that a trie can
//! have. The [crate header](crate#proof-encoding) specifies the layout.
//!
//! Every length is checked against its bound before it is used.

use alloc::vec::Vec;

use crate::node::{Content, SKIP_BYTES, SKIP_TRITS_MAX, Skip, VALUE_BYTES_MAX, VALUE_INLINE_MAX};
use crate::proof::{End, Level, OffPath, Proof};
use crate::{EMPTY_HASH, Hash, PATH_TRITS, ROOT_DEPTH_MAX};

/// The maximum size of an encoded proof, in bytes: 162 levels with both siblings, and the longest
/// value.
pub const PROOF_BYTES_MAX: usize =
    2 + PATH_TRITS as usize * (2 + 8 + 64) + 1 + 8 + 2 + VALUE_BYTES_MAX;

const MIDSTATE_FLAGS: u8 = 0x80;

/// Why bytes cannot be decoded as a proof.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum DecodeError {
    /// The input is longer than any valid encoding.
    #[error("{got} bytes, at most {max} are allowed")]
    TooLong {
        /// Length of the input.
        got: usize,
        /// Length of the longest encoding.
        max: usize,
    },
    /// The input ends before the proof is complete.
    #[error("the bytes end early")]
    Truncated,
    /// Bytes are left after the proof.
    #[error("{left} bytes follow the proof")]
    Trailing {
        /// The number of bytes left.
        left: usize,
    },
    /// The bytes describe a structure that no trie can have.
    #[error("malformed proof")]
    Malformed(#[from] ShapeError),
}

/// Why a proof's structure is impossible. No trie has such a proof, for any key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ShapeError {
    /// The root depth is too large, or is not 0 in a proof for the empty trie.
    #[error("root depth {0}")]
    RootDepth(u8),
    /// More levels than a path has trits.
    #[error("{0} levels")]
    LevelCount(u8),
    /// A skip is longer than a node can hold, or leads past the end of a key path.
    #[error("skip of {skip} trits at depth {depth}")]
    SkipLength {
        /// Skipped trits.
        skip: u8,
        /// Depth of the node's position.
        depth: u8,
    },
    /// The skipped trits are not packed five to a byte and padded with zeros.
    #[error("skipped trits are not packed canonically")]
    SkipTrits,
    /// Unknown bits in the flags.
    #[error("flags {0:#04x}")]
    Flags(u8),
    /// A child that is flagged as present has the hash of an empty position.
    #[error("a child that is present has the empty hash")]
    EmptyChild,
    /// A node has too few children. It needs two, or one if its skip has the maximum length.
    #[error("the node at depth {0} has too few children")]
    FewChildren(u8),
    /// A child's sum is above its parent's, or differs from it in a one-child node.
    #[error("sum {child} under a node of sum {parent}")]
    Sum {
        /// The parent's sum.
        parent: u64,
        /// The child's sum.
        child: u64,
    },
    /// The proof's end has an unknown tag.
    #[error("end tag {0}")]
    EndTag(u8),
    /// A value longer than allowed.
    #[error("value of {0} bytes")]
    ValueLength(u16),
}

impl Proof {
    /// Encodes the proof, in at most [`PROOF_BYTES_MAX`] bytes.
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes =
            Vec::with_capacity(self.levels.len().saturating_mul(64).saturating_add(128));
        let count =
            u8::try_from(self.levels.len()).expect("a canonical proof has at most 162 levels");
        bytes.extend([self.root_depth, count]);
        self.levels.iter().for_each(|level| level.write(&mut bytes));
        self.end.write(&mut bytes);
        bytes
    }

    /// Decodes a proof. Accepts exactly the outputs of [`Proof::encode`].
    ///
    /// # Errors
    ///
    /// [`DecodeError`] for any other input. Decoding never panics, and never allocates more than
    /// the longest valid proof needs.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes, PROOF_BYTES_MAX)?;
        let [root_depth, count] = reader.array()?;
        if count > PATH_TRITS {
            return Err(ShapeError::LevelCount(count).into());
        }
        let levels = (0..count).map(|_| Level::read(&mut reader)).collect::<Result<_, _>>()?;
        let proof = Self { root_depth, levels, end: End::read(&mut reader)? };
        reader.finish()?;
        proof.check_shape()?;
        Ok(proof)
    }

    /// Checks the structural rules that depend on neither the key nor the root.
    fn check_shape(&self) -> Result<(), ShapeError> {
        let is_root = self.levels.is_empty();
        // The hash of an empty trie does not commit to a root depth. Require 0 there, so that the
        // proof has only one encoding.
        let root_depth_max = match self.end {
            End::Empty if is_root => 0,
            _ => ROOT_DEPTH_MAX,
        };
        if self.root_depth > root_depth_max {
            return Err(ShapeError::RootDepth(self.root_depth));
        }
        let depth = check_levels(self.root_depth, &self.levels, self.end.below())?;
        self.end.check_shape(depth)
    }
}

/// Checks the structure of `levels`, from the root's position downwards. `below` describes the
/// position under the last level. Returns the depth of that position.
pub(crate) fn check_levels(
    root_depth: u8,
    levels: &[Level],
    below: Below,
) -> Result<u8, ShapeError> {
    let mut depth = root_depth;
    let mut levels = levels.iter().peekable();
    while let Some(level) = levels.next() {
        check_skip(level.skip_len, depth)?;
        level.check_children(depth, levels.peek().map_or(below, |next| Below::Inner(next.sum)))?;
        depth = depth.saturating_add(level.skip_len).saturating_add(1);
    }
    Ok(depth)
}

#[derive(Clone, Copy)]
pub(crate) enum Below {
    Empty,
    Leaf(u64),
    Inner(u64),
}

impl Level {
    /// Checks that this node has enough children, and that its sum covers its child's.
    fn check_children(&self, depth: u8, below: Below) -> Result<(), ShapeError> {
        let siblings = match &self.off_path {
            OffPath::Siblings(hashes) => present(hashes),
            // A midstate hides how many siblings are present. Assume two, so that the checks below
            // never refuse a valid proof.
            OffPath::Midstate(_) => 2,
        };
        // A node needs at least two children. The only exception is a skip that is too long for one
        // node. It is split over two inner nodes, of which the upper has the longest possible skip
        // and a single child.
        let has_one_child = match below {
            Below::Empty => siblings == 1,
            Below::Leaf(_) | Below::Inner(_) => siblings == 0,
        };
        let has_too_few_children = match below {
            Below::Empty => siblings == 0,
            Below::Leaf(_) => has_one_child,
            Below::Inner(_) => false,
        };
        if has_too_few_children || (has_one_child && self.skip_len != SKIP_TRITS_MAX) {
            return Err(ShapeError::FewChildren(depth));
        }
        let child = match below {
            Below::Empty => return Ok(()),
            Below::Leaf(sum) | Below::Inner(sum) => sum,
        };
        if child > self.sum || (has_one_child && child != self.sum) {
            let parent = self.sum;
            return Err(ShapeError::Sum { parent, child });
        }
        Ok(())
    }
}

impl End {
    fn below(&self) -> Below {
        match self {
            Self::Empty => Below::Empty,
            Self::Present { sum, .. } | Self::OtherLeaf { sum, .. } => Below::Leaf(*sum),
            Self::Diverging { sum, .. } => Below::Inner(*sum),
        }
    }

    /// Checks the skip and the number of children of a `Diverging` end at `depth`. Other ends
    /// need no check.
    fn check_shape(&self, depth: u8) -> Result<(), ShapeError> {
        let Self::Diverging { skip, children, .. } = self else {
            return Ok(());
        };
        check_skip(skip.len, depth)?;
        match present(children) {
            0 => Err(ShapeError::FewChildren(depth)),
            1 if skip.len != SKIP_TRITS_MAX => Err(ShapeError::FewChildren(depth)),
            _ => Ok(()),
        }
    }
}

pub(crate) fn check_skip(skip: u8, depth: u8) -> Result<(), ShapeError> {
    if skip > SKIP_TRITS_MAX || depth.saturating_add(skip) >= PATH_TRITS {
        return Err(ShapeError::SkipLength { skip, depth });
    }
    Ok(())
}

impl Level {
    pub(crate) fn write(&self, bytes: &mut Vec<u8>) {
        let flags = match &self.off_path {
            OffPath::Siblings(hashes) => flags(hashes),
            OffPath::Midstate(_) => MIDSTATE_FLAGS,
        };
        bytes.extend([self.skip_len, flags]);
        bytes.extend(self.sum.to_le_bytes());
        match &self.off_path {
            OffPath::Siblings(hashes) => write_children(hashes, bytes),
            OffPath::Midstate(midstate) => bytes.extend(midstate),
        }
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let [skip_len, flags] = reader.array()?;
        let sum = reader.u64()?;
        let off_path = match flags {
            MIDSTATE_FLAGS => OffPath::Midstate(reader.array()?),
            _ => OffPath::Siblings(read_children(flags, reader)?),
        };
        Ok(Self { skip_len, sum, off_path })
    }
}

impl End {
    fn write(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Empty => bytes.push(0),
            Self::Present { value, sum } => {
                let len = u16::try_from(value.len()).expect("a value has at most 1024 bytes");
                bytes.push(1);
                bytes.extend(sum.to_le_bytes());
                bytes.extend(len.to_le_bytes());
                bytes.extend(value);
            }
            Self::OtherLeaf { key, content, value_len, sum } => {
                bytes.push(2);
                bytes.extend(key);
                bytes.extend(sum.to_le_bytes());
                bytes.extend(value_len.to_le_bytes());
                bytes.extend(content.iter().take(content_bytes(*value_len)));
            }
            Self::Diverging { skip, sum, children } => {
                bytes.extend([3, skip.len]);
                bytes.extend(skip.packed.iter().take(skip_bytes(skip.len)));
                bytes.push(flags(children));
                bytes.extend(sum.to_le_bytes());
                write_children(children, bytes);
            }
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        match reader.u8()? {
            0 => Ok(Self::Empty),
            1 => {
                let sum = reader.u64()?;
                let len = checked_len(reader.u16()?)?;
                Ok(Self::Present { value: reader.bytes(usize::from(len))?.to_vec(), sum })
            }
            2 => {
                let key = reader.array()?;
                let sum = reader.u64()?;
                let value_len = checked_len(reader.u16()?)?;
                Ok(Self::OtherLeaf {
                    key,
                    content: read_content(value_len, reader)?,
                    value_len,
                    sum,
                })
            }
            3 => {
                let skip = read_skip(reader)?;
                let flags = reader.u8()?;
                let sum = reader.u64()?;
                Ok(Self::Diverging { skip, sum, children: read_children(flags, reader)? })
            }
            tag => Err(ShapeError::EndTag(tag).into()),
        }
    }
}

pub(crate) struct Reader<'a> {
    rest: &'a [u8],
}

impl<'a> Reader<'a> {
    pub(crate) fn new(bytes: &'a [u8], max: usize) -> Result<Self, DecodeError> {
        let got = bytes.len();
        if got > max { Err(DecodeError::TooLong { got, max }) } else { Ok(Self { rest: bytes }) }
    }

    pub(crate) fn bytes(&mut self, len: usize) -> Result<&'a [u8], DecodeError> {
        let (bytes, rest) = self.rest.split_at_checked(len).ok_or(DecodeError::Truncated)?;
        self.rest = rest;
        Ok(bytes)
    }

    pub(crate) fn array<const N: usize>(&mut self) -> Result<[u8; N], DecodeError> {
        let (bytes, rest) = self.rest.split_first_chunk().ok_or(DecodeError::Truncated)?;
        self.rest = rest;
        Ok(*bytes)
    }

    pub(crate) fn u8(&mut self) -> Result<u8, DecodeError> {
        self.array().map(u8::from_le_bytes)
    }

    pub(crate) fn u16(&mut self) -> Result<u16, DecodeError> {
        self.array().map(u16::from_le_bytes)
    }

    pub(crate) fn u64(&mut self) -> Result<u64, DecodeError> {
        self.array().map(u64::from_le_bytes)
    }

    pub(crate) fn child(&mut self) -> Result<Hash, DecodeError> {
        let hash = self.array()?;
        if hash == EMPTY_HASH { Err(ShapeError::EmptyChild.into()) } else { Ok(hash) }
    }

    pub(crate) fn finish(self) -> Result<(), DecodeError> {
        let left = self.rest.len();
        if left > 0 { Err(DecodeError::Trailing { left }) } else { Ok(()) }
    }
}

pub(crate) fn checked_len(len: u16) -> Result<u16, ShapeError> {
    if usize::from(len) > VALUE_BYTES_MAX { Err(ShapeError::ValueLength(len)) } else { Ok(len) }
}

fn content_bytes(value_len: u16) -> usize {
    let len = usize::from(value_len);
    if len > VALUE_INLINE_MAX { size_of::<Hash>() } else { len }
}

fn read_content(value_len: u16, reader: &mut Reader<'_>) -> Result<Content, DecodeError> {
    let mut content = [0; VALUE_INLINE_MAX];
    let bytes = reader.bytes(content_bytes(value_len))?;
    content.iter_mut().zip(bytes).for_each(|(to, from)| *to = *from);
    Ok(content)
}

fn skip_bytes(len: u8) -> usize {
    usize::from(len.div_ceil(5))
}

fn read_skip(reader: &mut Reader<'_>) -> Result<Skip, DecodeError> {
    let len = reader.u8()?;
    // The node's depth is not known yet, so this checks only the length. `End::check_shape` repeats
    // the check with the real depth.
    check_skip(len, 0)?;
    let mut packed = [0; SKIP_BYTES];
    let bytes = reader.bytes(skip_bytes(len))?;
    packed.iter_mut().zip(bytes).for_each(|(to, from)| *to = *from);
    let skip = Skip { len, packed };
    if skip.is_canonical() { Ok(skip) } else { Err(ShapeError::SkipTrits.into()) }
}

pub(crate) fn present(children: &[Hash]) -> usize {
    children.iter().filter(|hash| **hash != EMPTY_HASH).count()
}

/// Returns the flags for `children`, in which bit i is set if child i is not empty.
pub(crate) fn flags(children: &[Hash]) -> u8 {
    children.iter().rev().fold(0, |flags, hash| flags << 1 | u8::from(*hash != EMPTY_HASH))
}

fn write_children(children: &[Hash], bytes: &mut Vec<u8>) {
    children.iter().filter(|hash| **hash != EMPTY_HASH).for_each(|hash| bytes.extend(hash));
}

fn read_children<const N: usize>(
    flags: u8,
    reader: &mut Reader<'_>,
) -> Result<[Hash; N], DecodeError> {
    let mut children = [EMPTY_HASH; N];
    let mut rest = flags;
    for child in &mut children {
        if rest & 1 == 1 {
            *child = reader.child()?;
        }
        rest >>= 1;
    }
    if rest == 0 { Ok(children) } else { Err(ShapeError::Flags(flags).into()) }
}
