//! Runs the program that circom generates for a circuit, with ark-circom.

use crate::Inputs;
use ark_bn254::Fr;
use ark_circom::WitnessCalculator;
use num_bigint::{BigInt, Sign};
use smt_types::crypto::Field;
use std::fmt::Display;
use std::sync::OnceLock;
use wasmer::{Engine, Module, Store};

/// A *witness program*, which computes all [signals](crate::R1cs) of a circuit from its inputs.
///
/// It is compiled to machine code when it first runs. That takes seconds for `Step` and `Join`,
/// whose [`Prover`](crate::Prover) needs it only if the [`Solver`](crate::Solver) fails.
#[derive(Debug)]
pub struct WitnessProgram {
    bytes: Vec<u8>,
    engine: Engine,
    module: OnceLock<Result<Module, WitnessError>>,
}

/// The program is not valid WebAssembly, is not one of circom's, or has trapped.
#[derive(Clone, Debug, thiserror::Error)]
#[error("the witness program does not run: {0}")]
pub struct WitnessError(String);

impl WitnessError {
    fn new(cause: impl Display) -> WitnessError {
        WitnessError(cause.to_string())
    }
}

impl WitnessProgram {
    /// Takes the bytes of a `.wasm` file that circom has written.
    #[must_use]
    pub fn new(bytes: Vec<u8>) -> WitnessProgram {
        WitnessProgram { bytes, engine: Engine::default(), module: OnceLock::new() }
    }

    /// Computes all signals for `inputs`, in the order of the constraint system.
    ///
    /// ark-circom ignores failed assertions and misnamed inputs. The signals then violate a
    /// constraint, so the caller has to check them, or the proof that it makes of them.
    ///
    /// # Errors
    /// [`WitnessError`].
    pub fn signals(&self, inputs: &Inputs) -> Result<Vec<Fr>, WitnessError> {
        let compile = || Module::new(&self.engine, &self.bytes).map_err(WitnessError::new);
        let module = self.module.get_or_init(compile).clone()?;
        let integer = |value: &Field| BigInt::from_bytes_be(Sign::Plus, value.as_bytes());
        let inputs = inputs
            .0
            .iter()
            .map(|(name, values)| ((*name).to_owned(), values.iter().map(integer).collect()));
        // Each run gets a new store, so that no secret input stays in the program's memory.
        let mut store = Store::new(self.engine.clone());
        WitnessCalculator::from_module(&mut store, module)
            .and_then(|mut program| program.calculate_witness_element(&mut store, inputs, true))
            .map_err(WitnessError::new)
    }
}
