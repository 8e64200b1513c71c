//! Validates gossiped snapshots: decides which are relayed and which this replica uses.
//!
//! A decision depends only on the message and the clock. If it depended on this replica's state, a
//! replica that is behind would leave holes in the gossip.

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

/// Number of known headers of a shard to remember, so that each is verified once.
const HEADERS_MAX: usize = 64;

/// Rounds of which summaries are passed on, before the one in progress and after it.
const ROUNDS: (u64, u64) = (8, 1);

/// Number of signatures of a header from which verifying it blocks a runtime worker long enough to
/// move its other tasks.
const MANY_SIGNERS: usize = 4;

/// What has been passed on lately.
#[derive(Debug, Default)]
pub(super) struct Gossip {
    headers: BTreeMap<ShardAddress, BTreeSet<(Epoch, Digest)>>,
    said: BTreeMap<(u64, ShardAddress), Claims>,
}

impl Gossip {
    /// Verifies a gossiped snapshot and takes it in.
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
                // The same header with other signers is known.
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
                // The core stores it. Its signatures are not checked again: the results are
                // remembered.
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
        // If too many wait, it is asked for.
        drop(handle.hierarchy_inbox.try_send((sender, checked)));
        Verdict::Accept
    }
}
