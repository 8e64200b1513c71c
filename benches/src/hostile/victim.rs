//! The shard under attack.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use smt_genesis::load_account;
use smt_types::{Genesis, Prices, ShardAddress};

use super::attacks::{ATTACKS, Armed, Attack};
use super::treasury::Treasury;
use super::user::{User, join};

/// The user who hands out the attackers' gas. Those before it are the attackers of [`ATTACKS`],
/// from 1 on.
const BANKER: u32 = 20;

/// The first of the users who attack honest objects.
pub(super) const CROWDS: u32 = 21;

/// A shard and its users.
pub(super) struct Victim {
    pub(super) genesis: Genesis,
    pub(super) shard: ShardAddress,
    pub(super) endpoints: Vec<SocketAddr>,
    /// The load account of user 0.
    pub(super) first_account: u32,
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
        self.user(round.saturating_mul(32).saturating_add(attack).saturating_add(1_000))
    }

    pub(super) fn prices(&self) -> Result<Prices> {
        self.genesis.limits.prices.context("the network has no prices")
    }

    /// Prepares the attacks on the shard's resources.
    pub(super) fn arm(&self) -> Result<Vec<Armed>> {
        std::thread::scope(|scope| {
            let prepare = |(attack, number): (&'static Attack, u32)| {
                scope.spawn(move || {
                    attack.arm(self.user(number)?.patient(), &self.prices()?).context(attack.name)
                })
            };
            let threads: Vec<_> = ATTACKS.iter().zip(1..).map(prepare).collect();
            threads.into_iter().map(join).collect()
        })
    }

    /// Gives these attacks their first gas.
    pub(super) fn fund(&self, attacks: &[Armed]) -> Result<Treasury> {
        let payers = attacks.iter().flat_map(|attack| attack.payers.iter().copied()).collect();
        Treasury::open(self.user(BANKER)?.patient(), self.prices()?, payers)
    }
}
