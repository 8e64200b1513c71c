//! Collects the summaries that replicas have signed for one triangle and round, until enough of
//! them agree.

use crate::summary::{SignedSummary, Summary};
use smt_consensus::planted::{Bug, planted};
use smt_types::message::NodeId;
use smt_types::{Bounded, Digest};

/// Different summaries that one replica may sign for a triangle and round: it folds again if more
/// parts arrive.
pub const CLAIMS_MAX: usize = 2;

/// Agreeing claims that are passed on at most.
const SETTLED_MAX: usize = 8;

/// Replicas that have to agree, because one may lie.
pub(crate) fn needed() -> usize {
    if planted(Bug::BelieveOneReplica) { 1 } else { 2 }
}

/// Signed summaries of one triangle and round.
#[derive(Clone, Debug, Default)]
pub struct Claims {
    all: Vec<(Digest, SignedSummary)>,
    /// Counted when a claim comes, because it is read far more often.
    agreed: Option<Digest>,
}

impl Claims {
    /// Whether this claim is new, and its signer is below [`CLAIMS_MAX`].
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

    /// The summary that they agree on.
    pub(crate) fn summary(&self) -> Option<&Summary> {
        believed(self.agreeing())
    }

    /// Whether the last claim contradicts them. Honest replicas speak until they lead, so some of
    /// their claims may have been lost.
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

/// The summary they agree on. A lower `open` means that its signer has received more. One signer
/// may lie, so the second lowest counts.
#[must_use]
pub fn summary_of(settled: &Settled) -> Option<&Summary> {
    believed(settled.iter())
}

fn believed<'a>(agreeing: impl Iterator<Item = &'a SignedSummary>) -> Option<&'a Summary> {
    let mut summaries: Vec<&Summary> = agreeing.map(|signed| &signed.summary).collect();
    summaries.sort_unstable_by_key(|summary| summary.open);
    summaries.get(needed().saturating_sub(1)).copied()
}
