//! The live state of all objects, with the programs that run on it.

use super::call::{
    Bytes, Call, Called, Changes, Context, FIRST_KEY_BYTE, MAX_FUEL, Reads, States, apply, before_own, failure,
    full_key, unknown_method, unknown_object,
};
use super::engine::Module;
use super::engine_cache::EngineCache;
use super::key_value::KeyValue;
use super::outbound::SEND_FUEL;
use super::program::Program;
use super::queue::Queues;
use super::registry::{self, Instance, Registry, instance_key};
use super::size;
use super::upgrade::{SAVED, Upgrade};
use smt_consensus::links::MAX_SENT_BY_OBJECTS;
use smt_consensus::order::log::UNCUT_MAX;
use smt_consensus::planted::{Bug, planted};
use smt_consensus::ports::Ran;
use smt_types::log::{Entry, Item, MAX_ENTRY_ITEMS, ordinal, position_of};
use smt_types::operation::{Cause, Outcome};
use smt_types::{
    Address, Canonical, Digest, Domain, Operation, OperationId, PublicKey, Rules, Seq, ShardAddress, hash,
};
use std::collections::BTreeSet;
use std::mem::take;
use std::ops::Bound;
use std::sync::Arc;

/// Fuel of an entry of the log. Once its operations have used so much, the rest of them wait for another entry.
const ENTRY_FUEL: u64 = 10_000_000;

/// The same for deliveries and calls from queues. Nobody waits for their answers, so they get less.
const TASK_FUEL: u64 = 2_000_000;

const _: () = assert!(UNCUT_MAX * (ENTRY_FUEL + MAX_FUEL) / SEND_FUEL <= MAX_SENT_BY_OBJECTS as u64);

/// What all operations up to an entry of the log have made of a shard's objects. A copy costs nothing and stays as it is: readers on other threads
/// take one.
#[derive(Clone, Debug)]
pub struct LiveObjects {
    pub(super) shard: ShardAddress,
    table: Address,
    pub(crate) registry: Address,
    pub(crate) states: States,
    pub(crate) modules: Arc<EngineCache>,
    pub(crate) ran: u64,
}

/// What an entry of the log has done.
#[derive(Debug, Default)]
pub(crate) struct Done {
    pub(crate) ran: Vec<Ran>,
    /// Keys that it has changed.
    pub(crate) changed: Vec<Bytes>,
    pub(super) fuel: u64,
}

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

/// The answer of a method that only reads.
#[derive(Debug)]
pub struct Queried {
    /// The answer.
    pub outcome: Outcome,
    /// Fuel that it has used.
    pub fuel: u64,
    reads: Reads,
}

/// A program, and the object that runs it.
pub(super) struct Found {
    pub(super) program: Arc<dyn Program>,
    owner: Address,
    upgrade: Option<Upgrade>,
}

fn built_in_objects(shard: ShardAddress) -> impl Iterator<Item = Address> {
    let address = move |number: u32| Address::of_object(hash::hash_of(Domain::BuiltInObject, &(shard, number)).0);
    (0..=u32::MAX).map(address).filter(move |address| shard.contains(address))
}

/// The address of the built-in table of a shard.
#[must_use]
pub fn built_in(shard: ShardAddress) -> Address {
    built_in_objects(shard).next().unwrap_or_default()
}

/// The address of the registry of a shard.
#[must_use]
pub fn registry_of(shard: ShardAddress) -> Address {
    built_in_objects(shard).nth(1).unwrap_or_default()
}

fn caller_key(object: &Address, caller: &PublicKey) -> Vec<u8> {
    [&object.0[..], &[0], caller.as_bytes()].concat()
}

impl LiveObjects {
    /// The live state whose last entry is number `ran`.
    pub(crate) fn new(shard: ShardAddress, rules: Rules, states: States, ran: u64) -> LiveObjects {
        let modules = Arc::new(EngineCache::new(rules.has_floats()));
        LiveObjects { shard, table: built_in(shard), registry: registry_of(shard), states, modules, ran }
    }

    /// Which modules are valid depends on the rules, so all are compiled again.
    pub(crate) fn change_rules(&mut self, rules: Rules) {
        self.modules = Arc::new(EngineCache::new(rules.has_floats()));
    }

    /// The same objects in another state, whose last entry is number `ran`.
    pub(crate) fn at(&self, states: States, ran: u64) -> LiveObjects {
        LiveObjects { states, ran, ..self.clone() }
    }

    /// Position of the last entry that has been run.
    #[must_use]
    pub fn ran(&self) -> u64 {
        self.ran
    }

    /// All objects' states: object ‖ key, and value.
    pub(crate) fn all(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        self.states.iter().map(|(key, value)| (&**key, &**value))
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
            || self.states.contains_key(instance_key(&self.registry, object).as_slice())
    }

    /// An object that somebody has created.
    #[must_use]
    pub fn instance(&self, object: &Address) -> Option<Instance> {
        registry::instance(&self.registry, &self.states, object)
    }

    /// What an object offers, as JSON. `None` if there is no such object.
    #[must_use]
    pub fn description(&self, object: &Address) -> Option<String> {
        self.find(object).map(|found| found.program.description().to_owned())
    }

    /// The bytes of a published program.
    #[must_use]
    pub fn program(&self, program: &Digest) -> Option<Vec<u8>> {
        registry::module(&self.registry, &self.states, program)
    }

    /// A published program. It is compiled when it is first needed.
    pub(crate) fn module(&self, program: &Digest) -> Option<Arc<Module>> {
        self.modules.find(program, || self.program(program))
    }

    pub(super) fn find(&self, object: &Address) -> Option<Found> {
        let built_in = |program| Some(Found { program, owner: Address::default(), upgrade: None });
        if *object == self.table {
            return built_in(Arc::new(KeyValue));
        }
        if *object == self.registry {
            return built_in(Arc::new(Registry { shard: self.shard, modules: self.modules.clone() }));
        }
        let Instance { program, owner, upgrade, .. } = self.instance(object)?;
        Some(Found { program: self.module(&program)?, owner, upgrade })
    }

    /// The caller's next seq at an object and the id of its last operation there. `None` if there is no such object.
    #[must_use]
    pub fn caller(&self, object: &Address, caller: &PublicKey) -> Option<(Seq, OperationId)> {
        let stored = self.states.get(caller_key(object, caller).as_slice());
        match stored {
            Some(bytes) => Some(Canonical::from_bytes(bytes, bytes.len()).unwrap_or_default()),
            None => self.has(object).then(Default::default),
        }
    }

    /// Enters changes. Returns their keys.
    pub(crate) fn apply(&mut self, mut changes: Changes) -> Vec<Bytes> {
        changes.extend(size::rows(&self.states, &changes));
        apply(&mut self.states, changes)
    }

    pub(super) fn queues<'a>(&'a mut self, done: &'a mut Done) -> Queues<'a> {
        Queues { states: &mut self.states, changed: &mut done.changed }
    }

    /// Runs the next entry. Items of unknown objects, those before or after their turn, and those for which the entry has no fuel left are as
    /// if they were not there.
    pub(crate) fn run(&mut self, entry: &Entry) -> Done {
        let (mut done, context) = self.run_items(entry, usize::MAX);
        done.changed.extend(self.upgrade(context(MAX_ENTRY_ITEMS.saturating_sub(1))));
        self.ran = entry.signed.header.position;
        done
    }

    /// Runs the first items of an entry. Also returns what calls see at each index: when they are, and their seed.
    fn run_items(&mut self, entry: &Entry, count: usize) -> (Done, impl Fn(u16) -> Context + use<>) {
        let (mut done, header) = (Done::default(), &entry.signed.header);
        let (position, digest) = (header.position, header.digest());
        let time_us = self.queues(&mut done).begin(header.dense.time_us);
        let context = move |index| {
            let seed = hash::hash_of(Domain::OperationSeed, &(digest, index));
            Context { ordinal: ordinal(position, index), time_us, seed, ..Context::default() }
        };
        for (item, index) in entry.items.iter().zip(0u16..).take(count) {
            let context = context(index);
            if let Some((id, Called { outcome, notes, .. })) = self.run_item(item, context, &mut done) {
                done.ran.push(Ran { ordinal: context.ordinal, id, outcome, notes });
            }
        }
        (done, context)
    }

    /// Runs an item and enters its changes. Returns its call, if it has made one. `context` lacks the object and people.
    fn run_item(&mut self, item: &Item, context: Context, done: &mut Done) -> Option<(OperationId, Called)> {
        if done.fuel >= if item.signed().is_some() { ENTRY_FUEL } else { TASK_FUEL } {
            return None;
        }
        let id = item.id(context.ordinal);
        let mut called = match *item {
            Item::Operation(ref signed) => self.operate(&signed.operation, id?, context)?,
            Item::Due { object, call } => self.due(call, Context { object, ..context }, done)?,
            Item::Deliver { epoch } => {
                self.deliver(epoch, done);
                return None;
            }
        };
        done.fuel = done.fuel.saturating_add(called.fuel);
        done.changed.extend(self.apply(take(&mut called.changes)));
        for (object, request) in &called.requests {
            self.queues(done).grant(object, request);
        }
        Some((id?, called))
    }

    /// Calls an operation's method; `None` if it is not its caller's next one, or if there is no such object.
    fn operate(&self, operation: &Operation, id: OperationId, context: Context) -> Option<Called> {
        let (object, caller) = (operation.object, operation.caller);
        let (next, _) = self.caller(&object, &caller)?;
        let is_next = next == operation.seq || planted(Bug::IgnoreOperationSeq);
        let after = next.next().filter(|_| is_next)?;
        let call = Call::new(Context { object, caller: caller.address(), ..context }, &self.states, operation.fuel);
        let mut called = self.call(call, operation.method, &operation.arguments);
        called.changes.insert(caller_key(&object, &caller).into(), Some((after, id).to_bytes().into()));
        Some(called)
    }

    /// Calls a method that is open to everybody, at the object of the call's context.
    pub(super) fn call(&self, call: Call, method: u32, arguments: &[u8]) -> Called {
        let (object, is_query) = (call.context.object, call.is_query);
        let mut called = match self.find(&object) {
            None => Called::failed(unknown_object()),
            Some(found) if !found.program.offers(method) => Called::failed(unknown_method(method)),
            Some(found) => self.enter(&found, call, method, arguments),
        };
        if is_query {
            // Another program may answer differently.
            let instance = instance_key(&self.registry, &object);
            called.reads.push((instance.clone(), instance));
        }
        called
    }

    /// Calls any method of an object's program.
    pub(super) fn enter(&self, found: &Found, mut call: Call, method: u32, arguments: &[u8]) -> Called {
        if let Some(upgrade) = found.upgrade.as_ref().filter(|upgrade| !upgrade.is_open()) {
            if !call.is_query {
                let text = "the object is being upgraded; call it again in a moment";
                return Called::failed(failure(Cause::Upgrading, text));
            }
            if upgrade.has_saved() {
                call.base.extend(SAVED);
            }
        }
        call.context.owner = found.owner;
        call.fuel = call.fuel.min(found.program.fuel_max());
        call.objects = Some(self.clone());
        call.run(&*found.program, method, arguments)
    }

    /// Runs the operation at `ordinal` again. `entries`: those from the next one of this state on. `None` if the operation is not in them, or has not
    /// run there.
    #[must_use]
    pub fn replay(mut self, entries: impl Iterator<Item = Entry>, ordinal: u64) -> Option<Replay> {
        let (position, index) = position_of(ordinal);
        for entry in entries {
            if entry.signed.header.position < position {
                self.run(&entry);
                continue;
            }
            let (mut done, context) = self.run_items(&entry, index.into());
            let (item, before) = (entry.items.get(usize::from(index))?, self.states.clone());
            done.changed.clear();
            let (_, Called { outcome, fuel, reads, .. }) = self.run_item(item, context(index), &mut done)?;
            let object = item.object()?;
            let read = |(first, last): &(Vec<u8>, Vec<u8>)| {
                let range = (Bound::Included(first.as_slice()), Bound::Included(last.as_slice()));
                before.range::<_, [u8]>(range).map(|(key, _)| key.clone()).take(TOUCHED_MAX).collect::<Vec<_>>()
            };
            let keys: BTreeSet<Bytes> = reads.iter().flat_map(read).chain(done.changed).collect();
            let value = |states: &States, key: &Bytes| states.get(key).map(|value| value.to_vec());
            let touched = keys.iter().filter_map(|key| {
                let own = key.strip_prefix(&object.0[..]).filter(|own| own.first() >= Some(&FIRST_KEY_BYTE))?;
                Some((own.to_vec(), value(&before, key), value(&self.states, key)))
            });
            return Some(Replay { outcome, fuel, touched: touched.take(TOUCHED_MAX).collect() });
        }
        None
    }

    /// Calls a method that only reads. `None` if there is no such object. `time_us`: the time that it sees.
    #[must_use]
    pub fn query(&self, object: &Address, method: u32, arguments: &[u8], time_us: u64) -> Option<Queried> {
        let context = Context { object: *object, ordinal: self.last_ordinal(), time_us, ..Context::default() };
        let call = Call { is_query: true, ..Call::new(context, &self.states, MAX_FUEL) };
        let Called { outcome, reads, fuel, .. } = self.has(object).then(|| self.call(call, method, arguments))?;
        Some(Queried { outcome, fuel, reads })
    }

    /// Whether a query would read the same as at an earlier state.
    #[must_use]
    pub fn reads_same(&self, earlier: &LiveObjects, queried: &Queried) -> bool {
        queried.reads.iter().all(|(first, last)| {
            let range = (Bound::Included(first.as_slice()), Bound::Included(last.as_slice()));
            // Values that have not changed are the same bytes in memory, so this is quick.
            self.states.range::<_, [u8]>(range).eq(earlier.states.range::<_, [u8]>(range))
        })
    }

    /// Entries of an object's own state behind a key, up to about `bytes`.
    #[must_use]
    pub fn entries(&self, object: &Address, behind: &[u8], bytes: usize) -> Vec<super::StateEntry> {
        let first = if behind.is_empty() { before_own(&object.0) } else { full_key(object, behind) };
        let entries = self.states.range::<_, [u8]>((Bound::Excluded(&*first), Bound::Unbounded));
        let own = entries.map_while(|(key, value)| Some((key.strip_prefix(&object.0[..])?, value)));
        let mut length = 0usize;
        let fits = |(key, value): &(&[u8], &Bytes)| {
            let before = length;
            length = length.saturating_add(key.len()).saturating_add(value.len());
            before < bytes
        };
        own.take_while(fits).map(|(key, value)| (key.to_vec(), value.to_vec())).collect()
    }
}
