//! Entry points for testing with untrusted input.
//!
//! The fuzz targets (`node/tests/fuzz`) run the connections' real decoders over a stream in memory.
//! The test attacker in `gossip/hostile` uses the real handshake on connections that it manages
//! itself.

use std::{
    io::{self, Cursor, Read as _},
    pin::{Pin, pin},
    task::{Context, Poll, Waker},
};

use futures::{AsyncRead, AsyncWrite};
use libp2p::PeerId;

use crate::{Admission, NetworkTag, PeerRole, handshake};

/// Protocol name of the hello.
pub const HELLO: &str = handshake::upgrade::NAME;

/// A fake connection in memory. Reads return the given bytes, and writes are discarded.
struct ScriptedPeer<'a>(Cursor<&'a [u8]>);

impl AsyncRead for ScriptedPeer<'_> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        Poll::Ready(self.0.read(buffer))
    }
}

impl AsyncWrite for ScriptedPeer<'_> {
    fn poll_write(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_close(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

fn never() -> io::Error {
    io::Error::other("a stream in memory never waits")
}

/// Parses `bytes` as if they arrived in chunks of `size`, and returns the kind, flags and length of
/// each Yamux frame.
#[must_use]
pub fn multiplexed(bytes: &[u8], size: usize) -> Vec<(u8, u16, u32)> {
    handshake::guard::headers(bytes, size)
}

/// Performs a handshake with a fake peer that sends the bytes `stream`, and returns the peer's
/// role. Reading from memory never waits, so a single poll completes the handshake.
///
/// # Errors
/// Why the handshake failed.
pub fn hello(
    stream: &[u8],
    ours: &NetworkTag,
    admission: &dyn Admission,
    local: PeerId,
    peer: PeerId,
) -> Result<PeerRole, String> {
    let mut io = ScriptedPeer(Cursor::new(stream));
    let exchange = pin!(handshake::hello::exchange(&mut io, ours, admission, local, peer));
    match exchange.poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(greeted) => {
            greeted.map(|greeted| greeted.role).map_err(|error| error.to_string())
        }
        Poll::Pending => Err(never().to_string()),
    }
}

/// Performs the handshake over the connection `io`, and returns the peer's role.
///
/// # Errors
/// Why the handshake failed.
pub async fn greet<T: AsyncRead + AsyncWrite + Unpin>(
    io: &mut T,
    ours: &NetworkTag,
    admission: &dyn Admission,
    local: PeerId,
    peer: PeerId,
) -> Result<PeerRole, String> {
    let greeted = handshake::hello::exchange(io, ours, admission, local, peer).await;
    greeted.map(|greeted| greeted.role).map_err(|error| error.to_string())
}
