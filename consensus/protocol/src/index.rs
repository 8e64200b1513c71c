//! The index: rows that lead from a payment's id, payer and payee to the batch that contains it.
//!
//! Each payment has three or more rows, and only queries need them. Writing them with the cut would
//! delay everything behind it, so they are written later:
//!
//! 1. The cut writes a single row, its *debt*, which lists the payments that still need index rows
//!    ([`Owed`]).
//! 2. A timer writes those rows in slices. They need no ordering with other writes, so a driver may
//!    commit them late ([`is_deferrable`]).
//! 3. After the last slice, the debt is marked as *paid*.
//!
//! Until the store has the debt as paid, look-ups by id are answered from memory. Paid debts are
//! kept, because pruning uses them to find an epoch's rows again ([`crate::prune`]).
//!
//! The rows of payers and payees serve only account histories, so an operator may turn them off
//! ([`Params::account_histories`](crate::Params)).

use crate::context::{Cx, Timer};
use crate::ports::{Column, Reader, Write, arrived, history_order, recorded};
use crate::stored::{self, HistoryRow};
use crate::table::Table;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::credit::{Credit, Parcel};
use smt_types::{
    Address, Amount, Canonical, Digest, Epoch, PaymentId, Seq, ShardAddress, SignedPayment, Slot,
};
use std::collections::VecDeque;

/// The size limit of a row of [`Column::Unindexed`], in bytes. It covers the payments and credits
/// of the largest cut.
const MAX_DEBT_BYTES: usize = 512 << 20;

/// The approximate number of rows in a slice: as many as the store commits in a millisecond or two.
const SLICE_ROWS: usize = 1024;

/// The pause between two slices, in microseconds. It spreads the rows of 30,000 payments over a
/// second.
const PACE_US: u64 = 10_000;

/// The debt of a cut as it is stored. It points to payments and credits, which are stored
/// elsewhere.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
struct Debt {
    shard: ShardAddress,
    /// The header digests of the cut's batches.
    batches: Vec<Digest>,
    /// The payments in the order of their slots, each as an index into `batches` and an index into
    /// that batch.
    payments: Vec<(u16, u16)>,
    /// For each source shard, the number of credits in its channel after each parcel that the cut
    /// has consumed.
    parcels: Vec<(ShardAddress, Vec<u64>)>,
    /// The payments of this shard's objects.
    paid: Vec<Credit>,
    /// The fee account and what it has collected.
    fees: Option<(Address, Amount)>,
    /// Whether the cut gets rows for account histories.
    has_histories: bool,
}

impl Debt {
    /// Reads the debt of a cut, paid or not. A cut without payments, credits and fees has none.
    fn of(reader: &dyn Reader, epoch: Epoch) -> Option<Debt> {
        let key = stored::epoch_key(epoch);
        // Another thread may move the debt from `Unindexed` to `Indexed` between our two reads. We
        // read the columns in that same order, so that we cannot miss it.
        let row = [Column::Unindexed, Column::Indexed]
            .into_iter()
            .find_map(|column| reader.get(column, &key))?;
        Debt::from_bytes(&row, MAX_DEBT_BYTES).ok()
    }

    /// Reads the payments from their batches, and converts each with its position.
    fn read_payments<T>(
        &self,
        reader: &dyn Reader,
        convert: impl Fn((u16, u16), &SignedPayment) -> T,
    ) -> Vec<T> {
        let batches: Vec<_> =
            self.batches.iter().map(|digest| stored::batch(reader, digest)).collect();
        let payment = |position: &(u16, u16)| {
            let (batch, _) = batches.get(usize::from(position.0))?.as_ref()?;
            Some(convert(*position, batch.payments.get(usize::from(position.1))?))
        };
        self.payments.iter().filter_map(payment).collect()
    }

    fn read_parcels(&self, reader: &dyn Reader) -> Vec<(ShardAddress, Vec<Parcel>)> {
        let read = |(source, ends): &(ShardAddress, Vec<u64>)| {
            let parcel =
                |count: &u64| stored::parcel_ending_at(reader, Column::Inbox, *source, *count);
            (*source, ends.iter().filter_map(parcel).collect())
        };
        self.parcels.iter().map(read).collect()
    }
}

/// The fields of a payment in a cut from which its index rows are made.
#[derive(Clone, Copy, Debug)]
pub(crate) struct JoinedPayment {
    pub(crate) slot: Slot,
    pub(crate) id: PaymentId,
    pub(crate) payee: Address,
    /// The index of the payment's batch among the cut's batches, and the payment's index in that
    /// batch.
    pub(crate) position: (u16, u16),
}

/// Returns whether a write belongs to the index. A driver may delay such writes past later steps,
/// but must keep their order among themselves.
#[must_use]
pub fn is_deferrable(write: &Write) -> bool {
    match write.column {
        Column::Payment | Column::History | Column::Credited | Column::Indexed => true,
        Column::Unindexed => write.value.is_none(),
        _ => false,
    }
}

/// A pending row of the index. The first field is an index into the cut's payments, its credits, or
/// the payments of its objects, depending on the variant.
#[derive(Clone, Copy, Debug)]
enum Row {
    Payment(u32),
    Payer(u32),
    Payee(u32),
    Credit(u32),
    /// The history row of a credit's payee. The second field numbers it among everything that
    /// accounts have received in the cut.
    CreditPayee(u32, u32),
    /// The row that maps the id of an object's payment or message to the epoch.
    Sent(u32),
    ObjectPayer(u32),
    /// The history row of the payee of an object's payment. The second field numbers it among
    /// everything that accounts have received in the cut.
    ObjectPayee(u32, u32),
    /// The history row of the cut's fees, which sorts after everything else that the fee account
    /// receives in the cut.
    Fees,
    /// The row that maps the id of the cut's fees to the epoch.
    FeesId,
}

/// The debt of a cut in memory, while its index rows are not all in the store.
#[derive(Clone, Debug)]
pub(crate) struct Owed {
    shard: ShardAddress,
    epoch: Epoch,
    batches: Vec<Digest>,
    payments: Vec<JoinedPayment>,
    /// The parcels that the cut has consumed, by source.
    consumed: Vec<(ShardAddress, Vec<Parcel>)>,
    /// The consumed credits that pay accounts of this shard, each as (source, number, id, payee).
    /// Credits that the shard only relays get no rows.
    credits: Vec<(ShardAddress, u64, PaymentId, Address)>,
    /// Payments of this shard's objects.
    paid: Vec<Credit>,
    /// The fee account and what it has collected.
    fees: Option<(Address, Amount)>,
    has_histories: bool,
    by_id: Table<PaymentId, u32>,
    credited: Table<PaymentId, ()>,
    /// The rows that remain to be written, each with the prefix of its key, in descending order. It
    /// is `None` before the first slice.
    unwritten: Option<Vec<(u64, Row)>>,
}

impl Owed {
    pub(crate) fn new(
        shard: ShardAddress,
        epoch: Epoch,
        batches: Vec<Digest>,
        payments: Vec<JoinedPayment>,
        consumed: Vec<(ShardAddress, Vec<Parcel>)>,
        mut paid: Vec<Credit>,
        fees: Option<(Address, Amount)>,
    ) -> Owed {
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
        Owed {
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

    /// Returns the write that stores the debt in `column`: [`Column::Unindexed`] while it is open,
    /// and [`Column::Indexed`] once it is paid.
    pub(crate) fn write(&self, column: Column) -> Write {
        let ends = |parcels: &[Parcel]| parcels.iter().map(|parcel| parcel.after().count).collect();
        let parcels =
            self.consumed.iter().map(|(source, parcels)| (*source, ends(parcels))).collect();
        let payments = self.payments.iter().map(|payment| payment.position).collect();
        let Owed { shard, ref batches, ref paid, fees, has_histories, .. } = *self;
        let debt = Debt {
            shard,
            batches: batches.clone(),
            payments,
            parcels,
            paid: paid.clone(),
            fees,
            has_histories,
        };
        stored::put(column, stored::epoch_key(self.epoch), &debt)
    }

    /// Decodes a stored debt, and reads the payments and credits that it refers to. Returns `None`
    /// if the row is damaged.
    pub(crate) fn read(key: &[u8], value: &[u8], reader: &dyn Reader) -> Option<Owed> {
        let epoch = Epoch(u64::from_be_bytes(*key.first_chunk::<8>()?));
        let debt = Debt::from_bytes(value, MAX_DEBT_BYTES).ok()?;
        let joined = |position, SignedPayment { payment, .. }: &SignedPayment| JoinedPayment {
            slot: payment.slot(),
            id: payment.id(),
            payee: payment.payee,
            position,
        };
        let (payments, consumed) = (debt.read_payments(reader, joined), debt.read_parcels(reader));
        let owed =
            Owed::new(debt.shard, epoch, debt.batches, payments, consumed, debt.paid, debt.fees);
        Some(Owed { has_histories: debt.has_histories, ..owed })
    }

    /// The batch and index of each payment of this cut.
    pub(crate) fn positions(&self) -> impl Iterator<Item = (PaymentId, (Digest, u16))> {
        self.payments.iter().filter_map(|payment| Some((payment.id, self.position_of(payment)?)))
    }

    /// The payments of this cut, by slot.
    pub(crate) fn payments(&self) -> &[JoinedPayment] {
        &self.payments
    }

    /// Returns the payments from other shards that this cut has credited.
    pub(crate) fn credits(&self) -> impl Iterator<Item = &Credit> {
        arrived(self.shard, &self.consumed)
            .map(|(_, _, credit)| credit)
            .filter(|credit| credit.has_money())
    }

    /// The payments of this shard's objects.
    pub(crate) fn paid(&self) -> &[Credit] {
        &self.paid
    }

    /// The fee account, if it has collected something.
    pub(crate) fn fee_account(&self) -> Option<Address> {
        self.fees.map(|(account, _)| account)
    }

    fn fees(&self) -> Option<Credit> {
        self.fees.map(|(account, sum)| Credit::of_fees(account, self.epoch, sum))
    }

    fn position_of(&self, payment: &JoinedPayment) -> Option<(Digest, u16)> {
        let (batch, index) = payment.position;
        Some((*self.batches.get(usize::from(batch))?, index))
    }

    /// Writes the next slice of rows, and after the last one marks the debt as paid.
    fn pay(&mut self, mut write: impl FnMut(Write)) {
        if self.slice(&mut write) {
            write(stored::delete(Column::Unindexed, stored::epoch_key(self.epoch)));
            write(self.write(Column::Indexed));
        }
    }

    fn is_paid(&self) -> bool {
        self.unwritten.as_ref().is_some_and(Vec::is_empty)
    }

    /// Deletes the next slice of this cut's index rows, for pruning. With the last slice it also
    /// deletes the debt and the credits that the cut consumed, and returns `true`.
    pub(crate) fn delete_rows(&mut self, mut write: impl FnMut(Write)) -> bool {
        let is_last = self.slice(|row| write(stored::delete(row.column, row.key)));
        if is_last {
            for (source, parcels) in &self.consumed {
                let keys =
                    parcels.iter().map(|parcel| stored::parcel_key(*source, parcel.after().count));
                keys.for_each(|key| write(stored::delete(Column::Inbox, key)));
            }
            write(stored::delete(Column::Indexed, stored::epoch_key(self.epoch)));
        }
        is_last
    }

    /// Passes the next slice of rows to `write`. Returns whether it was the last.
    fn slice(&mut self, write: impl FnMut(Write)) -> bool {
        let mut rows = self.unwritten.take().unwrap_or_else(|| self.rows());
        // Keep all rows of one account in the same slice, so that its history never shows only part
        // of a cut.
        let last = rows.get(rows.len().saturating_sub(SLICE_ROWS)).map(|(key, _)| *key);
        let left = rows.partition_point(|(key, _)| Some(*key) > last);
        // Load the payments into the cache first, because the rows visit them in random order.
        // `Table::prefetch` explains why this is faster.
        let touch = |row: &Row| match row {
            Row::Payment(number) | Row::Payee(number) => {
                self.payments.get(*number as usize).copied()
            }
            _ => None,
        };
        rows.iter().skip(left).for_each(|(_, row)| _ = std::hint::black_box(touch(row)));
        rows.drain(left..).rev().filter_map(|(_, row)| self.row(row)).for_each(write);
        self.unwritten = Some(rows);
        left == 0
    }

    /// Returns all rows of the cut, in descending order of column and key prefix. They are sorted
    /// because a store writes sorted keys much faster.
    fn rows(&self) -> Vec<(u64, Row)> {
        let mut rows = Vec::with_capacity(self.payments.len().saturating_mul(3));
        let mut add = |column: Column, [a, b, c, d, e, f, g, ..]: [u8; 32], row: Row| {
            if self.has_histories || column != Column::History {
                rows.push((u64::from_be_bytes([column as u8, a, b, c, d, e, f, g]), row));
            }
        };
        let mut received = 0u32..;
        for (payment, number) in self.payments.iter().zip(&mut received) {
            add(Column::Payment, payment.id.0.0, Row::Payment(number));
            add(Column::History, payment.slot.payer.0, Row::Payer(number));
            if self.shard.contains(&payment.payee) {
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
        if let Some(fees) = self.fees() {
            add(Column::Credited, fees.payment.0.0, Row::FeesId);
            add(Column::History, fees.payee.0, Row::Fees);
        }
        rows.sort_unstable_by_key(|(key, _)| std::cmp::Reverse(*key));
        rows
    }

    fn row(&self, row: Row) -> Option<Write> {
        let epoch = self.epoch;
        let history = |key, row: HistoryRow| stored::put(Column::History, key, &row);
        let credited = |id: PaymentId| stored::put(Column::Credited, id.0.0.to_vec(), &epoch);
        let payment = |number: u32| {
            let payment = self.payments.get(number as usize)?;
            Some((payment, self.position_of(payment)?))
        };
        Some(match row {
            Row::Payment(number) => {
                let (payment, (batch, index)) = payment(number)?;
                stored::put(Column::Payment, payment.id.0.0.to_vec(), &(batch, index, epoch))
            }
            Row::Payer(number) => {
                let (JoinedPayment { slot, .. }, (batch, index)) = payment(number)?;
                history(
                    stored::paid_key(&slot.payer, epoch, slot.seq),
                    HistoryRow::Payment(batch, index),
                )
            }
            Row::Payee(number) => {
                let (payment, (batch, index)) = payment(number)?;
                history(
                    stored::received_key(&payment.payee, epoch, number.into()),
                    HistoryRow::Payment(batch, index),
                )
            }
            Row::Credit(number) => credited(self.credits.get(number as usize)?.2),
            Row::Sent(number) => credited(self.paid.get(number as usize)?.payment),
            Row::FeesId => credited(self.fees()?.payment),
            Row::CreditPayee(number, nth) => {
                let (source, number, _, payee) = self.credits.get(number as usize)?;
                history(
                    stored::received_key(payee, epoch, nth.into()),
                    HistoryRow::Credit(*source, *number),
                )
            }
            Row::ObjectPayer(number) => {
                let credit = self.paid.get(number as usize)?;
                // Key the row by the payment's position in the cut rather than by its seq. The seq
                // need not be unique, because a reply has the seq of the message that it answers.
                history(
                    stored::paid_key(&credit.payer, epoch, Seq(number.into())),
                    HistoryRow::Paid(credit.clone()),
                )
            }
            Row::ObjectPayee(number, nth) => {
                let credit = self.paid.get(number as usize)?;
                history(
                    stored::received_key(&credit.payee, epoch, nth.into()),
                    HistoryRow::Paid(credit.clone()),
                )
            }
            Row::Fees => {
                let (account, sum) = self.fees?;
                history(
                    stored::received_key(&account, epoch, u64::MAX),
                    HistoryRow::Fees(account, sum),
                )
            }
        })
    }
}

/// The cuts whose rows are not all in the store, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Index {
    owed: VecDeque<Owed>,
}

impl Index {
    /// Records a cut's debt, in the same write as the cut.
    pub(crate) fn owe(&mut self, cx: &mut Cx<'_>, owed: Owed) {
        if owed.payments.is_empty()
            && owed.consumed.is_empty()
            && owed.paid.is_empty()
            && owed.fees.is_none()
        {
            return;
        }
        let owed = Owed { has_histories: cx.id.params.account_histories, ..owed };
        if !owed.has_histories {
            cx.write(stored::put_without_histories(owed.epoch));
        }
        cx.write(owed.write(Column::Unindexed));
        self.take_debt(cx, owed);
    }

    fn take_debt(&mut self, cx: &mut Cx<'_>, owed: Owed) {
        if self.owed.is_empty() {
            cx.arm(PACE_US, Timer::Index);
        }
        self.owed.push_back(owed);
    }

    /// Writes the next slices of rows, oldest cut first. It writes as many slices as there are
    /// waiting cuts.
    pub(crate) fn on_timer(&mut self, cx: &mut Cx<'_>) {
        let is_stored = |owed: &mut Owed| {
            owed.is_paid()
                && cx.reader.get(Column::Unindexed, &stored::epoch_key(owed.epoch)).is_none()
        };
        while self.owed.pop_front_if(is_stored).is_some() {}
        for _ in 0..self.owed.len() {
            let Some(owed) = self.owed.iter_mut().find(|owed| !owed.is_paid()) else { break };
            owed.pay(|write| cx.write(write));
        }
        if !self.owed.is_empty() {
            cx.arm(PACE_US, Timer::Index);
        }
    }

    /// Looks up a payment in the executed cuts. Returns its batch's header digest, its index in
    /// that batch, and the epoch of its cut.
    pub(crate) fn joined(
        &self,
        reader: &dyn Reader,
        id: &PaymentId,
    ) -> Option<(Digest, u16, Epoch)> {
        self.joined_unindexed(id).or_else(|| stored::payment(reader, id))
    }

    /// Looks up a payment in the cuts that are not indexed yet. Returns its batch's header digest,
    /// its index in that batch, and the epoch of its cut.
    pub(crate) fn joined_unindexed(&self, id: &PaymentId) -> Option<(Digest, u16, Epoch)> {
        self.owed.iter().find_map(|owed| {
            let number = usize::try_from(*owed.by_id.get(id)?).ok()?;
            let (digest, index) = owed.position_of(owed.payments.get(number)?)?;
            Some((digest, index, owed.epoch))
        })
    }

    /// The epoch whose cut has recorded a credit, if that cut is not indexed yet.
    pub(crate) fn credited_unindexed(&self, id: &PaymentId) -> Option<Epoch> {
        self.owed.iter().find(|owed| owed.credited.contains_key(id)).map(|owed| owed.epoch)
    }

    /// Returns the payment at `slot`, if it is in a cut that is not indexed yet.
    pub(crate) fn unindexed_at(&self, slot: &Slot) -> Option<PaymentId> {
        self.owed.iter().find_map(|owed| {
            let number = owed.payments.binary_search_by_key(slot, |payment| payment.slot).ok()?;
            owed.payments.get(number).map(|payment| payment.id)
        })
    }

    /// The oldest epoch that is not indexed yet.
    pub(crate) fn first_unindexed(&self) -> Option<Epoch> {
        self.owed.front().map(|owed| owed.epoch)
    }

    /// Loads the unpaid debts from the store after a start.
    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>) {
        for (key, value) in stored::rows(cx.reader, Column::Unindexed, &[], &[]) {
            if let Some(owed) = Owed::read(&key, &value, cx.reader) {
                self.take_debt(cx, owed);
            }
        }
    }
}

/// Returns the payments of the cut of `epoch`, ordered by slot, and the credits that it has
/// recorded. Returns `None` if the cut had neither, or has been pruned. This reads every batch that
/// has one of the payments.
#[must_use]
pub fn contents(reader: &dyn Reader, epoch: Epoch) -> Option<(Vec<SignedPayment>, Vec<Credit>)> {
    let debt = Debt::of(reader, epoch)?;
    let credits = recorded(debt.shard, epoch, &debt.read_parcels(reader), &debt.paid, debt.fees);
    Some((debt.read_payments(reader, |_, signed| signed.clone()), credits))
}

/// Returns, for each source shard, the number of credits in its channel after each parcel that the
/// cut of `epoch` has consumed.
pub(crate) fn consumed_parcels(reader: &dyn Reader, epoch: Epoch) -> Vec<(ShardAddress, Vec<u64>)> {
    Debt::of(reader, epoch).map(|debt| debt.parcels).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::{Domain, hash};
    use std::collections::{BTreeMap, BTreeSet};

    #[test]
    fn slices_have_each_row_once_and_split_no_account() {
        let digest = |n: u16, kind: u8| hash::hash_of(Domain::Payment, &(n, kind));
        let payment = |n: u16| JoinedPayment {
            slot: Slot { payer: Address(digest(n, 0).0), seq: Seq(0) },
            id: PaymentId(digest(n, 1)),
            payee: Address(digest(n % 7, 2).0),
            position: (0, n),
        };
        let payments = (0..5_000).map(payment).collect();
        let mut owed = Owed::new(
            ShardAddress::ROOT,
            Epoch(1),
            vec![Digest::ZERO],
            payments,
            Vec::new(),
            Vec::new(),
            None,
        );
        let (mut keys, mut slice_of, mut slices) = (BTreeSet::new(), BTreeMap::new(), 0);
        while !owed.is_paid() {
            owed.pay(|write| {
                assert!(is_deferrable(&write));
                if write.column == Column::History {
                    assert_eq!(*slice_of.entry(write.key[..32].to_vec()).or_insert(slices), slices);
                }
                assert!(keys.insert((write.column, write.key)));
            });
            slices += 1;
        }
        assert_eq!(keys.len(), 3 * 5_000 + 2);
        assert!(slices > 9 && !is_deferrable(&owed.write(Column::Unindexed)));
    }
}
