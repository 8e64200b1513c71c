//! Answers queries about the accounts of this shard: their balances, their histories, and the
//! payments that were credited to them.

use super::seq_search::SeqSearch;
use crate::context;
use crate::node::{Node, reading};
use crate::proofs::store::ProofStore;
use smt_api::convert::address_text;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema;
use smt_api::stage::Stage;
use smt_api::wire::Decimal;
use smt_consensus::{Ledger as _, stored};
use smt_replica::history::HistoryReader;
use smt_replica::watches::{Progress, Reached};
use smt_types::proof::Record;
use smt_types::{Amount, Epoch, PaymentId, Seq, Slot};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

const INCOMING_MAX: usize = 100;

/// The maximum number of store reads that one RPC call can spend on finding payments by their seqs.
pub(super) const HISTORY_READS_MAX: usize = 32_768;

/// The smallest such budget. It lets a repeated call get past a stretch of received payments.
const HISTORY_READS_MIN: usize = 512;

pub(crate) struct Accounts {
    pub(crate) node: Node,
    pub(crate) proofs: Arc<ProofStore>,
    pub(crate) seqs: SeqSearch,
}

impl Accounts {
    pub(crate) async fn get_account(
        &self,
        params: schema::ByAddress,
    ) -> Result<schema::Account, RpcError> {
        let address = self.node.address(&params.address)?;
        let hrp = self.node.view.hrp();
        let found = self.node.ask(move |replica, _| {
            let live = replica.ledger().account(&address);
            let cut = replica.ledger().cut_account(&address);
            let incoming: Vec<_> = replica.incoming(&address).take(INCOMING_MAX).cloned().collect();
            (live, cut, incoming, replica.decided())
        });
        let (live, cut, incoming, epoch) = found.await?;
        let live = match live {
            Some(live) => live,
            // Report an empty account if credits are on their way to it, or if it belongs to an
            // object, whose account is deleted while it is empty.
            None if !incoming.is_empty() || address.is_object() => {
                smt_consensus::ports::LiveAccount::default()
            }
            None => {
                let text = format!("{} has never received a payment", address.to_bech32(hrp));
                return Err(RpcError::new(ErrorKind::UnknownAccount, text));
            }
        };
        let level = self.node.level();
        let cut = cut.map_or((Amount::ZERO, Seq(0)), |account| (account.balance, account.next_seq));
        Ok(schema::Account {
            address: self.node.address_text(&address),
            shard: address.shard(level).into(),
            balance: Decimal(live.balance.0),
            next_seq: Decimal(live.next_seq.0),
            incoming: incoming
                .iter()
                .map(|credit| schema::IncomingPayment {
                    id: credit.payment.into(),
                    payer: address_text(&credit.payer, hrp),
                    shard: credit.payer.shard(level).into(),
                    amount: Decimal(credit.amount.0),
                    epoch: None,
                })
                .collect(),
            snapshot: schema::AccountSnapshot {
                epoch: Decimal(epoch.0),
                balance: Decimal(cut.0.0),
                next_seq: Decimal(cut.1.0),
            },
        })
    }

    pub(super) fn check_histories(&self) -> Result<(), RpcError> {
        let text = "this node keeps no account histories (`account_histories` is false), and has \
                    found no replica of the shard that does; ask an endpoint that keeps them";
        if self.node.handle.has_histories {
            Ok(())
        } else {
            Err(RpcError::new(ErrorKind::NotAvailable, text))
        }
    }

    /// Returns the epoch from which the account histories in the store are complete.
    pub(super) fn first_in_store(&self) -> Epoch {
        self.node.first_in_store().max(stored::histories_since(self.node.committed()))
    }

    /// Returns one call's budget of reads for finding payments by their seqs. Each read searches
    /// all spans of the index, so a longer history allows fewer.
    pub(super) fn history_reads(&self) -> Range<usize> {
        let spans = self.node.handle.store().spans().len();
        0..HISTORY_READS_MAX.div_ceil(spans.max(1)).max(HISTORY_READS_MIN)
    }

    /// Looks up the payment that used `slot` in the payer's history. Each store read consumes one
    /// item of `reads`. Returns `None` if the history has no such payment, or if `reads` runs out.
    pub(crate) fn paid_at(&self, slot: &Slot, reads: &mut Range<usize>) -> Option<PaymentId> {
        let key = (slot.payer, self.last_paid_in(slot, reads)?, false, slot.seq.0);
        let reader = self.node.committed();
        let row = stored::HISTORY.get(reader, key)?;
        HistoryReader::new(reader).entry(key, row).map(|entry| entry.id)
    }

    /// Looks up a payment that a cut has voided at `slot`. It consumes `reads` like
    /// [`Accounts::paid_at`].
    pub(super) fn voided_at(&self, slot: &Slot, reads: &mut Range<usize>) -> Option<PaymentId> {
        let reader = self.node.committed();
        let voids = stored::voids_from(reader, self.last_paid_in(slot, reads)?);
        voids.zip(reads).find_map(|((id, void), _)| (void == *slot).then_some(id))
    }

    /// Returns the epoch of the payer's last payment at or before `slot`, or 0 if its history has
    /// none. The result is `None` if the budget `reads` runs out.
    pub(super) fn last_paid_in(&self, slot: &Slot, reads: &mut Range<usize>) -> Option<Epoch> {
        let high = self.node.handle.status().epoch.saturating_add(2);
        self.seqs.last_paid_in(self.node.committed(), slot, high, reads)
    }

    /// Returns the epoch whose cut credited a payment from another shard, if any. Unlike
    /// `credited_epochs`, it also searches the archive.
    pub(crate) async fn credited_epoch(&self, id: &PaymentId) -> Option<Epoch> {
        if let Some(epoch) = stored::credited(self.node.committed(), *id) {
            return Some(epoch);
        }
        let (record, epoch, _) = self.node.archived(id.0).await.ok()??;
        matches!(record, Record::Credit(_)).then_some(epoch)
    }

    pub(crate) fn credited_epochs(&self, ids: &[PaymentId]) -> BTreeMap<PaymentId, Epoch> {
        let credited = |id: &PaymentId| Some((*id, stored::credited(self.node.committed(), *id)?));
        reading(ids.len(), || ids.iter().filter_map(credited).collect())
    }

    /// Waits until payments to accounts of this shard are credited. Returns the epochs, `None` for
    /// those not credited before the deadline.
    pub(crate) async fn wait_credited(&self, ids: &[PaymentId]) -> Vec<Option<Decimal<u64>>> {
        let (watch, ticket) =
            self.node.handle.events.watches.open(ids.iter().copied(), Stage::Credited);
        // We have subscribed to the payments' progress before this lookup, so no credit is missed:
        // either the lookup finds it, or `watch` receives it later.
        let found = self.credited_epochs(ids);
        let credited =
            |epoch: &Epoch| Reached { stage: Stage::Credited, epoch: Some(*epoch), final_at: None };
        ticket
            .start(ids.iter().map(|id| Ok(found.get(id).map_or(Stage::Received.into(), credited))));
        let epoch = |progress: Progress| {
            progress.ok().filter(|reached| reached.stage == Stage::Credited)?.epoch
        };
        let progress = watch.wait(context::deadline()).await.into_iter().flatten();
        progress.map(|progress| epoch(progress).map(|epoch| Decimal(epoch.0))).collect()
    }
}
