//! A WebSocket connection: concurrent calls, subscriptions, pings.
//!
//! It has three kinds of tasks: the reader, a writer that owns the sending half, and a forwarder per subscription. All
//! messages go through one bounded channel to the writer. If the client stops reading, its forwarders block, then its
//! subscription queues overflow, and at last it is disconnected. Nothing else waits for it, and the connection's
//! [`Share`] limits its memory.

use super::caller::Client;
use super::dispatch::{Answer, Caller, Dispatcher, Start, failure};
use super::subscriptions::Subscriptions;
use axum::extract::ws::{CloseFrame, Message, WebSocket, close_code};
use futures::stream::{SplitSink, SplitStream};
use futures::{SinkExt, StreamExt};
use smt_api::memory::{Charge, Share};
use smt_api::schema::{Event, Notification, Topic};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

/// Maximum number of messages waiting for the writer.
const OUT_QUEUE: usize = 64;
/// Time limit for the closing handshake.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);

/// A message for the writer, with the memory held for it.
struct Outgoing {
    message: Message,
    charges: Vec<Charge>,
}

impl From<Message> for Outgoing {
    fn from(message: Message) -> Outgoing {
        Outgoing { message, charges: Vec::new() }
    }
}

fn notification(id: &str, topic: Topic, event: Option<Event>, closed: Option<&str>) -> Message {
    let params = Notification { subscription: id.to_owned(), topic, event, closed: closed.map(ToOwned::to_owned) };
    // Events that are already JSON text are copied as they are.
    let params = serde_json::to_string(&params).unwrap_or_default();
    format!(r#"{{"jsonrpc":"2.0","method":"smt_subscription","params":{params}}}"#).into()
}

async fn forward(
    id: String,
    topic: Topic,
    mut source: smt_api::backend::EventSource,
    out: mpsc::Sender<Outgoing>,
    subscriptions: Arc<Subscriptions>,
) {
    loop {
        match source.next().await {
            Ok((event, charge)) => {
                let message = notification(&id, topic, Some(event), None);
                if out.send(Outgoing { message, charges: vec![charge] }).await.is_err() {
                    return;
                }
            }
            Err(reason) => {
                // The writer may have ended.
                drop(out.send(notification(&id, topic, None, Some(reason)).into()).await);
                subscriptions.remove(&id);
                return;
            }
        }
    }
}

async fn write(mut sink: SplitSink<WebSocket, Message>, mut queue: mpsc::Receiver<Outgoing>, limit: Duration) {
    // The library's buffer keeps the size of the longest message, so keep holding memory for it.
    let mut longest = Vec::new();
    let bytes = |charges: &[Charge]| charges.iter().map(Charge::bytes).sum::<usize>();
    while let Some(Outgoing { message, charges }) = queue.recv().await {
        let last = matches!(message, Message::Close(_));
        // Answers come in bursts, and each write to the socket wakes the client. Let the other calls queue theirs first. Not within the time
        // limit below: it would have to set its timer then.
        if queue.is_empty() {
            tokio::task::yield_now().await;
        }
        let written = async {
            sink.feed(message).await?;
            if last || queue.is_empty() { sink.flush().await } else { Ok(()) }
        };
        match tokio::time::timeout(limit, written).await {
            Ok(Ok(())) if !last => {}
            _ => return,
        }
        if bytes(&charges) > bytes(&longest) {
            longest = charges;
        }
    }
}

/// Serves a connection until it closes, is silent for too long, or `stop` is cancelled.
pub(crate) async fn run(
    socket: WebSocket,
    dispatcher: Arc<Dispatcher>,
    client: Client,
    memory: Share,
    stop: CancellationToken,
) {
    let (sink, stream) = socket.split();
    let (out, queue) = mpsc::channel(OUT_QUEUE);
    let limit = Duration::from_millis(u64::from(dispatcher.config.write_timeout_ms));
    let mut writer = tokio::spawn(write(sink, queue, limit));
    let subscriptions = Arc::new(Subscriptions::default());
    let connection = Connection { dispatcher, client, memory, subscriptions: subscriptions.clone(), out: out.clone() };
    let code = tokio::select! {
        code = read(connection, stream) => code,
        () = stop.cancelled() => close_code::AWAY,
        _ = &mut writer => { subscriptions.end(); return; }
    };
    let farewell = async {
        for (id, topic) in subscriptions.end() {
            out.send(notification(&id, topic, None, Some("stopping")).into()).await?;
        }
        out.send(Message::Close(Some(CloseFrame { code, reason: "".into() })).into()).await
    };
    if tokio::time::timeout(CLOSE_TIMEOUT, farewell).await.is_ok_and(|sent| sent.is_ok()) {
        drop(out);
        drop(tokio::time::timeout(CLOSE_TIMEOUT, &mut writer).await);
    }
    writer.abort();
}

struct Connection {
    dispatcher: Arc<Dispatcher>,
    client: Client,
    memory: Share,
    subscriptions: Arc<Subscriptions>,
    out: mpsc::Sender<Outgoing>,
}

/// Reads messages. Returns the close code.
async fn read(connection: Connection, mut stream: SplitStream<WebSocket>) -> u16 {
    let Connection { dispatcher, client, memory, subscriptions, out } = connection;
    let period = Duration::from_millis(u64::from(dispatcher.config.ping_ms.max(1)));
    let silence_max = period.saturating_mul(2);
    let mut pings = tokio::time::interval(period);
    // The first tick is immediate.
    pings.tick().await;
    pings.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut last_message = Instant::now();
    let mut calls = JoinSet::new();
    loop {
        // While the maximum number of calls is running, do not read: this slows down the client.
        let open = calls.len() < dispatcher.config.socket_calls_max;
        let message = tokio::select! {
            message = stream.next(), if open => message,
            Some(_) = calls.join_next(), if !calls.is_empty() => {
                if !open {
                    last_message = Instant::now();
                }
                continue;
            }
            _ = pings.tick() => {
                if open && last_message.elapsed() > silence_max {
                    return close_code::POLICY;
                }
                // If the queue is full, the writer is writing, which tests the connection as well.
                drop(out.try_send(Message::Ping(Vec::new().into()).into()));
                continue;
            }
        };
        last_message = Instant::now();
        let body: axum::body::Bytes = match message {
            Some(Ok(Message::Text(text))) => text.into(),
            Some(Ok(Message::Binary(bytes))) => bytes,
            Some(Ok(Message::Ping(_) | Message::Pong(_))) => continue,
            Some(Ok(Message::Close(_))) | None => return close_code::NORMAL,
            // Too long, or invalid.
            Some(Err(_)) => return close_code::SIZE,
        };
        let charge = match memory.take(body.len()) {
            Ok(charge) => charge,
            Err(error) => {
                let refusal = Message::from(failure(&error));
                // Read nothing else meanwhile.
                if out.send(refusal.into()).await.is_err() {
                    return close_code::ERROR;
                }
                continue;
            }
        };
        let (dispatcher, memory, subscriptions, out) =
            (dispatcher.clone(), memory.clone(), subscriptions.clone(), out.clone());
        calls.spawn(async move {
            let caller = Caller { client, memory: &memory, subscriptions: Some(&subscriptions), admin: false };
            let Answer { reply, starts } = dispatcher.process(body, charge, caller).await;
            if let Some(reply) = reply
                && out.send(Outgoing { message: reply.text.into(), charges: reply.charges }).await.is_err()
            {
                return;
            }
            for Start { id, topic, source } in starts {
                let forwarder = forward(id.clone(), topic, source, out.clone(), subscriptions.clone());
                subscriptions.start(&id, topic, forwarder);
            }
        });
    }
}
