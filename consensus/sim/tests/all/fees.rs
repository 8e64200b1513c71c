//! Payments on a network with a fee, in the lab.

use smt_consensus::Stage;
use smt_sim::lab::{Lab, pay};
use smt_sim::shape::{PRICED, PRICED_START, shape_with};
use smt_types::Rules;

#[test]
fn a_payment_waits_until_amount_and_fee_are_covered_and_fees_are_spent_after_their_cut() {
    let mut lab = Lab::of(&shape_with(0, 3, Rules::OBJECTS, PRICED));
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
    assert_eq!((lab.balance(0, &payer.address), lab.balance(0, &collector.address)), (0, PRICED_START));

    lab.live(3_000_000, |_| true);
    assert!(lab.stages(0, Stage::Final).contains(&beyond.payment.id()));
    for node in 0..3 {
        let balances = [collector, payer, payee].map(|owner| lab.balance(node, &owner.address));
        assert_eq!(balances, [2 * fee, 0, 3 * PRICED_START - 2 * fee], "replica {node}");
    }
}
