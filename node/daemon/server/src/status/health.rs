//! Derives a node's health from its state, for the health endpoints, `smt_nodeInfo`, the metrics
//! and the log.
//!
//! Health has three parts: the [`Readiness`], a list of problems for the operator, and whether the
//! node is live. A node that is not live has a hung core thread, and needs a restart.

use crate::freshness::Behind;
use crate::signing::Signing;
use crate::tasks::disk::DISK_FREE_BYTES_MIN;
use smt_api::backend::Health;
use smt_api::schema::Readiness;
use smt_replica::Status;
use smt_replica::gauges::Pulse;
use smt_types::clock::MAX_DRIFT_US;

/// A replica counts as catching up if it is more than this many epochs behind its peers. Being one
/// or two epochs behind is normal.
const BEHIND_MAX: u64 = 3;

/// Headers count as missing if more than this many cuts in a row have no certified one. A header is
/// normally certified before the next cut. The alert `SmtHeadersMissing` has the same limit.
const UNCERTIFIED_MAX: u64 = 5;

/// The time without an update of its gauges, in microseconds, after which the core thread counts as
/// hung. It normally updates them twice per second, but committing a large cut to a slow disk may
/// take seconds.
const SILENCE_MAX_US: u64 = 30_000_000;

/// The facts from which a node's health is derived. All times are in microseconds.
#[derive(Clone, Debug, Default)]
pub(crate) struct HealthInputs {
    pub(crate) status: Status,
    pub(crate) pulse: Pulse,
    pub(crate) now_us: u64,
    /// How far the shard's time is ahead of the peers' clocks.
    pub(crate) time_ahead_us: u64,
    pub(crate) behind: Option<Behind>,
    pub(crate) reachable: usize,
    pub(crate) seats: Vec<Signing>,
    /// The number of replicas that must be reachable: a quorum, or 1 for a follower.
    pub(crate) quorum: usize,
    pub(crate) follows: bool,
    pub(crate) disk_free_bytes: Option<u64>,
}

impl HealthInputs {
    pub(crate) fn silence_us(&self) -> u64 {
        self.now_us.saturating_sub(self.pulse.beat_us)
    }

    pub(crate) fn signing(&self) -> usize {
        self.seats.iter().filter(|seat| seat.signs).count()
    }

    /// Lists all problems, the worst first. The worst one determines the readiness.
    pub(crate) fn health(&self) -> Health {
        let status = &self.status;
        let mut found: Vec<(Readiness, String)> = Vec::new();
        let mut report =
            |state, reason: Option<String>| found.extend(reason.map(|reason| (state, reason)));
        report(Readiness::Stopped, status.stopped.clone());
        report(Readiness::Forked, status.forked.clone());
        report(
            Readiness::Stopped,
            status
                .not_voting
                .as_ref()
                .filter(|_| !self.follows)
                .map(|why| format!("has stopped voting for good: {why}")),
        );
        let (reachable, quorum) = (self.reachable, self.quorum);
        let too_few_reachable = reachable < quorum;
        report(
            Readiness::NoQuorum,
            too_few_reachable
                .then(|| format!("{reachable} of the {quorum} needed replicas are reachable")),
        );
        let effect = if self.follows { "" } else { ", so the replica signs nothing" };
        let wrong = status.clock.difference().filter(|_| status.clock.is_wrong());
        report(
            Readiness::Impaired,
            wrong.map(|text| format!("{text}{effect}: correct the clock that is wrong")),
        );
        let is_comparing = status.voting
            && !status.clock.is_confirmed
            && !status.clock.is_wrong()
            && !too_few_reachable;
        report(
            Readiness::CatchingUp,
            is_comparing.then(|| "waiting for peers to confirm this clock".to_owned()),
        );
        report(Readiness::CatchingUp, status.syncing.clone().filter(|_| !too_few_reachable));
        let starting =
            !self.follows && !status.voting && status.not_voting.is_none() && !too_few_reachable;
        let why = "waiting for peers to confirm which votes of this replica they know";
        report(Readiness::CatchingUp, starting.then(|| why.to_owned()));
        let behind = self.pulse.behind;
        let is_behind = behind > BEHIND_MAX;
        report(
            Readiness::CatchingUp,
            is_behind.then(|| format!("at least {behind} epochs behind its peers")),
        );
        // A core thread that has stopped has its own reason above, so do not also report it as
        // hung.
        let silence = if status.stopped.is_none() { self.silence_us() } else { 0 };
        let live = silence <= SILENCE_MAX_US;
        let why = || format!("the core's thread has not answered for {} s", silence / 1_000_000);
        report(Readiness::Impaired, (!live).then(why));
        report(Readiness::Impaired, status.paused.clone());
        let is_stuck = matches!(self.behind, Some(Behind::NoCuts { .. }));
        let signing = self.signing();
        let lacks_signers = is_stuck && !self.follows && !too_few_reachable && signing < quorum;
        report(
            Readiness::NoQuorum,
            lacks_signers
                .then(|| format!("only {signing} of the {quorum} needed seats still sign")),
        );
        let state = if is_stuck { Readiness::Impaired } else { Readiness::CatchingUp };
        report(state, self.behind.map(|why| format!("reads are refused: {why}")));
        // The remaining problems are reported without affecting readiness, because this node still
        // accepts payments. Some are faults of other shards, and a faulty shard must not be able to
        // take this shard's nodes out of service. The first problem, `broken`, is a fork of another
        // shard.
        report(Readiness::Ready, status.broken.clone());
        let why = "the shard has ended for a restart, and serves only reads";
        report(Readiness::Ready, self.pulse.has_ended.then(|| why.to_owned()));
        for shard in &status.unmatched {
            let why = format!(
                "the channel to shard {shard} is unmatched: this node's partner there has consumed \
                 credits that this node has not sent; unless one of the two is behind, they are \
                 forged"
            );
            report(Readiness::Ready, Some(why));
        }
        report(Readiness::Ready, status.archive_error.clone());
        report(Readiness::Ready, status.approvals_error.clone());
        let cuts = Some(self.pulse.uncertified).filter(|cuts| *cuts > UNCERTIFIED_MAX);
        let why = |cuts: u64| {
            format!(
                "no certified header is known for the last {cuts} cuts, so the replicas may have \
                 different states; payments become final, but proofs and credits to other shards \
                 wait"
            )
        };
        report(Readiness::Ready, cuts.map(why));
        // The money in the global cut does not add up to the genesis supply.
        report(Readiness::Ready, status.false_sum.clone());
        // This node has keys that are waiting for a seat, or have lost it.
        report(Readiness::Ready, status.seat.clone());
        let seconds = (self.time_ahead_us > MAX_DRIFT_US).then_some(self.time_ahead_us / 1_000_000);
        let why = |seconds: u64| {
            format!(
                "the shard's time is {seconds} s ahead, and advances at half speed until the \
                 clocks catch up; payments and calls go on"
            )
        };
        report(Readiness::Ready, seconds.map(why));
        let free = self
            .disk_free_bytes
            .filter(|free| *free < DISK_FREE_BYTES_MIN && status.paused.is_none());
        let why = |free: u64| {
            format!("only {} MiB of disk space left: soon the replica will pause", free >> 20)
        };
        report(Readiness::Ready, free.map(why));
        let readiness = found.first().map_or(Readiness::Ready, |(state, _)| *state);
        Health { readiness, reasons: found.into_iter().map(|(_, reason)| reason).collect(), live }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_consensus::replica::ClockStatus;

    fn clock(is_confirmed: bool, ahead_us: i64) -> ClockStatus {
        ClockStatus { is_confirmed, ahead_us: Some(ahead_us) }
    }

    fn seat(index: u8) -> smt_types::message::NodeId {
        smt_types::message::NodeId {
            shard: smt_types::ShardAddress::ROOT,
            replica: smt_types::ReplicaIndex(index),
        }
    }

    #[test]
    fn a_shard_whose_seats_are_connected_but_do_not_sign_has_no_quorum() {
        let mut signs = HealthInputs { behind: Some(Behind::NoCuts { seconds: 30 }), ..good() };
        signs.seats.iter_mut().skip(1).for_each(|seat| seat.signs = false);
        let health = signs.health();
        assert_eq!(health.readiness, Readiness::NoQuorum);
        assert_eq!(health.reasons[0], "only 1 of the 2 needed seats still sign");
    }

    fn good() -> HealthInputs {
        let now_us = 100_000_000;
        HealthInputs {
            status: Status {
                voting: true,
                epoch: 90,
                clock: clock(true, 1_000),
                ..Status::default()
            },
            pulse: Pulse { beat_us: now_us, ..Pulse::default() },
            now_us,
            time_ahead_us: 0,
            behind: None,
            reachable: 3,
            seats: (0..3)
                .map(|index| Signing { seat: seat(index), silent_us: Some(0), signs: true })
                .collect(),
            quorum: 2,
            follows: false,
            disk_free_bytes: Some(1 << 40),
        }
    }

    #[test]
    fn every_sign_has_its_state_and_its_words() {
        assert_eq!(
            good().health(),
            Health { readiness: Readiness::Ready, reasons: Vec::new(), live: true }
        );
        type Change = fn(&mut HealthInputs);
        let cases: [(Change, Readiness, &str); 23] = [
            (
                |s| s.status.stopped = Some("store x: write failed".into()),
                Readiness::Stopped,
                "store x: write failed",
            ),
            (|s| s.status.forked = Some("two payments".into()), Readiness::Forked, "two payments"),
            (
                |s| (s.status.voting, s.status.not_voting) = (false, Some("a lost store".into())),
                Readiness::Stopped,
                "has stopped voting for good: a lost store",
            ),
            (|s| s.reachable = 1, Readiness::NoQuorum, "1 of the 2 needed replicas"),
            (|s| s.status.voting = false, Readiness::CatchingUp, "which votes of this replica"),
            (|s| s.status.syncing = Some("half of it".into()), Readiness::CatchingUp, "half of it"),
            (|s| (s.follows, s.status.voting) = (true, false), Readiness::Ready, ""),
            (|s| s.pulse.behind = 4, Readiness::CatchingUp, "at least 4 epochs behind"),
            (|s| s.pulse.beat_us = 60_000_000, Readiness::Impaired, "has not answered for 40 s"),
            (
                |s| s.behind = Some(Behind::NoCuts { seconds: 30 }),
                Readiness::Impaired,
                "no cut of its shard for 30 s",
            ),
            (
                |s| s.disk_free_bytes = Some(1500 << 20),
                Readiness::Ready,
                "1500 MiB of disk space left",
            ),
            (
                |s| {
                    (s.disk_free_bytes, s.status.paused) =
                        (Some(1 << 20), Some("1 MiB of disk space left".into()))
                },
                Readiness::Impaired,
                "1 MiB of disk space left",
            ),
            (
                |s| s.status.clock = clock(false, 6_000_000),
                Readiness::Impaired,
                "6000 ms ahead of its peers",
            ),
            (|s| s.status.clock = clock(false, 0), Readiness::CatchingUp, "to confirm this clock"),
            (
                |s| s.status.clock = clock(false, -6_000_000),
                Readiness::Impaired,
                "6000 ms behind its peers",
            ),
            (|s| s.behind = Some(Behind::Starting), Readiness::CatchingUp, "since its start"),
            (|s| s.time_ahead_us = 3_600_000_000, Readiness::Ready, "time is 3600 s ahead"),
            (|s| s.pulse.uncertified = 5, Readiness::Ready, ""),
            (|s| s.pulse.uncertified = 6, Readiness::Ready, "header is known for the last 6 cuts"),
            (|s| s.pulse.behind = 3, Readiness::Ready, ""),
            (|s| s.status.unmatched = [seat(0).shard].into(), Readiness::Ready, "is unmatched"),
            (|s| s.status.approvals_error = Some("damaged".into()), Readiness::Ready, "damaged"),
            (|s| s.status.archive_error = Some("no space".into()), Readiness::Ready, "no space"),
        ];
        for (change, state, reason) in cases {
            let mut signs = good();
            change(&mut signs);
            let health = signs.health();
            assert_eq!(health.readiness, state, "{reason}: {health:?}");
            assert_eq!(health.live, !reason.contains("not answered"), "{health:?}");
            assert_eq!(health.reasons.len(), usize::from(!reason.is_empty()), "{health:?}");
            assert!(
                health.reasons.iter().all(|said| said.contains(reason)),
                "{reason}: {health:?}"
            );
        }
    }

    #[test]
    fn the_worst_decides_and_all_are_said() {
        let mut signs = good();
        (signs.disk_free_bytes, signs.reachable) = (Some(0), 1);
        let health = signs.health();
        assert_eq!((health.readiness, health.reasons.len()), (Readiness::NoQuorum, 2));
        let mut signs = good();
        signs.status.broken = Some("shard 0.1 has forked".into());
        let health = signs.health();
        assert_eq!((health.readiness, health.reasons.len()), (Readiness::Ready, 1));
    }
}
