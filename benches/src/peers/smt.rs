//! Three replicas of smt-node with the example programs, and JSON-RPC over a WebSocket (RFC 6455).
//!
//! A write's number is the program's answer, and its version is the operation's ordinal.

use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;
use serde_json::{Value, json};
use smt_api::error::RpcError;
use smt_api::methods;
use smt_api::schema::{ByAddress, Empty, ReadMode, ReadObject};
use smt_api::wire::{AddressText, Decimal, HexBytes};
use smt_base::clock::Clock;
use smt_genesis::{Shape, load_account};
use smt_harness::eventually;
use smt_ledger::objects::MAX_FUEL;
use smt_types::crypto::SecretKey;
use smt_types::operation::CALL_US;
use smt_types::patch;
use smt_types::{
    Address, Amount, Bounded, Canonical as _, NetworkId, Operation, Payer, Payment, Seq,
    ShardAddress,
};

use super::system::{Cluster, Event, Output, Protocol, Role, TEXT, TIMEOUT};
use crate::load::schedule::to_u64;
use crate::network::processes::{Layout, Processes, Spec, example};
use crate::network::target::client;
use crate::objects::{cbor, metric};
use crate::report::text::whole;

const SEED: u64 = 1;
const ACCOUNTS: u32 = 1_000;
/// A hundred times the budgets of a public shard.
pub(crate) const BUDGETS: &str = "--fuel-per-second 10000000000 --bytes-per-second 400000000";
const CONNECTION_LIMITS: [&str; 2] =
    ["SMT_RPC_CONNECTIONS_MAX=10240", "SMT_RPC_CONNECTIONS_PER_ADDRESS_MAX=10240"];

pub(super) struct Smt {
    processes: Processes,
    /// The endpoint for everything but the load.
    rpc: SocketAddr,
    chat: AddressText,
    counter: AddressText,
    other: AddressText,
    scores: AddressText,
}

impl Smt {
    pub(super) fn start(node: PathBuf, programs: Option<&Path>, dir: &Path) -> Result<Smt> {
        let shape = Shape { accounts: ACCOUNTS, balance: 1 << 40, ..Shape::new(1, 3, SEED, 1_000) };
        let spec = Spec { node, shape, layout: Layout::Processes, genesis_flags: BUDGETS };
        let processes = Processes::start(&spec, dir, &|words| {
            ["env"].into_iter().chain(CONNECTION_LIMITS).map(OsString::from).chain(words).collect()
        })?;
        let publish = |name: &str| match programs {
            Some(dir) => processes.publish(&dir.join(format!("{name}.wasm"))),
            None => processes.publish(&example(&spec.node, name)?),
        };
        let [chat, counter, other, scores] = ["chat", "counter", "counter", "scores"].map(publish);
        let rpc = processes.endpoints().first().context("no endpoints")?.rpc;
        Ok(Smt { processes, rpc, chat: chat?, counter: counter?, other: other?, scores: scores? })
    }

    fn budget(&self, name: &str, of: &str) -> Result<f64> {
        metric(self.rpc, &format!("smt_budget_{name}{{of=\"{of}\"}}"))
    }
}

impl Cluster for Smt {
    fn describe(&self) -> Result<String> {
        let (fuel, bytes) =
            (self.budget("per_second", "fuel")?, self.budget("per_second", "bytes")?);
        Ok(format!(
            "smt-node with budgets of {} fuel and {} bytes a second",
            whole(fuel),
            whole(bytes)
        ))
    }

    fn pids(&self) -> Result<Vec<u32>> {
        Ok(self.processes.pids().into_iter().map(|(_, pid)| pid).collect())
    }

    fn ports(&self) -> Result<Vec<u16>> {
        let (sequencer, mut endpoints) =
            (to_u64(metric(self.rpc, "smt_log_sequencer")?), self.processes.endpoints());
        endpoints.sort_by_key(|endpoint| u64::from(endpoint.replica) != sequencer);
        Ok(endpoints.iter().map(|endpoint| endpoint.rpc.port()).collect())
    }

    fn clients(&self, role: Role, count: u32) -> Result<Vec<Box<dyn Protocol>>> {
        // The methods of chat, counter and scores: post, latest; add, total; add, first.
        let (object, method, arguments) = match role {
            Role::Append | Role::Pay => (&self.chat, 4, json!([TEXT])),
            Role::WatchChat => (&self.chat, 2, json!([20])),
            Role::Increment => (&self.counter, 2, json!([1])),
            Role::Read | Role::WatchCounter => (&self.counter, 1, json!([])),
            Role::WatchOther => (&self.other, 1, json!([])),
            Role::IncrementUnshared => (&self.scores, 1, json!([0, 1])),
            Role::ReadUnshared => (&self.scores, 2, json!([])),
        };
        let keys: Vec<SecretKey> =
            (0..ACCOUNTS).map(|index| load_account(SEED, ShardAddress::ROOT, index)).collect();
        let shared = Arc::new(Shared {
            role,
            rpc: self.rpc,
            network: NetworkId(client(self.rpc).call::<methods::GetNodeInfo>(&Empty {})?.network),
            object: Address::parse(&object.0)?.1,
            call: ReadObject {
                object: object.clone(),
                method,
                arguments: HexBytes(cbor(&arguments)),
                read: None,
                after: None,
            },
            start_us: Clock::start().now(),
            keys,
            last_answer: OnceLock::new(),
        });
        let socket = |index| {
            let seq = if role == Role::Pay { shared.next_seq(index)? } else { 0 };
            Ok(Box::new(Socket {
                shared: shared.clone(),
                index,
                upgraded: false,
                seq,
                answered: seq,
                answer: Vec::new(),
            }) as _)
        };
        (0..u64::from(count)).map(socket).collect()
    }

    fn budgets_used(&self) -> Result<Vec<f64>> {
        let used = |of| Ok(self.budget("used_total", of)? / self.budget("per_second", of)?);
        ["fuel", "bytes"].into_iter().map(used).collect()
    }
}

/// What the clients of one role have in common.
struct Shared {
    role: Role,
    rpc: SocketAddr,
    network: NetworkId,
    object: Address,
    /// The object, method and arguments that they call or watch.
    call: ReadObject,
    /// Also the number of their lanes.
    start_us: u64,
    keys: Vec<SecretKey>,
    /// What each watcher must have in the end.
    last_answer: OnceLock<Result<Vec<u8>>>,
}

impl Shared {
    fn key(&self, account: u64) -> Result<&SecretKey> {
        self.keys.get(usize::try_from(account)?).context("more clients than accounts")
    }

    fn next_seq(&self, account: u64) -> Result<u64> {
        let (prefix, _) = Address::parse(&self.call.object.0)?;
        let address = AddressText(self.key(account)?.public().address().to_bech32(prefix));
        Ok(client(self.rpc).call::<methods::GetAccount>(&ByAddress { address })?.next_seq.0)
    }

    fn read(&self) -> Result<Vec<u8>> {
        let query = ReadObject { read: Some(ReadMode::Confirmed), ..self.call.clone() };
        Ok(client(self.rpc).call::<methods::ReadObject>(&query)?.answer.0)
    }
}

const TEXT_FRAME: u8 = 0x81;
const BINARY_FRAME: u8 = 0x82;
const PING: u8 = 0x89;
const PONG: u8 = 0x8a;

struct Socket {
    shared: Arc<Shared>,
    /// Its number among the clients, and that of its account.
    index: u64,
    upgraded: bool,
    /// The seq of the next request to build, and that of the next to be answered.
    seq: u64,
    answered: u64,
    /// A watcher's answer, with all patches applied.
    answer: Vec<u8>,
}

#[derive(Deserialize)]
struct Reply {
    result: Option<Outcome>,
    error: Option<RpcError>,
}

#[derive(Deserialize)]
struct Outcome {
    answer: Option<HexBytes>,
    ordinal: Option<Decimal<u64>>,
}

impl Socket {
    fn on_reply(&mut self, text: &[u8]) -> Result<Option<Event>> {
        let role = self.shared.role;
        let (number, version) = match serde_json::from_slice(text)? {
            Reply { result: Some(_), .. } if role.watches() => return Ok(None),
            Reply { result: Some(_), .. } if role == Role::Pay => (0, 0),
            Reply {
                result: Some(Outcome { answer: Some(answer), ordinal: Some(ordinal) }),
                ..
            } => {
                // `first` returns [[0, number]], all other methods the bare number.
                let number = answer.0.strip_prefix(&[0x81, 0x82, 0]).unwrap_or(&answer.0);
                (ciborium::from_reader(number).context("an answer is not a number")?, ordinal.0)
            }
            Reply { error: Some(error), .. } if error.retryable && !role.watches() => {
                return Ok(Some(Event::Retry));
            }
            _ => bail!("smt-node reports: {}", String::from_utf8_lossy(text)),
        };
        self.answered = self.answered.saturating_add(1);
        Ok(Some(Event::Answer { number, version }))
    }

    fn on_patch(&mut self, bytes: &[u8]) -> Result<Event> {
        let frame = patch::Frame::parse(bytes).context("a binary message is too short")?;
        let event = if self.answer.is_empty() {
            Event::Ready
        } else {
            Event::Delivery { version: frame.ordinal }
        };
        self.answer = patch::apply(&self.answer, frame.patch)
            .context("a patch does not fit the previous answer")?;
        Ok(event)
    }
}

impl Protocol for Socket {
    fn greeting(&mut self) -> Result<Vec<u8>> {
        Ok(b"GET / HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\
            Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n"
            .to_vec())
    }

    fn request(&mut self) -> Result<Vec<u8>> {
        let Shared { role, network, object, ref call, start_us, .. } = *self.shared;
        let seq = self.seq;
        self.seq = seq.saturating_add(1);
        match role {
            Role::Append | Role::Increment | Role::IncrementUnshared => {
                let key = self.shared.key(self.index)?;
                let operation = Operation {
                    network,
                    object,
                    caller: key.public(),
                    lane: start_us,
                    seq: Seq(seq),
                    expires_us: start_us.saturating_add(CALL_US),
                    fuel: MAX_FUEL,
                    payer: Payer::Object,
                    method: call.method,
                    arguments: Bounded::truncated(call.arguments.0.clone()),
                };
                rpc(
                    "smt_submitOperation",
                    &json!({ "operation": HexBytes(operation.sign(key).to_bytes()) }),
                )
            }
            Role::Pay => {
                let payee = self
                    .shared
                    .key(self.index.saturating_add(seq % 900).saturating_add(1))?
                    .public()
                    .address();
                let key = self.shared.key(self.index)?;
                let payment = Payment::new(network, key.public(), Seq(seq), payee, Amount(1));
                let payment = Payment { request: smt_client::new_id(), ..payment }.sign(key);
                rpc(
                    "smt_submitTransaction",
                    &json!({ "payment": HexBytes(payment.to_bytes()), "wait": "final" }),
                )
            }
            Role::Read => rpc("smt_readObject", &json!(call)),
            Role::ReadUnshared => {
                // The map has one entry, so each count takes the same work.
                let count = (self.seq << 8) | self.index;
                rpc(
                    "smt_readObject",
                    &json!(ReadObject {
                        arguments: HexBytes(cbor(&json!([count]))),
                        ..call.clone()
                    }),
                )
            }
            Role::WatchCounter | Role::WatchOther | Role::WatchChat => {
                let params = json!({
                    "topic": "answer", "address": call.object, "method": call.method, "arguments": call.arguments, "patches": true,
                });
                rpc("smt_subscribe", &params)
            }
        }
    }

    fn receive<'a>(&mut self, input: &'a [u8], output: &mut Output) -> Result<Option<&'a [u8]>> {
        if !self.upgraded {
            let Some(end) = input.windows(4).position(|window| window == b"\r\n\r\n") else {
                return Ok(None);
            };
            ensure!(
                input.starts_with(b"HTTP/1.1 101"),
                "smt-node refuses a WebSocket: {}",
                input.escape_ascii()
            );
            self.upgraded = true;
            if self.shared.role.watches() {
                output.reply.extend(self.request()?);
            } else {
                output.events.push(Event::Ready);
            }
            return Ok(input.get(end.saturating_add(4)..));
        }
        let (kind, length, rest) = match *input {
            [kind, length @ 0..=125, ref rest @ ..] => (kind, u16::from(length), rest),
            [kind, 126, high, low, ref rest @ ..] => (kind, u16::from_be_bytes([high, low]), rest),
            [_, 127..=255, ..] => {
                bail!("a message is longer than any that this benchmark asks for")
            }
            _ => return Ok(None),
        };
        let Some((payload, rest)) = rest.split_at_checked(length.into()) else { return Ok(None) };
        match kind {
            TEXT_FRAME => output.events.extend(self.on_reply(payload)?),
            BINARY_FRAME => output.events.push(self.on_patch(payload)?),
            PING => output.reply.extend(frame(PONG, payload)?),
            _ => bail!("smt-node has sent frame {kind:#x}: {}", payload.escape_ascii()),
        }
        Ok(Some(rest))
    }

    fn check(&self) -> Result<()> {
        if self.shared.role.watches() {
            match self.shared.last_answer.get_or_init(|| self.shared.read()) {
                Ok(last) => ensure!(
                    self.answer == *last,
                    "watcher {} does not have the last answer",
                    self.index
                ),
                Err(error) => bail!("reading the last answer: {error:#}"),
            }
        } else if self.shared.role == Role::Pay {
            eventually("an account has made the payments that were answered", TIMEOUT, || {
                let made = self.shared.next_seq(self.index)?;
                ensure!(made == self.answered, "{made} instead of {}", self.answered);
                Ok(())
            })?;
        }
        Ok(())
    }
}

fn rpc(method: &str, params: &Value) -> Result<Vec<u8>> {
    frame(
        TEXT_FRAME,
        format!(r#"{{"jsonrpc":"2.0","id":1,"method":"{method}","params":{params}}}"#).as_bytes(),
    )
}

/// A client's frame, with a mask of zeros.
fn frame(kind: u8, payload: &[u8]) -> Result<Vec<u8>> {
    let head: &[u8] = match u16::try_from(payload.len())?.to_be_bytes() {
        [0, low @ 0..=125] => &[kind, 0x80 | low],
        [high, low] => &[kind, 0x80 | 126, high, low],
    };
    Ok([head, &[0; 4], payload].concat())
}
