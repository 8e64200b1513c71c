//! Groups the subscriptions of one connection to the getters of one object, so that their answers
//! are sent together and come from the same state.
//!
//! Each subscription is a *member* of its group. It gets its answers from a *watch*, which reruns
//! the getter for all subscribers of the same query. An *ordinal* identifies a state by the last
//! operation that has run.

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
    /// Notified when a member has an answer that has not been sent to its client.
    pub(crate) news: Notify,
    /// Notified when a member's getter has run, even if its answer is unchanged, and when a member
    /// leaves.
    pub(crate) ran: Notify,
    /// Cancelled when the last member has left.
    pub(crate) ended: CancellationToken,
}

/// A subscription to a getter.
pub(crate) struct Member {
    pub(crate) query: Arc<Query>,
    pub(crate) sink: EventSink,
    pub(crate) group: Arc<Group>,
    pub(crate) state: Mutex<MemberState>,
}

#[derive(Default)]
pub(crate) struct MemberState {
    /// The newest run of the member's watch. `None` before the first, and after the member has
    /// left.
    pub(crate) run: Option<Arc<Run>>,
    /// The answer that was last handed to the connection.
    pub(crate) sent: Option<Arc<Version>>,
    /// The memory charged for this member's outdated answers. The group sends its answers together,
    /// so they stay in memory while it waits for another member's getter.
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
    /// Whether this run's answer is known to be still valid at `ordinal`, which must not be before
    /// the run's own ordinal.
    pub(crate) async fn holds_at(&self, ordinal: u64) -> bool {
        self.ordinal == ordinal || self.probe.waits_at(position_of(ordinal).0).await
    }
}

/// A guard for a group's member. Dropping it ends the subscription and leaves the group.
pub(crate) struct Membership<'a>(&'a Groups, pub(crate) Arc<Member>);

impl Groups {
    /// Adds a subscription to the group of its connection and object. If the group is new, calls
    /// `start`, which must spawn the task that sends the group's answers.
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
    /// Stores the newest run of the member's watch, and notifies the group's task.
    pub(crate) fn offer(&self, run: &Arc<Run>) {
        lock(&self.state).run = Some(run.clone());
        self.group.ran.notify_one();
        if self.lacks(&run.version) {
            self.group.news.notify_one();
        }
    }

    /// Whether `version` differs from the answer that was last sent to the client, or none was sent
    /// yet.
    pub(crate) fn lacks(&self, version: &Version) -> bool {
        lock(&self.state).sent.as_ref().is_none_or(|sent| sent.number != version.number)
    }
}

impl Drop for Membership<'_> {
    fn drop(&mut self) {
        let Member { query, sink, group, state } = &*self.1;
        // End the subscription first, so that the client learns of the end before it gets further
        // answers of the remaining members.
        sink.end(ErrorKind::Behind.word());
        *lock(state) = MemberState::default();
        let (mut table, mut members) = (lock(&self.0.0), lock(&group.members));
        members.retain(|member| !Arc::ptr_eq(member, &self.1));
        group.ran.notify_one();
        if members.is_empty() {
            group.ended.cancel();
            table.remove(&(sink.outlet().id(), query.object));
        }
    }
}
