//! Requests the time from the committee's members, and handles their answers. The answers serve to
//! [check our clock](crate::peer_clocks), and to [measure the round trip](crate::timeouts).

use crate::context::Cx;
use crate::effect::Ignored;
use crate::parts::Parts;
use smt_types::message::{Ask, Message, NodeId, Time};

impl Parts {
    pub(crate) fn compare_clocks(&self, cx: &mut Cx<'_>) {
        let (now, id) = (cx.now, cx.id);
        let may_be_slow = cx.round_trips.may_be_far() || self.certify.mempool.flight.is_full();
        if cx.right.clock.begin_comparison(now, id.node, id.params.ask_us, may_be_slow) {
            for replica in id.committee.indices().filter(|replica| *replica != id.node.replica) {
                cx.send(id.peer(replica), Message::Ask(Ask::Time(now)));
            }
        }
    }

    /// Records a peer's clock and the round trip. A replica signs nothing until enough peers agree
    /// with its clock, so this answer can be the one that lets it start voting.
    pub(crate) fn on_time(&mut self, cx: &mut Cx<'_>, from: NodeId, time: Time) {
        let (was_voting, id) = (cx.is_voting(), cx.id);
        if from == cx.me()
            || !cx.right.clock.take(cx.now, id.node, &id.committee, from.replica, time)
        {
            return cx.ignore(Ignored::Unfit);
        }
        cx.round_trips.take(cx.now, &id.committee, from.replica, time.asked_us);
        self.certify.mempool.round_trip = cx.round_trip();
        if cx.is_voting() && !was_voting {
            self.begin_voting(cx);
        }
    }
}
