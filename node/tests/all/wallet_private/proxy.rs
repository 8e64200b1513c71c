//! An endpoint in front of a node. It records all requests and replies, and lies when told to.

use crate::bad_input::post;
use crate::support::net::Endpoint;
use serde_json::Value;
use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

/// Makes the reply to a request. Its second argument passes the request on, and returns the node's reply.
type Lie = Arc<dyn Fn(&Value, &dyn Fn() -> Value) -> Value + Send + Sync>;

pub struct Proxy {
    pub url: String,
    node_url: String,
    lie: Mutex<Option<(&'static str, Lie)>>,
    seen: Mutex<Vec<(Value, Value)>>,
}

impl Proxy {
    pub fn before(node: &Endpoint) -> Arc<Proxy> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let node_url = node.client.url().to_owned();
        let proxy = Arc::new(Proxy { url, node_url, lie: Mutex::default(), seen: Mutex::default() });
        let shared = proxy.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let proxy = shared.clone();
                std::thread::spawn(move || proxy.serve(&stream));
            }
        });
        proxy
    }

    pub fn lie(&self, method: &'static str, lie: impl Fn(&Value, &dyn Fn() -> Value) -> Value + Send + Sync + 'static) {
        *self.lie.lock().unwrap() = Some((method, Arc::new(lie)));
    }

    pub fn be_honest(&self) {
        *self.lie.lock().unwrap() = None;
    }

    /// All requests so far, with their replies.
    pub fn seen(&self) -> Vec<(Value, Value)> {
        self.seen.lock().unwrap().clone()
    }

    pub fn forward(&self, request: &Value) -> Value {
        serde_json::from_str(&post(&self.node_url, "", request.to_string().as_bytes()).1).unwrap()
    }

    fn serve(&self, mut stream: &TcpStream) -> io::Result<()> {
        let mut reader = BufReader::new(stream);
        let head = reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty());
        let length = head.filter_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok()).last();
        let request: Value = serde_json::from_reader(reader.take(length.unwrap_or(0)))?;
        let lie = self.lie.lock().unwrap().clone().filter(|(method, _)| request["method"] == *method);
        let mut reply =
            lie.map_or_else(|| self.forward(&request), |(_, lie)| lie(&request, &|| self.forward(&request)));
        reply["id"] = request["id"].clone();
        let body = reply.to_string();
        self.seen.lock().unwrap().push((request, reply));
        write!(stream, "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len())
    }
}
