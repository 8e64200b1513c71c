//! Runs an entry of the log on the live state: its items in order, as far as the budget allows.
//! Also replays past operations.

use super::call::{Call, Called, Context, Shard};
use super::lanes;
use super::live::{Done, LiveObjects};
use super::queue::Request;
use super::state::{Bytes, FIRST_KEY_BYTE, States};
use super::tab::{Tab, postage};
use super::usage;
use smt_consensus::budget::{Cost, ENTRY_BYTES, ENTRY_FUEL, Share, Used};
use smt_consensus::ports::Ran;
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
    /// What came of it.
    pub outcome: Outcome,
    /// Fuel that it has used.
    pub fuel: u64,
    /// What it has read and changed of its object's state, at most 1,000 entries.
    pub touched: Vec<Touched>,
}

/// Most entries that a replay shows.
const TOUCHED_MAX: usize = 1_000;

impl LiveObjects {
    /// Runs the next entry. Items of objects that are unknown or being upgraded, those before or
    /// after their turn or time, and those for which the payer, the buckets or the entry have
    /// nothing left change nothing, but their bytes count.
    pub(crate) fn run(&mut self, entry: &Entry) -> Done {
        let (mut done, _) = self.run_items(entry, usize::MAX);
        let mut budget = done.budget;
        budget.spend(Cost { fuel: 0, bytes: ENTRY_BYTES }, &self.budgets());
        self.collect(&mut done);
        self.queues(&mut done).end(&budget);
        self.ran = entry.signed.header.position;
        // The calls of an entry often change the same rows.
        done.changed.sort_unstable();
        done.changed.dedup();
        let nested = done.ran.iter().flat_map(|ran| &ran.notes.calls).map(|call| call.object);
        let objects: BTreeSet<_> =
            entry.items.iter().filter_map(Item::object).chain(nested).collect();
        let keys = done.changed.iter().map(|key| key.to_vec());
        self.journal
            .push(self.ran, keys.chain(objects.iter().map(|object| object.0.to_vec())).collect());
        done
    }

    /// Runs the first items of an entry. Also returns what calls see at each index: when they are,
    /// and their seed.
    fn run_items(
        &mut self,
        entry: &Entry,
        count: usize,
    ) -> (Done, impl Fn(u16) -> Context + use<>) {
        let (mut done, header) = (Done::default(), &entry.signed.header);
        let (position, seed) = (header.position, header.seed());
        let time_us = self.queues(&mut done).begin(header.dense.time_us);
        done.budget = self.budget().at(time_us);
        done.changed.extend(self.apply(lanes::ended(&self.states, time_us)));
        let context = move |index| {
            let seed = hash::hash_of(Domain::OperationSeed, &(seed, index));
            Context { ordinal: ordinal(position, index), time_us, seed, ..Context::default() }
        };
        let budgets = self.budgets();
        for (item, index) in entry.items.iter().zip(0u16..).take(count) {
            let context = context(index);
            if let Some((id, Called { outcome, notes, .. })) =
                self.run_item(item, context, &budgets, &mut done)
            {
                done.ran.push(Ran { ordinal: context.ordinal, id, outcome, notes });
            }
        }
        (done, context)
    }

    /// Runs an item unless a bucket is empty or the entry has used its fuel, and takes what it has
    /// used from the buckets and its payer. Returns its call, if it has made one. `context` lacks
    /// the object and people.
    fn run_item(
        &mut self,
        item: &Item,
        context: Context,
        budgets: &Budgets,
        done: &mut Done,
    ) -> Option<(OperationId, Called)> {
        let (fuel, gas, changes, rows) =
            (done.fuel, done.gas, done.changed.len(), self.states.len());
        let share = Share::of(item, self.limits.prices.is_some(), |lane| self.share(lane));
        let may_run = done.budget.level_ns() > 0 && done.fuel < ENTRY_FUEL;
        let mut called = if may_run { self.enter_item(item, context, done) } else { None };
        let changed = done.changed.get(changes..).unwrap_or_default();
        let (has_run, mut cost) = (!changed.is_empty(), Cost::of_listing(item));
        cost.fuel = done.fuel.saturating_sub(fuel);
        if has_run {
            let of_call = called.as_ref().map_or(0, |(_, called)| usage::of_call(called));
            let bytes = cost.bytes.saturating_add(of_call).saturating_add(usage::of_rows(
                &self.states,
                changed,
                rows,
            ));
            cost.bytes = bytes.max(usage::least(item, context.time_us));
        }
        if let Some(tab) = done.tab.take().filter(|_| has_run) {
            let gas =
                cost.gas().saturating_add(called.as_ref().map_or(0, |(_, called)| postage(called)));
            self.charge(&tab, gas, done);
            if let Some((_, called)) = &mut called {
                called.notes.gas = gas;
            }
            // The next call of the queue may have to wait for the rate now.
            if let Share::Queue(object) = share {
                self.queues(done).keep_turn(&object);
            }
        }
        done.budget.spend(cost, budgets);
        done.used.push(Used { share, cost, has_run, gas: done.gas.saturating_sub(gas) });
        called
    }

    /// Does what an item says, and enters its changes.
    fn enter_item(
        &mut self,
        item: &Item,
        context: Context,
        done: &mut Done,
    ) -> Option<(OperationId, Called)> {
        let id = item.id(context.ordinal);
        let mut called = match *item {
            Item::Operation(ref signed) => self.operate(&signed.operation, context, done)?,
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

    /// Enters the changes of a call, and does what it has asked for.
    pub(super) fn commit(&mut self, called: &mut Called, done: &mut Done) {
        done.fuel = done.fuel.saturating_add(called.budget_fuel());
        done.changed.extend(self.apply(take(&mut called.changes)));
        for (object, request) in &called.requests {
            self.queues(done).grant(object, request);
            if let Request::Wake(refill) = request {
                self.wake(object, *refill, done);
            }
        }
    }

    /// Calls an operation's method; `None` if it may not run now.
    ///
    /// It runs as long as its payer has any allowance, though sequencers list it only if that
    /// covers every call. So the operations that were listed together are still paid for when the
    /// first of them have used some.
    fn operate(&self, operation: &Operation, context: Context, done: &mut Done) -> Option<Called> {
        let (object, caller) = (operation.object, operation.caller.address());
        let lane = lanes::advance(&self.states, operation, context.time_us)
            .filter(|_| self.is_open(&object))?;
        done.tab = self
            .purse(&object, &caller, operation.payer)
            .map(|purse| Tab::new(purse, 0, &self.states, context.time_us));
        if done.tab.as_ref().is_some_and(|tab| tab.allowance == 0) {
            return None;
        }
        let context =
            Context { object, caller, behalf: caller, expires_us: operation.expires_us, ..context };
        let call = Call::new(context, &self.states, operation.fuel);
        let mut called =
            self.paid_for(self.run_method(call, operation.method, &operation.arguments), done);
        called.changes.extend(lane);
        Some(called)
    }

    /// Calls a method that an operation names.
    pub(super) fn run_method(&self, call: Call, method: u32, arguments: &[u8]) -> Called {
        if method == RETRY {
            self.retry(call, arguments)
        } else {
            self.call(call, method, arguments)
        }
    }

    /// Runs the operation at `ordinal` again, and shows what it has touched of `object`. `entries`:
    /// those from the next one of this state on. `None` if the operation is not in them, or has not
    /// run there.
    #[must_use]
    pub fn replay(
        mut self,
        entries: impl Iterator<Item = Entry>,
        ordinal: u64,
        object: Address,
    ) -> Option<Replay> {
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
