//! Compares the two ends of every channel between shards, to find the credits that a restart must
//! still deliver or account for. Each end is taken from its shard's [base
//! state](crate::base::Base).
//!
//! There are three cases:
//!
//! - Usually the sender is ahead, and the credits in between are in flight.
//! - If the sender's newest cuts could not be recovered, the receiver can be ahead instead.
//! - After a fork, both can have credits that the other lacks.
//!
//! The same procedure handles all three cases. A channel's [`Parcel`]s form a hash chain, and each
//! end of the channel is a point on that chain (a `Channel`). The procedure follows the chain back
//! from both points until they meet.

use crate::base::{Base, Named, Sources};
use smt_consensus::routes::Routes;
use smt_types::credit::{Channel, Credit, Parcel};
use smt_types::{Digest, ShardAddress};
use std::collections::BTreeMap;

#[derive(Default)]
pub(crate) struct Differences {
    /// The credits that the sender's base state has sent and the receiver's has not consumed.
    /// Credits between the same two accounts keep their order.
    pub(crate) in_flight: Vec<Credit>,
    /// The credits that the receiver's base state has consumed, although the sender's has not sent
    /// them.
    pub(crate) early: Vec<Credit>,
    pub(crate) unexplained: Vec<Unexplained>,
}

/// A channel whose ends differ by credits that no export has.
pub(crate) struct Unexplained {
    pub(crate) source: ShardAddress,
    pub(crate) destination: ShardAddress,
    /// The money sent minus the money received.
    pub(crate) missing: i128,
}

/// The parcels of all exports by their hashes. A hash commits to its parcel, so it does not matter
/// which export had it.
struct Parcels<'a>(BTreeMap<Digest, &'a Parcel>);

impl Parcels<'_> {
    /// Walks back from two points of a channel until they meet or a parcel is missing. For each
    /// point, returns where the walk stopped and the credits that it passed, oldest first.
    fn walk(&self, ends: [Channel; 2]) -> [(Channel, Vec<Credit>); 2] {
        let mut sides = ends.map(|end| (end, Vec::new()));
        loop {
            let [one, other] = &mut sides;
            let has_met = one.0 == other.0;
            let (point, credits) = if one.0.count >= other.0.count { one } else { other };
            let Some(parcel) = self.0.get(&point.chain).filter(|_| !has_met) else { break };
            credits.extend(parcel.credits().iter().rev().cloned());
            *point = parcel.before();
        }
        sides.iter_mut().for_each(|(_, credits)| credits.reverse());
        sides
    }
}

/// Returns the credits by which the two ends of each channel differ.
pub(crate) fn compare(
    shards: &[(Sources<'_>, Base<'_>)],
    exports: &[Named],
    routes: Routes,
) -> Differences {
    let all = exports.iter().flat_map(|(_, export)| &export.parcels);
    let parcels = Parcels(all.map(|parcel| (parcel.after().chain, parcel)).collect());
    let mut ends: BTreeMap<(ShardAddress, ShardAddress), [Channel; 2]> = BTreeMap::new();
    for (Sources { shard, .. }, base) in shards {
        for pair in base.export.state.opening.channels.0.iter() {
            let [sent, _] = ends.entry((*shard, pair.peer)).or_default();
            *sent = pair.sent;
            let [_, received] = ends.entry((pair.peer, *shard)).or_default();
            *received = pair.received;
        }
    }

    let (mut differences, mut in_flight) = (Differences::default(), Vec::new());
    for (&(source, destination), &ends) in &ends {
        let [(sent, sent_only), (received, received_only)] = parcels.walk(ends);
        in_flight.extend(
            sent_only.into_iter().map(|credit| (hops_left(routes, destination, &credit), credit)),
        );
        differences.early.extend(received_only);
        if sent != received {
            let missing = sent.sum.wrapping_sub(received.sum).cast_signed();
            differences.unexplained.push(Unexplained { source, destination, missing });
        }
    }
    // Deliver the credits with the fewest remaining hops first. Of two credits on one route, the
    // older one is further along, so this keeps their order.
    in_flight.sort_by_key(|(hops, _)| *hops);
    differences.in_flight = in_flight.into_iter().map(|(_, credit)| credit).collect();
    differences
}

fn hops_left(routes: Routes, here: ShardAddress, credit: &Credit) -> usize {
    let home = credit.payee.shard(here.level());
    std::iter::successors(Some(here), |at| Some(routes.next(*at, home)))
        .take_while(|at| *at != home)
        .count()
}
