//! Validates gossiped snapshots, and decides which of them to relay and to use. A snapshot is
//! either a shard's certified header or a replica's signed summary of a triangle of shards.
//!
//! Whether a snapshot is relayed depends only on the message and the clock, and not on this
//! replica's progress. Otherwise a replica that is behind would fail to relay valid messages that
//! its peers need.

use crate::handle::ReplicaHandle;
use crate::hierarchy::{BYTES_MAX, topic};
use crate::job::{Job, Taken};
use smt_base::clock::Clock;
use smt_gossip::Verdict;
use smt_hierarchy::{self as hierarchy, Claims, is_in};
use smt_types::message::{Message, NodeId};
use smt_types::{Canonical, Digest, Epoch, ShardAddress};
use std::collections::{BTreeMap, BTreeSet};
use tracing::debug;

/// The number of headers remembered per shard, so that each is verified only once.
const HEADERS_MAX: usize = 64;

/// A summary is relayed only if its round is close to the current one. The pair gives how many
/// rounds it may be behind, and how many ahead.
const ROUNDS: (u64, u64) = (8, 1);

/// The number of signatures from which a header is verified with `block_in_place`, because it would
/// otherwise delay the runtime worker's other tasks.
const MANY_SIGNERS: usize = 4;

/// The headers and summaries that were relayed recently.
#[derive(Debug, Default)]
pub(super) struct Gossip {
    headers: BTreeMap<ShardAddress, BTreeSet<(Epoch, Digest)>>,
    said: BTreeMap<(u64, ShardAddress), Claims>,
}

impl Gossip {
    /// Verifies a gossiped snapshot, passes it to the hierarchy task if it is valid, and returns
    /// the verdict on relaying it.
    pub(super) async fn take(
        &mut self,
        handle: &ReplicaHandle,
        clock: &Clock,
        from: Option<NodeId>,
        received_on: &str,
        body: &[u8],
    ) -> Verdict {
        let Ok(message) = hierarchy::Message::from_bytes(body, BYTES_MAX) else {
            return Verdict::Reject;
        };
        let (triangle, sender) = match &message {
            hierarchy::Message::Header(certified) => {
                let header = &certified.header;
                // Ignore a header that is already known, even if this copy has different signers.
                let known = self.headers.get(&header.shard);
                if known.is_some_and(|known| known.contains(&(header.epoch, header.digest()))) {
                    return Verdict::Ignore;
                }
                (header.shard, NodeId { shard: header.shard, replica: smt_types::ReplicaIndex(0) })
            }
            hierarchy::Message::Summary(signed) => {
                let summary = &signed.summary;
                let now = handle.folded.round_at(clock.now());
                let is_now = (now.saturating_sub(ROUNDS.0)..=now.saturating_add(ROUNDS.1))
                    .contains(&summary.round);
                let said = self.said.get(&(summary.round, summary.triangle));
                if !is_now || said.is_some_and(|said| !said.accepts(&signed.by, summary)) {
                    return Verdict::Ignore;
                }
                (summary.triangle, signed.by)
            }
            _ => return Verdict::Reject,
        };
        let sender = from.unwrap_or(sender);
        let is_here =
            |above: ShardAddress| is_in(&handle.node.shard, &above) && topic(&above) == received_on;
        if !triangle.parent().is_some_and(is_here) {
            return Verdict::Ignore;
        }
        let is_long = matches!(&message, hierarchy::Message::Header(header) if header.signatures.len() >= MANY_SIGNERS);
        let check = || smt_hierarchy::verify(&handle.gate, message);
        let checked = match if is_long { tokio::task::block_in_place(check) } else { check() } {
            Ok(checked) => checked,
            Err(refused) => {
                debug!(%refused, "gossiped snapshot refused");
                return if handle.refused(sender, &refused) == Taken::Refused {
                    Verdict::Reject
                } else {
                    Verdict::Ignore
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
                    return Verdict::Ignore;
                }
            }
            hierarchy::Message::Summary(signed) => {
                let (round, signed) = (signed.summary.round, signed.as_ref().clone());
                let oldest = handle.folded.round_at(clock.now()).saturating_sub(ROUNDS.0);
                self.said = self.said.split_off(&(oldest, ShardAddress::ROOT));
                self.said.entry((round, triangle)).or_default().take(signed);
            }
            _ => {}
        }
        // If the inbox is full, drop the snapshot. The hierarchy requests what it lacks.
        drop(handle.hierarchy_inbox.try_send((sender, checked)));
        Verdict::Accept
    }
}
