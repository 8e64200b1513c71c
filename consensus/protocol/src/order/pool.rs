//! Operations that wait to be run. Every member keeps them: the next sequencer has them already.

use crate::effect::Token;
use crate::planted::{Bug, planted};
use smt_types::{Address, OperationId, PublicKey, ReplicaIndex, Seq, SignedOperation};
use std::collections::BTreeMap;

/// Most operations in the pool.
const POOL_MAX: usize = 16_384;

/// One part in so many of a member's share is for operations that others have to come before. Those may never come.
const EARLY_PART: usize = 4;

/// How long an operation is kept, microseconds.
const KEEP_US: u64 = 20_000_000;

/// First wait before an operation is sent again, microseconds. Doubles up to two seconds.
const AGAIN_US: u64 = 125_000;

/// A caller's operations at one object are run in their order.
pub(crate) type CallerKey = (Address, [u8; 32]);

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

/// One caller at one object.
#[derive(Clone, Debug)]
struct Caller {
    key: PublicKey,
    /// A member's operations only take a place in the log, in any order.
    is_member: bool,
    operations: BTreeMap<Seq, Waiting>,
    /// Since when its next operation is here.
    ready_since: Option<u64>,
    /// Its place in the line.
    place: Option<u64>,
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
    callers: BTreeMap<CallerKey, Caller>,
    /// Callers that may have operations for the next entry, by place.
    line: BTreeMap<u64, CallerKey>,
    count: usize,
    shares: BTreeMap<ReplicaIndex, Share>,
}

pub(crate) fn key_of(object: &Address, caller: &PublicKey) -> CallerKey {
    (*object, *caller.as_bytes())
}

impl Pool {
    pub(crate) fn len(&self) -> usize {
        self.count
    }

    /// Whether a member may put an operation in: each has its share. `next`: the caller's next seq in the live state, none for a member's own.
    pub(crate) fn has_room(
        &self,
        from: ReplicaIndex,
        members: usize,
        key: &CallerKey,
        seq: Seq,
        next: Option<Seq>,
    ) -> bool {
        let most = POOL_MAX.checked_div(members).unwrap_or(POOL_MAX);
        let share = self.shares.get(&from).copied().unwrap_or_default();
        share.all < most && (share.early < most / EARLY_PART || self.is_in_turn(key, seq, next))
    }

    fn is_in_turn(&self, key: &CallerKey, seq: Seq, next: Option<Seq>) -> bool {
        let before = seq.0.checked_sub(1).map(Seq);
        let before = before.and_then(|before| self.callers.get(key)?.operations.get(&before));
        next.is_none_or(|next| next == seq) || before.is_some_and(|before| before.is_in_turn)
    }

    /// The operation that waits at a seq.
    pub(crate) fn get_mut(&mut self, key: &CallerKey, seq: Seq) -> Option<&mut Waiting> {
        self.callers.get_mut(key)?.operations.get_mut(&seq)
    }

    /// Adds an operation at a seq where none waits. `next` as above.
    pub(crate) fn insert(&mut self, now: u64, from: ReplicaIndex, signed: SignedOperation, next: Option<Seq>) {
        let operation = &signed.operation;
        let (key, seq, id) = (key_of(&operation.object, &operation.caller), operation.seq, operation.id());
        let is_in_turn = self.is_in_turn(&key, seq, next);
        let (due, caller) = (now.saturating_add(AGAIN_US), operation.caller);
        let share = self.shares.entry(from).or_default();
        (share.all, share.early) = (share.all.saturating_add(1), share.early.saturating_add(1));
        self.count = self.count.saturating_add(1);
        let new = Caller {
            key: caller,
            is_member: next.is_none(),
            operations: BTreeMap::new(),
            ready_since: None,
            place: None,
        };
        let caller = self.callers.entry(key).or_insert(new);
        if next.is_none_or(|next| next == seq) {
            caller.ready_since.get_or_insert(now);
        }
        let tokens = Vec::new();
        let waiting =
            Waiting { signed, id, from, since: now, due, tries: 0, is_in_turn: false, is_listed: false, tokens };
        caller.operations.insert(seq, waiting);
        if is_in_turn {
            self.follow(&key, seq);
        }
        self.line_up(key);
    }

    /// The operation at `seq` is in turn, and so are those right behind it.
    fn follow(&mut self, key: &CallerKey, seq: Seq) {
        let Some(caller) = self.callers.get_mut(key) else { return };
        let mut next = Some(seq);
        for (found, waiting) in caller.operations.range_mut(seq..) {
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
    pub(crate) fn remove(&mut self, key: &CallerKey, seq: Seq) -> Option<Waiting> {
        let caller = self.callers.get_mut(key)?;
        let waiting = caller.operations.remove(&seq)?;
        if caller.is_member {
            caller.ready_since = caller.operations.values().map(|waiting| waiting.since).min();
        }
        if caller.operations.is_empty() {
            if let Some(place) = caller.place {
                self.line.remove(&place);
            }
            self.callers.remove(key);
        }
        self.count = self.count.saturating_sub(1);
        if let Some(share) = self.shares.get_mut(&waiting.from) {
            share.all = share.all.saturating_sub(1);
            share.early = share.early.saturating_sub(usize::from(!waiting.is_in_turn));
        }
        Some(waiting)
    }

    /// The caller's next seq in the live state is `next` now. Operations below it will never be run.
    pub(crate) fn passed(&mut self, now: u64, key: &CallerKey, next: Seq) -> Vec<Waiting> {
        let Some(caller) = self.callers.get_mut(key) else { return Vec::new() };
        let is_here = caller.operations.contains_key(&next);
        caller.ready_since = is_here.then_some(now);
        let old: Vec<Seq> = caller.operations.range(..next).map(|(seq, _)| *seq).collect();
        if is_here {
            self.follow(key, next);
            self.line_up(*key);
        }
        old.into_iter().filter_map(|seq| self.remove(key, seq)).collect()
    }

    fn line_up(&mut self, key: CallerKey) {
        if let Some(caller) = self.callers.get_mut(&key).filter(|caller| caller.place.is_none()) {
            let place = self.line.last_key_value().map_or(0, |(last, _)| last.saturating_add(1));
            caller.place = Some(place);
            self.line.insert(place, key);
        }
    }

    /// An entry has named an operation and has not run it: another one has to name it again.
    pub(crate) fn unlist(&mut self, key: &CallerKey, seq: Seq) {
        if let Some(waiting) = self.get_mut(key, seq) {
            waiting.is_listed = false;
            self.line_up(*key);
        }
    }

    /// A new term begins: none of its entries names any of them.
    pub(crate) fn unlist_all(&mut self) {
        self.callers.values_mut().flat_map(|caller| caller.operations.values_mut()).for_each(|w| w.is_listed = false);
        let keys: Vec<CallerKey> = self.callers.keys().copied().collect();
        keys.into_iter().for_each(|key| self.line_up(key));
    }

    /// Up to `count` operations and about `bytes` bytes for the next entry, each caller's in order. `next`: a caller's next seq in the live state.
    pub(crate) fn take_ready(
        &mut self,
        count: usize,
        bytes: usize,
        next: impl Fn(&Address, &PublicKey) -> Seq,
    ) -> Vec<SignedOperation> {
        let (mut ready, mut length) = (Vec::new(), 0usize);
        while let Some(first) = self.line.first_entry() {
            let Some(caller) = self.callers.get_mut(first.get()) else {
                first.remove();
                continue;
            };
            let mut seq = if caller.is_member { Seq(0) } else { next(&first.get().0, &caller.key) };
            for (found, waiting) in caller.operations.range_mut(seq..) {
                if !caller.is_member && *found != seq {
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
            caller.place = None;
            first.remove();
        }
        ready
    }

    /// Since when the oldest operation has waited that could be run.
    pub(crate) fn waiting_since(&self) -> Option<u64> {
        self.callers.values().filter_map(|caller| caller.ready_since).min()
    }

    /// Operations to be sent again: those of this replica's clients, and those of others that could be run. A liar may send much that never could.
    pub(crate) fn again(&mut self, now: u64, me: ReplicaIndex) -> (Vec<SignedOperation>, Vec<SignedOperation>) {
        let (mut own, mut others) = (Vec::new(), Vec::new());
        for waiting in self.callers.values_mut().flat_map(|caller| caller.operations.values_mut()) {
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

    /// Takes out what has waited for too long.
    pub(crate) fn expired(&mut self, now: u64) -> Vec<Waiting> {
        let is_old = |waiting: &Waiting| now >= waiting.since.saturating_add(KEEP_US);
        let all =
            self.callers.iter().flat_map(|(key, caller)| caller.operations.iter().map(move |entry| (*key, entry)));
        let old: Vec<(CallerKey, Seq)> =
            all.filter(|(_, (_, waiting))| is_old(waiting)).map(|(key, (seq, _))| (key, *seq)).collect();
        let remove = |(key, seq)| {
            self.stall(&key, seq);
            self.remove(&key, seq)
        };
        old.into_iter().filter_map(remove).collect()
    }

    /// The operation at `seq` leaves without having run. Those behind it cannot run now, so the sequencer is not to blame for their wait.
    fn stall(&mut self, key: &CallerKey, seq: Seq) {
        let caller = self.callers.get_mut(key).filter(|caller| !caller.is_member && !planted(Bug::StormOfCuts));
        let Some(caller) = caller else { return };
        for (_, waiting) in caller.operations.range_mut(seq..).take_while(|(_, waiting)| waiting.is_in_turn) {
            waiting.is_in_turn = false;
            if let Some(share) = self.shares.get_mut(&waiting.from) {
                share.early = share.early.saturating_add(1);
            }
        }
        if caller.operations.values().next().is_none_or(|first| !first.is_in_turn) {
            caller.ready_since = None;
        }
    }
}
