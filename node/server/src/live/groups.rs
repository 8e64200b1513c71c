//! Groups the subscriptions of one connection to the getters of one object, so that their answers
//! are sent together and come from the same state.
//!
//! Each subscription is a *member* of its group. A member gets its answers from a *watch*, which
//! reruns the getter for all subscribers of the same query. Each group has a task that collects its
//! members' answers and sends them to the client.
//!
//! A state is identified by the ordinal of the last operation that has run.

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

/// One connection's subscriptions to one object, and the signals for the task that serves them.
#[derive(Default)]
pub(crate) struct Group {
    pub(crate) members: Mutex<Vec<Arc<Member>>>,
    /// Notified when a member has an answer that has not been sent to its client.
    pub(crate) has_unsent: Notify,
    /// Notified when a member's getter has run, even if its answer is unchanged, and when a member
    /// leaves.
    pub(crate) ran: Notify,
    /// Cancelled when the last member has left.
    pub(crate) ended: CancellationToken,
}

/// A subscription to a getter.
pub(crate) struct Member {
    pub(crate) query: Arc<Query>,
    /// The queue through which answers reach the client's connection.
    pub(crate) sink: EventSink,
    pub(crate) group: Arc<Group>,
    pub(crate) state: Mutex<MemberState>,
}

/// A member's newest answer, and the answer that its client has.
#[derive(Default)]
pub(crate) struct MemberState {
    /// The newest run of the member's getter. `None` before the first run, and after the member has
    /// left.
    pub(crate) run: Option<Arc<Run>>,
    /// The answer that was last handed to the connection.
    pub(crate) sent: Option<Arc<Version>>,
    /// The reservation that counts this member's outdated answers against the client's memory
    /// limit. Such answers stay in memory while the group waits for another member's getter.
    pub(crate) charge: Option<Charge>,
}

/// The result of running a watched getter on the state at `ordinal`.
pub(crate) struct Run {
    pub(crate) ordinal: u64,
    /// The getter's answer, with a number that identifies it.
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
        // All subscriptions of a connection share one outlet, so its id identifies the connection.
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
            self.group.has_unsent.notify_one();
        }
    }

    /// Returns whether the client still needs `version`, because the last answer sent was different
    /// or no answer was sent yet.
    pub(crate) fn lacks(&self, version: &Version) -> bool {
        lock(&self.state).sent.as_ref().is_none_or(|sent| sent.number != version.number)
    }
}

impl Drop for Membership<'_> {
    /// Removes the member from its group, and removes the group if it is now empty.
    fn drop(&mut self) {
        let Member { query, sink, group, state } = &*self.1;
        // End the subscription first, so that the client learns of the end before it gets further
        // answers of the remaining members. The reason `behind` applies only if the subscription
        // has not already ended for another reason.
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
