//! A test network's cost at rest, and the checks of its global cuts.

use std::collections::BTreeSet;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::thread::sleep;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Result, ensure};
use smt_api::client::Client;
use smt_api::methods::GetGlobalCut;
use smt_api::schema::{GlobalCut, GlobalCutQuery};
use smt_api::wire::Decimal;
use smt_harness::probe;

/// Prints what a replica receives and computes in an epoch without clients.
pub(super) fn cost_at_rest(urls: &[String], epoch_ms: u32) -> Result<()> {
    let names = [
        "smt_messages_total",
        "smt_snapshots_total",
        "smt_network_bytes_total",
        "process_cpu_seconds_total",
    ];
    let sums = || -> Result<[f64; 4]> {
        let all =
            urls.iter().map(|rpc| probe::metrics(rpc, "")).collect::<Result<Vec<_>>>()?.concat();
        // What one replica has sent, another has received.
        let received = all.iter().filter(|(name, _)| !name.contains("sent"));
        Ok(names.map(|wanted| {
            received.clone().filter(|(name, _)| name.starts_with(wanted)).map(|m| m.1).sum()
        }))
    };
    let (before, rest_ms) = (sums()?, 10 * epoch_ms.max(1000));
    sleep(Duration::from_millis(rest_ms.into()));
    let (after, epochs) = (sums()?, f64::from(rest_ms) / f64::from(epoch_ms) * urls.len() as f64);
    let [messages, snapshots, bytes, cpu_s] =
        std::array::from_fn(|index| (after[index] - before[index]) / epochs);
    let (kb, cpu_ms) = (bytes / 1000.0, cpu_s * 1000.0);
    eprintln!(
        "at rest, a replica and epoch: {messages:.0} messages, {snapshots:.1} snapshots by \
         gossip, {kb:.1} KB received, {cpu_ms:.0} ms of CPU time"
    );
    Ok(())
}

/// Until `stop` is closed, requests the newest global cut from another replica every second. All
/// cuts must hold the same money. Prints how old they were.
pub(super) fn watch_cuts(urls: &[String], stop: &Receiver<()>) -> Result<()> {
    let (mut ages, mut money, mut roots) = (Vec::new(), None, BTreeSet::new());
    let is_running =
        |_: &&String| stop.recv_timeout(Duration::from_secs(1)) == Err(RecvTimeoutError::Timeout);
    // A replica that does not answer may have been killed.
    for cut in urls.iter().cycle().take_while(is_running).filter_map(|rpc| cut(rpc, None).ok()) {
        let total = cut.supply.0 + cut.in_flight.0 - cut.early.0;
        let first = *money.get_or_insert(total);
        ensure!(
            total == first,
            "global cut {} has {total} base units in all, the first one had {first}",
            cut.root
        );
        roots.insert(cut.root.0);
        ages.push(
            SystemTime::now()
                .duration_since(UNIX_EPOCH + Duration::from_micros(cut.end_us.0))
                .unwrap_or_default(),
        );
    }
    ages.sort();
    if let Some(most) = ages.last() {
        let [median, p99] = [50, 99].map(|percent| ages[ages.len() * percent / 100]);
        eprintln!(
            "age of the newest global cut: median {median:.1?}, p99 {p99:.1?}, most {most:.1?} \
             ({} looks)",
            ages.len()
        );
        eprintln!("global cuts looked at: {}, each with the same money in all", roots.len());
    }
    Ok(())
}

/// Nine of ten recent rounds must have reached every replica, each with one root.
pub(super) fn same_cuts(urls: &[String]) -> Result<()> {
    // The newest rounds may still be on their way.
    sleep(Duration::from_secs(3));
    let newest = cut(&urls[0], None)?.round.0;
    let roots = |round| urls.iter().map(|rpc| Some(cut(rpc, Some(round)).ok()?.root.0)).collect();
    let whole: Vec<BTreeSet<_>> = (newest - 12..newest - 2).filter_map(roots).collect();
    let (all, one) = (whole.len(), whole.iter().filter(|roots| roots.len() == 1).count());
    eprintln!(
        "of the last 10 rounds {all} have a cut at all {} replicas, {one} of them with one root",
        urls.len()
    );
    ensure!(one >= 9, "that is less than nine in ten");
    Ok(())
}

fn cut(rpc: &str, round: Option<u64>) -> Result<GlobalCut> {
    let query = GlobalCutQuery { round: round.map(Decimal), triangle: None };
    Ok(Client::new(rpc.parse()?).call::<GetGlobalCut>(&query)?)
}
