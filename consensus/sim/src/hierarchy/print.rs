//! The table of `smt-sim --hierarchy`.

use super::ledger::REPLICAS;
use super::{Options, run};
use smt_types::message::NodeId;
use smt_types::{ReplicaIndex, ShardAddress};
use std::collections::BTreeSet;

/// Replicas of a network, chosen by the numbers of their shards and their own.
#[must_use]
pub fn chosen(level: u8, is_chosen: impl Fn(u32, usize) -> bool) -> BTreeSet<NodeId> {
    let of = |shard: ShardAddress| {
        let replicas =
            (0..REPLICAS).filter(|replica| is_chosen(shard.index(), *replica)).collect::<Vec<_>>();
        replicas
            .into_iter()
            .map(move |replica| NodeId { shard, replica: ReplicaIndex(replica as u8) })
    };
    ShardAddress::all(level).flat_map(of).collect()
}

/// Every kind of trouble, by name.
#[must_use]
pub fn troubles(level: u8) -> Vec<(&'static str, Options)> {
    let plain = Options { level, ..Options::default() };
    let dead = |is_chosen: &dyn Fn(u32, usize) -> bool| Options {
        dead: chosen(level, is_chosen),
        ..plain.clone()
    };
    let liars = |is_chosen: &dyn Fn(u32, usize) -> bool| Options {
        liars: chosen(level, is_chosen),
        ..plain.clone()
    };
    vec![
        ("nothing wrong", plain.clone()),
        ("one replica of every shard dead", dead(&|shard, replica| shard as usize % 3 == replica)),
        ("one shard dead", dead(&|shard, _| shard == 1)),
        ("one triad dead", dead(&|shard, _| shard < 3)),
        ("one liar in every triad", liars(&|shard, replica| shard % 3 == 0 && replica == 0)),
        ("one seat lies in all shards", liars(&|_, replica| replica == 0)),
        (
            "two liars in every triad",
            liars(&|shard, replica| replica < 2 && shard as usize % 3 == replica),
        ),
        ("half cut off, rounds 5 to 9", Options { is_split: true, ..plain.clone() }),
        (
            "a third starts with round 10",
            Options { late: chosen(level, |_, replica| replica == 2), ..plain.clone() },
        ),
        ("one shard 1.9 s late", Options { lag_us: 1_900_000, ..plain.clone() }),
        ("one shard an hour ahead", Options { ahead_us: 3_600_000_000, ..plain.clone() }),
        ("one shard signs nonsense", Options { signs_nonsense: true, ..plain }),
    ]
}

/// Prints what becomes of each trouble in a network of 3^`level` shards.
pub fn print(level: u8, seed: u64) {
    println!(
        "{} shards of {REPLICAS}, rounds of a second. Of a hundred replicas:",
        ShardAddress::count(level)
    );
    for (name, options) in troubles(level) {
        println!(
            "\n{name}\nround  with a cut  same root  right root  ms to half  to all  said  asked  \
             bytes heard  open"
        );
        for (round, found) in run(options, seed).into_iter().filter(|(round, _)| *round > 2) {
            println!(
                "{round:>5} {:>11} {:>10} {:>11} {:>11} {:>7} {:>5} {:>6} {:>12} {:>5}",
                found.cuts,
                found.same,
                found.right,
                found.ms.0,
                found.ms.1,
                found.said,
                found.asks,
                found.bytes,
                found.open
            );
        }
    }
}
