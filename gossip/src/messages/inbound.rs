//! Reads one-way messages from a peer's stream, and queues them for the application.
//!
//! After a stall, the stream's buffers are full of old messages, which would delay new messages.
//! The sender's application retransmits what it still needs, so the reader abandons such a stream,
//! and the sender opens another.

use std::{convert::Infallible, io, time::Duration};

use bytes::Bytes;
use futures::{AsyncRead, AsyncReadExt, io::BufReader};
use libp2p::PeerId;
use tokio::time::{Instant, timeout};

use super::{Parts, header::Header};
use crate::codec::CHUNK_BYTES;
use crate::event::SwarmEvent;
use crate::handle::count;

/// The number of messages after which the reader yields to the connection's other protocols. It
/// counts messages rather than bytes, so that a flood of empty messages cannot starve those
/// protocols.
const MESSAGES_PER_TURN: usize = 256;

/// Receives messages until the stream fails, or until a message arrives so late that the buffered
/// ones must be stale. The next message is read only after the application's queue has accepted the
/// last one, so a slow application slows the sender down.
pub(super) async fn receive(
    stream: impl AsyncRead + Unpin,
    from: PeerId,
    parts: &Parts,
) -> io::Result<Infallible> {
    let mut stream = BufReader::new(stream);
    let mut previous = Arrival { written_ms: 0, at: Instant::now() };
    loop {
        for _ in 0..MESSAGES_PER_TURN {
            previous = receive_one(&mut stream, previous, from, parts).await?;
        }
        tokio::task::yield_now().await;
    }
}

/// When a message was written, by the sender's clock, and when its last byte was read, by our
/// clock.
#[derive(Clone, Copy)]
struct Arrival {
    written_ms: u32,
    at: Instant,
}

impl Arrival {
    /// Returns how long `next` was stalled in transit: the time we waited for it, minus the
    /// sender's own pause between the two messages.
    ///
    /// Only neighbouring messages are compared, so clock drift does not add up. A slow link causes
    /// no delay in this sense, because each header closely follows the last byte of the previous
    /// message.
    fn delay_of(self, next: Header) -> Duration {
        let senders_pause =
            Duration::from_millis(next.written_ms.wrapping_sub(self.written_ms).into());
        self.at.elapsed().saturating_sub(senders_pause)
    }
}

async fn receive_one(
    stream: &mut (impl AsyncRead + Unpin),
    previous: Arrival,
    from: PeerId,
    parts: &Parts,
) -> io::Result<Arrival> {
    let (limits, counters) = (&parts.shared.limits, &parts.shared.counters);
    let mut header = [0; Header::BYTES];
    stream.read_exact(&mut header).await?;
    let header = Header::decode(header)?;
    if previous.delay_of(header) > limits.backlog_age_max {
        return Err(io::Error::new(
            io::ErrorKind::TimedOut,
            "the messages are stale after a stall",
        ));
    }
    // If there is no memory for a large body, read and discard it, so that the messages behind it
    // are not lost as well. If there is memory, `budget` keeps it reserved until we return.
    let budget = parts.budget(from, header.length);
    let body = read_body(stream, header.length, budget.is_ok(), limits.stream_timeout).await?;
    let arrival = Arrival { written_ms: header.written_ms, at: Instant::now() };
    if budget.is_err() {
        count(&counters.inbound_refused, 1);
        return Ok(arrival);
    }
    count(&counters.messages_received, 1);
    parts.inbox.send(SwarmEvent::Message { from, body }).await;
    Ok(arrival)
}

/// Reads a body of `length` bytes. If `is_kept` is false, each chunk overwrites the previous chunk,
/// and the caller must ignore the result.
///
/// The time limit applies to each chunk, so that a large message can cross a slow link.
async fn read_body(
    stream: &mut (impl AsyncRead + Unpin),
    length: usize,
    is_kept: bool,
    chunk_timeout: Duration,
) -> io::Result<Bytes> {
    let mut body = Vec::new();
    for offset in (0..length).step_by(CHUNK_BYTES) {
        let start = if is_kept { offset } else { 0 };
        let size = length.saturating_sub(offset).min(CHUNK_BYTES);
        body.resize(start.saturating_add(size), 0);
        timeout(chunk_timeout, stream.read_exact(body.get_mut(start..).unwrap_or_default()))
            .await??;
    }
    Ok(Bytes::from(body))
}
