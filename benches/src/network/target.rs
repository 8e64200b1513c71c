//! A network's genesis, endpoints and accounts.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use serde_json::{Value, json};
use smt_api::client::{Client, ClientError};
use smt_api::error::ErrorKind;
use smt_api::methods::{GetAccount, GetNodeInfo, MethodDef as _, SubmitTransactions};
use smt_api::schema::{self, Account, ByAddress, Empty, WaitFor};
use smt_base::output::one_line;
use smt_client::blocking::block_on;
use smt_client::{Connection, EndpointUrl};
use smt_types::address::Hrp;
use smt_types::{Address, Canonical as _, Digest, Genesis, ShardAddress, SignedPayment};

use super::processes::Processes;
use crate::load::progress::Progress;

/// Accounts that are requested at once.
const READS_AT_ONCE: usize = 128;
/// How long a call that prepares a run is repeated.
const PATIENCE: Duration = Duration::from_secs(60);
const SEQ_TAKEN: &str = "another payment has this seq. One of an earlier run may still wait for \
                         its shard; otherwise the parts of this run have different flags, or the \
                         key is used elsewhere";

/// An address that replicas can take for a proxy, while the clients at 127.0.0.1 remain without
/// limits.
pub(crate) const PROXY: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 2);

/// A network to load.
#[derive(Debug)]
pub struct Target {
    /// Its genesis.
    pub genesis: Genesis,
    /// Its genesis hash, according to the endpoints.
    pub hash: Digest,
    /// Every replica that can be reached, in the order of shards and replicas. A shard without one
    /// has another node instead, which forwards to it.
    pub endpoints: Vec<Endpoint>,
}

/// A replica and where it serves clients.
#[derive(Clone, Debug)]
pub struct Endpoint {
    /// Number of its shard.
    pub shard: u32,
    /// Its index.
    pub replica: u8,
    /// False for a node that only forwards to the shard. Its index is then 0.
    pub is_replica: bool,
    /// A client of it, which knows its URL.
    pub client: Client,
}

/// What an account holds. One that has never been paid holds the default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Held {
    /// Base units.
    pub balance: u64,
    /// The seq of its next payment.
    pub seq: u64,
    /// Whether payments to it have yet to be credited.
    pub has_incoming: bool,
}

impl From<Account> for Held {
    fn from(account: Account) -> Held {
        Held {
            balance: account.balance.0,
            seq: account.next_seq.0,
            has_incoming: !account.incoming.is_empty(),
        }
    }
}

impl Target {
    /// A network of our own.
    ///
    /// # Errors
    /// As [`Target::at`].
    pub fn of(processes: &Processes) -> Result<Target> {
        let urls: Vec<EndpointUrl> =
            processes.endpoints().iter().map(|local| local.rpc.into()).collect();
        Target::at(&urls, Some(&processes.genesis_file()))
    }

    /// A network that is there. Each endpoint is asked which replica it is, and those that
    /// do not answer are left out. The genesis comes from `file`, or from the first
    /// endpoint.
    ///
    /// # Errors
    /// No endpoint that answers, endpoints of different networks, a genesis that cannot be had.
    pub fn at(urls: &[EndpointUrl], file: Option<&Path>) -> Result<Target> {
        let (mut endpoints, mut first) = (Vec::new(), None);
        for url in urls {
            let client = Client::new(url.clone());
            let ask = || client.call::<GetNodeInfo>(&Empty {});
            // An earlier run may have used up our rate. Any other failure is reported at once.
            let info = match ask() {
                Err(error) if error.kind() == Some(ErrorKind::RateLimited) => {
                    retry(Instant::now(), PATIENCE, ask)
                }
                reply => reply.map_err(Into::into),
            };
            let warn = |error| {
                eprintln!("warning: leaving out {url}: {}", one_line(&format!("{error:#}")))
            };
            let Ok(info) = info.map_err(warn) else { continue };
            let (_, hash) = first.get_or_insert_with(|| (client.clone(), info.genesis_hash));
            ensure!(*hash == info.genesis_hash, "{url} is of another network");
            let shard: ShardAddress =
                info.shard.0.parse().with_context(|| format!("{url} names its shard"))?;
            if info.replica < info.committee_size {
                let (shard, replica) = (shard.index(), info.replica);
                endpoints.push(Endpoint { shard, replica, is_replica: true, client });
            }
        }
        let (first, hash) = first.context("no endpoint has answered")?;
        let genesis = match file {
            Some(file) => read(file)?,
            None => {
                let reply = retry(Instant::now(), PATIENCE, || first.genesis());
                let bytes = reply.context("asking for the genesis file")?.file;
                let bytes = bytes.context(
                    "the endpoint does not send the genesis file: give it with --genesis",
                )?;
                Genesis::read(&bytes.0).context("the endpoint's genesis")?.0
            }
        };
        let served: BTreeSet<u32> = endpoints.iter().map(|endpoint| endpoint.shard).collect();
        let others = (0..ShardAddress::count(genesis.level)).filter(|it| !served.contains(it));
        let forwarding =
            |shard| Endpoint { shard, replica: 0, is_replica: false, client: first.clone() };
        endpoints.extend(others.map(forwarding));
        endpoints.sort_by_key(|endpoint| (endpoint.shard, endpoint.replica));
        endpoints.dedup_by_key(|endpoint| (endpoint.shard, endpoint.replica));
        Ok(Target { genesis, hash: Digest(hash.0), endpoints })
    }

    /// Replicas per shard.
    pub fn replicas(&self) -> u8 {
        let size = self.genesis.committees.first().map_or(0, |committee| committee.len());
        u8::try_from(size).unwrap_or(u8::MAX)
    }

    /// Number of shards.
    pub fn shards(&self) -> u32 {
        ShardAddress::count(self.genesis.level)
    }

    /// How long so many epochs take.
    pub fn epochs(&self, count: u32) -> Duration {
        Duration::from_millis(self.genesis.epoch_ms.into()).saturating_mul(count)
    }

    /// Prefix of its addresses.
    pub fn hrp(&self) -> Hrp {
        self.genesis.hrp()
    }

    /// The endpoints that are replicas.
    pub fn replica_endpoints(&self) -> impl Iterator<Item = &Endpoint> {
        self.endpoints.iter().filter(|endpoint| endpoint.is_replica)
    }

    /// The number of endpoints that every shard has.
    pub fn width(&self) -> usize {
        let shards = self.endpoints.chunk_by(|a, b| a.shard == b.shard);
        shards.map(<[_]>::len).min().unwrap_or(0)
    }

    /// The endpoints of a shard.
    pub fn of_shard(&self, shard: u32) -> impl Iterator<Item = &Endpoint> {
        self.endpoints.iter().filter(move |endpoint| endpoint.shard == shard)
    }

    /// The first of them.
    ///
    /// # Errors
    /// The shard has none.
    pub fn first(&self, shard: u32) -> Result<&Endpoint> {
        self.of_shard(shard)
            .next()
            .with_context(|| format!("no endpoint is a replica of shard {shard}"))
    }

    /// One account as its shard has it now.
    ///
    /// # Errors
    /// No endpoint, or none that answers.
    pub fn account(&self, address: &Address) -> Result<Held> {
        self.account_at(self.first(address.shard(self.genesis.level).index())?, address)
    }

    /// The same according to one replica.
    ///
    /// # Errors
    /// It does not answer.
    pub fn account_at(&self, endpoint: &Endpoint, address: &Address) -> Result<Held> {
        let request = ByAddress { address: smt_api::convert::address_text(address, self.hrp()) };
        retry(Instant::now(), PATIENCE, || match endpoint.client.call::<GetAccount>(&request) {
            Err(error) if error.kind() == Some(ErrorKind::UnknownAccount) => Ok(Held::default()),
            reply => reply.map(Held::from),
        })
    }

    /// Many accounts. The requests share one WebSocket to each URL, so that distance costs
    /// little.
    ///
    /// # Errors
    /// A shard does not answer, or the run is interrupted.
    pub fn accounts(&self, addresses: &[Address], progress: &mut Progress) -> Result<Vec<Held>> {
        let url_of = |shard| anyhow::Ok(self.first(shard)?.client.endpoint().expose_secret());
        let urls = (0..self.shards()).map(url_of).collect::<Result<BTreeSet<_>>>()?;
        let connect = |url: String| anyhow::Ok((url.clone(), Connection::new([url])?));
        let connections = &urls.into_iter().map(connect).collect::<Result<BTreeMap<_, _>>>()?;
        let read = async |address: &Address| {
            let connection = connections.get(&url_of(address.shard(self.genesis.level).index())?);
            let params = json!({ "address": address.to_bech32(self.hrp()) });
            match connection.context("no such shard")?.insist(GetAccount::NAME, &params).await {
                Err(error) if error.kind == ErrorKind::UnknownAccount.word() => Ok(Held::default()),
                reply => anyhow::Ok(serde_json::from_value::<Account>(reply?)?.into()),
            }
        };
        let (mut replies, mut held) =
            (stream::iter(addresses).map(&read).buffered(READS_AT_ONCE), Vec::new());
        while let Some(one) = block_on(replies.try_next()).context("reading the accounts")? {
            held.push(one);
            progress.advance("reading accounts", held.len(), addresses.len())?;
        }
        Ok(held)
    }

    /// Submits payments in one call, and resubmits them until all are certified.
    ///
    /// # Errors
    /// One of them is refused, or is not certified in time.
    pub fn submit(&self, payments: &[SignedPayment]) -> Result<()> {
        let payer = payments.first().context("no payments")?.payment.payer.address();
        let client = &self.first(payer.shard(self.genesis.level).index())?.client;
        let payments = payments.iter().map(|payment| payment.to_bytes().into()).collect();
        let request = schema::SubmitTransactions {
            payments,
            wait: Some(WaitFor::Certified),
            timeout_ms: None,
        };
        let submitted = retry(Instant::now(), PATIENCE, || {
            let outcomes = client.call::<SubmitTransactions>(&request)?.outcomes;
            // `pruned` means that a cut has used the seq, and nobody signs another payment with it.
            let mut errors = outcomes.into_iter().filter_map(|outcome| outcome.into_result().err());
            errors
                .find(|error| error.kind != ErrorKind::Pruned)
                .map_or(Ok(()), |error| Err(error.into()))
        });
        submitted.map_err(|error| match error.downcast_ref().and_then(ClientError::kind) {
            Some(ErrorKind::SeqUsed | ErrorKind::SeqConflict) => error.context(SEQ_TAKEN),
            _ => error,
        })
    }
}

/// A client of an endpoint.
pub fn client(rpc: SocketAddr) -> Client {
    Client::new(rpc.into())
}

/// Repeats a call after retryable errors, such as those of a replica that is still catching up.
/// `patience` counts from `began`, so that several calls can share it.
pub(crate) fn retry<T>(
    began: Instant,
    patience: Duration,
    call: impl Fn() -> Result<T, ClientError>,
) -> Result<T> {
    const PAUSE: Duration = Duration::from_millis(250);
    loop {
        match call() {
            Err(error) if error.retryable() && began.elapsed() < patience => {
                std::thread::sleep(PAUSE)
            }
            reply => return Ok(reply?),
        }
    }
}

/// Sends a JSON-RPC request or batch over a connection of its own. `headers`: further lines of the
/// head.
pub(crate) fn send(rpc: SocketAddr, headers: &str, request: &str) -> Result<TcpStream> {
    write_request(TcpStream::connect(rpc)?, headers, request)
}

/// The same from [`PROXY`], on behalf of the client at `address`.
pub(crate) fn forward(rpc: SocketAddr, address: Ipv4Addr, request: &str) -> Result<TcpStream> {
    // The standard library cannot choose the address of a connection's own end.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let stream = runtime.block_on(async {
        let socket = tokio::net::TcpSocket::new_v4()?;
        // For a node on another machine, this whole machine is the proxy.
        if rpc.ip().is_loopback() {
            socket.bind((PROXY, 0).into())?;
        }
        socket.connect(rpc).await?.into_std()
    })?;
    stream.set_nonblocking(false)?;
    write_request(stream, &format!("x-forwarded-for: {address}\r\n"), request)
}

fn write_request(mut stream: TcpStream, headers: &str, request: &str) -> Result<TcpStream> {
    stream.set_read_timeout(Some(Duration::from_secs(60)))?;
    stream.set_write_timeout(Some(Duration::from_secs(60)))?;
    let (rpc, length) = (stream.peer_addr()?, request.len());
    let head = format!(
        "POST / HTTP/1.1\r\nhost: {rpc}\r\nconnection: close\r\n{headers}content-length: \
         {length}\r\n\r\n"
    );
    write!(stream, "{head}{request}")?;
    Ok(stream)
}

/// Waits for the reply to a request that has been sent.
pub(crate) fn receive(mut stream: TcpStream) -> Result<Value> {
    let mut text = String::new();
    stream.read_to_string(&mut text)?;
    let (_, body) = text.split_once("\r\n\r\n").context("no answer")?;
    serde_json::from_str(body).with_context(|| format!("an answer is no JSON: {body}"))
}

/// Sends a request, and waits for the reply.
pub(crate) fn post(rpc: SocketAddr, request: &str) -> Result<Value> {
    receive(send(rpc, "", request)?)
}

pub(super) fn read(file: &Path) -> Result<Genesis> {
    let bytes = fs::read(file).with_context(|| format!("reading {}", file.display()))?;
    Ok(Genesis::read(&bytes).with_context(|| format!("reading {}", file.display()))?.0)
}
