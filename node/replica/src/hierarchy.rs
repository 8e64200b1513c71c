//! A replica's part in the hierarchy that folds all shards' snapshots into one cut per round.
//!
//! [`smt_hierarchy`] has the rules; this module adds gossip, messages and time. Payments and
//! credits do not depend on it.

use crate::folded::Received;
use crate::handle::ReplicaHandle;
use crate::job::Taken;
use crate::peers::PeerBook;
use smt_base::clock::Clock;
use smt_consensus::stored;
use smt_gossip::Bytes;
use smt_hierarchy::{Effect, Hierarchy, Input, Message};
use smt_store::disk::Committed;
use smt_types::header::CertifiedHeader;
use smt_types::message::{MAX_MESSAGE_BYTES, NodeId};
use smt_types::{Canonical, Epoch, ShardAddress};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::mpsc;
use tracing::{debug, error};

/// First byte of a message of the hierarchy. Messages of the core begin with their kind, a small
/// number.
const MARK: u8 = 0xff;

/// Longest gossiped message. A header that has changed more than some 500 channels is longer, and
/// its triad has to ask for it.
pub(super) const BYTES_MAX: usize = 63 << 10;

/// Maximum number of waiting messages. Lost ones are requested again.
pub(super) const WAITING_MAX: usize = 1024;

/// The gossip topic of a triangle. Its three parts publish their snapshots there.
#[must_use]
pub fn topic(triangle: &ShardAddress) -> String {
    format!("triangle/{triangle}")
}

/// The content of a message of the hierarchy; `None` for other messages.
pub(super) fn unmarked(body: &[u8]) -> Option<&[u8]> {
    body.strip_prefix(&[MARK])
}

/// Verifies a message and queues it, or drops it if too many wait.
pub(super) fn take(handle: &ReplicaHandle, from: NodeId, bytes: &[u8]) -> Taken {
    let message = Message::from_bytes(bytes, MAX_MESSAGE_BYTES).ok();
    match message.map(|message| smt_hierarchy::verify(&handle.gate, message)) {
        Some(Ok(message)) => {
            drop(handle.hierarchy_inbox.try_send((from, message)));
            Taken::Handed
        }
        refused => {
            debug!(%from, ?refused, "message of the hierarchy refused");
            refused
                .and_then(Result::err)
                .map_or(Taken::Refused, |refused| handle.refused(from, &refused))
        }
    }
}

/// Takes a header that has come with credits or because of them. It may be the last one of a shard
/// that nobody gossips.
pub(super) fn overhear(handle: &ReplicaHandle, from: NodeId, certified: &CertifiedHeader) {
    let shard = certified.header.shard;
    if shard != handle.node.shard
        && shard.parent() == handle.node.shard.parent()
        && let Ok(message) =
            smt_hierarchy::verify(&handle.gate, Message::Header(Box::new(certified.clone())))
    {
        drop(handle.hierarchy_inbox.try_send((from, message)));
    }
}

/// Runs this replica's part of the hierarchy.
pub(super) struct Folding {
    pub(super) handle: Arc<ReplicaHandle>,
    pub(super) peer_book: Arc<PeerBook>,
    pub(super) hierarchy: Hierarchy,
    pub(super) clock: Clock,
    pub(super) inbox: mpsc::Receiver<Received>,
}

/// The newest header of each shard of the own triad in the store: one of them may never publish
/// another.
fn stored(handle: &ReplicaHandle) -> Vec<CertifiedHeader> {
    let (here, reader) = (handle.node.shard, Committed(&handle.store));
    let triad = here.siblings().into_iter().flatten();
    let others = triad
        .filter_map(|shard| stored::header(&reader, shard, stored::newest_of(&reader, shard)?));
    let own = stored::header(&reader, here, Epoch(handle.status().epoch));
    others.chain(own).collect()
}

impl Folding {
    /// Runs until the task is aborted.
    pub(super) async fn run(mut self) {
        let mut headers = self.handle.events.headers();
        let mut effects = Vec::new();
        for header in stored(&self.handle) {
            if let Some(input) = self.certified(&header) {
                self.hierarchy.step(self.clock.now(), input, &mut effects);
            }
        }
        loop {
            let wait =
                Duration::from_micros(self.hierarchy.deadline().saturating_sub(self.clock.now()));
            let input = tokio::select! {
                Some((from, message)) = self.inbox.recv() => Some(Input::Message(from, message)),
                header = headers.recv() => match header {
                    Ok(header) => self.certified(&header),
                    // Others of the triad have it.
                    Err(RecvError::Lagged(_)) => None,
                    Err(RecvError::Closed) => return,
                },
                () = tokio::time::sleep(wait) => Some(Input::Tick),
            };
            if let Some(input) = input {
                self.hierarchy.step(self.clock.now(), input, &mut effects);
            }
            effects.drain(..).for_each(|effect| self.carry_out(effect));
        }
    }

    /// A certified header that this replica has already.
    fn certified(&self, header: &CertifiedHeader) -> Option<Input> {
        // If its signatures have just been verified, the results are remembered.
        let checked =
            smt_hierarchy::verify(&self.handle.gate, Message::Header(Box::new(header.clone())))
                .ok()?;
        Some(Input::Message(self.handle.node, checked))
    }

    fn carry_out(&self, effect: Effect) {
        let node = self.handle.node;
        match effect {
            Effect::Send(to, message) => {
                let Some(peer) = self.peer_book.peer(to) else { return };
                let mut bytes = vec![MARK];
                bytes.extend(message.to_bytes());
                if let Err(error) = self.handle.swarm.send(peer, Bytes::from(bytes)) {
                    debug!(%node, %to, %error, "message of the hierarchy not sent");
                }
            }
            Effect::Publish(triangle, message) => {
                if let Err(refused) =
                    self.handle.swarm.publish(&topic(&triangle), Bytes::from(message.to_bytes()))
                {
                    debug!(%node, %triangle, %refused, "summary not gossiped");
                }
            }
            Effect::Folded(folded) => {
                let (summary, parts) = *folded;
                debug!(%node, triangle = %summary.triangle, round = summary.round, open = summary.open, "folded");
                self.handle.folded.keep(summary, parts);
            }
            Effect::Checked(round, sum) => {
                let false_sum = sum.err().map(|total| {
                    error!(%node, round, total, "balances and money in flight do not add up to the genesis supply");
                    format!("the global cut of round {round} has {total} base units in all, not the genesis supply")
                });
                self.handle.with_status(|status| status.false_sum = false_sum);
            }
        }
    }
}
