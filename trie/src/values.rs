//! Stores the trie's values that are too long to fit into their fixed-size leaves.
//!
//! Values of up to 64 bytes, such as hashes, go into slabs, so they need no allocation of their
//! own. Longer values are boxed.

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    reason = "numbers come from `put` alone, and a value's length chooses its store"
)]

use crate::slab::Slab;

/// A reference to a value in [`Values`]. The length selects one of the two slabs or the list of
/// boxes, and `number` is the value's index there.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ValueRef {
    pub(crate) number: u32,
    pub(crate) len: u16,
}

/// The long values of one partition.
#[derive(Clone, Debug)]
pub(crate) struct Values {
    up_to_32: Slab<[u8; 32]>,
    up_to_64: Slab<[u8; 64]>,
    boxed: Vec<Box<[u8]>>,
    free_boxes: Vec<u32>,
    boxed_bytes: usize,
}

impl Values {
    pub(crate) fn new(huge_pages: bool) -> Self {
        let (up_to_32, up_to_64) = (Slab::new(huge_pages), Slab::new(huge_pages));
        Self { up_to_32, up_to_64, boxed: Vec::new(), free_boxes: Vec::new(), boxed_bytes: 0 }
    }

    pub(crate) fn put(&mut self, value: &[u8]) -> u32 {
        match value.len() {
            ..=32 => self.up_to_32.alloc(padded(value)),
            33..=64 => self.up_to_64.alloc(padded(value)),
            len => {
                self.boxed_bytes += len;
                if let Some(number) = self.free_boxes.pop() {
                    self.boxed[number as usize] = value.into();
                    return number;
                }
                self.boxed.push(value.into());
                u32::try_from(self.boxed.len() - 1)
                    .expect("a partition holds fewer than 2^31 leaves")
            }
        }
    }

    #[inline]
    pub(crate) fn get(&self, ValueRef { number, len }: ValueRef) -> &[u8] {
        match len {
            ..=32 => &self.up_to_32.get(number)[..len.into()],
            33..=64 => &self.up_to_64.get(number)[..len.into()],
            _ => &self.boxed[number as usize],
        }
    }

    pub(crate) fn free(&mut self, ValueRef { number, len }: ValueRef) {
        match len {
            ..=32 => self.up_to_32.free(number),
            33..=64 => self.up_to_64.free(number),
            _ => {
                self.boxed_bytes -= std::mem::take(&mut self.boxed[number as usize]).len();
                self.free_boxes.push(number);
            }
        }
    }

    #[cfg(test)]
    pub(crate) fn is_empty(&self) -> bool {
        self.up_to_32.used() + self.up_to_64.used() + self.boxed_bytes == 0
            && self.free_boxes.len() == self.boxed.len()
    }

    pub(crate) fn bytes(&self) -> usize {
        self.up_to_32.bytes()
            + self.up_to_64.bytes()
            + self.boxed_bytes
            + self.boxed.capacity() * size_of::<Box<[u8]>>()
    }
}

#[inline]
pub(crate) fn padded<const N: usize>(bytes: &[u8]) -> [u8; N] {
    let mut padded = [0; N];
    padded[..bytes.len()].copy_from_slice(bytes);
    padded
}
