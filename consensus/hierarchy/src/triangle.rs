//! The recent headers of the three shards in a replica's own triangle.
//!
//! A replica receives certified headers only from these shards. It sees the rest of the global cut
//! as summaries. A shard is *open* in a round as long as a newer header of that shard could still
//! turn out to belong to the round.

use crate::summary::Summary;
use smt_consensus::Network;
use smt_types::header::{CertifiedHeader, LinkChanges};
use smt_types::hierarchy::is_ahead;
use smt_types::{Bounded, Epoch, ShardAddress};
use std::collections::BTreeMap;

/// The number of headers kept per shard, which covers eight rounds of up to eight epochs each.
const KEPT: usize = 64;

/// The headers of each of a triangle's three shards, by epoch. In a network with a single shard,
/// only that shard's headers are kept. Headers of epoch 0 have no signatures.
#[derive(Debug)]
pub(super) struct TriangleHeaders(BTreeMap<ShardAddress, BTreeMap<Epoch, Known>>);

/// A header with its summary. The summary is hashed on arrival, so that a cut does not wait for the
/// hash.
#[derive(Debug)]
struct Known {
    certified: CertifiedHeader,
    summary: Summary,
    /// The arrival time, if the header's timestamp was far in the future when it arrived.
    arrived_us: Option<u64>,
}

impl Known {
    fn new(certified: CertifiedHeader, now: u64) -> Known {
        let arrived_us = is_ahead(certified.header.dense.time_us, now).then_some(now);
        Known { summary: Summary::of(0, &certified.header), certified, arrived_us }
    }

    /// Returns the time from which the header belongs to global cuts.
    fn since_us(&self) -> u64 {
        self.arrived_us.unwrap_or(self.summary.dense.time_us)
    }
}

/// The headers that determine a shard's state in one global cut.
pub(super) struct Standing<'a> {
    /// The shard's newest header in the cut.
    known: &'a Known,
    /// The following header, if known. It proves that no newer header belongs in the cut.
    next: Option<&'a Known>,
}

impl<'a> Standing<'a> {
    /// Returns the shard's summary in round `number`. The shard is open unless the timestamps of
    /// this header and the next one prove that this is the right header for the round.
    pub(super) fn summary(&self, number: u64) -> Summary {
        let is_closed = self.known.arrived_us.is_none()
            && self.next.is_some_and(|next| next.arrived_us.is_none());
        Summary { round: number, open: u32::from(!is_closed), ..self.known.summary.clone() }
    }

    /// The time of the shard's last header, if the next one is not known.
    pub(super) fn silent_since_us(&self) -> Option<u64> {
        self.next.is_none().then(|| self.known.since_us())
    }

    /// Returns the headers that prove the shard's state to another replica. The genesis header is
    /// left out, because it is unsigned and every replica has it.
    pub(super) fn headers(self) -> impl Iterator<Item = &'a CertifiedHeader> {
        let headers =
            [Some(self.known), self.next].into_iter().flatten().map(|known| &known.certified);
        headers.filter(|certified| certified.header.epoch.0 > 0)
    }
}

impl TriangleHeaders {
    /// Starts with the genesis headers of the triangle that contains `shard`.
    pub(super) fn new(network: &Network, shard: &ShardAddress) -> TriangleHeaders {
        let headers = network.genesis_headers_in(shard.parent().unwrap_or(*shard)).iter();
        let known = headers.map(|header| {
            let (header, changes) = (header.clone(), LinkChanges::default());
            let certified = CertifiedHeader { header, changes, signatures: Bounded::default() };
            (
                certified.header.shard,
                BTreeMap::from([(certified.header.epoch, Known::new(certified, u64::MAX))]),
            )
        });
        TriangleHeaders(known.collect())
    }

    /// Stores a header. Returns `false` if it belongs to another triangle, is already known, or is
    /// older than all headers that are kept.
    pub(super) fn insert(&mut self, now: u64, certified: CertifiedHeader) -> bool {
        let Some(headers) = self.0.get_mut(&certified.header.shard) else { return false };
        let epoch = certified.header.epoch;
        if headers.contains_key(&epoch)
            || headers.first_key_value().is_some_and(|(first, _)| epoch < *first)
        {
            return false;
        }
        headers.insert(epoch, Known::new(certified, now));
        if headers.len() > KEPT {
            headers.pop_first();
        }
        true
    }

    /// Finds a shard's newest header up to `end_us`, and the header after it. Returns `None` if all
    /// headers that are kept are later.
    pub(super) fn standing_at(&self, shard: &ShardAddress, end_us: u64) -> Option<Standing<'_>> {
        let headers = self.0.get(shard)?;
        let (epoch, known) = headers.iter().rev().find(|(_, known)| known.since_us() <= end_us)?;
        Some(Standing { known, next: headers.get(&Epoch(epoch.0.saturating_add(1))) })
    }

    /// Returns a summary of the shard for round `number`, made from the oldest header that is kept.
    pub(super) fn oldest(&self, shard: &ShardAddress, number: u64) -> Option<Summary> {
        let (_, known) = self.0.get(shard)?.first_key_value()?;
        Some(Standing { known, next: None }.summary(number))
    }
}
