//! Counts durations in buckets, for the histograms of `/metrics`.

use std::time::Duration;

/// The upper bounds of the buckets, in seconds. The last bucket counts all longer durations.
pub const BOUNDS_S: [f64; 15] = [
    0.0005,
    0.001,
    0.0025,
    0.005,
    0.01,
    0.025,
    0.05,
    0.1,
    0.25,
    0.5,
    1.0,
    2.5,
    5.0,
    10.0,
    f64::INFINITY,
];

/// A histogram of all durations recorded since the process started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Latencies {
    /// The number of durations in each bucket of [`BOUNDS_S`]. The counts are not cumulative: a
    /// bucket excludes the durations of the buckets before it.
    pub counts: [u64; BOUNDS_S.len()],
    /// The sum of all durations.
    pub sum: Duration,
}

impl Latencies {
    /// Counts one duration.
    pub fn record(&mut self, duration: Duration) {
        let bucket = BOUNDS_S.partition_point(|bound| *bound < duration.as_secs_f64());
        self.counts.get_mut(bucket).into_iter().for_each(|count| *count = count.saturating_add(1));
        self.sum = self.sum.saturating_add(duration);
    }
}
