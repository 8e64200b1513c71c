//! A WebSocket to an endpoint, for tests without a runtime.

use crate::support::net::LONG;
use futures::{SinkExt as _, StreamExt as _};
use serde_json::{Value, json};
use std::time::Duration;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};

pub struct Socket {
    stream: WebSocketStream<MaybeTlsStream<tokio::net::TcpStream>>,
    runtime: tokio::runtime::Runtime,
}

impl Socket {
    pub fn open(url: &str) -> Socket {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let stream = runtime.block_on(connect_async(url.replace("http://", "ws://") + "/")).unwrap().0;
        Socket { stream, runtime }
    }

    pub fn subscribe(url: &str, params: Value) -> Socket {
        let mut socket = Socket::open(url);
        socket.send(1, "smt_subscribe", params);
        socket
    }

    pub fn send(&mut self, id: u64, method: &str, params: Value) {
        let call = json!({ "jsonrpc": "2.0", "id": id, "method": method, "params": params });
        self.runtime.block_on(self.stream.send(Message::text(call.to_string()))).unwrap();
    }

    /// The next reply or notification, unless nothing comes for so long.
    pub fn within(&mut self, limit: Duration) -> Option<Value> {
        loop {
            let message =
                self.runtime.block_on(async { tokio::time::timeout(limit, self.stream.next()).await }).ok()?;
            if let Message::Text(text) = message.expect("the connection stays open").unwrap() {
                return Some(serde_json::from_str(&text).unwrap());
            }
        }
    }

    pub fn next(&mut self) -> Value {
        self.within(LONG).expect("the endpoint sends more")
    }
}
