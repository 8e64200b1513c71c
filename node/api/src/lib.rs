//! JSON-RPC 2.0 over HTTP and WebSocket.
//!
//! The method table ([`table`]) defines the [`backend::Backend`] trait, the dispatcher, `rpc.discover` ([`openrpc`]),
//! `RPC.md` ([`doc`]) and the typed client ([`client`]). So a method exists either everywhere or nowhere.
//!
//! We have our own dispatcher because of one guarantee that libraries do not give: *every* error is a JSON-RPC error
//! with our stable `data.kind` and `data.retryable`, even for an invalid or too long body, a too large batch, a call
//! above the rate limit, or a connection too many. With a library, the glue code would be as long.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`schema`], [`wire`], [`describe`] | requests and replies, their basic types, and how types describe themselves |
//! | [`error`] | the table of error kinds |
//! | [`table`], [`backend`], `request`, [`dispatch`] | the methods, the interface to the node, and the processing of requests |
//! | [`check`], [`convert`] | check requests and convert them to the network's types |
//! | [`config`], `caller`, `memory`, [`rate`], [`origin`] | limits and their enforcement |
//! | `traffic` | counts calls and errors for `/metrics` |
//! | [`server`], [`socket`] | HTTP and WebSocket |
//! | [`client`] | typed blocking client |
//! | [`openrpc`], [`doc`] | generated documents |
//! | `pages` | the page for people |
//!
//! The checks of a request, in this order: connection limit, `Host`, `Origin`, length, JSON, batch length; then for
//! each call: envelope, method, rate (each call costs, so that a batch does not bypass the limit), parameters, back
//! end, length of the reply.

pub mod admin;
pub mod backend;
pub(crate) mod caller;
pub mod check;
pub mod client;
pub mod config;
pub mod convert;
pub mod describe;
pub mod dispatch;
pub mod doc;
pub mod error;
pub mod example;
pub(crate) mod forwarded;
mod memory;
pub mod openrpc;
pub mod origin;
mod pages;
pub mod rate;
mod request;
pub mod schema;
pub mod server;
pub mod socket;
pub mod stage;
mod stall;
mod subscriptions;
pub mod table;
pub(crate) mod threads;
pub mod traffic;
#[doc(hidden)]
pub mod untrusted;
pub mod wire;

pub use backend::{Backend, EventSink, Health};
pub use client::{Client, ClientError};
pub use config::RpcConfig;
pub use error::{ErrorKind, RpcError};
pub use server::{BindError, Listener, Server, bind};
pub use table::MethodDef;
pub(crate) use threads::end;
