//! The one place where clients are charged, for the memory that the node holds for them and for the
//! time that it spends on them.
//!
//! Every limit holds for a client's address and for the [networks](client_networks) around it.
//! Memory is taken from a [`Share`] before it is used. CPU time is measured, and goes to one of
//! three [`Budget`]s, so that no kind of work starves a client's other kinds:
//!
//! | budget | pays for | when it is overdrawn |
//! | --- | --- | --- |
//! | calls | the price of each call, and its time in getters, in the core and on other nodes | calls are refused |
//! | connections | reading, parsing, answering and writing, including all errors | the connections pause |
//! | subscriptions | looking for news, and running watched getters | the subscriptions pause |
//!
//! A budget is checked before each piece of work, so a client overdraws it by little more than one
//! piece for each thread.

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

/// The CPU time that a unit of the rate limit stands for: about what a query takes.
const UNIT: Duration = Duration::from_micros(50);

/// Shortest pause of a task whose budget is overdrawn. Waking many tasks more often would itself
/// take the time that the pause saves.
const PAUSE_MIN: Duration = Duration::from_millis(250);

/// A node that forwards calls gets as large a share as so many clients, like an IPv6 site.
const NODE_CLIENTS: u32 = 4;

/// Stands for a client, for a network around it, or for a node that forwards its calls. Other nodes
/// cannot tell which address it is.
pub(crate) type Party = u64;

/// The party of a network or a node.
pub(crate) fn party(who: impl Hash) -> Party {
    static SECRET: LazyLock<RandomState> = LazyLock::new(RandomState::new);
    SECRET.hash_one(who)
}

/// A kind of work that has its own limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Budget {
    Calls,
    Connections,
    Subscriptions,
}

/// The accounts of all clients of an endpoint.
#[derive(Debug)]
pub(crate) struct Clients {
    pub(crate) memory: Arc<Memory>,
    /// `None` if the operator has turned the rate limit off.
    budgets: Option<[RateLimit; 3]>,
    charged: Stopwatch,
}

impl Clients {
    pub(crate) fn new(config: &RpcConfig) -> Arc<Clients> {
        let limit = |per_s, burst_ms: u32| {
            RateLimit::new(UNIT.saturating_mul(per_s), Duration::from_millis(burst_ms.into()))
        };
        // An operator who allows few calls does not want each of them to be slow.
        let usual = RpcConfig::default();
        let time = || limit(config.rate_per_s.max(usual.rate_per_s), usual.rate_burst_ms);
        let budgets = (config.rate_per_s > 0)
            .then(|| [limit(config.rate_per_s, config.rate_burst_ms), time(), time()]);
        let memory = Memory::new(config.memory_bytes_max, config.connections_max);
        Arc::new(Clients { memory, budgets, charged: Stopwatch::default() })
    }

    /// The client at `ip`, on the connection with the memory account `connection`. A free client
    /// has no limits by address.
    pub(crate) fn client(
        self: &Arc<Self>,
        ip: IpAddr,
        is_free: bool,
        connection: &Share,
    ) -> Client {
        let memory = if is_free { connection.clone() } else { connection.for_address(ip) };
        Client { ip, is_free, memory, all: self.clone() }
    }

    /// The CPU time that all clients have been charged.
    pub(crate) fn charged(&self) -> Duration {
        self.charged.read()
    }
}

/// A client on one of its connections.
#[derive(Clone, Debug)]
pub(crate) struct Client {
    pub(crate) ip: IpAddr,
    /// Clients on this machine and those in `rpc.exempt` are free, so that load tests measure the
    /// node. Local proxies are not.
    pub(crate) is_free: bool,
    pub(crate) memory: Share,
    all: Arc<Clients>,
}

impl Client {
    /// Charges the price of a call, in units of the rate limit.
    ///
    /// # Errors
    /// `rate_limited`.
    pub(crate) fn pay(&self, units: u32) -> Result<(), RpcError> {
        self.check(Budget::Calls, Duration::ZERO)?;
        self.spend(Budget::Calls, UNIT.saturating_mul(units));
        Ok(())
    }

    /// This client as the payer of some kind of work.
    pub(crate) fn paying(&self, budget: Budget) -> Payer {
        Payer::Client(self.clone(), budget)
    }

    fn limit(&self, budget: Budget) -> Option<&RateLimit> {
        self.all.budgets.as_ref().filter(|_| !self.is_free)?.get(budget as usize)
    }

    /// How long the budget stays overdrawn.
    fn overdraft(&self, budget: Budget) -> Option<Duration> {
        self.limit(budget)?.overdraft(self.ip, Instant::now())
    }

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

/// Adds up CPU time.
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
    /// That node's pseudonym for the client.
    pub(crate) client: u64,
    /// How much the client has under way here, by that node's word.
    pub(crate) load: u32,
    pub(crate) spent: Stopwatch,
}

/// Who pays for some work.
#[derive(Clone, Debug, Default)]
pub(crate) enum Payer {
    /// The node works for itself, or for all its clients together.
    #[default]
    Node,
    Client(Client, Budget),
    /// Another node has forwarded the call. The answer reports the time, and that node charges its
    /// client.
    Peer(Arc<Remote>),
}

impl Payer {
    /// The client, if it is one of this endpoint.
    pub(crate) fn client(&self) -> Option<&Client> {
        if let Payer::Client(client, _) = self { Some(client) } else { None }
    }

    /// The widest network around the client, and the kind of its work. `None` unless the payer is a
    /// client with limits.
    pub(crate) fn account(&self) -> Option<(IpNet, Budget)> {
        let Payer::Client(Client { ip, is_free: false, .. }, budget) = self else { return None };
        client_networks(*ip).next_back().map(|(widest, _)| (widest, *budget))
    }

    /// The client and the groups that it belongs to, the widest last, each with the number of
    /// clients' shares that it gets. There are none for a client without limits.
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

    /// The last of those, or 0.
    pub(crate) fn widest_party(&self) -> Party {
        self.parties().pop().map_or(0, |(party, _)| party)
    }

    /// Charges CPU time.
    pub(crate) fn spend(&self, time: Duration) {
        match self {
            Payer::Node => {}
            Payer::Client(client, budget) => client.spend(*budget, time),
            Payer::Peer(remote) => remote.spent.add(time),
        }
    }

    /// How long the payer's budget stays overdrawn.
    pub(crate) fn overdraft(&self) -> Option<Duration> {
        if let Payer::Client(client, budget) = self { client.overdraft(*budget) } else { None }
    }

    /// Refuses work that has waited in a queue, if the payer's earlier work has taken far more than
    /// it may. A small overdraft is tolerated, because the price of this very call may have caused
    /// it.
    pub(crate) fn check(&self) -> Result<(), RpcError> {
        if let Payer::Client(client, budget) = self {
            client.check(*budget, Duration::from_secs(1))
        } else {
            Ok(())
        }
    }

    /// Runs `work` on this thread, and charges its time.
    pub(crate) fn run<T>(&self, work: impl FnOnce() -> T) -> T {
        // Reading a thread's clock takes a system call.
        if matches!(self, Payer::Node | Payer::Client(Client { is_free: true, .. }, _)) {
            return work();
        }
        let (result, time) = cpu_timed(work);
        self.spend(time);
        result
    }

    /// Charges each step of `work`, and pauses it while the budget is overdrawn.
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
