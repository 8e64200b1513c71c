//! An endpoint in front of a node. It records all requests and replies, and lies when told to.

use crate::bad_input::post;
use crate::support::net::Endpoint;
use crate::support::serve::serve_with;
use serde_json::Value;
use std::sync::{Arc, Mutex, Weak};

/// Makes the reply to a request. Its second argument passes the request on, and returns the node's
/// reply.
type Lie = Arc<dyn Fn(&Value, &dyn Fn() -> Value) -> Value + Send + Sync>;

pub struct Proxy {
    pub url: String,
    node_url: String,
    lie: Mutex<Option<(&'static str, Lie)>>,
    seen: Mutex<Vec<(Value, Value)>>,
}

impl Proxy {
    pub fn before(node: &Endpoint) -> Arc<Proxy> {
        Arc::new_cyclic(|proxy: &Weak<Proxy>| {
            let proxy = proxy.clone();
            let url = serve_with(move |request| Some(proxy.upgrade()?.reply(request)));
            Proxy {
                url,
                node_url: node.client.url().to_owned(),
                lie: Mutex::default(),
                seen: Mutex::default(),
            }
        })
    }

    pub fn lie(
        &self,
        method: &'static str,
        lie: impl Fn(&Value, &dyn Fn() -> Value) -> Value + Send + Sync + 'static,
    ) {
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

    fn reply(&self, request: &Value) -> Value {
        let lie =
            self.lie.lock().unwrap().clone().filter(|(method, _)| request["method"] == *method);
        let reply = lie.map_or_else(
            || self.forward(request),
            |(_, lie)| lie(request, &|| self.forward(request)),
        );
        self.seen.lock().unwrap().push((request.clone(), reply.clone()));
        reply
    }
}
