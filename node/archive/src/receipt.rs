//! Proves archived records with paths under a certified header.

use crate::body::Decided;
use crate::head::Head;
use smt_ledger::history::{SeqProof, SlotProof};
use smt_trie::{Hash, History, HistoryNodes, InclusionProof, Key};
use smt_types::proof::{HistoryReceipt, Record};
use smt_types::{Bounded, Digest};
use std::collections::{BTreeMap, BTreeSet};

/// Makes the receipt of a record of `decided`, under the certified header of its segment. Returns
/// `None` if that is another segment.
#[must_use]
pub fn receipt(head: &Head, decided: &Decided, record: Record) -> Option<HistoryReceipt> {
    let mut paths = Paths::new(head.history.clone());
    for summary in head.summaries.iter() {
        if summary.cut == decided.cut {
            paths.add(decided, [record.key()])?
        } else {
            paths.skip(&summary.entry())?
        }
    }
    let certified = head.certified();
    Some(HistoryReceipt {
        mark: HistoryReceipt::MARK,
        header: certified.header.clone(),
        signatures: head.signatures.clone(),
        hand_overs: head.hand_overs.clone(),
        proof: SeqProof { parts: certified.parts, slot: paths.finish()?.pop()? },
        record,
    })
}

/// Makes paths to records while it follows the history, epoch by epoch. It keeps only those nodes
/// of the history that the paths need, so years of history take little memory.
pub(crate) struct Paths {
    history: History,
    nodes: BTreeMap<(u8, u64), Hash>,
    /// The indices in the history of the epochs with paths.
    wanted: BTreeSet<u64>,
    /// The paths so far. They get their part within the history at the end.
    paths: Vec<SlotProof>,
}

impl Paths {
    pub(crate) fn new(history: History) -> Paths {
        Paths { history, nodes: BTreeMap::new(), wanted: BTreeSet::new(), paths: Vec::new() }
    }

    /// Appends the next epoch, and begins a path for each of `keys`.
    pub(crate) fn add(
        &mut self,
        decided: &Decided,
        keys: impl IntoIterator<Item = Key>,
    ) -> Option<()> {
        let (root, epoch, count) =
            (decided.transactions.root(), decided.cut.header.epoch, self.paths.len());
        self.paths.extend(keys.into_iter().map(|key| SlotProof {
            epoch,
            count: root.count,
            transactions: root.hash,
            history: Bounded::default(),
            trie: decided.transactions.path(&key),
        }));
        if self.paths.len() > count {
            // The present peaks are the left siblings on the way from this entry to any later root.
            self.keep_peaks();
            self.wanted.insert(self.history.size());
        }
        let Digest(entry) = root.entry(epoch);
        self.skip(&entry)
    }

    /// Appends the entry of the next epoch.
    fn skip(&mut self, entry: &Hash) -> Option<()> {
        let Paths { history, nodes, wanted, .. } = self;
        let keep = |height: u8, index: u64, hash: &Hash| {
            let sibling = index ^ 1;
            if wanted
                .range(sibling << height..)
                .next()
                .is_some_and(|leaf| leaf >> height == sibling)
            {
                nodes.insert((height, index), *hash);
            }
        };
        history.append_with(entry, keep).ok()
    }

    fn keep_peaks(&mut self) {
        self.nodes
            .extend(self.history.peaks().map(|(height, index, hash)| ((height, index), *hash)));
    }

    /// The paths in the order of their keys, under the history at the last epoch that was appended.
    pub(crate) fn finish(mut self) -> Option<Vec<SlotProof>> {
        self.keep_peaks();
        let complete = |path: &SlotProof| {
            let history =
                InclusionProof::new(&self, path.epoch.0.checked_sub(1)?, self.size()).ok()?;
            Some(SlotProof { history: Bounded::truncated(history.encode()), ..path.clone() })
        };
        self.paths.iter().map(complete).collect()
    }
}

impl HistoryNodes for Paths {
    fn size(&self) -> u64 {
        self.history.size()
    }

    fn node(&self, height: u8, index: u64) -> Option<Hash> {
        self.nodes.get(&(height, index)).copied()
    }
}
