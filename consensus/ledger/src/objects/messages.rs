//! Delivers [messages and their replies](smt_types::credit), and calls the methods that handle them
//! (`docs/internals/protocol.md`, 9.5). The sender prepays [postage](smt_types::gas) for both, and
//! any further gas comes from the running item's [`Tab`].
//!
//! A program handles plain payments in its [receiver method](super::MethodKind::Receiver). After
//! sending a message, it can call `then` to name the method that will handle the reply.
//!
//! Money that comes with a message or reply is added to the object's balance inside the call, so it
//! stays there only if the call succeeds. A message whose call fails is refused, and its money goes
//! back. A reply whose method fails stays [pending](super::Pending) with its money, and any caller
//! may retry it.

use super::built_in::{answer, read};
use super::call::{Call, Called, Context, MAX_FUEL, Shard, WRITE_FUEL};
use super::creation::NO_ARGUMENTS;
use super::failure::{refuse, unknown_object};
use super::gas::Purse;
use super::live::{Done, LiveObjects};
use super::pending::{self, Pending};
use super::queue::Source;
use super::removal::forward_to_heir;
use super::tab::{self, Tab};
use ciborium::Value;
use smt_types::credit::{Content, Credit};
use smt_types::gas::{CALL_GAS, REPLY_GAS, Shortage};
use smt_types::operation::{Cause, DueCall, Failure, Outputs};
use smt_types::payment::MAX_SENT_BYTES;
use smt_types::{Address, Amount, Bounded, Epoch, Seq};

pub(super) fn refuse_message(message: Credit, failure: Failure) -> Called {
    let (method, arguments) =
        message.call().map(|(method, arguments)| (method, arguments.to_vec())).unwrap_or_default();
    with_reply(Called::failed(failure), message, method, arguments)
}

fn with_reply(mut called: Called, message: Credit, method: u32, arguments: Vec<u8>) -> Called {
    if called.outcome.as_ref().is_ok_and(|answer| answer.len() > MAX_SENT_BYTES) {
        called =
            called.fail(refuse("answer_too_long", "the answer to a message has at most 1 KiB"));
    }
    let reply = match &called.outcome {
        Ok(answer) => {
            message.reply(called.refund, Content::Answer(Bounded::truncated(answer.clone())))
        }
        // Replies become part of the state, on which all replicas must agree. So use a fixed text
        // instead of one that depends on the WebAssembly engine.
        Err(failure) if failure.cause == Cause::Trapped => {
            message.refused(failure.word(), "the program has trapped")
        }
        Err(failure) => message.refused(failure.word(), &failure.text),
    };
    // Send the reply before the receiver's own messages. These may spend what the receiver has just
    // accepted, so the original sender must learn of the acceptance first.
    called.outputs.sent.insert(0, reply);
    called.outputs.due = Some(DueCall { credit: Some(message), method, arguments });
    called
}

fn receiver_arguments(amount: Amount, memo: &[u8], is_returned: bool) -> Vec<u8> {
    answer(&((amount.0, String::from_utf8_lossy(memo), is_returned),)).unwrap_or_default()
}

/// Encodes the arguments of a reply method. The first is the record of the message's outcome. The
/// rest are the items of `further`, the array that the program passed to `then`.
fn reply_arguments(reply: &Credit, further: &[u8]) -> Option<Vec<u8>> {
    let outcome = reply.outcome()?;
    let record =
        answer(&(Value::from(outcome.as_ref().copied().unwrap_or_default()), outcome.err()))
            .ok()?;
    // The first byte of a short CBOR array holds its length, so adding 1 makes room for the record.
    let (head, items) = further.split_first()?;
    Some([&[head.checked_add(1)?], &record[..], items].concat())
}

impl Call {
    /// Makes the sender of a message or reply the caller, and adds its money to the object's
    /// balance inside this call.
    fn caused_by(mut self, credit: &Credit) -> Call {
        (self.context.caller, self.context.amount) = (credit.payer, credit.amount);
        self.count(credit.payee, |counters| counters.receive(credit.amount));
        self
    }
}

impl LiveObjects {
    /// Moves the messages and replies that cuts have brought into their objects' queues.
    ///
    /// Messages that have expired, or whose object does not exist, are refused here, so that they
    /// do not delay the calls in any queue. If a destroyed object has sent its balance to an owner
    /// that is gone too, the money is forwarded to the [heir](super::Instance::heir). Returns a
    /// result with these credits in `outputs.sent`, or `None` if there are none.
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
                // No message is waiting for this reply, because an object with pending messages
                // cannot be removed. But the reply may carry the balance of a destroyed object that
                // its payee owned.
                (false, true) => sent.extend(forward_to_heir(&credit)),
            }
        }
        let outputs = Outputs { sent, ..Outputs::default() };
        (!outputs.sent.is_empty()).then(|| Called {
            outcome: Ok(Vec::new()),
            outputs,
            ..Called::failed(unknown_object())
        })
    }

    fn deliver_reply(&mut self, time_us: u64, reply: Credit, done: &mut Done) {
        let (object, number, pending) =
            (reply.payee, reply.seq, pending::answered_by(&self.states, &reply));
        let mut queues = self.queues(done);
        match pending {
            // No message is waiting for this reply. A destroyed object sends its balance to its
            // owner as such a reply, so just credit the money.
            None => queues.count(&object, |counters| counters.receive(reply.amount)),
            // No method handles this answer and it carries no money, so just end the message. A
            // refusal is queued even without a handler, so that it appears in the object's log.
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

    /// Runs a message, and pays for it with the gas that came with it.
    ///
    /// If the call succeeds and costs more than that gas, the receiver pays the rest, unless the
    /// method is marked `caller_pays`. A failed call costs the receiver nothing. The reason is that
    /// nothing filters out messages that will fail, whereas a gateway simulates an operation first.
    pub(super) fn receive(&self, message: Credit, context: Context, done: &mut Done) -> Called {
        // The registry never pays for its callers. So if an object sends a message to the registry,
        // the sender pays any cost beyond the prepaid gas.
        let sponsored = if message.payee == self.registry && message.payer.is_object() {
            message.payer
        } else {
            message.payee
        };
        // An object may normally spend its own gas without a rate limit. But a stranger could
        // exploit that by making the object send messages to itself, or to other objects whose gas
        // it pays. So such a message runs on behalf of the all-zero address, which has only the
        // guests' rate.
        let is_from_sponsor =
            self.limits.prices.is_some() && message.payer == self.sponsor(&sponsored);
        let behalf = if is_from_sponsor { Address::default() } else { message.payer };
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
        let is_prepaid = self.is_paid_by_caller(&message.payee, method);
        let called = if is_prepaid {
            // Apply the limit even without prices, so that developers notice when a message carries
            // too little gas.
            tab::limit(&self.states, called, message.gas(), Shortage::CallerPays)
        } else {
            self.require_gas(called, done)
        };
        let called = with_reply(called, message, method, arguments);
        // With an allowance of 0, the call takes nothing from the purse.
        if let Some(tab) = done.tab.as_mut().filter(|_| is_prepaid || called.outcome.is_err()) {
            tab.allowance = 0;
        }
        called
    }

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
        let arguments =
            receiver_arguments(message.amount, message.memo().unwrap_or_default(), false);
        // Unlike `call`, `enter` also runs methods that are not public, such as this one.
        Ok((self.enter(&found, call, method, &arguments), method, arguments))
    }

    /// Runs the queued reply to a pending message, and records a failure so that the reply can be
    /// retried. If the allowance is below `CALL_GAS`, the cost of the most expensive call, the
    /// reply gets only the fuel that its postage covers.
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
        let prepaid = REPLY_GAS.saturating_add(pending.gas);
        done.tab = purse.map(|purse| Tab::new(purse, prepaid, &self.states, context.time_us));
        let underfunded_tab = done.tab.as_ref().filter(|tab| tab.allowance < CALL_GAS);
        let fuel = if underfunded_tab.is_some() { prepaid.min(MAX_FUEL) } else { MAX_FUEL };
        let (called, due) =
            self.call_with_reply(Call::new(context, &self.states, fuel), &pending)?;
        let mut called = match (underfunded_tab, &called.outcome) {
            // The fuel was limited for lack of gas, so report that shortage as the cause.
            (Some(tab), Err(Failure { cause: Cause::OutOfFuel, .. })) => {
                called.fail(refuse(tab.shortage.word(), tab.shortage.to_string()))
            }
            _ => self.require_gas(called, done),
        };
        let mut queues = self.queues(done);
        match (&called.outcome, &pending) {
            (Ok(_), _) => {}
            // The object's own payment has come back, and its receiver method has rejected the
            // money. That method was written for payments from others, so a retry may never
            // succeed. If the reply stayed pending, a payee could fill the object's quota by
            // returning payments. So credit the money and end the message.
            (Err(_), Pending { then: None, reply: Some(reply), .. }) => {
                queues.end_pending(&context.object, number);
                queues.count(&context.object, |counters| counters.receive(reply.amount));
            }
            (Err(failure), _) => {
                let failed = Some((due.method, context.ordinal, failure.word().to_owned()));
                queues.set_pending(&context.object, number, &Pending { failed, ..pending });
            }
        }
        called.outputs.due = Some(due);
        Some(called)
    }

    /// Runs a failed reply again. A client requests this with an operation whose method is `RETRY`,
    /// and whose only argument is the number of the pending message.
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
        // Anyone may retry a reply, but the reply method's result was not meant for them. So reveal
        // only whether the method has succeeded.
        match &mut called.outcome {
            Ok(result) => *result = answer(&()).unwrap_or_default(),
            Err(failure) if failure.kind != "no_failed_reply" => {
                "the reply has failed again".clone_into(&mut failure.text)
            }
            Err(_) => {}
        }
        called
    }

    /// Calls the method that handles a reply, and ends the pending message inside that call.
    ///
    /// If the program named no method with `then`, returned money goes to the receiver method. If
    /// there is no receiver method either, the money goes straight into the balance.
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
                    (Some(receiver), receiver_arguments(reply.amount, &pending.memo, true))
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
