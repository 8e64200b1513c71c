//! The archive: a shard's history in immutable files that anybody can copy, and verify from the
//! genesis. Nodes write and serve these files, and the `smt-node archive` commands copy, audit and
//! export them.
//!
//! The main kind of file is the [segment](segment::Segment), which holds up to 256 epochs. A
//! [checkpoint](balances) has all accounts at one epoch.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`error`], [`span`] | the errors; ranges of epochs, and how epochs are divided among files |
//! | [`preface`], [`trust`] | the certified headers of a span, and the committees that may have signed them |
//! | [`body`] | verifies what one cut has decided against its header |
//! | [`frame`], [`segment`] | the format of the files |
//! | [`listing`], [`folder`] | the files of one shard: their names, and adding, reading and deleting them |
//! | [`network`] | finds the files of a network, and of the earlier ones that it continues |
//! | [`web`] | copies files from a web server |
//! | [`balances`] | the accounts at any epoch, replayed from a checkpoint |
//! | [`receipt`], [`statement`] | proofs of one record, and of everything that an account has paid and received |
//! | [`rows`] | converts a cut to flat table rows, for exports and indexers |
//!
//! Nothing in a file is used before it is verified, so files may come from anybody.
//! `docs/operate/archive.md` is the guide for operators and auditors, and
//! `docs/internals/archive.md` explains the design.

pub mod balances;
pub mod body;
pub mod error;
pub mod folder;
pub mod frame;
pub mod listing;
pub mod network;
pub mod preface;
pub mod receipt;
pub mod rows;
pub mod segment;
pub mod span;
pub mod statement;
pub mod trust;
pub mod version0;
pub mod web;

pub use error::{ArchiveError, Flaw};
pub use folder::Folder;
pub use network::ArchivedNetwork;
pub use preface::{Cut, Preface};
pub use segment::Segment;
pub use span::{Epochs, Span};
pub use trust::Trust;
