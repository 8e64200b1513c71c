//! The [`Body`] of a cut: the payments, credits and log entries of one epoch, in full.
//!
//! A shard's history holds only the root of a Merkle trie over each epoch's transactions. The
//! archive keeps the bodies, so that it can rebuild that trie and prove a transaction after the
//! replicas have pruned the epoch.

use super::{Entry, Fate, Transactions};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::ports::{Reader, history_order};
use smt_consensus::{index, stored};
use smt_types::credit::Credit;
use smt_types::log::{self, EntryHeader, Item, position_of};
use smt_types::proof::{RanOperation, Record};
use smt_types::{Digest, Epoch, SignedPayment, Slot};

/// What one cut has decided, without the batches and votes by which it was decided.
///
/// The lists have a fixed order, so all replicas of a shard read the same body from their stores.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Body {
    /// The signed payments whose payers live in this shard, ascending by slot.
    pub payments: Vec<SignedPayment>,
    /// The void slots, which the cut has skipped without a payment, in ascending order.
    pub voids: Vec<Slot>,
    /// The credits that the history records, in [`history_order`]. They are the credits from other
    /// shards, the credits from this shard's objects, and the fees.
    pub credits: Vec<Credit>,
    /// The new entries of the log, ascending by position.
    pub entries: Vec<RanEntry>,
}

/// An entry of the log with the outcomes of its items.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct RanEntry {
    /// The header, without the sequencer's signature.
    pub header: EntryHeader,
    /// All items, including those that were skipped.
    pub items: Vec<Item>,
    /// The outcomes of the items that have run, ascending by ordinal.
    pub outcomes: Vec<RanOperation>,
}

impl RanEntry {
    fn stored(entry: log::Entry, reader: &dyn Reader) -> RanEntry {
        let ran = |(id, ordinal, outcome)| {
            RanOperation::new(id, ordinal, &outcome, &stored::outputs(reader, &id).events)
        };
        let outcomes = stored::outcomes(reader, &entry).into_iter().map(ran).collect();
        RanEntry { header: entry.signed.header, items: entry.items.into_inner(), outcomes }
    }

    /// Returns the item that an outcome belongs to, or `None` if its ordinal is not in this entry.
    #[must_use]
    pub fn item_of(&self, ran: &RanOperation) -> Option<&Item> {
        let (position, index) = position_of(ran.ordinal);
        self.items.get(usize::from(index)).filter(|_| position == self.header.position)
    }
}

impl Body {
    /// Reads the body of a cut that this replica has executed from its store. Returns `None` if the
    /// cut has been pruned.
    ///
    /// Cost: it reads all batches and entries of the cut.
    #[must_use]
    pub fn stored(epoch: Epoch, reader: &dyn Reader) -> Option<Body> {
        // `contents` returns `None` for a cut without payments and credits, and for a pruned cut.
        let (payments, mut credits) = index::contents(reader, epoch).unwrap_or_default();
        credits.sort_by(history_order);
        let entries = stored::entries_of(reader, epoch)
            .map(|entry| RanEntry::stored(entry, reader))
            .collect();
        // Pruning can run concurrently, so read the cut's decision last. Pruning makes the decision
        // unreadable before it deletes any other data of the epoch. So if the decision is still
        // there, the lists that were read above are complete.
        let voids = stored::decision(reader, epoch)?.value.voids.into_inner();
        Some(Body { payments, voids, credits, entries })
    }

    /// Returns the outcomes of all entries, ascending by ordinal.
    pub fn outcomes(&self) -> impl Iterator<Item = &RanOperation> {
        self.entries.iter().flat_map(|entry| &entry.outcomes)
    }

    /// Returns the signed payment, the credit or the operation with this id. Cost: one hash for
    /// each signed payment.
    #[must_use]
    pub fn record(&self, id: &Digest) -> Option<Record> {
        let credit =
            self.credits.iter().find(|credit| credit.payment.0 == *id).cloned().map(Record::Credit);
        let operation =
            || self.outcomes().find(|ran| ran.id.0 == *id).cloned().map(Record::Operation);
        let payment = || {
            self.payments
                .iter()
                .find(|signed| signed.payment.id().0 == *id)
                .cloned()
                .map(Record::Payment)
        };
        credit.or_else(operation).or_else(payment)
    }

    /// Builds the transaction trie of this body, which must belong to `epoch`. Returns `None` if a
    /// slot occurs twice.
    #[must_use]
    pub fn transactions(&self, epoch: Epoch) -> Option<Transactions> {
        let paid = |signed: &SignedPayment| Entry {
            slot: signed.payment.slot(),
            fate: Fate::Payment(signed.payment.id()),
        };
        let voided = self.voids.iter().map(|slot| Entry { slot: *slot, fate: Fate::Void });
        let mut transactions = Transactions::new(
            epoch,
            &Vec::from_iter(self.payments.iter().map(paid).chain(voided)),
        )?;
        let credits = self.credits.iter().cloned().map(Record::Credit);
        let records = self.outcomes().cloned().map(Record::Operation).chain(credits);
        transactions.add_records(records.map(|record| record.key()))?;
        Some(transactions)
    }
}
