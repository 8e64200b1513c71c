//! Counts submitted payments and their refusals, for load tests and monitoring.

use crate::lock;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::Submitted;
use std::collections::BTreeMap;
use std::sync::Mutex;

pub(crate) type Outcome = Result<Submitted, RpcError>;

#[derive(Debug, Default)]
pub(crate) struct Tally(Mutex<Totals>);

/// The counts since the node started. `received` includes the refused payments.
#[derive(Debug, Default)]
struct Totals {
    received: u64,
    refused: BTreeMap<ErrorKind, u64>,
}

impl Tally {
    pub(crate) fn refused(&self, kind: ErrorKind, payments: usize) {
        self.add(payments, std::iter::repeat_n(kind, payments));
    }

    pub(crate) fn count(&self, outcomes: &[Outcome]) {
        self.add(
            outcomes.len(),
            outcomes.iter().filter_map(|outcome| Some(outcome.as_ref().err()?.kind)),
        );
    }

    pub(crate) fn read(&self) -> (u64, BTreeMap<ErrorKind, u64>) {
        let totals = lock(&self.0);
        (totals.received, totals.refused.clone())
    }

    fn add(&self, received: usize, refused: impl Iterator<Item = ErrorKind>) {
        // `lock` ignores poisoning, which is safe because a panic cannot leave the totals invalid.
        let mut totals = lock(&self.0);
        totals.received =
            totals.received.saturating_add(u64::try_from(received).unwrap_or(u64::MAX));
        for kind in refused {
            let count = totals.refused.entry(kind).or_default();
            *count = count.saturating_add(1);
        }
    }
}
