//! Proof rounds: the cuts that are proven.

use smt_types::claim::Tiling;

/// Least time between two proof rounds of a network that needs `Join`s, microseconds.
const PERIOD_US: u64 = 60_000_000;

/// Which rounds of the global cut are proof rounds.
///
/// Only proofs of one cut can be joined, so workers that never talk to each other must choose the
/// same round. A network that one `Step` covers needs no such agreement, and each of its rounds is
/// a proof round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rounds {
    round_us: u64,
    period: u64,
}

impl Rounds {
    /// For a network whose rounds last `round_us` microseconds.
    #[must_use]
    pub fn new(tiling: Tiling, round_us: u64) -> Rounds {
        Rounds {
            round_us,
            period: if tiling.has_joins() { PERIOD_US.div_ceil(round_us.max(1)) } else { 1 },
        }
    }

    /// The last proof round up to `round`.
    #[must_use]
    pub fn up_to(self, round: u64) -> u64 {
        round.saturating_sub(round.checked_rem(self.period).unwrap_or_default())
    }

    /// A proof round and those before it, newest first.
    pub(crate) fn back_from(self, round: u64) -> impl Iterator<Item = u64> {
        std::iter::successors(Some(round), move |round| round.checked_sub(self.period))
    }

    /// The latest time of a header in a round's cut, microseconds since 1970.
    #[must_use]
    pub fn end_us(self, round: u64) -> u64 {
        round.saturating_mul(self.round_us)
    }
}
