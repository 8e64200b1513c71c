//! Delivers the messages between the objects of a unit test, and their replies.
//!
//! A *message* is a payment or an asynchronous call from one object to another. It is delivered in
//! two steps. First it runs at the recipient, and the outcome becomes its *reply*. Then the reply
//! runs at the sender, in the `#[reply]` method that the sender has named with `then`, if any.
//! Until both steps are done, the sender stores the message as *pending*.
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
use crate::host::limits::{FEE_GAS, FUEL_MAX, MESSAGE_GAS, SENT_BYTES_MAX};
use crate::host::shard::{Content, Message};
use crate::host::{REGISTRY, machine};
use crate::reach::{Arguments, Payment, Reply};

impl<T: Object> Local<T> {
    /// Runs the messages and replies of all objects in the test's shard, until none is left. A
    /// message to an address without an object is refused. Returns the failures of the methods that
    /// handle replies. Those replies stay pending until [`Local::retry`].
    ///
    /// # Panics
    /// If the objects never stop sending.
    #[track_caller]
    pub fn deliver(&mut self) -> Vec<Refusal> {
        const STEPS_MAX: usize = 100_000;
        let steps: Vec<_> = std::iter::from_fn(|| self.step()).take(STEPS_MAX).collect();
        assert!(steps.len() < STEPS_MAX, "the objects send each other messages without end");
        steps.into_iter().filter_map(Result::err).collect()
    }

    /// Runs only the oldest message or reply, so that a test can act between two deliveries.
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
        let (sender, number, _) =
            self.oldest(|message| message.reply.is_none()).expect("no message waits");
        self.set_reply(sender, number, Err(Refusal::new(kind, "the test has failed this message")));
    }

    /// Reruns the replies whose methods have failed, and then continues like [`Local::deliver`].
    #[track_caller]
    pub fn retry(&mut self) -> Vec<Refusal> {
        let (now, objects) = (self.shard.ordinal, self.shard().objects.values_mut());
        // A failed reply has no `turn`, its position in the order of delivery. Give it one again.
        objects
            .flat_map(|object| object.pending.values_mut())
            .for_each(|message| _ = message.turn.get_or_insert(now));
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

    /// Returns how many messages and payments of this object are pending, because their replies
    /// have not run or have failed.
    pub fn pending(&self) -> usize {
        self.object().pending.len()
    }

    /// Returns the oldest runnable message that satisfies `is_wanted`, with its sender and its
    /// number. A message's `turn` is its position in the order of delivery, or `None` while it
    /// waits for `retry`.
    fn oldest(&self, is_wanted: impl Fn(&Message) -> bool) -> Option<(Address, u64, Message)> {
        let objects = self.shard.objects.iter();
        let all = objects.flat_map(|(sender, object)| {
            object.pending.iter().map(|(number, message)| (*sender, *number, message))
        });
        let wanted = all.filter(|(_, _, message)| message.turn.is_some() && is_wanted(message));
        wanted
            .min_by_key(|(_, _, message)| message.turn)
            .map(|(sender, number, message)| (sender, number, message.clone()))
    }

    /// Runs the oldest message or reply, if there is one. An error means that the method that
    /// handles a reply has failed. A message that fails is not an error here, because its failure
    /// becomes its reply.
    fn step(&mut self) -> Option<Result<()>> {
        let (sender, number, message) = self.oldest(|_| true)?;
        let Some(reply) = message.reply.clone() else {
            let outcome =
                self.receive(message.to, sender, message.amount, message.gas, &message.content);
            self.set_reply(sender, number, outcome);
            return Some(Ok(()));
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
            return Some(
                self.operate(|| machine::enter(sender, Some(message.to), keep))
                    .map_err(Refusal::from),
            );
        }
        // The message is still pending only if its `#[reply]` method has failed. It then loses its
        // turn, and waits for `retry`.
        self.shard().object(&sender).pending.entry(number).and_modify(|failed| failed.turn = None);
        Some(outcome.map_err(Refusal::from))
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

    /// Stores `outcome` as the reply to a pending message of `sender`, and queues the reply for
    /// delivery.
    fn set_reply(&mut self, sender: Address, number: u64, outcome: Result<Vec<u8>>) {
        let turn = Some(self.shard.ordinal);
        let message = self
            .shard()
            .object(&sender)
            .pending
            .get_mut(&number)
            .expect("it is pending until its reply has run");
        (message.reply, message.turn) = (Some(outcome), turn);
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
                    // Abort the call if it carries money although the method is not payable.
                    machine::check_payable(
                        program.method(*method).is_some_and(|method| method.is_payable),
                    );
                    machine::handle(*method, arguments)?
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
        // By default, a message with money has the gas that its payment's fee buys.
        let gas = declared.unwrap_or(if amount > 0 { FEE_GAS } else { MESSAGE_GAS });
        Ok(self.operate_with(gas.min(FUEL_MAX), || machine::enter(object, Some(sender), run))?)
    }
}
