//! The messages in which credits travel between replicas.

use super::Stretch;
use crate::ShardAddress;
use crate::header::CertifiedHeader;
use borsh::{BorshDeserialize, BorshSerialize};

/// The newest credits of one source for one destination, with the certified header that proves
/// them.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CreditBundle {
    /// A header of the source that lists its outbox for the destination.
    pub header: CertifiedHeader,
    /// The destination.
    pub destination: ShardAddress,
    /// The parcels that end where that outbox does. The destination requests earlier ones if it
    /// lacks them.
    pub parcels: Stretch,
}

/// Credits without a header. The receiver verifies them against a point that it trusts already:
/// from a header, a cut or later parcels.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ChainPart {
    /// The shard that has issued them for the receiver's shard.
    pub source: ShardAddress,
    /// The parcels.
    pub parcels: Stretch,
}
