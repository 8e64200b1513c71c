//! What has limited a run. Every report names it, so that nobody takes a limit of the setup
//! for the speed of the network.

use super::bounds;
use super::text::{count, figure, percent};
use crate::result::{Arrivals, Cause, Limit, Mode, Outcome};

/// A thread or a machine that is busy for this share of the time is full. Locks and syncs keep it
/// from ever reaching 1.
const FULL: f64 = 0.85;
/// A rate is held if this share of it is reached.
const HELD: f64 = 0.95;

/// The limit of a run that has measured something. The first cause that applies counts.
#[must_use]
pub fn find(run: &Outcome) -> Limit {
    let limit = |cause, text: &str| Limit { cause, text: format!("Limited by {text}") };
    // Funding may have used up the client's allowance, so refusals in the warm-up alone do not
    // count.
    let is_disturbed = !run.sweep.is_empty()
        || run.seconds.iter().any(|second| second.at_s >= 0 && second.refused > 0);
    let refusals =
        |kind: &str| run.counts.refusals.get(kind).copied().filter(|_| is_disturbed).map(count);
    let failure = |kind| Some(format!("{} {kind}", refusals(kind)?));
    let mut failures = Vec::from(["connection_lost", "timeout", "shard_unavailable"].map(failure));
    // A replica that hangs refuses nothing. A search overloads the network on purpose.
    let has_hung =
        run.counts.timed_out > 0 && run.counts.refusals.is_empty() && run.sweep.is_empty();
    failures.push(has_hung.then(|| format!("{} timed out", count(run.counts.timed_out))));
    let failures = failures.into_iter().flatten().collect::<Vec<_>>().join(", ");
    if !failures.is_empty() {
        return limit(
            Cause::Failures,
            &format!("failures ({failures}). Replicas are down, unreachable or overloaded."),
        );
    }
    if let Some(times) = refusals("rate_limited") {
        let text = format!(
            "the endpoints' rate limit, not by the network (refusals: {times}). Add the \
             generators' addresses to rpc.exempt (SMT_RPC_EXEMPT) on each replica, or raise \
             rpc.rate_per_s. Then restart the replicas, one at a time."
        );
        return limit(Cause::RateLimit, &text);
    }
    // This counts even in the warm-up, because an account without money is never used again.
    if run.counts.refusals.contains_key("insufficient_funds") {
        return limit(
            Cause::Money,
            "money: accounts ran dry. Fund them for more payments with --budget.",
        );
    }
    if run.arrivals == Arrivals::FullBatches {
        return limit(
            Cause::InFlight,
            "one batch in flight, which measures costs. --capacity also measures rates.",
        );
    }
    let has_calls_held =
        run.calls.as_ref().is_none_or(|calls| calls.per_second >= HELD * calls.offered_per_second);
    let has_held = run.arrivals == Arrivals::OpenLoop && run.rate() >= HELD * bounds::load(run);
    if has_held && has_calls_held && run.rate_within_p99.is_some() {
        return limit(
            Cause::Latency,
            "the bound on p99. This is not the capacity, which --capacity measures.",
        );
    }
    if has_held && has_calls_held {
        return limit(
            Cause::OfferedRate,
            "the offered rate: the network has kept up. Raise --rate, or use --closed.",
        );
    }
    let unpaid =
        |kind: &&str| run.calls.as_ref().is_some_and(|calls| calls.failed.contains_key(*kind));
    if let Some(kind) = ["no_gas", "rate_used_up"].into_iter().find(unpaid) {
        let text = format!(
            "the object's gas ({kind}). Buy it more, or raise its guests' rate with `smt-node \
             object rates`."
        );
        return limit(Cause::Money, &text);
    }
    let busiest = run.busiest_threads.iter().max_by(|a, b| a.cores.total_cmp(&b.cores));
    if let Some(full) = busiest.filter(|thread| thread.cores >= FULL) {
        let (thread, process, share) = (&full.thread, &full.process, percent(full.cores));
        let text = format!(
            "a node's busiest thread: `{thread}` of {process} used {share} of a core. More cores \
             would not help."
        );
        return limit(Cause::Thread, &text);
    }
    if let Some(share) = run.machine_busy.filter(|share| *share >= FULL).map(percent) {
        let who =
            if run.mode == Mode::Endpoints { "the generator's machine" } else { "the machine" };
        let text =
            format!("the cores of {who}: its {} cores were {share} busy.", run.machine.cores);
        return limit(Cause::Cores, &text);
    }
    if run.generator_limited || run.counts.no_free_account > 0 {
        let why = &run.generator_reason;
        return limit(
            Cause::Generator,
            &format!("the generator ({why}). Add --accounts, or generators with --part."),
        );
    }
    let threads = busiest.map_or("the nodes' /metrics cannot be read".to_owned(), |thread| {
        format!("the busiest thread of a node used {} of a core", percent(thread.cores))
    });
    let look = format!("look at the nodes' cores, disks, links and budgets ({threads}).");
    if let Some(latency) = run.latency_ms.r#final.filter(|_| run.arrivals == Arrivals::ClosedLoop) {
        let each = figure(latency.mean);
        return limit(
            Cause::InFlight,
            &format!("the payments in flight, at {each} ms each. Raise --closed, or {look}"),
        );
    }
    limit(Cause::Unknown, &format!("something that the generator cannot see, so {look}"))
}

#[cfg(test)]
mod tests {
    use super::super::sample;
    use super::*;
    use crate::result::{BusyThread, Calls};

    #[test]
    fn each_cause_hides_those_after_it() {
        let mut run = sample::one_shard();
        run.machine_busy = Some(0.99);
        assert_eq!(find(&run).cause, Cause::OfferedRate, "replicas fill the cores at any rate");
        assert_eq!(
            find(&Outcome { rate_within_p99: Some(1.0), ..run.clone() }).cause,
            Cause::Latency
        );
        let calls = Calls {
            offered_per_second: 9.0,
            failed: [("no_gas".into(), 1)].into(),
            ..Calls::default()
        };
        assert_eq!(find(&Outcome { calls: Some(calls), ..run.clone() }).cause, Cause::Money);

        (run.final_per_second, run.machine_busy) = (Some(600.0), Some(0.3));
        assert_eq!(find(&run).cause, Cause::Unknown);
        run.arrivals = Arrivals::ClosedLoop;
        assert_eq!(find(&run).cause, Cause::InFlight);
        run.generator_limited = true;
        assert_eq!(find(&run).cause, Cause::Generator);
        run.machine_busy = Some(0.99);
        assert_eq!(find(&run).cause, Cause::Cores);
        run.busiest_threads.push(BusyThread {
            process: "replica 0-2".into(),
            thread: "core".into(),
            cores: 0.93,
        });
        assert!(find(&run).text.contains("`core` of replica 0-2 used 93.0 %"));
        run.counts.refusals.insert("insufficient_funds".into(), 1);
        assert_eq!(find(&run).cause, Cause::Money);
        run.counts.refusals = [("rate_limited".into(), 7)].into();
        assert_eq!(find(&run).cause, Cause::Thread, "nothing was refused in the window");
        run.seconds[20].refused = 7;
        let Limit { cause, text } = find(&run);
        assert!(
            cause == Cause::RateLimit
                && text.contains("rpc.rate_per_s")
                && text.contains("rpc.exempt"),
            "{text}"
        );
        run.counts.refusals.insert("connection_lost".into(), 21_442);
        assert!(find(&run).text.starts_with("Limited by failures (21,442 connection_lost)"));
        (run.counts.refusals, run.counts.timed_out, run.sweep) = ([].into(), 5, Vec::new());
        assert!(find(&run).text.contains("(5 timed out)"));
    }
}
