//! Lists and runs *tasks*, the log items that no client has signed, such as the calls in the
//! objects' [queues](super::queue) (`docs/internals/protocol.md`, 9.5).
//!
//! A message to an object that does not exist is refused by `Deliver`, not by the cut. The cut
//! cannot tell, because it may include a payment but not yet the log entry that created the payee.

use super::call::{Call, Called, Context, MAX_FUEL, Shard};
use super::description::INIT;
use super::failure::unknown_object;
use super::live::{Done, LiveObjects};
use super::messages::refuse_message;
use super::outbound::SEND_FUEL;
use super::queue::{self, Failing, Request, Source, failing_key};
use super::state::decode;
use super::tab::Tab;
use super::upgrade::ENTRY_STEPS;
use smt_consensus::ports::Task;
use smt_types::log::{Item, UPGRADE_STEP};
use smt_types::operation::{Cause, DueCall};
use smt_types::{Address, Amount};

const UPGRADE_RETRY_US: u64 = 250_000;

impl LiveObjects {
    /// Returns the tasks that are ready at `time_us`: the next step of up to `limit` upgrades, the
    /// oldest delivery, and the first call of up to `limit` objects.
    pub(crate) fn tasks(&self, time_us: u64, limit: usize) -> Vec<Task> {
        let step = |object| Task {
            time_us: 0,
            due_us: u64::MAX,
            item: Item::Due { object, call: UPGRADE_STEP },
        };
        self.upgrading()
            .take(limit)
            .map(step)
            .chain(queue::tasks(&self.states, time_us, limit))
            .collect()
    }

    /// Returns `first`, the item of a task, followed by the items that can run after it in the same
    /// log entry. Returns at most `limit` items.
    pub(crate) fn tasks_from(&self, first: &Item, time_us: u64, limit: usize) -> Vec<Item> {
        match *first {
            // Each copy of this item runs one more step of the upgrade.
            Item::Due { call: UPGRADE_STEP, .. } => vec![first.clone(); ENTRY_STEPS.min(limit)],
            Item::Due { object, call } => {
                let due = queue::due(&self.registry, &self.states, &object, time_us, limit);
                // A change in gas may have reordered the queue since the object's turn was
                // recorded, so that `call` is no longer first. In that case, list only `call`.
                // Running that item recomputes the turn.
                let calls = if due.first() == Some(&call) { due } else { vec![call] };
                calls.into_iter().map(|call| Item::Due { object, call }).collect()
            }
            Item::Deliver { .. } | Item::Operation(_) => vec![first.clone()],
        }
    }

    /// Returns the money that an object's program can spend.
    #[must_use]
    pub fn balance(&self, object: &Address) -> Amount {
        queue::counters(&self.states, object).balance
    }

    /// Returns how many scheduled calls wait at an object.
    #[must_use]
    pub fn scheduled(&self, object: &Address) -> u32 {
        queue::counters(&self.states, object).scheduled
    }

    /// Returns an object's most recently failed scheduled call, with the time of its next run in
    /// microseconds if it has one.
    #[must_use]
    pub fn failing(&self, object: &Address) -> Option<(Failing, Option<u64>)> {
        let failing: Failing = decode(self.states.get(&failing_key(object))?)?;
        let next_us = queue::scheduled_us(&self.states, object, failing.call);
        Some((failing, next_us))
    }

    /// Returns the number of messages that an object has sent and whose replies it has not handled
    /// yet.
    #[must_use]
    pub fn pending(&self, object: &Address) -> u32 {
        queue::counters(&self.states, object).pending
    }

    /// Returns how many messages and replies wait to be delivered. Cost: reads a key for each.
    #[must_use]
    pub fn arrivals(&self) -> usize {
        queue::arrival_count(&self.states)
    }

    /// Runs a `Due` item for the queued call with the number `call` at `context.object`.
    ///
    /// Returns the call's result, or `None` if no call has run. A call runs only if it is the first
    /// in its queue, its time has come, its gas can be paid, and the object is not being upgraded.
    pub(super) fn run_due(
        &mut self,
        call: u64,
        context: Context,
        done: &mut Done,
    ) -> Option<Called> {
        let Context { object, time_us, .. } = context;
        let (turn_us, head) =
            queue::turn(&self.states, &object).next.filter(|(_, head)| head.call == call)?;
        if queue::ready_us(&self.registry, &self.states, &object, &head)
            .is_none_or(|ready_us| ready_us > time_us)
        {
            // If the turn has come, the call is not ready because other calls have used up its gas.
            if turn_us <= time_us {
                self.queues(done).postpone(&object);
            }
            return None;
        }
        let first = queue::queued(&self.states, &object, &head)?;
        done.fuel = done.fuel.saturating_add(SEND_FUEL);
        let purse = queue::purse(&self.registry, &self.states, &object, &head);
        let is_misplaced = purse.as_ref().is_some_and(|purse| queue::is_misplaced(&head, purse));
        done.tab = purse.map(|purse| Tab::new(purse, 0, &self.states, time_us));
        // A queue has separate tracks for the calls that its owner, members and guests have caused.
        // If that role has changed for this call, only move the call to its new track.
        if is_misplaced {
            self.queues(done).move_to_track(&object, first);
            return None;
        }
        // An object is unavailable while it is being upgraded or removed. During an upgrade its
        // calls wait. After a removal, its scheduled calls are dropped and its messages are
        // refused.
        let unavailable = self
            .instance(&object)
            .filter(|found| found.upgrade.as_ref().is_some_and(|upgrade| !upgrade.is_open()));
        if unavailable.as_ref().is_some_and(|unavailable| !unavailable.is_removed()) {
            self.queues(done).set_turn(&object, time_us.saturating_add(UPGRADE_RETRY_US));
            return None;
        }
        self.queues(done).pop(&object, &first);
        Some(match (first.source, unavailable) {
            (Source::Schedule { .. }, Some(_)) => return None,
            (Source::Message(message), Some(_)) => refuse_message(message, unknown_object()),
            (Source::Message(message), None) => self.receive(message, context, done),
            (Source::Reply(number), _) => self.run_reply(number, context, done)?,
            (Source::Schedule { method, arguments, failures, .. }, None) => {
                let own = Call::new(
                    Context { caller: object, behalf: head.behalf, ..context },
                    &self.states,
                    MAX_FUEL,
                );
                let mut called = self.require_gas(self.call(own, method, &arguments), done);
                called.outputs.due = Some(DueCall { credit: None, method, arguments });
                let mut queues = self.queues(done);
                match called.outcome.as_ref().err().cloned() {
                    // The call names a method that the SDK generates for a presence field (a value
                    // for each online user), and an upgrade has removed that field. The program has
                    // no code left that could cancel the call, so cancel it here.
                    Some(failure) if method >= INIT && failure.cause == Cause::UnknownMethod => {
                        queues.apply_request(&object, &Request::Cancel(call));
                        queues.succeeded(&object, method, None);
                    }
                    Some(failure) => {
                        let (failures, ordinal) = (failures.saturating_add(1), context.ordinal);
                        queues
                            .failed(&object, &Failing { call, method, failures, ordinal, failure });
                    }
                    None => queues.succeeded(&object, method, (failures > 0).then_some(call)),
                }
                called
            }
        })
    }
}
