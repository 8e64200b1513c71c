//! The task-local context of an RPC request: who is logged in, whose rate limit the work counts
//! against, and the deadline.
//!
//! A spawned task does not inherit the context, and runs as if nobody were logged in. So code that
//! forgets to pass the context on denies access instead of granting it.

use crate::clients::Payer;
use smt_api::schema::TIMEOUT_MS_DEFAULT;
use smt_types::Address;
use std::time::Duration;
use tokio::time::Instant;

tokio::task_local! {
    static CONTEXT: Context;
}

#[derive(Clone, Default)]
pub(crate) struct Context {
    pub(crate) viewer: Option<Address>,
    pub(crate) payer: Payer,
    /// When the client stops waiting. Subscriptions and background tasks have no deadline.
    pub(crate) deadline: Option<Instant>,
}

impl Context {
    pub(crate) fn scope<F: Future>(self, work: F) -> impl Future<Output = F::Output> {
        CONTEXT.scope(self, work)
    }
}

pub(crate) fn viewer() -> Option<Address> {
    CONTEXT.try_with(|context| context.viewer).ok().flatten()
}

/// Returns the [`Payer`] of the current request. Outside a request, that is the node itself.
pub(crate) fn payer() -> Payer {
    CONTEXT.try_with(|context| context.payer.clone()).unwrap_or_default()
}

/// Returns the deadline of the running request. Work without a deadline gets the default timeout,
/// counted from now.
pub(crate) fn deadline() -> Instant {
    let deadline = CONTEXT.try_with(|context| context.deadline).ok().flatten();
    deadline.unwrap_or_else(|| after(Duration::from_millis(TIMEOUT_MS_DEFAULT.into())))
}

pub(crate) fn within<F: Future>(timeout: Duration, work: F) -> impl Future<Output = F::Output> {
    Context { viewer: viewer(), payer: payer(), deadline: Some(after(timeout)) }.scope(work)
}

pub(crate) fn after(wait: Duration) -> Instant {
    let now = Instant::now();
    // The sum overflows only after centuries.
    now.checked_add(wait).unwrap_or(now)
}
