//! The ledger of a run: every payment that was due, its state and its outcome. No sockets and no
//! clock: the caller passes the time.
//!
//! A payment that is due waits in the queue of its shard and gateway until an account of that queue
//! is free. Then it is sent and *pending*. An account has one pending payment, so the order of its
//! payments does not depend on the network. A pending payment ends in one of four ways:
//!
//! | outcome | when | the account |
//! | --- | --- | --- |
//! | final | a reader reports it, or a gateway that gets it again or is the only endpoint | is free again |
//! | rejected | a gateway refuses it for good | is not used again |
//! | expired | gateways refused it for now, until we gave up | is free again, with the same payment |
//! | timed out | received or never answered, and not final in time | is free when the payment becomes final |
//!
//! Any call, answer or report can be lost. So a payment that a gateway may have is sent again, to
//! each gateway in turn, until it is known to be final. That goes on after it has timed out, or
//! else each fault would cost accounts until none is left.
//!
//! Like a client, the generator also leaves a gateway that has let a payment wait. Otherwise it
//! would pile new payments onto a hung replica, and then measure how that works them off.
//!
//! Invariant, checked after every run: offered = final + rejected + expired + timed out + still
//! open.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, VecDeque};

use smt_api::error::ErrorKind;

use super::accounts::{Accounts, Turn};
use super::figures::Figures;
use super::ids::{IdTable, Prefix};
use super::pending::{
    CROSS, ENDED, GatewayQueue, IN_DOUBT, Key, Outgoing, Pending, QUEUED, RECEIVED, Rules, Sample,
    TIMED_OUT, UNANSWERED,
};
use super::schedule::{to_f64, to_u64};
use super::wire::{CALL_MAX, Stage, Taken};
use crate::result::Counts;

/// First wait before a refused payment is sent again; doubles.
const BACKOFF: u64 = 100_000_000;
/// Longest such wait.
const BACKOFF_MAX: u64 = 1_000_000_000;
/// How often a payment returns to a gateway that is busy, or whose connections are full, before it
/// tries the others.
const BUSY_TRIES: u16 = 3;
/// How long a gateway that has let a payment wait gets no new ones.
const AVOIDED: u64 = 10_000_000_000;
/// Most payments kept for the check of receipts: the newest, because replicas may have deleted
/// older receipts.
const SAMPLES_MAX: usize = 2_000;

/// The ledger of a run.
#[derive(Debug)]
pub struct LoadLedger {
    rules: Rules,
    accounts: Accounts,
    queues: Vec<GatewayQueue>,
    pending: Vec<Pending>,
    vacant: Vec<u32>,
    ids: IdTable,
    retries: BinaryHeap<Reverse<(u64, Key)>>,
    deadlines: VecDeque<(u64, Key)>,
    /// For each time that a payment was sent: when it should be final, and its tries until then.
    rechecks: VecDeque<(u64, Key, u16)>,
    /// For each shard: the queue whose gateway has last let a payment wait, and until when it is
    /// avoided. There is only one, so that an outage of all gateways does not crowd a single one.
    avoided: BTreeMap<u32, (usize, u64)>,
    counts: Counts,
    /// Payments that wait for an account, and pending ones that have not ended.
    open: u64,
    /// Final payments that wait for later stages.
    tails: u64,
    awaited: u8,
    step: u32,
    samples: VecDeque<Sample>,
    finals_since_sample: u64,
}

impl LoadLedger {
    /// An empty ledger. `accounts` are distributed over the queues.
    pub fn new(accounts: Accounts, shards: u32, rules: Rules) -> LoadLedger {
        let mut queues: Vec<GatewayQueue> = (0..shards)
            .flat_map(|shard| rules.gateways.iter().map(move |gateway| (shard, *gateway)))
            .map(|(shard, gateway)| GatewayQueue { shard, gateway, ..GatewayQueue::default() })
            .collect();
        let width = rules.gateways.len().max(1);
        for account in 0..accounts.len() {
            let shard = usize::try_from(accounts.shard_of(account)).unwrap_or(0);
            let turn = usize::try_from(account).unwrap_or(0).checked_rem(width).unwrap_or(0);
            if let Some(queue) = queues.get_mut(shard.saturating_mul(width).saturating_add(turn)) {
                queue.free.push_back(account);
            }
        }
        let last = if rules.is_read_back() { Stage::Credited } else { Stage::Final };
        let awaited = Stage::ALL.into_iter().filter(|stage| *stage <= last);
        LoadLedger {
            rules,
            accounts,
            queues,
            pending: Vec::new(),
            vacant: Vec::new(),
            ids: IdTable::default(),
            retries: BinaryHeap::new(),
            deadlines: VecDeque::new(),
            rechecks: VecDeque::new(),
            avoided: BTreeMap::new(),
            counts: Counts::default(),
            open: 0,
            tails: 0,
            awaited: awaited.fold(0, |bits, stage| bits | stage.bit()),
            step: 0,
            samples: VecDeque::new(),
            finals_since_sample: 0,
        }
    }

    /// Rules in force.
    pub fn rules(&self) -> &Rules {
        &self.rules
    }

    /// Sets how long payments that become due from now on are tried.
    pub fn set_give_up(&mut self, give_up: u64) {
        self.rules.give_up = give_up;
    }

    /// The accounts.
    pub fn accounts(&self) -> &Accounts {
        &self.accounts
    }

    /// The accounts, to sign ahead.
    pub fn accounts_mut(&mut self) -> &mut Accounts {
        &mut self.accounts
    }

    /// Returns when each free account will pay, if each shard is offered `rate` payments a second.
    pub fn turns(&self, rate: f64) -> Vec<Turn> {
        let gap_us = 1e6 * to_f64(self.rules.gateways.len() as u64) / rate;
        let us = move |payments: usize| to_u64(gap_us * to_f64(payments as u64));
        let turns = self.queues.iter().flat_map(|queue| {
            let every_us = us(queue.free.len()).max(1);
            let turn = move |(at, &account)| Turn { account, first_us: us(at), every_us };
            queue.free.iter().enumerate().map(turn)
        });
        turns.collect()
    }

    /// The counts so far; open payments count as in flight.
    pub fn counts(&self) -> Counts {
        Counts { in_flight_at_end: self.open, ..self.counts.clone() }
    }

    /// Payments due and not ended.
    pub fn open(&self) -> u64 {
        self.open
    }

    /// Final payments whose later stages have not been seen.
    pub fn tails(&self) -> u64 {
        self.tails
    }

    /// Shard and gateway of each queue.
    pub fn queues(&self) -> impl Iterator<Item = (u32, u8)> + '_ {
        self.queues.iter().map(|queue| (queue.shard, queue.gateway))
    }

    /// Payments kept for the check of receipts.
    pub fn samples(&self) -> &VecDeque<Sample> {
        &self.samples
    }

    /// Begins a step. Latencies of payments from earlier steps are not recorded any more.
    pub fn begin_step(&mut self) {
        self.step = self.step.wrapping_add(1);
    }

    /// A payment is due in a queue. If that is avoided, the shard's other queues take turns.
    pub fn arrive(&mut self, mut queue: usize, intended: u64, figures: &mut Figures) {
        let avoided = self.queues.get(queue).and_then(|it| self.avoided.get(&it.shard));
        if avoided.is_some_and(|(avoided, until)| *avoided == queue && intended < *until) {
            let others = self.rules.gateways.len().saturating_sub(1) as u64;
            for _ in 0..=self.counts.offered.checked_rem(others).unwrap_or(0) {
                queue = self.after(queue);
            }
        }
        if let Some(queue) = self.queues.get_mut(queue) {
            queue.waiting.push_back(intended);
            self.counts.offered = self.counts.offered.saturating_add(1);
            self.open = self.open.saturating_add(1);
            figures.offered();
        }
    }

    /// Returns the queue of the same shard's next gateway.
    fn after(&self, queue: usize) -> usize {
        let (next, width) = (queue.saturating_add(1), self.rules.gateways.len());
        if next.is_multiple_of(width) { next.saturating_sub(width) } else { next }
    }

    /// Whether a queue has something to send.
    pub fn has_outgoing(&self, queue: usize) -> bool {
        self.queues
            .get(queue)
            .is_some_and(|l| !l.again.is_empty() || (!l.waiting.is_empty() && !l.free.is_empty()))
    }

    /// What a queue sends now, one call's worth: payments to be sent again first, then new ones as
    /// accounts are free.
    ///
    /// `since`: payments due before it have waited for an account, which does not count as the
    /// generator's delay.
    pub fn outgoing(
        &mut self,
        queue: usize,
        now: u64,
        since: u64,
        figures: &mut Figures,
    ) -> Vec<Outgoing> {
        let (mut all, recheck) = (Vec::new(), now.saturating_add(self.rules.resend));
        while all.len() < CALL_MAX {
            let Some(key) = self.queues.get_mut(queue).and_then(|queue| queue.again.pop_front())
            else {
                break;
            };
            let Some(pending) = self.pending(key) else { continue };
            pending.flags &= !QUEUED;
            if pending.is_final() {
                continue;
            }
            pending.flags |= UNANSWERED;
            let (account, tries) = (pending.account, pending.tries);
            self.rechecks.push_back((recheck, key, tries));
            if let Some((payment, _)) = self.accounts.next_payment(account) {
                self.counts.resent = self.counts.resent.saturating_add(1);
                figures.entry_sent(now);
                all.push(Outgoing { key, bytes: smt_types::Canonical::to_bytes(&payment) });
            }
        }
        while all.len() < CALL_MAX {
            let Some(open) = self.queues.get_mut(queue) else { break };
            let (Some(intended), Some(account)) =
                (open.waiting.front().copied(), open.free.front().copied())
            else {
                break;
            };
            open.free.pop_front();
            // A gateway would hold an unfunded payment for as long as we wait before sending it
            // again, so we would never see the refusal.
            if !self.accounts.can_pay(account) {
                let kind = ErrorKind::InsufficientFunds.word().to_owned();
                add_one(self.counts.refusals.entry(kind).or_default());
                continue;
            }
            open.waiting.pop_front();
            let Some((payment, signed_now)) = self.accounts.next_payment(account) else { continue };
            let id = payment.payment.id();
            let planned = self.accounts.planned(account, self.accounts.next_seq(account));
            figures.signed_live = figures.signed_live.saturating_add(u64::from(signed_now));
            figures.first_sent(intended, now, intended < since);
            figures.entry_sent(now);
            self.counts.cross_shard =
                self.counts.cross_shard.saturating_add(u64::from(planned.cross));
            let flags = UNANSWERED | if planned.cross { CROSS } else { 0 };
            let key = self.begin(queue, account, intended, Prefix::of(id.0.as_bytes()), flags);
            self.rechecks.push_back((recheck, key, 0));
            all.push(Outgoing { key, bytes: smt_types::Canonical::to_bytes(&payment) });
        }
        all
    }

    fn begin(&mut self, queue: usize, account: u32, intended: u64, id: Prefix, flags: u8) -> Key {
        let index = self.vacant.pop().unwrap_or_else(|| {
            self.pending.push(Pending::default());
            u32::try_from(self.pending.len().saturating_sub(1)).unwrap_or(u32::MAX)
        });
        let step = self.step;
        let queue = u16::try_from(queue).unwrap_or(u16::MAX);
        let mut key = Key { index, generation: 0 };
        if let Some(pending) = self.pending.get_mut(at(index)) {
            let generation = pending.generation.wrapping_add(1);
            *pending = Pending {
                id: Some(id),
                intended,
                account,
                generation,
                step,
                queue,
                via: queue,
                flags,
                ..Pending::default()
            };
            key.generation = generation;
        }
        self.ids.insert(id, index);
        // Nearly ordered by deadline. Payments that waited long for an account are given up a
        // little late.
        let deadline = intended.saturating_add(self.rules.give_up);
        self.deadlines.push_back((deadline, key));
        key
    }

    fn pending(&mut self, key: Key) -> Option<&mut Pending> {
        self.pending
            .get_mut(at(key.index))
            .filter(|f| f.generation == key.generation && f.id.is_some())
    }

    /// A gateway answered for one payment.
    pub fn answered(&mut self, key: Key, taken: Taken, now: u64, figures: &mut Figures) {
        let is_read_back = self.rules.is_read_back();
        let Some(pending) = self.pending(key) else { return };
        pending.flags &= !UNANSWERED;
        let is_repeated = pending.has(IN_DOUBT);
        match taken {
            Ok(Some(stage)) if is_repeated || !is_read_back => {
                self.advance(key, stage, now, figures)
            }
            Ok(_) if pending.has(RECEIVED) => {}
            Ok(_) => {
                pending.flags |= RECEIVED;
                add_one(&mut self.counts.received);
            }
            // A cut has used its seq, and the generator signs only one payment with each.
            Err(refused) if is_repeated && refused.kind == ErrorKind::Pruned.word() => {
                self.advance(key, Stage::Snapshotted, now, figures);
            }
            // Unless it is final, its recheck sends it again.
            Err(_) if pending.has(ENDED) || pending.reached != 0 => {}
            Err(refused) if refused.retryable => {
                figures.refused();
                self.retry(key, refused.kind, !refused.is_busy(), now);
            }
            Err(refused) => {
                figures.refused();
                add_one(self.counts.rejected.entry(refused.kind.to_owned()).or_default());
                self.end(key);
                self.forget(key);
            }
        }
    }

    /// A call was not delivered, or its answer was lost with the connection.
    pub fn lost(&mut self, keys: &[Key], delivered: bool, now: u64, figures: &mut Figures) {
        let kind = if delivered { "connection_lost" } else { "not_sent" };
        for key in keys {
            let Some(pending) = self.pending(*key) else { continue };
            if !delivered {
                pending.flags &= !UNANSWERED;
            }
            if pending.has(ENDED) || pending.reached != 0 {
                continue;
            }
            figures.refused();
            self.retry(*key, kind, delivered, now);
        }
    }

    /// Sends a payment again after a pause. If its gateway `has_failed`, that may still have it,
    /// and the shard's next gateway gets it too.
    fn retry(&mut self, key: Key, reason: &str, has_failed: bool, now: u64) {
        add_one(self.counts.refusals.entry(reason.to_owned()).or_default());
        let Some(via) = self.pending(key).map(|pending| pending.via) else { return };
        let next = u16::try_from(self.after(via.into())).unwrap_or(via);
        let Some(pending) = self.pending(key).filter(|pending| !pending.has(QUEUED)) else {
            return;
        };
        pending.flags |= QUEUED | if has_failed { IN_DOUBT } else { 0 };
        if has_failed || pending.tries >= BUSY_TRIES {
            pending.via = next;
        }
        let doubled = BACKOFF.saturating_mul(1 << pending.tries.min(8)).min(BACKOFF_MAX);
        pending.tries = pending.tries.saturating_add(1);
        // Spread over half the wait by the index, so that a refused call does not come back as one.
        let spread = u64::from(key.index % 64).saturating_mul(doubled / 128);
        self.retries.push(Reverse((now.saturating_add(doubled / 2).saturating_add(spread), key)));
    }

    /// The replica `reader` of `shard` reports that payments have reached a stage.
    pub fn notified(
        &mut self,
        shard: u32,
        reader: u8,
        stage: Stage,
        ids: &[Prefix],
        seen: u64,
        figures: &mut Figures,
    ) {
        for id in ids {
            if let Some(index) = self.ids.get(id).copied() {
                self.reached(index, shard, reader, stage, seen, figures);
            }
        }
    }

    fn reached(
        &mut self,
        index: u32,
        shard: u32,
        reader: u8,
        stage: Stage,
        seen: u64,
        figures: &mut Figures,
    ) {
        let Some(pending) = self.pending.get(at(index)) else { return };
        let key = Key { index, generation: pending.generation };
        let Some(queue) = self.queues.get(usize::from(pending.queue)) else { return };
        let counts = match stage {
            // Reported by the payee's shard, where its first reader is enough.
            Stage::Credited => pending.has(CROSS) && shard != queue.shard,
            _ => shard == queue.shard && self.rules.believes(reader, queue.gateway),
        };
        if counts {
            self.advance(key, stage, seen, figures);
        }
    }

    fn advance(&mut self, key: Key, stage: Stage, seen: u64, figures: &mut Figures) {
        let Some(&mut Pending { account, step, .. }) = self.pending(key) else { return };
        let (home, current) = (self.accounts.shard_of(account), step == self.step);
        // A stage implies those before it: reports may arrive in another order.
        let implied: &[Stage] = match stage {
            Stage::Certified => &[Stage::Certified],
            Stage::Final => &[Stage::Certified, Stage::Final],
            Stage::Snapshotted => &[Stage::Certified, Stage::Final, Stage::Snapshotted],
            Stage::Credited => &[Stage::Certified, Stage::Final, Stage::Credited],
        };
        for stage in implied {
            let Some(pending) = self.pending(key) else { return };
            if pending.reached & stage.bit() != 0 {
                continue;
            }
            pending.reached |= stage.bit();
            if !pending.has(RECEIVED) {
                // The report can arrive before the gateway's answer.
                pending.flags |= RECEIVED;
                add_one(&mut self.counts.received);
            }
            let Some(pending) = self.pending(key) else { return };
            let (intended, cross, late) =
                (pending.intended, pending.has(CROSS), pending.has(TIMED_OUT));
            if current && !late {
                figures.reached(*stage, intended, seen, at(home), cross);
            } else if *stage == Stage::Final {
                figures.end_pause(at(home), seen);
            }
            match stage {
                Stage::Certified => add_one(&mut self.counts.certified),
                Stage::Final => self.became_final(key),
                Stage::Snapshotted => add_one(&mut self.counts.snapshotted),
                Stage::Credited => add_one(&mut self.counts.credited),
            }
        }
        self.forget_if_complete(key);
    }

    fn became_final(&mut self, key: Key) {
        let every = self.rules.receipt_every;
        let Some(pending) = self.pending(key) else { return };
        let (account, queue, late) =
            (pending.account, usize::from(pending.queue), pending.has(TIMED_OUT));
        // If its report was missed, its receipt may be deleted by now.
        let is_recent = !pending.has(IN_DOUBT);
        if !late {
            pending.flags |= ENDED;
            self.open = self.open.saturating_sub(1);
            add_one(&mut self.counts.r#final);
        }
        self.tails = self.tails.saturating_add(1);
        self.finals_since_sample = self.finals_since_sample.saturating_add(1);
        let shard = self.accounts.shard_of(account);
        if is_recent && every > 0 && self.finals_since_sample >= every {
            self.finals_since_sample = 0;
            if let Some((payment, _)) = self.accounts.next_payment(account) {
                self.samples.push_back(Sample { id: payment.payment.id(), shard });
                self.samples.drain(..self.samples.len().saturating_sub(SAMPLES_MAX));
            }
        }
        self.accounts.settle(account);
        if let Some(queue) = self.queues.get_mut(queue) {
            queue.free.push_back(account);
        }
    }

    fn forget_if_complete(&mut self, key: Key) {
        let awaited = self.awaited;
        let Some(pending) = self.pending(key) else { return };
        let wanted = awaited & !if pending.has(CROSS) { 0 } else { Stage::Credited.bit() };
        if pending.reached & wanted == wanted {
            self.tails = self.tails.saturating_sub(1);
            self.forget(key);
        }
    }

    /// An open payment has ended without being final.
    fn end(&mut self, key: Key) {
        if let Some(pending) = self.pending(key)
            && !pending.has(ENDED)
        {
            pending.flags |= ENDED;
            self.open = self.open.saturating_sub(1);
        }
    }

    /// Forgets a pending payment.
    fn forget(&mut self, key: Key) {
        let Some(pending) = self.pending(key) else { return };
        if let Some(id) = pending.id.take() {
            self.ids.remove(&id);
            self.vacant.push(key.index);
        }
    }

    /// Handles what is due: payments to send again, and those to give up.
    pub fn tick(&mut self, now: u64, figures: &mut Figures) {
        while let Some(Reverse((due, key))) = self.retries.peek().copied() {
            if due > now {
                break;
            }
            self.retries.pop();
            self.queue_again(key);
        }
        while let Some((_, key, tries)) =
            self.rechecks.front().copied().filter(|(due, ..)| *due <= now)
        {
            self.rechecks.pop_front();
            let late = self.pending(key).filter(|it| it.tries == tries && !it.is_final());
            let Some(via) = late.map(|pending| usize::from(pending.via)) else { continue };
            if let Some(queue) = self.queues.get(via) {
                self.avoided.insert(queue.shard, (via, now.saturating_add(AVOIDED)));
            }
            self.retry(key, "not_final_in_time", true, now);
        }
        while let Some((_, key)) = self.deadlines.front().copied().filter(|(due, _)| *due <= now) {
            self.deadlines.pop_front();
            self.give_up(key);
        }
        let give_up = self.rules.give_up;
        for queue in &mut self.queues {
            while queue
                .waiting
                .front()
                .is_some_and(|intended| intended.saturating_add(give_up) <= now)
            {
                queue.waiting.pop_front();
                self.open = self.open.saturating_sub(1);
                add_one(&mut self.counts.expired);
                add_one(&mut self.counts.no_free_account);
                figures.refused();
            }
        }
    }

    fn queue_again(&mut self, key: Key) {
        let Some(pending) = self.pending(key) else { return };
        let queue = usize::from(pending.via);
        if let Some(queue) = self.queues.get_mut(queue) {
            queue.again.push_back(key);
        }
    }

    fn give_up(&mut self, key: Key) {
        let Some(pending) = self.pending(key).filter(|f| !f.has(ENDED)) else { return };
        let (account, queue) = (pending.account, usize::from(pending.queue));
        if pending.has(RECEIVED | UNANSWERED | IN_DOUBT) {
            pending.flags |= TIMED_OUT;
            add_one(&mut self.counts.timed_out);
            self.end(key);
            // Kept: it may become final later, and the account's balance depends on it.
        } else {
            add_one(&mut self.counts.expired);
            self.end(key);
            self.forget(key);
            if let Some(queue) = self.queues.get_mut(queue) {
                queue.free.push_back(account);
            }
        }
    }

    /// How many payments have an unknown outcome. While there are any, balances cannot be
    /// predicted.
    pub fn uncertain(&self) -> usize {
        self.pending.iter().filter(|pending| pending.id.is_some() && !pending.is_final()).count()
    }
}

fn at(index: u32) -> usize {
    usize::try_from(index).unwrap_or(usize::MAX)
}

fn add_one(count: &mut u64) {
    *count = count.saturating_add(1);
}

#[cfg(test)]
mod tests;
