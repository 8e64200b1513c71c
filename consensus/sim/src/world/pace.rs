//! Invariants 22 to 24 and 29: shards keep to the wall clock, do not cut too often, recover soon
//! after a fault, and can always report.

use super::*;
use smt_consensus::stored;
use smt_types::LogPoint;
use smt_types::clock::MAX_DRIFT_US;
use smt_types::cut::{CutVote, Phase};

const TIME: &str = "22 time stays near";
const RATE: &str = "23 cuts keep their pace";
const REPORTS: &str = "29 a report always fits";
const RECOVERY: &str = "24 recovery is quick";

/// Seconds over which cuts are counted, and how many there may be: two a second where clocks
/// differ, and early ones.
const WINDOW_S: usize = 10;
const CUTS_MAX: u64 = 40;

/// Seconds after the end of faults within which every shard cuts again and answers all operations.
const RECOVERY_S: u64 = 15;

/// Seconds more for each liar: as a proposer or a sequencer it costs a timeout that the faults have
/// made long.
const LIAR_S: u64 = 10;

/// Seconds more where a replica that is needed fetches hundreds of entries one by one.
const FETCHING_S: u64 = 90;

/// What the world remembers to judge the pace of its shards.
pub(super) struct Pace {
    /// For each shard its newest cut at each of the last looks, and when it last made one.
    epochs: Vec<(VecDeque<Epoch>, u64)>,
    /// Where the logs of proposed values end.
    log_ends: BTreeMap<Digest, LogPoint>,
    /// The shard whose clocks have all leapt ahead, and when they are corrected.
    pub(super) leap: Option<(ShardAddress, u64)>,
}

impl Pace {
    pub(super) fn new(shape: &Shape) -> Pace {
        Pace {
            epochs: vec![(VecDeque::from([Epoch(0)]), START_US); shape.shards.len()],
            log_ends: BTreeMap::new(),
            leap: None,
        }
    }
}

impl World {
    /// Called once a second.
    pub(super) fn keeps_pace(&mut self) -> Result<(), Broken> {
        let calm_s =
            (self.calm && self.idle_at.is_none()).then(|| (self.now - self.end) / 1_000_000);
        let mut waiting = self.open_calls();
        for (shard, (epochs, moved_at)) in self.honest_shards().iter().zip(&mut self.pace.epochs) {
            let epoch = self.watch.model.epoch(*shard);
            if epochs.back() != Some(&epoch) {
                *moved_at = self.now;
            }
            self.counts.standstill_s =
                self.counts.standstill_s.max((self.now - *moved_at) / 1_000_000);
            if *moved_at <= self.end + 1_000_000 {
                waiting = Some(format!("shard {shard} stands at epoch {epoch}"));
            }
            epochs.push_back(epoch);
            epochs.drain(..epochs.len().saturating_sub(WINDOW_S + 1));
            let cuts = epoch.0 - epochs[0].0;
            hold!(RATE, cuts <= CUTS_MAX, "shard {shard} has made {cuts} cuts in {WINDOW_S} s");
        }
        if let Some((seconds, what)) = calm_s.zip(waiting) {
            self.counts.recovery_s = seconds;
            let fetching = if self.faults.fetches_slowly() { FETCHING_S } else { 0 };
            let allowed = RECOVERY_S + LIAR_S * self.faults.liars.min(2) as u64 + fetching;
            hold!(RECOVERY, seconds < allowed, "{seconds} s after the end of faults, {what}");
        }
        Ok(())
    }

    /// A message leaves a machine, before a liar alters it.
    pub(super) fn may_leave(&mut self, node: usize, message: &Message) -> Result<(), Broken> {
        let id = self.nodes[node].id;
        let dense = match message {
            Message::Proposal(proposal) => {
                self.pace.log_ends.insert(proposal.value.digest(), proposal.value.log.end);
                if self.faults.deludes && self.nodes[node].is_liar {
                    return Ok(());
                }
                proposal.value.dense
            }
            _ if self.watch.liars.contains(&id) => return Ok(()),
            Message::Report(report) => {
                let (listed, room) = (report.bits.len(), self.params().window_batches);
                hold!(
                    REPORTS,
                    listed <= room,
                    "{id} has to report {listed} batches, and a report has room for {room}"
                );
                return Ok(());
            }
            Message::CutVote(vote) => return self.rests_on_stored_proof(node, vote),
            Message::Batch(batch, _) if batch.header.gateway == id.replica => batch.header.dense,
            Message::Entry(entry, _) if entry.signed.header.sequencer == id.replica => {
                entry.signed.header.dense
            }
            _ => return Ok(()),
        };
        // An honest clock may be ahead of the others, a liar ahead of that, and a closing cut adds
        // a round.
        let wrong = if self.faults.wrong_clock > 0 { MAX_DRIFT_US } else { 0 };
        // After a leap, the time of a shard advances more slowly than the true time.
        let leap =
            self.pace.leap.filter(|(shard, _)| *shard == id.shard).map_or(0, |(_, ended_at)| {
                self.faults.leap.saturating_sub(self.now.saturating_sub(ended_at) / 8)
            });
        let ahead = dense.time_us.saturating_sub(self.now + leap);
        let is_near = ahead <= self.faults.skew + wrong + MAX_DRIFT_US + 1_100_000;
        hold!(TIME, is_near, "{id} stamps its {} {ahead} µs ahead", message.kind());
        Ok(())
    }

    /// Invariant 5 for the log of a cut: after a restart of all, some honest replica can still show
    /// that it is fixed.
    fn rests_on_stored_proof(&self, node: usize, vote: &CutVote) -> Result<(), Broken> {
        let host = &self.nodes[node];
        let end = self
            .pace
            .log_ends
            .get(&vote.value)
            .filter(|_| vote.phase == Phase::Prepare && self.shape.replicas > 3);
        let Some(end) = end else { return Ok(()) };
        let before =
            stored::decision(&host.store, Epoch(vote.epoch.0 - 1)).map(|cut| cut.value.log);
        let first =
            smt_types::LogHead { end: self.shape.log_start(host.id.shard), ..Default::default() };
        let Some(before) = before.or((vote.epoch == Epoch(1)).then_some(first)) else {
            return Ok(());
        };
        let has_proof = |at: &Node| {
            let proof = stored::LOG_PROOF
                .get(&at.store, ())
                .map(|proof| (proof.term, proof.point.position));
            !self.watch.liars.contains(&at.id)
                && at.id.shard == host.id.shard
                && proof >= Some((before.term, end.position))
        };
        let is_shown = *end == before.end || self.nodes.iter().any(has_proof);
        hold!(
            "5 durable before it leaves",
            is_shown,
            "{} prepares cut {} without a stored proof of its log",
            host.id,
            vote.epoch
        );
        Ok(())
    }
}
