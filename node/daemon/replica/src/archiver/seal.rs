//! The background task that [seals](super) epochs, so that the store can prune them, and that
//! writes [checkpoints](smt_archive::balances).
//!
//! The archive has one segment for each complete [volume](smt_archive::span::VOLUME_EPOCHS). The
//! epochs of an unfinished volume can go into small
//! [pieces](smt_archive::listing::Listing::pieces), so that the archive is only seconds behind the
//! shard.

use super::index;
use crate::handle::ReplicaHandle;
use crate::past::Past;
use smt_archive::balances::Balances;
use smt_archive::folder::ShouldContinue;
use smt_archive::span::union;
use smt_archive::{ArchiveError, Flaw, Folder, Span};
use smt_base::output::chain;
use smt_consensus::prune::WHOLE_EPOCHS;
use smt_consensus::stored;
use smt_types::Epoch;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tracing::{error, warn};

const PASS_INTERVAL: Duration = Duration::from_secs(1);

const PIECE_INTERVAL: Duration = Duration::from_secs(5);

/// The pause after an error, because an immediate retry would most likely fail too.
const AFTER_ERROR: Duration = Duration::from_secs(15);

const MONTH: Duration = Duration::from_secs(30 * 86_400);

/// How long the task waits for a gap to be fetched from peers. After that it writes a new
/// checkpoint, so that balances after the gap can be computed.
const GAP_PATIENCE: Duration = Duration::from_secs(30);

const SHUTDOWN_SEAL_TIMEOUT: Duration = Duration::from_secs(2);

/// Returns the first epoch that the store must not prune, because the epochs after it are not all
/// sealed and indexed yet. Returns `None` if there is no archive.
#[must_use]
pub fn first_needed(past: &Past) -> Option<Epoch> {
    // `start` is the first epoch that the archive keeps, and `searchable` has the epochs that are
    // both sealed and indexed.
    let start = past.folder.as_ref()?.listing().extent().first;
    let (stored, searchable) = (past.in_store(), past.searchable());
    let mut unsealed = stored.iter().flat_map(|run| {
        Span::from(run).within(Span { first: start, last: u64::MAX }).without(&searchable)
    });
    // A segment also needs the header before its first epoch.
    let next = unsealed
        .next()
        .map(|run| run.first.saturating_sub(1))
        .or_else(|| stored.last().map(|run| *run.end()));
    Some(Epoch(next.unwrap_or(0)))
}

/// Returns by how many epochs the archive's end lags behind the epochs that should be sealed, or
/// `None` if there is no archive. It stays small unless the archive cannot be written, or is too
/// slow.
#[must_use]
pub fn overdue_epochs(handle: &ReplicaHandle) -> Option<u64> {
    let (last, decided) =
        (handle.past.folder.as_ref()?.listing().extent().last, handle.status().epoch);
    Some(
        if handle.archive_dir.is_some() { decided } else { last_aged(decided) }
            .saturating_sub(last),
    )
}

/// Returns the last epoch that even an archive without prompt sealing must have once `decided` is
/// the newest cut. The store keeps `WHOLE_EPOCHS` epochs in full, and each volume is sealed when it
/// is half that old.
fn last_aged(decided: u64) -> u64 {
    Span::volume_of(decided.saturating_sub(WHOLE_EPOCHS / 2)).first.saturating_sub(1)
}

/// Seals the last epochs during a node's shutdown, so that its archive is as complete as its store.
/// Does nothing unless the node is configured to seal promptly.
pub fn seal_the_rest(handle: &ReplicaHandle) {
    let began = Instant::now();
    if let Some(folder) = handle.past.folder.as_ref().filter(|_| handle.archive_dir.is_some())
        && let Err(error) =
            seal(&handle.past, folder, u64::MAX, &|_| began.elapsed() < SHUTDOWN_SEAL_TIMEOUT)
    {
        warn!("the last epochs get into the archive at the next start: {}", chain(&error));
    }
}

/// Seals all epochs of a store that no node is using. Does nothing without an archive.
///
/// # Errors
/// [`ArchiveError`].
pub fn seal_all(past: &Past, should_continue: ShouldContinue<'_>) -> Result<(), ArchiveError> {
    past.folder.as_ref().map_or(Ok(()), |folder| seal(past, folder, u64::MAX, should_continue))
}

/// Seals the store's unsealed epochs up to `due`, and merges the pieces of complete volumes.
fn seal(
    past: &Past,
    folder: &Folder,
    due: u64,
    should_continue: ShouldContinue<'_>,
) -> Result<(), ArchiveError> {
    let listing = folder.listing();
    let (files, wanted) = (listing.epochs(), Span { last: due, ..listing.extent() });
    let unsealed =
        union(wanted.among(&past.in_store()).into_iter().flat_map(|run| run.without(&files)));
    let touched = unsealed.iter().flat_map(|run| run.clone().map(Span::volume_of));
    let volumes: BTreeSet<Span> =
        touched.chain(listing.pieces.iter().map(|piece| Span::volume_of(piece.first))).collect();
    let available = &files | &unsealed;
    for volume in volumes {
        let spans = if volume.without(&available).is_empty() {
            vec![volume]
        } else {
            volume.among(&unsealed)
        };
        spans.into_iter().try_for_each(|span| write(past, folder, span, should_continue))?;
    }
    Ok(())
}

/// Writes the segment for `span`. If this node's copy of an epoch is damaged or incomplete, that
/// copy is discarded so that the epoch gets fetched from peers, and no error is returned.
fn write(
    past: &Past,
    folder: &Folder,
    span: Span,
    should_continue: ShouldContinue<'_>,
) -> Result<(), ArchiveError> {
    if !should_continue(span.first) {
        return Err(ArchiveError::Interrupted);
    }
    let frame_of = |epoch| past.frame(epoch)?.ok_or(ArchiveError::missing(epoch));
    // The last argument skips the check of the payers' signatures, because this node verified them
    // before it stored the payments.
    let add = |preface| {
        folder.add(
            &preface,
            &format!("this node's copy of {span}"),
            should_continue,
            |expected| frame_of(expected.epoch()),
            |_, _| Ok(()),
        )
    };
    let written = past.preface(span).and_then(add);
    match &written {
        Err(damage @ ArchiveError::Invalid { flaw: Flaw::Body(epoch), .. }) => {
            past.discard(*epoch, damage)
        }
        Err(damage @ ArchiveError::Missing(lacking)) => past.discard(lacking.first, damage),
        _ => return written,
    }
    Ok(())
}

pub(super) struct Sealer {
    handle: Arc<ReplicaHandle>,
    folder: Arc<Folder>,
    is_prompt: bool,
    next_piece: Instant,
    next_scan: Instant,
    /// When a gap after the newest checkpoint was first noticed.
    gap_since: Option<Instant>,
}

impl Sealer {
    pub(super) fn new(handle: Arc<ReplicaHandle>, folder: Arc<Folder>, is_prompt: bool) -> Sealer {
        Sealer {
            handle,
            folder,
            is_prompt,
            next_piece: Instant::now(),
            next_scan: Instant::now(),
            gap_since: None,
        }
    }

    pub(super) async fn run(mut self) {
        loop {
            // Run the pass on a blocking thread, so that this task can be aborted without waiting
            // for the pass to end.
            let pass = tokio::task::spawn_blocking(move || (self.pass(), self));
            let Ok((outcome, sealer)) = pass.await else { return };
            self = sealer;
            let (pause, failure) = match outcome {
                Ok(true) => (Duration::ZERO, None),
                Ok(false) => (PASS_INTERVAL, None),
                Err(ArchiveError::Interrupted) => return,
                Err(error) => {
                    let text = format!(
                        "cannot write the archive, so the store keeps its old epochs: {}",
                        chain(&error)
                    );
                    error!(node = %self.handle.node(), "{text}");
                    (AFTER_ERROR, Some(text))
                }
            };
            self.handle.with_status(|status| status.archive_error = failure);
            tokio::time::sleep(pause).await;
        }
    }

    /// Rescans the folder if that is due, indexes one segment, seals the epochs that are due, and
    /// learns skipped request ids. Does nothing while the replica is paused for lack of disk space.
    /// Returns whether the next pass should start at once, because more work may be left.
    fn pass(&mut self) -> Result<bool, ArchiveError> {
        let (handle, began) = (self.handle.clone(), Instant::now());
        let should_continue = |_| handle.is_running();
        if handle.status().paused.is_some() {
            return Ok(false);
        }
        if began >= self.next_scan {
            self.folder.sweep()?;
            if self.folder.rescan()? {
                self.folder.publish()?;
            }
            // Listing many years of files takes a second, so spend at most a hundredth of the time
            // on scans.
            self.next_scan = after(began.elapsed().saturating_mul(100).max(PIECE_INTERVAL));
        }
        // The folder needs the shard's newest committees to verify the signatures in segments.
        if let Some(known) = handle.gate.roster().of(handle.node().shard) {
            self.folder.trust().learn(&known);
        }
        // Index before sealing. Indexing detects files that belong to another chain of headers and
        // moves them out of the way. Sealing would fail next to such a file.
        let (has_more, due) = (index::advance(&handle, &handle.past, &self.folder)?, self.due());
        seal(&handle.past, &self.folder, due, &should_continue)?;
        if due == u64::MAX {
            self.write_checkpoint()?;
        }
        Ok(super::ids::learn(&handle)? || has_more)
    }

    /// Returns the last epoch to seal in this pass, or `u64::MAX` if it is time for the next piece,
    /// which covers everything in the store.
    fn due(&mut self) -> u64 {
        if self.is_prompt && Instant::now() >= self.next_piece {
            self.next_piece = after(PIECE_INTERVAL);
            return u64::MAX;
        }
        // Always seal the epochs before the store's newest gap, because queries read them only from
        // the archive.
        let before_gap = stored::first_kept(&**self.handle.store()).0.saturating_sub(1);
        before_gap.max(last_aged(self.handle.status().epoch))
    }

    /// Writes a checkpoint if the newest is a month old, or if later balances cannot be computed
    /// without one.
    fn write_checkpoint(&mut self) -> Result<(), ArchiveError> {
        let listing = self.folder.listing();
        let since = Span {
            first: listing.checkpoints.last().map_or(1, |epoch| epoch.saturating_add(1)),
            ..listing.extent()
        };
        let age = Duration::from_millis(
            since.count().saturating_mul(self.folder.genesis().epoch_ms.into()),
        );
        self.gap_since =
            self.folder.require(since).err().map(|_| self.gap_since.unwrap_or_else(Instant::now));
        // Balances are computed from a checkpoint or from the genesis. If the network continues an
        // earlier one, its genesis lists no accounts, so it needs a first checkpoint at once.
        let has_base = self.folder.genesis().predecessor.is_none()
            || !listing.checkpoints.is_empty()
            || since.count() == 0;
        if has_base
            && age < MONTH
            && self.gap_since.is_none_or(|since| since.elapsed() < GAP_PATIENCE)
        {
            return Ok(());
        }
        let asked =
            self.handle.ask(move |replica, _| replica.ledger().accounts_at(Epoch(since.last)));
        // The ledger can reconstruct the accounts of the last few minutes only. If this epoch is
        // older, a later pass tries again with a newer epoch.
        let Ok(Some(kept)) = tokio::runtime::Handle::current().block_on(asked) else {
            return Ok(());
        };
        Balances::new(self.folder.cut(since.last)?, kept.accounts)
            .map_err(ArchiveError::invalid("the ledger"))?
            .save(&self.folder)
    }
}

fn after(wait: Duration) -> Instant {
    Instant::now().checked_add(wait).unwrap_or_else(Instant::now)
}
