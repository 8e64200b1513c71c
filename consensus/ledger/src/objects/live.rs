//! [`LiveObjects`] is the live state of a shard's objects. This file finds an object's program and
//! calls it, both for log entries and for queries.
//!
//! Most objects run a WebAssembly module, and have a record (`Instance`) in the registry. Two
//! objects of each shard are built in and have no record: the registry itself, and a [key-value
//! table](super::KeyValue).

use super::budgets;
use super::call::{Call, Called, Context, MAX_FUEL, Shard};
use super::change_log::{ChangeLog, ReadSet, VOLATILE};
use super::charges;
use super::description::{INIT, MethodKind};
use super::engine::Module;
use super::failure::{failure, refuse, unknown_method, unknown_object};
use super::instance::{Instance, TABLE_PROGRAM, Upgrade};
use super::key_value::KeyValue;
use super::lanes;
use super::program::Program;
use super::programs::Programs;
use super::queue::{self, Queues};
use super::records::{self, instance_key, program_prefix};
use super::registry::Registry;
use super::size::Storage;
use super::state::{Bytes, Changes, SAVED, States};
use super::tab::Tab;
use smt_consensus::budget::{Budget, Used};
use smt_consensus::ports::{LaneState, Ran};
use smt_types::log::{MAX_ENTRY_ITEMS, ordinal};
use smt_types::operation::{Cause, Outcome};
pub use smt_types::registry::{built_in, registry_of};
use smt_types::{Address, Amount, Budgets, Digest, LaneId, Limits, Rules, Seq, ShardAddress};
use std::sync::Arc;

/// The maximum number of programs that a replay compiles. A replay runs on an earlier state, so it
/// must recompile the programs that have been removed since.
const REMOVED_MAX: usize = 8;

/// The state of a shard's objects after all log entries up to some position. A clone is cheap and
/// is not affected by later changes, so readers on other threads use one.
#[derive(Clone, Debug)]
pub struct LiveObjects {
    shard: ShardAddress,
    /// The limits from the genesis. The budgets in them may have been changed since.
    pub(super) limits: Limits,
    pub(super) fee_account: Option<Address>,
    table: Address,
    pub(crate) registry: Address,
    pub(crate) states: States,
    pub(crate) programs: Programs,
    pub(crate) ran: u64,
    pub(super) change_log: ChangeLog,
}

/// The results of running one log entry, which accumulate as its items run.
#[derive(Debug, Default)]
pub(crate) struct Done {
    pub(crate) ran: Vec<Ran>,
    pub(crate) changed: Vec<Bytes>,
    pub(super) fuel: u64,
    pub(super) used: Vec<Used>,
    pub(super) budget: Budget,
    /// The payer of the running item, and the maximum gas that the item may cost. It is `None` on a
    /// network without prices, and for a `Deliver` item, which only moves messages into the
    /// objects' queues.
    pub(super) tab: Option<Tab>,
    pub(super) gas: u64,
    /// The price of `gas`, which goes to the shard's fee account.
    pub(super) gas_fees: Amount,
}

/// The answer of a method that only reads.
#[derive(Debug)]
pub struct Queried {
    /// The answer.
    pub outcome: Outcome,
    /// The fuel that the getter has used.
    pub fuel: u64,
    /// What the answer depends on, including [the time](ReadSet::is_volatile).
    pub reads: ReadSet,
    /// Whether the getter has asked for its caller, with or without a login. If not, the answer is
    /// the same for all callers.
    pub has_read_caller: bool,
}

impl Queried {
    /// Returns the approximate memory that the answer takes, in bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.reads.bytes().saturating_add(
            self.outcome.as_ref().map_or_else(|failure| failure.text.len(), Vec::len),
        )
    }
}

pub(super) struct Found {
    pub(super) program: Arc<dyn Program>,
    /// The hash of the program, or zeros for a built-in program.
    hash: Digest,
    owner: Address,
    upgrade: Option<Upgrade>,
}

/// Returns the JSON description of the methods of `object` if it is a built-in object of `shard`,
/// and otherwise `None`.
#[must_use]
pub fn built_in_description(shard: ShardAddress, object: &Address) -> Option<&'static str> {
    // A restart of the network from a new genesis may have split a larger shard to make this one.
    // The built-in table of that larger shard keeps its address, so check the tables of all
    // enclosing shard addresses too.
    let mut tables = (0..=shard.level()).filter_map(|level| shard.prefix(level)).map(built_in);
    if tables.any(|table| table == *object) {
        return Some(KeyValue::DESCRIPTION);
    }
    (*object == registry_of(shard)).then_some(Registry::DESCRIPTION)
}

impl LiveObjects {
    pub(crate) fn new(
        shard: ShardAddress,
        limits: Limits,
        rules: Rules,
        states: States,
        ran: u64,
    ) -> LiveObjects {
        let mut live = LiveObjects {
            shard,
            limits,
            fee_account: None,
            table: built_in(shard),
            registry: registry_of(shard),
            states,
            programs: Programs::new(rules),
            ran,
            change_log: ChangeLog::after(ran),
        };
        live.uncompiled().iter().for_each(|program| live.compile(program));
        live
    }

    pub(crate) fn change_rules(&mut self, rules: Rules) {
        self.programs.rules = rules;
    }

    /// Returns a copy with the earlier `states`, the result of the log up to position `ran`. The
    /// copy lacks the compiled programs that have been removed since: see
    /// [`LiveObjects::with_removed_programs`].
    pub(crate) fn at(&self, states: States, ran: u64) -> LiveObjects {
        LiveObjects { states, ran, change_log: ChangeLog::after(ran), ..self.clone() }
    }

    /// Compiles the programs that are published in this earlier state but have been removed since.
    /// Returns `None` if there are more than `REMOVED_MAX`, because the client would wait too long.
    pub(super) fn with_removed_programs(mut self) -> Option<LiveObjects> {
        let removed = Some(self.uncompiled()).filter(|removed| removed.len() <= REMOVED_MAX)?;
        removed.iter().for_each(|program| self.compile(program));
        Some(self)
    }

    fn uncompiled(&self) -> Vec<Digest> {
        let prefix = program_prefix(&self.registry);
        let rows = self.states.starting_at(&prefix);
        let programs =
            rows.map_while(|(key, _)| key.strip_prefix(&*prefix)?.try_into().ok().map(Digest));
        programs.filter(|program| self.programs.get(program).is_none()).collect()
    }

    fn compile(&mut self, program: &Digest) {
        if let Some(bytes) = self.program(program) {
            // The registry checks each module before publishing it. So compiling can fail only in a
            // state that no quorum has certified, which may contain anything. The error is ignored,
            // and the module's objects then have no program.
            drop(self.programs.insert(*program, &bytes));
        }
    }

    /// Returns the shard's limits and prices, with its current budgets.
    #[must_use]
    pub fn limits(&self) -> Limits {
        let Budgets { fuel_per_second, bytes_per_second, .. } = self.budgets();
        Limits { fuel_per_second, bytes_per_second, ..self.limits }
    }

    /// Returns the fuel and bytes that the shard's objects may use per second.
    #[must_use]
    pub fn budgets(&self) -> Budgets {
        budgets::get(&self.states, &self.limits)
    }

    pub(super) fn storage(&self) -> Storage {
        Storage { table: self.table, registry: self.registry, prices: self.limits.prices }
    }

    /// Returns the account that collects the shard's fees, or `None` on a network without prices.
    #[must_use]
    pub fn fee_account(&self) -> Option<Address> {
        self.fee_account
    }

    /// Returns what is left of the shard's budget of fuel and bytes after the last entry.
    #[must_use]
    pub fn budget(&self) -> Budget {
        super::queue::budget(&self.states)
    }

    /// Returns the position of the last log entry that has run.
    #[must_use]
    pub fn ran(&self) -> u64 {
        self.ran
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = (Vec<u8>, &[u8])> {
        self.states.iter()
    }

    /// Returns the highest ordinal that an operation in the last entry could have.
    #[must_use]
    pub fn last_ordinal(&self) -> u64 {
        ordinal(self.ran, MAX_ENTRY_ITEMS.saturating_sub(1))
    }

    /// Returns whether there is an object at this address.
    #[must_use]
    pub fn has(&self, object: &Address) -> bool {
        [self.table, self.registry].contains(object)
            || self.instance(object).is_some_and(|found| !found.is_removed())
    }

    /// Returns the registry's record of an object that is not built in. The record of a removed
    /// object remains until its state is deleted.
    #[must_use]
    pub fn instance(&self, object: &Address) -> Option<Instance> {
        records::instance(&self.registry, &self.states, object)
    }

    /// Returns an object's description as JSON, or `None` if there is no such object.
    #[must_use]
    pub fn description(&self, object: &Address) -> Option<String> {
        self.find(object).map(|found| found.program.description().to_owned())
    }

    /// Returns the bytes of a published program.
    #[must_use]
    pub fn program(&self, program: &Digest) -> Option<Vec<u8>> {
        records::module(&self.registry, &self.states, program)
    }

    pub(crate) fn module(&self, program: &Digest) -> Option<Arc<Module>> {
        self.programs.get(program)
    }

    pub(super) fn find(&self, object: &Address) -> Option<Found> {
        self.find_by(object, || self.instance(object).filter(|found| !found.is_removed()))
    }

    /// Finds the program of a call's object. It sees the call's uncommitted changes, because the
    /// operation may have created or destroyed the object.
    fn find_for(&self, call: &Call) -> Option<Found> {
        self.find_by(&call.context.object, || call.instance(&self.registry, &call.context.object))
    }

    fn find_by(
        &self,
        object: &Address,
        instance: impl FnOnce() -> Option<Instance>,
    ) -> Option<Found> {
        let built_in = |program| {
            Some(Found { program, hash: Digest::ZERO, owner: Address::default(), upgrade: None })
        };
        if *object == self.table {
            return built_in(Arc::new(KeyValue));
        }
        if *object == self.registry {
            let (shard, storage, programs) = (self.shard, self.storage(), self.programs.clone());
            return built_in(Arc::new(Registry { shard, storage, programs }));
        }
        let Instance { program, owner, upgrade, .. } = instance()?;
        // This object was the built-in table of a shard that a restart has split.
        if program == TABLE_PROGRAM {
            return built_in(Arc::new(KeyValue));
        }
        Some(Found { program: self.module(&program)?, hash: program, owner, upgrade })
    }

    /// Returns the time of the last log entry that has run, in microseconds.
    #[must_use]
    pub fn time_us(&self) -> u64 {
        queue::time_us(&self.states)
    }

    /// Returns whether the object exists and accepts operations now. An upgrade blocks operations
    /// until its final cleanup.
    pub(super) fn is_open(&self, object: &Address) -> bool {
        match self.instance(object) {
            Some(instance) => instance.upgrade.is_none_or(|upgrade| upgrade.is_open()),
            None => self.has(object),
        }
    }

    /// Returns the state of a [lane](LaneId), or `None` if its object does not exist.
    #[must_use]
    pub fn lane(&self, lane: &LaneId) -> Option<LaneState> {
        let is_open = self.is_open(&lane.object);
        let row = lanes::row(&self.states, lane, self.time_us());
        // A new or forgotten lane starts at seq 0.
        let (next, until_us) = row.map_or((Seq(0), u64::MAX), |row| (row.next, row.until_us));
        (is_open || self.has(&lane.object)).then_some(LaneState { next, until_us, is_open })
    }

    /// Returns the seq that runs next in a lane, whether or not its object still exists.
    pub(crate) fn next_seq(&self, lane: &LaneId) -> Seq {
        lanes::row(&self.states, lane, self.time_us()).map_or(Seq(0), |row| row.next)
    }

    /// Applies changes, compiles the programs that they publish, and drops the programs that they
    /// remove. Returns the changed keys.
    pub(crate) fn apply(&mut self, changes: Changes) -> Vec<Bytes> {
        if changes.is_empty() {
            return Vec::new();
        }
        let (keys, registry) =
            (charges::enter(&self.storage(), &mut self.states, changes), self.registry);
        for key in keys.iter().filter(|key| key.starts_with(&registry.0)) {
            let hash = key.strip_prefix(&*program_prefix(&registry));
            let Some(program) = hash.and_then(|hash| hash.try_into().ok()).map(Digest) else {
                continue;
            };
            if !self.states.contains_key(key) {
                self.programs.remove(&program);
            } else if self.programs.get(&program).is_none() {
                self.compile(&program);
            }
        }
        keys
    }

    /// Borrows the objects' [queues](queue) for changing. Each changed key is noted in `done`.
    pub(super) fn queues<'a>(&'a mut self, done: &'a mut Done) -> Queues<'a> {
        Queues {
            registry: self.registry,
            has_prices: self.limits.prices.is_some(),
            states: &mut self.states,
            changed: &mut done.changed,
        }
    }

    pub(super) fn context(&self, program: Digest, owner: Address, context: Context) -> Context {
        Context { program, owner, registry: self.registry, fee: self.limits.fee(), ..context }
    }

    /// Calls a method of an object's program, without checking that the method is public. The call
    /// fails if an upgrade blocks it or if it exceeds a quota.
    pub(super) fn enter(
        &self,
        found: &Found,
        mut call: Call,
        method: u32,
        arguments: &[u8],
    ) -> Called {
        if let Some(upgrade) = found.upgrade.as_ref().filter(|upgrade| !upgrade.is_open()) {
            if !call.is_query {
                let text = "the object is being upgraded; call it again in a moment";
                return Called::failed(failure(Cause::Upgrading, text));
            }
            if upgrade.has_saved() {
                // The state is half converted, so let the query read the copy that the upgrade has
                // saved under the key prefix `SAVED`.
                call.base.extend(SAVED);
            }
        }
        // The lines that programs log during an operation are shown to the owner of the operation's
        // object. So if a nested call enters an object with another owner, its lines are dropped.
        // Built-in objects have no owner and are exempt, so that the lines are kept when the
        // registry calls a new object's `init`.
        let owners = [call.context.owner, found.owner];
        let is_foreign = call.context.owner != found.owner && !owners.contains(&Address::default());
        call.context = self.context(found.hash, found.owner, call.context);
        call.fuel = call.fuel.min(found.program.fuel_max());
        call.objects = Some(Box::new(self.clone()));
        let mut called = call.run(&*found.program, method, arguments);
        if is_foreign {
            called.outputs.log.clear();
        }
        charges::admit(&self.storage(), &self.states, called)
    }

    /// Calls a method that only reads. `time_us` is the time that the method sees, and `caller` is
    /// the logged-in key, if any. Returns `None` if there is no such object.
    #[must_use]
    pub fn query(
        &self,
        object: &Address,
        method: u32,
        arguments: &[u8],
        time_us: u64,
        caller: Option<Address>,
    ) -> Option<Queried> {
        let caller = caller.unwrap_or_default();
        let context = Context {
            object: *object,
            caller,
            ordinal: self.last_ordinal(),
            time_us,
            ..Context::default()
        };
        let call = Call { is_query: true, ..Call::new(context, &self.states, MAX_FUEL) };
        let Called { outcome, mut reads, has_read_caller, fuel, .. } =
            self.has(object).then(|| self.call(call, method, arguments))?;
        // The registry does not record what it reads, so assume that its answer depends on the time
        // and the caller.
        reads.extend((*object == self.registry).then_some(VOLATILE));
        let has_read_caller = has_read_caller || *object == self.registry;
        Some(Queried { outcome, fuel, reads: ReadSet::new(reads), has_read_caller })
    }

    /// Returns the keys that the newest entries have changed.
    #[must_use]
    pub fn change_log(&self) -> &ChangeLog {
        &self.change_log
    }
}

impl Shard for LiveObjects {
    fn storage(&self) -> Storage {
        LiveObjects::storage(self)
    }

    fn takes_replies(&self, program: &Digest, method: u32) -> bool {
        self.module(program).is_some_and(|module| {
            module.description.method(method).is_some_and(|method| method.kind == MethodKind::Reply)
        })
    }

    fn offers(&self, program: &Digest, method: u32) -> bool {
        self.module(program).is_some_and(|module| module.offers(method))
    }

    fn init(&self, call: Call, arguments: &[u8]) -> Called {
        let Some(found) = self.find_for(&call) else { return Called::failed(unknown_object()) };
        self.enter(&found, call, INIT, arguments)
    }

    fn call(&self, call: Call, method: u32, arguments: &[u8]) -> Called {
        let (object, is_query) = (call.context.object, call.is_query);
        let mut called = match self.find_for(&call) {
            None => Called::failed(unknown_object()),
            Some(found) if !found.program.offers(method) => Called::failed(unknown_method(method)),
            Some(found)
                if call.context.amount != Amount::ZERO && !found.program.is_payable(method) =>
            {
                Called::failed(refuse("not_payable", format!("method {method} takes no money")))
            }
            Some(found) => self.enter(&found, call, method, arguments),
        };
        if is_query {
            // An upgrade could change the answer, so the query also depends on the object's
            // registry record.
            let instance = instance_key(&self.registry, &object);
            called.reads.push((instance.clone(), instance));
        }
        called
    }
}
