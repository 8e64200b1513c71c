//! The core without sockets, disks and threads: three replicas, one payment, each message as it
//! arrives.
//!
//! `cargo run --example one_payment`
//!
//! `docs/internals/protocol.md` explains the messages: section 3.1 the payment, section 4 the cut
//! that follows.

#![allow(
    clippy::arithmetic_side_effects,
    clippy::indexing_slicing,
    clippy::unwrap_used,
    reason = "an example: a panic ends it"
)]

use smt_consensus::verify::Gate;
use smt_consensus::{Config, Effect, Effects, Event, Input, Params, Replica, Stage};
use smt_ledger::ShardLedger;
use smt_sim::describe::{brief, describe_event};
use smt_sim::keys::{StandIn, StandInChecker};
use smt_sim::lab::pay;
use smt_sim::shape::shape;
use smt_sim::store::Store;
use smt_types::ReplicaIndex;
use smt_types::message::{Message, NodeId};
use std::collections::VecDeque;
use std::sync::Arc;

/// Time that each message takes, microseconds.
const DELAY_US: u64 = 10_000;

/// A replica, what stands for its disk, and the gate that checks signatures for it.
struct Node {
    id: NodeId,
    gate: Gate,
    store: Store,
    replica: Replica<ShardLedger>,
}

/// A message on its way.
struct Mail {
    at: u64,
    from: usize,
    to: usize,
    message: Message,
}

struct Network {
    now: u64,
    nodes: Vec<Node>,
    mail: VecDeque<Mail>,
    /// Replicas at which the payment is in a certified cut.
    done: usize,
}

impl Network {
    /// One step of a replica, and the one rule of whoever drives it: write, sync, and only then
    /// send.
    fn step(&mut self, at: usize, input: Input) {
        let Node { store, replica, .. } = &mut self.nodes[at];
        let mut effects = Effects::default();
        replica.step(self.now, input, store, &mut effects);
        smt_sim::store::index_at_once(&mut effects);
        store.write(&effects.writes);
        if effects.sync {
            store.sync();
        }
        for effect in effects.out {
            match effect {
                Effect::Send(to, message) => self.send(at, usize::from(to.replica.0), message),
                Effect::Broadcast(message) => {
                    (0..self.nodes.len())
                        .filter(|to| *to != at)
                        .for_each(|to| self.send(at, to, message.clone()));
                }
                Effect::Reply(_, _, answer) => self.print(&format!("R{at} -> client  {answer:?}")),
                Effect::Event(Event::Stages { stage, .. }) => {
                    self.done += usize::from(stage == Stage::Snapshotted);
                    self.print(&format!("      R{at}  the payment is {stage:?} here"));
                }
                Effect::Event(event) => {
                    self.print(&format!("      R{at}  {}", describe_event(&event)))
                }
                // Headers go to other shards, and here there is one. Nobody calls an object.
                Effect::Publish(_) | Effect::Done(..) => {}
            }
        }
        // A node runs programs on another thread.
        if let Some(job) = effects.run {
            self.step(at, Input::Ran(job.run()));
        }
    }

    fn send(&mut self, from: usize, to: usize, message: Message) {
        self.mail.push_back(Mail { at: self.now + DELAY_US, from, to, message });
    }

    fn print(&self, line: &str) {
        println!("{:>7} ms  {line}", self.now / 1_000);
    }

    /// The next message arrives, or the next timer is due.
    fn go_on(&mut self) {
        let deadlines =
            self.nodes.iter().enumerate().map(|(at, node)| (node.replica.deadline().unwrap(), at));
        let (due, at) = deadlines.min().unwrap();
        match self.mail.pop_front_if(|mail| mail.at <= due) {
            Some(Mail { at, from, to, message }) => {
                self.now = at;
                self.print(&format!("R{from} -> R{to}  {}", brief(&message)));
                let checked = self.nodes[to].gate.message(self.nodes[from].id, message).unwrap();
                self.step(to, Input::Message(self.nodes[from].id, checked));
            }
            None => {
                self.now = self.now.max(due);
                self.step(at, Input::Tick);
            }
        }
    }
}

fn main() {
    let shape = shape(0, 3);
    let node = |index: u8| {
        let id = NodeId { shard: shape.shards[0], replica: ReplicaIndex(index) };
        let (ledger, _) = ShardLedger::genesis(&shape.genesis, id.shard).unwrap();
        let mut store = Store::default();
        store.write(&ledger.writes());
        let config = Config { node: id, network: shape.network.clone(), params: Params::default() };
        let signer = Box::new(StandIn::new(u64::from(index)));
        let replica = Replica::recover(config, signer, ledger, &store, 0).unwrap();
        Node {
            id,
            gate: Gate::new(id, shape.network.clone(), Arc::new(StandInChecker)).unwrap(),
            store,
            replica,
        }
    };
    let mut network =
        Network { now: 0, nodes: (0..3).map(node).collect(), mail: VecDeque::new(), done: 0 };

    println!("Each replica asks what the others hold of it, and may then vote.");
    while network.now < 100_000 {
        network.go_on();
    }
    println!("\nA client hands a payment to R0.");
    let payment = pay(&shape.owners[0], 0, shape.owners[1].address, 25);
    let checked = network.nodes[0].gate.payment(payment).unwrap();
    network.step(0, Input::Submit(0, checked));
    while network.done < 3 {
        network.go_on();
    }
}
