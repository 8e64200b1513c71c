//! The interfaces through which the protocol reaches its environment: a [`Ledger`] for balances,
//! objects and cuts, and a [`Reader`] for the store.
//!
//! The *live* state is that of the newest cut, plus the payments and log entries that this replica
//! has applied since.

use crate::budget::{Budget, Share, Used};
use crate::routes::Routes;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::clock::SierpinskiClock;
use smt_types::codec::to_bytes;
use smt_types::credit::{Channel, Credit, Parcel};
use smt_types::gas::Shortage;
use smt_types::header::ChannelChanges;
use smt_types::log::{Entry, Item, position_of};
use smt_types::operation::{Outcome, Outputs};
use smt_types::{
    Address, Amount, Budgets, CutValue, DecodeError, Digest, Epoch, LaneId, OperationId, Payment,
    PaymentId, RequestId, Rules, Seq, ShardAddress, SignedPayment, Slot,
};
use std::any::Any;
use std::sync::Arc;

macro_rules! columns {
    ($($name:ident = $tag:literal,)*) => {
        /// A column of the key-value store. It holds one kind of row, whose types a
        /// [`Rows`](crate::stored::Rows) declares.
        ///
        /// The variant's number is the first byte of the key on disk, so it never changes. 0 and
        /// 255 stay free, so that there is a key before and after every column.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(u8)]
        #[expect(missing_docs, reason = "each column is documented with its types")]
        pub enum Column { $($name = $tag,)* }

        impl Column {
            /// Every column, in the order of their numbers.
            pub const ALL: &'static [Column] = &[$(Column::$name,)*];
        }
    };
}

columns! {
    Batch = 1,
    Number = 2,
    Live = 3,
    Certificate = 4,
    Applied = 5,
    Report = 6,
    CutVote = 7,
    ViewChange = 8,
    Prepared = 9,
    Cut = 10,
    OwnHeader = 11,
    Header = 12,
    Inbox = 13,
    InboxTip = 14,
    Evidence = 15,
    LastChange = 16,
    Other = 17,
    Proposal = 18,
    Retired = 19,
    Seen = 20,
    Pruned = 21,
    Forgotten = 22,
    HandOver = 23,
    Voided = 24,
    Lock = 25,
    Account = 26,
    Outbox = 27,
    Link = 28,
    LedgerMeta = 29,
    Payment = 30,
    History = 31,
    Credited = 32,
    Unindexed = 33,
    Void = 34,
    Indexed = 35,
    HistoryNode = 36,
    Entry = 37,
    LogVote = 38,
    Outcome = 39,
    LogCut = 40,
    Object = 41,
    ObjectLog = 42,
    Parts = 43,
    SecondAccount = 44,
    SecondObject = 45,
    Archived = 48,
    Shelf = 49,
    Unused = 50,
    VoidPayment = 51,
    Request = 52,
    Undo = 53,
    CutBatch = 54,
    Watermark = 55,
    LastForgotten = 56,
    LogProof = 57,
    Outputs = 58,
    FirstAttempt = 59,
    Caused = 60,
    Thinned = 61,
    Gap = 62,
    FetchedPosition = 63,
    HeldSince = 64,
    HistoriesSince = 65,
    RequestSpan = 66,
    Written = 67,
    ArchivedEpochs = 68,
    RequestGap = 69,
    ForgottenIds = 70,
    IndexStamp = 71,
    AccountLogEnd = 72,
}

/// One durable change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Write {
    /// The column to change.
    pub column: Column,
    /// The key within the column.
    pub key: Vec<u8>,
    /// The new value, or `None` to delete.
    pub value: Option<Vec<u8>>,
}

impl Write {
    /// Returns the write that deletes a row of any type.
    #[must_use]
    pub fn delete(column: Column, key: Vec<u8>) -> Write {
        Write { column, key, value: None }
    }
}

/// A stored row is not of its column's types.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a row of column {column:?} cannot be decoded: {cause}")]
pub struct Unreadable {
    /// The column.
    pub column: Column,
    /// What is wrong with the row.
    pub cause: DecodeError,
}

/// Read access to the store, including the writes of all earlier steps.
pub trait Reader {
    /// Returns the value at a key.
    fn get(&self, column: Column, key: &[u8]) -> Option<Vec<u8>>;
    /// Returns up to `limit` entries whose keys start with `prefix`, at or after `from`, in
    /// ascending key order.
    fn range(
        &self,
        column: Column,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> Vec<(Vec<u8>, Vec<u8>)>;
    /// Reports a row that cannot be decoded. The caller continues as if the row were missing, so
    /// nothing that it computes from now on may be written or sent.
    fn unreadable(&self, row: Unreadable);
}

/// An account's place in the ledger's memory, with which it is found faster than by its address.
///
/// A number is only a hint, and no result depends on it: the ledger checks the address there, and
/// looks the address up if it differs. So a number may be outdated, or the default, which is none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AccountNumber(pub u32);

impl Default for AccountNumber {
    fn default() -> Self {
        AccountNumber(u32::MAX)
    }
}

/// The maximum number of accounts to [prefetch](Ledger::prefetch) at a time, so that they are still
/// in the processor's cache when they are used.
pub const PREFETCH_MAX: usize = 512;

/// An address with the number of its account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Numbered(pub Address, pub AccountNumber);

impl From<Address> for Numbered {
    fn from(address: Address) -> Self {
        Numbered(address, AccountNumber::default())
    }
}

/// A payment with its id and slot. These are cached here, because each costs a hash to compute.
#[derive(Clone, Copy, Debug)]
pub struct Known<'a> {
    /// The slot.
    pub slot: Slot,
    /// The id.
    pub id: PaymentId,
    /// The payment.
    pub payment: &'a Payment,
    /// The numbers of the payer and of the payee.
    pub numbers: [AccountNumber; 2],
}

impl Known<'_> {
    /// Returns the payer.
    #[must_use]
    pub fn payer(&self) -> Numbered {
        Numbered(self.slot.payer, self.numbers[0])
    }

    /// Returns the payee.
    #[must_use]
    pub fn payee(&self) -> Numbered {
        Numbered(self.payment.payee, self.numbers[1])
    }
}

impl<'a> From<&'a Payment> for Known<'a> {
    fn from(payment: &'a Payment) -> Self {
        Known { slot: payment.slot(), id: payment.id(), payment, numbers: Default::default() }
    }
}

impl<'a> From<&'a SignedPayment> for Known<'a> {
    fn from(signed: &'a SignedPayment) -> Self {
        Known::from(&signed.payment)
    }
}

/// The fields of a payment in a cut from which its index rows are made.
#[derive(Clone, Copy, Debug)]
pub(crate) struct JoinedPayment {
    pub(crate) slot: Slot,
    pub(crate) id: PaymentId,
    pub(crate) payer: AccountNumber,
    pub(crate) payee: Address,
    /// The id that the payment [uses up](Payment::used_id).
    pub(crate) request: RequestId,
    /// The index of the payment's batch among the cut's batches, and the payment's index in that
    /// batch.
    pub(crate) position: (u16, u16),
}

impl JoinedPayment {
    pub(crate) fn new(known: &Known<'_>, position: (u16, u16)) -> JoinedPayment {
        let Known { slot, id, payment, numbers: [payer, _] } = *known;
        JoinedPayment {
            slot,
            id,
            payer,
            payee: payment.payee,
            request: payment.used_id(),
            position,
        }
    }

    pub(crate) fn request_key(&self) -> Option<RequestKey> {
        RequestKey::new(&self.slot.payer, self.request)
    }
}

/// A request id, the payer that has used it, and the payment with which it did.
pub type UsedId = (RequestId, Address, PaymentId);

/// A payer's request id, as replicas remember it. Keys sort by the id's time.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Default,
    BorshSerialize,
    BorshDeserialize,
)]
pub struct RequestKey {
    pub(crate) id: u128,
    /// The second half of the payer's address. Nobody can find another public key whose address has
    /// the same half.
    pub(crate) payer: u128,
}

impl RequestKey {
    /// Returns the key of a payer's id, or `None` for the nil id, which is never remembered.
    #[must_use]
    pub fn new(payer: &Address, id: RequestId) -> Option<RequestKey> {
        let payer = u128::from_be_bytes(*payer.0.last_chunk()?);
        (!id.is_nil()).then_some(RequestKey { id: u128::from_be_bytes(id.0), payer })
    }

    /// Returns a key below those of all ids from the millisecond of `time_us` on.
    pub(crate) fn first_at(time_us: u64) -> RequestKey {
        RequestKey { id: u128::from_be_bytes(RequestId::new(time_us, [0; 10]).0), payer: 0 }
    }

    pub(crate) fn time_us(&self) -> u64 {
        RequestId(self.id.to_be_bytes()).time_us()
    }
}

/// An account in the live state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct LiveAccount {
    /// The balance that can be spent now. Incoming payments count once they are final.
    pub balance: Amount,
    /// The seq of the next payment that can be applied.
    pub next_seq: Seq,
}

impl From<smt_types::proof::Account> for LiveAccount {
    fn from(account: smt_types::proof::Account) -> Self {
        LiveAccount { balance: account.balance, next_seq: account.next_seq }
    }
}

/// What the ledger knows of an address.
#[derive(Clone, Copy, Debug, Default)]
pub struct Standing {
    /// The live account, or `None` if the address has never been paid.
    pub live: Option<LiveAccount>,
    /// The next seq as of the newest cut.
    pub cut_seq: Seq,
    /// The latest time among the payer's [request ids](crate::requests) that have moved to the store
    /// since this ledger was loaded, in microseconds.
    pub newest_id_us: u64,
}

/// A payment that a cut has newly included.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Joined {
    /// The payment's slot.
    pub slot: Slot,
    /// The payment's id.
    pub id: PaymentId,
    /// The payment's index in the list that was passed to the cut. If the payment occurs there
    /// several times, this is its first index.
    pub index: u32,
}

/// The payments and credits of a cut.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Arrivals {
    /// The payments that this cut newly includes, in (payer, seq) order.
    pub joined: Vec<Joined>,
    /// The credits that this shard's objects have sent and that the history records, in the order
    /// of the log. They are followed by the replies to messages that the cut itself has refused.
    pub paid: Vec<Credit>,
    /// The fee account and the fees that it collects with this cut, or `None` if there are none.
    pub fees: Option<(Address, Amount)>,
}

/// Returns the credits in `consumed` whose payee lives in shard `here`, each with its source shard
/// and its number in the channel. `consumed` has the parcels that a cut consumes, by source. Their
/// other credits are only relayed by this shard.
pub fn arrived(
    here: ShardAddress,
    consumed: &[(ShardAddress, Vec<Parcel>)],
) -> impl Iterator<Item = (ShardAddress, u64, &Credit)> {
    let all = consumed.iter().flat_map(|(source, parcels)| {
        parcels.iter().flat_map(Parcel::numbered).map(|(number, credit)| (*source, number, credit))
    });
    all.filter(move |(_, _, credit)| here.contains(&credit.payee))
}

/// Returns the credits that a cut adds to the history of shard `here`. They are the incoming
/// credits in `consumed`, the credits that the shard's objects have sent (`paid`), and one credit
/// for the cut's `fees`.
///
/// Incoming messages to objects are left out unless they carry money, so that they stay private.
#[must_use]
pub fn recorded(
    here: ShardAddress,
    consumed: &[(ShardAddress, Vec<Parcel>)],
    paid: &[Credit],
    fees: Option<&Credit>,
) -> Vec<Credit> {
    let credited =
        arrived(here, consumed).map(|(_, _, credit)| credit).filter(|credit| credit.is_recorded());
    credited.chain(paid).chain(fees).cloned().collect()
}

/// Compares two credits of one cut, for the order in which account histories and archives list
/// them.
///
/// The history commits only to the set of these credits. So their order has to follow from the
/// credits themselves, or a reader of an archive could not verify it.
#[must_use]
pub fn history_order(one: &Credit, other: &Credit) -> std::cmp::Ordering {
    let key = |credit: &Credit| (credit.payer, credit.seq, credit.payment);
    // Only a faulty shard sends two credits with one id.
    key(one).cmp(&key(other)).then_with(|| to_bytes(one).cmp(&to_bytes(other)))
}

/// A shard's state at a cut, as its header commits to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Snapshot {
    /// The state hash, called S in protocol.md 4.6.
    pub state: Digest,
    /// The sum of all balances.
    pub supply: Amount,
    /// The sums of money sent and received, for each level of the hierarchy.
    pub levels: SierpinskiClock,
    /// The channels with other shards that this cut has changed.
    pub changes: ChannelChanges,
    /// The payments that this replica had applied and that the cut has undone, in ascending order.
    /// A cut undoes a payment by voiding its slot or by including another payment for that slot. So
    /// this is empty unless a payer has signed two payments with one seq.
    pub displaced: Vec<(Slot, PaymentId)>,
}

/// An operation that has run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ran {
    /// The operation's number in the log.
    pub ordinal: u64,
    /// The operation's id.
    pub id: OperationId,
    /// The operation's outcome.
    pub outcome: Outcome,
    /// Further details for clients, such as the events that the operation has emitted.
    pub outputs: Outputs,
}

/// The results of running one log entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Executed {
    /// The operations that have run. An operation that was not the next of its [lane](LaneId) has
    /// changed nothing, and is left out.
    pub ran: Vec<Ran>,
    /// The fuel and bytes that each item has used.
    pub used: Vec<Used>,
}

impl Executed {
    /// Returns the operations that have run, each with its item in `entry`, which must be the entry
    /// that these results belong to.
    pub fn with_items<'a>(&'a self, entry: &'a Entry) -> impl Iterator<Item = (&'a Ran, &'a Item)> {
        self.ran.iter().filter_map(|ran| {
            Some((ran, entry.items.get(usize::from(position_of(ran.ordinal).1))?))
        })
    }
}

/// The changes that log entries have made to the objects. The type is opaque to the protocol, which
/// only passes it from `Runner::run` to `Ledger::return_objects`.
pub type ObjectChanges = Arc<dyn Any + Send + Sync>;

/// A copy of a shard's live objects, which any thread can run entries on.
pub trait Runner: Send + Sync {
    /// Runs the log's next `entries` in order, and stops after a few milliseconds' work, but not
    /// before the first entry has run. Returns the results of each entry that has run, and the
    /// changes to the objects.
    ///
    /// If an entry delivers a message, the cut that received the message must have been executed.
    fn run(&self, entries: &[Arc<Entry>]) -> (Vec<Executed>, ObjectChanges);
}

/// A lane in the live state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LaneState {
    /// The seq that runs next.
    pub next: Seq,
    /// The log time at which the lane expires, in microseconds. The ledger then forgets the lane,
    /// which resets `next` to 0. This is `u64::MAX` if `next` is 0 already.
    pub until_us: u64,
    /// Whether the object accepts operations. During an upgrade it does not.
    pub is_open: bool,
}

/// Why the payer of a lane cannot cover an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unpaid {
    /// What the payer is short of.
    pub shortage: Shortage,
    /// How long until the payer's rate limit allows the operation, in microseconds, or `None` if
    /// waiting does not help.
    pub wait_us: Option<u64>,
}

/// Work for the log that no client asks for: a delivery, a call from an object's queue, or the next
/// step of an upgrade.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    /// The earliest time at which the task can run, in microseconds since 1970.
    pub time_us: u64,
    /// When the task became due, in microseconds since 1970, although others may have been ahead of
    /// it. It is `u64::MAX` for a task that becomes due only when its predecessor has run.
    pub due_us: u64,
    /// The log item that runs the task.
    pub item: Item,
}

/// Why a payment cannot be applied now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ApplyError {
    /// The payment's seq is not the payer's next.
    Seq {
        /// The payer's next seq.
        next: Seq,
    },
    /// The payer's balance does not cover the payment.
    Unfunded {
        /// The balance.
        balance: Amount,
    },
}

/// Why the value of a cut cannot be executed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CutError {
    /// Two different payments at one slot: the shard is forked.
    #[error("two payments at seq {} of {:?}: {first} and {second}", slot.seq, slot.payer)]
    TwoAtSlot {
        /// The slot.
        slot: Slot,
        /// One payment.
        first: PaymentId,
        /// The other.
        second: PaymentId,
    },
    /// The cut has a payment, but the payer's previous seq is in no cut.
    #[error("seq {} of {:?} joins before seq {next}", slot.seq, slot.payer)]
    Gap {
        /// The slot.
        slot: Slot,
        /// The payer's next seq.
        next: Seq,
    },
    /// An account's debits exceed its balance, even with the credits of the same cut.
    #[error("account {0:?} would be negative")]
    Negative(Address),
    /// A counter or a sum overflows.
    #[error("a counter of the ledger overflows")]
    Overflow,
    /// A credit is missing, or its route does not lead from its source to this shard.
    #[error("credit {number} of shard {source_shard} is missing, or has left its route")]
    ForeignCredit {
        /// The source.
        source_shard: ShardAddress,
        /// The credit's number.
        number: u64,
    },
}

/// A shard's balances and objects. The ledger holds their state at the newest cut in the trie, and
/// the live state, which is ahead of that, in memory.
pub trait Ledger {
    /// Returns what the ledger knows of an address.
    fn standing(&self, account: Numbered) -> Standing;

    /// Returns the live account, or `None` if the address has never been paid.
    fn account(&self, address: &Address) -> Option<LiveAccount> {
        self.standing((*address).into()).live
    }

    /// Returns the payer's next seq as of the newest cut.
    fn cut_seq(&self, payer: &Address) -> Seq {
        self.standing((*payer).into()).cut_seq
    }

    /// Returns the numbers of accounts, and prefetches them. An address without an account gets
    /// none, so strangers cannot fill the ledger's memory.
    fn numbers(&self, addresses: &[Address]) -> Vec<AccountNumber>;

    /// Loads accounts into the processor's cache, ahead of their use.
    ///
    /// Most of the cost of a look-up is its cache miss. Look-ups amid other work wait for their
    /// misses one at a time, while a tight loop waits for several at once.
    fn prefetch(&self, numbers: &[AccountNumber]);

    /// Applies a certified payment to the live state by debiting the payer. The payee is credited
    /// later, by [`Ledger::credit`].
    ///
    /// # Errors
    /// [`ApplyError`] if the payment is not the payer's next or is not funded. Nothing is changed
    /// then.
    fn apply(&mut self, payment: Known<'_>) -> Result<(), ApplyError>;

    /// Credits the payee of a payment that is applied and final, if the payee lives in this shard.
    /// Call it once per payment, and never for one that is in a cut, because the cut has credited
    /// it.
    fn credit(&mut self, payment: Known<'_>);

    /// Checks whether a cut of `payments` and `credits` can follow the newest cut, without changing
    /// the state. The ledger may cache its work for [`Ledger::begin_cut`], because the same value
    /// is checked when it is proposed and prepared, and executed when it is decided.
    ///
    /// # Errors
    /// [`CutError`] naming the first fault.
    fn check_cut(
        &self,
        value: &CutValue,
        payments: &[Known<'_>],
        credits: &[(ShardAddress, Vec<Parcel>)],
    ) -> Result<(), CutError>;

    /// Begins to execute a cut. [`Ledger::continue_cut`] does the work, and until it has finished,
    /// the previous cut remains the newest.
    ///
    /// `payments` may be in any order, and may include duplicates and payments of earlier cuts.
    /// `credits` are the consumed parcels of each source, from its cursor on. `slice` is the number
    /// of accounts and payments to hash at a time.
    ///
    /// # Errors
    /// [`CutError`], in which case nothing has begun.
    fn begin_cut(
        &mut self,
        value: &CutValue,
        payments: &[Known<'_>],
        credits: &[(ShardAddress, Vec<Parcel>)],
        slice: usize,
    ) -> Result<Arrivals, CutError>;

    /// Works on the cut that has begun for a few milliseconds. Returns `None` if more work remains.
    ///
    /// The whole cut takes effect with the last call. That call also updates the live state with
    /// the cut's payments that this replica had not applied, crediting before it debits. It appends
    /// the durable changes to `writes`. The store can then still undo the newest `open` cuts, which
    /// are those without a certified header, including this one.
    fn continue_cut(&mut self, open: usize, writes: &mut Vec<Write>) -> Option<Snapshot>;

    /// Executes a whole cut in one call.
    ///
    /// # Errors
    /// As [`Ledger::begin_cut`].
    fn decide(
        &mut self,
        value: &CutValue,
        payments: &[Known<'_>],
        credits: &[(ShardAddress, Vec<Parcel>)],
        writes: &mut Vec<Write>,
    ) -> Result<(Arrivals, Snapshot), CutError> {
        let arrivals = self.begin_cut(value, payments, credits, usize::MAX)?;
        loop {
            if let Some(snapshot) = self.continue_cut(1, writes) {
                return Ok((arrivals, snapshot));
            }
        }
    }

    /// Makes later cuts send credits along these routes. A ledger begins with [`Routes::STANDARD`].
    fn follow(&mut self, routes: Routes);

    /// Forgets the payments that have been applied and are in no cut.
    fn drop_live(&mut self);

    /// Returns the rules after the newest cut.
    fn rules(&self) -> Rules;

    /// Switches to `rules` after the cut that has begun. The caller must not have run any log entry
    /// beyond that cut.
    fn change_rules(&mut self, rules: Rules);

    /// Returns all channels at the newest cut.
    fn channels(&self) -> ChannelChanges;

    /// Returns what we have sent to `peer` as of the newest cut.
    fn outbox(&self, peer: ShardAddress) -> Channel;

    /// Returns what we have consumed of `peer`'s credits as of the newest cut.
    fn cursor(&self, peer: ShardAddress) -> Channel;

    /// Returns the newest cut's epoch.
    fn epoch(&self) -> Epoch;

    /// Returns the latest time among the request ids in all cuts, in microseconds. Ids that are
    /// dated after the newest cut do not count, and are returned separately.
    fn request_ids(&self) -> (u64, Vec<UsedId>);

    /// Raises a payer's [`Standing::newest_id_us`] to `time_us`. Returns `false` if the payer has no
    /// account.
    fn raise_newest_id(&mut self, payer: Numbered, time_us: u64) -> bool;

    /// Returns when the network that this one continues has stopped, in microseconds, or 0 if there
    /// is none.
    fn restarted_us(&self) -> u64;

    /// Returns the live state of a lane, or `None` if the shard has no such object.
    fn lane(&self, lane: &LaneId) -> Option<LaneState>;

    /// Returns the seq that runs next in a lane. A lane outlasts its object, so this also works for
    /// an object that has been removed.
    fn next_seq(&self, lane: &LaneId) -> Seq;

    /// Returns the log's time, which is that of the last entry that has run, in microseconds.
    fn log_time_us(&self) -> u64;

    /// Returns the position of the last log entry that has run.
    fn ran(&self) -> u64;

    /// Returns the tasks that can run at `time_us`, in the order in which they became due. They
    /// are:
    ///
    /// - the oldest delivery;
    /// - the next step of each upgrade, for up to `limit` upgrades;
    /// - the first queued call of each object, for up to `limit` objects.
    fn tasks(&self, time_us: u64, limit: usize) -> Vec<Task>;

    /// Returns `first`, which is the item of a task, followed by the items of the tasks that can
    /// come after it in the same log entry. It returns up to `limit` items in all.
    fn tasks_from(&self, first: &Item, time_us: u64, limit: usize) -> Vec<Item>;

    /// Returns the state of the objects' budget after the last entry that has run.
    fn budget(&self) -> Budget;

    /// Returns the bytes used by the entries that have run and are in no cut yet.
    fn uncut_bytes(&self) -> u64;

    /// Returns the refill rates of the objects' budget after the newest cut.
    fn budgets(&self) -> Budgets;

    /// Switches to `budgets` after the cut that has just begun. The caller must not have run any
    /// log entry beyond that cut.
    fn change_budgets(&mut self, budgets: Budgets);

    /// Returns the share of the budget that the operations of a lane use.
    fn share(&self, lane: &LaneId) -> Share;

    /// Returns the storage units of a key or object, and at least 1.
    fn units(&self, holder: &Address) -> u32;

    /// Returns why the payer of a lane cannot cover the highest possible cost of an operation at
    /// `time_us`. Returns `None` if the payer can, or if work is free.
    fn unpaid(&self, lane: &LaneId, time_us: u64) -> Option<Unpaid>;

    /// Returns a copy of the live objects, on which the programs thread runs log entries. The
    /// ledger's own objects stay unchanged until [`Ledger::return_objects`]. If a cut has anything
    /// to add to the objects in the meantime, that is deferred until then too.
    fn lend_objects(&mut self) -> Arc<dyn Runner>;

    /// Applies the changes that log entries have made to the copy from `lend_objects`. A cut
    /// includes the changes of all entries up to its end, so those changes must be returned before
    /// the cut begins.
    fn return_objects(&mut self, changes: ObjectChanges);
}
