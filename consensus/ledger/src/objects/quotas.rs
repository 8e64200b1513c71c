//! Read access to the storage [`Quota`]s and [`Usage`]s of
//! [holders](smt_types::registry), and the audit of their accounting.

use super::charges::charge;
use super::gas::fraction_key;
use super::live::LiveObjects;
use super::price::price_of;
use super::queue::{self, Counters, Queued, Source};
use super::records::{self, program_key, programs_used};
use super::size::{self, Quota, Tally, Usage, Users, units_key, users_key};
use super::state::{Bytes, States, decode, full_key};
use smt_types::gas::FEE_GAS;
use smt_types::{Address, Amount, Canonical, Digest};
use std::collections::BTreeMap;

impl LiveObjects {
    /// Returns the storage that was bought for an object or a key.
    #[must_use]
    pub fn quota(&self, holder: &Address) -> Quota {
        size::quota(&self.states, holder)
    }

    /// Returns how many bytes of storage a holder uses.
    #[must_use]
    pub fn usage(&self, holder: &Address) -> Usage {
        size::usage(&self.states, holder)
    }

    /// Returns the limit on a holder's usage, in bytes.
    #[must_use]
    pub fn capacity(&self, holder: &Address) -> u64 {
        self.storage().capacity(holder, self.quota(holder))
    }

    /// Returns the weight that determines an object's or a key's share of the shard's budget under
    /// load. This is its units of storage, but at least 1.
    ///
    /// The registry's weight is its own storage capacity, in units. It needs a large weight,
    /// because all purchases of storage and gas wait in its single queue. With a small weight, an
    /// attacker could clog that queue in a busy shard for the price of a few fees.
    #[must_use]
    pub fn units(&self, holder: &Address) -> u32 {
        if *holder == self.registry && self.limits.prices.is_some() {
            return size::units_for(self.capacity(holder));
        }
        self.quota(holder).units.max(1)
    }

    /// Returns the units of all quotas together.
    #[must_use]
    pub fn units_in_use(&self) -> u32 {
        size::value(self.states.get(&units_key()))
    }

    /// Returns the deposit for the next unit of storage, or `None` if storage is free or sold out.
    #[must_use]
    pub fn unit_price(&self) -> Option<Amount> {
        price_of(&self.limits.prices?, self.units_in_use(), 1)
    }

    /// Returns the hashes of the first `limit` programs that a key has uploaded in whole or in
    /// part, whether or not they are published.
    #[must_use]
    pub fn uploads(&self, uploader: &Address, limit: usize) -> Vec<Digest> {
        records::uploads(&self.registry, &self.states, uploader, limit)
    }

    /// Recomputes the accounting from all rows, and checks that:
    ///
    /// - each holder's recorded usage equals the cost of its rows and fits its quota;
    /// - the units of all quotas add up to the recorded total, which is within the cap;
    /// - the registry's balance covers all deposits and the price of all gas;
    /// - the counts of queued messages, of unanswered messages and of each program's objects are
    ///   right;
    /// - each object's account covers the balance that its program can spend.
    ///
    /// `account` returns the balance of an account at the newest cut.
    ///
    /// Cost: reads every row.
    ///
    /// # Errors
    /// Describes the first check that fails.
    pub fn audit(&self, account: impl Fn(&Address) -> Amount) -> Result<(), String> {
        let (storage, nothing) = (self.storage(), States::new());
        let (mut tally, mut users) = (Tally::default(), BTreeMap::<Digest, Users>::new());
        for (key, value) in self.states.iter() {
            tally.change(&nothing, None, charge(&storage, &key, value));
            for (program, bytes) in programs_used(&self.registry, &key, value) {
                users.entry(program).or_default().count(bytes, 1);
            }
        }
        // A removed object keeps its record (`instance`) until its rows have been deleted.
        let exists = |holder: &Address| {
            !holder.is_object() || self.has(holder) || self.instance(holder).is_some()
        };
        for (holder, (_, usage)) in &tally.0 {
            let (bytes, capacity) = (usage.bytes(), self.capacity(holder));
            require(exists(holder), || format!("{holder:?} has rows, and is no object"))?;
            require(bytes <= capacity, || format!("{holder:?} uses {bytes} bytes of {capacity}"))?;
        }
        for program in users.keys() {
            let is_there = self
                .states
                .contains_key(full_key(&self.registry, &program_key(program)).as_slice());
            require(is_there, || format!("an object runs {program}, which is not published"))?;
        }
        let users = users
            .iter()
            .map(|(program, count)| (users_key(program), Some(count.to_bytes().into())));
        let owned = self.states.iter().filter_map(|(key, value)| {
            Some((records::ownership_key(&self.registry, &key, value)?, Some(Bytes::default())))
        });
        let counted: BTreeMap<_, _> = tally.rows().chain(users).chain(owned).collect();
        let stored = (*b"bhp").into_iter().flat_map(|kind| self.ledger_rows(kind));
        let stored: BTreeMap<Bytes, Option<Bytes>> =
            stored.map(|(key, row)| (key.into(), Some(row.into()))).collect();
        if let Some(key) =
            counted.keys().chain(stored.keys()).find(|key| counted.get(*key) != stored.get(*key))
        {
            return Err(format!(
                "the row {key:?} has {:?}, counted is {:?}",
                stored.get(key),
                counted.get(key)
            ));
        }
        // In these keys, the holder follows the 32 zero bytes and the letter.
        let holders = |kind| {
            self.ledger_rows(kind)
                .filter_map(|(key, _)| key.get(33..)?.try_into().ok().map(Address))
        };
        let (mut units, mut deposits) = (0u64, 0u128);
        for holder in holders(b'u') {
            require(exists(&holder), || format!("{holder:?} has a quota, and is no object"))?;
            let quota = self.quota(&holder);
            (units, deposits) = (
                units.saturating_add(quota.units.into()),
                deposits.saturating_add(quota.deposit.0.into()),
            );
        }
        let (in_use, cap) =
            (self.units_in_use(), storage.prices.map_or(0, |prices| prices.units_max));
        let is_right = units == u64::from(in_use) && in_use <= cap;
        require(is_right, || {
            format!("quotas have {units} units, {in_use} are on record, and the cap is {cap}")
        })?;
        let held = queue::counters(&self.states, &self.registry).balance;
        // `FEE_GAS` gas costs one fee. So multiply all amounts of money by `FEE_GAS` here, and the
        // price of gas needs no rounding. The row at `fraction_key` has the rounding remainder that
        // the registry still owes to the fee account, in the same scale.
        let mut owed = deposits
            .saturating_mul(FEE_GAS.into())
            .saturating_add(size::value(self.states.get(&fraction_key())));
        for holder in holders(b'g') {
            require(exists(&holder), || format!("{holder:?} has gas, and is no object"))?;
            owed = owed.saturating_add(
                u128::from(self.gas(&holder).balance).saturating_mul(self.limits.fee().0.into()),
            );
        }
        let owed = owed.div_ceil(FEE_GAS.into());
        require(u128::from(held.0) >= owed, || {
            format!("the registry has {held} for deposits and gas of {owed}")
        })?;
        let is_message = |queued: &Queued| matches!(queued.source, Source::Message(_));
        let queued =
            self.ledger_rows(b'q').filter_map(|(_, row)| decode(row)).filter(is_message).count();
        let indexed = queue::messages(&self.states).count();
        require(queued == indexed, || {
            format!("the queues have {queued} messages, and their index has {indexed}")
        })?;
        holders(b'c').try_for_each(|object| {
            let (Counters { balance, pending, .. }, account) =
                (queue::counters(&self.states, &object), account(&object));
            let counted = self.pending_messages(&object).count();
            require(counted == pending as usize, || {
                format!("{object:?} has miscounted its messages")
            })?;
            require(exists(&object), || format!("{object:?} has counters, and is no object"))?;
            require(balance <= account, || {
                format!("{object:?} can spend {balance}, and its account has {account}")
            })
        })
    }

    /// Returns the ledger's own rows with the letter `kind`: `b` for usages, `c` for balances and
    /// counters, `g` for gas, `h` for the index of owned objects, `p` for the counts of a program's
    /// objects, `q` for queued calls, and `u` for quotas.
    fn ledger_rows(&self, kind: u8) -> impl Iterator<Item = (Vec<u8>, &[u8])> {
        self.states.with_prefix(full_key(&Address::default(), &[kind]))
    }
}

fn require(holds: bool, otherwise: impl FnOnce() -> String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(otherwise()) }
}
