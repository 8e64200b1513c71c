//! Reads and writes the requests and responses that peers exchange. libp2p opens one stream for
//! each request, and calls this codec on it.
//!
//! ```text
//! request = response = length: u32 LE · body
//! ```
//!
//! Buffers grow with the bytes that arrive, not with the announced length, so a peer has to send a
//! megabyte to make us allocate a megabyte. Request bodies above [`FREE_BYTES`] count against the
//! *reading budget*, a memory limit that is shared by all peers and also covers one-way messages.

use std::{io, sync::Arc};

use bytes::Bytes;
use futures::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use libp2p::{StreamProtocol, request_response};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::config::{OTHER_REQUEST_BYTES_MAX, RESPONSE_BYTES_MAX};

/// Bodies up to this size need no budget.
const FREE_BYTES: usize = OTHER_REQUEST_BYTES_MAX;
/// The number of bytes by which a buffer grows while its body arrives.
pub(crate) const CHUNK_BYTES: usize = 64 << 10;

/// An outgoing (`Out`) or incoming (`In`) request. libp2p requires one type for both directions.
#[derive(Debug)]
pub(crate) enum Request {
    Out(Bytes),
    In(Bytes, Budget),
}

/// A reserved share of the reading budget, which is released when dropped. It is `None` for a small
/// body.
pub(crate) type Budget = Option<OwnedSemaphorePermit>;

/// The reading budget, which limits the total bytes of large bodies being read at once. Clones
/// share the budget.
#[derive(Debug, Clone)]
pub(crate) struct ReadingBudget(Arc<Semaphore>);

impl ReadingBudget {
    pub(crate) fn new(bytes_max: usize) -> Self {
        Self(Arc::new(Semaphore::new(bytes_max.min(Semaphore::MAX_PERMITS))))
    }

    /// Reserves `length` bytes of the budget, unless the body is small enough to need none.
    ///
    /// # Errors
    /// `OutOfMemory` if other bodies have used up the budget. This does not wait for the budget,
    /// because the sender will retry.
    pub(crate) fn budget(&self, length: usize) -> io::Result<Budget> {
        if length <= FREE_BYTES {
            return Ok(None);
        }
        let permits = u32::try_from(length).map_err(|_| invalid("length"))?;
        let permit = Arc::clone(&self.0)
            .try_acquire_many_owned(permits)
            .map_err(|_| io::Error::new(io::ErrorKind::OutOfMemory, "reading budget in use"))?;
        Ok(Some(permit))
    }
}

/// The codec; clones share the reading budget.
#[derive(Debug, Clone)]
pub(crate) struct Codec {
    reading: ReadingBudget,
    request_bytes_max: usize,
}

impl Codec {
    /// Creates a codec that refuses request bodies larger than `request_bytes_max`.
    pub(crate) fn new(reading: ReadingBudget, request_bytes_max: usize) -> Self {
        Self { reading, request_bytes_max }
    }
}

impl request_response::Codec for Codec {
    type Protocol = StreamProtocol;
    type Request = Request;
    type Response = Bytes;

    /// Reads a request, after reserving its announced length in the reading budget. The request
    /// carries the reservation with it.
    async fn read_request<T>(&mut self, _: &StreamProtocol, io: &mut T) -> io::Result<Request>
    where
        T: AsyncRead + Unpin + Send,
    {
        let mut length = [0; 4];
        io.read_exact(&mut length).await?;
        let length = checked_length(length, self.request_bytes_max)?;
        let budget = self.reading.budget(length)?;
        Ok(Request::In(read_body(io, length).await?, budget))
    }

    /// Reads the response to one of our requests, of at most `RESPONSE_BYTES_MAX` bytes.
    async fn read_response<T>(&mut self, _: &StreamProtocol, io: &mut T) -> io::Result<Bytes>
    where
        T: AsyncRead + Unpin + Send,
    {
        let mut length = [0; 4];
        io.read_exact(&mut length).await?;
        // Responses need no budget, because the number of our own pending requests is bounded.
        read_body(io, checked_length(length, RESPONSE_BYTES_MAX)?).await
    }

    /// Writes an outgoing request with its length prefix. Fails if the body is too large.
    async fn write_request<T>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
        request: Request,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        let Request::Out(body) = request else {
            return Err(invalid("an incoming request cannot be sent"));
        };
        let length = length_of(&body, self.request_bytes_max)?.to_le_bytes();
        write_all(io, &length, &body).await
    }

    /// Writes a response with its length prefix. Fails if the body is too large.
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

/// Reads exactly `length` bytes. The buffer grows one chunk at a time, so a peer cannot make us
/// allocate much memory just by announcing a large body.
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

/// Decodes a length prefix, and fails if the length exceeds `max`.
pub(crate) fn checked_length(prefix: [u8; 4], max: usize) -> io::Result<usize> {
    match usize::try_from(u32::from_le_bytes(prefix)) {
        Ok(length) if length <= max => Ok(length),
        _ => Err(invalid("body above the limit")),
    }
}

/// Returns the length of `body` for its prefix, and fails if the length exceeds `max`.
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
    use crate::config::REQUEST_BYTES_MAX;
    use futures::{executor::block_on, io::Cursor};
    use request_response::Codec as _;

    const NAME: StreamProtocol = StreamProtocol::new("/test");

    fn read(bytes: &[u8]) -> io::Result<Request> {
        block_on(
            Codec::new(ReadingBudget::new(1 << 20), REQUEST_BYTES_MAX)
                .read_request(&NAME, &mut Cursor::new(bytes)),
        )
    }

    #[test]
    fn questions_come_out_as_they_went_in() {
        for question in [&b""[..], b"a", &[7; 1_000]] {
            let mut wire = Cursor::new(Vec::new());
            let out = Request::Out(Bytes::copy_from_slice(question));
            block_on(
                Codec::new(ReadingBudget::new(0), REQUEST_BYTES_MAX)
                    .write_request(&NAME, &mut wire, out),
            )
            .unwrap();
            let Request::In(read, None) = read(wire.get_ref()).unwrap() else {
                panic!("kind changed")
            };
            assert_eq!(read, question);
        }
    }

    #[test]
    fn hostile_requests_are_refused_and_nothing_is_allocated_for_a_promise() {
        let kind = |bytes: &[u8]| read(bytes).unwrap_err().kind();
        assert_eq!(kind(&[1, 0, 64, 0]), io::ErrorKind::InvalidData); // 4 MiB + 1
        assert_eq!(kind(&[255, 255, 0, 0]), io::ErrorKind::UnexpectedEof);
        assert_eq!(kind(&[0, 0, 17, 0]), io::ErrorKind::OutOfMemory); // above the budget of 1 MiB
    }
}
