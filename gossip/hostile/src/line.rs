//! One connection, below the multiplexer: Noise and the hello are done as anybody does them, frames
//! are written by hand.

use std::{
    io,
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicI64, AtomicU32, Ordering},
    },
};

use futures::{
    AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt,
    io::{ReadHalf, WriteHalf},
};
use libp2p::{
    Multiaddr, core::upgrade::OutboundConnectionUpgrade, multiaddr::Protocol, noise,
    tcp::tokio::TcpStream,
};
use multistream_select::{Version, dialer_select_proto};
use smt_gossip::{PeerAddr, untrusted};
use tokio::task::JoinHandle;

use crate::{
    Hostile,
    wire::{CREDIT, DATA, FIN, HEADER_BYTES, RST, SYN, WINDOW, data, proposal},
};

/// A connection's bytes after the hello.
trait Wire: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Wire for T {}

/// What the other side has sent.
#[derive(Debug, Default)]
struct Heard {
    /// The stream that is written to; 0: none.
    stream: AtomicU32,
    /// Bytes that it may carry now.
    credit: AtomicI64,
    /// The connection is over.
    ended: AtomicBool,
}

/// A connection. Dropped, it ends.
pub struct Line {
    write: WriteHalf<Box<dyn Wire>>,
    heard: Arc<Heard>,
    streams: u32,
    reader: JoinHandle<()>,
}

impl std::fmt::Debug for Line {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Line").field("heard", &self.heard).finish_non_exhaustive()
    }
}

impl Drop for Line {
    fn drop(&mut self) {
        self.reader.abort();
    }
}

/// The address of a socket.
///
/// # Errors
/// No `/ip4/…/tcp/…` or `/ip6/…/tcp/…`.
pub fn socket(addr: &Multiaddr) -> io::Result<SocketAddr> {
    let mut parts = addr.iter();
    match (parts.next(), parts.next()) {
        (Some(Protocol::Ip4(ip)), Some(Protocol::Tcp(port))) => Ok((ip, port).into()),
        (Some(Protocol::Ip6(ip)), Some(Protocol::Tcp(port))) => Ok((ip, port).into()),
        _ => Err(io::Error::new(
            io::ErrorKind::InvalidInput,
            format!("{addr} is no address of a socket"),
        )),
    }
}

impl Line {
    /// Connects and says hello. `deaf`: reads nothing after that.
    ///
    /// # Errors
    /// The connection or the handshake failed.
    pub async fn open(who: &Hostile, to: &PeerAddr, deaf: bool) -> io::Result<Line> {
        let io = tokio::net::TcpStream::connect(socket(&to.addr)?).await?;
        io.set_nodelay(true)?;
        let failed = |error: &dyn std::fmt::Display| io::Error::other(error.to_string());
        let (name, io) = dialer_select_proto(TcpStream(io), ["/noise"], Version::V1Lazy)
            .await
            .map_err(|error| failed(&error))?;
        let noise = noise::Config::new(&who.keypair).map_err(|error| failed(&error))?;
        let (_, io) = noise.upgrade_outbound(io, name).await.map_err(|error| failed(&error))?;
        let (_, mut io) = dialer_select_proto(io, [untrusted::HELLO], Version::V1Lazy)
            .await
            .map_err(|error| failed(&error))?;
        let local = who.keypair.public().to_peer_id();
        let hello = untrusted::greet(&mut io, &who.network, who.admission.as_ref(), local, to.peer);
        hello.await.map_err(|error| failed(&error))?;
        let (read, write) = (Box::new(io) as Box<dyn Wire>).split();
        let heard = Arc::new(Heard::default());
        let reader = tokio::spawn(listen(read, Arc::clone(&heard), deaf));
        Ok(Line { write, heard, streams: 0, reader })
    }

    /// Whether the other side has ended the connection.
    #[must_use]
    pub fn has_ended(&self) -> bool {
        self.heard.ended.load(Ordering::Relaxed)
    }

    /// Whether there is a stream that the other side has not ended.
    #[must_use]
    pub fn has_stream(&self) -> bool {
        self.heard.stream.load(Ordering::Relaxed) != 0
    }

    /// Writes frames as they are.
    ///
    /// # Errors
    /// The connection's.
    pub async fn write(&mut self, frames: &[u8]) -> io::Result<()> {
        self.write.write_all(frames).await?;
        self.write.flush().await
    }

    /// Opens a stream for a protocol.
    ///
    /// # Errors
    /// The connection's.
    pub async fn begin(&mut self, protocol: &str) -> io::Result<()> {
        let id = self.streams.wrapping_mul(2).wrapping_add(1);
        self.streams = self.streams.wrapping_add(1);
        let hello = proposal(protocol);
        let credit =
            i64::from(CREDIT).saturating_sub(i64::try_from(hello.len()).unwrap_or(i64::MAX));
        self.heard.credit.store(credit, Ordering::Relaxed);
        self.heard.stream.store(id, Ordering::Relaxed);
        self.write(&data(SYN, id, &hello)).await
    }

    /// Writes over the stream; false if it may not carry so much now.
    ///
    /// # Errors
    /// The connection's.
    pub async fn say(&mut self, bytes: &[u8]) -> io::Result<bool> {
        let length = i64::try_from(bytes.len()).unwrap_or(i64::MAX);
        if self.heard.credit.load(Ordering::Relaxed) < length {
            return Ok(false);
        }
        self.heard.credit.fetch_sub(length, Ordering::Relaxed);
        let id = self.heard.stream.load(Ordering::Relaxed);
        self.write(&data(0, id, bytes)).await?;
        Ok(true)
    }
}

async fn listen(mut read: ReadHalf<Box<dyn Wire>>, heard: Arc<Heard>, deaf: bool) {
    if deaf {
        std::future::pending::<()>().await;
    }
    // However it ends, it has.
    hear(&mut read, &heard).await.unwrap_or_default();
    heard.ended.store(true, Ordering::Relaxed);
}

async fn hear(read: &mut ReadHalf<Box<dyn Wire>>, heard: &Heard) -> io::Result<()> {
    let mut header = [0; HEADER_BYTES];
    loop {
        read.read_exact(&mut header).await?;
        let [_, kind, flag_high, flag_low, s0, s1, s2, s3, l0, l1, l2, l3] = header;
        let (flags, stream) =
            (u16::from_be_bytes([flag_high, flag_low]), u32::from_be_bytes([s0, s1, s2, s3]));
        let length = u32::from_be_bytes([l0, l1, l2, l3]);
        let is_ours = stream == heard.stream.load(Ordering::Relaxed);
        if kind == DATA {
            futures::io::copy((&mut *read).take(u64::from(length)), &mut futures::io::sink())
                .await?;
        }
        if kind == WINDOW && is_ours {
            heard.credit.fetch_add(i64::from(length), Ordering::Relaxed);
        }
        if is_ours && flags & (FIN | RST) != 0 {
            heard.stream.store(0, Ordering::Relaxed);
        }
    }
}
