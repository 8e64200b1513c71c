//! Collects the summaries that replicas have signed for one triangle and round, until enough of
//! them agree.
//!
//! A *claim* is a summary signed by one replica. A summary is *settled* if at least two replicas
//! have signed it and no other summary has as many claims.

use crate::summary::{SignedSummary, Summary};
use smt_consensus::planted::{Bug, planted};
use smt_types::message::NodeId;
use smt_types::{Bounded, Digest};

/// The number of different summaries that one replica may sign for a triangle and round. A replica
/// signs a second summary if newer data from the triangle's shards arrives after it has signed the
/// first.
pub const CLAIMS_MAX: usize = 2;

/// The largest number of agreeing claims that are passed on to another replica.
const SETTLED_MAX: usize = 8;

/// Returns the number of replicas that must agree on a summary. One is not enough, because it may
/// be Byzantine.
pub(crate) fn needed() -> usize {
    if planted(Bug::BelieveOneReplica) { 1 } else { 2 }
}

/// Signed summaries of one triangle and round.
#[derive(Clone, Debug, Default)]
pub struct Claims {
    all: Vec<(Digest, SignedSummary)>,
    /// The digest of the settled summary, if any. It is recomputed when a claim arrives, because it
    /// is read far more often than it changes.
    agreed: Option<Digest>,
}

impl Claims {
    /// Returns whether this claim is new and its signer has made fewer than [`CLAIMS_MAX`] claims.
    #[must_use]
    pub fn accepts(&self, by: &NodeId, summary: &Summary) -> bool {
        let digest = summary.digest();
        let mut before = self.all.iter().filter(|(_, known)| known.by == *by);
        before.clone().count() < CLAIMS_MAX && before.all(|(known, _)| *known != digest)
    }

    /// Adds a claim. Returns whether it was accepted.
    pub fn take(&mut self, signed: SignedSummary) -> bool {
        let is_new = self.accepts(&signed.by, &signed.summary);
        if is_new {
            self.all.push((signed.summary.digest(), signed));
            self.agreed = self.count();
        }
        is_new
    }

    /// The claims that agree, if there are at least two and no other summary has as many.
    #[must_use]
    pub fn settled(&self) -> Option<Settled> {
        self.agreed.map(|_| Bounded::truncated(self.agreeing().cloned().collect()))
    }

    /// Returns the settled summary, if there is one.
    pub(crate) fn summary(&self) -> Option<&Summary> {
        believed(self.agreeing())
    }

    /// Returns whether the most recent claim contradicts the settled summary.
    ///
    /// Honest replicas keep publishing claims until their own summary is the settled one. So if the
    /// last claim to arrive disagrees with what we consider settled, we may have missed other
    /// claims that agree with it.
    pub(crate) fn is_disputed(&self) -> bool {
        self.all.last().is_some_and(|(digest, _)| Some(*digest) != self.agreed)
    }

    fn agreeing(&self) -> impl Iterator<Item = &SignedSummary> {
        self.all
            .iter()
            .filter(|(digest, _)| Some(*digest) == self.agreed)
            .map(|(_, signed)| signed)
            .take(SETTLED_MAX)
    }

    /// Counts the claims for each summary, and returns the digest of the settled summary, if any.
    fn count(&self) -> Option<Digest> {
        let mut counts: Vec<(usize, &Digest)> = Vec::new();
        for (digest, _) in &self.all {
            match counts.iter_mut().find(|(_, known)| *known == digest) {
                Some((count, _)) => *count = count.saturating_add(1),
                None => counts.push((1, digest)),
            }
        }
        counts.sort_unstable_by(|a, b| b.cmp(a));
        let (most, digest) = *counts.first()?;
        (most >= needed() && counts.get(1).is_none_or(|(next, _)| *next < most)).then_some(*digest)
    }
}

/// Agreeing claims about a triangle, as one response carries them. Two are enough, unless other
/// claims contradict them.
pub type Settled = Bounded<SignedSummary, SETTLED_MAX>;

/// Returns the summary that the claims agree on.
///
/// Agreeing claims may still differ in `open`, the number of shards or triangles for which the
/// signer may lack the newest data. A lower value is better, but the lowest one could be the lie of
/// a Byzantine signer. So the summary with the second lowest value is chosen.
#[must_use]
pub fn summary_of(settled: &Settled) -> Option<&Summary> {
    believed(settled.iter())
}

/// Returns the summary with the second lowest `open` among agreeing claims. See `summary_of`.
fn believed<'a>(agreeing: impl Iterator<Item = &'a SignedSummary>) -> Option<&'a Summary> {
    let mut summaries: Vec<&Summary> = agreeing.map(|signed| &signed.summary).collect();
    summaries.sort_unstable_by_key(|summary| summary.open);
    summaries.get(needed().saturating_sub(1)).copied()
}
