//! The records of which epochs the store has kept, pruned or skipped.
//!
//! A state that this replica has [fetched](crate::adopt) from peers leaves a *gap*: the epochs that
//! this store has skipped.

use super::columns::{CUTS, FETCHED_POSITION, GAPS, HISTORIES_SINCE, PRUNED, THINNED};
use super::{REQUEST_GAPS, RequestGap};
use crate::ports::Reader;
use smt_types::Epoch;
use smt_types::cut::Decision;

/// Returns the decision of a cut. It is `None` for a pruned epoch even if the row still exists,
/// because the cut's batches may be gone.
#[must_use]
pub fn decision(reader: &dyn Reader, epoch: Epoch) -> Option<Decision> {
    if epoch < pruned(reader) { None } else { CUTS.get(reader, epoch) }
}

/// Returns the epoch since which account histories are complete. Some earlier cuts were indexed
/// without account histories, so earlier rows can be missing.
#[must_use]
pub fn histories_since(reader: &dyn Reader) -> Epoch {
    HISTORIES_SINCE.get(reader, ()).unwrap_or_default()
}

/// Returns the first epoch that is not deleted. Any record of earlier ones may be missing.
#[must_use]
pub fn pruned(reader: &dyn Reader) -> Epoch {
    PRUNED.get(reader, ()).unwrap_or_default()
}

/// Returns the first epoch that is kept in full. Earlier epochs have at most their payments,
/// batches and cuts, but no votes, reports or headers.
#[must_use]
pub fn thinned(reader: &dyn Reader) -> Epoch {
    THINNED.get(reader, ()).unwrap_or_default().max(pruned(reader))
}

/// Returns the gaps in this store, each as the epoch of the last cut before it and the epoch of the
/// fetched state.
pub fn gaps(reader: &dyn Reader) -> impl Iterator<Item = (Epoch, Epoch)> {
    GAPS.scan(reader).rows().map(|(fetched, before)| (before, fetched))
}

/// Returns the newest range of epochs whose request ids this store may lack.
#[must_use]
pub fn request_gap(reader: &dyn Reader) -> Option<RequestGap> {
    REQUEST_GAPS.get(reader, ())?.pop()
}

/// Returns the log's last position in the newest fetched state, or 0 if there is none. Up to that
/// position, the stored entries may have gaps.
#[must_use]
pub fn fetched_position(reader: &dyn Reader) -> u64 {
    FETCHED_POSITION.get(reader, ()).unwrap_or_default()
}

/// Returns the epoch since which this store has all payments. Earlier epochs have been pruned or
/// skipped.
#[must_use]
pub fn first_kept(reader: &dyn Reader) -> Epoch {
    let fetched = gaps(reader).last().map(|(_, fetched)| Epoch(fetched.0.saturating_add(1)));
    pruned(reader).max(fetched.unwrap_or_default())
}

/// Returns a time such that this store has the outcomes of all operations in entries with later
/// stamps. The time is in microseconds, and is `None` if no such time is known.
#[must_use]
pub(crate) fn outcomes_since_us(reader: &dyn Reader) -> Option<u64> {
    let first = first_kept(reader);
    if first == Epoch(0) {
        return Some(0);
    }
    // Add a margin, because the entries of earlier cuts may be stamped later than this cut.
    let cut = decision(reader, first.max(thinned(reader)))?;
    Some(cut.value.dense.time_us.saturating_add(2 * smt_types::clock::MAX_DRIFT_US))
}

/// Returns whether the cut of `epoch` came with a fetched state, so that this store never had its
/// batches.
#[must_use]
pub fn is_fetched(reader: &dyn Reader, epoch: Epoch) -> bool {
    GAPS.has(reader, epoch)
}

/// Returns whether pruning explains why one of our records for the cut of `epoch` is missing. If it
/// does, a peer that still holds the record is no sign that our store has lost data.
///
/// This cannot hide a real loss. A store that was lost or restored from a backup has either not
/// pruned that epoch yet, or has skipped it by fetching a state.
#[must_use]
pub(crate) fn was_deleted(reader: &dyn Reader, epoch: Epoch) -> bool {
    epoch < thinned(reader) && !is_in_gap(reader, epoch)
}

/// Returns whether pruning explains why one of our applied records is missing.
#[must_use]
pub(crate) fn was_applied_deleted(reader: &dyn Reader, open_epoch: Epoch) -> bool {
    // Suppose that our newest cut was e when we signed the record. Its batch can be pruned together
    // with cut e. `open_epoch` is e + 1, or e + 2 if we had already reported for the next cut. So e
    // is at least `open_epoch` − 2.
    Epoch(open_epoch.0.saturating_sub(2)) < thinned(reader) && !is_in_gap(reader, open_epoch)
}

/// Returns whether `epoch` lies in a gap, so that the replica cannot have signed a record for that
/// epoch while it used this store.
fn is_in_gap(reader: &dyn Reader, epoch: Epoch) -> bool {
    // A record that was signed just before the gap may name an epoch up to two after the store's
    // newest cut.
    gaps(reader).any(|(before, fetched)| epoch.0 > before.0.saturating_add(2) && epoch <= fetched)
}
