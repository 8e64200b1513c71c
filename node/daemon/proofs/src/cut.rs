//! Decides whether a triangle of shards needs a new [`Step`](Tiling) proof in a [proof
//! round](crate::Rounds), and plans that proof.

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

/// The headers that the shards of one `Step`'s triangle have in the global cut of a round.
#[derive(Debug)]
pub(crate) struct Cut {
    triangle: ShardAddress,
    round: u64,
    genesis: Vec<SnapshotHeader>,
    /// The shards' headers in this round, in shard order. A shard with `None` keeps its proven
    /// header.
    headers: Vec<Option<CertifiedHeader>>,
    /// The root of the nodes' proof, if `fetch` found that no shard has changed since that proof.
    unchanged: Option<Field>,
}

impl Cut {
    /// Fetches the triangle's headers for `round`, and checks whether any shard has changed since
    /// `held`, the proof that nodes hold. A shard also counts as changed if its header is at least
    /// `rest` later than the proven one.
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

    /// Returns whether `proof` is recent enough for this cut, so that no new `Step` is needed.
    ///
    /// The proof must be [balanced](smt_types::claim::Claim::balanced). It then qualifies if none
    /// of its headers is older than the cut's. A proof with older headers qualifies only if `fetch`
    /// has compared that very proof with the cut, and found that no shard has changed.
    ///
    /// The reason is that an attacker could keep replacing the nodes' proof with other valid proofs
    /// whose headers are older than the cut's. Those proofs do not qualify, so the worker proves
    /// the cut itself. Its proof has the round's newest headers, so no other proof of the round can
    /// replace it.
    pub(crate) fn is_covered_by(&self, proof: &RoundProof) -> bool {
        proof.proof.claim.balanced
            && (self.unchanged == Some(proof.root())
                || self.newer_than(proof.headers()).next().is_none())
    }

    /// Plans the next `Step` towards this cut. The `Step` starts from `previous`, or from genesis
    /// if `previous` is `None`.
    ///
    /// When a shard's committee changes, only the old committee's closing header names the next
    /// committee, so no `Step` can skip that header. If any shard has a closing header before its
    /// header in this cut, the job advances only to the closing headers and is not balanced. A
    /// further `Step` then continues from there.
    pub(crate) fn job(
        &self,
        source: &dyn Source,
        tiling: Tiling,
        previous: Option<&RoundProof>,
    ) -> Result<Job, WorkError> {
        let old = previous.map_or(self.genesis.as_slice(), RoundProof::headers);
        let (mut closings, mut newest) = (Vec::new(), Vec::new());
        for (old, new) in self.newer_than(old) {
            // Find the hand-over, if any, that has closed the committee which served in the epoch
            // after the proven header.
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

    fn newer_than<'a>(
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
        for (old, CertifiedHeader { header: new, .. }) in self.newer_than(held.headers()) {
            let is_due =
                Duration::from_micros(new.dense.time_us.saturating_sub(old.dense.time_us)) >= rest;
            // A header's `committee` has signed it, and its `next` is the committee that follows
            // it.
            if is_due || (old.committee, old.rules) != (new.next, new.rules) {
                return Ok(true);
            }
            // `None` means that the replicas no longer have the proven state, so they cannot serve
            // Merkle paths into it. Clients then need a newer proof, so such a shard counts as
            // changed too.
            let before = comparable_state(source, old)?;
            if before.is_none() || before != comparable_state(source, new)? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Fetches the parts of a header's state root, or `None` if the source has no matching ones. The
/// history's digest is set to zero, because it changes even in an epoch in which nothing happens.
fn comparable_state(
    source: &dyn Source,
    header: &SnapshotHeader,
) -> Result<Option<StateParts>, WorkError> {
    let parts =
        source.parts(header.shard, header.epoch)?.filter(|parts| parts.digest() == header.state);
    Ok(parts.map(|parts| StateParts { history: Digest::ZERO, ..parts }))
}

/// Returns whether a shard's supply equals its supply at genesis, plus what it has received, minus
/// what it has sent. Nodes refuse a proof over a header that breaks this equation.
fn conserves(genesis: &SnapshotHeader, header: &SnapshotHeader) -> bool {
    // At each level of the hierarchy, a header has the totals that the shard has sent to and
    // received from each of its two sibling shards or triangles.
    let flows = || header.levels.levels.iter().flatten();
    let accounted =
        flows().try_fold(u128::from(header.supply.0), |sum, flow| sum.checked_add(flow.sent));
    let acquired =
        flows().try_fold(u128::from(genesis.supply.0), |sum, flow| sum.checked_add(flow.received));
    accounted.is_some() && accounted == acquired
}
