//! A triangle's proof, with the data that is sent along with it between nodes and
//! [workers](crate::Worker).

use smt_types::claim::{Claim, TriangleProof};
use smt_types::crypto::Field;
use smt_types::{ShardAddress, SnapshotHeader};
use std::sync::Arc;

/// The proof of a triangle in one [proof round](crate::Rounds). A triangle that does not change
/// keeps the same proof for many rounds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoundProof {
    /// The proof round. The proof does not commit to it, so anybody can relabel a proof.
    pub round: u64,
    /// The proof and its claim, which can be recomputed from `below`.
    pub proof: TriangleProof,
    /// The headers or the three proofs from which the proof was made.
    pub below: Below,
}

/// The data from which a proof was made. Nodes need this data to build Merkle paths, and workers
/// need it to make the next proof.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Below {
    /// The new headers that a `Step` has proven, in shard order.
    Headers(Arc<[SnapshotHeader]>),
    /// The proofs that a `Join` has verified.
    Parts(Arc<[TriangleProof; 3]>),
}

impl RoundProof {
    /// Returns the proven triangle.
    #[must_use]
    pub fn triangle(&self) -> ShardAddress {
        self.proof.triangle
    }

    /// Returns the Merkle root over the proven headers, which identifies the claim.
    #[must_use]
    pub fn root(&self) -> Field {
        self.proof.claim.root
    }

    /// Returns the headers of a `Step`, or an empty slice for a `Join`.
    #[must_use]
    pub fn headers(&self) -> &[SnapshotHeader] {
        if let Below::Headers(headers) = &self.below { headers } else { &[] }
    }

    /// Returns the three joined proofs of a `Join`, or an empty slice for a `Step`.
    #[must_use]
    pub fn parts(&self) -> &[TriangleProof] {
        if let Below::Parts(parts) = &self.below { parts.as_slice() } else { &[] }
    }

    /// Returns a copy of this proof, labelled with another round.
    #[must_use]
    pub fn in_round(&self, round: u64) -> RoundProof {
        RoundProof { round, ..self.clone() }
    }

    /// Returns whether this is a `Join` and one of its three parts has `claim`.
    #[must_use]
    pub fn has_part(&self, claim: &Claim) -> bool {
        self.parts().iter().any(|part| part.claim == *claim)
    }

    /// Returns whether this proof should replace `old`, a proof of the same triangle.
    ///
    /// In general, the sum of the shards' epochs must grow, and no header or part can be older than
    /// in `old`. Nodes refuse headers from after the proof's round, so each round has a fixed set
    /// of newest headers. The proof with those headers replaces every other proof.
    ///
    /// If a single `Step` covers the whole network, nodes accept headers of any time. An attacker
    /// could then keep proving a very new header of one shard with old headers of the rest. Under
    /// the general rule, every honest proof would be refused for being older in that one shard.
    /// Such proofs are therefore compared by the time of their oldest header, then of their second
    /// oldest, and so on.
    pub(crate) fn is_newer_than(&self, old: &RoundProof) -> bool {
        let mut headers = self.headers().iter().zip(old.headers());
        if self.triangle() == ShardAddress::ROOT && self.parts().is_empty() {
            // A shard whose epoch is the same in both proofs must also have the same header.
            return self.recency() > old.recency()
                && headers.all(|(new, old)| new.epoch != old.epoch || new == old);
        }
        self.proof.claim.epochs > old.proof.claim.epochs
            && headers.all(|(new, old)| new.epoch > old.epoch || new == old)
            && self
                .parts()
                .iter()
                .zip(old.parts())
                .all(|(new, old)| new.claim.epochs >= old.claim.epochs)
    }

    /// Returns the key for comparing `Step`s that cover the whole network: the times of the
    /// headers, oldest first, and the sum of their epochs. The newer proof has the greater key.
    fn recency(&self) -> (Vec<u64>, u128) {
        let mut times: Vec<u64> =
            self.headers().iter().map(|header| header.dense.time_us).collect();
        times.sort_unstable();
        (times, self.proof.claim.epochs)
    }
}
