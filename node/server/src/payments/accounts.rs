//! Answers from the local replica's core and store alone.

use crate::convert;
use crate::faucet::Faucet;
use crate::forwarder::homes::Homes;
use crate::forwarder::queues::Queues;
use crate::live::cache::Cache;
use crate::live::wakeups::Wakeups;
use crate::live::watches::Watches;
use crate::payments::batches::Fresh;
use crate::status::reused::Reused;
use smt_api::convert::address_text;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{self, Direction};
use smt_api::stage::Stage;
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::verify::Submission;
use smt_consensus::{Ledger as _, Reader as _, Replica, archive};
use smt_ledger::ShardLedger;
use smt_replica::ReplicaHandle;
use smt_replica::events::Activity;
use smt_replica::history::{HistoryEntry, HistoryReader};
use smt_replica::peers::NetworkView;
use smt_replica::seat::SeatService;
use smt_replica::watches::SubmitError;
use smt_store::disk::Committed;
use smt_store::{Column, KeyRange, Order};
use smt_types::evidence::Evidence;
use smt_types::header::CertifiedHeader;
use smt_types::{Address, Amount, Bounded, Canonical, Digest, Epoch, PaymentId, ReplicaIndex, Seq, ShardAddress, Slot};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;
use tokio::sync::{Notify, Semaphore};

use crate::node as past;
use crate::payments::counters::Tally;
use crate::proofs::store::Proven;
use crate::tasks::disk::Watch;

/// Answers requests from the local replica.
pub(crate) struct Local {
    pub(crate) handle: Arc<ReplicaHandle>,
    pub(crate) view: Arc<NetworkView>,
    pub(crate) faucet: Faucet,
    pub(crate) replay_lock: tokio::sync::Mutex<()>,
    pub(crate) tally: Tally,
    pub(crate) fresh: Fresh,
    pub(crate) watch: Watch,
    pub(crate) proven: Proven,
    pub(crate) queues: Queues,
    pub(crate) seat_service: Arc<SeatService>,
    pub(crate) cache: Arc<Cache>,
    pub(crate) watches: Watches,
    pub(crate) wakeups: Mutex<BTreeMap<ShardAddress, Wakeups>>,
    /// The activity of other shards, while anybody follows it.
    pub(crate) activities: Mutex<BTreeMap<ShardAddress, tokio::sync::watch::Sender<Activity>>>,
    pub(crate) lookups: Semaphore,
    /// Look-ups that may wait for other nodes have their own turns, or one silent shard would stall all.
    pub(crate) remote_lookups: Semaphore,
    pub(crate) lookup_count: AtomicUsize,
    pub(crate) fell_behind: Notify,
    /// What `smt_getActivity` has last collected of this replica, of its shard, and of all shards.
    pub(crate) gateway_activity: Reused<schema::Activity>,
    pub(crate) shard_activity: Reused<Result<schema::Activity, RpcError>>,
    pub(crate) network_activity: Reused<schema::Activity>,
    /// The genesis file and its digest, once a client has asked.
    pub(crate) genesis_file: OnceLock<(Vec<u8>, smt_types::Digest)>,
    pub(crate) homes: Homes,
}

/// Most subscriptions that look up an account or a payment at once. One payment wakes all of them, and they must not fill the core's queue.
const LOOKUPS_MAX: usize = 256;

/// Maximum number of incoming payments in an answer.
const INCOMING_MAX: usize = 100;

impl Local {
    /// Answers from `handle`.
    #[must_use]
    pub(crate) fn new(handle: Arc<ReplicaHandle>, view: Arc<NetworkView>, faucet: Faucet) -> Local {
        let (tally, proven, watch) = (Tally::default(), Proven::default(), Watch::default());
        let seat_service = Arc::new(SeatService::new(handle.clone(), view.clone()));
        let fresh = Fresh::new();
        Local {
            handle,
            view,
            faucet,
            replay_lock: tokio::sync::Mutex::new(()),
            tally,
            fresh,
            watch,
            proven,
            queues: Queues::default(),
            seat_service,
            cache: Arc::default(),
            watches: Watches::default(),
            wakeups: Mutex::default(),
            activities: Mutex::default(),
            lookups: Semaphore::new(LOOKUPS_MAX),
            remote_lookups: Semaphore::new(LOOKUPS_MAX),
            lookup_count: AtomicUsize::new(0),
            fell_behind: Notify::new(),
            gateway_activity: Reused::new(),
            shard_activity: Reused::new(),
            network_activity: Reused::new(),
            genesis_file: OnceLock::new(),
            homes: Homes::default(),
        }
    }

    /// Whether this node is a replica of the shard.
    pub(crate) fn takes_part(&self, shard: ShardAddress) -> bool {
        shard == self.handle.node().shard && !self.handle.node().is_follower()
    }

    /// Counts a look-up of a subscription, and boxes it, so that the task is small while it is idle.
    pub(crate) fn counted<F: Future>(&self, lookup: F) -> std::pin::Pin<Box<F>> {
        self.lookup_count.fetch_add(1, Ordering::Relaxed);
        Box::pin(lookup)
    }

    pub(crate) fn committed(&self) -> Committed<'_> {
        Committed(self.handle.store())
    }

    pub(crate) fn quorum(&self) -> usize {
        self.view.network.committee(self.handle.node().shard).map_or(usize::MAX, |committee| committee.quorum())
    }

    /// Number of connected replicas of the own committee, including this node if it is one.
    pub(crate) fn reachable(&self) -> usize {
        self.connected_replicas().len()
    }

    /// Their indices.
    pub(crate) fn connected_replicas(&self) -> BTreeSet<ReplicaIndex> {
        let me = self.handle.node();
        let connected = self.handle.swarm().connected();
        let peers = self.view.peer_book.of_shard(me.shard);
        let peers = peers.iter().filter(|(node, _)| *node != me);
        let others = peers.filter(|(_, peer)| connected.contains(peer)).map(|(node, _)| node.replica);
        others.chain((!me.is_follower()).then_some(me.replica)).collect()
    }

    /// Refuses a shard's payments at once if none of them would be accepted. Refusals must cost less than payments, or
    /// an overloaded replica does little else.
    ///
    /// # Errors
    /// [`ErrorKind::Overloaded`], or [`ErrorKind::ShardUnavailable`] if the disk is full.
    pub(crate) fn check_room(&self, payments: usize) -> Result<(), RpcError> {
        // A follower forwards payments.
        if !self.handle.node().is_follower() && self.handle.status().paused.is_some() {
            self.tally.refused(ErrorKind::ShardUnavailable, payments);
            return Err(convert::refusal(&SubmitError::DiskFull));
        }
        // A single payment may find a place in the reserve.
        if payments != 1 && self.handle.payments().is_full() {
            self.tally.refused(ErrorKind::Overloaded, payments);
            return Err(convert::refusal(&SubmitError::Busy));
        }
        Ok(())
    }

    /// Submits payments of this shard that another node has forwarded.
    ///
    /// # Errors
    /// [`ErrorKind::ShardUnavailable`] if this replica takes no payments, for example because its clock is wrong. The whole request fails
    /// then, so that the sender tries the next replica.
    pub(crate) async fn submit_transactions(
        &self,
        params: schema::SubmitTransactions,
    ) -> Result<schema::SubmittedAll, RpcError> {
        self.check_room(params.payments.len())?;
        let (wait, patience) = (params.wait_for(), params.timeout());
        let read: Vec<_> = params.payments.iter().map(smt_api::convert::signed_payment).collect();
        let good = read.iter().flatten().cloned().map(Submission::from).collect();
        let outcomes = self.submit_here(good, wait, patience).await;
        let is_not_taken = |error: &&RpcError| error.kind == ErrorKind::ShardUnavailable && error.stage.is_none();
        if let Some(error) = outcomes.iter().filter_map(|outcome| outcome.as_ref().err()).find(is_not_taken) {
            return Err(error.clone());
        }
        let mut outcomes = outcomes.into_iter();
        let none = || Err(RpcError::new(ErrorKind::Internal, "internal error: the payment has no result"));
        let each = read.into_iter().map(|read| read.and_then(|_| outcomes.next().unwrap_or_else(none)));
        Ok(schema::SubmittedAll { outcomes: each.map(Into::into).collect() })
    }

    pub(crate) fn address(&self, text: &smt_api::wire::AddressText) -> Result<Address, RpcError> {
        smt_api::convert::address(text, self.view.hrp())
    }

    pub(crate) async fn get_account(&self, params: schema::ByAddress) -> Result<schema::Account, RpcError> {
        let address = self.address(&params.address)?;
        let hrp = self.view.hrp();
        let found = self.handle.ask(move |replica, _| {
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
        let level = self.view.genesis.level;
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
        let address = self.address(&params.address)?;
        // Rows of a later cut may be written in part, and a client that follows the account would skip the others.
        let indexed = self.until_indexed().await?;
        let later = archive::paid_key(&address, Epoch(indexed.0.saturating_add(1)), Seq(0));
        // The last key that this cut can have.
        let end = archive::received_key(&address, indexed, u64::MAX);
        let limit = usize::try_from(params.page_size()).unwrap_or(100);
        let cursor = |name: &str, text: &str| {
            let key = hex::decode(text).ok().filter(|key| key.starts_with(&address.0));
            key.and_then(|key| Some((archive::read_history_key(&key)?.0, key))).ok_or_else(|| {
                RpcError::new(ErrorKind::InvalidParams, format!("`{name}` is no cursor of this account's history"))
            })
        };
        let before = params.before.as_deref().map(|text| cursor("before", text)).transpose()?;
        let after = params.after.as_deref().filter(|text| !text.is_empty());
        let after = after.map(|text| cursor("after", text)).transpose()?;
        let (pruned, mut range) = (self.pruned(), KeyRange::prefix(&address.0).before(&later));
        if let Some((epoch, key)) = &before {
            if *epoch < pruned {
                return Err(past::pruned("older payments were deleted here", pruned));
            }
            range = range.before(key);
        }
        if let Some((epoch, key)) = &after {
            // No honest node is so far ahead of one that is not behind. Without an error, the client would wait for ever.
            let lead_ms = epoch.0.saturating_sub(indexed.0).saturating_mul(self.view.genesis.epoch_ms.into());
            if epoch.0 > indexed.0.saturating_add(10) && lead_ms > 60_000 {
                return Err(RpcError::new(
                    ErrorKind::InvalidParams,
                    "`after` is a cursor of an epoch that has not come",
                ));
            }
            range = range.after(key);
        }
        let order = if params.after.is_some() { Order::Ascending } else { Order::Descending };
        let scan = || self.handle.store().scan(Column::History, &range, order, limit);
        let rows = tokio::task::block_in_place(scan).map_err(store_error)?;
        let hrp = self.view.hrp();
        let committed = self.committed();
        let mut reader = HistoryReader::new(&committed);
        let proven = self.proven_epoch();
        let stage = |row: &HistoryEntry| match row.out {
            _ if proven >= Some(row.epoch) => Stage::Proven,
            true => Stage::Snapshotted,
            false => Stage::Credited,
        };
        let read = || rows.iter().filter_map(|(key, value)| Some((key, reader.entry(key, value)?))).collect();
        let entries: Vec<(&Vec<u8>, HistoryEntry)> = tokio::task::block_in_place(read);
        // Some may have been deleted while they were read.
        let (pruned, first_kept) = (self.pruned(), self.first_kept());
        if after.as_ref().is_some_and(|(epoch, _)| *epoch < first_kept) {
            return Err(past::pruned("payments after this cursor may have been deleted here", first_kept));
        }
        let is_kept = |key: &[u8]| archive::read_history_key(key).is_some_and(|(epoch, _, _)| epoch >= pruned);
        let last = rows.last().filter(|_| rows.len() == limit).map(|(key, _)| key);
        let next = match order {
            Order::Descending => last.filter(|key| is_kept(key)),
            // The cursor may come from a node that is ahead of this one.
            Order::Ascending => last.or(Some(&end)).max(after.as_ref().map(|(_, key)| key)),
        };
        let next = next.map(hex::encode);
        let fee = self.view.genesis.limits.prices.map(|prices| Decimal(prices.fee.0));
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
            collected: row.collected.then_some(true),
            epoch: Some(Decimal(row.epoch.0)),
            cursor: hex::encode(key),
        });
        let first_epoch = Some(first_kept).filter(|first| first.0 > 0).map(|first| Decimal(first.0));
        Ok(schema::History { entries: entries.collect(), next, first_epoch })
    }

    /// The payment at an old slot, from the payer's history; `None` if that was deleted.
    ///
    /// An account's payments are in cuts in the order of their seqs, so a binary search finds the cut. It takes some
    /// twenty reads, and one more for each epoch on the way in which the account only received payments. Each takes one
    /// of `reads`.
    pub(crate) fn paid_at(&self, slot: &Slot, reads: &mut Range<usize>) -> Option<PaymentId> {
        let (reader, payer) = (self.committed(), slot.payer);
        // Epoch and seq of the first payment from `epoch` on.
        let mut first_from = |mut epoch: u64| {
            loop {
                reads.next()?;
                let from = archive::paid_key(&payer, Epoch(epoch), Seq(0));
                let rows = reader.range(Column::History, &payer.0, &from, 1);
                let Some((found, is_out, number)) = rows.first().and_then(|(key, _)| archive::read_history_key(key))
                else {
                    return Some((u64::MAX, u64::MAX));
                };
                if is_out {
                    return Some((found.0, number));
                }
                epoch = found.0.saturating_add(1);
            }
        };
        let (mut low, mut high) = (0u64, self.handle.status().epoch.saturating_add(1));
        while high.saturating_sub(low) > 1 {
            let middle = low.midpoint(high);
            if first_from(middle)?.1 <= slot.seq.0 { low = middle } else { high = middle }
        }
        let (epoch, _) = first_from(low)?;
        let key = archive::paid_key(&payer, Epoch(epoch), slot.seq);
        let value = reader.get(Column::History, &key)?;
        HistoryReader::new(&reader).entry(&key, &value).map(|row| row.id)
    }

    /// Waits until the histories include all decided cuts: a fraction of a second at most. Returns the newest cut that they include.
    async fn until_indexed(&self) -> Result<Epoch, RpcError> {
        let ask = || self.handle.ask(|replica, _| (replica.decided(), replica.indexed()));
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
        let asked = self.handle.ask(move |replica, _| {
            wanted.into_iter().filter_map(|id| Some((id, replica.credited_unindexed(&id)?))).collect()
        });
        // If the core is too busy to answer, the store still has all but the newest credits.
        let mut found: BTreeMap<_, _> = asked.await.unwrap_or_default();
        let reader = self.committed();
        let open: Vec<PaymentId> = ids.into_iter().filter(|id| !found.contains_key(id)).collect();
        let stored = open.iter().filter_map(|id| Some((*id, archive::credited(&reader, id)?.2)));
        reading(open.len(), || found.extend(stored));
        found
    }

    /// Evaluates `ask` at the newest cut and returns the result with that cut's certified header. Waits briefly while
    /// there is no result, and if the header is being signed.
    pub(crate) async fn at_certified<T: Send + 'static>(
        &self,
        ask: impl Fn(&Replica<ShardLedger>) -> Option<T> + Clone + Send + 'static,
    ) -> Result<(CertifiedHeader, T), RpcError> {
        for _ in 0..100 {
            let ask = ask.clone();
            let (epoch, answer) = self.handle.ask(move |replica, _| (replica.decided(), ask(replica))).await?;
            if let Some(found) = self.certified(self.handle.node().shard, epoch).zip(answer) {
                return Ok(found);
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Err(RpcError::new(
            ErrorKind::NotYet,
            "the newest cut's header is not signed by a quorum yet, or the next cut is being executed",
        ))
    }

    /// A shard's certified header of an epoch, if it is kept here. The genesis header needs no signatures.
    pub(crate) fn certified(&self, shard: ShardAddress, epoch: Epoch) -> Option<CertifiedHeader> {
        if epoch.0 > 0 {
            return archive::header(&self.committed(), shard, epoch);
        }
        let index = usize::try_from(shard.index()).ok()?;
        let header = self.view.network.genesis_headers.get(index)?.clone();
        Some(CertifiedHeader {
            header,
            changes: smt_types::header::LinkChanges::default(),
            signatures: Bounded::default(),
        })
    }

    pub(crate) async fn get_evidence(&self, _: schema::Empty) -> Result<schema::Evidence, RpcError> {
        let rows = self
            .handle
            .store()
            .scan(Column::Evidence, &KeyRange::all(), Order::Descending, 1000)
            .map_err(store_error)?;
        let records = rows.iter().filter_map(|(key, value)| {
            let (evidence, replica) =
                <(Evidence, ReplicaIndex)>::from_bytes(value, smt_types::message::MAX_MESSAGE_BYTES).ok()?;
            Some(schema::EvidenceRecord {
                id: Digest(<[u8; 32]>::try_from(key.as_slice()).ok()?).into(),
                kind: evidence.kind().to_owned(),
                shard: self.handle.node().shard.into(),
                replica: replica.0,
                record: HexBytes(evidence.to_bytes()),
            })
        });
        Ok(schema::Evidence { records: records.collect() })
    }
}

/// The error for a store that cannot be read.
pub(crate) fn store_error(error: smt_store::StoreError) -> RpcError {
    RpcError::new(ErrorKind::Internal, format!("cannot read the store: {error}"))
}

/// Runs `read`, which reads so many small rows. For more than a few, the runtime's other tasks move to another thread meanwhile.
pub(crate) fn reading<T>(rows: usize, read: impl FnOnce() -> T) -> T {
    if rows > 16 { tokio::task::block_in_place(read) } else { read() }
}
