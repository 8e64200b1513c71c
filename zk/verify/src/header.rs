//! A shard's snapshot header.
//!
//! Bytes: network (u32), shard (level u8, index u32), epoch (u64), predecessor (32), S (32), supply (u64), vector (32),
//! Lamport (u64), dense time (u64, u32, u8, u32), committee (32), next committee (32), rules (u16), more (32), number of levels
//! (u32), a level's two entries (u128, u128, u64 each), links (32). Numbers are little endian; committee, next committee and more are field
//! elements, big endian.

use crate::poseidon::Poseidon;
use crate::read::{Malformed, Rest, element, halves, hash};
use alloc::vec::Vec;
use ark_bn254::Fr;

/// BLAKE3 derive-key context of a header.
const CONTEXT: &str = "smt 2026-11-20 snapshot header";
/// Deepest hierarchy.
const LEVEL_MAX: u8 = 9;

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
    /// Money received since genesis from each of the two sibling triangles at each level.
    pub(crate) received: [u128; 2 * LEVEL_MAX as usize],
    /// The committee that signs this header.
    pub(crate) committee: Fr,
    /// The committee that signs the next one.
    pub(crate) next: Fr,
    /// What ed25519 keys sign.
    pub(crate) digest: [u8; 32],
}

impl Header {
    /// Reads a header. Also returns the elements whose Poseidon hash is its leaf in a cut.
    pub(crate) fn read(rest: &mut Rest<'_>) -> Result<(Header, Leaf), Malformed> {
        let start = *rest;
        let mut fields = Vec::with_capacity(22 + 6 * usize::from(LEVEL_MAX));
        let network = rest.u32()?;
        let (level, index, epoch) = (rest.u8()?, rest.u32()?, rest.u64()?);
        if level > LEVEL_MAX || index >= 3u32.pow(u32::from(level)) {
            return Err(Malformed("no such shard"));
        }
        fields.extend([Fr::from(network), Fr::from(level), Fr::from(index), Fr::from(epoch)]);
        fields.extend(halves(&rest.array()?));
        let state = rest.array()?;
        fields.extend(halves(&state));
        let supply = rest.u64()?;
        fields.push(Fr::from(supply));
        fields.extend(halves(&rest.array()?));
        fields.push(Fr::from(rest.u64()?));
        let time_us = rest.u64()?;
        fields.extend([Fr::from(time_us), Fr::from(rest.u32()?), Fr::from(rest.u8()?), Fr::from(rest.u32()?)]);
        let (committee, next) = (element(&rest.array()?)?, element(&rest.array()?)?);
        fields.extend([committee, next, Fr::from(rest.u16()?), element(&rest.array()?)?]);
        if rest.u32()? != u32::from(level) {
            return Err(Malformed("a header with other levels than its shard"));
        }
        let mut received = [0; 2 * LEVEL_MAX as usize];
        for sum in received.iter_mut().take(2 * usize::from(level)) {
            let sent = rest.u128()?;
            *sum = rest.u128()?;
            fields.extend([Fr::from(sent), Fr::from(*sum), Fr::from(rest.u64()?)]);
        }
        fields.extend(halves(&rest.array()?));
        let digest = hash(CONTEXT, &[rest.since(start)]);
        Ok((
            Header { network, level, index, epoch, time_us, state, supply, received, committee, next, digest },
            Leaf(fields),
        ))
    }

    /// Whether both headers name the same network and shard.
    #[must_use]
    pub fn is_of_same_shard(&self, other: &Header) -> bool {
        (self.network, self.level, self.index) == (other.network, other.level, other.index)
    }
}

/// A header as field elements.
pub(crate) struct Leaf(Vec<Fr>);

impl Leaf {
    pub(crate) fn hash(&self, poseidon: &mut Poseidon) -> Fr {
        poseidon.hash_many(&self.0)
    }
}
