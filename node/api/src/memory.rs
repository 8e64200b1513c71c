//! Limits the memory that an endpoint holds for its clients: running requests, and unsent replies and events.
//!
//! One half is divided equally among connections. Of the other half, a connection may use a quarter of what is free at
//! that moment. Requests beyond that are refused; nothing waits for memory.
//!
//! Divided among thousands of connections, the parts would be too small for an ordinary reply. Then only a quarter is divided equally,
//! and another quarter gives larger parts to as many connections as it can.

use crate::error::{ErrorKind, RpcError};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// One connection may use 1/SHARE of the free memory in the common half.
const SHARE: usize = 4;

/// Most parts.
const PARTS_MAX: usize = 256;

/// The memory account of an endpoint.
#[derive(Debug)]
pub struct Memory {
    used: Mutex<Used>,
    max: usize,
    /// Each connection's own part.
    part: usize,
    /// If there are more connections than parts: the memory that is divided among all, and what each gets of it.
    reserve: usize,
    guaranteed: usize,
}

#[derive(Debug, Default)]
struct Used {
    all: usize,
    /// Memory used in the common half.
    common: usize,
}

/// The memory account of a connection.
#[derive(Clone, Debug)]
pub struct Share(Arc<Held>);

#[derive(Debug)]
struct Held {
    of: Arc<Memory>,
    /// Changed only while holding the lock of `of`.
    bytes: AtomicUsize,
}

/// Held memory. Dropping it frees the memory.
#[derive(Debug)]
pub struct Charge {
    share: Share,
    bytes: usize,
}

impl Memory {
    /// An account of `max` bytes for at most `connections` connections.
    pub fn new(max: usize, connections: usize) -> Arc<Memory> {
        let reserve = if connections > PARTS_MAX { max / 4 } else { 0 };
        let guaranteed = reserve.checked_div(connections).unwrap_or(0);
        let part = (max / 2).saturating_sub(reserve).checked_div(connections.min(PARTS_MAX)).unwrap_or(0);
        Arc::new(Memory { used: Mutex::default(), max, part, reserve, guaranteed })
    }

    /// Bytes used now.
    pub fn used(&self) -> usize {
        self.lock().all
    }

    fn lock(&self) -> MutexGuard<'_, Used> {
        self.used.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The part of a connection's memory that counts in the common half.
    fn common(&self, held: usize) -> usize {
        held.saturating_sub(self.part)
    }
}

impl Share {
    /// An empty account for a new connection.
    pub fn of(memory: &Arc<Memory>) -> Share {
        Share(Arc::new(Held { of: memory.clone(), bytes: AtomicUsize::new(0) }))
    }

    /// Takes `bytes` more.
    ///
    /// # Errors
    /// `overloaded`, with the memory used by the connection and by all.
    pub fn take(&self, bytes: usize) -> Result<Charge, RpcError> {
        let Held { of, bytes: own } = &*self.0;
        let mut used = of.lock();
        let held = own.load(Ordering::Relaxed);
        let after = held.saturating_add(bytes);
        let free = (of.max / 2).saturating_sub(used.common);
        let needs_reserve = used.all.saturating_add(bytes) > of.max.saturating_sub(of.reserve);
        if of.common(after) > free / SHARE || (needs_reserve && after > of.guaranteed) {
            let text = format!(
                "no memory for {bytes} bytes: this connection uses {held}, and all together use {} of {} (memory_bytes_max); read the pending answers, or ask for less at once",
                used.all, of.max
            );
            return Err(RpcError::new(ErrorKind::Overloaded, text).with("max", of.max));
        }
        used.all = used.all.saturating_add(bytes);
        used.common = used.common.saturating_add(of.common(after)).saturating_sub(of.common(held));
        own.store(after, Ordering::Relaxed);
        Ok(Charge { share: self.clone(), bytes })
    }
}

impl Charge {
    /// The number of bytes.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Frees all but `bytes`.
    pub fn shrink(&mut self, bytes: usize) {
        let Held { of, bytes: own } = &*self.share.0;
        let less = self.bytes.saturating_sub(bytes);
        let mut used = of.lock();
        let held = own.load(Ordering::Relaxed);
        let after = held.saturating_sub(less);
        used.all = used.all.saturating_sub(less);
        used.common = used.common.saturating_add(of.common(after)).saturating_sub(of.common(held));
        own.store(after, Ordering::Relaxed);
        self.bytes = self.bytes.saturating_sub(less);
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.shrink(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ten_thousand_greedy_connections_stay_within_the_bound_and_each_gets_something() {
        const MAX: usize = 256 << 20;
        let memory = Memory::new(MAX, 10_000);
        let fill = |share: Share| std::iter::from_fn(|| share.take(2 << 10).ok()).collect::<Vec<_>>();
        let held: Vec<_> = (0..10_000).map(|_| fill(Share::of(&memory))).collect();
        assert!(memory.used() <= MAX && held.iter().all(|charges| charges.len() >= 3));
        assert!(held.iter().take(PARTS_MAX).all(|charges| charges.len() >= 128));
    }

    #[test]
    fn greedy_connections_leave_everybody_his_part() {
        const MAX: usize = 1 << 20;
        let memory = Memory::new(MAX, 256);
        let greedy = |count: usize| {
            let shares = (0..count).map(|_| Share::of(&memory));
            shares.map(|share| std::iter::from_fn(|| share.take(64).ok()).collect::<Vec<_>>()).collect::<Vec<_>>()
        };
        let one = greedy(1);
        assert!((MAX / 11..=MAX / 8).contains(&memory.used()), "{}", memory.used());
        let many = greedy(254);
        assert!(memory.used() <= MAX);
        let late = Share::of(&memory);
        assert_eq!(late.take(MAX / 8).unwrap_err().kind, ErrorKind::Overloaded);
        let mut charge = late.take(MAX / 2 / 256).unwrap();
        charge.shrink(10);
        assert_eq!(charge.bytes(), 10);
        drop((one, many, charge));
        assert_eq!((memory.used(), memory.lock().common), (0, 0));
    }
}
