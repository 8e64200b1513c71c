//! Strangers use all of a shard's budget, in the lab: who still gets served, and who gets blamed.

use super::objects::{create, run};
use smt_attacks::{START, Source, WORK};
use smt_consensus::{Ledger as _, Unordered};
use smt_ledger::objects::{built_in, registry_of};
use smt_sim::callers::{COUNT, add, expiring, sign};
use smt_sim::closing::Trial;
use smt_sim::lab::{Lab, pay};
use smt_sim::shape::shape_with;
use smt_sim::{club, keys, trader};
use smt_types::operation::CALL_US;
use smt_types::{Address, Budgets, Epoch, Limits, Reconfiguration, ShardAddress, SignedOperation};

/// The rates of a public network. A call with all its fuel takes 100 ms of them.
const LIMITS: Limits = Limits { prices: None, ..Limits::PUBLIC };

const HONEST: u64 = 1;

fn lab() -> Lab {
    Lab::of(&shape_with(0, 3, LIMITS))
}

fn create_many(lab: &mut Lab, module: &[u8], count: usize) -> Vec<Address> {
    let first = create(lab, module);
    let next = |_| {
        Address(
            *run(lab, registry_of(ShardAddress::ROOT), trader::create(module))
                .last_chunk()
                .unwrap(),
        )
    };
    (1..count).map(next).chain([first]).collect()
}

/// The module under another name, which gives its objects other addresses.
fn salted(source: &Source, salt: u32) -> Vec<u8> {
    Source { name: format!("Attack{salt}"), ..source.clone() }.module()
}

/// Creates `count` objects of each kind: they use up fuel, bytes, and deliveries. Then starts their
/// schedules.
fn attackers(lab: &mut Lab, count: usize, salt: u32) -> Vec<Address> {
    let kinds =
        [smt_attacks::plain_loop(), smt_attacks::overwrites(), smt_attacks::stray_messages(1_024)];
    let objects: Vec<_> =
        kinds.iter().flat_map(|source| create_many(lab, &salted(source, salt), count)).collect();
    objects.iter().for_each(|object| {
        lab.operate(1, 0, &sign(keys::public_key(6, 0), *object, 0, (START, Vec::new())))
    });
    objects
}

fn honest_call(lab: &mut Lab, node: usize, seq: u64) -> u64 {
    answer_time(lab, node, add(keys::public_key(4, 1), built_in(ShardAddress::ROOT), seq, COUNT, 1))
}

/// Makes a call at a replica. Returns how long its answer takes, in microseconds.
fn answer_time(lab: &mut Lab, node: usize, call: SignedOperation) -> u64 {
    let start = lab.now;
    lab.done.clear();
    lab.operate(node, HONEST, &expiring(call, start + CALL_US));
    loop {
        lab.live(5_000, |_| true);
        if let Some((.., answer)) = lab.done.iter().find(|(_, token, _)| *token == HONEST) {
            assert!(answer.as_ref().is_ok_and(|done| done.outcome.is_ok()), "{answer:?}");
            return lab.now - start;
        }
        assert!(lab.now < start + 5_000_000, "no answer");
    }
}

#[test]
fn honest_calls_and_payments_are_served_while_strangers_use_the_whole_budget() {
    (0..4).for_each(serve_beside_strangers);
}

fn serve_beside_strangers(salt: u32) {
    let mut lab = lab();
    let (shop, payer) = (create(&mut lab, trader::MODULE), lab.owner(0, 0));
    honest_call(&mut lab, 1, 0);
    let objects = attackers(&mut lab, 8, salt);
    let (before, start, mut times_us) = (lab.replica(1).ledger().budget(), lab.now, Vec::new());
    for round in 1..=40 {
        for (node, object) in (0..3).cycle().zip(&objects) {
            lab.operate(node, 0, &sign(keys::public_key(6, round), *object, 0, (WORK, Vec::new())));
        }
        let took = honest_call(&mut lab, round as usize % 3, round);
        times_us.push(took);
        lab.live(200_000u64.saturating_sub(took), |_| true);
        if round == 25 {
            lab.submit(1, &pay(&payer, 0, shop, 100));
        }
    }
    // Until the sequencer has seen what each object's calls cost, one of them can overdraw the
    // buckets. The honest call waits for that one, which takes up to 400 ms of them, and never for
    // two.
    let [first, later] =
        [&times_us[..24], &times_us[24..]].map(|times_us| *times_us.iter().max().unwrap());
    assert!(first <= 420_000 && later <= 30_000, "salt {salt}: {times_us:?}");
    let ledger = lab.replica(1).ledger();
    assert_eq!(
        trader::counts(ledger.live_objects(), &shop).unwrap().held,
        50,
        "paid three seconds ago"
    );
    assert_eq!(lab.replica(1).log_head().term, Epoch(0));
    let (total, seconds) = (ledger.budget().total, (lab.now - start) / 1_000_000);
    let used = [
        (total.fuel - before.total.fuel) / LIMITS.fuel_per_second,
        (total.bytes - before.total.bytes) / LIMITS.bytes_per_second,
    ];
    assert!(
        (seconds - 1..=seconds + 1).contains(used.iter().max().unwrap()),
        "{used:?} seconds' worth in {seconds} s"
    );
    assert!(ledger.ran() < 100 * seconds, "{} entries", ledger.ran());
}

/// The replicas forget what objects cost when they restart. A round of the strangers' calls takes
/// 12 s.
#[test]
fn a_first_call_does_not_wait_for_a_round_of_busy_objects_after_a_restart() {
    (0..3).for_each(call_first_after_restart);
}

fn call_first_after_restart(salt: u32) {
    let mut lab = lab();
    let mut objects = create_many(&mut lab, &salted(&smt_attacks::stray_messages(1_024), salt), 31);
    objects.sort();
    let small = objects.remove(objects.len() / 2);
    let start = |object| sign(keys::public_key(6, 0), object, 0, (START, Vec::new()));
    let (scheduled, flooded) = objects.split_at(6);
    scheduled.iter().for_each(|object| lab.operate(1, 0, &start(*object)));
    lab.live(2_000_000, |_| true);
    (0..3).for_each(|node| lab.restart(node));
    lab.live(1_000_000, |_| true);
    for (object, caller) in
        flooded.iter().flat_map(|object| (1..=4).map(move |caller| (*object, caller)))
    {
        lab.operate(1, 0, &sign(keys::public_key(6, caller), object, 0, (WORK, Vec::new())));
    }
    lab.live(500_000, |_| true);
    let took = answer_time(&mut lab, 1, start(small));
    assert!(took <= 2_000_000, "salt {salt}: {took} µs");
}

/// Each stranger's object has only had cheap calls, so it ranks before a new object. They come as
/// fast as the budget serves them.
#[test]
fn a_stream_of_objects_that_turn_expensive_starves_nobody() {
    const UNKNOWN_METHOD: u32 = 99;
    for cheap_calls in [1, 6] {
        let mut lab = lab();
        let objects = create_many(&mut lab, &smt_attacks::plain_loop().module(), 60);
        let call = |lab: &mut Lab, object: &Address, seq, method| {
            lab.operate(1, 0, &sign(keys::public_key(6, 0), *object, seq, (method, Vec::new())));
        };
        for seq in 0..cheap_calls {
            objects.iter().for_each(|object| call(&mut lab, object, seq, UNKNOWN_METHOD));
            lab.live(200_000, |_| true);
        }
        let honest = add(keys::public_key(4, 1), built_in(ShardAddress::ROOT), 0, COUNT, 1);
        let (burst, stream) = objects.split_at(16);
        burst.iter().for_each(|object| call(&mut lab, object, cheap_calls, WORK));
        lab.live(50_000, |_| true);
        lab.done.clear();
        lab.operate(1, HONEST, &honest);
        let overtaking = stream.iter().position(|object| {
            call(&mut lab, object, cheap_calls, WORK);
            lab.live(80_000, |_| true);
            lab.done.iter().any(|(_, token, answer)| *token == HONEST && answer.is_ok())
        });
        assert!(
            overtaking.is_some_and(|count| count <= 30),
            "{overtaking:?} after {cheap_calls} cheap calls"
        );
    }
}

#[test]
fn a_full_shard_follows_new_budgets_and_ignores_stale_approvals() {
    let mut trial = Trial::new(&shape_with(0, 3, LIMITS));
    let object = create(&mut trial.lab, &club::MODULE);
    for _ in 0..8 {
        run(&mut trial.lab, object, (club::START, Vec::new()));
    }
    let budgets = |number, millions: u64| Budgets {
        number,
        fuel_per_second: millions * 1_000_000,
        ..LIMITS.budgets()
    };
    let [lower, higher] = [budgets(1, 40), budgets(2, 200)];
    let stale = [lower, budgets(2, 10), budgets(4, 10), budgets(3, 0)];
    // Each step has the operators who approve, their approvals, and the budgets that hold
    // afterwards.
    let steps: [(usize, &[Budgets], Budgets); 4] = [
        (1, &[lower], LIMITS.budgets()),
        (3, &[lower], lower),
        (2, &[lower, higher], higher),
        (3, &stale, higher),
    ];
    for (operators, approved, want) in steps {
        let approved: Vec<_> = approved.iter().copied().map(Reconfiguration::Budgets).collect();
        (0..operators).for_each(|node| trial.lab.approve(node, &approved));
        let mut fuel = Vec::new();
        for second in 0..9 {
            if second == 4 {
                trial.lab.restart(2);
            }
            trial.lab.live(1_000_000, |_| true);
            let live = trial.lab.replica(1).ledger().live_objects().clone();
            trial.watch().budgets.see(ShardAddress::ROOT, &live).unwrap();
            fuel.push(live.budget().total.fuel);
        }
        trial.check().unwrap();
        assert!((0..3).all(|node| trial.lab.replica(node).budgets() == want), "{want:?}");
        let percent = (fuel[8] - fuel[4]) * 25 / want.fuel_per_second;
        assert!((85..=115).contains(&percent), "{percent} % of {want:?}");
    }
    assert_eq!(trial.watch().seats.resized, 2);
    assert_eq!(trial.lab.replica(1).log_head().recency[..3], [254, 255, 0], "two terms have ended");
}

#[test]
fn empty_buckets_do_not_excuse_a_dead_sequencer() {
    let mut lab = lab();
    attackers(&mut lab, 1, 0);
    lab.live(1_500_000, |_| true);
    lab.stop(0);
    assert!(honest_call(&mut lab, 1, 0) < 3_000_000);
}

#[test]
fn a_flood_for_many_objects_leaves_room_in_the_pool_for_another() {
    let mut lab = lab();
    let objects = create_many(&mut lab, &smt_attacks::plain_loop().module(), 6);
    for (object, seq) in objects.iter().flat_map(|object| (0..1_000).map(move |seq| (*object, seq)))
    {
        lab.operate(1, 0, &sign(keys::public_key(6, 0), object, seq, (WORK, Vec::new())));
    }
    assert!(matches!(lab.done.last().unwrap().2, Err(Unordered::Overloaded { .. })));
    assert!(honest_call(&mut lab, 1, 0) <= 200_000);
    // The log has no operations that did not run.
    let before = lab.replica(1).ledger().budget().total.bytes;
    lab.live(3_000_000, |_| true);
    assert!(lab.replica(1).ledger().budget().total.bytes - before < 80 * (6 << 10));
    assert_eq!(lab.replica(1).log_head().term, Epoch(0));
}
