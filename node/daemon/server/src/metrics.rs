//! Defines the node's Prometheus metrics, and encodes them for `GET /metrics`. All metrics are in
//! one table, which the endpoint, the book's reference page and the dashboard's test share.
//!
//! Some values need a query to the core thread, and are left out if that thread does not answer
//! within a second.

use crate::signing::Signing;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, MetricEncoder};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::exemplar::Exemplar;
use prometheus_client::registry::Registry;
use smt_api::backend::Health;
use smt_api::schema::Readiness;
use smt_api::stage::STAGES_FOLLOWED;
use smt_api::traffic::TrafficSample;
use smt_base::latency::{BOUNDS_S, Latencies};
use smt_base::resources::Process;
use smt_gossip::Stats;
use smt_hierarchy::Summary;
use smt_ledger::PastBytes;
use smt_replica::Status;
use smt_replica::caches::CacheSizes;
use smt_replica::gauges::Pulse;
use smt_store::StoreCounters;
use std::fmt;

/// Values that only the core's thread has.
#[derive(Clone, Debug, Default)]
pub struct CoreSample {
    /// How long the core thread took to return these values, in seconds.
    pub answer_s: f64,
    /// Payments in the gateway's queue.
    pub queued: usize,
    /// The number of batches that cuts have not fully decided yet, and the number of payments in
    /// them.
    pub live: (usize, usize),
    /// The number of slots for which two different payments are known.
    pub contested: usize,
    /// The number of kinds of evidence of misbehaviour against replicas of the shard.
    pub convictions: usize,
    /// The memory that earlier cuts take.
    pub past_bytes: PastBytes,
    /// For how many earlier epochs the accounts are in memory, and the same for objects.
    pub past_epochs: [u64; 2],
    /// The state of the log of operations: the number of entries that have run, the sequencer's
    /// index, and its term.
    pub log: (u64, u8, u64),
    /// Final entries that have not run yet.
    pub backlog: u64,
    /// Payments and messages that wait to be delivered to objects.
    pub arrivals: u64,
    /// The shard's budget for objects, as three pairs of fuel and bytes: the total used since
    /// genesis, the current content of the token buckets, and their refill rates.
    pub budget: [[f64; 2]; 3],
    /// The bytes used by log entries that are not in a cut yet.
    pub uncut_bytes: u64,
    /// The number of operations in the mempool.
    pub pooled: usize,
    /// The first epoch of the current committee.
    pub committee_since: u64,
    /// For each seat that has sent a report, the number of changes of seats, rules or budgets that
    /// its newest report approves.
    pub approvals: Vec<(String, usize)>,
    /// Each adjacent shard with a channel, and the number of credits that it has not acknowledged.
    pub outboxes: Vec<(String, u64)>,
    /// Each adjacent shard, and the seconds since our [partner](smt_consensus::topology) there last
    /// reported which credits it has consumed.
    pub partner_silences: Vec<(String, f64)>,
}

/// The measurements of one peer replica.
#[derive(Clone, Debug, Default)]
pub struct PeerSample {
    /// The peer's shard and index, such as `0.2/1`.
    pub place: String,
    /// Whether it is connected.
    pub connected: bool,
    /// The last measured round-trip time, in seconds.
    pub round_trip_s: Option<f64>,
    /// The number of messages waiting to be sent to the peer.
    pub waiting: usize,
    /// The number of invalid messages received from the peer.
    pub faults: u64,
}

/// All values at one moment.
#[derive(Clone, Debug, Default)]
pub struct Sample {
    /// Readiness and its reasons.
    pub health: Option<Health>,
    /// The replica's status.
    pub status: Status,
    /// The gauges that the core thread publishes.
    pub pulse: Pulse,
    /// Values of the core's thread, if it has answered.
    pub core: Option<CoreSample>,
    /// The number of storage units sold, and the deposit for the next one. It is `None` on a
    /// network without prices.
    pub storage: Option<(u32, Option<u64>)>,
    /// The age of the newest cut, in seconds.
    pub cut_age_s: f64,
    /// Whether the newest executed cut is recent, whether or not it has a certified header.
    pub has_current_cuts: bool,
    /// The age of the oldest header in the newest global proof, in seconds.
    pub proof_age_s: Option<f64>,
    /// The length of the epochs that are overdue in the archive, in seconds.
    pub archive_lag_s: Option<f64>,
    /// How far the timestamp of the shard's newest cut is ahead of the peers' clocks, in seconds.
    pub time_ahead_s: f64,
    /// The number of reachable replicas in this node's committee, including this one, and the
    /// quorum size.
    pub committee: (usize, usize),
    /// When each seat of this node's committee last signed.
    pub seats: Vec<Signing>,
    /// A histogram of how long the payments that were submitted here took to become final.
    pub payment_latencies: Latencies,
    /// The balance of this node's faucet, and what the faucet may pay in a day.
    pub faucet: Option<(u64, u64)>,
    /// Payments received here.
    pub received: u64,
    /// Refused payments by kind of error.
    pub refused: Vec<(&'static str, u64)>,
    /// The number of payments that the core has not answered yet, and how many of them still await
    /// signature verification.
    pub waiting: (usize, usize),
    /// Getters and replays that wait for a thread.
    pub getters_waiting: usize,
    /// The number of times that a getter has run.
    pub getter_runs: usize,
    /// The number of times that subscriptions have checked for changes.
    pub subscription_lookups: usize,
    /// Memory held for the calls that other nodes have forwarded.
    pub forwarded_bytes: usize,
    /// The store's counters of commits and written bytes.
    pub store: StoreCounters,
    /// Size of the store's tables.
    pub store_bytes: Option<u64>,
    /// Used and maximum size of the stores' cache.
    pub cache_bytes: Option<(u64, u64)>,
    /// The memory that the cached answers of getters take.
    pub getter_cache_bytes: usize,
    /// The configured sizes of the caches.
    pub cache_sizes: CacheSizes,
    /// The first epoch for which this node still has all payments.
    pub first_epoch: u64,
    /// The last epoch in the archive, and the number of epochs that the node lacks. `None` without
    /// an archive.
    pub archive: Option<(u64, u64)>,
    /// Free disk space for the store.
    pub disk_free_bytes: Option<u64>,
    /// The counters of the peer-to-peer network.
    pub swarm: Stats,
    /// The other replicas.
    pub peers: Vec<PeerSample>,
    /// The newest global cut.
    pub cut: Option<Summary>,
    /// The number of snapshots received by gossip, by the level of their triangle.
    pub snapshots: Vec<(String, u64)>,
    /// The seconds since the end of the newest round that produced a global cut.
    pub hierarchy_age_s: Option<f64>,
    /// The time since the start of the process, in seconds.
    pub uptime_s: f64,
    /// The resource use of the process.
    pub process: Process,
    /// The CPU seconds of each thread of the process.
    pub threads: Vec<(String, f64)>,
    /// The traffic counters of the endpoint.
    pub traffic: TrafficSample,
}

/// The kind of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Only increases, from 0 at the start of the process.
    Counter,
    /// Increases and decreases.
    Gauge,
    /// Counts durations in buckets.
    Histogram,
}

type Values = Vec<(String, f64)>;

/// One metric.
pub struct Metric {
    /// The metric's name, as used in a Prometheus query.
    pub name: &'static str,
    /// The metric's kind.
    pub kind: Kind,
    /// The name of the metric's label, if it has several values.
    pub label: Option<&'static str>,
    /// The help text, which describes what the metric measures.
    pub help: &'static str,
    read: Read,
}

enum Read {
    Values(fn(&Sample) -> Values),
    Latencies(fn(&Sample) -> Latencies),
}

/// The conversion is exact below 2^53, which no count reaches.
fn float(count: impl TryInto<u64>) -> f64 {
    count.try_into().unwrap_or(u64::MAX) as f64
}

fn flag(set: bool) -> f64 {
    f64::from(u8::from(set))
}

fn one(value: f64) -> Values {
    vec![(String::new(), value)]
}

fn count(count: impl TryInto<u64>) -> Values {
    one(float(count))
}

/// Returns the value if it is known. An unknown value is left out, because reporting 0 would be
/// wrong.
fn known(value: Option<f64>) -> Values {
    value.map(one).unwrap_or_default()
}

fn by<'a>(values: impl IntoIterator<Item = (&'a str, f64)>) -> Values {
    values.into_iter().map(|(label, value)| (label.to_owned(), value)).collect()
}

fn counts(counts: &[(&'static str, u64)]) -> Values {
    by(counts.iter().map(|(label, count)| (*label, float(*count))))
}

fn by_cache(past: Option<PastBytes>, store: Option<u64>, getters: usize) -> Values {
    let caches = [
        ("accounts", past.map(|past| past.accounts)),
        ("objects", past.map(|past| past.objects)),
        ("store", store),
        ("getters", Some(getters as u64)),
    ];
    by(caches.into_iter().filter_map(|(name, bytes)| Some((name, float(bytes?)))))
}

/// Returns the seconds since each seat last signed. For a seat that has not signed since this node
/// started, the node's uptime serves as a lower bound.
fn silences(sample: &Sample) -> Values {
    let seconds = |seat: &Signing| float(seat.silent_us.unwrap_or(sample.pulse.uptime_us)) / 1e6;
    sample.seats.iter().map(|seat| (seat.seat.to_string(), seconds(seat))).collect()
}

fn readiness(sample: &Sample) -> Values {
    let now = sample.health.as_ref().map(|health| health.readiness);
    by(Readiness::ALL.iter().map(|state| (state.word(), flag(now == Some(*state)))))
}

fn stages(sample: &Sample) -> Values {
    by(STAGES_FOLLOWED
        .iter()
        .zip(sample.pulse.stages)
        .map(|(stage, count)| (stage.word(), float(count))))
}

fn peers(sample: &Sample, value: impl Fn(&PeerSample) -> Option<f64>) -> Values {
    by(sample.peers.iter().filter_map(|peer| Some((peer.place.as_str(), value(peer)?))))
}

fn of_core(sample: &Sample, value: impl Fn(&CoreSample) -> f64) -> Values {
    known(sample.core.as_ref().map(value))
}

fn budget(sample: &Sample, choose: impl Fn([[f64; 2]; 3]) -> [f64; 2]) -> Values {
    by(sample.core.iter().flat_map(|core| ["fuel", "bytes"].into_iter().zip(choose(core.budget))))
}

/// Returns the money in the newest global cut. `in_flight` has left the payer's shard and is not
/// credited yet. `early` is credited already, although the cut has a header of the payer's shard
/// from before the debit.
fn supply(sample: &Sample) -> Values {
    let of = |cut: &Summary| {
        by([
            ("balances", cut.supply as f64),
            ("in_flight", cut.in_flight as f64),
            ("early", cut.early as f64),
        ])
    };
    sample.cut.as_ref().map(of).unwrap_or_default()
}

/// Builds `METRICS` from entries of the form `Kind "name" by "label": "help", read;`, in which the
/// label is optional.
macro_rules! metrics {
    (@read Histogram $read:expr) => { Read::Latencies($read) };
    (@read $kind:ident $read:expr) => { Read::Values($read) };
    (@label) => { None };
    (@label $label:literal) => { Some($label) };
    ($($kind:ident $name:literal $(by $label:literal)?: $help:literal, $read:expr;)*) => {
        /// All metrics, in the order in which the book lists them.
        pub static METRICS: &[Metric] = &[$(Metric {
            name: $name,
            kind: Kind::$kind,
            label: metrics!(@label $($label)?),
            help: $help,
            read: metrics!(@read $kind $read),
        },)*];
    };
}

metrics! {
    Gauge "smt_build_info" by "version":
        "Always 1; the label is the release of `smt-node`",
        |_| by([(env!("CARGO_PKG_VERSION"), 1.0)]);
    Gauge "smt_readiness" by "state":
        "1 for the state that `/readyz` shows, 0 for all others",
        readiness;
    Gauge "smt_voting":
        "1 if this replica votes",
        |s| one(flag(s.status.voting && s.status.clock.is_confirmed));
    Gauge "smt_epoch":
        "Newest epoch that this replica has decided",
        |s| count(s.status.epoch);
    Gauge "smt_epochs_behind":
        "Epochs that the shard has decided, but not this replica",
        |s| count(s.pulse.behind);
    Gauge "smt_epochs_uncertified":
        "Epochs that this replica has decided since the newest certified header that it knows",
        |s| count(s.pulse.uncertified);
    Gauge "smt_held_cut_bytes":
        "Memory of old trie versions for a cut that other nodes fetch; at most 512 MiB and 384 \
         bytes per account and row",
        |s| count(s.pulse.held_bytes);
    Gauge "smt_cut_age_seconds":
        "Time since this node executed its newest cut, or since its start",
        |s| one(s.cut_age_s);
    Gauge "smt_cuts_current":
        "1 if the newest executed cut is at most an epoch and 10 s old, even if it has no \
         certified header",
        |s| one(flag(s.has_current_cuts));
    Gauge "smt_committee_reachable":
        "Connected replicas of the own committee, including this one",
        |s| count(s.committee.0);
    Gauge "smt_committee_signing":
        "Seats of the own committee that have signed within 10 s, or five epochs if those are \
         longer; absent at a follower",
        |s| known((!s.seats.is_empty())
            .then(|| float(s.seats.iter().filter(|seat| seat.signs).count())));
    Gauge "smt_seat_signs" by "replica":
        "1 for each of these seats, and 0 for the others",
        |s| s.seats.iter().map(|seat| (seat.seat.to_string(), flag(seat.signs))).collect();
    Gauge "smt_seat_silent_seconds" by "replica":
        "Time since a seat of the own committee has last signed, or since this node's start",
        silences;
    Gauge "smt_seat_lost":
        "1 if this node's keys once had a seat, which now has other keys",
        |s| one(flag(s.status.has_lost_seat));
    Counter "smt_states_fetched_total":
        "Times that this node has fetched a state, and so has not verified the cuts before it",
        |s| count(s.status.states_fetched);
    Gauge "smt_committee_quorum":
        "Number of seats that is needed",
        |s| count(s.committee.1);
    Gauge "smt_committee_round_trip_seconds":
        "Time in which the own committee answers, without as many of the slowest replicas as may \
         lie; at most 0.5. Above 0.04, timeouts grow with it",
        |s| one(float(s.status.round_trip.as_us()) / 1e6);
    Gauge "smt_committee_since":
        "First epoch of the own committee; it changes when a seat gets new keys",
        |s| of_core(s, |core| float(core.committee_since));
    Gauge "smt_approvals" by "replica":
        "Changes of seats, rules or budgets that a replica of the own shard approves in its newest \
         report",
        |s| by(s.core.iter().flat_map(|core| &core.approvals)
            .map(|(seat, count)| (seat.as_str(), float(*count))));
    Gauge "smt_convictions":
        "Kinds of evidence of misbehaviour in the own shard; above 0, a replica has signed \
         conflicting records",
        |s| of_core(s, |core| float(core.convictions));
    Gauge "smt_channel_unmatched" by "shard":
        "1 while the partner in an adjacent shard has consumed credits that this replica has not \
         sent; absent otherwise",
        |s| s.status.unmatched.iter().map(|shard| (shard.to_string(), 1.0)).collect();
    Gauge "smt_partner_silent_seconds" by "shard":
        "Time since the partner in an adjacent shard has said which credits it has consumed, or \
         since this node's start; normally at most 5",
        |s| s.core.iter().flat_map(|core| core.partner_silences.clone()).collect();
    Gauge "smt_other_shard_forked":
        "1 if this node has seen two certified headers for one epoch of another shard since its \
         start",
        |s| one(flag(s.status.broken.is_some()));
    Gauge "smt_false_sum":
        "1 if the sums that the shards declare in the last checked global cut differ from the supply",
        |s| one(flag(s.status.false_sum.is_some()));
    Gauge "smt_proof_age_seconds":
        "Age of the oldest header in the newest global proof; absent until a proof has a header of \
         every shard",
        |s| known(s.proof_age_s);
    Gauge "smt_global_epoch":
        "Smallest shard epoch in the newest global cut",
        |s| known(s.cut.as_ref().map(|cut| float(cut.epoch.0)));
    Gauge "smt_cut_open_parts":
        "Shards and triangles in the newest global cut that are silent or whose time is ahead; \
         they stand with their newest known state",
        |s| known(s.cut.as_ref().map(|cut| float(cut.open)));
    Gauge "smt_supply_units" by "place":
        "Base units that the shards declare in the newest global cut: `balances` + `in_flight` - \
         `early` should be the supply",
        supply;
    Gauge "smt_outbox_credits" by "shard":
        "Credits for an adjacent shard, also relayed ones, that it has not acknowledged; they pile \
         up while it is down",
        |s| by(s.core.iter().flat_map(|core| &core.outboxes)
            .map(|(shard, credits)| (shard.as_str(), float(*credits))));
    Counter "smt_payments_received_total":
        "Payments of the own shard received at this replica",
        |s| count(s.received);
    Counter "smt_payments_refused_total" by "kind":
        "Refused payments, by kind of error",
        |s| counts(&s.refused);
    Counter "smt_payments_total" by "stage":
        "Payments that have reached a stage at this replica",
        stages;
    Histogram "smt_payment_final_seconds":
        "Time from the arrival of a client's payment at this replica until it is final",
        |s| s.payment_latencies;
    Gauge "smt_faucet_balance_units":
        "Base units that this node's faucet has left; absent without a faucet key",
        |s| known(s.faucet.map(|(balance, _)| float(balance)));
    Gauge "smt_faucet_daily_units":
        "The most that this faucet pays in a day",
        |s| known(s.faucet.map(|(_, daily)| float(daily)));
    Gauge "smt_payments_waiting":
        "Payments received, but not answered by the core yet",
        |s| count(s.waiting.0);
    Gauge "smt_payments_unchecked":
        "Waiting payments whose signatures are not verified yet",
        |s| count(s.waiting.1);
    Gauge "smt_queue_payments":
        "Payments waiting for the next batches",
        |s| of_core(s, |core| float(core.queued));
    Gauge "smt_live_batches":
        "Batches of the shard that are not settled yet",
        |s| of_core(s, |core| float(core.live.0));
    Gauge "smt_live_payments":
        "Payments in these batches",
        |s| of_core(s, |core| float(core.live.1));
    Gauge "smt_contested_slots":
        "Slots for which a payer has signed two payments",
        |s| of_core(s, |core| float(core.contested));
    Gauge "smt_log_position":
        "Newest entry of the log of operations on shared objects that this replica has run",
        |s| of_core(s, |core| float(core.log.0));
    Gauge "smt_log_backlog":
        "Final entries that wait for the thread that runs programs. If it stays above 8, this \
         machine is slower than the sequencer's",
        |s| of_core(s, |core| float(core.backlog));
    Gauge "smt_arrivals_waiting":
        "Payments and messages that wait to be delivered to objects. Beyond 65,536 they go back to \
         their senders",
        |s| of_core(s, |core| float(core.arrivals));
    Counter "smt_programs_busy_seconds_total":
        "Time in which the thread that runs programs has worked; at a rate near 1, operations and \
         cuts wait for it",
        |s| one(float(s.pulse.programs_us) / 1e6);
    Gauge "smt_storage_units":
        "Units of storage that the shard has sold, out of `units_max` of the genesis; absent \
         without prices",
        |s| known(s.storage.map(|(units, _)| f64::from(units)));
    Gauge "smt_storage_unit_price":
        "Deposit for the next unit of storage; absent without prices, and when all units are sold",
        |s| known(s.storage.and_then(|(_, price)| price).map(float));
    Gauge "smt_log_sequencer":
        "Index of the replica that puts operations in order; it changes when calls wait for \
         that replica in vain",
        |s| of_core(s, |core| float(core.log.1));
    Gauge "smt_log_term":
        "Epoch whose cut appointed the sequencer. If it changes often, calls wait too long or \
         replicas keep failing",
        |s| of_core(s, |core| float(core.log.2));
    Counter "smt_budget_used_total" by "of":
        "What the shard's objects have used since genesis, of `fuel` and of `bytes`",
        |s| budget(s, |[used, ..]| used);
    Gauge "smt_budget_left" by "of":
        "What the shard's buckets of `fuel` and `bytes` hold; below 0 if a call has overdrawn one. \
         While one stays low, heavy users wait",
        |s| budget(s, |[_, left, _]| left);
    Gauge "smt_budget_per_second" by "of":
        "The rates at which these buckets fill, as the genesis or the shard's operators have set \
         them; also the most that they hold",
        |s| budget(s, |[.., rates]| rates);
    Counter "smt_gas_spent_total":
        "Gas that the entries which this node has run since its start have taken from balances; 0 \
         without prices",
        |s| count(s.pulse.gas);
    Gauge "smt_log_uncut_bytes":
        "Bytes used by entries that are in no cut yet; at 128 MiB the log waits for a cut",
        |s| of_core(s, |core| float(core.uncut_bytes));
    Gauge "smt_pool_operations":
        "Operations waiting for an entry of the log; at most 16,384",
        |s| of_core(s, |core| float(core.pooled));
    Gauge "smt_core_answer_seconds":
        "Time in which the core's thread answered this request; above 1 s, this and all values of \
         the core are absent",
        |s| of_core(s, |core| core.answer_s);
    Counter "smt_store_commits_total" by "durability":
        "Writes to the store, `synced` and `buffered`",
        |s| by([
            ("synced", float(s.store.synced_commits)),
            ("buffered", float(s.store.buffered_commits)),
        ]);
    Histogram "smt_store_sync_seconds":
        "Time of a synced write to the store. Every vote waits for one",
        |s| s.store.syncs;
    Counter "smt_store_written_bytes_total":
        "Bytes written to the store's log and index",
        |s| count(s.store.bytes_written);
    Gauge "smt_store_bytes":
        "Size of the store's tables",
        |s| known(s.store_bytes.map(float));
    Gauge "smt_cache_bytes" by "cache":
        "Memory in each cache: `accounts` and `objects` of earlier cuts, `store` and `getters`",
        |s| by_cache(s.core.as_ref().map(|core| core.past_bytes),
            s.cache_bytes.map(|(used, _)| used), s.getter_cache_bytes);
    Gauge "smt_cache_bytes_max" by "cache":
        "Size of each cache, which is its share of the setting `cache_mib`",
        |s| by_cache(Some(s.cache_sizes.past),
            s.cache_bytes.map(|(_, max)| max), s.cache_sizes.getters);
    Gauge "smt_cache_epochs" by "cache":
        "Earlier epochs whose `accounts` and `objects` are in memory, for proofs and replays",
        |s| by(s.core.iter()
            .flat_map(|core| ["accounts", "objects"].into_iter().zip(core.past_epochs.map(float))));
    Gauge "smt_first_epoch":
        "First epoch with all its payments; 0 if this node has all payments ever made",
        |s| count(s.first_epoch);
    Gauge "smt_archive_last_epoch":
        "Last epoch that is sealed in the node's archive",
        |s| known(s.archive.map(|(last, _)| float(last)));
    Gauge "smt_archive_lag_seconds":
        "How much of the shard's time is due in the archive, but not sealed yet; normally below 10",
        |s| known(s.archive_lag_s);
    Gauge "smt_archive_missing_epochs":
        "Epochs that neither the archive nor the store has. The node is trying to fetch them",
        |s| known(s.archive.map(|(_, missing)| float(missing)));
    Gauge "smt_disk_free_bytes":
        "Free disk space for the state directory",
        |s| known(s.disk_free_bytes.map(float));
    Gauge "smt_disk_reserve_bytes":
        "Free disk space below which the node pauses",
        |s| count(s.status.disk_reserve_bytes);
    Gauge "smt_peer_connected" by "replica":
        "1 for each connected replica, 0 for known replicas that are not connected",
        |s| peers(s, |peer| Some(flag(peer.connected)));
    Gauge "smt_peer_round_trip_seconds" by "replica":
        "Last measured round trip",
        |s| peers(s, |peer| peer.round_trip_s);
    Gauge "smt_peer_waiting_messages" by "replica":
        "Messages waiting to be sent",
        |s| peers(s, |peer| Some(float(peer.waiting)));
    Counter "smt_peer_faults_total" by "replica":
        "Invalid messages: malformed, of another network, or with invalid signatures. After 64 the \
         replica is refused for a minute",
        |s| peers(s, |peer| Some(float(peer.faults)));
    Counter "smt_messages_total" by "direction":
        "Messages between replicas, `sent` and `received`",
        |s| by([
            ("sent", float(s.swarm.messages_sent)),
            ("received", float(s.swarm.messages_received)),
        ]);
    Counter "smt_network_bytes_total" by "direction":
        "Bytes of all connections with other nodes, `sent` and `received`",
        |s| by([("sent", float(s.swarm.bytes_sent)), ("received", float(s.swarm.bytes_received))]);
    Counter "smt_messages_dropped_total" by "reason":
        "Messages not sent, because the queue for the peer was full (`overflowed`) or they became \
         stale (`expired`)",
        |s| by([
            ("overflowed", float(s.swarm.messages_overflowed)),
            ("expired", float(s.swarm.messages_expired)),
        ]);
    Counter "smt_snapshots_total" by "level":
        "New snapshots that arrived by gossip, by the level of their triangle; that of single \
         shards is the highest",
        |s| by(s.snapshots.iter().map(|(level, count)| (level.as_str(), float(*count))));
    Counter "smt_gossip_dropped_total" by "reason":
        "Headers ignored because this node was overloaded (`ignored`), and own ones that no peer \
         accepted (`unsent`)",
        |s| by([
            ("ignored", float(s.swarm.gossip_ignored)),
            ("unsent", float(s.swarm.gossip_unsent)),
        ]);
    Counter "smt_connections_refused_total":
        "Connections of peers that failed in the handshake",
        |s| count(s.swarm.hellos_refused);
    Gauge "smt_hierarchy_age_seconds":
        "Time since the newest cut of the hierarchy; normally one or two rounds of a second or an \
         epoch",
        |s| known(s.hierarchy_age_s);
    Gauge "smt_clock_ahead_seconds":
        "How far this clock is ahead of the peers' clocks; negative if it is behind",
        |s| known(s.status.clock.ahead_us.map(|ahead| ahead as f64 / 1e6));
    Gauge "smt_shard_time_ahead_seconds":
        "How far the shard's time is ahead of its replicas' clocks, because those were wrong. It \
         falls by half a second each second",
        |s| one(s.time_ahead_s);
    Gauge "smt_rpc_connections":
        "Open connections of clients",
        |s| count(s.traffic.connections);
    Gauge "smt_rpc_held_bytes":
        "Memory held for running requests and unsent replies and events; at most \
         `memory_bytes_max`",
        |s| count(s.traffic.held);
    Counter "smt_rpc_charged_seconds_total":
        "CPU time that the rate limit has charged to clients; those on this machine and in \
         `rpc.exempt` are free",
        |s| one(s.traffic.charged.as_secs_f64());
    Gauge "smt_forwarded_held_bytes":
        "Memory held for calls that other nodes have forwarded, and for their answers; at most 288 \
         MiB for replicas and as much for followers",
        |s| count(s.forwarded_bytes);
    Gauge "smt_getters_waiting":
        "Getters, trials and replays that wait for a thread; at most 8,192",
        |s| count(s.getters_waiting);
    Counter "smt_getter_runs_total":
        "Getters that have run because the cache lacked their answer",
        |s| count(s.getter_runs);
    Counter "smt_subscription_lookups_total":
        "Times that a subscription has looked for a new answer, operation, balance or stage",
        |s| count(s.subscription_lookups);
    Counter "smt_rpc_calls_total" by "method":
        "Calls of clients",
        |s| counts(&s.traffic.calls);
    Counter "smt_rpc_errors_total" by "kind":
        "Calls that failed, by kind of error",
        |s| counts(&s.traffic.errors);
    Counter "smt_log_lines_dropped_total":
        "Lines of the node's log that were dropped because standard error did not take them in \
         time",
        |_| count(smt_base::stderr::dropped());
    Gauge "smt_uptime_seconds":
        "Time since the start of the process",
        |s| one(s.uptime_s);
    Counter "smt_thread_cpu_seconds_total" by "thread":
        "User and system time of each thread, such as `core`, `programs` and `index`. Further \
         threads of one name have a number: `rpc`, `rpc-2`. At a rate near 1, that thread limits \
         the node",
        |s| s.threads.clone();
    Counter "process_cpu_seconds_total":
        "User and system time of the process",
        |s| known(s.process.cpu_s);
    Gauge "process_resident_memory_bytes":
        "Memory of the process",
        |s| known(s.process.resident_bytes.map(float));
    Gauge "process_open_fds":
        "Open files and sockets",
        |s| known(s.process.open_fds.map(float));
    Gauge "process_max_fds":
        "Limit for open files and sockets",
        |s| known(s.process.max_fds.map(float));
}

impl Metric {
    fn encode(&self, sample: &Sample, encoder: &mut DescriptorEncoder<'_>) -> fmt::Result {
        // In OpenMetrics, a counter's samples end in `_total`, but the name of its family does not.
        let (family, kind) = match self.kind {
            Kind::Counter => (self.name.trim_end_matches("_total"), MetricType::Counter),
            Kind::Gauge => (self.name, MetricType::Gauge),
            Kind::Histogram => (self.name, MetricType::Histogram),
        };
        let mut metric = encoder.encode_descriptor(family, self.help, None, kind)?;
        let read = match self.read {
            Read::Values(read) => read,
            Read::Latencies(read) => {
                let Latencies { counts, sum } = read(sample);
                let buckets: Vec<(f64, u64)> = BOUNDS_S.into_iter().zip(counts).collect();
                return metric.encode_histogram::<[(&str, &str); 0]>(
                    sum.as_secs_f64(),
                    counts.iter().sum(),
                    &buckets,
                    None,
                );
            }
        };
        for (value, number) in read(sample) {
            match self.label {
                Some(label) => {
                    self.write(&mut metric.encode_family(&[(label, value.as_str())])?, number)?
                }
                None => self.write(&mut metric, number)?,
            }
        }
        Ok(())
    }

    /// Writes one value of a counter or gauge. Histograms never get here, because `encode` writes
    /// them.
    fn write(&self, metric: &mut MetricEncoder<'_>, number: f64) -> fmt::Result {
        match self.kind {
            Kind::Counter => {
                metric.encode_counter(&number, None::<&Exemplar<[(&str, &str); 0], f64>>)
            }
            Kind::Gauge | Kind::Histogram => metric.encode_gauge(&number),
        }
    }
}

impl Collector for Sample {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        METRICS.iter().try_for_each(|metric| metric.encode(self, &mut encoder))
    }
}

/// Encodes `sample` as OpenMetrics text, the body of `GET /metrics`.
#[must_use]
pub fn text(sample: Sample) -> String {
    let mut registry = Registry::default();
    registry.register_collector(Box::new(sample));
    let mut text = String::new();
    // Writing to a string cannot fail.
    prometheus_client::encoding::text::encode(&mut text, &registry).unwrap_or_default();
    text
}

/// Returns a Markdown table of all metrics, for the book's reference.
#[must_use]
pub fn markdown() -> String {
    let rows = METRICS.iter().map(|metric| {
        let label = metric.label.map(|label| format!("`{label}`")).unwrap_or_default();
        let note = if metric.kind == Kind::Histogram { " (a histogram)" } else { "" };
        format!("| `{}` | {label} | {}{note} |\n", metric.name, metric.help)
    });
    format!("| metric | label | meaning |\n| --- | --- | --- |\n{}", rows.collect::<String>())
}

#[cfg(test)]
mod tests;
