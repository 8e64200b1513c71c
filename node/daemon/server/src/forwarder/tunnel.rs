//! Carries the calls that this node forwards to one replica, and brings their answers back, by the
//! protocol of [`forwarded`].
//!
//! The replica does not rate-limit this node's clients, so the tunnel limits their use of the
//! replica's memory and CPU time.
//!
//! **Memory.** The replica keeps a call in memory until it has answered. For that long, the call
//! counts against its client's share of the tunnel's memory limit, even if the client has
//! disconnected.
//!
//! **CPU time.** Each answer reports the CPU time used, which is then charged to the client. But a
//! client could send many expensive queries before the first charge arrives. So each query needs
//! one of the client's few permits. Further queries wait here, and are refused if the earlier
//! queries have exceeded the client's rate limit.

use crate::clients::{Budget, Payer};
use crate::context::{self, after};
use crate::lock;
use crate::queue::Queue;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use ipnet::IpNet;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::memory::{CALL_BYTES, Charge, Memory, Share};
use smt_gossip::{PeerId, REQUEST_BYTES_MAX, SwarmHandle};
use smt_replica::ReplicaHandle;
use smt_replica::peers::forwarded::{self, Answer, CALLS_MAX, Call};
use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio::time::{Instant, timeout_at};

/// The memory that the calls of this node's clients share at a replica, in bytes. Three quarters of
/// it fit into what the replica grants to one node, and the rest is the last reserve of [`Memory`].
/// Beyond its grant, the replica ends the calls of the busiest clients, so the reserve does not
/// stay full.
const MEMORY_BYTES: usize = 32 << 20;

/// The maximum number of queries that one IPv4 address or IPv6 /48 can have running at a replica.
/// The limit applies separately to queries for clients' calls and for their subscriptions.
const QUERIES_MAX: usize = 32;

/// The maximum number of network requests in flight to the replica. The replica holds one request
/// open until it has answers to return. A second request brings new calls, and makes the replica
/// respond to the first.
const REQUESTS_MAX: usize = 2;

/// The time limit for a network request. It covers the time for which the replica keeps the request
/// open ([`forwarded::HOLD`]), and the transfer of a long answer.
const REQUEST_LIMIT: Duration = Duration::from_secs(10);

/// How long to wait before sending a request, if this node already has the maximum number of other
/// requests open to the replica.
const BUSY_LIMIT: Duration = Duration::from_secs(1);

/// An upper bound on the bytes that a call takes in a request, besides its parameters.
const ENVELOPE_BYTES: usize = 128;

/// The maximum CPU time that a client is charged for one call. The cap is needed because the
/// replica reports the time, and the replica may be faulty.
const SPENT_MAX: Duration = Duration::from_millis(100);

/// A *tunnel* carries this node's forwarded calls to one replica. Its task ends when it is dropped
/// or this node stops.
pub(super) struct Tunnel {
    /// The channel is unbounded, but `memory` limits what is put into it.
    calls: mpsc::UnboundedSender<(Call, Pending)>,
    memory: Arc<Memory>,
    own: Share,
    /// The permits of each client, by its IP network and the kind of work (calls or subscriptions).
    permits: Mutex<HashMap<(IpNet, Budget), Arc<Semaphore>>>,
}

struct Pending {
    reply: oneshot::Sender<Answer>,
    deadline: Instant,
    payer: Payer,
    since: Instant,
    _charge: Charge,
    _permit: Option<OwnedSemaphorePermit>,
}

impl Tunnel {
    pub(super) fn open(handle: &ReplicaHandle, peer: PeerId) -> Tunnel {
        let (calls, queued) = mpsc::unbounded_channel();
        handle.spawn(run(handle.swarm().clone(), peer, queued));
        // With 0 connections, `Memory` keeps a reserve for clients that hold little, instead of a
        // guarantee per connection.
        let memory = Memory::new(MEMORY_BYTES, 0);
        Tunnel { calls, own: Share::of(&memory), memory, permits: Mutex::default() }
    }

    /// Waits until the client of the current request has a free permit, and returns the permit.
    /// Returns `None` for the node's own queries and for clients without limits, which need no
    /// permit.
    ///
    /// # Errors
    /// `overloaded` if no permit is free by the deadline, and `rate_limited` if the client has used
    /// too much CPU time.
    pub(super) async fn await_permit(
        &self,
        deadline: Instant,
    ) -> Result<Option<OwnedSemaphorePermit>, RpcError> {
        let payer = context::payer();
        let Some(account) = payer.account() else { return Ok(None) };
        let permit = timeout_at(deadline, self.permits_of(account).acquire_owned()).await;
        let busy = || {
            RpcError::new(
                ErrorKind::Overloaded,
                format!("this client has {QUERIES_MAX} queries under way"),
            )
        };
        payer.check()?;
        Ok(permit.map_err(|_| busy())?.ok())
    }

    fn permits_of(&self, account: (IpNet, Budget)) -> Arc<Semaphore> {
        let mut permits = lock(&self.permits);
        if permits.len() == permits.capacity() {
            // Remove idle clients before the table has to grow. Reserving spare room afterwards
            // keeps this scan rare.
            permits.retain(|_, permits| Arc::strong_count(permits) > 1);
            let busy = permits.len();
            permits.reserve(busy);
        }
        permits.entry(account).or_insert_with(|| Arc::new(Semaphore::new(QUERIES_MAX))).clone()
    }

    /// Queues a call on behalf of the running request, and returns the receiver for its answer. The
    /// call keeps its `permit` until it is answered. The receiver fails if the answer is lost.
    ///
    /// # Errors
    /// `overloaded` if the client's calls fill its share of the tunnel's memory, and
    /// `request_too_large` if the call does not fit into a network request.
    pub(super) fn enqueue(
        &self,
        method: &str,
        params: Vec<u8>,
        deadline: Instant,
        permit: Option<OwnedSemaphorePermit>,
    ) -> Result<oneshot::Receiver<Answer>, RpcError> {
        if params.len().saturating_add(ENVELOPE_BYTES) > REQUEST_BYTES_MAX {
            let text = format!(
                "the parameters have {} bytes, which is too long to be forwarded",
                params.len()
            );
            return Err(RpcError::new(ErrorKind::RequestTooLarge, text));
        }
        let (payer, (reply, answer)) = (context::payer(), oneshot::channel());
        let share = payer
            .client()
            .map_or_else(|| self.own.clone(), |client| client.memory.within(&self.memory));
        // Express the client's unanswered work as a number of short calls. An overloaded replica
        // serves the clients with the lowest load first.
        let load =
            u32::try_from(share.held().div_ceil(CALL_BYTES).saturating_add(1)).unwrap_or(u32::MAX);
        // The replica learns a pseudonym for the client's IP network, and the client's login.
        let (client, viewer) = (payer.widest_party(), context::viewer());
        let call =
            Call { id: 0, method: method.to_owned(), params, timeout_ms: 0, load, client, viewer };
        let pending = Pending {
            reply,
            deadline,
            payer,
            since: Instant::now(),
            _charge: share.take(call.held_bytes())?,
            _permit: permit,
        };
        // If the task has ended, dropping the call fails the receiver.
        drop(self.calls.send((call, pending)));
        Ok(answer)
    }
}

struct Calls {
    unsent: Queue<(Call, Pending)>,
    sent: HashMap<u64, Pending>,
    /// The counter for call ids. It starts at a random value, so that answers to calls from before
    /// a restart of this node match no new call.
    next_id: u64,
    next_sweep: Instant,
}

/// Runs the tunnel's task until the tunnel is dropped. Sends the queued calls to `peer`, and keeps a
/// request open while any call awaits its answer.
async fn run(
    swarm: SwarmHandle,
    peer: PeerId,
    mut queued: mpsc::UnboundedReceiver<(Call, Pending)>,
) {
    let next_id = getrandom::u64().unwrap_or_default();
    let mut calls =
        Calls { unsent: Queue::new(), sent: HashMap::new(), next_id, next_sweep: Instant::now() };
    let (mut requests, mut new) = (FuturesUnordered::new(), Vec::new());
    loop {
        let needs_collecting =
            |calls: &Calls, under_way: usize| under_way == 0 && !calls.sent.is_empty();
        while requests.len() < REQUESTS_MAX
            && (!calls.unsent.is_empty() || needs_collecting(&calls, requests.len()))
        {
            let body = forwarded::encode_request(calls.next_request());
            requests.push(swarm.request_when_free(peer, body, BUSY_LIMIT, REQUEST_LIMIT));
        }
        tokio::select! {
            count = queued.recv_many(&mut new, CALLS_MAX) => {
                if count == 0 {
                    return;
                }
                for (call, pending) in new.drain(..) {
                    calls
                        .unsent
                        .push(call.params.len().saturating_add(ENVELOPE_BYTES), (call, pending));
                }
            }
            Some(response) = requests.next() => match response
                .ok()
                .and_then(|body| forwarded::decode_response(&body))
            {
                Some(answers) => calls.deliver(answers),
                // The lost response may have contained the answer to any call, so fail them all.
                None => calls.sent.clear(),
            },
        }
    }
}

impl Calls {
    fn next_request(&mut self) -> Vec<Call> {
        let taken = self.unsent.take(REQUEST_BYTES_MAX, CALLS_MAX);
        let wanted = taken.into_iter().filter(|(_, pending)| !pending.reply.is_closed());
        let numbered = wanted.map(|(call, pending)| {
            let left = pending.deadline.saturating_duration_since(Instant::now());
            self.next_id = self.next_id.wrapping_add(1);
            self.sent.insert(self.next_id, pending);
            Call {
                id: self.next_id,
                timeout_ms: u32::try_from(left.as_millis()).unwrap_or(u32::MAX),
                ..call
            }
        });
        numbered.collect()
    }

    fn deliver(&mut self, answers: Vec<Answer>) {
        for answer in answers {
            // Binding `_permit` keeps the permit until the client has been charged, so that its
            // next query sees the charge.
            let Some(Pending { reply, payer, since, _permit, .. }) = self.sent.remove(&answer.id)
            else {
                continue;
            };
            payer.spend(
                Duration::from_micros(answer.spent_us.into()).min(since.elapsed()).min(SPENT_MAX),
            );
            // The client may be gone, or another replica may have been faster.
            drop(reply.send(answer));
        }
        // A faulty replica may never answer a call, so drop overdue calls once a second.
        if self.next_sweep <= Instant::now() {
            self.sent.retain(|_, pending| pending.deadline.elapsed() < REQUEST_LIMIT);
            self.sent.shrink_to_fit();
            self.next_sweep = after(Duration::from_secs(1));
        }
    }
}
