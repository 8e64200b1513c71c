//! A node reached over JSON-RPC.

use crate::endpoint::{Blocking, CallError, Endpoint};
use crate::names::{Named, NetworkName};
use crate::network::Network;
use smt_api::methods::{self, MethodDef};
use smt_api::schema::{
    Account, AccountHistory, ByAddress, ById, Empty, GenesisReply, HandOvers, HandOversQuery, History, NetworkKind,
    NodeInfo, ObjectProofQuery, Proof, Readiness, SeqProof, Stage, SubmitTransaction, Submitted, TIMEOUT_MS_MAX,
    WaitFor,
};
use smt_api::wire::{Hex32, HexBytes};
use smt_api::{Client, ClientError, client};
use smt_base::output::{Exit, Failure};
use smt_client::blocking::block_on;
use smt_types::{Address, Canonical, Digest, PaymentId, ShardAddress, SignedPayment, SnapshotHeader};
use std::sync::OnceLock;
use std::time::Duration;

/// A node reached over JSON-RPC. It is chosen at the first call and then kept, so a command sees one node's state.
#[derive(Clone, Debug)]
pub struct Remote {
    target: Target,
    client: OnceLock<Client>,
}

#[derive(Clone, Debug)]
enum Target {
    /// This URL, or the development network on this machine.
    Node(Option<String>),
    Network(NetworkName, Named),
}

impl Remote {
    /// The node at `url`, or else the development network on this machine.
    #[must_use]
    pub fn new(url: Option<String>) -> Remote {
        Remote { target: Target::Node(url.filter(|url| !url.is_empty())), client: OnceLock::new() }
    }

    /// A network's first endpoint that is ready, or else the first that answers. Endpoints with another genesis are never used.
    #[must_use]
    pub fn named(name: NetworkName, named: Named) -> Remote {
        Remote { target: Target::Network(name, named), client: OnceLock::new() }
    }

    /// The network's name, if it was chosen by one.
    #[must_use]
    pub fn name(&self) -> Option<&NetworkName> {
        if let Target::Network(name, _) = &self.target { Some(name) } else { None }
    }

    /// The genesis hash that this name stands for.
    #[must_use]
    pub fn genesis_hash(&self) -> Option<Digest> {
        if let Target::Network(_, named) = &self.target { Some(named.genesis_hash) } else { None }
    }

    /// Whether it is the development network on this machine.
    #[must_use]
    pub fn is_local(&self) -> bool {
        matches!(self.target, Target::Node(None))
    }

    /// The network's first endpoint that is wanted, or else the first that answers.
    ///
    /// # Errors
    /// [`CallError`] if none answers.
    pub fn preferring(&self, is_wanted: impl Fn(&NodeInfo) -> bool) -> Result<Remote, CallError> {
        Ok(Remote { target: self.target.clone(), client: self.target.choose(is_wanted)?.into() })
    }

    fn client(&self) -> Result<&Client, CallError> {
        if let Some(client) = self.client.get() {
            return Ok(client);
        }
        let client = self.target.choose(|info| info.readiness == Readiness::Ready)?;
        // If another thread was faster, its client serves as well.
        Ok(self.client.get_or_init(|| client))
    }

    /// The node's URL.
    ///
    /// # Errors
    /// [`CallError`] if no node was named and none runs here.
    pub fn url(&self) -> Result<&str, CallError> {
        self.client().map(Client::url)
    }

    /// Makes all further calls with a login of `key`.
    ///
    /// # Errors
    /// [`CallError`].
    pub fn log_in(&self, key: &smt_types::crypto::SecretKey, network: &Network) -> Result<(), CallError> {
        Ok(self.client()?.log_in(key, network.hash())?)
    }

    /// The stage of a payment.
    ///
    /// # Errors
    /// [`CallError`].
    pub fn stage(&self, id: PaymentId) -> Result<Stage, CallError> {
        self.call::<methods::GetTransaction>(&ById { id: id.into() }).map(|found| found.stage)
    }

    /// Calls any method.
    ///
    /// # Errors
    /// [`CallError`].
    pub fn call<M: MethodDef>(&self, params: &M::Params) -> Result<M::Reply, CallError> {
        Ok(self.client()?.call::<M>(params)?)
    }

    /// The value at `key` of an object's state, proven under the returned header, which the object's committee has signed.
    ///
    /// # Errors
    /// The node's error, or `proof_refused`.
    pub fn object_value(
        &self,
        network: &Network,
        object: &Address,
        key: &[u8],
    ) -> Result<(Option<Vec<u8>>, SnapshotHeader), Failure> {
        let query = ObjectProofQuery { object: network.show(object).into(), key: key.to_vec().into() };
        let reply = serde_json::json!(self.call::<methods::GetObjectProof>(&query)?);
        let proven = block_on(network.object_value(&Blocking(self), object, key, &reply));
        proven.map_err(|error| Failure::new(Exit::Failed, "proof_refused", &error))
    }
}

impl Target {
    fn choose(&self, is_wanted: impl Fn(&NodeInfo) -> bool) -> Result<Client, CallError> {
        let (name, Named { genesis_hash, endpoints }) = match self {
            Target::Node(url) => return url.as_deref().map_or_else(|| local(&client::DEFAULTS), Ok).map(Client::new),
            Target::Network(name, named) => (name, named),
        };
        let (mut answering, mut reasons, mut may_answer) = (None, Vec::new(), false);
        for url in endpoints {
            let client = Client::new(url);
            match client.call::<methods::GetNodeInfo>(&Empty {}) {
                Ok(info) if info.genesis_hash.0 != genesis_hash.0 => {
                    reasons.push(format!(
                        "{url} serves another network: its genesis is {} instead of {genesis_hash}",
                        info.genesis_hash
                    ));
                }
                Ok(info) if is_wanted(&info) => return Ok(client),
                Ok(_) => answering = answering.or(Some(client)),
                Err(error) => {
                    may_answer = true;
                    reasons.push(CallError::from(error).to_string());
                }
            }
        }
        let text = format!("cannot reach network {name}: {}", reasons.join("; "));
        answering.ok_or_else(|| match (reasons.is_empty(), may_answer) {
            (true, _) => {
                CallError::Protocol(format!("network {name} has no endpoint; name one with --network {name} --rpc URL"))
            }
            (false, true) => CallError::Transport(text),
            (false, false) => CallError::OtherGenesis(text),
        })
    }
}

/// What `local` stands for: of the nodes at `urls`, the last started one of a development network. A node that has joined another kind of
/// network may use the same ports, but that network is reached only by its name or its URL.
///
/// # Errors
/// [`CallError::Transport`] if there is none.
pub fn local<'a>(urls: &[&'a str]) -> Result<&'a str, CallError> {
    client::last_started(urls, |info| info.kind == NetworkKind::Development).ok_or_else(|| {
        CallError::Transport(format!(
            "no development network answers at {}; start one with `smt-node dev`, or choose another with --network NAME or --rpc URL",
            urls.join(" or ")
        ))
    })
}

impl From<ClientError> for CallError {
    fn from(error: ClientError) -> CallError {
        match error {
            ClientError::Rpc(error) => CallError::Rpc(error),
            ClientError::Transport { url, source } => CallError::Transport(format!("no answer from {url}: {source}")),
            other => CallError::Protocol(other.to_string()),
        }
    }
}

impl Endpoint for Remote {
    fn node_info(&self) -> Result<NodeInfo, CallError> {
        self.call::<methods::GetNodeInfo>(&Empty {})
    }

    fn genesis(&self) -> Result<GenesisReply, CallError> {
        Ok(self.client()?.genesis()?)
    }

    fn account(&self, address: &str) -> Result<Account, CallError> {
        self.call::<methods::GetAccount>(&ByAddress { address: address.into() })
    }

    fn history(&self, address: &str, before: Option<String>, limit: u32) -> Result<History, CallError> {
        self.call::<methods::GetAccountHistory>(&AccountHistory {
            address: address.into(),
            before,
            after: None,
            limit: Some(limit),
        })
    }

    fn submit(&self, payment: &SignedPayment, wait: WaitFor, timeout: Duration) -> Result<Submitted, CallError> {
        let timeout_ms = u32::try_from(timeout.as_millis()).unwrap_or(TIMEOUT_MS_MAX).clamp(1, TIMEOUT_MS_MAX);
        self.call::<methods::SubmitTransaction>(&SubmitTransaction {
            payment: HexBytes(payment.to_bytes()),
            wait: Some(wait),
            timeout_ms: Some(timeout_ms),
        })
    }

    fn proof(&self, address: &str) -> Result<Proof, CallError> {
        self.call::<methods::GetProof>(&ByAddress { address: address.into() })
    }

    fn seq_proof(&self, id: PaymentId) -> Result<SeqProof, CallError> {
        self.call::<methods::GetSeqProof>(&ById { id: id.into() })
    }

    fn hand_overs(&self, shard: ShardAddress) -> Result<HandOvers, CallError> {
        self.call::<methods::GetHandOvers>(&HandOversQuery { shard: shard.into() })
    }

    fn receipt(&self, id: PaymentId) -> Result<Vec<u8>, CallError> {
        self.call::<methods::GetReceipt>(&ById { id: Hex32(id.0.0) }).map(|reply| reply.receipt.0)
    }
}
