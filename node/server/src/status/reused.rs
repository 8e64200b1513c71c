//! Caches an RPC answer for half a second and shares it among all clients, so that the cost of
//! computing it does not grow with the number of clients. `smt_getActivity` uses this cache.

use std::time::{Duration, Instant};
use tokio::sync::Mutex;

const AGE_MAX: Duration = Duration::from_millis(500);

/// The last answer, with the time at which it was computed.
pub(crate) struct CachedAnswer<T>(Mutex<Option<(Instant, T)>>);

impl<T: Clone> CachedAnswer<T> {
    pub(crate) fn new() -> Self {
        CachedAnswer(Mutex::new(None))
    }

    /// Returns the cached answer if it is recent, and otherwise awaits `make` and caches its
    /// result. Concurrent callers wait for that result.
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
