//! The framing of one-way messages on a stream between two peers. Each message has a length and a
//! timestamp, from which the receiver detects messages that a stalled link has made stale. The
//! receiver writes nothing back.
//!
//! ```text
//! stream = (length: u32 LE · written_ms: u32 LE · body)*
//! ```

use std::{io, time::Duration};

use crate::codec::checked_length;
use crate::config::MESSAGE_BYTES_MAX;

#[derive(Debug, Clone, Copy)]
pub(super) struct Header {
    pub(super) length: usize,
    /// When the sender wrote the message, in milliseconds since it opened the stream. The value
    /// wraps around after 49 days.
    pub(super) written_ms: u32,
}

impl Header {
    pub(super) const BYTES: usize = 8;

    pub(super) fn new(length: usize, stream_age: Duration) -> Self {
        let written_ms =
            u32::try_from(stream_age.as_millis() & u128::from(u32::MAX)).unwrap_or_default();
        Self { length, written_ms }
    }

    pub(super) fn encode(self, out: &mut Vec<u8>) {
        out.extend_from_slice(&u32::try_from(self.length).unwrap_or(u32::MAX).to_le_bytes());
        out.extend_from_slice(&self.written_ms.to_le_bytes());
    }

    pub(super) fn decode(bytes: [u8; Self::BYTES]) -> io::Result<Self> {
        let [a, b, c, d, written_ms @ ..] = bytes;
        let length = checked_length([a, b, c, d], MESSAGE_BYTES_MAX)?;
        Ok(Self { length, written_ms: u32::from_le_bytes(written_ms) })
    }
}
