//! Utilities that the node's crates share: durable files, network addresses, the clock, logging,
//! settings, and the output of commands.

pub mod clock;
pub mod command_line;
pub mod config;
pub mod durable;
pub mod host;
pub mod latency;
pub mod logging;
pub mod output;
pub mod process;
pub mod resources;
pub mod stderr;
pub mod table;
pub mod text;
pub mod usage;
pub mod version;

/// Locks a mutex, even if another thread has panicked while holding it. Use this function only if a
/// panic between two changes cannot leave the protected value inconsistent.
pub fn lock<T>(mutex: &std::sync::Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}
