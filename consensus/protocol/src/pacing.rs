//! When the next batch of payments, or the next entry of the log, may leave (protocol.md 5.9).
//!
//! It leaves as soon as a quorum has answered the one before, with all that has come meanwhile, as
//! in group commit. So a lone call never waits, and batches grow with the load. The two times here
//! are for the exceptions: late answers, and a cut that is filling up.

use crate::config::Params;

/// So many calls cost voters about as much as the batch that carries them.
const CALLS_PER_BATCH: u64 = 8;

/// Longest wait for answers, microseconds.
const ANSWERS_US_MAX: u64 = 70_000;

/// Shortest time that the room in a cut is planned for, microseconds. A view change delays a cut of
/// short epochs as long as any other.
const CUT_US_MIN: u64 = 1_000_000;

/// How long after the newest batch the next one leaves although answers are missing, microseconds.
/// `open`: the calls in each such batch.
///
/// Voters that have much to do gain nothing from another small batch. But if little is open and
/// they still do not answer, they are far away or a message is lost, and then waiting gains
/// nothing.
pub(crate) fn for_answers_us(params: &Params, open: impl Iterator<Item = u16>) -> u64 {
    let calls =
        open.map(|calls| CALLS_PER_BATCH.saturating_add(calls.into())).fold(0, u64::saturating_add);
    (params.answer_wait_us.saturating_mul(calls) / CALLS_PER_BATCH).min(ANSWERS_US_MAX)
}

/// The least time between two batches when `used` of the `room` for them in the next cut is taken,
/// microseconds.
///
/// It is negligible in the first half. Then it rises so that an epoch never uses more than nine
/// tenths, and the rest lasts for a late cut.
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
