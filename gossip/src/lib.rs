//! The peer-to-peer network between nodes, built on libp2p. This crate manages connections, redials
//! lost peers and limits memory use. It treats all payloads as opaque bytes. The code that uses the
//! crate is called the *application*.
//!
//! [`spawn`] starts a *swarm*, which consists of one task that owns libp2p's state and one task for
//! each connection. The application sends through a [`SwarmHandle`], and receives through the
//! [`EventReceiver`]. There are three ways to send:
//!
//! * [`SwarmHandle::send`]: one-way messages to one peer, in order on each connection. A message
//!   leaves at once, together with any others that wait. It is sent at most once and may be lost,
//!   so the application must retransmit what it still needs. After a stall of more than
//!   [`Limits::backlog_age_max`], the backlog is dropped instead of delivered.
//! * [`SwarmHandle::request`]: a request and its response, for what is large or needs a reply.
//! * [`SwarmHandle::publish`]: gossip to all subscribers of a topic. Gossip is passed on only after
//!   the application's [`Validation::Accept`].
//!
//! All memory is bounded: the queues of outgoing messages, the buffers of the stream multiplexer
//! Yamux, the bodies being read, and the events that wait for the application. Each sender has its
//! own portion for those events. When a sender's portion is full, its connection holds one message
//! and stops reading, or its requests and gossip are dropped. Pings and responses continue.
//!
//! Each connection begins with a handshake ([`Admission`]). Peers of another network are
//! disconnected. Committee members may do all of the above; other peers may only send a few small
//! requests ([`SwarmEvent::OtherRequest`]) and receive nothing else.
//!
//! If libp2p panics, the swarm is built again on the same port and redials its [address
//! book](PeerAddr).
#![cfg_attr(
    test,
    allow(clippy::arithmetic_side_effects, clippy::cast_possible_truncation, reason = "tests")
)]

mod behaviour;
mod codec;
mod config;
mod driver;
mod event;
pub mod fair;
mod handle;
mod handshake;
mod inbox;
mod messages;
mod outbox;
mod traffic;
#[doc(hidden)]
pub mod untrusted;

#[cfg(test)]
mod tests;

pub use bytes::Bytes;
pub use config::{
    GOSSIP_BODY_BYTES_MAX, Limits, MESSAGE_BYTES_MAX, OTHER_PEER_REQUESTS_MAX, PeerAddr,
    PeerAddrError, REQUEST_BYTES_MAX, RESPONSE_BYTES_MAX, SpawnError, SwarmConfig, TOPICS_MAX,
    keypair_from_seed,
};
pub use driver::spawn;
pub use event::{
    GossipId, PublishError, ReplyError, RequestError, Responder, SendError, SwarmEvent, Validation,
};
pub use handle::{PeerStatus, Stats, SwarmHandle};
pub use handshake::{
    Admission, Challenge, HandshakeError, NONCE_BYTES, NetworkTag, PROOF_BYTES_MAX, PeerRole,
};
pub use inbox::EventReceiver;
pub use libp2p::{Multiaddr, PeerId, identity::Keypair};
