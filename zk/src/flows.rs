//! Money between triangles, summed from their shards' vector clocks.

use crate::StatementError;
use crate::step::Step;
use crate::wide::Wide;
use smt_types::clock::{LevelEntry, SierpinskiClock};
use smt_types::{Amount, ShardAddress};

/// Item 4 of the statement, but for each shard's own supply: every ordered pair of siblings, then the total.
pub(crate) fn check(level: u8, steps: &[Step], supply: Amount) -> Result<(), StatementError> {
    let mut total = steps.iter().fold(Wide::of(0u8), |sum, step| sum.plus(u128::from(step.new.supply.0)));
    for depth in 1..=level {
        for triangle in ShardAddress::all(depth) {
            for sibling in triangle.siblings().into_iter().flatten() {
                let sent = sum(steps, &triangle, &sibling, |entry| entry.sent);
                let received = sum(steps, &sibling, &triangle, |entry| entry.received);
                let open = sent.minus(received).ok_or(StatementError::Flow { from: triangle, to: sibling })?;
                total = total.plus_wide(open);
            }
        }
    }
    if total == Wide::of(supply.0) { Ok(()) } else { Err(StatementError::Total) }
}

/// Over the shards of `triangle`, what they count with `sibling`.
fn sum(steps: &[Step], triangle: &ShardAddress, sibling: &ShardAddress, of: fn(&LevelEntry) -> u128) -> Wide {
    let position = SierpinskiClock::position(triangle, sibling);
    let inside = steps.iter().filter(|step| step.new.shard.prefix(triangle.level()) == Some(*triangle));
    let entry = |step: &Step| {
        let (level, sibling) = position?;
        step.new.levels.levels.get(level)?.get(sibling).map(of)
    };
    inside.filter_map(entry).fold(Wide::of(0u8), Wide::plus)
}
