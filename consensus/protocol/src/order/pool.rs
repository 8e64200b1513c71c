//! Operations that wait to be run. Every member keeps them: the next sequencer has them already.
//!
//! Members suspect a sequencer that lets operations wait. So an operation counts as waiting only if the sequencer can surely run it: it is
//! the next of its lane, its object is open, and it is timely by any honest clock ([`Lane::is_waiting`]).

use crate::effect::Token;
use crate::planted::{Bug, planted};
use crate::ports::LaneState;
use smt_types::clock::MAX_DRIFT_US;
use smt_types::{LaneId, Operation, OperationId, ReplicaIndex, Seq, SignedOperation};
use std::collections::BTreeMap;

/// Most operations in the pool.
const POOL_MAX: usize = 16_384;

/// One part in so many of a member's share is for operations that others have to come before. Those may never come.
const EARLY_PART: usize = 4;

/// How long an operation is kept, microseconds.
const KEEP_US: u64 = 20_000_000;

/// First wait before an operation is sent again, microseconds. Doubles up to two seconds.
const AGAIN_US: u64 = 125_000;

/// How far the sequencer's time may be from this replica's, microseconds.
const MARGIN_US: u64 = 2 * MAX_DRIFT_US;

/// An operation that waits.
#[derive(Clone, Debug)]
pub(crate) struct Waiting {
    pub(crate) signed: SignedOperation,
    pub(crate) id: OperationId,
    /// Who has sent it here; this replica if a client has.
    from: ReplicaIndex,
    since: u64,
    /// When it is sent again, and how often it has been.
    due: u64,
    tries: u32,
    /// Whether all that have to run before it are here.
    is_in_turn: bool,
    /// Whether an entry of this term names it.
    is_listed: bool,
    /// Clients that wait for its outcome.
    pub(crate) tokens: Vec<Token>,
}

/// The operations of one lane.
#[derive(Clone, Debug)]
struct Lane {
    /// What the ledger last said of it. `None` for a member's own operations, which only take a place in the log, in any order.
    state: Option<LaneState>,
    operations: BTreeMap<Seq, Waiting>,
    /// Since when its next operation is here, and its object open.
    ready_since: Option<u64>,
    /// Its place in the line.
    place: Option<u64>,
}

impl Lane {
    /// Whether the sequencer is to blame if its next operation does not run. `time_us`: the shard's time here.
    fn is_waiting(&self, time_us: u64) -> bool {
        let (Some(state), Some(first)) = (self.state, self.operations.values().next()) else { return true };
        let (early, late) = (time_us.saturating_sub(MARGIN_US), time_us.saturating_add(MARGIN_US));
        let operation = &first.signed.operation;
        operation.is_timely(early) && operation.is_timely(late) && state.until_us > late
    }
}

/// Operations that came from one member.
#[derive(Clone, Copy, Debug, Default)]
struct Share {
    all: usize,
    early: usize,
}

/// All operations that wait.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pool {
    lanes: BTreeMap<LaneId, Lane>,
    /// Lanes that may have operations for the next entry, by place.
    line: BTreeMap<u64, LaneId>,
    count: usize,
    shares: BTreeMap<ReplicaIndex, Share>,
}

impl Pool {
    pub(crate) fn len(&self) -> usize {
        self.count
    }

    /// Whether a member may put an operation in: each has its share. `state`: that of its lane, none for a member's own.
    pub(crate) fn has_room(
        &self,
        from: ReplicaIndex,
        members: usize,
        key: &LaneId,
        seq: Seq,
        state: Option<LaneState>,
    ) -> bool {
        let most = POOL_MAX.checked_div(members).unwrap_or(POOL_MAX);
        let share = self.shares.get(&from).copied().unwrap_or_default();
        share.all < most && (share.early < most / EARLY_PART || self.is_in_turn(key, seq, state))
    }

    fn is_in_turn(&self, key: &LaneId, seq: Seq, state: Option<LaneState>) -> bool {
        let before = seq.0.checked_sub(1).map(Seq);
        let before = before.and_then(|before| self.lanes.get(key)?.operations.get(&before));
        state.is_none_or(|state| state.is_open && (state.next == seq || before.is_some_and(|before| before.is_in_turn)))
    }

    /// The operation that waits at a seq.
    pub(crate) fn get_mut(&mut self, key: &LaneId, seq: Seq) -> Option<&mut Waiting> {
        self.lanes.get_mut(key)?.operations.get_mut(&seq)
    }

    /// Adds an operation at a seq where none waits. `state` as above.
    pub(crate) fn insert(&mut self, now: u64, from: ReplicaIndex, signed: SignedOperation, state: Option<LaneState>) {
        let operation = &signed.operation;
        let (key, seq, id) = (operation.lane_id(), operation.seq, operation.id());
        if state.is_some() {
            self.update(now, &key, state);
        }
        let is_in_turn = self.is_in_turn(&key, seq, state);
        let share = self.shares.entry(from).or_default();
        (share.all, share.early) = (share.all.saturating_add(1), share.early.saturating_add(1));
        self.count = self.count.saturating_add(1);
        let new = Lane { state, operations: BTreeMap::new(), ready_since: None, place: None };
        let lane = self.lanes.entry(key).or_insert(new);
        if state.is_none_or(|state| state.is_open && state.next == seq) {
            lane.ready_since.get_or_insert(now);
        }
        let (due, tokens) = (now.saturating_add(AGAIN_US), Vec::new());
        let waiting =
            Waiting { signed, id, from, since: now, due, tries: 0, is_in_turn: false, is_listed: false, tokens };
        lane.operations.insert(seq, waiting);
        if is_in_turn {
            self.follow(&key, seq);
        }
        self.line_up(key);
    }

    /// Takes note of what the ledger says of a caller's lane. `None`: its object is gone.
    pub(crate) fn update(&mut self, now: u64, key: &LaneId, state: Option<LaneState>) {
        let Some(Lane { state: Some(known), operations, ready_since, .. }) = self.lanes.get_mut(key) else { return };
        let state = state.unwrap_or(LaneState { is_open: false, ..*known });
        let before = std::mem::replace(known, state);
        if (state.next, state.is_open) == (before.next, before.is_open) {
            return;
        }
        let is_ready = state.is_open && operations.contains_key(&state.next);
        *ready_since = is_ready.then_some(now);
        // The lane was forgotten, or its object has closed.
        if state.next < before.next || !state.is_open {
            self.stall(key, before.next);
        }
        if is_ready {
            self.follow(key, state.next);
            self.line_up(*key);
        }
    }

    /// Takes note of objects that have closed or opened. Asks the ledger once for each object, and for each lane of those.
    /// Returns whether there were any.
    pub(crate) fn review(&mut self, now: u64, state: impl Fn(&LaneId) -> Option<LaneState>) -> bool {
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

    /// The operation at `seq` is in turn, and so are those right behind it.
    fn follow(&mut self, key: &LaneId, seq: Seq) {
        let Some(lane) = self.lanes.get_mut(key) else { return };
        let mut next = Some(seq);
        for (found, waiting) in lane.operations.range_mut(seq..) {
            if waiting.is_in_turn || next != Some(*found) {
                break;
            }
            waiting.is_in_turn = true;
            next = found.next();
            if let Some(share) = self.shares.get_mut(&waiting.from) {
                share.early = share.early.saturating_sub(1);
            }
        }
    }

    /// Removes an operation: it has been run, or its time is over.
    pub(crate) fn remove(&mut self, key: &LaneId, seq: Seq) -> Option<Waiting> {
        let lane = self.lanes.get_mut(key)?;
        let waiting = lane.operations.remove(&seq)?;
        if lane.state.is_none() {
            lane.ready_since = lane.operations.values().map(|waiting| waiting.since).min();
        }
        if lane.operations.is_empty() {
            if let Some(place) = lane.place {
                self.line.remove(&place);
            }
            self.lanes.remove(key);
        }
        self.count = self.count.saturating_sub(1);
        if let Some(share) = self.shares.get_mut(&waiting.from) {
            share.all = share.all.saturating_sub(1);
            share.early = share.early.saturating_sub(usize::from(!waiting.is_in_turn));
        }
        Some(waiting)
    }

    /// An operation has run in a lane, which is in this state now. Takes out those up to its `seq`.
    pub(crate) fn passed(&mut self, now: u64, key: &LaneId, seq: Seq, state: Option<LaneState>) -> Vec<Waiting> {
        let Some(lane) = self.lanes.get(key) else { return Vec::new() };
        let old: Vec<Seq> = lane.operations.range(..=seq).map(|(seq, _)| *seq).collect();
        self.update(now, key, state);
        // A replica that catches up may learn at once that it has run and that its lane is forgotten.
        if state.is_some_and(|state| state.next <= seq) {
            self.stall(key, seq);
        }
        old.into_iter().filter_map(|seq| self.remove(key, seq)).collect()
    }

    /// Takes out the operation at the seq of `rival` if that one is about to expire, and `rival` is not. Otherwise a caller could keep the
    /// sequencer's place taken with operations that expire at once, while the other members wait for `rival`.
    pub(crate) fn give_way(&mut self, rival: &Operation, time_us: u64) -> Option<Waiting> {
        let (key, soon_us) = (rival.lane_id(), time_us.saturating_add(MARGIN_US / 2));
        let held = self.get_mut(&key, rival.seq)?;
        if held.is_listed || held.signed.operation.expires_us > soon_us || rival.expires_us <= soon_us {
            return None;
        }
        self.stall(&key, rival.seq);
        self.remove(&key, rival.seq)
    }

    fn line_up(&mut self, key: LaneId) {
        if let Some(lane) = self.lanes.get_mut(&key).filter(|lane| lane.place.is_none()) {
            let place = self.line.last_key_value().map_or(0, |(last, _)| last.saturating_add(1));
            lane.place = Some(place);
            self.line.insert(place, key);
        }
    }

    /// An entry has named an operation and has not run it: another one has to name it again.
    pub(crate) fn unlist(&mut self, key: &LaneId, seq: Seq) {
        if let Some(waiting) = self.get_mut(key, seq) {
            waiting.is_listed = false;
            self.line_up(*key);
        }
    }

    /// A new term begins: none of its entries names any of them.
    pub(crate) fn unlist_all(&mut self) {
        self.lanes.values_mut().flat_map(|lane| lane.operations.values_mut()).for_each(|w| w.is_listed = false);
        let keys: Vec<LaneId> = self.lanes.keys().copied().collect();
        keys.into_iter().for_each(|key| self.line_up(key));
    }

    /// Up to `count` operations and about `bytes` bytes for an entry of the time `time_us`, each lane's in order. `state`: a lane in the
    /// live state.
    pub(crate) fn take_ready(
        &mut self,
        (now, time_us): (u64, u64),
        count: usize,
        bytes: usize,
        state: impl Fn(&LaneId) -> Option<LaneState>,
    ) -> Vec<SignedOperation> {
        let (mut ready, mut length) = (Vec::new(), 0usize);
        while let Some((place, key)) = self.line.first_key_value().map(|(place, key)| (*place, *key)) {
            self.update(now, &key, state(&key));
            let Some(lane) = self.lanes.get_mut(&key) else {
                self.line.remove(&place);
                continue;
            };
            let mut seq = lane.state.map_or(Seq(0), |state| state.next);
            for (found, waiting) in lane.operations.range_mut(seq..) {
                let may_run =
                    |state: LaneState| state.is_open && *found == seq && waiting.signed.operation.is_timely(time_us);
                if !lane.state.is_none_or(may_run) {
                    break;
                }
                seq = found.next().unwrap_or(*found);
                if waiting.is_listed {
                    continue;
                }
                if ready.len() >= count || length >= bytes {
                    return ready;
                }
                length = length.saturating_add(waiting.signed.operation.arguments.len()).saturating_add(256);
                waiting.is_listed = true;
                ready.push(waiting.signed.clone());
            }
            lane.place = None;
            self.line.remove(&place);
        }
        ready
    }

    /// Since when the oldest operation has waited that could be run. `time_us`: the shard's time here.
    pub(crate) fn waiting_since(&self, time_us: u64) -> Option<u64> {
        self.lanes.values().filter_map(|lane| lane.ready_since.filter(|_| lane.is_waiting(time_us))).min()
    }

    /// Operations to be sent again: those of this replica's clients, and those of others that could be run. A liar may send much that never could.
    pub(crate) fn again(&mut self, now: u64, me: ReplicaIndex) -> (Vec<SignedOperation>, Vec<SignedOperation>) {
        let (mut own, mut others) = (Vec::new(), Vec::new());
        for waiting in self.lanes.values_mut().flat_map(|lane| lane.operations.values_mut()) {
            if waiting.due <= now {
                waiting.tries = waiting.tries.saturating_add(1);
                waiting.due = now.saturating_add(AGAIN_US << waiting.tries.min(4));
                if waiting.from == me {
                    own.push(waiting.signed.clone());
                } else if waiting.is_in_turn {
                    others.push(waiting.signed.clone());
                }
            }
        }
        (own, others)
    }

    /// Takes out what has waited for too long, and what has expired by the shard's time.
    pub(crate) fn expired(&mut self, now: u64, time_us: u64) -> Vec<Waiting> {
        let mut old = Vec::new();
        for (key, lane) in &self.lanes {
            let has_expired =
                |waiting: &Waiting| lane.state.is_some() && waiting.signed.operation.expires_us <= time_us;
            let is_old = |waiting: &Waiting| now >= waiting.since.saturating_add(KEEP_US) || has_expired(waiting);
            old.extend(lane.operations.iter().filter(|(_, waiting)| is_old(waiting)).map(|(seq, _)| (*key, *seq)));
        }
        let remove = |(key, seq)| {
            self.stall(&key, seq);
            self.remove(&key, seq)
        };
        old.into_iter().filter_map(remove).collect()
    }

    /// The operation at `seq` cannot run now. Nor can those behind it, so the sequencer is not to blame for their wait.
    fn stall(&mut self, key: &LaneId, seq: Seq) {
        let lane = self.lanes.get_mut(key).filter(|lane| lane.state.is_some() && !planted(Bug::StormOfCuts));
        let Some(lane) = lane else { return };
        for (_, waiting) in lane.operations.range_mut(seq..).take_while(|(_, waiting)| waiting.is_in_turn) {
            waiting.is_in_turn = false;
            if let Some(share) = self.shares.get_mut(&waiting.from) {
                share.early = share.early.saturating_add(1);
            }
        }
        if lane.operations.values().next().is_none_or(|first| !first.is_in_turn) {
            lane.ready_since = None;
        }
    }
}
