//! Disconnects a peer that floods a connection with frames. This layer sits between Noise, which
//! encrypts the connection, and Yamux, which multiplexes streams over it.
//!
//! Yamux does not limit frames that deliver nothing, such as pings, window updates, streams that
//! are opened and reset, and data for unknown streams. Each costs its sender only twelve bytes. So
//! this layer charges incoming frames to a token bucket, and fails the connection if the peer sends
//! more than any honest peer would.
//!
//! Yamux also keeps reading after it has answered a protocol violation with a GoAway frame. So this
//! layer watches outgoing frames too, and stops reading once we have sent a GoAway.

use std::{
    io,
    pin::Pin,
    task::{Context, Poll, ready},
    time::Instant,
};

use futures::{AsyncRead, AsyncWrite};

/// The size of a Yamux frame header: version u8, kind u8, flags u16, stream id u32 and length u32.
const HEADER_BYTES: usize = 12;
/// The kind of a data frame, which is the only kind with a body.
const DATA: u8 = 0;
/// The kind of the frame that terminates a Yamux session.
const GO_AWAY: u8 = 3;
/// The Yamux flags that open a stream (SYN) or reset it (RST).
const SYN_OR_RST: u16 = 1 | 8;
/// The number of tokens charged for a frame that opens or resets a stream. It is higher than for
/// other frames, because a stream costs tasks and buffers.
const STREAM_TOKENS: u32 = 10;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Allowance {
    /// The sustained rate, in tokens per second. An ordinary frame costs one token.
    pub(crate) per_second: u32,
    pub(crate) burst: u32,
    /// Whether frames that carry data count towards the limit. They do not count for committee
    /// members, because the application already limits them by the rate at which it reads.
    pub(crate) counts_data: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Header {
    kind: u8,
    flags: u16,
    length: u32,
}

/// An incremental parser that finds the Yamux frame headers in a stream of bytes.
#[derive(Debug, Default)]
struct Frames {
    /// The header that is being assembled, which can arrive in several reads.
    header: [u8; HEADER_BYTES],
    filled: usize,
    /// The number of body bytes to skip before the next header.
    body: usize,
}

impl Frames {
    fn feed(&mut self, mut bytes: &[u8], mut each: impl FnMut(Header)) {
        while !bytes.is_empty() {
            if self.body > 0 {
                let skipped = self.body.min(bytes.len());
                self.body = self.body.saturating_sub(skipped);
                bytes = bytes.get(skipped..).unwrap_or_default();
                continue;
            }
            let room = self.header.get_mut(self.filled..).unwrap_or_default();
            let taken = room.len().min(bytes.len());
            let (part, rest) = bytes.split_at(taken);
            room.iter_mut().zip(part).for_each(|(to, from)| *to = *from);
            bytes = rest;
            self.filled = self.filled.saturating_add(taken);
            if self.filled < HEADER_BYTES {
                return;
            }
            self.filled = 0;
            let [_, kind, f0, f1, _, _, _, _, l0, l1, l2, l3] = self.header;
            let header = Header {
                kind,
                flags: u16::from_be_bytes([f0, f1]),
                length: u32::from_be_bytes([l0, l1, l2, l3]),
            };
            if kind == DATA {
                self.body = usize::try_from(header.length).unwrap_or(usize::MAX);
            }
            each(header);
        }
    }
}

pub(crate) fn headers(bytes: &[u8], size: usize) -> Vec<(u8, u16, u32)> {
    let (mut frames, mut found) = (Frames::default(), Vec::new());
    let mut note = |Header { kind, flags, length }: Header| found.push((kind, flags, length));
    bytes.chunks(size.max(1)).for_each(|part| frames.feed(part, &mut note));
    found
}

#[derive(Debug)]
pub(crate) struct Guarded<C> {
    io: C,
    inbound: Frames,
    outbound: Frames,
    allowance: Allowance,
    left: u32,
    since: Instant,
    has_sent_go_away: bool,
}

impl<C> Guarded<C> {
    pub(crate) fn new(io: C, allowance: Allowance) -> Self {
        let (inbound, outbound) = Default::default();
        Self {
            io,
            inbound,
            outbound,
            allowance,
            left: allowance.burst,
            since: Instant::now(),
            has_sent_go_away: false,
        }
    }

    /// Takes `frames` tokens from the bucket, refilling it first if needed. Returns `false` if the
    /// peer has exceeded its allowance.
    fn try_spend(&mut self, frames: u32, now: Instant) -> bool {
        if frames > self.left {
            let passed = now.saturating_duration_since(self.since).as_millis().min(60_000);
            let more =
                u64::try_from(passed).unwrap_or(0).saturating_mul(self.allowance.per_second.into())
                    / 1_000;
            let more = u32::try_from(more).unwrap_or(u32::MAX);
            self.left = self.left.saturating_add(more).min(self.allowance.burst);
            self.since = now;
        }
        let rest = self.left.checked_sub(frames);
        self.left = rest.unwrap_or(0);
        rest.is_some()
    }
}

/// Returns the number of tokens that a frame costs. Pings (kind 2) also carry the SYN flag, but
/// open no stream.
fn weight(header: Header, counts_data: bool) -> u32 {
    match header {
        Header { flags, .. } if flags & SYN_OR_RST != 0 && header.kind != 2 => STREAM_TOKENS,
        Header { kind: DATA, length: 1.., .. } => u32::from(counts_data),
        _ => 1,
    }
}

impl<C: AsyncRead + Unpin> AsyncRead for Guarded<C> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        let this = &mut *self;
        if this.has_sent_go_away {
            return Poll::Ready(Ok(0));
        }
        let read = ready!(Pin::new(&mut this.io).poll_read(cx, buffer))?;
        let (mut frames, counts_data) = (0u32, this.allowance.counts_data);
        let bytes = buffer.get(..read).unwrap_or_default();
        this.inbound
            .feed(bytes, |header| frames = frames.saturating_add(weight(header, counts_data)));
        if frames > 0 && !this.try_spend(frames, Instant::now()) {
            return Poll::Ready(Err(io::Error::other(
                "the peer sends more frames than any honest one",
            )));
        }
        Poll::Ready(Ok(read))
    }
}

impl<C: AsyncWrite + Unpin> AsyncWrite for Guarded<C> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let this = &mut *self;
        let written = ready!(Pin::new(&mut this.io).poll_write(cx, bytes))?;
        let (bytes, has_sent_go_away) =
            (bytes.get(..written).unwrap_or_default(), &mut this.has_sent_go_away);
        this.outbound.feed(bytes, |header| *has_sent_go_away |= header.kind == GO_AWAY);
        Poll::Ready(Ok(written))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_flush(cx)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_close(cx)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::{AsyncReadExt, AsyncWriteExt, executor::block_on, io::Cursor};
    use std::time::Duration;

    fn frame(kind: u8, flags: u8, body: &[u8]) -> Vec<u8> {
        [&[0, kind, 0, flags, 0, 0, 0, 1, 0, 0, 0, body.len() as u8], body].concat()
    }

    const ALLOWANCE: Allowance = Allowance { per_second: 10, burst: 20, counts_data: false };

    #[test]
    fn frames_are_found_however_the_bytes_are_cut() {
        let bytes =
            [frame(0, 1, b"a body"), frame(1, 0, b""), frame(0, 8, b""), frame(3, 0, b"")].concat();
        for size in 1..=bytes.len() {
            assert_eq!(
                headers(&bytes, size),
                [(0, 1, 6), (1, 0, 0), (0, 8, 0), (3, 0, 0)],
                "in parts of {size}"
            );
        }
    }

    #[test]
    fn what_moves_nothing_is_counted_and_data_of_members_is_not() {
        let end = |bytes: Vec<u8>, allowance| {
            let mut io = Guarded::new(Cursor::new(bytes), allowance);
            block_on(io.read_to_end(&mut Vec::new())).is_ok()
        };
        assert!(end(frame(1, 0, b"").repeat(20), ALLOWANCE));
        assert!(!end(frame(1, 0, b"").repeat(22), ALLOWANCE));
        assert!(!end(frame(0, 1, b"opens").repeat(3), ALLOWANCE));
        assert!(end(frame(0, 0, b"data").repeat(1_000), ALLOWANCE));
        assert!(!end(
            frame(0, 0, b"data").repeat(1_000),
            Allowance { counts_data: true, ..ALLOWANCE }
        ));
    }

    #[test]
    fn time_gives_back_what_was_spent_and_no_more() {
        let mut io = Guarded::new((), ALLOWANCE);
        let start = io.since;
        assert!(io.try_spend(20, start) && !io.try_spend(1, start));
        assert!(
            io.try_spend(10, start + Duration::from_secs(1))
                && !io.try_spend(1, start + Duration::from_secs(1))
        );
        assert!(
            io.try_spend(20, start + Duration::from_secs(100))
                && !io.try_spend(1, start + Duration::from_secs(100))
        );
    }

    #[test]
    fn nothing_is_read_after_a_go_away() {
        let mut io = Guarded::new(Cursor::new(frame(1, 0, b"").repeat(3)), ALLOWANCE);
        let mut header = [0; HEADER_BYTES];
        block_on(io.read_exact(&mut header)).unwrap();
        // The cursor writes over what would be read next.
        block_on(io.write_all(&frame(3, 0, b""))).unwrap();
        assert_eq!(block_on(io.read(&mut header)).unwrap(), 0);
    }
}
