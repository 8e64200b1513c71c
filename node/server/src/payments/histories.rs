//! Pages through an account's *history*, the list of payments that it has made and received. Recent
//! epochs come from the store, and older epochs from the archive's files.
//!
//! Each *entry* of a history is one payment. Its key consists of the account's address, the epoch,
//! the direction (outgoing first) and a number, so keys sort by time. The *cursor* with which a
//! client requests the next page is such a key in hex.

use super::accounts::Accounts;
use crate::getters::{self, LineId};
use crate::node::{self, store_error};
use smt_api::convert::address_text;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{self, Direction};
use smt_api::stage::Stage;
use smt_api::wire::{Decimal, HexBytes};
use smt_archive::Span;
use smt_consensus::stored;
use smt_replica::history::{self, HistoryEntry, HistoryReader};
use smt_replica::past::Past;
use smt_store::{Column, KeyRange, Order};
use smt_types::{Address, Epoch, Seq};

/// The number of archive records after which a page ends early. Reading that many takes a few
/// tenths of a second.
const ARCHIVE_RECORDS_MAX: u64 = 100_000;

/// A request for a page. The keys are those of [`Column::History`], which are also the cursors.
#[derive(Clone)]
struct Query {
    address: Address,
    /// The page has only keys above this one.
    after: Vec<u8>,
    /// The page has only keys below this one.
    before: Vec<u8>,
    order: Order,
    limit: usize,
}

/// Entries with their keys, in the order of the query.
#[derive(Default)]
struct Page {
    entries: Vec<(Vec<u8>, HistoryEntry)>,
    /// The last key that was examined, if the page ended before the query's range did. The next
    /// page continues from there.
    stop: Option<Vec<u8>>,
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
            self.stop = self.entries.last().map(|(key, _)| key.clone());
        }
        self
    }
}

/// Returns the epoch in a history key, or 0 if `key` is not a complete key.
fn epoch_of(key: &[u8]) -> u64 {
    stored::read_history_key(key).map_or(0, |(epoch, ..)| epoch.0)
}

/// Returns the lowest key that an account can have in an epoch.
fn first_key(address: &Address, epoch: u64) -> Vec<u8> {
    stored::paid_key(address, Epoch(epoch), Seq(0))
}

/// Returns the highest key that an account can have in an epoch.
fn last_key(address: &Address, epoch: u64) -> Vec<u8> {
    stored::received_key(address, Epoch(epoch), u64::MAX)
}

impl Query {
    /// Reads the page from the archived epochs of `span`.
    fn read_archive(&self, past: &Past, span: Span) -> Result<Page, RpcError> {
        let span = span.within(Span { first: epoch_of(&self.after), last: epoch_of(&self.before) });
        // Ask for one more epoch than the limit, because the cursor's own epoch may have no entries
        // left.
        let (mut page, mut records, epochs_max) =
            (Page::default(), 0u64, self.limit.saturating_add(1));
        // The archive's index lists the epochs in which the account has paid or was paid.
        for (epoch, count) in
            past.epochs_of(&self.address, span, self.order, epochs_max).into_iter().zip(1..)
        {
            let decided = past.read(epoch).map_err(node::archive_error)?;
            let mut entries = history::archived(&decided, &self.address);
            entries.retain(|(key, _)| self.after < *key && *key < self.before);
            let end = match self.order {
                Order::Ascending => last_key(&self.address, epoch),
                Order::Descending => {
                    entries.reverse();
                    first_key(&self.address, epoch)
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
    /// Serves `smt_getAccountHistory`. The page is oldest first if the request has the cursor
    /// `after` (empty for the beginning), and otherwise newest first. Fails with `pruned` if a
    /// cursor points into epochs that this node no longer has.
    pub(crate) async fn get_account_history(
        &self,
        params: schema::AccountHistory,
    ) -> Result<schema::History, RpcError> {
        let address = self.node.address(&params.address)?;
        // Fail if the operator has turned account histories off.
        self.check_histories()?;
        // Serve only epochs that the index thread has finished. A later epoch's entries may be
        // partly written, and a polling client would move its cursor past the missing entries.
        let indexed = self.until_indexed().await?.0;
        let before =
            params.before.as_deref().map(|text| cursor(&address, "before", text)).transpose()?;
        let after = params.after.as_deref().filter(|text| !text.is_empty());
        let after = after.map(|text| cursor(&address, "after", text)).transpose()?;
        self.check_cursor_epoch(after.as_deref().map_or(0, epoch_of), indexed)?;
        let later = first_key(&address, indexed.saturating_add(1));
        let query = Query {
            address,
            after: after.clone().unwrap_or_else(|| address.0.to_vec()),
            before: before.iter().fold(later, |later, before| later.min(before.clone())),
            order: if params.after.is_some() { Order::Ascending } else { Order::Descending },
            limit: usize::try_from(params.page_size()).unwrap_or(100),
        };
        let (recent, stored_from) = tokio::task::block_in_place(|| self.read_store(&query))?;
        // This is the epoch from which the archive and the store together have no gap.
        let first = self.node.handle.past.first_complete(stored_from);
        if before.is_some_and(|key| epoch_of(&key) < first.0) {
            return Err(node::pruned("older payments were deleted here", first));
        }
        if after.as_ref().is_some_and(|key| epoch_of(key) < first.0) {
            return Err(node::pruned(
                "payments after this cursor may have been deleted here",
                first,
            ));
        }
        let page = self
            .add_archive(
                &query,
                recent,
                Span { first: first.0, last: stored_from.0.saturating_sub(1) },
            )
            .await?;
        let next = match query.order {
            Order::Descending => page.stop,
            // Never move the cursor backwards, because it may come from a node that is ahead of
            // this one.
            Order::Ascending => page.stop.or_else(|| Some(last_key(&address, indexed))).max(after),
        };
        let entries =
            page.entries.into_iter().map(|(key, entry)| self.for_client(&key, entry)).collect();
        Ok(schema::History {
            entries,
            next: next.map(hex::encode),
            first_epoch: (first.0 > 0).then_some(Decimal(first.0)),
        })
    }

    /// Rejects a cursor whose epoch is more than ten epochs and a minute beyond the newest indexed
    /// epoch. The router has checked that this node is up to date, so no honest node can have
    /// issued such a cursor. Without an error, the client would keep getting empty pages.
    fn check_cursor_epoch(&self, cursor: u64, indexed: u64) -> Result<(), RpcError> {
        let lead = cursor.saturating_sub(indexed);
        if lead > 10 && lead.saturating_mul(self.node.view.genesis.epoch_ms.into()) > 60_000 {
            return Err(RpcError::new(
                ErrorKind::InvalidParams,
                "`after` is a cursor of an epoch that has not come",
            ));
        }
        Ok(())
    }

    /// Reads the page from the store. Also returns the first epoch that the store covers; older
    /// ones must come from the archive.
    fn read_store(&self, query: &Query) -> Result<(Page, Epoch), RpcError> {
        let lowest = first_key(&query.address, self.first_in_store().0);
        let range = KeyRange::all().after(&query.after).from(&lowest).before(&query.before);
        let rows = self
            .node
            .handle
            .store()
            .scan(Column::History, &range, query.order, query.limit)
            .map_err(store_error)?;
        let committed = self.node.committed();
        let mut reader = HistoryReader::new(&committed);
        let mut entries: Vec<_> = rows
            .iter()
            .filter_map(|(key, value)| Some((key.clone(), reader.entry(key, value)?)))
            .collect();
        // Pruning runs concurrently, so drop the entries of epochs that were deleted during the
        // read.
        let first = self.first_in_store();
        entries.retain(|(key, _)| epoch_of(key) >= first.0);
        let stop = rows.last().filter(|_| rows.len() == query.limit).map(|(key, _)| key.clone());
        // The archive supplies the deleted epochs. So a descending page must not stop within them,
        // and an ascending page stops no earlier than their end.
        let stop = match query.order {
            Order::Descending => stop.filter(|key| epoch_of(key) >= first.0),
            Order::Ascending => {
                stop.map(|key| key.max(last_key(&query.address, first.0.saturating_sub(1))))
            }
        };
        Ok((Page { entries, stop }, first))
    }

    /// Completes `recent`, a page read from the store, with entries of the epochs in `older`, which
    /// only the archive has.
    async fn add_archive(
        &self,
        query: &Query,
        recent: Page,
        older: Span,
    ) -> Result<Page, RpcError> {
        let is_descending = query.order == Order::Descending;
        let is_needed = older.last >= older.first.max(epoch_of(&query.after)).max(1)
            && !(is_descending && recent.stop.is_some());
        if !is_needed {
            return Ok(recent);
        }
        let taken = if is_descending { recent.entries.len() } else { 0 };
        let (rest, handle) = (
            Query { limit: query.limit.saturating_sub(taken), ..query.clone() },
            self.node.handle.clone(),
        );
        let old =
            getters::run(LineId::Archive, move || rest.read_archive(&handle.past, older)).await??;
        Ok(if is_descending {
            recent.followed_by(old, query.limit)
        } else {
            old.followed_by(recent, query.limit)
        })
    }

    /// Converts an entry to its API type. Adds the fee, the cursor, and the payment's stage:
    /// `proven` if a global proof covers its epoch, and otherwise `snapshotted` (in a cut) for an
    /// outgoing payment or `credited` for an incoming payment.
    fn for_client(&self, key: &[u8], entry: HistoryEntry) -> schema::HistoryEntry {
        let fee = self.node.view.genesis.limits.prices.map(|prices| Decimal(prices.fee.0));
        let stage = match entry.out {
            _ if self.proofs.proven_epoch() >= Some(entry.epoch) => Stage::Proven,
            true => Stage::Snapshotted,
            false => Stage::Credited,
        };
        schema::HistoryEntry {
            id: entry.id.into(),
            direction: if entry.out { Direction::Out } else { Direction::In },
            counterparty: address_text(&entry.counterparty, self.node.view.hrp()),
            amount: Decimal(entry.amount.0),
            // A `returned` entry is an object's reply that gives money back, and has no fee.
            fee: fee.filter(|_| entry.out && !entry.returned),
            seq: Decimal(entry.seq.0),
            stage,
            memo: HexBytes(entry.memo),
            returned: entry.returned.then_some(true),
            refusal: entry
                .refusal
                .map(|(kind, text)| schema::Refusal { kind: kind.into(), text: text.into() }),
            // A `collected` entry is the sum of a cut's fees, paid to the fee account.
            collected: entry.collected.then_some(true),
            epoch: Some(Decimal(entry.epoch.0)),
            cursor: hex::encode(key),
        }
    }
}

/// Decodes `text`, the cursor in the parameter `name`, to a key of this account's history.
fn cursor(address: &Address, name: &str, text: &str) -> Result<Vec<u8>, RpcError> {
    let key = hex::decode(text)
        .ok()
        .filter(|key| key.starts_with(&address.0) && stored::read_history_key(key).is_some());
    key.ok_or_else(|| {
        RpcError::new(
            ErrorKind::InvalidParams,
            format!("`{name}` is no cursor of this account's history"),
        )
    })
}
