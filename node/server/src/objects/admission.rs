//! Passes clients' operations to the core, and tries those of guests first.
//!
//! A sponsor pays for a guest's call even if it fails, and anybody can be a guest. So the gateway runs the call on a copy of its state, at the
//! cost of the client's own CPU time, and admits it only if it succeeds there.
//!
//! A guest's call reaches the core without a trial only if the core holds it already, or can no longer accept it. All other refusals are made
//! here, because their reason could pass before the core sees the call.

use super::errors::{Rejected, paused, retry_later};
use super::usage::Usage;
use crate::getters::{self, Turn};
use crate::node::Node;
use crate::{context, lock};
use smt_api::error::{ErrorKind, RpcError};
use smt_consensus::ports::Unpaid;
use smt_consensus::{Done, Unordered};
use smt_ledger::objects::{Attempt, Description, Funds, LiveObjects, MethodKind};
use smt_replica::operations::Outcome;
use smt_types::gas::{CALL_GAS, Role};
use smt_types::operation::Failure;
use smt_types::{Operation, OperationId, SignedOperation};
use std::collections::HashSet;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Longest pause between two looks of a call that waits for its turn.
const PAUSE_MAX: Duration = Duration::from_millis(100);

/// The gas that a call has cost in its trial, or its failure.
type Tried = Result<u64, Failure>;

/// What a guest's call needs next.
enum Step {
    /// The calls before it in its lane have to run, or its object's upgrade has to end.
    Wait,
    Try,
    Submit,
}

/// The way of operations into this replica.
pub(super) struct Admission {
    node: Node,
    /// The guests' calls that the core holds, even if their clients have gone. The core's pool bounds their number.
    admitted: Arc<Mutex<HashSet<OperationId>>>,
    usage: Mutex<Usage>,
}

impl Admission {
    pub(super) fn new(node: Node) -> Admission {
        Admission { node, admitted: Arc::default(), usage: Mutex::default() }
    }

    /// Submits an operation, and waits until it has run. Also returns whether its caller is a guest.
    pub(super) async fn submit(&self, signed: &SignedOperation) -> Result<(Done, bool), Rejected> {
        let (operation, handle) = (&signed.operation, &self.node.handle);
        let has_prices = self.node.view.genesis.limits.prices.is_some();
        if !has_prices || self.guests_funds(&handle.live_objects()?, operation).is_none() {
            return Ok((done(handle.operate(signed.clone()).await)?, false));
        }
        // The trial runs in the caller's name, and its failure may tell what only that caller may know.
        let id = operation.id();
        if !operation.caller.verify(id.0.as_bytes(), &signed.signature) {
            return Err(Rejected::Signature);
        }
        let (mut objects, began, mut tried) = (handle.objects.clone(), Instant::now(), None);
        loop {
            match self.next_step(operation, id, tried.take())? {
                Step::Wait => {
                    self.node.check_fresh()?;
                    // Without the pause, each entry of the log would wake all calls that can never run.
                    tokio::time::sleep(began.elapsed().div_f64(8.0).min(PAUSE_MAX)).await;
                    objects.changed().await.map_err(|_| paused())?;
                }
                Step::Try => tried = Some(self.try_call(operation.clone()).await?),
                Step::Submit => break,
            }
        }
        let (handle, admitted, signed) = (handle.clone(), self.admitted.clone(), signed.clone());
        let outcome = tokio::spawn(async move {
            let outcome = handle.operate(signed).await;
            lock(&admitted).remove(&id);
            outcome
        });
        Ok((done(outcome.await.ok().flatten())?, true))
    }

    /// What the object can spend on an operation, if its caller is a guest. The time is the one by which the core judges.
    fn guests_funds(&self, live: &LiveObjects, operation: &Operation) -> Option<Funds> {
        let agreed_us = self.node.handle.pulse().cut_us.max(live.time_us());
        let funds = live.funds(&operation.object, &operation.caller.address(), operation.payer, agreed_us);
        funds.filter(|funds| funds.role == Role::Guest)
    }

    /// Decides on the newest state. All checks are repeated after the trial, because the same bytes may have run meanwhile.
    fn next_step(&self, operation: &Operation, id: OperationId, tried: Option<Tried>) -> Result<Step, Rejected> {
        // This comes first, because a call leaves the table only after its effect is in the state.
        let is_admitted = lock(&self.admitted).contains(&id);
        let live = self.node.handle.live_objects()?;
        let is_new = !is_admitted && operation.expires_us > self.node.time_for_calls_us(&live);
        let lane = live.lane(&operation.lane_id()).filter(|_| is_new);
        let Some((lane, funds)) = lane.zip(self.guests_funds(&live, operation)) else { return Ok(Step::Submit) };
        if operation.seq < lane.next {
            // A lane outlasts all that have run in it. A call that outlasts the lane is none of them, and could run once that has ended.
            let used = Unordered::SeqUsed { got: operation.seq, next: lane.next };
            return if operation.expires_us <= lane.until_us { Ok(Step::Submit) } else { Err(Rejected::Core(used)) };
        }
        let gas = tried.clone().and_then(Result::ok).unwrap_or(0);
        if let Some(lack @ 1..) = gas.max(CALL_GAS).checked_sub(funds.allowance) {
            let wait_us = lack.saturating_mul(1_000_000).checked_div(live.gas(&funds.holder).rates.guests);
            return Err(Rejected::Core(Unordered::Unpaid(Unpaid { shortage: funds.shortage, wait_us })));
        }
        if operation.seq > lane.next || !lane.is_open {
            return Ok(Step::Wait);
        }
        let (parties, mut usage, now) = (context::payer().parties(), lock(&self.usage), Instant::now());
        if !usage.admits(funds.holder, &parties, funds.allowance.saturating_sub(CALL_GAS), now) {
            let text = "your network address has used its share of the rate at which the object pays for guests. Repeat the call later or \
                pay with your own gas. The owner can raise the rate with `smt-node object sponsor`";
            return Err(retry_later(text, 0).into());
        }
        let Some(tried) = tried else { return Ok(Step::Try) };
        usage.add(funds.holder, &parties, tried.map_err(Rejected::Trial)?, now);
        lock(&self.admitted).insert(id);
        Ok(Step::Submit)
    }

    /// Runs a guest's call on a copy of the newest state.
    async fn try_call(&self, operation: Operation) -> Result<Tried, Rejected> {
        let node = self.node.clone();
        let run = move || {
            let (live, Operation { object, method, fuel, .. }) = (node.handle.live_objects()?, &operation);
            let description = live.description(object).and_then(|text| Description::read(&text).ok());
            if description.is_some_and(|all| all.method(*method).is_some_and(|it| it.kind == MethodKind::Getter)) {
                // A getter nearly always succeeds, so its trial would protect nobody.
                let text = "an object does not pay when a guest calls a getter. Read it with `smt_readObject`, or pay with your own gas";
                return Err(RpcError::new(ErrorKind::NoGas, text).into());
            }
            let (caller, arguments) = (operation.caller.address(), &*operation.arguments);
            let attempt = Attempt { object: *object, caller, method: *method, arguments, fuel: *fuel };
            let tried = live.simulate(attempt, node.time_for_calls_us(&live));
            tried.map(|tried| tried.outcome.map(|_| tried.gas)).ok_or(Rejected::Core(Unordered::UnknownObject))
        };
        getters::run(Turn::trials(), run).await?
    }
}

fn done(outcome: Option<Outcome>) -> Result<Done, Rejected> {
    match outcome.ok_or_else(paused)? {
        Outcome::Core(answer) => answer.map_err(Rejected::Core),
        Outcome::Signature => Err(Rejected::Signature),
    }
}
