//! Claims: the statements that recursive proofs make about a triangle of shards.
//!
//! The circuit `Step` proves a small triangle from its shards' headers, and `Join` combines the
//! proofs of three sibling triangles.
//!
//! A [`Claim`] has two Merkle roots: `origin` over the triangle's headers at genesis, and `root`
//! over its current headers. It states two things:
//!
//! - Each current header is signed by a committee that descends from its shard's genesis committee.
//! - The claim's sums, such as its money and [`Flows`], are those of the current headers.
//!
//! A claim always starts from genesis, rather than from an earlier claim. So provers need not share
//! any state, and a proof stays valid for as long as its triangle's headers do not change.
//!
//! A proof has one public input, [`Claim::hash`]:
//!
//! ```text
//! Poseidon("smt claim", keys, origin, root,
//!          PoseidonMany(balanced, money, oldest time, sum of epochs, flows))
//! ```
//!
//! A claim needs no fields for the triangle's address, height or network, because the headers under
//! `origin` determine them.

mod tiling;

pub use crate::clock::{Flow, Flows};
pub use tiling::{JOIN_LEVELS_MAX, Tiling};

use crate::clock::SierpinskiClock;
use crate::crypto::{Field, poseidon, poseidon_many};
use crate::header::flow_fields;
use crate::hierarchy::{node_above, root_over};
use crate::{Amount, ShardAddress, SnapshotHeader};
use borsh::{BorshDeserialize, BorshSerialize};

/// Bytes of a Groth16 proof: three compressed points.
pub const PROOF_BYTES: usize = 128;

const TAG: u128 = u128::from_be_bytes(*b"\0\0\0\0\0\0\0smt claim");

/// A *claim*: the state of a triangle, as a proof attests it. The encoding is the fields in this
/// order, 489 bytes in all.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Claim {
    /// The Merkle root over the triangle's headers at genesis. It leaves out the dummy leaves with
    /// which a circuit pads a small network.
    pub origin: Field,
    /// The Merkle root over the triangle's current headers, also without dummy leaves.
    pub root: Field,
    /// Whether the circuit has checked that no part of the triangle has received more than its
    /// siblings have sent to it. If not, the proof's only use is that a later `Step` can continue
    /// from it.
    pub balanced: bool,
    /// The balances in the triangle, and the money in flight between its shards.
    pub money: u128,
    /// Time of the oldest header, microseconds since the Unix epoch; 0 at genesis.
    pub oldest_us: u64,
    /// The sum of the headers' epochs. Of two proofs for one triangle, the one with the higher sum
    /// is newer.
    pub epochs: u128,
    /// Money exchanged with the rest of the network.
    pub flows: Flows<JOIN_LEVELS_MAX>,
}

/// A claim with its proof.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct TriangleProof {
    /// The triangle that the proof is about. The proof does not cover this field, so a verifier
    /// must check that `claim.origin` is this triangle's root at genesis.
    pub triangle: ShardAddress,
    /// What is proven.
    pub claim: Claim,
    /// The Groth16 points A, B and C. Groth16 proofs are malleable: anybody can derive a different
    /// valid proof of the same claim. So these bytes must not be used as an identifier.
    pub proof: [u8; PROOF_BYTES],
}

/// Why headers or claims cannot be combined into a claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ClaimError {
    /// The headers are not exactly those of the shards that one `Step` proves, in order.
    #[error("the headers are not those of one triangle's shards, in order")]
    Shards,
    /// A receiver has counted money that its sender has not sent. Either the cut pairs the
    /// receiver's header with too old a header of the sender, or a committee has created money.
    #[error("a triangle has received more from its sibling than the sibling has sent")]
    Early,
    /// One of the claims to join was proven without checking its sums.
    #[error("a proof whose sums are unchecked cannot be joined")]
    Unbalanced,
    /// A sum overflowed. Only false headers can cause this, because all money fits into 64 bits.
    #[error("a sum exceeds 128 bits")]
    Overflow,
}

impl Claim {
    /// Computes the claim that a `Step` proves from `headers`, the current header of each shard in
    /// its triangle, in order. Signatures are not verified. `balanced` selects whether to check
    /// that no part of the triangle has received more than its siblings have sent to it.
    ///
    /// # Errors
    /// Any [`ClaimError`], but [`ClaimError::Early`] only if `balanced` is set.
    pub fn of_headers(
        tiling: Tiling,
        origin: Field,
        headers: &[SnapshotHeader],
        balanced: bool,
    ) -> Result<Claim, ClaimError> {
        let triangle = headers.first().and_then(|first| first.shard.prefix(tiling.step_level()));
        let shards = tiling.shards(triangle.ok_or(ClaimError::Shards)?);
        let has_levels =
            |header: &SnapshotHeader| header.levels.levels.len() == usize::from(tiling.level());
        if !shards.eq(headers.iter().map(|header| header.shard)) || !headers.iter().all(has_levels)
        {
            return Err(ClaimError::Shards);
        }
        let mut row: Vec<Sums> = headers.iter().map(Sums::of_header).collect();
        while row.len() > 1 {
            row = row
                .as_chunks()
                .0
                .iter()
                .map(|parts| Sums::join(parts, balanced))
                .collect::<Result<_, _>>()?;
        }
        let (sums, root) = row.pop().zip(root_over(headers)).ok_or(ClaimError::Shards)?;
        Ok(sums.into_claim(origin, root, balanced))
    }

    /// Computes the claim of a `Join` of three sibling triangles, given in order.
    ///
    /// # Errors
    /// A [`ClaimError`] if a child is not balanced, or if the sums do not match or overflow.
    pub fn join(children: [&Claim; 3]) -> Result<Claim, ClaimError> {
        if !children.iter().all(|child| child.balanced) {
            return Err(ClaimError::Unbalanced);
        }
        let origin = node_above(&children.map(|child| child.origin));
        let root = node_above(&children.map(|child| child.root));
        Ok(Sums::join(&children.map(Sums::of_claim), true)?.into_claim(origin, root, true))
    }

    /// Returns whether the claim's flows equal those in `outside`, a vector clock that counts the
    /// money that the triangle has exchanged with the rest of the network.
    #[must_use]
    pub fn has_flows(&self, outside: &SierpinskiClock) -> bool {
        outside.levels.len() <= JOIN_LEVELS_MAX && self.flows == outside.flows()
    }

    /// Returns whether the claim is balanced and conserves money: the triangle's money must be what
    /// it had at genesis, plus what it has received, minus what it has sent. No circuit checks this
    /// equation. If it does not hold, a committee in the triangle has created or destroyed money.
    #[must_use]
    pub fn conserves(&self, genesis_supply: u128) -> bool {
        let flows = || self.flows.iter().flatten();
        let accounted = flows().try_fold(self.money, |sum, flow| sum.checked_add(flow.sent));
        let acquired = flows().try_fold(genesis_supply, |sum, flow| sum.checked_add(flow.received));
        self.balanced && accounted.is_some() && accounted == acquired
    }

    /// Returns whether a light client accepts this claim as covering the whole network that began
    /// with `genesis_root` and `supply`. No money may have been created or lost, and none exchanged
    /// with anything outside the triangle.
    #[must_use]
    pub fn is_global(&self, genesis_root: &Field, supply: Amount) -> bool {
        self.origin == *genesis_root
            && self.conserves(supply.0.into())
            && self.has_flows(&SierpinskiClock::default())
    }

    /// Returns the hash of all fields but the two roots.
    #[must_use]
    pub fn hash_of_sums(&self) -> Field {
        let sums = [self.balanced.into(), self.money, self.oldest_us.into(), self.epochs]
            .map(Field::from_u128);
        poseidon_many(&[&sums[..], &flow_fields(&self.flows)].concat())
    }

    /// Returns the public input of this claim's proof. `keys` is the hash of the network's two
    /// verifying keys.
    #[must_use]
    pub fn hash(&self, tiling: Tiling, keys: &Field) -> Field {
        // In a network that is smaller than a `Step`, the circuit's roots include the dummy leaves.
        let [origin, root] = [self.origin, self.root].map(|root| tiling.padded(root));
        poseidon(&[Field::from_u128(TAG), *keys, origin, root, self.hash_of_sums()])
    }
}

/// The numeric fields of a `Claim`, for a triangle of any size down to a single shard.
struct Sums {
    money: u128,
    oldest_us: u64,
    epochs: u128,
    flows: Flows<9>,
}

impl Sums {
    fn of_header(header: &SnapshotHeader) -> Sums {
        Sums {
            money: header.supply.0.into(),
            oldest_us: header.dense.time_us,
            epochs: header.epoch.0.into(),
            flows: header.levels.flows(),
        }
    }

    fn of_claim(claim: &Claim) -> Sums {
        Sums {
            money: claim.money,
            oldest_us: claim.oldest_us,
            epochs: claim.epochs,
            flows: resized(&claim.flows),
        }
    }

    fn into_claim(self, origin: Field, root: Field, balanced: bool) -> Claim {
        let Sums { money, oldest_us, epochs, flows } = self;
        Claim { origin, root, balanced, money, oldest_us, epochs, flows: resized(&flows) }
    }

    /// Combines the sums of three sibling triangles into those of their parent.
    ///
    /// Flows between the siblings are internal to the parent. Money that one has sent and another
    /// has not yet received is in flight, and is added to the parent's money. If `balanced` is
    /// false, nothing counts as received between the siblings.
    ///
    /// The flows of all higher levels are summed. Levels are indexed from the triangle outwards, so
    /// level i + 1 of a sibling is level i of the parent.
    fn join(parts: &[Sums; 3], balanced: bool) -> Result<Sums, ClaimError> {
        let mut all = Sums { money: 0, oldest_us: u64::MAX, epochs: 0, flows: Default::default() };
        for part in parts {
            add(&mut all.money, part.money)?;
            add(&mut all.epochs, part.epochs)?;
            all.oldest_us = all.oldest_us.min(part.oldest_us);
            for (sum, flow) in
                all.flows.iter_mut().flatten().zip(part.flows.iter().skip(1).flatten())
            {
                add(&mut sum.sent, flow.sent)?;
                add(&mut sum.received, flow.received)?;
            }
        }
        // `ab` is what part a has exchanged with part b.
        let [[ab, ac], [ba, bc], [ca, cb]] = parts.each_ref().map(|part| part.flows[0]);
        for (sender, receiver) in [(ab, ba), (ba, ab), (ac, ca), (ca, ac), (bc, cb), (cb, bc)] {
            let received = if balanced { receiver.received } else { 0 };
            add(&mut all.money, sender.sent.checked_sub(received).ok_or(ClaimError::Early)?)?;
        }
        Ok(all)
    }
}

fn add(sum: &mut u128, value: u128) -> Result<(), ClaimError> {
    *sum = sum.checked_add(value).ok_or(ClaimError::Overflow)?;
    Ok(())
}

fn resized<const LEVELS: usize>(flows: &[[Flow; 2]]) -> Flows<LEVELS> {
    std::array::from_fn(|level| flows.get(level).copied().unwrap_or_default())
}

#[cfg(test)]
mod tests;
