use super::*;
use smt_object::test::{Local, user};

const ANN: Address = user(1);
const BOB: Address = user(2);

/// An arena in which the users 1, 2, … stand at these places with these masses.
fn arena(players: &[(Point, u32)]) -> Local<Arena> {
    let mut arena = Local::<Arena>::new(ANN);
    let mut blobs = Vec::new();
    for (number, &(at, mass)) in (1..).zip(players) {
        arena.join(user(number), 1, ()).unwrap();
        let blob = arena.by(user(number), |arena| arena.spawn(format!("player {number}"))).unwrap();
        blobs.push(Blob { at, target: at, mass, ..blob });
    }
    arena.by(ANN, |arena| arena.frame.set(&Frame { tick: 0, blobs }));
    arena
}

fn run(arena: &mut Local<Arena>, ticks: u64) -> Frame {
    (0..ticks).for_each(|_| assert_eq!(arena.pass(TICK_MS), []));
    arena.get(|arena| arena.frame.get().unwrap())
}

#[test]
fn a_blob_eats_the_food_that_it_covers_in_all_cells() {
    let mut arena = arena(&[((600.0, 600.0), 25)]);
    for place in
        [(0, 0, 590, 590), (1, 0, 590, 610), (0, 1, 610, 590), (1, 1, 610, 610), (1, 1, 619, 619)]
    {
        arena.by(ANN, |arena| arena.food.insert(Food { place }));
    }
    assert_eq!(run(&mut arena, 1).blobs[0].mass, 33);
    assert!(arena.get(|arena| arena.food((1, 1))).contains(&(619, 619)));
    run(&mut arena, 40);
    assert_eq!(arena.get(|arena| arena.food.len()), FOOD);
}

#[test]
fn only_a_blob_that_is_a_quarter_heavier_eats_another() {
    for (mass, expected) in [(99, vec![99, 80]), (100, vec![180])] {
        let mut arena = arena(&[((100.0, 100.0), 80), ((120.0, 100.0), mass)]);
        run(&mut arena, 1);
        assert!(arena.get(|arena| arena.ranking()).iter().map(|rank| rank.mass).eq(expected));
    }
}

#[test]
fn halves_fly_apart_and_merge_again() {
    let mut arena = arena(&[((100.0, 100.0), 100)]);
    arena.by(ANN, |arena| arena.steer((500.0, 100.0), true)).unwrap();
    arena.by(ANN, |arena| arena.steer((700.0, 100.0), false)).unwrap();
    let halves = run(&mut arena, 10).blobs;
    assert!(halves[1].at.0 - halves[0].at.0 > 200.0);
    let [whole] = run(&mut arena, SPLIT_TICKS.into()).blobs[..] else {
        panic!("they have not merged")
    };
    assert!(whole.mass >= 100 && whole.at == (700.0, 100.0));
}

#[test]
fn players_see_only_what_is_near() {
    let mut arena = arena(&[((0.0, 0.0), 20), ((1199.0, 0.0), 20), ((1200.0, 0.0), 20)]);
    run(&mut arena, 1);
    assert_eq!(
        [0, 1, 4].map(|column| arena.get(|arena| arena.near((column, 0))).blobs.len()),
        [2, 3, 0]
    );
}

#[test]
fn ticks_stop_when_the_last_player_leaves() {
    let mut arena = arena(&[((100.0, 100.0), 20)]);
    assert_eq!(run(&mut arena, 20).tick, 20);
    arena.leave(ANN, 1);
    assert_eq!(run(&mut arena, 20).tick, 21);
    assert!(arena.get(|arena| arena.ranking()).is_empty());
    arena.join(BOB, 1, ()).unwrap();
    arena.by(BOB, |arena| arena.spawn("Bob".into())).unwrap();
    assert_eq!(run(&mut arena, 20).tick, 41);
}

#[test]
fn players_cannot_cheat() {
    let mut arena = arena(&[((5.0, 5.0), 20)]);
    assert_eq!(arena.by(ANN, |arena| arena.tick()).unwrap_err().kind, "not_allowed");
    assert_eq!(
        arena.by(ANN, |arena| arena.steer((f32::NAN, 0.0), false)).unwrap_err().kind,
        "bad_target"
    );
    assert_eq!(arena.by(BOB, |arena| arena.spawn("Bob".into())).err().unwrap().kind, "not_online");
    arena.by(ANN, |arena| arena.steer((f32::MIN, -1.0), false)).unwrap();
    assert_eq!(run(&mut arena, 5).blobs[0].at, (0.0, 0.0));
}

#[test]
fn a_player_cannot_pile_up_work_for_the_next_tick() {
    let mut arena = arena(&[((5.0, 5.0), 20)]);
    for _ in 0..1_000 {
        arena
            .by(ANN, |arena| arena.spawn("Ann".into()).and_then(|blob| arena.steer(blob.at, false)))
            .unwrap();
    }
    assert_eq!(run(&mut arena, 1).tick, 1);
}

#[test]
#[ignore = "needs smt-node"]
fn the_tick_of_a_full_arena_fits_its_fuel() {
    let grid = (0..64u8)
        .map(|at| ((f32::from(at % 8) * 370.0 + 99.0, f32::from(at / 8) * 370.0 + 99.0), 40));
    let mut arena = arena(&grid.collect::<Vec<_>>());
    let mut frame = run(&mut arena, 39);
    let (answer, fuel) = arena.dry_run(arena.address(), Arena::TICK, ());
    assert!(answer.is_ok() && fuel < 2_500_000, "{answer:?}, {fuel} fuel");

    // The worst case: all are giants, and all split in a tick that also ranks them.
    frame.blobs.iter_mut().for_each(|blob| blob.mass = 5_000);
    arena.by(ANN, |arena| arena.frame.set(&Frame { tick: 0, ..frame }));
    (1..=64)
        .for_each(|number| arena.by(user(number), |arena| arena.steer((0.0, 0.0), true)).unwrap());
    assert_eq!(arena.dry_run(arena.address(), Arena::TICK, ()).0, Ok(()));
}
