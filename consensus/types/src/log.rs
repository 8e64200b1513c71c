//! The log of ordered operations: entries and votes, and how epoch cuts and shard states name them.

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

/// Most items of an entry.
pub const MAX_ENTRY_ITEMS: u16 = 1_024;

/// The `call` of an [`Item::Due`] that does the next step of its object's upgrade. Calls have
/// numbers from 1.
pub const UPGRADE_STEP: u64 = 0;

/// An entry of a shard's log. The digest names the whole log up to it, since each entry names the
/// one before.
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
    /// Its position, from 1; 0 before the first entry.
    pub position: u64,
    /// Its digest; zeros before the first entry.
    pub entry: Digest,
}

/// How an epoch cut leaves the log. The default is that of genesis.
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
    /// How patient replicas are with the sequencer: they wait 250 ms · 2^patience.
    pub patience: u8,
}

/// One number for each item of the log: position · 1,024 + index.
#[must_use]
pub fn ordinal(position: u64, index: u16) -> u64 {
    position.saturating_mul(MAX_ENTRY_ITEMS.into()).saturating_add(index.into())
}

/// Position and index of an ordinal.
#[must_use]
pub fn position_of(ordinal: u64) -> (u64, u16) {
    const ITEMS: u64 = MAX_ENTRY_ITEMS as u64;
    (ordinal / ITEMS, u16::try_from(ordinal % ITEMS).unwrap_or(0))
}

/// What an entry orders. The sequencer adds the last two by itself. They change nothing if the
/// state has nothing for them to do.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub enum Item {
    /// An operation. Tag 0.
    Operation(SignedOperation),
    /// Moves payments and messages that cuts have brought for objects into the queues of these
    /// objects, or returns them. It also returns those that have waited too long in a queue. Tag 1.
    Deliver {
        /// The last of those cuts. A replica must have executed it before it votes for the entry or
        /// runs it.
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
    /// The signed operation, if it is one.
    #[must_use]
    pub fn signed(&self) -> Option<&SignedOperation> {
        match self {
            Item::Operation(signed) => Some(signed),
            Item::Deliver { .. } | Item::Due { .. } => None,
        }
    }

    /// The object that it calls.
    #[must_use]
    pub fn object(&self) -> Option<Address> {
        match self {
            Item::Operation(signed) => Some(signed.operation.object),
            Item::Due { object, .. } => Some(*object),
            Item::Deliver { .. } => None,
        }
    }

    /// The id that its outcome has if it runs at `ordinal`. A delivery has one only if it returns
    /// something.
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

/// What a sequencer signs.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct EntryHeader {
    /// The network.
    pub network: NetworkId,
    /// The shard.
    pub shard: ShardAddress,
    /// Digest of the committee that may vote.
    pub committee: Digest,
    /// The epoch whose cut appointed the sequencer.
    pub term: Epoch,
    /// The replica that has made it.
    pub sequencer: ReplicaIndex,
    /// The entry's position, from 1.
    pub position: u64,
    /// Digest of the entry before; zeros for the first.
    pub before: Digest,
    /// Root of the tree over the items, built as that of a batch.
    pub root: Digest,
    /// Number of items, 1 to [`MAX_ENTRY_ITEMS`].
    pub count: u16,
    /// Lamport stamp.
    pub lamport: Lamport,
    /// Dense stamp: the time that programs see.
    pub dense: DenseTime,
    /// Bytes of the sequencer's choice that clients cannot guess, unlike the other fields.
    pub salt: Digest,
}

impl EntryHeader {
    /// What the seeds of its calls are derived from. It does not follow from the digest, which
    /// every proof of an account reveals.
    #[must_use]
    pub fn seed(&self) -> Digest {
        hash::hash_of(Domain::OperationSeed, self)
    }

    /// The digest that is signed, voted on and named by the next entry.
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
    /// What it orders.
    pub items: Bounded<Item, { MAX_ENTRY_ITEMS as usize }>,
}

impl Entry {
    /// Root of the tree over items.
    #[must_use]
    pub fn root(items: &[Item]) -> Digest {
        batch::root(
            &items.iter().map(|item| hash::hash_of(Domain::EntryItem, item)).collect::<Vec<_>>(),
        )
    }

    /// The items with their ordinals.
    pub fn numbered(&self) -> impl Iterator<Item = (u64, &Item)> {
        (ordinal(self.signed.header.position, 0)..=u64::MAX).zip(self.items.iter())
    }

    /// Whether it delivers what a cut after that of `executed` has brought.
    #[must_use]
    pub fn needs_cut_after(&self, executed: Epoch) -> bool {
        self.items.iter().any(|item| matches!(item, Item::Deliver { epoch } if *epoch > executed))
    }

    /// Count and root of the header are those of the items.
    #[must_use]
    pub fn is_consistent(&self) -> bool {
        let header = &self.signed.header;
        !self.items.is_empty()
            && usize::from(header.count) == self.items.len()
            && Entry::root(&self.items) == header.root
    }
}

/// One replica's vote for an entry; one per (term, position, phase), ever.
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
    /// ed25519 over [`LogVote::digest`].
    pub signature: Signature,
}

impl LogVote {
    /// What the voter signs.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(
            Domain::LogVote,
            &(self.committee, self.term, self.point, self.phase, self.replica),
        )
    }
}

/// q votes of one phase for one entry, voters ascending.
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
    /// The votes as single records.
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

    /// Whether a quorum of `committee` has signed it. Cost: a signature check a vote, in one batch.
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
