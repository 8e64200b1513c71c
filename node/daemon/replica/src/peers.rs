//! How a node joins its network: it discovers the other replicas and authenticates them.
//!
//! A replica has two keys. Its [identity](identity::Identity) authenticates its connections. Its
//! consensus key is the key of its seat in the committee.
//!
//! A peer proves that it is a replica in the handshake, by signing both peer ids and a fresh nonce
//! with its consensus key. The address book only tells where to dial. So a replica can change its
//! identity at any time, and a stolen identity is not enough to act as a replica.

mod advertised;
pub mod discovery;
pub mod faults;
pub mod forwarded;
pub mod handshake;
pub mod identity;
pub mod names;
pub mod peer_book;
pub mod record;
pub mod records;
mod schedule;
mod view;
pub mod visits;

pub use discovery::Discovery;
pub use handshake::{Authenticator, Guests};
pub use identity::Identity;
pub use names::Names;
pub use peer_book::PeerBook;
pub use record::{AddressRecord, SignedRecord};
pub use records::Records;
pub use view::{About, NetworkView};
pub use visits::Visits;

use futures::future::BoxFuture;
use smt_gossip::{
    EventReceiver, HandshakeError, NetworkTag, PeerId, SpawnError, SwarmConfig, SwarmHandle,
};
use smt_types::{Digest, NetworkId};

/// A connection event.
#[derive(Clone, Debug)]
pub enum Contact {
    /// A peer has connected.
    Met(PeerId),
    /// A peer was refused and disconnected.
    Refused(PeerId, HandshakeError),
    /// A seat has new keys, so its replica has to be discovered again.
    Replaced(smt_types::message::NodeId),
}

/// The newest wire version that this program speaks. A connection uses the newest version that both
/// nodes speak.
pub const PROTOCOL_VERSION: u16 = 2;
/// The oldest wire version that this program speaks. The range must include the previous release's
/// version, so that replicas can be upgraded one at a time.
pub const PROTOCOL_VERSION_MIN: u16 = 1;

/// Returns the network and version information that nodes exchange first, so that they detect peers
/// of other networks.
#[must_use]
pub fn tag(network: NetworkId, genesis_hash: Digest) -> NetworkTag {
    NetworkTag {
        oldest: PROTOCOL_VERSION_MIN,
        newest: PROTOCOL_VERSION,
        network: network.0,
        genesis: genesis_hash.0,
    }
}

/// Starts a swarm. The future is boxed so that libp2p's code is compiled once, in this optimised
/// crate. An unboxed future would be compiled again in each calling crate.
pub fn spawn_swarm(
    config: SwarmConfig,
) -> BoxFuture<'static, Result<(SwarmHandle, EventReceiver), SpawnError>> {
    Box::pin(smt_gossip::spawn(config))
}
