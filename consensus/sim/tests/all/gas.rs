//! Work that is paid for, in the lab: who is charged, and which sequencer is replaced. The
//! invariants hold at every step.

use smt_consensus::{Done, Unordered, stored};
use smt_ledger::objects::{LiveObjects, funding_memo, gas_memo, registry_of};
use smt_sim::adversary::signed_by;
use smt_sim::callers::sign;
use smt_sim::clients::purchase;
use smt_sim::closing::Trial;
use smt_sim::lab::{Lab, Mail, pay};
use smt_sim::shape::{PRICED, shape_with};
use smt_sim::trader::{self, Call};
use smt_sim::{Options, Outcome, Verdict, club, keys, simulate};
use smt_types::cut::Phase;
use smt_types::gas::{BURST_SECONDS, CALL_GAS, LEAST_GAS, Rates, Shortage};
use smt_types::log::{Item, LogVote};
use smt_types::message::Message;
use smt_types::operation::CALL_US;
use smt_types::{
    Address, Bounded, Epoch, Limits, LogPoint, Operation, Payer, PublicKey, Seq, ShardAddress,
    Signature, SignedOperation,
};
use std::collections::BTreeMap;

/// The budgets of a public network. A [`club::BURN`] takes 80 ms of them.
const LIMITS: Limits = Limits { prices: PRICED.prices, ..Limits::PUBLIC };

/// The key that owns the club.
const OWNER: u64 = 0;

/// The token of the operation that a test waits for.
const AWAITED: u64 = 1_000;

fn key(number: u64) -> PublicKey {
    keys::public_key(4, number)
}

/// One shard with a club. Replica 0 is the sequencer, and clients use replica 1.
struct Net {
    trial: Trial,
    club: Address,
    purchases: u64,
    lanes: u64,
}

impl Net {
    /// The club gets gas for `amount`, and keys 1 to `rich` get plenty.
    fn new(replicas: usize, amount: u64, rich: u64) -> Net {
        let trial = Trial::new(&shape_with(0, replicas, LIMITS));
        let mut net = Net { trial, club: Address::default(), purchases: 0, lanes: 0 };
        let gas = (OWNER..=rich).map(|number| (gas_memo(&key(number).address()), 10_000));
        net.buy(gas.chain([(funding_memo(&key(OWNER).address(), None), 20)]));
        trader::publish(&club::MODULE)
            .into_iter()
            .for_each(|call| drop(net.manage(OWNER, call).unwrap()));
        net.club = Address(
            *net.manage(OWNER, trader::create(&club::MODULE)).unwrap().last_chunk().unwrap(),
        );
        net.buy([(gas_memo(&net.club), amount)]);
        net
    }

    fn lab(&mut self) -> &mut Lab {
        &mut self.trial.lab
    }

    fn live(&self) -> &LiveObjects {
        self.trial.lab.replica(1).ledger().live_objects()
    }

    fn wait(&mut self, us: u64) {
        self.lab().live(us, |_| true);
        self.trial.check().unwrap();
    }

    /// The patron pays the registry, and the payments arrive.
    fn buy(&mut self, wanted: impl IntoIterator<Item = (String, u64)>) {
        for (memo, amount) in wanted {
            let payment = purchase(&self.trial.lab.shape.patrons[0], self.purchases, memo, amount);
            self.trial.pay(1, &payment);
            self.purchases += 1;
        }
        self.wait(2_000_000);
    }

    /// Signs a call in a new lane.
    fn sign(&mut self, caller: u64, object: Address, payer: Payer, call: Call) -> SignedOperation {
        self.lanes += 1;
        let (lane, expires_us) = (self.lanes, self.trial.lab.now + CALL_US);
        keys::sign_operation(Operation {
            lane,
            expires_us,
            payer,
            ..sign(key(caller), object, 0, call).operation
        })
    }

    fn call(&mut self, caller: u64, payer: Payer, method: u32) -> SignedOperation {
        self.sign(caller, self.club, payer, (method, Vec::new()))
    }

    fn ask(&mut self, signed: &SignedOperation) -> Result<Done, Unordered> {
        self.lab().done.clear();
        self.lab().operate(1, AWAITED, signed);
        for _ in 0..1_000 {
            if let Some((.., answer)) = self.lab().done.pop() {
                return answer;
            }
            self.wait(5_000);
        }
        panic!("no answer");
    }

    /// Calls the club, with success.
    fn run(&mut self, caller: u64, payer: Payer, method: u32) {
        let signed = self.call(caller, payer, method);
        self.ask(&signed).unwrap().outcome.unwrap();
    }

    /// Calls the registry. `None` if that refuses.
    fn manage(&mut self, caller: u64, call: Call) -> Option<Vec<u8>> {
        let signed = self.sign(caller, registry_of(ShardAddress::ROOT), Payer::Caller, call);
        self.ask(&signed).ok()?.outcome.ok()
    }

    /// Whether the first sequencer is still in office.
    fn is_trusted(&self) -> bool {
        self.trial.lab.replica(1).log_head().term == Epoch(0)
    }

    /// Checks the ledger of replica 1 against the plain one, and lets it audit itself.
    fn audit(&self) {
        let lab = &self.trial.lab;
        self.trial.check().unwrap();
        lab.watch.as_ref().unwrap().ledger(lab.places[1].id, lab.replica(1).ledger()).unwrap();
    }
}

/// Keys 1 to 4 are members, keys 5 to 8 are guests, and all of them have gas of their own.
fn crowded_club() -> Net {
    let mut net = Net::new(4, 20_000, 8);
    net.manage(OWNER, trader::set_rates(&net.club, 200_000_000, 200_000_000)).unwrap();
    (1..=4).for_each(|member| net.run(member, Payer::Caller, club::JOIN));
    net
}

/// Each caller of `load` keeps an expensive call open, and after two seconds `victim` makes one
/// call. Returns how long that takes, in microseconds, and whether the sequencer is still trusted
/// then.
fn call_under_load(victim: (u64, Payer), load: &[(u64, Payer)], is_left_out: bool) -> (u64, bool) {
    let mut net = crowded_club();
    let (awaited, start) = (net.call(victim.0, victim.1, club::REST), net.lab().now + 2_000_000);
    let is_dropped = |mail: &Mail| {
        is_left_out
            && mail.to == 0
            && matches!(&mail.message, Message::Operations(all) if all.contains(&awaited))
    };
    let mut answered: Vec<u64> = (0..load.len() as u64).collect();
    net.lab().done.clear();
    while !answered.contains(&AWAITED) {
        for token in answered {
            let (caller, payer) = load[token as usize];
            let signed = net.call(caller, payer, club::BURN);
            net.lab().operate(2, token, &signed);
        }
        if net.lab().now == start {
            net.lab().operate(1, AWAITED, &awaited);
        }
        net.lab().live(5_000, |mail| !is_dropped(mail));
        net.lab().lose(is_dropped);
        answered = net
            .lab()
            .done
            .drain(..)
            .map(|(_, token, answer)| answer.map(|_| token).unwrap())
            .collect();
        assert!(net.lab().now < start + 30_000_000, "{victim:?} gets no answer beside {load:?}");
    }
    net.audit();
    let taken = net.live().budget().taken(&LIMITS.budgets()).fuel;
    assert!(
        load.is_empty() || is_left_out || taken > LIMITS.fuel_per_second / 3,
        "the shard is not busy"
    );
    (net.lab().now - start, net.is_trusted())
}

fn is_replaced_only_if_it_leaves_out(victim: (u64, Payer), own_share: [u64; 3]) {
    let others = [2, 3, 4, 6, 7].map(|caller| (caller, Payer::Caller));
    let own = own_share.map(|caller| (caller, victim.1));
    for load in [&[][..], &others, &own, &[&own[..1], &others].concat()] {
        let [honest, lying] =
            [false, true].map(|is_left_out| call_under_load(victim, load, is_left_out));
        println!(
            "{victim:?} beside {load:?}: {honest:?} with an honest sequencer, {lying:?} with one \
             that lies"
        );
        assert!(honest.0 <= 1_500_000 && honest.1 && !lying.1);
    }
}

#[test]
fn a_sequencer_that_leaves_out_a_caller_who_pays_is_replaced_also_under_load() {
    is_replaced_only_if_it_leaves_out((1, Payer::Caller), [1, 1, 1]);
}

#[test]
fn a_sequencer_that_leaves_out_a_member_is_replaced_also_under_load() {
    is_replaced_only_if_it_leaves_out((1, Payer::Object), [2, 3, 4]);
}

#[test]
fn a_sequencer_that_leaves_out_a_guest_is_replaced_also_under_load() {
    is_replaced_only_if_it_leaves_out((5, Payer::Object), [6, 7, 8]);
}

/// Replica 3 admits everything, and keeps it from the sequencer. The guests' calls are paid for
/// when they come, but not all of them can run.
#[test]
fn a_gateway_that_passes_on_unpaid_operations_deposes_no_sequencer_and_spends_only_the_rate() {
    let mut net = Net::new(4, 2_000, 0);
    net.run(1, Payer::Object, club::JOIN);
    let (before, start) = (net.live().gas(&net.club).balance, net.lab().now);
    for round in 0..40 {
        let payers = [Payer::Object, Payer::Caller].into_iter().cycle();
        let flood = (100..120)
            .zip(payers)
            .map(|(caller, payer)| net.call(caller, payer, club::BURN))
            .collect();
        let message = Message::Operations(Bounded::truncated(flood));
        [1, 2].into_iter().for_each(|to| net.lab().hand(3, to, message.clone()));
        net.wait(300_000);
        if round % 4 == 0 {
            net.run(1, Payer::Object, club::REST);
        }
        assert!(net.is_trusted(), "round {round}");
    }
    let (lost, seconds) =
        (before - net.live().gas(&net.club).balance, (net.lab().now - start) / 1_000_000);
    let rate = Rates::default().guests;
    assert!(
        (rate * seconds..rate * (seconds + 1 + BURST_SECONDS) + CALL_GAS).contains(&lost),
        "{lost} in {seconds} s"
    );
    net.audit();
}

#[test]
fn a_caller_whose_membership_flips_deposes_no_sequencer() {
    for replicas in [3, 4] {
        let mut net = Net::new(replicas, 2_000, 0);
        let first = net.call(1, Payer::Object, club::JOIN).operation;
        let flip = |seq| {
            let method = if seq % 2 == 0 { club::JOIN } else { club::LEAVE };
            (seq, keys::sign_operation(Operation { seq: Seq(seq), method, ..first.clone() }))
        };
        let mut open: BTreeMap<u64, SignedOperation> = (0..21).map(flip).collect();
        net.lab().done.clear();
        for round in 0..60 {
            // The client sends the same bytes again, a few at a time, each round to another
            // replica.
            open.iter()
                .take(1 + round % 4)
                .for_each(|(seq, signed)| net.lab().operate(round % replicas, *seq, signed));
            net.wait(150_000);
            for (_, seq, _) in net.lab().done.drain(..).filter(|(.., answer)| answer.is_ok()) {
                open.remove(&seq);
            }
            assert!(net.is_trusted(), "round {round}");
        }
        assert_eq!(open.len(), 0);
    }
}

#[test]
fn a_sequencer_that_lists_unpaid_operations_spends_only_the_rate() {
    let mut net = Net::new(3, 2_000, 0);
    let (before, seat) = (net.live().gas(&net.club).balance, net.lab().places[0].id);
    let position = net.live().ran();
    let mut entry = stored::ENTRIES.get(&net.lab().places[1].store, (position, Epoch(0))).unwrap();
    net.lab().stop(0);
    net.trial.watch().liars.insert(seat);
    let mut listed = Vec::new();
    for caller in 100..130 {
        let calls = [Payer::Caller, Payer::Object].map(|payer| net.call(caller, payer, club::BURN));
        let header = &mut entry.signed.header;
        (header.before, header.position) = (header.digest(), header.position + 1);
        (header.lamport.0, header.dense.time_us) = (header.lamport.0 + 1, net.lab().now);
        let (point, phase) =
            (LogPoint { position: header.position, entry: header.before }, Phase::Commit);
        let (committee, term, signature) = (header.committee, header.term, Signature([0; 64]));
        let vote = LogVote { committee, term, point, phase, replica: seat.replica, signature };
        entry.items = Bounded::truncated(calls.clone().map(Item::Operation).to_vec());
        let unsigned = Message::Entry(Box::new(entry), Some(Box::new(vote)));
        let message = signed_by(seat.replica, 0, unsigned);
        [1, 2].into_iter().for_each(|to| net.lab().hand(0, to, message.clone()));
        let Message::Entry(signed, _) = message else { unreachable!() };
        entry = *signed;
        listed.push(calls.map(|signed| signed.operation.lane_id()));
        net.wait(80_000);
    }
    assert_eq!(net.live().ran(), position + 30);
    // Thirty calls would cost 240 million gas. The last of those that run fails, because it finds
    // too little allowance.
    let (lost, most) = (
        before - net.live().gas(&net.club).balance,
        Rates::default().guests * (BURST_SECONDS + 3) + CALL_GAS,
    );
    assert!(lost.abs_diff(most) < 2 * club::BURNT, "{lost}");
    let have_run = |payer: usize| {
        listed.iter().filter(|lanes| net.live().lane(&lanes[payer]).unwrap().next.0 > 0).count()
    };
    assert_eq!((have_run(0), have_run(1) as u64), (0, lost / club::BURNT));
    net.audit();
}

#[test]
fn an_endless_schedule_stops_with_its_gas_holds_up_no_message_and_resumes_after_a_refill() {
    let mut net = Net::new(3, 200, 1);
    net.run(OWNER, Payer::Object, club::START);
    net.wait(5_000_000);
    let position = net.live().ran();
    net.wait(3_000_000);
    assert!(
        net.live().waits_for_gas(&net.club) && net.live().ran() == position,
        "the shard is idle"
    );
    let refused = net.call(OWNER, Payer::Object, club::REST);
    assert!(
        matches!(net.ask(&refused), Err(Unordered::Unpaid(unpaid)) if unpaid.shortage == Shortage::ObjectEmpty)
    );

    let payment = pay(&net.trial.lab.owner(0, 1), 0, net.club, 5);
    net.trial.pay(1, &payment);
    net.run(1, Payer::Caller, club::SEND);
    net.wait(4_000_000);
    let (live, object) = (net.live(), &net.club);
    assert_eq!((live.balance(object).0, live.pending(object), live.scheduled(object)), (5, 0, 2));

    net.buy([(gas_memo(&net.club), 1_000)]);
    assert_eq!((net.live().waits_for_gas(&net.club), net.live().scheduled(&net.club)), (false, 1));
    assert!(net.ask(&refused).is_ok_and(|done| done.outcome.is_ok()), "the same bytes run now");
    assert!(net.is_trusted());
    net.audit();
}

#[test]
fn keys_cannot_pass_their_gas_back_and_forth_for_free() {
    let mut net = Net::new(3, 200, 0);
    net.manage(OWNER, trader::give_gas(&key(1).address(), 2 * LEAST_GAS)).unwrap();
    for (from, to) in [(1, 2), (2, 1)] {
        let all = net.live().gas(&key(from).address()).balance;
        net.manage(from, trader::give_gas(&key(to).address(), all));
    }
    assert!(
        [1, 2].iter().map(|number| net.live().gas(&key(*number).address()).balance).sum::<u64>()
            < 2 * LEAST_GAS
    );
}

#[test]
fn random_runs_with_prices_reach_every_kind_of_event_also_among_liars() {
    // If a change of the simulator makes these seeds miss something, `scripts/sim --seed N` shows
    // what another one reaches.
    for (seed, small, lies) in [(5, false, 0), (681, true, 2)] {
        let options = Options { small, ..Options::default() };
        let Outcome { verdict, counts, .. } = simulate(seed, options);
        assert_eq!(verdict, Verdict::Passed, "{}", options.command(seed));
        let count = |word| counts.faults.keys().filter(|kind| kind.contains(word)).count();
        assert_eq!((count("gas: "), count("unpaid operation")), (13, lies), "{:#?}", counts.faults);
    }
}
