//! The subscriptions of one connection to the getters of one object. Their answers are sent
//! together.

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

/// The groups by connection and object.
#[derive(Default)]
pub(crate) struct Groups(Mutex<HashMap<(usize, Address), Arc<Group>>>);

#[derive(Default)]
pub(crate) struct Group {
    pub(crate) members: Mutex<Vec<Arc<Member>>>,
    /// Signals that a member has an answer which its client lacks.
    pub(crate) news: Notify,
    /// Signals that a member's getter has run, even with the same answer, or that a member has
    /// left.
    pub(crate) ran: Notify,
    /// Cancelled when the last member has left.
    pub(crate) ended: CancellationToken,
}

/// A subscription to a getter.
pub(crate) struct Member {
    pub(crate) query: Arc<Query>,
    pub(crate) sink: EventSink,
    pub(crate) group: Arc<Group>,
    pub(crate) state: Mutex<State>,
}

#[derive(Default)]
pub(crate) struct State {
    /// The newest run of the member's watch. `None` before the first, and after the member has
    /// left.
    pub(crate) run: Option<Arc<Run>>,
    /// The answer that was last handed to the connection.
    pub(crate) sent: Option<Arc<Version>>,
    /// Pays for old answers, which stay in memory while the group waits for another member.
    pub(crate) charge: Option<Charge>,
}

/// A watch's answer in one state.
pub(crate) struct Run {
    pub(crate) ordinal: u64,
    pub(crate) version: Arc<Version>,
    /// Checks on the watch's wait for a change of what this run has read.
    pub(crate) probe: Probe,
}

impl Run {
    /// Whether the answer is known to hold at an ordinal that is not before the run's.
    pub(crate) async fn holds_at(&self, ordinal: u64) -> bool {
        self.ordinal == ordinal || self.probe.waits_at(position_of(ordinal).0).await
    }
}

/// Dropping it ends the subscription and leaves the group.
pub(crate) struct Membership<'a>(&'a Groups, pub(crate) Arc<Member>);

impl Groups {
    /// Calls `start` if the group is new, to start the task that sends its answers.
    pub(crate) fn join(
        &self,
        query: Query,
        sink: EventSink,
        start: impl FnOnce(Arc<Group>),
    ) -> Membership<'_> {
        let mut table = lock(&self.0);
        let group = table.entry((sink.outlet().id(), query.object)).or_default().clone();
        let member = Arc::new(Member {
            query: Arc::new(query),
            sink,
            group: group.clone(),
            state: Mutex::default(),
        });
        let mut members = lock(&group.members);
        if members.is_empty() {
            start(group.clone());
        }
        members.push(member.clone());
        Membership(self, member)
    }
}

impl Member {
    /// Takes a run of the member's watch.
    pub(crate) fn offer(&self, run: &Arc<Run>) {
        lock(&self.state).run = Some(run.clone());
        self.group.ran.notify_one();
        if self.lacks(&run.version) {
            self.group.news.notify_one();
        }
    }

    /// Whether the client has another answer than this one, or none.
    pub(crate) fn lacks(&self, version: &Version) -> bool {
        lock(&self.state).sent.as_ref().is_none_or(|sent| sent.number != version.number)
    }
}

impl Drop for Membership<'_> {
    fn drop(&mut self) {
        let Member { query, sink, group, state } = &*self.1;
        // The client must learn of the end before the other members go on without this one.
        sink.end(ErrorKind::Behind.word());
        *lock(state) = State::default();
        let (mut table, mut members) = (lock(&self.0.0), lock(&group.members));
        members.retain(|member| !Arc::ptr_eq(member, &self.1));
        group.ran.notify_one();
        if members.is_empty() {
            group.ended.cancel();
            table.remove(&(sink.outlet().id(), query.object));
        }
    }
}
