//! What replicas say of one triangle in one round.

use super::{SignedSummary, Summary};
use crate::planted::{Bug, planted};
use smt_types::message::NodeId;
use smt_types::{Bounded, Digest};

/// Different summaries that one replica may sign for a triangle and round: it folds again if it hears more.
pub const SAID_MAX: usize = 2;

/// Replicas that have to say the same: one may lie.
fn needed() -> usize {
    if planted(Bug::BelieveOneReplica) { 1 } else { 2 }
}

/// Signed summaries of one triangle and round.
#[derive(Clone, Debug, Default)]
pub struct Claims(Vec<(Digest, SignedSummary)>);

impl Claims {
    /// Whether a replica can say this: it has not said so before, nor too much else.
    #[must_use]
    pub fn may_say(&self, by: &NodeId, summary: &Summary) -> bool {
        let digest = summary.digest();
        let mut before = self.0.iter().filter(|(_, known)| known.by == *by);
        before.clone().count() < SAID_MAX && before.all(|(known, _)| *known != digest)
    }

    /// Takes what a replica says. False if it may not say it.
    pub fn take(&mut self, signed: SignedSummary) -> bool {
        let is_new = self.may_say(&signed.by, &signed.summary);
        if is_new {
            self.0.push((signed.summary.digest(), signed));
        }
        is_new
    }

    /// Those who say the same, if they are two at least and more than say any other.
    #[must_use]
    pub fn settled(&self) -> Option<Settled> {
        let mut counts: Vec<(usize, &Digest)> = Vec::new();
        for (digest, _) in &self.0 {
            match counts.iter_mut().find(|(_, known)| *known == digest) {
                Some((count, _)) => *count = count.saturating_add(1),
                None => counts.push((1, digest)),
            }
        }
        counts.sort_unstable_by(|a, b| b.cmp(a));
        let (most, digest) = *counts.first()?;
        if most < needed() || counts.get(1).is_some_and(|(next, _)| *next == most) {
            return None;
        }
        let same = self.0.iter().filter(|(known, _)| known == digest).map(|(_, signed)| signed.clone());
        Some(Bounded::truncated(same.collect()))
    }
}

/// Replicas that say the same of a triangle, as one answer shows them. Two are enough, unless others say something else.
pub type Settled = Bounded<SignedSummary, 8>;

/// The summary they agree on. Who holds less for open has heard more. But one alone may lie about that, so the second of them counts.
#[must_use]
pub fn summary_of(settled: &Settled) -> Option<&Summary> {
    let mut summaries: Vec<&Summary> = settled.iter().map(|signed| &signed.summary).collect();
    summaries.sort_unstable_by_key(|summary| summary.open);
    summaries.get(needed().saturating_sub(1)).copied()
}
