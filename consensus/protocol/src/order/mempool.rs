//! The mempool of operations that wait to be run. The sequencer fills its log entries from here.
//! The other committee members keep the same operations, so that they can detect a sequencer that
//! ignores some, and can take over from it.
//!
//! # Order
//!
//! The operations of a [lane](LaneId) run in the order of their seqs. An operation is *in turn* if
//! all earlier operations of its lane have run or are in the mempool, and *early* otherwise. It is
//! *listed* once a log entry contains it.
//!
//! Each lane belongs to the [`Share`] that pays for it. A share's lanes take turns in a round-robin
//! queue, its line.
//!
//! A member's own operations, the [confirmations](super::gateway), are an exception. These can run
//! in any order.
//!
//! # Capacity
//!
//! Capacity is measured in *spaces*. The operations received from each committee member may fill an
//! equal *portion* of the mempool.
//!
//! A share's *load* is the number of spaces that it uses in a portion, divided by its weight. When
//! a portion is full, the share with the highest load loses its newest operation. So a flood from
//! one share cannot crowd out a share with a lower load. Early operations may never run, and then
//! cost nothing. So they yield to any operation in turn.
//!
//! An operation counts against its first sender. If it is displaced there, it moves to another of
//! its senders that has room. Otherwise a Byzantine member could keep resetting its age, by sending
//! it first and then displacing it.
//!
//! A sweep is a periodic pass over all operations, which drops or retransmits them.
//!
//! # Detecting a faulty sequencer
//!
//! Members complain if a sequencer lets operations wait too long. To avoid blaming an honest
//! sequencer, they count only operations that can certainly run:
//!
//! - The operation is the next of its lane, and its object is open, which means that it accepts
//!   operations. The lane is then called *ready*.
//! - The operation's expiry time is valid by every honest clock ([`Lane::is_waiting`]).
//!
//! Operations that nobody can pay for are removed long before they would cause a complaint
//! ([`Mempool::remove_unpaid`]).
//!
//! # Times
//!
//! `now` is the wall clock. `time_us` is the time with which this replica would stamp a log entry
//! now. Both are in microseconds. An operation is [timely](Operation::is_timely) if it has not
//! expired by `time_us`, and does not expire too far after it.

mod portion;

pub(crate) use portion::{Booking, Owner};

use crate::budget::Share;
use crate::context::Cx;
use crate::effect::{Done, Effect, Token, Unordered};
use crate::ports::LaneState;
use crate::timeouts::{RoundTrip, Wait};
use portion::Portion;
use smt_types::clock::MAX_DRIFT_US;
use smt_types::{LaneId, Operation, OperationId, ReplicaIndex, Seq, SignedOperation};
use std::collections::{BTreeMap, BTreeSet};

/// The capacity of the mempool, in spaces. An operation takes one space for each [`SPACE_BYTES`] of
/// its arguments, so this bounds both operations and bytes.
const MEMPOOL_MAX: usize = 16_384;
const SPACE_BYTES: usize = 8 << 10;

/// Early operations may fill 1 / `EARLY_PART` of a member's portion. They are limited because their
/// predecessors may never arrive.
const EARLY_PART: usize = 4;

/// A share that uses fewer spaces than this may add early operations, even if the portion has
/// reached the limit of `EARLY_PART`.
const EARLY_MIN: usize = 16;

/// The number of retransmissions that every operation gets. Further retransmissions are limited,
/// because each copy costs its receivers a signature check, and under load they have the operation
/// already.
const TRIES_ALL: u32 = 2;
/// The number of operations per share that are still retransmitted after `TRIES_ALL` tries. Once
/// these have run, the share's next operations take their place.
const AGAIN_MAX: usize = 16;

/// How long an operation is kept while it is not the next to run in its lane, in microseconds.
const KEEP_US: u64 = 20_000_000;
/// How long an operation is kept once it could run. That leaves time to replace a sequencer that
/// ignores it.
const KEEP_READY_US: u64 = super::WAIT_US_MAX + 5_000_000;

/// How far the sequencer's time may differ from this replica's, in microseconds.
const MARGIN_US: u64 = 2 * MAX_DRIFT_US;

/// The pause between two sweeps, in microseconds per operation in the mempool. Sweeps of a large
/// mempool then take about 2 % of a core.
const SWEEP_US: u64 = 32;

/// The least pause between two sweeps, in microseconds per lane. A sweep looks up each payer in the
/// ledger, and in a small mempool that is most of its cost.
const SWEEP_LANE_US: u64 = 2_000;

/// The number of lanes that count for `SWEEP_LANE_US`. It keeps that pause shorter than
/// [`Wait::Resend`].
const SWEEP_LANES_MAX: usize = 50;

#[derive(Clone, Debug)]
pub(crate) struct Waiting {
    pub(crate) signed: SignedOperation,
    pub(crate) id: OperationId,
    from: Owner,
    /// The operation's other senders, whose portions can take it over.
    heirs: BTreeSet<Owner>,
    weight: u32,
    since: u64,
    number: u64,
    /// When the operation is next retransmitted.
    due: u64,
    tries: u32,
    is_in_turn: bool,
    is_listed: bool,
    pub(crate) tokens: Vec<Token>,
}

impl Waiting {
    pub(super) fn answer(&self, cx: &mut Cx<'_>, answer: &Result<Done, Unordered>) {
        self.tokens.iter().for_each(|token| cx.out(Effect::Done(*token, answer.clone())));
    }

    /// Records that `sender` has sent this operation too, and returns whether that is news.
    pub(crate) fn add_sender(&mut self, sender: Owner) -> bool {
        sender != self.from && self.heirs.insert(sender)
    }
}

fn spaces(signed: &SignedOperation) -> usize {
    signed.operation.arguments.len().div_ceil(SPACE_BYTES).max(1)
}

#[derive(Clone, Debug)]
struct Lane {
    /// The lane's state as last read from the ledger, or `None` for a member's own operations.
    state: Option<LaneState>,
    share: Share,
    operations: BTreeMap<Seq, Waiting>,
    /// The seq at which the search for an unlisted operation resumes, or `None` to start at the
    /// first.
    resume: Option<Seq>,
    /// When the lane became ready. Only [`Mempool::set_ready`] changes this.
    ready_since: Option<u64>,
    place: Option<u64>,
    /// Whether the sequencer has removed the lane from its share's line because the lane's payer
    /// could not cover an operation.
    is_set_aside: bool,
}

impl Lane {
    /// Looks for the lane's first unlisted operation. If that operation can run right after the
    /// listed operations, in an entry stamped `time_us`, points `resume` at it and returns `true`.
    fn find_unlisted(&mut self, time_us: u64) -> bool {
        let Some(state) = self.state else {
            // Of a member's own operations, pick the one that arrived first, rather than the lowest
            // seq. Peers judge the sequencer by how long the oldest operation waits, and a
            // Byzantine member could starve it by always sending another with a lower seq.
            let unlisted = self.operations.iter().filter(|(_, waiting)| !waiting.is_listed);
            self.resume = unlisted.min_by_key(|(_, waiting)| waiting.number).map(|(seq, _)| *seq);
            return self.resume.is_some();
        };
        let mut seq = self.resume.map_or(state.next, |resume| resume.max(state.next));
        for (found, waiting) in self.operations.range(seq..) {
            if !(state.is_open && *found == seq && waiting.signed.operation.is_timely(time_us)) {
                break;
            }
            if !waiting.is_listed {
                self.resume = Some(*found);
                return true;
            }
            seq = found.next().unwrap_or(*found);
        }
        false
    }

    fn kept_until(&self, waiting: &Waiting) -> u64 {
        let is_next = self.state.is_none_or(|state| state.next == waiting.signed.operation.seq);
        match self.ready_since.filter(|_| is_next) {
            Some(ready_since) => ready_since.max(waiting.since).saturating_add(KEEP_READY_US),
            None => waiting.since.saturating_add(KEEP_US),
        }
    }

    /// Returns whether the sequencer is to blame if the lane's next operation does not run.
    fn is_waiting(&self, time_us: u64) -> bool {
        let (Some(state), Some(first)) = (self.state, self.operations.values().next()) else {
            return true;
        };
        let (early, late) = (time_us.saturating_sub(MARGIN_US), time_us.saturating_add(MARGIN_US));
        let operation = &first.signed.operation;
        // Whatever an honest sequencer's clock reads, the expiry time must be valid, and the ledger
        // must still remember the lane's next seq, which it forgets at `until_us`.
        operation.is_timely(early) && operation.is_timely(late) && state.until_us > late
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Mempool {
    lanes: BTreeMap<LaneId, Lane>,
    /// Each share's line: the lanes that may have operations for the next entry.
    lines: BTreeMap<Share, BTreeMap<u64, LaneId>>,
    /// For each share, the ready lanes by their `ready_since`.
    ready: BTreeMap<Share, BTreeSet<(u64, LaneId)>>,
    sweep_at: u64,
    count: usize,
    arrived: u64,
    portions: BTreeMap<Owner, Portion>,
}

impl Mempool {
    pub(crate) fn len(&self) -> usize {
        self.count
    }

    /// Returns whether there is room for an operation, if need be by displacing another. `state` is
    /// that of its lane, or `None` for a member's own operation.
    pub(crate) fn has_room(
        &self,
        booking: &Booking,
        key: &LaneId,
        seq: Seq,
        state: Option<LaneState>,
    ) -> bool {
        let Some(portion) = self.portions.get(&booking.from) else { return true };
        let may_be_early = portion.early < booking.portion_max() / EARLY_PART
            || portion.count(&booking.share) < EARLY_MIN;
        let fits = portion.all < booking.portion_max() || portion.yields_to(booking);
        if self.is_in_turn(key, seq, state) {
            fits || portion.all.saturating_sub(portion.early) < booking.portion_max()
        } else {
            fits && may_be_early
        }
    }

    fn is_in_turn(&self, key: &LaneId, seq: Seq, state: Option<LaneState>) -> bool {
        let before = seq.0.checked_sub(1).map(Seq);
        let before = before.and_then(|before| self.lanes.get(key)?.operations.get(&before));
        state.is_none_or(|state| {
            state.is_open && (state.next == seq || before.is_some_and(|before| before.is_in_turn))
        })
    }

    pub(crate) fn get_mut(&mut self, key: &LaneId, seq: Seq) -> Option<&mut Waiting> {
        self.lanes.get_mut(key)?.operations.get_mut(&seq)
    }

    /// Adds an operation at a free seq, to be retransmitted at `due`. Returns the operations that
    /// it has displaced.
    pub(crate) fn insert(
        &mut self,
        now: u64,
        due: u64,
        booking: &Booking,
        signed: SignedOperation,
        state: Option<LaneState>,
    ) -> Vec<Waiting> {
        let Booking { from, share, weight, .. } = *booking;
        let is_in_turn = self.is_in_turn(&signed.operation.lane_id(), signed.operation.seq, state);
        let displaced = self.make_room(booking, is_in_turn);
        // If the lane's payer has changed, keep using the old share. The next sweep removes the
        // lane.
        let share = self.lanes.get(&signed.operation.lane_id()).map_or(share, |lane| lane.share);
        let operation = &signed.operation;
        let (key, seq, id, number) =
            (operation.lane_id(), operation.seq, operation.id(), self.arrived);
        self.update(now, &key, state);
        let is_in_turn = self.is_in_turn(&key, seq, state);
        (self.count, self.arrived) = (self.count.saturating_add(1), number.saturating_add(1));
        let new = Lane {
            state,
            share,
            operations: BTreeMap::new(),
            resume: None,
            ready_since: None,
            place: None,
            is_set_aside: false,
        };
        let lane = self.lanes.entry(key).or_insert(new);
        let becomes_ready = lane.ready_since.is_none()
            && state.is_none_or(|state| state.is_open && state.next == seq);
        let waiting = Waiting {
            signed,
            id,
            from,
            heirs: BTreeSet::new(),
            weight,
            since: now,
            number,
            due,
            tries: 0,
            is_in_turn: false,
            is_listed: false,
            tokens: Vec::new(),
        };
        // The operation counts as early until `mark_in_turn` below.
        self.portions.entry(from).or_default().add(share, &waiting);
        lane.operations.insert(seq, waiting);
        if becomes_ready {
            self.set_ready(&key, Some(now));
        }
        if is_in_turn {
            self.mark_in_turn(&key, seq);
        }
        self.line_up(key);
        displaced
    }

    /// Displaces operations until the booking's portion has a free space, and returns them. An
    /// operation that `is_in_turn` displaces early ones first. Other operations are displaced only
    /// if another share has a higher load than the booking's.
    fn make_room(&mut self, booking: &Booking, is_in_turn: bool) -> Vec<Waiting> {
        let may_displace =
            self.portions.get(&booking.from).is_some_and(|portion| portion.yields_to(booking));
        let mut displaced = Vec::new();
        while let Some(portion) = self.portions.get(&booking.from)
            && portion.all >= booking.portion_max()
            && let early = portion.newest_early().filter(|_| is_in_turn)
            && let Some((key, seq)) =
                early.or(portion.newest_of_heaviest().filter(|_| may_displace))
        {
            if self.move_to_heir(&key, seq, booking.portion_max()).is_none() {
                displaced.extend(self.give_up(&key, seq));
            }
        }
        displaced
    }

    /// Moves an operation to the portion of another of its senders that has room, and returns that
    /// sender.
    fn move_to_heir(&mut self, key: &LaneId, seq: Seq, portion_max: usize) -> Option<Owner> {
        let lane = self.lanes.get_mut(key)?;
        let waiting = lane.operations.get_mut(&seq)?;
        let has_room = |heir: &Owner| self.portions.get(heir).is_none_or(|to| to.all < portion_max);
        let heir = waiting.heirs.iter().copied().find(has_room)?;
        self.portions.get_mut(&waiting.from)?.remove(lane.share, waiting);
        self.portions.entry(heir).or_default().add(lane.share, waiting);
        waiting.heirs.remove(&heir);
        waiting.from = heir;
        Some(heir)
    }

    fn set_ready(&mut self, key: &LaneId, since: Option<u64>) {
        let Some(lane) = self.lanes.get_mut(key).filter(|lane| lane.ready_since != since) else {
            return;
        };
        let ready = self.ready.entry(lane.share).or_default();
        if let Some(before) = std::mem::replace(&mut lane.ready_since, since) {
            ready.remove(&(before, *key));
        }
        ready.extend(since.map(|since| (since, *key)));
        if ready.is_empty() {
            self.ready.remove(&lane.share);
        }
    }

    /// Updates a lane with its `state` in the ledger. `None` means that the object is gone.
    pub(crate) fn update(&mut self, now: u64, key: &LaneId, state: Option<LaneState>) {
        let Some(Lane { state: Some(known), operations, .. }) = self.lanes.get_mut(key) else {
            return;
        };
        let state = state.unwrap_or(LaneState { is_open: false, ..*known });
        let before = std::mem::replace(known, state);
        if (state.next, state.is_open) == (before.next, before.is_open) {
            return;
        }
        let is_ready = state.is_open && operations.contains_key(&state.next);
        self.set_ready(key, is_ready.then_some(now));
        // The ledger has forgotten the lane, or the object has closed, so the waiting operations
        // are no longer in turn.
        if state.next < before.next || !state.is_open {
            self.stall(key, before.next);
        }
        if is_ready {
            self.mark_in_turn(key, state.next);
            self.line_up(*key);
        }
    }

    /// Updates the lanes of objects that have closed or opened, and returns whether there were any
    /// such lanes.
    pub(crate) fn refresh_objects(
        &mut self,
        now: u64,
        state: impl Fn(&LaneId) -> Option<LaneState>,
    ) -> bool {
        let (mut last, mut changed) = (None, Vec::new());
        for (key, known) in self.lanes.iter().filter_map(|(key, lane)| Some((key, lane.state?))) {
            let is_open = match last {
                Some((object, is_open)) if object == key.object => is_open,
                _ => state(key).is_some_and(|state| state.is_open),
            };
            last = Some((key.object, is_open));
            if is_open != known.is_open {
                changed.push(*key);
            }
        }
        changed.iter().for_each(|key| self.update(now, key, state(key)));
        !changed.is_empty()
    }

    fn mark_in_turn(&mut self, key: &LaneId, seq: Seq) {
        let Some(lane) = self.lanes.get_mut(key) else { return };
        let mut next = Some(seq);
        for (found, waiting) in lane.operations.range_mut(seq..) {
            if waiting.is_in_turn || next != Some(*found) {
                break;
            }
            waiting.is_in_turn = true;
            next = found.next();
            if let Some(portion) = self.portions.get_mut(&waiting.from) {
                portion.set_early(waiting, false);
            }
        }
    }

    pub(crate) fn remove(&mut self, key: &LaneId, seq: Seq) -> Option<Waiting> {
        let lane = self.lanes.get_mut(key)?;
        let waiting = lane.operations.remove(&seq)?;
        lane.resume = None;
        let (share, is_empty) = (lane.share, lane.operations.is_empty());
        // A member's own lane is ready since its oldest operation arrived. An empty lane is not
        // ready.
        if lane.state.is_none() || is_empty {
            let oldest = lane.operations.values().map(|waiting| waiting.since).min();
            self.set_ready(key, oldest);
        }
        if is_empty {
            self.leave_line(key);
            self.lanes.remove(key);
        }
        self.count = self.count.saturating_sub(1);
        self.portions.entry(waiting.from).or_default().remove(share, &waiting);
        Some(waiting)
    }

    pub(crate) fn remove_up_to(
        &mut self,
        now: u64,
        key: &LaneId,
        seq: Seq,
        state: Option<LaneState>,
    ) -> Vec<Waiting> {
        let Some(lane) = self.lanes.get(key) else { return Vec::new() };
        let old: Vec<Seq> = lane.operations.range(..=seq).map(|(seq, _)| *seq).collect();
        self.update(now, key, state);
        // The ledger forgets a lane after its operations have expired, which resets the lane's next
        // seq to 0. On a replica that is catching up, that may have happened already. The lane's
        // later operations are then no longer in turn.
        if state.is_some_and(|state| state.next <= seq) {
            self.stall(key, seq);
        }
        old.into_iter().filter_map(|seq| self.remove(key, seq)).collect()
    }

    /// Makes room for `rival` by removing the operation that has the same lane and seq, if that
    /// operation is about to expire and `rival` is not. Returns the removed operation.
    ///
    /// Without this, a caller could keep the seq occupied at the sequencer with operations that
    /// expire at once. The other members would wait for `rival` in vain, and complain about the
    /// sequencer.
    pub(crate) fn evict_expiring(&mut self, rival: &Operation, time_us: u64) -> Option<Waiting> {
        let (key, soon_us) = (rival.lane_id(), time_us.saturating_add(MARGIN_US / 2));
        let held = self.get_mut(&key, rival.seq)?;
        if held.is_listed
            || held.signed.operation.expires_us > soon_us
            || rival.expires_us <= soon_us
        {
            return None;
        }
        self.give_up(&key, rival.seq)
    }

    fn line_up(&mut self, key: LaneId) {
        let Some(lane) = self.lanes.get_mut(&key) else { return };
        lane.resume = None;
        self.join_line(key);
    }

    fn join_line(&mut self, key: LaneId) {
        if let Some(lane) = self.lanes.get_mut(&key).filter(|lane| lane.place.is_none()) {
            let line = self.lines.entry(lane.share).or_default();
            let place = line.last_key_value().map_or(0, |(last, _)| last.saturating_add(1));
            lane.place = Some(place);
            line.insert(place, key);
        }
    }

    fn leave_line(&mut self, key: &LaneId) {
        let Some(lane) = self.lanes.get_mut(key) else { return };
        let (Some(place), Some(line)) = (lane.place.take(), self.lines.get_mut(&lane.share)) else {
            return;
        };
        line.remove(&place);
        if line.is_empty() {
            self.lines.remove(&lane.share);
        }
    }

    pub(crate) fn unlist(&mut self, key: &LaneId, seq: Seq) {
        if let Some(waiting) = self.get_mut(key, seq) {
            waiting.is_listed = false;
            self.line_up(*key);
        }
    }

    /// Marks all operations as unlisted, because a new sequencer has taken over. Those that were
    /// never retransmitted are now due for retransmission, because only the old sequencer may have
    /// them.
    pub(crate) fn unlist_all(&mut self) {
        for waiting in self.lanes.values_mut().flat_map(|lane| lane.operations.values_mut()) {
            waiting.is_listed = false;
            if waiting.tries == 0 {
                waiting.due = 0;
            }
        }
        let keys: Vec<LaneId> = self.lanes.keys().copied().collect();
        keys.into_iter().for_each(|key| self.line_up(key));
    }

    pub(crate) fn shares(&self) -> impl Iterator<Item = Share> {
        self.lines.keys().copied()
    }

    pub(super) fn lanes_of(&self, share: &Share) -> usize {
        self.lines.get(share).map_or(0, BTreeMap::len)
    }

    fn first_lane(&self, share: &Share) -> Option<LaneId> {
        self.lines.get(share)?.values().next().copied()
    }

    /// Returns whether a share has an operation for an entry stamped `time_us`. Lanes without such
    /// an operation are removed from the front of the line, so on success the first lane has the
    /// operation. `state` reads a lane's current state from the ledger.
    ///
    /// A lane whose payer cannot cover the operation leaves the line until the next sweep.
    pub(crate) fn has_ready(
        &mut self,
        share: &Share,
        (now, time_us): (u64, u64),
        state: impl Fn(&LaneId) -> Option<LaneState>,
        is_paid: impl Fn(&LaneId) -> bool,
    ) -> bool {
        while let Some(key) = self.first_lane(share) {
            self.update(now, &key, state(&key));
            let Some(lane) = self.lanes.get_mut(&key) else { break };
            if lane.find_unlisted(time_us) {
                if is_paid(&key) {
                    return true;
                }
                lane.is_set_aside = true;
            }
            self.leave_line(&key);
        }
        false
    }

    /// Removes the unlisted operations of the lanes whose payers cannot cover them. Also returns
    /// whether a lane that `has_ready` had set aside has returned to its line.
    pub(crate) fn remove_unpaid(
        &mut self,
        is_paid: impl Fn(&LaneId, Share) -> bool,
    ) -> (Vec<Waiting>, bool) {
        let (mut unpaid, mut resumed, mut last) = (Vec::new(), Vec::new(), None);
        for (key, lane) in self.lanes.iter_mut().filter(|(_, lane)| lane.state.is_some()) {
            // Reuse the previous answer if possible. Querying the ledger takes as long as all the
            // rest of a sweep, and a caller's lanes are adjacent and have the same answer.
            let question = (LaneId { lane: 0, ..*key }, lane.share);
            let is_paid = match last {
                Some((asked, answer)) if asked == question => answer,
                _ => is_paid(key, lane.share),
            };
            last = Some((question, is_paid));
            if !is_paid {
                let unlisted = lane.operations.iter().filter(|(_, waiting)| !waiting.is_listed);
                unpaid.extend(unlisted.map(|(seq, _)| (*key, *seq)));
            } else if std::mem::take(&mut lane.is_set_aside) {
                resumed.push(*key);
            }
        }
        resumed.iter().for_each(|key| self.line_up(*key));
        let removed = unpaid.into_iter().filter_map(|(key, seq)| self.give_up(&key, seq));
        (removed.collect(), !resumed.is_empty())
    }

    /// Marks the operation that [`Mempool::has_ready`] has just found as listed, and returns it.
    /// Its lane moves to the end of the line.
    pub(crate) fn list_next(&mut self, share: &Share, time_us: u64) -> Option<SignedOperation> {
        let key = self.first_lane(share)?;
        self.leave_line(&key);
        self.join_line(key);
        self.list_from(&key, time_us)
    }

    pub(super) fn list_from(&mut self, key: &LaneId, time_us: u64) -> Option<SignedOperation> {
        let lane = self.lanes.get_mut(key)?;
        let seq = lane.find_unlisted(time_us).then_some(lane.resume?)?;
        let waiting = lane.operations.get_mut(&seq)?;
        waiting.is_listed = true;
        Some(waiting.signed.clone())
    }

    /// Returns the lane of each share that has waited longest for the sequencer, and since when.
    pub(super) fn waiting(&self, time_us: u64) -> impl Iterator<Item = (u64, Share, LaneId)> {
        self.ready.iter().filter_map(move |(share, lanes)| {
            let is_waiting = |key| self.lanes.get(key).is_some_and(|lane| lane.is_waiting(time_us));
            let (since, key) = lanes.iter().find(|(_, key)| is_waiting(key))?;
            Some((*since, *share, *key))
        })
    }

    /// Returns whether a sweep is due, and if so schedules the next sweep.
    pub(crate) fn start_sweep(&mut self, now: u64) -> bool {
        let is_due = now >= self.sweep_at;
        if is_due {
            let lanes = self.lanes.len().min(SWEEP_LANES_MAX);
            let for_lanes = SWEEP_LANE_US.saturating_mul(lanes as u64);
            let for_operations = SWEEP_US.saturating_mul(self.count as u64);
            self.sweep_at = now.saturating_add(for_lanes.max(for_operations));
        }
        is_due
    }

    /// Returns the operations that are due for retransmission, and schedules their next tries. The
    /// first list has the operations of our own clients, and the second those received from other
    /// members. The second list omits early operations, because a Byzantine member could send many
    /// that can never run.
    pub(crate) fn due_for_resend(
        &mut self,
        now: u64,
        round_trip: RoundTrip,
        me: ReplicaIndex,
    ) -> (Vec<SignedOperation>, Vec<SignedOperation>) {
        let (mut own, mut others, mut old) =
            (Vec::new(), Vec::new(), BTreeMap::<Share, usize>::new());
        // Visit the oldest lanes first. In the order of their ids, a caller could choose lane
        // numbers that always come before another caller's.
        let mut lanes: Vec<&mut Lane> = self.lanes.values_mut().collect();
        lanes.sort_by_key(|lane| lane.ready_since);
        for lane in lanes {
            for waiting in lane.operations.values_mut() {
                let is_left_out = waiting.tries >= TRIES_ALL && {
                    let count = old.entry(lane.share).or_default();
                    *count = count.saturating_add(usize::from(waiting.is_in_turn));
                    !waiting.is_in_turn || *count > AGAIN_MAX
                };
                let is_own = waiting.from == Owner::Sender(me) || !waiting.tokens.is_empty();
                // Count a try only when a copy is really sent. If skipped tries counted, an
                // operation could be in the middle of a long backoff when its turn comes.
                if is_left_out || waiting.due > now || (!is_own && !waiting.is_in_turn) {
                    continue;
                }
                waiting.tries = waiting.tries.saturating_add(1);
                waiting.due =
                    now.saturating_add(round_trip.backed_off_us(Wait::Resend, waiting.tries));
                if is_own {
                    own.push(waiting.signed.clone());
                } else {
                    others.push(waiting.signed.clone());
                }
            }
        }
        (own, others)
    }

    pub(crate) fn remove_expired(&mut self, now: u64, time_us: u64) -> Vec<Waiting> {
        let mut old = Vec::new();
        for (key, lane) in &self.lanes {
            for (seq, waiting) in &lane.operations {
                let has_expired = waiting.signed.operation.expires_us <= time_us;
                if now >= lane.kept_until(waiting) || (lane.state.is_some() && has_expired) {
                    old.push((*key, *seq));
                }
            }
        }
        old.into_iter().filter_map(|(key, seq)| self.give_up(&key, seq)).collect()
    }

    fn give_up(&mut self, key: &LaneId, seq: Seq) -> Option<Waiting> {
        self.stall(key, seq);
        self.remove(key, seq)
    }

    /// Marks the lane's operations from `seq` on as early. They cannot run now, so the sequencer is
    /// not to blame for their wait.
    fn stall(&mut self, key: &LaneId, seq: Seq) {
        let Some(lane) = self.lanes.get_mut(key).filter(|lane| lane.state.is_some()) else {
            return;
        };
        lane.resume = None;
        for (_, waiting) in
            lane.operations.range_mut(seq..).take_while(|(_, waiting)| waiting.is_in_turn)
        {
            waiting.is_in_turn = false;
            if let Some(portion) = self.portions.get_mut(&waiting.from) {
                portion.set_early(waiting, true);
            }
        }
        if lane.operations.values().next().is_none_or(|first| !first.is_in_turn) {
            self.set_ready(key, None);
        }
    }
}

#[cfg(test)]
mod tests;
