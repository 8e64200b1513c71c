//! The subscriptions of a connection.
//!
//! Each one costs the node time, so the limit per connection is not enough. Every connection can have [`GUARANTEED`]. Further ones come
//! from a [`Pool`] that all connections share, of which one address can take a quarter.

use super::caller::{Addresses, Client, Entry};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::Topic;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::AbortHandle;

/// Subscriptions that a connection gets whatever other connections do.
const GUARANTEED: usize = 16;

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
    /// Lets one connection, and one address, have `per_connection` subscriptions, and all together four times as many.
    pub(crate) fn new(per_connection: usize) -> Pool {
        let all = per_connection.saturating_mul(4).min(Semaphore::MAX_PERMITS);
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

/// The subscriptions of a connection. A reserved one has no task until its reply is queued.
#[derive(Debug, Default)]
pub(crate) struct Subscriptions {
    table: Mutex<Table>,
}

#[derive(Debug, Default)]
struct Table {
    issued: u64,
    active: BTreeMap<String, (Option<Topic>, Option<AbortHandle>)>,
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
    pub(crate) fn reserve(&self, pool: &Pool, client: Client) -> Result<String, RpcError> {
        let (mut table, max) = (self.lock(), pool.per_connection);
        if table.active.len() >= max {
            return Err(too_many(format!("this connection already has {max} subscriptions, the maximum"), max));
        }
        if table.active.len() >= GUARANTEED {
            table.loans.push(pool.lend(client)?);
        }
        table.issued = table.issued.wrapping_add(1);
        let id = table.issued.to_string();
        table.active.insert(id.clone(), (None, None));
        Ok(id)
    }

    /// Ends a subscription. Returns whether it existed.
    pub(crate) fn remove(&self, id: &str) -> bool {
        let mut table = self.lock();
        let Some((_, task)) = table.active.remove(id) else { return false };
        table.loans.pop();
        if let Some(task) = task {
            task.abort();
        }
        true
    }

    /// Starts the forwarder of a reserved subscription, unless it was removed meanwhile.
    pub(crate) fn start(&self, id: &str, topic: Topic, forwarder: impl Future<Output = ()> + Send + 'static) {
        if let Some(entry) = self.lock().active.get_mut(id) {
            *entry = (Some(topic), Some(tokio::spawn(forwarder).abort_handle()));
        }
    }

    /// Ends all subscriptions and returns them.
    pub(crate) fn end(&self) -> Vec<(String, Topic)> {
        let mut table = self.lock();
        table.loans.clear();
        std::mem::take(&mut table.active)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_connections_share_a_pool_and_each_keeps_its_guaranteed_subscriptions() {
        let pool = Pool::new(100);
        let fill = |address: u8| {
            let (table, client) =
                (Subscriptions::default(), Client { ip: [192, 0, 2, address].into(), is_free: false });
            let ids: Vec<String> = std::iter::from_fn(|| table.reserve(&pool, client).ok()).collect();
            (table, ids)
        };
        let connections = [1, 1, 1, 2, 3, 4, 5, 6].map(fill);
        assert_eq!(connections.each_ref().map(|(_, ids)| ids.len()), [100, 32, 16, 100, 100, 100, 64, 16]);

        let [(first, ids), (second, _), ..] = &connections;
        assert!(ids.iter().take(3).all(|id| first.remove(id)));
        assert_eq!(fill(7).1.len(), GUARANTEED + 3);
        second.end();
        assert_eq!(fill(7).1.len(), GUARANTEED + 3 + 16);
    }
}
