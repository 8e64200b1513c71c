//! Signs and sends operations, the calls that change a shared object, and retries them safely.
//!
//! A call is signed once and resent as the same bytes, so it runs at most once, whatever an
//! endpoint answers. An error before signing means that nothing has happened. After signing, a
//! timeout or a lost connection is reported as `outcome_unknown`, because the call might have run.
//!
//! Each call has a seq in a *lane*, which is a sequence of one caller's calls that the shard runs
//! in order. A signed call is *open* until its caller has received the outcome. If the connection
//! has a journal, open calls are stored there and can be finished after a restart.
//!
//! An endpoint can *turn a call away* without accepting it. It does so if nobody pays for the
//! call's gas. It also runs each call by a guest as a trial first, and turns the call away if the
//! trial fails.
//!
//! However, an earlier attempt to send the same call may have been accepted, and the call could
//! then still run. So being turned away is final only if there was no such attempt, if one more
//! endpoint confirms it for each attempt that got no reply, or once the call has expired. Other
//! errors that concern only the last attempt leave such a call open.
//!
//! Three methods of `Connection` manage time here. `deadline(default)` applies the user's timeout,
//! or `default` if there is none. `since(start)` returns a handle whose timeout is reduced by the
//! time since `start`. `within` awaits a future until a deadline.

mod journal;
mod turned_away;

use crate::connection::{DEFAULT_TIMEOUT, TIMEOUT_MAX};
use crate::error::{digest_field, field, hex_field, unreadable};
use crate::key::random;
use crate::lane::{Lane, now_us};
use crate::signer::Checked;
use crate::{Address, Connection, Error, Network, Result, lock};
use futures::stream::{FuturesUnordered, StreamExt as _};
use journal::{Journal, Record};
use serde_json::{Value, json};
use smt_types::operation::{CALL_US, MAX_ARGUMENT_BYTES};
use smt_types::registry::registry_of;
use smt_types::{Bounded, Canonical as _, NetworkId, Operation, Payer, Seq, SignedOperation};
use std::collections::VecDeque;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::time::Duration;
use tokio::time::Instant;
use turned_away::Terms;

/// The fuel limit with which every call is signed. It is the limit for calls of the registry, which
/// is the highest, and a node lowers it to the limit of the called object.
const FUEL: u64 = 60_000_000;
/// How far a shard's time is allowed to be ahead of this machine's, in microseconds. One day covers
/// a clock that was set to the wrong time zone. A node that lies about the time could extend a
/// call's expiry, and so delay the call, by up to this long.
const AHEAD_US_MAX: i64 = 86_400_000_000;
/// How long to wait for the outcome of a signed call. The call is resent until it expires, and then
/// for another half minute. That is still useful, because a node answers an expired call with its
/// outcome if the call has run.
const OUTCOME_TIMEOUT: Duration = Duration::from_micros(CALL_US).saturating_add(DEFAULT_TIMEOUT);
/// The time in which other endpoints must confirm a failure.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(4);

/// The pause after an endpoint that could not confirm a failure, and will be asked again.
const CONFIRM_PAUSE: Duration = Duration::from_millis(200);
/// How long to wait for one endpoint's confirmation before the next endpoint is asked.
const ASIDE_TIMEOUT: Duration = Duration::from_millis(1_500);
/// How long a request to confirm a conclusive failure stays open, while others are asked too.
const PATIENT_TIMEOUT: Duration = Duration::from_secs(10);
/// The error kinds that tell a user that nothing was sent. They are never reported for a signed
/// call, even if the endpoint returns them.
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
    /// The operation's position in the shard's log.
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
    /// The object that is called.
    pub object: Address,
    /// The account that signed the call.
    pub caller: Address,
    /// The method's id.
    pub method: u32,
    /// The arguments, as a CBOR array.
    pub arguments: Vec<u8>,
    signed: SignedOperation,
}

/// The result of sending a call.
enum Sent {
    /// A node has reported the outcome, or has reported that the outcome can no longer be
    /// determined.
    Settled(Result<Outcome>),
    /// The outcome is unknown, but resending the call may still reveal it.
    Open(Error),
}

impl Sent {
    /// Returns the result for the caller, and removes the call from the journal if it is settled.
    /// This function must not await. If the future were cancelled after the removal, the caller
    /// would never get the outcome, and the journal could no longer recover it.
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
    /// Returns the calls in the [journal](crate::Builder::journal) whose outcome no caller has
    /// received and that no process is sending, oldest first. Without a journal there are none.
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

    /// Resends an open call as the same bytes, and returns its outcome. The call stays open if no
    /// node answers in time.
    pub async fn finish_call(&self, call: &OpenCall) -> Result<Outcome> {
        let (sent, record) = self.resend(call).await;
        sent.report(record)
    }

    /// Works like [`finish_call`](Self::finish_call), but closes the call only if it has failed.
    /// Use it to wait for a call whose own caller may still come back for the outcome. Returns
    /// `None` if the endpoints have forgotten the outcome, so that the call may have succeeded.
    pub async fn await_call(&self, call: &OpenCall) -> Result<Option<Outcome>> {
        match self.resend(call).await {
            (Sent::Settled(Ok(outcome)), _) => Ok(Some(outcome)),
            (Sent::Settled(Err(error)), _) if error.is(&["outcome_unknown"]) => Ok(None),
            (sent, record) => sent.report(record).map(Some),
        }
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

    /// Signs a call, records it in the journal if there is one, and sends it. The next call reuses
    /// the lane only if this call has run or was turned away, and otherwise opens a new lane. If
    /// an equal call was turned away before, this resends that call instead.
    pub(crate) async fn operate(
        &self,
        signer: &Checked,
        object: Address,
        method: u32,
        arguments: &[u8],
    ) -> Result<Outcome> {
        let (start, caller) = (Instant::now(), signer.public()?);
        check_length(arguments)?;
        // This mutex holds the lane of the key's last call to the object, and makes its calls take
        // turns.
        let lane = self.objects().shared(object).lane(*caller.as_bytes(), self.payer);
        // Without a timeout from the user, wait indefinitely for the key's earlier calls, because
        // they have their own timeouts.
        let mut last =
            self.within(self.deadline(TIMEOUT_MAX), async { Ok(lane.lock().await) }).await?;
        let network = self.since(start).network().await?;
        let terms = Terms {
            network: NetworkId(network.number()),
            object: object.within(network.prefix())?,
            caller,
            method,
            arguments,
        };
        let repeated =
            self.since(start).repeat_turned_away(&network, object, terms, &mut last).await?;
        if let Some(outcome) = repeated {
            return Ok(outcome);
        }
        let (signed, lane) =
            self.since(start).sign_call(signer, last.take(), object, method, arguments).await?;
        let record = match self.call_journal(&network) {
            Some(journal) => Some(journal.insert(&signed).await?),
            None => None,
        };
        let sent = self.since(start).send(&signed, object, false).await;
        match sent {
            Sent::Settled(Err(error)) if is_turned_away(&error) => {
                // A different call takes the same seq, and thereby cancels this one.
                *last = Some(Lane { next: signed.operation.seq.0, ..lane });
                Err(self.remember_turned_away(&network, signed, record, error).await)
            }
            sent => {
                let outcome = sent.report(record);
                *last = ordinal(&outcome).map(|_| lane);
                outcome
            }
        }
    }

    /// Signs the next call in the lane `last`, or the first call of a new lane if `last` is missing
    /// or too old. Returns the call, and the state that the lane will have once the call has run.
    pub(crate) async fn sign_call(
        &self,
        signer: &Checked,
        last: Option<Lane>,
        object: Address,
        method: u32,
        arguments: &[u8],
    ) -> Result<(SignedOperation, Lane)> {
        let (start, network) = (Instant::now(), self.network().await?);
        // Fail if the address has another network's prefix.
        let raw = object.within(network.prefix())?;
        let lane = match last.filter(Lane::is_recent) {
            Some(lane) => lane,
            None => self.since(start).new_lane(object).await?,
        };
        // All calls at a lane's first seq expire together. Otherwise the shard could run one of
        // them, forget the lane when that one expires, and then run another.
        let signed_at_us = if lane.next == 0 { lane.opened_at_us } else { now_us() };
        let operation = Operation {
            network: NetworkId(network.number()),
            object: raw,
            caller: signer.public()?,
            lane: lane.number,
            seq: Seq(lane.next),
            expires_us: (signed_at_us + CALL_US).saturating_add_signed(lane.ahead_us),
            fuel: FUEL,
            // The caller's own gas always pays for a call of the registry.
            payer: if raw == registry_of(raw.shard(network.genesis().level)) {
                Payer::Caller
            } else {
                self.payer
            },
            method,
            arguments: Bounded::truncated(check_length(arguments)?.to_vec()),
        };
        let signature = self
            .within(self.since(start).deadline(OUTCOME_TIMEOUT), signer.sign(operation.id().0))
            .await?;
        Ok((SignedOperation { operation, signature }, Lane { next: lane.next + 1, ..lane }))
    }

    fn call_journal(&self, network: &Network) -> Option<Journal> {
        self.journal().map(|folder| Journal::new(folder, network.hash()))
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

    /// Resends an open call. Returns the result together with the call's record in the journal, if
    /// any, which `Sent::report` removes if the call is settled.
    async fn resend(&self, call: &OpenCall) -> (Sent, Option<Record>) {
        let start = Instant::now();
        let record = match self.network().await {
            Ok(network) => {
                // `claim` locks the call's file, so that other processes do not list the call as
                // open.
                self.call_journal(&network).and_then(|journal| journal.claim(&call.signed))
            }
            Err(error) => return (Sent::Open(outcome_unknown(&call.signed, &error)), None),
        };
        (self.since(start).send(&call.signed, call.object, true).await, record)
    }

    /// Submits the signed call repeatedly, until it gets an outcome or a permanent error, or times
    /// out. `is_resent` means that the call was sent before, so an endpoint may already have
    /// accepted it.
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
        let take_other_endpoint =
            || others.fetch_update(SeqCst, SeqCst, |others| others.checked_sub(1)).is_ok();
        let (deadline, may_be_accepted) =
            (self.deadline(OUTCOME_TIMEOUT), AtomicBool::new(is_resent));
        let (turned_away, was_in_doubt) = (Mutex::new(None), AtomicBool::new(is_resent));
        let report = Mutex::new(None::<(usize, Error)>);
        // This counts the attempts without a reply. It is `None` if there is any other doubt.
        let silent = Mutex::new((!is_resent).then_some(0_usize));
        // A wait for a used-up rate must leave time to confirm the failure.
        let reserve = if self.endpoint_count() > 1 { CONFIRM_TIMEOUT } else { Duration::ZERO };
        let submit = || async {
            let link = self.link().await?;
            let reply = link.socket.call("smt_submitOperation", &params, None).await;
            reply.inspect_err(|error| *lock(&report) = Some((link.index, error.clone())))
        };
        let attempt = || async {
            let maybe_accepted_earlier = may_be_accepted.swap(true, SeqCst);
            was_in_doubt.store(maybe_accepted_earlier, SeqCst);
            submit().await.and_then(read).map_err(|mut error| {
                // Decide whether to retry. `seq_conflict` means that this replica has another call
                // at our seq, but other replicas may still choose ours. And if one endpoint has
                // forgotten the outcome, another may still know it.
                let may_still_win = error.is(&["seq_conflict"]);
                let is_forgotten = error.is(&["outcome_unknown", "pruned"]);
                error.retryable |= may_still_win || (is_forgotten && take_other_endpoint());
                if is_turned_away(&error) {
                    *lock(&turned_away) = Some(Error { retryable: false, ..error.clone() });
                    let wait = Duration::from_millis(error.number("retry_after_ms").unwrap_or(0));
                    let is_worth_waiting =
                        wait < deadline.saturating_duration_since(Instant::now() + reserve);
                    let can_confirm =
                        lock(&silent).is_some_and(|count| count < self.other_endpoints(0).len());
                    error.retryable = (maybe_accepted_earlier && !can_confirm)
                        || (error.is(&["rate_used_up"]) && is_worth_waiting);
                }
                // If this attempt was certainly not accepted, restore `may_be_accepted` to the
                // value that it had before the attempt.
                let is_unaccepted =
                    is_turned_away(&error) || error.is(&["behind", "rate_limited", "unreachable"]);
                if is_unaccepted {
                    may_be_accepted.store(maybe_accepted_earlier, SeqCst);
                } else {
                    let is_silent = error.is(&["disconnected", "no_answer"]);
                    let mut count = lock(&silent);
                    *count = count.filter(|_| is_silent).map(|count| count.saturating_add(1));
                }
                error
            })
        };
        // `repeat` retries while the error is `retryable`, and fails over if that may help.
        let mut outcome = self.repeat(deadline, attempt).await;
        let is_rejected = outcome.as_ref().is_err_and(|why| is_turned_away(why) && !why.retryable);
        if is_rejected && was_in_doubt.load(SeqCst) {
            // The other endpoints get one chance to outweigh the silent ones.
            let (count, last) = (lock(&silent).take(), lock(&report).clone());
            if let (Err(failure), Some(last)) = (&outcome, last) {
                let sent =
                    Box::pin(self.confirm(signed, read, failure, last, count, deadline)).await;
                if let Sent::Settled(agreed) = &sent {
                    self.objects().shared(object).saw(ordinal(agreed).unwrap_or(0));
                    return sent;
                }
            }
            outcome = self.repeat(deadline, attempt).await;
        }
        // Remember the ordinal, so that later reads of the object reflect this call.
        self.objects().shared(object).saw(ordinal(&outcome).unwrap_or(0));
        let Err(error) = outcome else { return Sent::Settled(outcome) };
        let cannot_run = !may_be_accepted.into_inner() || error.is(&["operation_expired"]);
        let (turned_away, report) = (lock(&turned_away).take(), lock(&report).take());
        let failure = match turned_away {
            // The call was turned away and can no longer run, so report why it was turned away.
            Some(why) if cannot_run => why,
            // The attempts were cut short, for example by the deadline, so the call may still run.
            why if error.retryable || error.is(UNSENT) => {
                return Sent::Open(outcome_unknown(signed, &why.unwrap_or(error)));
            }
            // The endpoints have forgotten the outcome, so resending would not reveal it.
            _ if error.is(&["outcome_unknown", "pruned"]) => {
                return Sent::Settled(Err(outcome_unknown(signed, &error)));
            }
            // The error concerns only the last attempt, and an earlier one may have been accepted.
            _ if was_in_doubt.load(SeqCst) && !is_conclusive(&error) => {
                return Sent::Open(outcome_unknown(signed, &error));
            }
            _ => error,
        };
        let Some(report) = report else { return Sent::Settled(Err(failure)) };
        let count = (!was_in_doubt.load(SeqCst)).then_some(0);
        let sent = Box::pin(self.confirm(signed, read, &failure, report, count, deadline)).await;
        if let Sent::Settled(agreed) = &sent {
            self.objects().shared(object).saw(ordinal(agreed).unwrap_or(0));
        }
        sent
    }

    /// Submits a failed call to the other endpoints in turn, until two agree on its outcome. The
    /// endpoint at `index` has sent the last error, `reported`. If another endpoint confirms that,
    /// or there is no other, the outcome is `failure`. The call stays open if no two agree. A
    /// success needs no second endpoint, unless it contradicts a conclusive error. `silent` counts
    /// the earlier attempts without a reply, and is `None` if there is any other doubt.
    async fn confirm(
        &self,
        signed: &SignedOperation,
        read: impl Fn(Value) -> Result<Outcome>,
        failure: &Error,
        (index, reported): (usize, Error),
        silent: Option<usize>,
        deadline: Instant,
    ) -> Sent {
        let mut others: VecDeque<_> = self.other_endpoints(index).into_iter().collect();
        if others.is_empty() {
            return Sent::Settled(Err(failure.clone()));
        }
        let params = json!({ "operation": hex::encode(signed.to_bytes()) });
        // One fault cannot silence two other endpoints, so their silence is an outage. A conclusive
        // failure is still there after it, so keep asking until the deadline.
        let is_patient = others.len() > 1 && is_conclusive(&reported);
        let end =
            if is_patient { deadline } else { deadline.min(Instant::now() + CONFIRM_TIMEOUT) };
        let mut is_disputed = is_conclusive(&reported);
        let mut is_in_doubt = silent.is_none() || is_disputed;
        let (mut seen, mut silent) = (vec![verdict(&Err(reported))], silent.unwrap_or(0));
        let mut is_alone = true;
        let mut asked = FuturesUnordered::new();
        while Instant::now() < end {
            if let Some(other) = others.pop_front() {
                let left = end.saturating_duration_since(Instant::now());
                let hurried = if others.is_empty() { CONFIRM_TIMEOUT } else { ASIDE_TIMEOUT };
                let limit = left.min(if is_patient { PATIENT_TIMEOUT } else { hurried });
                let reply = self.call_aside(other, "smt_submitOperation", &params, limit);
                asked.push(async move { (other, reply.await) });
            }
            let next = if is_patient && !others.is_empty() {
                // All endpoints of a busy shard are late, so a late reply has to count too.
                let Ok(next) = tokio::time::timeout(ASIDE_TIMEOUT, asked.next()).await else {
                    continue;
                };
                next
            } else {
                asked.next().await
            };
            let Some((other, reply)) = next else { break };
            let outcome = reply.and_then(&read);
            let (error, found) = (outcome.as_ref().err(), verdict(&outcome));
            if error.is_none() && !is_disputed {
                return Sent::Settled(outcome);
            }
            is_alone &= error.is_some_and(|error| error.is(&["timeout", "unreachable"]));
            if is_patient && error.is_some_and(|error| error.retryable) {
                others.push_back(other);
                tokio::time::sleep(CONFIRM_PAUSE).await;
                continue;
            }
            if error.is_some_and(is_declined) {
                continue;
            }
            if error.is_some_and(|error| error.is(&["closed", "timeout"])) {
                silent = silent.saturating_add(1);
                continue;
            }
            // A rejection shows nothing once the call is in doubt. It also needs one more
            // confirmation for each endpoint that has received the call and stayed silent.
            let agreeing = seen.iter().filter(|earlier| **earlier == found).count();
            let counts = (!is_in_doubt && agreeing > silent) || error.is_none_or(is_conclusive);
            is_in_doubt |= !error.is_some_and(is_turned_away);
            is_disputed |= error.is_some_and(is_conclusive);
            match seen.iter().position(|earlier| counts && *earlier == found) {
                Some(0) => return Sent::Settled(Err(failure.clone())),
                Some(_) => {
                    return Sent::Settled(outcome.map_err(|why| Error { retryable: false, ..why }));
                }
                None => seen.push(found),
            }
        }
        let mut unknown = outcome_unknown(signed, failure);
        if is_alone {
            unknown.message = format!(
                "one endpoint has refused the call, but no other could be reached to confirm it, \
                 so it may have run or may still run: {failure}"
            );
        }
        Sent::Open(unknown)
    }
}

/// Returns the parts of an outcome on which two endpoints must agree.
fn verdict(outcome: &Result<Outcome>) -> Result<Outcome, (String, bool, Option<u64>, bool)> {
    outcome.clone().map_err(|error| {
        let is_final = is_turned_away(&error) || !error.retryable;
        (error.kind.clone(), error.refused, error.number("ordinal"), is_final)
    })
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

/// Returns whether the endpoint refused to accept a call, because nobody pays for it or because it
/// failed the trial run for guests.
fn is_turned_away(error: &Error) -> bool {
    (error.is(&["no_gas", "rate_used_up"]) || error.details.contains_key("tried"))
        && error.number("ordinal").is_none()
}

/// Returns whether an endpoint has neither taken nor judged a call. A full mempool (`held`) does
/// not show that, because it may have evicted the call after passing it on.
fn is_declined(error: &Error) -> bool {
    error.is(&["behind", "overloaded", "rate_limited", "unreachable"])
        && !error.details.contains_key("held")
}

/// Returns whether an error reports that the call has run or can never run. Any other error, such
/// as a follower's `unknown_object`, does not rule out that an earlier attempt has succeeded.
fn is_conclusive(error: &Error) -> bool {
    error.number("ordinal").is_some() || error.is(&["operation_expired", "seq_used"])
}

/// Returns the ordinal of a call that has run, whether it has succeeded or failed.
fn ordinal(outcome: &Result<Outcome>) -> Option<u64> {
    outcome.as_ref().map_or_else(|error| error.number("ordinal"), |outcome| Some(outcome.ordinal))
}

/// Builds the error `outcome_unknown` for a signed call. The error is not retryable, because
/// calling again would sign a second call.
fn outcome_unknown(signed: &SignedOperation, cause: &Error) -> Error {
    let details =
        [("id", signed.operation.id().0.to_hex()), ("operation", hex::encode(signed.to_bytes()))];
    let details = details.into_iter().chain([("cause", cause.kind.clone())]);
    let text = format!("no node has told whether the call has run: {cause}");
    Error {
        details: details.map(|(name, value)| (name.to_owned(), value)).collect(),
        ..Error::new("outcome_unknown", text)
    }
}
