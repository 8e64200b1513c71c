//! Changes of a shard's committee, rules and budgets, and the records that let anybody follow the
//! committees from genesis on.
//!
//! A seat's keys can be replaced, but the number of seats is fixed. Replacing a seat's keys
//! *closes* the committee and begins a new one.

use crate::codec::Bounded;
use crate::committee::{Committee, CommitteeError, MAX_REPLICAS};
use crate::header::{HeaderError, HeaderSignature};
use crate::signer::Checker;
use crate::{Budgets, Digest, Epoch, PublicKey, ReplicaIndex, ReplicaKeys, Rules, SnapshotHeader};
use borsh::{BorshDeserialize, BorshSerialize};
use std::sync::Arc;

/// The maximum number of reconfigurations that one report may approve.
pub const MAX_APPROVALS: usize = 4;

/// The maximum number of hand-overs in the life of a shard. A receipt has room for all of them.
pub const MAX_HAND_OVERS: usize = 256;

/// The maximum size of a hand-over, in bytes.
pub const MAX_HAND_OVER_BYTES: usize = 10 << 10;

/// New keys for a seat.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SeatChange {
    /// The seat.
    pub seat: ReplicaIndex,
    /// The seat's current ed25519 key.
    pub old: PublicKey,
    /// The seat's new keys. A replica checks their proof of possession before it approves them.
    pub new: ReplicaKeys,
}

/// A change that the operators of a quorum can make. One cut announces it, and it takes effect
/// after the next cut.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Reconfiguration {
    /// The keys of a seat.
    Seat(Box<SeatChange>),
    /// The rules of the ledger. The new version must be higher than the current one.
    Rules(Rules),
    /// The budgets for objects.
    Budgets(Budgets),
    /// The end of the shard, before a restart. The digest is the *plan*, which identifies the
    /// network that is to continue it.
    End(Digest),
}

impl Reconfiguration {
    /// Returns the seat that gets new keys, or `None` if this is not a change of a seat.
    #[must_use]
    pub fn seat(&self) -> Option<ReplicaIndex> {
        match self {
            Reconfiguration::Seat(change) => Some(change.seat),
            _ => None,
        }
    }

    /// Returns whether the cut after this change's announcement is the committee's last.
    #[must_use]
    pub fn closes(&self) -> bool {
        matches!(self, Reconfiguration::Seat(_) | Reconfiguration::End(_))
    }

    /// Returns the seat whose approval and signature do not count for this change, if any.
    ///
    /// In a committee of three, the seat that is being replaced does not count, because its key may
    /// be stolen. If it counted, the thief and one replica that has missed recent events would be a
    /// quorum. A larger committee excludes nobody, because it tolerates the thief as one of its
    /// Byzantine replicas (`liars`).
    #[must_use]
    pub fn left_out(&self, committee: &Committee) -> Option<ReplicaIndex> {
        self.seat().filter(|_| committee.liars() == 0)
    }
}

/// Proof that a committee has closed, with the keys of its successor. It takes about 1.2 KB for
/// three members, and 3 KB for nine.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct HandOver {
    /// The last header of the old committee. Its field `next` names the new committee.
    pub header: SnapshotHeader,
    /// The signatures of a quorum of the old committee.
    pub signatures: Bounded<HeaderSignature, MAX_REPLICAS>,
    /// The keys of all seats from the next epoch on.
    pub members: Bounded<ReplicaKeys, MAX_REPLICAS>,
}

/// Why a hand-over, or a change of a seat, is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SeatError {
    /// The header is not certified by the committee that it closes.
    #[error("the closing header is not certified by the committee before it")]
    Header(#[from] HeaderError),
    /// The new members do not form a valid committee.
    #[error("the new members are no committee")]
    Members(#[from] CommitteeError),
    /// The members are not those that the header names, or differ from the old ones in more than
    /// one seat.
    #[error(
        "the new members are not the old ones with one seat replaced, as the closing header names \
         them"
    )]
    Next,
    /// A committee of three has closed with the signature of the replaced seat.
    #[error("seat {0} has signed its own replacement; in a committee of three both others must")]
    LeftOut(ReplicaIndex),
    /// The seat does not exist, or its key is not the one that the change replaces.
    #[error("seat {0} does not have the key that is to be replaced")]
    OtherKey(ReplicaIndex),
    /// One of the new keys has been used in this shard before. A key must never return to a seat,
    /// because the stored approvals that once replaced it would become valid again.
    #[error("a new key has served in this shard before; make a new one")]
    Served,
    /// The shard has already had [`MAX_HAND_OVERS`] hand-overs.
    #[error("the shard has replaced {MAX_HAND_OVERS} seats, which is the limit")]
    TooMany,
}

impl HandOver {
    /// Builds the new committee from `members`, without verifying any signature.
    ///
    /// # Errors
    /// [`SeatError`] if the members are not the committee that the header names as next.
    pub fn successor(&self) -> Result<Committee, SeatError> {
        let header = &self.header;
        let since = header.epoch.next().ok_or(SeatError::Next)?;
        let next =
            Committee::from_epoch(header.network, header.shard, since, self.members.to_vec())?;
        if next.element() == header.next { Ok(next) } else { Err(SeatError::Next) }
    }

    /// Verifies that a quorum of `old` has signed this hand-over and that it replaces exactly one
    /// seat. Returns the new committee. This costs one ed25519 and one BabyJubJub verification for
    /// each member of the quorum.
    ///
    /// # Errors
    /// [`SeatError`] for the first check that fails.
    pub fn verify(&self, old: &Committee, checker: &dyn Checker) -> Result<Committee, SeatError> {
        self.header.check_quorum(&self.signatures, old, checker)?;
        let next = self.successor()?;
        let mut replaced = old.indices().filter(|seat| old.keys(*seat) != next.keys(*seat));
        let seat = replaced.next().ok_or(SeatError::Next)?;
        let replaces_another_seat = replaced.next().is_some();
        if replaces_another_seat || next.size() != old.size() {
            return Err(SeatError::Next);
        }
        // The replaced key may be stolen (see `Reconfiguration::left_out`).
        let is_triad = old.liars() == 0;
        let has_replaced_seat_signed = self.signatures.iter().any(|signed| signed.replica == seat);
        if is_triad && has_replaced_seat_signed {
            return Err(SeatError::LeftOut(seat));
        }
        Ok(next)
    }
}

/// The committees of one shard from genesis on, with the hand-overs between them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Succession {
    closed: Vec<(Arc<Committee>, HandOver)>,
    newest: Arc<Committee>,
}

impl Succession {
    /// Creates a succession that has only the genesis committee.
    #[must_use]
    pub fn new(genesis: Arc<Committee>) -> Succession {
        Succession { closed: Vec::new(), newest: genesis }
    }

    /// Verifies `hand_overs` in order, starting from the genesis committee, and returns the
    /// resulting succession.
    ///
    /// # Errors
    /// [`SeatError`] for the first hand-over that does not close the committee before it.
    pub fn verify<'a>(
        genesis: Arc<Committee>,
        hand_overs: impl IntoIterator<Item = &'a HandOver>,
        checker: &dyn Checker,
    ) -> Result<Succession, SeatError> {
        let mut succession = Succession::new(genesis);
        hand_overs.into_iter().try_for_each(|hand_over| succession.push(hand_over, checker))?;
        Ok(succession)
    }

    /// Rebuilds a succession from stored hand-overs, without verifying their signatures again.
    /// Stops at the first hand-over that does not close the newest committee so far, as happens if
    /// an earlier hand-over is missing.
    #[must_use]
    pub fn restore(
        genesis: Arc<Committee>,
        hand_overs: impl IntoIterator<Item = HandOver>,
    ) -> Succession {
        let mut succession = Succession::new(genesis);
        for hand_over in hand_overs {
            match hand_over.successor() {
                Ok(next) if hand_over.header.is_of(&succession.newest) => {
                    succession.close(hand_over, next)
                }
                _ => break,
            }
        }
        succession
    }

    /// Verifies and appends the hand-over that closes the newest committee.
    ///
    /// # Errors
    /// [`SeatError`], in which case the succession is unchanged.
    pub fn push(&mut self, hand_over: &HandOver, checker: &dyn Checker) -> Result<(), SeatError> {
        if self.closed.len() >= MAX_HAND_OVERS {
            return Err(SeatError::TooMany);
        }
        let next = hand_over.verify(&self.newest, checker)?;
        self.close(hand_over.clone(), next);
        Ok(())
    }

    fn close(&mut self, hand_over: HandOver, next: Committee) {
        self.closed.push((std::mem::replace(&mut self.newest, Arc::new(next)), hand_over));
    }

    /// Returns the newest committee known.
    #[must_use]
    pub fn newest(&self) -> &Arc<Committee> {
        &self.newest
    }

    /// Iterates over all committees, oldest first.
    pub fn committees(&self) -> impl DoubleEndedIterator<Item = &Arc<Committee>> {
        self.closed.iter().map(|(committee, _)| committee).chain([&self.newest])
    }

    /// Iterates over all hand-overs, oldest first.
    pub fn hand_overs(&self) -> impl DoubleEndedIterator<Item = &HandOver> {
        self.closed.iter().map(|(_, hand_over)| hand_over)
    }

    /// Returns the committee that signs the header of `epoch`. For epochs after the last known
    /// hand-over, that is the newest known committee.
    #[must_use]
    pub fn at(&self, epoch: Epoch) -> &Arc<Committee> {
        self.closing(epoch).map_or(&self.newest, |(committee, _)| committee)
    }

    /// Returns the hand-over that has closed the committee of `epoch`, or `None` if that committee
    /// is the newest known.
    #[must_use]
    pub fn hand_over_after(&self, epoch: Epoch) -> Option<&HandOver> {
        self.closing(epoch).map(|(_, hand_over)| hand_over)
    }

    fn closing(&self, epoch: Epoch) -> Option<&(Arc<Committee>, HandOver)> {
        self.closed.iter().find(|(_, hand_over)| hand_over.header.epoch >= epoch)
    }

    /// Builds the committee that would succeed the newest one from epoch `since` on, if `change`
    /// were made.
    ///
    /// # Errors
    /// [`SeatError`] if the change cannot be made.
    pub fn after(&self, change: &SeatChange, since: Epoch) -> Result<Committee, SeatError> {
        let SeatChange { seat, old, new } = change;
        let mut served = self.committees().flat_map(|committee| committee.members());
        if served.any(|keys| keys.ed25519 == new.ed25519 || keys.jub == new.jub) {
            return Err(SeatError::Served);
        }
        if self.closed.len() >= MAX_HAND_OVERS {
            return Err(SeatError::TooMany);
        }
        let mut members = self.newest.members().to_vec();
        let keys = members.get_mut(usize::from(seat.0)).filter(|keys| keys.ed25519 == *old);
        *keys.ok_or(SeatError::OtherKey(*seat))? = new.clone();
        Ok(Committee::from_epoch(self.newest.network(), self.newest.shard(), since, members)?)
    }
}

#[cfg(test)]
mod tests;
