//! Keeps compiled modules, so that each is compiled only once.

use super::engine::Module;
use smt_types::Digest;
use smt_types::operation::Failure;
use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError, RwLock};

/// Compiled modules by hash. The same bytes give the same module, so all copies of a state share them.
#[derive(Debug, Default)]
pub(crate) struct EngineCache {
    floats: bool,
    compiled: RwLock<BTreeMap<Digest, Arc<Module>>>,
}

impl EngineCache {
    /// `floats`: whether modules may have floating-point numbers.
    pub(crate) fn new(floats: bool) -> EngineCache {
        EngineCache { floats, ..EngineCache::default() }
    }

    fn get(&self, program: &Digest) -> Option<Arc<Module>> {
        self.compiled.read().unwrap_or_else(PoisonError::into_inner).get(program).cloned()
    }

    /// A module, compiled if it is not yet. `bytes` reads it from a state.
    pub(crate) fn find(&self, program: &Digest, bytes: impl FnOnce() -> Option<Vec<u8>>) -> Option<Arc<Module>> {
        self.get(program).or_else(|| self.compile(*program, &bytes()?).ok())
    }

    /// Compiles a module whose hash is `program`, and keeps it.
    pub(crate) fn compile(&self, program: Digest, bytes: &[u8]) -> Result<Arc<Module>, Failure> {
        if let Some(known) = self.get(&program) {
            return Ok(known);
        }
        let module = Arc::new(Module::new(bytes, self.floats)?);
        self.compiled.write().unwrap_or_else(PoisonError::into_inner).insert(program, module.clone());
        Ok(module)
    }
}
