//! Keeps the compiled module of every program that is published in a shard's registry, so that no
//! call has to compile.

use super::bill::Expense;
use super::call::Call;
use super::engine::Module;
use imbl::OrdMap;
use smt_types::operation::Failure;
use smt_types::{Digest, Rules};
use std::sync::Arc;

/// The base fuel of publishing a module, and the fuel for each of its bytes. They cover compiling
/// the module twice: once to check it, and once when the program enters the state.
const PUBLISH_FUEL: u64 = 1_600_000;
const PUBLISH_BYTE_FUEL: u64 = 100;

/// The compiled modules, by hash. A clone is cheap and is not affected by later changes. A module
/// is freed when the last clone that has it is dropped.
#[derive(Clone, Debug)]
pub(crate) struct Programs {
    /// The version of the ledger's rules. A later version may accept more modules.
    pub(super) rules: Rules,
    compiled: OrdMap<Digest, Arc<Module>>,
}

impl Programs {
    pub(super) fn new(rules: Rules) -> Programs {
        Programs { rules, compiled: OrdMap::new() }
    }

    pub(super) fn get(&self, program: &Digest) -> Option<Arc<Module>> {
        self.compiled.get(program).cloned()
    }

    /// Charges the fuel of publishing a module, and checks that it compiles and starts. The
    /// compiled module is discarded, because the call can still fail.
    pub(super) fn check(&self, call: &mut Call, bytes: &[u8]) -> Result<(), Failure> {
        let length = u64::try_from(bytes.len()).unwrap_or(u64::MAX);
        call.spend(
            Expense::Host,
            PUBLISH_BYTE_FUEL.saturating_mul(length).saturating_add(PUBLISH_FUEL),
            0,
        )?;
        let module = Module::new(bytes)?;
        call.pay(module.start_fuel, 0)?;
        Ok(module.try_start()?)
    }

    pub(super) fn insert(&mut self, program: Digest, bytes: &[u8]) -> Result<(), Failure> {
        self.compiled.insert(program, Arc::new(Module::new(bytes)?));
        Ok(())
    }

    pub(super) fn remove(&mut self, program: &Digest) {
        self.compiled.remove(program);
    }
}
