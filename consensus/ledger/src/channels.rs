//! A shard's channels to and from its adjacent shards.
//!
//! The ledger's state root commits to them through two Merkle tries. The outbox trie has a leaf for
//! each outgoing channel, and the [cursor](ChannelPair::received) trie for each incoming channel.

use borsh::{BorshDeserialize, BorshSerialize};
use smt_trie::{Leaf, Settings, Trie};
use smt_types::credit::Channel;
use smt_types::header::{ChannelChange, ChannelChanges};
use smt_types::{Bounded, Canonical, Digest, Domain, ShardAddress, hash};
use std::collections::BTreeMap;

/// The two channels for credits between this shard and one other shard, the peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct ChannelPair {
    /// The credits that this shard has put into its outbox for the peer.
    pub sent: Channel,
    /// This shard's cursor: the credits that it has consumed from the peer's outbox.
    pub received: Channel,
}

/// Converts channels to the list format that accompanies a snapshot header.
pub(crate) fn channel_changes(channels: &BTreeMap<ShardAddress, ChannelPair>) -> ChannelChanges {
    let pair = |(peer, pair): (&ShardAddress, &ChannelPair)| ChannelChange {
        peer: *peer,
        sent: pair.sent,
        received: pair.received,
    };
    // The state root does not reveal unused channels, so a fetched state may have invented ones.
    let used = channels.iter().filter(|(_, pair)| **pair != ChannelPair::default());
    // Nothing is truncated, because the list has room for all shards that can be adjacent.
    ChannelChanges(Bounded::truncated(used.map(pair).collect()))
}

/// Returns the root hashes of the outbox trie and the cursor trie.
pub(crate) fn channel_roots(
    channels: &BTreeMap<ShardAddress, ChannelPair>,
) -> Result<(Digest, Digest), smt_trie::UpdateError> {
    let small = || Trie::with_settings(Settings::small(0));
    let (mut outboxes, mut cursors) = (small(), small());
    put_channels(&mut outboxes, &mut cursors, channels)?;
    Ok((Digest(outboxes.root().hash), Digest(cursors.root().hash)))
}

/// Writes channels into the outbox and cursor tries. A direction that was never used gets no leaf.
pub(crate) fn put_channels(
    outboxes: &mut Trie,
    cursors: &mut Trie,
    channels: &BTreeMap<ShardAddress, ChannelPair>,
) -> Result<(), smt_trie::UpdateError> {
    let leaves = |domain: Domain, side: fn(&ChannelPair) -> &Channel| {
        channels
            .iter()
            .filter(move |(_, pair)| *side(pair) != Channel::default())
            .map(move |(peer, pair)| (channel_key(domain, peer), Some(channel_leaf(side(pair)))))
            .collect::<Vec<_>>()
    };
    outboxes.update(&leaves(Domain::OutboxKey, |pair| &pair.sent))?;
    cursors.update(&leaves(Domain::CursorKey, |pair| &pair.received))?;
    Ok(())
}

fn channel_key(domain: Domain, peer: &ShardAddress) -> smt_trie::Key {
    hash::hash_of(domain, peer).0
}

/// Returns a channel's leaf. Its sum is zero, because only accounts hold money.
fn channel_leaf(channel: &Channel) -> Leaf {
    Leaf { value: channel.to_bytes(), sum: 0 }
}
