//! Defines the trait `Row`, through which a table gets the primary key and the indexed fields of
//! the structs that it stores.

use super::key::buffer;
use crate::cbor::Writer;
use crate::data::Data;
use crate::description::Keys;

/// A row of a [`Table`](super::Table). Write `#[derive(Row)]`, which also implements [`Data`].
///
/// Floats have no total order, so they cannot be part of a key or an index:
///
/// ```compile_fail,E0080
/// #[derive(smt_object::Row)]
/// #[index(by_x = x)]
/// struct Point { #[key] id: u32, x: f64 }
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a row of a table",
    note = "write `#[derive(Row)]` instead of `#[derive(Data)]`, and mark a field with `#[key]` \
            or `#[key(auto)]`"
)]
pub trait Row: Data {
    /// The type of the field with `#[key]`, or a tuple if there are several.
    type Key: Data;
    /// The definitions of the primary key and the indexes.
    const KEYS: Keys;

    /// Appends the CBOR of the key.
    fn write_primary(&self, to: &mut Writer);

    /// Appends the CBOR of the fields of index number `place`, or nothing if one of the fields is
    /// `None`. Such a row is left out of the index.
    fn write_indexed(&self, place: usize, to: &mut Writer);

    /// Sets the auto-incremented key (`#[key(auto)]`) to `number`. Returns `None` if the key's type
    /// is too small for it.
    fn set_number(&mut self, _number: u64) -> Option<()> {
        None
    }
}

pub(super) fn primary(row: &impl Row) -> Vec<u8> {
    let mut cbor = buffer();
    row.write_primary(&mut cbor);
    cbor.0
}

/// Returns the CBOR of the row's fields for index number `place`. The result is empty if the row is
/// left out of that index.
pub(super) fn indexed(row: &impl Row, place: usize) -> Vec<u8> {
    let mut cbor = buffer();
    row.write_indexed(place, &mut cbor);
    cbor.0
}

pub(super) fn all_indexed<R: Row>(row: &R) -> Vec<Vec<u8>> {
    (0..R::KEYS.indexes.len()).map(|place| indexed(row, place)).collect()
}
