//! The records with which a shard agrees on an epoch cut: the cut value, proposals, votes and view
//! changes.
//!
//! Agreement proceeds in [`View`]s, each with its own proposer and two phases of voting, prepare
//! and commit. A proposer forms the value from the union of the replicas' [`Report`]s. Below, q is
//! the committee's quorum.

use crate::codec::{Bounded, ascends};
use crate::committee::{Committee, MAX_REPLICAS};
use crate::hash::{self, Digest, Domain};
use crate::report::{BatchBits, MAX_CONTESTED, MAX_CUT_BATCHES, MAX_SOURCES, Report, SourceCount};
use crate::seat::Reconfiguration;
use crate::signer::Checker;
use crate::{
    DenseTime, Epoch, Lamport, LogHead, NetworkId, ReplicaIndex, ShardAddress, Signature, Slot,
    View,
};
use borsh::{BorshDeserialize, BorshSerialize};

pub use crate::ids::Phase;

/// What a shard agrees on each epoch. Together with the previous cut it determines the state root.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CutValue {
    /// The network.
    pub network: NetworkId,
    /// The shard.
    pub shard: ShardAddress,
    /// The epoch.
    pub epoch: Epoch,
    /// Digest of the previous epoch's value; zeros before epoch 1.
    pub base: Digest,
    /// The payments of the cut, as one bitmap for each batch, in ascending order of
    /// [`BatchBits::key`].
    pub bits: Bounded<BatchBits, MAX_CUT_BATCHES>,
    /// The *void* slots, which the cut skips without applying a payment, in ascending order.
    pub voids: Bounded<Slot, MAX_CONTESTED>,
    /// For each shard that sends credits to this shard, the total number consumed after this cut,
    /// in ascending order of sender. A sender is listed only if the cut consumes new credits from
    /// it.
    pub consumed: Bounded<SourceCount, MAX_SOURCES>,
    /// The cut's Lamport stamp, which is above that of every report.
    pub lamport: Lamport,
    /// The dense timestamp from the replica that first proposed this value. It is above the
    /// previous cut's.
    pub dense: DenseTime,
    /// The last log entry that this cut includes, and the sequencer and its [term](crate::log)
    /// after the cut.
    pub log: LogHead,
    /// The change of a seat, the rules or the budgets that q of the cut's reports approve, if any.
    /// It takes effect after the next cut.
    pub announced: Option<Reconfiguration>,
}

impl CutValue {
    /// Returns the digest that is voted on.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(Domain::CutValue, self)
    }

    /// Returns whether all lists are in strictly ascending order and no bitmap is empty.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        ascends(&self.bits, BatchBits::key)
            && self.bits.iter().all(|entry| !entry.bits.is_empty())
            && ascends(&self.voids, |slot| *slot)
            && ascends(&self.consumed, |entry| entry.source)
    }
}

/// One replica's vote for a cut value. A replica must never sign more than one vote per (epoch,
/// view, phase).
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CutVote {
    /// Digest of the committee.
    pub committee: Digest,
    /// The epoch.
    pub epoch: Epoch,
    /// The view.
    pub view: View,
    /// The phase.
    pub phase: Phase,
    /// Digest of the value.
    pub value: Digest,
    /// The voter.
    pub replica: ReplicaIndex,
    /// The ed25519 signature over [`CutVote::digest`].
    pub signature: Signature,
}

impl CutVote {
    /// Returns the digest that the voter signs.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(
            Domain::CutVote,
            &(self.committee, self.epoch, self.view, self.phase, self.value, self.replica),
        )
    }
}

/// A quorum of votes of one phase for one value, in ascending order of voter.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct PhaseCertificate {
    /// Digest of the committee.
    pub committee: Digest,
    /// The epoch.
    pub epoch: Epoch,
    /// The view.
    pub view: View,
    /// The phase.
    pub phase: Phase,
    /// Digest of the value.
    pub value: Digest,
    /// Voters and signatures.
    pub votes: Bounded<(ReplicaIndex, Signature), MAX_REPLICAS>,
}

impl PhaseCertificate {
    /// Expands the certificate into its individual votes, whose signatures can then be verified.
    pub fn votes(&self) -> impl Iterator<Item = CutVote> + '_ {
        self.votes.iter().map(|(replica, signature)| CutVote {
            committee: self.committee,
            epoch: self.epoch,
            view: self.view,
            phase: self.phase,
            value: self.value,
            replica: *replica,
            signature: *signature,
        })
    }

    /// Returns whether the certificate names `committee`, and every vote has a valid signature of
    /// its voter. All signatures are verified in one batch.
    #[must_use]
    pub fn is_signed(&self, committee: &Committee, checker: &dyn Checker) -> bool {
        let item = |vote: CutVote| {
            Some((committee.keys(vote.replica)?.ed25519, vote.digest(), vote.signature))
        };
        let items: Option<Vec<_>> = self.votes().map(item).collect();
        self.committee == committee.digest() && items.is_some_and(|items| checker.check_all(&items))
    }

    /// Returns whether there are at least `quorum` votes, in strictly ascending order of voter.
    #[must_use]
    pub fn is_well_formed(&self, quorum: usize) -> bool {
        self.votes.len() >= quorum && ascends(&self.votes, |(replica, _)| *replica)
    }
}

/// A replica's promise to take no further part in views below `view`. It includes the certificate
/// of the highest view in which the replica knows a value to be prepared.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ViewChange {
    /// Digest of the committee.
    pub committee: Digest,
    /// The epoch.
    pub epoch: Epoch,
    /// The view that the replica enters. A replica must never sign more than one view change per
    /// (epoch, view).
    pub view: View,
    /// The prepare certificate of the highest earlier view that the replica knows, if any.
    pub prepared: Option<PhaseCertificate>,
    /// The replica.
    pub replica: ReplicaIndex,
    /// The ed25519 signature over [`ViewChange::digest`].
    pub signature: Signature,
}

impl ViewChange {
    /// Returns the digest that the replica signs.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(
            Domain::ViewChange,
            &(self.committee, self.epoch, self.view, &self.prepared, self.replica),
        )
    }
}

/// A proposer's value for a view, with the reports or view changes that justify it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Proposal {
    /// Digest of the committee.
    pub committee: Digest,
    /// The epoch.
    pub epoch: Epoch,
    /// The view.
    pub view: View,
    /// The value.
    pub value: CutValue,
    /// The q reports from whose union the value was made. Empty if the value was prepared in a
    /// lower view.
    pub reports: Bounded<Report, MAX_REPLICAS>,
    /// A quorum of view changes for this view. Empty in view 0.
    pub view_changes: Bounded<ViewChange, MAX_REPLICAS>,
    /// The proposer.
    pub replica: ReplicaIndex,
    /// The ed25519 signature over [`Proposal::digest`].
    pub signature: Signature,
}

impl Proposal {
    /// Returns the digest that the proposer signs.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(
            Domain::Proposal,
            &(self.committee, self.epoch, self.view, self.value.digest(), self.replica),
        )
    }
}

/// A decided cut: the value and q commit votes.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Decision {
    /// The value.
    pub value: CutValue,
    /// A quorum of commit votes for the value.
    pub commits: PhaseCertificate,
}

impl Decision {
    /// Returns whether the value is well formed, and the certificate has at least `quorum` commit
    /// votes for it. This does not verify signatures.
    #[must_use]
    pub fn is_well_formed(&self, quorum: usize) -> bool {
        self.commits.phase == Phase::Commit
            && self.commits.epoch == self.value.epoch
            && self.commits.value == self.value.digest()
            && self.commits.is_well_formed(quorum)
            && self.value.is_well_formed()
    }
}
