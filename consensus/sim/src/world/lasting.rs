//! Faults that last: distant replicas, wrong clocks, replicas that never come back, and outages
//! longer than every timeout.

use super::*;
use crate::keys;
use smt_ledger::objects::built_in;

const DAY_US: i64 = 86_400_000_000;

/// How far clocks go wrong: from what peers still accept to ten years.
const WRONG_US: [i64; 5] = [3_000_000, 7_000_000, 60_000_000, DAY_US, 3_650 * DAY_US];

/// Faults go on until enough has been paid for the run to count, but for no more than so many times
/// the planned time.
const STRETCH_MAX: u64 = 4;

/// Time between two operations of callers that never retry: a slow one that begins with an outage,
/// and a busy one that begins after it.
const SLOW_US: u64 = 4_000_000;
const BUSY_US: u64 = 60_000;

/// A delay for each link between `machines`, the same in both directions.
pub(super) fn links(machines: usize, max: u64, random: &mut Random) -> Vec<Vec<u64>> {
    let mut draw = |_| if max == 0 { 0 } else { random.between(1_000, max) };
    let half: Vec<Vec<u64>> =
        (0..machines).map(|from| (0..=from).map(&mut draw).collect()).collect();
    (0..machines)
        .map(|from| (0..machines).map(|to| half[from.max(to)][from.min(to)]).collect())
        .collect()
}

impl World {
    pub(super) fn plan_lasting(&mut self) {
        if self.faults.wrong_clock > 0 {
            let delay = self.lasting.below(self.faults.wrong_clock);
            self.at(delay, Event::SpoilClock);
        }
        if self.faults.relay_trouble > 0 {
            let delay = self.lasting.below(self.faults.relay_trouble);
            self.at(delay, Event::TroubleRelay);
        }
        if self.faults.leap > 0 {
            let (delay, shard) = (
                self.lasting.below((self.end - self.now) / 2),
                self.lasting.pick(&self.honest_shards()),
            );
            self.at(delay, Event::Leap { shard });
        }
    }

    /// All clocks of a shard leap ahead together, so nobody notices. Some seconds later they are
    /// corrected.
    pub(super) fn leap(&mut self, shard: ShardAddress) {
        let length = self.lasting.between(1_000_000, 4_000_000);
        for node in self.machines(|node| node.id.shard == shard) {
            self.nodes[node].wrong_us = self.faults.leap.cast_signed();
            self.arm(node);
            self.at(length, Event::CorrectClock { node });
        }
        self.pace.leap = Some((shard, self.now + length));
        self.watch.leapt = Some(shard);
        self.count("all clocks of a shard ahead");
        self.note(|_| format!("all clocks of shard {shard} leap ahead"));
    }

    pub(super) fn link_delay(&self, from: usize, to: usize) -> u64 {
        let is_quick =
            self.faults.quick_liars && [from, to].iter().any(|node| self.nodes[*node].is_liar);
        if is_quick { 0 } else { self.links[from % self.links.len()][to % self.links.len()] }
    }

    /// Mean time until a client acts again. Once the planned faults are over, clients only retry,
    /// and during an outage they back off.
    pub(super) fn client_pause(&self, usual: u64) -> u64 {
        match (self.is_ending, self.calm) {
            (_, true) => 900_000,
            (true, false) => 2_000_000,
            (false, false) => usual,
        }
    }

    pub(super) fn is_honest(&self, node: &Node) -> bool {
        !node.is_gone && !self.watch.liars.contains(&node.id)
    }

    /// One clock of a shard goes wrong: it jumps ahead, or the replica restarts with it. Its
    /// operator corrects it later.
    pub(super) fn spoil_clock(&mut self) {
        if self.is_ending {
            return;
        }
        let node = self.lasting.index(self.nodes.len());
        let shard = self.nodes[node].id.shard;
        if self.is_honest(&self.nodes[node])
            && self.machines(|at| at.id.shard == shard && at.wrong_us != 0).is_empty()
        {
            let wrong_us = self.lasting.pick(&WRONG_US) * self.lasting.pick(&[1, 1, -1]);
            if wrong_us < 0 || self.lasting.chance(500) {
                self.stop(node, 50_000);
            }
            self.nodes[node].wrong_us = wrong_us;
            self.arm(node);
            self.count("wrong clock");
            self.note(|w| format!("the clock of {} is wrong by {wrong_us} µs", w.nodes[node].id));
            let length = self.lasting.between(500_000, 5_000_000);
            self.at(length, Event::CorrectClock { node });
        }
        let wait = self.lasting.wait(self.faults.wrong_clock);
        self.at(wait, Event::SpoilClock);
    }

    pub(super) fn correct_clock(&mut self, node: usize) {
        if self.nodes[node].wrong_us != 0 {
            self.stop(node, 50_000);
            self.nodes[node].wrong_us = 0;
        }
    }

    /// As many honest replicas die as each committee still bears. So all others are needed from now
    /// on, whatever has happened to them.
    pub(super) fn deaths(&mut self) {
        for committee in self.shape.network.committees.clone() {
            let mut honest =
                self.machines(|node| node.id.shard == committee.shard() && self.is_honest(node));
            self.lasting.shuffle(&mut honest);
            honest.into_iter().skip(committee.quorum()).for_each(|node| self.kill(node));
        }
    }

    pub(super) fn kill(&mut self, node: usize) {
        self.stop(node, 0);
        self.nodes[node].is_gone = true;
        self.count("death");
    }

    /// One honest replica is down for `length`, while the load ends and its peers prune. If the
    /// committee bears that, another one dies shortly before it returns.
    fn absence(&mut self, length: u64) {
        let shard = self.lasting.pick(&self.honest_shards());
        let mut honest = self.machines(|node| node.id.shard == shard && self.is_honest(node));
        self.lasting.shuffle(&mut honest);
        self.count("absence");
        self.stop(honest[0], length);
        if honest.len() > self.shape.network.committees[0].quorum() {
            self.at(length - 5_000_000, Event::Condemn { node: honest[1] });
        }
    }

    /// A replica will die at one of its next syncs. A death at a random time would seldom fall
    /// between two steps of a cut.
    pub(super) fn condemn(&mut self, node: usize) {
        self.nodes[node].syncs_left = Some(self.lasting.below(8));
    }

    /// The planned time of faults is over. An outage may follow, and then they end.
    pub(super) fn outage(&mut self) {
        let planned = self.end - START_US;
        let is_idle = (self.watch.certified.len() as u64) < self.certified_min;
        if is_idle && self.now - START_US < planned * STRETCH_MAX {
            return self.at(1_000_000, Event::Outage);
        }
        self.is_ending = true;
        // The wild owners become honest now.
        self.adversaries.values_mut().for_each(Adversary::lose_accounts);
        self.nodes.iter_mut().for_each(|node| node.doom = None);
        let length = self.faults.outage.map_or(0, |(_, length)| length);
        // A seat that is being replaced needs the others.
        if self.faults.deaths && !self.changes_seats() {
            self.deaths();
        }
        match self.faults.outage {
            None => {}
            Some((Outage::Kinds(kinds), _)) => self.lost_kinds = kinds,
            Some((Outage::Absence(withheld), _)) => {
                self.withheld = withheld;
                self.absence(length);
            }
            Some((Outage::Quorum, _)) => {
                let shard = self.lasting.pick(&self.honest_shards());
                let members = self.machines(|node| node.id.shard == shard);
                let spared = self.lasting.pick(&members);
                members
                    .into_iter()
                    .filter(|node| *node != spared)
                    .for_each(|node| self.stop(node, length));
                self.at(1_000, Event::Stray { shard, every: SLOW_US, seq: 0 });
                self.at(length + 10_000, Event::Stray { shard, every: BUSY_US, seq: 0 });
            }
        }
        if length > 0 {
            self.count("outage");
            self.note(|w| format!("an outage begins: {:?}", w.faults.outage));
        }
        self.at(length, Event::End);
    }

    /// A caller that sends each operation once, to every replica that is up. If one expires, all
    /// later ones wait in vain.
    pub(super) fn stray(
        &mut self,
        shard: ShardAddress,
        every: u64,
        seq: u64,
    ) -> Result<(), Broken> {
        let signed = callers::add(keys::public_key(5, every), built_in(shard), seq, "stray", 1);
        let signed = callers::expiring(signed, self.now + smt_types::operation::CALL_US);
        for node in self.machines(|node| node.id.shard == shard) {
            self.operate(node, Call::Stray, signed.clone())?;
        }
        self.at(every, Event::Stray { shard, every, seq: seq + 1 });
        Ok(())
    }
}
