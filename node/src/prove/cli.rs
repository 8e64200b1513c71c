//! The command line of `smt-node prove`.

use super::source::{Next, Source};
use anyhow::Context;
use clap::Args;
use serde_json::{Value, json};
use smt_base::output;
use smt_base::usage::Usage;
use smt_zk::artefacts::{self, ArtefactError, Progress};
use smt_zk::{Proven, Prover, recursion};
use std::io::{self, IsTerminal as _, Read as _};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Exit code of a prover that would fail again after a restart.
pub(super) const HOPELESS: u8 = 2;
/// Niceness: the lowest priority.
const NICE: i32 = 19;
/// Pause when there is nothing to prove, or no node.
const PAUSE: Duration = Duration::from_secs(1);
/// Longest time between two proofs while nothing changes, so that the newest proof does not look abandoned.
const REST: Duration = Duration::from_secs(600);
/// Interval between progress reports, on a terminal and elsewhere.
const REPORT: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(10)];

/// Prove the state of a network, cut after cut.
///
/// Each proof verifies the one before and goes to the node, which passes it on. While nothing changes, there is one
/// proof every ten minutes.
///
/// One prover per network is enough. It keeps no state and can be killed at any time: it continues from the node's
/// newest proof. `smt-node dev` and `smt-node run` start a prover themselves with --circuits.
#[derive(Debug, Args)]
pub struct ProveCommand {
    /// URL of a node of the network.
    #[arg(long, value_name = "URL", env = "SMT_RPC", default_value = "http://127.0.0.1:9100")]
    rpc: String,
    /// Directory of compiled circuits (`scripts/circuits --instance NAME` makes them). The proving key is stored there
    /// too; creating it takes a minute.
    #[arg(long, value_name = "DIR", env = "SMT_CIRCUITS")]
    circuits: PathBuf,
    /// Number of threads [default: number of cores minus one]
    #[arg(long, value_name = "N")]
    threads: Option<usize>,
    /// Exit after N proofs, made without pauses even if nothing changes.
    #[arg(long, value_name = "N")]
    count: Option<u64>,
    /// Print a JSON line on standard output at the start and for each proof, with time, CPU time and memory.
    #[arg(long)]
    json: bool,
    /// Exit when standard input closes: when the parent process ends.
    #[arg(long, hide = true)]
    child: bool,
}

/// Prints a line on standard error, which may be closed.
fn say(text: &str) {
    output::say(&format!("prover: {text}"));
}

/// Reports the progress of long steps.
fn reporter() -> impl FnMut(Progress) {
    let [terminal, file] = REPORT;
    let every = if io::stderr().is_terminal() { terminal } else { file };
    let (started, mut reported) = (Instant::now(), None::<Instant>);
    move |progress| match progress {
        Progress::Reading => say("reading the circuit"),
        Progress::MakingKey(done) if reported.is_none_or(|reported| reported.elapsed() >= every) => {
            reported = Some(Instant::now());
            let seconds = started.elapsed().as_secs();
            say(&format!("making the development key, once for this circuit: {:.0} %, {seconds} s", done * 100.0));
        }
        Progress::MakingKey(_) => {}
    }
}

impl ProveCommand {
    /// Makes proofs until it is stopped.
    ///
    /// # Errors
    /// The circuits cannot be used, or threads cannot be started.
    pub fn run(&self) -> anyhow::Result<ExitCode> {
        if self.child {
            std::thread::spawn(|| {
                // On end of file as on an error, the parent is gone.
                drop(io::stdin().read_to_end(&mut Vec::new()));
                std::process::exit(0);
            });
        }
        if let Err(error) = rustix::process::nice(NICE) {
            tracing::warn!(%error, "cannot lower the prover's priority");
        }
        // If memory runs out, Linux should kill this process first. Other systems lack the file.
        drop(std::fs::write("/proc/self/oom_score_adj", "900"));
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let threads = self.threads.unwrap_or(cores.saturating_sub(1)).max(1);
        rayon::ThreadPoolBuilder::new().num_threads(threads).build_global().context("starting threads")?;
        let mut source = loop {
            match Source::contact(&self.rpc) {
                Ok(source) => break source,
                Err(error) if error.downcast_ref::<smt_api::ClientError>().is_some_and(|error| error.retryable()) => {
                    tracing::debug!(%error, "no node yet");
                    std::thread::sleep(PAUSE);
                }
                Err(error) => return hopeless(&error),
            }
        };
        let mut usage = Usage::start();
        let prover = match artefacts::open(&self.circuits, source.key.circuit, source.key.own_hash(), &mut reporter()) {
            Ok(prover) => prover,
            // A full disk may have space later.
            Err(error @ ArtefactError::File { operation: "writing", .. }) => return Err(error.into()),
            Err(error) => return hopeless(&error.into()),
        };
        match recursion::vk_hash(prover.verifying_key()) {
            Ok(hash) if hash == source.key.vk_hash => {}
            _ => {
                return hopeless(&anyhow::anyhow!(
                    "the proving key in {} belongs to another network",
                    self.circuits.display()
                ));
            }
        }
        usage.stage("opening");
        let trust = source.key.trust();
        say(&format!("readers of these proofs are told: {trust}"));
        self.print_json(&json!({ "opened": source.key.circuit, "trust": trust.as_str(), "cost": usage.cost() }))?;
        let mut left = self.count.unwrap_or(u64::MAX);
        let (mut proven, mut last_error) = (None::<Instant>, String::new());
        while left > 0 {
            let is_due = self.count.is_some() || proven.is_none_or(|proven| proven.elapsed() >= REST);
            let is_due = if is_due { Ok(true) } else { source.has_news() };
            let done = is_due.and_then(|is_due| if is_due { self.prove_next(&source, &prover) } else { Ok(false) });
            match done {
                Ok(true) => {
                    left = left.saturating_sub(1);
                    proven = Some(Instant::now());
                }
                Ok(false) => std::thread::sleep(PAUSE),
                Err(error) => {
                    // Most errors last for many attempts, as when the node is still waiting for a header.
                    let text = format!("{error:#}");
                    if std::mem::replace(&mut last_error, text.clone()) != text {
                        say(&text);
                    }
                    std::thread::sleep(PAUSE);
                }
            }
        }
        Ok(ExitCode::SUCCESS)
    }

    /// Prints a line for programs, if --json is set.
    fn print_json(&self, line: &Value) -> io::Result<()> {
        if self.json { output::print(&line.to_string()) } else { Ok(()) }
    }

    /// Proves the newest cut, if it is newer than the last proven one.
    fn prove_next(&self, source: &Source, prover: &Prover) -> anyhow::Result<bool> {
        let Some(Next { statement, previous }) = source.next()? else { return Ok(false) };
        let mut usage = Usage::start();
        let previous = previous.as_ref().map(|proven| &proven.proof);
        let inputs = recursion::inputs(&statement, previous, prover.verifying_key())?;
        usage.stage("hints");
        let (proof, _) = prover.prove_in_stages(&inputs, &mut |stage| usage.stage(stage)).context("proving")?;
        let proven = Proven { origin: statement.origin.clone(), state: statement.current.clone(), proof };
        let bundle = proven.to_bytes();
        // A damaged key makes invalid proofs. Better detect that here than at every node.
        let state = source.key.verify(&bundle, &source.genesis_hash).context("checking the own proof")?.state;
        let cost = usage.cost();
        self.print_json(&json!({ "number": state.number, "epoch": state.epoch, "cost": cost }))?;
        let newest = source.submit(&proven, &statement)?;
        let note = if newest { "" } else { "; the node already had a newer one" };
        say(&format!("number {}, epoch {}, {} bytes, in {cost}{note}", state.number, state.epoch, bundle.len()));
        Ok(true)
    }
}

fn hopeless(error: &anyhow::Error) -> anyhow::Result<ExitCode> {
    say(&format!("{error:#}"));
    Ok(ExitCode::from(HOPELESS))
}
