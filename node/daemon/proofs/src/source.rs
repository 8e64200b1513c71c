//! The interface through which a [`Worker`](crate::Worker) reads headers and proofs from the
//! network.

use crate::round_proof::RoundProof;
use smt_types::claim::ClaimError;
use smt_types::header::CertifiedHeader;
use smt_types::proof::StateParts;
use smt_types::{Epoch, ShardAddress, SnapshotHeader, Succession};

/// The reason why a worker cannot make progress at the moment.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum WorkError {
    /// The node does not answer, or its answer is invalid.
    #[error("{0}")]
    Node(String),
    /// No replica of a whole triangle answers.
    #[error("no replica of triangle {0} answers")]
    Silent(ShardAddress),
    /// Nodes hold proofs only for rounds after the worker's round.
    #[error("other workers have gone on to a later round")]
    Overtaken,
    /// The sums of money in the triangle's headers or proofs are inconsistent. Usually an
    /// unreachable shard has sent money, and the worker has the receiver's header but cannot get
    /// the sender's.
    #[error("triangle {0} cannot be proven in this round: {1}")]
    Sums(ShardAddress, ClaimError),
}

/// A worker's view of the network. The worker need not trust it, because false headers lead to a
/// false statement, which cannot be proven.
#[allow(clippy::missing_errors_doc, reason = "each method fails if the node does not answer")]
pub trait Source {
    /// Returns the newest proof round whose cut is complete.
    fn round(&self) -> Result<u64, WorkError>;

    /// Requests the triangle's proof from one of its nodes. The node returns its latest proof up to
    /// `round` or, if it has none, its earliest later proof (see [`crate::Held::get`]). Fails with
    /// [`WorkError::Silent`] if no node of the triangle answers.
    fn proof(&self, triangle: ShardAddress, round: u64) -> Result<Option<RoundProof>, WorkError>;

    /// Returns the genesis headers of the shards in a `Step`'s triangle.
    fn genesis(&self, triangle: ShardAddress) -> Result<Vec<SnapshotHeader>, WorkError>;

    /// Returns a shard's header in the cut of `round`, or `None` if the shard does not answer and
    /// no other node has the header.
    fn header(&self, shard: ShardAddress, round: u64)
    -> Result<Option<CertifiedHeader>, WorkError>;

    /// Returns the headers of several shards in the cut of `round`, in the order of `shards`.
    fn cut(
        &self,
        shards: &[ShardAddress],
        round: u64,
    ) -> Result<Vec<Option<CertifiedHeader>>, WorkError> {
        shards.iter().map(|shard| self.header(*shard, round)).collect()
    }

    /// Returns the components of a shard's state root in `epoch`, or `None` if its replicas no
    /// longer store them.
    fn parts(&self, shard: ShardAddress, epoch: Epoch) -> Result<Option<StateParts>, WorkError>;

    /// Returns a shard's committees and the hand-overs between them.
    fn succession(&self, shard: ShardAddress) -> Result<Succession, WorkError>;
}
