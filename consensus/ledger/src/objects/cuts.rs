//! The objects' state at each epoch cut, with the trie that commits to it: H(ObjectKey, object ‖ key) → H(ObjectValue, value).
//!
//! The live state runs ahead of the cuts, so [`Objects`] keeps each entry's changes until a cut includes it. It also keeps recent cuts, for
//! proofs, replays and state sync.

use super::live::LiveObjects;
use super::queue;
use super::runs::{Lent, Run, Runs, Settled};
use super::state::{Bytes, Changes, StateEntry, States, apply, full_key};
use crate::error::LedgerError;
use smt_consensus::planted::{Bug, planted};
use smt_consensus::ports::{ObjectChanges, Runner};
use smt_trie::{Key, Leaf, Proof, Settings, Trie, View};
use smt_types::credit::Credit;
use smt_types::{Address, Digest, Domain, Epoch, Limits, LogPoint, Rules, ShardAddress, hash};
use std::collections::VecDeque;
use std::ops::Bound;
use std::sync::Arc;

/// Bytes of replaced keys and values that are remembered, for proofs about earlier cuts.
const PAST_MAX: usize = 64 << 20;

/// Cuts that are remembered.
const PAST_CUTS_MAX: usize = 4_096;

/// Entries of objects' states, in key order.
pub type Page = Vec<StateEntry>;

/// What a cut does to the objects.
#[derive(Clone, Debug, Default)]
pub(crate) struct Settlement {
    end: LogPoint,
    states: States,
    /// Keys that differ from the cut before.
    changed: Vec<Bytes>,
    /// Rows of the payments and messages that it brings for objects. Only these are not in the live state yet.
    arrivals: Changes,
    pub(crate) operations: Vec<Settled>,
}

impl Settlement {
    /// Number of changes of the trie.
    pub(crate) fn len(&self) -> usize {
        self.changed.len()
    }
}

/// The states at a cut that has changed them.
#[derive(Clone, Debug)]
struct Cut {
    epoch: Epoch,
    /// Position of the last entry of the log that it holds.
    end: u64,
    states: States,
    /// Bytes that it has replaced.
    replaced: usize,
}

/// A shard's objects.
#[derive(Clone, Debug)]
pub(crate) struct Objects {
    live: LiveObjects,
    /// While the executor works on a copy of the live state: the arrivals that cuts have brought since, which that copy lacks.
    lent: Option<Changes>,
    /// Entries that no cut holds.
    ahead: VecDeque<Run>,
    trie: Trie,
    /// The trie's root at the newest cut. While the next one is executed, the trie is ahead.
    root: Digest,
    /// The end of the log at the newest cut.
    end: LogPoint,
    /// The newest cut that has changed something, and those before it, the oldest first. The trie retains their versions.
    cuts: VecDeque<Cut>,
    rules: Rules,
}

/// Key of a piece of state in the object trie.
#[must_use]
pub fn trie_key(object: &Address, key: &[u8]) -> Key {
    hash::hash(Domain::ObjectKey, &full_key(object, key)).0
}

/// What stands for a value in the object trie.
#[must_use]
pub fn value_digest(value: &[u8]) -> Digest {
    hash::hash(Domain::ObjectValue, value)
}

fn leaf(value: &[u8]) -> Leaf {
    Leaf { value: value_digest(value).0.to_vec(), sum: 0 }
}

fn trie_of(states: &States) -> Result<Trie, smt_trie::UpdateError> {
    let leaves = states.iter().map(|(key, value)| (hash::hash(Domain::ObjectKey, key).0, leaf(value)));
    Trie::build(Settings::small(0), leaves)
}

/// Root of the object trie over these states.
pub(crate) fn root(states: &States) -> Digest {
    Digest(trie_of(states).expect("keys differ, and values are short and without a sum").root().hash)
}

impl Objects {
    /// Objects at the cut of `epoch`.
    pub(crate) fn new(
        shard: ShardAddress,
        limits: Limits,
        epoch: Epoch,
        (rules, states, end): (Rules, States, LogPoint),
    ) -> Result<Objects, LedgerError> {
        let mut trie = trie_of(&states).map_err(|source| LedgerError::Accounts { shard, source })?;
        trie.retain(epoch.0);
        let root = Digest(trie.root().hash);
        let cuts = VecDeque::from([Cut { epoch, end: end.position, states: states.clone(), replaced: 0 }]);
        let live = LiveObjects::new(shard, limits, rules, states, end.position);
        Ok(Objects { live, lent: None, ahead: VecDeque::new(), trie, root, end, cuts, rules })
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

    /// Goes on from what entries have made of that copy. They cannot have seen the arrivals that it lacks, so the order does not matter.
    pub(crate) fn take_back(&mut self, changes: ObjectChanges) {
        let Runs { live, runs } =
            Arc::unwrap_or_clone(changes.downcast().expect("a ledger gets back what it has lent"));
        self.live = live;
        self.live.apply(self.lent.take().unwrap_or_default());
        self.ahead.extend(runs);
    }

    /// Runs the next entry at once.
    #[cfg(test)]
    pub(crate) fn run(&mut self, entry: &smt_types::log::Entry) -> Vec<smt_consensus::ports::Ran> {
        let (ran, changes) = self.lend().run(&[Arc::new(entry.clone())]);
        self.take_back(changes);
        ran.concat()
    }

    /// The entries of a cut whose log ends at `end`. All of them have been run.
    fn runs(&self, end: LogPoint) -> impl Iterator<Item = &Run> {
        self.ahead.iter().take_while(move |run| run.position <= end.position)
    }

    /// The payments and messages that objects send with a cut whose log ends at `end`.
    pub(crate) fn sent(&self, end: LogPoint) -> Vec<Credit> {
        self.runs(end).flat_map(|run| run.sent.clone()).collect()
    }

    /// How many more arrivals can wait at the end of a cut's log. The live state cannot tell, because replicas have run it to different
    /// entries (rule cut-first).
    pub(crate) fn room(&self, end: LogPoint) -> usize {
        let delivered = self.runs(end).map(|run| queue::delivered(&run.changes)).sum();
        let waiting = queue::waiting(self.newest()).saturating_sub(delivered);
        (self.live.limits.arrivals_max as usize).saturating_sub(waiting)
    }

    /// What a cut changes whose log ends at `end`. `arrivals`: what it brings for objects.
    pub(crate) fn settle(&self, end: LogPoint, arrivals: Changes) -> Settlement {
        let mut changes = arrivals.clone();
        let last = if planted(Bug::LiveObjectState) { LogPoint { position: u64::MAX, ..end } } else { end };
        changes.extend(self.runs(last).flat_map(|run| run.changes.clone()));
        let mut states = self.newest().clone();
        changes.retain(|key, value| states.get(key) != value.as_ref());
        let changed = apply(&mut states, changes);
        let operations = self.runs(end).flat_map(|run| run.operations.iter().copied()).collect();
        Settlement { end, states, changed, arrivals, operations }
    }

    /// The states at the newest cut.
    fn newest(&self) -> &States {
        self.cuts.back().map_or(&self.live.states, |cut| &cut.states)
    }

    /// Enters some of a cut's changes into the trie.
    pub(crate) fn enter(&mut self, settlement: &Settlement, start: usize, count: usize) {
        let changed = settlement.changed.iter().skip(start).take(count);
        let leaf = |key| settlement.states.get(key).map(|value| leaf(value));
        let leaves: Vec<_> = changed.map(|key| (hash::hash(Domain::ObjectKey, key).0, leaf(key))).collect();
        self.trie.update(&leaves).expect("values are short and without a sum");
    }

    /// The trie has all of a cut's changes. Returns them, for the store.
    pub(crate) fn finish(&mut self, epoch: Epoch, settlement: Settlement) -> Vec<(Vec<u8>, Option<Vec<u8>>)> {
        let Settlement { end, states, changed, arrivals, .. } = settlement;
        match &mut self.lent {
            Some(waiting) => waiting.extend(arrivals),
            None => drop(self.live.apply(arrivals)),
        }
        (self.root, self.end) = (Digest(self.trie.root().hash), end);
        self.ahead.drain(..self.ahead.partition_point(|run| run.position <= end.position));
        if changed.is_empty() {
            return Vec::new();
        }
        let old = |key: &Bytes| self.newest().get(key).map_or(0, |value| value.len());
        let replaced = changed.iter().map(|key| key.len().saturating_add(old(key))).sum();
        let values = changed.iter().map(|key| (key.to_vec(), states.get(key).map(|value| value.to_vec()))).collect();
        self.trie.retain(epoch.0);
        self.cuts.push_back(Cut { epoch, end: end.position, states, replaced });
        self.forget();
        values
    }

    /// Forgets the oldest cuts beyond the limits.
    fn forget(&mut self) {
        let mut replaced: usize = self.cuts.iter().skip(1).map(|cut| cut.replaced).sum();
        while (replaced > PAST_MAX || self.cuts.len() > PAST_CUTS_MAX) && self.cuts.len() > 1 {
            self.cuts.pop_front();
            let Some(oldest) = self.cuts.front() else { break };
            replaced = replaced.saturating_sub(oldest.replaced);
            self.trie.prune(oldest.epoch.0);
        }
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
    pub(crate) fn prove(&self, epoch: Epoch, object: &Address, key: &[u8]) -> Option<(Option<Vec<u8>>, Proof)> {
        let (view, states) = self.at(epoch)?;
        let value = states.get(full_key(object, key).as_slice()).map(|value| value.to_vec());
        Some((value, view.prove(&trie_key(object, key))))
    }

    /// The state at the cut of `epoch`, from a key on, up to about `bytes`; and whether that is all.
    pub(crate) fn page(&self, epoch: Epoch, from: &[u8], bytes: usize) -> Option<(Page, bool)> {
        let (_, states) = self.at(epoch)?;
        let (mut page, mut length) = (Vec::new(), 0usize);
        for (key, value) in states.range::<_, [u8]>((Bound::Included(from), Bound::Unbounded)) {
            if length >= bytes {
                return Some((page, false));
            }
            length = length.saturating_add(key.len()).saturating_add(value.len());
            page.push((key.to_vec(), value.to_vec()));
        }
        Some((page, true))
    }
}
