//! Lets a wallet send its payments over a `Connection`.
//!
//! The payment logic reaches nodes only through the `Endpoint` trait. A wallet creates one of these
//! adapters for each of its calls. The adapter allows retries for as long as the connection is
//! open, so the wallet's call keeps trying until its deadline.

use crate::endpoint::{Endpoint, Query};
use crate::{Connection, Result};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use serde_json::Value;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::time::Instant;

/// The time limit for a single request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// An `Endpoint` that passes requests to a connection until a deadline.
pub(super) struct WalletEndpoint<'a> {
    connection: &'a Connection,
    deadline: Instant,
    /// The connection's failover counter at the time of the last request. It identifies the node
    /// that was asked, so that concurrent calls fail over from that node only once.
    turn: AtomicU64,
}

impl WalletEndpoint<'_> {
    pub(super) fn new(connection: &Connection, deadline: Instant) -> WalletEndpoint<'_> {
        WalletEndpoint { connection, deadline, turn: connection.turn().into() }
    }

    /// Sends `query` once, and waits for the reply until the deadline, but for at most
    /// `REQUEST_TIMEOUT`.
    pub(super) async fn call(&self, query: Query<'_>) -> Result<Value> {
        let (method, params) = query.request();
        self.turn.store(self.connection.turn(), Ordering::Relaxed);
        let deadline = self.deadline.min(Instant::now() + REQUEST_TIMEOUT);
        self.connection.within(deadline, self.connection.call(method, &params)).await
    }

    pub(super) fn is_closed(&self) -> bool {
        self.connection.is_closed()
    }
}

impl Endpoint for WalletEndpoint<'_> {
    fn ask<'a>(&'a self, query: Query<'a>) -> BoxFuture<'a, Result<Value>> {
        self.call(query).boxed()
    }

    /// Switches away from the node that got the last request, if there is another node. Returns
    /// whether a retry is worthwhile, which it is unless the connection is closed.
    fn fail_over(&self) -> bool {
        self.connection.fail_over(self.turn.load(Ordering::Relaxed));
        !self.is_closed()
    }
}
