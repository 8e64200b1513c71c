//! Queues for requests that wait at another replica, one for each replica.
//!
//! They are sent in the order of the calls, so a payer's later payments do not keep out earlier ones. They take at most
//! three quarters of the requests that may be open to a replica, so others get through.

use smt_replica::start::requests_per_peer_max;
use smt_types::message::NodeId;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::Semaphore;

/// The queues, by replica.
#[derive(Debug, Default)]
pub(crate) struct Queues(Mutex<BTreeMap<NodeId, Arc<Semaphore>>>);

impl Queues {
    pub(crate) fn to(&self, node: NodeId, is_follower: bool) -> Arc<Semaphore> {
        let max = requests_per_peer_max(is_follower);
        let permits = max.saturating_sub(max / 4);
        let mut queues = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        queues.entry(node).or_insert_with(|| Arc::new(Semaphore::new(permits))).clone()
    }
}
