//! Shuffles the order in which requests go to other nodes.

/// The same nodes or shards, from a random one on. Then no node is always the first to be asked.
pub(crate) fn shuffled<T>(mut nodes: Vec<T>) -> impl Iterator<Item = T> {
    let draw = getrandom::u32().ok().and_then(|draw| usize::try_from(draw).ok()).unwrap_or_default();
    let first = draw.checked_rem(nodes.len()).unwrap_or_default();
    nodes.rotate_left(first);
    nodes.into_iter()
}
