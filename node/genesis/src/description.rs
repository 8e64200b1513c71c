//! Reads and validates a network's *description*, the TOML file from which `smt-node genesis build`
//! creates a genesis. The file is written by the *coordinator*, the person who organises the
//! founding of the network. `docs/operate/network.md` explains its fields.
//!
//! The description contains no secret. It refers to other public files, by paths relative to its
//! own folder: one file from each node operator, and the keys for zero-knowledge proofs.

use crate::Name;
use crate::limits::Wanted;
use crate::operator::{Operator, OperatorError};
use crate::shape::{Shape, check_size};
use serde::Deserialize;
use smt_base::durable;
use smt_base::version::{Format, FormatError};
use smt_restart::Choices;
use smt_types::address::AddressError;
use smt_types::genesis::MAX_SEATS;
use smt_types::genesis::{NamedPool, VERIFYING_KEY_BYTES, VerifyingKeys};
use smt_types::{Access, Address, Amount, Currency, Digest, NetworkKind, ShardAddress};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// A description of this size cannot list more accounts than a genesis can hold.
const FORMAT: Format = Format::new("description", 1).up_to(64 << 20);

/// The default number of replicas per shard. Four is the smallest committee that tolerates a
/// Byzantine member.
const REPLICAS_DEFAULT: u8 = 4;

/// A validated description, including the contents of the files that it refers to.
#[derive(Clone, Debug)]
pub struct Description {
    /// The network's name.
    pub name: Name,
    /// Whether this is a test network or a network of value.
    pub kind: NetworkKind,
    /// The depth of the shard hierarchy. The network has 3^level shards.
    pub level: u8,
    /// Replicas per shard.
    pub replicas: u8,
    /// Whether a seat may have different operators in different shards.
    pub mixed_committees: bool,
    /// The length of an epoch, in milliseconds.
    pub epoch_ms: u32,
    /// The content and the path of each operator's file, ordered by the operator's name.
    pub operators: Vec<(Operator, PathBuf)>,
    /// The keys that verify proofs of the network's state, or `None` if it has no proofs.
    pub verifying_keys: Option<Box<VerifyingKeys>>,
    /// The initial balances of all accounts, including the faucet's.
    pub accounts: BTreeMap<Address, Amount>,
    /// The faucet's account.
    pub faucet: Option<Address>,
    /// The accounts that collect fees, one per shard, in shard order. If there are none, fees are
    /// burned.
    pub fee_accounts: Option<Vec<Address>>,
    /// Limits and prices.
    pub limits: Wanted,
    /// Whether the network is open, or closed so that the state of objects is not public.
    pub access: Access,
    /// The name and decimals of the network's currency.
    pub currency: Option<Currency>,
    /// The network's shielded pool, if it has one.
    pub pool: Option<Box<NamedPool>>,
    /// Set if this network continues a stopped network. It holds the old network's genesis hash,
    /// and the operators' decisions on which headers to continue from and which balances to adjust.
    pub restart: Option<(Digest, Choices)>,
}

/// Why a description cannot be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum DescriptionError {
    /// The description, or a verifying key that it names, cannot be read.
    #[error(transparent)]
    File(#[from] FormatError),
    /// A file's content is invalid.
    #[error("{file}: {1}", file = .0.display())]
    Invalid(PathBuf, String),
    /// An operator file is refused.
    #[error(transparent)]
    Operator(#[from] OperatorError),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(rename = "version")]
    _version: Option<u32>,
    name: Name,
    kind: String,
    shards: u16,
    replicas: Option<u8>,
    #[serde(default)]
    mixed_committees: bool,
    epoch_ms: Option<u32>,
    #[serde(default)]
    closed: bool,
    currency: Option<String>,
    operators: Vec<PathBuf>,
    verifying_key: Option<PathBuf>,
    join_verifying_key: Option<PathBuf>,
    pool_key: Option<PathBuf>,
    faucet: Option<Faucet>,
    fee_accounts: Option<Vec<String>>,
    #[serde(default)]
    accounts: BTreeMap<String, u64>,
    #[serde(default)]
    limits: Limits,
    restart: Option<Restart>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Restart {
    /// The old network's genesis hash, in hex.
    continues: String,
    /// The digests of the headers to continue from, for shards whose last header is uncertain.
    #[serde(default)]
    headers: Vec<String>,
    /// Signed corrections to balances, by address.
    adjustments: Option<BTreeMap<String, i64>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Faucet {
    account: String,
    balance: Option<u64>,
}

#[derive(Clone, Copy, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Limits {
    /// Whether the network charges no fees and no prices at all.
    #[serde(default)]
    free: bool,
    fee: Option<u64>,
    unit_price: Option<u64>,
    units: Option<u32>,
    fuel_per_second: Option<u64>,
    bytes_per_second: Option<u64>,
}

impl Description {
    /// Reads a description and the files that it names.
    ///
    /// # Errors
    /// [`DescriptionError`].
    pub fn read(path: &Path) -> Result<Description, DescriptionError> {
        let invalid = |detail| DescriptionError::Invalid(path.to_owned(), detail);
        let file: File = FORMAT.toml(path)?;
        let mut description = file.check().map_err(invalid)?;
        for name in &file.operators {
            let path = path.with_file_name(name);
            description.operators.push((Operator::read(&path)?, path));
        }
        description.operators.sort_by(|(one, _), (other, _)| one.name().cmp(other.name()));
        let key = |name: Option<PathBuf>| {
            name.map(|name| read_key(&path.with_file_name(name))).transpose()
        };
        let (step, join) = (key(file.verifying_key)?, key(file.join_verifying_key)?);
        description.verifying_keys = step.map(|step| Box::new(VerifyingKeys { step, join }));
        if let Some(name) = file.pool_key {
            let named = smt_pool::name_pool(&path.with_file_name(name), description.kind);
            description.pool =
                Some(Box::new(named.map_err(|error| invalid(format!("pool_key: {error}")))?));
        }
        Ok(description)
    }
}

impl File {
    /// Validates the fields. The operators, verifying keys and pool are left empty, because the
    /// caller reads them from separate files.
    fn check(&self) -> Result<Description, String> {
        let kind = self.kind.parse().ok().filter(|kind| *kind != NetworkKind::Development).ok_or(
            "kind must be \"test\" or \"value\"; a development network comes from `smt-node \
             genesis --seed`",
        )?;
        let (replicas, epoch_ms) =
            (self.replicas.unwrap_or(REPLICAS_DEFAULT), self.epoch_ms.unwrap_or(1_000));
        check_size(self.shards, replicas, epoch_ms)
            .map_err(|broken| format!("{} is {}: {}", broken.key, broken.value, broken.rule))?;
        if self.operators.len() > MAX_SEATS {
            return Err(format!(
                "operators has {} files, but at most {MAX_SEATS} are allowed",
                self.operators.len()
            ));
        }
        // Reject control characters in file names, because errors and warnings print these names
        // and the description comes from somebody else.
        let is_plain = |name: &PathBuf| !name.to_string_lossy().contains(char::is_control);
        let keys =
            [&self.verifying_key, &self.join_verifying_key, &self.pool_key].into_iter().flatten();
        if !self.operators.iter().chain(keys).all(is_plain) {
            return Err("the name of a file has a control character".to_owned());
        }
        if self.join_verifying_key.is_some() && self.verifying_key.is_none() {
            return Err(
                "join_verifying_key needs verifying_key, the key of the circuit Step".to_owned()
            );
        }
        if self.pool_key.is_some() && self.closed {
            return Err("a closed network cannot have a pool_key, because it gives users no \
                        proofs of a pool's state"
                .to_owned());
        }
        if self.faucet.is_some() && kind != NetworkKind::Test {
            return Err("only a test network can have a faucet".to_owned());
        }
        // The `Shape` only converts the number of shards to a level, so its seed can be 0.
        let level = Shape::new(self.shards, replicas, 0, epoch_ms).level();
        Ok(Description {
            name: self.name.clone(),
            kind,
            level,
            replicas,
            mixed_committees: self.mixed_committees,
            epoch_ms,
            operators: Vec::new(),
            verifying_keys: None,
            pool: None,
            restart: self.restart.as_ref().map(|restart| restart.check(kind)).transpose()?,
            faucet: self
                .faucet
                .as_ref()
                .map(|faucet| address("faucet", &faucet.account, kind))
                .transpose()?,
            accounts: self.balances(kind)?,
            limits: self.limits.wanted(kind)?,
            access: Access::closed_if(self.closed),
            currency: self.currency.as_deref().map(str::parse).transpose()?,
            fee_accounts: self.parse_fee_accounts(kind, level)?,
        })
    }

    /// Collects the initial balances from `[accounts]` and `[faucet]`, and rejects duplicates and
    /// zero balances. A new network needs at least one balance. A restart needs none, because it
    /// inherits the old network's balances.
    fn balances(&self, kind: NetworkKind) -> Result<BTreeMap<Address, Amount>, String> {
        if self.restart.is_none()
            && self.faucet.as_ref().is_some_and(|faucet| faucet.balance.is_none())
        {
            return Err("faucet: missing field `balance`".to_owned());
        }
        let faucet = self
            .faucet
            .iter()
            .filter_map(|Faucet { account, balance }| Some(("faucet", account, balance.as_ref()?)));
        let mut balances = BTreeMap::new();
        for (key, text, balance) in
            self.accounts.iter().map(|(text, amount)| ("accounts", text, amount)).chain(faucet)
        {
            if balances.insert(address(key, text, kind)?, Amount(*balance)).is_some() {
                return Err(format!("{key}: the account {text} is given twice"));
            }
            if *balance == 0 {
                return Err(format!("{key}: the balance of {text} must be 1 or more"));
            }
        }
        if balances.is_empty() && self.restart.is_none() {
            return Err("no account has money: add a table [accounts] with lines ADDRESS = \
                        AMOUNT, or a faucet, or [restart] to continue another network"
                .to_owned());
        }
        Ok(balances)
    }

    /// Returns one fee account for each shard, in shard order. Returns `None` if the field is
    /// omitted, which is allowed only for a test network or a network without fees.
    fn parse_fee_accounts(
        &self,
        kind: NetworkKind,
        level: u8,
    ) -> Result<Option<Vec<Address>>, String> {
        let hint = format!("`smt-node wallet new --kind {kind} --shard SHARD` makes one");
        let texts = match (&self.fee_accounts, self.limits.free) {
            (Some(_), true) => {
                return Err("a network with limits.free has no fee_accounts".to_owned());
            }
            (Some(texts), false) => texts,
            (None, false) if kind == NetworkKind::Value => {
                return Err(format!(
                    "a network of value needs fee_accounts, the address of a key in each shard; \
                     {hint}"
                ));
            }
            (None, _) => return Ok(None),
        };
        let mut by_shard = BTreeMap::new();
        for text in texts {
            let address = address("fee_accounts", text, kind)?;
            if by_shard.insert(address.shard(level), address).is_some() {
                return Err(format!(
                    "fee_accounts: {text} is the second account of shard {}",
                    address.shard(level)
                ));
            }
        }
        let of = |shard| {
            by_shard
                .remove(&shard)
                .ok_or_else(|| format!("fee_accounts has no key of shard {shard}; {hint}"))
        };
        ShardAddress::all(level).map(of).collect::<Result<_, _>>().map(Some)
    }
}

impl Restart {
    fn check(&self, kind: NetworkKind) -> Result<(Digest, Choices), String> {
        let digest = |key: &str, text: &str| {
            Digest::from_hex(text).ok_or(format!("restart.{key}: expected 64 hex digits"))
        };
        let headers =
            self.headers.iter().map(|text| digest("headers", text)).collect::<Result<_, _>>()?;
        let adjustment = |(text, amount): (&String, &i64)| {
            Ok::<_, String>((address("restart.adjustments", text, kind)?, *amount))
        };
        let adjustments = self
            .adjustments
            .as_ref()
            .map(|all| all.iter().map(adjustment).collect())
            .transpose()?;
        Ok((
            digest("continues", &self.continues)?,
            // `is_copy` is for a development copy of a network, which may lose final payments.
            Choices { headers, adjustments, is_copy: false },
        ))
    }
}

impl Limits {
    fn wanted(self, kind: NetworkKind) -> Result<Wanted, String> {
        let Limits { free, fee, unit_price, units: units_max, fuel_per_second, bytes_per_second } =
            self;
        if free && kind == NetworkKind::Test {
            return Err(
                "limits.free: strangers use a test network, so it must have prices".to_owned()
            );
        }
        if free && (fee, unit_price, units_max) != (None, None, None) {
            return Err("limits.free cannot be combined with fee, unit_price or units".to_owned());
        }
        Ok(Wanted {
            // A public network has prices, and its own default limits.
            is_public: !free,
            fuel_per_second,
            bytes_per_second,
            fee,
            unit_price,
            units_max,
        })
    }
}

/// Parses the address of an account that belongs to a key. Rejects the address of an object, and an
/// address whose prefix is for another `kind` of network.
///
/// # Errors
/// A description of the problem. It does not quote `text`, because a string that is not an address
/// may be a secret.
pub fn key_address(text: &str, kind: NetworkKind) -> Result<Address, String> {
    let (hrp, address) = Address::parse(text).map_err(|error| match error {
        AddressError::Prefix => {
            format!("addresses of this network begin with \"{}1\"", kind.hrp().as_str())
        }
        other => other.to_string(),
    })?;
    if hrp != kind.hrp() {
        let (wanted, found) = (kind.hrp().as_str(), hrp.as_str());
        return Err(format!(
            "addresses of this network begin with \"{wanted}1\", not \"{found}1\". `smt-node \
             wallet list --kind {kind}` shows your keys in that form"
        ));
    }
    if address.is_object() {
        return Err("this is the address of an object, not of a key".to_owned());
    }
    Ok(address)
}

/// Parses the address in the field `key`. The error quotes `text` only if it looks like an address,
/// because any other text could be a secret.
fn address(key: &str, text: &str, kind: NetworkKind) -> Result<Address, String> {
    key_address(text, kind).map_err(|why| {
        let is_shown = text.starts_with("smt")
            && text.len() < 100
            && text.bytes().all(|b| b.is_ascii_alphanumeric());
        if is_shown {
            format!("{key}: {text}: {why}")
        } else {
            format!("{key}: expected an address: {why}")
        }
    })
}

fn read_key(file: &Path) -> Result<[u8; VERIFYING_KEY_BYTES], DescriptionError> {
    let bytes = durable::read(file, VERIFYING_KEY_BYTES);
    let bytes =
        bytes.map_err(|error| FormatError::Read("verifying key", file.to_owned(), error))?;
    bytes.try_into().map_err(|bytes: Vec<u8>| {
        let detail = format!(
            "it has {} bytes instead of {VERIFYING_KEY_BYTES}, so it is no verifying key",
            bytes.len()
        );
        DescriptionError::Invalid(file.to_owned(), detail)
    })
}
