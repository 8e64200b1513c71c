//! The connection through which the `object` commands look up and read objects.
//!
//! The node is not trusted. Its answers are checked against the genesis that the wallet has
//! [pinned](Session::pinned).
//!
//! Each shard has two built-in objects, which users can name without an address: `registry`, and
//! `table`, a simple table of strings.

use super::signer::Signer;
use serde_json::Value;
use smt_api::error::ErrorKind;
use smt_api::schema::{
    GasInfo, HolderQuery, NodeInfo, ObjectInfo, ObjectQuery, QuotaInfo, ReadMode, ReadObject,
};
use smt_api::values;
use smt_api::wire::{AddressText, HexBytes};
use smt_api::{convert, methods};
use smt_base::output::{Exit, Failure, one_line};
use smt_base::text::unless_secret;
use smt_ledger::objects::{Description, Method, built_in, built_in_description, registry_of};
use smt_types::address::Hrp;
use smt_types::{Address, Amount, NetworkId, NetworkKind, Prices, ShardAddress};
use smt_wallet::defaults::{contact, wallet_dir};
use smt_wallet::keyring::Keyring;
use smt_wallet::network::Network;
use smt_wallet::remote::Remote;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The most shards that a command searches for a program. Beyond them, the user has to name one.
const SEARCHED_SHARDS_MAX: usize = 81;

/// One command's connection to a network.
#[derive(Clone, Debug)]
pub struct Session {
    /// The network's endpoints.
    pub remote: Remote,
    /// What the node reported about itself and its network when the session was opened.
    pub info: NodeInfo,
    /// The prefix of the network's addresses.
    pub hrp: Hrp,
    /// The shard in which the command works: it calls that shard's registry, and uses the storage
    /// and gas that the signer has there. It is the node's own until something selects another.
    pub shard: ShardAddress,
    /// If set, new objects are created in the same [family](Address::family) as this address.
    pub(crate) near: Option<Address>,
    /// The wallet's directory, or `None` for the default one.
    wallet_dir: Option<PathBuf>,
    pinned: OnceLock<Network>,
}

/// An object that [`Session::find`] has looked up.
#[derive(Debug)]
pub struct FoundObject {
    /// Its address.
    pub address: Address,
    /// What the node reports about it.
    pub info: ObjectInfo,
    /// The methods and types of its program.
    pub description: Description,
}

impl FoundObject {
    /// Returns the name of a method, or its id if the program no longer has it.
    pub(crate) fn method_name(&self, id: u32) -> String {
        self.description.method(id).map_or_else(|| id.to_string(), |found| found.name.clone())
    }
}

/// Builds the error for a wrong command line. The text is sanitised, because it may contain names
/// from an untrusted description.
pub fn usage(text: impl Into<String>) -> Failure {
    Failure::text(Exit::Usage, "usage", one_line(&text.into()))
}

impl Session {
    /// Asks the node which network it belongs to, and checks the answer against the pinned genesis.
    /// For a development network that has no name in the wallet, that check is put off until a
    /// command does more than read.
    pub fn open(remote: Remote, wallet_dir: Option<&Path>) -> Result<Session, Failure> {
        let info = remote.node_info()?;
        let hrp = Hrp::parse(&info.address_prefix);
        let hrp = hrp.ok_or_else(|| {
            Failure::text(Exit::Failed, "protocol", "the node has an unknown address prefix")
        })?;
        let session = Session {
            shard: ShardAddress::ROOT,
            remote,
            info,
            hrp,
            near: None,
            wallet_dir: wallet_dir.map(Path::to_owned),
            pinned: OnceLock::new(),
        };
        let is_development =
            NetworkKind::of_number(NetworkId(session.info.network)) == NetworkKind::Development;
        if session.remote.name().is_some() || !is_development {
            session.pinned()?;
        }
        let shard = convert::shard(&session.info.shard, session.info.level).map_err(|_| {
            Failure::text(Exit::Failed, "protocol", "the node names a shard that its network lacks")
        })?;
        Ok(Session { shard, ..session })
    }

    /// Makes the session work in the shard of `address`, and create objects in its family.
    pub fn near(self, address: Address) -> Session {
        Session { near: Some(address), ..self.at(&address) }
    }

    /// Returns a session that works in the shard of `object`.
    pub fn at(&self, object: &Address) -> Session {
        Session { shard: object.shard(self.info.level), ..self.clone() }
    }

    /// Moves the session to `shard`, if one is given. Fails if the network has no such shard.
    pub fn in_shard(self, shard: Option<ShardAddress>) -> Result<Session, Failure> {
        let Some(shard) = shard else { return Ok(self) };
        if shard.level() != self.shard.level() {
            let own = &self.info.shard;
            return Err(usage(format!("the network has no shard {shard}; the node's is {own}")));
        }
        Ok(Session { shard, ..self })
    }

    /// Moves the session to the first shard for which `is_wanted` holds, beginning with its own. It
    /// stays where it is if there is none.
    pub fn search(self, is_wanted: impl Fn(&Session) -> bool) -> Session {
        let others = ShardAddress::all(self.info.level).filter(|shard| *shard != self.shard);
        let shards = std::iter::once(self.shard).chain(others).take(SEARCHED_SHARDS_MAX);
        let found = shards.map(|shard| Session { shard, ..self.clone() }).find(is_wanted);
        found.unwrap_or(self)
    }

    /// Returns the flag that makes a suggested command work in this shard through any endpoint.
    pub(crate) fn shard_flag(&self) -> String {
        if self.info.level == 0 { String::new() } else { format!(" --shard {}", self.shard) }
    }

    /// Returns the network as the wallet has pinned it, after checking that the node has described
    /// it truthfully.
    ///
    /// The check prevents three attacks. By reporting another network's id, a node could obtain
    /// signatures that are valid there. By reporting a false level, which determines the number of
    /// shards, it could direct a payment for storage to the wrong registry. By reporting false
    /// prices, it could inflate that payment.
    pub fn pinned(&self) -> Result<&Network, Failure> {
        if let Some(network) = self.pinned.get() {
            return Ok(network);
        }
        // Load the endpoint's genesis, or pin it at first contact. `None` demands no particular
        // hash beyond the one that the wallet has for a named network.
        let network = contact(&wallet_dir(self.wallet_dir.clone())?, &self.remote, None)?;
        let genesis = network.genesis();
        let claimed = (NetworkId(self.info.network), self.hrp, self.info.level, self.prices());
        if claimed != (genesis.network, genesis.hrp(), genesis.level, genesis.limits.prices) {
            let text = format!(
                "{} misstates the number, prefix, shards or prices of the network with genesis \
                 {}; use another endpoint",
                self.remote.url()?,
                network.hash()
            );
            return Err(Failure::text(Exit::Failed, "protocol", text));
        }
        Ok(self.pinned.get_or_init(|| network))
    }

    /// Runs `read`, and repeats it after logging in if the node requires a login. Trying without a
    /// login first means that most reads need no passphrase.
    pub fn read_with_login<T>(
        &self,
        signer: &Signer,
        read: impl Fn(&Session) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        match read(self) {
            Err(failure) if failure.kind == ErrorKind::LoginRequired.word() => {
                self.pinned()?;
                self.remote.log_in(&signer.key(&self.keyring()?)?);
                read(self)
            }
            done => done,
        }
    }

    /// Formats an address with the network's prefix.
    pub fn format_address(&self, address: &Address) -> String {
        address.to_bech32(self.hrp)
    }

    fn keyring(&self) -> Result<Keyring, Failure> {
        Ok(Keyring {
            wallet_dir: wallet_dir(self.wallet_dir.clone())?,
            hrp: self.hrp,
            level: Some(self.info.level),
        })
    }

    /// Resolves what the user has typed: an address, or the name of a key.
    pub fn address(&self, text: &str) -> Result<Address, Failure> {
        self.parse(text).or_else(|failure| self.named_key(text).ok_or(failure))
    }

    /// Looks up a key by its name. `table` and `registry` never name a key, or `object fund table`
    /// could fund a key by mistake.
    fn named_key(&self, name: &str) -> Option<Address> {
        if matches!(name, "table" | "registry") {
            return None;
        }
        self.keyring().ok()?.address(&name.parse().ok()?).ok()
    }

    /// Encodes the arguments that the user has typed. The name of a key stands for its address.
    pub fn arguments(&self, method: &Method, given: &[String]) -> Result<Vec<u8>, String> {
        let named = &|name: &str| self.named_key(name);
        values::arguments(method, given, values::Addresses { hrp: self.hrp, named })
    }

    /// Parses an address of this network. The error does not repeat the text, which might be a
    /// secret pasted by mistake.
    pub fn parse(&self, text: &str) -> Result<Address, Failure> {
        let wanted = self.hrp.as_str();
        match Address::parse(text) {
            Ok((found, address)) if found == self.hrp => Ok(address),
            Ok((found, address)) => Err(usage(format!(
                "the address belongs to another network: its prefix is {} instead of {wanted}{}",
                found.as_str(),
                in_a_copy(&address, self.hrp)
            ))),
            Err(error) => {
                Err(usage(format!("{error}; give an address ({wanted}1…), `table` or `registry`")))
            }
        }
    }

    /// Returns the address of the registry of the session's shard. The address is computed locally,
    /// so that a node cannot substitute another object.
    pub fn registry(&self) -> Address {
        registry_of(self.shard)
    }

    /// Returns the address of the registry of the object's shard.
    pub fn registry_for(&self, object: &Address) -> Address {
        registry_of(object.shard(self.info.level))
    }

    /// Looks up an object by its address, or by one of the names `table` and `registry`.
    ///
    /// The description of a published program comes from the node unverified, which is good enough
    /// for reading. Before signing a call, use [`Session::verified`] instead.
    pub fn find(&self, name: &str) -> Result<FoundObject, Failure> {
        let address = match name {
            "table" => built_in(self.shard),
            "registry" => self.registry(),
            _ => self.address(name)?,
        };
        let query = ObjectQuery { object: AddressText(self.format_address(&address)) };
        let info =
            self.remote.call::<methods::GetObject>(&query).map_err(|failure| {
                match failure.kind.as_str() {
                    kind if kind == ErrorKind::UnknownObject.word() => {
                        let text = format!(
                            "the network has no object {name}. Its owner may have removed it, or \
                             the network was restarted without --state"
                        );
                        Failure::text(Exit::Failed, kind, text)
                    }
                    _ => failure,
                }
            })?;
        let description = built_in_description(address.shard(self.info.level), &address)
            .unwrap_or(&info.description);
        let unreadable = |text: String| Failure::text(Exit::Failed, "protocol", one_line(&text));
        let description = Description::read(description).map_err(unreadable)?;
        Ok(FoundObject { address, info, description })
    }

    /// Calls a getter with CBOR `arguments`, and returns the node's unverified answer as JSON. With
    /// `confirmed`, the node makes sure that the answer includes every change that any client has
    /// already seen.
    pub fn call_getter(
        &self,
        object: &FoundObject,
        method: &Method,
        arguments: Vec<u8>,
        confirmed: bool,
    ) -> Result<Value, Failure> {
        let params = ReadObject {
            object: AddressText(self.format_address(&object.address)),
            method: method.id,
            arguments: HexBytes(arguments),
            read: confirmed.then_some(ReadMode::Confirmed),
            after: None,
        };
        let found = self.remote.call::<methods::ReadObject>(&params)?;
        Ok(values::read(&method.returns, &found.answer.0, self.hrp))
    }

    /// Returns the network's prices, or `None` if storage and calls are free.
    pub fn prices(&self) -> Option<Prices> {
        self.info.limits.prices.as_ref().map(|prices| Prices {
            fee: Amount(prices.fee.0),
            unit_price: Amount(prices.unit_price.0),
            units_max: prices.units_max,
        })
    }

    /// Returns the network's prices, or fails if storage and calls are free.
    pub(crate) fn need_prices(&self) -> Result<Prices, Failure> {
        let text = "storage and calls are free on this network, so it has neither deposits nor gas";
        self.prices().ok_or_else(|| Failure::text(Exit::Failed, "no_prices", text))
    }

    /// Returns the money that buys `gas`, or fails if calls are free.
    pub fn price_of_gas(&self, gas: u64) -> Result<Amount, Failure> {
        self.need_prices()?.price_of_gas(gas).ok_or_else(|| usage("no amount buys so much gas"))
    }

    /// Builds a query about `holder`. For a key, it asks about the session's shard.
    fn holder_query(&self, holder: &Address) -> HolderQuery {
        HolderQuery {
            address: AddressText(self.format_address(holder)),
            shard: (!holder.is_object()).then(|| self.shard.into()),
        }
    }

    /// Fetches the gas of an object, or that of a key in the session's shard.
    pub fn gas(&self, holder: &Address) -> Result<GasInfo, Failure> {
        Ok(self.remote.call::<methods::GetResources>(&self.holder_query(holder))?.gas)
    }

    pub(crate) fn quota(&self, holder: &Address) -> Result<QuotaInfo, Failure> {
        Ok(self.remote.call::<methods::GetResources>(&self.holder_query(holder))?.storage)
    }

    /// Polls a quota until `is_wanted` holds. Returns `None` if it still does not after `timeout`.
    pub(crate) fn await_quota(
        &self,
        holder: &Address,
        timeout: Duration,
        is_wanted: impl Fn(&QuotaInfo) -> bool,
    ) -> Result<Option<QuotaInfo>, Failure> {
        let started = Instant::now();
        loop {
            let quota = Some(self.quota(holder)?).filter(&is_wanted);
            if quota.is_some() || started.elapsed() > timeout {
                return Ok(quota);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

/// Finds a method that users can call. The error lists the methods that there are.
pub fn method<'a>(description: &'a Description, name: &str) -> Result<&'a Method, Failure> {
    let callable = || description.methods.iter().filter(|method| method.is_listed());
    callable().find(|method| method.name == name).ok_or_else(|| {
        let names: Vec<&str> = callable().map(|method| method.name.as_str()).collect();
        let text = format!(
            "{} has no method {:?}; it has {}",
            description.name,
            unless_secret(name),
            names.join(", ")
        );
        Failure::text(Exit::Usage, ErrorKind::NoSuchMethod.word(), one_line(&text))
    })
}

/// Returns a hint to append to an error about an address that lacks this network's prefix,
/// `wanted`.
///
/// `dev --from` copies another network's accounts, whose addresses then get the development prefix.
/// So on a development network, the hint gives the same address with that prefix. On any other
/// network the hint is empty, because it would invite the user to pay on the wrong network.
fn in_a_copy(address: &Address, wanted: Hrp) -> String {
    let is_development = wanted == Hrp::Dev;
    if is_development {
        format!(". In a copy from `dev --from`, it is {}", address.to_bech32(wanted))
    } else {
        String::new()
    }
}
