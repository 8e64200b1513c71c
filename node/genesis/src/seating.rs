//! Assigns the node operators' replicas to seats when a network is founded. The replicas are spread
//! over the shards, so that each operator holds as few seats of one committee as possible.
//!
//! This module also finds the operators who still hold enough seats to stop or fork a shard alone:
//!
//! | replicas | seats that one operator may safely hold | seats that stop it | seats that fork it |
//! | --- | --- | --- | --- |
//! | n, with quorum q | n − q | n − q + 1 | 2q − n |
//! | 3 | 1, if it only crashes | 2 | 1 |
//! | 4 | 1 | 2 | 2 |
//! | 9 | 2 | 3 | 5 |
//! | 27 | 8 | 9 | 11 |
//!
//! Such an operator is reported, but the network is not refused. Refusing it would make triads
//! impossible, because any single seat of a triad could fork its shard.

use crate::Name;
use smt_types::committee::quorum;
use smt_types::message::NodeId;
use smt_types::{ReplicaIndex, ShardAddress};
use std::collections::BTreeMap;

/// Assigns a replica to each seat of 3^`level` shards with `replicas` seats each. `offered` holds
/// each operator's number of replicas. The result maps each seat to
/// `(operator's index, index among that operator's replicas)`. Returns `None` if too few replicas
/// are offered.
///
/// First, the operators take turns contributing one replica each, until there are enough for all
/// seats. This keeps the largest operator's total as small as possible. Then each operator's
/// replicas are assigned to the shards round-robin, so the operator's seat counts in any two
/// committees differ by at most one. Hence no other assignment gives the largest operator a smaller
/// share of a committee.
#[must_use]
pub fn deal(
    level: u8,
    replicas: u8,
    offered: &[usize],
) -> Option<BTreeMap<NodeId, (usize, usize)>> {
    // List the seats in rows, each with one seat of every shard. Within a row, rotate the replica
    // index from shard to shard: replica 0 is the first sequencer, and one operator should not get
    // that role everywhere.
    let row = |row: u8| {
        let places = (0..replicas).cycle().skip(row.into());
        ShardAddress::all(level)
            .zip(places)
            .map(|(shard, place)| NodeId { shard, replica: ReplicaIndex(place) })
    };
    let seats: Vec<NodeId> = (0..replicas).flat_map(row).collect();
    let turn = |index: usize| {
        offered
            .iter()
            .enumerate()
            .filter(move |(_, count)| index < **count)
            .map(move |(operator, _)| (operator, index))
    };
    let mut taken: Vec<(usize, usize)> =
        (0..seats.len()).flat_map(turn).take(seats.len()).collect();
    taken.sort_unstable();
    (taken.len() == seats.len()).then(|| seats.into_iter().zip(taken).collect())
}

/// What an operator could do to a shard on their own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Power {
    /// The operator can halt the shard, because the remaining seats do not form a quorum.
    Stop,
    /// The operator can fork the shard, because two quorums can overlap in that operator's seats
    /// alone.
    Fork,
}

impl Power {
    /// Returns the minimum number of seats that give this power in a committee of `size`.
    #[must_use]
    pub fn seats(self, size: usize) -> usize {
        match self {
            Power::Stop => size.saturating_sub(quorum(size)).saturating_add(1),
            Power::Fork => quorum(size).saturating_mul(2).saturating_sub(size),
        }
    }
}

/// Returns, for each power and operator, the shards in which the operator has that power. `seats`
/// gives the operator of every seat.
#[must_use]
pub fn powers<'a>(
    seats: impl IntoIterator<Item = (NodeId, &'a Name)>,
) -> BTreeMap<(Power, &'a Name), Vec<ShardAddress>> {
    let mut committees: BTreeMap<ShardAddress, Vec<&Name>> = BTreeMap::new();
    for (node, name) in seats {
        committees.entry(node.shard).or_default().push(name);
    }
    let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (shard, mut names) in committees {
        names.sort_unstable();
        for share in names.chunk_by(PartialEq::eq) {
            let held = [Power::Stop, Power::Fork]
                .into_iter()
                .filter(|power| share.len() >= power.seats(names.len()));
            for key in held.zip(share.iter().copied().cycle()) {
                found.entry(key).or_default().push(shard);
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    #![allow(clippy::arithmetic_side_effects, clippy::indexing_slicing, reason = "tests")]
    use super::*;
    use std::collections::BTreeSet;

    /// Power, operator and number of shards.
    fn powers_of(level: u8, replicas: u8, offered: &[usize]) -> Vec<(Power, String, usize)> {
        let names: Vec<Name> =
            (0..offered.len()).map(|index| index.to_string().parse().unwrap()).collect();
        let seats = deal(level, replicas, offered).unwrap();
        let found = powers(seats.iter().map(|(node, (operator, _))| (*node, &names[*operator])));
        found
            .into_iter()
            .map(|((power, name), shards)| (power, name.to_string(), shards.len()))
            .collect()
    }

    #[test]
    fn no_seating_has_a_smaller_largest_share() {
        for (level, replicas) in [(0, 3), (1, 3), (0, 4), (1, 4), (0, 9), (1, 9), (2, 3)] {
            let shards = 3usize.pow(level.into());
            let total = shards * usize::from(replicas);
            for number in 0..6usize.pow(4) {
                let offered = [1, 6, 36, 216].map(|digit| [0, 1, 2, 4, 7, 30][number / digit % 6]);
                let Some(seats) = deal(level, replicas, &offered) else {
                    assert!(offered.iter().sum::<usize>() < total, "{offered:?}");
                    continue;
                };
                assert_eq!(seats.values().collect::<BTreeSet<_>>().len(), total, "{offered:?}");
                assert!(seats.values().all(|(operator, index)| *index < offered[*operator]));
                let mut shares: BTreeMap<_, usize> = BTreeMap::new();
                seats.iter().for_each(|(node, (operator, _))| {
                    *shares.entry((node.shard, *operator)).or_default() += 1
                });
                let suffices = |share: &usize| {
                    offered.iter().map(|n| (share * shards).min(*n)).sum::<usize>() >= total
                };
                assert_eq!(shares.into_values().max(), (1..=total).find(suffices), "{offered:?}");
            }
        }
    }

    #[test]
    fn powers_are_those_of_the_fault_model() {
        let seats = [3, 4, 9, 27].map(|size| (Power::Stop.seats(size), Power::Fork.seats(size)));
        assert_eq!(seats, [(2, 1), (2, 2), (3, 5), (9, 11)]);
        let power = |power, name: &str, shards| (power, name.to_owned(), shards);
        assert_eq!(
            powers_of(1, 3, &[3, 3, 3]),
            ["0", "1", "2"].map(|name| power(Power::Fork, name, 3))
        );
        assert_eq!(powers_of(1, 4, &[3, 3, 3, 3]), []);
        assert_eq!(
            powers_of(0, 4, &[1, 2, 1]),
            [power(Power::Stop, "1", 1), power(Power::Fork, "1", 1)]
        );
        assert_eq!(powers_of(1, 9, &[27, 6, 6, 6, 3]), []);
        assert_eq!(powers_of(1, 9, &[27, 6, 6, 6, 2]), [power(Power::Stop, "0", 1)]);
        assert_eq!(
            powers_of(0, 9, &[2, 5, 2]),
            [power(Power::Stop, "1", 1), power(Power::Fork, "1", 1)]
        );
    }
}
