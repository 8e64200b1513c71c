//! Who attacks.

use std::sync::Arc;

use libp2p::identity::Keypair;
use smt_gossip::{Admission, NetworkTag};

use crate::attacks::Material;

/// A hostile peer.
#[derive(Clone, Debug)]
pub struct Hostile {
    /// Its identity.
    pub keypair: Keypair,
    /// The network that it claims.
    pub network: NetworkTag,
    /// Its proof in the handshake: a member's, or none.
    pub admission: Arc<dyn Admission>,
    /// Data for the attacks.
    pub material: Material,
}
