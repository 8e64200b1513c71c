//! Calls that change an object.
//!
//! A call is signed once and resent as the same bytes, so it runs at most once, whatever an
//! endpoint answers. An error before the signature means that nothing has happened. After it, every
//! failure to get an outcome is `outcome_unknown`.
//!
//! An endpoint can turn a call away, because nobody pays for it or because it has failed a guest's
//! trial. That ends the call only if no other attempt may have been accepted, or once the call has
//! expired.

mod journal;

use crate::connection::{PATIENCE, TIMEOUT_MAX};
use crate::error::{digest_field, field, hex_field, unreadable};
use crate::key::random;
use crate::lane::{Lane, now_us};
use crate::signer::Checked;
use crate::{Address, Connection, Error, Network, Result, lock};
use journal::{Journal, Record};
use serde_json::{Value, json};
use smt_types::operation::{CALL_US, MAX_ARGUMENT_BYTES};
use smt_types::registry::registry_of;
use smt_types::{Bounded, Canonical as _, NetworkId, Operation, Payer, Seq, SignedOperation};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::time::Duration;
use tokio::time::Instant;

/// The registry's limit. A node lowers it to the limit of the object that is called.
const FUEL: u64 = 60_000_000;
/// How far a shard's time may be ahead of this machine's: a day, which covers a clock that was set
/// to the wrong time zone. A node that lies about it could hold a call back for so long.
const AHEAD_US_MAX: i64 = 86_400_000_000;
/// The same bytes are sent until they expire, and then for half a minute more: an expired call is
/// answered with its outcome.
const OUTCOME_PATIENCE: Duration = Duration::from_micros(CALL_US).saturating_add(PATIENCE);
/// To a user, these kinds mean that nothing was sent. So they are never reported for a signed call,
/// even if the endpoint uses them.
const UNSENT: &[&str] = &[
    "cancelled",
    "closed",
    "no_genesis",
    "timeout",
    "unreachable",
    "wrong_clock",
    "wrong_network",
];

/// A call that has run and succeeded, according to the endpoint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The id of the operation, in hex.
    pub id: String,
    /// Its number in the log of the shard.
    pub ordinal: u64,
    /// The method's answer, in CBOR.
    pub answer: Vec<u8>,
}

/// A signed call in the journal, whose outcome no caller has received.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OpenCall {
    /// The id of the operation, in hex.
    pub id: String,
    /// The object that it calls.
    pub object: Address,
    /// Who has signed it.
    pub caller: Address,
    /// The method's id.
    pub method: u32,
    /// A CBOR array.
    pub arguments: Vec<u8>,
    signed: SignedOperation,
}

/// What has come of sending a call.
enum Sent {
    /// A node has told the outcome, or that nobody will ever know it.
    Settled(Result<Outcome>),
    /// Sending it again may still bring the outcome.
    Open(Error),
}

impl Sent {
    /// The result for the caller. If that settles the call, it leaves the journal. Nothing is
    /// awaited here, so that cancelling cannot lose an outcome that the journal has forgotten.
    fn report(self, record: Option<Record>) -> Result<Outcome> {
        match self {
            Sent::Settled(outcome) => {
                record.into_iter().for_each(Record::remove);
                outcome
            }
            Sent::Open(error) => Err(error),
        }
    }
}

impl Connection {
    /// The calls in the [journal](crate::Builder::journal) whose outcome no caller has received and
    /// that no process is sending, oldest first. Without a journal there are none.
    pub async fn open_calls(&self) -> Result<Vec<OpenCall>> {
        let Some(folder) = self.journal() else { return Ok(Vec::new()) };
        let network = self.network().await?;
        let open = |signed: SignedOperation| OpenCall {
            id: signed.operation.id().0.to_hex(),
            object: Address::new(network.prefix(), signed.operation.object),
            caller: Address::new(network.prefix(), signed.operation.caller.address()),
            method: signed.operation.method,
            arguments: signed.operation.arguments.to_vec(),
            signed,
        };
        Ok(Journal::new(folder, network.hash()).list().await?.into_iter().map(open).collect())
    }

    /// Resends an open call as the same bytes, and returns its outcome. It stays open if no node
    /// answers in time.
    pub async fn finish_call(&self, call: &OpenCall) -> Result<Outcome> {
        let (sent, record) = self.resend(call).await;
        sent.report(record)
    }

    /// Finishes all [open calls](Self::open_calls), oldest first, and returns each with its
    /// outcome.
    pub async fn finish_calls(&self) -> Result<Vec<(OpenCall, Result<Outcome>)>> {
        let (start, mut resent) = (Instant::now(), Vec::new());
        for call in self.open_calls().await? {
            resent.push((self.since(start).resend(&call).await, call));
        }
        Ok(resent.into_iter().map(|((sent, record), call)| (call, sent.report(record))).collect())
    }

    /// Signs a call and sends it. Only a call that is known to have run leaves its lane to the next
    /// one.
    pub(crate) async fn operate(
        &self,
        signer: &Checked,
        object: Address,
        method: u32,
        arguments: &[u8],
    ) -> Result<Outcome> {
        let (start, caller) = (Instant::now(), signer.public()?);
        check_length(arguments)?;
        let lane = self.objects().shared(object).lane(*caller.as_bytes(), self.payer);
        // By default it waits for the key's earlier calls, which have their own timeouts.
        let mut last =
            self.within(self.deadline(TIMEOUT_MAX), async { Ok(lane.lock().await) }).await?;
        let network = self.since(start).network().await?;
        let (signed, lane) =
            self.since(start).sign_call(signer, last.take(), object, method, arguments).await?;
        let record = match self.call_journal(&network) {
            Some(journal) => Some(journal.insert(&signed).await?),
            None => None,
        };
        let outcome = self.since(start).send(&signed, object, false).await.report(record);
        *last = ordinal(&outcome).map(|_| lane);
        outcome
    }

    /// Signs the next call of a lane, or the first of a new one. Returns it with the lane as it is
    /// once the call has run.
    pub(crate) async fn sign_call(
        &self,
        signer: &Checked,
        last: Option<Lane>,
        object: Address,
        method: u32,
        arguments: &[u8],
    ) -> Result<(SignedOperation, Lane)> {
        let (start, network) = (Instant::now(), self.network().await?);
        let raw = object.within(network.prefix())?;
        let lane = match last.filter(Lane::is_recent) {
            Some(lane) => lane,
            None => self.since(start).new_lane(object).await?,
        };
        let operation = Operation {
            network: NetworkId(network.number()),
            object: raw,
            caller: signer.public()?,
            lane: lane.number,
            seq: Seq(lane.next),
            expires_us: (now_us() + CALL_US).saturating_add_signed(lane.ahead_us),
            fuel: FUEL,
            payer: if raw == registry_of(raw.shard(network.genesis().level)) {
                Payer::Caller
            } else {
                self.payer
            },
            method,
            arguments: Bounded::truncated(check_length(arguments)?.to_vec()),
        };
        let signature = self
            .within(self.since(start).deadline(OUTCOME_PATIENCE), signer.sign(operation.id().0))
            .await?;
        Ok((SignedOperation { operation, signature }, Lane { next: lane.next + 1, ..lane }))
    }

    fn call_journal(&self, network: &Network) -> Option<Journal> {
        self.journal().map(|folder| Journal::new(folder, network.hash()))
    }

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

    async fn resend(&self, call: &OpenCall) -> (Sent, Option<Record>) {
        let start = Instant::now();
        let record = match self.network().await {
            Ok(network) => {
                self.call_journal(&network).and_then(|journal| journal.claim(&call.signed))
            }
            Err(error) => return (Sent::Open(unknown(&call.signed, &error)), None),
        };
        (self.since(start).send(&call.signed, call.object, true).await, record)
    }

    /// Sends the same bytes until the answer is definite. `is_resent`: an endpoint may have
    /// accepted them before.
    async fn send(&self, signed: &SignedOperation, object: Address, is_resent: bool) -> Sent {
        let (params, id) =
            (json!({ "operation": hex::encode(signed.to_bytes()) }), signed.operation.id().0);
        let read = |reply: Value| {
            if digest_field(&reply, "id")? != id {
                return Err(unreadable("id"));
            }
            Ok(Outcome {
                id: id.to_hex(),
                ordinal: field(&reply, "ordinal")?,
                answer: hex_field(&reply, "answer")?,
            })
        };
        let others = AtomicUsize::new(self.endpoint_count() - 1);
        let has_other =
            || others.fetch_update(SeqCst, SeqCst, |others| others.checked_sub(1)).is_ok();
        let (deadline, may_be_accepted) =
            (self.deadline(OUTCOME_PATIENCE), AtomicBool::new(is_resent));
        let turned_away = Mutex::new(None);
        let attempt = || async {
            let is_in_doubt = may_be_accepted.swap(true, SeqCst);
            self.call("smt_submitOperation", &params).await.and_then(read).map_err(|mut error| {
                // At `seq_conflict` ours may still win in other replicas, and others may know what
                // one has forgotten.
                error.retryable |= error.is(&["seq_conflict"])
                    || error.is(&["outcome_unknown", "pruned"]) && has_other();
                if is_turned_away(&error) {
                    *lock(&turned_away) = Some(Error { retryable: false, ..error.clone() });
                    let wait = Duration::from_millis(error.number("retry_after_ms").unwrap_or(0));
                    let is_worth_waiting =
                        wait < deadline.saturating_duration_since(Instant::now());
                    error.retryable =
                        is_in_doubt || error.is(&["rate_used_up"]) && is_worth_waiting;
                }
                if is_turned_away(&error) || error.is(&["rate_limited", "unreachable"]) {
                    may_be_accepted.store(is_in_doubt, SeqCst);
                }
                error
            })
        };
        let outcome = self.repeat(deadline, attempt).await;
        self.objects().shared(object).saw(ordinal(&outcome).unwrap_or(0));
        let Err(error) = outcome else { return Sent::Settled(outcome) };
        let cannot_run = !may_be_accepted.into_inner() || error.is(&["operation_expired"]);
        match lock(&turned_away).take() {
            Some(why) if cannot_run => Sent::Settled(Err(why)),
            why if error.retryable || error.is(UNSENT) => {
                Sent::Open(unknown(signed, &why.unwrap_or(error)))
            }
            _ if error.is(&["outcome_unknown", "pruned"]) => {
                Sent::Settled(Err(unknown(signed, &error)))
            }
            _ => Sent::Settled(Err(error)),
        }
    }
}

/// Refuses arguments that no node accepts.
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

/// Whether the endpoint has not accepted a call because nobody pays for it, or because it has
/// failed a guest's trial.
fn is_turned_away(error: &Error) -> bool {
    (error.is(&["no_gas", "rate_used_up"]) || error.details.contains_key("tried"))
        && error.number("ordinal").is_none()
}

/// The ordinal of a call that has run, whether it has succeeded or failed.
fn ordinal(outcome: &Result<Outcome>) -> Option<u64> {
    outcome.as_ref().map_or_else(|error| error.number("ordinal"), |outcome| Some(outcome.ordinal))
}

/// It is not retryable, because calling again would sign a second call.
fn unknown(signed: &SignedOperation, cause: &Error) -> Error {
    let details =
        [("id", signed.operation.id().0.to_hex()), ("operation", hex::encode(signed.to_bytes()))];
    let details = details.into_iter().chain([("cause", cause.kind.clone())]);
    let text = format!("no node has told whether the call has run: {cause}");
    Error {
        details: details.map(|(name, value)| (name.to_owned(), value)).collect(),
        ..Error::new("outcome_unknown", text)
    }
}
