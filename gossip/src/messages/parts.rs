//! The state that the connections of a swarm share for one-way messages.

use libp2p::StreamProtocol;
use std::sync::Arc;

use crate::codec::Reading;
use crate::handle::Shared;
use crate::inbox::Delivery;

/// The parts of the swarm that every connection's message handler needs.
#[derive(Debug, Clone)]
pub(crate) struct Parts {
    pub(crate) protocol: StreamProtocol,
    pub(crate) shared: Arc<Shared>,
    pub(crate) delivery: Delivery,
    pub(crate) reading: Reading,
}
