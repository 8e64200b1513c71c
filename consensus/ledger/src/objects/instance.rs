//! The registry's record of an object: its program, its owner, and the progress of its upgrade.

use super::state::SAVED;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::{Address, Digest};

/// The program of a table that was built into a shard before the shard was split. No module has
/// this hash.
pub(super) const TABLE_PROGRAM: Digest = Digest::ZERO;

/// An object that somebody has created.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Instance {
    /// Hash of its program.
    pub program: Digest,
    /// The key that has created it or owned its creator, or the key or object that it was handed
    /// to.
    pub owner: Address,
    /// Its upgrade, if one is going on.
    pub upgrade: Option<Upgrade>,
    /// Why the last upgrade has failed.
    pub error: String,
    /// Its owner has given up the right to upgrade it, to remove it, and to release its storage.
    pub is_sealed: bool,
    /// The object that has created it. That gets its storage back.
    pub creator: Option<Address>,
    /// The object whose gas its creator has used. It uses that too, until it is sealed or handed
    /// over.
    pub ancestor: Option<Address>,
    /// The bytes of its quota that its program takes. 0 if its owner has published that program,
    /// whose quota then covers it.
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

    /// The programs that it needs, each with the bytes that it pays for it.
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

    /// Whether it has been removed or destroyed. The record stays until its state is deleted.
    pub(super) fn is_removed(&self) -> bool {
        self.upgrade.as_ref().is_some_and(|upgrade| upgrade.step == Step::Remove)
    }
}

/// An upgrade that is going on.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Upgrade {
    /// Hash of the new program.
    pub program: Digest,
    /// What is done now.
    pub step: Step,
    /// Bytes of the object's quota that are kept for its state and the saved copy, until the
    /// conversion has ended.
    pub reserved: u64,
    /// See [`Instance::program_bytes`].
    pub program_bytes: u64,
}

/// A step of an upgrade.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Step {
    /// The state is being saved; up to this key it is.
    Save(Vec<u8>),
    /// The indexes with these prefixes are being built, the last one first.
    Index {
        /// What the keys of their entries begin with.
        prefixes: Vec<Vec<u8>>,
        /// Where the new program goes on. `None` while the index's former entries are being
        /// deleted.
        cursor: Option<Vec<u8>>,
        /// How often the program has been called.
        calls: u32,
    },
    /// The new program's method 0 is called until it is done; it has been called so often.
    Convert(u32),
    /// What it has written is being deleted.
    Undo,
    /// The saved state is being copied back; up to this key it is.
    Restore(Vec<u8>),
    /// Entries whose keys begin like this are being deleted.
    Clear(Vec<Vec<u8>>),
    /// The object has been removed, and its state is being deleted.
    Remove,
}

impl Upgrade {
    /// Turns back. Returns whether that is possible.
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

    /// Whether getters read the saved state.
    pub(crate) fn has_saved(&self) -> bool {
        matches!(self.step, Step::Index { .. } | Step::Convert(_) | Step::Undo | Step::Restore(_))
    }
}
