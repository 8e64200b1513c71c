//! Processes a request from its bytes to the bytes of the reply.

use super::caller::Client;
use super::login;
use super::rate::RateLimit;
use super::request::{self, Call, Request};
use super::subscriptions::{Pool, SHORT, Start, Subscriptions};
use super::wills::Wills;
use crate::{getters, viewer};
use futures::FutureExt;
use futures::future::{BoxFuture, join_all};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use smt_api::EventSink;
use smt_api::backend::{Backend, Health, Realm};
use smt_api::check::{self, Check};
use smt_api::config::RpcConfig;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::memory::{Charge, Share};
use smt_api::methods::{
    self, CallSubscribe, CallUnsubscribe, Discover, GetChallenge, MethodDef, MethodRow, Permission, SetLogLevel,
    SetWill,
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
use std::time::{Duration, Instant};

/// Maximum length of an id in bytes.
const ID_BYTES_MAX: usize = 256;

/// A getter or a replay costs a unit of the rate limit for so many microseconds that it runs: about what a query takes.
const UNIT_US: u128 = 50;

/// How long the wills of a connection are retried, and the pause between two tries.
const WILL_PATIENCE: Duration = Duration::from_secs(10);
const WILL_PAUSE: Duration = Duration::from_millis(250);

/// A back end without its type, so that the server is compiled once and not for each back end.
trait Handler: Send + Sync {
    /// Decodes the parameters at once. The result does not borrow `params`.
    fn call<'a>(&'a self, row: &'static MethodRow, params: &str) -> Result<Work<'a, String>, RpcError>;
    fn subscribe<'a>(&'a self, request: Subscribe, sink: EventSink) -> BoxFuture<'a, Result<(), RpcError>>;
    fn submit(&self, operation: HexBytes) -> Work<'_, schema::OperationResult>;
    fn health(&self) -> Health;
    fn realm(&self) -> Realm;
    fn metrics(&self, traffic: TrafficSample) -> BoxFuture<'_, String>;
}

/// The remaining work of a call.
type Work<'a, T> = BoxFuture<'a, Result<T, RpcError>>;

struct Erased<B>(Arc<B>);

macro_rules! handler {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $forwarding:ident, $needs:ident, $params:ty => $reply:ty,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr, $errors:expr, $summary:literal;)*
        }
        server { $($ignored:tt)* }
    ) => {
        impl<B: Backend> Handler for Erased<B> {
            fn call<'a>(&'a self, row: &'static MethodRow, params: &str) -> Result<Work<'a, String>, RpcError> {
                match row.name {
                    $($name => {
                        let params = decode::<$params>(params)?;
                        Ok(Box::pin(async move { encode(&self.0.$call(params).await?) }))
                    })*
                    other => Err(unknown_method(other)),
                }
            }

            fn subscribe<'a>(&'a self, request: Subscribe, sink: EventSink) -> BoxFuture<'a, Result<(), RpcError>> {
                Box::pin(self.0.subscribe(request, sink))
            }

            fn submit(&self, operation: HexBytes) -> Work<'_, schema::OperationResult> {
                Box::pin(self.0.submit_operation(schema::SubmitOperation { operation, timeout_ms: None }))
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
    pub(crate) client: Client,
    /// The memory account of its connection.
    pub(crate) memory: &'a Share,
    /// The connection's subscriptions, if it is a WebSocket.
    pub(crate) subscriptions: Option<&'a Subscriptions>,
    /// Its wills, likewise.
    pub(crate) wills: Option<&'a Wills>,
    /// The address of this machine that it is connected to.
    pub(crate) local: IpAddr,
    /// Whether the request has the node's token.
    pub(crate) admin: bool,
}

/// A reply's text with the memory held for it.
pub(crate) struct Reply {
    pub(crate) text: String,
    /// Empty for texts as short as an error, which are always sent.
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
    /// The reply; none if there were only notifications.
    pub(crate) reply: Option<Reply>,
    /// Subscriptions to start after the reply.
    pub(crate) starts: Vec<Start>,
}

impl Answer {
    /// The answer to a request that has no valid calls.
    pub(crate) fn failed(error: &RpcError) -> Answer {
        Answer { reply: Some(short(failure(error))), starts: Vec::new() }
    }
}

/// A result and the subscription it announces.
type Done = (String, Option<Start>);

/// A running call. It owns its decoded parameters and does not borrow the request.
struct Begun<'a> {
    /// The id as written; none for a notification.
    id: Option<String>,
    /// Length of its parameters in the request.
    bytes: usize,
    work: Result<Work<'a, Done>, RpcError>,
}

/// Processes the requests of one endpoint.
pub(crate) struct Dispatcher {
    handler: Box<dyn Handler>,
    pub(crate) config: RpcConfig,
    rate: RateLimit,
    subscriptions: Pool,
    traffic: Traffic,
    /// Open calls of all WebSockets.
    pub(crate) socket_calls: AtomicUsize,
}

impl Dispatcher {
    pub(crate) fn new<B: Backend>(backend: Arc<B>, config: RpcConfig) -> Dispatcher {
        let (rate, traffic) = (RateLimit::new(&config), Traffic::default());
        let subscriptions = Pool::new(config.subscriptions_max);
        Dispatcher { handler: Box::new(Erased(backend)), rate, subscriptions, traffic, config, socket_calls: 0.into() }
    }

    pub(crate) fn health(&self) -> Health {
        self.handler.health()
    }

    /// All values for `/metrics`. `connections`: number of open ones. `held`: bytes held for clients.
    pub(crate) async fn metrics(&self, connections: usize, held: usize) -> String {
        let traffic = TrafficSample { connections, held, calls: self.traffic.calls(), errors: self.traffic.errors() };
        self.handler.metrics(traffic).await
    }

    /// Answers an HTTP body or a WebSocket message, for which `charge` holds memory. Never fails and never panics:
    /// errors are in the reply.
    pub(crate) async fn process(&self, body: Vec<u8>, mut charge: Charge, caller: Caller<'_>) -> Answer {
        let (calls, is_batch) = match self.parse(&body, caller) {
            Ok(Request::One(call)) => (vec![self.begin(call, caller)], false),
            // Start calls in order, so that payments of one payer stay in seq order.
            Ok(Request::Many { calls, .. }) => (calls.into_iter().map(|call| self.begin(call, caller)).collect(), true),
            Err(error) => {
                self.traffic.failed(error.kind);
                return Answer::failed(&error);
            }
        };
        // Calls may wait for a minute: free the request before.
        drop(body);
        charge.shrink(calls.iter().map(|call| call.bytes).sum());
        if is_batch { self.batch(calls, caller).await } else { self.single(calls, caller).await }
    }

    /// Decodes a request. Errors before the first call cost as much as one call.
    fn parse<'a>(&self, body: &'a [u8], caller: Caller<'_>) -> Result<Request<'a>, RpcError> {
        let free = |error: RpcError| self.pay(caller.client, 1).err().unwrap_or(error);
        let max = self.config.request_bytes_max;
        if body.len() > max {
            return Err(free(body_too_large(body.len(), max)));
        }
        let max = self.config.batch_calls_max;
        let request = request::parse(body, max).map_err(|error| free(malformed(&error)))?;
        if let Request::Many { count, .. } = &request {
            if *count == 0 {
                return Err(free(RpcError::new(ErrorKind::InvalidRequest, "the batch is empty")));
            }
            if *count > max {
                let text = format!("the batch has {count} calls; at most {max} are allowed");
                return Err(free(RpcError::new(ErrorKind::BatchTooLarge, text).with("max", max)));
            }
        }
        Ok(request)
    }

    async fn single(&self, calls: Vec<Begun<'_>>, caller: Caller<'_>) -> Answer {
        let mut answer = Answer::default();
        for call in calls {
            let (reply, start) = self.end(call, caller).await;
            answer.reply = reply;
            answer.starts.extend(start);
        }
        answer
    }

    /// Runs the calls of a batch concurrently.
    async fn batch(&self, calls: Vec<Begun<'_>>, caller: Caller<'_>) -> Answer {
        let outcomes = join_all(calls.into_iter().map(|call| async move {
            let id = call.id.clone();
            (id, self.end(call, caller).await)
        }))
        .await;
        let (mut text, mut charges, mut starts) = (String::from("["), Vec::new(), Vec::new());
        for (id, (reply, start)) in outcomes {
            starts.extend(start);
            let (Some(id), Some(mut reply)) = (id, reply) else { continue };
            if text.len().saturating_add(reply.text.len()) >= self.config.response_bytes_max {
                reply = short(envelope(&id, Err(self.response_too_large())));
            }
            if text.len() > 1 {
                text.push(',');
            }
            text.push_str(&reply.text);
            charges.append(&mut reply.charges);
        }
        text.push(']');
        Answer { reply: (text.len() > 2).then_some(Reply { text, charges }), starts }
    }

    /// Decodes a call and checks whether it is permitted.
    fn begin<'a>(&'a self, call: Option<Call<'_>>, caller: Caller<'a>) -> Begun<'a> {
        let invalid = |text: &str| RpcError::new(ErrorKind::InvalidRequest, text);
        let refuse = |id: Option<String>, text: &str| {
            let error = self.pay(caller.client, 1).err().unwrap_or(invalid(text));
            Begun { id, bytes: 0, work: Err(error) }
        };
        let nameless = Some("null".to_owned());
        let Some(Call { jsonrpc, id, method, params, login }) = call else {
            return refuse(nameless, "a request must be an object with jsonrpc, id, method and params");
        };
        let id = id.map(RawValue::get);
        if id.is_some_and(|id| !id_allowed(id)) {
            return refuse(nameless, "id must be a string, a number or null, of at most 256 bytes");
        }
        let id = id.map(ToOwned::to_owned);
        if jsonrpc.as_ref().and_then(Value::as_str) != Some("2.0") {
            return refuse(id, "jsonrpc must be \"2.0\"");
        }
        let Some(Value::String(method)) = method else {
            return refuse(id, "method must be a string");
        };
        let params = params.map_or("{}", RawValue::get);
        Begun { id, bytes: params.len(), work: self.prepare(&method, params, login, caller) }
    }

    fn prepare<'a>(
        &'a self,
        method: &str,
        params: &str,
        login: Option<Value>,
        caller: Caller<'a>,
    ) -> Result<Work<'a, Done>, RpcError> {
        let Some(row) = methods::find(method) else {
            return self.pay(caller.client, 1).and(Err(unknown_method(method)));
        };
        self.traffic.called(row);
        if self.rate.applies(caller.client) {
            self.pay(caller.client, row.cost_of(params))?;
        }
        if row.permission == Permission::Admin && !caller.admin {
            return Err(unauthorized(row.name));
        }
        let viewer = login.map(|login| self.verify(&login, caller)).transpose()?;
        let work = AssertUnwindSafe(viewer::scope(viewer, self.route(row, params, caller)?)).catch_unwind();
        let limit = Duration::from_millis(u64::from(self.config.call_timeout_ms));
        Ok(Box::pin(async move {
            let (outcome, spent) = getters::timed(tokio::time::timeout(limit, work)).await;
            self.rate.owe(
                caller.client,
                u32::try_from(spent.as_micros() / UNIT_US).unwrap_or(u32::MAX),
                Instant::now(),
            );
            match outcome {
                Ok(Ok(outcome)) => outcome,
                Ok(Err(_panic)) => {
                    tracing::error!(method = row.name, "a method of the JSON-RPC back end panicked");
                    Err(RpcError::new(ErrorKind::Internal, format!("{} has failed with an internal error", row.name)))
                }
                Err(_elapsed) => {
                    let text = format!("{} did not answer within {} ms", row.name, limit.as_millis());
                    Err(RpcError::new(ErrorKind::Timeout, text))
                }
            }
        }))
    }

    fn verify(&self, login: &Value, caller: Caller<'_>) -> Result<Address, RpcError> {
        let text = login.as_str().ok_or_else(|| RpcError::new(ErrorKind::BadLogin, "login must be a string"))?;
        login::verify(text, &self.handler.realm(), &self.config.allowed_hosts, caller.local)
    }

    /// Submits the wills of a connection that has ended. Its client has paid for them already.
    pub(super) async fn execute(&self, wills: &Wills) {
        let wills = wills.take();
        let all = wills.iter().map(|(operation, _)| self.insist(operation)).collect::<Vec<_>>();
        if tokio::time::timeout(WILL_PATIENCE, join_all(all)).await.is_err() {
            tracing::debug!("a will has not run in time");
        }
    }

    async fn insist(&self, operation: &HexBytes) {
        while self.handler.submit(operation.clone()).await.is_err_and(|error| error.retryable) {
            tokio::time::sleep(WILL_PAUSE).await;
        }
    }

    /// Waits for a call's result: a reply, or none for a notification.
    async fn end(&self, call: Begun<'_>, caller: Caller<'_>) -> (Option<Reply>, Option<Start>) {
        let outcome = match call.work {
            Ok(work) => work.await,
            Err(error) => Err(error),
        };
        let outcome = match outcome {
            Ok((result, _)) if result.len() > self.config.response_bytes_max => Err(self.response_too_large()),
            Ok((result, start)) if result.len() > SHORT => {
                caller.memory.take(result.len()).map(|charge| (result, start, vec![charge]))
            }
            outcome => outcome.map(|(result, start)| (result, start, Vec::new())),
        };
        let (result, start, charges) = match outcome {
            Ok((result, start, charges)) => (Ok(result), start, charges),
            Err(error) => {
                self.traffic.failed(error.kind);
                (Err(error), None, Vec::new())
            }
        };
        (call.id.map(|id| Reply { text: envelope(&id, result), charges }), start)
    }

    /// Handles methods of the connection itself, and passes all others to the back end.
    fn route<'a>(
        &'a self,
        row: &'static MethodRow,
        params: &str,
        caller: Caller<'a>,
    ) -> Result<Work<'a, Done>, RpcError> {
        let now = |result: String| Ok(futures::future::ready(Ok((result, None))).boxed());
        match row.name {
            Discover::NAME => {
                decode::<schema::Empty>(params)?;
                now(openrpc::text().to_owned())
            }
            CallSubscribe::NAME => {
                let request = decode::<Subscribe>(params)?;
                let subscriptions = caller.subscriptions.ok_or_else(websocket_only)?;
                let id = subscriptions.reserve(&self.subscriptions, caller.client)?;
                Ok(Box::pin(async move {
                    let (topic, wants_patches) = (request.topic, request.patches.unwrap_or_default());
                    let (sink, source) = EventSink::new(self.config.subscription_queue_max, caller.memory.clone());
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
                let wills = caller.wills.ok_or_else(websocket_only)?;
                now(encode(&wills.set(decode(params)?, &self.handler.realm(), caller.memory)?)?)
            }
            SetLogLevel::NAME => {
                let request = decode::<schema::LogFilter>(params)?;
                let refused = |error: FilterError| RpcError::new(ErrorKind::InvalidParams, error.to_string());
                let before = logging::change(&request.filter).map_err(refused)?;
                tracing::info!(filter = request.filter, before, "changed the log filter");
                now(encode(&schema::LogFilterSet { before })?)
            }
            _ => {
                let work = caller.client.calls(self.handler.call(row, params)?);
                Ok(Box::pin(async move { Ok((work.await?, None)) }))
            }
        }
    }

    /// Charges the cost of a request to its client.
    ///
    /// # Errors
    /// `rate_limited`.
    pub(crate) fn pay(&self, client: Client, cost: u32) -> Result<(), RpcError> {
        self.rate.take(client, cost, Instant::now()).map_err(|wait| {
            let ms = wait.as_millis().saturating_add(1);
            RpcError::new(ErrorKind::RateLimited, format!("too many calls from {}: try again in {ms} ms", client.ip))
                .with("retry_after_ms", ms)
        })
    }

    fn response_too_large(&self) -> RpcError {
        let max = self.config.response_bytes_max;
        RpcError::new(ErrorKind::ResponseTooLarge, format!("the reply is longer than {max} bytes: ask for less"))
            .with("max", max)
    }
}

/// Whether an id is valid: a string, a number or null.
fn id_allowed(id: &str) -> bool {
    id.len() <= ID_BYTES_MAX && (id == "null" || id.starts_with(|first: char| "\"-0123456789".contains(first)))
}

pub(super) fn unknown_method(name: &str) -> RpcError {
    RpcError::new(ErrorKind::UnknownMethod, format!("there is no method {name:.80?}; rpc.discover lists all"))
}

fn unauthorized(method: &str) -> RpcError {
    let text = format!(
        "{method} needs the token in admin.toml of the node's state directory, in the HTTP header Authorization: Bearer TOKEN"
    );
    RpcError::new(ErrorKind::Unauthorized, text)
}

fn websocket_only() -> RpcError {
    RpcError::new(
        ErrorKind::NotAvailable,
        "wills and subscriptions need a WebSocket: connect to / with ws:// instead of http://",
    )
}

pub(crate) fn body_too_large(got: usize, max: usize) -> RpcError {
    RpcError::new(ErrorKind::BodyTooLarge, format!("the request has at least {got} bytes; at most {max} are allowed"))
        .with("max", max)
}

/// Decodes parameters (JSON text) directly into their type.
pub(super) fn decode<P: Check + DeserializeOwned>(params: &str) -> Result<P, RpcError> {
    let invalid = |text: String| RpcError::new(ErrorKind::InvalidParams, text);
    // Only objects: otherwise an array would be decoded as the fields in order.
    let read = if params.starts_with('{') { serde_json::from_str::<P>(params).ok() } else { None };
    let request = match read {
        Some(request) => request,
        None => decode_slowly::<P>(params)?,
    };
    request.check().map_err(invalid)?;
    Ok(request)
}

/// Decodes parameters through a tree, to report what is wrong where.
fn decode_slowly<P: DeserializeOwned>(params: &str) -> Result<P, RpcError> {
    let invalid = |text: String| RpcError::new(ErrorKind::InvalidParams, text);
    let named = match serde_json::from_str(params).map_err(|error| malformed(&error))? {
        named @ Value::Object(_) => named,
        // Calls without parameters may have null.
        Value::Null => json!({}),
        Value::Array(list) if list.is_empty() => json!({}),
        _ => {
            return Err(invalid("params must be an object with parameters by name".into()));
        }
    };
    check::decode_named(named)
}

fn malformed(error: &serde_json::Error) -> RpcError {
    RpcError::new(ErrorKind::MalformedJson, format!("the request is not JSON: {error}"))
}

fn encode<R: Serialize>(reply: &R) -> Result<String, RpcError> {
    serde_json::to_string(reply)
        .map_err(|error| RpcError::new(ErrorKind::Internal, format!("cannot encode the reply: {error}")))
}

/// A JSON-RPC reply with a result that is already JSON.
fn envelope(id: &str, outcome: Result<String, RpcError>) -> String {
    let (name, value) = match outcome {
        Ok(result) => ("result", result),
        Err(error) => ("error", json!(error).to_string()),
    };
    [r#"{"jsonrpc":"2.0","id":"#, id, ",\"", name, "\":", &value, "}"].concat()
}

/// A reply without held memory.
fn short(text: String) -> Reply {
    Reply { text, charges: Vec::new() }
}

/// The reply to a request that has no valid calls.
pub(crate) fn failure(error: &RpcError) -> String {
    envelope("null", Err(error.clone()))
}
