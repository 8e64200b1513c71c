//! Learns the request ids of the epochs that state sync has skipped, once the archive has them.
//! Until then the replica has to refuse all ids from before its state (protocol.md 3.5).

use super::index::commit;
use crate::handle::ReplicaHandle;
use crate::job::Job;
use smt_archive::span::{VOLUME_EPOCHS, union};
use smt_archive::{ArchiveError, Span};
use smt_consensus::{requests, stored};
use smt_types::Epoch;
use tokio::runtime::Handle;

/// Stores the ids of the first epochs of the replica's newest gap, and notifies the replica.
/// Returns whether there were any such epochs that this node has.
pub(super) fn learn(handle: &ReplicaHandle) -> Result<bool, ArchiveError> {
    let store = &**handle.store();
    let Some(gap) = stored::request_gap(store) else { return Ok(false) };
    let span =
        |(after, last): (Epoch, Epoch)| Span { first: after.0.saturating_add(1), last: last.0 };
    // After a crash, a gap can include executed cuts, whose ids the store has.
    let (wanted, skipped) = (span((gap.after, gap.last)), union(stored::gaps(store).map(span)));
    let (mut learned, mut count) = (None, 0u64);
    let budget = usize::try_from(VOLUME_EPOCHS).unwrap_or(usize::MAX);
    for epoch in wanted.epochs().take(budget) {
        if skipped.contains(&epoch) {
            let Ok(cut) = handle.past.read(epoch) else { break };
            let payments = cut.body.payments.iter().map(|signed| &signed.payment);
            let rows = Vec::from_iter(requests::missing_rows(store, payments));
            count = count.saturating_add(rows.len() as u64);
            commit(handle, rows)?;
        }
        learned = Some(Epoch(wanted.first)..=Epoch(epoch));
    }
    let Some(epochs) = learned else { return Ok(false) };
    // The core commits its record after these rows, so no crash keeps the record without them.
    let sent = Handle::current().block_on(handle.push_waiting(Job::Learned(epochs, count)));
    sent.map(|()| true).map_err(|_| ArchiveError::Interrupted)
}
