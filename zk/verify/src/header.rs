//! A shard's snapshot header.
//!
//! Bytes: network (u32), shard (level u8, index u32), epoch (u64), predecessor (32), S (32), supply
//! (u64), vector (32), Lamport (u64), dense time (u64, u32, u8, u32), committee (32), next
//! committee (32), rules (u16), more (32), number of levels (u32), a level's two entries (u128,
//! u128, u64 each), links (32). Numbers are little endian; committee, next committee and more are
//! field elements, big endian.

use crate::poseidon::Poseidon;
use crate::read::{Malformed, Rest, element, halves, hash};
use alloc::vec::Vec;
use ark_bn254::Fr;
use ark_ff::AdditiveGroup as _;

/// BLAKE3 derive-key context of a header.
const CONTEXT: &str = "smt 2026-11-20 snapshot header";
/// Deepest hierarchy.
const LEVEL_MAX: u8 = 9;
/// Stands before the fields of a leaf.
const TAG: u128 = u128::from_be_bytes(*b"\0\0\0\0\0\0smt header");

/// Money since genesis, for each of the two sibling triangles at each level, the nearest level
/// first.
type Flows = [[u128; 2]; LEVEL_MAX as usize];

/// The fields of a header that a light client uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header {
    /// Number of the network.
    pub network: u32,
    /// The network has 3^level shards.
    pub level: u8,
    /// Index of the shard.
    pub index: u32,
    /// The epoch.
    pub epoch: u64,
    /// Time of the cut, microseconds since the Unix epoch; 0 at genesis.
    pub time_us: u64,
    pub(crate) state: [u8; 32],
    pub(crate) supply: u64,
    pub(crate) sent: Flows,
    pub(crate) received: Flows,
    /// The committee that signs this header.
    pub(crate) committee: Fr,
    /// The committee that signs the next one.
    pub(crate) next: Fr,
    /// What ed25519 keys sign.
    pub(crate) digest: [u8; 32],
}

impl Header {
    /// Fills the places of a `Step` for which the network has no shards.
    pub(crate) const PADDING: Header = Header {
        network: 0,
        level: 0,
        index: 0,
        epoch: 0,
        time_us: u64::MAX,
        state: [0; 32],
        supply: 0,
        sent: [[0; 2]; _],
        received: [[0; 2]; _],
        committee: Fr::ZERO,
        next: Fr::ZERO,
        digest: [0; 32],
    };

    pub(crate) fn read(rest: &mut Rest<'_>) -> Result<Header, Malformed> {
        let start = *rest;
        let network = rest.u32()?;
        let (level, index, epoch) = (rest.u8()?, rest.u32()?, rest.u64()?);
        if level > LEVEL_MAX || index >= 3u32.pow(u32::from(level)) {
            return Err(Malformed("no such shard"));
        }
        let _predecessor = rest.take(32)?;
        let (state, supply) = (rest.array()?, rest.u64()?);
        let _vector_and_lamport = rest.take(32 + 8)?;
        let (time_us, _rest_of_dense_time) = (rest.u64()?, rest.take(4 + 1 + 4)?);
        let (committee, next) = (element(&rest.array()?)?, element(&rest.array()?)?);
        let (_rules, _more) = (rest.u16()?, element(&rest.array()?)?);
        if rest.u32()? != u32::from(level) {
            return Err(Malformed("a header with other levels than its shard"));
        }
        let (mut sent, mut received) = (Flows::default(), Flows::default());
        // The bytes begin with the farthest level.
        for distance in (0..usize::from(level)).rev() {
            for sibling in 0..2 {
                (sent[distance][sibling], received[distance][sibling], _) =
                    (rest.u128()?, rest.u128()?, rest.u64()?);
            }
        }
        let _links = rest.take(32)?;
        let digest = hash(CONTEXT, &[rest.since(start)]);
        Ok(Header {
            network,
            level,
            index,
            epoch,
            time_us,
            state,
            supply,
            sent,
            received,
            committee,
            next,
            digest,
        })
    }

    /// The header's leaf in a cut. Its tag and width differ from those of the nodes above it, so
    /// neither passes for the other. It names the shard's level, so a path has only one length.
    pub(crate) fn leaf(&self, poseidon: &mut Poseidon) -> Fr {
        let pairs = self.sent.iter().flatten().zip(self.received.iter().flatten());
        let flows: Vec<Fr> =
            pairs.flat_map(|(sent, received)| [*sent, *received]).map(Fr::from).collect();
        let flows = poseidon.hash_many(&flows);
        let address =
            u128::from(self.network) << 40 | u128::from(self.level) << 32 | u128::from(self.index);
        let [epoch, time, supply] = [self.epoch, self.time_us, self.supply].map(Fr::from);
        let [high, low] = halves(&self.digest);
        poseidon.hash(&[
            TAG.into(),
            address.into(),
            epoch,
            time,
            supply,
            self.committee,
            self.next,
            high,
            low,
            flows,
        ])
    }

    /// Whether both headers name the same network and shard.
    #[must_use]
    pub fn is_of_same_shard(&self, other: &Header) -> bool {
        (self.network, self.level, self.index) == (other.network, other.level, other.index)
    }
}
