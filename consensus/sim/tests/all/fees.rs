//! Payments on a network with a fee, in the lab.

use smt_consensus::Stage;
use smt_sim::lab::{Lab, pay};
use smt_sim::shape::{PATRON_START, PRICED, PRICED_START, shape_with};

#[test]
fn a_payment_waits_until_amount_and_fee_are_covered_and_fees_are_spent_after_their_cut() {
    let mut lab = Lab::of(&shape_with(0, 3, PRICED));
    let [collector, payer, payee] = [0, 1, 2].map(|n| lab.owner(0, n));
    let fee = PRICED.fee().0;
    let whole = pay(&payer, 0, payee.address, PRICED_START);
    // It needs the fee of another payment.
    let beyond = pay(&collector, 0, payee.address, PRICED_START);
    lab.submit(0, &whole);
    lab.submit(0, &beyond);
    lab.live(100_000, |_| true);
    assert_eq!(lab.stages(0, Stage::Certified), []);

    let help = pay(&payee, 0, payer.address, fee);
    lab.submit(1, &help);
    lab.live(100_000, |_| true);
    assert_eq!(lab.stages(0, Stage::Final), [help.payment.id(), whole.payment.id()]);
    assert_eq!(
        (lab.balance(0, &payer.address), lab.balance(0, &collector.address)),
        (0, PRICED_START)
    );

    lab.live(3_000_000, |_| true);
    assert!(lab.stages(0, Stage::Final).contains(&beyond.payment.id()));
    for node in 0..3 {
        let balances = [collector, payer, payee].map(|owner| lab.balance(node, &owner.address));
        assert_eq!(balances, [2 * fee, 0, 3 * PRICED_START - 2 * fee], "replica {node}");
    }
}

#[test]
fn payments_that_never_pay_a_fee_leave_the_room_of_a_gateway_to_others() {
    // Each stranger's first payment takes all its money, or asks for more.
    for amount in [PRICED_START - PRICED.fee().0, PRICED_START] {
        let mut lab = Lab::of(&shape_with(0, 3, PRICED));
        lab.hold_max = 40;
        lab.restart(0);
        lab.live(1_500_000, |_| true);
        let [first, second, honest] = [0, 1, 2].map(|n| lab.owner(0, n));
        for stranger in [first, second] {
            (0..40).for_each(|seq| lab.submit(0, &pay(&stranger, seq, honest.address, amount)));
            lab.live(20_000, |_| true);
        }
        let payments: Vec<_> = (0..20).map(|seq| pay(&honest, seq, first.address, 1)).collect();
        payments.iter().for_each(|payment| lab.submit(0, payment));
        lab.live(50_000, |_| true);
        let finals = lab.stages(0, Stage::Final);
        assert!(payments.iter().all(|payment| finals.contains(&payment.payment.id())), "{amount}");
    }
}

#[test]
fn payments_of_an_account_that_is_emptied_elsewhere_leave_the_room_to_others() {
    // Gateway 0 has batched the run that loses the race. Gateway 2 has only seen that batch.
    for (gateway, batched) in [(0, 40), (2, 3)] {
        let mut lab = Lab::of(&shape_with(0, 4, PRICED));
        lab.hold_max = 40;
        lab.restart(gateway);
        lab.live(1_500_000, |_| true);
        let (stranger, honest) = (lab.shape.patrons[0], lab.owner(0, 1));
        let payee = lab.owner(0, 2).address;
        lab.submit(1, &pay(&stranger, 0, payee, PATRON_START - PRICED.fee().0));
        lab.pass(5_000);
        // Seq 0 comes late, so that one batch takes several payments.
        [1, 2, 0]
            .into_iter()
            .chain(3..batched)
            .for_each(|seq| lab.submit(0, &pay(&stranger, seq, payee, 1)));
        lab.live(20_000, |_| true);
        assert_eq!(lab.balance(gateway, &stranger.address), 0);
        (batched..50).for_each(|seq| lab.submit(gateway, &pay(&stranger, seq, payee, 1)));
        assert_eq!(lab.replica(gateway).queued(), 20, "held payments get half of the room");

        (0..20).for_each(|seq| lab.submit(gateway, &pay(&honest, seq, stranger.address, 1)));
        lab.live(50_000, |_| true);
        assert_eq!(lab.balance(gateway, &honest.address), PRICED_START - 20 * (1 + PRICED.fee().0));
    }
}
