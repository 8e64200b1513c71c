//! What the driver may ask of a replica's state. Nothing here changes it.

use crate::certify::Position;
use crate::context::Voting;
use crate::effect::Stage;
use crate::peer_clocks::ClockStatus;
use crate::ports::{Ledger, Reader};
use crate::replica::Replica;
use crate::timeouts::RoundTrip;
use smt_types::credit::Credit;
use smt_types::message::NodeId;
use smt_types::{
    Address, Committee, Digest, Epoch, Lamport, LogHead, PaymentId, Reconfiguration, ReplicaIndex,
    Rules, ShardAddress, SignedPayment, Slot, Succession,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A payment, with header digest and index of its batch. Queued ones have none.
pub type Found = (SignedPayment, Option<(Digest, u16)>);

impl<L: Ledger> Replica<L> {
    /// Which replica this is: a follower while the committee does not have its key.
    #[must_use]
    pub fn me(&self) -> NodeId {
        self.id.node
    }

    /// The committee that this replica works in, or follows.
    #[must_use]
    pub fn committee(&self) -> &Arc<Committee> {
        &self.id.committee
    }

    /// The shard's committees up to that one.
    #[must_use]
    pub fn succession(&self) -> &Succession {
        &self.id.succession
    }

    /// The rules after the newest cut.
    #[must_use]
    pub fn rules(&self) -> Rules {
        self.parts.epoch.header.rules
    }

    /// What a cut has announced and does not hold yet.
    #[must_use]
    pub fn announced(&self) -> Option<&Reconfiguration> {
        self.parts.epoch.announced.as_ref()
    }

    /// Epoch and approvals of each seat's newest report in this committee, since this replica
    /// started.
    #[must_use]
    pub fn reported(&self) -> &BTreeMap<ReplicaIndex, (Epoch, Vec<Reconfiguration>)> {
        &self.parts.epoch.reported
    }

    /// When each seat last sent a signed report, in microseconds since 1970. It covers this
    /// committee, since this replica started.
    #[must_use]
    pub fn signed_at(&self) -> &BTreeMap<ReplicaIndex, u64> {
        &self.parts.epoch.reported_at
    }

    /// Whether this replica may sign, and why not.
    #[must_use]
    pub fn voting(&self) -> &Voting {
        &self.right.voting
    }

    /// How this replica's wall clock compares with those of its committee.
    #[must_use]
    pub fn clock(&self) -> ClockStatus {
        self.right.clock.status()
    }

    /// The committee's round trip, which this replica's timeouts follow.
    #[must_use]
    pub fn round_trip(&self) -> RoundTrip {
        self.round_trips.of_committee()
    }

    /// The ledger, for queries.
    #[must_use]
    pub fn ledger(&self) -> &L {
        &self.ledger
    }

    /// The ledger, for what changes no balance: keeping a cut readable.
    pub fn ledger_mut(&mut self) -> &mut L {
        &mut self.ledger
    }

    /// The newest decided epoch.
    #[must_use]
    pub fn decided(&self) -> Epoch {
        self.parts.epoch.decided
    }

    /// Epochs that this replica has not decided and of which it has seen a header with its quorum.
    #[must_use]
    pub fn behind(&self) -> u64 {
        self.parts.epoch.shown.0.saturating_sub(self.parts.epoch.decided.0)
    }

    /// Wall time of the newest decided cut, microseconds since 1970; that of the genesis header
    /// before the first.
    #[must_use]
    pub fn cut_time_us(&self) -> u64 {
        self.clocks.cut_us()
    }

    /// Time from one cut to the next, microseconds.
    #[must_use]
    pub fn epoch_us(&self) -> u64 {
        self.id.params.epoch_us
    }

    /// How many of our credits `peer` has consumed, as far as its newest header here says.
    #[must_use]
    pub fn consumed_by(&self, peer: ShardAddress) -> u64 {
        self.parts.links.remote_headers.consumed_by(peer)
    }

    /// Each shard with which there is a channel, and the number of our credits that it is not known
    /// to have consumed.
    pub fn unacknowledged(&self) -> impl Iterator<Item = (ShardAddress, u64)> {
        let channels = self.ledger.channels().0.into_inner().into_iter();
        channels
            .map(|link| (link.peer, link.sent.count.saturating_sub(self.consumed_by(link.peer))))
    }

    /// Payments in the gateway's queue.
    #[must_use]
    pub fn queued(&self) -> usize {
        self.parts.certify.pool.len()
    }

    /// Operations that wait for an entry of the log.
    #[must_use]
    pub fn pooled(&self) -> usize {
        self.parts.order.pooled()
    }

    /// The rates of the shard's buckets after the newest cut.
    #[must_use]
    pub fn budgets(&self) -> smt_types::Budgets {
        self.ledger().budgets()
    }

    /// Payments that the gateway's queue has room for.
    #[must_use]
    pub fn room(&self) -> usize {
        self.parts.certify.pool.room(self.id.params.hold_max)
    }

    /// Live batches and the payments in them.
    #[must_use]
    pub fn live(&self) -> (usize, usize) {
        let loads = self.parts.certify.load.values();
        loads.fold((0, 0), |(batches, payments), load| {
            (load.batches.saturating_add(batches), load.payments.saturating_add(payments))
        })
    }

    /// Slots for which two payments are known.
    #[must_use]
    pub fn contested(&self) -> usize {
        self.parts.certify.contested.len()
    }

    /// Replicas of the shard against which there is evidence, each counted once for each kind of
    /// it.
    #[must_use]
    pub fn misbehaviour(&self) -> usize {
        self.misbehaviour.len()
    }

    /// Credits from other shards that are known and not consumed yet, for one payee.
    pub fn incoming<'a>(&'a self, payee: &'a Address) -> impl Iterator<Item = &'a Credit> + 'a {
        self.parts
            .links
            .unconsumed()
            .filter(move |credit| credit.payee == *payee && credit.has_money())
    }

    /// This replica's Lamport clock.
    #[must_use]
    pub fn lamport(&self) -> Lamport {
        self.clocks.last().lamport
    }

    /// The log at the newest cut: who puts operations in order, and since when.
    #[must_use]
    pub fn log_head(&self) -> &LogHead {
        self.parts.order.log.cut()
    }

    /// Entries that are final and held here, and have not run yet.
    #[must_use]
    pub fn backlog(&self) -> u64 {
        self.parts.order.log.ready().position.saturating_sub(self.ledger.ran())
    }

    /// The payment that holds a slot here: applied, else certified, else locked.
    #[must_use]
    pub fn holder(&self, slot: &Slot) -> Option<PaymentId> {
        let entry = self.parts.certify.slots.get(slot);
        let live = entry.and_then(|entry| entry.applied.or(entry.certified).or(entry.lock));
        live.or_else(|| self.parts.certify.index.unindexed_at(slot))
    }

    /// Payments of the queue and of the live batches. One pass through both, however many are asked
    /// for.
    #[must_use]
    pub fn find_payments(&self, ids: &BTreeSet<PaymentId>) -> BTreeMap<PaymentId, Found> {
        let mut found: BTreeMap<PaymentId, (Found, bool)> = BTreeMap::new();
        for (digest, state) in &self.parts.certify.batches {
            for (index, id) in state.ids.iter().enumerate().filter(|(_, id)| ids.contains(id)) {
                let Some(index) = u16::try_from(index).ok() else { continue };
                let is_final = state.finals.get(index);
                // The batch in which it is final counts, else any.
                if found.get(id).is_none_or(|(_, known)| is_final && !known)
                    && let Some((payment, _, _)) = state.item(index)
                {
                    found.insert(*id, ((payment.clone(), Some((*digest, index))), is_final));
                }
            }
        }
        let mut found: BTreeMap<PaymentId, Found> =
            found.into_iter().map(|(id, (found, _))| (id, found)).collect();
        self.parts.certify.pool.for_each(|pending| {
            if !pending.in_batch && ids.contains(&pending.id) {
                found.insert(pending.id, (pending.payment.clone(), None));
            }
        });
        found
    }

    /// The batch of a live payment, the one where it is certified if there is one: (header digest,
    /// index).
    #[must_use]
    pub fn payment_position(&self, id: &PaymentId, slot: &Slot) -> Option<Position> {
        let entry = self.parts.certify.slots.get(slot)?;
        let any = || entry.positions.iter().find(|(other, _, _)| other == id);
        self.parts
            .certify
            .certified_position(slot, id)
            .or_else(|| any().map(|(_, digest, index)| (*digest, *index)))
    }

    /// How far a payment has come.
    #[must_use]
    pub fn stage(&self, reader: &dyn Reader, slot: &Slot, id: &PaymentId) -> Option<Stage> {
        self.parts.certify.stage_of(reader, &self.ledger, slot, id)
    }

    /// The batch of a payment that is in a cut: (header digest, index, epoch of its cut).
    #[must_use]
    pub fn joined(&self, reader: &dyn Reader, id: &PaymentId) -> Option<(Digest, u16, Epoch)> {
        self.parts.certify.index.joined(reader, id)
    }

    /// The same for cuts that are not indexed yet. For all others the store knows.
    #[must_use]
    pub fn joined_unindexed(&self, id: &PaymentId) -> Option<(Digest, u16, Epoch)> {
        self.parts.certify.index.joined_unindexed(id)
    }

    /// The epoch whose cut credited a payment from another shard, if that cut is not indexed yet.
    /// For all others the store knows.
    #[must_use]
    pub fn credited_unindexed(&self, id: &PaymentId) -> Option<Epoch> {
        self.parts.certify.index.credited_unindexed(id)
    }

    /// The newest epoch of which every payment can be found in histories. Reaches the newest cut
    /// some time after it.
    #[must_use]
    pub fn indexed(&self) -> Epoch {
        let open = self.parts.certify.index.first_unindexed();
        open.map_or(self.parts.epoch.decided, |open| Epoch(open.0.saturating_sub(1)))
    }
}
