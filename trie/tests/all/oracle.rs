//! The root that a trie must have, by the reference trie.

use crate::reference::Reference;
pub(crate) use crate::reference::trits;
use smt_trie::{Key, Leaf, Root};
use std::collections::BTreeMap;

/// What a trie is to hold.
pub(crate) type Model = BTreeMap<Key, Leaf>;

/// The root of a trie of these keys.
pub(crate) fn root(model: &Model, root_depth: usize) -> Root {
    Reference::new(
        root_depth as u8,
        model.iter().map(|(key, leaf)| (*key, (leaf.value.clone(), leaf.sum))),
    )
    .root()
}
