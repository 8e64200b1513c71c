//! The log that orders a shard's operations on shared objects: its entries and votes, and how epoch
//! cuts and shard states refer to it.
//!
//! The sequencer groups [`Item`]s into hash-linked entries, and the committee votes on each entry.
//! A cut appoints the sequencer, whose *term* lasts until a later cut appoints another.
//!
//! The sequencer also adds the items that fill the objects' [queues](crate::operation::DueCall) and
//! run their calls.

use crate::codec::{Bounded, ascends};
use crate::committee::{Committee, MAX_REPLICAS};
use crate::hash::{self, Digest, Domain};
use crate::ids::Phase;
use crate::operation::{OperationId, SignedOperation};
use crate::signer::Checker;
use crate::{
    Address, DenseTime, Epoch, Lamport, NetworkId, ReplicaIndex, ShardAddress, Signature, batch,
};
use borsh::{BorshDeserialize, BorshSerialize};

/// The maximum number of items in an entry.
pub const MAX_ENTRY_ITEMS: u16 = 1_024;

/// The special `call` of an [`Item::Due`] that runs the next step of upgrading its object to a new
/// program. Ordinary calls are numbered from 1.
pub const UPGRADE_STEP: u64 = 0;

/// A reference to an entry of a shard's log. Each entry includes the digest of the one before, so
/// the digest identifies the whole log up to this entry.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Default,
    BorshSerialize,
    BorshDeserialize,
)]
pub struct LogPoint {
    /// The entry's position, from 1. It is 0 for an empty log.
    pub position: u64,
    /// The entry's digest. It is all zeros for an empty log.
    pub entry: Digest,
}

/// The state of the log after an epoch cut. The default value is the state at genesis.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Default,
    BorshSerialize,
    BorshDeserialize,
)]
pub struct LogHead {
    /// The last entry that the cut holds.
    pub end: LogPoint,
    /// The epoch whose cut appointed the sequencer.
    pub term: Epoch,
    /// The replica that puts operations in order.
    pub sequencer: ReplicaIndex,
    /// How recently each seat has been the sequencer. It is set to 255 when the seat's term ends,
    /// and falls by one with each later term, down to 0. The next sequencer is the reporting
    /// replica with the lowest value.
    pub recency: [u8; MAX_REPLICAS],
}

impl LogHead {
    /// Returns the head of an empty log before the first cut. The first sequencer depends on the
    /// shard, so that the operator of one seat does not order the operations of all shards.
    #[must_use]
    pub fn first(committee: &Committee) -> LogHead {
        let seat = u64::from(committee.shard().index()).checked_rem(committee.size() as u64);
        let sequencer = ReplicaIndex(seat.and_then(|seat| seat.try_into().ok()).unwrap_or(0));
        LogHead { sequencer, ..LogHead::default() }
    }
}

/// Returns the *ordinal* of an item, which identifies it in the whole log: its entry's position ·
/// 1,024 + its index in the entry.
#[must_use]
pub fn ordinal(position: u64, index: u16) -> u64 {
    position.saturating_mul(MAX_ENTRY_ITEMS.into()).saturating_add(index.into())
}

/// Splits an ordinal into the entry's position and the item's index in that entry.
#[must_use]
pub fn position_of(ordinal: u64) -> (u64, u16) {
    const ITEMS: u64 = MAX_ENTRY_ITEMS as u64;
    (ordinal / ITEMS, u16::try_from(ordinal % ITEMS).unwrap_or(0))
}

/// An *item*: one piece of work in a log entry. Clients submit operations, and the sequencer adds
/// `Deliver` and `Due` items by itself. Those two have no effect if there is nothing for them to
/// do.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub enum Item {
    /// An operation. Tag 0.
    Operation(SignedOperation),
    /// Delivers the payments and messages that cuts have accepted for this shard's objects. Each is
    /// either moved into its object's queue or sent back to its sender. Payments and messages that
    /// have waited too long in a queue are sent back too. Tag 1.
    Deliver {
        /// The last cut whose payments and messages are delivered. A replica must have executed
        /// this cut before it votes for the entry or runs it.
        epoch: Epoch,
    },
    /// Runs the first call in an object's queue, if its time has come. Tag 2.
    Due {
        /// The object.
        object: Address,
        /// The call's number at the object, or [`UPGRADE_STEP`].
        call: u64,
    },
}

impl Item {
    /// Returns the signed operation of an [`Item::Operation`].
    #[must_use]
    pub fn signed(&self) -> Option<&SignedOperation> {
        match self {
            Item::Operation(signed) => Some(signed),
            Item::Deliver { .. } | Item::Due { .. } => None,
        }
    }

    /// Returns the object that this item calls, or `None` for a delivery.
    #[must_use]
    pub fn object(&self) -> Option<Address> {
        match self {
            Item::Operation(signed) => Some(signed.operation.object),
            Item::Due { object, .. } => Some(*object),
            Item::Deliver { .. } => None,
        }
    }

    /// Returns the id under which this item's outcome is recorded if it runs at `ordinal`. A
    /// `Deliver` item has an outcome only if it returns a payment or message to its sender.
    ///
    /// An operation has an id of its own. For the other items, the id is derived from the ordinal.
    /// The result is never `None`.
    #[must_use]
    pub fn id(&self, ordinal: u64) -> Option<OperationId> {
        match self {
            Item::Operation(signed) => Some(signed.operation.id()),
            Item::Due { object, .. } => {
                Some(OperationId(hash::hash_of(Domain::DueCall, &(object, ordinal))))
            }
            Item::Deliver { .. } => {
                Some(OperationId(hash::hash_of(Domain::DueCall, &(Address::default(), ordinal))))
            }
        }
    }
}

/// The part of a log entry that the sequencer signs.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct EntryHeader {
    /// The network.
    pub network: NetworkId,
    /// The shard.
    pub shard: ShardAddress,
    /// Digest of the committee that may vote.
    pub committee: Digest,
    /// The entry's term.
    pub term: Epoch,
    /// The replica that made the entry.
    pub sequencer: ReplicaIndex,
    /// The entry's position, from 1.
    pub position: u64,
    /// Digest of the entry before; zeros for the first.
    pub before: Digest,
    /// The root of the Merkle tree over the items, which is built like a batch's tree.
    pub root: Digest,
    /// Number of items, 1 to [`MAX_ENTRY_ITEMS`].
    pub count: u16,
    /// Lamport stamp.
    pub lamport: Lamport,
    /// Dense stamp: the time that programs see.
    pub dense: DenseTime,
    /// Bytes that the sequencer chooses to make the entry's random seed unpredictable. The seed is
    /// a hash of this header, and clients could guess all its other fields.
    pub salt: Digest,
}

impl EntryHeader {
    /// Returns the value from which the random seeds of the entry's calls are derived.
    ///
    /// All replicas must agree on this value, and clients must not be able to compute it. The
    /// entry's digest would not do, because every account proof reveals it. The sequencer's
    /// signature is secret, but a faulty sequencer could give each replica a different signature.
    /// So the value is a second hash of the header, in another domain, and `salt` makes it
    /// impossible to guess.
    #[must_use]
    pub fn seed(&self) -> Digest {
        hash::hash_of(Domain::OperationSeed, self)
    }

    /// Returns the digest that is signed, voted on and named by the next entry.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(Domain::EntryHeader, self)
    }
}

/// An entry's header with its sequencer's signature.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct SignedEntryHeader {
    /// The header.
    pub header: EntryHeader,
    /// The sequencer's ed25519 signature over the header's digest.
    pub signature: Signature,
}

/// An entry of the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Entry {
    /// Header and signature.
    pub signed: SignedEntryHeader,
    /// The items, in the order in which they run.
    pub items: Bounded<Item, { MAX_ENTRY_ITEMS as usize }>,
}

impl Entry {
    /// Computes the Merkle root over `items`, which an entry's header commits to.
    #[must_use]
    pub fn root(items: &[Item]) -> Digest {
        batch::root(
            &items.iter().map(|item| hash::hash_of(Domain::EntryItem, item)).collect::<Vec<_>>(),
        )
    }

    /// Iterates over the items, each with its ordinal.
    pub fn numbered(&self) -> impl Iterator<Item = (u64, &Item)> {
        (ordinal(self.signed.header.position, 0)..=u64::MAX).zip(self.items.iter())
    }

    /// Returns whether this entry has a `Deliver` item for a cut later than epoch `executed`. If
    /// so, a replica whose last executed cut is `executed` cannot vote for the entry or run it yet.
    #[must_use]
    pub fn needs_cut_after(&self, executed: Epoch) -> bool {
        self.items.iter().any(|item| matches!(item, Item::Deliver { epoch } if *epoch > executed))
    }

    /// Returns whether the entry is not empty, the header's count and root match its items, and
    /// all its operations are for the header's network.
    #[must_use]
    pub fn is_consistent(&self) -> bool {
        let header = &self.signed.header;
        !self.items.is_empty()
            && usize::from(header.count) == self.items.len()
            && Entry::root(&self.items) == header.root
            && self
                .items
                .iter()
                .filter_map(Item::signed)
                .all(|signed| signed.operation.network == header.network)
    }
}

/// One replica's vote for an entry. A replica must never sign more than one vote per (term,
/// position, phase).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct LogVote {
    /// Digest of the committee.
    pub committee: Digest,
    /// The entry's term.
    pub term: Epoch,
    /// The entry.
    pub point: LogPoint,
    /// The phase.
    pub phase: Phase,
    /// The voter.
    pub replica: ReplicaIndex,
    /// The ed25519 signature over [`LogVote::digest`].
    pub signature: Signature,
}

impl LogVote {
    /// Returns the digest that the voter signs.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(
            Domain::LogVote,
            &(self.committee, self.term, self.point, self.phase, self.replica),
        )
    }
}

/// A quorum of votes of one phase for one entry, in ascending order of voter.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct LogCertificate {
    /// Digest of the committee.
    pub committee: Digest,
    /// The entry's term.
    pub term: Epoch,
    /// The entry.
    pub point: LogPoint,
    /// The phase.
    pub phase: Phase,
    /// Voters and signatures.
    pub votes: Bounded<(ReplicaIndex, Signature), MAX_REPLICAS>,
}

impl LogCertificate {
    /// Expands the certificate into its individual votes, whose signatures can then be verified.
    pub fn votes(&self) -> impl Iterator<Item = LogVote> + '_ {
        let LogCertificate { committee, term, point, phase, .. } = *self;
        self.votes.iter().map(move |(replica, signature)| LogVote {
            committee,
            term,
            point,
            phase,
            replica: *replica,
            signature: *signature,
        })
    }

    /// Returns whether a quorum of distinct members of `committee` has signed this certificate. All
    /// signatures are verified in one batch.
    #[must_use]
    pub fn is_signed(&self, committee: &Committee, checker: &dyn Checker) -> bool {
        let item = |vote: LogVote| {
            Some((committee.keys(vote.replica)?.ed25519, vote.digest(), vote.signature))
        };
        let items: Option<Vec<_>> = self.votes().map(item).collect();
        self.committee == committee.digest()
            && self.votes.len() >= committee.quorum()
            && ascends(&self.votes, |(replica, _)| *replica)
            && items.is_some_and(|items| checker.check_all(&items))
    }
}
