//! Collections with ordered keys for an object's state: [`Table`], and [`Map`] for simple cases. A
//! [`Query`] reads a range of either, and can return it one [`Page`] at a time.
//!
//! A key is any [`Data`](crate::Data) without floats. Keys have the order that `#[derive(Ord)]`
//! gives, and a handwritten `Ord` is ignored. An enum in a key must declare its variants in the
//! order of their discriminants.
//!
//! The ledger only stores byte strings in order, so the format of keys is not part of consensus.
//! The SDK converts a key's CBOR into bytes that sort correctly and that record what kind of value
//! they hold. So tools can decode a key without knowing its type, and widening an integer in a key
//! needs no migration.

mod key;
mod layout;
mod map;
mod order;
mod page;
mod query;
mod row;
mod rows;
mod scan;
#[cfg(test)]
mod tests;

pub use key::{AsKey, KeyPrefix, KeyRange};
pub use map::Map;
#[doc(hidden)]
pub use order::is_ordered;
pub use page::{PAGE_BYTES_MAX, PAGE_ITEMS_MAX, Page, PageRange};
pub use query::Query;
pub use row::Row;
pub use rows::Table;
pub use scan::Found;
