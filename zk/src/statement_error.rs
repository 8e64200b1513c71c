//! The errors of checking a [`Step`](crate::Step) or a [`Join`](crate::Join) before it is proven.

use crate::inputs::InputError;
use smt_types::ShardAddress;
use smt_types::claim::ClaimError;

/// Why a statement is false.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StatementError {
    /// The triangle has a size that this circuit does not prove.
    #[error("this circuit does not prove triangle {0}")]
    Triangle(ShardAddress),
    /// The parts of a `Join` do not make a triangle.
    #[error("the proofs are not those of three sibling triangles, in order")]
    Siblings,
    /// A proof that the circuit would verify is invalid.
    #[error("the proof of triangle {0} does not verify")]
    Proof(ShardAddress),
    /// A `Step` does not start from the headers in which the previous proof ends.
    #[error("the previous proof is not about the old headers")]
    Previous,
    /// An update is for a shard outside the triangle, or for a shard that already has an update.
    #[error("shard {0} is not in the triangle, or has two new headers")]
    Update(ShardAddress),
    /// The new header belongs to another network, or comes with a committee other than the one that
    /// it names.
    #[error("the new header of shard {0} names another network or committee")]
    Foreign(ShardAddress),
    /// The new header's committee is not the successor that the old header names. Either the header
    /// that hands over to this committee was skipped, or the committee was never appointed.
    #[error(
        "the new header of shard {0} is not by the committee that the old one names as the next"
    )]
    Committee(ShardAddress),
    /// The new header's epoch is not greater than the old header's.
    #[error("the new header of shard {0} is not later than the old one")]
    Epoch(ShardAddress),
    /// The new header does not have exactly a quorum of valid signatures from distinct replicas.
    #[error("the new header of shard {0} lacks the signatures of a quorum")]
    Quorum(ShardAddress),
    /// The headers or claims do not add up to a valid claim.
    #[error(transparent)]
    Claim(#[from] ClaimError),
    /// A value cannot be converted to a circuit input.
    #[error(transparent)]
    Input(#[from] InputError),
}
