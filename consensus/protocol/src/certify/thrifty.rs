//! Under load, a gateway of a triad asks one voter alone, and tells the other replica the outcome
//! (protocol.md 3.4).
//!
//! The second vote would add nothing to the quorum, and cost a sync, two signatures and a message.
//! The name is that of Moraru et al., "There Is More Consensus in Egalitarian Parliaments",
//! SOSP 2013.

use super::{BatchState, Certify};
use crate::context::{Cx, Identity, Timer};
use smt_types::message::Message;
use smt_types::vote::Applied;
use smt_types::{Digest, ReplicaIndex};

/// Every batch whose number is a multiple of this goes to both voters, to find the faster one.
const PROBE_EVERY: u64 = 64;

/// What the voter may take beyond twice its usual time, microseconds.
const GRACE_US: u64 = 4_000;

/// The replica that was not asked to vote on a batch of ours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Spared {
    /// It is asked at this time, unless the batch is final by then.
    Until(ReplicaIndex, u64),
    /// It has been told that the batch is final, and does not answer.
    Told(ReplicaIndex),
}

impl BatchState {
    /// Whether a batch of a triad is final without this replica. Then it signs nothing for it,
    /// unless the gateway asks.
    pub(crate) fn is_final_without_us(&self, id: &Identity) -> bool {
        !self.voted && id.is_pair_enough() && self.finals.is_full()
    }
}

impl Certify {
    /// Sends a new batch of ours to its voters.
    pub(super) fn ask_voters(&mut self, cx: &mut Cx<'_>, digest: Digest, opening: Message) {
        let Some(state) = self.batches.get_mut(&digest) else { return };
        // A lone payment takes the faster of both answers.
        let is_thrifty = cx.id.is_pair_enough()
            && state.count() > 1
            && !state.batch.header.number.0.is_multiple_of(PROBE_EVERY);
        let voter = self.fastest.filter(|_| is_thrifty);
        let other = cx
            .id
            .committee
            .indices()
            .find(|replica| *replica != cx.me().replica && Some(*replica) != voter);
        let (Some(voter), Some(other)) = (voter, other) else { return cx.broadcast(opening) };
        cx.send(cx.id.peer(voter), opening);
        let wait = self.answer_us.saturating_mul(2).saturating_add(GRACE_US);
        state.spared = Some(Spared::Until(other, cx.now.saturating_add(wait)));
        cx.arm(wait, Timer::Spared(digest));
    }

    /// `voter` has answered a batch of ours that was not wholly certified before.
    pub(super) fn note_answer(&mut self, cx: &mut Cx<'_>, digest: Digest, voter: ReplicaIndex) {
        if self.batches.get(&digest).is_some_and(|state| state.certified.is_full()) {
            self.fastest = Some(voter);
        } else {
            self.ask_spared(cx, digest);
        }
    }

    /// The one voter is late, or has refused payments: the other replica is asked too.
    pub(crate) fn ask_spared(&mut self, cx: &mut Cx<'_>, digest: Digest) {
        let Some(state) = self.batches.get_mut(&digest) else { return };
        let Some(Spared::Until(other, _)) = state.spared else { return };
        (state.spared, self.fastest) = (None, None);
        if let Some(opening) = self.opening(cx, &digest) {
            cx.send(cx.id.peer(other), opening);
        }
    }

    /// Once a batch of ours is final, the spared replica gets it. The proof goes first, so that the
    /// batch gets no vote.
    pub(super) fn tell_spared(&mut self, cx: &mut Cx<'_>, digest: Digest) {
        let Some(state) = self.batches.get(&digest).filter(|state| state.finals.is_full()) else {
            return;
        };
        let Some(Spared::Until(other, due)) = state.spared else { return };
        let (to, me) = (cx.id.peer(other), cx.me().replica);
        // Our own applied record has gone to all.
        for record in state.applied.values().filter(|record| record.replica != me) {
            cx.send(to, Message::Applied(Box::new(record.clone())));
        }
        if let Some(certificate) = self.certificate(&digest) {
            cx.send(to, Message::Certificate(Box::new(certificate)));
        }
        if let Some(opening) = self.opening(cx, &digest) {
            cx.send(to, opening);
        }
        cx.disarm(due, Timer::Spared(digest));
        if let Some(state) = self.batches.get_mut(&digest) {
            state.spared = Some(Spared::Told(other));
        }
    }

    /// A replica that has been told signs only if it lacks a part of the proof. Our applied record
    /// completes its receipts.
    pub(super) fn answer_told(&self, cx: &mut Cx<'_>, applied: &Applied) {
        let state = self
            .batches
            .get(&applied.header)
            .filter(|s| s.spared == Some(Spared::Told(applied.replica)));
        let is_first = |state: &&BatchState| !state.applied.contains_key(&applied.replica);
        if let Some(own) =
            state.filter(is_first).and_then(|state| state.applied.get(&cx.me().replica))
        {
            cx.send(cx.id.peer(applied.replica), Message::Applied(Box::new(own.clone())));
        }
    }
}
