//! The hierarchy of a large network, healthy and with dead and lying parts, against the formula for
//! its traffic.

use super::ledger::{EPOCH_US, Ledger, Plan};
use super::print::chosen;
use super::{Options, ROUNDS, Round, TROUBLE, run};
use crate::keys::StandIn;
use crate::random::Random;
use smt_hierarchy::{Message, SignedSummary, Summary};
use smt_types::clock::SierpinskiClock;
use smt_types::header::{CertifiedHeader, ChannelChange, ChannelChanges};
use smt_types::message::NodeId;
use smt_types::{Bounded, Canonical as _, ShardAddress};
use std::collections::BTreeMap;

/// Channels that a simulated header changes: four payments leave, and about as many arrive.
const CHANNELS: usize = 8;

/// Means over the rounds in which nobody waits for the dead any more.
#[derive(Clone, Copy, Debug)]
pub struct Traffic {
    /// Bytes that a replica hears in a round, each message once.
    pub bytes: u64,
    /// Milliseconds from the end of a round until half of the replicas have its root.
    pub ms: u64,
    /// Of a hundred honest replicas, those that have the same root, in the worst round.
    pub same: usize,
}

/// Bytes that a replica hears in a round if nothing is lost or late: three headers, and two
/// summaries of each of three triangles on every level above.
#[must_use]
pub fn formula(level: u8) -> u64 {
    let plan = Plan {
        level: 0,
        until_us: 2 * EPOCH_US,
        payments: 0,
        is_wild: false,
        jump: (0, 0),
        stops: BTreeMap::new(),
    };
    let Ledger { network, mut headers } = Ledger::draw(&plan, &mut Random::new(1));
    let change = ChannelChange {
        peer: ShardAddress::ROOT,
        sent: Default::default(),
        received: Default::default(),
    };
    let changes = vec![change; CHANNELS.min(ShardAddress::count(level) as usize - 1)];
    let mut sample = CertifiedHeader {
        changes: ChannelChanges(Bounded::truncated(changes)),
        ..headers.remove(0).certified
    };
    sample.header.levels = SierpinskiClock::new(level);
    let summary = |above: u8| {
        let summary =
            Summary { outside: SierpinskiClock::new(above), ..Summary::of(0, &sample.header) };
        let by = NodeId::follower(ShardAddress::ROOT);
        Message::Summary(Box::new(SignedSummary::new(
            summary,
            by,
            &network.committees[0],
            &StandIn::new(0),
        )))
    };
    let summaries: usize = (1..level).map(|above| summary(above).to_bytes().len()).sum();
    (3 * Message::Header(Box::new(sample)).to_bytes().len() + 6 * summaries) as u64
}

/// Runs a network in which nothing is wrong.
///
/// # Panics
/// If a replica ends a round with a false root.
#[must_use]
pub fn healthy(level: u8, seed: u64) -> Traffic {
    let rounds = run(Options { level, ..Options::default() }, seed);
    assert!(rounds.range(2..).all(|(_, round)| round.right == round.cuts), "{rounds:#?}");
    steady(&rounds)
}

/// Runs a network of at least 27 shards. A triangle with a 27th of them dies, and so do one more
/// shard and a replica of every tenth. One replica in each ninth of the network lies, and all tell
/// the same lies.
///
/// # Panics
/// If a replica ends a round with a false root before anything has died, or ever with a lie in its
/// sum.
#[must_use]
pub fn troubled(level: u8, seed: u64) -> Traffic {
    let shards = ShardAddress::count(level);
    let is_dead = |shard, replica| {
        shard < shards / 27 || shard == shards / 2 || (shard % 10, replica) == (0, 1)
    };
    let liars =
        chosen(level, |shard, replica| (shard + 1).is_multiple_of(shards / 9) && replica == 0);
    let rounds =
        run(Options { level, dead: chosen(level, is_dead), liars, ..Options::default() }, seed);
    assert!(
        rounds.range(2..TROUBLE - 1).all(|(_, round)| round.right == round.cuts),
        "{rounds:#?}"
    );
    steady(&rounds)
}

fn steady(rounds: &BTreeMap<u64, Round>) -> Traffic {
    let rounds = || rounds.range(TROUBLE + 4..ROUNDS).map(|(_, round)| round);
    let mean = |of: fn(&Round) -> u64| rounds().map(of).sum::<u64>() / rounds().count() as u64;
    let same = rounds().map(|round| round.same).min().unwrap_or(0);
    Traffic { bytes: mean(|round| round.bytes), ms: mean(|round| round.ms.0), same }
}

/// Prints a line of JSON for each height: the formula, and up to `level` what the simulator finds.
pub fn print(level: u8, seed: u64) {
    let json = |found: Option<Traffic>| match found {
        Some(Traffic { bytes, ms, same }) => {
            format!(r#"{{"bytes":{bytes},"ms":{ms},"same":{same}}}"#)
        }
        None => "null".to_owned(),
    };
    for height in 1..=ShardAddress::MAX_LEVEL {
        let healthy = json((height <= level).then(|| healthy(height, seed)));
        let troubled = json((3..=level).contains(&height).then(|| troubled(height, seed)));
        let (shards, formula) = (ShardAddress::count(height), formula(height));
        println!(
            r#"{{"shards":{shards},"formula":{formula},"healthy":{healthy},"troubled":{troubled}}}"#
        );
    }
}
