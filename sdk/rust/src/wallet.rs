//! The `Wallet`, with which an application makes payments that happen at most once. It stores
//! nothing, because replicas remember each payment's request id.

mod sender;

use crate::connection::DEFAULT_TIMEOUT;
use crate::error::{field, hex_field};
use crate::request::check_id;
use crate::signer::Checked;
use crate::submit::compare;
use crate::{
    Address, Connection, Digest, Error, HistoryEntry, Network, Payment, RequestId, Result, Signer,
    Stage, Watch,
};
use futures::future::join_all;
use sender::{Request, Sender};
use serde_json::json;
use smt_types::payment::{Intent, check_form};
use smt_types::{Amount, Bounded, NetworkId, PaymentId, PublicKey, Seq};
use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;
use tokio::time::Instant;

/// How long a cancellation waits for the key's earlier payments, which may be stuck.
const CANCEL_QUEUE_MAX: Duration = Duration::from_secs(1);

/// One payment of [`Wallet::pay_many`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payout {
    /// The payee's address.
    pub payee: Address,
    /// The amount in base units, without the fee.
    pub amount: u64,
    /// The note to the payee. It may be empty.
    pub memo: Vec<u8>,
    /// The payment's request id.
    pub id: RequestId,
}

/// Makes the payments of one key.
///
/// Any number of tasks, processes and devices can pay at once. The payments of one key on one
/// connection take turns, so that they do not compete for seqs.
#[derive(Clone)]
pub struct Wallet {
    connection: Connection,
    signer: Checked,
}

impl Wallet {
    /// Creates the wallet of a key.
    pub fn new(connection: &Connection, signer: &dyn Signer) -> Wallet {
        let timeout = connection.timeout().unwrap_or(DEFAULT_TIMEOUT);
        Wallet { connection: connection.with_timeout(timeout), signer: Checked::new(signer) }
    }

    /// Returns a copy of this wallet whose functions give up after `timeout`, instead of after the
    /// connection's timeout.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Wallet {
        Wallet { connection: self.connection.with_timeout(timeout), ..self.clone() }
    }

    /// Returns the address of the wallet's account.
    pub async fn address(&self) -> Result<Address> {
        self.signer.address(self.connection.prefix().await?)
    }

    /// Returns the account's balance as the endpoint reports it, or 0 if the account does not exist
    /// yet.
    pub async fn balance(&self) -> Result<u64> {
        let (start, address) = (Instant::now(), self.address().await?);
        let (params, read) =
            (json!({ "address": address.to_string() }), |account| field(&account, "balance"));
        match self.connection.since(start).fetch("smt_getAccount", &params, read).await {
            Err(error) if error.is(&["unknown_account"]) => Ok(0),
            balance => balance,
        }
    }

    /// Returns the fee that each payment costs in addition to its amount.
    pub async fn fee(&self) -> Result<u64> {
        Ok(self.connection.network().await?.fee())
    }

    /// Returns the largest amount that the account can pay now, which is the balance minus the fee.
    pub async fn payable(&self) -> Result<u64> {
        Ok(self.balance().await?.saturating_sub(self.fee().await?))
    }

    /// Requests `amount` from the faucet of a development or test network.
    pub async fn faucet(&self, amount: u64) -> Result<()> {
        let (start, address) = (Instant::now(), self.address().await?);
        let params = json!({ "address": address.to_string(), "amount": amount.to_string() });
        self.connection.since(start).call("smt_faucet", &params).await.map(drop)
    }

    /// Pays the amount and the fee, and verifies the receipt. An id pays at most once, so repeat
    /// the call with the same id until it succeeds or its error is [final](Error::is_final).
    /// Without an id, each call is a new payment.
    ///
    /// The call returns once the payment has reached the stage `wait`. With `None`, that is
    /// [`Stage::Final`] if the payee is a key, and the verified [answer](Payment::answer) if it is
    /// an object.
    ///
    /// # Errors
    /// These are final: invalid terms, `cancelled`, `id_mismatch` if the id has paid other terms,
    /// and an object's [refusal](Error::refused), which returns the amount.
    ///
    /// After `paid`, the payment is final but has not reached `wait` in time. Any other error, such
    /// as `outcome_unknown`, `insufficient_funds` or `too_old`, settles nothing. The details have
    /// the `request_id`, and whether this call has `signed` an attempt.
    pub async fn pay(
        &self,
        payee: Address,
        amount: u64,
        memo: impl AsRef<[u8]>,
        id: impl Into<Option<RequestId>>,
        wait: impl Into<Option<Stage>>,
    ) -> Result<Payment> {
        let (start, id, wait) = (Instant::now(), id.into(), wait.into());
        let (network, key) = self.account().await.map_err(|error| error.of_request(id, false))?;
        let id = match id {
            Some(id) => id,
            None => self.connection.new_id(Address::new(network.prefix(), key.address())).await,
        };
        let terms = Payout { payee, amount, memo: memo.as_ref().to_vec(), id }.terms(&network, key);
        let terms = terms.map_err(|error| error.of_request(Some(id), false))?;
        self.send(&network, vec![terms], wait, start).await.remove(0)
    }

    /// Makes many payments, much faster than one [`pay`](Self::pay) after another, and returns a
    /// result for each, in order. It signs nothing unless the balance covers all unpaid payouts.
    /// The timeout begins again whenever a payout is paid.
    ///
    /// # Errors
    /// The call as a whole fails only before it has sent anything. If a payout is invalid or
    /// repeats an id, the error's details have its `index`.
    pub async fn pay_many(&self, payouts: &[Payout]) -> Result<Vec<Result<Payment>>> {
        let (start, (network, key)) = (Instant::now(), self.account().await?);
        let (mut all, mut ids) = (Vec::new(), BTreeSet::new());
        for (index, payout) in payouts.iter().enumerate() {
            let terms = match ids.insert(payout.id) {
                true => payout.terms(&network, key),
                false => Err(Error::proven("invalid_value", "an earlier payout has the same id")),
            };
            all.push(terms.map_err(|error| {
                let message = format!("payout {index}: {}", error.message);
                Error { message, ..error }.with("index", index).of_request(Some(payout.id), false)
            })?);
        }
        Ok(self.send(&network, all, None, start).await)
    }

    /// Uses up an id, so that it can never pay. This costs a fee. Returns the verified payment that
    /// has used the id, whose [`state`](Payment::state) tells whether the id had paid already.
    /// Repeat the call until it succeeds.
    pub async fn cancel(&self, id: RequestId) -> Result<Payment> {
        self.withdraw(id, smt_types::Payment::cancellation).await
    }

    /// Works like [`cancel`](Self::cancel), but also for an id that is `too_old`. The state
    /// `Revoked` proves only that the id will never pay again. Only the archive shows whether it
    /// has paid before.
    pub async fn revoke(&self, id: RequestId) -> Result<Payment> {
        self.withdraw(id, smt_types::Payment::revocation).await
    }

    /// Spends `amount` on gas for `holder`. If the holder is an object, it gets the gas in its own
    /// shard. If the holder is an account, it gets the gas in the shard of
    /// [`Connection::registry`]. The purchase is a payment to that shard's registry, and has the
    /// same errors as [`pay`](Self::pay). To repeat an account's purchase with its id, fix the
    /// shard with [`Connection::near`].
    pub async fn buy_gas(
        &self,
        holder: Address,
        amount: u64,
        id: impl Into<Option<RequestId>>,
    ) -> Result<Payment> {
        self.buy(holder, amount, " gas", id.into()).await
    }

    /// Buys as many units of storage as `amount` pays for, in the same way as
    /// [`buy_gas`](Self::buy_gas). The remainder is refunded.
    pub async fn buy_storage(
        &self,
        holder: Address,
        amount: u64,
        id: impl Into<Option<RequestId>>,
    ) -> Result<Payment> {
        self.buy(holder, amount, "", id.into()).await
    }

    /// Fetches and verifies the receipt of any payment. `id` is the payment's hash, in hex.
    pub async fn receipt(&self, id: &str) -> Result<Payment> {
        let id = Digest::from_hex(id)
            .ok_or_else(|| Error::new("invalid_value", "a payment's id has 64 hex digits"))?;
        let (start, network) = (Instant::now(), self.connection.network().await?);
        let params = json!({ "id": id.to_hex() });
        let read = |reply| network.receipt_of(PaymentId(id), &hex_field(&reply, "receipt")?);
        self.connection.since(start).fetch("smt_getReceipt", &params, read).await
    }

    /// Streams the history of the wallet's account. See [`Connection::history`].
    pub async fn history(&self) -> Result<Watch<HistoryEntry>> {
        Ok(self.connection.history(self.address().await?))
    }

    /// Streams the payments that the wallet's account receives. See [`Connection::incoming`].
    pub async fn incoming(&self, after: Option<&str>) -> Result<Watch<Payment>> {
        Ok(self.connection.incoming(self.address().await?, after))
    }

    /// Buys gas or storage for `holder` by paying a registry. The payment's memo tells the registry
    /// what to do. It is the holder's address without the prefix and the separator `1`, followed by
    /// `memo_suffix`, which is `" gas"` for gas and empty for storage.
    async fn buy(
        &self,
        holder: Address,
        amount: u64,
        memo_suffix: &str,
        id: Option<RequestId>,
    ) -> Result<Payment> {
        holder.within(self.connection.network().await?.prefix())?;
        // `near` makes `registry` below return the registry of the holder's shard.
        let connection = if holder.raw().is_object() {
            self.connection.near(holder)
        } else {
            self.connection.clone()
        };
        let memo =
            holder.to_string().rsplit('1').next().unwrap_or_default().to_owned() + memo_suffix;
        self.pay(connection.registry().await?, amount, memo, id, None).await
    }

    /// Sends the cancellation or revocation that `terms` builds.
    async fn withdraw(
        &self,
        id: RequestId,
        terms: fn(NetworkId, PublicKey, Seq, RequestId) -> smt_types::Payment,
    ) -> Result<Payment> {
        let (start, unsent) = (Instant::now(), |error: Error| error.of_request(Some(id), false));
        check_id(id).map_err(unsent)?;
        let (network, key) = self.account().await.map_err(unsent)?;
        let terms = terms(network.genesis().network, key, Seq(0), id);
        self.send(&network, vec![terms], Some(Stage::Final), start).await.remove(0)
    }

    /// Settles requests of this key, and then waits for the stage `wait`. The timeout counts from
    /// `start`.
    async fn send(
        &self,
        network: &Network,
        all: Vec<smt_types::Payment>,
        wait: Option<Stage>,
        start: Instant,
    ) -> Vec<Result<Payment>> {
        let Some(first) = all.first() else { return Vec::new() };
        let (connection, payer) =
            (&self.connection, Address::new(network.prefix(), first.payer.address()));
        let (queue, mut deadline) =
            (connection.queue(payer), connection.since(start).deadline(DEFAULT_TIMEOUT));
        if first.intent() != Intent::Pay {
            deadline = deadline.min(start + CANCEL_QUEUE_MAX);
        }
        // If the wait for the key's earlier payments times out, go on anyway. The queue only
        // prevents competition for seqs.
        let turn = connection.within(deadline, async { Ok(queue.lock().await) }).await;
        let mut requests: Vec<_> = all.into_iter().map(Request::new).collect();
        let sender = Sender::new(connection, network, &self.signer, payer, &mut requests);
        Box::pin(sender.settle_all(start)).await;
        drop(turn);

        let connection = &connection.since(if requests.len() > 1 { Instant::now() } else { start });
        let finish = |Request { terms, signed, result, .. }| async move {
            let wait = wait.unwrap_or(if terms.payee.is_object() {
                Stage::Credited
            } else {
                Stage::Final
            });
            let used = result.expect("the sender gives every request a result");
            let reached = match used.and_then(|used| compare(&terms, used)) {
                Ok(payment) => Box::pin(connection.reach(payment, wait)).await,
                failed => failed,
            };
            reached.map_err(|error| error.of_request(Some(terms.request), signed.is_some()))
        };
        join_all(requests.into_iter().map(finish)).await
    }

    async fn account(&self) -> Result<(Network, PublicKey)> {
        let network = self.connection.while_open(self.connection.network()).await?;
        Ok((network, self.signer.public()?))
    }
}

impl Payout {
    /// Returns the payment to sign, apart from its seq. Fails if no replica would ever accept it.
    fn terms(&self, network: &Network, payer: PublicKey) -> Result<smt_types::Payment> {
        let (payee, amount) = (self.payee.within(network.prefix())?, Amount(self.amount));
        check_id(self.id)?;
        check_form(&payer.address(), &payee, amount, &self.memo)?;
        let blank =
            smt_types::Payment::new(network.genesis().network, payer, Seq(0), payee, amount);
        Ok(smt_types::Payment {
            memo: Bounded::truncated(self.memo.clone()),
            request: self.id,
            ..blank
        })
    }
}

impl fmt::Debug for Wallet {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        to.debug_struct("Wallet")
            .field("public_key", &hex::encode(self.signer.unchecked().public_key()))
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Key, Prefix, new_id};

    /// A build without optimisation copies a future several times on the stack.
    #[test]
    fn futures_are_small_and_can_be_spawned() {
        fn size(future: impl Future + Send) -> usize {
            size_of_val(&future)
        }
        let wallet = Wallet::new(&Connection::new(["ws://localhost"]).unwrap(), &Key::make());
        let payee = Key::make().address(Prefix::Dev);
        for bytes in [
            size(wallet.pay(payee, 1, "", None, Stage::Final)),
            size(wallet.pay_many(&[])),
            size(wallet.cancel(new_id())),
        ] {
            assert!(bytes < 16 << 10, "{bytes} bytes");
        }
    }
}
