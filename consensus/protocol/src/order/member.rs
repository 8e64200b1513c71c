//! What a member does for the log: the sequencer makes entries, all vote and run what is final.

use super::backlog::waits_for_cut;
use super::gateway::{UNSIGNED, is_member};
use super::load::needs_cut;
use super::log::{Counted, Link, OPEN_MAX, Taken, UNCUT_MAX};
use super::pool::Waiting;
use super::{Order, entry_row};
use crate::clocks::{Limit, Stamp};
use crate::context::{Cx, Timer};
use crate::effect::{Done, Effect, Ignored, Unordered};
use crate::epoch::Wanted;
use crate::executor::Results;
use crate::pacing;
use crate::planted::{Bug, planted};
use crate::ports::{Column, Executed, Ran};
use crate::stored;
use crate::timeouts::Wait;
use smt_types::cut::Phase;
use smt_types::evidence::Evidence;
use smt_types::hash::{Domain, hash};
use smt_types::log::{Entry, EntryHeader, Item, LogCertificate, LogVote, SignedEntryHeader};
use smt_types::message::{Message, NodeId};
use smt_types::{Address, Bounded, CutValue, LogPoint};
use std::sync::Arc;

/// How far an entry's time may lie before the epoch of the newest cut, microseconds.
const OLD_US: u64 = 30_000_000;

impl Order {
    /// Votes for what may be voted for and makes entries, until nothing is left to do. What is
    /// final then goes to the executor.
    pub(crate) fn go_on(&mut self, cx: &mut Cx<'_>) {
        loop {
            while let Some(vote) = self.next_vote(cx) {
                self.send_vote(cx, vote);
            }
            if !self.make_entry(cx) {
                break;
            }
        }
        self.run(cx);
        self.watch(cx);
        if self.log.is_sequencer() {
            self.arm(cx);
        }
        self.look(cx);
    }

    // --- the
    // sequencer --------------------------------------------------------------------------------------------

    /// Puts tasks and ready operations into an entry, if it is this replica's turn and there is
    /// room. Entry and own vote are one synced record.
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
        // The core has no randomness, but only this replica can compute its signature.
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
        if self.again.0 == 0 {
            self.again = (cx.now.saturating_add(cx.wait_us(Wait::Resend)), 0);
        }
        true
    }

    /// How much longer the next entry has to wait, microseconds.
    fn entry_wait_us(&self, cx: &Cx<'_>) -> u64 {
        let (params, end, last) =
            (&cx.id.params, self.log.end().position, self.log.last_final().position);
        let for_answers = if end > last && cx.round_trip().is_far() {
            // Only `OPEN_MAX` may be open, each for one and a half round trips. In a burst, they
            // would make all later operations wait that long.
            cx.round_trip().as_us().saturating_mul(3) / (2 * OPEN_MAX)
        } else {
            let open = self.entries.range(last.saturating_add(1)..);
            pacing::for_answers_us(params, open.map(|(_, entry)| entry.signed.header.count))
        };
        let for_room =
            pacing::for_room_us(params, end.saturating_sub(self.log.cut().end.position), UNCUT_MAX);
        for_answers.max(for_room).saturating_sub(cx.now.abs_diff(self.pace.entry_at))
    }

    /// Entries that are not final for a while are sent again, the same bytes.
    pub(super) fn send_open_entries(&mut self, cx: &mut Cx<'_>) {
        let last = self.log.last_final().position;
        if !self.log.is_sequencer() || self.log.end().position <= last {
            self.again = (0, 0);
            return;
        }
        let (due, tries) = self.again;
        if cx.now < due || !cx.is_working() {
            return;
        }
        self.again = (
            cx.now.saturating_add(cx.round_trip().backed_off_us(Wait::Resend, tries)),
            tries.saturating_add(1),
        );
        for entry in self
            .entries
            .range(last.saturating_add(1)..)
            .map(|(_, entry)| entry.clone())
            .collect::<Vec<_>>()
        {
            let point = Link::of(&entry.signed.header).point;
            let vote = self.stored_votes(cx, point).into_iter().next();
            cx.broadcast(Message::Entry(Box::new(entry.as_ref().clone()), vote.map(Box::new)));
        }
    }

    // ---
    // voters ---------------------------------------------------------------------------------------------------

    /// Takes an entry in, and stores it. Returns whether it is held now.
    fn hold(&mut self, cx: &mut Cx<'_>, entry: &Entry) -> bool {
        let link = Link::of(&entry.signed.header);
        let taken = self.log.take(link);
        if let Taken::Twice(other) = taken
            && let Some(first) =
                self.entries.get(&link.point.position).filter(|e| e.signed.header.digest() == other)
        {
            let pair = Box::new([first.signed.clone(), entry.signed.clone()]);
            cx.record_misbehaviour(Evidence::Entries(pair), link.sequencer);
        }
        let is_held = taken != Taken::Ignored && self.log.holds(link.point);
        if is_held {
            // Whoever votes for a cut that names it syncs this row with the vote.
            cx.write(entry_row(entry));
            self.entries.insert(link.point.position, Arc::new(entry.clone()));
        }
        is_held
    }

    /// An entry from the sequencer, or from somebody who was asked. `first`: the sequencer's own
    /// vote.
    pub(crate) fn on_entry(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        entry: Entry,
        first: Option<LogVote>,
        wanted: Wanted,
    ) {
        let header = &entry.signed.header;
        let point = Link::of(header).point;
        if self.log.holds(point) || point.position <= self.log.cut().end.position {
            cx.ignore(Ignored::Known);
            // The sequencer still waits for this vote.
            if from.replica == header.sequencer {
                for vote in self.stored_votes(cx, point) {
                    cx.send(from, Message::LogVote(Box::new(vote)));
                }
            }
        } else {
            let is_open =
                header.term == self.log.cut().term && point.position > self.log.cut().end.position;
            if header.sequencer == cx.me().replica && is_open {
                cx.lost_record("an entry of the log");
                // This replica no longer votes, but it still has to execute a cut that holds the
                // entry.
                if point.position > wanted.last {
                    return;
                }
            }
            // What a quorum has voted for is needed, whatever its stamp says.
            let fixed = self.log.fixed().map_or(0, |fixed| fixed.point.position);
            let is_needed = point.position <= self.log.last_final().position.max(fixed)
                || (wanted.at_any_time && point.position <= wanted.last);
            let stamp = Stamp::new(header.lamport, header.dense);
            if !is_needed && cx.clocks.check(cx.now, Limit::Vote, stamp).is_none() {
                cx.ignore(Ignored::ClockAhead);
                return;
            }
            cx.clocks.merge_within(cx.now, Limit::Merge, stamp);
            if (point.position > wanted.last && self.is_full(cx)) || !self.hold(cx, &entry) {
                cx.ignore(if is_open { Ignored::Full } else { Ignored::Decided });
                return;
            }
        }
        if let Some(first) = first {
            self.count(cx, first);
        }
        self.go_on(cx);
    }

    /// Signs the next vote that this replica may give, and stores it.
    fn next_vote(&mut self, cx: &mut Cx<'_>) -> Option<LogVote> {
        let (phase, point) =
            self.log.next_vote().filter(|_| cx.is_working() && !self.is_far_behind(cx))?;
        let is_unfit = |entry: &Entry| {
            is_old(cx, entry) || needs_cut(cx) || self.overdraws(cx, point.position)
        };
        let waits = |entry: &Arc<Entry>| {
            waits_for_cut(cx, entry) || (phase == Phase::Prepare && is_unfit(entry))
        };
        if !self.is_stamped(point.position) || self.entries.get(&point.position).is_some_and(waits)
        {
            return None;
        }
        let (committee, term, replica) =
            (cx.id.committee.digest(), self.log.cut().term, cx.me().replica);
        let mut vote = LogVote { committee, term, point, phase, replica, signature: UNSIGNED };
        vote.signature = cx.id.signer.sign(&vote.digest());
        cx.write(stored::put(
            Column::LogVote,
            stored::log_vote_key(point.position, term, phase),
            &vote,
        ));
        if phase == Phase::Commit && !planted(Bug::ForgetPrepareVotes) {
            self.store_proof(cx);
        }
        if !planted(Bug::SkipLogSync) {
            cx.sync();
        }
        self.count(cx, vote);
        Some(vote)
    }

    /// Whether the entries up to a position overdraw the byte bucket too far. Items are stored even
    /// if the buckets keep them from running, so only votes can stop a lying sequencer from filling
    /// the disks (rule overdraft).
    fn overdraws(&self, cx: &Cx<'_>, position: u64) -> bool {
        let entries = self
            .entries
            .range(cx.ledger.ran().saturating_add(1)..)
            .take_while(|(at, _)| **at <= position);
        cx.ledger.budget().is_overdrawn_by(entries.map(|(_, entry)| &**entry), &cx.ledger.budgets())
    }

    /// Stores the newest quorum of prepare votes. Every vote that rests on it does so, since liars
    /// need not repeat theirs after a restart.
    pub(crate) fn store_proof(&self, cx: &mut Cx<'_>) {
        if let Some(fixed) = self.log.fixed() {
            cx.write(stored::put(Column::LogVote, Vec::new(), fixed));
        }
    }

    /// Stamps ascend along the log. A sequencer that breaks this gets no votes.
    fn is_stamped(&self, position: u64) -> bool {
        let before = position.checked_sub(1).and_then(|before| self.stamp_at(before));
        before.zip(self.stamp_at(position)).is_none_or(|(before, after)| after.is_above(before))
    }

    /// Where one more vote is a quorum, only the sequencer needs it: each voter has the sequencer's
    /// with the entry.
    fn send_vote(&self, cx: &mut Cx<'_>, vote: LogVote) {
        let sequencer = self.log.cut().sequencer;
        if !cx.id.is_pair_enough() {
            cx.broadcast(Message::LogVote(Box::new(vote)));
        } else if sequencer != cx.me().replica {
            cx.send(cx.id.peer(sequencer), Message::LogVote(Box::new(vote)));
        }
    }

    /// This replica's votes for an entry, the later phase first.
    fn stored_votes(&self, cx: &Cx<'_>, point: LogPoint) -> Vec<LogVote> {
        let votes = stored::log_votes(cx.reader, self.log.cut().term, point.position);
        votes.into_iter().rev().filter(|vote| vote.point == point).collect()
    }

    /// Another member's vote.
    pub(crate) fn on_vote(&mut self, cx: &mut Cx<'_>, vote: LogVote) {
        if vote.replica == cx.me().replica {
            cx.ignore(Ignored::Own);
            self.check_own_vote(cx, &vote);
            return;
        }
        self.count(cx, vote);
        self.go_on(cx);
    }

    /// A vote with our signature that somebody else holds: the store must have it, unless a cut has
    /// passed it.
    pub(crate) fn check_own_vote(&self, cx: &mut Cx<'_>, vote: &LogVote) {
        let cut = self.log.cut();
        let is_passed = vote.term < cut.term || vote.point.position <= cut.end.position;
        let stored = stored::log_votes(cx.reader, vote.term, vote.point.position);
        if !is_passed && !stored.iter().any(|own| own == vote) {
            cx.lost_record("a vote for the log");
        }
    }

    /// The same for an entry's header.
    pub(crate) fn check_own_entry(&self, cx: &mut Cx<'_>, signed: &SignedEntryHeader) {
        let (cut, point) = (self.log.cut(), Link::of(&signed.header).point);
        let is_passed = signed.header.term < cut.term || point.position <= cut.end.position;
        if !is_passed && !self.log.holds(point) {
            cx.lost_record("an entry of the log");
        }
    }

    fn count(&mut self, cx: &mut Cx<'_>, vote: LogVote) {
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

    /// A quorum of votes, from a member that was asked.
    pub(crate) fn on_certificate(&mut self, cx: &mut Cx<'_>, certificate: LogCertificate) {
        let before = (self.log.last_final(), self.log.fixed().map(|fixed| fixed.point));
        self.log.prove(certificate.clone());
        if before == (self.log.last_final(), self.log.fixed().map(|fixed| fixed.point)) {
            cx.ignore(Ignored::Known);
        }
        self.note_certificate(certificate);
        self.go_on(cx);
    }

    // ---
    // running --------------------------------------------------------------------------------------------------

    /// The executor has run entries: their clients are answered. Results may be stale, because a
    /// job can outlive the state that it was made from.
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
        self.go_on(cx);
    }

    fn answer_clients(&mut self, cx: &mut Cx<'_>, entry: &Entry, ran: Vec<Ran>) {
        let mut ran = ran.into_iter().peekable();
        for (ordinal, item) in entry.numbered() {
            let ran = ran.next_if(|ran| ran.ordinal == ordinal);
            let Some(operation) = item.signed().map(|signed| &signed.operation) else { continue };
            let key = operation.lane_id();
            let Some(Ran { id, outcome, .. }) = ran else {
                // A confirmation has no outcome. Other operations without one wait for another
                // entry.
                if !is_member(cx, &operation.caller) && operation.object != Address::default() {
                    self.pool.update(cx.now, &key, cx.ledger.lane(&key));
                    self.pool.unlist(&key, operation.seq);
                } else if let Some(Waiting { tokens, id, .. }) =
                    self.pool.remove(&key, operation.seq)
                {
                    let done = Done { id, ordinal, outcome: Ok(Vec::new()) };
                    tokens
                        .into_iter()
                        .for_each(|token| cx.out(Effect::Done(token, Ok(done.clone()))));
                }
                continue;
            };
            let next = operation.seq.next().unwrap_or(operation.seq);
            for waiting in self.pool.passed(cx.now, &key, operation.seq, cx.ledger.lane(&key)) {
                let done = if waiting.id == id {
                    Ok(Done { id, ordinal, outcome: outcome.clone() })
                } else {
                    Err(Unordered::SeqUsed { got: waiting.signed.operation.seq, next })
                };
                waiting
                    .tokens
                    .into_iter()
                    .for_each(|token| cx.out(Effect::Done(token, done.clone())));
            }
        }
    }

    // ---
    // cuts -----------------------------------------------------------------------------------------------------

    /// A cut is decided. Whether all entries up to the end of its log are here and have run.
    pub(crate) fn cover(&mut self, cx: &mut Cx<'_>, value: &CutValue) -> bool {
        let is_here = self.log.cover(value.log.end).is_ok();
        if is_here {
            self.run(cx);
        } else {
            cx.ask_soon();
        }
        is_here && cx.ledger.ran() >= value.log.end.position
    }

    /// A cut has been executed: another sequencer may go on. What the old one had not finished
    /// waits again.
    pub(crate) fn execute(&mut self, cx: &mut Cx<'_>, value: &CutValue) {
        let (before, after) = (*self.log.cut(), value.log);
        // All of it is here: the cut could not have been executed otherwise.
        if self.log.execute(after).is_err() {
            return;
        }
        if after.end != before.end {
            let row = (value.epoch, before.end.position.saturating_add(1), before.term);
            cx.write(stored::put(Column::LogCut, after.end.position.to_be_bytes().to_vec(), &row));
        }
        let mut open = self.entries.split_off(&after.end.position.saturating_add(1));
        if after.term == before.term {
            self.entries = open;
            return;
        }
        self.entries.clear();
        self.appointed_at = cx.now;
        self.again = (0, 0);
        self.newest = None;
        self.pool.unlist_all();
        self.delays.restart();
        let old = cx.id.peer(before.sequencer);
        while let Some((_, entry)) = open.pop_first() {
            for signed in entry.items.iter().filter_map(Item::signed) {
                self.take_operation(cx, old, signed.clone());
            }
        }
        self.flush_soon(cx);
    }

    /// The stamp of the entry held at a position beyond the newest cut.
    pub(crate) fn stamp_at(&self, position: u64) -> Option<Stamp> {
        let header = &self.entries.get(&position)?.signed.header;
        Some(Stamp::new(header.lamport, header.dense))
    }
}

/// Whether an entry is stamped long before the newest cut. A lying sequencer must not keep
/// deadlines from passing (rule recent).
fn is_old(cx: &Cx<'_>, entry: &Entry) -> bool {
    cx.clocks.cut_us().saturating_sub(entry.signed.header.dense.time_us)
        > OLD_US.saturating_add(cx.id.params.epoch_us)
}
