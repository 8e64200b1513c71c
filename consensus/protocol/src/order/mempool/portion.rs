//! The portions into which the [mempool](super) is divided, so that a member displaces only the
//! operations that it has sent itself (protocol.md 9.1).

use super::{MEMPOOL_MAX, Waiting, spaces};
use crate::budget::Share;
use crate::order::shares::load;
use smt_types::{LaneId, ReplicaIndex, Seq};
use std::collections::{BTreeMap, BTreeSet};

/// The owner of a portion.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Owner {
    /// The member that has sent an operation, or this replica if a client has submitted it here.
    Sender(ReplicaIndex),
    /// A member that passes on another member's confirmations. Confirmations are free and get a
    /// separate portion, because a Byzantine member could otherwise use them to displace the
    /// operations of the relay's clients.
    Relay(ReplicaIndex),
}

/// The owner and the share against which an operation's place in the mempool is counted.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Booking {
    pub(crate) from: Owner,
    pub(crate) members: usize,
    pub(crate) share: Share,
    pub(crate) weight: u32,
}

impl Booking {
    /// Returns the number of spaces in a member's portion. An operation is admitted if one space is
    /// free, so a large operation can push the portion over this limit.
    pub(super) fn portion_max(&self) -> usize {
        MEMPOOL_MAX.checked_div(self.members).unwrap_or(MEMPOOL_MAX)
    }
}

/// The operations of one share within a member's portion.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Holding {
    pub(super) weight: u32,
    pub(super) spaces: usize,
    /// The operations, by their numbers in the order of arrival.
    pub(super) operations: BTreeMap<u64, (LaneId, Seq)>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Portion {
    /// The spaces that all these operations take. `early` counts the spaces of those that are not
    /// in turn.
    pub(super) all: usize,
    pub(super) early: usize,
    pub(super) early_operations: BTreeMap<u64, (LaneId, Seq)>,
    pub(super) holdings: BTreeMap<Share, Holding>,
    pub(super) loads: BTreeSet<(u64, Share)>,
}

impl Portion {
    pub(super) fn add(&mut self, share: Share, waiting: &Waiting) {
        let (operation, taken) = (&waiting.signed.operation, spaces(&waiting.signed));
        self.all = self.all.saturating_add(taken);
        self.set_early(waiting, !waiting.is_in_turn);
        self.change(share, |holding| {
            (holding.weight, holding.spaces) =
                (waiting.weight, holding.spaces.saturating_add(taken));
            holding.operations.insert(waiting.number, (operation.lane_id(), operation.seq));
        });
    }

    pub(super) fn remove(&mut self, share: Share, waiting: &Waiting) {
        let taken = spaces(&waiting.signed);
        self.all = self.all.saturating_sub(taken);
        self.set_early(waiting, false);
        self.change(share, |holding| {
            holding.spaces = holding.spaces.saturating_sub(taken);
            holding.operations.remove(&waiting.number);
        });
    }

    pub(super) fn set_early(&mut self, waiting: &Waiting, is_early: bool) {
        let (operation, taken) = (&waiting.signed.operation, spaces(&waiting.signed));
        if self.early_operations.remove(&waiting.number).is_some() {
            self.early = self.early.saturating_sub(taken);
        }
        if is_early {
            self.early_operations.insert(waiting.number, (operation.lane_id(), operation.seq));
            self.early = self.early.saturating_add(taken);
        }
    }

    /// Applies `change` to a share's holding, and keeps `loads` in sync.
    fn change(&mut self, share: Share, change: impl FnOnce(&mut Holding)) {
        let holding = self.holdings.entry(share).or_default();
        self.loads.remove(&(load(holding.spaces, holding.weight), share));
        change(holding);
        if holding.operations.is_empty() {
            self.holdings.remove(&share);
        } else {
            self.loads.insert((load(holding.spaces, holding.weight), share));
        }
    }

    pub(super) fn count(&self, share: &Share) -> usize {
        self.holdings.get(share).map_or(0, |holding| holding.spaces)
    }

    /// Returns whether the booking may displace an operation when this portion is full. That
    /// requires another share whose load is higher than the booking's share would have with one
    /// more space.
    pub(super) fn yields_to(&self, booking: &Booking) -> bool {
        let own = load(self.count(&booking.share).saturating_add(1), booking.weight);
        self.loads.last().is_some_and(|(load, share)| *load > own && *share != booking.share)
    }

    pub(super) fn newest_early(&self) -> Option<(LaneId, Seq)> {
        self.early_operations.values().next_back().copied()
    }

    pub(super) fn newest_of_heaviest(&self) -> Option<(LaneId, Seq)> {
        let (_, heaviest) = self.loads.last()?;
        self.holdings.get(heaviest)?.operations.values().next_back().copied()
    }
}
