//! The `Wallet`, with which an application makes payments that happen at most once. It wraps the
//! `Sender` in [`send`](crate::send), which chooses seqs, signs and retries, and it converts the
//! sender's results into the library's public types.
//!
//! Each payment is stored in a *journal* before it is sent. It stays *open* there until a caller
//! has received its outcome, and is then *closed*. Repeating an interrupted call resumes the open
//! payment instead of paying again.
//!
//! `Connection::since(start)` returns a handle whose timeout is reduced by the time since `start`,
//! so that several steps share one timeout. `Address::within` returns an address's bytes, and fails
//! if the address has another network's prefix.

mod payouts;
mod relay;

pub use payouts::Payout;

use crate::connection::DEFAULT_TIMEOUT;
use crate::endpoint::Query;
use crate::error::{bad_reply, field, hex_field};
use crate::journal::folder::{Pin, default_folder};
use crate::journal::{Entry, Journal, JournalError};
use crate::send::{
    IDEMPOTENCY_PERIOD, Patience, Progress, Request, SendError, Sender, Sent, await_reply,
};
use crate::signer::Checked;
use crate::store::Store;
use crate::{
    Address, Connection, Digest, Error, HistoryEntry, Network, Payment, Result, Signer, Watch,
};
use relay::WalletEndpoint;
use serde::{Deserialize, Serialize};
use serde_json::json;
use smt_types::{Amount, PaymentId, Seq};
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::time::Instant;

/// How far a payment must get before the wallet returns. If the payee is an object, both
/// `Snapshotted` and `Credited` wait for the object's verified answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Stage {
    /// The payment is irrevocably paid, as a receipt proves. An object can still refuse it, and
    /// then returns the amount.
    Final,
    /// A cut of the payer's shard includes the payment, according to the endpoint.
    Snapshotted,
    /// The payee can spend the money, according to the endpoint.
    Credited,
}

/// A signed payment whose outcome no caller has received.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OpenPayment {
    /// The payment's id, in hex.
    pub id: String,
    /// The payment's sequence number among the payer's payments.
    pub seq: u64,
    /// The payee's address.
    pub payee: Address,
    /// The amount in base units, without the fee.
    pub amount: u64,
    /// The note to the payee.
    pub memo: Vec<u8>,
    /// The idempotency key under which the payment was signed.
    pub idempotency_key: Option<String>,
}

/// Makes the payments of one key, and records each in a journal before it is sent.
///
/// Any number of tasks and processes can pay at once, provided that all wallets of a key use the
/// same folder. Clones share their journal.
#[derive(Clone)]
pub struct Wallet {
    connection: Connection,
    signer: Arc<dyn Signer>,
    /// The wallet's folder, or `None` for the default one.
    folder: Option<PathBuf>,
    /// The network's directory within the folder, which is resolved on first use.
    store: Arc<OnceLock<Store>>,
    /// How far back to search for a payment that another device has made with an idempotency key.
    idempotency_period: Duration,
}

impl Wallet {
    /// Creates a wallet that keeps its journal in `folder`. With `None`, it uses the connection's
    /// [journal](crate::Builder::journal), or else the [default folder](default_folder), which it
    /// shares with `smt-node wallet`.
    pub fn new(connection: &Connection, signer: &dyn Signer, folder: Option<&Path>) -> Wallet {
        let folder = folder.or(connection.journal());
        let (connection, signer) = (connection.clone(), signer.clone_signer());
        let (folder, idempotency_period) = (folder.map(Path::to_owned), IDEMPOTENCY_PERIOD);
        Wallet { connection, signer, folder, store: Arc::default(), idempotency_period }
    }

    /// Creates a wallet whose journal is in memory, so that its open payments and idempotency keys
    /// are lost when the last clone is dropped. Use it for tests and for keys that are used once.
    pub fn in_memory(connection: &Connection, signer: &dyn Signer) -> Wallet {
        Wallet {
            store: Arc::new(Store::in_memory().into()),
            ..Wallet::new(connection, signer, None)
        }
    }

    /// Returns a copy of this wallet whose functions give up after `timeout`, instead of after the
    /// connection's timeout.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Wallet {
        Wallet { connection: self.connection.with_timeout(timeout), ..self.clone() }
    }

    /// Returns a copy of this wallet whose [`pay_once`](Self::pay_once) searches back over
    /// `idempotency_period` instead of 24 hours. Zero turns the search off.
    #[must_use]
    pub fn with_idempotency_period(&self, idempotency_period: Duration) -> Wallet {
        Wallet { idempotency_period, ..self.clone() }
    }

    /// Returns the address of the wallet's account.
    pub async fn address(&self) -> Result<Address> {
        Checked::new(&*self.signer).address(self.connection.prefix().await?)
    }

    /// Returns the account's balance as the endpoint reports it, or 0 if the account does not exist
    /// yet.
    pub async fn balance(&self) -> Result<u64> {
        let (start, address) = (Instant::now(), self.address().await?);
        let (method, params) = Query::Account(address).request();
        match self
            .connection
            .since(start)
            .fetch(method, &params, |account| field(&account, "balance"))
            .await
        {
            Err(error) if error.is(&["unknown_account"]) => Ok(0),
            balance => balance,
        }
    }

    /// Returns the fee that each payment costs in addition to its amount.
    pub async fn fee(&self) -> Result<u64> {
        Ok(self.connection.network().await?.fee())
    }

    /// Returns the largest amount that the account can pay now, which is the balance minus the fee.
    /// A payment of more would block the wallet. So this waits for a proof of the balance, which
    /// takes an epoch if the balance has just changed.
    pub async fn payable(&self) -> Result<u64> {
        let patience = self.patience();
        let (network, journal) = self.open().await?;
        let payer = Checked::new(&*self.signer).public()?.address();
        let endpoint = &WalletEndpoint::new(&self.connection, patience.deadline);
        let sender = Sender { endpoint, network: &network, journal, on_resend: &|_, _| {} };
        let payable = sender.payable(&payer, patience).await;
        payable.map(|amount| amount.0).map_err(|error| error_before_signing(error, endpoint))
    }

    /// Requests `amount` from the faucet of a development or test network.
    pub async fn faucet(&self, amount: u64) -> Result<()> {
        let (start, address) = (Instant::now(), self.address().await?);
        let params = json!({ "address": address.to_string(), "amount": amount.to_string() });
        self.connection.since(start).call("smt_faucet", &params).await.map(drop)
    }

    /// Pays the amount and the fee, verifies the receipt, and waits until the payment has reached
    /// the stage `wait`. With `None`, it waits for [`Stage::Final`] if the payee is a key, and for
    /// the verified [answer](Payment::answer) if it is an object.
    ///
    /// Each call normally makes a new payment. The exception is a retry: if an
    /// [open](Self::open_payments) payment has the same payee, amount and memo and no idempotency
    /// key, and no other call is sending it, this call resumes that payment. The result is then
    /// marked as [`replayed`](Payment::replayed).
    ///
    /// Prefer [`pay_once`](Self::pay_once) if you have a unique name for the payment, such as an
    /// order number.
    ///
    /// # Errors
    /// - `outcome_unknown`: the payment is signed, and may be paid now or later. Repeat the call.
    ///   The same holds if you drop the future.
    /// - `paid`: the payment is final, but has not reached `wait` in time. Do not repeat the call.
    /// - [`refused`](Error::refused): the object has refused the payment, and the amount is on its
    ///   way back. The details have the payment's `id`.
    /// - `void`: the payment's seq is void or went to another payment, so nothing was paid.
    /// - After any other error, this call has signed nothing.
    pub async fn pay(
        &self,
        payee: Address,
        amount: u64,
        memo: impl AsRef<[u8]>,
        wait: impl Into<Option<Stage>>,
    ) -> Result<Payment> {
        self.send(None, payee, amount, memo.as_ref(), wait.into()).await
    }

    /// Pays like [`pay`](Self::pay), but all calls with the same idempotency key (1 to 255 bytes)
    /// result in one payment.
    ///
    /// The journal remembers its own keys for ever. To find a key that another device has used, the
    /// wallet searches the account's payments within the [idempotency
    /// period](Self::with_idempotency_period). If that search is incomplete, it signs nothing and
    /// fails with `outcome_unknown`.
    ///
    /// # Errors
    /// The same as for `pay`, and `idempotency_mismatch` if the key was used with a different
    /// payee, amount or memo. An object's refusal uses up the key, so try again with a new key.
    ///
    /// This function never returns `void`. If its payment loses its seq, it searches for the key
    /// again, and signs at the next seq.
    pub async fn pay_once(
        &self,
        idempotency_key: &str,
        payee: Address,
        amount: u64,
        memo: impl AsRef<[u8]>,
        wait: impl Into<Option<Stage>>,
    ) -> Result<Payment> {
        self.send(Some(idempotency_key), payee, amount, memo.as_ref(), wait.into()).await
    }

    /// Spends `amount` on gas for `holder`. If the holder is an object, it gets the gas in its own
    /// shard. If the holder is an account, it gets the gas in the shard of
    /// [`Connection::registry`]. The purchase is a payment to that shard's registry, and has the
    /// same errors as [`pay`](Self::pay).
    pub async fn buy_gas(&self, holder: Address, amount: u64) -> Result<Payment> {
        self.buy(holder, amount, " gas").await
    }

    /// Buys as many units of storage as `amount` pays for, in the same way as
    /// [`buy_gas`](Self::buy_gas). The remainder is refunded.
    pub async fn buy_storage(&self, holder: Address, amount: u64) -> Result<Payment> {
        self.buy(holder, amount, "").await
    }

    /// Buys gas or storage for `holder` by paying a registry. The payment's memo tells the registry
    /// what to do. It is the holder's address without the prefix and the separator `1`, followed by
    /// `memo_suffix`, which is `" gas"` for gas and empty for storage.
    async fn buy(&self, holder: Address, amount: u64, memo_suffix: &str) -> Result<Payment> {
        holder.within(self.connection.network().await?.prefix())?;
        // `near` makes `registry` below return the registry of the holder's shard.
        let connection = if holder.raw().is_object() {
            self.connection.near(holder)
        } else {
            self.connection.clone()
        };
        let memo =
            holder.to_string().rsplit('1').next().unwrap_or_default().to_owned() + memo_suffix;
        self.pay(connection.registry().await?, amount, memo, None).await
    }

    /// Returns the payments whose outcome no caller has received, in seq order.
    pub async fn open_payments(&self) -> Result<Vec<OpenPayment>> {
        let (network, journal) = self.open().await?;
        Ok(journal.open_entries()?.iter().map(|entry| OpenPayment::new(&network, entry)).collect())
    }

    /// Resends the open payments, and returns each with the outcome that [`pay`](Self::pay) would
    /// return. Call this after a restart. A payment without an idempotency key is skipped if
    /// another call is sending it, because that call will receive its outcome.
    pub async fn finish_payments(&self) -> Result<Vec<(OpenPayment, Result<Payment>)>> {
        let patience = self.patience();
        let (network, journal) = self.open().await?;
        let endpoint = &WalletEndpoint::new(&self.connection, patience.deadline);
        let sender = Sender { endpoint, network: &network, journal, on_resend: &|_, _| {} };
        let finished =
            sender.finish(patience).await.map_err(|error| error_before_signing(error, endpoint))?;
        let mut to_close = Vec::new();
        let convert = |(entry, sent): (Entry, _)| {
            (
                OpenPayment::new(&network, &entry),
                into_caller_result(sent, entry.key.as_deref(), endpoint, &mut to_close),
            )
        };
        let finished = finished.into_iter().map(convert).collect();
        drop(sender.journal.close(&to_close));
        Ok(finished)
    }

    /// Waits until a final payment has reached the stage `wait`. If the payee is an object that
    /// refuses the payment, this fails with the object's refusal.
    pub async fn reach(&self, payment: &Payment, wait: Stage) -> Result<()> {
        let wanted = match wait {
            Stage::Final => return Ok(()),
            Stage::Snapshotted => Progress::Snapshotted,
            Stage::Credited => Progress::Credited,
        };
        let deadline = self.patience().deadline;
        let network = self.connection.network().await?;
        let verified = network.verify(&payment.receipt);
        let (_, proven) = verified.map_err(|error| Error::new("bad_receipt", error.to_string()))?;
        if payment.payee.raw().is_object() {
            let (endpoint, patience) = (
                WalletEndpoint::new(&self.connection, deadline),
                Patience { wait: wanted, deadline },
            );
            let reply =
                await_reply(&endpoint, &network, (proven.id(), payment.payee), patience).await?;
            return reply.refusal.map_or(Ok(()), |why| {
                Err(with_payment_details(why.into(), Seq(payment.seq), &payment.id, None))
            });
        }
        // Wait by submitting the same payment again. That cannot pay twice, and the endpoint
        // replies once the payment has reached the stage.
        let attempt = || async {
            let reply = WalletEndpoint::new(&self.connection, deadline)
                .call(Query::Submit(proven.payment(), wanted, DEFAULT_TIMEOUT))
                .await?;
            let has_reached = Progress::parse(&field::<String>(&reply, "stage")?) >= Some(wanted);
            has_reached
                .then_some(())
                .ok_or_else(|| bad_reply("the endpoint has answered before the wanted stage"))
        };
        self.connection.repeat(deadline, attempt).await
    }

    /// Fetches and verifies the receipt of any payment. `id` is in hex.
    pub async fn receipt(&self, id: &str) -> Result<Payment> {
        let id = Digest::from_hex(id)
            .ok_or_else(|| Error::new("invalid_value", "a payment's id has 64 hex digits"))?;
        let (start, network) = (Instant::now(), self.connection.network().await?);
        let (method, params) = Query::Receipt(PaymentId(id)).request();
        let read = |reply| network.receipt_of(PaymentId(id), &hex_field(&reply, "receipt")?);
        self.connection.since(start).fetch(method, &params, read).await
    }

    /// Streams the history of the wallet's account. See [`Connection::history`].
    pub async fn history(&self) -> Result<Watch<HistoryEntry>> {
        Ok(self.connection.history(self.address().await?))
    }

    /// Streams the payments that the wallet's account receives. See [`Connection::incoming`].
    pub async fn incoming(&self, after: Option<&str>) -> Result<Watch<Payment>> {
        Ok(self.connection.incoming(self.address().await?, after))
    }

    /// Implements `pay` and `pay_once`: sends the payment, waits for the stage `wait`, and closes
    /// the payment in the journal if it has an outcome. `key` is the idempotency key, if any.
    pub(crate) async fn send(
        &self,
        key: Option<&str>,
        payee: Address,
        amount: u64,
        memo: &[u8],
        wait: Option<Stage>,
    ) -> Result<Payment> {
        // `patience` has the stage that the sender waits for, and `wait` the stage that `reach`
        // waits for afterwards. Let the sender wait for an object's reply, so that the payment
        // stays open until the caller has received the reply.
        let (patience, wait) = match wait {
            _ if payee.raw().is_object() && wait != Some(Stage::Final) => {
                (Patience { wait: Progress::Credited, ..self.patience() }, Stage::Final)
            }
            _ => (self.patience(), wait.unwrap_or(Stage::Final)),
        };
        let (network, journal) = self.open().await?;
        let request = Request::new(payee.within(network.prefix())?, Amount(amount), memo.to_vec());
        let (idempotency_key, idempotency_period) =
            (key.map(str::to_owned), self.idempotency_period);
        let request = Request { idempotency_key, idempotency_period, ..request };
        let endpoint = &WalletEndpoint::new(&self.connection, patience.deadline);
        let sender = Sender { endpoint, network: &network, journal, on_resend: &|_, _| {} };
        let sent = sender.send(&*self.signer, &request, patience).await;
        let reached = match sent.as_ref().ok().and_then(|sent| sent.paid.as_ref()) {
            Some(payment) => self.with_timeout(patience.left()).reach(payment, wait).await,
            None => Ok(()),
        };
        let mut to_close = Vec::new();
        let payment = into_caller_result(sent, key, endpoint, &mut to_close);
        drop(sender.journal.close(&to_close));
        let payment = payment?;
        if let Err(error) = reached {
            let text = format!(
                "the payment is final, so do not repeat it; waiting for more has failed: {error}"
            );
            let paid =
                Error { stage: Some(Progress::Final.word().into()), ..Error::new("paid", text) };
            return Err(with_payment_details(paid, Seq(payment.seq), &payment.id, key));
        }
        Ok(payment)
    }

    /// Returns the sender's default goal: reach `Final` before the connection's timeout, counted
    /// from now.
    fn patience(&self) -> Patience {
        Patience { wait: Progress::Final, deadline: self.connection.deadline(DEFAULT_TIMEOUT) }
    }

    /// Returns the verified network, and a handle to the account's journal for use by one call.
    ///
    /// On first use, this looks up the network's directory in the wallet's folder by the genesis's
    /// hashes (`Pin`).
    async fn open(&self) -> Result<(Network, Journal)> {
        let network = self.connection.while_open(self.connection.network()).await?;
        let (genesis, payer) = (network.genesis(), Checked::new(&*self.signer).public()?.address());
        let store = match self.store.get() {
            Some(store) => store,
            None => {
                let no_folder = || {
                    Error::new(
                        "store",
                        "HOME is not set: give the wallet a folder, or set SMT_WALLET_DIR",
                    )
                };
                let folder = self.folder.clone().or_else(default_folder).ok_or_else(no_folder)?;
                let dir = Pin { hash: network.hash(), file: genesis.file_digest() }
                    .directory(&folder, genesis.network)?;
                self.store.get_or_init(|| Store::on_disk(&dir))
            }
        };
        Ok((network.with_store(store.clone()), Journal::within(store, genesis.network, payer)))
    }
}

impl fmt::Debug for Wallet {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        to.debug_struct("Wallet")
            .field("public_key", &hex::encode(self.signer.public_key()))
            .finish_non_exhaustive()
    }
}

impl OpenPayment {
    /// Converts a payment in the journal into its public form.
    fn new(network: &Network, entry: &Entry) -> OpenPayment {
        let payment = &entry.signed.payment;
        OpenPayment {
            id: entry.id().0.to_hex(),
            seq: payment.seq.0,
            payee: Address::new(network.prefix(), payment.payee),
            amount: payment.amount.0,
            memo: payment.memo.to_vec(),
            idempotency_key: entry.key.clone(),
        }
    }
}

impl From<JournalError> for Error {
    fn from(error: JournalError) -> Error {
        match error {
            // Another call has held the account's lock until the deadline.
            JournalError::Busy => Error::transient("timeout", error.to_string()),
            // `OtherPayment` means that the journal already has a different payment at the seq.
            JournalError::File { .. } | JournalError::OtherPayment { .. } => {
                Error::transient("store", error.to_string())
            }
            // Retrying cannot mend a damaged file, an unknown format version, or a payment of
            // another account or network (`Foreign`).
            JournalError::Damaged { .. }
            | JournalError::Version { .. }
            | JournalError::Foreign { .. } => Error::new("store", error.to_string()),
        }
    }
}

/// Converts the sender's result into the result for the user. `key` is the idempotency key, if any.
/// If the payment has a proven outcome, its seq is added to `to_close`, and the calling function
/// must then close it in the journal.
///
/// Nothing may be awaited after closing, because a user who dropped the future at that point would
/// lose the outcome and pay again. The outcome is valid even if closing fails. The payment then
/// stays open, and the next call that resumes it reports it as replayed.
fn into_caller_result(
    sent: Result<Sent, SendError>,
    key: Option<&str>,
    endpoint: &WalletEndpoint,
    to_close: &mut Vec<Seq>,
) -> Result<Payment> {
    let (seq, outcome) = match sent {
        Ok(Sent { entry, paid, resumed, .. }) => {
            let paid = paid.expect("a payment that has reached `final` has a receipt");
            (entry.seq(), Ok(Payment { idempotency_key: entry.key, replayed: resumed, ..paid }))
        }
        // An object has refused the payment, and returns the amount.
        Err(SendError::Returned { seq, id, refusal, receipt }) => {
            let mut refused = with_payment_details(refusal.into(), seq, &id.0.to_hex(), key);
            refused.details.insert("reply_receipt".into(), hex::encode(receipt));
            (seq, Err(refused))
        }
        // The seq is proven to be void or used by another payment, so nothing was paid.
        Err(error @ SendError::Dead { seq, id, .. }) => {
            let advice = if key.is_some() {
                "To pay, use the same idempotency key"
            } else {
                "To pay, repeat the call"
            };
            (
                seq,
                Err(with_payment_details(
                    Error::new("void", format!("{error}. {advice}")),
                    seq,
                    &id.0.to_hex(),
                    key,
                )),
            )
        }
        Err(error) => {
            // An error names a payment only if one was signed.
            let Some((seq, id)) = error.payment() else {
                return Err(error_before_signing(error, endpoint));
            };
            let text = format!(
                "the payment may have been made, or be made later; repeat the call to find out: \
                 {error}"
            );
            return Err(with_payment_details(
                Error::transient("outcome_unknown", text),
                seq,
                &id.0.to_hex(),
                key,
            ));
        }
    };
    to_close.push(seq);
    outcome
}

/// Converts an error that occurred before anything was signed into the error for the user. The
/// endpoint's own error kinds are not passed on. A dishonest endpoint could otherwise return `void`
/// or `paid`, and so mislead the user about a payment's outcome.
fn error_before_signing(error: SendError, endpoint: &WalletEndpoint) -> Error {
    let text = error.to_string();
    match error {
        // `Refused` is the sender's own verdict that the request cannot succeed. An unknown account
        // has never been paid, so it has no funds.
        SendError::Refused { kind: "unknown_account", .. } => {
            Error::new("insufficient_funds", text)
        }
        SendError::Refused { kind, .. } => Error::new(kind, text),
        SendError::Signer(error) => error,
        // The idempotency key belongs to a payment with another payee, amount or memo.
        SendError::Mismatch { seq, id } => with_payment_details(
            Error::new("idempotency_mismatch", text),
            seq,
            &id.0.to_hex(),
            None,
        ),
        // No seq could be chosen.
        SendError::Plan(error) => Error::new(error.kind(), text),
        SendError::Journal(error) => error.into(),
        _ if endpoint.is_closed() => {
            Error::new("closed", "the connection was closed; nothing was signed")
        }
        // The search of earlier payments stopped at `seq`, so another device may already have paid
        // with the idempotency key.
        SendError::Unsearched { seq, .. } => Error {
            details: [("unsearched_seq".into(), seq.to_string())].into(),
            ..Error::transient("outcome_unknown", text)
        },
        // A request to the endpoint has failed.
        SendError::Call(error) if error.is(&["unreachable", "wrong_network"]) => error,
        // The earlier payment `id` has no outcome yet, and holds up this one.
        SendError::InTheWay { id, .. } => Error {
            details: [("earlier_id".into(), id.0.to_hex())].into(),
            ..Error::transient("timeout", text)
        },
        _ => Error::transient("timeout", text),
    }
}

/// Adds a payment's id, seq and idempotency key to an error's details.
fn with_payment_details(mut error: Error, seq: Seq, id: &str, key: Option<&str>) -> Error {
    error.details.extend([("id".into(), id.into()), ("seq".into(), seq.to_string())]);
    error.details.extend(key.map(|key| ("idempotency_key".into(), key.into())));
    error
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Key, Prefix};

    /// A build without optimisation copies a future several times on the stack.
    #[test]
    fn futures_are_small_and_can_be_spawned() {
        fn size(future: impl Future + Send) -> usize {
            size_of_val(&future)
        }
        let wallet = Wallet::in_memory(&Connection::new(["ws://localhost"]).unwrap(), &Key::make());
        let payee = Key::make().address(Prefix::Dev);
        for bytes in [
            size(wallet.pay(payee, 1, "", Stage::Final)),
            size(wallet.pay_many(&[])),
            size(wallet.finish_payments()),
        ] {
            assert!(bytes < 16 << 10, "{bytes} bytes");
        }
    }
}
