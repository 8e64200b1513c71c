//! Stores the changes of seats, rules and budgets that the node's operator has approved. Each
//! [`Approval`] is a file of canonical bytes in the folder `approvals` of the node's state
//! directory. The file is named `seat-FINGERPRINT`, `rules-N`, `budgets-N` or `end`.
//!
//! Commands write and delete these files, and the running node reads them. So an approval survives
//! a restart, and approving requires write access to the state directory.

use super::request::Fingerprint;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_base::durable;
use smt_base::version::{Format, FormatError, optional};
use smt_types::{Budgets, Canonical as _, Epoch, Reconfiguration, Rules};
use std::path::{Path, PathBuf};
use std::{fmt, fs, io};

const FORMAT: Format = Format::new("approval", 1);

/// What the operator has approved, and for how long.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Approval {
    /// The change.
    pub change: Reconfiguration,
    /// The first epoch in which the approval is no longer valid.
    pub lapses: Epoch,
}

/// The short name of a change, as it appears in commands and in file names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Name {
    /// New keys for a seat, identified by their fingerprint.
    Seat(Fingerprint),
    /// New rules.
    Rules(Rules),
    /// New budgets. A shard numbers its changes of budgets consecutively, and the file is named
    /// after that number. So a second approval for the same number replaces the first.
    Budgets(Budgets),
    /// The end of the shard before a restart, identified by the fingerprint of the
    /// [plan](Reconfiguration::End) for the next network. An operator approves one plan at a time.
    End(Fingerprint),
}

impl From<&Reconfiguration> for Name {
    fn from(change: &Reconfiguration) -> Name {
        match change {
            Reconfiguration::Seat(change) => Name::Seat(Fingerprint::from(&change.new.ed25519)),
            Reconfiguration::Rules(rules) => Name::Rules(*rules),
            Reconfiguration::Budgets(budgets) => Name::Budgets(*budgets),
            Reconfiguration::End(plan) => Name::End(Fingerprint::of(&plan.0)),
        }
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Name::Seat(key) => write!(f, "key {key}"),
            Name::End(plan) => write!(f, "the end for restart {plan}"),
            Name::Rules(rules) => write!(f, "rules {rules}"),
            Name::Budgets(Budgets { fuel_per_second, bytes_per_second, .. }) => {
                write!(f, "budgets of {fuel_per_second} fuel and {bytes_per_second} bytes a second")
            }
        }
    }
}

/// The folder of approvals.
#[derive(Clone, Debug)]
pub struct Approvals {
    dir: PathBuf,
}

impl Approvals {
    /// Returns the approvals folder of a state directory. The folder need not exist.
    #[must_use]
    pub fn of(state: &Path) -> Approvals {
        Approvals { dir: state.join("approvals") }
    }

    /// Returns the path of the file that holds the approval of the named change.
    #[must_use]
    pub fn file(&self, name: Name) -> PathBuf {
        self.dir.join(match name {
            Name::Seat(key) => format!("seat-{key}"),
            Name::Rules(rules) => format!("rules-{rules}"),
            Name::Budgets(budgets) => format!("budgets-{}", budgets.number),
            Name::End(_) => "end".to_owned(),
        })
    }

    /// Writes an approval durably, replacing any earlier approval with the same file name.
    ///
    /// # Errors
    /// An error of the file system, or the existing file has a later version.
    pub fn write(&self, approval: &Approval) -> io::Result<()> {
        let file = self.file(Name::from(&approval.change));
        FORMAT.replace(&file, &approval.to_bytes()).map_err(io::Error::other)?;
        // Give the files to the owner of the state directory, because operators often work as root
        // while the node runs as its own user. The folder goes first, because the file gets the
        // folder's owner.
        durable::give_to_owner(&self.dir)?;
        durable::give_to_owner(&file)
    }

    /// Deletes an approval durably. Returns whether there was one.
    ///
    /// # Errors
    /// An error of the file system, or the existing file has a later version.
    pub fn remove(&self, name: Name) -> io::Result<bool> {
        FORMAT.may_replace(&self.file(name)).map_err(io::Error::other)?;
        match fs::remove_file(self.file(name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            removed => removed.and_then(|()| durable::sync_dir(&self.dir)).map(|()| true),
        }
    }

    /// Reads all approvals, ordered by when they expire. A file with an extension, such as a backup,
    /// is none.
    ///
    /// # Errors
    /// A file cannot be read, or its name does not match its content.
    pub fn read(&self) -> Result<Vec<Approval>, FormatError> {
        let unlisted = |source| FormatError::Read("approvals in", self.dir.clone(), source);
        let mut all = Vec::new();
        let files = durable::list(&self.dir).map_err(unlisted)?;
        for file in files.into_iter().filter(|file| file.extension().is_none()) {
            // The node or a command may have deleted the file since it was listed.
            let Some(bytes) = optional(FORMAT.read(&file))? else { continue };
            let approval = Approval::from_bytes(&bytes, bytes.len()).ok();
            let approval = approval.filter(|found| file == self.file(Name::from(&found.change)));
            all.push(approval.ok_or_else(|| FORMAT.invalid(&file, "delete it and approve again"))?);
        }
        all.sort_by_key(|approval| (approval.lapses, approval.to_bytes()));
        Ok(all)
    }
}
