//! Compares the two ends of each channel, so that one honest operator notices forged credits (the
//! rule "compare-ends" in protocol.md 4.7).
//!
//! A replica verifies and executes everything in its shard, but it takes incoming credits on the
//! word of other replicas. So it regularly sends its [cursor](crate::channels) to its
//! [partner](crate::topology) in the source shard, who looks for that point in the outbox that it
//! has computed itself. Partners belong to one operator. If every cursor of an operator lies on
//! that operator's own outbox, then its replicas together have executed the whole network.
//!
//! A cursor that has left the source's chain never returns to it, so nothing has to be stored. The
//! replica only reports an unmatched channel. It does not stop, because one hacked machine could
//! then halt its neighbours.

use crate::context::{Cx, Timer};
use crate::effect::{Event, Ignored};
use crate::stored;
use smt_types::ShardAddress;
use smt_types::credit::Channel;
use smt_types::message::{Message, NodeId};
use std::collections::{BTreeMap, VecDeque};

const INTERVAL_US: u64 = 5_000_000;

/// A channel is *unmatched* once this many of the partner's cursors in a row, 30 s of them, are not
/// found in the outbox. A missed cursor is looked up again when later ones arrive, because a
/// replica that is a few seconds late may always be asked about credits that it has not computed
/// yet.
const MISSES_MAX: usize = 7;

/// What a replica knows about its partner's end of a channel.
#[derive(Clone, Debug)]
pub struct PartnerEnd {
    /// When the partner's last cursor arrived or, before the first, when this replica started.
    pub heard_at: u64,
    /// The partner's cursors since the last one that was found in the outbox, oldest first.
    pub misses: VecDeque<Channel>,
}

impl PartnerEnd {
    fn is_unmatched(&self) -> bool {
        self.misses.len() >= MISSES_MAX
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct ChannelEnds(pub(crate) BTreeMap<ShardAddress, PartnerEnd>);

impl ChannelEnds {
    pub(crate) fn start(&mut self, cx: &mut Cx<'_>) {
        let end = PartnerEnd { heard_at: cx.now, misses: VecDeque::new() };
        let adjacent = cx.id.network.routes.adjacent(cx.me().shard);
        self.0 = adjacent.map(|shard| (shard, end.clone())).collect();
        if !self.0.is_empty() {
            cx.arm(INTERVAL_US, Timer::Cursors);
        }
    }

    /// Sends our cursors to our partners. This needs neither a vote nor a certified header, because
    /// dishonest seats can take both away.
    pub(crate) fn send_cursors(&self, cx: &mut Cx<'_>) {
        cx.arm(INTERVAL_US, Timer::Cursors);
        let me = cx.me();
        for shard in self.0.keys().copied().filter(|_| !me.is_follower()) {
            cx.send(NodeId { shard, ..me }, Message::Cursor(cx.ledger.cursor(shard)));
        }
    }

    pub(crate) fn on_cursor(&mut self, cx: &mut Cx<'_>, from: NodeId, cursor: Channel) {
        let Some(end) = self.0.get_mut(&from.shard).filter(|_| from.replica == cx.me().replica)
        else {
            return cx.ignore(Ignored::Unfit);
        };
        // Cursors that have piled up during a pause would otherwise all count at once.
        if cx.now < end.heard_at.saturating_add(INTERVAL_US / 2) {
            return cx.ignore(Ignored::Full);
        }
        let was_unmatched = end.is_unmatched();
        if was_unmatched {
            end.misses.pop_front();
        }
        end.heard_at = cx.now;
        end.misses.push_back(cursor);
        if let Some(found) = end.misses.iter().rposition(|it| is_on_outbox(cx, from.shard, it)) {
            end.misses.drain(..=found);
        }
        match (was_unmatched, end.is_unmatched()) {
            (false, true) => cx.event(Event::Unmatched(from.shard)),
            (true, false) => cx.event(Event::Matched(from.shard)),
            _ => {}
        }
    }
}

/// Returns whether `cursor` is the end of our outbox to `destination`, or the beginning of a parcel
/// in it. A pruned parcel counts as missing, because parcels are pruned only once the destination
/// has acknowledged them.
fn is_on_outbox(cx: &Cx<'_>, destination: ShardAddress, cursor: &Channel) -> bool {
    let end = cx.ledger.outbox(destination);
    if cursor.count >= end.count {
        return *cursor == end;
    }
    stored::parcel(cx.reader, stored::OUTBOX, destination, cursor.count)
        .is_some_and(|next| next.before() == *cursor)
}
