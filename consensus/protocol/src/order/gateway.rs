//! The gateway's role for operations: it admits them from clients, sends them to the other members
//! of the committee, and retransmits them until they have run (protocol.md 9.1). The other members
//! keep the operations in their mempools too, so that they notice if the sequencer ignores one.
//!
//! This file also serves [confirmed reads](crate::Input::Confirm). For such a read, the gateway
//! signs a *confirmation*, an empty operation of its own, and sends it through the log. Once the
//! confirmation has run here, so has every operation whose result any client had received before.

use super::Order;
use super::load::{agreed_us, entry_time, is_paid};
use super::mempool::{Booking, Owner};
use crate::context::{Cx, Timer};
use crate::effect::{Done, Effect, Ignored, Token, Unordered};
use crate::ports::LaneState;
use crate::stored;
use crate::timeouts::Wait;
use crate::verify::Verified;
use smt_types::message::{MAX_OPERATIONS, Message, NodeId};
use smt_types::operation::{LIFETIME_US, Operation};
use smt_types::{Address, Bounded, OperationId, ReplicaIndex, Seq, Signature, SignedOperation};

const AHEAD_MAX: u64 = 1_024;

const MESSAGE_BYTES: usize = 1 << 20;

impl Order {
    pub(crate) fn on_operate(
        &mut self,
        cx: &mut Cx<'_>,
        token: Token,
        operation: Verified<SignedOperation>,
    ) {
        let signed = operation.into_inner();
        let (id, me) = (signed.operation.id(), cx.me().replica);
        let state = match self.admit(cx, &signed.operation, id) {
            Ok(Ok(state)) => state,
            Ok(Err(done)) => return cx.out(Effect::Done(token, Ok(done))),
            Err(refused) => return cx.out(Effect::Done(token, Err(refused))),
        };
        let (key, seq) = (signed.operation.lane_id(), signed.operation.seq);
        let is_new = self.mempool.get_mut(&key, seq).is_none();
        if is_new {
            self.keep(cx, me, signed.clone(), Some(state));
        }
        if let Some(waiting) = self.mempool.get_mut(&key, seq) {
            waiting.tokens.push(token);
            // A peer that has sent us this operation first may have withheld it from the others.
            if is_new || waiting.add_sender(Owner::Sender(me)) {
                self.fresh.push(signed);
            }
        }
        self.flush_soon(cx);
    }

    /// Checks whether an operation may enter the mempool. Returns `Ok(Ok(_))` with the state of its
    /// [lane](smt_types::LaneId) if it may, `Ok(Err(_))` with its result if it has run already, and
    /// `Err(_)` if it is refused.
    fn admit(
        &mut self,
        cx: &Cx<'_>,
        operation: &Operation,
        id: OperationId,
    ) -> Result<Result<LaneState, Done>, Unordered> {
        let network = &cx.id.network;
        if let Some(reason) = cx.why_not_voting() {
            return Err(Unordered::NotVoting(reason));
        }
        if operation.network != network.id {
            return Err(Unordered::WrongNetwork { got: operation.network.0, want: network.id.0 });
        }
        let home = operation.object.shard(network.level);
        if home != cx.me().shard {
            return Err(Unordered::WrongShard { home, here: cx.me().shard });
        }
        let (key, seq, time_us) = (operation.lane_id(), operation.seq, entry_time(cx));
        let state = match cx.ledger.lane(&key) {
            Some(state) if seq >= state.next && operation.is_timely(time_us) => state,
            // The operation cannot run now, but it may be a resubmission of one that has run.
            state => {
                let Some((ordinal, outcome)) = stored::OUTCOMES.get(cx.reader, id) else {
                    return Err(refusal_reason(cx, operation, state, time_us));
                };
                return Ok(Err(Done { id, ordinal, outcome }));
            }
        };
        let (me, next) = (cx.me().replica, state.next);
        match self.mempool.get_mut(&key, seq).map(|waiting| waiting.id) {
            Some(other) if other != id => Err(Unordered::SeqConflict { seq, other }),
            Some(_) => Ok(Ok(state)),
            None if seq.0.saturating_sub(next.0) > AHEAD_MAX => {
                Err(Unordered::SeqTooHigh { got: seq, next, ahead: AHEAD_MAX })
            }
            None if !self.mempool.has_room(&booking(cx, me, operation), &key, seq, Some(state)) => {
                Err(Unordered::Overloaded { held: self.mempool.len() })
            }
            // The payer must be able to pay, as of the time of the newest cut or entry.
            None => cx
                .ledger
                .unpaid(&key, agreed_us(cx))
                .map_or(Ok(Ok(state)), |unpaid| Err(Unordered::Unpaid(unpaid))),
        }
    }

    /// Adds an operation from the member `from`. `state` is that of its lane, or `None` for a
    /// confirmation.
    fn keep(
        &mut self,
        cx: &mut Cx<'_>,
        from: ReplicaIndex,
        signed: SignedOperation,
        state: Option<LaneState>,
    ) {
        let due = cx.now.saturating_add(cx.wait_us(Wait::Resend));
        let booking = booking(cx, from, &signed.operation);
        for displaced in self.mempool.insert(cx.now, due, &booking, signed, state) {
            displaced.answer(cx, &Err(Unordered::Overloaded { held: self.mempool.len() }));
        }
    }

    /// Handles a client's request for a confirmed read. One confirmation serves all requests that
    /// arrive before it is signed.
    pub(crate) fn on_confirm(&mut self, cx: &mut Cx<'_>, token: Token) {
        match cx.why_not_voting() {
            Some(reason) => cx.out(Effect::Done(token, Err(Unordered::NotVoting(reason)))),
            None => {
                self.confirming.push(token);
                self.flush_soon(cx);
            }
        }
    }

    pub(crate) fn on_await(&mut self, cx: &mut Cx<'_>, position: u64) {
        if position > self.log.ready().position {
            self.awaited = (position, cx.now.saturating_add(super::AWAIT_US));
            cx.ask_within(0);
        }
    }

    /// Signs a confirmation for the waiting clients. It names no object, so no program sees it.
    fn sign_confirmation(&mut self, cx: &mut Cx<'_>) {
        let me = cx.me();
        let Some(keys) = cx.id.committee.keys(me.replica) else { return };
        if self.confirming.is_empty() {
            return;
        }
        let operation = Operation {
            network: cx.id.network.id,
            object: Address::default(),
            caller: keys.ed25519,
            lane: 0,
            // The time serves as a unique seq, because a restart takes longer than a microsecond.
            seq: Seq(cx.now),
            expires_us: 0,
            fuel: 0,
            payer: smt_types::Payer::Object,
            method: 0,
            arguments: Bounded::default(),
        };
        let signature = cx.id.signer.sign(&operation.id().0);
        let (key, seq) = (operation.lane_id(), operation.seq);
        let signed = SignedOperation { operation, signature };
        self.keep(cx, me.replica, signed.clone(), None);
        self.fresh.push(signed);
        if let Some(waiting) = self.mempool.get_mut(&key, seq) {
            waiting.tokens.append(&mut self.confirming);
        }
    }

    /// Schedules a flush, which sends the new operations. The timer fires once the core thread has
    /// handled the inputs that are already queued, so operations that arrive together share a
    /// message.
    pub(crate) fn flush_soon(&mut self, cx: &mut Cx<'_>) {
        self.arm_waiting_check_timer(cx);
        if !std::mem::replace(&mut self.is_flushing, true) {
            cx.arm(0, Timer::Order);
        }
    }

    pub(crate) fn on_flush_timer(&mut self, cx: &mut Cx<'_>) {
        (self.is_flushing, self.pace.held_at) = (false, None);
        if cx.is_working() {
            self.sign_confirmation(cx);
        }
        let fresh = std::mem::take(&mut self.fresh);
        // The sequencer does not send its own clients' operations, because its entries carry them.
        for message in if self.log.is_sequencer() { Vec::new() } else { messages(fresh) } {
            // In a triad, send only to the sequencer. One complaint is enough to start replacing
            // the sequencer, so the third member needs a copy only if an operation is late.
            if cx.id.is_pair_enough() {
                cx.send(cx.id.peer(self.log.cut().sequencer), message);
            } else {
                cx.broadcast(message);
            }
        }
        self.advance(cx);
    }

    pub(crate) fn on_operations(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        operations: Vec<SignedOperation>,
    ) {
        let mut is_new = false;
        for signed in operations {
            is_new |= self.take_operation(cx, from, signed);
        }
        if is_new {
            self.flush_soon(cx);
        } else {
            cx.ignore(Ignored::Known);
        }
    }

    /// Adds an operation from a peer to the mempool, and returns whether it was admissible.
    pub(super) fn take_operation(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        signed: SignedOperation,
    ) -> bool {
        let (operation, key) = (&signed.operation, signed.operation.lane_id());
        let time_us = entry_time(cx);
        let state = if confirmer(cx, operation).is_some() {
            None
        } else {
            // Drop an operation that no replica would run.
            let is_near = |state: &LaneState| {
                operation.seq.0.checked_sub(state.next.0).is_some_and(|ahead| ahead <= AHEAD_MAX)
            };
            match cx.ledger.lane(&key).filter(is_near) {
                Some(state) if operation.is_timely(time_us) => Some(state),
                _ => return false,
            }
        };
        if let Some(old) = state.and_then(|_| self.mempool.evict_expiring(operation, time_us)) {
            old.answer(cx, &Err(Unordered::Expired));
        }
        if let Some(waiting) = self.mempool.get_mut(&key, operation.seq) {
            if waiting.signed.operation == *operation {
                waiting.add_sender(owner(cx, from.replica, operation));
            }
            return false;
        }
        let booking = booking(cx, from.replica, operation);
        let is_new = (state.is_none() || cx.ledger.unpaid(&key, agreed_us(cx)).is_none())
            && self.mempool.has_room(&booking, &key, operation.seq, state);
        if is_new {
            self.keep(cx, from.replica, signed, state);
        }
        is_new
    }

    pub(crate) fn on_waiting_check_timer(&mut self, cx: &mut Cx<'_>) {
        self.is_waiting_check_armed = false;
        let version = (cx.ledger.epoch(), cx.ledger.ran());
        let has_changed = self.objects_checked_for.replace(version) != Some(version);
        if has_changed && self.mempool.refresh_objects(cx.now, |lane| cx.ledger.lane(lane)) {
            self.flush_soon(cx);
        }
        if self.mempool.start_sweep(cx.now) {
            self.sweep(cx);
        }
        self.send_open_entries(cx);
        self.watch_sequencer(cx);
        self.arm_waiting_check_timer(cx);
    }

    /// Drops the operations that have expired or cannot be paid for, and retransmits those that are
    /// due.
    pub(super) fn sweep(&mut self, cx: &mut Cx<'_>) {
        let time_us = entry_time(cx);
        for waiting in self.mempool.remove_expired(cx.now, time_us) {
            // An expiry of 0 marks a confirmation.
            let is_overdue = (1..=time_us).contains(&waiting.signed.operation.expires_us);
            let why = if is_overdue { Unordered::Overdue } else { Unordered::Expired };
            waiting.answer(cx, &Err(why));
        }
        // Drop the operations whose payers can no longer pay. Such an operation may be in an entry
        // already and still run, so its client gets `Expired` rather than a refusal, and has to
        // resubmit it to learn the outcome.
        let (unpaid, has_resumed) =
            self.mempool.remove_unpaid(|lane, share| is_paid(cx, lane, share));
        unpaid.iter().for_each(|waiting| waiting.answer(cx, &Err(Unordered::Expired)));
        if has_resumed {
            self.flush_soon(cx);
        }
        let (me, sequencer) = (cx.me().replica, self.log.cut().sequencer);
        let (own, others) = self.mempool.due_for_resend(cx.now, cx.round_trip(), me);
        for message in messages(own) {
            cx.broadcast(message);
        }
        if sequencer != me {
            for message in messages(others) {
                cx.send(cx.id.peer(sequencer), message);
            }
        }
    }
}

/// Returns the error for an operation that cannot run and has no stored outcome. `state` is `None`
/// if its object does not exist.
fn refusal_reason(
    cx: &Cx<'_>,
    operation: &Operation,
    state: Option<LaneState>,
    time_us: u64,
) -> Unordered {
    let Operation { seq, expires_us, .. } = *operation;
    let next = cx.ledger.next_seq(&operation.lane_id());
    // The lack of a stored outcome does not always prove that the operation never ran. The outcome
    // may have been pruned. Or the operation may have run before this replica fetched its state
    // from peers, and a fetched state has no outcomes. So `why` is certain only if the stored
    // outcomes cover the operation's whole possible lifetime.
    let unless_forgotten = |why| match stored::outcomes_since_us(cx.reader) {
        Some(since_us) if since_us <= expires_us.saturating_sub(LIFETIME_US) => why,
        _ => Unordered::Forgotten,
    };
    match state {
        _ if expires_us <= cx.ledger.log_time_us() => unless_forgotten(Unordered::NeverRan),
        _ if seq < next => unless_forgotten(Unordered::SeqUsed { got: seq, next }),
        None => Unordered::UnknownObject,
        Some(_) if expires_us <= time_us => Unordered::Overdue,
        Some(_) => {
            Unordered::ExpiresTooLate { ahead_s: expires_us.saturating_sub(time_us) / 1_000_000 }
        }
    }
}

/// Returns whose room in the [mempool](super::mempool) an operation uses.
fn booking(cx: &Cx<'_>, from: ReplicaIndex, operation: &Operation) -> Booking {
    let share = cx.ledger.share(&operation.lane_id());
    // Confirmations get the highest weight, because a member signs few of them and each serves many
    // clients.
    let weight = share.holder().map_or(u32::MAX, |holder| cx.ledger.units(holder));
    Booking { from: owner(cx, from, operation), members: cx.id.committee.size(), share, weight }
}

fn owner(cx: &Cx<'_>, from: ReplicaIndex, operation: &Operation) -> Owner {
    match confirmer(cx, operation) {
        Some(signer) if signer != from => Owner::Relay(from),
        _ => Owner::Sender(from),
    }
}

/// Returns the member that has signed `operation`, if it is a confirmation. Any other operation of
/// a member is checked and paid for like a client's.
///
/// Only lane 0 counts, because lanes take turns and a member must not get extra turns.
fn confirmer(cx: &Cx<'_>, operation: &Operation) -> Option<ReplicaIndex> {
    let is_own_lane = operation.lane == 0 && operation.payer == smt_types::Payer::Object;
    if operation.object != Address::default() || !operation.arguments.is_empty() || !is_own_lane {
        return None;
    }
    cx.id.committee.indices().find(|seat| cx.id.committee.seats(*seat, &operation.caller))
}

/// Packs operations into messages. An operation is estimated at 256 bytes plus its arguments.
fn messages(operations: Vec<SignedOperation>) -> Vec<Message> {
    let (mut messages, mut part, mut length) = (Vec::new(), Vec::new(), 0usize);
    for signed in operations {
        length = length.saturating_add(signed.operation.arguments.len()).saturating_add(256);
        part.push(signed);
        if part.len() >= MAX_OPERATIONS || length >= MESSAGE_BYTES {
            messages.push(Message::Operations(Bounded::truncated(std::mem::take(&mut part))));
            length = 0;
        }
    }
    if !part.is_empty() {
        messages.push(Message::Operations(Bounded::truncated(part)));
    }
    messages
}

pub(super) const UNSIGNED: Signature = Signature([0; 64]);
