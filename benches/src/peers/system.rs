//! What the generator needs from each system under test.

use std::time::Duration;

use anyhow::Result;

/// The text of each appended message.
pub(super) const TEXT: &str = "hello, how is everybody today?";

/// Longest wait for a server to start or to answer.
pub(super) const TIMEOUT: Duration = Duration::from_secs(60);

/// What a connection does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// Appends messages to the chat.
    Append,
    /// Pays, and waits for `final`.
    Pay,
    /// Changes the counter.
    Increment,
    /// Reads the counter.
    Read,
    /// Changes the value that `ReadUnshared` reads.
    IncrementUnshared,
    /// Reads a number in such a way that the server cannot reuse an earlier answer.
    ReadUnshared,
    WatchCounter,
    /// Watches a counter that never changes.
    WatchOther,
    WatchChat,
}

impl Role {
    pub(super) fn watches(self) -> bool {
        matches!(self, Role::WatchCounter | Role::WatchOther | Role::WatchChat)
    }
}

/// What a server has told a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// The connection accepts requests, or its watch is in place.
    Ready,
    /// The open request has succeeded. The server numbers writes consecutively, and a read returns
    /// the `number` of the last one.
    Answer { number: u64, version: u64 },
    /// The open request has to be sent again.
    Retry,
    /// A watcher now knows all writes up to this version.
    Delivery { version: u64 },
}

/// The effects of received bytes.
#[derive(Debug, Default)]
pub(super) struct Output {
    pub(super) events: Vec<Event>,
    /// Bytes to send back.
    pub(super) reply: Vec<u8>,
}

/// The client's side of one connection, without I/O.
pub(super) trait Protocol: Send {
    /// The first bytes to send.
    fn greeting(&mut self) -> Result<Vec<u8>>;

    /// The bytes of the next request.
    fn request(&mut self) -> Result<Vec<u8>>;

    /// Handles the first frame of `input` and returns the rest, or `None` if that frame is
    /// incomplete.
    fn receive<'a>(&mut self, input: &'a [u8], output: &mut Output) -> Result<Option<&'a [u8]>>;

    /// Checks what the connection has been told against the servers' state, once the load has
    /// ended.
    fn check(&self) -> Result<()> {
        Ok(())
    }
}

/// Three running servers, which end when this is dropped.
pub(super) trait Cluster {
    /// The release, and settings that a reader of the results should know.
    fn describe(&self) -> Result<String>;

    /// All server processes.
    fn pids(&self) -> Result<Vec<u32>>;

    /// The ports that serve clients, the leader's first.
    fn ports(&self) -> Result<Vec<u16>>;

    /// Makes the clients for `count` connections.
    fn clients(&self, role: Role, count: u32) -> Result<Vec<Box<dyn Protocol>>>;

    /// For each budget that limits writes, how many seconds' worth have been used so far.
    fn budgets_used(&self) -> Result<Vec<f64>> {
        Ok(Vec::new())
    }
}
