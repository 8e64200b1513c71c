//! The live state: the cut, and what this replica has applied since.
//!
//! A payment is debited when it is applied and credited when it is final. So only money is spent
//! here that no void can take back, and a payment signed as applied never falls out of the live
//! state because another one did. The fee is debited with the amount, and reaches the fee account
//! only in a cut.

use crate::account::Accounts;
use crate::history::{Entry, Fate};
use smt_consensus::ports::{ApplyError, Known, LiveAccount};
use smt_consensus::table::Table;
use smt_types::{Address, Amount, PaymentId, Slot};
use std::mem::take;

/// The part of a payment that moves money.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Transfer {
    pub(crate) id: PaymentId,
    pub(crate) payee: Address,
    pub(crate) amount: Amount,
    /// Whether the payee lives in this shard.
    pub(crate) inside: bool,
}

impl Transfer {
    pub(crate) fn new(known: &Known<'_>, inside: bool) -> Transfer {
        Transfer { id: known.id, payee: known.payment.payee, amount: known.payment.amount, inside }
    }
}

/// Accounts that differ from the cut, and the payments that changed them.
#[derive(Clone, Debug)]
pub(crate) struct Live {
    /// The fee of each payment.
    fee: Amount,
    overlay: Table<Address, LiveAccount>,
    /// In the order in which they were applied here.
    ahead: Vec<(Slot, Transfer)>,
    /// Of these, the ones that are final and have been credited.
    credited: Vec<(Slot, Transfer)>,
}

impl Live {
    pub(crate) fn new(fee: Amount) -> Live {
        Live { fee, overlay: Table::new(), ahead: Vec::new(), credited: Vec::new() }
    }

    /// The payments applied and in no cut, in (payer, seq) order. For queries: sorts them.
    pub(crate) fn ahead(&self) -> impl Iterator<Item = (Slot, PaymentId)> + '_ {
        sorted(&self.ahead)
    }

    /// Of these, the ones that have been credited.
    pub(crate) fn credited(&self) -> impl Iterator<Item = (Slot, PaymentId)> + '_ {
        sorted(&self.credited)
    }

    pub(crate) fn prefetch(&self, addresses: &[Address]) {
        self.overlay.prefetch(addresses);
    }

    pub(crate) fn account(&self, cut: &Accounts, address: &Address) -> Option<LiveAccount> {
        self.overlay
            .get(address)
            .copied()
            .or_else(|| cut.get(address).map(|account| (*account).into()))
    }

    /// Debits the payer, if the slot is next and funded; changes nothing otherwise. A payee inside
    /// has an account from here on.
    pub(crate) fn apply(
        &mut self,
        cut: &Accounts,
        slot: Slot,
        transfer: Transfer,
    ) -> Result<(), ApplyError> {
        let mut payer = self.account(cut, &slot.payer).unwrap_or_default();
        if payer.next_seq != slot.seq {
            return Err(ApplyError::Seq { next: payer.next_seq });
        }
        let unfunded = ApplyError::Unfunded { balance: payer.balance };
        payer.balance = payer.balance.after_paying(transfer.amount, self.fee).ok_or(unfunded)?;
        payer.next_seq = payer.next_seq.next().ok_or(unfunded)?;
        self.overlay.insert(slot.payer, payer);
        if transfer.inside {
            let known = || cut.get(&transfer.payee).copied().unwrap_or_default().into();
            self.overlay.entry(transfer.payee).or_insert_with(known);
        }
        self.ahead.push((slot, transfer));
        Ok(())
    }

    /// Credits the payee of a payment that has been applied and is final.
    pub(crate) fn credit(&mut self, cut: &Accounts, slot: Slot, transfer: Transfer) {
        if !transfer.inside {
            return;
        }
        let known = || cut.get(&transfer.payee).copied().unwrap_or_default().into();
        let payee = self.overlay.entry(transfer.payee).or_insert_with(known);
        // Cannot overflow: all balances of the shard together fit 64 bits at the cut, and payments
        // only move them.
        if let Some(balance) = payee.balance.checked_add(transfer.amount) {
            payee.balance = balance;
            self.credited.push((slot, transfer));
        }
    }

    /// Starts again from a new cut and replays what is still ahead. `passed`: the slots of that
    /// cut.
    ///
    /// Returns the payments that fell out: those at slots that the cut passed without them. Beyond
    /// the fault bound also those that their payer can no longer fund. Cost: a few look-ups for
    /// each payment ahead.
    pub(crate) fn rebase(&mut self, cut: &Accounts, passed: &[Entry]) -> Vec<(Slot, PaymentId)> {
        self.overlay.clear();
        let mut joined = Table::new();
        joined.reserve(passed.len());
        for entry in passed {
            if let Fate::Payment(id) = entry.fate {
                joined.insert(id, ());
            }
        }
        // Credits first: in the order they were applied in, debits then find their predecessors and
        // their funds.
        let (mut credited, mut ahead) = (take(&mut self.credited), take(&mut self.ahead));
        for (slot, transfer) in credited.drain(..) {
            if cut.get(&slot.payer).is_none_or(|account| slot.seq >= account.next_seq) {
                self.credit(cut, slot, transfer);
            }
        }
        let mut displaced = Vec::new();
        for (slot, transfer) in ahead.drain(..) {
            // A payment whose slot the cut has passed without it cannot be applied again.
            if !joined.contains_key(&transfer.id) && self.apply(cut, slot, transfer).is_err() {
                displaced.push((slot, transfer.id));
            }
        }
        // The old lists keep their memory: the next epoch is mostly like the last one.
        credited.append(&mut self.credited);
        ahead.append(&mut self.ahead);
        (self.credited, self.ahead) = (credited, ahead);
        displaced.sort_unstable();
        displaced
    }
}

fn sorted(payments: &[(Slot, Transfer)]) -> std::vec::IntoIter<(Slot, PaymentId)> {
    let mut sorted: Vec<_> = payments.iter().map(|(slot, transfer)| (*slot, transfer.id)).collect();
    sorted.sort_unstable();
    sorted.into_iter()
}
