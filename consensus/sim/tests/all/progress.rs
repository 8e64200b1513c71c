//! Schedules that once stopped a shard for good, one test each; and the search for more of them.

mod clocks;
mod cuts;
mod distance;
mod headers;
mod liars;
mod locks;
mod overload;
mod recovery;
mod rivals;
mod room;
mod sources;

use smt_consensus::{Event, Ledger as _, Stage, stored};
use smt_ledger::objects::built_in;
use smt_sim::callers::{COUNT, add, expiring};
use smt_sim::keys::{StandIn, public_key};
use smt_sim::lab::{Lab, pay};
use smt_sim::shape::{Owner, shape};
use smt_sim::{forge, survivors};
use smt_types::credit::{ChainPart, Channel, CreditBundle, Parcel, Stretch};
use smt_types::cut::{CutVote, Phase};
use smt_types::header::CertifiedHeader;
use smt_types::message::{Ask, MAX_MESSAGE_BYTES, Message};
use smt_types::report::{BatchBits, MAX_REPORT_BATCHES};
use smt_types::{
    Bounded, Canonical, Digest, Epoch, ReplicaIndex, Seq, Signature, SignedOperation, Signer, View,
};

fn epoch(lab: &Lab, node: usize) -> u64 {
    lab.replica(node).decided().0
}

fn credited(lab: &Lab, node: usize) -> usize {
    lab.events
        .iter()
        .filter(|(at, _)| *at == node)
        .map(|(_, event)| if let Event::Credited(_, credits) = event { credits.len() } else { 0 })
        .sum()
}

const SECOND: u64 = 1_000_000;

/// An operation on the table of the first shard.
fn call(lab: &Lab, caller: u64, seq: u64) -> SignedOperation {
    let signed = add(public_key(4, caller), built_in(lab.places[0].id.shard), seq, COUNT, 1);
    // Clients go by the shard's time, which is a day ahead in some tests.
    let cuts = lab.places.iter().filter_map(|place| Some(place.replica.as_ref()?.cut_time_us()));
    let minutes = cuts.max().unwrap_or(0).saturating_sub(lab.now) / (60 * SECOND);
    expiring(signed.clone(), signed.operation.expires_us + minutes * 60 * SECOND)
}

fn is_answered(lab: &Lab, token: u64) -> bool {
    lab.done.iter().any(|(_, other, answer)| *other == token && answer.is_ok())
}

/// Within five seconds the first shard cuts, makes a new payment final at each of `gateways`, and
/// runs a new operation.
#[track_caller]
fn assert_works(lab: &mut Lab, gateways: &[usize]) {
    let (before, payee) = (epoch(lab, gateways[0]), lab.owner(0, 9).address);
    let payment = |lab: &Lab, node: usize| {
        let owner = lab.owner(0, node);
        pay(
            &owner,
            lab.replica(node).ledger().account(&owner.address).unwrap().next_seq.0,
            payee,
            1,
        )
    };
    let payments: Vec<_> = gateways.iter().map(|node| (*node, payment(lab, *node))).collect();
    payments.iter().for_each(|(node, payment)| lab.submit(*node, payment));
    let token = lab.now;
    lab.operate(gateways[0], token, &call(lab, token, 0));
    lab.live(5 * SECOND, |_| true);
    assert!(epoch(lab, gateways[0]) >= before + 3, "cuts go on");
    assert!(is_answered(lab, token), "operations go on");
    for (node, payment) in payments {
        assert!(
            lab.stages(node, Stage::Final).contains(&payment.payment.id()),
            "payments go on at {node}"
        );
    }
}

#[test]
fn a_quorum_that_is_up_goes_on_in_forty_seeds() {
    assert_survivors_go_on(40);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_quorum_that_is_up_goes_on() {
    assert_survivors_go_on(1_200);
}

fn assert_survivors_go_on(seeds: u64) {
    let failed =
        survivors::sweep(0..seeds, |seed, what| println!("smt-sim survivors {seed}: {what}"));
    assert_eq!(failed, 0);
}

/// Views run ahead while a quorum is missing. Who comes back later and whoever is left of the
/// others still meet.
#[test]
fn far_views_meet() {
    let mut lab = Lab::new(0);
    lab.stop(2);
    for _ in 0..500 {
        lab.live(1_000_000, |mail| mail.to != 2 && !matches!(mail.message, Message::Proposal(_)));
        lab.lose(|_| true);
    }
    let before = epoch(&lab, 0);
    lab.stop(1);
    lab.start(2);
    lab.live(120_000_000, |mail| mail.to != 1);
    assert!(epoch(&lab, 0) > before + 20 && epoch(&lab, 2) > before + 20);
}

/// A gateway that hears nobody batches its payments again and again. It still has room for others
/// when the way opens.
#[test]
fn a_gateway_that_was_cut_off_for_long_has_room() {
    let mut lab = Lab::new(0);
    let (a, b, payee) = (lab.owner(0, 0), lab.owner(0, 1), lab.owner(0, 2).address);
    lab.submit(0, &pay(&a, 0, payee, 5));
    for _ in 0..600 {
        lab.live(1_000_000, |mail| mail.to != 0 && mail.from != 0);
        lab.lose(|_| true);
    }
    assert!(lab.replica(0).live().0 < 5, "{:?} live", lab.replica(0).live());
    let next = pay(&b, 0, payee, 7);
    lab.submit(0, &next);
    lab.live(60_000_000, |_| true);
    assert!(lab.stages(0, Stage::Final).contains(&next.payment.id()));
    assert_eq!([a, b].map(|owner| lab.replica(1).ledger().cut_seq(&owner.address)), [Seq(1); 2]);
}

/// The batches of one way are lost, the certificates arrive: each is a question, and no question is
/// asked without a pause.
#[test]
fn a_lost_batch_makes_no_storm() {
    let mut lab = Lab::new(0);
    lab.submit(0, &pay(&lab.owner(0, 0), 0, lab.owner(0, 1).address, 5));
    lab.live(100_000, |mail| mail.to != 2);
    lab.lose(|mail| mail.to == 2);
    let mut batches = 0;
    for _ in 0..3_000 {
        lab.pass(1_000);
        for mail in std::mem::take(&mut lab.mail) {
            if matches!(mail.message, Message::Batch(..)) && mail.to == 2 {
                batches += 1;
            } else {
                lab.hand(mail.from, mail.to, mail.message);
            }
        }
    }
    assert!((2..100).contains(&batches), "sent {batches} times in 3 s");
}

/// No header is gossiped, and of every shard another replica is dead. Credits arrive all the same,
/// and their sources hear of it.
#[test]
fn credits_need_no_gossip() {
    let mut lab = Lab::new(1);
    lab.gossips = false;
    for shard in 0..3 {
        lab.places[shard * 3 + shard].replica = None;
    }
    let owners = [0, 3, 6].map(|node| lab.owner(node, 0));
    for (from, to) in [(0, 1), (1, 2), (2, 0)] {
        let node = from * 3 + (from + 1) % 3;
        lab.submit(node, &pay(&owners[from], 0, owners[to].address, 5 + from as u64));
    }
    lab.live(10_000_000, |_| true);
    for (shard, owner) in owners.iter().enumerate() {
        let node = shard * 3 + (shard + 1) % 3;
        assert_eq!(
            lab.balance(node, &owner.address),
            400 - 5 - shard as u64 + 5 + ((shard + 2) % 3) as u64,
            "{shard}"
        );
        for peer in (0..3).filter(|peer| *peer == (shard + 1) % 3) {
            let peer = lab.places[peer * 3].id.shard;
            assert_eq!(
                lab.replica(node).consumed_by(peer),
                1,
                "shard {shard} does not know what {peer} has consumed"
            );
        }
    }
}

/// A stranger sends one made-up credit under a true header, again and again, before the true ones.
#[test]
fn a_false_credit_keeps_no_true_one_from_arriving() {
    const LIAR: usize = 6;
    let mut lab = Lab::new(1);
    let (x, y) = (lab.owner(0, 0), lab.owner(3, 0));
    (0..3).for_each(|seq| lab.submit(0, &pay(&x, seq, y.address, 5)));
    let mut header = None;
    for _ in 0..5_000 {
        lab.pass(1_000);
        lab.deliver(|mail| !matches!(mail.message, Message::Credits(_)));
        for mail in lab.mail.iter().filter(|mail| mail.from < 3) {
            if let Message::Credits(batch) = &mail.message {
                header.get_or_insert_with(|| batch.header.clone());
            }
        }
        if let Some(header) = header.clone() {
            let credit = forge::credit(x.address, 7, [9; 32], y.address, 1);
            let parcels = Stretch(Bounded::truncated(forge::one_by_one(&[credit])));
            let batch = CreditBundle { header, destination: lab.places[3].id.shard, parcels };
            (3..6).for_each(|to| lab.hand(LIAR, to, Message::Credits(Box::new(batch.clone()))));
        }
        lab.deliver(|_| true);
    }
    assert_eq!(credited(&lab, 3), 3);
}

/// A million credits come up under one header, in some sixty messages. No cut consumes them all at
/// once.
#[test]
#[ignore = "slow: scripts/test networks"]
fn a_million_credits_arrive() {
    const CREDITS: u64 = (1 << 20) + 1;
    let mut lab = Lab::new(1);
    let (here, owner) = (lab.places[3].id.shard, lab.owner(3, 0).address);
    let [payer, payee] = [lab.places[0].id.shard, here].map(smt_types::registry::built_in);
    // The network has too little money for so many payments, so all but one in 1,024 are replies
    // without any.
    let credit = |number: u64| {
        let mut id = [7; 32];
        id[..8].copy_from_slice(&number.to_le_bytes());
        if number.is_multiple_of(1_024) {
            return forge::credit(payer, number, id, owner, 1);
        }
        let content = smt_types::credit::Content::Answer(Bounded::default());
        smt_types::credit::Credit { content, ..forge::credit(payer, number, id, payee, 0) }
    };
    let all = Parcel::pack(Channel::default(), (0..CREDITS).map(credit)).unwrap();
    let header = forge::bundle(&lab, Epoch(1), here, all[all.len() - 1..].to_vec()).header;
    (3..5).for_each(|to| lab.hand(0, to, Message::Header(Box::new(header.clone()))));
    let ending_at = |count| {
        all.binary_search_by_key(&count, |parcel| parcel.after().count)
            .ok()
            .map(|at| all[at].clone())
    };
    let mut wanted = Some((0, CREDITS));
    while let Some((first, count)) = wanted {
        let part = ChainPart {
            source: header.header.shard,
            parcels: Stretch::gather(first, count, ending_at).unwrap(),
        };
        (3..5).for_each(|to| lab.hand(0, to, Message::Chain(Box::new(part.clone()))));
        wanted = lab.mail.iter().find_map(|mail| match mail.message {
            Message::Ask(Ask::Chain { first, count, .. }) if (mail.from, mail.to) == (3, 0) => {
                Some((first, count))
            }
            _ => None,
        });
        lab.mail.clear();
    }
    let arrived: usize = lab
        .events
        .iter()
        .filter(|(at, _)| *at == 3)
        .map(|(_, event)| if let Event::Incoming(credits) = event { credits.len() } else { 0 })
        .sum();
    assert_eq!(
        arrived,
        131_072 / 1_024 + 1,
        "all are verified, and memory holds one share and a parcel"
    );
    lab.stop(5);
    let mut consumed = vec![0];
    while consumed.len() < 3 {
        lab.live(500_000, |mail| mail.from / 3 == 1 && mail.to / 3 == 1);
        lab.lose(|_| true);
        consumed.push(lab.replica(3).ledger().cursor(lab.places[0].id.shard).count);
        consumed.dedup();
        assert!(
            lab.now < header.header.dense.time_us + 60_000_000,
            "the cuts consume only {consumed:?}"
        );
    }
    assert_eq!(consumed, [0, 131_072, 262_144], "each cut takes the share of one of two sources");
}

/// One of nine lists payments of an earlier cut, which others have forgotten. No cut takes them in
/// again.
#[test]
fn a_report_that_lists_old_payments_is_left_out() {
    const LIAR: usize = 1;
    let mut lab = Lab::with(0, 9);
    lab.submit(0, &pay(&lab.owner(0, 0), 0, lab.owner(0, 1).address, 5));
    let mut old: Option<Bounded<BatchBits, MAX_REPORT_BATCHES>> = None;
    while epoch(&lab, 0) < 4 {
        lab.pass(1_000);
        for mail in lab.mail.iter_mut().filter(|mail| mail.from == LIAR) {
            if let Message::Report(report) = &mut mail.message {
                match &old {
                    None => old = Some(report.bits.clone()),
                    Some(bits) if report.epoch >= Epoch(2) => report.bits = bits.clone(),
                    Some(_) => {}
                }
                report.signature = StandIn::new(LIAR as u64).sign(&report.digest());
            }
        }
        lab.deliver(|_| true);
    }
    assert!(old.is_some_and(|bits| !bits.is_empty()));
    let listed =
        |epoch| stored::decision(&lab.places[0].store, Epoch(epoch)).unwrap().value.bits.len();
    assert_eq!([1, 2, 3].map(listed), [1, 0, 0]);
}

/// A thousand payers sign a number twice. All reports that say so still fit one proposal.
#[test]
#[ignore = "slow: scripts/test networks"]
fn many_contested_slots_make_no_proposal_too_long() {
    let mut lab = Lab::with(0, 27);
    let shard = lab.places[0].id.shard;
    let key = |number: u64| public_key(0, 1_000_000 + number);
    let all: Vec<Owner> =
        (0..1_024).map(key).map(|key| Owner { key, address: key.address(), shard }).collect();
    for (number, part) in all.chunks(all.len().div_ceil(10)).enumerate() {
        let owner = lab.owner(0, number);
        part.iter()
            .zip(0..)
            .for_each(|(to, seq)| lab.submit(number, &pay(&owner, seq, to.address, 3)));
    }
    lab.live(3_000_000, |_| true);
    let payee = lab.owner(0, 0).address;
    for owner in &all {
        lab.submit(0, &pay(owner, 0, payee, 1));
        lab.submit(1, &pay(owner, 0, payee, 2));
    }
    let (before, mut longest) = (epoch(&lab, 5), 0);
    for _ in 0..400 {
        lab.pass(10_000);
        while !lab.mail.is_empty() {
            for mail in std::mem::take(&mut lab.mail) {
                if let Message::Proposal(_) = mail.message {
                    longest = longest.max(mail.message.to_bytes().len());
                }
                lab.hand(mail.from, mail.to, mail.message);
            }
        }
    }
    assert!(longest > MAX_MESSAGE_BYTES / 8 && longest <= MAX_MESSAGE_BYTES, "{longest} bytes");
    assert!(epoch(&lab, 5) >= before + 3);
}

/// One member's vote for a far epoch proves nothing.
#[test]
fn a_claim_makes_nobody_behind() {
    let mut lab = Lab::with(0, 9);
    let committee = lab.shape.network.committees[0].digest();
    let (phase, value, signature) = (Phase::Prepare, Digest([1; 32]), Signature([0; 64]));
    let mut vote = CutVote {
        committee,
        epoch: Epoch(1 << 40),
        view: View(0),
        phase,
        value,
        replica: ReplicaIndex(4),
        signature,
    };
    vote.signature = StandIn::new(4).sign(&vote.digest());
    (0..4).for_each(|to| lab.hand(4, to, Message::CutVote(Box::new(vote.clone()))));
    lab.live(3_000_000, |_| true);
    assert!(epoch(&lab, 0) >= 2);
    assert_eq!((0..4).map(|node| lab.replica(node).behind()).sum::<u64>(), 0);
}
