//! smt-node beside etcd and PostgreSQL: three servers of each, one system after another, under the
//! same load.
//!
//! | module | holds |
//! | --- | --- |
//! | [`workload`] | the rows: their load, measurement and checks |
//! | [`generator`] | connections and the schedule of requests |
//! | [`system`] | what the generator needs from a system |
//! | [`smt`], [`etcd`], [`postgres`] | each system's servers and wire protocol |
//! | [`tables`] | figures and bounds |
//!
//! The wire protocols are written by hand. Three client libraries would each take a different share
//! of the cores from the servers.

mod etcd;
mod generator;
mod postgres;
mod smt;
mod system;
mod tables;
mod workload;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::{ValueEnum, value_parser};
use serde_json::json;

pub(crate) use self::smt::BUDGETS;
use self::system::Cluster;
use self::tables::Results;
use self::workload::{Figures, Row, System};
use crate::measure::machine;
use crate::network::processes::program;
use crate::report::text::{figure, percent};

/// Flags of `smt-bench peers`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// A smoke test: one brief run with at most 16 clients and 16 watchers, which judges no bounds.
    #[arg(long, conflicts_with_all = ["runs", "seconds"])]
    short: bool,
    /// The systems to measure [default: all].
    #[arg(long, value_name = "NAME,…", value_delimiter = ',')]
    systems: Vec<System>,
    /// The workloads to measure [default: all].
    #[arg(long, value_name = "NAME,…", value_delimiter = ',')]
    rows: Vec<Row>,
    /// How often everything is measured, each time on new servers.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = value_parser!(u32).range(1..))]
    runs: u32,
    /// The length of each measurement, after its warm-up.
    #[arg(long, value_name = "T", default_value_t = 2, value_parser = value_parser!(u32).range(1..=30))]
    seconds: u32,
    /// The smt-node program [default: beside this one].
    #[arg(long, value_name = "FILE")]
    node: Option<PathBuf>,
    /// The directory of the compiled example programs [default: in the build directory of
    /// smt-node].
    #[arg(long, value_name = "DIR")]
    programs: Option<PathBuf>,
    /// Write the figures of every run to this file.
    #[arg(long, value_name = "FILE", value_parser = crate::report::json::writable)]
    json: Option<PathBuf>,
}

/// Runs the comparison and prints its tables. A missed bound is no error.
///
/// # Errors
/// A server does not start, refuses a request, loses or repeats a write, or leaves a watcher
/// without the last answer.
pub fn run(options: &Options) -> Result<()> {
    smt_base::process::raise_open_files();
    let machine = machine::describe(&std::env::temp_dir())?;
    let (runs, seconds, connections_max) = if options.short {
        (1, 0.2, 16)
    } else {
        (options.runs, f64::from(options.seconds), u32::MAX)
    };
    let (mut results, mut releases) = (Results::new(), BTreeSet::new());
    for (run, system) in
        (1..=runs).flat_map(|run| chosen(&options.systems).map(move |system| (run, system)))
    {
        let rows: Vec<Row> = chosen(&options.rows).filter(|row| row.applies_to(system)).collect();
        // Watchers get new servers, so that their memory does not include what earlier rows have
        // left.
        for rows in rows.chunk_by(|_, next| options.short || !next.is_watched()) {
            let dir = tempfile::tempdir().context("making a directory")?;
            let cluster = start(system, options, dir.path())
                .with_context(|| format!("starting {}", system.name()))?;
            releases.insert(cluster.describe()?);
            for row in rows {
                let title = format!("run {run}, {}, {row:?}", system.name());
                let figures =
                    row.measure(&*cluster, seconds, connections_max).context(title.clone())?;
                eprintln!("{title}: {}", progress(&figures));
                results.entry(system).or_default().entry(*row).or_default().push(figures);
            }
        }
    }

    let commit = std::env::var("BENCH_COMMIT").unwrap_or_else(|_| "unknown".to_owned());
    println!(
        "\n{}, {} cores, state on {}, commit {commit}.",
        machine.cpu, machine.cores, machine.file_system
    );
    println!(
        "Medians of {runs} × {seconds} s. All checks of writes, reads and watchers' last answers \
         have passed.\n"
    );
    println!("{}", tables::figures(&results).markdown());
    if options.short {
        println!(
            "A smoke test with at most {connections_max} clients and watchers: these figures mean \
             nothing.\n"
        );
    } else {
        println!("{}", tables::bounds(&results).markdown());
    }
    releases.iter().for_each(|release| println!("- {release}"));
    if let Some(rows) = results.get(&System::Smt) {
        let share = rows.values().flatten().map(|figures| figures.budget_share).fold(0.0, f64::max);
        println!("- No row has used more than {} of a budget.", percent(share));
    }
    print!("\nWhat is unequal:\n\n{}", include_str!("peers/unequal.md"));
    if let Some(path) = &options.json {
        let all = json!({
            "machine": machine, "commit": commit, "releases": releases, "short": options.short, "seconds": seconds, "results": results,
        });
        crate::report::json::save(path, &serde_json::to_string_pretty(&all)?)?;
    }
    Ok(())
}

/// The values that were named, or else all, in the order of their declaration.
fn chosen<T: ValueEnum + Copy + PartialEq>(named: &[T]) -> impl Iterator<Item = T> {
    T::value_variants().iter().copied().filter(|value| named.is_empty() || named.contains(value))
}

fn start(system: System, options: &Options, dir: &Path) -> Result<Box<dyn Cluster>> {
    Ok(match system {
        System::Smt => Box::new(smt::Smt::start(
            program(options.node.as_deref())?,
            options.programs.as_deref(),
            dir,
        )?),
        System::Etcd => Box::new(etcd::Etcd::start(dir)?),
        System::Postgres => Box::new(postgres::Postgres::start(dir)?),
    })
}

fn progress(run: &Figures) -> String {
    let [rate, median, p99, cpu] =
        [run.per_second, run.median_ms, run.p99_ms, run.cpu_us].map(figure);
    let cores =
        format!("cores: servers {:.2}, generator {:.2}", run.server_cores, run.generator_cores);
    let trouble = match (run.retries, run.built_late) {
        (0, 0) => String::new(),
        (retries, late) => {
            format!("; {retries} requests retried, {late} built during the measurement")
        }
    };
    format!("{rate} a second, median {median} ms, p99 {p99} ms, CPU {cpu} µs; {cores}{trouble}")
}
