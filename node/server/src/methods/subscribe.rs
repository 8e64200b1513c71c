//! Starts and ends subscriptions. Those to a payment, an account or a shared object are polled here, except for answers of objects of the
//! own shard.
//!
//! A subscription must not fall silent while its shard goes on. So it ends with `behind` if it is fed by this node and that is behind, or by
//! another shard of which no replica can answer.

use super::route::{NodeBackend, QUESTION, Search};
use futures::FutureExt as _;
use smt_api::backend::{Backend as _, EventSink};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::GetSnapshot;
use smt_api::schema::{self, Event, Topic};
use smt_api::stage::{Stage, rank};
use smt_api::wire::{AddressText, Decimal};
use smt_types::PaymentId;
use std::time::Duration;

/// Interval between checks of a watched payment or account.
const LOOK: Duration = Duration::from_millis(100);

/// Interval between checks for new operations of an object.
const POLL: Duration = Duration::from_millis(20);

/// Passes on the errors that end a subscription as `behind`, and leaves all other results to the caller.
pub(super) fn unless_behind<T>(result: Result<T, RpcError>) -> Result<Result<T, RpcError>, RpcError> {
    match result {
        Err(error) if matches!(error.kind, ErrorKind::Behind | ErrorKind::ShardUnavailable) => Err(error),
        other => Ok(other),
    }
}

impl NodeBackend {
    /// Sends the events of a topic to `sink` from now on.
    pub(super) async fn start_subscription(&self, request: schema::Subscribe, sink: EventSink) -> Result<(), RpcError> {
        let (backend, events) = (NodeBackend::new(self.local.clone()), sink.clone());
        let needs =
            |what| RpcError::new(ErrorKind::InvalidParams, format!("topic {} needs {what}", request.topic.word()));
        let (is_fed_here, follow) = match request.topic {
            Topic::Epochs => {
                let shard = request.shard.map(|shard| smt_api::convert::shard(&shard, self.level())).transpose()?;
                let shard = shard.unwrap_or(self.local.handle.node().shard);
                let from = request.from.map(|from| from.0);
                if !self.here(shard) {
                    // No shard has reached this epoch, but only a replica that is not behind reports that.
                    let probe =
                        schema::SnapshotQuery { shard: shard.into(), epoch: Some(Decimal(u64::MAX)), round: None };
                    drop(unless_behind(self.local.forward::<GetSnapshot>(shard, &probe, QUESTION).await)?);
                }
                (self.here(shard), async move { backend.follow_epochs(shard, from, events).await }.boxed())
            }
            Topic::Stages => {
                self.local.handle.events.subscribe(request.stages.unwrap_or_default(), events);
                (true, std::future::pending().boxed())
            }
            Topic::Transaction => {
                let id = request.id.ok_or_else(|| needs("`id`"))?;
                // Its shard is not known yet, and may be this one.
                (true, async move { backend.follow_payment(id.into(), &events).await }.boxed())
            }
            Topic::Account => {
                let address = request.address.ok_or_else(|| needs("`address`"))?;
                let is_here = self.takes_part(self.address(&address)?.shard(self.level()));
                // Clients take a subscription that starts as a sign that the shard answers.
                drop(unless_behind(self.get_account(schema::ByAddress { address: address.clone() }).await)?);
                (is_here, async move { backend.follow_account(address, &events).await }.boxed())
            }
            Topic::Object => {
                let object = request.address.ok_or_else(|| needs("`address`"))?;
                let is_here = self.elsewhere(&object)?.is_none();
                // Unknown objects, and networks without any, are refused at once.
                let end =
                    schema::OperationsQuery { object: object.clone(), from: Some(Decimal(u64::MAX)), limit: Some(1) };
                let next = request.from.unwrap_or(self.get_operations(end).await?.next);
                (is_here, async move { backend.follow_object(object, next, &events).await }.boxed())
            }
            Topic::Answer => {
                let call = request.address.zip(request.method).zip(request.arguments);
                let ((object, method), arguments) = call.ok_or_else(|| needs("`address`, `method` and `arguments`"))?;
                let is_here = self.elsewhere(&object)?.is_none();
                self.get_object(schema::ObjectQuery { object: object.clone() }).await?;
                let read = schema::ReadObject { object, method, arguments, read: None, after: None };
                (is_here, async move { backend.follow_answer(read, &events).await }.boxed())
            }
        };
        if is_fed_here {
            self.local.check_fresh()?;
        }
        let local = self.local.clone();
        tokio::spawn(async move {
            let ended = tokio::select! {
                ended = follow => ended,
                behind = local.until_behind(), if is_fed_here => Err(behind),
                () = sink.closed() => Ok(()),
            };
            if ended.is_err() {
                sink.end(ErrorKind::Behind.word());
            }
        });
        Ok(())
    }

    /// Sends each stage of a payment in order, until it is credited or has ended. It polls, and also sends stages that
    /// were passed in between.
    async fn follow_payment(&self, id: PaymentId, sink: &EventSink) -> Result<(), RpcError> {
        const WAY: [Stage; 5] = [Stage::Received, Stage::Certified, Stage::Final, Stage::Snapshotted, Stage::Credited];
        let (mut sent, mut is_proven) = (0, false);
        loop {
            let found = self.find(&id, Search::EachShard).await;
            // Until the payment is found, the shard that does not answer may be any other than its own.
            let found = if sent > 0 { unless_behind(found)? } else { found };
            if let Ok(found) = found
                && let Ok(found) = self.with_credit(found).await
            {
                let event = |stage: Stage| schema::TransactionEvent {
                    id: id.into(),
                    stage,
                    reason: found.reason.clone().filter(|_| stage == found.stage),
                    epoch: found.epoch.filter(|_| rank(stage) >= rank(Stage::Final)),
                    credited_epoch: found.credited_epoch.filter(|_| stage == Stage::Credited),
                };
                let is_end = rank(found.stage) > rank(Stage::Proven);
                let reached = match found.stage {
                    _ if found.credited_epoch.is_some() => Stage::Credited,
                    Stage::Proven => Stage::Snapshotted,
                    // It was received, though this may never have been reported.
                    _ if is_end => Stage::Received,
                    stage => stage,
                };
                let way = WAY.iter().take_while(|stage| rank(**stage) <= rank(reached));
                let mut stages: Vec<Stage> = way.skip(sent).copied().collect();
                sent = sent.saturating_add(stages.len());
                if is_end || (found.stage == Stage::Proven && !std::mem::replace(&mut is_proven, true)) {
                    stages.push(found.stage);
                }
                if !stages.into_iter().all(|stage| sink.send(Event::Transaction(event(stage))))
                    || is_end
                    || sent == WAY.len()
                {
                    return Ok(());
                }
            }
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Sends an account whenever its balance or next seq has changed.
    async fn follow_account(&self, address: AddressText, sink: &EventSink) -> Result<(), RpcError> {
        let mut sent = None;
        loop {
            let params = schema::ByAddress { address: address.clone() };
            if let Ok(account) = unless_behind(self.get_account(params).await)?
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
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Sends the answer of a method that only reads, and again whenever it has changed. At objects of other shards it asks again and again.
    async fn follow_answer(&self, mut read: schema::ReadObject, sink: &EventSink) -> Result<(), RpcError> {
        if self.elsewhere(&read.object)?.is_none() {
            return self.local.follow_answer((self.address(&read.object)?, read.method, read.arguments.0), sink).await;
        }
        let mut sent = None;
        loop {
            let (ordinal, answer, error) = match unless_behind(self.read_object(read.clone()).await)? {
                Ok(found) => (found.ordinal, Some(found.answer), None),
                Err(error) if error.retryable => {
                    tokio::time::sleep(LOOK).await;
                    continue;
                }
                Err(error) => {
                    let ordinal = error.details.get("ordinal").and_then(|ordinal| ordinal.parse().ok());
                    (ordinal.map(Decimal).or(read.after).unwrap_or(Decimal(0)), None, Some(error))
                }
            };
            // Another replica may answer next time, and be behind this one.
            read.after = Some(ordinal);
            let outcome = (answer, error.as_ref().map(|error| error.message.clone()));
            if sent.as_ref() != Some(&outcome) {
                let event = schema::AnswerEvent { ordinal, answer: outcome.0.clone(), error };
                if !sink.send_in_turn(Event::Answer(Box::new(event))).await {
                    return Ok(());
                }
                sent = Some(outcome);
            }
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Sends each operation of an object in order, from the ordinal `next` on. Nothing is left out: operations are read from the log.
    async fn follow_object(
        &self,
        object: AddressText,
        mut next: Decimal<u64>,
        sink: &EventSink,
    ) -> Result<(), RpcError> {
        loop {
            let query = schema::OperationsQuery { object: object.clone(), from: Some(next), limit: None };
            match unless_behind(self.get_operations(query).await)? {
                Ok(page) => {
                    for operation in page.operations {
                        if !sink.send_in_turn(Event::Operation(Box::new(operation))).await {
                            return Ok(());
                        }
                    }
                    if std::mem::replace(&mut next, page.next) != page.next {
                        continue;
                    }
                }
                // What was deleted never comes back.
                Err(error) if !error.retryable => return Ok(()),
                Err(_) => {}
            }
            tokio::time::sleep(POLL).await;
        }
    }
}
