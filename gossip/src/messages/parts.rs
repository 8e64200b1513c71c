//! What the connections of a swarm share.

use libp2p::StreamProtocol;
use std::sync::Arc;

use crate::codec::Reading;
use crate::handle::Shared;
use crate::inbox::Delivery;

/// What every connection needs of its swarm.
#[derive(Debug, Clone)]
pub(crate) struct Parts {
    pub(crate) protocol: StreamProtocol,
    pub(crate) shared: Arc<Shared>,
    pub(crate) delivery: Delivery,
    pub(crate) reading: Reading,
}
