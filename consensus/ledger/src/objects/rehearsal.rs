//! A dry run of an upgrade, on a copy of the object's state.

use super::built_in::unwritten;
use super::call::{Call, Context};
use super::failure::refuse;
use super::gas::{Gas, gas_key};
use super::instance::Instance;
use super::live::{Done, LiveObjects};
use super::records::instance_key;
use super::registry::{MAX_REGISTRY_FUEL, Registry, RegistryMethod};
use super::size::{self, Quota, quota_key};
use super::state::{Changes, MAX_KEY_BYTES, StateEntry, States, full_key};
use super::upgrade::ENTRY_STEPS;
use ciborium::Value;
use smt_types::operation::Failure;
pub use smt_types::registry::program_hash;
use smt_types::{Address, Canonical, Rules, ShardAddress};

/// Most entries of the log that an upgrade may take.
const ENTRIES_MAX: u64 = 100_000;

/// What an upgrade has done.
#[derive(Debug)]
pub struct Rehearsal {
    /// The state after it.
    pub state: Vec<StateEntry>,
    /// Number of entries of the log that it takes.
    pub entries: u64,
}

/// Upgrades an object with this state from one program to another, as a network would.
///
/// # Errors
/// Why the network would refuse it, or why it fails.
pub fn rehearse(
    [old, new]: [&[u8]; 2],
    state: Vec<StateEntry>,
    rules: Rules,
    time_us: u64,
) -> Result<Rehearsal, Failure> {
    let (object, owner) = (Address([1; 32]), Address([2; 32]));
    let mut live =
        LiveObjects::new(ShardAddress::ROOT, smt_types::Limits::PUBLIC, rules, States::new(), 0);
    let [old, new] = [old, new].map(|module| (program_hash(module), module));
    // Whether the storage and the gas suffice is for the caller to say.
    let boundless = size::row(&Quota { units: u32::MAX, ..Quota::default() });
    let mut changes =
        Changes::from([object, owner].map(|holder| (quota_key(&holder), boundless.clone())));
    changes.insert(gas_key(&object), size::row(&Gas { balance: u64::MAX, ..Gas::default() }));
    for (program, module) in [old, new] {
        live.programs.insert(program, module)?;
        changes.extend(Registry::published(&live.registry, &program));
    }
    let instance = Instance::new(old.0, owner);
    changes.insert(instance_key(&live.registry, &object).into(), Some(instance.to_bytes().into()));
    changes.extend(
        state.into_iter().map(|(key, value)| (full_key(&object, &key).into(), Some(value.into()))),
    );
    live.apply(changes);

    let bytes = |bytes: &[u8; 32]| Value::Bytes(bytes.to_vec());
    let mut arguments = Vec::new();
    ciborium::into_writer(&(bytes(&object.0), bytes(&new.0.0)), &mut arguments)
        .map_err(unwritten)?;
    let context = Context { object: live.registry, caller: owner, time_us, ..Context::default() };
    let registry = Registry {
        shard: ShardAddress::ROOT,
        storage: live.storage(),
        programs: live.programs.clone(),
    };
    let call = Call::new(context, &live.states, MAX_REGISTRY_FUEL);
    let called = call.run(&registry, RegistryMethod::Upgrade as u32, &arguments);
    called.outcome?;
    live.apply(called.changes);

    let mut entries = 0;
    while live.is_upgrading() && entries < ENTRIES_MAX {
        for _ in 0..ENTRY_STEPS {
            live.upgrade(Context { object, time_us, ..Context::default() }, &mut Done::default());
        }
        entries = entries.saturating_add(1);
    }
    let error = live.instance(&object).map(|instance| instance.error).unwrap_or_default();
    if !error.is_empty() || live.is_upgrading() {
        let text = if error.is_empty() { "the upgrade does not end".to_owned() } else { error };
        return Err(refuse("upgrade_failed", text));
    }
    let (mut state, mut last) = (Vec::new(), Vec::new());
    loop {
        let mut page = live.entries(&object, &last, MAX_KEY_BYTES << 10);
        let Some((key, _)) = page.last() else { return Ok(Rehearsal { state, entries }) };
        last.clone_from(key);
        state.append(&mut page);
    }
}
