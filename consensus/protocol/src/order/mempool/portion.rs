//! The *portions* into which the mempool is divided, so that a member displaces only the operations
//! that it has sent itself (protocol.md 9.1).

use super::{MEMPOOL_MAX, Waiting, slots};
use crate::budget::Share;
use crate::order::shares::load;
use smt_types::{LaneId, ReplicaIndex, Seq};
use std::collections::{BTreeMap, BTreeSet};

/// The owner of a portion.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Owner {
    /// The member that has sent an operation, or this replica if a client has submitted it here.
    Sender(ReplicaIndex),
    /// A member that passes on another member's confirmations. These are free, so a Byzantine
    /// member could otherwise use them to displace the operations of the relay's clients.
    Relay(ReplicaIndex),
}

/// The owner and the share against which an operation's place in the mempool is counted.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Claim {
    pub(crate) from: Owner,
    /// The size of the committee.
    pub(crate) members: usize,
    pub(crate) share: Share,
    pub(crate) weight: u32,
}

impl Claim {
    /// Returns the number of slots in a member's portion. An operation is admitted if one slot is
    /// free, so a large operation can push the portion over this limit.
    pub(super) fn portion_max(&self) -> usize {
        MEMPOOL_MAX.checked_div(self.members).unwrap_or(MEMPOOL_MAX)
    }
}

/// The operations of one share within a member's portion.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Holding {
    pub(super) weight: u32,
    pub(super) slots: usize,
    /// The operations, by their numbers in the order of arrival.
    pub(super) operations: BTreeMap<u64, (LaneId, Seq)>,
}

/// The operations that have come from one member.
#[derive(Clone, Debug, Default)]
pub(super) struct Portion {
    /// The slots that all these operations take. `early` counts the slots of those that are not in
    /// turn.
    pub(super) all: usize,
    pub(super) early: usize,
    /// The operations that are not in turn, by their numbers in the order of arrival.
    pub(super) early_operations: BTreeMap<u64, (LaneId, Seq)>,
    pub(super) holdings: BTreeMap<Share, Holding>,
    /// The shares of `holdings`, ordered by load.
    pub(super) loads: BTreeSet<(u64, Share)>,
}

impl Portion {
    /// Counts an operation of `share` against this portion.
    pub(super) fn add(&mut self, share: Share, waiting: &Waiting) {
        let (operation, taken) = (&waiting.signed.operation, slots(&waiting.signed));
        self.all = self.all.saturating_add(taken);
        self.set_early(waiting, !waiting.is_in_turn);
        self.change(share, |holding| {
            (holding.weight, holding.slots) = (waiting.weight, holding.slots.saturating_add(taken));
            holding.operations.insert(waiting.number, (operation.lane_id(), operation.seq));
        });
    }

    /// Frees the slots of an operation of `share`.
    pub(super) fn remove(&mut self, share: Share, waiting: &Waiting) {
        let taken = slots(&waiting.signed);
        self.all = self.all.saturating_sub(taken);
        self.set_early(waiting, false);
        self.change(share, |holding| {
            holding.slots = holding.slots.saturating_sub(taken);
            holding.operations.remove(&waiting.number);
        });
    }

    /// Records whether one of this portion's operations counts as early.
    pub(super) fn set_early(&mut self, waiting: &Waiting, is_early: bool) {
        let (operation, taken) = (&waiting.signed.operation, slots(&waiting.signed));
        if self.early_operations.remove(&waiting.number).is_some() {
            self.early = self.early.saturating_sub(taken);
        }
        if is_early {
            self.early_operations.insert(waiting.number, (operation.lane_id(), operation.seq));
            self.early = self.early.saturating_add(taken);
        }
    }

    /// Applies `change` to a share's holding, and keeps `loads` in sync. Removes the holding if it
    /// becomes empty.
    fn change(&mut self, share: Share, change: impl FnOnce(&mut Holding)) {
        let holding = self.holdings.entry(share).or_default();
        self.loads.remove(&(load(holding.slots, holding.weight), share));
        change(holding);
        if holding.operations.is_empty() {
            self.holdings.remove(&share);
        } else {
            self.loads.insert((load(holding.slots, holding.weight), share));
        }
    }

    /// Returns the number of slots that a share uses in this portion.
    pub(super) fn count(&self, share: &Share) -> usize {
        self.holdings.get(share).map_or(0, |holding| holding.slots)
    }

    /// Returns whether the claim may displace an operation when this portion is full. That requires
    /// another share whose load is higher than the claim's share would have with one more slot.
    pub(super) fn yields_to(&self, claim: &Claim) -> bool {
        let own = load(self.count(&claim.share).saturating_add(1), claim.weight);
        self.loads.last().is_some_and(|(load, share)| *load > own && *share != claim.share)
    }

    /// Returns the early operation that has arrived last.
    pub(super) fn newest_early(&self) -> Option<(LaneId, Seq)> {
        self.early_operations.values().next_back().copied()
    }

    /// Returns the newest operation of the share with the highest load.
    pub(super) fn newest_of_heaviest(&self) -> Option<(LaneId, Seq)> {
        let (_, heaviest) = self.loads.last()?;
        self.holdings.get(heaviest)?.operations.values().next_back().copied()
    }
}
