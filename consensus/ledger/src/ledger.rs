//! [`ShardLedger`] holds one shard's state in memory, and implements the protocol's [`Ledger`]
//! port.
//!
//! The state has two layers. The *cut state* is what the newest snapshot header commits to. The
//! *live state* adds the payments and operations that this replica has applied since. Executing a
//! cut takes two phases: `begin_cut` computes a *plan* of all changes, and `continue_cut` hashes
//! them into the tries, one slice per call.

use crate::account::{Account, Accounts, StateParts, leaf_of};
use crate::error::LedgerError;
use crate::execution::Execution;
use crate::link::{Link, link_changes, put_links};
use crate::live::{Live, Transfer};
use crate::objects::{self, LiveObjects, Objects, States};
use crate::past::{CutAccounts, Past};
use crate::plan::{Base, Planned};
use crate::saved::{Extent, Saved};
use crate::snapshot::Held;
use crate::store::{self, Meta};
use crate::tries::build_trie;
use crate::{AccountProof, ObjectProof, history};
use smt_consensus::budget::{Budget, Share};
use smt_consensus::ports::{
    ApplyError, Arrivals, Column, CutError, Known, LaneState, Ledger, LiveAccount, ObjectChanges,
    Runner, Snapshot, Task, Unpaid, Write, recorded,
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
    pub(crate) links: BTreeMap<ShardAddress, Link>,
    pub(crate) outboxes: Trie,
    pub(crate) cursors: Trie,
    pub(crate) history: History,
    pub(crate) levels: SierpinskiClock,
    live: Live,
    /// The plan from the last `check_cut`. It is cached because the checked value is usually
    /// decided next.
    planned: RefCell<Option<Planned>>,
    /// Tracks which accounts the store holds.
    pub(crate) saved: Saved,
    past: Past,
    pub(crate) objects: Objects,
    /// A cut that is kept readable while its snapshot is served.
    pub(crate) held: Option<Held>,
}

impl ShardLedger {
    /// Builds the genesis state of `shard` and its snapshot at epoch 0. [`ShardLedger::writes`]
    /// returns the writes that persist it.
    ///
    /// If the genesis continues a network, this ledger is empty. Its real state comes from
    /// [`ShardLedger::from_contents`].
    ///
    /// # Errors
    /// [`LedgerError::Accounts`] for a genesis that [`Genesis::check_shape`] refuses.
    pub fn genesis(
        genesis: &Genesis,
        shard: ShardAddress,
    ) -> Result<(ShardLedger, Snapshot), LedgerError> {
        ShardLedger::with_balances(shard, genesis, genesis.accounts_of(shard))
    }

    /// A ledger at epoch 0 with these balances.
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

    /// A ledger at epoch 0 with these accounts and objects, whose log begins after `position`.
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
        let saved = saved.unwrap_or_else(|| Saved::whole(&trie));
        let accounts = Accounts::new(accounts)
            .map_err(|twice| refused(smt_trie::UpdateError::DuplicateKey { key: twice.0 }))?;
        let CutParts { limits, fee_account, epoch, links, history, levels, objects } = parts;
        if limits.prices.is_some() != fee_account.is_some_and(|account| shard.contains(&account)) {
            return Err(GenesisError::FeeAccounts.into());
        }
        let objects = Objects::new(shard, limits, epoch, objects)?.with_fee_account(fee_account);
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

    /// The shard.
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

    /// Sum of all balances at the newest cut.
    #[must_use]
    pub fn supply(&self) -> Amount {
        Amount(self.root.sum)
    }

    /// Number of accounts at the newest cut.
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

    /// An account at the newest cut.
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

    /// Whether the next cut is being executed.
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

    /// The live state of all objects. Copy it to read on another thread.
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

    /// Returns the state of all objects at some point before the log entry at `position`, so that
    /// the entry can be replayed. Returns `None` if all states that old have been dropped. States
    /// are kept in memory for a few minutes, and do not survive a restart.
    #[must_use]
    pub fn objects_before(&self, position: u64) -> Option<LiveObjects> {
        self.objects.before(position)
    }

    /// Proves a row of an object's state, or its absence, against the header of the cut of `epoch`.
    /// Returns `None` if that cut is no longer in memory.
    #[must_use]
    pub fn object_proof(&self, epoch: Epoch, object: &Address, key: &[u8]) -> Option<ObjectProof> {
        let parts = self.parts_at(epoch)?;
        let (value, proof) = self.objects.prove(epoch, object, key)?;
        Some(ObjectProof::new(parts, value, &proof))
    }

    /// Returns the components of the state root at the cut of `epoch`, or `None` if that cut is not
    /// in memory. The same cuts are available as for [`ShardLedger::accounts_at`].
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

    /// Returns the write that stores the metadata of the newest cut.
    pub(crate) fn meta_write(&self, saved: Extent) -> Write {
        let (history, levels) = (self.history.clone(), self.levels.clone());
        let (rules, log) = (self.objects.rules(), self.objects.parts().1);
        let ShardLedger { shard, limits, fee_account, epoch, .. } = *self;
        Meta { shard, limits, fee_account, epoch, history, levels, saved, rules, log }.write()
    }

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
        let Execution { epoch, plan, objects, rules, transactions, .. } = execution;
        let parts = self.parts();
        self.saved.save(&plan.accounts, &self.trie, writes);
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
        self.past.push(self.epoch, objects.time_us, parts, before);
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
        let rows = self.objects.finish(epoch, objects);
        writes.extend(rows.into_iter().map(|row| store::object_write(self.saved.extent.side, row)));
        if let Some(rules) = rules {
            self.objects.change_rules(rules);
        }
        writes.push(self.meta_write(self.saved.extent));
        writes.push(history::parts_write(epoch, self.parts(), Some(transactions.root())));
        let changes = link_changes(&plan.links);
        self.links.extend(plan.links);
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
    fn account(&self, address: &Address) -> Option<LiveAccount> {
        self.live.account(&self.accounts, address)
    }

    fn prefetch(&self, addresses: &[Address]) {
        self.accounts.prefetch(addresses);
        self.live.prefetch(addresses);
    }

    fn apply(&mut self, payment: Known<'_>) -> Result<(), ApplyError> {
        if !self.shard.contains(&payment.slot.payer) {
            return Err(ApplyError::Unfunded { balance: Amount::ZERO });
        }
        let transfer = Transfer::new(&payment, self.shard.contains(&payment.payment.payee));
        self.live.apply(&self.accounts, payment.slot, transfer)
    }

    fn credit(&mut self, payment: Known<'_>) {
        let transfer = Transfer::new(&payment, self.shard.contains(&payment.payment.payee));
        self.live.credit(&self.accounts, payment.slot, transfer);
    }

    fn cut_seq(&self, payer: &Address) -> Seq {
        self.accounts.get(payer).map_or(Seq(0), |account| account.next_seq)
    }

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
        let plan = self.base().plan(value, payments, credits, &[], Amount::ZERO)?;
        *self.planned.borrow_mut() = Some(Planned { key, plan });
        Ok(())
    }

    /// Plans the cut and starts its execution. [`CutError::ForeignCredit`] is also returned if
    /// `credits` lacks a credit that `value` consumes, so the caller must fetch the credits first.
    ///
    /// # Panics
    /// If the value's epoch is not the next one: epochs of a shard are consecutive, and the caller
    /// checks.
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
        let holds =
            |planned: &Planned| planned.key == key && sent.is_empty() && gas_fees == Amount::ZERO;
        let mut plan = match self.planned.take().filter(holds) {
            Some(planned) => planned.plan,
            None => self.base().plan(value, payments, credits, &sent, gas_fees)?,
        };
        sent.append(&mut plan.refused);
        sent.retain(Credit::is_recorded);
        let fees = self
            .fee_account
            .filter(|_| plan.fees > Amount::ZERO)
            .map(|account| (account, plan.fees));
        let arrivals = Arrivals { joined: take(&mut plan.joined), paid: sent, fees };
        let brought = objects::arrivals(value.epoch, value.dense.time_us, &plan.for_objects);
        let objects = self.objects.settle(value.log.end, brought).at(value.dense.time_us);
        let credits = recorded(self.shard, value.epoch, credits, &arrivals.paid, fees);
        self.execution =
            Some(Execution::new(value.epoch, plan, objects, credits, self.supply(), slice));
        Ok(arrivals)
    }

    fn continue_cut(&mut self, writes: &mut Vec<Write>) -> Option<Snapshot> {
        let is_last = self.execution.as_mut()?.enter(&mut self.trie, &mut self.objects);
        let execution = self.execution.take_if(|_| is_last)?;
        Some(self.finish(execution, writes))
    }

    fn follow(&mut self, routes: Routes) {
        self.routes = routes;
    }

    fn drop_live(&mut self) {
        self.live = Live::new(self.limits.fee());
    }

    fn rules(&self) -> Rules {
        self.objects.rules()
    }

    fn change_rules(&mut self, rules: Rules) {
        if let Some(execution) = &mut self.execution {
            execution.rules = Some(rules);
        }
    }

    fn channels(&self) -> LinkChanges {
        link_changes(&self.links)
    }

    fn outbox(&self, peer: ShardAddress) -> Channel {
        self.links.get(&peer).copied().unwrap_or_default().sent
    }

    fn cursor(&self, peer: ShardAddress) -> Channel {
        self.links.get(&peer).copied().unwrap_or_default().received
    }

    fn epoch(&self) -> Epoch {
        self.epoch
    }

    fn lane(&self, lane: &LaneId) -> Option<LaneState> {
        self.live_objects().lane(lane)
    }

    fn next_seq(&self, lane: &LaneId) -> Seq {
        self.live_objects().next_seq(lane)
    }

    fn log_time_us(&self) -> u64 {
        self.live_objects().time_us()
    }

    fn ran(&self) -> u64 {
        self.live_objects().ran()
    }

    fn tasks(&self, time_us: u64, limit: usize) -> Vec<Task> {
        self.live_objects().tasks(time_us, limit)
    }

    fn tasks_from(&self, first: &Item, time_us: u64, limit: usize) -> Vec<Item> {
        self.live_objects().tasks_from(first, time_us, limit)
    }

    fn budget(&self) -> Budget {
        self.live_objects().budget()
    }

    fn uncut_bytes(&self) -> u64 {
        self.objects.uncut_bytes()
    }

    fn budgets(&self) -> Budgets {
        self.objects.budgets()
    }

    fn change_budgets(&mut self, budgets: Budgets) {
        if let Some(execution) = &mut self.execution {
            execution.objects.change_budgets(budgets);
        }
    }

    fn share(&self, lane: &LaneId) -> Share {
        self.live_objects().share(lane)
    }

    fn units(&self, holder: &Address) -> u32 {
        self.live_objects().units(holder)
    }

    fn unpaid(&self, lane: &LaneId, time_us: u64) -> Option<Unpaid> {
        self.live_objects().unpaid(lane, time_us)
    }

    fn lend_objects(&mut self) -> Arc<dyn Runner> {
        self.objects.lend()
    }

    fn return_objects(&mut self, changes: ObjectChanges) {
        self.objects.take_back(changes);
    }
}

/// The contents of a cut apart from its accounts.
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

/// Builds the trie over the accounts of `shard`.
pub(crate) fn account_trie(
    shard: ShardAddress,
    accounts: &[(Address, Account)],
) -> Result<Trie, LedgerError> {
    let refused = |source| LedgerError::Accounts { shard, source };
    if let Some((address, _)) = accounts.iter().find(|(address, _)| !shard.contains(address)) {
        let (key, want) = (address.0, shard.level());
        return Err(refused(smt_trie::UpdateError::ForeignKey { key, got: 0, want }));
    }
    let settings = Settings { root_depth: shard.level(), ..Settings::default() };
    let leaves = accounts.iter().map(|(address, account)| (address.0, leaf_of(account)));
    build_trie(settings, leaves).map_err(refused)
}
