//! Verifies clients' operations on shared objects, and routes the core thread's answers back to the
//! waiting clients.

use smt_consensus::verify::Gate;
use smt_consensus::{Done, Unordered, Verified};
use smt_types::SignedOperation;
use std::collections::HashMap;
use tokio::sync::oneshot;

/// The core's answer to an operation: its result, or why it was not ordered. If the client's
/// channel closes without an answer, the replica has stopped or is paused for lack of disk space.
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

pub(crate) type Unchecked = (SignedOperation, oneshot::Sender<Outcome>);

pub(crate) fn check(gate: &Gate, calls: Vec<Unchecked>) -> Option<Vec<Call>> {
    let (operations, replies): (Vec<_>, Vec<_>) = calls.into_iter().unzip();
    let mut checked = Vec::new();
    for (operation, reply) in gate.operations(operations).into_iter().zip(replies) {
        match operation {
            Ok(operation) => checked.push((operation, reply)),
            Err(_) => drop(reply.send(Outcome::Signature)),
        }
    }
    (!checked.is_empty()).then_some(checked)
}

/// The clients that are waiting for the core's answer. Dropping this table closes their channels,
/// which tells them that no answer will come.
#[derive(Debug, Default)]
pub(crate) struct Waiting {
    open: HashMap<u64, oneshot::Sender<Outcome>>,
    last_token: u64,
}

impl Waiting {
    pub(crate) fn open(&mut self, reply: oneshot::Sender<Outcome>) -> u64 {
        self.last_token = self.last_token.wrapping_add(1);
        self.open.insert(self.last_token, reply);
        self.last_token
    }

    pub(crate) fn answer(&mut self, token: u64, answer: Answer) {
        if let Some(reply) = self.open.remove(&token) {
            drop(reply.send(Outcome::Core(answer)));
        }
    }
}
