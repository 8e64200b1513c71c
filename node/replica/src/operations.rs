//! Clients' operations on shared objects, from their verification to the core's answer.

use smt_consensus::verify::Gate;
use smt_consensus::{Done, Unordered, Verified};
use smt_types::SignedOperation;
use std::collections::HashMap;
use tokio::sync::oneshot;

/// The core's answer to an operation. If the channel closes without one, the replica has stopped or
/// is paused.
pub(crate) type Answer = Result<Done, Unordered>;

/// The result of a client's operation. An operation with an invalid signature never reaches the
/// core.
#[derive(Debug)]
pub enum Outcome {
    /// The core's answer.
    Core(Answer),
    /// The caller's signature is invalid.
    Signature,
}

/// A verified operation with the client that waits for it.
pub type Call = (Verified<SignedOperation>, oneshot::Sender<Outcome>);

/// An unverified operation with the client that waits for it.
pub(crate) type Unchecked = (SignedOperation, oneshot::Sender<Outcome>);

/// Verifies all operations in one batch. Answers those with an invalid signature at once, and
/// returns the others if there are any.
pub(crate) fn check(gate: &Gate, calls: Vec<Unchecked>) -> Option<Vec<Call>> {
    let (operations, replies): (Vec<_>, Vec<_>) = calls.into_iter().unzip();
    let mut checked = Vec::new();
    for (operation, reply) in gate.operations(operations).into_iter().zip(replies) {
        match operation {
            Ok(operation) => checked.push((operation, reply)),
            // The client may be gone.
            Err(_) => drop(reply.send(Outcome::Signature)),
        }
    }
    (!checked.is_empty()).then_some(checked)
}

/// Clients that wait for the core. Dropping it tells them that the replica has stopped.
#[derive(Debug, Default)]
pub(crate) struct Waiting {
    open: HashMap<u64, oneshot::Sender<Outcome>>,
    next: u64,
}

impl Waiting {
    /// Registers a waiting client, and returns the token under which the core will answer.
    pub(crate) fn open(&mut self, reply: oneshot::Sender<Outcome>) -> u64 {
        self.next = self.next.wrapping_add(1);
        self.open.insert(self.next, reply);
        self.next
    }

    /// Sends the core's answer to the client that holds `token`.
    pub(crate) fn answer(&mut self, token: u64, answer: Answer) {
        if let Some(reply) = self.open.remove(&token) {
            // The client may be gone.
            drop(reply.send(Outcome::Core(answer)));
        }
    }
}
