//! Limits the memory that an endpoint holds for its clients: running requests, and unsent replies
//! and events. The server reserves bytes here before it keeps such data, so that greedy clients can
//! neither exhaust the node's memory nor starve other clients.
//!
//! The memory is divided into three tiers, which a request uses in this order:
//!
//! 1. One quarter is divided equally among the connections. Each connection's amount is its
//!    *guarantee*. If connections get no guarantee, this quarter is instead a *last reserve* for
//!    networks that hold very little memory.
//! 2. One quarter is divided into up to 256 *parts*, one per client address.
//! 3. The remaining half is *common*. One address may use a quarter of the common memory that is
//!    free at that moment. With IPv6, all addresses in a /56 together may use a third of it, and
//!    those in a /48 half.
//!
//! The second and third tiers are counted per address, so a client cannot get more of them by
//! opening more connections. A request that does not fit is refused, and never waits for memory.
//!
//! In this file, an address is an IP address (with IPv6, a /64), and a network is an IP prefix.

use crate::error::{ErrorKind, RpcError};
use ipnet::IpNet;
use smt_base::host::client_networks;
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The approximate memory of a running call besides its parameters, in bytes. It also covers a
/// reply of up to this length.
pub const CALL_BYTES: usize = 4 << 10;

/// The limits for a client's address, for its /56 and for its /48, each as a pair (parts, divisor).
/// The limit is that many parts, plus the free common memory divided by the divisor. For example,
/// (2, 3) lets a /56 hold two parts plus a third of the free common memory.
const LIMITS: [(usize, usize); 3] = [(1, 4), (2, 3), (4, 2)];

static CONNECTIONS: AtomicU64 = AtomicU64::new(0);

/// The maximum number of parts. With more, a part would be too small for an ordinary reply.
const PARTS_MAX: usize = 256;

/// Tracks and limits the memory that all clients of an endpoint have reserved.
#[derive(Debug)]
pub struct Memory {
    used: Mutex<Used>,
    max: usize,
    /// The bytes that each connection may use, whatever others use.
    guaranteed: usize,
    part: usize,
}

#[derive(Debug, Default)]
struct Used {
    guaranteed: usize,
    parts: usize,
    common: usize,
    /// The bytes that each client and each network holds beyond the guarantees of its connections.
    /// An entry is removed when it reaches 0.
    clients: HashMap<Client, usize>,
}

/// The key under which memory of the second and third tiers is counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Client {
    /// A client's address, or a wider network that contains it.
    Network(IpNet),
    /// A connection that is counted by itself instead of under its address, by its unique number.
    Connection(u64),
    /// A client that has proven who it is, by a number that the caller has chosen for it.
    Known(u64),
}

/// A *share* is the handle through which one connection reserves memory.
#[derive(Clone, Debug)]
pub struct Share {
    connection: Arc<Connection>,
    /// The keys under which reservations are counted: the client, followed by its /56 and /48 if it
    /// uses IPv6.
    clients: Arc<[Client]>,
}

#[derive(Debug)]
struct Connection {
    memory: Arc<Memory>,
    /// How much of its guarantee the connection uses, in bytes. It is changed only while the lock
    /// of `memory` is held.
    guaranteed: AtomicUsize,
}

/// A *charge* is a reservation of memory, which is released when it is dropped.
#[derive(Debug)]
pub struct Charge {
    share: Share,
    guaranteed: usize,
    beyond: usize,
}

impl Memory {
    /// Creates a tracker that divides `max` bytes among at most `connections` connections. If
    /// `connections` is 0, connections get no guarantee.
    pub fn new(max: usize, connections: usize) -> Arc<Memory> {
        let parts = if connections == 0 { PARTS_MAX } else { connections.min(PARTS_MAX) };
        let [guaranteed, part] =
            [connections, parts].map(|count| (max / 4).checked_div(count).unwrap_or(0));
        Arc::new(Memory { used: Mutex::default(), max, guaranteed, part })
    }

    /// Returns the number of bytes that are currently reserved.
    pub fn used(&self) -> usize {
        self.lock().all()
    }

    fn lock(&self) -> MutexGuard<'_, Used> {
        self.used.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether a client may reserve `more` bytes beyond its connection's guarantee. The
    /// client and each of its wider networks must stay within `LIMITS`, and the second and third
    /// tiers together must stay within their three quarters of the memory, unless the client may
    /// use the last reserve.
    fn has_room(&self, used: &Used, clients: &[Client], more: usize) -> bool {
        let free = (self.max / 2).saturating_sub(used.common);
        let is_within = |(client, (parts, divisor)): (&Client, (usize, usize))| {
            let max = self
                .part
                .saturating_mul(parts)
                .saturating_add(free.checked_div(divisor).unwrap_or(0));
            used.held_by(*client).saturating_add(more) <= max
        };
        let total = used.parts.saturating_add(used.common).saturating_add(more);
        let holds_little =
            |widest: &Client| used.held_by(*widest).saturating_add(more) <= self.part / 4;
        let fits_reserve = || {
            self.guaranteed == 0 && total <= self.max && clients.last().is_some_and(holds_little)
        };
        clients.iter().zip(LIMITS).all(is_within)
            && (total <= self.max.saturating_sub(self.max / 4) || fits_reserve())
    }
}

impl Used {
    fn all(&self) -> usize {
        self.guaranteed.saturating_add(self.parts).saturating_add(self.common)
    }

    fn held_by(&self, client: Client) -> usize {
        self.clients.get(&client).copied().unwrap_or(0)
    }

    /// Applies `change` to the bytes that are counted for each of `clients`, which are a client
    /// followed by its wider networks.
    ///
    /// Only the client itself updates the totals, so that no byte is counted twice. Its first
    /// `part` bytes count as its part, and the rest as common memory.
    fn change(&mut self, clients: &[Client], part: usize, change: impl Fn(usize) -> usize) {
        for (level, &client) in clients.iter().enumerate() {
            let before = self.clients.remove(&client).unwrap_or(0);
            let after = change(before);
            self.clients.extend((after > 0).then_some((client, after)));
            if level == 0 {
                self.parts =
                    self.parts.saturating_add(after.min(part)).saturating_sub(before.min(part));
                self.common = self
                    .common
                    .saturating_add(after.saturating_sub(part))
                    .saturating_sub(before.saturating_sub(part));
            }
        }
    }
}

impl Share {
    /// Creates the handle for a new connection. It counts as a separate client, whatever its
    /// address.
    pub fn of(memory: &Arc<Memory>) -> Share {
        Share::new(
            memory,
            Arc::new([Client::Connection(CONNECTIONS.fetch_add(1, Ordering::Relaxed))]),
        )
    }

    /// Creates a handle that is counted together with all others that have this `id`.
    pub fn of_known(memory: &Arc<Memory>, id: u64) -> Share {
        Share::new(memory, Arc::new([Client::Known(id)]))
    }

    /// Creates a handle for the same client in another `Memory`, such as the one that limits
    /// forwarded requests.
    #[must_use]
    pub fn within(&self, memory: &Arc<Memory>) -> Share {
        Share::new(memory, self.clients.clone())
    }

    fn new(memory: &Arc<Memory>, clients: Arc<[Client]>) -> Share {
        Share {
            connection: Arc::new(Connection {
                memory: memory.clone(),
                guaranteed: AtomicUsize::new(0),
            }),
            clients,
        }
    }

    /// Returns a handle for the same connection that is counted together with all other connections
    /// from `address` and from its wider networks.
    #[must_use]
    pub fn for_address(&self, address: IpAddr) -> Share {
        let clients =
            client_networks(address).map(|(network, _)| Client::Network(network)).collect();
        Share { connection: self.connection.clone(), clients }
    }

    /// Returns the bytes that all clients in this client's widest network (its IPv4 address, or its
    /// IPv6 /48) have reserved beyond their connections' guarantees.
    pub fn held(&self) -> usize {
        self.clients.last().map_or(0, |widest| self.connection.memory.lock().held_by(*widest))
    }

    /// Reserves `bytes`, using the connection's guarantee first.
    ///
    /// # Errors
    /// `overloaded` if there is no room. The message gives the memory used by this client and by
    /// all clients.
    pub fn take(&self, bytes: usize) -> Result<Charge, RpcError> {
        let Connection { memory, guaranteed: own } = &*self.connection;
        let mut used = memory.lock();
        let guaranteed = bytes.min(memory.guaranteed.saturating_sub(own.load(Ordering::Relaxed)));
        let beyond = bytes.saturating_sub(guaranteed);
        if beyond > 0 {
            if !memory.has_room(&used, &self.clients, beyond) {
                let held = self.clients.first().map_or(0, |client| used.held_by(*client));
                let text = format!(
                    "no memory for {bytes} bytes: this client uses {}, and all together use {} of \
                     {}; read the pending answers, or ask for less at once",
                    held.saturating_add(own.load(Ordering::Relaxed)),
                    used.all(),
                    memory.max
                );
                return Err(RpcError::new(ErrorKind::Overloaded, text).with("max", memory.max));
            }
            used.change(&self.clients, memory.part, |held| held.saturating_add(beyond));
        }
        used.guaranteed = used.guaranteed.saturating_add(guaranteed);
        own.fetch_add(guaranteed, Ordering::Relaxed);
        Ok(Charge { share: self.clone(), guaranteed, beyond })
    }
}

impl Charge {
    /// Returns the size of the reservation in bytes.
    pub fn bytes(&self) -> usize {
        self.guaranteed.saturating_add(self.beyond)
    }

    /// Shrinks the reservation to `bytes`. Memory beyond the connection's guarantee is released
    /// first.
    pub fn shrink(&mut self, bytes: usize) {
        let Connection { memory, guaranteed: own } = &*self.share.connection;
        let (guaranteed, beyond) =
            (bytes.min(self.guaranteed), bytes.saturating_sub(self.guaranteed).min(self.beyond));
        let mut used = memory.lock();
        if beyond < self.beyond {
            let freed = self.beyond.saturating_sub(beyond);
            used.change(&self.share.clients, memory.part, |held| held.saturating_sub(freed));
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
        let fill =
            |share: Share| std::iter::from_fn(|| share.take(2 << 10).ok()).collect::<Vec<_>>();
        let held: Vec<_> = (0..10_000).map(|_| fill(Share::of(&memory))).collect();
        assert!(memory.used() <= MAX && held.iter().all(|charges| charges.len() >= 3));
        assert!(held.iter().take(PARTS_MAX).all(|charges| charges.len() >= 128));
    }

    #[test]
    fn many_connections_do_not_get_an_address_the_memory_of_others() {
        let memory = Memory::new(256 << 20, 10_240);
        let connect = |host: u8| Share::of(&memory).for_address([192, 0, 2, host].into());
        let fill =
            |share: Share| std::iter::from_fn(|| share.take(4 << 10).ok()).collect::<Vec<_>>();
        let held: Vec<_> =
            (0..150).flat_map(|host| [host; 64]).map(|host| fill(connect(host))).collect();
        assert!(held.iter().all(|charges| !charges.is_empty()));
        assert!(connect(200).take(256 << 10).is_ok());
        drop(held);
        assert!(memory.used() == 0 && memory.lock().clients.is_empty());
    }

    #[test]
    fn a_site_with_many_networks_leaves_most_memory_to_others_and_a_machine_some_to_its_neighbours()
    {
        const MAX: usize = 256 << 20;
        let memory = Memory::new(MAX, 0);
        let connect = |site: u16, subnet: u16| {
            Share::of(&memory).for_address([0x2001, 0xdb8, site, subnet, 0, 0, 0, 1].into())
        };
        let fill =
            |share: Share| std::iter::from_fn(|| share.take(64 << 10).ok()).collect::<Vec<_>>();
        let machine = fill(connect(0, 0));
        assert!(connect(0, 1).take(1 << 20).is_ok());
        let site: Vec<_> =
            (0..=u16::MAX).step_by(7).map(|subnet| fill(connect(0, subnet))).collect();
        assert!(memory.used() < MAX / 5 && connect(1, 0).take(8 << 20).is_ok());
        drop((machine, site));
        assert!(memory.used() == 0 && memory.lock().clients.is_empty());
    }

    #[test]
    fn a_thousand_greedy_addresses_leave_room_for_a_short_call() {
        for (max, connections) in [(32 << 20, 0), (256 << 20, 10_240)] {
            let memory = Memory::new(max, connections);
            let connect = |host: u32| Share::of(&memory).for_address(host.to_be_bytes().into());
            let fill = |share: Share| {
                std::iter::from_fn(|| share.take(CALL_BYTES).ok()).collect::<Vec<_>>()
            };
            let _held: Vec<_> = (0..1_000).map(|host| fill(connect(host))).collect();
            assert!(connect(1_000).take(6_000).is_ok());
            let _more: Vec<_> = (1_000..10_000).map(|host| fill(connect(host))).collect();
            assert!(memory.used() <= max);
        }
    }

    #[test]
    fn greedy_connections_leave_everybody_a_part() {
        const MAX: usize = 1 << 20;
        let memory = Memory::new(MAX, 256);
        let greedy = |count: usize| {
            let shares = (0..count).map(|_| Share::of(&memory));
            shares
                .map(|share| std::iter::from_fn(|| share.take(64).ok()).collect::<Vec<_>>())
                .collect::<Vec<_>>()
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
