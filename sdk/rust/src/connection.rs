//! A client's connection to a network, with retries and failover between the endpoints that the
//! user has listed.
//!
//! A connection has a WebSocket to one [`Endpoint`] at a time. [`Connection::call`] makes one
//! attempt on it. [`Connection::repeat`] retries until a deadline, and fails over to the next
//! endpoint after an error that another endpoint might not return. Once the genesis is known, only
//! endpoints that report that genesis are used.
//!
//! Many concurrent requests can hit the same failure, but should cause only one failover. So the
//! connection counts its failovers, and this count is called its *generation*. A request reads the
//! generation before an attempt. After a failure, the request fails over only if the generation is
//! still the same.

mod attempts;
mod builder;
mod download;
mod round;

pub(crate) use attempts::{Attempts, Setback};
pub use builder::Builder;

use crate::error::{bad_reply, digest_field, field, unreadable};
use crate::key::random;
use crate::lane::Objects;
use crate::signer::Checked;
use crate::socket::{Socket, is_late};
use crate::url::EndpointUrl;
use crate::watchdog::{SWITCHES_MAX, Switches};
use crate::{Address, Digest, Error, Network, Prefix, Result, Signer, lock};
use serde_json::{Value, json};
use smt_types::genesis::MAX_GENESIS_BYTES;
use smt_types::{Payer, ShardAddress};
use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;
use tokio::sync::{OnceCell, watch};
use tokio::time::{self, Instant};

pub(crate) const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);
/// The longest timeout. A longer one could overflow the clock.
pub(crate) const TIMEOUT_MAX: Duration = Duration::from_secs(30 * 365 * 24 * 3_600);
const PAUSE_MS_MIN: u64 = 50;
const PAUSE_MS_MAX: u64 = 2_000;
/// An endpoint that stays busy is left when the backoff has grown to this many milliseconds.
const BUSY_PAUSE_MS: u64 = 16 * PAUSE_MS_MIN;
/// The error kinds that cause a failover, because another endpoint may do better. Socket errors
/// need not be listed, because a failed socket is replaced anyway.
const FAILOVER_KINDS: &[&str] = &[
    "bad_reply",
    "behind",
    "internal",
    "outcome_unknown",
    "pruned",
    "shard_unavailable",
    "timeout",
    "wrong_network",
];

/// The first number of the `api_version` that this library speaks.
const API_MAJOR: u32 = 1;

/// A connection to one of several endpoints of a network, which fails over to the next when
/// necessary. All calls and watches (subscriptions) share one WebSocket.
///
/// Clones share the connection, which closes when the last of them is dropped. Its futures need a
/// tokio runtime. Drop a future to cancel it.
#[derive(Clone)]
pub struct Connection {
    inner: Arc<Inner>,
    timeout: Option<Duration>,
    /// The signer that logs in when a request needs a login.
    reader: Option<Checked>,
    /// If set, new objects join the [family](smt_types::Address::family) of this address.
    pub(crate) near: Option<Address>,
    /// Whose gas pays for calls of objects other than the registry.
    pub(crate) payer: Payer,
}

/// The state that all clones of a connection share.
struct Inner {
    endpoints: Vec<EndpointUrl>,
    genesis: Option<Digest>,
    genesis_file: Option<Vec<u8>>,
    downloads: download::Downloads,
    network: OnceCell<Network>,
    route: Mutex<Route>,
    /// A lock that is held while a socket is being opened, so that only one is opened at a time.
    opening: tokio::sync::Mutex<()>,
    is_closed: watch::Sender<bool>,
    /// For each shared object in use, the highest ordinal seen and the callers' lanes.
    objects: Objects,
    /// For each paying account, the lock with which its payments take turns.
    queues: Mutex<BTreeMap<Address, Weak<tokio::sync::Mutex<()>>>>,
    clock_lags: ClockLags,
}

/// For each shard, when this device's clock was last compared with the shard's time, and by how
/// many microseconds it was behind.
pub(crate) type ClockLags = Mutex<BTreeMap<ShardAddress, (Instant, u64)>>;

/// The current endpoint and the state of failover.
#[derive(Default)]
struct Route {
    endpoint: Option<Arc<Endpoint>>,
    /// The index of the endpoint to try next.
    next: usize,
    /// The number of failovers so far.
    generation: u64,
    /// The genesis hash that the most recent endpoint reported.
    claimed: Option<Digest>,
    switches: Switches,
}

/// An endpoint with an open socket, and what it claims about its network.
pub(crate) struct Endpoint {
    pub(crate) socket: Socket,
    /// The host name. It is taken from the URL, because the endpoint cannot be trusted to report
    /// it.
    pub(crate) host: String,
    /// The signed logins for this socket, in hex, by public key.
    pub(crate) logins: Mutex<BTreeMap<[u8; 32], Arc<OnceCell<String>>>>,
    /// The endpoint's index in the connection's list.
    pub(crate) index: usize,
    /// The reply to `smt_nodeInfo` when the socket was opened.
    info: Value,
    url: String,
    genesis: Digest,
    prefix: Prefix,
}

impl Connection {
    /// Creates a connection that reads from any network, but signs only for a development network.
    /// To sign for another network, set its [genesis](Builder::genesis). The URLs may use `ws`,
    /// `wss`, `http` or `https`. The socket is opened on the first call.
    pub fn new(endpoints: impl IntoIterator<Item = impl AsRef<str>>) -> Result<Connection> {
        Connection::builder(endpoints).build()
    }

    /// Returns a builder, with which you can set options such as the genesis hash.
    pub fn builder(endpoints: impl IntoIterator<Item = impl AsRef<str>>) -> Builder {
        Builder::new(endpoints)
    }

    /// Returns a handle to this connection whose functions, and those of clients made from it, give
    /// up after `timeout`. The default is half a minute, except that a signed call waits two and a
    /// half minutes for its outcome.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Connection {
        Connection { timeout: Some(timeout.min(TIMEOUT_MAX)), ..self.clone() }
    }

    /// Returns a handle to this connection whose requests log in with `signer` if the endpoint asks
    /// for a login. A `SharedObject` with a signer logs in without this.
    #[must_use]
    pub fn with_login(&self, signer: &dyn Signer) -> Connection {
        Connection { reader: Some(Checked::new(signer)), ..self.clone() }
    }

    /// Returns a handle to this connection that publishes programs in the shard of `address`, and
    /// creates objects in the family of `address`. Only objects of one family can call each other
    /// directly.
    #[must_use]
    pub fn near(&self, address: Address) -> Connection {
        Connection { near: Some(address), ..self.clone() }
    }

    /// Returns a handle to this connection whose clients pay for their calls with the signer's own
    /// gas. By default the object pays. Calls with different payers may overtake each other.
    #[must_use]
    pub fn with_own_gas(&self) -> Connection {
        Connection { payer: Payer::Caller, ..self.clone() }
    }

    /// Like [`Builder::network`], for a caller that learns the network only after connecting. It
    /// applies to all clones.
    ///
    /// # Errors
    /// `invalid_value` if the connection has another genesis.
    pub fn set_network(&self, network: Network) -> Result<()> {
        if !self.accepts_genesis(network.hash()) {
            return Err(Error::new(
                "invalid_value",
                "the network has another genesis hash than the connection",
            ));
        }
        // This fails only if a network is already set, and the check above shows that it is the
        // same network.
        drop(self.inner.network.set(network));
        Ok(())
    }

    /// Returns the time that [`with_timeout`](Self::with_timeout) has set.
    pub fn timeout(&self) -> Option<Duration> {
        self.timeout
    }

    /// Closes the connection and all its clones for good. Calls and watches end with the error
    /// `closed`, or with `outcome_unknown` if they have already signed a payment or an operation.
    pub fn close(&self) {
        self.inner.is_closed.send_replace(true);
        if let Some(endpoint) = lock(&self.inner.route).endpoint.take() {
            endpoint.socket.close(&closed());
        }
    }

    /// Returns the network, from a genesis file that is verified against its hash. It is fetched
    /// once.
    ///
    /// # Errors
    /// `wrong_network` if no endpoint has the connection's genesis; `no_genesis` if the connection
    /// has no genesis hash, unless this is a development network.
    pub async fn network(&self) -> Result<Network> {
        if let Some(network) = self.inner.network.get() {
            return Ok(network.clone());
        }
        let mut others = 1..self.inner.endpoints.len();
        let attempt = || {
            let has_others = others.next().is_some();
            async move {
                let network = self.inner.network.get_or_try_init(|| self.fetch_network()).await;
                network.cloned().map_err(|mut error| {
                    error.retryable |= has_others && error.is(&["wrong_network"]);
                    error
                })
            }
        };
        self.repeat(self.deadline(DEFAULT_TIMEOUT), attempt).await
    }

    /// Returns the prefix of the network's addresses. If the connection knows no genesis, this is
    /// what the endpoint reports, unverified.
    pub async fn prefix(&self) -> Result<Prefix> {
        if self.expected_genesis().is_some() {
            return Ok(self.network().await?.prefix());
        }
        self.repeat(self.deadline(DEFAULT_TIMEOUT), || async { Ok(self.endpoint().await?.prefix) })
            .await
    }

    /// Makes one attempt at one JSON-RPC call, and returns its result.
    pub async fn call(&self, method: &str, params: &Value) -> Result<Value> {
        let send = |endpoint: Arc<Endpoint>, login| async move {
            endpoint.socket.call(method, params, login).await
        };
        // If the user has set no timeout, only the socket's own timeouts apply.
        self.within(self.deadline(TIMEOUT_MAX), self.logged_in(false, send)).await
    }

    /// Retries a JSON-RPC call until it succeeds, fails with an error that is not retryable, or
    /// times out. All methods but the faucet are safe to retry.
    pub async fn insist(&self, method: &str, params: &Value) -> Result<Value> {
        self.fetch(method, params, Ok).await
    }

    /// Like [`insist`](Self::insist), but parses the result with `read`. If the result is
    /// malformed, the endpoint counts as failed and the call is retried.
    pub(crate) async fn fetch<T>(
        &self,
        method: &str,
        params: &Value,
        read: impl Fn(Value) -> Result<T>,
    ) -> Result<T> {
        self.repeat(self.deadline(DEFAULT_TIMEOUT), || async {
            read(self.call(method, params).await?)
        })
        .await
    }

    /// Runs `attempt` until it succeeds or returns an error that is not retryable. The deadline and
    /// `close` also interrupt a running attempt.
    ///
    /// At the deadline this returns the last attempt's error, so that the user learns the cause. If
    /// that error was a broken socket or a malformed reply, its kind becomes `timeout`.
    pub(crate) async fn repeat<T, F>(
        &self,
        deadline: Instant,
        mut attempt: impl FnMut() -> F,
    ) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        let (mut retry, mut cause) = (Retry::default(), None);
        let attempts = async {
            loop {
                let generation = self.generation();
                match attempt().await {
                    Err(error) if error.retryable => {
                        retry.after(self, generation, cause.insert(error)).await
                    }
                    definite => return Ok(definite),
                }
            }
        };
        let interruption = match self.within(deadline, attempts).await {
            Ok(definite) => return definite,
            Err(interruption) => interruption,
        };
        Err(match cause.filter(|_| interruption.is(&["timeout"])) {
            Some(cause) if cause.is(&["bad_reply", "disconnected", "no_answer"]) => {
                Error::transient("timeout", format!("{}: {}", interruption.message, cause.message))
            }
            cause => cause.unwrap_or(interruption),
        })
    }

    /// Awaits `work`. Fails with `timeout` at the deadline, or with `closed` if the connection is
    /// closed first.
    pub(crate) fn within<T>(
        &self,
        deadline: Instant,
        work: impl Future<Output = Result<T>>,
    ) -> impl Future<Output = Result<T>> {
        let late = |_| Err(Error::transient("timeout", "the time is over"));
        let work = Box::pin(work);
        self.while_open(async move { time::timeout_at(deadline, work).await.unwrap_or_else(late) })
    }

    /// Awaits `work`. Fails with `closed` if the connection is closed first.
    ///
    /// An `async fn` would store the future `work` twice. Futures would then double in size with
    /// each layer of wrapping, and overflow a thread's stack in a build without optimisation. So
    /// this is a plain function, and it boxes `work`.
    pub(crate) fn while_open<T>(
        &self,
        work: impl Future<Output = Result<T>>,
    ) -> impl Future<Output = Result<T>> {
        let (work, mut is_closed) = (Box::pin(work), self.inner.is_closed.subscribe());
        async move {
            tokio::select! {
                biased;
                _ = is_closed.wait_for(|is_closed| *is_closed) => Err(closed()),
                result = work => result,
            }
        }
    }

    /// Returns the deadline of a function that starts now. It uses the user's timeout, or `default`
    /// if none is set.
    pub(crate) fn deadline(&self, default: Duration) -> Instant {
        Instant::now() + self.timeout.unwrap_or(default)
    }

    /// Returns a handle whose timeout is reduced by the time since `start`, so that several steps
    /// can share the user's timeout.
    pub(crate) fn since(&self, start: Instant) -> Connection {
        let timeout = self.timeout.map(|timeout| timeout.saturating_sub(start.elapsed()));
        Connection { timeout, ..self.clone() }
    }

    pub(crate) fn endpoint_count(&self) -> usize {
        self.inner.endpoints.len()
    }

    pub(crate) fn objects(&self) -> &Objects {
        &self.inner.objects
    }

    pub(crate) fn queue(&self, payer: Address) -> Arc<tokio::sync::Mutex<()>> {
        let mut queues = lock(&self.inner.queues);
        queues.retain(|_, queue| queue.strong_count() > 0);
        let queue = queues.get(&payer).and_then(Weak::upgrade).unwrap_or_default();
        queues.insert(payer, Arc::downgrade(&queue));
        queue
    }

    pub(crate) fn clock_lags(&self) -> &ClockLags {
        &self.inner.clock_lags
    }

    pub(crate) fn reader(&self) -> Option<&Checked> {
        self.reader.as_ref()
    }

    pub(crate) fn generation(&self) -> u64 {
        lock(&self.inner.route).generation
    }

    /// Returns the current endpoint, or connects to the next one that answers and has the right
    /// genesis. Each endpoint is tried once. If all fail, the error lists their failures, and is
    /// retryable unless they all belong to another network.
    pub(crate) async fn endpoint(&self) -> Result<Arc<Endpoint>> {
        if let Some(endpoint) = self.current_endpoint() {
            return Ok(endpoint);
        }
        let _opening = self.inner.opening.lock().await;
        if let Some(endpoint) = self.current_endpoint() {
            return Ok(endpoint);
        }
        let (mut failures, mut spare) = (Vec::new(), SWITCHES_MAX);
        while failures.len() < self.endpoint_count() {
            let (index, url) = self.next_endpoint();
            let switches =
                (self.endpoint_count() > 1).then(|| lock(&self.inner.route).switches.clone());
            match Box::pin(self.open(index, url, switches)).await {
                Ok(endpoint) => return self.install_endpoint(endpoint),
                // The endpoint may be merely slow. Start over, so that it gets its full time if no
                // other one answers.
                Err(error) if is_late(&error) && spare > 0 => {
                    spare -= 1;
                    failures.clear();
                }
                Err(error) => failures.push((url, error)),
            }
        }
        let is_foreign = |(_, error): &(_, Error)| error.is(&["wrong_network"]);
        let kind = if failures.iter().any(is_foreign) { "wrong_network" } else { "unreachable" };
        let causes: Vec<_> = failures
            .iter()
            .map(|(url, error)| format!("{}: {}", host(url), error.message))
            .collect();
        let kinds = failures.iter().map(|(_, error)| error.kind.as_str());
        let cause = kinds
            .reduce(|one, other| if one == other { one } else { "several" })
            .unwrap_or_default();
        let details = [("cause".to_owned(), cause.to_owned())].into();
        Err(Error {
            retryable: !failures.iter().all(is_foreign),
            details,
            ..Error::new(kind, causes.join("; "))
        })
    }

    /// Returns the current endpoint, unless its socket has closed or it has the wrong genesis. The
    /// expected genesis can become known after the socket was opened.
    fn current_endpoint(&self) -> Option<Arc<Endpoint>> {
        lock(&self.inner.route)
            .endpoint
            .clone()
            .filter(|endpoint| endpoint.socket.is_open() && self.accepts_genesis(endpoint.genesis))
    }

    /// Returns the endpoint to try, and advances the index to the next endpoint. The index advances
    /// before the attempt is made. If it advanced afterwards, a caller with a short timeout, whose
    /// attempt is cancelled, would retry the same silent endpoint for ever.
    fn next_endpoint(&self) -> (usize, &EndpointUrl) {
        let mut route = lock(&self.inner.route);
        let index = route.next;
        route.next = (index + 1) % self.endpoint_count();
        (index, &self.inner.endpoints[index])
    }

    /// Connects to the endpoint at `url`, and asks for its genesis hash and address prefix. Fails
    /// with `wrong_network` if the connection expects another genesis.
    async fn open(
        &self,
        index: usize,
        url: &EndpointUrl,
        switches: Option<Switches>,
    ) -> Result<Endpoint> {
        let socket = Socket::open(url, switches).await?;
        let no_params = json!({});
        let info =
            round::within_rate_limit(|| socket.call("smt_nodeInfo", &no_params, None)).await?;
        let major = info["api_version"].as_str().and_then(|text| text.split('.').next());
        if let Some(major) = major.and_then(|text| text.parse::<u32>().ok())
            && major > API_MAJOR
        {
            let text = format!(
                "it has API version {major}, but this release speaks version {API_MAJOR}: install \
                 a newer release"
            );
            return Err(Error::new("unreachable", text));
        }
        let genesis = digest_field(&info, "genesis_hash")?;
        if !self.accepts_genesis(genesis) {
            return Err(Error::new(
                "wrong_network",
                format!("it belongs to another network, with genesis {genesis}"),
            ));
        }
        let prefix = Prefix::parse(&field::<String>(&info, "address_prefix")?);
        let (host, logins) = (url.host().to_ascii_lowercase(), Mutex::default());
        let prefix = prefix.ok_or_else(|| unreadable("address_prefix"))?;
        Ok(Endpoint { socket, host, logins, index, info, url: url.to_string(), genesis, prefix })
    }

    /// Makes `endpoint` the current one, unless the connection has been closed meanwhile.
    ///
    /// A connection without an expected genesis can fail over to a different network. The ordinals
    /// seen so far mean nothing there, so they are forgotten.
    fn install_endpoint(&self, endpoint: Endpoint) -> Result<Arc<Endpoint>> {
        let mut route = lock(&self.inner.route);
        if self.is_closed() {
            return Err(closed());
        }
        if route
            .claimed
            .replace(endpoint.genesis)
            .is_some_and(|earlier| earlier != endpoint.genesis)
        {
            self.inner.objects.forget_ordinals();
        }
        Ok(route.endpoint.insert(Arc::new(endpoint)).clone())
    }

    /// Drops the current endpoint, so that the next call connects to the next one. Does nothing if
    /// another caller has already failed over since `generation`. The old socket closes once its
    /// calls have their replies, and its watches then move to the new socket.
    fn drop_endpoint(&self, generation: u64) {
        let mut route = lock(&self.inner.route);
        if route.generation == generation {
            (route.endpoint, route.generation) = (None, generation + 1);
        }
    }

    /// Fails over from the endpoint that was in use in `generation`, unless it is the only one.
    pub(crate) fn fail_over(&self, generation: u64) {
        if self.endpoint_count() > 1 {
            self.drop_endpoint(generation);
        }
    }

    pub(crate) fn is_closed(&self) -> bool {
        *self.inner.is_closed.borrow()
    }

    /// Returns the genesis hash that endpoints must report: the configured hash, or else that of
    /// the network that was fetched or set.
    fn expected_genesis(&self) -> Option<Digest> {
        self.inner.genesis.or(self.inner.network.get().map(Network::hash))
    }

    fn accepts_genesis(&self, genesis: Digest) -> bool {
        self.expected_genesis().is_none_or(|expected| expected == genesis)
    }

    /// Downloads the network's genesis. Accepts it only if the user has configured its hash, or if
    /// it belongs to a development network.
    async fn fetch_network(&self) -> Result<Network> {
        let network = self.download_network().await?;
        // Do not trust an endpoint's genesis outside development. A signature names only the
        // network's number, and the endpoint could make up a genesis with any number.
        if self.inner.genesis.is_none() && !network.is_development() {
            let text = "this is no development network, so the connection must name its genesis. \
                        Get the hash from a source that you trust, not from an endpoint, and use \
                        Connection::builder(endpoints).genesis_hex(HASH).build()";
            return Err(Error::new("no_genesis", text));
        }
        Ok(network)
    }

    /// Gets the genesis from the current endpoint, and verifies it against the hash that this
    /// endpoint has reported. Uses the user's copy of the file if there is one. Without such a
    /// copy, a short file comes with the first reply, and a long file is downloaded in parts.
    async fn download_network(&self) -> Result<Network> {
        let endpoint = self.endpoint().await?;
        // Report any error as `bad_reply`, so that the endpoint cannot choose the error's kind.
        // `Wallet::pay` passes this error on to the user. A dishonest endpoint could otherwise
        // return the kind `paid`, and the user would believe that the payment was made.
        let socket = &endpoint.socket;
        let ask = |params: Value| async move {
            let reply = socket.call("smt_getGenesis", &params, None).await;
            reply.map_err(|error| {
                bad_reply(format!("the endpoint does not send its genesis: {error}"))
            })
        };
        let reply = ask(json!({})).await?;
        let length =
            field::<usize>(&reply, "file_bytes").ok().filter(|length| *length <= MAX_GENESIS_BYTES);
        Ok(match (&self.inner.genesis_file, length.filter(|_| reply["file"].is_null())) {
            (Some(file), _) => Network::from_file(file, &reply, Some(endpoint.genesis))?,
            (None, Some(length)) => {
                let file = self
                    .inner
                    .downloads
                    .finish(&endpoint.url, endpoint.genesis, length, ask)
                    .await?;
                Network::from_file(&file, &reply, Some(endpoint.genesis))?
            }
            (None, None) => Network::from_reply(&reply, Some(endpoint.genesis))?,
        })
    }
}

/// Omits the paths of URLs, because they may contain a secret access token.
impl fmt::Debug for Connection {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        let endpoints: Vec<_> = self.inner.endpoints.iter().map(host).collect();
        to.debug_struct("Connection")
            .field("endpoints", &endpoints)
            .field("genesis", &self.expected_genesis())
            .finish_non_exhaustive()
    }
}

/// The backoff between attempts.
#[derive(Default)]
pub(crate) struct Retry {
    pause_ms: u64,
}

impl Retry {
    /// Handles a failed attempt. If another endpoint might not return this error, it fails over
    /// from the endpoint that was in use in `generation`. It then sleeps for the time that the
    /// endpoint asked for, or else for an exponential backoff with jitter, but never for longer
    /// than `PAUSE_MS_MAX`. After a failover, that limit is divided among the endpoints, so that a
    /// round of them takes no longer than the pause at a single one.
    pub(crate) async fn after(&mut self, connection: &Connection, generation: u64, error: &Error) {
        if error.is(FAILOVER_KINDS) {
            connection.drop_endpoint(generation);
        }
        self.pause_ms = (2 * self.pause_ms).clamp(PAUSE_MS_MIN, PAUSE_MS_MAX);
        if self.pause_ms >= BUSY_PAUSE_MS && error.is(&["expired", "overloaded"]) {
            connection.fail_over(generation);
        }
        let has_moved = is_late(error) || connection.generation() != generation;
        let parts = if has_moved { connection.endpoint_count() as u64 } else { 1 };
        let limit_ms = PAUSE_MS_MAX.div_ceil(parts);
        let jittered_ms = self.pause_ms.min(limit_ms) * (128 + u64::from(random::<1>()[0])) / 256;
        let pause_ms = error.number("retry_after_ms").unwrap_or(jittered_ms).clamp(1, limit_ms);
        time::sleep(Duration::from_millis(pause_ms)).await;
    }
}

fn closed() -> Error {
    Error::new("closed", "the connection was closed")
}

/// Returns the host and port of a URL, which are safe to print.
fn host(url: &EndpointUrl) -> String {
    let host = url.host();
    url.socket().port().map_or(host.to_owned(), |port| format!("{host}:{port}"))
}
