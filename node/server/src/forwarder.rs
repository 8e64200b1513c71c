//! Forwards requests to other replicas and serves theirs, as JSON over libp2p.

pub(crate) mod homes;
pub(crate) mod queues;
pub(crate) mod shuffle;
pub(crate) mod witnesses;

use crate::forwarder::witnesses::{Enough, Witnesses};
use crate::payments::accounts::Local;
use crate::payments::receipts::Wanted;
use crate::payments::submit::after;
use crate::peers::state::Turns;
use crate::router::access::OfShard;
use crate::viewer;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::{RawValue, to_raw_value};
use smt_api::check::Check;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::for_each_method;
use smt_api::methods::{self, Forwarding, MethodDef, ReadObject, SubmitOperation, SubmitTransactions};
use smt_api::schema::{self, IDS_PER_CALL_MAX};
use smt_api::wire::{Hex32, HexBytes};
use smt_gossip::{Bytes, PeerId, RequestError};
use smt_replica::ingress::Forwarded;
use smt_replica::peers::discovery::Ask;
use smt_replica::peers::forwarded::{
    ACTIVITY, ADDRESSES, Answer, CHANGES, CREDITED, Call, EVALUATE, FOR_FOLLOWERS, PROVEN, RECEIPTS, TIME_TO_FINAL,
    TIMED, WAIT_CREDITED, WaitCredited, decode, encode,
};
use smt_replica::seat::candidates::Progress;
use smt_replica::sync;
use smt_types::message::NodeId;
use smt_types::{Canonical as _, ReplicaIndex, ShardAddress};
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use tokio::time::Instant;
use tracing::debug;

/// Extra time for transmission.
const MARGIN: Duration = Duration::from_secs(2);

/// How long a follower pauses before it tries the next replica.
const RETRY_PAUSE: Duration = Duration::from_millis(5);

/// How often a follower asks all replicas of a shard before it gives up.
const FOLLOWER_ROUNDS: u32 = 20;

/// Time limit for their requests. They do not wait here, but ask again ([`crate::payments::bulk`]).
const OTHER_PEERS_PATIENCE: Duration = Duration::from_secs(2);

/// Maximum number of requests answered for other replicas at a time; others are refused as overloaded.
const ANSWERS_MAX: usize = 4096;

/// Requests that wait at another replica.
const WAITING: [&str; 3] = [SubmitTransactions::NAME, SubmitOperation::NAME, WAIT_CREDITED];

/// Requests that go to the next replica if one is not ready for them: it has accepted nothing. All do if it is behind.
const PASSED_ON: [&str; 5] = [SubmitTransactions::NAME, SubmitOperation::NAME, ReadObject::NAME, EVALUATE, CHANGES];

impl Local {
    /// Answers a method from the local replica, unless that is too far behind for it.
    pub(crate) async fn answer_here<M: OfShard>(&self, params: M::Params) -> Result<M::Reply, RpcError> {
        self.guard::<M>(false, M::answer(self, params)).await
    }

    /// Has a replica of `shard` answer a method.
    pub(crate) async fn forward<M: MethodDef>(
        &self,
        shard: ShardAddress,
        params: &M::Params,
        patience: Duration,
    ) -> Result<M::Reply, RpcError> {
        self.ask_shard(shard, M::NAME, params, patience).await
    }

    /// Returns the first answer of a replica of `shard` that passes `check`. One replica's error does not end the search, so the method
    /// must be safe to repeat.
    pub(crate) async fn forward_checked<M: MethodDef, T>(
        &self,
        shard: ShardAddress,
        params: &M::Params,
        patience: Duration,
        check: impl Fn(M::Reply) -> Option<T>,
    ) -> Result<T, RpcError> {
        self.ask_witnesses(shard, M::NAME, params, patience, Enough::Any, check).await?.best(|_| 0)
    }

    /// Asks the replicas of `shard` until `enough` answers have passed `check`, or an honest one must be among those that refuse.
    pub(crate) async fn ask_witnesses<P: Serialize, R: DeserializeOwned, T>(
        &self,
        shard: ShardAddress,
        method: &str,
        params: &P,
        patience: Duration,
        enough: Enough,
        check: impl Fn(R) -> Option<T>,
    ) -> Result<Witnesses<T>, RpcError> {
        let committee = self.view.network.committee(shard).ok_or_else(|| unknown_shard(shard))?;
        let mut witnesses = Witnesses::new(enough, committee.size(), committee.quorum());
        let take = |answer: Result<R, RpcError>| witnesses.add(answer.map(&check)).then_some(());
        if let Err(unanswered) = self.ask_replicas(shard, method, params, patience, false, take).await {
            witnesses.add(Err(unanswered));
        }
        Ok(witnesses)
    }

    /// Hands payments to their shard without waiting for a stage, if as many requests wait there as may. A payer's later
    /// payments may be among those, and they wait for these.
    pub(crate) async fn forward_payments(&self, shard: ShardAddress, payments: &[HexBytes], patience: Duration) {
        let node = NodeId { shard, replica: self.handle.node().replica };
        if self.queues.to(node, self.handle.node().is_follower()).available_permits() > 0 {
            return;
        }
        let (wait, timeout_ms) = (Some(schema::WaitFor::Received), None);
        let params = schema::SubmitTransactions { payments: payments.to_vec(), wait, timeout_ms };
        // Whatever the answer is, the request that waits gets it too.
        let any = |_: Result<schema::SubmittedAll, RpcError>| Some(());
        drop(self.ask_replicas(shard, SubmitTransactions::NAME, &params, patience, false, any).await);
    }

    /// Asks the replicas of `shard` one after another until one answers. Those that are behind are the last resort: what they have may be
    /// true, and still old.
    pub(crate) async fn ask_shard<P: Serialize, R: DeserializeOwned>(
        &self,
        shard: ShardAddress,
        method: &str,
        params: &P,
        patience: Duration,
    ) -> Result<R, RpcError> {
        self.ask_replicas(shard, method, params, patience, WAITING.contains(&method), Some).await?
    }

    /// Passes at most one answer of each replica to `take`, until that returns something.
    async fn ask_replicas<P: Serialize, R: DeserializeOwned, T>(
        &self,
        shard: ShardAddress,
        method: &str,
        params: &P,
        patience: Duration,
        is_waiting: bool,
        mut take: impl FnMut(Result<R, RpcError>) -> Option<T>,
    ) -> Result<T, RpcError> {
        let mut body = encode(method, params, viewer::current(), true)?;
        let committee = self.view.network.committee(shard).ok_or_else(|| unknown_shard(shard))?;
        let order = || asking_order(self.handle.node().replica, committee.size()).enumerate();
        self.handle.visits.reach(shard).await;
        let (mut last, mut answered) = (None, Vec::new());
        let started = Instant::now();
        let is_follower = self.handle.node().is_follower();
        let answer_time = if is_follower && is_waiting { patience.min(OTHER_PEERS_PATIENCE) } else { patience };
        // Followers are often refused, so a follower repeats the round until its client gives up.
        let rounds = if is_follower { FOLLOWER_ROUNDS } else { 1 };
        // A replica that answers nothing stays busy, so the wait for room is shared out over the rounds.
        let turn = patience.checked_div(rounds).unwrap_or(patience);
        let (mut is_any_behind, mut is_any_busy, mut may_be_submitted) = (false, false, false);
        for (round, (attempt, replica)) in (0..=rounds).flat_map(|round| order().map(move |next| (round, next))) {
            // A slow answer does not end the first round, or one replica could use up the time and silence its shard.
            let is_late = is_follower && round > 0 && started.elapsed() >= patience;
            if is_late || (round == rounds && !is_any_behind) {
                break;
            }
            if round > 0 && attempt == 0 && is_any_behind {
                body = encode(method, params, viewer::current(), false)?;
            }
            let node = NodeId { shard, replica };
            if round == 0 && attempt > 0 {
                self.handle.visits.reach_another(node).await;
            }
            let Some(peer) = self.handle.visits.connected_peer(node).filter(|_| !answered.contains(&replica)) else {
                continue;
            };
            let until = after(turn.min(patience.saturating_sub(started.elapsed())));
            let queue = is_waiting.then(|| self.queues.to(node, is_follower));
            let sent = self.send_when_free(peer, &body, queue.as_deref(), until, answer_time).await;
            let is_busy = sent == Err(RequestError::Busy);
            is_any_busy |= is_busy;
            match sent.map(|answer| decode(&answer)) {
                Ok(Err(error))
                    if error.kind == ErrorKind::Behind
                        || (error.kind == ErrorKind::ShardUnavailable && PASSED_ON.contains(&method)) =>
                {
                    is_any_behind |= error.kind == ErrorKind::Behind;
                    last = Some(error.message);
                }
                Ok(answer) => {
                    if let Some(taken) = take(answer) {
                        return Ok(taken);
                    }
                    answered.push(replica);
                    last = Some(format!("the answer of {node} is invalid or unconfirmed"));
                }
                Err(error) => {
                    may_be_submitted |= is_waiting && !is_busy;
                    last = Some(error.to_string());
                }
            }
            if is_busy && started.elapsed() >= patience {
                break;
            }
            if is_follower {
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        }
        // This kind promises that nothing was kept.
        if is_any_busy && !may_be_submitted {
            return Err(RpcError::new(
                ErrorKind::Overloaded,
                format!("too many requests to shard {shard} are running"),
            ));
        }
        let why = last.unwrap_or_else(|| "none is connected".to_owned());
        Err(RpcError::new(ErrorKind::ShardUnavailable, format!("no replica of shard {shard} answers: {why}")))
    }

    /// Sends a request once the peer and the `queue` have room for it. Fails with `Busy` if they have none by `until`.
    async fn send_when_free(
        &self,
        peer: PeerId,
        body: &Bytes,
        queue: Option<&Semaphore>,
        until: Instant,
        patience: Duration,
    ) -> Result<Bytes, RequestError> {
        let _permit = match queue {
            Some(queue) => Some(tokio::time::timeout_at(until, queue.acquire()).await.map_err(|_| RequestError::Busy)?),
            None => None,
        };
        let wait_max = until.saturating_duration_since(Instant::now());
        self.handle.swarm().request_when_free(peer, body.clone(), wait_max, patience.saturating_add(MARGIN)).await
    }

    /// Asks one replica, if it is connected.
    pub(crate) async fn ask_replica<P: Serialize, R: DeserializeOwned>(
        &self,
        node: NodeId,
        method: &str,
        params: &P,
        patience: Duration,
    ) -> Result<R, RpcError> {
        let unavailable = |why: String| RpcError::new(ErrorKind::ShardUnavailable, format!("replica {node}: {why}"));
        let peer = self.handle.visits.connected_peer(node).ok_or_else(|| unavailable("not connected".to_owned()))?;
        let body = encode(method, params, viewer::current(), false)?;
        let answer = self.handle.swarm().request(peer, body, patience).await;
        decode(&answer.map_err(|error| unavailable(error.to_string()))?)
    }
}

/// Each replica of a committee once. Nodes begin at their own index, which spreads the load.
pub(crate) fn asking_order(own: ReplicaIndex, size: usize) -> impl Iterator<Item = ReplicaIndex> {
    (0..=u8::MAX).take(size).cycle().skip(own.0.into()).take(size).map(ReplicaIndex)
}

/// Answers forwarded calls from the local replica alone. They are work for clients, so they run on the runtime `clients`, within its limits.
pub(crate) fn answerer(local: Arc<Local>, clients: Handle) -> impl Fn(Forwarded) + Send + Sync {
    let permits = Arc::new(Semaphore::new(ANSWERS_MAX));
    let turns = Turns::default();
    move |forwarded: Forwarded| {
        if let Some(ask) = sync::Ask::decode(&forwarded.body) {
            return turns.answer(local.handle.clone(), local.view.clock, ask, forwarded);
        }
        let Ok(permit) = permits.clone().try_acquire_owned() else {
            // Dropping the slot tells the sender at once.
            return;
        };
        let (handle, local) = (&local.handle, local.clone());
        let _runtime = clients.enter();
        handle.spawn(async move {
            if let Some(progress) = Progress::decode(&forwarded.body) {
                local.seat_service.note_progress(progress);
                // The candidate may be gone.
                forwarded.reply.send(Bytes::new()).ok();
                return;
            }
            let patience = if forwarded.is_guest { OTHER_PEERS_PATIENCE } else { Duration::MAX };
            let answer = match serde_json::from_slice::<Call>(&forwarded.body) {
                Ok(call) if forwarded.is_guest && !is_for_followers(&call.method) => Answer::Error(RpcError::new(
                    ErrorKind::UnknownMethod,
                    format!("{} is not answered for guests", call.method),
                )),
                Ok(call) => {
                    match tokio::time::timeout(patience, viewer::scope(call.viewer(), answer_method(&local, &call)))
                        .await
                    {
                        Ok(Ok(value)) => Answer::Result(value),
                        Ok(Err(error)) => Answer::Error(error),
                        Err(_) => Answer::Error(RpcError::new(
                            ErrorKind::Timeout,
                            "no answer within the time limit for peers outside the committees",
                        )),
                    }
                }
                Err(error) => Answer::Error(RpcError::new(ErrorKind::InvalidRequest, error.to_string())),
            };
            let body = serde_json::to_vec(&answer).unwrap_or_default();
            if let Err(error) = forwarded.reply.send(Bytes::from(body)) {
                debug!(%error, "cannot send an answer");
            }
            drop(permit);
        });
    }
}

/// Whether followers may ask it: what they need to serve their clients. Not payments' proofs, each of which may read a whole epoch:
/// a follower has those of its own shard.
fn is_for_followers(method: &str) -> bool {
    FOR_FOLLOWERS.contains(&method) || methods::find(method).is_some_and(|row| row.forwarding == Forwarding::Followers)
}

fn params<P: DeserializeOwned>(text: &RawValue) -> Result<P, RpcError> {
    serde_json::from_str(text.get()).map_err(|error| invalid(error.to_string()))
}

/// Parameters within the limits that the endpoint sets for clients. A peer may have skipped that check.
fn checked<P: Check + DeserializeOwned>(text: &RawValue) -> Result<P, RpcError> {
    let params: P = params(text)?;
    params.check().map_err(invalid)?;
    Ok(params)
}

fn unknown_shard(shard: ShardAddress) -> RpcError {
    RpcError::new(ErrorKind::UnknownShard, format!("there is no shard {shard}"))
}

fn invalid(text: impl Into<String>) -> RpcError {
    RpcError::new(ErrorKind::InvalidParams, text)
}

fn reply<R: Serialize>(reply: &R) -> Result<Box<RawValue>, RpcError> {
    to_raw_value(reply).map_err(|error| RpcError::new(ErrorKind::Internal, error.to_string()))
}

fn not_answered(method: &str) -> RpcError {
    RpcError::new(ErrorKind::UnknownMethod, format!("{method} is not answered for other replicas"))
}

/// Answers a method of the table, if it is one that is forwarded.
macro_rules! answer_method {
    (Never, $local:ident, $def:ident, $call:ident) => {
        Err(not_answered(methods::$def::NAME))
    };
    ($forwarding:ident, $local:ident, $def:ident, $call:ident) => {{
        let answer = methods::$def::answer($local, checked(&$call.params)?);
        reply(&$local.guard::<methods::$def>($call.only_if_fresh, answer).await?)
    }};
}

macro_rules! answer_methods {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $forwarding:ident, $needs:ident, $params:ty => $reply:ty,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr, $errors:expr, $summary:literal;)*
        }
        server { $($ignored:tt)* }
    ) => {
        /// Answers a forwarded call.
        async fn answer_method(local: &Local, call: &Call) -> Result<Box<RawValue>, RpcError> {
            match call.method.as_str() {
                $($name => answer_method!($forwarding, local, $def, call),)*
                _ => local.answer_internal(call).await,
            }
        }
    };
}
for_each_method!(answer_methods);

impl Local {
    /// Answers a call that only nodes make, and that is therefore not in the method table.
    async fn answer_internal(&self, call: &Call) -> Result<Box<RawValue>, RpcError> {
        if call.only_if_fresh || call.method == WAIT_CREDITED {
            self.check_fresh()?;
        }
        match call.method.as_str() {
            ADDRESSES => reply(&params::<Ask>(&call.params)?.answer(&self.view.records).map_err(invalid)?),
            EVALUATE => reply(&self.evaluate(params(&call.params)?).await?),
            CHANGES => reply(&self.serve_changes(params(&call.params)?).await?),
            ACTIVITY => reply(&self.serve_activity(params(&call.params)?).await?),
            TIMED => reply(&self.timed().await),
            TIME_TO_FINAL => reply(&self.time_to_final(&params(&call.params)?)),
            PROVEN => reply(&self.list_proofs(&params(&call.params)?)?),
            CREDITED => {
                let epoch = self.credited_epoch(&params::<Hex32>(&call.params)?.into()).await;
                if epoch.is_none() && !call.only_if_fresh {
                    self.check_fresh()?;
                }
                reply(&epoch.map(|epoch| epoch.0))
            }
            RECEIPTS => {
                let asked = checked::<schema::ByIds>(&call.params)?;
                let wanted: Vec<_> = asked.ids.into_iter().map(|id| Wanted { id: id.into(), slot: None }).collect();
                let receipts = self.receipts(&wanted).await.into_iter();
                let bytes = receipts.map(|receipt| receipt.ok().map(|receipt| HexBytes(receipt.to_bytes())));
                reply(&bytes.collect::<Vec<_>>())
            }
            WAIT_CREDITED => {
                let request = params::<WaitCredited>(&call.params)?;
                if request.ids.len() > IDS_PER_CALL_MAX {
                    return Err(invalid("too many ids"));
                }
                reply(&self.wait_credited(&request).await)
            }
            other => Err(not_answered(other)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_follower_too_asks_every_replica() {
        let order = |own, size| asking_order(own, size).map(|replica| replica.0).collect::<Vec<_>>();
        let follower = NodeId::follower(ShardAddress::ROOT).replica;
        assert_eq!(order(ReplicaIndex(1), 3), [1, 2, 0]);
        assert_eq!(order(follower, 3), [0, 1, 2]);
        assert_eq!(order(follower, 9), [3, 4, 5, 6, 7, 8, 0, 1, 2]);
    }
}
