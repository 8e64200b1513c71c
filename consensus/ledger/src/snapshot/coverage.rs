//! Verifies the chunks of a [snapshot](super), and tracks which parts of the state they cover.
//! Chunks may arrive in any order and from any peer. Their content is not kept here.

use super::chunk::{StateChunk, Tree};
use super::{Manifest, SnapshotError};
use crate::account::{ACCOUNT_BYTES, Account};
use crate::objects::{StateEntry, row_key, value_digest};
use smt_trie::{Chunk, ChunkEntry, KeyPath, Root, Span};
use smt_types::{Address, Amount, Canonical, ShardAddress};
use std::collections::BTreeMap;

/// Which parts of a snapshot have been verified.
#[derive(Debug)]
pub struct Coverage {
    manifest: Manifest,
    accounts: Spans,
    objects: Spans,
}

/// The accounts and rows of a verified chunk that no earlier chunk contained.
#[derive(Debug, Default)]
pub struct Fresh<'a> {
    pub(super) accounts: Vec<(Address, Account)>,
    pub(super) rows: Vec<&'a StateEntry>,
}

impl Fresh<'_> {
    /// Returns the size of the new accounts and rows, in bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        let rows = self.rows.iter().flat_map(|(key, value)| [key.len(), value.len()]);
        rows.fold(size_of_val(self.accounts.as_slice()), usize::saturating_add)
    }
}

impl Coverage {
    /// Starts with nothing covered. The caller must have verified `manifest`.
    #[must_use]
    pub fn new(manifest: Manifest) -> Coverage {
        let (parts, shard) = (&manifest.opening.parts, manifest.opening.certified.header.shard);
        let accounts = Spans::new(Root { hash: parts.accounts.0, sum: parts.supply.0 }, shard);
        let objects = Spans::new(Root { hash: parts.objects.0, sum: 0 }, ShardAddress::ROOT);
        Coverage { manifest, accounts, objects }
    }

    /// Returns the manifest against which chunks are verified.
    #[must_use]
    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    /// Consumes the coverage and returns the manifest.
    #[must_use]
    pub fn into_manifest(self) -> Manifest {
        self.manifest
    }

    /// Returns the number of accounts or rows of `tree` that have been verified.
    #[must_use]
    pub fn count(&self, tree: Tree) -> usize {
        self.spans(tree).count
    }

    /// Returns the covered percentage of the key space of whichever trie is less complete. Keys are
    /// spread evenly, so this also measures progress.
    #[must_use]
    pub fn percent(&self) -> u8 {
        self.accounts.percent().min(self.objects.percent())
    }

    /// Returns the lowest path in a trie, and the depth of the trie's root. That depth is the
    /// number of leading trits that all its paths share: the shard's address for accounts, and none
    /// for objects.
    #[must_use]
    pub fn start(&self, tree: Tree) -> (KeyPath, u8) {
        let spans = self.spans(tree);
        (spans.start, spans.depth)
    }

    /// Returns the first uncovered path of a trie at or after `from`, or `None` if the rest of the
    /// trie is covered.
    #[must_use]
    pub fn missing(&self, tree: Tree, from: &KeyPath) -> Option<KeyPath> {
        self.spans(tree).missing(from)
    }

    /// Returns the first uncovered path and its trie, or `None` if the state is complete.
    #[must_use]
    pub fn first_missing(&self) -> Option<(Tree, KeyPath)> {
        Tree::ALL
            .into_iter()
            .find_map(|tree| Some((tree, self.missing(tree, &self.start(tree).0)?)))
    }

    /// Verifies a chunk, marks its range as covered, and returns its new content. If `asked` is
    /// given, the chunk must cover that path of that trie.
    ///
    /// # Errors
    /// [`SnapshotError`] if the chunk is invalid. Nothing changes then, and the chunk's sender is
    /// at fault.
    pub fn take<'a>(
        &mut self,
        chunk: &'a StateChunk,
        asked: Option<(Tree, KeyPath)>,
    ) -> Result<Fresh<'a>, SnapshotError> {
        let spans = match chunk.tree {
            Tree::Accounts => &mut self.accounts,
            Tree::Objects => &mut self.objects,
        };
        let verified = Chunk::decode(&chunk.leaves)?.verify(&spans.root)?;
        let (span, leaves) = (*verified.span(), verified.entries());
        if asked.is_some_and(|(tree, path)| tree != chunk.tree || !span.contains(&path)) {
            return Err(SnapshotError::Position);
        }
        let is_fresh = |leaf: &&ChunkEntry| spans.lacks(&KeyPath::new(&leaf.key));
        let mut fresh = Fresh::default();
        match chunk.tree {
            Tree::Accounts if chunk.rows.is_empty() => {
                fresh.accounts =
                    leaves.iter().filter(is_fresh).map(account).collect::<Result<_, _>>()?;
            }
            Tree::Objects if are_rows_of(&chunk.rows, leaves) => {
                let pairs = leaves.iter().zip(chunk.rows.iter());
                fresh.rows = pairs.filter(|(leaf, _)| is_fresh(leaf)).map(|(_, row)| row).collect();
            }
            _ => return Err(SnapshotError::Rows),
        }
        spans.count =
            spans.count.saturating_add(fresh.accounts.len()).saturating_add(fresh.rows.len());
        spans.cover(span);
        Ok(fresh)
    }

    fn spans(&self, tree: Tree) -> &Spans {
        match tree {
            Tree::Accounts => &self.accounts,
            Tree::Objects => &self.objects,
        }
    }
}

fn account(leaf: &ChunkEntry) -> Result<(Address, Account), SnapshotError> {
    let account =
        Account::from_bytes(&leaf.value, ACCOUNT_BYTES).map_err(|_| SnapshotError::Leaf)?;
    // Each leaf carries an amount, `sum`, and these amounts add up to the shard's certified money
    // supply. So an account's balance must equal the amount of its leaf.
    if account.balance == Amount(leaf.sum) {
        Ok((Address(leaf.key), account))
    } else {
        Err(SnapshotError::Leaf)
    }
}

/// Returns whether each row hashes to the leaf at the same index, with no row or leaf left over.
/// The chunk's proof covers only the leaves, so this check is what authenticates the rows.
fn are_rows_of(rows: &[StateEntry], leaves: &[ChunkEntry]) -> bool {
    let fits = |((key, value), leaf): (&StateEntry, &ChunkEntry)| {
        leaf.key == row_key(key) && leaf.value == value_digest(value).0
    };
    rows.len() == leaves.len() && rows.iter().zip(leaves).all(fits)
}

#[derive(Debug)]
struct Spans {
    root: Root,
    depth: u8,
    start: KeyPath,
    /// The covered ranges, as a map from each start to its exclusive end, where `None` is the end
    /// of the trie. Adjacent ranges are merged.
    covered: BTreeMap<KeyPath, Option<KeyPath>>,
    count: usize,
}

impl Spans {
    fn new(root: Root, prefix: ShardAddress) -> Spans {
        let (depth, zeros) = (prefix.level(), KeyPath::new(&[0; 32]));
        let start = (0..depth)
            .fold(zeros, |path, at| path.with_trit(at, prefix.trit(at).unwrap_or_default()));
        // An empty trie has no chunks, so it is fully covered from the start.
        let covered = (root == Root::EMPTY).then_some((start, None)).into_iter().collect();
        Spans { root, depth, start, covered, count: 0 }
    }

    fn cover(&mut self, span: Span) {
        let Span { mut from, mut until } = span;
        let before_end =
            until.map_or_else(|| self.covered.range(..), |until| self.covered.range(..=until));
        let near = before_end.rev().take_while(|(_, end)| end.is_none_or(|end| end >= from));
        for first in near.map(|(first, _)| *first).collect::<Vec<_>>() {
            let end = self.covered.remove(&first).flatten();
            from = from.min(first);
            until = until.zip(end).map(|(a, b)| a.max(b));
        }
        self.covered.insert(from, until);
    }

    fn missing(&self, from: &KeyPath) -> Option<KeyPath> {
        match self.covered.range(..=*from).next_back() {
            Some((_, None)) => None,
            Some((_, Some(end))) if end > from => Some(*end),
            _ => Some(*from),
        }
    }

    fn lacks(&self, path: &KeyPath) -> bool {
        self.missing(path) == Some(*path)
    }

    /// Returns the covered percentage of the trie's key space, rounded down. To measure a range, it
    /// reads the first 12 trits below the root of each end as a base-3 number.
    fn percent(&self) -> u8 {
        const TRITS: u8 = 12;
        let position = |path: &KeyPath| {
            (0..TRITS).fold(0u64, |position, trit| {
                position
                    .saturating_mul(3)
                    .saturating_add(path.trit(self.depth.saturating_add(trit)).into())
            })
        };
        let all = 3u64.pow(TRITS.into());
        let part = |(from, until): (&KeyPath, &Option<KeyPath>)| {
            until.as_ref().map_or(all, position).saturating_sub(position(from))
        };
        let covered: u64 = self.covered.iter().map(part).sum();
        covered
            .saturating_mul(100)
            .checked_div(all)
            .and_then(|part| u8::try_from(part).ok())
            .unwrap_or(100)
    }
}
