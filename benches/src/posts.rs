//! What the ledger adds to a program: the time that a replica's programs thread takes for a post to
//! the chat, beside the same module with a trivial host.
//!
//! One batch of posts is in flight at a time, so the size of entries does not depend on how busy
//! the machine is. The bare module runs in the same interpreter and counts its fuel. Its memory is
//! reset before each call, and its host is a hash map. The replicas keep several cores busy, which
//! slows each of them down, so the bare module runs on as many at once.

use std::collections::HashMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use rustix::time::{ClockId, clock_gettime};
use serde_json::{Value, json};
use smt_api::methods::GetNodeInfo;
use smt_api::schema::Empty;
use smt_base::clock::Clock;
use smt_genesis::{Shape, load_account};
use smt_ledger::objects::MAX_FUEL;
use smt_types::operation::CALL_US;
use smt_types::{Address, Bounded, Canonical as _, NetworkId, Operation, Payer, Seq, ShardAddress};
use wasmi::{Caller, Config, Engine, Linker, Memory, Module, Store};

use crate::hostile::user::join;
use crate::measure::procfs::Reading;
use crate::measure::quantile;
use crate::network::processes::{Layout, Processes, Spec, example, program};
use crate::network::target::{client, post};
use crate::objects::cbor;

/// The number of the chat's method `post`.
const POST: u32 = 4;

/// Posts in a batch, each by another key.
const BATCH: u32 = 128;

/// Batches in a round.
const BATCHES: u64 = 40;

/// The most that the programs thread may take, as a multiple of the bare module's time.
const BOUND: f64 = 2.0;

/// Flags of `smt-bench posts`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// How often both are measured, in turn.
    #[arg(long, value_name = "N", default_value_t = 9, value_parser = clap::value_parser!(u64).range(1..=50))]
    rounds: u64,
    /// The smt-node program [default: beside this one].
    #[arg(long, value_name = "FILE")]
    node: Option<PathBuf>,
}

/// Runs the benchmark and prints its figures. A missed bound is no error.
///
/// # Errors
/// The network does not start, or a post is refused.
pub fn run(options: &Options) -> Result<()> {
    let (dir, node) =
        (tempfile::tempdir().context("making a directory")?, program(options.node.as_deref())?);
    let (file, arguments) = (example(&node, "chat")?, cbor(&json!(["x".repeat(64)])));
    let shape = Shape { accounts: BATCH, ..Shape::new(1, 3, 1, 1_000) };
    let spec =
        Spec { node, shape, layout: Layout::Processes, genesis_flags: crate::peers::BUDGETS };
    let limit = ["env".to_owned(), format!("SMT_RPC_BATCH_CALLS_MAX={BATCH}")].map(OsString::from);
    let processes =
        Processes::start(&spec, dir.path(), &|words| limit.iter().cloned().chain(words).collect())?;
    let rpc = processes.endpoints().first().context("no endpoints")?.rpc;
    let object = Address::parse(&processes.publish(&file)?.0)?.1;
    let network = NetworkId(client(rpc).call::<GetNodeInfo>(&Empty {})?.network);
    let keys: Vec<_> = (0..BATCH).map(|index| load_account(1, ShardAddress::ROOT, index)).collect();
    let batch = |lane, seq, expires_us| {
        let call = |key: &smt_types::crypto::SecretKey| {
            let (caller, arguments) = (key.public(), Bounded::truncated(arguments.clone()));
            let (seq, fuel, payer) = (Seq(seq), MAX_FUEL, Payer::Object);
            let operation = Operation {
                network,
                object,
                caller,
                lane,
                seq,
                expires_us,
                fuel,
                payer,
                method: POST,
                arguments,
            };
            let params = json!({ "operation": hex::encode(operation.sign(key).to_bytes()) });
            json!({ "jsonrpc": "2.0", "id": 1, "method": "smt_submitOperation", "params": params })
        };
        Value::from_iter(keys.iter().map(call)).to_string()
    };

    let (module, cores) =
        (std::fs::read(&file)?, std::thread::available_parallelism()?.get().min(3));
    let mut bare =
        (0..cores).map(|_| Bare::new(&module, arguments.clone())).collect::<Result<Vec<_>>>()?;
    let (posts, mut rounds) = (BATCHES as f64 * f64::from(BATCH), Vec::new());
    for round in 0..options.rounds {
        let expires_us = Clock::start().now().saturating_add(CALL_US);
        let requests: Vec<_> = (0..BATCHES).map(|seq| batch(round, seq, expires_us)).collect();
        let before = programs_time(&processes)?;
        for request in &requests {
            let answers = post(rpc, request)?;
            let results =
                answers.as_array().into_iter().flatten().filter_map(|answer| answer.get("result"));
            ensure!(results.count() == keys.len(), "a post was refused: {answers}");
        }
        // The other replicas may still be running the last entry.
        std::thread::sleep(Duration::from_millis(100));
        let in_node =
            programs_time(&processes)?.saturating_sub(before).as_secs_f64() * 1e6 / posts / 3.0;
        let times = std::thread::scope(|scope| {
            let threads: Vec<_> =
                bare.iter_mut().map(|bare| scope.spawn(|| bare.round())).collect();
            threads.into_iter().map(join).sum::<Result<Duration>>()
        });
        let alone = times?.as_secs_f64() * 1e6 / posts / cores as f64;
        eprintln!(
            "round {}: {in_node:.1} µs in a replica, {alone:.1} µs bare",
            round.saturating_add(1)
        );
        rounds.push([in_node, alone, in_node / alone]);
    }
    let median = |of: fn(&[f64; 3]) -> f64| quantile(rounds.iter().map(of).collect(), 0.5);
    let (in_node, alone, ratio) = (median(|it| it[0]), median(|it| it[1]), median(|it| it[2]));
    println!(
        "a post, in batches of {BATCH}: {in_node:.1} µs on a replica's programs thread, \
         {alone:.1} µs in the bare module"
    );
    println!(
        "  ratio {ratio:.2} (bound {BOUND}): {}",
        if ratio <= BOUND { "held" } else { "MISSED" }
    );
    println!("  that thread is full at {:.0} posts a second (an estimate)", 1e6 / in_node);
    Ok(())
}

/// The CPU time that the programs threads of all replicas have taken so far.
fn programs_time(processes: &Processes) -> Result<Duration> {
    let readings = processes
        .pids()
        .into_iter()
        .map(|(_, pid)| Reading::of(pid))
        .collect::<Result<Vec<_>, _>>()?;
    let threads = readings.iter().flat_map(|reading| reading.threads.values());
    Ok(threads.filter(|thread| thread.name.starts_with("programs")).map(|thread| thread.cpu).sum())
}

/// All that the trivial host keeps.
#[derive(Default)]
struct Host {
    memory: Option<Memory>,
    arguments: Vec<u8>,
    state: HashMap<Vec<u8>, Vec<u8>>,
}

/// The chat with a trivial host.
struct Bare {
    store: Store<Host>,
    call: wasmi::TypedFunc<(u32, u32), u32>,
    /// The memory at the start.
    image: Vec<u8>,
}

/// The module's memory, and the host.
fn parts<'a>(caller: &'a mut Caller<'_, Host>) -> Option<(&'a mut [u8], &'a mut Host)> {
    Some(caller.data().memory?.data_and_store_mut(caller))
}

fn range(memory: &mut [u8], at: u32, length: usize) -> Option<&mut [u8]> {
    memory.get_mut(at as usize..)?.get_mut(..length)
}

impl Bare {
    fn new(module: &[u8], arguments: Vec<u8>) -> Result<Bare> {
        let engine = Engine::new(Config::default().consume_fuel(true));
        let (module, mut linker) = (Module::new(&engine, module)?, Linker::<Host>::new(&engine));
        // The chat imports more than a post calls.
        for (name, kind) in
            module.imports().filter_map(|import| Some((import.name(), import.ty().func()?.clone())))
        {
            linker.func_new("smt", name, kind, |_, _, _| {
                Err(wasmi::Error::new("the trivial host lacks a function"))
            })?;
        }
        linker
            .allow_shadowing(true)
            .func_wrap("smt", "time", || 1_800_000_000_000u64)?
            .func_wrap("smt", "caller", |_: u32| ())?
            .func_wrap("smt", "answer", |_: u32, _: u32| ())?
            .func_wrap("smt", "emit", |_: u32, _: u32, _: u32, _: u32| ())?
            .func_wrap("smt", "arguments", |mut caller: Caller<'_, Host>, to: u32| {
                let copy = |(memory, host): (_, &mut Host)| {
                    range(memory, to, host.arguments.len())
                        .map(|to| to.copy_from_slice(&host.arguments))
                };
                parts(&mut caller).and_then(copy).unwrap_or_default();
            })?
            .func_wrap(
                "smt",
                "read",
                |mut caller: Caller<'_, Host>, key: u32, length: u32, to: u32, _: u32| {
                    let read = |(memory, host): (&mut [u8], &mut Host)| {
                        let value = host.state.get(range(memory, key, length as usize)?)?;
                        range(memory, to, value.len())?.copy_from_slice(value);
                        i32::try_from(value.len()).ok()
                    };
                    parts(&mut caller).and_then(read).unwrap_or(-1)
                },
            )?
            .func_wrap(
                "smt",
                "write",
                |mut caller: Caller<'_, Host>, key: u32, length: u32, at: u32, bytes: u32| {
                    let write = |(memory, host): (&mut [u8], &mut Host)| {
                        let key = range(memory, key, length as usize)?.to_vec();
                        host.state.insert(key, range(memory, at, bytes as usize)?.to_vec())
                    };
                    drop(parts(&mut caller).and_then(write));
                },
            )?;
        let mut store = Store::new(&engine, Host { arguments, ..Host::default() });
        let instance = linker.instantiate_and_start(&mut store, &module)?;
        let memory = instance.get_memory(&store, "memory").context("the chat exports no memory")?;
        store.data_mut().memory = Some(memory);
        let (call, image) =
            (instance.get_typed_func(&store, "call")?, memory.data(&store).to_vec());
        Ok(Bare { store, call, image })
    }

    /// Runs as many posts as a round has, on a new thread. Returns the CPU time of that thread.
    fn round(&mut self) -> Result<Duration> {
        (0..BATCHES).flat_map(|_| 0..BATCH).try_for_each(|_| self.post())?;
        Ok(clock_gettime(ClockId::ThreadCPUTime).try_into()?)
    }

    fn post(&mut self) -> Result<()> {
        let Host { memory, ref arguments, ref state } = *self.store.data();
        let (length, rows) = (u32::try_from(arguments.len())?, state.len());
        memory.context("no memory")?.data_mut(&mut self.store).copy_from_slice(&self.image);
        self.store.set_fuel(MAX_FUEL)?;
        let code = self.call.call(&mut self.store, (POST, length))?;
        ensure!(
            code == 0 && self.store.data().state.len() > rows,
            "the bare module has not stored its post"
        );
        Ok(())
    }
}
