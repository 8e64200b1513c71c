//! One liar of four, for which the test speaks.

use super::*;
use smt_consensus::Ledger as _;
use smt_sim::keys::StandIn;
use smt_types::log::{Entry, EntryHeader, Item, SignedEntryHeader};
use smt_types::message::MAX_OPERATIONS;
use smt_types::{Bounded, DenseTime, Digest, Lamport, LogPoint, ReplicaIndex, Seq, Signer};

/// The slots of one member's portion of the mempool.
const PORTION: u64 = 4_096;

/// The first sequencer sends everybody an entry after `end`. Returns the new end.
fn list(net: &mut Net, end: LogPoint, items: Vec<Item>, time_us: u64) -> LogPoint {
    let header = EntryHeader {
        network: net.lab.shape.network.id,
        shard: ShardAddress::ROOT,
        committee: net.lab.replica(1).committee().digest(),
        term: Epoch(0),
        sequencer: ReplicaIndex(0),
        position: end.position + 1,
        before: end.entry,
        root: Entry::root(&items),
        count: items.len() as u16,
        lamport: Lamport(1_000 + end.position),
        dense: DenseTime { time_us, ..DenseTime::ZERO },
        salt: Digest::ZERO,
    };
    let end = LogPoint { position: header.position, entry: header.digest() };
    let signed = SignedEntryHeader { header, signature: StandIn::new(0).sign(&end.entry) };
    let entry = Entry { signed, items: Bounded::truncated(items) };
    (1..4).for_each(|to| net.lab.hand(0, to, Message::Entry(Box::new(entry.clone()), None)));
    end
}

/// The sequencer lists `items` ten times a second, stamped `ahead_us` ahead, and leaves out a call.
/// Returns how long the call waits.
fn censor(net: &mut Net, ahead_us: u64, items: impl Fn(&mut Net) -> Vec<Item>) -> u64 {
    net.live(2 * SECOND);
    net.lab.stop(0);
    let (mut end, call) = (net.lab.replica(1).log_head().end, net.call(0, club::REST));
    net.submit(2, &call);
    net.until(|net| {
        if net.lab.now % 100_000 < net.step_us && net.hand_overs() == 0 {
            let items = items(net);
            end = list(net, end, items, net.lab.now + ahead_us);
        }
        net.has_run(&call)
    })
}

/// Returns due calls of objects that do not exist.
fn junk(count: u16) -> Vec<Item> {
    (0..count).map(|n| Item::Due { object: Address::of_object([n as u8; 32]), call: 1 }).collect()
}

fn burn(net: &mut Net) -> Item {
    Item::Operation(net.call(1, club::BURN))
}

#[test]
fn items_that_do_not_run_excuse_nothing() {
    let wait_us = censor(&mut Net::new(4), 0, |_| junk(256));
    assert!((3 * SECOND..4 * SECOND).contains(&wait_us), "{wait_us} µs");
}

#[test]
fn paid_work_excuses_a_sequencer_only_for_a_fixed_time() {
    let wait_us = censor(&mut Net::new(4), 0, |net| vec![burn(net)]);
    assert!((25 * SECOND..26 * SECOND).contains(&wait_us), "{wait_us} µs");
}

/// A purchase of gas is a task. The liar lists a delivery, but never of the cut that has it.
#[test]
fn a_sequencer_that_leaves_out_a_task_is_replaced() {
    let mut net = Net::new(4);
    net.live(2 * SECOND);
    net.lab.stop(0);
    net.buy(PAYERS + 1, gas_memo(&net.club), 2_000);
    let mut end = net.lab.replica(1).log_head().end;
    let wait_us = net.until(|net| {
        end = list(net, end, vec![Item::Deliver { epoch: Epoch(0) }], net.lab.now);
        net.live(100_000);
        net.lab.replica(1).ledger().live_objects().gas(&net.club).balance > 0
    });
    assert!((3 * SECOND..6 * SECOND).contains(&wait_us), "{wait_us} µs");
}

/// Purchases of gas arrive with every cut. Every 2.5 s the liar lists either the delivery of one
/// cut or one purchase, and all other tasks at once.
#[test]
fn a_sequencer_that_lets_a_queue_grow_is_replaced() {
    for delays_deliveries in [true, false] {
        let mut net = Net::new(4);
        net.live(2 * SECOND);
        net.lab.stop(0);
        let (mut end, mut ticks) = (net.lab.replica(1).log_head().end, 0);
        let wait_us = net.until(|net| {
            let pong = Standing { term: Epoch(0), complains: false, asks: false };
            (1..4).for_each(|to| net.lab.hand(0, to, Message::Standing(pong)));
            if ticks % 5 == 0 {
                net.buy(PAYERS + 1 + ticks / 5, gas_memo(&net.club), 200);
            }
            ticks += 1;
            let tasks = net.lab.replica(1).ledger().tasks(net.lab.now, 16);
            let is_delayed =
                |item: &Item| matches!(item, Item::Deliver { .. }) == delays_deliveries;
            let items = tasks.into_iter().map(|task| task.item);
            let items = Vec::from_iter(items.filter(|item| ticks % 25 == 0 || !is_delayed(item)));
            if !items.is_empty() {
                end = list(net, end, items, net.lab.now);
            }
            net.live(95_000);
            net.hand_overs() > 0
        });
        assert!(wait_us > 13 * SECOND, "{wait_us} µs");
    }
}

/// At a sixteenth of the public rate, the largest overdraft would take 32 s to repay.
#[test]
fn a_low_budget_allows_a_small_overdraft() {
    let mut net = Net::with_limits(4, Limits { bytes_per_second: 256 << 10, ..Limits::PUBLIC });
    let arguments = Bounded::truncated(vec![0; 60_000]);
    let expired = Operation { expires_us: 1, arguments, ..net.call(1, club::REST).operation };
    let long = Item::Operation(keys::sign_operation(expired));
    let wait_us = censor(&mut net, 0, |_| vec![long.clone(); 13]);
    assert!(wait_us < 15 * SECOND, "{wait_us} µs");
    assert_eq!(net.hand_overs(), 1);
}

/// The liar's stamps keep the overdrawn budget from refilling for longer than a tenure.
#[test]
fn a_predecessors_debt_does_not_spoil_the_next_term() {
    let mut net = Net::new(4);
    let arguments = Bounded::truncated(vec![0; 60_000]);
    let expired = Operation { expires_us: 1, arguments, ..net.call(1, club::REST).operation };
    let long = Item::Operation(keys::sign_operation(expired));
    let wait_us = censor(&mut net, 4_900_000, |_| vec![long.clone(); 13]);
    assert!((8_500_000..12 * SECOND).contains(&wait_us), "{wait_us} µs");
    assert_eq!(net.hand_overs(), 1);
}

/// The expensive payer is in debt, so by rank it would come last.
#[test]
fn a_term_begins_with_the_oldest_call() {
    let mut net = Net::new(4);
    let [earlier, oldest] = [(); 2].map(|()| net.call(1, club::BURN));
    net.answer_time(2, &earlier);
    net.lab.stop(0);
    net.lab.done.clear();
    net.submit(2, &oldest);
    net.live(50_000);
    net.probe(2);
    assert_eq!(net.lab.done[0].1, oldest.operation.lane);
}

fn pass_on(net: &mut Net, from: usize, to: usize, operations: &[SignedOperation]) {
    for part in operations.chunks(MAX_OPERATIONS) {
        net.lab.hand(from, to, Message::Operations(Bounded::truncated(part.to_vec())));
    }
}

/// Signs `operation` with the key of replica 3.
fn sign_as_member(operation: Operation) -> SignedOperation {
    let operation = Operation { caller: StandIn::new(3).key(), ..operation };
    SignedOperation { signature: StandIn::new(3).sign(&operation.id().0), operation }
}

/// Returns enough confirmations of replica 3 to fill a portion.
fn confirmations(net: &mut Net) -> Vec<SignedOperation> {
    let (object, arguments) = Default::default();
    let payer = Payer::Object;
    let empty = Operation { object, arguments, lane: 0, payer, ..net.call(0, 0).operation };
    (0..PORTION).map(|seq| sign_as_member(Operation { seq: Seq(seq), ..empty.clone() })).collect()
}

#[test]
fn a_liar_displaces_no_call_that_an_honest_member_has_sent() {
    // The liar's confirmations come directly, or through the call's gateway.
    for sender in [3, 2] {
        let mut net = Net::new(4);
        let (call, flood) = ([net.call(0, club::REST)], confirmations(&mut net));
        pass_on(&mut net, sender, 1, &call);
        pass_on(&mut net, 2, 1, &call);
        pass_on(&mut net, sender, 1, &flood);
        assert_eq!(net.lab.replica(1).pooled(), flood.len() + 1);
    }
}

#[test]
fn a_members_key_makes_only_empty_operations_of_one_lane_free() {
    let mut net = Net::new(4);
    let unpaid = net.call(0, club::BURN).operation;
    let empty = confirmations(&mut net).remove(0).operation;
    let long = Operation { arguments: Bounded::truncated(vec![0; 60_000]), ..empty.clone() };
    let other_lane = Operation { lane: 1, ..empty.clone() };
    let other_payer = Operation { payer: Payer::Caller, ..empty };
    pass_on(&mut net, 3, 1, &[unpaid, long, other_lane, other_payer].map(sign_as_member));
    assert_eq!(net.lab.replica(1).pooled(), 0);
}

#[test]
fn a_liars_complaints_end_no_term_and_delay_no_call() {
    let mut net = Net::new(4);
    for _ in 0..100 {
        (0..3).for_each(|to| complain(&mut net.lab, 3, to));
        assert!(net.probe(1) <= 25_000);
        net.live(100_000);
    }
    assert_eq!(net.hand_overs(), 0);
}

/// Replica 2 crashes after its complaint has reached only replica 1, which the liar then helps to a
/// quorum.
#[test]
fn a_member_that_is_left_suspecting_alone_calms_down() {
    let mut net = Net::new(4);
    [2, 3].into_iter().for_each(|from| complain(&mut net.lab, from, 1));
    net.lab.restart(2);
    net.live(6 * SECOND);
    for _ in 0..500 {
        net.step();
        let doubts = |mail: &Mail| matches!(&mail.message, Message::Report(report) if report.doubt);
        assert!(!net.lab.mail.iter().any(doubts));
    }
    assert_eq!(net.hand_overs(), 0);
}
