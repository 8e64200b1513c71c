//! Builds the Merkle paths that prove an archived [`Record`] under a certified snapshot header.
//!
//! A path has two parts. The first leads from the record to the root of its epoch's transaction
//! trie. The second leads through the shard's history, the append-only Merkle log with one entry
//! per epoch. The history's peaks are the roots of its largest complete subtrees.

use crate::body::Decided;
use crate::error::{ArchiveError, Flaw};
use crate::folder::Folder;
use crate::preface::Preface;
use crate::span::{Span, VOLUME_EPOCHS};
use smt_ledger::history::{SeqProof, SlotProof};
use smt_trie::{Hash, HistoryNodes, Key};
use smt_types::proof::{HistoryReceipt, Record};
use std::cell::RefCell;
use std::collections::BTreeMap;

/// Builds the history receipt for `record`, which must be part of the cut `decided`. Its path leads
/// to the certified header of that cut's segment, or to the [last
/// header](smt_types::genesis::LastHeader) if the network has been restarted.
///
/// # Errors
/// [`ArchiveError`] if a segment on the way is missing or damaged.
pub fn receipt(
    folder: &Folder,
    decided: &Decided,
    record: Record,
) -> Result<HistoryReceipt, ArchiveError> {
    let epoch = folder.trust().last.map_or(decided.cut.epoch(), |last| last.epoch.0);
    let segment = folder.segment_of(epoch)?;
    let (preface, top) = (segment.preface(), segment.preface().certified());
    let slot = Paths::new(folder, top.epoch()).path(decided, &record.key())?;
    let receipt = HistoryReceipt {
        header: top.header.clone(),
        signatures: preface.signatures.clone(),
        hand_overs: preface.hand_overs.clone(),
        proof: SeqProof { parts: top.parts, slot },
        record,
    };
    // This fails for a segment that the old network's keys have signed, but that is not in the
    // history that the restart has kept.
    receipt.check_path().map_err(|_| folder.invalid()(Flaw::Chain(decided.cut.epoch())))?;
    Ok(receipt)
}

/// Builds paths to records in the history of a given size. The history's nodes come from the
/// prefaces of the folder's segments. One path needs a few dozen prefaces at most.
pub(crate) struct Paths<'a> {
    folder: &'a Folder,
    size: u64,
    own: Option<Span>,
    /// The nodes that are known, by their height and their index at that height.
    nodes: RefCell<BTreeMap<(u8, u64), Hash>>,
}

impl Paths<'_> {
    pub(crate) fn new(folder: &Folder, size: u64) -> Paths<'_> {
        Paths { folder, size, own: None, nodes: RefCell::default() }
    }

    pub(crate) fn path(&mut self, decided: &Decided, key: &Key) -> Result<SlotProof, ArchiveError> {
        let epoch = decided.cut.epoch();
        let segment = self.folder.segment_of(epoch)?;
        if self.own.replace(segment.preface().span) != Some(segment.preface().span) {
            // Forget the nodes within volumes, so that years of history take little memory.
            let volume_height = VOLUME_EPOCHS.ilog2();
            self.nodes.get_mut().retain(|(height, _), _| u32::from(*height) >= volume_height);
            // The left siblings are peaks in the record's own preface, so no earlier one is needed.
            self.learn(segment.preface());
        }
        decided.transactions.prove_leaf(key, &*self).map_err(|_| {
            let gap = self.folder.require(Span { first: epoch, last: self.size }).err();
            gap.unwrap_or_else(|| self.folder.invalid()(Flaw::Chain(epoch)))
        })
    }

    /// Keeps the peaks of a preface's history, and the nodes that its cuts complete.
    fn learn(&self, preface: &Preface) {
        let (mut history, mut nodes) = (preface.history.clone(), self.nodes.borrow_mut());
        nodes.extend(history.peaks().map(|(height, index, hash)| ((height, index), *hash)));
        // A preface can go on beyond its span, with cuts that a restart has lost.
        let end = self.folder.trust().last.map_or(u64::MAX, |_| preface.span.last);
        for summary in preface.summaries.iter().take_while(|summary| summary.cut.epoch() <= end) {
            let keep = |height, index, hash: &Hash| _ = nodes.insert((height, index), *hash);
            // The preface is verified, so its history has room for these entries.
            _ = history.append_with(&summary.entry(), keep);
        }
    }
}

impl HistoryNodes for Paths<'_> {
    fn size(&self) -> u64 {
        self.size
    }

    fn node(&self, height: u8, index: u64) -> Option<Hash> {
        let known = || self.nodes.borrow().get(&(height, index)).copied();
        known().or_else(|| {
            let completed_in = index.checked_add(1)?.checked_shl(height.into())?;
            self.learn(self.folder.segment_of(completed_in).ok()?.preface());
            known()
        })
    }
}
