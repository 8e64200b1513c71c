//! A replica's memory of the request ids that payers have used (protocol.md 3.5).
//!
//! A voter refuses a payment whose id its payer has used before. The quorums of two payments share
//! an honest voter, so cuts keep at most one payment with each id.
//!
//! A replica may forget ids, but only by raising its *floor*: a time at or below which it refuses
//! all ids. So the invariant is that it knows every used id above its floor. Replicas have
//! different floors, which is why ids are checked only when voting, and never when applying.
//!
//! State sync skips cuts, and so raises the floor too. A [`RequestGap`] keeps the earlier floor, to
//! which the replica returns once the node has read the skipped ids from its history. The gaps form
//! a stack, so an old one that no history can fill does not keep a later one open.
//!
//! A revocation uses up an id of its own, which is dated far ahead ([`RequestId::revoked`]). A
//! voter also refuses a payment if the id that would revoke it is used.
//!
//! Each id in a cut gets a row of the [index](crate::index), which outlasts its epoch. Memory holds
//! only the ids that are in no cut yet, and those that are dated ahead. For the others, each
//! account has an upper bound of their times. An id above that bound is unused, however old it is,
//! so a payer whose ids rise causes no read of the store.

use crate::context::{Cx, Timer};
use crate::planted::{Bug, planted};
use crate::ports::{JoinedPayment, Ledger, Numbered, PREFETCH_MAX, Reader, RequestKey, Write};
use crate::stored::{FORGOTTEN_IDS, REQUEST_GAPS, REQUEST_SPAN, REQUESTS, RequestGap, RequestSpan};
use crate::table::{Table, capacity_after_cut};
use smt_types::clock::MAX_DRIFT_US;
use smt_types::{Address, Epoch, Payment, PaymentId, RequestId};
use std::collections::BTreeMap;
use std::mem::take;
use std::ops::RangeInclusive;

/// How far a floor can be ahead of a correct clock, in microseconds.
const AHEAD_US_MAX: u64 = 3 * MAX_DRIFT_US;

/// The most ids that one step forgets, and the pause until the next, in microseconds.
const SLICE_ROWS: usize = 1024;
const PACE_US: u64 = 10_000;

/// The pause between a cut and forgetting, in microseconds. Forgetting reads the index, and would
/// have to wait until the cut's rows are made.
const AFTER_CUT_US: u64 = 200_000;

/// Why a replica refuses a request id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spent {
    /// This payment has used the id. It is applied here, but need not be final yet.
    By(PaymentId),
    /// The id is at or below the floor, so the replica cannot tell whether it has been used.
    TooOld,
}

fn last_forgotten(reader: &dyn Reader) -> RequestKey {
    FORGOTTEN_IDS.get(reader, ()).unwrap_or_default()
}

/// Returns the writes with which a new store takes over the request ids that the store `old` knows,
/// so that it need not refuse those from before a restart. `old` must belong to the same operator,
/// and its shard must have ended with the cut of `epoch`. Returns `None` if it lacks that cut's
/// ids.
pub fn inherit(old: &dyn Reader, epoch: Epoch) -> Option<impl Iterator<Item = Write>> {
    let span = REQUEST_SPAN.get(old, ()).filter(|span| span.epoch == epoch)?;
    let forgotten = last_forgotten(old);
    let ids = REQUESTS.scan(old).after(forgotten).rows();
    let span = REQUEST_SPAN.put((), &RequestSpan { epoch: Epoch(0), ..span });
    let rows = ids.map(|(key, payment)| REQUESTS.put(key, &payment));
    Some(rows.chain([FORGOTTEN_IDS.put((), &forgotten), span]))
}

/// Returns the rows that `store` lacks for the ids of `payments`, which one cut has kept.
pub fn missing_rows<'a>(
    store: &'a dyn Reader,
    payments: impl Iterator<Item = &'a Payment> + 'a,
) -> impl Iterator<Item = Write> + 'a {
    let forgotten = last_forgotten(store);
    payments.filter_map(move |payment| {
        let key = RequestKey::new(&payment.payer.address(), payment.used_id())?;
        (key > forgotten && !REQUESTS.has(store, key)).then(|| REQUESTS.put(key, &payment.id()))
    })
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Requests {
    span: RequestSpan,
    gaps: Vec<RequestGap>,
    /// The last id that has been forgotten. All up to it count as unknown, even if the store still
    /// has their rows.
    forgotten: RequestKey,
    /// Whether `Timer::Ids` is armed.
    is_forgetting: bool,
    /// The ids that are applied, and whose rows this step cannot read.
    applied: Table<RequestKey, PaymentId>,
    /// Those of `applied` that a cut has included during this step.
    leaving: Vec<RequestKey>,
    /// The ids in cuts that were dated ahead at the newest cut, with their payers. They would raise
    /// a payer's bound above all its new ids, and cannot be forgotten yet.
    ahead: BTreeMap<RequestKey, (Address, PaymentId)>,
    /// The bound with which all accounts begin, in microseconds.
    newest_us: u64,
    /// The rows that the store still lacks, for ids that came with a fetched state.
    adopted: Vec<Write>,
}

impl Requests {
    /// Loads the floor at startup. If the ledger's state has come from elsewhere, as from peers or
    /// from an earlier network without `inherit`, the ids of that state are unknown. The floor
    /// then rises above them.
    pub(crate) fn restore(cx: &Cx<'_>) -> Requests {
        let (newest_us, ahead) = cx.ledger.request_ids();
        let keyed = |(id, payer, payment)| Some((RequestKey::new(&payer, id)?, (payer, payment)));
        let ahead = BTreeMap::from_iter(ahead.into_iter().filter_map(keyed));
        let epoch = cx.ledger.epoch();
        let stored = REQUEST_SPAN.get(cx.reader, ());
        let (mut span, mut adopted) = (stored.unwrap_or_default(), Vec::new());
        let mut gaps = REQUEST_GAPS.get(cx.reader, ()).unwrap_or_default();
        if stored.is_none_or(|span| span.epoch != epoch) {
            // The ids of an earlier network are in none of this one's epochs.
            let can_learn = span.epoch > Epoch(0) || cx.ledger.restarted_us() == 0;
            if can_learn && span.epoch < epoch {
                gaps.push(RequestGap { after: span.epoch, last: epoch, floor_us: span.floor_us });
            } else {
                gaps.clear();
            }
            span.floor_us = span.floor_us.max(newest_us);
            let new = ahead.iter().filter(|(key, _)| !REQUESTS.has(cx.reader, **key));
            adopted.extend(new.map(|(key, (_, payment))| REQUESTS.put(*key, payment)));
            span.count = span.count.saturating_add(adopted.len() as u64);
        }
        let forgotten = last_forgotten(cx.reader);
        Requests { span, gaps, forgotten, ahead, newest_us, adopted, ..Requests::default() }
    }

    /// Handles [`Input::Learned`](crate::Input::Learned).
    pub(crate) fn on_learned(&mut self, cx: &mut Cx<'_>, epochs: RangeInclusive<Epoch>, rows: u64) {
        self.span.count = self.span.count.saturating_add(rows);
        if let Some(gap) = self.gaps.last_mut()
            && epochs.start().0 <= gap.after.0.saturating_add(1)
        {
            gap.after = gap.after.max(*epochs.end());
        }
        if let Some(closed) = self.gaps.pop_if(|gap| gap.after >= gap.last) {
            self.span.floor_us = closed.floor_us;
        }
        self.store_span(cx);
    }

    /// Returns the payment that is known to have revoked or used an id.
    pub(crate) fn used_by(
        &self,
        reader: &dyn Reader,
        ledger: &dyn Ledger,
        payer: Numbered,
        id: RequestId,
    ) -> Option<PaymentId> {
        let in_memory = |id| {
            let key = RequestKey::new(&payer.0, id)?;
            self.ahead.get(&key).map(|(_, payment)| payment).or(self.applied.get(&key)).copied()
        };
        let stored = || {
            let bound_us = self.newest_us.max(ledger.standing(payer).newest_id_us);
            let may_be_there =
                |key: &RequestKey| key.time_us() <= bound_us && *key > self.forgotten;
            REQUESTS.get(reader, RequestKey::new(&payer.0, id).filter(may_be_there)?)
        };
        // A revocation is dated so far ahead that it never leaves memory.
        in_memory(id.revoked()).or_else(|| in_memory(id)).or_else(stored)
    }

    pub(crate) fn spent(
        &self,
        reader: &dyn Reader,
        ledger: &dyn Ledger,
        now: u64,
        payer: Numbered,
        id: RequestId,
    ) -> Option<Spent> {
        let (RequestSpan { floor_us, lowered_us, .. }, time_us) = (self.span, id.time_us());
        let is_too_old = time_us <= floor_us
            || (now.saturating_add(AHEAD_US_MAX) < time_us && time_us <= lowered_us);
        let used = self.used_by(reader, ledger, payer, id);
        used.map(Spent::By).or((is_too_old && !id.is_nil()).then_some(Spent::TooOld))
    }

    /// Returns why this replica refuses a payment because of its id. The payment's seq must be
    /// unused, because otherwise the payment itself may be what has used the id.
    pub(crate) fn refuses(&self, cx: &Cx<'_>, payer: Numbered, payment: &Payment) -> Option<Spent> {
        self.spent(cx.reader, cx.ledger, cx.now, payer, payment.used_id())
    }

    pub(crate) fn add_applied(&mut self, payer: &Address, id: RequestId, payment: PaymentId) {
        if let Some(key) = RequestKey::new(payer, id) {
            self.applied.insert(key, payment);
        }
    }

    pub(crate) fn undo(&mut self, is_undone: impl Fn(&PaymentId) -> bool) {
        self.applied.remove_if(is_undone);
    }

    /// Drops the ids of an earlier step's cuts from memory, because their rows can be read now.
    pub(crate) fn begin_step(&mut self) {
        if !self.leaving.is_empty() {
            self.applied.shrink_to(capacity_after_cut(self.applied.len()));
            take(&mut self.leaving).iter().for_each(|key| _ = self.applied.remove(key));
        }
    }

    /// Lets a used id leave memory with the next step, and raises its payer's bound above it.
    fn leave(&mut self, cx: &mut Cx<'_>, payer: Numbered, key: RequestKey, payment: PaymentId) {
        self.applied.insert(key, payment);
        self.leaving.push(key);
        if !cx.ledger.raise_newest_id(payer, key.time_us()) {
            self.newest_us = self.newest_us.max(key.time_us());
        }
    }

    /// Records the ids of a cut that has just been executed, in the same commit as the cut.
    pub(crate) fn add_cut(&mut self, cx: &mut Cx<'_>, epoch: Epoch, payments: &[JoinedPayment]) {
        cx.effects.writes.append(&mut self.adopted);
        self.span.epoch = epoch;
        let first_ahead = RequestKey::first_at(cx.now.saturating_add(1_000));
        let later = self.ahead.split_off(&first_ahead);
        for (key, (payer, payment)) in std::mem::replace(&mut self.ahead, later) {
            self.leave(cx, payer.into(), key, payment);
        }
        for payments in payments.chunks(PREFETCH_MAX) {
            cx.ledger.prefetch(&Vec::from_iter(payments.iter().map(|joined| joined.payer)));
            for joined @ JoinedPayment { slot, id, payer, .. } in payments {
                let Some(key) = joined.request_key() else { continue };
                self.span.count = self.span.count.saturating_add((key > self.forgotten).into());
                if key < first_ahead {
                    self.leave(cx, Numbered(slot.payer, *payer), key, *id);
                } else {
                    self.ahead.insert(key, (slot.payer, *id));
                    self.applied.remove(&key);
                }
            }
        }
        // A floor in the future would stop all payments. It can only stem from a time when a
        // quorum's clocks were ahead, so lower it once our peers have confirmed our clock. The
        // forgotten ids that are dated after the new floor lose their protection once our clock
        // reaches their time.
        let latest_us = cx.now.saturating_add(AHEAD_US_MAX);
        if self.span.floor_us > latest_us && cx.is_voting() {
            self.span.lowered_us = self.span.lowered_us.max(self.span.floor_us);
            self.span.floor_us = latest_us;
            self.gaps.clear();
            self.set_forgotten(cx, self.forgotten.min(RequestKey::first_at(latest_us)));
        }
        self.store_span(cx);
        self.forget_in(cx, AFTER_CUT_US);
    }

    /// Returns the number of ids beyond `Params::retain_ids`. Ids that are dated ahead do not
    /// count, because otherwise one payer could crowd out all others for good.
    fn excess(&self, cx: &Cx<'_>) -> u64 {
        let due = self.span.count.saturating_sub(self.ahead.len() as u64);
        due.saturating_sub(cx.id.params.retain_ids)
    }

    fn forget_in(&mut self, cx: &mut Cx<'_>, wait_us: u64) {
        if self.excess(cx) > 0 && !std::mem::replace(&mut self.is_forgetting, true) {
            cx.arm(wait_us, Timer::Ids);
        }
    }

    /// Forgets a slice of the oldest ids, and raises the floor to the latest of them in the same
    /// commit.
    pub(crate) fn forget(&mut self, cx: &mut Cx<'_>) {
        self.is_forgetting = false;
        let age_us = cx.id.params.ids_kept_us_min;
        let young = RequestKey::first_at(cx.now.min(cx.clocks.cut_us()).saturating_sub(age_us));
        let old_rows = |limit| {
            let keys = REQUESTS.scan(cx.reader).after(self.forgotten).limit(limit).keys();
            Vec::from_iter(keys.take_while(|key| *key < young))
        };
        // Look at one row first, because with a small limit the oldest row is often too young.
        if old_rows(1).is_empty() {
            return;
        }
        let limit = usize::try_from(self.excess(cx)).map_or(SLICE_ROWS, |ids| ids.min(SLICE_ROWS));
        let old = old_rows(limit);
        let Some(&last) = old.last() else { return };
        if !planted(Bug::PruneWithoutFloor) {
            self.span.floor_us = self.span.floor_us.max(last.time_us());
        }
        self.gaps.iter_mut().for_each(|gap| gap.floor_us = gap.floor_us.max(last.time_us()));
        self.span.count = self.span.count.saturating_sub(old.len() as u64);
        self.set_forgotten(cx, last);
        self.store_span(cx);
        self.forget_in(cx, PACE_US);
    }

    fn set_forgotten(&mut self, cx: &mut Cx<'_>, last: RequestKey) {
        self.forgotten = last;
        cx.write(FORGOTTEN_IDS.put((), &last));
    }

    fn store_span(&self, cx: &mut Cx<'_>) {
        cx.write(REQUEST_SPAN.put((), &self.span));
        if REQUEST_GAPS.get(cx.reader, ()).unwrap_or_default() != self.gaps {
            cx.write(REQUEST_GAPS.put((), &self.gaps));
        }
    }

    pub(crate) fn floor_us(&self) -> u64 {
        self.span.floor_us
    }
}
