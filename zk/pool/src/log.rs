//! Everything that has happened in a pool. A wallet fetches all of it, so that an endpoint cannot
//! tell which entries matter to it.

use crate::account::Account;
use crate::keys::ViewingKey;
use crate::note::leaf;
use crate::tree::Tree;
use smt_pool_program::{Action, Entry, Head, Transfer};
use smt_types::crypto::Field;
use smt_types::{Amount, Seq};

/// All entries up to a head. It is as trustworthy as that head.
#[derive(Clone, Debug)]
pub struct Log(Vec<Entry>);

/// Why entries are not those of a head.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LogError {
    /// Some are missing.
    #[error("the pool has {want} entries, but only {got} were received")]
    Short {
        /// How many were given.
        got: usize,
        /// How many the head has.
        want: usize,
    },
    /// Some are false.
    #[error("the entries do not match the pool's signed state")]
    Digest,
}

/// What has become of a transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// It has run. A withdrawal has the number of the pool's payment.
    Done(Option<Seq>),
    /// It has not run, but still can, even if it has been refused.
    Open,
    /// Another transfer has spent one of its notes, so it never will.
    Superseded,
    /// Its time has passed, so it never will.
    Expired,
}

impl Log {
    /// Checks the entries against the head. Any that are newer are dropped.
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

    /// The entries, the oldest first.
    #[must_use]
    pub fn entries(&self) -> &[Entry] {
        &self.0
    }

    /// What has become of a transfer. The shard's log must have reached `time_ms` in the state of
    /// this log's head, or before.
    #[must_use]
    pub fn status(&self, Transfer { spend, .. }: &Transfer, time_ms: u64) -> Status {
        let decides = |entry: &Entry| match &entry.action {
            Action::Spend(other) if **other == *spend => Some(Status::Done(entry.payment.map(Seq))),
            Action::Spend(other) => other
                .nullifiers
                .iter()
                .any(|mark| spend.nullifiers.contains(mark))
                .then_some(Status::Superseded),
            Action::Deposit(..) => None,
        };
        self.0.iter().find_map(decides).unwrap_or(if time_ms < spend.expires_ms() {
            Status::Open
        } else {
            Status::Expired
        })
    }

    /// An account's notes and history. Cost: two X25519 multiplications for each transfer in the
    /// pool.
    #[must_use]
    pub fn scan(&self, key: &ViewingKey) -> Account {
        Account::scan(&self.0, key)
    }

    /// The tree of all notes, and the entry that has its root.
    pub(crate) fn tree(&self) -> (Tree, u32) {
        // The program has hashed these numbers, so they are below the modulus.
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
