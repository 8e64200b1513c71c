//! The state that the connections of a swarm share for one-way messages.

use libp2p::StreamProtocol;
use std::sync::Arc;

use crate::codec::ReadingBudget;
use crate::handle::Shared;
use crate::inbox::Delivery;

/// The parts of the swarm that every connection's message handler needs.
#[derive(Debug, Clone)]
pub(crate) struct Parts {
    /// The libp2p name of the protocol for one-way messages.
    pub(crate) protocol: StreamProtocol,
    /// The peers' send queues, the limits and the counters.
    pub(crate) shared: Arc<Shared>,
    /// The queue into which received messages are put.
    pub(crate) delivery: Delivery,
    /// The memory limit for large message bodies that are being read.
    pub(crate) reading: ReadingBudget,
}
