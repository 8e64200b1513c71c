//! Serves subscriptions to the topic `answer`, which sends a getter's answer whenever it changes.
//!
//! All subscribers of the same getter and arguments share a [`Watch`].
//!
//! The subscriptions of one connection to one object form a group, whose own task sends their
//! answers [`together`].

mod together;

use crate::context::{self, Context};
use crate::feeds::Feeds;
use crate::forwarder::{Forwarder, Request};
use crate::getters::{self, LineId};
use crate::live::Query;
use crate::live::groups::Run;
use crate::live::groups::{Groups, Subscriber};
use crate::live::watches::{Watch, Watcher, Watches};
use crate::majority;
use crate::node::Node;
use crate::objects::{Objects, answer_of};
use crate::router::Router;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::ReadObject;
use smt_api::subscription::{EventSink, Version};
use smt_api::wire::{Decimal, HexBytes};
use smt_ledger::objects::ReadSet;
use smt_replica::peers::forwarded::{EVALUATE, Evaluation};
use smt_types::log::position_of;
use smt_types::patch;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::oneshot;
use tokio::time::sleep;

/// Limits how often a watched getter is rerun. If a run has used `fuel`, at least
/// `fuel / FUEL_PER_US` microseconds pass from its start to the start of the next run. That is
/// about ten times as long as the run takes.
///
/// The pause depends on fuel and not on the run's measured duration. On a busy machine runs take
/// much longer, and ten times that duration would delay answers for seconds.
const FUEL_PER_US: u64 = 100;

/// The shortest time between two runs of a getter that runs on another node.
const REMOTE_PAUSE: Duration = Duration::from_millis(50);

/// The interval at which a getter is rerun if it has read the time, if its result is not confirmed,
/// or if the node was too busy to run it.
const TICK: Duration = Duration::from_secs(1);

/// The temporary errors after which a watch retries its getter instead of ending.
const BUSY: [ErrorKind; 3] = [ErrorKind::Overloaded, ErrorKind::RateLimited, ErrorKind::Timeout];

/// Each run of a watch is charged to one of its subscribers. If runs have been refused for this
/// many subscribers, the node itself is probably too busy. The watch then tries only one more
/// subscriber per `TICK`.
const REFUSED_MAX: usize = 8;

/// The length in bytes up to which two answers are diffed directly. Longer ones are diffed on a
/// getter thread, in their object's queue.
const INLINE_DIFF_BYTES_MAX: usize = 16 << 10;

/// The approximate memory of a watch besides its arguments, answer and keys, in bytes.
const WATCH_BYTES: usize = 2 << 10;

/// The approximate memory of one subscription in its group, in bytes.
const SUBSCRIBER_BYTES: usize = 1 << 10;

struct GetterResult {
    /// The [ordinal](smt_types::log::ordinal) of the last operation in the state that the getter
    /// has read.
    ordinal: u64,
    outcome: Result<Vec<u8>, RpcError>,
    reads: ReadSet,
    has_read_caller: bool,
    /// Whether the result is known to come from an honest replica.
    is_confirmed: bool,
    pause: Duration,
}

pub(super) struct Answers {
    node: Node,
    forwarder: Arc<Forwarder>,
    objects: Arc<Objects>,
    feeds: Arc<Feeds>,
    watches: Watches,
    groups: Groups,
    pub(super) runs: AtomicUsize,
}

impl Answers {
    pub(super) fn new(router: &Router) -> Answers {
        let (node, forwarder) = (router.node.clone(), router.forwarder.clone());
        let (objects, feeds) = (router.objects.clone(), router.feeds.clone());
        Answers {
            node,
            forwarder,
            objects,
            feeds,
            watches: Watches::default(),
            groups: Groups::default(),
            runs: 0.into(),
        }
    }

    /// Runs one subscription: sends the getter's answer now, and again whenever it changes.
    ///
    /// The subscription first joins the anonymous watch, as [`watches`](crate::live::watches)
    /// explains.
    pub(super) async fn follow_answer(
        self: Arc<Self>,
        query: Query,
        sink: EventSink,
    ) -> Result<(), RpcError> {
        // If the connection has no room, `hold` ends the subscription.
        let Some(_arguments) = sink.hold(query.arguments.len().saturating_add(SUBSCRIBER_BYTES))
        else {
            return Ok(());
        };
        let guard =
            self.groups.join(Query { caller: query.caller, ..query.anonymous() }, sink, |group| {
                let (answers, context) =
                    (self.clone(), Context { payer: context::payer(), ..Context::default() });
                let serve = async move {
                    group.ended.run_until_cancelled(answers.serve_group(&group)).await
                };
                tokio::spawn(context.scope(serve));
            });
        let (dismissal, mut dismissed) = oneshot::channel();
        let shared =
            self.join_watch(query.anonymous(), guard.1.clone(), query.caller.map(|_| dismissal));
        let is_dismissed = tokio::select! {
            Ok(()) = &mut dismissed => true,
            // The watch also ends when all its watchers have been dismissed, so check for our own
            // dismissal here too.
            () = shared.watch.ended.cancelled() => dismissed.try_recv().is_ok(),
        };
        drop(shared);
        if is_dismissed {
            self.join_watch(query, guard.1.clone(), None).watch.ended.cancelled().await;
        }
        // The watch has failed. The client learns the real cause when it subscribes again.
        Err(RpcError::new(ErrorKind::Behind, "the getter can no longer be followed"))
    }

    fn join_watch(
        self: &Arc<Self>,
        query: Query,
        subscriber: Arc<Subscriber>,
        dismissal: Option<oneshot::Sender<()>>,
    ) -> Watcher<'_> {
        let watcher = self.watches.join(query, subscriber, dismissal);
        if watcher.is_first() {
            let (answers, watch) = (self.clone(), watcher.watch.clone());
            let guard = watch.ended.clone().drop_guard();
            self.node.handle.spawn(Box::pin(async move {
                if let Some(Err(error)) =
                    watch.ended.run_until_cancelled(answers.serve_watch(&watch)).await
                {
                    tracing::debug!(%error, "a watch has ended");
                }
                drop(guard);
            }));
        }
        watcher
    }

    /// Runs a watch's getter and passes the answer to the watchers. Repeats that when a key that
    /// the getter has read changes, or a new watcher joins.
    async fn serve_watch(self: &Arc<Self>, watch: &Watch) -> Result<(), RpcError> {
        // `waiter` detects changes of the keys that the last run has read. Keep it until the next
        // run has finished, because groups use it to check that the last answer is still valid.
        let (mut last, mut waiter, mut after) = (None::<Arc<Version>>, None, 0);
        // The subscribers for whom a run was refused because of their limits. The run is then
        // charged to the next subscriber, so that a client who has used up its limits does not
        // delay the others.
        let mut refused = Vec::new();
        loop {
            // Only watchers that have joined by now get this run. Later ones wait for the next,
            // because they may already have seen a newer state than this run reads.
            let (joined, began) = (watch.issued(), Instant::now());
            let Some(payer) = watch.payer(&refused) else {
                refused.clear();
                sleep(TICK).await;
                continue;
            };
            let context = Context { viewer: watch.query.caller, payer, deadline: None };
            self.runs.fetch_add(1, Ordering::Relaxed);
            // The run is boxed, so that the task is small while it is idle.
            let run = Box::pin(context.clone().scope(self.run_getter(&watch.query, after)));
            let GetterResult { ordinal, outcome, reads, has_read_caller, is_confirmed, pause } =
                match context.payer.clone().meter(run).await {
                    Err(error) if BUSY.contains(&error.kind) => {
                        refused.push(context.payer);
                        if refused.len() >= REFUSED_MAX {
                            refused.remove(0);
                            sleep(TICK).await;
                        }
                        continue;
                    }
                    run => run?,
                };
            if has_read_caller {
                // The answer depends on the caller, so logged-in watchers need their own watches.
                watch.dismiss_logged_in();
            }
            let version = match last {
                Some(last) if is_same(&last.outcome, &outcome) => {
                    drop(outcome);
                    last
                }
                last => Arc::new(context.scope(next_version(&watch.query, last, outcome)).await),
            };
            watch.charge(version.bytes().saturating_add(reads.bytes()).saturating_add(WATCH_BYTES));
            let waiter = waiter.insert(self.feeds.await_change(
                &watch.query.object,
                position_of(ordinal).0,
                &reads,
            ));
            watch.offer(
                joined,
                &Arc::new(Run { ordinal, version: version.clone(), probe: waiter.probe() }),
            );
            (last, after) = (Some(version), ordinal);
            tokio::select! {
                changed = waiter.changed() => changed.map(drop)?,
                () = watch.joined.notified() => {}
                // A volatile answer can change without any key changing, as with the time.
                () = sleep(TICK), if reads.is_volatile() || !is_confirmed => {}
            }
            if let Some(rest) = pause.checked_sub(began.elapsed()) {
                sleep(rest).await;
            }
        }
    }

    /// Runs a getter here, or on the replicas of its object's shard.
    ///
    /// `after` is the ordinal of the previous run. A remote replica answers only once it has
    /// reached that ordinal. Without that wait, answers could go back in time, because a different
    /// replica may answer each time.
    async fn run_getter(&self, query: &Arc<Query>, after: u64) -> Result<GetterResult, RpcError> {
        let shard = query.object.shard(self.node.level());
        if self.node.is_replica_of(shard) {
            let (ordinal, queried) = self.objects.query(query.clone()).await?;
            let outcome = answer_of(&queried, ordinal, query.caller);
            let pause = Duration::from_micros(queried.fuel / FUEL_PER_US);
            return Ok(GetterResult {
                ordinal,
                outcome,
                reads: queried.reads.clone(),
                has_read_caller: queried.has_read_caller,
                is_confirmed: true,
                pause,
            });
        }
        let read = ReadObject {
            object: smt_api::convert::address_text(&query.object, self.node.view.hrp()),
            method: query.method,
            arguments: HexBytes(query.arguments.clone()),
            read: None,
            after: Some(Decimal(after)),
        };
        let replies: Vec<Evaluation> =
            self.forwarder.ask_honest_majority(shard, &Request::query(EVALUATE, &read)).await?;
        let agree = |a: &Evaluation, b: &Evaluation| {
            is_same(&a.outcome, &b.outcome)
                && a.reads == b.reads
                && a.has_read_caller == b.has_read_caller
        };
        let (Evaluation { ordinal, outcome, reads, has_read_caller }, is_confirmed) =
            majority::choose(replies, after, |reply| reply.ordinal, agree)
                .ok_or_else(majority::missing)?;
        let reads =
            ReadSet::new(reads.into_iter().map(|(first, last)| (first.0, last.0)).collect());
        Ok(GetterResult {
            ordinal,
            outcome: outcome.map(|answer| answer.0),
            reads,
            has_read_caller,
            is_confirmed,
            pause: REMOTE_PAUSE,
        })
    }
}

/// Whether two outcomes are equal. Errors are compared without the ordinal that they name.
fn is_same<T: PartialEq>(old: &Result<T, RpcError>, new: &Result<T, RpcError>) -> bool {
    let [old, new] = [old, new].map(|outcome| {
        outcome.as_ref().map_err(|error| (error.kind, &error.message, error.details.get("refusal")))
    });
    old == new
}

async fn next_version(
    query: &Query,
    last: Option<Arc<Version>>,
    outcome: Result<Vec<u8>, RpcError>,
) -> Version {
    let Some(last) = last else { return Version::new(outcome) };
    let patch = match (&last.outcome, &outcome) {
        (Ok(old), Ok(new)) if old.len().max(new.len()) <= INLINE_DIFF_BYTES_MAX => {
            Some(patch::between(old, new))
        }
        (Ok(old), Ok(new)) => {
            let (old, new) = (old.clone(), new.clone());
            getters::run(LineId::Getters(query.object), move || patch::between(&old, &new))
                .await
                .ok()
        }
        _ => None,
    };
    Version { patch: patch.map(|patch| (last.number, patch)), ..Version::new(outcome) }
}
