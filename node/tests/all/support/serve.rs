//! Stand-ins for an endpoint, which answer JSON-RPC calls on WebSockets.

use super::paynode::{CallError, PayNode};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::{Value, json};
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use tokio_tungstenite::tungstenite::{Message, accept};

/// Serves a node on a free port until the process ends, and returns the URL.
pub fn serve(node: &Arc<PayNode>) -> String {
    let node = node.clone();
    serve_with(move |request| reply(&node, request))
}

/// The same with a function that makes the reply to each request. If it returns `None`, the
/// connection closes without a reply.
pub fn serve_with(reply: impl Fn(&Value) -> Option<Value> + Send + Sync + 'static) -> String {
    format!("http://127.0.0.1:{}", listen(move |stream| _ = answer(stream, &reply)))
}

/// Serves a node over TLS, with a certificate for localhost of the authority in
/// `tests/vectors/tls/ca.pem`.
pub fn serve_tls(node: &Arc<PayNode>) -> String {
    let certificate =
        CertificateDer::from_pem_slice(include_bytes!("../../vectors/tls/server.pem")).unwrap();
    let key =
        PrivateKeyDer::from_pem_slice(include_bytes!("../../vectors/tls/server.key")).unwrap();
    #[allow(deprecated, reason = "the workspace uses ring")]
    let config =
        ServerConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![certificate], key)
            .unwrap();
    let config = Arc::new(config);
    let secured =
        move |stream| StreamOwned::new(ServerConnection::new(config.clone()).unwrap(), stream);
    let node = node.clone();
    format!(
        "https://localhost:{}",
        listen(move |stream| _ = answer(secured(stream), |request| reply(&node, request)))
    )
}

fn listen(serve: impl Fn(TcpStream) + Send + Sync + 'static) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (port, serve) = (listener.local_addr().unwrap().port(), Arc::new(serve));
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let serve = serve.clone();
            std::thread::spawn(move || serve(stream));
        }
    });
    port
}

fn answer(stream: impl Read + Write, reply: impl Fn(&Value) -> Option<Value>) -> Option<()> {
    let mut socket = accept(stream).ok()?;
    loop {
        let request = serde_json::from_slice::<Value>(&socket.read().ok()?.into_data()).ok()?;
        let mut message = reply(&request)?;
        message["id"] = request["id"].clone();
        socket.send(Message::text(message.to_string())).ok()?;
    }
}

/// Returns what `node` answers to `request`, or `None` if the reply is lost.
pub fn reply(node: &PayNode, request: &Value) -> Option<Value> {
    match node.call(request["method"].as_str().unwrap(), &request["params"]) {
        Ok(result) => Some(json!({ "jsonrpc": "2.0", "result": result })),
        Err(CallError::Rpc(error)) => Some(json!({ "jsonrpc": "2.0", "error": error })),
        Err(CallError::Lost) => None,
    }
}
