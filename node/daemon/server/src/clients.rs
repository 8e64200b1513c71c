//! Enforces the endpoint's per-client limits on memory and CPU time.
//!
//! Every limit applies to a client's IP address and to the [networks](client_networks) that contain
//! the address.
//!
//! Memory is reserved before it is used, from a [`Share`]. CPU time is measured and charged to one
//! of three [`Budget`]s, which refill at a steady rate. They are separate so that one kind of work
//! cannot starve a client's other kinds:
//!
//! | budget | pays for | when it is overdrawn |
//! | --- | --- | --- |
//! | calls | the price of each call, and its time in getters, in the core and on other nodes | calls are refused |
//! | connections | reading, parsing, answering and writing, including all errors | the connections pause |
//! | subscriptions | checking for new events, and running watched getters | the subscriptions pause |
//!
//! A budget is checked before each piece of work, and the measured time is charged afterwards. So a
//! client can overdraw its budget, but by little more than one piece of work per thread.

mod places;
mod rate;

pub(crate) use places::{Place, Places};

use ipnet::IpNet;
use rate::RateLimit;
use smt_api::config::RpcConfig;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::memory::{Memory, Share};
use smt_base::host::client_networks;
use smt_base::process::cpu_timed;
use std::future::poll_fn;
use std::hash::{BuildHasher as _, Hash, RandomState};
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock};
use std::task::ready;
use std::time::{Duration, Instant};
use tokio::time::{Sleep, sleep};

/// The CPU time that one unit of the rate limit represents, which is about the cost of a query.
const UNIT: Duration = Duration::from_micros(50);

/// The shortest pause of a task whose budget is overdrawn. Waking many tasks more often would use
/// up the time that the pause saves.
const PAUSE_MIN: Duration = Duration::from_millis(250);

/// When a resource is divided among clients, a node that forwards calls to us counts as this many
/// clients. That is the same weight as for an IPv6 /48.
const NODE_CLIENTS: u32 = 4;

/// An opaque id for a client, for a network that contains it, or for a node that forwards its
/// calls. It is a keyed hash, so other nodes cannot recover the address from it.
pub(crate) type Party = u64;

pub(crate) fn party(who: impl Hash) -> Party {
    static SECRET: LazyLock<RandomState> = LazyLock::new(RandomState::new);
    SECRET.hash_one(who)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Budget {
    Calls,
    Connections,
    Subscriptions,
}

#[derive(Debug)]
pub(crate) struct Clients {
    pub(crate) memory: Arc<Memory>,
    /// The rate limit of each `Budget`, or `None` if the operator has turned rate limiting off.
    budgets: Option<[RateLimit; 3]>,
    charged: Stopwatch,
}

impl Clients {
    pub(crate) fn new(config: &RpcConfig) -> Arc<Clients> {
        let limit = |per_s, burst_ms: u32| {
            RateLimit::new(UNIT.saturating_mul(per_s), Duration::from_millis(burst_ms.into()))
        };
        // The budgets for connections and subscriptions never fall below the default rate. An
        // operator who lowers the rate wants fewer calls, not slower ones.
        let usual = RpcConfig::default();
        let time = || limit(config.rate_per_s.max(usual.rate_per_s), usual.rate_burst_ms);
        let budgets = (config.rate_per_s > 0)
            .then(|| [limit(config.rate_per_s, config.rate_burst_ms), time(), time()]);
        let memory = Memory::new(config.memory_bytes_max, config.connections_max);
        Arc::new(Clients { memory, budgets, charged: Stopwatch::default() })
    }

    /// Creates a client whose memory is charged to `connection` and, unless `is_free` is set, also
    /// to its address.
    pub(crate) fn client(
        self: &Arc<Self>,
        ip: IpAddr,
        is_free: bool,
        connection: &Share,
    ) -> Client {
        let memory = if is_free { connection.clone() } else { connection.for_address(ip) };
        Client { ip, is_free, memory, all: self.clone() }
    }

    pub(crate) fn charged(&self) -> Duration {
        self.charged.read()
    }
}

/// A client on one of its connections.
#[derive(Clone, Debug)]
pub(crate) struct Client {
    pub(crate) ip: IpAddr,
    /// Whether the client is exempt from the limits by address. This holds for clients on this
    /// machine (but not local proxies) and in `rpc.exempt`, so that load tests measure the node and
    /// not its limits.
    pub(crate) is_free: bool,
    pub(crate) memory: Share,
    all: Arc<Clients>,
}

impl Client {
    /// Charges the fixed price of a call, in multiples of `UNIT`.
    ///
    /// # Errors
    /// `rate_limited` if the budget for calls is already overdrawn.
    pub(crate) fn pay(&self, units: u32) -> Result<(), RpcError> {
        self.check(Budget::Calls, Duration::ZERO)?;
        self.spend(Budget::Calls, UNIT.saturating_mul(units));
        Ok(())
    }

    pub(crate) fn paying(&self, budget: Budget) -> Payer {
        Payer::Client(self.clone(), budget)
    }

    fn limit(&self, budget: Budget) -> Option<&RateLimit> {
        self.all.budgets.as_ref().filter(|_| !self.is_free)?.get(budget as usize)
    }

    fn overdraft(&self, budget: Budget) -> Option<Duration> {
        self.limit(budget)?.overdraft(self.ip, Instant::now())
    }

    /// Fails if `budget` is overdrawn and needs at least `tolerated` to recover.
    fn check(&self, budget: Budget, tolerated: Duration) -> Result<(), RpcError> {
        let Some(wait) = self.overdraft(budget).filter(|wait| *wait >= tolerated) else {
            return Ok(());
        };
        let ms = wait.as_millis().saturating_add(1);
        let text = format!(
            "too many calls from {}: try again in {ms} ms. The node's operator can raise \
             rpc.rate_per_s, or add the address to rpc.exempt",
            self.ip
        );
        Err(RpcError::new(ErrorKind::RateLimited, text).with("retry_after_ms", ms))
    }

    fn spend(&self, budget: Budget, time: Duration) {
        if let Some(limit) = self.limit(budget) {
            limit.spend(self.ip, time, Instant::now());
            self.all.charged.add(time);
        }
    }
}

/// A thread-safe total of CPU time, in nanoseconds.
#[derive(Debug, Default)]
pub(crate) struct Stopwatch(AtomicU64);

impl Stopwatch {
    fn add(&self, time: Duration) {
        self.0.fetch_add(u64::try_from(time.as_nanos()).unwrap_or(u64::MAX), Ordering::Relaxed);
    }

    pub(crate) fn read(&self) -> Duration {
        Duration::from_nanos(self.0.load(Ordering::Relaxed))
    }
}

/// The client of a call that another node has forwarded.
#[derive(Debug, Default)]
pub(crate) struct Remote {
    pub(crate) node: Party,
    /// The forwarding node's pseudonym for the client.
    pub(crate) client: u64,
    /// The amount of work that the client has in progress here, as reported by the forwarding node.
    pub(crate) load: u32,
    pub(crate) spent: Stopwatch,
}

/// The *payer* of some work is the party whose limits it counts against. No money is involved.
#[derive(Clone, Debug, Default)]
pub(crate) enum Payer {
    #[default]
    Node,
    Client(Client, Budget),
    /// Another node has forwarded the call. Our answer reports the CPU time used, and that node
    /// charges it to its client.
    Peer(Arc<Remote>),
}

impl Payer {
    pub(crate) fn client(&self) -> Option<&Client> {
        if let Payer::Client(client, _) = self { Some(client) } else { None }
    }

    /// Identifies the limit that the work counts against: returns the widest IP network that
    /// contains the client, and the budget. Returns `None` unless the payer is a direct client that
    /// is not exempt.
    pub(crate) fn account(&self) -> Option<(IpNet, Budget)> {
        let Payer::Client(Client { ip, is_free: false, .. }, budget) = self else { return None };
        client_networks(*ip).next_back().map(|(widest, _)| (widest, *budget))
    }

    /// Returns the ids of the client and of the groups that it belongs to, the widest last, for
    /// dividing a resource fairly. The groups are its IP networks, or the node that forwarded its
    /// call. Each id comes with a weight, where a single client has weight 1. The list is empty for
    /// a free client and for the node itself.
    pub(crate) fn parties(&self) -> Vec<(Party, u32)> {
        match self {
            Payer::Client(Client { ip, is_free: false, .. }, _) => {
                client_networks(*ip).map(|(network, shares)| (party(network), shares)).collect()
            }
            Payer::Peer(remote) => {
                vec![(party((remote.node, remote.client)), 1), (remote.node, NODE_CLIENTS)]
            }
            _ => Vec::new(),
        }
    }

    /// Returns the id of the widest group that the payer belongs to, or 0 for a payer without
    /// limits.
    pub(crate) fn widest_party(&self) -> Party {
        self.parties().pop().map_or(0, |(party, _)| party)
    }

    pub(crate) fn spend(&self, time: Duration) {
        match self {
            Payer::Node => {}
            Payer::Client(client, budget) => client.spend(*budget, time),
            Payer::Peer(remote) => remote.spent.add(time),
        }
    }

    pub(crate) fn overdraft(&self) -> Option<Duration> {
        if let Payer::Client(client, budget) = self { client.overdraft(*budget) } else { None }
    }

    /// Checks whether work that has waited in a queue should still run. Returns `rate_limited` if
    /// the payer's budget now needs a second or more to recover. A smaller overdraft is tolerated,
    /// because the price of this very call could have caused it.
    pub(crate) fn check(&self) -> Result<(), RpcError> {
        if let Payer::Client(client, budget) = self {
            client.check(*budget, Duration::from_secs(1))
        } else {
            Ok(())
        }
    }

    pub(crate) fn run<T>(&self, work: impl FnOnce() -> T) -> T {
        // Skip the measurement if nobody is charged, because reading a thread's clock costs a
        // system call.
        if matches!(self, Payer::Node | Payer::Client(Client { is_free: true, .. }, _)) {
            return work();
        }
        let (result, time) = cpu_timed(work);
        self.spend(time);
        result
    }

    /// Wraps the future `work` so that each poll is charged to the payer, and polling pauses while
    /// the budget is overdrawn.
    pub(crate) fn meter<F: Future + Unpin>(
        self,
        mut work: F,
    ) -> impl Future<Output = F::Output> + Unpin {
        let mut pause: Option<Pin<Box<Sleep>>> = None;
        poll_fn(move |context| {
            loop {
                if let Some(pause) = &mut pause {
                    ready!(pause.as_mut().poll(context));
                }
                pause = self.overdraft().map(|wait| Box::pin(sleep(wait.max(PAUSE_MIN))));
                if pause.is_none() {
                    return self.run(|| Pin::new(&mut work).poll(context));
                }
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn client(clients: &Arc<Clients>, is_free: bool) -> Client {
        clients.client([192, 0, 2, 1].into(), is_free, &Share::of(&clients.memory))
    }

    #[test]
    fn budgets_are_apart_and_some_clients_are_free() {
        let clients = Clients::new(&RpcConfig::default());
        let (limited, free) = (client(&clients, false), client(&clients, true));
        limited.paying(Budget::Subscriptions).spend(Duration::from_secs(9));
        assert!(
            limited.paying(Budget::Subscriptions).check().is_err() && limited.pay(20_000).is_ok()
        );
        assert_eq!(limited.pay(1).unwrap_err().kind, ErrorKind::RateLimited);
        assert!(limited.paying(Budget::Connections).overdraft().is_none() && free.pay(1).is_ok());
        assert_eq!(clients.charged(), Duration::from_secs(10));
    }

    #[tokio::test]
    async fn work_that_overdraws_its_budget_pauses() {
        let clients = Clients::new(&RpcConfig::default());
        let payer = client(&clients, false).paying(Budget::Connections);
        let busy = Box::pin(async {
            loop {
                std::hint::black_box(blake3::hash(&[0; 4096]));
                tokio::task::yield_now().await;
            }
        });
        // This leaves a burst of 10 ms, and the rate adds a tenth of the time that passes.
        payer.spend(Duration::from_millis(490));
        let began = Instant::now();
        tokio::time::timeout(Duration::from_millis(600), payer.meter(busy)).await.unwrap_err();
        let spent = clients.charged() - Duration::from_millis(490);
        assert!(
            !spent.is_zero() && spent < Duration::from_millis(20) + began.elapsed() / 10,
            "{spent:?}"
        );
    }
}
