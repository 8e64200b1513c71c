//! A dishonest shard signs credits. The first shard is the dishonest one here, and the second one
//! gets them.

use super::*;
use smt_consensus::replica::Voting;
use smt_types::credit::{Content, Credit};

/// Three shards of `replicas`, the first of which is down.
fn without_the_source(replicas: u8) -> Lab {
    let mut lab = Lab::with(1, replicas);
    (0..usize::from(replicas)).for_each(|node| lab.stop(node));
    lab
}

/// A credit from the first shard for owner `payee` of the second.
fn credit(lab: &Lab, number: u8, payee: usize, amount: u64) -> Credit {
    forge::credit(
        lab.owner(0, 0).address,
        number.into(),
        [number; 32],
        lab.owner(lab.shape.replicas, payee).address,
        amount,
    )
}

/// Signs a header of `epoch` over `credits`, each in a parcel of its own, and gives it to these
/// seats of the second shard.
fn give(lab: &mut Lab, epoch: u64, credits: &[Credit], seats: &[usize]) {
    let (replicas, destination) = (lab.shape.replicas, lab.shape.shards[1]);
    let bundle = forge::bundle(lab, Epoch(epoch), destination, forge::one_by_one(credits));
    seats
        .iter()
        .for_each(|seat| lab.hand(0, replicas + seat, Message::Credits(Box::new(bundle.clone()))));
}

/// The balances of the second shard's first three owners at each of its replicas that runs.
fn balances(lab: &Lab) -> Vec<[u64; 3]> {
    let replicas = lab.shape.replicas;
    let running = (replicas..2 * replicas).filter(|node| lab.places[*node].replica.is_some());
    running
        .map(|node| [0, 1, 2].map(|payee| lab.balance(node, &lab.owner(replicas, payee).address)))
        .collect()
}

#[test]
fn every_replica_executes_the_chain_that_the_cut_names() {
    // With one of four down, the replica that holds the other chain is needed for the quorum.
    for (replicas, down) in [(3, None), (4, Some(7))] {
        let mut lab = without_the_source(replicas);
        down.into_iter().for_each(|node| lab.stop(node));
        let (first, second, later) =
            (credit(&lab, 1, 0, 5), credit(&lab, 2, 1, 6), credit(&lab, 3, 2, 7));
        give(&mut lab, 1, std::slice::from_ref(&first), &[0, 1]);
        give(&mut lab, 2, &[second], &[2]);
        lab.live(5 * SECOND, |_| true);
        let odd_one = usize::from(replicas) + 2;
        lab.restart(odd_one);
        lab.live(SECOND, |_| true);
        assert_eq!(balances(&lab), [[405, 400, 400]; 3], "{replicas} replicas");
        assert_eq!(*lab.replica(odd_one).voting(), Voting::Yes);

        // It has dropped its own chain, and takes further credits of the one that was consumed.
        give(&mut lab, 3, &[first, later], &[2]);
        lab.live(6 * SECOND, |_| true);
        assert_eq!(balances(&lab), [[405, 400, 407]; 3], "{replicas} replicas");
    }
}

#[test]
fn a_source_that_gives_each_replica_another_chain_delays_no_other() {
    let mut lab = without_the_source(3);
    for seat in 0..3 {
        let own = credit(&lab, seat as u8, seat, 5);
        give(&mut lab, 1 + seat as u64, &[own], &[seat]);
    }
    lab.submit(6, &pay(&lab.owner(6, 0), 0, lab.owner(3, 0).address, 9));
    lab.live(4_200_000, |_| true);
    assert_eq!((balances(&lab), epoch(&lab, 3)), (vec![[409, 400, 400]; 3], 4));
}

#[test]
fn evidence_of_a_fork_raises_an_alarm_and_stops_only_that_source() {
    let mut lab = without_the_source(3);
    let (first, second) = (credit(&lab, 1, 0, 5), credit(&lab, 2, 1, 6));
    give(&mut lab, 1, &[first], &[0, 1, 2]);
    give(&mut lab, 1, &[second], &[0, 1, 2]);
    lab.submit(6, &pay(&lab.owner(6, 0), 0, lab.owner(3, 2).address, 9));
    lab.live(4 * SECOND, |_| true);
    assert_eq!(
        lab.events.iter().filter(|(_, event)| matches!(event, Event::OtherForked(..))).count(),
        3
    );
    assert_eq!(balances(&lab), [[400, 400, 409]; 3]);
}

#[test]
fn a_cut_takes_in_no_more_money_than_there_is() {
    let mut lab = without_the_source(3);
    // The network has 12,000, and this shard 4,000 of it.
    let credits = [
        credit(&lab, 1, 0, 7_999),
        credit(&lab, 2, 1, 1),
        credit(&lab, 3, 2, 1),
        credit(&lab, 4, 2, u64::MAX),
    ];
    give(&mut lab, 1, &credits, &[0, 1, 2]);
    lab.live(4_200_000, |_| true);
    assert_eq!((balances(&lab), epoch(&lab, 3)), (vec![[8_399, 401, 400]; 3], 4));
}

#[test]
fn only_objects_send_replies_and_messages_without_money() {
    let (from, to) = (built_in(Lab::new(1).shape.shards[0]), built_in(Lab::new(1).shape.shards[1]));
    let message = Content::Memo(smt_types::payment::call_memo(3, &[]).unwrap());
    for (payer, amount, content, is_taken) in [
        (Some(from), 0, message.clone(), true),
        (None, 0, message.clone(), false),
        (None, 1, message, true),
        (Some(from), 0, Content::default(), false),
        (Some(from), 0, Content::Answer(Bounded::default()), true),
        (None, 1, Content::refusal("forged", ""), false),
    ] {
        let mut lab = without_the_source(3);
        let plain = credit(&lab, 1, 0, amount);
        let forged = Credit { payer: payer.unwrap_or(plain.payer), payee: to, content, ..plain };
        give(&mut lab, 1, std::slice::from_ref(&forged), &[0, 1, 2]);
        lab.live(2 * SECOND, |_| true);
        assert_eq!(
            lab.replica(3).ledger().cursor(lab.shape.shards[0]).count,
            u64::from(is_taken),
            "{forged:?}"
        );
    }
}
