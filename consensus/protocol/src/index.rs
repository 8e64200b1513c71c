//! Writes the index by which queries find a payment from its id, its payer or its payee.
//!
//! A payment has one row for its id, one for its request id, and one in the *account history* of
//! its payer and of its payee. They point to the payment in its batch, which has one more row.
//!
//! Writing all those rows together with a cut would delay the writes that follow. So they are
//! written later:
//!
//! 1. The cut writes a single row to `UNINDEXED`. This is its *manifest*, which lists the
//!    cut's payments and credits.
//! 2. A timer writes the index rows in slices of about a thousand. No message depends on them, so
//!    the node may commit them late ([`is_deferrable`]).
//! 3. After the last slice, the manifest moves to `INDEXED`. Pruning uses it there to find
//!    the cut's rows again ([`crate::prune`]).
//!
//! Until step 3 is committed, look-ups by id are answered from memory ([`UnindexedCut`]).

use crate::context::{Cx, Timer};
use crate::ports::{Column, JoinedPayment, Reader, Write, arrived, history_order, recorded};
use crate::requests::{self, Requests};
use crate::stored::{self, HISTORY, HistoryRow, INDEXED, Manifest, UNINDEXED};
use crate::table::Table;
use smt_types::credit::{Credit, Parcel};
use smt_types::{Address, Digest, Epoch, PaymentId, ShardAddress, SignedPayment, Slot};
use std::collections::VecDeque;
use std::hint::black_box;

/// The approximate number of rows in a slice: as many as the store commits in a millisecond or two.
const SLICE_ROWS: usize = 1024;

/// The pause between two slices, in microseconds. It spreads the rows of 30,000 payments over a
/// second.
const PACE_US: u64 = 10_000;

impl Manifest {
    /// Reads the manifest of a cut, whether or not the cut is indexed yet. A cut without payments,
    /// credits and fees has none.
    fn of(reader: &dyn Reader, epoch: Epoch) -> Option<Manifest> {
        // Another thread may move the manifest from `UNINDEXED` to `INDEXED` between our two reads.
        // We read the columns in that same order, so that we cannot miss it.
        UNINDEXED.get(reader, epoch).or_else(|| INDEXED.get(reader, epoch))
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

/// Returns whether a write belongs to the index. The node may delay such writes past later steps,
/// but must keep their order among themselves.
#[must_use]
pub fn is_deferrable(write: &Write) -> bool {
    match write.column {
        Column::Payment | Column::History | Column::Credited => true,
        Column::CutBatch | Column::Indexed => true,
        Column::Unindexed => write.value.is_none(),
        // A request id's deletion must be committed with the write that raises the floor
        // (`requests.rs`).
        Column::Request => write.value.is_some(),
        _ => false,
    }
}

/// A compact description of an index row that is still to be written. The first field is an index
/// into a list of `UnindexedCut`: `batches` for the first variant, `payments` for the next four,
/// `credits` for the next two, and otherwise `paid`.
#[derive(Clone, Copy, Debug)]
enum Row {
    Batch(u16),
    Payment(u32),
    Request(u32),
    Payer(u32),
    Payee(u32),
    Credit(u32),
    /// The second field numbers the credit among everything that accounts have received in the cut.
    CreditPayee(u32, u32),
    Sent(u32),
    ObjectPayer(u32),
    /// The second field numbers the payment among everything that accounts have received in the
    /// cut.
    ObjectPayee(u32, u32),
    /// The history row of the cut's fees, which sorts after everything else that the fee account
    /// receives in the cut.
    Fees,
    FeesId,
}

/// A cut's payments and credits in memory, from which its index rows are generated.
#[derive(Clone, Debug)]
pub(crate) struct UnindexedCut {
    shard: ShardAddress,
    epoch: Epoch,
    batches: Vec<Digest>,
    payments: Vec<JoinedPayment>,
    consumed: Vec<(ShardAddress, Vec<Parcel>)>,
    /// The consumed credits that pay accounts of this shard, each as (source, number, id, payee).
    /// Credits that the shard only relays get no rows.
    credits: Vec<(ShardAddress, u64, PaymentId, Address)>,
    /// The payments and messages that this shard's objects have sent.
    paid: Vec<Credit>,
    fees: Option<Credit>,
    has_histories: bool,
    by_id: Table<PaymentId, u32>,
    credited: Table<PaymentId, ()>,
    /// The rows that remain to be written, as `rows` returns them.
    unwritten: Option<Vec<(u64, Row)>>,
}

impl UnindexedCut {
    /// Builds the look-up tables for a cut, whose `payments` must be sorted by slot.
    pub(crate) fn new(
        shard: ShardAddress,
        epoch: Epoch,
        batches: Vec<Digest>,
        payments: Vec<JoinedPayment>,
        consumed: Vec<(ShardAddress, Vec<Parcel>)>,
        mut paid: Vec<Credit>,
        fees: Option<Credit>,
    ) -> UnindexedCut {
        let mut by_id = Table::new();
        by_id.reserve(payments.len());
        for (payment, number) in payments.iter().zip(0u32..) {
            by_id.insert(payment.id, number);
        }
        let mut credits =
            Vec::from_iter(arrived(shard, &consumed).filter(|(_, _, credit)| credit.has_money()));
        credits.sort_by(|(_, _, one), (_, _, other)| history_order(one, other));
        paid.sort_by(history_order);
        let credits: Vec<_> = credits
            .into_iter()
            .map(|(source, number, credit)| (source, number, credit.payment, credit.payee))
            .collect();
        let mut credited = Table::new();
        credited.reserve(credits.len());
        for id in
            credits.iter().map(|(_, _, id, _)| *id).chain(paid.iter().map(|credit| credit.payment))
        {
            credited.insert(id, ());
        }
        let (has_histories, unwritten) = (true, None);
        UnindexedCut {
            shard,
            epoch,
            batches,
            payments,
            consumed,
            credits,
            paid,
            fees,
            has_histories,
            by_id,
            credited,
            unwritten,
        }
    }

    fn manifest(&self) -> Manifest {
        let ends = |parcels: &[Parcel]| parcels.iter().map(|parcel| parcel.after().count).collect();
        let parcels =
            self.consumed.iter().map(|(source, parcels)| (*source, ends(parcels))).collect();
        let payments = self.payments.iter().map(|payment| payment.position).collect();
        let UnindexedCut { shard, ref batches, ref paid, ref fees, has_histories, .. } = *self;
        Manifest {
            shard,
            batches: batches.clone(),
            payments,
            parcels,
            paid: paid.clone(),
            fees: fees.clone(),
            has_histories,
        }
    }

    pub(crate) fn read(epoch: Epoch, manifest: Manifest, reader: &dyn Reader) -> UnindexedCut {
        let joined = |position, SignedPayment { payment, .. }: &SignedPayment| JoinedPayment {
            slot: payment.slot(),
            id: payment.id(),
            payee: payment.payee,
            request: payment.used_id(),
            position,
        };
        let (payments, consumed) =
            (manifest.read_payments(reader, joined), manifest.read_parcels(reader));
        let cut = UnindexedCut::new(
            manifest.shard,
            epoch,
            manifest.batches,
            payments,
            consumed,
            manifest.paid,
            manifest.fees,
        );
        UnindexedCut { has_histories: manifest.has_histories, ..cut }
    }

    pub(crate) fn positions(&self) -> impl Iterator<Item = (PaymentId, (Digest, u16))> {
        self.payments.iter().filter_map(|payment| Some((payment.id, self.position_of(payment)?)))
    }

    pub(crate) fn payments(&self) -> &[JoinedPayment] {
        &self.payments
    }

    pub(crate) fn credits(&self) -> impl Iterator<Item = &Credit> {
        arrived(self.shard, &self.consumed)
            .map(|(_, _, credit)| credit)
            .filter(|credit| credit.has_money())
    }

    pub(crate) fn paid(&self) -> &[Credit] {
        &self.paid
    }

    pub(crate) fn fee_account(&self) -> Option<Address> {
        self.fees.as_ref().map(|fees| fees.payee)
    }

    fn position_of(&self, payment: &JoinedPayment) -> Option<(Digest, u16)> {
        let (batch, index) = payment.position;
        Some((*self.batches.get(usize::from(batch))?, index))
    }

    fn write_slice(&mut self, mut write: impl FnMut(Write)) {
        if self.slice(&mut write) {
            write(stored::UNINDEXED.delete(self.epoch));
            write(INDEXED.put(self.epoch, &self.manifest()));
        }
    }

    /// Returns whether all slices have been written. The node may not have committed them yet.
    fn is_written(&self) -> bool {
        self.unwritten.as_ref().is_some_and(Vec::is_empty)
    }

    /// Deletes the next slice of this cut's index rows. With the last slice it also deletes the
    /// manifest and the consumed credits, and returns `true`.
    pub(crate) fn delete_rows(&mut self, mut write: impl FnMut(Write)) -> bool {
        let is_last = self.slice(|row| {
            // Request ids outlast their epoch.
            if row.column != Column::Request {
                write(Write::delete(row.column, row.key));
            }
        });
        if is_last {
            for (source, parcels) in &self.consumed {
                let keys =
                    parcels.iter().map(|parcel| stored::parcel_key(*source, parcel.after().count));
                keys.for_each(|key| write(stored::INBOX.delete(key)));
            }
            write(stored::INDEXED.delete(self.epoch));
        }
        is_last
    }

    /// Passes the next slice of rows to `write`, and returns whether it was the last.
    fn slice(&mut self, write: impl FnMut(Write)) -> bool {
        let mut rows = self.unwritten.take().unwrap_or_else(|| self.rows());
        // Keep all rows of one account in the same slice, so that its history never shows only part
        // of a cut.
        let last = rows.get(rows.len().saturating_sub(SLICE_ROWS)).map(|(key, _)| *key);
        let left = rows.partition_point(|(key, _)| Some(*key) > last);
        // Load the payments into the CPU cache first, because the rows visit them in random order.
        for (_, row) in rows.iter().skip(left) {
            match *row {
                Row::Payment(number) | Row::Payee(number) | Row::Request(number) => {
                    black_box(self.payments.get(number as usize).copied());
                }
                Row::Credit(number) | Row::CreditPayee(number, _) => {
                    black_box(self.credits.get(number as usize).copied());
                }
                _ => {}
            }
        }
        rows.drain(left..).rev().filter_map(|(_, row)| self.row(row)).for_each(write);
        self.unwritten = Some(rows);
        left == 0
    }

    fn row_count(&self) -> usize {
        let halves = self.payments.len().saturating_mul(2).saturating_add(self.credits.len());
        halves.saturating_mul(2).saturating_add(self.batches.len()).saturating_add(2)
    }

    /// Returns all rows of the cut, each with a sort key: its column and the first seven bytes of
    /// its id or address. A store writes sorted keys much faster. The order is descending, because
    /// slices are taken from the end.
    fn rows(&self) -> Vec<(u64, Row)> {
        let mut rows = Vec::with_capacity(self.row_count());
        // The batches sort first, because the other rows cannot be read without them.
        rows.extend((0..).zip(&self.batches).map(|(number, _)| (0, Row::Batch(number))));
        let mut add = |column: Column, [a, b, c, d, e, f, g, ..]: [u8; 32], row: Row| {
            if self.has_histories || column != Column::History {
                rows.push((u64::from_be_bytes([column as u8, a, b, c, d, e, f, g]), row));
            }
        };
        // One counter numbers all payments and credits, so that a payee's history rows get distinct
        // keys.
        let mut received = 0u32..;
        for (payment, number) in self.payments.iter().zip(&mut received) {
            add(Column::Payment, payment.id.0.0, Row::Payment(number));
            if !payment.request.is_nil() {
                // Only the first seven bytes are used for sorting, so the padding does not matter.
                let key =
                    std::array::from_fn(|at| payment.request.0.get(at).map_or(0, |byte| *byte));
                add(Column::Request, key, Row::Request(number));
            }
            add(Column::History, payment.slot.payer.0, Row::Payer(number));
            // A cancellation is a payment to oneself, and is listed only as outgoing.
            if self.shard.contains(&payment.payee) && payment.payee != payment.slot.payer {
                add(Column::History, payment.payee.0, Row::Payee(number));
            }
        }
        for (((_, _, id, payee), number), nth) in self.credits.iter().zip(0u32..).zip(&mut received)
        {
            add(Column::Credited, id.0.0, Row::Credit(number));
            add(Column::History, payee.0, Row::CreditPayee(number, nth));
        }
        for ((credit, number), nth) in self.paid.iter().zip(0u32..).zip(received) {
            add(Column::Credited, credit.payment.0.0, Row::Sent(number));
            if !credit.has_money() {
                continue;
            }
            add(Column::History, credit.payer.0, Row::ObjectPayer(number));
            if self.shard.contains(&credit.payee) {
                add(Column::History, credit.payee.0, Row::ObjectPayee(number, nth));
            }
        }
        if let Some(fees) = &self.fees {
            add(Column::Credited, fees.payment.0.0, Row::FeesId);
            add(Column::History, fees.payee.0, Row::Fees);
        }
        rows.sort_unstable_by_key(|(key, _)| std::cmp::Reverse(*key));
        rows
    }

    fn row(&self, row: Row) -> Option<Write> {
        let epoch = self.epoch;
        let paid = |payer, number, row| HISTORY.put((payer, epoch, false, number), &row);
        let received = |payee, number, row| HISTORY.put((payee, epoch, true, number), &row);
        let credited = |id: PaymentId| stored::CREDITED.put(id, &epoch);
        let payment = |number: u32| {
            let payment = self.payments.get(number as usize)?;
            Some((payment, payment.position))
        };
        Some(match row {
            Row::Batch(number) => {
                let digest = self.batches.get(usize::from(number))?;
                stored::CUT_BATCHES.put((epoch, number), digest)
            }
            Row::Payment(number) => {
                let (payment, (batch, index)) = payment(number)?;
                stored::PAYMENTS.put(payment.id, &(epoch, batch, index))
            }
            Row::Request(number) => {
                let (payment, _) = payment(number)?;
                stored::REQUESTS.put(payment.request_key()?, &payment.id)
            }
            Row::Payer(number) => {
                let (JoinedPayment { slot, .. }, (batch, index)) = payment(number)?;
                paid(slot.payer, slot.seq.0, HistoryRow::Payment(batch, index))
            }
            Row::Payee(number) => {
                let (payment, (batch, index)) = payment(number)?;
                received(payment.payee, number.into(), HistoryRow::Payment(batch, index))
            }
            Row::Credit(number) => credited(self.credits.get(number as usize)?.2),
            Row::Sent(number) => credited(self.paid.get(number as usize)?.payment),
            Row::FeesId => credited(self.fees.as_ref()?.payment),
            Row::CreditPayee(number, nth) => {
                let (source, number, _, payee) = self.credits.get(number as usize)?;
                received(*payee, nth.into(), HistoryRow::Credit(*source, *number))
            }
            Row::ObjectPayer(number) => {
                let credit = self.paid.get(number as usize)?;
                // Key the row by the payment's position in the cut rather than by its seq. The seq
                // need not be unique, because a reply has the seq of the message that it answers.
                paid(credit.payer, number.into(), HistoryRow::Paid(credit.clone()))
            }
            Row::ObjectPayee(number, nth) => {
                let credit = self.paid.get(number as usize)?;
                received(credit.payee, nth.into(), HistoryRow::Paid(credit.clone()))
            }
            Row::Fees => {
                let fees = self.fees.clone()?;
                received(fees.payee, u64::MAX, HistoryRow::Fees(fees))
            }
        })
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Index {
    cuts: VecDeque<UnindexedCut>,
    pub(crate) requests: Requests,
}

impl Index {
    /// Stores the manifest of an executed cut, in the same commit as the cut, and queues the cut
    /// for indexing.
    pub(crate) fn add_cut(&mut self, cx: &mut Cx<'_>, cut: UnindexedCut) {
        self.requests.add_cut(cx, cut.epoch, &cut.payments);
        self.requests.forget(cx);
        if cut.payments.is_empty()
            && cut.consumed.is_empty()
            && cut.paid.is_empty()
            && cut.fees.is_none()
        {
            return;
        }
        let cut = UnindexedCut { has_histories: cx.id.params.account_histories, ..cut };
        if !cut.has_histories {
            cx.write(stored::HISTORIES_SINCE.put((), &Epoch(cut.epoch.0.saturating_add(1))));
        }
        cx.write(UNINDEXED.put(cut.epoch, &cut.manifest()));
        self.enqueue(cx, cut);
    }

    fn enqueue(&mut self, cx: &mut Cx<'_>, cut: UnindexedCut) {
        if self.cuts.is_empty() {
            cx.arm(PACE_US, Timer::Index);
        }
        self.cuts.push_back(cut);
    }

    /// Drops the cuts whose rows are all committed, and writes the next slices, oldest cut first.
    /// It writes one slice per queued cut, so indexing speeds up when it falls behind.
    pub(crate) fn on_timer(&mut self, cx: &mut Cx<'_>) {
        let is_stored =
            |cut: &mut UnindexedCut| cut.is_written() && !UNINDEXED.has(cx.reader, cut.epoch);
        if let Some(stored) = std::iter::from_fn(|| self.cuts.pop_front_if(is_stored)).last() {
            self.requests.evict(cx, stored.epoch);
        }
        self.requests.forget(cx);
        for _ in 0..self.cuts.len() {
            let Some(cut) = self.cuts.iter_mut().find(|cut| !cut.is_written()) else { break };
            cut.write_slice(|write| cx.write(write));
        }
        if !self.cuts.is_empty() {
            cx.arm(PACE_US, Timer::Index);
        }
    }

    /// Looks up a payment in the executed cuts: its batch's header digest, its index in that batch,
    /// and the epoch of its cut.
    pub(crate) fn joined(
        &self,
        reader: &dyn Reader,
        id: &PaymentId,
    ) -> Option<(Digest, u16, Epoch)> {
        self.joined_unindexed(id).or_else(|| stored::payment(reader, id))
    }

    /// Like `joined`, but only for the cuts that are not indexed yet.
    pub(crate) fn joined_unindexed(&self, id: &PaymentId) -> Option<(Digest, u16, Epoch)> {
        self.cuts.iter().find_map(|cut| {
            let number = usize::try_from(*cut.by_id.get(id)?).ok()?;
            let (digest, index) = cut.position_of(cut.payments.get(number)?)?;
            Some((digest, index, cut.epoch))
        })
    }

    pub(crate) fn credited_unindexed(&self, id: &PaymentId) -> Option<Epoch> {
        self.cuts.iter().find(|cut| cut.credited.contains_key(id)).map(|cut| cut.epoch)
    }

    pub(crate) fn unindexed_at(&self, slot: &Slot) -> Option<PaymentId> {
        self.cuts.iter().find_map(|cut| {
            let number = cut.payments.binary_search_by_key(slot, |payment| payment.slot).ok()?;
            cut.payments.get(number).map(|payment| payment.id)
        })
    }

    pub(crate) fn first_unindexed(&self) -> Option<Epoch> {
        self.cuts.front().map(|cut| cut.epoch)
    }

    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>) {
        self.requests = Requests::restore(cx);
        for (epoch, manifest) in UNINDEXED.scan(cx.reader).rows() {
            let cut = UnindexedCut::read(epoch, manifest, cx.reader);
            self.requests.add_unwritten(cut.epoch, &cut.payments);
            self.enqueue(cx, cut);
        }
    }
}

/// Returns the writes with which a new store takes over the request ids that the store `old` knows,
/// so that it need not refuse those from before a restart. `old` must belong to the same operator,
/// and its shard must have ended with the cut of `epoch`. Returns `None` if it lacks that cut's
/// ids.
pub fn inherit_ids(old: &dyn Reader, epoch: Epoch) -> Option<impl Iterator<Item = Write>> {
    let unwritten = UNINDEXED
        .scan(old)
        .rows()
        .flat_map(|(epoch, manifest)| UnindexedCut::read(epoch, manifest, old).payments)
        .filter_map(|joined| Some(stored::REQUESTS.put(joined.request_key()?, &joined.id)));
    Some(requests::inherit(old, epoch)?.chain(unwritten))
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

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::{Domain, Seq, hash};
    use std::collections::{BTreeMap, BTreeSet};

    #[test]
    fn slices_have_each_row_once_and_split_no_account() {
        let digest = |n: u16, kind: u8| hash::hash_of(Domain::Payment, &(n, kind));
        let payment = |n: u16| JoinedPayment {
            slot: Slot { payer: Address(digest(n, 0).0), seq: Seq(0) },
            id: PaymentId(digest(n, 1)),
            payee: Address(digest(n % 7, 2).0),
            request: smt_types::RequestId::new(u64::from(n) * 1_000, [1; 10]),
            position: (0, n),
        };
        let payments = (0..5_000).map(payment).collect();
        let mut cut = UnindexedCut::new(
            ShardAddress::ROOT,
            Epoch(1),
            vec![Digest::ZERO],
            payments,
            Vec::new(),
            Vec::new(),
            None,
        );
        let (mut keys, mut slice_of, mut slices) = (BTreeSet::new(), BTreeMap::new(), 0);
        while !cut.is_written() {
            cut.write_slice(|write| {
                assert!(is_deferrable(&write));
                if write.column == Column::History {
                    assert_eq!(*slice_of.entry(write.key[..32].to_vec()).or_insert(slices), slices);
                }
                assert!(keys.insert((write.column, write.key)));
            });
            slices += 1;
        }
        assert_eq!(keys.len(), 4 * 5_000 + 3);
        assert!(slices > 9 && !is_deferrable(&UNINDEXED.put(cut.epoch, &cut.manifest())));
    }
}
