//! Previews the upgrade of an object to a new program, by running it locally on a copy of the
//! object's state.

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

const ENTRIES_MAX: u64 = 100_000;

/// The result of an upgrade that was run on a copy of the state.
#[derive(Debug)]
pub struct UpgradePreview {
    /// The object's state after the upgrade.
    pub state: Vec<StateEntry>,
    /// The number of log entries that the upgrade takes.
    pub entries: u64,
}

/// Upgrades an object with this state from the module `old` to the module `new`, as a network
/// would.
///
/// # Errors
/// Returns the reason why a network would refuse the upgrade, or why the upgrade fails.
pub fn preview_upgrade(
    [old, new]: [&[u8]; 2],
    state: Vec<StateEntry>,
    rules: Rules,
    time_us: u64,
) -> Result<UpgradePreview, Failure> {
    let (object, owner) = (Address([1; 32]), Address([2; 32]));
    let mut live =
        LiveObjects::new(ShardAddress::ROOT, smt_types::Limits::PUBLIC, rules, States::new(), 0);
    let [old, new] = [old, new].map(|module| (program_hash(module), module));
    // The preview has unlimited storage and gas. Its caller checks whether the real object has
    // enough.
    let unlimited = size::row(&Quota { units: u32::MAX, ..Quota::default() });
    let mut changes =
        Changes::from([object, owner].map(|holder| (quota_key(&holder), unlimited.clone())));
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
        let Some((key, _)) = page.last() else { return Ok(UpgradePreview { state, entries }) };
        last.clone_from(key);
        state.append(&mut page);
    }
}
