//! What a table needs to know about its rows.

use super::key::buffer;
use crate::cbor::Writer;
use crate::data::Data;
use crate::description::Keys;

/// A row of a [`Table`](super::Table). Write `#[derive(Row)]`, which also implements [`Data`].
///
/// Floats have no total order, so they can be in no key and no index:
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
    /// The key and the indexes in the program's description.
    const KEYS: Keys;

    /// Appends the CBOR of the key.
    fn write_primary(&self, to: &mut Writer);

    /// Appends the CBOR of the fields of index number `place`, or nothing if one of them is `None`.
    fn write_indexed(&self, place: usize, to: &mut Writer);

    /// Sets the automatic key to `number`. Returns `None` if the key's type is too small for it.
    fn set_number(&mut self, _number: u64) -> Option<()> {
        None
    }
}

pub(super) fn primary(row: &impl Row) -> Vec<u8> {
    let mut cbor = buffer();
    row.write_primary(&mut cbor);
    cbor.0
}

pub(super) fn indexed(row: &impl Row, place: usize) -> Vec<u8> {
    let mut cbor = buffer();
    row.write_indexed(place, &mut cbor);
    cbor.0
}

pub(super) fn all_indexed<R: Row>(row: &R) -> Vec<Vec<u8>> {
    (0..R::KEYS.indexes.len()).map(|place| indexed(row, place)).collect()
}
