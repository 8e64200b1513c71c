//! The final step of a restart: derives the new network's genesis, and the accounts and objects
//! with which each of its shards starts.

use crate::error::RestartError;
use crate::last_cut::LastCut;
use crate::last_epoch::LastEpoch;
use smt_ledger::objects::{Inheritance, registry_of};
use smt_ledger::{Account, Contents, ShardLedger};
use smt_types::genesis::{Ancestor, LastHeader, Predecessor};
use smt_types::{Address, Amount, Bounded, Genesis, ShardAddress};
use std::collections::{BTreeMap, BTreeSet};

/// The number of log positions that a restart skips.
///
/// An object's address is derived from the ordinal of the operation that created it. Log entries
/// that were lost in the restart may have created objects, and users may still send money to those
/// addresses. If the new network reused their ordinals, a stranger could create an object at such
/// an address and collect the money.
pub const POSITION_GAP: u64 = 1 << 32;

/// What a restarted network starts from, beside its genesis.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Start {
    /// The accounts and objects of each new shard, in shard order.
    pub states: Vec<Contents>,
    /// The last epoch of each old shard, in shard order.
    pub last_epochs: Vec<LastEpoch>,
}

fn refused(why: impl Into<String>) -> RestartError {
    RestartError::Successor(why.into())
}

impl LastCut {
    /// Returns the genesis of the old network.
    #[must_use]
    pub fn old_genesis(&self) -> &Genesis {
        &self.genesis
    }

    /// Turns `genesis` into a continuation of the old network, and returns it with what its
    /// nodes start from. The caller sets the new network's id afterwards.
    ///
    /// Any balances that `genesis` lists are added to the old ones, which only a development copy
    /// may do.
    ///
    /// # Errors
    /// [`RestartError::Successor`] if the new network cannot take the state over.
    pub fn continue_in(&self, mut genesis: Genesis) -> Result<(Genesis, Start), RestartError> {
        self.check_successor(&genesis)?;
        let (old, level) = (&self.genesis, genesis.level);
        genesis.rules = genesis.rules.max(self.rules);
        let mut accounts = self.accounts.clone();
        for (address, amount) in std::mem::take(&mut genesis.accounts).iter() {
            update_balance(&mut accounts, *address, |balance| balance.checked_add(*amount))?;
        }
        let mut waiting: BTreeMap<_, Vec<_>> = BTreeMap::new();
        self.waiting.iter().for_each(|credit| {
            waiting.entry(credit.payee.shard(level)).or_default().push(credit.clone())
        });

        // The money that the old registry holds for a new shard's deposits and gas (`held`) moves
        // to that shard's registry.
        let mut inheritances = Vec::new();
        for (parent, stopped) in &self.objects {
            for inheritance @ Inheritance { shard, held, .. } in
                stopped.divide(level, &genesis.limits, &waiting)?
            {
                update_balance(&mut accounts, registry_of(*parent), |balance| {
                    balance.checked_sub(held)
                })?;
                update_balance(&mut accounts, registry_of(shard), |balance| {
                    balance.checked_add(held)
                })?;
                inheritances.push((inheritance, stopped.position().saturating_add(POSITION_GAP)));
            }
        }
        let last_epochs = self.last_epochs(&mut accounts)?;
        let kept = accounts
            .into_iter()
            .filter_map(|(address, account)| Some((address, account.kept_at(&address)?)));
        let (mut accounts, mut states, mut starts) = (kept.peekable(), Vec::new(), Vec::new());
        for (Inheritance { shard, rows, .. }, position) in inheritances {
            let own =
                std::iter::from_fn(|| accounts.next_if(|(address, _)| shard.contains(address)));
            let contents = Contents { accounts: own.collect(), rows };
            let ledger = ShardLedger::from_contents(&genesis, shard, contents.clone(), position)?;
            check_start(shard, &ledger, &genesis)?;
            starts.push(ledger.start_state());
            states.push(contents);
        }

        let last_headers = last_epochs.iter().map(|LastEpoch { header, .. }| LastHeader {
            epoch: header.epoch,
            digest: header.digest(),
            time_us: header.dense.time_us,
        });
        let parent = Ancestor {
            network: old.network,
            genesis_hash: self.genesis_hash,
            fee: old.limits.fee(),
            level: old.level,
            last_headers: Bounded::truncated(last_headers.collect()),
        };
        let ancestors = Bounded::new([&[parent], old.ancestors()].concat());
        // A development copy never takes the shielded pool over, because private transfers made in
        // the copy would also be valid in the original.
        let has_pool = old.pool.is_some() && !genesis.is_development();
        if has_pool {
            genesis.pool.clone_from(&old.pool);
        }
        genesis.predecessor = Some(Box::new(Predecessor {
            ancestors: ancestors.map_err(|_| refused("it has been restarted too often"))?,
            starts: Bounded::truncated(starts),
            pool: has_pool.then(|| old.pool_origin(self.genesis_hash)),
        }));
        Ok((genesis, Start { states, last_epochs }))
    }

    fn last_epochs(
        &self,
        accounts: &mut BTreeMap<Address, Account>,
    ) -> Result<Vec<LastEpoch>, RestartError> {
        let old = &self.genesis;
        let mut by_shard: BTreeMap<_, BTreeMap<_, _>> = BTreeMap::new();
        for (address, account) in std::mem::take(accounts) {
            by_shard.entry(address.shard(old.level)).or_default().insert(address, account);
        }
        // Date the last epochs at about the time when the network stopped, even for a shard that
        // died earlier. The median keeps one forged time from moving the dates of all shards.
        let mut times = Vec::from_iter(self.drafts.iter().map(|draft| draft.newest_us(old)));
        times.sort_unstable();
        let stopped_us = times.get(times.len() / 2).copied().unwrap_or(0);
        let mut epochs = Vec::new();
        for (shard, draft) in ShardAddress::all(old.level).zip(&self.drafts) {
            let mut own = by_shard.remove(&shard).unwrap_or_default();
            let time_us = draft.newest_us(old).max(stopped_us).saturating_add(1);
            epochs.push(draft.finish(old, &mut own, time_us)?);
            accounts.extend(own);
        }
        Ok(epochs)
    }

    /// Checks that the genesis `new` may continue the old network. It must not create money, make
    /// money unspendable, drop a guarantee that users rely on, or reuse a replica's key. A
    /// development network is exempt from all but the first two checks below.
    fn check_successor(&self, new: &Genesis) -> Result<(), RestartError> {
        let old = &self.genesis;
        if new.level < old.level {
            return Err(refused(format!(
                "it needs at least {} shards, because shards can split but not merge",
                old.committees.len()
            )));
        }
        if new.limits.prices.is_some() != old.limits.prices.is_some() {
            return Err(refused(
                "prices can change, but a network cannot begin or cease to have them",
            ));
        }
        if new.is_development() {
            return Ok(());
        }
        if new.kind() != old.kind() {
            return Err(refused(format!(
                "the old one is a {} network, and its kind cannot change",
                old.kind()
            )));
        }
        if !new.accounts.is_empty() {
            return Err(refused(
                "a restart makes no money, so remove the table [accounts] and the faucet's balance",
            ));
        }
        if old.is_closed() && !new.is_closed() {
            return Err(refused(
                "the users of a closed network rely on its privacy, so set `closed = true`",
            ));
        }
        let changes_pool_key =
            new.pool.as_ref().is_some_and(|pool| Some(pool) != old.pool.as_ref());
        if old.pool.is_some() && (new.is_closed() || changes_pool_key) {
            return Err(refused(
                "the outputs in the shielded pool need an open network and the old key, so remove \
                 `closed` and `pool_key`",
            ));
        }
        let served: BTreeSet<_> = self.served.iter().map(|keys| keys.ed25519).collect();
        if new
            .committees
            .iter()
            .flat_map(|members| members.iter())
            .any(|keys| served.contains(&keys.ed25519))
        {
            return Err(refused(
                "a key has had a seat before. Each operator makes new keys with `smt-node genesis \
                 operator`",
            ));
        }
        Ok(())
    }
}

fn update_balance(
    accounts: &mut BTreeMap<Address, Account>,
    address: Address,
    how: impl FnOnce(Amount) -> Option<Amount>,
) -> Result<(), RestartError> {
    let account = accounts.entry(address).or_default();
    account.balance =
        how(account.balance).ok_or_else(|| refused("a balance would be negative or too large"))?;
    Ok(())
}

fn check_start(
    shard: ShardAddress,
    ledger: &ShardLedger,
    genesis: &Genesis,
) -> Result<(), RestartError> {
    let in_use = ledger.live_objects().units_in_use();
    if genesis.limits.prices.is_some_and(|prices| in_use > prices.units_max) {
        return Err(refused(format!(
            "shard {shard} would hold {in_use} units of storage, so raise limits.units"
        )));
    }
    ledger
        .audit_objects()
        .map_err(|fault| refused(format!("the objects of shard {shard} are inconsistent: {fault}")))
}
