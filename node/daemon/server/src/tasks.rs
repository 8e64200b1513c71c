//! A node's background tasks for its store: `disk` monitors the free disk space, and `prune`
//! deletes old epochs.

pub(crate) mod disk;
pub mod prune;
