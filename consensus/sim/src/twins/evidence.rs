//! Whom the records of all honest nodes together are evidence against.

use super::net::Net;
use crate::keys::{StandIn, StandInChecker};
use crate::shape::shape;
use smt_types::cut::{CutVote, Phase};
use smt_types::evidence::{Evidence, SignedHeader};
use smt_types::{Digest, ReplicaIndex, SnapshotHeader, View};
use std::collections::{BTreeMap, BTreeSet};

/// Replicas against which two cut votes or two headers are evidence. Every piece passes the check
/// of the real gate.
#[must_use]
pub fn misbehaving(net: &Net) -> BTreeSet<ReplicaIndex> {
    let committee = &net.cast.committee;
    let honest = &net.nodes[..net.cast.honest];
    let mut found = BTreeSet::new();
    let mut check =
        |evidence: Evidence| found.extend(evidence.convicts(committee, &StandInChecker));

    let mut votes: BTreeMap<(ReplicaIndex, View, Phase), CutVote> = BTreeMap::new();
    let digest = committee.digest();
    for vote in honest.iter().flat_map(|node| node.keeper.votes(digest, net.cast.epoch)) {
        let first =
            votes.entry((vote.replica, vote.view, vote.phase)).or_insert_with(|| vote.clone());
        if first.value != vote.value {
            check(Evidence::CutVotes(Box::new([first.clone(), vote])));
        }
    }
    for pair in honest.iter().flat_map(|node| &node.twice) {
        check(Evidence::CutVotes(Box::new(pair.clone())));
    }
    let mut headers: BTreeMap<ReplicaIndex, Digest> = BTreeMap::new();
    for (replica, value) in honest.iter().flat_map(|node| &node.headers) {
        let first = *headers.entry(*replica).or_insert(*value);
        if first != *value {
            found.extend(two_headers(net, *replica, first, *value));
        }
    }
    found
}

/// Whom two signed headers are evidence against.
fn two_headers(
    net: &Net,
    replica: ReplicaIndex,
    first: Digest,
    second: Digest,
) -> Option<ReplicaIndex> {
    let committee = &net.cast.committee;
    let genesis = &shape(0, committee.size()).network.genesis_headers[0];
    let pair = [first, second].map(|value| {
        let header = SnapshotHeader { epoch: net.cast.epoch, state: value, ..genesis.clone() };
        let signature = header.sign(replica, &StandIn::new(u64::from(replica.0)));
        SignedHeader { header, signature }
    });
    Evidence::Headers(Box::new(pair)).convicts(committee, &StandInChecker)
}
