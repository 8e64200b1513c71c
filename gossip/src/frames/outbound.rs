//! The sending half: frames from the peer's queue to our stream, and acknowledgements back.

use std::{
    fmt, io,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Instant,
};

use bytes::Bytes;
use futures::{AsyncRead, AsyncWrite};
use libp2p::{PeerId, swarm::ConnectionId};

use super::{
    Parts,
    queue::SendQueue,
    timer::{Timer, Watchdog},
    wire::Acknowledgements,
};
use crate::codec::invalid;
use crate::config::Limits;
use crate::handle::count;

enum State<S> {
    /// No stream: nothing to send, or another connection is the carrier.
    Idle,
    Opening,
    Open(Open<S>),
    /// The last stream failed; the next one waits for the timer.
    BackingOff,
}

struct Open<S> {
    stream: S,
    acknowledgements: Acknowledgements,
    /// The peer has acknowledged a frame. Opening a stream needs no answer, so until then the peer may be absent.
    is_answered: bool,
    /// Frames written or being written, and not acknowledged.
    unacknowledged: usize,
    /// The frame being written and how much of it is.
    writing: Option<(Bytes, usize)>,
    flushed: bool,
    /// Runs while frames are not acknowledged.
    watchdog: Watchdog,
}

/// At most one stream at a time.
pub(super) struct Outbound<S> {
    connection: ConnectionId,
    to: PeerId,
    queue: Arc<SendQueue>,
    state: State<S>,
    /// Failures since the last acknowledgement.
    failures: u32,
    backoff: Timer,
}

impl<S> fmt::Debug for Outbound<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Outbound").field("connection", &self.connection).field("to", &self.to).finish_non_exhaustive()
    }
}

impl<S> Outbound<S> {
    pub(super) fn new(connection: ConnectionId, to: PeerId, queue: Arc<SendQueue>) -> Self {
        let state = State::Idle;
        Self { connection, to, queue, state, failures: 0, backoff: Timer::default() }
    }

    /// The stream is open. Only the carrier asks for one.
    pub(super) fn opened(&mut self, stream: S) {
        self.state = State::Open(Open {
            stream,
            acknowledgements: Acknowledgements::default(),
            is_answered: false,
            unacknowledged: 0,
            writing: None,
            flushed: true,
            watchdog: Watchdog::default(),
        });
    }

    /// The stream failed. Another connection may become the carrier, and this one waits before it tries again, longer each time.
    pub(super) fn failed(&mut self, limits: &Limits, error: &dyn fmt::Display) {
        tracing::debug!(peer = %self.to, %error, "stream of frames failed");
        let doubled = 1u32.checked_shl(self.failures.min(20)).unwrap_or(u32::MAX);
        self.failures = self.failures.saturating_add(1);
        self.backoff.set(limits.backoff_min.saturating_mul(doubled).min(limits.backoff_max));
        self.state = State::BackingOff;
        self.queue.release(self.connection);
    }

    /// The connection ends.
    pub(super) fn leave(&mut self) {
        self.state = State::BackingOff;
        self.queue.leave(self.connection);
    }
}

impl<S> Drop for Outbound<S> {
    fn drop(&mut self) {
        self.queue.leave(self.connection);
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> Outbound<S> {
    /// Reads acknowledgements and writes frames as far as it goes; true if a stream is to be opened.
    pub(super) fn poll(&mut self, cx: &mut Context<'_>, parts: &Parts) -> bool {
        if let Err(error) = self.exchange(cx, parts) {
            self.failed(&parts.shared.limits, &error);
        }
        if matches!(self.state, State::BackingOff) && self.backoff.poll(cx).is_ready() {
            self.state = State::Idle;
        }
        let wanted = matches!(self.state, State::Idle) && self.queue.claim(self.connection, cx.waker());
        if wanted {
            self.state = State::Opening;
        }
        wanted
    }

    fn exchange(&mut self, cx: &mut Context<'_>, parts: &Parts) -> io::Result<()> {
        let State::Open(open) = &mut self.state else {
            return Ok(());
        };
        let counters = &parts.shared.counters;
        if !open.is_answered {
            count(&counters.messages_expired, self.queue.expire(Instant::now(), parts.shared.limits.backlog_age_max));
        }
        while let Poll::Ready(more) = open.acknowledgements.poll_next(cx, &mut open.stream)? {
            let frames = more.ok_or(io::ErrorKind::UnexpectedEof)?;
            // One that is still being written cannot have arrived.
            let whole = open.unacknowledged.saturating_sub(usize::from(open.writing.is_some()));
            let known = (frames <= whole).then(|| self.queue.acknowledged(self.connection, frames)).flatten();
            let messages = known.ok_or_else(|| invalid("acknowledgement of what was not sent"))?;
            count(&counters.messages_sent, messages);
            open.unacknowledged = open.unacknowledged.saturating_sub(frames);
            open.is_answered = true;
            open.watchdog.moved();
            self.failures = 0;
        }
        if !self.queue.claim(self.connection, cx.waker()) {
            return Ok(());
        }
        loop {
            while let Some((frame, written)) = &mut open.writing {
                let backoff = frame.get(*written..).unwrap_or_default();
                if backoff.is_empty() {
                    open.writing = None;
                    open.flushed = false;
                    break;
                }
                match Pin::new(&mut open.stream).poll_write(cx, backoff)? {
                    Poll::Pending => break,
                    Poll::Ready(0) => return Err(io::ErrorKind::WriteZero.into()),
                    Poll::Ready(more) => *written = written.saturating_add(more),
                }
            }
            if open.writing.is_some() {
                break;
            }
            let next = self.queue.next(self.connection, Instant::now(), &parts.shared.limits);
            count(&counters.messages_expired, next.expired);
            count(&counters.frames_retried, u64::from(next.again));
            let Some(frame) = next.frame else {
                break;
            };
            open.unacknowledged = open.unacknowledged.saturating_add(1);
            open.writing = Some((frame, 0));
        }
        if !open.flushed {
            open.flushed = Pin::new(&mut open.stream).poll_flush(cx)?.is_ready();
        }
        open.watchdog.poll(cx, open.unacknowledged > 0, parts.shared.limits.stream_timeout)
    }
}
