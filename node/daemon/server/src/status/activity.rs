//! Serves `smt_getActivity` and `smt_getTiming`, which report recent throughput and latency.
//!
//! An [`Activity`] is collected on three levels, each of which caches its answer for half a second:
//!
//! 1. The node that the client calls asks one replica of each shard in its [`district`].
//! 2. That replica knows its shard's rates, operations and objects. It asks the rest of its
//!    committee for recent payments.
//! 3. Each of those replicas reports the payments for which it was the gateway, because only the
//!    gateway has measured a payment's latency.

mod merge;
mod objects;

use super::Status;
use super::reused::CachedAnswer;
use crate::forwarder::{Forwarder, Request};
use crate::node::Node;
use crate::payments::batches::Batches;
use crate::payments::lookup::Lookup;
use futures::future::join_all;
use merge::merge;
use smt_api::convert::address_text;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{
    self, Activity, ActivityQuery, ActivityStep, RecentPayment, ShardStatus, Timing,
};
use smt_api::wire::Decimal;
use smt_consensus::stored;
use smt_consensus::topology::district;
use smt_ledger::objects::LiveObjects;
use smt_replica::peers::forwarded::{TIME_TO_FINAL, TIMED};
use smt_replica::recent::{STEP_US, step_starts};
use smt_types::committee::MAX_REPLICAS;
use smt_types::message::NodeId;
use smt_types::{Digest, ReplicaIndex, ShardAddress};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::block_in_place;

pub(crate) const GATEWAY_TIMEOUT: Duration = Duration::from_millis(800);

/// The time limit for a shard's answer. A shard that misses it is listed as `silent` in the reply.
const SHARD_TIMEOUT: Duration = Duration::from_millis(2_500);

pub(crate) struct Monitor {
    node: Node,
    forwarder: Arc<Forwarder>,
    lookup: Arc<Lookup>,
    status: Arc<Status>,
    gateway_activity: CachedAnswer<Activity>,
    shard_activity: CachedAnswer<Result<Activity, RpcError>>,
    network_activity: CachedAnswer<Activity>,
}

impl Monitor {
    pub(crate) fn new(
        node: Node,
        forwarder: Arc<Forwarder>,
        lookup: Arc<Lookup>,
        status: Arc<Status>,
    ) -> Monitor {
        let (gateway_activity, shard_activity, network_activity) =
            (CachedAnswer::new(), CachedAnswer::new(), CachedAnswer::new());
        Monitor {
            node,
            forwarder,
            lookup,
            status,
            gateway_activity,
            shard_activity,
            network_activity,
        }
    }

    /// Fetches the activity of each shard in this node's district with `of_shard`, and merges the
    /// answers. The result is cached for all clients, so `of_shard` must not depend on who is
    /// logged in.
    pub(crate) async fn network_activity<F>(&self, of_shard: impl Fn(ShardAddress) -> F) -> Activity
    where
        F: Future<Output = Result<Activity, RpcError>>,
    {
        let collect = async {
            let shards: Vec<_> = district(self.node.id().shard).shards(self.node.level()).collect();
            let answers = join_all(
                shards.iter().map(|shard| tokio::time::timeout(SHARD_TIMEOUT, of_shard(*shard))),
            )
            .await;
            let (mut parts, mut statuses, mut silent) = (Vec::new(), Vec::new(), Vec::new());
            for (shard, answer) in shards.into_iter().zip(answers) {
                let Ok(Ok(mut part)) = answer else {
                    silent.push(shard.into());
                    continue;
                };
                // The answer is not trusted. So take one status of bounded size from it, and label
                // that status with the shard that we have asked.
                let status =
                    part.shards.pop().filter(|status| status.connected.len() <= MAX_REPLICAS);
                statuses.extend(status.map(|status| ShardStatus { shard: shard.into(), ..status }));
                parts.push(part);
            }
            Activity { shards: statuses, silent, ..merge(parts, self.node.peers_time_us()) }
        };
        self.network_activity.get(collect).await
    }

    pub(crate) async fn get_activity(&self, _: ActivityQuery) -> Result<Activity, RpcError> {
        self.shard_activity.get(self.collect_activity()).await
    }

    async fn collect_activity(&self) -> Result<Activity, RpcError> {
        let me = self.node.id();
        let asked =
            self.node.ask(|replica, _| (replica.committee().clone(), replica.misbehaviour()));
        let (committee, evidence) = asked.await?;
        let others = committee.indices().filter(|replica| *replica != me.replica);
        let request = Request::query(TIMED, &()).within(GATEWAY_TIMEOUT);
        let answers = join_all(
            others.map(|replica| self.forwarder.ask_replica(NodeId { replica, ..me }, &request)),
        );
        // Take only the series and the payments from the other replicas' answers, and ignore
        // anything else that they contain.
        let timed = |Activity { series, payments, .. }| Activity {
            series,
            payments,
            ..Activity::default()
        };
        let mut parts: Vec<Activity> = answers.await.into_iter().flatten().map(timed).collect();
        let now_us = self.node.view.clock.now();
        let live = self.node.handle.live_objects()?;
        parts.extend([self.gateway_activity().await, self.rates(now_us)]);
        parts.push(block_in_place(|| objects::list(&self.node, &live, now_us)));
        Ok(Activity {
            shards: vec![self.shard_status(&live, evidence, now_us)],
            ..merge(parts, now_us)
        })
    }

    /// Summarises the shard's health, and its load in the last complete interval of `STEP_US`.
    /// `evidence` is this replica's count of proven misbehaviour in the committee.
    fn shard_status(&self, live: &LiveObjects, evidence: usize, now_us: u64) -> ShardStatus {
        let (recent, last_us) = (&self.node.handle.events.recent, now_us.saturating_sub(STEP_US));
        let operations = recent.operations().step(last_us);
        let payments = recent.payments().step(last_us);
        ShardStatus {
            shard: self.node.id().shard.into(),
            epoch: Decimal(self.node.handle.status().epoch),
            readiness: self.status.health_inputs().health().readiness,
            connected: self
                .node
                .connected_replicas()
                .into_iter()
                .map(|replica| replica.0)
                .collect(),
            payments: Decimal(payments.count),
            operations: Decimal(operations.count),
            fuel: Some(Decimal(operations.fuel)),
            bytes: Some(Decimal(operations.bytes)),
            units: live.limits().prices.is_some().then(|| Decimal(live.units_in_use().into())),
            evidence: u32::try_from(evidence).unwrap_or(u32::MAX),
        }
    }

    fn rates(&self, now_us: u64) -> Activity {
        let (recent, started_us) = (
            &self.node.handle.events.recent,
            now_us.saturating_sub(self.node.handle.pulse().uptime_us),
        );
        let series = step_starts(now_us)
            .filter(|start| start.saturating_add(STEP_US) > started_us)
            .map(|start| {
                let payments = Decimal(recent.payments().step(start).count);
                let operations = Decimal(recent.operations().step(start).count);
                ActivityStep {
                    time_us: Decimal(start),
                    payments,
                    operations,
                    ..ActivityStep::default()
                }
            });
        Activity { series: series.collect(), ..Activity::default() }
    }

    pub(crate) async fn gateway_activity(&self) -> Activity {
        let read = async {
            Activity {
                series: self.timed_steps(),
                payments: block_in_place(|| self.timed_payments()),
                ..Activity::default()
            }
        };
        self.gateway_activity.get(read).await
    }

    fn timed_steps(&self) -> Vec<ActivityStep> {
        let steps = step_starts(self.node.view.clock.now()).filter_map(|start| {
            let step = self.node.handle.events.recent.payments().step(start);
            Some(ActivityStep {
                time_us: Decimal(start),
                timed: Decimal(step.timed),
                final_mean_us: Some(Decimal(step.sum_us.checked_div(step.timed)?)),
                final_max_us: Some(Decimal(step.max_us)),
                ..ActivityStep::default()
            })
        });
        steps.collect()
    }

    fn timed_payments(&self) -> Vec<RecentPayment> {
        let newest = self.node.handle.events.recent.payments().newest();
        let (mut batches, hrp) = (Batches::default(), self.node.view.hrp());
        let payments = newest.into_iter().filter_map(|timed| {
            let batch = &batches.get(self.node.committed(), &timed.batch)?.batch;
            let payment = &batch.payment(timed.index)?.payment;
            Some(RecentPayment {
                id: payment.id().into(),
                payer: address_text(&payment.payer.address(), hrp),
                payee: address_text(&payment.payee, hrp),
                amount: Decimal(payment.amount.0),
                // The batch's timestamp is later than our own measurement only if the shard's time
                // is ahead. Use the earlier of the two.
                time_us: Decimal(batch.header.dense.time_us.min(timed.time_us)),
                final_us: Decimal(timed.final_us),
            })
        });
        payments.collect()
    }

    /// Returns a payment's timing. Its time to finality is requested from its gateway, which alone
    /// has measured it.
    pub(crate) async fn get_timing(&self, params: schema::ById) -> Result<Timing, RpcError> {
        let Some(position) = self.lookup.transaction(&params.id.into()).await?.batch else {
            return Ok(Timing::default());
        };
        let stored = block_in_place(|| {
            stored::BATCHES.get(self.node.committed(), Digest(position.header.0))
        });
        let (batch, _) = stored.ok_or_else(|| {
            RpcError::new(ErrorKind::Pruned, "the payment's batch was deleted here")
        })?;
        let gateway = NodeId { replica: ReplicaIndex(position.gateway), ..self.node.id() };
        let final_us = if gateway == self.node.id() {
            self.time_to_final(&params)
        } else {
            self.forwarder
                .ask_replica(
                    gateway,
                    &Request::query(TIME_TO_FINAL, &params).within(GATEWAY_TIMEOUT),
                )
                .await
                .unwrap_or_default()
        };
        Ok(Timing { time_us: Some(Decimal(batch.header.dense.time_us)), final_us })
    }

    /// Returns the microseconds that a payment took to become final, if this replica was its
    /// gateway and still has the measurement.
    pub(crate) fn time_to_final(&self, params: &schema::ById) -> Option<Decimal<u64>> {
        self.node.handle.events.recent.payments().final_us(&params.id.into()).map(Decimal)
    }
}
