//! Calls of a shared object, and what happens to it.

use crate::connection::{Lane, PATIENCE, Shared};
use crate::data::encode;
use crate::error::{check, field, hex_field};
use crate::key::random;
use crate::{Address, Cbor, Connection, Data, Error, Key, Result, lock};
use serde_json::{Value, json};
use std::marker::PhantomData;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::{Duration, SystemTime};

const ARGUMENT_BYTES_MAX: usize = 8_192;
const FUEL_MAX: u64 = 1_000_000;
/// A call expires so long after it is signed.
const CALL_US: i64 = 120_000_000;
/// How far a node's time may be ahead of this machine's. A node that lies about it could hold a call back for so long.
const AHEAD_US_MAX: i64 = 3_600_000_000;

/// Generated clients stand on this.
#[derive(Clone)]
pub struct SharedObject {
    connection: Connection,
    address: Address,
    key: Option<Key>,
    shared: Arc<Shared>,
}

/// An operation that has run.
#[derive(Clone, Debug, PartialEq)]
pub struct Operation {
    /// Its id, in hex.
    pub id: String,
    /// Its number in the log of the shard.
    pub ordinal: u64,
    /// Who has signed it, paid, or sent the message.
    pub caller: Address,
    /// Its number in its lane, or in the object's queue if nobody has signed it.
    pub seq: u64,
    /// The method's id.
    pub method: u32,
    /// A CBOR array.
    pub arguments: Vec<u8>,
    /// Milliseconds since 1970.
    pub time: u64,
    /// The answer in CBOR, or why it has changed nothing.
    pub answer: Result<Vec<u8>>,
}

impl SharedObject {
    /// Without a key it can only read.
    pub fn new(connection: &Connection, address: Address, key: Option<&Key>) -> SharedObject {
        SharedObject { connection: connection.clone(), address, key: key.cloned(), shared: connection.shared(address) }
    }

    /// Prepares a call of a method that only reads.
    pub fn ask<T: Data>(&self, method: u32, arguments: &[&dyn Data]) -> Answer<T> {
        Answer { of: self.clone(), method, arguments: self.encode(arguments).map(hex::encode), returns: PhantomData }
    }

    /// Calls a method that may change the object. It is signed once, so it takes effect at most once.
    ///
    /// If it cannot run within two minutes, it fails as `operation_expired`, without effect, or as `outcome_unknown` if no node can tell.
    pub fn change<T: Data>(&self, method: u32, arguments: &[&dyn Data]) -> Result<T> {
        let arguments = self.encode(arguments)?;
        let key = self.key.as_ref().ok_or_else(|| Error::new("no_key", "changing an object needs a key"))?;
        self.decode(self.operate(key, method, &arguments))
    }

    /// The operations on this object in order and without omissions, from an ordinal or from now on. An error is the last item, unless it is
    /// retryable: then no endpoint has had a recent state for half a minute.
    pub fn operations(&self, from: Option<u64>) -> Result<impl Iterator<Item = Result<Operation>> + use<>> {
        let (address, shared) = (self.address.to_string(), self.shared.clone());
        let end = json!({ "object": address, "from": u64::MAX.to_string() });
        let from = from.map_or_else(|| field(&self.connection.insist("smt_getOperations", &end)?, "next"), Ok)?;
        let events = self.connection.clone().subscribe(move |last| {
            let from = last.map_or(from, |last| last.saturating_add(1));
            (json!({ "topic": "object", "address": address, "from": from.to_string() }), 0)
        });
        Ok(events.map(move |event| {
            let (ordinal, event) = event?;
            shared.newest.fetch_max(ordinal, SeqCst);
            Ok(Operation {
                id: field(&event, "id")?,
                ordinal,
                caller: field(&event, "caller")?,
                seq: field(&event, "seq")?,
                method: field(&event, "method")?,
                arguments: hex_field(&event, "arguments")?,
                time: field::<u64>(&event, "time_us")? / 1000,
                answer: answer(&event),
            })
        }))
    }

    /// Signs a call and submits it. Only a call that is known to have run leaves its lane to the next one.
    fn operate(&self, key: &Key, method: u32, arguments: &[u8]) -> Result<Value> {
        let (network, public) = (self.connection.network()?.number, key.public_key());
        let caller = lock(&self.shared.callers).entry((std::process::id(), public)).or_default().clone();
        let mut last = lock(&caller);
        // The shard forgets a lane whose calls have all expired.
        let kept = last.take().filter(|lane| now_us() <= lane.signed_at_us + CALL_US / 2);
        let lane = kept.map_or_else(|| self.new_lane(), Ok)?;
        let signed_at_us = now_us();
        let expires_us = (signed_at_us + CALL_US).saturating_add(lane.ahead_us);
        let [network, method, length] = [network, method, arguments.len() as u32].map(u32::to_le_bytes);
        let record = [
            &network[..],
            &self.address.bytes,
            &public,
            &lane.number,
            &lane.next.to_le_bytes(),
            &expires_us.to_le_bytes(),
            &FUEL_MAX.to_le_bytes(),
            &method,
            &length,
            arguments,
        ];
        let outcome = self.submit(key.sign("smt 2026-12-22 operation", &record));
        let has_run = outcome.as_ref().err().is_none_or(|error| error.number("ordinal").is_some());
        *last = has_run.then_some(Lane { next: lane.next + 1, signed_at_us, ..lane });
        outcome
    }

    fn new_lane(&self) -> Result<Lane> {
        let time_us: i64 = field(&self.connection.insist("smt_nodeInfo", &json!({}))?, "time_us")?;
        let ahead_us = time_us.saturating_sub(now_us());
        if ahead_us > AHEAD_US_MAX {
            let minutes = ahead_us / 60_000_000;
            let text =
                format!("this machine's clock is {minutes} minutes behind the node's; set the one that is wrong");
            return Err(Error::new("wrong_clock", text));
        }
        Ok(Lane { number: random(), next: 0, ahead_us, signed_at_us: 0 })
    }

    /// Sends the same bytes until they expire, and then for half a minute more: an expired operation is answered with its outcome.
    fn submit(&self, operation: String) -> Result<Value> {
        let params = json!({ "operation": operation });
        // At `seq_conflict` ours may still win in other replicas.
        let submit = |patience| self.connection.submit("smt_submitOperation", &params, patience, "seq_conflict");
        let until_expiry = submit(Duration::from_micros(CALL_US.unsigned_abs()));
        match until_expiry.or_else(|error| if error.retryable { submit(PATIENCE) } else { Err(error) }) {
            Err(error) if error.retryable || error.is(&["outcome_unknown"]) => {
                let text = format!("no node has told whether the call has run: {}", error.message);
                Err(Error { details: [("operation".into(), operation)].into(), ..Error::new("outcome_unknown", text) })
            }
            definite => definite,
        }
    }

    fn encode(&self, arguments: &[&dyn Data]) -> Result<Vec<u8>> {
        let values = arguments.iter().map(|argument| argument.write(self.address.prefix)).collect::<Result<_>>()?;
        let mut bytes = Vec::new();
        encode(&Cbor::Array(values), &mut bytes);
        if bytes.len() > ARGUMENT_BYTES_MAX {
            let text = format!("the arguments have {} bytes; at most {ARGUMENT_BYTES_MAX} are allowed", bytes.len());
            return Err(Error::new("invalid_value", text));
        }
        Ok(bytes)
    }

    fn decode<T: Data>(&self, reply: Result<Value>) -> Result<T> {
        let ordinal = reply.as_ref().map_or_else(|error| error.number("ordinal"), |reply| field(reply, "ordinal").ok());
        self.shared.newest.fetch_max(ordinal.unwrap_or(0), SeqCst);
        let other = |why: String| {
            let text = format!("the answer is of another type; is this client that of the program? {why}");
            Error::new("unexpected_answer", text)
        };
        let value = ciborium::from_reader(answer(&reply?)?.as_slice()).map_err(|error| other(error.to_string()))?;
        T::read(value, self.address.prefix).map_err(|error| other(error.message))
    }
}

/// This machine's time, microseconds since 1970.
fn now_us() -> i64 {
    SystemTime::UNIX_EPOCH.elapsed().map_or(0, |time| time.as_micros() as i64)
}

fn answer(reply: &Value) -> Result<Vec<u8>> {
    check(reply).and_then(|()| hex_field(reply, "answer"))
}

/// The answer of a method that only reads: get it once, or watch it.
#[must_use = "only `get` and `watch` ask the object"]
pub struct Answer<T> {
    of: SharedObject,
    method: u32,
    arguments: Result<String>,
    returns: PhantomData<T>,
}

impl<T: Data> Answer<T> {
    /// The answer. It is never older than one that this connection has seen.
    pub fn get(self) -> Result<T> {
        self.read("live")
    }

    /// The answer after everything that was answered to anybody before. Costs as much as an operation.
    pub fn confirmed(self) -> Result<T> {
        self.read("confirmed")
    }

    fn read(self, read: &str) -> Result<T> {
        let Answer { of, method, arguments, .. } = self;
        let (object, after) = (of.address.to_string(), of.shared.newest.load(SeqCst).to_string());
        let params =
            json!({ "object": object, "method": method, "arguments": arguments?, "after": after, "read": read });
        of.decode(of.connection.insist("smt_readObject", &params))
    }

    /// The answer now and whenever it changes. It goes on after an error of the program and after a retryable one, and ends after others.
    pub fn watch(self) -> Result<impl Iterator<Item = Result<T>>> {
        let Answer { of, method, arguments, .. } = self;
        let (address, shared, mut last) = (of.address.to_string(), of.shared.clone(), None);
        let params = json!({ "topic": "answer", "address": address, "method": method, "arguments": arguments? });
        let events = of.connection.clone().subscribe(move |_| (params.clone(), shared.newest.load(SeqCst)));
        Ok(events.filter_map(move |event| {
            let event = event.map(|(_, event)| event);
            let now = event.as_ref().map_err(Error::clone).and_then(answer).map_err(|error| error.to_string());
            (last.replace(now) != last).then(|| of.decode(event))
        }))
    }
}
