//! Serves one client's WebSocket connection, with its concurrent calls, subscriptions and pings.
//!
//! One task reads the socket, runs the calls, and writes everything that is ready in one system
//! call. So a call that need not wait costs one read and one write, and an event costs one write.
//!
//! If the client stops reading, its replies pile up until the task stops reading new calls. Then
//! the queues of its subscriptions overflow, and finally the client is disconnected. No other task
//! waits for such a client, and the unsent data counts against that client's memory limit.

use super::dispatch::{Answer, Caller, Dispatcher};
use super::frames::{self, CloseCode, Control, Data, Decoder, OpCode, Received};
use super::subscriptions::{Outgoing, Subscriptions};
use super::wills::Wills;
use crate::clients::Client;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use smt_api::memory::Charge;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::mem::MaybeUninit;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Interval, MissedTickBehavior};
use tokio_util::sync::CancellationToken;

const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);
/// The buffer size in bytes, both for reading ahead of the current message and for collecting
/// output into one write.
const BUFFER_BYTES: usize = 8 << 10;
const READ_BYTES_MAX: usize = 32 << 10;
/// The number of loop iterations after which a connection yields to other tasks. An iteration
/// handles at most one request and one reply.
const ROUNDS_MAX: usize = 64;
/// Once all WebSockets together have this many open calls, each connection is limited to
/// [`CALLS_GUARANTEED`].
const CALLS_SHARED: usize = 32_768;
/// The number of open calls that a connection can have however busy the endpoint is.
const CALLS_GUARANTEED: usize = 2;

/// Serves a connection until it closes or is silent for too long, the server stops (`stop`), or the
/// server needs room for another client (`evicted`). `local` is the address that the client has
/// connected to.
///
/// After the connection has ended, this submits the connection's [`Wills`]. The connection still
/// counts as open meanwhile, which bounds the number of wills being submitted.
pub(crate) async fn run(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    dispatcher: &Dispatcher,
    client: &Client,
    local: IpAddr,
    [stop, evicted]: [&CancellationToken; 2],
) {
    let (subscriptions, wills) = (Subscriptions::default(), Wills::default());
    let mut pings =
        tokio::time::interval(Duration::from_millis(u64::from(dispatcher.config.ping_ms.max(1))));
    pings.set_missed_tick_behavior(MissedTickBehavior::Delay);
    // The first tick would be immediate.
    pings.reset();
    let mut connection = Connection {
        stream,
        dispatcher,
        caller: Caller {
            client,
            subscriptions: Some(&subscriptions),
            wills: Some(&wills),
            local,
            admin: false,
        },
        subscriptions: &subscriptions,
        decoder: Decoder::new(client.memory.clone(), dispatcher.config.request_bytes_max),
        calls: FuturesUnordered::new(),
        answers: VecDeque::new(),
        output: Output::default(),
        pong: None,
        pings,
        last_message: Instant::now(),
    };
    let serve = poll_fn(|context| connection.poll(context));
    let code = stop.run_until_cancelled(evicted.run_until_cancelled(serve)).await.flatten();
    let closing =
        tokio::time::timeout(CLOSE_TIMEOUT, connection.close(code.unwrap_or(CloseCode::Away)));
    // Ignore errors while closing, because the client may be gone.
    futures::future::join(dispatcher.submit_wills(&wills, client), closing).await.1.ok();
}

struct Connection<'a, S> {
    stream: S,
    dispatcher: &'a Dispatcher,
    caller: Caller<'a>,
    subscriptions: &'a Subscriptions,
    decoder: Decoder,
    calls: FuturesUnordered<BoxFuture<'a, Answer>>,
    answers: VecDeque<Answer>,
    output: Output,
    /// The payload of the client's newest ping, if we have not answered it yet.
    pong: Option<Vec<u8>>,
    pings: Interval,
    /// When the client last sent a complete message, ping or pong.
    last_message: Instant,
}

/// Encoded frames that have not been written to the socket yet.
#[derive(Default)]
struct Output {
    bytes: Vec<u8>,
    written: usize,
    /// The memory reservations of the messages in `bytes`, released once all bytes are written.
    charges: Vec<Charge>,
}

impl Output {
    fn has_room(&self) -> bool {
        self.bytes.len() < BUFFER_BYTES
    }

    fn control(&mut self, kind: Control, payload: &[u8]) {
        frames::encode(OpCode::Control(kind), payload, &mut self.bytes);
    }

    fn message(&mut self, kind: Data, payload: &[u8], charges: impl IntoIterator<Item = Charge>) {
        frames::encode(OpCode::Data(kind), payload, &mut self.bytes);
        self.charges.extend(charges);
    }
}

impl<S> Connection<'_, S> {
    fn open_calls(&self) -> usize {
        self.calls.len().saturating_add(self.answers.len())
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> Connection<'_, S> {
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<CloseCode> {
        self.make_progress(context).err().map_or(Poll::Pending, Poll::Ready)
    }

    /// Sends due pings, reads requests, polls the running calls and writes the output, until
    /// nothing makes progress. Returns the close code as an error if the connection must end.
    fn make_progress(&mut self, context: &mut Context<'_>) -> Result<(), CloseCode> {
        self.subscriptions.register(context.waker());
        while self.pings.poll_tick(context).is_ready() {
            if self.may_read()
                && self.last_message.elapsed() > self.pings.period().saturating_mul(2)
            {
                return Err(CloseCode::Policy);
            }
            // Queue the ping even if the output is full. A client that only subscribes sends
            // nothing but pongs. On a slow link its output may always be full, and without pings it
            // would be disconnected as silent.
            self.output.control(Control::Ping, &[]);
        }
        for round in (0..ROUNDS_MAX).rev() {
            let mut is_busy = self.may_read() && self.read(context)?;
            if let Poll::Ready(Some(answer)) = self.calls.poll_next_unpin(context) {
                self.answers.push_back(answer);
                is_busy = true;
            }
            is_busy |= self.fill_output();
            if !self.output.has_room() {
                is_busy |= self.poll_write(context)?.is_ready();
            }
            if !is_busy {
                break;
            }
            // Work may remain after the last iteration, so ask to be polled again after yielding.
            if round == 0 {
                context.waker().wake_by_ref();
            }
        }
        // If the output is full, the loop above has just tried to write it.
        if self.output.has_room()
            && let Poll::Ready(written) = self.poll_write(context)
        {
            return written;
        }
        Ok(())
    }

    /// Returns whether to read more from the socket. Reading pauses while too many calls are open,
    /// which slows the client down.
    fn may_read(&self) -> bool {
        let (own, all) = (self.open_calls(), self.dispatcher.socket_calls.load(Ordering::Relaxed));
        own < self.dispatcher.config.socket_calls_max
            && (own < CALLS_GUARANTEED || all < CALLS_SHARED)
    }

    /// Handles one decoded message, or else reads from the socket once. Returns whether it made
    /// progress.
    fn read(&mut self, context: &mut Context<'_>) -> Result<bool, CloseCode> {
        let Some(received) = self.decoder.decode()? else {
            let mut room = [MaybeUninit::uninit(); READ_BYTES_MAX];
            let wanted = self.decoder.missing().clamp(BUFFER_BYTES, READ_BYTES_MAX);
            let mut buffer = ReadBuf::uninit(room.split_at_mut(wanted).0);
            match Pin::new(&mut self.stream).poll_read(context, &mut buffer) {
                Poll::Pending => return Ok(false),
                Poll::Ready(Ok(())) if !buffer.filled().is_empty() => {
                    self.decoder.feed(buffer.filled())
                }
                Poll::Ready(_) => return Err(CloseCode::Normal),
            }
            return Ok(true);
        };
        // A pong in the middle of a message does not count as activity. If it did, pongs could keep
        // an unfinished message in memory forever.
        if !self.decoder.is_within_message() {
            self.last_message = Instant::now();
        }
        match received {
            Received::Ping(payload) => self.pong = Some(payload),
            Received::Pong => {}
            Received::Message(message) => {
                self.dispatcher.socket_calls.fetch_add(1, Ordering::Relaxed);
                match message {
                    Ok((body, charge)) => {
                        self.calls.push(self.dispatcher.process(body, charge, self.caller).boxed())
                    }
                    Err(error) => self.answers.push_back(Answer::failed(&error)),
                }
            }
        }
        Ok(true)
    }

    /// Moves at most one item of each kind to the output, so that no kind starves the others: a
    /// pong, a reply, and either an event or a group of changed getter answers. Returns whether
    /// more may be waiting.
    fn fill_output(&mut self) -> bool {
        if !self.output.has_room() {
            return false;
        }
        if let Some(payload) = self.pong.take() {
            self.output.control(Control::Pong, &payload);
        }
        let has_replied = self.reply();
        let messages = self.subscriptions.take(&self.caller.client.memory);
        let has_notified = !messages.is_empty();
        for Outgoing { kind, payload, charge } in messages {
            self.output.message(kind, &payload, charge);
        }
        has_replied || has_notified
    }

    /// Moves the oldest waiting reply, if any, to the output, and starts the subscriptions that it
    /// announces.
    fn reply(&mut self) -> bool {
        if !self.may_read() {
            // While we are not reading the socket, the client must not time out as silent.
            self.last_message = Instant::now();
        }
        let Some(Answer { reply, starts }) = self.answers.pop_front() else {
            self.answers.shrink_to(4);
            return false;
        };
        self.dispatcher.socket_calls.fetch_sub(1, Ordering::Relaxed);
        if let Some(reply) = reply {
            self.output.message(Data::Text, reply.text.as_bytes(), reply.charges);
        }
        starts.into_iter().for_each(|start| self.subscriptions.start(start));
        true
    }

    fn poll_write(&mut self, context: &mut Context<'_>) -> Poll<Result<(), CloseCode>> {
        while let Some(rest @ [_, ..]) = self.output.bytes.get(self.output.written..) {
            match ready!(Pin::new(&mut self.stream).poll_write(context, rest)) {
                Ok(0) | Err(_) => return Poll::Ready(Err(CloseCode::Error)),
                Ok(bytes) => self.output.written = self.output.written.saturating_add(bytes),
            }
        }
        self.output = Output::default();
        Poll::Ready(Ok(()))
    }

    /// Sends the replies that are ready, a closing notification for each subscription, and the
    /// close frame. Calls that are still running get no reply.
    async fn close(mut self, code: CloseCode) -> Result<(), CloseCode> {
        while self.reply() {}
        for Outgoing { kind, payload, charge } in self.subscriptions.end() {
            self.output.message(kind, &payload, charge);
        }
        self.output.control(Control::Close, &u16::from(code).to_be_bytes());
        poll_fn(|context| self.poll_write(context)).await
    }
}

impl<S> Drop for Connection<'_, S> {
    fn drop(&mut self) {
        self.dispatcher.socket_calls.fetch_sub(self.open_calls(), Ordering::Relaxed);
    }
}
