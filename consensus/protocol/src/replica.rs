//! The state machine of one replica of one shard. Its [driver](crate::effect) calls
//! [`Replica::step`] with each input and carries out the resulting [`Effects`].
//!
//! `on_message` shows which handler each message goes to. A message may bring a batch, credits or a
//! log entry that the cut in progress is waiting for. Its handler is then followed by
//! [`Parts::poll_epoch`].

pub use crate::context::Voting;
pub use crate::peer_clocks::ClockStatus;

use crate::certify::Certify;
use crate::channel_ends::ChannelEnds;
use crate::channels::Channels;
use crate::clocks::Clocks;
use crate::config::Config;
use crate::context::{Cx, Identity, RightToVote, Timer, Timers};
use crate::effect::{Effect, Effects, Event, Ignored, Input};
use crate::epoch::EpochState;
use crate::epoch::close::replaced_with;
use crate::epoch::vote_keeper::VoteKeeper;
use crate::fetch::Fetcher;
use crate::order::Order;
use crate::parts::Parts;
use crate::peer_clocks::PeerClocks;
use crate::ports::{Ledger, Reader};
use crate::right_to_vote::on_met;
use crate::stored;
use crate::timeouts::RoundTrips;
use crate::verify::VerifiedMessage;
use smt_types::clock::MAX_DRIFT_US;
use smt_types::evidence::Evidence;
use smt_types::message::{Message, NodeId};
use smt_types::{Committee, PublicKey, ReplicaIndex, Signer, Succession};
use std::collections::BTreeSet;

/// The state machine of one replica.
pub struct Replica<L> {
    pub(crate) id: Identity,
    pub(crate) ledger: L,
    pub(crate) clocks: Clocks,
    pub(crate) timers: Timers,
    pub(crate) round_trips: RoundTrips,
    pub(crate) right: RightToVote,
    pub(crate) misbehaviour: BTreeSet<(ReplicaIndex, &'static str)>,
    pub(crate) parts: Parts,
}

impl<L: Ledger> Replica<L> {
    /// Creates a replica from the state in its store, or from genesis if the store is empty.
    /// `ledger` must have been opened from the same store.
    ///
    /// The replica occupies the seat in `config` while the committee has the key of `signer` in
    /// that seat. Before and after that, it is a follower.
    ///
    /// Returns `None` if the network has no such shard, or the shard no such seat.
    #[must_use]
    pub fn recover(
        config: Config,
        signer: Box<dyn Signer>,
        mut ledger: L,
        reader: &dyn Reader,
        now: u64,
    ) -> Option<Self> {
        let Config { node: seat, network, params } = config;
        ledger.follow(network.routes);
        let first = network.committee(seat.shard)?.clone();
        if !first.has(seat.replica) && !seat.is_follower() {
            return None;
        }
        let genesis =
            network.genesis_headers.get(usize::try_from(seat.shard.index()).ok()?)?.clone();
        let known = stored::succession(reader, &first);
        // The store can hold hand-overs that are ahead of the ledger. Start in the committee that
        // decides the ledger's next cut.
        let passed =
            known.hand_overs().filter(|hand_over| hand_over.header.epoch <= ledger.epoch());
        let succession = Succession::restore(first, passed.cloned());
        let committee = succession.newest().clone();
        let (node, voting) = role(seat, &signer.key(), &committee, &known, reader);
        let clock = PeerClocks::new(now);
        let id = Identity { seat, node, network, committee, succession, params, signer };
        let mut replica = Replica {
            ledger,
            clocks: Clocks::new(node, genesis.dense.time_us, id.params.epoch_us),
            timers: Timers::default(),
            round_trips: RoundTrips::default(),
            right: RightToVote {
                voting,
                clock,
                is_fetching_state: false,
                is_left_out: false,
                is_closing: false,
            },
            misbehaviour: BTreeSet::new(),
            parts: Parts {
                certify: Certify::default(),
                epoch: EpochState::genesis(
                    genesis,
                    VoteKeeper::new(&id.committee, node.replica),
                    now,
                ),
                channels: Channels::default(),
                channel_ends: ChannelEnds::default(),
                order: Order::new(&id, now),
                fetcher: Fetcher::default(),
            },
            id,
        };
        // Discard the effects of restoring, because whatever follows from the store is durable
        // already.
        let mut effects = Effects::default();
        let (parts, mut cx) = replica.split(now, reader, &mut effects);
        parts.restore(&mut cx);
        Some(replica)
    }

    /// Takes over what `old` has learnt without storing it. Call this on the replica that was
    /// recovered from a fetched state, so that peers cannot clear an unmatched channel or a stop of
    /// voting by forcing a state sync.
    pub fn inherit(&mut self, old: &Self) {
        self.parts.channel_ends = old.parts.channel_ends.clone();
        if let Voting::No(reason) = &old.right.voting
            && old.id.node == self.id.node
        {
            self.right.step_back(reason);
        }
    }

    /// Returns a copy of this replica, for exploring how it would continue. Never let both sign in
    /// one network, because that would be equivocation.
    #[must_use]
    pub fn copy(&self, signer: Box<dyn Signer>) -> Self
    where
        L: Clone,
    {
        let Identity { seat, node, network, committee, succession, params, .. } = &self.id;
        Replica {
            id: Identity {
                seat: *seat,
                node: *node,
                network: network.clone(),
                committee: committee.clone(),
                succession: succession.clone(),
                params: params.clone(),
                signer,
            },
            ledger: self.ledger.clone(),
            clocks: self.clocks.clone(),
            timers: self.timers.clone(),
            round_trips: self.round_trips.clone(),
            right: self.right.clone(),
            misbehaviour: self.misbehaviour.clone(),
            parts: self.parts.clone(),
        }
    }

    fn split<'a>(
        &'a mut self,
        now: u64,
        reader: &'a dyn Reader,
        effects: &'a mut Effects,
    ) -> (&'a mut Parts, Cx<'a>) {
        let Replica { id, ledger, clocks, timers, round_trips, right, misbehaviour, parts } = self;
        (
            parts,
            Cx {
                now,
                reader,
                effects,
                id,
                ledger,
                clocks,
                timers,
                round_trips,
                right,
                misbehaviour,
            },
        )
    }

    /// Handles one input, and then the timers that are due. The same state and input always give
    /// the same effects.
    ///
    /// `now` is the wall clock in microseconds since 1970. It may jump ahead, but setting it back
    /// requires restarting the replica.
    pub fn step(&mut self, now: u64, input: Input, reader: &dyn Reader, effects: &mut Effects) {
        self.receive(now, input, reader, effects);
        let (parts, mut cx) = self.split(now, reader, effects);
        // A handler may arm a timer that is due at once, so bound the loop to keep the step finite.
        for _ in 0..1024 {
            // End the step after a cut, because only a later step can read the cut's index rows.
            if !cx.effects.index.is_empty() {
                return;
            }
            let Some(timer) = cx.timers.pop_due(now) else { return };
            on_timer(parts, &mut cx, timer);
            if timer == Timer::Forget {
                // End the step here. The handler has evicted batches from memory and moved their
                // locks to the store, where only a later step can read them. Another timer in this
                // step could vote on a batch without seeing those locks.
                return;
            }
        }
    }

    /// Handles one input like [`step`](Replica::step), but leaves all timers to the next step.
    ///
    /// A driver calls this while it has more inputs queued. Batches and log entries are made by
    /// timers, so the payments or operations of all these inputs then share one batch or entry.
    pub fn receive(&mut self, now: u64, input: Input, reader: &dyn Reader, effects: &mut Effects) {
        self.right.clock.step(now);
        self.parts.certify.requests.begin_step();
        if self.parts.epoch.is_closed(&self.id) {
            self.change_committee(now, reader, effects);
        }
        let (parts, mut cx) = self.split(now, reader, effects);
        match input {
            Input::Submit(token, payment) => parts.certify.on_submit(&mut cx, token, payment),
            Input::Message(from, message) => on_message(parts, &mut cx, from, message),
            Input::Operate(token, operation) => parts.order.on_operate(&mut cx, token, operation),
            Input::Confirm(token) => parts.order.on_confirm(&mut cx, token),
            Input::Await(position) => parts.order.on_await(&mut cx, position),
            Input::Approve(approved) => parts.epoch.approved = approved,
            Input::Learned(epochs, rows) => {
                parts.certify.requests.on_learned(&mut cx, epochs, rows)
            }
            Input::Met(peer) => on_met(&mut cx, peer),
            // A decided cut may have been waiting for these results.
            Input::Ran(results) => {
                parts.order.on_results(&mut cx, results);
                if parts.epoch.decision.is_some() {
                    parts.poll_epoch(&mut cx);
                }
            }
            Input::Tick => {}
        }
    }

    /// Switches to the next committee if the old one's last header is certified. This must run at
    /// the beginning of a step, because it reads what earlier steps have written.
    fn change_committee(&mut self, now: u64, reader: &dyn Reader, effects: &mut Effects) {
        let (parts, mut cx) = self.split(now, reader, effects);
        let Some(succession) = parts.hand_over(&mut cx) else { return };
        let (id, committee) = (&mut self.id, succession.newest().clone());
        let stored = stored::succession(reader, succession.at(smt_types::Epoch(0)));
        // Use the stored list of committees or `succession`, whichever ends with the newer
        // committee. The store may know later hand-overs, but it does not yet contain one that this
        // step has made.
        let known = if stored.newest().since() > committee.since() { &stored } else { &succession };
        let (node, voting) = role(id.seat, &id.signer.key(), &committee, known, reader);
        match voting {
            // The replica has lost its seat, or has gained a seat in which it must not vote.
            Voting::No(reason) if node != id.node => self.step_back(reason, effects),
            // A replica that has stopped voting does not resume. Any other member first asks its
            // peers for its records again, because it may have served in this committee before with
            // another store.
            _ if node == id.node && matches!(self.right.voting, Voting::No(_)) => {}
            voting => self.right.voting = voting,
        }
        (self.id.node, self.id.committee, self.id.succession) = (node, committee, succession);
        self.clocks.move_to(node);
        let (parts, mut cx) = self.split(now, reader, effects);
        parts.open_committee(&mut cx);
    }

    /// Returns when the next [`Input::Tick`] is due.
    #[must_use]
    pub fn deadline(&self) -> Option<u64> {
        self.timers.next_at()
    }

    /// Tells the replica whether state sync is about to replace its state with that of a later cut.
    /// While `is_expected` is set, the replica signs nothing and requests no cuts, but keeps the
    /// messages that it receives for afterwards.
    pub fn expect_state(&mut self, is_expected: bool) {
        self.right.is_fetching_state = is_expected;
    }

    /// Stops voting for as long as this process runs, because another running node has this
    /// replica's key. Nothing is written, so the replica may vote again after a restart. If the
    /// other node has signed anything meanwhile, the peers' records will reveal that.
    pub fn step_back(&mut self, reason: String, effects: &mut Effects) {
        if self.right.step_back(&reason) {
            effects.out.push(Effect::Event(Event::NotVoting(reason)));
        }
    }

    /// Records evidence against a gateway that the driver has found while verifying a message.
    pub fn report_evidence(
        &mut self,
        evidence: Evidence,
        replica: ReplicaIndex,
        reader: &dyn Reader,
        effects: &mut Effects,
    ) {
        // Storing and broadcasting evidence does not use the time, so pass 0 for `now`.
        self.split(0, reader, effects).1.record_misbehaviour(evidence, replica);
    }
}

/// Returns the replica's id as a member or follower, and its initial right to vote. It is a member
/// only if its key has `seat` both in `committee` and in the newest of the `known` committees.
fn role(
    seat: NodeId,
    key: &PublicKey,
    committee: &Committee,
    known: &Succession,
    reader: &dyn Reader,
) -> (NodeId, Voting) {
    if committee.seats(seat.replica, key) && known.newest().seats(seat.replica, key) {
        if is_store_newer_than_seat(seat.replica, key, known, reader) {
            let reason = "its key had the seat before it first ran with this store, so the store \
                          may lack records that the key has signed";
            return (seat, Voting::No(reason.to_owned()));
        }
        return (seat, Voting::Starting(BTreeSet::new()));
    }
    let last = known.committees().rev().find(|served| served.seats(seat.replica, key));
    let reason = match last.and_then(|last| known.hand_over_after(last.since())) {
        _ if seat.is_follower() => {
            "it follows the shard and has no seat in its committee".to_owned()
        }
        Some(hand_over) => replaced_with(hand_over.header.epoch),
        None => format!("it follows the shard and waits for seat {}", seat.replica),
    };
    (NodeId::follower(seat.shard), Voting::No(reason))
}

/// Returns whether `key` got its seat before this store first ran with that key. If so, the key may
/// have signed records while running on another store, and this store lacks them. Asking the peers
/// cannot rule that out, because their stores may be new as well.
fn is_store_newer_than_seat(
    seat: ReplicaIndex,
    key: &PublicKey,
    known: &Succession,
    reader: &dyn Reader,
) -> bool {
    // The key got its seat when the last committee without it closed. `MAX_DRIFT_US` allows for the
    // difference between that header's time and our clock.
    let without =
        known.committees().zip(known.hand_overs()).filter(|(closed, _)| !closed.seats(seat, key));
    // A key of genesis has had its seat since time 0.
    let seated_us = without
        .map(|(_, last)| last.header.dense.time_us.saturating_add(MAX_DRIFT_US))
        .max()
        .unwrap_or(0);
    stored::HELD_SINCE.get(reader, *key).is_some_and(|held_us| held_us > seated_us)
}

fn why_irrelevant(parts: &Parts, cx: &Cx<'_>, message: &Message) -> Option<Ignored> {
    let is_signed_log =
        matches!(message, Message::Entry(..) | Message::LogVote(_) | Message::LogCertificate(_));
    if !message.is_of(&cx.id.committee) || (is_signed_log && parts.epoch.is_closed(cx.id)) {
        Some(Ignored::OtherCommittee)
    } else {
        parts.epoch.relies_on_left_out(cx.id, message).then_some(Ignored::LeftOut)
    }
}

fn on_message(parts: &mut Parts, cx: &mut Cx<'_>, from: NodeId, message: VerifiedMessage) {
    let (message, payments) = message.into_parts();
    if from.shard == cx.me().shard {
        parts.fetcher.note_sender(from.replica);
    }
    if let Some(reason) = why_irrelevant(parts, cx, &message) {
        // An applied record of another committee is still stored, because receipts need it.
        if let Message::Applied(applied) = message {
            parts.certify.on_late_applied(cx, *applied);
        }
        return cx.ignore(reason);
    }
    let Parts { certify, epoch, channels, channel_ends, order, fetcher } = parts;
    // An arm with a value tells whether the cut in progress may have been waiting for the message.
    let may_advance_cut = match message {
        Message::Batch(batch, vote) => {
            certify.on_batch(cx, fetcher, from, (*batch, payments), vote.map(|vote| *vote))
        }
        Message::Excerpt(excerpt, votes) => {
            let named_by = epoch.named_by(cx.id, &excerpt);
            certify.on_excerpt(
                cx,
                fetcher,
                (*excerpt, payments),
                votes.map(|votes| *votes),
                &named_by,
            )
        }
        Message::Vote(vote, advice) => certify.on_vote(cx, *vote, advice.into_inner()),
        Message::Certificate(certificate) => {
            certify.on_certificate(cx, fetcher, from, *certificate)
        }
        Message::Chain(part) => channels.on_chain(cx, from, &part, &epoch.named_sources(cx)),
        Message::Credits(credits) => {
            channels.on_credits(cx, from, *credits, &epoch.named_sources(cx))
        }
        Message::Cursor(cursor) => return channel_ends.on_cursor(cx, from, cursor),
        Message::Applied(applied) => return certify.on_applied(cx, fetcher, from, *applied),
        Message::Contested(pair) => return certify.on_contested(cx, from.replica, *pair),
        Message::Report(report) => return parts.on_report(cx, from, *report),
        Message::Proposal(proposal) => return parts.on_proposal(cx, from, *proposal),
        Message::CutVote(vote) => return parts.on_cut_vote(cx, from, *vote),
        Message::ViewChange(change, value) => {
            return parts.on_view_change(cx, from, *change, value.map(|v| *v));
        }
        Message::Decision(decision) => return parts.on_decision(cx, *decision),
        Message::HeaderSignature(signed) => return parts.on_header_signature(cx, from, *signed),
        Message::Header(header) => return parts.on_header(cx, *header),
        Message::HandOver(hand_over) => return parts.on_hand_over(cx, from, *hand_over),
        Message::Evidence(evidence) => return parts.on_evidence(cx, *evidence),
        Message::Ask(ask) => return parts.on_ask(cx, from, ask),
        Message::Records(records) => return parts.on_records(cx, from, *records),
        Message::Time(time) => return parts.on_time(cx, from, time),
        Message::Operations(operations) => {
            return order.on_operations(cx, from, operations.into_inner());
        }
        Message::Entry(entry, vote) => {
            let wanted = parts.epoch.wanted_entries(cx);
            order.on_entry(cx, from, *entry, vote.map(|vote| *vote), wanted);
            parts.epoch.waits_for_log()
        }
        // A complaint may complete the quorum that makes us suspect the sequencer.
        Message::Standing(standing) => {
            order.on_standing(cx, from, standing);
            return parts.report_early(cx);
        }
        Message::LogVote(vote) => return order.on_vote(cx, *vote),
        Message::LogCertificate(certificate) => {
            order.on_certificate(cx, *certificate);
            parts.epoch.waits_for_log()
        }
    };
    if may_advance_cut {
        parts.poll_epoch(cx);
    }
}

/// Passes a due [`Timer`] to its handler.
fn on_timer(parts: &mut Parts, cx: &mut Cx<'_>, timer: Timer) {
    let Parts { certify, epoch, order, fetcher, .. } = parts;
    match timer {
        Timer::Flush => certify.on_flush_timer(cx),
        Timer::Batch(digest) => certify.on_batch_timer(cx, digest),
        Timer::Spared(digest) => certify.ask_spared(cx, digest),
        Timer::Pending(slot) => certify.on_pending_timer(cx, slot),
        Timer::Waits => certify.on_waits_timer(cx),
        Timer::Locks(digest) => certify.on_locks_timer(cx, fetcher, digest),
        Timer::Relock => certify.on_relock_timer(cx),
        Timer::Ids => certify.requests.forget(cx),
        Timer::Publish(number) => epoch.on_publish_timer(cx, number),
        Timer::Propose => {
            epoch.propose_armed = false;
            parts.poll_epoch(cx);
        }
        Timer::Epoch => parts.on_epoch_timer(cx),
        Timer::Report => parts.report_early(cx),
        Timer::View(number, view) => parts.on_view_timer(cx, number, view),
        Timer::Certify(number) => parts.certify_header(cx, number),
        Timer::Execute => parts.execute(cx),
        Timer::Forget => parts.forget(cx),
        Timer::Order => order.on_flush_timer(cx),
        Timer::Tasks | Timer::Entry => order.advance(cx),
        // If we now suspect the sequencer, report at once, so that a cut can replace it.
        Timer::WaitingCheck => {
            order.on_waiting_check_timer(cx);
            parts.report_early(cx);
        }
        Timer::Ask => parts.on_ask_timer(cx),
        Timer::Cursors => parts.channel_ends.send_cursors(cx),
    }
}
