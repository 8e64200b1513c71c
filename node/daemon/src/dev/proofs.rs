//! Starts the prover process for `smt-node dev`, if proofs are enabled, as soon as the compiled
//! circuits are available.
//!
//! Compiling a circuit takes minutes, and payments do not need it. So if the directory of
//! `--circuits` still lacks one, the network starts anyway and the prover joins it later.

use super::network::DevNetwork;
use super::settings::DevSettings;
use crate::installation::find_circuit;
use crate::prove::child;
use std::fmt;
use std::path::PathBuf;
use tokio::task::JoinHandle;

/// The state of a development network's proofs. Dropping it stops the prover.
pub enum Proofs {
    /// No proofs are made.
    Off(String),
    /// The prover starts when these compiled circuits have appeared in the folder.
    Waiting {
        /// The circuits' names.
        names: Vec<&'static str>,
        /// The folder of `--circuits`.
        folder: PathBuf,
    },
    /// The prover is running.
    On {
        /// The circuit of the global proof.
        circuit: &'static str,
        /// The task that keeps the prover's process running.
        prover: JoinHandle<()>,
    },
}

impl Proofs {
    /// Starts a prover for the endpoint at `url` if proofs are enabled and the circuits are
    /// available.
    pub fn start(network: &DevNetwork, settings: &DevSettings, url: &str) -> Proofs {
        let provable = if settings.prove {
            child::provable(network.genesis(), settings.circuits.as_deref())
        } else {
            Err("the network was started with --prove=false".to_owned())
        };
        match provable {
            Ok(circuit) => {
                network.announce_prover(Ok(()));
                Proofs::On {
                    circuit,
                    prover: child::spawn(settings.circuits.clone(), url.to_owned()),
                }
            }
            Err(why) => Proofs::waiting(network, settings).unwrap_or_else(|| {
                network.announce_prover(Err(why.clone()));
                Proofs::Off(why)
            }),
        }
    }

    /// Returns `None` if waiting for missing circuits cannot help, because proofs are turned off,
    /// `--circuits` names no folder, or the network has no verifying key.
    fn waiting(network: &DevNetwork, settings: &DevSettings) -> Option<Proofs> {
        let folder = settings.circuits.clone().filter(|_| settings.prove)?;
        let names = child::needed_circuits(network.genesis());
        (!names.is_empty()).then_some(Proofs::Waiting { names, folder })
    }

    /// Whether the circuits that were missing are there now, so that [`Proofs::start`] should be
    /// called again.
    pub fn can_start(&self) -> bool {
        let Proofs::Waiting { names, folder } = self else { return false };
        names.iter().all(|name| find_circuit(Some(folder), name).is_ok())
    }

    /// Returns the name of the circuit that proves the whole network, if the prover runs.
    pub fn circuit(&self) -> Option<&'static str> {
        match self {
            Proofs::On { circuit, .. } => Some(circuit),
            _ => None,
        }
    }
}

impl fmt::Display for Proofs {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Proofs::Off(why) => write!(out, "none: {why}"),
            Proofs::Waiting { names, folder } => {
                write!(
                    out,
                    "begin when {} has been compiled into {}",
                    names.join(" with "),
                    folder.display()
                )
            }
            Proofs::On { circuit, .. } => {
                write!(out, "made beside this process ({circuit}, INSECURE development key)")
            }
        }
    }
}

impl Drop for Proofs {
    fn drop(&mut self) {
        if let Proofs::On { prover, .. } = self {
            prover.abort();
        }
    }
}
