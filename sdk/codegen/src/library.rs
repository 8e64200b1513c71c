//! The option of `smt-node object client` that selects whether a generated client imports the
//! package `smt-client` or a local copy of that package.

use clap::ValueEnum;

/// Where a generated client finds the library that it uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Library {
    /// The package smt-client, which the project depends on
    Package,
    /// A copy of the library beside the client
    Copy,
}
