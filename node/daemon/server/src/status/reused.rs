//! Caches an RPC answer for half a second and shares it among all clients, so that the cost of
//! computing it does not grow with the number of clients.

use std::time::{Duration, Instant};
use tokio::sync::Mutex;

const AGE_MAX: Duration = Duration::from_millis(500);

pub(crate) struct CachedAnswer<T>(Mutex<Option<(Instant, T)>>);

impl<T: Clone> CachedAnswer<T> {
    pub(crate) fn new() -> Self {
        CachedAnswer(Mutex::new(None))
    }

    /// Returns the cached answer, or else runs `make`. Concurrent callers share one run.
    pub(crate) async fn get(&self, make: impl Future<Output = T>) -> T {
        let mut last = self.0.lock().await;
        if let Some((_, answer)) = last.as_ref().filter(|(made, _)| made.elapsed() < AGE_MAX) {
            return answer.clone();
        }
        let answer = make.await;
        *last = Some((Instant::now(), answer.clone()));
        answer
    }
}
