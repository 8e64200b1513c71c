//! Final payments that come from outside the stores: from users' receipts, and from archives.

use smt_consensus::Network;
use smt_types::proof::{HistoryReceipt, HistoryReceiptError};
use smt_types::receipt::ReceiptError;
use smt_types::{
    Checker, Epoch, HandOver, Receipt, ShardAddress, SignedPayment, SnapshotHeader, Succession,
};

/// Payments that one committee has provably made final.
#[derive(Clone, Debug)]
pub struct Evidence {
    pub(crate) shard: ShardAddress,
    /// The verified hand-overs that lead from the genesis to that committee.
    hand_overs: Vec<HandOver>,
    pub(crate) payments: Vec<SignedPayment>,
    /// The header of the cut that has the payments, if they come from an archive.
    pub(crate) cut: Option<SnapshotHeader>,
}

impl Evidence {
    /// Verifies a payment's receipt.
    ///
    /// # Errors
    /// [`ReceiptError`] if it is invalid, or belongs to another network.
    pub fn of_receipt(
        receipt: &Receipt,
        network: &Network,
        checker: &dyn Checker,
    ) -> Result<Evidence, ReceiptError> {
        let shard = receipt.header.shard;
        let proven =
            receipt.verify(network.committee(shard).ok_or(ReceiptError::Foreign)?, checker)?;
        // A receipt can also carry the hand-over that has closed its committee.
        let (since, _) = proven.served();
        let earlier = receipt.hand_overs.iter().filter(|hand_over| hand_over.header.epoch < since);
        let payments = vec![proven.payment().clone()];
        Ok(Evidence { shard, hand_overs: earlier.cloned().collect(), payments, cut: None })
    }

    /// Verifies a payment's history receipt, which an archive has made.
    ///
    /// # Errors
    /// [`HistoryReceiptError`] if it is invalid, belongs to another network, or proves no payment.
    pub fn of_history_receipt(
        receipt: &HistoryReceipt,
        network: &Network,
        checker: &dyn Checker,
    ) -> Result<Evidence, HistoryReceiptError> {
        let shard = receipt.header.shard;
        let committee = network.committee(shard).ok_or(HistoryReceiptError::Foreign)?;
        let payments = vec![receipt.verify_payment(&**committee, checker)?.payment().clone()];
        Ok(Evidence { shard, hand_overs: receipt.hand_overs.to_vec(), payments, cut: None })
    }

    /// Wraps the payments of an archived cut. The caller must have verified that the committee
    /// after `hand_overs` has certified them.
    #[must_use]
    pub fn of_verified_cut(
        header: SnapshotHeader,
        hand_overs: &[HandOver],
        payments: Vec<SignedPayment>,
    ) -> Evidence {
        Evidence {
            shard: header.shard,
            hand_overs: hand_overs.to_vec(),
            payments,
            cut: Some(header),
        }
    }

    /// Returns whether this evidence's committee has served after the cut of `epoch`, according to
    /// the `known` committees. An earlier committee's payments are all in that cut's state, and its
    /// keys may have leaked since.
    pub(crate) fn is_after(&self, epoch: Epoch, known: &Succession) -> bool {
        let closed = known.hand_overs().filter(|hand_over| hand_over.header.epoch <= epoch);
        let mut pairs = self.hand_overs.iter().zip(known.hand_overs());
        self.hand_overs.len() >= closed.count() && pairs.all(|(own, it)| own.header == it.header)
    }
}
