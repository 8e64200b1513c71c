//! Runs a final log entry on the objects' live state, as every replica does.
//!
//! An entry's [items](smt_types::log::Item) run in order, as far as the shard's budget allows. The
//! budget consists of two token buckets, for fuel and for bytes. The results of the items
//! accumulate in a [`Done`].
//!
//! On a network with prices, each item also costs [gas](smt_types::gas), up to the allowance of its
//! [`Tab`].

use super::call::{Call, Called, Context, Shard};
use super::failure::refuse;
use super::lanes;
use super::live::{Done, LiveObjects};
use super::queue::Request;
use super::state::{Bytes, FIRST_KEY_BYTE, States};
use super::tab::{Tab, postage};
use super::usage;
use smt_consensus::budget::{Cost, ENTRY_BYTES, ENTRY_FUEL, Share, Used};
use smt_consensus::ports::Ran;
use smt_types::gas::Shortage;
use smt_types::log::{Entry, Item, UPGRADE_STEP, ordinal, position_of};
use smt_types::operation::Outcome;
use smt_types::registry::RETRY;
use smt_types::{Address, Budgets, Domain, Operation, OperationId, hash};
use std::collections::BTreeSet;
use std::mem::take;

/// A key that an operation has read or changed, with its values before and after.
pub type Touched = (Vec<u8>, Option<Vec<u8>>, Option<Vec<u8>>);

/// An operation that was run again.
#[derive(Debug)]
pub struct Replay {
    /// The operation's outcome.
    pub outcome: Outcome,
    /// The fuel that the operation used.
    pub fuel: u64,
    /// The keys of the object's state that the operation read or changed, up to 1,000.
    pub touched: Vec<Touched>,
}

const TOUCHED_MAX: usize = 1_000;

impl LiveObjects {
    /// Runs the next log entry, and returns the outcomes and costs of its items and the changed
    /// keys.
    ///
    /// An item is skipped in any of these cases:
    ///
    /// - Its object is unknown or being upgraded.
    /// - It is not the next in its [lane](smt_types::LaneId) or queue, its time has not come yet,
    ///   or it has expired.
    /// - Its payer has no gas, one of the shard's buckets is empty, or the entry has used up its
    ///   fuel.
    ///
    /// A skipped item changes nothing, but its bytes still count against the budget.
    pub(crate) fn run(&mut self, entry: &Entry) -> Done {
        let (mut done, _) = self.run_items(entry, usize::MAX);
        let mut budget = done.budget;
        budget.spend(Cost { fuel: 0, bytes: ENTRY_BYTES }, &self.budgets());
        self.collect(&mut done);
        self.queues(&mut done).end(&budget);
        self.ran = entry.signed.header.position;
        done.changed.sort_unstable();
        done.changed.dedup();
        // Subscriptions learn from the change log what to refresh.
        let nested = done.ran.iter().flat_map(|ran| &ran.outputs.calls).map(|call| call.object);
        let objects: BTreeSet<_> =
            entry.items.iter().filter_map(Item::object).chain(nested).collect();
        let keys = done.changed.iter().map(|key| key.to_vec());
        self.change_log
            .push(self.ran, keys.chain(objects.iter().map(|object| object.0.to_vec())).collect());
        done
    }

    /// Runs the first `count` items of an entry. Returns their results, and a function that gives
    /// the context (ordinal, time and random seed) of the item at any index. A replay uses that
    /// function to run the next item itself.
    fn run_items(
        &mut self,
        entry: &Entry,
        count: usize,
    ) -> (Done, impl Fn(u16) -> Context + use<>) {
        let (mut done, header) = (Done::default(), &entry.signed.header);
        let (position, seed) = (header.position, header.seed());
        let time_us = self.queues(&mut done).begin(header.dense.time_us);
        done.budget = self.budget().at(time_us);
        done.changed.extend(self.apply(lanes::delete_expired(&self.states, time_us)));
        let context = move |index| {
            let seed = hash::hash_of(Domain::OperationSeed, &(seed, index));
            Context { ordinal: ordinal(position, index), time_us, seed, ..Context::default() }
        };
        let budgets = self.budgets();
        for (item, index) in entry.items.iter().zip(0u16..).take(count) {
            let context = context(index);
            if let Some((id, Called { outcome, outputs, .. })) =
                self.run_item(item, context, &budgets, &mut done)
            {
                done.ran.push(Ran { ordinal: context.ordinal, id, outcome, outputs });
            }
        }
        (done, context)
    }

    /// Runs an item if the budget allows, and charges its cost to the budget and to its payer.
    fn run_item(
        &mut self,
        item: &Item,
        context: Context,
        budgets: &Budgets,
        done: &mut Done,
    ) -> Option<(OperationId, Called)> {
        let (fuel_before, gas_before, changes_before, rows_before) =
            (done.fuel, done.gas, done.changed.len(), self.states.len());
        let share = Share::of(item, self.limits.prices.is_some(), |lane| self.share(lane));
        // `level_ns` is 0 if either bucket is empty.
        let may_run = done.budget.level_ns() > 0 && done.fuel < ENTRY_FUEL;
        let mut called = if may_run { self.execute_item(item, context, done) } else { None };
        let changed = done.changed.get(changes_before..).unwrap_or_default();
        // An item has run if it has changed any key. Even a skipped item costs the bytes that it
        // occupies in the log.
        let (has_run, mut cost) = (!changed.is_empty(), Cost::of_listing(item));
        cost.fuel = done.fuel.saturating_sub(fuel_before);
        if has_run {
            let of_call = called.as_ref().map_or(0, |(_, called)| usage::of_call(called));
            let bytes = cost.bytes.saturating_add(of_call).saturating_add(usage::of_rows(
                &self.states,
                changed,
                rows_before,
            ));
            cost.bytes = bytes.max(usage::minimum(item, context.time_us));
        }
        if let Some(tab) = done.tab.take().filter(|_| has_run) {
            let gas =
                cost.gas().saturating_add(called.as_ref().map_or(0, |(_, called)| postage(called)));
            self.charge(&tab, gas, done);
            if let Some((_, called)) = &mut called {
                called.outputs.gas = gas;
            }
            // If the item came from an object's queue of waiting calls, recompute when that queue's
            // next call can run. The charge may have exhausted the gas that the object sponsors per
            // second.
            if let Share::Queue(object) = share {
                self.queues(done).refresh_turn(&object);
            }
        }
        done.budget.spend(cost, budgets);
        done.used.push(Used { share, cost, has_run, gas: done.gas.saturating_sub(gas_before) });
        called
    }

    /// Executes an item and commits its changes. Returns the id and the result of the call, or
    /// `None` if the item was skipped or has no outcome to record.
    fn execute_item(
        &mut self,
        item: &Item,
        context: Context,
        done: &mut Done,
    ) -> Option<(OperationId, Called)> {
        let id = item.id(context.ordinal);
        let mut called = match *item {
            Item::Operation(ref signed) => self.run_operation(&signed.operation, context, done)?,
            // This reserved call number stands for the next step of the object's upgrade.
            Item::Due { object, call: UPGRADE_STEP } => {
                self.upgrade(Context { object, ..context }, done);
                return None;
            }
            Item::Due { object, call } => {
                self.run_due(call, Context { object, ..context }, done)?
            }
            Item::Deliver { epoch } => self.deliver(epoch, done)?,
        };
        self.commit(&mut called, done);
        Some((id?, called))
    }

    pub(super) fn commit(&mut self, called: &mut Called, done: &mut Done) {
        done.fuel = done.fuel.saturating_add(called.budget_fuel());
        done.changed.extend(self.apply(take(&mut called.changes)));
        for (object, request) in &called.requests {
            self.queues(done).apply_request(object, request);
            // The object has new gas or new rates, so resume the scheduled calls that it could not
            // pay for.
            if let Request::Wake(refill) = request {
                self.wake(object, *refill, done);
            }
        }
    }

    /// Calls an operation's method, and marks its seq as used even if the call fails. Returns
    /// `None` if the operation must be skipped (see `run`).
    ///
    /// The sequencer puts an operation into an entry only if the payer's allowance covers the most
    /// expensive call. The check here is deliberately weaker: any allowance above zero is enough. A
    /// payer's first operations in an entry lower its allowance, so the strict check could skip its
    /// later operations. The call still fails if it costs more than the allowance.
    fn run_operation(
        &self,
        operation: &Operation,
        context: Context,
        done: &mut Done,
    ) -> Option<Called> {
        let (object, caller) = (operation.object, operation.caller.address());
        let lane = lanes::advance(&self.states, operation, context.time_us)
            .filter(|_| self.is_open(&object))?;
        // A network without prices has no purses. The 0 says that no gas was paid in advance.
        done.tab = self
            .purse(&object, &caller, operation.payer)
            .map(|purse| Tab::new(purse, 0, &self.states, context.time_us));
        if done.tab.as_ref().is_some_and(|tab| tab.allowance == 0) {
            return None;
        }
        let context =
            Context { object, caller, behalf: caller, expires_us: operation.expires_us, ..context };
        let call = Call::new(context, &self.states, operation.fuel);
        let mut called = if self.has_wrong_payer(operation) {
            Called::failed(refuse(Shortage::CallerPays.word(), Shortage::CallerPays.to_string()))
        } else {
            self.require_gas(self.run_method(call, operation.method, &operation.arguments), done)
        };
        called.changes.extend(lane);
        Some(called)
    }

    /// Calls the method that an operation names. The ledger itself provides the method `RETRY` for
    /// every object. It redelivers a reply that the program has failed to handle.
    pub(super) fn run_method(&self, call: Call, method: u32, arguments: &[u8]) -> Called {
        if method == RETRY {
            self.retry(call, arguments)
        } else {
            self.call(call, method, arguments)
        }
    }

    /// Runs the operation at `ordinal` again, and reports which keys of the state of `object` it
    /// read or changed.
    ///
    /// `entries` must start with the first log entry that this state has not run. Returns `None` if
    /// the operation is not among them, or was skipped.
    #[must_use]
    pub fn replay(
        mut self,
        entries: impl Iterator<Item = Entry>,
        ordinal: u64,
        object: Address,
    ) -> Option<Replay> {
        // This past state can contain programs that have been removed since, so compile them again.
        self = self.with_removed_programs()?;
        let (position, index) = position_of(ordinal);
        for entry in entries {
            if entry.signed.header.position < position {
                self.run(&entry);
                continue;
            }
            let (mut done, context) = self.run_items(&entry, index.into());
            let (item, before) = (entry.items.get(usize::from(index))?, self.states.clone());
            done.changed.clear();
            let (_, Called { outcome, fuel, reads, .. }) =
                self.run_item(item, context(index), &self.budgets(), &mut done)?;
            let read = |(first, last): &(Vec<u8>, Vec<u8>)| {
                before
                    .between(first, last)
                    .map(|(key, _)| Bytes::from(key))
                    .take(TOUCHED_MAX)
                    .collect::<Vec<_>>()
            };
            let keys: BTreeSet<Bytes> = reads.iter().flat_map(read).chain(done.changed).collect();
            let value = |states: &States, key: &Bytes| states.get(key).map(|value| value.to_vec());
            let touched = keys.iter().filter_map(|key| {
                let own = key
                    .strip_prefix(&object.0[..])
                    .filter(|own| own.first() >= Some(&FIRST_KEY_BYTE))?;
                Some((own.to_vec(), value(&before, key), value(&self.states, key)))
            });
            return Some(Replay { outcome, fuel, touched: touched.take(TOUCHED_MAX).collect() });
        }
        None
    }
}
