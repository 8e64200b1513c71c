//! The snapshot header: what a shard's committee signs at every epoch cut.

mod certified;
mod leaf;

pub use certified::{CertifiedHeader, HeaderError, HeaderSignature};
pub use leaf::{Leaf, flow_fields};

use crate::clock::SierpinskiClock;
use crate::codec::{Bounded, ascends};
use crate::committee::Committee;
use crate::credit::Channel;
use crate::crypto::{Cache, Field};
use crate::hash::{self, Digest, Domain};
use crate::limits::MAX_SOURCES;
use crate::{Amount, DenseTime, Epoch, Lamport, NetworkId, Rules, ShardAddress};
use borsh::{BorshDeserialize, BorshSerialize};
use std::sync::LazyLock;

/// Poseidon digests of headers by their BLAKE3 digests: 80 bytes each, for the newest of some
/// hundred shards.
static HASHED: LazyLock<Cache<Field>> = LazyLock::new(|| Cache::new(1024));

/// {S, V, D} of one shard at one epoch. Epoch 0 is the genesis state and is not signed.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SnapshotHeader {
    /// The network.
    pub network: NetworkId,
    /// The shard.
    pub shard: ShardAddress,
    /// The epoch.
    pub epoch: Epoch,
    /// Digest of the previous epoch's header; zeros at epoch 0.
    pub predecessor: Digest,
    /// S: commits to accounts, outbox, cursors and history.
    pub state: Digest,
    /// Sum of all balances of the shard.
    pub supply: Amount,
    /// V: chain over the cut values, which name every batch and bit.
    pub vector: Digest,
    /// Lamport stamp.
    pub lamport: Lamport,
    /// D: dense time stamp.
    pub dense: DenseTime,
    /// The committee that signs it: [`Committee::element`].
    pub committee: Field,
    /// The committee that signs the next header. A header that names another one is its committee's
    /// last: it is *closing*.
    pub next: Field,
    /// The rules by which this state is read, and the next cut is made.
    pub rules: Rules,
    /// Reserved: 0.
    pub more: Field,
    /// Per ancestor level and sibling triangle: value sent, received, newest epoch consumed.
    pub levels: SierpinskiClock,
    /// Digest of the [`LinkChange`]s of this epoch.
    pub links: Digest,
}

impl SnapshotHeader {
    /// The header of epoch 0, which genesis fixes and nobody signs.
    #[must_use]
    pub fn genesis(committee: &Committee, state: Digest, supply: Amount) -> SnapshotHeader {
        SnapshotHeader {
            network: committee.network(),
            shard: committee.shard(),
            epoch: Epoch(0),
            predecessor: Digest::ZERO,
            state,
            supply,
            vector: Digest::ZERO,
            lamport: Lamport(0),
            dense: DenseTime::ZERO,
            committee: committee.element(),
            next: committee.element(),
            rules: Rules::OBJECTS,
            more: Field::ZERO,
            levels: SierpinskiClock::new(committee.shard().level()),
            links: LinkChanges::default().digest(),
        }
    }

    /// Whether it names `committee` as its signer, and has the form of a header of that shard.
    #[must_use]
    pub fn is_of(&self, committee: &Committee) -> bool {
        self.network == committee.network()
            && self.shard == committee.shard()
            && self.committee == committee.element()
            && self.epoch >= committee.since()
            && self.more == Field::ZERO
            && self.levels.levels.len() == usize::from(self.shard.level())
    }

    /// Whether it is the last header of its committee.
    #[must_use]
    pub fn is_closing(&self) -> bool {
        self.next != self.committee
    }

    /// BLAKE3 digest: what ed25519 signs and what names a header.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(Domain::Header, self)
    }

    /// Poseidon digest, the hash of its [`Leaf`]: what BabyJubJub signs and what the global root is
    /// made of.
    ///
    /// Cost: some hundred microseconds, or one BLAKE3 hash for a header that this process has
    /// hashed lately.
    #[must_use]
    pub fn poseidon(&self) -> Field {
        HASHED.get(&self.digest().0, || self.leaf().hash())
    }

    /// What circuits see of it.
    #[must_use]
    pub fn leaf(&self) -> Leaf {
        let (level, index) = (u128::from(self.shard.level()), u128::from(self.shard.index()));
        Leaf {
            address: (u128::from(self.network.0) << 40) | (level << 32) | index,
            epoch: self.epoch.0,
            time_us: self.dense.time_us,
            supply: self.supply.0,
            committee: self.committee,
            next: self.next,
            digest: self.digest(),
            flows: self.levels.flows(),
        }
    }
}

/// A cursor or outbox that an epoch changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct LinkChange {
    /// The other shard.
    pub peer: ShardAddress,
    /// Our outbox for it.
    pub sent: Channel,
    /// Our cursor on its outbox for us.
    pub received: Channel,
}

/// The changed links of an epoch, ascending by peer. Travel beside the header, which commits to
/// their digest.
#[derive(Clone, Debug, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct LinkChanges(pub Bounded<LinkChange, MAX_SOURCES>);

impl LinkChanges {
    /// What the header commits to.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(Domain::Links, self)
    }

    /// The channels with `peer`, if they are listed.
    #[must_use]
    pub fn with(&self, peer: ShardAddress) -> Option<&LinkChange> {
        self.0.iter().find(|change| change.peer == peer)
    }

    /// Peers ascend strictly.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        ascends(&self.0, |change| change.peer)
    }
}
