//! Limits the CPU time that the endpoint spends on each of a client's [networks](client_networks).

use crate::lock;
use ipnet::IpNet;
use smt_base::host::client_networks;
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// At this many buckets, those that have refilled completely are deleted. If that frees no room,
/// all new clients share one bucket. So an attacker with many addresses can slow down new clients,
/// but cannot exhaust memory.
const BUCKETS_MAX: usize = 16_384;

/// A token bucket of CPU time for each client network.
///
/// A bucket holds at most `rate × burst`. Work may begin while the bucket is above zero, and may
/// take it below zero. So a single call may exceed the burst, and the client then waits until the
/// debt is paid off.
#[derive(Debug)]
pub(super) struct RateLimit {
    /// The CPU time that a client gets per second.
    rate: Duration,
    /// The time that an empty bucket needs to refill completely.
    burst: Duration,
    /// When each network's bucket will be full again. This time stands for the bucket's level: if
    /// it is more than `burst` away, the level is below zero.
    full_at: Mutex<HashMap<IpNet, Instant>>,
}

impl RateLimit {
    pub(super) fn new(rate: Duration, burst: Duration) -> RateLimit {
        RateLimit { rate, burst, full_at: Mutex::default() }
    }

    /// Returns the time until all buckets of the client's networks are above zero again, or `None`
    /// if work may begin now.
    pub(super) fn overdraft(&self, ip: IpAddr, now: Instant) -> Option<Duration> {
        let mut buckets = lock(&self.full_at);
        let of = |(network, _)| {
            let key = key(&mut buckets, network, now);
            buckets.get(&key).copied()
        };
        let owed = client_networks(ip).filter_map(of).max()?.saturating_duration_since(now);
        owed.checked_sub(self.burst).filter(|_| !owed.is_zero())
    }

    pub(super) fn spend(&self, ip: IpAddr, time: Duration, now: Instant) {
        let mut buckets = lock(&self.full_at);
        for (network, multiple) in client_networks(ip) {
            let refill = Duration::try_from_secs_f64(
                time.div_duration_f64(self.rate.saturating_mul(multiple)),
            );
            let key = key(&mut buckets, network, now);
            let full_at = buckets.entry(key).or_insert(now);
            *full_at =
                now.max(*full_at).checked_add(refill.unwrap_or_default()).unwrap_or(*full_at);
        }
    }
}

/// Returns the key of `network`'s bucket. If the table is full, that is `IpNet::default()`, the
/// shared bucket's key.
fn key(buckets: &mut HashMap<IpNet, Instant>, network: IpNet, now: Instant) -> IpNet {
    let has_room =
        |buckets: &HashMap<_, _>| buckets.len() < BUCKETS_MAX || buckets.contains_key(&network);
    // Scanning the table for refilled buckets is slow, so skip the scan while the shared bucket is
    // in use.
    if !has_room(buckets) && buckets.get(&IpNet::default()).is_none_or(|full_at| *full_at <= now) {
        buckets.retain(|_, full_at| *full_at > now);
    }
    if has_room(buckets) { network } else { IpNet::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);
    const CALL: Duration = Duration::from_millis(1);

    /// Whether a call is let in.
    fn call(limit: &RateLimit, ip: IpAddr, now: Instant) -> bool {
        limit.overdraft(ip, now).is_none().then(|| limit.spend(ip, CALL, now)).is_some()
    }

    #[test]
    fn burst_then_steady_rate() {
        let (limit, ip, start) =
            (RateLimit::new(CALL * 10, SECOND), [192, 0, 2, 1].into(), Instant::now());
        let calls = |now| (0..100).filter(|_| call(&limit, ip, now)).count();
        assert_eq!([calls(start), calls(start + SECOND / 10)], [10, 1]);
    }

    #[test]
    fn work_that_is_done_is_paid_off_before_the_next_call() {
        let (limit, ip, now) =
            (RateLimit::new(CALL * 10, SECOND), [192, 0, 2, 1].into(), Instant::now());
        limit.spend(ip, CALL * 20, now);
        limit.spend(ip, CALL * 20, now);
        assert_eq!(limit.overdraft(ip, now), Some(SECOND * 3));
    }

    #[test]
    fn an_ipv6_network_is_bounded_at_each_of_its_sizes() {
        let (limit, now) = (RateLimit::new(CALL, SECOND), Instant::now());
        for (ip, is_let_in) in [
            ("192.0.2.1", true),
            ("::ffff:192.0.2.1", false),
            ("192.0.2.2", true),
            ("2001:db8::1", true),
            ("2001:db8::2", false),
            ("2001:db8:0:1::1", true),
            ("2001:db8:0:2::1", false),
            ("2001:db8:0:100::1", true),
            ("2001:db8:0:200::1", true),
            ("2001:db8:0:300::1", false),
            ("2001:db8:1::1", true),
        ] {
            assert_eq!(call(&limit, ip.parse().unwrap(), now), is_let_in, "{ip}");
        }
    }

    #[test]
    fn table_is_bounded_and_recovers() {
        let (limit, now) = (RateLimit::new(CALL, SECOND), Instant::now());
        let ip = |n: u32| IpAddr::V4((0x0a00_0000 + n).into());
        assert_eq!((0..20_000).filter(|n| call(&limit, ip(*n), now)).count(), BUCKETS_MAX + 1);
        assert!((20_000..20_100).all(|n| call(&limit, ip(n), now + SECOND)));
        assert_eq!(lock(&limit.full_at).len(), 100);
    }
}
