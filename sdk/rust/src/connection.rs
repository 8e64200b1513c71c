//! Calls and subscriptions that outlast failing endpoints.

use crate::error::{check, field, unreadable};
use crate::key::random;
use crate::socket::Socket;
use crate::{Address, Error, Prefix, Result, lock};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};
use tungstenite::http::Uri;

pub(crate) const PATIENCE: Duration = Duration::from_secs(30);
/// A node pings every 20 seconds, and closes a socket that has not answered for 40.
const SILENCE: Duration = Duration::from_secs(30);
const PAUSE_MS_MAX: u64 = 2_000;
/// These errors say that an endpoint has no recent state of the shard.
const OUT_OF_DATE: &[&str] = &["behind", "shard_unavailable"];
/// After these errors another endpoint may do better.
const ELSEWHERE: &[&str] =
    &["behind", "disconnected", "internal", "no_answer", "outcome_unknown", "pruned", "shard_unavailable", "timeout"];

/// Connects to one of several endpoints of a network, and to the next if that one fails. Clones are the same connection.
///
/// Each call under way and each subscription has a WebSocket of its own. Later calls use it again.
#[derive(Clone)]
pub struct Connection(Arc<Inner>);

/// The network behind the endpoints.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Network {
    /// Signatures name this number.
    pub number: u32,
    /// What its addresses begin with.
    pub prefix: Prefix,
    /// What each payment costs beside its amount.
    pub fee: u64,
}

#[derive(Default)]
struct Inner {
    endpoints: Vec<Uri>,
    pool: Mutex<Pool>,
    network: OnceLock<Network>,
    ended: OnceLock<Error>,
    objects: Mutex<BTreeMap<Address, Arc<Shared>>>,
}

#[derive(Default)]
struct Pool {
    /// Counts the changes of the endpoint.
    turn: usize,
    idle: Vec<Socket>,
}

/// What all clients of one object have in common on one connection.
#[derive(Default)]
pub(crate) struct Shared {
    /// No read may be older than this ordinal.
    pub(crate) newest: AtomicU64,
    pub(crate) callers: Mutex<BTreeMap<Caller, Arc<LastLane>>>,
}

/// A process and a key. A forked process must not go on with its parent's lane.
type Caller = (u32, [u8; 32]);

/// The lane of a caller's last call, if that has run. A call holds the lock until it has its answer.
type LastLane = Mutex<Option<Lane>>;

/// Calls that run in the order of their seqs. Its number is random, so no other client with the same key uses it.
#[derive(Clone, Copy)]
pub(crate) struct Lane {
    pub(crate) number: [u8; 8],
    pub(crate) next: u64,
    /// How far the shard's time is ahead of this machine's.
    pub(crate) ahead_us: i64,
    /// When its last call was signed, by this machine's clock.
    pub(crate) signed_at_us: i64,
}

impl Connection {
    /// Takes URLs with `ws`, `wss`, `http` or `https`. The first call connects.
    pub fn new(endpoints: impl IntoIterator<Item = impl AsRef<str>>) -> Result<Connection> {
        let endpoints: Vec<_> = endpoints.into_iter().map(|url| endpoint(url.as_ref())).collect::<Result<_>>()?;
        if endpoints.is_empty() {
            return Err(Error::new("invalid_value", "a connection needs an endpoint"));
        }
        Ok(Connection(Arc::new(Inner { endpoints, ..Inner::default() })))
    }

    /// Ends the calls and subscriptions of all threads.
    pub fn close(&self) {
        self.0.ended.get_or_init(|| Error::new("closed", "the connection was closed; what was sent may still happen"));
        self.leave(self.turn());
    }

    /// The network behind the endpoints.
    pub fn network(&self) -> Result<Network> {
        self.0.network.get().map_or_else(|| network(&self.insist("smt_nodeInfo", &json!({}))?), |known| Ok(*known))
    }

    /// Makes one attempt at one call.
    pub fn call(&self, method: &str, params: &Value) -> Result<Value> {
        let turn = self.turn();
        let (socket, reply) = self.send(method, params).inspect_err(|_| self.leave(turn))?;
        let mut pool = lock(&self.0.pool);
        if pool.turn == turn {
            pool.idle.push(socket);
        }
        check(&reply).map(|()| reply["result"].clone())
    }

    /// Repeats a call until its answer is definite or half a minute is over. All calls but the faucet may be repeated.
    pub fn insist(&self, method: &str, params: &Value) -> Result<Value> {
        self.repeat(PATIENCE, || self.call(method, params))
    }

    /// Sends the same signed bytes until the answer is definite. `open` is one more kind of error that is not.
    pub(crate) fn submit(&self, method: &str, params: &Value, patience: Duration, open: &str) -> Result<Value> {
        // Others may know what one replica has forgotten.
        let mut others = 1..self.0.endpoints.len();
        self.repeat(patience, || {
            self.call(method, params).map_err(|mut error| {
                error.retryable |=
                    error.is(&[open]) || error.is(&["outcome_unknown", "pruned"]) && others.next().is_some();
                error
            })
        })
    }

    pub(crate) fn repeat<T>(&self, patience: Duration, mut attempt: impl FnMut() -> Result<T>) -> Result<T> {
        let (start, mut pause_ms) = (Instant::now(), 50);
        loop {
            let turn = self.turn();
            let error = match attempt() {
                Err(error) if error.retryable && start.elapsed() < patience => error,
                definite => return definite,
            };
            if error.is(ELSEWHERE) {
                self.leave(turn);
            }
            let spread = pause_ms * (128 + u64::from(random::<1>()[0])) / 256;
            std::thread::sleep(Duration::from_millis(
                error.number("retry_after_ms").unwrap_or(spread).min(PAUSE_MS_MAX),
            ));
            pause_ms = PAUSE_MS_MAX.min(2 * pause_ms);
        }
    }

    /// The events of a topic with their ordinals, across lost connections. A retryable error comes for each half minute in which no
    /// endpoint has a recent state. Any other error is the last item.
    ///
    /// `request` gets the last event's ordinal. It gives the parameters for a new start, and the lowest ordinal that may come.
    pub(crate) fn subscribe(
        self,
        request: impl Fn(Option<u64>) -> (Value, u64),
    ) -> impl Iterator<Item = Result<(u64, Value)>> {
        let (mut open, mut last, mut has_ended) = (None, None, false);
        std::iter::from_fn(move || {
            if has_ended {
                return None;
            }
            let mut refused_since = None;
            let next = self.repeat(Duration::MAX, || {
                let mut subscription = match open.take().map_or_else(|| self.start(request(last)), Ok) {
                    Err(error)
                        if error.is(OUT_OF_DATE)
                            && refused_since.get_or_insert_with(Instant::now).elapsed() > PATIENCE =>
                    {
                        return Ok(Err(error));
                    }
                    started => started?,
                };
                refused_since = None;
                let (ordinal, event) = subscription.next(&self.0.ended)?;
                (open, last) = (Some(subscription), Some(ordinal));
                Ok(Ok((ordinal, event)))
            });
            has_ended = next.is_err();
            let next = next.and_then(|next| next);
            Some(next).filter(|next| !next.as_ref().is_err_and(|error| error.is(&["closed"])))
        })
    }

    pub(crate) fn shared(&self, object: Address) -> Arc<Shared> {
        lock(&self.0.objects).entry(object).or_default().clone()
    }

    fn start(&self, (params, oldest): (Value, u64)) -> Result<Subscription> {
        let (socket, reply) = self.send("smt_subscribe", &params)?;
        check(&reply).map(|()| Subscription { socket, oldest })
    }

    fn send(&self, method: &str, params: &Value) -> Result<(Socket, Value)> {
        self.0.ended.get().cloned().map_or(Ok(()), Err)?;
        let idle = lock(&self.0.pool).idle.pop().filter(|socket| socket.heard.elapsed() < SILENCE);
        let mut socket = idle.map_or_else(|| self.open(), Ok)?;
        let reply = socket.exchange(method, params, &self.0.ended)?;
        Ok((socket, reply))
    }

    fn open(&self) -> Result<Socket> {
        let Inner { endpoints, ended, .. } = &*self.0;
        let mut socket = Socket::open(&endpoints[self.turn() % endpoints.len()])?;
        let reply = socket.exchange("smt_nodeInfo", &json!({}), ended)?;
        check(&reply)?;
        // Seqs, ordinals and signatures belong to one network.
        let found = network(&reply["result"])?;
        if found != *self.0.network.get_or_init(|| found) {
            let text = "the endpoint belongs to another network now: make a new connection";
            return Err(ended.get_or_init(|| Error::new("wrong_network", text)).clone());
        }
        Ok(socket)
    }

    fn turn(&self) -> usize {
        lock(&self.0.pool).turn
    }

    /// Goes on to the next endpoint, unless another thread has done so.
    fn leave(&self, turn: usize) {
        let mut pool = lock(&self.0.pool);
        if pool.turn == turn {
            *pool = Pool { turn: turn.wrapping_add(1), idle: Vec::new() };
        }
    }
}

struct Subscription {
    socket: Socket,
    oldest: u64,
}

impl Subscription {
    fn next(&mut self, ended: &OnceLock<Error>) -> Result<(u64, Value)> {
        let news = &self.socket.receive(|heard| heard + SILENCE, ended)?["params"];
        if news["closed"] == "finished" {
            return Err(Error::new("pruned", "the node no longer has what comes next"));
        }
        let event =
            news.get("event").ok_or_else(|| Error::passing("disconnected", "the node has ended the subscription"))?;
        let ordinal = field(event, "ordinal")?;
        if ordinal < self.oldest {
            return Err(Error::passing("behind", "this replica is behind an earlier answer"));
        }
        Ok((ordinal, event.clone()))
    }
}

fn endpoint(text: &str) -> Result<Uri> {
    let url = text.strip_prefix("http").map_or(text.to_owned(), |rest| format!("ws{rest}")).parse::<Uri>();
    let bad =
        || Error::new("invalid_value", format!("{text:?} is no endpoint: give a URL with ws, wss, http or https"));
    url.ok().filter(|url| matches!(url.scheme_str(), Some("ws" | "wss"))).ok_or_else(bad)
}

fn network(info: &Value) -> Result<Network> {
    let prefix = Prefix::parse(&field::<String>(info, "address_prefix")?).map_err(|_| unreadable("address_prefix"))?;
    let fee = info.pointer("/limits/prices").map_or(Ok(0), |prices| field(prices, "fee"))?;
    Ok(Network { number: field(info, "network")?, prefix, fee })
}
