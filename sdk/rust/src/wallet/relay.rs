//! Adapts a connection to the `Endpoint` trait for one call of a wallet. Failover never gives up
//! until the connection is closed, so the call retries until its deadline.

use crate::endpoint::{Endpoint, Query};
use crate::{Connection, Result};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use serde_json::Value;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::time::Instant;

/// The time limit for a single request.
const ANSWER_MAX: Duration = Duration::from_secs(10);

/// Passes requests to a connection until a deadline.
pub(super) struct Relay<'a> {
    connection: &'a Connection,
    deadline: Instant,
    /// The connection's failover counter at the time of the last request.
    turn: AtomicU64,
}

impl Relay<'_> {
    pub(super) fn new(connection: &Connection, deadline: Instant) -> Relay<'_> {
        Relay { connection, deadline, turn: connection.turn().into() }
    }

    pub(super) async fn call(&self, query: Query<'_>) -> Result<Value> {
        let (method, params) = query.request();
        self.turn.store(self.connection.turn(), Ordering::Relaxed);
        let deadline = self.deadline.min(Instant::now() + ANSWER_MAX);
        self.connection.within(deadline, self.connection.call(method, &params)).await
    }

    pub(super) fn is_closed(&self) -> bool {
        self.connection.is_closed()
    }
}

impl Endpoint for Relay<'_> {
    fn ask<'a>(&'a self, query: Query<'a>) -> BoxFuture<'a, Result<Value>> {
        self.call(query).boxed()
    }

    fn fail_over(&self) -> bool {
        self.connection.fail_over(self.turn.load(Ordering::Relaxed));
        !self.is_closed()
    }
}
