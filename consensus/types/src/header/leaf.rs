//! A header as circuits see it: the leaf of the tree above the shards.
//!
//! The leaf is Poseidon of a tag and nine elements, at every height of network. A tree node is
//! Poseidon of three. So nobody can pass off a header as a node and hide other headers below it.
//! That would be possible if the leaf were the hash of a list that grows with the height: at some
//! height, the list's last block has three elements.

use crate::Digest;
use crate::clock::{Flows, SierpinskiClock};
use crate::codec::to_bytes;
use crate::crypto::{Cache, Field, poseidon, poseidon_many};
use std::sync::LazyLock;

/// "smt header" as a number.
const TAG: u128 = u128::from_be_bytes(*b"\0\0\0\0\0\0smt header");

/// Hashes of flows, which are four fifths of a leaf's cost. They change only when money enters or
/// leaves the shard.
static FLOWS: LazyLock<Cache<Field>> = LazyLock::new(|| Cache::new(1024));

/// The fields of a header that circuits read, and its BLAKE3 digest, which binds all others.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leaf {
    /// Network · 2⁴⁰ + level · 2³² + index of the shard.
    pub address: u128,
    /// The epoch.
    pub epoch: u64,
    /// Time of the cut, microseconds since the Unix epoch.
    pub time_us: u64,
    /// Sum of the shard's balances.
    pub supply: u64,
    /// The committee that signs the header.
    pub committee: Field,
    /// The committee that signs the next one.
    pub next: Field,
    /// The header's BLAKE3 digest.
    pub digest: Digest,
    /// Money exchanged with other shards.
    pub flows: Flows<9>,
}

impl Leaf {
    /// Fills the places of a circuit for which the network has no shards. No committee has the hash
    /// 0, so nobody can sign a successor. Its time is never the oldest.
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

    /// What is hashed after the tag and the address: epoch, time, supply, both committees, the
    /// digest's halves, and the hash of the flows.
    #[must_use]
    pub fn fields(&self) -> [Field; 8] {
        let [epoch, time, supply] = [self.epoch, self.time_us, self.supply].map(Field::from_u64);
        let (high, low) = Field::from_digest_halves(&self.digest);
        [epoch, time, supply, self.committee, self.next, high, low, self.hash_of_flows()]
    }

    /// The leaf's hash. Cost: one Poseidon hash, and four more for flows that this process has not
    /// hashed lately.
    #[must_use]
    pub fn hash(&self) -> Field {
        let [tag, address] = [TAG, self.address].map(Field::from_u128);
        let [epoch, time, supply, committee, next, high, low, flows] = self.fields();
        poseidon(&[tag, address, epoch, time, supply, committee, next, high, low, flows])
    }

    fn hash_of_flows(&self) -> Field {
        let name = blake3::hash(&to_bytes(&self.flows));
        FLOWS.get(name.as_bytes(), || poseidon_many(&flow_fields(&self.flows)))
    }
}

/// Flows as circuits take them: per level and sibling, sent and received.
#[must_use]
pub fn flow_fields<const LEVELS: usize>(flows: &Flows<LEVELS>) -> Vec<Field> {
    flows
        .iter()
        .flatten()
        .flat_map(|flow| [flow.sent, flow.received])
        .map(Field::from_u128)
        .collect()
}
