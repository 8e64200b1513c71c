//! Runs the program that circom generates for a circuit.
//!
//! The program is a WebAssembly module with version 2 of circom's interface. It runs in Node.js if
//! that is installed and the program was loaded from a file. Otherwise it runs in an interpreter.
//!
//! The prover normally solves the witness from the constraints (`solver.rs`), and uses the program
//! only if that fails. So the slow interpreter is enough, and we avoid a WebAssembly compiler,
//! which would be our largest dependency.

mod node;

use crate::Inputs;
use ark_bn254::Fr;
use smt_types::crypto::Field;
use std::path::{Path, PathBuf};
use wasmi::{Engine, Error, Instance, Linker, Module, Store, WasmParams, WasmResults};

/// A *witness program*, which computes all [signals](crate::R1cs) of a circuit from its inputs.
#[derive(Debug)]
pub struct WitnessProgram {
    engine: Engine,
    module: Module,
    /// The file from which Node.js can run the program, if there is one.
    file: Option<PathBuf>,
}

/// The reason why a witness could not be computed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum WitnessError {
    /// The module is not valid WebAssembly, or is not one of circom's programs.
    #[error("the witness program does not run")]
    Program(#[from] Error),
    /// The circuit has no input with this name, or the input has another size.
    #[error("input {name} has {got} elements, the circuit takes {want}")]
    Size {
        /// The name of the input.
        name: &'static str,
        /// The number of elements given.
        got: usize,
        /// The number of elements that the circuit expects, or 0 or less if it has no such input.
        want: i32,
    },
    /// Some of the circuit's inputs are missing.
    #[error("{got} input elements given, the circuit takes {want}")]
    Missing {
        /// The number of elements given.
        got: usize,
        /// The number of elements that the circuit expects.
        want: i32,
    },
    /// The inputs have a wrong size or are incomplete, as reported by the script that runs in Node.
    #[error("{0}")]
    Inputs(String),
    /// An assertion in the program has failed, so the statement is false.
    #[error("there is no witness: the statement is false")]
    False,
    /// The program has stopped with an error code other than that of a failed assertion.
    #[error("the witness program stops with code {0}")]
    Stopped(i32),
    /// The program has returned a signal that is not a field element.
    #[error("the witness program gives a number that is no field element")]
    Element,
}

/// The error code that the program has passed to its exception handler, or 0 if there was no error.
struct Code(i32);

/// The error code with which a witness program reports a failed assertion.
const ASSERTION: i32 = 4;

struct Run {
    store: Store<Code>,
    instance: Instance,
}

impl Run {
    /// Calls the program's exported function `name`. If the call traps, the code that the program
    /// has passed to its exception handler determines the error.
    fn call<P: WasmParams, R: WasmResults>(
        &mut self,
        name: &str,
        parameters: P,
    ) -> Result<R, WitnessError> {
        let function = self.instance.get_typed_func::<P, R>(&self.store, name)?;
        function.call(&mut self.store, parameters).map_err(|error| match self.store.data() {
            Code(0) => WitnessError::Program(error),
            Code(ASSERTION) => WitnessError::False,
            Code(code) => WitnessError::Stopped(*code),
        })
    }
}

/// Returns the 64-bit FNV-1a hash of an input's name, as its high and low half. A witness program
/// identifies its inputs by this hash.
fn name_hash(name: &str) -> (i32, i32) {
    let hash = name.bytes().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3)
    });
    let [a, b, c, d, e, f, g, h] = hash.to_be_bytes();
    (i32::from_be_bytes([a, b, c, d]), i32::from_be_bytes([e, f, g, h]))
}

impl WitnessProgram {
    /// Loads a witness program from its bytes.
    ///
    /// # Errors
    /// [`WitnessError::Program`] if the bytes are not a WebAssembly module.
    pub fn read(bytes: &[u8]) -> Result<WitnessProgram, WitnessError> {
        let engine = Engine::default();
        let module = Module::new(&engine, bytes)?;
        Ok(WitnessProgram { engine, module, file: None })
    }

    /// Loads a witness program from `bytes`, the contents of `file`. The file must stay in place,
    /// because Node runs the program from there.
    ///
    /// # Errors
    /// As for [`WitnessProgram::read`].
    pub(crate) fn of_file(file: &Path, bytes: &[u8]) -> Result<WitnessProgram, WitnessError> {
        Ok(WitnessProgram { file: Some(file.to_owned()), ..WitnessProgram::read(bytes)? })
    }

    fn start(&self) -> Result<Run, WitnessError> {
        let mut linker = <Linker<Code>>::new(&self.engine);
        linker
            .func_wrap(
                "runtime",
                "exceptionHandler",
                |mut caller: wasmi::Caller<'_, Code>, code: i32| {
                    caller.data_mut().0 = code;
                    Err::<(), Error>(Error::new("the program stops"))
                },
            )
            .map_err(Error::from)?;
        for name in ["printErrorMessage", "writeBufferMessage", "showSharedRWMemory"] {
            linker.func_wrap("runtime", name, || {}).map_err(Error::from)?;
        }
        let mut store = Store::new(&self.engine, Code(0));
        let instance = linker.instantiate_and_start(&mut store, &self.module)?;
        Ok(Run { store, instance })
    }

    /// Computes all signals for `inputs`, in the order of the constraint system.
    ///
    /// # Errors
    /// [`WitnessError::False`] if the statement is false. Any other error means that the inputs are
    /// for another circuit, or that the program is broken.
    pub fn signals(&self, inputs: &Inputs) -> Result<Vec<Fr>, WitnessError> {
        if let Some(signals) = self.file.as_ref().and_then(|file| node::signals(file, inputs)) {
            return signals;
        }
        let mut run = self.start()?;
        // The argument is circom's flag for sanity checks.
        run.call::<_, ()>("init", 1i32)?;
        let mut given = 0usize;
        for (name, values) in inputs.0.iter().filter(|(_, values)| !values.is_empty()) {
            let (high, low) = name_hash(name);
            let want: i32 = run.call("getInputSignalSize", (high, low))?;
            if usize::try_from(want) != Ok(values.len()) {
                return Err(WitnessError::Size { name, got: values.len(), want });
            }
            for (index, value) in (0i32..).zip(values) {
                // Pass the value through the shared buffer as eight 32-bit words, lowest first.
                for (word, bytes) in (0i32..).zip(value.as_bytes().as_rchunks::<4>().1.iter().rev())
                {
                    run.call::<_, ()>("writeSharedRWMemory", (word, i32::from_be_bytes(*bytes)))?;
                }
                run.call::<_, ()>("setInputSignal", (high, low, index))?;
            }
            given = given.saturating_add(values.len());
        }
        let want: i32 = run.call("getInputSize", ())?;
        if usize::try_from(want) != Ok(given) {
            return Err(WitnessError::Missing { got: given, want });
        }
        let count: i32 = run.call("getWitnessSize", ())?;
        // `getWitness` writes one signal at a time into the program's shared buffer, little endian.
        let index: i32 = run.call("getSharedRWMemoryStart", ())?;
        let index = usize::try_from(index).map_err(|_| WitnessError::Element)?;
        let memory = run.instance.get_memory(&run.store, "memory").ok_or(WitnessError::Element)?;
        let get_witness = run.instance.get_typed_func::<i32, ()>(&run.store, "getWitness")?;
        let signal = |signal: i32| {
            get_witness.call(&mut run.store, signal)?;
            let mut bytes = [0u8; 32];
            memory.read(&run.store, index, &mut bytes).map_err(|_| WitnessError::Element)?;
            bytes.reverse();
            Ok(Field::from_bytes(bytes).map_err(|_| WitnessError::Element)?.to_ark())
        };
        (0..count).map(signal).collect()
    }
}
