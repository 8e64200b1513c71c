//! The registry's record of an object: its program, its owner, and the progress of its upgrade.

use super::state::SAVED;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::{Address, Digest};

/// The program hash that marks a built-in key-value table which a shard has inherited when a
/// restart split its parent shard. No module has this hash.
pub(super) const TABLE_PROGRAM: Digest = Digest::ZERO;

/// The registry's record of an object that is not built in.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Instance {
    /// The hash of the object's program.
    pub program: Digest,
    /// The object's owner. At first this is the key that created it, or the owner of the object
    /// that created it. Ownership can later be handed to another key or object.
    pub owner: Address,
    /// The upgrade in progress, if any.
    pub upgrade: Option<Upgrade>,
    /// The reason why the last upgrade failed, or an empty text.
    pub error: String,
    /// Whether the owner has given up the rights to upgrade the object, to remove it, and to
    /// release its storage.
    pub is_sealed: bool,
    /// The object that created this one, if any. It gets the storage back when this object is
    /// removed.
    pub creator: Option<Address>,
    /// The object that pays for this object's gas, if another object has created this one. It is
    /// the same object that paid for the creator's gas. It stops paying when this object is sealed
    /// or gets a new owner.
    pub ancestor: Option<Address>,
    /// The bytes of the object's quota that its program takes. This is 0 if the object's owner
    /// published the program, because the owner's quota then covers it.
    pub program_bytes: u64,
}

impl Instance {
    pub(super) fn new(program: Digest, owner: Address) -> Instance {
        Instance {
            program,
            owner,
            upgrade: None,
            error: String::new(),
            is_sealed: false,
            creator: None,
            ancestor: None,
            program_bytes: 0,
        }
    }

    /// Returns the programs that the object needs (its current one and the target of an upgrade),
    /// each with the bytes that the object pays for it.
    pub(super) fn programs(&self) -> impl Iterator<Item = (Digest, u64)> + use<> {
        let next = self.upgrade.as_ref().map(|upgrade| (upgrade.program, upgrade.program_bytes));
        [
            Some((self.program, self.program_bytes)),
            next.filter(|(program, _)| *program != self.program),
        ]
        .into_iter()
        .flatten()
        .filter(|(program, _)| *program != TABLE_PROGRAM)
    }

    /// Returns whether the object has been removed or destroyed. Its record remains until its state
    /// is deleted.
    pub(super) fn is_removed(&self) -> bool {
        self.upgrade.as_ref().is_some_and(|upgrade| upgrade.step == Step::Remove)
    }
}

/// An upgrade in progress.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Upgrade {
    /// Hash of the new program.
    pub program: Digest,
    /// The current step.
    pub step: Step,
    /// The bytes of the object's quota that are reserved for its state and the saved copy until the
    /// conversion has ended.
    pub reserved: u64,
    /// See [`Instance::program_bytes`].
    pub program_bytes: u64,
}

/// A step of an upgrade.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Step {
    /// The state is being copied to a backup, which is complete up to this key.
    Save(Vec<u8>),
    /// The indexes with these prefixes are being built, the last one first.
    Index {
        /// The key prefixes of the indexes' entries.
        prefixes: Vec<Vec<u8>>,
        /// The position from which the new program continues to build the current index. It is
        /// `None` while the index's former entries are being deleted.
        cursor: Option<Vec<u8>>,
        /// The number of times that the program has been called.
        calls: u32,
    },
    /// The new program's method 0 is called repeatedly until it has converted the state. The number
    /// counts the calls so far.
    Convert(u32),
    /// The upgrade is being rolled back, and the state that the new program has written is being
    /// deleted.
    Undo,
    /// The saved state is being copied back, which is complete up to this key.
    Restore(Vec<u8>),
    /// The entries with these key prefixes are being deleted.
    Clear(Vec<Vec<u8>>),
    /// The object has been removed, and its state is being deleted.
    Remove,
}

impl Upgrade {
    /// Starts to roll the upgrade back. Returns `false` if it is too late for that, or if a
    /// rollback is already under way.
    pub(crate) fn undo(&mut self) -> bool {
        self.step = match self.step {
            Step::Save(_) => Step::Clear(vec![SAVED.to_vec()]),
            Step::Index { .. } | Step::Convert(_) => Step::Undo,
            Step::Undo | Step::Restore(_) | Step::Clear(_) | Step::Remove => return false,
        };
        true
    }

    /// Whether the object can be changed by operations.
    #[must_use]
    pub fn is_open(&self) -> bool {
        matches!(self.step, Step::Clear(_))
    }

    /// Returns whether getters must read the saved copy of the state in this step.
    pub(crate) fn has_saved(&self) -> bool {
        matches!(self.step, Step::Index { .. } | Step::Convert(_) | Step::Undo | Step::Restore(_))
    }
}
