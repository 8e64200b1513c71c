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
//! Each id in a cut gets a row in `REQUESTS`, which outlasts its epoch. The rows are written
//! late (`index.rs`), so recent ids are kept in memory too. A new id can then be checked without
//! reading the store.

use crate::context::Cx;
use crate::planted::{Bug, planted};
use crate::ports::{JoinedPayment, Reader, RequestKey, Write};
use crate::stored::{REQUEST_GAPS, REQUEST_SPAN, REQUESTS, RequestGap, RequestSpan};
use crate::table::Table;
use smt_types::clock::MAX_DRIFT_US;
use smt_types::{Address, Epoch, Payment, PaymentId, RequestId};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

const RECENT_US: u64 = 15_000_000;

/// How far a floor can be ahead of a correct clock, in microseconds.
const AHEAD_US_MAX: u64 = 3 * MAX_DRIFT_US;

const SLICE_ROWS: usize = 1024;

/// The fewest old ids in a batch for which one scan of the store is cheaper than a look-up of each.
const SCAN_IDS_MIN: usize = 4;

/// The number of rows that are scanned for each such id. Together they cost about half a look-up.
const SCAN_ROWS_PER_ID: usize = 8;

/// Why a replica refuses a request id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spent {
    /// This payment has used the id. It is applied here, but need not be final yet.
    By(PaymentId),
    /// The id is at or below the floor, so the replica cannot tell whether it has been used.
    TooOld,
}

/// Returns the writes that copy the written ids and the floor from the store `old` to a new one.
/// Returns `None` unless `old` has the ids up to the cut of `epoch`.
pub(crate) fn inherit(old: &dyn Reader, epoch: Epoch) -> Option<impl Iterator<Item = Write>> {
    let span = REQUEST_SPAN.get(old, ()).filter(|span| span.epoch == epoch)?;
    let written = REQUESTS.scan(old).rows().map(|(key, payment)| REQUESTS.put(key, &payment));
    let span = REQUEST_SPAN.put((), &RequestSpan { epoch: Epoch(0), ..span });
    Some(written.chain([span]))
}

/// Returns the rows that `store` lacks for the ids of `payments`, which one cut has kept.
pub fn missing_rows<'a>(
    store: &'a dyn Reader,
    payments: impl Iterator<Item = &'a Payment> + 'a,
) -> impl Iterator<Item = Write> + 'a {
    payments.filter_map(move |payment| {
        let key = RequestKey::new(&payment.payer.address(), payment.used_id())?;
        (!REQUESTS.has(store, key)).then(|| REQUESTS.put(key, &payment.id()))
    })
}

#[derive(Clone, Copy, Debug)]
struct Use {
    payment: PaymentId,
    /// The cut whose index rows include this id, or `None` while it is in no cut.
    epoch: Option<Epoch>,
}

/// The ids in memory, grouped by the second of their time. One ordered map of all ids would cost
/// several cache misses for each look-up.
#[derive(Clone, Debug, Default)]
struct Recent {
    seconds: BTreeMap<u64, Table<RequestKey, Use>>,
    len: usize,
}

fn second(time_us: u64) -> u64 {
    time_us / 1_000_000
}

impl Recent {
    fn get(&self, key: &RequestKey) -> Option<&Use> {
        self.seconds.get(&second(key.time_us()))?.get(key)
    }

    /// Records a use of an id. A use that is in no cut may be undone, so it never replaces a use in
    /// a cut.
    fn insert(&mut self, key: RequestKey, new: Use) {
        let second = second(key.time_us());
        if !self.seconds.contains_key(&second) {
            // A second usually has about as many ids as the one before, and growing is expensive.
            let expected = self.seconds.get(&second.saturating_sub(1)).map_or(0, Table::len);
            self.seconds.entry(second).or_default().reserve(expected);
        }
        let ids = self.seconds.entry(second).or_default();
        let used = ids.entry(key).or_insert_with(|| {
            self.len = self.len.saturating_add(1);
            new
        });
        if new.epoch.is_some() || used.epoch.is_none() {
            *used = new;
        }
    }

    fn remove(&mut self, key: &RequestKey) {
        let ids = self.seconds.get_mut(&second(key.time_us()));
        if ids.and_then(|ids| ids.remove(key)).is_some() {
            self.len = self.len.saturating_sub(1);
        }
    }

    /// Removes the uses for which `is_gone` holds, among the seconds before that of `end_us`.
    /// Returns the start of the first second that has lost one.
    fn remove_before(&mut self, end_us: u64, is_gone: impl Fn(&Use) -> bool) -> Option<u64> {
        let mut first_us = None;
        let is_emptied = |second: &u64, ids: &mut Table<RequestKey, Use>| {
            let removed = ids.remove_if(&is_gone);
            self.len = self.len.saturating_sub(removed);
            first_us = first_us.or((removed > 0).then(|| second.saturating_mul(1_000_000)));
            ids.is_empty()
        };
        self.seconds.extract_if(..second(end_us), is_emptied).for_each(drop);
        first_us
    }

    fn count_after(&self, time_us: u64) -> u64 {
        // Subtract the earlier ids from the total, because the later ones can span any number of
        // seconds.
        let due = self.seconds.range(..=second(time_us)).map(|(_, ids)| ids.len()).sum();
        self.len.saturating_sub(due) as u64
    }
}

/// A copy of all the store's rows in a range of keys.
#[derive(Clone, Debug)]
struct Scanned {
    keys: RangeInclusive<RequestKey>,
    rows: Table<RequestKey, PaymentId>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Requests {
    span: RequestSpan,
    gaps: Vec<RequestGap>,
    /// The ids that are later than `stored_us`, and all whose rows the store may lack.
    recent: Recent,
    /// The latest time that an id can have if it is only in the store.
    stored_us: u64,
    /// How many ids were dated ahead at the newest cut, and so cannot be forgotten yet.
    ahead: u64,
    /// The rows that the store still lacks, for ids that came with a fetched state.
    adopted: Vec<Write>,
    /// The key after which the search for the oldest rows resumes, so that it skips deleted rows.
    oldest: RequestKey,
    /// The rows that were read ahead. They are dropped whenever ids are evicted from `recent`,
    /// because the copy may lack those.
    scanned: Option<Scanned>,
}

impl Requests {
    /// Loads the floor at startup. If the ledger's state has come from elsewhere, as from peers or
    /// from an earlier network without `inherit`, the ids of that state are unknown. The floor
    /// then rises above them.
    pub(crate) fn restore(cx: &Cx<'_>) -> Requests {
        let (newest_us, ahead) = cx.ledger.request_ids();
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
            let new = ahead.iter().filter(|(key, _)| !REQUESTS.has(cx.reader, *key));
            adopted.extend(new.map(|(key, payment)| REQUESTS.put(*key, payment)));
            span.count = span.count.saturating_add(adopted.len() as u64);
        }
        let epoch = Some(if adopted.is_empty() { epoch } else { epoch.next().unwrap_or(epoch) });
        let mut recent = Recent::default();
        for (key, payment) in ahead {
            recent.insert(key, Use { payment, epoch });
        }
        let ahead = recent.len as u64;
        Requests { span, gaps, recent, stored_us: newest_us, ahead, adopted, ..Requests::default() }
    }

    /// Handles [`Input::Learned`](crate::Input::Learned).
    pub(crate) fn on_learned(&mut self, cx: &mut Cx<'_>, epochs: RangeInclusive<Epoch>, rows: u64) {
        self.span.count = self.span.count.saturating_add(rows);
        (self.oldest, self.scanned) = (RequestKey::default(), None);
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

    /// Reads the rows around a batch's old ids with one scan, if those ids are from the same two
    /// seconds. That is usual when a list of earlier orders is paid.
    pub(crate) fn read_ahead(&mut self, cx: &Cx<'_>, keys: impl Iterator<Item = RequestKey>) {
        let old: Vec<_> = keys.filter(|key| key.time_us() <= self.stored_us).collect();
        let (Some(&first), Some(&last)) = (old.iter().min(), old.iter().max()) else { return };
        let is_dense = second(last.time_us()).abs_diff(second(first.time_us())) <= 1;
        if old.len() < SCAN_IDS_MIN || !is_dense {
            return;
        }
        self.scanned.take_if(|scanned| !scanned.keys.contains(&first));
        let from = match &self.scanned {
            Some(scanned) if scanned.keys.contains(&last) => return,
            Some(scanned) => *scanned.keys.end(),
            None => first,
        };
        let limit = old.len().saturating_mul(SCAN_ROWS_PER_ID);
        let rows = Vec::from_iter(REQUESTS.scan(cx.reader).from(from).limit(limit).rows());
        // With fewer rows than the limit, the store has no later ones.
        let mut end = if rows.len() < limit { last } else { from };
        let scanned =
            self.scanned.get_or_insert_with(|| Scanned { keys: first..=first, rows: Table::new() });
        for (key, payment) in rows {
            scanned.rows.insert(key, payment);
            end = end.max(key);
        }
        scanned.keys = *scanned.keys.start()..=end;
    }

    pub(crate) fn spent(
        &self,
        reader: &dyn Reader,
        now: u64,
        payer: &Address,
        id: RequestId,
    ) -> Option<Spent> {
        let (key, time_us) = (RequestKey::new(payer, id)?, id.time_us());
        let stored = || match &self.scanned {
            _ if time_us > self.stored_us => None,
            Some(scanned) if scanned.keys.contains(&key) => scanned.rows.get(&key).copied(),
            _ => REQUESTS.get(reader, key),
        };
        let used = self.recent_use(payer, id).or_else(stored);
        let RequestSpan { floor_us, lowered_us, .. } = self.span;
        let is_too_old = time_us <= floor_us
            || (now.saturating_add(AHEAD_US_MAX) < time_us && time_us <= lowered_us);
        used.map(Spent::By).or(is_too_old.then_some(Spent::TooOld))
    }

    /// Returns why this replica refuses a payment because of its id. The payment's seq must be
    /// unused, because otherwise the payment itself may be what has used the id.
    pub(crate) fn refuses(&self, cx: &Cx<'_>, payer: &Address, payment: &Payment) -> Option<Spent> {
        self.spent(cx.reader, cx.now, payer, payment.used_id())
    }

    /// Returns the payment that has revoked or used an id, if that is known without reading the
    /// store. Revocations always are.
    pub(crate) fn recent_use(&self, payer: &Address, id: RequestId) -> Option<PaymentId> {
        let user = |id| Some(self.recent.get(&RequestKey::new(payer, id)?)?.payment);
        user(id.revoked()).or_else(|| user(id))
    }

    pub(crate) fn add_applied(&mut self, payer: &Address, id: RequestId, payment: PaymentId) {
        if let Some(key) = RequestKey::new(payer, id) {
            self.recent.insert(key, Use { payment, epoch: None });
        }
    }

    pub(crate) fn undo(&mut self, is_undone: impl Fn(&PaymentId) -> bool) {
        self.recent
            .remove_before(u64::MAX, |used| used.epoch.is_none() && is_undone(&used.payment));
    }

    /// Records the ids of a cut whose rows are not written yet, and returns their number.
    pub(crate) fn add_unwritten(&mut self, epoch: Epoch, payments: &[JoinedPayment]) -> u64 {
        let mut rows = 0u64;
        for joined in payments {
            let Some(key) = joined.request_key() else { continue };
            self.recent.insert(key, Use { payment: joined.id, epoch: Some(epoch) });
            rows = rows.saturating_add(1);
        }
        rows
    }

    /// Records the ids of a cut that has just been executed, in the same commit as the cut.
    pub(crate) fn add_cut(&mut self, cx: &mut Cx<'_>, epoch: Epoch, payments: &[JoinedPayment]) {
        let rows = self.add_unwritten(epoch, payments);
        self.span.count = self.span.count.saturating_add(rows);
        self.ahead = self.recent.count_after(cx.now);
        // Rewrite the adopted rows until the store shows them, because they are committed late.
        self.adopted.retain(|row| cx.reader.get(row.column, &row.key).is_none());
        cx.effects.writes.extend_from_slice(&self.adopted);
        if self.adopted.is_empty() {
            self.span.epoch = epoch;
        }
        // A floor in the future would stop all payments. It can only stem from a time when a
        // quorum's clocks were ahead, so lower it once our peers have confirmed our clock. The
        // forgotten ids that are dated after the new floor lose their protection once our clock
        // reaches their time.
        let latest_us = cx.now.saturating_add(AHEAD_US_MAX);
        if self.span.floor_us > latest_us && cx.is_voting() {
            self.span.lowered_us = self.span.lowered_us.max(self.span.floor_us);
            (self.span.floor_us, self.oldest) = (latest_us, RequestKey::default());
            self.gaps.clear();
        }
        self.store_span(cx);
    }

    /// Drops old ids from memory. The store must have the rows of all cuts up to `stored`.
    pub(crate) fn evict(&mut self, cx: &Cx<'_>, stored: Epoch) {
        let old_us = cx.clocks.cut_us().saturating_sub(RECENT_US);
        let is_written = |used: &Use| used.epoch.is_some_and(|epoch| epoch <= stored);
        // A cut can include an id that is older than the ids already deleted. So move `oldest`
        // back, or `forget` would skip its row.
        if let Some(first_us) = self.recent.remove_before(old_us, is_written) {
            self.oldest = self.oldest.min(RequestKey::first_at(first_us));
        }
        (self.stored_us, self.scanned) = (self.stored_us.max(old_us), None);
    }

    /// Deletes a slice of the oldest ids beyond `Params::retain_ids`, and raises the floor to the
    /// latest of them in the same commit. Ids that are dated ahead do not count, because otherwise
    /// one payer could crowd out all others for good.
    pub(crate) fn forget(&mut self, cx: &mut Cx<'_>) {
        let excess =
            self.span.count.saturating_sub(self.ahead).saturating_sub(cx.id.params.retain_ids);
        let age_us = cx.id.params.ids_kept_us_min;
        let young = RequestKey::first_at(cx.now.min(cx.clocks.cut_us()).saturating_sub(age_us));
        let old_rows = |limit| {
            let keys = REQUESTS.scan(cx.reader).after(self.oldest).limit(limit).keys();
            Vec::from_iter(keys.take_while(|key| *key < young))
        };
        // Look at one row first, because with a small limit the oldest row is often too young.
        if excess == 0 || old_rows(1).is_empty() {
            return;
        }
        for key in old_rows(usize::try_from(excess).map_or(SLICE_ROWS, |rows| rows.min(SLICE_ROWS)))
        {
            if !planted(Bug::PruneWithoutFloor) {
                self.span.floor_us = self.span.floor_us.max(key.time_us());
            }
            self.gaps.iter_mut().for_each(|gap| gap.floor_us = gap.floor_us.max(key.time_us()));
            self.span.count = self.span.count.saturating_sub(1);
            self.recent.remove(&key);
            // Resume behind this key, because the reader shows the row until the step ends.
            self.oldest = key;
            cx.write(REQUESTS.delete(key));
        }
        self.store_span(cx);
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
