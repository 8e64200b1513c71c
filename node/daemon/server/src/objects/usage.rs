//! Keeps one client from using up the gas that a sponsor provides for all
//! [guests](super::admission).
//!
//! The *headroom* is what is left of the guests' allowance, minus the cost of one call. A client's
//! call is admitted only if the gas that this client has recently used is at most the headroom.
//!
//! As a client uses more gas, its usage rises and the headroom falls, so it is stopped before the
//! allowance is empty. A client that is alone still gets the whole rate in the long run.
//!
//! Network switches share their buffers in this way (Choudhury and Hahne, "Dynamic queue length
//! thresholds for shared-memory packet switches", 1998).

use crate::clients::Party;
use smt_types::Address;
use smt_types::gas::BURST_SECONDS;
use std::collections::HashMap;
use std::time::Instant;

/// The number of entries at which the `Usage` map is cleared. Clearing gives a greedy client one
/// more burst, whereas a map that stayed full would lock new clients out.
const ENTRIES_MAX: usize = 100_000;

/// The gas that each party (a client or a network of clients) has recently cost each sponsor, and
/// when that value was computed.
#[derive(Debug, Default)]
pub(super) struct Usage(HashMap<(Address, Party), (f64, Instant)>);

impl Usage {
    /// Returns whether each party's recent gas is at most `headroom` times its
    /// [weight](crate::clients::Payer::parties).
    pub(super) fn admits(
        &self,
        sponsor: Address,
        parties: &[(Party, u32)],
        headroom: u64,
        now: Instant,
    ) -> bool {
        parties.iter().all(|(party, times)| {
            self.gas(sponsor, *party, now).floor() <= headroom as f64 * f64::from(*times)
        })
    }

    pub(super) fn add(
        &mut self,
        sponsor: Address,
        parties: &[(Party, u32)],
        gas: u64,
        now: Instant,
    ) {
        if self.0.len() >= ENTRIES_MAX {
            self.0.clear();
        }
        for (party, _) in parties {
            self.0.insert((sponsor, *party), (self.gas(sponsor, *party, now) + gas as f64, now));
        }
    }

    /// Returns the gas that `party` has recently cost `sponsor`. The value decays exponentially, so
    /// for a steady client it equals the gas of the last [`BURST_SECONDS`].
    fn gas(&self, sponsor: Address, party: Party, now: Instant) -> f64 {
        let Some((gas, then)) = self.0.get(&(sponsor, party)) else { return 0.0 };
        gas * (-now.saturating_duration_since(*then).as_secs_f64() / BURST_SECONDS as f64).exp()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    const SPONSOR: Address = Address([1; 32]);
    const RATE: u64 = 4_000_000;
    const CALL: u64 = 100_000;

    /// A flooder calls a hundred times in each tenth of a second, and an honest client once.
    /// Returns how many calls of each are admitted in a minute.
    fn contest(flooder: impl Fn(u64) -> Vec<(Party, u32)>, honest: &[(Party, u32)]) -> [u64; 2] {
        let (mut usage, start, mut debt, mut admitted) =
            (Usage::default(), Instant::now(), 0u64, [0; 2]);
        for tick in 0..600 {
            let now = start + Duration::from_millis(100 * tick);
            let calls =
                (0..100).map(|call| (0, flooder(100 * tick + call))).chain([(1, honest.to_vec())]);
            for (who, parties) in calls {
                let headroom = (BURST_SECONDS * RATE).checked_sub(debt);
                if headroom.is_some_and(|headroom| usage.admits(SPONSOR, &parties, headroom, now)) {
                    usage.add(SPONSOR, &parties, CALL, now);
                    (debt, admitted[who]) = (debt + CALL, admitted[who] + 1);
                }
            }
            debt = debt.saturating_sub(RATE / 10);
        }
        admitted
    }

    #[test]
    fn a_flooder_gets_only_the_part_of_the_rate_that_others_leave() {
        let [flooder, honest] = contest(|_| vec![(1, 1)], &[(2, 1)]);
        assert!(honest == 600 && flooder + honest >= 60 * RATE / CALL, "{flooder} {honest}");
    }

    #[test]
    fn a_flooder_does_not_lock_out_the_other_clients_of_its_node() {
        assert_eq!(contest(|_| vec![(1, 1), (0, 4)], &[(2, 1), (0, 4)])[1], 600);
    }

    #[test]
    fn a_node_that_invents_clients_leaves_room_for_others() {
        let [_, honest] = contest(|call| vec![(10 + call, 1), (0, 4)], &[(2, 1)]);
        assert!(honest >= 400, "{honest}");
    }

    #[test]
    fn the_table_is_bounded_and_a_new_client_needs_no_headroom() {
        let (mut usage, now) = (Usage::default(), Instant::now());
        (0..=ENTRIES_MAX as u64).for_each(|party| usage.add(SPONSOR, &[(party, 1)], CALL, now));
        assert!(usage.0.len() <= ENTRIES_MAX);
        let last = [(ENTRIES_MAX as u64, 1)];
        assert!(
            !usage.admits(SPONSOR, &last, 0, now) && usage.admits(Address([2; 32]), &last, 0, now)
        );
        assert!(usage.admits(SPONSOR, &last, 0, now + Duration::from_secs(120)));
    }
}
