//! Why a `Step` or a `Join` cannot be proven.

use crate::inputs::InputError;
use smt_types::ShardAddress;
use smt_types::claim::ClaimError;

/// Why a statement is false.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StatementError {
    /// The circuit is for triangles of another size.
    #[error("this circuit does not prove triangle {0}")]
    Triangle(ShardAddress),
    /// The parts of a `Join` do not make a triangle.
    #[error("the proofs are not those of three sibling triangles, in order")]
    Siblings,
    /// A proof that the circuit would verify is invalid.
    #[error("the proof of triangle {0} does not verify")]
    Proof(ShardAddress),
    /// A `Step` does not start where its predecessor has ended.
    #[error("the previous proof is not about the old headers")]
    Previous,
    /// An update has no place in the `Step`.
    #[error("shard {0} is not in the triangle, or has two new headers")]
    Update(ShardAddress),
    /// A header of another network, or with the keys of another committee than it names.
    #[error("the new header of shard {0} names another network or committee")]
    Foreign(ShardAddress),
    /// A closing header was skipped, or the committee was never appointed.
    #[error(
        "the new header of shard {0} is not by the committee that the old one names as the next"
    )]
    Committee(ShardAddress),
    /// The epoch has not risen.
    #[error("the new header of shard {0} is not later than the old one")]
    Epoch(ShardAddress),
    /// Not q signatures of different replicas.
    #[error("the new header of shard {0} lacks the signatures of a quorum")]
    Quorum(ShardAddress),
    /// The sums.
    #[error(transparent)]
    Claim(#[from] ClaimError),
    /// A value that no input can hold.
    #[error(transparent)]
    Input(#[from] InputError),
}
