//! Reports, from which a proposer forms an epoch's cut.
//!
//! The cut is the union of a quorum of reports.

use crate::codec::{Bounded, ascends};
use crate::committee::MAX_REPLICAS;
use crate::credit::Descent;
use crate::hash::{self, Digest, Domain};
use crate::limits::MAX_MESSAGE_BYTES;
use crate::seat::{MAX_APPROVALS, Reconfiguration};
use crate::{
    BatchNumber, Bitmap, Canonical, DenseTime, Epoch, Lamport, LogPoint, NetworkId, ReplicaIndex,
    ShardAddress, Signature, Slot, View,
};
use borsh::{BorshDeserialize, BorshSerialize};

pub use crate::limits::MAX_SOURCES;

/// The maximum number of batches in a report. This always suffices, because a replica applies
/// payments only from the batches that it holds in memory, and it never holds more.
pub const MAX_REPORT_BATCHES: usize = 2048;

/// The maximum number of batches in a cut. It allows for reports that have no batch in common,
/// which is possible because a Byzantine gateway can send different batches to each replica.
pub const MAX_CUT_BATCHES: usize = MAX_REPLICAS * MAX_REPORT_BATCHES;

/// The maximum number of [contested](Slot) slots in a report. Further slots wait for the next
/// epoch. A report must also fit into `Report::bytes_max`, which can be the tighter limit in a
/// large committee.
pub const MAX_CONTESTED: usize = 1024;

/// Bytes that a contested slot takes in a report, together with its [run](Report::runs).
pub const CONTESTED_BYTES: usize = 82;

/// A selection of the payments of one batch. Lists of these are sorted by (gateway, number,
/// header).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct BatchBits {
    /// The batch's gateway.
    pub gateway: ReplicaIndex,
    /// The batch's number.
    pub number: BatchNumber,
    /// The digest of the batch's header.
    pub header: Digest,
    /// The selected payments.
    pub bits: Bitmap,
}

impl BatchBits {
    /// Returns the key that identifies the batch, by which lists are sorted and merged.
    #[must_use]
    pub fn key(&self) -> (ReplicaIndex, BatchNumber, Digest) {
        (self.gateway, self.number, self.header)
    }
}

/// A point in the chain of a source shard's credits for this shard. The hash `chain` identifies all
/// credits up to that point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct SourceCount {
    /// The *source*: a shard that sends credits to this one.
    pub source: ShardAddress,
    /// The number of credits from the source up to this point.
    pub count: u64,
    /// The epoch of a header of the source that commits to these credits. Peers do not verify it.
    pub epoch: Epoch,
    /// The [chain](crate::credit::Channel::chain) hash over these credits.
    pub chain: Digest,
}

impl From<SourceCount> for Descent {
    fn from(SourceCount { count, chain, .. }: SourceCount) -> Descent {
        Descent { count, chain }
    }
}

/// A *report*: a replica's signed list, for an epoch, of what it has applied that is not yet in a
/// cut. Once a replica has signed its first report for an epoch, the payments that it applies count
/// towards the next epoch.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Report {
    /// The network.
    pub network: NetworkId,
    /// The shard.
    pub shard: ShardAddress,
    /// Digest of the committee.
    pub committee: Digest,
    /// The epoch to be cut.
    pub epoch: Epoch,
    /// The view that the report is for. A replica signs one report per (epoch, view).
    pub view: View,
    /// The reporter.
    pub replica: ReplicaIndex,
    /// The digest of the previous epoch's cut value, which this report extends.
    pub base: Digest,
    /// The payments that the reporter has applied and that are in no cut up to `base`, in ascending
    /// order of [`BatchBits::key`].
    pub bits: Bounded<BatchBits, MAX_REPORT_BATCHES>,
    /// Slots for which the reporter knows two payments, ascending.
    pub contested: Bounded<Slot, MAX_CONTESTED>,
    /// The contested slots after which the reporter has accepted further payments of the same
    /// payer, ascending. Each comes with its *run*, the number of those following seqs. A cut that
    /// voids the slot also voids its run.
    pub runs: Bounded<(Slot, u16), MAX_CONTESTED>,
    /// Credits that the reporter has verified and stored, and that the cut could consume. Ascending
    /// by source.
    pub sources: Bounded<SourceCount, MAX_SOURCES>,
    /// The highest Lamport time among the cut `base` and the records that this report names, which
    /// are batches, headers of sources and a log entry. A header whose time is far ahead is
    /// ignored.
    pub lamport: Lamport,
    /// The highest dense time of the base cut and of the records that this report names, but no
    /// earlier than five seconds before the reporter's wall clock.
    pub dense: DenseTime,
    /// The newest log entry that the reporter has signed a commit vote for.
    pub log: LogPoint,
    /// Whether the reporter suspects that the log's sequencer has failed.
    pub doubt: bool,
    /// The changes of seats, rules or budgets that the reporter's operator has approved, in
    /// ascending order of their canonical bytes.
    pub approvals: Bounded<Reconfiguration, MAX_APPROVALS>,
    /// The ed25519 signature over [`Report::digest`].
    pub signature: Signature,
}

/// The maximum size of a proposal's value and reports together, in bytes. The rest of a message is
/// reserved for the proposal's view changes.
pub const MAX_PROPOSED_BYTES: usize = MAX_MESSAGE_BYTES - (64 << 10);

/// The bytes that are reserved for the part of a cut value other than its batches and sources. Most
/// of them are for void slots.
const VALUE_BYTES: usize = 64 << 10;

/// The number of bytes that `Report::batches_max` allows for each batch of a report. This is about
/// twice the size of a `BatchBits` without its bitmap, which leaves room for everything else in the
/// report.
const BATCH_BYTES: usize = 96;

impl Report {
    /// Returns the maximum size of a report in a committee with this `quorum`, in bytes.
    ///
    /// A proposal must fit into one message. It holds `quorum` reports, and their union, which can
    /// be as large as all these reports together. It also holds the proposer's list of sources,
    /// which is given the room of one more report. So the available bytes are divided by 2·`quorum`
    /// + 1.
    #[must_use]
    pub fn bytes_max(quorum: usize) -> usize {
        let parts = quorum.saturating_mul(2).saturating_add(1);
        (MAX_PROPOSED_BYTES - VALUE_BYTES).checked_div(parts).unwrap_or(0)
    }

    /// Returns the maximum number of batches in a report of a committee with this `quorum`. That is
    /// [`MAX_REPORT_BATCHES`] for up to 13 members, and 1,085 for 27.
    #[must_use]
    pub fn batches_max(quorum: usize) -> usize {
        (Report::bytes_max(quorum) / BATCH_BYTES).min(MAX_REPORT_BATCHES)
    }

    /// Returns the digest that the reporter signs.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(
            Domain::Report,
            &(
                (
                    self.network,
                    self.shard,
                    self.committee,
                    self.epoch,
                    self.view,
                    self.replica,
                    self.base,
                ),
                (&self.bits, &self.contested, &self.runs, &self.sources, self.lamport, self.dense),
                (self.log, self.doubt, &self.approvals),
            ),
        )
    }

    /// Returns whether this report lists `slot` as contested.
    #[must_use]
    pub fn lists(&self, slot: &Slot) -> bool {
        self.contested.binary_search(slot).is_ok()
    }

    /// Returns the [run](Report::runs) that this report states for `slot`, or 0.
    #[must_use]
    pub fn run_behind(&self, slot: &Slot) -> u16 {
        let found = self.runs.binary_search_by_key(slot, |(slot, _)| *slot).ok();
        found.and_then(|at| self.runs.get(at)).map_or(0, |(_, run)| *run)
    }

    /// Returns whether both reports have the same *list*: the payments, contested slots and runs. A
    /// replica's first report of an epoch fixes its list for all views.
    #[must_use]
    pub fn has_list_of(&self, other: &Report) -> bool {
        (&self.bits, &self.contested, &self.runs) == (&other.bits, &other.contested, &other.runs)
    }

    /// Returns how far the reporter has verified the credits from `source`, if this report lists
    /// that shard.
    #[must_use]
    pub fn source(&self, source: ShardAddress) -> Option<&SourceCount> {
        self.sources.get(self.sources.binary_search_by_key(&source, |point| point.source).ok()?)
    }

    /// Returns whether all lists are in strictly ascending order, no bitmap is empty, and the
    /// reporter's index is in range.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        ascends(&self.bits, BatchBits::key)
            && self.bits.iter().all(|entry| !entry.bits.is_empty())
            && ascends(&self.contested, |slot| *slot)
            && ascends(&self.runs, |(slot, _)| *slot)
            && ascends(&self.sources, |entry| entry.source)
            && ascends(&self.approvals, Canonical::to_bytes)
            && usize::from(self.replica.0) < MAX_REPLICAS
    }
}
