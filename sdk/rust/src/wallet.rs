//! Payments that happen at most once. The rules are in [`send`](crate::send).

mod payouts;
mod relay;

pub use payouts::Payout;

use crate::connection::PATIENCE;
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
use relay::Relay;
use serde::{Deserialize, Serialize};
use serde_json::json;
use smt_types::{Amount, PaymentId, Seq};
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::time::Instant;

/// A stage that a wallet can wait for. If the payee is an object, both stages after `Final` stand
/// for its verified answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Stage {
    /// It is paid, irrevocably. A receipt proves that. An object can still refuse it, and then
    /// returns the amount.
    Final,
    /// A cut of the payer's shard has it, according to the endpoint.
    Snapshotted,
    /// The payee can spend it, according to the endpoint.
    Credited,
}

/// A signed payment whose outcome no caller has received.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OpenPayment {
    /// Its id, in hex.
    pub id: String,
    /// Its number among the payer's payments.
    pub seq: u64,
    /// Who is paid.
    pub payee: Address,
    /// Base units, without the fee.
    pub amount: u64,
    /// The note to the payee.
    pub memo: Vec<u8>,
    /// The key under which it was signed.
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
    /// `None` for the default.
    folder: Option<PathBuf>,
    /// The network's directory.
    store: Arc<OnceLock<Store>>,
    idempotency_period: Duration,
}

impl Wallet {
    /// A wallet with its journal in `folder`, or else in [that of
    /// `smt-node wallet`](default_folder).
    pub fn new(connection: &Connection, signer: &dyn Signer, folder: Option<&Path>) -> Wallet {
        let (connection, signer) = (connection.clone(), signer.clone_signer());
        let (folder, idempotency_period) = (folder.map(Path::to_owned), IDEMPOTENCY_PERIOD);
        Wallet { connection, signer, folder, store: Arc::default(), idempotency_period }
    }

    /// A wallet that forgets its open payments and idempotency keys with its last clone. For tests
    /// and for keys that are used once.
    pub fn in_memory(connection: &Connection, signer: &dyn Signer) -> Wallet {
        Wallet {
            store: Arc::new(Store::in_memory().into()),
            ..Wallet::new(connection, signer, None)
        }
    }

    /// The same wallet, but each function gives up after this time instead of after that of its
    /// connection.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Wallet {
        Wallet { connection: self.connection.with_timeout(timeout), ..self.clone() }
    }

    /// The same wallet, but [`pay_once`](Self::pay_once) searches so far back instead of 24 hours.
    /// Zero turns the search off.
    #[must_use]
    pub fn with_idempotency_period(&self, idempotency_period: Duration) -> Wallet {
        Wallet { idempotency_period, ..self.clone() }
    }

    /// The address of its account.
    pub async fn address(&self) -> Result<Address> {
        Checked::new(&*self.signer).address(self.connection.prefix().await?)
    }

    /// What can be spent now, according to the endpoint.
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

    /// What each payment costs beside its amount.
    pub async fn fee(&self) -> Result<u64> {
        Ok(self.connection.network().await?.fee())
    }

    /// The most that one payment can carry now: the balance less the fee.
    pub async fn payable(&self) -> Result<u64> {
        Ok(self.balance().await?.saturating_sub(self.fee().await?))
    }

    /// Takes money from the faucet of a development or test network.
    pub async fn faucet(&self, amount: u64) -> Result<()> {
        let (start, address) = (Instant::now(), self.address().await?);
        let params = json!({ "address": address.to_string(), "amount": amount.to_string() });
        self.connection.since(start).call("smt_faucet", &params).await.map(drop)
    }

    /// Pays the amount and the fee, verifies the receipt, and waits until the payment has reached a
    /// stage. With `None` that is [`Stage::Final`] for a key, and the verified
    /// [answer](Payment::answer) for an object.
    ///
    /// Each call is a new payment, unless an equal one without an idempotency key is
    /// [open](Self::open_payments) and no other call is sending it. Then that one is continued, and
    /// the result is [`replayed`](Payment::replayed). Prefer [`pay_once`](Self::pay_once) where you
    /// have a name for the payment, such as an order's number.
    ///
    /// # Errors
    /// - `outcome_unknown`: it is signed, and may be paid now or later. Repeat the call. The same
    ///   holds if you drop the future.
    /// - `paid`: it is final, but has not reached `wait` in time. Do not repeat the call.
    /// - [`refused`](Error::refused): the object has refused it, and the amount is on its way back.
    ///   The details have the payment's `id`.
    /// - `void`: something else has taken its seq, so nothing was paid.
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

    /// Like [`pay`](Self::pay), but all calls with this idempotency key (1 to 255 bytes) stand for
    /// one payment.
    ///
    /// The journal knows its own keys for ever. For a key that another device has used, the wallet
    /// searches the account's payments of the [idempotency period](Self::with_idempotency_period).
    /// If that search is incomplete, it signs nothing and fails with `outcome_unknown`.
    ///
    /// # Errors
    /// Also `idempotency_mismatch` if the key was used with another payee, amount or memo. After a
    /// refusal, pay with a new key. There is no `void`: the call searches for the key again, and
    /// signs at the next seq.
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

    /// Buys gas for `amount`: for an object, or for a key in the shard of [`Connection::registry`].
    /// It is a payment to that registry, and fails as [`pay`](Self::pay) does.
    pub async fn buy_gas(&self, holder: Address, amount: u64) -> Result<Payment> {
        self.buy(holder, amount, " gas").await
    }

    /// Like [`buy_gas`](Self::buy_gas), but buys as many units of storage as the amount pays for.
    /// The rest comes back.
    pub async fn buy_storage(&self, holder: Address, amount: u64) -> Result<Payment> {
        self.buy(holder, amount, "").await
    }

    async fn buy(&self, holder: Address, amount: u64, goods: &str) -> Result<Payment> {
        holder.within(self.connection.network().await?.prefix())?;
        let connection = if holder.raw().is_object() {
            self.connection.near(holder)
        } else {
            self.connection.clone()
        };
        let memo = holder.to_string().rsplit('1').next().unwrap_or_default().to_owned() + goods;
        self.pay(connection.registry().await?, amount, memo, None).await
    }

    /// The payments whose outcome no caller has received, in seq order.
    pub async fn open_payments(&self) -> Result<Vec<OpenPayment>> {
        let (network, journal) = self.open().await?;
        Ok(journal.open_entries()?.iter().map(|entry| OpenPayment::new(&network, entry)).collect())
    }

    /// Sends the open payments again, and returns each with its outcome as [`pay`](Self::pay)
    /// would. Call it after a restart. It leaves out one without an idempotency key that another
    /// call is sending, because that call will receive it.
    pub async fn finish_payments(&self) -> Result<Vec<(OpenPayment, Result<Payment>)>> {
        let patience = self.patience();
        let (network, journal) = self.open().await?;
        let endpoint = &Relay::new(&self.connection, patience.deadline);
        let sender = Sender { endpoint, network: &network, journal, on_resend: &|_, _| {} };
        let finished = sender.finish(patience).await.map_err(|error| unsigned(error, endpoint))?;
        let mut ended = Vec::new();
        let hand_over = |(entry, sent): (Entry, _)| {
            (
                OpenPayment::new(&network, &entry),
                received(sent, entry.key.as_deref(), endpoint, &mut ended),
            )
        };
        let finished = finished.into_iter().map(hand_over).collect();
        drop(sender.journal.close(&ended));
        Ok(finished)
    }

    /// Waits until a payment has reached a stage. Fails with the refusal if the payee is an object
    /// that refuses it.
    pub async fn reach(&self, payment: &Payment, wait: Stage) -> Result<()> {
        let wanted = match wait {
            Stage::Final => return Ok(()),
            Stage::Snapshotted => Progress::Snapshotted,
            Stage::Credited => Progress::Credited,
        };
        let deadline = self.patience().deadline;
        let network = self.connection.network().await?;
        let verified = network.verify(&payment.receipt);
        let (_, shown) = verified.map_err(|error| Error::new("bad_receipt", error.to_string()))?;
        if payment.payee.raw().is_object() {
            let (relay, patience) =
                (Relay::new(&self.connection, deadline), Patience { wait: wanted, deadline });
            let reply =
                await_reply(&relay, &network, (shown.id(), payment.payee), patience).await?;
            return reply
                .refusal
                .map_or(Ok(()), |why| Err(about(why.into(), Seq(payment.seq), &payment.id, None)));
        }
        let attempt = || async {
            let reply = Relay::new(&self.connection, deadline)
                .call(Query::Submit(shown.payment(), wanted, PATIENCE))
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

    /// [`Connection::history`] of its account.
    pub async fn history(&self) -> Result<Watch<HistoryEntry>> {
        Ok(self.connection.history(self.address().await?))
    }

    /// [`Connection::incoming`] for its account.
    pub async fn incoming(&self, after: Option<&str>) -> Result<Watch<Payment>> {
        Ok(self.connection.incoming(self.address().await?, after))
    }

    pub(crate) async fn send(
        &self,
        key: Option<&str>,
        payee: Address,
        amount: u64,
        memo: &[u8],
        wait: Option<Stage>,
    ) -> Result<Payment> {
        // The sender itself waits for an object's reply, so that the payment stays open until the
        // caller has that.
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
        let endpoint = &Relay::new(&self.connection, patience.deadline);
        let sender = Sender { endpoint, network: &network, journal, on_resend: &|_, _| {} };
        let sent = sender.send(&*self.signer, &request, patience).await;
        let reached = match sent.as_ref().ok().and_then(|sent| sent.paid.as_ref()) {
            Some(payment) => self.with_timeout(patience.left()).reach(payment, wait).await,
            None => Ok(()),
        };
        let mut ended = Vec::new();
        let payment = received(sent, key, endpoint, &mut ended);
        drop(sender.journal.close(&ended));
        let payment = payment?;
        if let Err(error) = reached {
            let text = format!(
                "the payment is final, so do not repeat it; waiting for more has failed: {error}"
            );
            let paid =
                Error { stage: Some(Progress::Final.word().into()), ..Error::new("paid", text) };
            return Err(about(paid, Seq(payment.seq), &payment.id, key));
        }
        Ok(payment)
    }

    fn patience(&self) -> Patience {
        Patience { wait: Progress::Final, deadline: self.connection.deadline(PATIENCE) }
    }

    /// The verified network, and the journal for one call.
    async fn open(&self) -> Result<(Network, Journal)> {
        let network = self.connection.while_open(self.connection.network()).await?;
        let (genesis, payer) = (network.genesis(), Checked::new(&*self.signer).public()?.address());
        let store = match self.store.get() {
            Some(store) => store,
            None => {
                let homeless = || {
                    Error::new(
                        "store",
                        "HOME is not set: give the wallet a folder, or set SMT_WALLET_DIR",
                    )
                };
                let folder = self.folder.clone().or_else(default_folder).ok_or_else(homeless)?;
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
            JournalError::Busy => Error::passing("timeout", error.to_string()),
            JournalError::File { .. } | JournalError::OtherPayment { .. } => {
                Error::passing("store", error.to_string())
            }
            JournalError::Damaged { .. }
            | JournalError::Version { .. }
            | JournalError::Foreign { .. } => Error::new("store", error.to_string()),
        }
    }
}

/// The caller's result. If it is an outcome, its seq is added to `ended`, which the caller closes
/// in the journal. Nothing may be awaited after that: a caller who drops the future there would
/// lose the outcome, and pay again. The outcome is true even if closing fails. The payment then
/// stays open, and the call that gets it next sees that it is replayed.
fn received(
    sent: Result<Sent, SendError>,
    key: Option<&str>,
    relay: &Relay,
    ended: &mut Vec<Seq>,
) -> Result<Payment> {
    let (seq, outcome) = match sent {
        Ok(Sent { entry, paid, resumed, .. }) => {
            let paid = paid.expect("a payment that has reached `final` has a receipt");
            (entry.seq(), Ok(Payment { idempotency_key: entry.key, replayed: resumed, ..paid }))
        }
        Err(SendError::Returned { seq, id, refusal, receipt }) => {
            let mut refused = about(refusal.into(), seq, &id.0.to_hex(), key);
            refused.details.insert("reply_receipt".into(), hex::encode(receipt));
            (seq, Err(refused))
        }
        Err(error @ SendError::Dead { seq, id, .. }) => {
            let advice = if key.is_some() {
                "To pay, use the same idempotency key"
            } else {
                "To pay, repeat the call"
            };
            (
                seq,
                Err(about(
                    Error::new("void", format!("{error}. {advice}")),
                    seq,
                    &id.0.to_hex(),
                    key,
                )),
            )
        }
        Err(error) => {
            let Some((seq, id)) = error.payment() else { return Err(unsigned(error, relay)) };
            let text = format!(
                "the payment may have been made, or be made later; repeat the call to find out: \
                 {error}"
            );
            return Err(about(Error::passing("outcome_unknown", text), seq, &id.0.to_hex(), key));
        }
    };
    ended.push(seq);
    outcome
}

/// An error after which nothing was signed. The endpoint does not choose its kind, which could then
/// be `void` or `paid`.
fn unsigned(error: SendError, relay: &Relay) -> Error {
    let text = error.to_string();
    match error {
        SendError::Refused { kind: "unknown_account", .. } => {
            Error::new("insufficient_funds", text)
        }
        SendError::Refused { kind, .. } => Error::new(kind, text),
        SendError::Signer(error) => error,
        SendError::Mismatch { seq, id } => {
            about(Error::new("idempotency_mismatch", text), seq, &id.0.to_hex(), None)
        }
        SendError::Plan(error) => Error::new(error.kind(), text),
        SendError::Journal(error) => error.into(),
        _ if relay.is_closed() => {
            Error::new("closed", "the connection was closed; nothing was signed")
        }
        SendError::Unsearched { seq, .. } => Error {
            details: [("unsearched_seq".into(), seq.to_string())].into(),
            ..Error::passing("outcome_unknown", text)
        },
        SendError::Call(error) if error.is(&["unreachable", "wrong_network"]) => error,
        SendError::InTheWay { id, .. } => Error {
            details: [("earlier_id".into(), id.0.to_hex())].into(),
            ..Error::passing("timeout", text)
        },
        _ => Error::passing("timeout", text),
    }
}

/// Names a payment in an error's details.
fn about(mut error: Error, seq: Seq, id: &str, key: Option<&str>) -> Error {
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
