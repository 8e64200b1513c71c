//! Reads account histories from the store and from the archive.
//!
//! The two need different code. In the store, a history row only points to the batch or the parcel
//! of credits that contains the payment. In the archive, each cut contains the payments themselves.

use smt_archive::body::Decided;
use smt_consensus::Reader;
use smt_consensus::stored::{self, HistoryRow};
use smt_types::credit::{Credit, MAX_CREDIT_BYTES};
use smt_types::{Address, Amount, Batch, Canonical, Digest, Epoch, PaymentId, Seq, SignedPayment};
use std::collections::BTreeMap;

/// A payment in an account's history, or the fees that it has collected in a cut.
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
    /// Whether it is the reply to a payment to an object.
    pub returned: bool,
    /// The kind and the text of the refusal, if the entry is a reply that refuses the payment.
    pub refusal: Option<(String, String)>,
    /// Whether it is the sum of a cut's fees. The counterparty is then the account itself.
    pub collected: bool,
}

/// The largest stored row, in bytes.
const MAX_ROW_BYTES: usize = 1 + MAX_CREDIT_BYTES;

/// Resolves history rows into entries, and caches batches so that each is read only once.
pub struct HistoryReader<'a> {
    reader: &'a dyn Reader,
    batches: BTreeMap<Digest, Option<Batch>>,
}

impl<'a> HistoryReader<'a> {
    /// Creates a history reader over the store behind `reader`.
    #[must_use]
    pub fn new(reader: &'a dyn Reader) -> HistoryReader<'a> {
        HistoryReader { reader, batches: BTreeMap::new() }
    }

    /// Resolves a history row into an entry. Returns `None` if the row or its payment is damaged.
    pub fn entry(&mut self, key: &[u8], value: &[u8]) -> Option<HistoryEntry> {
        let (epoch, out, _) = stored::read_history_key(key)?;
        match HistoryRow::from_bytes(value, MAX_ROW_BYTES).ok()? {
            HistoryRow::Payment(digest, index) => {
                let reader = self.reader;
                let read = || stored::batch(reader, &digest).map(|(batch, _)| batch);
                let batch = self.batches.entry(digest).or_insert_with(read).as_ref()?;
                let payment = &batch.payments.get(usize::from(index))?.payment;
                Some(of_credit(&Credit::of_payment(payment), out, epoch))
            }
            HistoryRow::Credit(source, number) => {
                Some(of_credit(&stored::credit(self.reader, source, number)?, out, epoch))
            }
            HistoryRow::Paid(credit) => Some(of_credit(&credit, out, epoch)),
            HistoryRow::Fees(account, amount) => Some(HistoryEntry {
                collected: true,
                ..of_credit(&Credit::of_fees(account, epoch, amount), out, epoch)
            }),
        }
    }
}

/// Returns the entries of an account in an archived cut, in ascending key order. The keys and
/// entries match those that the store has for that cut, so a client's cursor stays valid when the
/// cut moves to the archive.
pub fn archived(
    Decided { cut, body, .. }: &Decided,
    account: &Address,
) -> Vec<(Vec<u8>, HistoryEntry)> {
    let (shard, epoch, mut entries) = (cut.header.shard, cut.header.epoch, Vec::new());
    let mut received = 0u64..;
    let mut list = |credit: &Credit, paid: u64, received: u64| {
        if credit.has_money() && credit.payer == *account {
            entries.push((
                stored::paid_key(account, epoch, Seq(paid)),
                of_credit(credit, true, epoch),
            ));
        }
        if credit.has_money() && credit.payee == *account {
            entries.push((
                stored::received_key(account, epoch, received),
                of_credit(credit, false, epoch),
            ));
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
    for (credit, number) in
        arrived.into_iter().filter(|credit| credit.has_money()).zip(&mut received)
    {
        list(credit, 0, number);
    }
    for ((credit, paid), number) in sent.into_iter().zip(0..).zip(received) {
        list(credit, paid, number);
    }
    for credit in fees.into_iter().filter(|credit| credit.payee == *account) {
        let entry = HistoryEntry { collected: true, ..of_credit(credit, false, epoch) };
        entries.push((stored::received_key(account, epoch, u64::MAX), entry));
    }
    entries.sort_by(|(one, _), (other, _)| one.cmp(other));
    entries
}

fn of_credit(credit: &Credit, out: bool, epoch: Epoch) -> HistoryEntry {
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
    }
}
