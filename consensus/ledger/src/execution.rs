//! Writes the changes of a decided cut into the ledger's Merkle tries, a little at a time.
//!
//! There are three tries: for the accounts, for the objects' state, and for the epoch's
//! transactions. Hashing the changes into them is called *entering*, and is most of a cut's work.
//!
//! The thread that does this also processes payments, which must not wait for a whole cut. So the
//! work is split into *slices*, and `ShardLedger::continue_cut` enters one slice per call. The
//! slicing does not affect any root. Until the last slice has been entered, only these tries
//! change, and the rest of the ledger stays at the previous cut.

use crate::account::leaf_of;
use crate::history::{self, Transaction, Transactions};
use crate::objects::{Objects, Settlement};
use crate::plan::Plan;
use smt_trie::Trie;
use smt_types::credit::Credit;
use smt_types::proof::Record;
use smt_types::{Amount, Epoch, Rules};
use std::iter::StepBy;
use std::ops::Range;

#[derive(Clone, Debug)]
pub(crate) struct Execution {
    pub(crate) epoch: Epoch,
    pub(crate) plan: Plan,
    pub(crate) objects: Settlement,
    pub(crate) rules: Option<Rules>,
    leaves: Vec<Transaction>,
    /// The epoch's transaction trie, with the slices that have been entered so far.
    pub(crate) transactions: Transactions,
    /// The maximum number of accounts, of transactions and of object rows in one slice.
    slice: usize,
    /// The start indices of the remaining slices.
    starts: StepBy<Range<usize>>,
}

impl Execution {
    /// Prepares the execution of a cut. `supply` is the shard's supply at the previous cut.
    pub(crate) fn new(
        epoch: Epoch,
        plan: Plan,
        objects: Settlement,
        credits: Vec<Credit>,
        supply: Amount,
        slice: usize,
    ) -> Execution {
        let credits = credits.into_iter().map(|credit| Record::Credit(credit).key());
        let records = objects.operations.iter().copied().chain(credits);
        let leaves = history::leaves(&plan.entries, records);
        let transactions = Transactions::none(epoch);
        let all = plan.accounts.len().max(leaves.len()).max(1);
        // A payee's new balance may be entered in an earlier slice than its payer's, so the sum of
        // balances in the trie can rise temporarily. It never exceeds the old supply plus the new
        // supply. If even that bound would overflow, enter everything in one slice.
        let slice =
            if supply.checked_add(plan.supply).is_some() { slice.max(1) } else { usize::MAX };
        Execution {
            epoch,
            plan,
            objects,
            rules: None,
            leaves,
            transactions,
            slice,
            starts: (0..all).step_by(slice),
        }
    }

    /// Enters the next slice: its accounts into `trie`, and its object rows into `objects`.
    ///
    /// Returns whether the caller should finish the cut now. A cut of one slice is finished at
    /// once, while a longer one is finished in an extra step after its last slice.
    pub(crate) fn enter(&mut self, trie: &mut Trie, objects: &mut Objects) -> bool {
        // The objects' rows differ in size, so they can need further slices after the accounts and
        // transactions are done. Such a slice starts at `usize::MAX`, so it has no accounts or
        // transactions.
        let beyond = (!self.objects.is_entered()).then_some(usize::MAX);
        let Some(start) = self.starts.next().or(beyond) else { return true };
        let accounts = self.plan.accounts.iter().skip(start).take(self.slice);
        let leaves: Vec<_> = accounts
            .map(|(address, account)| {
                (address.0, account.kept_at(address).map(|kept| leaf_of(&kept)))
            })
            .collect();
        trie.update(&leaves).expect("the plan has checked keys and sums");
        let transactions = self.leaves.get(start..).and_then(|rest| rest.chunks(self.slice).next());
        let added = self.transactions.add(transactions.unwrap_or_default());
        added.expect("the plan has each slot once, and no cut has 2^32 records");
        objects.enter(&mut self.objects, self.slice);
        start == 0 && self.starts.len() == 0 && self.objects.is_entered()
    }
}
