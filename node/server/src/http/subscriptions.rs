//! The subscriptions of a connection.

use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::Topic;
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tokio::task::AbortHandle;

/// The subscriptions of a connection. A reserved one has no task until its reply is queued.
#[derive(Debug, Default)]
pub(crate) struct Subscriptions {
    table: Mutex<Table>,
}

#[derive(Debug, Default)]
struct Table {
    issued: u64,
    active: BTreeMap<String, (Option<Topic>, Option<AbortHandle>)>,
}

impl Subscriptions {
    fn lock(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reserves a subscription and returns its id.
    ///
    /// # Errors
    /// `too_many_subscriptions`.
    pub(crate) fn reserve(&self, max: usize) -> Result<String, RpcError> {
        let mut table = self.lock();
        if table.active.len() >= max {
            let text = format!("this connection already has {max} subscriptions, the maximum");
            return Err(RpcError::new(ErrorKind::TooManySubscriptions, text).with("max", max));
        }
        table.issued = table.issued.wrapping_add(1);
        let id = table.issued.to_string();
        table.active.insert(id.clone(), (None, None));
        Ok(id)
    }

    /// Ends a subscription. Returns whether it existed.
    pub(crate) fn remove(&self, id: &str) -> bool {
        match self.lock().active.remove(id) {
            Some((_, task)) => {
                if let Some(task) = task {
                    task.abort();
                }
                true
            }
            None => false,
        }
    }

    /// Starts the forwarder of a reserved subscription, unless it was removed meanwhile.
    pub(crate) fn start(&self, id: &str, topic: Topic, forwarder: impl Future<Output = ()> + Send + 'static) {
        if let Some(entry) = self.lock().active.get_mut(id) {
            *entry = (Some(topic), Some(tokio::spawn(forwarder).abort_handle()));
        }
    }

    /// Ends all subscriptions and returns them.
    pub(crate) fn end(&self) -> Vec<(String, Topic)> {
        let active = std::mem::take(&mut self.lock().active);
        active
            .into_iter()
            .filter_map(|(id, (topic, task))| {
                if let Some(task) = task {
                    task.abort();
                }
                topic.map(|topic| (id, topic))
            })
            .collect()
    }
}
