//! Read-only queries of a replica's state, for the node or simulator that drives it.

use crate::certify::Position;
use crate::channel_ends::PartnerEnd;
use crate::context::Voting;
use crate::effect::Stage;
use crate::peer_clocks::ClockStatus;
use crate::ports::{Ledger, Reader};
use crate::replica::Replica;
use crate::requests::Spent;
use crate::stored;
use crate::timeouts::RoundTrip;
use smt_types::credit::Credit;
use smt_types::header::CertifiedHeader;
use smt_types::message::NodeId;
use smt_types::{
    Address, Committee, Digest, Epoch, Lamport, LogHead, PaymentId, Reconfiguration, ReplicaIndex,
    RequestId, Rules, ShardAddress, SignedPayment, Slot, Succession,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A payment and its location: its batch's header digest and its index in that batch. The location
/// is `None` while the payment waits in the mempool.
pub type Found = (SignedPayment, Option<(Digest, u16)>);

impl<L: Ledger> Replica<L> {
    /// Returns this replica's id. It is a follower's id while the committee does not have the
    /// replica's key.
    #[must_use]
    pub fn me(&self) -> NodeId {
        self.id.node
    }

    /// Returns the committee that this replica works in, or follows.
    #[must_use]
    pub fn committee(&self) -> &Arc<Committee> {
        &self.id.committee
    }

    /// Returns the shard's committees up to the current one.
    #[must_use]
    pub fn succession(&self) -> &Succession {
        &self.id.succession
    }

    /// Returns the rules after the newest cut.
    #[must_use]
    pub fn rules(&self) -> Rules {
        self.parts.epoch.header.rules
    }

    /// Returns the reconfiguration that a cut has announced and that has not taken effect yet.
    #[must_use]
    pub fn announced(&self) -> Option<&Reconfiguration> {
        self.parts.epoch.announced.as_ref()
    }

    /// Returns whether the shard has ended for a restart, so that its state is final.
    #[must_use]
    pub fn has_ended(&self) -> bool {
        self.parts.epoch.has_ended()
    }

    /// Returns, for each seat, the epoch of its newest report and the reconfigurations that the
    /// report approves. Only the current committee's reports since this replica started are known.
    #[must_use]
    pub fn reported(&self) -> &BTreeMap<ReplicaIndex, (Epoch, Vec<Reconfiguration>)> {
        &self.parts.epoch.reported
    }

    /// Returns when each seat last sent a signed report, in microseconds since 1970. Only the
    /// current committee's reports since this replica started are known.
    #[must_use]
    pub fn signed_at(&self) -> &BTreeMap<ReplicaIndex, u64> {
        &self.parts.epoch.reported_at
    }

    /// Returns whether this replica may sign, and the reason if it may not.
    #[must_use]
    pub fn voting(&self) -> &Voting {
        &self.right.voting
    }

    /// Returns whether this replica signs at this moment. Unlike [`Replica::voting`], this also
    /// considers its clock, a state sync and a change of its seat.
    #[must_use]
    pub fn is_voting(&self) -> bool {
        self.right.allows_signing()
    }

    /// Returns how this replica's wall clock compares with those of its committee.
    #[must_use]
    pub fn clock(&self) -> ClockStatus {
        self.right.clock.status()
    }

    /// Returns the measured round-trip time to the committee, from which timeouts are derived.
    #[must_use]
    pub fn round_trip(&self) -> RoundTrip {
        self.round_trips.of_committee()
    }

    /// Returns the ledger, for queries.
    #[must_use]
    pub fn ledger(&self) -> &L {
        &self.ledger
    }

    /// Returns the ledger for changes that affect no balance, such as retaining an older cut's
    /// state for readers.
    pub fn ledger_mut(&mut self) -> &mut L {
        &mut self.ledger
    }

    /// Returns the newest decided epoch.
    #[must_use]
    pub fn decided(&self) -> Epoch {
        self.parts.epoch.decided
    }

    /// Returns whether the cut after [`Replica::decided`] is decided too, but not executed yet.
    #[must_use]
    pub fn has_decision(&self) -> bool {
        self.parts.epoch.decision.is_some()
    }

    /// Returns how many epochs this replica is behind the newest certified header that it has seen.
    #[must_use]
    pub fn behind(&self) -> u64 {
        self.parts.epoch.newest_certified.0.saturating_sub(self.parts.epoch.decided.0)
    }

    /// Returns how many cuts this replica has decided since the newest certified header that it has
    /// seen. The number keeps growing if no quorum computes the same state.
    #[must_use]
    pub fn uncertified(&self) -> u64 {
        self.parts.epoch.decided.0.saturating_sub(self.parts.epoch.newest_certified.0)
    }

    /// Returns the header under which to serve the state of `epoch`. That is the certified one,
    /// unless its quorum is overdue (the rule "vouched" in protocol.md).
    #[must_use]
    pub fn state_header(&self, reader: &dyn Reader, epoch: Epoch) -> Option<CertifiedHeader> {
        let vouched = || self.parts.epoch.vouched(&self.id, epoch, self.right.clock.stepped_at());
        stored::HEADERS.get(reader, (self.me().shard, epoch)).or_else(vouched)
    }

    /// Returns the time of the newest decided cut, or of the genesis header before the first cut,
    /// in microseconds since 1970.
    #[must_use]
    pub fn cut_time_us(&self) -> u64 {
        self.clocks.cut_us()
    }

    /// Returns the length of an epoch, in microseconds.
    #[must_use]
    pub fn epoch_us(&self) -> u64 {
        self.id.params.epoch_us
    }

    /// Returns how many of our credits `peer` has consumed, according to the newest header that we
    /// have of it.
    #[must_use]
    pub fn consumed_by(&self, peer: ShardAddress) -> u64 {
        self.parts.channels.remote_headers.consumed_by(peer)
    }

    /// Returns each shard with which we have a channel, and the number of credits that we have sent
    /// to it and that its headers do not yet show as consumed.
    pub fn unacknowledged(&self) -> impl Iterator<Item = (ShardAddress, u64)> {
        let channels = self.ledger.channels().0.into_inner().into_iter();
        channels
            .map(|pair| (pair.peer, pair.sent.count.saturating_sub(self.consumed_by(pair.peer))))
    }

    /// Returns what we know about our [partner](crate::topology)'s end of the channel to each
    /// adjacent shard. A follower has no partners.
    pub fn partner_ends(&self) -> impl Iterator<Item = (&ShardAddress, &PartnerEnd)> {
        self.parts.channel_ends.0.iter().filter(|_| !self.me().is_follower())
    }

    /// Returns the number of payments in the mempool.
    #[must_use]
    pub fn queued(&self) -> usize {
        self.parts.certify.mempool.len()
    }

    /// Returns the number of operations in the mempool.
    #[must_use]
    pub fn pooled(&self) -> usize {
        self.parts.order.mempool_len()
    }

    /// Returns the refill rates of the objects' budget after the newest cut.
    #[must_use]
    pub fn budgets(&self) -> smt_types::Budgets {
        self.ledger().budgets()
    }

    /// Returns how many more payments the mempool has room for.
    #[must_use]
    pub fn room(&self) -> usize {
        self.parts.certify.mempool.room(self.id.params.hold_max)
    }

    /// Returns the number of batches in the window, and the number of their payments.
    #[must_use]
    pub fn live(&self) -> (usize, usize) {
        let loads = self.parts.certify.load.values();
        loads.fold((0, 0), |(batches, payments), load| {
            (load.batches.saturating_add(batches), load.payments.saturating_add(payments))
        })
    }

    /// Returns the number of payments that were fetched for the cut in progress.
    #[must_use]
    pub fn shelved(&self) -> usize {
        self.parts.certify.shelf.len()
    }

    /// Returns the number of contested slots.
    #[must_use]
    pub fn contested(&self) -> usize {
        self.parts.certify.contested.len()
    }

    /// Returns the number of distinct offences for which evidence is stored. Each kind of
    /// misbehaviour counts once per replica.
    #[must_use]
    pub fn misbehaviour(&self) -> usize {
        self.misbehaviour.len()
    }

    /// Returns the payments to `payee` that have arrived from other shards and that no cut has
    /// credited yet.
    pub fn incoming<'a>(&'a self, payee: &'a Address) -> impl Iterator<Item = &'a Credit> + 'a {
        self.parts
            .channels
            .unconsumed()
            .filter(move |credit| credit.payee == *payee && credit.has_money())
    }

    /// Returns this replica's Lamport clock.
    #[must_use]
    pub fn lamport(&self) -> Lamport {
        self.clocks.last().lamport
    }

    /// Returns the log's end, sequencer and term as of the newest cut.
    #[must_use]
    pub fn log_head(&self) -> &LogHead {
        self.parts.order.log.cut()
    }

    /// Returns the number of final log entries that this replica holds and has not run yet.
    #[must_use]
    pub fn backlog(&self) -> u64 {
        self.parts.order.log.ready().position.saturating_sub(self.ledger.ran())
    }

    /// Returns the payment that occupies a slot at this replica. In order of preference, that is
    /// the applied payment, the certified payment, or the payment that we have voted for.
    #[must_use]
    pub fn occupant(&self, slot: &Slot) -> Option<PaymentId> {
        let entry = self.parts.certify.slots.get(slot)?;
        entry.applied.or(entry.certified).or(entry.lock)
    }

    /// Returns why this replica would refuse a payer's request id, or `None` if it is unused.
    #[must_use]
    pub fn spent(&self, reader: &dyn Reader, payer: &Address, id: RequestId) -> Option<Spent> {
        let now = self.right.clock.stepped_at();
        self.parts.certify.requests.spent(reader, &self.ledger, now, (*payer).into(), id)
    }

    /// Returns the time up to which this replica refuses request ids, in microseconds since 1970.
    #[must_use]
    pub fn id_floor_us(&self) -> u64 {
        self.parts.certify.requests.floor_us()
    }

    /// Looks up payments in the mempool and in the batches in memory. It makes one pass over both,
    /// however many ids are given.
    #[must_use]
    pub fn find_payments(&self, ids: &BTreeSet<PaymentId>) -> BTreeMap<PaymentId, Found> {
        let mut found: BTreeMap<PaymentId, (Found, bool)> = BTreeMap::new();
        for (digest, state) in &self.parts.certify.batches {
            for (index, id) in state.ids.iter().enumerate().filter(|(_, id)| ids.contains(id)) {
                let Some(index) = u16::try_from(index).ok() else { continue };
                let is_final = state.finals.get(index);
                if found.get(id).is_none_or(|(_, known)| is_final && !known)
                    && let Some((payment, _, _)) = state.item(index)
                {
                    found.insert(*id, ((payment.clone(), Some((*digest, index))), is_final));
                }
            }
        }
        let mut found: BTreeMap<PaymentId, Found> =
            found.into_iter().map(|(id, (found, _))| (id, found)).collect();
        self.parts.certify.mempool.for_each(|pending| {
            // A payment stays in the mempool while its batch collects votes. The loop above has
            // already found such a payment, with its location.
            if !pending.in_batch && ids.contains(&pending.id) {
                found.insert(pending.id, (pending.payment.clone(), None));
            }
        });
        found
    }

    /// Returns the header digest of a batch in memory that contains the payment, and the payment's
    /// index there. It prefers a batch in which the payment is certified.
    #[must_use]
    pub fn payment_position(&self, id: &PaymentId, slot: &Slot) -> Option<Position> {
        let entry = self.parts.certify.slots.get(slot)?;
        let any = || entry.positions.iter().find(|(other, _, _)| other == id);
        self.parts
            .certify
            .certified_position(slot, id)
            .or_else(|| any().map(|(_, digest, index)| (*digest, *index)))
    }

    /// Returns how far a payment has progressed, or `None` if it is neither in memory nor void. For
    /// older payments, use [`stored::payment`].
    #[must_use]
    pub fn stage(&self, reader: &dyn Reader, slot: &Slot, id: &PaymentId) -> Option<Stage> {
        self.parts.certify.stage_of(reader, &self.ledger, slot, id)
    }
}
