//! Counts calls by method and errors by kind for `/metrics`.

use crate::error::ErrorKind;
use crate::methods::{METHODS, MethodRow};
use std::sync::atomic::{AtomicU64, Ordering};

/// The endpoint's own counters.
#[derive(Clone, Debug, Default)]
pub struct TrafficSample {
    /// Open connections.
    pub connections: usize,
    /// Memory held for clients, bytes.
    pub held: usize,
    /// CPU time that clients have been charged.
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
    /// Counts a call of a method.
    pub fn called(&self, row: &'static MethodRow) {
        add(&self.calls, METHODS.iter().position(|other| std::ptr::eq(other, row)));
    }

    /// Counts an error.
    pub fn failed(&self, kind: ErrorKind) {
        add(&self.errors, ErrorKind::ALL.iter().position(|other| *other == kind));
    }

    /// Methods that were called, with the number of calls.
    pub fn calls(&self) -> Vec<(&'static str, u64)> {
        read(METHODS.iter().map(|row| row.name), &self.calls)
    }

    /// Kinds of errors that have occurred, with their number.
    pub fn errors(&self) -> Vec<(&'static str, u64)> {
        read(ErrorKind::ALL.iter().map(|kind| kind.word()), &self.errors)
    }
}

fn add(counters: &[AtomicU64], index: Option<usize>) {
    if let Some(counter) = index.and_then(|index| counters.get(index)) {
        counter.fetch_add(1, Ordering::Relaxed);
    }
}

fn read(
    names: impl Iterator<Item = &'static str>,
    counters: &[AtomicU64],
) -> Vec<(&'static str, u64)> {
    let counts = names.zip(counters).map(|(name, counter)| (name, counter.load(Ordering::Relaxed)));
    counts.filter(|(_, count)| *count > 0).collect()
}
