//! Makes the index by which a payment is found from its id, its request id, its payer or its payee.
//!
//! A payment has one row for its id, one for its request id, and one in the *account history* of
//! its payer and of its payee. Making and writing them would be most of a replica's work, so no
//! step does that. A cut only stores its *manifest*, which lists its payments and credits, and
//! passes the driver [`CutRows`], which any thread can turn into rows.
//!
//! The driver shows those rows to all later reads, but may keep them only in memory for a while.
//! Until they are durable, the manifest is in [`UNINDEXED`], and after a crash the driver makes the
//! rows again from it. The driver then moves the manifest to [`INDEXED`].
//!
//! No row of the index is ever deleted by itself. The driver drops many at once, some time after
//! their epochs are [pruned](crate::prune) or their [ids](crate::requests) are forgotten. So readers
//! must ignore such rows.

mod sorted;

pub use sorted::{COLUMNS, SortedRows};

use crate::ports::{JoinedPayment, Known, Reader, Write, arrived, history_order, recorded};
use crate::stored::{
    self, CREDITED, HISTORY, HistoryRow, INDEXED, Manifest, PAYMENTS, REQUESTS, UNINDEXED,
};
use smt_types::credit::{Credit, Parcel};
use smt_types::{Digest, Epoch, PaymentId, ShardAddress, SignedPayment};
use sorted::Unsorted;
use std::sync::{Arc, LazyLock};

impl Manifest {
    /// Reads the manifest of a cut. A cut without payments, credits and fees has none.
    fn of(reader: &dyn Reader, epoch: Epoch) -> Option<Manifest> {
        // Another thread may move the manifest from `UNINDEXED` to `INDEXED` between our two reads.
        // We read the columns in that same order, so that we cannot miss it.
        UNINDEXED.get(reader, epoch).or_else(|| INDEXED.get(reader, epoch))
    }

    /// Returns the writes that number the batches of the cut of `epoch`.
    pub fn batch_rows(&self, epoch: Epoch) -> impl Iterator<Item = Write> {
        let numbered = (0..).zip(&self.batches);
        numbered.map(move |(number, digest)| stored::CUT_BATCHES.put((epoch, number), digest))
    }

    /// Returns the writes that delete this manifest, its batches' numbers and the consumed credits.
    pub(crate) fn deletions(&self, epoch: Epoch) -> impl Iterator<Item = Write> {
        let batches = self.batch_rows(epoch).map(|row| Write::delete(row.column, row.key));
        let parcels = self.parcels.iter().flat_map(|(source, ends)| {
            ends.iter().map(|count| stored::INBOX.delete(stored::parcel_key(*source, *count)))
        });
        batches.chain(parcels).chain([INDEXED.delete(epoch)])
    }

    fn read_payments<T>(
        &self,
        reader: &dyn Reader,
        convert: impl Fn((u16, u16), &SignedPayment) -> T,
    ) -> Vec<T> {
        let batches: Vec<_> =
            self.batches.iter().map(|digest| stored::BATCHES.get(reader, *digest)).collect();
        let payment = |position: &(u16, u16)| {
            let (batch, _) = batches.get(usize::from(position.0))?.as_ref()?;
            Some(convert(*position, batch.payment(position.1)?))
        };
        self.payments.iter().filter_map(payment).collect()
    }

    fn read_parcels(&self, reader: &dyn Reader) -> Vec<(ShardAddress, Vec<Parcel>)> {
        let read = |(source, ends): &(ShardAddress, Vec<u64>)| {
            let parcel =
                |count: &u64| stored::INBOX.get(reader, stored::parcel_key(*source, *count));
            (*source, ends.iter().filter_map(parcel).collect())
        };
        self.parcels.iter().map(read).collect()
    }
}

/// The index rows of one cut. The first thread that reads them makes them.
#[derive(Debug)]
pub struct CutRows {
    /// The cut's epoch.
    pub epoch: Epoch,
    /// The rows.
    pub rows: LazyLock<SortedRows, Box<dyn FnOnce() -> SortedRows + Send>>,
}

impl CutRows {
    /// Reads the payments and credits that the manifest of the cut of `epoch` lists.
    #[must_use]
    pub fn read(reader: &dyn Reader, epoch: Epoch, manifest: Manifest) -> Arc<CutRows> {
        let joined = |position, signed: &_| JoinedPayment::new(&Known::from(signed), position);
        let (payments, consumed) =
            (manifest.read_payments(reader, joined), manifest.read_parcels(reader));
        let Manifest { shard, batches, paid, fees, has_histories, .. } = manifest;
        CutContents { shard, epoch, batches, payments, consumed, paid, fees, has_histories }.into()
    }
}

/// A cut's payments and credits in memory.
#[derive(Clone, Debug)]
pub(crate) struct CutContents {
    pub(crate) shard: ShardAddress,
    pub(crate) epoch: Epoch,
    pub(crate) batches: Vec<Digest>,
    /// In the order of their slots.
    pub(crate) payments: Vec<JoinedPayment>,
    pub(crate) consumed: Vec<(ShardAddress, Vec<Parcel>)>,
    /// The payments and messages that this shard's objects have sent, in [`history_order`].
    pub(crate) paid: Vec<Credit>,
    pub(crate) fees: Option<Credit>,
    pub(crate) has_histories: bool,
}

impl From<CutContents> for Arc<CutRows> {
    fn from(cut: CutContents) -> Self {
        Arc::new(CutRows { epoch: cut.epoch, rows: LazyLock::new(Box::new(move || cut.rows())) })
    }
}

impl CutContents {
    pub(crate) fn positions(&self) -> impl Iterator<Item = (PaymentId, (Digest, u16))> {
        self.payments.iter().filter_map(|JoinedPayment { id, position: (batch, index), .. }| {
            Some((*id, (*self.batches.get(usize::from(*batch))?, *index)))
        })
    }

    /// Returns the consumed credits that pay accounts of this shard, with their sources and
    /// numbers. Credits that the shard only relays get no rows.
    pub(crate) fn credits(&self) -> impl Iterator<Item = (ShardAddress, u64, &Credit)> {
        arrived(self.shard, &self.consumed).filter(|(_, _, credit)| credit.has_money())
    }

    /// Adds the manifest to the cut's `writes`, and returns the rows for the driver, if any.
    pub(crate) fn store(self, writes: &mut Vec<Write>) -> Option<Arc<CutRows>> {
        let CutContents { shard, epoch, ref payments, ref consumed, has_histories, .. } = self;
        if payments.is_empty() && consumed.is_empty() && self.paid.is_empty() && self.fees.is_none()
        {
            return None;
        }
        if !has_histories {
            writes.push(stored::HISTORIES_SINCE.put((), &Epoch(epoch.0.saturating_add(1))));
        }
        let ends = |parcels: &[Parcel]| parcels.iter().map(|parcel| parcel.after().count).collect();
        let manifest = Manifest {
            shard,
            batches: self.batches.clone(),
            payments: payments.iter().map(|payment| payment.position).collect(),
            parcels: consumed.iter().map(|(source, parcels)| (*source, ends(parcels))).collect(),
            paid: self.paid.clone(),
            fees: self.fees.clone(),
            has_histories,
        };
        writes.extend(manifest.batch_rows(epoch));
        writes.push(UNINDEXED.put(epoch, &manifest));
        Some(self.into())
    }

    fn rows(&self) -> SortedRows {
        let CutContents { shard, epoch, has_histories, .. } = *self;
        let mut credits = Vec::from_iter(self.credits());
        credits.sort_by(|(_, _, one), (_, _, other)| history_order(one, other));
        let halves = self.payments.len().saturating_mul(2).saturating_add(credits.len());
        let mut rows = Unsorted::with_capacity(halves.saturating_add(1).saturating_mul(2));
        let list = |rows: &mut Unsorted, account, is_received, number, row: &HistoryRow| {
            if has_histories {
                rows.put(HISTORY, (account, epoch, is_received, number), row);
            }
        };
        // One counter numbers all payments and credits, so that a payee's history rows get distinct
        // keys.
        let mut received = 0u64..;
        for (payment, nth) in self.payments.iter().zip(&mut received) {
            let JoinedPayment { slot, id, payee, position: (batch, index), .. } = *payment;
            rows.put(PAYMENTS, id, &(epoch, batch, index));
            if let Some(key) = payment.request_key() {
                rows.put(REQUESTS, key, &id);
            }
            let row = HistoryRow::Payment(batch, index);
            list(&mut rows, slot.payer, false, slot.seq.0, &row);
            // A cancellation is a payment to oneself, and is listed only as outgoing.
            if shard.contains(&payee) && payee != slot.payer {
                list(&mut rows, payee, true, nth, &row);
            }
        }
        for ((source, number, credit), nth) in credits.into_iter().zip(&mut received) {
            rows.put(CREDITED, credit.payment, &epoch);
            list(&mut rows, credit.payee, true, nth, &HistoryRow::Credit(source, number));
        }
        for ((credit, number), nth) in self.paid.iter().zip(0..).zip(received) {
            rows.put(CREDITED, credit.payment, &epoch);
            if credit.has_money() {
                // Key the row by the payment's position in the cut rather than by its seq. The seq
                // need not be unique, because a reply has the seq of the message that it answers.
                let row = HistoryRow::Paid(credit.clone());
                list(&mut rows, credit.payer, false, number, &row);
                if shard.contains(&credit.payee) {
                    list(&mut rows, credit.payee, true, nth, &row);
                }
            }
        }
        if let Some(fees) = &self.fees {
            rows.put(CREDITED, fees.payment, &epoch);
            // The fees sort after everything else that their account receives in the cut.
            list(&mut rows, fees.payee, true, u64::MAX, &HistoryRow::Fees(fees.clone()));
        }
        rows.sort()
    }
}

/// Returns the payments of the cut of `epoch`, ordered by slot, and the credits that it has
/// recorded. Returns `None` if the cut had neither, or has been pruned. This reads every batch that
/// has one of the payments.
#[must_use]
pub fn contents(reader: &dyn Reader, epoch: Epoch) -> Option<(Vec<SignedPayment>, Vec<Credit>)> {
    let manifest = Manifest::of(reader, epoch)?;
    let credits = recorded(
        manifest.shard,
        &manifest.read_parcels(reader),
        &manifest.paid,
        manifest.fees.as_ref(),
    );
    Some((manifest.read_payments(reader, |_, signed| signed.clone()), credits))
}

/// Returns the ends of the parcels that the cut of `epoch` has consumed, by source shard.
pub(crate) fn consumed_parcels(reader: &dyn Reader, epoch: Epoch) -> Vec<(ShardAddress, Vec<u64>)> {
    Manifest::of(reader, epoch).map(|manifest| manifest.parcels).unwrap_or_default()
}
