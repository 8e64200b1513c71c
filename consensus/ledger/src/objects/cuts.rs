//! Keeps the state of a shard's objects at each epoch cut, with the Merkle trie that commits to it.
//!
//! The state of all objects is one copy-on-write map, [`States`]. The trie maps the
//! hash of each row's key, which includes the object's address, to the hash of its value.
//!
//! Log entries change the live state first, so [`Objects`] keeps each entry's changes until a cut
//! includes that entry. A cut is then executed in three steps:
//!
//! 1. `settle` collects the cut's changes in a `Settlement`.
//! 2. `enter` is called repeatedly. Each call writes some changes into the cut's map and into the
//!    trie.
//! 3. `finish` makes the result the newest cut.
//!
//! The payments and messages that a cut delivers to objects are [arrivals](super::arrivals). Unlike
//! other changes, they appear in a cut first, and are then copied into the live state.
//!
//! Recent cuts stay in memory, for proofs, replays and state sync.

use super::budgets;
use super::live::LiveObjects;
use super::map::PAGE_BYTES;
use super::pinned::Pinned;
use super::requests::{self, UsedId};
use super::room::Room;
use super::runs::{Lent, Run, Runs};
use super::size::row_cost;
use super::state::{Changes, States, full_key, row_key};
use crate::error::LedgerError;
use crate::past;
use crate::tries::build_trie;
use smt_consensus::planted::{Bug, planted};
use smt_consensus::ports::{ObjectChanges, Runner};
use smt_trie::{Key, Leaf, Proof, Settings, Trie, View};
use smt_types::credit::Credit;
use smt_types::proof::{trie_key, value_digest};
use smt_types::{
    Address, Amount, Budgets, Canonical, Digest, Epoch, Limits, LogPoint, Rules, ShardAddress,
};
use std::collections::VecDeque;
use std::mem::take;
use std::sync::Arc;

/// An estimate of the bytes that copy-on-write duplicates when a row changes while the previous cut
/// is kept. It covers the row's page, and the nodes above the row in the map and in the trie. The
/// row's old value is counted separately.
const PATH_BYTES: u64 = PAGE_BYTES as u64 + (1 << 10);

/// Limits how often `Objects::rebase` rebuilds the live state. Rebuilding must reapply every change
/// that is in no cut yet. If there are n such changes, it waits until cuts have included at least
/// `REBASE_RATIO` · n changes since the last rebuild.
const REBASE_RATIO: usize = 8;

const PAST_CUTS_MAX: usize = 4_096;

/// The work of writing a changed row into a cut's state and trie. The unit of work is the time that
/// it takes to hash and copy one byte.
const ROW_WORK: usize = 2_048;

/// The work of finding that a row is unchanged, in the same unit as `ROW_WORK`.
const UNCHANGED_ROW_WORK: usize = 256;

/// A key and its new value, which is `None` if the row is deleted.
type Row = (Vec<u8>, Option<Vec<u8>>);

/// The changes that a cut makes to the objects, and the progress of entering them into the trie.
#[derive(Clone, Debug, Default)]
pub(crate) struct Settlement {
    end: LogPoint,
    pub(crate) time_us: u64,
    states: States,
    /// The changes that are not entered yet. Some of them can turn out to equal the previous cut's
    /// value.
    remaining: Changes,
    changed: Vec<Row>,
    pub(crate) old_rows: Vec<Row>,
    /// The extra memory needed to keep the previous cut as well as this cut, in bytes.
    replaced: u64,
    /// The rows of the payments and messages that the cut delivers to objects, and those about its
    /// request ids.
    arrivals: Changes,
    /// One hash for each of the cut's operations. It is the key under which the shard's history
    /// records the operation and its outcome.
    pub(crate) operations: Vec<Key>,
}

impl Settlement {
    pub(crate) fn at(self, time_us: u64) -> Settlement {
        Settlement { time_us, ..self }
    }

    /// Adds a change of the shard's budgets. Call it before any row is entered. Like an arrival,
    /// the change reaches the live state when the cut is finished.
    pub(crate) fn change_budgets(&mut self, new: Budgets) {
        for changes in [&mut self.remaining, &mut self.arrivals] {
            changes.insert(budgets::key(), Some(new.to_bytes().into()));
        }
    }

    pub(crate) fn is_entered(&self) -> bool {
        self.remaining.is_empty()
    }
}

/// A cut that has changed some object, with the state of all objects after it.
#[derive(Clone, Debug)]
struct Cut {
    epoch: Epoch,
    time_us: u64,
    end: u64,
    states: States,
    /// The extra memory needed to keep the previous cut as well as this one, in bytes.
    replaced: u64,
}

/// A shard's objects, in the live state and at recent cuts.
#[derive(Clone, Debug)]
pub(crate) struct Objects {
    live: LiveObjects,
    /// The arrivals that wait to be applied to the live state, because another thread is running
    /// log entries on a copy of it (see `lend`). It is `None` while no copy is lent out.
    lent: Option<Changes>,
    /// The results of the log entries that have run but are in no cut yet.
    ahead: VecDeque<Run>,
    /// The number of changes that cuts have included since [`Objects::rebase`] last rebuilt the
    /// live state. It estimates how many pages the two states no longer share.
    unshared: usize,
    /// Whether a cut has finished since `rebase` last considered rebuilding the live state.
    is_rebase_due: bool,
    trie: Trie,
    /// The trie's root at the newest cut. It is kept separately, because the trie changes while the
    /// next cut executes.
    root: Digest,
    end: LogPoint,
    /// The recent cuts that changed any object, oldest first. The trie retains their versions.
    cuts: VecDeque<Cut>,
    past_us_max: u64,
    pub(crate) past_bytes_max: u64,
    pinned: Option<u64>,
    rules: Rules,
    /// The budgets at the newest cut. They are cached because the sequencer asks for them with
    /// every item.
    budgets: Budgets,
}

/// Returns the trie's leaf for a row with this value. Its sum is 0, because only accounts hold
/// money.
fn leaf(value: &[u8]) -> Leaf<[u8; 32]> {
    Leaf { value: value_digest(value).0, sum: 0 }
}

impl Objects {
    pub(crate) fn new(
        shard: ShardAddress,
        limits: Limits,
        epoch: Epoch,
        (rules, states, end): (Rules, States, LogPoint),
    ) -> Result<Objects, LedgerError> {
        let leaves = states.iter().map(|(key, value)| (row_key(&key), leaf(value)));
        let mut trie = build_trie(Settings::small(0), leaves)
            .map_err(|source| LedgerError::Accounts { shard, source })?;
        trie.retain(epoch.0);
        let root = Digest(trie.root().hash);
        let cuts = VecDeque::from([Cut {
            epoch,
            time_us: 0,
            end: end.position,
            states: states.clone(),
            replaced: 0,
        }]);
        let live = LiveObjects::new(shard, limits, rules, states, end.position);
        Ok(Objects {
            budgets: live.budgets(),
            live,
            lent: None,
            ahead: VecDeque::new(),
            unshared: 0,
            is_rebase_due: false,
            trie,
            root,
            end,
            cuts,
            past_us_max: past::age_us_max(shard),
            past_bytes_max: past::PastBytes::DEFAULT_MAX.objects,
            pinned: None,
            rules,
        })
    }

    pub(crate) fn with_fee_account(mut self, account: Option<Address>) -> Objects {
        self.live.fee_account = account;
        self
    }

    pub(crate) fn parts(&self) -> (Digest, LogPoint) {
        (self.root, self.end)
    }

    pub(crate) fn rules(&self) -> Rules {
        self.rules
    }

    pub(crate) fn budgets(&self) -> Budgets {
        self.budgets
    }

    pub(crate) fn change_rules(&mut self, rules: Rules) {
        self.rules = rules;
        self.live.change_rules(rules);
    }

    pub(crate) fn live(&self) -> &LiveObjects {
        &self.live
    }

    /// Lends out a copy of the live state, on which another thread runs the next log entries.
    pub(crate) fn lend(&mut self) -> Arc<dyn Runner> {
        self.lent.get_or_insert_default();
        Arc::new(Lent(self.live.clone()))
    }

    /// Adopts the copy from `lend` as the live state, after log entries have run on it.
    ///
    /// Arrivals that cuts have delivered in the meantime are then applied on top. The log entries
    /// that ran on the copy cannot depend on these arrivals, so applying them late gives the same
    /// state.
    pub(crate) fn take_back(&mut self, changes: ObjectChanges) {
        let Runs { live, runs } =
            Arc::unwrap_or_clone(changes.downcast().expect("a ledger gets back what it has lent"));
        self.live = live;
        self.live.apply(self.lent.take().unwrap_or_default());
        self.ahead.extend(runs);
        self.rebase();
    }

    /// Saves memory by rebuilding the live state from the newest cut and the later log entries. The
    /// content does not change.
    ///
    /// The live state and the cuts apply each change to their own copy-on-write map, so over time
    /// they would hold two copies of every page. After the rebuild they share their pages again. It
    /// is skipped while a copy is lent out, if no cut has finished, or if it would cost too much
    /// (`REBASE_RATIO`).
    fn rebase(&mut self) {
        if self.lent.is_some() || !take(&mut self.is_rebase_due) {
            return;
        }
        let changes_to_reapply: usize = self.ahead.iter().map(|run| run.changes.len()).sum();
        if changes_to_reapply > self.unshared / REBASE_RATIO {
            return;
        }
        let mut states = self.newest().clone();
        for (key, value) in self.ahead.iter().flat_map(|run| &run.changes) {
            states.set(key, value.as_ref());
        }
        (self.live.states, self.unshared) = (states, 0);
    }

    #[cfg(test)]
    pub(crate) fn run(&mut self, entry: &smt_types::log::Entry) -> Vec<smt_consensus::ports::Ran> {
        let (ran, changes) = self.lend().run(&[Arc::new(entry.clone())]);
        self.take_back(changes);
        ran.into_iter().flat_map(|executed| executed.ran).collect()
    }

    /// Returns the results of the entries in a cut whose log ends at `end`. All of these entries
    /// must have run.
    fn runs(&self, end: LogPoint) -> impl Iterator<Item = &Run> {
        self.ahead.iter().take_while(move |run| run.position <= end.position)
    }

    pub(crate) fn sent(&self, end: LogPoint) -> Vec<Credit> {
        self.runs(end).flat_map(|run| run.sent.clone()).collect()
    }

    /// Returns the price of the gas spent in a cut whose log ends at `end`. The registry holds the
    /// money that was paid for gas, and the cut moves this amount to the account that collects the
    /// fees.
    pub(crate) fn gas_fees(&self, end: LogPoint) -> Amount {
        self.runs(end)
            .try_fold(Amount::ZERO, |sum, run| sum.checked_add(run.gas_fees))
            .expect("the registry's account holds them")
    }

    /// Returns how many more messages the objects' queues can accept in the next cut. All replicas
    /// must get the same result, but their live states may have run the log up to different
    /// entries. So the result is computed from the newest cut.
    pub(crate) fn room(&self) -> Room<'_> {
        Room::new(self.newest(), self.live.limits.arrivals_max)
    }

    pub(crate) fn settle(&self, end: LogPoint, arrivals: Changes) -> Settlement {
        let last = if planted(Bug::LiveObjectState) {
            LogPoint { position: u64::MAX, ..end }
        } else {
            end
        };
        let mut remaining = arrivals.clone();
        let changes = self.runs(last).flat_map(|run| &run.changes);
        remaining.extend(changes.map(|(key, value)| (key.clone(), value.clone())));
        let operations = self.runs(end).flat_map(|run| run.operations.iter().copied()).collect();
        Settlement {
            end,
            states: self.newest().clone(),
            remaining,
            arrivals,
            operations,
            ..Settlement::default()
        }
    }

    pub(crate) fn record_ids(&self, cut_us: u64, used: impl Iterator<Item = UsedId>) -> Changes {
        requests::record(self.newest(), cut_us, used)
    }

    pub(crate) fn request_ids(&self) -> (u64, impl Iterator<Item = UsedId>) {
        (requests::time_us(self.newest(), &requests::newest_key()), requests::ahead(self.newest()))
    }

    pub(crate) fn restarted_us(&self) -> u64 {
        requests::time_us(self.newest(), &requests::restarted_key())
    }

    /// Returns how much of the byte budget has been used by log entries that are in no cut yet.
    pub(crate) fn uncut_bytes(&self) -> u64 {
        // Each state records the total bytes used since genesis.
        let [live, cut] = [&self.live.states, self.newest()]
            .map(|states| super::queue::budget(states).total.bytes);
        live.saturating_sub(cut)
    }

    fn newest(&self) -> &States {
        self.cuts.back().map_or(&self.live.states, |cut| &cut.states)
    }

    /// Writes the next changes of a cut into the cut's state and into the trie. One call handles
    /// about `count` small rows, or fewer large ones.
    pub(crate) fn enter(&mut self, settlement: &mut Settlement, count: usize) {
        let Settlement { states, remaining, changed, old_rows, replaced, .. } = settlement;
        let (mut leaves, mut work) = (Vec::new(), count.saturating_mul(ROW_WORK));
        while work > 0
            && let Some((key, value)) = remaining.pop_first()
        {
            let old = states.get(&key);
            if old == value.as_deref() {
                work = work.saturating_sub(UNCHANGED_ROW_WORK);
                continue;
            }
            let length = |value: Option<&[u8]>| value.map_or(0, <[u8]>::len);
            work = work.saturating_sub(ROW_WORK).saturating_sub(length(value.as_deref()));
            *replaced = replaced
                .saturating_add(row_cost(key.len(), length(old)))
                .saturating_add(PATH_BYTES);
            leaves.push((row_key(&key), value.as_deref().map(leaf)));
            changed.push((key.to_vec(), value.as_deref().map(<[u8]>::to_vec)));
            old_rows.push((key.to_vec(), old.map(<[u8]>::to_vec)));
            states.set(&key, value.as_ref());
        }
        self.trie.update(&leaves).expect("values are short and without a sum");
    }

    /// Completes a cut whose changes are all in the trie. Returns the changed rows for the store.
    pub(crate) fn finish(&mut self, epoch: Epoch, settlement: Settlement) -> Vec<Row> {
        let Settlement { end, time_us, states, changed, replaced, arrivals, .. } = settlement;
        match &mut self.lent {
            Some(waiting) => waiting.extend(arrivals),
            None => drop(self.live.apply(arrivals)),
        }
        (self.root, self.end) = (Digest(self.trie.root().hash), end);
        let taken =
            self.ahead.drain(..self.ahead.partition_point(|run| run.position <= end.position));
        self.unshared =
            taken.map(|run| run.changes.len()).fold(self.unshared, usize::saturating_add);
        if changed.is_empty() {
            return Vec::new();
        }
        self.trie.retain(epoch.0);
        self.budgets = budgets::get(&states, &self.live.limits);
        self.cuts.push_back(Cut { epoch, time_us, end: end.position, states, replaced });
        self.drop_old_cuts();
        self.is_rebase_due = true;
        self.rebase();
        changed
    }

    pub(crate) fn past_bytes(&self) -> u64 {
        self.cuts.iter().skip(1).map(|cut| cut.replaced).sum()
    }

    pub(crate) fn oldest(&self) -> Option<Epoch> {
        self.cuts.front().map(|cut| cut.epoch)
    }

    fn drop_old_cuts(&mut self) {
        let mut replaced = self.past_bytes();
        let since_us =
            self.cuts.back().map_or(0, |newest| newest.time_us.saturating_sub(self.past_us_max));
        while let Some(next) = self.cuts.get(1)
            && (replaced > self.past_bytes_max
                || self.cuts.len() > PAST_CUTS_MAX
                || next.time_us < since_us)
        {
            replaced = replaced.saturating_sub(next.replaced);
            self.cuts.pop_front();
        }
        let oldest = self.oldest().map(|epoch| epoch.0);
        self.trie.prune(oldest.into_iter().chain(self.pinned).min().unwrap_or_default());
    }

    #[cfg(all(test, target_os = "linux"))]
    pub(super) fn forget_past(&mut self) {
        self.cuts.drain(..self.cuts.len().saturating_sub(1));
        self.drop_old_cuts();
    }

    fn at(&self, epoch: Epoch) -> Option<(View<'_>, &States)> {
        let later = self.cuts.partition_point(|cut| cut.epoch <= epoch);
        let cut = self.cuts.get(later.checked_sub(1)?)?;
        Some((self.trie.view(cut.epoch.0)?, &cut.states))
    }

    /// Returns the state at the newest cut in memory that ends before the log entry at `position`.
    pub(crate) fn before(&self, position: u64) -> Option<LiveObjects> {
        let later = self.cuts.partition_point(|cut| cut.end < position);
        let cut = self.cuts.get(later.checked_sub(1)?)?;
        Some(self.live.at(cut.states.clone(), cut.end))
    }

    pub(crate) fn prove(
        &self,
        epoch: Epoch,
        object: &Address,
        key: &[u8],
    ) -> Option<(Option<Vec<u8>>, Proof)> {
        let (view, states) = self.at(epoch)?;
        let value = states.get(full_key(object, key).as_slice()).map(|value| value.to_vec());
        Some((value, view.prove(&trie_key(object, key))))
    }

    /// Keeps the newest cut readable until [`Objects::unpin`], even after it would normally be
    /// dropped.
    pub(crate) fn pin(&mut self) -> Pinned {
        let cut = self.cuts.back().expect("the newest cut is never forgotten");
        self.pinned = Some(cut.epoch.0);
        Pinned::new(cut.epoch.0, cut.states.clone())
    }

    pub(crate) fn unpin(&mut self) {
        self.pinned = None;
        self.drop_old_cuts();
    }

    pub(crate) fn view(&self, pinned: &Pinned) -> Option<View<'_>> {
        self.trie.view(pinned.version)
    }

    pub(crate) fn trie(&self) -> &Trie {
        &self.trie
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cut_is_forgotten_a_quarter_of_an_hour_after_it_was_replaced() {
        let empty = (Rules::OBJECTS, States::new(), LogPoint::default());
        let mut objects =
            Objects::new(ShardAddress::ROOT, Limits::DEVELOPMENT, Epoch(0), empty).unwrap();
        for (epoch, minute, oldest) in [(1u8, 100u64, 0), (2, 115, 0), (3, 116, 1), (4, 500, 3)] {
            let rows =
                std::iter::once((vec![epoch; 33].into(), Some(vec![epoch].into()))).collect();
            let mut settlement =
                objects.settle(LogPoint::default(), rows).at(minute.saturating_mul(60_000_000));
            objects.enter(&mut settlement, usize::MAX);
            objects.finish(Epoch(epoch.into()), settlement);
            assert_eq!(
                (0..5).find(|epoch| objects.at(Epoch(*epoch)).is_some()),
                Some(oldest),
                "in minute {minute}"
            );
        }
    }

    #[test]
    fn no_limit_on_memory_drops_the_newest_or_the_pinned_cut() {
        for (bytes_max, oldest) in [(0, 9), (PATH_BYTES.saturating_mul(3), 7)] {
            let empty = (Rules::OBJECTS, States::new(), LogPoint::default());
            let mut objects =
                Objects::new(ShardAddress::ROOT, Limits::DEVELOPMENT, Epoch(0), empty).unwrap();
            objects.past_bytes_max = bytes_max;
            let pinned = objects.pin();
            for epoch in 1..=9u8 {
                let row = (vec![1u8; 33].into(), Some(vec![epoch].into()));
                let mut settlement = objects.settle(LogPoint::default(), Changes::from([row]));
                objects.enter(&mut settlement, usize::MAX);
                objects.finish(Epoch(epoch.into()), settlement);
                assert!(objects.past_bytes() <= bytes_max);
            }
            assert_eq!((0..=9).find(|epoch| objects.at(Epoch(*epoch)).is_some()), Some(oldest));
            assert!(objects.view(&pinned).is_some());
        }
    }

    #[test]
    fn a_slice_of_a_cut_has_few_large_rows() {
        let cut = |count| {
            let empty = (Rules::OBJECTS, States::new(), LogPoint::default());
            let mut objects =
                Objects::new(ShardAddress::ROOT, Limits::DEVELOPMENT, Epoch(0), empty).unwrap();
            let rows =
                (1..=8u8).map(|byte| (vec![byte; 33].into(), Some(vec![byte; 64 << 10].into())));
            let (mut settlement, mut slices) =
                (objects.settle(LogPoint::default(), rows.collect()), 0u32);
            while !settlement.is_entered() {
                objects.enter(&mut settlement, count);
                slices = slices.saturating_add(1);
            }
            (slices, (objects.finish(Epoch(1), settlement), objects.parts()))
        };
        let ((one, whole), (many, sliced)) = (cut(usize::MAX), cut(64));
        assert_eq!((one, many), (1, 4));
        assert!(whole == sliced);
    }
}
