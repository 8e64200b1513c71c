//! Each object's balance, and its queue of pending calls.
//!
//! A cut files the messages and replies that it brings for objects as *arrivals*. A `Deliver` item moves them into the *queue* of their object,
//! where its scheduled calls are too. A `Due` item takes the first call of a queue. Objects take turns, so none waits for the whole queue of another.
//!
//! All of it is part of the objects' states, under the address of zeros, which no object has. Numbers in keys are big endian, times microseconds.
//!
//! | key | value |
//! | --- | --- |
//! | `a`, epoch, number | [`Arrival`] |
//! | `c`, object | [`Counters`] |
//! | `e`, object | [`Failing`] |
//! | `f` | the shard's [`Budget`] |
//! | `m`, object, number | [`Pending`] |
//! | `n` | the time of the newest entry |
//! | `o`, object | the time of its turn, if its queue has a call |
//! | `q`, object, time, call | [`Queued`] |
//! | `s`, object, call | time and method of a scheduled call |
//! | `t`, time, object | the time and the object: the turns in their order |
//! | `w`, time, object, call | the same three: the messages in all queues, oldest first |

use super::pending::{self, Pending};
use super::size::{Charge, Tally, Usage, row_cost};
use super::state::{Bytes, Changes, States, apply, decode};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::budget::Budget;
use smt_consensus::ports::Task;
use smt_types::credit::Credit;
use smt_types::log::Item;
use smt_types::operation::Failure;
use smt_types::{Address, Amount, Canonical, Epoch, Seq};

/// Most arrivals that one `Deliver` item moves, and most messages that it lets expire.
const DELIVER_MAX: usize = 512;

/// A message that has not run so long after its cut expires, microseconds. Replies wait for any time.
const WAIT_US: u64 = 60_000_000;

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

/// A call in an object's queue.
#[derive(Clone, Debug, BorshSerialize, BorshDeserialize)]
pub(super) struct Queued {
    pub(super) time_us: u64,
    pub(super) call: u64,
    pub(super) source: Source,
}

impl Queued {
    /// What its rows cost the object. A message takes one of the shard's places instead, and a reply the room that its message has reserved.
    pub(super) fn cost(&self, object: &Address) -> u64 {
        let Source::Schedule { method, .. } = self.source else { return 0 };
        let index = row_cost(scheduled_key(object, self.call).len(), (self.time_us, method).to_bytes().len());
        row_cost(queued_key(object, self.time_us, self.call).len(), self.to_bytes().len()).saturating_add(index)
    }
}

/// Who pays for a row under the address of zeros: an object, for its scheduled calls and its pending messages.
pub(super) fn charge(full: &[u8], value: &[u8]) -> Option<Charge> {
    let Some(rest) = full.get(32..)?.strip_prefix(b"q") else { return pending::charge(full, value) };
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
    /// The object has scheduled it. `every_us`: 0 if it runs once. `failures`: how often it has failed in a row.
    Schedule { method: u32, arguments: Vec<u8>, every_us: u64, failures: u32 },
}

/// What a program wants done to its queue, if its operation succeeds.
#[derive(Clone, Debug)]
pub(super) enum Request {
    /// Adds a scheduled call, or a reply that is there at once.
    Schedule(Queued),
    Cancel(u64),
    /// The object gets a new program, so its failing call need not wait any longer.
    Retry,
}

/// The scheduled call of an object that has failed last. It is forgotten when a scheduled call of the same method succeeds.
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

fn key(kind: u8, parts: &[&[u8]]) -> Bytes {
    [&[0; 32][..], &[kind], &parts.concat()].concat().into()
}

pub(super) fn counters_key(object: &Address) -> Bytes {
    key(b'c', &[&object.0])
}

pub(super) fn failing_key(object: &Address) -> Bytes {
    key(b'e', &[&object.0])
}

fn queued_key(object: &Address, time_us: u64, call: u64) -> Bytes {
    key(b'q', &[&object.0, &time_us.to_be_bytes(), &call.to_be_bytes()])
}

fn scheduled_key(object: &Address, call: u64) -> Bytes {
    key(b's', &[&object.0, &call.to_be_bytes()])
}

fn waiting_key(object: &Address, time_us: u64, call: u64) -> Bytes {
    key(b'w', &[&time_us.to_be_bytes(), &object.0, &call.to_be_bytes()])
}

fn arrival_key(epoch: Epoch, number: u64) -> Bytes {
    key(b'a', &[&epoch.0.to_be_bytes(), &number.to_be_bytes()])
}

/// A message or reply that a cut has brought.
#[derive(BorshSerialize, BorshDeserialize)]
struct Arrival {
    epoch: Epoch,
    number: u64,
    time_us: u64,
    credit: Credit,
}

/// The rows for what a cut brings. No entry sees them before one delivers this epoch, so it does not matter how far the log has run by now.
pub(crate) fn arrivals(epoch: Epoch, time_us: u64, credits: &[Credit]) -> Changes {
    let row = |(credit, number): (&Credit, u64)| {
        let arrival = Arrival { epoch, number, time_us, credit: credit.clone() };
        (arrival_key(epoch, number), Some(arrival.to_bytes().into()))
    };
    credits.iter().zip(0..).map(row).collect()
}

/// How many arrivals wait. Cost: reads their keys.
pub(super) fn waiting(states: &States) -> usize {
    states.with_prefix(key(b'a', &[])).count()
}

/// The receiver of each message that has not run, whether it is an arrival or in a queue.
pub(super) fn receivers(states: &States) -> impl Iterator<Item = Address> {
    let arrived = rows::<Arrival>(states, key(b'a', &[])).filter(|arrival| !arrival.credit.is_reply());
    arrived.map(|arrival| arrival.credit.payee).chain(messages(states).map(|(_, object, _)| object))
}

/// The messages in all queues, oldest first: the time of each, its receiver, and its number there.
pub(super) fn messages(states: &States) -> impl Iterator<Item = (u64, Address, u64)> {
    rows(states, key(b'w', &[]))
}

/// Those of them that have expired at `now_us`.
fn expired(states: &States, now_us: u64) -> impl Iterator<Item = (u64, Address, u64)> {
    messages(states).take_while(move |(time_us, _, _)| time_us.saturating_add(WAIT_US) <= now_us)
}

/// The values of the keys that begin with `prefix`, in key order.
fn rows<T: Canonical>(states: &States, prefix: Bytes) -> impl Iterator<Item = T> {
    states.with_prefix(prefix).filter_map(|(_, value)| decode(value))
}

/// An object's queue, in order.
pub(super) fn queue<'a>(states: &'a States, object: &Address) -> impl Iterator<Item = Queued> + use<'a> {
    rows(states, key(b'q', &[&object.0]))
}

/// The time and number of each call in an object's queue. Unlike [`queue`], it does not copy their arguments.
pub(super) fn heads<'a>(states: &'a States, object: &Address) -> impl Iterator<Item = (u64, u64)> + use<'a> {
    states.with_prefix(key(b'q', &[&object.0])).filter_map(|(_, queued)| decode(queued.first_chunk::<16>()?))
}

/// The scheduled calls in an object's queue, in order. It does not read the payments and messages between them, which strangers can add.
pub(super) fn scheduled(states: &States, object: &Address) -> impl Iterator<Item = Queued> {
    let heads = states
        .with_prefix(key(b's', &[&object.0]))
        .filter_map(|(key, value)| Some((decode::<(u64, u32)>(value)?.0, u64::from_be_bytes(*key.last_chunk()?))));
    let heads: std::collections::BTreeSet<_> = heads.collect();
    heads.into_iter().filter_map(|(time_us, call)| decode(states.get(&queued_key(object, time_us, call))?))
}

/// When a scheduled call runs next.
pub(super) fn scheduled_us(states: &States, object: &Address, call: u64) -> Option<u64> {
    states.get(&scheduled_key(object, call)).and_then(decode::<(u64, u32)>).map(|(time_us, _)| time_us)
}

/// The methods of an object's scheduled calls.
pub(super) fn scheduled_methods(states: &States, object: &Address) -> Vec<u32> {
    rows::<(u64, u32)>(states, key(b's', &[&object.0])).map(|(_, method)| method).collect()
}

pub(super) fn counters(states: &States, object: &Address) -> Counters {
    states.get(&counters_key(object)).and_then(decode).unwrap_or_default()
}

/// The time of the newest entry.
pub(super) fn time_us(states: &States) -> u64 {
    states.get(&key(b'n', &[])).and_then(decode).unwrap_or(0)
}

pub(super) fn budget(states: &States) -> Budget {
    states.get(&key(b'f', &[])).and_then(decode).unwrap_or_default()
}

/// The oldest delivery, then the first calls of up to `limit` objects whose turn has come at `until_us`, in the order of their turns.
pub(super) fn tasks(states: &States, until_us: u64, limit: usize) -> impl Iterator<Item = Task> {
    let deliver = |Arrival { epoch, time_us, .. }| Task { time_us, item: Item::Deliver { epoch } };
    let expire = |(time_us, _, _)| Task { time_us, item: Item::Deliver { epoch: Epoch(0) } };
    let delivery = rows(states, key(b'a', &[])).next().map(deliver);
    let delivery = delivery.or_else(|| expired(states, until_us).next().map(expire));
    let turns = rows::<(u64, Address)>(states, key(b't', &[])).take_while(move |(time_us, _)| *time_us <= until_us);
    let first = |(time_us, object)| {
        heads(states, &object).next().map(|(_, call)| Task { time_us, item: Item::Due { object, call } })
    };
    delivery.into_iter().chain(turns.take(limit).filter_map(first))
}

/// Changes the rows while an entry runs.
pub(super) struct Queues<'a> {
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
        let [old, new] = [self.states.get(&key), value.as_deref()].map(|value| charge(&key, value?));
        let mut tally = Tally::default();
        tally.change(self.states, old, new);
        self.changed.extend(apply(self.states, tally.rows().chain([(key, value)]).collect()));
    }

    /// The time of the entry.
    fn now(&self) -> u64 {
        time_us(self.states)
    }

    /// An entry with this stamp begins. Returns its time, which never goes back: a false stamp must not undo a deadline.
    pub(super) fn begin(&mut self, stamp_us: u64) -> u64 {
        let now = self.now().max(stamp_us);
        self.put(key(b'n', &[]), &now);
        now
    }

    /// An entry ends, and leaves the buckets so.
    pub(super) fn end(&mut self, budget: &Budget) {
        self.put(key(b'f', &[]), budget);
    }

    /// Changes an object's counters.
    pub(super) fn count<T>(&mut self, object: &Address, change: impl FnOnce(&mut Counters) -> T) -> T {
        let mut counters = counters(self.states, object);
        let answer = change(&mut counters);
        self.put(counters_key(object), &counters);
        answer
    }

    /// Removes the oldest arrivals of cuts up to `epoch`. Returns each with the time of its cut.
    pub(super) fn take_arrivals(&mut self, epoch: Epoch) -> Vec<(u64, Credit)> {
        let arrivals = rows::<Arrival>(self.states, key(b'a', &[])).take_while(|arrival| arrival.epoch <= epoch);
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
        self.push(object, &Queued { time_us, call, source });
        self.keep_turn(object);
    }

    /// Removes the oldest messages that have expired, wherever they are in their queues.
    pub(super) fn take_expired(&mut self) -> Vec<Credit> {
        let expired: Vec<_> = expired(self.states, self.now()).take(DELIVER_MAX).collect();
        let take = |(time_us, object, call)| {
            let queued: Queued = self.get(&queued_key(&object, time_us, call))?;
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
            Request::Schedule(queued) => self.push(object, queued),
            Request::Cancel(call) => self.cancel(object, *call),
            Request::Retry => {
                if let Some(Failing { call, .. }) = self.get(&failing_key(object)) {
                    self.back_off(object, call, 0);
                }
            }
        }
        self.keep_turn(object);
    }

    fn push(&mut self, object: &Address, queued: &Queued) {
        self.put(queued_key(object, queued.time_us, queued.call), queued);
        let Queued { time_us, call, .. } = *queued;
        match queued.source {
            Source::Schedule { method, .. } => self.put(scheduled_key(object, call), &(time_us, method)),
            Source::Message(_) => self.put(waiting_key(object, time_us, call), &(time_us, *object, call)),
            Source::Reply(_) => {}
        }
    }

    fn unqueue(&mut self, object: &Address, queued: &Queued) {
        self.remove(queued_key(object, queued.time_us, queued.call));
        self.remove(waiting_key(object, queued.time_us, queued.call));
    }

    /// Removes a scheduled call. Messages and replies cannot be removed so.
    fn cancel(&mut self, object: &Address, call: u64) {
        let Some(time_us) = scheduled_us(self.states, object, call) else { return };
        self.remove(scheduled_key(object, call));
        self.remove(queued_key(object, time_us, call));
        self.count(object, |counters| counters.scheduled = counters.scheduled.saturating_sub(1));
    }

    /// Takes the first call of a queue, which is about to run. One that repeats comes back at its next time after now: missed times are skipped.
    pub(super) fn pop(&mut self, object: &Address, first: &Queued) {
        let now = self.now();
        self.unqueue(object, first);
        if let Source::Schedule { every_us, .. } = first.source {
            match now.saturating_sub(first.time_us).checked_rem(every_us) {
                Some(late) => {
                    let time_us = now.saturating_sub(late).saturating_add(every_us);
                    self.push(object, &Queued { time_us, ..first.clone() });
                }
                None => self.cancel(object, first.call),
            }
        }
        self.set_turn(object, now);
    }

    /// A scheduled call has failed.
    pub(super) fn failed(&mut self, object: &Address, failing: &Failing) {
        self.put(failing_key(object), failing);
        self.back_off(object, failing.call, failing.failures);
    }

    /// A scheduled call of this method has succeeded. `recovered`: its number, if it had failed the time before.
    pub(super) fn succeeded(&mut self, object: &Address, method: u32, recovered: Option<u64>) {
        if let Some(call) = recovered {
            self.back_off(object, call, 0);
        }
        if self.get::<Failing>(&failing_key(object)).is_some_and(|failing| failing.method == method) {
            self.remove(failing_key(object));
        }
    }

    /// Moves a repeated call that has failed `count` times in a row. Each failure after the first doubles its pause. It moves by whole periods, so
    /// a call for each full minute stays one.
    fn back_off(&mut self, object: &Address, call: u64, count: u32) -> Option<()> {
        let old = queued_key(object, scheduled_us(self.states, object, call)?, call);
        let mut queued: Queued = self.get(&old)?;
        let Source::Schedule { every_us, failures, .. } = &mut queued.source else { return None };
        let periods = 2u64.saturating_pow(count.saturating_sub(1)).min(BACK_OFF_US_MAX.checked_div(*every_us)?);
        let (now, skipped_us) = (self.now(), every_us.saturating_mul(periods.saturating_sub(1)));
        let next_us = queued.time_us.saturating_sub(now).saturating_sub(1).checked_rem(*every_us)?.saturating_add(1);
        (*failures, queued.time_us) = (count, now.saturating_add(next_us).saturating_add(skipped_us));
        self.remove(old);
        self.push(object, &queued);
        self.keep_turn(object);
        Some(())
    }

    /// Cancels up to `limit` scheduled calls of a removed object. Returns how many.
    pub(super) fn cancel_some(&mut self, object: &Address, limit: usize) -> u64 {
        let rows = self.states.with_prefix(key(b's', &[&object.0])).take(limit);
        let calls: Vec<u64> = rows.filter_map(|(key, _)| key.last_chunk().copied().map(u64::from_be_bytes)).collect();
        calls.iter().for_each(|call| self.cancel(object, *call));
        self.keep_turn(object);
        u64::try_from(calls.len()).unwrap_or(u64::MAX)
    }

    /// An object's queue has changed. If it was waiting for its turn, it does not lose its rank.
    fn keep_turn(&mut self, object: &Address) {
        let turn = self.get(&key(b'o', &[&object.0])).unwrap_or(u64::MAX);
        self.set_turn(object, turn.min(self.now()));
    }

    /// An object's turn comes when its first call is due, and not before `earliest_us`.
    pub(super) fn set_turn(&mut self, object: &Address, earliest_us: u64) {
        let own = key(b'o', &[&object.0]);
        let in_order = |time_us: u64| key(b't', &[&time_us.to_be_bytes(), &object.0]);
        if let Some(old) = self.get(&own) {
            self.remove(in_order(old));
        }
        let turn = heads(self.states, object).next().map(|(time_us, _)| time_us.max(earliest_us));
        let Some(turn) = turn else { return self.remove(own) };
        self.put(in_order(turn), &(turn, *object));
        self.put(own, &turn);
    }
}
