//! The archive: a shard's history in immutable files that anybody can copy, and verify from the
//! genesis.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`error`], [`span`] | what can go wrong; runs of epochs, and the windows that bound a file |
//! | [`head`], [`trust`] | the certified headers of a span, and the committees that may have signed them |
//! | [`body`] | verifies what one cut has decided against its header |
//! | [`frame`], [`segment`] | the format of the files |
//! | [`listing`], [`folder`] | the files of one shard: their names, and adding, reading and deleting them |
//! | [`web`] | copies files from a web server |
//! | [`balances`] | the accounts at any epoch, replayed from a checkpoint |
//! | [`receipt`], [`statement`] | proofs of one record, and of everything that an account has paid and received |
//! | [`rows`] | a cut as the rows that exports and indexers get |
//!
//! Nothing in a file is used before it is verified, so files may come from anybody.
//! `docs/operate/archive.md` is the guide for operators and auditors, and
//! `docs/internals/archive.md` explains the design.

pub mod balances;
pub mod body;
pub mod error;
pub mod folder;
pub mod frame;
pub mod head;
pub mod listing;
pub mod receipt;
pub mod rows;
pub mod segment;
pub mod span;
pub mod statement;
pub mod trust;
pub mod web;

pub use error::{ArchiveError, Flaw};
pub use folder::Folder;
pub use head::{Cut, Head};
pub use segment::Segment;
pub use span::{Epochs, Span};
pub use trust::Trust;
