//! Subscriptions to a payment, an account or a shared object. All are polled but those to objects of the own shard.

use super::backend::NodeBackend;
use crate::rpc::backend::{Backend as _, EventSink};
use crate::rpc::schema::{self, Event};
use crate::rpc::stage::{Stage, rank};
use crate::rpc::wire::{AddressText, Decimal};
use smt_types::PaymentId;
use std::time::Duration;

/// Interval between checks of a watched payment or account.
const LOOK: Duration = Duration::from_millis(100);

/// Interval between checks for new operations of an object.
const POLL: Duration = Duration::from_millis(20);

impl NodeBackend {
    /// Sends each stage of a payment in order, until it is credited or has ended. It polls, and also sends stages that
    /// were passed in between.
    pub(super) async fn follow_payment(&self, id: PaymentId, sink: &EventSink) {
        const WAY: [Stage; 5] = [Stage::Received, Stage::Certified, Stage::Final, Stage::Snapshotted, Stage::Credited];
        let (mut sent, mut is_proven) = (0, false);
        while !sink.is_closed() {
            if let Ok(found) = self.find(&id).await
                && let Ok(found) = self.whole(found).await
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
                    return;
                }
            }
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Sends an account whenever its balance or next seq has changed.
    pub(super) async fn follow_account(&self, address: AddressText, sink: &EventSink) {
        let mut sent = None;
        while !sink.is_closed() {
            let params = schema::ByAddress { address: address.clone() };
            if let Ok(account) = self.get_account(params).await
                && sent != Some((account.balance, account.next_seq))
            {
                sent = Some((account.balance, account.next_seq));
                let event = schema::AccountEvent {
                    address: address.clone(),
                    balance: account.balance,
                    next_seq: account.next_seq,
                };
                if !sink.send(Event::Account(event)) {
                    return;
                }
            }
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Sends the answer of a method that only reads, and again whenever it has changed. At objects of other shards it asks again and again.
    pub(super) async fn follow_answer(&self, mut read: schema::ReadObject, sink: &EventSink) {
        let Ok(object) = self.local.address(&read.object) else { return };
        if self.elsewhere(&read.object).is_ok_and(|shard| shard.is_none()) {
            // An error is the end: the replica has stopped.
            drop(self.local.follow_answer((object, read.method, read.arguments.0), sink).await);
            return;
        }
        let mut sent = None;
        while !sink.is_closed() {
            let (ordinal, answer, error) = match self.read_object(read.clone()).await {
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
                    return;
                }
                sent = Some(outcome);
            }
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Sends each operation of an object in order, from the ordinal `next` on. Nothing is left out: operations are read from the log.
    pub(super) async fn follow_object(&self, object: AddressText, mut next: Decimal<u64>, sink: &EventSink) {
        while !sink.is_closed() {
            let query = schema::OperationsQuery { object: object.clone(), from: Some(next), limit: None };
            match self.get_operations(query).await {
                Ok(page) => {
                    for operation in page.operations {
                        if !sink.send_in_turn(Event::Operation(Box::new(operation))).await {
                            return;
                        }
                    }
                    if std::mem::replace(&mut next, page.next) != page.next {
                        continue;
                    }
                }
                // What was deleted never comes back.
                Err(error) if !error.retryable => return,
                Err(_) => {}
            }
            tokio::time::sleep(POLL).await;
        }
    }
}
