//! Detects and reopens a link that carries no gossip although its connection is up.
//!
//! Gossipsub's reader closes its stream after a frame that breaks one of its limits, and the writer
//! never notices. So each swarm regularly publishes a *probe*, which is not relayed. If a member
//! keeps answering pings but delivers no gossip, we disconnect it, and it is dialled again.

use std::time::Duration;

use libp2p::{PeerId, Swarm, gossipsub::TopicHash};

use super::{Driver, hang_up};
use crate::behaviour::Behaviour;
use crate::config::PROBE_TOPIC;

pub(super) const INTERVAL: Duration = Duration::from_secs(10);

/// After this many answered pings without any gossip, a link counts as stopped. That takes 40 s, or
/// 20 s with two connections. Pings do not count while either process is paused, unlike time.
const PINGS_MAX: u32 = 8;

impl Driver {
    pub(super) fn publish_probe(&mut self, swarm: &mut Swarm<Behaviour>) {
        // Gossipsub drops a body that it has seen before, so nobody must be able to guess it.
        let local = self.shared.local;
        let body = [&self.draw(local).to_le_bytes()[..], &local.to_bytes()].concat();
        let gossip = &mut swarm.behaviour_mut().member_protocols.inner.gossip;
        // This fails if no member is connected.
        drop(gossip.publish(TopicHash::from_raw(PROBE_TOPIC), body));
    }

    /// A probe counts for the peer that it names, because another peer could relay it so quickly
    /// that the publisher's own copy is dropped as a duplicate.
    pub(super) fn on_probe(&mut self, body: &[u8]) {
        if let Some(Ok(publisher)) = body.get(size_of::<u64>()..).map(PeerId::from_bytes) {
            self.note_gossip(publisher);
        }
    }

    pub(super) fn note_gossip(&mut self, peer: PeerId) {
        if let Some(state) = self.peer_states.get_mut(&peer) {
            state.silent_pings = state.silent_pings.and(Some(0));
        }
    }

    /// Starts to expect probes from a peer that has subscribed to them.
    pub(super) fn expect_probes(&mut self, peer: PeerId) {
        if let Some(state) = self.peer_states.get_mut(&peer) {
            state.silent_pings = Some(0);
        }
    }

    /// Counts a ping that `peer` has answered, and disconnects the peer if its probes are overdue.
    pub(super) fn check_probes(&mut self, swarm: &mut Swarm<Behaviour>, peer: PeerId) {
        let state = self.peer_states.get_mut(&peer);
        let Some(pings) = state.and_then(|state| state.silent_pings.as_mut()) else { return };
        *pings = pings.saturating_add(1);
        if *pings >= PINGS_MAX {
            tracing::warn!(%peer, "a peer's gossip has stopped; connecting again");
            hang_up(swarm, peer);
        }
    }
}
