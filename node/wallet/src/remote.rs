//! A node reached over JSON-RPC.

use crate::endpoint::{CallError, Endpoint};
use smt_api::methods::{self, MethodDef};
use smt_api::schema::{
    Account, AccountHistory, ByAddress, ById, Empty, GenesisReply, HandOvers, HandOversQuery, History, NodeInfo, Proof,
    SeqProof, Stage, SubmitTransaction, Submitted, TIMEOUT_MS_MAX, WaitFor,
};
use smt_api::wire::{Hex32, HexBytes};
use smt_api::{Client, ClientError, client};
use smt_types::{Canonical, PaymentId, ShardAddress, SignedPayment};
use std::sync::OnceLock;
use std::time::Duration;

/// A node reached over JSON-RPC.
#[derive(Clone, Debug)]
pub struct Remote {
    url: Option<String>,
    client: OnceLock<Client>,
}

impl Remote {
    /// The node at `url`, or the one last started on this machine. Connects at the first call.
    #[must_use]
    pub fn new(url: Option<String>) -> Remote {
        Remote { url, client: OnceLock::new() }
    }

    fn client(&self) -> Result<&Client, CallError> {
        if self.client.get().is_none() {
            let url = client::find(self.url.as_deref()).map_err(|none| CallError::Transport(none.to_string()))?;
            // If another thread was faster, its client serves as well.
            drop(self.client.set(Client::new(url)));
        }
        self.client.get().ok_or_else(|| CallError::Transport(client::NoNode.to_string()))
    }

    /// The node's URL.
    ///
    /// # Errors
    /// [`CallError`] if no node was named and none runs here.
    pub fn url(&self) -> Result<&str, CallError> {
        self.client().map(Client::url)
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
        self.client()?.call::<M>(params).map_err(|error| match error {
            ClientError::Rpc(error) => CallError::Rpc(error),
            ClientError::Transport { url, source } => CallError::Transport(format!("no answer from {url}: {source}")),
            other => CallError::Protocol(other.to_string()),
        })
    }
}

impl Endpoint for Remote {
    fn node_info(&self) -> Result<NodeInfo, CallError> {
        self.call::<methods::GetNodeInfo>(&Empty {})
    }

    fn genesis(&self) -> Result<GenesisReply, CallError> {
        self.call::<methods::GetGenesis>(&Empty {})
    }

    fn account(&self, address: &str) -> Result<Account, CallError> {
        self.call::<methods::GetAccount>(&ByAddress { address: address.into() })
    }

    fn history(&self, address: &str, before: Option<String>, limit: u32) -> Result<History, CallError> {
        self.call::<methods::GetAccountHistory>(&AccountHistory { address: address.into(), before, limit: Some(limit) })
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
