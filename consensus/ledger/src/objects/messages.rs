//! Delivers messages and their replies, and calls the methods that take them
//! (`docs/internals/protocol.md`, 9.5).
//!
//! The money that comes with either joins the object's balance within the call, so it stays there
//! only if the call succeeds. A message that fails is refused, and its money goes back. A reply
//! whose own method fails stays pending with its money, and anybody may run it again.

use super::built_in::{answer, read};
use super::call::{Call, Called, Context, MAX_FUEL, Shard, WRITE_FUEL};
use super::creation::NO_ARGUMENTS;
use super::failure::{refuse, unknown_object};
use super::gas::Purse;
use super::live::{Done, LiveObjects};
use super::pending::{self, Pending};
use super::queue::Source;
use super::tab::Tab;
use ciborium::Value;
use smt_consensus::planted::{Bug, planted};
use smt_types::credit::{Content, Credit};
use smt_types::gas::{CALL_GAS, REPLY_GAS};
use smt_types::operation::{Cause, DueCall, Failure, Notes};
use smt_types::payment::MAX_SENT_BYTES;
use smt_types::{Address, Amount, Bounded, Epoch, Seq};

/// The outcome of a message that is refused without a call.
pub(super) fn unread(message: Credit, failure: Failure) -> Called {
    let (method, arguments) =
        message.call().map(|(method, arguments)| (method, arguments.to_vec())).unwrap_or_default();
    with_reply(Called::failed(failure), message, method, arguments)
}

/// Adds the one reply to the call that a message has caused.
fn with_reply(mut called: Called, message: Credit, method: u32, arguments: Vec<u8>) -> Called {
    if called.outcome.as_ref().is_ok_and(|answer| answer.len() > MAX_SENT_BYTES) {
        called =
            called.fail(refuse("answer_too_long", "the answer to a message has at most 1 KiB"));
    }
    let reply = match &called.outcome {
        Ok(answer) => {
            message.reply(called.refund, Content::Answer(Bounded::truncated(answer.clone())))
        }
        Err(_) if planted(Bug::KeepRefusedPayment) => {
            message.reply(Amount::ZERO, Content::refusal("", ""))
        }
        // Replies are part of the state, so they contain no text of the engine.
        Err(failure) if failure.cause == Cause::Trapped => {
            message.refused(failure.word(), "the program has trapped")
        }
        Err(failure) => message.refused(failure.word(), &failure.text),
    };
    called.notes.sent.push(reply);
    called.notes.due = Some(DueCall { credit: Some(message), method, arguments });
    called
}

/// The arguments of a receiver method.
fn payment(amount: Amount, memo: &[u8], is_returned: bool) -> Vec<u8> {
    answer(&((amount.0, String::from_utf8_lossy(memo), is_returned),)).unwrap_or_default()
}

/// The arguments of a method that takes a reply: the record of its outcome, and then the items of
/// the array that `then` was given.
fn reply_arguments(reply: &Credit, further: &[u8]) -> Option<Vec<u8>> {
    let outcome = reply.outcome()?;
    let record =
        answer(&(Value::from(outcome.as_ref().copied().unwrap_or_default()), outcome.err()))
            .ok()?;
    let (head, items) = further.split_first()?;
    Some([&[head.checked_add(1)?], &record[..], items].concat())
}

impl Call {
    /// The same call as one that a message or reply has caused, with its money in the balance.
    fn caused_by(mut self, credit: &Credit) -> Call {
        (self.context.caller, self.context.amount) = (credit.payer, credit.amount);
        self.count(credit.payee, |counters| counters.receive(credit.amount));
        self
    }
}

impl LiveObjects {
    /// Runs a `Deliver` item. It refuses the messages that have expired or find no object, which
    /// takes no turn of their receivers. Only then the item has an outcome, whose notes are the
    /// replies.
    pub(super) fn deliver(&mut self, epoch: Epoch, done: &mut Done) -> Option<Called> {
        let mut sent = Vec::new();
        for message in self.queues(done).take_expired() {
            done.fuel = done.fuel.saturating_add(WRITE_FUEL);
            sent.push(message.refused("expired", "the message has waited for a minute"));
        }
        for (time_us, credit) in self.queues(done).take_arrivals(epoch) {
            done.fuel = done.fuel.saturating_add(WRITE_FUEL);
            let object = credit.payee;
            match (self.has(&object), credit.is_reply()) {
                (true, false) => {
                    self.queues(done).enqueue(&object, time_us, Source::Message(credit))
                }
                (true, true) => self.deliver_reply(time_us, credit, done),
                (false, false) => {
                    sent.push(credit.refused("unknown_object", "there is no such object"))
                }
                // An object with pending messages cannot end, so this answers none.
                (false, true) => {}
            }
        }
        let notes = Notes { sent, ..Notes::default() };
        (!notes.sent.is_empty()).then(|| Called {
            outcome: Ok(Vec::new()),
            notes,
            ..Called::failed(unknown_object())
        })
    }

    fn deliver_reply(&mut self, time_us: u64, reply: Credit, done: &mut Done) {
        let (object, number, pending) =
            (reply.payee, reply.seq, pending::answered_by(&self.states, &reply));
        let mut queues = self.queues(done);
        match pending {
            // It is the balance of a destroyed object that this one has owned.
            None => queues.count(&object, |counters| counters.receive(reply.amount)),
            // Nobody is interested in this answer. A refusal is queued all the same, so that the
            // object's log shows it.
            Some(Pending { then: None, .. })
                if matches!(reply.content, Content::Answer(_)) && !reply.has_money() =>
            {
                queues.end_pending(&object, number);
            }
            Some(pending) => {
                queues.set_pending(&object, number, &Pending { reply: Some(reply), ..pending });
                queues.enqueue(&object, time_us, Source::Reply(number));
            }
        }
    }

    /// Runs a message with the gas that came with it. If it succeeds and has cost more, its
    /// receiver sponsors the rest. One that fails costs the receiver nothing, because no gateway
    /// has tried it.
    pub(super) fn receive(&self, message: Credit, context: Context, done: &mut Done) -> Called {
        // The registry sponsors nobody, so an object that sends to it pays the rest itself.
        let sponsored = if message.payee == self.registry && message.payer.is_object() {
            message.payer
        } else {
            message.payee
        };
        // A message that an object sends to itself or to its child may be a stranger's doing, so it
        // counts as a guest's.
        let is_own = self.limits.prices.is_some() && message.payer == self.sponsor(&sponsored);
        let behalf = if is_own { Address::default() } else { message.payer };
        let purse = self
            .limits
            .prices
            .map(|_| Purse::of(&self.registry, &self.states, &sponsored, &behalf));
        done.tab = purse.map(|purse| Tab::new(purse, message.gas(), &self.states, context.time_us));
        let call =
            Call::new(Context { behalf, ..context }, &self.states, message.gas().min(MAX_FUEL))
                .caused_by(&message);
        let (called, method, arguments) = match self.call_with_message(call, &message) {
            Ok(called) => called,
            Err(failure) => (Called::failed(failure), 0, Vec::new()),
        };
        let called = with_reply(self.paid_for(called, done), message, method, arguments);
        if let Some(tab) = done.tab.as_mut().filter(|_| called.outcome.is_err()) {
            tab.allowance = 0;
        }
        called
    }

    /// Calls the method that a message names, or the receiver if it names none. Also returns that
    /// method and its arguments.
    fn call_with_message(
        &self,
        call: Call,
        message: &Credit,
    ) -> Result<(Called, u32, Vec<u8>), Failure> {
        if let Some((method, arguments)) = message.call() {
            return Ok((self.call(call, method, arguments), method, arguments.to_vec()));
        }
        let found = self.find(&message.payee).ok_or_else(unknown_object)?;
        let method = found
            .program
            .receiver()
            .ok_or_else(|| refuse("no_receiver", "the program takes no plain payments"))?;
        let arguments = payment(message.amount, message.memo().unwrap_or_default(), false);
        Ok((self.enter(&found, call, method, &arguments), method, arguments))
    }

    /// Runs the reply to a pending message from the queue, and notes it if that fails. If the
    /// object cannot pay for more, the reply has the fuel that the postage has paid for.
    pub(super) fn run_reply(
        &mut self,
        number: Seq,
        context: Context,
        done: &mut Done,
    ) -> Option<Called> {
        let pending = pending::get(&self.states, &context.object, number)?;
        let purse = self.limits.prices.map(|_| {
            Purse::of(&self.registry, &self.states, &context.object, &pending.behalf)
                .for_follow_up()
        });
        done.tab = purse.map(|purse| Tab::new(purse, REPLY_GAS, &self.states, context.time_us));
        let short = done.tab.as_ref().filter(|tab| tab.allowance < CALL_GAS);
        let fuel = if short.is_some() { REPLY_GAS } else { MAX_FUEL };
        let (called, due) =
            self.call_with_reply(Call::new(context, &self.states, fuel), &pending)?;
        let mut called = match (short, &called.outcome) {
            (Some(tab), Err(Failure { cause: Cause::OutOfFuel, .. })) => {
                called.fail(refuse(tab.shortage.word(), tab.shortage.to_string()))
            }
            _ => self.paid_for(called, done),
        };
        let mut queues = self.queues(done);
        match (&called.outcome, &pending) {
            (Ok(_), _) => {}
            // The receiver method was written for strangers' payments and may never accept this
            // one, so a payee could fill the quota with such rows.
            (Err(_), Pending { then: None, reply: Some(reply), .. }) => {
                queues.end_pending(&context.object, number);
                queues.count(&context.object, |counters| counters.receive(reply.amount));
            }
            (Err(failure), _) => {
                let failed = Some((due.method, context.ordinal, failure.word().to_owned()));
                queues.set_pending(&context.object, number, &Pending { failed, ..pending });
            }
        }
        called.notes.due = Some(due);
        Some(called)
    }

    /// Runs a failed reply again, as an operation with the method `RETRY`.
    pub(super) fn retry(&self, call: Call, arguments: &[u8]) -> Called {
        let retried = read(arguments, 1, "a retry takes [number]").and_then(|(number,)| {
            let pending = pending::get(&self.states, &call.context.object, Seq(number))
                .filter(|found| found.failed.is_some());
            let called = pending.and_then(|pending| self.call_with_reply(call, &pending));
            called.ok_or_else(|| {
                refuse("no_failed_reply", format!("message {number} has no reply that has failed"))
            })
        });
        let mut called = retried.map_or_else(Called::failed, |(called, _)| called);
        // The method was not meant for this caller, who learns only whether it has succeeded.
        match &mut called.outcome {
            Ok(result) => *result = answer(&()).unwrap_or_default(),
            Err(failure) if failure.kind != "no_failed_reply" => {
                "the reply has failed again".clone_into(&mut failure.text)
            }
            Err(_) => {}
        }
        called
    }

    /// Ends a pending message within the call that takes its reply. Without `then`, money that
    /// comes back goes to the receiver method, and without that straight into the balance.
    fn call_with_reply(&self, call: Call, pending: &Pending) -> Option<(Called, DueCall)> {
        let (reply, object) = (pending.reply.clone()?, call.context.object);
        let (found, mut call) = (self.find(&object)?, call.caused_by(&reply));
        call.context.behalf = pending.behalf;
        call.changes.insert(pending::key(&object, reply.seq), None);
        call.count(object, |counters| counters.pending = counters.pending.saturating_sub(1));
        let (method, arguments) =
            match (&pending.then, found.program.receiver().filter(|_| reply.has_money())) {
                (Some((method, further)), _) => (Some(*method), reply_arguments(&reply, further)?),
                (None, Some(receiver)) => {
                    (Some(receiver), payment(reply.amount, &pending.memo, true))
                }
                (None, None) => (None, reply_arguments(&reply, NO_ARGUMENTS)?),
            };
        let called = match method {
            Some(method) => self.enter(&found, call, method, &arguments),
            None => {
                if let Some(Err((kind, text))) = reply.outcome() {
                    call.note(&format!("message {} was refused: {text} ({kind})", reply.seq));
                }
                let fuel = call.fuel();
                call.finish(fuel, answer(&()))
            }
        };
        Some((called, DueCall { credit: Some(reply), method: method.unwrap_or(0), arguments }))
    }
}
