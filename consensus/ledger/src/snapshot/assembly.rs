//! Putting a state together from a head and chunks, in any order and from anybody.

use super::{Head, SnapshotError};
use crate::account::{ACCOUNT_BYTES, Account};
use crate::ledger::{CutParts, ShardLedger};
use crate::objects::{Page, States};
use smt_trie::{Chunk, ChunkEntry, KeyPath, Root, Span};
use smt_types::{Address, Amount, Canonical, Digest};
use std::collections::BTreeMap;

/// What is there of a snapshot: its accounts, 48 bytes each, and which parts of the key space they are all of.
#[derive(Debug)]
pub struct Assembly {
    head: Head,
    root: Root,
    accounts: Vec<(Address, Account)>,
    objects: Objects,
    /// Parts that are there, by their first path: apart from each other.
    covered: BTreeMap<KeyPath, Option<KeyPath>>,
}

/// Most bytes of a shard's objects. A false sender could go on for ever otherwise.
const OBJECT_BYTES_MAX: usize = 4 << 30;

/// States of objects, as far as they are there.
#[derive(Debug, Default)]
struct Objects {
    states: States,
    bytes: usize,
    is_whole: bool,
}

impl Assembly {
    /// Nothing but the head, which has been verified.
    #[must_use]
    pub fn new(head: Head) -> Assembly {
        let parts = &head.opening.parts;
        let root = Root { hash: parts.accounts.0, sum: parts.supply.0 };
        let objects = Objects { is_whole: parts.objects == Digest::ZERO, ..Objects::default() };
        let mut assembly = Assembly { head, root, accounts: Vec::new(), objects, covered: BTreeMap::new() };
        if root == Root::EMPTY {
            // No chunk could show it.
            assembly.cover(Span { from: assembly.start(), until: None });
        }
        assembly
    }

    /// The head.
    #[must_use]
    pub fn head(&self) -> &Head {
        &self.head
    }

    /// Accounts that are there; some may be counted twice where chunks of different sizes meet.
    #[must_use]
    pub fn accounts(&self) -> usize {
        self.accounts.len()
    }

    /// How much of the key space is there, in hundredths: about the share of accounts, whose addresses are spread evenly.
    #[must_use]
    pub fn percent(&self) -> u8 {
        const TRITS: u8 = 12;
        let depth = self.head.opening.certified.header.shard.level();
        let position = |path: &KeyPath| {
            (0..TRITS).fold(0u64, |position, trit| {
                position.saturating_mul(3).saturating_add(path.trit(depth.saturating_add(trit)).into())
            })
        };
        let all = 3u64.pow(TRITS.into());
        let part = |(from, until): (&KeyPath, &Option<KeyPath>)| {
            until.as_ref().map_or(all, position).saturating_sub(position(from))
        };
        let covered: u64 = self.covered.iter().map(part).sum();
        covered.saturating_mul(100).checked_div(all).and_then(|part| u8::try_from(part).ok()).unwrap_or(100)
    }

    /// The first path of the shard.
    #[must_use]
    pub fn start(&self) -> KeyPath {
        let shard = self.head.opening.certified.header.shard;
        let zeros = KeyPath::new(&[0; 32]);
        (0..shard.level()).fold(zeros, |path, depth| path.with_trit(depth, shard.trit(depth).unwrap_or_default()))
    }

    /// Takes an encoded chunk; with `asked`, only one that covers that path. Answers the number of its accounts.
    ///
    /// # Errors
    /// [`SnapshotError`]; nothing is kept then, and whoever sent it has not sent what it should.
    pub fn take(&mut self, bytes: &[u8], asked: Option<&KeyPath>) -> Result<usize, SnapshotError> {
        let chunk = Chunk::decode(bytes)?.verify(&self.root)?;
        let span = *chunk.span();
        if asked.is_some_and(|path| !span.contains(path)) {
            return Err(SnapshotError::Position);
        }
        let account = |entry: ChunkEntry| {
            let account = Account::from_bytes(&entry.value, ACCOUNT_BYTES).map_err(|_| SnapshotError::Leaf)?;
            // The header's supply is the trie's sum, so each balance has to be its leaf's.
            let is_whole = account.balance == Amount(entry.sum);
            if is_whole { Ok((Address(entry.key), account)) } else { Err(SnapshotError::Leaf) }
        };
        let accounts = chunk.into_entries().into_iter().map(account).collect::<Result<Vec<_>, _>>()?;
        let count = accounts.len();
        self.accounts.extend(accounts);
        self.cover(span);
        Ok(count)
    }

    /// The key from which on objects' states are missing; `None` if all are there.
    #[must_use]
    pub fn missing_objects(&self) -> Option<Vec<u8>> {
        let Objects { states, is_whole, .. } = &self.objects;
        // The first key behind the last one.
        let next = || states.get_max().map_or(Vec::new(), |(last, _)| [&**last, &[0]].concat());
        (!is_whole).then(next)
    }

    /// Takes the next page of objects' states. All pages have to come from one sender: only the last one shows whether they are right.
    ///
    /// # Errors
    /// [`SnapshotError::Part`] or [`SnapshotError::Objects`]; no state is kept then.
    pub fn take_objects(&mut self, page: Page, is_last: bool) -> Result<(), SnapshotError> {
        let objects = &mut self.objects;
        let bytes = page.iter().map(|(key, value)| key.len().saturating_add(value.len())).sum();
        objects.bytes = objects.bytes.saturating_add(bytes);
        // Only the last page may be short, or a liar could go on for ever.
        let is_endless = objects.bytes > OBJECT_BYTES_MAX || (bytes < super::OBJECT_BYTES && !is_last);
        objects.states.extend(page);
        let checked = match (is_endless, is_last) {
            (true, _) => Err(SnapshotError::Objects),
            (false, false) => return Ok(()),
            (false, true) => {
                super::same("objects", crate::objects::root(&objects.states), self.head.opening.parts.objects)
            }
        };
        match &checked {
            Ok(()) => self.objects.is_whole = true,
            Err(_) => self.drop_objects(),
        }
        checked
    }

    /// Forgets pages: their sender is gone.
    pub fn drop_objects(&mut self) {
        if !self.objects.is_whole {
            self.objects = Objects::default();
        }
    }

    /// Joins a span with those that it touches.
    fn cover(&mut self, span: Span) {
        let Span { mut from, mut until } = span;
        let touches = |first: &KeyPath, end: &Option<KeyPath>| {
            until.is_none_or(|until| *first <= until) && end.is_none_or(|end| end >= from)
        };
        let near: Vec<KeyPath> =
            self.covered.iter().filter(|(first, end)| touches(first, end)).map(|(first, _)| *first).collect();
        for first in near {
            let end = self.covered.remove(&first).flatten();
            from = from.min(first);
            until = until.zip(end).map(|(a, b)| a.max(b));
        }
        self.covered.insert(from, until);
    }

    /// The first path from `from` on that nothing covers; `None` if all behind is there.
    #[must_use]
    pub fn missing(&self, from: &KeyPath) -> Option<KeyPath> {
        match self.covered.range(..=*from).next_back() {
            Some((_, None)) => None,
            // Parts that touch are joined, so nothing covers the end of one.
            Some((_, Some(end))) if end > from => Some(*end),
            _ => Some(*from),
        }
    }

    /// Builds the ledger. `limits` and `fee_account`: those of the genesis. Cost: a hash a trie node, some microseconds an account.
    ///
    /// # Errors
    /// [`SnapshotError::Incomplete`] if chunks are missing.
    pub fn finish(
        self,
        limits: smt_types::Limits,
        fee_account: Option<Address>,
    ) -> Result<(Head, ShardLedger), SnapshotError> {
        let start = self.start();
        if self.missing(&start).is_some() || !self.objects.is_whole {
            return Err(SnapshotError::Incomplete);
        }
        let Assembly { head, mut accounts, objects: Objects { states, .. }, .. } = self;
        accounts.sort_unstable_by_key(|(address, _)| *address);
        accounts.dedup_by_key(|(address, _)| *address);
        let header = &head.opening.certified.header;
        let parts = CutParts {
            limits,
            fee_account,
            epoch: header.epoch,
            links: head.opening.links(),
            history: head.history.clone(),
            levels: header.levels.clone(),
            objects: header.rules.has_objects().then_some((header.rules, states, head.opening.parts.log)),
        };
        let ledger = ShardLedger::from_parts(header.shard, accounts, parts)?;
        super::same("accounts", ledger.state_root(), header.state)?;
        Ok((head, ledger))
    }
}
