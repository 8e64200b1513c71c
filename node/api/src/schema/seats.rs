//! The seats of a shard, and the changes that its operators approve.

use crate::describe::dto;
use crate::wire::{Decimal, Hex32, ShardWord};

dto! {
    /// A change of a shard: `replica` and `key`, or `rules`.
    reply Change {
    } optional {
        /// The seat that gets new keys.
        replica: u8,
        /// Its new ed25519 key.
        key: Hex32,
        /// The new rules.
        rules: u16,
    }
}

dto! {
    /// A seat of a committee.
    reply Seat {
        /// Its index.
        replica: u8,
        /// Its ed25519 key.
        key: Hex32,
        /// The first epoch of that key.
        since: Decimal<u64>,
        /// Its earlier keys, the oldest first. They never return.
        former: Vec<Hex32>,
        /// The changes that its newest report approves.
        approves: Vec<Change>,
        /// The kinds of evidence that this node has against the seat, under any of its keys.
        evidence: Vec<String>,
    } optional {
        /// The epoch of its newest report, if this node has seen one under this committee since its start. Followers see none.
        reported: Decimal<u64>,
    }
}

dto! {
    /// An approval of this node's operator.
    reply OwnApproval {
        /// The change.
        change: Change,
        /// The first epoch in which it does not hold.
        lapses: Decimal<u64>,
    } optional {
        /// Why this node's reports do not name it yet, for people.
        waits: String,
    }
}

dto! {
    /// A node whose keys wait for a seat. Anybody can be one.
    reply SeatCandidate {
        /// The seat.
        replica: u8,
        /// Its ed25519 key.
        key: Hex32,
        /// Its newest cut, as it says.
        epoch: Decimal<u64>,
    }
}

dto! {
    /// Reply of `smt_getSeats`.
    reply Seats {
        /// This node's shard.
        shard: ShardWord,
        /// Its newest cut.
        epoch: Decimal<u64>,
        /// The first epoch of its committee.
        since: Decimal<u64>,
        /// Its rules.
        rules: u16,
        /// The newest rules that this node's release knows.
        rules_known: u16,
        /// The seats.
        seats: Vec<Seat>,
        /// What this node's operator has approved.
        approvals: Vec<OwnApproval>,
        /// The candidates that this node has heard in the last seconds; at most 16.
        candidates: Vec<SeatCandidate>,
        /// Replicas whose connection has a wire version without changes, such as `0.2/1`. While there is one, this node names no approval.
        outdated: Vec<String>,
    } optional {
        /// The change that the newest cut has announced. The next cut makes it.
        announced: Change,
    }
}
