//! What a worker reads from the network.

use crate::round_proof::RoundProof;
use smt_types::claim::ClaimError;
use smt_types::header::CertifiedHeader;
use smt_types::proof::StateParts;
use smt_types::{Epoch, ShardAddress, SnapshotHeader, Succession};

/// Why a worker cannot go on right now.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum WorkError {
    /// The node does not answer, or its answer is invalid.
    #[error("{0}")]
    Node(String),
    /// A whole triangle is down.
    #[error("no replica of triangle {0} answers")]
    Silent(ShardAddress),
    /// Nodes have only proofs of later rounds.
    #[error("other workers have gone on to a later round")]
    Overtaken,
    /// Usually a silent shard has sent money, and the header that says so is unknown.
    #[error("triangle {0} cannot be proven in this round: {1}")]
    Sums(ShardAddress, ClaimError),
}

/// A network as a worker sees it. It need not be trusted: false headers make a false statement,
/// which has no proof.
#[allow(clippy::missing_errors_doc, reason = "each method fails if the node does not answer")]
pub trait Source {
    /// The newest proof round whose cut is complete.
    fn round(&self) -> Result<u64, WorkError>;

    /// What [`crate::Held::get`] returns at a node of the triangle. [`WorkError::Silent`] if none
    /// of them answers.
    fn proof(&self, triangle: ShardAddress, round: u64) -> Result<Option<RoundProof>, WorkError>;

    /// The headers of a `Step`'s triangle at genesis.
    fn genesis(&self, triangle: ShardAddress) -> Result<Vec<SnapshotHeader>, WorkError>;

    /// A shard's header in the cut of a round; `None` if the shard is silent and nobody has it.
    fn header(&self, shard: ShardAddress, round: u64)
    -> Result<Option<CertifiedHeader>, WorkError>;

    /// The same for several shards, in order.
    fn cut(
        &self,
        shards: &[ShardAddress],
        round: u64,
    ) -> Result<Vec<Option<CertifiedHeader>>, WorkError> {
        shards.iter().map(|shard| self.header(*shard, round)).collect()
    }

    /// What a shard's state was made of in an epoch; `None` if its replicas do not remember.
    fn parts(&self, shard: ShardAddress, epoch: Epoch) -> Result<Option<StateParts>, WorkError>;

    /// A shard's committees.
    fn succession(&self, shard: ShardAddress) -> Result<Succession, WorkError>;
}
