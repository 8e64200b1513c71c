//! The inputs of the core's thread.

use crate::operations::{Call, Outcome};
use crate::payments::Checked;
use crate::sync;
use smt_api::{ErrorKind, RpcError};
use smt_consensus::executor::Results;
use smt_consensus::verify::VerifiedMessage;
use smt_consensus::{Replica, Write};
use smt_ledger::ShardLedger;
use smt_store::disk::Disk;
use smt_types::ReplicaIndex;
use smt_types::evidence::Evidence;
use smt_types::message::NodeId;
use tokio::sync::{OwnedSemaphorePermit, oneshot};

/// A query that runs on the core's thread.
pub type Question = Box<dyn FnOnce(&Replica<ShardLedger>, &Disk) + Send>;

/// A job for the core's thread.
pub enum Job {
    /// Verified messages of replicas. They share a commit. Several hold a permit each, so that
    /// waiting messages are bounded as jobs are.
    Messages(Vec<(NodeId, VerifiedMessage)>, Option<OwnedSemaphorePermit>),
    /// Clients' payments, in calls.
    Submit(Vec<Checked>),
    /// Clients' operations on shared objects.
    Operate(Vec<Call>),
    /// A client that wants to read what was answered before now.
    Confirm(oneshot::Sender<Outcome>),
    /// A position of the log that a client waits for.
    Await(u64),
    /// What programs have made of final entries.
    Ran(Results),
    /// Evidence of misbehaviour found while verifying messages.
    Evidence(Box<Evidence>, ReplicaIndex),
    /// A query about the state.
    Ask(Question),
    /// A replica has connected.
    Met(NodeId),
    /// A request for the state.
    Sync(sync::Ask, oneshot::Sender<sync::Answer>),
    /// Whether a fetched state is about to replace the present one.
    Expect(bool),
    /// The fetched state.
    Adopt(Box<Adoption>),
    /// The changes of seats, rules and budgets that this replica's reports name from now on.
    Approve(Vec<smt_types::Reconfiguration>),
    /// Another running node uses this replica's key.
    StepBack(String),
    /// Commit and end, because another thread of the replica has failed for this reason.
    Fail(String),
    /// Commit and end.
    Stop,
}

impl Job {
    /// Its weight in a group commit.
    pub(crate) fn inputs(&self) -> usize {
        if let Job::Messages(messages, _) = self { messages.len() } else { 1 }
    }
}

/// A verified state of a later cut, fetched from others.
pub struct Adoption {
    /// Its state. The store has its [`bulk`](ShardLedger::bulk) already.
    pub ledger: ShardLedger,
    /// The other rows.
    pub writes: Vec<Write>,
    /// Gets `true` when the state is in use, or `false` if this replica was already as far.
    pub done: oneshot::Sender<bool>,
}

/// What happened to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Taken {
    /// The core has received it.
    Handed,
    /// It names a committee that has closed, or one that is not known here yet.
    Dropped,
    /// It is invalid regardless of any state: no honest replica sends it.
    Refused,
    /// The core has ended.
    Stopped,
}

/// Why the replica's thread does not answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Unavailable {
    /// It has ended.
    #[error("the replica has stopped")]
    Stopped,
    /// Its queue is full.
    #[error("the replica's queue is full")]
    Busy,
}

impl From<Unavailable> for RpcError {
    fn from(error: Unavailable) -> RpcError {
        match error {
            Unavailable::Stopped => RpcError::new(
                ErrorKind::ShardUnavailable,
                "the replica behind this endpoint has stopped",
            ),
            Unavailable::Busy => {
                RpcError::new(ErrorKind::Overloaded, "the replica's queue is full")
            }
        }
    }
}
