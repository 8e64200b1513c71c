//! Converts a triangle's proof to and from the JSON form in which provers and nodes exchange it.
//!
//! The proof's claim is not sent. The receiver computes the claim from a `Step`'s headers or from a
//! `Join`'s three parts, so the claim always matches that data.

use crate::round_proof::{Below, RoundProof};
use smt_api::schema;
use smt_api::wire::{Decimal, HexBytes};
use smt_types::claim::{Claim, ClaimError, PROOF_BYTES, Tiling, TriangleProof};
use smt_types::crypto::Field;
use smt_types::{Canonical, ShardAddress, SnapshotHeader};
use std::sync::Arc;

/// The size limit for one encoded header or joined proof, in bytes.
const ITEM_BYTES_MAX: usize = 2048;

/// The reason why a proof in JSON cannot be decoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Malformed {
    /// The proof has a wrong length.
    #[error("proof has {0} bytes instead of {PROOF_BYTES}")]
    Length(usize),
    /// A header or a part cannot be decoded.
    #[error("{0} has an item that cannot be read: {1}")]
    Item(&'static str, String),
    /// A `Step` does not come with exactly its shards' headers, or comes with parts.
    #[error(
        "the proof of triangle {0} needs one header for each of its shards, in order, and no parts"
    )]
    Headers(ShardAddress),
    /// A `Join` does not come with exactly its three parts, or comes with headers.
    #[error(
        "the proof of triangle {0} needs the proofs of its three parts, in order, and no headers"
    )]
    Parts(ShardAddress),
    /// The proof belongs to another network or another triangle.
    #[error("the proof does not start from the genesis of its triangle")]
    Origin,
    /// The headers or parts do not add up to a claim.
    #[error(transparent)]
    Claim(#[from] ClaimError),
}

impl RoundProof {
    /// Decodes a proof of `triangle` and computes its claim, but does not verify the proof.
    ///
    /// `origin` is the triangle's root at genesis, and is required for a `Step`. A `Join` derives
    /// its origin from its parts, and the result must equal `origin` if that is given.
    ///
    /// # Errors
    /// [`Malformed`].
    pub fn from_wire(
        wire: &schema::TriangleProof,
        tiling: Tiling,
        triangle: ShardAddress,
        origin: Option<Field>,
    ) -> Result<RoundProof, Malformed> {
        let proof = wire
            .proof
            .0
            .as_slice()
            .try_into()
            .map_err(|_| Malformed::Length(wire.proof.0.len()))?;
        let (claim, below) = if tiling.is_step(triangle) {
            let headers: Vec<SnapshotHeader> = decode("headers", &wire.headers)?;
            if !wire.parts.is_empty()
                || !tiling.shards(triangle).eq(headers.iter().map(|header| header.shard))
            {
                return Err(Malformed::Headers(triangle));
            }
            (
                // `true` makes the claim balanced, because workers submit only balanced proofs.
                Claim::of_headers(tiling, origin.ok_or(Malformed::Origin)?, &headers, true)?,
                Below::Headers(headers.into()),
            )
        } else {
            let parts: [TriangleProof; 3] =
                decode("parts", &wire.parts)?.try_into().map_err(|_| Malformed::Parts(triangle))?;
            let are_children =
                (0..3).zip(&parts).all(|(trit, part)| triangle.child(trit) == Some(part.triangle));
            if !wire.headers.is_empty() || !are_children {
                return Err(Malformed::Parts(triangle));
            }
            (Claim::join(parts.each_ref().map(|part| &part.claim))?, Below::Parts(Arc::new(parts)))
        };
        if origin.is_some_and(|origin| origin != claim.origin) {
            return Err(Malformed::Origin);
        }
        Ok(RoundProof {
            round: wire.round.0,
            proof: TriangleProof { triangle, claim, proof },
            below,
        })
    }

    /// Converts the proof to the form in which it is sent and stored.
    #[must_use]
    pub fn to_wire(&self) -> schema::TriangleProof {
        schema::TriangleProof {
            triangle: self.triangle().into(),
            round: Decimal(self.round),
            proof: HexBytes(self.proof.proof.to_vec()),
            headers: self.headers().iter().map(|header| HexBytes(header.to_bytes())).collect(),
            parts: self.parts().iter().map(|part| HexBytes(part.to_bytes())).collect(),
        }
    }
}

fn decode<T: Canonical>(field: &'static str, items: &[HexBytes]) -> Result<Vec<T>, Malformed> {
    let items = items.iter().map(|item| T::from_bytes(&item.0, ITEM_BYTES_MAX));
    items.collect::<Result<_, _>>().map_err(|error| Malformed::Item(field, error.to_string()))
}
