//! Topic `answer`: one task runs a getter for all its watchers, and again when something changes
//! that it has read. Another task for each connection and object sends the answers [`together`].

mod together;

use crate::context::{self, Context};
use crate::feeds::Feeds;
use crate::forwarder::{Forwarder, Request};
use crate::getters::{self, Turn};
use crate::live::Query;
use crate::live::groups::Run;
use crate::live::groups::{Groups, Member};
use crate::live::watches::{Watch, Watcher, Watches};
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

/// Runs of a watched getter begin at least a microsecond apart for so much fuel: some ten times as
/// long as they take. Counting by the clock instead would hold answers up for seconds on a busy
/// machine.
const FUEL_PER_US: u64 = 100;

/// Least time between two runs on another node.
const REMOTE_PAUSE: Duration = Duration::from_millis(50);

/// How often a getter runs if it has read the time, or if the node was too busy for it.
const TICK: Duration = Duration::from_secs(1);

/// After these errors a getter runs again.
const BUSY: [ErrorKind; 3] = [ErrorKind::Overloaded, ErrorKind::RateLimited, ErrorKind::Timeout];

/// After so many watchers have been refused, the node itself is probably too busy, and the watch
/// tries only one more in each tick.
const REFUSED_MAX: usize = 8;

/// Longer answers are compared in their object's turn on the threads for getters.
const COMPARED_AT_ONCE_BYTES: usize = 16 << 10;

/// The memory of a watch beside its arguments, answer and keys, about.
const WATCH_BYTES: usize = 2 << 10;

/// The memory of a subscription's share in its group, about.
const MEMBER_BYTES: usize = 1 << 10;

/// One run of a getter, on any node.
struct Found {
    ordinal: u64,
    outcome: Result<Vec<u8>, RpcError>,
    reads: ReadSet,
    has_read_caller: bool,
    pause: Duration,
}

/// Runs the getters that are watched here.
pub(super) struct Answers {
    node: Node,
    forwarder: Arc<Forwarder>,
    objects: Arc<Objects>,
    feeds: Arc<Feeds>,
    watches: Watches,
    groups: Groups,
    /// How often a watch has looked for a new answer.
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

    /// Sends the answer of a getter, and again whenever it has changed.
    pub(super) async fn follow_answer(
        self: Arc<Self>,
        query: Query,
        sink: EventSink,
    ) -> Result<(), RpcError> {
        let Some(_arguments) = sink.hold(query.arguments.len().saturating_add(MEMBER_BYTES)) else {
            return Ok(());
        };
        let membership =
            self.groups.join(Query { caller: query.caller, ..query.anonymous() }, sink, |group| {
                let (answers, context) =
                    (self.clone(), Context { payer: context::payer(), ..Context::default() });
                let serve = async move {
                    group.ended.run_until_cancelled(answers.serve_group(&group)).await
                };
                tokio::spawn(context.scope(serve));
            });
        let (dismissal, mut dismissed) = oneshot::channel();
        let shared = self.join_watch(
            query.anonymous(),
            membership.1.clone(),
            query.caller.map(|_| dismissal),
        );
        let is_dismissed = tokio::select! {
            Ok(()) = &mut dismissed => true,
            // It also ends when all its watchers were dismissed.
            () = shared.watch.ended.cancelled() => dismissed.try_recv().is_ok(),
        };
        drop(shared);
        if is_dismissed {
            self.join_watch(query, membership.1.clone(), None).watch.ended.cancelled().await;
        }
        // The client learns the cause when it subscribes again.
        Err(RpcError::new(ErrorKind::Behind, "the getter can no longer be followed"))
    }

    /// Joins a watch, and starts its task if it is new.
    fn join_watch(
        self: &Arc<Self>,
        query: Query,
        member: Arc<Member>,
        dismissal: Option<oneshot::Sender<()>>,
    ) -> Watcher<'_> {
        let watcher = self.watches.join(query, member, dismissal);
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

    async fn serve_watch(self: &Arc<Self>, watch: &Watch) -> Result<(), RpcError> {
        // A waiter lasts until the next run has ended, because groups learn from it that the last
        // answer still holds.
        let (mut last, mut waiter, mut after) = (None::<Arc<Version>>, None, 0);
        // A watcher that has used up its own limits must not hold up the others, so the next one
        // pays instead.
        let mut refused = Vec::new();
        loop {
            // Later watchers wait for the next run, because they may know a newer state than this
            // one reads.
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
            let Found { ordinal, outcome, reads, has_read_caller, pause } =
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
                () = sleep(TICK), if reads.is_volatile() => {}
            }
            if let Some(rest) = pause.checked_sub(began.elapsed()) {
                sleep(rest).await;
            }
        }
    }

    /// `after`: the ordinal of the previous run. Another replica may answer this time, and be
    /// behind it.
    async fn run_getter(&self, query: &Arc<Query>, after: u64) -> Result<Found, RpcError> {
        let shard = query.object.shard(self.node.level());
        if self.node.is_replica_of(shard) {
            let (ordinal, queried) = self.objects.query(query.clone()).await?;
            let outcome = answer_of(&queried, ordinal, query.caller);
            let pause = Duration::from_micros(queried.fuel / FUEL_PER_US);
            return Ok(Found {
                ordinal,
                outcome,
                reads: queried.reads.clone(),
                has_read_caller: queried.has_read_caller,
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
        let Evaluation { ordinal, outcome, reads, has_read_caller } =
            self.forwarder.ask_shard(shard, &Request::query(EVALUATE, &read)).await?;
        let reads =
            ReadSet::new(reads.into_iter().map(|(first, last)| (first.0, last.0)).collect());
        Ok(Found {
            ordinal,
            outcome: outcome.map(|answer| answer.0),
            reads,
            has_read_caller,
            pause: REMOTE_PAUSE,
        })
    }
}

/// Errors count as the same whatever ordinal they name.
fn is_same(old: &Result<Vec<u8>, RpcError>, new: &Result<Vec<u8>, RpcError>) -> bool {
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
        (Ok(old), Ok(new)) if old.len().max(new.len()) <= COMPARED_AT_ONCE_BYTES => {
            Some(patch::between(old, new))
        }
        (Ok(old), Ok(new)) => {
            let (old, new) = (old.clone(), new.clone());
            getters::run(Turn::Getters(query.object), move || patch::between(&old, &new)).await.ok()
        }
        _ => None,
    };
    Version { patch: patch.map(|patch| (last.number, patch)), ..Version::new(outcome) }
}
