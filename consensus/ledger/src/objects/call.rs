//! One call of an object's method: its context, its reads and writes of
//! [entries](super::StateEntry), and the fuel that they cost.
//!
//! A program reaches the ledger only through a `Call`. The call buffers all changes, and the ledger
//! applies them only if the call succeeds. A call can read only what is identical on all replicas,
//! so equal logs produce equal states. A [query](super::LiveObjects::query) is a read-only call
//! that one replica runs outside the log.

use super::bill::{Bill, Expense};
use super::change_log::VOLATILE;
use super::failure::{out_of_fuel, read_only, refuse};
use super::queue::Request;
use super::size::Storage;
use super::state::{
    Bytes, Changes, FIRST_KEY_BYTE, MAX_KEY_BYTES, MAX_VALUE_BYTES, StateEntry, States, after_all,
    before_own, nearest,
};
use smt_consensus::budget::{ITEM_BYTES, ITEM_BYTES_MAX};
use smt_consensus::planted::{Bug, planted};
use smt_types::operation::{
    Failure, MAX_ANSWER_BYTES, MAX_FAILURE_BYTES, MAX_OPERATION_BYTES, Outcome, Outputs,
};
use smt_types::{Address, Amount, Digest, Seq};
use std::cmp::Ordering;
use std::fmt::Debug;
use std::ops::Bound;

pub(super) const MAX_LOG_BYTES: usize = 4 << 10;
pub(super) const MAX_EVENT_BYTES: usize = 64 << 10;

pub(super) const CALL_FUEL: u64 = 10_000;
pub(super) const READ_FUEL: u64 = 2_000;
pub(super) const WRITE_FUEL: u64 = 5_000;
/// The fuel for each byte that is copied, in addition to the base fuel.
pub(crate) const BYTE_FUEL: u64 = 2;

/// The fuel for each byte that replicas must store.
///
/// It is higher than `BYTE_FUEL`, so that a single call cannot use up several seconds of the
/// shard's byte budget. On a public network, a call runs out of fuel before it has used half a
/// second's worth. A separate limit on bytes would have the same effect, but it would surprise
/// programs that check only their remaining fuel.
pub(super) const STORED_BYTE_FUEL: u64 = 10;

const SKIP_FUEL: u64 = 16;

/// The maximum fuel that a call may have, regardless of how much its caller allows.
pub const MAX_FUEL: u64 = 10_000_000;

// If one call could exceed `ITEM_BYTES_MAX`, replicas would refuse an honest sequencer's entry.
const _: () = assert!(
    MAX_FUEL / STORED_BYTE_FUEL + (MAX_OPERATION_BYTES + MAX_ANSWER_BYTES) as u64 + ITEM_BYTES
        < ITEM_BYTES_MAX
);

/// The kind of refusal that a query gets if the method asks for its caller and the client has not
/// logged in.
pub const LOGIN_REQUIRED: &str = "login_required";

/// The caller, time and other circumstances of a call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Context {
    /// The object that is called.
    pub object: Address,
    /// The object's owner, or zeros for a built-in object.
    pub owner: Address,
    /// The caller. Depending on the kind of call, this is the signer of the operation, the payer of
    /// the payment, the sender of the message, or the calling object. In a scheduled call it is the
    /// object itself. In a query it is the logged-in key, or zeros.
    pub caller: Address,
    /// The address on whose behalf the call runs. This is normally the caller. For a scheduled call
    /// or a reply, it is the address that caused the call to be scheduled or the message to be
    /// sent.
    ///
    /// An object that sponsors gas limits how much each caller may use per second. If this call
    /// schedules further calls, their gas counts against the limit for this address. Programs
    /// cannot see the address.
    pub behalf: Address,
    /// The operation's number in the shard's log. A query sees the number of the newest operation.
    pub ordinal: u64,
    /// The time of the call's log entry, in microseconds since 1970. A query sees the replica's
    /// time.
    pub time_us: u64,
    /// When the operation expires, microseconds since 1970. 0 if no operation has made the call.
    pub expires_us: u64,
    /// The seed of the program's random numbers. It differs for each call, and is zero in a query.
    /// The sequencer can choose among many seeds, so a lottery must not rely on the seed.
    pub seed: Digest,
    /// The money that has come with the message or reply. The object's balance includes it.
    pub amount: Amount,
    /// The fee of each payment.
    pub fee: Amount,
    /// Hash of the program that runs. Zeros for built-in objects.
    pub program: Digest,
    /// The registry of the shard.
    pub registry: Address,
}

impl Context {
    /// Returns the latest time at which the call could have run, in microseconds since 1970. For an
    /// operation, this is just before its expiry. So unlike `time_us`, the result is the same when
    /// a gateway simulates the operation and when the log runs it.
    pub(super) fn deadline_us(&self) -> u64 {
        self.expires_us.saturating_sub(1).max(self.time_us)
    }
}

/// The key ranges that a call has read, each as its first and last key.
pub(crate) type Reads = Vec<(Vec<u8>, Vec<u8>)>;

pub(super) trait Shard: Debug + Send + Sync {
    fn offers(&self, program: &Digest, method: u32) -> bool;

    fn takes_replies(&self, program: &Digest, method: u32) -> bool;

    fn storage(&self) -> Storage;

    fn call(&self, call: Call, method: u32, arguments: &[u8]) -> Called;

    fn init(&self, call: Call, arguments: &[u8]) -> Called;
}

/// One call: its context, its fuel, and the state of its object.
#[derive(Debug, Default)]
pub struct Call {
    /// The caller, time and other circumstances of the call.
    pub context: Context,
    pub(super) is_query: bool,
    /// The object's address, which is the prefix of all keys of its state.
    pub(super) base: Vec<u8>,
    pub(super) states: States,
    /// The shard through which this call reaches other objects, or `None` during an upgrade.
    pub(super) objects: Option<Box<dyn Shard>>,
    /// The call stack: the objects whose calls are waiting for this one to return.
    pub(super) chain: Vec<Address>,
    /// The uncommitted changes of this call and of the calls in `chain`.
    pub(super) changes: Changes,
    /// The changes to objects' queues, such as scheduling a call, that the ledger makes if this
    /// call succeeds.
    pub(super) requests: Vec<(Address, Request)>,
    pub(super) reads: Reads,
    /// Whether the program has asked for its caller, so that its answer can depend on the caller.
    pub(super) has_read_caller: bool,
    pub(super) fuel: u64,
    pub(super) bill: Bill,
    /// Whether the object is removed if this call succeeds.
    pub(super) is_last: bool,
    /// The recipient of the call's latest payment or message. The second element is the number of
    /// that message, if the ledger has recorded it as awaiting a reply (`pending.rs`).
    pub(super) latest: Option<(Address, Option<Seq>)>,
    /// The money that goes to the caller with the answer.
    pub(super) refund: Amount,
    pub(super) outputs: Outputs,
}

pub(crate) struct Called {
    pub(crate) outcome: Outcome,
    pub(crate) changes: Changes,
    pub(crate) reads: Reads,
    /// Whether the program has asked for its caller. Nested calls do not count, because their
    /// caller is the calling object.
    pub(super) has_read_caller: bool,
    /// The fuel that the call has used. It is at least [`CALL_FUEL`], even if the call failed early
    /// or was given less.
    pub(crate) fuel: u64,
    pub(super) bill: Bill,
    pub(crate) outputs: Outputs,
    pub(super) requests: Vec<(Address, Request)>,
    pub(super) refund: Amount,
}

impl Called {
    /// Turns a finished call into a failed one. Its effects are dropped, but its fuel stays spent
    /// and its debug log is kept.
    pub(super) fn fail(self, failure: Failure) -> Called {
        let outputs = Outputs { log: self.outputs.log, ..Outputs::default() };
        Called {
            reads: self.reads,
            fuel: self.fuel,
            bill: self.bill,
            outputs,
            ..Called::failed(failure)
        }
    }

    pub(super) fn budget_fuel(&self) -> u64 {
        self.bill.budget_fuel(self.fuel)
    }

    /// Returns the result of an operation that failed before its program was called.
    pub(crate) fn failed(failure: Failure) -> Called {
        let (changes, reads, outputs) = (Changes::new(), Reads::new(), Outputs::default());
        Called {
            outcome: Err(failure),
            changes,
            reads,
            has_read_caller: false,
            fuel: CALL_FUEL,
            bill: Bill::default(),
            outputs,
            requests: Vec::new(),
            refund: Amount::ZERO,
        }
    }
}

fn bad_key() -> Failure {
    refuse(
        "bad_key",
        format!("a key has 1 to {MAX_KEY_BYTES} bytes and does not begin with U+0000 or U+0001"),
    )
}

impl Call {
    pub(crate) fn new(context: Context, states: &States, fuel: u64) -> Call {
        Call {
            context,
            base: context.object.0.to_vec(),
            states: states.clone(),
            fuel,
            ..Call::default()
        }
    }

    /// Ends a call that started with `fuel`, and drops its effects if it has failed.
    pub(super) fn finish(self, fuel: u64, answer: Outcome) -> Called {
        let outcome = answer.and_then(|answer| match answer.len() {
            0..=MAX_ANSWER_BYTES => Ok(answer),
            bytes => Err(refuse("answer_too_long", format!("the answer has {bytes} bytes"))),
        });
        let Call {
            mut changes,
            reads,
            has_read_caller,
            fuel: left,
            bill,
            mut outputs,
            states,
            requests,
            refund,
            ..
        } = self;
        let fuel = fuel.saturating_sub(left).max(CALL_FUEL);
        match outcome {
            Ok(answer) => {
                changes.retain(|key, value| states.get(key) != value.as_deref());
                Called {
                    outcome: Ok(answer),
                    changes,
                    reads,
                    has_read_caller,
                    fuel,
                    bill,
                    outputs,
                    requests,
                    refund,
                }
            }
            Err(mut failure) => {
                truncate(&mut failure.kind, MAX_FAILURE_BYTES / 4);
                truncate(&mut failure.text, MAX_FAILURE_BYTES);
                outputs.events.clear();
                outputs.calls.clear();
                outputs.awaited.clear();
                outputs.sent.retain(|_| planted(Bug::PayDespiteFailure));
                Called { reads, has_read_caller, fuel, bill, outputs, ..Called::failed(failure) }
            }
        }
    }

    pub(crate) fn states(&self) -> &States {
        &self.states
    }

    /// Returns the fuel that is left.
    #[must_use]
    pub fn fuel(&self) -> u64 {
        self.fuel
    }

    pub(crate) fn set_fuel(&mut self, fuel: u64) {
        self.fuel = fuel;
    }

    pub(super) fn spend(
        &mut self,
        expense: Expense,
        price: u64,
        bytes: usize,
    ) -> Result<(), Failure> {
        self.charge(Some(expense), price, bytes, BYTE_FUEL)
    }

    pub(super) fn store(
        &mut self,
        expense: Expense,
        price: u64,
        bytes: usize,
    ) -> Result<(), Failure> {
        self.charge(Some(expense), price, bytes, STORED_BYTE_FUEL)
    }

    pub(super) fn pay(&mut self, price: u64, bytes: usize) -> Result<(), Failure> {
        self.charge(None, price, bytes, BYTE_FUEL)
    }

    fn charge(
        &mut self,
        new: Option<Expense>,
        price: u64,
        bytes: usize,
        byte_fuel: u64,
    ) -> Result<(), Failure> {
        let fuel = u64::try_from(bytes)
            .unwrap_or(u64::MAX)
            .saturating_mul(byte_fuel)
            .saturating_add(price);
        let left = self.bill.charge(new, fuel, self.fuel);
        self.fuel = left.unwrap_or_default();
        left.map(|_| ()).ok_or_else(out_of_fuel)
    }

    /// Returns the caller, and records that the program has asked for it. Fails in a query without
    /// a login, which has no caller.
    pub(super) fn caller(&mut self) -> Result<Address, Failure> {
        self.has_read_caller = true;
        if self.is_query && self.context.caller == Address::default() {
            return Err(refuse(
                LOGIN_REQUIRED,
                "this method asks who calls it: log in with a key first",
            ));
        }
        Ok(self.context.caller)
    }

    /// Returns the seed that the program sees. It is hashed with the object's address, so that the
    /// program cannot derive the seeds of the objects that it calls.
    pub(super) fn seed(&self) -> Digest {
        let Context { seed, object, .. } = self.context;
        if self.is_query {
            seed
        } else {
            smt_types::hash::hash_of(smt_types::Domain::OperationSeed, &(seed, object))
        }
    }

    /// Returns the context, for a program that asks for the time or the ordinal.
    ///
    /// A watched query is normally run again only when a key that it has read changes. But the time
    /// and the ordinal change even if nothing is written. So the marker `VOLATILE` is added to the
    /// query's reads, which signals that its result can change at any time.
    pub(super) fn volatile_context(&mut self) -> &Context {
        if self.is_query && self.reads.last() != Some(&VOLATILE) {
            self.reads.push(VOLATILE);
        }
        &self.context
    }

    fn full_key(&self, key: &[u8]) -> Result<Vec<u8>, Failure> {
        let is_good =
            key.len() <= MAX_KEY_BYTES && key.first().is_some_and(|first| *first >= FIRST_KEY_BYTE);
        if is_good { Ok([&self.base, key].concat()) } else { Err(bad_key()) }
    }

    /// Returns the value at a full key, including the uncommitted changes. Charges no fuel.
    pub(super) fn get(&self, full: &[u8]) -> Option<&[u8]> {
        self.changes.get(full).map_or_else(|| self.states.get(full), Option::as_deref)
    }

    /// Reads the value at a key of the object's state.
    ///
    /// # Errors
    /// Fails if the key is not valid for a program, or if the fuel runs out.
    pub fn read(&mut self, key: &[u8]) -> Result<Option<Vec<u8>>, Failure> {
        let full = self.full_key(key)?;
        self.spend(Expense::Read, READ_FUEL, key.len())?;
        let value = self.get(&full).map(<[u8]>::to_vec);
        self.reads.push((full.clone(), full));
        self.pay(0, value.as_ref().map_or(0, |value| value.len()))?;
        Ok(value)
    }

    /// Returns the first entry after `key` that shares its first `prefix` bytes with `key`. An
    /// empty `key` starts the search at the beginning of the object's state.
    ///
    /// # Errors
    /// Fails if the key is not valid for a program, or if the fuel runs out.
    pub fn next(&mut self, key: &[u8], prefix: usize) -> Result<Option<StateEntry>, Failure> {
        let first = if key.is_empty() { before_own(&self.base) } else { self.full_key(key)? };
        let prefix = self.begin_search(key, prefix)?;
        let changes =
            self.changes.range::<[u8], _>((Bound::Excluded(&first[..]), Bound::Unbounded));
        let (found, skipped) = nearest(self.states.after(&first), changes, Ordering::Less, |key| {
            key.starts_with(&prefix)
        });
        // The result depends on the whole range that was searched, so record that range as read.
        self.reads.push((
            first,
            found.as_ref().map_or_else(|| after_all(&prefix), |(key, _)| key.clone()),
        ));
        self.end_search(found, skipped)
    }

    /// Returns the last entry before `key` that shares its first `prefix` bytes with `key`. An
    /// empty `key` starts the search at the end of the object's state.
    ///
    /// # Errors
    /// Fails if the key is not valid for a program, or if the fuel runs out.
    pub fn previous(&mut self, key: &[u8], prefix: usize) -> Result<Option<StateEntry>, Failure> {
        let last = if key.is_empty() { after_all(&self.base) } else { self.full_key(key)? };
        // An upgrade keeps copies of the old state under keys that sort before the program's own
        // keys. The program must not see these copies, so the search ends at `FIRST_KEY_BYTE`.
        let first =
            self.begin_search(key, prefix)?.max([&self.base[..], &[FIRST_KEY_BYTE]].concat());
        let changes =
            self.changes.range::<[u8], _>((Bound::Unbounded, Bound::Excluded(&last[..]))).rev();
        let (found, skipped) =
            nearest(self.states.before(&last), changes, Ordering::Greater, |key| *key >= *first);
        self.reads.push((found.as_ref().map_or(first, |(key, _)| key.clone()), last));
        self.end_search(found, skipped)
    }

    fn begin_search(&mut self, key: &[u8], prefix: usize) -> Result<Vec<u8>, Failure> {
        let prefix = [&self.base, key.get(..prefix).ok_or_else(bad_key)?].concat();
        self.spend(Expense::Read, READ_FUEL, 0)?;
        Ok(prefix)
    }

    fn end_search(
        &mut self,
        found: Option<StateEntry>,
        skipped: u64,
    ) -> Result<Option<StateEntry>, Failure> {
        let found = found.map(|(mut full, value)| (full.split_off(self.base.len()), value));
        let bytes = found.as_ref().map_or(0, |(key, value)| key.len().saturating_add(value.len()));
        self.pay(SKIP_FUEL.saturating_mul(skipped), bytes)?;
        Ok(found)
    }

    /// Sets the value at a key, or removes it if `value` is `None`.
    ///
    /// # Errors
    /// Fails if the call is a query, the key is not valid for a program, the value is too long, or
    /// the fuel runs out.
    pub fn write(&mut self, key: &[u8], value: Option<&[u8]>) -> Result<(), Failure> {
        if self.is_query {
            return Err(read_only());
        }
        let full = self.full_key(key)?;
        let bytes = value.map_or(0, <[u8]>::len);
        if bytes > MAX_VALUE_BYTES {
            return Err(refuse(
                "too_long",
                format!("the value has {bytes} bytes; at most {MAX_VALUE_BYTES} are allowed"),
            ));
        }
        self.store(Expense::Write, WRITE_FUEL, key.len().saturating_add(bytes))?;
        if self.get(&full) != value {
            self.changes.insert(full.into(), value.map(Bytes::from));
        }
        Ok(())
    }

    /// Sends an event to the clients that watch the object. The events of a failed call are
    /// dropped.
    ///
    /// # Errors
    /// Fails if the call's events become too long, or if the fuel runs out.
    pub fn emit(&mut self, name: String, event: Vec<u8>) -> Result<(), Failure> {
        self.store(Expense::Effect, WRITE_FUEL, name.len().saturating_add(event.len()))?;
        self.add_outputs(Outputs {
            events: vec![(self.context.object, name, event)],
            ..Outputs::default()
        })
    }

    /// Appends events, log lines, nested calls and payments to this call's outputs.
    pub(super) fn add_outputs(&mut self, outputs: Outputs) -> Result<(), Failure> {
        self.outputs.log.push_str(&outputs.log);
        truncate(&mut self.outputs.log, MAX_LOG_BYTES);
        self.outputs.sent.extend(outputs.sent);
        self.outputs.awaited.extend(outputs.awaited);
        for call in outputs.calls {
            if self.outputs.calls.iter().all(|earlier| earlier.object != call.object) {
                self.outputs.calls.push(call);
            }
        }
        self.outputs.events.extend(outputs.events);
        let bytes = self
            .outputs
            .events
            .iter()
            .map(|(_, name, event)| name.len().saturating_add(event.len()));
        if bytes.sum::<usize>() > MAX_EVENT_BYTES {
            return Err(refuse(
                "too_long",
                format!("the events of a call have at most {MAX_EVENT_BYTES} bytes"),
            ));
        }
        Ok(())
    }

    /// Appends a human-readable line to the call's debug log, which is truncated at its size limit.
    /// This function charges no fuel, so its caller must. The log's bytes cost gas, so the line
    /// must be the same on all replicas.
    pub(super) fn note(&mut self, line: &str) {
        self.outputs.log.push_str(line);
        self.outputs.log.push('\n');
        truncate(&mut self.outputs.log, MAX_LOG_BYTES);
    }
}

fn truncate(text: &mut String, max: usize) {
    text.truncate(text.floor_char_boundary(max));
}
