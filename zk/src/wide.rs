//! Sums of money that cannot overflow.

/// A sum of numbers of 128 bits: how often it went over, and the rest. Exact for as many numbers as anybody has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Wide {
    over: u32,
    rest: u128,
}

impl Wide {
    pub(crate) fn of(value: impl Into<u128>) -> Wide {
        Wide { over: 0, rest: value.into() }
    }

    pub(crate) fn plus(self, value: u128) -> Wide {
        let (rest, over) = self.rest.overflowing_add(value);
        Wide { over: self.over.saturating_add(u32::from(over)), rest }
    }

    pub(crate) fn plus_wide(self, other: Wide) -> Wide {
        Wide { over: self.over.saturating_add(other.over), ..self }.plus(other.rest)
    }

    /// `None` for a negative difference.
    pub(crate) fn minus(self, other: Wide) -> Option<Wide> {
        let (rest, borrow) = self.rest.overflowing_sub(other.rest);
        Some(Wide { over: self.over.checked_sub(other.over)?.checked_sub(u32::from(borrow))?, rest })
    }
}
