//! Counts an RPC endpoint's calls by method and its errors by kind.

use crate::error::ErrorKind;
use crate::methods::{METHODS, MethodSpec};
use std::sync::atomic::{AtomicU64, Ordering};

/// The values of the endpoint's counters and gauges at one moment.
#[derive(Clone, Debug, Default)]
pub struct TrafficSample {
    /// Open connections.
    pub connections: usize,
    /// The memory reserved for clients' requests, replies and events, in bytes.
    pub held: usize,
    /// The CPU time that the endpoint has spent for clients and charged to them.
    pub charged: std::time::Duration,
    /// Calls by method.
    pub calls: Vec<(&'static str, u64)>,
    /// Errors by kind.
    pub errors: Vec<(&'static str, u64)>,
}

/// Counters since the endpoint's start.
#[derive(Debug)]
pub struct Traffic {
    /// The number of calls of each method, in the order of [`METHODS`].
    calls: Vec<AtomicU64>,
    /// The number of errors of each kind, in the order of [`ErrorKind::ALL`].
    errors: Vec<AtomicU64>,
}

impl Default for Traffic {
    fn default() -> Traffic {
        let zeros = |count| std::iter::repeat_with(AtomicU64::default).take(count).collect();
        Traffic { calls: zeros(METHODS.len()), errors: zeros(ErrorKind::ALL.len()) }
    }
}

impl Traffic {
    /// Counts a call of `spec`, which must be an element of `METHODS`.
    pub fn called(&self, spec: &'static MethodSpec) {
        increment(&self.calls, METHODS.iter().position(|other| std::ptr::eq(other, spec)));
    }

    /// Counts an error.
    pub fn failed(&self, kind: ErrorKind) {
        increment(&self.errors, ErrorKind::ALL.iter().position(|other| *other == kind));
    }

    /// Returns the name and the call count of each method that has been called.
    pub fn calls(&self) -> Vec<(&'static str, u64)> {
        nonzero_counts(METHODS.iter().map(|spec| spec.name), &self.calls)
    }

    /// Returns the name and the count of each kind of error that has occurred.
    pub fn errors(&self) -> Vec<(&'static str, u64)> {
        nonzero_counts(ErrorKind::ALL.iter().map(|kind| kind.word()), &self.errors)
    }
}

fn increment(counters: &[AtomicU64], index: Option<usize>) {
    if let Some(counter) = index.and_then(|index| counters.get(index)) {
        counter.fetch_add(1, Ordering::Relaxed);
    }
}

fn nonzero_counts(
    names: impl Iterator<Item = &'static str>,
    counters: &[AtomicU64],
) -> Vec<(&'static str, u64)> {
    let counts = names.zip(counters).map(|(name, counter)| (name, counter.load(Ordering::Relaxed)));
    counts.filter(|(_, count)| *count > 0).collect()
}
