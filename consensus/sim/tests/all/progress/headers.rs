//! Headers that lack their quorum, while a replica that could sign them needs a state.

use super::*;
use smt_sim::keys::StandInChecker;
use smt_sim::lab::Mail;
use smt_types::crypto::Field;
use smt_types::{Reconfiguration, Rules, SnapshotHeader};

/// Whether replica 0 passes on a signature of a header.
fn shows_header(mail: &Mail) -> bool {
    mail.from == 0 && ["header_signature", "header", "credits"].contains(&mail.message.kind())
}

/// Replica 0 votes for cuts, but nobody gets its signatures of their headers.
fn live_unsigned(lab: &mut Lab, seconds: u64) {
    lab.live(seconds * SECOND, |mail| !shows_header(mail));
    lab.lose(shows_header);
}

#[test]
fn a_replica_signs_the_header_of_a_fetched_state_that_needs_its_signature() {
    for (size, dead) in [(3, 1), (4, 1), (9, 2)] {
        let (mut lab, absent) = (Lab::with(0, size), usize::from(size) - 1);
        lab.live(SECOND + 500_000, |_| true);
        (1..dead).chain([absent]).for_each(|node| lab.stop(node));
        lab.live(3 * SECOND, |_| true);
        // That is more headers than one answer has.
        live_unsigned(&mut lab, 20);
        lab.stop(0);
        let last = lab.replica(dead).decided();
        let served = |lab: &Lab| lab.replica(dead).state_header(&lab.places[dead].store, last);
        // The peers' signatures were only in memory.
        (dead..absent).for_each(|node| lab.restart(node));
        lab.live(9 * SECOND, |_| true);
        let quorum = lab.replica(dead).committee().quorum();
        assert_eq!(served(&lab).unwrap().signatures.len(), quorum - 1);

        lab.start(absent);
        lab.fetch_state(absent, dead);
        let key = (lab.places[absent].id.shard, last);
        assert!(stored::HEADERS.get(&lab.places[absent].store, key).is_none());
        lab.live(9 * SECOND, |_| true);
        for node in [dead, absent] {
            let header = stored::HEADERS.get(&lab.places[node].store, key).unwrap();
            assert_eq!(header.signatures.len(), quorum);
        }
        assert_works(&mut lab, &[absent]);
    }
}

/// Pays to another shard in a cut whose header never gets its quorum. Returns the payee's balance
/// before that.
fn pay_under_unsigned_header(lab: &mut Lab) -> u64 {
    lab.live(SECOND + 500_000, |_| true);
    lab.stop(3);
    let before = lab.balance(4, &lab.owner(4, 0).address);
    lab.submit(1, &pay(&lab.owner(0, 0), 0, lab.owner(4, 0).address, 7));
    live_unsigned(lab, 1);
    let epoch = lab.replica(1).decided();
    let is_withheld = |mail: &Mail| match &mail.message {
        Message::HeaderSignature(signed) => signed.header.epoch == epoch,
        Message::Header(certified) => certified.header.epoch == epoch,
        Message::Credits(bundle) => bundle.header.header.epoch == epoch,
        _ => false,
    };
    lab.live(3 * SECOND, |mail| !(mail.from == 0 && is_withheld(mail)));
    lab.mail.clear();
    lab.stop(0);
    lab.start(3);
    lab.fetch_state(3, 1);
    lab.live(9 * SECOND, |_| true);
    before
}

#[test]
fn a_later_header_proves_the_credits_of_one_without_a_quorum() {
    let mut lab = Lab::with(1, 4);
    let before = pay_under_unsigned_header(&mut lab);
    assert_eq!(lab.balance(4, &lab.owner(4, 0).address), before + 7);
    lab.gossips = false;
    lab.live(3 * SECOND, |mail| {
        let is_news = ["header", "credits"].contains(&mail.message.kind());
        assert!(mail.from / 4 == mail.to / 4 || !is_news, "quiet channels cost no messages");
        true
    });
}

#[test]
fn raising_the_rules_frees_the_credits_that_rules_1_have_stranded() {
    let mut lab = Lab::of(&shape(1, 4).with_first_rules());
    let (before, payee) = (pay_under_unsigned_header(&mut lab), lab.owner(4, 0).address);
    assert_eq!(lab.balance(4, &payee), before);
    (1..4).for_each(|node| lab.approve(node, &[Reconfiguration::Rules(Rules::ALL_CHANNELS)]));
    lab.live(9 * SECOND, |_| true);
    assert_eq!(lab.balance(4, &payee), before + 7);
}

#[test]
fn a_header_is_vouched_for_by_more_replicas_than_could_fork_the_shard() {
    for (size, usual, closing) in [(3, 1, 2), (4, 2, 2), (6, 4, 4), (9, 5, 5)] {
        let shape = shape(0, size);
        let committee = &shape.network.committees[0];
        let open = SnapshotHeader { epoch: Epoch(1), ..shape.network.genesis_headers[0].clone() };
        let last = SnapshotHeader { next: Field::ZERO, ..open.clone() };
        for (header, fewest) in [(open, usual), (last, closing)] {
            let verifies = |seats: &[u8]| {
                let sign =
                    |seat: &u8| header.sign(ReplicaIndex(*seat), &StandIn::new((*seat).into()));
                let signatures = Bounded::truncated(seats.iter().map(sign).collect());
                let (header, changes) = (header.clone(), Default::default());
                let signed = CertifiedHeader { header, changes, signatures };
                signed.verify_vouched(committee, &StandInChecker).is_ok()
            };
            let seats = Vec::from_iter(0..fewest);
            assert!(verifies(&seats) && !verifies(&seats[1..]), "{size} seats");
            assert!(!verifies(&vec![0; seats.len().max(2)]), "a signer counts once");
        }
    }
}
