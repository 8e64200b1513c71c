//! Serves `smt_getEpochs`, with which external indexers read everything that the shard has decided,
//! page by page.
//!
//! A page can end within an epoch, so its [`Cursor`] counts the rows that have been read there.
//! After the last epoch of a shard whose network was restarted, the reply has a cursor for each
//! successor.

use super::cursor::{Cursor, Position};
use crate::context;
use crate::getters::{self, LineId};
use crate::node::{self, Node};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{EpochRows, EpochsQuery};
use smt_archive::rows::{Row, rows};
use smt_archive::{ArchiveError, Span};
use smt_replica::lineage::Generation;
use smt_replica::past::Past;
use smt_types::{Epoch, Genesis, ShardAddress};

const PAGE_BYTES: usize = 1 << 20;

/// The approximate JSON size of a row without its variable-length fields, in bytes.
const ROW_BYTES: usize = 400;

/// The maximum number of epochs in a page. This bounds the work when the epochs are empty.
const EPOCHS_MAX: usize = 256;

/// Returns the shard that has to answer a request. Any shard can give the first cursors.
pub(crate) fn shard_of(node: &Node, params: &EpochsQuery) -> Result<ShardAddress, RpcError> {
    match (&params.cursor, &params.shard) {
        (Some(text), _) => {
            // If a restart has split the cursor's shard, each successor has its history.
            let (named, own) =
                (Cursor::parse(&node.view.genesis, None, "cursor", text)?.shard, node.id().shard);
            let mut others = named.shards(node.level());
            Ok(if own.prefix(named.level()) == Some(named) {
                own
            } else {
                others.next().unwrap_or(named)
            })
        }
        (None, Some(shard)) => node.shard(shard),
        (None, None) => Ok(node.id().shard),
    }
}

/// Answers `smt_getEpochs` from this node's store and archive. Waits until the next epoch is
/// certified, and returns an empty page if the request's deadline passes first.
pub(crate) async fn get_epochs(node: &Node, params: EpochsQuery) -> Result<EpochRows, RpcError> {
    let start = match (&params.cursor, params.epoch) {
        (Some(text), _) => Cursor::parse(&node.view.genesis, None, "cursor", text)?,
        (None, Some(epoch)) => cursor_before(node, Epoch(epoch.0)).await?,
        (None, None) => return Ok(first_cursors(node, 0, ShardAddress::ROOT)),
    };
    let (first, skip) = match start.position {
        end if end == Position::end_of(end.epoch) => (end.epoch.saturating_add(1), 0),
        Position { epoch, place: (_, read) } => (epoch, read),
    };
    let generation = node.handle.lineage.generation(start.generation);
    if generation.shard != start.shard {
        return Err(RpcError::new(ErrorKind::InvalidParams, "`cursor` is of another shard"));
    }
    start.check_header(node).await?;
    let last = match generation.last_epoch() {
        Some(last) if first > last => {
            return Ok(first_cursors(node, start.generation.saturating_add(1), start.shard));
        }
        Some(last) => last,
        None => {
            let certified = until_certified(node, first);
            let Ok(last) = tokio::time::timeout_at(context::deadline(), certified).await else {
                node.check_fresh()?;
                return Ok(EpochRows { next: vec![start.to_string()], ..EpochRows::default() });
            };
            // The cursor may have been ahead of this node at the first check.
            start.check_header(node).await?;
            last
        }
    };
    let past = generation.past.clone().ok_or_else(|| lacks(node, generation, first))?;
    let genesis = past.genesis().unwrap_or(&node.view.genesis).clone();
    let page =
        getters::run(LineId::Epochs, move || read(&past, &genesis, Span { first, last }, skip));
    page.await?.map_err(|error| match error {
        ArchiveError::Missing(_) => lacks(node, generation, first),
        other => node::archive_error(other),
    })
}

/// Returns a page without rows, with the first cursor of each shard within `triangle`. `generation`
/// selects the network by its number of restarts.
fn first_cursors(node: &Node, generation: usize, triangle: ShardAddress) -> EpochRows {
    let own = node.handle.lineage.generation(generation);
    let first = triangle.shards(own.shard.level()).map(|shard| {
        Cursor::new(generation, shard, None, Position::end_of(0), own.genesis_hash).to_string()
    });
    EpochRows { next: first.collect(), ..EpochRows::default() }
}

async fn cursor_before(node: &Node, epoch: Epoch) -> Result<Cursor, RpcError> {
    let position = Position::before(epoch.0);
    if position.epoch > node.handle.past.newest() {
        let text = format!("the shard is still two or more epochs before epoch {epoch}");
        return Err(RpcError::new(ErrorKind::NotYet, text));
    }
    let (current, running) = (node.handle.lineage.current(), node.running(Epoch(position.epoch)));
    let header = node.read_headers(running, move |all| all.current().digest_of(position.epoch));
    let header = header.await?.ok_or_else(|| lacks(node, current, epoch.0))?;
    Ok(Cursor::new(current.number, current.shard, None, position, header))
}

fn lacks(node: &Node, generation: &Generation, epoch: u64) -> RpcError {
    let text = format!("this node does not have epoch {epoch}");
    match generation.last_epoch() {
        Some(_) => node.pruned_before(&text, 0),
        None => node::pruned(&text, first_readable(&node.handle.past)),
    }
}

/// Returns the first epoch of the newest gapless run of epochs that this node can serve.
fn first_readable(past: &Past) -> Epoch {
    Epoch((&past.in_store() | &past.searchable()).last().map_or(0, |run| *run.start()))
}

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

/// Reads one page of rows from `span`, omitting the first `skip` rows of its first epoch.
fn read(
    past: &Past,
    genesis: &Genesis,
    span: Span,
    mut skip: u64,
) -> Result<EpochRows, ArchiveError> {
    let (mut page, mut bytes) = (EpochRows::default(), 0usize);
    for epoch in span.epochs().take(EPOCHS_MAX) {
        let decided = match past.read(epoch) {
            Ok(decided) => decided,
            // Return the rows so far. The client's next request begins at the unreadable epoch, and
            // gets the error.
            Err(_) if epoch > span.first => break,
            Err(error) => return Err(error),
        };
        let header = &decided.cut.header;
        let next_at = |position| {
            let generation = genesis.ancestors().len();
            vec![Cursor::new(generation, header.shard, None, position, header.digest()).to_string()]
        };
        for row in rows(&decided, genesis, usize::try_from(skip).unwrap_or(usize::MAX)) {
            if bytes >= PAGE_BYTES {
                return Ok(EpochRows {
                    next: next_at(Position { epoch, place: (0, skip) }),
                    ..page
                });
            }
            // Variable-length fields count twice, because JSON has them in hex.
            bytes = bytes
                .saturating_add(ROW_BYTES)
                .saturating_add(add(&mut page, row).saturating_mul(2));
            skip = skip.saturating_add(1);
        }
        (page.next, skip) = (next_at(Position::end_of(epoch)), 0);
    }
    Ok(page)
}

/// Adds a row to the page, and returns the size of its variable-length fields, in bytes.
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
