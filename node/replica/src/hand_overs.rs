//! Keeps the roster current by requesting hand-overs from each replica that connects or names an
//! unknown committee.
//!
//! It uses requests instead of messages, because a node whose key has been replaced is only a guest
//! at its peers and must learn of the hand-over too.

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

/// Maximum number of waiting senders. A sender that is dropped will name its committee again.
pub(super) const WAITING_MAX: usize = 64;

/// Time limit for an answer.
const PATIENCE: Duration = Duration::from_secs(5);

/// Time between two questions to one peer.
const PAUSE: Duration = Duration::from_millis(250);

/// How often a peer is asked that does not answer.
const TRIES: usize = 4;

/// What the task needs.
pub(super) struct HandOvers {
    pub(super) handle: Arc<ReplicaHandle>,
    pub(super) peer_book: Arc<PeerBook>,
    pub(super) contacts: broadcast::Receiver<Contact>,
    /// Replicas that have named a committee which is not known here.
    pub(super) ahead: mpsc::Receiver<NodeId>,
}

impl HandOvers {
    /// Whether a peer is of a distant shard while an adjacent one is connected, which knows as
    /// much. Distant peers come and go all the time.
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

/// Asks one peer until it has nothing new.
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
        // It was let in to answer this question. The next handshake can check its key.
        handle.swarm().hang_up(peer);
    } else {
        tokio::time::sleep(PAUSE).await;
    }
    peer
}

/// Puts a roster's question to a peer. Nothing in the answer is verified.
pub async fn ask(swarm: &SwarmHandle, peer: PeerId, known: message::Ask) -> Option<Vec<HandOver>> {
    let body = Ask::Follow(known).encode();
    let answer = match swarm.request(peer, body.clone(), PATIENCE).await {
        Ok(answer) => answer,
        // The peer may know that our key has been replaced.
        Err(_) => swarm.request_as_other(peer, body, PATIENCE).await.ok()?,
    };
    let Answer::Messages(messages) = Answer::decode(&answer).ok()? else { return None };
    let hand_over =
        |message| if let Message::HandOver(hand_over) = message { Some(*hand_over) } else { None };
    Some(messages.into_iter().filter_map(hand_over).collect())
}
