//! Request ids of payments, in committees of four. `seeds.rs` has runs with wallets.

mod calls;

use crate::restart::{Exports, execute, exports, newest};
use smt_consensus::requests::Spent;
use smt_consensus::{Event, Ledger as _, Reject, Stage, stored};
use smt_restart::report::Reason;
use smt_restart::{Choices, LastCut, RestartError};
use smt_sim::lab::{Lab, Mail, pay};
use smt_sim::shape::{PRICED, PRICED_START, START, shape_with};
use smt_sim::wallets::attempt;
use smt_sim::{forge, keys};
use smt_types::message::Message;
use smt_types::payment::Intent::{self, Cancel, Pay, Revoke};
use smt_types::{Epoch, Payment, RequestId, Seq, SignedPayment};
use std::sync::Arc;

const SECOND: u64 = 1_000_000;
const MONTH: u64 = 30 * 86_400 * SECOND;

/// An order of owner `payer` of the first shard over 5 units, with an id of this time.
fn order(lab: &Lab, payer: usize, time_us: u64) -> Payment {
    let payment = pay(&lab.owner(0, payer), 0, lab.owner(0, 9).address, 5).payment;
    Payment { request: RequestId::new(time_us, [7; 10]), ..payment }
}

/// Signs an attempt at the payer's next seq, as replica `node` reports it.
fn sign(lab: &Lab, node: usize, order: &Payment, intent: Intent) -> SignedPayment {
    let account = lab.replica(node).ledger().account(&order.payer.address());
    attempt(order, intent, account.unwrap_or_default().next_seq.0)
}

/// Submits an attempt to `gateway`, and returns whether it becomes final.
fn pays(lab: &mut Lab, gateway: usize, order: &Payment, intent: Intent) -> bool {
    let signed = sign(lab, gateway, order, intent);
    lab.submit(gateway, &signed);
    lab.live(3 * SECOND, |_| true);
    lab.stages(gateway, Stage::Final).contains(&signed.payment.id())
}

/// Returns how many payments replicas 0 to 2 would each accept of a batch that 3 has forged.
fn votes(lab: &Lab, payments: Vec<SignedPayment>) -> [u32; 3] {
    let (mut lab, batch) = (lab.copy(), forge::batch(lab, 3, 1 << 20, payments));
    [0, 1, 2].map(|voter| {
        lab.mail.clear();
        lab.hand(3, voter, Message::Batch(Box::new(batch.clone()), None));
        let accepted = |mail: &Mail| match &mail.message {
            Message::Vote(vote, _) => Some(vote.bits.ones()),
            _ => None,
        };
        lab.mail.iter().find_map(accepted).unwrap()
    })
}

/// Returns the votes for a copy of the order at its payer's next seq.
fn votes_for(lab: &Lab, order: &Payment) -> [u32; 3] {
    votes(lab, vec![sign(lab, 0, order, Pay)])
}

fn spent(lab: &Lab, node: usize, order: &Payment) -> Option<Spent> {
    lab.replica(node).spent(&lab.places[node].store, &order.payer.address(), order.request)
}

/// A replica misses some cuts, and then adopts the state of replica 3.
fn sync(lab: &mut Lab, node: usize) {
    lab.stop(node);
    lab.live(4 * SECOND, |_| true);
    lab.start(node);
    lab.fetch_state(node, 3);
    lab.live(SECOND, |_| true);
}

/// Restarts the network from these exports, ten seconds later.
fn restart_from(lab: &Lab, exports: &Exports) -> (Lab, LastCut) {
    restart_with(lab, exports, &newest(&lab.shape, exports))
}

fn restart_with(lab: &Lab, exports: &Exports, choices: &Choices) -> (Lab, LastCut) {
    let cut = execute(&lab.shape, exports, choices).unwrap();
    let shape = Arc::new(lab.shape.successor(&cut, lab.shape.level, 4).unwrap());
    (Lab::at(&shape, lab.now + 10 * SECOND), cut)
}

fn restarted(lab: &Lab) -> Lab {
    restart_from(lab, &exports(lab)).0
}

/// Adds a certificate for a payment of the first shard to the first export.
fn add_certified(lab: &Lab, exports: &mut Exports, payment: SignedPayment) {
    let batch = forge::batch(lab, 3, (1 << 20) + payment.payment.seq.0, vec![payment]);
    let votes = (0..3).map(|voter| forge::vote(voter, &batch, |_| true)).collect();
    exports[0].1.batches.push((batch.into(), votes));
}

/// A shard whose first `count` replicas have forgotten the time of the returned, unpaid order.
fn forgetful(count: usize) -> (Lab, Payment) {
    let mut lab = Lab::with(0, 4);
    lab.retain_ids = 0;
    (0..count).for_each(|node| lab.restart(node));
    lab.live(SECOND, |_| true);
    let [paid, unpaid] = [0, 1].map(|payer| order(&lab, payer, lab.now - 100 * SECOND));
    assert!(pays(&mut lab, 0, &paid, Pay));
    assert_eq!(spent(&lab, 0, &unpaid), Some(Spent::TooOld));
    assert_eq!(votes_for(&lab, &paid), [0; 3], "a forgotten id is refused too");
    (lab, unpaid)
}

#[test]
fn a_voter_accepts_an_id_once_in_a_batch_and_its_revocation_once() {
    let lab = Lab::with(0, 4);
    let order = order(&lab, 0, lab.now);
    for (intents, accepted) in [
        ([Pay, Pay], 1),
        ([Pay, Cancel], 1),
        ([Cancel, Pay], 1),
        ([Revoke, Pay], 1),
        ([Pay, Revoke], 2),
        ([Revoke, Revoke], 1),
    ] {
        let batch = intents.iter().zip(0..).map(|(intent, seq)| attempt(&order, *intent, seq));
        assert_eq!(votes(&lab, batch.collect()), [accepted; 3], "{intents:?}");
    }
}

#[test]
fn payments_go_on_after_all_clocks_were_a_month_ahead() {
    let mut lab = Lab::with(0, 4);
    let set_clocks = |lab: &mut Lab, ahead_us| {
        for node in 0..4 {
            lab.places[node].ahead_us = ahead_us;
            lab.restart(node);
        }
        lab.live(3 * SECOND, |_| true);
    };
    set_clocks(&mut lab, MONTH.cast_signed());
    let early = order(&lab, 0, lab.now + MONTH - SECOND);
    assert!(pays(&mut lab, 0, &early, Pay));
    set_clocks(&mut lab, 0);

    let goes_on = |lab: &mut Lab, wait_us| {
        lab.live(wait_us, |_| true);
        let shard_us = lab.replica(0).cut_time_us();
        for time_us in [lab.now, shard_us.max(lab.now + SECOND)] {
            let fresh = order(lab, 0, time_us);
            assert!(pays(lab, 1, &fresh, Pay));
            assert_eq!(votes_for(lab, &fresh), [0; 3]);
        }
        assert_eq!(votes_for(lab, &early), [0; 3], "the id of the wrong time stays refused");
    };
    goes_on(&mut lab, 0);
    // A lowered floor is still 15 s ahead.
    (0..3).for_each(|node| sync(&mut lab, node));
    goes_on(&mut lab, 17 * SECOND);
    goes_on(&mut restarted(&lab), 17 * SECOND);
}

#[test]
fn an_id_that_is_a_year_ahead_pays_once_and_blocks_nobody() {
    let mut lab = Lab::with(0, 4);
    let ahead = order(&lab, 0, lab.now + 12 * MONTH);
    assert!(pays(&mut lab, 0, &ahead, Pay));
    let check = |lab: &mut Lab| {
        assert!((0..4).all(|node| matches!(spent(lab, node, &ahead), Some(Spent::By(_)))));
        assert_eq!(votes_for(lab, &ahead), [0; 3]);
        for (payer, time_us) in [(0, lab.now), (1, lab.now + 6 * MONTH)] {
            let fresh = order(lab, payer, time_us);
            assert!(pays(lab, 0, &fresh, Pay));
        }
    };
    (0..3).for_each(|node| sync(&mut lab, node));
    check(&mut lab);
    (0..4).for_each(|node| lab.restart(node));
    lab.live(SECOND, |_| true);
    check(&mut lab);
    check(&mut restarted(&lab));
}

#[test]
fn an_id_that_came_with_a_state_stays_known_after_its_time() {
    let mut lab = Lab::with(0, 4);
    let ahead = order(&lab, 0, lab.now + 12 * SECOND);
    assert!(pays(&mut lab, 0, &ahead, Pay));
    sync(&mut lab, 0);
    lab.live(10 * SECOND, |_| true);
    lab.restart(0);
    assert!(matches!(spent(&lab, 0, &ahead), Some(Spent::By(_))));
}

#[test]
fn after_a_revocation_no_replica_accepts_a_held_copy() {
    let (mut lab, old) = forgetful(2);
    assert_eq!(votes_for(&lab, &old), [0, 0, 1]);
    assert!(!pays(&mut lab, 0, &old, Cancel));
    assert!(pays(&mut lab, 0, &old, Revoke));
    for _ in 0..2 {
        assert_eq!(votes_for(&lab, &old), [0; 3]);
        // An endpoint could charge a fee for each revocation that it has had signed.
        assert_eq!(votes(&lab, vec![sign(&lab, 0, &old, Revoke)]), [0; 3]);
        let anew = order(&lab, 1, lab.now);
        assert!(pays(&mut lab, 0, &anew, Pay));
        sync(&mut lab, 2);
    }
    for lab in [&restarted(&lab), &lab] {
        assert_eq!(votes_for(lab, &old), [0; 3]);
        assert_eq!(votes(lab, vec![sign(lab, 0, &old, Revoke)]), [0; 3]);
    }
}

#[test]
fn ids_below_its_floor_do_not_make_a_replica_forget_others() {
    let mut lab = Lab::with(0, 4);
    lab.retain_ids = 1;
    lab.restart(0);
    let mut pay_aged = |age| {
        let order = order(&lab, 0, lab.now - age * SECOND);
        assert!(pays(&mut lab, 1, &order, Pay));
        order
    };
    let [_, _, _, kept] = [300, 200, 900, 100].map(&mut pay_aged);
    assert!(matches!(spent(&lab, 0, &kept), Some(Spent::By(_))));
}

#[test]
fn revocations_and_ids_dated_ahead_do_not_make_a_replica_forget_others() {
    let mut lab = Lab::with(0, 4);
    lab.retain_ids = 2;
    lab.restart(0);
    let [first, second] = [200, 100].map(|age| order(&lab, 0, lab.now - age * SECOND));
    assert!(pays(&mut lab, 1, &first, Pay) && pays(&mut lab, 1, &second, Pay));
    let ahead = order(&lab, 1, lab.now + MONTH);
    assert!(pays(&mut lab, 1, &second, Revoke) && pays(&mut lab, 1, &ahead, Pay));
    lab.restart(0);
    lab.live(3 * SECOND, |_| true);
    assert_eq!(lab.replica(0).id_floor_us(), 0);
}

#[test]
fn a_lock_whose_id_is_too_old_for_others_sleeps_and_its_payer_goes_on() {
    // Either two replicas refuse the id, or one does and another is down.
    for refusing in [2, 1] {
        let (mut lab, old) = forgetful(refusing);
        (refusing..2).for_each(|node| lab.stop(node));
        assert!(!pays(&mut lab, 2, &old, Pay));
        lab.live(45 * SECOND, |_| true);
        lab.live(25 * SECOND, |mail| {
            assert!(!matches!(mail.message, Message::Batch(..)), "nothing is batched again");
            true
        });
        for node in [2, 3] {
            assert_eq!((lab.replica(node).live(), lab.replica(node).queued()), ((0, 0), 0));
            assert_eq!(lab.places[node].store.len(smt_consensus::Column::Lock), 1);
        }
        // The first attempt contests the locked slot, which a cut then voids.
        assert!((0..4).any(|_| pays(&mut lab, 2, &old, Revoke)), "{refusing} refuse");
        assert_eq!(lab.balance(0, &old.payer.address()), START);
    }
}

#[test]
fn a_gateway_counts_its_own_refusal_of_an_id() {
    let (mut lab, old) = forgetful(2);
    // Both replicas admit this id, but forget its time while it waits for the payer's first seq.
    let waiting = Payment { request: RequestId::new(lab.now - 90 * SECOND, [7; 10]), ..old };
    let (forgotten, fresh) = (order(&lab, 2, lab.now - 80 * SECOND), order(&lab, 1, lab.now));
    lab.submit(0, &attempt(&waiting, Pay, 1));
    lab.submit(0, &attempt(&forgotten, Pay, 0));
    lab.live(1_600_000, |_| true);
    assert_eq!([0, 1].map(|node| spent(&lab, node, &waiting)), [Some(Spent::TooOld); 2]);
    assert_eq!(lab.replica(0).queued(), 1);

    lab.submit(0, &attempt(&fresh, Pay, 0));
    lab.live(100_000, |_| true);
    let is_given_up = |(_, event): &(usize, Event)| matches!(event, Event::GaveUp { reject: Reject::IdTooOld { id }, .. } if *id == waiting.request);
    assert!(lab.events.iter().any(is_given_up));
}

#[test]
fn the_payment_after_a_refused_id_waits_only_for_a_cut() {
    for gateway in [2, 3] {
        let (mut lab, old) = forgetful(2);
        assert!(!pays(&mut lab, 2, &old, Pay));
        // The first attempt contests the locked slot, which a cut then voids.
        let fresh = order(&lab, 1, lab.now);
        assert!(!pays(&mut lab, gateway, &fresh, Pay) && pays(&mut lab, gateway, &fresh, Pay));
    }
}

/// Replica `node` misses the payment of a fresh order, and then adopts a state. Returns that order.
fn skip_a_payment(lab: &mut Lab, node: usize) -> Payment {
    lab.stop(node);
    let paid = order(lab, 0, lab.now);
    assert!(pays(lab, 3, &paid, Pay));
    sync(lab, node);
    lab.live(2 * SECOND, |_| true);
    paid
}

#[test]
fn a_replica_lowers_its_floor_once_it_has_learned_all_skipped_ids() {
    let mut lab = Lab::with(0, 4);
    lab.live(2 * SECOND, |_| true);
    let open = order(&lab, 1, lab.now);
    let first = skip_a_payment(&mut lab, 0);
    let between = order(&lab, 2, lab.now);
    let paid = [first, skip_a_payment(&mut lab, 0)];
    let gaps = stored::REQUEST_GAPS.get(&lab.places[0].store, ()).unwrap();
    let [older, newer] = gaps[..] else { panic!("each state has its gap: {gaps:?}") };
    let start = |gap: stored::RequestGap| Epoch(gap.after.0 + 1);
    let middle = Epoch(start(newer).0 + 1);
    assert!(middle < newer.last);

    // Neither the later epochs alone nor the earlier ones are enough.
    lab.learn(0, middle..=newer.last, &[&paid[1]]);
    assert_eq!(spent(&lab, 0, &between), Some(Spent::TooOld));
    lab.learn(0, start(newer)..=middle, &[]);
    lab.live(SECOND, |_| true);
    lab.restart(0);
    assert_eq!(spent(&lab, 0, &between), Some(Spent::TooOld));
    // The older gap, which might never be filled, keeps only the older id too old.
    lab.learn(0, middle..=newer.last, &[&paid[1]]);
    assert_eq!([&open, &between].map(|it| spent(&lab, 0, it)), [Some(Spent::TooOld), None]);
    lab.learn(0, start(older)..=older.last, &[&paid[0]]);
    for _ in 0..2 {
        lab.live(2 * SECOND, |_| true);
        assert_eq!((lab.replica(0).id_floor_us(), spent(&lab, 0, &open)), (0, None));
        assert!(paid.iter().all(|order| matches!(spent(&lab, 0, order), Some(Spent::By(_)))));
        lab.restart(0);
    }
}

#[test]
fn learning_does_not_lower_the_floor_below_a_forgotten_id_or_an_earlier_network() {
    let (lab, old) = forgetful(1);
    let mut later = restarted(&lab);
    // The new network's replica has executed no cut when it fetches the state.
    later.stop(0);
    for mut lab in [lab, later] {
        let paid = skip_a_payment(&mut lab, 0);
        let newest = lab.replica(0).decided();
        lab.learn(0, Epoch(1)..=newest, &[&paid]);
        assert_eq!(spent(&lab, 0, &old), Some(Spent::TooOld));
    }
}

#[test]
fn a_batch_of_old_ids_from_one_second_is_refused_exactly_where_they_have_paid() {
    let mut lab = Lab::with(0, 4);
    lab.live(SECOND, |_| true);
    let old_us = lab.now - 100 * SECOND;
    let order = |lab: &Lab, payer, n: u64| order(lab, payer, old_us + n * 1_000);
    let check = |lab: &Lab, paid: u64, ranges: [[u64; 2]; 3]| {
        let mut lab = lab.copy();
        for (number, [first, step]) in ranges.into_iter().enumerate() {
            let numbers = [0, 1, 2, 3].map(|at| first + at * step);
            // Each batch has its own payers, and only payer 0 has paid.
            let payers = if number == 2 { [0; 4] } else { [1, 2, 3, 4].map(|at| at + 4 * number) };
            let orders = payers.into_iter().zip(numbers).map(|(payer, n)| order(&lab, payer, n));
            let payments = orders.map(|order| sign(&lab, 0, &order, Pay)).collect();
            let batch = forge::batch(&lab, 3, (1 << 20) + number as u64, payments);
            lab.hand(3, 0, Message::Batch(Box::new(batch), None));
            for n in 0..120 {
                assert_eq!(
                    spent(&lab, 0, &order(&lab, 0, n)).is_some(),
                    n % 2 == 0 && n < 2 * paid
                );
            }
        }
    };
    for seq in 0..50 {
        lab.submit(0, &attempt(&order(&lab, 0, 2 * seq), Pay, seq));
    }
    lab.live(4 * SECOND, |_| true);
    check(&lab, 50, [[1, 2], [10, 30], [90, 7]]);
    check(&lab, 50, [[95, 5], [0, 1], [2, 32]]);

    // An id that pays after such a batch is found once it has left memory.
    let unpaid =
        [1, 2, 3, 4].map(|payer| sign(&lab, 0, &order(&lab, payer, 97 + payer as u64), Pay));
    let batch = forge::batch(&lab, 3, 1 << 20, unpaid.into());
    lab.hand(3, 0, Message::Batch(Box::new(batch), None));
    lab.submit(0, &attempt(&order(&lab, 0, 100), Pay, 50));
    lab.live(4 * SECOND, |_| true);
    assert!(spent(&lab, 0, &order(&lab, 0, 100)).is_some());
}

#[test]
fn a_last_cut_makes_one_payment_for_an_id() {
    for is_credit in [false, true] {
        let mut lab = Lab::with(1, 4);
        lab.live(1_500_000, |_| true);
        let order = Payment { payee: lab.owner(4, 0).address, ..order(&lab, 0, lab.now) };
        let mut exports = exports(&lab);
        // The cuts that void the first attempt and keep the second are lost.
        let rivals = [Pay, Cancel].map(|intent| attempt(&order, intent, 0));
        add_certified(&lab, &mut exports, rivals[0].clone());
        (0..3).for_each(|node| lab.hand(3, node, Message::Contested(Box::new(rivals.clone()))));
        lab.live(3 * SECOND, |_| true);
        assert!(pays(&mut lab, 0, &order, Pay));
        let (payer, mut adjustments) = (order.payer.address(), None);
        if is_credit {
            // The second attempt's signature is lost, so only the operators can debit its payer.
            exports.splice(4.., self::exports(&lab).split_off(4));
            let error = execute(&lab.shape, &exports, &newest(&lab.shape, &exports)).unwrap_err();
            let debit = format!("{{ {} = -5 }}", payer.to_bech32(lab.shape.genesis.hrp()));
            assert!(matches!(error, RestartError::Unsettled { missing: -5, .. }), "{error}");
            assert!(error.to_string().ends_with(&debit), "{error}");
            adjustments = Some([(payer, -5)].into());
        } else {
            add_certified(&lab, &mut exports, attempt(&order, Pay, 1));
        }

        let choices = Choices { adjustments, ..newest(&lab.shape, &exports) };
        let (lab, cut) = restart_with(&lab, &exports, &choices);
        let made = cut.bodies().flat_map(|body| &body.payments).map(|signed| &signed.payment);
        let made = made.map(|made| (made.seq, made.request));
        assert!(made.eq((!is_credit).then_some((Seq(1), order.request))));
        assert_eq!(
            Vec::from_iter(cut.report.left_out.iter().map(|it| it.reason)),
            [Reason::IdUsed]
        );
        assert_eq!([lab.balance(0, &payer), lab.balance(4, &order.payee)], [START - 5, START + 5]);
        assert_eq!(lab.replica(0).ledger().cut_seq(&payer), Seq(if is_credit { 1 } else { 2 }));
        assert_eq!(votes_for(&lab, &order), [0; 3]);
    }
}

#[test]
fn a_cancellation_costs_a_fee_and_a_seq() {
    let mut lab = Lab::of(&shape_with(0, 4, PRICED));
    let (order, fee) = (order(&lab, 1, lab.now), PRICED.fee().0);
    let [collector, payer] = [0, 1].map(|n| lab.owner(0, n).address);
    let balances = |lab: &Lab| [collector, payer].map(|address| lab.balance(2, &address));
    assert!(pays(&mut lab, 0, &order, Cancel));
    assert_eq!(balances(&lab), [PRICED_START + fee, PRICED_START - fee]);
    assert!(!pays(&mut lab, 1, &order, Pay) && !pays(&mut lab, 1, &order, Cancel));
    assert_eq!(lab.replica(2).ledger().cut_seq(&payer), Seq(1));

    // The last cut of a restart charges it too.
    let mut exports = exports(&lab);
    add_certified(&lab, &mut exports, attempt(&self::order(&lab, 1, lab.now), Cancel, 1));
    let (mut lab, _) = restart_from(&lab, &exports);
    assert_eq!(balances(&lab), [PRICED_START + 2 * fee, PRICED_START - 2 * fee]);

    lab.submit(0, &pay(&lab.owner(0, 1), 2, collector, PRICED_START - 3 * fee - 1));
    lab.live(SECOND, |_| true);
    let unfunded = sign(&lab, 0, &self::order(&lab, 1, lab.now), Cancel);
    assert_eq!((lab.balance(0, &payer), votes(&lab, vec![unfunded])), (1, [0; 3]));
}

#[test]
fn a_key_without_an_account_cannot_cancel_even_without_fees() {
    let lab = Lab::with(0, 4);
    let order = Payment { payer: keys::public_key(3, 0), ..order(&lab, 0, lab.now) };
    assert_eq!(votes(&lab, vec![attempt(&order, Cancel, 0)]), [0; 3]);
}
