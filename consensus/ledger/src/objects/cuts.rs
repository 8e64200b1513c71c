//! The objects' state at each epoch cut, with the trie that commits to it: H(ObjectKey, object ‖
//! key) → H(ObjectValue, value).
//!
//! The live state runs ahead of the cuts, so [`Objects`] keeps each entry's changes until a cut
//! includes it. It also keeps recent cuts, for proofs, replays and state sync.

use super::budgets;
use super::live::LiveObjects;
use super::map::PAGE_BYTES;
use super::pinned::Pinned;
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

/// Most memory for earlier cuts, which serve proofs and replays.
const PAST_BYTES_MAX: u64 = 256 << 20;

/// What a changed row costs beside its old version: copies of its page, and of the nodes above it
/// in the map and in the trie.
const PATH_BYTES: u64 = PAGE_BYTES as u64 + (1 << 10);

/// The live state is rebased once cuts have taken so many times as many changes as would have to be
/// applied again.
const REBASE_RATIO: usize = 8;

/// Cuts that are remembered.
const PAST_CUTS_MAX: usize = 4_096;

/// Entering a changed row takes about as long as hashing and copying so many bytes.
const ROW_WORK: usize = 2_048;

/// The same for finding that a row has not changed.
const LOOK_WORK: usize = 256;

/// A key and its new value; none if it is deleted.
type Row = (Vec<u8>, Option<Vec<u8>>);

/// What a cut does to the objects.
#[derive(Clone, Debug, Default)]
pub(crate) struct Settlement {
    end: LogPoint,
    pub(crate) time_us: u64,
    /// Those of the cut before, with the changes that are entered.
    states: States,
    /// Changes that are not entered yet. Some restore the value of the cut before.
    open: Changes,
    /// The entered rows that differ from the cut before, for the store.
    changed: Vec<Row>,
    /// See [`Cut::replaced`].
    replaced: u64,
    /// Rows of the payments and messages that it brings for objects. Only these are not in the live
    /// state yet.
    arrivals: Changes,
    /// The keys of its operations' records.
    pub(crate) operations: Vec<Key>,
}

impl Settlement {
    /// The same with the time of its cut.
    pub(crate) fn at(self, time_us: u64) -> Settlement {
        Settlement { time_us, ..self }
    }

    /// Adds a change of the budgets, before anything is entered. Like an arrival, it reaches the
    /// live state when the cut ends.
    pub(crate) fn change_budgets(&mut self, new: Budgets) {
        for changes in [&mut self.open, &mut self.arrivals] {
            changes.insert(budgets::key(), Some(new.to_bytes().into()));
        }
    }

    /// Whether the trie has all of its changes.
    pub(crate) fn is_entered(&self) -> bool {
        self.open.is_empty()
    }
}

/// The states at a cut that has changed them.
#[derive(Clone, Debug)]
struct Cut {
    epoch: Epoch,
    /// When it has replaced the cut before it.
    time_us: u64,
    /// Position of the last entry of the log that it holds.
    end: u64,
    states: States,
    /// The memory that it takes to keep the cut before it too.
    replaced: u64,
}

/// A shard's objects.
#[derive(Clone, Debug)]
pub(crate) struct Objects {
    live: LiveObjects,
    /// While the executor works on a copy of the live state: the arrivals that cuts have brought
    /// since, which that copy lacks.
    lent: Option<Changes>,
    /// Entries that no cut holds.
    ahead: VecDeque<Run>,
    /// Changes that cuts have taken since [`Objects::rebase`] last did its work.
    unshared: usize,
    /// A cut has ended since it last looked.
    is_rebase_due: bool,
    trie: Trie,
    /// The trie's root at the newest cut. While the next one is executed, the trie is ahead.
    root: Digest,
    /// The end of the log at the newest cut.
    end: LogPoint,
    /// The newest cut that has changed something, and those before it, the oldest first. The trie
    /// retains their versions.
    cuts: VecDeque<Cut>,
    /// See [`past::age_us_max`].
    past_us_max: u64,
    /// The version of the trie that a held cut needs, however old it is.
    pinned: Option<u64>,
    rules: Rules,
    /// Those of the newest cut. The sequencer asks for them with every item.
    budgets: Budgets,
}

fn leaf(value: &[u8]) -> Leaf<[u8; 32]> {
    Leaf { value: value_digest(value).0, sum: 0 }
}

impl Objects {
    /// Objects at the cut of `epoch`.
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
            pinned: None,
            rules,
        })
    }

    /// The same objects in a shard with this fee account.
    pub(crate) fn with_fee_account(mut self, account: Option<Address>) -> Objects {
        self.live.fee_account = account;
        self
    }

    /// Root of the object trie, and end of the log, at the newest cut.
    pub(crate) fn parts(&self) -> (Digest, LogPoint) {
        (self.root, self.end)
    }

    /// The network's rules.
    pub(crate) fn rules(&self) -> Rules {
        self.rules
    }

    /// The rates of the buckets after the newest cut.
    pub(crate) fn budgets(&self) -> Budgets {
        self.budgets
    }

    /// Entries from the next one on are run by `rules`.
    pub(crate) fn change_rules(&mut self, rules: Rules) {
        self.rules = rules;
        self.live.change_rules(rules);
    }

    /// The live state.
    pub(crate) fn live(&self) -> &LiveObjects {
        &self.live
    }

    /// A copy of the live state to run the next entries on.
    pub(crate) fn lend(&mut self) -> Arc<dyn Runner> {
        self.lent.get_or_insert_default();
        Arc::new(Lent(self.live.clone()))
    }

    /// Goes on from what entries have made of that copy. They cannot have seen the arrivals that it
    /// lacks, so the order does not matter.
    pub(crate) fn take_back(&mut self, changes: ObjectChanges) {
        let Runs { live, runs } =
            Arc::unwrap_or_clone(changes.downcast().expect("a ledger gets back what it has lent"));
        self.live = live;
        self.live.apply(self.lent.take().unwrap_or_default());
        self.ahead.extend(runs);
        self.rebase();
    }

    /// Builds the live state again from the newest cut and the entries behind it. Its content stays
    /// the same. Both apply each change to their own map, so without this they would end up with
    /// two copies of every page.
    fn rebase(&mut self) {
        if self.lent.is_some() || !take(&mut self.is_rebase_due) {
            return;
        }
        if self.ahead.iter().map(|run| run.changes.len()).sum::<usize>()
            > self.unshared / REBASE_RATIO
        {
            return;
        }
        let mut states = self.newest().clone();
        for (key, value) in self.ahead.iter().flat_map(|run| &run.changes) {
            states.set(key, value.as_ref());
        }
        (self.live.states, self.unshared) = (states, 0);
    }

    /// Runs the next entry at once.
    #[cfg(test)]
    pub(crate) fn run(&mut self, entry: &smt_types::log::Entry) -> Vec<smt_consensus::ports::Ran> {
        let (ran, changes) = self.lend().run(&[Arc::new(entry.clone())]);
        self.take_back(changes);
        ran.into_iter().flat_map(|executed| executed.ran).collect()
    }

    /// The entries of a cut whose log ends at `end`. All of them have been run.
    fn runs(&self, end: LogPoint) -> impl Iterator<Item = &Run> {
        self.ahead.iter().take_while(move |run| run.position <= end.position)
    }

    /// The payments and messages that objects send with a cut whose log ends at `end`.
    pub(crate) fn sent(&self, end: LogPoint) -> Vec<Credit> {
        self.runs(end).flat_map(|run| run.sent.clone()).collect()
    }

    /// What the registry pays to the fee account for spent gas, with a cut whose log ends at `end`.
    pub(crate) fn gas_fees(&self, end: LogPoint) -> Amount {
        self.runs(end)
            .try_fold(Amount::ZERO, |sum, run| sum.checked_add(run.gas_fees))
            .expect("the registry's account holds them")
    }

    /// The room for the messages of the next cut. It is judged by the newest cut, because replicas
    /// have run the log to different entries.
    pub(crate) fn room(&self) -> Room<'_> {
        Room::new(self.newest(), self.live.limits.arrivals_max)
    }

    /// What a cut changes whose log ends at `end`. `arrivals`: what it brings for objects.
    pub(crate) fn settle(&self, end: LogPoint, arrivals: Changes) -> Settlement {
        let last = if planted(Bug::LiveObjectState) {
            LogPoint { position: u64::MAX, ..end }
        } else {
            end
        };
        let mut open = arrivals.clone();
        let changes = self.runs(last).flat_map(|run| &run.changes);
        open.extend(changes.map(|(key, value)| (key.clone(), value.clone())));
        let operations = self.runs(end).flat_map(|run| run.operations.iter().copied()).collect();
        Settlement {
            end,
            states: self.newest().clone(),
            open,
            arrivals,
            operations,
            ..Settlement::default()
        }
    }

    /// Bytes that the entries in no cut have used.
    pub(crate) fn uncut_bytes(&self) -> u64 {
        let [live, cut] = [&self.live.states, self.newest()]
            .map(|states| super::queue::budget(states).total.bytes);
        live.saturating_sub(cut)
    }

    /// The states at the newest cut.
    fn newest(&self) -> &States {
        self.cuts.back().map_or(&self.live.states, |cut| &cut.states)
    }

    /// Enters the next changes of a cut into its states and into the trie: `count` small rows, or
    /// fewer large ones.
    pub(crate) fn enter(&mut self, settlement: &mut Settlement, count: usize) {
        let Settlement { states, open, changed, replaced, .. } = settlement;
        let (mut leaves, mut work) = (Vec::new(), count.saturating_mul(ROW_WORK));
        while work > 0
            && let Some((key, value)) = open.pop_first()
        {
            let old = states.get(&key);
            if old == value.as_deref() {
                work = work.saturating_sub(LOOK_WORK);
                continue;
            }
            let length = |value: Option<&[u8]>| value.map_or(0, <[u8]>::len);
            work = work.saturating_sub(ROW_WORK).saturating_sub(length(value.as_deref()));
            *replaced = replaced
                .saturating_add(row_cost(key.len(), length(old)))
                .saturating_add(PATH_BYTES);
            leaves.push((row_key(&key), value.as_deref().map(leaf)));
            changed.push((key.to_vec(), value.as_deref().map(<[u8]>::to_vec)));
            states.set(&key, value.as_ref());
        }
        self.trie.update(&leaves).expect("values are short and without a sum");
    }

    /// The trie has all of a cut's changes. Returns them, for the store.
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
        self.forget();
        self.is_rebase_due = true;
        self.rebase();
        changed
    }

    /// Forgets the oldest cuts beyond the limits.
    fn forget(&mut self) {
        let mut replaced: u64 = self.cuts.iter().skip(1).map(|cut| cut.replaced).sum();
        let since_us =
            self.cuts.back().map_or(0, |newest| newest.time_us.saturating_sub(self.past_us_max));
        while let Some(next) = self.cuts.get(1)
            && (replaced > PAST_BYTES_MAX
                || self.cuts.len() > PAST_CUTS_MAX
                || next.time_us < since_us)
        {
            replaced = replaced.saturating_sub(next.replaced);
            self.cuts.pop_front();
        }
        let oldest = self.cuts.front().map(|cut| cut.epoch.0);
        self.trie.prune(oldest.into_iter().chain(self.pinned).min().unwrap_or_default());
    }

    /// Forgets all cuts but the newest.
    #[cfg(all(test, target_os = "linux"))]
    pub(super) fn forget_past(&mut self) {
        self.cuts.drain(..self.cuts.len().saturating_sub(1));
        self.forget();
    }

    /// The trie and the states at the cut of `epoch`. `None` if they are not remembered.
    fn at(&self, epoch: Epoch) -> Option<(View<'_>, &States)> {
        let later = self.cuts.partition_point(|cut| cut.epoch <= epoch);
        let cut = self.cuts.get(later.checked_sub(1)?)?;
        Some((self.trie.view(cut.epoch.0)?, &cut.states))
    }

    /// The state at the newest remembered cut before an entry of the log.
    pub(crate) fn before(&self, position: u64) -> Option<LiveObjects> {
        let later = self.cuts.partition_point(|cut| cut.end < position);
        let cut = self.cuts.get(later.checked_sub(1)?)?;
        Some(self.live.at(cut.states.clone(), cut.end))
    }

    /// A value at the cut of `epoch`, or its absence, with the proof against the root of then.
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

    /// Keeps the newest cut readable until [`Objects::unpin`], whatever is forgotten meanwhile.
    pub(crate) fn pin(&mut self) -> Pinned {
        let cut = self.cuts.back().expect("the newest cut is never forgotten");
        self.pinned = Some(cut.epoch.0);
        Pinned::new(cut.epoch.0, cut.states.clone())
    }

    pub(crate) fn unpin(&mut self) {
        self.pinned = None;
        self.forget();
    }

    /// The trie at the pinned cut.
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
