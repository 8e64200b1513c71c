//! Trying schedules: all of them for a triad, many for larger committees. Schedules that begin
//! alike share that beginning.

use super::{Net, misbehaving};
use crate::random::Random;
use std::collections::BTreeMap;

/// Schedules that fail are kept, so many.
const KEPT: usize = 5;

/// What schedules have shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Found {
    /// Schedules tried.
    pub schedules: u64,
    /// Rounds played for them.
    pub rounds: u64,
    /// Schedules in which an honest node decided.
    pub decided: u64,
    /// Schedules in which two honest nodes decided differently.
    pub forks: u64,
    /// Of these, by how many replicas the evidence names.
    pub named: BTreeMap<usize, u64>,
    /// Forks whose evidence names too few replicas, or an honest one.
    pub failed: Vec<Vec<u32>>,
}

impl Found {
    /// Adds what other schedules have shown.
    pub fn add(&mut self, other: Found) {
        self.schedules += other.schedules;
        self.rounds += other.rounds;
        self.decided += other.decided;
        self.forks += other.forks;
        for (named, forks) in other.named {
            *self.named.entry(named).or_default() += forks;
        }
        self.failed.extend(other.failed);
    }

    /// A schedule has ended, and `alike` others end in the same way.
    fn end(&mut self, net: &Net, alike: u64, named_min: usize, schedule: &[u32]) {
        self.schedules += alike;
        self.decided += if net.decided().next().is_some() { alike } else { 0 };
        if !net.is_forked() {
            return;
        }
        self.forks += alike;
        let named = misbehaving(net);
        *self.named.entry(named.len()).or_default() += alike;
        let innocent = named.iter().any(|replica| usize::from(replica.0) < net.cast.honest);
        if (named.len() < named_min || innocent) && self.failed.len() < KEPT {
            self.failed.push(schedule.to_vec());
        }
    }
}

/// How many replicas the evidence of a fork must name: those that two quorums share.
fn named_min(net: &Net) -> usize {
    let committee = &net.cast.committee;
    2 * committee.quorum() - committee.size()
}

/// All schedules of `rounds` rounds after those of `start`, which names the partitions of the first
/// ones.
#[must_use]
pub fn every(net: &Net, rounds: usize, start: &[u32]) -> Found {
    let mut found = Found::default();
    let mut net = net.clone();
    let mut schedule = Vec::new();
    for number in start {
        net.round(*number);
        schedule.push(*number);
    }
    deeper(&net, rounds - start.len(), &mut schedule, &mut found);
    found
}

fn deeper(net: &Net, left: usize, schedule: &mut Vec<u32>, found: &mut Found) {
    if left == 0 || net.is_over() {
        found.end(net, u64::from(net.choices()).pow(left as u32), named_min(net), schedule);
        return;
    }
    for number in 0..net.choices() {
        let mut next = net.clone();
        next.round(number);
        found.rounds += 1;
        schedule.push(number);
        deeper(&next, left - 1, schedule, found);
        schedule.pop();
    }
}

/// At least `wanted` random schedules of `rounds` rounds, drawn by `seed`. Each beginning goes on
/// in `branches` ways in each of the last three rounds.
#[must_use]
pub fn some(net: &Net, rounds: usize, wanted: u64, branches: usize, seed: u64) -> Found {
    let mut random = Random::new(seed);
    let mut found = Found::default();
    while found.schedules < wanted {
        branch(net, rounds, branches, &mut random, &mut Vec::new(), &mut found);
    }
    found
}

fn branch(
    net: &Net,
    left: usize,
    branches: usize,
    random: &mut Random,
    schedule: &mut Vec<u32>,
    found: &mut Found,
) {
    if left == 0 || net.is_over() {
        found.end(net, (branches as u64).pow(left.min(3) as u32), named_min(net), schedule);
        return;
    }
    let all = u64::from(net.choices()) - 1;
    let branches_here = if left <= 3 { branches } else { 1 };
    for branch_number in 0..branches_here {
        // Halves in one of three rounds; else a quarter or an eighth of the nodes are on the other
        // side, or of the ways shut, so that quorums remain.
        let few = (0..random.between(1, 3)).fold(all, |few, _| few & random.below(all + 1));
        let new = if net.one_way { all & !few } else { few } as u32;
        // Partitions last, sometimes: one of several branches stays as it was.
        let stays = if branches_here > 1 { branch_number == 0 } else { random.chance(500) };
        let number = schedule.last().copied().filter(|_| stays).unwrap_or(new);
        let mut next = net.clone();
        next.round(number);
        found.rounds += 1;
        schedule.push(number);
        branch(&next, left - 1, branches, random, schedule, found);
        schedule.pop();
    }
}

/// Plays one schedule. Returns what each node knows after each round.
#[must_use]
pub fn replay(net: &Net, schedule: &[u32]) -> Vec<String> {
    let mut net = net.clone();
    let mut lines = Vec::new();
    for number in schedule {
        net.round(*number);
        let name = |value: &smt_types::Digest| format!("{}/{}", value.0[0] - 1, value.0[1]);
        for (index, node) in net.nodes.iter().enumerate() {
            let prepared =
                node.keeper.prepared().map(|p| format!("{} in view {}", name(&p.value), p.view));
            lines.push(format!(
                "round {} ({number:b}) node {index} (key {}): view {}, prepared {}, decided {}",
                net.rounds,
                net.cast.keys[index],
                node.keeper.view(),
                prepared.unwrap_or_else(|| "-".into()),
                node.decided.as_ref().map_or_else(|| "-".into(), name),
            ));
        }
    }
    let named: Vec<_> = misbehaving(&net).into_iter().map(|replica| replica.0).collect();
    lines.push(format!("forked: {}; evidence against {named:?}", net.is_forked()));
    lines
}
