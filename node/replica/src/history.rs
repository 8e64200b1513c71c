//! Reads account histories. Rows refer to a payment, which is stored in its batch or outbox.

use smt_consensus::Reader;
use smt_consensus::archive::{self, HistoryRow};
use smt_types::credit::{Content, Credit, MAX_CREDIT_BYTES};
use smt_types::{Address, Amount, Batch, Canonical, Digest, Epoch, PaymentId, Seq};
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
    /// Epoch of the account's shard.
    pub epoch: Epoch,
    /// The memo.
    pub memo: Vec<u8>,
    /// Whether it returns a payment that an object has not accepted.
    pub returned: bool,
    /// Whether it is the sum of a cut's fees. It then has no id, seq or memo, and the counterparty is the account itself.
    pub collected: bool,
}

/// Longest stored row, bytes.
const MAX_ROW_BYTES: usize = 1 + MAX_CREDIT_BYTES;

/// Reads entries. Each batch is read only once.
pub struct HistoryReader<'a> {
    reader: &'a dyn Reader,
    batches: BTreeMap<Digest, Option<Batch>>,
}

impl<'a> HistoryReader<'a> {
    /// A reader of these records.
    #[must_use]
    pub fn new(reader: &'a dyn Reader) -> HistoryReader<'a> {
        HistoryReader { reader, batches: BTreeMap::new() }
    }

    /// The entry of a row; `None` if the row or its payment is damaged.
    pub fn entry(&mut self, key: &[u8], value: &[u8]) -> Option<HistoryEntry> {
        let (epoch, out, _) = archive::read_history_key(key)?;
        match HistoryRow::from_bytes(value, MAX_ROW_BYTES).ok()? {
            HistoryRow::Payment(digest, index) => {
                let reader = self.reader;
                let read = || archive::batch(reader, &digest).map(|(batch, _)| batch);
                let batch = self.batches.entry(digest).or_insert_with(read).as_ref()?;
                let payment = &batch.payments.get(usize::from(index))?.payment;
                let counterparty = if out { payment.payee } else { payment.payer.address() };
                Some(HistoryEntry {
                    out,
                    id: payment.id(),
                    counterparty,
                    amount: payment.amount,
                    seq: payment.seq,
                    epoch,
                    memo: payment.memo.to_vec(),
                    returned: false,
                    collected: false,
                })
            }
            HistoryRow::Credit(source, number) => of_credit(&archive::credit(self.reader, source, number)?, out, epoch),
            HistoryRow::Paid(credit) => of_credit(&credit, out, epoch),
            HistoryRow::Fees(counterparty, amount) => {
                let (id, seq, memo) = (PaymentId(Digest::ZERO), Seq(0), Vec::new());
                Some(HistoryEntry { out, id, counterparty, amount, seq, epoch, memo, returned: false, collected: true })
            }
        }
    }
}

fn of_credit(credit: &Credit, out: bool, epoch: Epoch) -> Option<HistoryEntry> {
    let Credit { payer, seq, payment: id, payee, amount, .. } = *credit;
    let counterparty = if out { payee } else { payer };
    let returned = matches!(credit.content, Content::Returned(_));
    Some(HistoryEntry {
        out,
        id,
        counterparty,
        amount,
        seq,
        epoch,
        memo: credit.memo()?.to_vec(),
        returned,
        collected: false,
    })
}
