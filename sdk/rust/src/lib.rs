//! The Rust client library of smt-node, with which applications make payments and use shared
//! objects. It runs on tokio. [`blocking`] has the same client for code without `async`.
//!
//! - A [`Connection`] reaches a network through any of several endpoints, and identifies that
//!   network by its genesis hash.
//! - A [`Wallet`] makes payments. Give each an [id](new_id), and retry until you get an answer.
//! - A [`SharedObject`] calls, reads and watches an object.
//!   `smt-node object client --language rust` writes a typed client on top of it.
//! - A [`Key`] or your own [`Signer`] signs the payments and the calls.
//!
//! ```no_run
//! use smt_client::{Connection, Key, SharedObject};
//!
//! # async fn example(address: smt_client::Address) -> smt_client::Result<()> {
//! let connection = Connection::new(["ws://127.0.0.1:9100"])?;
//! let counter = SharedObject::new(&connection, address, Some(&Key::make()));
//! let total: i64 = counter.change(2, &[&1i64]).await?;
//! # Ok(())
//! # }
//! ```
//!
//! Every function that waits gives up after a [timeout](Connection::with_timeout). To cancel it
//! earlier, drop its future.

mod address;
pub mod blocking;
mod call;
mod connection;
mod data;
mod error;
mod gas;
mod header;
mod history;
mod key;
mod lane;
mod login;
pub mod network;
mod object;
mod operation;
mod page;
mod payment;
mod presence;
mod publish;
mod request;
mod signer;
mod socket;
mod submit;
mod trace;
mod url;
mod wallet;
mod watch;
mod watchdog;

pub use address::{Address, Prefix};
pub use call::Outcome;
pub use ciborium::Value as Cbor;
pub use connection::{Builder, Connection};
pub use data::{ByteArray, Bytes, Data, fields, read_variant, write_variant};
pub use error::{Error, Result};
pub use gas::{Gas, Simulation};
pub use history::{Change, ChangeKind, Direction, HistoryEntry};
pub use key::Key;
pub use network::Network;
pub use object::{Answer, Call, SharedObject};
pub use operation::{Emitted, Event, Operation, Origin, Sent};
pub use page::{Page, PageRange, rows};
pub use payment::{Payment, Refusal, Stage, State};
pub use presence::{Presence, PresenceSession};
pub use request::{RequestStatus, Requests, new_id};
pub use signer::{CloneSigner, Signer, Signing};
pub use smt_types::registry::program_hash;
pub use smt_types::{Currency, Digest, RequestId};
#[doc(hidden)]
pub use socket::{WebSocket, open_websocket};
pub use url::{EndpointUrl, InvalidUrl};
pub use wallet::{Payout, Wallet};
pub use watch::Watch;

/// Locks a mutex, ignoring poisoning. The data behind this crate's locks is valid at every step, so
/// a panic in another thread does not matter.
fn lock<T>(mutex: &std::sync::Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}
