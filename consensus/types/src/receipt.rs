//! Receipts, which prove offline that a payment is final.
//!
//! A payment is final once a quorum of q replicas has signed that it applied the payment.
//!
//! Byte layout: `rcpt` · version u8 · batch header · signed payment · batch path · count u32 and
//! that many applied parts {replica u8, bits, open epoch u64, signature 64 B} · count u32 and that
//! many hand-overs. There must be exactly q parts, in ascending order of replica, each with the
//! payment's bit set. Every byte is hashed, signed or fixed by a rule, so flipping any bit makes
//! verification fail.

use crate::batch::{BatchHeader, BatchPath};
use crate::codec::{Bounded, Label, ascends};
use crate::committee::{Committee, MAX_REPLICAS};
use crate::payment::SignedPayment;
use crate::seat::{HandOver, MAX_HAND_OVER_BYTES, MAX_HAND_OVERS, SeatError, Succession};
use crate::signer::Checker;
use crate::vote::Applied;
use crate::{Bitmap, Epoch, PaymentId, ReplicaIndex, Signature};
use borsh::{BorshDeserialize, BorshSerialize};
use std::io;
use std::sync::Arc;

const LABEL: Label = Label { mark: *b"rcpt", version: 1 };

/// The maximum size of a receipt, in bytes.
pub const MAX_RECEIPT_BYTES: usize = 8 * 1024 + MAX_HAND_OVERS * MAX_HAND_OVER_BYTES;

/// One replica's [applied record](crate::vote::Applied), without the fields that follow from the
/// batch header.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct AppliedPart {
    /// The signer.
    pub replica: ReplicaIndex,
    /// The payments of the batch that the signer has applied.
    pub bits: Bitmap,
    /// The signer's [open epoch](crate::vote::Applied::open_epoch) at the time of signing.
    pub open_epoch: Epoch,
    /// The signature of the applied record.
    pub signature: Signature,
}

/// Proof that a payment is final.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Receipt {
    /// The header of the batch that contains the payment.
    pub header: BatchHeader,
    /// The payment.
    pub payment: SignedPayment,
    /// The payment's Merkle path in the batch.
    pub path: BatchPath,
    /// The applied records of exactly one quorum.
    pub applied: Bounded<AppliedPart, MAX_REPLICAS>,
    /// The hand-overs from genesis to the committee that signed the receipt. If that committee is
    /// known to have [closed](crate::seat) since, the list also has the hand-over that closed it.
    /// So the signers are one of the last two committees that the list leads to.
    pub hand_overs: Bounded<HandOver, MAX_HAND_OVERS>,
}

impl BorshSerialize for Receipt {
    fn serialize<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        let Receipt { header, payment, path, applied, hand_overs } = self;
        (LABEL, header, payment, path, applied, hand_overs).serialize(writer)
    }
}

impl BorshDeserialize for Receipt {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<Receipt> {
        LABEL.check(reader)?;
        let (header, payment, path, applied, hand_overs) =
            BorshDeserialize::deserialize_reader(reader)?;
        Ok(Receipt { header, payment, path, applied, hand_overs })
    }
}

/// A payment that is proven to be final. It can only be obtained from [`Receipt::verify`], or by
/// verifying the history receipt of an archived payment.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct FinalPayment {
    payment: SignedPayment,
    epoch: Epoch,
    /// The first epoch of the committee that signed the receipt, and its last epoch if known.
    served: (Epoch, Option<Epoch>),
}

impl FinalPayment {
    /// Wraps a payment that a history receipt has proven to be in the cut of `epoch`. `since` is
    /// the first epoch of the committee that has signed the receipt's header.
    pub(crate) fn archived(payment: SignedPayment, epoch: Epoch, since: Epoch) -> FinalPayment {
        FinalPayment { payment, epoch, served: (since, None) }
    }

    /// Returns the payment.
    #[must_use]
    pub fn payment(&self) -> &SignedPayment {
        &self.payment
    }

    /// Returns the payment's id.
    #[must_use]
    pub fn id(&self) -> PaymentId {
        self.payment.payment.id()
    }

    /// Returns the first epoch of the committee that signed the receipt, and that committee's last
    /// epoch if the receipt proves it.
    #[must_use]
    pub fn served(&self) -> (Epoch, Option<Epoch>) {
        self.served
    }

    /// Returns the epoch by which a cut includes the payment. For an ordinary receipt this is the
    /// largest open epoch among the signatures, which a Byzantine signer can overstate. For an
    /// archived payment it is the epoch of the cut itself.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.epoch
    }
}

/// Why a receipt is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ReceiptError {
    /// The receipt is for a network, shard or committee that does not follow from the verifier's
    /// genesis.
    #[error("receipt is for another network, shard or committee")]
    Foreign,
    /// The payment is for another network.
    #[error("payment is for network {0}")]
    Network(crate::NetworkId),
    /// The payment is not in the batch.
    #[error("path does not lead from the payment to the batch root")]
    Path,
    /// The payer's signature does not verify.
    #[error("payer's signature does not verify")]
    Payer,
    /// The receipt does not have exactly q distinct signers in ascending order.
    #[error(
        "receipt carries {got} applied signatures, exactly {want} in ascending order are needed"
    )]
    Signers {
        /// The number of signatures that the receipt has.
        got: usize,
        /// The number of signatures in a quorum.
        want: usize,
    },
    /// A signer's part does not verify or does not cover the payment.
    #[error("applied signature of replica {0} does not verify for this payment")]
    Applied(ReplicaIndex),
    /// The hand-overs do not lead from genesis to the committee that signed.
    #[error("a hand-over in the receipt is invalid")]
    HandOver(#[from] SeatError),
    /// The committee had closed before the payment was applied.
    #[error("the receipt is for epoch {epoch}, but its committee has closed with epoch {closed}")]
    Closed {
        /// The largest open epoch among the signatures.
        epoch: Epoch,
        /// The committee's last epoch.
        closed: Epoch,
    },
}

impl Receipt {
    /// Verifies the whole receipt. `genesis` is the genesis committee of the payer's shard, from
    /// which the hand-overs lead to the committee that signed.
    ///
    /// This costs q + 1 ed25519 verifications, the hashes of the path, and a header's signatures
    /// for each hand-over.
    ///
    /// # Errors
    /// [`ReceiptError`] for the first check that fails.
    pub fn verify(
        &self,
        genesis: &Committee,
        checker: &dyn Checker,
    ) -> Result<FinalPayment, ReceiptError> {
        let succession =
            Succession::verify(Arc::new(genesis.clone()), self.hand_overs.iter(), checker)?;
        let mut last_two = succession.committees().rev().take(2);
        let committee = last_two
            .find(|one| one.digest() == self.header.committee)
            .ok_or(ReceiptError::Foreign)?;
        let epoch = self.verify_signed_by(committee, checker)?;
        let closed =
            succession.hand_over_after(committee.since()).map(|hand_over| hand_over.header.epoch);
        // Refuse signatures that a committee has made after it closed, but allow one extra epoch. A
        // slow replica might not apply a payment of the committee's last cut until that cut is
        // decided. Its applied record then names the following epoch as open.
        if let Some(closed) = closed.filter(|closed| epoch.0 > closed.0.saturating_add(1)) {
            return Err(ReceiptError::Closed { epoch, closed });
        }
        Ok(FinalPayment {
            payment: self.payment.clone(),
            epoch,
            served: (committee.since(), closed),
        })
    }

    /// Verifies the payment and the applied records, and returns the largest open epoch among them.
    fn verify_signed_by(
        &self,
        committee: &Committee,
        checker: &dyn Checker,
    ) -> Result<Epoch, ReceiptError> {
        let header = &self.header;
        if header.network != committee.network()
            || header.shard != committee.shard()
            || !committee.has(header.gateway)
        {
            return Err(ReceiptError::Foreign);
        }
        let payment = &self.payment.payment;
        if payment.network != header.network {
            return Err(ReceiptError::Network(payment.network));
        }
        if payment.payer.address().shard(header.shard.level()) != header.shard {
            return Err(ReceiptError::Foreign);
        }
        if self.path.root(self.payment.leaf(), header.count) != Some(header.root) {
            return Err(ReceiptError::Path);
        }
        if !checker.check(&payment.payer, &payment.id().0, &self.payment.signature) {
            return Err(ReceiptError::Payer);
        }
        let want = committee.quorum();
        if self.applied.len() != want || !ascends(&self.applied, |part| part.replica) {
            return Err(ReceiptError::Signers { got: self.applied.len(), want });
        }
        let digest = header.digest();
        for part in self.applied.iter() {
            let record = Applied {
                committee: header.committee,
                header: digest,
                replica: part.replica,
                bits: part.bits.clone(),
                open_epoch: part.open_epoch,
                signature: part.signature,
            };
            let covers = part.bits.count() == header.count && part.bits.get(self.path.index);
            let signed = committee.keys(part.replica).is_some_and(|keys| {
                checker.check(&keys.ed25519, &record.digest(), &part.signature)
            });
            if !covers || !signed {
                return Err(ReceiptError::Applied(part.replica));
            }
        }
        Ok(self.applied.iter().map(|part| part.open_epoch).max().unwrap_or_default())
    }
}
