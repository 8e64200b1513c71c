//! Reads and writes the requests and responses that peers exchange. libp2p opens one stream for
//! each request, and calls this codec on it.
//!
//! ```text
//! request = response = length: u32 LE · body
//! ```
//!
//! Buffers grow with the bytes that arrive, not with the announced length, so a peer has to send a
//! megabyte to make us allocate a megabyte. Requests are small and each connection has only a few,
//! so they draw on no shared memory limit that a faulty peer could occupy.

use std::io;

use bytes::Bytes;
use futures::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use libp2p::{StreamProtocol, request_response};

use crate::config::{REQUEST_BYTES_MAX, RESPONSE_BYTES_MAX};

/// The number of bytes by which a buffer grows while its body arrives.
pub(crate) const CHUNK_BYTES: usize = 64 << 10;

#[derive(Debug, Clone)]
pub(crate) struct Codec;

impl request_response::Codec for Codec {
    type Protocol = StreamProtocol;
    type Request = Bytes;
    type Response = Bytes;

    async fn read_request<T>(&mut self, _: &StreamProtocol, io: &mut T) -> io::Result<Bytes>
    where
        T: AsyncRead + Unpin + Send,
    {
        let mut length = [0; 4];
        io.read_exact(&mut length).await?;
        read_body(io, checked_length(length, REQUEST_BYTES_MAX)?).await
    }

    async fn read_response<T>(&mut self, _: &StreamProtocol, io: &mut T) -> io::Result<Bytes>
    where
        T: AsyncRead + Unpin + Send,
    {
        let mut length = [0; 4];
        io.read_exact(&mut length).await?;
        // Responses may be large, because the number of our own pending requests is bounded.
        read_body(io, checked_length(length, RESPONSE_BYTES_MAX)?).await
    }

    async fn write_request<T>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
        body: Bytes,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        let length = length_of(&body, REQUEST_BYTES_MAX)?.to_le_bytes();
        write_all(io, &length, &body).await
    }

    async fn write_response<T>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
        response: Bytes,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        let length = length_of(&response, RESPONSE_BYTES_MAX)?.to_le_bytes();
        write_all(io, &length, &response).await
    }
}

/// Writes the length `prefix` and the `body`, and flushes. A small body is joined with the prefix,
/// because each write becomes a separate packet.
async fn write_all<T: AsyncWrite + Unpin>(
    io: &mut T,
    prefix: &[u8],
    body: &[u8],
) -> io::Result<()> {
    if body.len() <= CHUNK_BYTES {
        io.write_all(&[prefix, body].concat()).await?;
    } else {
        io.write_all(prefix).await?;
        io.write_all(body).await?;
    }
    io.flush().await
}

/// Reads exactly `length` bytes, into a buffer that grows only as they arrive.
async fn read_body<T: AsyncRead + Unpin>(io: &mut T, length: usize) -> io::Result<Bytes> {
    let mut body = Vec::new();
    while body.len() < length {
        let have = body.len();
        let next = length.min(have.saturating_add(CHUNK_BYTES));
        body.resize(next, 0);
        let fresh = body.get_mut(have..).unwrap_or_default();
        io.read_exact(fresh).await?;
    }
    Ok(Bytes::from(body))
}

pub(crate) fn checked_length(prefix: [u8; 4], max: usize) -> io::Result<usize> {
    match usize::try_from(u32::from_le_bytes(prefix)) {
        Ok(length) if length <= max => Ok(length),
        _ => Err(invalid("body above the limit")),
    }
}

fn length_of(body: &[u8], max: usize) -> io::Result<u32> {
    match u32::try_from(body.len()) {
        Ok(length) if body.len() <= max => Ok(length),
        _ => Err(invalid("body above the limit")),
    }
}

pub(crate) fn invalid(what: &'static str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::{executor::block_on, io::Cursor};
    use request_response::Codec as _;

    const NAME: StreamProtocol = StreamProtocol::new("/test");

    fn read(bytes: &[u8]) -> io::Result<Bytes> {
        block_on(Codec.read_request(&NAME, &mut Cursor::new(bytes)))
    }

    #[test]
    fn questions_come_out_as_they_went_in() {
        for question in [&b""[..], b"a", &[7; 1_000]] {
            let mut wire = Cursor::new(Vec::new());
            let out = Bytes::copy_from_slice(question);
            block_on(Codec.write_request(&NAME, &mut wire, out)).unwrap();
            assert_eq!(read(wire.get_ref()).unwrap(), question);
        }
    }

    #[test]
    fn hostile_requests_are_refused_and_nothing_is_allocated_for_a_promise() {
        let kind = |bytes: &[u8]| read(bytes).unwrap_err().kind();
        assert_eq!(kind(&[1, 0, 64, 0]), io::ErrorKind::InvalidData); // 4 MiB + 1
        assert_eq!(kind(&[255, 255, 0, 0]), io::ErrorKind::UnexpectedEof);
        assert_eq!(kind(&[1, 16, 2, 0]), io::ErrorKind::InvalidData); // 132 KiB + 1
    }
}
