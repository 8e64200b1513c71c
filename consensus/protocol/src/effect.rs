//! What goes into a step and what comes out of it.
//!
//! **The one rule of the driver**: the writes of a step are done first, in one atomic batch, synced
//! if `sync` says so; only then may anything in `out` leave. Several steps may share one batch
//! (group commit) if everything they send waits for it. Only rows of the index may follow later
//! ([`crate::index::is_deferrable`]): nothing that is sent depends on them.

use crate::executor::{Job, Results};
use crate::ports::Write;
use crate::verify::verified::{Submission, Verified, VerifiedMessage};
use smt_types::evidence::Evidence;
use smt_types::header::CertifiedHeader;
use smt_types::message::{Message, NodeId};
use smt_types::operation::Outcome;
use smt_types::payment::FormError;
use smt_types::{
    Address, Amount, Digest, Epoch, HandOver, OperationId, PaymentId, Reconfiguration,
    ReplicaIndex, Seq, ShardAddress, SignedOperation, SignedPayment,
};

/// What a client's request is answered under. Chosen by the driver.
pub type Token = u64;

/// What drives a replica.
#[derive(Clone, Debug)]
pub enum Input {
    /// A client's payment; its signature has been checked.
    Submit(Token, Verified<Submission>),
    /// A message from a replica; everything signed in it has been checked.
    Message(NodeId, VerifiedMessage),
    /// A client's operation on a shared object; its signature has been checked.
    Operate(Token, Verified<SignedOperation>),
    /// A client wants to read what was answered to anybody before now. It may once this is
    /// answered.
    Confirm(Token),
    /// A client waits here for this position of the log, which others may have.
    Await(u64),
    /// What this replica's operator approves from now on, in place of all before. A restart forgets
    /// it.
    Approve(Vec<Reconfiguration>),
    /// This replica has a new connection to another one.
    Met(NodeId),
    /// The executor has run a job of [`Effects::run`].
    Ran(Results),
    /// Time has passed.
    Tick,
}

/// How far a payment has come. The order is that of progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Stage {
    /// In this replica's queue; volatile.
    Received,
    /// q votes.
    Certified,
    /// q applied records: irrevocable.
    Final,
    /// In a cut with a certified header.
    Snapshotted,
    /// Its slot was passed without it.
    Void,
}

/// Why a payment is refused or given up.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Reject {
    /// Signed for another network.
    #[error("payment is for network {got}, this is network {want}")]
    WrongNetwork {
        /// The payment's.
        got: u32,
        /// Ours.
        want: u32,
    },
    /// The payer lives in another shard.
    #[error("payer lives in shard {home}, this is shard {here}")]
    WrongShard {
        /// The payer's shard.
        home: ShardAddress,
        /// Ours.
        here: ShardAddress,
    },
    /// No state makes it valid.
    #[error(transparent)]
    Form(#[from] FormError),
    /// The payer has never been paid.
    #[error("account has never been paid")]
    UnknownAccount,
    /// The slot is used: by another payment, or by one this replica no longer holds.
    #[error("seq {got} is used, the next is {next}")]
    SeqTooLow {
        /// The payment's.
        got: Seq,
        /// The payer's next.
        next: Seq,
    },
    /// Another payment of the payer takes this slot.
    #[error("another payment {other} is under way at seq {seq}")]
    SeqConflict {
        /// The slot's seq.
        seq: Seq,
        /// The other payment.
        other: PaymentId,
    },
    /// A cut has passed the slot without a payment.
    #[error(
        "seq {seq} is void: two payments were signed at it, and neither will be applied; sign the \
         payment again at the next seq, {next}"
    )]
    Void {
        /// The payment's.
        seq: Seq,
        /// The payer's next.
        next: Seq,
    },
    /// Too far ahead to hold.
    #[error("seq {got} is more than {ahead} ahead of the next, {next}")]
    SeqTooHigh {
        /// The payment's.
        got: Seq,
        /// The payer's next.
        next: Seq,
        /// How far ahead may be held.
        ahead: u64,
    },
    /// Held for funds that did not come in time.
    #[error("balance {balance} does not cover the amount {amount} and the fee {fee}")]
    InsufficientFunds {
        /// The balance now.
        balance: Amount,
        /// The payment's amount.
        amount: Amount,
        /// The network's fee.
        fee: Amount,
    },
    /// Held too long, or no quorum in time. Ends this node's effort, not the payment.
    #[error("not certified in time: {waiting_for}")]
    Expired {
        /// What it waited for.
        waiting_for: &'static str,
    },
    /// The queue is full.
    #[error("queue is full ({held} payments)")]
    Overloaded {
        /// Payments held.
        held: usize,
    },
    /// This replica may not vote (see its readiness) and takes no payments.
    #[error("this replica does not vote: {0}")]
    NotVoting(String),
}

/// An operation has been run. Its place in the log is irrevocable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Done {
    /// Its id.
    pub id: OperationId,
    /// Its number in the log.
    pub ordinal: u64,
    /// What came of it.
    pub outcome: Outcome,
}

/// Why an operation is not put into the log, or not any more.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Unordered {
    /// Signed for another network.
    #[error("operation is for network {got}, this is network {want}")]
    WrongNetwork {
        /// The operation's.
        got: u32,
        /// Ours.
        want: u32,
    },
    /// The object lives in another shard.
    #[error("the object lives in shard {home}, this is shard {here}")]
    WrongShard {
        /// The object's shard.
        home: ShardAddress,
        /// Ours.
        here: ShardAddress,
    },
    /// The shard has no such object.
    #[error("there is no such object")]
    UnknownObject,
    /// Another operation has used the seq in this lane.
    #[error("seq {got} is used, the next of this lane is {next}")]
    SeqUsed {
        /// The operation's.
        got: Seq,
        /// The caller's next.
        next: Seq,
    },
    /// It can no longer run, and this replica lacks outcomes of the time in which it could.
    #[error(
        "the operation cannot run any more, and this node no longer knows whether it has run; ask \
         a node with a longer history"
    )]
    Forgotten,
    /// The log's time has passed its expiry, and it has not run.
    #[error("the operation has expired without running, and will never run")]
    NeverRan,
    /// It has expired by this replica's clock, but not by the log's time yet. A confirmation moves
    /// that time; then ask again.
    #[error(
        "the operation has expired, and its outcome is not final yet; send the same bytes again"
    )]
    Overdue,
    /// It expires more than [`LIFETIME_US`](smt_types::operation::LIFETIME_US) from now.
    #[error(
        "the operation expires {ahead_s} s from now, and at most ten minutes are allowed; is the \
         caller's clock right?"
    )]
    ExpiresTooLate {
        /// Seconds until it expires.
        ahead_s: u64,
    },
    /// Another operation waits at the seq in this lane.
    #[error("another operation {other} waits at seq {seq}")]
    SeqConflict {
        /// The seq.
        seq: Seq,
        /// The other one.
        other: OperationId,
    },
    /// Too far ahead to hold.
    #[error("seq {got} is more than {ahead} ahead of the next, {next}")]
    SeqTooHigh {
        /// The operation's.
        got: Seq,
        /// The caller's next.
        next: Seq,
        /// How far ahead may be held.
        ahead: u64,
    },
    /// This replica has stopped trying. The same bytes may be sent again.
    #[error("the operation was not ordered in time")]
    Expired,
    /// Its payer cannot cover it now.
    #[error("{}", .0.shortage)]
    Unpaid(crate::ports::Unpaid),
    /// The pool is full, and no share holds more of it than this operation's.
    #[error(
        "too many operations wait ({held}), above all for this object; send the same bytes again \
         later"
    )]
    Overloaded {
        /// Operations held.
        held: usize,
    },
    /// This replica may not vote (see its readiness) and takes no operations.
    #[error("this replica does not vote: {0}")]
    NotVoting(String),
}

/// What a waiting client or an index wants to know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// Payments of one batch reached a stage.
    Stages {
        /// The stage.
        stage: Stage,
        /// Header digest of the batch they came by.
        batch: Digest,
        /// The epoch: of their cut from `Snapshotted` on, the largest open epoch of their receipts
        /// at `Final`.
        epoch: Epoch,
        /// The payments, with their indices in the batch.
        payments: Vec<(PaymentId, u16)>,
    },
    /// This replica has given up a payment it took from a client.
    GaveUp {
        /// Its id.
        id: PaymentId,
        /// The payment.
        payment: Box<SignedPayment>,
        /// Why.
        reject: Reject,
    },
    /// A credit from another shard has entered a balance.
    Credited {
        /// The payment.
        id: PaymentId,
        /// The payee.
        payee: Address,
        /// Base units.
        amount: Amount,
        /// Our epoch that consumed it.
        epoch: Epoch,
    },
    /// A payment of another shard to one of our accounts is on its way under a certified header.
    Incoming {
        /// The payment.
        id: PaymentId,
        /// The payee.
        payee: Address,
        /// Base units.
        amount: Amount,
    },
    /// An applied record has arrived after the cut of its batch, and may have completed a receipt.
    LateRecord,
    /// A cut was decided and executed.
    Decided(Epoch),
    /// A header has its quorum.
    Header(Box<CertifiedHeader>),
    /// A hand-over of any shard is stored. The driver adds it to its [`Roster`](crate::Roster).
    HandOver(Box<HandOver>),
    /// New evidence.
    Evidence(Box<Evidence>, ReplicaIndex),
    /// This replica votes from now on.
    Voting,
    /// This replica has stopped voting for good.
    NotVoting(String),
    /// The shard's cuts have stopped: two payments at one slot are certified.
    Forked(String),
    /// Two headers of this epoch of another shard are certified: more of its replicas are faulty
    /// than its committee bears. Told once.
    OtherForked(ShardAddress, Epoch),
}

/// What is to be done, in this order: writes, then the rest.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// Send to one replica.
    Send(NodeId, Message),
    /// Send to every other replica of the own committee.
    Broadcast(Message),
    /// Gossip to the other shards of the triad.
    Publish(Box<CertifiedHeader>),
    /// Answer a client: how far the payment has come, or why not.
    Reply(Token, PaymentId, Result<Stage, Reject>),
    /// Answer a client: its operation has been run, or its confirmation, or why not.
    Done(Token, Result<Done, Unordered>),
    /// Tell whoever listens.
    Event(Event),
}

/// Why a message from a replica has changed nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Ignored {
    /// Nothing in it is new.
    #[error("nothing in it is new")]
    Known,
    /// This replica has signed the record itself.
    #[error("it is a record of this replica")]
    Own,
    /// Cuts have passed every slot in it, or its epoch is decided.
    #[error("a decided cut has overtaken it")]
    Decided,
    /// For a later epoch than the next cut's. What is decided in between is asked for.
    #[error("it is for a later epoch")]
    Early,
    /// It names an earlier or a later committee than this replica's.
    #[error("it is of another committee")]
    OtherCommittee,
    /// It rests on a seat that has no say in the closing epoch.
    #[error("it rests on the seat that is being replaced")]
    LeftOut,
    /// A cut or report upon another past than this replica's.
    #[error("it extends another cut")]
    OtherBase,
    /// Its clocks are further ahead than one replica is believed.
    #[error("its clocks are too far ahead")]
    ClockAhead,
    /// From a replica that does not propose in this view, or for a view that is over or far ahead.
    #[error("it is not of the proposer of a view that matters")]
    OtherView,
    /// It names a batch that is not here. If a quorum backs it, the batch is asked for.
    #[error("its batch is not here")]
    NoBatch,
    /// It contradicts the batch or the credits that it names.
    #[error("it does not fit what it names")]
    Unfit,
    /// There is no room for it now. Its sender repeats it, or this replica asks for it later.
    #[error("there is no room for it now")]
    Full,
    /// Credits that do not lead to a point of their chain that is trusted here.
    #[error("nothing here proves these credits")]
    Gap,
    /// A slot that no cut can decide soon.
    #[error("its slot is closed or far ahead")]
    FarSlot,
    /// A request that this replica cannot answer.
    #[error("nothing here answers it")]
    NoAnswer,
}

/// The outcome of a step.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Effects {
    /// Durable changes, in order.
    pub writes: Vec<Write>,
    /// Whether they must be synced before anything in `out` leaves.
    pub sync: bool,
    /// What follows.
    pub out: Vec<Effect>,
    /// A job for the executor, whose results must come back as [`Input::Ran`]. It may begin before
    /// the writes, since nothing leaves with it.
    pub run: Option<Job>,
    /// Why the message of this step has changed nothing. For logs.
    pub ignored: Option<Ignored>,
}
