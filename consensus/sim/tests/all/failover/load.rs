//! Honest sequencers under load.

use super::*;
use smt_consensus::Ledger as _;
use smt_sim::random::Random;

/// Keeps `open` calls of `method` open, and returns how many have run. If `is_slow`, each job of
/// each programs thread takes 100 to 800 ms.
fn overload(net: &mut Net, (open, method): (u64, u32), is_slow: bool, seconds: u64) -> usize {
    let (size, first) = (net.lab.places.len(), net.calls);
    let (mut job_ends, mut random) = (vec![None; size], Random::new(1));
    net.lab.places.iter_mut().for_each(|place| place.is_slow = is_slow);
    for _ in 0..seconds * SECOND / net.step_us {
        if net.calls < first + net.lab.done.len() as u64 + open {
            let call = net.call(net.calls % PAYERS, method);
            net.submit(random.below(size as u64) as usize, &call);
        }
        for (node, end) in job_ends.iter_mut().enumerate() {
            if end.take_if(|end| *end <= net.lab.now).is_some() {
                net.lab.run_job(node);
            }
            if end.is_none() && !net.lab.places[node].jobs.is_empty() {
                *end = Some(net.lab.now + 100_000 + random.below(700_000));
            }
        }
        net.step();
    }
    let ran = net.lab.done.iter().filter(|(.., answer)| answer.is_ok()).count();
    let hand_overs = net.hand_overs();
    println!("{size} replicas, {open} open: {ran} calls, {hand_overs} hand-overs in {seconds} s");
    ran
}

#[test]
fn slow_machines_keep_their_sequencer() {
    for size in [3, 4] {
        let mut net = Net::new(size);
        assert!(overload(&mut net, (32, club::REST), true, 30) > 850);
        assert_eq!(net.hand_overs(), 0);
    }
}

/// The budget allows 12.5 calls a second, so 100 open calls wait for 8 s, and 400 for too long.
#[test]
#[ignore = "slow: scripts/test networks"]
fn a_saturated_budget_stays_in_use_and_ends_terms_only_at_the_longest_wait() {
    for (size, open, hand_overs) in [(4, 100, 0), (3, 400, 1)] {
        let mut net = Net::new(size);
        assert!(overload(&mut net, (open, club::BURN), false, 30) > 30 * 12);
        assert_eq!(net.hand_overs(), hand_overs);
    }
}

/// A player calls all the time, while another payer's backlog ends a term.
#[test]
fn a_hand_over_under_load_costs_a_player_few_message_delays() {
    for size in [3, 4] {
        let mut net = Net::new(size);
        for _ in 0..400 {
            let call = net.call(1, club::BURN);
            net.submit(2, &call);
        }
        net.live(23 * SECOND);
        let mut waits_us: Vec<u64> = (0..400).map(|_| net.probe(2)).collect();
        waits_us.sort_unstable();
        println!("{size} replicas: median {} µs, longest {} µs", waits_us[200], waits_us[399]);
        assert_eq!(net.hand_overs(), 1);
        assert!(waits_us[399] <= waits_us[200] + 10 * net.delay_us);
    }
}

/// The game has scheduled calls, and five players' calls a second.
#[test]
#[ignore = "slow: scripts/test networks"]
fn a_healthy_game_keeps_its_sequencer_for_an_hour() {
    let mut net = Net::new(4);
    net.buy(PAYERS + 1, gas_memo(&net.club), 500_000);
    net.live(2 * SECOND);
    let start = net.call(0, club::START);
    net.answer_time(1, &start);
    for round in 0..3_600 * 5 {
        let wait_us = net.probe(round % 4);
        assert!(wait_us <= 50_000, "{wait_us} µs in round {round}");
        net.lab.done.clear();
        net.live(200_000 - wait_us);
    }
    let ticks = net.lab.replica(1).ledger().budget().total.fuel / club::BURNT;
    assert!(ticks >= 3_600 * 4, "{ticks} scheduled calls");
    assert_eq!(net.hand_overs(), 0);
}
