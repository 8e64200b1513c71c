//! Nodes keep no memory for work that they have finished.
//!
//! Resident memory moves by megabytes with what the allocator holds back, which hides a small leak.
//! So four replicas and a follower run in this process, with short epochs and the smallest caches,
//! and the allocator counts their live bytes. RocksDB allocates elsewhere, and `scripts/test memory`
//! checks that it keeps to its cache.
//!
//! Each kind of work runs once to fill the caches, and then again to be measured. Queues keep the
//! room of their largest load, so one measurement may show growth without a leak. But a leak shows
//! in every measurement. Except for epochs, each is as long as all such work before it, so that
//! holds even for a table that grows by doubling.

use crate::support::join::{BALANCE, HERE, Home, SEED};
use crate::support::net::{Caller, Endpoint, LONG_MS, Net, Person, Rng, goes_on, node, turn, wire};
use crate::support::socket::Socket;
use peak_alloc::PeakAlloc;
use serde_json::json;
use smt_api::RpcConfig;
use smt_api::schema::WaitFor;
use smt_base::clock::now_us;
use smt_daemon::run::{RunSettings, start};
use smt_genesis::{AddressBook, load_account, network_of};
use smt_gossip::keypair_from_seed;
use smt_hostile::line::Line;
use smt_hostile::{Hostile, Material};
use smt_replica::caches::CACHE_MIB_MIN;
use smt_replica::peers::{Authenticator, tag};
use smt_server::member::Member;
use smt_types::{
    Amount, Canonical as _, Genesis, Payment, RequestId, Seq, ShardAddress, SignedPayment,
};
use std::fs;
use std::net::Ipv4Addr;
use std::sync::{Arc, MutexGuard, mpsc};
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;

#[global_allocator]
static ALLOCATOR: PeakAlloc = PeakAlloc;

const ROOT: ShardAddress = ShardAddress::ROOT;
const EPOCH_MS: u32 = 40;
const RETAINED_EPOCHS: u64 = 64;

/// The most by which the five nodes together may grow or shrink, whatever the amount of work.
const NOISE_BYTES: isize = 1 << 20;

/// A gateway keeps the times of its last 100,000 payments, and each of the four has to fill them.
const PAYMENTS: usize = 500_000;
const CALLS: usize = 20_000;
/// An endpoint remembers the rates of 16,384 clients.
const CONNECTIONS: usize = 20_000;
/// A ledger keeps the roots of 4,096 cuts.
const EPOCHS: usize = 4_200;

/// The nodes in this process.
struct Nodes {
    net: Net,
    genesis: Arc<Genesis>,
    rng: Rng,
    _members: Vec<Member>,
    runtime: Runtime,
    home: Home,
    _turn: MutexGuard<'static, ()>,
}

impl Nodes {
    fn start() -> Nodes {
        let (_turn, home) = (turn(), Home::made("1", 4, SEED, 100, ""));
        shorten_epochs(&home);
        let here = vec!["127.0.0.1".to_owned()];
        let common = RunSettings {
            genesis: Some(home.path("net/genesis.bin")),
            address_book: Some(home.path("net/network.toml")),
            rpc_addr: Some((Ipv4Addr::LOCALHOST, 0).into()),
            cache_mib: CACHE_MIB_MIN,
            retain_epochs: RETAINED_EPOCHS,
            rpc: RpcConfig { proxies: here.clone(), exempt: here, ..RpcConfig::default() },
            ..RunSettings::default()
        };
        let replica = |seat| {
            home.permit_once(seat);
            let (keys, state) = (Some(home.keys(seat)), Some(home.state(seat)));
            RunSettings { keys, state, ..common.clone() }
        };
        let follower = RunSettings {
            follow: Some("root".into()),
            state: Some(home.state("follower")),
            listen: Some(HERE.into()),
            ..common.clone()
        };
        let runtime = Runtime::new().unwrap();
        let (mut members, mut endpoints, mut genesis) = (Vec::new(), Vec::new(), None);
        for (settings, index) in home.nodes().into_iter().map(replica).chain([follower]).zip(0..) {
            let (member, _, read) =
                runtime.block_on(start(&settings, Instant::now(), None)).unwrap();
            endpoints.push(Endpoint::new(node(ROOT, index), format!("http://{}", member.rpc())));
            members.push(member);
            genesis = Some(read);
        }
        let people = (0..4).map(|index| load_account(SEED, ROOT, index)).collect();
        let net = Net::attach(endpoints, people, BALANCE);
        net.wait_ready();
        Nodes {
            net,
            genesis: genesis.unwrap(),
            rng: Rng(1),
            _members: members,
            runtime,
            home,
            _turn,
        }
    }

    /// The endpoints take turns.
    fn endpoint(&self, turn: usize) -> &Endpoint {
        &self.net.endpoints[turn % self.net.endpoints.len()]
    }

    fn follower(&self) -> &Endpoint {
        self.net.endpoints.last().unwrap()
    }

    /// Waits until the work so far is pruned. Returns the fewest live bytes of the next seconds,
    /// which leaves out the messages that are on their way.
    fn live_bytes(&mut self) -> isize {
        // Request ids stay in memory for 15 s.
        self.idle(17_000 / EPOCH_MS as usize);
        let sample = |_| {
            std::thread::sleep(Duration::from_millis(10));
            ALLOCATOR.current_usage().cast_signed()
        };
        (0..200).map(sample).min().unwrap()
    }

    /// Returns whether the live bytes stay level in one of three measurements, which begin with
    /// `count` units of work. A fall does not count, because a cache that empties could hide a leak.
    fn level_off(&mut self, unit: &str, count: usize, work: fn(&mut Nodes, usize)) -> bool {
        let mut before = self.live_bytes();
        [count, 2 * count, 4 * count].into_iter().any(|count| {
            work(self, count);
            let after = self.live_bytes();
            let growth = after - std::mem::replace(&mut before, after);
            println!("{count} {unit}: {growth} bytes more, {} each", growth / count as isize);
            growth.abs() <= NOISE_BYTES
        })
    }

    fn idle(&mut self, epochs: usize) {
        self.follower().wait_epoch(self.follower().info().unwrap().epoch.0 + epochs as u64);
    }

    /// In each round, two people pay each other 500 times. With more people, the cache of earlier
    /// cuts would have enough of their old balances to disturb later measurements as they expire.
    fn pay(&mut self, count: usize) {
        let Net { people, endpoints, .. } = &self.net;
        let first_seq = endpoints[0].account(&people[0]).unwrap().next_seq.0;
        for round in 0..count / 1_000 {
            let mut payments = Vec::new();
            for (payer, payee) in [(&people[0], &people[1]), (&people[1], &people[0])] {
                for seq in (first_seq + 500 * round as u64..).take(500).map(Seq) {
                    payments.push(wire(&sign(&self.net, &mut self.rng, payer, seq, payee)));
                }
            }
            let outcomes = self.endpoint(round).submit_all(payments, WaitFor::Final, LONG_MS);
            let refusal = outcomes.unwrap().into_iter().find_map(|outcome| outcome.error);
            assert!(refusal.is_none(), "{refusal:?}");
        }
    }

    /// Each of 20 callers overwrites one value and reads it, so that the state does not grow.
    fn call(&mut self, count: usize) {
        let keys: Vec<_> = (0..20).map(|_| self.rng.key()).collect();
        let (nodes, rounds) = (&*self, count / keys.len());
        std::thread::scope(|scope| {
            for (index, key) in keys.into_iter().enumerate() {
                let endpoints = nodes.net.endpoints.iter().cycle().skip(index).take(rounds);
                let (mut caller, name) = (Caller::new(nodes.endpoint(0), key), index.to_string());
                scope.spawn(move || {
                    for (round, endpoint) in endpoints.enumerate() {
                        caller.call(endpoint, "put", &json!([name, format!("{round:0500}")]));
                        endpoint.read(&caller.object, "get", &json!([name]));
                    }
                });
            }
        });
    }

    /// New clients subscribe at one replica, and for every fourth one a new peer greets a replica.
    /// They all leave without a word.
    fn connect(&mut self, count: usize) {
        let book = AddressBook::read(&self.home.path("net/network.toml")).unwrap();
        let replicas: Vec<_> = book.places.values().map(|place| place.peer_addr()).collect();
        let (network, hash) = network_of(&self.genesis).unwrap();
        let admission = Arc::new(Authenticator::stranger(hash, network));
        for replica in replicas.iter().cycle().take(count / 4) {
            for _ in 0..4 {
                let client = Ipv4Addr::from(0x0b00_0000 + self.rng.below(1 << 24) as u32);
                let address = Person::new(self.rng.key(), 0).text();
                let url = self.endpoint(0).client.url();
                let mut socket = Socket::through_proxy(url, &client.to_string());
                socket.send(1, "smt_subscribe", json!({ "topic": "account", "address": address }));
                assert!(socket.next().get("result").is_some());
            }
            let mut seed = std::array::from_fn(|_| self.rng.next() as u8);
            let stranger = Hostile {
                keypair: keypair_from_seed(&mut seed).unwrap(),
                network: tag(self.genesis.network, hash),
                admission: admission.clone(),
                material: Material::default(),
            };
            self.runtime.block_on(Line::open(&stranger, replica, false)).unwrap();
        }
    }

    /// Pays, and keeps 32 bytes of each payment, as one node with a leak would.
    fn pay_and_leak(&mut self, count: usize) {
        self.pay(count);
        (0..count).for_each(|_| std::mem::forget(std::hint::black_box(Box::new([0u8; 32]))));
    }
}

/// Makes a payment in every epoch, until the sender of `stop` is dropped. The cache of earlier cuts
/// holds more for a cut with payments, so it would otherwise fill up whenever payments are measured.
fn trickle(net: &Net, stop: &mpsc::Receiver<()>) {
    let (mut rng, pause) = (Rng(2), Duration::from_millis((EPOCH_MS / 2).into()));
    for turn in (0..).take_while(|_| goes_on(stop, pause)) {
        let [payer, payee] = [turn % 2, 1 - turn % 2].map(|index| &net.people[2 + index]);
        let payment = sign(net, &mut rng, payer, Seq(turn as u64 / 2), payee);
        net.endpoints[0].submit(&payment, WaitFor::Final, LONG_MS).unwrap();
    }
}

/// Signs a payment with a new request id.
fn sign(net: &Net, rng: &mut Rng, payer: &Person, seq: Seq, payee: &Person) -> SignedPayment {
    let request = RequestId::new(now_us(), std::array::from_fn(|_| rng.next() as u8));
    let payment = Payment::new(net.network, payer.key.public(), seq, payee.address, Amount(1));
    Payment { request, ..payment }.sign(&payer.key)
}

/// Rewrites the genesis, because `smt-node genesis` offers no epochs below 100 ms.
fn shorten_epochs(home: &Home) {
    let [file, book] = ["net/genesis.bin", "net/network.toml"].map(|name| home.path(name));
    let (old, _) = Genesis::read(&fs::read(&file).unwrap()).unwrap();
    let new = Genesis { epoch_ms: EPOCH_MS, ..old.clone() };
    fs::write(file, new.to_bytes()).unwrap();
    let [old, new] = [old, new].map(|genesis| network_of(&genesis).unwrap().1.to_string());
    fs::write(&book, fs::read_to_string(&book).unwrap().replace(&old, &new)).unwrap();
}

#[test]
#[ignore = "needs optimised code: scripts/test release"]
fn only_a_planted_leak_makes_nodes_grow() {
    let mut nodes = Nodes::start();
    let (net, (running, stop)) = (nodes.net.clone(), mpsc::channel());
    let payer = std::thread::spawn(move || trickle(&net, &stop));
    nodes.connect(CONNECTIONS);
    nodes.pay(PAYMENTS);
    nodes.follower().wait_epoch(EPOCHS as u64);
    assert!(nodes.level_off("epochs", EPOCHS / 4, Nodes::idle));
    assert!(nodes.level_off("connections", CONNECTIONS, Nodes::connect));
    assert!(nodes.level_off("payments", PAYMENTS, Nodes::pay));
    // With fewer payments, noise could cancel most of the planted leak.
    assert!(!nodes.level_off("payments with a planted leak", PAYMENTS / 5, Nodes::pay_and_leak));
    // Calls fill a cache that empties again after `EPOCHS`, so they come last.
    nodes.call(CALLS);
    assert!(nodes.level_off("calls", CALLS, Nodes::call));
    drop(running);
    payer.join().unwrap();
}
