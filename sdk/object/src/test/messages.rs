//! Delivers the messages between the objects of a unit test, and their replies.
//!
//! A message is a payment or an asynchronous call from one object to another. It is delivered in
//! two steps. First it runs at the recipient, and the outcome becomes its reply. Then the reply
//! runs at the sender, in the `#[reply]` method that the sender has named with `then`, if any.
//! Until both steps are done, the sender stores the message as pending.
//!
//! Messages and replies travel as on the network: a cut brings all that has been sent to the
//! objects' queues, where scheduled calls wait too. The network lets objects take turns in any
//! order, whereas a test always runs the oldest call of all queues. A test of the ledger compares
//! the two on random programs.
//!
//! A plain payment calls the recipient's `#[receiver]` method. If a message fails, its money is
//! refunded with the reply.
//!
//! `machine` stands in for the node. `Local::operate` runs a closure as the shard's next operation.
//! Within that, `machine::enter` runs a closure as one call of an object by a caller, and rolls its
//! changes back if it fails. Inside such a call, `machine::receive` adds money to the object's
//! balance, `machine::end_pending` removes one of its pending messages, and `machine::handle` runs
//! one of its methods.

use super::local::Local;
use crate::call::{Refusal, Result};
use crate::data::{Address, Data};
use crate::dispatch::Object;
use crate::ensure;
use crate::host::REGISTRY;
use crate::host::limits::{FEE_GAS, FUEL_MAX, MESSAGE_GAS, SENT_BYTES_MAX};
use crate::host::machine::{self, Failure};
use crate::host::shard::{Content, Message, Stage};
use crate::reach::{Arguments, Payment, Reply};

impl<T: Object> Local<T> {
    /// Runs the messages and replies of all objects in the test's shard, and the scheduled calls
    /// that are due, until none is left. A message to an address without an object is refused.
    /// Returns the failures of scheduled calls, and of the methods that handle replies. Those
    /// replies stay pending until [`Local::retry`].
    ///
    /// # Panics
    /// If the objects never stop sending.
    #[track_caller]
    pub fn deliver(&mut self) -> Vec<Refusal> {
        const STEPS_MAX: usize = 100_000;
        let steps: Vec<_> = std::iter::from_fn(|| self.step()).take(STEPS_MAX).collect();
        assert!(steps.len() < STEPS_MAX, "the objects send each other messages without end");
        steps.into_iter().filter_map(Result::err).map(Refusal::from).collect()
    }

    /// Runs only the next message, reply or due call, so that a test can act between two of them.
    /// Returns `false` if there was nothing to deliver.
    pub fn deliver_next(&mut self) -> bool {
        self.step().is_some()
    }

    /// Refuses the oldest waiting message without running it, as the network does with `expired` or
    /// `shard_busy`.
    ///
    /// # Panics
    /// If no message waits.
    #[track_caller]
    pub fn fail_next(&mut self, kind: &str) {
        let mut waiting = self.in_order().into_iter().filter(|(.., sent)| sent.reply.is_none());
        let (sender, number, _) = waiting.next().expect("no message waits");
        self.refuse(sender, number, Refusal::new(kind, "the test has failed this message"));
    }

    /// Reruns the replies whose methods have failed, and then continues like [`Local::deliver`].
    #[track_caller]
    pub fn retry(&mut self) -> Vec<Refusal> {
        for (sender, number, message) in self.in_order() {
            if message.stage == Stage::Failed {
                self.message(sender, number).stage = self.shard().queued();
            }
        }
        self.deliver()
    }

    /// Returns the messages that this object has sent and that have not run yet, oldest first. Each
    /// has the receiving object, the method's id and the arguments.
    pub fn messages(&self) -> Vec<(Address, u32, Vec<u8>)> {
        let waiting = self.object().pending.values().filter(|message| message.reply.is_none());
        let call = |message: &Message| match &message.content {
            Content::Call(method, arguments) => Some((message.to, *method, arguments.clone())),
            Content::Memo(_) => None,
        };
        waiting.filter_map(call).collect()
    }

    /// Returns the refusals of all objects' messages and payments so far, oldest first.
    pub fn refusals(&self) -> &[Refusal] {
        &self.shard.refusals
    }

    /// Returns how many messages and payments of this object are pending, because their replies
    /// have not run or have failed.
    pub fn pending(&self) -> usize {
        self.object().pending.len()
    }

    /// Returns the pending messages of all objects, each with its sender and its number, in the
    /// order of their stages.
    fn in_order(&self) -> Vec<(Address, u64, Message)> {
        let objects = self.shard.objects.iter();
        let mut all = Vec::from_iter(objects.flat_map(|(sender, object)| {
            object.pending.iter().map(|(number, message)| (*sender, *number, message.clone()))
        }));
        all.sort_by_key(|(.., message)| message.stage);
        all
    }

    fn message(&mut self, sender: Address, number: u64) -> &mut Message {
        let pending = self.shard().object(&sender).pending.get_mut(&number);
        pending.expect("it is pending until its reply has run")
    }

    /// Refuses a message without running it.
    fn refuse(&mut self, sender: Address, number: u64, refusal: Refusal) {
        self.message(sender, number).stage = self.shard().sent();
        self.answer(sender, number, Err(refusal));
    }

    fn answer(&mut self, sender: Address, number: u64, outcome: Result<Vec<u8>>) {
        self.shard().refusals.extend(outcome.clone().err());
        self.message(sender, number).reply = Some(outcome);
    }

    /// Runs the next queued call, after as many cuts as that takes. Returns `None` if none is left.
    fn step(&mut self) -> Option<Result<(), Failure>> {
        loop {
            let ran = self.run_next(self.now());
            if ran.is_some() || !self.cut() {
                return ran;
            }
        }
    }

    /// Brings all that has been sent to the objects' queues. Returns `false` if nothing was sent.
    fn cut(&mut self) -> bool {
        let mut sent = self.in_order();
        sent.retain(|(.., message)| matches!(message.stage, Stage::Sent { .. }));
        for &(sender, number, ref message) in &sent {
            match message {
                Message { reply: None, to, .. } if *to != REGISTRY && !self.shard.has(to) => {
                    let refusal = Refusal::new("unknown_object", "there is no such object");
                    self.refuse(sender, number, refusal);
                }
                // No method takes this answer, so its message ends at once.
                Message { reply: Some(Ok(_)), then: None, .. } => {
                    self.shard().object(&sender).pending.remove(&number);
                }
                _ => self.message(sender, number).stage = self.shard().queued(),
            }
        }
        !sent.is_empty()
    }

    /// Advances the clock by `milliseconds`, runs the queued calls that are due by then, and
    /// returns their failures.
    pub(super) fn run_for(&mut self, milliseconds: u64) -> Vec<Failure> {
        let end = self.now() + milliseconds;
        let failures = std::iter::from_fn(|| self.run_next(end)).filter_map(Result::err).collect();
        self.shard().time = end;
        failures
    }

    /// Runs the oldest message, reply or scheduled call of all queues, unless it is due after
    /// `end`. A message that fails is not an error here, because its failure becomes its reply.
    fn run_next(&mut self, end: u64) -> Option<Result<(), Failure>> {
        let mut calls = Vec::new();
        for (&at, object) in self.shard.objects.iter().filter(|(at, _)| self.shard.has(at)) {
            let scheduled = object.scheduled.iter();
            calls.extend(scheduled.map(|(&number, call)| (call.time, call.turn, at, number)));
            for (&number, message) in &object.pending {
                if let Stage::Queued { time, turn } = message.stage {
                    calls.push((time, turn, at, number));
                }
            }
        }
        let (time, _, object, number) =
            calls.into_iter().min().filter(|(time, ..)| *time <= end)?;
        self.shard().time = time.max(self.now());
        // An object numbers its messages and its scheduled calls with one counter.
        Some(match self.shard.objects[&object].pending.get(&number).cloned() {
            Some(message) => self.run_message(object, number, message).map_err(Failure::Refused),
            None => self.run_scheduled(object, number),
        })
    }

    /// Runs a message of `sender` or, if it has been answered, its reply.
    fn run_message(&mut self, sender: Address, number: u64, message: Message) -> Result<()> {
        let Some(reply) = message.reply.clone() else {
            // The reply leaves before the receiver's own messages.
            self.message(sender, number).stage = self.shard().sent();
            let outcome =
                self.receive(message.to, sender, message.amount, message.gas, &message.content);
            self.answer(sender, number, outcome);
            return Ok(());
        };
        let returned = if reply.is_err() { message.amount } else { 0 };
        let call = self.call_for_reply(sender, &message, reply);
        let take = || {
            machine::receive(returned);
            machine::end_pending(number);
            call.map_or(Ok(()), |(method, arguments)| machine::handle(method, &arguments).map(drop))
        };
        let outcome = self.operate(|| machine::enter(sender, Some(message.to), take));
        if outcome.is_err() && message.then.is_none() {
            // The sender has named no `#[reply]` method, so the call that failed was its
            // `#[receiver]` handling the refund. Such a reply is not retried. Credit the refund
            // without calling the program, and drop the message.
            let keep = || {
                machine::receive(returned);
                machine::end_pending(number);
                Ok(())
            };
            return Ok(self.operate(|| machine::enter(sender, Some(message.to), keep))?);
        }
        if outcome.is_err() {
            self.message(sender, number).stage = Stage::Failed;
        }
        Ok(outcome?)
    }

    /// Returns the method that handles `reply`, and its encoded arguments. That is the method named
    /// with `then`, or else the `#[receiver]` if money comes back.
    fn call_for_reply(
        &self,
        sender: Address,
        message: &Message,
        reply: Result<Vec<u8>>,
    ) -> Option<(u32, Vec<u8>)> {
        let Some((method, further)) = &message.then else {
            let receiver = self.shard.objects[&sender]
                .program
                .method_of_kind("receiver")
                .filter(|_| reply.is_err() && message.amount > 0)?;
            let memo = if let Content::Memo(memo) = &message.content {
                memo.clone()
            } else {
                String::new()
            };
            return Some((
                receiver,
                (Payment { amount: message.amount, memo, returned: true },).array(),
            ));
        };
        let refusal =
            reply.as_ref().err().map(|refusal| (refusal.kind.clone(), refusal.text.clone()));
        let reply = Reply { answer: reply.unwrap_or_default(), refusal }.to_bytes();
        // Prepend the reply to the arguments that were passed to `then`. The first byte of their
        // CBOR array holds its length, so increment that.
        Some((*method, [&[further[0] + 1], &reply[..], &further[1..]].concat()))
    }

    /// Runs a message at its recipient `object`, and returns the encoded answer. The fuel limit is
    /// the message's gas, up to `FUEL_MAX`. `declared` is the gas that the sender has chosen, if
    /// any.
    pub(super) fn receive(
        &mut self,
        object: Address,
        sender: Address,
        amount: u64,
        declared: Option<u64>,
        content: &Content,
    ) -> Result<Vec<u8>> {
        // A payment to the registry buys gas or storage. In a test it always succeeds, and nothing
        // is refunded.
        if object == REGISTRY && amount > 0 {
            return Ok(().to_bytes());
        }
        let program = self.shard.objects.get(&object).map(|found| found.program);
        // By default, a message with money has the gas that its payment's fee buys.
        let gas = declared.unwrap_or(if amount > 0 { FEE_GAS } else { MESSAGE_GAS });
        let start = self.shard.turns;
        let run = || {
            let program = program.expect("the object has been entered");
            machine::receive(amount);
            let answer = match content {
                Content::Call(method, arguments) => {
                    // `offers` accepts only getters and mutators.
                    ensure!(
                        program.offers(*method),
                        "unknown_method",
                        "the program has no method {method}"
                    );
                    let described = program.method(*method).expect("the program offers it");
                    machine::check_payable(described.is_payable);
                    let answer = machine::handle(*method, arguments)?;
                    if described.caller_pays {
                        machine::check_prepaid(gas, start);
                    }
                    answer
                }
                Content::Memo(memo) => {
                    let receiver = program.method_of_kind("receiver").ok_or_else(|| {
                        Refusal::new("no_receiver", "the program takes no plain payments")
                    })?;
                    machine::handle(
                        receiver,
                        &(Payment { amount, memo: memo.clone(), returned: false },).array(),
                    )?
                }
            };
            ensure!(
                answer.len() <= SENT_BYTES_MAX,
                "answer_too_long",
                "the answer to a message has at most 1 KiB"
            );
            Ok(answer)
        };
        Ok(self.operate_with(gas.min(FUEL_MAX), || machine::enter(object, Some(sender), run))?)
    }
}
