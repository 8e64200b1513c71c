//! Serves `smt_getEpochs`, with which external indexers read everything that the shard has decided,
//! page by page.
//!
//! Each epoch is a list of *rows*, one for each payment, credit, void slot, operation and event. A
//! page can end within an epoch. So its *cursor* has the next epoch to read (`next_epoch`), and the
//! number of that epoch's rows to skip (`next_skip`).

use crate::context;
use crate::getters::{self, LineId};
use crate::node::{self, Node};
use smt_api::error::RpcError;
use smt_api::schema::{EpochRows, EpochsQuery};
use smt_api::wire::Decimal;
use smt_archive::rows::{Row, rows};
use smt_archive::{ArchiveError, Span};
use smt_replica::past::Past;
use smt_types::{Epoch, Genesis};

/// The approximate JSON size, in bytes, at which a page is full.
const PAGE_BYTES: usize = 1 << 20;

/// The approximate JSON size of a row without its variable-length fields, in bytes.
const ROW_BYTES: usize = 400;

/// The maximum number of epochs in a page. This bounds the work when the epochs are empty.
const EPOCHS_MAX: usize = 256;

/// Answers `smt_getEpochs` from this node's store and archive. Waits until the requested epoch is
/// certified, and returns an empty page if the request's deadline passes first.
pub(crate) async fn get_epochs(node: &Node, params: EpochsQuery) -> Result<EpochRows, RpcError> {
    let first = params.epoch.0;
    let empty = EpochRows {
        next_epoch: params.epoch,
        next_skip: params.skip.unwrap_or(0),
        ..EpochRows::default()
    };
    let Ok(last) = tokio::time::timeout_at(context::deadline(), until_certified(node, first)).await
    else {
        return node.check_fresh().map(|()| empty);
    };
    let (handle, genesis) = (node.handle.clone(), node.view.genesis.clone());
    // Read on a getter thread, in a separate queue for reads of whole epochs.
    let page = getters::run(LineId::Epochs, move || {
        read(&handle.past, &genesis, Span { first, last }, empty)
    })
    .await?;
    page.map_err(|error| match error {
        ArchiveError::Missing(_) => node::pruned(
            &format!("this node does not have epoch {first}"),
            first_readable(&node.handle.past),
        ),
        other => node::archive_error(other),
    })
}

/// Returns the first epoch of the newest gapless run of epochs that this node can serve.
fn first_readable(past: &Past) -> Epoch {
    // Unite the epochs in the store with the indexed epochs in the archive.
    Epoch((&past.in_store() | &past.searchable()).last().map_or(0, |run| *run.start()))
}

/// Waits until a header of `epoch` or of a later one is certified. Returns the newest such epoch.
async fn until_certified(node: &Node, epoch: u64) -> u64 {
    loop {
        let mut headers = node.handle.events.headers();
        // `in_store` lists ranges of epochs, each of which ends with a certified header.
        if let Some(newest) = node
            .handle
            .past
            .in_store()
            .last()
            .map(|run| *run.end())
            .filter(|newest| *newest >= epoch)
        {
            return newest;
        }
        // This channel also carries the headers of other shards, so skip those.
        while headers.recv().await.is_ok_and(|certified| !node.is_in(certified.header.shard)) {}
    }
}

/// Fills `page` with the rows of the epochs in `span`, and advances its cursor. The cursor must
/// initially point into the first epoch of `span`.
fn read(
    past: &Past,
    genesis: &Genesis,
    span: Span,
    mut page: EpochRows,
) -> Result<EpochRows, ArchiveError> {
    let mut bytes = 0usize;
    for epoch in span.epochs().take(EPOCHS_MAX) {
        let decided = match past.read(epoch) {
            Ok(decided) => decided,
            // Return the rows so far. The client's next request begins at the unreadable epoch, and
            // gets the error.
            Err(_) if epoch > span.first => break,
            Err(error) => return Err(error),
        };
        for row in rows(&decided, genesis, page.next_skip as usize) {
            if bytes >= PAGE_BYTES {
                return Ok(page);
            }
            // Variable-length fields count twice, because JSON has them in hex.
            bytes = bytes
                .saturating_add(ROW_BYTES)
                .saturating_add(add(&mut page, row).saturating_mul(2));
            page.next_skip = page.next_skip.saturating_add(1);
        }
        (page.next_epoch, page.next_skip) = (Decimal(epoch.saturating_add(1)), 0);
    }
    Ok(page)
}

/// Adds a row to the page's list for its kind. Returns the size of the row's variable-length
/// fields, in bytes.
fn add(page: &mut EpochRows, row: Row) -> usize {
    match row {
        Row::Payment(row) => page.payments.push_mut(row).memo.0.len(),
        Row::Credit(row) => page.credits.push_mut(row).memo.0.len(),
        Row::Event(row) => {
            let row = page.events.push_mut(row);
            row.name.len().saturating_add(row.value.0.len())
        }
        Row::Operation(row) => {
            let row = page.operations.push_mut(row);
            let values = row.arguments.iter().chain(&row.answer).map(|bytes| bytes.0.len());
            values.chain(row.error.as_deref().map(str::len)).sum()
        }
        Row::Void(row) => {
            page.voids.push(row);
            0
        }
    }
}
