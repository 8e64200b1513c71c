//! The canonical encodings of an account, and of the parts that hash to a shard's state root. The
//! ledger hashes these bytes, and clients need them to verify proofs.

use crate::{Address, Amount, Digest, Domain, LogPoint, Seq, hash};
use borsh::{BorshDeserialize, BorshSerialize};

/// Length of an account's canonical bytes.
pub const ACCOUNT_BYTES: usize = 16;

/// An account's state after a cut. It is encoded as the balance and the next seq, each a
/// little-endian u64.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct Account {
    /// The balance, in base units.
    pub balance: Amount,
    /// The seq of the account's next payment. Cuts have settled every lower seq, with a payment or
    /// as void.
    pub next_seq: Seq,
}

impl Account {
    /// Returns the account that a cut stores at `address`, or `None` if the cut deletes it.
    ///
    /// An object's account is deleted when it is empty. A user's account must stay, because its
    /// next seq keeps old payments from being replayed, but an object signs no payments. Deleting
    /// an empty account also ensures that no account is left behind when a payment to an object's
    /// address is returned to its sender.
    #[must_use]
    pub fn kept_at(self, address: &Address) -> Option<Account> {
        (self.balance != Amount::ZERO || !address.is_object()).then_some(self)
    }
}

/// Length of the canonical [`StateParts`].
pub(super) const PARTS_BYTES: usize = 32 + 8 + 32 + 32 + 32 + 32 + (8 + 32);

/// The parts whose hash is a shard's state root, which the specification calls S.
///
/// They are encoded in this order, with integers in little endian: accounts root 32 B · supply u64
/// · outbox root 32 B · cursor root 32 B · history 32 B · objects root 32 B · end of the log
/// (position u64, entry 32 B).
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct StateParts {
    /// Root hash of the account trie.
    pub accounts: Digest,
    /// The sum of all balances in the account trie.
    pub supply: Amount,
    /// The root hash of the trie of outboxes, which record the credits sent to each other shard.
    pub outbox: Digest,
    /// The root hash of the trie of cursors, which record the credits consumed from each other
    /// shard.
    pub cursors: Digest,
    /// The history's commitment.
    pub history: Digest,
    /// Root hash of the object trie.
    pub objects: Digest,
    /// The last entry of the log that this state holds.
    pub log: LogPoint,
}

impl StateParts {
    /// Returns the state root, which the snapshot header commits to.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(Domain::State, self)
    }
}
