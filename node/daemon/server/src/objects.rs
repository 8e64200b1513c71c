//! Serves the shared objects of this shard: submits operations, runs getters on the
//! [`LiveObjects`], and reads an object's past operations.
//!
//! The live objects may lag behind those of other replicas. To rule this out, a replica can
//! *confirm* its state, which takes a round of the log with a quorum. Afterwards the replica has
//! run every operation whose outcome any client had received before.

mod admission;
mod errors;
mod log;
pub(crate) mod trace;
mod usage;
mod verdicts;

pub(crate) use errors::{answer_of, is_unaccepted};

use crate::context;
use crate::getters::{self, LineId};
use crate::live::Query;
use crate::live::cache::Cache;
use crate::node::{self, Node};
use crate::proofs::paths::Paths;
use admission::Admission;
use errors::{Rejected, failed, late, of_failure, paused, unordered};
use log::{Log, PAGE_BYTES};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{self, OperationRecord, QUOTA_PROGRAMS_MAX, ReadMode};
use smt_api::wire::{Decimal, Hex32, HexBytes};
use smt_consensus::{Done, Unordered, stored};
use smt_ledger::objects::{
    Asset, Attempt, Description, LiveObjects, MAX_REGISTRY_FUEL, Pending, Queried, Selection,
    Touched,
};
use smt_replica::job::Job;
use smt_replica::lineage::Lineage;
use smt_replica::operations::Outcome;
use smt_replica::peers::forwarded::{Evaluation, Evaluations, Getter, Getters};
use smt_types::address::Hrp;
use smt_types::gas::Shortage;
use smt_types::log::{ordinal, position_of};
use smt_types::{Address, Domain, Epoch, Payer, Seq, SignedOperation};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// How long a read waits for this replica to run an operation that the client has already seen
/// elsewhere.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(1);

const CONFIRM_TIMEOUT: Duration = Duration::from_secs(10);

const REFUSALS_PAUSE: Duration = Duration::from_millis(500);
const REFUSALS_BURST: u32 = 16;

/// The maximum number of changed keys that a connection's task checks to validate a cached answer.
/// If there are more, a getter thread does the check.
const INLINE_CHECK_KEYS_MAX: usize = 512;

/// The time limit for all getters of one `evaluate_all`, which occupy a thread until the last has
/// finished.
const EVALUATE_ALL_TIME_MAX: Duration = Duration::from_millis(250);
/// The total size of the answers of one `evaluate_all`, in bytes.
const EVALUATE_ALL_BYTES_MAX: usize = 2 << 20;

const PENDING_SCANNED_MAX: usize = 10_000;
const FAILED_LISTED_MAX: usize = 20;

pub(crate) struct Objects {
    node: Node,
    paths: Arc<Paths>,
    admission: Admission,
    pub(crate) cache: Arc<Cache>,
    replay_lock: tokio::sync::Mutex<()>,
    /// When the rate limit in `confirm_refusal` will allow a full burst again.
    burst_refilled_at: Mutex<Instant>,
}

impl Objects {
    pub(crate) fn new(node: Node, paths: Arc<Paths>) -> Objects {
        let admission = Admission::new(node.clone());
        let (replay_lock, burst_refilled_at) =
            (tokio::sync::Mutex::default(), Mutex::new(Instant::now()));
        let cache = Arc::new(Cache::new(node.handle.caches.getters));
        Objects { node, paths, admission, cache, replay_lock, burst_refilled_at }
    }

    /// Submits an operation on an object of this shard, and waits until it has run or the deadline
    /// has come.
    pub(crate) async fn operate(
        &self,
        signed: SignedOperation,
    ) -> Result<schema::OperationResult, RpcError> {
        if signed.operation.network != self.node.view.genesis.network {
            return Err(unordered(&Unordered::WrongNetwork {
                got: signed.operation.network.0,
                want: self.node.view.genesis.network.0,
            }));
        }
        // Send the client to another replica instead of holding its call until we have caught up.
        // An outcome that is already stored needs no wait.
        if (self.node.declines_operations() || self.node.handle.pulse().has_ended)
            && stored::OUTCOMES.get(self.node.committed(), signed.operation.id()).is_none()
        {
            self.node.check_not_ended()?;
            self.node.check_fresh()?;
        }
        let (lane, seq) = (signed.operation.lane_id(), signed.operation.seq);
        // Submit even if the object no longer exists, because a replica's core may still know the
        // operation's outcome.
        if let Err(error) = self.objects_with(&lane.object).await
            && (error.kind != ErrorKind::UnknownObject || self.node.id().is_follower())
        {
            return Err(error);
        }
        if self.node.handle.live_objects()?.has_wrong_payer(&signed.operation)
            && stored::OUTCOMES.get(self.node.committed(), signed.operation.id()).is_none()
        {
            return Err(RpcError::new(ErrorKind::NoGas, Shortage::CallerPays.to_string()));
        }
        let outcome = async {
            match self.admission.submit(signed.clone()).await {
                // The refusal may be due to an outdated state, so catch up and try once more.
                Err(rejected) if rejected.needs_confirmation() => {
                    self.confirm_refusal().await?;
                    self.admission.submit(signed.clone()).await
                }
                outcome => outcome,
            }
        };
        match tokio::time::timeout_at(context::deadline(), outcome).await {
            Ok(Ok((done, is_guest))) => self.result(done, is_guest),
            // The core has stopped retrying, or the deadline has passed.
            Ok(Err(Rejected::Core(Unordered::Expired))) | Err(_) => {
                let state = self.node.handle.live_objects()?.lane(&lane);
                Err(late(seq, state.map_or(seq, |state| state.next)))
            }
            Ok(Err(rejected)) => Err(rejected.into_error()),
        }
    }

    fn result(&self, done: Done, is_guest: bool) -> Result<schema::OperationResult, RpcError> {
        let Done { id, ordinal, outcome } = done;
        let answer = HexBytes(outcome.map_err(|failure| failed(&failure, ordinal))?);
        let (shard, guest) = (self.node.id().shard.into(), is_guest.then_some(true));
        Ok(schema::OperationResult {
            id: id.0.into(),
            shard,
            ordinal: Decimal(ordinal),
            answer,
            guest,
        })
    }

    pub(crate) async fn simulate(
        &self,
        params: schema::SimulateQuery,
    ) -> Result<schema::Simulation, RpcError> {
        if self.node.view.genesis.is_closed() {
            let text = "this network is closed, so it simulates no calls: they could probe an \
                        object without leaving a trace";
            return Err(RpcError::new(ErrorKind::AccessDenied, text));
        }
        let (object, node) = (self.node.address(&params.object)?, self.node.clone());
        self.objects_with(&object).await?;
        // Without a login, use an address that nobody owns: it is the hash of bytes that are too
        // short to be a key.
        let caller = context::viewer()
            .unwrap_or_else(|| Address(smt_types::hash::hash(Domain::Address, b"nobody").0));
        let run = move || {
            // The default is the registry's fuel limit, the highest that any program has.
            let (live, fuel) =
                (node.handle.live_objects()?, params.fuel.map_or(MAX_REGISTRY_FUEL, |fuel| fuel.0));
            let attempt = Attempt {
                object,
                caller,
                method: params.method,
                arguments: &params.arguments.0,
                fuel,
                expires_us: 0,
            };
            let tried = live.simulate(attempt, node.time_for_calls_us(&live));
            let tried = tried.ok_or_else(|| unordered(&Unordered::UnknownObject))?;
            let price = live.limits().prices.and_then(|prices| prices.price_of_gas(tried.gas));
            Ok(schema::Simulation {
                error: tried.outcome.as_ref().err().map(of_failure),
                answer: tried.outcome.ok().map(HexBytes),
                fuel: Decimal(tried.fuel),
                gas: Decimal(tried.gas),
                price: price.map(|price| Decimal(price.0)),
                ordinal: Decimal(live.last_ordinal()),
            })
        };
        getters::run(LineId::trials(), run).await?
    }

    pub(crate) async fn get_operation(
        &self,
        params: schema::OperationQuery,
    ) -> Result<OperationRecord, RpcError> {
        let object = params.object.map(|object| self.node.address(&object)).transpose()?;
        if let Some(object) = &object {
            self.objects_with(object).await?;
        }
        match params.id {
            Some(id) => self.operation_by_id(id, object).await,
            None => self.operation_by_ordinal(params.ordinal.unwrap_or_default().0, object).await,
        }
    }

    async fn operation_by_id(
        &self,
        id: Hex32,
        object: Option<Address>,
    ) -> Result<OperationRecord, RpcError> {
        let id = trace::operation_id(self.node.committed(), id);
        let unknown = || {
            RpcError::new(ErrorKind::UnknownOperation, format!("operation {id} has not run here"))
        };
        let (ordinal, _) = stored::OUTCOMES.get(self.node.committed(), id).ok_or_else(unknown)?;
        self.newest_log().await?.operation_at(ordinal, object).ok_or_else(unknown)
    }

    async fn operation_by_ordinal(
        &self,
        ordinal: u64,
        object: Option<Address>,
    ) -> Result<OperationRecord, RpcError> {
        let log = self.newest_log().await?;
        let found =
            getters::run(LineId::Ordinals, move || log.operation_at(ordinal, object)).await?;
        found.ok_or_else(|| {
            RpcError::new(ErrorKind::UnknownOperation, "no operation with this ordinal is here")
        })
    }

    /// Returns a page of an object's operations: forwards from `from`, or backwards from `before`.
    pub(crate) async fn get_operations(
        &self,
        params: schema::OperationsQuery,
    ) -> Result<schema::Operations, RpcError> {
        let object = self.node.address(&params.object)?;
        let ran = self.end_of_log(object, params.from.filter(|_| params.before.is_none())).await?;
        let (limit, end) = (
            usize::try_from(params.page_size()).unwrap_or(usize::MAX),
            ordinal(ran.saturating_add(1), 0),
        );
        // `ordinal(p, 0)` is the first ordinal of the entry at position p. The log begins at 1.
        let from = params.from.map_or(0, |from| from.0).max(ordinal(1, 0));
        if let Some(before) = params.before {
            // After a state sync, this node lacks the log entries up to the position of the fetched
            // state. Do not page back beyond that position, because the index would skip the gap as
            // if the object had no operations in it.
            let from = from
                .max(ordinal(stored::fetched_position(self.node.committed()).saturating_add(1), 0));
            let log = self.newest_log().await?;
            return getters::run(LineId::Scans(object), move || {
                log.page_back(object, from..before.0.min(end), limit)
            })
            .await?;
        }
        // Only `u64::MAX` means "from the end". Any other ordinal beyond our end is kept, because
        // it may come from a replica that is ahead of this one.
        let from = if from == u64::MAX { end } else { self.past_restart(object, from).await? };
        // Return an empty page without querying the core, because subscriptions make this request
        // after every page.
        if from >= end {
            return Ok(schema::Operations { operations: Vec::new(), next: Decimal(from) });
        }
        let log = self.newest_log().await?;
        let page =
            getters::run(LineId::Scans(object), move || log.page(object, from, ran, limit)).await?;
        page.ok_or_else(|| {
            let text = "older operations were deleted here, never fetched, or ran before a \
                        restart. `smt_getEpochs` lists them at a node with an archive";
            node::pruned(text, self.node.first_in_store())
                .with("first_ordinal", self.first_position().map_or(end, |first| ordinal(first, 0)))
        })
    }

    /// Returns the [`ordinal`] from which to read. If `from` is before a restart and the object has
    /// no operation in between, that is the beginning of this network's log.
    async fn past_restart(&self, object: Address, from: u64) -> Result<u64, RpcError> {
        let start = self.node.view.genesis.start_of(self.node.id().shard);
        let first = start.map_or(0, |start| ordinal(start.position.saturating_add(1), 0));
        if from >= first {
            return Ok(from);
        }
        let read = move |lineage: &Lineage| lineage.has_no_calls_from(&object, from);
        Ok(if self.node.read_headers(0, read).await? { first } else { from })
    }

    /// Returns the position from which the store has all entries of the log, if it has any.
    fn first_position(&self) -> Option<u64> {
        let reader = self.node.committed();
        let from = stored::fetched_position(reader).saturating_add(1);
        let (position, _) = stored::ENTRIES.scan(reader).from(from).limit(1).keys().next()?;
        Some(position)
    }

    /// Returns the position of the last log entry that has run here, or an error if `object` is
    /// unknown.
    ///
    /// `unread` is the first ordinal that the client has not read yet. A destroyed object still
    /// counts as known if it has operations from there on. That way its subscribers receive those
    /// operations, including the call that destroyed it.
    async fn end_of_log(
        &self,
        object: Address,
        unread: Option<Decimal<u64>>,
    ) -> Result<u64, RpcError> {
        match (self.objects_with(&object).await, unread) {
            (Err(unknown), Some(from)) if unknown.kind == ErrorKind::UnknownObject => {
                let ran = self.node.handle.live_objects()?.ran();
                let rest = from.0..ordinal(ran.saturating_add(1), 0);
                if self.newest_log().await?.positions(object, &rest, 1)?.is_empty() {
                    Err(unknown)
                } else {
                    Ok(ran)
                }
            }
            (live, _) => Ok(live?.ran()),
        }
    }

    async fn newest_log(&self) -> Result<Log, RpcError> {
        Ok(self.log(self.node.ask(|replica, _| replica.log_head().term).await?))
    }

    /// Returns a reader for the stored log. `newest` is the current term.
    fn log(&self, newest: Epoch) -> Log {
        Log { handle: self.node.handle.clone(), hrp: self.node.view.hrp(), newest }
    }

    pub(crate) async fn read_object(
        &self,
        params: schema::ReadObject,
    ) -> Result<schema::ObjectAnswer, RpcError> {
        let (newest, queried) = self.read(params).await?;
        Ok(schema::ObjectAnswer {
            answer: HexBytes(answer_of(&queried, newest, context::viewer())?),
            ordinal: Decimal(newest),
        })
    }

    /// Runs a getter for a subscription at another node. The result includes the keys that the
    /// getter has read, so that the node can watch them.
    pub(crate) async fn evaluate(&self, read: schema::ReadObject) -> Result<Evaluation, RpcError> {
        self.node.check_fresh()?;
        let (ordinal, queried) = self.read(read).await?;
        let outcome = answer_of(&queried, ordinal, context::viewer()).map(HexBytes);
        let reads = queried
            .reads
            .ranges()
            .iter()
            .cloned()
            .map(|(first, last)| (HexBytes(first), HexBytes(last)));
        Ok(Evaluation {
            ordinal,
            outcome,
            reads: reads.collect(),
            has_read_caller: queried.has_read_caller,
        })
    }

    /// Runs several watched getters of an object on the same state, so that a subscriber gets
    /// answers that are consistent with each other.
    pub(crate) async fn evaluate_all(&self, request: Getters) -> Result<Evaluations, RpcError> {
        self.node.check_fresh()?;
        self.until_ran(position_of(request.after).0).await?;
        let (object, objects, runner) =
            (Address(request.object), self.node.handle.objects.clone(), self.runner());
        let run = move || {
            let (live, began) = (objects.borrow().clone(), Instant::now());
            let (ordinal, mut outcomes, mut bytes) = (live.last_ordinal(), Vec::new(), 0_usize);
            for Getter { method, arguments, caller } in request.getters {
                if bytes > EVALUATE_ALL_BYTES_MAX || began.elapsed() > EVALUATE_ALL_TIME_MAX {
                    return Err(RpcError::new(
                        ErrorKind::ResponseTooLarge,
                        "these getters are too many for one call",
                    ));
                }
                let caller = caller.map(Address);
                let queried = runner(
                    &live,
                    Arc::new(Query { object, method, arguments: arguments.0, caller }),
                )?;
                bytes = bytes.saturating_add(
                    queried.outcome.as_ref().map_or_else(|error| error.text.len(), Vec::len),
                );
                outcomes.push(answer_of(&queried, ordinal, caller).map(HexBytes));
            }
            Ok(Evaluations { ordinal, outcomes })
        };
        getters::run(LineId::Getters(object), run).await?
    }

    /// Calls a getter on a state that is at least as recent as the request demands. Returns that
    /// state's last ordinal and the result.
    async fn read(&self, params: schema::ReadObject) -> Result<(u64, Arc<Queried>), RpcError> {
        let object = self.node.address(&params.object)?;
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
            caller: context::viewer(),
        }))
        .await
    }

    /// Returns the last ordinal of the newest state, and the getter's answer in that state. The
    /// getter runs only if the cache has no valid answer.
    pub(crate) async fn query(&self, query: Arc<Query>) -> Result<(u64, Arc<Queried>), RpcError> {
        let live = self.node.handle.live_objects()?;
        if let Some(queried) = self.cache.get(&query, live.change_log(), INLINE_CHECK_KEYS_MAX) {
            return Ok((live.last_ordinal(), queried));
        }
        drop(live);
        let (line_id, objects, runner) =
            (LineId::Getters(query.object), self.node.handle.objects.clone(), self.runner());
        let run = move || {
            // Take the state only when the call starts to run, so that waiting calls do not keep
            // old states in memory.
            let live = objects.borrow().clone();
            Ok((live.last_ordinal(), runner(&live, query)?))
        };
        getters::run(line_id, run).await?
    }

    fn runner(
        &self,
    ) -> impl Fn(&LiveObjects, Arc<Query>) -> Result<Arc<Queried>, RpcError> + use<> {
        let (clock, cache, cut_us) =
            (self.node.view.clock, self.cache.clone(), self.node.handle.pulse().cut_us);
        move |live, query| {
            let queried = cache.get(&query, live.change_log(), usize::MAX).or_else(|| {
                // Use the latest of the known times. The shard's time may be ahead of this node's
                // clock, and a getter must not see a current time that is earlier than a time that
                // an operation has stored.
                let time_us = clock.now().max(cut_us).max(live.time_us());
                let queried = Arc::new(live.query(
                    &query.object,
                    query.method,
                    &query.arguments,
                    time_us,
                    query.caller,
                )?);
                cache.insert(query, live.ran(), queried.clone());
                Some(queried)
            });
            queried.ok_or_else(|| unordered(&Unordered::UnknownObject))
        }
    }

    pub(crate) async fn get_object(
        &self,
        params: schema::ObjectQuery,
    ) -> Result<schema::ObjectInfo, RpcError> {
        let object = self.node.address(&params.object)?;
        let live = self.objects_with(&object).await?;
        let unknown = || unordered(&Unordered::UnknownObject);
        let (description, instance) =
            (live.description(&object).ok_or_else(unknown)?, live.instance(&object));
        let hrp = self.node.view.hrp();
        let (mut program, mut owner, mut upgrade, mut upgrade_error) = (None, None, None, None);
        // A built-in object has no record in the registry, and counts as sealed.
        let sealed = instance.as_ref().is_none_or(|instance| instance.is_sealed);
        if let Some(instance) = instance {
            program = Some(instance.program.into());
            owner = Some(smt_api::convert::address_text(&instance.owner, hrp));
            // Leave out an upgrade that is only cleaning up, and no longer blocks operations.
            upgrade = instance
                .upgrade
                .filter(|upgrade| !upgrade.is_open())
                .map(|upgrade| upgrade.program.into());
            upgrade_error = (!instance.error.is_empty()).then(|| instance.error.into());
        }
        let (balance, scheduled) = (Decimal(live.balance(&object).0), live.scheduled(&object));
        let schedule_error = live.failing(&object).map(|(last, next_us)| schema::ScheduleError {
            method: last.method,
            failures: last.failures,
            ordinal: Decimal(last.ordinal),
            error: failed(&last.failure, last.ordinal),
            next_us: next_us.map(Decimal),
        });
        let asset = Description::read(&description).ok().as_ref().and_then(Asset::of);
        Ok(schema::ObjectInfo {
            asset: asset.map(|asset| match asset {
                Asset::Token => schema::AssetKind::Token,
                Asset::Inscriptions => schema::AssetKind::Inscriptions,
            }),
            object: params.object,
            description,
            balance,
            scheduled,
            pending: live.pending(&object),
            failed_replies: Some(node::reading(live.pending(&object) as usize, || {
                failed_replies(&live, &object, hrp)
            }))
            .filter(|all| !all.is_empty()),
            sealed,
            program,
            owner,
            upgrade,
            upgrade_error,
            schedule_error,
        })
    }

    pub(crate) async fn get_program(
        &self,
        params: schema::ProgramQuery,
    ) -> Result<schema::ProgramReply, RpcError> {
        let live = self.node.handle.live_objects()?;
        let program = smt_types::Digest(params.program.0);
        // The message omits the hash, because it might be a secret key that the user pasted in the
        // wrong place.
        let unknown = || {
            RpcError::new(
                ErrorKind::UnknownProgram,
                "no program with this hash was published in this shard",
            )
        };
        Ok(schema::ProgramReply { module: HexBytes(live.program(&program).ok_or_else(unknown)?) })
    }

    pub(crate) async fn get_object_state(
        &self,
        params: schema::ObjectStateQuery,
    ) -> Result<schema::ObjectState, RpcError> {
        let object = self.node.address(&params.object)?;
        let live = self.objects_with(&object).await?;
        let selection = Selection {
            prefix: &params.prefix.unwrap_or_default().0,
            after: &params.after.unwrap_or_default().0,
            is_descending: params.descending.unwrap_or_default(),
            count: params.limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(usize::MAX),
            bytes: PAGE_BYTES,
        };
        let entries = tokio::task::block_in_place(|| live.select(&object, selection));
        let entry =
            |(key, value)| schema::StateEntry { key: HexBytes(key), value: HexBytes(value) };
        let entries = entries.into_iter().map(entry).collect();
        Ok(schema::ObjectState { entries, ordinal: Decimal(live.last_ordinal()) })
    }

    pub(crate) async fn get_scheduled_calls(
        &self,
        params: schema::ObjectQuery,
    ) -> Result<schema::ScheduledCalls, RpcError> {
        let object = self.node.address(&params.object)?;
        self.objects_with(&object).await?;
        let objects = self.node.handle.objects.clone();
        let list = move || {
            let live = objects.borrow().clone();
            next_calls(&live, &object)
        };
        getters::run(LineId::Scans(object), list).await
    }

    /// Runs a past operation again, and returns the keys that it touched with their values before
    /// and after. The replay starts from an earlier state that the ledger still has in memory, and
    /// first runs the operations in between.
    pub(crate) async fn replay_operation(
        &self,
        params: schema::ReplayQuery,
    ) -> Result<schema::Replayed, RpcError> {
        let (object, number) = (self.node.address(&params.object)?, params.ordinal.0);
        self.objects_with(&object).await?;
        let (position, _) = position_of(number);
        // Run one replay at a time, because each keeps an old state in memory.
        let _guard = self.replay_lock.lock().await;
        let found = self.node.ask(move |replica, _| {
            (replica.log_head().term, replica.ledger().objects_before(position))
        });
        let (newest, before) = found.await?;
        let unknown = || {
            let text = format!(
                "no operation of this object has the ordinal {number}, or it is no longer here"
            );
            RpcError::new(ErrorKind::UnknownOperation, text)
        };
        let log = self.log(newest);
        let operation = log.operation_at(number, Some(object)).ok_or_else(unknown)?;
        let forgotten = || {
            node::pruned(
                "the state before that operation is no longer in memory",
                self.node.first_in_store(),
            )
        };
        let before = before.ok_or_else(forgotten)?;
        let replay = move || {
            let positions = before.ran().saturating_add(1)..=position;
            before.replay(
                positions.map_while(|position| Some(log.entry(position)?.0)),
                number,
                object,
            )
        };
        let replay = getters::run(LineId::Replays, replay).await?.ok_or_else(unknown)?;
        let touched = |(key, before, after): Touched| schema::Touched {
            key: HexBytes(key),
            before: before.map(HexBytes),
            after: after.map(HexBytes),
        };
        let touched = replay.touched.into_iter().map(touched).collect();
        Ok(schema::Replayed { operation, fuel: Decimal(replay.fuel), touched })
    }

    /// Waits up to a second until this replica has run the log entry at `position`, and otherwise
    /// fails with `behind`.
    pub(crate) async fn until_ran(&self, position: u64) -> Result<(), RpcError> {
        let mut live = self.node.handle.objects.clone();
        if live.borrow().ran() >= position {
            return Ok(());
        }
        // Make the core request the log up to `position` from its peers.
        self.node.handle.push(Job::Await(position)).await?;
        if let Ok(Ok(_)) =
            tokio::time::timeout(CATCH_UP_TIMEOUT, live.wait_for(|live| live.ran() >= position))
                .await
        {
            return Ok(());
        }
        let ran = live.borrow().ran();
        let text = format!(
            "this replica has run entry {ran} of the log, not {position} yet: try another one"
        );
        Err(RpcError::new(ErrorKind::Behind, text))
    }

    /// Returns the live objects if `object` exists among them. Before reporting it as unknown, a
    /// replica confirms its state, because the object may have been created a moment ago through
    /// another replica.
    pub(crate) async fn objects_with(&self, object: &Address) -> Result<LiveObjects, RpcError> {
        let known = self.node.handle.live_objects()?;
        if known.has(object) {
            return Ok(known);
        }
        // A follower takes no part in the log, so it cannot confirm its state and answers from what
        // it has.
        if !self.node.id().is_follower() {
            self.confirm_refusal().await?;
        }
        let known = self.node.handle.live_objects()?;
        if known.has(object) { Ok(known) } else { Err(unordered(&Unordered::UnknownObject)) }
    }

    /// Confirms that this replica's state is up to date, before a request is refused permanently.
    ///
    /// A confirmation needs a log entry, for which nobody pays, so confirmations are rate-limited.
    /// Once the limit is reached, all callers sleep until the same moment, and then share one
    /// confirmation.
    async fn confirm_refusal(&self) -> Result<(), RpcError> {
        let wait = {
            let (mut refilled_at, now) = (crate::lock(&self.burst_refilled_at), Instant::now());
            let ahead = refilled_at.saturating_duration_since(now);
            let wait = ahead.saturating_sub(REFUSALS_PAUSE.saturating_mul(REFUSALS_BURST));
            if wait.is_zero() {
                *refilled_at = now.checked_add(ahead.saturating_add(REFUSALS_PAUSE)).unwrap_or(now);
            }
            wait
        };
        tokio::time::sleep(wait).await;
        self.confirm().await
    }

    async fn confirm(&self) -> Result<(), RpcError> {
        // If this shard has ended for a restart, the new network may have changed the object since.
        self.node.check_not_ended()?;
        let late = |_| {
            RpcError::new(
                ErrorKind::Timeout,
                "no quorum has confirmed this replica's state in time",
            )
        };
        // The handle returns `None` if the replica has stopped, or is paused for lack of disk
        // space.
        match tokio::time::timeout(CONFIRM_TIMEOUT, self.node.handle.confirm())
            .await
            .map_err(late)?
            .ok_or_else(paused)?
        {
            Outcome::Core(Err(error)) => Err(unordered(&error)),
            _ => Ok(()),
        }
    }

    pub(crate) async fn get_resources(
        &self,
        params: schema::HolderQuery,
    ) -> Result<schema::Resources, RpcError> {
        let holder = self.node.address(&params.address)?;
        let live = self.node.handle.live_objects()?;
        Ok(schema::Resources { gas: self.gas(&live, &holder), storage: self.quota(&live, &holder) })
    }

    fn quota(&self, live: &LiveObjects, holder: &Address) -> schema::QuotaInfo {
        let quota = live.quota(holder);
        schema::QuotaInfo {
            address: self.node.address_text(holder),
            units: quota.units,
            deposit: Decimal(quota.deposit.0),
            used_bytes: Decimal(live.usage(holder).bytes()),
            capacity_bytes: Decimal(live.capacity(holder)),
            units_in_use: live.units_in_use(),
            price: live.unit_price().map(|price| Decimal(price.0)),
            programs: live
                .uploads(holder, QUOTA_PROGRAMS_MAX)
                .into_iter()
                .map(Into::into)
                .collect(),
        }
    }

    fn gas(&self, live: &LiveObjects, holder: &Address) -> schema::GasInfo {
        let sponsor = live.sponsor(holder);
        let gas = live.gas(&sponsor);
        // The all-zero address stands for an arbitrary guest.
        let guests = live.funds(
            holder,
            &Address::default(),
            Payer::Object,
            self.node.time_for_calls_us(live),
        );
        let of_object = |gas| Decimal(if holder.is_object() { gas } else { 0 });
        schema::GasInfo {
            address: self.node.address_text(holder),
            sponsor: self.node.address_text(&sponsor),
            balance: Decimal(gas.balance),
            kept: of_object(live.reserve(&sponsor)),
            member_rate: of_object(gas.rates.member),
            guests_rate: of_object(gas.rates.guests),
            guests_allowance: of_object(guests.map_or(0, |funds| funds.allowance)),
            waits_for_gas: live.waits_for_gas(holder),
        }
    }

    pub(crate) async fn get_object_proof(
        &self,
        params: schema::ObjectProofQuery,
    ) -> Result<schema::Proof, RpcError> {
        let object = self.node.address(&params.object)?;
        // Skip the existence check for the all-zero address, which is not an object. In the first
        // shard, the ledger stores its own values under that address, such as the log's time.
        if object != Address::default() {
            self.objects_with(&object).await?;
        }
        self.paths.object_proof(params).await
    }
}

fn failed_replies(live: &LiveObjects, object: &Address, hrp: Hrp) -> Vec<schema::FailedReply> {
    let failed = |(number, pending): (Seq, Pending)| {
        let ((method, ordinal, kind), to) =
            (pending.failed?, smt_api::convert::address_text(&pending.to, hrp));
        Some(schema::FailedReply {
            number: Decimal(number.0),
            to,
            method,
            kind: kind.into(),
            ordinal: Decimal(ordinal),
        })
    };
    live.pending_messages(object)
        .take(PENDING_SCANNED_MAX)
        .filter_map(failed)
        .take(FAILED_LISTED_MAX)
        .collect()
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
