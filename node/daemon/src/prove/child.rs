//! Runs `smt-node prove` as a child process of `smt-node run` or `smt-node dev`, and restarts it
//! when it exits.

use super::session::EXIT_PERMANENT_FAILURE;
use crate::installation::{self, find_circuit};
use smt_genesis::{LightKey, NetworkKey};
use smt_types::{Genesis, ShardAddress};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};
use tokio::process::Command;
use tokio::task::JoinHandle;

/// First pause before a restart. It doubles up to [`PAUSE_MAX`].
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// Checks that this machine can prove the network, and returns the name of the global proof's
/// circuit. `circuits` is the directory given with `--circuits`.
///
/// # Errors
/// A message for the user that explains why the network cannot be proven.
pub fn provable(genesis: &Genesis, circuits: Option<&Path>) -> Result<&'static str, String> {
    let key = key_of(genesis)?;
    for circuit in key.circuits() {
        find_circuit(circuits, circuit.name).map_err(|error| error.to_string())?;
    }
    Ok(key.circuit(ShardAddress::ROOT).name)
}

/// Returns the names of the circuits that this network's prover needs. The list is empty if the
/// network has no verifying key.
#[must_use]
pub fn needed_circuits(genesis: &Genesis) -> Vec<&'static str> {
    key_of(genesis).iter().flat_map(NetworkKey::circuits).map(|circuit| circuit.name).collect()
}

/// Returns the network's circuits and verifying keys, or a message for the user that explains why
/// it has none.
fn key_of(genesis: &Genesis) -> Result<NetworkKey, String> {
    let replicas = genesis.committees.first().map_or(0, |committee| committee.len());
    if LightKey::of(genesis).map_err(|error| error.to_string())?.is_none() {
        return Err(if genesis.is_development() {
            format!(
                "there is no development key for {} shards with {replicas} replicas each",
                genesis.committees.len()
            )
        } else {
            "the genesis has no verifying key; the description of a network names it as \
             verifying_key"
                .to_owned()
        });
    }
    Ok(NetworkKey::of(genesis)
        .map_err(|error| error.to_string())?
        .ok_or("the genesis has no verifying key")?)
}

/// Spawns a task that keeps a prover running for the node at `url`. The task restarts the prover
/// with exponential back-off, unless the exit code reports a permanent failure. Aborting the task
/// kills the prover.
#[must_use]
pub fn spawn(circuits: Option<PathBuf>, url: String) -> JoinHandle<()> {
    tokio::spawn(async move {
        let mut pause = PAUSE_MIN;
        loop {
            let started = Instant::now();
            match run(circuits.as_deref(), &url).await {
                Ok(status) if status.code() == Some(i32::from(EXIT_PERMANENT_FAILURE)) => {
                    tracing::error!(
                        "the prover has failed and is not restarted; its message tells why"
                    );
                    return;
                }
                Ok(status) => tracing::warn!(%status, "the prover has ended; restarting it"),
                Err(error) => tracing::warn!(%error, "cannot start the prover"),
            }
            if started.elapsed() > PAUSE_MAX {
                pause = PAUSE_MIN;
            }
            tokio::time::sleep(pause).await;
            pause = pause.saturating_mul(2).min(PAUSE_MAX);
        }
    })
}

async fn run(circuits: Option<&Path>, url: &str) -> std::io::Result<std::process::ExitStatus> {
    let mut command = Command::new(installation::program()?);
    command.args(["prove", "--child", "--rpc", url]);
    if let Some(circuits) = circuits {
        command.arg("--circuits").arg(circuits);
    }
    // The child exits when its standard input closes, which happens even if this process is killed.
    // Discard the child's standard output, because other programs parse this process's output.
    command.stdin(Stdio::piped()).stdout(Stdio::null()).kill_on_drop(true);
    // Keep Ctrl-C in a terminal from reaching the child.
    #[cfg(unix)]
    command.process_group(0);
    let mut child = command.spawn()?;
    // Hold on to the pipe. If it stayed in `child`, `wait` would close it, and the child would exit
    // at once.
    let _open = child.stdin.take();
    child.wait().await
}
