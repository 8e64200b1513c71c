//! Splits the result of a query over a table into pages, so that a getter can return a long result
//! over several calls. A cursor is an opaque byte string that marks a position in the result.

use super::scan::{Found, Scan};
use crate::cbor::Writer;
use crate::data::Data;
use crate::host;

/// The maximum number of items in a page.
pub const PAGE_ITEMS_MAX: u32 = 1_000;
/// The maximum total size of a page's items, in bytes, unless the page has only one item. Two pages
/// fit into a getter's answer.
pub const PAGE_BYTES_MAX: usize = 120 * 1024;

/// Which page a client wants. Cursors come from [`Page::next`]. Even a forged cursor cannot reach
/// rows outside the query's range.
#[derive(smt_object_macros::Data, Clone, Debug, PartialEq, Eq)]
pub struct PageRange {
    /// The page begins after this cursor, or at the start of the query.
    pub after: Option<Vec<u8>>,
    /// The page ends at this cursor at the latest. A client sets it when it watches a page, so that
    /// new rows do not move the page's end.
    pub until: Option<Vec<u8>>,
    /// The maximum number of items.
    pub limit: u32,
}

impl PageRange {
    /// Returns a request for the first page.
    pub fn first(limit: u32) -> Self {
        PageRange { after: None, until: None, limit }
    }
}

/// A part of a query's result.
#[derive(smt_object_macros::Data, Clone, Debug, PartialEq, Eq)]
pub struct Page<T> {
    /// The items, in the order of the query. There may be fewer than requested even if more follow.
    pub items: Vec<T>,
    /// The cursor after which the next page begins. `None` at the end of the requested range.
    pub next: Option<Vec<u8>>,
}

impl<T> Default for Page<T> {
    fn default() -> Self {
        Page { items: Vec::new(), next: None }
    }
}

impl<T> Page<T> {
    /// Converts the items. If the conversion takes much fuel or makes the items larger, use `map`
    /// on the query instead. The page's limits on fuel and size then take the conversion into
    /// account.
    pub fn map<U>(self, convert: impl FnMut(T) -> U) -> Page<U> {
        Page { items: self.items.into_iter().map(convert).collect(), next: self.next }
    }
}

/// Reads the page that `range` requests from `scan`, an iterator over a table's rows. `select`
/// converts a row into an item, or returns `None` to skip it.
///
/// The page ends at the limit on items, bytes or fuel. It gets a `next` cursor only if another row
/// follows.
pub(super) fn collect<T: Data>(
    mut scan: Scan,
    range: PageRange,
    mut select: impl FnMut(&Found) -> Option<T>,
) -> Page<T> {
    let mut cursor = Writer(range.after.unwrap_or_default());
    scan.resume(&cursor.0, range.until.as_deref());
    // Stop once half of the remaining fuel is used, so that the caller can still encode the answer.
    // The other half suffices for that, because this loop has already encoded the same items once,
    // to measure their size.
    let (limit, reserve) = (range.limit.min(PAGE_ITEMS_MAX) as usize, host::fuel() / 2);
    let (mut items, mut written, mut is_full) = (Vec::new(), Writer::default(), limit == 0);
    while let Some(found) = scan.next() {
        if is_full {
            return Page { items, next: Some(cursor.0) };
        }
        if let Some(item) = select(&found) {
            item.write(&mut written);
            if written.0.len() > PAGE_BYTES_MAX && !items.is_empty() {
                return Page { items, next: Some(cursor.0) };
            }
            items.push(item);
        }
        cursor.0.clear();
        cursor.put(scan.cursor());
        is_full = items.len() == limit || host::fuel() < reserve;
    }
    Page { items, next: None }
}
