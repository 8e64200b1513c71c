//! Selects the rounds of the global cut that are proven.

use smt_types::claim::Tiling;

/// The shortest time between two proof rounds in a network that needs `Join`s, in microseconds.
const PERIOD_US: u64 = 60_000_000;

/// The schedule of the *proof rounds*: the rounds of the global cut that [workers](crate::Worker)
/// prove.
///
/// Only proofs of the same global cut can be joined, so workers that never talk to each other must
/// choose the same round. They choose the multiples of `period`, about one round per minute. If a
/// single [`Step`](Tiling) proves the whole network, nothing is joined, so every round is a proof
/// round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rounds {
    round_us: u64,
    period: u64,
}

impl Rounds {
    /// Creates the schedule for a network whose rounds last `round_us` microseconds.
    #[must_use]
    pub fn new(tiling: Tiling, round_us: u64) -> Rounds {
        Rounds {
            round_us,
            period: if tiling.has_joins() { PERIOD_US.div_ceil(round_us.max(1)) } else { 1 },
        }
    }

    /// Returns the latest proof round that is not after `round`.
    #[must_use]
    pub fn up_to(self, round: u64) -> u64 {
        round.saturating_sub(round.checked_rem(self.period).unwrap_or_default())
    }

    pub(crate) fn back_from(self, round: u64) -> impl Iterator<Item = u64> {
        std::iter::successors(Some(round), move |round| round.checked_sub(self.period))
    }

    /// Returns the end of a round in microseconds since 1970. This is the latest time that a header
    /// in the round's cut can have.
    #[must_use]
    pub fn end_us(self, round: u64) -> u64 {
        round.saturating_mul(self.round_us)
    }
}
