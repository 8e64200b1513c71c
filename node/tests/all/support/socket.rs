//! A WebSocket to an endpoint, for tests without a runtime.

use crate::support::net::LONG;
use futures::{SinkExt as _, StreamExt as _};
use serde_json::{Value, json};
use smt_types::patch::{self, Frame};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};

pub struct Socket {
    stream: WebSocketStream<MaybeTlsStream<tokio::net::TcpStream>>,
    runtime: tokio::runtime::Runtime,
    /// The newest answer of each subscription that gets patches.
    answers: BTreeMap<u64, Vec<u8>>,
    /// Bytes of all messages so far.
    pub received: usize,
    /// Sent with each call.
    pub login: Option<String>,
}

impl Socket {
    pub fn open(url: &str) -> Socket {
        Socket::through_proxy(url, "127.0.0.1")
    }

    /// Connects as a proxy does for the client at this address.
    pub fn through_proxy(url: &str, client: &str) -> Socket {
        let mut request = (url.replace("http://", "ws://") + "/").into_client_request().unwrap();
        request.headers_mut().insert("x-forwarded-for", client.parse().unwrap());
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let stream = runtime.block_on(connect_async(request)).unwrap().0;
        Socket { stream, runtime, answers: BTreeMap::new(), received: 0, login: None }
    }

    pub fn subscribe(url: &str, params: Value) -> Socket {
        let mut socket = Socket::open(url);
        socket.send(1, "smt_subscribe", params);
        socket
    }

    pub fn send(&mut self, id: u64, method: &str, params: Value) {
        let call = json!({ "jsonrpc": "2.0", "id": id, "method": method, "params": params, "login": self.login });
        self.runtime.block_on(self.stream.send(Message::text(call.to_string()))).unwrap();
    }

    /// The next reply or notification, unless nothing comes for so long. A patch becomes a
    /// notification with the whole answer.
    pub fn within(&mut self, limit: Duration) -> Option<Value> {
        loop {
            let message = self
                .runtime
                .block_on(async { tokio::time::timeout(limit, self.stream.next()).await })
                .ok()?;
            let message = message.expect("the connection stays open").unwrap();
            self.received += message.len();
            match message {
                Message::Text(text) => return Some(serde_json::from_str(&text).unwrap()),
                Message::Binary(bytes) => {
                    let frame = Frame::parse(&bytes).unwrap();
                    let answer = self.answers.entry(frame.subscription).or_default();
                    *answer = patch::apply(answer, frame.patch).unwrap();
                    let event = json!({ "ordinal": frame.ordinal.to_string(), "answer": hex::encode(answer) });
                    let (id, more) = (frame.subscription.to_string(), frame.has_more);
                    let params = json!({ "subscription": id, "topic": "answer", "event": event, "more": more });
                    return Some(json!({ "params": params }));
                }
                _ => {}
            }
        }
    }

    pub fn next(&mut self) -> Value {
        self.within(LONG).expect("the endpoint sends more")
    }
}
