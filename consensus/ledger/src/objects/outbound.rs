//! The effects of a call outside its object: payments, messages, calls to other objects, and scheduled calls.
//!
//! They take effect only if the operation succeeds. Programs can read the error texts in this file, so those are part of the network's rules.

use super::bill::Expense;
use super::call::{Call, Called, Context, READ_FUEL, Shard, WRITE_FUEL};
use super::failure::{out_of_fuel, read_only, refuse};
use super::queue::{Counters, Queued, Request, Source, counters_key};
use super::state::decode;
use smt_types::credit::Content;
use smt_types::operation::{Cause, Failure, Outcome};
use smt_types::payment::check_form;
use smt_types::{Address, Amount, Bounded, Canonical, Domain, hash};

/// Fuel of a payment, a message or a scheduled call.
pub(super) const SEND_FUEL: u64 = 25_000;

/// Most objects in a chain of calls.
pub(super) const CHAIN_MAX: usize = 8;

/// The refusal of a longer chain. It ends the whole operation, as a lack of fuel does: the first caller chooses how long the chain is, and
/// must not choose which calls of another program fail.
const TOO_DEEP: &str = "too_deep";

/// Fuel of calling another object, for each entry that the operation has changed so far. That call copies and checks them all.
pub(super) const CHANGE_FUEL: u64 = 400;

/// Most scheduled calls that wait at one object.
pub(super) const SCHEDULED_MAX: u32 = 10_000;

/// An object sends one message in so many microseconds in the long run, and `MESSAGE_BURST` at once. Creating an object counts as one.
pub(super) const MESSAGE_US: u64 = 10_000;
pub(super) const MESSAGE_BURST: u64 = 1_000;

impl Call {
    /// The shard's objects. An upgrade has no outbound effects, because it must be possible to undo it.
    pub(super) fn objects(&self) -> Result<&dyn Shard, Failure> {
        self.objects.as_deref().ok_or_else(|| refuse("in_upgrade", "`upgrade` cannot pay, send, call or schedule"))
    }

    pub(super) fn counters(&self) -> Counters {
        self.counters_of(&self.context.object)
    }

    fn counters_of(&self, object: &Address) -> Counters {
        self.get(&counters_key(object)).and_then(decode).unwrap_or_default()
    }

    fn set_counters(&mut self, counters: Counters) {
        self.changes.insert(counters_key(&self.context.object), Some(counters.to_bytes().into()));
    }

    /// Checks that this call may act, and takes the fuel.
    pub(super) fn act(&mut self, price: u64, bytes: usize) -> Result<(), Failure> {
        self.objects()?;
        if self.is_query { Err(read_only()) } else { self.store(Expense::Effect, price, bytes) }
    }

    /// The object's counters, as a program reads them.
    fn read_counters(&mut self) -> Result<Counters, Failure> {
        self.spend(Expense::Read, READ_FUEL, 0)?;
        let key = counters_key(&self.context.object);
        self.reads.push((key.to_vec(), key.to_vec()));
        Ok(self.counters())
    }

    /// What the object can spend.
    pub(super) fn balance(&mut self) -> Result<Amount, Failure> {
        Ok(self.read_counters()?.balance)
    }

    /// How many of its messages have come back without having run.
    pub(super) fn undelivered(&mut self) -> Result<u64, Failure> {
        Ok(self.read_counters()?.undelivered)
    }

    /// Pays the amount and the fee from the object's balance. An amount of 0 does nothing.
    pub(super) fn transfer(&mut self, payee: Address, amount: Amount, memo: Vec<u8>) -> Result<(), Failure> {
        self.act(SEND_FUEL, memo.len())?;
        if amount == Amount::ZERO {
            return Ok(());
        }
        let checked = check_form(&self.context.object, &payee, amount, memo.len());
        checked.map_err(|error| refuse("bad_payment", error.to_string()))?;
        self.send(payee, amount, Content::Memo(Bounded::truncated(memo)))
    }

    /// Returns a part of the payment that this call receives. Like any return it costs no fee, and cannot be refused.
    pub(super) fn give_back(&mut self, amount: Amount, memo: &str) -> Result<(), Failure> {
        self.act(SEND_FUEL, memo.len())?;
        if amount == Amount::ZERO {
            return Ok(());
        }
        self.send(self.context.caller, amount, Content::Returned(Bounded::truncated(memo.into())))
    }

    /// Sends a message to an object of any shard.
    pub(super) fn message(&mut self, to: Address, method: u32, arguments: Vec<u8>) -> Result<(), Failure> {
        self.act(SEND_FUEL, arguments.len())?;
        if !to.is_object() {
            return Err(refuse("unknown_object", "only objects get messages, and this is the address of a key"));
        }
        let arguments = Bounded::new(arguments).map_err(|_| refuse("too_long", "a message has at most 1 KiB"))?;
        self.count_message(self.context.object)?;
        self.send(to, Amount::ZERO, Content::Message(method, arguments))
    }

    /// Counts a message or a creation against an object's rate. Returns a number that is higher each time.
    pub(super) fn count_message(&mut self, object: Address) -> Result<u64, Failure> {
        let (now, mut counters) = (self.context.time_us, self.counters_of(&object));
        counters.messages_us = counters.messages_us.max(now).saturating_add(MESSAGE_US);
        if counters.messages_us.saturating_sub(now) / MESSAGE_US > MESSAGE_BURST {
            let text =
                "an object sends at most 1,000 messages at once, and 100 a second. Creating an object counts as one";
            return Err(refuse("busy", text));
        }
        self.changes.insert(counters_key(&object), Some(counters.to_bytes().into()));
        Ok(counters.messages_us)
    }

    pub(super) fn send(&mut self, payee: Address, amount: Amount, content: Content) -> Result<(), Failure> {
        let (mut counters, fee) = (self.counters(), self.context.fee);
        let Some(credit) = counters.send(self.context.object, payee, amount, content, fee) else {
            let text = format!("the object has {} and cannot pay {amount} and the fee of {fee}", counters.balance);
            return Err(refuse("insufficient_funds", text));
        };
        self.set_counters(counters);
        self.notes.sent.push(credit);
        Ok(())
    }

    /// Schedules a call of the object's own. Returns its number.
    pub(super) fn schedule(
        &mut self,
        time_us: u64,
        every_us: u64,
        method: u32,
        arguments: Vec<u8>,
    ) -> Result<u64, Failure> {
        self.act(SEND_FUEL, arguments.len())?;
        // Fail now, because no client is waiting when the scheduled call runs.
        if !self.objects()?.offers(&self.context.program, method) {
            return Err(refuse("bad_schedule", format!("the program has no mutator {method} to schedule")));
        }
        let mut counters = self.counters();
        if counters.scheduled >= SCHEDULED_MAX {
            return Err(refuse("too_many_calls", format!("at most {SCHEDULED_MAX} scheduled calls wait at an object")));
        }
        counters.scheduled = counters.scheduled.saturating_add(1);
        let (call, time_us) = (counters.next_call(), time_us.max(self.context.time_us));
        self.set_counters(counters);
        let queued = Queued { time_us, call, source: Source::Schedule { method, arguments, every_us, failures: 0 } };
        self.requests.push((self.context.object, Request::Schedule(queued)));
        Ok(call)
    }

    /// Cancels a scheduled call, if it still waits.
    pub(super) fn cancel(&mut self, call: u64) -> Result<(), Failure> {
        self.act(WRITE_FUEL.saturating_mul(2), 0)?;
        self.requests.push((self.context.object, Request::Cancel(call)));
        Ok(())
    }

    /// Calls another object of the shard with the fuel that is left. If that call fails, it has changed nothing and this one goes on.
    ///
    /// # Errors
    /// What ends this call too: no fuel is left, or the chain is too long.
    pub(super) fn invoke(&mut self, object: Address, method: u32, arguments: &[u8]) -> Result<Outcome, Failure> {
        self.spend(Expense::Host, READ_FUEL, arguments.len())?;
        let outcome = match () {
            () if !self.objects()?.contains(&object) => Err(refuse("other_shard", "send a message to an object there")),
            () if object == self.context.registry && self.chain.contains(&object) => {
                Err(refuse("not_allowed", "`init` cannot create objects. Schedule a call that does"))
            }
            () if object == self.context.object || self.chain.contains(&object) => {
                Err(refuse("reentrant", "an object occurs only once in a chain of calls"))
            }
            () => self.nest(object, self.context.object, |shard, inner| shard.call(inner, method, arguments))?,
        };
        let Err(failure) = outcome else { return Ok(outcome) };
        Ok(Err(match failure.cause {
            Cause::OutOfFuel => return Err(out_of_fuel()),
            Cause::Refused if failure.kind == TOO_DEEP => return Err(failure),
            Cause::Refused => failure,
            Cause::Upgrading => refuse("upgrading", failure.text),
            Cause::Trapped => refuse("call_failed", "the other object has trapped"),
            Cause::UnknownMethod | Cause::InvalidArguments | Cause::Panicked => {
                refuse("call_failed", format!("in the other object: {}", failure.text))
            }
        }))
    }

    /// Lets `enter` run a call of `object` inside this one, and takes over what it has done.
    ///
    /// # Errors
    /// As for [`Call::invoke`].
    pub(super) fn nest(
        &mut self,
        object: Address,
        caller: Address,
        enter: impl FnOnce(&dyn Shard, Call) -> Called,
    ) -> Result<Outcome, Failure> {
        self.pay(CHANGE_FUEL.saturating_mul(u64::try_from(self.changes.len()).unwrap_or(u64::MAX)), 0)?;
        let chain = [self.chain.as_slice(), &[self.context.object]].concat();
        if chain.len() >= CHAIN_MAX {
            let text = format!("a chain of calls has at most {CHAIN_MAX} objects. Send a message instead");
            return Err(refuse(TOO_DEEP, text));
        }
        let (is_query, changes, seed) = (self.is_query, self.changes.clone(), self.context.seed);
        // Each nested call finds less fuel left, and so gets a seed of its own.
        let seed = if is_query { seed } else { hash::hash_of(Domain::OperationSeed, &(seed, self.fuel)) };
        let context = Context { object, caller, seed, ..self.context };
        let inner = Call { is_query, chain, changes, ..Call::new(context, self.states(), self.fuel) };
        let Called { outcome, changes, reads, fuel, bill, notes, requests, .. } = enter(self.objects()?, inner);
        self.reads.extend(reads);
        self.bill.include(&bill);
        self.fuel = std::mem::take(&mut self.fuel).checked_sub(fuel).ok_or_else(out_of_fuel)?;
        self.add_notes(notes)?;
        self.requests.extend(requests);
        if outcome.is_ok() {
            self.changes = changes;
        }
        Ok(outcome)
    }
}
