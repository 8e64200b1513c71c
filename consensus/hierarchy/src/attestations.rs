//! Decides which summary of a triangle a replica trusts in a round.
//!
//! A replica does not see the headers of distant shards, so it relies on the summaries that their
//! replicas sign. These can differ, because a signer can be Byzantine or lack the newest headers.
//!
//! An *attestation* is a summary signed by one replica. A summary counts once replicas in two
//! different seats have signed it, because those in one seat normally belong to one operator. It is
//! *settled* if no other summary that counts has as many attestations.

use crate::summary::{SignedSummary, Summary};
use smt_consensus::planted::{Bug, planted};
use smt_types::message::NodeId;
use smt_types::{Bounded, Digest};
use std::collections::BTreeSet;

/// The number of different summaries that one replica may sign for a triangle and round. A replica
/// signs a second summary if newer data from the triangle's shards arrives after it has signed the
/// first.
pub const ATTESTATIONS_MAX: usize = 2;

const SETTLED_MAX: usize = 8;

/// Returns the number of seats that must agree on a summary. A single seat is not enough, because
/// it could be Byzantine.
pub(crate) fn signers_needed() -> usize {
    if planted(Bug::BelieveOneReplica) { 1 } else { 2 }
}

/// Signed summaries of one triangle and round.
#[derive(Clone, Debug, Default)]
pub struct Attestations {
    all: Vec<(Digest, SignedSummary)>,
    /// The digest of the settled summary, which is cached because it is read far more often than it
    /// changes.
    agreed: Option<Digest>,
}

impl Attestations {
    /// Returns whether this attestation is new and its signer has made fewer than
    /// [`ATTESTATIONS_MAX`] attestations.
    #[must_use]
    pub fn accepts(&self, by: &NodeId, summary: &Summary) -> bool {
        let digest = summary.digest();
        let mut before = self.all.iter().filter(|(_, known)| known.by == *by);
        before.clone().count() < ATTESTATIONS_MAX && before.all(|(known, _)| *known != digest)
    }

    /// Adds an attestation, and returns whether it is new. If the signer has attested the same
    /// summary before, the lower [`Summary::open`] is kept, so that all replicas end up with the
    /// same value.
    pub fn take(&mut self, signed: SignedSummary) -> bool {
        let is_new = self.accepts(&signed.by, &signed.summary);
        if is_new {
            self.all.push((signed.summary.digest(), signed));
            self.agreed = self.count();
        } else if let Some((_, known)) = self.all.iter_mut().find(|(_, known)| {
            known.by == signed.by && known.summary.is_same_state(&signed.summary)
        }) && signed.summary.open < known.summary.open
        {
            *known = signed;
        }
        is_new
    }

    /// Returns up to `SETTLED_MAX` attestations for the settled summary, or `None` if no summary is
    /// settled.
    #[must_use]
    pub fn settled(&self) -> Option<Settled> {
        self.agreed.map(|_| Bounded::truncated(self.agreeing().cloned().collect()))
    }

    pub(crate) fn summary(&self) -> Option<&Summary> {
        with_second_lowest_open(self.agreeing())
    }

    /// Returns whether the settled summary's `open` rests on the word of a single signer. That is
    /// so if there are just two attestations, with different values. A third attestation then
    /// decides.
    pub(crate) fn is_open_in_doubt(&self) -> bool {
        let mut opens = self.agreeing().map(|signed| signed.summary.open);
        matches!([opens.next(), opens.next(), opens.next()], [Some(a), Some(b), None] if a != b)
    }

    /// Returns whether the most recent attestation contradicts the settled summary, or its `open`
    /// is in doubt.
    ///
    /// An honest replica publishes an attestation only if it does not see its own summary as
    /// settled. So if the last attestation to arrive differs from our settled summary, we may have
    /// missed further attestations that support the differing summary.
    pub(crate) fn is_disputed(&self) -> bool {
        self.all.last().is_some_and(|(digest, _)| Some(*digest) != self.agreed)
            || self.is_open_in_doubt()
    }

    fn agreeing(&self) -> impl Iterator<Item = &SignedSummary> {
        self.agreed.into_iter().flat_map(|digest| self.one_per_seat(digest)).take(SETTLED_MAX)
    }

    fn one_per_seat(&self, digest: Digest) -> impl Iterator<Item = &SignedSummary> {
        let mut seats = BTreeSet::new();
        let attestations = self.all.iter().filter(move |(known, _)| *known == digest);
        attestations.map(|(_, signed)| signed).filter(move |signed| seats.insert(signed.by.replica))
    }

    fn count(&self) -> Option<Digest> {
        let mut counts: Vec<(usize, &Digest)> = Vec::new();
        for (digest, _) in &self.all {
            match counts.iter_mut().find(|(_, known)| *known == digest) {
                Some((count, _)) => *count = count.saturating_add(1),
                None => counts.push((1, digest)),
            }
        }
        counts.retain(|(_, digest)| self.one_per_seat(**digest).count() >= signers_needed());
        counts.sort_unstable_by(|a, b| b.cmp(a));
        let (highest, digest) = *counts.first()?;
        counts.get(1).is_none_or(|(next, _)| *next < highest).then_some(*digest)
    }
}

/// The attestations for a settled summary, as they are sent to a replica that has requested the
/// summary. Two attestations convince that replica, unless it also has attestations for another
/// summary.
pub type Settled = Bounded<SignedSummary, SETTLED_MAX>;

/// Returns the summary that the attestations agree on.
///
/// Agreeing attestations can still differ in [`Summary::open`], which the digest ignores. A lower
/// value is better, but the lowest value could be a Byzantine signer's lie. So the summary with the
/// second lowest value is chosen.
#[must_use]
pub fn summary_of(settled: &Settled) -> Option<&Summary> {
    with_second_lowest_open(settled.iter())
}

fn with_second_lowest_open<'a>(
    agreeing: impl Iterator<Item = &'a SignedSummary>,
) -> Option<&'a Summary> {
    let mut summaries: Vec<&Summary> = agreeing.map(|signed| &signed.summary).collect();
    summaries.sort_unstable_by_key(|summary| summary.open);
    summaries.get(signers_needed().saturating_sub(1)).copied()
}
