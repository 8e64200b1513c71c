//! Proves which payments used a payer's earlier seqs. A wallet needs this to search its past
//! payments for an idempotency key.

use super::accounts::HISTORY_READS_MAX;
use super::lookup::Lookup;
use super::receipts::{Receipts, Wanted};
use crate::node;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{PayerReceipts, PayerReceiptsQuery};
use smt_api::wire::HexBytes;
use smt_consensus::{Ledger as _, Reader as _, stored};
use smt_store::Column;
use smt_types::{Canonical as _, Epoch, Seq, Slot};

/// The total size of receipts, in bytes, at which a page is full. Receipts are long if the
/// committee has changed often.
const PAGE_BYTES: usize = 128 << 10;

impl Lookup {
    /// Serves `smt_getPayerReceipts`: returns the receipts of a payer's seqs, counting down from
    /// `before - 1`. The page ends at the first seq for which no receipt is available. If the seq
    /// `before - 1` is itself void, the reply has a proof of that instead.
    pub(crate) async fn get_payer_receipts(
        &self,
        receipts: &Receipts,
        params: PayerReceiptsQuery,
    ) -> Result<PayerReceipts, RpcError> {
        let payer = self.node.address(&params.address)?;
        let seqs = (0..params.before.0).rev().take(params.page_size() as usize);
        let slots: Vec<Slot> = seqs.map(|seq| Slot { payer, seq: Seq(seq) }).collect();
        let Some(first) = slots.first().copied() else { return Ok(PayerReceipts::default()) };
        // Ask the core before reading the store. In this order nothing is missed, because a payment
        // that the core no longer holds is already in the store.
        let asked = self.node.ask(move |replica, _| {
            // A slot's *holder* is the payment that occupies it in the core's memory. `cut_seq` is
            // the payer's next seq at the newest cut.
            let held: Vec<_> = slots.iter().map(|slot| (*slot, replica.holder(slot))).collect();
            (held, replica.ledger().cut_seq(&payer))
        });
        let (held, cut_seq) = asked.await?;
        // `paid_at` searches the payer's stored history. Each store read uses one item of `reads`.
        let mut reads = 0..HISTORY_READS_MAX;
        let wanted = held.into_iter().map_while(|(slot, holder)| {
            Some(Wanted {
                id: holder.or_else(|| self.accounts.paid_at(&slot, &mut reads))?,
                slot: Some(slot),
            })
        });
        let wanted: Vec<Wanted> = tokio::task::block_in_place(|| wanted.collect());
        let (mut page, mut bytes) = (PayerReceipts::default(), 0);
        for found in receipts.build_or_fetch(&wanted).await {
            // `for_client` adds the hand-overs that a client needs to verify the receipt.
            let found = found
                .ok()
                .filter(|_| bytes < PAGE_BYTES)
                .and_then(|receipt| receipts.for_client(&receipt));
            let Some(receipt) = found.map(|receipt| receipt.to_bytes()) else { break };
            bytes = bytes.saturating_add(receipt.len());
            page.receipts.push(HexBytes(receipt));
        }
        if !page.receipts.is_empty() {
            return Ok(page);
        }
        // Not even the first seq has a receipt. Find out whether it is undecided, void or pruned.
        let text = format!("this node cannot prove what became of seq {}", first.seq);
        // If the reads have run out, the next call continues the search.
        if first.seq >= cut_seq || reads.is_empty() {
            return Err(RpcError::new(ErrorKind::NotYet, text));
        }
        // The search needs account histories, which an operator can turn off. `first_in_store` is
        // the epoch from which they are complete, so 0 means that nothing has been pruned.
        self.accounts.check_histories()?;
        match (
            tokio::task::block_in_place(|| self.voided_in(&first)),
            self.accounts.first_in_store(),
        ) {
            (Some(epoch), _) => {
                Ok(PayerReceipts { void: Some(self.prove_slot(first, epoch).await?), ..page })
            }
            (None, Epoch(0)) if self.node.view.genesis.predecessor.is_some() => Err(node::pruned(
                &format!("{text}, which may be from before the network's restart"),
                Epoch(0),
            )),
            (None, Epoch(0)) => Err(RpcError::new(ErrorKind::NotYet, text)),
            (None, first_kept) => Err(node::pruned(&text, first_kept)),
        }
    }

    /// Returns the epoch whose cut voided `slot`. It searches the epochs that have void slots,
    /// starting at the epoch of the payer's previous payment.
    fn voided_in(&self, slot: &Slot) -> Option<Epoch> {
        let (reader, mut reads) = (self.node.committed(), 0..HISTORY_READS_MAX);
        let mut from = self.accounts.last_paid_in(slot, &mut reads)?;
        for _ in reads {
            // Find the next epoch with a void slot. `reads` limits the number of these look-ups.
            let (key, _) = reader.range(Column::Voided, &[], &stored::epoch_key(from), 1).pop()?;
            let epoch = Epoch(u64::from_be_bytes(*key.first_chunk()?));
            if stored::decision(&reader, epoch)
                .is_some_and(|decision| decision.value.voids.contains(slot))
            {
                return Some(epoch);
            }
            from = epoch.next()?;
        }
        None
    }
}
