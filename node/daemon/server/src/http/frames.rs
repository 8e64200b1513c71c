//! Turns the bytes of a WebSocket into messages and back (RFC 6455, section 5).
//!
//! The WebSocket library is used only to parse and write frame headers. Its own reader allocates
//! the announced length of a message unconditionally, and its buffers never shrink. So an attacker
//! could tie up megabytes on each of 10,000 connections.
//!
//! This decoder instead reserves memory from the client's [`Share`] as the bytes arrive. An idle
//! connection has no buffer.

use smt_api::error::RpcError;
use smt_api::memory::{Charge, Share};
use std::io::Cursor;
use tokio_tungstenite::tungstenite::protocol::frame::FrameHeader;
pub(super) use tokio_tungstenite::tungstenite::protocol::frame::coding::{
    CloseCode, Control, Data, OpCode,
};

const CONTROL_BYTES_MAX: usize = 125;

type Message = Result<(Vec<u8>, Charge), RpcError>;

#[derive(Debug)]
pub(super) enum Received {
    Message(Message),
    Ping(Vec<u8>),
    Pong,
}

pub(super) struct Decoder {
    memory: Share,
    bytes_max: usize,
    input: Vec<u8>,
    consumed: usize,
    frame: Option<Frame>,
    /// The partly received message, and the total announced length of its frames so far.
    message: Option<(Message, usize)>,
}

struct Frame {
    opcode: OpCode,
    is_final: bool,
    /// The frame's masking key, rotated so that its first byte applies to the next payload byte.
    mask: [u8; 4],
    missing: usize,
}

impl Decoder {
    pub(super) fn new(memory: Share, bytes_max: usize) -> Decoder {
        Decoder { memory, bytes_max, input: Vec::new(), consumed: 0, frame: None, message: None }
    }

    pub(super) fn feed(&mut self, bytes: &[u8]) {
        self.input.extend_from_slice(bytes);
    }

    pub(super) fn missing(&self) -> usize {
        self.frame.as_ref().map_or(0, |frame| frame.missing)
    }

    pub(super) fn is_within_message(&self) -> bool {
        self.message.is_some()
    }

    /// Decodes the next message, ping or pong. Returns `None` if more bytes are needed.
    ///
    /// # Errors
    /// The code with which to close the connection.
    pub(super) fn decode(&mut self) -> Result<Option<Received>, CloseCode> {
        while let Some(mut frame) = self.next_frame()? {
            if let OpCode::Data(_) = frame.opcode {
                self.reserve(
                    frame.missing.min(self.input.len().saturating_sub(self.consumed)),
                    frame.is_final,
                );
            }
            let (rest, mut control) =
                (self.input.get(self.consumed..).unwrap_or_default(), Vec::new());
            // A control frame is consumed only once it is complete. Data is appended to the message
            // as it arrives, or discarded if the message has no memory.
            let (part, to) = match (frame.opcode, rest.get(..frame.missing), &mut self.message) {
                (OpCode::Control(_), all, _) => (all.unwrap_or_default(), Some(&mut control)),
                (_, all, Some((Ok((bytes, _)), _))) => (all.unwrap_or(rest), Some(bytes)),
                (_, all, _) => (all.unwrap_or(rest), None),
            };
            if let Some(to) = to {
                unmask(part, &mut frame.mask, to);
            }
            self.consumed = self.consumed.saturating_add(part.len());
            frame.missing = frame.missing.saturating_sub(part.len());
            if frame.missing > 0 {
                self.frame = Some(frame);
                break;
            }
            return match frame.opcode {
                OpCode::Control(Control::Ping) => Ok(Some(Received::Ping(control))),
                OpCode::Control(Control::Pong) => Ok(Some(Received::Pong)),
                // The payload of a close frame must be empty or begin with a two-byte code.
                OpCode::Control(_) if control.len() == 1 => Err(CloseCode::Protocol),
                OpCode::Control(_) => Err(CloseCode::Normal),
                OpCode::Data(_) if frame.is_final => {
                    Ok(self.message.take().map(|(whole, _)| Received::Message(whole)))
                }
                OpCode::Data(_) => continue,
            };
        }
        self.input =
            self.input.get(std::mem::take(&mut self.consumed)..).unwrap_or_default().to_vec();
        Ok(None)
    }

    fn next_frame(&mut self) -> Result<Option<Frame>, CloseCode> {
        if self.frame.is_some() {
            return Ok(self.frame.take());
        }
        let mut rest = Cursor::new(self.input.get(self.consumed..).unwrap_or_default());
        let Some((header, length)) =
            FrameHeader::parse(&mut rest).map_err(|_| CloseCode::Protocol)?
        else {
            return Ok(None);
        };
        let [header_bytes, missing] =
            [rest.position(), length].map(|n| usize::try_from(n).unwrap_or(usize::MAX));
        self.consumed = self.consumed.saturating_add(header_bytes);
        // A client must mask its frames, and must not set the bits reserved for extensions.
        let FrameHeader {
            is_final,
            rsv1: false,
            rsv2: false,
            rsv3: false,
            opcode,
            mask: Some(mask),
        } = header
        else {
            return Err(CloseCode::Protocol);
        };
        match (opcode, &self.message) {
            (OpCode::Control(_), _) if is_final && missing <= CONTROL_BYTES_MAX => {}
            (OpCode::Data(Data::Text | Data::Binary), None)
            | (OpCode::Data(Data::Continue), Some(_)) => {
                self.announce(missing)?;
            }
            _ => return Err(CloseCode::Protocol),
        }
        Ok(Some(Frame { opcode, is_final, mask, missing }))
    }

    /// Counts a frame's announced length against the size limit. No memory is reserved yet, or an
    /// attacker could tie up memory by sending only headers.
    fn announce(&mut self, more: usize) -> Result<(), CloseCode> {
        let (begun, length) = self.message.take().unzip();
        let length = length.unwrap_or(0).saturating_add(more);
        if length > self.bytes_max {
            return Err(CloseCode::Size);
        }
        let message =
            begun.unwrap_or_else(|| self.memory.take(0).map(|charge| (Vec::new(), charge)));
        self.message = Some((message, length));
        Ok(())
    }

    /// Grows the message's buffer for `more` bytes that have arrived, and charges the memory. If
    /// the client has no memory left, the message becomes an error and its bytes are discarded.
    fn reserve(&mut self, more: usize, is_final: bool) {
        let Some((Ok((bytes, charge)), length)) = &mut self.message else { return };
        let needed = bytes.len().saturating_add(more);
        if needed <= bytes.capacity() {
            return;
        }
        let room = needed.saturating_mul(2).min(if is_final { *length } else { self.bytes_max });
        // Release the old reservation, because the new one covers the whole buffer.
        charge.shrink(0);
        match self.memory.take(room) {
            Ok(larger) => {
                *charge = larger;
                bytes.reserve_exact(room.saturating_sub(bytes.len()));
            }
            Err(error) => self.message = Some((Err(error), *length)),
        }
    }
}

fn unmask(part: &[u8], mask: &mut [u8; 4], to: &mut Vec<u8>) {
    let start = to.len();
    to.extend_from_slice(part);
    let (words, tail) = to.split_at_mut(start).1.as_chunks_mut();
    for word in words {
        *word = (u32::from_ne_bytes(*word) ^ u32::from_ne_bytes(*mask)).to_ne_bytes();
    }
    tail.iter_mut().zip(*mask).for_each(|(byte, mask)| *byte ^= mask);
    mask.rotate_left(tail.len());
}

pub(super) fn encode(opcode: OpCode, payload: &[u8], to: &mut Vec<u8>) {
    let (header, length) = (FrameHeader { opcode, ..FrameHeader::default() }, payload.len() as u64);
    to.reserve(header.len(length).saturating_add(payload.len()));
    header.format(length, to).expect("a vector accepts all bytes");
    to.extend_from_slice(payload);
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_api::memory::Memory;

    fn frame(first: u8, payload: &[u8]) -> Vec<u8> {
        let mask = [0x37, 0xfa, 0x21, 0x3d];
        let masked = payload.iter().zip(mask.iter().cycle()).map(|(byte, mask)| byte ^ mask);
        [first, 0x80 | payload.len() as u8].into_iter().chain(mask).chain(masked).collect()
    }

    /// There is memory for 50 bytes, and a message may have 100.
    fn decoded(bytes: &[u8], step: usize) -> Result<Vec<String>, CloseCode> {
        let (mut decoder, mut all) =
            (Decoder::new(Share::of(&Memory::new(80, 1)), 100), Vec::new());
        for part in bytes.chunks(step) {
            decoder.feed(part);
            while let Some(received) = decoder.decode()? {
                all.push(match received {
                    Received::Message(Ok((bytes, _))) | Received::Ping(bytes) => {
                        String::from_utf8(bytes).unwrap()
                    }
                    Received::Message(Err(error)) => error.kind.to_string(),
                    Received::Pong => "pong".to_owned(),
                });
            }
        }
        assert_eq!(decoder.input.capacity(), 0);
        Ok(all)
    }

    #[test]
    fn fragments_and_pings_are_decoded_wherever_the_bytes_are_split() {
        let fragmented = [
            frame(0x01, b"Hello"),
            frame(0x89, b"ping"),
            frame(0x00, b""),
            frame(0x80, b", world"),
        ];
        let bytes =
            [fragmented.concat(), frame(0x82, &[0; 99]), frame(0x8a, b""), frame(0x81, b"end")]
                .concat();
        for step in 1..=bytes.len() {
            assert_eq!(
                decoded(&bytes, step).unwrap(),
                ["ping", "Hello, world", "overloaded", "pong", "end"]
            );
        }
    }

    #[test]
    fn only_bytes_that_have_arrived_take_memory() {
        let (memory, bytes) = (Memory::new(1 << 20, 1), frame(0x81, &[0; 100]));
        let mut decoder = Decoder::new(Share::of(&memory), 100);
        for (part, used) in bytes.chunks(6).zip([0, 12, 12, 36]) {
            decoder.feed(part);
            assert!(decoder.decode().unwrap().is_none() && decoder.is_within_message());
            assert_eq!(memory.used(), used);
        }
    }

    #[test]
    fn violations_close_the_connection() {
        let (unmasked, nested) = (vec![0x81, 0], frame(0x01, b"a").repeat(2));
        for bytes in [
            unmasked,
            nested,
            frame(0x80, b""),
            frame(0xc1, b""),
            frame(0x09, b""),
            frame(0x8b, b""),
            frame(0x88, b"a"),
        ] {
            assert_eq!(decoded(&bytes, 1), Err(CloseCode::Protocol), "{bytes:?}");
        }
        assert_eq!(
            decoded(&[frame(0x01, &[0; 60]), frame(0x80, &[0; 41])].concat(), 1),
            Err(CloseCode::Size)
        );
        assert_eq!(decoded(&[&[0x81], &[0xff; 13][..]].concat(), 1), Err(CloseCode::Size));
    }
}
