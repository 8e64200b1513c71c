//! What a key maps to, as updates take it and as reads return it.

/// What a key is to map to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leaf<V = Vec<u8>> {
    /// At most [`crate::VALUE_BYTES_MAX`] bytes.
    pub value: V,
    /// The leaf's share of the root's sum.
    pub sum: u64,
}

/// What a key maps to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry<'a> {
    /// The value.
    pub value: &'a [u8],
    /// The leaf's share of the root's sum.
    pub sum: u64,
}
