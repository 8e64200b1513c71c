//! Assigns the node operators' replicas to seats when a network is founded.
//!
//! Seat i normally belongs to the same operator in every shard (the rule "same-seat"). So the whole
//! network is as safe as one committee, and each operator's replicas together verify all of it.
//! With *mixed committees*, more operators can take part, but any one committee can create money.
//!
//! This module also finds the fewest operators who hold enough seats to stop or fork a shard:
//!
//! | replicas | seats that one operator may safely hold | seats that stop it | seats that fork it |
//! | --- | --- | --- | --- |
//! | n, with quorum q | n − q | n − q + 1 | 2q − n |
//! | 3 | 1, if it only crashes | 2 | 1 |
//! | 4 | 1 | 2 | 2 |
//! | 9 | 2 | 3 | 5 |
//! | 27 | 8 | 9 | 11 |
//!
//! If one operator is enough, that is reported, but the network is not refused. Refusing it would
//! make triads impossible, because any single seat of a triad could fork its shard.

use crate::Name;
use smt_types::committee::quorum;
use smt_types::message::NodeId;
use smt_types::{ReplicaIndex, ShardAddress};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Assigns a replica to each seat of 3^`level` shards with `replicas` seats each. `offered` holds
/// each operator's number of replicas. The result maps each seat to
/// `(operator's index, index among that operator's replicas)`. Returns `None` if too few replicas
/// are offered.
///
/// The operators take turns until all seats are filled. In a turn, an operator contributes one
/// replica for every shard, or a single replica if `is_mixed`. Each operator's replicas are then
/// assigned to the shards round-robin, so its seat counts in any two committees differ by at most
/// one. Hence no other assignment of that kind gives the largest operator a smaller share.
#[must_use]
pub fn deal(
    level: u8,
    replicas: u8,
    offered: &[usize],
    is_mixed: bool,
) -> Option<BTreeMap<NodeId, (usize, usize)>> {
    let in_all_shards = |seat: u8| {
        ShardAddress::all(level).map(move |shard| NodeId { shard, replica: ReplicaIndex(seat) })
    };
    let seats: Vec<NodeId> = (0..replicas).flat_map(in_all_shards).collect();
    let step = if is_mixed { 1 } else { ShardAddress::all(level).count() };
    let turn = |first: usize| {
        let end = first.saturating_add(step);
        let able = offered.iter().enumerate().filter(move |(_, count)| end <= **count);
        able.flat_map(move |(operator, _)| (first..end).map(move |index| (operator, index)))
    };
    let mut taken: Vec<(usize, usize)> =
        (0..seats.len()).step_by(step).flat_map(turn).take(seats.len()).collect();
    taken.sort_unstable();
    (taken.len() == seats.len()).then(|| seats.into_iter().zip(taken).collect())
}

/// Returns whether some seat has different operators in two shards. `seats` gives the operator of
/// every seat.
pub fn is_mixed<'a>(seats: impl IntoIterator<Item = (NodeId, &'a Name)>) -> bool {
    let mut first = BTreeMap::new();
    seats.into_iter().any(|(node, name)| *first.entry(node.replica).or_insert(name) != name)
}

/// What some operators together could do to a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Power {
    /// They can halt the shard, because the remaining seats do not form a quorum.
    Stop,
    /// They can fork the shard and so create money, because two quorums can overlap in their seats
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

/// Returns a smallest group of operators who together have `power` over some shard. `seats` gives
/// the operator of every seat.
pub fn fewest<'a>(
    seats: impl IntoIterator<Item = (NodeId, &'a Name)>,
    power: Power,
) -> Vec<&'a Name> {
    let mut committees: BTreeMap<ShardAddress, BTreeMap<&Name, usize>> = BTreeMap::new();
    for (node, name) in seats {
        let share = committees.entry(node.shard).or_default().entry(name).or_default();
        *share = share.saturating_add(1);
    }
    let group = |shares: BTreeMap<&'a Name, usize>| {
        let needed = power.seats(shares.values().sum());
        let mut shares = Vec::from_iter(shares);
        shares.sort_by_key(|(_, share)| Reverse(*share));
        let seats = shares.into_iter().flat_map(|(name, share)| std::iter::repeat_n(name, share));
        let mut names: Vec<&Name> = seats.take(needed).collect();
        names.dedup();
        names
    };
    committees.into_values().map(group).min_by_key(Vec::len).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::arithmetic_side_effects, clippy::indexing_slicing, reason = "tests")]
    use super::*;
    use std::collections::BTreeSet;

    fn names(count: usize) -> Vec<Name> {
        (0..count).map(|index| index.to_string().parse().unwrap()).collect()
    }

    /// The fewest operators who can stop a shard, and who can fork one.
    fn groups(level: u8, replicas: u8, offered: &[usize], is_mixed: bool) -> [String; 2] {
        let (names, seats) = (names(offered.len()), deal(level, replicas, offered, is_mixed));
        [Power::Stop, Power::Fork].map(|power| {
            let seats = seats.iter().flatten().map(|(node, (at, _))| (*node, &names[*at]));
            fewest(seats, power).iter().map(ToString::to_string).collect::<Vec<_>>().join("+")
        })
    }

    #[test]
    fn no_seating_has_a_smaller_largest_share() {
        let shapes = [(0, 3), (1, 3), (0, 4), (1, 4), (0, 9), (1, 9), (2, 3)];
        for ((level, replicas), mixes) in
            shapes.into_iter().flat_map(|it| [(it, false), (it, true)])
        {
            let shards = 3usize.pow(level.into());
            let (total, names) = (shards * usize::from(replicas), names(4));
            for number in 0..6usize.pow(4) {
                let offered = [1, 6, 36, 216].map(|digit| [0, 1, 2, 4, 7, 30][number / digit % 6]);
                let usable =
                    offered.map(|count| if mixes { count } else { count - count % shards });
                let Some(seats) = deal(level, replicas, &offered, mixes) else {
                    assert!(usable.iter().sum::<usize>() < total, "{offered:?}");
                    continue;
                };
                assert_eq!(seats.values().collect::<BTreeSet<_>>().len(), total, "{offered:?}");
                assert!(seats.values().all(|(operator, index)| *index < offered[*operator]));
                let assignments = seats.iter().map(|(node, (at, _))| (*node, &names[*at]));
                assert!(mixes || !is_mixed(assignments), "{offered:?}");
                let mut shares: BTreeMap<_, usize> = BTreeMap::new();
                seats.iter().for_each(|(node, (operator, _))| {
                    *shares.entry((node.shard, *operator)).or_default() += 1
                });
                let suffices = |share: &usize| {
                    usable.iter().map(|n| (share * shards).min(*n)).sum::<usize>() >= total
                };
                assert_eq!(shares.into_values().max(), (1..=total).find(suffices), "{offered:?}");
            }
        }
    }

    #[test]
    fn powers_are_those_of_the_fault_model() {
        let seats = [3, 4, 9, 27].map(|size| (Power::Stop.seats(size), Power::Fork.seats(size)));
        assert_eq!(seats, [(2, 1), (2, 2), (3, 5), (9, 11)]);
        assert_eq!(groups(1, 3, &[3, 3, 3], false), ["0+1", "0"]);
        assert_eq!(groups(1, 4, &[3, 3, 3, 3], false), ["0+1", "0+1"]);
        assert_eq!(groups(0, 4, &[1, 2, 1], false), ["1", "1"]);
        assert_eq!(groups(1, 9, &[27, 6, 6, 6, 3], false), ["0+1", "0+1+2"]);
        assert_eq!(groups(1, 9, &[27, 6, 6, 6, 2], true), ["0", "0+1"]);
        assert_eq!(groups(0, 9, &[2, 5, 2], false), ["1", "1"]);
    }
}
