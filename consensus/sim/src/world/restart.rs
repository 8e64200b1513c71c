//! A restart: all machines stop at a random moment, and a new genesis continues the network from
//! their stores.
//!
//! Clients keep their signed payments, and programs their counts. So the checks at the end of a run
//! cover both networks.

use super::restart_plan::Plan;
use super::{Event, Node, World, cursors, lasting, pace, seats};
use crate::hold;
use crate::keys::StandInChecker;
use crate::random::Random;
use crate::shape::Shape;
use crate::watch::Broken;
use crate::watch::restart::{NAME, explains};
use smt_ledger::ShardLedger;
use smt_ledger::history::Body;
use smt_ledger::objects::registry_of;
use smt_restart::{
    Choices, Export, Inputs, LastCut, POSITION_GAP, RECENT_CREDIT_BYTES, RestartError,
};
use smt_types::log::position_of;
use smt_types::message::NodeId;
use smt_types::{Digest, LogPoint, ReplicaIndex};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The highest age of a backup, microseconds.
const BACKUP_AGE_US: u64 = 4_000_000;

/// An export, with the name of its machine.
type Exported = (String, Export);

impl World {
    pub(super) fn plan_restart(&mut self) {
        if let Some(plan) = &mut self.restart {
            self.watch.gas.keeps_old_books = true;
            let delay = plan.random.below(self.end - self.now);
            self.at(delay, Event::NewGenesis);
        }
    }

    pub(super) fn restart_network(&mut self) -> Result<(), Broken> {
        let mut plan = self.restart.take().unwrap();
        if plan.loses_stores
            && plan.backup.is_none()
            && self.now + BACKUP_AGE_US < self.end
            && plan.random.chance(600)
        {
            let node = plan.random.pick(&self.machines(|node| !node.is_gone));
            let mut store = self.nodes[node].store.clone();
            store.crash(&mut plan.random);
            self.at(plan.random.below(BACKUP_AGE_US), Event::NewGenesis);
            self.restart = Some(Plan { backup: Some((node, store)), ..plan });
            return Ok(());
        }
        self.note(|_| "the network is restarted".into());
        let exports = self.stop_and_export(&mut plan)?;
        let cut = self.last_cut(&exports)?;
        let (old_level, report) = (self.shape.level, &cut.report);
        let replicas = if self.faults.liars == 0 && self.faults.small.is_none() {
            plan.random.pick(&[3, 4])
        } else {
            self.shape.replicas
        };
        let shape = self.shape.successor(&cut, old_level + u8::from(plan.grows), replicas);
        let shape = Arc::new(shape.map_err(|error| (NAME, error.to_string()))?);
        hold!(
            NAME,
            shape.network.supply == self.shape.network.supply,
            "the supply becomes {:?}",
            shape.network.supply
        );
        self.watch.keeps_finals(&cut)?;
        if report.shards.iter().all(|end| end.doubt.is_none()) {
            self.keeps_answers(&shape)?;
        }

        let is_newest = |(shard, end): (_, &smt_restart::report::ShardEnd)| {
            self.watch.model.epoch(shard).0 == end.epoch
        };
        let is_exact = !plan.loses_stores
            && self.shape.shards.iter().copied().zip(&report.shards).all(is_newest);
        explains(&cut, &shape, is_exact)?;
        let bases = self.bases(&exports, &cut);
        if !is_exact {
            self.watch.close_books(&cut, bases.clone())?;
        }
        let expected = if is_exact {
            hold!(
                NAME,
                report.discrepancies.is_empty(),
                "all stores are there, and yet: {:?}",
                report.discrepancies
            );
            Some(self.watch.last_cut(&cut, bases)?)
        } else if self.callers.is_empty()
            && report.discrepancies.iter().all(|it| it.text.contains(" has received "))
        {
            self.watch.replayed(&cut)?
        } else {
            None
        };
        let mut watch = self.watch.successor(shape.clone(), &cut, is_exact)?;
        if !is_exact || self.watch.leapt.is_some() {
            watch.ids.forget_calls();
            self.callers.iter_mut().for_each(|caller| caller.ids.clear());
        }
        let has_surplus = !report.discrepancies.is_empty();
        if let Some(expected) = expected {
            watch.starts_with(&expected, old_level, is_exact, has_surplus)?;
        }
        let undoes_cut = report.shards.iter().any(|end| {
            exports.iter().all(|(_, export)| export.header().digest().to_hex() != end.header)
        });

        self.count(if is_exact { "restart" } else { "restart without some stores" });
        let kinds = [
            ("restart that splits shards", plan.grows),
            ("restart that makes payments", cut.bodies().any(|body| !body.payments.is_empty())),
            ("restart that runs operations", cut.bodies().flat_map(Body::outcomes).count() > 0),
            ("restart with waiting messages", !cut.waiting.is_empty()),
            ("restart with discrepancies", has_surplus),
            ("restart that undoes a cut", undoes_cut),
        ];
        kinds.into_iter().filter(|(_, is_so)| *is_so).for_each(|(kind, _)| self.count(kind));
        self.set_back = self.watch.leapt;
        self.move_clients(&shape, is_exact);
        self.certified_min = self.certified_min.saturating_sub(self.watch.certified.len() as u64);
        self.counts.certified += self.watch.certified.len() as u64;
        (self.watch, self.shape) = (watch, shape);
        self.start_anew(&mut plan.random);
        Ok(())
    }

    /// Crashes all machines, and exports the stores that are left.
    fn stop_and_export(&mut self, plan: &mut Plan) -> Result<Vec<Exported>, Broken> {
        (0..self.nodes.len()).for_each(|node| self.stop(node, 0));
        let mut kept = self.machines(|node| !node.is_gone);
        if let Some((survivor, store)) = plan.backup.take() {
            let node = &mut self.nodes[survivor];
            (node.store, node.overtaken) = (store, Vec::new());
            kept.retain(|other| self.nodes[*other].id.shard != self.nodes[survivor].id.shard);
            kept.push(survivor);
        } else if plan.loses_stores {
            let shard = plan.random.pick(&self.shape.shards);
            let mut lost = self.machines(|node| !node.is_gone && node.id.shard == shard);
            plan.random.shuffle(&mut lost);
            lost.truncate(plan.random.pick(&[1, lost.len() - 1, lost.len() - 1]));
            kept.retain(|node| !lost.contains(node));
        }
        let mut exports = Vec::new();
        for number in kept {
            let node = &mut self.nodes[number];
            // A crash before the sync may keep a record nonetheless.
            for fact in
                std::mem::take(&mut node.overtaken).iter().filter(|fact| fact.is_in(&node.store))
            {
                self.watch.fact(node.id, fact, &node.store)?;
            }
            let export =
                Export::read(&node.store, &self.shape.network, node.me, RECENT_CREDIT_BYTES);
            let export = export.map_err(|error| (NAME, format!("{}: {error}", node.id)))?;
            exports.push((node.id.to_string(), export));
        }
        Ok(exports)
    }

    /// The state from which the last cut continues each shard, and the end of its log.
    fn bases(&self, exports: &[Exported], cut: &LastCut) -> Vec<(ShardLedger, LogPoint)> {
        let newest = exports.iter().map(|(_, export)| export);
        let earlier = Vec::from_iter(newest.clone().filter_map(Export::fallen_back));
        let base = |header: &String| {
            let mut states = newest.clone().chain(&earlier);
            let state = states.find(|it| it.header().digest().to_hex() == *header).unwrap();
            let (shard, log) = (state.header().shard, state.state.opening.parts.log);
            let (genesis, contents) = (&self.shape.genesis, state.state.contents.clone());
            (ShardLedger::from_contents(genesis, shard, contents, log.position).unwrap(), log)
        };
        cut.report.shards.iter().map(|end| base(&end.header)).collect()
    }

    /// Executes the last cut as operators would: they accept the newest proven header of each
    /// shard, and let the first owners bear any loss.
    fn last_cut(&self, exports: &[Exported]) -> Result<LastCut, Broken> {
        let (genesis, network) = (&self.shape.genesis, &*self.shape.network);
        let inputs = Inputs {
            genesis,
            genesis_hash: Digest::ZERO,
            network,
            exports,
            receipts: &[],
            checker: &StandInChecker,
        };
        // A copy takes the newest proven states without asking, and leaves all losses unsettled.
        let unsettled = LastCut::execute(inputs, &Choices { is_copy: true, ..Choices::default() })
            .map_err(|error| (NAME, error.to_string()))?;
        let headers =
            unsettled.report.shards.iter().filter_map(|end| Digest::from_hex(&end.header));
        let mut choices = Choices { headers: headers.collect(), ..Choices::default() };
        if let Err(RestartError::Unsettled { mut missing, .. }) = LastCut::execute(inputs, &choices)
        {
            let shape = self
                .shape
                .successor(&unsettled, self.shape.level, self.shape.replicas)
                .map_err(|error| (NAME, error.to_string()))?;
            let adjustments = choices.adjustments.insert(BTreeMap::new());
            for (address, account) in shape
                .starts
                .iter()
                .flat_map(|start| &start.accounts)
                .filter(|(address, _)| !address.is_object())
            {
                let share = missing.max(-i128::from(account.balance.0));
                adjustments.insert(*address, share as i64);
                missing -= share;
            }
        }
        LastCut::execute(inputs, &choices).map_err(|error| (NAME, error.to_string()))
    }

    /// The log of each shard goes on beyond every operation that was answered.
    fn keeps_answers(&self, next: &Shape) -> Result<(), Broken> {
        for (shard, ordinal) in &self.heard {
            let reached =
                next.genesis.start_of(shard.shards(next.level).next().unwrap()).unwrap().position
                    - POSITION_GAP;
            hold!(
                NAME,
                position_of(*ordinal).0 <= reached,
                "operation {ordinal} of {shard} was answered, and the log ends at {reached}"
            );
        }
        Ok(())
    }

    /// Clients and callers follow their accounts and objects into the new shards.
    fn move_clients(&mut self, next: &Shape, is_exact: bool) {
        let is_split = next.level > self.shape.level;
        self.has_lost_entries = !is_exact;
        for caller in &mut self.callers {
            let is_stranded =
                is_split && (self.faults.prices || caller.object == registry_of(caller.shard));
            caller.is_retired = is_stranded || (!is_exact && !caller.is_counting());
            caller.move_to(next.level, |signed| {
                self.watch.ordered.ordinal_of(&signed.operation.id()).is_some()
            });
        }
        if !is_exact {
            self.traders.clear();
            self.clubs.clear();
        }
        self.clients.retain(|client| !(client.is_patron && is_split));
        for client in &mut self.clients {
            client.owner.shard = client.owner.address.shard(next.level);
            client.traders.clone_from(&self.traders);
        }
    }

    /// Starts new machines, with the faults of the run for at least five more seconds.
    fn start_anew(&mut self, random: &mut Random) {
        let shape = self.shape.clone();
        (self.faults.level, self.faults.replicas) = (shape.level, shape.replicas);
        let seats = shape.shards.iter().flat_map(|shard| {
            (0..shape.replicas)
                .map(|index| NodeId { shard: *shard, replica: ReplicaIndex(index as u8) })
        });
        self.nodes = seats
            .zip(0..)
            .map(|(id, keys)| Node::new(&shape, id, keys, random.between(0, 2 * self.faults.skew)))
            .collect();
        self.links = lasting::links(self.nodes.len(), self.faults.link_max, &mut self.lasting);
        (self.pace, self.operators) =
            (pace::Pace::new(&shape), seats::Operators::draw(random.below(1 << 32), Some(false)));
        self.queue.clear();
        self.adversaries.clear();
        self.blocked.clear();
        self.slow_until.clear();
        self.heard.clear();
        self.cursors = cursors::Cursors::default();
        self.now += random.pick(&[10_000_000, 100_000_000]);
        self.end = self.end.max(self.now + 5_000_000);
        if self.faults.liars > 0 {
            self.honest_shards().into_iter().for_each(|shard| self.corrupt(shard));
        }
        self.prepare();
    }
}
