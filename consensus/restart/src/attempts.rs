//! Keeps a restart from making two payments with one request id.
//!
//! A payment can be certified although a cut has voided its slot. Its payer may then have paid the
//! same id at a later seq. If that cut is lost, a restart finds both attempts. It keeps the later
//! one, because an honest voter would not have accepted that attempt unless the earlier one was
//! void.

use smt_types::credit::Credit;
use smt_types::payment::Memo;
use smt_types::{Address, Payment, PaymentId, SignedPayment};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the `candidates` whose payer has used the same request id again in a later candidate.
///
/// `signed` has the payments whose signed form is known. Of the others only a credit is known,
/// which has no request id.
pub(crate) fn replaced<'a>(
    candidates: impl Iterator<Item = &'a Credit>,
    signed: &BTreeMap<PaymentId, SignedPayment>,
) -> BTreeSet<PaymentId> {
    let mut by_payer: BTreeMap<Address, BTreeMap<_, _>> = BTreeMap::new();
    for credit in candidates {
        by_payer.entry(credit.payer).or_default().insert((credit.seq, credit.payment), credit);
    }
    let mut replaced = BTreeSet::new();
    for credits in by_payer.values() {
        let mut newest = BTreeMap::new();
        for credit in credits.values() {
            // A forged credit can name the hash of a payment whose other fields it does not have.
            let known = signed.get(&credit.payment).map(|signed| signed.payment.clone());
            let known = known.filter(|payment| Credit::of_payment(payment) == **credit);
            let found =
                known.or_else(|| newest.values().find_map(|other| with_id_of(other, credit)));
            let Some(payment) = found else { continue };
            if !payment.request.is_nil() {
                let earlier = newest.insert(payment.used_id(), payment);
                replaced.extend(earlier.filter(|one| one.seq < credit.seq).map(|one| one.id()));
            }
        }
    }
    replaced
}

/// Reconstructs the payment behind `credit`, by guessing that it has the request id of `other`, a
/// payment of the same payer. Returns `None` unless the guess has the hash that the credit names.
fn with_id_of(other: &Payment, credit: &Credit) -> Option<Payment> {
    let Credit { seq, payee, amount, .. } = *credit;
    let memo = Memo::new(credit.memo()?.to_vec()).ok()?;
    Some(Payment { seq, payee, amount, memo, ..*other })
        .filter(|guess| guess.id() == credit.payment)
}
