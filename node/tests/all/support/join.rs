//! Networks of processes. Unless a test starts them with the address book, one replica is the
//! bootnode of the others.

use crate::support::net::{Endpoint, LONG, Net, PROGRAM, Person, Process, reserve_ports, smt};
use smt_api::schema::WaitFor;
use smt_genesis::operator::Operator;
use smt_genesis::{AddressBook, KeyFile, load_account};
use smt_harness::{Ready, Signal, output, probe};
use smt_types::address::Hrp;
use smt_types::hash::{Domain, hash_of};
use smt_types::message::NodeId;
use smt_types::{ShardAddress, Signer as _};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::ops::Deref;
use std::process::Command;
use std::sync::Mutex;
use tempfile::TempDir;

pub const SEED: u64 = 11;
pub const BALANCE: u64 = 1000;
pub const HERE: &str = "/ip4/127.0.0.1/tcp/0";

/// A network's files in a temporary directory.
pub struct Home {
    files: smt_harness::Home<TempDir>,
    shards: u16,
    /// Of each shard.
    replicas: u8,
    /// The replicas whose first start has been permitted.
    permitted: Mutex<BTreeSet<NodeId>>,
}

impl Deref for Home {
    type Target = smt_harness::Home<TempDir>;

    fn deref(&self) -> &Self::Target {
        &self.files
    }
}

impl Home {
    /// Without files yet.
    pub fn empty(shards: &str, replicas: u8) -> Home {
        let files =
            smt_harness::Home { program: PROGRAM.into(), dir: tempfile::tempdir().unwrap() };
        Home { files, shards: shards.parse().unwrap(), replicas, permitted: Mutex::default() }
    }

    pub fn new(shards: &str, seed: u64) -> Home {
        Home::paced(shards, seed, 300)
    }

    /// With epochs of this length.
    pub fn paced(shards: &str, seed: u64, epoch_ms: u32) -> Home {
        Home::made(shards, 3, seed, epoch_ms, "")
    }

    /// With so many replicas a shard, and more flags of `smt-node genesis`.
    pub fn made(shards: &str, replicas: u8, seed: u64, epoch_ms: u32, more: &str) -> Home {
        let home = Home::empty(shards, replicas);
        let flags =
            format!("--seed {seed} --epoch-ms {epoch_ms} --accounts 50 --balance {BALANCE} {more}");
        assert!(output(&mut home.genesis(&flags)).unwrap().contains("INSECURE"));
        home
    }

    /// `smt-node genesis` for this shape, with reserved ports in the address book.
    pub fn genesis(&self, flags: &str) -> Command {
        let Home { files, shards, replicas, .. } = self;
        let port = reserve_ports(2 * shards * u16::from(*replicas));
        files
            .genesis(&format!("--shards {shards} --replicas {replicas} --base-port {port} {flags}"))
    }

    /// Writes the files of three operators, and a description of a network of value that ends with
    /// `more`. Returns the command that builds it.
    pub fn describe(&self, more: &str) -> Command {
        let Home { shards, replicas, .. } = *self;
        let seats = shards * u16::from(replicas) / 3;
        for name in ["ada", "bob", "eve"]
            .into_iter()
            .filter(|name| !self.path(&format!("{name}.operator")).exists())
        {
            let line = format!(
                "genesis operator {name} --address 127.0.0.1:{} --seats {seats}",
                reserve_ports(2 * seats)
            );
            output(self.command(&line).current_dir(&self.dir)).unwrap();
        }
        let collector =
            |shard| load_account(SEED, shard, 1_000).public().address().to_bech32(Hrp::Main);
        let level = smt_genesis::Shape::new(shards, replicas, 0, 1_000).level();
        let collectors: Vec<String> = ShardAddress::all(level).map(collector).collect();
        let text = format!(
            "name = \"net\"\nkind = \"value\"\nshards = {shards}\nreplicas = \
             {replicas}\nfee_accounts = {collectors:?}\noperators = [\"ada.operator\", \
             \"bob.operator\", \"eve.operator\"]\n{more}"
        );
        fs::write(self.path("net.toml"), text).unwrap();
        let mut build = self.command("genesis build net.toml --out net");
        build.current_dir(&self.dir);
        build
    }

    /// Turns an operator's file into the one that release 0.1.0 writes for the same keys.
    pub fn sign_as_version_1(&self, name: &str) {
        let file = self.path(&format!("{name}.operator"));
        let operator = Operator::read(&file).unwrap();
        let offers = operator.offers().iter();
        let offers: Vec<_> =
            offers.map(|it| (it.host.to_string(), it.peer.to_bytes(), &it.keys)).collect();
        let digest = hash_of(Domain::Possession, &("operator file", 1u32, name, offers));
        let mut text = operator.to_toml().replace("version = 2", "version = 1");
        for number in 1..=operator.offers().len() {
            let keys = KeyFile::read(&self.path(&format!("keys/{name}-{number}.key"))).unwrap();
            let sign = |digest| hex::encode(keys.secrets().sign(digest).0);
            text = text.replace(&sign(&operator.digest()), &sign(&digest));
        }
        fs::write(file, text).unwrap();
    }

    /// Builds such a network, and names the key files after their seats, like those of a
    /// development network.
    pub fn found(&self, more: &str) {
        self.found_with(self.describe(more));
    }

    /// The same with the command of [`Home::describe`], for a test that changes the description
    /// first.
    pub fn found_with(&self, mut build: Command) {
        output(&mut build).unwrap();
        fs::create_dir(self.path("net/keys")).unwrap();
        for (node, assignment) in
            AddressBook::read(&self.path("net/network.toml")).unwrap().assignments
        {
            fs::rename(self.path("keys").join(assignment.keys), self.keys(node)).unwrap();
        }
    }

    pub fn nodes(&self) -> Vec<NodeId> {
        smt_genesis::Shape::new(self.shards, self.replicas, 0, 1_000).nodes()
    }

    /// Permits a replica's first start. Like a careful operator, it never does so a second time,
    /// even if the store is gone.
    pub fn permit_once(&self, node: NodeId) {
        let is_first = self.permitted.lock().unwrap().insert(node);
        if is_first {
            output(&mut self.first_start(node)).unwrap();
        }
    }

    /// A replica with the address book. Its first start is permitted.
    pub fn listed(&self, node: NodeId) -> Command {
        self.permit_once(node);
        self.files.listed(node)
    }

    /// A replica without the address book, on other ports each time. Its first start is permitted.
    pub fn run(&self, node: NodeId, bootnodes: &[&str]) -> Command {
        self.permit_once(node);
        let port = reserve_ports(2);
        let mut command = self.replica(
            node,
            &format!("--rpc 127.0.0.1:{port} --listen /ip4/127.0.0.1/tcp/{}", port + 1),
        );
        command.args(bootnodes.iter().flat_map(|bootnode| ["--bootnode", bootnode]));
        command
    }

    /// Gives a replica an identity of its own; returns its peer id.
    pub fn init(&self, node: NodeId) -> String {
        let text = output(smt(&["init", "--state"]).arg(self.state(node))).unwrap();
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
        let process = Process::spawn(command);
        let Ready { rpc, peer } = process.deref().ready(LONG).unwrap();
        Running { process, rpc, peer }
    }
}

impl Drop for Running {
    /// What a network that hangs says of itself, one replica after another; each ends after that.
    fn drop(&mut self) {
        if std::thread::panicking() {
            // The test may have stopped the process, which would leave the request unanswered.
            self.process.signal(Signal::CONT);
            let said = probe::get(&self.rpc, "/metrics")
                .map_or_else(|error| error.to_string(), |(_, text)| text);
            let telling =
                said.lines().filter(|line| line.starts_with("smt_") && !line.ends_with(" 0.0"));
            eprintln!("metrics of {}:\n{}", self.peer, telling.collect::<Vec<_>>().join("\n"));
        }
    }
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
        Network::among(home, |_| true, prepare)
    }

    /// The same with some of the replicas.
    pub fn among(
        home: &Home,
        runs: impl Fn(&NodeId) -> bool,
        prepare: impl Fn(NodeId, &mut Command),
    ) -> Network {
        let mut running: BTreeMap<NodeId, Running> = BTreeMap::new();
        for node in home.nodes().into_iter().filter(runs) {
            let bootnode: Vec<&str> =
                running.values().take(1).map(|first| first.peer.as_str()).collect();
            let mut command = home.run(node, &bootnode);
            prepare(node, &mut command);
            running.insert(node, Running::start(command));
        }
        Network { running }
    }

    /// All replicas, each with the command that `run` returns.
    pub fn of(home: &Home, run: impl Fn(NodeId) -> Command) -> Network {
        Network {
            running: home
                .nodes()
                .into_iter()
                .map(|node| (node, Running::start(run(node))))
                .collect(),
        }
    }

    /// Starts a follower of a shard, and waits until it is ready; `prepare` may change its command.
    pub fn follower(
        &self,
        home: &Home,
        shard: ShardAddress,
        prepare: impl Fn(&mut Command),
    ) -> (Running, Endpoint) {
        let (node, bootnode) =
            (NodeId::follower(shard), &self.running.values().next().unwrap().peer);
        let mut command = home.node(
            node,
            &format!("--follow {shard} --rpc 127.0.0.1:0 --listen {HERE} --bootnode {bootnode}"),
        );
        prepare(&mut command);
        let running = Running::start(command);
        probe::wait_ready(&running.rpc, LONG).unwrap();
        let endpoint = Endpoint::new(node, running.rpc.clone());
        (running, endpoint)
    }

    pub fn endpoints(&self) -> Vec<Endpoint> {
        self.running
            .iter()
            .map(|(node, running)| Endpoint::new(*node, running.rpc.clone()))
            .collect()
    }

    /// As its clients see it now.
    pub fn net(&self) -> Net {
        let level = self.running.keys().next().unwrap().shard.level();
        let people = ShardAddress::all(level)
            .flat_map(|shard| (0..4).map(move |i| load_account(SEED, shard, i)));
        let net = Net::attach(self.endpoints(), people.collect(), BALANCE);
        net.wait_ready();
        net
    }

    /// Waits until everybody is connected to everybody.
    pub fn wait_meshed(&self) {
        for running in self.running.values() {
            probe::wait_connected(&running.rpc, self.running.len() - 1, LONG).unwrap();
        }
    }
}

/// Starts a usual network, and waits until all its replicas are connected and ready.
pub fn meshed(shards: &str) -> (Home, Vec<NodeId>, Network, Net) {
    let home = Home::new(shards, SEED);
    let (nodes, network) = (home.nodes(), Network::start(&home));
    network.wait_meshed();
    let net = network.net();
    (home, nodes, network, net)
}

pub fn pay(net: &Net, at: NodeId, payer: &Person, seq: u64, payee: &Person) {
    let signed = net.sign(payer, seq, payee, 5);
    net.check_final(&signed, &net.at(at).pay(&signed, WaitFor::Final));
}
