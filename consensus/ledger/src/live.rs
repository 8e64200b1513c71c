//! The live balances: the accounts at the newest cut, plus the payments that this replica has
//! applied since. The balances lie in the accounts' records, and the payments are listed here.
//!
//! The payer is debited when a payment is applied, but the payee is credited only when the payment
//! is final. Until then, a cut could still void the payment's slot. If the payee had already spent
//! the money, its own payments would have to be undone too, although this replica has signed that
//! it applied them. Crediting only final payments prevents that.
//!
//! The fee is debited together with the amount, and reaches the fee account only in a cut.

use crate::account::Accounts;
use crate::history::{Entry, Fate};
use smt_consensus::ports::{ApplyError, Known, Numbered, PREFETCH_MAX};
use smt_consensus::table::{Table, capacity_after_cut};
use smt_types::{Amount, PaymentId, Seq, ShardAddress, Slot};
use std::mem::replace;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Transfer {
    id: PaymentId,
    payer: Numbered,
    seq: Seq,
    /// `None` for a payee in another shard.
    payee: Option<Numbered>,
    amount: Amount,
}

impl Transfer {
    pub(crate) fn new(known: &Known<'_>, shard: ShardAddress) -> Transfer {
        let payee = Some(known.payee()).filter(|payee| shard.contains(&payee.0));
        let Known { slot, id, payment, .. } = *known;
        Transfer { id, payer: known.payer(), seq: slot.seq, payee, amount: payment.amount }
    }

    fn named(&self) -> (Slot, PaymentId) {
        (Slot { payer: self.payer.0, seq: self.seq }, self.id)
    }
}

/// The payments by which the live state differs from the newest cut.
#[derive(Clone, Debug)]
pub(crate) struct Live {
    fee: Amount,
    /// The applied payments that are in no cut yet, in the order in which this replica applied
    /// them.
    ahead: Vec<Transfer>,
    /// The payments in `ahead` that are final and whose payees have been credited.
    credited: Vec<Transfer>,
}

impl Live {
    pub(crate) fn new(fee: Amount) -> Live {
        Live { fee, ahead: Vec::new(), credited: Vec::new() }
    }

    pub(crate) fn ahead(&self) -> impl Iterator<Item = (Slot, PaymentId)> + '_ {
        sorted(&self.ahead)
    }

    pub(crate) fn credited(&self) -> impl Iterator<Item = (Slot, PaymentId)> + '_ {
        sorted(&self.credited)
    }

    pub(crate) fn apply(
        &mut self,
        accounts: &mut Accounts,
        transfer: Transfer,
    ) -> Result<(), ApplyError> {
        let mut payer = accounts.record(transfer.payer).map(|it| it.live).unwrap_or_default();
        if payer.next_seq != transfer.seq {
            return Err(ApplyError::Seq { next: payer.next_seq });
        }
        let unfunded = ApplyError::Unfunded { balance: payer.balance };
        payer.balance = payer.balance.after_paying(transfer.amount, self.fee).ok_or(unfunded)?;
        payer.next_seq = payer.next_seq.next().ok_or(unfunded)?;
        *accounts.live_mut(transfer.payer) = payer;
        // The payee has an account from now on, although its money comes later.
        if let Some(payee) = transfer.payee.filter(|payee| accounts.record(*payee).is_none()) {
            accounts.live_mut(payee);
        }
        self.ahead.push(transfer);
        Ok(())
    }

    /// Credits the payee of a payment that has been applied and is final. Does nothing if the payee
    /// is in another shard, because a cut sends that money.
    pub(crate) fn credit(&mut self, accounts: &mut Accounts, transfer: Transfer) {
        let Some(payee) = transfer.payee.map(|payee| accounts.live_mut(payee)) else { return };
        // This cannot overflow, because the shard's total balance fits in 64 bits at the cut, and
        // payments only move money.
        if let Some(balance) = payee.balance.checked_add(transfer.amount) {
            payee.balance = balance;
            self.credited.push(transfer);
        }
    }

    /// Rebuilds the live state on top of a new cut, by replaying the payments that the cut does not
    /// include. `decided` lists the slots that the cut has decided, with their outcomes.
    ///
    /// Returns the payments that have dropped out, because the cut decided their slots differently.
    /// If more replicas are faulty than the protocol tolerates, it also returns payments that their
    /// payers can no longer fund.
    pub(crate) fn rebase(
        &mut self,
        accounts: &mut Accounts,
        decided: &[Entry],
    ) -> Vec<(Slot, PaymentId)> {
        accounts.reset_live();
        let mut in_cut = Table::new();
        in_cut.reserve(decided.len());
        for entry in decided {
            if let Fate::Payment(id) = entry.fate {
                in_cut.insert(id, ());
            }
        }
        let [credited, ahead] = [&mut self.credited, &mut self.ahead].map(|list| {
            let mut old = replace(list, Vec::with_capacity(capacity_after_cut(list.len())));
            old.retain(|transfer| !in_cut.contains_key(&transfer.id));
            old
        });
        // Credit the payees first, because later payments may have spent that money. Then debit the
        // payers in the original order, so that each payer's seqs stay in sequence.
        replay(accounts, &credited, |accounts, transfer| {
            if accounts.cut(transfer.payer).is_none_or(|payer| transfer.seq >= payer.next_seq) {
                self.credit(accounts, transfer);
            }
        });
        let mut displaced = Vec::new();
        // If the cut has decided a payment's slot differently, applying it again fails.
        replay(accounts, &ahead, |accounts, transfer| {
            displaced.extend(self.apply(accounts, transfer).is_err().then_some(transfer));
        });
        sorted(&displaced).collect()
    }
}

fn replay(
    accounts: &mut Accounts,
    transfers: &[Transfer],
    mut step: impl FnMut(&mut Accounts, Transfer),
) {
    for transfers in transfers.chunks(PREFETCH_MAX) {
        let both = transfers.iter().flat_map(|it| [Some(it.payer), it.payee]);
        accounts.prefetch(both.flatten().map(|account| account.1));
        transfers.iter().for_each(|transfer| step(accounts, *transfer));
    }
}

fn sorted(payments: &[Transfer]) -> std::vec::IntoIter<(Slot, PaymentId)> {
    let mut sorted: Vec<_> = payments.iter().map(Transfer::named).collect();
    sorted.sort_unstable();
    sorted.into_iter()
}
