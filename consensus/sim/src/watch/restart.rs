//! Invariant 36: a new genesis keeps all money and all that was final, and repeats nothing.
//!
//! If the newest cut of every shard has survived, the plain ledger makes the last cut too, and all
//! accounts have to agree. If stores are lost, the watch replays the payments that still count and
//! the adjustments, and no key may end up with less. A new watch then begins with the start states.

use super::{Broken, Check, Watch};
use crate::hold;
use crate::shape::Shape;
use smt_consensus::Ledger as _;
use smt_consensus::ports::Executed;
use smt_ledger::ShardLedger;
use smt_ledger::objects::registry_of;
use smt_restart::{LastCut, Report};
use smt_types::{
    Address, Canonical as _, LogPoint, Payment, PaymentId, ShardAddress, SignedPayment,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The invariant's name.
pub const NAME: &str = "36 a restart keeps what was final";

/// The balances and next seqs of accounts.
type Accounts = BTreeMap<Address, (i128, u64)>;

/// The state from which a restart continues a shard, and the end of its log.
type Base = (ShardLedger, LogPoint);

impl Watch {
    /// The payments that a last cut has made.
    fn made(&self, cut: &LastCut) -> Result<Vec<Payment>, Broken> {
        let known = |made: &SignedPayment| {
            hold!(
                NAME,
                self.payments.contains_key(&made.payment.id()),
                "nobody has signed {made:?}"
            );
            Ok(made.payment.clone())
        };
        cut.bodies().flat_map(|body| &body.payments).map(known).collect()
    }

    /// Whether a payment is in a cut that the restart has kept.
    fn is_kept(&self, payment: &Payment, report: &Report) -> bool {
        let shard = payment.payer.address().shard(self.shape.level);
        self.model
            .joined
            .get(&payment.id())
            .is_some_and(|epoch| epoch.0 <= report.shards[shard.index() as usize].epoch)
    }

    /// The payments in the cuts that the restart has kept.
    fn kept<'a>(&'a self, report: &'a Report) -> impl Iterator<Item = &'a Payment> {
        let signed = self.payments.values().map(|signed| &signed.payment);
        signed.filter(|payment| self.is_kept(payment, report))
    }

    /// Every final payment counts, unless the report has a doubt about some shard. Another shard
    /// may have lost the money that funded it.
    pub(crate) fn keeps_finals(&self, cut: &LastCut) -> Check {
        let (report, listed) = (&cut.report, self.made(cut)?);
        let made: BTreeSet<PaymentId> = listed.iter().map(Payment::id).collect();
        hold!(NAME, made.len() == listed.len(), "the last cut makes a payment twice");
        let has_doubt = report.shards.iter().any(|end| end.doubt.is_some());
        for (id, signed) in &self.payments {
            let is_kept = self.is_kept(&signed.payment, report);
            hold!(NAME, !(is_kept && made.contains(id)), "the last cut repeats {id}");
            hold!(
                NAME,
                has_doubt || is_kept || made.contains(id) || !self.finals.contains(id),
                "{id} was final, and is lost"
            );
        }
        hold!(
            NAME,
            has_doubt || report.discrepancies.is_empty(),
            "no store is missing, and yet: {:?}",
            report.discrepancies
        );
        Ok(())
    }

    /// The accounts of a network without objects, from its genesis, the payments that count and the
    /// adjustments. It leaves the seqs at 0. Returns `None` if the adversary has paid an object all
    /// the same, because the money may have come back.
    pub(crate) fn replayed(&self, cut: &LastCut) -> Result<Option<Accounts>, Broken> {
        let report = &cut.report;
        if self.kept(report).any(|payment| payment.payee.is_object()) {
            return Ok(None);
        }
        let genesis = &self.shape.genesis;
        let mut accounts: Accounts = genesis
            .accounts
            .iter()
            .map(|(address, amount)| (*address, (amount.0.into(), 0)))
            .collect();
        for payment in self.kept(report).chain(&self.made(cut)?) {
            let (payer, amount) = (payment.payer.address(), i128::from(payment.amount.0));
            let fees = genesis
                .fee_account(payer.shard(genesis.level))
                .map(|collector| (collector, genesis.limits.fee().0.into()));
            for (payee, amount) in fees.into_iter().chain([(payment.payee, amount)]) {
                accounts.entry(payer).or_default().0 -= amount;
                accounts.entry(payee).or_default().0 += amount;
            }
        }
        for (address, amount) in &report.adjustments {
            accounts.entry(Address::parse(address).unwrap().1).or_default().0 +=
                amount.parse::<i128>().unwrap();
        }
        Ok(Some(accounts))
    }

    /// Runs a shard's entries of the last cut, and closes its books of gas after them. Returns the
    /// results, and what the registry owes the fee account.
    fn run_last_entries(
        &mut self,
        cut: &LastCut,
        base: &ShardLedger,
        log: LogPoint,
    ) -> Result<(Vec<Executed>, u128), Broken> {
        let shard = base.shard();
        let entries = cut.entries.iter().filter(|(of, _)| *of == shard);
        let entries: Vec<_> = entries.map(|(_, entry)| Arc::new(entry.clone())).collect();
        let last = entries.last().map(|entry| &entry.signed.header);
        let end = last
            .map_or(log, |header| LogPoint { position: header.position, entry: header.digest() });
        let (mut copy, mut executed) = (base.clone(), Vec::new());
        for entry in &entries {
            let (done, changes) = copy.lend_objects().run(std::slice::from_ref(entry));
            copy.return_objects(changes);
            executed.extend(done);
        }
        self.gas.runs_entries(base, &Vec::from_iter(entries.into_iter().zip(executed.clone())))?;
        let fee = self.gas.cut_at(shard, end)?;
        self.gas.end_at(shard, end);
        Ok((executed, fee))
    }

    /// Brings only the books of gas to the last cut, for a restart that has lost cuts or stores.
    pub(crate) fn close_books(&mut self, cut: &LastCut, bases: Vec<Base>) -> Check {
        for (base, log) in bases {
            self.gas.forget_cuts(base.shard());
            self.run_last_entries(cut, &base, log)?;
        }
        Ok(())
    }

    /// Makes the last cut in the plain ledger, and returns its accounts. `bases` has the ledger of
    /// each shard at its newest cut.
    pub(crate) fn last_cut(&mut self, cut: &LastCut, bases: Vec<Base>) -> Result<Accounts, Broken> {
        let mut gas_fees = Vec::new();
        for (base, log) in bases {
            let shard = base.shard();
            let (executed, gas_fee) = self.run_last_entries(cut, &base, log)?;
            for ran in executed.iter().flat_map(|executed| &executed.ran) {
                let node = self.shape.network.seats(shard).next().unwrap();
                self.outcome(node, &ran.id.0.0, &(ran.ordinal, ran.outcome.clone()).to_bytes())?;
                self.model.objects.ran(
                    (shard, ran.ordinal),
                    ran.outcome.is_ok(),
                    ran.outputs.clone(),
                )?;
            }
            gas_fees.push((shard, gas_fee as i128));
        }
        let made = self.made(cut)?;
        self.model.last_cut(&made.iter().collect::<Vec<_>>(), &gas_fees)?;
        self.model.objects.are_kept(&cut.waiting)?;
        Ok(self
            .model
            .accounts_of(ShardAddress::ROOT)
            .map(|(address, account)| (*address, (account.balance, account.next)))
            .collect())
    }

    /// The watch of the network that continues this one. `is_exact`: [`Watch::last_cut`] has been
    /// made.
    pub(crate) fn successor(
        &self,
        shape: Arc<Shape>,
        cut: &LastCut,
        is_exact: bool,
    ) -> Result<Watch, Broken> {
        let (mut next, report) = (Watch::new(shape.clone()), &cut.report);
        next.ids = self.ids_after_restart(self.kept(report), &self.made(cut)?)?;
        next.payments = self.payments.clone();
        next.model.fees = self.model.fees.clone();
        next.model.objects.inherit(&cut.waiting, is_exact.then_some(&self.model.objects));
        next.gas.inherit(&self.gas, &shape);
        Ok(next)
    }

    /// The start states have these accounts, but for the money that a split moves between
    /// registries. Seqs count only if `has_seqs`. If some money exists twice (`has_surplus`), an
    /// account may have more than expected.
    pub(crate) fn starts_with(
        &self,
        expected: &Accounts,
        old_level: u8,
        has_seqs: bool,
        has_surplus: bool,
    ) -> Check {
        let registries: BTreeMap<Address, Address> = self
            .shape
            .shards
            .iter()
            .map(|shard| (registry_of(*shard), registry_of(shard.prefix(old_level).unwrap())))
            .collect();
        let mut differences = expected.clone();
        for (address, account) in self.model.accounts_of(ShardAddress::ROOT) {
            let (balance, next) =
                differences.entry(*registries.get(address).unwrap_or(address)).or_default();
            *balance -= account.balance;
            *next = if has_seqs { next.abs_diff(account.next) } else { 0 };
        }
        differences
            .retain(|_, difference| *difference != (0, 0) && !(has_surplus && difference.0 < 0));
        hold!(
            NAME,
            differences.is_empty(),
            "the start states lack these balances and seqs: {differences:?}"
        );
        Ok(())
    }
}

/// The last epochs explain the start states. They adjust a key only by what the operators have
/// decided, and an object only if a split moves a registry's money or a refund is taken back.
pub(crate) fn explains(cut: &LastCut, next: &Shape, is_exact: bool) -> Check {
    let (_, start) = cut.continue_in(next.genesis.clone()).map_err(|it| (NAME, it.to_string()))?;
    let levels = [cut.old_genesis().level, next.level];
    let is_split_registry = |object: Address| {
        levels[0] < levels[1]
            && levels.iter().any(|level| object == registry_of(object.shard(*level)))
    };
    for credit in start.last_epochs.iter().flat_map(|last| &last.body.credits) {
        let Some(change) = credit.adjustment() else { continue };
        let decided = cut.report.adjustments.get(&credit.payee.to_bech32(cut.old_genesis().hrp()));
        let is_explained = match credit.payee.is_object() {
            true => !is_exact || is_split_registry(credit.payee),
            false => decided == Some(&change.to_string()),
        };
        hold!(NAME, is_explained, "no posting explains {credit:?}");
    }
    Ok(())
}
