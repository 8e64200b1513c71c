//! Each object's balance, and its queue of pending calls.
//!
//! A cut files the messages and replies that it brings for objects as *arrivals*. A `Deliver` item
//! moves them into the *queue* of their object, where its scheduled calls are too. A `Due` item
//! takes the first call of a queue. Objects take turns, so none waits for the whole queue of
//! another.
//!
//! With prices, a scheduled call also waits until it can be paid for. So that it holds up nothing
//! that can, a queue has four *tracks*: one for messages and replies, and one for the calls that
//! were scheduled on behalf of each [`Role`]. The first call of a queue is the one among the heads
//! of its tracks that is ready soonest.
//!
//! All of it is part of the objects' states, under the address of zeros, which no object has.
//! Numbers in keys are big endian, times microseconds.
//!
//! | key | value |
//! | --- | --- |
//! | `a`, epoch, number | [`Arrival`] |
//! | `c`, object | [`Counters`] |
//! | `e`, object | [`Failing`] |
//! | `f` | the shard's [`Budget`] |
//! | `j` | the time at which the old network stopped, until the first entry after a restart |
//! | `m`, object, number | [`Pending`] |
//! | `n` | the time of the newest entry |
//! | `o`, object | [`Turn`], if its queue has a call |
//! | `q`, object, track, time, call | [`Queued`] |
//! | `s`, object, call | [`Place`] of a scheduled call |
//! | `t`, time, object | the time, the object and its first call: the turns in their order |
//! | `w`, time, object, call | the same three: the messages in all queues, oldest first |
//! | `z`, sponsor, object | the object: those with scheduled calls that wait for a refill |

use super::gas::Purse;
use super::pending::{self, Pending};
use super::size::{self, Charge, Tally, Usage, row_cost};
use super::state::{Bytes, Changes, States, apply, decode, ledger_key};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::budget::Budget;
use smt_consensus::ports::Task;
use smt_types::credit::Credit;
use smt_types::gas::Role;
use smt_types::log::Item;
use smt_types::operation::Failure;
use smt_types::{Address, Amount, Canonical, Epoch, Seq};

/// The key of the log's time under the address of zeros. No later entry has an earlier time. The
/// value is a `u64` of microseconds.
pub const TIME_KEY: u8 = b'n';

/// Most arrivals that one `Deliver` item moves, and most messages that it lets expire.
const DELIVER_MAX: usize = 512;

/// A message that has not run so long after its cut expires, microseconds. Replies wait for any
/// time.
const WAIT_US: u64 = 60_000_000;

/// How much older than the first entry after a restart the inherited messages are taken to be, in
/// microseconds.
const HEAD_START_US: u64 = WAIT_US / 3;

/// Longest pause of a repeated call that keeps failing, unless its period is longer.
pub(super) const BACK_OFF_US_MAX: u64 = 60_000_000;

/// What the ledger counts for an object.
#[derive(Clone, Copy, Debug, Default, BorshSerialize, BorshDeserialize)]
pub(super) struct Counters {
    /// What its program has received and not spent. Its account holds at least as much.
    pub(super) balance: Amount,
    /// Payments and messages that it has sent.
    pub(super) sent: u64,
    /// Calls that have entered its queue, and objects that it has created.
    calls: u64,
    /// Scheduled calls that are in its queue.
    pub(super) scheduled: u32,
    /// Its own messages whose replies have not run.
    pub(super) pending: u32,
}

impl Counters {
    /// The number for a new payment or message, from 0.
    pub(super) fn next_message(&mut self) -> Seq {
        let next = self.sent.saturating_add(1);
        Seq(std::mem::replace(&mut self.sent, next))
    }

    /// Adds money that the object's account has been credited with.
    pub(super) fn receive(&mut self, amount: Amount) {
        self.balance = self.balance.checked_add(amount).expect("the object's account holds both");
    }

    /// The number for a new call, from 1.
    pub(super) fn next_call(&mut self) -> u64 {
        self.calls = self.calls.saturating_add(1);
        self.calls
    }
}

/// The fields of a queued call that can be read without copying its arguments.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Head {
    pub(super) time_us: u64,
    pub(super) call: u64,
    /// 0 for what needs no gas to run.
    pub(super) track: u8,
    /// On whose behalf it was scheduled.
    pub(super) behalf: Address,
}

/// The bytes of a [`Head`].
const HEAD_BYTES: usize = 8 + 8 + 1 + 32;

/// The track of the calls that are scheduled for a role.
fn track_of(role: Role) -> u8 {
    match role {
        Role::Owner => 1,
        Role::Member => 2,
        Role::Guest => 3,
    }
}

/// A call in an object's queue.
#[derive(Clone, Debug, BorshSerialize, BorshDeserialize)]
pub(super) struct Queued {
    pub(super) head: Head,
    pub(super) source: Source,
}

/// Where a scheduled call is in its queue, and its method.
#[derive(Clone, Copy, Debug, BorshSerialize, BorshDeserialize)]
struct Place {
    time_us: u64,
    track: u8,
    method: u32,
}

/// When an object's queue goes on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Turn {
    /// The time of the turn, and the call that runs then.
    pub(super) next: Option<(u64, Head)>,
    /// The sponsor for whose refill some of its calls wait.
    pub(super) sleeps_under: Option<Address>,
}

impl Queued {
    /// A message or reply.
    pub(super) fn arrival(time_us: u64, call: u64, source: Source) -> Queued {
        Queued { head: Head { time_us, call, ..Head::default() }, source }
    }

    fn key(&self, object: &Address) -> Bytes {
        queued_key(object, self.head.track, self.head.time_us, self.head.call)
    }

    /// Its row in the index of scheduled calls, if it is one.
    fn place(&self) -> Option<Place> {
        let Source::Schedule { method, .. } = self.source else { return None };
        Some(Place { time_us: self.head.time_us, track: self.head.track, method })
    }

    /// What its rows cost the object. A message takes one of the shard's places instead, and a
    /// reply the room that its message has reserved.
    pub(super) fn cost(&self, object: &Address) -> u64 {
        let Some(place) = self.place() else { return 0 };
        let index = row_cost(scheduled_key(object, self.head.call).len(), place.to_bytes().len());
        row_cost(self.key(object).len(), self.to_bytes().len()).saturating_add(index)
    }
}

/// Who pays for a row under the address of zeros: an object, for its scheduled calls and its
/// pending messages.
pub(super) fn charge(full: &[u8], value: &[u8]) -> Option<Charge> {
    let Some(rest) = full.get(32..)?.strip_prefix(b"q") else {
        return pending::charge(full, value);
    };
    let object = Address(*rest.first_chunk()?);
    let other = decode::<Queued>(value)?.cost(&object);
    (other > 0).then_some((object, Usage { other, ..Usage::default() }))
}

/// Why a call is in a queue.
#[derive(Clone, Debug, BorshSerialize, BorshDeserialize)]
pub(super) enum Source {
    /// A message has arrived.
    Message(Credit),
    /// The reply to the object's message with this number has arrived.
    Reply(Seq),
    /// The object has scheduled it. `every_us`: 0 if it runs once. `failures`: how often it has
    /// failed in a row.
    Schedule { method: u32, arguments: Vec<u8>, every_us: u64, failures: u32 },
}

/// What a program wants done to its queue, if its operation succeeds.
#[derive(Clone, Debug)]
pub(super) enum Request {
    /// Adds a scheduled call, or a reply that is there at once.
    Schedule(Box<Queued>),
    Cancel(u64),
    /// The object gets a new program, so its failing call need not wait any longer.
    Retry,
    /// The object has got so much gas, or other rates. Scheduled calls that could not be paid for
    /// may go on.
    Wake(u64),
}

/// The scheduled call of an object that has failed last. It is forgotten when a scheduled call of
/// the same method succeeds.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Failing {
    /// The number that `schedule` has returned.
    pub call: u64,
    /// Its method.
    pub method: u32,
    /// How often it has failed in a row.
    pub failures: u32,
    /// The ordinal of its last run.
    pub ordinal: u64,
    /// Why that has failed.
    pub failure: Failure,
}

pub(super) fn counters_key(object: &Address) -> Bytes {
    ledger_key(b'c', &[&object.0])
}

pub(super) fn failing_key(object: &Address) -> Bytes {
    ledger_key(b'e', &[&object.0])
}

fn queued_key(object: &Address, track: u8, time_us: u64, call: u64) -> Bytes {
    ledger_key(b'q', &[&object.0, &[track], &time_us.to_be_bytes(), &call.to_be_bytes()])
}

fn scheduled_key(object: &Address, call: u64) -> Bytes {
    ledger_key(b's', &[&object.0, &call.to_be_bytes()])
}

fn waiting_key(object: &Address, time_us: u64, call: u64) -> Bytes {
    ledger_key(b'w', &[&time_us.to_be_bytes(), &object.0, &call.to_be_bytes()])
}

fn arrival_key(epoch: Epoch, number: u64) -> Bytes {
    ledger_key(b'a', &[&epoch.0.to_be_bytes(), &number.to_be_bytes()])
}

/// A message or reply that a cut has brought.
#[derive(BorshSerialize, BorshDeserialize)]
struct Arrival {
    epoch: Epoch,
    number: u64,
    time_us: u64,
    credit: Credit,
}

/// The rows for what a cut brings. No entry sees them before one delivers this epoch, so it does
/// not matter how far the log has run by now.
pub(crate) fn arrivals(epoch: Epoch, time_us: u64, credits: &[Credit]) -> Changes {
    let row = |(credit, number): (&Credit, u64)| {
        let arrival = Arrival { epoch, number, time_us, credit: credit.clone() };
        (arrival_key(epoch, number), Some(arrival.to_bytes().into()))
    };
    credits.iter().zip(0..).map(row).collect()
}

pub(super) fn paused_key() -> Bytes {
    ledger_key(b'j', &[])
}

/// The time at which the shard's predecessor stopped. It is `None` from the first entry of the log
/// on.
pub(super) fn paused_us(states: &States) -> Option<u64> {
    decode(states.get(&paused_key())?)
}

/// All calls in all queues, each with its object.
fn all_queued(states: &States) -> Vec<(Address, Queued)> {
    let prefix = ledger_key(b'q', &[]);
    let object = |key: &[u8]| key.get(prefix.len()..)?.first_chunk().copied().map(Address);
    states.with_prefix(&prefix).filter_map(|(key, value)| object(&key).zip(decode(value))).collect()
}

/// Takes the messages and replies of a stopped shard out of their queues, and returns them followed
/// by the arrivals. It leaves turns and indexes as they are, because a restart drops those.
pub(super) fn take_waiting(states: &mut States) -> Vec<Credit> {
    let mut waiting = Vec::new();
    for (object, queued) in all_queued(states) {
        let key = queued.key(&object);
        match queued.source {
            Source::Schedule { .. } => continue,
            Source::Message(message) => waiting.push(message),
            Source::Reply(number) => {
                if let Some(mut pending) = pending::get(states, &object, number) {
                    waiting.extend(pending.reply.take());
                    states.set(&pending::key(&object, number), Some(&pending.to_bytes().into()));
                }
            }
        }
        states.set(&key, None);
    }
    waiting.extend(rows::<Arrival>(states, ledger_key(b'a', &[])).map(|arrival| arrival.credit));
    waiting
}

/// How many arrivals wait. Cost: reads their keys.
pub(super) fn waiting(states: &States) -> usize {
    states.with_prefix(ledger_key(b'a', &[])).count()
}

/// The receiver of each message that has not run, whether it is an arrival or in a queue.
pub(super) fn receivers(states: &States) -> impl Iterator<Item = Address> {
    let arrived =
        rows::<Arrival>(states, ledger_key(b'a', &[])).filter(|arrival| !arrival.credit.is_reply());
    arrived.map(|arrival| arrival.credit.payee).chain(messages(states).map(|(_, object, _)| object))
}

/// The messages in all queues, oldest first: the time of each, its receiver, and its number there.
pub(super) fn messages(states: &States) -> impl Iterator<Item = (u64, Address, u64)> {
    rows(states, ledger_key(b'w', &[]))
}

/// Those of them that have expired at `now_us`.
fn expired(states: &States, now_us: u64) -> impl Iterator<Item = (u64, Address, u64)> {
    messages(states).take_while(move |(time_us, _, _)| time_us.saturating_add(WAIT_US) <= now_us)
}

/// The values of the keys that begin with `prefix`, in key order.
fn rows<T: Canonical>(states: &States, prefix: Bytes) -> impl Iterator<Item = T> {
    states.with_prefix(prefix).filter_map(|(_, value)| decode(value))
}

/// The call with this head.
pub(super) fn queued(states: &States, object: &Address, head: &Head) -> Option<Queued> {
    decode(states.get(&queued_key(object, head.track, head.time_us, head.call))?)
}

/// The calls of an object's queue in the order of their keys, from the beginning of a track on.
fn calls_from<'a>(
    states: &'a States,
    object: &Address,
    track: u8,
) -> impl Iterator<Item = Head> + use<'a> {
    let prefix = ledger_key(b'q', &[&object.0]);
    let rows = states
        .starting_at(&ledger_key(b'q', &[&object.0, &[track]]))
        .take_while(move |(key, _)| key.starts_with(&prefix));
    rows.filter_map(|(_, queued)| decode(queued.first_chunk::<HEAD_BYTES>()?))
}

/// The first call of each track of an object's queue.
pub(super) fn heads<'a>(states: &'a States, object: &'a Address) -> impl Iterator<Item = Head> {
    let first = calls_from(states, object, 0).next();
    std::iter::successors(first, |head| {
        calls_from(states, object, head.track.checked_add(1)?).next()
    })
}

/// The purse that pays for a queued call; `None` if it needs none.
pub(super) fn purse(
    registry: &Address,
    states: &States,
    object: &Address,
    head: &Head,
) -> Option<Purse> {
    (head.track > 0).then(|| Purse::of(registry, states, object, &head.behalf).for_follow_up())
}

/// From when on a call is due and can be paid for. `None` if it needs a refill.
pub(super) fn ready_us(
    registry: &Address,
    states: &States,
    object: &Address,
    head: &Head,
) -> Option<u64> {
    // A call on behalf of somebody whose role has changed is due for moving to another track.
    match purse(registry, states, object, head).filter(|purse| !is_misplaced(head, purse)) {
        Some(purse) => Some(purse.ready_us(states)?.max(head.time_us)),
        None => Some(head.time_us),
    }
}

pub(super) fn is_misplaced(head: &Head, purse: &Purse) -> bool {
    head.track != track_of(purse.role)
}

/// The numbers of up to `limit` calls that will probably run in this order at `time_us`.
pub(super) fn due(
    registry: &Address,
    states: &States,
    object: &Address,
    time_us: u64,
    limit: usize,
) -> Vec<u64> {
    let mut due = Vec::new();
    for head in heads(states, object) {
        let Some(ready_us) = ready_us(registry, states, object, &head) else { continue };
        // A track that has had to wait for its rate will have to again.
        let count = if ready_us > head.time_us { 1 } else { limit };
        let track = calls_from(states, object, head.track)
            .take_while(|next| next.track == head.track)
            .take(count);
        due.extend(
            track
                .map(|next| (next.time_us.max(ready_us), next.call))
                .take_while(|(due_us, _)| *due_us <= time_us),
        );
    }
    due.sort_unstable();
    due.into_iter().take(limit).map(|(_, call)| call).collect()
}

pub(super) fn turn(states: &States, object: &Address) -> Turn {
    size::value(states.get(&ledger_key(b'o', &[&object.0])))
}

/// The objects with scheduled calls that wait for a refill of `sponsor`.
pub(super) fn sleepers<'a>(
    states: &'a States,
    sponsor: &Address,
) -> impl Iterator<Item = Address> + use<'a> {
    rows(states, ledger_key(b'z', &[&sponsor.0]))
}

/// The scheduled calls in an object's queue, soonest first. It does not read the payments and
/// messages between them, which strangers can add.
pub(super) fn scheduled(states: &States, object: &Address) -> impl Iterator<Item = Queued> {
    let rows = states.with_prefix(ledger_key(b's', &[&object.0]));
    let calls = rows.filter_map(|(key, place)| {
        Some((decode::<Place>(place)?.time_us, u64::from_be_bytes(*key.last_chunk()?)))
    });
    let calls: std::collections::BTreeSet<_> = calls.collect();
    calls
        .into_iter()
        .filter_map(|(_, call)| decode(states.get(&scheduled_row(states, object, call)?)?))
}

fn place(states: &States, object: &Address, call: u64) -> Option<Place> {
    decode(states.get(&scheduled_key(object, call))?)
}

/// The key of a scheduled call in its queue.
fn scheduled_row(states: &States, object: &Address, call: u64) -> Option<Bytes> {
    place(states, object, call).map(|place| queued_key(object, place.track, place.time_us, call))
}

/// When a scheduled call runs next.
pub(super) fn scheduled_us(states: &States, object: &Address, call: u64) -> Option<u64> {
    place(states, object, call).map(|place| place.time_us)
}

/// The methods of an object's scheduled calls.
pub(super) fn scheduled_methods(states: &States, object: &Address) -> Vec<u32> {
    rows::<Place>(states, ledger_key(b's', &[&object.0])).map(|place| place.method).collect()
}

pub(super) fn counters(states: &States, object: &Address) -> Counters {
    states.get(&counters_key(object)).and_then(decode).unwrap_or_default()
}

/// The time of the newest entry.
pub(super) fn time_us(states: &States) -> u64 {
    states.get(&ledger_key(TIME_KEY, &[])).and_then(decode).unwrap_or(0)
}

pub(super) fn budget(states: &States) -> Budget {
    states.get(&ledger_key(b'f', &[])).and_then(decode).unwrap_or_default()
}

/// The oldest delivery, then the first calls of up to `limit` objects whose turn has come at
/// `until_us`, in the order of their turns.
pub(super) fn tasks(states: &States, until_us: u64, limit: usize) -> impl Iterator<Item = Task> {
    let deliver = |Arrival { epoch, time_us, .. }| Task { time_us, item: Item::Deliver { epoch } };
    let expire = |(time_us, _, _)| Task { time_us, item: Item::Deliver { epoch: Epoch(0) } };
    let delivery = rows(states, ledger_key(b'a', &[])).next().map(deliver);
    let delivery = delivery.or_else(|| expired(states, until_us).next().map(expire));
    // After a restart, any entry sets the queues going again.
    let delivery = delivery.or_else(|| {
        paused_us(states).map(|_| Task { time_us: 0, item: Item::Deliver { epoch: Epoch(0) } })
    });
    let turns = rows::<(u64, Address, u64)>(states, ledger_key(b't', &[]))
        .take_while(move |(time_us, ..)| *time_us <= until_us);
    delivery.into_iter().chain(
        turns
            .take(limit)
            .map(|(time_us, object, call)| Task { time_us, item: Item::Due { object, call } }),
    )
}

/// Changes the rows while an entry runs.
pub(super) struct Queues<'a> {
    pub(super) registry: Address,
    pub(super) has_prices: bool,
    pub(super) states: &'a mut States,
    /// Gets the keys that change.
    pub(super) changed: &'a mut Vec<Bytes>,
}

impl Queues<'_> {
    fn get<T: Canonical>(&self, key: &Bytes) -> Option<T> {
        self.states.get(key).and_then(decode)
    }

    fn put(&mut self, key: Bytes, value: &impl Canonical) {
        self.set(key, Some(value.to_bytes().into()));
    }

    fn remove(&mut self, key: Bytes) {
        if self.states.contains_key(&key) {
            self.set(key, None);
        }
    }

    /// Changes a row, and the usage of its holder.
    fn set(&mut self, key: Bytes, value: Option<Bytes>) {
        let [old, new] =
            [self.states.get(&key), value.as_deref()].map(|value| charge(&key, value?));
        let mut tally = Tally::default();
        tally.change(self.states, old, new);
        self.changed.extend(apply(self.states, tally.rows().chain([(key, value)]).collect()));
    }

    /// The time of the entry.
    fn now(&self) -> u64 {
        time_us(self.states)
    }

    /// An entry with this stamp begins. Returns its time, which never goes back: a false stamp must
    /// not undo a deadline.
    pub(super) fn begin(&mut self, stamp_us: u64) -> u64 {
        let now = self.now().max(stamp_us);
        self.put(ledger_key(TIME_KEY, &[]), &now);
        if let Some(paused_us) = paused_us(self.states) {
            self.resume(paused_us, now);
        }
        now
    }

    /// Moves everything that has waited through a restart to the new network's time. Each scheduled
    /// call keeps the delay that it had left.
    fn resume(&mut self, paused_us: u64, now: u64) {
        self.remove(paused_key());
        // Queues are ordered by time, and these messages have to run before those of any cut that
        // precedes this entry.
        let time_us = now.saturating_sub(HEAD_START_US);
        let inherited: Vec<Arrival> =
            rows(self.states, ledger_key(b'a', &[&0u64.to_be_bytes()])).collect();
        for arrival in inherited {
            self.put(arrival_key(arrival.epoch, arrival.number), &Arrival { time_us, ..arrival });
        }
        let mut scheduled = all_queued(self.states);
        scheduled.iter().for_each(|(object, queued)| self.unqueue(object, queued));
        for (object, queued) in &mut scheduled {
            queued.head.time_us = queued.head.time_us.saturating_add(now).saturating_sub(paused_us);
            self.push(object, queued);
        }
        scheduled.dedup_by_key(|(object, _)| *object);
        scheduled.iter().for_each(|(object, _)| self.keep_turn(object));
    }

    /// An entry ends, and leaves the buckets so.
    pub(super) fn end(&mut self, budget: &Budget) {
        self.put(ledger_key(b'f', &[]), budget);
    }

    /// Changes an object's counters.
    pub(super) fn count<T>(
        &mut self,
        object: &Address,
        change: impl FnOnce(&mut Counters) -> T,
    ) -> T {
        let mut counters = counters(self.states, object);
        let answer = change(&mut counters);
        self.put(counters_key(object), &counters);
        answer
    }

    /// Removes the oldest arrivals of cuts up to `epoch`. Returns each with the time of its cut.
    pub(super) fn take_arrivals(&mut self, epoch: Epoch) -> Vec<(u64, Credit)> {
        let arrivals = rows::<Arrival>(self.states, ledger_key(b'a', &[]))
            .take_while(|arrival| arrival.epoch <= epoch);
        let arrivals: Vec<Arrival> = arrivals.take(DELIVER_MAX).collect();
        let take = |Arrival { epoch, number, time_us, credit }| {
            self.remove(arrival_key(epoch, number));
            (time_us, credit)
        };
        arrivals.into_iter().map(take).collect()
    }

    /// Adds an arrival to an object's queue. It keeps the time of its cut, and so its order.
    pub(super) fn enqueue(&mut self, object: &Address, time_us: u64, source: Source) {
        let call = self.count(object, Counters::next_call);
        self.push(object, &Queued::arrival(time_us, call, source));
        self.keep_turn(object);
    }

    /// Removes the oldest messages that have expired, wherever they are in their queues.
    pub(super) fn take_expired(&mut self) -> Vec<Credit> {
        let expired: Vec<_> = expired(self.states, self.now()).take(DELIVER_MAX).collect();
        let take = |(time_us, object, call)| {
            let queued: Queued = self.get(&queued_key(&object, 0, time_us, call))?;
            self.unqueue(&object, &queued);
            self.keep_turn(&object);
            if let Source::Message(message) = queued.source { Some(message) } else { None }
        };
        expired.into_iter().filter_map(take).collect()
    }

    /// Changes the row of a pending message.
    pub(super) fn set_pending(&mut self, object: &Address, number: Seq, pending: &Pending) {
        self.put(pending::key(object, number), pending);
    }

    /// Ends a pending message whose reply calls no method.
    pub(super) fn end_pending(&mut self, object: &Address, number: Seq) {
        self.remove(pending::key(object, number));
        self.count(object, |counters| counters.pending = counters.pending.saturating_sub(1));
    }

    /// Does what a program has asked for.
    pub(super) fn grant(&mut self, object: &Address, request: &Request) {
        match request {
            Request::Schedule(queued) => self.file(object, Queued::clone(queued)),
            Request::Wake(_) => {}
            Request::Cancel(call) => self.cancel(object, *call),
            Request::Retry => {
                if let Some(Failing { call, .. }) = self.get(&failing_key(object)) {
                    self.back_off(object, call, 0);
                }
            }
        }
        self.keep_turn(object);
    }

    /// Adds a call to the track of whoever it is for.
    fn file(&mut self, object: &Address, mut queued: Queued) {
        if self.has_prices && queued.place().is_some() {
            let Purse { holder, role, .. } =
                Purse::of(&self.registry, self.states, object, &queued.head.behalf);
            // What an owner has scheduled remains the object's own work after it is sealed or
            // handed over.
            let behalf = if role == Role::Owner { holder } else { queued.head.behalf };
            queued.head = Head { track: track_of(role), behalf, ..queued.head };
        }
        self.push(object, &queued);
    }

    /// Moves a scheduled call to the track on which it belongs now.
    pub(super) fn refile(&mut self, object: &Address, queued: Queued) {
        self.unqueue(object, &queued);
        self.file(object, queued);
        self.keep_turn(object);
    }

    fn push(&mut self, object: &Address, queued: &Queued) {
        self.put(queued.key(object), queued);
        let Head { time_us, call, .. } = queued.head;
        if let Some(place) = queued.place() {
            self.put(scheduled_key(object, call), &place);
        } else if let Source::Message(_) = queued.source {
            self.put(waiting_key(object, time_us, call), &(time_us, *object, call));
        }
    }

    fn unqueue(&mut self, object: &Address, queued: &Queued) {
        self.remove(queued.key(object));
        self.remove(waiting_key(object, queued.head.time_us, queued.head.call));
    }

    /// Removes a scheduled call. Messages and replies cannot be removed so.
    fn cancel(&mut self, object: &Address, call: u64) {
        let Some(row) = scheduled_row(self.states, object, call) else { return };
        self.remove(scheduled_key(object, call));
        self.remove(row);
        self.count(object, |counters| counters.scheduled = counters.scheduled.saturating_sub(1));
    }

    /// Takes the first call of a queue, which is about to run. One that repeats comes back at its
    /// next time after now: missed times are skipped.
    pub(super) fn pop(&mut self, object: &Address, first: &Queued) {
        let now = self.now();
        self.unqueue(object, first);
        if let Source::Schedule { every_us, .. } = first.source {
            match now.saturating_sub(first.head.time_us).checked_rem(every_us) {
                Some(late) => {
                    let time_us = now.saturating_sub(late).saturating_add(every_us);
                    self.push(
                        object,
                        &Queued {
                            head: Head { time_us, ..first.head },
                            source: first.source.clone(),
                        },
                    );
                }
                None => self.cancel(object, first.head.call),
            }
        }
        self.set_turn(object, now);
    }

    /// A scheduled call has failed.
    pub(super) fn failed(&mut self, object: &Address, failing: &Failing) {
        self.put(failing_key(object), failing);
        self.back_off(object, failing.call, failing.failures);
    }

    /// A scheduled call of this method has succeeded. `recovered`: its number, if it had failed the
    /// time before.
    pub(super) fn succeeded(&mut self, object: &Address, method: u32, recovered: Option<u64>) {
        if let Some(call) = recovered {
            self.back_off(object, call, 0);
        }
        if self.get::<Failing>(&failing_key(object)).is_some_and(|failing| failing.method == method)
        {
            self.remove(failing_key(object));
        }
    }

    /// Moves a repeated call that has failed `count` times in a row. Each failure after the first
    /// doubles its pause. It moves by whole periods, so a call for each full minute stays one.
    fn back_off(&mut self, object: &Address, call: u64, count: u32) -> Option<()> {
        let old = scheduled_row(self.states, object, call)?;
        let mut queued: Queued = self.get(&old)?;
        let Source::Schedule { every_us, failures, .. } = &mut queued.source else { return None };
        let periods = 2u64
            .saturating_pow(count.saturating_sub(1))
            .min(BACK_OFF_US_MAX.checked_div(*every_us)?);
        let (now, skipped_us) = (self.now(), every_us.saturating_mul(periods.saturating_sub(1)));
        let next_us = queued
            .head
            .time_us
            .saturating_sub(now)
            .saturating_sub(1)
            .checked_rem(*every_us)?
            .saturating_add(1);
        (*failures, queued.head.time_us) =
            (count, now.saturating_add(next_us).saturating_add(skipped_us));
        self.remove(old);
        self.push(object, &queued);
        self.keep_turn(object);
        Some(())
    }

    /// Cancels up to `limit` scheduled calls of a removed object. Returns how many.
    pub(super) fn cancel_some(&mut self, object: &Address, limit: usize) -> u64 {
        let rows = self.states.with_prefix(ledger_key(b's', &[&object.0])).take(limit);
        let calls: Vec<u64> =
            rows.filter_map(|(key, _)| key.last_chunk().copied().map(u64::from_be_bytes)).collect();
        calls.iter().for_each(|call| self.cancel(object, *call));
        self.keep_turn(object);
        u64::try_from(calls.len()).unwrap_or(u64::MAX)
    }

    /// An object's queue or its gas has changed. If it was waiting for its turn, it does not lose
    /// its rank.
    pub(super) fn keep_turn(&mut self, object: &Address) {
        let time_us = turn(self.states, object).next.map_or(u64::MAX, |(time_us, _)| time_us);
        self.set_turn(object, time_us.min(self.now()));
    }

    /// An object's turn comes when its first call is ready, and not before `earliest_us`.
    pub(super) fn set_turn(&mut self, object: &Address, earliest_us: u64) {
        self.choose_turn(object, earliest_us, |_, ready_us| ready_us);
    }

    /// An object's turn has come, but others have used the rate meanwhile. Nobody pays for such a
    /// turn, and many objects may wait for one rate. So its calls now wait at least as long again
    /// as they are late.
    pub(super) fn postpone(&mut self, object: &Address) {
        let now = self.now();
        let pause_us = |head: &Head| now.saturating_sub(head.time_us).min(BACK_OFF_US_MAX);
        self.choose_turn(object, now, |head, ready_us| {
            if ready_us > now { ready_us.max(now.saturating_add(pause_us(head))) } else { ready_us }
        });
    }

    /// Replaces an object's turn. `time_of` gets the head of each track, and when that is ready.
    fn choose_turn(
        &mut self,
        object: &Address,
        earliest_us: u64,
        time_of: impl Fn(&Head, u64) -> u64,
    ) {
        let (old, mut new) = (turn(self.states, object), Turn::default());
        for head in heads(self.states, object) {
            let ready_us = ready_us(&self.registry, self.states, object, &head);
            // A call that would wait very long for a rate also sleeps, so that a higher rate wakes
            // it.
            let is_stuck = |ready_us: u64| {
                ready_us.saturating_sub(BACK_OFF_US_MAX) > head.time_us.max(self.now())
            };
            if ready_us.is_none_or(is_stuck) {
                new.sleeps_under =
                    purse(&self.registry, self.states, object, &head).map(|purse| purse.holder);
            }
            if let Some(time_us) = ready_us.map(|ready_us| time_of(&head, ready_us))
                && new
                    .next
                    .is_none_or(|(other_us, other)| (time_us, head.call) < (other_us, other.call))
            {
                new.next = Some((time_us, head));
            }
        }
        new.next = new.next.map(|(time_us, head)| (time_us.max(earliest_us), head));
        let in_order = |time_us: u64| ledger_key(b't', &[&time_us.to_be_bytes(), &object.0]);
        let asleep = |sponsor: Address| ledger_key(b'z', &[&sponsor.0, &object.0]);
        let indexed = old
            .next
            .map(|(time_us, _)| in_order(time_us))
            .into_iter()
            .chain(old.sleeps_under.map(asleep));
        indexed.for_each(|key| self.remove(key));
        if let Some((time_us, head)) = new.next {
            self.put(in_order(time_us), &(time_us, *object, head.call));
        }
        if let Some(sponsor) = new.sleeps_under {
            self.put(asleep(sponsor), object);
        }
        match size::row(&new) {
            Some(row) => self.set(ledger_key(b'o', &[&object.0]), Some(row)),
            None => self.remove(ledger_key(b'o', &[&object.0])),
        }
    }
}
