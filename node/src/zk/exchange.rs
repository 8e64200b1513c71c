//! `smt-node zk import` and `zk export`: between snarkjs files and the directory that provers read.

use super::ceremony::read;
use super::files::{self, create, is_free, progress};
use clap::Args;
use serde_json::json;
use smt_base::output::{Exit, Failure, Report};
use smt_genesis::network_key::{NetworkKeyError, Trust};
use smt_zk::artefacts::{self, ArtefactError, Progress};
use smt_zk::ceremony::{self, is_insecure};
use smt_zk::recursion;
use std::path::PathBuf;

#[derive(Debug, Args)]
struct Circuit {
    /// Directory of compiled circuits
    #[arg(long, value_name = "DIR", env = "SMT_CIRCUITS")]
    circuits: PathBuf,
    /// Name of the circuit: step-3-3-2 for triads, step-2-9-7 for committees of nine, join, or transfer-16 for a shielded pool
    #[arg(long, value_name = "NAME")]
    name: String,
}

/// Import the key of a ceremony, for provers and for the genesis of a new network.
///
/// This checks the key's form. To check the ceremony itself, use `smt-node zk verify-setup`.
#[derive(Debug, Args)]
pub(super) struct Import {
    /// The ceremony's result, a .zkey file of snarkjs
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    circuit: Circuit,
}

/// Export the development key as a .zkey file, to prove with snarkjs. It has no record of contributions.
#[derive(Debug, Args)]
pub(super) struct Export {
    /// File to write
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

/// Where a network's description names the verifying key of this circuit.
pub(super) fn description_field(circuit: &str) -> &'static str {
    if circuit == smt_verify::JOIN.name { "join_verifying_key" } else { "verifying_key" }
}

impl Import {
    pub(super) fn run(&self) -> Result<Report, Failure> {
        let Circuit { circuits, name } = &self.circuit;
        let rows = artefacts::r1cs(circuits, name).map_err(no_circuit)?;
        let key = read(&self.file)?;
        if !key.is_for(&rows) {
            let text = format!("{} does not belong to circuit {name}", self.file.display());
            return Err(Failure::text(Exit::Failed, "setup_refused", text));
        }
        let key = key.into_key().map_err(refused)?;
        let hash = recursion::vk_hash(&key.vk).map_err(refused)?;
        if is_insecure(&key.vk) {
            return Err(refused(NetworkKeyError::Development));
        }
        let file = artefacts::keep(circuits, name, &key, &hash).map_err(no_circuit)?;
        if name.starts_with("transfer-") {
            let file = file.with_extension("key").display().to_string();
            let human = format!("wrote the proving key; next: smt-node wallet pool create --proving-key {file}");
            return Ok(Report::new(human, json!({ "proving_key": file })));
        }
        let (field, trust) = (description_field(name), Trust::Ceremony);
        let human = format!(
            "wrote the verifying key {}; name it as {field} in the description of the network\nwrote the proving key to {}\n\
             Readers of proofs will be told: {trust}",
            file.display(),
            circuits.display()
        );
        Ok(Report::new(
            human,
            json!({ "verifying_key": file.display().to_string(), "vk_hash": hash.to_decimal(), "trust": trust.as_str() }),
        ))
    }
}

impl Export {
    pub(super) fn run(&self) -> Result<Report, Failure> {
        is_free(&self.file)?;
        let Circuit { circuits, name } = &self.circuit;
        let rows = artefacts::r1cs(circuits, name).map_err(no_circuit)?;
        let mut report = progress("development key");
        let key = artefacts::development_key(circuits, name, &rows, &mut |progress| match progress {
            Progress::MakingKey(done) => report(done),
            Progress::Reading => {}
        });
        let key = key.map_err(no_circuit)?;
        create(&self.file, |out| ceremony::export(&key, &rows, out).map_err(files::refused(&self.file)))?;
        let human = format!("to prove with it: snarkjs groth16 prove {} WITNESS PROOF PUBLIC", self.file.display());
        Ok(Report::new(human, json!({ "file": self.file.display().to_string() })))
    }
}
