//! Every planted bug is caught by the oracle that it tests.

use crate::closings;
use smt_consensus::planted::{ARE_BUILT_IN, Bug, plant};
use smt_sim::hierarchy::{self, print::troubles};
use smt_sim::order::{Bounds, search};
use smt_sim::watch::Check;
use smt_sim::{Options, Verdict, simulate, survivors};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The seeds that are tried if the recorded one no longer catches its bug.
const SEEDS: u64 = 2_000;

#[test]
#[ignore = "slow: scripts/test networks"]
fn every_planted_bug_is_caught_by_its_oracle() {
    if !ARE_BUILT_IN {
        println!("SKIPPED: a release build contains no planted bugs");
        return;
    }
    let next = AtomicUsize::new(0);
    let missed = Mutex::new(Vec::new());
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                while let Some(&bug) = Bug::ALL.get(next.fetch_add(1, Ordering::SeqCst)) {
                    plant(Some(bug));
                    match caught(bug) {
                        Some(how) => println!("{bug:?}: {how}"),
                        None => missed.lock().unwrap().push(bug),
                    }
                }
            });
        }
    });
    let missed = missed.into_inner().unwrap();
    assert!(missed.is_empty(), "not caught: {missed:?}");
}

/// Returns how its oracle catches `bug`, which must be planted. An oracle is given by the beginning
/// of its name.
fn caught(bug: Bug) -> Option<String> {
    let (plain, siege) = (Options::default(), Options::siege());
    let small = Options { small: true, ..plain };
    let ids = Options { ids: true, fetch: true, ..small };
    let three_shards = Options { level: Some(1), seats: Some(false), seconds: 5, ..small };
    let by_seed = |oracle, options, known| by_seed(bug, oracle, options, known);
    match bug {
        Bug::IgnoreLock => by_seed("1 ", plain, 5),
        Bug::LiveObjectState => by_seed("2 ", plain, 0),
        Bug::CreditTwice => by_seed("3 ", plain, 0),
        Bug::AttestByFew => by_seed("4 ", siege, 28),
        Bug::SkipVoteSync => by_seed("5 durable", plain, 0),
        Bug::RenewList => by_seed("5 same slot", siege, 0),
        Bug::ForgetSourceClocks => by_seed("12 ", plain, 0),
        Bug::KeepEpochOpen => by_seed("13 ", plain, 0),
        Bug::PayDespiteFailure => by_seed("18 ", plain, 0),
        Bug::JoinForgetfulReport => by_schedule("19 ", closings::forgetful_report()),
        Bug::ApplyAfterClosing => {
            by_schedule("20 ", closings::certificate_after_the_closing_reports())
        }
        Bug::SkipClosingHeader => by_schedule("21 ", closings::early_cut_after_the_closing_one()),
        Bug::JoinUncheckedStamp => by_seed("22 ", siege, 12),
        Bug::LongBackOff => by_seed("24 ", plain, 179),
        Bug::ForgetLaneEarly => by_seed("25 ", plain, 0),
        // Wallets leave many more locks behind that can never get a certificate.
        Bug::KeepLockedBatches => by_seed("28 ", Options { ids: true, ..small }, 69),
        Bug::ConsumeBeyondSupply => by_seed("30 ", small, 21),
        Bug::ChargeObjectForCaller => by_seed("33 ", plain, 1),
        Bug::IgnoreRates => by_seed("34 ", plain, 5),
        Bug::ShelveOnlyTheWindow => by_seed("37 cuts", siege, 134),
        Bug::ExcuseEveryWait => by_seed("37 calls", siege, 151),
        Bug::OverfillWindow => by_seed("38 memory", siege, 493),
        Bug::FundEveryRun => by_seed("38 queues", siege, 40),
        Bug::KeepJunk => by_seed("39 ", siege, 123),
        // On a timely network, a replica hardly ever lacks the data of a prepared value.
        Bug::CheckPreparedAgain => by_seed("40 a prepared value", small, 2),
        Bug::NoTenure => by_seed("40 a sequencer gets", siege, 22),
        Bug::RingOfSequencers => by_seed("40 sequencers take turns", siege, 117),
        Bug::ForgetOldest => by_seed("40 a term begins", siege, 252),
        Bug::IgnoreIdsInBatch => by_seed("42 ", ids, 0),
        Bug::PruneWithoutFloor => by_seed("43 ", ids, 0),
        Bug::FutureIdRaisesNewest => by_seed("44 ", ids, 5),
        Bug::FetchOnlyForwards => by_seed("37 cuts", siege, 47),
        Bug::ServeOnlyCertified => by_seed("24 ", Options { fetch: true, ..small }, 172),
        Bug::ListOnlyChanges => by_seed("progress", Options { fetch: true, ..three_shards }, 359),
        Bug::IgnorePrepared => by_seed("agreement", plain, 17),
        Bug::CountVotesPerBatch => by_seed("certificate on quorum", plain, 0),
        Bug::NegativeIntermediates => by_seed("no evidence", plain, 10),
        Bug::VoidOnlyIfAllList => by_seed("unlock", siege, 7),
        Bug::DeliverBeforeCut => by_seed("no panic", Options { seconds: 5, ..plain }, 7),
        Bug::AskOneOnly => seeds(bug, 63)
            .find_map(|seed| Some(format!("survivors {seed}: {}", survivors::run(seed).err()?))),
        Bug::LeaveOutOfNine => by_schedule("progress", closings::calm("nine-rotated")),
        Bug::BelieveOneReplica => by_false_root(),
        Bug::VoteWhileDoubting => by_log("a vote between a suspecting report", None),
        Bug::HandOverIfOneDoubts => by_log("another sequencer without a quorum", None),
        Bug::ReportOnlyFinal => by_log("what was final before all reports", None),
        Bug::ReportAllHeld => by_log("a quorum cannot go on alone", None),
        Bug::AnswerAtFixed => by_log("a final entry is lost", Some(0)),
    }
}

/// The seeds to try, beginning with the one that is known to catch this bug. If a change of the
/// simulator makes that seed miss it, the search goes on and only takes longer;
/// `scripts/sim --planted` then prints the new seed.
fn seeds(bug: Bug, known: u64) -> impl Iterator<Item = u64> {
    let search = std::iter::once_with(move || {
        println!("{bug:?}: the recorded seed {known} is stale, so others are tried");
        (0..SEEDS).filter(move |seed| *seed != known)
    });
    std::iter::once(known).chain(search.flatten())
}

/// Finds a seed that `oracle` fails, and checks that the same seed passes without the bug.
fn by_seed(bug: Bug, oracle: &str, options: Options, known: u64) -> Option<String> {
    let (seed, name, what) =
        seeds(bug, known).find_map(|seed| match simulate(seed, options).verdict {
            Verdict::Failed(name, what) if name.starts_with(oracle) => Some((seed, name, what)),
            _ => None,
        })?;
    plant(None);
    let control = simulate(seed, options).verdict;
    assert!(!matches!(control, Verdict::Failed(..)), "without {bug:?}: {control:?}");
    Some(format!("{}: {name}: {what}", options.command(seed)))
}

fn by_schedule(oracle: &str, ended: Check) -> Option<String> {
    let (name, what) = ended.err()?;
    name.starts_with(oracle).then(|| format!("{name}: {what}"))
}

fn by_false_root() -> Option<String> {
    let (name, options) = troubles(2).into_iter().find(|(_, options)| !options.liars.is_empty())?;
    let (round, _) = hierarchy::run(options, 1).into_iter().find(|(_, found)| found.is_deceived)?;
    Some(format!("hierarchy, {name}, round {round}: a false root"))
}

fn by_log(oracle: &str, liar: Option<u8>) -> Option<String> {
    let found = search(Bounds { every: 10, room: 100_000, ..Bounds::new(liar, 2, 2, 2) }, |_| {});
    let (broken, schedule) = found.failed?;
    broken.starts_with(oracle).then(|| format!("{} states, {broken}: {schedule:#?}", found.states))
}
