//! A shard's channels to and from its adjacent shards. A *link* is the pair of channels that it
//! shares with one such shard.
//!
//! The ledger's state root commits to the links through two Merkle tries. The *outbox trie* has a
//! leaf for each outgoing channel, and the *cursor trie* for each incoming channel.

use borsh::{BorshDeserialize, BorshSerialize};
use smt_trie::{Leaf, Settings, Trie};
use smt_types::credit::Channel;
use smt_types::header::{LinkChange, LinkChanges};
use smt_types::{Bounded, Canonical, Digest, Domain, ShardAddress, hash};
use std::collections::BTreeMap;

/// The length of an encoded link: two channels, each with a count, a sum of money and a digest.
pub(crate) const LINK_BYTES: usize = 2 * (8 + 16 + 32);

/// The two channels for credits between this shard and one other shard, the peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct Link {
    /// The credits that this shard has put into its outbox for the peer.
    pub sent: Channel,
    /// This shard's cursor: the credits that it has consumed from the peer's outbox.
    pub received: Channel,
}

/// Converts links to the list format that accompanies a snapshot header. The caller passes either
/// the links that a cut has changed, or all links.
pub(crate) fn link_changes(links: &BTreeMap<ShardAddress, Link>) -> LinkChanges {
    let link = |(peer, link): (&ShardAddress, &Link)| LinkChange {
        peer: *peer,
        sent: link.sent,
        received: link.received,
    };
    // The state root does not reveal unused links, so a fetched state may have invented ones.
    let used = links.iter().filter(|(_, link)| **link != Link::default());
    // Nothing is truncated, because the list has room for all shards that can be adjacent.
    LinkChanges(Bounded::truncated(used.map(link).collect()))
}

/// Returns the root hashes of the outbox trie and the cursor trie over these links.
pub(crate) fn link_roots(
    links: &BTreeMap<ShardAddress, Link>,
) -> Result<(Digest, Digest), smt_trie::UpdateError> {
    // `small(0)` suits a trie of a few hundred keys, whose root is at depth 0.
    let small = || Trie::with_settings(Settings::small(0));
    let (mut outboxes, mut cursors) = (small(), small());
    put_links(&mut outboxes, &mut cursors, links)?;
    Ok((Digest(outboxes.root().hash), Digest(cursors.root().hash)))
}

/// Writes links into the outbox and cursor tries. A direction that was never used gets no leaf.
pub(crate) fn put_links(
    outboxes: &mut Trie,
    cursors: &mut Trie,
    links: &BTreeMap<ShardAddress, Link>,
) -> Result<(), smt_trie::UpdateError> {
    let leaves = |domain: Domain, side: fn(&Link) -> &Channel| {
        links
            .iter()
            .filter(move |(_, link)| *side(link) != Channel::default())
            .map(move |(peer, link)| (channel_key(domain, peer), Some(channel_leaf(side(link)))))
            .collect::<Vec<_>>()
    };
    outboxes.update(&leaves(Domain::OutboxKey, |link| &link.sent))?;
    cursors.update(&leaves(Domain::CursorKey, |link| &link.received))?;
    Ok(())
}

/// Returns a peer's key in the outbox or the cursor trie. `domain` selects the trie.
fn channel_key(domain: Domain, peer: &ShardAddress) -> smt_trie::Key {
    hash::hash_of(domain, peer).0
}

/// Returns a channel's leaf. Its sum is zero, because only accounts hold money.
fn channel_leaf(channel: &Channel) -> Leaf {
    Leaf { value: channel.to_bytes(), sum: 0 }
}
