//! Which proofs are made, and by whom.

use crate::crew::{Crew, REST};
use crate::model::{MINUTE, Network};
use smt_proofs::{Action, Settings, Worker};
use std::time::Duration;

const NONE: [&str; 0] = [];
const ALL_OF_81: [&str; 4] = ["0 by 0", "1 by 1", "2 by 2", "root by 1"];

#[test]
fn only_changed_triangles_are_proven_again() {
    let mut network = Network::new(5);
    let mut crew = Crew::new(&network, 2);
    let first = crew.run(&mut network, 5);
    assert_eq!(first[9..], ["0 by 0.1", "1 by 1.1", "2 by 2.1", "root by 1.0"]);
    assert_eq!(crew.run(&mut network, 3), NONE);
    network.pay(242, 242);
    assert_eq!(crew.run(&mut network, 5), ["2.2 by 2.2", "2 by 2.1", "root by 1.0"]);
    network.pay(0, 100);
    assert_eq!(
        crew.run(&mut network, 5),
        ["0.0 by 0.0", "1.0 by 1.0", "0 by 0.1", "1 by 1.1", "root by 1.0"]
    );
    assert_eq!([0, 100].map(|shard| network.proven(shard).supply.0), [999, 1001]);
    assert_eq!(network.proven(30).epoch.0, 1);
}

#[test]
fn a_network_at_rest_is_proven_again_after_a_while_and_restarted_workers_repeat_nothing() {
    let (mut network, _) = Crew::settled(4);
    let mut crew = Crew::new(&network, 1);
    assert_eq!(crew.run(&mut network, 3), NONE);
    network.pass(REST * MINUTE);
    assert_eq!(crew.run(&mut network, 5), ALL_OF_81);
}

#[test]
fn fewer_workers_make_the_same_proofs() {
    for level in [0, 1] {
        let mut network = Network::new(5);
        assert_eq!(Crew::new(&network, level).run(&mut network, 10).len(), 9 + 4);
        assert_eq!(network.proven(242).epoch.0, 1);
    }
}

#[test]
fn the_next_worker_takes_over_a_step_and_a_join() {
    let (mut network, mut crew) = Crew::settled(4);
    crew.kill("1");
    network.pay(30, 0);
    assert_eq!(crew.run(&mut network, 10), ["0 by 0", "1 by 2", "root by 2"]);
    assert_eq!(network.proven(30).supply.0, 999);
    crew.start(&network, "1");
    network.pay(30, 31);
    assert_eq!(crew.run(&mut network, 4), ["1 by 1", "root by 1"]);
}

#[test]
fn the_last_of_nine_workers_does_everything() {
    let mut network = Network::new(5);
    let mut crew = Crew::new(&network, 0);
    crew.kill("root");
    crew.start(&network, "2.2");
    assert_eq!(crew.run(&mut network, 75).len(), 9 + 4);
    assert_eq!(network.proven(0).epoch.0, 1);
}

#[test]
fn slow_workers_that_start_in_different_rounds_find_together_under_load() {
    let mut network = Network::new(4);
    let mut crew = Crew::new(&network, 1);
    crew.step_seconds = 5 * MINUTE;
    let load = |network: &mut Network| {
        if network.now.is_multiple_of(MINUTE) {
            [(0, 30), (30, 60), (60, 1)]
                .into_iter()
                .for_each(|(payer, payee)| network.pay(payer, payee));
        }
    };
    for home in ["0", "1", "2"] {
        crew.start(&network, home);
        crew.run_beside(&mut network, 1, load);
    }
    let proofs = crew.run_beside(&mut network, 60, load);
    let rounds: Vec<_> = proofs.split_inclusive(|proof| proof.starts_with("root")).collect();
    assert_eq!([rounds[1].len(), rounds[2].len()], [4, 4], "{proofs:?}");
    assert!(proofs.iter().all(|proof| ALL_OF_81.contains(&proof.as_str())), "{proofs:?}");
    assert!(network.proven(0).epoch.0 > 30);
}

#[test]
fn after_all_proofs_are_lost_each_hand_over_of_a_shard_costs_one_step() {
    let (mut network, mut crew) = Crew::settled(4);
    for shard in [3, 4, 3] {
        network.pay(60, shard);
        network.replace_seat(shard);
        assert_eq!(
            crew.run(&mut network, 4),
            ["0 by 0", "2 by 2", "root by 1", "0 by 0", "root by 1"]
        );
    }
    network.lose_proofs();
    let proofs = Crew::new(&network, 1).run(&mut network, 5);
    assert_eq!(proofs, ["0 by 0", "1 by 1", "2 by 2", "0 by 0", "0 by 0", "root by 1"]);
    assert_eq!(network.proven(3).committee, network.shards[3].next.committee);
}

#[test]
fn dead_shards_and_triangles_keep_their_last_headers() {
    let (mut network, mut crew) = Crew::settled(4);
    network.shards[53..].iter_mut().for_each(|shard| shard.is_dead = true);
    network.pay(0, 30);
    crew.run(&mut network, 5);
    assert_eq!((network.proven(30).supply.0, network.proven(53).epoch.0), (1001, 5));
    assert_eq!(crew.run(&mut network, 3), NONE);
}

#[test]
fn the_global_proof_waits_for_a_lost_header_whose_money_has_arrived() {
    let (mut network, mut crew) = Crew::settled(4);
    network.pay(60, 0);
    network.shards[60].is_lost = true;
    assert_eq!(crew.run(&mut network, 10), ["0 by 0"]);
    assert_eq!(network.proven(0).supply.0, 1000);
    network.shards[60].is_lost = false;
    assert_eq!(crew.run(&mut network, 3), ["2 by 2", "root by 1"]);
    assert_eq!(network.proven(0).supply.0, 1001);
}

#[test]
fn money_from_a_shard_that_is_an_hour_ahead_is_proven() {
    let (mut network, mut crew) = Crew::settled(4);
    network.shards[60].ahead = 60 * MINUTE;
    network.pay(60, 0);
    crew.run(&mut network, 5);
    assert_eq!([60, 0].map(|shard| network.proven(shard).supply.0), [999, 1001]);
}

#[test]
fn a_worker_goes_back_with_the_clock_of_its_node() {
    let (mut network, mut crew) = Crew::settled(4);
    let (now, nodes) = (network.now, network.nodes.clone());
    network.now += 60 * MINUTE;
    (0..2).for_each(|_| crew.look(&mut network));
    // The nodes forget the proofs of that round when they start anew.
    (network.now, network.nodes) = (now, nodes);
    network.pay(0, 27);
    crew.run(&mut network, 15);
    assert_eq!(network.proven(27).supply.0, 1001);
}

#[test]
fn a_header_that_makes_money_is_left_out() {
    let (mut network, mut crew) = Crew::settled(4);
    network.shards[1].next.supply.0 += 1;
    network.pay(0, 60);
    crew.run(&mut network, 4);
    assert_eq!([0, 1].map(|shard| network.proven(shard).supply.0), [999, 1000]);
}

#[test]
fn money_that_nobody_has_sent_gets_no_global_proof() {
    let (mut network, mut crew) = Crew::settled(4);
    network.shards[1].next.supply.0 += 1;
    network.shards[1].next.levels.levels[0][0].received += 1;
    assert_eq!(crew.run(&mut network, 8), ["0 by 0"]);
    assert_eq!(network.proven(1).supply.0, 1000);
}

#[test]
fn a_slow_search_does_not_use_up_the_turn_of_another_worker() {
    let (mut network, mut crew) = Crew::settled(4);
    crew.kill("2");
    network.pay(60, 61);
    crew.run(&mut network, 2);
    let (home, patience) = ("0".parse().unwrap(), Duration::from_secs(100));
    let mut worker =
        Worker::new(Settings { tiling: network.tiling, home, patience, rest: Duration::MAX });
    while let Ok(Action::Submit(kept)) = worker.next(&network, Duration::ZERO) {
        assert_eq!(network.submit(&kept), Ok(true));
    }
    let takes_over =
        |now| matches!(worker.next(&network, Duration::from_secs(now)), Ok(Action::Prove(_)));
    assert_eq!([500, 599, 600].map(takes_over), [false, false, true]);
}
