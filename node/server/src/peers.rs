//! Serves the requests of other nodes.

pub(crate) mod state;
