//! A wallet's verified copy of the shielded pool's log, which lists all deposits and transfers.
//!
//! A wallet fetches the whole log, so that an endpoint cannot tell which entries belong to the
//! wallet. It checks the entries against the pool's [`Head`].

use crate::account::Account;
use crate::keys::ViewingKey;
use crate::note::leaf;
use crate::tree::Tree;
use smt_pool_program::{Action, Entry, Head, Transfer};
use smt_types::crypto::Field;
use smt_types::{Amount, Seq};

/// All entries up to a head. The log is as trustworthy as the head against which it was checked.
#[derive(Clone, Debug)]
pub struct Log(Vec<Entry>);

/// The reason why a list of entries does not match a head.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LogError {
    /// There are fewer entries than the head counts.
    #[error("the pool has {want} entries, but only {got} were received")]
    Short {
        /// The number of entries that were supplied.
        got: usize,
        /// The number of entries that the head counts.
        want: usize,
    },
    /// The entries do not hash to the head's digest.
    #[error("the entries do not match the pool's signed state")]
    Digest,
}

/// The status of a transfer, according to the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// The transfer has run. For a withdrawal, this holds the seq of the pool's public payment.
    Done(Option<Seq>),
    /// The transfer has not run yet. It can still run, even if an earlier submission was refused.
    Open,
    /// Another transfer has spent one of this transfer's notes, so this transfer can never run.
    Superseded,
    /// The transfer has expired, so it can never run.
    Expired,
}

impl Log {
    /// Verifies the entries against the head. Entries that are newer than the head are dropped.
    ///
    /// # Errors
    /// [`LogError`].
    pub fn new(mut entries: Vec<Entry>, head: &Head) -> Result<Log, LogError> {
        let (got, want) = (entries.len(), head.entries as usize);
        if got < want {
            return Err(LogError::Short { got, want });
        }
        entries.truncate(want);
        let digest = entries.iter().fold([0; 32], |digest, entry| entry.digest(&digest));
        if digest == head.digest { Ok(Log(entries)) } else { Err(LogError::Digest) }
    }

    /// Returns the entries, oldest first.
    #[must_use]
    pub fn entries(&self) -> &[Entry] {
        &self.0
    }

    /// Returns the status of a transfer.
    ///
    /// `time_ms` decides whether the transfer has expired. It must not be later than the shard's
    /// time when the pool had this log's head. With a later time, a transfer that ran after that
    /// head, and so is missing from this log, could be reported as expired.
    #[must_use]
    pub fn status(&self, Transfer { spend, .. }: &Transfer, time_ms: u64) -> Status {
        let decides = |entry: &Entry| match &entry.action {
            Action::Spend(other) if **other == *spend => Some(Status::Done(entry.payment.map(Seq))),
            Action::Spend(other) => other
                .nullifiers
                .iter()
                .any(|nullifier| spend.nullifiers.contains(nullifier))
                .then_some(Status::Superseded),
            Action::Deposit(..) => None,
        };
        self.0.iter().find_map(decides).unwrap_or(if time_ms < spend.expires_ms() {
            Status::Open
        } else {
            Status::Expired
        })
    }

    /// Finds the notes and the history of the account with this viewing key. This costs two X25519
    /// multiplications for each transfer in the pool.
    #[must_use]
    pub fn scan(&self, key: &ViewingKey) -> Account {
        Account::scan(&self.0, key)
    }

    /// Builds the ternary Merkle tree of all notes. Each entry that adds notes takes three leaves,
    /// and the unused leaves are 0. Also returns the anchor, the index of the entry that records
    /// this tree's root.
    pub(crate) fn tree(&self) -> (Tree, u32) {
        // The pool's program has hashed these numbers as field elements, so they are below the
        // modulus.
        let field = |bytes| Field::from_bytes(bytes).unwrap_or_default();
        let (mut leaves, mut anchor) = (Vec::new(), 0);
        for (entry, index) in self.0.iter().zip(0..) {
            let [first, second] = match &entry.action {
                Action::Deposit(deposit, amount) => {
                    [leaf(field(deposit.hidden_owner), Amount(*amount)), Field::ZERO]
                }
                Action::Spend(spend) => match &spend.outputs {
                    Some(outputs) => outputs.each_ref().map(|output| field(output.note)),
                    None => continue,
                },
            };
            leaves.extend([first, second, Field::ZERO]);
            anchor = index;
        }
        (Tree::new(leaves), anchor)
    }
}
