//! The genesis file, which defines a network: its shards, committees, first balances, rules and
//! limits.

mod predecessor;

pub use predecessor::{Ancestor, LastHeader, MAX_ANCESTORS, PoolOrigin, Predecessor, StartState};

use crate::address::Hrp;
use crate::codec::{Bounded, DecodeError, Label};
use crate::committee::{Committee, CommitteeError, MAX_REPLICAS};
use crate::crypto::{Field, poseidon};
use crate::hash::{self, Digest, Domain};
use crate::limits::OutOfRange;
use crate::{
    Address, Amount, Canonical, Currency, Limits, NetworkId, NetworkKind, ReplicaKeys, Rules,
    ShardAddress,
};
use borsh::{BorshDeserialize, BorshSerialize};
use std::io;

/// The first bytes of a genesis file. The file's digest does not cover them, so a later version of
/// the format needs a hash domain of its own.
const LABEL: Label = Label { mark: *b"gens", version: 1 };

/// The maximum depth of the shard hierarchy, which gives 3^9 = 19,683 shards.
pub const MAX_LEVEL: u8 = 9;

/// The maximum number of seats in all committees of a network.
pub const MAX_SEATS: usize = 19_683 * MAX_REPLICAS;

/// The maximum number of accounts in a genesis file.
pub const MAX_GENESIS_ACCOUNTS: usize = 1 << 22;

/// The maximum size of a genesis file, in bytes.
pub const MAX_GENESIS_BYTES: usize = 512 << 20;

/// The maximum number of bytes of a genesis file that an endpoint sends in one reply.
pub const GENESIS_PART_BYTES: usize = 1 << 20;

/// The size of a verifying key in a genesis, in bytes. The key is in ark-groth16's compressed form,
/// for a circuit with one public input.
pub const VERIFYING_KEY_BYTES: usize = 296;

/// A network's own keys for the proofs of its state.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct VerifyingKeys {
    /// The key of the circuit `Step`.
    pub step: [u8; VERIFYING_KEY_BYTES],
    /// The key of the circuit `Join`. A network has it only if one `Step` cannot cover all its
    /// shards.
    pub join: Option<[u8; VERIFYING_KEY_BYTES]>,
}

impl VerifyingKeys {
    /// Concatenates the keys, which is the form in which light clients receive them.
    #[must_use]
    pub fn concat(&self) -> Vec<u8> {
        self.step.iter().chain(self.join.iter().flatten()).copied().collect()
    }

    /// Splits the output of [`VerifyingKeys::concat`] into its keys. Returns `None` unless `bytes`
    /// has the length of exactly one or two keys.
    #[must_use]
    pub fn split(bytes: &[u8]) -> Option<VerifyingKeys> {
        let (step, join) = bytes.split_first_chunk()?;
        let join = if join.is_empty() { None } else { Some(join.try_into().ok()?) };
        Some(VerifyingKeys { step: *step, join })
    }

    /// Returns the key that verifies the proof of the whole network.
    #[must_use]
    pub fn top(&self) -> &[u8; VERIFYING_KEY_BYTES] {
        self.join.as_ref().unwrap_or(&self.step)
    }
}

/// The size of the shielded pool's verifying key, in bytes, in the encoding that the host function
/// `groth16_verify` accepts.
pub const POOL_KEY_BYTES: usize = 576;

/// The parameters of the network's only *shielded pool*, the object that carries out private
/// payments. The pool's address is derived from them (`docs/internals/pool.md`).
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct NamedPool {
    /// The hash of the pool's program.
    pub program: Digest,
    /// The key with which the pool verifies transfers.
    pub verifying_key: [u8; POOL_KEY_BYTES],
    /// The hash of the proving key's file, which the pool stores for its users.
    pub proving_key: Digest,
}

/// What a network is for. This also determines the keys under which proofs of its state are
/// verified.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Purpose {
    /// A network with real money, whose state is not proven.
    Value,
    /// A development network, which has its own address prefix and a faucet. None of its keys is
    /// secret: they are printed, and anybody can derive them, including the keys for proofs.
    Development,
    /// A network with real money, whose state is proven under these keys. They must come from setup
    /// ceremonies.
    Proven(Box<VerifyingKeys>),
    /// A test network, with secret keys and worthless money. Its state is proven if it has
    /// verifying keys, which need not come from a setup ceremony.
    Test(Option<Box<VerifyingKeys>>),
}

/// Who may see the state of objects. In the genesis file it is the byte 1 for a closed network, and
/// nothing for an open one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Access {
    /// Everybody may see the state of objects.
    #[default]
    Open,
    /// Only the nodes that the operators admit, and an object's owner, may see the object's state.
    Closed,
}

impl Access {
    /// Returns `Closed` if `is_closed` is set, and otherwise `Open`.
    #[must_use]
    pub fn closed_if(is_closed: bool) -> Access {
        if is_closed { Access::Closed } else { Access::Open }
    }
}

impl BorshSerialize for Access {
    fn serialize<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        match self {
            Access::Open => Ok(()),
            Access::Closed => writer.write_all(&[1]),
        }
    }
}

/// The content of a genesis file. The file is the canonical encoding of this struct.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize)]
pub struct Genesis {
    /// The network's number. In the file, it follows the magic bytes `gens` and the format's
    /// version.
    #[borsh(serialize_with = "write_label_and_network")]
    pub network: NetworkId,
    /// What the network is for.
    pub purpose: Purpose,
    /// The depth of the shard hierarchy: there are 3^level shards.
    pub level: u8,
    /// Length of an epoch, in milliseconds.
    pub epoch_ms: u32,
    /// One committee per shard, in shard order.
    pub committees: Bounded<Bounded<ReplicaKeys, MAX_REPLICAS>, 19_683>,
    /// Accounts and their balances, ascending by address.
    pub accounts: Bounded<(Address, Amount), MAX_GENESIS_ACCOUNTS>,
    /// The funded accounts that faucets pay from. A development network has one such account for
    /// each replica.
    pub faucets: Bounded<Address, MAX_SEATS>,
    /// The rules that the network starts with.
    pub rules: Rules,
    /// The resource limits of each shard, and the prices.
    pub limits: Limits,
    /// The account that collects the fees in each shard, in shard order. Each must lie in its shard
    /// and must not be an object. Empty on a network without prices.
    pub fee_accounts: Bounded<Address, 19_683>,
    /// Whether the network is open or closed.
    pub access: Access,
    /// The name and decimals of the network's money, if it has them. In the file, they follow the
    /// tag byte 2.
    #[borsh(serialize_with = "write_currency")]
    pub currency: Option<Currency>,
    /// The network's shielded pool, if it has one. In the file, it follows the tag byte 3. A
    /// development network has a pool even if this is `None`.
    #[borsh(serialize_with = "write_pool")]
    pub pool: Option<Box<NamedPool>>,
    /// The network that this one continues after a restart, if any. In the file, it comes last,
    /// after the tag byte 4. A genesis with a predecessor lists no `accounts`.
    #[borsh(serialize_with = "write_predecessor")]
    pub predecessor: Option<Box<Predecessor>>,
}

fn write_label_and_network<W: io::Write>(network: &NetworkId, writer: &mut W) -> io::Result<()> {
    (LABEL, network).serialize(writer)
}

fn write_currency<W: io::Write>(currency: &Option<Currency>, writer: &mut W) -> io::Result<()> {
    currency.map_or(Ok(()), |currency| (2u8, currency).serialize(writer))
}

fn write_pool<W: io::Write>(pool: &Option<Box<NamedPool>>, writer: &mut W) -> io::Result<()> {
    pool.as_ref().map_or(Ok(()), |pool| (3u8, pool).serialize(writer))
}

fn write_predecessor<W: io::Write>(
    predecessor: &Option<Box<Predecessor>>,
    writer: &mut W,
) -> io::Result<()> {
    predecessor.as_ref().map_or(Ok(()), |predecessor| (4u8, predecessor).serialize(writer))
}

/// Reads the tag byte that announces the next optional part of a genesis file. Returns `None` at
/// the end of the file.
fn next_tag(reader: &mut impl io::Read) -> io::Result<Option<u8>> {
    let mut tag = [0];
    reader.read(&mut tag).map(|count| tag.first().copied().filter(|_| count == 1))
}

impl BorshDeserialize for Genesis {
    /// Decodes the mandatory fields, and then the optional parts. Each optional part can appear at
    /// most once, in the order of the tags, so a genesis has exactly one encoding.
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<Genesis> {
        LABEL.check(reader)?;
        let (
            network,
            purpose,
            level,
            epoch_ms,
            committees,
            accounts,
            faucets,
            rules,
            limits,
            fee_accounts,
        ) = BorshDeserialize::deserialize_reader(reader)?;
        let (access, tag) = match next_tag(reader)? {
            Some(1) => (Access::Closed, next_tag(reader)?),
            tag => (Access::Open, tag),
        };
        let (currency, tag) = match tag {
            Some(2) => (Some(Currency::deserialize_reader(reader)?), next_tag(reader)?),
            tag => (None, tag),
        };
        let (pool, tag) = match tag {
            Some(3) => (Some(Box::deserialize_reader(reader)?), next_tag(reader)?),
            tag => (None, tag),
        };
        let predecessor = match tag {
            None => None,
            Some(4) => Some(Box::deserialize_reader(reader)?),
            Some(_) => {
                return Err(crate::codec::invalid(
                    "only the access, the currency, the pool and the predecessor may follow the \
                     fee accounts",
                ));
            }
        };
        let simplest = Genesis::development(network, level, committees, accounts);
        Ok(Genesis {
            purpose,
            epoch_ms,
            faucets,
            rules,
            limits,
            fee_accounts,
            access,
            currency,
            pool,
            predecessor,
            ..simplest
        })
    }
}

/// Why a genesis is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum GenesisError {
    /// The bytes are not a genesis file.
    #[error("cannot read the genesis file: {0}")]
    Decode(#[from] DecodeError),
    /// A test network has a number outside the range for test networks, or another kind of network
    /// has a number inside it.
    #[error(
        "a {kind} network cannot have the number {network}, which is for {} networks",
        NetworkKind::of_number(*network)
    )]
    Number {
        /// The network's number.
        network: NetworkId,
        /// The network's kind.
        kind: NetworkKind,
    },
    /// A hierarchy deeper than [`MAX_LEVEL`].
    #[error("hierarchy of {0} levels, at most {MAX_LEVEL} are allowed")]
    Level(u8),
    /// The number of committees is not 3^level.
    #[error("{got} committees for {want} shards")]
    Committees {
        /// The number of committees in the genesis.
        got: usize,
        /// The number of shards.
        want: usize,
    },
    /// A committee is refused.
    #[error("committee of shard {0}")]
    Committee(ShardAddress, #[source] CommitteeError),
    /// Accounts do not ascend by address.
    #[error("accounts are not in strictly ascending order at index {0}")]
    Order(usize),
    /// The supply does not fit 64 bits.
    #[error("the sum of all balances exceeds 2^64 − 1")]
    Supply,
    /// The epoch length is outside 20 ms to 1 h.
    #[error("an epoch of {0} ms is outside 20 ms to 1 h")]
    Epoch(u32),
    /// Rules that this program does not know.
    #[error(
        "the network has rules {0}; this program knows rules 1 to {known}: install a release \
         that knows them",
        known = Rules::NEWEST
    )]
    Rules(Rules),
    /// A limit or price that no network can work with.
    #[error(transparent)]
    Limits(#[from] OutOfRange),
    /// Fee accounts that do not match the prices or the shards.
    #[error(
        "a network with prices needs one fee account for each shard, a key of that shard; one \
         without has none"
    )]
    FeeAccounts,
    /// A predecessor that does not fit the rest of the genesis.
    #[error(
        "a genesis that continues a network must name it, have one start state for each shard, \
         and list no accounts"
    )]
    Predecessor,
}

impl Genesis {
    /// Creates the genesis of the simplest development network, which has the first rules, epochs
    /// of one second, and no faucet.
    #[must_use]
    pub fn development(
        network: NetworkId,
        level: u8,
        committees: Bounded<Bounded<ReplicaKeys, MAX_REPLICAS>, 19_683>,
        accounts: Bounded<(Address, Amount), MAX_GENESIS_ACCOUNTS>,
    ) -> Genesis {
        let (purpose, faucets, rules) = (Purpose::Development, Bounded::default(), Rules::OBJECTS);
        Genesis {
            network,
            purpose,
            level,
            epoch_ms: 1_000,
            committees,
            accounts,
            faucets,
            rules,
            limits: Limits::DEVELOPMENT,
            fee_accounts: Bounded::default(),
            access: Access::Open,
            currency: None,
            pool: None,
            predecessor: None,
        }
    }

    /// Replaces the limits, for tests and measurements. If the limits have prices, this also
    /// generates fee accounts, for which nobody has the keys.
    #[must_use]
    pub fn with_limits(self, limits: Limits) -> Genesis {
        let addresses =
            (0..u64::MAX).map(|n| Address(hash::hash_of(Domain::DevelopmentSeed, &("fees", n)).0));
        let ownerless =
            addresses.filter(|address| !address.is_object()).map(|address| (address, address));
        let accounts = limits.prices.map(|_| ShardAddress::first_of_each(self.level, ownerless));
        Genesis { limits, fee_accounts: Bounded::truncated(accounts.unwrap_or_default()), ..self }
    }

    /// Returns the account that collects the fees of a shard, or `None` without prices.
    #[must_use]
    pub fn fee_account(&self, shard: ShardAddress) -> Option<Address> {
        self.fee_accounts.get(usize::try_from(shard.index()).ok()?).copied()
    }

    /// Decodes and checks a genesis file, and returns it with its committees in shard order. This
    /// verifies each replica's proof that it possesses its keys, which takes about 1 ms each.
    ///
    /// # Errors
    /// [`GenesisError`] unless `bytes` are a complete and consistent genesis.
    pub fn read(bytes: &[u8]) -> Result<(Genesis, Vec<Committee>), GenesisError> {
        let genesis = Genesis::from_bytes(bytes, MAX_GENESIS_BYTES)?;
        let committees = genesis.check()?;
        Ok((genesis, committees))
    }

    /// Checks consistency and builds the committees, in shard order.
    ///
    /// # Errors
    /// [`GenesisError`] for the first check that fails.
    pub fn check(&self) -> Result<Vec<Committee>, GenesisError> {
        self.check_shape()?;
        ShardAddress::all(self.level)
            .zip(self.committees.iter())
            .map(|(shard, keys)| {
                Committee::new(self.network, shard, keys.to_vec())
                    .map_err(|e| GenesisError::Committee(shard, e))
            })
            .collect()
    }

    /// Returns the kind of network.
    #[must_use]
    pub fn kind(&self) -> NetworkKind {
        match self.purpose {
            Purpose::Value | Purpose::Proven(_) => NetworkKind::Value,
            Purpose::Development => NetworkKind::Development,
            Purpose::Test(_) => NetworkKind::Test,
        }
    }

    /// Returns the network's own keys for proofs of its state. Development networks use built-in
    /// keys instead.
    #[must_use]
    pub fn verifying_keys(&self) -> Option<&VerifyingKeys> {
        match &self.purpose {
            Purpose::Proven(key) | Purpose::Test(Some(key)) => Some(key),
            Purpose::Value | Purpose::Development | Purpose::Test(None) => None,
        }
    }

    /// Returns whether this is a development network.
    #[must_use]
    pub fn is_development(&self) -> bool {
        self.purpose == Purpose::Development
    }

    /// Returns whether this is a closed network.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.access == Access::Closed
    }

    /// Returns the human-readable prefix of this network's text addresses.
    #[must_use]
    pub fn hrp(&self) -> Hrp {
        self.kind().hrp()
    }

    /// Checks everything except the committees' keys: the network number, the epoch length and
    /// rules, the number of shards, the order of accounts, the supply, the limits and the fee
    /// accounts.
    ///
    /// # Errors
    /// [`GenesisError`] for the first check that fails.
    pub fn check_shape(&self) -> Result<(), GenesisError> {
        // Keep test networks in their own range of numbers. Users sign carelessly on test networks,
        // and a signature identifies its network only by number. If a network with real money had
        // the same number, such a signature could be replayed there.
        let (network, kind) = (self.network, self.kind());
        if (kind == NetworkKind::Test) != (NetworkKind::of_number(network) == NetworkKind::Test) {
            return Err(GenesisError::Number { network, kind });
        }
        if self.level > MAX_LEVEL {
            return Err(GenesisError::Level(self.level));
        }
        if !(20..=3_600_000).contains(&self.epoch_ms) {
            return Err(GenesisError::Epoch(self.epoch_ms));
        }
        if !(Rules::OBJECTS..=Rules::NEWEST).contains(&self.rules) {
            return Err(GenesisError::Rules(self.rules));
        }
        let want =
            3usize.checked_pow(u32::from(self.level)).ok_or(GenesisError::Level(self.level))?;
        if self.committees.len() != want {
            return Err(GenesisError::Committees { got: self.committees.len(), want });
        }
        if let Some(index) =
            self.accounts.windows(2).position(|pair| matches!(pair, [(a, _), (b, _)] if a >= b))
        {
            return Err(GenesisError::Order(index));
        }
        let has_all_shards = |old: &Ancestor| {
            old.level <= self.level
                && old.last_headers.len() == ShardAddress::all(old.level).count()
        };
        if let Some(Predecessor { ancestors, starts, .. }) = self.predecessor.as_deref()
            && (ancestors.is_empty()
                || !ancestors.iter().all(has_all_shards)
                || starts.len() != want
                || !self.accounts.is_empty())
        {
            return Err(GenesisError::Predecessor);
        }
        self.limits.check(self.supply()?)?;
        let mut named = ShardAddress::all(self.level).zip(self.fee_accounts.iter());
        let count = if self.limits.prices.is_some() { want } else { 0 };
        if self.fee_accounts.len() != count
            || !named.all(|(shard, address)| can_collect(shard, address))
        {
            return Err(GenesisError::FeeAccounts);
        }
        Ok(())
    }

    /// Returns the money supply: the sum of all initial balances, including those taken over from a
    /// predecessor.
    ///
    /// # Errors
    /// [`GenesisError::Supply`] if it does not fit 64 bits.
    pub fn supply(&self) -> Result<Amount, GenesisError> {
        let taken_over =
            self.predecessor.iter().flat_map(|old| old.starts.iter()).map(|start| start.supply);
        let mut amounts = self.accounts.iter().map(|(_, amount)| *amount).chain(taken_over);
        amounts.try_fold(Amount::ZERO, Amount::checked_add).ok_or(GenesisError::Supply)
    }

    /// Returns the networks that this one continues, the most recent first.
    #[must_use]
    pub fn ancestors(&self) -> &[Ancestor] {
        self.predecessor.as_ref().map_or(&[], |old| &old.ancestors)
    }

    /// Returns the ancestor with this network number.
    #[must_use]
    pub fn ancestor(&self, network: NetworkId) -> Option<&Ancestor> {
        self.ancestors().iter().find(|old| old.network == network)
    }

    /// Returns the time, in microseconds since 1970, at which the predecessor's history of `shard`
    /// ends. Returns `None` if the network has no predecessor.
    #[must_use]
    pub fn restart_time_us(&self, shard: ShardAddress) -> Option<u64> {
        Some(self.ancestors().first()?.end_of(shard)?.1.time_us)
    }

    /// Returns the state that a shard takes over from the predecessor, or `None` if the network has
    /// none.
    #[must_use]
    pub fn start_of(&self, shard: ShardAddress) -> Option<StartState> {
        self.predecessor.as_ref()?.starts.get(usize::try_from(shard.index()).ok()?).copied()
    }

    /// Returns the network on which the [shielded pool](NamedPool) was created. That is an
    /// [`Ancestor`] if a restart has taken the pool over, and otherwise this network. `hash` must
    /// be this network's genesis hash.
    #[must_use]
    pub fn pool_origin(&self, hash: Digest) -> PoolOrigin {
        self.predecessor.as_ref().and_then(|old| old.pool).unwrap_or(PoolOrigin {
            network: self.network,
            genesis_hash: hash,
            level: self.level,
            unit_price: self.limits.prices.map_or(Amount::ZERO, |prices| prices.unit_price),
        })
    }

    /// Returns the BLAKE3 digest of the file's bytes after the magic bytes and the version.
    #[must_use]
    pub fn file_digest(&self) -> Digest {
        let file = self.to_bytes();
        let (_, content) = file.split_at(Label::BYTES);
        hash::hash(Domain::GenesisFile, content)
    }

    /// Computes the *genesis hash*, which identifies the network. `root` is the Merkle root over
    /// the headers of epoch 0, `supply` is the money supply, and `vk_hash` is the hash of the
    /// verifying keys, or 0 if there are none.
    ///
    /// The genesis hash also covers the file's digest. So a client that knows the genesis hash can
    /// fetch both the file and the three arguments from an untrusted source. If any of them is
    /// forged, the hash does not match.
    #[must_use]
    pub fn hash(&self, root: &Field, supply: Amount, vk_hash: &Field) -> Field {
        let (high, low) = Field::from_digest_halves(&self.file_digest());
        poseidon(&[
            Field::from_u64(u64::from(self.network.0)),
            high,
            low,
            *root,
            Field::from_u64(supply.0),
            *vk_hash,
        ])
    }

    /// Iterates over the initial accounts that belong to `shard`, with their balances.
    pub fn accounts_of(&self, shard: ShardAddress) -> impl Iterator<Item = (Address, Amount)> + '_ {
        self.accounts
            .iter()
            .copied()
            .filter(move |(address, _)| address.shard(shard.level()) == shard)
    }
}

/// Returns whether `address` can be the fee account of `shard`. An object cannot, because its
/// program would never be told of the fees that it receives.
fn can_collect(shard: ShardAddress, address: &Address) -> bool {
    shard.contains(address) && !address.is_object()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_of_a_genesis_file_has_one_form() {
        let base = Genesis::development(NetworkId(7), 0, Bounded::default(), Bounded::default());
        let read = |end: &[u8]| {
            Genesis::from_bytes(&[base.to_bytes().as_slice(), end].concat(), MAX_GENESIS_BYTES)
        };
        let (closed, named) = (b"\x01".as_slice(), b"\x02\x02\0\0\0Au\x06".as_slice());
        let pool = NamedPool {
            program: Digest([4; 32]),
            verifying_key: [5; POOL_KEY_BYTES],
            proving_key: Digest([6; 32]),
        };
        let pooled = [&[3][..], &[4; 32], &[5; POOL_KEY_BYTES], &[6; 32]].concat();
        let pooled = pooled.as_slice();
        for (access, first) in [(Access::Open, [].as_slice()), (Access::Closed, closed)] {
            for (currency, second) in [(None, [].as_slice()), ("Au:6".parse().ok(), named)] {
                for (pool, third) in [(None, [].as_slice()), (Some(Box::new(pool.clone())), pooled)]
                {
                    let (genesis, end) = (
                        Genesis { access, currency, pool, ..base.clone() },
                        [first, second, third].concat(),
                    );
                    assert_eq!(genesis.to_bytes(), [base.to_bytes().as_slice(), &end].concat());
                    assert_eq!(read(&end), Ok(genesis));
                }
            }
        }
        let short = pooled.split_last().unwrap().1;
        let invalid: [&[u8]; 7] = [
            b"\0",
            b"\x02",
            b"\x02\0\0\0\0\x06",
            b"\x02\x02\0\0\0A\0\x06",
            b"\x03",
            b"\x04",
            short,
        ];
        let misplaced = [
            [closed, closed],
            [named, closed],
            [named, named],
            [pooled, closed],
            [pooled, named],
            [pooled, pooled],
            [pooled, b"\0"],
        ];
        let misplaced = misplaced.map(|parts| parts.concat());
        for end in invalid.map(<[u8]>::to_vec).iter().chain(&misplaced) {
            assert!(read(end).is_err(), "{end:?}");
        }
    }

    #[test]
    fn a_genesis_with_unknown_rules_is_refused() {
        let committees = Bounded::truncated(vec![Bounded::default()]);
        let base = Genesis::development(NetworkId(7), 0, committees, Bounded::default());
        let check = |rules| Genesis { rules, ..base.clone() }.check_shape();
        assert_eq!((check(Rules::OBJECTS), check(Rules::NEWEST)), (Ok(()), Ok(())));
        for rules in [Rules(0), Rules::NEWEST.next().unwrap()] {
            assert_eq!(check(rules), Err(GenesisError::Rules(rules)));
        }
    }
}
