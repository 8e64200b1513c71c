//! Sends one-way messages to a peer, by moving them from its [`Outbox`] to a stream that we have
//! opened.

use std::{convert::Infallible, future::poll_fn, io, time::Instant};

use futures::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use libp2p::swarm::ConnectionId;

use super::header::Header;
use crate::handle::{Shared, count};
use crate::outbox::{Outbox, Writer};

pub(super) async fn send(
    stream: impl AsyncRead + AsyncWrite,
    connection: ConnectionId,
    outbox: &Outbox,
    shared: &Shared,
) -> io::Error {
    let expired = &shared.counters.messages_expired;
    count(expired, outbox.expire(Instant::now(), shared.limits.backlog_age_max));
    let writer = outbox.writer(connection);
    let (mut incoming, outgoing) = stream.split();
    let mut byte = [0];
    let error = tokio::select! {
        biased;
        // The peer never writes on this stream, but we read from it anyway. The read completes
        // libp2p's protocol negotiation, and it returns as soon as the peer closes the stream.
        read = incoming.read(&mut byte) =>
            read.err().unwrap_or_else(|| io::ErrorKind::ConnectionReset.into()),
        Err(error) = write(outgoing, &writer, outbox, shared) => error,
    };
    // The peer closes the stream after a stall, so the messages that have piled up in the outbox
    // are stale too. `clear` drops them, unless a newer stream has taken over the outbox.
    count(expired, writer.clear());
    error
}

async fn write(
    mut stream: impl AsyncWrite + Unpin,
    writer: &Writer<'_>,
    outbox: &Outbox,
    shared: &Shared,
) -> io::Result<Infallible> {
    let opened = Instant::now();
    loop {
        poll_fn(|cx| writer.poll_ready(cx)).await;
        let now = Instant::now();
        count(&shared.counters.messages_expired, outbox.expire(now, shared.limits.message_age_max));
        let messages = outbox.take();
        // The messages share one buffer, because each write becomes a packet.
        let size = messages.iter().map(|message| message.len().saturating_add(Header::BYTES)).sum();
        let mut bytes = Vec::with_capacity(size);
        let taken = u64::try_from(messages.len()).unwrap_or(u64::MAX);
        for message in messages {
            Header::new(message.len(), now.saturating_duration_since(opened)).encode(&mut bytes);
            bytes.extend_from_slice(&message);
        }
        stream.write_all(&bytes).await?;
        stream.flush().await?;
        count(&shared.counters.messages_sent, taken);
    }
}
