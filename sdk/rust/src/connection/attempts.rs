//! Retries a request that only a verified answer can settle, such as a payment.
//!
//! [`Connection::repeat`] stops at an error that the endpoint calls permanent. Here no endpoint can
//! end the request in that way, and none can hold it up for long.

use super::{Connection, Retry};
use crate::{Error, Result};
use std::time::Duration;
use tokio::time::Instant;

/// How long attempts may fail at one endpoint before the next endpoint is tried.
const STALL_MAX: Duration = Duration::from_secs(5);

/// Why an attempt has no result.
pub(crate) enum Setback {
    /// Another attempt may succeed.
    Retry(Error),
    /// The endpoint claims, without proof, that retrying cannot help. The request fails only if a
    /// second endpoint makes such a claim too, or if the connection has no other endpoint.
    Claim(Error),
    /// The request fails with this error.
    End(Error),
}

impl From<Error> for Setback {
    fn from(error: Error) -> Setback {
        Setback::Retry(error)
    }
}

pub(crate) struct Attempts<'a> {
    connection: &'a Connection,
    deadline: Instant,
    retry: Retry,
    /// When the attempts began, or last left an endpoint that was stalling.
    since: Instant,
    needs_second_opinion: bool,
    last_error: Option<Error>,
}

impl Attempts<'_> {
    pub(crate) fn new(connection: &Connection, deadline: Instant) -> Attempts<'_> {
        Attempts {
            connection,
            deadline,
            retry: Retry::default(),
            since: Instant::now(),
            needs_second_opinion: connection.endpoint_count() > 1,
            last_error: None,
        }
    }

    /// Runs one attempt. Returns `None`, after a pause, if the caller should make another one.
    /// Fails with `outcome_unknown` at the deadline, or once the connection is closed.
    pub(crate) async fn run<T>(
        &mut self,
        attempt: impl Future<Output = Result<T, Setback>>,
    ) -> Result<Option<T>> {
        let (connection, deadline, generation) =
            (self.connection, self.deadline, self.connection.generation());
        let attempt_and_pause = async {
            match attempt.await {
                Ok(value) => return Ok(Ok(Some(value))),
                Err(Setback::Claim(error)) if self.needs_second_opinion => {
                    (self.needs_second_opinion, self.last_error) = (false, Some(error));
                    connection.fail_over(generation);
                }
                Err(Setback::Claim(error) | Setback::End(error)) => return Ok(Err(error)),
                Err(Setback::Retry(error)) => {
                    if self.since.elapsed() >= STALL_MAX {
                        self.since = Instant::now();
                        connection.fail_over(generation);
                    }
                    self.retry.after(connection, generation, self.last_error.insert(error)).await;
                }
            }
            Ok(Ok(None))
        };
        connection.within(deadline, attempt_and_pause).await.unwrap_or_else(|interruption| {
            let cause = self.last_error.take().filter(|_| interruption.is(&["timeout"]));
            Err(Error::outcome_unknown(cause.unwrap_or(interruption)))
        })
    }
}
