//! The JSON-RPC interface of a node: its methods, types and errors, and a client.
//!
//! Each method is declared once, in the method table ([`methods`]). That table generates the
//! [`Backend`] trait, the server's dispatcher, `rpc.discover` ([`openrpc`]), the reference in the
//! book and the typed [`Client`]. So none of them can lack a method that the others have.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`schema`], [`wire`], [`describe`] | requests and replies, their basic types, and their JSON schemas |
//! | [`error`] | the table of error kinds |
//! | [`methods`], [`backend`] | the methods, and the trait by which a node implements them |
//! | [`access`] | who may see what on a closed network |
//! | [`subscription`] | the queue of a subscription |
//! | `stage` | the stages through which a payment passes |
//! | [`check`], [`convert`] | check requests and convert them to the network's types |
//! | [`values`] | arguments and answers of objects, between CBOR and JSON |
//! | [`config`], [`memory`] | the limits of an endpoint, and the accounting of its memory |
//! | [`traffic`] | counts calls and errors for `/metrics` |
//! | [`client`], [`admin`] | a typed blocking client; the token for `admin_*` methods |
//! | [`openrpc`], [`example`] | the answer to `rpc.discover`; the worked example of the reference |

pub mod access;
pub mod admin;
pub mod backend;
pub mod check;
pub mod client;
pub mod config;
pub mod convert;
pub mod describe;
pub mod error;
pub mod example;
pub mod memory;
pub mod methods;
pub mod openrpc;
pub mod schema;
pub mod stage;
pub mod subscription;
pub mod traffic;
pub mod values;
pub mod wire;

pub use backend::{Backend, Health};
pub use client::{Client, ClientError};
pub use config::RpcConfig;
pub use error::{ErrorKind, RpcError};
pub use methods::MethodDef;
pub use subscription::EventSink;
