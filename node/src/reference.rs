//! Generates the reference pages of the book.

pub mod rpc;
