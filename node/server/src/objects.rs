//! Shared objects: operations, reads, and what has happened to an object.

pub(crate) mod storage;

use crate::convert;
use crate::getters::{self, Turn};
use crate::live::Query;
use crate::node as past;
use crate::payments::accounts::{Local, store_error};
use crate::router::access;
use crate::viewer;
use smt_api::convert::signed_operation;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{self, OperationRecord, Origin, ReadMode};
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::budget::{Cost, ENTRY_BYTES};
use smt_consensus::{Done, Replica, Unordered, archive};
use smt_ledger::ShardLedger;
use smt_ledger::objects::{LiveObjects, Queried, Selection, Touched};
use smt_replica::ReplicaHandle;
use smt_replica::job::Job;
use smt_replica::operations::Outcome;
use smt_store::disk::Committed;
use smt_store::{Column, KeyRange, Order};
use smt_types::address::Hrp;
use smt_types::credit::{Content, Credit};
use smt_types::log::{Entry, Item, ordinal, position_of};
use smt_types::operation::{Cause, DueCall, Failure, MAX_OPERATION_BYTES, Notes};
use smt_types::{Address, Canonical, Epoch, OperationId, Seq, SignedOperation};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// How long a read waits for an operation that this replica lacks.
const BEHIND: Duration = Duration::from_secs(1);

/// How long a read waits for a quorum to confirm that it is the newest.
const CONFIRM: Duration = Duration::from_secs(10);

/// Most changed keys that a connection's task looks through to validate a cached answer. More are left to the threads for getters.
const CHECKED_AT_ONCE: usize = 512;

/// What it takes to encode and send a byte of an answer, about.
const BYTE_TIME: Duration = Duration::from_nanos(4);

/// Bytes of one page of operations or of a state, about.
const PAGE_BYTES: usize = 1 << 20;

/// Bytes of the log that one call looks through, about. Strangers choose how long entries are.
const SCAN_BYTES: u64 = 4 << 20;

impl Local {
    pub(crate) async fn submit_operation(
        &self,
        params: schema::SubmitOperation,
    ) -> Result<schema::OperationResult, RpcError> {
        self.operate(signed_operation(&params.operation, MAX_OPERATION_BYTES)?, params.timeout()).await
    }

    /// Submits an operation on an object of this shard and waits until it has run.
    pub(crate) async fn operate(
        &self,
        signed: SignedOperation,
        patience: Duration,
    ) -> Result<schema::OperationResult, RpcError> {
        if signed.operation.network != self.view.genesis.network {
            return Err(unordered(&Unordered::WrongNetwork {
                got: signed.operation.network.0,
                want: self.view.genesis.network.0,
            }));
        }
        let (lane, seq) = (signed.operation.lane_id(), signed.operation.seq);
        // If the object is gone, the core may still know the outcome.
        if let Err(error) = self.objects_with(&lane.object).await
            && (error.kind != ErrorKind::UnknownObject || self.handle.node().is_follower())
        {
            return Err(error);
        }
        let outcome = async {
            match self.handle.operate(signed.clone()).await {
                // An idle log's time stands still, and only that time can make the expiry final. And a replica that is behind must not
                // refuse for good what the others have accepted.
                Some(Outcome::Core(Err(Unordered::Overdue | Unordered::NoQuota))) => {
                    match self.handle.confirm().await {
                        Some(Outcome::Core(Ok(_))) => self.handle.operate(signed).await,
                        failed => failed,
                    }
                }
                outcome => outcome,
            }
        };
        match tokio::time::timeout(patience, outcome).await {
            Ok(Some(Outcome::Core(Ok(done)))) => self.result(done),
            Ok(Some(Outcome::Core(Err(Unordered::Expired)))) | Err(_) => {
                let state = self.handle.live_objects()?.lane(&lane);
                Err(late(seq, state.map_or(seq, |state| state.next)))
            }
            Ok(Some(Outcome::Core(Err(error)))) => Err(unordered(&error)),
            Ok(Some(Outcome::Signature)) => {
                Err(RpcError::new(ErrorKind::BadSignature, "the caller's signature is invalid"))
            }
            Ok(None) => Err(paused()),
        }
    }

    fn result(&self, done: Done) -> Result<schema::OperationResult, RpcError> {
        let Done { id, ordinal, outcome } = done;
        let answer = outcome.map_err(|failure| failed(&failure, ordinal))?;
        let shard = self.handle.node().shard.into();
        Ok(schema::OperationResult { id: id.0.into(), shard, ordinal: Decimal(ordinal), answer: HexBytes(answer) })
    }

    pub(crate) async fn get_operation(&self, params: schema::OperationQuery) -> Result<OperationRecord, RpcError> {
        if self.view.genesis.is_closed() {
            // Before the lookup: an id is a hash over the arguments, so the error must not tell whether it exists.
            access::logged_in()?;
        }
        let id = OperationId(smt_types::Digest(params.id.0));
        let object = params.object.map(|object| self.address(&object)).transpose()?;
        if let Some(object) = &object {
            self.objects_with(object).await?;
        }
        let unknown = || RpcError::new(ErrorKind::UnknownOperation, format!("operation {id} has not run here"));
        let (ordinal, _) = archive::outcome(&self.committed(), &id).ok_or_else(unknown)?;
        self.newest_log().await?.operation_at(ordinal, object).ok_or_else(unknown)
    }

    pub(crate) async fn get_operation_at(&self, params: schema::OrdinalQuery) -> Result<OperationRecord, RpcError> {
        let log = self.newest_log().await?;
        let found = getters::run(Turn::Ordinals, move || log.operation_at(params.ordinal.0, None)).await?;
        found.ok_or_else(|| RpcError::new(ErrorKind::UnknownOperation, "no operation with this ordinal is here"))
    }

    pub(crate) async fn get_operations(&self, params: schema::OperationsQuery) -> Result<schema::Operations, RpcError> {
        let object = self.address(&params.object)?;
        let ran = self.end_of_log(object, params.from.filter(|_| params.before.is_none())).await?;
        let (limit, end) =
            (usize::try_from(params.page_size()).unwrap_or(usize::MAX), ordinal(ran.saturating_add(1), 0));
        let from = params.from.map_or(0, |from| from.0).max(ordinal(1, 0));
        if let Some(before) = params.before {
            // The index would lead across a gap in the log as if nothing had happened in it.
            let from = from.max(ordinal(archive::fetched_position(&self.committed()).saturating_add(1), 0));
            let log = self.newest_log().await?;
            return getters::run(Turn::Scans(object), move || log.page_back(object, from..before.0.min(end), limit))
                .await?;
        }
        // Another replica may be ahead of this one.
        let from = if from == u64::MAX { end } else { from };
        // Subscriptions ask this after every page, so it must not reach the core.
        if from >= end {
            return Ok(schema::Operations { operations: Vec::new(), next: Decimal(from) });
        }
        let log = self.newest_log().await?;
        let page = getters::run(Turn::Scans(object), move || log.page(object, from, ran, limit)).await?;
        page.ok_or_else(|| past::pruned("older operations were deleted here, or never fetched", self.first_kept()))
    }

    /// The last entry that has run here. An object that is gone is unknown, unless it has operations from the ordinal `unread` on:
    /// its followers still get those, including the call that destroyed it.
    async fn end_of_log(&self, object: Address, unread: Option<Decimal<u64>>) -> Result<u64, RpcError> {
        match (self.objects_with(&object).await, unread) {
            (Err(unknown), Some(from)) if unknown.kind == ErrorKind::UnknownObject => {
                let ran = self.handle.live_objects()?.ran();
                let rest = from.0..ordinal(ran.saturating_add(1), 0);
                if self.newest_log().await?.positions(object, &rest, 1)?.is_empty() { Err(unknown) } else { Ok(ran) }
            }
            (live, _) => Ok(live?.ran()),
        }
    }

    async fn newest_log(&self) -> Result<Log, RpcError> {
        Ok(self.log(self.handle.ask(|replica, _| replica.log_head().term).await?))
    }

    fn log(&self, newest: Epoch) -> Log {
        Log { handle: self.handle.clone(), hrp: self.view.hrp(), newest }
    }

    pub(crate) async fn read_object(&self, params: schema::ReadObject) -> Result<schema::ObjectAnswer, RpcError> {
        let (newest, queried) = self.read(params).await?;
        let answer = answer_of(&queried, newest)?;
        // Otherwise a long answer from the cache would cost its client no more than a short one.
        getters::spend(BYTE_TIME.saturating_mul(u32::try_from(answer.len()).unwrap_or(u32::MAX)));
        Ok(schema::ObjectAnswer { answer: HexBytes(answer), ordinal: Decimal(newest) })
    }

    /// Calls a getter in a state that is as new as the request demands.
    pub(crate) async fn read(&self, params: schema::ReadObject) -> Result<(u64, Arc<Queried>), RpcError> {
        let object = self.address(&params.object)?;
        self.objects_with(&object).await?;
        if params.read == Some(ReadMode::Confirmed) {
            self.confirm().await?;
        }
        if let Some(after) = params.after {
            self.until_ran(position_of(after.0).0).await?;
        }
        self.query(Arc::new(Query {
            object,
            method: params.method,
            arguments: params.arguments.0,
            caller: viewer::current(),
        }))
        .await
    }

    /// The last ordinal of the newest state, and a getter's answer in it. The getter runs only if the cache lacks that answer.
    pub(crate) async fn query(&self, query: Arc<Query>) -> Result<(u64, Arc<Queried>), RpcError> {
        let live = self.handle.live_objects()?;
        if let Some(queried) = self.cache.get(&query, live.journal(), CHECKED_AT_ONCE) {
            return Ok((live.last_ordinal(), queried));
        }
        drop(live);
        let (objects, clock, cache) = (self.handle.objects.clone(), self.view.clock, self.cache.clone());
        let (turn, cut_us) = (Turn::Getters(query.object), self.handle.pulse().cut_us);
        let run = move || {
            // Taken only now, so that calls that wait keep no old state in memory.
            let live = objects.borrow().clone();
            let queried = cache.get(&query, live.journal(), usize::MAX).or_else(|| {
                // The shard's time may be ahead of this clock, and a getter must not see a time before one that a mutator has stored.
                let time_us = clock.now().max(cut_us).max(live.time_us());
                let queried =
                    Arc::new(live.query(&query.object, query.method, &query.arguments, time_us, query.caller)?);
                cache.insert(query, live.ran(), queried.clone());
                Some(queried)
            })?;
            Some((live.last_ordinal(), queried))
        };
        getters::run(turn, run).await?.ok_or_else(|| unordered(&Unordered::UnknownObject))
    }

    pub(crate) async fn get_object(&self, params: schema::ObjectQuery) -> Result<schema::ObjectInfo, RpcError> {
        let object = self.address(&params.object)?;
        let live = self.objects_with(&object).await?;
        let unknown = || unordered(&Unordered::UnknownObject);
        let (description, instance) = (live.description(&object).ok_or_else(unknown)?, live.instance(&object));
        let hrp = self.view.hrp();
        let (mut program, mut owner, mut upgrade, mut upgrade_error) = (None, None, None, None);
        let sealed = instance.as_ref().is_none_or(|instance| instance.is_sealed);
        if let Some(instance) = instance {
            program = Some(instance.program.into());
            owner = Some(smt_api::convert::address_text(&instance.owner, hrp));
            upgrade = instance.upgrade.filter(|upgrade| !upgrade.is_open()).map(|upgrade| upgrade.program.into());
            upgrade_error = Some(instance.error).filter(|error| !error.is_empty());
        }
        let (balance, scheduled) = (Decimal(live.balance(&object).0), live.scheduled(&object));
        let schedule_error = live.failing(&object).map(|(last, next_us)| schema::ScheduleError {
            method: last.method,
            failures: last.failures,
            ordinal: Decimal(last.ordinal),
            error: failed(&last.failure, last.ordinal),
            next_us: next_us.map(Decimal),
        });
        Ok(schema::ObjectInfo {
            object: params.object,
            description,
            balance,
            scheduled,
            sealed,
            program,
            owner,
            upgrade,
            upgrade_error,
            schedule_error,
        })
    }

    pub(crate) async fn get_program(&self, params: schema::ProgramQuery) -> Result<schema::ProgramReply, RpcError> {
        let live = self.handle.live_objects()?;
        let program = smt_types::Digest(params.program.0);
        // It does not repeat the hash, because a secret key in the wrong place looks like one.
        let unknown =
            || RpcError::new(ErrorKind::UnknownProgram, "no program with this hash was published in this shard");
        Ok(schema::ProgramReply { module: HexBytes(live.program(&program).ok_or_else(unknown)?) })
    }

    pub(crate) async fn get_object_state(
        &self,
        params: schema::ObjectStateQuery,
    ) -> Result<schema::ObjectState, RpcError> {
        let object = self.address(&params.object)?;
        let live = self.objects_with(&object).await?;
        let selection = Selection {
            prefix: &params.prefix.unwrap_or_default().0,
            after: &params.after.unwrap_or_default().0,
            is_descending: params.descending.unwrap_or_default(),
            count: params.limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(usize::MAX),
            bytes: PAGE_BYTES,
        };
        let entries = tokio::task::block_in_place(|| live.select(&object, selection));
        let entry = |(key, value)| schema::StateEntry { key: HexBytes(key), value: HexBytes(value) };
        let entries = entries.into_iter().map(entry).collect();
        Ok(schema::ObjectState { entries, ordinal: Decimal(live.last_ordinal()) })
    }

    pub(crate) async fn get_scheduled_calls(
        &self,
        params: schema::ObjectQuery,
    ) -> Result<schema::ScheduledCalls, RpcError> {
        let object = self.address(&params.object)?;
        self.objects_with(&object).await?;
        let objects = self.handle.objects.clone();
        let list = move || {
            let live = objects.borrow().clone();
            next_calls(&live, &object)
        };
        getters::run(Turn::Scans(object), list).await
    }

    pub(crate) async fn replay_operation(&self, params: schema::ReplayQuery) -> Result<schema::Replayed, RpcError> {
        let (object, number) = (self.address(&params.object)?, params.ordinal.0);
        self.objects_with(&object).await?;
        let (position, _) = position_of(number);
        // One at a time, because each keeps an old state in memory.
        let _turn = self.replay_lock.lock().await;
        let found =
            self.handle.ask(move |replica, _| (replica.log_head().term, replica.ledger().objects_before(position)));
        let (newest, before) = found.await?;
        let unknown = || {
            let text = format!("no operation of this object has the ordinal {number}, or it is no longer here");
            RpcError::new(ErrorKind::UnknownOperation, text)
        };
        let log = self.log(newest);
        let operation = log.operation_at(number, Some(object)).ok_or_else(unknown)?;
        let forgotten = || past::pruned("the state before that operation is no longer in memory", self.first_kept());
        let before = before.ok_or_else(forgotten)?;
        let replay = move || {
            let positions = before.ran().saturating_add(1)..=position;
            before.replay(positions.map_while(|position| Some(log.entry(position)?.0)), number)
        };
        let replay = getters::run(Turn::Replays, replay).await?.ok_or_else(unknown)?;
        let touched = |(key, before, after): Touched| schema::Touched {
            key: HexBytes(key),
            before: before.map(HexBytes),
            after: after.map(HexBytes),
        };
        let touched = replay.touched.into_iter().map(touched).collect();
        Ok(schema::Replayed { operation, fuel: Decimal(replay.fuel), touched })
    }

    /// Waits until an entry of the log has been run here.
    pub(crate) async fn until_ran(&self, position: u64) -> Result<(), RpcError> {
        let mut live = self.handle.objects.clone();
        if live.borrow().ran() >= position {
            return Ok(());
        }
        self.handle.push(Job::Await(position)).await?;
        if let Ok(Ok(_)) = tokio::time::timeout(BEHIND, live.wait_for(|live| live.ran() >= position)).await {
            return Ok(());
        }
        let ran = live.borrow().ran();
        let text = format!("this replica has run entry {ran} of the log, not {position} yet: try another one");
        Err(RpcError::new(ErrorKind::Behind, text))
    }

    /// The live objects, if there is one at this address. Another replica may have created it a moment ago.
    pub(crate) async fn objects_with(&self, object: &Address) -> Result<LiveObjects, RpcError> {
        let known = self.handle.live_objects()?;
        if known.has(object) {
            return Ok(known);
        }
        // A follower has no place in the log, and takes what it has for the truth.
        if !self.handle.node().is_follower() {
            self.confirm().await?;
        }
        let known = self.handle.live_objects()?;
        if known.has(object) { Ok(known) } else { Err(unordered(&Unordered::UnknownObject)) }
    }

    /// Waits until this replica has run everything that was answered to anybody before.
    async fn confirm(&self) -> Result<(), RpcError> {
        let late = |_| RpcError::new(ErrorKind::Timeout, "no quorum has confirmed this replica's state in time");
        match tokio::time::timeout(CONFIRM, self.handle.confirm()).await.map_err(late)?.ok_or_else(paused)? {
            Outcome::Core(Err(error)) => Err(unordered(&error)),
            _ => Ok(()),
        }
    }

    /// A piece of an object's state with its proof in the newest cut that has a certified header.
    pub(crate) async fn get_object_proof(&self, params: schema::ObjectProofQuery) -> Result<schema::Proof, RpcError> {
        let schema::ObjectProofQuery { object: address, key } = params;
        let object = self.address(&address)?;
        self.objects_with(&object).await?;
        let asked = key.0.clone();
        let prove =
            move |replica: &Replica<ShardLedger>| replica.ledger().object_proof(replica.decided(), &object, &asked);
        let (certified, proof) = self.at_certified(prove).await?;
        Ok(schema::Proof {
            address,
            shard: self.handle.node().shard.into(),
            epoch: Decimal(certified.header.epoch.0),
            header: HexBytes(certified.header.to_bytes()),
            signatures: convert::signatures(&certified),
            proof: HexBytes(proof.to_bytes()),
            light: self.light_object(object, key.0).await.map(HexBytes),
        })
    }
}

/// The stored log.
struct Log {
    handle: Arc<ReplicaHandle>,
    hrp: Hrp,
    /// The term that goes on after the newest cut.
    newest: Epoch,
}

impl Log {
    fn reader(&self) -> Committed<'_> {
        Committed(self.handle.store())
    }

    /// The entry at a position, and the epoch of its cut if it is in one.
    fn entry(&self, position: u64) -> Option<(Entry, Option<Epoch>)> {
        let cut = archive::log_cut(&self.reader(), position);
        let term = cut.map_or(self.newest, |(_, _, _, term)| term);
        Some((archive::entry(&self.reader(), position, term)?, cut.map(|(epoch, ..)| epoch)))
    }

    /// The operation at an ordinal. With `object`, only if it is one of that object.
    fn operation_at(&self, ordinal: u64, object: Option<Address>) -> Option<OperationRecord> {
        let (entry, epoch) = self.entry(position_of(ordinal).0)?;
        let (_, item) = entry.numbered().find(|(found, _)| *found == ordinal)?;
        let item = Some(item).filter(|item| object.is_none() || item.object() == object)?;
        self.operation_record(ordinal, item, entry.signed.header.dense.time_us, epoch)
    }

    /// Up to `limit` operations of an object, from an ordinal on and up to the entry `last`. `None` if an entry is not here.
    fn page(&self, object: Address, from: u64, last: u64, limit: usize) -> Option<schema::Operations> {
        let (mut operations, mut next, mut bytes, mut scanned) = (Vec::new(), from, 0usize, 0u64);
        for position in position_of(from).0..=last {
            let (entry, epoch) = self.entry(position)?;
            let own = entry.numbered().filter(|(ordinal, item)| *ordinal >= from && item.object() == Some(object));
            let time_us = entry.signed.header.dense.time_us;
            for record in own.filter_map(|(ordinal, item)| self.operation_record(ordinal, item, time_us, epoch)) {
                if operations.len() >= limit || bytes >= PAGE_BYTES {
                    return Some(schema::Operations { operations, next: record.ordinal });
                }
                bytes = bytes.saturating_add(record.bytes());
                operations.push(record);
            }
            next = ordinal(position.saturating_add(1), 0);
            scanned = scanned.saturating_add(bytes_of(&entry));
            if scanned >= SCAN_BYTES {
                break;
            }
        }
        Some(schema::Operations { operations, next: Decimal(next) })
    }

    /// The last `limit` operations of an object among `ordinals`, newest first. It reads only entries that have one.
    fn page_back(&self, object: Address, ordinals: Range<u64>, limit: usize) -> Result<schema::Operations, RpcError> {
        let (mut operations, mut bytes, mut scanned) = (Vec::new(), 0usize, 0u64);
        // The newest entry may have nothing within the range, and one more tells whether the page is the last.
        let positions = self.positions(object, &ordinals, limit.saturating_add(2))?;
        // Older entries than one that is missing were deleted too.
        for (entry, epoch) in positions.into_iter().map_while(|position| self.entry(position)) {
            let own =
                entry.numbered().filter(|(ordinal, item)| ordinals.contains(ordinal) && item.object() == Some(object));
            for (ordinal, item) in Vec::from_iter(own).into_iter().rev() {
                if operations.len() >= limit || bytes >= PAGE_BYTES || scanned >= SCAN_BYTES {
                    return Ok(schema::Operations { operations, next: Decimal(ordinal.saturating_add(1)) });
                }
                let record = self.operation_record(ordinal, item, entry.signed.header.dense.time_us, epoch);
                bytes = bytes.saturating_add(record.as_ref().map_or(0, OperationRecord::bytes));
                operations.extend(record);
            }
            scanned = scanned.saturating_add(bytes_of(&entry));
        }
        Ok(schema::Operations { operations, next: Decimal(0) })
    }

    /// The last `limit` entries that overlap `ordinals` and have an operation of an object, newest first.
    fn positions(&self, object: Address, ordinals: &Range<u64>, limit: usize) -> Result<Vec<u64>, RpcError> {
        let Some(last) = ordinals.clone().next_back() else { return Ok(Vec::new()) };
        let [first, end] = [position_of(ordinals.start).0, position_of(last).0.saturating_add(1)]
            .map(|position| archive::object_log_key(&object, position));
        let rows = self.handle.store().scan(
            Column::ObjectLog,
            &KeyRange::all().from(&first).before(&end),
            Order::Descending,
            limit,
        );
        Ok(rows.map_err(store_error)?.iter().filter_map(|(key, _)| archive::number_of(key)).collect())
    }

    /// An item with its outcome; `None` if it has not run at this ordinal.
    fn operation_record(
        &self,
        ordinal: u64,
        item: &Item,
        time_us: u64,
        epoch: Option<Epoch>,
    ) -> Option<OperationRecord> {
        let (reader, object) = (self.reader(), item.object()?);
        let text = |address: &Address| smt_api::convert::address_text(address, self.hrp);
        let (id, outcome) = archive::outcome_at(&reader, ordinal, item)?;
        let (answer, error) = answer_or_error(outcome, ordinal);
        let Notes { events, log, sent, due } = archive::notes(&reader, &id);
        let credit = due.as_ref().and_then(|due| due.credit.as_ref());
        let (origin, caller, seq, method, arguments) = match (item, &due) {
            (Item::Operation(SignedOperation { operation, .. }), _) => {
                (Origin::Signed, operation.caller.address(), operation.seq.0, operation.method, &*operation.arguments)
            }
            (Item::Due { call, .. }, Some(DueCall { method, arguments, .. })) => {
                let (origin, caller) = match credit {
                    Some(credit) if credit.is_payment() => (Origin::Payment, credit.payer),
                    Some(credit) => (Origin::Message, credit.payer),
                    None => (Origin::Schedule, object),
                };
                (origin, caller, *call, *method, arguments.as_slice())
            }
            _ => return None,
        };
        let event = |(by, name, value)| schema::ObjectEvent { object: text(&by), name, value: HexBytes(value) };
        let one_sent = |credit: &Credit| schema::Sent {
            id: credit.payment.into(),
            from: text(&credit.payer),
            to: text(&credit.payee),
            amount: Decimal(credit.amount.0),
            method: if let Content::Message(method, _) = credit.content { Some(method) } else { None },
        };
        Some(OperationRecord {
            id: id.0.into(),
            object: text(&object),
            ordinal: Decimal(ordinal),
            origin,
            caller: text(&caller),
            lane: item.signed().map(|signed| Decimal(signed.operation.lane)),
            seq: Decimal(seq),
            method,
            arguments: HexBytes(arguments.to_vec()),
            time_us: Decimal(time_us),
            answer,
            error,
            epoch: epoch.map(|epoch| Decimal(epoch.0)),
            events: (!events.is_empty()).then(|| events.into_iter().map(event).collect()),
            log: (!log.is_empty()).then(|| log.lines().map(str::to_owned).collect()),
            cause: credit.map(|credit| credit.payment.into()),
            amount: credit.filter(|credit| credit.is_payment()).map(|credit| Decimal(credit.amount.0)),
            sent: (!sent.is_empty()).then(|| sent.iter().map(one_sent).collect()),
        })
    }
}

fn next_calls(live: &LiveObjects, object: &Address) -> schema::ScheduledCalls {
    let (mut calls, mut bytes) = (Vec::new(), 0usize);
    for call in live.scheduled_calls(object) {
        if calls.len() >= schema::SCHEDULED_LISTED_MAX || bytes >= PAGE_BYTES {
            break;
        }
        bytes = bytes.saturating_add(call.arguments.len());
        calls.push(schema::ScheduledCall {
            id: Decimal(call.call),
            method: call.method,
            arguments: HexBytes(call.arguments),
            due_us: Decimal(call.time_us),
            every_us: (call.every_us > 0).then_some(Decimal(call.every_us)),
            failures: call.failures,
        });
    }
    schema::ScheduledCalls { calls }
}

fn bytes_of(entry: &Entry) -> u64 {
    entry.items.iter().map(|item| Cost::of_listing(item).bytes).fold(ENTRY_BYTES, u64::saturating_add)
}

/// The error for an operation that has not run in time.
fn late(seq: Seq, next: Seq) -> RpcError {
    if next < seq {
        let text = format!("seq {seq} waits for its lane's seqs from {next} on, which have not run");
        return RpcError::new(ErrorKind::Expired, text).with("next_seq", next);
    }
    let text = "the operation has not run in time; it may still run: send the same bytes again";
    RpcError::new(ErrorKind::Timeout, text)
}

fn paused() -> RpcError {
    RpcError::new(
        ErrorKind::ShardUnavailable,
        "this replica takes no operations now; send the same bytes to another one",
    )
}

fn answer_or_error(outcome: smt_types::operation::Outcome, ordinal: u64) -> (Option<HexBytes>, Option<RpcError>) {
    match outcome {
        Ok(answer) => (Some(HexBytes(answer)), None),
        Err(failure) => (None, Some(failed(&failure, ordinal))),
    }
}

/// A getter's answer or error, for the viewer.
pub(crate) fn answer_of(queried: &Queried, ordinal: u64) -> Result<Vec<u8>, RpcError> {
    queried.outcome.clone().map_err(|failure| match viewer::current() {
        None if failure.kind == smt_ledger::objects::LOGIN_REQUIRED => {
            RpcError::new(ErrorKind::LoginRequired, failure.text).with("ordinal", ordinal)
        }
        _ => failed(&failure, ordinal),
    })
}

/// The error for an operation that has failed. It has used its seq.
fn failed(failure: &Failure, ordinal: u64) -> RpcError {
    let kind = match failure.cause {
        // Only calls between programs meet an upgrade, and they see it as a refusal.
        Cause::Refused | Cause::Upgrading => ErrorKind::Refused,
        Cause::UnknownMethod => ErrorKind::NoSuchMethod,
        Cause::InvalidArguments => ErrorKind::InvalidArguments,
        Cause::OutOfFuel => ErrorKind::OutOfFuel,
        Cause::Panicked => ErrorKind::Panicked,
        Cause::Trapped => ErrorKind::Trapped,
    };
    let error = RpcError::new(kind, failure.text.clone()).with("ordinal", ordinal);
    match failure.cause {
        Cause::Refused => error.with("refusal", &failure.kind),
        Cause::Upgrading => error.with("refusal", "upgrading"),
        _ => error,
    }
}

/// The error for an operation that is not in the log.
pub(crate) fn unordered(why: &Unordered) -> RpcError {
    let text = why.to_string();
    match why {
        Unordered::WrongNetwork { want, .. } => RpcError::new(ErrorKind::WrongNetwork, text).with("network", want),
        Unordered::UnknownObject => RpcError::new(ErrorKind::UnknownObject, text),
        Unordered::SeqUsed { next, .. } => RpcError::new(ErrorKind::SeqUsed, text).with("next_seq", next),
        Unordered::Forgotten => RpcError::new(ErrorKind::OutcomeUnknown, text),
        Unordered::NeverRan => RpcError::new(ErrorKind::OperationExpired, text),
        Unordered::ExpiresTooLate { .. } => RpcError::new(ErrorKind::ExpiresTooLate, text),
        Unordered::SeqConflict { other, .. } => RpcError::new(ErrorKind::SeqConflict, text).with("other", other),
        Unordered::SeqTooHigh { next, ahead, .. } => {
            RpcError::new(ErrorKind::SeqTooHigh, text).with("next_seq", next).with("ahead_max", ahead)
        }
        Unordered::Expired | Unordered::Overdue => RpcError::new(ErrorKind::Expired, text),
        Unordered::NoQuota => RpcError::new(ErrorKind::NoQuota, smt_ledger::objects::NO_QUOTA),
        Unordered::Overloaded { held } => RpcError::new(ErrorKind::Overloaded, text).with("held", held),
        Unordered::NotVoting(_) => RpcError::new(ErrorKind::ShardUnavailable, text),
        other => RpcError::new(ErrorKind::Internal, other.to_string()),
    }
}
