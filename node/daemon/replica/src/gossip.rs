//! Validates the snapshots that arrive by gossip, and decides which of them to relay and to use.
//!
//! A snapshot is either a shard's certified header or a replica's signed summary of a triangle. It
//! is published on the gossip topic of the parent triangle.
//!
//! Whether a snapshot is relayed depends only on the message and the clock, and not on this
//! replica's progress. If it depended on that progress, a replica that is behind would fail to
//! relay valid messages that its peers need.

use crate::handle::ReplicaHandle;
use crate::hierarchy::{enqueue, topic};
use crate::job::{Job, Taken};
use smt_base::clock::Clock;
use smt_gossip::{GOSSIP_BODY_BYTES_MAX, Validation};
use smt_hierarchy::{self as hierarchy, Attestations, is_in};
use smt_types::message::{Message, NodeId};
use smt_types::{Canonical, Digest, Epoch, ShardAddress, SnapshotHeader};
use std::collections::{BTreeMap, BTreeSet};
use tracing::debug;

/// The number of headers remembered per shard, so that each is verified only once.
const HEADERS_MAX: usize = 64;

/// A summary is relayed only if its [round](smt_types::hierarchy::round_us) is close to the current
/// one. The pair gives how many rounds it may be behind, and how many ahead.
const ROUNDS: (u64, u64) = (8, 1);

/// A header with at least this many signatures is verified with `block_in_place`, because verifying
/// it would otherwise delay the other tasks on the same tokio worker.
const MANY_SIGNERS: usize = 4;

/// The age up to which a header is gossiped, in microseconds.
const HEADER_AGE_US_MAX: u64 = 60_000_000;

/// Returns whether a header is too old to publish or relay. A replica that catches up certifies
/// hundreds of old headers a second, and any member can replay them. A committee's last header is
/// never too old, because no later one may follow.
pub(super) fn is_old(header: &SnapshotHeader, now_us: u64) -> bool {
    now_us.saturating_sub(header.dense.time_us) > HEADER_AGE_US_MAX && !header.is_closing()
}

#[derive(Debug, Default)]
pub(super) struct Gossip {
    headers: BTreeMap<ShardAddress, BTreeSet<(Epoch, Digest)>>,
    summaries: BTreeMap<(u64, ShardAddress), Attestations>,
}

impl Gossip {
    /// Verifies a gossiped snapshot, passes it on if it is of use, and returns whether to relay it.
    pub(super) async fn validate(
        &mut self,
        handle: &ReplicaHandle,
        clock: &Clock,
        from: Option<NodeId>,
        received_on: &str,
        body: &[u8],
    ) -> Validation {
        let Ok(message) = hierarchy::Message::from_bytes(body, GOSSIP_BODY_BYTES_MAX) else {
            return Validation::Reject;
        };
        let (triangle, sender) = match &message {
            hierarchy::Message::Header(certified) => {
                let header = &certified.header;
                // Ignore a header that is already known, even if this copy has different signers.
                let known = self.headers.get(&header.shard);
                if known.is_some_and(|known| known.contains(&(header.epoch, header.digest()))) {
                    return Validation::Ignore;
                }
                // A header has no single author, so its shard's first seat stands in as the sender.
                (header.shard, NodeId { shard: header.shard, replica: smt_types::ReplicaIndex(0) })
            }
            hierarchy::Message::Summary(signed) => {
                let summary = &signed.summary;
                let now = handle.folded.round_at(clock.now());
                let is_current = (now.saturating_sub(ROUNDS.0)..=now.saturating_add(ROUNDS.1))
                    .contains(&summary.round);
                let summaries = self.summaries.get(&(summary.round, summary.triangle));
                if !is_current
                    || summaries.is_some_and(|summaries| !summaries.accepts(&signed.by, summary))
                {
                    return Validation::Ignore;
                }
                (summary.triangle, signed.by)
            }
            _ => return Validation::Reject,
        };
        let sender = from.unwrap_or(sender);
        // A snapshot belongs on the topic of its parent triangle, and concerns us only if our shard
        // lies in that triangle.
        let is_our_topic =
            |above: ShardAddress| is_in(&handle.node.shard, &above) && topic(&above) == received_on;
        if !triangle.parent().is_some_and(is_our_topic) {
            return Validation::Ignore;
        }
        let is_slow = matches!(
            &message,
            hierarchy::Message::Header(header) if header.signatures.len() >= MANY_SIGNERS
        );
        let check = || smt_hierarchy::verify(&handle.gate, message);
        let checked = match if is_slow { tokio::task::block_in_place(check) } else { check() } {
            Ok(checked) => checked,
            Err(refused) => {
                debug!(%refused, "gossiped snapshot refused");
                // The sender is at fault unless the snapshot names a replaced or unknown committee.
                // If the committee is unknown, `refused` also requests hand-overs from the sender.
                return if handle.refused(sender, &refused) == Taken::Refused {
                    Validation::Reject
                } else {
                    Validation::Ignore
                };
            }
        };
        handle.folded.count(triangle.level());
        match &*checked {
            hierarchy::Message::Header(certified) => {
                let header = &certified.header;
                let known = self.headers.entry(header.shard).or_default();
                known.insert((header.epoch, header.digest()));
                if known.len() > HEADERS_MAX {
                    known.pop_first();
                }
                // Pass the header to the core, which stores it. The core accepts only messages that
                // the verifier (`gate`) has checked, so verify it again. That is cheap, because the
                // signature checks are cached.
                if let Ok(message) = handle.gate.message(sender, Message::Header(certified.clone()))
                    && handle.push(Job::Messages(vec![(sender, message)], None)).await.is_err()
                {
                    return Validation::Ignore;
                }
            }
            hierarchy::Message::Summary(signed) => {
                let (round, signed) = (signed.summary.round, signed.as_ref().clone());
                let oldest = handle.folded.round_at(clock.now()).saturating_sub(ROUNDS.0);
                self.summaries = self.summaries.split_off(&(oldest, ShardAddress::ROOT));
                self.summaries.entry((round, triangle)).or_default().take(signed);
            }
            _ => {}
        }
        let is_old =
            matches!(&*checked, hierarchy::Message::Header(it) if is_old(&it.header, clock.now()));
        enqueue(handle, (sender, checked));
        if is_old { Validation::Ignore } else { Validation::Accept }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::crypto::Field;

    #[test]
    fn only_a_closing_header_is_gossiped_after_a_minute() {
        let genesis = smt_genesis::Shape::new(0, 4, 1, 500).genesis();
        let mut header = smt_genesis::network_of(&genesis).unwrap().0.genesis_headers[0].clone();
        header.dense.time_us = 5_000_000;
        let old_at = |header: &_| [0, 65_000_000, 65_000_001].map(|now| is_old(header, now));
        assert_eq!(old_at(&header), [false, false, true]);
        assert_eq!(old_at(&SnapshotHeader { next: Field::ZERO, ..header }), [false; 3]);
    }
}
