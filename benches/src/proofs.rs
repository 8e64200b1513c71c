//! What a `Step` or a `Join` costs: one after another of a network that only signs headers, so that
//! nothing else runs.

mod chain;
pub mod yardsticks;

use crate::report::text::{Table, count, figure, mebibytes, or_dash};
use anyhow::{Context, Result, ensure};
use chain::Chain;
use serde_json::{Value, json};
use smt_base::usage::{Cost, Usage};
use smt_types::ShardAddress;
use smt_types::claim::{Tiling, TriangleProof};
use smt_zk::Join;
use smt_zk::artefacts::{self, Progress};
use std::path::PathBuf;

/// What to prove.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// The circuit, such as step-3-3-2 or join. The latter needs the former too.
    #[arg(value_name = "NAME")]
    name: String,
    /// Folder with the compiled circuit and its key, which is made there if it is missing.
    #[arg(long, value_name = "DIR")]
    circuits: PathBuf,
    /// Shards of the network; by default as many as one proof covers.
    #[arg(long, value_name = "N")]
    shards: Option<u32>,
    /// Proofs after the first.
    #[arg(long, default_value_t = 3, value_name = "N")]
    proofs: usize,
    /// Threads.
    #[arg(long, default_value_t = 1, value_name = "N")]
    threads: usize,
    /// Make the key if it is missing, and end.
    #[arg(long)]
    pub only_key: bool,
    /// Write the figures to this file.
    #[arg(long, value_name = "FILE", value_parser = crate::report::json::writable)]
    pub json: Option<PathBuf>,
    /// Write the last statement to this file as the witness program takes it.
    #[arg(long, value_name = "FILE")]
    inputs: Option<PathBuf>,
}

/// What came out.
#[derive(Clone, Debug)]
pub struct Figures {
    circuit: String,
    tiling: Tiling,
    constraints: usize,
    threads: usize,
    opening: Cost,
    proofs: Vec<Cost>,
}

/// Makes the key if it is missing.
///
/// # Errors
/// A circuit that is not there.
pub fn make_key(options: &Options) -> Result<()> {
    let mut told = 0u8;
    artefacts::open(&options.circuits, &options.circuits, &options.name, None, &mut |progress| {
        if let Progress::MakingKey(done) = progress
            && done * 10.0 >= f64::from(told)
        {
            eprintln!("{}: {:.0} % of the key", options.name, done * 100.0);
            told = told.saturating_add(1);
        }
    })?;
    Ok(())
}

/// Proves, and checks each proof as a light client does.
///
/// # Errors
/// Circuits that are not there, and proofs that are none.
pub fn run(options: &Options) -> Result<Figures> {
    let tiling = chain::tiling(&options.name, options.shards)?;
    rayon::ThreadPoolBuilder::new()
        .num_threads(options.threads)
        .build_global()
        .context("starting threads")?;
    let mut chain = Chain::new(tiling)?;
    let joins = if tiling.has_joins() { prepare_joins(options, &mut chain)? } else { Vec::new() };
    let mut making = false;
    let mut usage = Usage::start();
    let prover = artefacts::open(
        &options.circuits,
        &options.circuits,
        &options.name,
        None,
        &mut |progress| {
            making |= matches!(progress, Progress::MakingKey(_));
        },
    )?;
    usage.stage("opening");
    ensure!(!making, "the key was missing; it is there now, and another run has the figures");
    let opening = usage.cost();
    let mut proofs = Vec::new();
    for round in 0..=options.proofs {
        let mut usage = Usage::start();
        let statement = match joins.get(round) {
            Some(join) => join.statement(&chain.keys)?,
            None => chain.step(ShardAddress::ROOT)?.statement(&chain.keys)?,
        };
        usage.stage("hints");
        let (proof, _) =
            prover.prove_in_stages(&statement.inputs, &mut |stage| usage.stage(stage))?;
        proofs.push(usage.cost());
        chain.accept(statement.with_proof(&proof))?;
        if let Some(file) = &options.inputs {
            yardsticks::write_inputs(file, &statement.inputs)?;
        }
    }
    let circuit = options.name.clone();
    Ok(Figures {
        circuit,
        tiling,
        constraints: prover.constraints(),
        threads: options.threads,
        opening,
        proofs,
    })
}

/// Proves three new `Step`s for each `Join` that will be measured.
fn prepare_joins(options: &Options, chain: &mut Chain) -> Result<Vec<Join>> {
    let circuit =
        smt_verify::step_circuit(chain.keys.tiling().replicas()).context("no such committees")?;
    let prover =
        artefacts::open(&options.circuits, &options.circuits, circuit.name, None, &mut |_| {})?;
    let mut prove = |trit| -> Result<TriangleProof> {
        let triangle = ShardAddress::ROOT.child(trit).context("no such triangle")?;
        let proof = chain.step(triangle)?.statement(&chain.keys)?.prove(&prover)?;
        chain.accept(proof.clone())?;
        Ok(proof)
    };
    let join = |round| {
        eprintln!("{}: proving the three steps below proof {round}", options.name);
        Ok(Join { children: [prove(0)?, prove(1)?, prove(2)?] })
    };
    (0..=options.proofs).map(join).collect()
}

impl Figures {
    /// CPU-seconds of a proof after the first: the median.
    #[must_use]
    pub fn warm_cpu_s(&self) -> f64 {
        crate::measure::quantile(self.proofs.iter().skip(1).map(|proof| proof.cpu_s).collect(), 0.5)
    }

    fn memory_max_bytes(&self) -> u64 {
        self.proofs.iter().map(|proof| proof.memory_max_bytes).max().unwrap_or_default()
    }

    /// For programs.
    #[must_use]
    pub fn json(&self) -> Value {
        json!({
            "circuit": self.circuit, "shards": ShardAddress::count(self.tiling.level()),
            "constraints": self.constraints, "threads": self.threads, "opening": self.opening,
            "proofs": self.proofs, "warm_cpu_s": self.warm_cpu_s(), "memory_max_bytes": self.memory_max_bytes(),
        })
    }

    /// For people.
    #[must_use]
    pub fn text(&self) -> String {
        let stages = self.proofs.first().map(|proof| proof.stages.as_slice()).unwrap_or_default();
        let head: Vec<&str> = ["", "CPU s", "clock s"]
            .into_iter()
            .chain(stages.iter().map(|stage| stage.name))
            .collect();
        let mut table = Table::new(&head);
        let opening = [("opening".to_owned(), &self.opening)];
        let proofs =
            self.proofs.iter().enumerate().map(|(index, proof)| (format!("proof {index}"), proof));
        for (name, cost) in opening.into_iter().chain(proofs) {
            let own =
                stages.iter().map(|stage| cost.stages.iter().find(|own| own.name == stage.name));
            let own = own.map(|own| or_dash(own, |own| figure(own.seconds)));
            table.row([name, figure(cost.cpu_s), figure(cost.seconds)].into_iter().chain(own));
        }
        format!(
            "{}: {} shards of {}, {} constraints; threads: {}\n{}\n{} CPU-seconds a proof after \
             the first; at most {}\n",
            self.circuit,
            ShardAddress::count(self.tiling.level()),
            self.tiling.replicas(),
            count(self.constraints as u64),
            self.threads,
            table.text().trim_end(),
            figure(self.warm_cpu_s()),
            mebibytes(self.memory_max_bytes()),
        )
    }
}
