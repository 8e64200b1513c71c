//! The ordered log: every schedule within small bounds, and what the search does not reach.
//! `smt-sim order` goes deeper.

use smt_consensus::order::failover::{NoCut, next_cut};
use smt_consensus::order::log::{Counted, Log, LogReport, OPEN_MAX, Placement, Taken, UNCUT_MAX};
use smt_sim::order::{Bounds, search};
use smt_sim::shape::shape;
use smt_types::cut::Phase;
use smt_types::log::{LogCertificate, LogVote};
use smt_types::{Digest, Epoch, LogHead, LogPoint, ReplicaIndex, Signature};
use std::collections::{BTreeMap, BTreeSet};

#[test]
#[ignore = "slow: scripts/test networks"]
fn the_log_holds_under_every_short_schedule() {
    let three = [Bounds::new(None, 2, 1, 1), Bounds::new(None, 1, 2, 1)];
    // Of four, the sequencer lies, or its successor.
    let four = [Bounds::new(Some(0), 1, 1, 1), Bounds::new(Some(1), 1, 1, 1)];
    for bounds in three.into_iter().chain(four) {
        let found = search(bounds, |_| {});
        println!("{bounds:?}: {} states, {} checked for progress", found.states, found.checked);
        assert_eq!(found.failed, None, "{bounds:?}");
        assert!(found.is_whole && found.checked > 0, "{found:?}");
    }
}

fn log(size: usize, me: u8, cut: LogHead) -> Log {
    Log::new(&shape(0, size).network.committees[0], ReplicaIndex(me), cut)
}

fn point(position: u64, kind: u8) -> LogPoint {
    LogPoint { position, entry: if position == 0 { Digest::ZERO } else { Digest([kind; 32]) } }
}

/// An entry of the first sequencer, replica 0.
fn placement(position: u64, kind: u8) -> Placement {
    let (term, sequencer) = (Epoch(0), ReplicaIndex(0));
    Placement {
        term,
        sequencer,
        point: point(position, kind),
        before: point(position - 1, kind).entry,
    }
}

fn vote(position: u64, kind: u8, replica: u8) -> LogVote {
    let (term, phase, replica) = (Epoch(0), Phase::Prepare, ReplicaIndex(replica));
    LogVote {
        committee: Digest::ZERO,
        term,
        point: point(position, kind),
        phase,
        replica,
        signature: Signature([0; 64]),
    }
}

/// The newest quorum is for an entry that the log may not accept before it has executed a cut.
#[test]
fn a_decided_cut_displaces_a_rival_however_far_the_log_has_gone_on() {
    let mut log = log(4, 1, LogHead::default());
    log.take(placement(1, 2));
    let LogVote { committee, term, point: far, .. } = vote(2 * UNCUT_MAX, 1, 0);
    let votes = Default::default();
    log.prove(LogCertificate { committee, term, point: far, phase: Phase::Commit, votes });
    assert_eq!(log.cover(point(1, 1)), Err(point(1, 1)));
    assert_eq!(log.lacking(), Some(point(1, 1)));
    log.take(placement(1, 1));
    assert_eq!(log.cover(point(1, 1)), Ok(()));
}

#[test]
fn four_prepare_before_they_commit() {
    let mut log = log(4, 1, LogHead::default());
    log.take(placement(1, 1));
    assert_eq!(log.next_vote(), Some((Phase::Prepare, point(1, 1))));
    assert_eq!(log.count(&vote(1, 1, 1)), Counted::Open);
    assert_eq!(log.count(&vote(1, 1, 0)), Counted::Open);
    assert_eq!(log.next_vote(), None);
    assert!(matches!(log.count(&vote(1, 1, 2)), Counted::Quorum(proof) if proof.votes.len() == 3));
    assert_eq!(log.next_vote(), Some((Phase::Commit, point(1, 1))));
    assert_eq!(log.ready(), point(0, 0));
    for replica in [0, 2, 3] {
        log.count(&LogVote { phase: Phase::Commit, ..vote(1, 1, replica) });
    }
    assert_eq!(log.ready(), point(1, 1));
}

#[test]
fn liars_fill_nothing() {
    let mut log = log(4, 1, LogHead::default());
    assert_eq!(log.take(placement(OPEN_MAX, 1)), Taken::Held);
    assert_eq!(log.take(placement(OPEN_MAX + 1, 1)), Taken::Ignored);
    assert_eq!(log.take(placement(OPEN_MAX, 2)), Taken::Twice(point(1, 1).entry));
    assert_eq!(
        log.take(Placement { sequencer: ReplicaIndex(2), ..placement(1, 1) }),
        Taken::Ignored
    );
    assert_eq!(log.count(&vote(1, 1, 3)), Counted::Open);
    assert_eq!(log.count(&vote(1, 2, 3)), Counted::Twice(point(1, 1).entry));
    let before = log.clone();
    for vote in
        [vote(1, 1, 4), vote(OPEN_MAX + 1, 1, 3), LogVote { term: Epoch(1), ..vote(2, 1, 3) }]
    {
        assert_eq!(log.count(&vote), Counted::Open);
    }
    assert_eq!(log, before);
}

#[test]
fn what_is_missing_is_asked_for_from_the_first_gap_on() {
    let mut log = log(4, 1, LogHead::default());
    // A cut covers nine entries, and they come in parts.
    assert_eq!((log.cover(point(9, 1)).is_err(), log.first_missing()), (true, 1));
    assert!((1..4).all(|position| log.take(placement(position, 1)) == Taken::Held));
    assert_eq!(log.first_missing(), 4);
    log.take(placement(6, 1));
    assert_eq!(log.first_missing(), 4);
    // A liar's entry fits the one before. That it is not the right one shows when all behind it are
    // here.
    log.take(placement(4, 1));
    log.take(Placement { before: point(4, 1).entry, ..placement(5, 2) });
    // An answer that begins with an entry held here could be used up by it.
    assert_eq!(log.first_missing(), 7);
    (6..10).for_each(|position| _ = log.take(placement(position, 1)));
    assert_eq!(log.first_missing(), 5);
    log.take(placement(5, 1));
    assert_eq!((log.cover(point(9, 1)), log.first_missing()), (Ok(()), 10));
}

#[test]
fn a_sequencer_waits_with_eight_open_entries() {
    let mut log = log(3, 0, LogHead::default());
    for position in 1..=OPEN_MAX {
        assert_eq!(log.next_entry(), Some(point(position - 1, 1)));
        log.take(placement(position, 1));
    }
    assert_eq!(log.next_entry(), None);
}

#[test]
fn a_restarted_sequencer_uses_no_position_twice() {
    // It has forgotten what was final, and has signed more entries than may be open.
    let mut log = log(4, 0, LogHead::default());
    for position in 1..=2 * OPEN_MAX {
        assert_eq!(log.take(placement(position, 1)), Taken::Held);
    }
    assert_eq!(log.next_entry(), None);
}

#[test]
fn two_entries_of_a_triad_at_one_position_stop_its_log() {
    let mut log = log(3, 1, LogHead::default());
    log.take(placement(1, 1));
    assert_eq!(log.next_vote(), Some((Phase::Commit, point(1, 1))));
    assert_eq!(log.take(placement(1, 2)), Taken::Twice(point(1, 1).entry));
    assert_eq!(log.next_vote(), None);
    assert_eq!(next_cut(&log, Epoch(1), &BTreeMap::new()), Err(NoCut::Forked));
}

/// Returns the log's head after a cut of the reports of `seats`, of which the first `suspecting`
/// suspect the sequencer.
fn decide(size: usize, head: LogHead, seats: &[u8], suspecting: usize) -> LogHead {
    let report = |(index, seat): (usize, &u8)| {
        (ReplicaIndex(*seat), LogReport { log: head.end, doubt: index < suspecting })
    };
    let reports = seats.iter().enumerate().map(report).collect();
    next_cut(&log(size, 0, head), Epoch(head.term.0 + 1), &reports).unwrap()
}

#[test]
fn a_quorum_of_suspicions_appoints_the_reporter_that_has_waited_longest() {
    let mut head = LogHead::default();
    assert_eq!(decide(3, head, &[0, 1, 2], 1), head);
    for (term, (seats, next)) in (1..).zip([(&[0, 2][..], 2), (&[0, 1, 2], 1), (&[0, 1, 2], 0)]) {
        head = decide(3, head, seats, 2);
        assert_eq!((head.term, head.sequencer), (Epoch(term), ReplicaIndex(next)));
    }
}

/// Every third seat lies. The liars propose all cuts, and leave out the report of each honest seat
/// that would be appointed, for as long as a quorum remains.
#[test]
fn liars_cannot_keep_the_role_by_choosing_reports() {
    for size in [4, 9, 27] {
        let committee = shape(0, size).network.committees[0].clone();
        let lies = |seat: u8| seat.is_multiple_of(3) && usize::from(seat / 3) < committee.liars();
        let (mut head, mut sequencers) = (LogHead::default(), vec![0]);
        for _ in 0..300 {
            let mut seats: Vec<u8> = (0..size as u8).collect();
            head = loop {
                let next = decide(size, head, &seats, size);
                if lies(next.sequencer.0) || seats.len() == committee.quorum() {
                    break next;
                }
                seats.retain(|seat| *seat != next.sequencer.0);
            };
            sequencers.push(head.sequencer.0);
        }
        for terms in sequencers.windows(committee.quorum()) {
            assert_eq!(BTreeSet::from_iter(terms).len(), terms.len(), "{terms:?}");
        }
    }
}
