//! Decides which of a cut's new [messages](smt_types::credit) the shard has room for. The cut
//! (`plan.rs`) refuses the messages that do not fit.
//!
//! Each message that waits for its object occupies one of a limited number of places.
//!
//! A receiver gets another place only while it holds fewer places than are still free. As a result:
//!
//! - One flooded object holds at most half of the places.
//! - n flooded objects leave 1/(n + 1) of the places to the others.
//! - The objects with the most waiting messages are refused first.
//!
//! Network switches share their buffers by this rule (Choudhury and Hahne, "Dynamic queue length
//! thresholds", 1998).
//!
//! Messages without money cost no fee, so they are cheap to flood with. Half of the places are
//! therefore reserved for messages with money.

use super::pending;
use super::queue;
use super::state::States;
use smt_types::credit::Credit;
use smt_types::{Address, PaymentId};
use std::collections::{BTreeMap, BTreeSet};

/// The places that are free at the newest cut, minus those that the next cut has assigned so far.
pub(crate) struct Room<'a> {
    states: &'a States,
    free: u32,
    /// How many places are kept for messages with money.
    reserved: u32,
    held: BTreeMap<Address, u32>,
    replies: BTreeSet<PaymentId>,
}

impl Room<'_> {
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

    /// Assigns a place to a message if its receiver may have another one, and returns whether it
    /// did.
    pub(crate) fn take(&mut self, message: &Credit) -> bool {
        let open =
            if message.has_money() { self.free } else { self.free.saturating_sub(self.reserved) };
        let has_room = self.held.get(&message.payee).copied().unwrap_or(0) < open;
        if has_room {
            self.occupy(message.payee);
        }
        has_room
    }

    /// Returns whether a reply from another shard is the first to answer a message that an object
    /// is still waiting on. Replies are accepted without taking a place, so without this check a
    /// faulty shard could fill the state with invented replies.
    pub(crate) fn expects(&mut self, reply: &Credit) -> bool {
        pending::answered_by(self.states, reply).is_some() && self.replies.insert(reply.payment)
    }

    fn occupy(&mut self, receiver: Address) {
        let count = self.held.entry(receiver).or_default();
        (*count, self.free) = (count.saturating_add(1), self.free.saturating_sub(1));
    }
}
