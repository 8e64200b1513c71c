//! Pages through an account's *history*, the list of all changes of its balance. Recent epochs come
//! from the store, and older epochs from the archive's files.
//!
//! Each entry of a history is one payment. Its [`Position`] consists of the epoch, the direction
//! (outgoing first) and a number. In the store, its key is the account's address and that position.
//! Elsewhere in this file, epochs are [running numbers](Lineage), which continue across restarts.
//!
//! A history is *whole* if it reaches back to the first genesis. Otherwise a client that reads to
//! its beginning gets the error `pruned`, unless it has asked only for the kept part.

use super::accounts::Accounts;
use super::cursor::{Cursor, Position};
use crate::getters::{self, LineId};
use crate::node::{self, Node, store_error};
use smt_api::convert::address_text;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{self, Direction};
use smt_api::stage::Stage;
use smt_api::wire::{Decimal, HexBytes};
use smt_archive::Span;
use smt_archive::rows::time_text;
use smt_consensus::stored;
use smt_replica::history::{self, HistoryEntry, HistoryReader};
use smt_replica::lineage::{Generation, Lineage};
use smt_store::{KeyRange, Order};
use smt_types::{Address, Epoch, SnapshotHeader};

/// The number of archive records after which a page ends early. Reading that many takes a few
/// tenths of a second.
const ARCHIVE_RECORDS_MAX: u64 = 100_000;

#[derive(Clone, Copy)]
enum Start {
    Newest,
    Before(Position),
    Founding,
    Oldest,
    After(Position),
}

/// A request for a page, which has only entries strictly between `after` and `before`.
#[derive(Clone, Copy)]
struct Query {
    address: Address,
    after: Position,
    before: Position,
    order: Order,
    limit: usize,
}

#[derive(Default)]
struct Page {
    entries: Vec<(Position, HistoryEntry)>,
    /// The last position that was examined, if the page ended before the query's range did. The
    /// next page continues from there.
    stop: Option<Position>,
}

impl Page {
    /// Appends the entries of `rest`, unless this page has already stopped early. The result has at
    /// most `limit` entries.
    fn followed_by(mut self, rest: Page, limit: usize) -> Page {
        if self.stop.is_none() {
            self.entries.extend(rest.entries);
            self.stop = rest.stop;
        }
        if self.entries.len() >= limit {
            self.entries.truncate(limit);
            self.stop = self.entries.last().map(|(position, _)| *position);
        }
        self
    }
}

impl Query {
    fn read_archive(&self, lineage: &Lineage, span: Span) -> Result<Page, RpcError> {
        let span = span.within(Span { first: self.after.epoch, last: self.before.epoch });
        // Ask for one more epoch than the limit, because the cursor's own epoch may have no entries
        // left.
        let (mut page, mut records, epochs_max) =
            (Page::default(), 0u64, self.limit.saturating_add(1));
        let epochs = lineage.epochs_of(&self.address, span, self.order, epochs_max);
        for (epoch, count) in epochs.map_err(store_error)?.into_iter().zip(1..) {
            let decided = lineage.read(epoch).map_err(node::archive_error)?;
            let mut entries: Vec<_> = history::archived(&decided, &self.address)
                .into_iter()
                .map(|(key, entry)| (Position { epoch, ..Position::of(key) }, entry))
                .filter(|(position, _)| self.after < *position && *position < self.before)
                .collect();
            let end = match self.order {
                Order::Ascending => Position::end_of(epoch),
                Order::Descending => {
                    entries.reverse();
                    Position::before(epoch)
                }
            };
            records = records.saturating_add(decided.transactions.root().count.into());
            let is_enough =
                (records >= ARCHIVE_RECORDS_MAX && !entries.is_empty()) || count == epochs_max;
            page = page.followed_by(Page { entries, stop: is_enough.then_some(end) }, self.limit);
            if page.stop.is_some() {
                break;
            }
        }
        Ok(page)
    }
}

impl Accounts {
    pub(crate) async fn get_account_history(
        &self,
        params: schema::AccountHistory,
    ) -> Result<schema::History, RpcError> {
        let address = self.node.address(&params.address)?;
        self.check_histories()?;
        // The index can show the entries of a later cut, which is not committed yet.
        let newest = self.node.handle.past.newest();
        let (lineage, newest) = (&self.node.handle.lineage, self.node.running(Epoch(newest)));
        let (start, end) =
            (self.start_of(&params, &address, newest).await?, Position::end_of(newest));
        let (order, after, before) = match start {
            // The cursor is from a node that is ahead of this one.
            Start::After(after) if after > end => {
                let (entries, next) = (Vec::new(), params.after);
                return Ok(schema::History { entries, next, first_epoch: None });
            }
            Start::Before(before) if before > end => {
                let text = "this node has not reached the cursor's epoch yet; try again";
                return Err(RpcError::new(ErrorKind::Behind, text));
            }
            Start::Newest => (Order::Descending, Position::end_of(0), end),
            Start::Before(before) => (Order::Descending, Position::end_of(0), before),
            Start::Founding | Start::Oldest => (Order::Ascending, Position::end_of(0), end),
            Start::After(after) => (Order::Ascending, after, end),
        };
        let limit = usize::try_from(params.page_size()).unwrap_or(100);
        let query = Query { address, after, before, order, limit };
        let (recent, stored_from) = tokio::task::block_in_place(|| self.read_store(&query))?;
        // This is the epoch from which the archive and the store together have no gap.
        let first = lineage.first_complete(stored_from);
        let is_whole = self.check_reach(start, address, first).await?;
        let older = Span { first, last: self.node.running(Epoch(stored_from.0.saturating_sub(1))) };
        let page = self.add_archive(query, recent, older).await?;
        // An operator may have pruned the archive meanwhile, and its index would then list less.
        if lineage.first_complete(stored_from) > first {
            return Err(just_pruned());
        }
        let (next, is_oldest) = match order {
            Order::Ascending => (page.stop.or(Some(end)), matches!(start, Start::Oldest)),
            // If older epochs are missing, return a cursor into them, so that the client's next
            // request fails.
            Order::Descending => {
                (page.stop.or((!is_whole).then(|| Position::before(first))), page.stop.is_none())
            }
        };
        let first_epoch = (is_oldest && !is_whole).then_some(Decimal(first));
        Ok(schema::History { first_epoch, ..self.for_client(address, page.entries, next).await? })
    }

    async fn start_of(
        &self,
        params: &schema::AccountHistory,
        address: &Address,
        newest: u64,
    ) -> Result<Start, RpcError> {
        Ok(match (params.before.as_deref(), params.after.as_deref()) {
            (Some(text), _) => Start::Before(self.position_of(address, "before", text).await?),
            (None, None) => Start::Newest,
            (None, Some("")) => Start::Founding,
            (None, Some("oldest")) => Start::Oldest,
            (None, Some("now")) => Start::After(Position::end_of(newest)),
            (None, Some(text)) => Start::After(self.position_of(address, "after", text).await?),
        })
    }

    pub(super) async fn position_of(
        &self,
        address: &Address,
        name: &str,
        text: &str,
    ) -> Result<Position, RpcError> {
        let cursor = Cursor::parse(&self.node.view.genesis, Some(address), name, text)?;
        cursor.check_header(&self.node).await.map(|()| cursor.running(&self.node))
    }

    /// Returns whether the history is whole, given that this node has the epochs from `first` on.
    /// Fails with `pruned` if a page that begins at `start` needs earlier ones.
    async fn check_reach(
        &self,
        start: Start,
        address: Address,
        first: u64,
    ) -> Result<bool, RpcError> {
        if first == 1 {
            return Ok(true);
        }
        // A key's account is never deleted, so a key without one has never had an entry.
        let is_unused = || {
            self.node.ask(move |replica, _| {
                !address.is_object() && replica.ledger().cut_account(&address).is_none()
            })
        };
        let needs_earlier = match start {
            Start::After(after) => after < Position::before(first),
            Start::Before(before) => before <= Position::before(first),
            _ if is_unused().await? => return Ok(true),
            Start::Founding => true,
            Start::Newest | Start::Oldest => false,
        };
        match needs_earlier {
            true => Err(self.node.pruned_before("this account may have older entries", first)),
            false => Ok(false),
        }
    }

    /// Returns the first epoch from which the store has all entries, and this node their headers.
    fn first_with_headers(&self) -> Epoch {
        let thinned = stored::thinned(self.node.committed());
        self.first_in_store().max(self.node.handle.past.first_complete(thinned))
    }

    /// Reads the page from the store. Also returns this network's first epoch that the store
    /// covers. Older ones must come from the archive.
    fn read_store(&self, query: &Query) -> Result<(Page, Epoch), RpcError> {
        let key = |position: Position| [&query.address.0[..], &position.to_bytes()].concat();
        let offset = self.node.running(Epoch(0));
        let own = |at: Position| Position { epoch: at.epoch.saturating_sub(offset), ..at };
        let after = own(query.after).max(Position::before(self.first_with_headers().0));
        let range = KeyRange::all().after(&key(after)).before(&key(own(query.before).max(after)));
        let store = self.node.handle.store();
        let rows =
            store.select(stored::HISTORY, &range, query.order, query.limit).map_err(store_error)?;
        let last = rows.last().filter(|_| rows.len() == query.limit);
        let stop = last.map(|(key, _)| Position::of(*key));
        let committed = self.node.committed();
        let mut reader = HistoryReader::new(committed);
        let entries: Vec<_> = rows
            .into_iter()
            .map(|(key, row)| (Position::of(key), reader.entry(key, row)))
            .collect();
        // Pruning runs concurrently, so drop the entries of epochs that were deleted during the
        // read. Any other entry has to be there.
        let first = self.first_with_headers();
        let kept = entries.into_iter().filter(|(position, _)| position.epoch >= first.0);
        let entries = kept
            .map(|(position, entry)| Some((position.shifted(offset), entry?)))
            .collect::<Option<_>>();
        let text = "this node's store lacks a payment of that history; use another endpoint";
        let entries = entries.ok_or_else(|| RpcError::new(ErrorKind::Internal, text))?;
        // The archive supplies the deleted epochs. So a descending page must not stop within them,
        // and an ascending page stops no earlier than their end.
        let stop = match query.order {
            Order::Descending => stop.filter(|stop| stop.epoch >= first.0),
            Order::Ascending => stop.map(|stop| stop.max(Position::before(first.0))),
        };
        Ok((Page { entries, stop: stop.map(|stop| stop.shifted(offset)) }, first))
    }

    async fn add_archive(&self, query: Query, recent: Page, older: Span) -> Result<Page, RpcError> {
        let is_descending = query.order == Order::Descending;
        let is_needed = older.last >= older.first.max(query.after.epoch)
            && !(is_descending && recent.stop.is_some());
        if !is_needed {
            return Ok(recent);
        }
        let taken = if is_descending { recent.entries.len() } else { 0 };
        let rest = Query { limit: query.limit.saturating_sub(taken), ..query };
        let handle = self.node.handle.clone();
        let old = getters::run(LineId::Archive, move || rest.read_archive(&handle.lineage, older))
            .await??;
        Ok(if is_descending {
            recent.followed_by(old, query.limit)
        } else {
            old.followed_by(recent, query.limit)
        })
    }

    async fn for_client(
        &self,
        address: Address,
        entries: Vec<(Position, HistoryEntry)>,
        next: Option<Position>,
    ) -> Result<schema::History, RpcError> {
        let positions = entries.iter().map(|(position, _)| *position).chain(next);
        let oldest = positions.map(|position| position.epoch).min().unwrap_or(u64::MAX);
        let (node, proven) = (self.node.clone(), self.proofs.proven_epoch());
        let convert = move |lineage: &Lineage| {
            let cursor = |position: Position, digest| {
                let (of, epoch) = lineage.locate(position.epoch);
                let position = Position { epoch, ..position };
                Cursor::new(of.number, of.shard, Some(&address), position, digest).to_string()
            };
            let mut listed = Vec::new();
            for of_epoch in entries.chunk_by(|(one, _), (other, _)| one.epoch == other.epoch) {
                let running = of_epoch.first()?.0.epoch;
                let (header, (generation, _)) = (lineage.header(running)?, lineage.locate(running));
                let digest = header.digest();
                listed.extend(of_epoch.iter().cloned().map(|(position, entry)| {
                    describe(&node, generation, &header, proven, entry, cursor(position, digest))
                }));
            }
            let next = match next {
                Some(next) => {
                    let (generation, epoch) = lineage.locate(next.epoch);
                    Some(cursor(next, generation.digest_of(epoch)?))
                }
                None => None,
            };
            Some(schema::History { entries: listed, next, first_epoch: None })
        };
        self.node.read_headers(oldest, convert).await?.ok_or_else(just_pruned)
    }
}

/// Converts an entry of the epoch of `header` to its API type. A global proof covers the epochs up
/// to `proven`.
fn describe(
    node: &Node,
    generation: &Generation,
    header: &SnapshotHeader,
    proven: Option<Epoch>,
    entry: HistoryEntry,
    cursor: String,
) -> schema::HistoryEntry {
    let (fee, is_old) = (Decimal(generation.fee.0), generation.last_epoch().is_some());
    let stage = match entry.out {
        _ if is_old => Stage::Credited,
        _ if proven >= Some(entry.epoch) => Stage::Proven,
        true => Stage::Snapshotted,
        false => Stage::Credited,
    };
    schema::HistoryEntry {
        id: entry.id.into(),
        direction: if entry.out { Direction::Out } else { Direction::In },
        counterparty: address_text(&entry.counterparty, node.view.hrp()),
        amount: Decimal(entry.amount.0),
        // A `returned` entry is an object's reply that gives money back, and has no fee.
        fee: (fee.0 > 0 && entry.out && !entry.returned && !entry.adjusted).then_some(fee),
        seq: Decimal(entry.seq.0),
        stage,
        memo: HexBytes(entry.memo),
        returned: entry.returned.then_some(true),
        refusal: entry
            .refusal
            .map(|(kind, text)| schema::Refusal { kind: kind.into(), text: text.into() }),
        // A `collected` entry is the sum of a cut's fees, paid to the fee account.
        collected: entry.collected.then_some(true),
        adjusted: entry.adjusted.then_some(true),
        network: is_old.then_some(header.network.0),
        epoch: Some(Decimal(entry.epoch.0)),
        time: time_text(header.dense.time_us),
        cursor,
    }
}

fn just_pruned() -> RpcError {
    let text = "this node has just deleted an epoch that the page needs; try again";
    RpcError::new(ErrorKind::ShardUnavailable, text)
}
