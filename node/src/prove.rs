//! The command line of `smt-node prove`.

use clap::Args;
use smt_client::EndpointUrl;
use smt_daemon::prove::session::Proving;
use smt_types::ShardAddress;
use std::path::PathBuf;
use std::process::ExitCode;

/// Prove the state of a network, cut after cut.
///
/// A triangle of up to 27 shards (9 with committees of four or nine) is proven when something in it
/// has changed, and otherwise every ten minutes. In a larger network, these proofs are joined three
/// at a time until one proof covers all shards.
///
/// One prover can do all of this. With --triangle, several provers share the work and take over
/// from each other. A prover keeps no state and can be killed at any time. `smt-node dev` starts
/// one itself, and so does `smt-node run` with --circuits.
#[derive(Debug, Args)]
pub struct ProveCommand {
    /// URL of a node of the network.
    #[arg(long, value_name = "URL", env = "SMT_RPC", default_value = "http://127.0.0.1:9100")]
    rpc: EndpointUrl,
    /// Directory with the network's proving keys. A development key is made there at the first
    /// start. Compiled circuits in it are used instead of the installed ones [default:
    /// $XDG_CACHE_HOME/smt-node]
    #[arg(long, value_name = "DIR", env = "SMT_CIRCUITS")]
    circuits: Option<PathBuf>,
    /// Prove this triangle, such as 0 or 2.1, and leave the others to their provers unless those
    /// are late.
    #[arg(long, value_name = "WORD", default_value = "root")]
    triangle: ShardAddress,
    /// Wait at least this long for another prover before taking over. If this prover's last proof
    /// took more than half as long, it waits twice the time of that proof.
    #[arg(
        long,
        value_name = "SECONDS",
        default_value_t = 180,
        value_parser = clap::value_parser!(u64).range(1..)
    )]
    patience: u64,
    /// Prove an unchanged triangle again after this time, so that its proof does not look
    /// abandoned.
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    rest: u64,
    /// Number of threads; 0 uses all cores [default: number of cores minus one]
    #[arg(long, value_name = "N")]
    threads: Option<usize>,
    /// Exit after N proofs, made without pauses even if nothing changes.
    #[arg(long, value_name = "N")]
    count: Option<u64>,
    /// Print a JSON line on standard output at the start and for each proof, with time, CPU time
    /// and memory.
    #[arg(long)]
    json: bool,
    /// Exit when standard input closes, which happens when the parent process ends.
    #[arg(long, hide = true)]
    child: bool,
}

impl ProveCommand {
    /// Makes proofs until the process is stopped or `--count` is reached.
    ///
    /// # Errors
    /// As for [`Proving::run`].
    pub fn run(self) -> anyhow::Result<ExitCode> {
        let Self { rpc, circuits, triangle, patience, rest, threads, count, json, child } = self;
        Proving { rpc, circuits, triangle, patience, rest, threads, count, json, child }.run()
    }
}
