//! Verifies clients' operations on shared objects, and routes the core thread's answers back to the
//! waiting clients. Each client is represented by the channel on which it waits.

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

/// An unverified operation with the client that waits for it.
pub(crate) type Unchecked = (SignedOperation, oneshot::Sender<Outcome>);

/// Verifies the signatures of all operations together. A client whose signature is invalid is
/// answered at once. Returns the valid operations for the core, or `None` if there are none.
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

/// The clients that are waiting for the core's answer. Dropping this table closes their channels,
/// which tells them that no answer will come.
#[derive(Debug, Default)]
pub(crate) struct Waiting {
    /// The clients' channels, by token.
    open: HashMap<u64, oneshot::Sender<Outcome>>,
    /// The token that was issued last.
    last_token: u64,
}

impl Waiting {
    /// Registers a waiting client, and returns the token under which the core will answer.
    pub(crate) fn open(&mut self, reply: oneshot::Sender<Outcome>) -> u64 {
        self.last_token = self.last_token.wrapping_add(1);
        self.open.insert(self.last_token, reply);
        self.last_token
    }

    /// Sends the core's answer to the client that holds `token`.
    pub(crate) fn answer(&mut self, token: u64, answer: Answer) {
        if let Some(reply) = self.open.remove(&token) {
            // The client may be gone.
            drop(reply.send(Outcome::Core(answer)));
        }
    }
}
