//! A snapshot header in the form that circuits read.
//!
//! The global cut is a Merkle tree with one leaf for each shard's header, and three children under
//! each inner node.
//!
//! A leaf must never be mistaken for an inner node, or an attacker could pass off a header as a
//! node and hide other headers below it. An inner node is the Poseidon hash of three elements. A
//! leaf is always the hash of a tag and nine elements, however many levels the network has.
//!
//! To keep the leaf's size fixed, the header's [`Flows`] enter it as a single hash. If the leaf
//! listed them instead, it would grow with the number of levels and be hashed in blocks. For some
//! networks the last block would then have exactly three elements, like an inner node.

use crate::Digest;
use crate::clock::{Flows, SierpinskiClock};
use crate::codec::to_bytes;
use crate::crypto::{Cache, Field, poseidon, poseidon_many};
use std::sync::LazyLock;

const TAG: u128 = u128::from_be_bytes(*b"\0\0\0\0\0\0smt header");

/// Caches the hashes of flows, which are four fifths of a leaf's cost, and which change only when
/// money enters or leaves the shard.
static FLOWS: LazyLock<Cache<Field>> = LazyLock::new(|| Cache::new(1024));

/// The fields of a header that circuits read. The header's BLAKE3 digest is among them, so the leaf
/// also commits to the remaining fields.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leaf {
    /// The network and the shard, packed as network · 2⁴⁰ + level · 2³² + index.
    pub address: u128,
    /// The epoch.
    pub epoch: u64,
    /// Time of the cut, microseconds since the Unix epoch.
    pub time_us: u64,
    /// Sum of the shard's balances.
    pub supply: u64,
    /// The committee that signs the header.
    pub committee: Field,
    /// The committee that signs the shard's next header.
    pub next: Field,
    /// The header's BLAKE3 digest.
    pub digest: Digest,
    /// Money exchanged with other shards.
    pub flows: Flows<9>,
}

impl Leaf {
    /// Returns the leaf that fills a circuit's unused places when the network has too few shards.
    /// Its committee is 0, which is no committee's hash, so nobody can sign a header that follows
    /// it. Its time is the maximum, so it has no effect when a circuit looks for the oldest header.
    #[must_use]
    pub fn padding() -> Leaf {
        Leaf {
            address: 0,
            epoch: 0,
            time_us: u64::MAX,
            supply: 0,
            committee: Field::ZERO,
            next: Field::ZERO,
            digest: Digest::ZERO,
            flows: SierpinskiClock::default().flows(),
        }
    }

    /// Returns the elements that are hashed after the tag and the address: the epoch, the time, the
    /// supply, both committees, the digest's halves, and the hash of the flows.
    #[must_use]
    pub fn fields(&self) -> [Field; 8] {
        let [epoch, time, supply] = [self.epoch, self.time_us, self.supply].map(Field::from_u64);
        let (high, low) = Field::from_digest_halves(&self.digest);
        [epoch, time, supply, self.committee, self.next, high, low, self.hash_of_flows()]
    }

    /// Computes the leaf's hash. This costs one Poseidon hash, and four more if the hash of the
    /// flows is not cached.
    #[must_use]
    pub fn hash(&self) -> Field {
        let [tag, address] = [TAG, self.address].map(Field::from_u128);
        let [epoch, time, supply, committee, next, high, low, flows] = self.fields();
        poseidon(&[tag, address, epoch, time, supply, committee, next, high, low, flows])
    }

    fn hash_of_flows(&self) -> Field {
        let cache_key = blake3::hash(&to_bytes(&self.flows));
        FLOWS.get(cache_key.as_bytes(), || poseidon_many(&flow_fields(&self.flows)))
    }
}

/// Flattens flows into circuit inputs: the amounts sent and received, for each level and sibling.
#[must_use]
pub fn flow_fields<const LEVELS: usize>(flows: &Flows<LEVELS>) -> Vec<Field> {
    flows
        .iter()
        .flatten()
        .flat_map(|flow| [flow.sent, flow.received])
        .map(Field::from_u128)
        .collect()
}
