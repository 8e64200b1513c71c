//! The task-local context of an RPC request: who is logged in, whose rate limit the work counts
//! against, and the deadline. The context reaches all services without being passed as an argument.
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

/// The context of a request, or of a subscription.
#[derive(Clone, Default)]
pub(crate) struct Context {
    /// The address of the key that the client has logged in with.
    pub(crate) viewer: Option<Address>,
    /// The party whose limits are charged for the work.
    pub(crate) payer: Payer,
    /// When the client stops waiting. Subscriptions and background tasks have no deadline.
    pub(crate) deadline: Option<Instant>,
}

impl Context {
    /// Runs `work` in this context.
    pub(crate) fn scope<F: Future>(self, work: F) -> impl Future<Output = F::Output> {
        CONTEXT.scope(self, work)
    }
}

/// Returns the address of the key with which the current request's client has logged in, if any.
pub(crate) fn viewer() -> Option<Address> {
    CONTEXT.try_with(|context| context.viewer).ok().flatten()
}

/// Returns the party whose limits are charged for the current request. Outside a request, that is
/// the node itself.
pub(crate) fn payer() -> Payer {
    CONTEXT.try_with(|context| context.payer.clone()).unwrap_or_default()
}

/// Returns the deadline of the running request. Work without a deadline gets the default timeout,
/// counted from now.
pub(crate) fn deadline() -> Instant {
    let deadline = CONTEXT.try_with(|context| context.deadline).ok().flatten();
    deadline.unwrap_or_else(|| after(Duration::from_millis(TIMEOUT_MS_DEFAULT.into())))
}

/// Runs `work` in the current context, but with a new deadline `timeout` from now.
pub(crate) fn within<F: Future>(timeout: Duration, work: F) -> impl Future<Output = F::Output> {
    Context { viewer: viewer(), payer: payer(), deadline: Some(after(timeout)) }.scope(work)
}

/// Returns the instant that is `wait` from now.
pub(crate) fn after(wait: Duration) -> Instant {
    let now = Instant::now();
    // The sum overflows only after centuries.
    now.checked_add(wait).unwrap_or(now)
}
