//! The subscriptions of a connection.
//!
//! Each one costs the node time, so the limit per connection is not enough. Every connection can have [`GUARANTEED`]. Further ones come
//! from a [`Pool`] that all connections share, of which one address can take only a part.

use super::caller::{Addresses, Client, Entry};
use super::frames::Data;
use futures::task::AtomicWaker;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::memory::{Charge, Share};
use smt_api::schema::{AnswerEvent, Event, Notification, Topic};
use smt_api::subscription::{Delivery, EventSource, Version};
use smt_api::wire::{Decimal, HexBytes};
use smt_types::patch::{self, Frame};
use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Wake, Waker};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Subscriptions that a connection gets whatever other connections do.
const GUARANTEED: usize = 4;

/// The pool is enough for so many addresses that take all they can.
const ADDRESSES: usize = 32;

/// Results and answers up to this length are always sent, even if the client's memory is used up. Bytes.
pub(super) const SHORT: usize = 1 << 10;

/// The subscriptions that all connections share.
#[derive(Debug)]
pub(crate) struct Pool {
    per_connection: usize,
    addresses: Arc<Addresses>,
    free: Arc<Semaphore>,
}

/// One subscription of the pool. Dropping it gives it back.
type Loan = (Option<Entry>, OwnedSemaphorePermit);

impl Pool {
    /// Lets one connection, and one address, have `per_connection` subscriptions.
    pub(crate) fn new(per_connection: usize) -> Pool {
        let all = per_connection.saturating_mul(ADDRESSES).min(Semaphore::MAX_PERMITS);
        Pool { per_connection, addresses: Addresses::new(per_connection), free: Arc::new(Semaphore::new(all)) }
    }

    fn lend(&self, client: Client) -> Result<Loan, RpcError> {
        let max = self.per_connection;
        let of_address = || too_many(format!("this address already has {max} subscriptions, the maximum"), max);
        let of_node = |_| too_many("this node has no room for more subscriptions; try another one".to_owned(), max);
        let entry = if client.is_free { None } else { Some(self.addresses.enter(client.ip).ok_or_else(of_address)?) };
        Ok((entry, self.free.clone().try_acquire_owned().map_err(of_node)?))
    }
}

fn too_many(text: String, max: usize) -> RpcError {
    RpcError::new(ErrorKind::TooManySubscriptions, text).with("max", max)
}

/// A subscription to start after the reply with its id.
#[derive(Debug)]
pub(crate) struct Start {
    pub(crate) id: u64,
    pub(crate) topic: Topic,
    pub(crate) wants_patches: bool,
    pub(crate) source: EventSource,
}

/// A message of a subscription, with the memory held for it.
pub(super) struct Outgoing {
    pub(super) kind: Data,
    pub(super) payload: Vec<u8>,
    pub(super) charge: Option<Charge>,
}

#[derive(Debug)]
struct Active {
    start: Start,
    waker: Waker,
    /// The number of the last answer that was sent.
    sent: Option<u64>,
}

impl Active {
    /// The message for a delivery, or why the subscription ends.
    fn encode(&mut self, delivery: Delivery, memory: &Share) -> Result<Outgoing, &'static str> {
        match delivery {
            Delivery::Event(event, charge) => {
                Ok(Outgoing { charge: Some(charge), ..self.notification(Some(event), None) })
            }
            Delivery::Answer(ordinal, version) => {
                let mut message = self.answer(ordinal, &version);
                if message.payload.len() > SHORT {
                    message.charge = Some(memory.take(message.payload.len()).map_err(|_| "slow_reader")?);
                }
                Ok(message)
            }
            Delivery::End(reason) => Err(reason),
        }
    }

    fn answer(&mut self, ordinal: u64, version: &Version) -> Outgoing {
        let has_previous = self.sent.replace(version.number) == Some(version.number.wrapping_sub(1));
        let (answer, error) = match &version.outcome {
            Ok(answer) if self.start.wants_patches => {
                let shared = version.patch.as_deref().filter(|_| has_previous);
                let patch = shared.map_or_else(|| Cow::Owned(patch::whole(answer)), Cow::Borrowed);
                let payload = Frame { subscription: self.start.id, ordinal, patch: &patch }.to_bytes();
                return Outgoing { kind: Data::Binary, payload, charge: None };
            }
            Ok(answer) => (Some(HexBytes(answer.clone())), None),
            Err(error) => (None, Some(error.clone())),
        };
        self.notification(Some(Event::Answer(Box::new(AnswerEvent { ordinal: Decimal(ordinal), answer, error }))), None)
    }

    fn notification(&self, event: Option<Event>, closed: Option<&str>) -> Outgoing {
        let Start { id, topic, .. } = self.start;
        let params = Notification { subscription: id.to_string(), topic, event, closed: closed.map(ToOwned::to_owned) };
        // Events that are already JSON text are copied as they are.
        let params = serde_json::to_string(&params).unwrap_or_default();
        let text = format!(r#"{{"jsonrpc":"2.0","method":"smt_subscription","params":{params}}}"#);
        Outgoing { kind: Data::Text, payload: text.into_bytes(), charge: None }
    }
}

/// The subscriptions that may have something to send, each at most once. Idle ones cost the connection's task nothing.
#[derive(Debug, Default)]
struct Ready {
    ids: Mutex<VecDeque<u64>>,
    task: AtomicWaker,
}

impl Ready {
    fn ids(&self) -> MutexGuard<'_, VecDeque<u64>> {
        self.ids.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Lists one subscription as ready.
struct Signal(Arc<Ready>, u64);

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        self.0.ids().push_back(self.1);
        self.0.task.wake();
    }
}

/// The subscriptions of a connection.
#[derive(Debug, Default)]
pub(crate) struct Subscriptions {
    table: Mutex<Table>,
    ready: Arc<Ready>,
}

#[derive(Debug, Default)]
struct Table {
    issued: u64,
    /// `None` until the reply with the id is written.
    active: BTreeMap<u64, Option<Active>>,
    /// One for each active subscription beyond the guaranteed ones.
    loans: Vec<Loan>,
}

impl Subscriptions {
    fn lock(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reserves a subscription and returns its id.
    ///
    /// # Errors
    /// `too_many_subscriptions`.
    pub(crate) fn reserve(&self, pool: &Pool, client: Client) -> Result<u64, RpcError> {
        let (mut table, max) = (self.lock(), pool.per_connection);
        if table.active.len() >= max {
            return Err(too_many(format!("this connection already has {max} subscriptions, the maximum"), max));
        }
        if table.active.len() >= GUARANTEED {
            table.loans.push(pool.lend(client)?);
        }
        table.issued = table.issued.wrapping_add(1);
        let id = table.issued;
        table.active.insert(id, None);
        Ok(id)
    }

    /// Ends a subscription. Returns whether it existed.
    pub(crate) fn remove(&self, id: u64) -> bool {
        let mut table = self.lock();
        let has_existed = table.active.remove(&id).is_some();
        if has_existed {
            table.loans.pop();
            self.ready.ids().retain(|other| *other != id);
        }
        has_existed
    }

    /// Starts a reserved subscription, unless it was removed meanwhile.
    pub(super) fn start(&self, start: Start) {
        if let Some(entry) = self.lock().active.get_mut(&start.id) {
            self.ready.ids().push_back(start.id);
            *entry = Some(Active { waker: Arc::new(Signal(self.ready.clone(), start.id)).into(), start, sent: None });
        }
    }

    /// Wakes `task` when there is more to [take](Self::take).
    pub(super) fn register(&self, task: &Waker) {
        self.ready.task.register(task);
    }

    /// The next message. Subscriptions take turns.
    pub(super) fn take(&self, memory: &Share) -> Option<Outgoing> {
        loop {
            let id = self.ready.ids().pop_front()?;
            let mut table = self.lock();
            let Some(Some(active)) = table.active.get_mut(&id) else { continue };
            let Some(delivery) = active.start.source.take(&active.waker) else { continue };
            let message = active.encode(delivery, memory).map_err(|reason| active.notification(None, Some(reason)));
            drop(table);
            self.ready.ids().push_back(id);
            return Some(message.unwrap_or_else(|last| {
                self.remove(id);
                last
            }));
        }
    }

    /// Ends all subscriptions and returns their last messages.
    pub(super) fn end(&self) -> Vec<Outgoing> {
        let mut table = self.lock();
        table.loans.clear();
        let all = std::mem::take(&mut table.active).into_values().flatten();
        all.map(|active| active.notification(None, Some("stopping"))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_or_slow_watcher_gets_the_newest_answer_whole() {
        let (table, memory) = (Subscriptions::default(), Share::of(&smt_api::memory::Memory::new(1 << 20, 1)));
        let id = table.reserve(&Pool::new(1), Client { ip: [127, 0, 0, 1].into(), is_free: true }).unwrap();
        let (sink, source) = smt_api::EventSink::new(1, memory.clone());
        table.start(Start { id, topic: Topic::Answer, wants_patches: true, source });
        for (numbers, patch) in [(3..4, patch::whole(&[3])), (4..5, vec![9]), (5..8, patch::whole(&[7]))] {
            for number in numbers {
                let version = Version { number, outcome: Ok(vec![number as u8]), patch: Some(vec![9]) };
                sink.send_answer(number, Arc::new(version));
            }
            assert_eq!(Frame::parse(&table.take(&memory).unwrap().payload).unwrap().patch, patch);
            assert!(table.take(&memory).is_none());
        }
    }

    #[test]
    fn many_connections_share_a_pool_and_each_keeps_its_guaranteed_subscriptions() {
        let pool = Pool { free: Arc::new(Semaphore::new(400)), ..Pool::new(100) };
        let fill = |address: u8| {
            let (table, client) =
                (Subscriptions::default(), Client { ip: [192, 0, 2, address].into(), is_free: false });
            let ids: Vec<u64> = std::iter::from_fn(|| table.reserve(&pool, client).ok()).collect();
            (table, ids)
        };
        let connections = [1, 1, 1, 2, 3, 4, 5, 6].map(fill);
        assert_eq!(connections.each_ref().map(|(_, ids)| ids.len()), [100, 8, 4, 100, 100, 100, 16, 4]);

        let [(first, ids), (second, _), ..] = &connections;
        assert!(ids.iter().take(3).all(|id| first.remove(*id)));
        assert_eq!(fill(7).1.len(), GUARANTEED + 3);
        second.end();
        assert_eq!(fill(7).1.len(), GUARANTEED + 3 + 4);
    }
}
