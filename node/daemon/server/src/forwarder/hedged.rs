//! Runs hedged requests: if an attempt is slow, the next attempt starts while the first keeps
//! running.

use futures::StreamExt as _;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use std::time::Duration;

pub(super) struct Hedged<'a, T> {
    waiting: std::vec::IntoIter<BoxFuture<'a, T>>,
    running: FuturesUnordered<BoxFuture<'a, T>>,
    delay: Duration,
    running_max: usize,
}

impl<'a, T> Hedged<'a, T> {
    pub(super) fn new(
        attempts: Vec<BoxFuture<'a, T>>,
        delay: Duration,
        running_max: usize,
    ) -> Self {
        Hedged {
            waiting: attempts.into_iter(),
            running: FuturesUnordered::new(),
            delay,
            running_max,
        }
    }

    /// Returns the next result, or `None` once all attempts have finished. Starts one more attempt
    /// at once, and another after each `delay` without a result, up to `running_max` at a time.
    pub(super) async fn next(&mut self) -> Option<T> {
        loop {
            self.running.extend(self.waiting.next());
            if self.running.len() >= self.running_max || self.waiting.len() == 0 {
                return self.running.next().await;
            }
            if let Ok(result) = tokio::time::timeout(self.delay, self.running.next()).await {
                return result;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;
    use futures::future::{pending, ready};

    #[tokio::test]
    async fn a_silent_attempt_is_passed_over_but_only_so_many_run_at_once() {
        let attempts =
            vec![pending().boxed(), ready(1).boxed(), pending().boxed(), ready(3).boxed()];
        let mut hedged = Hedged::new(attempts, Duration::from_millis(1), 2);
        assert_eq!(hedged.next().await, Some(1));
        assert!(tokio::time::timeout(Duration::from_millis(50), hedged.next()).await.is_err());
    }
}
