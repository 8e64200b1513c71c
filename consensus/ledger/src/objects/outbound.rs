//! The effects of a call outside its object: payments, messages, calls to other objects, and
//! scheduled calls. They take effect only if the operation succeeds.
//!
//! An object can reach another object in two ways:
//!
//! - A [message](smt_types::credit) is a payment or method call that runs later, in any shard.
//! - A nested call runs at once, inside the same operation. Unless it calls the registry, both
//!   objects must be of one [family](smt_types::Address::family). The chain is the stack of objects
//!   whose calls are in progress.
//!
//! Programs can read the error texts in this file. So changing a text could make replicas of
//! different releases diverge.

use super::bill::Expense;
use super::call::{Call, Called, Context, READ_FUEL, Shard, WRITE_FUEL};
use super::charges;
use super::failure::{out_of_fuel, read_only, refuse};
use super::pending::{self, Pending};
use super::queue::{Counters, Head, Queued, Request, Source, counters_key};
use super::size::{quota_key, usage_key};
use super::state::decode;
use smt_types::credit::{Content, Credit};
use smt_types::gas::{CALL_GAS, DECLARED_GAS};
use smt_types::operation::{Cause, Failure, NestedCall, Outcome};
use smt_types::payment::{MAX_SENT_BYTES, call_memo, check_form};
use smt_types::{Address, Amount, Bounded, Canonical, Domain, PaymentId, Seq, hash};

pub(super) const SEND_FUEL: u64 = 25_000;

pub(super) const CHAIN_MAX: usize = 8;

/// The kind of refusal for a chain of nested calls that is too long.
///
/// Like running out of fuel, this refusal ends the whole operation. If it failed only the innermost
/// call, an attacker could call a program through a chain of just the right length, and so make
/// that program's own nested calls fail.
const TOO_DEEP: &str = "too_deep";

/// The fuel that a nested call costs for each state key that the operation has changed so far,
/// because the nested call copies and checks them all.
pub(super) const CHANGE_FUEL: u64 = 400;

pub(super) const SCHEDULED_MAX: u32 = 10_000;

/// The possible first bytes of a CBOR array with 0 to 22 items, which is what `Call::then` accepts
/// as arguments. The ledger later inserts the reply as one more item. The length must then still
/// fit into the first byte, which holds up to 23.
const SHORT_ARRAY: std::ops::Range<u8> = 0x80..0x97;

/// CBOR's null: the answer to a payment that calls no program.
const NULL: u8 = 0xf6;

impl Call {
    /// Returns the interface through which this call reaches other objects. Fails while an upgrade
    /// converts the state for a new program. Such a conversion must have no outbound effects
    /// because it may be rolled back.
    pub(super) fn objects(&self) -> Result<&dyn Shard, Failure> {
        self.objects
            .as_deref()
            .ok_or_else(|| refuse("in_upgrade", "`upgrade` cannot pay, send, call or schedule"))
    }

    pub(super) fn counters(&self) -> Counters {
        self.counters_of(&self.context.object)
    }

    fn counters_of(&self, object: &Address) -> Counters {
        self.get(&counters_key(object)).and_then(decode).unwrap_or_default()
    }

    pub(super) fn count<T>(
        &mut self,
        object: Address,
        change: impl FnOnce(&mut Counters) -> T,
    ) -> T {
        let mut counters = self.counters_of(&object);
        let answer = change(&mut counters);
        self.changes.insert(counters_key(&object), Some(counters.to_bytes().into()));
        answer
    }

    /// Checks that this call may have outbound effects, and charges `price` fuel plus the fuel for
    /// storing `bytes` bytes. Fails in a read-only call and during an upgrade.
    pub(super) fn begin_effect(&mut self, price: u64, bytes: usize) -> Result<(), Failure> {
        self.objects()?;
        if self.is_query { Err(read_only()) } else { self.store(Expense::Effect, price, bytes) }
    }

    /// Returns the money that the object can spend. The read is recorded, so that a getter's answer
    /// counts as outdated when the balance changes.
    pub(super) fn balance(&mut self) -> Result<Amount, Failure> {
        self.spend(Expense::Read, READ_FUEL, 0)?;
        let key = counters_key(&self.context.object);
        self.reads.push((key.to_vec(), key.to_vec()));
        Ok(self.counters().balance)
    }

    pub(super) fn storage_left(&mut self) -> Result<u64, Failure> {
        let (object, storage) = (self.context.object, self.objects()?.storage());
        let requests = u64::try_from(self.requests.len()).unwrap_or(u64::MAX);
        self.pay(self.changes_fuel().saturating_add(CHANGE_FUEL.saturating_mul(requests)), 0)?;
        let keys = [quota_key(&object), usage_key(&object)];
        self.reads.extend(keys.iter().map(|key| (key.to_vec(), key.to_vec())));
        let (quota, before) =
            (self.read_accounting_row(&keys[0])?, self.read_accounting_row(&keys[1])?);
        let tally = charges::with_requests(&storage, &self.states, &self.changes, &self.requests);
        let used = tally.0.get(&object).map_or(before, |(_, after)| *after).bytes();
        Ok(storage.capacity(&object, quota).saturating_sub(used))
    }

    fn changes_fuel(&self) -> u64 {
        CHANGE_FUEL.saturating_mul(u64::try_from(self.changes.len()).unwrap_or(u64::MAX))
    }

    /// Pays `amount` to `payee`, taking the amount and the fee from the object's balance. The memo
    /// may encode a method call. An amount of 0 sends nothing, but the payee is remembered in case
    /// the program calls `then` next.
    pub(super) fn transfer(
        &mut self,
        payee: Address,
        amount: Amount,
        memo: Vec<u8>,
    ) -> Result<(), Failure> {
        self.begin_effect(SEND_FUEL, memo.len())?;
        if amount == Amount::ZERO {
            self.latest = Some((payee, None));
            return Ok(());
        }
        // Refuse a payment to the object itself, and a memo that is too long for the payee.
        let checked = check_form(&self.context.object, &payee, amount, &memo);
        checked.map_err(|error| refuse("bad_payment", error.to_string()))?;
        self.send(payee, amount, Content::Memo(Bounded::truncated(memo)))
    }

    pub(super) fn message(
        &mut self,
        to: Address,
        method: u32,
        arguments: &[u8],
    ) -> Result<(), Failure> {
        self.begin_effect(SEND_FUEL, arguments.len())?;
        if !to.is_object() {
            return Err(refuse(
                "unknown_object",
                "only objects get messages, and this is the address of a key",
            ));
        }
        let memo = call_memo(method, arguments)
            .ok_or_else(|| refuse("too_long", "a message has at most 1 KiB"))?;
        self.send(to, Amount::ZERO, Content::Memo(memo))
    }

    /// Debits `amount` and any fee, and adds a credit for `payee` to the call's outgoing credits. A
    /// message to an object stays pending until its reply has run.
    pub(super) fn send(
        &mut self,
        payee: Address,
        amount: Amount,
        content: Content,
    ) -> Result<(), Failure> {
        let (payer, seq) =
            (self.context.object, self.count(self.context.object, Counters::next_message));
        let credit = Credit {
            payer,
            seq,
            payment: PaymentId::of_message(&payer, seq),
            payee,
            amount,
            content,
        };
        self.debit(amount, credit.fee(self.context.fee))?;
        let memo = credit.memo().filter(|_| payee.is_object());
        if let Some(memo) = memo {
            // Keep the memo of a plain payment, which the program gets if the money comes back.
            let memo = if credit.call().is_some() { Vec::new() } else { memo.to_vec() };
            self.add_pending(
                seq,
                &Pending { to: payee, behalf: self.context.behalf, memo, ..Pending::default() },
            );
        }
        self.latest = Some((payee, memo.map(|_| seq)));
        self.outputs.sent.push(credit);
        Ok(())
    }

    /// Returns `amount` to the caller, by attaching it to the reply to the caller's message. A
    /// reply costs no fee and cannot be refused. Only the registry makes refunds.
    pub(super) fn refund(&mut self, amount: Amount) -> Result<(), Failure> {
        self.begin_effect(SEND_FUEL, 0)?;
        self.debit(amount, Amount::ZERO).map(|()| self.refund = amount)
    }

    fn debit(&mut self, amount: Amount, fee: Amount) -> Result<(), Failure> {
        self.count(self.context.object, |Counters { balance, .. }| {
            let short = || {
                refuse(
                    "insufficient_funds",
                    format!(
                        "the object has {balance} and cannot pay {amount} and the fee of {fee}"
                    ),
                )
            };
            balance.after_paying(amount, fee).ok_or_else(short).map(|left| *balance = left)
        })
    }

    fn add_pending(&mut self, number: Seq, pending: &Pending) {
        self.count(self.context.object, |counters| {
            counters.pending = counters.pending.saturating_add(1)
        });
        self.changes
            .insert(pending::key(&self.context.object, number), Some(pending.to_bytes().into()));
    }

    pub(super) fn declare_gas(&mut self, gas: u64) -> Result<(), Failure> {
        self.begin_effect(READ_FUEL, 0)?;
        if !DECLARED_GAS.contains(&gas) {
            return Err(refuse(
                "bad_gas",
                format!("a message has {} to {} gas", DECLARED_GAS.start(), DECLARED_GAS.end()),
            ));
        }
        let (object, latest) = (self.context.object, self.latest.and_then(|(_, number)| number));
        let is_latest = |sent: &&mut Credit| {
            sent.payer == object && Some(sent.seq) == latest && !sent.has_money()
        };
        match self.outputs.sent.last_mut().filter(is_latest).map(|sent| &mut sent.content) {
            Some(content @ Content::Memo(_)) => {
                if let Content::Memo(memo) = std::mem::take(content) {
                    *content = Content::Declared(gas, memo);
                }
                Ok(())
            }
            _ => Err(refuse(
                "bad_gas",
                "gas can be declared once, right after a message without money",
            )),
        }
    }

    /// Names the method that handles the reply to this call's latest payment or message.
    /// `arguments` is a CBOR array, whose items are passed to the method after the reply. `gas` is
    /// paid now for that method, on top of the usual [postage](smt_types::gas).
    ///
    /// A payment that calls no program, such as one to a key, would never get a reply. So a
    /// successful reply is queued for it at once, and a program can treat all its payees alike.
    pub(super) fn then(
        &mut self,
        method: u32,
        arguments: Vec<u8>,
        gas: u64,
    ) -> Result<(), Failure> {
        self.begin_effect(WRITE_FUEL, arguments.len())?;
        let (object, bad) = (self.context.object, |text: &str| refuse("bad_then", text));
        if !self.objects()?.takes_replies(&self.context.program, method) {
            return Err(bad(&format!("the program has no method `#[reply({method})]`")));
        }
        if arguments.len() > MAX_SENT_BYTES
            || !arguments.first().is_some_and(|head| SHORT_ARRAY.contains(head))
        {
            return Err(bad("`then` takes an array of at most 22 arguments and 1 KiB"));
        }
        if gas > CALL_GAS {
            return Err(refuse("bad_gas", format!("a reply has at most {CALL_GAS} more gas")));
        }
        let (to, number) =
            self.latest.take().ok_or_else(|| bad("`then` must follow a payment or message"))?;
        let then = Some((method, arguments));
        if let Some(number) = number {
            self.outputs.awaited.push((object, number, gas));
            let key = pending::key(&object, number);
            let pending =
                Pending { then, gas, ..self.get(&key).and_then(decode).unwrap_or_default() };
            self.changes.insert(key, Some(pending.to_bytes().into()));
            return Ok(());
        }
        // No message is pending, so make up one that already has its reply, and queue that reply.
        let (seq, call) =
            self.count(object, |counters| (counters.next_message(), counters.next_call()));
        self.outputs.awaited.push((object, seq, gas));
        let (payment, content) = (
            PaymentId::of_message(&object, seq).reply(),
            Content::Answer(Bounded::truncated(vec![NULL])),
        );
        let reply =
            Some(Credit { payer: to, seq, payment, payee: object, amount: Amount::ZERO, content });
        self.add_pending(
            seq,
            &Pending { to, behalf: self.context.behalf, then, gas, reply, ..Pending::default() },
        );
        let queued = Queued::arrival(self.context.time_us, call, Source::Reply(seq));
        self.requests.push((object, Request::Schedule(Box::new(queued))));
        Ok(())
    }

    /// Schedules a call of one of the object's own methods, and returns the number by which it can
    /// be cancelled. The call runs at `time_us`, and repeats with the period `every_us` unless that
    /// is 0.
    pub(super) fn schedule(
        &mut self,
        time_us: u64,
        every_us: u64,
        method: u32,
        arguments: Vec<u8>,
    ) -> Result<u64, Failure> {
        self.begin_effect(SEND_FUEL, arguments.len())?;
        // Check the method now, so that the client sees the error. No client is waiting when the
        // scheduled call runs.
        if !self.objects()?.offers(&self.context.program, method) {
            return Err(refuse(
                "bad_schedule",
                format!("the program has no mutator {method} to schedule"),
            ));
        }
        if self.counters().scheduled >= SCHEDULED_MAX {
            return Err(refuse(
                "too_many_calls",
                format!("at most {SCHEDULED_MAX} scheduled calls wait at an object"),
            ));
        }
        let call = self.count(self.context.object, |counters| {
            counters.scheduled = counters.scheduled.saturating_add(1);
            counters.next_call()
        });
        let time_us = time_us.max(self.context.time_us);
        let head = Head { time_us, call, behalf: self.context.behalf, ..Head::default() };
        let queued =
            Queued { head, source: Source::Schedule { method, arguments, every_us, failures: 0 } };
        self.requests.push((self.context.object, Request::Schedule(Box::new(queued))));
        Ok(call)
    }

    pub(super) fn cancel(&mut self, call: u64) -> Result<(), Failure> {
        self.begin_effect(WRITE_FUEL.saturating_mul(2), 0)?;
        self.requests.push((self.context.object, Request::Cancel(call)));
        Ok(())
    }

    /// Calls another object of the same family, or the registry, with the fuel that is left. If the
    /// nested call fails, it changes nothing, its failure is returned inside `Ok`, and this call
    /// continues.
    ///
    /// # Errors
    /// Returns the failures that end this call too: the fuel has run out, or the chain of calls is
    /// too long.
    pub(super) fn invoke(
        &mut self,
        object: Address,
        method: u32,
        arguments: &[u8],
    ) -> Result<Outcome, Failure> {
        self.spend(Expense::Host, READ_FUEL, arguments.len())?;
        self.objects()?;
        let outcome = match () {
            () if object.is_object()
                && object != self.context.registry
                && object.family() != self.context.object.family() =>
            {
                Err(refuse(
                    "other_family",
                    "send that object a message, or create one of the two with `--near`",
                ))
            }
            // The registry is in the chain only while it runs a new object's constructor, `init`.
            () if object == self.context.registry && self.chain.contains(&object) => Err(refuse(
                "not_allowed",
                "`init` cannot create objects. Schedule a call that does",
            )),
            () if object == self.context.object || self.chain.contains(&object) => {
                Err(refuse("reentrant", "an object occurs only once in a chain of calls"))
            }
            () => {
                let nested = NestedCall { object, caller: self.context.object, method };
                self.run_nested(nested, |shard, inner| shard.call(inner, method, arguments))?
            }
        };
        // The calling program sees every failure that does not end the operation as a refusal.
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

    /// Returns the address on whose behalf a nested call runs, and so whose gas rate it uses.
    ///
    /// Objects whose gas is paid by the same sponsor form one application. A call within an
    /// application still runs on behalf of the original caller. A call into another application
    /// runs on behalf of the calling object. Without this rule, any program could use up its
    /// caller's rate in other applications.
    fn behalf_of(&self, nested: &NestedCall) -> Address {
        let Context { object, behalf, registry, fee, .. } = self.context;
        let sponsor = |object| self.gas_holder(object);
        let is_creating = [object, nested.object].contains(&registry);
        // A fee of 0 means that the network has no prices, and so no rates.
        if fee == Amount::ZERO || is_creating || sponsor(&object) == sponsor(&nested.object) {
            behalf
        } else {
            object
        }
    }

    /// Runs a nested call through `enter`, and adopts its changes if it succeeds.
    pub(super) fn run_nested(
        &mut self,
        nested: NestedCall,
        enter: impl FnOnce(&dyn Shard, Call) -> Called,
    ) -> Result<Outcome, Failure> {
        self.pay(self.changes_fuel(), 0)?;
        let chain = [self.chain.as_slice(), &[self.context.object]].concat();
        if chain.len() >= CHAIN_MAX {
            let text =
                format!("a chain of calls has at most {CHAIN_MAX} objects. Send a message instead");
            return Err(refuse(TOO_DEEP, text));
        }
        let (is_query, changes, seed) = (self.is_query, self.changes.clone(), self.context.seed);
        // The remaining fuel is lower at each nested call, so hashing it in gives each call its own
        // random seed.
        let seed =
            if is_query { seed } else { hash::hash_of(Domain::OperationSeed, &(seed, self.fuel)) };
        let (object, caller, behalf) = (nested.object, nested.caller, self.behalf_of(&nested));
        let context =
            Context { object, caller, behalf, seed, amount: Amount::ZERO, ..self.context };
        let inner =
            Call { is_query, chain, changes, ..Call::new(context, self.states(), self.fuel) };
        let Called { outcome, changes, reads, fuel, bill, mut outputs, requests, .. } =
            enter(self.objects()?, inner);
        // List a successful nested call before the calls that it has made itself.
        outputs.calls.splice(0..0, outcome.is_ok().then_some(nested));
        self.reads.extend(reads);
        self.bill.include(&bill);
        self.fuel = std::mem::take(&mut self.fuel).checked_sub(fuel).ok_or_else(out_of_fuel)?;
        self.add_outputs(outputs)?;
        self.requests.extend(requests);
        if outcome.is_ok() {
            self.changes = changes;
        }
        Ok(outcome)
    }
}
