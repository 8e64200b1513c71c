//! The value and sum that a key maps to, in the forms that updates take and reads return.

/// The value and sum that an update stores under a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leaf<V = Vec<u8>> {
    /// The value, which has at most [`crate::VALUE_BYTES_MAX`] bytes.
    pub value: V,
    /// The leaf's share of the root's sum.
    pub sum: u64,
}

/// The value and sum that a read finds under a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry<'a> {
    /// The value.
    pub value: &'a [u8],
    /// The leaf's share of the root's sum.
    pub sum: u64,
}
