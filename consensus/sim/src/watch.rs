//! The invariants, each in a module of its own. `docs/internals/protocol.md` has their numbers.
//!
//! | module | checks |
//! | --- | --- |
//! | [`records`] | 5: nothing signed leaves before its record is durable; one slot, one byte string, across crashes |
//! | [`model`] | 1 uniqueness, 3 conservation, 6 exactly-once credit, 14 unions of reports: a second, plain ledger that follows the agreed cuts |
//! | [`cuts`] | agreement, 2 confluence (equal cut, equal S), 12 clock laws, 3 and 4 on global cuts |
//! | [`finals`] | 13: a final payment is in its epoch's cut |
//! | [`unlock`] | contested slots: the rule of the cut, the freeze, nothing final is void |
//! | [`order`] | 15 one log, 16 suspicions hold until their cut, 25 an operation runs at most once; 17 is checked where callers hear ([`crate::world`]) |
//! | [`objects`] | 18: payments and messages reach programs once and in order |
//! | [`seats`] | 19 to 21: what a closing cut holds, who signs before and after it, and that a global cut shows it |
//! | [`rogue`] | 30: whatever another shard signs, a shard holds no more than all money |
//! | [`routes`] | 35: credits keep to their routes and their order, and leave nothing behind where they pass through |
//! | [`restart`] | 36: a new genesis keeps all money and all that was final, and repeats nothing |
//! | [`budget`] | 26: objects use no more fuel and bytes than their shard's budgets allow |
//! | [`gas`] | 31 to 34: money backs all gas, work is paid for by its payer alone, and a sponsor loses at most its rates |
//! | [`ids`] | 42 to 45: a request id pays or runs once, and replicas refuse only the ids that they have to |
//! | [`states`] | 2 (equal applied set, equal live balances), 7 trie root independent of order, 27 storage is paid for |
//!
//! 22 to 24, 28, 29 and 37 to 41 need the true time or the limits of a run, and are checked in
//! [`crate::world`].
//!
//! For honest replicas any evidence, fork, divergence or loss of the right to vote is a failure
//! too.

pub mod budget;
mod check;
pub mod cuts;
pub mod finals;
pub mod gas;
pub mod ids;
pub mod model;
pub mod objects;
pub mod order;
mod plain_routes;
pub mod records;
pub mod restart;
pub mod rogue;
pub mod routes;
pub mod seats;
pub mod states;
pub mod unlock;

pub(crate) use check::guarded;
pub use check::{Broken, Check};
pub use plain_routes::PlainRoutes;

use crate::hold;
use crate::shape::Shape;
use crate::store::Store;
use smt_consensus::ports::{Column, Reader as _, Write};
use smt_consensus::stored::Key as _;
use smt_consensus::stored::{self, StoredHeader};
use smt_consensus::{Effect, Effects, Event, Stage};
use smt_types::batch::Batch;
use smt_types::credit::Credit;
use smt_types::cut::Decision;
use smt_types::message::{Message, NodeId};
use smt_types::{
    Bitmap, Canonical, Digest, PaymentId, ReplicaIndex, ShardAddress, SignedPayment, Slot,
};
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

/// What a step has decided. Checked when its writes are durable.
#[derive(Clone, Debug)]
pub enum Fact {
    /// A cut was executed.
    Cut(Box<Decision>),
    /// Its header.
    Header(Box<StoredHeader>),
    /// An operation has run: key and value of its outcome, or of its outputs.
    Ran(Vec<u8>, Vec<u8>),
    /// The outputs of an operation, which follow its outcome.
    Outputs(Vec<u8>, Vec<u8>),
}

impl Fact {
    /// Whether a store holds its record.
    #[must_use]
    pub fn is_in(&self, store: &Store) -> bool {
        let (column, key, bytes) = match self {
            Fact::Cut(decision) => {
                (Column::Cut, decision.value.epoch.to_key(), decision.to_bytes())
            }
            Fact::Header(stored) => {
                (Column::OwnHeader, stored.header.epoch.to_key(), stored.to_bytes())
            }
            Fact::Ran(id, record) => (Column::Outcome, id.clone(), record.clone()),
            Fact::Outputs(id, record) => (Column::Outputs, id.clone(), record.clone()),
        };
        store.get(column, &key) == Some(bytes)
    }
}

/// Facts in a step's writes.
#[must_use]
pub fn facts(writes: &[Write]) -> Vec<Fact> {
    let mut found = Vec::new();
    for write in writes {
        let Some(value) = &write.value else { continue };
        match write.column {
            Column::Cut => {
                let decision = Decision::from_bytes(value, usize::MAX).ok();
                found.extend(decision.map(|decision| Fact::Cut(Box::new(decision))));
            }
            Column::OwnHeader => {
                found.extend(
                    StoredHeader::from_bytes(value, usize::MAX)
                        .ok()
                        .map(|h| Fact::Header(Box::new(h))),
                );
            }
            Column::Outcome => found.push(Fact::Ran(write.key.clone(), value.clone())),
            Column::Outputs => found.push(Fact::Outputs(write.key.clone(), value.clone())),
            _ => {}
        }
    }
    found
}

/// A batch as the watch knows it: slots and ids, in order.
pub type KnownBatch = Rc<Vec<(Slot, PaymentId)>>;

/// Everything that is watched.
#[derive(Clone, Debug)]
pub struct Watch {
    pub(crate) shape: Arc<Shape>,
    /// All payments ever signed.
    pub(crate) payments: BTreeMap<PaymentId, SignedPayment>,
    /// All batches that have left their gateway.
    pub(crate) batches: BTreeMap<Digest, KnownBatch>,
    /// Their stamps.
    pub(crate) stamps: BTreeMap<Digest, (smt_types::Lamport, smt_types::DenseTime)>,
    /// Votes that are durable, by batch.
    votes: BTreeMap<Digest, BTreeMap<ReplicaIndex, Bitmap>>,
    /// Payments certified anywhere, by slot. A closing cut takes out those that are in no cut.
    pub certified: BTreeMap<Slot, PaymentId>,
    /// Payments final by anyone's count.
    pub finals: BTreeSet<PaymentId>,
    /// Applied records that gateways have passed on to a replica that they did not ask.
    pub passed_on: u64,
    pub(crate) records: records::Records,
    /// The plain ledger that follows the agreed cuts.
    pub model: model::Model,
    pub(crate) cuts: cuts::Cuts,
    pub(crate) applied: finals::Finals,
    pub(crate) listings: unlock::Listings,
    /// What the ordered logs have done.
    pub ordered: order::Ordered,
    /// What objects have used.
    pub budgets: budget::Budgets,
    /// Who has paid for it.
    pub gas: gas::Metering,
    /// What has become of request ids.
    pub ids: ids::Ids,
    /// What committees have done.
    pub seats: seats::Seats,
    /// Byzantine replicas: nothing is expected of them, and there may be evidence against them.
    pub liars: BTreeSet<NodeId>,
    /// The shard whose keys sign any header.
    pub rogue: Option<ShardAddress>,
    /// The credits that it has signed, by their ids.
    forged: BTreeMap<PaymentId, Credit>,
    /// The shard whose clocks have all been ahead.
    pub leapt: Option<ShardAddress>,
    /// Whether the time of a shard may be more than 5 s ahead of a replica's clock in another.
    pub clocks_stray: bool,
}

impl Watch {
    /// Nothing seen yet.
    #[must_use]
    pub fn new(shape: Arc<Shape>) -> Watch {
        Watch {
            payments: BTreeMap::new(),
            batches: BTreeMap::new(),
            stamps: BTreeMap::new(),
            votes: BTreeMap::new(),
            certified: BTreeMap::new(),
            finals: BTreeSet::new(),
            passed_on: 0,
            records: records::Records::default(),
            model: model::Model::new(&shape),
            cuts: cuts::Cuts::new(&shape),
            applied: finals::Finals::default(),
            listings: unlock::Listings::default(),
            ordered: order::Ordered::default(),
            budgets: budget::Budgets::new(&shape),
            gas: gas::Metering::new(&shape),
            ids: ids::Ids::default(),
            seats: seats::Seats::default(),
            liars: BTreeSet::new(),
            rogue: None,
            forged: BTreeMap::new(),
            leapt: None,
            clocks_stray: false,
            shape,
        }
    }

    /// An owner has signed a payment.
    pub fn signed(&mut self, payment: &SignedPayment) {
        self.payments.insert(payment.payment.id(), payment.clone());
        self.ids.signed(payment.payment.request);
    }

    /// Learns a batch; true if it is new.
    fn learn(&mut self, batch: &Batch) -> bool {
        let digest = batch.header.digest();
        let Entry::Vacant(entry) = self.batches.entry(digest) else { return false };
        let items = batch.payments.iter().map(|p| (p.payment.slot(), p.payment.id())).collect();
        entry.insert(Rc::new(items));
        self.seats.batches.insert(digest, batch.header.committee);
        self.stamps.insert(digest, (batch.header.lamport, batch.header.dense));
        true
    }

    /// A liar sends something: notes what of it counts for honest replicas.
    ///
    /// # Errors
    /// A payment that it makes final and that is not in its cut.
    pub fn hears(&mut self, liar: NodeId, message: &Message) -> Check {
        match message {
            Message::Batch(batch, _) if batch.is_consistent() => {
                self.learn(batch);
                Ok(())
            }
            Message::Applied(applied) if applied.replica == liar.replica => {
                self.lie_applied(liar, applied)
            }
            _ => Ok(()),
        }
    }

    /// A message leaves `from`.
    pub fn leaves(&mut self, from: NodeId, message: &Message, store: &Store) -> Check {
        if self.liars.contains(&from) {
            return Ok(());
        }
        if let Message::Batch(batch, _) = message
            && self.learn(batch)
            // A stamp from a clock that was far ahead is not merged after the correction.
            && self.leapt != Some(from.shard)
        {
            self.cuts.batch(from.shard, &batch.header)?;
        }
        if !self.seats.is_inherited(from, message) {
            self.records.leaves(from, message, store)?;
        }
        self.names(from, message, store)?;
        match message {
            Message::Vote(vote, _) | Message::Batch(_, Some(vote))
                if vote.replica == from.replica =>
            {
                self.votes.entry(vote.header).or_default().insert(vote.replica, vote.bits.clone());
                Ok(())
            }
            Message::Certificate(certificate) => {
                if let Some(own) =
                    certificate.votes.iter().find(|part| part.replica == from.replica)
                {
                    self.votes
                        .entry(certificate.header)
                        .or_default()
                        .insert(own.replica, own.bits.clone());
                }
                Ok(())
            }
            Message::Applied(applied) if applied.replica == from.replica => {
                self.applied_leaves(from, applied, store)
            }
            Message::Applied(applied) => {
                self.passed_on += u64::from(!self.seats.is_closed(&applied.header));
                Ok(())
            }
            Message::Report(report) if report.replica == from.replica => {
                // It speaks for certificates, and its replica's votes are behind them.
                report.bits.iter().for_each(|entry| self.own_vote(from, &entry.header, store));
                self.lists(from, report);
                self.report_leaves(from, report)
            }
            Message::Proposal(proposal) if proposal.replica == from.replica => {
                self.appoints(from, proposal)?;
                self.proposes(from, proposal)?;
                self.unlocks(from, proposal)
            }
            _ => Ok(()),
        }
    }

    /// A replica's own vote on a batch counts once it is written, even if it has not left.
    fn own_vote(&mut self, node: NodeId, batch: &Digest, store: &Store) {
        if let Some((_, Some(own))) = stored::BATCHES.get(store, *batch) {
            self.votes.entry(*batch).or_default().insert(node.replica, own.bits);
        }
    }

    /// A step whose writes have been seen ([`Watch::writes`]) and are durable, and whose messages
    /// leave at once.
    ///
    /// # Errors
    /// The first invariant it breaks.
    pub fn step(&mut self, node: NodeId, effects: &Effects, store: &Store) -> Check {
        facts(&effects.writes).iter().try_for_each(|fact| self.fact(node, fact, store))?;
        effects.out.iter().try_for_each(|effect| match effect {
            Effect::Send(to, message) => {
                self.sends(node, *to, message).and_then(|()| self.leaves(node, message, store))
            }
            Effect::Broadcast(message) => self.leaves(node, message, store),
            Effect::Event(event) => self.event(node, event, store),
            Effect::Publish(_) | Effect::Reply(..) | Effect::Done(..) => Ok(()),
        })
    }

    /// A step's facts have become durable.
    pub fn fact(&mut self, node: NodeId, fact: &Fact, store: &Store) -> Check {
        match fact {
            _ if self.liars.contains(&node) => Ok(()),
            Fact::Cut(decision) => self.cut(node, decision, store),
            Fact::Header(stored) => self.header(node, stored),
            Fact::Ran(id, record) => self.outcome(node, id, record),
            Fact::Outputs(id, record) => self.outputs(node, id, record),
        }
    }

    /// A replica reports an event.
    pub fn event(&mut self, node: NodeId, event: &Event, store: &Store) -> Check {
        match event {
            _ if self.liars.contains(&node) => Ok(()),
            Event::Evidence(_, replica)
                if self.liars.contains(&NodeId { replica: *replica, ..node }) =>
            {
                Ok(())
            }
            Event::Stages { stage, batch, epoch, payments } => {
                payments.iter().try_for_each(|(id, index)| match stage {
                    Stage::Certified => self.certified(node, *id, batch, *index, store),
                    Stage::Final => {
                        self.finals.insert(*id);
                        if let Some(committee) = self.seats.batches.get(batch).copied() {
                            self.final_under(&committee, *id)?;
                        }
                        self.final_event(node, *id, *epoch)
                    }
                    Stage::Snapshotted => {
                        let known = self.model.joined.get(id);
                        hold!(
                            "13 stages",
                            known == Some(epoch),
                            "{node} says {id} is in cut {epoch}, the cuts say {known:?}"
                        );
                        Ok(())
                    }
                    Stage::Void => {
                        let slot = self.payments.get(id).map(|p| p.payment.slot());
                        let void = slot.and_then(|slot| self.model.voids.get(&slot));
                        hold!(
                            "unlock",
                            void == Some(epoch),
                            "{node} says {id} is void by cut {epoch}, the cuts say {void:?}"
                        );
                        Ok(())
                    }
                    Stage::Received => Ok(()),
                })
            }
            Event::Incoming(credits) | Event::Credited(_, credits)
                if let Some((id, ..)) =
                    credits.iter().find(|(_, payee, _)| !node.shard.contains(payee)) =>
            {
                Err((plain_routes::NAME, format!("{node} reports {id}, which it only passes on")))
            }
            Event::Credited(epoch, credits) => {
                credits.iter().try_for_each(|(id, payee, amount)| {
                    let known = self.model.credited.get(id).copied();
                    let paid = self.payments.get(id).map(|p| (p.payment.payee, p.payment.amount));
                    let sent = self.model.objects.sent.get(id);
                    let paid = paid.or(sent.map(|credit| (credit.payee, credit.amount)));
                    hold!(
                        "6 exactly-once credit",
                        known == Some((node.shard, *epoch)),
                        "{node} credits {id} at {epoch}, the cuts say {known:?}"
                    );
                    hold!(
                        "6 exactly-once credit",
                        paid == Some((*payee, *amount)),
                        "{node} credits {id} otherwise than it was signed"
                    );
                    Ok(())
                })
            }
            Event::Evidence(evidence, replica) => Err(accused(node, evidence.kind(), *replica)),
            Event::NotVoting(reason)
                if self.seats.renewed.contains(&node) && reason.contains("was replaced") =>
            {
                Ok(())
            }
            Event::NotVoting(reason) => Err(("honest replicas go on", format!("{node}: {reason}"))),
            Event::Forked(reason) => {
                Err(("1 uniqueness", format!("{node} stops its cuts: {reason}")))
            }
            Event::OtherForked(shard, _) if self.rogue == Some(*shard) => Ok(()),
            Event::OtherForked(shard, epoch) => {
                Err(("1 uniqueness", format!("{node} has two headers of {shard}, {epoch}")))
            }
            _ => Ok(()),
        }
    }

    /// A replica says that a payment is certified: q replicas have voted for it, each durably, and
    /// no other payment of its slot is certified (invariant 1).
    fn certified(
        &mut self,
        node: NodeId,
        id: PaymentId,
        batch: &Digest,
        index: u16,
        store: &Store,
    ) -> Check {
        let slot = self.payments.get(&id).map(|p| p.payment.slot());
        let Some(slot) = slot else {
            return Err(("validity", format!("{id} is certified and nobody signed it")));
        };
        if self.certified.get(&slot) == Some(&id) {
            return Ok(());
        }
        let quorum = self.shape.network.committee(node.shard).map_or(usize::MAX, |c| c.quorum());
        self.own_vote(node, batch, store);
        let votes = self.votes.entry(*batch).or_default();
        // A liar may have voted for anything.
        let honest =
            |replica: &ReplicaIndex| !self.liars.contains(&NodeId { replica: *replica, ..node });
        let liars = self.liars.iter().filter(|liar| liar.shard == node.shard).count();
        let count = liars
            + votes.iter().filter(|(replica, bits)| honest(replica) && bits.get(index)).count();
        hold!(
            "certificate on quorum",
            count >= quorum,
            "{node} holds {id} for certified, {count} replicas voted for it"
        );
        if self.seats.is_closed(batch) && !self.model.joined.contains_key(&id) {
            // The certificate is void, and this replica has not heard so yet.
            return Ok(());
        }
        let first = *self.certified.entry(slot).or_insert(id);
        hold!(
            "1 uniqueness",
            first == id,
            "{first} and {id} are certified at seq {} of {:?}",
            slot.seq,
            slot.payer
        );
        Ok(())
    }
}

fn accused(node: NodeId, kind: &str, replica: ReplicaIndex) -> Broken {
    (
        "no evidence against an honest replica",
        format!("{node} holds {kind} against replica {replica}"),
    )
}
