//! [`ShardLedger`] holds one shard's [cut state and live state](crate#two-states) in memory, and
//! implements the [`Ledger`] trait.

use crate::account::{Account, Accounts, StateParts, leaf_of};
use crate::channels::{ChannelPair, channel_changes, put_channels};
use crate::error::LedgerError;
use crate::execution::Execution;
use crate::live::{Live, Transfer};
use crate::objects::{self, LiveObjects, Objects, States};
use crate::past::{CutAccounts, Past, PastBytes};
use crate::plan::{Base, Planned};
use crate::saved::{Extent, Saved};
use crate::snapshot::Held;
use crate::store::{self, Meta};
use crate::tries::build_trie;
use crate::undo::{LOG_ENDS, UNDO, Undo};
use crate::{AccountProof, ObjectProof, history};
use smt_consensus::budget::{Budget, Share};
use smt_consensus::ports::{
    AccountNumber, ApplyError, Arrivals, CutError, Known, LaneState, Ledger, Numbered,
    ObjectChanges, PREFETCH_MAX, Runner, Snapshot, Standing, Task, Unpaid, UsedId, Write, recorded,
};
use smt_consensus::routes::Routes;
use smt_consensus::stored;
use smt_trie::{History, Root, Settings, Trie};
use smt_types::Budgets;
use smt_types::clock::SierpinskiClock;
use smt_types::credit::{Channel, Credit, Parcel};
use smt_types::genesis::GenesisError;
use smt_types::header::ChannelChanges;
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
    pub(crate) fee_account: Option<Address>,
    pub(crate) epoch: Epoch,
    /// The trie that commits to the accounts. `accounts` holds a second copy for fast look-ups.
    pub(crate) trie: Trie,
    pub(crate) accounts: Accounts,
    /// The account trie's root at the newest cut. It is kept separately, because the trie changes
    /// while the next cut executes.
    root: Root,
    execution: Option<Execution>,
    pub(crate) channels: BTreeMap<ShardAddress, ChannelPair>,
    pub(crate) outboxes: Trie,
    pub(crate) cursors: Trie,
    pub(crate) history: History,
    pub(crate) levels: SierpinskiClock,
    live: Live,
    /// The changes that the last `check_cut` has computed for a proposed cut. They are cached
    /// because that cut is usually decided next.
    planned: RefCell<Option<Planned>>,
    pub(crate) saved: Saved,
    past: Past,
    pub(crate) objects: Objects,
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
            changes: ChannelChanges::default(),
            displaced: Vec::new(),
        };
        Ok((ledger, snapshot))
    }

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
            channels: BTreeMap::new(),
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
        let CutParts { limits, fee_account, epoch, channels, history, levels, objects } = parts;
        // A network has prices if and only if each shard has a fee account among its own addresses.
        if limits.prices.is_some() != fee_account.is_some_and(|account| shard.contains(&account)) {
            return Err(GenesisError::FeeAccounts.into());
        }
        let objects = Objects::new(shard, limits, epoch, objects)?.with_fee_account(fee_account);
        let small = || Trie::with_settings(Settings::small(0));
        let (mut outboxes, mut cursors) = (small(), small());
        put_channels(&mut outboxes, &mut cursors, &channels).map_err(refused)?;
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
            channels,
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

    /// Returns the number of accounts and of objects' rows, as a measure of the state's size.
    #[must_use]
    pub fn row_count(&self) -> usize {
        self.account_count().saturating_add(self.live_objects().states.len())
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
        self.accounts.cut((*address).into())
    }

    /// Returns the adjacent shards with which this shard has ever exchanged credits, in ascending
    /// order. Each comes with its channels in both directions at the newest cut.
    pub fn channel_pairs(&self) -> impl Iterator<Item = (ShardAddress, ChannelPair)> + '_ {
        self.channels.iter().map(|(peer, pair)| (*peer, *pair))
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
    /// in memory. Cuts stay available here regardless of [`ShardLedger::limit_past`].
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
        let then = |(address, account)| {
            Some((address, changed.remove(&address).unwrap_or(Some(account))?))
        };
        let mut accounts: Vec<_> = self.accounts.unordered().filter_map(then).collect();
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
        let meta = Meta { shard, limits, fee_account, epoch, history, levels, saved, rules, log };
        store::META.put((), &meta)
    }

    fn base(&self) -> Base<'_> {
        Base {
            shard: self.shard,
            routes: self.routes,
            accounts: &self.accounts,
            channels: &self.channels,
            levels: &self.levels,
            supply: self.supply(),
            fee: self.limits.fee(),
            fee_account: self.fee_account,
            objects: &self.objects,
        }
    }

    /// Makes a fully hashed cut the newest one, and appends its changes to `writes`.
    fn finish(&mut self, execution: Execution, open: usize, writes: &mut Vec<Write>) -> Snapshot {
        let Execution { epoch, plan, mut objects, rules, transactions, .. } = execution;
        let parts = self.parts();
        writes.push(LOG_ENDS.put(stored::undo_key(epoch), &(epoch, self.saved.extent.end)));
        self.saved.save(&plan.accounts, &self.trie, open, writes);
        let mut before = Vec::with_capacity(plan.accounts.len());
        let chunks = plan.accounts.chunks(PREFETCH_MAX).zip(plan.numbers.chunks(PREFETCH_MAX));
        for (changed, numbers) in chunks {
            self.prefetch(numbers);
            before.extend(changed.iter().zip(numbers).map(|(&(address, account), number)| {
                let kept = account.kept_at(&address);
                (address, self.accounts.set_cut(Numbered(address, *number), kept))
            }));
        }
        let channels =
            plan.channels.keys().map(|peer| (*peer, self.channels.get(peer).copied())).collect();
        let undo =
            Undo { epoch, accounts: Vec::new(), rows: take(&mut objects.old_rows), channels };
        writes.push(UNDO.put(stored::undo_key(undo.epoch), &undo));
        self.past.push(self.epoch, objects.time_us, parts, before);
        (self.epoch, self.root, self.levels) = (epoch, self.trie.root(), plan.levels);
        put_channels(&mut self.outboxes, &mut self.cursors, &plan.channels)
            .expect("channels are short and without a sum");
        history::extend(&mut self.history, &transactions, writes);
        writes.extend(
            plan.outgoing
                .iter()
                .map(|(peer, parcel)| stored::put_parcel(stored::OUTBOX, *peer, parcel)),
        );
        writes.extend(plan.channels.iter().map(|(peer, pair)| store::LINKS.put(*peer, pair)));
        let rows = self.objects.finish(epoch, objects);
        writes.extend(rows.into_iter().map(|row| self.saved.extent.side.write_object(row)));
        if let Some(rules) = rules {
            self.objects.change_rules(rules);
        }
        writes.push(self.meta_write(self.saved.extent));
        writes.push(history::PARTS.put(epoch, &(self.parts(), Some(transactions.root()))));
        let changes = channel_changes(&plan.channels);
        self.channels.extend(plan.channels);
        // A payment is displaced if this replica had applied it, but the cut has made it invalid,
        // for example by voiding its slot.
        let displaced = self.live.rebase(&mut self.accounts, &plan.entries);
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
    fn standing(&self, account: Numbered) -> Standing {
        let record = self.accounts.record(account);
        let cut = record.and_then(|record| record.cut).unwrap_or_default();
        let newest_id_us = record.map_or(0, |record| record.newest_id_us);
        Standing { live: record.map(|record| record.live), cut_seq: cut.next_seq, newest_id_us }
    }

    fn numbers(&self, addresses: &[Address]) -> Vec<AccountNumber> {
        self.accounts.numbers(addresses)
    }

    fn prefetch(&self, numbers: &[AccountNumber]) {
        self.accounts.prefetch(numbers.iter().copied());
    }

    /// Debits the payer of a certified payment in the live state. A payer from another shard has no
    /// funds here.
    fn apply(&mut self, payment: Known<'_>) -> Result<(), ApplyError> {
        if !self.shard.contains(&payment.slot.payer) {
            return Err(ApplyError::Unfunded { balance: Amount::ZERO });
        }
        self.live.apply(&mut self.accounts, Transfer::new(&payment, self.shard))
    }

    fn credit(&mut self, payment: Known<'_>) {
        self.live.credit(&mut self.accounts, Transfer::new(&payment, self.shard));
    }

    /// Checks the cut by computing its plan: the changes that it would make. The plan is cached,
    /// because the same value is checked several times and then usually executed.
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
    /// The caller must first fetch all [`Parcel`]s that `value` consumes. If `credits` lacks any,
    /// the result is [`CutError::ForeignCredit`].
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
        let mut delivered = objects::arrivals(value.epoch, value.dense.time_us, &plan.for_objects);
        let used = arrivals.joined.iter().filter_map(|joined| {
            let payment = payments.get(usize::try_from(joined.index).ok()?)?.payment;
            Some((payment.used_id(), joined.slot.payer, joined.id))
        });
        delivered.append(&mut self.objects.record_ids(value.dense.time_us, used));
        let objects = self.objects.settle(value.log.end, delivered).at(value.dense.time_us);
        let fees = fees.map(|(to, sum)| Credit::of_fees(value.network, to, value.epoch, sum));
        let credits = recorded(self.shard, credits, &arrivals.paid, fees.as_ref());
        self.execution =
            Some(Execution::new(value.epoch, plan, objects, credits, self.supply(), slice));
        Ok(arrivals)
    }

    fn continue_cut(&mut self, open: usize, writes: &mut Vec<Write>) -> Option<Snapshot> {
        let is_last = self.execution.as_mut()?.enter(&mut self.trie, &mut self.objects);
        let execution = self.execution.take_if(|_| is_last)?;
        Some(self.finish(execution, open, writes))
    }

    fn follow(&mut self, routes: Routes) {
        self.routes = routes;
    }

    fn drop_live(&mut self) {
        self.live = Live::new(self.limits.fee());
        self.accounts.reset_live();
    }

    fn rules(&self) -> Rules {
        self.objects.rules()
    }

    fn change_rules(&mut self, rules: Rules) {
        if let Some(execution) = &mut self.execution {
            execution.rules = Some(rules);
        }
    }

    fn channels(&self) -> ChannelChanges {
        channel_changes(&self.channels)
    }

    fn outbox(&self, peer: ShardAddress) -> Channel {
        self.channels.get(&peer).copied().unwrap_or_default().sent
    }

    fn cursor(&self, peer: ShardAddress) -> Channel {
        self.channels.get(&peer).copied().unwrap_or_default().received
    }

    fn epoch(&self) -> Epoch {
        self.epoch
    }

    fn request_ids(&self) -> (u64, Vec<UsedId>) {
        let (newest_us, ahead) = self.objects.request_ids();
        (newest_us, ahead.collect())
    }

    fn raise_newest_id(&mut self, payer: Numbered, time_us: u64) -> bool {
        self.accounts.raise_newest_id(payer, time_us)
    }

    fn restarted_us(&self) -> u64 {
        self.objects.restarted_us()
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

pub(crate) struct CutParts {
    pub(crate) limits: Limits,
    pub(crate) fee_account: Option<Address>,
    pub(crate) epoch: Epoch,
    pub(crate) channels: BTreeMap<ShardAddress, ChannelPair>,
    pub(crate) history: History,
    pub(crate) levels: SierpinskiClock,
    /// The network's rules, states of objects, and the end of the log.
    pub(crate) objects: (Rules, States, LogPoint),
}

pub(crate) fn genesis_accounts(
    balances: impl Iterator<Item = (Address, Amount)>,
) -> Vec<(Address, Account)> {
    balances.map(|(address, balance)| (address, Account { balance, next_seq: Seq(0) })).collect()
}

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
    let settings = Settings { root_depth: shard.level(), ..Settings::default() };
    let leaves = accounts.iter().map(|(address, account)| (address.0, leaf_of(account)));
    build_trie(settings, leaves).map_err(refused)
}
