//! Builds a large trie with little temporary memory.

use smt_trie::{Key, Leaf, Settings, Trie, UpdateError};

/// The number of leaves that are inserted in one batch. A trie keeps working memory for its largest
/// batch, a few hundred bytes per leaf.
const SLICE_LEAVES: usize = 1 << 16;

/// Builds a trie like [`Trie::build`], but in batches. Unlike that function, it does not detect
/// every duplicate key, so the caller must pass distinct keys.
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
