//! The HTTP server: accepts connections, enforces their limits, and routes requests.
//!
//! Connections are limited in total and per IP address, by [`Places`]. A trusted reverse proxy is
//! exempt from that limit, and each of its requests counts as a connection of the client behind it.
//!
//! The server uses hyper directly, and axum only for the body types. `axum::serve` does not offer
//! the connection limit, header timeout and graceful shutdown that we need.

use super::dispatch::{Caller, Dispatcher, body_too_large, failure};
use super::proxies::{self, Networks};
use super::stall::StallLimit;
use super::{origin, pages, socket, threads};
use crate::clients::{Budget, Client, Payer, Place, Places};
use axum::body::{Body, Bytes, HttpBody};
use axum::http::{HeaderMap, Method, Request, Response, StatusCode, header};
use futures::StreamExt;
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use serde_json::json;
use smt_api::admin::Admin;
use smt_api::backend::Backend;
use smt_api::config::RpcConfig;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::memory::Share;
use smt_api::openrpc;
use smt_api::schema::Readiness;
use smt_base::host::network_name;
use std::collections::VecDeque;
use std::convert::Infallible;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::task::AbortHandle;
use tokio_tungstenite::tungstenite::handshake::server::create_response_with_body;
use tokio_util::sync::CancellationToken;

/// The maximum number of excess connections, which are those beyond the connection limits. Each
/// gets one response: a health check, or an error that names the limit. At this maximum, a new
/// excess connection replaces the oldest.
const EXCESS_CONNECTIONS_MAX: usize = 32;
const EXCESS_TIMEOUT: Duration = Duration::from_secs(2);
const METRICS_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The costs of `/metrics` and of the explorer's files are in units of the rate limit.
const SCRAPE_COST: u32 = 5;

const PAGE_COST: u32 = 5;
/// The maximum length of a request line with its headers, in bytes. Every connection can use this
/// much memory without being charged.
const HEAD_BYTES_MAX: usize = 16 << 10;
/// An oversized body is still read and discarded, up to this multiple of the size limit. That way
/// the client receives the error instead of a connection reset.
const DRAIN_FACTOR: usize = 16;

/// Why an endpoint cannot open its port.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum BindError {
    /// Another process uses the port.
    #[error("port {port} of {ip} is in use by another process")]
    PortInUse {
        /// The address.
        ip: IpAddr,
        /// The port.
        port: u16,
    },
    /// Another error of the system.
    #[error("cannot listen on {addr}")]
    Refused {
        /// The address.
        addr: SocketAddr,
        /// The cause.
        #[source]
        source: io::Error,
    },
}

/// An open port, not served yet.
#[derive(Debug)]
pub struct Listener {
    inner: std::net::TcpListener,
    addr: SocketAddr,
    admin: Option<Admin>,
}

/// Opens a TCP port for an endpoint. Port 0 selects any free port.
///
/// # Errors
/// [`BindError::PortInUse`] if another process uses the port, so that the caller can try another.
pub fn bind(addr: SocketAddr) -> Result<Listener, BindError> {
    let refused = |source: io::Error| match source.kind() {
        io::ErrorKind::AddrInUse => BindError::PortInUse { ip: addr.ip(), port: addr.port() },
        _ => BindError::Refused { addr, source },
    };
    let inner = std::net::TcpListener::bind(addr).map_err(refused)?;
    inner.set_nonblocking(true).map_err(refused)?;
    let addr = inner.local_addr().map_err(refused)?;
    Ok(Listener { inner, addr, admin: None })
}

impl Listener {
    /// Returns the address that the listener is bound to.
    #[must_use]
    pub fn local_addr(&self) -> SocketAddr {
        self.addr
    }

    /// Enables `admin_*` calls that carry the token of `admin`. By default they are all refused.
    #[must_use]
    pub fn with_admin(self, admin: Admin) -> Listener {
        Listener { admin: Some(admin), ..self }
    }

    /// Serves `backend` until [`Server::shutdown`], on threads reserved for clients.
    ///
    /// # Errors
    /// The threads cannot be started, or the port cannot be registered.
    pub fn serve<B: Backend>(self, backend: Arc<B>, config: RpcConfig) -> io::Result<Server> {
        let threads = threads::handle()?;
        let listener = {
            let _inside = threads.enter();
            tokio::net::TcpListener::from_std(self.inner)?
        };
        let (stop, abort) = (CancellationToken::new(), CancellationToken::new());
        let (alive, ended) = mpsc::channel(1);
        let shared = Arc::new(Shared {
            open: AtomicUsize::new(0),
            places: Places::new(config.connections_per_address_max),
            proxies: Networks::new(&config.proxies),
            exempt: Networks::new(&config.exempt),
            dispatcher: Arc::new(Dispatcher::new(backend, config)),
            admin: self.admin,
            stop: stop.clone(),
            abort: abort.clone(),
        });
        threads.spawn(accept(listener, shared, alive));
        Ok(Server { addr: self.addr, stop, abort, ended })
    }
}

/// A running endpoint. Dropping it stops it without waiting.
#[derive(Debug)]
pub struct Server {
    addr: SocketAddr,
    /// Cancelled to begin a graceful shutdown.
    stop: CancellationToken,
    /// Cancelled to drop the remaining connections.
    abort: CancellationToken,
    /// Closes once the accept loop and all connections have dropped their senders.
    ended: mpsc::Receiver<Infallible>,
}

impl Server {
    /// Returns the address that the server listens on.
    #[must_use]
    pub fn local_addr(&self) -> SocketAddr {
        self.addr
    }

    /// Stops accepting connections, lets running calls finish, notifies subscribers, and
    /// disconnects the rest at `deadline`. Returns `true` if nothing had to be interrupted.
    pub async fn shutdown(mut self, deadline: Duration) -> bool {
        self.stop.cancel();
        // Nothing is ever sent: the channel closes when the last connection has ended.
        let graceful = tokio::time::timeout(deadline, self.ended.recv()).await.is_ok();
        self.abort.cancel();
        graceful
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.stop.cancel();
        self.abort.cancel();
    }
}

struct Shared {
    open: AtomicUsize,
    places: Arc<Places>,
    proxies: Networks,
    exempt: Networks,
    dispatcher: Arc<Dispatcher>,
    admin: Option<Admin>,
    stop: CancellationToken,
    abort: CancellationToken,
}

/// A connection. It counts as open until this value is dropped, even after an upgrade to a
/// WebSocket.
struct Peer {
    shared: Arc<Shared>,
    client: Client,
    is_proxy: bool,
    local: IpAddr,
    memory: Share,
    evicted: CancellationToken,
    /// The connection's place. A proxy has none, because each of its requests takes a place of the
    /// client behind it.
    _place: Option<Place>,
    /// Keeps `Server::shutdown` waiting until this connection has ended.
    _alive: mpsc::Sender<Infallible>,
}

impl Drop for Peer {
    fn drop(&mut self) {
        self.shared.open.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Accepts connections until the server stops, and spawns a task for each.
async fn accept(
    listener: tokio::net::TcpListener,
    shared: Arc<Shared>,
    alive: mpsc::Sender<Infallible>,
) {
    let mut excess: VecDeque<AbortHandle> = VecDeque::new();
    loop {
        let (stream, peer) = tokio::select! {
            () = shared.stop.cancelled() => {
                // `Server::shutdown` returns when `alive` is dropped. The port must be closed by
                // then.
                drop(listener);
                return;
            }
            accepted = listener.accept() => match accepted {
                Ok(accepted) => accepted,
                Err(error) => {
                    // The process has too many open files, or the client disconnected before it was
                    // accepted. Neither is a reason to stop the endpoint.
                    tracing::warn!(%error, "cannot accept a JSON-RPC connection");
                    tokio::time::sleep(Duration::from_millis(50)).await;
                    continue;
                }
            },
        };
        let (ip, evicted) = (peer.ip().to_canonical(), CancellationToken::new());
        let (clients, is_proxy) = (&shared.dispatcher.clients, shared.proxies.has(ip));
        let memory = Share::of(&clients.memory);
        let client =
            clients.client(ip, (ip.is_loopback() || shared.exempt.has(ip)) && !is_proxy, &memory);
        // A proxy's connection is not charged as a whole. Instead, each request is charged to the
        // client that it names.
        let payer = if is_proxy { Payer::Node } else { client.paying(Budget::Connections) };
        match payer.run(|| shared.admit((!is_proxy).then_some(ip), &evicted)) {
            Ok(_place) => {
                let local =
                    stream.local_addr().map_or(Ipv4Addr::LOCALHOST.into(), |addr| addr.ip());
                let (shared, _alive) = (shared.clone(), alive.clone());
                let peer = Peer {
                    shared,
                    client,
                    is_proxy,
                    local,
                    memory,
                    evicted: evicted.clone(),
                    _place,
                    _alive,
                };
                tokio::spawn(evicted.run_until_cancelled_owned(Box::pin(connection(
                    stream,
                    Arc::new(peer),
                    payer,
                ))));
            }
            Err(error) => {
                if excess.len() >= EXCESS_CONNECTIONS_MAX
                    && let Some(oldest) = excess.pop_front()
                {
                    oldest.abort();
                }
                excess.push_back(
                    tokio::spawn(answer_excess(stream, shared.clone(), payer, error))
                        .abort_handle(),
                );
            }
        }
    }
}

impl Shared {
    /// Admits a connection from `client`, or from a proxy if `client` is `None`. If the endpoint is
    /// full, tries to evict a connection of the IP network that has the most connections.
    fn admit(
        &self,
        client: Option<IpAddr>,
        evicted: &CancellationToken,
    ) -> Result<Option<Place>, RpcError> {
        let place = client.map(|ip| self.place_for(ip, evicted)).transpose()?;
        let max = self.dispatcher.config.connections_max;
        if self.open.load(Ordering::Relaxed) >= max && !self.places.evict_for(client) {
            self.dispatcher.traffic.failed(ErrorKind::TooManyConnections);
            return Err(RpcError::new(
                ErrorKind::TooManyConnections,
                format!("all {max} connections are in use"),
            )
            .with("max", max));
        }
        self.open.fetch_add(1, Ordering::Relaxed);
        Ok(place)
    }

    fn place_for(&self, ip: IpAddr, evicted: &CancellationToken) -> Result<Place, RpcError> {
        self.places.enter(ip, evicted.clone()).map_err(|(network, max)| {
            self.dispatcher.traffic.failed(ErrorKind::TooManyConnections);
            let name = network_name(network);
            let text = format!(
                "{name} already has {max} connections, the maximum per address \
                 (connections_per_address_max)"
            );
            RpcError::new(ErrorKind::TooManyConnections, text).with("max", max)
        })
    }
}

fn http_builder(header_timeout_ms: u32) -> hyper::server::conn::http1::Builder {
    let mut builder = hyper::server::conn::http1::Builder::new();
    builder
        .timer(TokioTimer::new())
        .header_read_timeout(Duration::from_millis(u64::from(header_timeout_ms.max(1))))
        .max_buf_size(HEAD_BYTES_MAX);
    builder
}

async fn answer_excess(stream: TcpStream, shared: Arc<Shared>, payer: Payer, error: RpcError) {
    let service = service_fn(|request: Request<Incoming>| {
        let mut response = match request.uri().path() {
            "/livez" if is_get_or_head(&request) => live(&shared),
            "/readyz" if is_get_or_head(&request) => ready(&shared),
            _ => error_response(StatusCode::SERVICE_UNAVAILABLE, &error),
        };
        response
            .headers_mut()
            .insert(header::CONNECTION, header::HeaderValue::from_static("close"));
        async { Ok::<_, Infallible>(response) }
    });
    let connection =
        http_builder(30_000).keep_alive(false).serve_connection(TokioIo::new(stream), service);
    // Ignore the result, because it does not matter whether the client receives the response.
    drop(tokio::time::timeout(EXCESS_TIMEOUT, payer.meter(pin!(connection))).await);
}

/// Serves HTTP on an admitted connection, and charges the CPU time to `payer`. When the server
/// stops, the current request can finish until the shutdown's deadline.
async fn connection(stream: TcpStream, peer: Arc<Peer>, payer: Payer) {
    if let Err(error) = stream.set_nodelay(true) {
        tracing::debug!(%error, "cannot set TCP_NODELAY");
    }
    let service = service_fn(|request| {
        let peer = peer.clone();
        async move { Ok::<_, Infallible>(identify(request, &peer).await) }
    });
    let (shared, config) = (&peer.shared, &peer.shared.dispatcher.config);
    let stream = StallLimit::new(stream, Duration::from_millis(u64::from(config.write_timeout_ms)));
    let connection = http_builder(config.header_timeout_ms)
        .serve_connection(TokioIo::new(stream), service)
        .with_upgrades();
    let mut connection = pin!(connection);
    let ended = tokio::select! {
        ended = payer.meter(connection.as_mut()) => ended,
        () = shared.stop.cancelled() => {
            connection.as_mut().graceful_shutdown();
            tokio::select! {
                ended = connection => ended,
                () = shared.abort.cancelled() => return,
            }
        }
    };
    if let Err(error) = ended {
        tracing::debug!(ip = %peer.client.ip, %error, "a JSON-RPC connection was interrupted");
    }
}

async fn identify(request: Request<Incoming>, peer: &Arc<Peer>) -> Response<Body> {
    if !peer.is_proxy {
        return handle(request, peer, peer.client.clone(), None).await;
    }
    // If the proxy does not name the client, charge the proxy's address. Never exempt such a
    // request, because the proxy itself may be in an exempt network.
    let known = proxies::client(&peer.shared.proxies, peer.client.ip, request.headers());
    let (ip, is_free) =
        (known.unwrap_or(peer.client.ip), known.is_some_and(|ip| peer.shared.exempt.has(ip)));
    let client = peer.shared.dispatcher.clients.client(ip, is_free, &peer.memory);
    match peer.shared.place_for(ip, &peer.evicted) {
        Ok(place) => {
            client
                .paying(Budget::Connections)
                .meter(Box::pin(handle(request, peer, client, Some(place))))
                .await
        }
        Err(error) => error_response(StatusCode::SERVICE_UNAVAILABLE, &error),
    }
}

async fn handle(
    request: Request<Incoming>,
    peer: &Arc<Peer>,
    client: Client,
    place: Option<Place>,
) -> Response<Body> {
    let config = &peer.shared.dispatcher.config;
    let checked = origin::check(request.headers(), request.uri().path(), config);
    let origin = request.headers().get(header::ORIGIN).cloned();
    // `OPTIONS` is a browser's preflight. A refused page also gets the preflight response and the
    // CORS headers, because the browser would otherwise hide the refusal from the page. The page
    // can read nothing else.
    let mut response = if request.method() == Method::OPTIONS && origin.is_some() {
        let mut response = Response::new(Body::empty());
        *response.status_mut() = StatusCode::NO_CONTENT;
        response.headers_mut().extend(origin::PREFLIGHT);
        response
    } else if let Err(error) = checked {
        error_response(StatusCode::FORBIDDEN, &error)
    } else {
        route(request, peer, client, place).await
    };
    if let Some(origin) = origin {
        response.headers_mut().insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
        response.headers_mut().append(header::VARY, header::HeaderValue::from_static("origin"));
    }
    response
}

/// Passes a request to the handler for its path and HTTP method. `place` is set for a request from
/// a proxy, and is held until the request or its WebSocket has ended.
async fn route(
    request: Request<Incoming>,
    peer: &Arc<Peer>,
    client: Client,
    place: Option<Place>,
) -> Response<Body> {
    let shared = &*peer.shared;
    let path = request.uri().path().to_owned();
    let get = is_get_or_head(&request);
    match path.as_str() {
        "/" if request.method() == Method::POST => serve_rpc(request, &client, peer).await,
        "/" | "/ws"
            if request.method() == Method::GET
                && request.headers().contains_key(header::UPGRADE) =>
        {
            upgrade(request, peer.clone(), client, place)
        }
        "/livez" if get => live(shared),
        "/readyz" if get => ready(shared),
        "/metrics" if get => serve_metrics(&client, shared).await,
        "/openrpc.json" if get => json_response(StatusCode::OK, openrpc::text()),
        _ if get && let Some(file) = page(shared, &path, request.headers()) => {
            match client.pay(PAGE_COST) {
                Ok(()) => file,
                Err(error) => error_response(StatusCode::TOO_MANY_REQUESTS, &error),
            }
        }
        "/" | "/ws" | "/livez" | "/readyz" | "/metrics" | "/openrpc.json" => {
            let text =
                format!("{} {path} is not supported: send calls with POST /", request.method());
            error_response(
                StatusCode::METHOD_NOT_ALLOWED,
                &RpcError::new(ErrorKind::InvalidRequest, text),
            )
        }
        _ => {
            let text = format!("there is no path {path:.80?}: send calls with POST /");
            error_response(StatusCode::NOT_FOUND, &RpcError::new(ErrorKind::InvalidRequest, text))
        }
    }
}

fn page(shared: &Shared, path: &str, headers: &HeaderMap) -> Option<Response<Body>> {
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    if origin::is_wallet(host, &shared.dispatcher.config) {
        pages::wallet_file(path, headers, shared.dispatcher.genesis_hash())
    } else {
        pages::file(path, headers)
    }
}

/// GET and HEAD get the same response, and hyper leaves out the body for HEAD.
fn is_get_or_head(request: &Request<Incoming>) -> bool {
    matches!(*request.method(), Method::GET | Method::HEAD)
}

fn live(shared: &Shared) -> Response<Body> {
    let live = shared.dispatcher.health().live;
    let status = if live { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    json_response(status, json!({ "live": live }).to_string())
}

fn ready(shared: &Shared) -> Response<Body> {
    let health = shared.dispatcher.health();
    let ready = health.readiness == Readiness::Ready;
    let status = if ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    json_response(
        status,
        json!({ "ready": ready, "readiness": health.readiness, "reasons": health.reasons })
            .to_string(),
    )
}

/// Serves `/metrics`. The client is charged, because collecting the values takes time on the core
/// thread.
async fn serve_metrics(client: &Client, shared: &Shared) -> Response<Body> {
    if let Err(error) = client.pay(SCRAPE_COST) {
        return error_response(StatusCode::TOO_MANY_REQUESTS, &error);
    }
    let text = shared.dispatcher.metrics(shared.open.load(Ordering::Relaxed)).await;
    let mut response = json_response(StatusCode::OK, text);
    response
        .headers_mut()
        .insert(header::CONTENT_TYPE, header::HeaderValue::from_static(METRICS_TYPE));
    response
}

async fn serve_rpc(request: Request<Incoming>, client: &Client, peer: &Peer) -> Response<Body> {
    let (shared, config) = (&peer.shared, &peer.shared.dispatcher.config);
    let admin = shared
        .admin
        .as_ref()
        .is_some_and(|admin| token(request.headers()).is_some_and(|t| admin.is_token(t)));
    let length = request.body().size_hint().upper().and_then(|length| usize::try_from(length).ok());
    let expected = length.unwrap_or(usize::MAX).min(config.request_bytes_max);
    let mut charge = match client.memory.take(expected) {
        Ok(charge) => charge,
        Err(error) => return error_response(StatusCode::SERVICE_UNAVAILABLE, &error),
    };
    let limit = Duration::from_millis(u64::from(config.body_timeout_ms));
    let body =
        match tokio::time::timeout(limit, read_body(request, expected, config.request_bytes_max))
            .await
        {
            Ok(Ok(body)) => body,
            Ok(Err(error)) => {
                let status = match error.kind {
                    ErrorKind::RequestTooLarge => StatusCode::PAYLOAD_TOO_LARGE,
                    _ => StatusCode::BAD_REQUEST,
                };
                return error_response(status, &error);
            }
            Err(_elapsed) => {
                let text = format!("the body did not arrive within {} ms", limit.as_millis());
                return error_response(
                    StatusCode::REQUEST_TIMEOUT,
                    &RpcError::new(ErrorKind::Timeout, text),
                );
            }
        };
    charge.shrink(body.len());
    let caller = Caller { client, subscriptions: None, wills: None, local: peer.local, admin };
    match shared.dispatcher.process(body, charge, caller).await.reply {
        // The body owns the reply, so its memory stays charged until the last byte is sent.
        Some(reply) => json_response(StatusCode::OK, Bytes::from_owner(reply)),
        None => {
            let mut response = Response::new(Body::empty());
            *response.status_mut() = StatusCode::NO_CONTENT;
            response
        }
    }
}

fn token(headers: &HeaderMap) -> Option<&[u8]> {
    headers.get(header::AUTHORIZATION)?.as_bytes().strip_prefix(b"Bearer ")
}

/// Reads a request's body into a buffer of `expected` bytes. Fails if the body is longer than
/// `max`, after discarding the excess as described at `DRAIN_FACTOR`.
async fn read_body(
    request: Request<Incoming>,
    expected: usize,
    max: usize,
) -> Result<Vec<u8>, RpcError> {
    let mut chunks = Body::new(request.into_body()).into_data_stream();
    // Allocate the announced length at once, because a growing buffer can take twice the memory of
    // its content.
    let (mut body, mut length) = (Vec::with_capacity(expected.min(max)), 0usize);
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk.map_err(|error| {
            RpcError::new(ErrorKind::InvalidRequest, format!("the body is incomplete: {error}"))
        })?;
        length = length.saturating_add(chunk.len());
        if length <= max {
            body.extend_from_slice(&chunk);
        } else if length > max.saturating_mul(DRAIN_FACTOR) {
            break;
        }
    }
    if length > max { Err(body_too_large(length, max)) } else { Ok(body) }
}

fn upgrade(
    request: Request<Incoming>,
    peer: Arc<Peer>,
    client: Client,
    place: Option<Place>,
) -> Response<Body> {
    let response = match create_response_with_body(&request, Body::empty) {
        Ok(response) => response,
        Err(rejection) => {
            let text = format!("send calls with POST /; GET / is only for WebSockets: {rejection}");
            return error_response(
                StatusCode::BAD_REQUEST,
                &RpcError::new(ErrorKind::InvalidRequest, text),
            );
        }
    };
    let (abort, payer) = (peer.shared.abort.clone(), client.paying(Budget::Connections));
    let upgraded = hyper::upgrade::on(request);
    let serve = Box::pin(async move {
        if let Ok(stream) = upgraded.await {
            let ends = [&peer.shared.stop, &peer.evicted];
            socket::run(TokioIo::new(stream), &peer.shared.dispatcher, &client, peer.local, ends)
                .await;
        }
        drop(place);
    });
    tokio::spawn(abort.run_until_cancelled_owned(payer.meter(serve)));
    response
}

fn json_response(status: StatusCode, body: impl Into<Body>) -> Response<Body> {
    let mut response = Response::new(body.into());
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, header::HeaderValue::from_static("application/json"));
    headers.insert(header::CACHE_CONTROL, header::HeaderValue::from_static("no-store"));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, header::HeaderValue::from_static("nosniff"));
    response
}

fn error_response(status: StatusCode, error: &RpcError) -> Response<Body> {
    json_response(status, failure(error))
}
