//! Decides when the next batch of payments, or the next entry of the log, may be sent (protocol.md
//! 5.9). Here "batch" means either, and a "call" is a payment or an operation.
//!
//! As in group commit, a batch waits until a quorum has answered the previous one, and contains all
//! calls that have arrived meanwhile. So a lone call never waits, and batches grow with the load.
//! A batch of payments also waits while the replicas' queues drain.

use crate::config::Params;

/// The fixed overhead of a batch. Voters spend about as much on it as on this many calls.
const CALLS_PER_BATCH: u64 = 8;

/// The longest wait for answers or for queues, in microseconds.
pub(crate) const WAIT_US_MAX: u64 = 70_000;

/// The minimum time between cuts that `for_room_us` plans for, in microseconds. Even if epochs are
/// shorter, a view change can delay a cut by just as much as with long epochs.
const CUT_US_MIN: u64 = 1_000_000;

/// Returns how long after the newest batch the next one is sent even if answers are still missing,
/// in microseconds. `open` yields the number of calls in each unanswered batch.
///
/// The wait grows with the number of unanswered calls. If there are many, the voters are busy, and
/// another small batch would not help. If there are few and the voters still do not answer, they
/// are far away or a message is lost, and waiting would not help.
pub(crate) fn for_answers_us(params: &Params, open: impl Iterator<Item = u16>) -> u64 {
    let calls =
        open.map(|calls| CALLS_PER_BATCH.saturating_add(calls.into())).fold(0, u64::saturating_add);
    (params.answer_wait_us.saturating_mul(calls) / CALLS_PER_BATCH).min(WAIT_US_MAX)
}

/// Returns the minimum time between two batches, if the recent ones have spent `queued_us` in the
/// replicas' queues on average. Without it, the fixed costs of small batches would fill the
/// processors at any load, and leave no time for cuts.
pub(crate) fn for_queues_us(queued_us: u64) -> u64 {
    (queued_us.saturating_mul(5) / 2).min(WAIT_US_MAX)
}

/// Returns the minimum time between two batches, in microseconds, so that the next cut does not
/// fill up. That cut can contain `room` batches, and `used` batches have been made for it.
///
/// The delay is epoch length · used² / (4 · room · (room − used)²), capped at half an epoch. It is
/// negligible until half of the room is used. Then it rises steeply, so that one epoch never uses
/// more than nine tenths of the room. The rest is a reserve in case the cut is late.
pub(crate) fn for_room_us(params: &Params, used: u64, room: u64) -> u64 {
    let cut_us = params.epoch_us.max(CUT_US_MIN);
    let divisor =
        room.saturating_sub(used).saturating_pow(2).saturating_mul(room).saturating_mul(4);
    cut_us
        .saturating_mul(used.saturating_pow(2))
        .checked_div(divisor)
        .unwrap_or(u64::MAX)
        .min(cut_us / 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_room_in_a_cut_outlasts_its_epoch_at_any_load() {
        for (room, epoch_us) in [75, 227, 682, 4_096]
            .into_iter()
            .flat_map(|room| [(room, 1_000_000), (room, 60_000_000)])
        {
            let params = Params { epoch_us, ..Params::default() };
            let time_us = |batches: u64| {
                (0..=batches).map(|used| for_room_us(&params, used, room)).sum::<u64>()
            };
            assert!(time_us(room / 2) < epoch_us / 25, "{room}");
            assert!(time_us(room * 9 / 10) > epoch_us, "{room}");
            assert!(time_us(room) > epoch_us * if room < 682 { 4 } else { 15 }, "{room}");
        }
    }
}
