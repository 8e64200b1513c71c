//! One or two liars of nine, each time with the schedule that suits them best.

use super::*;
use smt_consensus::Effects;
use smt_sim::keys::{sign_operation, sign_payment};
use smt_sim::lab::Mail;
use smt_types::cut::{PhaseCertificate, Proposal, ViewChange};
use smt_types::log::{Entry, EntryHeader, Item, LogVote, SignedEntryHeader};
use smt_types::message::VoteRefusal;
use smt_types::report::{Report, SourceCount};
use smt_types::{
    DenseTime, Lamport, LogPoint, NetworkId, Operation, Payment, Reconfiguration, Rules,
};

const UNSIGNED: Signature = Signature([0; 64]);

pub(super) fn sign(liar: ReplicaIndex, digest: Digest) -> Signature {
    StandIn::new(liar.0.into()).sign(&digest)
}

pub(crate) fn signed(report: Report) -> Message {
    Message::Report(Box::new(Report { signature: sign(report.replica, report.digest()), ..report }))
}

fn proposal_in(mail: &Mail) -> Option<Proposal> {
    if let Message::Proposal(proposal) = &mail.message {
        Some(proposal.as_ref().clone())
    } else {
        None
    }
}

/// Runs until a proposal is on its way.
pub(crate) fn next_proposal(lab: &mut Lab) -> Proposal {
    let found = (0..1_000).find_map(|_| {
        lab.live(5_000, |mail| proposal_in(mail).is_none());
        lab.mail.iter().find_map(proposal_in)
    });
    found.expect("somebody proposes")
}

/// A report for the cut after a proposed one. It has nothing in it, and asks for nothing.
pub(crate) fn report_after(Proposal { value, reports, .. }: &Proposal, liar: usize) -> Report {
    Report {
        epoch: Epoch(value.epoch.0 + 1),
        view: View(0),
        replica: ReplicaIndex(liar as u8),
        base: value.digest(),
        bits: Bounded::default(),
        contested: Bounded::default(),
        runs: Bounded::default(),
        log: value.log.end,
        doubt: false,
        approvals: Bounded::default(),
        ..reports[0].clone()
    }
}

/// An entry of replica 0, the first sequencer.
pub(super) fn entry(lab: &Lab, before: LogPoint, items: Vec<Item>) -> (Message, LogPoint) {
    let position = before.position + 1;
    let header = EntryHeader {
        salt: smt_types::Digest::ZERO,
        network: lab.shape.network.id,
        shard: lab.places[0].id.shard,
        committee: lab.replica(1).committee().digest(),
        term: Epoch(0),
        sequencer: ReplicaIndex(0),
        position,
        before: before.entry,
        root: Entry::root(&items),
        count: items.len() as u16,
        lamport: Lamport(position),
        dense: DenseTime { time_us: lab.now + position, ..DenseTime::ZERO },
    };
    let point = LogPoint { position, entry: header.digest() };
    let signed = SignedEntryHeader { signature: sign(header.sequencer, point.entry), header };
    (Message::Entry(Box::new(Entry { signed, items: Bounded::truncated(items) }), None), point)
}

fn prepare_entry(lab: &Lab, liar: u8, point: LogPoint) -> Message {
    let (committee, replica) = (lab.replica(1).committee().digest(), ReplicaIndex(liar));
    let vote = LogVote {
        committee,
        term: Epoch(0),
        point,
        phase: Phase::Prepare,
        replica,
        signature: UNSIGNED,
    };
    Message::LogVote(Box::new(LogVote { signature: sign(replica, vote.digest()), ..vote }))
}

fn prepare_cut(proposal: &Proposal, liar: u8) -> CutVote {
    let Proposal { committee, epoch, view, .. } = *proposal;
    let (phase, value, replica) = (Phase::Prepare, proposal.value.digest(), ReplicaIndex(liar));
    let vote = CutVote { committee, epoch, view, phase, value, replica, signature: UNSIGNED };
    CutVote { signature: sign(replica, vote.digest()), ..vote }
}

/// Replicas 0 and 1 send a report for each next cut in advance, and nothing else. The others are 20
/// to 150 ms apart. Returns whether `is_done` came true within 15 s.
fn against_quick_reports(lab: &mut Lab, is_done: impl Fn(&Lab) -> bool) -> bool {
    [0, 1].into_iter().for_each(|liar| lab.stop(liar));
    let mut wire: Vec<(u64, Mail)> = Vec::new();
    (0..3_000).any(|_| {
        lab.pass(5_000);
        for (_, Mail { from, to, message }) in
            wire.extract_if(.., |(at, _)| *at <= lab.now).collect::<Vec<_>>()
        {
            if let (Message::Proposal(proposal), 0 | 1) = (&message, to) {
                (2..9).for_each(|honest| lab.hand(to, honest, signed(report_after(proposal, to))));
            }
            lab.hand(from, to, message);
        }
        let delay = |mail: &Mail| {
            if mail.to < 2 {
                0
            } else {
                20_000 + ((mail.from + 1) * (mail.to + 1) * 7 % 11) as u64 * 13_000
            }
        };
        wire.extend(lab.mail.drain(..).map(|mail| (lab.now + delay(&mail), mail)));
        is_done(lab)
    })
}

/// Nine replicas, just after the proposal of a cut.
fn nine() -> Lab {
    let mut lab = Lab::with(0, 9);
    next_proposal(&mut lab);
    lab
}

#[test]
fn quick_liars_do_not_keep_their_sequencer() {
    let mut lab = nine();
    lab.operate(5, 1, &call(&lab, 0, 0));
    assert!(against_quick_reports(&mut lab, |lab| is_answered(lab, 1)));
}

#[test]
fn quick_liars_do_not_keep_the_rules_from_changing() {
    let mut lab = Lab::of(&shape(0, 9).with_first_rules());
    next_proposal(&mut lab);
    (2..9).for_each(|node| lab.approve(node, &[Reconfiguration::Rules(Rules::NEWEST)]));
    assert!(against_quick_reports(&mut lab, |lab| lab.replica(5).rules() == Rules::NEWEST));
}

#[test]
fn quick_liars_do_not_keep_a_slot_contested() {
    let mut lab = nine();
    let (payer, payee) = (lab.owner(0, 0), lab.owner(0, 1).address);
    lab.submit(2, &pay(&payer, 0, payee, 1));
    lab.submit(3, &pay(&payer, 0, payee, 2));
    assert!(against_quick_reports(&mut lab, |lab| lab.replica(5).ledger().cut_seq(&payer.address)
        == Seq(1)));
}

#[test]
fn early_reports_of_liars_bring_no_more_cuts() {
    let mut lab = Lab::with(0, 9);
    lab.stop(8);
    let start = lab.now;
    while lab.now < start + 20 * SECOND {
        let report = signed(report_after(&next_proposal(&mut lab), 8));
        lab.live(550_000, |_| true);
        (0..8).for_each(|to| lab.hand(8, to, report.clone()));
    }
    assert!(epoch(&lab, 0) <= 21, "{} cuts in 20 s", epoch(&lab, 0));
}

/// Five replicas get entry X and two get Y. Only when all suspect do the liars show the five that X
/// is fixed, and a cut with X is prepared. After a restart of all, the two still have to be
/// convinced of X.
#[test]
fn a_prepared_cut_outlasts_a_restart_of_all() {
    let mut lab = Lab::with(0, 9);
    [0, 8].into_iter().for_each(|liar| lab.stop(liar));
    let [(x, point), (y, _)] =
        [0, 1].map(|n| entry(&lab, LogPoint::default(), vec![Item::Operation(call(&lab, n, 0))]));
    (1..8).for_each(|to| lab.hand(0, to, if to <= 5 { x.clone() } else { y.clone() }));
    lab.operate(1, 1, &call(&lab, 2, 0));
    lab.live(300_000, |mail| mail.message.kind() != "report");
    let suspecting =
        stored::REPORTS.get(&lab.places[1].store, (Epoch(1), View(0))).expect("it suspects");
    for to in 1..=5 {
        [0, 8]
            .into_iter()
            .for_each(|liar| lab.hand(liar.into(), to, prepare_entry(&lab, liar, point)));
        lab.hand(
            0,
            to,
            signed(Report { replica: ReplicaIndex(0), log: point, ..suspecting.clone() }),
        );
    }
    let is_prompt =
        |mail: &Mail| !matches!(mail.message, Message::Ask(Ask::Log(..) | Ask::LogBack { .. }));
    lab.live(30_000, |mail| is_prompt(mail) && mail.to % 8 != 0);
    let proposal = lab.mail.iter().find_map(proposal_in).expect("a value is proposed");
    assert_eq!(proposal.value.log.end, point);
    for (liar, to) in [0, 8].into_iter().flat_map(|liar| (1..=5).map(move |to| (liar, to))) {
        lab.hand(liar.into(), to, Message::CutVote(Box::new(prepare_cut(&proposal, liar))));
    }
    lab.lose(|_| true);
    (1..8).for_each(|node| lab.restart(node));
    lab.live(5 * SECOND, |_| true);
    assert_works(&mut lab, &[1, 7]);
}

/// Only the liar has seen that a value was prepared, and after a restart of all nobody has that
/// value. Its view changes name it all the same.
#[test]
fn a_liar_binds_no_proposer_to_a_lost_value() {
    let mut lab = Lab::with(0, 9);
    let proposal = next_proposal(&mut lab);
    lab.deliver(|mail| mail.message.kind() == "proposal");
    let vote = |replica| (ReplicaIndex(replica), prepare_cut(&proposal, replica).signature);
    let Proposal { committee, epoch: number, view, replica: proposer, .. } = proposal;
    let (phase, value, votes) =
        (Phase::Prepare, proposal.value.digest(), Bounded::truncated((0..7).map(vote).collect()));
    let prepared = Some(PhaseCertificate { committee, epoch: number, view, phase, value, votes });
    lab.lose(|_| true);
    (0..9).for_each(|node| lab.restart(node));
    [0, usize::from(proposer.0)].into_iter().for_each(|node| lab.stop(node));
    for (view, to) in (1..16).flat_map(|view| (2..9).map(move |to| (View(view), to))) {
        let (replica, prepared) = (ReplicaIndex(0), prepared.clone());
        let change =
            ViewChange { committee, epoch: number, view, prepared, replica, signature: UNSIGNED };
        let change = ViewChange { signature: sign(replica, change.digest()), ..change };
        lab.hand(0, to, Message::ViewChange(Box::new(change), None));
    }
    lab.live(2 * SECOND, |_| true);
    assert_works(&mut lab, &[2, 8]);
}

/// A lying proposer names credits that came after the honest had reported, and stamps the cut as
/// low as those reports allow.
#[test]
fn a_cut_is_stamped_above_the_header_of_its_credits() {
    let mut lab = Lab::with(1, 4);
    lab.live(1_500_000, |_| true);
    lab.submit(4, &pay(&lab.owner(4, 0), 0, lab.owner(0, 0).address, 5));
    lab.live(650_000, |mail| mail.to >= 4 || proposal_in(mail).is_none());
    let mut proposal =
        lab.mail.iter().find_map(proposal_in).expect("the first shard has a proposal");
    let liar = proposal.replica;
    lab.lose(|_| true);
    lab.stop(liar.0.into());
    let source = lab.places[4].id.shard;
    let CertifiedHeader { header, changes, .. } =
        stored::HEADERS.get(&lab.places[4].store, (source, lab.replica(4).decided())).unwrap();
    let sources = Bounded::truncated(vec![SourceCount {
        source,
        count: 1,
        epoch: header.epoch,
        chain: changes.0[0].sent.chain,
    }]);
    let mut reports = proposal.reports.to_vec();
    let own = reports.iter_mut().find(|report| report.replica == liar).unwrap();
    own.sources = sources.clone();
    own.signature = sign(liar, own.digest());
    proposal.value.dense.time_us = reports[0].dense.time_us + 1;
    (proposal.reports, proposal.value.consumed) = (Bounded::truncated(reports), sources);
    proposal.signature = sign(liar, proposal.digest());
    (0..4)
        .for_each(|to| lab.hand(liar.0.into(), to, Message::Proposal(Box::new(proposal.clone()))));
    lab.live(3 * SECOND, |_| true);
    let cuts = (1..).map_while(|epoch| stored::decision(&lab.places[0].store, Epoch(epoch)));
    let stamps: Vec<_> =
        cuts.filter(|cut| !cut.value.consumed.is_empty()).map(|cut| cut.value.dense).collect();
    assert!(stamps.len() == 1 && stamps[0] > header.dense, "{stamps:?}, {:?}", header.dense);
}

/// A lying gateway shows its certificate to the proposer alone, and lists the batch in its report.
/// The others get it in time for view 0.
#[test]
fn what_a_proposal_names_is_fetched_from_its_proposer() {
    const LIAR: usize = 2;
    let mut lab = Lab::with(0, 9);
    lab.live(7_900_000, |_| true);
    let proposer = usize::from(lab.replica(0).committee().proposer(Epoch(8), View(0)).0);
    lab.submit(LIAR, &pay(&lab.owner(0, 0), 0, lab.owner(0, 1).address, 5));
    let is_hidden = |mail: &Mail| match mail.message.kind() {
        "certificate" => mail.from == LIAR && mail.to != proposer,
        kind => kind == "applied",
    };
    lab.live(250_000, |mail| !is_hidden(mail));
    let cut = stored::decision(&lab.places[0].store, Epoch(8)).expect("it is decided");
    assert_eq!((cut.commits.view, cut.value.bits.len()), (View(0), 1));
}

/// Operations that fill an answer by themselves.
fn megabyte(lab: &Lab, key: &str) -> Vec<Item> {
    let large = add(public_key(4, 7), built_in(lab.places[0].id.shard), 0, &key.repeat(8_000), 1);
    vec![Item::Operation(large); 135]
}

/// Everybody stores a large entry of a sequencer that is then replaced. One replica misses the next
/// sequencer's entry at that position.
#[test]
fn a_dropped_entry_does_not_use_up_an_answer() {
    let mut lab = Lab::with(0, 9);
    lab.stop(0);
    let never_due = Item::Deliver { epoch: Epoch(u64::MAX) };
    let (dropped, _) =
        entry(&lab, LogPoint::default(), [vec![never_due], megabyte(&lab, "k")].concat());
    (1..9).for_each(|to| lab.hand(0, to, dropped.clone()));
    lab.operate(2, 1, &call(&lab, 0, 0));
    let is_lost = |mail: &Mail| mail.to == 5 && mail.message.kind() == "entry";
    assert!((0..400).any(|_| {
        lab.live(5_000, |mail| !is_lost(mail));
        is_answered(&lab, 1)
    }));
    lab.lose(is_lost);
    lab.stop(1);
    // The second sequencer is replaced only after its tenure.
    lab.live(SECOND, |_| true);
    assert_works(&mut lab, &[5, 8]);
}

/// One replica holds other large entries than those that become fixed. It can replace them only
/// from the last one downwards.
#[test]
fn entries_that_cannot_be_taken_yet_do_not_use_up_an_answer() {
    let mut lab = Lab::with(0, 9);
    [0, 8].into_iter().for_each(|liar| lab.stop(liar));
    let mut end = LogPoint::default();
    for _ in 0..4 {
        let [(x, point), (y, _)] = ["x", "y"].map(|key| entry(&lab, end, megabyte(&lab, key)));
        (1..8).for_each(|to| lab.hand(0, to, if to == 5 { y.clone() } else { x.clone() }));
        end = point;
    }
    (1..8).filter(|to| *to != 5).for_each(|to| lab.hand(0, to, prepare_entry(&lab, 0, end)));
    lab.live(2 * SECOND, |_| true);
    assert_works(&mut lab, &[5, 7]);
}

#[test]
fn no_message_brings_in_what_a_client_has_signed_for_another_network() {
    let lab = Lab::with(0, 9);
    let (payer, payee) = (lab.owner(0, 0), lab.owner(0, 1).address);
    let honest = pay(&payer, 0, payee, 1);
    let vote = forge::vote(0, &forge::batch(&lab, 1, 0, vec![honest.clone()]), |_| false);
    for (network, is_refused) in [(lab.shape.network.id, false), (NetworkId(99), true)] {
        let operation = sign_operation(Operation { network, ..call(&lab, 0, 0).operation });
        let rival = sign_payment(Payment { network, ..pay(&payer, 0, payee, 2).payment });
        let advice = vec![(0, VoteRefusal::Locked(Box::new(rival.clone())))];
        for message in [
            entry(&lab, LogPoint::default(), vec![Item::Operation(operation)]).0,
            Message::Batch(Box::new(forge::batch(&lab, 0, 0, vec![rival.clone()])), None),
            Message::Vote(Box::new(vote.clone()), Bounded::truncated(advice)),
            Message::Contested(Box::new([honest.clone(), rival.clone()])),
            Message::Contested(Box::new([rival, honest.clone()])),
        ] {
            let kind = message.kind();
            assert_eq!(lab.is_refused(0, 1, message), is_refused, "{kind}");
        }
    }
}

#[test]
fn a_lost_record_retires_a_key_that_has_only_stepped_back() {
    let mut lab = Lab::with(0, 9);
    let unknown = Proposal { epoch: Epoch(1_000), ..next_proposal(&mut lab) };
    let replica = lab.places[1].replica.as_mut().unwrap();
    replica.step_back("the key runs twice".to_owned(), &mut Effects::default());
    lab.hand(0, 1, Message::CutVote(Box::new(prepare_cut(&unknown, 1))));
    lab.stop(1);
    assert!(stored::retired(&lab.places[1].store).is_some());
}

#[test]
fn an_unproven_claim_of_a_far_epoch_is_forgotten_after_the_next_cut() {
    let mut lab = Lab::with(0, 9);
    let far = Proposal { epoch: Epoch(1_000), ..next_proposal(&mut lab) };
    lab.hand(0, 1, Message::CutVote(Box::new(prepare_cut(&far, 0))));
    lab.live(SECOND, |_| true);
    lab.live(2 * SECOND, |mail| !matches!(mail.message, Message::Ask(Ask::Cut(_))));
    assert!(lab.mail.is_empty(), "{:?}", lab.mail);
}
