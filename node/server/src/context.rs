//! What follows a request through all services without being passed by hand: who asks, who pays,
//! and until when.
//!
//! A task that is spawned has no context, so forgetting one denies access instead of granting it.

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
    /// The key that has logged in.
    pub(crate) viewer: Option<Address>,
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

/// The key that the running request has logged in with.
pub(crate) fn viewer() -> Option<Address> {
    CONTEXT.try_with(|context| context.viewer).ok().flatten()
}

/// Who pays for the running request.
pub(crate) fn payer() -> Payer {
    CONTEXT.try_with(|context| context.payer.clone()).unwrap_or_default()
}

/// The deadline of the running request. Work without one gets that of a request which begins now.
pub(crate) fn deadline() -> Instant {
    let deadline = CONTEXT.try_with(|context| context.deadline).ok().flatten();
    deadline.unwrap_or_else(|| after(Duration::from_millis(TIMEOUT_MS_DEFAULT.into())))
}

/// Runs a request that has its own timeout.
pub(crate) fn within<F: Future>(timeout: Duration, work: F) -> impl Future<Output = F::Output> {
    Context { viewer: viewer(), payer: payer(), deadline: Some(after(timeout)) }.scope(work)
}

/// The instant after `wait`.
pub(crate) fn after(wait: Duration) -> Instant {
    let now = Instant::now();
    // The sum overflows only after centuries.
    now.checked_add(wait).unwrap_or(now)
}
