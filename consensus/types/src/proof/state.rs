//! An account, and the parts of a shard's state root, in canonical bytes.

use crate::{Address, Amount, Digest, Domain, LogPoint, Seq, hash};
use borsh::{BorshDeserialize, BorshSerialize};

/// Length of an account's canonical bytes.
pub const ACCOUNT_BYTES: usize = 16;

/// An account at the cut. Bytes: balance u64, next seq u64, little endian.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct Account {
    /// Base units.
    pub balance: Amount,
    /// Every slot below is in a cut or void.
    pub next_seq: Seq,
}

impl Account {
    /// What a cut keeps of the account at `address`. An empty one at an object's address is
    /// deleted: it has no seq that must be remembered, and a payment that comes back must not leave
    /// an account behind.
    #[must_use]
    pub fn kept_at(self, address: &Address) -> Option<Account> {
        (self.balance != Amount::ZERO || !address.is_object()).then_some(self)
    }
}

/// Length of the canonical [`StateParts`].
pub(super) const PARTS_BYTES: usize = 32 + 8 + 32 + 32 + 32 + 32 + (8 + 32);

/// The parts S is the hash of, in this order: accounts root 32 B · supply u64 · outbox root 32 B ·
/// cursor root 32 B · history 32 B · objects root 32 B · end of the log (position u64, entry 32 B),
/// integers little endian.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct StateParts {
    /// Root hash of the account trie.
    pub accounts: Digest,
    /// Its sum.
    pub supply: Amount,
    /// Root hash of the outbox trie.
    pub outbox: Digest,
    /// Root hash of the cursor trie.
    pub cursors: Digest,
    /// The history's commitment.
    pub history: Digest,
    /// Root hash of the object trie.
    pub objects: Digest,
    /// The last entry of the log that this state holds.
    pub log: LogPoint,
}

impl StateParts {
    /// S.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(Domain::State, self)
    }
}
