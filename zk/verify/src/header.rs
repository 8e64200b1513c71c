//! Decodes a shard's snapshot header for the light client, and computes the header's leaf in the
//! Merkle tree of a global cut.
//!
//! The bytes are, in this order, with sizes in bytes:
//!
//! - the network (u32), the shard (level u8, index u32) and the epoch (u64);
//! - the predecessor's digest (32), the state root S (32) and the supply (u64);
//! - the vector clock (32), the Lamport clock (u64) and the dense time (u64, u32, u8, u32);
//! - the committee (32), the next committee (32), the rules (u16) and the reserved field `more`
//!   (32);
//! - the number of levels (u32), and for each level one entry for each of the two sibling
//!   triangles: money sent (u128), money received (u128), and a u64 that the light client ignores;
//! - the digest of the epoch's changes to channels (32).
//!
//! Numbers are little endian. The two committees and `more` are field elements, which are big
//! endian.

use crate::poseidon::Poseidon;
use crate::read::{Malformed, Rest, element, halves, hash};
use alloc::vec::Vec;
use ark_bn254::Fr;
use ark_ff::AdditiveGroup as _;

const CONTEXT: &str = "smt 2026-11-20 snapshot header";
const LEVEL_MAX: u8 = 9;
const TAG: u128 = u128::from_be_bytes(*b"\0\0\0\0\0\0smt header");

/// The money that a shard has sent or received since genesis. There is one sum for each of the two
/// sibling triangles at each level, with the nearest level first.
type Flows = [[u128; 2]; LEVEL_MAX as usize];

/// The fields of a header that a light client uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header {
    /// The network's id.
    pub network: u32,
    /// The number of levels in the hierarchy. The network has 3^level shards.
    pub level: u8,
    /// Index of the shard.
    pub index: u32,
    /// The epoch.
    pub epoch: u64,
    /// The time of the cut in microseconds since the Unix epoch, or 0 at genesis.
    pub time_us: u64,
    pub(crate) state: [u8; 32],
    pub(crate) supply: u64,
    pub(crate) sent: Flows,
    pub(crate) received: Flows,
    /// The hash of the committee that signs this header.
    pub(crate) committee: Fr,
    /// The hash of the committee that signs the next header.
    pub(crate) next: Fr,
    /// The header's digest, which replicas sign with their ed25519 keys.
    pub(crate) digest: [u8; 32],
}

impl Header {
    /// The placeholder header that fills a `Step`'s unused places if the network has fewer shards
    /// than the circuit.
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

    /// Decodes a header and computes its digest, but verifies no signature.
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
        // The encoding lists the farthest level first, while `Flows` lists the nearest first.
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

    /// Computes the header's leaf in the Merkle tree of a global cut. A leaf's tag and its number
    /// of inputs differ from those of inner nodes, so neither can be passed off as the other. The
    /// leaf includes the shard's level, which fixes the length of its Merkle path.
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

    /// Returns whether both headers name the same network and shard.
    #[must_use]
    pub fn is_of_same_shard(&self, other: &Header) -> bool {
        (self.network, self.level, self.index) == (other.network, other.level, other.index)
    }
}
