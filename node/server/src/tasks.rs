//! Background tasks that look after the store.

pub(crate) mod disk;
pub mod prune;
