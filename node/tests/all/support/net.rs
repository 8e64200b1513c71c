//! Development networks under test, in this process or started with the binary, and seen through
//! their endpoints.

use serde_json::Value;
use smt_api::client::{Client, ClientError};
use smt_api::config::RpcConfig;
use smt_api::methods::{
    CallFaucet, GetAccount, GetEvidence, GetGlobalCut, GetNodeInfo, GetReceipt, GetSnapshot,
    GetTransaction, ReadObject as CallGetter, SubmitOperation as CallObject,
    SubmitTransaction as Submit, SubmitTransactions as SubmitAll,
};
use smt_api::schema::{
    Account, ByAddress, ById, Empty, Faucet, GlobalCut, GlobalCutQuery, NodeInfo, OperationResult,
    ReadMode, ReadObject, ReceiptReply, Snapshot, SnapshotQuery, Stage, SubmitOperation,
    SubmitOutcome, SubmitTransaction, SubmitTransactions, Submitted, Transaction, WaitFor,
};
use smt_api::wire::{AddressText, Decimal, HexBytes};
use smt_daemon::dev::state::StateDir;
use smt_daemon::dev::{DevNetwork, DevOptions};
use smt_genesis::Shape;
use smt_harness::{Signal, ports, probe};
use smt_ledger::objects::KeyValue;
use smt_types::address::Hrp;
use smt_types::crypto::{Field, SecretKey};
use smt_types::hierarchy::global_root;
use smt_types::message::NodeId;
use smt_types::receipt::{FinalPayment, MAX_RECEIPT_BYTES, Receipt};
use smt_types::{
    Address, Amount, Bounded, Canonical, Committee, Genesis, NetworkId, Operation, Payment,
    PaymentId, RealChecker, ReplicaIndex, Seq, ShardAddress, SignedOperation, SignedPayment,
    SnapshotHeader,
};
use std::collections::BTreeSet;
use std::fmt::Display;
use std::fs;
use std::net::Ipv4Addr;
use std::ops::{Deref, DerefMut};
use std::path::Path;
use std::process::{Command, ExitStatus, Output};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The limit against hangs, for anything that a healthy network does in a moment. A test that
/// passes never waits so long.
pub const LONG: Duration = Duration::from_secs(120);

/// The same for a call that is not repeated. It is the longest wait that a node accepts.
pub const LONG_MS: u32 = smt_api::schema::TIMEOUT_MS_MAX;

/// How long a call waits if it is repeated until it succeeds.
pub const ATTEMPT_MS: u32 = 5_000;

/// The program under test.
pub const PROGRAM: &str = env!("CARGO_BIN_EXE_smt-node");

pub fn smt(arguments: &[&str]) -> Command {
    let mut command = Command::new(PROGRAM);
    command.args(arguments);
    command
}

/// Copies a directory of files and directories.
pub fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let path = entry.unwrap().path();
        let target = to.join(path.file_name().unwrap());
        if path.is_dir() {
            copy(&path, &target);
        } else {
            fs::copy(&path, &target).unwrap();
        }
    }
}

/// Standard output and standard error.
pub fn text(output: &Output) -> String {
    format!(
        "{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    )
}

pub fn run(arguments: &[&str]) -> Output {
    smt(arguments).output().unwrap()
}

/// The first of `count` ports that stay with this test process.
pub fn reserve_ports(count: u16) -> u16 {
    ports::reserve(count).unwrap()
}

/// One network at a time under `cargo test`, so that the tests do not overload the machine. A
/// failed test must not fail the others.
pub fn turn() -> MutexGuard<'static, ()> {
    static TURN: Mutex<()> = Mutex::new(());
    TURN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Looks until there is an answer; fails with what was seen last.
#[track_caller]
pub fn eventually<T, E: Display>(
    what: &str,
    limit: Duration,
    look: impl FnMut() -> Result<T, E>,
) -> T {
    smt_harness::eventually(what, limit, look).unwrap()
}

/// Waits for `pause`, and returns whether a background thread should go on. It should stop once the
/// sender of `stop` is dropped, which also happens if the test fails.
pub fn goes_on(stop: &mpsc::Receiver<()>, pause: Duration) -> bool {
    stop.recv_timeout(pause) == Err(RecvTimeoutError::Timeout)
}

/// A seed for everything random in a test: fixed, or `SMT_TEST_SEED`; printed.
pub fn seed(test: &str, usual: u64) -> u64 {
    let seed = std::env::var("SMT_TEST_SEED")
        .map_or(usual, |text| text.parse().expect("SMT_TEST_SEED is a number"));
    println!("{test}: seed {seed} (SMT_TEST_SEED={seed} repeats it)");
    seed
}

/// SplitMix64: reproducible, good enough to choose payers, amounts and moments.
pub struct Rng(pub u64);

impl Rng {
    pub fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut x = self.0;
        x = (x ^ (x >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        x = (x ^ (x >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        x ^ (x >> 31)
    }

    /// Below `end`.
    pub fn below(&mut self, end: usize) -> usize {
        (self.next() % end.max(1) as u64) as usize
    }

    /// A key nobody else has.
    pub fn key(&mut self) -> SecretKey {
        let mut seed = [0u8; 32];
        seed.chunks_mut(8).for_each(|part| part.copy_from_slice(&self.next().to_le_bytes()));
        SecretKey::from_seed(seed)
    }
}

/// Somebody with a key.
#[derive(Clone)]
pub struct Person {
    pub prefix: Hrp,
    pub key: SecretKey,
    pub address: Address,
    pub shard: ShardAddress,
}

impl Person {
    pub fn new(key: SecretKey, level: u8) -> Person {
        let address = key.public().address();
        Person { prefix: Hrp::Dev, key, address, shard: address.shard(level) }
    }

    /// A new one of a shard.
    pub fn in_shard(rng: &mut Rng, shard: ShardAddress) -> Person {
        loop {
            let person = Person::new(rng.key(), shard.level());
            if person.shard == shard {
                return person;
            }
        }
    }

    pub fn text(&self) -> AddressText {
        self.address.to_bech32(self.prefix).into()
    }
}

/// Wire form of a signed payment.
pub fn wire(signed: &SignedPayment) -> HexBytes {
    HexBytes(signed.to_bytes())
}

/// Somebody who calls an object. Methods of others than the built-in table are named by their ids.
#[derive(Clone)]
pub struct Caller {
    pub key: SecretKey,
    pub network: NetworkId,
    pub object: AddressText,
    pub lane: u64,
    pub seq: u64,
    /// The same for all its operations, so that a test can sign the same bytes twice.
    pub expires_us: u64,
}

/// Arguments or an answer of the built-in object.
pub fn cbor(value: &impl serde::Serialize) -> HexBytes {
    let mut bytes = Vec::new();
    ciborium::into_writer(value, &mut bytes).unwrap();
    HexBytes(bytes)
}

pub fn from_cbor(bytes: &HexBytes) -> Value {
    ciborium::from_reader(bytes.0.as_slice()).unwrap()
}

impl Caller {
    /// For the object of the endpoint's shard.
    pub fn new(endpoint: &Endpoint, key: SecretKey) -> Caller {
        let info = endpoint.info().unwrap();
        let object = info.object;
        let (lane, expires_us) = (info.time_us.0, info.time_us.0 + 540_000_000);
        Caller { key, network: NetworkId(info.network), object, lane, seq: 0, expires_us }
    }

    /// The next operation.
    pub fn sign(&self, method: &str, arguments: &impl serde::Serialize) -> SignedOperation {
        let operation = Operation {
            network: self.network,
            object: Address::parse(&self.object.0).unwrap().1,
            caller: self.key.public(),
            lane: self.lane,
            seq: Seq(self.seq),
            expires_us: self.expires_us,
            fuel: 1_000_000,
            payer: smt_types::Payer::Object,
            method: method.parse().ok().or_else(|| KeyValue::method(method)).unwrap(),
            arguments: Bounded::new(cbor(arguments).0).unwrap(),
        };
        operation.sign(&self.key)
    }

    /// Calls a method; sends the same bytes until they are answered.
    pub fn call(
        &mut self,
        endpoint: &Endpoint,
        method: &str,
        arguments: &impl serde::Serialize,
    ) -> (Value, u64) {
        let (signed, arguments) = (self.sign(method, arguments), serde_json::json!(arguments));
        self.seq += 1;
        let done = eventually(
            &format!("{method} {arguments} of seq {}", signed.operation.seq),
            LONG,
            || match endpoint.operate_within(&signed, ATTEMPT_MS) {
                Err(error) if !error.retryable() => {
                    panic!("{}: {method} {arguments}: {error}", endpoint.node)
                }
                answer => answer,
            },
        );
        (from_cbor(&done.answer), done.ordinal.0)
    }
}

/// One endpoint.
#[derive(Clone)]
pub struct Endpoint {
    pub node: NodeId,
    pub client: Client,
}

impl Endpoint {
    pub fn new(node: NodeId, url: String) -> Endpoint {
        Endpoint { node, client: Client::new(url.parse().unwrap()) }
    }

    pub fn submit(
        &self,
        signed: &SignedPayment,
        wait: WaitFor,
        timeout_ms: u32,
    ) -> Result<Submitted, ClientError> {
        let params = SubmitTransaction {
            payment: wire(signed),
            wait: Some(wait),
            timeout_ms: Some(timeout_ms),
        };
        self.client.call::<Submit>(&params)
    }

    /// Sends the same bytes until they are final, as a wallet does; an answer that is not retryable
    /// fails the test.
    pub fn pay(&self, signed: &SignedPayment, wait: WaitFor) -> Submitted {
        eventually(&format!("payment {} at {wait:?}", signed.payment.id()), LONG, || {
            match self.submit(signed, wait, ATTEMPT_MS) {
                Err(error) if !error.retryable() => {
                    panic!("{}: payment {:?} is refused: {error}", self.node, signed.payment.slot())
                }
                answer => answer,
            }
        })
    }

    /// One call of many payments.
    pub fn submit_all(
        &self,
        payments: Vec<HexBytes>,
        wait: WaitFor,
        timeout_ms: u32,
    ) -> Result<Vec<SubmitOutcome>, ClientError> {
        let params =
            SubmitTransactions { payments, wait: Some(wait), timeout_ms: Some(timeout_ms) };
        self.client.call::<SubmitAll>(&params).map(|reply| reply.outcomes)
    }

    /// Asks the faucet, which must pay.
    pub fn faucet(&self, person: &Person, amount: Option<u64>) -> Submitted {
        let wish = Faucet {
            address: person.text(),
            amount: amount.map(Decimal),
            wait: None,
            timeout_ms: Some(LONG_MS),
        };
        self.client
            .call::<CallFaucet>(&wish)
            .unwrap_or_else(|error| panic!("faucet of {}: {error}", self.node))
    }

    pub fn operate(&self, signed: &SignedOperation) -> Result<OperationResult, ClientError> {
        self.operate_within(signed, LONG_MS)
    }

    fn operate_within(
        &self,
        signed: &SignedOperation,
        timeout_ms: u32,
    ) -> Result<OperationResult, ClientError> {
        let params = SubmitOperation {
            operation: HexBytes(signed.to_bytes()),
            timeout_ms: Some(timeout_ms),
        };
        self.client.call::<CallObject>(&params)
    }

    /// Reads from the built-in object what was answered to anybody before.
    pub fn read(&self, object: &AddressText, method: &str, arguments: &Value) -> Value {
        let params = ReadObject {
            object: object.clone(),
            method: method.parse().ok().or_else(|| KeyValue::method(method)).unwrap(),
            arguments: cbor(arguments),
            read: Some(ReadMode::Confirmed),
            after: None,
        };
        let read = || self.client.call::<CallGetter>(&params);
        from_cbor(&eventually(&format!("{method} {arguments} at {}", self.node), LONG, read).answer)
    }

    /// The replicas that it has evidence against, once for each record.
    pub fn accused(&self) -> Result<Vec<u8>, ClientError> {
        Ok(self
            .client
            .call::<GetEvidence>(&Empty {})?
            .records
            .iter()
            .map(|record| record.replica)
            .collect())
    }

    pub fn info(&self) -> Result<NodeInfo, ClientError> {
        self.client.call::<GetNodeInfo>(&Empty {})
    }

    pub fn login(&self, key: &SecretKey) -> String {
        self.client.login(key, smt_types::Digest(self.info().unwrap().genesis_hash.0)).unwrap()
    }

    pub fn account(&self, person: &Person) -> Result<Account, ClientError> {
        self.client.call::<GetAccount>(&ByAddress { address: person.text() })
    }

    pub fn transaction(&self, id: PaymentId) -> Result<Transaction, ClientError> {
        self.client.call::<GetTransaction>(&ById { id: id.into() })
    }

    pub fn receipt(&self, id: PaymentId) -> Result<Vec<u8>, ClientError> {
        self.client
            .call::<GetReceipt>(&ById { id: id.into() })
            .map(|ReceiptReply { receipt, .. }| receipt.0)
    }

    pub fn snapshot(
        &self,
        shard: ShardAddress,
        epoch: Option<u64>,
    ) -> Result<Snapshot, ClientError> {
        self.client.call::<GetSnapshot>(&SnapshotQuery {
            shard: shard.into(),
            epoch: epoch.map(Decimal),
            round: None,
        })
    }

    /// The newest global cut, or that of a round.
    pub fn cut(&self, round: Option<u64>) -> Result<GlobalCut, ClientError> {
        self.client
            .call::<GetGlobalCut>(&GlobalCutQuery { round: round.map(Decimal), triangle: None })
    }

    /// Waits until its shard has decided this epoch. The limit against hangs applies to each epoch
    /// on the way.
    pub fn wait_epoch(&self, epoch: u64) {
        let mut next = 0;
        while next <= epoch {
            let what = format!("is in epoch {next}, on the way to {epoch}");
            next = self.wait_until(&what, |info| info.epoch.0 >= next).epoch.0 + 1;
        }
    }

    /// Waits until what it reports of itself is as wanted.
    pub fn wait_until(&self, what: &str, is_wanted: impl Fn(&NodeInfo) -> bool) -> NodeInfo {
        eventually(&format!("{} {what}", self.node), LONG, || match self.info() {
            Ok(info) if is_wanted(&info) => Ok(info),
            other => Err(format!("{other:?}")),
        })
    }

    /// Waits until an account's balance and next seq are these.
    pub fn expect_account(&self, person: &Person, balance: u64, next_seq: u64) {
        let what = format!(
            "{} at {} with balance {balance}, next seq {next_seq}",
            person.text(),
            self.node
        );
        eventually(&what, LONG, || match self.account(person) {
            Ok(account) if (account.balance.0, account.next_seq.0) == (balance, next_seq) => Ok(()),
            Ok(account) => {
                Err(format!("balance {}, next seq {}", account.balance, account.next_seq))
            }
            Err(error) => Err(error.to_string()),
        });
    }
}

/// A network as its clients know it: endpoints, and the committees its genesis file names.
#[derive(Clone)]
pub struct Net {
    pub endpoints: Vec<Endpoint>,
    pub network: NetworkId,
    pub level: u8,
    pub supply: u128,
    pub committees: Arc<Vec<Committee>>,
    /// The printed accounts.
    pub people: Vec<Person>,
    /// What each of them has at genesis.
    pub start_balance: u64,
}

impl Net {
    /// Everything but the endpoints and people comes from the genesis file, as a careful client
    /// would have it.
    pub fn attach(endpoints: Vec<Endpoint>, people: Vec<SecretKey>, start_balance: u64) -> Net {
        let first = endpoints.first().expect("a network has endpoints");
        let reply = first.client.genesis().expect("the first endpoint has the genesis");
        let file = reply.file.expect("a development genesis is small enough to be sent");
        let (genesis, committees) = Genesis::read(&file.0).expect("the genesis file is sound");
        let people = people.into_iter().map(|key| Person::new(key, genesis.level)).collect();
        Net {
            endpoints,
            network: genesis.network,
            level: genesis.level,
            supply: u128::from(genesis.supply().expect("a genesis has a supply").0),
            committees: Arc::new(committees),
            people,
            start_balance,
        }
    }

    pub fn shards(&self) -> Vec<ShardAddress> {
        ShardAddress::all(self.level).collect()
    }

    pub fn at(&self, node: NodeId) -> &Endpoint {
        self.endpoints
            .iter()
            .find(|endpoint| endpoint.node == node)
            .expect("the node is part of the network")
    }

    pub fn of(&self, shard: ShardAddress) -> impl Iterator<Item = &Endpoint> {
        self.endpoints.iter().filter(move |endpoint| endpoint.node.shard == shard)
    }

    /// The `n`-th printed account of a shard.
    pub fn person(&self, shard: ShardAddress, n: usize) -> &Person {
        self.people
            .iter()
            .filter(|person| person.shard == shard)
            .nth(n)
            .expect("three or more accounts live in a shard of three")
    }

    /// The first two of a shard.
    pub fn pair(&self, shard: ShardAddress) -> [Person; 2] {
        [0, 1].map(|n| self.person(shard, n).clone())
    }

    pub fn sign(&self, payer: &Person, seq: u64, payee: &Person, amount: u64) -> SignedPayment {
        Payment::new(self.network, payer.key.public(), Seq(seq), payee.address, Amount(amount))
            .sign(&payer.key)
    }

    /// Checks a receipt offline.
    pub fn verify(&self, receipt: &[u8]) -> Result<FinalPayment, String> {
        let receipt =
            Receipt::from_bytes(receipt, MAX_RECEIPT_BYTES).map_err(|error| error.to_string())?;
        let committee =
            self.committees.iter().find(|committee| committee.shard() == receipt.header.shard);
        receipt
            .verify(committee.ok_or("no such shard")?, &RealChecker)
            .map_err(|error| error.to_string())
    }

    /// The receipt of an answer at `final`, checked to be for this payment.
    pub fn check_final(&self, signed: &SignedPayment, submitted: &Submitted) -> Vec<u8> {
        let id = signed.payment.id();
        assert_eq!(PaymentId::from(submitted.id), id, "the answer is for the payment sent");
        assert!(
            is_final(submitted.stage),
            "payment {id} was waited for until final, the answer says {:?}",
            submitted.stage
        );
        let receipt = submitted
            .receipt
            .clone()
            .unwrap_or_else(|| panic!("payment {id} is {:?}, without a receipt", submitted.stage))
            .0;
        let shown =
            self.verify(&receipt).unwrap_or_else(|error| panic!("receipt of {id}: {error}"));
        assert_eq!(shown.payment(), signed, "the receipt shows the payment sent");
        receipt
    }

    /// Waits until every endpoint says that it is ready; one that says it will never vote again
    /// fails the test at once.
    pub fn wait_ready(&self) {
        for endpoint in &self.endpoints {
            probe::wait_ready(endpoint.client.url(), LONG).unwrap();
        }
    }

    /// Asserts that a cut neither makes nor loses money.
    pub fn check_cut(&self, cut: &GlobalCut) {
        let GlobalCut { supply, in_flight, early, .. } = cut;
        assert_eq!(
            supply.0 + in_flight.0 - early.0,
            self.supply,
            "balances + in flight - early = genesis supply: {cut:?}"
        );
        assert!(cut.open > 0 || early.0 == 0, "nothing is early unless a shard is silent: {cut:?}");
        let sum: u128 = cut.parts.iter().map(|part| part.supply.0).sum();
        assert!(
            cut.parts.is_empty() || sum == supply.0,
            "sum over its parts = its supply: {cut:?}"
        );
    }

    /// The cut of a round, which must add up, if all endpoints have it with one root.
    pub fn common_cut(&self, round: u64) -> Result<GlobalCut, String> {
        let at = |endpoint: &Endpoint| {
            endpoint.cut(Some(round)).map_err(|error| format!("{}: {error}", endpoint.node))
        };
        let cut = at(&self.endpoints[0])?;
        self.check_cut(&cut);
        for endpoint in &self.endpoints {
            let other = at(endpoint)?;
            if other.root != cut.root {
                return Err(format!(
                    "{}: {other:?}, {}: {cut:?}",
                    endpoint.node, self.endpoints[0].node
                ));
            }
        }
        Ok(cut)
    }

    /// Waits for a round whose cut every replica has, the same, and with the root of the headers
    /// themselves.
    pub fn check_hierarchy(&self) {
        eventually("one cut of a round at all replicas", LONG, || {
            let newest = self.endpoints[0].cut(None).map_err(|error| error.to_string())?;
            // Whoever is a little later has the one before.
            let cut = self.common_cut(newest.round.0 - 1)?;
            let root = global_root(self.shards()[0].level(), &self.leaves_at(cut.round)?);
            if root.is_some_and(|root| *root.as_bytes() == cut.root.0) {
                Ok(())
            } else {
                Err(format!("{cut:?}"))
            }
        });
    }

    /// Of each shard the newest header stamped before that round ended, hashed for a root.
    fn leaves_at(&self, round: Decimal<u64>) -> Result<Vec<Field>, String> {
        let leaf = |shard: &ShardAddress| {
            let query = SnapshotQuery { shard: (*shard).into(), epoch: None, round: Some(round) };
            let snapshot = self.endpoints[0]
                .client
                .call::<GetSnapshot>(&query)
                .map_err(|error| error.to_string())?;
            Ok(SnapshotHeader::from_bytes(&snapshot.header.0, 4096)
                .map_err(|error| error.to_string())?
                .poseidon())
        };
        self.shards().iter().map(leaf).collect()
    }

    /// Waits until every endpoint's newest cut has nothing in flight; every cut on the way adds up.
    pub fn wait_nothing_in_flight(&self) {
        for endpoint in &self.endpoints {
            eventually(&format!("a cut at {} with nothing in flight", endpoint.node), LONG, || {
                let cut = endpoint.cut(None).map_err(|error| error.to_string())?;
                self.check_cut(&cut);
                if cut.in_flight.0 == 0 {
                    Ok(())
                } else {
                    Err(format!("{} in flight in epoch {}", cut.in_flight, cut.epoch))
                }
            });
        }
    }

    /// Waits until all replicas of each shard have the header of one epoch, not older than the
    /// newest of any of them now, and compares it and the `back` before it: digest, and so S, V and
    /// D.
    pub fn check_same_history(&self, back: u64) {
        for shard in self.shards() {
            let newest = self
                .of(shard)
                .filter_map(|endpoint| endpoint.snapshot(shard, None).ok())
                .map(|snapshot| snapshot.epoch.0)
                .max();
            let newest = newest.unwrap_or(0);
            for epoch in newest.saturating_sub(back)..=newest {
                let mut first: Option<Snapshot> = None;
                for endpoint in self.of(shard) {
                    let found = eventually(
                        &format!("{} with the header of epoch {epoch}", endpoint.node),
                        LONG,
                        || endpoint.snapshot(shard, Some(epoch)),
                    );
                    let first = first.get_or_insert_with(|| found.clone());
                    assert_eq!(
                        first.state_root, found.state_root,
                        "S of shard {shard}, epoch {epoch}, at {}",
                        endpoint.node
                    );
                    assert_eq!(
                        first.digest, found.digest,
                        "header of shard {shard}, epoch {epoch}, at {}",
                        endpoint.node
                    );
                }
            }
        }
    }
}

/// Whether a payment at this stage is paid.
pub fn is_final(stage: Stage) -> bool {
    matches!(
        stage,
        Stage::Final | Stage::Snapshotted | Stage::Proven | Stage::Incoming | Stage::Credited
    )
}

/// A network in this process. It holds the [`turn`], so a test must not take that as well.
pub struct Local {
    runtime: tokio::runtime::Runtime,
    network: Option<DevNetwork>,
    pub net: Net,
    _turn: MutexGuard<'static, ()>,
}

impl Local {
    pub fn start(shards: u16, replicas: u8, epoch_ms: u32) -> Local {
        Local::in_turn(turn(), shards, replicas, epoch_ms)
    }

    /// For a test that has taken its turn, because it measures the start too.
    pub fn in_turn(
        _turn: MutexGuard<'static, ()>,
        shards: u16,
        replicas: u8,
        epoch_ms: u32,
    ) -> Local {
        // The program does the same. A user's usual limit is too low for a large network.
        smt_base::process::raise_open_files();
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .enable_all()
            .build()
            .expect("a runtime starts");
        let shape = Shape::new(shards, replicas, 7, epoch_ms);
        let host = Ipv4Addr::LOCALHOST.into();
        let (rpc, disk_reserve_mib) =
            (RpcConfig::default(), smt_replica::disk_space::DISK_RESERVE_MIB);
        let rpc_port = reserve_ports(shards * u16::from(replicas));
        let options = DevOptions {
            host,
            rpc_port,
            next_port: true,
            rpc,
            retention: Default::default(),
            archive: None,
            disk_reserve_mib,
        };
        let state = StateDir::prepare(None, &shape, false, false)
            .expect("a temporary directory can be made");
        let genesis = smt_daemon::dev::origin::prepare(&state, None).expect("a genesis is written");
        let network = runtime.block_on(async {
            let network =
                DevNetwork::start(genesis, options, state).await.expect("the network starts");
            network.wait_ready(LONG).await.expect("the network becomes ready");
            network
        });
        let endpoints = network
            .endpoints()
            .into_iter()
            .map(|(node, addr)| Endpoint::new(node, format!("http://{addr}")))
            .collect();
        let people = shape.accounts().into_iter().map(|account| account.key).collect();
        let net = Net::attach(endpoints, people, smt_genesis::shape::ACCOUNT_AMOUNT);
        Local { runtime, network: Some(network), net, _turn }
    }

    fn network(&self) -> &DevNetwork {
        self.network.as_ref().expect("present until dropped")
    }

    pub fn stop(&mut self, node: NodeId) {
        let network = self.network.as_mut().expect("present until dropped");
        self.runtime.block_on(network.stop_replica(node));
    }

    pub fn resume(&mut self, node: NodeId) {
        let network = self.network.as_mut().expect("present until dropped");
        self.runtime
            .block_on(network.start_replica(node))
            .unwrap_or_else(|error| panic!("{node} starts again: {error:?}"));
    }

    /// Waits until all running replicas vote and are connected.
    pub fn wait_ready(&self) {
        self.runtime.block_on(self.network().wait_ready(LONG)).expect("ready again");
    }

    /// Decided epoch and state root, from the core itself; `None` when the replica is stopped.
    pub fn head(&self, node: NodeId) -> Option<(u64, String)> {
        let replica = self.network().replica(node)?.clone();
        let asked = self.runtime.block_on(
            replica.ask(|replica, _| (replica.decided().0, replica.ledger().state_root().to_hex())),
        );
        asked.ok()
    }
}

impl Drop for Local {
    fn drop(&mut self) {
        if let Some(network) = self.network.take() {
            self.runtime.block_on(network.stop());
        }
    }
}

/// A place by numbers.
pub fn node(shard: ShardAddress, replica: u8) -> NodeId {
    NodeId { shard, replica: ReplicaIndex(replica) }
}

/// `smt-node dev --json` or `smt-node run` as a process; what goes wrong with it fails the test.
pub struct Process(smt_harness::Process);

impl Deref for Process {
    type Target = smt_harness::Process;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl DerefMut for Process {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl Process {
    /// Starts `smt-node dev --json` with more arguments; `prepare` may change the command.
    pub fn start(arguments: &[&str], prepare: impl FnOnce(&mut Command)) -> Process {
        let mut command = smt(&[&["dev", "--json"], arguments].concat());
        prepare(&mut command);
        Process::spawn(command)
    }

    pub fn spawn(command: Command) -> Process {
        Process(smt_harness::Process::spawn("the node", command, None).unwrap())
    }

    /// With a state directory, and new ports for up to nine replicas.
    pub fn on(state: &Path, more: &[&str], prepare: impl FnOnce(&mut Command)) -> Process {
        let port = reserve_ports(9).to_string();
        Process::start(
            &[&["--rpc-port", &port, "--state", state.to_str().unwrap()], more].concat(),
            prepare,
        )
    }

    /// Waits until standard error has these words.
    pub fn wait_error(&self, words: &str) {
        eventually(&format!("{words:?} on standard error"), LONG, || {
            let errors = self.errors();
            if errors.contains(words) { Ok(()) } else { Err(errors) }
        });
    }

    /// It ends by itself, one line on standard error says why, and that line has all of `words`.
    pub fn refused(&mut self, words: &[&str]) {
        let (status, _) = self.ended(LONG);
        let errors = self.errors();
        assert!(!status.success(), "it should be refused; standard error: {errors}");
        for word in words {
            assert!(errors.contains(word), "expected {word:?} in the error, got: {errors}");
        }
        assert_eq!(errors.trim_end().lines().count(), 1, "one line says it: {errors}");
        println!("{}", errors.trim_end());
    }

    /// Its line, once it takes payments.
    pub fn ready(&mut self) -> serde_json::Value {
        self.0.ready(LONG).unwrap()
    }

    /// Its line, or how it ended without one.
    pub fn ready_or_ended(&mut self) -> Result<serde_json::Value, ExitStatus> {
        self.0.ready(LONG).map_err(|_| self.ended(LONG).0)
    }

    /// The endpoints that its line names.
    pub fn endpoints(line: &serde_json::Value) -> Vec<Endpoint> {
        let text = |value: &serde_json::Value| value.as_str().expect("a string").to_owned();
        let list = line["rpc"].as_array().unwrap_or_else(|| panic!("rpc is a list in {line}"));
        let shards: BTreeSet<String> = list.iter().map(|rpc| text(&rpc["shard"])).collect();
        let level = Shape::new(u16::try_from(shards.len()).expect("a few"), 3, 0, 1_000).level();
        let endpoints = list.iter().map(|rpc| {
            let word = text(&rpc["shard"]).into();
            let shard =
                smt_api::convert::shard(&word, level).expect("a shard word of this network");
            let replica =
                u8::try_from(rpc["replica"].as_u64().expect("a number")).expect("a small one");
            Endpoint::new(node(shard, replica), text(&rpc["url"]))
        });
        endpoints.collect()
    }

    /// The network its line describes.
    pub fn net(line: &serde_json::Value) -> Net {
        let text = |value: &serde_json::Value| value.as_str().expect("a string").to_owned();
        let keys = line["keys"].as_array().unwrap_or_else(|| panic!("keys is a list in {line}"));
        let balance = text(&keys[0]["balance"]).parse().expect("a decimal");
        let keys = keys.iter().map(|key| {
            let seed: [u8; 32] =
                hex::decode(text(&key["seed"])).expect("hex").try_into().expect("32 bytes");
            SecretKey::from_seed(seed)
        });
        Net::attach(Process::endpoints(line), keys.collect(), balance)
    }

    /// Sends a signal, at which it must end with success. Returns how long that took.
    pub fn stop(&mut self, signal: Signal) -> Duration {
        self.signal(signal);
        let (status, took) = self.ended(LONG);
        assert!(status.success(), "{status}: {}", self.errors());
        took
    }

    /// How it ended, and after how long a wait.
    pub fn ended(&mut self, limit: Duration) -> (ExitStatus, Duration) {
        let begin = Instant::now();
        (self.wait(limit).unwrap(), begin.elapsed())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("standard error of the node:\n{}", self.errors());
        }
    }
}
