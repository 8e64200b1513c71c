//! Waits for the reply with which an object accepts or refuses a payment.
//!
//! A payment to an object becomes final before the object's program sees it. The object then
//! replies with an answer, or with a refusal that refunds the amount. A wallet needs the receipt of
//! that reply to know which of the two has happened.

use super::outcome::Backoff;
use super::{Patience, Progress, Result, SendError, Sender, Sent, off_thread};
use crate::endpoint::{Endpoint, Query};
use crate::error::hex_field;
use crate::journal::Entry;
use crate::{Address, Error, Network, Payment};
use smt_types::PaymentId;

/// Waits for the reply of `object` to the payment `id`, and verifies its receipt. The reply is
/// returned as a `Payment` from the object, with either `answer` or `refusal` set. `patience`
/// supplies the deadline.
///
/// # Errors
/// The last attempt's error, once the deadline has passed or no endpoint is left to ask.
pub async fn await_reply(
    endpoint: &dyn Endpoint,
    network: &Network,
    (id, object): (PaymentId, Address),
    patience: Patience,
) -> crate::Result<Payment> {
    let mut backoff = Backoff::new(patience);
    loop {
        let response = endpoint.ask(Query::Outcome(id, object, patience.left())).await;
        match response
            .and_then(|response| network.reply_to(id, object, &hex_field(&response, "receipt")?))
        {
            // `fail_over` switches endpoints, and returns whether to retry even after a permanent
            // error. `pause` sleeps, and returns whether time is left.
            Err(error) if (endpoint.fail_over() || error.retryable) && backoff.pause().await => {}
            end => return end,
        }
    }
}

impl Sender<'_> {
    /// If the payee is an object, waits for its verified reply and adds the answer to `sent`. A
    /// refusal becomes `SendError::Returned`.
    pub(crate) async fn await_object_reply(
        &self,
        sent: Result<Sent>,
        patience: Patience,
    ) -> Result<Sent> {
        let sent = sent?;
        let entry = &sent.entry;
        if !entry.signed.payment.payee.is_object() {
            return Ok(sent);
        }
        // `for_signed_payment` turns an error of the journal into `Unfinished`, so that the caller
        // knows that a payment was signed.
        let reply = Box::pin(self.reply(entry, patience))
            .await
            .map_err(|error| error.for_signed_payment(entry));
        let Payment { answer, refusal, receipt, .. } = reply?;
        if let Some(refusal) = refusal {
            return Err(SendError::Returned { seq: entry.seq(), id: entry.id(), refusal, receipt });
        }
        let paid = sent.paid.map(|paid| Payment { answer, reply_receipt: Some(receipt), ..paid });
        Ok(Sent { stage: Progress::Credited, paid, ..sent })
    }

    /// Returns the object's reply from the journal, or else fetches and stores it. The journal
    /// keeps replies because a request may be repeated with the same idempotency key much later,
    /// when the nodes have already pruned the reply.
    async fn reply(&self, entry: &Entry, patience: Patience) -> Result<Payment> {
        let (seq, id) = (entry.seq(), entry.id());
        if let Some(reply) =
            self.journal.reply(seq)?.and_then(|stored| self.network.verify_receipt(&stored).ok())
        {
            return Ok(reply);
        }
        let payment = (id, self.with_prefix(&entry.signed.payment.payee));
        let reply =
            await_reply(self.endpoint, self.network, payment, patience).await.map_err(|cause| {
                let cause = Error::transient(
                    "outcome_unknown",
                    format!("no receipt shows the object's reply: {cause}"),
                );
                SendError::Unfinished {
                    seq,
                    id,
                    stage: Some(Progress::Final),
                    waits: None,
                    cause: Box::new(cause),
                }
            })?;
        let (journal, receipt) = (self.journal.clone(), reply.receipt.clone());
        off_thread(move || journal.store_reply(seq, &receipt)).await?;
        Ok(reply)
    }
}
