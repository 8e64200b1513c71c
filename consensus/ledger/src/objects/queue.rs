//! Stores each object's balance and its queue of waiting calls, and decides which call runs next.
//!
//! An object's queue holds its scheduled calls, and the [messages and replies](smt_types::credit)
//! that it has received.
//!
//! A message or reply takes three steps:
//!
//! 1. A cut stores it as an *arrival*.
//! 2. A `Deliver` item in the log moves it into its object's queue.
//! 3. A `Due` item runs it, once it is the first call of that queue.
//!
//! Objects take turns at running their calls, so no object waits for another object's whole queue.
//!
//! # Waiting for gas
//! On a network with prices, a scheduled call also waits until it can be paid for. The payer is the
//! object's [sponsor](super::gas::sponsor), whose rate limits the gas per second. That rate depends
//! on the [`Role`] (owner, member or guest) of the address on whose behalf the call was scheduled.
//!
//! A call that waits for gas must not block other calls. So a queue has four *tracks*: one for
//! messages and replies, and one for each role. Each track is ordered by time. Among the first
//! calls of the four tracks, the call that is ready soonest runs next. An object *sleeps* while
//! some of its calls wait for a refill of its sponsor's gas.
//!
//! # Restarts
//! A network that continues a stopped one (`stopped.rs`) inherits the waiting calls, and its first
//! log entry adjusts their times.
//!
//! # Rows
//! All of this is stored in the [ledger's own rows](super::state::ledger_key). Numbers in keys are
//! big endian, and times are in microseconds.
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
//! | `o`, object | [`Turn`], if the object's queue has a call |
//! | `q`, object, track, time, call | [`Queued`] |
//! | `s`, object, call | [`Place`] of a scheduled call |
//! | `t`, time, object | the time, the object and its first call; this indexes all turns by time |
//! | `w`, time, object, call | the time, the object and the call; this indexes all queued messages by age |
//! | `z`, sponsor, object | the object; this indexes the sleeping objects by sponsor |

mod changes;

pub(super) use changes::Queues;

use super::gas::Purse;
use super::pending::{self, Pending};
use super::size::{self, Charge, Usage, row_cost};
use super::state::{Bytes, Changes, States, decode, ledger_key};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::budget::Budget;
use smt_consensus::ports::Task;
use smt_types::credit::Credit;
use smt_types::gas::Role;
use smt_types::log::Item;
use smt_types::operation::Failure;
use smt_types::{Address, Amount, Canonical, Epoch, Seq};

/// The key under the all-zero address that holds the log's time, as a `u64` of microseconds. This
/// time never decreases.
pub const TIME_KEY: u8 = b'n';

/// The maximum number of arrivals that one `Deliver` item moves into queues. The same limit applies
/// separately to the expired messages that the item removes.
const DELIVER_MAX: usize = 512;

/// How long after its cut a message expires if it has not run, in microseconds. Replies never
/// expire.
const MESSAGE_LIFETIME_US: u64 = 60_000_000;

/// How far the messages inherited from a stopped network are backdated, in microseconds. At the
/// first log entry after the restart, they count as this old.
const BACKDATE_US: u64 = MESSAGE_LIFETIME_US / 3;

/// The longest back-off of a periodic call that keeps failing, in microseconds. A call with a
/// longer period just keeps that period.
pub(super) const BACK_OFF_US_MAX: u64 = 60_000_000;

/// An object's balance, and the counters that the ledger keeps for it.
#[derive(Clone, Copy, Debug, Default, BorshSerialize, BorshDeserialize)]
pub(super) struct Counters {
    /// The money that the object's program has received and not spent. The object's account holds
    /// at least as much.
    pub(super) balance: Amount,
    pub(super) sent: u64,
    /// The number of calls that have entered the object's queue, plus the objects that it has
    /// created.
    calls: u64,
    pub(super) scheduled: u32,
    pub(super) pending: u32,
}

impl Counters {
    /// Allocates the number of a new payment or message. Numbers start at 0.
    pub(super) fn next_message(&mut self) -> Seq {
        let next = self.sent.saturating_add(1);
        Seq(std::mem::replace(&mut self.sent, next))
    }

    /// Adds money that the object's account has been credited with.
    pub(super) fn receive(&mut self, amount: Amount) {
        self.balance = self.balance.checked_add(amount).expect("the object's account holds both");
    }

    /// Allocates the number of a new call. Numbers start at 1.
    pub(super) fn next_call(&mut self) -> u64 {
        self.calls = self.calls.saturating_add(1);
        self.calls
    }
}

/// The fields of a queued call that can be read without copying its arguments.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Head {
    /// The time at which the call is due. For an arrival, this is the time of its cut.
    pub(super) time_us: u64,
    /// The call's number, which is unique within its object.
    pub(super) call: u64,
    /// The call's track. Track 0 has the calls that never wait for gas.
    pub(super) track: u8,
    /// The address on whose behalf the call was scheduled.
    pub(super) behalf: Address,
}

const HEAD_BYTES: usize = 8 + 8 + 1 + 32;

fn track_of(role: Role) -> u8 {
    match role {
        Role::Owner => 1,
        Role::Member => 2,
        Role::Guest => 3,
    }
}

#[derive(Clone, Debug, BorshSerialize, BorshDeserialize)]
pub(super) struct Queued {
    pub(super) head: Head,
    pub(super) source: Source,
}

#[derive(Clone, Copy, Debug, BorshSerialize, BorshDeserialize)]
struct Place {
    time_us: u64,
    track: u8,
    method: u32,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Turn {
    /// The time of the turn, and the call that runs then.
    pub(super) next: Option<(u64, Head)>,
    /// The sponsor whose refill some of the object's calls are waiting for, if any.
    pub(super) sleeps_under: Option<Address>,
}

impl Queued {
    pub(super) fn arrival(time_us: u64, call: u64, source: Source) -> Queued {
        Queued { head: Head { time_us, call, ..Head::default() }, source }
    }

    fn key(&self, object: &Address) -> Bytes {
        queued_key(object, self.head.track, self.head.time_us, self.head.call)
    }

    fn place(&self) -> Option<Place> {
        let Source::Schedule { method, .. } = self.source else { return None };
        Some(Place { time_us: self.head.time_us, track: self.head.track, method })
    }

    /// Returns the bytes that this call takes from the object's quota. Only scheduled calls take
    /// any. A message counts against the shard's limit on waiting messages instead, and a reply
    /// uses the space that its message has reserved.
    pub(super) fn cost(&self, object: &Address) -> u64 {
        let Some(place) = self.place() else { return 0 };
        let index = row_cost(scheduled_key(object, self.head.call).len(), place.to_bytes().len());
        row_cost(self.key(object).len(), self.to_bytes().len()).saturating_add(index)
    }
}

/// Returns the object whose storage quota pays for the row with the key `full`, and the bytes
/// charged. The row must be one of those under the all-zero address. An object pays for its
/// scheduled calls and its pending messages, and all other such rows are free.
pub(super) fn charge(full: &[u8], value: &[u8]) -> Option<Charge> {
    let Some(rest) = full.get(32..)?.strip_prefix(b"q") else {
        return pending::charge(full, value);
    };
    let object = Address(*rest.first_chunk()?);
    let other = decode::<Queued>(value)?.cost(&object);
    (other > 0).then_some((object, Usage { other, ..Usage::default() }))
}

#[derive(Clone, Debug, BorshSerialize, BorshDeserialize)]
pub(super) enum Source {
    Message(Credit),
    Reply(Seq),
    /// The object has scheduled the call. `every_us` is its period, or 0 if it runs once.
    /// `failures` counts its consecutive failures.
    Schedule {
        method: u32,
        arguments: Vec<u8>,
        every_us: u64,
        failures: u32,
    },
}

/// What a program wants done to its queue, if its operation succeeds.
#[derive(Clone, Debug)]
pub(super) enum Request {
    Schedule(Box<Queued>),
    Cancel(u64),
    /// Ends the back-off of the object's failing call, because the object is getting a new program.
    Retry,
    /// Wakes scheduled calls that could not be paid for, because the object has received this much
    /// gas or its rates have changed.
    Wake(u64),
}

/// An object's most recently failed scheduled call. The record is deleted when a scheduled call of
/// the same method succeeds.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Failing {
    /// The call's number, which the program received when it scheduled the call.
    pub call: u64,
    /// The id of the call's method.
    pub method: u32,
    /// The number of consecutive runs that have failed.
    pub failures: u32,
    /// The ordinal of the call's last run.
    pub ordinal: u64,
    /// The failure of the last run.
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

/// Returns the rows that store a cut's messages and replies as arrivals.
///
/// Replicas add these rows when they execute the cut, and may have run the log up to different
/// entries by then. That is safe, because no log entry sees the rows until a `Deliver` item names
/// this epoch.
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

/// Returns the time at which the network stopped before a restart. It is `None` once the first log
/// entry after the restart has run.
pub(super) fn paused_us(states: &States) -> Option<u64> {
    decode(states.get(&paused_key())?)
}

fn all_queued(states: &States) -> Vec<(Address, Queued)> {
    let prefix = ledger_key(b'q', &[]);
    let object = |key: &[u8]| key.get(prefix.len()..)?.first_chunk().copied().map(Address);
    states.with_prefix(&prefix).filter_map(|(key, value)| object(&key).zip(decode(value))).collect()
}

/// Removes the messages and replies from the queues of a stopped shard, so that the restarted
/// network can deliver them again. Returns them, followed by the undelivered arrivals. The turns
/// and the index of messages are not updated, because a restart discards both.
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

pub(super) fn arrival_count(states: &States) -> usize {
    states.with_prefix(ledger_key(b'a', &[])).count()
}

/// Returns the receiver of each message that has not run, whether it is an arrival or in a queue.
pub(super) fn receivers(states: &States) -> impl Iterator<Item = Address> {
    let arrived =
        rows::<Arrival>(states, ledger_key(b'a', &[])).filter(|arrival| !arrival.credit.is_reply());
    arrived.map(|arrival| arrival.credit.payee).chain(messages(states).map(|(_, object, _)| object))
}

pub(super) fn messages(states: &States) -> impl Iterator<Item = (u64, Address, u64)> {
    rows(states, ledger_key(b'w', &[]))
}

fn expired(states: &States, now_us: u64) -> impl Iterator<Item = (u64, Address, u64)> {
    messages(states)
        .take_while(move |(time_us, _, _)| time_us.saturating_add(MESSAGE_LIFETIME_US) <= now_us)
}

fn rows<T: Canonical>(states: &States, prefix: Bytes) -> impl Iterator<Item = T> {
    states.with_prefix(prefix).filter_map(|(_, value)| decode(value))
}

pub(super) fn queued(states: &States, object: &Address, head: &Head) -> Option<Queued> {
    decode(states.get(&queued_key(object, head.track, head.time_us, head.call))?)
}

/// Returns the `Head` of each of an object's queued calls in key order, starting at the beginning
/// of `track` and continuing into later tracks.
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

pub(super) fn heads<'a>(states: &'a States, object: &'a Address) -> impl Iterator<Item = Head> {
    let first = calls_from(states, object, 0).next();
    std::iter::successors(first, |head| {
        calls_from(states, object, head.track.checked_add(1)?).next()
    })
}

pub(super) fn purse(
    registry: &Address,
    states: &States,
    object: &Address,
    head: &Head,
) -> Option<Purse> {
    (head.track > 0).then(|| Purse::of(registry, states, object, &head.behalf).for_follow_up())
}

/// Returns the earliest time at which a call is both due and affordable, or `None` if it needs a
/// refill of gas.
pub(super) fn ready_us(
    registry: &Address,
    states: &States,
    object: &Address,
    head: &Head,
) -> Option<u64> {
    // A call is on the wrong track if the address on whose behalf it runs has changed its role.
    // Treat such a call as ready even without gas, so that it gets a turn, in which it is moved to
    // the right track.
    match purse(registry, states, object, head).filter(|purse| !is_misplaced(head, purse)) {
        Some(purse) => Some(purse.ready_us(states)?.max(head.time_us)),
        None => Some(head.time_us),
    }
}

pub(super) fn is_misplaced(head: &Head, purse: &Purse) -> bool {
    head.track != track_of(purse.role)
}

/// Predicts which of an object's calls can run at `time_us`, and returns up to `limit` of their
/// numbers in the likely order. The sequencer uses this to put several of the object's calls into
/// one log entry.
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
        // If the first call of a track had to wait for its gas rate, the next call will have to as
        // well, so take only one.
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

pub(super) fn sleepers<'a>(
    states: &'a States,
    sponsor: &Address,
) -> impl Iterator<Item = Address> + use<'a> {
    rows(states, ledger_key(b'z', &[&sponsor.0]))
}

/// Returns the scheduled calls in an object's queue, soonest first. It uses the index of scheduled
/// calls, and so does not read the queued payments and messages, which strangers can add.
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

fn scheduled_row(states: &States, object: &Address, call: u64) -> Option<Bytes> {
    place(states, object, call).map(|place| queued_key(object, place.track, place.time_us, call))
}

pub(super) fn scheduled_us(states: &States, object: &Address, call: u64) -> Option<u64> {
    place(states, object, call).map(|place| place.time_us)
}

pub(super) fn scheduled_methods(states: &States, object: &Address) -> Vec<u32> {
    rows::<Place>(states, ledger_key(b's', &[&object.0])).map(|place| place.method).collect()
}

pub(super) fn counters(states: &States, object: &Address) -> Counters {
    states.get(&counters_key(object)).and_then(decode).unwrap_or_default()
}

pub(super) fn time_us(states: &States) -> u64 {
    states.get(&ledger_key(TIME_KEY, &[])).and_then(decode).unwrap_or(0)
}

pub(super) fn budget(states: &States) -> Budget {
    states.get(&ledger_key(b'f', &[])).and_then(decode).unwrap_or_default()
}

/// Returns the tasks that a sequencer should put into the log. A `Deliver` item comes first, if an
/// arrival is waiting or a message has expired. It is followed by the first calls of up to `limit`
/// objects whose turn has come by `until_us`, in the order of their turns.
pub(super) fn tasks(states: &States, until_us: u64, limit: usize) -> impl Iterator<Item = Task> {
    let task = |time_us, epoch| Task { time_us, due_us: time_us, item: Item::Deliver { epoch } };
    let deliver = |Arrival { epoch, time_us, .. }| task(time_us, epoch);
    // Every `Deliver` item removes expired messages. Epoch 0 makes it deliver no cut's arrivals.
    let expire = |(time_us, _, _)| task(time_us, Epoch(0));
    let delivery = rows(states, ledger_key(b'a', &[])).next().map(deliver);
    let delivery = delivery.or_else(|| expired(states, until_us).next().map(expire));
    // After a restart, the queues stay paused until the first log entry runs. Offer an empty
    // delivery as a task, so that the sequencer makes such an entry.
    let delivery = delivery.or_else(|| paused_us(states).map(|_| task(0, Epoch(0))));
    let turns = rows::<(u64, Address, u64)>(states, ledger_key(b't', &[]))
        .take_while(move |(time_us, ..)| *time_us <= until_us);
    let first_call = move |(time_us, object, call)| {
        let due_us = turn(states, &object).next.map_or(time_us, |(_, head)| head.time_us);
        Task { time_us, due_us, item: Item::Due { object, call } }
    };
    delivery.into_iter().chain(turns.take(limit).map(first_call))
}
