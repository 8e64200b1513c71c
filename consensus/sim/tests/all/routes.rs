//! Credits that pass through other shards. Districts have three shards here, and replicas reach
//! only their partners.

mod backlog;

use smt_consensus::ports::Column;
use smt_consensus::prune::{Horizon, Pruner};
use smt_consensus::stored::{self, HistoryRow};
use smt_consensus::{Event, Ledger as _, channels, index};
use smt_sim::closing::Trial;
use smt_sim::forge;
use smt_sim::lab::{Lab, Mail, pay};
use smt_sim::shape::{SHRUNK, Shape, shape_along};
use smt_sim::store::Store;
use smt_sim::watch::PlainRoutes;
use smt_types::credit::{Channel, Parcel};
use smt_types::message::Message;
use smt_types::{Canonical, Epoch, Limits, PaymentId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const SECOND: u64 = 1_000_000;

/// A watched network without gossip, in which only partners are connected.
fn sparse(shape: &Arc<Shape>) -> Trial {
    let mut trial = Trial::new(shape);
    (trial.lab.is_sparse, trial.lab.gossips) = (true, false);
    trial
}

fn shrunk(level: u8) -> Trial {
    sparse(&shape_along(level, 3, Limits::DEVELOPMENT, SHRUNK))
}

/// The payments that a replica has reported as credited, in order.
fn credited(lab: &Lab, node: usize) -> Vec<PaymentId> {
    let of_node = lab.events.iter().filter(|(at, _)| *at == node);
    of_node
        .flat_map(|(_, event)| if let Event::Credited(_, all) = event { &all[..] } else { &[] })
        .map(|(id, ..)| *id)
        .collect()
}

/// The first owner of shard number `start` pays the second owner of shard number `home`.
fn pay_across(trial: &mut Trial, start: usize, home: usize) -> PaymentId {
    let (payer, payee) = (trial.lab.owner(3 * start, 0), trial.lab.owner(3 * home, 1));
    let seq = trial.lab.replica(3 * start).ledger().account(&payer.address).unwrap().next_seq;
    let payment = pay(&payer, seq.0, payee.address, 1);
    trial.pay(0, &payment);
    trial.lab.deliver(|_| true);
    payment.payment.id()
}

#[test]
fn a_dead_relay_delays_only_the_credits_whose_route_it_lies_on() {
    // The way from 0.0.0 to 1.1.1 leads through 1.0.0 and 1.1.0.
    const BEFORE: usize = 9;
    const DEAD: usize = 12;
    let mut trial = shrunk(3);
    let (shards, routes) = (trial.lab.shape.shards.clone(), PlainRoutes::of(&trial.lab.shape));
    assert_eq!(
        routes.route(shards[0], shards[13]),
        [0, BEFORE, DEAD, 13].map(|number| shards[number])
    );
    (3 * DEAD..3 * DEAD + 3).for_each(|node| trial.lab.stop(node));
    let pairs = (0..27).flat_map(|start| (0..27).map(move |home| (start, home)));
    let pairs: Vec<(usize, usize)> =
        pairs.filter(|(start, home)| start != home && *start != DEAD).collect();
    let mut paid: BTreeMap<(usize, usize), Vec<PaymentId>> = BTreeMap::new();
    // The second round finds a backlog for the dead shard in the one before it.
    for _ in 0..2 {
        let epoch = trial.lab.replica(3 * BEFORE).decided();
        for &(start, home) in &pairs {
            paid.entry((start, home)).or_default().push(pay_across(&mut trial, start, home));
        }
        trial.lab.live(5 * SECOND, |_| true);
        assert!(
            trial.lab.replica(3 * BEFORE).decided().0 >= epoch.0 + 4,
            "the shard before the dead one cuts on"
        );
        let arrived: BTreeSet<PaymentId> =
            (0..27).flat_map(|home| credited(&trial.lab, 3 * home)).collect();
        for (&(start, home), ids) in &paid {
            let route = routes.route(shards[start], shards[home]);
            assert!(
                ids.iter().all(|id| arrived.contains(id) != route.contains(&shards[DEAD])),
                "{route:?}"
            );
        }
    }

    (3 * DEAD..3 * DEAD + 3).for_each(|node| trial.lab.start(node));
    trial.settle(0).unwrap();
    for node in 0..81 {
        let arrived = credited(&trial.lab, node);
        let flows: Vec<_> =
            paid.iter().filter(|((_, home), _)| *home == node / 3).map(|(_, ids)| ids).collect();
        assert_eq!(arrived.len(), 2 * flows.len(), "replica {node}");
        for ids in flows {
            assert!(arrived.iter().filter(|id| ids.contains(id)).eq(ids), "replica {node}");
        }
    }
}

/// The way from 0.0.0 to 1.1.1 has three hops, and the payer's cut is the first.
#[test]
fn each_hop_takes_one_epoch() {
    const HOME: usize = 13;
    let mut trial = shrunk(3);
    let id = pay_across(&mut trial, 0, HOME);
    trial.lab.live(4 * SECOND + SECOND / 2, |_| true);
    assert_eq!(trial.lab.replica(3 * HOME).decided(), Epoch(4));
    assert_eq!(credited(&trial.lab, 3 * HOME), [id]);
}

/// The keys of shard 0.0 sign one credit. Shards are given by their numbers: 0 to 2 form the first
/// district, and 3 is 1.0.
#[test]
fn a_credit_off_its_route_is_refused() {
    let mut start = Lab::of(&shape_along(2, 3, Limits::DEVELOPMENT, SHRUNK));
    (0..3).for_each(|node| start.stop(node));
    for (payer, payee, destination, is_taken, why) in [
        (0, 1, 1, true, "it goes straight within the district"),
        (0, 4, 3, true, "this is its first hop"),
        (3, 1, 1, true, "this is its last hop"),
        (2, 1, 1, false, "its payer's shard would send it straight"),
        (4, 1, 1, false, "its route enters the district elsewhere"),
        (3, 6, 6, false, "its route does not enter the district"),
        (0, 2, 1, false, "it makes a detour within the district"),
        (0, 4, 1, false, "it corrects the lower trit first"),
        (0, 7, 3, false, "it goes to the wrong district"),
        (0, 0, 1, false, "it has arrived already"),
        (0, 4, 4, false, "the shards are not adjacent"),
    ] {
        let mut lab = start.copy();
        let (source, payee_node) = (lab.shape.shards[0], 3 * payee);
        let [payer, payee] = [lab.owner(3 * payer, 0).address, lab.owner(payee_node, 1).address];
        let parcels =
            Parcel::pack(Channel::default(), [forge::credit(payer, 0, [1; 32], payee, 5)]).unwrap();
        let bundle = forge::bundle(&lab, Epoch(1), lab.shape.shards[destination], parcels);
        let nodes = 3 * destination..3 * destination + 3;
        nodes
            .clone()
            .for_each(|node| lab.hand(0, node, Message::Credits(Box::new(bundle.clone()))));
        lab.live(3_200_000, |_| true);
        for node in nodes {
            let (replica, rows) = (lab.replica(node), lab.places[node].store.len(Column::Inbox));
            assert_eq!(
                (replica.ledger().cursor(source).count, rows),
                (is_taken.into(), is_taken.into()),
                "{why}"
            );
            assert!(replica.decided() >= Epoch(3), "{why}");
        }
        assert_eq!(credited(&lab, payee_node).len(), usize::from(is_taken), "{why}");
    }
}

/// Among nine shards, the number of the one that passes credits from the first shard on to the
/// fifth, and its first replica.
const RELAY: usize = 3;
const RELAY_NODE: usize = 3 * RELAY;

fn rows(store: &Store, column: Column) -> Vec<(&[u8], &[u8])> {
    store.rows().filter(|(of, ..)| *of == column).map(|(_, key, value)| (key, value)).collect()
}

#[test]
fn pruning_at_a_relay_leaves_only_the_newest_headers_of_its_channels() {
    let mut trial = shrunk(2);
    let shards = trial.lab.shape.shards.clone();
    let (here, peers, mut pruner) =
        (shards[RELAY], [shards[0], shards[4]], Pruner::new(shards[RELAY]));
    let mut headers_left = Vec::new();
    // In the second round, the headers that the first one has spared are old too.
    for _ in 0..2 {
        for homes in [&[4, 4][..], &[4, RELAY, 4], &[4]] {
            homes.iter().for_each(|home| _ = pay_across(&mut trial, 0, *home));
            trial.lab.live(SECOND, |_| true);
        }
        trial.lab.live(10 * SECOND, |_| true);
        let (decided, store) =
            (trial.lab.replica(RELAY_NODE).decided(), &mut trial.lab.places[RELAY_NODE].store);
        let newest = |store: &Store| {
            peers.map(|peer| {
                [channels::own_header_for(store, here, peer), stored::linked_header(store, peer)]
            })
        };
        let before = newest(store);
        assert!(before.as_flattened().iter().all(Option::is_some));
        assert_eq!([Column::Inbox, Column::Outbox].map(|column| store.len(column)), [3, 3]);

        let mut horizon = Horizon::new(store, here, decided, 3);
        horizon.headers.values_mut().for_each(|first| *first = horizon.epoch);
        while let writes @ [_, ..] = pruner.next(&*store, &horizon).as_slice() {
            store.write(writes);
        }
        for column in [Column::Inbox, Column::Outbox, Column::Indexed] {
            assert_eq!(store.len(column), 0, "{column:?}");
        }
        assert_eq!(newest(store), before);
        headers_left.push(store.len(Column::Header));
        store.sync();
    }
    assert_eq!(headers_left[0], headers_left[1]);

    trial.lab.restart(RELAY_NODE);
    trial.lab.stop(RELAY_NODE + 1);
    let id = pay_across(&mut trial, 0, 4);
    trial.lab.live(6 * SECOND, |_| true);
    assert_eq!(credited(&trial.lab, 12).last(), Some(&id));
    trial.check().unwrap();
}

#[test]
fn the_index_tells_relayed_credits_from_own_ones() {
    let mut trial = shrunk(2);
    let homes = [4, RELAY, 5, 4, RELAY, 4];
    let ids = homes.map(|home| pay_across(&mut trial, 0, home));
    let lab = &mut trial.lab;
    let end = lab.now + 5 * SECOND;
    while lab.places[RELAY_NODE].store.len(Column::Indexed) == 0 {
        assert!(lab.now < end, "the relay consumes nothing");
        lab.live(5_000, |_| true);
    }
    let store = &mut lab.places[RELAY_NODE].store;
    assert_eq!((store.len(Column::Inbox), store.unrepeatable_cut()), (1, None));
    store.sync();
    lab.restart(RELAY_NODE);
    lab.live(3 * SECOND, |_| true);

    let [restarted, mate] = [0, 1].map(|seat| &lab.places[RELAY_NODE + seat].store);
    for (column, count) in [(Column::Credited, 2), (Column::History, 2), (Column::Indexed, 1)] {
        assert_eq!(
            (rows(restarted, column), restarted.len(column)),
            (rows(mate, column), count),
            "{column:?}"
        );
    }
    let own = [ids[1], ids[4]];
    let history = rows(restarted, Column::History).into_iter().map(|(_, row)| {
        let Ok(HistoryRow::Credit(source, number)) = HistoryRow::from_bytes(row, row.len()) else {
            panic!("{row:?}")
        };
        stored::credit(restarted, source, number).unwrap().payment
    });
    assert_eq!(history.collect::<Vec<_>>(), own);
    let (_, recorded) =
        index::contents(restarted, stored::CREDITED.get(restarted, own[0]).unwrap()).unwrap();
    assert!(recorded.iter().map(|credit| credit.payment).eq(own));
    trial.settle(0).unwrap();
}
