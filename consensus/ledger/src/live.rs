//! The live balances: the accounts at the newest cut, plus the payments that this replica has
//! applied since. Only the differences are stored here, so the methods get the accounts at the
//! newest cut as the argument `cut`.
//!
//! The payer is debited when a payment is applied, but the payee is credited only when the payment
//! is final. Until then, a cut could still void the payment's slot. If the payee had already spent
//! the money, its own payments would have to be undone too, although this replica has signed that
//! it applied them. Crediting only final payments prevents that.
//!
//! The fee is debited together with the amount, and reaches the fee account only in a cut.

use crate::account::Accounts;
use crate::history::{Entry, Fate};
use smt_consensus::ports::{ApplyError, Known, LiveAccount};
use smt_consensus::table::{Table, capacity_after_cut};
use smt_types::{Address, Amount, PaymentId, Slot};
use std::mem::take;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Transfer {
    pub(crate) id: PaymentId,
    pub(crate) payee: Address,
    pub(crate) amount: Amount,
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
    fee: Amount,
    /// The live values of the accounts that payments have touched since the cut.
    overlay: Table<Address, LiveAccount>,
    /// The applied payments that are in no cut yet, in the order in which this replica applied
    /// them.
    ahead: Vec<(Slot, Transfer)>,
    /// The payments in `ahead` that are final and whose payees have been credited.
    credited: Vec<(Slot, Transfer)>,
}

impl Live {
    pub(crate) fn new(fee: Amount) -> Live {
        Live { fee, overlay: Table::new(), ahead: Vec::new(), credited: Vec::new() }
    }

    pub(crate) fn ahead(&self) -> impl Iterator<Item = (Slot, PaymentId)> + '_ {
        sorted(&self.ahead)
    }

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

    /// Credits the payee of a payment that has been applied and is final. Does nothing if the payee
    /// is in another shard, because a cut sends that money.
    pub(crate) fn credit(&mut self, cut: &Accounts, slot: Slot, transfer: Transfer) {
        if !transfer.inside {
            return;
        }
        let known = || cut.get(&transfer.payee).copied().unwrap_or_default().into();
        let payee = self.overlay.entry(transfer.payee).or_insert_with(known);
        // This cannot overflow, because the shard's total balance fits in 64 bits at the cut, and
        // payments only move money.
        if let Some(balance) = payee.balance.checked_add(transfer.amount) {
            payee.balance = balance;
            self.credited.push((slot, transfer));
        }
    }

    /// Rebuilds the live state on top of a new cut, by replaying the payments that the cut does not
    /// include. `decided` lists the slots that the cut has decided, with their outcomes.
    ///
    /// Returns the payments that have dropped out, because the cut decided their slots differently.
    /// If more replicas are faulty than the protocol tolerates, it also returns payments that their
    /// payers can no longer fund.
    ///
    /// Cost: a few look-ups for each payment that was in no cut.
    pub(crate) fn rebase(&mut self, cut: &Accounts, decided: &[Entry]) -> Vec<(Slot, PaymentId)> {
        let [overlay_capacity, credited_capacity, ahead_capacity] =
            [self.overlay.len(), self.credited.len(), self.ahead.len()].map(capacity_after_cut);
        self.overlay.clear();
        self.overlay.shrink_to(overlay_capacity);
        let mut in_cut = Table::new();
        in_cut.reserve(decided.len());
        for entry in decided {
            if let Fate::Payment(id) = entry.fate {
                in_cut.insert(id, ());
            }
        }
        // Credit the payees first, because later payments may have spent that money. Then debit the
        // payers in the original order, so that each payer's seqs stay in sequence.
        let (mut credited, mut ahead) = (take(&mut self.credited), take(&mut self.ahead));
        for (slot, transfer) in credited.drain(..) {
            if cut.get(&slot.payer).is_none_or(|account| slot.seq >= account.next_seq) {
                self.credit(cut, slot, transfer);
            }
        }
        let mut displaced = Vec::new();
        for (slot, transfer) in ahead.drain(..) {
            // If the cut has decided a payment's slot differently, applying it again fails.
            if !in_cut.contains_key(&transfer.id) && self.apply(cut, slot, transfer).is_err() {
                displaced.push((slot, transfer.id));
            }
        }
        // Reuse the old lists' allocations, because the next epoch is usually about as large as the
        // last.
        credited.append(&mut self.credited);
        ahead.append(&mut self.ahead);
        credited.shrink_to(credited_capacity);
        ahead.shrink_to(ahead_capacity);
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
