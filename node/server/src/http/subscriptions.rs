//! The subscriptions of a connection.

use super::frames::Data;
use crate::lock;
use futures::task::AtomicWaker;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::memory::{Charge, Share};
use smt_api::schema::{AnswerEvent, Event, Notification, Topic};
use smt_api::subscription::{Delivery, EventSource, Version};
use smt_api::wire::{Decimal, HexBytes};
use smt_types::patch::{self, Frame};
use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::task::{Wake, Waker};

/// Answers up to this length are always sent, because the memory that a subscription is charged for covers one. Bytes.
const SHORT: usize = 1 << 10;

/// The memory of an idle subscription, about.
const SUBSCRIPTION_BYTES: usize = 2 << 10;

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

/// Lists one subscription as ready.
struct Signal(Arc<Ready>, u64);

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        lock(&self.0.ids).push_back(self.1);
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
    /// Each with its memory. It is `None` until the reply with its id is written.
    active: BTreeMap<u64, (Option<Active>, Charge)>,
}

impl Subscriptions {
    /// Reserves a subscription and returns its id.
    ///
    /// # Errors
    /// `too_many_subscriptions` if the connection has `max` of them, or its client has no more memory.
    pub(crate) fn reserve(&self, max: usize, memory: &Share) -> Result<u64, RpcError> {
        let too_many = |text| RpcError::new(ErrorKind::TooManySubscriptions, text).with("max", max);
        let mut table = lock(&self.table);
        if table.active.len() >= max {
            return Err(too_many(format!("this connection already has {max} subscriptions, the maximum")));
        }
        let charge = memory.take(SUBSCRIPTION_BYTES).map_err(|error| too_many(error.message))?;
        table.issued = table.issued.wrapping_add(1);
        let id = table.issued;
        table.active.insert(id, (None, charge));
        Ok(id)
    }

    /// Ends a subscription. Returns whether it existed.
    pub(crate) fn remove(&self, id: u64) -> bool {
        let mut table = lock(&self.table);
        let has_existed = table.active.remove(&id).is_some();
        if has_existed {
            lock(&self.ready.ids).retain(|other| *other != id);
        }
        has_existed
    }

    /// Starts a reserved subscription, unless it was removed meanwhile.
    pub(super) fn start(&self, start: Start) {
        if let Some((entry, _)) = lock(&self.table).active.get_mut(&start.id) {
            lock(&self.ready.ids).push_back(start.id);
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
            let id = lock(&self.ready.ids).pop_front()?;
            let mut table = lock(&self.table);
            let Some((Some(active), _)) = table.active.get_mut(&id) else { continue };
            let Some(delivery) = active.start.source.take(&active.waker) else { continue };
            let message = active.encode(delivery, memory).map_err(|reason| active.notification(None, Some(reason)));
            drop(table);
            lock(&self.ready.ids).push_back(id);
            return Some(message.unwrap_or_else(|last| {
                self.remove(id);
                last
            }));
        }
    }

    /// Ends all subscriptions and returns their last messages.
    pub(super) fn end(&self) -> Vec<Outgoing> {
        let mut table = lock(&self.table);
        let all = std::mem::take(&mut table.active).into_values().filter_map(|(active, _)| active);
        all.map(|active| active.notification(None, Some("stopping"))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_or_slow_watcher_gets_the_newest_answer_whole() {
        let (table, memory) = (Subscriptions::default(), Share::of(&smt_api::memory::Memory::new(1 << 20, 1)));
        let id = table.reserve(1, &memory).unwrap();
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
    fn subscriptions_take_their_clients_memory_until_they_end() {
        let memory = smt_api::memory::Memory::new(1 << 20, 0);
        let (table, share) = (Subscriptions::default(), Share::of(&memory));
        let ids: Vec<u64> = std::iter::from_fn(|| table.reserve(1_000, &share).ok()).collect();
        assert!((10..100).contains(&ids.len()) && memory.used() == ids.len() * SUBSCRIPTION_BYTES);
        assert!(table.remove(ids[0]) && table.reserve(1_000, &share).is_ok());
        table.end();
        assert_eq!(memory.used(), 0);
    }
}
