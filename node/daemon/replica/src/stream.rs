//! The stream of decided cuts, by which a follower keeps up with its shard and a lagging replica
//! catches up. This file has both sides: `Stream` requests cuts from one replica, its source, and
//! `answer` builds the source's reply.
//!
//! A cut is sent as a list of protocol messages: its decision, everything needed to execute it, and
//! its header. A request names a [`Position`], and the answer has as many cuts as fit. It can end
//! in the middle of a cut.
//!
//! A source that has nothing new holds the request open (long polling). The requester sends its
//! next request before it executes an answer, so downloading and executing overlap.
//!
//! The source is not trusted. Its messages are verified as usual, and if it leaves a message out,
//! the core requests that message itself. The stream switches to another source unless the cuts are
//! recent or arrive fast enough to catch up, so a faulty source cannot hold this node back.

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

/// The longest time for which a source holds a request open.
pub const HOLD: Duration = Duration::from_secs(1);

/// No further message is added to an answer once it has this many bytes.
const ANSWER_BYTES: usize = 2 << 20;

const CUTS_MAX: usize = 64;

/// The time limit for an answer, and for executing a cut whose messages have all arrived.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The time limit for a source's further answers while this node is up to date. They are usually
/// small, so a source that takes much longer than `HOLD` has probably hung.
const FRESH_TIMEOUT: Duration = Duration::from_secs(2);

const IDLE_PAUSE: Duration = Duration::from_millis(100);

/// The interval between checks whether a cut has been executed. The stream also waits this long
/// after each cut, because the core needs that time to drop the cut's batches.
const EXECUTION_POLL_INTERVAL: Duration = Duration::from_millis(3);

/// How long after a delivery the core skips its own requests for cuts and their parts, in
/// microseconds. The stream is already fetching them.
const QUIET_US: u64 = 500_000;

/// The number of epochs that a replica must be behind to use the stream. If it has missed only one
/// cut, the core's own requests fetch that faster.
const BEHIND_MIN: u64 = 2;

/// Builds the answer to a stream request from the store. `here` is this replica's shard, and
/// `decided` is its newest decided epoch.
///
/// The answer has as many cuts from the given position on as fit. If more cuts remain, it also
/// carries the newest certified header, which tells the requester how far behind it is.
pub fn answer(
    reader: &dyn Reader,
    here: ShardAddress,
    decided: Epoch,
    (first, skip): Position,
) -> Answer {
    let (mut parts, mut bytes, mut skip) = (Vec::new(), 0usize, skip);
    for epoch in (first.0..=decided.0).map(Epoch).take(CUTS_MAX) {
        // Stop at a cut that this replica has pruned or never executed.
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
    // Try the last two epochs, because the newest header may still lack its quorum.
    let newest = (0..=decided.0)
        .rev()
        .take(2)
        .find_map(|epoch| stored::HEADERS.get(reader, (here, Epoch(epoch))).filter(|_| has_more));
    Answer::Cuts(parts, newest.map(Box::new))
}

/// Returns the position that follows `parts`, which were received in answer to a request for
/// `from`.
fn position_after(from: Position, parts: &[CutPart]) -> Position {
    parts.iter().fold(from, |(epoch, skip), part| match part.is_last {
        true => (Epoch(epoch.0.saturating_add(1)), 0),
        false => {
            (epoch, skip.saturating_add(u32::try_from(part.messages.len()).unwrap_or(u32::MAX)))
        }
    })
}

struct Request {
    source: (NodeId, PeerId),
    from: Position,
    answer: JoinHandle<Option<Answer>>,
}

pub(crate) struct Stream {
    pub(crate) handle: Arc<ReplicaHandle>,
    pub(crate) peer_book: Arc<PeerBook>,
    pub(crate) clock: Clock,
    pub(crate) epoch_us: u64,
}

impl Stream {
    pub(crate) async fn run(self) {
        let (mut source, mut position) = (self.handle.node(), None);
        loop {
            if !self.is_needed() {
                // Let the core request cuts itself again.
                self.handle.gauges.quiet_until(0);
                tokio::time::sleep(IDLE_PAUSE).await;
                continue;
            }
            let next = (Epoch(self.decided().saturating_add(1)), 0);
            let Some(replica) = self.replica_after(source) else {
                tokio::time::sleep(IDLE_PAUSE).await;
                continue;
            };
            // A cut may be larger than one answer, so the next source continues where the last one
            // stopped.
            let from = position.filter(|(epoch, _): &Position| *epoch == next.0).unwrap_or(next);
            // Allow the full time, because the last source may have failed on a large answer.
            let request = self.request(replica, from, TIMEOUT);
            (source, position) = (replica.0, self.follow(request).await);
            if position.is_none_or(|reached| reached == from) {
                tokio::time::sleep(IDLE_PAUSE).await;
            }
        }
    }

    fn is_needed(&self) -> bool {
        let status = self.handle.status();
        // `syncing` alone is also set at startup, while the node only asks how far its shard is.
        let fetches_state = status.syncing.is_some() && status.fetched_percent.is_some();
        !fetches_state
            && status.paused.is_none()
            && (self.handle.node().is_follower() || self.handle.pulse().behind >= BEHIND_MIN)
    }

    fn decided(&self) -> u64 {
        self.handle.status().epoch
    }

    fn replica_after(&self, last: NodeId) -> Option<(NodeId, PeerId)> {
        let mut replicas = self.peer_book.among(self.handle.swarm().connected());
        replicas.retain(|node, _| node.shard == last.shard);
        replicas
            .iter()
            .find(|(node, _)| **node > last)
            .or(replicas.first_key_value())
            .map(|(node, peer)| (*node, *peer))
    }

    /// Sends `source` a request for the cuts from position `from` on. The request runs in its own
    /// task, so that the caller can execute the previous answer meanwhile.
    fn request(&self, source: (NodeId, PeerId), from: Position, limit: Duration) -> Request {
        let swarm = self.handle.swarm().clone();
        let answer = tokio::spawn(async move {
            let answer = swarm
                .request_when_free(source.1, Ask::Cuts(from).encode(), IDLE_PAUSE, limit)
                .await;
            Answer::decode(
                &answer.inspect_err(|error| debug!(node = %source.0, %error, "no cuts")).ok()?,
            )
            .ok()
        });
        Request { source, from, answer }
    }

    /// Streams cuts from one source for as long as the source is useful and the stream is needed.
    /// Returns the position reached, or `None` if a cut was invalid or not executed in time.
    async fn follow(&self, mut request: Request) -> Option<Position> {
        loop {
            let (began, before) = (Instant::now(), self.decided());
            let Request { source, from, answer } = request;
            let Ok(Some(Answer::Cuts(parts, newest))) = answer.await else { return Some(from) };
            let limit = if self.is_fresh() { FRESH_TIMEOUT } else { TIMEOUT };
            if parts.is_empty() {
                self.pass_to_core(source, Vec::from_iter(newest.map(Message::Header))).await?;
                // An honest replica with nothing new holds the request open. Switch sources if this
                // one answered too quickly, or if our newest cut is stale.
                if began.elapsed().saturating_mul(2) < HOLD || !self.is_fresh() || !self.is_needed()
                {
                    return Some(from);
                }
                request = self.request(source, from, limit);
                continue;
            }
            request = self.request(source, position_after(from, &parts), limit);
            self.execute(source, from, parts, newest.map(Message::Header)).await?;
            // A source is useful if it keeps us up to date, or delivers cuts at least twice as fast
            // as the shard makes them. Also stop if the core has overtaken the stream on its own.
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

    /// Returns whether our newest cut is as recent as can be expected in a healthy shard. For the
    /// timestamp, our clock is corrected by its offset from the peers' clocks.
    fn is_fresh(&self) -> bool {
        let ahead_us = self.handle.clock().ahead_us.unwrap_or(0);
        let now_us = self.clock.now().saturating_add_signed(ahead_us.saturating_neg());
        let age_max_us = self.epoch_us.saturating_mul(2).saturating_add(1_000_000);
        now_us.saturating_sub(self.handle.pulse().cut_us) <= age_max_us
            && self.handle.pulse().idle_us() <= age_max_us
    }

    /// Passes the cuts of an answer to the core, each after the previous one has been executed.
    /// `newest` is the source's newest header, which goes along with the first new cut. Returns
    /// `None` if a cut is invalid or is not executed in time.
    async fn execute(
        &self,
        source: (NodeId, PeerId),
        from: Position,
        parts: Vec<CutPart>,
        mut newest: Option<Message>,
    ) -> Option<()> {
        let (Epoch(first), mut skip) = from;
        for (epoch, CutPart { mut messages, is_last }) in (first..).zip(parts) {
            // Hold the cut's header back until the cut is executed, because the core would ignore
            // it before then.
            let header = messages.pop_if(|message| matches!(message, Message::Header(_)));
            if epoch > self.decided() {
                let is_decision = |message: &Message| {
                    matches!(
                        message,
                        Message::Decision(decision) if decision.value.epoch.0 == epoch
                    )
                };
                if skip == 0 && !messages.first().is_some_and(is_decision) {
                    return None;
                }
                self.handle.gauges.quiet_until(self.clock.now().saturating_add(QUIET_US));
                messages.extend(newest.take());
                self.pass_to_core(source, messages).await?;
                if !is_last {
                    return Some(());
                }
                self.until_executed(epoch).await?;
            }
            self.pass_to_core(source, Vec::from_iter(header)).await?;
            skip = 0;
        }
        Some(())
    }

    async fn until_executed(&self, epoch: u64) -> Option<()> {
        let began = Instant::now();
        loop {
            let is_done = self.decided() >= epoch;
            tokio::time::sleep(EXECUTION_POLL_INTERVAL).await;
            if is_done || began.elapsed() >= TIMEOUT {
                return is_done.then_some(());
            }
        }
    }

    /// Verifies messages and passes them to the core. Returns `None` if a message is invalid or
    /// refers to an unknown committee.
    ///
    /// All messages are queued for the core as one input. With separate inputs, the core would
    /// handle the first messages, notice that the others are missing, and request them needlessly.
    async fn pass_to_core(
        &self,
        (node, peer): (NodeId, PeerId),
        messages: Vec<Message>,
    ) -> Option<()> {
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
            self.handle.push_waiting(Job::Messages(valid, None)).await.ok()
        }
    }
}
