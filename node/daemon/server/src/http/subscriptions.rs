//! The subscriptions of one WebSocket connection, and the encoding of their messages.
//!
//! The node's services put events, or the changing answers of a watched getter, into a
//! subscription's [`EventSource`], and the connection's task takes them out here. Answers that
//! change together are sent as one group of messages, so that the client can apply them at once.

use super::frames::Data;
use crate::lock;
use futures::task::AtomicWaker;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::memory::{Charge, Share};
use smt_api::schema::{AnswerEvent, Event, Notification, Topic};
use smt_api::subscription::{Delivery, EventSource, Outlet, Version};
use smt_api::wire::{Decimal, HexBytes};
use smt_types::patch::{self, Frame};
use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::task::{Wake, Waker};

/// The length in bytes up to which a single answer is sent without a memory charge. The memory
/// charged for the subscription itself covers one such answer.
const UNCHARGED_BYTES_MAX: usize = 1 << 10;

/// The approximate memory of an idle subscription, in bytes.
const SUBSCRIPTION_BYTES: usize = 2 << 10;

/// A subscription that starts once the reply that announces its id has been written.
#[derive(Debug)]
pub(crate) struct Start {
    pub(crate) id: u64,
    pub(crate) topic: Topic,
    pub(crate) wants_patches: bool,
    pub(crate) source: EventSource,
}

pub(super) struct Outgoing {
    pub(super) kind: Data,
    pub(super) payload: Vec<u8>,
    pub(super) charge: Option<Charge>,
}

#[derive(Debug)]
struct Active {
    start: Start,
    waker: Waker,
    sent: Option<u64>,
}

impl Active {
    /// Encodes a delivery as a message, or returns the reason why the subscription ends. `has_more`
    /// tells the client that another message of the same group follows.
    fn encode(
        &mut self,
        delivery: Delivery,
        memory: &Share,
        has_more: bool,
    ) -> Result<Outgoing, &'static str> {
        match delivery {
            Delivery::Event(event, charge) => Ok(Outgoing {
                charge: Some(charge),
                ..self.notification(Some(event), None, has_more)
            }),
            Delivery::Answer(ordinal, version) => {
                let mut message = self.answer(ordinal, &version, has_more);
                if has_more || message.payload.len() > UNCHARGED_BYTES_MAX {
                    message.charge =
                        Some(memory.take(message.payload.len()).map_err(|_| "slow_reader")?);
                }
                Ok(message)
            }
            Delivery::End(reason) => Err(reason),
        }
    }

    /// A client that wants patches gets a getter's answer as a binary frame. The frame has a patch
    /// if `version` offers one against the answer last sent, or else the whole answer. Other
    /// clients get a JSON notification. A getter's error is always sent as JSON.
    fn answer(&mut self, ordinal: u64, version: &Version, has_more: bool) -> Outgoing {
        let previous = self.sent.replace(version.number);
        let (answer, error) = match &version.outcome {
            Ok(answer) if self.start.wants_patches => {
                let shared = version.patch.as_ref().filter(|(base, _)| Some(*base) == previous);
                let patch = shared.map_or_else(
                    || Cow::Owned(patch::whole(answer)),
                    |(_, patch)| Cow::Borrowed(patch),
                );
                let payload =
                    Frame { has_more, subscription: self.start.id, ordinal, patch: &patch }
                        .to_bytes();
                return Outgoing { kind: Data::Binary, payload, charge: None };
            }
            Ok(answer) => (Some(HexBytes(answer.clone())), None),
            Err(error) => (None, Some(error.clone())),
        };
        let event =
            Event::Answer(Box::new(AnswerEvent { ordinal: Decimal(ordinal), answer, error }));
        self.notification(Some(event), None, has_more)
    }

    fn notification(&self, event: Option<Event>, closed: Option<&str>, has_more: bool) -> Outgoing {
        let Start { id, topic, .. } = self.start;
        let (closed, more) = (closed.map(ToOwned::to_owned), has_more.then_some(true));
        let params = Notification { subscription: id.to_string(), topic, event, closed, more };
        let params = serde_json::to_string(&params).unwrap_or_default();
        let text = format!(r#"{{"jsonrpc":"2.0","method":"smt_subscription","params":{params}}}"#);
        Outgoing { kind: Data::Text, payload: text.into_bytes(), charge: None }
    }
}

/// The *ready list*: the ids of the subscriptions that may have something to send, each listed at
/// most once. The connection's task checks only these, so idle subscriptions cost it nothing.
#[derive(Debug, Default)]
struct Ready {
    ids: Mutex<VecDeque<u64>>,
    task: AtomicWaker,
}

struct Signal(Arc<Ready>, u64);

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        lock(&self.0.ids).push_back(self.1);
        self.0.task.wake();
    }
}

#[derive(Debug, Default)]
pub(crate) struct Subscriptions {
    table: Mutex<Table>,
    ready: Arc<Ready>,
    pub(super) outlet: Outlet,
}

#[derive(Debug, Default)]
struct Table {
    last_id: u64,
    /// A subscription is `None` until the reply that announces its id has been written.
    active: BTreeMap<u64, (Option<Active>, Charge)>,
}

impl Subscriptions {
    pub(crate) fn reserve(&self, max: usize, memory: &Share) -> Result<u64, RpcError> {
        let too_many = |text| RpcError::new(ErrorKind::ConnectionFull, text).with("max", max);
        let mut table = lock(&self.table);
        if table.active.len() >= max {
            return Err(too_many(format!(
                "this connection already has {max} subscriptions, the maximum"
            )));
        }
        let charge = memory.take(SUBSCRIPTION_BYTES).map_err(|error| too_many(error.message))?;
        table.last_id = table.last_id.wrapping_add(1);
        let id = table.last_id;
        table.active.insert(id, (None, charge));
        Ok(id)
    }

    pub(crate) fn remove(&self, id: u64) -> bool {
        let mut table = lock(&self.table);
        let has_existed = table.active.remove(&id).is_some();
        if has_existed {
            lock(&self.ready.ids).retain(|other| *other != id);
        }
        has_existed
    }

    pub(super) fn start(&self, start: Start) {
        if let Some((entry, _)) = lock(&self.table).active.get_mut(&start.id) {
            lock(&self.ready.ids).push_back(start.id);
            *entry = Some(Active {
                waker: Arc::new(Signal(self.ready.clone(), start.id)).into(),
                start,
                sent: None,
            });
        }
    }

    pub(super) fn register(&self, task: &Waker) {
        self.ready.task.register(task);
    }

    /// Returns the next messages to send: one event, or all waiting answers as a group. Ready
    /// subscriptions are served round-robin.
    pub(super) fn take(&self, memory: &Share) -> Vec<Outgoing> {
        let (together, mut table, mut taken) = (self.outlet.lock(), lock(&self.table), Vec::new());
        while taken.is_empty() {
            let Some(first) = lock(&self.ready.ids).pop_front() else { return Vec::new() };
            let is_answer = |id: &u64| {
                matches!(table.active.get(id), Some((Some(active), _))
                    if active.start.topic == Topic::Answer)
            };
            let mut ids = VecDeque::new();
            if is_answer(&first) {
                let mut ready = lock(&self.ready.ids);
                (ids, *ready) = ready.drain(..).partition(is_answer);
            }
            for id in std::iter::once(first).chain(ids) {
                let Some((Some(active), _)) = table.active.get(&id) else { continue };
                // If the queue is empty, it keeps the waker for its next delivery.
                taken
                    .extend(active.start.source.take(&active.waker).map(|delivery| (id, delivery)));
            }
        }
        drop(together);
        let (mut taken, mut messages) = (taken.into_iter().peekable(), Vec::new());
        while let Some((id, delivery)) = taken.next() {
            let Some((Some(active), _)) = table.active.get_mut(&id) else { continue };
            let has_more = taken.peek().is_some();
            match active.encode(delivery, memory, has_more) {
                Ok(message) => {
                    messages.push(message);
                    // The queue may have more deliveries, so check it again later.
                    lock(&self.ready.ids).push_back(id);
                }
                Err(reason) => {
                    messages.push(active.notification(None, Some(reason), has_more));
                    table.active.remove(&id);
                }
            }
        }
        messages
    }

    pub(super) fn end(&self) -> Vec<Outgoing> {
        let mut table = lock(&self.table);
        let all = std::mem::take(&mut table.active).into_values().filter_map(|(active, _)| active);
        all.map(|active| active.notification(None, Some("stopping"), false)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn watcher(table: &Subscriptions, memory: &Share) -> smt_api::EventSink {
        let id = table.reserve(9, memory).unwrap();
        let (sink, source) = smt_api::EventSink::new(1, memory.clone(), table.outlet.clone());
        table.start(Start { id, topic: Topic::Answer, wants_patches: true, source });
        sink
    }

    #[test]
    fn new_or_slow_watcher_gets_the_newest_answer_whole() {
        let (table, memory) =
            (Subscriptions::default(), Share::of(&smt_api::memory::Memory::new(1 << 20, 1)));
        let sink = watcher(&table, &memory);
        for (numbers, patch) in
            [(3..4, patch::whole(&[3])), (4..5, vec![9]), (5..8, patch::whole(&[7]))]
        {
            for number in numbers {
                let version = Version {
                    number,
                    outcome: Ok(vec![number as u8]),
                    patch: Some((number - 1, vec![9])),
                };
                sink.send_answer(number, Arc::new(version));
            }
            assert_eq!(Frame::parse(&table.take(&memory)[0].payload).unwrap().patch, patch);
            assert!(table.take(&memory).is_empty());
        }
    }

    #[test]
    fn slow_watcher_gets_all_answers_and_ends_that_wait_as_one_change() {
        let (table, memory) =
            (Subscriptions::default(), Share::of(&smt_api::memory::Memory::new(1 << 20, 1)));
        let sinks = [(); 4].map(|()| watcher(&table, &memory));
        assert!(table.take(&memory).is_empty());
        sinks[3].end("behind");
        // The memory does not suffice for the second answer.
        for (ordinal, index, bytes) in [(1, 2, 1 << 20), (1, 0, 1), (2, 0, 1), (2, 1, 1)] {
            sinks[index].send_answer(ordinal, Arc::new(Version::new(Ok(vec![0; bytes]))));
        }
        let messages = table.take(&memory);
        for (message, reason) in messages.iter().zip(["behind", "slow_reader"]) {
            assert!(
                message
                    .payload
                    .ends_with(format!(r#""closed":"{reason}","more":true}}}}"#).as_bytes())
            );
        }
        let frames = messages[2..].iter().map(|message| Frame::parse(&message.payload).unwrap());
        let frames: Vec<_> =
            frames.map(|frame| (frame.subscription, frame.ordinal, frame.has_more)).collect();
        assert_eq!(frames, [(1, 2, true), (2, 2, false)]);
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
