//! Invariant 18: each payment and message for an object reaches its program once and in order, or goes back. So does a payment that
//! the program refuses. No more arrivals wait than genesis allows, and a return never goes back again.

use crate::hold;
use crate::watch::Check;
use crate::watch::model::Outgoing;
use smt_types::credit::{Content, Credit};
use smt_types::log::position_of;
use smt_types::operation::Notes;
use smt_types::{Address, Amount, CutValue, Limits, PaymentId, Seq, ShardAddress};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem::take;

/// The invariant's name.
pub const NAME: &str = "18 exactly-once delivery";

/// What is on its way to and from objects.
#[derive(Clone, Debug, Default)]
pub struct Objects {
    arrivals_max: usize,
    /// Whether quotas are so small that a queue can be full.
    has_quotas: bool,
    /// Payments of keys to objects, without seq and memo.
    signed: BTreeMap<PaymentId, Credit>,
    /// What the cut that is being executed has credited to objects.
    brought: Vec<Credit>,
    /// How many arrivals wait at the newest cut of each shard.
    arrivals: BTreeMap<ShardAddress, usize>,
    /// What cuts have credited to each, and its program has not seen.
    waiting: BTreeMap<Address, VecDeque<Credit>>,
    /// What has come back to each without a call: money, and messages.
    folded: BTreeMap<Address, (u64, u64)>,
    /// Of each operation that has run, by shard and ordinal.
    notes: BTreeMap<(ShardAddress, u64), Notes>,
    /// What operations have sent, and no cut holds.
    uncut: BTreeMap<(ShardAddress, u64), Vec<Credit>>,
    /// All that objects have sent, and all returns.
    pub(super) sent: BTreeMap<PaymentId, Credit>,
    /// How many payments and messages programs have seen.
    pub delivered: u64,
    /// How many have gone back because too many were waiting.
    pub overflowed: u64,
}

/// Whether a key of the objects' state is that of an arrival.
pub(super) fn is_arrival(key: &[u8]) -> bool {
    key.strip_prefix(&[0; 32]).is_some_and(|rest| rest.starts_with(b"a"))
}

fn is_return(credit: &Credit) -> bool {
    matches!(credit.content, Content::Returned(_) | Content::Undelivered(_))
}

impl Objects {
    pub(super) fn new(limits: Limits) -> Objects {
        Objects {
            arrivals_max: limits.arrivals_max as usize,
            has_quotas: limits.prices.is_some(),
            ..Objects::default()
        }
    }

    /// A cut has debited an account.
    pub(super) fn paid(&mut self, payer: Address, (payment, payee, amount): Outgoing) {
        if payee.is_object() && !payer.is_object() {
            let (seq, amount, content) = (Seq(0), Amount(amount), Content::default());
            self.signed.insert(payment, Credit { payer, seq, payment, payee, amount, content });
        }
    }

    /// A cut has credited an account.
    pub(super) fn credited(&mut self, (id, payee, _): Outgoing) {
        if payee.is_object() {
            self.brought.push(self.signed.get(&id).unwrap_or_else(|| &self.sent[&id]).clone());
        }
    }

    /// A cut has credited all that it brings, and its log has `delivered` so many arrivals. Returns what it sends back.
    pub(super) fn admit(&mut self, shard: ShardAddress, delivered: usize) -> Vec<Credit> {
        let arrivals = self.arrivals.entry(shard).or_default();
        *arrivals -= delivered;
        let brought = take(&mut self.brought);
        let payments = brought.iter().filter(|credit| credit.is_payment());
        let messages = brought.iter().filter(|credit| matches!(credit.content, Content::Message(..)));
        let room = self.arrivals_max.saturating_sub(*arrivals);
        let admitted: BTreeSet<PaymentId> = payments.chain(messages).take(room).map(|credit| credit.payment).collect();
        *arrivals += admitted.len();
        let mut returns = Vec::new();
        for credit in brought {
            if admitted.contains(&credit.payment) {
                self.waiting.entry(credit.payee).or_default().push_back(credit);
            } else if is_return(&credit) {
                self.brought.push(credit);
            } else {
                returns.extend(credit.returned());
            }
        }
        self.overflowed += returns.len() as u64;
        self.sent.extend(returns.iter().map(|back| (back.payment, back.clone())));
        returns
    }

    /// The returns that are left of a cut become one arrival for each object.
    pub(super) fn fold(&mut self, shard: ShardAddress) {
        let objects: BTreeSet<Address> = self.brought.iter().map(|credit| credit.payee).collect();
        *self.arrivals.entry(shard).or_default() += objects.len();
        take(&mut self.brought).iter().for_each(|credit| self.add_folded(credit));
    }

    fn add_folded(&mut self, credit: &Credit) {
        let (amount, messages) = self.folded.entry(credit.payee).or_default();
        (*amount, *messages) = (*amount + credit.amount.0, *messages + u64::from(!credit.is_payment()));
    }

    /// What has come back to an object without a call of its program: money, and messages. For the end of a run, when nothing waits.
    #[must_use]
    pub fn folded(&self, object: &Address) -> (u64, u64) {
        let (amount, messages) = self.folded.get(object).copied().unwrap_or_default();
        (amount + self.waiting.get(object).into_iter().flatten().map(|credit| credit.amount.0).sum::<u64>(), messages)
    }

    /// How many messages for an object have gone back.
    #[must_use]
    pub fn missed(&self, object: &Address) -> u64 {
        self.sent.values().filter(|back| back.payer == *object && is_return(back) && !back.is_payment()).count() as u64
    }

    /// The next call of a program for a payment or message.
    fn call(&mut self, credit: &Credit) -> Check {
        // A returned payment that finds the queue full makes no call.
        let has_quotas = self.has_quotas;
        let is_folded = |next: &mut Credit| has_quotas && is_return(next) && next.payment != credit.payment;
        while let Some(folded) = self.waiting.entry(credit.payee).or_default().pop_front_if(is_folded) {
            self.add_folded(&folded);
        }
        let next = self.waiting.entry(credit.payee).or_default().pop_front();
        let is_next = next.as_ref().is_some_and(|next| (next.payment, next.amount) == (credit.payment, credit.amount));
        hold!(NAME, is_next, "{:?} gets {credit:?}, the next is {next:?}", credit.payee);
        self.delivered += 1;
        Ok(())
    }

    /// A delivery sends something back, or passes on what has come back to a removed object.
    fn bounce(&mut self, back: &Credit) -> Check {
        let waiting = self.waiting.entry(back.payer).or_default();
        let is_cause = |credit: &Credit| credit.passed_on(back.payee, Content::default()).payment == back.payment;
        if let Some(cause) = waiting.iter().position(is_cause).and_then(|index| waiting.remove(index)) {
            let is_right = cause.amount == back.amount && (cause.payer == back.payee || is_return(&cause));
            hold!(NAME, is_right, "{cause:?} goes back as {back:?}");
        } else {
            let (amount, _) = self.folded.entry(back.payer).or_default();
            hold!(NAME, back.is_payment() && *amount >= back.amount.0, "{back:?} returns nothing that waits");
            *amount -= back.amount.0;
        }
        Ok(())
    }

    /// A replica has run the operation at an ordinal of a shard.
    pub(super) fn ran(&mut self, at: (ShardAddress, u64), is_ok: bool, notes: Notes) -> Check {
        if let Some(known) = self.notes.insert(at, notes.clone()) {
            hold!("15 one log", known == notes, "at {at:?} one replica has {notes:?}, another {known:?}");
            return Ok(());
        }
        let cause = notes.due.and_then(|due| due.credit);
        match &cause {
            Some(credit) => self.call(credit)?,
            None => notes.sent.iter().filter(|sent| is_return(sent)).try_for_each(|back| self.bounce(back))?,
        }
        let refused = cause.iter().filter(|credit| matches!(credit.content, Content::Memo(_)));
        let back = refused.map(|credit| (credit.payer, credit.amount));
        let only_returns = back.eq(notes.sent.iter().map(|credit| (credit.payee, credit.amount)));
        hold!(NAME, is_ok || only_returns, "a failed call for {cause:?} sends {:?}", notes.sent);
        for credit in notes.sent {
            hold!(NAME, self.sent.insert(credit.payment, credit.clone()).is_none(), "the id of {credit:?} is used");
            self.uncut.entry(at).or_default().push(credit);
        }
        Ok(())
    }

    /// What objects send with a cut.
    pub(super) fn cut(&mut self, value: &CutValue) -> Vec<Credit> {
        let is_covered = |(shard, ordinal): &(ShardAddress, u64), _: &mut _| {
            *shard == value.shard && position_of(*ordinal).0 <= value.log.end.position
        };
        self.uncut.extract_if(.., is_covered).flat_map(|(_, sent)| sent).collect()
    }

    /// Something that is still on its way.
    #[must_use]
    pub fn open(&self) -> Option<String> {
        let waiting = self.waiting.values().flatten().filter(|credit| !(self.has_quotas && is_return(credit)));
        let waiting = waiting.map(|credit| format!("{credit:?} has not reached its program"));
        waiting.chain(self.uncut.values().map(|sent| format!("{sent:?} is in no cut"))).next()
    }
}
