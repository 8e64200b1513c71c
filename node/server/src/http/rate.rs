//! Rate limits with token buckets by client address.

use std::collections::HashMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use super::caller::{Client, subnet};
use smt_api::config::RpcConfig;

/// Maximum number of buckets. When it is reached, full buckets are deleted. If there are none, new clients share one
/// bucket. So an attacker with many addresses slows down new clients, but cannot use up memory.
const BUCKETS_MAX: usize = 16_384;

/// Rate limits of an endpoint. A bucket holds at most `rate × burst`. A call is accepted while the bucket is above zero
/// and may take it below. So a single call may exceed the burst, and is then paid off.
#[derive(Debug)]
pub struct RateLimit {
    per_s: u32,
    burst: Duration,
    buckets: Mutex<HashMap<IpAddr, Bucket>>,
}

#[derive(Clone, Copy, Debug)]
struct Bucket {
    /// When the bucket will be full again.
    full_at: Instant,
}

impl RateLimit {
    /// The limits in `config`.
    #[must_use]
    pub fn new(config: &RpcConfig) -> RateLimit {
        RateLimit {
            per_s: config.rate_per_s,
            burst: Duration::from_millis(u64::from(config.rate_burst_ms)),
            buckets: Mutex::new(HashMap::new()),
        }
    }

    /// Whether limits apply to `client`.
    pub(crate) fn applies(&self, client: Client) -> bool {
        self.per_s > 0 && !client.is_free
    }

    /// Charges `cost` units to `client` at `now`.
    ///
    /// # Errors
    /// How long to wait before the next call.
    pub(crate) fn take(&self, client: Client, cost: u32, now: Instant) -> Result<(), Duration> {
        self.add(client, cost, now, false)
    }

    /// Charges `cost` units for work that is done already.
    pub(crate) fn owe(&self, client: Client, cost: u32, now: Instant) {
        self.add(client, cost, now, true).unwrap_or_default();
    }

    fn add(&self, client: Client, cost: u32, now: Instant, is_done: bool) -> Result<(), Duration> {
        if !self.applies(client) || (is_done && cost == 0) {
            return Ok(());
        }
        let price =
            Duration::from_secs(1).checked_mul(cost).and_then(|d| d.checked_div(self.per_s)).unwrap_or(Duration::MAX);
        let mut buckets = self.buckets.lock().unwrap_or_else(PoisonError::into_inner);
        let mut key = subnet(client.ip);
        if !buckets.contains_key(&key) && buckets.len() >= BUCKETS_MAX {
            buckets.retain(|_, bucket| bucket.full_at > now);
            if buckets.len() >= BUCKETS_MAX {
                key = IpAddr::V6(Ipv6Addr::UNSPECIFIED);
            }
        }
        let bucket = buckets.entry(key).or_insert(Bucket { full_at: now });
        let owed = bucket.full_at.saturating_duration_since(now);
        if owed >= self.burst && !owed.is_zero() && !is_done {
            return Err(owed.saturating_sub(self.burst).max(Duration::from_millis(1)));
        }
        bucket.full_at = bucket.full_at.max(now).checked_add(price).unwrap_or(bucket.full_at);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limit(per_s: u32, burst_ms: u32) -> RateLimit {
        RateLimit::new(&RpcConfig { rate_per_s: per_s, rate_burst_ms: burst_ms, ..RpcConfig::default() })
    }

    fn client(ip: &str) -> Client {
        Client { ip: ip.parse().unwrap(), is_free: false }
    }

    #[test]
    fn burst_then_steady_rate() {
        let limit = limit(10, 1_000);
        let client = client("192.0.2.1");
        let start = Instant::now();
        for _ in 0..10 {
            limit.take(client, 1, start).unwrap();
        }
        assert!(limit.take(client, 1, start).is_err());
        let later = start + Duration::from_millis(100);
        limit.take(client, 1, later).unwrap();
        assert!(limit.take(client, 1, later).is_err());
    }

    #[test]
    fn work_that_is_done_is_paid_off_before_the_next_call() {
        let (limit, client, now) = (limit(10, 1_000), client("192.0.2.1"), Instant::now());
        limit.owe(client, 20, now);
        limit.owe(client, 20, now);
        assert_eq!(limit.take(client, 1, now), Err(Duration::from_secs(3)));
    }

    #[test]
    fn clients_do_not_share_one_ipv6_network_is_one_and_some_are_free() {
        let limit = limit(1, 1_000);
        let now = Instant::now();
        for (ip, is_let_in) in [
            ("192.0.2.1", true),
            ("192.0.2.1", false),
            ("192.0.2.2", true),
            ("2001:db8::1", true),
            ("2001:db8::2", false),
            ("2001:db8:0:1::1", true),
        ] {
            assert_eq!(limit.take(client(ip), 1, now).is_ok(), is_let_in, "{ip}");
        }
        for _ in 0..1_000 {
            limit.take(Client { is_free: true, ..client("127.0.0.1") }, 100, now).unwrap();
        }
    }

    #[test]
    fn table_is_bounded() {
        let limit = limit(1, 1_000);
        let now = Instant::now();
        for n in 0..20_000u32 {
            let client = Client { ip: IpAddr::V4((0x0a00_0000 + n).into()), is_free: false };
            assert!(limit.take(client, 1, now).is_ok() || n >= 16_384);
        }
        assert!(limit.buckets.lock().unwrap().len() <= BUCKETS_MAX + 1);
    }
}
