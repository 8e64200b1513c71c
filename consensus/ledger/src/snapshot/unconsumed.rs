//! Transfers the credits that an adjacent shard has not consumed yet, as part of state sync.
//!
//! A replica that has fetched its shard's state must be able to send these credits to their
//! destination, however many there are. The state commits only to the end of each outbox. Credits
//! are stored in hash-chained [parcels](smt_types::credit::Parcel), so they are verified backwards
//! from that end.

use super::{Manifest, SnapshotError};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::adopt;
use smt_consensus::ports::Write;
use smt_types::credit::{Descent, Stretch};
use smt_types::header::CertifiedHeader;
use smt_types::{Checker, ShardAddress, Succession};
use std::ops::Range;

/// What a syncing replica must know about one outbox, apart from the state and the parcels
/// themselves.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Outbox {
    /// The shard that the outbox's credits go to.
    pub destination: ShardAddress,
    /// The number of credits that the destination has consumed. This number is not proven.
    pub consumed: u64,
    /// The newest header, up to the state's epoch, that records a change of this outbox. It proves
    /// the outbox's end to the destination. It may be `None` if a header after the state's epoch
    /// records a change too.
    pub shown_by: Option<CertifiedHeader>,
}

impl Outbox {
    /// Checks that the state of `manifest` has this outbox. If `shown_by` is present, it must be
    /// certified and record the same end of the outbox as the state. Returns the backlog of parcels
    /// to fetch.
    ///
    /// # Errors
    /// [`SnapshotError`] if either check fails.
    pub fn verify(
        &self,
        manifest: &Manifest,
        succession: &Succession,
        checker: &dyn Checker,
    ) -> Result<Backlog, SnapshotError> {
        let Outbox { destination, consumed, ref shown_by } = *self;
        let sent = manifest
            .opening
            .channels
            .with(destination)
            .ok_or(SnapshotError::Outbox(destination))?
            .sent;
        if let Some(certified) = shown_by {
            certified.verify(super::signers_of(&certified.header, succession)?, checker)?;
            let is_within_state = certified.header.epoch <= manifest.opening.certified.header.epoch;
            if !is_within_state
                || certified.changes.with(destination).is_none_or(|change| change.sent != sent)
            {
                return Err(SnapshotError::Outbox(destination));
            }
        }
        Ok(Backlog { destination, consumed, descent: sent.into() })
    }

    /// Returns the writes that store this outbox, without its parcels.
    #[must_use]
    pub fn writes(&self) -> Vec<Write> {
        adopt::outbox(self.destination, self.consumed, self.shown_by.as_ref())
    }
}

/// Verifies the parcels of an outbox that are not consumed, from the newest backwards. It keeps
/// none of them.
#[derive(Clone, Copy, Debug)]
pub struct Backlog {
    destination: ShardAddress,
    consumed: u64,
    /// The earliest point of the hash chain that has been verified. It starts at the outbox's end.
    descent: Descent,
}

impl Backlog {
    /// Returns the shard that the parcels go to.
    #[must_use]
    pub fn destination(&self) -> ShardAddress {
        self.destination
    }

    /// Returns the numbers of the credits that have not been verified yet. The range is empty once
    /// all are verified.
    #[must_use]
    pub fn missing(&self) -> Range<u64> {
        self.consumed..self.descent.count
    }

    /// Verifies `stretch`, a run of consecutive parcels that must end with the newest missing
    /// credit. Its credits then no longer count as missing.
    ///
    /// # Errors
    /// [`SnapshotError::Outbox`] if the stretch contains any other parcel. The backlog is then
    /// unchanged.
    pub fn take(&mut self, stretch: &Stretch) -> Result<(), SnapshotError> {
        let mut descent = self.descent;
        let taken =
            descent.take(stretch, self.consumed).filter(|taken| taken.len() == stretch.0.len());
        taken.map(|_| self.descent = descent).ok_or(SnapshotError::Outbox(self.destination))
    }
}
