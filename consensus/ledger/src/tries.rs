//! Builds a large trie with little memory beside it.

use smt_trie::{Key, Leaf, Settings, Trie, UpdateError};

/// Leaves that are entered at a time. A trie keeps working memory for its largest batch, some
/// hundred bytes a leaf.
const SLICE_LEAVES: usize = 1 << 16;

/// As [`Trie::build`], but a key that comes twice may go unnoticed.
pub(crate) fn build_trie<V: AsRef<[u8]> + Sync>(
    settings: Settings,
    leaves: impl Iterator<Item = (Key, Leaf<V>)>,
) -> Result<Trie, UpdateError> {
    let mut trie = Trie::with_settings(settings);
    let mut leaves = leaves.map(|(key, leaf)| (key, Some(leaf))).peekable();
    while leaves.peek().is_some() {
        trie.update(&leaves.by_ref().take(SLICE_LEAVES).collect::<Vec<_>>())?;
    }
    Ok(trie)
}
