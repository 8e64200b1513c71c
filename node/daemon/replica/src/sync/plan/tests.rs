//! Tests the plan against simulated replicas: which it sends requests to, which it believes, and
//! what it does when they disconnect.

use super::*;
use crate::sync::file::{Part, Writer};
use crate::sync::state::{ImportError, ShardState};
use smt_consensus::{Ledger as _, Network};
use smt_genesis::keys::ReplicaSecrets;
use smt_genesis::{Shape, network_of};
use smt_ledger::ShardLedger;
use smt_ledger::snapshot::Manifest;
use smt_types::cut::{CutVote, Decision, Phase, PhaseCertificate};
use smt_types::header::{CertifiedHeader, ChannelChanges};
use smt_types::{
    Bounded, CutValue, DenseTime, Digest, HandOver, Lamport, RealChecker, ReplicaIndex, SeatChange,
    ShardAddress, Signature, Signer as _, SnapshotHeader, View,
};
use std::collections::BTreeSet;

fn node(replica: u8) -> NodeId {
    NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(replica) }
}

/// A shard that decides empty cuts.
struct Shard {
    network: Network,
    succession: Succession,
    ledger: ShardLedger,
    header: SnapshotHeader,
    manifests: BTreeMap<Epoch, Manifest>,
    /// The ledger of each held cut.
    held: BTreeMap<Epoch, ShardLedger>,
}

impl Shard {
    fn new(accounts: u32) -> Shard {
        let genesis = Shape { accounts, ..Shape::new(1, 3, 1, 500) }.genesis();
        let (network, _) = network_of(&genesis).unwrap();
        let ledger = ShardLedger::genesis(&genesis, ShardAddress::ROOT).unwrap().0;
        let header = network.genesis_headers[0].clone();
        let succession = Succession::new(network.committees[0].clone());
        Shard {
            network,
            succession,
            ledger,
            header,
            manifests: BTreeMap::new(),
            held: BTreeMap::new(),
        }
    }

    /// Makes the newest cut a closing one, which gives seat 2 new keys.
    fn close(&mut self) {
        let new = ReplicaSecrets::development(100 + self.header.epoch.0, node(2)).public();
        let change = SeatChange {
            seat: ReplicaIndex(2),
            old: self.succession.newest().members()[2].ed25519,
            new,
        };
        let next = self.succession.after(&change, self.header.epoch.next().unwrap()).unwrap();
        self.header.next = next.element();
        let epoch = self.hold();
        let CertifiedHeader { header, signatures, .. } =
            self.manifests[&epoch].opening.certified.clone();
        let members = Bounded::truncated(next.members().to_vec());
        self.succession.push(&HandOver { header, signatures, members }, &RealChecker).unwrap();
    }

    fn value(&self, epoch: Epoch) -> CutValue {
        CutValue {
            network: self.network.id,
            shard: ShardAddress::ROOT,
            epoch,
            base: Digest::ZERO,
            bits: Bounded::default(),
            voids: Bounded::default(),
            consumed: Bounded::default(),
            lamport: Lamport(epoch.0),
            dense: DenseTime::ZERO,
            log: Default::default(),
            announced: None,
        }
    }

    fn run_to(&mut self, epoch: u64) {
        while self.ledger.epoch().0 < epoch {
            self.cut();
        }
    }

    fn cut(&mut self) {
        let epoch = self.ledger.epoch().next().unwrap();
        let value = self.value(epoch);
        let (_, snapshot) = self.ledger.decide(&value, &[], &[], &mut Vec::new()).unwrap();
        self.header = SnapshotHeader {
            epoch,
            predecessor: self.header.digest(),
            state: snapshot.state,
            supply: snapshot.supply,
            lamport: value.lamport,
            committee: self.header.next,
            links: ChannelChanges::default().digest(),
            ..self.header.clone()
        };
    }

    /// Signs and holds the newest cut.
    fn hold(&mut self) -> Epoch {
        let (epoch, committee) = (self.ledger.epoch(), self.succession.newest().digest());
        let secrets = |replica| ReplicaSecrets::development(1, node(replica));
        let signatures =
            [0, 1].map(|replica| self.header.sign(ReplicaIndex(replica), &secrets(replica)));
        let certified = CertifiedHeader {
            header: self.header.clone(),
            changes: ChannelChanges::default(),
            signatures: Bounded::new(signatures.to_vec()).unwrap(),
        };
        let value = self.value(epoch);
        let (view, phase, digest) = (View(0), Phase::Commit, value.digest());
        let vote = |replica: u8| {
            let (replica, signature) = (ReplicaIndex(replica), Signature([0; 64]));
            let vote = CutVote { committee, epoch, view, phase, value: digest, replica, signature };
            (replica, secrets(replica.0).sign(&vote.digest()))
        };
        let votes = Bounded::new(vec![vote(0), vote(1)]).unwrap();
        let commits = PhaseCertificate { committee, epoch, view, phase, value: digest, votes };
        self.ledger.hold();
        let manifest = self.ledger.held().unwrap().manifest(certified, Decision { value, commits });
        self.manifests.insert(epoch, manifest);
        self.held.insert(epoch, self.ledger.clone());
        epoch
    }

    fn answer(&self, ask: &Ask, served: Option<Epoch>) -> Answer {
        let is_served = |epoch: &Epoch| served == Some(*epoch);
        match ask {
            Ask::Standing | Ask::Hold(_) => Answer::Standing(Standing {
                decided: self.ledger.epoch(),
                oldest: Epoch(1),
                held: served,
            }),
            Ask::Manifest(epoch) if is_served(epoch) => {
                Answer::Manifest(Box::new(self.manifests[epoch].clone()))
            }
            Ask::Chunk(epoch, tree, path) if is_served(epoch) => Answer::Chunk(
                self.held[epoch].held_chunk(*tree, &KeyPath::from_bytes(path).unwrap()).unwrap(),
            ),
            Ask::Follow(_) => {
                let hand_overs = self.succession.hand_overs().cloned();
                Answer::Messages(
                    hand_overs.map(|hand_over| Message::HandOver(Box::new(hand_over))).collect(),
                )
            }
            _ => Answer::Gone,
        }
    }
}

/// Exchanges requests and answers until `done`. `reply` answers for the replicas.
fn drive(
    plan: &mut Plan<'_>,
    from: Time,
    mut reply: impl FnMut(Time, NodeId, &Ask) -> Result<Answer, RequestFailure>,
    done: impl Fn(&Event) -> bool,
) -> (Time, Vec<Event>) {
    let mut all = Vec::new();
    for now in (from..from + 60_000).step_by(5) {
        for (to, ask) in plan.next(now) {
            let answer = reply(now, to, &ask);
            for news in plan.answered(now + 1, to, &ask, answer) {
                let is_done = done(&news);
                all.push(news);
                if is_done {
                    return (now, all);
                }
            }
        }
    }
    panic!("nothing came of it within a minute but {} news", all.len());
}

/// Whether a replica decides to catch up by itself rather than fetch a state.
fn is_near(plan: &mut Plan<'_>, answer: impl Fn(NodeId) -> Standing) -> bool {
    for now in (0..10_000).step_by(5) {
        for (to, ask) in plan.next(now) {
            if let Ask::Hold(_) | Ask::Manifest(_) = ask {
                return false;
            }
            let news = plan.answered(now + 1, to, &ask, Ok(Answer::Standing(answer(to))));
            if news.iter().any(|news| matches!(news, Event::Near)) {
                return true;
            }
        }
    }
    panic!("neither near nor far");
}

#[test]
fn who_is_near_goes_on_by_itself() {
    let mut shard = Shard::new(0);
    for (own, decided, is_near) in
        [(0, 0, true), (0, 64, true), (0, 65, false), (5, 69, true), (5, 70, false)]
    {
        shard.run_to(decided);
        let mut plan =
            Plan::new(Epoch(own), Some(64), shard.succession.clone(), &RealChecker, None);
        plan.connected(&[node(1), node(2)]);
        let standing = Standing { decided: Epoch(decided), oldest: Epoch(1), held: None };
        assert_eq!(self::is_near(&mut plan, |_| standing), is_near, "{own} of {decided}");
        // If nobody has the next cut any more, it must fetch a state.
        let mut plan =
            Plan::new(Epoch(own), Some(64), shard.succession.clone(), &RealChecker, None);
        plan.connected(&[node(1)]);
        let standing = Standing { oldest: Epoch(own + 2), ..standing };
        let is_near = self::is_near(&mut plan, |_| standing);
        assert_eq!(is_near, own == decided, "{own} of {decided}, the oldest is {}", own + 2);
    }
}

#[test]
fn a_booking_that_has_come_too_late_is_repeated_further_ahead() {
    let mut plan = Plan::new(Epoch(0), Some(8), Shard::new(0).succession, &RealChecker, None);
    plan.connected(&[node(1), node(2)]);
    // The replicas decide four cuts between two requests.
    let is_booked_in_time = (0..1_000).step_by(5).any(|now| {
        let decided = Epoch(100 + now / 25);
        plan.next(now).into_iter().any(|(to, ask)| {
            let standing = Standing { decided, oldest: Epoch(90), held: None };
            plan.answered(now + 1, to, &ask, Ok(Answer::Standing(standing)));
            matches!(ask, Ask::Hold(epoch) if epoch > decided)
        })
    });
    assert!(is_booked_in_time);
}

/// Two of nine replicas may lie.
#[test]
fn two_liars_of_nine_lead_nobody_astray() {
    let committee =
        network_of(&Shape::new(1, 9, 1, 500).genesis()).unwrap().0.committees[0].clone();
    let peers: Vec<NodeId> = (1..9).map(node).collect();
    for (own, decided, near) in [(5, 6, true), (5, 100, false)] {
        // They claim to be far ahead, or to have all old cuts.
        for lie in [(1 << 40, 1 << 40), (own, 0)] {
            let mut plan = Plan::new(
                Epoch(own),
                Some(64),
                Succession::new(committee.clone()),
                &RealChecker,
                None,
            );
            plan.connected(&peers);
            let answer = |from: NodeId| {
                let (decided, oldest) =
                    if from.replica.0 < 3 { lie } else { (decided, decided - 64.min(decided - 1)) };
                Standing {
                    decided: Epoch(decided),
                    oldest: Epoch(oldest),
                    held: (from.replica.0 < 3).then_some(Epoch(decided)),
                }
            };
            assert_eq!(is_near(&mut plan, answer), near, "{own} of {decided}");
        }
    }
}

#[test]
fn a_quick_liar_does_not_decide_the_survey() {
    let committee =
        network_of(&Shape::new(1, 4, 1, 500).genesis()).unwrap().0.committees[0].clone();
    // Each peer has a delay, and the newest epoch that it reports, or `None` if its requests fail.
    let is_found_near = |peers: &[(Time, Option<u64>)]| {
        let succession = Succession::new(committee.clone());
        let mut plan = Plan::new(Epoch(5), Some(64), succession, &RealChecker, None);
        plan.connected(&[node(0), node(1), node(2)][..peers.len()]);
        let mut pending: Vec<(Time, NodeId, Option<u64>)> = Vec::new();
        for now in (0..5_000u64).step_by(20) {
            for (to, ask) in plan.next(now) {
                if ask != Ask::Standing {
                    return false;
                }
                let (delay, decided) = peers[usize::from(to.replica.0)];
                pending.push((now + delay, to, decided));
            }
            for (_, from, decided) in pending.extract_if(.., |(at, ..)| *at <= now) {
                let standing = |decided| Standing { decided, oldest: Epoch(1), held: None };
                let answer = decided.map(Epoch).map(standing).map(Answer::Standing);
                let news = plan.answered(now, from, &Ask::Standing, answer.ok_or_else(String::new));
                if matches!(news[..], [Event::Near]) {
                    return true;
                }
            }
        }
        panic!("neither near nor far");
    };
    assert!(!is_found_near(&[(0, Some(5)), (2_000, Some(500)), (3_000, Some(500))]));
    assert!(is_found_near(&[(0, Some(1 << 40)), (2_000, Some(6)), (3_000, Some(6))]));
    // Two peers that agree are enough, and so is the only peer that answers.
    assert!(is_found_near(&[(0, Some(6)), (0, Some(6)), (10_000, None)]));
    assert!(is_found_near(&[(0, Some(6)), (2_000, None)]));
    assert!(is_found_near(&[(0, Some(6))]));
}

#[test]
fn a_liar_that_pins_a_different_cut_at_each_replica_is_not_chosen_for_ever() {
    let (network, _) = network_of(&Shape::new(1, 4, 1, 500).genesis()).unwrap();
    let succession = Succession::new(network.committees[0].clone());
    let mut plan = Plan::new(Epoch(0), Some(8), succession, &RealChecker, None);
    plan.connected(&[1, 2, 3].map(node));
    for now in (0..60_000).step_by(5) {
        for (to, ask) in plan.next(now) {
            let held = Some(Epoch(900 + u64::from(to.replica.0)));
            let answer = match ask {
                Ask::Manifest(_) if to == node(3) => Answer::Gone,
                Ask::Manifest(_) => return,
                _ => Answer::Standing(Standing { decided: Epoch(1_000), oldest: Epoch(1), held }),
            };
            plan.answered(now + 1, to, &ask, Ok(answer));
        }
    }
    panic!("no honest replica was asked for its cut");
}

#[test]
fn a_late_manifest_does_not_restart_the_fetch() {
    let mut shard = Shard::new(100);
    shard.run_to(20);
    let held = shard.hold();
    let mut plan = Plan::new(Epoch(0), Some(8), shard.succession.clone(), &RealChecker, None);
    plan.connected(&[node(1), node(2)]);
    let answer = |ask: &Ask| Ok(shard.answer(ask, Some(held)));
    for (to, ask) in plan.next(0) {
        plan.answered(0, to, &ask, answer(&ask));
    }
    let manifest = Ask::Manifest(held);
    for to in [node(1), node(2)] {
        assert_eq!(plan.next(1), [(to, manifest.clone())]);
    }
    let news = plan.answered(2, node(1), &manifest, answer(&manifest));
    assert!(matches!(news[..], [Event::Far, Event::Began]));
    assert!(plan.answered(3, node(2), &manifest, answer(&manifest)).is_empty());
}

#[test]
fn a_replica_that_withholds_a_part_of_its_cut_is_left_alone() {
    type Lie = fn(&Ask) -> Option<Answer>;
    let lies: [Lie; 2] = [
        |ask| matches!(ask, Ask::Manifest(_)).then_some(Answer::Gone),
        |ask| matches!(ask, Ask::Chunk(..)).then_some(Answer::Gone),
    ];
    let mut shard = Shard::new(100);
    shard.run_to(20);
    let first = shard.hold();
    for lie in lies {
        let mut plan = Plan::new(Epoch(0), Some(8), shard.succession.clone(), &RealChecker, None);
        plan.connected(&[node(1), node(2)]);
        // The first claims to hold its newest cut. The second holds one when asked, since no other
        // cut comes.
        let mut is_booked = false;
        let answer = |_, to, ask: &Ask| {
            is_booked |= to == node(2) && matches!(ask, Ask::Hold(_));
            let served = (to == node(1) || is_booked).then_some(first);
            Ok(lie(ask).filter(|_| to == node(1)).unwrap_or_else(|| shard.answer(ask, served)))
        };
        let (now, _) = drive(&mut plan, 0, answer, |news| matches!(news, Event::Complete));
        assert!(now < 10_000, "{now} ms");
    }
}

#[test]
fn a_state_comes_from_all_who_are_honest_and_liars_are_named() {
    let mut shard = Shard::new(30_000);
    shard.run_to(20);
    let mut booked = None;
    let mut served: BTreeMap<NodeId, usize> = BTreeMap::new();
    let (checker, genesis) = (RealChecker, shard.succession.clone());
    let mut plan = Plan::new(Epoch(0), Some(8), genesis.clone(), &checker, None);
    plan.connected(&[node(1), node(2), node(0)]);
    let (_, news) = drive(
        &mut plan,
        0,
        |now, to, ask| {
            if let Ask::Hold(epoch) = ask {
                booked.get_or_insert((*epoch, now));
            }
            // The booked cut comes a second later.
            if let Some((epoch, at)) = booked
                && now > at + 1000
                && shard.manifests.is_empty()
            {
                shard.run_to(epoch.0);
                assert_eq!(shard.hold(), epoch);
            }
            let held = shard.manifests.keys().next().copied();
            let mut answer = shard.answer(ask, held);
            let Answer::Chunk(StateChunk { leaves: bytes, .. }) = &mut answer else {
                return Ok(answer);
            };
            let count = served.entry(to).or_default();
            *count += 1;
            let middle = bytes.len() / 2;
            if to == node(0) {
                bytes[middle] ^= 1;
            }
            // One answers only every second request.
            if to == node(2) && *count % 2 == 1 { Err("no answer".to_owned()) } else { Ok(answer) }
        },
        |news| matches!(news, Event::Complete),
    );
    let dropped: Vec<_> = news
        .iter()
        .filter_map(|news| if let Event::Dropped(node, _) = news { Some(*node) } else { None })
        .collect();
    assert_eq!(dropped, vec![node(0)]);
    assert!(
        served[&node(0)] <= ASKS_PER_PEER,
        "not asked again after its first answer: {served:?}"
    );
    assert!(served[&node(1)] > 1 && served[&node(2)] > 1, "{served:?}");
    assert!(matches!(news[..2], [Event::Far, Event::Began]));
    let coverage = plan.coverage().unwrap();
    assert_eq!(
        (epoch_of(coverage).0, coverage.count(Tree::Accounts)),
        (22, shard.ledger.account_count())
    );
}

#[test]
fn what_is_there_is_used_again_and_a_cut_that_nobody_serves_is_given_up() {
    let mut shard = Shard::new(30_000);
    shard.run_to(30);
    let first = shard.hold();
    let (checker, genesis) = (RealChecker, shard.succession.clone());
    let mut plan = Plan::new(Epoch(0), Some(8), genesis.clone(), &checker, None);
    plan.connected(&[node(1)]);
    let chunks = std::cell::Cell::new(0);
    let few = |news: &Event| {
        chunks.set(chunks.get() + u32::from(matches!(news, Event::Chunk(_))));
        chunks.get() == 5
    };
    let (now, _) = drive(&mut plan, 0, |_, _, ask| Ok(shard.answer(ask, Some(first))), few);
    let coverage = plan.into_coverage().unwrap();
    let have = coverage.count(Tree::Accounts);
    assert!(have > 0);

    // After a restart, the same cut is still held, and only the rest is requested.
    let mut plan = Plan::new(Epoch(0), Some(8), genesis.clone(), &checker, Some(coverage));
    plan.connected(&[node(1)]);
    let (mut paths, mut second) = (BTreeSet::new(), None);
    let answer = |_, _, ask: &Ask| {
        assert!(second.is_some() || !matches!(ask, Ask::Manifest(_)), "the manifest is there");
        if let Ask::Chunk(_, _, path) = ask {
            assert!(second.is_some() || paths.insert(*path), "asked twice");
        }
        // Then the cut is released. The shard has continued, and holds another cut on request.
        if matches!(ask, Ask::Hold(_)) && second.is_none() {
            shard.run_to(40);
            second = Some(shard.hold());
        }
        Ok(shard.answer(ask, second.or_else(|| (paths.len() < 4).then_some(first))))
    };
    let (_, news) = drive(&mut plan, now, answer, |news| matches!(news, Event::Complete));
    assert!(news.iter().any(|news| matches!(news, Event::Began)), "another cut");
    assert_eq!(plan.coverage().map(epoch_of), second);

    // After a crash while the state was stored, nobody has to hold it any more.
    let mut plan = Plan::new(Epoch(0), Some(8), genesis, &checker, plan.into_coverage());
    plan.connected(&[node(1)]);
    let (_, news) = drive(
        &mut plan,
        0,
        |_, _, ask| Ok(shard.answer(ask, None)),
        |news| matches!(news, Event::Complete),
    );
    assert!(matches!(news[..], [Event::Far, Event::Complete]));
}

#[test]
fn a_recent_cut_whose_sources_connect_after_the_survey_is_taken_at_once() {
    let mut shard = Shard::new(100);
    shard.run_to(20);
    let held = shard.hold();
    shard.run_to(30);
    let mut plan = Plan::new(Epoch(0), Some(8), shard.succession.clone(), &RealChecker, None);
    plan.connected(&[node(1)]);
    for (to, ask) in plan.next(0) {
        plan.answered(1, to, &ask, Ok(shard.answer(&ask, None)));
    }
    assert!(matches!(plan.stage, Stage::Book(..)));
    plan.connected(&[node(1), node(2)]);
    let (now, _) = drive(
        &mut plan,
        5,
        |_, _, ask| Ok(shard.answer(ask, Some(held))),
        |news| matches!(news, Event::Complete),
    );
    assert!(now < BOOKING_TIMEOUT / 2, "it took {now} ms");
}

#[test]
fn an_old_cut_that_strangers_keep_in_use_is_taken() {
    let mut shard = Shard::new(100);
    shard.run_to(20);
    let old = shard.hold();
    shard.run_to(21 + FRESH_EPOCHS);
    let mut plan = Plan::new(Epoch(0), Some(8), shard.succession.clone(), &RealChecker, None);
    plan.connected(&[node(1), node(2)]);
    let (now, _) = drive(
        &mut plan,
        0,
        |_, _, ask| Ok(shard.answer(ask, Some(old))),
        |news| matches!(news, Event::Complete),
    );
    assert!(now >= BOOKING_TIMEOUT / 2, "it tries to book a newer one first");
}

#[test]
fn a_replica_that_sends_valid_chunks_slowly_cannot_stall_the_fetch() {
    let mut shard = Shard::new(30_000);
    shard.run_to(20);
    let first = shard.hold();
    shard.run_to(22);
    let second = shard.hold();
    // The second replica holds the same cut, or none until another one is booked.
    for mut served in [Some(first), None] {
        let mut plan = Plan::new(Epoch(0), Some(8), shard.succession.clone(), &RealChecker, None);
        plan.connected(&[node(1), node(2)]);
        let (mut late, mut asked_slow): (Vec<(Time, NodeId, Ask)>, usize) = (Vec::new(), 0);
        let is_complete = (0..40_000).step_by(20).any(|now| {
            for (to, ask) in plan.next(now) {
                served = served.or(matches!(ask, Ask::Hold(_)).then_some(second));
                let is_slow = to == node(1) && matches!(ask, Ask::Chunk(..));
                asked_slow += usize::from(is_slow);
                late.push((now + if is_slow { 9_000 } else { 20 }, to, ask));
            }
            let due: Vec<_> = late.extract_if(.., |(at, ..)| *at <= now).collect();
            due.into_iter().any(|(_, to, ask)| {
                let answer = shard.answer(&ask, if to == node(1) { Some(first) } else { served });
                plan.answered(now, to, &ask, Ok(answer))
                    .iter()
                    .any(|news| matches!(news, Event::Complete))
            })
        });
        assert!(
            is_complete && asked_slow <= 3 * ASKS_PER_PEER,
            "{asked_slow} requests, {served:?}"
        );
    }
}

#[test]
fn a_state_of_an_unknown_committee_is_taken_with_its_hand_overs_and_kept_in_a_file() {
    let mut shard = Shard::new(0);
    let genesis = shard.succession.clone();
    for epoch in [5, 10] {
        shard.run_to(epoch);
        shard.close();
    }
    shard.run_to(20);
    let held = shard.hold();
    let mut plan = Plan::new(Epoch(0), Some(8), genesis, &RealChecker, None);
    plan.connected(&[node(1)]);
    let (_, news) = drive(
        &mut plan,
        0,
        |_, _, ask| Ok(shard.answer(ask, Some(held))),
        |news| matches!(news, Event::Complete),
    );
    assert_eq!(plan.succession(), &shard.succession);

    let dir = tempfile::tempdir().unwrap();
    let read = |hand_overs: &[usize]| {
        let (file, all) =
            (dir.path().join("snapshot"), shard.succession.hand_overs().collect::<Vec<_>>());
        let mut writer =
            Writer::begin(&file, hand_overs.iter().map(|at| all[*at]), &shard.manifests[&held])
                .unwrap();
        for news in &news {
            if let Event::Chunk(chunk) = news {
                writer.append(&Part::Chunk(chunk.clone())).unwrap();
            }
        }
        writer.finish().unwrap();
        ShardState::read(&file, &shard.network, &RealChecker)
    };
    let writes = read(&[0, 1]).unwrap().writes(ReplicaIndex(2), Epoch(0));
    assert_eq!(
        writes.iter().filter(|write| write.column == smt_consensus::Column::HandOver).count(),
        2
    );
    assert!(matches!(
        read(&[0]),
        Err(ImportError::Refused { source: SnapshotError::Unknown(_), .. })
    ));
    assert!(matches!(read(&[1]), Err(ImportError::HandOver(..))));
}

#[test]
fn a_state_is_given_up_when_its_committee_closes() {
    let mut shard = Shard::new(0);
    shard.run_to(20);
    let first = shard.hold();
    let mut plan = Plan::new(Epoch(0), Some(8), shard.succession.clone(), &RealChecker, None);
    plan.connected(&[node(1)]);
    let (now, _) = drive(
        &mut plan,
        0,
        |_, _, ask| Ok(shard.answer(ask, Some(first))),
        |news| matches!(news, Event::Began),
    );
    shard.run_to(22);
    shard.close();
    plan.learn(&shard.succession);
    // The replica holds the old cut until another one is booked.
    let mut served = first;
    let answer = |_, _, ask: &Ask| {
        served = if matches!(ask, Ask::Hold(_)) { Epoch(22) } else { served };
        assert!(!matches!(ask, Ask::Manifest(epoch) | Ask::Chunk(epoch, ..) if *epoch == first));
        Ok(shard.answer(ask, Some(served)))
    };
    drive(&mut plan, now, answer, |news| matches!(news, Event::Complete));
    assert_eq!(plan.coverage().map(epoch_of), Some(Epoch(22)));
}
