//! Runs programs directly, without consensus or a log.

use super::built_in::answer;
use super::call::{Call, Context, Shard};
use super::live::{Done, LiveObjects};
use super::records::PART_BYTES;
use super::registry::RegistryMethod;
use super::state::States;
use super::upgrade_preview::program_hash;
use ciborium::Value;
use smt_types::operation::{Failure, Outcome};
use smt_types::{Address, Digest, Limits, Rules, ShardAddress};

const OWNER: Address = Address([2; 32]);

/// A test shard without a log or prices, in which one key calls objects directly.
#[derive(Clone, Debug)]
pub struct Trial {
    pub(super) live: LiveObjects,
    ordinal: u64,
    /// The fuel that the last call has taken from the shard's budget.
    pub budget_fuel: u64,
}

/// The outcome of a call, and the fuel that it used.
pub type Tried = (Outcome, u64);

impl Default for Trial {
    fn default() -> Trial {
        let live = LiveObjects::new(
            ShardAddress::ROOT,
            Limits::DEVELOPMENT,
            Rules::NEWEST,
            States::new(),
            0,
        );
        Trial { live, ordinal: 0, budget_fuel: 0 }
    }
}

fn bytes(bytes: &[u8]) -> Value {
    Value::Bytes(bytes.to_vec())
}

impl Trial {
    /// Calls a method with the maximum fuel, and applies its changes to the state and to the queues
    /// of scheduled calls.
    pub fn call(&mut self, object: Address, method: u32, arguments: &[u8]) -> Tried {
        self.ordinal = self.ordinal.saturating_add(1);
        let context =
            Context { object, caller: OWNER, ordinal: self.ordinal, ..Context::default() };
        let called =
            self.live.call(Call::new(context, &self.live.states, u64::MAX), method, arguments);
        self.budget_fuel = called.budget_fuel();
        self.live.apply(called.changes);
        for (object, request) in &called.requests {
            self.live.queues(&mut Done::default()).apply_request(object, request);
        }
        (called.outcome, called.fuel)
    }

    pub(super) fn registry(&mut self, method: RegistryMethod, arguments: &[Value]) -> Tried {
        self.call(self.live.registry, method as u32, &answer(arguments).unwrap_or_default())
    }

    /// Uploads a module to the registry, in parts that each fit one call. Returns a closure that
    /// publishes the module, so that the caller can run and measure that step separately.
    pub fn upload(&mut self, module: &[u8]) -> impl Fn(&mut Trial) -> Tried + use<> {
        let (program, parts) = (program_hash(module), module.chunks(PART_BYTES).zip(0u32..));
        let count =
            Value::from(parts.clone().last().map_or(0, |(_, number)| number.saturating_add(1)));
        for (part, number) in parts {
            // The result can be ignored, because publishing fails later if a part was refused.
            drop(self.registry(
                RegistryMethod::Upload,
                &[bytes(&program.0), number.into(), bytes(part)],
            ));
        }
        move |trial| trial.registry(RegistryMethod::Publish, &[bytes(&program.0), count.clone()])
    }

    /// Uploads and publishes a module.
    ///
    /// # Errors
    /// The registry's refusal.
    pub fn publish(&mut self, module: &[u8]) -> Result<Digest, Failure> {
        self.upload(module)(self).0.map(|_| program_hash(module))
    }

    /// Creates an object of a published program.
    ///
    /// # Errors
    /// The registry's refusal.
    pub fn create(&mut self, program: &Digest) -> Result<Address, Failure> {
        let answer = self.registry(RegistryMethod::Create, &[bytes(&program.0)]).0?;
        Ok(Address(answer.last_chunk().copied().unwrap_or_default()))
    }

    /// Asks the registry to upgrade `object` to `program`. If the state must be converted, call
    /// `finish_upgrade` afterwards.
    pub fn upgrade(&mut self, object: &Address, program: &Digest) -> Tried {
        self.registry(RegistryMethod::Upgrade, &[bytes(&object.0), bytes(&program.0)])
    }

    /// Runs the remaining steps of an object's upgrade. Returns their fuel.
    pub fn finish_upgrade(&mut self, object: Address) -> u64 {
        let mut done = Done::default();
        while self.live.instance(&object).is_some_and(|instance| instance.upgrade.is_some()) {
            self.live.upgrade(Context { object, ..Context::default() }, &mut done);
        }
        done.fuel
    }
}
