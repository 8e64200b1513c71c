//! The [`Shape`] of a development network, and the genesis that `smt-node dev` derives from it.
//!
//! The genesis funds the [development keys](development_key), a faucet account for each replica,
//! and optionally [load accounts](crate::accounts).

use crate::accounts::addresses as load_addresses;
use crate::keys::{ReplicaSecrets, development_seed};
use crate::limits::Wanted;
use serde::{Deserialize, Serialize};
use smt_base::config::Broken;
use smt_consensus::routes::DISTRICT_LEVELS;
use smt_types::crypto::SecretKey;
use smt_types::hash::{self, Domain};
use smt_types::message::NodeId;
use smt_types::{
    Access, Amount, Bounded, Currency, Genesis, NetworkId, ReplicaIndex, Rules, ShardAddress,
};
use std::fmt;
use std::ops::RangeInclusive;

/// The balance of each development key, in base units.
pub const ACCOUNT_AMOUNT: u64 = 1_000_000_000;
/// Balance of each replica's faucet account, in base units.
pub const FAUCET_AMOUNT: u64 = 1_000_000_000_000;
/// The faucet's default payment on a network without prices.
pub const FAUCET_DEFAULT: u64 = 1_000_000;
/// The faucet's largest payment.
pub const FAUCET_MAX: u64 = 1_000_000_000;

/// Returns the faucet's default payment on a network with these limits. If there are prices, it is
/// enough for 200 units of storage.
#[must_use]
pub fn faucet_default(limits: &smt_types::Limits) -> u64 {
    limits
        .prices
        .map_or(0, |prices| prices.unit_price.0.saturating_mul(200))
        .clamp(FAUCET_DEFAULT, FAUCET_MAX)
}

/// Everything that determines a development network's genesis: equal shapes give equal networks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Shape {
    /// Number of shards: a power of three from 1 to 19683.
    pub shards: u16,
    /// Replicas per shard: 3, 4, 9 or 27.
    pub replicas: u8,
    /// The seed of all keys but the development keys.
    pub seed: u64,
    /// The length of an epoch, in milliseconds.
    pub epoch_ms: u32,
    /// Number of load accounts per shard, see [`load_account`](crate::load_account).
    pub accounts: u32,
    /// The balance of each load account, in base units.
    pub balance: u64,
    /// A random number that distinguishes networks of the same shape and keys; 0 for a reproducible
    /// network.
    pub nonce: u32,
    /// Whether the network has the limits and prices of a public network.
    pub public_limits: bool,
    /// Whether the network is closed, so that the state of objects is not public.
    pub closed: bool,
    /// The name and decimals of the network's currency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<CurrencyText>,
}

/// A currency in a file of settings, where it is written as `NAME:DECIMALS`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct CurrencyText(pub Currency);

impl TryFrom<String> for CurrencyText {
    type Error = &'static str;

    fn try_from(text: String) -> Result<CurrencyText, &'static str> {
        text.parse().map(CurrencyText)
    }
}

impl From<CurrencyText> for String {
    fn from(CurrencyText(currency): CurrencyText) -> String {
        currency.to_string()
    }
}

impl fmt::Display for Shape {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Shape {
            shards,
            replicas,
            seed,
            epoch_ms,
            accounts,
            balance,
            public_limits,
            closed,
            ..
        } = self;
        let plural = if *shards == 1 { "shard" } else { "shards" };
        write!(f, "{shards} {plural} × {replicas} replicas, seed {seed}, epochs of {epoch_ms} ms")?;
        if *accounts > 0 {
            write!(f, ", {accounts} load accounts of {balance} base units per shard")?;
        }
        if *public_limits {
            write!(f, ", public limits")?;
        }
        if *closed {
            write!(f, ", closed")?;
        }
        self.currency.map_or(Ok(()), |CurrencyText(currency)| write!(f, ", currency {currency}"))
    }
}

/// A funded account of a development network.
pub struct DevAccount {
    /// The seed of the account's key, which anybody can derive.
    pub seed: [u8; 32],
    /// The account's secret key.
    pub key: SecretKey,
    /// The shard that the account lives in.
    pub shard: ShardAddress,
}

/// Returns the key of the development account called `name` in a network of 3^`level` shards.
///
/// The names are `dev0` to `dev9`, or one for each shard if there are more shards. The keys take
/// turns in the shards, and depend on nothing but the level. So a wallet derives them from the
/// genesis, and need not trust an endpoint. Anybody can sign with them, so use them only on a
/// development network.
#[must_use]
pub fn development_key(name: &str, level: u8) -> Option<DevAccount> {
    let number: usize = name.strip_prefix("dev")?.parse().ok()?;
    development_account(number, level).filter(|_| name == format!("dev{number}"))
}

fn development_account(number: usize, level: u8) -> Option<DevAccount> {
    let shards = 3_u16.checked_pow(level.into()).filter(|_| level <= ShardAddress::MAX_LEVEL)?;
    if number >= usize::from(shards.max(10)) {
        return None;
    }
    let shard = ShardAddress::all(level).nth(number.checked_rem(shards.into())?)?;
    Some(Shape::new(shards, 3, 1, 1_000).account_in("account", number, shard))
}

impl Shape {
    /// Creates the shape of an open, reproducible network without load accounts or prices.
    #[must_use]
    pub fn new(shards: u16, replicas: u8, seed: u64, epoch_ms: u32) -> Shape {
        Shape {
            shards,
            replicas,
            seed,
            epoch_ms,
            accounts: 0,
            balance: 0,
            nonce: 0,
            public_limits: false,
            closed: false,
            currency: None,
        }
    }

    /// Allowed committee sizes.
    pub const REPLICAS: &'static [u8] = &[3, 4, 9, 27];
    /// The allowed epoch lengths, in milliseconds.
    pub const EPOCH_MS: RangeInclusive<u32> = 100..=60_000;

    /// Returns the depth h of the shard hierarchy, where the network has 3^h shards.
    #[must_use]
    pub fn level(&self) -> u8 {
        self.shards.checked_ilog(3).and_then(|level| u8::try_from(level).ok()).unwrap_or(0)
    }

    /// Returns the ids of all replicas, in shard order.
    #[must_use]
    pub fn nodes(&self) -> Vec<NodeId> {
        let replicas = self.replicas;
        ShardAddress::all(self.level())
            .flat_map(|shard| {
                (0..replicas).map(move |r| NodeId { shard, replica: ReplicaIndex(r) })
            })
            .collect()
    }

    /// Derives the network's id by hashing its shape. Signatures cover the id, so a payment for one
    /// development network is invalid in others.
    #[must_use]
    pub fn network(&self) -> NetworkId {
        let size = ("network", self.shards, self.replicas, self.seed, self.epoch_ms);
        let digest = match self.accounts {
            0 => hash::hash_of(Domain::DevelopmentSeed, &size),
            accounts => hash::hash_of(Domain::DevelopmentSeed, &(size, accounts, self.balance)),
        };
        let digest = if self.nonce == 0 {
            digest
        } else {
            hash::hash_of(Domain::DevelopmentSeed, &(digest, self.nonce))
        };
        let digest = if self.public_limits {
            hash::hash_of(Domain::DevelopmentSeed, &(digest, "public"))
        } else {
            digest
        };
        let digest = if self.closed {
            hash::hash_of(Domain::DevelopmentSeed, &(digest, "closed"))
        } else {
            digest
        };
        let digest = self
            .currency
            .map_or(digest, |it| hash::hash_of(Domain::DevelopmentSeed, &(digest, it.0)));
        let [a, b, c, d, ..] = digest.0;
        // Development networks have ids in the upper half of the range.
        NetworkId(u32::from_le_bytes([a, b, c, d]) | 0x8000_0000)
    }

    /// Returns the accounts of all [development keys](development_key), in order.
    #[must_use]
    pub fn accounts(&self) -> Vec<DevAccount> {
        (0..).map_while(|number| development_account(number, self.level())).collect()
    }

    /// Derives a replica's faucet account, which lives in the replica's shard.
    #[must_use]
    pub fn faucet(&self, node: NodeId) -> DevAccount {
        self.account_in("faucet", usize::from(node.replica.0), node.shard)
    }

    /// An address determines its shard, so this tries keys until one falls into `shard`. `what`
    /// names the account's purpose, such as `"faucet"`, and `number` distinguishes accounts with
    /// the same purpose.
    fn account_in(&self, what: &str, number: usize, shard: ShardAddress) -> DevAccount {
        let found = self.candidates(what, number, shard).find(|account| account.shard == shard);
        found.expect("one address in 3^h falls into the wanted shard")
    }

    pub(crate) fn faucets(&self, replica: ReplicaIndex) -> Vec<DevAccount> {
        self.account_in_each("faucet", usize::from(replica.0))
    }

    pub(crate) fn fee_accounts(&self) -> Vec<DevAccount> {
        self.account_in_each("fees", 0)
    }

    /// Returns the result of `account_in` for every shard, in shard order. Above 27 shards, one
    /// pass over a shared stream of keys finds them all, which is much faster than a search per
    /// shard.
    fn account_in_each(&self, what: &str, number: usize) -> Vec<DevAccount> {
        if self.level() <= DISTRICT_LEVELS {
            return ShardAddress::all(self.level())
                .map(|shard| self.account_in(what, number, shard))
                .collect();
        }
        let candidates = self.candidates(what, number, ShardAddress::ROOT);
        ShardAddress::first_of_each(
            self.level(),
            candidates.map(|account| (account.key.public().address(), account)),
        )
    }

    /// In a network of up to 27 shards, each shard has its own stream of keys. In a larger network,
    /// all shards search the same stream.
    fn candidates(
        &self,
        what: &str,
        number: usize,
        shard: ShardAddress,
    ) -> impl Iterator<Item = DevAccount> {
        let number = u64::try_from(number).unwrap_or(u64::MAX);
        let stream = if self.level() <= DISTRICT_LEVELS { shard } else { ShardAddress::ROOT };
        (0..u64::MAX).map(move |attempt| {
            let seed = development_seed(self.seed, what, &(number, stream, attempt));
            let key = SecretKey::from_seed(seed);
            DevAccount { seed, shard: key.public().address().shard(self.level()), key }
        })
    }

    /// Builds the genesis of this shape, with its committees, funded accounts and limits.
    #[must_use]
    pub fn genesis(&self) -> Genesis {
        let nodes = self.nodes();
        let committee = |shard: ShardAddress| {
            let keys = nodes.iter().filter(|node| node.shard == shard);
            Bounded::truncated(
                keys.map(|node| ReplicaSecrets::development(self.seed, *node).public()).collect(),
            )
        };
        let faucets: Vec<_> =
            nodes.iter().map(|node| self.faucet(*node).key.public().address()).collect();
        let mut accounts: Vec<_> =
            faucets.iter().map(|address| (*address, Amount(FAUCET_AMOUNT))).collect();
        accounts.extend(
            self.accounts().iter().map(|a| (a.key.public().address(), Amount(ACCOUNT_AMOUNT))),
        );
        let load = load_addresses(self.seed, self.level(), self.accounts, |_| {});
        accounts.extend(load.into_iter().map(|address| (address, Amount(self.balance))));
        accounts.sort_unstable_by_key(|(address, _)| *address);
        let supply =
            Amount(accounts.iter().fold(0, |sum, (_, amount)| amount.0.saturating_add(sum)));
        let priced = self.public_limits.then(|| self.fee_accounts()).into_iter().flatten();
        Genesis {
            network: self.network(),
            purpose: smt_types::Purpose::Development,
            level: self.level(),
            epoch_ms: self.epoch_ms,
            committees: Bounded::truncated(
                ShardAddress::all(self.level()).map(committee).collect(),
            ),
            accounts: Bounded::truncated(accounts),
            faucets: Bounded::truncated(faucets),
            // These rules are fixed, because stored test files name the hash of such a genesis.
            // `smt-node dev` puts the newest rules in their place.
            rules: Rules::DRILL,
            // `true` selects the defaults of a development network, which cap the price of storage.
            limits: Wanted { is_public: self.public_limits, ..Wanted::default() }
                .limits(supply, true),
            access: Access::closed_if(self.closed),
            currency: self.currency.map(|text| text.0),
            pool: None,
            predecessor: None,
            fee_accounts: Bounded::truncated(
                priced.map(|account| account.key.public().address()).collect(),
            ),
        }
    }
}

/// Checks that a network's number of shards, committee size and epoch length are supported.
///
/// # Errors
/// The error names the first invalid setting and its allowed values.
pub fn check_size(shards: u16, replicas: u8, epoch_ms: u32) -> Result<(), Broken> {
    if (0..=ShardAddress::MAX_LEVEL).all(|level| ShardAddress::count(level) != u32::from(shards)) {
        return Err(Broken::new("shards", shards, "must be a power of three from 1 to 19683"));
    }
    if !Shape::REPLICAS.contains(&replicas) {
        return Err(Broken::new("replicas", replicas, "must be 3, 4, 9 or 27"));
    }
    if !Shape::EPOCH_MS.contains(&epoch_ms) {
        let rule = format!(
            "must be {} to {} milliseconds",
            Shape::EPOCH_MS.start(),
            Shape::EPOCH_MS.end()
        );
        return Err(Broken::new("epoch_ms", epoch_ms, rule));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_search_finds_the_faucets_of_all_shards() {
        let (shape, replica) = (Shape::new(243, 3, 1, 1_000), ReplicaIndex(2));
        let faucets = shape.faucets(replica);
        assert!(faucets.iter().map(|account| account.shard).eq(ShardAddress::all(5)));
        for account in faucets.iter().step_by(50) {
            assert_eq!(shape.faucet(NodeId { shard: account.shard, replica }).seed, account.seed);
        }
    }

    #[test]
    fn shards_are_the_powers_of_three_up_to_nine_levels() {
        let allowed = (0..=u16::MAX).filter(|shards| check_size(*shards, 3, 1_000).is_ok());
        assert!(allowed.map(|shards| Shape::new(shards, 3, 1, 1_000).level()).eq(0..=9));
    }

    #[test]
    fn load_accounts_make_another_network_and_are_funded() {
        let stored = r#"{"shards":3,"replicas":3,"seed":1,"epoch_ms":1000,"accounts":0,"balance":0,"nonce":0,
            "public_limits":false,"closed":false}"#;
        let kept: Shape = serde_json::from_str(stored).unwrap();
        let load = Shape { accounts: 4, balance: 77, ..kept };
        assert_ne!(load.network(), kept.network());
        assert_ne!(load.network(), Shape { balance: 78, ..load }.network());
        assert_ne!(load.network(), Shape { nonce: 1, ..load }.network());
        let (before, after) = (kept.genesis(), load.genesis());
        assert_eq!(after.accounts.len(), before.accounts.len() + 12);
        for shard in ShardAddress::all(1) {
            let address = crate::load_account(1, shard, 3).public().address();
            assert!(after.accounts.contains(&(address, Amount(77))), "{shard}");
        }
    }
}
