//! Messages between replicas. Each is authenticated by the signatures inside it; the sender matters
//! only for the answer. All may be lost, repeated and reordered.

use crate::batch::Batch;
use crate::codec::Bounded;
use crate::credit::{ChainPart, CreditBundle};
use crate::cut::{CutVote, Decision, Proposal, ViewChange};
use crate::evidence::{Evidence, SignedHeader};
use crate::header::CertifiedHeader;
use crate::limits::MAX_SHARDS;
use crate::log::{Entry, LogCertificate, LogVote, SignedEntryHeader};
use crate::operation::SignedOperation;
use crate::payment::SignedPayment;
use crate::report::Report;
use crate::seat::HandOver;
use crate::vote::{Applied, Certificate, Vote};
use crate::{Committee, Digest, Epoch, ReplicaIndex, Seq, ShardAddress};
use borsh::{BorshDeserialize, BorshSerialize};

pub use crate::limits::MAX_MESSAGE_BYTES;

/// Most operations in one message.
pub const MAX_OPERATIONS: usize = 1_024;

/// A replica's position in the network.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize,
)]
pub struct NodeId {
    /// Its shard.
    pub shard: ShardAddress,
    /// Its index in the shard's committee.
    pub replica: ReplicaIndex,
}

impl NodeId {
    /// A follower: a replica without a seat in its shard's committee. No committee is large enough
    /// for this index.
    #[must_use]
    pub const fn follower(shard: ShardAddress) -> NodeId {
        NodeId { shard, replica: ReplicaIndex(u8::MAX) }
    }

    /// Whether it has no seat, and so no vote.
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

/// Why a voter left a bit at zero. Unsigned advice for the gateway.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum VoteRefusal {
    /// The payer's next seq here is lower: an earlier payment has not been applied yet.
    SeqTooHigh(Seq),
    /// The slot is passed already.
    SeqPassed(Seq),
    /// The balance here does not cover it yet.
    Unfunded,
    /// Another payment holds the slot.
    Locked(Box<SignedPayment>),
    /// The voter holds a certificate for this payment already; it follows.
    Certified,
    /// The slot is frozen until the cut is decided.
    Frozen,
    /// The batch header's clock is too far ahead: all bits are zero and the clock is not merged.
    Clock,
}

/// A request for something that a replica lacks. Replicas of any shard may answer, since answers
/// carry their proof.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub enum Ask {
    /// The batch with this header digest, with every vote known for it. Answer: `Batch`,
    /// `Certificate`.
    Batch(Digest),
    /// Credits of a source for the asker's own shard, from number `first` up to `count`, without a
    /// header. Answer: `Chain` with the last of them, from either shard.
    Chain {
        /// The shard that has issued them.
        source: ShardAddress,
        /// The first number wanted.
        first: u64,
        /// The number after the last one wanted.
        count: u64,
    },
    /// The decided cut and header of an epoch of the asker's own shard. Answer: `Decision`,
    /// `Header`, and the newest `Header`, which shows how far the asker is behind.
    Cut(Epoch),
    /// Headers of the asker's own shard from an epoch on, a bounded number. Answer: `Header`s;
    /// where the first has no quorum yet, `HeaderSignature`.
    Headers(Epoch),
    /// The newest header that lists the channel from one shard to another, and its credits from
    /// number `first` on. Answer: `Credits` with the last of them, or only the `Header`.
    Credits {
        /// The shard that paid.
        source: ShardAddress,
        /// The shard that was paid.
        destination: ShardAddress,
        /// The first number wanted.
        first: u64,
    },
    /// What has become of the credits of the asker's shard `of` that shard `by` does not seem to
    /// have consumed. Answer: the newest `Header` of `by` that changed a channel between the two;
    /// and `Ask::Credits`, if those are not consumed there.
    Consumed {
        /// The shard that was paid.
        by: ShardAddress,
        /// The shard that paid.
        of: ShardAddress,
        /// Credits that it has sent.
        sent: u64,
    },
    /// The newest records that the asker has signed in the committee of genesis. Answer: `Records`,
    /// from a member of that committee.
    Records,
    /// What is known of the log in a term: entries from a position on, a bounded number, and the
    /// newest quorums of votes. Answer: `LogCertificate`, `Entry`.
    Log(Epoch, u64),
    /// Hand-overs that the asker lacks. It lists shards with the first epoch of their newest
    /// committee that it knows; of the others it knows the committee of genesis. Answer:
    /// `HandOver`s, a bounded number, those of listed shards first.
    HandOvers(Bounded<(ShardAddress, Epoch), MAX_SHARDS>),
    /// As `Records`, in the later committee with this digest.
    RecordsIn(Digest),
    /// The peer's wall clock; the number is the asker's own, in microseconds since 1970. Answer:
    /// `Time`, from a member of its committee.
    Time(u64),
}

/// A reading of a replica's wall clock. Nobody signs it: it counts only for the member that sends
/// it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Time {
    /// The number in the request.
    pub asked_us: u64,
    /// The answering replica's clock, in microseconds since 1970.
    pub now_us: u64,
}

/// The newest records a peer holds that the asker has signed, signatures included.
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
    /// The newest batch (a gateway's own).
    pub batch: Option<crate::evidence::SignedBatchHeader>,
    /// The newest vote on the log.
    pub log_vote: Option<LogVote>,
    /// The newest log entry (a sequencer's own).
    pub entry: Option<SignedEntryHeader>,
}

impl Records {
    /// The committee that the first of them names.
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

/// One message.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Message {
    /// A gateway's batch, to be voted on; with the gateway's own vote where one more is a quorum,
    /// so that each voter has a certificate at once.
    Batch(Box<Batch>, Option<Box<Vote>>),
    /// A vote, with advice for the zero bits: (index, why).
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
    /// A view change, with the prepared value it names.
    ViewChange(Box<ViewChange>, Option<Box<crate::CutValue>>),
    /// A decided cut.
    Decision(Box<Decision>),
    /// A replica's signature of its shard's header, with the header, so that two different ones are
    /// evidence.
    HeaderSignature(Box<SignedHeader>),
    /// A certified header.
    Header(Box<CertifiedHeader>),
    /// Credits between shards.
    Credits(Box<CreditBundle>),
    /// Two different payments of one slot.
    Contested(Box<[SignedPayment; 2]>),
    /// Evidence of misbehaviour.
    Evidence(Box<Evidence>),
    /// A request; answers are messages of their own.
    Ask(Ask),
    /// Answer to [`Ask::Records`].
    Records(Box<Records>),
    /// Operations to be put into the log.
    Operations(Bounded<SignedOperation, MAX_OPERATIONS>),
    /// An entry of the log, to be voted on; with the sequencer's own commit vote where one more is
    /// a quorum.
    Entry(Box<Entry>, Option<Box<LogVote>>),
    /// A vote for an entry.
    LogVote(Box<LogVote>),
    /// A quorum of votes for an entry.
    LogCertificate(Box<LogCertificate>),
    /// A committee of any shard has closed.
    HandOver(Box<HandOver>),
    /// Answer to [`Ask::Time`].
    Time(Time),
    /// Answer to [`Ask::Chain`].
    Chain(Box<ChainPart>),
}

impl Message {
    /// Stable name of the kind, for logs and counters.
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
            Message::HandOver(_) => "hand_over",
            Message::Time(_) => "time",
            Message::Chain(_) => "chain",
        }
    }

    /// Whether it names `committee`, or names none. Headers and hand-overs count as naming none:
    /// their epoch says who signs them.
    #[must_use]
    pub fn is_of(&self, committee: &Committee) -> bool {
        let named = match self {
            Message::Batch(batch, _) => Some(batch.header.committee),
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
            | Message::Operations(_) => None,
        };
        named.is_none_or(|named| named == committee.digest())
    }
}
