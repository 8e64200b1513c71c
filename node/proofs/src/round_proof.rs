//! A triangle's proof as it travels between workers and nodes.

use smt_types::claim::{Claim, TriangleProof};
use smt_types::crypto::Field;
use smt_types::{ShardAddress, SnapshotHeader};
use std::sync::Arc;

/// The proof that stands for a triangle in a proof round. A triangle that does not change has the
/// same proof in many rounds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoundProof {
    /// The round. The proof does not bind it.
    pub round: u64,
    /// The proof. Its claim follows from `below`.
    pub proof: TriangleProof,
    /// What it was made from.
    pub below: Below,
}

/// The level below a proof. Nodes build paths from it, and workers the next proof.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Below {
    /// The headers that a `Step` ends in, in shard order.
    Headers(Arc<[SnapshotHeader]>),
    /// The proofs that a `Join` has verified.
    Parts(Arc<[TriangleProof; 3]>),
}

impl RoundProof {
    /// Its triangle.
    #[must_use]
    pub fn triangle(&self) -> ShardAddress {
        self.proof.triangle
    }

    /// The root over the proven headers. It names the claim.
    #[must_use]
    pub fn root(&self) -> Field {
        self.proof.claim.root
    }

    /// The headers of a `Step`; none of a `Join`.
    #[must_use]
    pub fn headers(&self) -> &[SnapshotHeader] {
        if let Below::Headers(headers) = &self.below { headers } else { &[] }
    }

    /// The parts of a `Join`; none of a `Step`.
    #[must_use]
    pub fn parts(&self) -> &[TriangleProof] {
        if let Below::Parts(parts) = &self.below { parts.as_slice() } else { &[] }
    }

    /// The same proof for another round.
    #[must_use]
    pub fn in_round(&self, round: u64) -> RoundProof {
        RoundProof { round, ..self.clone() }
    }

    /// Whether one of its parts has this claim.
    #[must_use]
    pub fn has_part(&self, claim: &Claim) -> bool {
        self.parts().iter().any(|part| part.claim == *claim)
    }

    /// Whether it should replace `old`, a proof of the same triangle.
    ///
    /// Something must advance, and no header or part may go back. Below the root, the round limits
    /// the headers, so the proof of its whole cut replaces every other. A `Step` of the whole
    /// network has no such limit, and anybody could keep it ahead in one shard. There the oldest
    /// header decides, or else the second oldest, and so on.
    pub(crate) fn is_newer_than(&self, old: &RoundProof) -> bool {
        let mut headers = self.headers().iter().zip(old.headers());
        if self.triangle() == ShardAddress::ROOT && self.parts().is_empty() {
            return self.age() > old.age()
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

    /// The times of its headers, oldest first, and the sum of their epochs.
    fn age(&self) -> (Vec<u64>, u128) {
        let mut times: Vec<u64> =
            self.headers().iter().map(|header| header.dense.time_us).collect();
        times.sort_unstable();
        (times, self.proof.claim.epochs)
    }
}
