//! The commands that exchange files with snarkjs, the external tool that runs the trusted setup
//! ceremony for a circuit's Groth16 key.

use super::files::{self, create, ensure_absent, prepare_folder, progress};
use clap::Args;
use serde_json::json;
use smt_base::output::{Exit, Failure, Report};
use smt_daemon::installation::{find_circuit, key_folder};
use smt_genesis::network_key::{NetworkKeyError, Trust};
use smt_zk::artefacts::{self, ArtefactError, Progress};
use smt_zk::ceremony::{self, Zkey, is_insecure};
use smt_zk::recursion;
use std::io::Write as _;
use std::path::{Path, PathBuf};

#[derive(Debug, Args)]
struct Circuit {
    /// Directory of proving keys. Compiled circuits in it are used instead of the installed ones
    #[arg(long, value_name = "DIR", env = "SMT_CIRCUITS")]
    circuits: Option<PathBuf>,
    /// Name of the circuit: step-3-3-2 for triads, step-2-4-3 for committees of four, step-2-9-7
    /// for those of nine, join, or transfer-16 for a shielded pool
    #[arg(long, value_name = "NAME")]
    name: String,
}

/// Import the key of a ceremony, for provers and for the genesis of a new network.
///
/// This refuses a malformed key, a development key, and one that lists no secret contribution. It
/// does not verify the ceremony, so run `snarkjs zkey verify` first.
#[derive(Debug, Args)]
pub(super) struct Import {
    /// The ceremony's result, a .zkey file of snarkjs
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    circuit: Circuit,
}

/// Write a compiled circuit or its development key for snarkjs.
///
/// A ceremony starts from the circuit. The development key serves to prove with snarkjs, and has
/// no record of contributions.
#[derive(Debug, Args)]
pub(super) struct Export {
    /// File to write: NAME.r1cs for the circuit, or NAME.zkey for the development key
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    circuit: Circuit,
}

pub(super) fn refused(error: impl std::error::Error) -> Failure {
    Failure::new(Exit::Failed, "setup_refused", &error)
}

pub(super) fn no_circuit(error: ArtefactError) -> Failure {
    Failure::new(Exit::Failed, "circuits", &error)
}

pub(super) fn compiled(given: Option<&Path>, name: &str) -> Result<PathBuf, Failure> {
    if !artefacts::is_known(name) {
        return Err(Failure::text(
            Exit::Usage,
            "circuits",
            format!("there is no circuit {name}; --help lists the names"),
        ));
    }
    find_circuit(given, name).map_err(|error| Failure::new(Exit::Failed, "circuits", &error))
}

/// Returns the name of the setting for this circuit's verifying key in a network's description.
pub(super) fn description_field(circuit: &str) -> &'static str {
    if circuit == smt_verify::JOIN.name { "join_verifying_key" } else { "verifying_key" }
}

impl Import {
    /// Runs `zk import`: checks that the ceremony's key names this circuit and that its secrets are
    /// not public.
    pub(super) fn run(&self) -> Result<Report, Failure> {
        // Require `--circuits` instead of defaulting to the cache. A cache may be cleared, and the
        // network cannot be proven without this key.
        let Circuit { circuits: Some(circuits), name } = &self.circuit else {
            return Err(Failure::text(
                Exit::Usage,
                "circuits",
                "name a directory for the keys with --circuits",
            ));
        };
        let r1cs = artefacts::r1cs(&compiled(Some(circuits), name)?, name).map_err(no_circuit)?;
        prepare_folder(circuits)?;
        let key = Zkey::read(files::open(&self.file)?).map_err(files::refused(&self.file))?;
        if !key.is_for(&r1cs) {
            let text = format!("{} does not belong to circuit {name}", self.file.display());
            return Err(Failure::text(Exit::Failed, "setup_refused", text));
        }
        let key = key.into_key().map_err(refused)?;
        let hash = recursion::vk_hash(&key.vk).map_err(refused)?;
        if is_insecure(&key.vk) {
            return Err(refused(NetworkKeyError::Development));
        }
        // `keep` saves both keys and returns the verifying key's path. The proving key's path
        // differs only in its extension.
        let file = artefacts::keep(circuits, name, &key, &hash).map_err(no_circuit)?;
        // The shielded pool is created from its proving key. For the other circuits, the verifying
        // key goes into the genesis.
        if name.starts_with("transfer-") {
            let file = file.with_extension("key").display().to_string();
            let human = format!("wrote the proving key; next: smt-node wallet pool create {file}");
            return Ok(Report::new(human, json!({ "proving_key": file })));
        }
        let (field, trust) = (description_field(name), Trust::Ceremony);
        let human = format!(
            "wrote the verifying key {}; name it as {field} in the description of the \
             network\nwrote the proving key to {}\nReaders of proofs will be told: {trust}",
            file.display(),
            circuits.display()
        );
        Ok(Report::new(
            human,
            json!({
                "verifying_key": file.display().to_string(),
                "vk_hash": hash.to_decimal(),
                "trust": trust.as_str()
            }),
        ))
    }
}

impl Export {
    pub(super) fn run(&self) -> Result<Report, Failure> {
        match self.file.extension().and_then(|suffix| suffix.to_str()) {
            Some("r1cs") => self.write_circuit(),
            Some("zkey") => self.write_development_key(),
            _ => {
                let text = "name a file that ends in .r1cs for the circuit, or in .zkey for the \
                            development key";
                Err(Failure::text(Exit::Usage, "usage", text))
            }
        }
    }

    fn write_circuit(&self) -> Result<Report, Failure> {
        let Circuit { circuits, name } = &self.circuit;
        create(&self.file, |out| {
            let bytes = artefacts::r1cs_file(&compiled(circuits.as_deref(), name)?, name)
                .map_err(no_circuit)?;
            out.write_all(&bytes).map_err(|error| Failure::file(&self.file, &error))
        })?;
        let file = self.file.display().to_string();
        Ok(Report::new(format!("wrote the circuit {name} to {file}"), json!({ "file": file })))
    }

    fn write_development_key(&self) -> Result<Report, Failure> {
        // Fail early if the output file exists, because generating the key is slow.
        ensure_absent(&self.file)?;
        let Circuit { circuits, name } = &self.circuit;
        let r1cs =
            artefacts::r1cs(&compiled(circuits.as_deref(), name)?, name).map_err(no_circuit)?;
        let (keys, mut report) = (key_folder(circuits.as_deref()), progress("development key"));
        let key = artefacts::development_key(&keys, name, &r1cs, &mut |progress| match progress {
            Progress::MakingKey(done) => report(done),
            // Say nothing about reading a cached key, or about a failure to cache the new key.
            Progress::Reading | Progress::KeyNotKept(_) => {}
        });
        let key = key.map_err(no_circuit)?;
        create(&self.file, |out| {
            ceremony::export(&key, &r1cs, out).map_err(files::refused(&self.file))
        })?;
        let human = format!(
            "to prove with it: snarkjs groth16 prove {} WITNESS PROOF PUBLIC",
            self.file.display()
        );
        Ok(Report::new(human, json!({ "file": self.file.display().to_string() })))
    }
}
