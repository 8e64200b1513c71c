//! Derives from a cut's body how each balance has changed. An account's [`Posting`]s since the
//! network's founding add up to its balance, also across restarts.

use super::Body;
use smt_types::credit::Credit;
use smt_types::registry::registry_of;
use smt_types::{Address, Amount, PaymentId, ShardAddress};

/// Why a balance has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The account has paid.
    Paid,
    /// The account was paid.
    Received,
    /// An object's reply has brought money back to the account.
    Returned,
    /// The account has paid the fee of a payment.
    Fee,
    /// The shard's registry object, which holds prepaid gas, has paid for the gas that a cut's
    /// operations used.
    Gas,
    /// The fee account has collected the fees and the gas of a cut.
    Collected,
    /// A restart of the network has changed the balance.
    Adjusted,
}

/// One change of one balance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Posting {
    /// The account.
    pub account: Address,
    /// The change in the smallest unit of money. It is negative for a debit.
    pub amount: i128,
    /// Why the balance has changed.
    pub reason: Reason,
    /// The id of the payment, or of the credit that carries the cut's fees.
    pub id: PaymentId,
}

/// Returns all changes that a cut of `shard` has made to its balances. `fee` is the fee for one
/// payment.
#[must_use]
pub fn postings(body: &Body, shard: ShardAddress, fee: Amount) -> Vec<Posting> {
    let mut postings = Vec::new();
    let mut post = |account: Address, amount: i128, reason, id| {
        if amount != 0 && shard.contains(&account) {
            postings.push(Posting { account, amount, reason, id });
        }
    };
    let signed = body.payments.iter().map(|signed| &signed.payment);
    let signed = signed.map(|payment| {
        (payment.id(), payment.payer.address(), payment.payee, payment.amount, fee, false)
    });
    // A cut records the total that the shard's fee account has collected as a special credit.
    let (fees, credits): (Vec<&Credit>, Vec<&Credit>) =
        body.credits.iter().partition(|credit| credit.is_fees_of(shard));
    let credits =
        credits.into_iter().filter(|credit| credit.adjustment().is_none()).map(|credit| {
            let Credit { payment, payer, payee, amount, .. } = *credit;
            (payment, payer, payee, amount, credit.fee(fee), credit.is_reply())
        });
    let mut payment_fees = 0i128;
    for (id, payer, payee, Amount(amount), Amount(fee), is_reply) in signed.chain(credits) {
        post(payer, i128::from(amount).saturating_neg(), Reason::Paid, id);
        post(payer, i128::from(fee).saturating_neg(), Reason::Fee, id);
        post(payee, amount.into(), if is_reply { Reason::Returned } else { Reason::Received }, id);
        payment_fees =
            payment_fees.saturating_add(if shard.contains(&payer) { fee.into() } else { 0 });
    }
    for collected in fees {
        // The fee account collects both the payments' fees and the price of the gas used. So
        // whatever exceeds the fees is gas. Debit it from the registry, which has held that money
        // since the gas was bought.
        post(
            registry_of(shard),
            payment_fees.saturating_sub(collected.amount.0.into()),
            Reason::Gas,
            collected.payment,
        );
        post(collected.payee, collected.amount.0.into(), Reason::Collected, collected.payment);
    }
    for credit in &body.credits {
        post(credit.payee, credit.adjustment().unwrap_or(0), Reason::Adjusted, credit.payment);
    }
    postings
}
