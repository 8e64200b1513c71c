//! JSON-RPC calls that fail fast, for interactive tools such as `smt-node wallet`. They try each of
//! the connection's endpoints once, and then report the failure instead of retrying until a
//! deadline. A round is one such pass over the endpoints.

use super::{Connection, FAILOVER_KINDS};
use crate::error::bad_reply;
use crate::socket::is_late;
use crate::watchdog::SWITCHES_MAX;
use crate::{Network, Result};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The longest time that a call waits out an endpoint's rate limit, which other clients at the same
/// IP address may have used up.
const RATE_LIMIT_WAIT_MAX: Duration = Duration::from_secs(5);

impl Connection {
    /// Makes a JSON-RPC call. After an error that another endpoint might not return, it retries at
    /// the next endpoint, with at most one attempt per endpoint. All methods but the faucet are
    /// safe to retry.
    ///
    /// # Errors
    /// The last endpoint's error. If no endpoint accepts a connection, `details["cause"]` has the
    /// kind of their failures, or `several` if the kinds differ.
    pub async fn call_each<T: DeserializeOwned>(&self, method: &str, params: &Value) -> Result<T> {
        let malformed =
            |error| bad_reply(format!("the endpoint's reply to {method} is malformed: {error}"));
        self.once_each(|| async {
            serde_json::from_value(self.call(method, params).await?).map_err(malformed)
        })
        .await
    }

    /// Fetches the genesis and verifies it against the hash that the endpoint reports. Unless the
    /// connection was configured with a genesis hash, the caller must compare the reported hash
    /// with a trusted hash before it passes the network to [`set_network`](Self::set_network).
    pub async fn claimed_network(&self) -> Result<Network> {
        self.once_each(|| self.download_network()).await
    }

    /// Makes a call that must not run twice. It is retried only if the rate limit has refused it.
    /// Also use this for each call of an attempt that makes several. Retrying the whole attempt
    /// would use up the rate limit with its first call each time.
    pub async fn call_once(&self, method: &str, params: &Value) -> Result<Value> {
        within_rate_limit(|| self.call(method, params)).await
    }

    /// Switches to the first endpoint whose reply to `smt_nodeInfo` satisfies `is_wanted`, and
    /// returns 0. If none does, it switches to the first endpoint that answers, and returns the
    /// number of endpoints that did not answer. So a result above 0 means that a wanted endpoint
    /// might exist but be unreachable.
    pub async fn prefer(&self, is_wanted: impl Fn(&Value) -> bool) -> Result<usize> {
        let mut seen = BTreeSet::new();
        loop {
            let (generation, endpoint) = (self.generation(), self.endpoint().await?);
            if is_wanted(&endpoint.info) {
                return Ok(0);
            }
            if !seen.insert(endpoint.index) {
                return Ok(self.endpoint_count() - seen.len());
            }
            self.fail_over(generation);
        }
    }

    /// Returns the position of the endpoint in use among those that the connection was made with.
    /// Connects if necessary.
    pub async fn endpoint_index(&self) -> Result<usize> {
        Ok(self.endpoint().await?.index)
    }

    /// Fails over to the next endpoint, if there is another one. Call this when an endpoint's
    /// answer turns out to be unusable.
    pub fn leave_endpoint(&self) {
        self.fail_over(self.generation());
    }

    /// Runs `attempt` at most once for each endpoint, until it succeeds or fails with an error that
    /// neither a retry nor another endpoint could fix. At the last endpoint, it also waits out a
    /// rate limit. The round starts over after it has left an endpoint that may be merely slow.
    async fn once_each<T, F: Future<Output = Result<T>>>(
        &self,
        attempt: impl Fn() -> F,
    ) -> Result<T> {
        // `spare` counts how often the round may start over. The watchdog allows `SWITCHES_MAX`
        // switches for each of its two causes.
        let (mut left, mut spare) = (self.endpoint_count(), 2 * SWITCHES_MAX);
        loop {
            left -= 1;
            let generation = self.generation();
            let result = if left == 0 {
                within_rate_limit(&attempt).await
            } else {
                // Connecting tries every endpoint already, so its failure ends the round.
                self.endpoint().await?;
                attempt().await
            };
            match result {
                Err(error) if is_late(&error) && spare > 0 => {
                    (left, spare) = (self.endpoint_count(), spare - 1);
                }
                last if left == 0 => return last,
                Err(error) if error.retryable || error.is(FAILOVER_KINDS) => {
                    self.drop_endpoint(generation)
                }
                definite => return definite,
            }
        }
    }
}

/// Runs `attempt`, and retries it after `rate_limited` as long as the total wait stays within
/// `RATE_LIMIT_WAIT_MAX`.
pub(super) async fn within_rate_limit<T, F: Future<Output = Result<T>>>(
    attempt: impl Fn() -> F,
) -> Result<T> {
    let end = Instant::now() + RATE_LIMIT_WAIT_MAX;
    loop {
        let result = attempt().await;
        let refusal = result.as_ref().err().filter(|error| error.is(&["rate_limited"]));
        match refusal
            .and_then(|error| error.number("retry_after_ms"))
            .map(|ms| Duration::from_millis(ms.max(1)))
        {
            Some(wait) if wait < end.saturating_duration_since(Instant::now()) => sleep(wait).await,
            _ => return result,
        }
    }
}
