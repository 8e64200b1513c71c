//! Random calls, made as a replica makes them. After each, the indexes and counters must be those
//! that the lanes give.

use super::*;
use crate::order::shares::load;
use smt_types::{Address, Bounded, NetworkId, PublicKey, Signature};

/// An operation in one of nine lanes, three at each object. Object 0 stands for members' own
/// operations.
fn operation(lane: u64, seq: u64, expires_us: u64) -> Operation {
    let (object, caller) = (Address([lane as u8 / 3; 32]), PublicKey::from_bytes([9; 32]).unwrap());
    let (network, seq, arguments) = (NetworkId(0), Seq(seq), Bounded::default());
    Operation {
        network,
        object,
        caller,
        lane,
        seq,
        expires_us,
        fuel: 0,
        payer: smt_types::Payer::Object,
        method: 0,
        arguments,
    }
}

fn check(mempool: &Mempool, now: u64, at: &str) {
    let mut model = Mempool::default();
    for (key, lane) in &mempool.lanes {
        let mut turn = lane.state.filter(|state| state.is_open).map(|state| state.next);
        for (seq, waiting) in &lane.operations {
            let is_in_turn = lane.state.is_none() || turn.take_if(|turn| turn == seq).is_some();
            assert_eq!(waiting.is_in_turn, is_in_turn, "{at}: is_in_turn");
            turn = seq.next().filter(|_| is_in_turn);
            let portion = model.portions.entry(waiting.from).or_default();
            let taken = spaces(&waiting.signed);
            (portion.all, portion.early) =
                (portion.all + taken, portion.early + taken * usize::from(!is_in_turn));
            portion
                .early_operations
                .extend((!is_in_turn).then_some((waiting.number, (*key, *seq))));
            let holding = portion.holdings.entry(lane.share).or_default();
            (holding.weight, holding.spaces) = (2, holding.spaces + taken);
            holding.operations.insert(waiting.number, (*key, *seq));
            model.count += 1;
        }
        assert_eq!(
            lane.ready_since.is_some(),
            lane.operations.values().next().unwrap().is_in_turn,
            "{at}: since"
        );
        assert!(lane.place.is_some() || !lane.clone().find_unlisted(now), "{at}: not in line");
        lane.ready_since
            .map(|since| model.ready.entry(lane.share).or_default().insert((since, *key)));
        lane.place.map(|place| model.lines.entry(lane.share).or_default().insert(place, *key));
    }
    assert_eq!(
        (&mempool.ready, &mempool.lines, mempool.count),
        (&model.ready, &model.lines, model.count),
        "{at}"
    );
    for (from, portion) in &mempool.portions {
        let held = mempool
            .lanes
            .values()
            .flat_map(|lane| lane.operations.values())
            .filter(|held| held.from == *from);
        let bytes: usize = held.map(|held| held.signed.operation.arguments.len()).sum();
        assert!(bytes < 12 * SPACE_BYTES + (64 << 10), "{at}: {bytes} bytes");
        let Portion { all, early, early_operations, holdings, .. } =
            model.portions.remove(from).unwrap_or_default();
        let loads =
            holdings.iter().map(|(share, held)| (load(held.spaces, held.weight), *share)).collect();
        assert_eq!((portion.all, portion.early), (all, early), "{at}");
        assert_eq!(portion.early_operations, early_operations, "{at}");
        assert_eq!((&portion.holdings, &portion.loads), (&holdings, &loads), "{at}");
    }
}

#[test]
fn indexes_and_counters_follow_the_lanes() {
    for seed in 1..=100u64 {
        let mut bits = seed;
        let mut draw = |below: u64| {
            bits = bits
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            (bits >> 33) % below
        };
        let (mut mempool, mut now, mut next, mut is_open) =
            (Mempool::default(), 0, [0; 9], [true; 3]);
        for step in 0..400 {
            now += draw(300_000);
            let (at, lane, call) =
                (format!("seed {seed}, step {step}"), draw(9) as usize, draw(20));
            let operation =
                operation(lane as u64, next[lane] + draw(4), now + 1 + draw(30_000_000));
            let (key, seq, share) =
                (operation.lane_id(), operation.seq, Share::Members(operation.object));
            // The ledger changes: an operation runs, a lane is forgotten (even at once), an object
            // closes or opens.
            let ran = Seq(next[lane]);
            match call {
                0..3 if is_open[lane / 3] => next[lane] = if draw(8) == 0 { 0 } else { ran.0 + 1 },
                3 => next[lane] = 0,
                4 => is_open[lane / 3] = draw(3) > 0,
                _ => {}
            }
            let ledger = |key: &LaneId| {
                let (next, is_open) =
                    (Seq(next[key.lane as usize]), is_open[key.lane as usize / 3]);
                (key.lane >= 3).then_some(LaneState { next, until_us: u64::MAX, is_open })
            };
            let state = ledger(&key);
            match call {
                0..3 if is_open[lane / 3] => drop(mempool.remove_up_to(now, &key, ran, state)),
                3 if draw(2) == 0 => mempool.update(now, &key, state),
                3 | 4 => _ = mempool.refresh_objects(now, ledger),
                5 if state.is_none() => drop(mempool.remove(&key, seq)),
                5 => mempool.unlist(&key, seq),
                6 => drop(mempool.remove_expired(now, now)),
                7 | 8 if mempool.has_ready(&share, (now, now), ledger, |_| true) => {
                    assert!(mempool.list_next(&share, now).is_some(), "{at}")
                }
                9 => {
                    let tries = |mempool: &Mempool| -> u32 {
                        mempool
                            .lanes
                            .values()
                            .flat_map(|lane| lane.operations.values())
                            .map(|held| held.tries)
                            .sum()
                    };
                    let (before, (own, others)) = (
                        tries(&mempool),
                        mempool.due_for_resend(now, RoundTrip::NEAR, ReplicaIndex(0)),
                    );
                    assert_eq!(
                        tries(&mempool) - before,
                        (own.len() + others.len()) as u32,
                        "{at}: a try without a copy"
                    );
                }
                _ => {
                    state.and_then(|_| mempool.evict_expiring(&operation, now));
                    check(&mempool, now, &at);
                    // Portions of twelve fill up.
                    let booking = Booking {
                        from: Owner::Sender(ReplicaIndex(draw(2) as _)),
                        members: MEMPOOL_MAX / 12,
                        share,
                        weight: 2,
                    };
                    if let Some(waiting) = mempool.get_mut(&key, seq) {
                        waiting.add_sender(booking.from);
                    } else if mempool.has_room(&booking, &key, seq, state) {
                        let arguments = Bounded::truncated(vec![
                            0;
                            [0, 0, 0, 9_000, 64 << 10]
                                [draw(5) as usize]
                        ]);
                        let operation = Operation { arguments, ..operation };
                        let signed = SignedOperation { operation, signature: Signature([0; 64]) };
                        mempool.insert(now, now, &booking, signed, state);
                    }
                }
            }
            check(&mempool, now, &at);
        }
    }
}

fn insert(mempool: &mut Mempool, now: u64, operation: Operation, state: Option<LaneState>) {
    let booking = Booking {
        from: Owner::Sender(ReplicaIndex(0)),
        members: 3,
        share: Share::Confirmations,
        weight: 1,
    };
    mempool.insert(
        now,
        now,
        &booking,
        SignedOperation { operation, signature: Signature([0; 64]) },
        state,
    );
}

#[test]
fn a_members_operations_are_listed_as_they_came() {
    let mut mempool = Mempool::default();
    [5, 9, 1].into_iter().for_each(|seq| insert(&mut mempool, 0, operation(0, seq, 1), None));
    let share = Share::Confirmations;
    let listed = std::iter::from_fn(|| {
        mempool
            .has_ready(&share, (0, 0), |_| None, |_| true)
            .then(|| mempool.list_next(&share, 0))?
    });
    assert_eq!(listed.map(|signed| signed.operation.seq.0).collect::<Vec<_>>(), [5, 9, 1]);
}

#[test]
fn the_oldest_lane_is_sent_again_whatever_its_number() {
    let (mut mempool, state) =
        (Mempool::default(), LaneState { next: Seq(0), until_us: u64::MAX, is_open: true });
    (0..100)
        .for_each(|now| insert(&mut mempool, now, operation(99 - now, 0, u64::MAX), Some(state)));
    let [.., last] = [1, 2, 3]
        .map(|round| mempool.due_for_resend(round * 5_000_000, RoundTrip::NEAR, ReplicaIndex(0)).0);
    assert_eq!((last.len(), last[0].operation.lane), (AGAIN_MAX, 99));
}

#[test]
fn early_operations_of_many_shares_yield_to_one_in_turn() {
    let (mut mempool, state) =
        (Mempool::default(), Some(LaneState { next: Seq(0), until_us: u64::MAX, is_open: true }));
    let mut offer = |lane: u64, seq| {
        let booking = Booking {
            from: Owner::Sender(ReplicaIndex(0)),
            members: MEMPOOL_MAX / 12,
            share: Share::Caller(Address([lane as u8; 32])),
            weight: 1,
        };
        let operation = operation(lane, seq, u64::MAX);
        let has_room = mempool.has_room(&booking, &operation.lane_id(), operation.seq, state);
        let signed = SignedOperation { operation, signature: Signature([0; 64]) };
        has_room.then(|| mempool.insert(0, 0, &booking, signed, state).len())
    };
    assert!((3..15).all(|lane| offer(lane, 1) == Some(0)));
    assert_eq!(offer(15, 1), None);
    assert!((16..28).all(|lane| offer(lane, 0) == Some(1)));
    assert_eq!(offer(28, 0), None);
}
