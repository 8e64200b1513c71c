//! Newtypes for the protocol's small numbers, so that the compiler keeps them apart.

use borsh::{BorshDeserialize, BorshSerialize};
use std::fmt;

/// Defines a newtype around an integer, with a checked `next` and `Display`.
macro_rules! number {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default,
            BorshSerialize, BorshDeserialize,
        )]
        pub struct $name(pub $inner);

        impl $name {
            /// Returns the number after this one, or `None` at the end of the range.
            #[must_use]
            pub fn next(self) -> Option<$name> {
                self.0.checked_add(1).map($name)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

number! {
    /// The number of a network. Genesis chooses it, and every payment and header includes it, so
    /// that a signature is valid only on that network.
    NetworkId(u32)
}
number! {
    /// A replica's index in its shard's committee, from 0.
    ReplicaIndex(u8)
}
number! {
    /// A shard epoch. Epochs of a shard are consecutive; 0 is the genesis state.
    Epoch(u64)
}
number! {
    /// A *view*: one attempt to agree on an epoch's cut. Each view has a different proposer than
    /// the one before.
    View(u32)
}
number! {
    /// A payer's own payment number, from 0, without gaps.
    Seq(u64)
}
number! {
    /// The version of the ledger's rules, which selects the features that a shard supports.
    Rules(u16)
}

impl Rules {
    /// The first rules: payments and shared objects.
    pub const OBJECTS: Rules = Rules(1);
    /// Rules that behave exactly like [`Rules::OBJECTS`]. They let node operators and tests
    /// practise a change of rules while objects are running.
    pub const DRILL: Rules = Rules(2);
    /// The rules under which every header lists all channels.
    pub const ALL_CHANNELS: Rules = Rules(3);
    /// The newest rules that this release supports.
    pub const NEWEST: Rules = Rules::ALL_CHANNELS;
}

number! {
    /// A gateway's own batch number, from 0, without gaps.
    BatchNumber(u64)
}

/// The two phases of voting on a cut or a log entry.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize,
)]
pub enum Phase {
    /// The voter has seen the proposal and found it valid.
    Prepare,
    /// The voter has seen a quorum of prepare votes for the proposal.
    Commit,
}
