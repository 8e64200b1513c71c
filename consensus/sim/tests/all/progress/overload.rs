//! Replicas that need time for each message, and a client that offers far more than they can carry.

use super::*;
use smt_sim::shape::{PRICED, shape_with};
use std::collections::BTreeSet;

/// What a replica spends on a message, and on each payment of a batch, in microseconds. A batch that
/// it has seen costs a quarter, because a node remembers valid signatures.
const MESSAGE_US: u64 = 500;
const PAYMENT_US: u64 = 4_000;

const STEP_US: u64 = 1_000;

#[derive(Default)]
struct Processor {
    /// When it finishes its oldest message, if it has begun that.
    busy_until: Option<u64>,
    seen: BTreeSet<Digest>,
}

/// Lets each replica work on its oldest message for a moment.
fn work(lab: &mut Lab, processors: &mut [Processor]) {
    for (node, Processor { busy_until, seen }) in processors.iter_mut().enumerate() {
        let Some(next) = lab.mail.iter().position(|mail| mail.to == node) else { continue };
        let mut cost = || match &lab.mail[next].message {
            Message::Batch(batch, _) => {
                let divisor = if seen.insert(batch.header.digest()) { 1 } else { 4 };
                batch.payments.len() as u64 * PAYMENT_US / divisor
            }
            _ => 0,
        };
        let until = busy_until.unwrap_or_else(|| lab.now + MESSAGE_US + cost());
        *busy_until = Some(until).filter(|until| *until > lab.now);
        if busy_until.is_none() {
            let mail = lab.mail.remove(next);
            lab.hand(mail.from, node, mail.message);
        }
    }
    lab.pass(STEP_US);
}

#[test]
fn cuts_go_on_while_a_gateway_is_offered_five_times_the_capacity() {
    let mut lab = Lab::of(&shape_with(0, 4, PRICED));
    lab.answer_wait_us = smt_consensus::Params::default().answer_wait_us;
    lab.restart(0);
    lab.live(SECOND, |_| true);
    let (payer, payee) = (lab.shape.patrons[0], lab.owner(0, 1).address);
    let (mut processors, mut seq, began) = (<[Processor; 4]>::default(), 0, lab.now);
    let (mut newest, mut cut_at) = (epoch(&lab, 1), lab.now);
    let paid = |lab: &Lab| BTreeSet::from_iter(lab.stages(0, Stage::Final)).len() as u64;
    let mut early = 0;
    while lab.now < began + 20 * SECOND {
        while seq < 5 * (lab.now - began) / PAYMENT_US {
            let queued = lab.replica(0).queued();
            lab.submit(0, &pay(&payer, seq, payee, 1));
            if lab.replica(0).queued() <= queued {
                break;
            }
            seq += 1;
        }
        work(&mut lab, &mut processors);
        // The rate is taken after the first second, which the voters need for the first batches.
        if lab.now == began + SECOND {
            early = paid(&lab);
        }
        if epoch(&lab, 1) > newest {
            (newest, cut_at) = (epoch(&lab, 1), lab.now);
        }
        assert!(lab.now - cut_at <= 3 * SECOND, "no cut follows {newest}");
    }
    let percent = 100 * (paid(&lab) - early) * PAYMENT_US / (19 * SECOND);
    assert!(percent >= 85, "payments become final at {percent} % of the capacity");
    (0..5 * SECOND / STEP_US).for_each(|_| work(&mut lab, &mut processors));
    assert_eq!(paid(&lab), seq, "what was admitted is final");
}

#[test]
fn payments_that_the_voters_refuse_do_not_hold_up_the_next_payer() {
    let mut lab = Lab::of(&shape_with(0, 4, PRICED));
    let (payer, other) = (lab.shape.patrons[0], lab.owner(0, 1));
    // Two voters lock the first slot for a rival, so they refuse all payments that may be in flight.
    lab.submit(1, &pay(&payer, 0, other.address, 2));
    lab.pass(STEP_US);
    lab.deliver(|mail| mail.to == 2);
    lab.lose(|_| true);
    (0..256).rev().for_each(|seq| lab.submit(0, &pay(&payer, seq, other.address, 1)));
    lab.pass(STEP_US);
    let payment = pay(&other, 0, payer.address, 1);
    lab.submit(0, &payment);
    lab.live(50_000, |_| true);
    assert!(lab.stages(0, Stage::Final).contains(&payment.payment.id()));
}

#[test]
fn a_calm_shard_takes_a_whole_list_again_after_a_late_batch() {
    let mut lab = Lab::of(&shape_with(0, 4, PRICED));
    let (payer, payee) = (lab.shape.patrons[0], lab.owner(0, 1).address);
    (0..200).rev().for_each(|seq| lab.submit(0, &pay(&payer, seq, payee, 1)));
    lab.pass(3 * SECOND / 2);
    lab.live(SECOND, |_| true);
    assert!(lab.replica(0).room() < 256, "the shard seems to be at its capacity");
    lab.live(5 * SECOND, |_| true);
    assert_eq!(lab.replica(0).room(), smt_consensus::BURST_MAX);
}
