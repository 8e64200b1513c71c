//! The key that the running call has logged in with.
//!
//! It follows the call through routing and forwarding without being passed by hand. A task that is spawned has none, so forgetting it
//! denies access instead of granting it.

use smt_types::Address;

tokio::task_local! {
    static VIEWER: Option<Address>;
}

/// Runs `work` for a viewer.
pub(crate) fn scope<F: Future>(viewer: Option<Address>, work: F) -> impl Future<Output = F::Output> {
    VIEWER.scope(viewer, work)
}

/// `None` without a login.
pub(crate) fn current() -> Option<Address> {
    VIEWER.try_with(|viewer| *viewer).ok().flatten()
}
