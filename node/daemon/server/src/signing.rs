//! Determines which seats of the committee have signed recently.
//!
//! "Recently" is measured by the clock and not in epochs, because epochs do not advance in a dead
//! shard. Being connected does not count as signing: a replica that has lost its store stays
//! connected, but never signs again.

use crate::freshness;
use crate::node::Node;
use smt_types::message::NodeId;

/// When a seat has last signed, as this replica sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Signing {
    /// The seat.
    pub seat: NodeId,
    /// The microseconds since the seat's newest signature arrived, or `None` if none has arrived
    /// since this replica started.
    pub silent_us: Option<u64>,
    /// Whether the seat's newest signature is recent.
    pub signs: bool,
}

/// Returns the signing state of all seats of the node's shard. The list is empty on a follower,
/// which receives only the signatures of a quorum and so cannot judge the other seats.
pub(crate) fn of_seats(node: &Node) -> Vec<Signing> {
    let (signed_us, now_us) = (node.handle.status().signed_us, node.view.clock.now());
    let judge = |seat: NodeId| {
        let silent_us =
            signed_us.get(&seat.replica).map(|signed_us| now_us.saturating_sub(*signed_us));
        Signing {
            seat,
            silent_us,
            signs: silent_us.is_some_and(|silent_us| silent_us <= silence_max_us(node)),
        }
    };
    node.view
        .network
        .seats(node.id().shard)
        .filter(|_| !node.id().is_follower())
        .map(judge)
        .collect()
}

pub(crate) fn silence_max_us(node: &Node) -> u64 {
    freshness::age_max_us(u64::from(node.view.genesis.epoch_ms).saturating_mul(1_000))
}
