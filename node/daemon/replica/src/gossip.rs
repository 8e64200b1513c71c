//! Validates the snapshots that arrive by gossip, and decides which of them to relay and to use.
//!
//! A snapshot is either a shard's certified header or a replica's signed summary of a triangle. It
//! is published on the gossip topic of the parent triangle.
//!
//! Whether a snapshot is relayed depends only on the message and the clock, and not on this
//! replica's progress. If it depended on that progress, a replica that is behind would fail to
//! relay valid messages that its peers need.

use crate::handle::ReplicaHandle;
use crate::hierarchy::{BYTES_MAX, enqueue, topic};
use crate::job::{Job, Taken};
use smt_base::clock::Clock;
use smt_gossip::Validation;
use smt_hierarchy::{self as hierarchy, Attestations, is_in};
use smt_types::message::{Message, NodeId};
use smt_types::{Canonical, Digest, Epoch, ShardAddress};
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
        let Ok(message) = hierarchy::Message::from_bytes(body, BYTES_MAX) else {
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
        enqueue(handle, (sender, checked));
        Validation::Accept
    }
}
