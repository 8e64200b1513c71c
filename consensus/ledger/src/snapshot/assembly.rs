//! Builds a ledger from a *snapshot*, a shard's whole state at one cut, which state sync has
//! fetched from peers.
//!
//! The snapshot's *head* has the certified header and the small parts of the state. The accounts
//! and the objects' *rows* (key-value pairs) follow in *chunks*, each with a Merkle proof against
//! the head.

use super::chunk::StateChunk;
use super::coverage::{Coverage, Fresh};
use super::{Head, SnapshotError};
use crate::account::Account;
use crate::ledger::{CutParts, ShardLedger};
use crate::objects::States;
use smt_types::Address;

/// The verified content of a snapshot that is being fetched. It keeps each account and row only
/// once, so it never holds more than the state that the head commits to.
#[derive(Debug)]
pub struct Assembly {
    /// Verifies the chunks, and tracks which key ranges they have covered.
    coverage: Coverage,
    accounts: Vec<(Address, Account)>,
    /// The rows of all objects.
    states: States,
}

impl Assembly {
    /// Starts an empty assembly. The caller must have verified `head`.
    #[must_use]
    pub fn new(head: Head) -> Assembly {
        Assembly { coverage: Coverage::new(head), accounts: Vec::new(), states: States::new() }
    }

    /// Returns which parts of the state have been received.
    #[must_use]
    pub fn coverage(&self) -> &Coverage {
        &self.coverage
    }

    /// Verifies a chunk and keeps its content.
    ///
    /// # Errors
    /// As [`Coverage::take`].
    pub fn take(&mut self, chunk: &StateChunk) -> Result<(), SnapshotError> {
        // `None` accepts a chunk of any range. `Fresh` has what no earlier chunk contained.
        let Fresh { accounts, rows } = self.coverage.take(chunk, None)?;
        self.accounts.extend(accounts);
        self.states.extend(rows.into_iter().map(|(key, value)| (key.as_slice(), value.as_slice())));
        Ok(())
    }

    /// Builds the ledger, with the `limits` and `fee_account` of the genesis, and checks that its
    /// state root equals the header's. Returns the head together with the ledger.
    ///
    /// Cost: a few microseconds per account or row.
    ///
    /// # Errors
    /// [`SnapshotError::Incomplete`] if chunks are missing.
    pub fn finish(
        self,
        limits: smt_types::Limits,
        fee_account: Option<Address>,
    ) -> Result<(Head, ShardLedger), SnapshotError> {
        let Assembly { coverage, mut accounts, states } = self;
        if coverage.first_missing().is_some() {
            return Err(SnapshotError::Incomplete);
        }
        let head = coverage.into_head();
        accounts.sort_unstable_by_key(|(address, _)| *address);
        let header = &head.opening.certified.header;
        let parts = CutParts {
            limits,
            fee_account,
            epoch: header.epoch,
            links: head.opening.links(),
            history: head.history.clone(),
            levels: header.levels.clone(),
            objects: (header.rules, states, head.opening.parts.log),
        };
        // `None` means that the accounts are not in a store yet.
        let ledger = ShardLedger::from_parts(header.shard, accounts, parts, None)?;
        super::same("accounts", ledger.state_root(), header.state)?;
        Ok((head, ledger))
    }
}
