//! Reports: what a replica has applied that no cut holds yet.

use crate::batch::MAX_BATCH_PAYMENTS;
use crate::codec::{Bounded, ascends};
use crate::committee::MAX_REPLICAS;
use crate::hash::{self, Digest, Domain};
use crate::limits::MAX_MESSAGE_BYTES;
use crate::seat::{MAX_APPROVALS, Reconfiguration};
use crate::{
    BatchNumber, Bitmap, Canonical, DenseTime, Epoch, Lamport, LogPoint, NetworkId, PaymentId, ReplicaIndex,
    ShardAddress, Signature, Slot, View,
};
use borsh::{BorshDeserialize, BorshSerialize};

pub use crate::limits::MAX_SOURCES;

/// Most batches a report or cut lists. Gateways and voters hold back before a shard has more of them in no cut, so that no
/// report and no union is ever cut short: a report that omits an applied payment is evidence against its signer.
pub const MAX_CUT_BATCHES: usize = 2048;

/// Most contested slots a report lists; the rest travel on to the next epoch. In large committees there may be room for fewer.
pub const MAX_CONTESTED: usize = 1024;

/// Most bytes that a contested slot takes in a report.
pub const CONTESTED_BYTES: usize = 256;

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

/// A slot for which two different signed payments are known.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct ContestedSlot {
    /// The slot.
    pub slot: Slot,
    /// The two payments, ascending.
    pub payments: [PaymentId; 2],
    /// Certificates held for either: (payment, batch header digest, index in the batch).
    pub certified: Bounded<(PaymentId, Digest, u16), 2>,
}

/// The newest certified header of a source shard whose credits the reporter holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct SourceCount {
    /// The source.
    pub source: ShardAddress,
    /// Its outbox count for us at that header.
    pub count: u64,
    /// The header's epoch.
    pub epoch: Epoch,
    /// The header's digest.
    pub header: Digest,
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
    pub bits: Bounded<BatchBits, MAX_CUT_BATCHES>,
    /// Contested slots, ascending.
    pub contested: Bounded<ContestedSlot, MAX_CONTESTED>,
    /// Newest source headers held, ascending by source; only those above the base's cursors.
    pub sources: Bounded<SourceCount, MAX_SOURCES>,
    /// The highest Lamport time among the base and the batches, source headers and entry named here.
    pub lamport: Lamport,
    /// The highest dense time among them, and at least five seconds before the reporter's wall clock.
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

/// Bytes of a proposal beside its reports: the value, and the view changes that open its view.
const PROPOSAL_BYTES: usize = 512 << 10;

impl Report {
    /// Most bytes of a report in a committee of `members`: a proposal that carries one of each fits one message.
    #[must_use]
    pub fn bytes_max(members: usize) -> usize {
        MAX_MESSAGE_BYTES.saturating_sub(PROPOSAL_BYTES).checked_div(members).unwrap_or(0)
    }

    /// What the reporter signs.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(
            Domain::Report,
            &(
                (self.network, self.shard, self.committee, self.epoch, self.view, self.replica, self.base),
                (&self.bits, &self.contested, &self.sources, self.lamport, self.dense),
                (self.log, self.doubt, &self.approvals),
            ),
        )
    }

    /// Whether it lists a slot as contested.
    #[must_use]
    pub fn lists(&self, slot: &Slot) -> bool {
        self.contested.binary_search_by_key(slot, |entry| entry.slot).is_ok()
    }

    /// Lists ascend strictly, bitmaps are not empty, and no index exceeds a batch.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        ascends(&self.bits, BatchBits::key)
            && self.bits.iter().all(|entry| !entry.bits.is_empty())
            && ascends(&self.contested, |entry| entry.slot)
            && self.contested.iter().all(|entry| {
                let [a, b] = entry.payments;
                a < b
                    && entry
                        .certified
                        .iter()
                        .all(|(id, _, index)| (*id == a || *id == b) && *index < MAX_BATCH_PAYMENTS)
            })
            && ascends(&self.sources, |entry| entry.source)
            && ascends(&self.approvals, Canonical::to_bytes)
            && usize::from(self.replica.0) < MAX_REPLICAS
    }
}
