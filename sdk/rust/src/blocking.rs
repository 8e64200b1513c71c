//! The blocking form of this client library, for applications that do not use `async`.
//!
//! Each type here wraps the asynchronous type of the same name, and waits for its futures with
//! [`block_on`]. One background thread serves the sockets of all blocking connections. Every type
//! except the iterator can be shared between threads. To cancel a function from another thread,
//! [close](Connection::close) its connection.

mod connection;
mod object;
mod presence;
mod runtime;
mod wallet;

pub use connection::Connection;
pub use object::{Answer, Iter, SharedObject, rows};
pub use presence::{Presence, PresenceSession};
pub use runtime::block_on;
pub use wallet::Wallet;

// Types that never wait need no blocking form, so they are re-exported.
#[doc(no_inline)]
pub use crate::*;
