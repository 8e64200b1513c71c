//! `smt-bench attack`, which runs the attacks one after another against a shard that somebody else
//! has started.

use std::net::SocketAddr;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, Result, ensure};
use smt_harness::eventually;
use smt_types::{Address, ShardAddress};

use super::attacks::Armed;
use super::crowds::{self, Tally};
use super::treasury::{self, Treasury};
use super::usage::BudgetUse;
use super::victim::Victim;
use super::{beside, strangers};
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
    /// The seconds that each attack lasts.
    #[arg(long, value_name = "S")]
    duration: u64,
}

/// A shard is calm below this share of its budget, which leaves room for its honest users.
const CALM_SHARE: f64 = 0.1;
const CALM_PATIENCE: Duration = Duration::from_secs(120);

/// What one attack has done.
#[derive(Debug, serde::Serialize)]
struct Assault {
    name: &'static str,
    /// When it began, in seconds since the Unix epoch.
    began_s: f64,
    rounds: u32,
    failed_rounds: u32,
    /// The share of its budget that the shard has used meanwhile.
    budget_share: f64,
}

/// Prepares all attacks, runs each at the rate that it has in `smt-bench hostile`, and prints a line
/// of JSON after each.
///
/// # Errors
/// The endpoints are not those of one shard, an attack cannot be prepared, or the shard stays
/// busy after one.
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
    armed.extend(strangers::arm(victim, options.follower, chat)?);
    let mut treasury = victim.fund(&armed)?;
    for (attack, index) in armed.into_iter().zip(0..) {
        let duration = Duration::from_secs(options.duration);
        let assault = assault(victim, (attack, index), &mut treasury, duration)?;
        println!("{}", serde_json::to_string(&assault)?);
        wait_until_calm(victim)?;
    }
    Ok(())
}

/// Waits until the last attack has used up its gas, so that attacks do not overlap.
fn wait_until_calm(victim: &Victim) -> Result<()> {
    eventually("the shard is calm after an attack", CALM_PATIENCE, || {
        let before = budget_use(victim)?;
        std::thread::sleep(Duration::from_secs(2));
        let share = budget_use(victim)?.share_since(&before);
        ensure!(share < CALM_SHARE, "it uses {share:.2} of its budget");
        Ok(())
    })
}

fn budget_use(victim: &Victim) -> Result<BudgetUse> {
    BudgetUse::of(*victim.endpoints.first().context("no replica")?, &victim.genesis.limits)
}

/// Runs one attack, and refills only its payers meanwhile. `index` is the attack's place among all.
fn assault(
    victim: &Victim,
    (attack, index): (Armed, u32),
    treasury: &mut Treasury,
    duration: Duration,
) -> Result<Assault> {
    let Armed { name, pause, mut round, payers } = attack;
    treasury.supply_only(payers);
    let began_s = SystemTime::UNIX_EPOCH.elapsed()?.as_secs_f64();
    let (before, start) = (budget_use(victim)?, Instant::now());
    let attack = || {
        let (mut rounds, mut failed_rounds) = (0u32, 0u32);
        while start.elapsed() < duration {
            let began = Instant::now();
            if let Err(error) = round(&victim.stranger(index, rounds)?, rounds) {
                eprintln!("{name}: {error:#}");
                failed_rounds = failed_rounds.saturating_add(1);
            }
            rounds = rounds.saturating_add(1);
            let left = duration.saturating_sub(start.elapsed());
            std::thread::sleep(pause.saturating_sub(began.elapsed()).min(left));
        }
        Ok((rounds, failed_rounds, budget_use(victim)?.share_since(&before)))
    };
    // A refill that fails is repeated in the next round.
    let ((rounds, failed_rounds, budget_share), _) =
        beside(treasury::PAUSE, || Ok(treasury.refill().ok()), attack)?;
    Ok(Assault { name, began_s, rounds, failed_rounds, budget_share })
}
