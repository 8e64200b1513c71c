//! Processes a JSON-RPC request, from the bytes of its body to the bytes of the reply.
//!
//! The HTTP server and the WebSocket connections pass their requests here. A request is one call or
//! a JSON-RPC batch of calls. Most calls go on to the *back end*, the node's services. The method
//! table in `smt-api` has a `MethodRow` for each method, with its name, price and permission.
//!
//! Two limits protect the node. Each call's price counts against the client's rate limit. The
//! request and the reply count against the client's memory limit: a `Charge` reserves their memory
//! until it is dropped.
//!
//! A *will* is an operation that a WebSocket client has deposited, for the node to submit when the
//! connection ends.

use super::login;
use super::request::{self, Call, Request};
use super::subscriptions::{Start, Subscriptions};
use super::wills::Wills;
use crate::clients::{Budget, Client, Clients};
use crate::context::{Context, after};
use futures::FutureExt;
use futures::future::{BoxFuture, join_all};
use serde::Serialize;
use serde_json::json;
use serde_json::value::RawValue;
use smt_api::EventSink;
use smt_api::backend::{Backend, Health, Realm};
use smt_api::check::decode;
use smt_api::config::RpcConfig;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::memory::{CALL_BYTES, Charge};
use smt_api::methods::{
    self, CallFaucet, CallSubscribe, CallUnsubscribe, Discover, GetChallenge, MethodDef, MethodRow,
    Permission, SetLogLevel, SetWill,
};
use smt_api::schema::{self, Subscribe};
use smt_api::traffic::{Traffic, TrafficSample};
use smt_api::wire::HexBytes;
use smt_api::{for_each_method, openrpc};
use smt_base::logging::{self, FilterError};
use smt_types::Address;
use std::net::IpAddr;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

/// The maximum length of a call's JSON-RPC id, in bytes.
const ID_BYTES_MAX: usize = 256;

/// How long the node keeps trying to submit the wills of a closed connection.
const WILL_TIMEOUT: Duration = Duration::from_secs(10);
/// The pause between two attempts to submit a will.
const WILL_PAUSE: Duration = Duration::from_millis(250);

/// A type-erased back end, so that the server is compiled once and not for each back end.
trait Handler: Send + Sync {
    /// Decodes the parameters immediately, and returns the rest of the call as a future that does
    /// not borrow `params`.
    fn call<'a>(
        &'a self,
        row: &'static MethodRow,
        params: &str,
    ) -> Result<Work<'a, String>, RpcError>;
    /// Starts a subscription that sends its events to `sink`.
    fn subscribe<'a>(
        &'a self,
        request: Subscribe,
        sink: EventSink,
    ) -> BoxFuture<'a, Result<(), RpcError>>;
    /// Submits a signed operation, and waits for its outcome.
    fn submit(&self, operation: HexBytes) -> Work<'_, schema::OperationResult>;
    /// Returns whether the node is alive and ready.
    fn health(&self) -> Health;
    /// Returns the network's identity, the node's identity and the time, against which logins and
    /// wills are checked.
    fn realm(&self) -> Realm;
    /// Returns the text of `/metrics`, including the endpoint's own counters in `traffic`.
    fn metrics(&self, traffic: TrafficSample) -> BoxFuture<'_, String>;
}

/// The remaining work of a call.
type Work<'a, T> = BoxFuture<'a, Result<T, RpcError>>;

/// Adapts a concrete back end to `Handler`.
struct Erased<B>(Arc<B>);

/// Implements `Handler`, with one match arm for each back-end method in the method table.
macro_rules! handler {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $home:ident $(($field:ident))?,
              $forwarding:ident, $needs:ident, $params:ty => $reply:ty $(as $verified:ident)?,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr,
              $errors:expr, $summary:literal;)*
        }
        server { $($ignored:tt)* }
    ) => {
        impl<B: Backend> Handler for Erased<B> {
            fn call<'a>(
                &'a self,
                row: &'static MethodRow,
                params: &str
            ) -> Result<Work<'a, String>, RpcError> {
                match row.name {
                    $($name => {
                        let params = decode::<$params>(params)?;
                        Ok(Box::pin(async move { encode(&self.0.$call(params).await?) }))
                    })*
                    other => Err(unknown_method(other)),
                }
            }

            fn subscribe<'a>(
                &'a self,
                request: Subscribe,
                sink: EventSink
            ) -> BoxFuture<'a, Result<(), RpcError>> {
                Box::pin(self.0.subscribe(request, sink))
            }

            fn submit(&self, operation: HexBytes) -> Work<'_, schema::OperationResult> {
                Box::pin(self.0.submit_operation(
                    schema::SubmitOperation { operation, timeout_ms: None }
                ))
            }

            fn realm(&self) -> Realm {
                self.0.realm()
            }

            fn health(&self) -> Health {
                self.0.health()
            }

            fn metrics(&self, traffic: TrafficSample) -> BoxFuture<'_, String> {
                Box::pin(self.0.metrics(traffic))
            }
        }
    };
}
for_each_method!(handler);

/// The source of a request.
#[derive(Clone, Copy)]
pub(crate) struct Caller<'a> {
    /// The client.
    pub(crate) client: &'a Client,
    /// The connection's subscriptions, if it is a WebSocket.
    pub(crate) subscriptions: Option<&'a Subscriptions>,
    /// The connection's wills, if it is a WebSocket.
    pub(crate) wills: Option<&'a Wills>,
    /// The address of this machine that the client has connected to.
    pub(crate) local: IpAddr,
    /// Whether the request carries the node's admin token.
    pub(crate) admin: bool,
}

/// A reply's text with the memory held for it.
pub(crate) struct Reply {
    pub(crate) text: String,
    /// The memory charged for the text. An error that refuses a whole request is not charged,
    /// because it is short and a connection has few requests at a time.
    pub(crate) charges: Vec<Charge>,
}

impl AsRef<[u8]> for Reply {
    fn as_ref(&self) -> &[u8] {
        self.text.as_bytes()
    }
}

/// The result of a request.
#[derive(Default)]
pub(crate) struct Answer {
    /// The reply, or `None` if all calls were notifications (calls without an id).
    pub(crate) reply: Option<Reply>,
    /// Subscriptions to start after the reply.
    pub(crate) starts: Vec<Start>,
}

impl Answer {
    /// Creates the answer to a request that has no valid calls.
    pub(crate) fn failed(error: &RpcError) -> Answer {
        Answer { reply: Some(uncharged_reply(failure(error))), starts: Vec::new() }
    }
}

/// A call's result as JSON, and the subscription to start if the call has created one.
type CallResult = (String, Option<Start>);

/// A call that is ready to run, or has been refused. It owns its decoded parameters and does not
/// borrow the request.
struct PreparedCall<'a> {
    /// The id as written; none for a notification.
    id: Option<String>,
    /// The method's row in the method table, or `None` if the call names no known method.
    row: Option<&'static MethodRow>,
    /// The future that runs the call, or the reason why the call was refused.
    work: Result<Work<'a, CallResult>, RpcError>,
}

/// Processes the requests of one endpoint.
pub(crate) struct Dispatcher {
    handler: Box<dyn Handler>,
    pub(crate) config: RpcConfig,
    pub(crate) clients: Arc<Clients>,
    /// Counts calls and errors for the metrics.
    pub(crate) traffic: Traffic,
    /// The number of open calls on all WebSockets together.
    pub(crate) socket_calls: AtomicUsize,
}

impl Dispatcher {
    pub(crate) fn new<B: Backend>(backend: Arc<B>, config: RpcConfig) -> Dispatcher {
        let (clients, traffic) = (Clients::new(&config), Traffic::default());
        Dispatcher {
            handler: Box::new(Erased(backend)),
            clients,
            traffic,
            config,
            socket_calls: 0.into(),
        }
    }

    pub(crate) fn health(&self) -> Health {
        self.handler.health()
    }

    /// Returns the text of `/metrics`. `connections` is the number of open connections.
    pub(crate) async fn metrics(&self, connections: usize) -> String {
        let (held, charged) = (self.clients.memory.used(), self.clients.charged());
        let (calls, errors) = (self.traffic.calls(), self.traffic.errors());
        self.handler.metrics(TrafficSample { connections, held, charged, calls, errors }).await
    }

    /// Answers an HTTP body or a WebSocket message. `charge` is the memory reserved for `body`.
    /// This never fails and never panics, because all errors become part of the reply.
    pub(crate) async fn process(
        &self,
        body: Vec<u8>,
        mut charge: Charge,
        caller: Caller<'_>,
    ) -> Answer {
        let (calls, is_batch) = match self.parse(&body, caller) {
            Ok(Request::One(call)) => (vec![call], false),
            Ok(Request::Many { calls, .. }) => (calls, true),
            Err(error) => return self.refuse(None, &error),
        };
        let mut for_calls = match caller.client.memory.take(calls.len().saturating_mul(CALL_BYTES))
        {
            Ok(charge) => charge,
            Err(error) => {
                return self.refuse(calls.iter().flatten().next().filter(|_| !is_batch), &error);
            }
        };
        // Calls may wait for a minute, so the body is freed before they run. Keep charging only for
        // the decoded parameters, which take about as much memory as their text.
        charge.shrink(
            calls
                .iter()
                .flatten()
                .filter_map(|call| call.params)
                .map(|params| params.get().len())
                .sum(),
        );
        // Calls start in order, so that payments of one payer stay in seq order.
        let calls: Vec<PreparedCall<'_>> =
            calls.into_iter().map(|call| self.begin(call, caller)).collect();
        drop(body);
        let mut answer = if is_batch {
            self.run_batch(calls, caller).await
        } else {
            self.run_single(calls, caller).await
        };
        if let Some(reply) = &mut answer.reply {
            // Keep as much of the calls' reservation as the reply needs, until the reply is sent.
            for_calls.shrink(reply.text.len());
            reply.charges.push(for_calls);
        }
        answer
    }

    /// Refuses a whole request. If the request is a single `call`, the reply carries that call's
    /// id.
    fn refuse(&self, call: Option<&Call<'_>>, error: &RpcError) -> Answer {
        self.traffic.failed(error.kind);
        let id = call.and_then(|call| call.id).map(RawValue::get).filter(|id| id_allowed(id));
        Answer {
            reply: Some(uncharged_reply(envelope(id.unwrap_or("null"), Err(error.clone())))),
            starts: Vec::new(),
        }
    }

    /// Parses a request into its calls. A request that is rejected as a whole costs the client as
    /// much as one call.
    fn parse<'a>(&self, body: &'a [u8], caller: Caller<'_>) -> Result<Request<'a>, RpcError> {
        let pay_and_refuse = |error: RpcError| caller.client.pay(1).err().unwrap_or(error);
        let max = self.config.request_bytes_max;
        if body.len() > max {
            return Err(pay_and_refuse(body_too_large(body.len(), max)));
        }
        let max = self.config.batch_calls_max;
        let request =
            request::parse(body, max).map_err(|error| pay_and_refuse(malformed(&error)))?;
        if let Request::Many { count, .. } = &request {
            if *count == 0 {
                return Err(pay_and_refuse(RpcError::new(
                    ErrorKind::InvalidRequest,
                    "the batch is empty",
                )));
            }
            if *count > max {
                let text = format!("the batch has {count} calls; at most {max} are allowed");
                return Err(pay_and_refuse(
                    RpcError::new(ErrorKind::BatchTooLarge, text).with("max", max),
                ));
            }
        }
        Ok(request)
    }

    /// Runs a request that is not a batch. `calls` has exactly one element.
    async fn run_single(&self, calls: Vec<PreparedCall<'_>>, caller: Caller<'_>) -> Answer {
        let mut answer = Answer::default();
        for call in calls {
            let (reply, start) = self.finish(call, caller).await;
            answer.reply = reply;
            answer.starts.extend(start);
        }
        answer
    }

    /// Runs the calls of a batch concurrently, and joins their replies into a JSON array. A reply
    /// that would make the array too long is replaced by an error.
    async fn run_batch(&self, calls: Vec<PreparedCall<'_>>, caller: Caller<'_>) -> Answer {
        let outcomes = join_all(calls.into_iter().map(|call| async move {
            let id = call.id.clone();
            (id, self.finish(call, caller).await)
        }))
        .await;
        let (mut text, mut charges, mut starts) = (String::from("["), Vec::new(), Vec::new());
        for (id, (reply, start)) in outcomes {
            starts.extend(start);
            let (Some(id), Some(mut reply)) = (id, reply) else { continue };
            if text.len().saturating_add(reply.text.len()) >= self.config.response_bytes_max {
                reply = uncharged_reply(envelope(&id, Err(self.response_too_large())));
            }
            if text.len() > 1 {
                text.push(',');
            }
            text.push_str(&reply.text);
            charges.append(&mut reply.charges);
        }
        text.push(']');
        text.shrink_to_fit();
        Answer { reply: (text.len() > 2).then_some(Reply { text, charges }), starts }
    }

    /// Validates a call's JSON-RPC fields, and prepares the call to run. `call` is `None` if the
    /// client has sent something other than a JSON object. Invalid calls also count against the
    /// rate limit.
    fn begin<'a>(&'a self, call: Option<Call<'_>>, caller: Caller<'a>) -> PreparedCall<'a> {
        let invalid = |text: &str| RpcError::new(ErrorKind::InvalidRequest, text);
        let refuse = |id: Option<String>, text: &str| {
            let error = caller.client.pay(1).err().unwrap_or(invalid(text));
            PreparedCall { id, row: None, work: Err(error) }
        };
        let null_id = Some("null".to_owned());
        let Some(Call { jsonrpc, id, method, params, login }) = call else {
            return refuse(
                null_id,
                "a request must be an object with jsonrpc, id, method and params",
            );
        };
        let id = id.map(RawValue::get);
        if id.is_some_and(|id| !id_allowed(id)) {
            return refuse(null_id, "id must be a string, a number or null, of at most 256 bytes");
        }
        let id = id.map(ToOwned::to_owned);
        if request::string(jsonrpc).as_deref() != Some("2.0") {
            return refuse(id, "jsonrpc must be \"2.0\"");
        }
        let Some(method) = request::string(method) else {
            return refuse(id, "method must be a string");
        };
        let row = methods::find(&method);
        let work = match row {
            Some(row) => self.prepare(row, params.map_or("{}", RawValue::get), login, caller),
            None => caller.client.pay(1).and(Err(unknown_method(&method))),
        };
        PreparedCall { id, row, work }
    }

    /// Charges a call's price, checks its permission and its login, and returns the future that
    /// runs it. That future turns a panic or a timeout into an error.
    fn prepare<'a>(
        &'a self,
        row: &'static MethodRow,
        params: &str,
        login: Option<&RawValue>,
        caller: Caller<'a>,
    ) -> Result<Work<'a, CallResult>, RpcError> {
        self.traffic.called(row);
        let params = row.by_name(params);
        // A *free* client is exempt from the rate limit.
        if !caller.client.is_free {
            caller.client.pay(params.as_ref().map_or(row.cost, |params| row.cost_of(params)))?;
        }
        if row.permission == Permission::Admin && !caller.admin {
            return Err(unauthorized(row.name));
        }
        let viewer = login.map(|login| self.verify_login(login, caller)).transpose()?;
        // This is the default deadline. A method that has a `timeout_ms` parameter replaces it.
        let deadline = Some(after(Duration::from_millis(schema::TIMEOUT_MS_DEFAULT.into())));
        let context = Context { viewer, payer: caller.client.paying(Budget::Calls), deadline };
        let work =
            AssertUnwindSafe(context.scope(self.route(row, &params?, caller)?)).catch_unwind();
        let limit = Duration::from_millis(u64::from(self.config.call_timeout_ms));
        Ok(Box::pin(async move {
            match tokio::time::timeout(limit, work).await {
                Ok(Ok(outcome)) => outcome,
                Ok(Err(_panic)) => {
                    tracing::error!(
                        method = row.name,
                        "a method of the JSON-RPC back end panicked"
                    );
                    Err(RpcError::new(
                        ErrorKind::Internal,
                        format!("{} has failed with an internal error", row.name),
                    ))
                }
                Err(_elapsed) => {
                    let text =
                        format!("{} did not answer within {} ms", row.name, limit.as_millis());
                    Err(unknown_outcome(row, text))
                }
            }
        }))
    }

    pub(super) fn genesis_hash(&self) -> smt_types::Digest {
        self.handler.realm().genesis_hash
    }

    /// Verifies the `login` field of a call, and returns the address of the key that signed it.
    fn verify_login(&self, login: &RawValue, caller: Caller<'_>) -> Result<Address, RpcError> {
        let text = request::string(Some(login))
            .ok_or_else(|| RpcError::new(ErrorKind::BadLogin, "login must be a string"))?;
        login::verify(&text, &self.handler.realm(), &self.config.allowed_hosts, caller.local)
    }

    /// Submits the wills of a connection that has ended. The client paid the fixed price of a call
    /// when it deposited each will. The CPU time and memory for submitting them are still charged
    /// to the client.
    pub(super) async fn submit_wills(&self, wills: &Wills, client: &Client) {
        let wills = wills.take();
        let all = wills
            .iter()
            .map(|(operation, _)| self.submit_with_retries(operation))
            .collect::<Vec<_>>();
        let context = Context { viewer: None, payer: client.paying(Budget::Calls), deadline: None };
        if tokio::time::timeout(WILL_TIMEOUT, context.scope(join_all(all))).await.is_err() {
            tracing::debug!("a will has not run in time");
        }
    }

    /// Submits a will until it succeeds or fails permanently. The caller enforces the time limit.
    async fn submit_with_retries(&self, operation: &HexBytes) {
        while self.handler.submit(operation.clone()).await.is_err_and(|error| error.retryable) {
            tokio::time::sleep(WILL_PAUSE).await;
        }
    }

    /// Waits for a call to finish. Returns its reply, unless it is a notification, and the
    /// subscription to start, if any.
    ///
    /// The memory reserved for the call covers a short reply. A long reply is charged separately,
    /// whether it is a result or an error.
    async fn finish(
        &self,
        call: PreparedCall<'_>,
        caller: Caller<'_>,
    ) -> (Option<Reply>, Option<Start>) {
        let outcome = match call.work {
            Ok(work) => work.await,
            Err(error) => Err(error),
        };
        let (result, start) = match outcome {
            Ok((result, _)) if result.len() > self.config.response_bytes_max => {
                (Err(self.response_too_large()), None)
            }
            Ok((result, start)) => (Ok(result), start),
            Err(error) => (Err(error), None),
        };
        let result = result.inspect_err(|error| self.traffic.failed(error.kind));
        let Some(id) = call.id else { return (None, start) };
        let text = envelope(&id, result);
        let error = match (text.len() > CALL_BYTES)
            .then(|| caller.client.memory.take(text.len()))
            .transpose()
        {
            Ok(charge) => {
                return (Some(Reply { text, charges: charge.into_iter().collect() }), start);
            }
            // There is no memory for the reply. A write has already run, so its error must not
            // suggest that the call was refused.
            Err(error) => match call.row.filter(|row| row.permission == Permission::Write) {
                Some(row) => unknown_outcome(
                    row,
                    format!("the call has run, but its reply was dropped: {}", error.message),
                ),
                None => error,
            },
        };
        self.traffic.failed(error.kind);
        (Some(uncharged_reply(envelope(&id, Err(error)))), None)
    }

    /// Decodes a call's parameters, and returns the future that produces its result. The endpoint
    /// itself handles discovery, subscriptions, login challenges, wills and the log level. All
    /// other methods go to the back end.
    fn route<'a>(
        &'a self,
        row: &'static MethodRow,
        params: &str,
        caller: Caller<'a>,
    ) -> Result<Work<'a, CallResult>, RpcError> {
        let now = |result: String| Ok(futures::future::ready(Ok((result, None))).boxed());
        match row.name {
            Discover::NAME => {
                decode::<schema::Empty>(params)?;
                now(openrpc::text().to_owned())
            }
            CallSubscribe::NAME => {
                let request = decode::<Subscribe>(params)?;
                let subscriptions = caller.subscriptions.ok_or_else(websocket_only)?;
                let id =
                    subscriptions.reserve(self.config.subscriptions_max, &caller.client.memory)?;
                Ok(Box::pin(async move {
                    let (topic, wants_patches) =
                        (request.topic, request.patches.unwrap_or_default());
                    let (memory, outlet) =
                        (caller.client.memory.clone(), subscriptions.outlet.clone());
                    // These are the two ends of the subscription's queue. The connection's `outlet`
                    // is a lock that keeps answers together if they change together.
                    let (sink, source) =
                        EventSink::new(self.config.subscription_queue_max, memory, outlet);
                    if let Err(error) = self.handler.subscribe(request, sink).await {
                        subscriptions.remove(id);
                        return Err(error);
                    }
                    let reply = encode(&schema::Subscribed { subscription: id.to_string() })?;
                    Ok((reply, Some(Start { id, topic, wants_patches, source })))
                }))
            }
            CallUnsubscribe::NAME => {
                let request = decode::<schema::Unsubscribe>(params)?;
                let subscriptions = caller.subscriptions.ok_or_else(websocket_only)?;
                let removed = request.subscription.parse().is_ok_and(|id| subscriptions.remove(id));
                now(encode(&schema::Unsubscribed { removed })?)
            }
            GetChallenge::NAME => {
                decode::<schema::Empty>(params)?;
                now(encode(&login::challenge(&self.handler.realm()))?)
            }
            SetWill::NAME => {
                // Deposit, replace or withdraw a will, and reply with the number of wills.
                let wills = caller.wills.ok_or_else(websocket_only)?;
                now(encode(&wills.set(
                    decode(params)?,
                    &self.handler.realm(),
                    &caller.client.memory,
                )?)?)
            }
            SetLogLevel::NAME => {
                let request = decode::<schema::LogFilter>(params)?;
                let refused =
                    |error: FilterError| RpcError::new(ErrorKind::InvalidParams, error.to_string());
                let before = logging::change(&request.filter).map_err(refused)?;
                tracing::info!(filter = request.filter, before, "changed the log filter");
                now(encode(&schema::LogFilterSet { before })?)
            }
            _ => {
                let work = self.handler.call(row, params)?;
                Ok(Box::pin(async move { Ok((work.await?, None)) }))
            }
        }
    }

    /// Returns the error that replaces a reply which exceeds the configured size limit.
    fn response_too_large(&self) -> RpcError {
        let max = self.config.response_bytes_max;
        RpcError::new(
            ErrorKind::ResponseTooLarge,
            format!("the reply is longer than {max} bytes: ask for less"),
        )
        .with("max", max)
    }
}

/// Returns whether `id`, which is JSON text, is a string, a number or null, and is not too long.
fn id_allowed(id: &str) -> bool {
    id.len() <= ID_BYTES_MAX
        && (id == "null" || id.starts_with(|first: char| "\"-0123456789".contains(first)))
}

/// Returns the error for a method name that the endpoint does not know.
pub(super) fn unknown_method(name: &str) -> RpcError {
    RpcError::new(
        ErrorKind::UnknownMethod,
        format!("there is no method {name:.80?}; rpc.discover lists all"),
    )
}

/// Returns the error for a call that may have taken effect. It is retryable for every method but
/// the faucet, where each call makes a new payment.
fn unknown_outcome(row: &MethodRow, text: String) -> RpcError {
    RpcError::new(ErrorKind::Timeout, text).retryable(row.name != CallFaucet::NAME)
}

/// Returns the error for an admin method that was called without a valid admin token.
fn unauthorized(method: &str) -> RpcError {
    let text = format!(
        "{method} needs the token in admin.toml of the node's state directory, in the HTTP header \
         Authorization: Bearer TOKEN"
    );
    RpcError::new(ErrorKind::Unauthorized, text)
}

/// Returns the error for a method that needs a WebSocket, but was called over plain HTTP.
fn websocket_only() -> RpcError {
    RpcError::new(
        ErrorKind::NotAvailable,
        "wills and subscriptions need a WebSocket: connect to / with ws:// instead of http://",
    )
}

/// Returns the error for an oversized request, of which `got` bytes have been read.
pub(crate) fn body_too_large(got: usize, max: usize) -> RpcError {
    RpcError::new(
        ErrorKind::BodyTooLarge,
        format!("the request has at least {got} bytes; at most {max} are allowed"),
    )
    .with("max", max)
}

fn malformed(error: &serde_json::Error) -> RpcError {
    RpcError::new(ErrorKind::MalformedJson, format!("the request is not JSON: {error}"))
}

/// Serialises a method's result as JSON.
fn encode<R: Serialize>(reply: &R) -> Result<String, RpcError> {
    serde_json::to_string(reply).map_err(|error| {
        RpcError::new(ErrorKind::Internal, format!("cannot encode the reply: {error}"))
    })
}

/// Builds a JSON-RPC response object. `id` and the result are already JSON text.
fn envelope(id: &str, outcome: Result<String, RpcError>) -> String {
    let (name, value) = match outcome {
        Ok(result) => ("result", result),
        Err(error) => ("error", json!(error).to_string()),
    };
    [r#"{"jsonrpc":"2.0","id":"#, id, ",\"", name, "\":", &value, "}"].concat()
}

/// Wraps a short text as a reply for which no memory is charged.
fn uncharged_reply(text: String) -> Reply {
    Reply { text, charges: Vec::new() }
}

/// Returns the text of an error reply with a null id, for a request that has no valid calls.
pub(crate) fn failure(error: &RpcError) -> String {
    envelope("null", Err(error.clone()))
}
