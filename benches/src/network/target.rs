//! A network's genesis, endpoints and accounts.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;
use smt_api::client::{Client, ClientError};
use smt_api::methods::{GetAccount, GetNodeInfo};
use smt_api::schema::{ByAddress, Empty};
use smt_types::address::Hrp;
use smt_types::{Address, Committee, Genesis, ShardAddress};

use super::processes::Processes;
use crate::load::accounts::Accounts;
use crate::load::sockets::Endpoint;

/// Connections used to read what accounts hold.
const READERS: usize = 8;

/// An address that replicas can take for a proxy, while the clients at 127.0.0.1 remain without limits.
pub(crate) const PROXY: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 2);

/// A network to load.
#[derive(Debug)]
pub struct Target {
    /// Its genesis.
    pub genesis: Genesis,
    /// Committees in shard order, possession of keys checked.
    pub committees: Vec<Committee>,
    /// Every replica that can be reached.
    pub endpoints: Vec<Endpoint>,
}

/// Balances before the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Initial {
    /// All the same: a network of our own.
    Same(u64),
    /// One by one.
    Each(Vec<u64>),
}

impl Initial {
    /// One account's.
    pub fn of(&self, account: u32) -> u64 {
        match self {
            Initial::Same(balance) => *balance,
            Initial::Each(balances) => {
                usize::try_from(account).ok().and_then(|index| balances.get(index).copied()).unwrap_or(0)
            }
        }
    }
}

impl Target {
    /// A network of our own.
    ///
    /// # Errors
    /// A genesis file that cannot be read.
    pub fn of(processes: &Processes) -> Result<Target> {
        let (genesis, committees) = read(&processes.genesis_file())?;
        Ok(Target { genesis, committees, endpoints: processes.endpoints() })
    }

    /// A network that is there. Each endpoint is asked which replica it is; the genesis comes from `file`, or from the first endpoint.
    ///
    /// # Errors
    /// An endpoint that does not answer, replicas of different networks, a genesis that cannot be had.
    pub fn at(endpoints: &[SocketAddr], file: Option<&Path>) -> Result<Target> {
        let mut found = Vec::new();
        let mut hash = None;
        for rpc in endpoints {
            let info =
                client(*rpc).call::<GetNodeInfo>(&Empty {}).with_context(|| format!("asking {rpc} who it is"))?;
            ensure!(*hash.get_or_insert(info.genesis_hash) == info.genesis_hash, "{rpc} is of another network");
            let shard: ShardAddress = info.shard.0.parse().with_context(|| format!("{rpc} names its shard"))?;
            found.push(Endpoint { shard: shard.index(), replica: info.replica, rpc: *rpc });
        }
        let Some(first) = endpoints.first() else { bail!("no endpoints") };
        let (genesis, committees) = match file {
            Some(file) => read(file)?,
            None => {
                let reply = client(*first).genesis().context("asking for the genesis file")?;
                let bytes =
                    reply.file.context("the endpoint does not send the genesis file: give it with --genesis")?;
                Genesis::read(&bytes.0).context("the endpoint's genesis")?
            }
        };
        Ok(Target { genesis, committees, endpoints: found })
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

    /// Prefix of its addresses.
    pub fn hrp(&self) -> Hrp {
        self.genesis.hrp()
    }

    /// A replica's endpoint.
    pub fn endpoint(&self, shard: u32, replica: u8) -> Option<Endpoint> {
        self.endpoints.iter().copied().find(|endpoint| endpoint.shard == shard && endpoint.replica == replica)
    }

    /// One account as its shard has it now: balance and next seq.
    ///
    /// # Errors
    /// No endpoint, or none that answers.
    pub fn account(&self, client: &Client, address: &Address) -> Result<(u64, u64)> {
        let request = ByAddress { address: smt_api::convert::address_text(address, self.hrp()) };
        let account = client.call::<GetAccount>(&request)?;
        Ok((account.balance.0, account.next_seq.0))
    }

    /// Reads what all accounts hold, and where their seqs stand: a network may have seen other runs.
    ///
    /// # Errors
    /// An endpoint that does not answer, accounts that do not exist.
    pub fn read_accounts(&self, accounts: &mut Accounts) -> Result<Initial> {
        let all: Vec<u32> = (0..accounts.len()).collect();
        let chunk = all.len().div_ceil(READERS).max(1);
        let shared = &*accounts;
        let parts: Vec<Result<Vec<(u64, u64)>>> = std::thread::scope(|scope| {
            let read = |part: &[u32]| {
                let mut held = Vec::with_capacity(part.len());
                for account in part {
                    let shard = shared.shard_of(*account);
                    let endpoint = self.endpoints.iter().find(|endpoint| endpoint.shard == shard);
                    let endpoint = endpoint.with_context(|| format!("no endpoint of shard {shard}"))?;
                    held.push(self.account(&client(endpoint.rpc), &shared.address(*account))?);
                }
                Ok(held)
            };
            let threads: Vec<_> = all.chunks(chunk).map(|part| scope.spawn(move || read(part))).collect();
            threads.into_iter().map(|thread| thread.join().unwrap_or_else(|_| bail!("a reader panicked"))).collect()
        });
        let mut balances = Vec::with_capacity(all.len());
        for (account, (balance, seq)) in all.into_iter().zip(parts.into_iter().collect::<Result<Vec<_>>>()?.concat()) {
            balances.push(balance);
            accounts.start_at(account, seq);
        }
        Ok(Initial::Each(balances))
    }
}

/// A client of an endpoint.
pub fn client(rpc: SocketAddr) -> Client {
    Client::new(format!("http://{rpc}"))
}

/// Repeats a call after retryable errors, such as those of a replica that is still catching up.
/// `patience` counts from `began`, so that several calls can share it.
pub(crate) fn retry<T>(began: Instant, patience: Duration, call: impl Fn() -> Result<T, ClientError>) -> Result<T> {
    const PAUSE: Duration = Duration::from_millis(250);
    loop {
        match call() {
            Err(error) if error.retryable() && began.elapsed() < patience => std::thread::sleep(PAUSE),
            reply => return Ok(reply?),
        }
    }
}

/// Sends a JSON-RPC request or batch over a connection of its own. `headers`: further lines of the head.
pub(crate) fn send(rpc: SocketAddr, headers: &str, request: &str) -> Result<TcpStream> {
    write_request(TcpStream::connect(rpc)?, headers, request)
}

/// The same from [`PROXY`], on behalf of the client at `address`.
pub(crate) fn forward(rpc: SocketAddr, address: Ipv4Addr, request: &str) -> Result<TcpStream> {
    // The standard library cannot choose the address of a connection's own end.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let stream = runtime.block_on(async {
        let socket = tokio::net::TcpSocket::new_v4()?;
        socket.bind((PROXY, 0).into())?;
        socket.connect(rpc).await?.into_std()
    })?;
    stream.set_nonblocking(false)?;
    write_request(stream, &format!("x-forwarded-for: {address}\r\n"), request)
}

fn write_request(mut stream: TcpStream, headers: &str, request: &str) -> Result<TcpStream> {
    stream.set_read_timeout(Some(Duration::from_secs(60)))?;
    stream.set_write_timeout(Some(Duration::from_secs(60)))?;
    let (rpc, length) = (stream.peer_addr()?, request.len());
    let head =
        format!("POST / HTTP/1.1\r\nhost: {rpc}\r\nconnection: close\r\n{headers}content-length: {length}\r\n\r\n");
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

pub(super) fn read(file: &Path) -> Result<(Genesis, Vec<Committee>)> {
    let bytes = fs::read(file).with_context(|| format!("reading {}", file.display()))?;
    Genesis::read(&bytes).with_context(|| format!("reading {}", file.display()))
}
