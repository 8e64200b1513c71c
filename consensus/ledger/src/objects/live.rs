//! The live state of all objects: finds an object's program, calls it, and answers queries.

use super::budgets;
use super::call::{Call, Called, Context, MAX_FUEL, Shard};
use super::charges;
use super::description::{INIT, MethodKind};
use super::engine::Module;
use super::failure::{failure, refuse, unknown_method, unknown_object};
use super::instance::{Instance, TABLE_PROGRAM, Upgrade};
use super::journal::{Journal, ReadSet, VOLATILE};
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

/// Most removed programs that a replay compiles again.
const REMOVED_MAX: usize = 8;

/// What all operations up to an entry of the log have made of a shard's objects. A copy costs
/// nothing and stays as it is: readers on other threads take one.
#[derive(Clone, Debug)]
pub struct LiveObjects {
    shard: ShardAddress,
    /// Those of the genesis.
    pub(super) limits: Limits,
    pub(super) fee_account: Option<Address>,
    table: Address,
    pub(crate) registry: Address,
    pub(crate) states: States,
    /// The programs that `states` has published.
    pub(crate) programs: Programs,
    pub(crate) ran: u64,
    pub(super) journal: Journal,
}

/// What an entry of the log has done.
#[derive(Debug, Default)]
pub(crate) struct Done {
    pub(crate) ran: Vec<Ran>,
    /// Keys that it has changed.
    pub(crate) changed: Vec<Bytes>,
    pub(super) fuel: u64,
    /// What each item has used, and the buckets after that.
    pub(super) used: Vec<Used>,
    pub(super) budget: Budget,
    /// Who pays for the item that is running. `None` without prices, and for a delivery.
    pub(super) tab: Option<Tab>,
    /// The gas that the items have taken from balances, and the money that the fee account gets for
    /// it.
    pub(super) gas: u64,
    pub(super) gas_fees: Amount,
}

/// The answer of a method that only reads.
#[derive(Debug)]
pub struct Queried {
    /// The answer.
    pub outcome: Outcome,
    /// Fuel that it has used.
    pub fuel: u64,
    /// What the answer depends on, including [the time](ReadSet::is_volatile).
    pub reads: ReadSet,
    /// Whether the getter has asked who calls, with or without a login. If not, everybody gets this
    /// answer.
    pub has_read_caller: bool,
}

impl Queried {
    /// The memory that it takes, about.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.reads.bytes().saturating_add(
            self.outcome.as_ref().map_or_else(|failure| failure.text.len(), Vec::len),
        )
    }
}

/// A program, and the object that runs it.
pub(super) struct Found {
    pub(super) program: Arc<dyn Program>,
    hash: Digest,
    owner: Address,
    upgrade: Option<Upgrade>,
}

/// The description of an object of a shard, if it is a built-in one.
#[must_use]
pub fn built_in_description(shard: ShardAddress, object: &Address) -> Option<&'static str> {
    // The table of a shard that a restart has split stays at its address.
    let mut tables = (0..=shard.level()).filter_map(|level| shard.prefix(level)).map(built_in);
    if tables.any(|table| table == *object) {
        return Some(KeyValue::DESCRIPTION);
    }
    (*object == registry_of(shard)).then_some(Registry::DESCRIPTION)
}

impl LiveObjects {
    /// The live state whose last entry is number `ran`. Compiles all its programs.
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
            journal: Journal::after(ran),
        };
        live.uncompiled().iter().for_each(|program| live.compile(program));
        live
    }

    /// Modules that are published from now on are checked by `rules`.
    pub(crate) fn change_rules(&mut self, rules: Rules) {
        self.programs.rules = rules;
    }

    /// The same objects in an earlier state, whose last entry is number `ran`. It lacks the
    /// programs that have been removed since: see [`LiveObjects::with_removed_programs`].
    pub(crate) fn at(&self, states: States, ran: u64) -> LiveObjects {
        LiveObjects { states, ran, journal: Journal::after(ran), ..self.clone() }
    }

    /// Compiles the programs that this earlier state has and the newest lacks. `None` if they are
    /// too many for a reader to wait for.
    pub(super) fn with_removed_programs(mut self) -> Option<LiveObjects> {
        let removed = Some(self.uncompiled()).filter(|removed| removed.len() <= REMOVED_MAX)?;
        removed.iter().for_each(|program| self.compile(program));
        Some(self)
    }

    /// The published programs that are not compiled.
    fn uncompiled(&self) -> Vec<Digest> {
        let prefix = program_prefix(&self.registry);
        let rows = self.states.starting_at(&prefix);
        let programs =
            rows.map_while(|(key, _)| key.strip_prefix(&*prefix)?.try_into().ok().map(Digest));
        programs.filter(|program| self.programs.get(program).is_none()).collect()
    }

    fn compile(&mut self, program: &Digest) {
        if let Some(bytes) = self.program(program) {
            // The registry has checked it. A state that nobody has certified can hold anything, and
            // its objects then have no program.
            drop(self.programs.insert(*program, &bytes));
        }
    }

    /// The bounds of the shard with its present budgets, and prices.
    #[must_use]
    pub fn limits(&self) -> Limits {
        let Budgets { fuel_per_second, bytes_per_second, .. } = self.budgets();
        Limits { fuel_per_second, bytes_per_second, ..self.limits }
    }

    /// The rates of the buckets.
    #[must_use]
    pub fn budgets(&self) -> Budgets {
        budgets::get(&self.states, &self.limits)
    }

    pub(super) fn storage(&self) -> Storage {
        Storage { table: self.table, registry: self.registry, prices: self.limits.prices }
    }

    /// The account that collects the shard's fees; `None` without prices.
    #[must_use]
    pub fn fee_account(&self) -> Option<Address> {
        self.fee_account
    }

    /// The buckets after the last entry.
    #[must_use]
    pub fn budget(&self) -> Budget {
        super::queue::budget(&self.states)
    }

    /// Position of the last entry that has been run.
    #[must_use]
    pub fn ran(&self) -> u64 {
        self.ran
    }

    /// All objects' states: object ‖ key, and value.
    pub(crate) fn all(&self) -> impl Iterator<Item = (Vec<u8>, &[u8])> {
        self.states.iter()
    }

    /// The highest ordinal that an operation in it could have.
    #[must_use]
    pub fn last_ordinal(&self) -> u64 {
        ordinal(self.ran, MAX_ENTRY_ITEMS.saturating_sub(1))
    }

    /// Whether there is an object at this address.
    #[must_use]
    pub fn has(&self, object: &Address) -> bool {
        [self.table, self.registry].contains(object)
            || self.instance(object).is_some_and(|found| !found.is_removed())
    }

    /// An object that somebody has created. After its removal, this stays until its state is
    /// deleted.
    #[must_use]
    pub fn instance(&self, object: &Address) -> Option<Instance> {
        records::instance(&self.registry, &self.states, object)
    }

    /// What an object offers, as JSON. `None` if there is no such object.
    #[must_use]
    pub fn description(&self, object: &Address) -> Option<String> {
        self.find(object).map(|found| found.program.description().to_owned())
    }

    /// The bytes of a published program.
    #[must_use]
    pub fn program(&self, program: &Digest) -> Option<Vec<u8>> {
        records::module(&self.registry, &self.states, program)
    }

    /// A published program.
    pub(crate) fn module(&self, program: &Digest) -> Option<Arc<Module>> {
        self.programs.get(program)
    }

    pub(super) fn find(&self, object: &Address) -> Option<Found> {
        self.find_by(object, || self.instance(object).filter(|found| !found.is_removed()))
    }

    /// The same for the object of a call, whose operation may have created or destroyed it.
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
        if program == TABLE_PROGRAM {
            return built_in(Arc::new(KeyValue));
        }
        Some(Found { program: self.module(&program)?, hash: program, owner, upgrade })
    }

    /// The log's time: that of the last entry that has been run, microseconds.
    #[must_use]
    pub fn time_us(&self) -> u64 {
        queue::time_us(&self.states)
    }

    /// Whether there is an object at this address that takes operations now.
    pub(super) fn is_open(&self, object: &Address) -> bool {
        match self.instance(object) {
            Some(instance) => instance.upgrade.is_none_or(|upgrade| upgrade.is_open()),
            None => self.has(object),
        }
    }

    /// A lane. `None` if there is no such object.
    #[must_use]
    pub fn lane(&self, lane: &LaneId) -> Option<LaneState> {
        let is_open = self.is_open(&lane.object);
        let row = lanes::row(&self.states, lane, self.time_us());
        let (next, until_us) = row.map_or((Seq(0), u64::MAX), |row| (row.next, row.until_us));
        (is_open || self.has(&lane.object)).then_some(LaneState { next, until_us, is_open })
    }

    /// The seq that runs next in a lane, whether or not its object still exists.
    pub(crate) fn next_seq(&self, lane: &LaneId) -> Seq {
        lanes::row(&self.states, lane, self.time_us()).map_or(Seq(0), |row| row.next)
    }

    /// Enters changes, compiles the programs that they publish, and drops those that they remove.
    /// Returns their keys.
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

    pub(super) fn queues<'a>(&'a mut self, done: &'a mut Done) -> Queues<'a> {
        Queues {
            registry: self.registry,
            has_prices: self.limits.prices.is_some(),
            states: &mut self.states,
            changed: &mut done.changed,
        }
    }

    /// Completes the context of a call with what follows from its object and the shard.
    pub(super) fn context(&self, program: Digest, owner: Address, context: Context) -> Context {
        Context { program, owner, registry: self.registry, fee: self.limits.fee(), ..context }
    }

    /// Calls any method of an object's program.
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
                call.base.extend(SAVED);
            }
        }
        // An operation's log is for the owner of its object. Built-in objects have no owner, and
        // pass on the log of `init`.
        let owners = [call.context.owner, found.owner];
        let is_foreign = call.context.owner != found.owner && !owners.contains(&Address::default());
        call.context = self.context(found.hash, found.owner, call.context);
        call.fuel = call.fuel.min(found.program.fuel_max());
        call.objects = Some(Box::new(self.clone()));
        let mut called = call.run(&*found.program, method, arguments);
        if is_foreign {
            called.notes.log.clear();
        }
        charges::admit(&self.storage(), &self.states, called)
    }

    /// Calls a method that only reads. `None` if there is no such object. `time_us`: the time that
    /// it sees. `caller`: who has logged in.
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
        // The registry does not record what it reads.
        reads.extend((*object == self.registry).then_some(VOLATILE));
        let has_read_caller = has_read_caller || *object == self.registry;
        Some(Queried { outcome, fuel, reads: ReadSet::new(reads), has_read_caller })
    }

    /// What the newest entries have changed.
    #[must_use]
    pub fn journal(&self) -> &Journal {
        &self.journal
    }
}

impl Shard for LiveObjects {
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
            // Another program may answer differently.
            let instance = instance_key(&self.registry, &object);
            called.reads.push((instance.clone(), instance));
        }
        called
    }
}
