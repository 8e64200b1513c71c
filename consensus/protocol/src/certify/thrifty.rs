//! Saves the third vote in a triad under load (protocol.md 3.4).
//!
//! In a triad, the gateway's vote and one more are a quorum. A third vote would only cost a disk
//! sync, two signatures and a message. So the gateway requests a vote from the faster of its two
//! peers only. The other peer is *spared*: it gets the batch afterwards, with the proof that the
//! payments are final. If the chosen voter is late or refuses a payment, the gateway asks the
//! spared replica to vote after all.
//!
//! The name "thrifty" is from Moraru et al., "There Is More Consensus in Egalitarian Parliaments",
//! SOSP 2013.

use super::{BatchState, Certify};
use crate::context::{Cx, Identity, Timer};
use smt_types::message::Message;
use smt_types::vote::Applied;
use smt_types::{Digest, ReplicaIndex};

/// Every batch whose number is a multiple of this goes to both voters, to find the faster one.
const PROBE_EVERY: u64 = 64;

/// The chosen voter is late after twice the average response time plus this margin, in
/// microseconds.
const GRACE_US: u64 = 4_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Spared {
    /// The replica will be asked to vote at this time, unless the batch is final by then.
    Until(ReplicaIndex, u64),
    /// The replica has been sent the proof that the batch is final, and will not answer.
    Told(ReplicaIndex),
}

impl BatchState {
    /// Returns whether a triad has made all payments of the batch final without this replica's
    /// vote. This replica then signs nothing for the batch, unless the gateway requests it.
    pub(crate) fn is_final_without_us(&self, id: &Identity) -> bool {
        !self.voted && id.is_pair_enough() && self.finals.is_full()
    }
}

impl Certify {
    pub(super) fn ask_voters(&mut self, cx: &mut Cx<'_>, digest: Digest, request: Message) {
        let Some(state) = self.batches.get_mut(&digest) else { return };
        // A batch with a single payment goes to both voters, so that the faster answer counts.
        let is_thrifty = cx.id.is_pair_enough()
            && state.count() > 1
            && !state.batch.header.number.0.is_multiple_of(PROBE_EVERY);
        let voter = self.fastest.filter(|_| is_thrifty);
        let other = cx
            .id
            .committee
            .indices()
            .find(|replica| *replica != cx.me().replica && Some(*replica) != voter);
        let (Some(voter), Some(other)) = (voter, other) else { return cx.broadcast(request) };
        cx.send(cx.id.peer(voter), request);
        let wait = self.answer_us.saturating_mul(2).saturating_add(GRACE_US);
        state.spared = Some(Spared::Until(other, cx.now.saturating_add(wait)));
        cx.arm(wait, Timer::Spared(digest));
    }

    /// Handles the answer of `voter` to one of our batches that was not fully certified before.
    pub(super) fn note_answer(&mut self, cx: &mut Cx<'_>, digest: Digest, voter: ReplicaIndex) {
        if self.batches.get(&digest).is_some_and(|state| state.certified.is_full()) {
            self.fastest = Some(voter);
        } else {
            self.ask_spared(cx, digest);
        }
    }

    pub(crate) fn ask_spared(&mut self, cx: &mut Cx<'_>, digest: Digest) {
        let Some(state) = self.batches.get_mut(&digest) else { return };
        let Some(Spared::Until(other, _)) = state.spared else { return };
        (state.spared, self.fastest) = (None, None);
        if let Some(request) = self.vote_request(cx, &digest) {
            cx.send(cx.id.peer(other), request);
        }
    }

    /// Sends one of our batches to the spared replica once it is final. The applied records and the
    /// certificate go first, so that the replica knows that it need not vote.
    pub(super) fn send_outcome_to_spared(&mut self, cx: &mut Cx<'_>, digest: Digest) {
        let Some(state) = self.batches.get(&digest).filter(|state| state.finals.is_full()) else {
            return;
        };
        let Some(Spared::Until(other, due)) = state.spared else { return };
        let (to, me) = (cx.id.peer(other), cx.me().replica);
        // Our own applied record has been broadcast already.
        for record in state.applied.values().filter(|record| record.replica != me) {
            cx.send(to, Message::Applied(Box::new(record.clone())));
        }
        if let Some(certificate) = self.certificate(&digest) {
            cx.send(to, Message::Certificate(Box::new(certificate)));
        }
        if let Some(request) = self.vote_request(cx, &digest) {
            cx.send(to, request);
        }
        cx.disarm(due, Timer::Spared(digest));
        if let Some(state) = self.batches.get_mut(&digest) {
            state.spared = Some(Spared::Told(other));
        }
    }

    /// Answers a spared replica's applied record with ours. It signs one only if part of the proof
    /// of finality did not reach it. The two records are a quorum, so the payments become final
    /// there too.
    pub(super) fn answer_spared(&self, cx: &mut Cx<'_>, applied: &Applied) {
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
