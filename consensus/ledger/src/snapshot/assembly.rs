//! Builds a ledger from a [snapshot](super) that state sync has fetched from peers.

use super::chunk::StateChunk;
use super::coverage::{Coverage, Fresh};
use super::{Manifest, SnapshotError};
use crate::account::Account;
use crate::ledger::{CutParts, ShardLedger};
use crate::objects::States;
use smt_types::Address;

/// The verified content of a snapshot that is being fetched. It keeps each account and row only
/// once, so it never holds more than the state that the manifest commits to.
#[derive(Debug)]
pub struct Assembly {
    coverage: Coverage,
    accounts: Vec<(Address, Account)>,
    states: States,
}

impl Assembly {
    /// Starts an empty assembly. The caller must have verified `manifest`.
    #[must_use]
    pub fn new(manifest: Manifest) -> Assembly {
        Assembly { coverage: Coverage::new(manifest), accounts: Vec::new(), states: States::new() }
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
        let Fresh { accounts, rows } = self.coverage.take(chunk, None)?;
        self.accounts.extend(accounts);
        self.states.extend(rows.into_iter().map(|(key, value)| (key.as_slice(), value.as_slice())));
        Ok(())
    }

    /// Builds the ledger, with the `limits` and `fee_account` of the genesis, and checks that its
    /// state root equals the header's. Returns the manifest together with the ledger.
    ///
    /// Cost: a few microseconds per account or row.
    ///
    /// # Errors
    /// [`SnapshotError::Incomplete`] if chunks are missing.
    pub fn finish(
        self,
        limits: smt_types::Limits,
        fee_account: Option<Address>,
    ) -> Result<(Manifest, ShardLedger), SnapshotError> {
        let Assembly { coverage, mut accounts, states } = self;
        if coverage.first_missing().is_some() {
            return Err(SnapshotError::Incomplete);
        }
        let manifest = coverage.into_manifest();
        accounts.sort_unstable_by_key(|(address, _)| *address);
        let header = &manifest.opening.certified.header;
        let parts = CutParts {
            limits,
            fee_account,
            epoch: header.epoch,
            channels: manifest.opening.channel_pairs(),
            history: manifest.history.clone(),
            levels: header.levels.clone(),
            objects: (header.rules, states, manifest.opening.parts.log),
        };
        let ledger = ShardLedger::from_parts(header.shard, accounts, parts, None)?;
        super::same("accounts", ledger.state_root(), header.state)?;
        Ok((manifest, ledger))
    }
}
