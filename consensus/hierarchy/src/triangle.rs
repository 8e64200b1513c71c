//! Keeps the recent headers of a replica's own shard and its two siblings, and finds the header
//! that represents each shard in a round.
//!
//! A shard is represented by its last header whose timestamp is not after the end of the round. We
//! know that a header is the last only once the following header has arrived, with a timestamp
//! after the round's end. Until then, the shard is [open](Summary::open) in that round.
//!
//! If a header's timestamp is far in the future, the shard's clock is wrong. The header's arrival
//! time is then used instead, and the shard stays open.

use crate::summary::Summary;
use smt_consensus::Network;
use smt_types::header::{CertifiedHeader, ChannelChanges};
use smt_types::hierarchy::is_ahead;
use smt_types::{Bounded, Epoch, ShardAddress};
use std::collections::BTreeMap;

/// The number of headers kept per shard, which covers eight rounds of up to eight epochs each.
const HEADERS_MAX: usize = 64;

#[derive(Debug)]
pub(super) struct TriangleHeaders(BTreeMap<ShardAddress, BTreeMap<Epoch, KnownHeader>>);

/// A header with its summary, which is computed on arrival so that the global cut does not have to
/// wait for the hashing.
#[derive(Debug)]
struct KnownHeader {
    certified: CertifiedHeader,
    summary: Summary,
    /// The arrival time, if the header's timestamp was far in the future when it arrived.
    arrived_us: Option<u64>,
}

impl KnownHeader {
    fn new(certified: CertifiedHeader, now: u64) -> KnownHeader {
        let arrived_us = is_ahead(certified.header.dense.time_us, now).then_some(now);
        KnownHeader { summary: Summary::of(0, &certified.header), certified, arrived_us }
    }

    fn since_us(&self) -> u64 {
        self.arrived_us.unwrap_or(self.summary.dense.time_us)
    }
}

/// The headers that determine a shard's state in one global cut.
pub(super) struct RoundHeaders<'a> {
    known: &'a KnownHeader,
    /// The following header, if known. It proves that no newer header belongs in the cut.
    next: Option<&'a KnownHeader>,
}

impl<'a> RoundHeaders<'a> {
    /// Returns the shard's summary. The shard is open unless the timestamps of this header and the
    /// next one prove that this is the right header for the round.
    pub(super) fn summary(&self, number: u64) -> Summary {
        let is_closed = self.known.arrived_us.is_none()
            && self.next.is_some_and(|next| next.arrived_us.is_none());
        Summary { round: number, open: u32::from(!is_closed), ..self.known.summary.clone() }
    }

    /// Returns the time of the shard's header while we still wait for the following header.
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
    pub(super) fn new(network: &Network, shard: &ShardAddress) -> TriangleHeaders {
        let headers = network.genesis_headers_in(shard.parent().unwrap_or(*shard)).iter();
        // The arrival time `u64::MAX` ensures that no genesis timestamp counts as in the future.
        let known = headers.map(|header| {
            let (header, changes) = (header.clone(), ChannelChanges::default());
            let certified = CertifiedHeader { header, changes, signatures: Bounded::default() };
            (
                certified.header.shard,
                BTreeMap::from([(certified.header.epoch, KnownHeader::new(certified, u64::MAX))]),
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
        headers.insert(epoch, KnownHeader::new(certified, now));
        if headers.len() > HEADERS_MAX {
            headers.pop_first();
        }
        true
    }

    /// Finds a shard's newest header up to `end_us`, and the header after it.
    pub(super) fn for_round(&self, shard: &ShardAddress, end_us: u64) -> Option<RoundHeaders<'_>> {
        let headers = self.0.get(shard)?;
        let (epoch, known) = headers.iter().rev().find(|(_, known)| known.since_us() <= end_us)?;
        Some(RoundHeaders { known, next: headers.get(&Epoch(epoch.0.saturating_add(1))) })
    }

    pub(super) fn oldest(&self, shard: &ShardAddress, number: u64) -> Option<Summary> {
        let (_, known) = self.0.get(shard)?.first_key_value()?;
        Some(RoundHeaders { known, next: None }.summary(number))
    }
}
