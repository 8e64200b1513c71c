//! Seats get new keys, and shards new rules. `smt-sim closing` searches further, and
//! `smt-sim --seats` runs seeds.

use crate::closings::{self, approved, is_for};

use smt_consensus::replica::Voting;
use smt_consensus::{Event, Stage, stored};
use smt_sim::closing::{SCENES, Scene, Trial, Trouble};
use smt_sim::keys::{self, StandIn};
use smt_sim::lab::{Lab, Mail, pay};
use smt_sim::shape::shape;
use smt_sim::{Options, sweep};
use smt_types::credit::{Credit, CreditBundle, Parcel, Stretch};
use smt_types::cut::{CutVote, Decision, Phase, PhaseCertificate};
use smt_types::evidence::SignedHeader;
use smt_types::header::{CertifiedHeader, ChannelChanges};
use smt_types::message::Message;
use smt_types::report::Report;
use smt_types::{
    Bounded, CutValue, Digest, Epoch, HandOver, Reconfiguration, ReplicaIndex, Rules, Signature,
    Signer, SnapshotHeader, View,
};

/// Whether the committee of a replica has these keys in a seat.
fn seats(lab: &Lab, node: usize, seat: u8, keys: u64) -> bool {
    lab.replica(node).committee().seats(ReplicaIndex(seat), &keys::replica_keys(keys).ed25519)
}

/// With `gone` stopped, a new payment at `node` becomes final, and cuts go on.
fn goes_on_without(trial: &mut Trial, gone: usize, node: usize, changes: u64) {
    trial.lab.stop(gone);
    let payment = pay(&trial.lab.owner(0, 7), 0, trial.lab.owner(0, 8).address, 5);
    trial.watch().signed(&payment);
    trial.lab.submit(node, &payment);
    trial.lab.live(50_000, |_| true);
    assert!(trial.lab.stages(node, Stage::Final).contains(&payment.payment.id()));
    trial.call(0);
    trial.settle(changes).unwrap();
}

// ---
// approvals
// ----------------------------------------------------------------------------------------------------

#[test]
fn a_key_that_has_served_never_returns() {
    let (mut trial, new) = approved(3);
    trial.settle(1).unwrap();
    let back = trial.lab.places[new].machine.change_to(2);
    trial.approve(&[back]);
    trial.lab.live(3_000_000, |_| true);
    trial.settle(1).unwrap();
    assert!(seats(&trial.lab, 0, 2, new as u64) && trial.lab.replica(2).me().is_follower());
}

#[test]
fn an_approval_that_stays_or_is_sent_again_changes_nothing() {
    let (mut trial, second) = approved(3);
    let first = trial.lab.places[2].machine.change_to(second as u64);
    trial.lab.pass(105_000);
    let reports = trial.lab.mail.clone();
    trial.settle(1).unwrap();
    let (third, next) = trial.lab.newcomer(second);
    trial.approve(&[first, next]);
    trial.settle(2).unwrap();
    trial.lab.mail.extend(reports);
    trial.lab.restart(0);
    trial.lab.live(3_000_000, |_| true);
    trial.settle(2).unwrap();
    assert!(seats(&trial.lab, 0, 2, third as u64));
    assert!(trial.lab.replica(0).reported().values().all(|(_, approvals)| approvals.is_empty()));
}

#[test]
fn changes_that_are_approved_at_once_are_made_one_after_another() {
    let mut trial = Trial::new(&shape(0, 3).with_first_rules());
    let [(one, first), (_, rival), (two, second)] = [1, 1, 2].map(|old| trial.lab.newcomer(old));
    trial.approve(&[first, rival, second, Reconfiguration::Rules(Rules::DRILL)]);
    trial.call(0);
    // Of the two for seat 1 only one is made: the other names a key that has gone by then.
    trial.settle(3).unwrap();
    let seated: Vec<usize> =
        (one..=two).filter(|node| !trial.lab.replica(*node).me().is_follower()).collect();
    assert!(matches!(seated[..], [_, last] if last == two), "{seated:?}");
    goes_on_without(&mut trial, 0, two, 3);
}

#[test]
fn too_few_approvals_change_nothing() {
    // Of three, the replaced seat's own does not count.
    for (replicas, approving) in [(3, 1..3), (9, 0..6)] {
        let mut trial = Trial::new(&shape(0, replicas));
        let (_, change) = trial.lab.newcomer(2);
        approving.for_each(|node| trial.lab.approve(node, std::slice::from_ref(&change)));
        trial.lab.live(3_000_000, |_| true);
        trial.settle(0).unwrap();
        trial.lab.approve(if replicas == 3 { 0 } else { 6 }, &[change]);
        trial.settle(1).unwrap();
    }
}

// --- replicas that were
// away --------------------------------------------------------------------------------------

#[test]
fn a_removed_replica_that_returns_follows() {
    let (mut trial, new) = approved(3);
    trial.lab.stop(2);
    trial.settle(1).unwrap();
    trial.lab.start(2);
    trial.settle(1).unwrap();
    for _ in 0..2 {
        let voting = trial.lab.replica(2).voting();
        assert!(
            matches!(voting, Voting::No(why) if why.contains("replaced after epoch 2")),
            "{voting:?}"
        );
        trial.lab.restart(2);
    }
    goes_on_without(&mut trial, 0, new, 1);
}

/// It is a follower from the start then, and its own stored vote must not count a second time.
#[test]
fn a_removed_replica_that_starts_before_the_closing_cut_counts_its_vote_once() {
    let (mut trial, _) = approved(3);
    let payment = pay(&trial.lab.owner(0, 0), 0, trial.lab.owner(0, 1).address, 5);
    trial.pay(2, &payment);
    trial.lab.live(10_000, |_| true);
    trial.lab.live(200_000, |mail| mail.to != 2 || matches!(mail.message, Message::HandOver(_)));
    trial.lab.lose(|_| true);
    trial.lab.restart(2);
    assert!(trial.lab.replica(2).me().is_follower() && trial.lab.replica(2).decided() == Epoch(0));
    trial.settle(1).unwrap();
    let store = &trial.lab.places[2].store;
    let (batch, _, _) = stored::payment(store, &payment.payment.id()).unwrap();
    let committee = &trial.lab.shape.network.committees[0];
    assert!(
        stored::CERTIFICATES
            .get(store, batch)
            .iter()
            .all(|votes| votes.is_well_formed(committee, 1))
    );
}

/// Replica 8 misses the closing cut. Two others fall silent right after it, so the next committee
/// can do nothing without it.
#[test]
fn a_replica_that_missed_the_closing_cut_catches_up_when_it_is_needed() {
    for has_hand_over in [false, true] {
        let (mut trial, _) = approved(9);
        let is_hand_over = |mail: &Mail| matches!(mail.message, Message::HandOver(_));
        let is_early = |mail: &Mail| matches!(mail.message, Message::Records(_));
        trial.lab.live(600_000, |mail| mail.to != 8 && !is_early(mail));
        trial.lab.deliver(|mail| has_hand_over && is_hand_over(mail));
        trial.lab.lose(|_| true);
        trial.lab.restart(8);
        [6, 7].into_iter().for_each(|node| trial.lab.stop(node));
        assert_eq!(
            (trial.lab.replica(0).decided(), trial.lab.replica(8).decided()),
            (Epoch(2), Epoch(0))
        );
        trial.settle(1).unwrap();
    }
}

// --- old
// keys
// -----------------------------------------------------------------------------------------------------

fn cut_vote(committee: Digest, value: &CutValue, phase: Phase, keys: u8) -> CutVote {
    let (epoch, value, replica) = (value.epoch, value.digest(), ReplicaIndex(keys));
    let mut vote = CutVote {
        committee,
        epoch,
        view: View(0),
        phase,
        value,
        replica,
        signature: Signature([0; 64]),
    };
    vote.signature = StandIn::new(u64::from(keys)).sign(&vote.digest());
    vote
}

/// A thief of the key of seat 2 sends whatever suits him, as soon as he sees what others sign:
/// reports that approve his own next key and suspect nobody, votes for the proposed value and for
/// another, and a header that keeps the committee.
fn steal(trial: &mut Trial, seen: &Message) {
    let (thief, me) = (StandIn::new(2), ReplicaIndex(2));
    let old = trial.lab.shape.network.committees[0].clone();
    let mut forged = Vec::new();
    match seen {
        Message::Report(report) => {
            let approvals = Bounded::truncated(vec![trial.lab.places[2].machine.change_to(666)]);
            let mut own = Report {
                committee: old.digest(),
                replica: me,
                doubt: false,
                approvals,
                ..*report.clone()
            };
            own.signature = thief.sign(&own.digest());
            forged.push(Message::Report(Box::new(own)));
        }
        Message::Proposal(proposal) => {
            let kept = CutValue { announced: None, ..proposal.value.clone() };
            for phase in [Phase::Prepare, Phase::Commit] {
                forged.push(Message::CutVote(Box::new(cut_vote(old.digest(), &kept, phase, 2))));
            }
        }
        Message::HeaderSignature(signed) => {
            let kept = SnapshotHeader {
                committee: old.element(),
                next: old.element(),
                ..signed.header.clone()
            };
            for header in [kept, signed.header.clone()] {
                let signature = header.sign(me, &thief);
                forged.push(Message::HeaderSignature(Box::new(SignedHeader { header, signature })));
            }
        }
        _ => {}
    }
    for to in trial.running(trial.lab.shape.shards[0]) {
        forged.iter().for_each(|message| trial.lab.hand(2, to, message.clone()));
    }
}

#[test]
fn a_thief_of_one_key_cannot_keep_the_seat() {
    for (replicas, from) in
        [3, 9].into_iter().flat_map(|replicas| [1, 2, 3].map(|from| (replicas, from)))
    {
        let (mut trial, new) = approved(replicas);
        let seat = trial.lab.places[2].id;
        trial.lab.stop(2);
        trial.watch().liars.insert(seat);
        for _ in 0..500 {
            trial.lab.pass(5_000);
            while !trial.lab.mail.is_empty() {
                let Mail { from: sender, to, message } = trial.lab.mail.remove(0);
                if to == 2 && trial.lab.replica(0).decided().0 + 1 >= from {
                    steal(&mut trial, &message);
                }
                if to != 2 {
                    trial.lab.hand(sender, to, message);
                }
            }
        }
        assert_eq!(trial.settle(1), Ok(()), "{replicas} replicas, from epoch {from} on");
        assert!(seats(&trial.lab, 0, 2, new as u64));
        trial.watch().liars.clear();
        goes_on_without(&mut trial, 1, new, 1);
    }
}

/// Otherwise the absent replica and the thief would still be a quorum afterwards.
#[test]
fn a_thief_and_one_other_of_three_cannot_close() {
    let (mut trial, _) = approved(3);
    trial.lab.live(150_000, |mail| !is_for(2, mail));
    let seat = trial.lab.places[2].id;
    trial.lab.stop(2);
    trial.watch().liars.insert(seat);
    // Replica 0 proposes, and then hears only the thief.
    trial.lab.live(50_000, |mail| matches!(mail.message, Message::Report(_)));
    let value = stored::PROPOSAL.get(&trial.lab.places[0].store, ()).unwrap().value;
    let committee = trial.lab.replica(0).committee().digest();
    for phase in [Phase::Prepare, Phase::Commit] {
        trial.lab.hand(2, 0, Message::CutVote(Box::new(cut_vote(committee, &value, phase, 2))));
    }
    assert_eq!((value.epoch, trial.lab.replica(0).decided()), (Epoch(2), Epoch(1)));
    // Nor does his signature complete the header.
    trial.lab.live(50_000, |mail| is_for(2, mail));
    let header = stored::OWN_HEADERS.get(&trial.lab.places[0].store, Epoch(2)).unwrap().header;
    let signature = header.sign(ReplicaIndex(2), &StandIn::new(2));
    trial.lab.hand(2, 0, Message::HeaderSignature(Box::new(SignedHeader { header, signature })));
    trial.lab.pass(10_000);
    assert!(seats(&trial.lab, 0, 2, 2));
    trial.settle(1).unwrap();
}

/// A header under the keys of genesis of the first shard.
fn certified_by_old_keys(
    lab: &Lab,
    header: SnapshotHeader,
    changes: ChannelChanges,
) -> CertifiedHeader {
    let old = &lab.shape.network.committees[0];
    let header = SnapshotHeader { committee: old.element(), links: changes.digest(), ..header };
    let sign = |seat: ReplicaIndex| header.sign(seat, &StandIn::new(u64::from(seat.0)));
    let signatures = Bounded::truncated(old.indices().take(old.quorum()).map(sign).collect());
    CertifiedHeader { header, changes, signatures }
}

#[test]
fn a_quorum_of_old_keys_decides_nothing_after_the_closing_cut() {
    for has_changed in [false, true] {
        let (mut trial, _) = approved(3);
        trial.lab.live(200_000, |mail| has_changed || is_for(1, mail) || is_for(2, mail));
        let (lab, old) = (&mut trial.lab, shape(0, 3).network.committees[0].clone());
        assert_eq!((lab.replica(0).decided(), seats(lab, 0, 2, 2)), (Epoch(2), !has_changed));
        let closing = stored::decision(&lab.places[0].store, Epoch(2)).unwrap();
        let value = CutValue { epoch: Epoch(3), base: closing.value.digest(), ..closing.value };
        let votes = [1, 2].map(|keys| cut_vote(old.digest(), &value, Phase::Commit, keys));
        let parts =
            Bounded::truncated(votes.iter().map(|vote| (vote.replica, vote.signature)).collect());
        let commits = PhaseCertificate {
            epoch: Epoch(3),
            value: value.digest(),
            votes: parts,
            ..closing.commits
        };
        votes.into_iter().for_each(|vote| lab.hand(2, 0, Message::CutVote(Box::new(vote))));
        lab.hand(2, 0, Message::Decision(Box::new(Decision { value, commits })));
        assert_eq!(lab.replica(0).decided(), Epoch(2));
        if has_changed {
            // Nor do they stop the shard with a second header, or take it back with another
            // hand-over.
            let own = stored::OWN_HEADERS.get(&lab.places[0].store, Epoch(2)).unwrap();
            for epoch in [1, 2, 3].map(Epoch) {
                let header =
                    SnapshotHeader { epoch, state: Digest([0xee; 32]), ..own.header.clone() };
                let forged = certified_by_old_keys(lab, header, own.changes.clone());
                let members = Bounded::truncated(lab.replica(0).committee().members().to_vec());
                let hand_over = HandOver {
                    header: forged.header.clone(),
                    signatures: forged.signatures.clone(),
                    members,
                };
                assert!(lab.is_refused(2, 0, Message::HandOver(Box::new(hand_over))));
                lab.hand(2, 0, Message::Header(Box::new(forged)));
            }
        }
        trial.settle(1).unwrap();
    }
}

#[test]
fn a_quorum_of_old_keys_pays_no_credits() {
    // In committees that bear liars, one of those may bring them.
    for (replicas, bringers) in [(3, &[2][..]), (4, &[2, 5])] {
        let mut trial = Trial::new(&shape(1, replicas));
        let (payer, payee) = (trial.lab.owner(0, 0), trial.lab.owner(replicas, 0));
        let (_, change) = trial.lab.newcomer(2);
        trial.approve(&[change]);
        trial.pay(0, &pay(&payer, 0, payee.address, 5));
        trial.settle(1).unwrap();
        let lab = &mut trial.lab;
        let honest = stored::credit(&lab.places[replicas].store, payer.shard, 0).unwrap();
        let closing = stored::HEADERS.get(&lab.places[0].store, (payer.shard, Epoch(2))).unwrap();
        let mut link = *closing.changes.0.iter().find(|link| link.peer == payee.shard).unwrap();
        let credit = Credit { payment: pay(&payer, 1, payee.address, 5).payment.id(), ..honest };
        let parcel = Parcel::new(link.sent, vec![credit]).unwrap();
        link.sent = parcel.after();
        let old = lab.shape.network.committees[0].element();
        for (epoch, from) in
            [1, 2, 3].into_iter().flat_map(|epoch| bringers.iter().map(move |from| (epoch, *from)))
        {
            let header =
                SnapshotHeader { epoch: Epoch(epoch), next: old, ..closing.header.clone() };
            let header =
                certified_by_old_keys(lab, header, ChannelChanges(Bounded::truncated(vec![link])));
            let parcels = Stretch(Bounded::truncated(vec![parcel.clone()]));
            let bundle = CreditBundle { header, destination: payee.shard, parcels };
            lab.hand(from, replicas, Message::Credits(Box::new(bundle)));
        }
        lab.live(3_000_000, |_| true);
        assert_eq!(lab.balance(replicas, &payee.address), 405, "{replicas} replicas");
        trial.settle(1).unwrap();
    }
}

// --- what is under way at the closing
// cut -------------------------------------------------------------------------

#[test]
fn nothing_final_is_lost_with_the_closing_cut() {
    assert_eq!(closings::payment_after_the_reports(), Ok(()));
    assert_eq!(closings::forgetful_report(), Ok(()));
}

#[test]
fn certificates_end_with_their_committee() {
    assert_eq!(closings::certificate_after_the_closing_reports(), Ok(()));
    assert_eq!(closings::certified_payment_without_funds(), Ok(()));
}

#[test]
fn an_early_cut_after_the_closing_one_is_stamped_in_the_next_round() {
    assert_eq!(closings::early_cut_after_the_closing_one(), Ok(()));
}

#[test]
fn every_scene_ends_without_a_trouble() {
    for scene in SCENES {
        assert_eq!(closings::calm(scene.name), Ok(()), "smt-sim closing {}", scene.name);
    }
}

/// Searches every `stride`-th schedule whose last trouble fits. Returns in how many of them views
/// have changed.
fn search(scene: &str, troubles: usize, stride: usize, fits: impl Fn(Trouble) -> bool) -> u64 {
    let mut turns = (0..stride).cycle();
    let found = Scene::named(scene)
        .unwrap()
        .search(troubles, |trouble| fits(trouble) && turns.next() == Some(0));
    println!("{scene}: {} schedules, {} with later views", found.schedules, found.later_views);
    assert!(found.failed.is_empty(), "{:#?}", found.failed);
    assert!(found.schedules >= 20, "{scene}: {found:?}");
    found.later_views
}

#[test]
fn any_message_may_be_lost() {
    search("wiped", 1, 1, |trouble| matches!(trouble, Trouble::Lost(_)));
    search("rotated", 1, 1, |trouble| matches!(trouble, Trouble::Lost(_)));
}

#[test]
fn all_replicas_take_up_new_budgets_at_the_same_entry() {
    search("budgets", 1, 7, |_| true);
}

#[test]
fn any_replica_may_crash_at_any_step() {
    search("wiped", 1, 1, |trouble| matches!(trouble, Trouble::Crash(_) | Trouble::Restart(_)));
    search("rotated", 1, 1, |trouble| matches!(trouble, Trouble::Crash(_) | Trouble::Restart(_)));
}

#[test]
fn views_may_change_in_the_closing_epoch() {
    assert!(
        search("sequencer", 1, 3, |trouble| matches!(
            trouble,
            Trouble::Down(_) | Trouble::Away { .. }
        )) > 0
    );
}

#[test]
fn other_scenes_bear_a_sample_of_troubles() {
    for (scene, stride) in
        [("moved", 7), ("credits", 23), ("drill", 11), ("end", 3), ("four-end", 11)]
    {
        search(scene, 1, stride, |_| true);
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn committees_of_nine_bear_a_sample_of_troubles() {
    assert!(search("nine-wiped", 1, 67, |_| true) + search("nine-rotated", 1, 67, |_| true) > 0);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn seats_are_replaced_among_liars() {
    let options = Options { liars: 2, seats: Some(true), seconds: 15, ..Options::default() };
    let totals = sweep(0, 3, options, 1, 1, |_, _| {});
    if let Some((seed, name, what)) = totals.failed.first() {
        panic!("{}: {name}: {what}", options.command(*seed));
    }
    assert!(totals.changes.0 >= 3, "{totals:?}");
}

// ---
// rules
// --------------------------------------------------------------------------------------------------------

#[test]
fn unknown_rules_stop_a_replica_that_says_what_it_needs() {
    let mut lab = Lab::new(0);
    let unknown = Rules(Rules::NEWEST.0 + 1);
    (0..3).for_each(|node| lab.approve(node, &[Reconfiguration::Rules(unknown)]));
    lab.live(3_000_000, |_| true);
    let needs =
        |why: &String| why.contains(&format!("install a release that knows rules {unknown}"));
    assert!(
        lab.events.iter().any(|(_, event)| matches!(event, Event::NotVoting(why) if needs(why)))
    );
    lab.restart(0);
    lab.live(1_000_000, |_| true);
    for node in 0..3 {
        let replica = lab.replica(node);
        assert!(
            matches!(replica.voting(), Voting::No(why) if needs(why)),
            "{:?}",
            replica.voting()
        );
        assert_eq!((replica.decided(), replica.rules()), (Epoch(1), Rules::NEWEST));
        assert_eq!(stored::retired(&lab.places[node].store), None, "a later release may vote");
    }
}
