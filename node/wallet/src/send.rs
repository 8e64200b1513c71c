//! Sends payments for the wallet's commands.
//!
//! The async [`smt_client::send::Sender`] does the signing, journalling and retrying. This file
//! wraps it in blocking calls, and prepares its errors for printing. Each call has a `Patience`,
//! which is the stage that the payment should reach and the deadline for reaching it.

use crate::failure::printable;
use crate::network::Network;
use crate::remote::Remote;
use futures::future::BoxFuture;
use serde_json::Value;
use smt_client::blocking::block_on;
use smt_client::endpoint::{Endpoint, Query};
use smt_client::journal::{Entry, Journal};
use smt_client::send::{Patience, Request, SendError, Sent};
use smt_client::{Key, Round};
use smt_types::crypto::SecretKey;
use smt_types::{Address, Amount, PaymentId, Seq, SignedPayment};

/// A journal entry for a payment that was unfinished, and the result of sending it again.
pub type Finished = (Entry, Result<Sent, SendError>);

/// Sends the payments of one account in one network.
pub struct Sender<'a> {
    remote: &'a Remote,
    /// The network, whose genesis the wallet has verified and stored.
    pub network: &'a Network,
    /// The account's journal.
    pub journal: Journal,
    on_resend: fn(Seq, PaymentId),
}

impl<'a> Sender<'a> {
    /// Creates a sender for the account `payer`, which uses the endpoints of `remote`.
    #[must_use]
    pub fn new(remote: &'a Remote, network: &'a Network, payer: Address) -> Sender<'a> {
        Sender { remote, network, journal: network.journal(payer), on_resend: |_, _| {} }
    }

    /// Sets a callback that receives the seq and id of each earlier payment that is resent before a
    /// new one.
    #[must_use]
    pub fn with_on_resend(self, on_resend: fn(Seq, PaymentId)) -> Sender<'a> {
        Sender { on_resend, ..self }
    }

    /// Signs and sends a payment. If an earlier command has already signed a payment for the same
    /// request, this resumes that payment instead.
    ///
    /// # Errors
    /// [`SendError`]; the variants say whether something was signed.
    pub fn send(
        &self,
        key: &SecretKey,
        request: &Request,
        patience: Patience,
    ) -> Result<Sent, SendError> {
        block_on(self.async_sender(&self.endpoint()?).send(
            &Key::from(key.clone()),
            request,
            patience,
        ))
    }

    /// Returns the largest amount that `payer` can pay after the fee, once its balance is proven.
    ///
    /// # Errors
    /// [`SendError`]. Nothing is signed.
    pub fn payable(&self, payer: &Address, patience: Patience) -> Result<Amount, SendError> {
        block_on(self.async_sender(&self.endpoint()?).payable(payer, patience))
    }

    /// Records and sends a payment that was signed earlier, by this wallet or another one.
    ///
    /// # Errors
    /// [`SendError`].
    pub fn submit(&self, signed: &SignedPayment, patience: Patience) -> Result<Sent, SendError> {
        block_on(self.async_sender(&self.endpoint()?).submit(signed, patience))
    }

    /// Resends all unfinished payments in the journal that no other process is sending.
    ///
    /// # Errors
    /// [`SendError::Journal`].
    pub fn finish(&self, patience: Patience) -> Result<Vec<Finished>, SendError> {
        block_on(self.async_sender(&self.endpoint()?).finish(patience))
    }

    /// Connects if necessary, and returns an `Endpoint` for one call of the async sender. Its
    /// `Round` fails over between the network's nodes, and gives up once all have been tried.
    fn endpoint(&self) -> Result<Printable, SendError> {
        let connection =
            self.remote.connection().map_err(|error| SendError::Call(printable(error)))?;
        Ok(Printable(Round::new(&connection)))
    }

    /// Builds the client library's async sender for this account.
    fn async_sender<'b>(&'b self, endpoint: &'b Printable) -> smt_client::send::Sender<'b> {
        let Sender { network, journal, on_resend, .. } = self;
        smt_client::send::Sender { endpoint, network, journal: journal.clone(), on_resend }
    }
}

/// An endpoint whose errors are reduced to one line, so that a command can print them.
struct Printable(Round);

impl Endpoint for Printable {
    /// Sends `query` to the current node, and prepares any error for printing.
    fn ask<'a>(&'a self, query: Query<'a>) -> BoxFuture<'a, smt_client::Result<Value>> {
        Box::pin(async move {
            let mut reply = self.0.ask(query).await.map_err(printable);
            // The error `not_a_node` means that the reply was not a node's. A proxy may send its
            // own error page even though it has forwarded the payment, so treat that error as
            // retryable.
            if let (Query::Submit(..) | Query::SubmitAll(..) | Query::Outcome(..), Err(error)) =
                (query, &mut reply)
            {
                error.retryable |= error.is(&["not_a_node"]);
            }
            reply
        })
    }

    /// Switches to another node after an unusable answer. Returns whether a retry is worthwhile.
    fn fail_over(&self) -> bool {
        self.0.fail_over()
    }
}

/// Returns a line to append to a payment's report, which explains that an earlier command has made
/// the payment. The line begins with a line feed. The result is empty unless `is_resumed` is set.
#[must_use]
pub fn resumed(is_resumed: bool, has_idempotency_key: bool) -> &'static str {
    match (is_resumed, has_idempotency_key) {
        (true, false) => "\nthis continued an earlier command; to pay again, repeat the command",
        (true, true) => {
            "\nan earlier command with this idempotency key has signed it; nothing more was paid"
        }
        (false, _) => "",
    }
}
