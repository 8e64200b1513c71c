//! Serves `smt_faucet`.
//!
//! See [`crate::faucet`] for the rules.

use super::{AccountState, Faucet, Purse};
use crate::context::{self, after};
use crate::forwarder::{Forwarder, Request};
use crate::node::Node;
use crate::payments::{Payments, only};
use smt_api::convert::address_text;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{CallFaucet, GetNodeInfo, MethodDef as _};
use smt_api::schema::{self, Submitted, WaitFor};
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::Ledger as _;
use smt_types::message::NodeId;
use smt_types::{Amount, Canonical as _, PaymentId, ReplicaIndex, ShardAddress};
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::block_in_place;

const RESUBMIT_INTERVAL: Duration = Duration::from_secs(2);

const RETRY_PAUSE: Duration = Duration::from_millis(500);

pub(crate) struct FaucetService {
    pub(crate) node: Node,
    pub(crate) forwarder: Arc<Forwarder>,
    pub(crate) payments: Arc<Payments>,
    pub(crate) faucet: Faucet,
}

impl FaucetService {
    pub(crate) fn info(&self) -> (Option<schema::FaucetInfo>, Option<String>) {
        let purse = match &self.faucet {
            Faucet::None { url } => return (None, url.clone()),
            Faucet::Paying(purse) => purse,
        };
        let info = schema::FaucetInfo {
            address: address_text(&purse.address(), self.node.view.hrp()),
            amount_default: Decimal(purse.allowance.amount),
            amount_max: Decimal(purse.allowance.client_daily),
        };
        (Some(info), None)
    }

    /// Serves `smt_faucet` for a client of this node. On a development network, a replica of the
    /// payee's shard pays, so that the money can be spent at once.
    pub(crate) async fn call(&self, params: schema::Faucet) -> Result<Submitted, RpcError> {
        let is_development = self.purse()?.is_development();
        match self.node.home(&params.address)? {
            shard if is_development && !self.node.is_in(shard) => {
                self.forward(shard, &params).await
            }
            _ => self.faucet(params).await,
        }
    }

    /// Forwards the call to exactly one replica of `shard`. Sending it to several would pay several
    /// times, because each replica has its own faucet account. So a harmless query first finds a
    /// replica that responds.
    async fn forward(
        &self,
        shard: ShardAddress,
        params: &schema::Faucet,
    ) -> Result<Submitted, RpcError> {
        let replica = ReplicaIndex(
            self.forwarder.forward::<GetNodeInfo>(shard, &schema::Empty {}).await?.replica,
        );
        let request = Request::waiting(CallFaucet::NAME, params);
        match self.forwarder.ask_patiently::<Submitted>(NodeId { shard, replica }, &request).await {
            // If a replica could have acted on the call, a retry could pay twice.
            Err(error) if error.retryable && request.recipients() > 0 => {
                let text = format!(
                    "the faucet may have paid, so look at the balance before you ask again: {}",
                    error.message
                );
                Err(RpcError::new(ErrorKind::Timeout, text).retryable(false))
            }
            paid => paid.inspect(|paid| self.forwarder.homes.remember(&paid.id.0, shard)),
        }
    }

    /// Pays from this node's own faucet. Signs one payment, and submits it until it has reached the
    /// stage that the client waits for, such as final, or until the request's deadline.
    pub(crate) async fn faucet(&self, params: schema::Faucet) -> Result<Submitted, RpcError> {
        let (purse, payee) = (self.purse()?, self.node.address(&params.address)?);
        let amount = Amount(params.amount.map_or(purse.allowance.amount, |amount| amount.0));
        let (client, wait) = match context::payer().client() {
            _ if purse.is_development() => (Ipv4Addr::LOCALHOST.into(), params.wait_for()),
            Some(client) => (client.ip, params.wait.unwrap_or(WaitFor::Credited)),
            // The call was forwarded, so the client's IP address is unknown and cannot be limited.
            None => return Err(no_faucet(None)),
        };
        let state = self.account(purse).await?;
        let signed =
            block_in_place(|| purse.sign(&self.node.view.genesis, state, client, payee, amount))?;
        // The faucet is the payer, so retrying this payment is its job, not the caller's.
        loop {
            match only(self.payments.submit_all(&[HexBytes(signed.to_bytes())], wait).await) {
                Err(error) if error.retryable && after(RETRY_PAUSE) < context::deadline() => {
                    tokio::time::sleep(RETRY_PAUSE).await
                }
                outcome => {
                    return outcome.map_err(|error| after_signing(signed.payment.id(), error));
                }
            }
        }
    }

    /// Resubmits signed payments until their seqs are used, even if their clients are gone or the
    /// node has restarted.
    pub(crate) async fn resubmit(self: Arc<Self>) {
        let Ok(purse) = self.purse() else { return };
        loop {
            tokio::time::sleep(RESUBMIT_INTERVAL).await;
            let Ok(state) = self.account(purse).await else { continue };
            let pending = block_in_place(|| purse.pending(state.next_seq));
            // A payment stays pending until a cut has used its seq, so the answers do not matter.
            drop(self.payments.submit_all(&pending, WaitFor::Received).await);
        }
    }

    /// Returns the balance and the daily limit of a limited faucet, for the metrics.
    pub(crate) async fn funds(&self) -> Option<(u64, u64)> {
        let purse = self.purse().ok().filter(|purse| !purse.is_development())?;
        let state =
            tokio::time::timeout(Duration::from_secs(1), self.account(purse)).await.ok()?.ok()?;
        Some((state.balance.0, purse.allowance.daily))
    }

    fn purse(&self) -> Result<&Purse, RpcError> {
        match &self.faucet {
            Faucet::None { url } => Err(no_faucet(url.as_deref())),
            Faucet::Paying(purse) => Ok(purse),
        }
    }

    /// Reads the faucet's account. A development faucet uses the current state. A limited faucet
    /// uses the newest cut, and fails if that cut is stale.
    async fn account(&self, purse: &Purse) -> Result<AccountState, RpcError> {
        let (address, is_live) = (purse.address(), purse.is_development());
        if !is_live {
            self.node.check_fresh()?;
        }
        let account = self.node.ask(move |replica, _| match is_live {
            true => replica
                .ledger()
                .account(&address)
                .map(|account| (account.balance, account.next_seq)),
            false => replica
                .ledger()
                .cut_account(&address)
                .map(|account| (account.balance, account.next_seq)),
        });
        let (balance, next_seq) = account.await?.unwrap_or_default();
        Ok(AccountState { balance, next_seq, time_us: self.node.handle.pulse().cut_us })
    }
}

/// Makes an error after signing permanent, because sending the same request again would ask for a
/// second payment.
fn after_signing(id: PaymentId, error: RpcError) -> RpcError {
    if !error.retryable {
        return RpcError {
            message: format!("the faucet's payment {id} was refused: {}", error.message),
            ..error
        };
    }
    let text = format!(
        "the faucet's payment {id} has not arrived yet ({}); it continues, so do not ask again",
        error.kind
    );
    RpcError {
        stage: error.stage,
        ..RpcError::new(ErrorKind::Timeout, text).with("id", id).retryable(false)
    }
}

fn no_faucet(url: Option<&str>) -> RpcError {
    let elsewhere =
        url.map(|url| format!("; the network's faucet is at {url}")).unwrap_or_default();
    RpcError::new(ErrorKind::NotAvailable, format!("this node has no faucet{elsewhere}"))
}
