//! Lanes and expiry. Entry n of a [`World`] has the time of n seconds.

use super::*;
use smt_types::operation::LIFETIME_US;

const SECOND: u64 = 1_000_000;

fn add(world: &World, lane: u64, seq: u64, expires_us: u64) -> SignedOperation {
    let signed = world.sign(ANN, built_in(ShardAddress::ROOT), 3, &("n", 1));
    // The ledger checks no signatures.
    SignedOperation {
        operation: Operation { lane, seq: Seq(seq), expires_us, ..signed.operation },
        ..signed
    }
}

#[test]
fn an_operation_runs_only_in_the_ten_minutes_before_it_expires() {
    let last = SECOND + LIFETIME_US;
    for (expires_us, runs) in
        [(0, 0), (SECOND, 0), (SECOND + 1, 1), (last, 1), (last + 1, 0), (u64::MAX, 0)]
    {
        let mut world = World::new(Rules::OBJECTS);
        assert_eq!(world.run(vec![add(&world, 7, 0, expires_us)]).len(), runs, "{expires_us}");
    }
}

#[test]
fn each_lane_has_its_own_order() {
    let mut world = World::new(Rules::OBJECTS);
    let calls = [(1, 1), (1, 0), (2, 0), (1, 0), (1, 1), (2, 2)];
    let ran = world
        .items(calls.map(|(lane, seq)| Item::Operation(add(&world, lane, seq, CALL_US))).into());
    assert_eq!(ran.iter().map(|ran| ran.ordinal - ordinal(1, 0)).collect::<Vec<_>>(), [1, 2, 4]);
}

#[test]
fn an_operation_never_runs_again_before_or_after_its_lane_is_forgotten() {
    let mut world = World::new(Rules::OBJECTS);
    let both = vec![add(&world, 7, 0, 5 * SECOND + 1), add(&world, 7, 1, 2 * SECOND)];
    assert_eq!(world.run(both.clone()).len(), 2);
    let rows = world.live.states.len();
    for _ in 0..8 {
        assert_eq!(world.run(both.clone()), []);
    }
    assert_eq!(world.live.states.len(), rows - 2);
    let [stale, new] = [2, 0].map(|seq| add(&world, 7, seq, CALL_US));
    assert_eq!(
        [world.run(vec![stale]).len(), world.run(vec![new]).len()],
        [0, 1],
        "the lane begins anew"
    );
}

#[test]
fn lanes_leave_nothing_behind() {
    let mut world = World::new(Rules::OBJECTS);
    let first = add(&world, 0, 0, 2 * SECOND);
    world.run(vec![first.clone()]);
    let rows = world.live.states.len() - 2;
    let call = |lane, expires_us| SignedOperation {
        operation: Operation { lane, expires_us, ..first.operation.clone() },
        ..first.clone()
    };
    for entry in 0..6 {
        assert_eq!(
            world.run((0..400).map(|lane| call(entry * 400 + lane, 8 * SECOND)).collect()).len(),
            400
        );
    }
    // Lanes end in the order of their bytes, so the row of 255 is still there when that lane begins
    // anew.
    assert_eq!(world.run(vec![call(255, 10 * SECOND)]).len(), 1);
    assert_eq!(world.live.states.len(), rows + 2 * (2_400 - 2_048));
    assert_eq!(world.run(vec![call(255, 10 * SECOND)]), []);
    assert_eq!(world.live.states.len(), rows + 2);
    world.run(Vec::new());
    assert_eq!(world.live.states.len(), rows);
}
