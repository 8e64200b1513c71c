//! Keeps the [`Roster`](smt_consensus::Roster) up to date. It requests hand-overs from each replica
//! that connects or that refers to an unknown committee.
//!
//! Hand-overs are pulled with requests, so that a node whose key has been replaced can learn of its
//! replacement. Its peers no longer exchange protocol messages with such a node, but they still
//! answer its requests.
//!
//! A node that was offline while all its peers got new keys needs a
//! [bootnode](crate::peers::discovery::Discovery::bootnodes). The reason is that the handshake
//! refuses a peer whose key comes from a hand-over that the node does not know yet. It makes an
//! exception only for bootnodes, and for a key that a cut has announced as the next holder of a
//! seat.

use crate::handle::ReplicaHandle;
use crate::ingress;
use crate::job::Taken;
use crate::peers::{Contact, PeerBook};
use crate::sync::{Answer, Ask};
use smt_consensus::topology::distance;
use smt_gossip::{PeerId, SwarmHandle, fair};
use smt_types::HandOver;
use smt_types::message::{self, Message, NodeId};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast::{self, error::RecvError};
use tokio::task::JoinSet;
use tracing::debug;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

const PAUSE: Duration = Duration::from_millis(250);

const RETRIES: usize = 4;

pub(super) struct HandOvers {
    pub(super) handle: Arc<ReplicaHandle>,
    pub(super) peer_book: Arc<PeerBook>,
    pub(super) contacts: broadcast::Receiver<Contact>,
    pub(super) ahead: fair::Receiver<NodeId, NodeId>,
}

impl HandOvers {
    /// Returns whether the request for hand-overs to the newly connected `peer` can be skipped. It
    /// can if `peer` belongs to a distant shard and we are connected to a replica of an adjacent
    /// shard, which can supply the same hand-overs. This saves many requests, since distant peers
    /// connect and disconnect all the time.
    fn can_skip(&self, peer: &PeerId) -> bool {
        let hops = |peer: &PeerId| {
            self.peer_book.node(peer).map(|node| distance(node.shard, self.handle.node().shard))
        };
        hops(peer) > Some(1)
            && self.handle.swarm().connected().iter().any(|other| hops(other) == Some(1))
    }

    pub(super) async fn run(mut self) {
        let mut asked: BTreeSet<PeerId> = BTreeSet::new();
        let mut answers: JoinSet<PeerId> = JoinSet::new();
        loop {
            let peers = tokio::select! {
                contact = self.contacts.recv() => match contact {
                    Ok(Contact::Met(peer)) if self.can_skip(&peer) => continue,
                    Ok(Contact::Met(peer)) => vec![peer],
                    Ok(Contact::Refused(..) | Contact::Replaced(_)) => continue,
                    // Some events were missed, so ask every connected peer.
                    Err(RecvError::Lagged(_)) => self.handle.swarm().connected(),
                    Err(RecvError::Closed) => return,
                },
                Some(node) = self.ahead.recv() => self.peer_book.peer(node).into_iter().collect(),
                Some(Ok(peer)) = answers.join_next() => {
                    asked.remove(&peer);
                    continue;
                }
            };
            for peer in peers {
                let is_replica = self.peer_book.node(&peer).is_some();
                // The swarm knows a peer's wire version only while the peer is connected.
                if self.handle.swarm().version(&peer).is_some() && asked.insert(peer) {
                    answers.spawn(pull(self.handle.clone(), peer, is_replica));
                } else if !is_replica {
                    self.handle.swarm().hang_up(peer);
                }
            }
        }
    }
}

/// Requests hand-overs from one peer until it has no new ones. `is_replica` tells whether the peer
/// is known to hold a seat.
async fn pull(handle: Arc<ReplicaHandle>, peer: PeerId, is_replica: bool) -> PeerId {
    let mut tries = 0..RETRIES;
    loop {
        let known = handle.gate.roster().ask();
        let Some(hand_overs) = ask(handle.swarm(), peer, known.clone()).await else {
            debug!(%peer, "no hand-overs");
            tokio::time::sleep(PAUSE).await;
            if tries.next().is_none() { break } else { continue }
        };
        // A hand-over carries its own proof, so its sender does not matter.
        let from = NodeId::follower(handle.node().shard);
        for hand_over in hand_overs {
            if ingress::deliver(&handle, from, Message::HandOver(Box::new(hand_over))).await
                != Taken::Handed
            {
                break;
            }
        }
        // An unchanged request means that the roster has learnt nothing new.
        if handle.gate.roster().ask() == known {
            break;
        }
    }
    if !is_replica {
        // The handshake admitted this peer only so that we could request its hand-overs. Disconnect
        // it, so that the next handshake can verify its key.
        handle.swarm().hang_up(peer);
    } else {
        tokio::time::sleep(PAUSE).await;
    }
    peer
}

/// Asks a peer for the hand-overs that we lack. `known` is the roster's request, which identifies
/// the newest committee that we know of each shard. Returns the hand-overs unverified, or `None` if
/// the request fails.
pub async fn ask(swarm: &SwarmHandle, peer: PeerId, known: message::Ask) -> Option<Vec<HandOver>> {
    let body = Ask::Follow(known).encode();
    let answer = match swarm.request(peer, body.clone(), REQUEST_TIMEOUT).await {
        Ok(answer) => answer,
        // The peer may know that our key has been replaced, so retry over the protocol for
        // non-members.
        Err(_) => swarm.request_as_other(peer, body, REQUEST_TIMEOUT).await.ok()?,
    };
    let Answer::Messages(messages) = Answer::decode(&answer).ok()? else { return None };
    let hand_over =
        |message| if let Message::HandOver(hand_over) = message { Some(*hand_over) } else { None };
    Some(messages.into_iter().filter_map(hand_over).collect())
}
