//! What the tests try against true statements: changes after which somebody has signed and described everything anew.

use crate::common::{Keys, NETWORK, Network, keys, sign};
use smt_types::crypto::{Field, poseidon};
use smt_types::hierarchy::global_root;
use smt_types::{
    Committee, Digest, Epoch, JubSignature, Lamport, NetworkId, ReplicaIndex, ShardAddress, SnapshotHeader,
};
use smt_zk::{Statement, Step};

/// Three shards, three statements: genesis; shards 0 and 1 pay, shard 2 is carried over; shards 1 and 2 take most of it in,
/// two epochs at once, shard 0 is carried over.
pub(crate) fn three() -> (Network, Vec<Statement>, SnapshotHeader) {
    let mut network = Network::new(1, 3, 1000);
    let first = network.genesis();
    let paid = network.cut(0, &[(1, 100), (2, 30)], &[]);
    let older = network.cut(1, &[(2, 7)], &[]);
    let paid_too = network.cut(1, &[(0, 50)], &[0]);
    let certified = [paid, older.clone(), paid_too];
    let second = network.next(&first, &certified);
    let certified = [network.cut(1, &[], &[]), network.cut(1, &[(2, 1)], &[]), network.cut(2, &[], &[0, 1])];
    let third = network.next(&second, &certified);
    (network, vec![first, second, third], older.header)
}

fn root(headers: &[SnapshotHeader]) -> Field {
    global_root(headers[0].shard.level(), &headers.iter().map(SnapshotHeader::poseidon).collect::<Vec<_>>()).unwrap()
}

pub(crate) fn news(statement: &Statement) -> Vec<SnapshotHeader> {
    statement.steps.iter().map(|step| step.new.clone()).collect()
}

/// State n says what the headers say, whatever they are.
pub(crate) fn describe(statement: &mut Statement) {
    let headers = news(statement);
    statement.current.global_root = root(&headers);
    statement.current.epoch = headers.iter().map(|header| header.epoch).min().unwrap();
    statement.current.time_us = headers.iter().map(|header| header.dense.time_us).max().unwrap();
}

/// State n - 1 has the previous headers, whatever they are.
pub(crate) fn describe_previous(statement: &mut Statement) {
    let headers: Vec<SnapshotHeader> = statement.steps.iter().map(|step| step.old.clone()).collect();
    statement.previous.as_mut().unwrap().global_root = root(&headers);
}

/// Both states are of the statement's origin, whatever it is.
fn move_origin(statement: &mut Statement) {
    let Statement { origin, previous, current, .. } = statement;
    for state in previous.iter_mut().chain([current]) {
        (state.genesis, state.supply, state.vk_hash) = (origin.hash(), origin.supply, origin.vk_hash);
    }
}

/// Another committee for a shard: its secrets, and who it is.
fn strangers(shard: ShardAddress) -> (Vec<Keys>, Committee) {
    let keys = keys(shard.index(), 3, 2);
    let proofs = keys.iter().map(Keys::prove).collect();
    (keys, Committee::new(NETWORK, shard, proofs).unwrap())
}

/// Another committee signs the new header of shard 1, which names it.
pub(crate) fn replace_committee(statement: &mut Statement) {
    let Step { new, committee, signatures, .. } = &mut statement.steps[1];
    let (keys, other) = strangers(new.shard);
    new.committee = other.element();
    *signatures = Some(sign(new, &other, &keys));
    *committee = other;
    describe(statement);
}

/// Its name, and what it changes.
pub(crate) type Attack<'a> = (&'static str, Box<dyn Fn(&mut Statement) + 'a>);

/// What an attacker may try at number 2, the committees' help included: an altered header is signed by its committee.
pub(crate) fn attacks<'a>(network: &'a Network, older: &'a SnapshotHeader) -> Vec<Attack<'a>> {
    let sign_again = |statement: &mut Statement, shard: usize| {
        let header = &statement.steps[shard].new;
        let signatures = sign(header, &statement.steps[shard].committee, &network.shards[shard].keys);
        statement.steps[shard].signatures = Some(signatures);
        describe(statement);
    };
    let mut list: Vec<Attack<'a>> = Vec::new();
    let mut add = |what, attack: Box<dyn Fn(&mut Statement) + 'a>| list.push((what, attack));
    // A change of a new header, signed and described.
    macro_rules! header {
        ($what:literal, $shard:literal, |$header:ident| $change:expr) => {
            add(
                $what,
                Box::new(move |statement| {
                    let $header = &mut statement.steps[$shard].new;
                    $change;
                    sign_again(statement, $shard);
                }),
            )
        };
    }
    // Any other change.
    macro_rules! change {
        ($what:literal, |$statement:ident| $change:expr) => {
            add($what, Box::new(move |$statement: &mut Statement| $change))
        };
    }
    macro_rules! previous {
        ($what:literal, |$state:ident| $change:expr) => {
            change!($what, |statement| {
                let $state = statement.previous.as_mut().unwrap();
                $change
            })
        };
    }

    change!("a skipped number", |statement| statement.current.number += 1);
    change!("the number before again", |statement| statement.current.number -= 1);
    change!("number 0 with a state before it", |statement| statement.current.number = 0);
    change!("no state before number 2", |statement| statement.previous = None);
    previous!("a state of another genesis before", |state| state.genesis = poseidon(&[state.genesis]));
    previous!("a state under another key before", |state| state.vk_hash = poseidon(&[state.genesis]));
    previous!("a state of another supply before", |state| state.supply.0 += 1);
    previous!("another global root before", |state| state.global_root = poseidon(&[state.global_root]));
    change!("another genesis", |statement| statement.current.genesis = poseidon(&[statement.current.genesis]));
    change!("a state of another supply", |statement| statement.current.supply.0 += 1);
    change!("another global root", |statement| {
        statement.current.global_root = poseidon(&[statement.current.global_root]);
    });
    change!("another genesis file", |statement| statement.origin.file = Digest([1; 32]));
    change!("another genesis root", |statement| statement.origin.global_root = Field::ZERO);
    change!("a genesis of another network", |statement| statement.origin.network = NetworkId(8));
    change!("a smaller epoch", |statement| statement.current.epoch.0 -= 1);
    change!("a larger epoch", |statement| statement.current.epoch.0 += 1);
    change!("an earlier time", |statement| statement.current.time_us -= 1);
    change!("a later time", |statement| statement.current.time_us += 1);

    change!("previous headers other than those under the root", |statement| {
        let step = &mut statement.steps[0];
        step.old.state = Digest([9; 32]);
        step.new = step.old.clone();
        describe(statement);
    });
    change!("two shards' headers exchanged", |statement| {
        statement.steps.swap(1, 2);
        describe(statement);
    });
    change!("another shard's header at a leaf", |statement| {
        let Step { new, signatures, .. } = statement.steps[1].clone();
        (statement.steps[2].new, statement.steps[2].signatures) = (new, signatures);
        describe(statement);
    });
    change!("another shard's header before", |statement| {
        statement.steps[2].old = statement.steps[0].old.clone();
        describe_previous(statement);
    });
    change!("a replayed header", |statement| {
        statement.steps[1].new = older.clone();
        sign_again(statement, 1);
    });
    change!("the same header signed again", |statement| {
        statement.steps[2].new = statement.steps[2].old.clone();
        sign_again(statement, 2);
    });
    change!("another header carried over", |statement| statement.steps[1].signatures = None);
    header!("another header of the same epoch", 1, |header| header.epoch = Epoch(2));

    change!("one signature missing", |statement| {
        statement.steps[1].signatures.as_mut().unwrap()[1].jub = JubSignature([0; 64]);
    });
    change!("one signature doubled", |statement| {
        let signatures = statement.steps[1].signatures.as_mut().unwrap();
        signatures[1] = signatures[0].clone();
    });
    change!("a signature under another's name", |statement| {
        statement.steps[1].signatures.as_mut().unwrap()[1].replica = ReplicaIndex(0);
    });
    change!("a signature of another shard's replica", |statement| {
        let signature = statement.steps[1].new.sign(ReplicaIndex(2), &network.shards[2].keys[2]);
        statement.steps[1].signatures.as_mut().unwrap()[1] = signature;
    });
    change!("signatures of another header", |statement| {
        statement.steps[1].signatures = Some(sign(older, &network.committees[1], &network.shards[1].keys));
    });
    change!("a committee that the previous header does not name", |statement| replace_committee(statement));
    change!("a previous header that names another committee as the next", |statement| {
        let step = &mut statement.steps[1];
        step.old.next = strangers(step.old.shard).1.element();
        describe_previous(statement);
    });
    change!("a previous header with another next committee than under the root", |statement| {
        replace_committee(statement);
        let step = &mut statement.steps[1];
        step.old.next = step.new.committee;
    });
    change!("keys that are not those of the committee that the header names", |statement| {
        let named = statement.steps[1].new.committee;
        replace_committee(statement);
        statement.steps[1].new.committee = named;
        describe(statement);
    });
    header!("a header that names another committee", 1, |header| header.committee = Field::from_u64(3));
    header!("a header of another network", 1, |header| header.network = NetworkId(8));

    header!("a lower Lamport time", 1, |header| header.lamport = Lamport(5));
    header!("an earlier D", 1, |header| header.dense.time_us = 1_770_000_000_000_000);
    change!("a D that differs in its replica alone", |statement| {
        let dense = statement.steps[1].old.dense;
        statement.steps[1].new.dense = dense;
        statement.steps[1].new.dense.replica -= 1;
        statement.steps[1].new.dense.counter += 1;
        sign_again(statement, 1);
    });
    change!("a D that differs in its counter alone", |statement| {
        statement.steps[1].new.dense = statement.steps[1].old.dense;
        statement.steps[1].new.dense.counter -= 1;
        sign_again(statement, 1);
    });
    // What is sent or received goes down, and the supply with it: nothing but the order of counters is hurt.
    header!("a lower sum sent", 1, |header| {
        header.levels.levels[0][0].sent -= 1;
        header.supply.0 += 1;
    });
    change!("a lower sum received", |statement| {
        let step = &mut statement.steps[1];
        step.new.levels.levels[0][0].received = step.old.levels.levels[0][0].received - 1;
        step.new.supply.0 -= 1;
        sign_again(statement, 1);
    });
    header!("a lower epoch consumed", 1, |header| header.levels.levels[0][0].epoch = 0);

    header!("one unit of money created", 1, |header| header.supply.0 += 1);
    header!("one unit of money destroyed", 1, |header| header.supply.0 -= 1);
    change!("one unit moved without being sent", |statement| {
        statement.steps[1].new.supply.0 += 1;
        statement.steps[2].new.supply.0 -= 1;
        sign_again(statement, 1);
        sign_again(statement, 2);
    });
    header!("one unit sent that stays", 2, |header| header.levels.levels[0][0].sent += 1);
    header!("one unit received that does not come", 2, |header| header.levels.levels[0][0].received += 1);
    // More than was sent, with the supply that goes with it: supplies and all in flight still add up.
    header!("one unit received more than sent", 2, |header| {
        header.levels.levels[0][0].received += 1;
        header.supply.0 += 1;
    });
    change!("one unit created before", |statement| {
        statement.steps[0].old.supply.0 += 1;
        statement.steps[0].new.supply.0 += 1;
        describe(statement);
        describe_previous(statement);
    });
    change!("a genesis of one unit less", |statement| {
        statement.origin.supply.0 -= 1;
        move_origin(statement);
    });
    list
}

/// Attacks at number 0, where there is no state before: the genesis hash is the attacker's unless it is said otherwise.
pub(crate) fn genesis_attacks() -> Vec<Attack<'static>> {
    fn alter(statement: &mut Statement, change: impl Fn(&mut SnapshotHeader)) {
        change(&mut statement.steps[1].new);
        statement.steps[1].old = statement.steps[1].new.clone();
        describe(statement);
    }
    fn replace_genesis_committee(statement: &mut Statement) {
        let committee = strangers(statement.steps[1].new.shard).1;
        alter(statement, |header| header.committee = committee.element());
        statement.steps[1].committee = committee;
    }
    macro_rules! counter {
        ($what:literal, |$header:ident| $change:expr) => {
            (
                $what,
                Box::new(|statement: &mut Statement| {
                    alter(statement, |$header| $change);
                    statement.origin.global_root = statement.current.global_root;
                    move_origin(statement);
                }) as Box<dyn Fn(&mut Statement)>,
            )
        };
    }
    vec![
        ("number 0 with another root", Box::new(|statement| alter(statement, |header| header.state = Digest([5; 32])))),
        ("number 1 without a state before it", Box::new(|statement| statement.current.number = 1)),
        ("number 0 with a state before it", Box::new(|statement| statement.previous = Some(statement.current.clone()))),
        ("number 0 with another committee", Box::new(replace_genesis_committee)),
        ("another genesis hash", Box::new(|statement| statement.current.genesis = Field::from_u64(1))),
        counter!("a genesis of epoch 1", |header| header.epoch = Epoch(1)),
        counter!("a genesis with Lamport time 1", |header| header.lamport = Lamport(1)),
        counter!("a genesis with a time", |header| header.dense.time_us = 1),
        counter!("a genesis with a replica in D", |header| header.dense.replica = 1),
        counter!("a genesis with a counter in D", |header| header.dense.counter = 1),
        counter!("a genesis that has sent", |header| {
            header.levels.levels[0][1].sent = 1;
            header.supply.0 -= 1;
        }),
        counter!("a genesis that has consumed an epoch", |header| header.levels.levels[0][1].epoch = 1),
        counter!("a genesis of more money than it says", |header| header.supply.0 += 1),
    ]
}
