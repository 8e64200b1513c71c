//! Pagination, for applications that read a long list from a getter.
//!
//! Such a getter accepts a `PageRange` and returns a `Page`. A cursor is an opaque byte string with
//! which the getter marks a position in the list.

use crate::{Answer, Bytes, Cbor, Data, Error, Prefix, Result, Watch, fields};
use futures::{TryStreamExt as _, stream};

/// The argument that tells a getter which rows to return.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PageRange {
    /// The cursor after which the rows begin, or `None` to begin at the start.
    pub after: Option<Bytes>,
    /// The cursor of the last row to include, or `None` to continue to the end.
    pub until: Option<Bytes>,
    /// The maximum number of rows to return.
    pub limit: u32,
}

/// The consecutive rows that one call of a getter returns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Page<T> {
    /// The rows, in the getter's order.
    pub items: Vec<T>,
    /// The cursor at which to continue, if more rows follow within the range.
    pub next: Option<Bytes>,
}

/// Streams all rows of a getter, reading `size` of them at a time. Each page is read on demand, so
/// the rows do not form a consistent snapshot. The stream ends after an error.
///
/// `query` prepares the getter's call for a given range.
pub fn rows<T: Data>(
    size: u32,
    mut query: impl FnMut(PageRange) -> Answer<Page<T>> + Send + 'static,
) -> Watch<T> {
    if size == 0 {
        return Watch::new(stream::iter([Err(Error::new(
            "invalid_value",
            "the size of a page is at least 1",
        ))]));
    }
    // The state is `Some(None)` for the first page, `Some(Some(cursor))` for a later page, and
    // `None` after the last page.
    let pages = stream::try_unfold(Some(None), move |after: Option<Option<Bytes>>| {
        let asked = after.map(|after| {
            (query(PageRange { after: after.clone(), until: None, limit: size }), after)
        });
        async move {
            let Some((answer, after)) = asked else { return Ok(None) };
            let Page { items, next } = answer.get().await?;
            if next.is_some() && next == after {
                let text = "the page ends where it begins; does the getter use its range?";
                return Err(Error::new("unexpected_answer", text));
            }
            Ok(Some((stream::iter(items.into_iter().map(Ok::<T, Error>)), next.map(Some))))
        }
    });
    Watch::new(pages.try_flatten())
}

impl Data for PageRange {
    fn write(&self, prefix: Prefix) -> Result<Cbor> {
        (self.after.clone(), self.until.clone(), self.limit).write(prefix)
    }

    fn read(value: Cbor, prefix: Prefix) -> Result<Self> {
        Data::read(value, prefix).map(|(after, until, limit)| PageRange { after, until, limit })
    }
}

impl<T: Data> Data for Page<T> {
    fn write(&self, prefix: Prefix) -> Result<Cbor> {
        Ok(Cbor::Array(vec![self.items.write(prefix)?, self.next.write(prefix)?]))
    }

    fn read(value: Cbor, prefix: Prefix) -> Result<Self> {
        let mut field = fields(value)?;
        Ok(Page { items: Data::read(field(), prefix)?, next: Data::read(field(), prefix)? })
    }
}
