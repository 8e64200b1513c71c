//! Patches, which save bandwidth when a client watches a getter. Instead of each new answer, the
//! node sends a patch that turns the previous answer into the new one.
//!
//! A patch is a series of steps, each of which appends to the new answer. Numbers are big-endian.
//!
//! | bytes | step |
//! | --- | --- |
//! | `0`, offset (`u32`), length (`u32`) | copy this range of the previous answer |
//! | `1`, length (`u32`), bytes | insert these bytes |
//!
//! Patches compare bytes instead of decoded values. So the node need not know the answer's type,
//! and a list item that has moved costs as little as an unchanged one. The drawback is that a
//! client must decode the whole answer again.

use crate::operation::MAX_ANSWER_BYTES;

const COPY: u8 = 0;
const INSERT: u8 = 1;

/// The maximum size of a patch, which is that of a single insertion of the longest answer.
const MAX_PATCH_BYTES: usize = MAX_ANSWER_BYTES + 5;

const BLOCK: usize = 8;

/// The shortest range that is worth copying, in bytes. A copy splits an insertion in two, so it
/// adds the headers of two steps to the patch. A shorter copy would not save enough to pay for
/// them.
const COPY_MIN: usize = 16;

const MORE: u64 = 1 << 63;

/// The binary WebSocket message in which a node sends a patch to a client that has subscribed to
/// the topic `answer`. Its bytes are the subscription id (`u64`), the ordinal (`u64`) and the
/// patch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Frame<'a> {
    /// Whether another notification follows that was caused by the same change of state. On the
    /// wire, this is the highest bit of the subscription id.
    pub has_more: bool,
    /// Id of the subscription.
    pub subscription: u64,
    /// The answer reflects all operations up to this [ordinal](crate::log::ordinal).
    pub ordinal: u64,
    /// The patch to apply to the subscription's previous answer. The first frame's patch applies to
    /// an empty answer.
    pub patch: &'a [u8],
}

impl Frame<'_> {
    /// Parses a WebSocket message. Returns `None` if it is too short.
    #[must_use]
    pub fn parse(message: &[u8]) -> Option<Frame<'_>> {
        let (subscription, rest) = message.split_first_chunk()?;
        let (ordinal, patch) = rest.split_first_chunk()?;
        let (first, ordinal) = (u64::from_be_bytes(*subscription), u64::from_be_bytes(*ordinal));
        Some(Frame { has_more: first & MORE != 0, subscription: first & !MORE, ordinal, patch })
    }

    /// Encodes the frame as a WebSocket message.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let first = if self.has_more { self.subscription | MORE } else { self.subscription };
        [&first.to_be_bytes(), &self.ordinal.to_be_bytes(), self.patch].concat()
    }
}

/// Applies `patch` to `old` and returns the new answer. Returns `None` if the patch is malformed,
/// or if the result would be longer than an answer may be.
#[must_use]
pub fn apply(old: &[u8], mut patch: &[u8]) -> Option<Vec<u8>> {
    if patch.len() > MAX_PATCH_BYTES {
        return None;
    }
    let mut new = Vec::new();
    while let Some(step) = patch.split_off_first() {
        let number = take_number(&mut patch)?;
        let part = match *step {
            COPY => old.get(number..)?.get(..take_number(&mut patch)?)?,
            INSERT => patch.split_off(..number)?,
            _ => return None,
        };
        if new.len().saturating_add(part.len()) > MAX_ANSWER_BYTES {
            return None;
        }
        new.extend_from_slice(part);
    }
    Some(new)
}

/// Returns a patch that inserts all of `new`, so that it applies to any previous answer.
#[must_use]
pub fn whole(new: &[u8]) -> Vec<u8> {
    let mut patch = Vec::new();
    insert(&mut patch, new);
    patch
}

/// Computes a patch that turns `old` into `new`, by indexing the blocks of `old` in a hash table
/// and looking up each position of `new` in it. A match is extended in both directions and becomes
/// a copy if it is long enough. The bytes between copies become insertions.
///
/// The patch is never longer than the result of [`whole`], and computing it takes linear time for
/// any input.
#[must_use]
#[expect(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    reason = "all numbers are offsets within the answers"
)]
pub fn between(old: &[u8], new: &[u8]) -> Vec<u8> {
    let mut offsets = vec![0; (old.len() / 2).next_power_of_two()];
    let mask = offsets.len() - 1;
    // Index in reverse, so that the first of several equal blocks wins. The longest copy can start
    // there.
    for (index, block) in old.as_chunks().0.iter().enumerate().rev() {
        offsets[hash(*block) & mask] = index * BLOCK;
    }
    // The patch so far produces `new[..done]`, and `at` is the next position to look up.
    let (mut patch, mut done, mut at) = (Vec::new(), 0, 0);
    while let Some(block) = new[at..].first_chunk() {
        let from = offsets[hash(*block) & mask];
        let end = at + common_prefix_len(old[from..].iter(), new[at..].iter());
        if end >= at + BLOCK {
            let start = done.max(
                at - common_prefix_len(
                    old[..from].iter().rev(),
                    new[done.min(at)..at].iter().rev(),
                ),
            );
            if end >= start + COPY_MIN {
                insert(&mut patch, &new[done..start]);
                patch.push(COPY);
                put_number(&mut patch, from + start - at);
                put_number(&mut patch, end - start);
                // The items of a list resemble each other, so this copy may have matched the start
                // of the wrong item. Resume the search a little before the mismatch. A block that
                // includes the first differing byte then matches only the right item.
                (done, at) = (end, end - BLOCK);
            }
        }
        at += 1;
    }
    insert(&mut patch, &new[done..]);
    patch
}

/// Hashes a block to 24 bits for the table in `between`. Collisions are harmless, because `between`
/// compares the bytes of each match.
fn hash(block: [u8; BLOCK]) -> usize {
    usize::try_from(
        u64::from_le_bytes(block).wrapping_mul(0x9e37_79b9_7f4a_7c15).swap_bytes() & 0xff_ffff,
    )
    .unwrap_or(0)
}

fn common_prefix_len<'a>(
    left: impl Iterator<Item = &'a u8>,
    right: impl Iterator<Item = &'a u8>,
) -> usize {
    left.zip(right).take_while(|(left, right)| left == right).count()
}

fn insert(patch: &mut Vec<u8>, bytes: &[u8]) {
    if !bytes.is_empty() {
        patch.push(INSERT);
        put_number(patch, bytes.len());
        patch.extend_from_slice(bytes);
    }
}

fn put_number(patch: &mut Vec<u8>, number: usize) {
    patch.extend(u32::try_from(number).unwrap_or(u32::MAX).to_be_bytes());
}

fn take_number(patch: &mut &[u8]) -> Option<usize> {
    u32::from_be_bytes(patch.split_off(..4)?.try_into().ok()?).try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frame_has_the_documented_bytes() {
        let message = b"\0\0\0\0\0\0\0\x07\0\0\0\0\0\0\x01\0\0\0\0\0\x01\0\0\0\x02\x01\0\0\0\x01!";
        let frame = Frame::parse(message).unwrap();
        assert_eq!(
            (frame.subscription, frame.ordinal, frame.to_bytes()),
            (7, 256, message.to_vec())
        );
        assert_eq!(apply(b"abcd", frame.patch).unwrap(), b"bc!");
        let (early, bytes) = (Frame { has_more: true, ..frame }, [&[0x80], &message[1..]].concat());
        assert!(
            !frame.has_more && Frame::parse(&bytes) == Some(early) && early.to_bytes() == bytes
        );
    }

    #[test]
    fn malformed_and_inflating_patches_are_refused() {
        let (old, all) = ([0; 1 << 16], [COPY, 0, 0, 0, 0, 0, 1, 0, 0]);
        assert_eq!(apply(&old, &all.repeat(4)).unwrap().len(), MAX_ANSWER_BYTES);
        let (beyond, idle) = ([COPY, 0, 0, 0, 1, 0, 1, 0, 0], [COPY; 9].repeat(30_000));
        for patch in
            [&all[..8], &all.repeat(5), &beyond, &idle, &[INSERT, 0, 0, 0, 2, 0], &[2, 0, 0, 0, 0]]
        {
            assert_eq!(apply(&old, patch), None);
        }
    }

    #[test]
    fn new_message_among_similar_ones_costs_about_its_length() {
        for (first, length) in
            (0..50u64).flat_map(|first| (56..64).map(move |length| (first, length)))
        {
            let message = |number: u64| {
                [&[7; 36][..], &vec![b'x'; length], &(number * 503).to_be_bytes()].concat()
            };
            let [old, new] = [first, first + 1]
                .map(|from| (from..from + 50).flat_map(message).collect::<Vec<_>>());
            let patch = between(&old, &new);
            assert!(patch.len() < 150, "{}", patch.len());
            assert_eq!(apply(&old, &patch), Some(new));
        }
    }

    #[test]
    fn random_edits_are_reproduced_and_never_cost_more_than_the_whole() {
        let (mut seed, mut old) = (1usize, Vec::new());
        let mut below = |bound: usize| {
            seed = seed.wrapping_mul(1_103_515_245).wrapping_add(12_345);
            (seed >> 16) % bound
        };
        for _ in 0..5_000 {
            let (mut new, at, letters) = (old.clone(), below(old.len() + 1), 1 + below(4));
            new.rotate_left(below(old.len() + 1));
            new.splice(
                at..old.len().min(at + below(64)),
                (0..below(60)).map(|_| below(letters) as u8),
            );
            let patch = between(&old, &new);
            assert!(patch.len() <= whole(&new).len());
            assert_eq!(apply(&old, &patch).as_ref(), Some(&new));
            old = new;
        }
    }
}
