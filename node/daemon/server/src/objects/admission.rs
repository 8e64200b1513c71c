//! Passes clients' operations to the core, and keeps [guests](Role::Guest) from wasting the gas of
//! an object that [sponsors](smt_types::gas) their calls.
//!
//! All guests of a sponsor share one allowance of gas, which refills at a fixed rate. Anybody can
//! be a guest, and the sponsor pays even if the call fails.
//!
//! So the gateway first runs a *trial* of a guest's call on a copy of its state, and charges the
//! CPU time to the client. It admits the call only if the trial succeeds. The copy includes the
//! writes of the calls that were admitted earlier and have not run yet. Without those writes, many
//! duplicates of a call that can succeed only once would all pass.
//!
//! A guest's call skips the trial only if it cannot cause a new run: it is already admitted, has
//! expired, or repeats a used seq. The core then reports the outcome.
//!
//! Any other invalid call is refused here. Leaving the refusal to the core would be unsafe, because
//! its reason could disappear before the core sees the call. The call would then run without a
//! trial.

use super::errors::{Rejected, paused, retry_later};
use super::usage::Usage;
use crate::clients::Party;
use crate::getters::{self, LineId};
use crate::node::Node;
use crate::{context, lock};
use smt_api::error::{ErrorKind, RpcError};
use smt_consensus::ports::Unpaid;
use smt_consensus::{Done, Unordered};
use smt_ledger::objects::{Attempt, Funds, LiveObjects, MAX_FUEL, MethodKind, Simulated, Writes};
use smt_replica::operations::Outcome;
use smt_types::gas::{CALL_GAS, Role};
use smt_types::{Address, Operation, OperationId, SignedOperation};
use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

const PAUSE_MAX: Duration = Duration::from_millis(100);

/// The number of most recently admitted calls whose writes a trial sees.
const WRITES_MAX: usize = 128;

#[derive(Clone)]
struct Guest {
    id: OperationId,
    operation: Operation,
    parties: Vec<(Party, u32)>,
}

enum Step {
    /// The call must wait until the earlier calls in its [lane](smt_types::operation::LaneId) have
    /// run, or until its object's upgrade has ended.
    Wait,
    /// The call needs a trial, on top of the writes of this sponsor's admitted calls.
    Try(Address),
    /// The trial succeeds on the current state alone, but fails on top of the writes of the
    /// admitted calls. Those calls may turn out differently when they really run, so this call is
    /// tried again later.
    RetryLater,
    /// The call goes to the core. It has a ticket if it has just been admitted.
    Submit(Option<Ticket>),
}

/// A guest's call that has passed its trial, and has not run yet.
struct Admitted {
    id: OperationId,
    gas: u64,
    writes: Writes,
}

#[derive(Default)]
struct Guests {
    /// The admitted calls of each sponsor, oldest first. A call stays here even if its client
    /// disconnects. The core's mempool bounds their number.
    admitted: HashMap<Address, Vec<Admitted>>,
    usage: Usage,
}

impl Guests {
    fn admitted(&self, sponsor: &Address) -> &[Admitted] {
        self.admitted.get(sponsor).map_or(&[], Vec::as_slice)
    }
}

/// A guard that keeps a call in the list of admitted calls until it is dropped.
struct Ticket {
    guests: Arc<Mutex<Guests>>,
    sponsor: Address,
    id: OperationId,
}

impl Drop for Ticket {
    fn drop(&mut self) {
        let admitted = &mut lock(&self.guests).admitted;
        let calls = admitted.entry(self.sponsor).or_default();
        calls.retain(|call| call.id != self.id);
        if calls.is_empty() {
            admitted.remove(&self.sponsor);
        }
    }
}

#[derive(Clone)]
pub(super) struct Admission {
    node: Node,
    guests: Arc<Mutex<Guests>>,
}

impl Admission {
    pub(super) fn new(node: Node) -> Admission {
        Admission { node, guests: Arc::default() }
    }

    /// Submits an operation, and waits until it has run. Also returns whether its caller is a
    /// guest.
    pub(super) async fn submit(&self, signed: SignedOperation) -> Result<(Done, bool), Rejected> {
        let handle = self.node.handle.clone();
        let has_prices = self.node.view.genesis.limits.prices.is_some();
        if !has_prices || self.guests_funds(&handle.live_objects()?, &signed.operation).is_none() {
            return Ok((into_result(handle.operate(signed).await)?, false));
        }
        let ticket = self.admit(&signed).await?;
        // Hold the ticket in a separate task, because it must last until the call has run, even if
        // the client disconnects.
        let outcome = tokio::spawn(async move {
            let _ticket = ticket;
            handle.operate(signed).await
        });
        Ok((into_result(outcome.await.ok().flatten())?, true))
    }

    /// Checks a guest's call and runs its trial, waiting and retrying until the call can go to the
    /// core.
    async fn admit(&self, signed: &SignedOperation) -> Result<Option<Ticket>, Rejected> {
        let operation = signed.operation.clone();
        let guest = Guest { id: operation.id(), operation, parties: context::payer().parties() };
        // Verify the signature before the trial. The trial runs in the caller's name, and its error
        // could reveal something that only that caller may know.
        if !guest.operation.caller.verify(guest.id.0.as_bytes(), &signed.signature) {
            return Err(Rejected::Signature);
        }
        let (mut objects, began) = (self.node.handle.objects.clone(), Instant::now());
        loop {
            let mut step = self.next_step(&guest, None)?;
            if let Step::Try(sponsor) = step {
                let (admission, guest) = (self.clone(), guest.clone());
                step = getters::run(LineId::trials(), move || admission.try_call(&guest, &sponsor))
                    .await??;
            }
            match step {
                Step::Submit(ticket) => return Ok(ticket),
                Step::Try(_) | Step::RetryLater => tokio::time::sleep(PAUSE_MAX).await,
                Step::Wait => {
                    self.node.check_fresh()?;
                    // Back off before waiting for the next log entry. Without this pause, every
                    // entry would wake all waiting calls, including those that can never run.
                    tokio::time::sleep(began.elapsed().div_f64(8.0).min(PAUSE_MAX)).await;
                    objects.changed().await.map_err(|_| paused())?;
                }
            }
        }
    }

    /// Returns the funds that would pay for a guest's call, or `None` if the caller is no guest.
    /// They are computed for the time that the core would use.
    fn guests_funds(&self, live: &LiveObjects, operation: &Operation) -> Option<Funds> {
        let agreed_us = self.node.handle.pulse().cut_us.max(live.time_us());
        let funds =
            live.funds(&operation.object, &operation.caller.address(), operation.payer, agreed_us);
        funds.filter(|funds| funds.role == Role::Guest)
    }

    /// Decides the next step for a guest's call, based on the newest state. `tried` is the result
    /// of its trial, if it has had one. If the trial has succeeded and all checks pass, the call is
    /// admitted.
    ///
    /// The checks run both before and after the trial, because the same operation may have run in
    /// the meantime.
    fn next_step(&self, guest: &Guest, tried: Option<Simulated>) -> Result<Step, Rejected> {
        let Guest { id, ref operation, ref parties } = *guest;
        // Lock the admitted calls before reading the state. A call leaves that list only after its
        // effect is in the state. So in this order, every call is visible in the list, in the
        // state, or in both.
        let mut guests = lock(&self.guests);
        let live = self.node.handle.live_objects()?;
        let found = live.lane(&operation.lane_id()).zip(self.guests_funds(&live, operation));
        let Some((lane, Funds { holder: sponsor, allowance, shortage, .. })) = found else {
            return Ok(Step::Submit(None));
        };
        let admitted = guests.admitted(&sponsor);
        let is_already_admitted = admitted.iter().any(|call| call.id == id);
        let has_expired = operation.expires_us <= self.node.time_for_calls_us(&live);
        if is_already_admitted || has_expired {
            return Ok(Step::Submit(None));
        }
        if operation.seq < lane.next {
            // The seq is already used. This may be a resubmission of the call that used it, and
            // then the core knows the outcome.
            //
            // The ledger forgets a lane at `until_us`, which is no earlier than the expiry of any
            // call that has run in the lane. So a call that expires later cannot be a resubmission.
            // Refuse it here, because once the lane is forgotten, the core could run the call
            // without a trial.
            let used = Unordered::SeqUsed { got: operation.seq, next: lane.next };
            return if operation.expires_us <= lane.until_us {
                Ok(Step::Submit(None))
            } else {
                Err(Rejected::Core(used))
            };
        }

        // The allowance must cover this call and all admitted calls. This call counts as at least
        // `CALL_GAS`, the cost of the most expensive call.
        let promised = admitted.iter().map(|call| call.gas).fold(0, u64::saturating_add);
        let gas = tried.as_ref().filter(|tried| tried.outcome.is_ok()).map_or(0, |tried| tried.gas);
        if let Some(shortfall @ 1..) =
            gas.max(CALL_GAS).saturating_add(promised).checked_sub(allowance)
        {
            let wait_us =
                shortfall.saturating_mul(1_000_000).checked_div(live.gas(&sponsor).rates.guests);
            return Err(Rejected::Core(Unordered::Unpaid(Unpaid { shortage, wait_us })));
        }
        if operation.seq > lane.next || !lane.is_open {
            return Ok(Step::Wait);
        }
        // Keep one client from using up the allowance: its recent gas must not exceed what would be
        // left after this call.
        let (headroom, now) =
            (allowance.saturating_sub(promised).saturating_sub(CALL_GAS), Instant::now());
        if !guests.usage.admits(sponsor, parties, headroom, now) {
            let text = "your network address has used its share of the rate at which the object \
                        pays for guests. Repeat the call later or pay with your own gas. The \
                        owner can raise the rate with `smt-node object rates`";
            return Err(retry_later(text, 0).into());
        }

        let Some(Simulated { outcome, writes, .. }) = tried else { return Ok(Step::Try(sponsor)) };
        outcome.map_err(Rejected::Trial)?;
        guests.usage.add(sponsor, parties, gas, now);
        guests.admitted.entry(sponsor).or_default().push(Admitted { id, gas, writes });
        Ok(Step::Submit(Some(Ticket { guests: self.guests.clone(), sponsor, id })))
    }

    /// Runs a trial, and admits the call before returning, so that the next trial on this thread
    /// sees its writes.
    fn try_call(&self, guest: &Guest, sponsor: &Address) -> Result<Step, Rejected> {
        let Operation { object, method, fuel, expires_us, caller, ref arguments, .. } =
            guest.operation;
        let ahead: Vec<Writes> = {
            let guests = lock(&self.guests);
            let newest = guests.admitted(sponsor).rchunks(WRITES_MAX).next().unwrap_or_default();
            newest.iter().map(|call| call.writes.clone()).collect()
        };
        let live = self.node.handle.live_objects()?;
        if live.with_description(&object, |all| all.method(method).map(|it| it.kind))
            == Some(Some(MethodKind::Getter))
        {
            // A getter nearly always succeeds, so a trial would not protect the sponsor.
            let text = "an object does not pay when a guest calls a getter. Read it with \
                        `smt_readObject`, or pay with your own gas";
            return Err(RpcError::new(ErrorKind::NoGas, text).into());
        }
        let attempt =
            Attempt { object, caller: caller.address(), method, arguments, fuel, expires_us };
        let try_on = |live: &LiveObjects| {
            live.simulate(attempt, self.node.time_for_calls_us(live))
                .ok_or(Rejected::Core(Unordered::UnknownObject))
        };
        let tried = try_on(&live.clone().after(&ahead))?;
        if tried.outcome.is_ok() {
            check_fuel(fuel, tried.fuel)?;
        } else if !ahead.is_empty() {
            let alone = try_on(&live)?;
            return if alone.outcome.is_ok() {
                Ok(Step::RetryLater)
            } else {
                self.next_step(guest, Some(alone))
            };
        }
        self.next_step(guest, Some(tried))
    }
}

/// Refuses a call whose fuel is so tight that a small change of the state could make it fail in the
/// log, at its sponsor's cost.
fn check_fuel(declared: u64, used: u64) -> Result<(), RpcError> {
    let least = used.saturating_mul(2).min(MAX_FUEL);
    if declared < least {
        let text = format!(
            "a guest's call must allow twice the fuel that it needs: at least {least}, not \
             {declared}"
        );
        return Err(RpcError::new(ErrorKind::NoGas, text));
    }
    Ok(())
}

/// Converts the replica's response to a submitted operation into a `Result`. `None` means that the
/// replica is not processing operations.
fn into_result(outcome: Option<Outcome>) -> Result<Done, Rejected> {
    match outcome.ok_or_else(paused)? {
        Outcome::Core(answer) => answer.map_err(Rejected::Core),
        Outcome::Signature => Err(Rejected::Signature),
    }
}
