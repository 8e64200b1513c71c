//! The choice between the package and a copy of it.

use clap::ValueEnum;

/// Where a client finds the library that it stands on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Library {
    /// The package smt-client, which the project depends on
    Package,
    /// A copy of the library beside the client
    Copy,
}
