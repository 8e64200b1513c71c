//! Every planted bug is caught: by some seed, or, where few seeds come near it, by some short
//! schedule around a contested slot.

use crate::closings;
use crate::progress::liars::is_answered_despite_quick_liars;
use crate::progress::recovery::is_calm_behind_an_expired_operation;
use smt_consensus::planted::{ARE_BUILT_IN, Bug, plant};
use smt_ledger::objects::built_in;
use smt_sim::callers::{COUNT, add};
use smt_sim::faults::{Faults, Outage};
use smt_sim::hierarchy::{self, print::troubles};
use smt_sim::lab::{Lab, Mail};
use smt_sim::order::{Bounds, search};
use smt_sim::watch::gas::{PAYER, RATES};
use smt_sim::world::World;
use smt_sim::{Options, Verdict, keys, simulate, slots, survivors};
use smt_types::message::Message;
use smt_types::{Epoch, ShardAddress};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Seeds each bug may take.
const SEEDS: u64 = 200;

/// Schedules around a contested slot that each bug of the unlock rules may take before that.
const SCHEDULES: u64 = 2_000;

/// Seeds in which some replicas never come back that a bug of progress may take.
const SURVIVORS: u64 = 2_000;

/// Whether this build lacks the bugs, in which case the test is reported as skipped.
fn are_left_out() -> bool {
    if !ARE_BUILT_IN {
        println!("SKIPPED: a release build contains no planted bugs");
    }
    !ARE_BUILT_IN
}

/// The first sequencer is dead. One of the others knows it, and the third has to believe it soon,
/// or the next cut keeps the dead one.
fn late_hand_over() -> Option<String> {
    let mut lab = Lab::new(0);
    let call = |seq| add(keys::public_key(4, 0), built_in(ShardAddress::ROOT), seq, COUNT, 1);
    lab.live(100_000, |_| true);
    lab.operate(1, 1, &call(0));
    lab.live(150_000, |mail| mail.to != 2);
    lab.stop(0);
    // Replica 2 hears of the first operation now, and never of the second.
    let is_heard = |mail: &Mail| mail.to != 2 || !matches!(mail.message, Message::Operations(_));
    lab.operate(1, 2, &call(1));
    lab.live(100_000, |mail| mail.to != 2);
    lab.live(230_000, is_heard);
    let term = lab.replica(1).log_head().term;
    (term == Epoch(0))
        .then(|| format!("no other sequencer {} µs after the last operation", 330_000))
}

#[test]
fn a_dead_sequencer_is_replaced_by_the_next_cut() {
    assert_eq!(late_hand_over(), None);
}

/// The seeds below `end`, beginning with the one that is known to catch this bug. If a change of
/// the simulator makes that seed miss it, the search goes on and only takes longer;
/// `scripts/sim --planted` then prints the new seed.
fn seeds(bug: Bug, end: u64) -> impl Iterator<Item = u64> {
    let known = match bug {
        Bug::IgnoreOperationSeq | Bug::IgnorePrepared | Bug::ChargeObjectForCaller => 1,
        Bug::SignWithWrongClock | Bug::CheckPreparedAgain => 2,
        Bug::AndInsteadOfCount | Bug::ForgetIdsAhead => 2,
        Bug::IgnoreLock | Bug::IgnoreRates | Bug::ForgetLateBits | Bug::FutureIdRaisesNewest => 5,
        Bug::NegativeIntermediates | Bug::VoidOnlyIfAllList => 7,
        Bug::KeepFutureFloor => 11,
        Bug::JoinUncheckedStamp => 12,
        Bug::KeepLockedBatches => 20,
        Bug::ConsumeBeyondSupply => 21,
        Bug::NoTenure => 22,
        Bug::PrepareWithoutProof => 39,
        Bug::FundEveryRun => 40,
        Bug::CountDroppedEntries => 55,
        Bug::AskOneOnly => 63,
        Bug::RingOfSequencers => 117,
        Bug::KeepJunk => 123,
        Bug::ShelveOnlyTheWindow => 134,
        Bug::ExcuseEveryWait => 151,
        Bug::LongBackOff => 179,
        Bug::ForgetOldest => 207,
        Bug::DropLocksWithBatches => 217,
        Bug::MovingClockLimit => 435,
        Bug::OverfillWindow => 493,
        Bug::AttestByFew => 4_425,
        Bug::KeepUnsoundReports => 11_561,
        _ => 0,
    };
    let search = std::iter::once_with(move || {
        println!("{bug:?}: the recorded seed {known} is stale, so others are tried");
        (0..end).filter(move |seed| *seed != known)
    });
    std::iter::once(known).chain(search.flatten())
}

fn caught(bug: Bug) -> Option<String> {
    if bug == Bug::NeverEcho {
        return late_hand_over();
    }
    if bug == Bug::BelieveOneReplica {
        let (name, options) =
            troubles(2).into_iter().find(|(_, options)| !options.liars.is_empty())?;
        let (round, _) =
            hierarchy::run(options, 1).into_iter().find(|(_, found)| found.is_deceived)?;
        return Some(format!("hierarchy, {name}, round {round}: a false root"));
    }
    if bug == Bug::AskOneOnly {
        return seeds(bug, SURVIVORS)
            .find_map(|seed| Some(format!("survivors {seed}: {}", survivors::run(seed).err()?)));
    }
    if let Bug::IgnoreRates | Bug::ChargeObjectForCaller = bug {
        let invariant = if bug == Bug::IgnoreRates { RATES } else { PAYER };
        let mut priced = seeds(bug, SEEDS).filter(|seed| seed % 4 == 1);
        return priced.find_map(|seed| match simulate(seed, Options::default()).verdict {
            Verdict::Failed(name, what) if name == invariant => {
                Some(format!("seed {seed}: {name}: {what}"))
            }
            _ => None,
        });
    }
    let is_unlock = matches!(bug, Bug::VoidUnlisted | Bug::IgnoreFreeze);
    let schedules = if is_unlock { SCHEDULES } else { 0 };
    let schedule = (0..schedules).find_map(|seed| {
        let (schedule, (name, what)) = slots::some(3, 1, seed).failed.pop()?;
        Some(format!("schedule {schedule:?}: {name}: {what}"))
    });
    schedule.or_else(|| {
        seeds(bug, SEEDS).find_map(|seed| match simulate(seed, Options::default()).verdict {
            Verdict::Failed(name, what) => Some(format!("seed {seed}: {name}: {what}")),
            _ => None,
        })
    })
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn every_planted_bug_is_caught() {
    if are_left_out() {
        return;
    }
    let next = AtomicUsize::new(0);
    let missed = Mutex::new(Vec::new());
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                while let Some(bug) = Bug::ALL.get(next.fetch_add(1, Ordering::SeqCst)) {
                    plant(Some(*bug));
                    let caught = caught(*bug);
                    plant(None);
                    match caught {
                        Some(how) => println!("{bug:?}: {how}"),
                        None => missed.lock().unwrap().push(*bug),
                    }
                }
            });
        }
    });
    let missed = missed.into_inner().unwrap();
    assert!(missed.is_empty(), "not caught: {missed:?}");
}

/// Checks that one of `seeds` fails with `bug`, by an invariant whose name begins with `invariant`,
/// and that the same seed passes without the bug.
fn assert_caught(
    bug: Bug,
    options: Options,
    invariant: &str,
    mut seeds: impl Iterator<Item = u64>,
) {
    plant(Some(bug));
    let caught = seeds.find_map(|seed| match simulate(seed, options).verdict {
        Verdict::Failed(name, what) if name.starts_with(invariant) => Some((seed, name, what)),
        _ => None,
    });
    plant(None);
    let Some((seed, name, what)) = caught else { panic!("{bug:?} is not caught {invariant}") };
    println!("{bug:?}: {}: {name}: {what}", options.command(seed));
    let control = simulate(seed, options).verdict;
    assert!(!matches!(control, Verdict::Failed(..)), "without {bug:?}: {control:?}");
}

/// Whether a run has the faults that a bug of progress needs. Trying these seeds alone saves
/// minutes; `smt-sim --planted` tries all.
fn is_promising(bug: Bug, faults: &Faults) -> bool {
    match bug {
        _ if faults.is_siege => faults.liars > 0,
        Bug::SignWithWrongClock => faults.wrong_clock > 0,
        Bug::CountDroppedEntries => {
            faults.answer_bytes == 1 && faults.call_every > 0 && faults.crash > 0
        }
        _ => matches!(faults.outage, Some((Outage::Kinds(_), _))) && faults.deaths,
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn seeds_catch_every_planted_bug_of_progress() {
    if are_left_out() {
        return;
    }
    for bug in Bug::PROGRESS {
        let schedule: Option<fn() -> bool> = match bug {
            // The liars have to outrun an honest report in every cut, which no known seed does.
            Bug::FirstQuorumDecides => Some(is_answered_despite_quick_liars),
            // The tenure keeps false suspicions too far apart for a seed to see a storm.
            Bug::StormOfCuts => Some(is_calm_behind_an_expired_operation),
            _ => None,
        };
        if let Some(holds) = schedule {
            plant(Some(bug));
            assert!(!holds(), "{bug:?} is not caught");
            continue;
        }
        let needs_liars =
            [Bug::JoinUncheckedStamp, Bug::MovingClockLimit, Bug::PrepareWithoutProof];
        let options =
            if needs_liars.contains(&bug) { Options::siege() } else { Options::default() };
        let promising =
            seeds(bug, 2_000).filter(|seed| is_promising(bug, World::new(*seed, options).faults()));
        assert_caught(bug, options, "", promising);
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn seeds_with_small_limits_catch_every_planted_bug_of_limits() {
    if are_left_out() {
        return;
    }
    for bug in Bug::LIMITS {
        let (options, end) = match bug {
            Bug::OverfillWindow => (Options::siege(), 2_000),
            // Wallets leave many more locks behind that can never get a certificate.
            Bug::KeepLockedBatches => {
                (Options { small: true, ids: true, ..Options::default() }, 400)
            }
            _ => (Options { small: true, ..Options::default() }, 400),
        };
        let invariant = match bug {
            Bug::KeepLockedBatches => "28 ",
            Bug::DropLocksWithBatches => "1 ",
            Bug::OverfillWindow => "38 memory",
            Bug::ConsumeBeyondSupply => "30 ",
            _ => "2 ",
        };
        assert_caught(bug, options, invariant, seeds(bug, end));
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn wallets_catch_every_planted_bug_of_ids() {
    if are_left_out() {
        return;
    }
    let options = Options { ids: true, small: true, fetch: true, ..Options::default() };
    for bug in Bug::IDS {
        let invariant = match bug {
            Bug::IgnoreIdsInBatch => "42 ",
            Bug::FutureIdRaisesNewest | Bug::KeepFutureFloor => "44 ",
            Bug::VoidBehindKeptSlot => "unlock",
            _ => "43 ",
        };
        assert_caught(bug, options, invariant, seeds(bug, SEEDS));
    }
}

/// Whether a siege can need the rule that `bug` removes. This saves time for the rules that only
/// one siege in a thousand needs.
fn may_need_rule(bug: Bug, seed: u64) -> bool {
    let world = World::new(seed, Options { trace: true, ..Options::siege() });
    let (faults, habits) = (world.faults(), world.log());
    let has = |words: &[&str]| habits.iter().any(|it| words.iter().all(|word| it.contains(word)));
    match bug {
        Bug::AttestByFew => faults.level > 0 && faults.liars > 1 && faults.deludes,
        Bug::RingOfSequencers => faults.hiccups,
        Bug::KeepUnsoundReports => has(&["Invent(\"Report\")", "Some(\"ViewChange\")"]),
        _ => true,
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn the_adversary_notices_the_removal_of_every_rule() {
    if are_left_out() {
        return;
    }
    for bug in Bug::RULES {
        // On a timely network, a replica hardly ever lacks the data of a prepared value.
        let options = match bug {
            Bug::CheckPreparedAgain => Options { small: true, ..Options::default() },
            _ => Options::siege(),
        };
        let promising = seeds(bug, 200_000).filter(|seed| may_need_rule(bug, *seed));
        assert_caught(bug, options, "", promising);
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn every_planted_bug_of_the_log_is_caught() {
    if are_left_out() {
        return;
    }
    for bug in Bug::LOG {
        plant(Some(bug));
        let liar = matches!(bug, Bug::AnswerAtFixed | Bug::ForgetPrepareVotes).then_some(0);
        let found =
            search(Bounds { every: 10, room: 100_000, ..Bounds::new(liar, 2, 2, 2) }, |_| {});
        plant(None);
        let Some((broken, schedule)) = found.failed else { panic!("{bug:?} is not caught") };
        println!("{bug:?}: {} states, {broken}: {schedule:#?}", found.states);
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn every_planted_bug_of_a_closing_cut_is_caught() {
    if are_left_out() {
        return;
    }
    let mut missed = Vec::new();
    for bug in Bug::SEATS {
        plant(Some(bug));
        let (ended, invariant) = match bug {
            Bug::CloseAtOnce => (closings::payment_after_the_reports(), "19"),
            Bug::ApplyAfterClosing => (closings::certificate_after_the_closing_reports(), "20"),
            Bug::JoinForgetfulReport => (closings::forgetful_report(), "19"),
            Bug::CountOldCertificates => (closings::certificate_after_the_closing_reports(), "1 "),
            Bug::AnnounceTwice => (closings::calm("wiped"), "20"),
            Bug::LeaveOutOfNine => (closings::calm("nine-rotated"), "progress"),
            _ => (closings::early_cut_after_the_closing_one(), "21"),
        };
        plant(None);
        println!("{bug:?}: {ended:?}");
        if !ended.is_err_and(|(name, _)| name.starts_with(invariant)) {
            missed.push((bug, invariant));
        }
    }
    assert!(missed.is_empty(), "not caught by these invariants: {missed:?}");
}
