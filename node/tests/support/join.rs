//! Networks of processes without an address book: one replica is the bootnode, and the system chooses the ports.

use crate::net::{Endpoint, LONG, Net, Person, Process, eventually};
use smt_api::methods::GetPeers;
use smt_api::schema::{Empty, WaitFor};
use smt_genesis::{KeyFile, load_account};
use smt_types::message::NodeId;
use smt_types::{ReplicaIndex, ShardAddress};
use std::collections::BTreeMap;
use std::io::{self, Read as _, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::Command;

pub const SEED: u64 = 11;
pub const BALANCE: u64 = 1000;
pub const HERE: &str = "/ip4/127.0.0.1/tcp/0";

pub fn smt(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_smt-node"));
    command.args(arguments);
    command
}

/// A network's genesis and keys, and where its replicas keep their state. Its address book is thrown away.
pub struct Home {
    pub dir: tempfile::TempDir,
    pub level: u8,
    /// Of each shard.
    pub replicas: u8,
}

impl Home {
    pub fn new(shards: &str, seed: u64) -> Home {
        Home::paced(shards, seed, 300)
    }

    /// With epochs of this length.
    pub fn paced(shards: &str, seed: u64, epoch_ms: u32) -> Home {
        Home::sized(shards, 3, seed, epoch_ms)
    }

    /// With so many replicas a shard.
    pub fn sized(shards: &str, replicas: u8, seed: u64, epoch_ms: u32) -> Home {
        Home::made(shards, replicas, seed, epoch_ms, &[])
    }

    /// With more flags of `smt-node genesis`.
    pub fn made(shards: &str, replicas: u8, seed: u64, epoch_ms: u32, more: &[&str]) -> Home {
        let home = Home { dir: tempfile::tempdir().unwrap(), level: u8::from(shards != "1"), replicas };
        let (out, seed, balance) = (home.path("net"), seed.to_string(), BALANCE.to_string());
        let mut command = smt(&["genesis", "--out", out.to_str().unwrap(), "--shards", shards, "--seed", &seed]);
        command.args(["--epoch-ms", &epoch_ms.to_string(), "--accounts", "50", "--balance", &balance]);
        command.args(["--replicas", &replicas.to_string()]).args(more);
        let output = command.output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        std::fs::remove_file(out.join("network.toml")).unwrap();
        home
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub fn nodes(&self) -> Vec<NodeId> {
        let replicas = |shard| (0..self.replicas).map(move |replica| NodeId { shard, replica: ReplicaIndex(replica) });
        ShardAddress::all(self.level).flat_map(replicas).collect()
    }

    pub fn state(&self, node: NodeId) -> PathBuf {
        self.path("state").join(node.to_string())
    }

    pub fn run(&self, node: NodeId, bootnodes: &[&str]) -> Command {
        let mut command = smt(&["run", "--rpc", "127.0.0.1:0", "--listen", HERE]);
        command.arg("--genesis").arg(self.path("net/genesis.bin"));
        command.arg("--keys").arg(self.path("net/keys").join(KeyFile::name(node)));
        command.arg("--state").arg(self.state(node));
        command.args(bootnodes.iter().flat_map(|bootnode| ["--bootnode", bootnode]));
        command
    }

    /// Gives a replica an identity of its own; returns its peer id.
    pub fn init(&self, node: NodeId) -> String {
        let output = smt(&["init", "--state", self.state(node).to_str().unwrap()]).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let text = String::from_utf8(output.stdout).unwrap();
        text.lines().next().unwrap().strip_prefix("peer ").unwrap().to_owned()
    }
}

/// A running replica.
pub struct Running {
    pub process: Process,
    pub rpc: String,
    pub peer: String,
}

impl Running {
    pub fn start(command: Command) -> Running {
        let mut process = Process::spawn(command);
        let line = process.ready();
        let text = |key: &str| line[key].as_str().unwrap().to_owned();
        Running { rpc: text("rpc"), peer: text("peer"), process }
    }
}

impl Drop for Running {
    /// What a network that hangs says of itself, one replica after another; each ends after that.
    fn drop(&mut self) {
        if std::thread::panicking() {
            let said = get(&self.rpc, "/metrics").map_or_else(|error| error.to_string(), |(_, text)| text);
            let telling = said.lines().filter(|line| line.starts_with("smt_") && !line.ends_with(" 0.0"));
            eprintln!("metrics of {}:\n{}", self.peer, telling.collect::<Vec<_>>().join("\n"));
        }
    }
}

/// Status and body of a GET.
pub fn get(rpc: &str, path: &str) -> io::Result<(u16, String)> {
    let at = rpc.trim_start_matches("http://");
    let mut stream = TcpStream::connect(at)?;
    stream.set_read_timeout(Some(LONG))?;
    write!(stream, "GET {path} HTTP/1.1\r\nhost: {at}\r\nconnection: close\r\n\r\n")?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    let (head, body) = answer.split_once("\r\n\r\n").ok_or_else(|| io::Error::other(answer.clone()))?;
    let status = head.split(' ').nth(1).and_then(|status| status.parse().ok());
    Ok((status.ok_or_else(|| io::Error::other(head))?, body.to_owned()))
}

pub struct Network {
    pub running: BTreeMap<NodeId, Running>,
}

impl Network {
    /// All replicas, the first of them the bootnode of the others.
    pub fn start(home: &Home) -> Network {
        Network::start_with(home, |_, _| {})
    }

    /// The same; `prepare` may change each one's command.
    pub fn start_with(home: &Home, prepare: impl Fn(NodeId, &mut Command)) -> Network {
        let mut running: BTreeMap<NodeId, Running> = BTreeMap::new();
        for node in home.nodes() {
            let bootnode: Vec<&str> = running.values().take(1).map(|first| first.peer.as_str()).collect();
            let mut command = home.run(node, &bootnode);
            prepare(node, &mut command);
            running.insert(node, Running::start(command));
        }
        Network { running }
    }

    /// As its clients see it now.
    pub fn net(&self) -> Net {
        let endpoints = self.running.iter().map(|(node, running)| Endpoint::new(*node, running.rpc.clone()));
        let level = self.running.keys().next().unwrap().shard.level();
        let people = ShardAddress::all(level).flat_map(|shard| (0..4).map(move |i| load_account(SEED, shard, i)));
        let net = Net::attach(endpoints.collect(), people.collect(), BALANCE);
        net.wait_ready();
        net
    }

    /// Waits until everybody is connected to everybody.
    pub fn wait_meshed(&self) {
        for (node, running) in &self.running {
            let endpoint = Endpoint::new(*node, running.rpc.clone());
            eventually(&format!("{node} is connected to all"), LONG, || {
                let peers = endpoint.client.call::<GetPeers>(&Empty {});
                let peers = peers.map_err(|error| error.to_string())?.peers;
                let replicas = peers.iter().filter(|peer| peer.connected && peer.replica.is_some()).count();
                if replicas + 1 == self.running.len() { Ok(()) } else { Err(format!("{replicas}")) }
            });
        }
    }
}

pub fn pay(net: &Net, at: NodeId, payer: &Person, seq: u64, payee: &Person) {
    let signed = net.sign(payer, seq, payee, 5);
    net.check_final(&signed, &net.at(at).pay(&signed, WaitFor::Final));
}
