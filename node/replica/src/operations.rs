//! The queue of clients' operations on shared objects. One thread verifies them in batches and passes them to the core.

use crate::batcher::{Batcher, Pace};
use smt_consensus::verify::Gate;
use smt_consensus::{Done, Unordered, Verified};
use smt_types::SignedOperation;
use smt_types::message::NodeId;
use std::collections::HashMap;
use std::sync::Arc;
use tokio::sync::oneshot;

/// The core's answer. If the sender is dropped, the replica has stopped, or it is paused.
pub(crate) type Answer = Result<Done, Unordered>;

/// An operation whose signature is invalid has no answer of the core.
#[derive(Debug)]
pub enum Outcome {
    /// The core's answer.
    Core(Answer),
    /// The caller's signature is invalid.
    Signature,
}

/// A verified operation with the client that waits for it.
pub type Call = (Verified<SignedOperation>, oneshot::Sender<Outcome>);

/// The entry of the queue.
#[derive(Debug)]
pub struct Operations(Batcher<(SignedOperation, oneshot::Sender<Outcome>)>);

impl Operations {
    /// Starts the thread. `hand_on` gives operations to the core; false if that has ended. Then the thread ends, or when this is dropped.
    ///
    /// # Errors
    /// The thread cannot be started.
    pub(crate) fn start(
        node: NodeId,
        gate: Gate,
        hand_on: impl Fn(Vec<Call>) -> bool + Send + 'static,
    ) -> std::io::Result<Operations> {
        let work = move |calls| {
            let checked = check(&gate, calls);
            checked.is_empty() || hand_on(checked)
        };
        Batcher::start(format!("objects {node}"), work).map(Operations)
    }

    /// Where the core sets how long operations wait for each other.
    pub(crate) fn pace(&self) -> Arc<Pace> {
        self.0.pace.clone()
    }

    /// Submits an operation and waits until it has run. `None` if the replica stops or pauses.
    pub async fn submit(&self, operation: SignedOperation) -> Option<Outcome> {
        let (reply, answer) = oneshot::channel();
        self.0.push((operation, reply), 1)?;
        answer.await.ok()
    }
}

/// Verifies all operations in one batch. Answers those with an invalid signature at once.
fn check(gate: &Gate, calls: Vec<(SignedOperation, oneshot::Sender<Outcome>)>) -> Vec<Call> {
    let (operations, replies): (Vec<_>, Vec<_>) = calls.into_iter().unzip();
    let mut checked = Vec::new();
    for (operation, reply) in gate.operations(operations).into_iter().zip(replies) {
        match operation {
            Ok(operation) => checked.push((operation, reply)),
            // The client may be gone.
            Err(_) => drop(reply.send(Outcome::Signature)),
        }
    }
    checked
}

/// Clients that wait for the core. Dropping it tells them that the replica has stopped.
#[derive(Debug, Default)]
pub(crate) struct Waiting {
    open: HashMap<u64, oneshot::Sender<Outcome>>,
    next: u64,
}

impl Waiting {
    /// Adds a client. Returns its token.
    pub(crate) fn open(&mut self, reply: oneshot::Sender<Outcome>) -> u64 {
        self.next = self.next.wrapping_add(1);
        self.open.insert(self.next, reply);
        self.next
    }

    /// Passes the core's answer on.
    pub(crate) fn answer(&mut self, token: u64, answer: Answer) {
        if let Some(reply) = self.open.remove(&token) {
            // The client may be gone.
            drop(reply.send(Outcome::Core(answer)));
        }
    }
}
