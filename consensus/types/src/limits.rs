//! Size limits that several records share.

/// Longest message, in bytes.
pub const MAX_MESSAGE_BYTES: usize = 4 << 20;

/// Most source shards a report or cut names.
pub const MAX_SOURCES: usize = 19_683;
