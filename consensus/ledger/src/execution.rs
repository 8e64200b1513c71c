//! A cut that is being executed.
//!
//! Most of the work is hashing: accounts and objects into their tries, transactions into the
//! epoch's. It is done in slices, so that payments never wait for a whole cut. Slices do not show
//! in a root. Until all are entered, everything in the ledger but these tries is as the cut before
//! left it.

use crate::account::leaf_of;
use crate::history::Transactions;
use crate::objects::{Objects, Settlement};
use crate::plan::Plan;
use smt_trie::Trie;
use smt_types::credit::Credit;
use smt_types::proof::Record;
use smt_types::{Amount, Epoch, Rules};
use std::iter::StepBy;
use std::ops::Range;

/// What a cut changes, and how much of that is in the tries.
#[derive(Clone, Debug)]
pub(crate) struct Execution {
    pub(crate) epoch: Epoch,
    pub(crate) plan: Plan,
    /// What becomes of objects.
    pub(crate) objects: Settlement,
    /// The rules after it, if they change.
    pub(crate) rules: Option<Rules>,
    /// The credits that the history records.
    credits: Vec<Credit>,
    /// Those of the slices entered.
    pub(crate) transactions: Transactions,
    /// Accounts, transactions and pieces of objects' states of a slice.
    slice: usize,
    /// Where the slices to come begin.
    starts: StepBy<Range<usize>>,
}

impl Execution {
    /// `supply`: that of the cut before.
    pub(crate) fn new(
        epoch: Epoch,
        plan: Plan,
        objects: Settlement,
        credits: Vec<Credit>,
        supply: Amount,
        slice: usize,
    ) -> Execution {
        let records = objects.operations.len().saturating_add(credits.len());
        let transactions = Transactions::none(epoch, plan.entries.len().saturating_add(records));
        let all = plan.accounts.len().max(plan.entries.len()).max(records).max(1);
        // Payees may be entered before those who pay them. The sum on the way still fits if the
        // supplies of both cuts together do. If not, there is one slice.
        let slice =
            if supply.checked_add(plan.supply).is_some() { slice.max(1) } else { usize::MAX };
        Execution {
            epoch,
            plan,
            objects,
            rules: None,
            credits,
            transactions,
            slice,
            starts: (0..all).step_by(slice),
        }
    }

    /// Enters the next slice, its accounts into `trie` and its values into `objects`. Returns
    /// whether the cut is to be finished now: after several slices that is a step of its own.
    pub(crate) fn enter(&mut self, trie: &mut Trie, objects: &mut Objects) -> bool {
        // Objects' rows differ in size, so they may need slices beyond the others' last one.
        let beyond = (!self.objects.is_entered()).then_some(usize::MAX);
        let Some(start) = self.starts.next().or(beyond) else { return true };
        let accounts = self.plan.accounts.iter().skip(start).take(self.slice);
        let leaves: Vec<_> = accounts
            .map(|(address, account)| {
                (address.0, account.kept_at(address).map(|kept| leaf_of(&kept)))
            })
            .collect();
        trie.update(&leaves).expect("the plan has checked keys and sums");
        let entries = self.plan.entries.iter().skip(start).take(self.slice);
        self.transactions.add(entries).expect("the plan has each slot once");
        objects.enter(&mut self.objects, self.slice);
        let operations = self.objects.operations.iter().skip(start).take(self.slice);
        let credits = self
            .credits
            .iter()
            .skip(start)
            .take(self.slice)
            .map(|credit| Record::Credit(credit.clone()).key());
        self.transactions
            .add_records(operations.copied().chain(credits))
            .expect("no cut has 2^32 records");
        start == 0 && self.starts.len() == 0 && self.objects.is_entered()
    }
}
