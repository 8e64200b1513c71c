//! Limits the memory that an endpoint holds for its clients: running requests, and unsent replies and events.
//!
//! A quarter is divided equally among connections. What a connection needs beyond that counts for its client's address, so that more
//! connections do not get a client more. Another quarter gives up to 256 addresses a part each. Of the remaining half, an address may use a
//! quarter of what is free at that moment. Requests beyond that are refused; nothing waits for memory.

use crate::error::{ErrorKind, RpcError};
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// One client may use 1/SHARE of the free memory in the common half.
const SHARE: usize = 4;

/// Most parts. More would be too small for an ordinary reply.
const PARTS_MAX: usize = 256;

/// The memory account of an endpoint.
#[derive(Debug)]
pub struct Memory {
    used: Mutex<Used>,
    max: usize,
    /// What each connection gets, whatever others use.
    guaranteed: usize,
    /// Each client's own part.
    part: usize,
    next_connection: AtomicU64,
}

#[derive(Debug, Default)]
struct Used {
    guaranteed: usize,
    parts: usize,
    common: usize,
    /// What each client holds beyond the guarantees of its connections. Never 0.
    clients: HashMap<Client, usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Client {
    Address(IpAddr),
    Connection(u64),
}

/// The memory account of a connection.
#[derive(Clone, Debug)]
pub struct Share {
    connection: Arc<Connection>,
    client: Client,
}

#[derive(Debug)]
struct Connection {
    of: Arc<Memory>,
    /// How much of its guarantee it uses. Changed only while holding the lock of `of`.
    guaranteed: AtomicUsize,
}

/// Held memory. Dropping it frees the memory.
#[derive(Debug)]
pub struct Charge {
    share: Share,
    guaranteed: usize,
    beyond: usize,
}

impl Memory {
    /// An account of `max` bytes for at most `connections` connections.
    pub fn new(max: usize, connections: usize) -> Arc<Memory> {
        let [guaranteed, part] =
            [connections, connections.min(PARTS_MAX)].map(|count| (max / 4).checked_div(count).unwrap_or(0));
        Arc::new(Memory { used: Mutex::default(), max, guaranteed, part, next_connection: AtomicU64::new(0) })
    }

    /// Bytes used now.
    pub fn used(&self) -> usize {
        self.lock().all()
    }

    fn lock(&self) -> MutexGuard<'_, Used> {
        self.used.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether a client that holds `held` bytes may take `more`.
    fn has_room(&self, used: &Used, held: usize, more: usize) -> bool {
        let free = (self.max / 2).saturating_sub(used.common);
        let total = used.parts.saturating_add(used.common).saturating_add(more);
        held.saturating_add(more).saturating_sub(self.part) <= free / SHARE
            && total <= self.max.saturating_sub(self.max / 4)
    }
}

impl Used {
    fn all(&self) -> usize {
        self.guaranteed.saturating_add(self.parts).saturating_add(self.common)
    }

    fn held_by(&self, client: Client) -> usize {
        self.clients.get(&client).copied().unwrap_or(0)
    }

    fn set(&mut self, client: Client, bytes: usize, part: usize) {
        let before = if bytes == 0 { self.clients.remove(&client) } else { self.clients.insert(client, bytes) };
        let before = before.unwrap_or(0);
        self.parts = self.parts.saturating_add(bytes.min(part)).saturating_sub(before.min(part));
        self.common =
            self.common.saturating_add(bytes.saturating_sub(part)).saturating_sub(before.saturating_sub(part));
    }
}

impl Share {
    /// An empty account for a new connection, which counts as a client of its own.
    pub fn of(memory: &Arc<Memory>) -> Share {
        Share {
            connection: Arc::new(Connection { of: memory.clone(), guaranteed: AtomicUsize::new(0) }),
            client: Client::Connection(memory.next_connection.fetch_add(1, Ordering::Relaxed)),
        }
    }

    /// The same connection, counted together with all others of this address.
    #[must_use]
    pub fn for_address(&self, address: IpAddr) -> Share {
        Share { connection: self.connection.clone(), client: Client::Address(address) }
    }

    /// Takes `bytes` more.
    ///
    /// # Errors
    /// `overloaded`, with the memory used by the client and by all.
    pub fn take(&self, bytes: usize) -> Result<Charge, RpcError> {
        let Connection { of, guaranteed: own } = &*self.connection;
        let mut used = of.lock();
        let guaranteed = bytes.min(of.guaranteed.saturating_sub(own.load(Ordering::Relaxed)));
        let beyond = bytes.saturating_sub(guaranteed);
        if beyond > 0 {
            let held = used.held_by(self.client);
            if !of.has_room(&used, held, beyond) {
                let text = format!(
                    "no memory for {bytes} bytes: this client uses {}, and all together use {} of {} (memory_bytes_max); read the pending answers, or ask for less at once",
                    held.saturating_add(own.load(Ordering::Relaxed)),
                    used.all(),
                    of.max
                );
                return Err(RpcError::new(ErrorKind::Overloaded, text).with("max", of.max));
            }
            used.set(self.client, held.saturating_add(beyond), of.part);
        }
        used.guaranteed = used.guaranteed.saturating_add(guaranteed);
        own.fetch_add(guaranteed, Ordering::Relaxed);
        Ok(Charge { share: self.clone(), guaranteed, beyond })
    }
}

impl Charge {
    /// The number of bytes.
    pub fn bytes(&self) -> usize {
        self.guaranteed.saturating_add(self.beyond)
    }

    /// Frees all but `bytes`.
    pub fn shrink(&mut self, bytes: usize) {
        let Connection { of, guaranteed: own } = &*self.share.connection;
        let (guaranteed, beyond) = (bytes.min(self.guaranteed), bytes.saturating_sub(self.guaranteed).min(self.beyond));
        let mut used = of.lock();
        if beyond < self.beyond {
            let held = used.held_by(self.share.client).saturating_sub(self.beyond).saturating_add(beyond);
            used.set(self.share.client, held, of.part);
        }
        let freed = self.guaranteed.saturating_sub(guaranteed);
        used.guaranteed = used.guaranteed.saturating_sub(freed);
        own.fetch_sub(freed, Ordering::Relaxed);
        (self.guaranteed, self.beyond) = (guaranteed, beyond);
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
    fn many_connections_do_not_get_an_address_the_memory_of_others() {
        let memory = Memory::new(256 << 20, 10_240);
        let connect = |host: u8| Share::of(&memory).for_address([192, 0, 2, host].into());
        let fill = |share: Share| std::iter::from_fn(|| share.take(4 << 10).ok()).collect::<Vec<_>>();
        let held: Vec<_> = (0..150).flat_map(|host| [host; 64]).map(|host| fill(connect(host))).collect();
        assert!(held.iter().all(|charges| !charges.is_empty()));
        assert!(connect(200).take(256 << 10).is_ok());
        drop(held);
        assert!(memory.used() == 0 && memory.lock().clients.is_empty());
    }

    #[test]
    fn greedy_connections_leave_everybody_a_part() {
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
