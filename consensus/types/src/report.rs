//! Reports: what a replica has applied that no cut holds yet.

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

/// Most batches that a report lists. A replica applies payments only through the batches in its
/// window, which is no larger.
pub const MAX_REPORT_BATCHES: usize = 2048;

/// Most batches that a cut lists. A lying gateway can fill its part of each replica's window with
/// other batches.
pub const MAX_CUT_BATCHES: usize = MAX_REPLICAS * MAX_REPORT_BATCHES;

/// Most contested slots a report lists; the rest travel on to the next epoch. In large committees
/// there may be room for fewer.
pub const MAX_CONTESTED: usize = 1024;

/// Bytes that a contested slot takes in a report.
pub const CONTESTED_BYTES: usize = 40;

/// Bits of one batch, listed in order of (gateway, number, header).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct BatchBits {
    /// The batch's gateway.
    pub gateway: ReplicaIndex,
    /// The batch's number.
    pub number: BatchNumber,
    /// Digest of its header.
    pub header: Digest,
    /// The payments meant.
    pub bits: Bitmap,
}

impl BatchBits {
    /// What entries are ordered and joined by.
    #[must_use]
    pub fn key(&self) -> (ReplicaIndex, BatchNumber, Digest) {
        (self.gateway, self.number, self.header)
    }
}

/// A point in the chain of a source shard's credits for this shard. The digest identifies all
/// credits up to that point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct SourceCount {
    /// The source.
    pub source: ShardAddress,
    /// The number of its credits up to this point.
    pub count: u64,
    /// The epoch of a header of the source that commits to them.
    pub epoch: Epoch,
    /// The [chain](crate::credit::Channel::chain) over them.
    pub chain: Digest,
}

impl From<SourceCount> for Descent {
    fn from(SourceCount { count, chain, .. }: SourceCount) -> Descent {
        Descent { count, chain }
    }
}

/// A replica's signed report for an epoch. Signing the first one closes the epoch for this replica.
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
    /// The view it is made for; one report per (epoch, view).
    pub view: View,
    /// The reporter.
    pub replica: ReplicaIndex,
    /// Digest of the value of cut `epoch` − 1, which this extends.
    pub base: Digest,
    /// Applied bits that the base does not hold, ascending by [`BatchBits::key`].
    pub bits: Bounded<BatchBits, MAX_REPORT_BATCHES>,
    /// Slots for which the reporter knows two payments, ascending.
    pub contested: Bounded<Slot, MAX_CONTESTED>,
    /// Credits that the reporter has verified and stored, and that the cut could consume. Ascending
    /// by source.
    pub sources: Bounded<SourceCount, MAX_SOURCES>,
    /// The highest Lamport time among the base and the batches, source headers and entry named
    /// here. A header that is far ahead does not count.
    pub lamport: Lamport,
    /// The highest dense time among them, and at least five seconds before the reporter's wall
    /// clock.
    pub dense: DenseTime,
    /// The newest log entry that the reporter has signed a commit vote for.
    pub log: LogPoint,
    /// Whether the reporter suspects that the log's sequencer has failed.
    pub doubt: bool,
    /// What the reporter's operator has approved, ascending by canonical bytes.
    pub approvals: Bounded<Reconfiguration, MAX_APPROVALS>,
    /// ed25519 over [`Report::digest`].
    pub signature: Signature,
}

/// Most bytes of a proposal's value and reports together. The rest of a message is for its view
/// changes.
pub const MAX_PROPOSED_BYTES: usize = MAX_MESSAGE_BYTES - (64 << 10);

/// Bytes of a value beside its batches and sources, most of them for void slots.
const VALUE_BYTES: usize = 64 << 10;

/// Bytes of a report for each batch that it may list. That is twice what a batch takes without its
/// bitmap, which leaves room for all else.
const BATCH_BYTES: usize = 96;

impl Report {
    /// Most bytes of a report in a committee with this `quorum`. A proposal with so many reports,
    /// their union, and the proposer's sources fits one message.
    #[must_use]
    pub fn bytes_max(quorum: usize) -> usize {
        let parts = quorum.saturating_mul(2).saturating_add(1);
        (MAX_PROPOSED_BYTES - VALUE_BYTES).checked_div(parts).unwrap_or(0)
    }

    /// Most batches that a report has room for in such a committee: [`MAX_REPORT_BATCHES`] up to 13
    /// members, and 1,085 with 27.
    #[must_use]
    pub fn batches_max(quorum: usize) -> usize {
        (Report::bytes_max(quorum) / BATCH_BYTES).min(MAX_REPORT_BATCHES)
    }

    /// What the reporter signs.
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
                (&self.bits, &self.contested, &self.sources, self.lamport, self.dense),
                (self.log, self.doubt, &self.approvals),
            ),
        )
    }

    /// Whether it lists a slot as contested.
    #[must_use]
    pub fn lists(&self, slot: &Slot) -> bool {
        self.contested.binary_search(slot).is_ok()
    }

    /// The credits of a source that it names.
    #[must_use]
    pub fn source(&self, source: ShardAddress) -> Option<&SourceCount> {
        self.sources.get(self.sources.binary_search_by_key(&source, |point| point.source).ok()?)
    }

    /// Lists ascend strictly, and bitmaps are not empty.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        ascends(&self.bits, BatchBits::key)
            && self.bits.iter().all(|entry| !entry.bits.is_empty())
            && ascends(&self.contested, |slot| *slot)
            && ascends(&self.sources, |entry| entry.source)
            && ascends(&self.approvals, Canonical::to_bytes)
            && usize::from(self.replica.0) < MAX_REPLICAS
    }
}
