//! The headers of a replica's own triad: the part of a cut that it sees for itself.

use crate::summary::Summary;
use smt_consensus::Network;
use smt_types::header::{CertifiedHeader, LinkChanges};
use smt_types::hierarchy::is_ahead;
use smt_types::{Bounded, Epoch, ShardAddress};
use std::collections::BTreeMap;

/// Headers kept of one shard: eight epochs a round, and as many rounds.
const KEPT: usize = 64;

/// Headers of three shards (of one, where there is no more), by epoch. Those of epoch 0 have no
/// signatures.
#[derive(Debug)]
pub(super) struct Triad(BTreeMap<ShardAddress, BTreeMap<Epoch, Known>>);

/// A header, hashed when it came and not when a cut waits for it.
#[derive(Debug)]
struct Known {
    certified: CertifiedHeader,
    summary: Summary,
    /// When it came, if its stamp was far ahead then.
    arrived_us: Option<u64>,
}

impl Known {
    fn new(certified: CertifiedHeader, now: u64) -> Known {
        let arrived_us = is_ahead(certified.header.dense.time_us, now).then_some(now);
        Known { summary: Summary::of(0, &certified.header), certified, arrived_us }
    }

    /// The time from which it belongs to cuts.
    fn since_us(&self) -> u64 {
        self.arrived_us.unwrap_or(self.summary.dense.time_us)
    }
}

/// A shard in a cut.
pub(super) struct Standing<'a> {
    /// Its newest header there.
    known: &'a Known,
    /// The one after it: it shows that nothing newer belongs there.
    next: Option<&'a Known>,
}

impl<'a> Standing<'a> {
    /// The shard in round `number`. Open unless the stamps of this header and of the next one show
    /// that it belongs there.
    pub(super) fn summary(&self, number: u64) -> Summary {
        let is_closed = self.known.arrived_us.is_none()
            && self.next.is_some_and(|next| next.arrived_us.is_none());
        Summary { round: number, open: u32::from(!is_closed), ..self.known.summary.clone() }
    }

    /// The time of the shard's last header, if the next one is not known.
    pub(super) fn silent_since_us(&self) -> Option<u64> {
        self.next.is_none().then(|| self.known.since_us())
    }

    /// What shows it to others. Nobody has signed the header of genesis, and everybody knows it.
    pub(super) fn headers(self) -> impl Iterator<Item = &'a CertifiedHeader> {
        let headers =
            [Some(self.known), self.next].into_iter().flatten().map(|known| &known.certified);
        headers.filter(|certified| certified.header.epoch.0 > 0)
    }
}

impl Triad {
    /// The triad of `shard` at genesis.
    pub(super) fn new(network: &Network, shard: &ShardAddress) -> Triad {
        let headers = network.genesis_headers_in(shard.parent().unwrap_or(*shard)).iter();
        let known = headers.map(|header| {
            let (header, changes) = (header.clone(), LinkChanges::default());
            let certified = CertifiedHeader { header, changes, signatures: Bounded::default() };
            (
                certified.header.shard,
                BTreeMap::from([(certified.header.epoch, Known::new(certified, u64::MAX))]),
            )
        });
        Triad(known.collect())
    }

    /// Takes a header; false if it is of another triad, known, or older than all that are kept.
    pub(super) fn take(&mut self, now: u64, certified: CertifiedHeader) -> bool {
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

    /// With what a shard stands in the cut of all headers up to `end_us`. `None` if all that are
    /// kept are later.
    pub(super) fn stands(&self, shard: &ShardAddress, end_us: u64) -> Option<Standing<'_>> {
        let headers = self.0.get(shard)?;
        let (epoch, known) = headers.iter().rev().find(|(_, known)| known.since_us() <= end_us)?;
        Some(Standing { known, next: headers.get(&Epoch(epoch.0.saturating_add(1))) })
    }

    /// The shard in round `number` with the oldest header that is kept.
    pub(super) fn oldest(&self, shard: &ShardAddress, number: u64) -> Option<Summary> {
        let (_, known) = self.0.get(shard)?.first_key_value()?;
        Some(Standing { known, next: None }.summary(number))
    }
}
