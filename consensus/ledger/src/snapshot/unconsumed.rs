//! Credits on their way to another shard. A replica that takes over a state must be able to send them.

use super::{Head, SnapshotError};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::adopt;
use smt_consensus::ports::Write;
use smt_types::codec::Bounded;
use smt_types::credit::{Channel, Credit, CreditBundle};
use smt_types::header::CertifiedHeader;
use smt_types::{Checker, ShardAddress, Succession};

/// Most credits to one shard that travel with a state. If more are on their way, it has been silent for long, and who comes anew
/// leaves them to the others.
const CREDITS_MAX: usize = 1 << 18;

/// An outbox's end: what its destination has not consumed. The chain shows it: only true credits lead from any beginning to
/// what the state commits to.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Unconsumed {
    destination: ShardAddress,
    /// As far as it has been consumed.
    start: Channel,
    credits: Bounded<Credit, CREDITS_MAX>,
    /// The newest header that lists this outbox, if it is known: it may be the closing header of the committee before.
    shown_by: Option<CertifiedHeader>,
}

impl Unconsumed {
    /// None yet, behind `start`.
    #[must_use]
    pub fn new(destination: ShardAddress, start: Channel) -> Unconsumed {
        Unconsumed { destination, start, credits: Bounded::default(), shown_by: None }
    }

    /// Number of the next credit that is wanted.
    #[must_use]
    pub fn next(&self) -> u64 {
        self.start.count.saturating_add(u64::try_from(self.credits.len()).unwrap_or(u64::MAX))
    }

    /// Adds what a credit batch has of the outbox at `head`'s cut. `false` if it does not go on where the credits end, or there are too
    /// many.
    pub fn take(&mut self, head: &Head, batch: CreditBundle) -> bool {
        let CreditBundle { header, first, credits, .. } = batch;
        let until = self.sent(head).count;
        let wanted = usize::try_from(until.saturating_sub(first)).unwrap_or(usize::MAX);
        let mut all = std::mem::take(&mut self.credits).into_inner();
        let goes_on = self.start.count.checked_add(u64::try_from(all.len()).unwrap_or(u64::MAX)) == Some(first);
        all.extend(credits.iter().take(wanted).filter(|_| goes_on).cloned());
        if header.header.epoch <= head.opening.certified.header.epoch {
            self.shown_by = Some(header);
        }
        Bounded::new(all).map(|all| self.credits = all).is_ok() && goes_on && wanted > 0
    }

    fn sent(&self, head: &Head) -> Channel {
        let links = &head.opening.links.0;
        links.iter().find(|link| link.peer == self.destination).map(|link| link.sent).unwrap_or_default()
    }

    /// Checks that the credits lead to the outbox that `head` commits to, and the header.
    ///
    /// # Errors
    /// [`SnapshotError`].
    pub fn verify(&self, head: &Head, succession: &Succession, checker: &dyn Checker) -> Result<(), SnapshotError> {
        let sent = self.sent(head);
        let end = self.credits.iter().try_fold(self.start, |channel, credit| channel.extend(credit));
        let mut is_right = end == Some(sent);
        if let Some(header) = &self.shown_by {
            super::verify_header(header, succession, checker)?;
            let changed = header.changes.0.iter().find(|change| change.peer == self.destination);
            is_right &= changed.is_some_and(|change| change.sent == sent);
        }
        if is_right { Ok(()) } else { Err(SnapshotError::Outbox(self.destination)) }
    }

    /// Its rows.
    #[must_use]
    pub fn writes(&self) -> Vec<Write> {
        adopt::outbox(self.destination, self.start, &self.credits, self.shown_by.as_ref())
    }
}
