//! One shard's part of a statement.

use crate::StatementError;
use crate::wide::Wide;
use smt_types::clock::SierpinskiClock;
use smt_types::header::HeaderSignature;
use smt_types::signer::Checker;
use smt_types::{Committee, DenseTime, Epoch, Lamport, NetworkId, ReplicaIndex, ShardAddress, SnapshotHeader};
use std::collections::BTreeSet;

/// One shard's header in two cuts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// In the cut before.
    pub old: SnapshotHeader,
    /// In this cut.
    pub new: SnapshotHeader,
    /// The committee that the new header names.
    pub committee: Committee,
    /// Its signatures under the new header; `None` if that is carried over.
    pub signatures: Option<Vec<HeaderSignature>>,
}

impl Step {
    /// Epoch 0, not signed, every counter and clock 0, and nothing before it.
    pub(crate) fn is_genesis(&self) -> bool {
        let SnapshotHeader { epoch, lamport, dense, levels, shard, .. } = &self.new;
        let clocks = (*epoch, *lamport, *dense) == (Epoch(0), Lamport(0), DenseTime::ZERO);
        clocks && *levels == SierpinskiClock::new(shard.level()) && self.signatures.is_none() && self.old == self.new
    }

    pub(crate) fn check(
        &self,
        network: NetworkId,
        shard: ShardAddress,
        checker: &dyn Checker,
    ) -> Result<(), StatementError> {
        let is_here = |header: &SnapshotHeader| {
            (header.network, header.shard) == (network, shard)
                && header.levels.levels.len() == usize::from(shard.level())
        };
        if !is_here(&self.old) || !is_here(&self.new) || self.new.committee != self.committee.element() {
            return Err(StatementError::Foreign(shard));
        }
        match &self.signatures {
            None if self.new != self.old => return Err(StatementError::Epoch(shard)),
            Some(_) if self.new.epoch <= self.old.epoch => return Err(StatementError::Epoch(shard)),
            Some(_) if self.new.committee != self.old.next => return Err(StatementError::Committee(shard)),
            Some(signatures) if !self.has_quorum(signatures, checker) => return Err(StatementError::Quorum(shard)),
            _ => {}
        }
        let (old, new) = (&self.old, &self.new);
        if new.lamport < old.lamport || new.dense < old.dense || !old.levels.le(&new.levels) {
            return Err(StatementError::Lower(shard));
        }
        // New supply + sent since = old supply + received since; with what was before on the other side.
        let [mut gone, mut come] = [Wide::of(new.supply.0), Wide::of(old.supply.0)];
        for (old, new) in old.levels.levels.iter().flatten().zip(new.levels.levels.iter().flatten()) {
            gone = gone.plus(new.sent).plus(old.received);
            come = come.plus(new.received).plus(old.sent);
        }
        if gone == come { Ok(()) } else { Err(StatementError::Supply(shard)) }
    }

    fn has_quorum(&self, signatures: &[HeaderSignature], checker: &dyn Checker) -> bool {
        let (committee, message) = (&self.committee, self.new.poseidon());
        let signers: BTreeSet<ReplicaIndex> = signatures.iter().map(|signature| signature.replica).collect();
        let is_valid = |signature: &HeaderSignature| {
            let keys = committee.keys(signature.replica);
            keys.is_some_and(|keys| checker.check_jub(&keys.jub, &message, &signature.jub))
        };
        signatures.len() == committee.quorum() && signers.len() == signatures.len() && signatures.iter().all(is_valid)
    }
}
