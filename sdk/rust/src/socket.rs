//! One WebSocket to one endpoint, with or without TLS.

use crate::{Error, Result};
use rustls_platform_verifier::BuilderVerifierExt as _;
use serde_json::{Value, json};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{TcpStream, ToSocketAddrs as _};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use tungstenite::http::Uri;
use tungstenite::{Message, WebSocket};

const OPEN: Duration = Duration::from_secs(5);
const ANSWER: Duration = Duration::from_secs(10);
/// A reader looks so often whether the connection has ended.
const LOOK: Duration = Duration::from_millis(250);

trait Stream: Read + Write + Send {}
impl<T: Read + Write + Send> Stream for T {}

pub(crate) struct Socket {
    url: Uri,
    socket: WebSocket<Box<dyn Stream>>,
    /// When the node has last sent something.
    pub(crate) heard: Instant,
}

impl Socket {
    pub(crate) fn open(url: &Uri) -> Result<Socket> {
        let socket = connect(url).map_err(|error| lost(url, error))?;
        Ok(Socket { url: url.clone(), socket, heard: Instant::now() })
    }

    /// Sends a call and returns the whole reply.
    pub(crate) fn exchange(&mut self, method: &str, params: &Value, ended: &OnceLock<Error>) -> Result<Value> {
        let call = json!({ "jsonrpc": "2.0", "id": 0, "method": method, "params": params });
        self.socket.send(Message::text(call.to_string())).map_err(|error| lost(&self.url, error))?;
        let sent = Instant::now();
        self.receive(|_| sent + ANSWER, ended)
    }

    /// Returns the next message. `deadline` gets the time of the last one, or of the last ping.
    pub(crate) fn receive(&mut self, deadline: impl Fn(Instant) -> Instant, ended: &OnceLock<Error>) -> Result<Value> {
        while Instant::now() < deadline(self.heard) {
            ended.get().cloned().map_or(Ok(()), Err)?;
            let message = match self.socket.read() {
                Err(tungstenite::Error::Io(error))
                    if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted) =>
                {
                    continue;
                }
                other => other.map_err(|error| lost(&self.url, error))?,
            };
            self.heard = Instant::now();
            if let Message::Text(text) = message {
                return serde_json::from_str(&text).map_err(|error| lost(&self.url, error));
            }
        }
        Err(Error::passing("no_answer", format!("{} has not answered in time", self.url)))
    }
}

fn lost(url: &Uri, why: impl std::fmt::Display) -> Error {
    Error::passing("disconnected", format!("the connection to {url} has failed: {why}"))
}

fn connect(url: &Uri) -> std::result::Result<WebSocket<Box<dyn Stream>>, Box<dyn std::error::Error>> {
    let (host, has_tls) = (url.host().unwrap_or_default().trim_matches(['[', ']']), url.scheme_str() == Some("wss"));
    let mut tcp = Err(io::Error::other("the host has no address"));
    for address in (host, url.port_u16().unwrap_or(if has_tls { 443 } else { 80 })).to_socket_addrs()? {
        tcp = tcp.or_else(|_| TcpStream::connect_timeout(&address, OPEN));
    }
    let tcp = tcp?;
    tcp.set_nodelay(true)?;
    tcp.set_read_timeout(Some(OPEN))?;
    tcp.set_write_timeout(Some(ANSWER))?;
    let mut stream: Box<dyn Stream> = Box::new(tcp.try_clone()?);
    if has_tls {
        let config = rustls::ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
        let config = config.with_safe_default_protocol_versions()?.with_platform_verifier()?.with_no_client_auth();
        let tls = rustls::ClientConnection::new(Arc::new(config), host.to_owned().try_into()?)?;
        stream = Box::new(rustls::StreamOwned::new(tls, stream));
    }
    let (socket, _) = tungstenite::client(url, stream).map_err(|error| error.to_string())?;
    tcp.set_read_timeout(Some(LOOK))?;
    Ok(socket)
}
