//! The messages in which credits travel between replicas of different shards.
//!
//! The sending shard has an outbox for each destination, and its snapshot headers commit to the
//! newest [`Parcel`](super::Parcel) of each outbox. The receiver verifies the newest parcels
//! against a header (`CreditBundle`), and then works backwards through any earlier parcels that it
//! lacks (`ChainPart`).

use super::Stretch;
use crate::ShardAddress;
use crate::header::CertifiedHeader;
use borsh::{BorshDeserialize, BorshSerialize};

/// The newest credits of one source for one destination, with the certified header that proves
/// them.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CreditBundle {
    /// A certified header of the source shard, from an epoch in which the outbox for the
    /// destination changed. Only such a header comes with the state of that outbox.
    pub header: CertifiedHeader,
    /// The destination.
    pub destination: ShardAddress,
    /// The last parcels of that outbox. The destination requests earlier ones if it lacks them.
    pub parcels: Stretch,
}

/// Credits that are sent without a header. The receiver verifies them against a point of the hash
/// chain that it already trusts, from a header, a cut or later parcels.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ChainPart {
    /// The shard that issued the credits to the receiver's shard.
    pub source: ShardAddress,
    /// Consecutive parcels of the channel, oldest first.
    pub parcels: Stretch,
}
