//! The shard under attack, and `smt-bench attack`, which attacks a shard that somebody else has started.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use smt_genesis::load_account;
use smt_types::{Genesis, ShardAddress};

use super::attacks::{ATTACKS, Attack, Round};
use super::user::{User, join};
use crate::network::target::Target;

/// Flags of `smt-bench attack`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// The replicas of one shard of your own network, which has prices.
    #[arg(long, value_name = "HOST:PORT,…", value_delimiter = ',', required = true)]
    endpoints: Vec<SocketAddr>,
    /// The attackers use the 32 load accounts from this one on. Each needs 2^44 base units, and must not have paid yet.
    #[arg(long, value_name = "N")]
    first_account: u32,
    /// Seconds, from the line `armed` on.
    #[arg(long, value_name = "S")]
    duration: u64,
    /// Pause so many times as long between two rounds of an attack as `hostile` does.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    slower: u32,
}

/// A shard and its users.
pub(super) struct Victim {
    pub(super) genesis: Genesis,
    pub(super) shard: ShardAddress,
    pub(super) endpoints: Vec<SocketAddr>,
    /// The load account of user 0.
    pub(super) first_account: u32,
}

/// The rounds of one attack.
#[derive(Debug, Default, serde::Serialize)]
struct Rounds {
    done: u32,
    failed: u32,
}

impl Victim {
    /// Users take the replicas in turn.
    pub(super) fn user(&self, number: u32) -> Result<User> {
        let turn = usize::try_from(number)?.checked_rem(self.endpoints.len());
        let rpc = turn.and_then(|turn| self.endpoints.get(turn)).context("no replica")?;
        let key = load_account(1, self.shard, self.first_account.saturating_add(number));
        Ok(User::new(key, self.genesis.network, *rpc).in_shard(self.shard, self.genesis.hrp()))
    }

    /// A key without money, which is new for each attack and round.
    pub(super) fn stranger(&self, attack: u32, round: u32) -> Result<User> {
        self.user(round.saturating_mul(16).saturating_add(attack).saturating_add(1_000))
    }

    /// Prepares all attacks. Together they buy half of the shard's storage.
    pub(super) fn arm(&self) -> Result<Vec<Round>> {
        let units_max = self.genesis.limits.prices.context("the network has no prices")?.units_max;
        std::thread::scope(|scope| {
            let prepare = |(attack, number): (&'static Attack, u32)| {
                let units = (units_max / 32).saturating_mul(attack.share);
                scope.spawn(move || attack.prepare(self.user(number)?.patient(), units).context(attack.name))
            };
            let threads: Vec<_> = ATTACKS.iter().zip(1..).map(prepare).collect();
            threads.into_iter().map(join).collect()
        })
    }

    /// Runs one attack to the end. Replicas may be down, so a round that fails is repeated by another stranger.
    fn persist(&self, attack: &Attack, index: u32, mut round: Round, options: &Options) -> Result<Rounds> {
        let (start, mut rounds) = (Instant::now(), Rounds::default());
        let left = || Duration::from_secs(options.duration).saturating_sub(start.elapsed());
        for attempt in (0..u32::MAX).take_while(|_| !left().is_zero()) {
            let began = Instant::now();
            match round(&self.stranger(index, attempt)?.patient(), rounds.done) {
                Ok(()) => rounds.done = rounds.done.saturating_add(1),
                Err(error) => {
                    eprintln!("{} s, {}: {error:#}", start.elapsed().as_secs(), attack.name);
                    rounds.failed = rounds.failed.saturating_add(1);
                }
            }
            let pause = attack.pause.saturating_mul(options.slower);
            std::thread::sleep(pause.saturating_sub(began.elapsed()).min(left()));
        }
        Ok(rounds)
    }
}

/// Prints `armed`, attacks, and prints the rounds of each attack as JSON. The attackers' scheduled calls go on for ever.
///
/// # Errors
/// The endpoints are not those of one shard, or an attack cannot be prepared.
pub fn run(options: &Options) -> Result<()> {
    let Target { genesis, endpoints, .. } = Target::at(&options.endpoints, None)?;
    let index = endpoints.first().context("no endpoints")?.shard;
    ensure!(endpoints.iter().all(|endpoint| endpoint.shard == index), "the endpoints belong to different shards");
    let shard = ShardAddress::all(genesis.level).find(|shard| shard.index() == index).context("no such shard")?;
    let victim = &Victim { genesis, shard, endpoints: options.endpoints.clone(), first_account: options.first_account };
    let armed = victim.arm()?;
    println!("armed");
    let rounds = std::thread::scope(|scope| {
        let start = |((round, attack), index): ((Round, &'static Attack), u32)| {
            scope.spawn(move || victim.persist(attack, index, round, options).map(|rounds| (attack.name, rounds)))
        };
        let threads: Vec<_> = armed.into_iter().zip(ATTACKS).zip(0..).map(start).collect();
        threads.into_iter().map(join).collect::<Result<BTreeMap<_, _>>>()
    })?;
    println!("{}", serde_json::to_string(&rounds)?);
    Ok(())
}
