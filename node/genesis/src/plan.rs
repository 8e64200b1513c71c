//! Derives the genesis and all secrets of a development network from a seed, for
//! `smt-node genesis --seed`. The replicas of such a network run as separate processes.
//!
//! The genesis funds the accounts that the user lists, a faucet account for each replica, and [load
//! accounts](crate::accounts). If the network has prices, each shard also gets a fee account.

use crate::keys::{ReplicaSecrets, ReplicaSeeds};
use crate::limits::Wanted;
use crate::{NetworkError, Shape, accounts, network_of};
use rayon::prelude::*;
use smt_base::durable;
use smt_types::crypto::SecretKey;
use smt_types::genesis::MAX_GENESIS_ACCOUNTS;
use smt_types::hash::{self, Domain};
use smt_types::message::NodeId;
use smt_types::{
    Access, Address, Amount, Bounded, Currency, Digest, Genesis, Limits, NetworkId, Purpose,
    ReplicaIndex, Rules, ShardAddress,
};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use zeroize::Zeroizing;

/// Maximum number of load accounts per shard.
pub const LOAD_ACCOUNTS_MAX: u32 = 1_000_000;

/// The lowest `NetworkId` of a development network. They use the upper half of the range.
pub const DEVELOPMENT_NUMBERS: u32 = 0x8000_0000;

const KEYS_PER_REPORT: usize = 1_024;

/// The parameters of a new development network.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Number of shards: a power of three from 1 to 19683.
    pub shards: u16,
    /// Replicas per shard: 3, 4, 9 or 27.
    pub replicas: u8,
    /// The length of an epoch, in milliseconds.
    pub epoch_ms: u32,
    /// Accounts given by the user, with their balances.
    pub named: BTreeMap<Address, Amount>,
    /// The seed of all keys, faucet accounts and load accounts.
    pub seed: u64,
    /// The number of funded accounts for load tests in each shard.
    pub accounts: u32,
    /// The balance of each load account.
    pub balance: Amount,
    /// The requested limits and prices.
    pub limits: Wanted,
    /// Whether the network is open, or closed so that the state of objects is not public.
    pub access: Access,
    /// The name and decimals of the network's currency.
    pub currency: Option<Currency>,
}

/// The secrets of a replica.
pub struct MemberKeys {
    /// The seeds of the replica's keys.
    pub seeds: ReplicaSeeds,
    /// The seed of the replica's faucet account.
    pub faucet: Zeroizing<[u8; 32]>,
}

/// The genesis and the secrets that `Plan::make` has derived.
pub struct Made {
    /// The network's genesis.
    pub genesis: Genesis,
    /// The hash that identifies the genesis.
    pub genesis_hash: Digest,
    /// The secrets of all replicas.
    pub members: BTreeMap<NodeId, MemberKeys>,
    /// The seeds of the fee accounts. The map is empty if the network has no prices.
    pub fee_seeds: BTreeMap<ShardAddress, Zeroizing<[u8; 32]>>,
}

impl Made {
    /// Writes the key of each fee account to `dir/SHARD.key`, in hex as wallets import it. Only the
    /// owner can read the files.
    ///
    /// # Errors
    /// A file exists or cannot be written.
    pub fn write_fee_keys(&self, dir: &Path) -> io::Result<()> {
        for (shard, seed) in &self.fee_seeds {
            durable::make_dir(dir)?;
            durable::create_unsynced(
                &dir.join(format!("{shard}.key")),
                Zeroizing::new(hex::encode(seed.as_slice())).as_bytes(),
            )?;
        }
        Ok(())
    }
}

/// Why a network cannot be created.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum PlanError {
    /// There are too many accounts.
    #[error("{got} accounts are too many: a genesis has at most {MAX_GENESIS_ACCOUNTS}")]
    Accounts {
        /// The number of accounts in all shards.
        got: u64,
    },
    /// The genesis is invalid.
    #[error(transparent)]
    Genesis(#[from] NetworkError),
}

impl Plan {
    fn shape(&self) -> Shape {
        Shape::new(self.shards, self.replicas, self.seed, self.epoch_ms)
    }

    /// Returns the ids of all replicas, in shard order.
    #[must_use]
    pub fn nodes(&self) -> Vec<NodeId> {
        self.shape().nodes()
    }

    /// Derives the genesis and all secrets. `progress` is called with the name of the current
    /// phase, the number of finished items, and the total number of items in that phase.
    ///
    /// Each load account takes one to three key derivations of about 20 µs, spread over all cores,
    /// and each replica takes a few milliseconds. Only one shard's state is in memory at a time.
    ///
    /// # Errors
    /// [`PlanError`].
    pub fn make(&self, mut progress: impl FnMut(&str, u64, u64)) -> Result<Made, PlanError> {
        let shape = self.shape();
        let nodes = shape.nodes();
        self.check_count(nodes.len())?;
        let members = self.members();
        let faucets: Vec<Address> =
            members.values().map(|member| address_of(&member.faucet)).collect();
        let mut money: Vec<(Address, Amount)> =
            self.named.iter().map(|(address, amount)| (*address, *amount)).collect();
        money.extend(faucets.iter().map(|address| (*address, Amount(crate::shape::FAUCET_AMOUNT))));
        let per_number = u64::from(self.shards);
        let total = u64::from(self.accounts).saturating_mul(per_number);
        let report = |done: u32| {
            progress("load accounts", u64::from(done).saturating_mul(per_number), total)
        };
        let addresses = accounts::addresses(self.seed, shape.level(), self.accounts, report);
        money.extend(addresses.into_iter().map(|address| (address, self.balance)));
        money.sort_unstable_by_key(|(address, _)| *address);
        let mut keys = Vec::new();
        for some in members.values().collect::<Vec<_>>().chunks(KEYS_PER_REPORT) {
            keys.par_extend(
                some.par_iter().map(|member| ReplicaSecrets::new(&member.seeds).public()),
            );
            progress("keys of replicas", keys.len() as u64, members.len() as u64);
        }
        let committees =
            keys.chunks(self.replicas.max(1).into()).map(|keys| Bounded::truncated(keys.to_vec()));
        // If the supply overflows, `network_of` refuses the genesis below.
        let supply = Amount(money.iter().fold(0, |sum, (_, amount)| amount.0.saturating_add(sum)));
        // `true` selects the defaults of a development network, which cap the price of storage.
        let limits = self.limits.limits(supply, true);
        let priced = limits.prices.iter().flat_map(|_| shape.fee_accounts());
        let fee_seeds: BTreeMap<_, _> =
            priced.map(|account| (account.shard, Zeroizing::new(account.seed))).collect();
        let genesis = Genesis {
            network: self.network(limits),
            purpose: Purpose::Development,
            level: shape.level(),
            epoch_ms: self.epoch_ms,
            committees: Bounded::truncated(committees.collect()),
            accounts: Bounded::truncated(money),
            faucets: Bounded::truncated(faucets),
            rules: Rules::NEWEST,
            limits,
            access: self.access,
            currency: self.currency,
            pool: None,
            predecessor: None,
            fee_accounts: Bounded::truncated(
                fee_seeds.values().map(|seed| address_of(seed)).collect(),
            ),
        };
        let (_, genesis_hash) = network_of(&genesis)?;
        Ok(Made { genesis, genesis_hash, members, fee_seeds })
    }

    fn members(&self) -> BTreeMap<NodeId, MemberKeys> {
        let with_index = |replica: ReplicaIndex| {
            self.shape().faucets(replica).into_iter().map(move |account| {
                let node = NodeId { shard: account.shard, replica };
                let seeds = ReplicaSeeds::development(self.seed, node);
                (node, MemberKeys { seeds, faucet: Zeroizing::new(account.seed) })
            })
        };
        (0..self.replicas).into_par_iter().map(ReplicaIndex).flat_map_iter(with_index).collect()
    }

    /// Checks that all accounts fit into a genesis, before the slow derivation of their keys.
    fn check_count(&self, faucets: usize) -> Result<(), PlanError> {
        let load = u64::from(self.accounts).saturating_mul(u64::from(self.shards));
        let others = u64::try_from(faucets.saturating_add(self.named.len())).unwrap_or(u64::MAX);
        let got = load.saturating_add(others);
        if got > u64::try_from(MAX_GENESIS_ACCOUNTS).unwrap_or(u64::MAX) {
            return Err(PlanError::Accounts { got });
        }
        Ok(())
    }

    /// Derives the network's id. Signatures cover it, so a payment for one development network is
    /// invalid in others.
    fn network(&self, limits: Limits) -> NetworkId {
        let Plan { seed, accounts, balance, .. } = *self;
        let size = (self.shards, self.replicas, self.epoch_ms);
        let named: Vec<(Address, Amount)> =
            self.named.iter().map(|(address, amount)| (*address, *amount)).collect();
        let all = (
            "network of processes",
            size,
            seed,
            (accounts, balance),
            named,
            Rules::NEWEST,
            limits,
            self.access,
        );
        let digest = hash::hash_of(Domain::DevelopmentSeed, &all);
        let [a, b, c, d, ..] = self
            .currency
            .map_or(digest, |it| hash::hash_of(Domain::DevelopmentSeed, &(digest, it)))
            .0;
        NetworkId(u32::from_le_bytes([a, b, c, d]) | DEVELOPMENT_NUMBERS)
    }
}

fn address_of(seed: &[u8; 32]) -> Address {
    SecretKey::from_seed(*seed).public().address()
}
