//! Divides the setting `cache_mib` among a node's caches. `docs/operate/limits.md` describes them.
//!
//! No vote and no state depends on a cache, so the replicas of a shard may choose different sizes.

use smt_ledger::PastBytes;
use smt_types::ShardAddress;

/// The default size of all caches together, in MiB. With up to nine shards, the caches divide it
/// into 27 shares of 16 MiB.
pub const CACHE_MIB: u32 = 432;

/// The smallest size of all caches together, in MiB. It gives the store a write buffer of about one
/// MiB.
pub const CACHE_MIB_MIN: u32 = 16;

/// The size of each cache, in bytes.
#[derive(Clone, Copy, Debug, Default)]
pub struct CacheSizes {
    /// The accounts and objects of earlier cuts.
    pub past: PastBytes,
    /// The store's block cache, which includes its write buffers.
    pub store: usize,
    /// The answers of getters.
    pub getters: usize,
}

impl CacheSizes {
    /// Divides `cache_mib` for a node of `shard`. The accounts get more in a larger network,
    /// because its proofs take longer to arrive.
    #[must_use]
    pub fn new(cache_mib: u32, shard: ShardAddress) -> CacheSizes {
        let shares = [u64::from(smt_ledger::proof_levels(shard)).saturating_mul(2), 16, 8, 1];
        let share_bytes =
            (u64::from(cache_mib) << 20).checked_div(shares.iter().sum()).unwrap_or_default();
        let [accounts, objects, store, getters] =
            shares.map(|count| count.saturating_mul(share_bytes));
        let [store, getters] =
            [store, getters].map(|bytes| usize::try_from(bytes).unwrap_or(usize::MAX));
        CacheSizes { past: PastBytes { accounts, objects }, store, getters }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_caches_have_the_sizes_of_the_book_and_add_up_to_the_setting() {
        let sizes = |level| {
            let CacheSizes { past, store, getters } =
                CacheSizes::new(CACHE_MIB, ShardAddress::new(level, 0).unwrap());
            [past.objects, store as u64, past.accounts, getters as u64]
        };
        assert_eq!(sizes(2), [256 << 20, 128 << 20, 32 << 20, 16 << 20]);
        for level in 0..=9 {
            assert_eq!(sizes(level).iter().sum::<u64>().div_ceil(1 << 20), u64::from(CACHE_MIB));
        }
    }
}
