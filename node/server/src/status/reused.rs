//! Caches one answer for half a second and shares it among all clients, so that its cost does not
//! grow with their number.

use std::time::{Duration, Instant};
use tokio::sync::Mutex;

const AGE_MAX: Duration = Duration::from_millis(500);

pub(crate) struct Reused<T>(Mutex<Option<(Instant, T)>>);

impl<T: Clone> Reused<T> {
    pub(crate) fn new() -> Self {
        Reused(Mutex::new(None))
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
