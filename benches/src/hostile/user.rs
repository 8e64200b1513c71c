//! Somebody with a key, who buys storage, publishes programs and calls objects.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::ScopedJoinHandle;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, ensure};
use ciborium::Value as Cbor;
use serde_json::{Value, json};
use smt_api::client::Client;
use smt_base::clock::Clock;
use smt_harness::eventually;
use smt_ledger::objects::{MAX_REGISTRY_FUEL, PART_BYTES, RegistryMethod, funding_memo, program_hash, registry_of};
use smt_types::address::Hrp;
use smt_types::crypto::SecretKey;
use smt_types::operation::CALL_US;
use smt_types::{Address, Amount, Bounded, Canonical as _, NetworkId, Operation, Payment, Seq, ShardAddress};

use crate::network::target::{client, post, retry};

/// What is paid for storage. The registry pays back what it does not need.
const OFFER: Amount = Amount(1 << 43);

/// Longest wait for the registry to sell storage, and of a patient user for an answer.
const PATIENCE: Duration = Duration::from_secs(60);

/// Calls of one request.
pub(super) const BATCH: usize = 50;

/// Every call has a lane of its own, which costs the shard most.
static LANES: AtomicU64 = AtomicU64::new(0);

/// A key and its endpoint.
pub(crate) struct User {
    key: SecretKey,
    network: NetworkId,
    rpc: SocketAddr,
    client: Client,
    /// The seq of its next payment.
    payments: u64,
    /// The registry of its shard.
    pub(crate) registry: Address,
    prefix: Hrp,
    /// How long it repeats a call that may succeed later.
    patience: Duration,
}

pub(crate) fn bytes(bytes: &[u8]) -> Cbor {
    Cbor::Bytes(bytes.to_vec())
}

fn encode(arguments: &[Cbor]) -> Vec<u8> {
    let mut encoded = Vec::new();
    // Writing to memory cannot fail.
    ciborium::into_writer(arguments, &mut encoded).unwrap_or_default();
    encoded
}

/// Waits for a user's thread.
pub(crate) fn join<T>(thread: ScopedJoinHandle<'_, Result<T>>) -> Result<T> {
    thread.join().unwrap_or_else(|_| Err(anyhow!("a thread panicked")))
}

impl User {
    /// A user of a development network of one shard.
    pub(crate) fn new(key: SecretKey, network: NetworkId, rpc: SocketAddr) -> User {
        let (registry, prefix) = (registry_of(ShardAddress::ROOT), Hrp::Dev);
        User { key, network, rpc, client: client(rpc), payments: 0, registry, prefix, patience: Duration::ZERO }
    }

    /// The same in any network. Its endpoint must belong to `shard`.
    pub(crate) fn in_shard(self, shard: ShardAddress, prefix: Hrp) -> User {
        User { registry: registry_of(shard), prefix, ..self }
    }

    /// The same at another endpoint.
    pub(crate) fn at(self, rpc: SocketAddr) -> User {
        User { rpc, client: client(rpc), ..self }
    }

    /// Makes it resubmit calls, as the client libraries do.
    pub(crate) fn patient(self) -> User {
        User { patience: PATIENCE, ..self }
    }

    /// Pays, and waits until that is final.
    pub(crate) fn pay(&mut self, payee: Address, amount: Amount, memo: Vec<u8>) -> Result<()> {
        let payment = Payment::new(self.network, self.key.public(), Seq(self.payments), payee, amount);
        let payment = Payment { memo: Bounded::truncated(memo), ..payment }.sign(&self.key);
        self.payments = self.payments.saturating_add(1);
        let params = json!({ "payment": hex::encode(payment.to_bytes()), "wait": "final" });
        Ok(self.client.call_value("smt_submitTransaction", params).map(drop)?)
    }

    /// Buys storage until its own quota has `units`.
    pub(crate) fn buy(&mut self, units: u32) -> Result<()> {
        let own = self.key.public().address();
        self.pay(self.registry, OFFER, funding_memo(&own, Some(units)).into())?;
        eventually("the registry has sold storage", PATIENCE, || {
            let quota = self.client.call_value("smt_getQuota", json!({ "address": self.text(&own) }))?;
            ensure!(quota.get("units").and_then(Value::as_u64) == Some(units.into()), "the quota is {quota}");
            Ok(())
        })
    }

    /// The parameters of `smt_submitOperation` for a call in a new lane. It can run only with seq 0.
    pub(super) fn sign(&self, object: Address, method: u32, arguments: &[Cbor], seq: Seq, timeout_ms: u32) -> Value {
        let operation = Operation {
            network: self.network,
            object,
            caller: self.key.public(),
            lane: LANES.fetch_add(1, Ordering::Relaxed),
            seq,
            expires_us: Clock::start().now().saturating_add(CALL_US),
            fuel: MAX_REGISTRY_FUEL,
            method,
            arguments: Bounded::truncated(encode(arguments)),
        };
        json!({ "operation": hex::encode(operation.sign(&self.key).to_bytes()), "timeout_ms": timeout_ms })
    }

    /// Calls a mutator, and returns its answer.
    pub(crate) fn call(&self, object: Address, method: u32, arguments: &[Cbor]) -> Result<Vec<u8>> {
        self.answer("smt_submitOperation", &self.sign(object, method, arguments, Seq(0), 30_000))
    }

    fn answer(&self, method: &'static str, params: &Value) -> Result<Vec<u8>> {
        let result = retry(Instant::now(), self.patience, || self.client.call_value(method, params.clone()))?;
        Ok(hex::decode(result.get("answer").and_then(Value::as_str).context("a result without an answer")?)?)
    }

    /// Sends calls without waiting for their outcomes.
    pub(crate) fn fire(&self, calls: impl Iterator<Item = (Address, u32, Vec<Cbor>)>) -> Result<()> {
        let sign = |(object, method, arguments): (_, _, Vec<Cbor>)| self.sign(object, method, &arguments, Seq(0), 1);
        self.batch("smt_submitOperation", &calls.map(sign).collect::<Vec<_>>())
    }

    /// Calls a getter.
    pub(crate) fn read(&self, object: Address, method: u32, arguments: &[Cbor]) -> Result<Vec<u8>> {
        self.answer("smt_readObject", &self.reading(object, method, arguments))
    }

    /// Calls a getter `count` times at once, whatever it answers.
    pub(crate) fn read_many(&self, object: Address, method: u32, count: usize) -> Result<()> {
        self.batch("smt_readObject", &vec![self.reading(object, method, &[]); count])
    }

    /// Sends requests and ignores their answers.
    fn batch(&self, method: &str, all: &[Value]) -> Result<()> {
        let request = |params: &Value| json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params });
        let send = |some: &[Value]| post(self.rpc, &some.iter().map(request).collect::<Value>().to_string()).map(drop);
        all.chunks(BATCH).try_for_each(send)
    }

    /// Publishes a module, and returns its hash.
    pub(crate) fn publish(&self, module: &[u8]) -> Result<Cbor> {
        let (program, mut parts) = (bytes(&program_hash(module).0), 0u32);
        for part in module.chunks(PART_BYTES) {
            self.call(self.registry, RegistryMethod::Upload as u32, &[program.clone(), parts.into(), bytes(part)])?;
            parts = parts.saturating_add(1);
        }
        self.call(self.registry, RegistryMethod::Publish as u32, &[program.clone(), parts.into()])?;
        Ok(program)
    }

    /// Creates an object with `units` of storage from the user's own quota.
    pub(crate) fn create(&self, program: &Cbor, units: u32) -> Result<Address> {
        let answer = self.call(self.registry, RegistryMethod::Create as u32, std::slice::from_ref(program))?;
        let answer: Cbor = ciborium::from_reader(answer.as_slice())?;
        let object = answer.as_bytes().and_then(|bytes| bytes.as_slice().try_into().ok()).context("no address")?;
        let object = Address(object);
        if let more @ 1.. = units.saturating_sub(1) {
            self.call(self.registry, RegistryMethod::Assign as u32, &[bytes(&object.0), more.into()])?;
        }
        Ok(object)
    }

    pub(super) fn text(&self, address: &Address) -> String {
        smt_api::convert::address_text(address, self.prefix).0
    }

    pub(super) fn reading(&self, object: Address, method: u32, arguments: &[Cbor]) -> Value {
        json!({ "object": self.text(&object), "method": method, "arguments": hex::encode(encode(arguments)) })
    }
}
