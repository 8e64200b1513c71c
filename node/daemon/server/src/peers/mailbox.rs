//! Runs the calls that other nodes have forwarded, and keeps the answers until those nodes collect
//! them.
//!
//! [`forwarded`] describes the protocol.
//!
//! Each calling node has a *mailbox*, which is served by a single task. So a node with many calls
//! is scheduled no more often than a node with few.
//!
//! A guest here is a calling node that is not a replica, such as a follower. Each replica, and each
//! guest's IP address, has a memory [`Share`] for its calls and answers. The calling node divides
//! its limit among its own clients.

use crate::clients::{Party, Payer, Remote, Stopwatch, party};
use crate::context::{Context, after};
use crate::lock;
use crate::queue::Queue;
use crate::router::{Router, failure};
use futures::future::{AbortHandle, AbortRegistration, Abortable};
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::memory::{CALL_BYTES, Charge, Memory, Share};
use smt_api::schema::TIMEOUT_MS_MAX;
use smt_base::host::client_networks;
use smt_gossip::{PeerId, RESPONSE_BYTES_MAX, Responder};
use smt_replica::ingress::Forwarded;
#[cfg(doc)]
use smt_replica::peers::forwarded;
use smt_replica::peers::forwarded::{Answer, Call, HOLD};
use smt_types::Canonical as _;
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::mpsc;

/// The memory for the calls of all replicas together, in bytes. All guests together have a separate
/// pool of the same size. One node can use about a tenth of its pool.
const CALLS_BYTES: usize = 256 << 20;

/// The memory for the answers to all replicas together, and again for those to all guests, in
/// bytes. Answers have their own account, so that long answers cannot keep new calls out.
const ANSWERS_BYTES: usize = 128 << 20;

/// The maximum number of a node's requests that may wait for its task. An honest node has at most
/// two in flight.
const REQUESTS_MAX: usize = 4;

const RESPONSE_BYTES: usize = 1 << 20;

/// The length of the longest answer that fits into a response, in bytes. An oversized response
/// could not be sent, which would fail the calls of all of that node's clients.
const ANSWER_BYTES_MAX: usize = RESPONSE_BYTES_MAX - CALL_BYTES;

/// The time without a request after which a node counts as gone, and its calls are dropped.
const IDLE: Duration = Duration::from_secs(10);

/// How long a call can run past its deadline, so that it can still report how far a payment has
/// progressed.
const GRACE: Duration = Duration::from_secs(1);

const ANSWERS_PER_YIELD: usize = 64;

/// A node, and whether it calls as a guest.
type Caller = (PeerId, bool);

type Request = (Vec<Call>, Responder);

pub(super) struct Mailboxes {
    router: Arc<Router>,
    open: Mutex<HashMap<Caller, mpsc::Sender<Request>>>,
    for_replicas: Accounts,
    for_guests: Accounts,
}

struct Accounts {
    calls: Arc<Memory>,
    answers: Arc<Memory>,
}

impl Accounts {
    fn new() -> Accounts {
        // The 0 means that no caller is guaranteed a minimum of this memory.
        Accounts { calls: Memory::new(CALLS_BYTES, 0), answers: Memory::new(ANSWERS_BYTES, 0) }
    }

    fn used(&self) -> usize {
        self.calls.used().saturating_add(self.answers.used())
    }
}

impl Mailboxes {
    pub(super) fn new(router: Arc<Router>) -> Mailboxes {
        Mailboxes {
            router,
            open: Mutex::default(),
            for_replicas: Accounts::new(),
            for_guests: Accounts::new(),
        }
    }

    pub(super) fn held_bytes(&self) -> usize {
        self.for_replicas.used().saturating_add(self.for_guests.used())
    }

    pub(super) fn deliver(self: &Arc<Self>, request: Forwarded, calls: Vec<Call>) {
        let (caller, mut open) = ((request.from, request.is_guest), lock(&self.open));
        let mailbox = open.entry(caller).or_insert_with(|| {
            let (mailbox, requests) = mpsc::channel(REQUESTS_MAX);
            let memory = if request.is_guest { &self.for_guests } else { &self.for_replicas };
            // A node can create any number of peer ids, so identify a guest by its IP address, and
            // a replica by its seat.
            let network = request.subnet.and_then(|address| client_networks(address).next_back());
            let node = network.map_or_else(|| party(request.seat), |(widest, _)| party(widest));
            let share = |memory| match request.subnet {
                Some(address) => Share::of(memory).for_address(address),
                None => Share::of_known(memory, node),
            };
            let task = self.clone().serve(
                caller,
                node,
                share(&memory.calls),
                share(&memory.answers),
                requests,
            );
            self.router.node.handle.spawn(Box::pin(task));
            mailbox
        });
        drop(mailbox.try_send((calls, request.reply)));
    }

    /// Runs one node's calls, and keeps its newest request open until there are answers to return
    /// or `HOLD` has passed. `node` is the id under which limits apply to the calling node.
    async fn serve(
        self: Arc<Self>,
        caller: Caller,
        node: Party,
        for_calls: Share,
        for_answers: Share,
        mut requests: mpsc::Receiver<Request>,
    ) {
        let (_, is_guest) = caller;
        let mut outbox = Outbox { answers: Queue::new(), memory: for_answers };
        let mut admitted = Admitted::new(for_calls);
        let (mut running, mut held, mut timer) =
            (FuturesUnordered::new(), None, pin!(tokio::time::sleep(IDLE)));
        loop {
            // Calls that were aborted to make room are no longer charged, so they must be gone
            // before new ones come.
            let has_displaced = running.len() > admitted.calls.len();
            tokio::select! {
                Some((calls, reply)) = requests.recv(), if !has_displaced => {
                    if let Some(earlier) = held.replace(reply) {
                        outbox.send(earlier);
                    }
                    timer.as_mut().reset(after(HOLD));
                    for call in calls {
                        let (id, load) = (call.id, call.load);
                        match admitted.admit(load, call.held_bytes()) {
                            Ok((rank, abort)) => running.push(
                                Abortable::new(self.run(call, node, is_guest), abort)
                                    .map(move |answer| (answer.ok(), id, load, rank))
                            ),
                            Err(error) => outbox.fail(call.id, &error),
                        }
                    }
                }
                Some(first) = running.next() => {
                    let ready = std::iter::from_fn(|| running.next().now_or_never()?)
                        .take(ANSWERS_PER_YIELD);
                    for (answer, id, load, rank) in [first].into_iter().chain(ready) {
                        match Option::zip(answer, admitted.calls.remove(&rank)) {
                            Some((answer, (charge, _))) => outbox.push(answer, load, charge),
                            None => outbox.fail(id, &displaced()),
                        }
                    }
                }
                () = &mut timer => {
                    // `deliver` holds the same lock, so no request can arrive between the check for
                    // requests and the removal of the mailbox.
                    let mut open = lock(&self.open);
                    if held.is_none() && requests.is_empty() {
                        open.remove(&caller);
                        return;
                    }
                }
            }
            if let Some(reply) = held.take_if(|_| !outbox.answers.is_empty() || timer.is_elapsed())
            {
                outbox.send(reply);
                timer.as_mut().reset(after(IDLE));
            }
            tokio::task::yield_now().await;
        }
    }

    /// Runs a forwarded call. Any failure, even a panic or a timeout, becomes its answer.
    async fn run(&self, call: Call, node: Party, is_guest: bool) -> Answer {
        let timeout = Duration::from_millis(call.timeout_ms.min(TIMEOUT_MS_MAX).into());
        let remote = Arc::new(Remote {
            node,
            client: call.client,
            load: call.load,
            spent: Stopwatch::default(),
        });
        let payer = Payer::Peer(remote.clone());
        let context =
            Context { viewer: call.viewer, payer: payer.clone(), deadline: Some(after(timeout)) };
        let work = Box::pin(
            context.scope(AssertUnwindSafe(self.router.serve(&call, is_guest)).catch_unwind()),
        );
        let outcome = match tokio::time::timeout(timeout.saturating_add(GRACE), payer.meter(work))
            .await
        {
            Ok(Ok(Ok(reply))) if reply.len() <= ANSWER_BYTES_MAX => reply,
            Ok(Ok(Ok(_))) => {
                let text = format!(
                    "the reply is longer than the {ANSWER_BYTES_MAX} bytes that can be forwarded: \
                     ask for less"
                );
                failure(
                    &RpcError::new(ErrorKind::ResponseTooLarge, text).with("max", ANSWER_BYTES_MAX),
                )
            }
            Ok(Ok(Err(error))) => failure(&error),
            Ok(Err(_panic)) => failure(&RpcError::new(
                ErrorKind::Internal,
                "the replica has failed with an internal error",
            )),
            Err(_) => failure(&RpcError::new(
                ErrorKind::Timeout,
                "the replica has not finished the call in time",
            )),
        };
        let spent_us = u32::try_from(remote.spent.read().as_micros()).unwrap_or(u32::MAX);
        Answer { id: call.id, outcome, is_behind: self.router.node.behind().is_some(), spent_us }
    }
}

/// The order in which calls are displaced, highest first: by their client's load including the call
/// itself, and then by age.
type Rank = (usize, Reverse<u64>);

struct Admitted {
    calls: BTreeMap<Rank, (Charge, AbortHandle)>,
    memory: Share,
    count: u64,
}

impl Admitted {
    fn new(memory: Share) -> Admitted {
        Admitted { calls: BTreeMap::new(), memory, count: 0 }
    }

    /// Reserves `bytes` for a call whose client has this `load`. If memory is short, it aborts the
    /// calls of a higher rank. Otherwise calls that only wait could keep all of the node's other
    /// clients out.
    ///
    /// # Errors
    /// `overloaded` if that does not make enough room.
    fn admit(&mut self, load: u32, bytes: usize) -> Result<(Rank, AbortRegistration), RpcError> {
        self.count = self.count.wrapping_add(1);
        let rank = ((load as usize).saturating_add(bytes / CALL_BYTES), Reverse(self.count));
        let charge = loop {
            match self.memory.take(bytes) {
                Ok(charge) => break charge,
                Err(error) => {
                    let highest = self.calls.last_entry().filter(|call| *call.key() > rank);
                    let (_charge, call) = highest.ok_or(error)?.remove();
                    call.abort();
                }
            }
        };
        let (handle, registration) = AbortHandle::new_pair();
        self.calls.insert(rank, (charge, handle));
        Ok((rank, registration))
    }
}

/// Returns the error for a call that had to make room. The call may have taken effect, so the error
/// must not be `overloaded`, which promises that it has not.
fn displaced() -> RpcError {
    RpcError::new(
        ErrorKind::Timeout,
        "the replica has stopped waiting for the outcome, because too many calls wait",
    )
}

struct Outbox {
    answers: Queue<(Answer, Option<Charge>)>,
    memory: Share,
}

impl Outbox {
    /// Queues an answer. A short answer is covered by `charge`, the memory of its call.
    ///
    /// A long answer needs its own memory. It gets a weight, which is its length times `load`, the
    /// amount of work that its client has in progress here. If memory runs out, the heaviest
    /// answers are dropped. So a client that requests many long answers at once loses its own
    /// answers, and not those of others.
    fn push(&mut self, answer: Answer, load: u32, charge: Charge) {
        let bytes = answer.outcome.len();
        if bytes <= CALL_BYTES {
            return self.answers.push(bytes, (answer, Some(charge)));
        }
        let weight = bytes.saturating_mul(load.max(1) as usize);
        // The call has already taken effect, so the error must not be `overloaded`, which promises
        // that it has not.
        let dropped = RpcError::new(
            ErrorKind::Timeout,
            "the answer was dropped, because too many long ones wait",
        );
        loop {
            if let Ok(charge) = self.memory.take(bytes) {
                return self.answers.push_weighted(bytes, weight, (answer, Some(charge)));
            }
            match self.answers.pop_heavier_than(weight) {
                Some((heavier, _)) => self.fail(heavier.id, &dropped),
                None => return self.fail(answer.id, &dropped),
            }
        }
    }

    /// Queues an error as the answer to call `id`, without charging memory for it. Such errors
    /// cannot pile up, because each response carries away more of them than one request can cause.
    fn fail(&mut self, id: u64, error: &RpcError) {
        let answer = Answer { id, outcome: failure(error), is_behind: false, spent_us: 0 };
        self.answers.push(answer.outcome.len(), (answer, None));
    }

    fn send(&mut self, reply: Responder) {
        let answers: Vec<Answer> = self
            .answers
            .take(RESPONSE_BYTES, usize::MAX)
            .into_iter()
            .map(|(answer, _)| answer)
            .collect();
        if let Err(error) = reply.send(answers.to_bytes().into()) {
            tracing::debug!(%error, "cannot send an answer");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_calls_make_room_for_those_of_a_client_with_less_load() {
        let mut admitted = Admitted::new(Share::of(&Memory::new(1 << 20, 0)));
        let mut admit = |load| admitted.admit(load, CALL_BYTES).ok().map(|call| call.1.handle());
        let greedy: Vec<_> = (1..1_000).map_while(&mut admit).collect();
        assert!(greedy.len() < 32 && !greedy.iter().any(AbortHandle::is_aborted));
        assert!(admit(1).is_some());
        assert_eq!(greedy.iter().position(AbortHandle::is_aborted), Some(greedy.len() - 1));
        // If every call comes from another client, the oldest ones make room.
        let crowd: Vec<_> = (0..100).map(|_| admit(1).unwrap()).collect();
        assert_eq!(crowd.iter().position(|call| !call.is_aborted()), Some(100 - greedy.len()));
    }

    #[test]
    fn a_client_with_many_long_answers_loses_its_own_and_delays_no_longer_one_of_another() {
        let memory = Memory::new(ANSWERS_BYTES, 0);
        let mut outbox = Outbox { answers: Queue::new(), memory: Share::of(&memory) };
        let mut push = |id: u32, load, bytes| {
            let answer =
                Answer { id: id.into(), outcome: vec![b' '; bytes], is_behind: false, spent_us: 0 };
            outbox.push(answer, load, Share::of(&memory).take(CALL_BYTES).unwrap());
        };
        (1..=200).for_each(|id| push(id, id, 256 << 10));
        push(0, 1, 1 << 20);
        (201..=400).for_each(|id| push(id, id, 256 << 10));
        let first = outbox.answers.take(3 << 20, usize::MAX);
        let kept = first.iter().map(|(answer, _)| answer).filter(|answer| answer.error().is_none());
        assert!(kept.map(|answer| answer.id).any(|id| id == 0) && first.len() > 300);
    }
}
