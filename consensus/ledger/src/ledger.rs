//! [`ShardLedger`] holds one shard's state in memory. The consensus protocol reads and changes that
//! state through the [`Ledger`] trait, which this file implements.
//!
//! The state has two layers. The *cut state* is what the newest snapshot header commits to. The
//! *live state* adds the payments and operations that this replica has applied since.
//!
//! Executing a cut has two phases. First, `begin_cut` computes a *plan*, which lists all changes.
//! Then `continue_cut` hashes the changes into the Merkle tries. Each call handles only a *slice*
//! of them, so that payments can be processed between the calls. The result is a `Snapshot`, which
//! has the state root and the other values for the cut's header.

use crate::account::{Account, Accounts, StateParts, leaf_of};
use crate::error::LedgerError;
use crate::execution::Execution;
use crate::link::{Link, link_changes, put_links};
use crate::live::{Live, Transfer};
use crate::objects::{self, LiveObjects, Objects, States};
use crate::past::{CutAccounts, Past, PastBytes};
use crate::plan::{Base, Planned};
use crate::saved::{Extent, Saved};
use crate::snapshot::Held;
use crate::store::{self, Meta};
use crate::tries::build_trie;
use crate::undo::Undo;
use crate::{AccountProof, ObjectProof, history};
use smt_consensus::budget::{Budget, Share};
use smt_consensus::ports::{
    ApplyError, Arrivals, Column, CutError, Known, LaneState, Ledger, LiveAccount, ObjectChanges,
    RequestKey, Runner, Snapshot, Task, Unpaid, Write, recorded,
};
use smt_consensus::routes::Routes;
use smt_consensus::stored;
use smt_consensus::table::PREFETCH_MAX;
use smt_trie::{History, Root, Settings, Trie};
use smt_types::Budgets;
use smt_types::clock::SierpinskiClock;
use smt_types::credit::{Channel, Credit, Parcel};
use smt_types::genesis::GenesisError;
use smt_types::header::LinkChanges;
use smt_types::log::Item;
use smt_types::{
    Address, Amount, CutValue, Digest, Epoch, Genesis, LaneId, Limits, LogPoint, PaymentId, Rules,
    Seq, ShardAddress, Slot,
};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::mem::take;
use std::sync::Arc;

/// A shard's accounts, outboxes, cursors and history at the newest cut, and the live balances on
/// top of them.
///
/// Everything is in memory. [`Ledger::continue_cut`] returns the changes to persist, and
/// `ShardLedger::open` reads them back.
#[derive(Clone, Debug)]
pub struct ShardLedger {
    pub(crate) shard: ShardAddress,
    /// Determines through which adjacent shard a credit travels to its destination.
    routes: Routes,
    pub(crate) limits: Limits,
    /// The account that collects the fees, or `None` on a network without prices.
    pub(crate) fee_account: Option<Address>,
    pub(crate) epoch: Epoch,
    /// The trie that commits to the accounts. `accounts` holds a second copy for fast look-ups.
    pub(crate) trie: Trie,
    pub(crate) accounts: Accounts,
    /// The account trie's root at the newest cut. It is kept separately, because the trie changes
    /// while the next cut executes.
    root: Root,
    /// The next cut, while it is executed.
    execution: Option<Execution>,
    /// The two channels, outgoing and incoming, between this shard and each adjacent shard.
    pub(crate) links: BTreeMap<ShardAddress, Link>,
    /// The trie that commits to the outgoing channels in `links`.
    pub(crate) outboxes: Trie,
    /// The trie that commits to the incoming channels in `links`.
    pub(crate) cursors: Trie,
    pub(crate) history: History,
    /// The sums of the money exchanged with other shards, by level of the hierarchy of triangles.
    pub(crate) levels: SierpinskiClock,
    /// The payments that have been applied since the newest cut, and the resulting balances.
    live: Live,
    /// The plan from the last `check_cut`. It is cached because the checked value is usually
    /// decided next.
    planned: RefCell<Option<Planned>>,
    /// Tracks which accounts are on disk, and produces the writes that save changed accounts.
    pub(crate) saved: Saved,
    /// The old values of the accounts that recent cuts have changed, for queries about those cuts.
    past: Past,
    pub(crate) objects: Objects,
    /// A cut that is kept readable while other nodes download it for state sync.
    pub(crate) held: Option<Held>,
}

impl ShardLedger {
    /// Builds the genesis state of `shard` and its snapshot at epoch 0. [`ShardLedger::writes`]
    /// returns the writes that persist it.
    ///
    /// If the genesis restarts a stopped network, this ledger is empty. Use
    /// [`ShardLedger::from_contents`] to build the ledger with the inherited state.
    ///
    /// # Errors
    /// [`LedgerError::Accounts`] for a genesis that [`Genesis::check_shape`] refuses.
    pub fn genesis(
        genesis: &Genesis,
        shard: ShardAddress,
    ) -> Result<(ShardLedger, Snapshot), LedgerError> {
        ShardLedger::with_balances(shard, genesis, genesis.accounts_of(shard))
    }

    /// Builds a ledger at epoch 0 with these balances and no objects, and returns it with its
    /// snapshot.
    pub(crate) fn with_balances(
        shard: ShardAddress,
        genesis: &Genesis,
        balances: impl Iterator<Item = (Address, Amount)>,
    ) -> Result<(ShardLedger, Snapshot), LedgerError> {
        let ledger =
            ShardLedger::at_start(shard, genesis, genesis_accounts(balances), States::new(), 0)?;
        let snapshot = Snapshot {
            state: ledger.state_root(),
            supply: ledger.supply(),
            levels: ledger.levels.clone(),
            changes: LinkChanges::default(),
            displaced: Vec::new(),
        };
        Ok((ledger, snapshot))
    }

    /// Builds a ledger at epoch 0 with these accounts and these `states` of objects. Its log begins
    /// after `position`.
    pub(crate) fn at_start(
        shard: ShardAddress,
        genesis: &Genesis,
        accounts: Vec<(Address, Account)>,
        states: States,
        position: u64,
    ) -> Result<ShardLedger, LedgerError> {
        let parts = CutParts {
            limits: genesis.limits,
            fee_account: genesis.fee_account(shard),
            epoch: Epoch(0),
            links: BTreeMap::new(),
            history: History::new(),
            levels: SierpinskiClock::new(shard.level()),
            objects: (genesis.rules, states, LogPoint { position, ..LogPoint::default() }),
        };
        ShardLedger::from_parts(shard, accounts, parts, None)
    }

    /// Builds a ledger, including its tries, from the contents of a cut. If the accounts were read
    /// from the store, `saved` describes how the store holds them.
    pub(crate) fn from_parts(
        shard: ShardAddress,
        accounts: Vec<(Address, Account)>,
        parts: CutParts,
        saved: Option<Saved>,
    ) -> Result<ShardLedger, LedgerError> {
        let refused = |source| LedgerError::Accounts { shard, source };
        let trie = account_trie(shard, &accounts)?;
        // For a ledger that is not stored yet, assume the layout that writing all accounts gives.
        let saved = saved.unwrap_or_else(|| Saved::whole(&trie));
        let accounts = Accounts::new(accounts)
            .map_err(|twice| refused(smt_trie::UpdateError::DuplicateKey { key: twice.0 }))?;
        let CutParts { limits, fee_account, epoch, links, history, levels, objects } = parts;
        // A network has prices if and only if each shard has a fee account among its own addresses.
        if limits.prices.is_some() != fee_account.is_some_and(|account| shard.contains(&account)) {
            return Err(GenesisError::FeeAccounts.into());
        }
        let objects = Objects::new(shard, limits, epoch, objects)?.with_fee_account(fee_account);
        // `small(0)` suits a trie of a few hundred keys, whose root is at depth 0.
        let small = || Trie::with_settings(Settings::small(0));
        let (mut outboxes, mut cursors) = (small(), small());
        put_links(&mut outboxes, &mut cursors, &links).map_err(refused)?;
        Ok(ShardLedger {
            shard,
            routes: Routes::STANDARD,
            limits,
            fee_account,
            epoch,
            root: trie.root(),
            trie,
            accounts,
            execution: None,
            links,
            outboxes,
            cursors,
            history,
            levels,
            live: Live::new(limits.fee()),
            planned: RefCell::new(None),
            saved,
            past: Past::new(shard),
            objects,
            held: None,
        })
    }

    /// Returns the shard.
    #[must_use]
    pub fn shard(&self) -> ShardAddress {
        self.shard
    }

    /// Returns the components of the state root at the newest cut. Cost: the hashes of
    /// [`History::root`], since the other roots are cached.
    #[must_use]
    pub fn parts(&self) -> StateParts {
        let (objects, log) = self.objects.parts();
        StateParts {
            accounts: Digest(self.root.hash),
            supply: self.supply(),
            outbox: Digest(self.outboxes.root().hash),
            cursors: Digest(self.cursors.root().hash),
            history: history::commitment(&self.history),
            objects,
            log,
        }
    }

    /// Returns the state root at the newest cut.
    #[must_use]
    pub fn state_root(&self) -> Digest {
        self.parts().digest()
    }

    /// Returns the sum of all balances at the newest cut.
    #[must_use]
    pub fn supply(&self) -> Amount {
        Amount(self.root.sum)
    }

    /// Returns the number of accounts at the newest cut.
    #[must_use]
    pub fn account_count(&self) -> usize {
        self.accounts.len()
    }

    /// Returns the sums of the money exchanged with other shards, by level of the hierarchy, at the
    /// newest cut.
    #[must_use]
    pub fn levels(&self) -> &SierpinskiClock {
        &self.levels
    }

    /// Returns an account at the newest cut.
    #[must_use]
    pub fn cut_account(&self, address: &Address) -> Option<Account> {
        self.accounts.get(address).copied()
    }

    /// Returns the adjacent shards with which this shard has ever exchanged credits, in ascending
    /// order. Each comes with its channels in both directions at the newest cut.
    pub fn links(&self) -> impl Iterator<Item = (ShardAddress, Link)> + '_ {
        self.links.iter().map(|(peer, link)| (*peer, *link))
    }

    /// Returns the payments that this replica has applied and that are in no cut yet, in (payer,
    /// seq) order.
    pub fn ahead(&self) -> impl Iterator<Item = (Slot, PaymentId)> + '_ {
        self.live.ahead()
    }

    /// Returns the applied payments that are in no cut yet and whose payees have been credited, in
    /// (payer, seq) order.
    pub fn credited(&self) -> impl Iterator<Item = (Slot, PaymentId)> + '_ {
        self.live.credited()
    }

    /// Returns whether the next cut is being executed.
    #[must_use]
    pub fn is_executing(&self) -> bool {
        self.execution.is_some()
    }

    /// Proves an account or its absence against the header of the newest cut. Returns `None` while
    /// the next cut is executing.
    #[must_use]
    pub fn account_proof(&self, address: &Address) -> Option<AccountProof> {
        (!self.is_executing())
            .then(|| AccountProof::new(self.parts(), &self.trie.prove(&address.0)))
    }

    /// Returns the live state of all objects. Copy it to read on another thread.
    #[must_use]
    pub fn live_objects(&self) -> &LiveObjects {
        self.objects.live()
    }

    /// Checks quotas, deposits and the objects' balances: see [`LiveObjects::audit`].
    ///
    /// # Errors
    /// Returns a description of the inconsistency.
    pub fn audit_objects(&self) -> Result<(), String> {
        let account = |address: &Address| self.cut_account(address).unwrap_or_default().balance;
        self.live_objects().audit(account)
    }

    /// Limits the memory for earlier cuts, from the next cut on. The newest cut, and one that is
    /// held for state sync, stay readable with any limit.
    pub fn limit_past(&mut self, max: PastBytes) {
        self.past.bytes_max = max.accounts;
        self.objects.past_bytes_max = max.objects;
    }

    /// Returns the memory that earlier cuts take.
    #[must_use]
    pub fn past_bytes(&self) -> PastBytes {
        PastBytes { accounts: self.past.bytes(), objects: self.objects.past_bytes() }
    }

    /// Returns for how many earlier epochs the accounts are in memory, and the same for objects.
    #[must_use]
    pub fn past_epochs(&self) -> [u64; 2] {
        [self.past.oldest(), self.objects.oldest()]
            .map(|oldest| oldest.map_or(0, |oldest| self.epoch.0.saturating_sub(oldest.0)))
    }

    /// Returns the state of all objects at some point before the log entry at `position`, so that
    /// the entry can be replayed. Returns `None` if all states that old have been dropped. States
    /// are kept in memory for a few minutes, and do not survive a restart.
    #[must_use]
    pub fn objects_before(&self, position: u64) -> Option<LiveObjects> {
        self.objects.before(position)
    }

    /// Proves the value at `key` in an object's state, or its absence, against the header of the
    /// cut of `epoch`. Returns `None` if that cut is no longer in memory.
    #[must_use]
    pub fn object_proof(&self, epoch: Epoch, object: &Address, key: &[u8]) -> Option<ObjectProof> {
        let parts = self.parts_at(epoch)?;
        let (value, proof) = self.objects.prove(epoch, object, key)?;
        Some(ObjectProof::new(parts, value, &proof))
    }

    /// Returns the components of the state root at the cut of `epoch`, or `None` if that cut is not
    /// in memory. That does not depend on [`ShardLedger::limit_past`].
    #[must_use]
    pub fn parts_at(&self, epoch: Epoch) -> Option<StateParts> {
        if epoch == self.epoch { Some(self.parts()) } else { self.past.parts(epoch) }
    }

    /// Returns the accounts at the cut of `epoch`, or `None` if that cut is in the future or no
    /// longer in memory. Past cuts are kept for a few minutes, and do not survive a restart.
    ///
    /// Cost: a copy of all accounts.
    #[must_use]
    pub fn accounts_at(&self, epoch: Epoch) -> Option<CutAccounts> {
        // `changed` has the accounts that later cuts have changed, each with its value at `epoch`,
        // or with `None` if it did not exist then.
        let (parts, mut changed) = if epoch == self.epoch {
            (self.parts(), BTreeMap::new())
        } else {
            self.past.at(epoch)?
        };
        let then = |&(address, account)| {
            Some((address, changed.remove(&address).unwrap_or(Some(account))?))
        };
        let mut accounts: Vec<_> = self.accounts.unordered().iter().filter_map(then).collect();
        // The accounts that remain in `changed` have been deleted since that cut.
        accounts
            .extend(changed.into_iter().filter_map(|(address, account)| Some((address, account?))));
        Some(CutAccounts { shard: self.shard, parts, accounts })
    }

    /// Returns the write that stores the metadata of the newest cut. `saved` is the location of the
    /// accounts in the store.
    pub(crate) fn meta_write(&self, saved: Extent) -> Write {
        let (history, levels) = (self.history.clone(), self.levels.clone());
        let (rules, log) = (self.objects.rules(), self.objects.parts().1);
        let ShardLedger { shard, limits, fee_account, epoch, .. } = *self;
        Meta { shard, limits, fee_account, epoch, history, levels, saved, rules, log }.write()
    }

    /// Borrows the parts of the cut state from which the next cut's plan is computed.
    fn base(&self) -> Base<'_> {
        Base {
            shard: self.shard,
            routes: self.routes,
            accounts: &self.accounts,
            links: &self.links,
            levels: &self.levels,
            supply: self.supply(),
            fee: self.limits.fee(),
            fee_account: self.fee_account,
            objects: &self.objects,
        }
    }

    /// Makes the executed cut the newest one, once all its slices are in the tries. Appends the
    /// changes to `writes` and returns the cut's snapshot.
    fn finish(&mut self, execution: Execution, writes: &mut Vec<Write>) -> Snapshot {
        let Execution { epoch, plan, mut objects, rules, transactions, .. } = execution;
        let parts = self.parts();
        self.saved.save(&plan.accounts, &self.trie, writes);
        // Update the table of accounts, and collect the old values for `past`. `kept_at` returns
        // `None` for an object's empty account, which is deleted.
        let mut before = Vec::with_capacity(plan.accounts.len());
        for changed in plan.accounts.chunks(PREFETCH_MAX) {
            self.accounts.prefetch(changed.iter().map(|(address, _)| address));
            before.extend(changed.iter().map(
                |(address, account)| match account.kept_at(address) {
                    Some(account) => (*address, self.accounts.insert(*address, account)),
                    None => (*address, self.accounts.remove(address)),
                },
            ));
        }
        let links = plan.links.keys().map(|peer| (*peer, self.links.get(peer).copied())).collect();
        let undo = Undo { epoch, accounts: before, rows: take(&mut objects.old_rows), links };
        writes.push(undo.write());
        self.past.push(self.epoch, objects.time_us, parts, undo.accounts);
        (self.epoch, self.root, self.levels) = (epoch, self.trie.root(), plan.levels);
        put_links(&mut self.outboxes, &mut self.cursors, &plan.links)
            .expect("channels are short and without a sum");
        history::extend(&mut self.history, &transactions, writes);
        writes.extend(
            plan.outgoing
                .iter()
                .map(|(peer, parcel)| stored::put_parcel(Column::Outbox, *peer, parcel)),
        );
        writes.extend(plan.links.iter().map(|(peer, link)| store::link_write(*peer, link)));
        // Store the objects' changed rows. The store has two *sides*, so that state sync can fill
        // one while the other is in use. `side` is the one in use.
        let rows = self.objects.finish(epoch, objects);
        writes.extend(rows.into_iter().map(|row| store::object_write(self.saved.extent.side, row)));
        if let Some(rules) = rules {
            self.objects.change_rules(rules);
        }
        writes.push(self.meta_write(self.saved.extent));
        writes.push(history::parts_write(epoch, self.parts(), Some(transactions.root())));
        let changes = link_changes(&plan.links);
        self.links.extend(plan.links);
        // Rebuild the live balances on top of the new cut. A payment is *displaced* if this replica
        // had applied it, but the cut has made it invalid, for example by voiding its slot.
        let displaced = self.live.rebase(&self.accounts, &plan.entries);
        Snapshot {
            state: self.state_root(),
            supply: self.supply(),
            levels: self.levels.clone(),
            changes,
            displaced,
        }
    }
}

impl Ledger for ShardLedger {
    /// Returns an account in the live state, or `None` if it does not exist.
    fn account(&self, address: &Address) -> Option<LiveAccount> {
        self.live.account(&self.accounts, address)
    }

    /// Loads accounts that are about to be used into the CPU cache.
    fn prefetch(&self, addresses: &[Address]) {
        self.accounts.prefetch(addresses);
        self.live.prefetch(addresses);
    }

    /// Debits the payer of a certified payment in the live state. Fails without any change if the
    /// payment is not the payer's next, or is not funded. A payer from another shard has no funds
    /// here.
    fn apply(&mut self, payment: Known<'_>) -> Result<(), ApplyError> {
        if !self.shard.contains(&payment.slot.payer) {
            return Err(ApplyError::Unfunded { balance: Amount::ZERO });
        }
        let transfer = Transfer::new(&payment, self.shard.contains(&payment.payment.payee));
        self.live.apply(&self.accounts, payment.slot, transfer)
    }

    /// Credits the payee of an applied payment that has become final, if the payee is in this
    /// shard.
    fn credit(&mut self, payment: Known<'_>) {
        let transfer = Transfer::new(&payment, self.shard.contains(&payment.payment.payee));
        self.live.credit(&self.accounts, payment.slot, transfer);
    }

    /// Returns the payer's next seq as of the newest cut.
    fn cut_seq(&self, payer: &Address) -> Seq {
        self.accounts.get(payer).map_or(Seq(0), |account| account.next_seq)
    }

    /// Checks whether a proposed cut can follow the newest cut, by computing its plan. `credits`
    /// has the parcels that the cut consumes from each adjacent shard.
    ///
    /// The plan is cached, because the same value is checked several times and then usually
    /// executed.
    fn check_cut(
        &self,
        value: &CutValue,
        payments: &[Known<'_>],
        credits: &[(ShardAddress, Vec<Parcel>)],
    ) -> Result<(), CutError> {
        let key = Planned::key(value, payments, credits);
        if self.planned.borrow().as_ref().is_some_and(|planned| planned.key == key) {
            return Ok(());
        }
        // Plan without the objects' payments and gas fees, which cannot make a cut invalid.
        let plan = self.base().plan(value, payments, credits, &[], Amount::ZERO)?;
        *self.planned.borrow_mut() = Some(Planned { key, plan });
        Ok(())
    }

    /// Plans a decided cut and starts its execution, in slices of `slice` accounts and payments.
    /// Returns the payments that the cut newly includes, the credits that objects have sent, and
    /// the fees.
    ///
    /// The caller must first fetch all parcels that `value` consumes. If `credits` lacks any, the
    /// result is [`CutError::ForeignCredit`].
    ///
    /// # Panics
    /// If `value` is not for the epoch after the newest cut. The caller must check that.
    fn begin_cut(
        &mut self,
        value: &CutValue,
        payments: &[Known<'_>],
        credits: &[(ShardAddress, Vec<Parcel>)],
        slice: usize,
    ) -> Result<Arrivals, CutError> {
        assert_eq!(
            Some(value.epoch),
            self.epoch.next(),
            "cuts of shard {} are consecutive",
            self.shard
        );
        let key = Planned::key(value, payments, credits);
        // `check_cut` made its plan without the payments and gas fees of objects, because the log
        // entries that cause them may not have been final yet. So the cached plan can be reused
        // only if the cut has no such payments or fees.
        let (mut sent, gas_fees) =
            (self.objects.sent(value.log.end), self.objects.gas_fees(value.log.end));
        let is_reusable =
            |planned: &Planned| planned.key == key && sent.is_empty() && gas_fees == Amount::ZERO;
        let mut plan = match self.planned.take().filter(is_reusable) {
            Some(planned) => planned.plan,
            None => self.base().plan(value, payments, credits, &sent, gas_fees)?,
        };
        // The history also records the replies by which the cut refuses messages for full queues.
        sent.append(&mut plan.refused);
        // Messages between objects are private, so they are recorded only if they carry money.
        sent.retain(Credit::is_recorded);
        let fees = self
            .fee_account
            .filter(|_| plan.fees > Amount::ZERO)
            .map(|account| (account, plan.fees));
        let arrivals = Arrivals { joined: take(&mut plan.joined), paid: sent, fees };
        // Collect the changes to objects: the messages and replies that this cut delivers to them,
        // the record of its request ids, and the effects of the cut's log entries.
        let mut delivered = objects::arrivals(value.epoch, value.dense.time_us, &plan.for_objects);
        let used = arrivals.joined.iter().filter_map(|joined| {
            let payment = payments.get(usize::try_from(joined.index).ok()?)?.payment;
            Some((payment.used_id(), joined.slot.payer, joined.id))
        });
        delivered.append(&mut self.objects.record_ids(value.dense.time_us, used));
        let objects = self.objects.settle(value.log.end, delivered).at(value.dense.time_us);
        // List the credits for the history: those from other shards, those that objects have sent,
        // and one for the fees.
        let fees = fees.map(|(to, sum)| Credit::of_fees(value.network, to, value.epoch, sum));
        let credits = recorded(self.shard, credits, &arrivals.paid, fees.as_ref());
        self.execution =
            Some(Execution::new(value.epoch, plan, objects, credits, self.supply(), slice));
        Ok(arrivals)
    }

    /// Hashes the next slice of the executing cut, and returns `None` if work remains. The last
    /// call makes the cut take effect, appends its changes to `writes`, and returns its snapshot.
    fn continue_cut(&mut self, writes: &mut Vec<Write>) -> Option<Snapshot> {
        let is_last = self.execution.as_mut()?.enter(&mut self.trie, &mut self.objects);
        let execution = self.execution.take_if(|_| is_last)?;
        Some(self.finish(execution, writes))
    }

    /// Makes later cuts send credits along `routes`.
    fn follow(&mut self, routes: Routes) {
        self.routes = routes;
    }

    /// Discards the payments that have been applied but are in no cut yet.
    fn drop_live(&mut self) {
        self.live = Live::new(self.limits.fee());
    }

    fn rules(&self) -> Rules {
        self.objects.rules()
    }

    /// Switches to `rules` once the executing cut has finished. Does nothing if no cut is
    /// executing.
    fn change_rules(&mut self, rules: Rules) {
        if let Some(execution) = &mut self.execution {
            execution.rules = Some(rules);
        }
    }

    /// Returns the state of all channels at the newest cut.
    fn channels(&self) -> LinkChanges {
        link_changes(&self.links)
    }

    /// Returns what this shard has sent to `peer`, as of the newest cut.
    fn outbox(&self, peer: ShardAddress) -> Channel {
        self.links.get(&peer).copied().unwrap_or_default().sent
    }

    /// Returns what this shard has consumed from `peer`, as of the newest cut.
    fn cursor(&self, peer: ShardAddress) -> Channel {
        self.links.get(&peer).copied().unwrap_or_default().received
    }

    fn epoch(&self) -> Epoch {
        self.epoch
    }

    fn request_ids(&self) -> (u64, Vec<(RequestKey, PaymentId)>) {
        let (newest_us, ahead) = self.objects.request_ids();
        let keyed = |(id, payer, payment)| Some((RequestKey::new(&payer, id)?, payment));
        (newest_us, ahead.filter_map(keyed).collect())
    }

    fn restarted_us(&self) -> u64 {
        self.objects.restarted_us()
    }

    /// Returns the live state of a lane, or `None` if the lane's object does not exist.
    fn lane(&self, lane: &LaneId) -> Option<LaneState> {
        self.live_objects().lane(lane)
    }

    /// Returns the seq of the operation that runs next in a lane.
    fn next_seq(&self, lane: &LaneId) -> Seq {
        self.live_objects().next_seq(lane)
    }

    /// Returns the time of the last log entry that has run.
    fn log_time_us(&self) -> u64 {
        self.live_objects().time_us()
    }

    /// Returns the position of the last log entry that has run.
    fn ran(&self) -> u64 {
        self.live_objects().ran()
    }

    /// Returns the tasks that can run at `time_us`, up to `limit` of each kind.
    fn tasks(&self, time_us: u64, limit: usize) -> Vec<Task> {
        self.live_objects().tasks(time_us, limit)
    }

    /// Returns the task `first` and the tasks that can follow it in the same log entry, up to
    /// `limit` in all.
    fn tasks_from(&self, first: &Item, time_us: u64, limit: usize) -> Vec<Item> {
        self.live_objects().tasks_from(first, time_us, limit)
    }

    /// Returns the state of the objects' budget after the last log entry that has run.
    fn budget(&self) -> Budget {
        self.live_objects().budget()
    }

    /// Returns the bytes used by the log entries that have run but are in no cut yet.
    fn uncut_bytes(&self) -> u64 {
        self.objects.uncut_bytes()
    }

    /// Returns the rates at which the objects' budget refills, as of the newest cut.
    fn budgets(&self) -> Budgets {
        self.objects.budgets()
    }

    /// Changes the budget's refill rates once the executing cut has finished. Call it right after
    /// `begin_cut`.
    fn change_budgets(&mut self, budgets: Budgets) {
        if let Some(execution) = &mut self.execution {
            execution.objects.change_budgets(budgets);
        }
    }

    /// Returns the share of the budget that a lane's operations count against.
    fn share(&self, lane: &LaneId) -> Share {
        self.live_objects().share(lane)
    }

    /// Returns the storage units of a key or object, but at least 1. They are the weight of its
    /// share of the budget.
    fn units(&self, holder: &Address) -> u32 {
        self.live_objects().units(holder)
    }

    /// Returns why a lane's payer cannot afford the most expensive operation at `time_us`, or
    /// `None` if the payer can.
    fn unpaid(&self, lane: &LaneId, time_us: u64) -> Option<Unpaid> {
        self.live_objects().unpaid(lane, time_us)
    }

    /// Returns a copy of the live objects, on which the programs thread runs log entries.
    fn lend_objects(&mut self) -> Arc<dyn Runner> {
        self.objects.lend()
    }

    /// Applies the changes that log entries have made to the copy from `lend_objects`.
    fn return_objects(&mut self, changes: ObjectChanges) {
        self.objects.take_back(changes);
    }
}

/// The contents of a cut apart from its accounts. The fields have the same meaning as in
/// `ShardLedger`.
pub(crate) struct CutParts {
    pub(crate) limits: Limits,
    pub(crate) fee_account: Option<Address>,
    pub(crate) epoch: Epoch,
    pub(crate) links: BTreeMap<ShardAddress, Link>,
    pub(crate) history: History,
    pub(crate) levels: SierpinskiClock,
    /// The network's rules, states of objects, and the end of the log.
    pub(crate) objects: (Rules, States, LogPoint),
}

/// Turns genesis balances into accounts with sequence number 0.
pub(crate) fn genesis_accounts(
    balances: impl Iterator<Item = (Address, Amount)>,
) -> Vec<(Address, Account)> {
    balances.map(|(address, balance)| (address, Account { balance, next_seq: Seq(0) })).collect()
}

/// Builds the trie over the accounts of `shard`. Fails if an account belongs to another shard.
pub(crate) fn account_trie(
    shard: ShardAddress,
    accounts: &[(Address, Account)],
) -> Result<Trie, LedgerError> {
    let refused = |source| LedgerError::Accounts { shard, source };
    if let Some((address, _)) = accounts.iter().find(|(address, _)| !shard.contains(address)) {
        // `want` is the number of leading trits that all keys must share. The number that this key
        // shares (`got`) is not computed.
        let (key, want) = (address.0, shard.level());
        return Err(refused(smt_trie::UpdateError::ForeignKey { key, got: 0, want }));
    }
    // All addresses of a shard begin with the same trits, so its trie starts below these trits.
    let settings = Settings { root_depth: shard.level(), ..Settings::default() };
    let leaves = accounts.iter().map(|(address, account)| (address.0, leaf_of(account)));
    build_trie(settings, leaves).map_err(refused)
}
