//! Receipts of final payments. For many payments of a batch, the batch and its applied records are read once.
//!
//! Within the node and between replicas a receipt has no hand-overs. It gets them when it leaves for a client ([`Local::for_client`]).

use crate::payments::accounts::Local;
use crate::payments::batches::Batches;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::ByIds;
use smt_api::wire::HexBytes;
use smt_consensus::archive;
use smt_consensus::timeouts::Wait;
use smt_replica::peers::forwarded::RECEIPTS;
use smt_types::receipt::{MAX_RECEIPT_BYTES, Receipt};
use smt_types::{Bounded, Canonical, Digest, Epoch, PaymentId, Slot};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of ids per request to another replica, so that the receipts fit into one answer.
const NEAR_MAX: usize = 256;

/// Most bytes of hand-overs in the receipts of one call, so that its answer fits between replicas. The first receipt is exempt.
pub(crate) const HAND_OVER_BYTES_MAX: usize = 2 << 20;

/// A payment whose receipt is wanted. With its slot, it is found without searching all live batches.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wanted {
    pub(crate) id: PaymentId,
    pub(crate) slot: Option<Slot>,
}

fn not_yet(id: &PaymentId) -> RpcError {
    let text = format!("payment {id} is not final yet, or no replica that is connected here has its receipt");
    RpcError::new(ErrorKind::NotYet, text)
}

impl Local {
    /// The positions of payments in batches, in a cut or live. The outer `Option` tells whether the payment is known.
    async fn positions_of(&self, wanted: &[Wanted]) -> Result<Vec<Option<Option<(Digest, u16)>>>, RpcError> {
        let reader = self.committed();
        let stored = wanted
            .iter()
            .map(|payment| archive::payment(&reader, &payment.id).map(|(digest, index, _)| Some((digest, index))));
        let mut positions: Vec<Option<Option<(Digest, u16)>>> =
            crate::payments::accounts::reading(wanted.len(), || stored.collect());
        let open: Vec<Wanted> = positions.iter().zip(wanted).filter(|(p, _)| p.is_none()).map(|(_, w)| *w).collect();
        if open.is_empty() {
            return Ok(positions);
        }
        let found = self.handle.ask(move |replica, disk| {
            let blind: BTreeSet<PaymentId> = open.iter().filter(|w| w.slot.is_none()).map(|w| w.id).collect();
            let mut seen = if blind.is_empty() { BTreeMap::new() } else { replica.find_payments(&blind) };
            let position = |payment: &Wanted| {
                let live = match &payment.slot {
                    Some(slot) => replica.payment_position(&payment.id, slot).map(Some),
                    None => seen.remove(&payment.id).map(|(_, position)| position),
                };
                // A cut may have removed it from the live state since the first look.
                let joined = || replica.joined(disk, &payment.id).map(|(digest, index, _)| Some((digest, index)));
                live.or_else(joined)
            };
            open.iter().map(position).collect::<Vec<_>>()
        });
        let mut found = found.await?.into_iter();
        for position in positions.iter_mut().filter(|position| position.is_none()) {
            *position = found.next().flatten();
        }
        Ok(positions)
    }

    /// Receipts of this shard's payments from this replica's own records.
    pub(crate) async fn receipts(&self, wanted: &[Wanted]) -> Vec<Result<Receipt, RpcError>> {
        let positions = match self.positions_of(wanted).await {
            Ok(positions) => positions,
            Err(error) => return wanted.iter().map(|_| Err(error.clone())).collect(),
        };
        let quorum = self.quorum();
        let mut batches = Batches::default();
        let each = wanted.iter().zip(positions).map(|(Wanted { id, .. }, position)| {
            let (digest, index) = position.ok_or_else(|| self.unknown(id))?.ok_or_else(|| not_yet(id))?;
            let missing = || if self.first_kept() == Epoch(0) { not_yet(id) } else { self.unknown(id) };
            let record = batches.get(&self.committed(), &digest).ok_or_else(missing)?;
            record.receipt(index, quorum).ok_or_else(|| not_yet(id))
        });
        // A thousand receipts take some milliseconds of reading and hashing.
        tokio::task::block_in_place(|| each.collect())
    }

    /// Receipts of final payments. If this replica was offline and lacks signatures, asks other replicas of the shard.
    pub(crate) async fn receipts_here_or_near(&self, wanted: &[Wanted]) -> Vec<Result<Receipt, RpcError>> {
        let mut receipts = self.receipts(wanted).await;
        for (node, _) in self.view.peer_book.of_shard(self.handle.node().shard) {
            let is_lacking = |receipt: &Result<Receipt, RpcError>| {
                receipt.as_ref().is_err_and(|error| matches!(error.kind, ErrorKind::NotYet | ErrorKind::Pruned))
            };
            let lacking: Vec<usize> =
                (0..receipts.len()).filter(|at| receipts.get(*at).is_some_and(is_lacking)).collect();
            if lacking.is_empty() {
                break;
            }
            for part in lacking.chunks(NEAR_MAX) {
                let ids = part.iter().filter_map(|at| wanted.get(*at)).map(|payment| payment.id.into()).collect();
                let asked = self.ask_replica(node, RECEIPTS, &ByIds { ids }, self.handle.timeout(Wait::Receipts)).await;
                let Ok(found) = asked as Result<Vec<Option<HexBytes>>, RpcError> else { break };
                for (at, bytes) in part.iter().zip(found) {
                    let receipt = bytes.and_then(|bytes| Receipt::from_bytes(&bytes.0, MAX_RECEIPT_BYTES).ok());
                    // Even a replica of our committee may be faulty: check that it is the requested payment.
                    let asked = wanted.get(*at).map(|payment| payment.id);
                    let receipt = receipt.filter(|receipt| Some(receipt.payment.payment.id()) == asked);
                    if let (Some(receipt), Some(slot)) = (receipt, receipts.get_mut(*at)) {
                        *slot = Ok(receipt);
                    }
                }
            }
        }
        receipts
    }

    /// A receipt with the hand-overs up to its committee, and the one that has closed that. `None` if its committee is not known here yet.
    pub(crate) fn for_client(&self, receipt: &Receipt) -> Option<Receipt> {
        let succession = self.view.roster.of(receipt.header.shard)?;
        let before = succession.committees().position(|committee| committee.digest() == receipt.header.committee)?;
        // A liar among the signers may have named an epoch after the closing. With that hand-over the receipt would be invalid.
        let latest = receipt.applied.iter().map(|part| part.open_epoch).max()?;
        let closing = succession.hand_overs().nth(before).filter(|last| Some(latest) <= last.header.epoch.next());
        let hand_overs = succession.hand_overs().take(before).chain(closing).cloned().collect();
        Some(Receipt { hand_overs: Bounded::truncated(hand_overs), ..receipt.clone() })
    }

    /// The receipt of one payment for a client, from this or another replica of the shard.
    pub(crate) async fn receipt_of(&self, id: &PaymentId) -> Result<Receipt, RpcError> {
        let receipts = self.receipts_here_or_near(&[Wanted { id: *id, slot: None }]).await;
        let receipt = receipts.into_iter().next().unwrap_or_else(|| Err(self.unknown(id)))?;
        self.for_client(&receipt).ok_or_else(|| not_yet(id))
    }
}
