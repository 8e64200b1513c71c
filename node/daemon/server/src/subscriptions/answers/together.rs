//! Sends a client the answers of a [`Group`], several getters of one object, so that they all come
//! from the same state. Without that, the client could display, say, a new list beside an old
//! total.
//!
//! [Watches](crate::live::watches) are shared among clients, so each runs at its own pace and never
//! waits for a group. When one watch has a new answer, the group waits for every other watch whose
//! getter has read data that has changed too. Usually all answers are then valid in one state.
//!
//! If the object changes faster than its getters run, the watches may never have answers from the
//! same state. The group then runs the getters itself on a single state, and charges its client for
//! that work.

use super::{Answers, is_same, next_version};
use crate::forwarder::Request;
use crate::live::Query;
use crate::live::groups::Run;
use crate::live::groups::{Group, Subscriber};
use crate::majority;
use crate::{context, lock};
use smt_api::error::RpcError;
use smt_api::subscription::Version;
use smt_api::wire::HexBytes;
use smt_replica::peers::forwarded::{EVALUATE_ALL, Evaluations, Getter, Getters};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// The time after which a group abandons an attempt and starts over. That keeps it from holding old
/// answers in memory, and from waiting forever for a false ordinal reported by a faulty replica.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(5);

const RETRY_PAUSE: Duration = Duration::from_millis(250);

impl Answers {
    /// Sends the group's answers whenever a subscriber has a new one, until the future is dropped.
    /// It must run with the task-local context of the group's client, so that this client is
    /// charged for the CPU time.
    pub(super) async fn serve_group(&self, group: &Group) {
        let mut after = 0;
        loop {
            group.has_unsent.notified().await;
            // Skip subscribers that have no first answer yet. Their client displays nothing for
            // them, so the others need not wait.
            let with_run = |subscriber: &Arc<Subscriber>| {
                Some((subscriber.clone(), lock(&subscriber.state).run.clone()?))
            };
            let runs: Vec<_> = lock(&group.subscribers).iter().filter_map(with_run).collect();
            // A group with a single subscriber is not charged, because it only passes on an answer
            // for which its watch has already paid.
            let payer = if runs.len() > 1 { context::payer() } else { Default::default() };
            match timeout(
                ATTEMPT_TIMEOUT,
                payer.meter(Box::pin(self.send_together(group, runs, after))),
            )
            .await
            {
                Ok(Some(ordinal)) => after = ordinal,
                _ => group.has_unsent.notify_one(),
            }
        }
    }

    /// Sends the subscribers' answers in one common state, which is not older than the
    /// [ordinal](smt_types::log::ordinal) `after`. Returns that state's ordinal, or `None` if the
    /// caller should try again.
    async fn send_together(
        &self,
        group: &Group,
        mut runs: Vec<(Arc<Subscriber>, Arc<Run>)>,
        after: u64,
    ) -> Option<u64> {
        let newest =
            |runs: &[(_, Arc<Run>)]| runs.iter().map(|(_, run)| run.ordinal).fold(after, u64::max);
        let wanted = newest(&runs);
        // Wait until each subscriber has an answer that is valid at `wanted`, or comes from a later
        // state.
        for (subscriber, run) in &mut runs {
            while run.ordinal < wanted && !run.holds_at(wanted).await {
                let next = lock(&subscriber.state).run.clone()?;
                if Arc::ptr_eq(&std::mem::replace(run, next), run) {
                    group.ran.notified().await;
                }
            }
        }
        let (ordinal, mut own) = self.find_common_state(&runs, newest(&runs)).await?;
        // If the group has run getters itself, schedule another check. The group may have read a
        // short-lived state that a watch never sees. If the answer then changes back, that watch
        // notices no change and would not notify us.
        if !own.is_empty() {
            group.has_unsent.notify_one();
        }
        let mut changes = Vec::new();
        for (index, (subscriber, run)) in runs.iter().enumerate() {
            let mut version = own.remove(&index).unwrap_or_else(|| run.version.clone());
            if runs.len() > 1 {
                version = prepare(subscriber, version).await;
            }
            changes.extend(subscriber.lacks(&version).then_some((subscriber, version)));
        }
        let _together = runs.first().map(|(subscriber, _)| subscriber.sink.outlet().lock());
        for (subscriber, version) in changes {
            subscriber.sink.send_answer(ordinal, version.clone());
            lock(&subscriber.state).sent = Some(version);
        }
        Some(ordinal)
    }

    /// Finds a state at or after `ordinal` in which all subscribers' answers are known, running
    /// getters if necessary. Returns that state's ordinal, and the answers that replace outdated
    /// runs, by their index in `runs`.
    async fn find_common_state(
        &self,
        runs: &[(Arc<Subscriber>, Arc<Run>)],
        mut ordinal: u64,
    ) -> Option<(u64, BTreeMap<usize, Arc<Version>>)> {
        let mut own = BTreeMap::new();
        loop {
            let mut stale = BTreeSet::new();
            for (index, (_, run)) in runs.iter().enumerate() {
                stale.extend((!run.holds_at(ordinal).await).then_some(index));
            }
            if stale.iter().all(|index| own.contains_key(index)) {
                own.retain(|index, _| stale.contains(index));
                return Some((ordinal, own));
            }
            // The first iteration runs only the getters whose answers are changing. The second runs
            // all of them, so a third is never needed.
            let chosen = runs.iter().enumerate().filter(|(index, (subscriber, run))| {
                !own.is_empty() || stale.contains(index) || subscriber.lacks(&run.version)
            });
            let (indexes, queries): (Vec<_>, Vec<_>) =
                chosen.map(|(index, (subscriber, _))| (index, subscriber.query.clone())).unzip();
            let found = self.run_getters(&queries, ordinal).await.ok();
            let Some(found) = found
                .filter(|found| found.ordinal >= ordinal && found.outcomes.len() == queries.len())
            else {
                sleep(RETRY_PAUSE).await;
                return None;
            };
            let versions = found
                .outcomes
                .into_iter()
                .map(|outcome| Arc::new(Version::new(outcome.map(|hex| hex.0))));
            (ordinal, own) = (found.ordinal, indexes.into_iter().zip(versions).collect());
        }
    }

    async fn run_getters(
        &self,
        queries: &[Arc<Query>],
        after: u64,
    ) -> Result<Evaluations, RpcError> {
        let getter = |query: &Arc<Query>| Getter {
            method: query.method,
            arguments: HexBytes(query.arguments.clone()),
            caller: query.caller.map(|caller| caller.0),
        };
        let object = queries.first().map(|query| query.object).unwrap_or_default();
        let getters =
            Getters { object: object.0, getters: queries.iter().map(getter).collect(), after };
        let shard = object.shard(self.node.level());
        if self.node.is_replica_of(shard) {
            return self.objects.evaluate_all(getters).await;
        }
        let request = Request::query(EVALUATE_ALL, &getters);
        let replies: Vec<Evaluations> = self.forwarder.ask_honest_majority(shard, &request).await?;
        let agree = |a: &Evaluations, b: &Evaluations| {
            a.outcomes.len() == b.outcomes.len()
                && a.outcomes.iter().zip(&b.outcomes).all(|(a, b)| is_same(a, b))
        };
        // The result needs no confirmation, because the group checks again after its own runs.
        let chosen = majority::choose(replies, after, |reply| reply.ordinal, agree);
        chosen.map(|(reply, _)| reply).ok_or_else(majority::missing)
    }
}

/// Prepares `version`, a getter's answer, for sending to `subscriber`, and charges the subscriber
/// for its memory.
///
/// The returned answer has a [patch](smt_types::patch) against the answer that the subscriber's
/// client received last. The watch has computed a patch too, but that may not apply, because this
/// client may have skipped some answers.
async fn prepare(subscriber: &Subscriber, version: Arc<Version>) -> Arc<Version> {
    if lock(&subscriber.state).charge.as_ref().is_none_or(|charge| charge.bytes() < version.bytes())
    {
        let charge = subscriber.sink.hold(version.bytes());
        lock(&subscriber.state).charge = charge;
    }
    let sent = lock(&subscriber.state).sent.clone();
    match sent {
        Some(sent) if sent.number == version.number || is_same(&sent.outcome, &version.outcome) => {
            sent
        }
        Some(sent) if version.patch.as_ref().is_none_or(|(base, _)| *base != sent.number) => {
            let patched =
                next_version(&subscriber.query, Some(sent), version.outcome.clone()).await;
            Arc::new(Version { number: version.number, ..patched })
        }
        _ => version,
    }
}
