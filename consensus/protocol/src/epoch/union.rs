//! Merges the replicas' reports into the set of payments of a cut (protocol.md 4.2).
//!
//! A report lists its payments as one bitmap per batch. Replicas may have applied different
//! payments of a batch, so the union is taken payment by payment, never over counts or sums.

use crate::context::Identity;
use crate::planted::{Bug, planted};
use smt_types::report::{BatchBits, Report, SourceCount};
use smt_types::{BatchNumber, Bitmap, DenseTime, Digest, Lamport, ReplicaIndex};
use std::collections::BTreeMap;

/// The merged content of a quorum of reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Union {
    /// The bitwise OR of the reported payments of each batch, in ascending order of batch.
    pub bits: Vec<BatchBits>,
    /// The largest Lamport value.
    pub lamport: Lamport,
    /// The largest value of the hybrid logical clock.
    pub dense: DenseTime,
}

/// Returns the union of `reports`, or `None` if two of them disagree about the size of a batch.
///
/// Order and repetition of reports do not matter.
#[must_use]
pub fn union<'a>(reports: impl Iterator<Item = &'a Report>) -> Option<Union> {
    let mut bits: BTreeMap<(ReplicaIndex, BatchNumber, Digest), Bitmap> = BTreeMap::new();
    let (mut lamport, mut dense) = (Lamport(0), DenseTime::ZERO);
    for report in reports {
        for entry in report.bits.iter() {
            let known =
                bits.entry(entry.key()).or_insert_with(|| Bitmap::zeros(entry.bits.count()));
            if !known.join(&entry.bits) {
                return None;
            }
        }
        lamport = lamport.max(report.lamport);
        dense = dense.max(report.dense);
    }
    let bits = bits
        .into_iter()
        .map(|((gateway, number, header), bits)| BatchBits { gateway, number, header, bits })
        .collect();
    Some(Union { bits, lamport, dense })
}

/// Returns whether a point of a source's chain of credits is *attested*: enough reports name it
/// that one signer is honest, and has verified the credits against a header. The signers are also
/// more than may be down, so the credits can be fetched.
pub(super) fn is_attested(id: &Identity, reports: &[&Report], point: &SourceCount) -> bool {
    let agrees = |report: &&&Report| {
        report
            .source(point.source)
            .is_some_and(|own| (own.count, own.chain) == (point.count, point.chain))
    };
    let committee = &id.committee;
    let count = reports.iter().filter(agrees).count();
    count >= committee.witnesses() || (planted(Bug::AttestByFew) && count > committee.liars())
}
