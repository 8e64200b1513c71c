//! The wallet's interface to a node: a JSON-RPC client in the program, a script in tests.

use futures::future::BoxFuture;
use serde_json::{Value, json};
use smt_api::error::RpcError;
use smt_api::schema::{Account, GenesisReply, HandOvers, History, NodeInfo, Proof, SeqProof, Submitted, WaitFor};
use smt_base::output::one_line;
use smt_client::endpoint::Query;
use smt_client::send::Progress;
use smt_types::{PaymentId, ShardAddress, SignedPayment};
use std::time::Duration;

/// Why a call failed.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CallError {
    /// No answer. The call may or may not have had an effect.
    #[error("{0}")]
    Transport(String),
    /// The answer is malformed: this is no smt-node.
    #[error("{0}")]
    Protocol(String),
    /// The node belongs to another network than the one that was named.
    #[error("{0}")]
    OtherGenesis(String),
    /// The node's error.
    #[error(transparent)]
    Rpc(#[from] RpcError),
}

impl CallError {
    /// Whether the same call can succeed later.
    #[must_use]
    pub fn retryable(&self) -> bool {
        match self {
            CallError::Transport(_) => true,
            CallError::Protocol(_) | CallError::OtherGenesis(_) => false,
            CallError::Rpc(error) => error.retryable,
        }
    }

    /// Stable name of the error: the node's own kind, `unreachable`, `not_a_node` or `other_genesis`.
    #[must_use]
    pub fn kind(&self) -> &str {
        match self {
            CallError::Transport(_) => "unreachable",
            CallError::Protocol(_) => "not_a_node",
            CallError::OtherGenesis(_) => "other_genesis",
            CallError::Rpc(error) => error.details.get("kind").map_or(error.kind.word(), String::as_str),
        }
    }
}

/// A node that takes payments and queries. The wallet does not trust it where money is at stake: it verifies receipts
/// and everything that permits signing a payment again ([`smt_client::send`]), and never uses a seq twice. Every
/// call may fail with [`CallError`].
pub trait Endpoint: Sync {
    /// `smt_nodeInfo`.
    fn node_info(&self) -> Result<NodeInfo, CallError>;
    /// `smt_getGenesis`.
    fn genesis(&self) -> Result<GenesisReply, CallError>;
    /// `smt_getAccount`; `address` in bech32m.
    fn account(&self, address: &str) -> Result<Account, CallError>;
    /// `smt_getAccountHistory`: at most `limit` entries of the newest page, or of the page at cursor `before`.
    fn history(&self, address: &str, before: Option<String>, limit: u32) -> Result<History, CallError>;
    /// `smt_submitTransaction`.
    fn submit(&self, payment: &SignedPayment, wait: WaitFor, timeout: Duration) -> Result<Submitted, CallError>;
    /// `smt_getProof`; `address` in bech32m.
    fn proof(&self, address: &str) -> Result<Proof, CallError>;
    /// `smt_getSeqProof`.
    fn seq_proof(&self, id: PaymentId) -> Result<SeqProof, CallError>;
    /// `smt_getHandOvers`.
    fn hand_overs(&self, shard: ShardAddress) -> Result<HandOvers, CallError>;
    /// `smt_getReceipt`: the receipt's bytes, not yet verified.
    fn receipt(&self, id: PaymentId) -> Result<Vec<u8>, CallError>;
}

/// An endpoint as `smt-client` uses it. Its futures block, so run them with [`smt_client::blocking::block_on`].
pub struct Blocking<'a>(pub &'a dyn Endpoint);

impl Blocking<'_> {
    fn answer(&self, query: Query<'_>) -> Result<Value, CallError> {
        Ok(match query {
            Query::Account(address) => json!(self.0.account(&address.to_string())?),
            Query::Submit(signed, wait, timeout) => match self.0.submit(signed, wait_for(wait), timeout) {
                // A proxy may answer with a page of its own, and still have passed the payment on.
                Err(CallError::Protocol(text)) => return Err(CallError::Transport(text)),
                submitted => json!(submitted?),
            },
            Query::Receipt(id) => json!({ "receipt": hex::encode(self.0.receipt(id)?) }),
            Query::Proof(address) => json!(self.0.proof(&address.to_string())?),
            Query::SeqProof(id) => json!(self.0.seq_proof(id)?),
            Query::HandOvers(shard) => json!(self.0.hand_overs(shard)?),
        })
    }
}

impl smt_client::endpoint::Endpoint for Blocking<'_> {
    fn ask<'a>(&'a self, query: Query<'a>) -> BoxFuture<'a, smt_client::Result<Value>> {
        Box::pin(async move { Ok(self.answer(query)?) })
    }

    /// A command keeps its node, and tells the user at once what is wrong with it.
    fn fail_over(&self) -> bool {
        false
    }
}

impl From<CallError> for smt_client::Error {
    fn from(error: CallError) -> smt_client::Error {
        // Kind and message become part of a line that the command prints.
        let plain = smt_client::Error::new(&one_line(error.kind()), error.to_string());
        let plain = smt_client::Error { retryable: error.retryable(), ..plain };
        let CallError::Rpc(RpcError { message, stage, details, .. }) = error else { return plain };
        let message = one_line(&message);
        smt_client::Error { message, details, stage: stage.map(|stage| stage.word().to_owned()), ..plain }
    }
}

fn wait_for(stage: Progress) -> WaitFor {
    match stage {
        Progress::Received => WaitFor::Received,
        Progress::Certified => WaitFor::Certified,
        Progress::Final => WaitFor::Final,
        Progress::Snapshotted | Progress::Proven => WaitFor::Snapshotted,
        Progress::Credited => WaitFor::Credited,
    }
}
