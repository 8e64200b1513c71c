//! An endpoint of a made-up network, whose answers a test chooses.

use crate::paynode::{CallError, PayNode};
use futures::{SinkExt as _, StreamExt as _};
use serde_json::{Value, json};
use smt_client::{Address, Connection, Digest, Key, Prefix, SharedObject};
use smt_types::crypto::Field;
use smt_types::operation::MAX_OPERATION_BYTES;
use smt_types::signer::Keys;
use smt_types::{Amount, Bounded, Canonical as _, Genesis, NetworkId, SignedOperation};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};
use tokio::net::{TcpListener, TcpStream};
use tokio_tungstenite::tungstenite::Message;

pub const DEVELOPMENT: u32 = 1 << 31;

/// The limit against hangs.
pub const LONG: Duration = Duration::from_secs(60);

/// For calls that have to time out.
pub const SHORT: Duration = Duration::from_millis(700);

/// Gives the messages that answer a call, or `None` for the honest answer. A text is sent as it is.
type Script = dyn Fn(&Value) -> Option<Vec<Value>> + Send + Sync;

#[derive(Clone)]
pub struct StandIn {
    pub url: String,
    pub genesis: Digest,
    genesis_reply: Value,
    script: Arc<Script>,
    /// Each call, with the number of its socket.
    calls: Arc<Mutex<Vec<(usize, Value)>>>,
}

impl StandIn {
    pub async fn new(
        script: impl Fn(&Value) -> Option<Vec<Value>> + Send + Sync + 'static,
    ) -> StandIn {
        StandIn::of_network(DEVELOPMENT, script).await
    }

    /// An endpoint in front of `node`. `lie` may return a reply of its own, with a `result` or an
    /// `error`, for a method and its parameters.
    pub async fn before(
        node: &Arc<PayNode>,
        lie: impl Fn(&str, &Value) -> Option<Value> + Send + Sync + 'static,
    ) -> StandIn {
        let node = node.clone();
        StandIn::new(move |call| {
            let (method, params) = (call["method"].as_str().unwrap(), &call["params"]);
            let mut reply = match lie(method, params)
                .ok_or(())
                .or_else(|()| node.call(method, params).map(|result| json!({ "result": result })))
            {
                Ok(reply) => reply,
                Err(CallError::Rpc(error)) => json!({ "error": error }),
                Err(CallError::Lost) => return Some(vec![json!("this ends the socket")]),
            };
            reply["id"] = call["id"].clone();
            Some(vec![reply])
        })
        .await
    }

    pub async fn of_network(
        number: u32,
        script: impl Fn(&Value) -> Option<Vec<Value>> + Send + Sync + 'static,
    ) -> StandIn {
        let committee =
            Bounded::truncated((1..=3).map(|seed| Keys::of([seed; 32]).prove()).collect());
        let file = Genesis::development(
            NetworkId(number),
            0,
            Bounded::truncated(vec![committee]),
            Bounded::default(),
        );
        let zero = Field::from_u64(0);
        let genesis = Digest(*file.hash(&zero, Amount(0), &zero).as_bytes());
        let genesis_reply = json!({
            "hash": genesis.to_hex(), "file": hex::encode(file.to_bytes()), "root": hex::encode(zero.as_bytes()), "supply": "0",
        });
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("ws://{}", listener.local_addr().unwrap());
        let stand_in = StandIn {
            url,
            genesis,
            genesis_reply,
            script: Arc::new(script),
            calls: Arc::default(),
        };
        let server = stand_in.clone();
        tokio::spawn(async move {
            for socket in 0..usize::MAX {
                tokio::spawn(server.clone().serve(socket, listener.accept().await.unwrap().0));
            }
        });
        stand_in
    }

    pub fn connection(&self) -> Connection {
        Connection::new([&self.url]).unwrap()
    }

    /// The parameters of all calls of a method so far.
    pub fn calls(&self, method: &str) -> Vec<Value> {
        let calls = self.calls.lock().unwrap();
        calls
            .iter()
            .filter(|(_, call)| call["method"] == method)
            .map(|(_, call)| call["params"].clone())
            .collect()
    }

    pub fn sockets(&self) -> usize {
        self.calls.lock().unwrap().iter().map(|(socket, _)| socket + 1).max().unwrap_or(0)
    }

    /// Waits until a method has been called so often.
    pub async fn sees(&self, method: &str, count: usize) {
        let look = async {
            while self.calls(method).len() < count {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::time::timeout(LONG, look).await.unwrap();
    }

    async fn serve(self, number: usize, stream: TcpStream) -> Option<()> {
        stream.set_nodelay(true).unwrap();
        let mut socket = tokio_tungstenite::accept_async(stream).await.ok()?;
        loop {
            let call: Value =
                serde_json::from_slice(&socket.next().await?.ok()?.into_data()).ok()?;
            self.calls.lock().unwrap().push((number, call.clone()));
            for message in
                (self.script)(&call).unwrap_or_else(|| vec![result(&call, self.honest(&call))])
            {
                let text = message.as_str().map_or_else(|| message.to_string(), str::to_owned);
                socket.send(Message::text(text)).await.ok()?;
            }
        }
    }

    /// Every method answers its arguments. The registry that it names is another object.
    fn honest(&self, call: &Value) -> Value {
        let (params, time_us) =
            (&call["params"], SystemTime::UNIX_EPOCH.elapsed().unwrap().as_micros().to_string());
        match call["method"].as_str().unwrap() {
            "smt_nodeInfo" => json!({
                "genesis_hash": self.genesis.to_hex(), "address_prefix": "smtdev", "time_us": time_us, "registry": address().to_string(),
            }),
            "smt_getTime" => json!({ "time_us": time_us }),
            "smt_getGenesis" => self.genesis_reply.clone(),
            "smt_readObject" => json!({ "ordinal": "1", "answer": params["arguments"] }),
            "smt_submitOperation" => {
                let operation = submitted(params).operation;
                json!({ "id": operation.id().0.to_hex(), "ordinal": "1", "answer": hex::encode(operation.arguments.to_vec()) })
            }
            _ => json!({}),
        }
    }
}

pub fn submitted(params: &Value) -> SignedOperation {
    let bytes = hex::decode(params["operation"].as_str().unwrap()).unwrap();
    SignedOperation::from_bytes(&bytes, MAX_OPERATION_BYTES).unwrap()
}

pub fn result(call: &Value, result: Value) -> Value {
    json!({ "id": call["id"], "result": result })
}

pub fn error(call: &Value, data: Value) -> Value {
    json!({ "id": call["id"], "error": { "message": "no", "data": data } })
}

/// A reply of [`StandIn::before`] with an error that claims to be permanent and final.
pub fn denial(kind: &str) -> Value {
    json!({ "error": { "message": "no", "data": { "kind": kind, "retryable": false, "final": true } } })
}

/// The reply to `smt_subscribe`, and its first events.
pub fn subscribed(call: &Value, events: impl IntoIterator<Item = Value>) -> Vec<Value> {
    let id = call["id"].to_string();
    let news = |event| json!({ "method": "smt_subscription", "params": { "subscription": id, "event": event } });
    [result(call, json!({ "subscription": id }))]
        .into_iter()
        .chain(events.into_iter().map(news))
        .collect()
}

pub fn address() -> Address {
    Address::new(Prefix::Dev, smt_types::Address::of_object([7; 32]))
}

pub fn object(connection: &Connection) -> SharedObject {
    SharedObject::new(connection, address(), Some(&Key::make()))
}

pub async fn echo(object: &SharedObject, number: u32) -> smt_client::Result<u32> {
    object.change::<(u32,)>(1, &[&number]).await.map(|(number,)| number)
}
