//! The command `smt-node zk setup`, which generates the proving and verifying key of a circuit for
//! a test network.
//!
//! The person who founds the network runs this trusted setup alone instead of holding a multi-party
//! ceremony.

use super::exchange::{compiled, description_field, no_circuit, refused};
use super::files::{create, ensure_absent, prepare_folder, progress};
use clap::Args;
use serde_json::json;
use smt_base::output::{Exit, Failure, Report, say};
use smt_genesis::Trust;
use smt_verify::{JOIN, step_circuit};
use smt_zk::{artefacts, recursion, solo};
use std::io::Write as _;
use std::path::{Path, PathBuf};

/// Make the key for the proofs or the shielded pool of a test network, without a ceremony.
///
/// The key's secrets are random. They are never written anywhere, and are gone when the command
/// ends. Nobody else can check that, so readers of the network's proofs trust you, and
/// `smt-node light verify` tells them so. Networks of value refuse such a key.
#[derive(Debug, Args)]
pub(super) struct Setup {
    /// Replicas per shard: 3, 4 or 9. It must be the number in the network's description, which is
    /// 4 by default
    // This flag has no default, because a key for the wrong number of replicas would go unnoticed
    // until provers use it. By then the genesis has fixed the key.
    #[arg(long, value_name = "N", required_unless_present_any = ["join", "pool"])]
    replicas: Option<u8>,
    /// Make the key of the circuit Join instead of Step. A network needs both if it has more than
    /// 27 shards, or more than 9 with four or nine replicas each
    #[arg(long, conflicts_with = "replicas")]
    join: bool,
    /// Make the proving key of the shielded pool instead. The pool's users have to trust you
    #[arg(long, conflicts_with_all = ["replicas", "join", "out"])]
    pool: bool,
    /// Directory for the proving key. Compiled circuits in it are used instead of the installed
    /// ones
    #[arg(long, value_name = "DIR", env = "SMT_CIRCUITS")]
    circuits: PathBuf,
    /// File for the verifying key, which the network's description names
    #[arg(long, value_name = "FILE", required_unless_present = "pool")]
    out: Option<PathBuf>,
}

impl Setup {
    pub(super) fn run(&self) -> Result<Report, Failure> {
        // A core dump would write the setup's secrets to disk.
        smt_base::process::forbid_core_dumps();
        match &self.out {
            Some(file) => self.key_of_state(file),
            None => self.key_of_pool(),
        }
    }

    fn key_of_pool(&self) -> Result<Report, Failure> {
        prepare_folder(&self.circuits)?;
        let (_, file) = smt_pool::Prover::solo(&self.circuits).map_err(refused)?;
        let file = file.display().to_string();
        let human = format!(
            "the proving key is in {file}; name it as `pool_key` in the network's description"
        );
        Ok(Report::new(human, json!({ "proving_key": file })))
    }

    fn key_of_state(&self, file: &Path) -> Result<Report, Failure> {
        let name = self.circuit()?;
        ensure_absent(file)?;
        let compiled = compiled(Some(&self.circuits), name)?;
        prepare_folder(&self.circuits)?;
        say(&format!("making a key for {name}; this takes minutes"));
        // Make the key inside `create`, so that an unwritable file is noticed before minutes of
        // work.
        let (hash, proving) = create(file, |out| {
            let constraints = artefacts::r1cs(&compiled, name).map_err(no_circuit)?;
            let key = solo::key(&constraints, &mut progress("key")).map_err(refused)?;
            let hash = recursion::vk_hash(&key.vk).map_err(refused)?;
            // `keep` saves both keys and returns the verifying key's path. The proving key's path
            // differs only in its extension.
            let kept = artefacts::keep(&self.circuits, name, &key, &hash).map_err(no_circuit)?;
            let bytes = std::fs::read(&kept).map_err(|error| Failure::file(&kept, &error))?;
            out.write_all(&bytes).map_err(|error| Failure::file(file, &error))?;
            Ok((hash, kept.with_extension("key")))
        })?;
        let (out, proving, trust) = (file.display(), proving.display(), Trust::Coordinator);
        let field = description_field(name);
        let human = format!(
            "verifying key  {out}: name it as {field} in the description of a test \
             network\nproving key    {proving}: publish it, because every prover needs it, and \
             keep it, because it cannot be made again\nBoth files are public. The secrets behind \
             them were not stored.\nReaders of proofs will be told: {trust}"
        );
        let json = json!({
            "verifying_key": out.to_string(),
            "proving_key": proving.to_string(),
            "circuit": name,
            "vk_hash": hash.to_decimal(),
            "trust": trust.as_str(),
        });
        Ok(Report::new(human, json))
    }

    fn circuit(&self) -> Result<&'static str, Failure> {
        let Some(replicas) = self.replicas else { return Ok(JOIN.name) };
        step_circuit(replicas.into()).map(|circuit| circuit.name).ok_or_else(|| {
            let text = format!(
                "there is no circuit for shards of {replicas} replicas, only for 3, 4 or 9"
            );
            Failure::text(Exit::Usage, "circuits", text)
        })
    }
}
