//! Verifies that the payments and operations in an archive file are exactly those that the shard
//! has certified.
//!
//! A header commits to its cut's [`Body`] in two ways. First, it commits to the root of the cut's
//! [`Transactions`], a Merkle trie with one record for each payment, credit, void slot and outcome
//! of an operation. Second, it commits to the [`LogPoint`] at which the shard's log ends.
//! Verification recomputes both from the body.

use crate::error::Flaw;
use crate::frame::Frame;
use crate::preface::{Cut, Preface, Summary};
use crate::trust::Trust;
use borsh::BorshDeserialize;
use smt_ledger::history::{Body, RanEntry, Transactions};
use smt_types::LogPoint;
use smt_types::codec::ascends;
use smt_types::limits::MAX_MESSAGE_BYTES;
use smt_types::log::{Entry, EntryHeader, Item, MAX_ENTRY_ITEMS};
use smt_types::operation::MAX_ANSWER_BYTES;
use smt_types::payment::MAX_PAYMENT_BYTES;
use smt_types::proof::{RanOperation, Record};
use std::io::{self, Read};

/// The maximum number of bytes that one cut's log entries and their outcomes may take. An honest
/// shard stays below this limit, because it pauses its log once the entries that are not yet in a
/// cut reach half of the limit.
const LOG_BYTES_MAX: usize = 256 << 20;

const SIGNATURES_AT_ONCE: usize = 1024;

type Outcomes<'a> = dyn Iterator<Item = io::Result<RanOperation>> + 'a;

/// A cut with its verified body.
#[derive(Debug)]
pub struct Decided {
    /// The state after the cut.
    pub cut: Cut,
    /// What the cut has decided.
    pub body: Body,
    /// The transaction trie, which provides the Merkle paths to the cut's records.
    pub transactions: Transactions,
}

/// The commitments from a verified [`Preface`] that the body of one epoch must match.
#[derive(Clone, Copy, Debug)]
pub struct Expected<'a> {
    summary: &'a Summary,
    log: LogPoint,
}

impl<'a> Expected<'a> {
    /// Returns the commitments for `epoch`, or `None` if the epoch is outside the span of
    /// `preface`.
    #[must_use]
    pub fn of(preface: &'a Preface, epoch: u64) -> Option<Expected<'a>> {
        let summary = preface.summary(epoch).filter(|_| epoch <= preface.span.last)?;
        Some(Expected { summary, log: preface.cut(epoch.checked_sub(1)?)?.parts.log })
    }

    /// Returns the commitments for each epoch of the span that has a [`Frame`], in order. An epoch
    /// in which nothing happened has no frame.
    pub fn all(preface: &'a Preface) -> impl Iterator<Item = Expected<'a>> {
        preface
            .span
            .epochs()
            .filter_map(|epoch| Expected::of(preface, epoch))
            .filter(|expected| expected.bytes_max() > 0)
    }

    /// Returns the epoch whose body is expected.
    #[must_use]
    pub fn epoch(&self) -> u64 {
        self.summary.cut.epoch()
    }

    /// Returns the maximum size of the body before compression in bytes, or 0 if the body must be
    /// empty. This limits the memory that a forged file can make a reader allocate.
    #[must_use]
    pub fn bytes_max(&self) -> usize {
        let records = usize::try_from(self.summary.transactions.count).unwrap_or(usize::MAX);
        let entries = self.summary.cut.parts.log.position.saturating_sub(self.log.position);
        let entry_bytes =
            usize::try_from(entries).unwrap_or(usize::MAX).saturating_mul(MAX_MESSAGE_BYTES);
        let outcome_bytes =
            if entries > 0 { records.saturating_mul(2 * MAX_ANSWER_BYTES) } else { 0 };
        // Allow the size of the longest payment for every record, because a credit is shorter than
        // that. The 16 extra bytes are for the length prefixes of the body's lists.
        records
            .saturating_mul(MAX_PAYMENT_BYTES + 16)
            .saturating_add(entry_bytes.saturating_add(outcome_bytes).min(LOG_BYTES_MAX))
    }

    /// Decodes a frame and verifies its body.
    ///
    /// # Errors
    /// [`Flaw`] naming the first fault.
    pub fn open(&self, frame: &Frame) -> Result<Decided, Flaw> {
        self.verify(self.decode(frame)?)
    }

    /// Checks a frame's log entries and records against the header, but keeps only one entry and
    /// one outcome in memory at a time. Call this before [`Expected::open`] on a downloaded frame,
    /// because no header certifies the size of the entries, so forged ones can decode to over 1
    /// GiB.
    ///
    /// # Errors
    /// [`Flaw::Body`].
    pub fn screen(&self, frame: &Frame) -> Result<(), Flaw> {
        let Summary { cut, transactions: root } = self.summary;
        if cut.parts.log == self.log {
            // Without entries, the certified number of records already bounds the memory.
            return Ok(());
        }
        let (mut end, mut keys) = (self.log, Vec::new());
        let body = self.decode_with(frame, |header, items, outcomes| {
            let entry = RanEntry { header, items, outcomes: Vec::new() };
            end = log_after(end, &[entry]).ok_or(io::ErrorKind::InvalidData)?;
            for outcome in outcomes {
                keys.push(Record::Operation(outcome?).key());
            }
            Ok(())
        })?;
        let has_its_records = body
            .transactions(cut.header.epoch)
            .is_some_and(|mut built| built.add_records(keys).is_some() && built.root() == *root);
        if has_its_records && end == cut.parts.log { Ok(()) } else { Err(Flaw::Body(self.epoch())) }
    }

    /// Decodes a frame without verifying it, and stops at the first list that is longer than the
    /// header allows. A limit on bytes is not enough, because a short item of a list can take over
    /// twenty times as much memory as its encoding.
    ///
    /// # Errors
    /// [`Flaw::Body`].
    pub fn decode(&self, frame: &Frame) -> Result<Body, Flaw> {
        let mut entries = Vec::new();
        let body = self.decode_with(frame, |header, items, outcomes| {
            let outcomes = outcomes.collect::<io::Result<Vec<_>>>()?;
            entries.push(RanEntry { header, items, outcomes });
            Ok(())
        })?;
        Ok(Body { entries, ..body })
    }

    /// Decodes a frame, and returns its body without the log entries. Each entry is passed to
    /// `visit` instead, which has to read all of the entry's outcomes.
    fn decode_with(
        &self,
        frame: &Frame,
        mut visit: impl FnMut(EntryHeader, Vec<Item>, &mut Outcomes<'_>) -> io::Result<()>,
    ) -> Result<Body, Flaw> {
        let mut records = u64::from(self.summary.transactions.count);
        let mut positions = self.summary.cut.parts.log.position.saturating_sub(self.log.position);
        let body = frame.unpack_with(self.bytes_max(), |mut plain| {
            let payments = read_list(plain, &mut records)?;
            let voids = read_list(plain, &mut records)?;
            let credits = read_list(plain, &mut records)?;
            for _ in 0..read_count(plain, &mut positions)? {
                let header = EntryHeader::deserialize_reader(&mut plain)?;
                let items = read_list(plain, &mut u64::from(MAX_ENTRY_ITEMS))?;
                let count = read_count(plain, &mut records)?;
                visit(header, items, &mut (0..count).map(|_| read_outcome(plain)))?;
            }
            Ok(Body { payments, voids, credits, entries: Vec::new() })
        });
        body.map_err(|_| Flaw::Body(self.epoch()))
    }

    /// Verifies that `body` is exactly what the cut has decided, in canonical order. Only the
    /// payers' signatures are left to [`Decided::check_payers`], because no header commits to them.
    ///
    /// Cost: a few hashes for each record.
    ///
    /// # Errors
    /// [`Flaw::Body`].
    pub fn verify(&self, body: Body) -> Result<Decided, Flaw> {
        let Summary { cut, transactions: root } = self.summary;
        let has_valid_order_and_log =
            is_ordered(&body) && log_after(self.log, &body.entries) == Some(cut.parts.log);
        let transactions = body
            .transactions(cut.header.epoch)
            .filter(|built| has_valid_order_and_log && built.root() == *root);
        Ok(Decided {
            cut: cut.clone(),
            transactions: transactions.ok_or(Flaw::Body(self.epoch()))?,
            body,
        })
    }
}

impl Decided {
    /// Verifies the signature of each payment. That takes several times as long as all other checks
    /// together.
    ///
    /// # Errors
    /// [`Flaw::Payer`].
    pub fn check_payers(&self, trust: &Trust) -> Result<(), Flaw> {
        let are_signed = self.body.payments.chunks(SIGNATURES_AT_ONCE).all(|payments| {
            let items = payments
                .iter()
                .map(|signed| (signed.payment.payer, signed.payment.id().0, signed.signature));
            trust.checker.check_all(&items.collect::<Vec<_>>())
        });
        if are_signed { Ok(()) } else { Err(Flaw::Payer(self.cut.epoch())) }
    }
}

fn read_count(mut source: &mut dyn Read, allowed: &mut u64) -> io::Result<u32> {
    let count = u32::deserialize_reader(&mut source)?;
    *allowed = allowed.checked_sub(count.into()).ok_or(io::ErrorKind::InvalidData)?;
    Ok(count)
}

fn read_list<T: BorshDeserialize>(
    mut source: &mut dyn Read,
    allowed: &mut u64,
) -> io::Result<Vec<T>> {
    let count = read_count(source, allowed)?;
    (0..count).map(|_| T::deserialize_reader(&mut source)).collect()
}

/// Reads one outcome. The limits on a call's answer and events keep a genuine outcome below
/// `MAX_MESSAGE_BYTES`.
fn read_outcome(source: &mut dyn Read) -> io::Result<RanOperation> {
    RanOperation::deserialize_reader(&mut source.take(MAX_MESSAGE_BYTES as u64))
}

/// Returns whether the body's lists are in canonical order. This needs its own check, because the
/// transaction trie commits to the set of records, but not to their order. Payments and voids are
/// ordered by slot, and credits by payer, seq and id (`history_order`).
fn is_ordered(body: &Body) -> bool {
    let slots: Vec<_> = body.payments.iter().map(|signed| signed.payment.slot()).collect();
    ascends(&slots, |slot| *slot)
        && ascends(&body.voids, |slot| *slot)
        && body
            .credits
            .is_sorted_by(|one, next| smt_consensus::ports::history_order(one, next).is_le())
}

/// Returns the end of the log after appending `entries` at `end`. Returns `None` if an entry does
/// not link to the previous one, if its items do not match its header, or if its outcomes are out
/// of order or belong to none of its items.
fn log_after(end: LogPoint, entries: &[RanEntry]) -> Option<LogPoint> {
    entries.iter().try_fold(end, |end, entry| {
        let RanEntry { header, items, outcomes } = entry;
        let continues =
            Some(header.position) == end.position.checked_add(1) && header.before == end.entry;
        let has_its_items = !items.is_empty()
            && usize::from(header.count) == items.len()
            && header.root == Entry::root(items);
        let has_its_outcomes = ascends(outcomes, |ran| ran.ordinal)
            && outcomes.iter().all(|ran| entry.item_of(ran).is_some());
        (continues && has_its_items && has_its_outcomes)
            .then(|| LogPoint { position: header.position, entry: header.digest() })
    })
}
