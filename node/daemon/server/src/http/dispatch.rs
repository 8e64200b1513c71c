//! Processes a JSON-RPC request, from the bytes of its body to the bytes of the reply.
//!
//! Most calls go on to the [`Backend`]. Each call's price counts against the client's rate limit,
//! and the request and the reply against its memory limit.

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
    self, CallFaucet, CallSubscribe, CallUnsubscribe, Discover, GetChallenge, MethodDef,
    MethodSpec, Permission, SetLogLevel, SetWill,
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

const ID_BYTES_MAX: usize = 256;

const WILL_TIMEOUT: Duration = Duration::from_secs(10);
const WILL_PAUSE: Duration = Duration::from_millis(250);

/// A type-erased back end, so that the server is compiled once and not for each back end.
trait Handler: Send + Sync {
    /// Decodes the parameters immediately, and returns the rest of the call as a future that does
    /// not borrow `params`.
    fn call<'a>(
        &'a self,
        spec: &'static MethodSpec,
        params: &str,
    ) -> Result<Work<'a, String>, RpcError>;
    fn subscribe<'a>(
        &'a self,
        request: Subscribe,
        sink: EventSink,
    ) -> BoxFuture<'a, Result<(), RpcError>>;
    fn submit(&self, operation: HexBytes) -> Work<'_, schema::OperationResult>;
    fn health(&self) -> Health;
    fn realm(&self) -> Realm;
    fn metrics(&self, traffic: TrafficSample) -> BoxFuture<'_, String>;
}

type Work<'a, T> = BoxFuture<'a, Result<T, RpcError>>;

struct Erased<B>(Arc<B>);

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
                spec: &'static MethodSpec,
                params: &str
            ) -> Result<Work<'a, String>, RpcError> {
                match spec.name {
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

/// The source of a request. Only a WebSocket has subscriptions and [`Wills`].
#[derive(Clone, Copy)]
pub(crate) struct Caller<'a> {
    pub(crate) client: &'a Client,
    pub(crate) subscriptions: Option<&'a Subscriptions>,
    pub(crate) wills: Option<&'a Wills>,
    /// The address of this machine that the client has connected to.
    pub(crate) local: IpAddr,
    pub(crate) admin: bool,
}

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

#[derive(Default)]
pub(crate) struct Answer {
    /// The reply, or `None` if all calls were notifications (calls without an id).
    pub(crate) reply: Option<Reply>,
    pub(crate) starts: Vec<Start>,
}

impl Answer {
    pub(crate) fn failed(error: &RpcError) -> Answer {
        Answer { reply: Some(uncharged_reply(failure(error))), starts: Vec::new() }
    }
}

type CallResult = (String, Option<Start>);

struct PreparedCall<'a> {
    /// The id as written; none for a notification.
    id: Option<String>,
    spec: Option<&'static MethodSpec>,
    work: Result<Work<'a, CallResult>, RpcError>,
}

pub(crate) struct Dispatcher {
    handler: Box<dyn Handler>,
    pub(crate) config: RpcConfig,
    pub(crate) clients: Arc<Clients>,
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
                    RpcError::new(ErrorKind::RequestTooLarge, text).with("max", max),
                ));
            }
        }
        Ok(request)
    }

    async fn run_single(&self, calls: Vec<PreparedCall<'_>>, caller: Caller<'_>) -> Answer {
        let mut answer = Answer::default();
        for call in calls {
            let (reply, start) = self.finish(call, caller).await;
            answer.reply = reply;
            answer.starts.extend(start);
        }
        answer
    }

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
            PreparedCall { id, spec: None, work: Err(error) }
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
        let spec = methods::find(&method);
        let work = match spec {
            Some(spec) => self.prepare(spec, params.map_or("{}", RawValue::get), login, caller),
            None => caller.client.pay(1).and(Err(unknown_method(&method))),
        };
        PreparedCall { id, spec, work }
    }

    /// Charges a call's price, checks its permission and its login, and returns the future that
    /// runs it. That future turns a panic or a timeout into an error.
    fn prepare<'a>(
        &'a self,
        spec: &'static MethodSpec,
        params: &str,
        login: Option<&RawValue>,
        caller: Caller<'a>,
    ) -> Result<Work<'a, CallResult>, RpcError> {
        self.traffic.called(spec);
        let params = spec.by_name(params);
        if !caller.client.is_free {
            caller.client.pay(params.as_ref().map_or(spec.cost, |params| spec.cost_of(params)))?;
        }
        if spec.permission == Permission::Admin && !caller.admin {
            return Err(unauthorized(spec.name));
        }
        let viewer = login.map(|login| self.verify_login(login, caller)).transpose()?;
        let deadline = Some(after(Duration::from_millis(schema::TIMEOUT_MS_DEFAULT.into())));
        let context = Context { viewer, payer: caller.client.paying(Budget::Calls), deadline };
        let work =
            AssertUnwindSafe(context.scope(self.route(spec, &params?, caller)?)).catch_unwind();
        let limit = Duration::from_millis(u64::from(self.config.call_timeout_ms));
        Ok(Box::pin(async move {
            match tokio::time::timeout(limit, work).await {
                Ok(Ok(outcome)) => outcome,
                Ok(Err(_panic)) => {
                    tracing::error!(
                        method = spec.name,
                        "a method of the JSON-RPC back end panicked"
                    );
                    Err(RpcError::new(
                        ErrorKind::Internal,
                        format!("{} has failed with an internal error", spec.name),
                    ))
                }
                Err(_elapsed) => {
                    let text =
                        format!("{} did not answer within {} ms", spec.name, limit.as_millis());
                    Err(unknown_outcome(spec, text))
                }
            }
        }))
    }

    pub(super) fn genesis_hash(&self) -> smt_types::Digest {
        self.handler.realm().genesis_hash
    }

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

    /// Waits for a call to finish, and returns its reply and the subscription to start, if any.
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
            Err(error) => match call.spec.filter(|spec| spec.permission == Permission::Write) {
                Some(spec) => unknown_outcome(
                    spec,
                    format!("the call has run, but its reply was dropped: {}", error.message),
                ),
                None => error,
            },
        };
        self.traffic.failed(error.kind);
        (Some(uncharged_reply(envelope(&id, Err(error)))), None)
    }

    /// Answers the methods that the endpoint implements itself, and passes all others to the back
    /// end.
    fn route<'a>(
        &'a self,
        spec: &'static MethodSpec,
        params: &str,
        caller: Caller<'a>,
    ) -> Result<Work<'a, CallResult>, RpcError> {
        let now = |result: String| Ok(futures::future::ready(Ok((result, None))).boxed());
        match spec.name {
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
                let work = self.handler.call(spec, params)?;
                Ok(Box::pin(async move { Ok((work.await?, None)) }))
            }
        }
    }

    fn response_too_large(&self) -> RpcError {
        let max = self.config.response_bytes_max;
        RpcError::new(
            ErrorKind::ResponseTooLarge,
            format!("the reply is longer than {max} bytes: ask for less"),
        )
        .with("max", max)
    }
}

fn id_allowed(id: &str) -> bool {
    id.len() <= ID_BYTES_MAX
        && (id == "null" || id.starts_with(|first: char| "\"-0123456789".contains(first)))
}

pub(super) fn unknown_method(name: &str) -> RpcError {
    RpcError::new(
        ErrorKind::UnknownMethod,
        format!("there is no method {name:.80?}; rpc.discover lists all"),
    )
}

/// Returns the error for a call that may have taken effect. It is retryable for every method but
/// the faucet, where each call makes a new payment.
fn unknown_outcome(spec: &MethodSpec, text: String) -> RpcError {
    RpcError::new(ErrorKind::Timeout, text).retryable(spec.name != CallFaucet::NAME)
}

fn unauthorized(method: &str) -> RpcError {
    let text = format!(
        "{method} needs the token in admin.toml of the node's state directory, in the HTTP header \
         Authorization: Bearer TOKEN"
    );
    RpcError::new(ErrorKind::Forbidden, text)
}

fn websocket_only() -> RpcError {
    RpcError::new(
        ErrorKind::NotAvailable,
        "wills and subscriptions need a WebSocket: connect to / with ws:// instead of http://",
    )
}

pub(crate) fn body_too_large(got: usize, max: usize) -> RpcError {
    RpcError::new(
        ErrorKind::RequestTooLarge,
        format!("the request has at least {got} bytes; at most {max} are allowed"),
    )
    .with("max", max)
}

fn malformed(error: &serde_json::Error) -> RpcError {
    RpcError::new(ErrorKind::MalformedJson, format!("the request is not JSON: {error}"))
}

fn encode<R: Serialize>(reply: &R) -> Result<String, RpcError> {
    serde_json::to_string(reply).map_err(|error| {
        RpcError::new(ErrorKind::Internal, format!("cannot encode the reply: {error}"))
    })
}

fn envelope(id: &str, outcome: Result<String, RpcError>) -> String {
    let (name, value) = match outcome {
        Ok(result) => ("result", result),
        Err(error) => ("error", json!(error).to_string()),
    };
    [r#"{"jsonrpc":"2.0","id":"#, id, ",\"", name, "\":", &value, "}"].concat()
}

fn uncharged_reply(text: String) -> Reply {
    Reply { text, charges: Vec::new() }
}

pub(crate) fn failure(error: &RpcError) -> String {
    envelope("null", Err(error.clone()))
}
