//! A *page* is a leaf of the B+ tree in `map.rs`. To save memory, it packs neighbouring rows into
//! one allocation. Each key omits the prefix that it shares with the previous key, as in a block of
//! LevelDB.
//!
//! A short value is stored in its row, and a long value has its own allocation. The rows follow one
//! another in this format:
//!
//! | bytes | part of a row |
//! | --- | --- |
//! | 4 | the length of the longest prefix that its key shares with the one before; 0 in the first row |
//! | 4 | the length of the rest of the key |
//! | 1 | the length of the value, or [`LONG`] |
//! | | the rest of the key, then the value unless it is long |

use std::sync::Arc;

const LENGTHS_BYTES: usize = 9;

/// The longest value that is stored inline, in bytes. A longer one has its own allocation, which
/// copies of the page share.
const SHORT_MAX: u8 = 64;
/// The length byte that marks a long value, which is stored in `Page::long`.
const LONG: u8 = u8::MAX;

/// A sequence of rows in the order of their keys. A page is modified in place only if no other copy
/// of the map shares it.
#[derive(Clone, Default)]
pub(super) struct Page {
    bytes: Box<[u8]>,
    /// The long values, in the order of their rows.
    long: Box<[Arc<[u8]>]>,
}

#[derive(Clone, Copy)]
pub(super) enum Value<'a> {
    Short(&'a [u8]),
    Long(&'a Arc<[u8]>),
}

impl<'a> Value<'a> {
    pub(super) fn of(value: &'a Arc<[u8]>) -> Value<'a> {
        if value.len() <= SHORT_MAX.into() { Value::Short(value) } else { Value::Long(value) }
    }

    pub(super) fn bytes(self) -> &'a [u8] {
        match self {
            Value::Short(bytes) => bytes,
            Value::Long(bytes) => bytes,
        }
    }
}

/// A decoded row. Its key is the first `shared` bytes of the previous key, followed by `suffix`.
pub(super) struct Row<'a> {
    shared: usize,
    suffix: &'a [u8],
    pub(super) value: Value<'a>,
}

impl Row<'_> {
    /// Returns this row's full key. The prefix that the row omits is taken from `before`, which may
    /// be the previous row's key, this row's key, or any key in between.
    fn key(&self, before: &[u8]) -> Vec<u8> {
        [&before[..self.shared], self.suffix].concat()
    }

    /// Turns `key` from the previous row's key into this row's key, in place.
    pub(super) fn advance(&self, key: &mut Vec<u8>) {
        key.truncate(self.shared);
        key.extend_from_slice(self.suffix);
    }
}

#[derive(Clone, Default)]
pub(super) struct Rows<'a> {
    bytes: &'a [u8],
    long: &'a [Arc<[u8]>],
}

impl Rows<'_> {
    fn weight(&self) -> usize {
        self.bytes.len() + self.long.len() * usize::from(SHORT_MAX)
    }
}

impl<'a> Iterator for Rows<'a> {
    type Item = Row<'a>;

    #[inline]
    fn next(&mut self) -> Option<Row<'a>> {
        let &[a, b, c, d, e, f, g, h, length, ref rest @ ..] = self.bytes else { return None };
        let (suffix, mut rest) = rest.split_at(u32::from_le_bytes([e, f, g, h]) as usize);
        let value = match length {
            LONG => Value::Long(self.long.split_off_first()?),
            _ => Value::Short(rest.split_off(..usize::from(length))?),
        };
        self.bytes = rest;
        Some(Row { shared: u32::from_le_bytes([a, b, c, d]) as usize, suffix, value })
    }
}

/// The position at which a key is in a page, or would be inserted.
pub(super) struct Place<'a> {
    pub(super) rows: Rows<'a>,
    pub(super) value: Option<Value<'a>>,
    /// The length of the prefix that the key shares with the row just before `rows`.
    shared: usize,
}

impl Page {
    /// Returns the size by which the tree decides to split or merge the page. It estimates the work
    /// of copying the page, in bytes.
    pub(super) fn weight(&self) -> usize {
        self.rows().weight()
    }

    /// Finds the position of `key` with a linear scan, without rebuilding the rows' full keys.
    pub(super) fn seek(&self, key: &[u8]) -> Place<'_> {
        let (mut next, mut shared) = (self.rows(), 0);
        loop {
            let rows = next.clone();
            // At this point the previous row is less than `key`, and their first `shared` bytes are
            // equal. If the next row has more bytes than that in common with the previous row, it
            // is also less than `key`. If it has fewer, it is greater. Only if it has exactly as
            // many must its bytes be compared.
            let row = match next.next() {
                Some(row) if row.shared > shared => continue,
                Some(row) if row.shared == shared => row,
                _ => return Place { rows, value: None, shared },
            };
            let more = common_prefix_len(row.suffix, &key[shared..]);
            let order = row.suffix.get(more).cmp(&key.get(shared + more));
            if order.is_ge() {
                return Place { rows, value: order.is_eq().then_some(row.value), shared };
            }
            shared += more;
        }
    }

    pub(super) fn backwards<'a>(
        &'a self,
        end: Option<&[u8]>,
    ) -> impl Iterator<Item = (Vec<u8>, &'a [u8])> + use<'a> {
        let front = end.map_or_else(|| self.rows(), |key| self.before(&self.seek(key).rows));
        // Keys can only be decoded forwards, because each depends on the previous key. So first
        // walk forwards, and save the tail of each key that the next row replaces. Then walk
        // backwards and put these tails back.
        let (mut key, mut tails, mut steps) =
            (Vec::new(), Vec::new(), Vec::with_capacity(front.bytes.len() / LENGTHS_BYTES));
        for row in front {
            steps.push((row.shared, tails.len(), row.value.bytes()));
            tails.extend_from_slice(&key[row.shared..]);
            row.advance(&mut key);
        }
        steps.into_iter().rev().map(move |(shared, start, value)| {
            let row = (key.clone(), value);
            key.truncate(shared);
            key.extend(tails.drain(start..));
            row
        })
    }

    pub(super) fn set(
        page: &mut Arc<Page>,
        key: &[u8],
        value: Option<Value<'_>>,
        on_old: &mut dyn FnMut(&[u8]),
    ) -> bool {
        let place = page.seek(key);
        let was_there = place.value.inspect(|old| on_old(old.bytes())).is_some();
        match (place.value, value) {
            // Overwrite a value of the same length in place. This is common, because most calls of
            // objects update several of the ledger's counters, which have a fixed length.
            (Some(Value::Short(old)), Some(Value::Short(new))) if old.len() == new.len() => {
                let mut later = place.rows;
                later.next();
                let end = page.bytes.len() - later.bytes.len();
                Arc::make_mut(page).bytes[end - new.len()..end].copy_from_slice(new);
            }
            _ => *page = Arc::new(page.with(place, key, value)),
        }
        was_there
    }

    /// Returns a copy of the page with a row set or removed. `place` must be the result of seeking
    /// `key`.
    fn with(&self, place: Place<'_>, key: &[u8], value: Option<Value<'_>>) -> Page {
        let Place { mut rows, value: old, shared } = place;
        let front = self.before(&rows);
        if old.is_some() {
            rows.next();
        }
        // An insertion or removal gives the following row a new predecessor, so that row's key must
        // be encoded again.
        let next = if old.is_some() == value.is_some() { None } else { rows.next() };
        let next = next.map(|row| (row.key(key), row.value));
        let middle =
            [value.map(|value| (key, value)), next.as_ref().map(|(key, value)| (&key[..], *value))];
        Page::join(&front, &key[..shared], middle.into_iter().flatten(), &rows)
    }

    /// Splits the page into two halves. Also returns the shortest key that is greater than all keys
    /// of the first half and not greater than any of the second. Returns `None` if the page has
    /// fewer than two rows.
    pub(super) fn split(&self) -> Option<(Page, Arc<[u8]>, Page)> {
        let (mut rows, none) = (self.rows(), Rows::default());
        let mut key = rows.next()?.key(&[]);
        loop {
            let (front, row) = (self.before(&rows), rows.next()?);
            row.advance(&mut key);
            if front.weight() >= rows.weight() {
                let left = Page { bytes: front.bytes.into(), long: front.long.into() };
                return Some((
                    left,
                    key[..=row.shared].into(),
                    Page::join(&none, &[], [(&key[..], row.value)], &rows),
                ));
            }
        }
    }

    pub(super) fn merged(&self, right: &Page) -> Page {
        let (mut last, mut rows) = (Vec::new(), right.rows());
        self.rows().for_each(|row| row.advance(&mut last));
        let first = rows.next().map(|row| (row.suffix, row.value));
        Page::join(&self.rows(), &last, first, &rows)
    }

    fn rows(&self) -> Rows<'_> {
        Rows { bytes: &self.bytes, long: &self.long }
    }

    /// Returns the rows that precede `last`, which must be a suffix of this page's rows.
    fn before(&self, last: &Rows<'_>) -> Rows<'_> {
        let Page { bytes, long } = self;
        Rows {
            bytes: &bytes[..bytes.len() - last.bytes.len()],
            long: &long[..long.len() - last.long.len()],
        }
    }

    /// Builds a page from the encoded rows `front`, the new rows `middle` and the encoded rows
    /// `back`. `before` is the last key of `front`, or at least the prefix of it that the next key
    /// shares.
    fn join<'a>(
        front: &Rows<'_>,
        mut before: &'a [u8],
        middle: impl IntoIterator<Item = (&'a [u8], Value<'a>)>,
        back: &Rows<'_>,
    ) -> Page {
        let (mut bytes, mut long) = (Vec::new(), Vec::new());
        for (key, value) in middle {
            let shared = common_prefix_len(before, key);
            let (length, short) = match value {
                Value::Short(value) => {
                    (u8::try_from(value.len()).expect("a short value has at most 64 bytes"), value)
                }
                Value::Long(value) => {
                    long.push(value.clone());
                    (LONG, &[][..])
                }
            };
            let encode = |length| {
                u32::try_from(length).expect("no message or store has a key of 4 GiB").to_le_bytes()
            };
            bytes.reserve(LENGTHS_BYTES + key.len() + short.len());
            for part in
                [&encode(shared)[..], &encode(key.len() - shared), &[length], &key[shared..], short]
            {
                bytes.extend_from_slice(part);
            }
            before = key;
        }
        Page {
            bytes: [front.bytes, &bytes, back.bytes].concat().into(),
            long: [front.long, &long, back.long].concat().into(),
        }
    }
}

pub(super) fn common_prefix_len(a: &[u8], b: &[u8]) -> usize {
    let words = a.as_chunks::<8>().0.iter().zip(b.as_chunks::<8>().0);
    let whole = 8 * words.take_while(|(a, b)| a == b).count();
    whole + a[whole..].iter().zip(&b[whole..]).take_while(|(a, b)| a == b).count()
}
