//! Absent state is not a first start: a store signs for a key only if it ran with that key before
//! the key got its seat.

use smt_consensus::replica::Voting;
use smt_consensus::{Stage, stored};
use smt_sim::keys;
use smt_sim::lab::{Lab, pay};
use smt_types::clock::MAX_DRIFT_US;

/// Starts a machine with an empty directory, as the node does without a permitted first start.
fn start_empty(lab: &mut Lab, node: usize) {
    lab.stop(node);
    lab.format(node);
    let row =
        stored::HELD_SINCE.put(keys::replica_keys(lab.places[node].machine.keys).ed25519, &lab.now);
    lab.places[node].store.write(&[row]);
    lab.places[node].store.sync();
    lab.start(node);
}

/// After a payment, all replicas stop and two return without their stores. A rival of that payment
/// must not become final too.
#[test]
fn two_empty_stores_spend_no_money_twice() {
    let (mut lab, payer, payee) = Lab::triad();
    let [first, rival] = [300, 301].map(|amount| pay(&payer, 0, payee.address, amount));
    lab.submit(0, &first);
    lab.live(1_500_000, |_| true);
    assert!(lab.stages(0, Stage::Final).contains(&first.payment.id()));
    lab.stop(2);
    lab.lose(|_| true);
    start_empty(&mut lab, 0);
    start_empty(&mut lab, 1);
    lab.live(1_000_000, |_| true);
    lab.submit(0, &rival);
    lab.live(1_000_000, |_| true);
    assert!(!lab.stages(0, Stage::Final).contains(&rival.payment.id()));
}

#[test]
fn a_later_key_votes_only_from_a_store_that_waited_for_its_seat() {
    let mut lab = Lab::new(0);
    lab.stop(2);
    let (new, change) = lab.newcomer(2);
    start_empty(&mut lab, new);
    lab.approve(0, std::slice::from_ref(&change));
    lab.approve(1, &[change]);
    lab.live(2 * MAX_DRIFT_US, |_| true);
    assert_eq!(*lab.replica(new).voting(), Voting::Yes);

    start_empty(&mut lab, new);
    lab.live(5_000_000, |_| true);
    // The node starts anew when its role changes.
    lab.places[new].store.sync();
    lab.restart(new);
    let voting = lab.replica(new).voting();
    assert!(matches!(voting, Voting::No(why) if why.contains("had the seat before")), "{voting:?}");
}

#[test]
fn a_restarted_replica_votes_only_once_it_forms_a_quorum_with_the_peers_that_have_answered() {
    for (size, needed) in [(3, 1), (4, 2), (9, 6)] {
        let mut lab = Lab::with(0, size);
        lab.restart(0);
        for peers in 0..=needed {
            lab.live(50_000, |mail| mail.to != 0 || mail.from <= peers);
            let votes = *lab.replica(0).voting() == Voting::Yes;
            assert_eq!(votes, peers == needed, "{peers} peers of a committee of {size}");
        }
    }
}
