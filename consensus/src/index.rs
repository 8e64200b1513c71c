//! The index: rows that lead from a payment's id, and from its payer and payee, to the batch that has it.
//!
//! Only queries need them, and there are three or more for each payment: written with the cut they would hold up everything behind it. So a
//! cut writes one row that says which payments it owes rows for ([`Owed`]). A timer writes those rows afterwards, in slices, and then files
//! the debt as paid. Until then look-ups by id are answered from memory. Paid debts are kept: by them the rows are found again when an epoch
//! is deleted ([`crate::prune`]).

use crate::archive::{self, HistoryRow};
use crate::context::{Cx, Timer};
use crate::ports::{Column, Reader, Write};
use crate::table::Table;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::credit::Credit;
use smt_types::{Address, Canonical, Digest, Epoch, PaymentId, ShardAddress, Slot};
use std::collections::VecDeque;

/// Longest row of [`Column::Unindexed`]: the payments and credits of the largest cut.
const MAX_DEBT_BYTES: usize = 512 << 20;

/// Rows of one slice, about: as many as a commit takes in a millisecond or two.
const SLICE_ROWS: usize = 1024;

/// Wait between slices.
const PACE_US: u64 = 5_000;

/// The debt of a cut as it is stored: batches; payments as (number of the batch among those, index), by slot; consumed credits as (source,
/// first number, how many); payments of objects.
#[derive(Debug, Default, BorshSerialize, BorshDeserialize)]
struct Debt {
    batches: Vec<Digest>,
    payments: Vec<(u16, u16)>,
    credits: Vec<(ShardAddress, u64, u64)>,
    paid: Vec<Credit>,
}

/// A payment that joined: what its rows are made of.
#[derive(Clone, Copy, Debug)]
pub(crate) struct JoinedPayment {
    pub(crate) slot: Slot,
    pub(crate) id: PaymentId,
    pub(crate) payee: Address,
    /// Number of its batch among those of the cut, and index in it.
    pub(crate) position: (u16, u16),
}

/// A cut whose rows are not all written.
#[derive(Clone, Debug)]
pub(crate) struct Owed {
    epoch: Epoch,
    batches: Vec<Digest>,
    payments: Vec<JoinedPayment>,
    credits: Vec<(ShardAddress, u64, Credit)>,
    /// Payments of this shard's objects.
    paid: Vec<Credit>,
    by_id: Table<PaymentId, u32>,
    credited: Table<PaymentId, ()>,
    /// The key space has so many slices, a power of two up to 256, and so many are written.
    slices: u16,
    written: u16,
}

impl Owed {
    pub(crate) fn new(
        epoch: Epoch,
        batches: Vec<Digest>,
        payments: Vec<JoinedPayment>,
        credits: Vec<(ShardAddress, u64, Credit)>,
        paid: Vec<Credit>,
    ) -> Owed {
        let rows =
            payments.len().saturating_mul(3).saturating_add(credits.len().saturating_add(paid.len()).saturating_mul(2));
        let slices = (rows / SLICE_ROWS).clamp(1, 256).next_power_of_two();
        let mut by_id = Table::new();
        by_id.reserve(payments.len());
        for (payment, number) in payments.iter().zip(0u32..) {
            by_id.insert(payment.id, number);
        }
        let mut credited = Table::new();
        credited.reserve(credits.len());
        for (_, _, credit) in &credits {
            credited.insert(credit.payment, ());
        }
        let slices = u16::try_from(slices).unwrap_or(256);
        Owed { epoch, batches, payments, credits, paid, by_id, credited, slices, written: 0 }
    }

    /// The debt as one row: open in [`Column::Unindexed`], paid in [`Column::Indexed`].
    pub(crate) fn write(&self, column: Column) -> Write {
        let mut credits: Vec<(ShardAddress, u64, u64)> = Vec::new();
        for (source, number, _) in &self.credits {
            match credits.last_mut() {
                Some((last, _, count)) if last == source => *count = count.saturating_add(1),
                _ => credits.push((*source, *number, 1)),
            }
        }
        let payments = self.payments.iter().map(|payment| payment.position).collect();
        let debt = Debt { batches: self.batches.clone(), payments, credits, paid: self.paid.clone() };
        archive::put(column, archive::epoch_key(self.epoch), &debt)
    }

    /// Reads a debt back, with all it names. `None` if the row is damaged.
    pub(crate) fn read(key: &[u8], value: &[u8], reader: &dyn Reader) -> Option<Owed> {
        let epoch = Epoch(u64::from_be_bytes(*key.first_chunk::<8>()?));
        let debt = Debt::from_bytes(value, MAX_DEBT_BYTES).ok()?;
        let stored: Vec<_> = debt.batches.iter().map(|digest| archive::batch(reader, digest)).collect();
        let payment = |position: &(u16, u16)| {
            let (batch, _) = stored.get(usize::from(position.0))?.as_ref()?;
            let payment = &batch.payments.get(usize::from(position.1))?.payment;
            Some(JoinedPayment { slot: payment.slot(), id: payment.id(), payee: payment.payee, position: *position })
        };
        let payments = debt.payments.iter().filter_map(payment).collect();
        let mut credits = Vec::new();
        for (source, first, count) in debt.credits {
            let numbers = first..first.saturating_add(count);
            credits.extend(numbers.filter_map(|n| Some((source, n, archive::credit(reader, source, n)?))));
        }
        Some(Owed::new(epoch, debt.batches, payments, credits, debt.paid))
    }

    /// The batch and index of each payment of this cut.
    pub(crate) fn positions(&self) -> impl Iterator<Item = (PaymentId, (Digest, u16))> {
        self.payments.iter().filter_map(|payment| Some((payment.id, self.position_of(payment)?)))
    }

    /// The payments of this cut, by slot.
    pub(crate) fn payments(&self) -> &[JoinedPayment] {
        &self.payments
    }

    /// The payments from other shards that it has consumed: source, number, credit.
    pub(crate) fn credits(&self) -> impl Iterator<Item = &(ShardAddress, u64, Credit)> {
        self.credits.iter().filter(|(_, _, credit)| credit.is_payment())
    }

    /// The payments of this shard's objects.
    pub(crate) fn paid(&self) -> &[Credit] {
        &self.paid
    }

    fn position_of(&self, payment: &JoinedPayment) -> Option<(Digest, u16)> {
        let (batch, index) = payment.position;
        Some((*self.batches.get(usize::from(batch))?, index))
    }

    /// Writes the next slice of rows. With the last one it files the debt as paid and returns true.
    fn pay(&mut self, shard: ShardAddress, mut write: impl FnMut(Write)) -> bool {
        let is_last = self.slice(shard, &mut write);
        if is_last {
            write(archive::delete(Column::Unindexed, archive::epoch_key(self.epoch)));
            write(self.write(Column::Indexed));
        }
        is_last
    }

    /// Deletes the next slice of rows. With the last one it deletes the debt and the credits that nothing refers to any more, and returns true.
    pub(crate) fn take_back(&mut self, shard: ShardAddress, mut write: impl FnMut(Write)) -> bool {
        let is_last = self.slice(shard, |row| write(archive::delete(row.column, row.key)));
        if is_last {
            for (source, number, _) in &self.credits {
                write(archive::delete(Column::Inbox, archive::shard_number_key(*source, *number)));
            }
            write(archive::delete(Column::Indexed, archive::epoch_key(self.epoch)));
        }
        is_last
    }

    /// Writes the next slice of rows. Returns whether it was the last.
    fn slice(&mut self, shard: ShardAddress, mut write: impl FnMut(Write)) -> bool {
        // Addresses of a shard share their first bits, so a network of several shards is sliced by the second byte.
        let byte = usize::from(shard.level() > 0);
        let (slices, now) = (self.slices, self.written);
        let due = |key: &[u8; 32]| {
            let slice = u16::from(key.get(byte).copied().unwrap_or_default()).saturating_mul(slices) >> 8;
            slice == now
        };
        for (payment, number) in self.payments.iter().zip(0u64..) {
            let Some((batch, index)) = self.position_of(payment) else { continue };
            let row = HistoryRow::Payment(batch, index);
            if due(&payment.id.0.0) {
                write(archive::put(Column::Payment, payment.id.0.0.to_vec(), &(batch, index, self.epoch)));
            }
            if due(&payment.slot.payer.0) {
                let key = archive::paid_key(&payment.slot.payer, self.epoch, payment.slot.seq);
                write(archive::put(Column::History, key, &row));
            }
            if shard.contains(&payment.payee) && due(&payment.payee.0) {
                write(archive::put(Column::History, archive::received_key(&payment.payee, self.epoch, number), &row));
            }
        }
        let mut numbers = u64::try_from(self.payments.len()).unwrap_or(u64::MAX)..;
        for ((source, number, credit), nth) in self.credits().zip(&mut numbers) {
            if due(&credit.payment.0.0) {
                let row = (*source, *number, self.epoch);
                write(archive::put(Column::Credited, credit.payment.0.0.to_vec(), &row));
            }
            if due(&credit.payee.0) {
                let row = HistoryRow::Credit(*source, *number);
                write(archive::put(Column::History, archive::received_key(&credit.payee, self.epoch, nth), &row));
            }
        }
        for (credit, nth) in self.paid.iter().zip(numbers) {
            let row = |key| archive::put(Column::History, key, &HistoryRow::Paid(credit.clone()));
            if due(&credit.payer.0) {
                write(row(archive::paid_key(&credit.payer, self.epoch, credit.seq)));
            }
            if shard.contains(&credit.payee) && due(&credit.payee.0) {
                write(row(archive::received_key(&credit.payee, self.epoch, nth)));
            }
        }
        self.written = now.saturating_add(1);
        self.written >= slices
    }
}

/// The cuts whose rows are not all written, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Index {
    owed: VecDeque<Owed>,
}

impl Index {
    /// Notes what a cut owes, durably with the cut.
    pub(crate) fn owe(&mut self, cx: &mut Cx<'_>, owed: Owed) {
        if owed.payments.is_empty() && owed.credits.is_empty() && owed.paid.is_empty() {
            return;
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

    /// Writes the next slice. If several cuts wait, one slice for each.
    pub(crate) fn on_timer(&mut self, cx: &mut Cx<'_>) {
        for _ in 0..self.owed.len() {
            let Some(owed) = self.owed.front_mut() else { break };
            if owed.pay(cx.me().shard, |write| cx.write(write)) {
                self.owed.pop_front();
            }
        }
        if !self.owed.is_empty() {
            cx.arm(PACE_US, Timer::Index);
        }
    }

    /// The batch of a payment that is in a cut: (header digest, index, epoch of its cut).
    pub(crate) fn joined(&self, reader: &dyn Reader, id: &PaymentId) -> Option<(Digest, u16, Epoch)> {
        self.joined_unindexed(id).or_else(|| archive::payment(reader, id))
    }

    /// The same for cuts that are not indexed yet.
    pub(crate) fn joined_unindexed(&self, id: &PaymentId) -> Option<(Digest, u16, Epoch)> {
        self.owed.iter().find_map(|owed| {
            let number = usize::try_from(*owed.by_id.get(id)?).ok()?;
            let (digest, index) = owed.position_of(owed.payments.get(number)?)?;
            Some((digest, index, owed.epoch))
        })
    }

    /// The epoch whose cut credited a payment from another shard, if that cut is not indexed yet.
    pub(crate) fn credited_unindexed(&self, id: &PaymentId) -> Option<Epoch> {
        self.owed.iter().find(|owed| owed.credited.contains_key(id)).map(|owed| owed.epoch)
    }

    /// The payment that a cut not indexed yet holds at `slot`.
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

    /// After a start: takes up the debts that the store holds.
    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>) {
        for (key, value) in archive::rows(cx.reader, Column::Unindexed, &[], &[]) {
            if let Some(owed) = Owed::read(&key, &value, cx.reader) {
                self.take_debt(cx, owed);
            }
        }
    }
}

/// The payments of the cut of `epoch`, by slot. `None` if it had none, or nothing is kept of it any more. Cost: reads all batches that they are
/// in.
#[must_use]
pub fn joined(reader: &dyn Reader, epoch: Epoch) -> Option<Vec<(Slot, PaymentId)>> {
    let key = archive::epoch_key(epoch);
    // Looked at in the order in which a debt moves, so that none is missed on its way.
    let debt = [Column::Unindexed, Column::Indexed].into_iter().find_map(|column| reader.get(column, &key))?;
    let owed = Owed::read(&key, &debt, reader)?;
    Some(owed.payments().iter().map(|payment| (payment.slot, payment.id)).collect())
}
