//! Shards that are dead or slow for some seconds while the credits of others have to pass through
//! them.

use super::*;

impl World {
    /// All replicas of a shard go down, or its links with other shards become slow.
    pub(super) fn trouble_relay(&mut self) {
        if self.is_ending {
            return;
        }
        let (shard, length) =
            (self.lasting.pick(&self.honest_shards()), self.lasting.between(1_000_000, 10_000_000));
        if self.lasting.chance(500) {
            self.count("dead relay");
            self.machines(|node| node.id.shard == shard)
                .into_iter()
                .for_each(|node| self.stop(node, length));
        } else {
            self.count("slow relay");
            self.slow_until.insert(shard, self.now + length);
        }
        self.note(|_| format!("shard {shard} is dead or slow for {length} µs"));
        let wait = self.lasting.wait(self.faults.relay_trouble);
        self.at(wait, Event::TroubleRelay);
    }

    /// The extra delay of a message between two shards. It varies so much that later headers
    /// overtake earlier ones.
    pub(super) fn relay_delay(&mut self, ends: [ShardAddress; 2]) -> u64 {
        let is_slow = ends
            .iter()
            .any(|shard| self.slow_until.get(shard).is_some_and(|until| self.now < *until));
        if is_slow && ends[0] != ends[1] { self.lasting.between(300_000, 2_500_000) } else { 0 }
    }
}
