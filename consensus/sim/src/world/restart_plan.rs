//! The circumstances of a restart.

use crate::faults::Faults;
use crate::random::Random;
use crate::store::Store;

/// What a seed has drawn for its restart.
pub(super) struct Plan {
    pub(super) random: Random,
    /// Whether one shard loses some of its stores, up to all but one.
    pub(super) loses_stores: bool,
    /// Whether every shard splits into three.
    pub(super) grows: bool,
    /// A copy of one machine's store from some seconds earlier. Its shard then loses all other
    /// stores.
    pub(super) backup: Option<(usize, Store)>,
}

impl Plan {
    /// Draws a plan, and takes out the faults that do not go with it.
    pub(super) fn draw(seed: u64, faults: &mut Faults) -> Plan {
        let mut random = Random::new(seed.rotate_left(24) ^ 0x2e57);
        let (loses_stores, grows) =
            (random.chance(400), faults.level <= 1 && faults.replicas <= 4 && random.chance(400));
        // The money of a shard that signs anything cannot be explained.
        faults.rogue = false;
        if loses_stores && (faults.prices || random.chance(500)) {
            // Without objects, all accounts can be recomputed whatever is lost.
            (faults.call_every, faults.traders) = (0, false);
        }
        Plan { random, loses_stores, grows, backup: None }
    }
}
