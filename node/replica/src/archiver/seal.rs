//! Writes the epochs of the store to segments.
//!
//! The epochs of an open window go into small pieces, so the archive is only seconds behind the
//! shard. When a window is complete, its pieces are copied into one segment.

use super::index;
use crate::handle::ReplicaHandle;
use crate::past::Past;
use smt_archive::balances::Balances;
use smt_archive::folder::GoesOn;
use smt_archive::span::union;
use smt_archive::{ArchiveError, Flaw, Folder, Span};
use smt_base::output::chain;
use smt_consensus::prune::WHOLE_EPOCHS;
use smt_consensus::stored;
use smt_store::disk::Committed;
use smt_types::Epoch;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tracing::{error, warn};

/// The time between two rounds.
const ROUND: Duration = Duration::from_secs(1);

/// The time between two pieces.
const PIECE: Duration = Duration::from_secs(5);

/// The pause after an error, which would most likely happen again at once.
const AFTER_ERROR: Duration = Duration::from_secs(15);

/// The time between two checkpoints.
const MONTH: Duration = Duration::from_secs(30 * 86_400);

/// A gap that has not been filled for so long gets a checkpoint after it, because balances cannot
/// be replayed across it.
const GAP_PATIENCE: Duration = Duration::from_secs(30);

/// The time that a stopping node spends on its last epochs.
const LAST_PIECE: Duration = Duration::from_secs(2);

/// The first epoch whose rows the store has to keep, because the archive still needs them. Returns
/// `None` if there is no archive.
#[must_use]
pub fn first_needed(past: &Past) -> Option<Epoch> {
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

/// Seals the last epochs of a node that has stopped, so that its archive is as complete as its
/// store.
pub fn seal_the_rest(handle: &ReplicaHandle) {
    let began = Instant::now();
    if let Some(folder) = handle.past.folder.as_ref().filter(|_| handle.seals_promptly)
        && let Err(error) = seal(&handle.past, folder, u64::MAX, &|_| began.elapsed() < LAST_PIECE)
    {
        warn!("the last epochs get into the archive at the next start: {}", chain(&error));
    }
}

/// Seals what the store has of the epochs up to `due`, and merges the pieces of complete windows.
/// The oldest window goes first.
fn seal(past: &Past, folder: &Folder, due: u64, goes_on: GoesOn<'_>) -> Result<(), ArchiveError> {
    let listing = folder.listing();
    let (files, wanted) = (listing.epochs(), Span { last: due, ..listing.extent() });
    let unsealed =
        union(wanted.among(&past.in_store()).into_iter().flat_map(|run| run.without(&files)));
    let touched = unsealed.iter().flat_map(|run| run.clone().map(Span::window_of));
    let windows: BTreeSet<Span> =
        touched.chain(listing.pieces.iter().map(|piece| Span::window_of(piece.first))).collect();
    let available = &files | &unsealed;
    for window in windows {
        let spans = if window.without(&available).is_empty() {
            vec![window]
        } else {
            window.among(&unsealed)
        };
        spans.into_iter().try_for_each(|span| write(past, folder, span, goes_on))?;
    }
    Ok(())
}

fn write(
    past: &Past,
    folder: &Folder,
    span: Span,
    goes_on: GoesOn<'_>,
) -> Result<(), ArchiveError> {
    if !goes_on(span.first) {
        return Err(ArchiveError::Interrupted);
    }
    let frame_of = |epoch| past.frame(epoch)?.ok_or(ArchiveError::missing(epoch));
    // This node has verified the payers' signatures before it stored the payments.
    let add = |head| {
        folder.add(
            &head,
            &format!("this node's copy of {span}"),
            goes_on,
            |expected| frame_of(expected.epoch()),
            |_, _| Ok(()),
        )
    };
    let written = past.head(span).and_then(add);
    match &written {
        Err(damage @ ArchiveError::Invalid { flaw: Flaw::Body(epoch), .. }) => {
            past.discard(*epoch, damage)
        }
        Err(damage @ ArchiveError::Missing(lacking)) => past.discard(lacking.first, damage),
        _ => return written,
    }
    Ok(())
}

/// The task that seals and indexes.
pub(super) struct Sealer {
    handle: Arc<ReplicaHandle>,
    folder: Arc<Folder>,
    is_prompt: bool,
    next_piece: Instant,
    next_scan: Instant,
    /// Since when there has been a gap after the newest checkpoint.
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

    /// Runs until the task is aborted.
    pub(super) async fn run(mut self) {
        loop {
            // On a thread of its own, a round does not delay the end of this task.
            let round = tokio::task::spawn_blocking(move || (self.round(), self));
            let Ok((outcome, sealer)) = round.await else { return };
            self = sealer;
            let pause = match outcome {
                Ok(has_more) => {
                    if has_more {
                        Duration::ZERO
                    } else {
                        ROUND
                    }
                }
                Err(ArchiveError::Interrupted) => return,
                Err(error) => {
                    let node = self.handle.node();
                    error!(%node, "cannot write the archive, so the store keeps its old epochs: {}", chain(&error));
                    AFTER_ERROR
                }
            };
            tokio::time::sleep(pause).await;
        }
    }

    /// Returns whether there is more to do at once.
    fn round(&mut self) -> Result<bool, ArchiveError> {
        let (handle, began) = (self.handle.clone(), Instant::now());
        let goes_on = |_| handle.is_running();
        if handle.status().paused.is_some() {
            return Ok(false);
        }
        if began >= self.next_scan {
            self.folder.sweep()?;
            if self.folder.rescan()? {
                self.folder.publish()?;
            }
            // Listing the files of many years takes a second.
            self.next_scan = after(began.elapsed().saturating_mul(100).max(PIECE));
        }
        if let Some(known) = handle.gate.roster().of(handle.node().shard) {
            self.folder.trust().learn(&known);
        }
        // Indexing comes first, because it sets aside the files of another chain, with which
        // sealing would fail.
        let (has_more, due) = (index::advance(&handle, &self.folder)?, self.due());
        seal(&handle.past, &self.folder, due, &goes_on)?;
        if due == u64::MAX {
            self.write_checkpoint()?;
        }
        Ok(has_more)
    }

    /// The last epoch to seal in this round.
    fn due(&mut self) -> u64 {
        if self.is_prompt && Instant::now() >= self.next_piece {
            self.next_piece = after(PIECE);
            return u64::MAX;
        }
        // Queries read everything before the store's newest gap from the archive, so that cannot
        // wait.
        let before_gap = stored::first_kept(&Committed(self.handle.store())).0.saturating_sub(1);
        let aged = Span::window_of(self.handle.status().epoch.saturating_sub(WHOLE_EPOCHS / 2));
        before_gap.max(aged.first.saturating_sub(1))
    }

    /// Writes the accounts at the last sealed epoch, once a month and after a gap.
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
        // The genesis of a restarted network has no accounts from which balances could be replayed.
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
        // The ledger remembers the accounts of some minutes. If this epoch is older, the next round
        // tries a newer one.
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
