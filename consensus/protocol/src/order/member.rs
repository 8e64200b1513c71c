//! A committee member's work on the log: the sequencer makes entries, and all members vote on them
//! and run the final entries (protocol.md 9.2).
//!
//! The [`log`](super::log) decides which votes are safe, and this file signs, stores and sends
//! them.
//!
//! Final entries go to the [executor](crate::executor), which runs their programs and returns the
//! results in a later step.

use super::backlog::waits_for_cut;
use super::complaints::Term;
use super::gateway::UNSIGNED;
use super::load::needs_cut;
use super::log::{Counted, OPEN_MAX, Placement, Taken, UNCUT_MAX};
use super::{Order, entry_row};
use crate::clocks::{Limit, Stamp};
use crate::context::{Cx, Timer};
use crate::effect::{Done, Ignored, Unordered};
use crate::epoch::Wanted;
use crate::executor::Results;
use crate::pacing;
use crate::ports::{Executed, Ran};
use crate::stored;
use crate::timeouts::Wait;
use smt_types::cut::Phase;
use smt_types::evidence::Evidence;
use smt_types::hash::{Domain, hash};
use smt_types::log::{Entry, EntryHeader, Item, LogCertificate, LogVote, SignedEntryHeader};
use smt_types::message::{Message, NodeId};
use smt_types::{Address, Bounded, CutValue, LogPoint};
use std::sync::Arc;

/// An entry is too old for a prepare vote if its [`Stamp`] precedes the newest cut by more than one
/// epoch plus this many microseconds.
const STAMP_AGE_MAX_US: u64 = 30_000_000;

impl Order {
    /// Does everything that has become possible: casts votes, makes entries, and hands final
    /// entries to the executor.
    pub(crate) fn advance(&mut self, cx: &mut Cx<'_>) {
        loop {
            while let Some(vote) = self.next_vote(cx) {
                self.send_vote(cx, vote);
            }
            if !self.make_entry(cx) {
                break;
            }
        }
        self.execute_final_entries(cx);
        self.track_tasks(cx);
        if self.log.is_sequencer() {
            self.arm_next_entry_timer(cx);
        }
        self.arm_waiting_check_timer(cx);
    }

    /// Makes and broadcasts the next entry if this replica is the sequencer and need not wait.
    /// Returns whether it did.
    fn make_entry(&mut self, cx: &mut Cx<'_>) -> bool {
        if self.is_flushing || !cx.is_working() || self.is_far_ahead(cx) || needs_cut(cx) {
            return false;
        }
        let Some(end) = self.log.next_entry() else { return false };
        let wait_us = self.entry_wait_us(cx);
        cx.rearm(&mut self.pace.next_at, (wait_us > 0).then_some(wait_us), Timer::Entry);
        if wait_us > 0 {
            return false;
        }
        let items = self.select(cx);
        let Ok(count @ 1..) = u16::try_from(items.len()) else { return false };
        let Some(Stamp { lamport, dense }) = cx.clocks.stamp(cx.now) else { return false };
        let me = cx.me();
        let mut header = EntryHeader {
            network: cx.id.network.id,
            shard: me.shard,
            committee: cx.id.committee.digest(),
            term: self.log.cut().term,
            sequencer: me.replica,
            position: end.position.saturating_add(1),
            before: end.entry,
            root: Entry::root(&items),
            count,
            lamport,
            dense,
            salt: smt_types::Digest::ZERO,
        };
        self.assert_may_sign_entry(cx, &header);
        // The salt must be unpredictable. The core has no randomness, so derive it from a
        // signature, which only this replica can compute.
        header.salt = hash(Domain::OperationSeed, &cx.id.signer.sign(&header.seed()).0);
        let signature = cx.id.signer.sign(&header.digest());
        let entry = Entry {
            signed: SignedEntryHeader { header, signature },
            items: Bounded::truncated(items),
        };
        self.hold(cx, &entry);
        self.pace.entry_at = cx.now;
        cx.sync();
        let vote = self.next_vote(cx).map(Box::new);
        cx.broadcast(Message::Entry(Box::new(entry), vote));
        if self.resend.0 == 0 {
            self.resend = (cx.now.saturating_add(cx.wait_us(Wait::Resend)), 0);
        }
        true
    }

    /// Returns how long the next entry must wait. The sequencer slows down while earlier entries
    /// await votes, and as the entries since the last cut approach their limit.
    fn entry_wait_us(&self, cx: &Cx<'_>) -> u64 {
        let (params, end, last) =
            (&cx.id.params, self.log.end().position, self.log.last_final().position);
        let for_answers = if end > last && cx.round_trip().is_far() {
            // If the replicas are far apart, space the entries evenly. At most `OPEN_MAX` entries
            // may be awaiting votes, and each waits for one and a half round trips. If they were
            // all sent in a burst, no further entry could be made for that long, and later
            // operations would have to wait.
            cx.round_trip().as_us().saturating_mul(3) / (2 * OPEN_MAX)
        } else {
            let open = self.entries.range(last.saturating_add(1)..);
            pacing::for_answers_us(params, open.map(|(_, entry)| entry.signed.header.count))
        };
        let for_room =
            pacing::for_room_us(params, end.saturating_sub(self.log.cut().end.position), UNCUT_MAX);
        for_answers.max(for_room).saturating_sub(cx.now.abs_diff(self.pace.entry_at))
    }

    pub(super) fn send_open_entries(&mut self, cx: &mut Cx<'_>) {
        let last = self.log.last_final().position;
        if !self.log.is_sequencer() || self.log.end().position <= last {
            self.resend = (0, 0);
            return;
        }
        let (due, tries) = self.resend;
        if cx.now < due || !cx.is_working() {
            return;
        }
        self.resend = (
            cx.now.saturating_add(cx.round_trip().backed_off_us(Wait::Resend, tries)),
            tries.saturating_add(1),
        );
        for (_, entry) in self.entries.range(last.saturating_add(1)..) {
            let point = Placement::of(&entry.signed.header).point;
            let vote = self.stored_votes(cx, point).into_iter().next();
            cx.broadcast(Message::Entry(Box::new(entry.as_ref().clone()), vote.map(Box::new)));
        }
    }

    /// Adds an entry to the log and the store, and returns whether the log now holds it.
    fn hold(&mut self, cx: &mut Cx<'_>, entry: &Entry) -> bool {
        let placement = Placement::of(&entry.signed.header);
        let taken = self.log.take(placement);
        if let Taken::Twice(other) = taken
            && let Some(first) = self
                .entries
                .get(&placement.point.position)
                .filter(|e| e.signed.header.digest() == other)
        {
            let pair = Box::new([first.signed.clone(), entry.signed.clone()]);
            cx.record_misbehaviour(Evidence::Entries(pair), placement.sequencer);
        }
        let is_held = taken != Taken::Ignored && self.log.holds(placement.point);
        if is_held {
            // This write is not synced here. If this replica votes for a cut that names the entry,
            // it is synced with that vote.
            cx.write(entry_row(entry));
            self.entries.insert(placement.point.position, Arc::new(entry.clone()));
        }
        is_held
    }

    /// Handles an entry from a peer. `first` is the sequencer's own vote. The `wanted` entries,
    /// which the cut in progress needs, are accepted even beyond the memory limit, and so are the
    /// later entries that prove them.
    pub(crate) fn on_entry(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        entry: Entry,
        first: Option<LogVote>,
        wanted: Wanted,
    ) {
        let header = &entry.signed.header;
        let point = Placement::of(header).point;
        let is_known = self.log.holds(point) || point.position <= self.log.cut().end.position;
        if is_known {
            cx.ignore(Ignored::Known);
            // A duplicate from the sequencer means that our vote was lost, so resend it.
            if from.replica == header.sequencer {
                for vote in self.stored_votes(cx, point) {
                    cx.send(from, Message::LogVote(Box::new(vote)));
                }
            }
        } else {
            let is_open =
                header.term == self.log.cut().term && point.position > self.log.cut().end.position;
            if header.sequencer == cx.me().replica && is_open {
                // We have signed this entry but do not hold it, so our store has lost data.
                cx.lost_record("an entry of the log");
                // This replica no longer votes, but it still needs the entry if a cut includes it.
                if point.position > wanted.last {
                    return;
                }
            }
            // Refuse an entry whose stamp is too far ahead of our clock, unless a quorum has voted
            // for the entry or the cut in progress needs it regardless of its stamp.
            let fixed = self.log.fixed().map_or(0, |fixed| fixed.point.position);
            let has_quorum = point.position <= self.log.last_final().position.max(fixed);
            let is_named_by_cut = point.position <= wanted.last;
            let ignores_stamp = has_quorum || (wanted.at_any_time && is_named_by_cut);
            let stamp = Stamp::new(header.lamport, header.dense);
            if !ignores_stamp && cx.clocks.check(cx.now, Limit::Vote, stamp).is_none() {
                cx.ignore(Ignored::ClockAhead);
                return;
            }
            cx.clocks.merge_within(cx.now, Limit::Merge, stamp);
            let is_proof = || wanted.last > self.log.ready().position && self.log.is_fixed(point);
            let has_room = is_named_by_cut || !self.is_full(cx) || is_proof();
            if !has_room || !self.hold(cx, &entry) {
                cx.ignore(if is_open { Ignored::Full } else { Ignored::Decided });
                return;
            }
        }
        if let Some(first) = first {
            self.count(cx, first);
        }
        self.advance(cx);
    }

    /// Signs, stores and counts the next vote, which the caller must send.
    fn next_vote(&mut self, cx: &mut Cx<'_>) -> Option<LogVote> {
        let (phase, point) =
            self.log.next_vote().filter(|_| cx.is_working() && !self.is_far_behind(cx))?;
        if !self.may_vote_on(cx, phase, point.position) {
            return None;
        }
        let (committee, term, replica) =
            (cx.id.committee.digest(), self.log.cut().term, cx.me().replica);
        let mut vote = LogVote { committee, term, point, phase, replica, signature: UNSIGNED };
        self.assert_may_sign_vote(cx, &vote);
        vote.signature = cx.id.signer.sign(&vote.digest());
        cx.write(stored::LOG_VOTES.put((point.position, term, phase), &vote));
        if phase == Phase::Commit {
            self.store_proof(cx);
        }
        cx.sync();
        self.count(cx, vote);
        Some(vote)
    }

    /// Applies the conditions for a vote that the log cannot see: stamps, cuts and the budget.
    fn may_vote_on(&self, cx: &Cx<'_>, phase: Phase, position: u64) -> bool {
        if !self.has_increasing_stamp(position) {
            return false;
        }
        let Some(entry) = self.entries.get(&position) else { return true };
        if waits_for_cut(cx, entry) {
            return false;
        }
        match phase {
            Phase::Prepare => !is_old(cx, entry) && !needs_cut(cx) && !self.overdraws(cx, position),
            Phase::Commit => true,
        }
    }

    /// Returns whether the entries up to `position` exceed the shard's budget of bytes by more than
    /// the permitted overdraft (the rule "overdraft" in protocol.md).
    ///
    /// [`overdraft_bytes`](crate::budget::overdraft_bytes) explains why a vote is withheld then.
    fn overdraws(&self, cx: &Cx<'_>, position: u64) -> bool {
        let entries = self
            .entries
            .range(cx.ledger.ran().saturating_add(1)..)
            .take_while(|(at, _)| **at <= position);
        cx.ledger.budget().is_overdrawn_by(entries.map(|(_, entry)| &**entry), &cx.ledger.budgets())
    }

    /// Stores the newest quorum of prepare votes. It must be stored with every vote that relies on
    /// it, because Byzantine replicas might not resend their prepares after we restart.
    pub(crate) fn store_proof(&self, cx: &mut Cx<'_>) {
        if let Some(fixed) = self.log.fixed() {
            cx.write(stored::LOG_PROOF.put((), fixed));
        }
    }

    /// Returns whether the entry at `position` has a later stamp than the previous one, or either
    /// is not in memory.
    fn has_increasing_stamp(&self, position: u64) -> bool {
        let before = position.checked_sub(1).and_then(|before| self.stamp_at(before));
        before.zip(self.stamp_at(position)).is_none_or(|(before, after)| after.is_above(before))
    }

    /// Sends our vote. In a triad only the sequencer needs it, because each voter gets the
    /// sequencer's vote with the entry, and two votes are a quorum.
    fn send_vote(&self, cx: &mut Cx<'_>, vote: LogVote) {
        let sequencer = self.log.cut().sequencer;
        if !cx.id.is_pair_enough() {
            cx.broadcast(Message::LogVote(Box::new(vote)));
        } else if sequencer != cx.me().replica {
            cx.send(cx.id.peer(sequencer), Message::LogVote(Box::new(vote)));
        }
    }

    fn stored_votes(&self, cx: &Cx<'_>, point: LogPoint) -> Vec<LogVote> {
        let votes = stored::log_votes(cx.reader, self.log.cut().term, point.position);
        votes.into_iter().rev().filter(|vote| vote.point == point).collect()
    }

    pub(crate) fn on_vote(&mut self, cx: &mut Cx<'_>, vote: LogVote) {
        if vote.replica == cx.me().replica {
            cx.ignore(Ignored::Own);
            self.check_own_vote(cx, &vote);
            return;
        }
        self.count(cx, vote);
        self.advance(cx);
    }

    /// Stops voting for good if the store lacks a log vote of ours that no cut has made obsolete.
    pub(crate) fn check_own_vote(&self, cx: &mut Cx<'_>, vote: &LogVote) {
        let cut = self.log.cut();
        let is_obsolete = vote.term < cut.term || vote.point.position <= cut.end.position;
        let stored = stored::log_votes(cx.reader, vote.term, vote.point.position);
        if !is_obsolete && !stored.iter().any(|own| own == vote) {
            cx.lost_record("a vote for the log");
        }
    }

    /// Stops voting for good if the log lacks an entry of ours that no cut has made obsolete.
    pub(crate) fn check_own_entry(&self, cx: &mut Cx<'_>, signed: &SignedEntryHeader) {
        let (cut, point) = (self.log.cut(), Placement::of(&signed.header).point);
        let is_obsolete = signed.header.term < cut.term || point.position <= cut.end.position;
        if !is_obsolete && !self.log.holds(point) {
            cx.lost_record("an entry of the log");
        }
    }

    fn count(&mut self, cx: &mut Cx<'_>, vote: LogVote) {
        // Remember each member's newest vote, which it requests after a restart to check its store.
        let newest = self.seen.entry(vote.replica).or_insert(vote);
        if (vote.term, vote.point.position) >= (newest.term, newest.point.position) {
            *newest = vote;
        }
        match self.log.count(&vote) {
            Counted::Open => {}
            Counted::Twice(_) => {
                if let Some(first) = self.log.first_vote(&vote) {
                    cx.record_misbehaviour(
                        Evidence::LogVotes(Box::new([first, vote])),
                        vote.replica,
                    );
                }
            }
            Counted::Quorum(certificate) => self.note_certificate(certificate),
        }
    }

    fn note_certificate(&mut self, certificate: LogCertificate) {
        let known = self.newest.as_ref().map(|known| (known.term, known.point.position));
        if certificate.phase == Phase::Commit
            && known < Some((certificate.term, certificate.point.position))
        {
            self.newest = Some(certificate);
        }
    }

    pub(crate) fn on_certificate(&mut self, cx: &mut Cx<'_>, certificate: LogCertificate) {
        let before = (self.log.last_final(), self.log.fixed().map(|fixed| fixed.point));
        self.log.prove(certificate.clone());
        if before == (self.log.last_final(), self.log.fixed().map(|fixed| fixed.point)) {
            cx.ignore(Ignored::Known);
        }
        self.note_certificate(certificate);
        self.advance(cx);
    }

    /// Applies the executor's results, but only those of its current job. An older job can still
    /// finish after the state that it started from has been replaced.
    pub(crate) fn on_results(&mut self, cx: &mut Cx<'_>, results: Results) {
        let Results { id, entries, mut writes, objects } = results;
        if self.backlog.job.take_if(|job| *job == id).is_none() {
            return;
        }
        cx.ledger.return_objects(objects);
        cx.effects.writes.append(&mut writes);
        self.final_at = cx.now;
        for (entry, Executed { ran, used }) in entries {
            self.answer_clients(cx, &entry, ran);
            self.charge(cx, &entry, &used);
        }
        self.advance(cx);
    }

    /// Answers the clients that wait for the operations in `entry`. `ran` has the outcomes, in
    /// order.
    fn answer_clients(&mut self, cx: &mut Cx<'_>, entry: &Entry, ran: Vec<Ran>) {
        let mut ran = ran.into_iter().peekable();
        for (ordinal, item) in entry.numbered() {
            let ran = ran.next_if(|ran| ran.ordinal == ordinal);
            let Some(operation) = item.signed().map(|signed| &signed.operation) else { continue };
            let key = operation.lane_id();
            let Some(Ran { id, outcome, .. }) = ran else {
                // This operation has no outcome. If it is an ordinary operation, it has not run and
                // waits for another entry.
                //
                // If it names no object, it is a [confirmation](super::gateway), which only has to
                // become final, so answer its clients.
                if operation.object != Address::default() {
                    self.mempool.update(cx.now, &key, cx.ledger.lane(&key));
                    self.mempool.unlist(&key, operation.seq);
                } else if let Some(waiting) = self.mempool.remove(&key, operation.seq) {
                    waiting
                        .answer(cx, &Ok(Done { id: waiting.id, ordinal, outcome: Ok(Vec::new()) }));
                }
                continue;
            };
            let next = operation.seq.next().unwrap_or(operation.seq);
            // A lane and its twin share their seqs, so remove the operations up to this seq from
            // both.
            let state = cx.ledger.lane(&key);
            let removed = [key, key.twin()]
                .map(|key| self.mempool.remove_up_to(cx.now, &key, operation.seq, state));
            for waiting in removed.into_iter().flatten() {
                let done = if waiting.id == id {
                    Ok(Done { id, ordinal, outcome: outcome.clone() })
                } else {
                    Err(Unordered::SeqUsed { got: waiting.signed.operation.seq, next })
                };
                waiting.answer(cx, &done);
            }
        }
    }

    /// Marks the log as final up to the end of a decided cut, and runs or requests its entries.
    /// Returns whether they have all run.
    pub(crate) fn cover(&mut self, cx: &mut Cx<'_>, value: &CutValue) -> bool {
        let is_here = self.log.cover(value.log.end).is_ok();
        if is_here {
            self.execute_final_entries(cx);
        } else {
            cx.ask_soon();
        }
        is_here && cx.ledger.ran() >= value.log.end.position
    }

    /// Drops an executed cut's entries from memory. If the cut appoints a new sequencer, the later
    /// entries are dropped too, and their operations return to the mempool.
    pub(crate) fn execute(&mut self, cx: &mut Cx<'_>, value: &CutValue) {
        let (before, after) = (*self.log.cut(), value.log);
        // This cannot fail, because the cut could not have been executed without all its entries.
        if self.log.execute(after).is_err() {
            return;
        }
        if after.end != before.end {
            let row = (value.epoch, before.end.position.saturating_add(1), before.term);
            cx.write(stored::LOG_CUTS.put(after.end.position, &row));
        }
        let mut open = self.entries.split_off(&after.end.position.saturating_add(1));
        if after.term == before.term {
            self.entries = open;
            return;
        }
        self.entries.clear();
        self.term = Term::begin(cx);
        self.resend = (0, 0);
        self.newest = None;
        self.mempool.unlist_all();
        self.sweep(cx);
        let old = cx.id.peer(before.sequencer);
        while let Some((_, entry)) = open.pop_first() {
            for signed in entry.items.iter().filter_map(Item::signed) {
                self.take_operation(cx, old, signed.clone());
            }
        }
        self.flush_soon(cx);
    }

    pub(crate) fn stamp_at(&self, position: u64) -> Option<Stamp> {
        let header = &self.entries.get(&position)?.signed.header;
        Some(Stamp::new(header.lamport, header.dense))
    }
}

/// Returns whether an entry is stamped long before the newest cut. Such an entry gets no prepare
/// vote (the rule "recent" in protocol.md). Programs read the time from the entries' stamps, so a
/// Byzantine sequencer could otherwise use old stamps to keep deadlines from passing.
fn is_old(cx: &Cx<'_>, entry: &Entry) -> bool {
    cx.clocks.cut_us().saturating_sub(entry.signed.header.dense.time_us)
        > STAMP_AGE_MAX_US.saturating_add(cx.id.params.epoch_us)
}
