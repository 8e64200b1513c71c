//! Sends payments for a command: the blocking form of [`smt_client::send::Sender`], over a
//! command's connection.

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
use smt_types::{Address, PaymentId, Seq, SignedPayment};

/// An open payment, and what became of it.
pub type Finished = (Entry, Result<Sent, SendError>);

/// One account's payments in one network.
pub struct Sender<'a> {
    remote: &'a Remote,
    /// The network, pinned.
    pub network: &'a Network,
    /// The account's journal.
    pub journal: Journal,
    on_resend: fn(Seq, PaymentId),
}

impl<'a> Sender<'a> {
    /// The sender for an account.
    #[must_use]
    pub fn new(remote: &'a Remote, network: &'a Network, payer: Address) -> Sender<'a> {
        Sender { remote, network, journal: network.journal(payer), on_resend: |_, _| {} }
    }

    /// Calls `on_resend` with seq and id of each payment that is sent again before a new one.
    #[must_use]
    pub fn telling(self, on_resend: fn(Seq, PaymentId)) -> Sender<'a> {
        Sender { on_resend, ..self }
    }

    /// Signs and sends a payment, or continues the one that the request stands for.
    ///
    /// # Errors
    /// [`SendError`]; the variants say whether something was signed.
    pub fn send(
        &self,
        key: &SecretKey,
        request: &Request,
        patience: Patience,
    ) -> Result<Sent, SendError> {
        block_on(self.rules(&self.endpoint()?).send(&Key::from(key.clone()), request, patience))
    }

    /// Records and sends a payment that was signed earlier, here or elsewhere.
    ///
    /// # Errors
    /// [`SendError`].
    pub fn submit(&self, signed: &SignedPayment, patience: Patience) -> Result<Sent, SendError> {
        block_on(self.rules(&self.endpoint()?).submit(signed, patience))
    }

    /// Sends all open payments that no other process is sending.
    ///
    /// # Errors
    /// [`SendError::Journal`].
    pub fn finish(&self, patience: Patience) -> Result<Vec<Finished>, SendError> {
        block_on(self.rules(&self.endpoint()?).finish(patience))
    }

    fn endpoint(&self) -> Result<Printable, SendError> {
        let connection =
            self.remote.connection().map_err(|error| SendError::Call(printable(error)))?;
        Ok(Printable(Round::new(&connection)))
    }

    fn rules<'b>(&'b self, endpoint: &'b Printable) -> smt_client::send::Sender<'b> {
        let Sender { network, journal, on_resend, .. } = self;
        smt_client::send::Sender { endpoint, network, journal: journal.clone(), on_resend }
    }
}

/// An endpoint whose errors can become part of a line that the command prints.
struct Printable(Round);

impl Endpoint for Printable {
    fn ask<'a>(&'a self, query: Query<'a>) -> BoxFuture<'a, smt_client::Result<Value>> {
        Box::pin(async move {
            let mut reply = self.0.ask(query).await.map_err(printable);
            // A proxy may answer with a page of its own, and still have passed the payment on.
            if let (Query::Submit(..) | Query::SubmitAll(..) | Query::Outcome(..), Err(error)) =
                (query, &mut reply)
            {
                error.retryable |= error.is(&["not_a_node"]);
            }
            reply
        })
    }

    fn fail_over(&self) -> bool {
        self.0.fail_over()
    }
}

/// The last line of a payment's report, with its line feed in front. It is empty unless an earlier
/// command has made the payment.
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
