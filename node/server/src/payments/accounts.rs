//! Answers questions about the accounts of this shard: their balances, their histories, and the payments that were credited to them.

use crate::context;
use crate::node::{self, Node, reading, store_error};
use crate::proofs::store::ProofStore;
use smt_api::convert::address_text;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{self, Direction};
use smt_api::stage::Stage;
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::{Ledger as _, Reader as _, stored};
use smt_replica::history::{HistoryEntry, HistoryReader};
use smt_replica::watches::{Progress, Reached};
use smt_store::{Column, KeyRange, Order};
use smt_types::{Amount, Epoch, PaymentId, Seq, Slot};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// Maximum number of incoming payments in an answer.
const INCOMING_MAX: usize = 100;

/// Maximum number of rows that one call reads to find out which payments have used its seqs.
pub(super) const HISTORY_READS_MAX: usize = 32_768;

/// The accounts of this shard.
pub(crate) struct Accounts {
    pub(crate) node: Node,
    pub(crate) proofs: Arc<ProofStore>,
}

impl Accounts {
    pub(crate) async fn get_account(&self, params: schema::ByAddress) -> Result<schema::Account, RpcError> {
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
            // An object's account is deleted while it is empty.
            None if !incoming.is_empty() || address.is_object() => smt_consensus::ports::LiveAccount::default(),
            None => {
                let text = format!("{} has never received a payment", address.to_bech32(hrp));
                return Err(RpcError::new(ErrorKind::UnknownAccount, text));
            }
        };
        let level = self.node.level();
        let cut = cut.map_or((Amount::ZERO, Seq(0)), |account| (account.balance, account.next_seq));
        Ok(schema::Account {
            address: params.address,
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

    pub(crate) async fn get_account_history(
        &self,
        params: schema::AccountHistory,
    ) -> Result<schema::History, RpcError> {
        let address = self.node.address(&params.address)?;
        self.check_histories()?;
        // Rows of a later cut may be written in part, and a client that follows the account would skip the others.
        let indexed = self.until_indexed().await?;
        let later = stored::paid_key(&address, Epoch(indexed.0.saturating_add(1)), Seq(0));
        // The last key that this cut can have.
        let end = stored::received_key(&address, indexed, u64::MAX);
        let limit = usize::try_from(params.page_size()).unwrap_or(100);
        let cursor = |name: &str, text: &str| {
            let key = hex::decode(text).ok().filter(|key| key.starts_with(&address.0));
            key.and_then(|key| Some((stored::read_history_key(&key)?.0, key))).ok_or_else(|| {
                RpcError::new(ErrorKind::InvalidParams, format!("`{name}` is no cursor of this account's history"))
            })
        };
        let before = params.before.as_deref().map(|text| cursor("before", text)).transpose()?;
        let after = params.after.as_deref().filter(|text| !text.is_empty());
        let after = after.map(|text| cursor("after", text)).transpose()?;
        let (pruned, mut range) = (self.first_listed(), KeyRange::prefix(&address.0).before(&later));
        if let Some((epoch, key)) = &before {
            if *epoch < pruned {
                return Err(node::pruned("older payments were deleted here", pruned));
            }
            range = range.before(key);
        }
        if let Some((epoch, key)) = &after {
            // No honest node is so far ahead of one that is not behind. Without an error, the client would wait for ever.
            let lead_ms = epoch.0.saturating_sub(indexed.0).saturating_mul(self.node.view.genesis.epoch_ms.into());
            if epoch.0 > indexed.0.saturating_add(10) && lead_ms > 60_000 {
                return Err(RpcError::new(
                    ErrorKind::InvalidParams,
                    "`after` is a cursor of an epoch that has not come",
                ));
            }
            range = range.after(key);
        }
        let order = if params.after.is_some() { Order::Ascending } else { Order::Descending };
        let scan = || self.node.handle.store().scan(Column::History, &range, order, limit);
        let rows = tokio::task::block_in_place(scan).map_err(store_error)?;
        let hrp = self.node.view.hrp();
        let committed = self.node.committed();
        let mut reader = HistoryReader::new(&committed);
        let proven = self.proofs.proven_epoch();
        let stage = |row: &HistoryEntry| match row.out {
            _ if proven >= Some(row.epoch) => Stage::Proven,
            true => Stage::Snapshotted,
            false => Stage::Credited,
        };
        let read = || rows.iter().filter_map(|(key, value)| Some((key, reader.entry(key, value)?))).collect();
        let entries: Vec<(&Vec<u8>, HistoryEntry)> = tokio::task::block_in_place(read);
        // Some may have been deleted while they were read.
        let (pruned, first_kept) = (self.first_listed(), self.first_complete());
        if after.as_ref().is_some_and(|(epoch, _)| *epoch < first_kept) {
            return Err(node::pruned("payments after this cursor may have been deleted here", first_kept));
        }
        let is_kept = |key: &[u8]| stored::read_history_key(key).is_some_and(|(epoch, _, _)| epoch >= pruned);
        let last = rows.last().filter(|_| rows.len() == limit).map(|(key, _)| key);
        let next = match order {
            Order::Descending => last.filter(|key| is_kept(key)),
            // The cursor may come from a node that is ahead of this one.
            Order::Ascending => last.or(Some(&end)).max(after.as_ref().map(|(_, key)| key)),
        };
        let next = next.map(hex::encode);
        let fee = self.node.view.genesis.limits.prices.map(|prices| Decimal(prices.fee.0));
        let entries = entries.into_iter().filter(|(key, _)| is_kept(key)).map(|(key, row)| schema::HistoryEntry {
            id: row.id.into(),
            direction: if row.out { Direction::Out } else { Direction::In },
            counterparty: address_text(&row.counterparty, hrp),
            amount: Decimal(row.amount.0),
            fee: fee.filter(|_| row.out && !row.returned),
            seq: Decimal(row.seq.0),
            stage: stage(&row),
            memo: HexBytes(row.memo),
            returned: row.returned.then_some(true),
            refusal: row.refusal.map(|(kind, text)| schema::Refusal { kind, text }),
            collected: row.collected.then_some(true),
            epoch: Some(Decimal(row.epoch.0)),
            cursor: hex::encode(key),
        });
        let first_epoch = Some(first_kept).filter(|first| first.0 > 0).map(|first| Decimal(first.0));
        Ok(schema::History { entries: entries.collect(), next, first_epoch })
    }

    /// Fails on a node whose operator has turned account histories off.
    pub(super) fn check_histories(&self) -> Result<(), RpcError> {
        let text = "this node keeps no account histories (`account_histories` is false), and has found no replica of the shard that \
                    does; ask an endpoint that keeps them";
        if self.node.handle.has_histories { Ok(()) } else { Err(RpcError::new(ErrorKind::NotAvailable, text)) }
    }

    /// The first epoch whose payments appear in histories.
    fn first_listed(&self) -> Epoch {
        self.node.pruned().max(stored::histories_since(&self.node.committed()))
    }

    /// The first epoch from which on histories have no gaps.
    pub(super) fn first_complete(&self) -> Epoch {
        self.node.first_kept().max(self.first_listed())
    }

    /// The payment at an old slot, from the payer's history; `None` if that was deleted.
    pub(crate) fn paid_at(&self, slot: &Slot, reads: &mut Range<usize>) -> Option<PaymentId> {
        let key = stored::paid_key(&slot.payer, self.last_paid_in(slot, reads)?, slot.seq);
        let reader = self.node.committed();
        let value = reader.get(Column::History, &key)?;
        HistoryReader::new(&reader).entry(&key, &value).map(|row| row.id)
    }

    /// The epoch of the payer's last payment up to a slot, or 0 if its history has none. `None` if `reads` are used up.
    ///
    /// An account's payments are in cuts in the order of their seqs, so a binary search finds the cut. It takes some
    /// twenty reads, and one more for each epoch on the way in which the account only received payments. Each takes one
    /// of `reads`.
    pub(super) fn last_paid_in(&self, slot: &Slot, reads: &mut Range<usize>) -> Option<Epoch> {
        let (reader, payer) = (self.node.committed(), slot.payer);
        // Epoch and seq of the first payment from `epoch` on, unless that comes at `end` or later.
        let mut first_from = |mut epoch: u64, end: u64| {
            while epoch < end {
                reads.next()?;
                let from = stored::paid_key(&payer, Epoch(epoch), Seq(0));
                let rows = reader.range(Column::History, &payer.0, &from, 1);
                let Some((found, is_out, number)) = rows.first().and_then(|(key, _)| stored::read_history_key(key))
                else {
                    break;
                };
                if is_out {
                    return Some((found.0, number));
                }
                epoch = found.0.saturating_add(1);
            }
            Some((u64::MAX, u64::MAX))
        };
        let (mut low, mut high) = (0u64, self.node.handle.status().epoch.saturating_add(2));
        while high.saturating_sub(low) > 1 {
            let middle = low.midpoint(high);
            let (epoch, seq) = first_from(middle, high)?;
            if seq <= slot.seq.0 && epoch < u64::MAX { low = epoch } else { high = middle }
        }
        Some(Epoch(low))
    }

    /// Waits until the histories include all decided cuts: a fraction of a second at most. Returns the newest cut that they include.
    async fn until_indexed(&self) -> Result<Epoch, RpcError> {
        let ask = || self.node.ask(|replica, _| (replica.decided(), replica.indexed()));
        let (decided, mut indexed) = ask().await?;
        while indexed < decided {
            tokio::time::sleep(Duration::from_millis(10)).await;
            (_, indexed) = ask().await?;
        }
        Ok(indexed)
    }

    /// The epoch whose cut credited a payment from another shard, if any.
    pub(crate) async fn credited_epoch(&self, id: &PaymentId) -> Option<Epoch> {
        self.credited_epochs(BTreeSet::from([*id])).await.remove(id)
    }

    /// The epochs whose cuts credited payments from other shards. Payments without a credit are left out.
    pub(crate) async fn credited_epochs(&self, ids: BTreeSet<PaymentId>) -> BTreeMap<PaymentId, Epoch> {
        // Ask the core first: what it has indexed by then is in the store.
        let wanted = ids.clone();
        let asked = self.node.ask(move |replica, _| {
            wanted.into_iter().filter_map(|id| Some((id, replica.credited_unindexed(&id)?))).collect()
        });
        // If the core is too busy to answer, the store still has all but the newest credits.
        let mut found: BTreeMap<_, _> = asked.await.unwrap_or_default();
        let reader = self.node.committed();
        let open: Vec<PaymentId> = ids.into_iter().filter(|id| !found.contains_key(id)).collect();
        let stored = open.iter().filter_map(|id| Some((*id, stored::credited(&reader, id)?)));
        reading(open.len(), || found.extend(stored));
        found
    }

    /// Waits until payments to accounts of this shard are credited. Returns the epochs, `None` for those not credited
    /// before the deadline.
    pub(crate) async fn wait_credited(&self, ids: &[PaymentId]) -> Vec<Option<Decimal<u64>>> {
        let (watch, ticket) = self.node.handle.events.watches.open(ids.iter().copied(), Stage::Credited);
        // The watch is open, so a credit is either found here or reported to it later.
        let found = self.credited_epochs(ids.iter().copied().collect()).await;
        let credited = |epoch: &Epoch| Reached { stage: Stage::Credited, epoch: Some(*epoch), final_at: None };
        ticket.start(ids.iter().map(|id| Ok(found.get(id).map_or(Stage::Received.into(), credited))));
        let epoch = |progress: Progress| progress.ok().filter(|reached| reached.stage == Stage::Credited)?.epoch;
        let progress = watch.wait(context::deadline()).await.into_iter().flatten();
        progress.map(|progress| epoch(progress).map(|epoch| Decimal(epoch.0))).collect()
    }
}
