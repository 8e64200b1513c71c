//! Runs clients' subscriptions. A client subscribes to a [`Topic`], and a task then sends it that
//! topic's events. Between events, the task sleeps until a [feed](crate::feeds) reports a change.
//!
//! A subscription must not silently miss events while its shard makes progress. So the node ends it
//! with the reason `behind` in two cases. Either its events come from this node's own state, and
//! this node lags behind its shard. Or they come from another shard, and no replica of that shard
//! can answer.

mod answers;
mod epochs;

use crate::clients::Budget;
use crate::context::{self, Context};
use crate::forwarder::Request;
use crate::live::Query;
use crate::majority;
use crate::node::Node;
use crate::payments::lookup::Search;
use crate::router::access::check_owner;
use crate::router::{Routed, Router};
use answers::Answers;
use futures::FutureExt as _;
use futures::future::select_all;
use smt_api::EventSink;
use smt_api::access::Audience;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{GetAccount, GetObject, GetOperations, GetSnapshot};
use smt_api::schema::{self, Event, Topic};
use smt_api::stage::{Stage, rank};
use smt_api::wire::{AddressText, Decimal};
use smt_consensus::topology::district;
use smt_ledger::objects::ReadSet;
use smt_types::log::{ordinal, position_of};
use smt_types::{PaymentId, ShardAddress};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

/// The shortest time between two lookups of a payment or an account, and the pause before a retry.
const LOOKUP_PAUSE: Duration = Duration::from_millis(100);

/// The longest time for which a subscription trusts a single replica's claim that an account is
/// unchanged.
const CONFIRM_INTERVAL: Duration = Duration::from_secs(3);

const SCAN_PAUSE: Duration = Duration::from_millis(20);

const BEHIND_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Wraps `result` so that `?` ends the subscription only for the errors `behind` and
/// `shard_unavailable`.
fn unless_behind<T>(result: Result<T, RpcError>) -> Result<Result<T, RpcError>, RpcError> {
    match result {
        Err(error) if matches!(error.kind, ErrorKind::Behind | ErrorKind::ShardUnavailable) => {
            Err(error)
        }
        other => Ok(other),
    }
}

pub(crate) struct Subscriptions {
    node: Node,
    router: Arc<Router>,
    answers: Arc<Answers>,
    lookups: AtomicUsize,
    fell_behind: Notify,
}

impl Subscriptions {
    pub(crate) fn new(router: Arc<Router>) -> Subscriptions {
        let (node, answers) = (router.node.clone(), Arc::new(Answers::new(&router)));
        Subscriptions { node, router, answers, lookups: 0.into(), fell_behind: Notify::new() }
    }

    pub(crate) fn lookups(&self) -> usize {
        self.lookups.load(Ordering::Relaxed).wrapping_add(self.answers.runs.load(Ordering::Relaxed))
    }

    pub(crate) async fn end_while_behind(self: Arc<Self>) {
        loop {
            if self.node.behind().is_some() {
                self.fell_behind.notify_waiters();
            }
            tokio::time::sleep(BEHIND_CHECK_INTERVAL).await;
        }
    }

    /// Validates a request, and spawns the task that sends the topic's events to `sink`. The task's
    /// CPU time is charged to the client. On a closed network, only an object's owner may subscribe
    /// to its operations.
    pub(crate) async fn start(
        self: &Arc<Self>,
        request: schema::Subscribe,
        sink: EventSink,
    ) -> Result<(), RpcError> {
        let (this, events) = (self.clone(), sink.clone());
        let needs = |what| {
            RpcError::new(
                ErrorKind::InvalidParams,
                format!("topic {} needs {what}", request.topic.word()),
            )
        };
        if self.node.view.genesis.is_closed() && request.topic.audience() != Audience::Anyone {
            let object = request.address.clone().ok_or_else(|| needs("`address`"))?;
            let owner = GetObject::call(&self.router, schema::ObjectQuery { object }).await?.owner;
            check_owner(owner.map(|owner| self.node.address(&owner)).transpose()?)?;
        }
        let (uses_local_state, follow) = match request.topic {
            Topic::Epochs => {
                let shard = request.shard.map(|shard| self.node.shard(&shard)).transpose()?;
                let shard = shard.unwrap_or(self.node.id().shard);
                let from = request.from.map(|from| from.0);
                if !self.node.is_in(shard) {
                    // Probe the shard by asking for an epoch that cannot exist. The request always
                    // fails, but its error tells whether the shard has a reachable replica that is
                    // not behind.
                    let probe = schema::SnapshotQuery {
                        shard: shard.into(),
                        epoch: Some(Decimal(u64::MAX)),
                        round: None,
                    };
                    drop(unless_behind(
                        self.router.forwarder.forward::<GetSnapshot>(shard, &probe).await,
                    )?);
                }
                (
                    self.node.is_in(shard),
                    async move { this.follow_epochs(shard, from, events).await }.boxed(),
                )
            }
            Topic::Stages => {
                // The replica itself sends an event for each payment of this shard that reaches one
                // of these stages. So the task only waits for the subscription to end.
                self.node.handle.events.subscribe(request.stages.unwrap_or_default(), events);
                (true, std::future::pending().boxed())
            }
            Topic::Transaction => {
                let id = request.id.ok_or_else(|| needs("`id`"))?;
                // The payment's shard is not known yet, and may be ours. So treat the events as
                // coming from this node's own state, which ends the subscription if this node falls
                // behind.
                (true, async move { this.follow_payment(id.into(), &events).await }.boxed())
            }
            Topic::Account => {
                let address = request.address.ok_or_else(|| needs("`address`"))?;
                let address = self.node.address_text(&self.node.address(&address)?);
                let is_here = self.node.is_replica_of(self.node.home(&address)?);
                // Probe the shard first, because clients take a successful subscription as a sign
                // that the shard answers.
                drop(unless_behind(
                    GetAccount::call(&self.router, schema::ByAddress { address: address.clone() })
                        .await,
                )?);
                (is_here, async move { this.follow_account(address, &events).await }.boxed())
            }
            Topic::Object => {
                let object = request.address.ok_or_else(|| needs("`address`"))?;
                let is_here = self.node.is_replica_of(self.node.home(&object)?);
                // Query the end of the object's log. This also refuses an unknown object, or a
                // network without objects, before the subscription starts.
                let end = schema::OperationsQuery {
                    object: object.clone(),
                    from: Some(Decimal(u64::MAX)),
                    before: None,
                    limit: Some(1),
                };
                let next = request.from.unwrap_or(self.operations(end).await?.next);
                (is_here, async move { this.follow_object(object, next, &events).await }.boxed())
            }
            Topic::Answer => {
                let call = request.address.zip(request.method).zip(request.arguments);
                let ((object, method), arguments) =
                    call.ok_or_else(|| needs("`address`, `method` and `arguments`"))?;
                let is_here = self.node.is_replica_of(self.node.home(&object)?);
                // Refuse an unknown object before the subscription starts.
                GetObject::call(&self.router, schema::ObjectQuery { object: object.clone() })
                    .await?;
                let query = Query {
                    object: self.node.address(&object)?,
                    method,
                    arguments: arguments.0,
                    caller: context::viewer(),
                };
                (is_here, self.answers.clone().follow_answer(query, events).boxed())
            }
        };
        if uses_local_state {
            self.node.check_fresh()?;
        }
        let payer = context::payer()
            .client()
            .map(|client| client.paying(Budget::Subscriptions))
            .unwrap_or_default();
        let context = Context { viewer: context::viewer(), payer: payer.clone(), deadline: None };
        let this = self.clone();
        tokio::spawn(async move {
            let is_behind = tokio::select! {
                ended = context.scope(payer.meter(follow)) => ended.is_err(),
                () = this.fell_behind.notified(), if uses_local_state => true,
                () = sink.closed() => false,
            };
            if is_behind {
                sink.end(ErrorKind::Behind.word());
            }
        });
        Ok(())
    }

    /// Sends each stage of a payment in order, until the payment is credited or has failed. Stages
    /// that it passed between two lookups are sent too.
    async fn follow_payment(&self, id: PaymentId, sink: &EventSink) -> Result<(), RpcError> {
        const STAGES: [Stage; 5] =
            [Stage::Received, Stage::Certified, Stage::Final, Stage::Snapshotted, Stage::Credited];
        let (mut sent, mut is_proven, mut poll_interval) = (0, false, LOOKUP_PAUSE);
        let near = district(self.node.id().shard).shards(self.node.level());
        let mut feeds: Vec<_> =
            near.map(|shard| (shard, self.router.feeds.activity(shard))).collect();
        loop {
            let found = self
                .counted_lookup(|| {
                    self.router.lookup.find_with_credit(id.into(), Search::EachShard)
                })
                .await;
            // Until the payment has been found, ignore unavailable shards, because the one that
            // does not answer may not be the payment's shard.
            let found = if sent > 0 { unless_behind(found)? } else { found };
            if let Ok(found) = found {
                let home = self.node.shard(&found.shard)?;
                let payee = self.node.shard(&found.payee_shard)?;
                feeds.retain(|(shard, _)| [home, payee].contains(shard));
                for shard in [home, payee] {
                    if feeds.iter().all(|(fed, _)| *fed != shard) {
                        feeds.push((shard, self.router.feeds.activity(shard)));
                    }
                }
                let event = |stage: Stage| schema::TransactionEvent {
                    id: id.into(),
                    stage,
                    reason: found.reason.clone().filter(|_| stage == found.stage),
                    epoch: found.epoch.filter(|_| rank(stage) >= rank(Stage::Final)),
                    credited_epoch: found.credited_epoch.filter(|_| stage == Stage::Credited),
                };
                // Only rejected, void and expired payments rank above `Proven`.
                let has_failed = rank(found.stage) > rank(Stage::Proven);
                let reached = match found.stage {
                    _ if found.credited_epoch.is_some() => Stage::Credited,
                    // A recursive proof can cover a payment before it is credited. So `Proven` is
                    // not in `STAGES`, and is sent separately below.
                    Stage::Proven => Stage::Snapshotted,
                    // A payment that has failed was at least received, so send that stage first if
                    // it has not been sent yet.
                    _ if has_failed => Stage::Received,
                    stage => stage,
                };
                let passed = STAGES.iter().take_while(|stage| rank(**stage) <= rank(reached));
                let mut stages: Vec<Stage> = passed.skip(sent).copied().collect();
                sent = sent.saturating_add(stages.len());
                if has_failed
                    || (found.stage == Stage::Proven && !std::mem::replace(&mut is_proven, true))
                {
                    stages.push(found.stage);
                }
                if !stages.into_iter().all(|stage| sink.send(Event::Transaction(event(stage))))
                    || has_failed
                    || sent == STAGES.len()
                {
                    return Ok(());
                }
            }
            tokio::time::sleep(LOOKUP_PAUSE).await;
            let changes = feeds
                .iter_mut()
                .map(|(_, feed)| feed.changed(|activity| activity.payments).boxed());
            // No feed reports that a payment was received or proven, so also poll, with exponential
            // backoff.
            let late = tokio::time::sleep(poll_interval).map(Ok).boxed();
            let (woken, index, others) = select_all(changes.chain([late])).await;
            let is_late = index == others.len();
            poll_interval = if is_late { poll_interval.saturating_mul(2) } else { LOOKUP_PAUSE };
            woken?;
        }
    }

    /// Counts a subscription's lookup and boxes its future, so that the task stays small while it
    /// is idle.
    fn counted_lookup<F: Future>(&self, lookup: impl FnOnce() -> F) -> std::pin::Pin<Box<F>> {
        self.lookups.fetch_add(1, Ordering::Relaxed);
        Box::pin(lookup())
    }

    async fn follow_epochs(
        &self,
        shard: ShardAddress,
        from: Option<u64>,
        sink: EventSink,
    ) -> Result<(), RpcError> {
        if !self.node.is_in(shard) {
            return epochs::follow_elsewhere(&self.router, shard, from, sink).await;
        }
        epochs::follow(&self.node, from, sink).await;
        Ok(())
    }

    fn needs_majority(&self, shard: ShardAddress) -> bool {
        !self.node.is_replica_of(shard) && self.router.forwarder.may_lie(shard)
    }

    /// Returns a page of an object's operations, from which no single replica can omit any.
    async fn operations(
        &self,
        query: schema::OperationsQuery,
    ) -> Result<schema::Operations, RpcError> {
        let shard = self.node.home(&query.object)?;
        if !self.needs_majority(shard) {
            return GetOperations::call(&self.router, query).await;
        }
        let request = Request::of::<GetOperations>(&query);
        let pages = self.router.forwarder.ask_honest_majority(shard, &request).await?;
        majority::confirmed_page(pages).ok_or_else(majority::missing)
    }

    async fn median_account(
        &self,
        shard: ShardAddress,
        address: AddressText,
    ) -> Result<schema::Account, RpcError> {
        let request = Request::of::<GetAccount>(&schema::ByAddress { address });
        let replies: Vec<schema::Account> =
            self.router.forwarder.ask_honest_majority(shard, &request).await?;
        majority::median(replies, |account| (account.next_seq, account.balance))
    }

    /// Sends an account whenever its balance or next seq has changed. If the replica that answers
    /// may be Byzantine, the others are asked too: after a change, and at regular intervals.
    async fn follow_account(&self, address: AddressText, sink: &EventSink) -> Result<(), RpcError> {
        let shard = self.node.home(&address)?;
        let (mut sent, mut feed) = (None, self.router.feeds.activity(shard));
        let (needs_majority, mut confirm_at) = (self.needs_majority(shard), Instant::now());
        let mut pause = LOOKUP_PAUSE;
        let state = |found: &Result<schema::Account, RpcError>| {
            found.as_ref().ok().map(|account| (account.balance, account.next_seq))
        };
        loop {
            let params = schema::ByAddress { address: address.clone() };
            let mut found = unless_behind(
                self.counted_lookup(|| GetAccount::call(&self.router, params)).await,
            )?;
            let claimed = state(&found);
            if needs_majority && (claimed != sent || confirm_at <= Instant::now()) {
                let median = self.counted_lookup(|| self.median_account(shard, address.clone()));
                // A follower may reach too few replicas, and then has to believe the first reply.
                found = unless_behind(median.await).unwrap_or(found);
                confirm_at = context::after(CONFIRM_INTERVAL);
            }
            // If the replicas differ, some may be about to apply a payment, so look again.
            let needs_no_retry =
                state(&found) == claimed && !found.as_ref().is_err_and(|error| error.retryable);
            if needs_no_retry || state(&found).is_some_and(|new| Some(new) != sent) {
                pause = LOOKUP_PAUSE;
            }
            if let Ok(account) = found
                && sent != Some((account.balance, account.next_seq))
            {
                sent = Some((account.balance, account.next_seq));
                let event = schema::AccountEvent {
                    address: address.clone(),
                    balance: account.balance,
                    next_seq: account.next_seq,
                };
                if !sink.send(Event::Account(event)) {
                    return Ok(());
                }
            }
            tokio::time::sleep(pause).await;
            // Back off while retries bring nothing new, because a liar can differ for ever.
            pause = pause.saturating_mul(2).min(CONFIRM_INTERVAL);
            if needs_no_retry {
                tokio::select! {
                    changed = feed.changed(|activity| activity.payments) => changed?,
                    () = sleep_until(confirm_at), if needs_majority => {}
                }
            }
        }
    }

    /// Sends each operation of an object in order, from the [`ordinal`] `next` on.
    async fn follow_object(
        &self,
        object: AddressText,
        mut next: Decimal<u64>,
        sink: &EventSink,
    ) -> Result<(), RpcError> {
        let address = self.node.address(&object)?;
        // Every operation on the object counts as a change of this set of keys.
        let reads = ReadSet::operations_of(&address);
        loop {
            let query = schema::OperationsQuery {
                object: object.clone(),
                from: Some(next),
                before: None,
                limit: None,
            };
            match unless_behind(self.counted_lookup(|| self.operations(query)).await)? {
                Ok(page) => {
                    for operation in page.operations {
                        if !sink.send_in_turn(Event::Operation(Box::new(operation))).await {
                            return Ok(());
                        }
                    }
                    if std::mem::replace(&mut next, page.next) != page.next {
                        continue;
                    }
                    // No operations are left. Wait for one in the log entry of `next` or a later
                    // entry.
                    let mut waiter = self.router.feeds.await_change(
                        &address,
                        position_of(next.0).0.saturating_sub(1),
                        &reads,
                    );
                    tokio::time::sleep(SCAN_PAUSE).await;
                    // The waiter reports up to which log position the object was unchanged. Skip
                    // the entries up to there, because they need no search and may have been pruned
                    // by now.
                    next.0 = next.0.max(ordinal(waiter.changed().await?.saturating_add(1), 0));
                }
                // End the subscription on a permanent error. For example, pruned operations never
                // come back.
                Err(error) if !error.retryable => return Ok(()),
                Err(_) => tokio::time::sleep(LOOKUP_PAUSE).await,
            }
        }
    }
}
