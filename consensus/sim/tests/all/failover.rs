//! When a sequencer is replaced and what that costs (protocol.md 9.3), in a network with the public
//! limits and prices. The tests print their figures.

mod liars;
mod load;

use smt_ledger::objects::{built_in, gas_memo, registry_of};
use smt_sim::callers::{COUNT, add, sign};
use smt_sim::clients::purchase;
use smt_sim::lab::{Lab, Mail};
use smt_sim::shape::{PRICED, shape_with};
use smt_sim::trader::{self, Call};
use smt_sim::{club, keys};
use smt_types::message::{Message, Standing};
use smt_types::operation::CALL_US;
use smt_types::{Address, Epoch, Limits, Operation, Payer, ShardAddress, SignedOperation};
use std::collections::{BTreeSet, VecDeque};

const SECOND: u64 = 1_000_000;

/// The number of keys that have gas.
const PAYERS: u64 = 8;

/// Hands a replica a peer's complaint about the current sequencer.
pub(crate) fn complain(lab: &mut Lab, from: usize, to: usize) {
    let complaint =
        Standing { term: lab.replica(to).log_head().term, complains: true, asks: false };
    lab.hand(from, to, Message::Standing(complaint));
}

/// One shard with a club, whose messages take time.
struct Net {
    lab: Lab,
    club: Address,
    /// The number of calls signed so far. A call's number is its lane and its token.
    calls: u64,
    /// How far the time advances in one step, and how long a message takes.
    step_us: u64,
    delay_us: u64,
    /// The messages on their way, each with the time at which it arrives.
    wire: VecDeque<(u64, Mail)>,
    is_lost: fn(&Mail) -> bool,
    /// All terms that any replica has seen.
    terms: BTreeSet<Epoch>,
}

impl Net {
    fn new(size: usize) -> Net {
        Net::with_limits(size, Limits::PUBLIC)
    }

    fn with_limits(size: usize, limits: Limits) -> Net {
        let limits = Limits { prices: PRICED.prices, ..limits };
        let mut net = Net {
            lab: Lab::of(&shape_with(0, size, limits)),
            club: Address::default(),
            calls: 0,
            step_us: 5_000,
            delay_us: 5_000,
            wire: VecDeque::new(),
            is_lost: |_| false,
            terms: BTreeSet::new(),
        };
        net.lab.answer_wait_us = 4_000;
        (0..size).for_each(|node| net.lab.restart(node));
        net.live(SECOND);
        let address = |payer| keys::public_key(4, payer).address();
        (0..PAYERS).for_each(|payer| net.buy(payer, gas_memo(&address(payer)), 50_000));
        net.buy(PAYERS, smt_ledger::objects::funding_memo(&address(0), None), 20);
        net.live(2 * SECOND);
        for call in
            trader::publish(&club::MODULE).into_iter().chain([trader::create(&club::MODULE)])
        {
            let signed = net.sign(0, registry_of(ShardAddress::ROOT), call);
            net.answer_time(1, &signed);
        }
        let created = net.lab.done.pop().unwrap().2.unwrap().outcome.unwrap();
        net.club = Address(*created.last_chunk().unwrap());
        net.lab.done.clear();
        net
    }

    fn buy(&mut self, seq: u64, memo: String, amount: u64) {
        self.lab.submit(1, &purchase(&self.lab.shape.patrons[0], seq, memo, amount));
    }

    fn sign(&mut self, payer: u64, object: Address, call: Call) -> SignedOperation {
        self.calls += 1;
        let plain = sign(keys::public_key(4, payer), object, 0, call).operation;
        let (lane, expires_us) = (self.calls, self.lab.now + CALL_US);
        keys::sign_operation(Operation { lane, expires_us, payer: Payer::Caller, ..plain })
    }

    fn call(&mut self, payer: u64, method: u32) -> SignedOperation {
        self.sign(payer, self.club, (method, Vec::new()))
    }

    fn submit(&mut self, node: usize, call: &SignedOperation) {
        self.lab.operate(node, call.operation.lane, call);
    }

    fn has_run(&self, call: &SignedOperation) -> bool {
        self.lab
            .done
            .iter()
            .any(|(_, token, answer)| *token == call.operation.lane && answer.is_ok())
    }

    fn step(&mut self) {
        let arrives_at = self.lab.now + self.delay_us;
        self.lab.lose(self.is_lost);
        self.wire.extend(self.lab.mail.drain(..).map(|mail| (arrives_at, mail)));
        self.lab.pass(self.step_us);
        let arrived = self.wire.iter().take_while(|(at, _)| *at <= self.lab.now).count();
        for (_, Mail { from, to, message }) in self.wire.drain(..arrived) {
            self.lab.hand(from, to, message);
        }
        let replicas = self.lab.places.iter().filter_map(|place| place.replica.as_ref());
        self.terms.extend(replicas.map(|replica| replica.log_head().term));
    }

    fn live(&mut self, us: u64) {
        (0..us / self.step_us).for_each(|_| self.step());
    }

    /// Takes steps until the condition holds, and returns how long that has taken.
    #[track_caller]
    fn until(&mut self, mut holds: impl FnMut(&mut Net) -> bool) -> u64 {
        let start = self.lab.now;
        while !holds(self) {
            assert!(self.lab.now < start + 30 * SECOND, "nothing has happened in 30 s");
            self.step();
        }
        self.lab.now - start
    }

    #[track_caller]
    fn answer_time(&mut self, node: usize, call: &SignedOperation) -> u64 {
        self.submit(node, call);
        self.until(|net| net.has_run(call))
    }

    /// Returns how long a cheap call takes at `node`.
    #[track_caller]
    fn probe(&mut self, node: usize) -> u64 {
        let call = self.call(0, club::REST);
        self.answer_time(node, &call)
    }

    fn hand_overs(&self) -> usize {
        self.terms.len() - 1
    }

    /// Crashes the sequencer, and restarts it once a call has run. Returns that call's wait.
    fn crash(&mut self) -> u64 {
        let sequencer = usize::from(self.lab.replica(1).log_head().sequencer.0);
        self.lab.stop(sequencer);
        let pause_us = self.probe((sequencer + 1) % self.lab.places.len());
        self.lab.start(sequencer);
        pause_us
    }
}

/// The mean includes the cuts that lose a view because the crashed replica is their proposer.
#[test]
#[ignore = "slow: scripts/test networks"]
fn a_crash_after_the_tenure_pauses_calls_briefly() {
    for (size, delay_us, bound_us) in
        [(3, 1_000, 550_000), (4, 1_000, 495_000), (3, 75_000, 2_190_000), (4, 75_000, 2_190_000)]
    {
        let mut net = Net::new(size);
        (net.step_us, net.delay_us) = (1_000, delay_us);
        net.live(40 * SECOND);
        let mut pauses_us = Vec::new();
        for round in 0..12 {
            // The crashes fall into different parts of an epoch.
            net.live(25 * SECOND - net.lab.now % SECOND + round * 83_000);
            pauses_us.push(net.crash());
        }
        let mean_us = pauses_us.iter().sum::<u64>() / 12;
        println!("{size} replicas, {delay_us} µs apart: mean {mean_us} µs of {pauses_us:?}");
        assert!(mean_us <= bound_us);
    }
}

#[test]
fn a_crash_during_the_tenure_costs_the_rest_of_it() {
    for size in [3, 4] {
        let mut net = Net::new(size);
        net.crash();
        net.live(2 * SECOND);
        let pause_us = net.crash();
        assert!((2_900_000..4 * SECOND).contains(&pause_us), "{pause_us} µs");
    }
}

/// With one replica down, the quorum needs the sequencer's own complaint and suspicion.
#[test]
fn a_sequencer_that_answers_pings_but_gets_no_calls_helps_to_replace_itself() {
    for size in [3, 4] {
        let mut net = Net::new(size);
        net.lab.stop(2);
        net.is_lost = |mail| mail.to == 0 && mail.message.kind() == "operations";
        let wait_us = net.probe(1);
        assert!((3 * SECOND..4 * SECOND).contains(&wait_us), "{wait_us} µs");
    }
}

#[test]
fn a_restart_at_any_moment_of_a_hand_over_only_delays_it() {
    for size in [3, 4] {
        for moment_us in (240_000..310_000).step_by(5_000) {
            let mut net = Net::new(size);
            net.lab.stop(0);
            let call = net.call(0, club::REST);
            net.submit(2, &call);
            net.live(moment_us);
            (1..size).filter(|node| *node != 2).for_each(|node| net.lab.restart(node));
            let wait_us = net.until(|net| net.has_run(&call));
            assert!(wait_us < 2 * SECOND, "{size} replicas, at {moment_us} µs: {wait_us} µs");
        }
    }
}

#[test]
fn a_new_seat_complains_and_takes_its_turn() {
    let mut net = Net::new(4);
    let (new, change) = net.lab.newcomer(3);
    net.lab.stop(3);
    (0..3).for_each(|node| net.lab.approve(node, std::slice::from_ref(&change)));
    net.until(|net| !net.lab.replica(new).me().is_follower());
    for sequencer in [1, 2] {
        net.live(6 * SECOND);
        net.lab.stop(sequencer);
        assert!(net.probe(0) < SECOND);
        net.lab.start(sequencer);
    }
    assert_eq!(net.lab.replica(0).log_head().sequencer.0, 3);
}

/// The first sequencer is dead. One of the others knows it, and the third has to believe it soon,
/// or the next cut keeps the dead one.
#[test]
fn a_dead_sequencer_is_replaced_by_the_next_cut() {
    let mut lab = Lab::new(0);
    let call = |seq| add(keys::public_key(4, 0), built_in(ShardAddress::ROOT), seq, COUNT, 1);
    lab.live(100_000, |_| true);
    lab.operate(1, 1, &call(0));
    lab.live(150_000, |mail| mail.to != 2);
    lab.stop(0);
    // Replica 2 hears of the first operation now, and never of the second.
    let is_heard = |mail: &Mail| mail.to != 2 || !matches!(mail.message, Message::Operations(_));
    lab.operate(1, 2, &call(1));
    lab.live(100_000, |mail| mail.to != 2);
    lab.live(230_000, is_heard);
    assert_ne!(lab.replica(1).log_head().term, Epoch(0));
}
