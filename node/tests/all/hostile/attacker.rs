//! The hostile replica that the tests play: a seat's keys and connections, without a replica.

use crate::support::join::{Home, SEED};
use serde_json::{Value, json};
use smt_api::error::RpcError;
use smt_api::methods::{GetSnapshot, MethodDef as _};
use smt_daemon::run::replica_files::read_genesis;
use smt_genesis::keys::ReplicaSecrets;
use smt_genesis::network_of;
use smt_gossip::{
    Bytes, PeerAddr, PeerId, SwarmConfig, SwarmEvent, SwarmHandle, keypair_from_seed, spawn,
};
use smt_replica::peers::forwarded;
use smt_replica::peers::{Authenticator, PeerBook, tag};
use smt_replica::sync;
use smt_types::batch::BatchHeader;
use smt_types::cut::{CutVote, Phase, ViewChange};
use smt_types::message::{Message, NodeId};
use smt_types::vote::Applied;
use smt_types::{
    Batch, BatchNumber, Bitmap, Bounded, Canonical, Committee, DenseTime, Digest, Epoch, Lamport,
    NetworkId, Signature, SignedPayment, Signer as _, View,
};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{SystemTime, UNIX_EPOCH};

/// A replica's place at the table without a replica behind it.
pub(super) struct Attacker {
    pub(super) me: NodeId,
    pub(super) secrets: ReplicaSecrets,
    network: NetworkId,
    pub(super) committee: Arc<Committee>,
    swarm: SwarmHandle,
    pub(super) victims: Vec<PeerId>,
    /// Its answer to the next request for a header.
    pub(super) header_lie: Arc<Mutex<Option<Value>>>,
    /// Its replies to all calls of these methods.
    pub(super) lies: Arc<Mutex<BTreeMap<&'static str, Value>>>,
    /// The error with which it answers the next call of this method.
    pub(super) error_lie: Arc<Mutex<Option<(&'static str, RpcError)>>>,
    /// Once this is set, it leaves all calls unanswered, and counts those that ask for a header.
    pub(super) ignored: Arc<Mutex<Option<usize>>>,
}

impl Attacker {
    pub(super) async fn start(home: &Home, me: NodeId, victims: &[PeerAddr]) -> Attacker {
        let (network, genesis_hash) =
            network_of(&read_genesis(&home.path("net/genesis.bin")).unwrap()).unwrap();
        let secrets = ReplicaSecrets::development(SEED, me);
        let keypair = keypair_from_seed(&mut secrets.identity_seed()).unwrap();
        let (id, committee) = (network.id, network.committee(me.shard).unwrap().clone());
        let network = Arc::new(network);
        let door = Authenticator::new(
            me,
            Box::new(secrets.clone()),
            genesis_hash,
            network,
            Arc::new(PeerBook::default()),
        );
        let config = SwarmConfig::loopback(keypair, tag(id, genesis_hash), Arc::new(door), &[]);
        let (swarm, mut events) = spawn(config).await.unwrap();
        victims.iter().for_each(|victim| swarm.add_peer(victim.clone()));
        let mut met = 0;
        while met < victims.len() {
            met += usize::from(matches!(events.recv().await, Some(SwarmEvent::Connected(_))));
        }
        let header_lie = Arc::new(Mutex::new(None::<Value>));
        let next_lie = header_lie.clone();
        let lies = Arc::new(Mutex::new(BTreeMap::<&'static str, Value>::new()));
        let error_lie = Arc::new(Mutex::new(None::<(&'static str, RpcError)>));
        let next_error = error_lie.clone();
        let ignored = Arc::new(Mutex::new(None::<usize>));
        let (standing_lies, counter, mut held) = (lies.clone(), ignored.clone(), None);
        // It hears everything. Asked how far it is, it says that it is far ahead, and shows
        // nothing.
        tokio::spawn(async move {
            while let Some(event) = events.recv().await {
                if let SwarmEvent::Request { reply, body, .. } = event {
                    if let Some(calls) = forwarded::decode_request(&body) {
                        if let Some(count) = counter.lock().unwrap().as_mut() {
                            *count += calls
                                .iter()
                                .filter(|call| call.method == GetSnapshot::NAME)
                                .count();
                            // Hold the newest request open, as a replica without answers does.
                            if let Some(older) = Option::replace(&mut held, reply) {
                                older.send(Vec::<forwarded::Answer>::new().to_bytes().into()).ok();
                            }
                            continue;
                        }
                        let answer = |call: &forwarded::Call| {
                            let lie = next_lie
                                .lock()
                                .unwrap()
                                .take_if(|_| call.method == GetSnapshot::NAME);
                            let error = next_error
                                .lock()
                                .unwrap()
                                .take_if(|(method, _)| call.method == *method);
                            let lie = lie.or(error.map(|(_, error)| json!({ "Err": error })));
                            let standing =
                                standing_lies.lock().unwrap().get(call.method.as_str()).cloned();
                            let lie = lie.or(standing.map(|reply| json!({ "Ok": reply })));
                            let outcome = lie.unwrap_or(json!("nonsense")).to_string().into_bytes();
                            forwarded::Answer {
                                id: call.id,
                                outcome,
                                is_behind: false,
                                spent_us: 0,
                            }
                        };
                        reply
                            .send(calls.iter().map(answer).collect::<Vec<_>>().to_bytes().into())
                            .ok();
                        continue;
                    }
                    let far = Epoch(1 << 40);
                    let lie = sync::Answer::Standing(sync::Standing {
                        decided: far,
                        oldest: Epoch(0),
                        held: Some(far),
                    });
                    reply.send(Bytes::from(lie.to_bytes())).ok();
                }
            }
        });
        let victims = victims.iter().map(|victim| victim.peer).collect();
        Attacker {
            me,
            secrets,
            network: id,
            committee,
            swarm,
            victims,
            header_lie,
            lies,
            error_lie,
            ignored,
        }
    }

    pub(super) fn send(&self, body: &[u8]) {
        for victim in &self.victims {
            self.swarm.send(*victim, Bytes::copy_from_slice(body)).unwrap();
        }
    }

    /// A batch as this replica might make it.
    pub(super) fn batch(&self, number: u64, payment: SignedPayment) -> Batch {
        let time_us = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_micros() as u64;
        let header = BatchHeader {
            network: self.network,
            shard: self.me.shard,
            committee: self.committee.digest(),
            gateway: self.me.replica,
            number: BatchNumber(number),
            root: smt_types::batch::root(&[payment.leaf()]),
            count: 1,
            lamport: Lamport(1),
            dense: DenseTime {
                time_us,
                shard: self.me.shard.index(),
                replica: self.me.replica.0,
                counter: 0,
            },
        };
        let signature = self.secrets.sign(&header.digest());
        Batch { header, signature, payments: Bounded::new(vec![payment]).unwrap() }
    }

    /// Signed records with the worst value that one of their fields can have.
    pub(super) fn extremes(&self, round: u64) -> Vec<Message> {
        let (committee, replica, signature) =
            (self.committee.digest(), self.me.replica, Signature([0; 64]));
        let far = Epoch(1 << 40);
        let mut vote = CutVote {
            committee,
            epoch: far,
            view: View(0),
            phase: Phase::Commit,
            value: committee,
            replica,
            signature,
        };
        vote.signature = self.secrets.sign(&vote.digest());
        let mut change = ViewChange {
            committee,
            epoch: far,
            view: View(u32::MAX),
            prepared: None,
            replica,
            signature,
        };
        change.signature = self.secrets.sign(&change.digest());
        let bits = Bitmap::from_fn(1, |_| true);
        let mut applied = Applied {
            committee,
            header: Digest([round as u8; 32]),
            replica,
            bits,
            open_epoch: far,
            signature,
        };
        applied.signature = self.secrets.sign(&applied.digest());
        vec![
            Message::CutVote(Box::new(vote)),
            Message::ViewChange(Box::new(change), None),
            Message::Applied(Box::new(applied)),
        ]
    }
}
