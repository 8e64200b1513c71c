//! Recognises an archive from before the first release, whose history [cannot be
//! converted](smt_genesis::restart::version0). Its files state version 1, like those of a release.

use crate::error::{ArchiveError, Flaw};
use crate::{Folder, frame::Frame, listing::INDEX};
use flate2::bufread::DeflateDecoder;
use std::{io::Read as _, path::Path};

/// Refuses the archive at `root` if it is of version 0. It changes no file.
///
/// # Errors
/// [`Flaw::Unreleased`].
pub fn refuse(root: &Path) -> Result<(), ArchiveError> {
    let mut shards = std::fs::read_dir(root).into_iter().flatten().flatten();
    let index = shards.find_map(|shard| std::fs::read(shard.path().join(INDEX)).ok());
    refuse_index(&index.unwrap_or_default(), root.display())
}

/// Refuses a shard's index of version 0, which has had another name for its volumes.
pub(crate) fn refuse_index(bytes: &[u8], origin: impl ToString) -> Result<(), ArchiveError> {
    let index: serde_json::Value = serde_json::from_slice(bytes).unwrap_or_default();
    index.get("windows").map_or(Ok(()), |_| Err(ArchiveError::invalid(origin)(Flaw::Unreleased)))
}

/// Returns whether an epoch, whose body does not verify, has a payment of version 0. That tells an
/// old archive without its index from a damaged one.
pub fn has_old_body(folder: &Folder, epoch: u64) -> bool {
    let frame = folder.segment_of(epoch).and_then(|segment| segment.frame(epoch)).ok().flatten();
    let mut plain = Vec::new();
    let read =
        |frame: Frame| DeflateDecoder::new(frame.content()).take(4096).read_to_end(&mut plain);
    frame.map(read).is_some() && smt_genesis::restart::version0::has_old_payment(&plain)
}
