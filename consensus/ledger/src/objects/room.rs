//! Shares the places for waiting messages among their receivers, when a cut brings new ones.
//!
//! A receiver gets another place only while it holds fewer than are free. So a flooded object holds
//! at most half of them, n flooded objects leave an (n + 1)th to the others, and those with the
//! most waiting are refused first. Switches share their buffers by this rule (Choudhury and Hahne,
//! "Dynamic queue length thresholds", 1998). Messages without money cost no fee, so half of the
//! places are closed to them.

use super::pending;
use super::queue;
use super::state::States;
use smt_types::credit::Credit;
use smt_types::{Address, PaymentId};
use std::collections::{BTreeMap, BTreeSet};

/// The places at a cut, less those that the next cut has given away.
pub(crate) struct Room<'a> {
    states: &'a States,
    free: u32,
    /// How many places are kept for messages with money.
    reserved: u32,
    /// The places of each receiver.
    held: BTreeMap<Address, u32>,
    replies: BTreeSet<PaymentId>,
}

impl Room<'_> {
    /// The room in `states`, where at most `max` messages may wait. Cost: reads a row for each that
    /// does.
    pub(super) fn new(states: &States, max: u32) -> Room<'_> {
        let mut room = Room {
            states,
            free: max,
            reserved: max / 2,
            held: BTreeMap::new(),
            replies: BTreeSet::new(),
        };
        queue::receivers(states).for_each(|receiver| room.occupy(receiver));
        room
    }

    /// Takes a place for a message, if its receiver may have one.
    pub(crate) fn take(&mut self, message: &Credit) -> bool {
        let open =
            if message.has_money() { self.free } else { self.free.saturating_sub(self.reserved) };
        let has_room = self.held.get(&message.payee).copied().unwrap_or(0) < open;
        if has_room {
            self.occupy(message.payee);
        }
        has_room
    }

    /// Whether a reply from another shard answers a pending message. Replies need no place, so a
    /// faulty shard must not be able to invent them.
    pub(crate) fn expects(&mut self, reply: &Credit) -> bool {
        pending::answered_by(self.states, reply).is_some() && self.replies.insert(reply.payment)
    }

    fn occupy(&mut self, receiver: Address) {
        let count = self.held.entry(receiver).or_default();
        (*count, self.free) = (count.saturating_add(1), self.free.saturating_sub(1));
    }
}
