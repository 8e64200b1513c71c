//! Moves the objects of a permanently stopped shard to the shards of a new genesis
//! (`docs/internals/restart.md`). The new shards that replace one old shard are its *children*.
//!
//! Most rows (the key-value pairs of [`States`]) are copied to the child that contains their
//! object. Rows that can be derived from others, such as storage usages and the order of the
//! queues, are not copied but computed again. Budgets and records of recent gas use are dropped.
//! [Lanes](smt_types::LaneId) are kept, because a call that is repeated with its request id has the
//! same lane in the new network.
//!
//! The registry's balance holds the deposits that were paid for quotas, and the money that was paid
//! for unspent gas. So that balance must be divided among the children's registries too.

use super::charges;
use super::creation::no_owner;
use super::gas::{self, Debt, Gas};
use super::instance::{Instance, TABLE_PROGRAM};
use super::lanes;
use super::live::{LiveObjects, built_in, registry_of};
use super::queue;
use super::records;
use super::requests::{self, UsedId};
use super::size::{self, Quota, Storage, Usage};
use super::state::{Bytes, Changes, MEMBERS, StateEntry, States, apply, full_key, ledger_key};
use crate::ShardLedger;
use smt_consensus::ports::Ran;
use smt_types::credit::Credit;
use smt_types::gas::FEE_GAS;
use smt_types::log::Entry;
use smt_types::{
    Address, Amount, Canonical, Digest, Epoch, Limits, RequestId, Seq, ShardAddress, SnapshotHeader,
};
use std::collections::BTreeMap;

/// The objects of a stopped shard. A restart first [runs](Self::run) the rest of the log on them,
/// then settles their messages and request ids, and finally [divides](Self::divide) them.
#[derive(Debug)]
pub struct Stopped {
    shard: ShardAddress,
    live: LiveObjects,
    cut_us: u64,
}

/// The objects with which a new shard starts.
#[derive(Debug)]
pub struct Inheritance {
    /// The new shard.
    pub shard: ShardAddress,
    /// The shard's object rows, ascending by key.
    pub rows: Vec<StateEntry>,
    /// The money that the new shard's registry holds for deposits and gas. It must be taken from
    /// the account of the old registry.
    pub held: Amount,
}

/// The new fee is so low that a converted gas balance would overflow.
#[derive(Debug, thiserror::Error)]
#[error(
    "at the new fee, a holder of gas in shard {0} would have more than 2^64 - 1 gas: choose a \
     higher fee"
)]
pub struct TooMuchGas(ShardAddress);

impl Stopped {
    /// Copies the objects of `ledger`, which must be the state that `header` commits to.
    #[must_use]
    pub fn new(ledger: &ShardLedger, header: &SnapshotHeader) -> Stopped {
        let mut live = ledger.live_objects().clone();
        live.change_rules(header.rules);
        Stopped { shard: header.shard, live, cut_us: header.dense.time_us }
    }

    /// Runs the next entry of the log. Returns the outcomes of its calls, and the price of their
    /// gas, which the registry's account owes to the fee account.
    pub fn run(&mut self, entry: &Entry) -> (Vec<Ran>, Amount) {
        let done = self.live.run(entry);
        (done.ran, done.gas_fees)
    }

    /// Returns the position of the last log entry that has run.
    #[must_use]
    pub fn position(&self) -> u64 {
        self.live.ran
    }

    /// Removes all messages and replies that have not run, and returns them in the order in which
    /// each object would have got them. Their money is in the accounts of their payees already.
    pub fn take_waiting(&mut self) -> Vec<Credit> {
        queue::take_waiting(&mut self.live.states)
    }

    /// Advances an object's message counter past `number`, which a log entry used before that entry
    /// was lost with the old network. If the counter stayed behind, the reply to that message could
    /// be mistaken for the reply to a new message with the same number.
    pub fn skip_message(&mut self, object: &Address, number: Seq) {
        if self.live.has(object) {
            let mut counters = queue::counters(&self.live.states, object);
            counters.sent = counters.sent.max(number.0.saturating_add(1));
            self.live.states.set(&queue::counters_key(object), Some(&counters.to_bytes().into()));
        }
    }

    /// Records the request ids of payments that were made after the shard's last header.
    pub fn record_ids(&mut self, used: impl Iterator<Item = UsedId>) {
        let changes = requests::record(&self.live.states, self.cut_us, used);
        apply(&mut self.live.states, changes);
    }

    /// Returns whether the shard may have used or revoked this request id of `payer`.
    #[must_use]
    pub fn may_have_used(&self, payer: &Address, id: RequestId) -> bool {
        let states = &self.live.states;
        let is_listed = |id| states.get(&requests::ahead_key(&id, payer)).is_some();
        let is_old = id.time_us() <= requests::time_us(states, &requests::newest_key());
        !id.is_nil() && (is_old || is_listed(id) || is_listed(id.revoked()))
    }

    /// Makes the new network refuse all request ids up to `time_us`, because a payment whose id is
    /// unknown may have used one of them.
    pub fn refuse_ids_until(&mut self, time_us: u64) {
        let key = requests::newest_key();
        let newest_us = time_us.max(requests::time_us(&self.live.states, &key));
        self.live.states.set(&key, Some(&newest_us.to_bytes().into()));
    }

    /// Divides the objects among this shard's children at `level`. `limits` are those of the new
    /// genesis. `waiting` has the messages and replies that each new shard delivers first.
    ///
    /// # Errors
    /// [`TooMuchGas`] if a gas balance overflows at the new fee.
    pub fn divide(
        &self,
        level: u8,
        limits: &Limits,
        waiting: &BTreeMap<ShardAddress, Vec<Credit>>,
    ) -> Result<Vec<Inheritance>, TooMuchGas> {
        let mut children: BTreeMap<_, _> =
            self.shard.shards(level).map(|shard| (shard, Changes::new())).collect();
        for (key, value) in self.live.states.iter() {
            self.move_row(&key, value, level, limits, &mut children)?;
        }
        // Each child of a split shard has its own built-in key-value table. Keep the old shard's
        // table at its address, by registering it as an ordinary object that nobody owns.
        if level > self.shard.level() {
            let table = built_in(self.shard);
            let instance = Instance { is_sealed: true, ..Instance::new(TABLE_PROGRAM, no_owner()) };
            let (home, row) = (table.shard(level), Some(instance.to_bytes().into()));
            children
                .entry(home)
                .or_default()
                .insert(records::instance_key(&registry_of(home), &table).into(), row);
        }
        // If this network is itself a restart and has never run an entry, keep the time at which
        // its predecessor stopped.
        let paused_us =
            queue::paused_us(&self.live.states).unwrap_or(self.live.time_us().max(self.cut_us));
        for (id, payer, payment) in requests::ahead(&self.live.states) {
            let (key, row) = (requests::ahead_key(&id, &payer), Some(payment.to_bytes().into()));
            children.entry(payer.shard(level)).or_default().insert(key, row);
        }
        let [newest_us, restarted_us] = [requests::newest_key(), requests::restarted_key()]
            .map(|key| requests::time_us(&self.live.states, &key));
        let mut undistributed = self.live.balance(&self.live.registry);
        let mut inheritances = Vec::new();
        // Handle the first child last, because its registry gets all the money that is left after
        // the other children's deposits and gas.
        while let Some((shard, mut changes)) = children.pop_last() {
            // Store the waiting messages as if a cut of epoch 0 had brought them at time 0. The new
            // network's first log entry adjusts their times, and those of the scheduled calls.
            changes.extend(queue::arrivals(
                Epoch(0),
                0,
                waiting.get(&shard).map_or(&[], Vec::as_slice),
            ));
            let times = [
                (queue::paused_key(), paused_us),
                (requests::newest_key(), newest_us),
                (requests::restarted_key(), restarted_us.max(paused_us)),
            ];
            changes.extend(times.map(|(key, time_us)| (key, Some(time_us.to_bytes().into()))));
            let mut states = build_states(shard, limits, changes);
            let held = if children.is_empty() {
                undistributed
            } else {
                round_and_sum_liabilities(&mut states, limits)
            };
            undistributed = undistributed
                .checked_sub(held)
                .expect("the old registry has held all deposits and the price of all gas");
            let registry = registry_of(shard);
            let mut counters = queue::counters(&self.live.states, &registry);
            counters.balance = held;
            states.set(&queue::counters_key(&registry), Some(&counters.to_bytes().into()));
            let rows = states.iter().map(|(key, value)| (key, value.to_vec())).collect();
            inheritances.push(Inheritance { shard, rows, held });
        }
        inheritances.reverse();
        Ok(inheritances)
    }

    /// Adds a row to the children that inherit it. No child gets derived or obsolete rows. `full`
    /// is the row's full key.
    fn move_row(
        &self,
        full: &[u8],
        value: &[u8],
        level: u8,
        limits: &Limits,
        children: &mut BTreeMap<ShardAddress, Changes>,
    ) -> Result<(), TooMuchGas> {
        let Some((object, key)) = split_address(full) else { return Ok(()) };
        let first_child = self.shard.shards(level).next().unwrap_or(self.shard);
        let mut put = |shard, key: &[u8], row: Option<Bytes>| {
            children.entry(shard).or_default().insert(key.into(), row);
        };
        if object == self.live.registry {
            let homes = match records::subject(key) {
                records::Subject::Object(object) => vec![object.shard(level)],
                records::Subject::Program => self.shard.shards(level).collect(),
                records::Subject::Other => Vec::new(),
            };
            homes
                .into_iter()
                .for_each(|home| put(home, &full_key(&registry_of(home), key), Some(value.into())));
        } else if object != Address::default() {
            let value = if key.starts_with(MEMBERS) {
                Debt::default().to_bytes().into()
            } else {
                value.into()
            };
            put(object.shard(level), full, Some(value));
        } else if full == &*gas::fraction_key() {
            put(first_child, full, Some(value.into()));
        } else if let Some(object) = lanes::object_of(key) {
            put(object.shard(level), full, Some(value.into()));
        } else if let Some((kind, rest)) = key.split_first()
            && let Some((holder, _)) = split_address(rest)
        {
            let home = if holder.is_object() { holder.shard(level) } else { first_child };
            match kind {
                // When an object is removed after its owner is gone, its quota passes to the
                // registry. The first child's registry takes that quota over.
                b'u' if holder == self.live.registry => {
                    put(
                        first_child,
                        &size::quota_key(&registry_of(first_child)),
                        Some(value.into()),
                    );
                }
                _ if holder == self.live.registry => {}
                b'g' => {
                    put(home, full, size::row(&self.repriced(size::value(Some(value)), limits)?))
                }
                b'c' | b'e' | b'm' | b'q' | b's' | b'u' => put(home, full, Some(value.into())),
                _ => {}
            }
        }
        Ok(())
    }

    /// Converts a gas balance so that it is worth as much money at the new fee as it was at the old
    /// fee. The price of gas is proportional to the payment fee.
    fn repriced(&self, gas: Gas, limits: &Limits) -> Result<Gas, TooMuchGas> {
        let (old_fee, new_fee) = (u128::from(self.live.limits.fee().0), u128::from(limits.fee().0));
        let convert = |gas: u64| {
            u64::try_from(u128::from(gas).checked_mul(old_fee)?.checked_div(new_fee)?).ok()
        };
        let (balance, kept) =
            convert(gas.balance).zip(convert(gas.kept)).ok_or(TooMuchGas(self.shard))?;
        Ok(Gas { balance, kept, guests: Debt::default(), ..gas })
    }
}

fn split_address(bytes: &[u8]) -> Option<(Address, &[u8])> {
    bytes.split_first_chunk().map(|(address, rest)| (Address(*address), rest))
}

fn by_holder<T: Canonical + Default>(states: &States, kind: u8) -> Vec<(Address, T)> {
    let prefix = ledger_key(kind, &[]);
    let holder = |key: &[u8]| key.get(prefix.len()..)?.try_into().ok().map(Address);
    states
        .with_prefix(&prefix)
        .filter_map(|(key, value)| Some((holder(&key)?, size::value(Some(value)))))
        .collect()
}

/// Builds a child's state from its inherited rows, and recomputes the storage accounting.
fn build_states(shard: ShardAddress, limits: &Limits, changes: Changes) -> States {
    let storage =
        Storage { table: built_in(shard), registry: registry_of(shard), prices: limits.prices };
    let mut states = States::new();
    charges::enter(&storage, &mut states, changes);

    // Every child gets a copy of every program. A program without a publisher is normally deleted
    // when its last object is removed. If this child has no object of that program, that would
    // never happen, so delete the program here.
    let prefix = records::program_prefix(&storage.registry);
    let programs =
        states.with_prefix(&prefix).filter_map(|(key, _)| key.last_chunk().copied().map(Digest));
    let unused = programs.filter(|program| !states.contains_key(&size::users_key(program)));
    let abandoned: Vec<_> = unused
        .flat_map(|program| records::abandoned(&storage.registry, &states, &program))
        .collect();
    abandoned.iter().for_each(|key| states.set(key, None));

    // Some rows are new and have no quota behind them: the extra copies of programs, and the old
    // built-in table, which becomes an ordinary object. Give their holders the missing storage
    // units without a deposit.
    for (holder, usage) in by_holder::<Usage>(&states, b'b') {
        if storage.prices.is_some() && !storage.is_built_in(&holder) {
            let quota = size::quota(&states, &holder);
            let units = quota.units.max(size::units_for(usage.bytes()));
            states.set(&size::quota_key(&holder), size::row(&Quota { units, ..quota }).as_ref());
        }
    }
    let in_use = by_holder::<Quota>(&states, b'u')
        .iter()
        .map(|(_, quota)| quota.units)
        .fold(0, u32::saturating_add);
    states.set(&size::units_key(), size::row(&in_use).as_ref());
    states
}

/// Returns the money that a registry must hold for the deposits and the gas in `states`.
///
/// The total price of the gas may include a fraction of a base unit (the smallest amount of money),
/// which no account can hold. So this removes just enough gas from the balances to drop that
/// fraction. Together, the holders lose less than one base unit's worth.
fn round_and_sum_liabilities(states: &mut States, limits: &Limits) -> Amount {
    const UNIT: u128 = FEE_GAS as u128;
    let (holders, fee) = (by_holder::<Gas>(states, b'g'), u128::from(limits.fee().0));
    let price: u128 =
        holders.iter().map(|(_, gas)| u128::from(gas.balance).saturating_mul(fee)).sum();
    let mut excess = u64::try_from((price % UNIT).div_ceil(fee.max(1))).unwrap_or(u64::MAX);
    for (holder, gas) in holders {
        let taken = excess.min(gas.balance);
        excess = excess.saturating_sub(taken);
        let left = Gas { balance: gas.balance.saturating_sub(taken), ..gas };
        states.set(&gas::gas_key(&holder), size::row(&left).as_ref());
    }
    let deposits: u128 =
        by_holder::<Quota>(states, b'u').iter().map(|(_, quota)| u128::from(quota.deposit.0)).sum();
    Amount(u64::try_from(deposits.saturating_add(price / UNIT)).unwrap_or(u64::MAX))
}
