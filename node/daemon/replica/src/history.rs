//! Reads an account's history, the list of payments that it has made and received, for clients'
//! queries.
//!
//! Recent payments come from the store. Its index has one [`HistoryRow`] for each entry of an
//! account's history. Most rows only point to the batch or the [parcel](smt_types::credit::Parcel)
//! that contains the payment. Older payments come from the archive, where each cut contains the
//! payments themselves.

use smt_archive::body::Decided;
use smt_consensus::Reader;
use smt_consensus::stored::{self, HistoryKey, HistoryRow};
use smt_types::credit::Credit;
use smt_types::{Address, Amount, Digest, Epoch, Excerpt, PaymentId, Seq, SignedPayment};
use std::collections::BTreeMap;

/// An entry in an account's history: a payment, or the fees that the account has collected in a
/// cut.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistoryEntry {
    /// Whether the account is the payer.
    pub out: bool,
    /// The payment.
    pub id: PaymentId,
    /// The other account.
    pub counterparty: Address,
    /// The amount in base units.
    pub amount: Amount,
    /// The payer's seq.
    pub seq: Seq,
    /// The epoch of the account's shard in which the entry was applied.
    pub epoch: Epoch,
    /// The memo.
    pub memo: Vec<u8>,
    /// Whether the entry is an object's reply to a payment, which returns money to the payer.
    pub returned: bool,
    /// The kind and the text of the refusal, if the entry is a reply that refuses the payment.
    pub refusal: Option<(String, String)>,
    /// Whether the entry is the sum of a cut's fees. The counterparty is then the account itself.
    pub collected: bool,
    /// Whether a restart has changed the balance. The counterparty is then the account itself.
    pub adjusted: bool,
}

/// Resolves history rows into entries, and caches batches so that each is read only once.
pub struct HistoryReader<'a> {
    reader: &'a dyn Reader,
    batches: BTreeMap<Digest, Option<Excerpt>>,
}

impl<'a> HistoryReader<'a> {
    /// Creates a history reader over the store behind `reader`.
    #[must_use]
    pub fn new(reader: &'a dyn Reader) -> HistoryReader<'a> {
        HistoryReader { reader, batches: BTreeMap::new() }
    }

    /// Resolves a history row into an entry. Returns `None` if the store lacks its payment.
    pub fn entry(&mut self, key: HistoryKey, row: HistoryRow) -> Option<HistoryEntry> {
        let (_, epoch, is_received, _) = key;
        let out = !is_received;
        match row {
            HistoryRow::Payment(number, index) => {
                let (reader, digest) =
                    (self.reader, stored::CUT_BATCHES.get(self.reader, (epoch, number))?);
                let read = || stored::BATCHES.get(reader, digest).map(|(batch, _)| batch);
                let batch = self.batches.entry(digest).or_insert_with(read).as_ref()?;
                let payment = &batch.payment(index)?.payment;
                Some(entry_for(&Credit::of_payment(payment), out, epoch))
            }
            HistoryRow::Credit(source, number) => {
                Some(entry_for(&stored::credit(self.reader, source, number)?, out, epoch))
            }
            // A payment by an object of this shard. No batch contains it, so the row does.
            HistoryRow::Paid(credit) => Some(entry_for(&credit, out, epoch)),
            HistoryRow::Fees(fees) => {
                Some(HistoryEntry { collected: true, ..entry_for(&fees, out, epoch) })
            }
        }
    }
}

/// Returns the entries of an account in an archived cut, each with the key of its history row, in
/// ascending key order.
///
/// A client pages through a history by key. So this function reproduces the keys that the store has
/// for the same cut, and the client can continue after the cut has moved to the archive.
pub fn archived(
    Decided { cut, body, .. }: &Decided,
    account: &Address,
) -> Vec<(HistoryKey, HistoryEntry)> {
    let (shard, epoch, mut entries) = (cut.header.shard, cut.header.epoch, Vec::new());
    // The key of an incoming payment contains its number within the cut. Signed payments are
    // numbered first, then credits from other shards, then credits from this shard's objects. Fees
    // come last. The key of an outgoing payment contains the payer's seq instead, or for an object
    // the index among the credits that objects have sent in this cut.
    let mut received = 0u64..;
    let mut list = |credit: &Credit, paid: u64, received: u64| {
        // A cancellation has no money, but uses a seq and a fee.
        if credit.payer == *account && (credit.has_money() || !account.is_object()) {
            entries.push(((*account, epoch, false, paid), entry_for(credit, true, epoch)));
        }
        if credit.has_money() && credit.payee == *account {
            entries.push(((*account, epoch, true, received), entry_for(credit, false, epoch)));
        }
    };
    for (SignedPayment { payment, .. }, number) in body.payments.iter().zip(&mut received) {
        if payment.payee == *account || payment.payer.address() == *account {
            list(&Credit::of_payment(payment), payment.seq.0, number);
        }
    }
    let (own, arrived): (Vec<&Credit>, Vec<&Credit>) =
        body.credits.iter().partition(|credit| shard.contains(&credit.payer));
    let (fees, sent): (Vec<&Credit>, Vec<&Credit>) =
        own.into_iter().partition(|credit| credit.is_fees_of(shard));
    let (adjustments, sent): (Vec<&Credit>, Vec<&Credit>) =
        sent.into_iter().partition(|credit| credit.adjustment().is_some());
    for (credit, number) in
        arrived.into_iter().filter(|credit| credit.has_money()).zip(&mut received)
    {
        // The payer is in another shard, so the number for an outgoing key (0) is not used.
        list(credit, 0, number);
    }
    for ((credit, paid), number) in sent.into_iter().zip(0..).zip(received) {
        list(credit, paid, number);
    }
    for credit in fees.into_iter().filter(|credit| credit.payee == *account) {
        let entry = HistoryEntry { collected: true, ..entry_for(credit, false, epoch) };
        entries.push(((*account, epoch, true, u64::MAX), entry));
    }
    for credit in adjustments.into_iter().filter(|credit| credit.payee == *account) {
        let out = credit.adjustment() < Some(0);
        let key = (*account, epoch, !out, if out { u64::MAX } else { u64::MAX - 1 });
        entries.push((key, entry_for(credit, out, epoch)));
    }
    entries.sort_by_key(|(key, _)| *key);
    entries
}

fn entry_for(credit: &Credit, out: bool, epoch: Epoch) -> HistoryEntry {
    let Credit { payer, seq, payment: id, payee, amount, .. } = *credit;
    let (counterparty, memo) =
        (if out { payee } else { payer }, credit.memo().unwrap_or_default().to_vec());
    let (returned, refusal) = (credit.is_reply(), credit.outcome().and_then(Result::err));
    HistoryEntry {
        out,
        id,
        counterparty,
        amount,
        seq,
        epoch,
        memo,
        returned,
        refusal,
        collected: false,
        adjusted: credit.adjustment().is_some(),
    }
}
