//! The messages that replicas send each other.
//!
//! A message is authenticated by the signatures inside it, and its sender matters only as the
//! address for an answer. Any message may be lost, duplicated or reordered, so replicas request
//! what they lack with an [`Ask`].
//!
//! In the comments on requests, "Answer:" lists the kinds of [`Message`] that are sent back.

use crate::batch::Batch;
use crate::codec::Bounded;
use crate::credit::{ChainPart, Channel, CreditBundle};
use crate::cut::{CutVote, Decision, Proposal, ViewChange};
use crate::evidence::{Evidence, SignedHeader};
use crate::header::CertifiedHeader;
use crate::limits::MAX_SHARDS;
use crate::log::{Entry, LogCertificate, LogPoint, LogVote, SignedEntryHeader};
use crate::operation::SignedOperation;
use crate::payment::SignedPayment;
use crate::report::Report;
use crate::seat::HandOver;
use crate::vote::{Applied, Certificate, Vote};
use crate::{Committee, Digest, Epoch, ReplicaIndex, Seq, ShardAddress};
use borsh::{BorshDeserialize, BorshSerialize};

pub use crate::limits::MAX_MESSAGE_BYTES;

/// The maximum number of operations in one message.
pub const MAX_OPERATIONS: usize = 1_024;

/// A replica's position in the network.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize,
)]
pub struct NodeId {
    /// The replica's shard.
    pub shard: ShardAddress,
    /// The replica's index in the shard's committee.
    pub replica: ReplicaIndex,
}

impl NodeId {
    /// Returns the id of a follower of `shard`. The index is 255, which no committee reaches.
    #[must_use]
    pub const fn follower(shard: ShardAddress) -> NodeId {
        NodeId { shard, replica: ReplicaIndex(u8::MAX) }
    }

    /// Returns whether this node has no seat in the committee, and so no vote.
    #[must_use]
    pub const fn is_follower(&self) -> bool {
        self.replica.0 == u8::MAX
    }
}

impl std::fmt::Display for NodeId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.is_follower() {
            write!(f, "{}/follower", self.shard)
        } else {
            write!(f, "{}/{}", self.shard, self.replica)
        }
    }
}

/// Why a voter did not accept a payment of a batch. This is unsigned advice for the gateway.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum VoteRefusal {
    /// The payment's seq is too high, because the voter has not yet applied an earlier payment of
    /// this payer. The field is the seq that the voter expects next.
    SeqTooHigh(Seq),
    /// The voter has already moved past the payment's seq. The field is the seq that the voter
    /// expects next.
    SeqPassed(Seq),
    /// The payer's balance at the voter does not cover the payment yet.
    Unfunded,
    /// The voter has already accepted this other payment for the [slot](crate::Slot).
    Locked(Box<SignedPayment>),
    /// The voter already holds a certificate for this payment, and sends it after the vote.
    Certified,
    /// The voter accepts no payment at this slot until the current cut is decided. This is also
    /// the answer to a payment that is malformed or belongs to another shard.
    Frozen,
    /// The batch header's timestamp is too far ahead. The voter accepts none of the payments, and
    /// does not advance its clock to that timestamp.
    Clock,
    /// The payment's request id has already been used, or is older than the ids that the voter
    /// remembers.
    SpentId,
}

/// A request for something that a replica, the *asker*, lacks. The asker need not trust the replica
/// that answers, because all answers except `Time` carry their own proof.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub enum Ask {
    /// Requests the batch with this header digest, and every vote known for it. Answer: `Batch`,
    /// `Certificate`.
    Batch(Digest),
    /// Requests the credits numbered `first..count` that `source` has sent to the asker's shard,
    /// without a header. A replica of either shard can serve them. Answer: a `Chain` with the
    /// newest of these credits.
    Chain {
        /// The shard that issued the credits.
        source: ShardAddress,
        /// The first number wanted.
        first: u64,
        /// The number after the last one wanted.
        count: u64,
    },
    /// Requests the decided cut and the header of an epoch of the asker's own shard. Answer:
    /// `Decision`, `Header`, and the newest `Header`, from which the asker learns how far it is
    /// behind.
    Cut(Epoch),
    /// Requests the headers of the asker's own shard from an epoch on. Answer: a bounded number of
    /// `Header`s, or `HeaderSignature` if the first has no quorum yet.
    Headers(Epoch),
    /// Requests the credits that `source` has sent to `destination` from number `first` on, with
    /// the newest header in whose epoch that channel changed. Answer: `Credits` with the newest of
    /// these credits, or only the `Header`.
    Credits {
        /// The shard that paid.
        source: ShardAddress,
        /// The shard that was paid.
        destination: ShardAddress,
        /// The first number wanted.
        first: u64,
    },
    /// Asks the shard `by` whether it has consumed the credits that the asker's shard has sent to
    /// it. The asker sends this request while credits remain unacknowledged. Answer: the newest
    /// `Header` of `by` that changed a channel between the two shards. If `by` has not consumed the
    /// credits, it also requests them with an `Ask::Credits`.
    Consumed {
        /// The shard that was paid.
        by: ShardAddress,
        /// The shard that paid, which is the asker's.
        of: ShardAddress,
        /// The number of credits that `of` has sent to `by`.
        sent: u64,
    },
    /// Requests the newest records that the asker itself has signed as a member of the genesis
    /// committee. They show the asker whether its store has lost anything that it signed. Answer:
    /// `Records`, from a member of that committee.
    Records,
    /// Requests log entries. The fields are the sequencer's [term](crate::log) and the first
    /// position wanted. Answer: a bounded number of `Entry` messages, and the newest quorums of
    /// votes as `LogCertificate`s.
    Log(Epoch, u64),
    /// Requests the hand-overs that the asker lacks. The list tells what the asker already knows:
    /// for each shard, the epoch in which its newest known committee began. For a shard that is not
    /// listed, the asker knows only the genesis committee. Answer: a bounded number of `HandOver`s,
    /// those of the listed shards first.
    HandOvers(Bounded<(ShardAddress, Epoch), MAX_SHARDS>),
    /// Requests the newest records that the asker itself has signed as a member of the committee
    /// with this digest, which is later than the genesis committee. Answer: `Records`.
    RecordsIn(Digest),
    /// Requests the peer's wall clock. The number is the asker's own wall clock, in microseconds
    /// since 1970. Answer: `Time`, from a member of the asker's committee.
    Time(u64),
    /// Requests these payments of the batch with this header digest, for a cut. Answer: `Excerpt`.
    Excerpt(Digest, crate::Bitmap),
    /// Requests the [applied records](Applied) of the batch with this header digest. Answer:
    /// `Applied`.
    Applied(Digest),
    /// Requests a stretch of the log by the digest of its last entry. Answer: a bounded number of
    /// `Entry` messages, newest first, so that each entry proves the next one.
    LogBack {
        /// The sequencer's [term](crate::log).
        term: Epoch,
        /// The position before the first one wanted.
        after: u64,
        /// The last entry wanted.
        last: LogPoint,
    },
}

/// A reading of a replica's wall clock. It is not signed, so it counts only as the reading of the
/// committee member that sent the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Time {
    /// The asker's clock, copied from the request.
    pub asked_us: u64,
    /// The answering replica's clock, in microseconds since 1970.
    pub now_us: u64,
}

/// The answer to a replica that requests its own records: the newest record of each kind that the
/// asker has signed and the answering peer holds. Each includes the asker's signature.
#[derive(Clone, Debug, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct Records {
    /// The newest vote per gateway.
    pub votes: Bounded<Vote, 27>,
    /// The newest applied record.
    pub applied: Option<Applied>,
    /// The newest report.
    pub report: Option<Report>,
    /// The newest cut votes, one per phase.
    pub cut_votes: Bounded<CutVote, 2>,
    /// The newest view change.
    pub view_change: Option<ViewChange>,
    /// The header of the newest batch that the asker has made as a gateway.
    pub batch: Option<crate::evidence::SignedBatchHeader>,
    /// The newest vote on the log.
    pub log_vote: Option<LogVote>,
    /// The header of the newest log entry that the asker has made as the sequencer.
    pub entry: Option<SignedEntryHeader>,
}

impl Records {
    fn committee(&self) -> Option<Digest> {
        let named = [
            self.votes.first().map(|vote| vote.committee),
            self.applied.as_ref().map(|applied| applied.committee),
            self.report.as_ref().map(|report| report.committee),
            self.cut_votes.first().map(|vote| vote.committee),
            self.view_change.as_ref().map(|change| change.committee),
            self.batch.as_ref().map(|batch| batch.header.committee),
            self.log_vote.map(|vote| vote.committee),
            self.entry.as_ref().map(|entry| entry.header.committee),
        ];
        named.into_iter().flatten().next()
    }
}

/// A member's opinion of the sequencer. It serves as a complaint, a ping, or the answer to a ping.
/// It needs no signature, because it is never passed on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Standing {
    /// The term of the sequencer.
    pub term: Epoch,
    /// Whether the sender wants the sequencer replaced.
    pub complains: bool,
    /// Whether the sender requests an answer, as a sign of life.
    pub asks: bool,
}

/// A message from one replica to another.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Message {
    /// A gateway's batch, to be voted on. If two votes are a quorum, the gateway attaches its own
    /// vote, so that each voter has a certificate as soon as it votes.
    Batch(Box<Batch>, Option<Box<Vote>>),
    /// A vote. The list has the payments that the voter has not accepted, each with its index in
    /// the batch and the reason.
    Vote(Box<Vote>, Bounded<(u16, VoteRefusal), 1024>),
    /// Votes for a batch.
    Certificate(Box<Certificate>),
    /// An applied record.
    Applied(Box<Applied>),
    /// A report.
    Report(Box<Report>),
    /// A proposal.
    Proposal(Box<Proposal>),
    /// A cut vote.
    CutVote(Box<CutVote>),
    /// A view change, with the value that its prepare certificate refers to, if it has one.
    ViewChange(Box<ViewChange>, Option<Box<crate::CutValue>>),
    /// A decided cut.
    Decision(Box<Decision>),
    /// A replica's signature of its shard's header. The header is included, so that two such
    /// messages for different headers of one epoch are evidence.
    HeaderSignature(Box<SignedHeader>),
    /// A certified header.
    Header(Box<CertifiedHeader>),
    /// Credits between shards.
    Credits(Box<CreditBundle>),
    /// Two different payments that one payer has signed for the same slot.
    Contested(Box<[SignedPayment; 2]>),
    /// Evidence of misbehaviour.
    Evidence(Box<Evidence>),
    /// A request; answers are messages of their own.
    Ask(Ask),
    /// Answer to [`Ask::Records`].
    Records(Box<Records>),
    /// Operations to be put into the log.
    Operations(Bounded<SignedOperation, MAX_OPERATIONS>),
    /// An entry of the log, to be voted on. If two votes are a quorum, the sequencer attaches its
    /// own commit vote.
    Entry(Box<Entry>, Option<Box<LogVote>>),
    /// A vote for an entry.
    LogVote(Box<LogVote>),
    /// A quorum of votes for an entry.
    LogCertificate(Box<LogCertificate>),
    /// Proof that a committee of some shard has been succeeded by a new one.
    HandOver(Box<HandOver>),
    /// Answer to [`Ask::Time`].
    Time(Time),
    /// Answer to [`Ask::Chain`].
    Chain(Box<ChainPart>),
    /// Answer to [`Ask::Excerpt`], with the certificate for its payments. The payments of a decided
    /// cut need no certificate.
    Excerpt(Box<crate::Excerpt>, Option<Box<Certificate>>),
    /// A complaint about the sequencer, a ping, or its answer.
    Standing(Standing),
    /// How far the sender's cuts have consumed the credits of the receiver's shard. It is unsigned
    /// and has no answer. The receiver ignores it unless the sender has the same seat number.
    Cursor(Channel),
}

impl Message {
    /// Returns the stable name of this kind of message, for logs and counters.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Message::Batch(..) => "batch",
            Message::Vote(..) => "vote",
            Message::Certificate(_) => "certificate",
            Message::Applied(_) => "applied",
            Message::Report(_) => "report",
            Message::Proposal(_) => "proposal",
            Message::CutVote(_) => "cut_vote",
            Message::ViewChange(..) => "view_change",
            Message::Decision(_) => "decision",
            Message::HeaderSignature(..) => "header_signature",
            Message::Header(_) => "header",
            Message::Credits(_) => "credits",
            Message::Contested(_) => "contested",
            Message::Evidence(_) => "evidence",
            Message::Ask(_) => "ask",
            Message::Records(_) => "records",
            Message::Operations(_) => "operations",
            Message::Entry(..) => "entry",
            Message::LogVote(_) => "log_vote",
            Message::LogCertificate(_) => "log_certificate",
            Message::Standing(_) => "standing",
            Message::HandOver(_) => "hand_over",
            Message::Time(_) => "time",
            Message::Chain(_) => "chain",
            Message::Excerpt(..) => "excerpt",
            Message::Cursor(_) => "cursor",
        }
    }

    /// Returns the first wire version that has this message. A peer with an earlier version would
    /// count it as invalid.
    #[must_use]
    pub fn wire_version(&self) -> u16 {
        if matches!(self, Message::Ask(Ask::LogBack { .. })) { 2 } else { 1 }
    }

    /// Returns whether this message names `committee`, or names no committee at all. Headers and
    /// hand-overs count as naming none, because their epoch determines which committee signs them.
    #[must_use]
    pub fn is_of(&self, committee: &Committee) -> bool {
        let named = match self {
            Message::Batch(batch, _) => Some(batch.header.committee),
            Message::Excerpt(excerpt, _) => Some(excerpt.header.committee),
            Message::Vote(vote, _) => Some(vote.committee),
            Message::Certificate(certificate) => Some(certificate.committee),
            Message::Applied(applied) => Some(applied.committee),
            Message::Report(report) => Some(report.committee),
            Message::Proposal(proposal) => Some(proposal.committee),
            Message::CutVote(vote) => Some(vote.committee),
            Message::ViewChange(change, _) => Some(change.committee),
            Message::Decision(decision) => Some(decision.commits.committee),
            Message::Evidence(evidence) => return evidence.is_of(committee),
            Message::Records(records) => records.committee(),
            Message::Entry(entry, _) => Some(entry.signed.header.committee),
            Message::LogVote(vote) => Some(vote.committee),
            Message::LogCertificate(certificate) => Some(certificate.committee),
            Message::HeaderSignature(_)
            | Message::Header(_)
            | Message::HandOver(_)
            | Message::Credits(_)
            | Message::Chain(_)
            | Message::Contested(_)
            | Message::Ask(_)
            | Message::Time(_)
            | Message::Standing(_)
            | Message::Cursor(_)
            | Message::Operations(_) => None,
        };
        named.is_none_or(|named| named == committee.digest())
    }
}
