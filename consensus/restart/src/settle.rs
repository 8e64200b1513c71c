//! Finds the money that the exports do not explain, and applies the operators' decision on who
//! bears it.
//!
//! A *discrepancy* is either a surplus, which is money that exists twice, or a shortfall, which is
//! money in no account. An adjustment changes one key's balance. Together the adjustments restore
//! the old supply. They take at most the surplus and give at most the shortfall, so a restart
//! without discrepancies cannot move any money.

use crate::books::Books;
use crate::channels::Unexplained;
use crate::error::RestartError;
use crate::report::Discrepancy;
use smt_types::credit::Credit;
use smt_types::{Address, Amount, Genesis, PaymentId, ShardAddress, SignedPayment};
use std::collections::{BTreeMap, BTreeSet};

const LISTED_MAX: usize = 20;

pub(crate) struct Discrepancies<'a> {
    genesis: &'a Genesis,
    /// For each discrepancy, the missing money (negative for a surplus) and a description.
    list: Vec<(i128, String)>,
    /// The debits that would charge the named payers for payments in lost cuts.
    proposal: BTreeMap<Address, i128>,
}

impl<'a> Discrepancies<'a> {
    /// Lists the discrepancies once all payments are made. `signed` has the payments that were
    /// candidates, `supply` is the old network's, and
    /// `losers` are the shards that have evidently lost cuts.
    pub(crate) fn find(
        books: &Books<'a>,
        signed: &BTreeMap<PaymentId, SignedPayment>,
        channels: &[Unexplained],
        losers: &BTreeSet<ShardAddress>,
        supply: Amount,
    ) -> Discrepancies<'a> {
        let genesis = books.genesis;
        let mut found = Discrepancies { genesis, list: Vec::new(), proposal: BTreeMap::new() };
        for Unexplained { source, destination, missing } in channels {
            let text = format!("no export has the credits from shard {source} to {destination}");
            found.list.push((*missing, text));
        }
        for credit in books.uncovered() {
            let is_lost =
                losers.contains(&credit.payer.shard(genesis.level)) && !books.has_used_seq(credit);
            let cause =
                if signed.get(&credit.payment).map(|it| Credit::of_payment(&it.payment)).as_ref()
                    == Some(credit)
                {
                    "but that payment is unfunded, contested or may repeat a request id"
                } else if is_lost {
                    found.propose(credit, books.position(&credit.payer).balance);
                    "whose shard has lost its last cuts"
                } else {
                    "but nothing shows that it was sent, so it may be forged"
                };
            let [payer, payee] = [credit.payer, credit.payee].map(|it| it.to_bech32(genesis.hrp()));
            let text = format!("{payee} has received {} from {payer}, {cause}", credit.payment);
            found.list.push((i128::from(credit.amount.0).saturating_neg(), text));
        }
        // Any other difference means that too many members of a committee were faulty.
        let balances = sum(books.accounts.values().map(|position| position.balance));
        let rest = i128::from(supply.0).saturating_sub(balances).saturating_sub(found.missing());
        if rest != 0 {
            found.list.push((rest, "the shards' balances do not add up to the supply".to_owned()));
        }
        found
    }

    /// Proposes to debit the key that a credit names as its payer, up to that key's `balance`.
    fn propose(&mut self, credit: &Credit, balance: i128) {
        if !credit.payer.is_object() && balance > 0 {
            let debit = self.proposal.entry(credit.payer).or_default();
            *debit = debit.saturating_sub(credit.amount.0.into()).max(balance.saturating_neg());
        }
    }

    fn missing(&self) -> i128 {
        sum(self.list.iter().map(|(missing, _)| *missing))
    }

    pub(crate) fn for_report(&self) -> Vec<Discrepancy> {
        let entry = |(missing, text): &(i128, String)| Discrepancy {
            missing: missing.to_string(),
            text: text.clone(),
        };
        self.list.iter().map(entry).collect()
    }

    pub(crate) fn check(
        &self,
        adjustments: Option<&BTreeMap<Address, i64>>,
    ) -> Result<(), RestartError> {
        let Some(adjustments) = adjustments else {
            return if self.list.is_empty() { Ok(()) } else { Err(self.unsettled()) };
        };
        let refused = |why: String| Err(RestartError::Adjustments(why));
        // An object's program keeps its own books, which must continue to match its balance.
        if let Some(object) = adjustments.keys().find(|address| address.is_object()) {
            return refused(format!("{} is an object", object.to_bech32(self.genesis.hrp())));
        }
        let amounts = || adjustments.values().map(|amount| i128::from(*amount));
        let taken = sum(amounts().map(|amount| amount.min(0))).unsigned_abs();
        let surplus = sum(self.list.iter().map(|(missing, _)| 0.min(*missing))).unsigned_abs();
        if taken > surplus {
            return refused(format!("they take {taken}, but only {surplus} exists twice"));
        }
        // Adjustments that pass both checks give at most the shortfall.
        if sum(amounts()) == self.missing() { Ok(()) } else { Err(self.unsettled()) }
    }

    fn unsettled(&self) -> RestartError {
        let line = |(missing, text): &(i128, String)| format!("\n  {missing}: {text}");
        let mut discrepancies: String = self.list.iter().take(LISTED_MAX).map(line).collect();
        match self.list.len() {
            0 => return RestartError::Adjustments("no money is missing".to_owned()),
            1..=LISTED_MAX => {}
            all => discrepancies += &format!("\n  and more, {all} in all"),
        }
        let debit = |(payer, amount): (&Address, &i128)| {
            format!("{} = {amount}", payer.to_bech32(self.genesis.hrp()))
        };
        let proposal = match Vec::from_iter(self.proposal.iter().map(debit)).join(", ") {
            debits if debits.is_empty() => debits,
            debits => format!(
                ". If you suspect no forgery, you can take {} from the named payers, although \
                 their signatures are lost:\nadjustments = {{ {debits} }}",
                sum(self.proposal.values().copied()).unsigned_abs()
            ),
        };
        RestartError::Unsettled { discrepancies, missing: self.missing(), proposal }
    }
}

fn sum(amounts: impl Iterator<Item = i128>) -> i128 {
    amounts.fold(0, i128::saturating_add)
}
