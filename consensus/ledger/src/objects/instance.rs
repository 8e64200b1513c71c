//! The registry's record of an object: its program, its owner, and the progress of its
//! [upgrade](mod@super::upgrade).

use super::state::SAVED;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::{Address, Digest};

/// The placeholder hash of the built-in key-value table's program. No module has this hash.
///
/// Each shard has such a table, which normally needs no record. But a restart of the network from a
/// new genesis can split a shard. The old shard's table then becomes an ordinary object of one new
/// shard, with this hash in its record.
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
    /// Whether the object is *sealed*: its owner has given up the rights to upgrade it, to remove
    /// it, and to release its storage and gas.
    pub is_sealed: bool,
    /// The object that created this one, if any. The creator gets the storage quota back when this
    /// object is removed.
    pub creator: Option<Address>,
    /// The object that pays for this object's gas, if another object has created this one. The
    /// ancestor is the object that paid for the creator's gas at that time. It stops paying when
    /// this object's owner seals it (see `is_sealed`) or transfers it to a new owner.
    pub ancestor: Option<Address>,
    /// The bytes of the object's quota that its program takes. This is 0 if the object's owner
    /// published the program, because the owner's quota then covers it.
    pub program_bytes: u64,
    /// The *heir*, which gets this object's remaining money, gas and storage if it is removed and
    /// has no owner left. The heir is the key or [founded](super::founded_address) object at the
    /// top of the chain of owners, and neither can be removed.
    ///
    /// This is `None` while the heir can be found by following that chain. It is recorded when this
    /// object or its owner is removed, and from the start for a founded object. An object also
    /// starts with the recorded heir of the object that creates it.
    pub heir: Option<Address>,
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
            heir: None,
        }
    }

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
    /// The value that [`Instance::program_bytes`] will have for the new program.
    pub program_bytes: u64,
}

/// A step of an upgrade.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Step {
    /// The state is being copied to a backup, which is complete up to this key.
    Save(Vec<u8>),
    /// The new program is building secondary indexes of its tables. The current index is the last
    /// one in `prefixes`.
    Index {
        /// The key prefixes of the indexes' entries.
        prefixes: Vec<Vec<u8>>,
        /// The position from which the new program continues to build the current index. It is
        /// `None` while the index's former entries are being deleted.
        cursor: Option<Vec<u8>>,
        /// The number of times that the program has been called.
        calls: u32,
    },
    /// The new program's `upgrade` method is called repeatedly until it has converted the state.
    /// The number counts the calls so far.
    Convert(u32),
    /// The upgrade is being rolled back, and the state that the new program has written is being
    /// deleted.
    Undo,
    /// The saved state is being copied back, which is complete up to this key.
    Restore(Vec<u8>),
    /// The upgrade has succeeded or been rolled back. The entries with these key prefixes, such as
    /// the saved copy, are no longer needed and are being deleted.
    Clear(Vec<Vec<u8>>),
    /// The object has been removed, and its state is being deleted.
    Remove,
}

impl Upgrade {
    /// Starts to roll the upgrade back. Returns `false` if it is too late for that, or if a
    /// rollback is already under way.
    pub(crate) fn undo(&mut self) -> bool {
        self.step = match self.step {
            // The state is still untouched, so only the partial copy under `SAVED` must be deleted.
            Step::Save(_) => Step::Clear(vec![SAVED.to_vec()]),
            Step::Index { .. } | Step::Convert(_) => Step::Undo,
            Step::Undo | Step::Restore(_) | Step::Clear(_) | Step::Remove => return false,
        };
        true
    }

    /// Returns whether the object accepts operations again, which it does during the final cleanup.
    #[must_use]
    pub fn is_open(&self) -> bool {
        matches!(self.step, Step::Clear(_))
    }

    pub(crate) fn has_saved(&self) -> bool {
        matches!(self.step, Step::Index { .. } | Step::Convert(_) | Step::Undo | Step::Restore(_))
    }
}
