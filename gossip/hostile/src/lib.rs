//! A hostile peer: it does a normal handshake and then sends what no honest peer sends.
//!
//! `gossip/tests/hostile.rs` attacks a whole swarm with it. It writes the frames above Noise and
//! the handshake by hand ([`wire`]), since libp2p's own code cannot send false ones.
//!
//! | module | holds |
//! | --- | --- |
//! | [`attacks`] | the table of attacks, with their advisories |
//! | [`flood`] | runs them at a given rate and counts results |
//! | [`mod@line`] | one connection below the multiplexer |
//! | [`wire`] | frames of Yamux, control messages of gossipsub |

pub mod attacks;
pub mod flood;
pub mod line;
mod peer;
pub mod wire;

pub use attacks::{ATTACKS, Attack, Ground, Material};
pub use flood::Tally;
pub use peer::Hostile;
