//! Somebody with a key, who buys storage and gas, publishes programs and calls objects.

use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::ScopedJoinHandle;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, ensure};
use ciborium::Value as Cbor;
use serde_json::{Value, json};
use smt_api::client::Client;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{Account, Resources};
use smt_base::clock::Clock;
use smt_harness::eventually;
use smt_ledger::objects::{
    MAX_REGISTRY_FUEL, PART_BYTES, RegistryMethod, funding_memo, gas_memo, program_hash,
    registry_of,
};
use smt_types::address::Hrp;
use smt_types::crypto::SecretKey;
use smt_types::operation::CALL_US;
use smt_types::{
    Address, Amount, Bounded, Canonical as _, NetworkId, Operation, Payer, Payment, Prices, Seq,
    ShardAddress,
};

use crate::network::target::{client, forward, receive, retry, send};

/// What is paid for storage. The registry pays back what it does not need.
const OFFER: Amount = Amount(1 << 43);

/// Longest wait for the registry to sell storage or gas, and of a patient user for an answer.
const PATIENCE: Duration = Duration::from_secs(60);

/// Calls of one request.
pub(super) const BATCH: usize = 50;

/// Every call has a lane of its own, which costs the shard most.
static LANES: AtomicU64 = AtomicU64::new(0);

/// A call of an object's method, with its arguments.
pub(crate) type Invocation = (Address, u32, Vec<Cbor>);

/// A key and its endpoint.
#[derive(Clone)]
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
    /// Who pays for its calls, other than those of the registry.
    payer: Payer,
    /// The client address of its calls, if they come through a proxy.
    origin: Option<Ipv4Addr>,
}

pub(crate) fn bytes(bytes: &[u8]) -> Cbor {
    Cbor::Bytes(bytes.to_vec())
}

pub(super) fn encode(arguments: &[Cbor]) -> Vec<u8> {
    let mut encoded = Vec::new();
    // Writing to memory cannot fail.
    ciborium::into_writer(arguments, &mut encoded).unwrap_or_default();
    encoded
}

/// Waits for the replies to a batch, and puts them in the order of its calls. If the endpoint
/// refuses the whole batch, there is one.
pub(super) fn replies(stream: TcpStream) -> Result<Vec<Value>> {
    let mut replies = match receive(stream)? {
        Value::Array(replies) => replies,
        refusal => vec![refusal],
    };
    replies.sort_by_key(|reply| reply.get("id").and_then(Value::as_u64));
    Ok(replies)
}

/// The result in a reply, or its error.
pub(super) fn result_of(reply: &Value) -> Result<&Value> {
    if let Some(error) = reply.get("error") {
        return Err(serde_json::from_value::<RpcError>(error.clone())?.into());
    }
    reply.get("result").context("a reply has neither result nor error")
}

/// Waits for a user's thread.
pub(crate) fn join<T>(thread: ScopedJoinHandle<'_, Result<T>>) -> Result<T> {
    thread.join().unwrap_or_else(|_| Err(anyhow!("a thread panicked")))
}

impl User {
    /// A user of a development network of one shard.
    pub(crate) fn new(key: SecretKey, network: NetworkId, rpc: SocketAddr) -> User {
        let (registry, prefix) = (registry_of(ShardAddress::ROOT), Hrp::Dev);
        let (patience, payer) = (Duration::ZERO, Payer::Object);
        User {
            key,
            network,
            rpc,
            client: client(rpc),
            payments: 0,
            registry,
            prefix,
            patience,
            payer,
            origin: None,
        }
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

    /// Makes it pay for its calls with its own gas.
    pub(super) fn paying(self) -> User {
        User { payer: Payer::Caller, ..self }
    }

    /// Sends its calls through the proxy, so that they meet the limits of one client address. It
    /// does not resubmit them.
    pub(super) fn located(self, origin: Ipv4Addr) -> User {
        User { origin: Some(origin), ..self }
    }

    /// The address of its key.
    pub(super) fn address(&self) -> Address {
        self.key.public().address()
    }

    /// Pays, and waits until that is final.
    pub(crate) fn pay(&mut self, payee: Address, amount: Amount, memo: Vec<u8>) -> Result<()> {
        let payment =
            Payment::new(self.network, self.key.public(), Seq(self.payments), payee, amount);
        let (memo, request) = (Bounded::truncated(memo), smt_client::new_id());
        let payment = Payment { memo, request, ..payment }.sign(&self.key);
        self.payments = self.payments.saturating_add(1);
        let params = json!({ "payment": hex::encode(payment.to_bytes()), "wait": "final" });
        Ok(self.client.call_value("smt_submitTransaction", params).map(drop)?)
    }

    /// Buys storage until its own quota has `units`.
    pub(crate) fn buy(&mut self, units: u32) -> Result<()> {
        let own = self.address();
        self.pay(self.registry, OFFER, funding_memo(&own, Some(units)).into())?;
        eventually("the registry has sold storage", PATIENCE, || {
            let resources = self
                .client
                .call_value("smt_getResources", json!({ "address": self.text(&own) }))?;
            ensure!(
                resources.pointer("/storage/units").and_then(Value::as_u64) == Some(units.into()),
                "the key has {resources}"
            );
            Ok(())
        })
    }

    /// Buys gas for its key, which has none yet.
    pub(super) fn buy_gas(&mut self, prices: &Prices, gas: u64) -> Result<()> {
        let own = self.address();
        self.pay(
            self.registry,
            prices.price_of_gas(gas).context("no amount buys so much gas")?,
            gas_memo(&own).into(),
        )?;
        eventually("the registry has sold gas", PATIENCE, || {
            ensure!(self.gas(&[own])? != [0], "the key has none");
            Ok(())
        })
    }

    /// The gas that keys or objects have.
    pub(super) fn gas(&self, holders: &[Address]) -> Result<Vec<u64>> {
        let queries: Vec<_> =
            holders.iter().map(|holder| json!({ "address": self.text(holder) })).collect();
        let balance = |reply| {
            Ok(serde_json::from_value::<Resources>(result_of(reply)?.clone())?.gas.balance.0)
        };
        self.batch("smt_getResources", &queries)?.iter().map(balance).collect()
    }

    /// The money that these addresses have together.
    pub(super) fn money(&self, addresses: &[Address]) -> Result<u64> {
        let queries: Vec<_> =
            addresses.iter().map(|address| json!({ "address": self.text(address) })).collect();
        let is_unknown = |error: &RpcError| error.kind == ErrorKind::UnknownAccount;
        let balance = |reply| match result_of(reply) {
            Err(error) if error.downcast_ref::<RpcError>().is_some_and(is_unknown) => anyhow::Ok(0),
            account => Ok(serde_json::from_value::<Account>(account?.clone())?.balance.0),
        };
        self.batch("smt_getAccount", &queries)?.iter().map(balance).sum()
    }

    /// Calls the registry about a key or an object. The numbers are the further arguments.
    pub(super) fn manage(
        &self,
        method: RegistryMethod,
        holder: Address,
        numbers: &[u64],
    ) -> Result<()> {
        let (registry, method, arguments) = self.management(method, holder, numbers);
        self.call(registry, method, &arguments).map(drop)
    }

    /// That call, for a batch.
    pub(super) fn management(
        &self,
        method: RegistryMethod,
        holder: Address,
        numbers: &[u64],
    ) -> Invocation {
        let arguments =
            [bytes(&holder.0)].into_iter().chain(numbers.iter().copied().map(Cbor::from));
        (self.registry, method as u32, arguments.collect())
    }

    /// The parameters of `smt_submitOperation` for a call in a new lane. It can run only with
    /// seq 0.
    pub(super) fn sign(
        &self,
        object: Address,
        method: u32,
        arguments: &[Cbor],
        seq: Seq,
        timeout_ms: u32,
    ) -> Value {
        let operation = Operation {
            network: self.network,
            object,
            caller: self.key.public(),
            lane: LANES.fetch_add(1, Ordering::Relaxed),
            seq,
            expires_us: Clock::start().now().saturating_add(CALL_US),
            fuel: MAX_REGISTRY_FUEL,
            payer: if object == self.registry { Payer::Caller } else { self.payer },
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
        let result = if self.origin.is_some() {
            result_of(
                self.batch(method, std::slice::from_ref(params))?.first().context("no reply")?,
            )?
            .clone()
        } else {
            retry(Instant::now(), self.patience, || self.client.call_value(method, params.clone()))?
        };
        Ok(hex::decode(
            result.get("answer").and_then(Value::as_str).context("a result without an answer")?,
        )?)
    }

    /// Sends calls without waiting for their outcomes.
    pub(crate) fn fire(&self, calls: impl Iterator<Item = Invocation>) -> Result<()> {
        self.batch("smt_submitOperation", &self.sign_all(calls, 1)).map(drop)
    }

    /// The parameters of `smt_submitOperation` for each of these calls.
    pub(super) fn sign_all(
        &self,
        calls: impl Iterator<Item = Invocation>,
        timeout_ms: u32,
    ) -> Vec<Value> {
        calls
            .map(|(object, method, arguments)| {
                self.sign(object, method, &arguments, Seq(0), timeout_ms)
            })
            .collect()
    }

    /// Calls a getter.
    pub(crate) fn read(&self, object: Address, method: u32, arguments: &[Cbor]) -> Result<Vec<u8>> {
        self.answer("smt_readObject", &self.reading(object, method, arguments))
    }

    /// Calls a getter `count` times at once, whatever it answers.
    pub(crate) fn read_many(&self, object: Address, method: u32, count: usize) -> Result<()> {
        self.batch("smt_readObject", &vec![self.reading(object, method, &[]); count]).map(drop)
    }

    /// Sends requests in batches, and returns their replies.
    pub(super) fn batch(&self, method: &str, all: &[Value]) -> Result<Vec<Value>> {
        let batches = all.chunks(BATCH).map(|some| replies(self.send(method, some)?));
        Ok(batches.collect::<Result<Vec<_>>>()?.into_iter().flatten().collect())
    }

    /// Sends one batch, and returns its connection.
    pub(super) fn send(&self, method: &str, all: &[Value]) -> Result<TcpStream> {
        let request = |(id, params)| json!({ "jsonrpc": "2.0", "id": id, "method": method, "params": params });
        let body = all.iter().enumerate().map(request).collect::<Value>().to_string();
        match self.origin {
            Some(origin) => forward(self.rpc, origin, &body),
            None => send(self.rpc, "", &body),
        }
    }

    /// Publishes a module, and returns its hash.
    pub(crate) fn publish(&self, module: &[u8]) -> Result<Cbor> {
        let (program, mut parts) = (bytes(&program_hash(module).0), 0u32);
        for part in module.chunks(PART_BYTES) {
            self.call(
                self.registry,
                RegistryMethod::Upload as u32,
                &[program.clone(), parts.into(), bytes(part)],
            )?;
            parts = parts.saturating_add(1);
        }
        self.call(self.registry, RegistryMethod::Publish as u32, &[program.clone(), parts.into()])?;
        Ok(program)
    }

    /// Creates an object with `units` of storage from the user's own quota.
    pub(crate) fn create(&self, program: &Cbor, units: u32) -> Result<Address> {
        let answer =
            self.call(self.registry, RegistryMethod::Create as u32, std::slice::from_ref(program))?;
        let answer: Cbor = ciborium::from_reader(answer.as_slice())?;
        let object = answer
            .as_bytes()
            .and_then(|bytes| bytes.as_slice().try_into().ok())
            .context("no address")?;
        let object = Address(object);
        if let more @ 1.. = units.saturating_sub(1) {
            self.manage(RegistryMethod::Assign, object, &[more.into()])?;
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
