//! Serves JSON-RPC 2.0 over HTTP and WebSocket.
//!
//! The endpoint guarantees that every error is a JSON-RPC error with our stable fields `data.kind`
//! and `data.retryable`. That includes an invalid or oversized body, an oversized batch, a call
//! above the rate limit, and a connection above the limit. JSON-RPC libraries do not give this
//! guarantee, and adapting one would take as much code as our own dispatcher.
//!
//! A request is checked in this order: connection limit, `Host`, `Origin`, length, JSON, batch
//! length, memory. Then each call is checked: envelope, method, rate limit, login, parameters, back
//! end, length of the reply. Each call is charged separately, so that a batch cannot bypass the
//! rate limit.

pub mod dispatch;
mod frames;
mod login;
pub mod origin;
pub mod pages;
mod proxies;
mod request;
pub mod server;
pub mod socket;
mod stall;
mod subscriptions;
pub(crate) mod threads;
#[doc(hidden)]
pub mod untrusted;
mod wills;

pub use server::{BindError, Listener, Server, bind};
pub use threads::end;
