//! Tries a call on a copy of the live state, to tell a client or a gateway what it would answer and
//! cost.

use super::call::{Call, Context};
use super::live::{Done, LiveObjects};
use super::state::Changes;
use super::tab::postage;
use super::usage;
use smt_consensus::budget::{Cost, ITEM_BYTES};
use smt_types::operation::Outcome;
use smt_types::{Address, Domain, hash};
use std::sync::Arc;

/// The bytes that the first operation of a [lane](smt_types::LaneId) is charged for the two rows
/// that record the lane's next seq and its expiry.
const LANE_BYTES: u64 = 1_450;

const WRITES_BYTES_MAX: usize = 16 << 10;

/// A call to simulate.
#[derive(Clone, Copy, Debug)]
pub struct Attempt<'a> {
    /// The object.
    pub object: Address,
    /// The key that would sign the operation.
    pub caller: Address,
    /// The method's id.
    pub method: u32,
    /// The encoded arguments.
    pub arguments: &'a [u8],
    /// The maximum fuel that the call may use.
    pub fuel: u64,
    /// The expiry time of the operation in microseconds, or 0 if it has none yet.
    pub expires_us: u64,
}

/// What a call would do if it ran next.
#[derive(Debug)]
pub struct Simulated {
    /// The call's answer or failure. A program that uses its random seed may behave differently in
    /// the real run.
    pub outcome: Outcome,
    /// The fuel that the call needs.
    pub fuel: u64,
    /// The gas that the call would cost on a network with prices, as the first operation of a lane.
    /// Later operations cost a little less.
    pub gas: u64,
    /// The rows that the call would write.
    pub writes: Writes,
}

/// The rows that a simulated call changes, including balances and quotas. It is empty if they
/// exceed 16 KiB.
#[derive(Clone, Debug, Default)]
pub struct Writes(Arc<Changes>);

impl Writes {
    fn of(changes: &Changes) -> Writes {
        let bytes = changes.keys().chain(changes.values().flatten()).map(|bytes| bytes.len());
        if bytes.sum::<usize>() <= WRITES_BYTES_MAX {
            Writes(Arc::new(changes.clone()))
        } else {
            Writes::default()
        }
    }
}

impl LiveObjects {
    /// Applies the writes of simulated calls that have not really run yet. A gateway uses this to
    /// simulate an operation after those that are ahead of it. The result is only a guess at a
    /// later state, so use it only for further simulations.
    #[must_use]
    pub fn after(mut self, calls: &[Writes]) -> LiveObjects {
        self.apply(calls.iter().flat_map(|writes| Changes::clone(&writes.0)).collect());
        self
    }

    /// Simulates a call at `time_us` without changing the state, and regardless of whether its gas
    /// could be paid. Returns `None` if there is no such object.
    #[must_use]
    pub fn simulate(&self, attempt: Attempt<'_>, time_us: u64) -> Option<Simulated> {
        let Attempt { object, caller, method, arguments, fuel, expires_us } = attempt;
        let (ordinal, time_us) =
            (self.last_ordinal().saturating_add(1), time_us.max(self.time_us()));
        let seed = hash::hash_of(Domain::OperationSeed, &(ordinal, time_us));
        let context = Context {
            object,
            caller,
            behalf: caller,
            ordinal,
            time_us,
            expires_us,
            seed,
            ..Context::default()
        };
        let mut called = self
            .has(&object)
            .then(|| self.run_method(Call::new(context, &self.states, fuel), method, arguments))?;

        // Commit the call to a copy, to count its bytes as the log would: the item itself, the
        // lane, the changed rows and the outcome.
        let (mut copy, mut done, writes) =
            (self.clone(), Done::default(), Writes::of(&called.changes));
        copy.commit(&mut called, &mut done);
        let listed = ITEM_BYTES.saturating_add(u64::try_from(arguments.len()).unwrap_or(u64::MAX));
        let stored = usage::of_rows(&copy.states, &done.changed, self.states.len());
        let bytes = [listed, LANE_BYTES, stored]
            .into_iter()
            .fold(usage::of_call(&called), u64::saturating_add);
        let gas = Cost { fuel: done.fuel, bytes }.gas().saturating_add(postage(&called));
        Some(Simulated { outcome: called.outcome, fuel: called.fuel, gas, writes })
    }
}
