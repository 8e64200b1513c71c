//! Gives commands blocking RPC calls to a network.
//!
//! A command starts with the first endpoint that is ready, and fails over to the next if that one
//! fails, hangs or lags behind. A request tries each endpoint only once, so the user learns
//! promptly if none works.

use crate::IntoFailure as _;
use crate::names::{Named, NetworkName};
use crate::network::{Network, NetworkError};
use serde_json::{Value, json};
use smt_api::client::DEFAULTS;
use smt_api::error::ErrorKind;
use smt_api::methods::{self, MethodDef};
use smt_api::schema::{
    Account, ByAddress, ById, Empty, Faucet, NetworkKind, NodeInfo, ObjectProofQuery, Readiness,
    Submitted,
};
use smt_base::output::{Exit, Failure, say};
use smt_client::blocking::block_on;
use smt_client::{Connection, EndpointUrl, Error, Key, Payment};
use smt_types::crypto::SecretKey;
use smt_types::proof::{Fate, MAX_SEQ_PROOF_BYTES, SeqProof};
use smt_types::{Address, Canonical as _, Digest, Genesis, PaymentId, Slot, SnapshotHeader};
use std::path::Path;
use std::sync::OnceLock;
use std::time::Duration;

/// The endpoints of a network. The connection is made on the first call, so a command that works
/// offline needs no endpoint.
#[derive(Clone, Debug)]
pub struct Remote {
    name: Option<NetworkName>,
    genesis_hash: Option<Digest>,
    /// Unless the user gave a network name or a URL, this is unset until the development network on
    /// this machine is found.
    endpoints: OnceLock<Vec<EndpointUrl>>,
    connection: OnceLock<Connection>,
    user: OnceLock<Key>,
}

impl Remote {
    /// Targets the node at `url`, or the development network on this machine if there is no URL.
    #[must_use]
    pub fn new(url: Option<EndpointUrl>) -> Remote {
        let endpoints = url.map_or_else(OnceLock::new, |url| vec![url].into());
        Remote {
            name: None,
            genesis_hash: None,
            endpoints,
            connection: OnceLock::new(),
            user: OnceLock::new(),
        }
    }

    /// Targets a [`Named`] network. Endpoints with another genesis are never used.
    #[must_use]
    pub fn named(name: NetworkName, Named { genesis_hash, endpoints }: Named) -> Remote {
        Remote {
            name: Some(name),
            genesis_hash: Some(genesis_hash),
            endpoints: endpoints.into(),
            ..Remote::new(None)
        }
    }

    /// Returns the network's name, if it is a named network.
    #[must_use]
    pub fn name(&self) -> Option<&NetworkName> {
        self.name.as_ref()
    }

    /// Returns the expected genesis hash, if the network is a named one.
    #[must_use]
    pub fn genesis_hash(&self) -> Option<Digest> {
        self.genesis_hash
    }

    /// Returns whether no endpoint is known yet, so that the development network on this machine
    /// still has to be found.
    #[must_use]
    pub fn is_local(&self) -> bool {
        self.endpoints.get().is_none()
    }

    /// Returns a copy of this `Remote` with a new connection, which starts at the first endpoint
    /// that satisfies `is_wanted`, for example one that runs a faucet. If there is no such
    /// endpoint, the connection starts at the first endpoint that answers.
    ///
    /// Also returns the number of endpoints that did not answer, and so might have satisfied
    /// `is_wanted`. That number is 0 if a wanted endpoint was found.
    ///
    /// # Errors
    /// No endpoint answers.
    pub fn preferring(
        &self,
        is_wanted: impl Fn(&NodeInfo) -> bool,
    ) -> Result<(Remote, usize), Failure> {
        let (connection, unreachable) = self.connect(is_wanted).map_err(Error::into_failure)?;
        Ok((Remote { connection: connection.into(), ..self.clone() }, unreachable))
    }

    /// Returns the connection, and opens it on first use. After `log_in`, the returned connection
    /// logs in with the user's key.
    ///
    /// # Errors
    /// No endpoint answers.
    pub fn connection(&self) -> smt_client::Result<Connection> {
        let connection = match self.connection.get() {
            Some(connection) => connection,
            None => {
                let (connection, _) = self.connect(|info| info.readiness == Readiness::Ready)?;
                self.connection.get_or_init(|| connection)
            }
        };
        Ok(self.user.get().map_or_else(|| connection.clone(), |key| connection.with_login(key)))
    }

    /// Returns the URL of the endpoint in use.
    ///
    /// # Errors
    /// No endpoint answers.
    pub fn url(&self) -> Result<&EndpointUrl, Failure> {
        let endpoints = self.endpoints().map_err(Error::into_failure)?;
        let index = match self.name {
            Some(_) => block_on(self.connection().map_err(Error::into_failure)?.endpoint_index())
                .map_err(Error::into_failure)?,
            None => 0,
        };
        Ok(endpoints.get(index).expect("the connection was made with these endpoints"))
    }

    /// Returns the endpoint's network. If the wallet knows a network with the same network number,
    /// the genesis hashes must match. If the number is new, the wallet records the network's hash.
    /// From then on, the connection uses no endpoint of another network.
    ///
    /// `wanted` is the genesis hash that the user has from another source, if any.
    ///
    /// # Errors
    /// [`NetworkError`].
    pub fn network(
        &self,
        wallet_dir: &Path,
        wanted: Option<Digest>,
    ) -> Result<Network, NetworkError> {
        let info = self.request::<methods::GetNodeInfo>(&Empty {})?;
        if info.ended {
            say("warning: this network has ended for a restart, so its answers may be outdated. \
                 Get the new genesis hash from its operators, and pin it with `smt-node network \
                 add`");
        }
        let network = Network::contact(wallet_dir, &info, wanted, |hash| self.genesis(hash))?;
        self.connection()?.set_network((*network).clone())?;
        Ok(network)
    }

    /// Fetches the genesis with this hash.
    ///
    /// # Errors
    /// [`NetworkError::NoFile`], [`NetworkError::Hash`], or the error of the request.
    pub fn genesis(&self, hash: Digest) -> Result<Genesis, NetworkError> {
        // `claimed_network` verifies the genesis only against the hash that the endpoint itself
        // reports, so compare it with `hash` too.
        match block_on(self.connection()?.claimed_network()) {
            Ok(found) if found.hash() == hash => Ok(found.genesis().clone()),
            Ok(found) => Err(NetworkError::Hash { found: found.hash(), wanted: hash.to_string() }),
            Err(error) if error.is(&["no_genesis"]) => Err(NetworkError::NoFile),
            Err(error) if error.is(&["wrong_network"]) && !error.retryable => {
                Err(smt_client::Error::new("other_genesis", error.message).into())
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Logs in with `key` whenever an endpoint asks for a login. If a key is already set, this call
    /// has no effect.
    pub fn log_in(&self, key: &SecretKey) {
        self.user.get_or_init(|| key.clone().into());
    }

    /// Calls the RPC method `M`, trying one endpoint after another. The method must be safe to
    /// retry, which is true of all methods except the faucet's.
    ///
    /// # Errors
    /// The last endpoint's error.
    pub fn call<M: MethodDef>(&self, params: &M::Params) -> Result<M::Reply, Failure> {
        self.request::<M>(params).map_err(Error::into_failure)
    }

    /// Asks the faucet for money, and returns its reply. It makes a single attempt, because a
    /// second one could be paid too.
    ///
    /// # Errors
    /// The endpoint's error.
    pub fn call_faucet(&self, request: &Faucet) -> Result<Submitted, Failure> {
        let connection = self.connection().map_err(Error::into_failure)?;
        let reply = block_on(connection.call_once(methods::CallFaucet::NAME, &json!(request)))
            .map_err(Error::into_failure)?;
        let malformed =
            |_| Failure::text(Exit::Failed, "not_a_node", "the faucet's reply is malformed");
        serde_json::from_value(reply).map_err(malformed)
    }

    /// Fetches what the endpoint in use reports about itself.
    ///
    /// # Errors
    /// As [`Remote::call`].
    pub fn node_info(&self) -> Result<NodeInfo, Failure> {
        self.call::<methods::GetNodeInfo>(&Empty {})
    }

    /// Fetches an account's state, without verifying it.
    ///
    /// # Errors
    /// As [`Remote::call`].
    pub fn account(&self, address: &str) -> Result<Account, Failure> {
        self.call::<methods::GetAccount>(&ByAddress { address: address.into() })
    }

    /// Fetches an account's spendable balance, without verifying it. An unknown account has 0.
    ///
    /// # Errors
    /// As for [`Remote::account`].
    pub fn balance(&self, address: &str) -> Result<u64, Failure> {
        match self.account(address) {
            Err(failure) if failure.kind == ErrorKind::UnknownAccount.word() => Ok(0),
            account => Ok(account?.balance.0),
        }
    }

    /// Fetches the value at `key` of an object's state, and verifies its proof. Returns the value,
    /// or `None` if the key is absent, and the certified header of the object's shard against which
    /// the proof was verified.
    ///
    /// # Errors
    /// The node's error, or `proof_refused`.
    pub fn object_value(
        &self,
        network: &Network,
        object: &Address,
        key: &[u8],
    ) -> Result<(Option<Vec<u8>>, SnapshotHeader), Failure> {
        let query =
            ObjectProofQuery { object: network.show(object).into(), key: key.to_vec().into() };
        let reply = json!(self.call::<methods::GetObjectProof>(&query)?);
        // Verifying may take further requests, for hand-overs.
        let connection = self.connection().map_err(Error::into_failure)?;
        let proven = block_on(network.object_value(&connection, object, key, &reply));
        proven.map_err(|error| refused(&error))
    }

    /// Fetches and verifies what has settled `slot`: a payment, or nothing. A node finds the slot
    /// by the hash of a payment at it, `known`.
    ///
    /// # Errors
    /// The node's error, or `proof_refused`.
    pub fn fate(&self, network: &Network, slot: &Slot, known: PaymentId) -> Result<Fate, Failure> {
        let reply = self.call::<methods::GetSeqProof>(&ById { id: known.into() })?;
        let connection = self.connection().map_err(Error::into_failure)?;
        let header = block_on(network.verify_header(&connection, &slot.payer, &json!(reply)));
        let proof = SeqProof::from_bytes(&reply.proof.0, MAX_SEQ_PROOF_BYTES);
        let (header, proof) =
            (header.map_err(|error| refused(&error))?, proof.map_err(|error| refused(&error))?);
        proof.verify(&header, slot).map_err(|error| refused(&error))
    }

    /// Waits for the reply of `object` to the payment `id`, which may be from any payer, and
    /// verifies the reply's receipt.
    ///
    /// # Errors
    /// The last endpoint's error.
    pub fn reply(
        &self,
        network: &Network,
        id: PaymentId,
        object: Address,
        timeout: Duration,
    ) -> Result<Payment, Failure> {
        let connection = self.connection().map_err(Error::into_failure)?.with_timeout(timeout);
        let object = smt_client::Address::new(network.hrp(), object);
        block_on(connection.reply(id, object)).map_err(Error::into_failure)
    }

    fn request<M: MethodDef>(&self, params: &M::Params) -> smt_client::Result<M::Reply> {
        block_on(self.connection()?.call_each(M::NAME, &json!(params)))
    }

    /// If the user gave no URL, this looks for a development network at the default local URLs.
    fn endpoints(&self) -> smt_client::Result<&[EndpointUrl]> {
        if let Some(endpoints) = self.endpoints.get() {
            return Ok(endpoints);
        }
        let url = local(&DEFAULTS.map(EndpointUrl::from))?;
        Ok(self.endpoints.get_or_init(|| vec![url]))
    }

    /// Opens a connection as [`Remote::preferring`] describes.
    fn connect(
        &self,
        is_wanted: impl Fn(&NodeInfo) -> bool,
    ) -> smt_client::Result<(Connection, usize)> {
        let endpoints = self.endpoints()?;
        if let Some(name) = self.name.as_ref().filter(|_| endpoints.is_empty()) {
            let text =
                format!("network {name} has no endpoint; name one with --network {name} --rpc URL");
            return Err(Error::new("not_a_node", text));
        }
        let mut builder = Connection::builder(endpoints.iter().map(EndpointUrl::expose_secret));
        if let Some(hash) = self.genesis_hash {
            builder = builder.genesis(hash);
        }
        let connection = builder.build()?;
        let is_wanted =
            |info: &Value| serde_json::from_value(info.clone()).is_ok_and(|info| is_wanted(&info));
        block_on(connection.prefer(is_wanted)).map(|unreachable| (connection.clone(), unreachable))
    }
}

fn refused(error: &dyn std::error::Error) -> Failure {
    Failure::new(Exit::Failed, "proof_refused", error)
}

/// Resolves the network name `local`: the development network of the node at `urls` that started
/// last. Returns the first URL that serves this network, so that a follower does not hide the
/// endpoint of `smt-node dev`, which has the faucet.
///
/// Nodes of other kinds of network are skipped, even if they use the same ports. The user must
/// choose such a network explicitly, by its name or its URL.
///
/// # Errors
/// `unreachable` if there is none.
pub fn local(urls: &[EndpointUrl]) -> smt_client::Result<EndpointUrl> {
    let nodes: Vec<_> = urls
        .iter()
        .filter_map(|url| Some((url, Remote::new(Some(url.clone())).node_info().ok()?)))
        .filter(|(_, info)| info.kind == NetworkKind::Development)
        .collect();
    let last_started = nodes.iter().map(|(_, info)| info).min_by_key(|info| info.uptime_ms);
    let first = last_started
        .and_then(|last| nodes.iter().find(|(_, info)| info.genesis_hash == last.genesis_hash));
    first.map(|&(url, _)| url.clone()).ok_or_else(|| {
        let text = format!(
            "no development network answers at {}; start one with `smt-node dev`, or choose \
             another with --network NAME or --rpc URL",
            Vec::from_iter(urls.iter().map(EndpointUrl::as_str)).join(" or ")
        );
        Error { retryable: true, ..Error::new("unreachable", text) }
    })
}
