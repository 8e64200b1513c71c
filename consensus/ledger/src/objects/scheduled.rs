//! Runs the log items that no client has signed (`docs/internals/protocol.md`, 9.5). `Deliver` moves incoming payments and messages into
//! queues or returns them, and `Due` runs the first call of a queue.

use super::built_in::answer;
use super::call::{Call, Called, Context, MAX_FUEL, Shard, WRITE_FUEL};
use super::description::INIT;
use super::failure::{refuse, unknown_object};
use super::live::{Done, LiveObjects};
use super::outbound::SEND_FUEL;
use super::queue::{self, Failing, Request, Source, failing_key};
use super::state::decode;
use super::upgrade::ENTRY_STEPS;
use smt_consensus::planted::{Bug, planted};
use smt_consensus::ports::Task;
use smt_types::credit::{Content, Credit};
use smt_types::log::{Item, UPGRADE_STEP};
use smt_types::operation::{Cause, DueCall, Notes};
use smt_types::{Address, Amount, Bounded, Epoch};

/// How long an object that is being upgraded waits for its next turn, microseconds.
const CLOSED_US: u64 = 250_000;

impl LiveObjects {
    /// What can be done at `time_us`: the next step of up to `limit` upgrades, the oldest delivery, and the first call of up to `limit` objects.
    pub(crate) fn tasks(&self, time_us: u64, limit: usize) -> Vec<Task> {
        let step = |object| Task { time_us: 0, item: Item::Due { object, call: UPGRADE_STEP } };
        self.upgrading().take(limit).map(step).chain(queue::tasks(&self.states, time_us, limit)).collect()
    }

    /// The item of such a task and those that can follow it in the same entry, up to `limit` in all.
    pub(crate) fn tasks_from(&self, first: &Item, time_us: u64, limit: usize) -> Vec<Item> {
        match *first {
            Item::Due { call: UPGRADE_STEP, .. } => vec![first.clone(); ENTRY_STEPS.min(limit)],
            Item::Due { object, .. } => {
                let due = queue::heads(&self.states, &object).take_while(|(due_us, _)| *due_us <= time_us);
                due.take(limit).map(|(_, call)| Item::Due { object, call }).collect()
            }
            Item::Deliver { .. } | Item::Operation(_) => vec![first.clone()],
        }
    }

    /// What an object's program can spend.
    #[must_use]
    pub fn balance(&self, object: &Address) -> Amount {
        queue::counters(&self.states, object).balance
    }

    /// How many scheduled calls wait at an object.
    #[must_use]
    pub fn scheduled(&self, object: &Address) -> u32 {
        queue::counters(&self.states, object).scheduled
    }

    /// An object's scheduled call that has failed last, and when it runs again, microseconds.
    #[must_use]
    pub fn failing(&self, object: &Address) -> Option<(Failing, Option<u64>)> {
        let failing: Failing = decode(self.states.get(&failing_key(object))?)?;
        let next_us = queue::scheduled_us(&self.states, object, failing.call);
        Some((failing, next_us))
    }

    /// How many of an object's messages have come back without having run.
    #[must_use]
    pub fn undelivered(&self, object: &Address) -> u64 {
        queue::counters(&self.states, object).undelivered
    }

    /// How many payments and messages wait to be delivered. Cost: reads a key for each.
    #[must_use]
    pub fn arrivals(&self) -> usize {
        queue::waiting(&self.states)
    }

    /// Runs a `Deliver` item. What finds no object, or no room in its queue, goes back at once, and leaves no row. Only then the item has an
    /// outcome, whose notes are the returns.
    pub(super) fn deliver(&mut self, epoch: Epoch, done: &mut Done) -> Option<Called> {
        let mut sent = Vec::new();
        for (time_us, credit) in self.queues(done).take_arrivals(epoch) {
            done.fuel = done.fuel.saturating_add(WRITE_FUEL);
            let exists = self.has(&credit.payee);
            let calls = !matches!(credit.content, Content::Undelivered(_));
            if exists && calls && self.queues(done).has_room(&credit) {
                self.queues(done).enqueue(time_us, credit);
            } else if let Some(back) = credit.returned() {
                sent.push(back);
            } else if exists {
                self.keep(&credit, done);
            } else if credit.amount != Amount::ZERO {
                sent.push(credit.passed_on(self.heir(&credit.payee), Content::Returned(Bounded::default())));
            }
        }
        let notes = Notes { sent, ..Notes::default() };
        (!notes.sent.is_empty()).then(|| Called { outcome: Ok(Vec::new()), notes, ..Called::failed(unknown_object()) })
    }

    /// Who gets the payments that come back to an object that has been removed. They never go any further from there.
    fn heir(&self, object: &Address) -> Address {
        self.fee_account.or_else(|| self.former_owner(object)).unwrap_or(self.registry)
    }

    /// Enters a credit into its payee's counters.
    fn keep(&mut self, credit: &Credit, done: &mut Done) {
        self.queues(done).count(&credit.payee, |counters| {
            counters.balance = counters.balance.checked_add(credit.amount).expect("the object's account holds both");
            if let Content::Undelivered(messages) = credit.content {
                counters.undelivered = counters.undelivered.saturating_add(messages);
            }
        });
    }

    /// Runs a `Due` item. Nothing happens unless `call` is the first in the queue of the context's object, and its time has come.
    pub(super) fn run_due(&mut self, call: u64, context: Context, done: &mut Done) -> Option<Called> {
        let Context { object, time_us, .. } = context;
        queue::heads(&self.states, &object).next().filter(|(due_us, first)| *first == call && *due_us <= time_us)?;
        let first = queue::queue(&self.states, &object).next()?;
        // For the work on the queue, and for the payment that may go back.
        done.fuel = done.fuel.saturating_add(SEND_FUEL);
        let closed =
            self.instance(&object).filter(|found| found.upgrade.as_ref().is_some_and(|upgrade| !upgrade.is_open()));
        if closed.as_ref().is_some_and(|closed| !closed.is_removed()) {
            self.queues(done).set_turn(&object, time_us.saturating_add(CLOSED_US));
            return None;
        }
        self.queues(done).pop(&object, &first);
        Some(match (first.source, closed) {
            (Source::Schedule { .. }, Some(_)) => return None,
            (Source::Credit(credit), Some(removed)) => send_back(credit, removed.owner),
            (Source::Schedule { method, arguments, failures, .. }, None) => {
                let called = self.call_due(object, context, DueCall { credit: None, method, arguments });
                let mut queues = self.queues(done);
                match called.outcome.as_ref().err().cloned() {
                    // An upgrade has removed the presence field, and with it the code that could cancel this call.
                    Some(failure) if method >= INIT && failure.cause == Cause::UnknownMethod => {
                        queues.grant(&object, &Request::Cancel(call));
                        queues.succeeded(&object, method, None);
                    }
                    Some(failure) => {
                        let (failures, ordinal) = (failures.saturating_add(1), context.ordinal);
                        queues.failed(&object, &Failing { call, method, failures, ordinal, failure });
                    }
                    None => queues.succeeded(&object, method, (failures > 0).then_some(call)),
                }
                called
            }
            (Source::Credit(credit), None) => match credit.content.clone() {
                Content::Message(method, arguments) => {
                    let arguments = arguments.into_inner();
                    self.call_due(credit.payer, context, DueCall { credit: Some(credit), method, arguments })
                }
                _ => self.receive(credit, context, done),
            },
        })
    }

    fn call_due(&self, caller: Address, context: Context, due: DueCall) -> Called {
        let call = Call::new(Context { caller, ..context }, &self.states, MAX_FUEL);
        let mut called = self.call(call, due.method, &due.arguments);
        called.notes.due = Some(due);
        called
    }

    /// Adds a payment to the balance of its payee and calls the receiver. The money goes back unless that succeeds.
    fn receive(&mut self, credit: Credit, context: Context, done: &mut Done) -> Called {
        let Credit { payer, payee, amount, .. } = credit;
        self.keep(&credit, done);
        let memo = String::from_utf8_lossy(credit.memo().unwrap_or_default());
        let is_returned = matches!(credit.content, Content::Returned(_));
        let arguments = answer(&((amount.0, memo, is_returned),)).unwrap_or_default();
        let (method, mut called) = match self.find(&payee).map(|found| (found.program.receiver(), found)) {
            Some((Some(method), found)) => {
                let call = Call::new(Context { caller: payer, ..context }, &self.states, MAX_FUEL);
                (method, self.enter(&found, call, method, &arguments))
            }
            Some((None, _)) => (0, Called::failed(refuse("no_receiver", "the program takes no payments"))),
            None => (0, Called::failed(unknown_object())),
        };
        if let Some(back) = credit.returned().filter(|_| called.outcome.is_err() && !planted(Bug::KeepRefusedPayment)) {
            self.queues(done).count(&payee, |counters| {
                counters.balance = counters.balance.checked_sub(amount).expect("a failed call has spent nothing");
            });
            called.notes.sent.push(back);
        }
        called.notes.due = Some(DueCall { credit: Some(credit), method, arguments });
        called
    }
}

/// Returns what has waited at an object that destroyed itself. Its own money that had come back goes to its `owner`.
fn send_back(credit: Credit, owner: Address) -> Called {
    let back = credit.returned().unwrap_or_else(|| credit.passed_on(owner, credit.content.clone()));
    let due = DueCall { credit: Some(credit), method: 0, arguments: Vec::new() };
    Called { notes: Notes { sent: vec![back], due: Some(due), ..Notes::default() }, ..Called::failed(unknown_object()) }
}
