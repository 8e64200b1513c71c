//! Forwards calls that this node cannot answer itself to the replicas of a shard.
//!
//! Usually a call goes only to the replica that was quickest last time. If that replica fails, or
//! takes more than a few round trips, the call also goes to the next replica. All attempts share
//! the deadline of the client's request. No replica gets a call twice, because retrying is left to
//! the client.
//!
//! A *query* is a read with a short time limit. A *waiting call*, such as a submitted payment, can
//! wait at the replica until the client's deadline. Calls share their network requests
//! ([`tunnel`]), so a call that waits uses only memory, which counts against its client's limit.
//!
//! A replica that was sent a call and has not declined it may have acted on the call, so the client
//! must not be told that the call had no effect.

mod failures;
mod hedged;
mod homes;
mod preference;
mod quorum_read;
mod tunnel;

pub(crate) use failures::is_permanent;
pub(crate) use quorum_read::Enough;

use crate::context::{self, after};
use crate::lock;
use crate::node::Node;
use failures::{Failures, is_confirmed};
use futures::future::{BoxFuture, join_all};
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use hedged::Hedged;
use homes::Homes;
use preference::{AnswerKind, Preference};
use quorum_read::QuorumRead;
use serde::Serialize;
use serde::de::DeserializeOwned;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{self, MethodDef};
use smt_consensus::timeouts::Wait;
use smt_gossip::PeerId;
use smt_replica::peers::forwarded::Answer;
use smt_types::message::NodeId;
use smt_types::{ReplicaIndex, ShardAddress};
use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout_at};
use tunnel::Tunnel;

/// Time limit for a query. It is shorter than a request's, so that a silent shard leaves time to
/// ask another one.
const QUERY_TIMEOUT: Duration = Duration::from_secs(3);

/// How long to keep waiting for an answer after the deadline. If a payment is unfinished at the
/// deadline, the replica reports its progress at that moment, and this answer needs time to arrive.
const GRACE: Duration = Duration::from_secs(2);

/// The errors with which a replica declines a call. The replica has kept nothing of the call, and
/// another replica may accept it.
const DECLINED: [ErrorKind; 3] =
    [ErrorKind::Behind, ErrorKind::Overloaded, ErrorKind::ShardUnavailable];

/// How long a query that needs several replicas waits for one that is not connected yet.
const CONNECT_WAIT: Duration = Duration::from_secs(1);

/// How long to wait for the other recipients of a call that an honest replica has refused.
const REFUSED_WAIT: Duration = Duration::from_secs(1);

pub(crate) struct Request {
    method: &'static str,
    params: Vec<u8>,
    deadline: Instant,
    is_query: bool,
    /// The time that a healthy replica may take on top of a few round trips. After that, the next
    /// replica is asked too.
    expected: Duration,
    /// The number of replicas that have been sent the call and have not declined it, and so may
    /// have acted on it.
    recipients: AtomicUsize,
}

impl Request {
    pub(crate) fn of<M: MethodDef>(params: &M::Params) -> Request {
        Request::query(M::NAME, params)
    }

    pub(crate) fn query(method: &'static str, params: &impl Serialize) -> Request {
        Request { is_query: true, ..Request::waiting(method, params).within(QUERY_TIMEOUT) }
    }

    pub(crate) fn waiting(method: &'static str, params: &impl Serialize) -> Request {
        // Encoding fails only for maps with non-string keys. The parameters would then be empty,
        // which the replica refuses.
        Request::new(method, serde_json::to_vec(params).unwrap_or_default())
    }

    pub(crate) fn new(method: &'static str, params: Vec<u8>) -> Request {
        let (deadline, expected) = (context::deadline(), Duration::ZERO);
        Request { method, params, deadline, is_query: false, expected, recipients: 0.into() }
    }

    pub(crate) fn within(self, limit: Duration) -> Request {
        Request { deadline: context::deadline().min(after(limit)), ..self }
    }

    pub(crate) fn expecting(self, expected: Duration) -> Request {
        Request { expected, ..self }
    }

    pub(crate) fn recipients(&self) -> usize {
        self.recipients.load(Ordering::Relaxed)
    }

    /// Classifies the answer that the client will get. Its kind decides which replica later calls
    /// go to first.
    fn classify(&self, answer: &Answer) -> AnswerKind {
        let is_verified =
            || methods::find(self.method).is_some_and(|spec| spec.is_verified_by_client);
        // Test for success and not for an error, because a Byzantine replica could disguise an
        // error with white space.
        match (answer.outcome.starts_with(br#"{"Ok""#), self.is_query) {
            (true, true) if !is_verified() => AnswerKind::Believed,
            (true, _) => AnswerKind::Doubtful,
            (false, true) => AnswerKind::Failed,
            (false, false) => AnswerKind::Refused,
        }
    }
}

pub(crate) struct Forwarder {
    node: Node,
    tunnels: Mutex<HashMap<PeerId, Arc<Tunnel>>>,
    preference: Mutex<Preference>,
    /// Hashes calls with a secret key, so that nobody can displace a chosen call from `preference`.
    hasher: RandomState,
    pub(crate) homes: Homes,
}

impl Forwarder {
    pub(crate) fn new(node: Node) -> Forwarder {
        let homes = Homes::new(node.id().shard);
        Forwarder {
            node,
            tunnels: Mutex::default(),
            preference: Mutex::default(),
            hasher: RandomState::new(),
            homes,
        }
    }

    pub(crate) async fn forward<M: MethodDef>(
        &self,
        shard: ShardAddress,
        params: &M::Params,
    ) -> Result<M::Reply, RpcError> {
        self.ask_shard(shard, &Request::of::<M>(params)).await
    }

    /// Returns the first well-formed answer from a replica of `shard`. A permanent error counts
    /// only once an honest replica has reported it. Several replicas may receive the call, so it
    /// must be idempotent.
    pub(crate) async fn ask_shard<R: DeserializeOwned>(
        &self,
        shard: ShardAddress,
        request: &Request,
    ) -> Result<R, RpcError> {
        self.ask_shard_checked(shard, request, |_| true, |_| Vec::new()).await
    }

    /// Does the same as `ask_shard`, but ignores a reply unless it `is_valid`. If the call is a
    /// batch, `errors` lists the error of each item of a reply.
    pub(crate) async fn ask_shard_checked<R: DeserializeOwned>(
        &self,
        shard: ShardAddress,
        request: &Request,
        is_valid: impl Fn(&R) -> bool,
        errors: fn(&R) -> Vec<Option<&RpcError>>,
    ) -> Result<R, RpcError> {
        let mut failures = Failures::new(self.liars(shard));
        let accept = |answer: &Answer| match serde_json::from_slice(&answer.outcome).ok()? {
            Ok(reply) if !is_valid(&reply) => None,
            outcome => failures.believe(outcome, errors),
        };
        let believed = self.ask_replicas(shard, request, accept).await;
        believed.or_else(|unanswered| failures.mildest().ok_or(unanswered))?
    }

    /// Forwards a query about history. Replicas may have pruned different numbers of old epochs, so
    /// their replies can differ.
    ///
    /// Asks one replica after another until a reply is complete. If none is, returns the reply that
    /// reaches furthest back. `missed` returns the number of early epochs that a reply leaves out.
    pub(crate) async fn ask_for_longest_past<R: DeserializeOwned>(
        &self,
        shard: ShardAddress,
        request: &Request,
        missed: impl Fn(&R) -> u64,
    ) -> Result<R, RpcError> {
        let is_not_kept = |outcome: &Result<R, RpcError>| {
            matches!(outcome, Err(error)
                if error.kind == ErrorKind::NotAvailable)
        };
        // The lowest rank is best. A reply beats the error `pruned`, which beats `not_available`
        // (the replica keeps no such history). Any other error that is believed ends the search.
        let rank = |outcome: &Result<R, RpcError>| match outcome {
            Ok(reply) => (missed(reply), false),
            Err(error) if error.kind == ErrorKind::Pruned || is_not_kept(outcome) => {
                (u64::MAX, is_not_kept(outcome))
            }
            Err(_) => (0, false),
        };
        let (mut outcomes, mut failures) = (Vec::new(), Failures::new(self.liars(shard)));
        let accept = |answer: &Answer| {
            let mut outcome = serde_json::from_slice(&answer.outcome).ok()?;
            if rank(&outcome).0 == 0 {
                outcome = failures.believe(outcome, |_| Vec::new())?;
            }
            outcomes.push(outcome);
            outcomes.last().filter(|outcome| rank(outcome).0 == 0).map(drop)
        };
        let unanswered = self.ask_replicas(shard, request, accept).await.err();
        // Report `not_available` only if all replicas have answered. A silent replica may keep what
        // the others lack, and then the client should retry.
        let others = self.committee(shard)?.0.saturating_sub(self.node.is_replica_of(shard).into());
        let have_all_answered = outcomes.len() >= others;
        // Report `pruned` only if an honest replica lacks the data too.
        if outcomes.len() <= self.liars(shard) {
            outcomes.retain(|outcome| outcome.is_ok() || rank(outcome).0 == 0);
        }
        let best = outcomes
            .into_iter()
            .filter(|outcome| have_all_answered || !is_not_kept(outcome))
            .min_by_key(rank);
        best.or(unanswered.map(Err)).expect("the search has ended with an answer or with an error")
    }

    /// Forwards a call that one replica may refuse while another accepts it. An error for which
    /// `is_refusal` holds is returned only once every recipient of the call has refused it. If a
    /// recipient stays silent, the outcome is unknown, and the client's retry begins elsewhere.
    pub(crate) async fn offer<R: DeserializeOwned>(
        &self,
        shard: ShardAddress,
        request: &Request,
        is_refusal: impl Fn(&RpcError) -> bool,
    ) -> Result<R, RpcError> {
        let mut refusals_needed = self.committee(shard)?.1.max(self.liars(shard).saturating_add(1));
        let refused = Notify::new();
        let mut failures = Failures::new(self.liars(shard));
        let accept = |answer: &Answer| {
            let outcome: Result<R, RpcError> = serde_json::from_slice(&answer.outcome).ok()?;
            let has_other_recipients = outcome.as_ref().is_err_and(&is_refusal)
                && request.recipients.fetch_sub(1, Ordering::Relaxed) > 1;
            refusals_needed = refusals_needed.saturating_sub(usize::from(has_other_recipients));
            if refusals_needed == 0 {
                refused.notify_one();
            }
            failures.believe(outcome, |_| Vec::new()).filter(|_| !has_other_recipients)
        };
        let given_up = async {
            refused.notified().await;
            sleep(REFUSED_WAIT).await;
            let text = "some have refused the call, but one that has it is silent";
            unanswered(shard, request, vec![RpcError::new(ErrorKind::ShardUnavailable, text)])
        };
        tokio::select! {
            outcome = self.ask_replicas(shard, request, accept) => outcome?,
            error = given_up => Err(error),
        }
    }

    /// Returns the first answer of a replica of `shard` that passes `check`. One replica's error
    /// does not end the search.
    pub(crate) async fn forward_checked<M: MethodDef, T>(
        &self,
        shard: ShardAddress,
        params: &M::Params,
        check: impl Fn(M::Reply) -> Option<T>,
    ) -> Result<T, RpcError> {
        self.quorum_read(shard, &Request::of::<M>(params), Enough::Any, check).await?.best(|_| 0)
    }

    /// Asks the replicas of `shard` until `enough` answers have passed `check`, or until so many
    /// have returned the same error that one of them must be honest.
    pub(crate) async fn quorum_read<R: DeserializeOwned, T>(
        &self,
        shard: ShardAddress,
        request: &Request,
        enough: Enough,
        check: impl Fn(R) -> Option<T>,
    ) -> Result<QuorumRead<T>, RpcError> {
        let mut read = QuorumRead::new(enough, self.committee(shard)?.1, self.liars(shard));
        let accept = |answer: &Answer| read.add(answer.decode().map(&check)).then_some(());
        // No single replica decides this read, so a retry need not begin at another replica.
        if let Err(unanswered) = self.ask_in_turn(shard, request, None, accept).await {
            read.add(Err(unanswered));
        }
        Ok(read)
    }

    /// Sends a query to all replicas of `shard` at once. Returns the first 2f + 1 replies, where f
    /// replicas may be Byzantine, so most of them are honest. A triad is asked as usual, because
    /// its f is 0. An error counts once it [`is_confirmed`].
    pub(crate) async fn ask_honest_majority<R: DeserializeOwned>(
        &self,
        shard: ShardAddress,
        request: &Request,
    ) -> Result<Vec<R>, RpcError> {
        let (_, one_honest) = self.committee(shard)?;
        if !self.may_lie(shard) {
            return self.ask_shard(shard, request).await.map(|reply| vec![reply]);
        }
        let visits = &self.node.handle.visits;
        visits.reach(shard).await;
        let mut attempts = FuturesUnordered::new();
        for node in self.node.view.network.seats(shard) {
            attempts.push(async move {
                visits.reach_replica(node).await;
                if visits.connected_peer(node).is_none() {
                    sleep(CONNECT_WAIT).await;
                }
                self.ask_patiently::<R>(node, request).await
            });
        }
        let (mut replies, mut errors) = (Vec::new(), Vec::<RpcError>::new());
        while let Some(outcome) = attempts.next().await {
            match outcome {
                Ok(reply) => replies.push(reply),
                Err(error) => {
                    errors.push(error.clone());
                    if is_confirmed(&errors, &error, one_honest, self.liars(shard))
                        && !DECLINED.contains(&error.kind)
                    {
                        return Err(error);
                    }
                }
            }
            if replies.len() >= one_honest.saturating_mul(2).saturating_sub(1) {
                return Ok(replies);
            }
        }
        let busy =
            errors.into_iter().find(|error| error.kind == ErrorKind::Overloaded && error.retryable);
        let text = format!("too few replicas of shard {shard} answer");
        Err(busy.unwrap_or_else(|| RpcError::new(ErrorKind::ShardUnavailable, text)))
    }

    pub(crate) async fn ask_replica<R: DeserializeOwned>(
        &self,
        node: NodeId,
        request: &Request,
    ) -> Result<R, RpcError> {
        self.send(node, request, Duration::ZERO).await?.decode()
    }

    /// Asks one replica, and waits for `GRACE` beyond the deadline, so that an answer sent right at
    /// the deadline still arrives.
    pub(crate) async fn ask_patiently<R: DeserializeOwned>(
        &self,
        node: NodeId,
        request: &Request,
    ) -> Result<R, RpcError> {
        self.send(node, request, GRACE).await?.decode()
    }

    /// Calls `ask` for shard after shard until a call succeeds, or else returns the errors of all
    /// shards. The order is `likely`, this node's [district](smt_consensus::topology::district),
    /// then distant shards.
    pub(crate) async fn search<'a, T>(
        &self,
        likely: Option<ShardAddress>,
        ask: impl Fn(ShardAddress) -> BoxFuture<'a, Result<T, RpcError>>,
    ) -> Result<T, Vec<RpcError>> {
        let mut errors = Vec::new();
        for (shards, is_distant) in self.homes.search_order(likely).into_iter().zip([false, true]) {
            if is_distant {
                // Dial all distant shards at once. If they were dialled one after another, waiting
                // for unreachable shards would use up the request's time.
                self.reach_all(&shards).await;
            }
            let mut attempts =
                Hedged::new(shards.into_iter().map(&ask).collect(), self.hedge_delay(), usize::MAX);
            while let Some(answer) = attempts.next().await {
                match answer {
                    Ok(found) => return Ok(found),
                    Err(error) => errors.push(error),
                }
            }
        }
        Err(errors)
    }

    pub(crate) async fn reach_all(&self, shards: &[ShardAddress]) {
        join_all(shards.iter().map(|shard| self.node.handle.visits.reach(*shard))).await;
    }

    /// Calls `ask_in_turn` for an answer that one replica decides. If that replica may be
    /// Byzantine, the call is remembered, so that the client's retry reaches another one.
    async fn ask_replicas<T>(
        &self,
        shard: ShardAddress,
        request: &Request,
        accept: impl FnMut(&Answer) -> Option<T>,
    ) -> Result<T, RpcError> {
        let call = self
            .may_lie(shard)
            .then(|| self.hasher.hash_one((shard, request.method, &request.params)));
        self.ask_in_turn(shard, request, call, accept).await
    }

    /// Asks the replicas of `shard`, and passes each answer to `accept` until `accept` returns
    /// `Some`. Answers from replicas that lag behind their shard are passed last, because those
    /// answers may be outdated. If `call` is given, the request is remembered under that hash, so
    /// that a retry can begin elsewhere.
    async fn ask_in_turn<T>(
        &self,
        shard: ShardAddress,
        request: &Request,
        call: Option<u64>,
        mut accept: impl FnMut(&Answer) -> Option<T>,
    ) -> Result<T, RpcError> {
        let (size, one_honest) = self.committee(shard)?;
        self.node.handle.visits.reach(shard).await;
        let first = lock(&self.preference).first(shard, call).unwrap_or(self.node.id().replica);
        let mut pending: Vec<ReplicaIndex> = asking_order(first, size).collect();
        let slow = lock(&self.preference).slow(shard, Instant::now());
        pending.sort_by_key(|replica| Some(*replica) == slow);
        let attempt = |replica: ReplicaIndex| async move {
            let began = Instant::now();
            let sent = self.send(NodeId { shard, replica }, request, GRACE).await;
            (replica, sent, began.elapsed())
        };
        let attempts = pending.iter().map(|replica| attempt(*replica).boxed()).collect();
        let mut attempts =
            Hedged::new(attempts, self.hedge_delay().saturating_add(request.expected), one_honest);
        let (mut outdated, mut errors, mut is_quickest) = (Vec::new(), Vec::new(), true);
        while let Some((replica, sent, took)) = attempts.next().await {
            // This replica has answered quickly, so the one that was asked earlier and is still
            // silent counts as slow.
            if let Some(overtaken) = pending.first().filter(|earliest| **earliest != replica)
                && sent.is_ok()
                && took < self.hedge_delay()
            {
                lock(&self.preference).mark_slow(shard, *overtaken, Instant::now());
            }
            pending.retain(|other| *other != replica);
            match sent {
                Ok(answer) if answer.is_behind => outdated.push(answer),
                Ok(answer) => {
                    if std::mem::take(&mut is_quickest) && replica != first {
                        lock(&self.preference).prefer(shard, replica);
                    }
                    if let Some(taken) = accept(&answer) {
                        if let Some((call, next)) = call.zip(asking_order(replica, size).nth(1)) {
                            let answer_kind = request.classify(&answer);
                            lock(&self.preference).record(
                                shard,
                                call,
                                [replica, next],
                                answer_kind,
                            );
                        }
                        return Ok(taken);
                    }
                }
                Err(error) => errors.push(error),
            }
        }
        if let Some(taken) = outdated.iter().find_map(accept) {
            return Ok(taken);
        }
        // The replicas of an ended network never return, so the client should not wait for them.
        if request.recipients() == 0 {
            self.node.check_not_ended()?;
        }
        Err(unanswered(shard, request, errors))
    }

    /// Sends a call to one replica, and waits for the answer until `grace` after the call's
    /// deadline. Returns `Err` if no answer arrives or the replica declines the call. Any other
    /// error of the replica is returned inside the `Answer`.
    async fn send(
        &self,
        node: NodeId,
        request: &Request,
        grace: Duration,
    ) -> Result<Answer, RpcError> {
        let silent =
            |why| RpcError::new(ErrorKind::ShardUnavailable, format!("replica {node} {why}"));
        self.node.handle.visits.reach_another(node).await;
        let peer = self
            .node
            .handle
            .visits
            .connected_peer(node)
            .ok_or_else(|| silent("is not connected"))?;
        let limit = request.deadline.checked_add(grace).filter(|limit| *limit > Instant::now());
        let limit = limit.ok_or_else(|| silent("was not asked, because the time is over"))?;
        let tunnel = self.tunnel(peer);
        let permit =
            if request.is_query { tunnel.await_permit(request.deadline).await? } else { None };
        let answer =
            tunnel.enqueue(request.method, request.params.clone(), request.deadline, permit)?;
        request.recipients.fetch_add(1, Ordering::Relaxed);
        let answer =
            timeout_at(limit, answer).await.map_err(|_| silent("has not answered in time"))?;
        let answer = answer.map_err(|_| silent("has not answered"))?;
        if let Some(error) = answer.error().filter(|error| DECLINED.contains(&error.kind)) {
            request.recipients.fetch_sub(1, Ordering::Relaxed);
            return Err(error);
        }
        Ok(answer)
    }

    /// Returns the tunnel to `peer`, opening it if necessary.
    fn tunnel(&self, peer: PeerId) -> Arc<Tunnel> {
        let mut tunnels = lock(&self.tunnels);
        if !tunnels.contains_key(&peer) {
            // Drop the tunnels of disconnected peers, which have no wire version.
            tunnels.retain(|peer, _| self.node.handle.swarm().version(peer).is_some());
        }
        tunnels
            .entry(peer)
            .or_insert_with(|| Arc::new(Tunnel::open(&self.node.handle, peer)))
            .clone()
    }

    /// Returns the size n of a shard's committee, and n − quorum + 1. Any set of that many replicas
    /// includes one that is honest and running.
    fn committee(&self, shard: ShardAddress) -> Result<(usize, usize), RpcError> {
        let unknown =
            || RpcError::new(ErrorKind::InvalidParams, format!("there is no shard {shard}"));
        let committee = self.node.view.network.committee(shard).ok_or_else(unknown)?;
        Ok((
            committee.size(),
            committee.size().saturating_sub(committee.quorum()).saturating_add(1),
        ))
    }

    pub(crate) fn may_lie(&self, shard: ShardAddress) -> bool {
        self.liars(shard) > 0
    }

    /// Returns how many replicas of `shard` may be Byzantine while it stays safe. A permanent error
    /// has no proof, so it is believed only if more replicas than that report it.
    fn liars(&self, shard: ShardAddress) -> usize {
        self.node.view.network.committee(shard).map_or(0, |committee| committee.liars_max())
    }

    fn hedge_delay(&self) -> Duration {
        self.node.handle.timeout(Wait::Forwarded)
    }
}

fn unanswered(shard: ShardAddress, request: &Request, mut errors: Vec<RpcError>) -> RpcError {
    // These errors promise the client that the call had no effect, so pass them on only if no
    // replica may have acted on it.
    let is_refusal = |error: &RpcError| {
        matches!(error.kind, ErrorKind::Overloaded | ErrorKind::RateLimited) && error.retryable
    };
    if let Some(at) = errors.iter().position(is_refusal).filter(|_| request.recipients() == 0) {
        return errors.swap_remove(at);
    }
    let why =
        errors.pop().map_or_else(|| "their answers are invalid".to_owned(), |error| error.message);
    let outcome = if request.recipients() > 0 { ", so the outcome is unknown" } else { "" };
    RpcError::new(
        ErrorKind::ShardUnavailable,
        format!("no replica of shard {shard} answers{outcome}: {why}"),
    )
}

/// Returns each replica of a committee once, beginning with `first`. A node that does not know the
/// quickest replica yet passes its own index as `first`, which spreads the load of different nodes
/// over the committee.
fn asking_order(first: ReplicaIndex, size: usize) -> impl Iterator<Item = ReplicaIndex> {
    (0..=u8::MAX).take(size).cycle().skip(first.0.into()).take(size).map(ReplicaIndex)
}

/// Rotates a list of nodes or shards to a random start, so that no node is always the first to be
/// asked.
pub(crate) fn shuffled<T>(mut nodes: Vec<T>) -> impl Iterator<Item = T> {
    let draw =
        getrandom::u32().ok().and_then(|draw| usize::try_from(draw).ok()).unwrap_or_default();
    let first = draw.checked_rem(nodes.len()).unwrap_or_default();
    nodes.rotate_left(first);
    nodes.into_iter()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_follower_too_asks_every_replica() {
        let order =
            |own, size| asking_order(own, size).map(|replica| replica.0).collect::<Vec<_>>();
        let follower = NodeId::follower(ShardAddress::ROOT).replica;
        assert_eq!(order(ReplicaIndex(1), 3), [1, 2, 0]);
        assert_eq!(order(follower, 3), [0, 1, 2]);
        assert_eq!(order(follower, 9), [3, 4, 5, 6, 7, 8, 0, 1, 2]);
    }

    #[test]
    fn a_call_that_a_replica_may_have_is_never_reported_as_overloaded() {
        let (request, busy) =
            (Request::new("", Vec::new()), RpcError::new(ErrorKind::Overloaded, "busy"));
        assert_eq!(unanswered(ShardAddress::ROOT, &request, vec![busy.clone()]), busy);
        let forged = busy.clone().retryable(false);
        assert!(unanswered(ShardAddress::ROOT, &request, vec![forged]).retryable);
        request.recipients.store(1, Ordering::Relaxed);
        let error = unanswered(ShardAddress::ROOT, &request, vec![busy]);
        assert!(
            error.kind == ErrorKind::ShardUnavailable
                && error.message.contains("outcome is unknown"),
            "{error}"
        );
    }
}
