//! The *gate*, which checks the form, the committee and the signatures of all incoming messages.
//! The state machines accept only [`Verified`] values and [`VerifiedMessage`]s, and only the gate
//! can create those.
//!
//! The gate verifies every signature, with one exception in a triad (protocol.md 3.4). A replica
//! can receive a certificate for all payments of a batch before the batch itself. The replica has
//! not voted yet, so the certificate's two votes come from its two peers, which have both verified
//! the payers' signatures. The replica then skips these signatures, and does not vote on the batch.
//!
//! Checks that depend on the replica's state are left to the core, the replica's state machine.

mod committee;
pub(crate) mod verified;

pub use verified::{Refused, Submission, Verified, VerifiedMessage};

use crate::config::Network;
use crate::roster::Roster;
use committee::{CommitteeGate, Signed, caller, payer};
use smt_types::crypto::Cache;
use smt_types::header::{CertifiedHeader, HeaderError};
use smt_types::message::{Message, NodeId};
use smt_types::{Checker, Committee, SignedOperation, SignedPayment};
use std::sync::Arc;
use verified::BatchPayments;

/// Verifies the incoming messages and client requests of one replica.
#[derive(Clone)]
pub struct Gate {
    node: NodeId,
    network: Arc<Network>,
    roster: Roster,
    checker: Arc<dyn Checker>,
    /// The operations whose signatures have been verified recently.
    valid: Arc<Cache<()>>,
    /// The batches for which a certificate of all payments has arrived recently: header digest →
    /// number of payments.
    certified: Arc<Cache<u16>>,
}

/// The number of certificates that a gate remembers. A small number suffices, because the batch
/// directly follows its certificate.
const CERTIFICATES_KNOWN: usize = 1_024;

/// The number of verified operations that a gate remembers, which is a few seconds' worth.
const OPERATIONS_KNOWN: usize = 8_192;

fn header_refused(error: HeaderError) -> Refused {
    if matches!(error, HeaderError::Foreign(_)) {
        Refused::Foreign("header")
    } else {
        Refused::Signature("header")
    }
}

impl Gate {
    /// Creates a gate for `node`. Returns `None` if the network has no such shard.
    #[must_use]
    pub fn new(node: NodeId, network: Arc<Network>, checker: Arc<dyn Checker>) -> Option<Gate> {
        network.committee(node.shard)?;
        Some(Gate {
            node,
            roster: Roster::new(&network),
            network,
            checker,
            valid: Arc::new(Cache::new(OPERATIONS_KNOWN)),
            certified: Arc::new(Cache::new(CERTIFICATES_KNOWN)),
        })
    }

    /// Makes the gate use `roster`. The hand-overs that it verifies are added to that roster too.
    #[must_use]
    pub fn sharing(self, roster: Roster) -> Gate {
        Gate { roster, ..self }
    }

    /// Returns the committees that the gate knows.
    #[must_use]
    pub fn roster(&self) -> &Roster {
        &self.roster
    }

    /// Checks the signature of a client's payment.
    ///
    /// # Errors
    /// [`Refused::Signature`].
    pub fn payment(&self, payment: SignedPayment) -> Result<Verified<Submission>, Refused> {
        let submission = Submission::from(payment);
        let signed = &submission.payment;
        if self.checker.check(&signed.payment.payer, &submission.id.0, &signed.signature) {
            Ok(Verified(submission))
        } else {
            Err(Refused::Signature("payment"))
        }
    }

    /// Verifies clients' operations as one batch, as [`Gate::payments`] does. The results are in
    /// the same order.
    ///
    /// # Errors
    /// [`Refused::Signature`] for each operation whose signature is invalid.
    #[must_use]
    pub fn operations(
        &self,
        operations: Vec<SignedOperation>,
    ) -> Vec<Result<Verified<SignedOperation>, Refused>> {
        let (cache_keys, items): (Vec<_>, Vec<_>) = operations.iter().map(caller).unzip();
        let valid = self.checker.check_each(&items);
        let each = operations.into_iter().zip(cache_keys).zip(valid).map(
            |((operation, cache_key), is_valid)| {
                if is_valid {
                    self.valid.hold(&cache_key, ());
                    Ok(Verified(operation))
                } else {
                    Err(Refused::Signature("operation"))
                }
            },
        );
        each.collect()
    }

    /// Verifies clients' payments, and returns the results in the same order. An invalid signature
    /// fails only its own payment. If all are valid, this costs one batch verification.
    ///
    /// # Errors
    /// [`Refused::Signature`] for each payment whose signature is invalid.
    #[must_use]
    pub fn payments(
        &self,
        payments: Vec<Submission>,
    ) -> Vec<Result<Verified<Submission>, Refused>> {
        let items: Vec<Signed> = payments
            .iter()
            .map(|p| (p.payment.payment.payer, p.id.0, p.payment.signature))
            .collect();
        let valid = self.checker.check_each(&items);
        let each = payments.into_iter().zip(valid);
        each.map(
            |(payment, valid)| {
                if valid { Ok(Verified(payment)) } else { Err(Refused::Signature("payment")) }
            },
        )
        .collect()
    }

    /// Verifies a peer's message with every signature in it. Signatures that must all be valid are
    /// verified as one batch.
    ///
    /// # Errors
    /// [`Refused`] naming the first fault.
    pub fn message(&self, from: NodeId, message: Message) -> Result<VerifiedMessage, Refused> {
        let (here, checker) = (self.node.shard, self.checker.as_ref());
        let mut payments = BatchPayments::default();
        match &message {
            Message::Header(header) => self.header(header, header.header.shard == here)?,
            // Verify only the header of the sending shard. The core checks the credits against it.
            Message::Credits(batch) => {
                if batch.destination != here || batch.header.header.shard == here {
                    return Err(Refused::Foreign("credits"));
                }
                self.header(&batch.header, false)?;
            }
            Message::HandOver(hand_over) => {
                // If the roster has the hand-over already, `take` returns that verified copy
                // instead, so pass its result on.
                let message = Message::HandOver(Box::new(self.roster.take(hand_over, checker)?));
                return Ok(VerifiedMessage { message, payments });
            }
            Message::Ask(_) | Message::Chain(_) | Message::Cursor(_) => {}
            _ if from.shard != here => return Err(Refused::Foreign("message")),
            Message::HeaderSignature(signed) => {
                self.for_committee(&self.roster.signer_of(&signed.header)?.0).message(&message)?;
            }
            _ => {
                // Accept the records of any known committee, because a replica that is behind needs
                // those of closed ones. The core ignores all but its current committee's.
                let known = self.roster.of(here).ok_or(Refused::Foreign("message"))?;
                let named = known.committees().rev().find(|committee| message.is_of(committee));
                let gate = self.for_committee(named.ok_or(Refused::Unknown(message.kind()))?);
                payments = gate.message(&message)?;
            }
        }
        Ok(VerifiedMessage { message, payments })
    }

    /// Verifies the signatures of several messages in advance and all at once, which is cheaper
    /// than one by one. It covers batches, certificates, applied records and operations.
    ///
    /// This does not accept or refuse any message. It only fills the checker's cache of valid
    /// signatures, if the checker has one, so that [`Gate::message`] is faster afterwards.
    pub fn check_ahead<'a>(&self, messages: impl Iterator<Item = &'a Message>) {
        let Some(committee) = self.roster.newest(self.node.shard) else { return };
        let gate = self.for_committee(&committee);
        let mut certified = Vec::new();
        let signatures = |message: &Message| match message {
            Message::Batch(batch, vote) => {
                let mut items = gate.gateway_signatures(batch, vote.as_deref())?;
                if !certified.contains(&batch.header.digest()) {
                    items.extend(batch.payments.iter().map(payer));
                }
                Some(items)
            }
            Message::Excerpt(excerpt, _) => gate.excerpt_signatures(excerpt),
            Message::Certificate(certificate) => {
                certified.extend(gate.can_skip_payers(certificate).map(|_| certificate.header));
                gate.votes(certificate)
            }
            Message::Applied(applied) => Some(vec![gate.with_member_key(
                applied.replica,
                applied.digest(),
                applied.signature,
            )?]),
            Message::Operations(operations) => {
                Some(operations.iter().map(|signed| caller(signed).1).collect())
            }
            _ => None,
        };
        // Skip messages of other committees. A peer is not penalised for sending those, so without
        // this filter it could make us verify signatures at no cost to itself.
        let ours = messages.filter(|message| message.is_of(&committee));
        self.checker.check_all(&ours.filter_map(signatures).flatten().collect::<Vec<_>>());
    }

    /// Verifies a certified header. The keys of a closed committee might have leaked since it
    /// closed. So only its last header is accepted, unless `accepts_old` is set. Callers set that
    /// for the headers of our own shard.
    fn header(&self, certified: &CertifiedHeader, accepts_old: bool) -> Result<(), Refused> {
        let (committee, is_old) = self.roster.signer_of(&certified.header)?;
        if is_old && !accepts_old {
            return Err(Refused::Closed("header"));
        }
        certified.verify(&committee, self.checker.as_ref()).map_err(header_refused)
    }

    /// Checks a certified header of any shard.
    ///
    /// # Errors
    /// [`Refused`].
    pub fn certified(&self, certified: &CertifiedHeader) -> Result<(), Refused> {
        self.header(certified, certified.header.shard == self.node.shard)
    }

    /// Returns the checker that verifies signatures.
    #[must_use]
    pub fn checker(&self) -> &dyn Checker {
        self.checker.as_ref()
    }

    fn for_committee<'a>(&'a self, committee: &'a Committee) -> CommitteeGate<'a> {
        let Gate { node, network, checker, valid, certified, .. } = self;
        CommitteeGate {
            node: *node,
            network,
            committee,
            checker: checker.as_ref(),
            valid,
            certified,
        }
    }
}
