//! Sends payments for a command: the blocking form of [`smt_client::send::Sender`], with one node.

use crate::endpoint::{Blocking, Endpoint};
use crate::network::Network;
use smt_client::Key;
use smt_client::blocking::block_on;
use smt_client::journal::{Entry, Journal};
use smt_client::send::{Patience, Request, SendError, Sent};
use smt_types::crypto::SecretKey;
use smt_types::{Address, PaymentId, Seq, SignedPayment};

/// An open payment, and what became of it.
pub type Finished = (Entry, Result<Sent, SendError>);

/// One account's payments in one network, through one endpoint.
pub struct Sender<'a> {
    endpoint: Blocking<'a>,
    /// The network, pinned.
    pub network: &'a Network,
    /// The account's journal.
    pub journal: Journal,
    on_resend: fn(Seq, PaymentId),
}

impl<'a> Sender<'a> {
    /// The sender for an account.
    #[must_use]
    pub fn new(endpoint: &'a dyn Endpoint, network: &'a Network, payer: Address) -> Sender<'a> {
        Sender { endpoint: Blocking(endpoint), network, journal: network.journal(payer), on_resend: |_, _| {} }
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
    pub fn send(&self, key: &SecretKey, request: &Request, patience: Patience) -> Result<Sent, SendError> {
        block_on(self.rules().send(&Key::from(key.clone()), request, patience))
    }

    /// Records and sends a payment that was signed earlier, here or elsewhere.
    ///
    /// # Errors
    /// [`SendError`].
    pub fn submit(&self, signed: &SignedPayment, patience: Patience) -> Result<Sent, SendError> {
        block_on(self.rules().submit(signed, patience))
    }

    /// Sends all open payments that no other process is sending.
    ///
    /// # Errors
    /// [`SendError::Journal`].
    pub fn finish(&self, patience: Patience) -> Result<Vec<Finished>, SendError> {
        block_on(self.rules().finish(patience))
    }

    fn rules(&self) -> smt_client::send::Sender<'_> {
        let Sender { endpoint, network, journal, on_resend } = self;
        smt_client::send::Sender { endpoint, network, journal: journal.clone(), on_resend }
    }
}

/// The last line of a payment's report, with its line feed in front. It is empty unless an earlier command has made the payment.
#[must_use]
pub fn resumed(is_resumed: bool, has_idempotency_key: bool) -> &'static str {
    match (is_resumed, has_idempotency_key) {
        (true, false) => "\nthis continued an earlier command; to pay again, repeat the command",
        (true, true) => "\nan earlier command with this idempotency key has signed it; nothing more was paid",
        (false, _) => "",
    }
}
