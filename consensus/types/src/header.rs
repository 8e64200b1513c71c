//! The snapshot header: what a shard's committee signs at every epoch cut.
//!
//! A header commits to the shard's whole state, so clients and other shards verify proofs and
//! credits against it.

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

/// Caches the Poseidon digests of headers under their BLAKE3 digests. An entry takes 80 bytes, and
/// there is room for the newest headers of several hundred shards.
static HASHED: LazyLock<Cache<Field>> = LazyLock::new(|| Cache::new(1024));

/// A shard's state root, vector clock and dense timestamp after one epoch, which the specification
/// calls {S, V, D}. The header of epoch 0 describes the genesis state and is not signed.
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
    /// The state root S, which commits to the accounts, outboxes, cursors and history.
    pub state: Digest,
    /// Sum of all balances of the shard.
    pub supply: Amount,
    /// The vector clock V. It is stored as a hash chain over the values of all cuts, which together
    /// list every batch and its applied payments.
    pub vector: Digest,
    /// Lamport stamp.
    pub lamport: Lamport,
    /// The dense timestamp D.
    pub dense: DenseTime,
    /// The committee that signs this header, identified by a Poseidon hash of its keys
    /// ([`Committee::element`]).
    pub committee: Field,
    /// The committee that signs the next header. If it differs from `committee`, this header is its
    /// committee's last, and is called *closing*. The field is 0 if the shard has
    /// [ended](SnapshotHeader::is_end).
    pub next: Field,
    /// The version of the rules under which this state is read and the next cut is made.
    pub rules: Rules,
    /// Reserved for future use, and always 0.
    pub more: Field,
    /// The money that the shard has exchanged with the rest of the network.
    pub levels: SierpinskiClock,
    /// Digest of the [`ChannelChange`]s of this epoch.
    pub links: Digest,
}

impl SnapshotHeader {
    /// Creates the header of epoch 0, which follows from genesis and is not signed.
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
            links: ChannelChanges::default().digest(),
        }
    }

    /// Returns whether this header names `committee` as its signer, and is well formed for that
    /// committee's network and shard. This does not verify signatures.
    #[must_use]
    pub fn is_of(&self, committee: &Committee) -> bool {
        self.network == committee.network()
            && self.shard == committee.shard()
            && self.committee == committee.element()
            && self.epoch >= committee.since()
            && self.more == Field::ZERO
            && self.levels.levels.len() == usize::from(self.shard.level())
    }

    /// Returns whether this is the last header that its committee signs.
    #[must_use]
    pub fn is_closing(&self) -> bool {
        self.next != self.committee
    }

    /// Returns whether the shard has *ended* with this header, so that no committee signs another.
    #[must_use]
    pub fn is_end(&self) -> bool {
        self.next == Field::ZERO
    }

    /// Returns the BLAKE3 digest, which identifies the header and which the replicas sign with
    /// ed25519.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(Domain::Header, self)
    }

    /// Returns the Poseidon digest, which is the hash of the header's [`Leaf`]. The replicas sign
    /// it with BabyJubJub, and the Merkle tree of the global cut has it as a leaf.
    ///
    /// This takes a few hundred microseconds, or one BLAKE3 hash if the result is cached.
    #[must_use]
    pub fn poseidon(&self) -> Field {
        HASHED.get(&self.digest().0, || self.leaf().hash())
    }

    /// Returns the parts of this header that circuits read.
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

/// The state of the two channels between this shard and another shard, one for each direction,
/// after an epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ChannelChange {
    /// The other shard.
    pub peer: ShardAddress,
    /// This shard's outbox: the credits that it has sent to `peer`.
    pub sent: Channel,
    /// This shard's cursor: the credits from `peer` that it has consumed.
    pub received: Channel,
}

/// The channels that a header lists, in ascending order of peer shard: all under
/// [`Rules::ALL_CHANNELS`] and in a closing header, and otherwise those that changed in its epoch.
/// The list is sent alongside the header, which commits to its digest.
#[derive(Clone, Debug, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct ChannelChanges(pub Bounded<ChannelChange, MAX_SOURCES>);

impl ChannelChanges {
    /// Returns the digest that the header stores in `links`.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(Domain::Links, self)
    }

    /// Returns the channels with `peer`, if they are listed.
    #[must_use]
    pub fn with(&self, peer: ShardAddress) -> Option<&ChannelChange> {
        self.0.iter().find(|change| change.peer == peer)
    }

    /// Returns whether the peers are in strictly ascending order.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        ascends(&self.0, |change| change.peer)
    }
}
