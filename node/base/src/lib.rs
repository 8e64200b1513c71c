//! What every part of the node needs from its machine: files, addresses, time, the log, settings
//! and output.

pub mod clock;
pub mod config;
pub mod durable;
pub mod host;
pub mod latency;
pub mod logging;
pub mod output;
pub mod process;
pub mod resources;
pub mod stderr;
pub mod text;
pub mod usage;
pub mod version;

/// Locks a mutex, even if another thread has panicked while holding it. Use it only for values that
/// are valid after every single change.
pub fn lock<T>(mutex: &std::sync::Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}
