//! From what a run has measured to its [`Outcome`].

use std::time::UNIX_EPOCH;

use super::engine::nanos;
use super::figures::{Figures, encode, quantile_ms};
use super::ledger::LoadLedger;
use super::meter::Used;
use super::options::Options;
use super::schedule::to_f64;
use super::session::Measured;
use super::wire::Stage;
use crate::report::limit;
use crate::result::{
    Arrivals, BesideProver, Calibration, Checks, Costs, FORMAT, Flood, Generator, Latencies,
    Machine, Mode, Outcome, Overload, PartRecord, Soak, SweepPoint,
};

/// What is collected on the way.
#[derive(Debug, Default)]
pub struct Report {
    /// Start of the run.
    pub started_unix_s: u64,
    /// The source's commit.
    pub commit: String,
    /// Where it ran.
    pub machine: Machine,
    /// Kind of run.
    pub mode: Mode,
    /// See [`PartRecord::accounts`].
    pub accounts: String,
    /// What the machine's primitives cost, if the replicas run on it.
    pub calibration: Option<Calibration>,
    /// What --costs found.
    pub costs: Option<Costs>,
    /// The rate of the measurement, open loop.
    pub rate: Option<f64>,
    /// What --find-max found.
    pub rate_within_p99: Option<f64>,
    /// The measurement.
    pub measured: Option<Measured>,
    /// Points of the load–latency curve.
    pub sweep: Vec<SweepPoint>,
    /// What --overload found.
    pub overload: Option<Overload>,
    /// What --soak found.
    pub soak: Option<Soak>,
    /// What --flood found.
    pub flood: Option<Flood>,
    /// What --prove found.
    pub prover: Option<BesideProver>,
    /// Gaps in subscriptions.
    pub gaps: Vec<String>,
    /// What the router between namespaces did with all packets.
    pub packets: Option<String>,
    /// Why the run ended early.
    pub stopped: Option<String>,
}

impl Report {
    /// The outcome.
    pub fn outcome(self, options: &Options, ledger: &LoadLedger, checks: Checks) -> Outcome {
        let is_read_back = ledger.rules().is_read_back();
        let not_shown = self.not_shown(options, is_read_back);
        let mut outcome = Outcome {
            format: FORMAT,
            complete: self.stopped.is_none(),
            stopped: self.stopped,
            mode: self.mode,
            arrivals: arrivals(options),
            rate_within_p99: self.rate_within_p99,
            costs: self.costs,
            calibration: self.calibration,
            started_unix_s: self.started_unix_s,
            commit: self.commit,
            parameters: options.parameters(),
            machine: self.machine,
            sync: "every commit that a step asks to sync, one sync for all steps of a commit (the \
                   node's only setting)"
                .into(),
            counts: ledger.counts(),
            sweep: self.sweep,
            overload: self.overload,
            soak: self.soak,
            flood: self.flood,
            prover: self.prover,
            checks,
            not_shown,
            ..Outcome::default()
        };
        let mut set = |name: &str, value: Option<String>| {
            if let Some(value) = value {
                outcome.parameters.insert(name.into(), value);
            }
        };
        set("rate_measured", self.rate.map(|rate| format!("{rate:.1}")));
        set("packets", self.packets);
        set("subscription_gaps", (!self.gaps.is_empty()).then(|| self.gaps.join("; ")));
        if let Some(mut measured) = self.measured {
            if !is_read_back {
                measured.figures.forget_latencies(Stage::Certified);
            }
            outcome.part = options.part.map(|part| PartRecord {
                part,
                accounts: self.accounts,
                window_unix_ms: measured
                    .began
                    .duration_since(UNIX_EPOCH)
                    .map_or(0, |since| nanos(since) / 1_000_000),
                same_shard: measured.figures.same.encode(),
                cross_shard: measured.figures.cross.encode(),
                calls: measured
                    .calls
                    .as_ref()
                    .map(|(_, latencies)| encode(latencies))
                    .unwrap_or_default(),
            });
            fill(&mut outcome, options, measured);
            outcome.limit = outcome.complete.then(|| limit::find(&outcome));
        }
        if let Some((costs, calibration)) = outcome.costs.as_mut().zip(outcome.calibration.as_ref())
        {
            let checks_us = calibration.signature_us() * f64::from(options.replicas);
            costs.payment_over_signature_checks = costs.payment_cpu_us.map(|us| us / checks_us);
        }
        outcome
    }

    fn not_shown(&self, options: &Options, is_read_back: bool) -> String {
        let mut parts = Vec::new();
        match self.mode {
            Mode::Namespaces => parts.push(
                "bandwidth and throughput of a real network (packets between replicas go through \
                 one router process, and all share one machine)"
                    .to_owned(),
            ),
            Mode::Endpoints => parts
                .push("what the network's processes used, since others started them".to_owned()),
            _ => parts.push(
                "delay, loss and bandwidth of a real network (all replicas and the generator \
                 share one machine's cores, memory, disk and loopback)"
                    .to_owned(),
            ),
        }
        if !is_read_back {
            parts.push(
                "the times to other stages than `final`, or what other replicas know (the gateways' \
                 answers were counted)"
                    .into(),
            );
        }
        if options.replicas < 9 {
            parts.push(format!("larger committees than {}", options.replicas));
        }
        if options.shards > 1 && self.mode != Mode::Endpoints {
            parts.push(
                "the throughput of a network whose shards have machines of their own: figures are \
                 per shard and are not added up"
                    .into(),
            );
        }
        if options.cross_share() <= 0.0 {
            parts.push("payments between shards".into());
        }
        if arrivals(options) != Arrivals::OpenLoop {
            parts.push(
                "latency under a load that does not wait for the network (closed loop)".into(),
            );
        }
        parts.push(
            "faulty replicas; wallets that send one payment a call (payments are grouped into \
             calls of what is due); states of more accounts"
                .into(),
        );
        format!("This run does not show: {}.", parts.join("; "))
    }
}

fn arrivals(options: &Options) -> Arrivals {
    match options {
        Options { costs: true, .. } => Arrivals::FullBatches,
        Options { capacity: true, .. } | Options { closed: Some(_), .. } => Arrivals::ClosedLoop,
        _ => Arrivals::OpenLoop,
    }
}

/// Sets the outcome's percentiles and distributions.
pub fn enter_latencies(outcome: &mut Outcome, figures: &Figures) {
    let (all, has_both) = (figures.all(), outcome.counts.cross_shard > 0);
    let of = |latencies: Latencies| has_both.then_some(latencies);
    outcome.latency_ms = all.latencies();
    outcome.latency_same_shard_ms = of(figures.same.latencies());
    outcome.latency_cross_shard_ms = of(figures.cross.latencies());
    outcome.distributions = all.distributions();
}

fn fill(outcome: &mut Outcome, options: &Options, measured: Measured) {
    let window_s = measured.figures.window_s();
    let finals = measured.finals();
    let per_second = |counts: &[u64]| Vec::from_iter(counts.iter().map(|n| to_f64(*n) / window_s));
    outcome.window_s = window_s;
    outcome.final_per_second = Some(measured.per_second());
    outcome.final_per_second_by_shard = per_second(&measured.figures.finals);
    let certified = per_second(&measured.figures.certified);
    outcome.certified_per_second = certified.iter().sum::<f64>() / f64::from(options.shards);
    outcome.certified_per_second_by_shard = certified;
    enter_latencies(outcome, &measured.figures);
    outcome.pause_ms_max = Some(measured.figures.pause_ms_max());
    let (limited, reason) = measured.generator();
    // With one batch in flight, a late generator changes no cost.
    outcome.generator_limited = limited && !options.costs;
    outcome.generator_reason = reason;
    outcome.generator = Generator {
        lag_p50_ms: quantile_ms(&measured.figures.lag, 0.5),
        lag_p99_ms: quantile_ms(&measured.figures.lag, 0.99),
        lag_max_ms: quantile_ms(&measured.figures.lag, 1.0),
        busiest_thread: measured.used.as_ref().and_then(|used| used.generator_thread),
        socket_wait: measured.socket_wait,
        pre_signed: !options.live_signed && measured.figures.signed_live == 0,
        placed: if options.access.is_running() {
            "started apart from the network"
        } else {
            "same machine"
        }
        .into(),
    };
    outcome.seconds = measured.figures.seconds;
    outcome.calls = measured.calls.map(|(calls, _)| calls);
    if let Some(used) = measured.used {
        used_in(outcome, used, finals, options);
    }
}

/// What was used, per payment.
fn used_in(outcome: &mut Outcome, used: Used, finals: u64, options: &Options) {
    outcome.replica_cpu_us_per_payment = used.replica_cpu_us(finals);
    outcome.generator_cpu_us_per_payment = used.generator_cpu_us(finals);
    // Each payment is written by the replicas of one shard. Their counters also cover the payments
    // of other generators.
    let is_all = finals > 0
        && options.part().of == 1
        && used.replicas_read == u32::from(options.shards).saturating_mul(options.replicas.into());
    let per_payment =
        |sum: u64| is_all.then(|| to_f64(sum) / f64::from(options.replicas) / to_f64(finals));
    outcome.fsyncs_per_payment = used.syncs.and_then(per_payment);
    outcome.bytes_written_per_payment = used.bytes_written.and_then(per_payment);
    outcome.holds = used.holds;
    outcome.conflicts = used.conflicts;
    outcome.machine_busy = Some(used.usage.machine_busy);
    outcome.busiest_threads = used.usage.busiest;
    outcome.stages = used.usage.stages;
    outcome.processes = used.usage.processes;
}
