//! Decides whether a replica can safely vote after a start (protocol.md 5.3). That requires its
//! store to contain everything that it has signed.
//!
//! After a start, a replica asks its peers which of its own signed records they hold. If its store
//! lacks one, then the store was lost or restored from a backup, or another node runs with the same
//! key. The replica could then sign a conflicting record, so it never votes again.

use crate::certify::settle::check_own_applied;
use crate::context::{Cx, Timer, Voting};
use crate::effect::Event;
use crate::parts::Parts;
use crate::stored;
use smt_types::cut::Phase;
use smt_types::evidence::SignedBatchHeader;
use smt_types::message::{Ask, Message, NodeId, Records};
use smt_types::vote::Vote;
use smt_types::{Bounded, Digest, ReplicaIndex};
use std::collections::BTreeMap;

/// Handles a new connection to a peer of our shard, by requesting the peer's time and the records
/// of ours that it holds. We ask on every connection, because the peer might meanwhile have been
/// connected to another node that uses our address and signs with our key.
pub(crate) fn on_met(cx: &mut Cx<'_>, peer: NodeId) {
    if peer.shard == cx.me().shard && peer != cx.me() && !matches!(cx.right.voting, Voting::No(_)) {
        cx.send(peer, Message::Ask(Ask::Time(cx.now)));
        cx.send(peer, Message::Ask(cx.id.ask_records()));
    }
}

impl Parts {
    /// Checks the records that a peer has seen us sign against our store. If one is missing that
    /// was not pruned, this replica stops voting for good. If none is missing, the replica starts
    /// to vote once it forms a quorum with the peers that have answered.
    pub(crate) fn on_records(&mut self, cx: &mut Cx<'_>, from: NodeId, records: Records) {
        for vote in records.votes.iter() {
            self.certify.check_own_vote(cx, vote);
        }
        if let Some(applied) = &records.applied {
            check_own_applied(cx, applied);
        }
        if let Some(report) = &records.report
            && !stored::was_deleted(cx.reader, report.epoch)
            && stored::REPORTS
                .get(cx.reader, (report.epoch, report.view))
                .is_none_or(|mine| mine.digest() != report.digest())
        {
            cx.lost_record("a report");
        }
        for vote in records.cut_votes.iter() {
            let mine = stored::CUT_VOTES.get(cx.reader, (vote.epoch, vote.view, vote.phase));
            // Our store may lack the vote for a harmless reason: the vote is old and has been
            // pruned. In that case the store has newer votes of ours. A store that was lost, or
            // restored from an older backup, has no newer votes.
            let is_old = || {
                stored::was_deleted(cx.reader, vote.epoch)
                    || stored::SEEN
                        .get(cx.reader, cx.me().replica)
                        .is_some_and(|newest| newest.epoch > vote.epoch)
            };
            if mine.as_ref().map_or_else(|| !is_old(), |mine| mine.value != vote.value) {
                cx.lost_record("a cut vote");
            }
        }
        if let Some(change) = &records.view_change
            && !stored::was_deleted(cx.reader, change.epoch)
            && !stored::VIEW_CHANGES
                .scan(cx.reader)
                .under(change.epoch)
                .values()
                .any(|c| c.view == change.view)
        {
            cx.lost_record("a view change");
        }
        if let Some(batch) = &records.batch
            && cx.numbered(cx.me().replica, batch.header.number) != Some(batch.header.digest())
            && !cx.is_number_deleted(cx.me().replica, batch.header.number)
        {
            cx.lost_record("a batch");
        }
        if let Some(vote) = &records.log_vote {
            self.order.check_own_vote(cx, vote);
        }
        if let Some(entry) = &records.entry {
            self.order.check_own_entry(cx, entry);
        }
        let enough = cx.id.committee.quorum().saturating_sub(1);
        if let Voting::Starting(answered) = &mut cx.right.voting {
            answered.insert(from.replica);
            if answered.len() >= enough {
                cx.right.voting = Voting::Yes;
                cx.event(Event::Voting);
                self.begin_voting(cx);
            }
        }
    }

    /// Catches up on everything that this replica could not sign before, now that it may vote.
    pub(crate) fn begin_voting(&mut self, cx: &mut Cx<'_>) {
        let me = cx.me().replica;
        let open: Vec<Digest> = self.certify.batches.keys().copied().collect();
        for digest in open {
            let Some(state) = self.certify.batches.get(&digest) else { continue };
            let gateway = cx.id.peer(state.batch.header.gateway);
            if !state.voted && !state.is_final_without_us(cx.id) && cx.is_working() {
                self.certify.vote_on(cx, digest, gateway);
            }
            if gateway.replica == me {
                // A restarted gateway finishes its open batches first.
                cx.arm(0, Timer::Batch(digest));
            }
            self.certify.dirty.insert(digest);
        }
        self.certify.settle(cx);
        self.certify.sign_pending_receipts(cx);
        self.epoch.sign_open_headers(cx);
        self.epoch.repeat(cx);
        // Clients may be waiting for a confirmed read.
        self.order.flush_soon(cx);
        self.order.advance(cx);
        self.certify.flush_if_delayed(cx);
        if self.epoch.announced.is_some() {
            self.report_early(cx);
        }
        self.poll_epoch(cx);
    }

    /// Returns recent records of each kind that the peer `asker` has signed.
    pub(crate) fn records_of(&self, cx: &Cx<'_>, asker: ReplicaIndex) -> Records {
        let reader = cx.reader;
        let mut votes: BTreeMap<ReplicaIndex, Vote> = BTreeMap::new();
        let mut batch = None;
        let mut applied = None;
        // The batches in memory are sorted by gateway and number, so a record for a gateway's later
        // batch replaces that for an earlier one.
        for ((gateway, _), digest) in &self.certify.numbers {
            let Some(state) = self.certify.batches.get(digest) else { continue };
            if *gateway == asker {
                batch = Some((&state.batch.header, state.batch.signature));
            }
            applied = state.applied.get(&asker).or(applied);
            if let Some(part) = state.votes.by(asker) {
                votes.insert(*gateway, state.vote_of(*digest, part));
            }
        }
        let vote = |phase| self.epoch.newest_vote(cx.id, asker, phase);
        let live = [Phase::Prepare, Phase::Commit].into_iter().filter_map(vote);
        let mut cut_votes: Vec<_> = live.collect();
        if cut_votes.is_empty() {
            // Just after a cut, or if the asker has long been offline, use its newest vote in a
            // decided cut.
            cut_votes.extend(
                stored::SEEN
                    .get(reader, asker)
                    .filter(|vote| vote.committee == cx.id.committee.digest()),
            );
        }
        let stored = batch.is_none().then(|| cx.newest_number(asker)).flatten();
        let stored = stored.and_then(|number| cx.numbered(asker, number));
        let stored =
            stored.and_then(|digest| stored::BATCHES.get(reader, digest)).map(|(batch, _)| batch);
        let batch = batch.or(stored.as_ref().map(|batch| (&batch.header, batch.signature)));
        let (log_vote, entry) = self.order.records_of(asker);
        Records {
            votes: Bounded::truncated(votes.into_values().collect()),
            applied: applied.cloned(),
            report: self.epoch.newest_report(asker),
            cut_votes: Bounded::truncated(cut_votes),
            view_change: self.epoch.keeper.newest_change(asker).cloned(),
            batch: batch
                .map(|(header, signature)| SignedBatchHeader { header: header.clone(), signature }),
            log_vote,
            entry,
        }
    }
}
