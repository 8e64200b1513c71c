//! Totals and gauges of a replica, for load tests and monitoring.

use crate::payments::accounts::Local;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{Counters, RefusedCount, Submitted};
use smt_api::wire::Decimal;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

/// The result of one payment.
pub(crate) type Outcome = Result<Submitted, RpcError>;

/// Counts payments submitted at this replica, and their refusals.
#[derive(Debug, Default)]
pub(crate) struct Tally(Mutex<Totals>);

#[derive(Debug, Default)]
struct Totals {
    received: u64,
    refused: BTreeMap<ErrorKind, u64>,
}

impl Tally {
    /// Counts the payments of a call that was refused entirely.
    pub(crate) fn refused(&self, kind: ErrorKind, payments: usize) {
        self.add(payments, std::iter::repeat_n(kind, payments));
    }

    /// Counts the results of a call.
    pub(crate) fn count(&self, outcomes: &[Outcome]) {
        self.add(outcomes.len(), outcomes.iter().filter_map(|outcome| Some(outcome.as_ref().err()?.kind)));
    }

    /// Number of payments received, and of those refused by kind of error.
    pub(crate) fn read(&self) -> (u64, BTreeMap<ErrorKind, u64>) {
        let totals = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        (totals.received, totals.refused.clone())
    }

    /// Adds the payments of a call and the reasons of refusals.
    fn add(&self, received: usize, refused: impl Iterator<Item = ErrorKind>) {
        // The totals are valid even after a panic.
        let mut totals = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        totals.received = totals.received.saturating_add(u64::try_from(received).unwrap_or(u64::MAX));
        for kind in refused {
            let count = totals.refused.entry(kind).or_default();
            *count = count.saturating_add(1);
        }
    }
}

impl Local {
    /// Totals and gauges.
    pub(crate) async fn counters(&self) -> Result<Counters, RpcError> {
        let asked = self.handle.ask(|replica, _| (replica.queued(), replica.live(), replica.contested()));
        let (pool, (live_batches, live_payments), contested) = asked.await?;
        let store = self.handle.store().counters();
        let payments = self.handle.payments();
        let (received, refused) = self.tally.read();
        let gauge = |count: usize| Decimal(u64::try_from(count).unwrap_or(u64::MAX));
        Ok(Counters {
            synced_commits: Decimal(store.synced_commits),
            buffered_commits: Decimal(store.buffered_commits),
            bytes_written: Decimal(store.bytes_written),
            pool: gauge(pool),
            live_batches: gauge(live_batches),
            live_payments: gauge(live_payments),
            contested_slots: gauge(contested),
            payments_received: Decimal(received),
            payments_refused: refused
                .into_iter()
                .map(|(kind, count)| RefusedCount { kind: kind.word().to_owned(), count: Decimal(count) })
                .collect(),
            waiting: gauge(payments.waiting()),
            unchecked: gauge(payments.unchecked()),
        })
    }
}
