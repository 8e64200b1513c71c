//! Builds the [`Receipt`]s of final payments. For many payments of one batch, the batch and its
//! [applied records](smt_types::vote::Applied) are read only once.
//!
//! A client also needs the hand-overs that lead from the genesis committee to the committee that
//! signed. Within the node and between replicas, receipts omit them. They are added when a receipt
//! is sent to a client ([`Receipts::for_client`]).
//!
//! A cut can keep a payment that never gets a quorum of applied records, for example if its
//! committee closes first. Clients then get its history receipt ([`Receipts::of_history`]).

use crate::context::{self, after};
use crate::forwarder::{Forwarder, Request};
use crate::node::{self, Node};
use crate::payments::batches::{Batches, RecentBatches};
use crate::payments::records::Records;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{ById, ByIds, ReceiptReply};
use smt_api::wire::HexBytes;
use smt_consensus::stored;
use smt_consensus::timeouts::Wait;
use smt_replica::peers::forwarded::RECEIPTS;
use smt_types::proof::{HistoryReceipt, Record};
use smt_types::receipt::{MAX_RECEIPT_BYTES, Receipt};
use smt_types::{Bounded, Canonical, Digest, Epoch, PaymentId, RealChecker, Slot, Succession};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// The maximum time to wait for the missing applied records of payments that are already in a cut.
const RECEIPT_WAIT: Duration = Duration::from_secs(1);

/// Maximum number of ids per request to another replica, so that the receipts fit into one answer.
const IDS_PER_REQUEST_MAX: usize = 256;

/// The maximum total size of the hand-overs in the receipts of one call, in bytes, so that the
/// answer can be forwarded between replicas. The first receipt is exempt.
pub(crate) const HAND_OVER_BYTES_MAX: usize = 2 << 20;

/// A payment whose receipt is wanted. If its slot is known, the core can find the payment without
/// searching all batches in memory.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wanted {
    pub(crate) id: PaymentId,
    pub(crate) slot: Option<Slot>,
}

fn not_yet(id: &PaymentId) -> RpcError {
    let text = format!(
        "payment {id} is not final yet, or no replica that is connected here has its receipt"
    );
    RpcError::new(ErrorKind::NotYet, text)
}

/// Decodes a receipt from another replica, which may be Byzantine. Returns `None` unless it proves
/// that a committee of `succession` has made the payment `id` final.
fn verified(bytes: &[u8], id: PaymentId, succession: &Succession) -> Option<Receipt> {
    let receipt = Receipt::from_bytes(bytes, MAX_RECEIPT_BYTES).ok()?;
    let receipt = Receipt { hand_overs: Bounded::default(), ..receipt };
    let signers = succession.committees().find(|one| one.digest() == receipt.header.committee)?;
    (receipt.verify(signers, &RealChecker).ok()?.id() == id).then_some(receipt)
}

pub(crate) struct Receipts {
    node: Node,
    forwarder: Arc<Forwarder>,
    records: Arc<Records>,
    recent_batches: RecentBatches,
}

impl Receipts {
    pub(crate) fn new(node: Node, forwarder: Arc<Forwarder>, records: Arc<Records>) -> Receipts {
        Receipts { node, forwarder, records, recent_batches: RecentBatches::new() }
    }

    /// Returns the digest of each payment's batch, and the payment's index in that batch. An item
    /// is `None` for an unknown payment, and `Some(None)` for a known payment that is not in a
    /// batch yet.
    async fn positions_of(
        &self,
        wanted: &[Wanted],
    ) -> Result<Vec<Option<Option<(Digest, u16)>>>, RpcError> {
        let reader = self.node.committed();
        let stored = wanted.iter().map(|payment| {
            stored::payment(reader, &payment.id).map(|(digest, index, _)| Some((digest, index)))
        });
        let mut positions: Vec<Option<Option<(Digest, u16)>>> =
            node::reading(wanted.len(), || stored.collect());
        let not_in_store: Vec<Wanted> =
            positions.iter().zip(wanted).filter(|(p, _)| p.is_none()).map(|(_, w)| *w).collect();
        if not_in_store.is_empty() {
            return Ok(positions);
        }
        let found = self.node.ask(move |replica, disk| {
            let without_slot: BTreeSet<PaymentId> =
                not_in_store.iter().filter(|w| w.slot.is_none()).map(|w| w.id).collect();
            let mut seen = if without_slot.is_empty() {
                BTreeMap::new()
            } else {
                replica.find_payments(&without_slot)
            };
            let position = |payment: &Wanted| {
                let live = match &payment.slot {
                    Some(slot) => replica.payment_position(&payment.id, slot).map(Some),
                    None => seen.remove(&payment.id).map(|(_, position)| position),
                };
                // A cut may have moved the payment from the live state to the store since we read
                // the store above.
                let joined =
                    || stored::payment(disk, &payment.id).map(|(batch, at, _)| Some((batch, at)));
                live.or_else(joined)
            };
            not_in_store.iter().map(position).collect::<Vec<_>>()
        });
        let mut found = found.await?.into_iter();
        for position in positions.iter_mut().filter(|position| position.is_none()) {
            *position = found.next().flatten();
        }
        Ok(positions)
    }

    async fn receipts(&self, wanted: &[Wanted]) -> Vec<Result<Receipt, RpcError>> {
        let positions = match self.positions_of(wanted).await {
            Ok(positions) => positions,
            Err(error) => return wanted.iter().map(|_| Err(error.clone())).collect(),
        };
        let quorum = self.node.quorum();
        let mut batches = Batches::default();
        let each = wanted.iter().zip(positions).map(|(Wanted { id, .. }, position)| {
            let (digest, index) =
                position.ok_or_else(|| self.node.unknown(id))?.ok_or_else(|| not_yet(id))?;
            // If this node lacks old epochs, a missing batch may have been deleted. `unknown` then
            // returns the error `pruned`.
            let missing = || {
                if self.node.first_kept() == Epoch(0) { not_yet(id) } else { self.node.unknown(id) }
            };
            let record = batches.get(self.node.committed(), &digest).ok_or_else(missing)?;
            record.receipt(index, quorum).ok_or_else(|| not_yet(id))
        });
        // Let other tasks move off this thread, because a thousand receipts take a few milliseconds
        // of reading and hashing.
        tokio::task::block_in_place(|| each.collect())
    }

    /// Returns the receipts of final payments. If this replica lacks signatures, for example
    /// because it was offline, it requests those receipts from the other replicas of the shard.
    pub(super) async fn build_or_fetch(&self, wanted: &[Wanted]) -> Vec<Result<Receipt, RpcError>> {
        let mut receipts = self.receipts(wanted).await;
        for (node, _) in self.node.view.peer_book.of_shard(self.node.id().shard) {
            let is_lacking = |receipt: &Result<Receipt, RpcError>| {
                receipt
                    .as_ref()
                    .is_err_and(|error| matches!(error.kind, ErrorKind::NotYet | ErrorKind::Pruned))
            };
            let lacking: Vec<usize> = (0..receipts.len())
                .filter(|at| receipts.get(*at).is_some_and(is_lacking))
                .collect();
            if lacking.is_empty() {
                break;
            }
            let Some(succession) = self.node.view.roster.of(node.shard) else { break };
            for part in lacking.chunks(IDS_PER_REQUEST_MAX) {
                let ids = part
                    .iter()
                    .filter_map(|at| wanted.get(*at))
                    .map(|payment| payment.id.into())
                    .collect();
                let request = Request::query(RECEIPTS, &ByIds { ids })
                    .within(self.node.handle.timeout(Wait::Receipts));
                let asked = self.forwarder.ask_replica(node, &request).await;
                let Ok(found) = asked as Result<Vec<Option<HexBytes>>, RpcError> else { break };
                node::reading(part.len(), || {
                    for (at, bytes) in part.iter().zip(found) {
                        let receipt = bytes
                            .and_then(|bytes| verified(&bytes.0, wanted.get(*at)?.id, &succession));
                        if let (Some(receipt), Some(slot)) = (receipt, receipts.get_mut(*at)) {
                            *slot = Ok(receipt);
                        }
                    }
                });
            }
        }
        receipts
    }

    /// Adds to a receipt the hand-overs that lead from the genesis to the committee that signed it.
    /// If that committee has since been replaced, the hand-over that closed it is added too.
    /// Returns `None` if this node does not know the committee yet.
    pub(crate) fn for_client(&self, receipt: &Receipt) -> Option<Receipt> {
        let succession = self.node.view.roster.of(receipt.header.shard)?;
        let before = succession
            .committees()
            .position(|committee| committee.digest() == receipt.header.committee)?;
        // A Byzantine signer may have put an epoch in its applied record that lies after the
        // committee closed. The closing hand-over would expose that and make the receipt invalid,
        // so leave it out in this case.
        let latest = receipt.applied.iter().map(|part| part.open_epoch).max()?;
        let closing = succession
            .hand_overs()
            .nth(before)
            .filter(|last| Some(latest) <= last.header.epoch.next());
        let hand_overs = succession.hand_overs().take(before).chain(closing).cloned().collect();
        Some(Receipt { hand_overs: Bounded::truncated(hand_overs), ..receipt.clone() })
    }

    /// Returns the history receipt of a payment for which no replica has an ordinary receipt, if a
    /// cut has kept the payment.
    pub(super) async fn of_history(&self, id: PaymentId) -> Option<HistoryReceipt> {
        self.records.prove_payment(id).await
    }

    pub(crate) async fn get_receipt(&self, params: ById) -> Result<ReceiptReply, RpcError> {
        let id: PaymentId = params.id.into();
        if let Some(receipt) =
            self.node.archived_receipt(id.0, |record| matches!(record, Record::Payment(_))).await?
        {
            return Ok(ReceiptReply { receipt: HexBytes(receipt.to_bytes()) });
        }
        self.node.check_not_void(&id)?;
        let receipts = self.build_or_fetch(&[Wanted { id, slot: None }]).await;
        let receipt = receipts.into_iter().next().unwrap_or_else(|| Err(self.node.unknown(&id)));
        let bytes = match receipt {
            Ok(receipt) => self.for_client(&receipt).ok_or_else(|| not_yet(&id))?.to_bytes(),
            Err(error) => self.of_history(id).await.ok_or(error)?.to_bytes(),
        };
        Ok(ReceiptReply { receipt: HexBytes(bytes) })
    }

    /// Serves [`RECEIPTS`], the request of another replica that lacks applied records.
    pub(crate) async fn for_replica(&self, params: ByIds) -> Vec<Option<HexBytes>> {
        let wanted: Vec<_> =
            params.ids.into_iter().map(|id| Wanted { id: id.into(), slot: None }).collect();
        self.receipts(&wanted)
            .await
            .into_iter()
            .map(|receipt| Some(HexBytes(receipt.ok()?.to_bytes())))
            .collect()
    }

    /// Returns the receipts of payments that have just become final. `finals` has each payment with
    /// its batch position, if known. Receipts that are not available within a second, or by the
    /// deadline, are left out.
    pub(super) async fn of_final(
        &self,
        finals: Vec<(Wanted, Option<(Digest, u16)>)>,
    ) -> HashMap<PaymentId, Receipt> {
        let (mut receipts, mut lacking) = (HashMap::new(), Vec::new());
        node::reading(finals.len(), || {
            for (payment, position) in finals {
                match position.and_then(|position| {
                    self.recent_batches.receipt(self.node.committed(), position, self.node.quorum())
                }) {
                    Some(receipt) => drop(receipts.insert(payment.id, receipt)),
                    None => lacking.push(payment),
                }
            }
        });
        // A cut may be decided before the last signature of a receipt has arrived, so wait briefly
        // for late applied records.
        let (mut records, deadline) =
            (self.node.handle.events.late_records(), context::deadline().min(after(RECEIPT_WAIT)));
        while !lacking.is_empty() {
            let found = self.build_or_fetch(&lacking).await;
            for (payment, receipt) in std::mem::take(&mut lacking).into_iter().zip(found) {
                match receipt {
                    Ok(receipt) => drop(receipts.insert(payment.id, receipt)),
                    Err(error) if error.kind == ErrorKind::NotYet => lacking.push(payment),
                    Err(_) => {}
                }
            }
            let is_over = lacking.is_empty() || Instant::now() >= deadline;
            if is_over || !matches!(timeout_at(deadline, records.changed()).await, Ok(Ok(()))) {
                break;
            }
        }
        receipts
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_api::example;

    #[test]
    fn a_peers_receipt_counts_only_with_the_signatures_of_a_quorum() {
        let succession = Succession::new(Arc::new(example::committee()));
        let receipt = example::receipt();
        let id = receipt.payment.payment.id();
        assert_eq!(verified(&receipt.to_bytes(), id, &succession), Some(receipt.clone()));
        assert_eq!(verified(&receipt.to_bytes(), PaymentId(Digest([0; 32])), &succession), None);
        let mut parts = receipt.applied.clone().into_inner();
        parts[1].signature = parts[0].signature;
        let forged = Receipt { applied: Bounded::truncated(parts), ..receipt };
        assert_eq!(verified(&forged.to_bytes(), id, &succession), None);
    }
}
