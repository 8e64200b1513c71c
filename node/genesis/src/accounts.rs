//! Derives *load accounts*, the funded accounts that a development network has for load tests.
//! Their keys are derived from the network's seed, so the load generator needs no key files.
//!
//! Every shard has load accounts with the indices 0, 1, 2, … An account's address determines its
//! shard, so a key for a given shard has to be found by trial and error. Each index defines one
//! sequence of candidate keys, which all shards share. A shard's account with that index is the
//! first candidate whose address belongs to the shard.
//!
//! Sharing the sequence saves time. One pass finds the accounts of all n shards after about n · ln
//! n keys (the coupon collector's problem), whereas a separate search for each shard would try n²
//! keys in total.

use crate::keys::development_seed;
use rayon::iter::{IntoParallelIterator, ParallelIterator};
use smt_types::crypto::SecretKey;
use smt_types::{Address, ShardAddress};

const CHUNK: u32 = 4096;

/// Derives the key of the load account number `index` in `shard`. Anybody who knows the seed can do
/// the same.
///
/// In a network of n shards, this tries about n keys, each of which takes about 15 µs.
#[must_use]
pub fn load_account(seed: u64, shard: ShardAddress, index: u32) -> SecretKey {
    let mut attempt = 0u32;
    loop {
        let key = candidate(seed, index, attempt);
        if shard.contains(&key.public().address()) {
            return key;
        }
        attempt = attempt.wrapping_add(1);
    }
}

/// Derives the key of the load account number `index` in each of the 3^`level` shards, in shard
/// order. The keys are the same as from [`load_account`], but are found in a single search.
#[must_use]
pub fn load_accounts(seed: u64, level: u8, index: u32) -> Vec<SecretKey> {
    let keys = (0..u32::MAX).map(|attempt| candidate(seed, index, attempt));
    ShardAddress::first_of_each(level, keys.map(|key| (key.public().address(), key)))
}

fn candidate(seed: u64, index: u32, attempt: u32) -> SecretKey {
    SecretKey::from_seed(development_seed(seed, "load account", &(index, attempt)))
}

/// Computes the addresses of the first `count` load accounts in each of the 3^`level` shards, using
/// all cores. `progress` is called with the number of indices done.
pub(crate) fn addresses(
    seed: u64,
    level: u8,
    count: u32,
    mut progress: impl FnMut(u32),
) -> Vec<Address> {
    let mut addresses = Vec::new();
    let mut done = 0u32;
    while done < count {
        let end = done.saturating_add(CHUNK).min(count);
        let walk =
            |index| load_accounts(seed, level, index).into_iter().map(|key| key.public().address());
        addresses.extend((done..end).into_par_iter().flat_map_iter(walk).collect::<Vec<_>>());
        done = end;
        progress(done);
    }
    addresses
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn load_account_is_in_its_shard_and_follows_from_its_number_alone() {
        for level in 0..=2 {
            for index in [0, 1, 999_999] {
                let row = load_accounts(7, level, index);
                let shards: Vec<ShardAddress> = ShardAddress::all(level).collect();
                assert_eq!(row.len(), shards.len());
                for (shard, key) in shards.iter().zip(&row) {
                    assert!(shard.contains(&key.public().address()));
                    assert_eq!(load_account(7, *shard, index).seed(), key.seed());
                    assert_ne!(load_account(8, *shard, index).seed(), key.seed());
                    assert_ne!(load_account(7, *shard, index + 1).seed(), key.seed());
                }
            }
        }
    }

    #[test]
    fn load_account_stays_what_it_is() {
        // Existing networks have these accounts. If the derivation changed, their money would be
        // lost.
        let shown = ShardAddress::all(1)
            .map(|shard| hex::encode(load_account(1, shard, 5).public().address().0));
        let shown: Vec<String> = shown.map(|address| address.chars().take(16).collect()).collect();
        assert_eq!(shown, ["2b7d14a06a2fc1ae", "88549c185e06c176", "b65dc485cd92c822"]);
    }

    #[test]
    fn addresses_are_those_of_the_accounts_and_all_different() {
        let (count, mut heard) = (CHUNK + 3, Vec::new());
        let made = addresses(1, 1, count, |done| heard.push(done));
        assert_eq!(heard, [CHUNK, count]);
        assert_eq!(made.iter().collect::<BTreeSet<_>>().len(), 3 * count as usize);
        for shard in ShardAddress::all(1) {
            let address = load_account(1, shard, CHUNK + 1).public().address();
            assert!(made.contains(&address));
        }
    }
}
