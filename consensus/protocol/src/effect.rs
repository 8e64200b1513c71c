//! The inputs and effects of a *step*, which is one call of `Replica::step`.
//!
//! A replica does no I/O itself. Its *driver*, the node or the simulator, passes it an `Input` and
//! carries out the resulting `Effects`.
//!
//! **The driver must commit a step's writes before it carries out the effects in `out`.** The
//! commit is atomic, and is synced to disk if `sync` is set. Several steps may share one commit
//! (group commit), if all their effects wait for it.

use crate::executor::{Job, Results};
use crate::index::CutRows;
use crate::ports::Write;
use crate::verify::verified::{Submission, Verified, VerifiedMessage};
use smt_types::evidence::Evidence;
use smt_types::header::CertifiedHeader;
use smt_types::message::{Message, NodeId};
use smt_types::operation::Outcome;
use smt_types::payment::FormError;
use smt_types::{
    Address, Amount, Digest, Epoch, HandOver, OperationId, PaymentId, Reconfiguration,
    ReplicaIndex, RequestId, Seq, ShardAddress, SignedOperation, SignedPayment,
};
use std::sync::Arc;

/// An id that the driver chooses for a client's request. The answer carries the same id.
pub type Token = u64;

/// The input of one step of a replica.
#[derive(Clone, Debug)]
pub enum Input {
    /// A client's payment; its signature has been checked. If a cut has it and it has left memory,
    /// it is refused like any payment with a used seq. The driver can then
    /// [look it up](crate::stored::payment).
    Submit(Token, Verified<Submission>),
    /// A message from a replica; everything signed in it has been checked.
    Message(NodeId, VerifiedMessage),
    /// A client's operation on a shared object; its signature has been checked.
    Operate(Token, Verified<SignedOperation>),
    /// A client requests a *confirmed read*, which must see all earlier operations. Once this input
    /// is answered, the replica's state includes every operation whose result any client had
    /// received before the request.
    Confirm(Token),
    /// A client waits for this position of the log, which peers may have reached already.
    Await(u64),
    /// The changes of keys, rules or budgets that this replica's operator approves from now on.
    /// They replace all earlier approvals, and are forgotten at a restart.
    Approve(Vec<Reconfiguration>),
    /// The store now has the request ids of these epochs, for which the driver has committed so
    /// many [missing rows](crate::requests::missing_rows).
    Learned(std::ops::RangeInclusive<Epoch>, u64),
    /// A connection to this peer has been established.
    Met(NodeId),
    /// The programs thread has finished running the log entries of [`Effects::run`].
    Ran(Results),
    /// Time has passed.
    Tick,
}

/// The stage that a payment has reached. Later stages compare as greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Stage {
    /// The payment is in this replica's mempool, which does not survive a restart.
    Received,
    /// A quorum has voted for the payment.
    Certified,
    /// A quorum has signed that it applied the payment, which makes it irrevocable.
    Final,
    /// The payment is in a cut whose header is certified.
    Snapshotted,
    /// A cut has skipped the payment's slot, so the payment will never be applied.
    Void,
}

/// Tells a payer why its `seq` is void, and what to do.
#[must_use]
pub fn explain_void(seq: Seq) -> String {
    format!(
        "seq {seq} is void: two payments were signed at it or at an earlier seq; sign the payment \
         again with an unused seq"
    )
}

/// Why a payment is refused or given up.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Reject {
    /// The payment is signed for another network.
    #[error("payment is for network {got}, this is network {want}")]
    WrongNetwork {
        /// The network that the payment names.
        got: u32,
        /// This replica's network.
        want: u32,
    },
    /// The payer lives in another shard.
    #[error("payer lives in shard {home}, this is shard {here}")]
    WrongShard {
        /// The payer's shard.
        home: ShardAddress,
        /// This replica's shard.
        here: ShardAddress,
    },
    /// The payment is malformed, so it is invalid in any state.
    #[error(transparent)]
    Form(#[from] FormError),
    /// The payer has never been paid.
    #[error("account has never been paid")]
    UnknownAccount,
    /// The slot has been used, either by another payment, or by this payment so long ago that this
    /// replica no longer has a record of it.
    #[error("seq {got} is used, the next is {next}")]
    SeqTooLow {
        /// The payment's seq.
        got: Seq,
        /// The payer's next seq.
        next: Seq,
    },
    /// Another payment of the same payer is in progress at this slot.
    #[error("another payment {other} is under way at seq {seq}")]
    SeqConflict {
        /// The slot's seq.
        seq: Seq,
        /// The other payment.
        other: PaymentId,
    },
    /// A cut has skipped the slot without applying any payment there.
    #[error("{}, of which {next} is the first", explain_void(*seq))]
    Void {
        /// The payment's seq.
        seq: Seq,
        /// The payer's next seq.
        next: Seq,
    },
    /// Another payment of the same payer has used the request id.
    #[error("payment {by} has used the request id {id}")]
    IdUsed {
        /// The request id.
        id: RequestId,
        /// The other payment.
        by: PaymentId,
    },
    /// This replica, or too many others, cannot tell whether the request id has been used.
    #[error("the request id {id} is older than the ids that replicas remember")]
    IdTooOld {
        /// The request id.
        id: RequestId,
    },
    /// The seq is too far ahead for the payment to wait in the mempool.
    #[error("seq {got} is more than {ahead} ahead of the next, {next}")]
    SeqTooHigh {
        /// The payment's seq.
        got: Seq,
        /// The payer's next seq.
        next: Seq,
        /// How far a seq may be ahead of the next one.
        ahead: u64,
    },
    /// The payment waited for funds that did not arrive in time.
    #[error("balance {balance} does not cover the amount {amount} and the fee {fee}")]
    InsufficientFunds {
        /// The balance now.
        balance: Amount,
        /// The payment's amount.
        amount: Amount,
        /// The network's fee.
        fee: Amount,
    },
    /// The payment has waited too long, or has not reached a quorum in time. This node has stopped
    /// retrying, but the payment may still go through.
    #[error("not certified in time: {waiting_for}")]
    Expired {
        /// What the payment was waiting for.
        waiting_for: &'static str,
    },
    /// The mempool is full.
    #[error("queue is full ({held} payments)")]
    Overloaded {
        /// The number of payments in the mempool.
        held: usize,
    },
    /// This replica is not voting at present, for the given reason, so it accepts no payments.
    #[error("this replica does not vote: {0}")]
    NotVoting(String),
}

/// The result of an operation that has run. Its place in the log is irrevocable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Done {
    /// The operation's id.
    pub id: OperationId,
    /// The operation's number in the log.
    pub ordinal: u64,
    /// The operation's outcome.
    pub outcome: Outcome,
}

/// Why an operation is refused, or dropped before it has entered the log.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Unordered {
    /// The operation is signed for another network.
    #[error("operation is for network {got}, this is network {want}")]
    WrongNetwork {
        /// The network that the operation names.
        got: u32,
        /// This replica's network.
        want: u32,
    },
    /// The object lives in another shard.
    #[error("the object lives in shard {home}, this is shard {here}")]
    WrongShard {
        /// The object's shard.
        home: ShardAddress,
        /// This replica's shard.
        here: ShardAddress,
    },
    /// The shard has no such object.
    #[error("there is no such object")]
    UnknownObject,
    /// Another operation has used the seq in this [lane](smt_types::LaneId).
    #[error("seq {got} is used, the next of this lane is {next}")]
    SeqUsed {
        /// The operation's seq.
        got: Seq,
        /// The next seq of the caller's lane.
        next: Seq,
    },
    /// The operation can no longer run. This replica cannot tell whether it did run, because it
    /// lacks outcomes from the period in which the operation was valid.
    #[error(
        "the operation cannot run any more, and this node no longer knows whether it has run; ask \
         a node with a longer history"
    )]
    Forgotten,
    /// The operation has not run and never will, because the [log's time](crate::budget) is past
    /// the operation's expiry.
    #[error("the operation has expired without running, and will never run")]
    NeverRan,
    /// The operation has expired by this replica's clock, but not yet by the log's time. Advance
    /// the log's time with a confirmed read, and submit the operation again.
    #[error(
        "the operation has expired, and its outcome is not final yet; send the same bytes again"
    )]
    Overdue,
    /// The operation expires more than [`LIFETIME_US`](smt_types::operation::LIFETIME_US) from now.
    #[error(
        "the operation expires {ahead_s} s from now, and at most ten minutes are allowed; is the \
         caller's clock right?"
    )]
    ExpiresTooLate {
        /// The time until the operation expires, in seconds.
        ahead_s: u64,
    },
    /// Another operation is waiting with the same seq in this lane.
    #[error("another operation {other} waits at seq {seq}")]
    SeqConflict {
        /// The seq.
        seq: Seq,
        /// The id of the other operation.
        other: OperationId,
    },
    /// The seq is too far ahead for the operation to wait in the mempool.
    #[error("seq {got} is more than {ahead} ahead of the next, {next}")]
    SeqTooHigh {
        /// The operation's seq.
        got: Seq,
        /// The next seq of the caller's lane.
        next: Seq,
        /// How far a seq may be ahead of the next one.
        ahead: u64,
    },
    /// This replica has stopped retrying. The client may resubmit the same bytes.
    #[error("the operation was not ordered in time")]
    Expired,
    /// The operation's payer cannot pay for it at present.
    #[error("{}", .0.shortage)]
    Unpaid(crate::ports::Unpaid),
    /// The mempool is full, and no other operation can be evicted to make room. The party that pays
    /// for this operation already occupies at least as much of the mempool as any other party.
    #[error(
        "too many operations wait ({held}), above all for this object; send the same bytes again \
         later"
    )]
    Overloaded {
        /// The number of operations in the mempool.
        held: usize,
    },
    /// This replica is not voting at present, for the given reason, so it accepts no operations.
    #[error("this replica does not vote: {0}")]
    NotVoting(String),
}

/// The id, the payee and the amount of a payment from another shard.
pub type IncomingPayment = (PaymentId, Address, Amount);

/// A notification for waiting clients and for indexes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// Payments of one batch reached a stage.
    Stages {
        /// The stage.
        stage: Stage,
        /// The header digest of the batch that contains the payments.
        batch: Digest,
        /// An epoch whose meaning depends on the stage:
        ///
        /// - `Certified`: always 0.
        /// - `Final`: the payments will be in this epoch's cut at the latest. It is the highest
        ///   `open_epoch` in their receipts.
        /// - `Snapshotted` and `Void`: the epoch of the cut that has included or skipped them.
        epoch: Epoch,
        /// The payments, with their indices in the batch.
        payments: Vec<(PaymentId, u16)>,
    },
    /// This replica has given up a payment that a client submitted to it.
    GaveUp {
        /// The payment's id.
        id: PaymentId,
        /// The payment.
        payment: Box<SignedPayment>,
        /// The reason for giving it up.
        reject: Reject,
    },
    /// The cut of this epoch has added payments from other shards to their payees' balances.
    Credited(Epoch, Vec<IncomingPayment>),
    /// A certified header of another shard proves payments to our accounts, which no cut here has
    /// credited yet.
    Incoming(Vec<IncomingPayment>),
    /// An applied record has arrived after the cut of its batch, and may have completed a receipt.
    LateRecord,
    /// A cut was decided and executed.
    Decided(Epoch),
    /// A header has been signed by a quorum.
    Header(Box<CertifiedHeader>),
    /// A hand-over of this or another shard has been stored. The driver must add it to its
    /// [`Roster`](crate::Roster).
    HandOver(Box<HandOver>),
    /// New evidence against the given replica has been stored.
    Evidence(Box<Evidence>, ReplicaIndex),
    /// This replica votes from now on.
    Voting,
    /// This replica has stopped voting for the given reason, either until it restarts or for good.
    NotVoting(String),
    /// The shard has forked, for example by certifying two payments at one slot, so its cuts have
    /// stopped.
    Forked(String),
    /// Another shard has certified two headers for this epoch, so more of its replicas are faulty
    /// than its committee tolerates. This is reported only once.
    OtherForked(ShardAddress, Epoch),
    /// For 30 s, our [partner](crate::topology) in the given shard has claimed to have consumed
    /// credits that are not in our outbox. Either one of us is far behind, or credits were forged.
    Unmatched(ShardAddress),
    /// The channel to this shard is no longer unmatched.
    Matched(ShardAddress),
}

/// An action that the driver carries out after it has committed the step's writes.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// Send a message to one replica.
    Send(NodeId, Message),
    /// Send a message to every other replica of our committee.
    Broadcast(Message),
    /// Gossip a header to the other shards of our triangle.
    Publish(Box<CertifiedHeader>),
    /// Answer a client with the stage of its payment, or with the reason for refusing it.
    Reply(Token, PaymentId, Result<Stage, Reject>),
    /// Answer a client with the result of its operation or confirmed read, or with the reason for
    /// refusing it.
    Done(Token, Result<Done, Unordered>),
    /// Notify the subscribers of an event.
    Event(Event),
}

/// Why a message from a replica has changed nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Ignored {
    /// The message contains nothing new.
    #[error("nothing in it is new")]
    Known,
    /// This replica has signed the record itself.
    #[error("it is a record of this replica")]
    Own,
    /// Cuts have already decided every slot in the message, or the message's epoch.
    #[error("a decided cut has overtaken it")]
    Decided,
    /// The message is for an epoch after the next cut's. This replica requests the cuts in between.
    #[error("it is for a later epoch")]
    Early,
    /// The message names an earlier or a later committee than this replica's.
    #[error("it is of another committee")]
    OtherCommittee,
    /// The message relies on a signature of the seat that is being replaced, which has no vote in
    /// its committee's last epoch.
    #[error("it rests on the seat that is being replaced")]
    LeftOut,
    /// The cut or report builds on a different previous cut than this replica's.
    #[error("it extends another cut")]
    OtherBase,
    /// The message's [stamp](crate::clocks) is further ahead than this replica accepts from a
    /// single peer.
    #[error("its clocks are too far ahead")]
    ClockAhead,
    /// The sender is not the proposer of the view, or the view is over or far ahead.
    #[error("it is not of the proposer of a view that matters")]
    OtherView,
    /// The message names a batch that this replica does not have. If a quorum backs the batch, this
    /// replica requests it.
    #[error("its batch is not here")]
    NoBatch,
    /// The message contradicts the batch or the credits that it names.
    #[error("it does not fit what it names")]
    Unfit,
    /// There is no room for the message now. Its sender will retransmit it, or this replica will
    /// request it later.
    #[error("there is no room for it now")]
    Full,
    /// The credits cannot be verified, because their hash chain does not lead to a digest that this
    /// replica trusts.
    #[error("nothing here proves these credits")]
    Gap,
    /// The message is about a slot that no cut can decide soon.
    #[error("its slot is closed or far ahead")]
    FarSlot,
    /// The message is a request that this replica cannot answer.
    #[error("nothing here answers it")]
    NoAnswer,
}

/// The outcome of a step.
#[derive(Clone, Debug, Default)]
pub struct Effects {
    /// The changes to the store, in order.
    pub writes: Vec<Write>,
    /// The [index rows](crate::index) of the executed cuts, which later steps must be able to read.
    pub index: Vec<Arc<CutRows>>,
    /// Whether the writes must be synced before the effects in `out` are carried out.
    pub sync: bool,
    /// The effects to carry out after the writes.
    pub out: Vec<Effect>,
    /// Final log entries for the programs thread to run. The results must come back as
    /// [`Input::Ran`]. The job may start before the writes are committed, because it sends nothing.
    pub run: Option<Job>,
    /// Why the message that this step handled has changed nothing. This is only for logging.
    pub ignored: Option<Ignored>,
}
