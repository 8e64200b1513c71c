//! Calls that outlast failing endpoints.
//!
//! A connection has one socket at a time. [`Connection::call`] is one attempt on it.
//! [`Connection::repeat`] retries until a deadline, and moves on to the next endpoint after an
//! error that another one may not have. Once the genesis is known, only endpoints that name it are
//! used.

mod builder;
mod download;
mod round;

pub use builder::Builder;
pub use round::Round;

use crate::error::{bad_reply, digest_field, field, unreadable};
use crate::key::random;
use crate::lane::Objects;
use crate::signer::Checked;
use crate::socket::Socket;
use crate::{Address, Digest, Error, Network, Prefix, Result, Signer, lock};
use serde_json::{Value, json};
use smt_types::Payer;
use smt_types::genesis::MAX_GENESIS_BYTES;
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::{OnceCell, watch};
use tokio::time::{self, Instant};
use tokio_tungstenite::tungstenite::http::Uri;

/// The default timeout.
pub(crate) const PATIENCE: Duration = Duration::from_secs(30);
/// A longer timeout would overflow the clock.
pub(crate) const TIMEOUT_MAX: Duration = Duration::from_secs(30 * 365 * 24 * 3_600);
const PAUSE_MS_MIN: u64 = 50;
const PAUSE_MS_MAX: u64 = 2_000;
/// After these errors another endpoint may do better. A socket that has failed is replaced anyway.
const ELSEWHERE: &[&str] = &[
    "bad_reply",
    "behind",
    "internal",
    "outcome_unknown",
    "pruned",
    "shard_unavailable",
    "timeout",
    "wrong_network",
];

/// Connects to one of several endpoints of a network, and to the next if that one fails. All calls
/// and watches share one WebSocket.
///
/// Clones are the same connection, and it closes with the last of them. Its futures need a tokio
/// runtime. Drop one to cancel it.
#[derive(Clone)]
pub struct Connection {
    inner: Arc<Inner>,
    timeout: Option<Duration>,
    /// Logs in if a request needs it.
    reader: Option<Checked>,
    journal: Option<Arc<Path>>,
    /// New objects join the family of this address.
    pub(crate) near: Option<Address>,
    /// Whose gas pays for calls of objects other than the registry.
    pub(crate) payer: Payer,
}

struct Inner {
    endpoints: Vec<Uri>,
    /// The genesis hash that the user has named.
    genesis: Option<Digest>,
    genesis_file: Option<Vec<u8>>,
    downloads: download::Downloads,
    network: OnceCell<Network>,
    route: Mutex<Route>,
    /// Held while a socket is being opened.
    opening: tokio::sync::Mutex<()>,
    is_closed: watch::Sender<bool>,
    objects: Objects,
}

#[derive(Default)]
struct Route {
    link: Option<Arc<Link>>,
    /// Index of the endpoint to try next.
    next: usize,
    /// How often an endpoint was left, so that callers who have met the same failure leave only
    /// once.
    turn: u64,
    /// The genesis hash that the last endpoint has named.
    claimed: Option<Digest>,
}

/// A socket, and what its endpoint claims about its network.
pub(crate) struct Link {
    pub(crate) socket: Socket,
    /// From the URL, not from the endpoint.
    pub(crate) host: String,
    /// In hex, by public key.
    pub(crate) logins: Mutex<BTreeMap<[u8; 32], Arc<OnceCell<String>>>>,
    /// The position among the endpoints.
    index: usize,
    /// The reply to `smt_nodeInfo` when the socket was opened.
    info: Value,
    url: String,
    genesis: Digest,
    prefix: Prefix,
}

impl Connection {
    /// A connection that reads from any network, but signs only for a development network. For
    /// others, name the [genesis](Builder::genesis). Takes URLs with `ws`, `wss`, `http` or
    /// `https`. The first call connects.
    pub fn new(endpoints: impl IntoIterator<Item = impl AsRef<str>>) -> Result<Connection> {
        Connection::builder(endpoints).build()
    }

    /// Prepares a connection with a genesis or a journal.
    pub fn builder(endpoints: impl IntoIterator<Item = impl AsRef<str>>) -> Builder {
        Builder::new(endpoints)
    }

    /// The same connection, but each function of it and of the clients made from it gives up after
    /// this time. By default that is half a minute, and a signed call waits two and a half minutes
    /// for its outcome.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Connection {
        Connection { timeout: Some(timeout.min(TIMEOUT_MAX)), ..self.clone() }
    }

    /// The same connection, but its requests log in with this key if the endpoint asks for a login.
    /// The client of an object does that by itself.
    #[must_use]
    pub fn with_login(&self, signer: &dyn Signer) -> Connection {
        Connection { reader: Some(Checked::new(signer)), ..self.clone() }
    }

    /// The same connection, but it stores its calls in this folder. See [`Builder::journal`].
    #[must_use]
    pub fn with_journal(&self, folder: &Path) -> Connection {
        Connection { journal: Some(folder.into()), ..self.clone() }
    }

    /// The same connection, but it publishes programs in the shard of `address`, and creates
    /// objects in its family. Only objects of one family can call each other directly.
    #[must_use]
    pub fn near(&self, address: Address) -> Connection {
        Connection { near: Some(address), ..self.clone() }
    }

    /// The same connection, but the signer's own gas pays for the calls of clients made from it. By
    /// default the object pays. Calls with different payers may overtake each other.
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
        if !self.fits(network.hash()) {
            return Err(Error::new(
                "invalid_value",
                "the network has another genesis hash than the connection",
            ));
        }
        // If the connection has its network already, that is the same one.
        drop(self.inner.network.set(network));
        Ok(())
    }

    /// The time that [`with_timeout`](Self::with_timeout) has set.
    pub fn timeout(&self) -> Option<Duration> {
        self.timeout
    }

    /// Ends all calls and watches with the error `closed`, or with `outcome_unknown` if they have
    /// signed something.
    pub fn close(&self) {
        self.inner.is_closed.send_replace(true);
        if let Some(link) = lock(&self.inner.route).link.take() {
            link.socket.close(&closed());
        }
    }

    /// The network, from a genesis file that is verified against its hash. It is fetched once.
    ///
    /// # Errors
    /// `wrong_network` if no endpoint has the connection's genesis; `no_genesis` if the connection
    /// names none, unless this is a development network.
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
        self.repeat(self.deadline(PATIENCE), attempt).await
    }

    /// What the network's addresses begin with. If the connection knows no genesis, this is the
    /// endpoint's word.
    pub async fn prefix(&self) -> Result<Prefix> {
        if self.expected().is_some() {
            return Ok(self.network().await?.prefix());
        }
        self.repeat(self.deadline(PATIENCE), || async { Ok(self.link().await?.prefix) }).await
    }

    /// Makes one attempt at one JSON-RPC call, and returns its result.
    pub async fn call(&self, method: &str, params: &Value) -> Result<Value> {
        let send =
            |link: Arc<Link>, login| async move { link.socket.call(method, params, login).await };
        // Without a timeout of the user's, those of the socket apply.
        self.within(self.deadline(TIMEOUT_MAX), self.logged_in(false, send)).await
    }

    /// Repeats a JSON-RPC call until its answer is definite or the time is over. All calls but the
    /// faucet may be repeated.
    pub async fn insist(&self, method: &str, params: &Value) -> Result<Value> {
        self.fetch(method, params, Ok).await
    }

    /// Like [`insist`](Self::insist). A result that `read` finds malformed counts as a failed
    /// endpoint.
    pub(crate) async fn fetch<T>(
        &self,
        method: &str,
        params: &Value,
        read: impl Fn(Value) -> Result<T>,
    ) -> Result<T> {
        self.repeat(self.deadline(PATIENCE), || async { read(self.call(method, params).await?) })
            .await
    }

    /// Repeats an attempt while its error is retryable. The deadline and `close` also interrupt an
    /// attempt.
    ///
    /// At the deadline it returns the last error, so that the user learns the cause. For a broken
    /// socket or reply, the kind is `timeout`.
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
                let turn = self.turn();
                match attempt().await {
                    Err(error) if error.retryable => {
                        retry.after(self, turn, cause.insert(error)).await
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
                Error::passing("timeout", format!("{}: {}", interruption.message, cause.message))
            }
            cause => cause.unwrap_or(interruption),
        })
    }

    /// Waits for some work, or fails with `timeout` at the deadline, or with `closed`.
    pub(crate) fn within<T>(
        &self,
        deadline: Instant,
        work: impl Future<Output = Result<T>>,
    ) -> impl Future<Output = Result<T>> {
        let late = |_| Err(Error::passing("timeout", "the time is over"));
        let work = Box::pin(work);
        self.while_open(async move { time::timeout_at(deadline, work).await.unwrap_or_else(late) })
    }

    /// Waits for some work, or fails with `closed`.
    ///
    /// The work moves to the heap first. An `async fn` would hold it twice, so futures would double
    /// with each layer, and overflow a thread's stack in a build without optimisation.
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

    /// When a function that begins now gives up: after the user's timeout, or else after `default`.
    pub(crate) fn deadline(&self, default: Duration) -> Instant {
        Instant::now() + self.timeout.unwrap_or(default)
    }

    /// The same connection for one of several steps that began at `start`: it has what is left of
    /// the user's timeout.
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

    /// The folder for open calls.
    pub(crate) fn journal(&self) -> Option<&Path> {
        self.journal.as_deref()
    }

    pub(crate) fn without_journal(&self) -> Connection {
        Connection { journal: None, ..self.clone() }
    }

    pub(crate) fn reader(&self) -> Option<&Checked> {
        self.reader.as_ref()
    }

    pub(crate) fn turn(&self) -> u64 {
        lock(&self.inner.route).turn
    }

    /// The open socket, or a new one to the first endpoint that fits. It tries each endpoint once.
    pub(crate) async fn link(&self) -> Result<Arc<Link>> {
        if let Some(link) = self.current() {
            return Ok(link);
        }
        let _opening = self.inner.opening.lock().await;
        if let Some(link) = self.current() {
            return Ok(link);
        }
        let mut failures = Vec::new();
        for _ in 0..self.endpoint_count() {
            let (index, url) = self.next_endpoint();
            match Box::pin(self.open(index, url)).await {
                Ok(link) => return self.adopt(link),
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

    fn current(&self) -> Option<Arc<Link>> {
        lock(&self.inner.route)
            .link
            .clone()
            .filter(|link| link.socket.is_open() && self.fits(link.genesis))
    }

    /// Advances before the endpoint is tried, so that callers with short timeouts get past one that
    /// never answers.
    fn next_endpoint(&self) -> (usize, &Uri) {
        let mut route = lock(&self.inner.route);
        let index = route.next;
        route.next = (index + 1) % self.endpoint_count();
        (index, &self.inner.endpoints[index])
    }

    async fn open(&self, index: usize, url: &Uri) -> Result<Link> {
        let socket = Socket::open(url).await?;
        let no_params = json!({});
        let info =
            round::within_rate_limit(|| socket.call("smt_nodeInfo", &no_params, None)).await?;
        let genesis = digest_field(&info, "genesis_hash")?;
        if !self.fits(genesis) {
            return Err(Error::new(
                "wrong_network",
                format!("it belongs to another network, with genesis {genesis}"),
            ));
        }
        let prefix = Prefix::parse(&field::<String>(&info, "address_prefix")?);
        let (host, logins) =
            (url.host().unwrap_or_default().to_ascii_lowercase(), Mutex::default());
        let prefix = prefix.ok_or_else(|| unreadable("address_prefix"))?;
        Ok(Link { socket, host, logins, index, info, url: url.to_string(), genesis, prefix })
    }

    fn adopt(&self, link: Link) -> Result<Arc<Link>> {
        let mut route = lock(&self.inner.route);
        if self.is_closed() {
            return Err(closed());
        }
        if route.claimed.replace(link.genesis).is_some_and(|earlier| earlier != link.genesis) {
            self.inner.objects.forget_ordinals();
        }
        Ok(route.link.insert(Arc::new(link)).clone())
    }

    /// Goes on to the next endpoint, unless another caller has done so. The old socket closes when
    /// its calls have their replies, and its watches then move.
    fn leave(&self, turn: u64) {
        let mut route = lock(&self.inner.route);
        if route.turn == turn {
            (route.link, route.turn) = (None, turn + 1);
        }
    }

    /// Leaves the endpoint of this `turn`, if there is another one.
    pub(crate) fn fail_over(&self, turn: u64) {
        if self.endpoint_count() > 1 {
            self.leave(turn);
        }
    }

    pub(crate) fn is_closed(&self) -> bool {
        *self.inner.is_closed.borrow()
    }

    fn expected(&self) -> Option<Digest> {
        self.inner.genesis.or(self.inner.network.get().map(Network::hash))
    }

    fn fits(&self, genesis: Digest) -> bool {
        self.expected().is_none_or(|expected| expected == genesis)
    }

    async fn fetch_network(&self) -> Result<Network> {
        let network = self.download_network().await?;
        // A signature names only the network's number, and the endpoint could make up a genesis
        // with any number.
        if self.inner.genesis.is_none() && !network.is_development() {
            let text = "this is no development network, so the connection must name its genesis. \
                        Get the hash from a source that you trust, not from an endpoint, and use \
                        Connection::builder(endpoints).genesis_hex(HASH).build()";
            return Err(Error::new("no_genesis", text));
        }
        Ok(network)
    }

    async fn download_network(&self) -> Result<Network> {
        let link = self.link().await?;
        // The endpoint must not choose the kind of this error: `pay` passes it on, and it could be
        // `paid`.
        let socket = &link.socket;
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
            (Some(file), _) => Network::from_file(file, &reply, Some(link.genesis))?,
            (None, Some(length)) => {
                let file =
                    self.inner.downloads.finish(&link.url, link.genesis, length, ask).await?;
                Network::from_file(&file, &reply, Some(link.genesis))?
            }
            (None, None) => Network::from_reply(&reply, Some(link.genesis))?,
        })
    }
}

/// Shows no path of a URL, which may hold a token.
impl fmt::Debug for Connection {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        let endpoints: Vec<_> = self.inner.endpoints.iter().map(host).collect();
        to.debug_struct("Connection")
            .field("endpoints", &endpoints)
            .field("genesis", &self.expected())
            .finish_non_exhaustive()
    }
}

/// What happens between two attempts.
#[derive(Default)]
pub(crate) struct Retry {
    pause_ms: u64,
}

impl Retry {
    /// Leaves the endpoint of this `turn` if another may do better, and pauses, for longer each
    /// time.
    pub(crate) async fn after(&mut self, connection: &Connection, turn: u64, error: &Error) {
        if error.is(ELSEWHERE) {
            connection.leave(turn);
        }
        self.pause_ms = (2 * self.pause_ms).clamp(PAUSE_MS_MIN, PAUSE_MS_MAX);
        let spread = self.pause_ms * (128 + u64::from(random::<1>()[0])) / 256;
        let pause_ms = error.number("retry_after_ms").unwrap_or(spread).clamp(1, PAUSE_MS_MAX);
        time::sleep(Duration::from_millis(pause_ms)).await;
    }
}

fn closed() -> Error {
    Error::new("closed", "the connection was closed")
}

/// The part of a URL that is no secret.
fn host(url: &Uri) -> String {
    let host = url.host().unwrap_or_default();
    url.port().map_or(host.to_owned(), |port| format!("{host}:{port}"))
}
