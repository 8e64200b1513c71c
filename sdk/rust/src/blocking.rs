//! The same client for code without `async`.
//!
//! Each type here wraps the one of the same name, and waits for its futures with [`block_on`]. One
//! background thread serves the sockets of all blocking connections. Threads may share everything
//! but an iterator. To cancel a function from another thread, [close](Connection::close) its
//! connection.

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

// Everything that does not wait is the same in both forms.
#[doc(no_inline)]
pub use crate::*;
