//! Collects the data for `/metrics` and health checks.

use crate::metrics::{CoreSample, PeerSample, Sample};
use crate::payments::accounts::Local;
use crate::status::health::Signs;
use smt_base::resources::Process;
use smt_consensus::Ledger as _;
use smt_consensus::budget::Cost;
use std::time::{Duration, Instant};

/// Longest wait for the core's thread.
const CORE_MAX: Duration = Duration::from_secs(1);

fn seconds(us: u64) -> f64 {
    us as f64 / 1e6
}

impl Local {
    /// The facts for health checks. Reads only existing values and never waits.
    pub(crate) fn signs(&self) -> Signs {
        let follows = self.handle.node().is_follower();
        Signs {
            status: self.handle.status(),
            pulse: self.handle.pulse(),
            now_us: self.view.clock.now(),
            time_ahead_us: self.handle.pulse().cut_us.saturating_sub(self.peers_time_us()),
            behind: self.behind(),
            reachable: self.reachable(),
            // A follower needs one replica of its shard.
            quorum: if follows { 1 } else { self.quorum() },
            follows,
            disk_free_bytes: self.watch.disk_free_bytes(),
        }
    }

    /// The data for `/metrics`, except the endpoint's own counters.
    pub(crate) async fn measure(&self) -> Sample {
        let core = self.measure_core().await;
        let signs = self.signs();
        let (received, refused) = self.tally.read();
        let payments = self.handle.payments();
        let store = self.handle.store();
        let priced = self.handle.live_objects().ok().filter(|live| live.limits().prices.is_some());
        Sample {
            health: Some(signs.health()),
            cut_age_s: seconds(signs.pulse.idle_us()),
            time_ahead_s: seconds(signs.time_ahead_us),
            committee: (signs.reachable, signs.quorum),
            status: signs.status,
            pulse: signs.pulse,
            core,
            storage: priced.map(|live| (live.units_in_use(), live.unit_price().map(|price| price.0))),
            received,
            refused: refused.into_iter().map(|(kind, count)| (kind.word(), count)).collect(),
            waiting: (payments.waiting(), payments.unchecked()),
            getters_waiting: crate::getters::waiting(),
            getter_runs: self.cache.runs(),
            subscription_lookups: self.lookup_count.load(std::sync::atomic::Ordering::Relaxed),
            store: store.counters(),
            store_bytes: store.table_bytes(),
            cache_bytes: store.cache_bytes(),
            first_epoch: self.first_kept().0,
            disk_free_bytes: signs.disk_free_bytes,
            swarm: self.handle.swarm().stats(),
            peers: self.measure_peers(),
            cut: self.handle.folded().cut(),
            snapshots: self.handle.folded().received().map(|(level, count)| (level.to_string(), count)).collect(),
            hierarchy_age_s: self.hierarchy_age_s(),
            uptime_s: self.view.clock.uptime_ms() as f64 / 1e3,
            process: Process::read(),
            ..Sample::default()
        }
    }

    fn hierarchy_age_s(&self) -> Option<f64> {
        let folded = self.handle.folded();
        let end_us = folded.end_us(folded.cut()?.round);
        Some(seconds(self.view.clock.now().saturating_sub(end_us)))
    }

    async fn measure_core(&self) -> Option<CoreSample> {
        let asked = Instant::now();
        let now = self.view.clock.now();
        let read = self.handle.ask(move |replica, _| {
            let (budget, limits) = (replica.ledger().budget().at(now), replica.limits());
            let rates = Cost { fuel: limits.fuel_per_second, bytes: limits.bytes_per_second };
            let [used, [fuel, bytes], rates @ [fuel_max, bytes_max]] =
                [budget.total, budget.taken(&limits), rates].map(|cost| [cost.fuel as f64, cost.bytes as f64]);
            let (log, shard) = (replica.log_head(), replica.me().shard);
            let reports = replica.reported().iter();
            CoreSample {
                queued: replica.queued(),
                live: replica.live(),
                contested: replica.contested(),
                convictions: replica.misbehaviour(),
                log: (replica.ledger().ran(), log.sequencer.0, log.patience),
                backlog: replica.backlog(),
                arrivals: replica.ledger().live_objects().arrivals() as u64,
                budget: [used, [fuel_max - fuel, bytes_max - bytes], rates],
                uncut_bytes: replica.ledger().uncut_bytes(),
                pooled: replica.pooled(),
                committee_since: replica.committee().since().0,
                approvals: reports.map(|(seat, (_, all))| (format!("{shard}/{seat}"), all.len())).collect(),
                ..CoreSample::default()
            }
        });
        let answer = tokio::time::timeout(CORE_MAX, read).await.ok()?.ok()?;
        Some(CoreSample { answer_s: asked.elapsed().as_secs_f64(), ..answer })
    }

    fn measure_peers(&self) -> Vec<PeerSample> {
        let known = self.handle.swarm().peers().into_iter().filter_map(|peer| {
            let node = self.view.peer_book.node(&peer.peer)?;
            Some((node, peer))
        });
        let mut known: Vec<_> = known.collect();
        known.sort_by_key(|(node, _)| *node);
        let sample = |(node, peer): (smt_types::message::NodeId, smt_gossip::PeerStatus)| PeerSample {
            place: node.to_string(),
            connected: peer.connected,
            round_trip_s: peer.round_trip.filter(|_| peer.connected).map(|time| time.as_secs_f64()),
            waiting: peer.waiting,
            faults: self.view.peer_book.faults(node),
        };
        known.into_iter().map(sample).collect()
    }
}
