//! Credits on their way to an adjacent shard. A replica that takes over a state must be able to
//! send them, however many they are.

use super::{Head, SnapshotError};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::adopt;
use smt_consensus::ports::Write;
use smt_types::credit::{Descent, Stretch};
use smt_types::header::CertifiedHeader;
use smt_types::{Checker, ShardAddress, Succession};
use std::ops::Range;

/// What a replica has to know of one outbox, beside the state and the parcels themselves.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Outbox {
    /// The shard that it goes to.
    pub destination: ShardAddress,
    /// How many of its credits that shard has consumed. Nothing proves this number.
    pub consumed: u64,
    /// The newest header up to the state's epoch that lists this outbox. There may be none if a
    /// later one lists it.
    pub shown_by: Option<CertifiedHeader>,
}

impl Outbox {
    /// Checks that the state of `head` has this outbox, and that the header is certified and shows
    /// the same. Returns its backlog.
    ///
    /// # Errors
    /// [`SnapshotError`].
    pub fn verify(
        &self,
        head: &Head,
        succession: &Succession,
        checker: &dyn Checker,
    ) -> Result<Backlog, SnapshotError> {
        let Outbox { destination, consumed, ref shown_by } = *self;
        let sent =
            head.opening.links.with(destination).ok_or(SnapshotError::Outbox(destination))?.sent;
        if let Some(certified) = shown_by {
            super::verify_header(certified, succession, checker)?;
            let is_early = certified.header.epoch <= head.opening.certified.header.epoch;
            if !is_early
                || certified.changes.with(destination).is_none_or(|change| change.sent != sent)
            {
                return Err(SnapshotError::Outbox(destination));
            }
        }
        Ok(Backlog { destination, consumed, descent: sent.into() })
    }

    /// Its rows, without those of the parcels.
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
    descent: Descent,
}

impl Backlog {
    /// The shard that the parcels go to.
    #[must_use]
    pub fn destination(&self) -> ShardAddress {
        self.destination
    }

    /// The numbers of the credits that have not been verified yet. The range is empty at the end.
    #[must_use]
    pub fn missing(&self) -> Range<u64> {
        self.consumed..self.descent.count
    }

    /// Verifies a stretch with the last of the missing credits.
    ///
    /// # Errors
    /// [`SnapshotError::Outbox`] if it has anything else. Nothing has changed then.
    pub fn take(&mut self, stretch: &Stretch) -> Result<(), SnapshotError> {
        let mut descent = self.descent;
        let taken =
            descent.take(stretch, self.consumed).filter(|taken| taken.len() == stretch.0.len());
        taken.map(|_| self.descent = descent).ok_or(SnapshotError::Outbox(self.destination))
    }
}
