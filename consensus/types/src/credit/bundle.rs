//! Credits as they travel between shards, together with the header that proves them.

use super::{Channel, Credit};
use crate::header::CertifiedHeader;
use crate::{Bounded, ShardAddress};
use borsh::{BorshDeserialize, BorshSerialize};

/// Most credits of one [`CreditBundle`]; longer ranges are sent in several.
pub const MAX_BUNDLE_CREDITS: usize = 2048;

/// Credits of one source shard for one destination, under a certified header that changed that outbox.
///
/// The header's changed links carry the outbox's {count, sum, chain}, and nothing after that header has changed it; so
/// the credits need no path of their own: the chain over them must end at the header's.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CreditBundle {
    /// The source's newest header that changed its outbox for the destination.
    pub header: CertifiedHeader,
    /// The destination.
    pub destination: ShardAddress,
    /// Number of the first credit below.
    pub first: u64,
    /// Consecutive credits from `first`; they may end before the header's count.
    pub credits: Bounded<Credit, MAX_BUNDLE_CREDITS>,
}

impl CreditBundle {
    /// The source's outbox for the destination at the header; `None` if the header did not change it.
    #[must_use]
    pub fn outbox(&self) -> Option<Channel> {
        self.header.changes.0.iter().find(|change| change.peer == self.destination).map(|change| change.sent)
    }
}

/// Credits without a header, from one replica of their destination to another. The receiver checks them against the chain that a cut names.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ChainPart {
    /// The shard that paid.
    pub source: ShardAddress,
    /// Number of the first credit below.
    pub first: u64,
    /// Consecutive credits from `first`.
    pub credits: Bounded<Credit, MAX_BUNDLE_CREDITS>,
}
