//! A layer between Noise and Yamux that disconnects a peer that floods the multiplexer.
//!
//! Yamux answers a protocol violation with a GoAway but keeps reading. It also does not limit
//! frames without data (pings, window updates, streams that are opened and reset, data for unknown
//! streams), each of which costs its sender only twelve bytes. So this layer counts frames with a
//! token bucket. It disconnects a peer that sends more than any honest peer would, and it stops
//! reading once we have sent a GoAway.

use std::{
    io,
    pin::Pin,
    task::{Context, Poll, ready},
    time::Instant,
};

use futures::{AsyncRead, AsyncWrite};

const HEADER_BYTES: usize = 12;
const DATA: u8 = 0;
const GO_AWAY: u8 = 3;
/// The Yamux flags that open a stream (SYN) or reset it (RST).
const SYN_OR_RST: u16 = 1 | 8;
/// The number of tokens charged for a frame that opens or resets a stream. It is higher than for
/// other frames, because a stream costs tasks and buffers.
const STREAM: u32 = 10;

/// The rate limit on a peer's frames.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Allowance {
    /// The sustained rate, in frames per second.
    pub(crate) per_second: u32,
    /// The largest burst of frames after a pause.
    pub(crate) at_once: u32,
    /// Whether frames that carry data count towards the limit. They do not count for committee
    /// members, because the application already limits them by the rate at which it reads.
    pub(crate) of_data: bool,
}

/// The fields of a Yamux frame header that the guard needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Header {
    kind: u8,
    flags: u16,
    length: u32,
}

/// An incremental parser that finds the Yamux frame headers in a stream of bytes.
#[derive(Debug, Default)]
struct Frames {
    header: [u8; HEADER_BYTES],
    have: usize,
    /// The number of body bytes to skip before the next header.
    body: usize,
}

impl Frames {
    /// Calls `each` with every header that ends within `bytes`.
    fn pass(&mut self, mut bytes: &[u8], mut each: impl FnMut(Header)) {
        while !bytes.is_empty() {
            if self.body > 0 {
                let skipped = self.body.min(bytes.len());
                self.body = self.body.saturating_sub(skipped);
                bytes = bytes.get(skipped..).unwrap_or_default();
                continue;
            }
            let room = self.header.get_mut(self.have..).unwrap_or_default();
            let taken = room.len().min(bytes.len());
            let (part, rest) = bytes.split_at(taken);
            room.iter_mut().zip(part).for_each(|(to, from)| *to = *from);
            bytes = rest;
            self.have = self.have.saturating_add(taken);
            if self.have < HEADER_BYTES {
                return;
            }
            self.have = 0;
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

/// Feeds `bytes` to the parser in chunks of `size`, and returns the kind, flags and length of every
/// frame.
pub(crate) fn headers(bytes: &[u8], size: usize) -> Vec<(u8, u16, u32)> {
    let (mut frames, mut found) = (Frames::default(), Vec::new());
    let mut note = |Header { kind, flags, length }: Header| found.push((kind, flags, length));
    bytes.chunks(size.max(1)).for_each(|part| frames.pass(part, &mut note));
    found
}

/// A connection whose frames are counted.
#[derive(Debug)]
pub(crate) struct Guarded<C> {
    io: C,
    inbound: Frames,
    outbound: Frames,
    allowance: Allowance,
    /// The number of tokens left in the bucket.
    left: u32,
    /// When `left` was last refilled.
    since: Instant,
    /// Whether we have sent a GoAway.
    is_over: bool,
}

impl<C> Guarded<C> {
    pub(crate) fn new(io: C, allowance: Allowance) -> Self {
        let (inbound, outbound) = Default::default();
        Self {
            io,
            inbound,
            outbound,
            allowance,
            left: allowance.at_once,
            since: Instant::now(),
            is_over: false,
        }
    }

    /// Takes `frames` tokens from the bucket, refilling it first if needed. Returns `false` if the
    /// peer has exceeded its allowance.
    fn allows(&mut self, frames: u32, now: Instant) -> bool {
        if frames > self.left {
            let passed = now.saturating_duration_since(self.since).as_millis().min(60_000);
            let more =
                u64::try_from(passed).unwrap_or(0).saturating_mul(self.allowance.per_second.into())
                    / 1_000;
            let more = u32::try_from(more).unwrap_or(u32::MAX);
            self.left = self.left.saturating_add(more).min(self.allowance.at_once);
            self.since = now;
        }
        let rest = self.left.checked_sub(frames);
        self.left = rest.unwrap_or(0);
        rest.is_some()
    }
}

/// Returns the number of tokens that a frame costs. Pings (kind 2) also carry the SYN flag, but
/// open no stream.
fn weight(header: Header, of_data: bool) -> u32 {
    match header {
        Header { flags, .. } if flags & SYN_OR_RST != 0 && header.kind != 2 => STREAM,
        Header { kind: DATA, length: 1.., .. } => u32::from(of_data),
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
        if this.is_over {
            return Poll::Ready(Ok(0));
        }
        let read = ready!(Pin::new(&mut this.io).poll_read(cx, buffer))?;
        let (mut frames, of_data) = (0u32, this.allowance.of_data);
        let bytes = buffer.get(..read).unwrap_or_default();
        this.inbound.pass(bytes, |header| frames = frames.saturating_add(weight(header, of_data)));
        if frames > 0 && !this.allows(frames, Instant::now()) {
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
        let (bytes, is_over) = (bytes.get(..written).unwrap_or_default(), &mut this.is_over);
        this.outbound.pass(bytes, |header| *is_over |= header.kind == GO_AWAY);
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

    const ALLOWANCE: Allowance = Allowance { per_second: 10, at_once: 20, of_data: false };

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
        assert!(!end(frame(0, 0, b"data").repeat(1_000), Allowance { of_data: true, ..ALLOWANCE }));
    }

    #[test]
    fn time_gives_back_what_was_spent_and_no_more() {
        let mut io = Guarded::new((), ALLOWANCE);
        let start = io.since;
        assert!(io.allows(20, start) && !io.allows(1, start));
        assert!(
            io.allows(10, start + Duration::from_secs(1))
                && !io.allows(1, start + Duration::from_secs(1))
        );
        assert!(
            io.allows(20, start + Duration::from_secs(100))
                && !io.allows(1, start + Duration::from_secs(100))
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
