//! Groups the subscriptions of one connection to the getters of one object, so that their answers
//! are sent together and come from the same state.
//!
//! A state is identified by the [ordinal](smt_types::log::ordinal) of the last operation that has
//! run.

use super::Query;
use super::wakeups::Probe;
use crate::lock;
use smt_api::error::ErrorKind;
use smt_api::memory::Charge;
use smt_api::subscription::{EventSink, Version};
use smt_types::Address;
use smt_types::log::position_of;
use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

#[derive(Default)]
pub(crate) struct Groups(Mutex<HashMap<(usize, Address), Arc<Group>>>);

/// A *group* is one connection's subscriptions to one object. Its task collects their answers and
/// sends them to the client.
#[derive(Default)]
pub(crate) struct Group {
    pub(crate) subscribers: Mutex<Vec<Arc<Subscriber>>>,
    /// Notified when a subscriber has an answer that has not been sent to its client.
    pub(crate) has_unsent: Notify,
    /// Notified when a subscriber's getter has run, even if its answer is unchanged, and when a
    /// subscriber leaves.
    pub(crate) ran: Notify,
    pub(crate) ended: CancellationToken,
}

/// A subscription to a getter. It gets its answers from a [`Watch`](super::watches::Watch).
pub(crate) struct Subscriber {
    pub(crate) query: Arc<Query>,
    pub(crate) sink: EventSink,
    pub(crate) group: Arc<Group>,
    pub(crate) state: Mutex<SubscriberState>,
}

#[derive(Default)]
pub(crate) struct SubscriberState {
    /// The newest run of the subscriber's getter. It is `None` before the first run, and after the
    /// subscriber has left.
    pub(crate) run: Option<Arc<Run>>,
    pub(crate) sent: Option<Arc<Version>>,
    /// The reservation that counts this subscriber's outdated answers against the client's memory
    /// limit. Such answers stay in memory while the group waits for another subscriber's getter.
    pub(crate) charge: Option<Charge>,
}

/// The result of running a watched getter on the state at `ordinal`.
pub(crate) struct Run {
    pub(crate) ordinal: u64,
    pub(crate) version: Arc<Version>,
    /// Tells whether any key that this run has read has changed since.
    pub(crate) probe: Probe,
}

impl Run {
    /// Returns whether this run's answer is known to be still valid at `ordinal`, which must not be
    /// before the run's own ordinal. Waits until the changes up to `ordinal` are known.
    pub(crate) async fn holds_at(&self, ordinal: u64) -> bool {
        self.ordinal == ordinal || self.probe.waits_at(position_of(ordinal).0).await
    }
}

/// Dropping this ends the subscription and leaves the group.
pub(crate) struct SubscriberGuard<'a>(&'a Groups, pub(crate) Arc<Subscriber>);

impl Groups {
    /// Adds a subscriber to its connection's group for the object. For a new group, this calls
    /// `start`, which must spawn the task that sends the group's answers.
    pub(crate) fn join(
        &self,
        query: Query,
        sink: EventSink,
        start: impl FnOnce(Arc<Group>),
    ) -> SubscriberGuard<'_> {
        let mut table = lock(&self.0);
        // All subscriptions of a connection share one outlet, so its id identifies the connection.
        let group = table.entry((sink.outlet().id(), query.object)).or_default().clone();
        let subscriber = Arc::new(Subscriber {
            query: Arc::new(query),
            sink,
            group: group.clone(),
            state: Mutex::default(),
        });
        let mut subscribers = lock(&group.subscribers);
        if subscribers.is_empty() {
            start(group.clone());
        }
        subscribers.push(subscriber.clone());
        SubscriberGuard(self, subscriber)
    }
}

impl Subscriber {
    pub(crate) fn offer(&self, run: &Arc<Run>) {
        lock(&self.state).run = Some(run.clone());
        self.group.ran.notify_one();
        if self.lacks(&run.version) {
            self.group.has_unsent.notify_one();
        }
    }

    /// Returns whether `version` differs from the last answer sent, if any.
    pub(crate) fn lacks(&self, version: &Version) -> bool {
        lock(&self.state).sent.as_ref().is_none_or(|sent| sent.number != version.number)
    }
}

impl Drop for SubscriberGuard<'_> {
    fn drop(&mut self) {
        let Subscriber { query, sink, group, state } = &*self.1;
        // End the subscription first, so that the client learns of the end before it gets further
        // answers of the remaining subscribers. The reason `behind` applies only if the
        // subscription has not already ended for another reason.
        sink.end(ErrorKind::Behind.word());
        *lock(state) = SubscriberState::default();
        let (mut table, mut subscribers) = (lock(&self.0.0), lock(&group.subscribers));
        subscribers.retain(|subscriber| !Arc::ptr_eq(subscriber, &self.1));
        group.ran.notify_one();
        if subscribers.is_empty() {
            group.ended.cancel();
            table.remove(&(sink.outlet().id(), query.object));
        }
    }
}
