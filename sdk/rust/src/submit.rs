//! The steps of a payment that need no key: submitting one that was signed elsewhere, waiting for
//! its later stages, and waiting for an object's reply.

use crate::connection::{Attempts, DEFAULT_TIMEOUT, Setback};
use crate::error::{bad_reply, field, hex_field};
use crate::request::{Receipts, RequestStatus};
use crate::{Address, Connection, Error, Network, Payment, Result, Stage, State};
use serde_json::{Value, json};
use smt_types::payment::{FormError, Intent};
use smt_types::{Canonical as _, PaymentId, SignedPayment};
use tokio::time::Instant;

/// The longest time that one request waits at a node, in milliseconds. The limit lets the client
/// fail over from a node that withholds a payment.
pub(crate) const WAIT_MS: u64 = 5_000;

impl Connection {
    /// Submits a payment that is already signed, for example by a cold key, until it is final. If
    /// another attempt with the same request id and terms has paid, this returns that payment. For
    /// a cancellation or revocation, it returns whatever has used the id.
    ///
    /// # Errors
    /// Those of [`Wallet::pay`](crate::Wallet::pay). In addition, `seq_used`, `void` and `pruned`
    /// report that the seq is gone, so sign again with the same id. They are not final.
    pub async fn submit(&self, signed: &SignedPayment) -> Result<Payment> {
        let (start, terms) = (Instant::now(), &signed.payment);
        let submit = async {
            terms.check_form(&terms.payer.address())?;
            let network = self.network().await?;
            if terms.network != network.genesis().network {
                return Err(Error::new("wrong_network", "the payment is for another network"));
            }
            let mut attempts = Attempts::new(self, self.since(start).deadline(DEFAULT_TIMEOUT));
            loop {
                if let Some(used) = attempts.run(self.submit_once(&network, signed)).await? {
                    let replayed = used.id != terms.id().0.to_hex();
                    return compare(terms, Payment { replayed, ..used });
                }
            }
        };
        let id = Some(terms.request).filter(|id| !id.is_nil());
        submit.await.map_err(|error| error.of_request(id, true))
    }

    /// Waits until a final payment has reached the stage `wait`. If the payee is an object, the
    /// result has its verified [answer](Payment::answer).
    ///
    /// # Errors
    /// The object's refusal, `outcome_unknown` if its reply is missing, or `paid` if the payee is a
    /// key. Each has the [payment](Error::payment).
    pub async fn reach(&self, mut payment: Payment, wait: Stage) -> Result<Payment> {
        if wait == Stage::Final {
            return Ok(payment);
        }
        let (start, network) = (Instant::now(), self.network().await?);
        let verified = network.verify(&payment.receipt);
        let (_, proven) = verified.map_err(|error| Error::new("bad_receipt", error.to_string()))?;
        let error = if payment.payee.raw().is_object() {
            match self.since(start).reply(proven.id(), payment.payee).await {
                Ok(Payment { answer, refusal, receipt, .. }) => {
                    let text = hex::encode(&receipt);
                    (payment.answer, payment.reply_receipt) = (answer, Some(receipt));
                    let Some(refusal) = refusal else { return Ok(payment) };
                    Error { is_final: true, ..refusal.into() }.with("reply_receipt", text)
                }
                Err(error) if error.is(&["outcome_unknown"]) => error,
                Err(cause) => Error::outcome_unknown(cause),
            }
        } else {
            let deadline = self.since(start).deadline(DEFAULT_TIMEOUT);
            let reached = self.repeat(deadline, || self.reach_once(proven.payment(), wait)).await;
            let Err(cause) = reached else { return Ok(payment) };
            let text = format!("the payment is final, but waiting for more has failed: {cause}");
            Error::new("paid", text)
        };
        Err(Error { stage: Some(Stage::Final.word().into()), ..error }.with_payment(payment))
    }

    /// Waits for the reply of `object` to the payment `id`, and verifies its receipt. The reply is
    /// a `Payment` from the object, with either `answer` or `refusal` set.
    pub async fn reply(&self, id: PaymentId, object: Address) -> Result<Payment> {
        let (start, network) = (Instant::now(), self.network().await?);
        let params =
            json!({ "id": id.0.to_hex(), "object": object.to_string(), "timeout_ms": WAIT_MS });
        let mut attempts = Attempts::new(self, self.since(start).deadline(DEFAULT_TIMEOUT));
        loop {
            let attempt = async {
                let reply = self.call("smt_getOutcome", &params).await.map_err(|error| {
                    if error.retryable { Setback::Retry(error) } else { Setback::Claim(error) }
                })?;
                Ok(network.reply_to(id, object, &hex_field(&reply, "receipt")?)?)
            };
            if let Some(reply) = attempts.run(attempt).await? {
                return Ok(reply);
            }
        }
    }

    /// Makes one attempt at [`submit`](Self::submit), and returns the verified payment that has
    /// used the id.
    async fn submit_once(
        &self,
        network: &Network,
        signed: &SignedPayment,
    ) -> Result<Payment, Setback> {
        let terms = &signed.payment;
        let (payer, mut next_seq) = (Address::new(network.prefix(), terms.payer.address()), None);
        if !terms.request.is_nil() {
            let mut found = self.look_up(network, payer, &[terms.request]).await?;
            let cost = u128::from(terms.amount.0) + u128::from(network.fee());
            match found.statuses.remove(0) {
                RequestStatus::Used(payment) => return Ok(*payment),
                RequestStatus::Pending => return Err(pending().into()),
                // The seq is used, perhaps by this very payment. Submit it anyway, because a node
                // may still have its receipt after forgetting the id.
                RequestStatus::TooOld if found.next_seq > terms.seq.0 => {}
                RequestStatus::TooOld if terms.intent() != Intent::Revoke => {
                    return Err(Setback::Claim(too_old()));
                }
                _ if found.next_seq == terms.seq.0 && cost > found.balance.into() => {
                    return Err(Setback::Claim(insufficient_funds(found.balance, cost)));
                }
                _ => {}
            }
            next_seq = Some(found.next_seq);
        }
        let reply = self.submit_and_wait(signed, Stage::Final).await.map_err(|mut error| {
            error.details.extend(next_seq.map(|seq| ("next_seq".into(), seq.to_string())));
            if error.is(&["ended", "insufficient_funds", "pruned", "seq_used", "too_old", "void"]) {
                Setback::Claim(Error { retryable: false, ..error })
            } else {
                Setback::Retry(error)
            }
        })?;
        if terms.request.is_nil() {
            return Ok(network.receipt_of(terms.id(), &hex_field(&reply, "receipt")?)?);
        }
        Ok(Receipts::new(network, payer).verify(&reply, terms.request, None)?)
    }

    /// Waits for a later stage by submitting a final payment again, which cannot pay twice.
    async fn reach_once(&self, signed: &SignedPayment, wait: Stage) -> Result<()> {
        let stage: String = field(&self.submit_and_wait(signed, wait).await?, "stage")?;
        if [wait.word(), "credited", "proven"].contains(&stage.as_str()) {
            return Ok(());
        }
        Err(bad_reply("the endpoint has answered before the wanted stage"))
    }

    /// Submits a payment once, and returns the unverified reply.
    pub(crate) async fn submit_and_wait(
        &self,
        signed: &SignedPayment,
        wait: Stage,
    ) -> Result<Value> {
        let payment = hex::encode(signed.to_bytes());
        let params = json!({ "payment": payment, "wait": wait.word(), "timeout_ms": WAIT_MS });
        self.call_once("smt_submitTransaction", &params).await
    }
}

/// Returns the result of the request `terms`, given the verified payment that has `used` its id.
pub(crate) fn compare(terms: &smt_types::Payment, used: Payment) -> Result<Payment> {
    let is_equal = (used.payee.raw(), used.amount, &used.memo[..])
        == (terms.payee, terms.amount.0, &terms.memo[..]);
    if is_equal || terms.intent() != Intent::Pay {
        return Ok(used);
    }
    let error = match used.state {
        State::Paid => {
            Error::proven("id_mismatch", "this id has paid another payee, amount or memo")
        }
        State::Cancelled => {
            Error::proven("cancelled", "this id was cancelled, so it has not paid and never will")
        }
        State::Revoked => Error::new(
            "revoked",
            "this id was revoked, so it cannot pay any more. It may have paid before that, so \
             search the archive's export since your order, across restarts too",
        ),
    };
    Err(error.with_payment(used))
}

pub(crate) fn pending() -> Error {
    Error::transient("not_yet", "the id is used, but its receipt is not ready")
}

pub(crate) fn too_old() -> Error {
    let text = "the endpoint reports that the network has forgotten this id, so it may have paid. \
                Revoke the id, and use a new one only if the archive's export shows no other \
                payment with it between your order and the revocation, across restarts of the \
                network too. If the id is new, this device's clock is behind";
    Error::new("too_old", text)
}

pub(crate) fn insufficient_funds(balance: u64, cost: u128) -> Error {
    let text = format!(
        "the endpoint reports a balance of {balance}, but {cost} is needed, including fees. Add \
         money, and then repeat with the same id or cancel it"
    );
    Error::new("insufficient_funds", text)
}

impl From<FormError> for Error {
    fn from(error: FormError) -> Error {
        Error::proven("invalid_terms", error.to_string())
    }
}
