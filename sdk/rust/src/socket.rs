//! A JSON-RPC client on one WebSocket, which carries any number of calls and subscriptions to one
//! endpoint.
//!
//! A background task reads and writes the socket. It passes each reply to the call with the same
//! id, and each event to its subscription's [`Inbox`]. The task never waits for a caller, so a slow
//! reader of one subscription delays nothing else. If the endpoint sends something malformed or
//! stops responding, the task exits, and every call and subscription fails with a retryable error.
//!
//! One `Subscription` can combine several getters of an object, which are called its parts. When
//! the object changes, the endpoint sends one event for each affected part. These events together
//! are a change. The reader gets them only once all have arrived, so that it never sees answers
//! from different states.
//!
//! Instead of a getter's whole new answer, the endpoint may send a [`patch`] to the previous
//! answer.

use crate::error::{bad_reply, check, field, unreadable};
use crate::watchdog::{Action, LATE, Sent, Switches, TICK, Watchdog};
use crate::{EndpointUrl, Error, Result, lock};
use futures::{SinkExt as _, StreamExt as _};
use rustls_platform_verifier::BuilderVerifierExt as _;
use serde_json::{Value, json};
use smt_types::patch::{self, Frame};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio::task::AbortHandle;
use tokio::time::{self, Instant};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::protocol::WebSocketConfig;
use tokio_tungstenite::tungstenite::{self, Message, client::IntoClientRequest as _};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a node waits for the outcome of a call that has no `timeout_ms`.
const WAIT_MS_DEFAULT: u32 = 5_000;
/// The extra time that we allow for a reply, beyond the time that the node may wait.
const GRACE: Duration = Duration::from_secs(5);
/// The time without any message after which the socket counts as dead. A node pings every 20
/// seconds.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);
/// The message of the error with which the [`Watchdog`] ends a socket.
const LATE_MESSAGE: &str = "the endpoint is late";
/// The maximum number of calls in flight. It stays below the 256 calls per socket that a node
/// processes at a time, because further calls would wait unread and appear to have timed out.
const CALLS_MAX: usize = 200;
/// The maximum size of a message, in bytes. A node's replies have at most 8 MiB by default.
const MESSAGE_BYTES_MAX: usize = 16 << 20;
/// The maximum total size of the events that wait in one inbox, in bytes.
const INBOX_BYTES_MAX: u32 = 2 << 20;
/// The approximate size of an event without its answer, in bytes.
const EVENT_BYTES: usize = 256;
/// The maximum length of a subscription's id, in bytes.
const SUBSCRIPTION_BYTES_MAX: usize = 256;

/// The byte stream under a WebSocket: TCP, with or without TLS.
pub trait Transport: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Transport for T {}

/// A WebSocket to an endpoint.
pub type WebSocket = WebSocketStream<Box<dyn Transport>>;

/// A handle to the socket and its task. Dropping it closes the socket.
pub(crate) struct Socket {
    state: Arc<Mutex<State>>,
    calls: Arc<Semaphore>,
    task: AbortHandle,
    /// The id of the process that opened the socket. A forked process must not use its parent's
    /// socket.
    process: u32,
}

/// The events of one topic, or the answers of several getters of one object. Dropping it
/// unsubscribes.
pub(crate) struct Subscription {
    state: Arc<Mutex<State>>,
    /// The subscription id that the endpoint has assigned to each part.
    ids: Vec<String>,
    events: mpsc::UnboundedReceiver<Result<Queued>>,
    /// The newest event of each getter, or null before its first one.
    parts: Vec<Value>,
}

/// An element of an inbox. It consists of:
///
/// - the event, or null to mark the end of a change;
/// - the index of the event's part, or `None` if the subscription has only one part;
/// - a permit for the event's bytes, which frees that space in the inbox when it is dropped.
type Queued = (Value, Option<usize>, OwnedSemaphorePermit);

/// The state that the socket's task shares with its callers and subscriptions.
struct State {
    /// The queue of messages to write, or the error with which the socket has ended.
    outgoing: Result<mpsc::UnboundedSender<String>>,
    next_id: u64,
    /// The calls that await a reply, by id. A call stays here even if its caller has given up.
    pending: BTreeMap<u64, Pending>,
    inboxes: BTreeMap<String, Inbox>,
    /// The ids of the inboxes that still await the end of the current change. Only inboxes that are
    /// one part of a combined subscription are listed.
    changed: BTreeSet<String>,
    last_message_at: Instant,
    watchdog: Watchdog,
    /// The id of the watchdog's latest probe. At first it is that of the handshake, the first call.
    probe_id: u64,
}

struct Pending {
    /// The deadline for the reply. If it passes, the whole socket counts as dead.
    due: Instant,
    sent: Sent,
    reply: oneshot::Sender<Result<Value>>,
    /// The inbox to register if the call is `smt_subscribe`. The task registers it rather than the
    /// caller, because the first event may follow the reply immediately.
    inbox: Option<Inbox>,
    /// Counts this call against `CALLS_MAX` until it is dropped.
    _permit: Option<OwnedSemaphorePermit>,
}

/// The sending side of the queue for one subscription, or for one part of a combined subscription.
struct Inbox {
    events: mpsc::UnboundedSender<Result<Queued>>,
    /// The free space in the queue, with one permit per byte.
    room: Arc<Semaphore>,
    /// The answer to which the next patch applies.
    answer: Vec<u8>,
    /// The index of this inbox's getter, if several getters share `events`.
    part: Option<usize>,
}

impl Socket {
    /// Connects to the endpoint at `url`, and spawns the task that serves the socket.
    /// `switches` is `None` if the connection has no other endpoint.
    pub(crate) async fn open(url: &EndpointUrl, switches: Option<Switches>) -> Result<Socket> {
        let give_up = async {
            time::sleep(LATE).await;
            if switches.as_ref().is_some_and(|switches| switches.stalled.take()) {
                return late();
            }
            time::sleep(CONNECT_TIMEOUT.saturating_sub(LATE)).await;
            disconnected("connecting takes too long")
        };
        let socket = tokio::select! {
            biased;
            socket = open_websocket(url) => socket.map_err(connect_error)?,
            error = give_up => return Err(error),
        };
        let (outgoing, to_write) = mpsc::unbounded_channel();
        let (pending, inboxes, changed) = Default::default();
        let state = State {
            outgoing: Ok(outgoing),
            next_id: 1,
            pending,
            inboxes,
            changed,
            last_message_at: Instant::now(),
            watchdog: Watchdog::new(switches),
            probe_id: 1,
        };
        let state = Arc::new(Mutex::new(state));
        let task = tokio::spawn(Task(state.clone()).run(socket, to_write)).abort_handle();
        Ok(Socket {
            state,
            calls: Arc::new(Semaphore::new(CALLS_MAX)),
            task,
            process: std::process::id(),
        })
    }

    pub(crate) fn is_open(&self) -> bool {
        self.process == std::process::id() && lock(&self.state).outgoing.is_ok()
    }

    /// Returns a future that completes when the socket closes. The future does not keep the socket
    /// open.
    pub(crate) fn ended(&self) -> impl Future<Output = ()> + use<> {
        let outgoing = lock(&self.state).outgoing.clone();
        async move {
            if let Ok(outgoing) = outgoing {
                outgoing.closed().await;
            }
        }
    }

    pub(crate) async fn call(
        &self,
        method: &str,
        params: &Value,
        login: Option<String>,
    ) -> Result<Value> {
        self.exchange(method, params, login, None).await
    }

    /// Calls `smt_subscribe` with each of `topics` as its parameters, and returns one subscription
    /// with a part for each topic.
    pub(crate) async fn subscribe(
        &self,
        topics: &[Value],
        login: Option<String>,
    ) -> Result<Subscription> {
        let ((sender, events), parts) =
            (mpsc::unbounded_channel(), vec![Value::Null; topics.len()]);
        let mut subscription =
            Subscription { state: self.state.clone(), ids: Vec::new(), events, parts };
        for (index, params) in topics.iter().enumerate() {
            let (room, part) = (
                Arc::new(Semaphore::new(INBOX_BYTES_MAX as usize)),
                (topics.len() > 1).then_some(index),
            );
            let inbox = Inbox { events: sender.clone(), room, answer: Vec::new(), part };
            let reply = self.exchange("smt_subscribe", params, login.clone(), Some(inbox)).await?;
            subscription.ids.push(field(&reply, "subscription")?);
        }
        Ok(subscription)
    }

    /// Closes the socket, and fails all calls and subscriptions with `error`.
    pub(crate) fn close(&self, error: &Error) {
        lock(&self.state).fail(error);
        self.task.abort();
    }

    /// Waits until another call may be in flight, sends the call, and waits for its reply. For
    /// `smt_subscribe`, `inbox` receives the new subscription's events.
    async fn exchange(
        &self,
        method: &str,
        params: &Value,
        login: Option<String>,
        inbox: Option<Inbox>,
    ) -> Result<Value> {
        let permit = self.calls.clone().acquire_owned().await.ok();
        let reply = lock(&self.state).send(method, params, login, inbox, permit)?;
        reply.await.unwrap_or_else(|_| Err(disconnected("the socket has closed")))
    }
}

impl Drop for Socket {
    /// Stops the task, unless this is a forked process, whose parent still owns the socket.
    fn drop(&mut self) {
        if self.process == std::process::id() {
            self.task.abort();
        }
    }
}

impl Subscription {
    /// Returns the next event. If the subscription combines several getters, this waits until a
    /// change is complete, and returns one event whose field `parts` has the newest event of each
    /// getter. An error ends the subscription.
    pub(crate) async fn next(&mut self) -> Result<Value> {
        loop {
            match self
                .events
                .recv()
                .await
                .unwrap_or_else(|| Err(disconnected("the subscription has ended")))?
            {
                (event, None, _) => return Ok(event),
                // A change has ended, but some getter has not delivered its first answer yet.
                (Value::Null, ..) if self.parts.contains(&Value::Null) => {}
                (Value::Null, ..) => {
                    let ordinal = self
                        .parts
                        .iter()
                        .filter_map(|part| field::<u64>(part, "ordinal").ok())
                        .max();
                    return Ok(json!({
                        "ordinal": ordinal.map(|ordinal| ordinal.to_string()),
                        "parts": self.parts
                    }));
                }
                (event, Some(part), _) => self.parts[part] = event,
            }
        }
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        self.ids.iter().for_each(|id| lock(&self.state).unsubscribe(id));
    }
}

impl State {
    /// Queues a call for the task to write, and registers it as pending. Returns the channel on
    /// which the reply will arrive. Fails if the socket has closed.
    fn send(
        &mut self,
        method: &str,
        params: &Value,
        login: Option<String>,
        inbox: Option<Inbox>,
        permit: Option<OwnedSemaphorePermit>,
    ) -> Result<oneshot::Receiver<Result<Value>>> {
        let mut call =
            json!({ "jsonrpc": "2.0", "id": self.next_id, "method": method, "params": params });
        if let Some(login) = login {
            call["login"] = login.into();
        }
        let text = call.to_string();
        let bytes = text.len();
        self.outgoing.as_ref().map_err(Error::clone)?.send(text).map_err(disconnected)?;
        let wait =
            Duration::from_millis(field(params, "timeout_ms").unwrap_or(WAIT_MS_DEFAULT).into());
        let (reply, receiver) = oneshot::channel();
        let sent = self.watchdog.sent(method, params, bytes);
        self.pending.insert(
            self.next_id,
            Pending { due: Instant::now() + wait + GRACE, sent, reply, inbox, _permit: permit },
        );
        self.next_id += 1;
        Ok(receiver)
    }

    /// Removes the inbox `id` if it exists, and asks the endpoint to stop sending its events.
    fn unsubscribe(&mut self, id: &str) {
        if self.inboxes.remove(id).is_some() {
            // Ignore the result. Nobody needs the reply, and sending fails only if the socket has
            // ended, which also ends its subscriptions.
            drop(self.send("smt_unsubscribe", &json!({ "subscription": id }), None, None, None));
        }
    }

    /// Handles a text message from the endpoint, which is a reply or an event. An error ends the
    /// socket.
    fn receive(&mut self, bytes: &[u8]) -> Result<()> {
        let mut message: Value = serde_json::from_slice(bytes)
            .map_err(|_| bad_reply("the endpoint has sent a message that is no JSON"))?;
        if message["method"] == "smt_subscription" {
            let has_more = message["params"]["more"] == true;
            self.deliver(message["params"].take(), bytes.len())?;
            return self.end_change(has_more);
        }
        let pending = message["id"].as_u64().and_then(|id| self.pending.remove(&id));
        let pending =
            pending.ok_or_else(|| bad_reply("the endpoint has sent a reply to no call"))?;
        if message["id"].as_u64() == Some(self.probe_id) {
            self.watchdog.observe(&message["result"]);
        }
        let result = check(&message).and_then(|()| {
            message.get_mut("result").map(Value::take).ok_or_else(|| unreadable("result"))
        });
        if let (Some(inbox), Ok(result)) = (pending.inbox, &result) {
            let id: String = field(result, "subscription")?;
            if id.len() > SUBSCRIPTION_BYTES_MAX || self.inboxes.insert(id, inbox).is_some() {
                return Err(unreadable("subscription"));
            }
        }
        // The caller may have given up.
        drop(pending.reply.send(result));
        Ok(())
    }

    /// Handles a binary message, which is a patch to a getter's last answer, and delivers an event
    /// with the whole new answer. An error ends the socket.
    fn receive_patch(&mut self, bytes: &[u8]) -> Result<()> {
        let malformed = || bad_reply("the endpoint has sent a malformed patch");
        let frame = Frame::parse(bytes).ok_or_else(malformed)?;
        let id = frame.subscription.to_string();
        let Some(inbox) = self.inboxes.get_mut(&id) else { return self.end_change(frame.has_more) };
        inbox.answer = patch::apply(&inbox.answer, frame.patch).ok_or_else(malformed)?;
        // Charge the inbox for the size in memory, because a short patch can produce a long answer.
        let size = 2 * inbox.answer.len() + EVENT_BYTES;
        let event =
            json!({ "ordinal": frame.ordinal.to_string(), "answer": hex::encode(&inbox.answer) });
        self.deliver(json!({ "subscription": id, "event": event }), size)?;
        self.end_change(frame.has_more)
    }

    /// Sends the end-of-change marker to the inboxes in `changed`, unless `has_more` indicates that
    /// further events of this change follow.
    fn end_change(&mut self, has_more: bool) -> Result<()> {
        while !has_more && let Some(id) = self.changed.first().cloned() {
            self.deliver(json!({ "subscription": id, "event": null }), EVENT_BYTES)?;
            self.changed.remove(&id);
        }
        Ok(())
    }

    /// Puts the event in `notification` into its subscription's inbox, where it counts as `bytes`
    /// bytes.
    ///
    /// If the inbox is full or the endpoint has closed the subscription, this queues an error
    /// instead, and unsubscribes. The function itself fails only if the notification has no
    /// subscription id.
    fn deliver(&mut self, mut notification: Value, bytes: usize) -> Result<()> {
        let id: String = field(&notification, "subscription")?;
        // Ignore an unknown subscription, because events may still be in flight when one ends.
        let Some(inbox) = self.inboxes.get(&id) else { return Ok(()) };
        self.changed.extend(inbox.part.map(|_| id.clone()));
        let slow = || Error::transient("slow_reader", "events came faster than they were read");
        // Cap the size, so that even a very large event fits into an empty inbox.
        let room = u32::try_from(bytes).map_or(INBOX_BYTES_MAX, |bytes| bytes.min(INBOX_BYTES_MAX));
        let queued = match notification["closed"].as_str() {
            Some("finished") => Err(Error::new("pruned", "the node no longer has what comes next")),
            Some("slow_reader") => Err(slow()),
            Some("behind") => {
                Err(Error::transient("behind", "the node has no recent state of the shard"))
            }
            Some(_) => Err(disconnected("the node has ended the subscription")),
            None => match inbox.room.clone().try_acquire_many_owned(room) {
                Ok(room) => Ok((notification["event"].take(), inbox.part, room)),
                Err(_) => Err(slow()),
            },
        };
        let is_last = queued.is_err();
        if inbox.events.send(queued).is_err() || is_last {
            self.unsubscribe(&id);
        }
        Ok(())
    }

    /// Fails if a reply is overdue or the endpoint is late or silent. Also sends probes, and ends
    /// the subscriptions whose caller gave up before the reply came.
    fn tick(&mut self, now: Instant) -> Result<()> {
        if now > self.last_message_at + IDLE_TIMEOUT
            || self.pending.values().any(|pending| now > pending.due)
        {
            return Err(Error::transient("no_answer", "the endpoint has not answered in time"));
        }
        let pending: Vec<Sent> = self.pending.values().map(|pending| pending.sent).collect();
        match self.watchdog.tick(&pending, !self.inboxes.is_empty()) {
            Action::Leave => return Err(late()),
            Action::Probe => {
                self.probe_id = self.next_id;
                drop(self.send("smt_nodeInfo", &json!({}), None, None, None)?);
            }
            Action::Wait => {}
        }
        let abandoned = self.inboxes.iter().filter(|(_, inbox)| inbox.events.is_closed());
        for id in abandoned.map(|(id, _)| id.clone()).collect::<Vec<_>>() {
            self.unsubscribe(&id);
        }
        Ok(())
    }

    /// Marks the socket as closed, and sends `error` to all pending calls and subscriptions. If the
    /// socket had already failed, later calls still get the first error.
    fn fail(&mut self, error: &Error) {
        self.outgoing = self.outgoing.clone().and(Err(error.clone()));
        for pending in std::mem::take(&mut self.pending).into_values() {
            drop(pending.reply.send(Err(error.clone())));
        }
        for inbox in std::mem::take(&mut self.inboxes).into_values() {
            drop(inbox.events.send(Err(error.clone())));
        }
    }
}

/// The task that reads and writes the socket. Dropping it fails all calls and subscriptions, so
/// that nobody is left waiting even if the runtime shuts down.
struct Task(Arc<Mutex<State>>);

impl Task {
    /// Reads messages, writes the calls from `to_write`, and checks for timeouts, all concurrently,
    /// until the socket closes or fails.
    async fn run(self, socket: WebSocket, mut to_write: mpsc::UnboundedReceiver<String>) {
        let (mut writer, mut reader) = socket.split();
        let read = async {
            while let Some(message) = reader.next().await {
                let (message, mut state) = (message.map_err(disconnected)?, lock(&self.0));
                state.last_message_at = Instant::now();
                match message {
                    Message::Text(text) => state.receive(text.as_bytes())?,
                    Message::Binary(bytes) => state.receive_patch(&bytes)?,
                    _ => {}
                }
            }
            Ok(())
        };
        let write = async {
            while let Some(text) = to_write.recv().await {
                writer.send(Message::text(text)).await.map_err(disconnected)?;
            }
            Ok(())
        };
        let supervise = async {
            loop {
                time::sleep(TICK).await;
                lock(&self.0).tick(Instant::now())?;
            }
        };
        let ended: Result<()> = tokio::select! {
            ended = read => ended,
            ended = write => ended,
            ended = supervise => ended,
        };
        if let Err(error) = ended {
            lock(&self.0).fail(&error);
        }
    }
}

impl Drop for Task {
    fn drop(&mut self) {
        lock(&self.0).fail(&disconnected("the socket has closed"));
    }
}

fn late() -> Error {
    Error::transient("no_answer", LATE_MESSAGE)
}

/// Returns whether `error` means that the watchdog has left a late endpoint. The endpoint may be
/// merely slow, so a caller that tries each endpoint once does not count that attempt.
pub(crate) fn is_late(error: &Error) -> bool {
    error.is(&["no_answer"]) && error.message == LATE_MESSAGE
}

fn disconnected(why: impl std::fmt::Display) -> Error {
    Error::transient("disconnected", format!("the connection has failed: {why}"))
}

/// Converts a failure to open the socket into `disconnected`, or into `bad_reply` if the server
/// does not appear to be a node.
///
/// A node that refuses the WebSocket handshake puts a JSON-RPC error into its HTTP response. The
/// statuses 429 and 5xx can also come from a busy node, or from a proxy that cannot reach its node.
/// Any other HTTP response gives `bad_reply`.
fn connect_error(error: Box<dyn std::error::Error + Send + Sync>) -> Error {
    let Some(tungstenite::Error::Http(response)) = error.downcast_ref() else {
        return disconnected(error);
    };
    let reply =
        serde_json::from_slice(response.body().as_deref().unwrap_or_default()).unwrap_or_default();
    match check(&reply) {
        Err(refusal) if !refusal.is(&["bad_reply"]) => disconnected(refusal),
        _ if response.status().is_server_error() || response.status() == 429 => disconnected(error),
        _ if response.status() == 401 => bad_reply(
            "it answers with status 401, so the URL's user or password is missing or wrong",
        ),
        _ => bad_reply(format!(
            "it answers with status {}, so it is no node, or a proxy blocks WebSockets",
            response.status()
        )),
    }
}

/// Opens a TCP connection and performs the WebSocket handshake. For `wss` it uses TLS, and verifies
/// the certificate against the operating system's trust store.
///
/// It is public for the load generator, which reads and writes the frames itself.
pub async fn open_websocket(
    endpoint: &EndpointUrl,
) -> std::result::Result<WebSocket, Box<dyn std::error::Error + Send + Sync>> {
    let url = endpoint.socket();
    let mut request = url.into_client_request()?;
    if let Some(authorization) = endpoint.authorization() {
        request.headers_mut().insert("authorization", authorization.parse()?);
    }
    let (host, has_tls) =
        (url.host().unwrap_or_default().trim_matches(['[', ']']), url.scheme_str() == Some("wss"));
    let tcp = TcpStream::connect((host, url.port_u16().unwrap_or(if has_tls { 443 } else { 80 })))
        .await?;
    tcp.set_nodelay(true)?;
    let transport: Box<dyn Transport> = if has_tls {
        #[allow(
            deprecated,
            reason = "newer versions of rustls recommend aws-lc-rs, which takes much longer to \
                      build"
        )]
        let config = rustls::ClientConfig::builder_with_provider(Arc::new(
            rustls::crypto::ring::default_provider(),
        ));
        let config = config
            .with_safe_default_protocol_versions()?
            .with_platform_verifier()?
            .with_no_client_auth();
        Box::new(
            tokio_rustls::TlsConnector::from(Arc::new(config))
                .connect(host.to_owned().try_into()?, tcp)
                .await?,
        )
    } else {
        Box::new(tcp)
    };
    let limits = WebSocketConfig::default().max_message_size(Some(MESSAGE_BYTES_MAX));
    Ok(tokio_tungstenite::client_async_with_config(request, transport, Some(limits)).await?.0)
}
