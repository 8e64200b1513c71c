//! What one replica of four carries with the machine to itself, as its history grows.
//!
//! The replica is a real process with a million accounts and prices. Its peers are scripted, and
//! send it recorded batches as fast as it votes. So it does a voter's work, and serves no client.

mod peers;
mod recording;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use futures::{StreamExt as _, stream};
use smt_genesis::Shape;
use smt_gossip::EventReceiver;
use smt_harness::{Home, Process, Ready, output, ports};
use smt_types::message::NodeId;
use smt_types::{Committee, ReplicaIndex, ShardAddress};

use self::peers::{MEASURED, Peers};
use self::recording::{BATCH, Ids, Recording};
use crate::interrupt::interrupted;
use crate::measure::procfs::Reading;
use crate::network::processes::{program, shape_flags};
use crate::network::seat::Founded;

const ACCOUNTS: u32 = 1_000_000;

/// The payments before the first stretch.
const WARM_UP: u64 = 2_000_000;

/// The payments for which one line is printed. They include the merge of a span of the index.
const STRETCH: u64 = 7_000_000;

/// How long the replica may take to start, or execute no payment.
const PATIENCE: Duration = Duration::from_secs(60);

/// Flags of `smt-bench replica`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// Stretches of seven million payments. Each takes 4 GB in the temporary directory.
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u8).range(1..))]
    stretches: u8,
    /// The dates of the request ids.
    #[arg(long, value_enum, default_value_t = Ids::Fresh)]
    ids: Ids,
    /// The smt-node program. Repeat the flag to feed several the same payments, and name the oldest
    /// first, because it founds the network [default: beside this one].
    #[arg(long, value_name = "FILE")]
    node: Vec<PathBuf>,
}

/// The replica's process when it had executed so many payments.
struct Mark {
    payments: u64,
    at: Instant,
    reading: Reading,
}

impl Mark {
    fn print_since(&self, before: &Mark) {
        let payments = self.payments.saturating_sub(before.payments) as f64;
        let rate = payments / self.at.duration_since(before.at).as_secs_f64();
        let us = self.reading.cpu_since(&before.reading).as_secs_f64() * 1e6 / payments;
        let [now, then] = [self, before].map(|mark| mark.reading.written.unwrap_or(0));
        let bytes = now.saturating_sub(then) as f64 / payments;
        let millions = [before, self].map(|mark| mark.payments / 1_000_000);
        println!(
            "  {:3} to {:3} million: {rate:6.0} a second, {us:5.1} µs, {bytes:4.0} bytes written, \
             {} MiB",
            millions[0],
            millions[1],
            self.reading.resident >> 20
        );
    }
}

/// Runs the benchmark and prints its figures.
///
/// # Errors
/// The replica does not start, refuses a payment, or stops making cuts.
pub fn run(options: &Options) -> Result<()> {
    let named = options.node.iter().map(|node| Some(node.as_path()));
    let beside = options.node.is_empty().then_some(None);
    let nodes = named.chain(beside).map(program).collect::<Result<Vec<_>>>()?;
    let plain = Shape::new(1, 4, 1, 1_000);
    let shape = Shape { accounts: ACCOUNTS, balance: 1_000_000_000, public_limits: true, ..plain };
    let payments = STRETCH.saturating_mul(options.stretches.into()).saturating_add(WARM_UP);
    let dir = tempfile::tempdir().context("making a directory")?;
    let home = |program: &PathBuf| Home { program: program.clone(), dir: dir.path() };
    let flags = format!("{} --base-port {}", shape_flags(&shape), ports::reserve(8)?);
    output(&mut home(nodes.first().context("no program")?).genesis(&flags))?;
    let founded = Founded::read(&dir.path().join("net"))?;
    eprintln!("signing {payments} payments");
    let mut recording =
        Recording::make(&shape, founded.network.id, batches(payments), options.ids)?;
    for home in nodes.iter().map(home) {
        println!("{}, for each payment:", home.program.display());
        let (measured, log) = (seat(MEASURED), home.path("replica.log"));
        output(&mut home.first_start(measured))?;
        let mut process = Process::spawn("the replica", home.listed(measured), Some(&log))?;
        process.ready::<Ready>(PATIENCE)?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let fed = runtime.block_on(feed(&home, &founded, process.pid(), &mut recording, payments));
        process.check_running().and(fed)?;
        process.kill();
        std::fs::remove_dir_all(home.path("state"))?;
    }
    Ok(())
}

fn seat(replica: ReplicaIndex) -> NodeId {
    NodeId { shard: ShardAddress::ROOT, replica }
}

fn batches(payments: u64) -> u64 {
    payments.div_ceil(BATCH.into())
}

async fn feed(
    home: &Home<&Path>,
    founded: &Founded,
    pid: u32,
    recording: &mut Recording,
    all: u64,
) -> Result<()> {
    let (mut seats, mut inboxes) = (Vec::new(), Vec::new());
    for replica in 0..MEASURED.0 {
        let keys = home.keys(seat(ReplicaIndex(replica)));
        let (seat, events) = founded.take_seat(&keys, |node| node.replica == MEASURED).await?;
        seats.push(seat);
        inboxes.push(Box::pin(stream::unfold(
            events,
            move |mut events: EventReceiver| async move {
                Some(((usize::from(replica), events.recv().await?), events))
            },
        )));
    }
    let committee = founded.network.committee(ShardAddress::ROOT).context("no committee")?;
    let mut peers = Peers::new(founded.network.id, Committee::clone(committee), seats);
    let (mut events, mut next_batch) = (stream::select_all(inboxes), recording.play()?);
    let mut interrupt = std::pin::pin!(interrupted());
    let (mut due, mut before, mut progress) = (WARM_UP, None, (0, Instant::now()));
    while due <= all {
        let (number, event) = tokio::select! {
            event = events.next() => event.context("the swarms have ended")?,
            () = tokio::time::sleep(PATIENCE.saturating_sub(progress.1.elapsed())) => {
                bail!("the replica has stopped after {} payments", progress.0)
            }
            _ = &mut interrupt => bail!("interrupted"),
        };
        peers.handle(number, event)?;
        while peers.may_send(batches(all)) {
            peers.send_batch(next_batch()?)?;
        }
        let payments = peers.executed();
        if payments > progress.0 {
            progress = (payments, Instant::now());
        }
        if payments >= due {
            let mark = Mark { payments, at: Instant::now(), reading: Reading::of(pid)? };
            before.iter().for_each(|before| mark.print_since(before));
            (due, before) = (due.saturating_add(STRETCH), Some(mark));
        }
    }
    Ok(())
}
