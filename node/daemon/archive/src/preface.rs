//! Builds and verifies the [`Preface`] of a [segment](crate::segment::Segment), which proves that
//! the shard has certified the file's contents.
//!
//! A reader verifies the preface first. It can then verify each epoch's body by itself, in any
//! order, and never has to keep unverified data.

use crate::error::Flaw;
use crate::span::{Span, VOLUME_EPOCHS};
use crate::trust::Trust;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::{Reader, stored};
use smt_ledger::StateParts;
use smt_ledger::history::{self, StoredHistory, TransactionsRoot};
use smt_trie::History;
use smt_types::committee::MAX_REPLICAS;
use smt_types::header::HeaderSignature;
use smt_types::seat::MAX_HAND_OVERS;
use smt_types::{Bounded, Epoch, HandOver, SnapshotHeader};

/// The maximum number of summaries in a preface. A preface covers up to one
/// [volume](VOLUME_EPOCHS), and may need up to another volume of later epochs to reach a certified
/// header.
const SUMMARIES_MAX: usize = 512;
const _: () = assert!(SUMMARIES_MAX as u64 == 2 * VOLUME_EPOCHS);

/// The maximum size of a preface before compression, in bytes.
pub const PREFACE_BYTES_MAX: usize = 4 << 20;

/// The state of a shard after one cut.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Cut {
    /// The snapshot header.
    pub header: SnapshotHeader,
    /// The components of the state, whose digest is in the header.
    pub parts: StateParts,
}

impl Cut {
    /// Returns the cut's epoch.
    #[must_use]
    pub fn epoch(&self) -> u64 {
        self.header.epoch.0
    }

    /// Returns the cut's time, in microseconds since 1970. The genesis has the time 0.
    #[must_use]
    pub fn time_us(&self) -> u64 {
        self.header.dense.time_us
    }

    /// Returns whether this cut is earlier than `time_us`. No cut counts as earlier than the
    /// restart that began its network, even if the old network's clocks were ahead.
    #[must_use]
    pub fn is_before(&self, time_us: u64, genesis: &smt_types::Genesis) -> bool {
        genesis.restart_time_us(self.header.shard).is_none_or(|restart_us| restart_us < time_us)
            && (self.epoch() == 0 || self.time_us() < time_us)
    }

    /// Returns whether the header commits to the state's parts, and the parts commit to `history`.
    fn commits_to(&self, history: &History) -> bool {
        self.header.state == self.parts.digest()
            && self.epoch() == history.size()
            && self.parts.history == history::commitment(history)
    }
}

/// A cut with the root of its transactions, which is all that is needed to verify its body.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Summary {
    /// The cut.
    pub cut: Cut,
    /// The root of the cut's transactions, which the cut has appended to the history.
    pub transactions: TransactionsRoot,
}

impl Summary {
    /// Returns the leaf that the cut has appended to the history.
    #[must_use]
    pub fn entry(&self) -> smt_trie::Hash {
        self.transactions.entry(self.cut.header.epoch).0
    }
}

/// The *preface* of a segment: the snapshot headers of its epochs, with the proof that the shard
/// has certified them. Nothing in it may be trusted until [`Preface::verify`] has succeeded.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Preface {
    /// The epochs whose bodies follow.
    pub span: Span,
    /// The cut before the span.
    pub before: Cut,
    /// The shard's Merkle log of epochs, as of the cut before the span.
    pub history: History,
    /// The cuts of the span. Not every header is signed by a quorum, so the list continues past the
    /// span until it reaches a certified header.
    pub summaries: Bounded<Summary, SUMMARIES_MAX>,
    /// A quorum's signatures of the last header. Each header commits to its predecessor, so these
    /// signatures certify all the headers.
    pub signatures: Bounded<HeaderSignature, MAX_REPLICAS>,
    /// The hand-overs from the genesis to the committee that has signed.
    pub hand_overs: Bounded<HandOver, MAX_HAND_OVERS>,
}

impl Preface {
    /// Builds the preface for a span that this replica has executed, from its store. Returns `None`
    /// if the store lacks a necessary record, or if neither the span's last header nor a later one
    /// is certified yet.
    #[must_use]
    pub fn stored(span: Span, reader: &dyn Reader, trust: &Trust) -> Option<Preface> {
        let cut = |epoch: Epoch| {
            let header = if epoch.0 == 0 {
                trust.genesis.clone()
            } else {
                stored::OWN_HEADERS.get(reader, epoch)?.header
            };
            let (parts, transactions) = history::PARTS.get(reader, epoch)?;
            Some((Cut { header, parts }, transactions))
        };
        let summary = |epoch| {
            cut(Epoch(epoch)).and_then(|(cut, root)| Some(Summary { cut, transactions: root? }))
        };
        let epoch_before = Epoch(span.first.checked_sub(1)?);
        // Find the first certified header from the span's last epoch on. `stored::HEADERS` has
        // only certified headers, whereas `own_header` above returns any that this replica has
        // computed.
        let mut later = span.last..span.last.saturating_add(VOLUME_EPOCHS);
        let certified =
            later.find_map(|epoch| stored::HEADERS.get(reader, (trust.shard(), Epoch(epoch))))?;
        let certified_epoch = certified.header.epoch;
        let mut hand_overs = stored::hand_overs(reader, trust.shard());
        hand_overs.retain(|hand_over| hand_over.header.epoch < certified_epoch);
        Some(Preface {
            span,
            before: cut(epoch_before)?.0,
            // The frontier is the few hashes of the history that suffice to append to it.
            history: StoredHistory::new(reader, epoch_before).frontier()?,
            summaries: Bounded::new(
                (span.first..=certified_epoch.0).map(summary).collect::<Option<_>>()?,
            )
            .ok()?,
            signatures: certified.signatures,
            hand_overs: Bounded::truncated(hand_overs),
        })
    }

    /// Verifies that the shard has certified all headers, and that they commit to everything else
    /// in the preface.
    ///
    /// Cost: the signatures of one header, and a few hashes for each epoch.
    ///
    /// # Errors
    /// [`Flaw`] naming the first fault.
    pub fn verify(&self, trust: &Trust) -> Result<(), Flaw> {
        let is_covered = self.before.epoch().checked_add(1) == Some(self.span.first)
            && self.summary(self.span.last).is_some();
        if !self.span.fits_volume() || !is_covered {
            return Err(Flaw::Malformed("its headers do not cover its epochs"));
        }
        let (mut before, mut history) = (&self.before, self.history.clone());
        if !before.commits_to(&history) || (before.epoch() == 0 && before.header != trust.genesis) {
            return Err(Flaw::Chain(before.epoch()));
        }
        for summary in self.summaries.iter() {
            let is_linked = summary.cut.header.predecessor == before.header.digest();
            if !is_linked
                || history.append(&summary.entry()).is_err()
                || !summary.cut.commits_to(&history)
            {
                return Err(Flaw::Chain(history.size()));
            }
            before = &summary.cut;
        }
        trust.check(&before.header, &self.signatures, &self.hand_overs)
    }

    /// Returns the summary of `epoch`, if the preface has it.
    #[must_use]
    pub fn summary(&self, epoch: u64) -> Option<&Summary> {
        self.summaries.get(usize::try_from(epoch.checked_sub(self.span.first)?).ok()?)
    }

    /// Returns the cut of `epoch`, if the preface has it. That includes the cut just before the
    /// span.
    #[must_use]
    pub fn cut(&self, epoch: u64) -> Option<&Cut> {
        if epoch == self.before.epoch() {
            Some(&self.before)
        } else {
            Some(&self.summary(epoch)?.cut)
        }
    }

    /// Checks that no restart has abandoned the end of the span.
    pub(crate) fn check_kept(&self, trust: &Trust) -> Result<(), Flaw> {
        self.cut(self.span.last).map_or(Ok(()), |cut| trust.check_kept(&cut.header))
    }

    /// Returns the last cut in the preface, whose header `signatures` certify.
    #[must_use]
    pub fn certified(&self) -> &Cut {
        self.summaries.last().map_or(&self.before, |summary| &summary.cut)
    }

    /// Returns the history as of the cut of `epoch`, by appending the leaves of the cuts up to that
    /// epoch. Returns `None` if `epoch` is after the preface's last cut.
    #[must_use]
    pub fn history_at(&self, epoch: u64) -> Option<History> {
        let mut history = self.history.clone();
        for earlier in self.span.first..=epoch {
            history.append(&self.summary(earlier)?.entry()).ok()?;
        }
        Some(history)
    }

    /// Returns this preface narrowed to the epochs that are also in `span`, or `None` if there are
    /// none. The summaries after the new span are kept, because they link it to the certified
    /// header.
    #[must_use]
    pub fn slice(&self, span: Span) -> Option<Preface> {
        let span = Some(span.within(self.span)).filter(|span| span.fits_volume())?;
        let epoch_before = span.first.saturating_sub(1);
        let summaries = self
            .summaries
            .iter()
            .filter(|summary| summary.cut.epoch() > epoch_before)
            .cloned()
            .collect();
        let (before, history) = (self.cut(epoch_before)?.clone(), self.history_at(epoch_before)?);
        Some(Preface {
            span,
            before,
            history,
            summaries: Bounded::truncated(summaries),
            ..self.clone()
        })
    }

    /// Merges this preface with `next`, whose span must directly follow, into one preface for both
    /// spans. The result uses the signatures of `next`, which certify all earlier headers too.
    #[must_use]
    pub fn join(self, next: Preface) -> Preface {
        let mut summaries = self.summaries.into_inner();
        summaries.retain(|summary| summary.cut.epoch() < next.span.first);
        summaries.extend(next.summaries.iter().cloned());
        let span = Span { first: self.span.first, last: next.span.last };
        Preface {
            span,
            before: self.before,
            history: self.history,
            summaries: Bounded::truncated(summaries),
            ..next
        }
    }
}
