//! Builds the Merkle paths that prove an archived *record*, such as a payment, a credit or an
//! operation's outcome, under a certified snapshot header. History receipts and account statements
//! contain such paths.
//!
//! A path has two parts. The first leads from the record to the root of its epoch's transaction
//! trie. The second leads through the *history*, the append-only Merkle log with one entry per
//! epoch. The history's *peaks* are the roots of its largest complete subtrees. For example, a
//! history of six entries has two peaks, over four and two entries.

use crate::body::Decided;
use crate::head::Head;
use smt_ledger::history::{SeqProof, SlotProof};
use smt_trie::{Hash, History, HistoryNodes, InclusionProof, Key};
use smt_types::proof::{HistoryReceipt, Record};
use smt_types::{Bounded, Digest};
use std::collections::{BTreeMap, BTreeSet};

/// Builds the history receipt for `record`, which must be part of the cut `decided`.
///
/// `head` is the beginning of the archive file that contains the cut. It lists consecutive cuts
/// (`summaries`) up to a cut with a certified header, and the receipt's path leads to that header.
/// Returns `None` if `decided` is not among those cuts.
#[must_use]
pub fn receipt(head: &Head, decided: &Decided, record: Record) -> Option<HistoryReceipt> {
    let mut paths = Paths::new(head.history.clone());
    for summary in head.summaries.iter() {
        if summary.cut == decided.cut {
            paths.add(decided, [record.key()])?
        } else {
            paths.append_entry(&summary.entry())?
        }
    }
    let certified = head.certified();
    Some(HistoryReceipt {
        header: certified.header.clone(),
        signatures: head.signatures.clone(),
        hand_overs: head.hand_overs.clone(),
        proof: SeqProof { parts: certified.parts, slot: paths.finish()?.pop()? },
        record,
    })
}

/// Builds paths to records while it rebuilds the history epoch by epoch. It keeps only the history
/// nodes that the paths need, so years of history take little memory.
pub(crate) struct Paths {
    /// The history up to the last appended epoch. It stores only its peaks.
    history: History,
    /// The history nodes that the paths need, by their height and their index at that height.
    nodes: BTreeMap<(u8, u64), Hash>,
    /// The history indices of the epochs that contain a record to prove.
    wanted: BTreeSet<u64>,
    /// The paths so far. Their part within the history is filled in by `finish`.
    paths: Vec<SlotProof>,
}

impl Paths {
    /// Creates a builder that continues `history`, so it can prove records of later epochs only.
    pub(crate) fn new(history: History) -> Paths {
        Paths { history, nodes: BTreeMap::new(), wanted: BTreeSet::new(), paths: Vec::new() }
    }

    /// Appends the next epoch, whose cut is `decided`, and begins a path for each of `keys` in that
    /// cut's transaction trie. Returns `None` if the history cannot be extended.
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
            // This epoch's entry is appended next. On its path to any later root of the history,
            // the left siblings are exactly the current peaks, so save them now.
            self.keep_peaks();
            self.wanted.insert(self.history.size());
        }
        let Digest(entry) = root.entry(epoch);
        self.append_entry(&entry)
    }

    /// Appends the next epoch's entry without starting a path, and keeps the new nodes that are
    /// siblings on an existing path.
    fn append_entry(&mut self, entry: &Hash) -> Option<()> {
        let Paths { history, nodes, wanted, .. } = self;
        let keep = |height: u8, index: u64, hash: &Hash| {
            // A path needs this node if a wanted leaf lies below the node's sibling. The leaves
            // below the sibling begin at the index `sibling << height`.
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

    /// Saves the history's current peaks in `nodes`.
    fn keep_peaks(&mut self) {
        self.nodes
            .extend(self.history.peaks().map(|(height, index, hash)| ((height, index), *hash)));
    }

    /// Completes the paths against the history at the last appended epoch, and returns them in the
    /// order in which their keys were added.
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

/// Lets `InclusionProof::new` build a path from the saved nodes.
impl HistoryNodes for Paths {
    fn size(&self) -> u64 {
        self.history.size()
    }

    fn node(&self, height: u8, index: u64) -> Option<Hash> {
        self.nodes.get(&(height, index)).copied()
    }
}
