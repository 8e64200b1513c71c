//! Turns an endpoint's subscriptions into streams that survive lost connections.
//!
//! After a failover, the new endpoint may lag behind the old one. So a stream refuses events with a
//! lower [ordinal](smt_types::log::ordinal) than those it has already seen.

use crate::connection::{DEFAULT_TIMEOUT, Endpoint, Retry};
use crate::error::field;
use crate::socket::Subscription;
use crate::{Connection, Error, Result, lock};
use futures::stream::{self, BoxStream, Stream, StreamExt as _};
use serde_json::Value;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::time::{self, Instant};

/// A [`Stream`] of results. It starts when it is first read, and dropping it unsubscribes.
#[must_use = "a watch does nothing until it is read"]
pub struct Watch<T> {
    items: BoxStream<'static, Result<T>>,
    cursor: SharedCursor,
}

/// The value of [`Watch::cursor`], which the stream's source updates.
pub(crate) type SharedCursor = Arc<Mutex<Option<String>>>;

impl<T> Watch<T> {
    pub(crate) fn new(items: impl Stream<Item = Result<T>> + Send + 'static) -> Watch<T> {
        Watch { items: items.fuse().boxed(), cursor: Arc::default() }
    }

    pub(crate) fn with_cursor(self, cursor: SharedCursor) -> Watch<T> {
        Watch { cursor, ..self }
    }

    /// Returns the cursor from which to resume [`Connection::incoming`] or [`Connection::changes`].
    /// It advances while the account is idle, and passes an item only once you ask for the next.
    /// It is `None` before the stream has a position, and for all other streams.
    pub fn cursor(&self) -> Option<String> {
        lock(&self.cursor).clone()
    }

    /// Waits for the next item, and returns `None` at the end. Cancelling the wait loses no item.
    pub async fn next(&mut self) -> Option<Result<T>> {
        self.items.next().await
    }

    /// Waits like [`next`](Self::next), but returns the retryable error `timeout` if nothing
    /// arrives in time. The watch remains usable.
    pub async fn next_within(&mut self, timeout: Duration) -> Option<Result<T>> {
        let late = |_| Some(Err(Error::transient("timeout", "nothing new has come in time")));
        time::timeout(timeout, self.next()).await.unwrap_or_else(late)
    }
}

impl<T> Stream for Watch<T> {
    type Item = Result<T>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context) -> Poll<Option<Result<T>>> {
        self.items.poll_next_unpin(context)
    }
}

impl Connection {
    /// Makes one attempt at `smt_subscribe`, and streams the events. If the endpoint sends only the
    /// difference from a getter's previous answer, the event still has the whole new answer. The
    /// stream ends after the first error.
    ///
    /// If the connection has a signer, a subscription to a getter's answer always logs in first.
    pub async fn subscribe(&self, params: &Value) -> Result<Watch<Value>> {
        let subscription = self
            .while_open(
                self.subscription(std::slice::from_ref(params), params["topic"] == "answer"),
            )
            .await?;
        Ok(Watch::new(stream::unfold(Some((self.clone(), subscription)), |open| async {
            let (connection, mut subscription) = open?;
            let event = connection.while_open(subscription.next()).await;
            let continues = event.is_ok();
            Some((event, continues.then_some((connection, subscription))))
        })))
    }

    /// Subscribes once for each of `params` at the current endpoint, and combines the events in one
    /// `Subscription`. With `needs_login`, it logs in without waiting for the endpoint to ask.
    async fn subscription(&self, params: &[Value], needs_login: bool) -> Result<Subscription> {
        self.logged_in(needs_login, |endpoint: Arc<Endpoint>, login| async move {
            endpoint.socket.subscribe(params, login).await
        })
        .await
    }
}

/// A source of events for `follow`. It defines how to subscribe, and how to parse the events.
pub(crate) trait Topic: Send + 'static {
    type Item: Send;

    /// Returns the parameters of each `smt_subscribe` call for a new subscription, and the lowest
    /// ordinal that its events may have.
    fn start(&self) -> (Vec<Value>, u64);

    /// Returns whether the next subscription must log in, because an earlier event carried the
    /// error `login_required`.
    fn needs_login(&self) -> bool {
        false
    }

    /// Converts an event into an item. After a retryable error, the topic is subscribed to again.
    fn read(&mut self, ordinal: u64, event: &Value) -> Result<Self::Item>;

    /// Asks the network for its real current ordinal, which replaces the highest ordinal seen so
    /// far.
    ///
    /// This is called after an event was refused for having too low an ordinal. A dishonest
    /// endpoint may have made up the higher ordinal, and all events from honest endpoints would
    /// then be refused.
    fn recheck_ordinal(&mut self) -> impl Future<Output = ()> + Send {
        async {}
    }
}

/// Streams the items of a topic, resubscribing after lost connections. The stream yields a
/// retryable error for each half minute in which no endpoint serves the topic, and
/// then continues. An error that is not retryable ends the stream.
pub(crate) fn follow<T: Topic>(connection: Connection, topic: T) -> Watch<T::Item> {
    Watch::new(stream::unfold(Some(Subscriber { topic, open: None }), move |subscriber| {
        let connection = connection.clone();
        async move {
            let mut subscriber = subscriber?;
            let item = connection.while_open(subscriber.next(&connection)).await;
            let continues = item.as_ref().err().is_none_or(|error| error.retryable);
            Some((item, continues.then_some(subscriber)))
        }
    }))
}

struct Subscriber<T> {
    topic: T,
    open: Option<ActiveSubscription>,
}

/// A subscription at one endpoint, which checks that ordinals never decrease.
struct ActiveSubscription {
    subscription: Subscription,
    since: Instant,
    /// The connection's generation when the subscription began.
    generation: u64,
    /// The lowest ordinal that the next event may have.
    min_ordinal: u64,
    /// Whether an event had an ordinal below `min_ordinal`.
    is_stale: bool,
}

impl<T: Topic> Subscriber<T> {
    /// Waits for the topic's next item. After a retryable error it backs off and resubscribes. It
    /// returns such an error only once the failures have lasted for half a minute.
    async fn next(&mut self, connection: &Connection) -> Result<T::Item> {
        let (mut retry, mut failing_since) = (Retry::default(), None);
        loop {
            let mut open = match self.open.take() {
                Some(open) => open,
                None => {
                    ActiveSubscription::new(
                        connection,
                        self.topic.start(),
                        self.topic.needs_login(),
                    )
                    .await?
                }
            };
            let error = match open
                .next()
                .await
                .and_then(|(ordinal, event)| self.topic.read(ordinal, &event))
            {
                Ok(item) => {
                    self.open = Some(open);
                    return Ok(item);
                }
                Err(error) if error.retryable => error,
                Err(error) => return Err(error),
            };
            // Reset the backoff after a long-lived subscription, which was working even if it
            // delivered no events.
            if open.since.elapsed() > DEFAULT_TIMEOUT / 2 {
                (retry, failing_since) = (Retry::default(), None);
            }
            let (generation, is_stale) = (open.generation, open.is_stale);
            drop(open);
            retry.after(connection, generation, &error).await;
            if is_stale {
                self.topic.recheck_ordinal().await;
            }
            if failing_since.get_or_insert_with(Instant::now).elapsed() > DEFAULT_TIMEOUT {
                return Err(error);
            }
        }
    }
}

impl ActiveSubscription {
    async fn new(
        connection: &Connection,
        (params, min_ordinal): (Vec<Value>, u64),
        needs_login: bool,
    ) -> Result<ActiveSubscription> {
        let attempt = || async {
            let generation = connection.generation();
            let subscription = connection.subscription(&params, needs_login).await?;
            Ok(ActiveSubscription {
                subscription,
                since: Instant::now(),
                generation,
                min_ordinal,
                is_stale: false,
            })
        };
        connection.repeat(Instant::now() + DEFAULT_TIMEOUT, attempt).await
    }

    /// Returns the next event's ordinal, and the event. Fails with the retryable error `behind` if
    /// the ordinal is too low.
    async fn next(&mut self) -> Result<(u64, Value)> {
        let event = self.subscription.next().await?;
        let ordinal = field(&event, "ordinal")?;
        if ordinal < self.min_ordinal {
            self.is_stale = true;
            return Err(Error::transient("behind", "this replica is behind an earlier answer"));
        }
        self.min_ordinal = ordinal;
        Ok((ordinal, event))
    }
}
