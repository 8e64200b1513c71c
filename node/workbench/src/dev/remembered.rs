//! The file `target/smt-object.json`, which names the object that `object dev` has created for a
//! program's folder.

use serde::{Deserialize, Serialize};
use smt_base::version::{Format, FormatError, cached, optional};
use std::path::Path;

const FILE: &str = "target/smt-object.json";

const FORMAT: Format = Format::new("record of an object", 1);

/// The object that an earlier run has created.
#[derive(Debug, Serialize, Deserialize)]
pub struct Remembered {
    /// The genesis hash of the object's network, in hex.
    pub genesis_hash: String,
    /// The object's address.
    pub object: String,
}

impl Remembered {
    /// Reads the record of `folder`. Returns `None` if it has none, or if the user wants a `fresh`
    /// object.
    ///
    /// # Errors
    /// The file has a later version. Without `fresh`, also if it is damaged.
    pub fn read(folder: &Path, fresh: bool) -> Result<Option<Remembered>, FormatError> {
        let read = FORMAT.json(&folder.join(FILE));
        if fresh { Ok(cached(read).map(|_| None)?) } else { optional(read) }
    }

    /// Replaces the record of `folder`.
    ///
    /// # Errors
    /// The file cannot be written, or has a later version.
    pub fn write(&self, folder: &Path) -> Result<(), FormatError> {
        FORMAT.replace(&folder.join(FILE), &serde_json::to_vec(self).unwrap_or_default())
    }
}
