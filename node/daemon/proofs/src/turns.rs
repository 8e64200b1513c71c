//! Assigns each proof to a [`Worker`](crate::Worker), and decides how long other workers wait
//! before they take over. Workers do not talk to each other, so each computes this from triangle
//! addresses alone.
//!
//! The [`Join`](Tiling) of a triangle T that is larger than a worker's
//! [home](crate::Settings::home) belongs to the worker whose home has T's address followed by the
//! trits (base-3 digits) 1, 0, …, 0. For example, if homes have three trits, worker `210` joins
//! triangle `2`, and worker `100` joins the whole network. So each worker owns at most one `Join`
//! outside its home.
//!
//! Waiting is measured in [turns](crate::Settings::patience). If a proof is missing, other workers
//! take over in the order of their addresses, in *waves* that double in size: one worker after one
//! turn, two more after two turns, four more after three turns, and so on.

use smt_types::ShardAddress;
use smt_types::claim::Tiling;

/// The extra turns that a worker waits before it takes over a triangle that it is not part of, for
/// each level of `Join`s in that triangle. This lets the triangle's own workers take over first.
const TURNS_PER_LEVEL: u32 = 3;

/// Returns how many turns the worker of `home` waits before it makes the `Join` of `triangle`,
/// which contains `home`. The result is 0 if that `Join` is the worker's own job.
pub(crate) fn before_joining(home: ShardAddress, triangle: ShardAddress) -> u32 {
    let workers = workers_in(triangle, home);
    // The owner, with the trits 1, 0, …, 0, is a third of the way through the triangle's workers.
    wave(home, workers / 3, workers)
}

/// Returns how many turns the worker of `home` waits before it proves `part` itself. The result is
/// at least 1.
pub(crate) fn before_taking_over(tiling: Tiling, home: ShardAddress, part: ShardAddress) -> u32 {
    let inside = workers_in(part, home);
    // Count the waves from the last worker in `part`, so that the first worker after `part` is the
    // first to take over. Positions are relative to the parent triangle of `part`.
    let last = (part.index() % 3).saturating_add(1).saturating_mul(inside).saturating_sub(1);
    // The number of levels of `Join`s in `part`.
    let levels = u32::from(tiling.step_level().saturating_sub(part.level()));
    wave(home, last, inside.saturating_mul(3))
        .saturating_add(levels.saturating_mul(TURNS_PER_LEVEL))
}

fn workers_in(triangle: ShardAddress, home: ShardAddress) -> u32 {
    ShardAddress::count(home.level().saturating_sub(triangle.level()))
}

/// Returns the wave in which the worker of `home` takes over. Think of the workers as a ring with
/// `workers` positions. The worker at position `first` is in wave 0, and the worker d positions
/// after it is in wave ⌊log2 d⌋ + 1.
fn wave(home: ShardAddress, first: u32, workers: u32) -> u32 {
    let distance = home.index().saturating_add(workers).saturating_sub(first).checked_rem(workers);
    distance.and_then(u32::checked_ilog2).map_or(0, |log| log.saturating_add(1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_of_364_joins_has_one_of_729_workers_and_no_worker_has_two() {
        let mut joined = Vec::new();
        for home in ShardAddress::all(6) {
            let above = (0..6).filter_map(|level| home.prefix(level));
            let own: Vec<_> =
                above.filter(|triangle| before_joining(home, *triangle) == 0).collect();
            assert!(own.len() <= 1, "{home}: {own:?}");
            joined.extend(own);
        }
        assert_eq!(joined.len(), 364);
        assert_eq!(joined.into_iter().collect::<std::collections::BTreeSet<_>>().len(), 364);
    }

    #[test]
    fn the_next_worker_takes_over_first() {
        let tiling = Tiling::new(5, 3).unwrap();
        let turns = |home: &str, part: &str| {
            before_taking_over(tiling, home.parse().unwrap(), part.parse().unwrap())
        };
        assert_eq!(["1.0", "1.1"].map(|home| turns(home, "1.2")), [1, 2]);
        assert_eq!(
            ["2.0", "2.1", "2.2", "0.0", "0.2"].map(|home| turns(home, "1")),
            [4, 5, 5, 6, 6]
        );
    }
}
