//! Signs and sends operations, the calls that change a shared object.
//!
//! Each call has a seq in a [`Lane`], and the shard runs each seq at most once.
//!
//! - A call with a request id has a lane of its own, which is derived from the id. So it runs at
//!   most once however often it is signed, and its outcome comes from a quorum's
//!   [verdict](smt_types::verdict::Verdict).
//! - A call without an id continues the caller's last lane. It is signed once and resent as the
//!   same bytes, and its outcome is the endpoint's word.

use crate::connection::{Attempts, DEFAULT_TIMEOUT, Setback, TIMEOUT_MAX};
use crate::error::{bad_reply, decode, digest_field, field, hex_field, shorten, unreadable};
use crate::key::random;
use crate::lane::{Lane, now_us};
use crate::request::check_id;
use crate::signer::Checked;
use crate::{Address, Connection, Error, Network, RequestId, Result};
use serde_json::{Value, json};
use smt_types::operation::{CALL_US, MAX_ARGUMENT_BYTES};
use smt_types::registry::registry_of;
use smt_types::verdict::{CallId, MAX_VERDICT_BYTES, RanCall};
use smt_types::{Bounded, Canonical as _, Operation, Payer, Seq, SignedOperation};
use std::time::Duration;
use tokio::time::Instant;

/// The fuel limit with which every call is signed. It is the limit for calls of the registry, which
/// is the highest, and a node lowers it to the limit of the called object.
const FUEL: u64 = 60_000_000;
/// How far a shard's time is allowed to be ahead of this machine's, in microseconds. One day covers
/// a clock that was set to the wrong time zone. A node that lies about the time could extend a
/// call's expiry, and so delay the call, by up to this long.
const AHEAD_US_MAX: i64 = 86_400_000_000;
/// How long to wait for the outcome of a signed call. A call without an id is resent until it
/// expires, and then for another half minute. That is still useful, because a node answers an
/// expired call with its outcome if the call has run.
const OUTCOME_TIMEOUT: Duration = Duration::from_micros(CALL_US).saturating_add(DEFAULT_TIMEOUT);
/// The longest pause after `rate_used_up`, if the endpoint names none.
const RATE_WAIT: Duration = Duration::from_secs(2);
/// The error kinds that tell a user that nothing was sent. They are never reported for a signed
/// call, even if the endpoint returns them.
const UNSENT: &[&str] =
    &["closed", "no_genesis", "timeout", "unreachable", "wrong_clock", "wrong_network"];
/// The error kinds with which an endpoint turns a call away without accepting it.
const TURNED_AWAY: &[&str] =
    &["access_denied", "ended", "expires_too_late", "no_gas", "unknown_object"];
/// The error kinds in a verdict which mean that the program has failed, rather than refused the
/// call.
const FAILURES: &[&str] =
    &["invalid_arguments", "out_of_fuel", "panicked", "trapped", "unknown_method"];

/// A call that has run and succeeded. It is verified if the call has a request id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The id of the operation that was sent, in hex.
    pub id: String,
    /// The operation's position in the shard's log.
    pub ordinal: u64,
    /// The method's answer, in CBOR.
    pub answer: Vec<u8>,
}

#[derive(Clone, Copy)]
pub(crate) struct Terms<'a> {
    pub(crate) object: Address,
    pub(crate) method: u32,
    pub(crate) arguments: &'a [u8],
}

impl Connection {
    /// Makes a call without a request id. The key's next call continues the lane only if this one
    /// has run, because it is otherwise unknown whether its seq is used.
    pub(crate) async fn operate(&self, signer: &Checked, terms: Terms<'_>) -> Result<Outcome> {
        let (start, shared) = (Instant::now(), self.objects().shared(terms.object));
        check_length(terms.arguments)?;
        // This mutex holds the lane of the key's last call to the object, and makes its calls take
        // turns.
        let lane = shared.lane(*signer.public()?.as_bytes(), self.payer);
        // Without a timeout from the user, wait indefinitely for the key's earlier calls, because
        // they have their own timeouts.
        let mut last =
            self.within(self.deadline(TIMEOUT_MAX), async { Ok(lane.lock().await) }).await?;
        let (signed, lane) = self.since(start).sign_next(signer, last.take(), terms).await?;
        let outcome = self.send(&signed, self.since(start).deadline(OUTCOME_TIMEOUT)).await;
        if let Some(ordinal) = ordinal(&outcome) {
            // Remember the ordinal, so that later reads of the object reflect this call.
            shared.saw(ordinal);
            *last = Some(lane);
        }
        outcome
    }

    /// Makes a call with a request id, and returns its verified outcome.
    pub(crate) async fn operate_once(
        &self,
        signer: &Checked,
        terms: Terms<'_>,
        id: RequestId,
    ) -> Result<Outcome> {
        let (start, unsent) = (Instant::now(), |error: Error| error.of_request(Some(id), false));
        check_id(id).map_err(unsent)?;
        let network = self.network().await.map_err(unsent)?;
        let place = (id.lane(), Seq(0), id.expires_us());
        let signed =
            self.since(start).sign(&network, signer, terms, place).await.map_err(unsent)?;
        let deadline = self.since(start).deadline(OUTCOME_TIMEOUT);
        let mut attempts = Attempts::new(self, deadline);
        let outcome = loop {
            let attempt = self.seek_verdict(&network, &signed, deadline);
            if let Some(end) = attempts.run(attempt).await.transpose() {
                break end.flatten();
            }
        };
        if let Some(ordinal) = ordinal(&outcome) {
            self.objects().shared(terms.object).saw(ordinal);
        }
        outcome.map_err(|error| error.of_request(Some(id), true))
    }

    /// Signs the next call in the lane `last`, or the first call of a new lane if `last` is missing
    /// or too old. Returns the call, and the state that the lane will have once the call has run.
    pub(crate) async fn sign_next(
        &self,
        signer: &Checked,
        last: Option<Lane>,
        terms: Terms<'_>,
    ) -> Result<(SignedOperation, Lane)> {
        let (start, network) = (Instant::now(), self.network().await?);
        terms.object.within(network.prefix())?;
        let lane = match last.filter(Lane::is_recent) {
            Some(lane) => lane,
            None => self.since(start).new_lane(terms.object).await?,
        };
        let expires_us = (now_us() + CALL_US).saturating_add_signed(lane.ahead_us);
        let place = (lane.number, Seq(lane.next), expires_us);
        let signed = self.since(start).sign(&network, signer, terms, place).await?;
        Ok((signed, Lane { next: lane.next + 1, ..lane }))
    }

    async fn sign(
        &self,
        network: &Network,
        signer: &Checked,
        terms: Terms<'_>,
        (lane, seq, expires_us): (u64, Seq, u64),
    ) -> Result<SignedOperation> {
        let object = terms.object.within(network.prefix())?;
        // The caller's own gas always pays for a call of the registry.
        let is_registry = object == registry_of(object.shard(network.genesis().level));
        let operation = Operation {
            network: network.genesis().network,
            object,
            caller: signer.public()?,
            lane,
            seq,
            expires_us,
            fuel: FUEL,
            payer: if is_registry { Payer::Caller } else { self.payer },
            method: terms.method,
            arguments: Bounded::truncated(check_length(terms.arguments)?.to_vec()),
        };
        let signature =
            self.within(self.deadline(OUTCOME_TIMEOUT), signer.sign(operation.id().0)).await?;
        Ok(SignedOperation { operation, signature })
    }

    /// Opens a lane with a random number. Also measures how far the time of the object's shard is
    /// ahead of the local clock, because a call's expiry is in the shard's time. Fails with
    /// `wrong_clock` if that exceeds `AHEAD_US_MAX`.
    async fn new_lane(&self, object: Address) -> Result<Lane> {
        let params = json!({ "object": object.to_string() });
        let time_us: u64 =
            self.fetch("smt_getTime", &params, |reply| field(&reply, "time_us")).await?;
        let opened_at_us = now_us();
        let ahead_us = time_us.checked_signed_diff(opened_at_us).unwrap_or(i64::MAX);
        if ahead_us > AHEAD_US_MAX {
            let hours = ahead_us / 3_600_000_000;
            let text = format!(
                "this machine's clock is {hours} hours behind the shard's time; if it is right, \
                 use another node or tell the operators"
            );
            return Err(Error::new("wrong_clock", text));
        }
        Ok(Lane { number: u64::from_le_bytes(random()), next: 0, ahead_us, opened_at_us })
    }

    async fn send(&self, signed: &SignedOperation, deadline: Instant) -> Result<Outcome> {
        let (params, id) = (params(signed), signed.operation.id().0);
        let mut attempts = Attempts::new(self, deadline);
        let outcome = loop {
            let attempt = async {
                let reply = self.call("smt_submitOperation", &params).await;
                let reply = reply.map_err(|error| setback(error, deadline))?;
                if digest_field(&reply, "id")? != id {
                    return Err(unreadable("id").into());
                }
                let (ordinal, answer) = (field(&reply, "ordinal")?, hex_field(&reply, "answer")?);
                Ok(Outcome { id: id.to_hex(), ordinal, answer })
            };
            if let Some(end) = attempts.run(attempt).await.transpose() {
                break end;
            }
        };
        outcome.map_err(|error| {
            if !error.is(&["outcome_unknown"]) {
                return error;
            }
            // The error is not retryable, because calling again would sign a second call.
            let operation = hex::encode(signed.to_bytes());
            Error { retryable: false, ..error }.with("id", id.to_hex()).with("operation", operation)
        })
    }

    /// Submits a call with a request id once, and asks for its verdict. Returns the proven outcome.
    async fn seek_verdict(
        &self,
        network: &Network,
        signed: &SignedOperation,
        deadline: Instant,
    ) -> Result<Result<Outcome>, Setback> {
        let (params, operation) = (params(signed), &signed.operation);
        let submitted = self.call_once("smt_submitOperation", &params).await;
        let reply = match (self.call_once("smt_getVerdict", &params).await, submitted) {
            (Ok(reply), _) => reply,
            (Err(error), _) if error.is(&["too_old"]) => {
                let text = "the endpoint reports that the network has forgotten this id, as it \
                            does after some time or a restart. So the call may have run. If the \
                            id is new, this device's clock is behind";
                return Err(Setback::Claim(Error::new("too_old", text)));
            }
            (Err(_), Err(error)) if is_turned_away(&error, deadline) => {
                // The refusal is unproven, so switch endpoints in case the user repeats the call.
                self.leave_endpoint();
                return Err(Setback::End(Error { retryable: false, ..error }));
            }
            (Err(_), Err(error)) if error.retryable => return Err(error.into()),
            (Err(error), _) => return Err(error.into()),
        };
        let verdict = decode(&reply["verdict"], "verdict", MAX_VERDICT_BYTES)?;
        let finding = network.verify_verdict(&verdict).map_err(|why| bad_reply(why.to_string()))?;
        if finding.call != CallId::of(operation) {
            return Err(bad_reply("the endpoint has sent the verdict of another call").into());
        }
        Ok(proven_outcome(operation, finding.ran.as_ref(), &reply))
    }
}

/// Decides how to go on after a call without a request id has failed with `error`.
fn setback(error: Error, deadline: Instant) -> Setback {
    if error.is(&["outcome_unknown", "pruned"]) {
        // Another endpoint may still know the outcome.
        Setback::Claim(Error::outcome_unknown(error))
    } else if (error.retryable && !is_turned_away(&error, deadline))
        || error.is(UNSENT)
        || error.is(&["seq_conflict"])
    {
        // After `seq_conflict`, other replicas may still choose our call.
        Setback::Retry(error)
    } else {
        Setback::End(Error { retryable: false, ..error })
    }
}

/// Returns the outcome of `operation` from its verdict. `ran` is the call that has run under its
/// id, if any. Only the text of a failure is taken from the unsigned `reply`.
fn proven_outcome(operation: &Operation, ran: Option<&RanCall>, reply: &Value) -> Result<Outcome> {
    let Some(ran @ &RanCall { ordinal, .. }) = ran else {
        return Err(Error::proven("expired", "the call has expired without running"));
    };
    let error = match &ran.outcome {
        _ if !ran.has_terms_of(operation) => {
            Error::proven("id_mismatch", "this id has run with another method or other arguments")
        }
        Ok(answer) => {
            return Ok(Outcome { id: operation.id().0.to_hex(), ordinal, answer: answer.clone() });
        }
        Err(kind) => {
            let text = reply["message"].as_str().map_or_else(|| kind.clone(), shorten);
            Error { refused: !FAILURES.contains(&kind.as_str()), ..Error::proven(kind, text) }
        }
    };
    Err(error.with("ordinal", ordinal))
}

/// Refuses arguments that are too long for any node to accept.
pub(crate) fn check_length(arguments: &[u8]) -> Result<&[u8]> {
    if arguments.len() > MAX_ARGUMENT_BYTES {
        let text = format!(
            "the arguments have {} bytes; at most {MAX_ARGUMENT_BYTES} are allowed",
            arguments.len()
        );
        return Err(Error::new("invalid_value", text));
    }
    Ok(arguments)
}

fn params(signed: &SignedOperation) -> Value {
    json!({ "operation": hex::encode(signed.to_bytes()) })
}

/// Returns whether the endpoint has refused to accept a call, and waiting until `deadline` would
/// not help. The endpoint runs a [guest's](smt_types::gas::Role) call as a trial first, and marks a
/// failure of that trial as `tried`.
fn is_turned_away(error: &Error, deadline: Instant) -> bool {
    let wait = error.number("retry_after_ms").map_or(RATE_WAIT, Duration::from_millis);
    let is_out_of_time =
        error.is(&["rate_used_up"]) && wait >= deadline.saturating_duration_since(Instant::now());
    (is_out_of_time || error.is(TURNED_AWAY) || error.details.contains_key("tried"))
        && error.number("ordinal").is_none()
}

/// Returns the ordinal of a call that has run, whether it has succeeded or failed.
fn ordinal(outcome: &Result<Outcome>) -> Option<u64> {
    outcome.as_ref().map_or_else(|error| error.number("ordinal"), |outcome| Some(outcome.ordinal))
}
