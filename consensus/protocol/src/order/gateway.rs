//! Clients' operations: admitted, sent to all members, answered when they have been run here.

use super::Order;
use super::load::{agreed_us, entry_time, is_paid};
use super::pool::{Claim, Waiting};
use crate::context::{Cx, Timer};
use crate::effect::{Done, Effect, Ignored, Token, Unordered};
use crate::ports::LaneState;
use crate::stored;
use crate::timeouts::Wait;
use crate::verify::Verified;
use smt_types::message::{MAX_OPERATIONS, Message, NodeId};
use smt_types::operation::{LIFETIME_US, Operation};
use smt_types::{Bounded, OperationId, PublicKey, ReplicaIndex, Seq, Signature, SignedOperation};

/// How far ahead of its lane's next seq an operation may be.
const AHEAD_MAX: u64 = 1_024;

/// Bytes of operations in one message, about.
const MESSAGE_BYTES: usize = 1 << 20;

impl Order {
    /// A client's operation. The same bytes again are always safe.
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
        if self.pool.get_mut(&key, seq).is_none() {
            // Peers expect a member's operation in the log whatever its seq, so it must not wait
            // for its turn here.
            let state = (!is_member(cx, &signed.operation.caller)).then_some(state);
            self.keep(cx, me, signed.clone(), state);
            self.fresh.push(signed);
        }
        if let Some(waiting) = self.pool.get_mut(&key, seq) {
            waiting.tokens.push(token);
        }
        self.flush_soon(cx);
    }

    /// Whether an operation may wait here: the state of its lane; or what came of it.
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
            state => {
                let Some((ordinal, outcome)) = stored::outcome(cx.reader, &id) else {
                    return Err(why_not(cx, operation, state, time_us));
                };
                return Ok(Err(Done { id, ordinal, outcome }));
            }
        };
        let (me, next) = (cx.me().replica, state.next);
        match self.pool.get_mut(&key, seq).map(|waiting| waiting.id) {
            Some(other) if other != id => Err(Unordered::SeqConflict { seq, other }),
            Some(_) => Ok(Ok(state)),
            None if seq.0.saturating_sub(next.0) > AHEAD_MAX => {
                Err(Unordered::SeqTooHigh { got: seq, next, ahead: AHEAD_MAX })
            }
            None if !self.pool.has_room(&claim(cx, me, operation), &key, seq, Some(state)) => {
                Err(Unordered::Overloaded { held: self.pool.len() })
            }
            None => cx
                .ledger
                .unpaid(&key, agreed_us(cx))
                .map_or(Ok(Ok(state)), |unpaid| Err(Unordered::Unpaid(unpaid))),
        }
    }

    /// Puts an operation into the pool. The clients of one that has to make room for it may send
    /// theirs again.
    fn keep(
        &mut self,
        cx: &mut Cx<'_>,
        from: ReplicaIndex,
        signed: SignedOperation,
        state: Option<LaneState>,
    ) {
        let due = cx.now.saturating_add(cx.wait_us(Wait::Resend));
        let displaced =
            self.pool.insert(cx.now, due, &claim(cx, from, &signed.operation), signed, state);
        for token in displaced.into_iter().flat_map(|waiting| waiting.tokens) {
            cx.out(Effect::Done(token, Err(Unordered::Overloaded { held: self.pool.len() })));
        }
    }

    /// A client wants to see what was answered before now. One empty operation does for all who ask
    /// before it is signed.
    pub(crate) fn on_confirm(&mut self, cx: &mut Cx<'_>, token: Token) {
        match cx.why_not_voting() {
            Some(reason) => cx.out(Effect::Done(token, Err(Unordered::NotVoting(reason)))),
            None => {
                self.confirming.push(token);
                self.flush_soon(cx);
            }
        }
    }

    /// A client waits here for a position that others may have.
    pub(crate) fn on_await(&mut self, cx: &mut Cx<'_>, position: u64) {
        if position > self.log.ready().position {
            self.awaited = (position, cx.now.saturating_add(super::AWAIT_US));
            cx.ask_within(0);
        }
    }

    /// An operation of this replica's own, without effect: it only takes a place in the log. Its
    /// caller is a member, which no program sees.
    fn sign_confirmation(&mut self, cx: &mut Cx<'_>) {
        let me = cx.me();
        let Some(keys) = cx.id.committee.keys(me.replica) else { return };
        if self.confirming.is_empty() {
            return;
        }
        let operation = Operation {
            network: cx.id.network.id,
            object: smt_types::Address::default(),
            caller: keys.ed25519,
            lane: 0,
            // Never used twice: a restart takes longer than a microsecond.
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
        if let Some(waiting) = self.pool.get_mut(&key, seq) {
            waiting.tokens.append(&mut self.confirming);
        }
    }

    /// Operations go on once the driver has passed in all that it has at hand.
    pub(crate) fn flush_soon(&mut self, cx: &mut Cx<'_>) {
        self.look(cx);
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
        // Those of the sequencer's clients go with its entries.
        for message in if self.log.is_sequencer() { Vec::new() } else { messages(fresh) } {
            // In a triad one suspicion is enough to start a hand-over, so the third member needs a
            // copy only if an operation is late.
            if cx.id.is_pair_enough() {
                cx.send(cx.id.peer(self.log.cut().sequencer), message);
            } else {
                cx.broadcast(message);
            }
        }
        self.go_on(cx);
    }

    /// Operations that another member holds.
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

    /// Keeps an operation until it has been run. Returns whether it is new here.
    pub(super) fn take_operation(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        signed: SignedOperation,
    ) -> bool {
        let (operation, key) = (&signed.operation, signed.operation.lane_id());
        let state = if is_member(cx, &operation.caller) {
            None
        } else {
            // Of an unknown object, and what is passed or far ahead by its seq or its time: nobody
            // runs it.
            let is_near = |state: &LaneState| {
                operation.seq.0.checked_sub(state.next.0).is_some_and(|ahead| ahead <= AHEAD_MAX)
            };
            match cx.ledger.lane(&key).filter(is_near) {
                Some(state) if operation.is_timely(entry_time(cx)) => Some(state),
                _ => return false,
            }
        };
        if let Some(Waiting { tokens, .. }) =
            state.and_then(|_| self.pool.give_way(operation, entry_time(cx)))
        {
            tokens
                .into_iter()
                .for_each(|token| cx.out(Effect::Done(token, Err(Unordered::Expired))));
        }
        let is_new = self.pool.get_mut(&key, operation.seq).is_none()
            && (state.is_none() || cx.ledger.unpaid(&key, agreed_us(cx)).is_none())
            && self.pool.has_room(&claim(cx, from.replica, operation), &key, operation.seq, state);
        if is_new {
            self.keep(cx, from.replica, signed, state);
        }
        is_new
    }

    /// Looks after what waits: sends it again, or gives it up.
    pub(crate) fn on_look_timer(&mut self, cx: &mut Cx<'_>) {
        self.is_looking = false;
        if self.pool.review(cx.now, |lane| cx.ledger.lane(lane)) {
            self.flush_soon(cx);
        }
        // The sequencer may lack what waits here. It must get a copy before it is suspected, and a
        // large pool pauses for longer than that.
        let idle_since =
            self.pool.waiting_since(entry_time(cx)).map(|since| since.max(self.final_at));
        if self.pool.start_sweep(
            cx.now,
            idle_since.map(|since| since.saturating_add(cx.wait_us(Wait::Resend))),
        ) {
            self.sweep(cx);
        }
        self.send_open_entries(cx);
        self.look(cx);
    }

    fn sweep(&mut self, cx: &mut Cx<'_>) {
        let time_us = entry_time(cx);
        for Waiting { tokens, signed, .. } in self.pool.expired(cx.now, time_us) {
            let is_overdue = (1..=time_us).contains(&signed.operation.expires_us);
            let why = if is_overdue { Unordered::Overdue } else { Unordered::Expired };
            tokens.into_iter().for_each(|token| cx.out(Effect::Done(token, Err(why.clone()))));
        }
        // Such an operation may be in an entry already, so its client has to ask again.
        let (unpaid, has_resumed) = self.pool.unpaid(|lane, share| is_paid(cx, lane, share));
        unpaid
            .into_iter()
            .flat_map(|waiting| waiting.tokens)
            .for_each(|token| cx.out(Effect::Done(token, Err(Unordered::Expired))));
        if has_resumed {
            self.flush_soon(cx);
        }
        let (me, sequencer) = (cx.me().replica, self.log.cut().sequencer);
        let (own, others) = self.pool.again(cx.now, cx.round_trip(), me);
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

/// Why an operation without an outcome here cannot wait in the pool. `state`: that of its lane.
fn why_not(
    cx: &Cx<'_>,
    operation: &Operation,
    state: Option<LaneState>,
    time_us: u64,
) -> Unordered {
    let Operation { seq, expires_us, .. } = *operation;
    let next = cx.ledger.next_seq(&operation.lane_id());
    // Outcomes come neither with a fetched state nor back once they are deleted.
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

fn claim(cx: &Cx<'_>, from: ReplicaIndex, operation: &Operation) -> Claim {
    let share = cx.ledger.share(&operation.lane_id());
    // A member signs few confirmations, and each serves many clients.
    let weight = share.holder().map_or(u32::MAX, |holder| cx.ledger.units(holder));
    Claim { from, members: cx.id.committee.size(), share, weight }
}

/// Whether a key is that of a member: its operations only take a place in the log.
pub(super) fn is_member(cx: &Cx<'_>, key: &PublicKey) -> bool {
    cx.id
        .committee
        .indices()
        .any(|replica| cx.id.committee.keys(replica).is_some_and(|keys| keys.ed25519 == *key))
}

/// Operations in as many messages as they need.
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

/// What an unsigned record has instead of a signature.
pub(super) const UNSIGNED: Signature = Signature([0; 64]);
