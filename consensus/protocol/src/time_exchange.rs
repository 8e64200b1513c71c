//! Requests the time from the committee's members, and handles their answers. `peer_clocks.rs` uses
//! the answers to check our clock, and `timeouts.rs` to measure the round trip.

use crate::context::Cx;
use crate::effect::Ignored;
use crate::parts::Parts;
use smt_types::message::{Ask, Message, NodeId, Time};

impl Parts {
    /// Requests the time from all other committee members, if it is time to compare clocks again.
    pub(crate) fn compare_clocks(cx: &mut Cx<'_>) {
        let (now, id) = (cx.now, cx.id);
        // `begin_comparison` returns whether a comparison is due, and records that it has begun. A
        // member whose clock is not confirmed yet retries every `ask_us`. Comparisons are also more
        // frequent while recent answers suggest a high latency (`may_be_far`).
        if cx.right.clock.begin_comparison(
            now,
            id.node,
            id.params.ask_us,
            cx.round_trips.may_be_far(),
        ) {
            for replica in id.committee.indices().filter(|replica| *replica != id.node.replica) {
                cx.send(id.peer(replica), Message::Ask(Ask::Time(now)));
            }
        }
    }

    /// Handles a peer's answer to [`Ask::Time`], by recording the peer's clock and the round trip.
    /// A replica signs nothing until enough peers agree with its clock, so this answer can be the
    /// one that lets it start voting.
    pub(crate) fn on_time(&mut self, cx: &mut Cx<'_>, from: NodeId, time: Time) {
        let (was_voting, id) = (cx.is_voting(), cx.id);
        // `take` records the peer's clock. It refuses an answer that is too old, or is not from a
        // committee member.
        if from == cx.me()
            || !cx.right.clock.take(cx.now, id.node, &id.committee, from.replica, time)
        {
            return cx.ignore(Ignored::Unfit);
        }
        cx.round_trips.take(cx.now, &id.committee, from.replica, time.asked_us);
        // The mempool's capacity depends on the round trip, because payments stay there while their
        // votes are in flight.
        self.certify.mempool.round_trip = cx.round_trip();
        if cx.is_voting() && !was_voting {
            self.begin_voting(cx);
        }
    }
}
