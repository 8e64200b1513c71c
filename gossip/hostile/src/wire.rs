//! Bytes below our own protocols.
//!
//! ```text
//! Yamux     frame = version: 0 · type: u8 · flags: u16 · stream: u32 · length: u32, all big-endian · body, if the type is data
//! gossipsub rpc   = length: varint · protobuf
//! ```
//!
//! Source: the specifications of Yamux and of gossipsub 1.1 and 1.2.

/// Bytes of a frame's header.
pub const HEADER_BYTES: usize = 12;
/// What a stream may carry before its receiver has said that it may carry more.
pub const CREDIT: u32 = 256 << 10;

/// Frame types.
pub const DATA: u8 = 0;
/// More may be sent: `length` bytes.
pub const WINDOW: u8 = 1;
/// To be answered with the same `length`.
pub const PING: u8 = 2;
/// The sender wants to hear no more.
pub const GO_AWAY: u8 = 3;

/// Flags: opens a stream.
pub const SYN: u16 = 1;
/// Its sender has no more to say.
pub const FIN: u16 = 4;
/// It is over.
pub const RST: u16 = 8;

/// A header, true or not.
#[must_use]
pub fn header(kind: u8, flags: u16, stream: u32, length: u32) -> Vec<u8> {
    let mut bytes = vec![0, kind];
    bytes.extend(flags.to_be_bytes());
    bytes.extend(stream.to_be_bytes());
    bytes.extend(length.to_be_bytes());
    bytes
}

/// A true data frame.
#[must_use]
pub fn data(flags: u16, stream: u32, body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(body.len()).unwrap_or(u32::MAX);
    [header(DATA, flags, stream, length), body.to_vec()].concat()
}

/// What opens a stream's talk: the negotiation's own name and the protocol's, without waiting for
/// an answer.
#[must_use]
pub fn proposal(protocol: &str) -> Vec<u8> {
    ["/multistream/1.0.0", protocol]
        .iter()
        .flat_map(|name| delimited(format!("{name}\n").as_bytes()))
        .collect()
}

/// A protobuf varint.
#[must_use]
pub fn varint(mut value: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    while value > 0x7f {
        bytes.push(value.to_le_bytes()[0] | 0x80);
        value >>= 7;
    }
    bytes.push(value.to_le_bytes()[0]);
    bytes
}

/// Bytes behind their length.
#[must_use]
pub fn delimited(bytes: &[u8]) -> Vec<u8> {
    [varint(u64::try_from(bytes.len()).unwrap_or(u64::MAX)), bytes.to_vec()].concat()
}

/// A protobuf field of bytes, text or a message.
#[must_use]
pub fn field(number: u64, bytes: &[u8]) -> Vec<u8> {
    [varint(number << 3 | 2), delimited(bytes)].concat()
}

/// A protobuf field of a number.
#[must_use]
pub fn number(field: u64, value: u64) -> Vec<u8> {
    [varint(field << 3), varint(value)].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_are_those_of_the_specifications() {
        assert_eq!(data(SYN, 7, b"ab"), [0, 0, 0, 1, 0, 0, 0, 7, 0, 0, 0, 2, b'a', b'b']);
        assert_eq!(varint(300), [0xac, 2]);
        assert_eq!(varint(u64::MAX).len(), 10);
        assert_eq!(field(2, b"testing"), [0x12, 7, b't', b'e', b's', b't', b'i', b'n', b'g']);
        assert_eq!(number(1, 150), [8, 0x96, 1]);
        assert_eq!(proposal("/x"), b"\x13/multistream/1.0.0\n\x03/x\n");
    }
}
