//! A node, and the objects that it shows.

use super::values;
use crate::wallet::choice::Choice;
use crate::wallet::commands::contact;
use serde_json::Value;
use smt_api::error::ErrorKind;
use smt_api::methods;
use smt_api::schema::{Empty, NodeInfo, ObjectInfo, ObjectQuery, ReadMode, ReadObject};
use smt_api::wire::{AddressText, HexBytes};
use smt_base::output::{Exit, Failure};
use smt_ledger::objects::{Description, Method};
use smt_types::address::Hrp;
use smt_types::{Address, NetworkId, NetworkKind};
use smt_wallet::endpoint::CallError;
use smt_wallet::network::Network;
use smt_wallet::remote::Remote;
use std::path::Path;

/// The node of a network.
#[derive(Debug)]
pub(super) struct Session {
    pub(super) remote: Remote,
    pub(super) info: NodeInfo,
    pub(super) hrp: Hrp,
}

/// An object and what it offers.
#[derive(Debug)]
pub(super) struct Known {
    pub(super) address: Address,
    pub(super) info: ObjectInfo,
    pub(super) description: Description,
}

pub(super) fn usage(text: impl Into<String>) -> Failure {
    Failure::text(Exit::Usage, "usage", text)
}

/// A failed call. A program's refusal has the program's own word.
pub(super) fn failed(error: CallError) -> Failure {
    let refusal = match &error {
        CallError::Rpc(error) => error.details.get("refusal").map(|word| (word.clone(), error.message.clone())),
        _ => None,
    };
    refusal.map_or_else(|| error.into(), |(word, text)| Failure::text(Exit::Failed, &word, text))
}

impl Session {
    /// Asks the node which network it belongs to. Its word counts only for a development network that has no name in the wallet.
    pub(super) fn open(remote: Remote, choice: &Choice) -> Result<Session, Failure> {
        let info = remote.call::<methods::GetNodeInfo>(&Empty {})?;
        let hrp = Hrp::parse(&info.address_prefix);
        let hrp =
            hrp.ok_or_else(|| Failure::text(Exit::Failed, "protocol", "the node has an unknown address prefix"))?;
        let session = Session { remote, info, hrp };
        let is_development = NetworkKind::of_number(NetworkId(session.info.network)) == NetworkKind::Development;
        if session.remote.name().is_some() || !is_development {
            session.pinned(&choice.dir()?)?;
        }
        if session.info.registry.is_none() {
            return Err(Failure::text(Exit::Failed, ErrorKind::NoObjects.word(), "this network has no shared objects"));
        }
        Ok(session)
    }

    /// The node's network as the wallet has pinned it, unless the node has misstated it. With another network's number, it would get
    /// signatures that are valid there. With another level or other prices, it would misdirect or inflate deposits.
    pub(super) fn pinned(&self, wallet_dir: &Path) -> Result<Network, Failure> {
        let network = contact(wallet_dir, &self.remote, None)?;
        let genesis = network.genesis();
        let claimed = (NetworkId(self.info.network), self.hrp, self.info.level, self.prices());
        if claimed != (genesis.network, genesis.hrp(), genesis.level, genesis.limits.prices) {
            let text = format!(
                "{} misstates the number, prefix, shards or prices of the network with genesis {}; use another endpoint",
                self.remote.url()?,
                network.hash()
            );
            return Err(Failure::text(Exit::Failed, "protocol", text));
        }
        Ok(network)
    }

    pub(super) fn show(&self, address: &Address) -> String {
        address.to_bech32(self.hrp)
    }

    pub(super) fn parse(&self, text: &str) -> Result<Address, Failure> {
        let unknown = |_| usage(format!("{text:?} is no object: give an address (smtdev1…), `table` or `registry`"));
        let parsed = Address::parse(text).map_err(unknown);
        let (found, address) = parsed?;
        if found == self.hrp { Ok(address) } else { Err(usage(format!("{text} belongs to another network"))) }
    }

    /// The registry of the node's shard.
    pub(super) fn registry(&self) -> Result<Address, Failure> {
        self.parse(self.info.registry.as_ref().map_or("", |registry| &registry.0))
    }

    /// An object by its address, or by the names `table` and `registry`.
    pub(super) fn find(&self, name: &str) -> Result<Known, Failure> {
        let built_in = match name {
            "table" => &self.info.object,
            "registry" => &self.info.registry,
            _ => &None,
        };
        let address = self.parse(built_in.as_ref().map_or(name, |text| &text.0))?;
        let query = ObjectQuery { object: AddressText(self.show(&address)) };
        let info = self.remote.call::<methods::GetObject>(&query).map_err(|error| match error.kind() {
            kind if kind == ErrorKind::UnknownObject.word() => {
                let text = format!(
                    "the network has no object {name}. Its owner may have removed it, or the network was restarted without --state"
                );
                Failure::text(Exit::Failed, kind, text)
            }
            _ => error.into(),
        })?;
        let unreadable = |text| Failure::text(Exit::Failed, "protocol", text);
        let description = Description::read(&info.description).map_err(unreadable)?;
        Ok(Known { address, info, description })
    }

    /// Calls a method that only reads.
    pub(super) fn ask(
        &self,
        object: &Known,
        method: &Method,
        arguments: Vec<u8>,
        confirmed: bool,
    ) -> Result<Value, Failure> {
        let params = ReadObject {
            object: AddressText(self.show(&object.address)),
            method: method.id,
            arguments: HexBytes(arguments),
            read: confirmed.then_some(ReadMode::Confirmed),
            after: None,
        };
        let found = self.remote.call::<methods::ReadObject>(&params).map_err(failed)?;
        Ok(values::read(&method.returns, &found.answer.0, self.hrp))
    }
}

/// A method by its name.
pub(super) fn method<'a>(description: &'a Description, name: &str) -> Result<&'a Method, Failure> {
    let callable = || description.methods.iter().filter(|method| method.is_callable());
    callable().find(|method| method.name == name).ok_or_else(|| {
        let names: Vec<&str> = callable().map(|method| method.name.as_str()).collect();
        let text = format!("{} has no method {name:?}; it has {}", description.name, names.join(", "));
        Failure::text(Exit::Usage, ErrorKind::NoSuchMethod.word(), text)
    })
}
