//! Streams, and subscriptions that outlast failing endpoints.

use crate::connection::{Link, PATIENCE, Retry};
use crate::error::field;
use crate::socket::Subscription;
use crate::{Connection, Error, Result};
use futures::stream::{self, BoxStream, Stream, StreamExt as _};
use serde_json::Value;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::time::{self, Instant};

/// A [`Stream`] of results. It starts when it is first read, and dropping it unsubscribes.
#[must_use = "a watch does nothing until it is read"]
pub struct Watch<T>(BoxStream<'static, Result<T>>);

impl<T> Watch<T> {
    pub(crate) fn new(items: impl Stream<Item = Result<T>> + Send + 'static) -> Watch<T> {
        Watch(items.fuse().boxed())
    }

    /// The next item, or `None` at the end. Cancelling this loses no item.
    pub async fn next(&mut self) -> Option<Result<T>> {
        self.0.next().await
    }

    /// Like [`next`](Self::next), but gives the retryable error `timeout` if nothing comes in time.
    /// The watch goes on.
    pub async fn next_within(&mut self, timeout: Duration) -> Option<Result<T>> {
        let late = |_| Some(Err(Error::passing("timeout", "nothing new has come in time")));
        time::timeout(timeout, self.next()).await.unwrap_or_else(late)
    }
}

impl<T> Stream for Watch<T> {
    type Item = Result<T>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context) -> Poll<Option<Result<T>>> {
        self.0.poll_next_unpin(context)
    }
}

impl Connection {
    /// Makes one attempt at `smt_subscribe`, and returns the events, with patches applied. The
    /// first error is the last item.
    pub async fn subscribe(&self, params: &Value) -> Result<Watch<Value>> {
        let subscription = self
            .while_open(
                self.subscription(std::slice::from_ref(params), params["topic"] == "answer"),
            )
            .await?;
        Ok(Watch::new(stream::unfold(Some((self.clone(), subscription)), |open| async {
            let (connection, mut subscription) = open?;
            let event = connection.while_open(subscription.next()).await;
            let goes_on = event.is_ok();
            Some((event, goes_on.then_some((connection, subscription))))
        })))
    }

    async fn subscription(&self, params: &[Value], needs_login: bool) -> Result<Subscription> {
        self.logged_in(needs_login, |link: Arc<Link>, login| async move {
            link.socket.subscribe(params, login).await
        })
        .await
    }
}

/// What to subscribe to.
pub(crate) trait Topic: Send + 'static {
    type Item: Send;

    /// The parameters of each `smt_subscribe` for a new start, and the lowest ordinal that may then
    /// come.
    fn start(&self) -> (Vec<Value>, u64);

    /// Whether an event has asked for a login.
    fn needs_login(&self) -> bool {
        false
    }

    /// Reads an event. After an error the subscription starts again.
    fn read(&mut self, ordinal: u64, event: &Value) -> Result<Self::Item>;

    /// Called after an event with too low an ordinal, because the higher one may have been false.
    fn doubt(&mut self) -> impl Future<Output = ()> + Send {
        async {}
    }
}

/// The items of a topic, across lost connections. A retryable error comes for each half minute in
/// which no endpoint serves the topic. Any other error is the last item.
pub(crate) fn follow<T: Topic>(connection: Connection, topic: T) -> Watch<T::Item> {
    Watch::new(stream::unfold(Some(Follower { topic, open: None }), move |follower| {
        let connection = connection.clone();
        async move {
            let mut follower = follower?;
            let item = connection.while_open(follower.next(&connection)).await;
            let goes_on = item.as_ref().err().is_none_or(|error| error.retryable);
            Some((item, goes_on.then_some(follower)))
        }
    }))
}

struct Follower<T> {
    topic: T,
    open: Option<Open>,
}

struct Open {
    subscription: Subscription,
    since: Instant,
    turn: u64,
    oldest: u64,
    /// An event was older than `oldest`.
    is_stale: bool,
}

impl<T: Topic> Follower<T> {
    async fn next(&mut self, connection: &Connection) -> Result<T::Item> {
        let (mut retry, mut failing_since) = (Retry::default(), None);
        loop {
            let mut open = match self.open.take() {
                Some(open) => open,
                None => Open::new(connection, self.topic.start(), self.topic.needs_login()).await?,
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
            // A subscription that has lasted was working, even if it had nothing to tell.
            if open.since.elapsed() > PATIENCE / 2 {
                (retry, failing_since) = (Retry::default(), None);
            }
            let (turn, is_stale) = (open.turn, open.is_stale);
            drop(open);
            retry.after(connection, turn, &error).await;
            if is_stale {
                self.topic.doubt().await;
            }
            if failing_since.get_or_insert_with(Instant::now).elapsed() > PATIENCE {
                return Err(error);
            }
        }
    }
}

impl Open {
    async fn new(
        connection: &Connection,
        (params, oldest): (Vec<Value>, u64),
        needs_login: bool,
    ) -> Result<Open> {
        let attempt = || async {
            let turn = connection.turn();
            let subscription = connection.subscription(&params, needs_login).await?;
            Ok(Open { subscription, since: Instant::now(), turn, oldest, is_stale: false })
        };
        connection.repeat(Instant::now() + PATIENCE, attempt).await
    }

    async fn next(&mut self) -> Result<(u64, Value)> {
        let event = self.subscription.next().await?;
        let ordinal = field(&event, "ordinal")?;
        if ordinal < self.oldest {
            self.is_stale = true;
            return Err(Error::passing("behind", "this replica is behind an earlier answer"));
        }
        self.oldest = ordinal;
        Ok((ordinal, event))
    }
}
