//! What the core asks of the world behind it: a [`Ledger`] for balances and cuts, a [`Reader`] for
//! what is durable.

use crate::budget::{Budget, Share, Used};
use crate::routes::Routes;
use smt_types::clock::SierpinskiClock;
use smt_types::codec::to_bytes;
use smt_types::credit::{Channel, Credit, Parcel};
use smt_types::gas::Shortage;
use smt_types::header::LinkChanges;
use smt_types::log::{Entry, Item, position_of};
use smt_types::operation::{Notes, Outcome};
use smt_types::{
    Address, Amount, Budgets, CutValue, Digest, Epoch, LaneId, OperationId, Payment, PaymentId,
    Rules, Seq, ShardAddress, SignedPayment, Slot,
};
use std::any::Any;
use std::sync::Arc;

/// Declares the columns and their list.
macro_rules! columns {
    ($(#[$attr:meta])* pub enum Column { $($(#[$doc:meta])* $name:ident = $tag:literal,)* }) => {
        $(#[$attr])*
        pub enum Column { $($(#[$doc])* $name = $tag,)* }

        impl Column {
            /// Every column, in the order of their numbers.
            pub const ALL: &'static [Column] = &[$(Column::$name,)*];
        }
    };
}

columns! {
/// Where a durable record belongs. The number is the first byte of its key on disk: it never
/// changes and is never used again for something else. 0 and 255 stay free, so that every column
/// has a key before and behind it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum Column {
    /// header digest → (batch, own vote if any).
    Batch = 1,
    /// (first epoch of the committee, gateway, number) big endian → header digest. Without the
    /// number → the highest one that is deleted.
    Number = 2,
    /// header digest → whether the batch is in the window, and not only a guest: batches not
    /// forgotten yet.
    Live = 3,
    /// header digest → certificate: all votes known. header digest ‖ index → certificate that
    /// proves more.
    Certificate = 4,
    /// (header digest, replica) → applied record, the largest known.
    Applied = 5,
    /// (epoch, view) big endian → own report.
    Report = 6,
    /// (epoch, view, phase) big endian → own cut vote.
    CutVote = 7,
    /// (epoch, view) big endian → own view change.
    ViewChange = 8,
    /// epoch big endian → (value, prepare certificate), the highest known.
    Prepared = 9,
    /// epoch big endian → decision.
    Cut = 10,
    /// epoch big endian → own signed header.
    OwnHeader = 11,
    /// (shard level, shard index, epoch) big endian → certified header.
    Header = 12,
    /// (source shard, number of its last credit) big endian → a parcel that is not consumed yet, or
    /// is kept for peers and histories.
    Inbox = 13,
    /// source shard → (count up to which all credits are stored, epoch of the header with that
    /// count).
    InboxTip = 14,
    /// evidence id → (evidence, the replica it is against).
    Evidence = 15,
    /// peer shard → epoch of our newest certified header that changed a channel with it.
    LastChange = 16,
    /// other shard → what its headers here have shown.
    Other = 17,
    /// empty key → the newest own proposal.
    Proposal = 18,
    /// The replica's ed25519 key, or nothing for a key of genesis → why that key has stopped voting
    /// for good.
    Retired = 19,
    /// replica → its newest cut vote in a decided cut; of this replica, the newest it has cast.
    Seen = 23,
    /// `pruned` → first epoch not deleted; `gap`, epoch of a fetched state → epoch of the newest
    /// cut before it; `fetched` → the position of the log in the newest such state; `held`, a
    /// replica's key → when this store first ran with that key; `histories` → the epoch after the
    /// newest cut whose rows of `History` were left out.
    Kept = 24,
    /// (epoch big endian, header digest) → (gateway, number): batches forgotten with the cut of
    /// that epoch. (The highest epoch, header digest) → the last such epoch: a batch can return as
    /// a guest and be forgotten again.
    Forgotten = 25,
    /// (shard level, shard index, closing epoch) big endian → hand-over. Never deleted.
    HandOver = 26,
    /// (epoch big endian, payment id) → (): the rows of `Void` by epoch, so that they are found
    /// again to be deleted.
    Voided = 27,
    /// (payer, seq big endian) → a payment that this replica has voted for, whose batch has left
    /// the window and whose slot no cut has passed.
    Lock = 28,
    /// The ledger: number big endian → a row in the log of accounts.
    Account = 32,
    /// The ledger: (destination, number of its last credit) big endian → a parcel.
    Outbox = 33,
    /// The ledger: peer shard → (outbox, cursor) channels at the newest cut.
    Link = 34,
    /// The ledger: fixed keys → history root and other scalars of the newest cut.
    LedgerMeta = 35,
    /// payment id → (header digest, index, epoch of its cut).
    Payment = 36,
    /// (address, epoch, side, number) → batch and index, or credit: account history.
    History = 37,
    /// credited payment id → (source, credit number, epoch of the consuming cut).
    Credited = 38,
    /// epoch big endian → the payments of its cut whose rows in the three columns above are not all
    /// written.
    Unindexed = 40,
    /// payment id → (header digest, index, epoch): payments known at a slot that the cut of that
    /// epoch voided.
    Void = 41,
    /// epoch big endian → the same as in `Unindexed`, once all its rows are written: so they are
    /// found again to be deleted.
    Indexed = 42,
    /// The ledger: (height, index) big endian → hash of that complete subtree of the shard's
    /// history.
    HistoryNode = 43,
    /// (position, term) big endian → entry of the log.
    Entry = 44,
    /// (position, term, phase) big endian → own vote for an entry. Empty key → the newest quorum of
    /// prepare votes behind an own commit vote.
    LogVote = 45,
    /// operation id → (ordinal, outcome); operation id ‖ 1 → what its program has said, if
    /// anything.
    Outcome = 46,
    /// last position of the log in a cut, big endian → (epoch, first position, term); of cuts with
    /// new entries.
    LogCut = 47,
    /// The ledger: object ‖ key → value at the newest cut.
    Object = 48,
    /// (object, position big endian) → (): the entries of the log in which an operation of that
    /// object has run.
    ObjectLog = 49,
    /// The ledger: epoch big endian → the parts of the state after that cut, and the root and count
    /// of its transaction trie. The row of genesis or of a fetched state has only the parts.
    Parts = 50,
    /// The ledger: as `Account`. Each fetched state changes sides between the two.
    SecondAccount = 56,
    /// The ledger: as `Object`, on the side of `SecondAccount`.
    SecondObject = 57,
    /// Single values of the node that runs the core: what its data directory is for.
    Meta = 64,
    /// State of other parts of that node.
    Node = 65,
    /// (8 bytes of an id or of an address's hash, epoch big endian) → (): the archived epochs in
    /// which they occur. Empty key → the epochs that have such rows.
    Archived = 66,
}
}

/// One durable change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Write {
    /// Where.
    pub column: Column,
    /// Key inside the column.
    pub key: Vec<u8>,
    /// The new value, or `None` to delete.
    pub value: Option<Vec<u8>>,
}

/// Read access to what the store holds, the writes of all earlier steps included.
pub trait Reader {
    /// The value at a key.
    fn get(&self, column: Column, key: &[u8]) -> Option<Vec<u8>>;
    /// Up to `limit` entries whose keys start with `prefix`, at or after `from`, in ascending key
    /// order.
    fn range(
        &self,
        column: Column,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> Vec<(Vec<u8>, Vec<u8>)>;
}

/// A payment whose hashes have been computed: its id, and its payer's address in the slot.
#[derive(Clone, Copy, Debug)]
pub struct Known<'a> {
    /// The slot.
    pub slot: Slot,
    /// The id.
    pub id: PaymentId,
    /// The payment.
    pub payment: &'a Payment,
}

impl<'a> From<&'a SignedPayment> for Known<'a> {
    /// Cost: two hashes.
    fn from(signed: &'a SignedPayment) -> Self {
        Known { slot: signed.payment.slot(), id: signed.payment.id(), payment: &signed.payment }
    }
}

/// A live account: the newest cut plus everything this replica has applied since.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct LiveAccount {
    /// Spendable here and now: credits count once their payments are final.
    pub balance: Amount,
    /// Seq of the next payment that can be applied.
    pub next_seq: Seq,
}

impl From<smt_types::proof::Account> for LiveAccount {
    fn from(account: smt_types::proof::Account) -> Self {
        LiveAccount { balance: account.balance, next_seq: account.next_seq }
    }
}

/// A payment that joined with a cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Joined {
    /// Its slot.
    pub slot: Slot,
    /// Its id.
    pub id: PaymentId,
    /// Its index among the payments that the cut was given; of several, the first.
    pub index: u32,
}

/// The payments and credits of a cut.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Arrivals {
    /// Payments that join with this cut, in (payer, seq) order.
    pub joined: Vec<Joined>,
    /// What this shard's objects have sent and the history records, in the order of the log, and
    /// then the cut's own refusals.
    pub paid: Vec<Credit>,
    /// The fee account and what it collects with this cut, unless that is nothing.
    pub fees: Option<(Address, Amount)>,
}

/// The credits of consumed parcels that end in shard `here`, each with its source and number. The
/// shard passes the others on.
pub fn arrived(
    here: ShardAddress,
    consumed: &[(ShardAddress, Vec<Parcel>)],
) -> impl Iterator<Item = (ShardAddress, u64, &Credit)> {
    let all = consumed.iter().flat_map(|(source, parcels)| {
        parcels.iter().flat_map(Parcel::numbered).map(|(number, credit)| (*source, number, credit))
    });
    all.filter(move |(_, _, credit)| here.contains(&credit.payee))
}

/// The credits that the history of shard `here` records with the cut of `epoch`. `paid` and `fees`
/// are those of its [`Arrivals`].
#[must_use]
pub fn recorded(
    here: ShardAddress,
    epoch: Epoch,
    consumed: &[(ShardAddress, Vec<Parcel>)],
    paid: &[Credit],
    fees: Option<(Address, Amount)>,
) -> Vec<Credit> {
    let credited =
        arrived(here, consumed).map(|(_, _, credit)| credit).filter(|credit| credit.is_recorded());
    credited
        .chain(paid)
        .cloned()
        .chain(fees.map(|(account, sum)| Credit::of_fees(account, epoch, sum)))
        .collect()
}

/// The order in which account histories and archives list the credits of one cut.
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
    /// S.
    pub state: Digest,
    /// Sum of all balances.
    pub supply: Amount,
    /// Per-level sums.
    pub levels: SierpinskiClock,
    /// Changed links.
    pub changes: LinkChanges,
    /// Payments that had been applied here and fell out of the live state with this cut, ascending:
    /// their slots were voided, or kept by another payment. Empty as long as nobody signs two
    /// payments at one seq.
    pub displaced: Vec<(Slot, PaymentId)>,
}

/// An operation that has run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ran {
    /// Its number in the log.
    pub ordinal: u64,
    /// Its id.
    pub id: OperationId,
    /// What came of it.
    pub outcome: Outcome,
    /// What its program has said.
    pub notes: Notes,
}

/// What came of an entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Executed {
    /// The operations that have run. Those that were not in turn have changed nothing and are left
    /// out.
    pub ran: Vec<Ran>,
    /// What each item has used.
    pub used: Vec<Used>,
}

impl Executed {
    /// The operations that have run, each with its item in the `entry` that this came of.
    pub fn with_items<'a>(&'a self, entry: &'a Entry) -> impl Iterator<Item = (&'a Ran, &'a Item)> {
        self.ran.iter().filter_map(|ran| {
            Some((ran, entry.items.get(usize::from(position_of(ran.ordinal).1))?))
        })
    }
}

/// What entries have done to the objects. Only the ledger that has lent them can read it.
pub type ObjectChanges = Arc<dyn Any + Send + Sync>;

/// A copy of a shard's live objects, which any thread can run entries on.
pub trait Runner: Send + Sync {
    /// Runs the first of the log's next `entries`, and further ones until they have done some
    /// milliseconds' work. The cuts that the entries deliver must have been executed.
    fn run(&self, entries: &[Arc<Entry>]) -> (Vec<Executed>, ObjectChanges);
}

/// A lane in the live state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LaneState {
    /// The seq that runs next.
    pub next: Seq,
    /// The log's time at which the lane is forgotten and `next` is 0 again, microseconds.
    /// `u64::MAX` if `next` is 0 already.
    pub until_us: u64,
    /// Whether the object takes operations. During an upgrade it does not.
    pub is_open: bool,
}

/// Why the payer of a lane cannot cover an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unpaid {
    /// What is short.
    pub shortage: Shortage,
    /// How long a rate needs to recover, microseconds. `None` if waiting does not help.
    pub wait_us: Option<u64>,
}

/// Work for the log that no client asks for: a delivery, a call from an object's queue, or the next
/// step of an upgrade.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    /// From when on it can be done, microseconds since 1970.
    pub time_us: u64,
    /// The item that does it.
    pub item: Item,
}

/// Why a payment cannot be applied now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ApplyError {
    /// Its seq is not the payer's next.
    Seq {
        /// The payer's next.
        next: Seq,
    },
    /// The balance does not cover it.
    Unfunded {
        /// The balance.
        balance: Amount,
    },
}

/// Why a value cannot be executed.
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
    /// A payment whose predecessor is in no cut.
    #[error("seq {} of {:?} joins before seq {next}", slot.seq, slot.payer)]
    Gap {
        /// The slot.
        slot: Slot,
        /// The payer's next seq.
        next: Seq,
    },
    /// Debits exceed what the account holds, credits of the same cut included.
    #[error("account {0:?} would be negative")]
    Negative(Address),
    /// A counter or sum does not fit.
    #[error("a counter of the ledger overflows")]
    Overflow,
    /// A credit that is missing, or whose route does not lead from its source to this shard.
    #[error("credit {number} of shard {source_shard} is missing, or has left its route")]
    ForeignCredit {
        /// The source.
        source_shard: ShardAddress,
        /// The credit's number.
        number: u64,
    },
}

/// A shard's balances: live ones that run ahead in memory, and those of the newest cut in the trie.
pub trait Ledger {
    /// The live account, or `None` if the address has never been paid.
    fn account(&self, address: &Address) -> Option<LiveAccount>;

    /// A hint that these accounts are about to be used, see
    /// [`Table::prefetch`](crate::table::Table::prefetch). Changes nothing.
    fn prefetch(&self, addresses: &[Address]);

    /// Applies a certified payment to the live state: debits the payer. The payee is credited by
    /// [`Ledger::credit`].
    ///
    /// # Errors
    /// [`ApplyError`] if it is not the payer's next or not funded; nothing is changed then.
    fn apply(&mut self, payment: Known<'_>) -> Result<(), ApplyError>;

    /// Credits the payee, if it lives here, of a payment that has been applied and is final. Once
    /// for each payment, and never for one that a cut holds: the cut has credited it.
    fn credit(&mut self, payment: Known<'_>);

    /// Next seq of the payer at the newest cut: every slot below is in a cut or void.
    fn cut_seq(&self, payer: &Address) -> Seq;

    /// Checks whether `payments` could join the newest cut together with `credits`, changing
    /// nothing. What is worked out may be kept for [`Ledger::begin_cut`]: a cut is checked when it
    /// is proposed and prepared, and is the same when decided.
    ///
    /// # Errors
    /// [`CutError`] naming the first fault.
    fn check_cut(
        &self,
        value: &CutValue,
        payments: &[Known<'_>],
        credits: &[(ShardAddress, Vec<Parcel>)],
    ) -> Result<(), CutError>;

    /// Begins to execute a cut: `payments` (any order, repetitions and already joined ones allowed)
    /// and the consumed `credits` (the parcels of each source, from its cursor on) join.
    /// [`Ledger::continue_cut`] does the work. Until it is done, the newest cut is the one before.
    /// `slice`: accounts and payments to be hashed at a time.
    ///
    /// # Errors
    /// [`CutError`]; nothing is begun then.
    fn begin_cut(
        &mut self,
        value: &CutValue,
        payments: &[Known<'_>],
        credits: &[(ShardAddress, Vec<Parcel>)],
        slice: usize,
    ) -> Result<Arrivals, CutError>;

    /// Goes on with the cut that was begun, for some milliseconds. `None` if there is more to do.
    /// With the last call all of the cut takes effect: payments that the live state lacks are
    /// applied to it too, credits first, and durable changes go to `writes`.
    fn continue_cut(&mut self, writes: &mut Vec<Write>) -> Option<Snapshot>;

    /// Executes a cut at once.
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
            if let Some(snapshot) = self.continue_cut(writes) {
                return Ok((arrivals, snapshot));
            }
        }
    }

    /// Makes later cuts send credits along these routes. A ledger begins with [`Routes::STANDARD`].
    fn follow(&mut self, routes: Routes);

    /// Forgets the payments that have been applied and are in no cut.
    fn drop_live(&mut self);

    /// The rules after the newest cut.
    fn rules(&self) -> Rules;

    /// Makes `rules` hold after the cut that has been begun. No entry of the log may have been run
    /// beyond that cut.
    fn change_rules(&mut self, rules: Rules);

    /// All channels at the newest cut.
    fn channels(&self) -> LinkChanges;

    /// Our outbox for `peer` at the newest cut.
    fn outbox(&self, peer: ShardAddress) -> Channel;

    /// Our cursor on `peer`'s outbox at the newest cut.
    fn cursor(&self, peer: ShardAddress) -> Channel;

    /// The newest cut's epoch.
    fn epoch(&self) -> Epoch;

    /// A lane in the live state. `None` if the shard has no such object.
    fn lane(&self, lane: &LaneId) -> Option<LaneState>;

    /// The seq that runs next in a lane. A lane outlasts its object, so this also tells what has
    /// run at one that has been removed.
    fn next_seq(&self, lane: &LaneId) -> Seq;

    /// The log's time: that of the last entry that has been run, microseconds.
    fn log_time_us(&self) -> u64;

    /// Position of the last entry of the log that has been run.
    fn ran(&self) -> u64;

    /// What can be done at `time_us`: the oldest delivery, the next step of up to `limit` upgrades,
    /// and the first call of up to `limit` objects, those first whose turn came first.
    fn tasks(&self, time_us: u64, limit: usize) -> Vec<Task>;

    /// The item of such a task and those that can follow it in the same entry, up to `limit` in
    /// all.
    fn tasks_from(&self, first: &Item, time_us: u64, limit: usize) -> Vec<Item>;

    /// The buckets after the last entry that has been run.
    fn budget(&self) -> Budget;

    /// Bytes that the entries have used which have been run and are in no cut.
    fn uncut_bytes(&self) -> u64;

    /// The rates of the buckets after the newest cut.
    fn budgets(&self) -> Budgets;

    /// Makes `budgets` hold after the cut that has just been begun. No entry of the log may have
    /// been run beyond that cut.
    fn change_budgets(&mut self, budgets: Budgets);

    /// The share of the budget that the operations of a lane use.
    fn share(&self, lane: &LaneId) -> Share;

    /// The weight of a holder's share; at least 1.
    fn units(&self, holder: &Address) -> u32;

    /// Why the payer of a lane cannot cover the most that an operation may cost at `time_us`.
    /// `None` if it can, or if work is free.
    fn unpaid(&self, lane: &LaneId, time_us: u64) -> Option<Unpaid>;

    /// A copy of the live objects for the executor. They stay as they are until
    /// [`Ledger::return_objects`]: what cuts bring for them meanwhile is added then.
    fn lend_objects(&mut self) -> Arc<dyn Runner>;

    /// Takes what entries have done to that copy. A cut takes the changes of the entries up to its
    /// end, all of which are back by then.
    fn return_objects(&mut self, changes: ObjectChanges);
}
