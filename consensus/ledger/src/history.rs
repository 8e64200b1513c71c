//! The history of a shard, which is a permanent commitment to the transactions of each epoch.
//!
//! Below, H(D, x) is the hash of x in the domain D, and ‖ is concatenation.
//!
//! Each epoch has a Merkle trie of its own, [`Transactions`]. It does not use the sums that
//! `smt-trie` offers, so these are 0, as is the depth of its root. It has two kinds of leaves:
//!
//! - For each slot that the cut has decided, the key H(TransactionKey, slot) maps to the slot's
//!   outcome. The outcome is `0 ‖ payment id`, or `1` if the slot is void.
//! - Every other transaction is a [`Record`](smt_types::proof::Record), whose hash is the key of
//!   its leaf. There are records for operations with their outcomes and events, credits from other
//!   shards, payments by objects, objects' replies to users' accounts, and the fees.
//!
//! The shard's [`History`] is an append-only Merkle accumulator from `smt-trie`. Each epoch appends
//! one entry to it: H(EpochTransactions, epoch u64 ‖ root hash ‖ count u32). An epoch without
//! transactions also appends an entry, so the history's size equals the epoch's number. The shard's
//! state commits to H(History, size u64 ‖ root hash of the history).
//!
//! The accumulator's nodes are stored as they are completed, about two per epoch. So each payment
//! stays provable ([`SlotProof`]) as long as its batch is kept.

mod body;
mod postings;

pub use body::{Body, RanEntry};
pub use postings::{Posting, Reason, postings};

use smt_consensus::ports::{Reader, Write};
use smt_trie::{
    History, HistoryError, HistoryNodes, InclusionProof, Key, Leaf, PROOF_BYTES_MAX, Settings, Trie,
};
pub use smt_types::proof::{Fate, MAX_SEQ_PROOF_BYTES, SeqProof, SlotProof, SlotProofError};
use smt_types::proof::{RECORD_LEAF, StateParts, slot_key, slot_keys};
use smt_types::{Bounded, Canonical, Digest, Domain, Epoch, Slot, hash};

smt_consensus::declare_rows! {
    /// The hash of each complete subtree of the history, by its height and index.
    pub(crate) HISTORY_NODES in HistoryNode: (u8, u64) => smt_trie::Hash;
    /// The components of the state root after a cut, and the root of the cut's transactions if this
    /// replica has executed the cut. Pruning deletes a row together with the cut's votes.
    pub PARTS in Parts: Epoch => (StateParts, Option<TransactionsRoot>);
}

/// The outcome of a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The slot.
    pub slot: Slot,
    /// The payment that was applied in the slot, or that the slot is void.
    pub fate: Fate,
}

/// What the history commits to for one epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, borsh::BorshSerialize, borsh::BorshDeserialize)]
pub struct TransactionsRoot {
    /// The root hash of the epoch's transaction trie.
    pub hash: Digest,
    /// The number of slots and records in the trie.
    pub count: u32,
}

impl TransactionsRoot {
    /// Returns the entry that the cut of `epoch` appends to the history.
    #[must_use]
    pub fn entry(&self, epoch: Epoch) -> Digest {
        hash::hash_of(Domain::EpochTransactions, &(epoch, self.hash, self.count))
    }
}

/// The key of a leaf of [`Transactions`], with a slot's outcome, or with `None` for a record.
pub(crate) type Transaction = (Key, Option<Fate>);

/// Returns the leaves of slots and of records, sorted by key. In that order, each node of the trie
/// is hashed only about once, even if the leaves are added in slices.
pub(crate) fn leaves(entries: &[Entry], records: impl Iterator<Item = Key>) -> Vec<Transaction> {
    let slots = Vec::from_iter(entries.iter().map(|entry| entry.slot));
    let fates = slot_keys(&slots).zip(entries.iter().map(|entry| Some(entry.fate)));
    let mut leaves = Vec::from_iter(fates.chain(records.map(|key| (key, None))));
    leaves.sort_unstable_by_key(|(key, _)| Digest(*key));
    leaves
}

/// The transactions of one epoch, as the trie that the history commits to.
#[derive(Clone, Debug)]
pub struct Transactions {
    epoch: Epoch,
    count: u32,
    trie: Trie,
}

impl Transactions {
    /// Builds the trie of `entries`. Returns `None` if a slot occurs twice, or if there are more
    /// than 2^32 − 1 entries.
    #[must_use]
    pub fn new(epoch: Epoch, entries: &[Entry]) -> Option<Transactions> {
        let mut transactions = Transactions::none(epoch);
        transactions.add(&leaves(entries, std::iter::empty()))?;
        Some(transactions)
    }

    pub(crate) fn none(epoch: Epoch) -> Transactions {
        // Each partition would reserve fresh pages in every epoch.
        Transactions { epoch, count: 0, trie: Trie::with_settings(Settings::small(0)) }
    }

    /// Adds some of the sorted [`leaves`].
    pub(crate) fn add(&mut self, leaves: &[Transaction]) -> Option<()> {
        // A faulty shard can send the same credit twice, which gives two equal keys. We notice that
        // only if both copies come in the same call. All replicas must get the same count however
        // they split the work, so count before removing duplicates.
        self.count = self.count.checked_add(u32::try_from(leaves.len()).ok()?)?;
        let leaf = |same: &[Transaction]| {
            let (key, fate) = same.first()?;
            // The key already commits to a record, so its value is only a constant marker.
            let value = fate.map_or_else(|| RECORD_LEAF.to_vec(), |fate| fate.to_bytes());
            Some((*key, Some(Leaf { value, sum: 0 })))
        };
        let distinct = leaves.chunk_by(|one, next| one.1.is_none() && one == next);
        self.trie.update(&Vec::from_iter(distinct.filter_map(leaf))).ok().map(drop)
    }

    /// Returns the epoch.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// Adds the records with these keys. Returns `None` if the count would exceed 2^32 − 1.
    pub fn add_records(&mut self, keys: impl IntoIterator<Item = Key>) -> Option<()> {
        self.add(&leaves(&[], keys.into_iter()))
    }

    /// Returns the trie's root hash and the number of transactions.
    #[must_use]
    pub fn root(&self) -> TransactionsRoot {
        TransactionsRoot { hash: Digest(self.trie.root().hash), count: self.count }
    }

    /// Returns the entry that this epoch appends to the history.
    #[must_use]
    pub fn entry(&self) -> Digest {
        self.root().entry(self.epoch)
    }

    /// Proves the outcome of `slot` in this epoch. `nodes` is the history at this cut or a later
    /// one, and the proof verifies against that history.
    ///
    /// # Errors
    /// [`HistoryError`] if nodes are missing, such as those of cuts that this replica has not seen.
    pub fn prove<N: HistoryNodes>(
        &self,
        slot: &Slot,
        nodes: &N,
    ) -> Result<SlotProof, HistoryError> {
        self.prove_leaf(&slot_key(slot), nodes)
    }

    /// Proves the leaf with `key` in this epoch's trie against the history `nodes`.
    ///
    /// # Errors
    /// As for [`Transactions::prove`].
    pub fn prove_leaf<N: HistoryNodes>(
        &self,
        key: &Key,
        nodes: &N,
    ) -> Result<SlotProof, HistoryError> {
        // Epoch 1 is the history's entry 0.
        let index = self.epoch.0.saturating_sub(1);
        Ok(SlotProof {
            epoch: self.epoch,
            count: self.count,
            transactions: Digest(self.trie.root().hash),
            history: Bounded::truncated(InclusionProof::new(nodes, index, nodes.size())?.encode()),
            trie: self.path(key),
        })
    }

    /// Returns the proof from the root of the transaction trie to the leaf with `key`.
    #[must_use]
    pub fn path(&self, key: &Key) -> Bounded<u8, PROOF_BYTES_MAX> {
        Bounded::truncated(self.trie.prove(key).encode())
    }
}

/// Reads the Merkle nodes of a shard's history from a replica's store, in order to build proofs.
#[derive(Clone, Copy)]
pub struct StoredHistory<'a> {
    reader: &'a dyn Reader,
    epoch: Epoch,
}

impl<'a> StoredHistory<'a> {
    /// Creates a view of the history as it was at the cut of `epoch`.
    #[must_use]
    pub fn new(reader: &'a dyn Reader, epoch: Epoch) -> StoredHistory<'a> {
        StoredHistory { reader, epoch }
    }

    /// Turns a proof against an earlier history into one against this history. Returns `None` if
    /// the store lacks a node of the new path.
    #[must_use]
    pub fn extend(&self, proof: &SlotProof) -> Option<SlotProof> {
        let path = InclusionProof::new(self, proof.epoch.0.checked_sub(1)?, self.size()).ok()?;
        Some(SlotProof { history: Bounded::truncated(path.encode()), ..proof.clone() })
    }

    /// Returns the size and the peaks (the roots of the largest complete subtrees) of the history,
    /// which are enough to append to it. Returns `None` unless this replica has executed or fetched
    /// the cut.
    #[must_use]
    pub fn frontier(&self) -> Option<History> {
        let size = self.size();
        let mut bytes = size.to_bytes();
        // Each set bit of the size has one peak, which is the last complete subtree of that height.
        for height in (0..64u8).rev().filter(|height| size >> height & 1 == 1) {
            bytes.extend(self.node(height, (size >> height) ^ 1)?);
        }
        History::from_bytes(&bytes, bytes.len()).ok()
    }
}

impl HistoryNodes for StoredHistory<'_> {
    fn size(&self) -> u64 {
        self.epoch.0
    }

    fn node(&self, height: u8, index: u64) -> Option<smt_trie::Hash> {
        HISTORY_NODES.get(self.reader, (height, index))
    }
}

pub(crate) fn extend(history: &mut History, transactions: &Transactions, writes: &mut Vec<Write>) {
    let write = |height, index, hash: &smt_trie::Hash| {
        writes.push(HISTORY_NODES.put((height, index), hash))
    };
    history.append_with(&transactions.entry().0, write).expect("no shard lives for 2^48 epochs");
}

/// Returns the digest by which the shard's state commits to a history.
#[must_use]
pub fn commitment(history: &History) -> Digest {
    hash::hash_of(Domain::History, &history.root())
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_consensus::{Column, Unreadable};
    use smt_trie::HistoryLog;
    use smt_types::crypto::{JubSecretKey, SecretKey};
    use smt_types::proof::StateParts;
    use smt_types::{Address, Committee, PaymentId, Seq, ShardAddress, SnapshotHeader};

    fn slot(seq: u64) -> Slot {
        Slot { payer: Address([7; 32]), seq: Seq(seq) }
    }

    fn paid(seq: u64) -> Entry {
        Entry { slot: slot(seq), fate: Fate::Payment(PaymentId(Digest([1; 32]))) }
    }

    #[test]
    fn every_list_has_a_history_of_its_own() {
        let lists: [&[Entry]; 4] =
            [&[], &[paid(0)], &[Entry { slot: slot(0), fate: Fate::Void }], &[paid(0), paid(1)]];
        let start = History::new();
        let after = |epoch, list| {
            let mut history = start.clone();
            extend(&mut history, &Transactions::new(Epoch(epoch), list).unwrap(), &mut Vec::new());
            commitment(&history)
        };
        let all: std::collections::BTreeSet<_> = lists.iter().map(|list| after(1, list)).collect();
        assert_eq!(all.len(), lists.len());
        assert!(!all.contains(&after(2, &[])));
        assert!(!all.contains(&commitment(&start)));
        // The order of the list does not matter: slots do.
        assert_eq!(after(1, &[paid(1), paid(0)]), after(1, &[paid(0), paid(1)]));
        assert!(Transactions::new(Epoch(1), &[paid(0), paid(0)]).is_none());
    }

    #[test]
    fn the_stored_nodes_extend_an_old_proof_to_a_later_history() {
        struct Written(Vec<Write>);
        impl Reader for Written {
            fn get(&self, _: Column, key: &[u8]) -> Option<Vec<u8>> {
                self.0.iter().find(|write| write.key == key)?.value.clone()
            }
            fn range(&self, _: Column, _: &[u8], _: &[u8], _: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
                Vec::new()
            }
            fn unreadable(&self, row: Unreadable) {
                panic!("{row}");
            }
        }
        let (mut history, mut store) = (History::new(), Written(Vec::new()));
        let cut = |epoch| Transactions::new(Epoch(epoch), &[paid(epoch)]).unwrap();
        for epoch in 1..=9 {
            extend(&mut history, &cut(epoch), &mut store.0);
        }
        let old = cut(2).prove(&slot(2), &StoredHistory::new(&store, Epoch(3))).unwrap();
        let new = StoredHistory::new(&store, Epoch(9)).extend(&old).unwrap();
        let fates = [old, new].map(|proof| proof.verify(&commitment(&history), Epoch(9), &slot(2)));
        assert_eq!(fates, [Err(SlotProofError::History), Ok(paid(2).fate)]);
    }

    #[test]
    fn what_became_of_a_slot_is_provable_in_every_later_history() {
        let (mut history, mut log) = (History::new(), HistoryLog::new());
        let epochs: Vec<Vec<Entry>> =
            (1..=9).map(|epoch| (0..epoch % 4).map(paid).collect()).collect();
        for (entries, epoch) in epochs.iter().zip(1..) {
            let transactions = Transactions::new(Epoch(epoch), entries).unwrap();
            extend(&mut history, &transactions, &mut Vec::new());
            log.append(&transactions.entry().0).unwrap();
            assert_eq!(log.root(), history.root());
        }
        let transactions = Transactions::new(Epoch(6), &epochs[5]).unwrap();
        let shown = transactions.prove(&slot(1), &log).unwrap();
        let (here, newest) = (commitment(&history), Epoch(9));
        assert_eq!(shown.verify(&here, newest, &slot(1)), Ok(paid(1).fate));
        assert_eq!(
            shown.verify(&here, newest, &slot(0)),
            Err(SlotProofError::Slot),
            "of another slot"
        );
        assert_eq!(
            shown.verify(&here, Epoch(8), &slot(1)),
            Err(SlotProofError::History),
            "of a later history"
        );
        let moved = SlotProof { epoch: Epoch(5), ..shown };
        assert_eq!(
            moved.verify(&here, newest, &slot(1)),
            Err(SlotProofError::History),
            "of another epoch"
        );
        let never = transactions.prove(&slot(3), &log).unwrap();
        assert_eq!(
            never.verify(&here, newest, &slot(3)),
            Err(SlotProofError::Slot),
            "nothing took it then"
        );
    }

    #[test]
    fn seq_proof_binds_its_header() {
        let fates = [paid(0), Entry { slot: slot(1), fate: Fate::Void }];
        let mut log = HistoryLog::new();
        let transactions = Transactions::new(Epoch(1), &fates).unwrap();
        log.append(&transactions.entry().0).unwrap();
        let history = commitment(log.history());
        let [accounts, outbox, cursors] = [1, 2, 3].map(|byte| Digest([byte; 32]));
        let (objects, end) = (Digest::ZERO, smt_types::LogPoint::default());
        let parts = StateParts {
            accounts,
            supply: smt_types::Amount(5),
            outbox,
            cursors,
            history,
            objects,
            log: end,
        };
        let keys = (0..3).map(|seed| {
            smt_types::ReplicaKeys::prove(
                &SecretKey::from_seed([seed; 32]),
                &JubSecretKey::from_seed([seed; 32]),
            )
        });
        let committee =
            Committee::new(smt_types::NetworkId(7), ShardAddress::ROOT, keys.collect()).unwrap();
        let header = SnapshotHeader {
            epoch: Epoch(1),
            ..SnapshotHeader::genesis(&committee, parts.digest(), parts.supply)
        };
        let proof = |slot| SeqProof { parts, slot: transactions.prove(&slot, &log).unwrap() };
        for entry in fates {
            let shown = proof(entry.slot);
            let read = SeqProof::from_bytes(&shown.to_bytes(), MAX_SEQ_PROOF_BYTES).unwrap();
            assert_eq!(read.verify(&header, &entry.slot), Ok(entry.fate));
        }
        let other = SnapshotHeader { state: Digest::default(), ..header.clone() };
        assert_eq!(proof(slot(1)).verify(&other, &slot(1)), Err(SlotProofError::State));
        let elsewhere = SnapshotHeader { shard: ShardAddress::all(1).last().unwrap(), ..header };
        assert_eq!(
            proof(slot(1)).verify(&elsewhere, &slot(1)),
            Err(SlotProofError::Shard(elsewhere.shard))
        );
    }
}
