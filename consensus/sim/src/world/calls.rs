//! Callers of shared objects, and what they hear.

use super::*;
use crate::trader;
use smt_consensus::{Done, Unordered};
use smt_ledger::objects::registry_of;
use smt_types::SignedOperation;
use smt_types::log::position_of;

/// Mean time between two calls of a trader or of the registry.
const TRADE_EVERY_US: u64 = 400_000;

impl World {
    /// A caller calls, or asks for a confirmation.
    pub(super) fn calls(&mut self, caller: usize) -> Result<(), Broken> {
        if self.callers[caller].is_retired || (self.calm && self.callers[caller].is_hasty) {
            return Ok(());
        }
        let floor = self.heard.get(&self.callers[caller].shard).copied().unwrap_or(0);
        let new = self.callers[caller].draw(
            &self.traders,
            &self.clubs,
            &self.shape,
            self.now,
            &mut self.calling,
        );
        let new = new.filter(|_| self.may_call(&self.callers[caller]));
        let sent = self.callers[caller].call(
            new.filter(|_| !self.calm),
            floor,
            &self.shape,
            &mut self.calling,
        );
        for (gateway, seq) in sent {
            let signed = self.callers[caller].called[seq].signed.clone();
            self.operate(self.index_of(gateway), Call::Operation(caller, seq), signed)?;
        }
        self.call_with_id(caller)?;
        if self.calling.chance(150) {
            let shard = self.callers[caller].shard;
            let replica = ReplicaIndex(self.calling.index(self.shape.replicas) as u8);
            self.confirm(self.index_of(NodeId { shard, replica }))?;
        }
        let every = if self.callers[caller].is_counting() {
            self.faults.call_every
        } else {
            TRADE_EVERY_US
        };
        let wait = self.calling.wait(self.client_pause(every));
        self.at(wait, Event::Call { caller });
        Ok(())
    }

    /// A client asks a replica for a confirmed read.
    pub(super) fn confirm(&mut self, node: usize) -> Result<(), Broken> {
        let floor = self.heard.get(&self.nodes[node].id.shard).copied().unwrap_or(0);
        self.tokens.push(Call::Confirmation(floor));
        self.step(node, Input::Confirm(self.tokens.len() as u64))
    }

    /// A publisher waits for its storage.
    fn may_call(&self, caller: &Caller) -> bool {
        let own = self.ledgers().filter(|ledger| ledger.shard() == caller.shard);
        caller.object != registry_of(caller.shard)
            || own.map(ShardLedger::live_objects).any(|live| live.capacity(&caller.address()) > 0)
    }

    pub(super) fn operate(
        &mut self,
        node: usize,
        call: Call,
        signed: SignedOperation,
    ) -> Result<(), Broken> {
        self.tokens.push(call);
        self.pass_on_unpaid(node, &signed);
        match self.nodes[node].machine.gate.operations(vec![signed]).remove(0) {
            Ok(operation) => self.step(node, Input::Operate(self.tokens.len() as u64, operation)),
            Err(error) => Err(("an honest message is accepted", format!("an operation: {error}"))),
        }
    }

    /// An answer has left a replica.
    pub(super) fn answered(
        &mut self,
        node: usize,
        token: u64,
        answer: &Result<Done, Unordered>,
    ) -> Result<(), Broken> {
        const NAME: &str = "17 answers are in real-time order";
        let host = &self.nodes[node];
        if self.watch.liars.contains(&host.id) {
            return Ok(());
        }
        let (id, ran) =
            (host.id, host.replica.as_ref().map_or(u64::MAX, |replica| replica.ledger().ran()));
        match self.tokens[token as usize - 1] {
            Call::Operation(caller, seq) => {
                if let Some((object, is_club)) = self.callers[caller].hear(seq, answer) {
                    self.add_object(caller, object, is_club);
                }
                if let Err(Unordered::Unpaid(unpaid)) = answer {
                    self.count(if unpaid.shortage.is_rate() {
                        "gas: a rate is used up"
                    } else {
                        "gas: nobody pays"
                    });
                }
                if *answer == Err(Unordered::NeverRan) {
                    self.count("expired operation");
                    self.watch
                        .ordered
                        .never_runs(id, self.callers[caller].called[seq].signed.operation.id())?;
                }
                if let Ok(done) = answer {
                    let called = &self.callers[caller].called[seq];
                    hold!(
                        NAME,
                        done.ordinal > called.floor || called.floor == 0,
                        "{id} answers {} to a call made after {}",
                        done.ordinal,
                        called.floor
                    );
                    let newest = self.heard.entry(id.shard).or_default();
                    *newest = done.ordinal.max(*newest);
                }
            }
            Call::Confirmation(floor) if answer.is_ok() => {
                hold!(
                    NAME,
                    ran >= position_of(floor).0,
                    "{id} confirms a read at {ran}, {floor} was answered before"
                );
            }
            Call::Confirmation(_) | Call::Stray => {}
        }
        Ok(())
    }

    /// A publisher has created an object, which gets its callers.
    fn add_object(&mut self, publisher: usize, object: Address, is_club: bool) {
        if is_club {
            self.clubs.push(object);
        } else {
            self.traders.push(object);
            self.clients.iter_mut().for_each(|client| client.traders.push(object));
        }
        for caller in self.callers[publisher].callers_of(object, is_club, self.faults.prices) {
            self.at(0, Event::Call { caller: self.callers.len() });
            self.callers.push(caller);
        }
    }

    /// An operation that nobody has answered, and replicas that count otherwise than the log.
    pub(super) fn open_calls(&self) -> Option<String> {
        for (number, caller) in
            self.callers.iter().enumerate().filter(|(_, caller)| caller.is_awaited())
        {
            if let Some(seq) = caller.called.iter().position(|called| !called.is_answered) {
                return Some(format!(
                    "operation {seq} of caller {number} of shard {} has no answer",
                    caller.shard
                ));
            }
        }
        None
    }

    /// The ledgers of the honest replicas that run.
    fn ledgers(&self) -> impl Iterator<Item = &ShardLedger> {
        let honest = self.nodes.iter().filter(|node| !self.watch.liars.contains(&node.id));
        honest.filter_map(|node| Some(node.replica.as_ref()?.ledger()))
    }

    /// The one among them that has run most of a shard's log.
    pub(super) fn newest_ledger(&self, shard: ShardAddress) -> Option<&ShardLedger> {
        self.ledgers().filter(|ledger| ledger.shard() == shard).max_by_key(|ledger| ledger.ran())
    }

    /// What objects still have to do, or to get.
    pub(super) fn open_tasks(&self) -> Option<String> {
        let task = self.ledgers().find_map(|ledger| ledger.tasks(u64::MAX, 1).pop());
        task.map(|task| format!("{task:?} is not done")).or_else(|| self.watch.model.objects.open())
    }

    /// At the end each trader knows its balance, each scheduled call has run once or waits for gas,
    /// and each message has been heard in its order or refused. Its sender has learnt which, unless
    /// the method for the reply has failed, and then the reply is still there with its money.
    pub(super) fn traders_agree(&self) -> Result<(), Broken> {
        const NAME: &str = watch::objects::NAME;
        let (mut answered, mut heard) = (0, 0);
        for object in &self.traders {
            let live = self.newest_ledger(object.shard(self.shape.level)).unwrap().live_objects();
            let mut counts = trader::counts(live, object).unwrap();
            let (balance, account) =
                (live.balance(object).0, self.watch.model.account(object).balance);
            let mut kept = 0;
            for (number, pending) in live.pending_messages(object) {
                let reply = pending.reply.filter(|_| pending.failed.is_some());
                let reply = reply.ok_or_else(|| {
                    (NAME, format!("message {number} of {object:?} has no reply"))
                })?;
                kept += reply.amount.0;
                if pending.then.is_some_and(|(method, _)| method == trader::TOLD) {
                    *if reply.outcome().unwrap().is_ok() {
                        &mut counts.answered
                    } else {
                        &mut counts.refused
                    } += 1;
                }
            }
            // The program counts no fees.
            let fees = self.watch.model.fees.get(object).map_or(0, |fees| *fees as u64);
            let is_whole = counts.held == balance + fees && i128::from(balance + kept) == account;
            hold!(
                "3 conservation",
                is_whole,
                "{object:?} can spend {balance} of {account}, replies keep {kept}, and it has \
                 {counts:?}"
            );
            let has_rung = if live.waits_for_gas(object) {
                counts.rung < counts.planned
            } else {
                counts.rung == counts.planned
            };
            // It takes a gap in the numbers of messages for a fault.
            let early = if self.set_back.is_some_and(|shard| shard.contains(object)) {
                counts.rung
            } else {
                0
            };
            let is_right = counts.faults
                <= self.watch.model.objects.missed(object, trader::HEAR) + early
                && has_rung;
            hold!(
                NAME,
                is_right && counts.told == counts.answered + counts.refused,
                "{object:?}: {counts:?}"
            );
            (answered, heard) = (answered + counts.answered, heard + counts.heard);
        }
        hold!(NAME, answered == heard, "{heard} messages were heard, and {answered} answered");
        Ok(())
    }

    /// All replicas that have run as much have counted as far.
    pub(super) fn counts_agree(&self) -> Result<(), Broken> {
        for node in self
            .nodes
            .iter()
            .filter(|node| !self.watch.liars.contains(&node.id) && !self.has_lost_entries)
        {
            let Some(replica) = &node.replica else { continue };
            let newest =
                self.heard.get(&node.id.shard).map_or(0, |ordinal| position_of(*ordinal).0);
            let mut arguments = Vec::new();
            ciborium::into_writer(&(crate::callers::COUNT,), &mut arguments).unwrap();
            // After a split, the callers still count in the table of the old shard.
            let counter = self
                .callers
                .iter()
                .find(|caller| caller.is_counting() && caller.shard == node.id.shard);
            let object = counter
                .map_or(smt_ledger::objects::built_in(node.id.shard), |caller| caller.object);
            let live = replica.ledger().live_objects();
            let Some(answer) = live
                .query(&object, 4, &arguments, 0, None)
                .and_then(|queried| queried.outcome.ok())
            else {
                return Err(("15 one log", format!("{} has no built-in object", node.id)));
            };
            let count: Option<String> = ciborium::from_reader(answer.as_slice()).unwrap();
            let count: usize = count.map_or(0, |text| text.parse().unwrap());
            let counting =
                self.callers.iter().filter(|caller| caller.object == object && !caller.is_hasty);
            let want: usize = counting.map(|caller| caller.called.len()).sum();
            hold!(
                "15 one log",
                live.ran() < newest || count == want,
                "{} has counted to {count}, {want} operations have run",
                node.id
            );
        }
        Ok(())
    }
}
