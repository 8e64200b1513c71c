//! The main loop of a prover.
//!
//! A [`Worker`] decides what to prove next, and a [`Source`] talks to the node. A development
//! network's proving key is generated locally on first use. Any other network has its own key,
//! which the user must supply.

use super::source::Source;
use crate::installation::{find_circuit, key_folder};
use anyhow::{Context, ensure};
use serde_json::{Value, json};
use smt_base::output;
use smt_base::process::Interrupts;
use smt_base::usage::Usage;
use smt_client::EndpointUrl;
use smt_genesis::CircuitKey;
use smt_proofs::{Action, Job, Settings, Worker};
use smt_types::ShardAddress;
use smt_zk::artefacts::{self, Progress};
use smt_zk::{Prover, recursion};
use std::collections::btree_map::{BTreeMap, Entry};
use std::io::{self, IsTerminal as _, Read as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Exit code of a prover that would fail again after a restart.
pub(crate) const EXIT_PERMANENT_FAILURE: u8 = 2;
/// The prover's nice value, which gives it the lowest priority.
const NICE: i32 = 19;
/// The pause when there is nothing to prove, or the node cannot be reached.
const PAUSE: Duration = Duration::from_secs(1);
/// Pause before looking again for a proof or a header that is missing.
const WAITING: Duration = Duration::from_secs(3);
/// The intervals between progress reports, on a terminal and in a log.
const REPORT: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(10)];

/// What a prover proves, and with which resources.
#[derive(Debug)]
pub struct Proving {
    /// A node of the network.
    pub rpc: EndpointUrl,
    /// The directory of proving keys, or `None` for the cache.
    pub circuits: Option<PathBuf>,
    /// The triangle to prove. The others are proven only if their provers are late.
    pub triangle: ShardAddress,
    /// The least time to wait for another prover, in seconds.
    pub patience: u64,
    /// The time after which an unchanged triangle is proven again, in seconds.
    pub rest: u64,
    /// The number of threads, or `None` to leave one core free.
    pub threads: Option<usize>,
    /// The number of proofs after which to stop.
    pub count: Option<u64>,
    /// Whether to print the cost of each proof as a line of JSON.
    pub json: bool,
    /// Whether to exit when standard input closes.
    pub child: bool,
}

fn say(text: &str) {
    output::say(&format!("prover: {text}"));
}

/// Returns a callback that prints progress while a circuit is loaded and its development key is
/// generated. `keys` is the directory of proving keys.
fn reporter(keys: &Path) -> impl FnMut(Progress) {
    let [terminal, file] = REPORT;
    let every = if io::stderr().is_terminal() { terminal } else { file };
    let (started, mut reported) = (Instant::now(), None::<Instant>);
    move |progress| match progress {
        Progress::Reading => say("reading the circuit"),
        Progress::MakingKey(done)
            if reported.is_none_or(|reported| reported.elapsed() >= every) =>
        {
            reported = Some(Instant::now());
            let seconds = started.elapsed().as_secs();
            say(&format!(
                "making the development key, once for this circuit: {:.0} %, {seconds} s",
                done * 100.0
            ));
        }
        Progress::MakingKey(_) => {}
        Progress::KeyNotKept(why) => say(&format!(
            "cannot keep the key in {} ({why}), so the next start makes it again; --circuits \
             chooses another directory",
            keys.display()
        )),
    }
}

impl Proving {
    /// Lowers the process's priority, waits until the node answers, and then makes proofs until the
    /// process is stopped or `--count` is reached. Returns exit code 2 if proving fails in a way
    /// that a restart would not fix, for example because the circuits cannot be used.
    ///
    /// # Errors
    /// The threads cannot be started.
    pub fn run(&self) -> anyhow::Result<ExitCode> {
        // A signal is the regular end of a prover, unless it was to make a number of proofs.
        exit_on_interrupt(i32::from(self.count.is_some()))?;
        if self.child {
            std::thread::spawn(|| {
                // Both end of file and a read error mean that the parent is gone.
                drop(io::stdin().read_to_end(&mut Vec::new()));
                std::process::exit(0);
            });
        }
        if let Err(error) = rustix::process::nice(NICE) {
            tracing::warn!(%error, "cannot lower the prover's priority");
        }
        // Ask Linux to kill this process first if memory runs out. Ignore errors, because other
        // systems lack this file.
        drop(std::fs::write("/proc/self/oom_score_adj", "900"));
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let threads = self.threads.unwrap_or(cores.saturating_sub(1).max(1));
        rayon::ThreadPoolBuilder::new()
            .num_threads(threads)
            .build_global()
            .context("starting threads")?;
        let source = loop {
            match Source::contact(&self.rpc) {
                Ok(source) => break source,
                Err(error)
                    if error
                        .downcast_ref::<smt_api::ClientError>()
                        .is_some_and(|error| error.retryable()) =>
                {
                    tracing::debug!(%error, "no node yet");
                    std::thread::sleep(PAUSE);
                }
                Err(error) => return fail_permanently(&error),
            }
        };
        match self.work(source) {
            Ok(()) => Ok(ExitCode::SUCCESS),
            Err(error) => fail_permanently(&error),
        }
    }

    fn work(&self, source: Source) -> anyhow::Result<()> {
        let (tiling, home) = (source.origin.tiling, self.triangle);
        // The smallest triangles with a proof are those that one `Step` covers. Reject a
        // `--triangle` that is only a part of such a triangle.
        let step = home.prefix(tiling.step_level()).unwrap_or(home);
        ensure!(
            step == home,
            "triangle {home} has no proof of its own in this network; use --triangle {step}"
        );
        // Any prover may have to take over a `Join`, so check now that its circuit is installed.
        for CircuitKey { name, .. } in source.key.circuits().skip(1) {
            find_circuit(self.circuits.as_deref(), name)?;
        }
        let rest =
            if self.count.is_some() { Duration::ZERO } else { Duration::from_secs(self.rest) };
        let worker = Worker::new(Settings {
            tiling,
            home,
            patience: Duration::from_secs(self.patience),
            rest,
        });
        Session { options: self, source, worker, provers: BTreeMap::new(), status: String::new() }
            .run()
    }

    fn print_json(&self, line: &Value) -> io::Result<()> {
        if self.json { output::print(&line.to_string()) } else { Ok(()) }
    }
}

struct Session<'a> {
    options: &'a Proving,
    source: Source,
    worker: Worker,
    /// The circuits that are loaded, by name. `Join` needs a lot of memory, so it is loaded only
    /// for its first proof.
    provers: BTreeMap<&'static str, Prover>,
    /// The last message that was printed about waiting or failing.
    status: String,
}

impl Session<'_> {
    fn run(mut self) -> anyhow::Result<()> {
        self.open(self.source.key.circuits().next().context("the network has no circuit")?)?;
        say(&format!("readers of these proofs are told: {}", self.source.key.trust()));
        let (started, mut left) = (Instant::now(), self.options.count.unwrap_or(u64::MAX));
        loop {
            match self.worker.next(&self.source, started.elapsed()) {
                Ok(Action::Submit(proof)) => match self.source.submit(&proof) {
                    Ok(true) => {}
                    // The proof was not new to the node.
                    Ok(false) => std::thread::sleep(PAUSE),
                    Err(error) => self.pause(
                        PAUSE,
                        format!("submitting the proof of triangle {}: {error}", proof.triangle()),
                    ),
                },
                Ok(_) if left == 0 => return Ok(()),
                Ok(Action::Prove(job)) => left = left.saturating_sub(self.prove(*job)?.into()),
                Ok(Action::Wait(triangle)) => {
                    self.pause(WAITING, format!("waiting for the proof of triangle {triangle}"))
                }
                Ok(Action::Rest) => std::thread::sleep(PAUSE),
                Err(error) => self.pause(WAITING, error.to_string()),
            }
        }
    }

    /// Sleeps for `time`, and prints the reason unless it is the same as last time. Most reasons
    /// persist for many attempts.
    fn pause(&mut self, time: Duration, why: String) {
        if self.status != why {
            say(&why);
            self.status = why;
        }
        std::thread::sleep(time);
    }

    /// Returns the prover for `circuit`. On first use, loads the circuit and its proving key, and
    /// checks that the key belongs to this network.
    fn open(&mut self, circuit: CircuitKey) -> anyhow::Result<&Prover> {
        let vacant = match self.provers.entry(circuit.name) {
            Entry::Occupied(open) => return Ok(open.into_mut()),
            Entry::Vacant(vacant) => vacant,
        };
        let (given, mut usage) = (self.options.circuits.as_deref(), Usage::start());
        ensure!(
            given.is_some() || circuit.own_hash().is_none(),
            "this network has its own proving key, a file {}-….key that its founders publish; \
             download it into a directory, and pass that as --circuits",
            circuit.name
        );
        let (compiled, keys) = (find_circuit(given, circuit.name)?, key_folder(given));
        let prover = artefacts::open(
            &compiled,
            &keys,
            circuit.name,
            circuit.own_hash(),
            &mut reporter(&keys),
        )?;
        let is_ours =
            recursion::vk_hash(prover.verifying_key()).is_ok_and(|hash| hash == circuit.vk_hash);
        ensure!(is_ours, "the proving key in {} belongs to another network", keys.display());
        usage.stage("opening");
        let trust = self.source.key.trust().as_str();
        self.options
            .print_json(&json!({ "opened": circuit.name, "trust": trust, "cost": usage.cost() }))?;
        Ok(vacant.insert(prover))
    }

    /// Makes the proof that `job` describes, verifies it, and passes it to the worker.
    ///
    /// Returns whether the proof counts towards `--count`. The result is `false` if the job had to
    /// be skipped. It is also `false` for an intermediate `Step` over the headers that close a
    /// committee, which only serves as input to the next proof.
    fn prove(&mut self, job: Job) -> anyhow::Result<bool> {
        let (triangle, round, started) = (job.triangle, job.round, Instant::now());
        let (circuit, keys) = (self.source.key.circuit(triangle), self.source.key.keys.clone());
        let prover = self.open(circuit)?;
        let mut usage = Usage::start();
        let statement = match job.statement(&keys) {
            Ok(statement) => statement,
            Err(error) => {
                self.worker.abandon();
                self.pause(PAUSE, format!("skipping a round, because {error}"));
                return Ok(false);
            }
        };
        usage.stage("hints");
        say(&format!("proving triangle {triangle} in round {round}"));
        let (points, _) = prover
            .prove_in_stages(&statement.inputs, &mut |stage| usage.stage(stage))
            .context("proving")?;
        let proof = statement.with_proof(&points);
        // Verify the proof here, so that a damaged key is detected before every node rejects its
        // proofs.
        ensure!(
            keys.verify(&proof, &job.claim.origin),
            "the proving key of {} is damaged: its proof is invalid",
            circuit.name
        );
        let (cost, epochs) = (usage.cost(), proof.claim.epochs.to_string());
        let line = json!({
            "triangle": triangle.to_string(), "circuit": circuit.name, "round": round,
            "epochs": epochs, "cost": cost
        });
        self.options.print_json(&line)?;
        say(&format!("proved triangle {triangle} in {cost}"));
        self.worker.proved(job, proof.proof, started.elapsed());
        self.status.clear();
        Ok(proof.claim.balanced)
    }
}

/// Makes the signals that stop a node end this process with `code`, and ignores the signals of log
/// rotation as a node does. A prover keeps no state, so it does not finish its proof first.
fn exit_on_interrupt(code: i32) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let mut interrupts = runtime.block_on(async { Interrupts::of_service() })?;
    std::thread::spawn(move || {
        runtime.block_on(interrupts.next());
        smt_base::stderr::flush();
        std::process::exit(code);
    });
    Ok(())
}

/// Prints `error`, and returns the exit code that tells a parent node not to restart the prover.
fn fail_permanently(error: &anyhow::Error) -> anyhow::Result<ExitCode> {
    say(&format!("{error:#}"));
    Ok(ExitCode::from(EXIT_PERMANENT_FAILURE))
}
