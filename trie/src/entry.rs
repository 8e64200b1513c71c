//! The data that the trie stores under a key: a value, and a sum such as an account's balance.

/// The value and sum that an update stores under a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leaf<V = Vec<u8>> {
    /// The value, which has at most [`crate::VALUE_BYTES_MAX`] bytes.
    pub value: V,
    /// The amount that this key adds to the trie's total.
    pub sum: u64,
}

/// The value and sum that a read finds under a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry<'a> {
    /// The value.
    pub value: &'a [u8],
    /// The amount that this key adds to the trie's total.
    pub sum: u64,
}
