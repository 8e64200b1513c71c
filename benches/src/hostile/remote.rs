//! `smt-bench attack`, which attacks a shard that somebody else has started.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use smt_types::{Address, ShardAddress};

use super::attacks::Armed;
use super::crowds::{self, Tally};
use super::strangers;
use super::treasury::{self, Treasury};
use super::user::{User, join};
use super::victim::Victim;
use crate::network::target::Target;

/// Flags of `smt-bench attack`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// The replicas of one shard of your own network, which has prices.
    #[arg(long, value_name = "HOST:PORT,…", value_delimiter = ',', required = true)]
    endpoints: Vec<SocketAddr>,
    /// The address of an example chat in that shard.
    #[arg(long, value_name = "ADDRESS")]
    chat: String,
    /// The endpoint of a follower, which takes this machine for a proxy.
    #[arg(long, value_name = "HOST:PORT")]
    follower: SocketAddr,
    /// The attackers use the 32 load accounts from this one on. Each needs 2^44 base units, and
    /// must not have paid yet.
    #[arg(long, value_name = "N")]
    first_account: u32,
    /// Seconds, from the line `armed` on.
    #[arg(long, value_name = "S")]
    duration: u64,
    /// Pause so many times as long between two rounds of an attack as `hostile` does.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    slower: u32,
}

/// The most entries of the chat that a stranger asks for. The chat grows during a rehearsal, and
/// ever longer answers would look like a leak at the nodes that serve them.
const ENTRIES_MAX: u32 = 300;

/// The rounds of one attack.
#[derive(Debug, Default, serde::Serialize)]
struct Rounds {
    done: u32,
    failed: u32,
}

/// Prints `armed`, attacks, and prints the rounds of each attack as JSON. Afterwards the attackers'
/// scheduled calls use up their last gas.
///
/// # Errors
/// The endpoints are not those of one shard, or an attack cannot be prepared.
pub fn run(options: &Options) -> Result<()> {
    let urls: Vec<_> = options.endpoints.iter().map(|rpc| (*rpc).into()).collect();
    let Target { genesis, endpoints, .. } = Target::at(&urls, None)?;
    let index = endpoints.first().context("no endpoints")?.shard;
    ensure!(
        endpoints.iter().all(|endpoint| endpoint.shard == index),
        "the endpoints belong to different shards"
    );
    let shard = ShardAddress::all(genesis.level)
        .find(|shard| shard.index() == index)
        .context("no such shard")?;
    let victim = &Victim {
        genesis,
        shard,
        endpoints: options.endpoints.clone(),
        first_account: options.first_account,
    };
    let (_, chat) = Address::parse(&options.chat).context("--chat")?;
    let mut armed = victim.arm()?;
    armed.extend(crowds::arm(victim, chat, None, &Tally::default())?);
    armed.extend(strangers::arm(victim, options.follower, chat, Some(ENTRIES_MAX))?);
    armed.push(refills(victim, victim.fund(&armed)?));
    println!("armed");
    let rounds = std::thread::scope(|scope| {
        let start = |(attack, index)| scope.spawn(move || persist(victim, attack, index, options));
        let threads: Vec<_> = armed.into_iter().zip(0..).map(start).collect();
        threads.into_iter().map(join).collect::<Result<BTreeMap<_, _>>>()
    })?;
    println!("{}", serde_json::to_string(&rounds)?);
    Ok(())
}

/// Runs one attack to the end. Replicas may be down, so a round that fails is repeated by
/// another stranger.
fn persist(
    victim: &Victim,
    mut attack: Armed,
    index: u32,
    options: &Options,
) -> Result<(&'static str, Rounds)> {
    let (start, mut rounds) = (Instant::now(), Rounds::default());
    let left = || Duration::from_secs(options.duration).saturating_sub(start.elapsed());
    for attempt in (0..u32::MAX).take_while(|_| !left().is_zero()) {
        let began = Instant::now();
        match (attack.round)(&victim.stranger(index, attempt)?.patient(), rounds.done) {
            Ok(()) => rounds.done = rounds.done.saturating_add(1),
            Err(error) => {
                eprintln!("{} s, {}: {error:#}", start.elapsed().as_secs(), attack.name);
                rounds.failed = rounds.failed.saturating_add(1);
            }
        }
        let pause = attack.pause.saturating_mul(options.slower);
        std::thread::sleep(pause.saturating_sub(began.elapsed()).min(left()));
    }
    Ok((attack.name, rounds))
}

/// The treasury's refills as one more attack. The banker takes the replicas in turn, because
/// each may be down.
fn refills(victim: &Victim, mut treasury: Treasury) -> Armed {
    let mut endpoints = victim.endpoints.clone().into_iter().cycle();
    let round = Box::new(move |_: &User, _| {
        treasury.banker = treasury.banker.clone().at(endpoints.next().context("no replica")?);
        treasury.refill().map(drop)
    });
    Armed::new("refills of gas", treasury::PAUSE, (round, Vec::new()))
}
