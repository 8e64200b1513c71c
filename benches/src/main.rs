//! The command line.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, Result, ensure};
use clap::{CommandFactory as _, Parser, Subcommand};
use smt_bench::load::options::{Options, Output};
use smt_bench::load::{funding, tps};
use smt_bench::network::access::Access;
use smt_bench::report;
use smt_bench::result::{Outcome, Verdict};
use smt_types::address::Hrp;

/// The exit code of a run that has missed a threshold, as in k6.
const MISSED: u8 = 99;

/// Load generator and benchmark harness.
#[derive(Parser)]
#[command(version, about, arg_required_else_help = true)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Final payments a second, and their latencies.
    Tps(Box<Options>),
    /// Join the results of the generators of one run of `tps --part`.
    Merge {
        /// What each has written with --json.
        #[arg(value_name = "FILE", required = true)]
        files: Vec<PathBuf>,
        #[command(flatten)]
        output: Output,
    },
    /// Return the money that is left in the accounts of `tps` to the key that has funded them.
    Refund(Access),
    /// Operations on a shared object beside payments: latency, CPU time, and the pause after the
    /// sequencer was killed.
    Objects(smt_bench::objects::Options),
    /// Payments and operations among replicas that are far apart: latency in round trips, and
    /// changes of the sequencer.
    Far(smt_bench::objects::far::Options),
    /// Private transfers: the time to prove, their highest rate, and the latency of payments beside
    /// them.
    Private(smt_bench::objects::private::Options),
    /// The time of a replica's programs thread for a post to the chat, beside that of the bare
    /// module.
    Posts(smt_bench::posts::Options),
    /// The CPU time of payments that leave their shard, and of a further hop, beside payments that
    /// stay.
    Crossing(smt_bench::crossing::Options),
    /// The cost of indexing payments as history grows, and the time to find one.
    Index(smt_bench::index::Options),
    /// The payments that one replica of four carries with the machine to itself, as history grows.
    Replica(smt_bench::replica::Options),
    /// Writes, reads and watchers beside etcd and PostgreSQL.
    Peers(smt_bench::peers::Options),
    /// Payments, a chat, a shielded pool and a new replica in a shard with public limits, while
    /// attackers spend their money on it.
    Hostile(smt_bench::hostile::Options),
    /// The attacks of `hostile` one after another, against a running shard, chat and follower, for
    /// scripts/test rehearsal.
    Attack(smt_bench::hostile::remote::Options),
    /// Print the addresses that a test network has to fund for `tps --endpoints` and `attack`.
    /// Anybody can derive their keys.
    Accounts {
        /// The network has 3^N shards.
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(0..=3))]
        level: u8,
        /// Accounts per shard. Each line has one of every shard.
        #[arg(long, value_name = "N")]
        count: u32,
    },
    /// What a recursive proof costs: one circuit, one proof after another.
    Proofs(smt_bench::proofs::Options),
    /// Write what ark-circom and snarkjs need to prove the same as we do.
    Yardsticks(smt_bench::proofs::yardsticks::Options),
    /// Flood every replica of a network as a hostile peer, until Ctrl-C.
    Flood(smt_bench::network::hostile::Options),
    /// Take a replica's seat and lie to its peers until Ctrl-C, for scripts/test rehearsal.
    Lie(smt_bench::network::liar::Options),
    /// Carry packets between network namespaces, for benches/shaper.
    Route(smt_bench::network::router::Options),
    /// The names of the circuits that a key is built in for.
    Circuits,
    /// The ratios of runs: pairs of JSON files, B over A, medians over the pairs.
    Compare {
        /// A B [A B …]
        #[arg(value_name = "FILE", required = true, num_args = 2..)]
        files: Vec<PathBuf>,
    },
    /// Make the HTML report of a JSON file.
    Html {
        /// What `tps --json` wrote.
        json: PathBuf,
        /// The page.
        html: PathBuf,
    },
}

fn main() -> ExitCode {
    let outcome = match smt_base::command_line::parse::<Cli>(Cli::command()).command {
        Command::Tps(options) => on_a_thread(*options),
        Command::Merge { files, output } => merge(&files, &output),
        Command::Refund(access) => funding::refund(&access).map(|()| ExitCode::SUCCESS),
        Command::Objects(options) => smt_bench::objects::run(&options).map(|()| ExitCode::SUCCESS),
        Command::Far(options) => smt_bench::objects::far::run(&options).map(|()| ExitCode::SUCCESS),
        Command::Private(options) => {
            smt_bench::objects::private::run(&options).map(|()| ExitCode::SUCCESS)
        }
        Command::Posts(options) => smt_bench::posts::run(&options).map(|()| ExitCode::SUCCESS),
        Command::Crossing(options) => {
            smt_bench::crossing::run(&options).map(|()| ExitCode::SUCCESS)
        }
        Command::Index(options) => smt_bench::index::run(&options).map(|()| ExitCode::SUCCESS),
        Command::Replica(options) => smt_bench::replica::run(&options).map(|()| ExitCode::SUCCESS),
        Command::Peers(options) => smt_bench::peers::run(&options).map(|()| ExitCode::SUCCESS),
        Command::Hostile(options) => smt_bench::hostile::run(&options).map(|()| ExitCode::SUCCESS),
        Command::Attack(options) => {
            smt_bench::hostile::remote::run(&options).map(|()| ExitCode::SUCCESS)
        }
        Command::Accounts { level, count } => Ok(accounts(level, count)),
        Command::Proofs(options) => proofs(&options),
        Command::Yardsticks(options) => {
            smt_bench::proofs::yardsticks::write(&options).map(|()| ExitCode::SUCCESS)
        }
        Command::Flood(options) => flood(&options),
        Command::Lie(options) => lie(&options),
        Command::Route(options) => route(&options),
        Command::Circuits => circuits(),
        Command::Compare { files } => compare(&files),
        Command::Html { json, html } => page(&json, &html),
    };
    outcome.unwrap_or_else(|error| {
        // Errors quote endpoints, which must not be able to control the terminal.
        smt_base::text::without_passwords(&format!("error: {error:#}"))
            .lines()
            .for_each(|line| eprintln!("{}", smt_base::output::one_line(line)));
        ExitCode::FAILURE
    })
}

/// The generator's thread has a name of its own, so that reports can tell it from the rest.
fn on_a_thread(options: Options) -> Result<ExitCode> {
    let work = move || publish(&tps::run(&options)?, &options.output);
    let thread = std::thread::Builder::new()
        .name("generator".into())
        .spawn(work)
        .context("starting a thread")?;
    thread.join().unwrap_or_else(|_| Err(anyhow::anyhow!("the generator panicked")))
}

fn merge(files: &[PathBuf], output: &Output) -> Result<ExitCode> {
    let load = |path: &PathBuf| Ok((path.display().to_string(), report::json::load(path)?));
    publish(&report::merge::merge(&files.iter().map(load).collect::<Result<Vec<_>>>()?)?, output)
}

/// Writes the reports. Exit code 1 means that the run is incomplete or has failed a check, and
/// [`MISSED`] that it is sound but too slow.
fn publish(outcome: &Outcome, output: &Output) -> Result<ExitCode> {
    // The terminal gets the report even if a file cannot be written.
    let page = output
        .html
        .as_ref()
        .map(|path| (path, report::json::save(path, &report::html::page(outcome))));
    let plots = match &page {
        Some((path, Ok(()))) => format!("in {}", path.display()),
        Some((_, Err(_))) => "not written".to_owned(),
        None => "add --html FILE for plots, or --verbose for all tables".to_owned(),
    };
    // The answer follows the tables, so that it stays on the screen.
    let parts = [
        output.verbose.then(|| report::terminal::tables(outcome)),
        output.bounds.then(|| report::terminal::own_bounds(outcome)),
        Some(report::terminal::answer(outcome, &plots)),
    ];
    let mut text = Vec::from_iter(parts.into_iter().flatten()).join("\n");
    let (verdicts, are_met) = report::require::judge(outcome, &output.require);
    if !output.require.is_empty() {
        text = format!("{text}\n{}", verdicts.text());
    }
    if output.json.as_deref() == Some(Path::new("-")) {
        eprint!("{text}");
        println!("{}", serde_json::to_string(outcome)?);
    } else {
        print!("{text}");
        output
            .json
            .iter()
            .try_for_each(|path| report::json::save(path, &report::json::write(outcome)?))?;
    }
    page.map_or(Ok(()), |(_, saved)| saved)?;
    Ok(match (sound(outcome), are_met) {
        (false, _) => ExitCode::FAILURE,
        (true, false) => ExitCode::from(MISSED),
        (true, true) => ExitCode::SUCCESS,
    })
}

fn accounts(level: u8, count: u32) -> ExitCode {
    for index in 0..count {
        let keys = smt_genesis::load_accounts(1, level, index);
        let addresses: Vec<_> =
            keys.iter().map(|key| key.public().address().to_bech32(Hrp::Test)).collect();
        println!("{}", addresses.join(" "));
    }
    ExitCode::SUCCESS
}

fn flood(options: &smt_bench::network::hostile::Options) -> Result<ExitCode> {
    println!("{}", serde_json::to_string(&smt_bench::network::hostile::run(options)?)?);
    Ok(ExitCode::SUCCESS)
}

fn lie(options: &smt_bench::network::liar::Options) -> Result<ExitCode> {
    println!("{}", serde_json::to_string(&smt_bench::network::liar::run(options)?)?);
    Ok(ExitCode::SUCCESS)
}

fn route(options: &smt_bench::network::router::Options) -> Result<ExitCode> {
    println!("{}", serde_json::to_string(&smt_bench::network::router::run(options)?)?);
    Ok(ExitCode::SUCCESS)
}

fn circuits() -> Result<ExitCode> {
    let names: Vec<&str> = smt_verify::CIRCUITS.iter().map(|circuit| circuit.name).collect();
    println!("{}", names.join(" "));
    Ok(ExitCode::SUCCESS)
}

fn proofs(options: &smt_bench::proofs::Options) -> Result<ExitCode> {
    if options.only_key {
        smt_bench::proofs::make_key(options)?;
        return Ok(ExitCode::SUCCESS);
    }
    let figures = smt_bench::proofs::run(options)?;
    if let Some(path) = &options.json {
        report::json::save(path, &figures.json().to_string())?;
    }
    print!("{}", figures.text());
    Ok(ExitCode::SUCCESS)
}

fn sound(outcome: &Outcome) -> bool {
    outcome.complete && outcome.checks.all().iter().all(|(_, check)| check.verdict != Verdict::Fail)
}

fn compare(files: &[PathBuf]) -> Result<ExitCode> {
    ensure!(files.len().is_multiple_of(2), "files come in pairs: A B [A B …]");
    let load = |path: &PathBuf| report::json::load(path);
    let pairs = files.chunks(2).filter_map(|pair| pair.first().zip(pair.get(1)));
    let pairs = pairs.map(|(a, b)| Ok((load(a)?, load(b)?))).collect::<Result<Vec<_>>>()?;
    print!("{}", report::compare::compare(&pairs)?.text());
    Ok(ExitCode::SUCCESS)
}

fn page(json: &Path, html: &Path) -> Result<ExitCode> {
    report::json::save(html, &report::html::page(&report::json::load(json)?))?;
    Ok(ExitCode::SUCCESS)
}
