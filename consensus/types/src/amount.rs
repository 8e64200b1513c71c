//! `Amount`, the type of all balances, payments and fees.

use borsh::{BorshDeserialize, BorshSerialize};
use std::fmt;

/// An amount of money in *base units*, the smallest units of a network's money. The type has no `+`
/// or `-`, so that callers must handle an overflow where it happens.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Default,
    BorshSerialize,
    BorshDeserialize,
)]
pub struct Amount(pub u64);

impl Amount {
    /// The amount 0.
    pub const ZERO: Amount = Amount(0);

    /// Returns the sum, or `None` if it does not fit 64 bits.
    #[must_use]
    pub fn checked_add(self, other: Amount) -> Option<Amount> {
        self.0.checked_add(other.0).map(Amount)
    }

    /// Returns the difference, or `None` if it would be negative.
    #[must_use]
    pub fn checked_sub(self, other: Amount) -> Option<Amount> {
        self.0.checked_sub(other.0).map(Amount)
    }

    /// Returns what is left of this balance after a payment of `amount` and its `fee`, or `None` if
    /// the balance does not cover both.
    #[must_use]
    pub fn after_paying(self, amount: Amount, fee: Amount) -> Option<Amount> {
        self.checked_sub(amount)?.checked_sub(fee)
    }

    /// Parses a decimal number of base units. Returns `None` if the text has anything but digits,
    /// has a leading zero (other than `"0"` itself), or does not fit 64 bits.
    #[must_use]
    pub fn parse(text: &str) -> Option<Amount> {
        let plain = !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
        if !plain || (text.len() > 1 && text.starts_with('0')) {
            return None;
        }
        text.parse().ok().map(Amount)
    }
}

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_text_form_only() {
        assert_eq!(Amount::parse("0"), Some(Amount(0)));
        assert_eq!(Amount::parse("18446744073709551615"), Some(Amount(u64::MAX)));
        for bad in ["", "+1", "-1", "01", " 1", "1.0", "1e3", "18446744073709551616"] {
            assert_eq!(Amount::parse(bad), None, "{bad:?}");
        }
    }
}
