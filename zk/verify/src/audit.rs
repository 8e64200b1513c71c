//! Checks that an account's balance in one proven state follows from its balance in an earlier one.
//!
//! The light client gets one proof file for each of the two states, and one for each payment in
//! between.
//!
//! An account's seq counts its payments. So the two states tell exactly which outgoing payments
//! must be present. Incoming payments are not numbered. Their sum follows from the balances, and
//! must not be negative.
//!
//! The files must not come from different forks of the shard. A [link](mod@crate::link) in a file
//! proves that its state continues an earlier state. So the account's later file needs a link to
//! its earlier file, and each payment's file needs a link to the account's later file.

use crate::{Account, LinkError, Path, Payment, Shown};
use alloc::vec::Vec;

/// The money that has left and entered an account between two states.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct Turnover {
    /// The sum of the account's payments, in base units.
    pub paid: u128,
    /// The sum of the fees for those payments, in base units.
    pub fees: u128,
    /// The sum that the account has received, in base units.
    pub received: u128,
}

/// The reason why an audit fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum AuditError {
    /// The files are not two states of the same account and a list of payments.
    #[error("expected two files of one account, and one file of each payment between them")]
    Files,
    /// The later state has no valid link to the earlier one, so it may belong to another history.
    #[error("the account's later file does not continue the earlier one: {0}")]
    Link(LinkError),
    /// A payment's file has no valid link to the later state, so it may belong to another history.
    #[error("the file of payment {0} does not continue the account's later file: {1}")]
    PaymentLink(u64, LinkError),
    /// The account is missing from the later state, although accounts are never deleted.
    #[error("the later state does not have the account, which the earlier one has")]
    Gone,
    /// The account's next seq has decreased, which is impossible.
    #[error("the next seq was {before} and is {after}: it never goes back")]
    Seq {
        /// The next seq in the earlier state.
        before: u64,
        /// The next seq in the later state.
        after: u64,
    },
    /// The payment with this seq was made between the two states, but is missing from the list or
    /// out of order.
    #[error(
        "payment {0} of the account, which lies between the two states, is missing or out of order"
    )]
    Payment(u64),
    /// The list has an extra payment, which the account did not make between the two states.
    #[error("payment {0} is not the account's between the two states")]
    Foreign(u64),
    /// The later balance is lower than the earlier balance minus the payments and their fees.
    #[error("the later balance is too low: money has vanished")]
    Balance,
}

/// Audits an account between the states `before` and `after`.
///
/// `payments` must hold all payments that the account has made between them, ordered by seq. All
/// paths must have been verified under the same genesis hash. `fee` is the fee per payment that
/// this genesis sets.
///
/// # Errors
/// [`AuditError`].
pub fn audit(
    before: &Path,
    after: &Path,
    payments: &[Path],
    fee: u64,
) -> Result<Turnover, AuditError> {
    let (Shown::Account(first), Shown::Account(last)) = (&before.shown, &after.shown) else {
        return Err(AuditError::Files);
    };
    if first.address != last.address {
        return Err(AuditError::Files);
    }
    after.follows(before).map_err(AuditError::Link)?;
    let linked = |path: &Path| {
        let Shown::Payment(payment) = path.shown else { return Err(AuditError::Files) };
        path.follows(after).map_err(|error| AuditError::PaymentLink(payment.seq, error))?;
        Ok(payment)
    };
    turnover(first, last, &payments.iter().map(linked).collect::<Result<Vec<_>, _>>()?, fee)
}

/// Checks that `payments` covers exactly the seqs between the states, and computes the totals.
fn turnover(
    before: &Account,
    after: &Account,
    payments: &[Payment],
    fee: u64,
) -> Result<Turnover, AuditError> {
    if before.entry.is_some() && after.entry.is_none() {
        return Err(AuditError::Gone);
    }
    // An account's entry is its balance and its next seq. Both are 0 for an absent account.
    let [(start, first), (end, next)] =
        [before, after].map(|account| account.entry.unwrap_or_default());
    if next < first {
        return Err(AuditError::Seq { before: first, after: next });
    }
    let mut given = payments.iter();
    let mut paid = 0;
    for seq in first..next {
        let epochs = before.epoch + 1..=after.epoch;
        let is_expected = |payment: &&Payment| {
            payment.payer == after.address && payment.seq == seq && epochs.contains(&payment.epoch)
        };
        paid +=
            u128::from(given.next().filter(is_expected).ok_or(AuditError::Payment(seq))?.amount);
    }
    if let Some(payment) = given.next() {
        return Err(AuditError::Foreign(payment.seq));
    }
    let fees = u128::from(next - first) * u128::from(fee);
    let received = (u128::from(end) + paid + fees)
        .checked_sub(u128::from(start))
        .ok_or(AuditError::Balance)?;
    Ok(Turnover { paid, fees, received })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn account(epoch: u64, entry: Option<(u64, u64)>) -> Account {
        Account { address: [7; 32], epoch, entry }
    }

    fn payment(seq: u64, epoch: u64) -> Payment {
        Payment { id: [0; 32], payer: [7; 32], seq, payee: [1; 32], amount: 10, epoch }
    }

    #[test]
    fn what_is_left_over_came_in() {
        let (before, after) = (account(3, Some((100, 2))), account(9, Some((95, 4))));
        let both = [payment(2, 4), payment(3, 9)];
        assert_eq!(
            turnover(&before, &after, &both, 0),
            Ok(Turnover { paid: 20, fees: 0, received: 15 })
        );
        assert_eq!(
            turnover(&before, &after, &both, 3),
            Ok(Turnover { paid: 20, fees: 6, received: 21 })
        );
        assert_eq!(
            turnover(&before, &before, &[], 3),
            Ok(Turnover { paid: 0, fees: 0, received: 0 })
        );
        assert_eq!(
            turnover(&account(1, None), &account(2, Some((5, 0))), &[], 3),
            Ok(Turnover { paid: 0, fees: 0, received: 5 })
        );
    }

    #[test]
    fn histories_that_cannot_be_are_refused() {
        let refused = |before, after| turnover(&before, &after, &[], 0).unwrap_err();
        let back = refused(account(3, Some((100, 5))), account(9, Some((100, 3))));
        assert_eq!(back, AuditError::Seq { before: 5, after: 3 });
        assert_eq!(refused(account(3, Some((0, 5))), account(9, None)), AuditError::Gone);
        assert_eq!(refused(account(3, Some((0, 0))), account(9, None)), AuditError::Gone);
    }

    #[test]
    fn missing_and_foreign_payments_are_refused() {
        let (before, after) = (account(3, Some((100, 2))), account(9, Some((95, 4))));
        let [second, third] = [payment(2, 4), payment(3, 9)];
        let refused = |payments: &[Payment]| turnover(&before, &after, payments, 0).unwrap_err();
        assert_eq!(refused(&[second]), AuditError::Payment(3));
        assert_eq!(refused(&[third, second]), AuditError::Payment(2));
        assert_eq!(refused(&[Payment { payer: [8; 32], ..second }, third]), AuditError::Payment(2));
        assert_eq!(
            refused(&[payment(2, 3), third]),
            AuditError::Payment(2),
            "the earlier state has it already"
        );
        assert_eq!(refused(&[second, third, payment(4, 9)]), AuditError::Foreign(4));
        assert_eq!(
            turnover(&account(3, Some((116, 2))), &after, &[second, third], 0),
            Err(AuditError::Balance)
        );
        assert_eq!(
            turnover(&account(3, Some((122, 2))), &after, &[second, third], 3),
            Err(AuditError::Balance)
        );
    }
}
