//! The inputs that other threads and tasks queue for the [core thread](crate::core), and the
//! outcomes of queuing them.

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
    /// Verified messages from replicas, which are handled in one group commit. One job may carry
    /// many messages, so the length of the job queue does not bound them. The optional permit
    /// counts them against a separate limit.
    Messages(Vec<(NodeId, VerifiedMessage)>, Option<OwnedSemaphorePermit>),
    /// Clients' verified payments, grouped by the call that submitted them.
    Submit(Vec<Checked>),
    /// Clients' operations on shared objects.
    Operate(Vec<Call>),
    /// A client's request to wait until this replica has run every operation whose result any
    /// client has received so far. A read after that is not stale.
    Confirm(oneshot::Sender<Outcome>),
    /// A position of the log that a client waits for.
    Await(u64),
    /// The results of running final log entries on the programs thread.
    Ran(Results),
    /// Evidence of misbehaviour found while verifying messages, with the seat of the culprit.
    Evidence(Box<Evidence>, ReplicaIndex),
    /// A query about the state.
    Ask(Question),
    /// The request ids of these epochs are in the store, and so many of them are new.
    Learned(std::ops::RangeInclusive<smt_types::Epoch>, u64),
    /// A replica has connected.
    Met(NodeId),
    /// A peer's state sync request, with the channel for the answer.
    Sync(sync::Ask, oneshot::Sender<sync::Answer>),
    /// Tells the core whether its state is about to be replaced by one fetched from peers. While
    /// that is so, the core signs nothing and requests no cuts.
    Expect(bool),
    /// Switch to a state that was fetched from peers.
    Adopt(Box<Adoption>),
    /// The changes of seats, rules and budgets that the operator has approved. The replica lists
    /// them in its reports for cuts from now on.
    Approve(Vec<smt_types::Reconfiguration>),
    /// Stop voting for the given reason, because another running node uses this replica's key.
    StepBack(String),
    /// Commit and exit, because another thread of the replica has failed for the given reason.
    Fail(String),
    /// Commit and exit.
    Stop,
}

impl Job {
    /// Returns how much the job counts towards the limit on the inputs in one group commit.
    pub(crate) fn inputs(&self) -> usize {
        if let Job::Messages(messages, _) = self { messages.len() } else { 1 }
    }
}

/// The verified state of a later cut, which a replica that is far behind has fetched from its
/// peers.
pub struct Adoption {
    /// The fetched ledger. Its accounts and objects ([`bulk`](ShardLedger::bulk)) are already in
    /// the store.
    pub ledger: ShardLedger,
    /// The remaining writes, which the core commits when it switches to this state.
    pub writes: Vec<Write>,
    /// Receives `true` once the state is in use, or `false` if the replica had already reached that
    /// cut or is paused for lack of disk space.
    pub done: oneshot::Sender<bool>,
}

/// The outcome of verifying a message and passing it to the core.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Taken {
    /// The message is valid and was passed on.
    Handed,
    /// The message refers to a committee that has been replaced, or to one that is not known here
    /// yet.
    Dropped,
    /// The message is invalid regardless of any state, so no honest replica sends it.
    Refused,
    /// The core thread has exited.
    Stopped,
}

/// Why the core thread cannot accept a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Unavailable {
    /// The core thread has exited.
    #[error("the replica has stopped")]
    Stopped,
    /// The core thread's queue is full.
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
