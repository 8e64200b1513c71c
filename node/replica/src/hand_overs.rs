//! Keeps the *roster*, this node's record of every shard's committees, up to date. It requests
//! hand-overs from each replica that connects or that refers to an unknown committee.
//!
//! This uses requests instead of one-way messages. A node whose key has been replaced must learn of
//! the hand-over too. But its peers no longer treat it as a committee member, so they accept only
//! requests from it.
//!
//! In the handshake, a node refuses a peer whose key comes from a hand-over that the node does not
//! know yet. There are two exceptions: a key that a cut has announced, and a *bootnode*, a peer
//! that the operator has configured. So a node that was offline while all its peers were replaced
//! needs a bootnode.

use crate::handle::ReplicaHandle;
use crate::ingress;
use crate::job::Taken;
use crate::peers::{Contact, PeerBook};
use crate::sync::{Answer, Ask};
use smt_consensus::topology::distance;
use smt_gossip::{PeerId, SwarmHandle};
use smt_types::HandOver;
use smt_types::message::{self, Message, NodeId};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast::{self, error::RecvError};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tracing::debug;

/// The most replicas that may wait in the queue to be asked for hand-overs. Dropping one is
/// harmless, because its next message that refers to the unknown committee queues it again.
pub(super) const WAITING_MAX: usize = 64;

/// Time limit for an answer.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// The pause between two requests to the same peer.
const PAUSE: Duration = Duration::from_millis(250);

/// The number of retries when a peer does not answer.
const TRIES: usize = 4;

/// The task that requests hand-overs from peers.
pub(super) struct HandOvers {
    pub(super) handle: Arc<ReplicaHandle>,
    pub(super) peer_book: Arc<PeerBook>,
    pub(super) contacts: broadcast::Receiver<Contact>,
    /// Receives the replicas that have referred to a committee that this node does not know.
    pub(super) ahead: mpsc::Receiver<NodeId>,
}

impl HandOvers {
    /// Returns whether `peer` need not be asked for hand-overs when it connects. That is so if it
    /// belongs to a distant shard and a replica of an adjacent shard is connected, because that
    /// replica knows as much. This saves many requests, since distant peers connect and disconnect
    /// all the time.
    fn is_needless(&self, peer: &PeerId) -> bool {
        let steps = |peer: &PeerId| {
            self.peer_book.node(peer).map(|node| distance(node.shard, self.handle.node().shard))
        };
        steps(peer) > Some(1)
            && self.handle.swarm().connected().iter().any(|other| steps(other) == Some(1))
    }

    /// Runs until the task is aborted.
    pub(super) async fn run(mut self) {
        let mut asked: BTreeSet<PeerId> = BTreeSet::new();
        let mut answers: JoinSet<PeerId> = JoinSet::new();
        loop {
            let peers = tokio::select! {
                contact = self.contacts.recv() => match contact {
                    Ok(Contact::Met(peer)) if self.is_needless(&peer) => continue,
                    Ok(Contact::Met(peer)) => vec![peer],
                    Ok(Contact::Refused(..) | Contact::Replaced(_)) => continue,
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
                if self.handle.swarm().version(&peer).is_some() && asked.insert(peer) {
                    answers.spawn(pull(self.handle.clone(), peer, is_replica));
                } else if !is_replica {
                    self.handle.swarm().hang_up(peer);
                }
            }
        }
    }
}

/// Requests hand-overs from one peer until it has no new ones, and returns the peer's id.
async fn pull(handle: Arc<ReplicaHandle>, peer: PeerId, is_replica: bool) -> PeerId {
    let mut tries = 0..TRIES;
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
            if ingress::take(&handle, from, Message::HandOver(Box::new(hand_over))).await
                != Taken::Handed
            {
                break;
            }
        }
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

/// Requests the hand-overs that follow those summarized in `known` from a peer. The answer is not
/// verified.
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
