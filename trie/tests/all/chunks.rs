//! A trie copied through its chunks, as state sync does it.

use smt_trie::{Chunk, KeyPath, Leaf, Settings, Trie, View, chunk_at};

/// The encoded chunks of a view in key order, and the trie that they make once they are verified.
pub(crate) fn copy(view: View<'_>, settings: Settings, entries_max: usize) -> (Vec<Vec<u8>>, Trie) {
    let (mut encoded, mut leaves) = (Vec::new(), Vec::new());
    let mut next = view.iter().next().map(|(key, _)| KeyPath::new(key));
    while let Some(path) = next {
        let bytes = chunk_at(&view, &path, 0, entries_max).unwrap().encode();
        let chunk = Chunk::decode(&bytes).unwrap().verify(&view.root()).unwrap();
        next = chunk.span().until;
        let entries = chunk.into_entries().into_iter();
        leaves
            .extend(entries.map(|entry| (entry.key, Leaf { value: entry.value, sum: entry.sum })));
        encoded.push(bytes);
    }
    (encoded, Trie::build(settings, leaves).unwrap())
}
