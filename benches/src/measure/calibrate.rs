//! The machine's best rates for signatures, hashes and syncs, measured in the same run, before and
//! after the load.
//!
//! Rates are per CPU-second of one thread, so that they can be set against CPU seconds of replicas;
//! a busy neighbour changes them by cache and clock frequency alone. Syncs are in wall time, since
//! waiting is what they cost.

use crate::result::{Calibration, Primitives};
use anyhow::{Context, Result, ensure};
use smt_types::Digest;
use smt_types::crypto::{PublicKey, SecretKey, Signature, verify_batch};
use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::time::{Duration, Instant};

/// Signatures in a batch: as many as a batch of payments has at most.
const BATCH: usize = 1024;
/// CPU time each rate is measured for.
const LONG_ENOUGH: Duration = Duration::from_millis(500);
/// Rounds each rate is measured for at least; the median counts.
const ROUNDS_MIN: usize = 5;
/// Appends that are synced.
const SYNCS: usize = 256;
const APPEND: [u8; 4096] = [0x5a; 4096];

/// Measures, syncing in `directory`, which should be where the replicas' state lies. Cost: about
/// 1.3 s of CPU and 256 syncs.
///
/// # Errors
/// If nothing can be written and synced in `directory`.
pub fn primitives(directory: &Path) -> Result<Primitives> {
    let (fdatasync_p50_ms, fdatasync_p99_ms) = syncs(directory)?;
    Ok(Primitives {
        ed25519_batch_per_cpu_second: signatures()?,
        blake3_gb_per_second: blake3()?,
        fdatasync_p50_ms,
        fdatasync_p99_ms,
    })
}

impl Calibration {
    /// CPU time of one signature check, in microseconds. The faster calibration counts, so that a
    /// neighbour who was busy during one of them cannot flatter a ratio.
    #[must_use]
    pub fn signature_us(&self) -> f64 {
        let rate = |primitives: &Primitives| primitives.ed25519_batch_per_cpu_second;
        1e6 / self.after.iter().map(rate).fold(rate(&self.before), f64::max)
    }
}

/// ed25519 checks per CPU-second by the node's own batch check.
fn signatures() -> Result<f64> {
    let items = signed();
    let time = median_cpu(|| verify_batch(std::hint::black_box(&items)))?;
    Ok(BATCH as f64 / time.as_secs_f64())
}

/// Signatures by as many keys: a batch check joins the terms of equal keys, which payments of
/// different payers do not allow.
fn signed() -> Vec<(PublicKey, Digest, Signature)> {
    let item = |i: usize| {
        let digest = blake3::hash(&i.to_le_bytes());
        let key = SecretKey::from_seed(*digest.as_bytes());
        (key.public(), Digest(*digest.as_bytes()), key.sign(digest.as_bytes()))
    };
    (0..BATCH).map(item).collect()
}

/// GB per CPU-second over 1 MiB, one thread.
fn blake3() -> Result<f64> {
    const HASHES: u32 = 32;
    let bytes = vec![0x5a_u8; 1 << 20];
    let hash = || {
        (0..HASHES)
            .fold(true, |_, _| *blake3::hash(std::hint::black_box(&bytes)).as_bytes() != [0; 32])
    };
    Ok(f64::from(HASHES) * bytes.len() as f64 / median_cpu(hash)?.as_secs_f64() / 1e9)
}

/// CPU time of `work` for this thread: the median over half a second of it. `work` says whether it
/// came out right.
fn median_cpu(work: impl Fn() -> bool) -> Result<Duration> {
    ensure!(work(), "a primitive of the calibration gives a wrong result");
    let (mut rounds, mut all) = (Vec::new(), Duration::ZERO);
    while rounds.len() < ROUNDS_MIN || all < LONG_ENOUGH {
        let start = cpu()?;
        work();
        let spent = cpu()?.saturating_sub(start);
        rounds.push(spent);
        all = all.saturating_add(spent);
    }
    rounds.sort_unstable();
    rounds
        .get(rounds.len() / 2)
        .copied()
        .filter(|time| !time.is_zero())
        .context("the clock of CPU time stands still")
}

/// CPU time of this thread so far.
pub(super) fn cpu() -> Result<Duration> {
    Ok(rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime).try_into()?)
}

/// Median and 99th percentile of `fdatasync` after an append of 4 KiB, in milliseconds.
fn syncs(directory: &Path) -> Result<(f64, f64)> {
    let path = directory.join("calibration");
    let times = synced_appends(&path);
    // A file that cannot be removed does no harm.
    std::fs::remove_file(&path).ok();
    let times = times.context("syncing in the state directory")?;
    Ok((super::quantile(times.clone(), 0.5), super::quantile(times, 0.99)))
}

fn synced_appends(path: &Path) -> std::io::Result<Vec<f64>> {
    let mut file = File::create(path)?;
    let mut append = || {
        file.write_all(&APPEND)?;
        let start = Instant::now();
        file.sync_data()?;
        Ok(start.elapsed().as_secs_f64() * 1e3)
    };
    (0..SYNCS).map(|_| append()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn this_machine_is_measured_and_nothing_is_left_behind() {
        let directory = tempfile::tempdir().unwrap();
        let primitives = primitives(directory.path()).unwrap();
        assert!(
            primitives.ed25519_batch_per_cpu_second > 0.0 && primitives.blake3_gb_per_second > 0.0,
            "{primitives:?}"
        );
        assert!(primitives.fdatasync_p50_ms <= primitives.fdatasync_p99_ms, "{primitives:?}");
        assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 0);
        assert!(syncs(&directory.path().join("missing")).is_err());
    }

    #[test]
    #[ignore = "asserts a time: scripts/test release"]
    fn timed_the_measured_speeds_are_plausible() {
        let primitives = primitives(tempfile::tempdir().unwrap().path()).unwrap();
        // Bounds of plausibility: a signature takes between 1 µs and 10 ms, a byte between 0.01 ns
        // and 1 µs.
        assert!((100.0..1e6).contains(&primitives.ed25519_batch_per_cpu_second), "{primitives:?}");
        assert!((0.001..100.0).contains(&primitives.blake3_gb_per_second), "{primitives:?}");
    }

    #[test]
    fn the_faster_calibration_counts() {
        let of = |rate| Primitives { ed25519_batch_per_cpu_second: rate, ..Primitives::default() };
        assert_eq!(
            Calibration { before: of(40_000.0), after: Some(of(50_000.0)) }.signature_us(),
            20.0
        );
        assert_eq!(Calibration { before: of(40_000.0), after: None }.signature_us(), 25.0);
    }
}
