//! The key and value types of the protocol's columns. The ledger and the archive's index declare
//! their own. Changing a type changes the store's format, which takes a migration in `smt-store`.
//!
//! The digest of its header identifies a batch. "Our" records are signed by this replica. A fetched
//! state is one that was [adopted](crate::adopt) from peers.

use crate::ports::RequestKey;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::credit::{Credit, Parcel};
use smt_types::cut::{CutVote, Decision, Phase, PhaseCertificate, Proposal, ViewChange};
use smt_types::evidence::{Evidence, SignedHeader};
use smt_types::header::{CertifiedHeader, ChannelChanges};
use smt_types::log::{Entry, LogCertificate, LogVote};
use smt_types::operation::{Outcome, Outputs};
use smt_types::report::Report;
use smt_types::vote::{Applied, Certificate, Vote};
use smt_types::{
    Address, BatchNumber, Bitmap, CutValue, Digest, Epoch, Excerpt, HandOver, OperationId,
    PaymentId, PublicKey, ReplicaIndex, ShardAddress, SignedPayment, Slot, SnapshotHeader, View,
};

crate::declare_rows! {
    /// The stored batches. An excerpt is whole while its batch is in the window.
    pub BATCHES in Batch: Digest => StoredBatch;
    /// The batch to which a gateway has given a number, in the committee that begins with an epoch.
    pub NUMBERS in Number: (Epoch, ReplicaIndex, BatchNumber) => Digest;
    /// A gateway's *watermark* in the committee that begins with an epoch: the highest of its
    /// numbers that has been pruned. We must assume that we have voted on every number up to it.
    pub WATERMARKS in Watermark: (Epoch, ReplicaIndex) => BatchNumber;
    /// The batches that are in memory: `None` for one in the window, and otherwise the payments
    /// that cuts have taken of it, whose receipts are pending.
    pub LIVE in Live: Digest => Option<Bitmap>;
    /// All known votes for a batch.
    pub CERTIFICATES in Certificate: Digest => Certificate;
    /// Each replica's applied record that covers the most payments of a batch.
    pub APPLIED in Applied: (Digest, ReplicaIndex) => Applied;
    /// The payments that were fetched for the cut in progress, with their votes.
    pub SHELF in Shelf: Digest => (Excerpt, Certificate);
    /// A payment that we have voted for, whose batch has been evicted from memory and whose slot no
    /// cut has decided.
    pub LOCKS in Lock: Slot => SignedPayment;
    /// The eviction records of the batches of which a cut has taken something.
    pub FORGOTTEN in Forgotten: (Epoch, Digest) => (ReplicaIndex, BatchNumber);
    /// The eviction records of the other batches, which are pruned sooner.
    pub UNUSED in Unused: (Epoch, Digest) => (ReplicaIndex, BatchNumber);
    /// The epoch of a batch's last eviction. A later cut can take payments of an evicted batch.
    pub LAST_FORGOTTEN in LastForgotten: Digest => Epoch;

    /// Our reports.
    pub REPORTS in Report: (Epoch, View) => Report;
    /// Our cut votes.
    pub CUT_VOTES in CutVote: (Epoch, View, Phase) => CutVote;
    /// Our view changes.
    pub VIEW_CHANGES in ViewChange: (Epoch, View) => ViewChange;
    /// Our newest proposal.
    pub PROPOSAL in Proposal: () => Proposal;
    /// The value of the highest view in which one is known to be prepared.
    pub PREPARED in Prepared: Epoch => (CutValue, PhaseCertificate);
    /// The decided cuts. [`decision`](super::decision) leaves out those that are partly pruned.
    pub CUTS in Cut: Epoch => Decision;
    /// A replica's newest cut vote in a decided cut. Our own row has our newest cut vote.
    pub SEEN in Seen: ReplicaIndex => CutVote;
    /// The headers that this replica has computed.
    pub OWN_HEADERS in OwnHeader: Epoch => StoredHeader;
    /// The certified headers of all shards.
    pub HEADERS in Header: (ShardAddress, Epoch) => CertifiedHeader;
    /// The verified hand-overs, by their closing epoch. They are never deleted.
    pub HAND_OVERS in HandOver: (ShardAddress, Epoch) => HandOver;
    /// Evidence by its id, with the replica that it is against.
    pub EVIDENCE in Evidence: Digest => (Evidence, ReplicaIndex);
    /// Why a signing key has stopped voting for good. `None` is a key of the genesis committee.
    pub RETIRED in Retired: Option<PublicKey> => String;
    /// The wall time at which this store first ran with a key, in microseconds. It is 0 if the
    /// operator has declared that the key never ran before. A node writes it before it uses the key.
    pub HELD_SINCE in HeldSince: PublicKey => u64;

    /// Incoming parcels. Consumed ones are kept too, for peers and for account histories.
    pub INBOX in Inbox: (ShardAddress, u64) => Parcel;
    /// Outgoing parcels, which the ledger writes.
    pub OUTBOX in Outbox: (ShardAddress, u64) => Parcel;
    /// How many credits of a shard are stored without a gap, and the epoch of its header that
    /// proves this number.
    pub INBOX_TIPS in InboxTip: ShardAddress => (u64, Epoch);
    /// The epoch of our newest certified header that has changed a channel with a shard.
    pub LAST_CHANGES in LastChange: ShardAddress => Epoch;
    /// The other shards of which the store has headers.
    pub REMOTE_SHARDS in Other: ShardAddress => RemoteShard;

    /// The cuts whose [index rows](crate::index) are not durable yet.
    pub UNINDEXED in Unindexed: Epoch => Manifest;
    /// The cuts whose index rows are durable.
    pub INDEXED in Indexed: Epoch => Manifest;
    /// A random number that the driver also writes to the index when it flushes that. An index
    /// without this number is incomplete, or belongs to another store.
    pub INDEX_STAMP in IndexStamp: () => u64;
    /// The batches of a cut, by short numbers with which other rows can name them.
    pub CUT_BATCHES in CutBatch: (Epoch, u16) => Digest;
    /// A payment's cut, the number of its batch in `CUT_BATCHES`, and its index in that batch.
    pub PAYMENTS in Payment: PaymentId => (Epoch, u16, u16);
    /// The account histories.
    pub HISTORY in History: HistoryKey => HistoryRow;
    /// The cut that has recorded a credit in the shard's history. The credit can come from another
    /// shard or from an object of this shard, or can hold a cut's fees.
    pub CREDITED in Credited: PaymentId => Epoch;
    /// The payments known at a slot that a cut has voided, with the epoch of that cut.
    pub VOIDS in Void: PaymentId => (Slot, Epoch);
    /// The rows of `VOIDS` by epoch, so that pruning can find them.
    pub VOIDED in Voided: (Epoch, PaymentId) => ();
    /// The payments in `VOIDS`. Nobody has paid for these rows, so they are deleted when their
    /// epoch is thinned.
    pub VOID_PAYMENTS in VoidPayment: (Epoch, PaymentId) => SignedPayment;
    /// The payment that has used a request id. These rows outlast their epochs.
    pub REQUESTS in Request: RequestKey => PaymentId;
    /// Which request ids the store remembers.
    pub(crate) REQUEST_SPAN in RequestSpan: () => RequestSpan;
    /// The last request id that has been forgotten. The rows up to it may be gone.
    pub FORGOTTEN_IDS in ForgottenIds: () => RequestKey;
    /// The epochs whose request ids the store may lack, for each fetched state, oldest first.
    pub REQUEST_GAPS in RequestGap: () => Vec<RequestGap>;

    /// The entries of the log, by position and term.
    pub ENTRIES in Entry: (u64, Epoch) => Entry;
    /// Our votes for entries, by position, term and phase.
    pub LOG_VOTES in LogVote: (u64, Epoch, Phase) => LogVote;
    /// The newest quorum of prepare votes for an entry that one of our votes relies on.
    pub LOG_PROOF in LogProof: () => LogCertificate;
    /// The cuts that have new entries, by their last position: epoch, first position and term.
    pub LOG_CUTS in LogCut: u64 => (Epoch, u64, Epoch);
    /// The ordinal and the outcome of an operation that has run.
    pub OUTCOMES in Outcome: OperationId => (u64, Outcome);
    /// An operation's further details for clients, such as its events, if it has any.
    pub OUTPUTS in Outputs: OperationId => Outputs;
    /// The operation that has run at seq 0 of a call's lane, by the hash of the call: its id, its
    /// method and the hash of its arguments.
    pub FIRST_ATTEMPTS in FirstAttempt: Digest => (OperationId, u32, Digest);
    /// The operation that has run a payment, message or reply.
    pub CAUSED in Caused: PaymentId => OperationId;
    /// The ordinals of the operations that have called an object, directly or through another one,
    /// in the entry at a position.
    pub OBJECT_LOG in ObjectLog: (Address, u64) => Vec<u64>;

    /// The first epoch that is not deleted.
    pub PRUNED in Pruned: () => Epoch;
    /// The first epoch that is kept in full, rather than only its payments.
    pub THINNED in Thinned: () => Epoch;
    /// For the epoch of each fetched state, the epoch of the store's newest cut before it.
    pub GAPS in Gap: Epoch => Epoch;
    /// The log's last position in the newest fetched state.
    pub FETCHED_POSITION in FetchedPosition: () => u64;
    /// The epoch after the newest cut whose rows of `HISTORY` were left out.
    pub HISTORIES_SINCE in HistoriesSince: () => Epoch;
    /// The last epoch of each span of epochs, with the bytes written during the span.
    pub WRITTEN in Written: () => Vec<(Epoch, u64)>;
}

/// What the store keeps of a batch, together with this replica's vote on it, if any.
pub type StoredBatch = (Excerpt, Option<Vote>);

/// A column of *eviction records*, by which pruning finds the batches that have left memory. The
/// key has the epoch of the newest cut at that time, and the value the batch's gateway and number.
pub(crate) type Evictions =
    &'static super::rows::Rows<(Epoch, Digest), (ReplicaIndex, BatchNumber)>;

/// The inbox or the outbox. A parcel's key is the other shard and the number of its last credit.
pub type Parcels = &'static super::rows::Rows<(ShardAddress, u64), Parcel>;

/// The key of an entry in an account's history: the account, the epoch, whether the account has
/// received the payment, and a number. That is the seq of a key's own payment, and otherwise the
/// payment's number within the cut.
pub type HistoryKey = (Address, Epoch, bool, u64);

/// The value of a row in an account's history. It usually only points to the payment, so that the
/// payment is stored once.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum HistoryRow {
    /// A payment of this shard, by the number of its batch in [`CUT_BATCHES`] and its index there.
    Payment(u16, u16),
    /// A credit from another shard, by its source and number.
    Credit(ShardAddress, u64),
    /// A payment made by an object of this shard. No batch contains it, so the row does.
    Paid(Credit),
    /// The sum of a cut's fees.
    Fees(Credit),
}

/// A header that this replica has computed, as it is stored.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct StoredHeader {
    /// The header.
    pub header: SnapshotHeader,
    /// The channels with other shards that the header lists.
    pub changes: ChannelChanges,
    /// This replica's signature, if it has signed the header.
    pub signed: Option<SignedHeader>,
}

/// What this replica knows of another shard from its headers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct RemoteShard {
    /// The epoch of the shard's newest known header.
    pub newest: Epoch,
    /// The epoch of the shard's newest known header that lists a channel with our shard.
    pub linked: Epoch,
    /// How many of our credits the shard is known to have consumed.
    pub consumed: u64,
}

/// The stored list of a cut's payments and credits.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub struct Manifest {
    /// The cut's shard.
    pub shard: ShardAddress,
    /// The header digests of the cut's batches.
    pub batches: Vec<Digest>,
    /// The payments in the order of their slots, each as an index into `batches` and an index into
    /// that batch.
    pub payments: Vec<(u16, u16)>,
    /// The parcels that the cut has consumed, by source shard. A parcel is identified by its end:
    /// the number of credits in its channel up to and including that parcel.
    pub parcels: Vec<(ShardAddress, Vec<u64>)>,
    /// The payments and messages that this shard's objects have sent.
    pub paid: Vec<Credit>,
    /// The credit for the cut's fees.
    pub fees: Option<Credit>,
    /// Whether the cut gets rows in account histories.
    pub has_histories: bool,
}

/// The range of request ids that a store has, as [`requests`](crate::requests) explains it.
#[derive(Clone, Copy, Debug, Default, BorshSerialize, BorshDeserialize)]
pub(crate) struct RequestSpan {
    /// The floor, in microseconds since 1970.
    pub(crate) floor_us: u64,
    /// The highest floor that has been lowered because it was in the future, or 0. Unknown ids up
    /// to this time stay refused for as long as they are in the future too.
    pub(crate) lowered_us: u64,
    /// The newest cut whose ids the store has.
    pub(crate) epoch: Epoch,
    pub(crate) count: u64,
}

/// The epochs whose request ids a store may lack, because a state sync has skipped them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct RequestGap {
    /// The store has the ids up to this epoch.
    pub after: Epoch,
    /// The store has the ids of the epochs after this one.
    pub last: Epoch,
    /// The floor that applies once the store has all of them, in microseconds since 1970.
    pub floor_us: u64,
}
