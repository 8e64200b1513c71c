//! Reserves TCP ports until this process ends, so that a node finds its port free after a restart,
//! and its peers never reach another test's node there.
//!
//! Ports come in blocks. The lock on a block is a UDP socket on its first port, which the kernel
//! gives to one process at a time and releases however that ends. All blocks are below the
//! ephemeral range, where any connection may take a port.

use anyhow::{Context, Result};
use std::net::{Ipv4Addr, TcpListener, UdpSocket};
use std::ops::Range;
use std::sync::{Mutex, PoisonError};

/// Above the default ports of `smt-node` and `scripts/test testnet`.
const FIRST: u16 = 10_000;
const BLOCK: u16 = 64;

/// The ports that are locked but not given out yet, and all locks.
static HELD: Mutex<(Range<u16>, Vec<UdpSocket>)> = Mutex::new((0..0, Vec::new()));

/// Returns the first of `count` consecutive ports.
///
/// # Errors
/// So many are not free.
pub fn reserve(count: u16) -> Result<u16> {
    let (left, locks) = &mut *HELD.lock().unwrap_or_else(PoisonError::into_inner);
    if left.len() < usize::from(count) {
        let (size, end) = (count.div_ceil(BLOCK).saturating_mul(BLOCK), first_ephemeral());
        let candidates =
            (FIRST..end).step_by(BLOCK.into()).map(|first| first..first.saturating_add(size));
        let found = candidates
            .filter(|ports| ports.end <= end)
            .find_map(|ports| Some((lock(ports.clone())?, ports)));
        let (more, ports) = found
            .with_context(|| format!("no {count} consecutive free ports from {FIRST} to {end}"))?;
        locks.extend(more);
        *left = ports;
    }
    let first = left.start;
    left.start = first.saturating_add(count);
    Ok(first)
}

/// Locks the blocks of `ports`, unless another process has one of them or listens on a port.
fn lock(mut ports: Range<u16>) -> Option<Vec<UdpSocket>> {
    let locks = ports
        .clone()
        .step_by(BLOCK.into())
        .map(|port| UdpSocket::bind((Ipv4Addr::LOCALHOST, port)).ok());
    let locks = locks.collect::<Option<_>>()?;
    ports.all(|port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok()).then_some(locks)
}

fn first_ephemeral() -> u16 {
    let range =
        std::fs::read_to_string("/proc/sys/net/ipv4/ip_local_port_range").unwrap_or_default();
    let first = range.split_whitespace().next().and_then(|first| first.parse().ok());
    // A machine that makes almost all ports ephemeral leaves no choice.
    first.filter(|first| *first > 12_000).unwrap_or(32_768)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn free_ports_are_free() {
        let [a, b, c] =
            [6, 6, 100].map(|count| reserve(count).map(|first| first..first + count).unwrap());
        assert!(lock(a.start..a.start + BLOCK).is_none(), "locked although nothing listens");
        let held = a.chain(b).chain(c).map(|port| TcpListener::bind(("127.0.0.1", port)).unwrap());
        assert_eq!(held.collect::<Vec<_>>().len(), 112);
    }
}
