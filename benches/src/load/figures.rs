//! Figures of a step: latencies, seconds, and the generator's delay.

use anyhow::{Context, Result};
use hdrhistogram::Histogram;

use super::schedule::{SECOND, to_f64};
use super::wire::Stage;
use crate::result::{CdfPoint, Distribution, Latencies, Percentiles, Second};

/// Longest latency recorded: ten minutes. Longer ones count as that.
const LATENCY_US_MAX: u64 = 600_000_000;

/// A histogram in microseconds, three digits.
pub fn histogram() -> Histogram<u32> {
    // The bounds are constants that the library accepts; its smallest histogram is for the case
    // that it does not.
    Histogram::new_with_bounds(1, LATENCY_US_MAX, 3)
        .or_else(|_| Histogram::new(1))
        .unwrap_or_else(|_| unreachable!("one digit is always possible"))
}

/// Puts a duration in nanoseconds into a histogram.
pub fn record(histogram: &mut Histogram<u32>, ns: u64) {
    histogram.saturating_record((ns / 1_000).clamp(1, LATENCY_US_MAX));
}

/// Converts nanoseconds to milliseconds, rounded up to two digits.
fn coarse_ms(ns: u64) -> u64 {
    let ms = ns.div_ceil(1_000_000).max(1);
    ms.next_multiple_of(10u64.pow(ms.ilog10().saturating_sub(1)))
}

/// A quantile in milliseconds; 0 for an empty histogram.
pub fn quantile_ms(histogram: &Histogram<u32>, quantile: f64) -> f64 {
    to_f64(histogram.value_at_quantile(quantile)) / 1_000.0
}

/// A histogram as text: pairs of microseconds and count, such as `950:3 1200:1`.
pub fn encode(histogram: &Histogram<u32>) -> String {
    let pairs = histogram
        .iter_recorded()
        .map(|at| format!("{}:{}", at.value_iterated_to(), at.count_at_value()));
    pairs.collect::<Vec<_>>().join(" ")
}

/// Adds what [`encode`] has written.
///
/// # Errors
/// The text is something else.
pub fn add_encoded(histogram: &mut Histogram<u32>, text: &str) -> Result<()> {
    for pair in text.split_whitespace() {
        let pair =
            pair.split_once(':').and_then(|(us, count)| us.parse().ok().zip(count.parse().ok()));
        let (us, count) = pair.context("a histogram is damaged")?;
        histogram.saturating_record_n(us, count);
    }
    Ok(())
}

/// Latencies of one kind of payment by stage.
#[derive(Clone, Debug)]
pub struct ByStage([Histogram<u32>; 4]);

impl Default for ByStage {
    fn default() -> Self {
        ByStage(std::array::from_fn(|_| histogram()))
    }
}

impl ByStage {
    /// One stage's.
    pub fn of(&self, stage: Stage) -> &Histogram<u32> {
        let [certified, applied, snapshotted, credited] = &self.0;
        match stage {
            Stage::Certified => certified,
            Stage::Final => applied,
            Stage::Snapshotted => snapshotted,
            Stage::Credited => credited,
        }
    }

    fn of_mut(&mut self, stage: Stage) -> &mut Histogram<u32> {
        let [certified, applied, snapshotted, credited] = &mut self.0;
        match stage {
            Stage::Certified => certified,
            Stage::Final => applied,
            Stage::Snapshotted => snapshotted,
            Stage::Credited => credited,
        }
    }

    /// Each stage's histogram as text.
    pub fn encode(&self) -> [String; 4] {
        self.0.each_ref().map(encode)
    }

    /// Adds what [`ByStage::encode`] has written.
    ///
    /// # Errors
    /// As [`add_encoded`].
    pub fn add_encoded(&mut self, texts: &[String; 4]) -> Result<()> {
        self.0.iter_mut().zip(texts).try_for_each(|(histogram, text)| add_encoded(histogram, text))
    }

    /// As the report has it; a stage that no payment reached is absent.
    pub fn latencies(&self) -> Latencies {
        let of = |stage| percentiles(self.of(stage));
        Latencies {
            certified: of(Stage::Certified),
            r#final: of(Stage::Final),
            snapshotted: of(Stage::Snapshotted),
            credited: of(Stage::Credited),
        }
    }

    /// The distributions as points: finer towards the tail.
    pub fn distributions(&self) -> Vec<Distribution> {
        let shares = (0..100_u32).map(f64::from).map(|percent| percent / 100.0);
        let tail = [0.995, 0.998, 0.999, 0.9995, 0.9998, 0.9999, 1.0];
        let shares: Vec<f64> = shares.chain(tail).collect();
        Stage::ALL
            .into_iter()
            .filter(|stage| !self.of(*stage).is_empty())
            .map(|stage| Distribution {
                stage: stage.name().into(),
                points: shares
                    .iter()
                    .map(|share| CdfPoint {
                        latency_ms: quantile_ms(self.of(stage), *share),
                        share: *share,
                    })
                    .collect(),
            })
            .collect()
    }
}

/// A histogram's percentiles, unless it is empty.
pub fn percentiles(histogram: &Histogram<u32>) -> Option<Percentiles> {
    (!histogram.is_empty()).then(|| Percentiles {
        count: histogram.len(),
        mean: histogram.mean() / 1_000.0,
        p50: quantile_ms(histogram, 0.5),
        p90: quantile_ms(histogram, 0.9),
        p99: quantile_ms(histogram, 0.99),
        p999: quantile_ms(histogram, 0.999),
        max: to_f64(histogram.max()) / 1_000.0,
    })
}

/// Everything written down in one step.
#[derive(Debug)]
pub struct Figures {
    /// Begin and end of the measured window.
    pub window: (u64, u64),
    /// Payments that stayed in their shard.
    pub same: ByStage,
    /// Payments to another shard.
    pub cross: ByStage,
    /// Certified in the window, by shard.
    pub certified: Vec<u64>,
    /// Final in the window, by shard.
    pub finals: Vec<u64>,
    /// Actual minus intended first send.
    pub lag: Histogram<u32>,
    /// Arrivals that had to wait for an account to be free.
    pub waited: u64,
    /// Payments signed while the clock ran.
    pub signed_live: u64,
    /// Completed seconds.
    pub seconds: Vec<Second>,
    /// Payments in flight in the middle of the window.
    pub backlog_middle: Option<u64>,
    /// And at its end.
    pub backlog_end: Option<u64>,
    /// Entries of calls sent in the window, first sends and resends.
    pub sent: u64,
    /// By shard: when its newest payment became final, within the window.
    last_final: Vec<u64>,
    /// Longest time between two of these.
    pause: u64,
    second: Second,
    second_latency: Histogram<u32>,
    second_ends: u64,
    /// When the generator last found all past seconds closed.
    last_tick: u64,
}

impl Figures {
    /// A step that starts at `start`; the window follows the warm-up.
    pub fn new(start: u64, window: (u64, u64), shards: usize) -> Figures {
        let warm_up = window.0.saturating_sub(start) / SECOND;
        let at_s = i64::try_from(warm_up).map_or(0, |s| s.saturating_neg());
        Figures {
            window,
            same: ByStage::default(),
            cross: ByStage::default(),
            certified: vec![0; shards],
            finals: vec![0; shards],
            lag: histogram(),
            waited: 0,
            signed_live: 0,
            seconds: Vec::new(),
            backlog_middle: None,
            backlog_end: None,
            sent: 0,
            last_final: vec![window.0; shards],
            pause: 0,
            second: Second { at_s, ..Second::default() },
            second_latency: histogram(),
            second_ends: start.saturating_add(SECOND),
            last_tick: start,
        }
    }

    /// Whether `at` is in the measured window.
    pub fn in_window(&self, at: u64) -> bool {
        (self.window.0..self.window.1).contains(&at)
    }

    /// Ends the window at `now` at the latest, so that a step that was cut short reports only the
    /// time that it has measured.
    pub fn end_by(&mut self, now: u64) {
        self.window.1 = now.clamp(self.window.0, self.window.1);
    }

    /// A payment was due.
    pub fn offered(&mut self) {
        self.second.offered = self.second.offered.saturating_add(1);
    }

    /// A call was refused, or a payment of one.
    pub fn refused(&mut self) {
        self.second.refused = self.second.refused.saturating_add(1);
    }

    /// A payment was sent for the first time.
    pub fn first_sent(&mut self, intended: u64, now: u64, waited: bool) {
        if waited {
            self.waited = self.waited.saturating_add(1);
            return;
        }
        self.note_delay(intended, now);
        if self.in_window(intended) {
            record(&mut self.lag, now.saturating_sub(intended));
        }
    }

    /// An entry of a call went out.
    pub fn entry_sent(&mut self, now: u64) {
        if self.in_window(now) {
            self.sent = self.sent.saturating_add(1);
        }
    }

    /// A payment reached a stage, seen at `at`.
    pub fn reached(&mut self, stage: Stage, intended: u64, at: u64, shard: usize, cross: bool) {
        let latency = at.saturating_sub(intended);
        if self.in_window(intended) {
            let by_stage = if cross { &mut self.cross } else { &mut self.same };
            record(by_stage.of_mut(stage), latency);
        }
        let is_counted = self.in_window(at);
        let count_in = |by_shard: &mut [u64]| {
            if let Some(count) = by_shard.get_mut(shard).filter(|_| is_counted) {
                *count = count.saturating_add(1);
            }
        };
        match stage {
            Stage::Certified => {
                self.second.certified = self.second.certified.saturating_add(1);
                count_in(&mut self.certified);
            }
            Stage::Final => {
                self.second.r#final = self.second.r#final.saturating_add(1);
                let count = self.second.final_ms.entry(coarse_ms(latency)).or_default();
                *count = count.saturating_add(1);
                record(&mut self.second_latency, latency);
                count_in(&mut self.finals);
                self.end_pause(shard, at);
            }
            Stage::Snapshotted | Stage::Credited => {}
        }
    }

    /// A payment of a shard became final. Even one that has timed out shows that the shard works.
    pub fn end_pause(&mut self, shard: usize, at: u64) {
        if let Some(last) = self.last_final.get_mut(shard) {
            let at = at.min(self.window.1).max(*last);
            self.pause = self.pause.max(at.saturating_sub(std::mem::replace(last, at)));
        }
    }

    /// The generator has done at `now` what it should have done at `due`.
    fn note_delay(&mut self, due: u64, now: u64) {
        let late_s = now.saturating_sub(due) / SECOND;
        self.second.generator_late_s =
            self.second.generator_late_s.max((late_s > 0).then_some(late_s));
    }

    /// The longest time in the window in which no payment of some shard became final.
    pub fn pause_ms_max(&self) -> f64 {
        let until_end = self.last_final.iter().map(|last| self.window.1.saturating_sub(*last));
        to_f64(until_end.fold(self.pause, u64::max)) / 1e6
    }

    /// Closes the second if `now` is past it; returns the closed one. Call it until it returns
    /// none, because several may have passed.
    pub fn tick(&mut self, now: u64, in_flight: u64) -> Option<&Second> {
        let (start, end) = self.window;
        let middle = start.saturating_add(end.saturating_sub(start) / 2);
        if self.backlog_middle.is_none() && now >= middle {
            self.backlog_middle = Some(in_flight);
        }
        if self.backlog_end.is_none() && now >= end {
            self.backlog_end = Some(in_flight);
        }
        if now < self.second_ends {
            self.last_tick = now;
            return None;
        }
        self.note_delay(self.last_tick, now);
        self.second.in_flight = in_flight;
        self.second.p99_ms =
            (!self.second_latency.is_empty()).then(|| quantile_ms(&self.second_latency, 0.99));
        let next = Second { at_s: self.second.at_s.saturating_add(1), ..Second::default() };
        self.seconds.push(std::mem::replace(&mut self.second, next));
        self.second_latency.reset();
        self.second_ends = self.second_ends.saturating_add(SECOND);
        self.seconds.last()
    }

    /// Drops the latencies of a stage that was only inferred from later ones.
    pub fn forget_latencies(&mut self, stage: Stage) {
        self.same.of_mut(stage).reset();
        self.cross.of_mut(stage).reset();
    }

    /// Latencies of all payments together.
    pub fn all(&self) -> ByStage {
        let mut all = self.same.clone();
        for stage in Stage::ALL {
            // Both have the same bounds, so adding cannot fail.
            all.of_mut(stage).add(self.cross.of(stage)).ok();
        }
        all
    }

    /// Length of the window in seconds.
    pub fn window_s(&self) -> f64 {
        to_f64(self.window.1.saturating_sub(self.window.0)) / 1e9
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = 1_000_000;

    #[test]
    fn only_the_window_counts_for_latency_and_throughput() {
        let mut figures = Figures::new(0, (2 * SECOND, 4 * SECOND), 1);
        // Intended in the warm-up, certified in the window: throughput, no latency.
        figures.reached(Stage::Certified, 2 * SECOND - 1, 2 * SECOND, 0, false);
        // Intended in the window, certified after it: latency, no throughput.
        figures.reached(Stage::Certified, 4 * SECOND - 1, 4 * SECOND + 9 * MS, 0, false);
        assert_eq!(figures.certified, [1]);
        let latencies = figures.all().latencies();
        let certified = latencies.certified.unwrap();
        assert_eq!(certified.count, 1);
        assert!((8.9..9.1).contains(&certified.p50), "{certified:?}");
        assert_eq!(latencies.snapshotted, None);
    }

    #[test]
    fn seconds_are_closed_one_by_one_and_warm_up_is_negative() {
        let mut figures = Figures::new(0, (2 * SECOND, 4 * SECOND), 1);
        figures.offered();
        assert!(figures.tick(SECOND - 1, 1).is_none());
        assert_eq!(figures.tick(SECOND, 1).unwrap().at_s, -2);
        figures.reached(Stage::Final, SECOND, SECOND + 5 * MS, 0, false);
        assert!(figures.tick(2 * SECOND, 7).unwrap().p99_ms.is_some());
        assert_eq!(figures.tick(3 * SECOND, 9).unwrap().at_s, 0);
        figures.tick(4 * SECOND, 3);
        assert_eq!((figures.backlog_middle, figures.backlog_end), (Some(9), Some(3)));
        assert_eq!(
            figures.seconds.iter().map(|s| (s.offered, s.in_flight)).collect::<Vec<_>>(),
            [(1, 1), (0, 7), (0, 9), (0, 3)]
        );
    }

    #[test]
    fn a_second_counts_its_final_payments_by_latency_and_rounds_up() {
        let mut figures = Figures::new(0, (0, 9 * SECOND), 1);
        for latency in [0, 99 * MS, 101 * MS, 110 * MS, 5_000 * MS + 1] {
            figures.reached(Stage::Final, 0, latency, 0, false);
        }
        let second = figures.tick(SECOND, 0).unwrap();
        assert_eq!(second.final_ms, [(1, 1), (99, 1), (110, 2), (5_100, 1)].into());
    }

    #[test]
    fn distribution_ascends() {
        let mut figures = Figures::new(0, (0, SECOND), 1);
        for ms in 1..500 {
            figures.reached(Stage::Final, 0, ms * MS, 0, ms % 2 == 0);
        }
        let distributions = figures.all().distributions();
        assert_eq!(distributions.len(), 1);
        let points = &distributions[0].points;
        let mut copy = ByStage::default();
        copy.add_encoded(&figures.all().encode()).unwrap();
        assert_eq!(copy.latencies(), figures.all().latencies());
        assert!(
            points
                .windows(2)
                .all(|p| p[0].latency_ms <= p[1].latency_ms && p[0].share <= p[1].share)
        );
    }
}
