//! The settings of a JSON-RPC endpoint, most of which are limits.
//!
//! The comments on the fields are published in the book's reference of settings.

use serde::{Deserialize, Serialize};

/// Settings of the JSON-RPC endpoint. Sizes in bytes, times in milliseconds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct RpcConfig {
    /// The maximum number of open connections, including WebSockets. When the endpoint is full, it
    /// closes a connection of the IP network that has the most connections, to make room for a
    /// client from another IP network.
    pub connections_max: usize,
    /// The maximum number of open connections per IP address. Behind a proxy, this limits each
    /// client's concurrent requests and WebSockets. With IPv6, all limits per address apply to a
    /// /64, while a /56 gets twice as much, and a /48 four times.
    pub connections_per_address_max: usize,
    /// The memory for the running requests and the unsent replies and events of all clients. One
    /// half is reserved for clients that use little. Of the other half, one address may use a
    /// quarter of what is free.
    pub memory_bytes_max: usize,
    /// The maximum length of a request or WebSocket message.
    pub request_bytes_max: usize,
    /// The maximum length of a reply.
    pub response_bytes_max: usize,
    /// The maximum number of calls in one JSON-RPC batch.
    pub batch_calls_max: usize,
    /// The maximum number of subscriptions per connection. Each counts as 2 KiB of its client's
    /// memory.
    pub subscriptions_max: usize,
    /// The maximum number of events that are queued for one subscription before its reader counts
    /// as too slow.
    pub subscription_queue_max: usize,
    /// The maximum number of concurrent calls per WebSocket.
    pub socket_calls_max: usize,
    /// The cost units that one address may use per second, or 0 for no limit. A query costs 1, a
    /// payment costs 10, and a getter costs 1 per 50 µs. The time spent on an address's connections
    /// and subscriptions is limited too. Clients on this machine are exempt, unless they are
    /// proxies.
    pub rate_per_s: u32,
    /// Addresses or networks (`10.0.0.0/8`) of clients that are exempt from limits like clients on
    /// this machine, such as load generators. This also applies behind a proxy. Each exempt client
    /// can overload the node.
    pub exempt: Vec<String>,
    /// The size of a burst: a client may save up this many milliseconds' worth of `rate_per_s`.
    pub rate_burst_ms: u32,
    /// Time limit for a request's header, and for idle connections.
    pub header_timeout_ms: u32,
    /// Time limit for a request's body.
    pub body_timeout_ms: u32,
    /// Time limit for a call, whatever its `timeout_ms`.
    pub call_timeout_ms: u32,
    /// How long a client may refuse to read pending data before it is disconnected.
    pub write_timeout_ms: u32,
    /// Interval between pings of a WebSocket. A peer that is silent for twice as long is
    /// disconnected.
    pub ping_ms: u32,
    /// Addresses or networks (`10.0.0.0/8`) of proxies in front of the endpoint. The header
    /// `X-Forwarded-For` is trusted only from these proxies, and limits apply to the client that
    /// the header names.
    pub proxies: Vec<String>,
    /// Names accepted in `Host`, besides `localhost` and IP addresses. On a closed network, also
    /// list the IP address that clients dial if it is not the machine's own, because logins are
    /// signed for the address that was dialled.
    pub allowed_hosts: Vec<String>,
    /// Values accepted in `Origin`, besides that of the endpoint itself. Requests without `Origin`
    /// do not come from web pages. `*` lets every web page call the endpoint, which is suitable if
    /// the endpoint is public anyway.
    pub allowed_origins: Vec<String>,
    /// Whether every web page that comes from this machine may use the endpoint, which then also
    /// serves the wallet at `wallet.localhost`. For development networks.
    pub local_pages: bool,
}

impl Default for RpcConfig {
    fn default() -> Self {
        RpcConfig {
            connections_max: 10_240,
            connections_per_address_max: 64,
            memory_bytes_max: 256 << 20,
            request_bytes_max: 1 << 20,
            response_bytes_max: 8 << 20,
            batch_calls_max: 50,
            subscriptions_max: 1_024,
            subscription_queue_max: 1_024,
            socket_calls_max: 256,
            rate_per_s: 2_000,
            exempt: Vec::new(),
            rate_burst_ms: 5_000,
            header_timeout_ms: 30_000,
            body_timeout_ms: 15_000,
            call_timeout_ms: 65_000,
            write_timeout_ms: 10_000,
            ping_ms: 20_000,
            proxies: Vec::new(),
            allowed_hosts: Vec::new(),
            allowed_origins: Vec::new(),
            local_pages: false,
        }
    }
}
