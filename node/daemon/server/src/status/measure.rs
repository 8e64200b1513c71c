//! Collects the current values of the metrics whenever Prometheus scrapes `/metrics`.

use crate::freshness::has_current_cuts;
use crate::metrics::{CoreSample, PeerSample, Sample};
use crate::node::Node;
use crate::status::health::HealthInputs;
use smt_base::resources::{Process, thread_cpu_s};
use smt_consensus::Ledger as _;
use smt_consensus::budget::Cost;
use smt_replica::archiver::overdue_epochs;
use std::time::{Duration, Instant};

const CORE_TIMEOUT: Duration = Duration::from_secs(1);

fn seconds(us: u64) -> f64 {
    us as f64 / 1e6
}

pub(crate) async fn measure(node: &Node, inputs: HealthInputs) -> Sample {
    let core = measure_core(node).await;
    let epoch_us = u64::from(node.view.genesis.epoch_ms).saturating_mul(1_000);
    let payments = node.handle.payments();
    let store = node.handle.store();
    let priced = node.handle.live_objects().ok().filter(|live| live.limits().prices.is_some());
    Sample {
        health: Some(inputs.health()),
        cut_age_s: seconds(inputs.pulse.idle_us()),
        has_current_cuts: has_current_cuts(&inputs.pulse, inputs.now_us, epoch_us),
        time_ahead_s: seconds(inputs.time_ahead_us),
        committee: (inputs.reachable, inputs.quorum),
        seats: inputs.seats,
        payment_latencies: node.handle.events.recent.payments().latencies,
        status: inputs.status,
        pulse: inputs.pulse,
        core,
        storage: priced.map(|live| (live.units_in_use(), live.unit_price().map(|price| price.0))),
        waiting: (payments.waiting(), payments.unchecked()),
        getters_waiting: crate::getters::waiting(),
        store: store.counters(),
        store_bytes: store.table_bytes(),
        cache_bytes: store.cache_bytes(),
        cache_sizes: node.handle.caches,
        first_epoch: node.first_kept().0,
        archive: node.handle.past.progress(),
        archive_lag_s: overdue_epochs(&node.handle).map(|epochs| epochs as f64 * seconds(epoch_us)),
        disk_free_bytes: inputs.disk_free_bytes,
        swarm: node.handle.swarm().stats(),
        peers: measure_peers(node),
        cut: node.handle.folded().cut(),
        snapshots: node
            .handle
            .folded()
            .received()
            .map(|(level, count)| (level.to_string(), count))
            .collect(),
        hierarchy_age_s: hierarchy_age_s(node),
        uptime_s: node.view.clock.uptime_ms() as f64 / 1e3,
        process: Process::read(),
        threads: thread_cpu_s(),
        ..Sample::default()
    }
}

fn hierarchy_age_s(node: &Node) -> Option<f64> {
    let folded = node.handle.folded();
    let end_us = folded.end_us(folded.cut()?.round);
    Some(seconds(node.view.clock.now().saturating_sub(end_us)))
}

/// Queries the core thread's values. Returns `None` after a timeout, so that a hung core does not
/// block the other metrics.
async fn measure_core(node: &Node) -> Option<CoreSample> {
    let asked = Instant::now();
    let now = node.view.clock.now();
    let read = node.handle.ask(move |replica, _| {
        let (budget, budgets) = (replica.ledger().budget().at(now), replica.budgets());
        let rates = Cost { fuel: budgets.fuel_per_second, bytes: budgets.bytes_per_second };
        // The budget is two token buckets, for fuel and bytes, that each hold one second's worth.
        // `total` is the use since genesis, and `taken` is what the buckets lack now.
        let [used, [fuel, bytes], rates @ [fuel_max, bytes_max]] =
            [budget.total, budget.taken(&budgets), rates]
                .map(|cost| [cost.fuel as f64, cost.bytes as f64]);
        let (log, shard) = (replica.log_head(), replica.me().shard);
        let reports = replica.reported().iter();
        CoreSample {
            queued: replica.queued(),
            live: replica.live(),
            contested: replica.contested(),
            convictions: replica.misbehaviour(),
            log: (replica.ledger().ran(), log.sequencer.0, log.term.0),
            backlog: replica.backlog(),
            arrivals: replica.ledger().live_objects().arrivals() as u64,
            budget: [used, [fuel_max - fuel, bytes_max - bytes], rates],
            uncut_bytes: replica.ledger().uncut_bytes(),
            pooled: replica.pooled(),
            past_bytes: replica.ledger().past_bytes(),
            past_epochs: replica.ledger().past_epochs(),
            committee_since: replica.committee().since().0,
            approvals: reports
                .map(|(seat, (_, all))| (format!("{shard}/{seat}"), all.len()))
                .collect(),
            outboxes: replica
                .unacknowledged()
                .map(|(peer, credits)| (peer.to_string(), credits))
                .collect(),
            partner_silences: replica
                .partner_ends()
                .map(|(shard, end)| (shard.to_string(), seconds(now.saturating_sub(end.heard_at))))
                .collect(),
            ..CoreSample::default()
        }
    });
    let answer = tokio::time::timeout(CORE_TIMEOUT, read).await.ok()?.ok()?;
    Some(CoreSample { answer_s: asked.elapsed().as_secs_f64(), ..answer })
}

fn measure_peers(node: &Node) -> Vec<PeerSample> {
    let known = node
        .handle
        .swarm()
        .peers()
        .into_iter()
        .filter_map(|peer| Some((node.view.peer_book.node(&peer.peer)?, peer)));
    let mut known: Vec<_> = known.collect();
    known.sort_by_key(|(id, _)| *id);
    let sample = |(id, peer): (smt_types::message::NodeId, smt_gossip::PeerStatus)| PeerSample {
        place: id.to_string(),
        connected: peer.connected,
        round_trip_s: peer.round_trip.filter(|_| peer.connected).map(|time| time.as_secs_f64()),
        waiting: peer.waiting,
        faults: node.view.peer_book.faults(id),
    };
    known.into_iter().map(sample).collect()
}
