//! The stream of decided cuts, by which a follower keeps up with its shard and a late replica
//! catches up.
//!
//! A request names the next cut, and the answer has as many cuts as fit, each with everything that
//! is needed to execute it. A replica holds the request while it has nothing new. The next request
//! leaves before the answer is executed, so no cut waits for a round trip.
//!
//! The cuts are ordinary messages, which are verified as usual. If a source leaves something out,
//! the core requests it as after any loss. A source is kept only while its cuts are fresh or bring
//! this node nearer, so a faulty one cannot hold it back.

use crate::handle::ReplicaHandle;
use crate::ingress;
use crate::job::{Job, Taken};
use crate::peers::PeerBook;
use crate::sync::wire::{CutPart, Position};
use crate::sync::{Answer, Ask};
use smt_base::clock::Clock;
use smt_consensus::{Reader, follow, stored};
use smt_gossip::PeerId;
use smt_types::message::{Message, NodeId};
use smt_types::{Epoch, ShardAddress};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;
use tracing::debug;

/// The longest time for which a replica holds a request.
pub const HOLD: Duration = Duration::from_secs(1);

/// An answer gets no further message once it has so many bytes.
const ANSWER_BYTES: usize = 2 << 20;

/// The most cuts in an answer.
const CUTS_MAX: usize = 64;

/// The time limit for an answer, and for executing a cut whose messages have all arrived.
const PATIENCE: Duration = Duration::from_secs(5);

/// The time between two looks at whether the stream is needed, and the pause after an answer that
/// was of no use.
const IDLE: Duration = Duration::from_millis(100);

/// The time between two looks at whether a cut has been executed. The core needs as long after a
/// cut to forget its batches.
const EXECUTING: Duration = Duration::from_millis(3);

/// For so long after the stream has delivered, the core's own requests for cuts and their parts are
/// dropped, because they are on their way.
const QUIET_US: u64 = 500_000;

/// A replica that misses a single cut gets it faster by the core's own requests.
const BEHIND_MIN: u64 = 2;

/// The cuts from a position on, as far as this store has them and they fit into one answer. If
/// there are more, the answer ends with the newest header, which tells the requester how far behind
/// it is.
pub fn answer(
    reader: &dyn Reader,
    here: ShardAddress,
    decided: Epoch,
    (first, skip): Position,
) -> Answer {
    let (mut parts, mut bytes, mut skip) = (Vec::new(), 0usize, skip);
    for epoch in (first.0..=decided.0).map(Epoch).take(CUTS_MAX) {
        let Some(mut all) = follow::cut(reader, here, epoch, skip as usize).map(Iterator::peekable)
        else {
            break;
        };
        let mut messages = Vec::new();
        while let Some(message) = all.next_if(|_| bytes < ANSWER_BYTES) {
            bytes = bytes.saturating_add(borsh::object_length(&message).unwrap_or(0));
            messages.push(message);
        }
        parts.push(CutPart { messages, is_last: all.peek().is_none() });
        skip = 0;
        if bytes >= ANSWER_BYTES {
            break;
        }
    }
    let has_more = first.0.saturating_add(parts.len() as u64) <= decided.0;
    let newest = (0..=decided.0)
        .rev()
        .take(2)
        .find_map(|epoch| stored::header(reader, here, Epoch(epoch)).filter(|_| has_more));
    Answer::Cuts(parts, newest.map(Box::new))
}

/// The position after the `parts` of an answer to a request for `from`.
fn after(from: Position, parts: &[CutPart]) -> Position {
    parts.iter().fold(from, |(epoch, skip), part| match part.is_last {
        true => (Epoch(epoch.0.saturating_add(1)), 0),
        false => {
            (epoch, skip.saturating_add(u32::try_from(part.messages.len()).unwrap_or(u32::MAX)))
        }
    })
}

/// A request under way.
struct Request {
    source: (NodeId, PeerId),
    from: Position,
    answer: JoinHandle<Option<Answer>>,
}

/// The task that feeds the core.
pub(crate) struct Stream {
    pub(crate) handle: Arc<ReplicaHandle>,
    pub(crate) peer_book: Arc<PeerBook>,
    pub(crate) clock: Clock,
    pub(crate) epoch_us: u64,
}

impl Stream {
    /// Runs until the task is aborted.
    pub(crate) async fn run(self) {
        let (mut source, mut position) = (self.handle.node(), None);
        loop {
            if !self.is_needed() {
                self.handle.gauges.quiet_until(0);
                tokio::time::sleep(IDLE).await;
                continue;
            }
            let next = (Epoch(self.decided().saturating_add(1)), 0);
            let Some(replica) = self.replica_after(source) else {
                tokio::time::sleep(IDLE).await;
                continue;
            };
            // A cut may be larger than an answer, so the next source continues where the last one
            // has stopped.
            let from = position.filter(|(epoch, _): &Position| *epoch == next.0).unwrap_or(next);
            (source, position) = (replica.0, self.follow(self.request(replica, from)).await);
            if position.is_none_or(|reached| reached == from) {
                tokio::time::sleep(IDLE).await;
            }
        }
    }

    fn is_needed(&self) -> bool {
        let status = self.handle.status();
        let fetches_state = status.syncing.is_some() && status.fetched_percent.is_some();
        !fetches_state
            && status.paused.is_none()
            && (self.handle.node().is_follower() || self.handle.pulse().behind >= BEHIND_MIN)
    }

    fn decided(&self) -> u64 {
        self.handle.status().epoch
    }

    /// The next connected replica of the shard, in the order of the seats.
    fn replica_after(&self, last: NodeId) -> Option<(NodeId, PeerId)> {
        let mut replicas = self.peer_book.among(self.handle.swarm().connected());
        replicas.retain(|node, _| node.shard == last.shard);
        replicas
            .iter()
            .find(|(node, _)| **node > last)
            .or(replicas.first_key_value())
            .map(|(node, peer)| (*node, *peer))
    }

    fn request(&self, source: (NodeId, PeerId), from: Position) -> Request {
        let swarm = self.handle.swarm().clone();
        let answer = tokio::spawn(async move {
            let answer =
                swarm.request_when_free(source.1, Ask::Cuts(from).encode(), IDLE, PATIENCE).await;
            Answer::decode(
                &answer.inspect_err(|error| debug!(node = %source.0, %error, "no cuts")).ok()?,
            )
            .ok()
        });
        Request { source, from, answer }
    }

    /// Takes cuts from one source for as long as it serves well. Returns the position that it has
    /// reached, unless it has sent something wrong.
    async fn follow(&self, mut request: Request) -> Option<Position> {
        loop {
            let (began, before) = (Instant::now(), self.decided());
            let Request { source, from, answer } = request;
            let Ok(Some(Answer::Cuts(parts, newest))) = answer.await else { return Some(from) };
            if parts.is_empty() {
                self.hand(source, Vec::from_iter(newest.map(Message::Header))).await?;
                // An honest replica with nothing new has held the request.
                if began.elapsed().saturating_mul(2) < HOLD || !self.is_fresh() || !self.is_needed()
                {
                    return Some(from);
                }
                request = self.request(source, from);
                continue;
            }
            request = self.request(source, after(from, &parts));
            self.execute(source, from, parts, newest.map(Message::Header)).await?;
            let gained_us = self.decided().saturating_sub(before).saturating_mul(self.epoch_us);
            let is_gaining = u128::from(gained_us) >= began.elapsed().as_micros().saturating_mul(2);
            let is_useful = self.decided() > before && (self.is_fresh() || is_gaining);
            if !is_useful
                || !self.is_needed()
                || request.from.0.0 <= self.decided().saturating_sub(BEHIND_MIN)
            {
                return Some(request.from);
            }
        }
    }

    /// Whether the newest cut is about as recent as a healthy shard's, by the peers' clocks.
    fn is_fresh(&self) -> bool {
        let ahead_us = self.handle.clock().ahead_us.unwrap_or(0);
        let now_us = self.clock.now().saturating_add_signed(ahead_us.saturating_neg());
        let age_max_us = self.epoch_us.saturating_mul(2).saturating_add(1_000_000);
        now_us.saturating_sub(self.handle.pulse().cut_us) <= age_max_us
            && self.handle.pulse().idle_us() <= age_max_us
    }

    /// Hands the cuts of an answer to the core, each once the one before has been executed. Returns
    /// `None` if that fails.
    async fn execute(
        &self,
        source: (NodeId, PeerId),
        from: Position,
        parts: Vec<CutPart>,
        mut newest: Option<Message>,
    ) -> Option<()> {
        let (Epoch(first), mut skip) = from;
        for (epoch, CutPart { mut messages, is_last }) in (first..).zip(parts) {
            // The core ignores the header of a cut that it has not executed yet.
            let header = messages.pop_if(|message| matches!(message, Message::Header(_)));
            if epoch > self.decided() {
                let is_decision = |message: &Message| matches!(message, Message::Decision(decision) if decision.value.epoch.0 == epoch);
                if skip == 0 && !messages.first().is_some_and(is_decision) {
                    return None;
                }
                self.handle.gauges.quiet_until(self.clock.now().saturating_add(QUIET_US));
                messages.extend(newest.take());
                self.hand(source, messages).await?;
                if !is_last {
                    return Some(());
                }
                self.until_executed(epoch).await?;
            }
            self.hand(source, Vec::from_iter(header)).await?;
            skip = 0;
        }
        Some(())
    }

    async fn until_executed(&self, epoch: u64) -> Option<()> {
        let began = Instant::now();
        loop {
            let is_done = self.decided() >= epoch;
            tokio::time::sleep(EXECUTING).await;
            if is_done || began.elapsed() >= PATIENCE {
                return is_done.then_some(());
            }
        }
    }

    /// Verifies messages, and hands them to the core as one job, so that it does not request what
    /// is among them. Returns `None` if one is invalid or of an unknown committee.
    async fn hand(&self, (node, peer): (NodeId, PeerId), messages: Vec<Message>) -> Option<()> {
        let (mut valid, mut messages) =
            (Vec::new(), messages.into_iter().map(|message| (node, message)).peekable());
        while messages.peek().is_some() {
            let group = messages.by_ref().take(ingress::GROUP_MAX).collect();
            let (taken, checked) = ingress::check_all(&self.handle, group).await?;
            if taken.contains(&Taken::Refused) {
                ingress::blame(&self.handle, &self.peer_book, node, peer);
            }
            if taken.iter().any(|taken| *taken != Taken::Handed) {
                return None;
            }
            valid.extend(checked);
        }
        if valid.is_empty() {
            Some(())
        } else {
            self.handle.hand_on(Job::Messages(valid, None)).await.ok()
        }
    }
}
