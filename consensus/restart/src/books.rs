//! The accounts of the whole network during the [last cut](crate::LastCut).
//!
//! Each shard starts from its [base state](crate::base::Base). All shards are handled together
//! here, so every credit reaches its payee at once.
//!
//! A key is debited only for a payment that it has signed and can fund. A credit in another shard
//! is no such proof, because that shard may have invented it.

use crate::report::Reason;
use smt_ledger::Account;
use smt_types::credit::{Content, Credit};
use smt_types::{Address, Amount, Genesis, PaymentId, Seq, ShardAddress, Slot};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The most seqs that a payment may skip. Each becomes a void slot in the history, so one forged
/// receipt could otherwise exhaust the memory.
const SKIPPED_MAX: u64 = 1 << 20;

/// The strength of the evidence for a payment, weakest first. If two payments have the same payer
/// and seq, the last cut executes the payment with the stronger evidence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Assurance {
    /// A quorum has voted for the payment.
    Certified,
    /// The payment has a receipt, or is in a lost cut.
    Final,
    /// The payee's shard has already credited the payment.
    Credited,
}

/// An account during the last cut: its balance in base units, and its next seq.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Position {
    pub(crate) balance: i128,
    pub(crate) next_seq: Seq,
}

/// All accounts, and the payments that are candidates for the last cut. A payment is represented as
/// a `Credit` here, even within one shard.
pub(crate) struct Books<'a> {
    pub(crate) genesis: &'a Genesis,
    pub(crate) accounts: BTreeMap<Address, Position>,
    /// The *early* credits: those that a payee's base state has received, although the sender's
    /// base state has not sent them. If the last cut sends them again, they must not be delivered a
    /// second time.
    early: BTreeMap<PaymentId, Vec<Credit>>,
    /// The proposed payments that have not been made yet, by slot.
    candidates: BTreeMap<Slot, BTreeMap<PaymentId, (Assurance, Credit)>>,
    /// The slots that a lost cut must have voided, unless it gave them to other payments.
    pub(crate) voided: BTreeSet<Slot>,
    /// The messages and replies that have been credited to objects, in order.
    pub(crate) brought: Vec<Credit>,
    pub(crate) made: Vec<Credit>,
    /// The seqs of each payer that were skipped to make a later payment.
    pub(crate) skipped: Vec<(Address, Range<u64>)>,
    /// The credits that each shard's history has to record, apart from its fees.
    pub(crate) recorded: BTreeMap<ShardAddress, Vec<Credit>>,
    pub(crate) fees: BTreeMap<ShardAddress, Amount>,
}

impl<'a> Books<'a> {
    pub(crate) fn new(genesis: &'a Genesis, early: Vec<Credit>) -> Books<'a> {
        let mut by_id: BTreeMap<_, Vec<_>> = BTreeMap::new();
        early.into_iter().for_each(|credit| by_id.entry(credit.payment).or_default().push(credit));
        let (accounts, candidates, voided, brought, made, skipped, recorded, fees) =
            Default::default();
        Books {
            genesis,
            accounts,
            early: by_id,
            candidates,
            voided,
            brought,
            made,
            skipped,
            recorded,
            fees,
        }
    }

    pub(crate) fn open(&mut self, accounts: &[(Address, Account)]) {
        let position = |account: &Account| Position {
            balance: account.balance.0.into(),
            next_seq: account.next_seq,
        };
        self.accounts
            .extend(accounts.iter().map(|(address, account)| (*address, position(account))));
    }

    pub(crate) fn position(&self, address: &Address) -> Position {
        self.accounts.get(address).copied().unwrap_or_default()
    }

    pub(crate) fn add(&mut self, address: Address, amount: i128) {
        if amount != 0 {
            let balance = &mut self.accounts.entry(address).or_default().balance;
            *balance = balance.saturating_add(amount);
        }
    }

    fn debit(&mut self, address: Address, amount: Amount) {
        self.add(address, i128::from(amount.0).saturating_neg());
    }

    /// Moves a fee from `payer` to the fee account of the payer's shard in the old network. Does
    /// nothing if that shard has no fee account.
    pub(crate) fn charge(&mut self, payer: Address, fee: Amount) {
        let shard = payer.shard(self.genesis.level);
        if let Some(collector) = self.genesis.fee_account(shard) {
            self.debit(payer, fee);
            self.add(collector, fee.0.into());
            let sum = self.fees.entry(shard).or_default();
            *sum = sum.checked_add(fee).expect("one cut collects less than all money");
        }
    }

    pub(crate) fn send(&mut self, credit: Credit) {
        if credit.payer.is_object() && credit.is_recorded() {
            self.record(credit.payer, &credit);
        }
        self.debit(credit.payer, credit.amount);
        self.charge(credit.payer, credit.fee(self.genesis.limits.fee()));
        self.deliver(credit);
    }

    /// Credits the payee, unless its shard has done so already.
    pub(crate) fn deliver(&mut self, credit: Credit) {
        if self.take_early(&credit.payment, |early| *early == credit).is_none() {
            let level = self.genesis.level;
            if credit.has_money() && credit.payer.shard(level) != credit.payee.shard(level) {
                self.record(credit.payee, &credit);
            }
            self.add(credit.payee, credit.amount.0.into());
            self.brought.extend(Some(credit).filter(|credit| credit.payee.is_object()));
        }
    }

    fn record(&mut self, account: Address, credit: &Credit) {
        self.recorded.entry(account.shard(self.genesis.level)).or_default().push(credit.clone());
    }

    fn take_early(&mut self, id: &PaymentId, is_match: impl Fn(&Credit) -> bool) -> Option<Credit> {
        let credits = self.early.get_mut(id)?;
        credits.iter().position(is_match).map(|index| credits.remove(index))
    }

    /// Returns the credits that payees have received, but for which no payer has been debited.
    pub(crate) fn uncovered(&self) -> impl Iterator<Item = &Credit> {
        self.early.values().flatten()
    }

    /// Returns whether the payer has already used the credit's seq, and so cannot have sent the
    /// credit in a lost cut.
    pub(crate) fn has_used_seq(&self, Credit { payer, seq, .. }: &Credit) -> bool {
        let is_skipped = self.skipped.iter().any(|(of, seqs)| of == payer && seqs.contains(&seq.0));
        *seq < self.position(payer).next_seq && !is_skipped
    }

    /// Takes back the money of a message that has already been refunded, and returns whether it
    /// did. The caller then drops the message.
    ///
    /// An object that refuses a message returns the attached money to the sender. If that happened
    /// in a lost cut, the sender's base state can have the refund, while the object's base state
    /// still has the message and its money. The money would then exist twice, so the object is
    /// debited.
    pub(crate) fn reclaim_if_refused(&mut self, message: &Credit) -> bool {
        let is_refusal = |reply: &Credit| {
            matches!(reply.content, Content::Refusal(..))
                && *reply == message.reply(message.amount, reply.content.clone())
        };
        let refusal = self.take_early(&message.payment.reply(), is_refusal);
        refusal.inspect(|refusal| self.debit(refusal.payer, refusal.amount)).is_some()
    }

    pub(crate) fn propose(&mut self, payment: Credit, assurance: Assurance) {
        let is_early = self.early.get(&payment.payment).is_some_and(|all| all.contains(&payment));
        let assurance = if is_early { Assurance::Credited } else { assurance };
        let rivals =
            self.candidates.entry(Slot { payer: payment.payer, seq: payment.seq }).or_default();
        rivals.insert(payment.payment, (assurance, payment));
    }

    /// Makes the proposed payments in the order of each payer's seqs, as far as they are funded.
    /// Returns the remaining payments, each with the reason why it was left out.
    pub(crate) fn make_payments(&mut self) -> Vec<(Credit, Reason)> {
        let all: BTreeSet<Address> = self.candidates.keys().map(|slot| slot.payer).collect();
        loop {
            self.make_funded(all.clone());
            // A payment may be unfunded because its money arrived in a lost cut. Skip it if the
            // payer has a later payment that is final and funded.
            let is_due = |(assurance, it): &(Assurance, Credit)| {
                *assurance > Assurance::Certified && self.funds(it)
            };
            let due = Vec::from_iter(all.iter().filter_map(|it| self.winners(*it).find(is_due)));
            if due.is_empty() {
                break;
            }
            due.into_iter().for_each(|(_, payment)| self.make(payment));
        }
        let mut left_out = Vec::new();
        for (slot, rivals) in self.candidates.iter().filter(|(_, rivals)| !rivals.is_empty()) {
            let next = self.next_payment(slot.payer).map(|payment| payment.seq);
            let reason = if slot.seq < self.position(&slot.payer).next_seq {
                Reason::SeqTaken
            } else if self.winner(slot).is_none() {
                Reason::Contested
            } else if next == Some(slot.seq) {
                Reason::Unfunded
            } else {
                Reason::EarlierMissing
            };
            left_out.extend(rivals.values().map(|(_, payment)| (payment.clone(), reason)));
        }
        left_out
    }

    /// Makes the next payments of these payers as long as they are funded, and then any payments
    /// that this money funds in turn.
    fn make_funded(&mut self, mut payers: BTreeSet<Address>) {
        while let Some(payer) = payers.pop_first() {
            if let Some(payment) = self.next_payment(payer).filter(|it| self.funds(it)) {
                let collector = self.genesis.fee_account(payer.shard(self.genesis.level));
                payers.extend([payer, payment.payee].into_iter().chain(collector));
                self.make(payment);
            }
        }
    }

    fn funds(&self, payment: &Credit) -> bool {
        let cost = i128::from(payment.amount.0).saturating_add(self.genesis.limits.fee().0.into());
        self.position(&payment.payer).balance >= cost
    }

    /// Returns the strongest candidate at each of a payer's unused seqs, in order.
    fn winners(&self, payer: Address) -> impl Iterator<Item = (Assurance, Credit)> {
        let next = self.position(&payer).next_seq;
        let end = Seq(next.0.saturating_add(SKIPPED_MAX));
        let own = self.candidates.range(Slot { payer, seq: next }..Slot { payer, seq: end });
        own.filter_map(|(slot, _)| self.winner(slot))
    }

    /// Returns the payment that `payer` makes next if it is funded.
    ///
    /// It may skip seqs that have no payment, if lost cuts have evidently decided them. That is so
    /// if they are known to be void, or if a later payment is final.
    fn next_payment(&self, payer: Address) -> Option<Credit> {
        let (next_seq, mut winners) = (self.position(&payer).next_seq, self.winners(payer));
        let (assurance, payment) = winners.next()?;
        let is_void = |seq| self.voided.contains(&Slot { payer, seq: Seq(seq) });
        let may_skip = (next_seq.0..payment.seq.0).all(is_void)
            || assurance > Assurance::Certified
            || winners.any(|(later, _)| later > Assurance::Certified);
        may_skip.then_some(payment)
    }

    /// Returns the payment with the strongest evidence for a slot. Returns `None` if two are
    /// equally strong, which can happen only after a fork.
    fn winner(&self, slot: &Slot) -> Option<(Assurance, Credit)> {
        let rivals = self.candidates.get(slot)?;
        let strongest = rivals.values().map(|(assurance, _)| *assurance).max()?;
        let mut winners = rivals.values().filter(|(assurance, _)| *assurance == strongest);
        winners.next().filter(|_| winners.next().is_none()).cloned()
    }

    fn make(&mut self, payment: Credit) {
        self.candidates
            .entry(Slot { payer: payment.payer, seq: payment.seq })
            .or_default()
            .remove(&payment.payment);
        let next_seq = &mut self.accounts.entry(payment.payer).or_default().next_seq;
        let skipped = next_seq.0..payment.seq.0;
        *next_seq = Seq(payment.seq.0.saturating_add(1));
        self.skipped.extend((!skipped.is_empty()).then_some((payment.payer, skipped)));
        self.made.push(payment.clone());
        self.send(payment);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::registry::registry_of;
    use smt_types::{Bounded, Digest, NetworkId};

    #[test]
    fn a_forged_refusal_cannot_debit_the_key_that_it_names() {
        let genesis = Genesis::development(NetworkId(1), 0, Bounded::default(), Bounded::default());
        let (sender, stranger) = (Address([1; 32]), Address([2; 32]));
        let message = Credit {
            payer: sender,
            seq: Seq(0),
            payment: PaymentId(Digest([3; 32])),
            payee: registry_of(ShardAddress::ROOT),
            amount: Amount(400),
            content: Content::default(),
        };
        let refusal = message.refused("no", "");
        let mut books = Books::new(&genesis, vec![Credit { payer: stranger, ..refusal.clone() }]);
        assert!(!books.reclaim_if_refused(&message));
        assert_eq!(books.position(&stranger).balance, 0);
        assert!(Books::new(&genesis, vec![refusal]).reclaim_if_refused(&message));
    }
}
