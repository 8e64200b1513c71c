//! Operations on a shared object through JSON-RPC, beside payments in the same run: latency, CPU
//! time, and the pause after `kill -9` of the replica that puts operations in order.
//!
//! Each client has a key and a WebSocket of its own and sends on a schedule, whatever the network
//! does. If its replica dies, it goes on with another one and sends the same bytes again. All
//! operations add 1 to one number: the answers have to be 1, 2, 3 … without a gap or a repetition,
//! and every replica has to have the same history in the end.
//!
//! [`far`] sends the same calls to replicas that are far apart, and [`private`] measures the
//! shielded pool.

pub mod far;
pub mod private;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use futures::{SinkExt as _, StreamExt as _};
use serde_json::{Value, json};
use smt_api::error::RpcError;
use smt_api::methods;
use smt_api::schema::{Empty, OperationsQuery, ReadMode, ReadObject};
use smt_api::wire::{AddressText, Decimal, HexBytes};
use smt_base::clock::Clock;
use smt_genesis::{Shape, load_account};
use smt_harness::probe;
use smt_ledger::objects::{KeyValue, MAX_FUEL};
use smt_types::crypto::SecretKey;
use smt_types::operation::CALL_US;
use smt_types::{
    Address, Amount, Bounded, Canonical as _, NetworkId, Operation, Payer, Payment, Seq,
    ShardAddress,
};
use tokio_tungstenite::tungstenite::Message;

use crate::measure::procfs::Reading;
use crate::network::processes::{Layout, Processes, Spec, example, program};
use crate::network::target::{client, post};

/// Clients at each of the three replicas.
const CLIENTS: u32 = 4;

/// Calls that a client has open at most.
const OPEN_MAX: usize = 64;

/// Pause before a refused call is sent again, and before another connection is tried.
const AGAIN: Duration = Duration::from_millis(20);

/// Longest wait for the network to recover.
const LONG: Duration = Duration::from_secs(60);

/// The key under which all operations add.
const KEY: &str = "n";

/// Flags of `smt-bench objects`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// A smoke test of some seconds, with one kill.
    #[arg(long)]
    pub short: bool,
    /// Operations or payments a second while CPU time is measured.
    #[arg(long, value_name = "N", default_value_t = 1_000)]
    pub rate: u32,
    /// How often the sequencer is killed [default: 10, with --short 1].
    #[arg(long, value_name = "N")]
    pub kills: Option<u32>,
    /// The smt-node program [default: beside this one].
    #[arg(long, value_name = "FILE")]
    pub node: Option<PathBuf>,
    /// Write the figures to this file.
    #[arg(long, value_name = "FILE", value_parser = crate::report::json::writable)]
    pub json: Option<PathBuf>,
}

/// What is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Payment,
    /// On the built-in table.
    Operation,
    /// On an object that runs a program.
    Program,
}

/// A call of a program's method.
#[derive(Clone, Debug)]
struct Call {
    object: Address,
    method: u32,
    arguments: Vec<u8>,
    lane: Lane,
}

/// A client's lane at an object.
#[derive(Clone, Copy, Debug, Default)]
struct Lane {
    number: u64,
    next: u64,
    /// When its last operation expires, microseconds since 1970.
    expires_us: u64,
}

/// A call that was answered.
#[derive(Clone, Debug)]
struct Answered {
    /// When it should have been sent.
    due: Instant,
    at: Instant,
    /// For an operation: its ordinal and the sum.
    sum: Option<(u64, u64)>,
}

impl Answered {
    fn latency_ms(&self) -> f64 {
        self.at.saturating_duration_since(self.due).as_secs_f64() * 1e3
    }
}

/// Somebody who pays and calls.
#[derive(Clone)]
struct Client {
    key: SecretKey,
    network: NetworkId,
    payee: Address,
    /// The next payment.
    payment: u64,
    table: Call,
    program: Call,
    /// Where it connects first, modulo the number of replicas.
    home: usize,
}

impl Client {
    /// The next call, as a JSON-RPC request.
    fn next(&mut self, kind: Kind, id: u64) -> String {
        let (method, params) = match kind {
            Kind::Payment => {
                let number = next(&mut self.payment);
                let payment =
                    Payment::new(self.network, self.key.public(), number, self.payee, Amount(1));
                let payment = Payment { request: smt_client::new_id(), ..payment };
                let payment = hex::encode(payment.sign(&self.key).to_bytes());
                (
                    "smt_submitTransaction",
                    json!({ "payment": payment, "wait": "final", "timeout_ms": 10_000 }),
                )
            }
            Kind::Operation | Kind::Program => {
                let call =
                    if kind == Kind::Operation { &mut self.table } else { &mut self.program };
                let now = Clock::start().now();
                // The shard forgets a lane whose operations have expired.
                if call.lane.expires_us < now.saturating_add(CALL_US / 2) {
                    (call.lane.number, call.lane.next) = (now, 0);
                }
                call.lane.expires_us = now.saturating_add(CALL_US);
                let operation = Operation {
                    network: self.network,
                    object: call.object,
                    caller: self.key.public(),
                    lane: call.lane.number,
                    seq: next(&mut call.lane.next),
                    expires_us: call.lane.expires_us,
                    fuel: MAX_FUEL,
                    payer: Payer::Object,
                    method: call.method,
                    arguments: Bounded::truncated(call.arguments.clone()),
                };
                let operation = hex::encode(operation.sign(&self.key).to_bytes());
                ("smt_submitOperation", json!({ "operation": operation, "timeout_ms": 10_000 }))
            }
        };
        json!({ "jsonrpc": "2.0", "id": id, "method": method, "params": params }).to_string()
    }
}

/// Takes the next seq.
fn next(seq: &mut u64) -> Seq {
    let taken = *seq;
    *seq = seq.saturating_add(1);
    Seq(taken)
}

pub(crate) fn cbor(value: &Value) -> Vec<u8> {
    let mut bytes = Vec::new();
    // Writing to memory cannot fail.
    ciborium::into_writer(value, &mut bytes).unwrap_or_default();
    bytes
}

fn sum_of(answer: &str) -> Option<u64> {
    ciborium::from_reader(hex::decode(answer).ok()?.as_slice()).ok()
}

/// How calls follow each other.
#[derive(Clone, Copy, Debug)]
struct Pace {
    kind: Kind,
    /// Between two calls of one client. Zero: as many at once as may be open.
    gap: Duration,
    from: Instant,
    until: Instant,
}

/// A call that is not answered.
struct Open {
    due: Instant,
    text: String,
}

/// Sends calls on schedule until `pace.until` and waits for all answers.
async fn drive(client: &mut Client, endpoints: &[SocketAddr], pace: Pace) -> Result<Vec<Answered>> {
    let (mut answered, mut open) = (Vec::new(), BTreeMap::<u64, Open>::new());
    let (mut due, mut next_id, mut attempt) = (pace.from, 0u64, client.home);
    let give_up = pace.until.checked_add(LONG).context("the clock stands at its end")?;
    while due < pace.until || !open.is_empty() {
        ensure!(Instant::now() < give_up, "{} calls are not answered after {LONG:?}", open.len());
        let rpc = endpoints
            .get(attempt.checked_rem(endpoints.len()).unwrap_or(0))
            .context("no endpoints")?;
        let connecting =
            tokio_tungstenite::connect_async_with_config(format!("ws://{rpc}/"), None, true);
        let Ok(Ok((mut socket, _))) =
            tokio::time::timeout(Duration::from_millis(500), connecting).await
        else {
            attempt = attempt.saturating_add(1);
            tokio::time::sleep(AGAIN).await;
            continue;
        };
        // What was sent over another connection goes first.
        let mut again: VecDeque<u64> = open.keys().copied().collect();
        loop {
            let now = Instant::now();
            let mut broken = false;
            while let Some(id) = again.pop_front() {
                let Some(call) = open.get(&id) else { continue };
                broken |= socket.feed(Message::text(call.text.clone())).await.is_err();
            }
            while due <= now && due < pace.until && open.len() < OPEN_MAX {
                let text = client.next(pace.kind, next_id);
                broken |= socket.feed(Message::text(text.clone())).await.is_err();
                open.insert(
                    next_id,
                    Open { due: if pace.gap.is_zero() { now } else { due }, text },
                );
                next_id = next_id.saturating_add(1);
                due = if pace.gap.is_zero() {
                    now
                } else {
                    due.checked_add(pace.gap).unwrap_or(pace.until)
                };
            }
            broken |= socket.flush().await.is_err();
            if broken || (open.is_empty() && due >= pace.until) {
                break;
            }
            let wake = if open.len() < OPEN_MAX && due < pace.until { due } else { give_up };
            let message = match tokio::time::timeout_at(wake.into(), socket.next()).await {
                Err(_) if Instant::now() >= give_up => break,
                Err(_) => continue,
                Ok(Some(Ok(Message::Text(text)))) => text,
                Ok(Some(Ok(_))) => continue,
                Ok(_) => break,
            };
            let reply: Value = serde_json::from_str(&message).context("an answer is no JSON")?;
            let Some(id) = reply.get("id").and_then(Value::as_u64) else { continue };
            if let Some(result) = reply.get("result") {
                let text = |name: &str| result.get(name).and_then(Value::as_str);
                let sum = text("ordinal")
                    .filter(|_| pace.kind == Kind::Operation)
                    .and_then(|ordinal| Some((ordinal.parse().ok()?, sum_of(text("answer")?)?)));
                if let Some(Open { due, .. }) = open.remove(&id) {
                    answered.push(Answered { due, at: Instant::now(), sum });
                }
            } else {
                let error: RpcError =
                    serde_json::from_value(reply.get("error").cloned().unwrap_or_default())?;
                ensure!(error.retryable, "{rpc} refuses a call: {error}");
                tokio::time::sleep(AGAIN).await;
                again.push_back(id);
            }
        }
        attempt = attempt.saturating_add(1);
    }
    client.home = attempt.saturating_sub(1);
    Ok(answered)
}

/// The network, its clients, and what they have been told.
struct Bench {
    processes: Processes,
    clients: Vec<Client>,
    object: AddressText,
    runtime: tokio::runtime::Runtime,
    /// The sums, by ordinal.
    sums: BTreeMap<u64, u64>,
}

impl Bench {
    /// Starts one shard of `replicas`. The `count` clients connect to them in turn.
    fn start(node: PathBuf, dir: &Path, replicas: u8, count: u32, layout: Layout) -> Result<Bench> {
        let shape = Shape {
            accounts: count.saturating_add(1),
            balance: 1 << 40,
            ..Shape::new(1, replicas, 1, 1_000)
        };
        let processes =
            Processes::start(&Spec { node, shape, layout, genesis_flags: "" }, dir, &|words| {
                words
            })?;
        let first = processes.endpoints().first().context("no endpoints")?.rpc;
        let info = client(first).call::<methods::GetNodeInfo>(&Empty {})?;
        let object = info.object;
        let (_, address) = Address::parse(&object.0).context("the object's address")?;
        let key = |number| load_account(shape.seed, ShardAddress::ROOT, number);
        let payee = key(count).public().address();
        let method = KeyValue::method("add").unwrap_or_default();
        let table = Call {
            object: address,
            method,
            arguments: cbor(&json!([KEY, 1])),
            lane: Lane::default(),
        };
        let clients = (0..count).map(|number| Client {
            key: key(number),
            network: NetworkId(info.network),
            payee,
            payment: 0,
            table: table.clone(),
            program: table.clone(),
            home: usize::try_from(number).unwrap_or(0),
        });
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let bench =
            Bench { clients: clients.collect(), processes, object, runtime, sums: BTreeMap::new() };
        bench.wait_ready()?;
        Ok(bench)
    }

    fn endpoints(&self) -> Vec<SocketAddr> {
        self.processes.endpoints().iter().map(|endpoint| endpoint.rpc).collect()
    }

    /// A value of `/metrics` of a replica.
    fn metric(&self, replica: usize, name: &str) -> Result<f64> {
        metric(*self.endpoints().get(replica).context("no such replica")?, name)
    }

    /// Waits until all replicas vote.
    fn wait_ready(&self) -> Result<()> {
        for rpc in self.endpoints() {
            probe::wait_ready(&format!("http://{rpc}"), LONG)?;
        }
        Ok(())
    }

    /// All clients together call `rate` times a second for a while; with 0, as often as they can.
    /// `meanwhile` runs beside them.
    fn run<T>(
        &mut self,
        kind: Kind,
        rate: u32,
        seconds: f64,
        meanwhile: impl FnOnce(&mut Processes) -> Result<T>,
    ) -> Result<(Vec<Answered>, T)> {
        self.run_mixed(&[kind], rate, seconds, meanwhile)
    }

    /// The same with clients that take the `kinds` in turn.
    fn run_mixed<T>(
        &mut self,
        kinds: &[Kind],
        rate: u32,
        seconds: f64,
        meanwhile: impl FnOnce(&mut Processes) -> Result<T>,
    ) -> Result<(Vec<Answered>, T)> {
        let endpoints = self.endpoints();
        let count = u32::try_from(self.clients.len()).unwrap_or(1).max(1);
        let gap = if rate == 0 {
            Duration::ZERO
        } else {
            Duration::from_secs_f64(f64::from(count) / f64::from(rate))
        };
        let from = Instant::now();
        let until = from
            .checked_add(Duration::from_secs_f64(seconds))
            .context("the clock stands at its end")?;
        let clients =
            std::mem::take(&mut self.clients).into_iter().zip(kinds.iter().copied().cycle());
        let tasks = clients.zip(0u32..).map(|((mut client, kind), number)| {
            // Not all at the same moment.
            let offset = gap.saturating_mul(number).checked_div(count).unwrap_or_default();
            let from = from.checked_add(offset).unwrap_or(from);
            let endpoints = endpoints.clone();
            self.runtime.spawn(async move {
                let answered =
                    drive(&mut client, &endpoints, Pace { kind, gap, from, until }).await;
                (client, answered)
            })
        });
        let tasks: Vec<_> = tasks.collect();
        let done = meanwhile(&mut self.processes);
        let mut all = Vec::new();
        for task in tasks {
            let (client, answered) = self.runtime.block_on(task).context("a client panicked")?;
            self.clients.push(client);
            all.extend(answered?);
        }
        all.sort_by_key(|answered| answered.at);
        for (ordinal, sum) in all.iter().filter_map(|answered| answered.sum) {
            ensure!(self.sums.insert(ordinal, sum).is_none(), "two calls have ordinal {ordinal}");
        }
        Ok((all, done?))
    }

    /// CPU time of all replicas so far.
    fn cpu(processes: &Processes) -> Duration {
        let readings = processes.pids().into_iter().filter_map(|(_, pid)| Reading::of(pid).ok());
        readings.map(|reading| reading.cpu).sum()
    }

    /// CPU time of all replicas for one call, µs, at a rate.
    fn cost(&mut self, kind: Kind, rate: u32, seconds: f64) -> Result<f64> {
        let before = Bench::cpu(&self.processes);
        let (answered, ()) = self.run(kind, rate, seconds, |_| Ok(()))?;
        let spent = Bench::cpu(&self.processes).saturating_sub(before);
        Ok(spent.as_secs_f64() * 1e6 / answered.len().max(1) as f64)
    }

    /// From now on, operations on programs are these calls.
    fn aim(&mut self, object: Address, method: u32, arguments: &Value) {
        let program = Call { object, method, arguments: cbor(arguments), lane: Lane::default() };
        self.clients.iter_mut().for_each(|client| client.program = program.clone());
    }

    /// What operations on programs cost, beside payments; the ratio is printed for each.
    fn programs(&mut self, options: &Options, node: &Path, seconds: f64) -> Result<()> {
        let publish =
            |name| anyhow::Ok(Address::parse(&self.processes.publish(&example(node, name)?)?.0)?.1);
        let (counter, chat, scores) = (publish("counter")?, publish("chat")?, publish("scores")?);
        // One call has fuel for so many entries.
        let (entries, each) = (if options.short { 10_000 } else { 100_000 }, 100u32);
        let mut filler = self.clients.first().context("no clients")?.clone();
        for from in (0..entries).step_by(usize::try_from(each)?) {
            filler.program = Call {
                object: scores,
                method: 3,
                arguments: cbor(&json!([from, each])),
                lane: filler.program.lane,
            };
            let filled = post(
                *self.endpoints().first().context("no endpoints")?,
                &filler.next(Kind::Program, 1),
            )?;
            ensure!(filled.get("result").is_some(), "the map cannot be filled: {filled}");
        }
        let calls = [
            ("counter: add", counter, 2, json!([1])),
            ("chat: post", chat, 4, json!(["hello, how is everybody today?"])),
            ("map: change an entry", scores, 1, json!([entries / 2, 5])),
        ];
        for (name, object, method, arguments) in calls {
            self.aim(object, method, &arguments);
            let payment = self.cost(Kind::Payment, options.rate, seconds)?;
            let program = self.cost(Kind::Program, options.rate, seconds)?;
            println!(
                "{name}: {:.0} operations a CPU-second of all replicas, {:.2} times the CPU time \
                 of a payment",
                1e6 / program,
                program / payment
            );
        }
        println!("  the map has {entries} entries");
        self.trouble(scores, seconds)
    }

    /// Payments at half their maximum, alone and beside 20 calls a second of methods that loop,
    /// recurse, take all memory or panic.
    fn trouble(&mut self, scores: Address, seconds: f64) -> Result<()> {
        let (all, ()) = self.run(Kind::Payment, 0, seconds, |_| Ok(()))?;
        let half = u32::try_from(crate::load::schedule::to_u64(all.len() as f64 / seconds / 2.0))
            .unwrap_or(u32::MAX)
            .max(1);
        let mut maker = self.clients.first().context("no clients")?.clone();
        maker.key = load_account(1, ShardAddress::ROOT, 3 * CLIENTS);
        let until = Duration::from_secs_f64(seconds);
        let in_time = |answered: &[Answered], from: Instant| {
            answered
                .iter()
                .filter(|answered| answered.at.saturating_duration_since(from) <= until)
                .count()
        };
        let start = Instant::now();
        let (alone, ()) = self.run(Kind::Payment, half, seconds, |_| Ok(()))?;
        let alone = in_time(&alone, start);
        let (start, mut count) = (Instant::now(), 0u32);
        let calls = [(7, json!([])), (8, json!([1_000_000])), (9, json!([])), (6, json!([7]))];
        let rpc = *self.endpoints().first().context("no endpoints")?;
        let (beside, ()) = self.run(Kind::Payment, half, seconds, |_| {
            for (method, arguments) in calls.iter().cycle() {
                if start.elapsed() >= until {
                    break;
                }
                maker.program = Call {
                    object: scores,
                    method: *method,
                    arguments: cbor(arguments),
                    lane: Lane::default(),
                };
                let failed = post(rpc, &maker.next(Kind::Program, 1))?;
                ensure!(failed.get("error").is_some(), "method {method} has succeeded: {failed}");
                count = count.saturating_add(1);
                let next = start
                    .checked_add(Duration::from_millis(50).saturating_mul(count))
                    .unwrap_or(start);
                std::thread::sleep(next.saturating_duration_since(Instant::now()));
            }
            Ok(())
        })?;
        let beside = in_time(&beside, start);
        println!(
            "payments at {half} a second, half of the maximum: {alone} in time alone, {beside} \
             beside {count} calls that fail"
        );
        println!("  ratio {:.2} (bound 0.9)", beside as f64 / alone.max(1) as f64);
        Ok(())
    }

    /// Kills the sequencer under load. Answers how long it took until an operation was answered
    /// that was sent after that.
    fn kill(&mut self, rate: u32) -> Result<f64> {
        self.wait_ready()?;
        // Let the sequencer's tenure pass, which a restarted replica counts from catching up.
        std::thread::sleep(Duration::from_secs(5));
        let sequencer = self.metric(0, "smt_log_sequencer")?;
        let index =
            (0..3).find(|index| f64::from(*index) == sequencer).context("no such sequencer")?;
        let index = usize::try_from(index)?;
        let (answered, killed) = self.run(Kind::Operation, rate, 4.0, |processes| {
            std::thread::sleep(Duration::from_secs(1));
            let killed = Instant::now();
            processes.kill(index)?;
            Ok(killed)
        })?;
        let first = answered
            .iter()
            .filter(|answered| answered.due >= killed)
            .map(|answered| answered.at)
            .min();
        let pause =
            first.context("nothing was answered after the kill")?.saturating_duration_since(killed);
        self.processes.restart(index)?;
        Ok(pause.as_secs_f64())
    }

    /// Everything that was answered happened, once and in the order of the answers, and all
    /// replicas say the same.
    fn check(&self) -> Result<u64> {
        self.wait_ready()?;
        let expected = 1..=u64::try_from(self.sums.len())?;
        ensure!(
            self.sums.values().copied().eq(expected),
            "the sums do not follow each other: one was lost, or came twice"
        );
        let mut histories = BTreeSet::new();
        for rpc in self.endpoints() {
            let client = client(rpc);
            let query = ReadObject {
                object: self.object.clone(),
                method: KeyValue::method("get").unwrap_or_default(),
                arguments: HexBytes(cbor(&json!([KEY]))),
                read: Some(ReadMode::Confirmed),
                after: None,
            };
            let value = client.call::<methods::ReadObject>(&query)?.answer;
            let value: String =
                ciborium::from_reader(value.0.as_slice()).context("the value is no text")?;
            ensure!(
                value == self.sums.len().to_string(),
                "{rpc} has {value} instead of {}",
                self.sums.len()
            );
            let (mut hasher, mut next) = (blake3::Hasher::new(), Decimal(0));
            loop {
                let query = OperationsQuery {
                    object: self.object.clone(),
                    from: Some(next),
                    before: None,
                    limit: None,
                };
                let page = client.call::<methods::GetOperations>(&query)?;
                for operation in &page.operations {
                    hasher.update(&operation.id.0);
                    hasher.update(&operation.ordinal.0.to_le_bytes());
                }
                if page.next == next {
                    break;
                }
                next = page.next;
            }
            histories.insert(*hasher.finalize().as_bytes());
        }
        if histories.len() != 1 {
            bail!("the replicas have different histories of the object");
        }
        Ok(u64::try_from(self.sums.len())?)
    }
}

/// A value of an endpoint's `/metrics`.
pub(crate) fn metric(rpc: SocketAddr, name: &str) -> Result<f64> {
    let value = probe::metrics(&format!("http://{rpc}"), name)?
        .into_iter()
        .find(|(found, _)| found == name);
    value.map(|(_, value)| value).with_context(|| format!("{rpc} has no metric {name}"))
}

fn median(values: Vec<f64>) -> f64 {
    crate::measure::quantile(values, 0.5)
}

fn median_ms(answered: &[Answered]) -> f64 {
    median(answered.iter().map(Answered::latency_ms).collect())
}

/// Runs the benchmark and prints its figures. A missed bound is no error; a lost, repeated or
/// different operation is one.
///
/// # Errors
/// What the network or a check says.
pub fn run(options: &Options) -> Result<()> {
    let dir = tempfile::tempdir().context("making a directory")?;
    let node = program(options.node.as_deref())?;
    let mut bench = Bench::start(node.clone(), dir.path(), 3, 3 * CLIENTS, Layout::Processes)?;
    let seconds = if options.short { 2.0 } else { 10.0 };
    // In turn, so that both see the same machine.
    let (mut payments, mut operations) = (Vec::new(), Vec::new());
    for _ in 0..3 {
        payments.extend(bench.run(Kind::Payment, 60, seconds / 2.0, |_| Ok(()))?.0);
        operations.extend(bench.run(Kind::Operation, 60, seconds / 2.0, |_| Ok(()))?.0);
    }
    let (payment_ms, operation_ms) = (median_ms(&payments), median_ms(&operations));
    println!(
        "at 60 a second, median time to the answer: payment final {payment_ms:.1} ms, operation \
         {operation_ms:.1} ms"
    );
    println!("  ratio {:.2} (bound 1.5)", operation_ms / payment_ms);
    let (mut payment_us, mut operation_us) = (Vec::new(), Vec::new());
    for _ in 0..3 {
        payment_us.push(bench.cost(Kind::Payment, options.rate, seconds / 2.0)?);
        operation_us.push(bench.cost(Kind::Operation, options.rate, seconds / 2.0)?);
    }
    let (payment_us, operation_us) = (median(payment_us), median(operation_us));
    let rate = options.rate;
    println!(
        "at {rate} a second, one a call, CPU time of all replicas: payment {payment_us:.0} µs, \
         operation {operation_us:.0} µs"
    );
    println!("  ratio {:.2} (bound 1.3)", operation_us / payment_us);
    bench.programs(options, &node, seconds / 2.0)?;
    let (all, ()) = bench.run(Kind::Operation, 0, seconds / 2.0, |_| Ok(()))?;
    let most = all.len() as f64 / (seconds / 2.0);
    println!("most operations a second, one a call: {most:.0}, median {:.1} ms", median_ms(&all));
    let kills = options.kills.unwrap_or(if options.short { 1 } else { 10 });
    let half = crate::load::schedule::to_u64(most / 2.0);
    let half = u32::try_from(half).unwrap_or(u32::MAX).max(1);
    let mut pauses = Vec::new();
    for number in 1..=kills {
        let pause = bench.kill(half)?;
        println!(
            "kill -9 of the sequencer, {number} of {kills}, at {half} a second: writes went on \
             after {pause:.2} s"
        );
        pauses.push(pause);
    }
    let worst = pauses.iter().copied().fold(0.0, f64::max);
    let pause = median(pauses);
    println!("  median {pause:.2} s (bound 1), longest {worst:.2} s");
    let checked = bench.check()?;
    println!(
        "{checked} operations were answered; each has run once, in the same order on all replicas"
    );
    if let Some(path) = &options.json {
        let figures = json!({
            "payment_final_ms": payment_ms, "operation_ms": operation_ms, "payment_cpu_us": payment_us,
            "operation_cpu_us": operation_us, "operations_per_second": most, "pause_s": pause, "longest_pause_s": worst,
            "operations": checked,
        });
        crate::report::json::save(path, &serde_json::to_string_pretty(&figures)?)?;
    }
    Ok(())
}
