//! The headers of one `Step`'s triangle in a proof round.

use crate::job::{Circuit, Job};
use crate::round_proof::RoundProof;
use crate::source::{Source, WorkError};
use smt_types::claim::{Claim, ClaimError, Tiling};
use smt_types::crypto::Field;
use smt_types::header::CertifiedHeader;
use smt_types::hierarchy::root_over;
use smt_types::proof::StateParts;
use smt_types::{Committee, Digest, ShardAddress, SnapshotHeader};
use smt_zk::{Step, Update};
use std::time::Duration;

/// A triangle's part of a cut.
#[derive(Debug)]
pub(crate) struct Cut {
    triangle: ShardAddress,
    round: u64,
    genesis: Vec<SnapshotHeader>,
    /// In shard order. A shard without one keeps its proven header.
    headers: Vec<Option<CertifiedHeader>>,
    /// The root of an earlier proof since which nothing has changed.
    unchanged: Option<Field>,
}

impl Cut {
    /// Fetches the headers, and compares them with those of `held`. A header that is `rest` later
    /// than the proven one counts as a change.
    pub(crate) fn fetch(
        source: &dyn Source,
        triangle: ShardAddress,
        round: u64,
        held: Option<&RoundProof>,
        rest: Duration,
    ) -> Result<Cut, WorkError> {
        let genesis = source.genesis(triangle)?;
        let shards: Vec<ShardAddress> = genesis.iter().map(|first| first.shard).collect();
        let pairs = genesis.iter().zip(source.cut(&shards, round)?);
        let headers =
            pairs.map(|(first, new)| new.filter(|new| conserves(first, &new.header))).collect();
        let mut cut = Cut { triangle, round, genesis, headers, unchanged: None };
        if let Some(held) = held
            && !cut.has_changed(source, held, rest)?
        {
            cut.unchanged = Some(held.root());
        }
        Ok(cut)
    }

    /// Whether a proof can stand for this cut. Of the proofs with older headers, only the one that
    /// was compared can. So a stranger who keeps replacing that proof makes the worker prove the
    /// cut itself, which nothing replaces.
    pub(crate) fn is_covered_by(&self, proof: &RoundProof) -> bool {
        proof.proof.claim.balanced
            && (self.unchanged == Some(proof.root())
                || self.after(proof.headers()).next().is_none())
    }

    /// The next `Step` from `previous`, or from genesis, towards this cut.
    ///
    /// Only a closing header names the next committee, so no `Step` can skip it. Such headers are
    /// proven first, without the sums.
    pub(crate) fn job(
        &self,
        source: &dyn Source,
        tiling: Tiling,
        previous: Option<&RoundProof>,
    ) -> Result<Job, WorkError> {
        let old = previous.map_or(self.genesis.as_slice(), RoundProof::headers);
        let (mut closings, mut newest) = (Vec::new(), Vec::new());
        for (old, new) in self.after(old) {
            let succession = source.succession(old.shard)?;
            let hand_over = old.epoch.next().and_then(|next| succession.hand_over_after(next));
            match hand_over.filter(|closing| closing.header.epoch < new.header.epoch) {
                Some(closing) => closings.push(Update {
                    header: closing.header.clone(),
                    signatures: closing.signatures.to_vec(),
                    committee: Committee::clone(succession.at(closing.header.epoch)),
                }),
                None => newest.push(Update::new(new, succession.at(new.header.epoch))),
            }
        }
        let (triangle, balanced) = (self.triangle, closings.is_empty());
        let previous = previous.map(|previous| previous.proof.clone());
        let step = Step {
            triangle,
            previous,
            old: old.to_vec(),
            updates: if balanced { newest } else { closings },
            balanced,
        };
        let claim = root_over(&self.genesis)
            .ok_or(ClaimError::Shards)
            .and_then(|origin| Claim::of_headers(tiling, origin, &step.headers(), balanced))
            .map_err(|error| WorkError::Sums(triangle, error))?;
        Ok(Job { round: self.round, triangle, claim, circuit: Circuit::Step(Box::new(step)) })
    }

    /// The old headers of which this cut has later ones, with those.
    fn after<'a>(
        &'a self,
        old: &'a [SnapshotHeader],
    ) -> impl Iterator<Item = (&'a SnapshotHeader, &'a CertifiedHeader)> {
        let pairs =
            old.iter().zip(&self.headers).filter_map(|(old, new)| Some((old, new.as_ref()?)));
        pairs.filter(|(old, new)| new.header.epoch > old.epoch)
    }

    fn has_changed(
        &self,
        source: &dyn Source,
        held: &RoundProof,
        rest: Duration,
    ) -> Result<bool, WorkError> {
        for (old, CertifiedHeader { header: new, .. }) in self.after(held.headers()) {
            let is_due =
                Duration::from_micros(new.dense.time_us.saturating_sub(old.dense.time_us)) >= rest;
            if is_due || (old.committee, old.rules) != (new.next, new.rules) {
                return Ok(true);
            }
            // Replicas that have forgotten the proven state cannot serve paths into it, so they
            // need a new proof too.
            let before = content(source, old)?;
            if before.is_none() || before != content(source, new)? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// A header's state without its history, which also grows in empty epochs.
fn content(source: &dyn Source, header: &SnapshotHeader) -> Result<Option<StateParts>, WorkError> {
    let parts =
        source.parts(header.shard, header.epoch)?.filter(|parts| parts.digest() == header.state);
    Ok(parts.map(|parts| StateParts { history: Digest::ZERO, ..parts }))
}

/// Whether a shard has the money of its genesis, plus what it has received, less what it has sent.
/// No node accepts a proof otherwise.
fn conserves(genesis: &SnapshotHeader, header: &SnapshotHeader) -> bool {
    let flows = || header.levels.levels.iter().flatten();
    let accounted =
        flows().try_fold(u128::from(header.supply.0), |sum, flow| sum.checked_add(flow.sent));
    let acquired =
        flows().try_fold(u128::from(genesis.supply.0), |sum, flow| sum.checked_add(flow.received));
    accounted.is_some() && accounted == acquired
}
