//! One call of a method: its context, its reads and writes, and the fuel that they cost.
//!
//! A call can read only what is identical on all replicas, so equal logs produce equal states.

use super::bill::{Bill, Expense};
use super::failure::{out_of_fuel, read_only, refuse};
use super::journal::VOLATILE;
use super::queue::Request;
use super::state::{
    Bytes, Changes, FIRST_KEY_BYTE, MAX_KEY_BYTES, MAX_VALUE_BYTES, StateEntry, States, before_own,
    behind_all, nearest,
};
use smt_consensus::planted::{Bug, planted};
use smt_types::operation::{Failure, MAX_ANSWER_BYTES, MAX_FAILURE_BYTES, Notes, Outcome};
use smt_types::{Address, Amount, Digest, Seq};
use std::cmp::Ordering;
use std::fmt::Debug;
use std::ops::Bound;

/// Most bytes of a call's log, and of all its events.
pub(super) const MAX_LOG_BYTES: usize = 4 << 10;
pub(super) const MAX_EVENT_BYTES: usize = 64 << 10;

/// Fuel of a call, of reading an entry, and of changing one. Each byte that is moved costs
/// [`BYTE_FUEL`] besides.
pub(super) const CALL_FUEL: u64 = 10_000;
pub(super) const READ_FUEL: u64 = 2_000;
pub(super) const WRITE_FUEL: u64 = 5_000;
pub(crate) const BYTE_FUEL: u64 = 2;

/// Fuel of a byte that replicas store. It keeps what one call takes from a public shard's bucket of
/// bytes below half a second's worth.
pub(super) const STORED_BYTE_FUEL: u64 = 10;

/// Fuel of passing over an entry that the call has removed.
const SKIP_FUEL: u64 = 16;

/// Most fuel that a call may have. The ledger runs no call for longer, whatever its caller allows.
pub const MAX_FUEL: u64 = 10_000_000;

/// The refusal of a query that asks for its caller, and has none.
pub const LOGIN_REQUIRED: &str = "login_required";

/// Who calls, and when. The same on all replicas.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Context {
    /// The object.
    pub object: Address,
    /// Who has created it. Zeros for built-in objects.
    pub owner: Address,
    /// Who has signed the operation, paid, sent the message, or called from another object. In a
    /// scheduled call, the object. In a query, who has logged in, or zeros.
    pub caller: Address,
    /// On whose behalf the call runs: the caller, or for a scheduled call or a reply whoever has
    /// caused it. What the call schedules counts against the rate of this address. No program sees
    /// it.
    pub behalf: Address,
    /// The operation's number in the log of the shard. In a query, that of the newest one.
    pub ordinal: u64,
    /// Time of its entry, microseconds since 1970. In a query, the time of the replica.
    pub time_us: u64,
    /// When the operation expires, microseconds since 1970. 0 if no operation has made the call.
    pub expires_us: u64,
    /// 32 bytes that differ for each call. The sequencer can choose among many: no lottery may rest
    /// on them. Zeros in a query.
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
    /// The latest time at which the call could have run, microseconds since 1970. It is the same in
    /// a gateway's trial and in the log.
    pub(super) fn deadline_us(&self) -> u64 {
        self.expires_us.saturating_sub(1).max(self.time_us)
    }
}

/// Ranges of keys, first and last, that a call has read.
pub(crate) type Reads = Vec<(Vec<u8>, Vec<u8>)>;

/// What a call needs from the shard in which it runs. Calls nest: the shard runs a program, which
/// calls another object of the shard.
pub(super) trait Shard: Debug + Send + Sync {
    /// Whether a program lets others call this method.
    fn offers(&self, program: &Digest, method: u32) -> bool;

    /// Whether this method of a program takes replies.
    fn takes_replies(&self, program: &Digest, method: u32) -> bool;

    /// Calls a method that others may call, of the object in the call's context.
    fn call(&self, call: Call, method: u32, arguments: &[u8]) -> Called;

    /// Calls `init` of that object, which the operation has just created.
    fn init(&self, call: Call, arguments: &[u8]) -> Called;
}

/// One call: its context, its fuel, and the state of its object.
#[derive(Debug, Default)]
pub struct Call {
    /// Who calls, and when.
    pub context: Context,
    pub(super) is_query: bool,
    /// What the keys of the state begin with: the object.
    pub(super) base: Vec<u8>,
    pub(super) states: States,
    /// The objects that it may call. `None` in an upgrade.
    pub(super) objects: Option<Box<dyn Shard>>,
    /// The objects whose calls wait for this one.
    pub(super) chain: Vec<Address>,
    /// Its own changes, and those of the chain.
    pub(super) changes: Changes,
    pub(super) requests: Vec<(Address, Request)>,
    pub(super) reads: Reads,
    pub(super) has_read_caller: bool,
    pub(super) fuel: u64,
    pub(super) bill: Bill,
    /// The object ends with this call, if that succeeds.
    pub(super) is_last: bool,
    /// The payee of its latest payment or message, and the number of the pending row if that has
    /// one.
    pub(super) latest: Option<(Address, Option<Seq>)>,
    /// Money that goes to the caller with the answer. Only the registry gives any.
    pub(super) refund: Amount,
    pub(super) notes: Notes,
}

/// What a call has done.
pub(crate) struct Called {
    pub(crate) outcome: Outcome,
    /// None if it has failed.
    pub(crate) changes: Changes,
    pub(crate) reads: Reads,
    /// Whether the program has asked who calls. The objects that it calls in turn do not count:
    /// they see only its address.
    pub(super) has_read_caller: bool,
    /// Fuel it has used: at least [`CALL_FUEL`], however early it has failed and however little it
    /// has brought.
    pub(crate) fuel: u64,
    pub(super) bill: Bill,
    pub(crate) notes: Notes,
    /// None if it has failed.
    pub(super) requests: Vec<(Address, Request)>,
    pub(super) refund: Amount,
}

impl Called {
    /// The same call as one that has failed after all. Its fuel is used, and only its log remains.
    pub(super) fn fail(self, failure: Failure) -> Called {
        let notes = Notes { log: self.notes.log, ..Notes::default() };
        Called {
            reads: self.reads,
            fuel: self.fuel,
            bill: self.bill,
            notes,
            ..Called::failed(failure)
        }
    }

    /// The fuel that it takes from the shard's budget.
    pub(super) fn budget_fuel(&self) -> u64 {
        self.bill.budget_fuel(self.fuel)
    }

    /// An operation that has failed before its program was called.
    pub(crate) fn failed(failure: Failure) -> Called {
        let (changes, reads, notes) = (Changes::new(), Reads::new(), Notes::default());
        Called {
            outcome: Err(failure),
            changes,
            reads,
            has_read_caller: false,
            fuel: CALL_FUEL,
            bill: Bill::default(),
            notes,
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
    /// A call by an operation.
    pub(crate) fn new(context: Context, states: &States, fuel: u64) -> Call {
        Call {
            context,
            base: context.object.0.to_vec(),
            states: states.clone(),
            fuel,
            ..Call::default()
        }
    }

    /// Ends a call that began with `fuel`. If it has failed, its changes, events and payments are
    /// dropped.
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
            mut notes,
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
                    notes,
                    requests,
                    refund,
                }
            }
            Err(mut failure) => {
                truncate(&mut failure.kind, MAX_FAILURE_BYTES / 4);
                truncate(&mut failure.text, MAX_FAILURE_BYTES);
                notes.events.clear();
                notes.calls.clear();
                notes.sent.retain(|_| planted(Bug::PayDespiteFailure));
                Called { reads, has_read_caller, fuel, bill, notes, ..Called::failed(failure) }
            }
        }
    }

    /// The state that the call began with.
    pub(crate) fn states(&self) -> &States {
        &self.states
    }

    /// What is left.
    #[must_use]
    pub fn fuel(&self) -> u64 {
        self.fuel
    }

    pub(crate) fn set_fuel(&mut self, fuel: u64) {
        self.fuel = fuel;
    }

    /// Begins a step: takes `price`, and the price of `bytes` that are moved.
    pub(super) fn spend(
        &mut self,
        expense: Expense,
        price: u64,
        bytes: usize,
    ) -> Result<(), Failure> {
        self.charge(Some(expense), price, bytes, BYTE_FUEL)
    }

    /// The same for `bytes` that are stored.
    pub(super) fn store(
        &mut self,
        expense: Expense,
        price: u64,
        bytes: usize,
    ) -> Result<(), Failure> {
        self.charge(Some(expense), price, bytes, STORED_BYTE_FUEL)
    }

    /// Takes more for the step that has begun last.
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

    /// Who calls. A query without a login has no caller, and ends here.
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

    /// The seed that the program sees. It cannot derive from it the seeds of the objects that it
    /// calls.
    pub(super) fn seed(&self) -> Digest {
        let Context { seed, object, .. } = self.context;
        if self.is_query {
            seed
        } else {
            smt_types::hash::hash_of(smt_types::Domain::OperationSeed, &(seed, object))
        }
    }

    /// The context, for its time or ordinal. Those change without a write, and with them the answer
    /// of a query.
    pub(super) fn moment(&mut self) -> &Context {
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

    pub(super) fn get(&self, full: &[u8]) -> Option<&[u8]> {
        self.changes.get(full).map_or_else(|| self.states.get(full), Option::as_deref)
    }

    /// The value at a key of the object's state.
    ///
    /// # Errors
    /// A key that no program can have; out of fuel.
    pub fn read(&mut self, key: &[u8]) -> Result<Option<Vec<u8>>, Failure> {
        let full = self.full_key(key)?;
        self.spend(Expense::Read, READ_FUEL, key.len())?;
        let value = self.get(&full).map(<[u8]>::to_vec);
        self.reads.push((full.clone(), full));
        self.pay(0, value.as_ref().map_or(0, |value| value.len()))?;
        Ok(value)
    }

    /// The first entry of the object's state behind `key` whose key begins with the same `prefix`
    /// bytes. An empty key is before all others.
    ///
    /// # Errors
    /// A key that no program can have; out of fuel.
    pub fn next(&mut self, key: &[u8], prefix: usize) -> Result<Option<StateEntry>, Failure> {
        let first = if key.is_empty() { before_own(&self.base) } else { self.full_key(key)? };
        let prefix = self.begin_search(key, prefix)?;
        let changes =
            self.changes.range::<[u8], _>((Bound::Excluded(&first[..]), Bound::Unbounded));
        let (found, skipped) =
            nearest(self.states.behind(&first), changes, Ordering::Less, |key| {
                key.starts_with(&prefix)
            });
        self.reads.push((
            first,
            found.as_ref().map_or_else(|| behind_all(&prefix), |(key, _)| key.clone()),
        ));
        self.end_search(found, skipped)
    }

    /// The last entry before `key` whose key begins with the same `prefix` bytes. An empty key is
    /// behind all others.
    ///
    /// # Errors
    /// A key that no program can have; out of fuel.
    pub fn previous(&mut self, key: &[u8], prefix: usize) -> Result<Option<StateEntry>, Failure> {
        let last = if key.is_empty() { behind_all(&self.base) } else { self.full_key(key)? };
        // The state that an upgrade has saved lies before the program's own keys.
        let first =
            self.begin_search(key, prefix)?.max([&self.base[..], &[FIRST_KEY_BYTE]].concat());
        let changes =
            self.changes.range::<[u8], _>((Bound::Unbounded, Bound::Excluded(&last[..]))).rev();
        let (found, skipped) =
            nearest(self.states.before(&last), changes, Ordering::Greater, |key| *key >= *first);
        self.reads.push((found.as_ref().map_or(first, |(key, _)| key.clone()), last));
        self.end_search(found, skipped)
    }

    /// Pays for a search, and returns its full prefix.
    fn begin_search(&mut self, key: &[u8], prefix: usize) -> Result<Vec<u8>, Failure> {
        let prefix = [&self.base, key.get(..prefix).ok_or_else(bad_key)?].concat();
        self.spend(Expense::Read, READ_FUEL, 0)?;
        Ok(prefix)
    }

    /// Pays for what a search has passed and found, and returns the entry as the program sees it.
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

    /// Sets the value at a key, or removes it.
    ///
    /// # Errors
    /// A key that no program can have, too long a value, or out of fuel. A query may not write.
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

    /// Sends an event to the clients that watch the object. Events of a call that fails are
    /// dropped.
    ///
    /// # Errors
    /// Too long, or out of fuel.
    pub fn emit(&mut self, name: String, event: Vec<u8>) -> Result<(), Failure> {
        self.store(Expense::Effect, WRITE_FUEL, name.len().saturating_add(event.len()))?;
        self.add_notes(Notes {
            events: vec![(self.context.object, name, event)],
            ..Notes::default()
        })
    }

    /// Adds events, lines, calls and payments to those so far.
    pub(super) fn add_notes(&mut self, notes: Notes) -> Result<(), Failure> {
        self.notes.log.push_str(&notes.log);
        truncate(&mut self.notes.log, MAX_LOG_BYTES);
        self.notes.sent.extend(notes.sent);
        for call in notes.calls {
            if self.notes.calls.iter().all(|earlier| earlier.object != call.object) {
                self.notes.calls.push(call);
            }
        }
        self.notes.events.extend(notes.events);
        let bytes =
            self.notes.events.iter().map(|(_, name, event)| name.len().saturating_add(event.len()));
        if bytes.sum::<usize>() > MAX_EVENT_BYTES {
            return Err(refuse(
                "too_long",
                format!("the events of a call have at most {MAX_EVENT_BYTES} bytes"),
            ));
        }
        Ok(())
    }

    /// Adds a line for people to the call's log. What is too long is cut off. The caller pays for
    /// it.
    pub(super) fn note(&mut self, line: &str) {
        self.notes.log.push_str(line);
        self.notes.log.push('\n');
        truncate(&mut self.notes.log, MAX_LOG_BYTES);
    }
}

fn truncate(text: &mut String, max: usize) {
    text.truncate(text.floor_char_boundary(max));
}
