//! Merges the replicas' reports into the set of payments of a cut (protocol.md 4.2). The proposer
//! uses this to build the cut's value, and the other replicas to check that value.
//!
//! A report lists its payments as one bitmap per batch. Replicas may have applied different
//! payments of a batch, so the union is taken payment by payment, never over counts or sums.

use smt_types::report::{BatchBits, Report};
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
            // `join` ORs the bits into `known`, and fails if the lengths differ.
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
