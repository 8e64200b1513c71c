//! Deleting old epochs under way. Unless replicas fetch states, what one lacks has to stay with its
//! peers.

use super::*;
use smt_consensus::prune::Horizon;

/// A crash may take back the newest epochs of a replica.
const MARGIN: u64 = 3;

impl World {
    /// Deletes what nobody needs any more, at a replica that the seed draws, or with small limits
    /// at all of them. Now and then some is left.
    pub(super) fn prune(&mut self) {
        let Some(retained) = self.faults.retained else { return };
        // A replica whose key forges can fall behind for good, and no shard needs it.
        let counts = |node: &Node| !node.is_gone && !node.has_forged;
        let replicas: Vec<&Replica<ShardLedger>> = self
            .nodes
            .iter()
            .filter(|node| counts(node))
            .filter_map(|node| node.replica.as_ref())
            .collect();
        let is_anybody_absent =
            replicas.len() < self.machines(counts).len() || self.expects_newcomers();
        if is_anybody_absent && !self.faults.fetches {
            return;
        }
        // By shard: the newest cut of its slowest replica, or a certified one that others can
        // fetch.
        let mut needed: BTreeMap<ShardAddress, Epoch> = BTreeMap::new();
        for replica in &replicas {
            let (shard, decided) = (replica.me().shard, replica.decided());
            if self.faults.fetches {
                let known = needed.entry(shard).or_default();
                *known = Epoch(decided.0 - replica.uncertified()).max(*known);
            } else {
                let known = needed.entry(shard).or_insert(decided);
                *known = decided.min(*known);
            }
        }
        let one = self.pruning.index(self.nodes.len());
        let is_eager = self.faults.small.is_some() || self.faults.fetches;
        for node in if is_eager { self.machines(counts) } else { vec![one] } {
            self.prune_at(node, &needed, retained);
        }
    }

    fn prune_at(&mut self, node: usize, needed: &BTreeMap<ShardAddress, Epoch>, retained: u64) {
        let slices = self.pruning.pick(&[1, 3, usize::MAX]);
        let Node { id, store, pruner, waiting, replica, .. } = &mut self.nodes[node];
        let Some(own) = replica.as_ref().map(Replica::decided) else { return };
        if !waiting.is_empty() {
            // A message that waits for the disk may repeat an old record, which the watch would
            // then miss in the store.
            return;
        }
        let old = |shard: ShardAddress| {
            let needed = needed.get(&shard).copied().unwrap_or_default();
            let needed = if shard == id.shard { needed.min(own) } else { needed };
            Epoch(needed.0.saturating_sub(MARGIN + retained))
        };
        let headers = needed.keys().map(|shard| (*shard, old(*shard))).collect();
        let horizon =
            Horizon { epoch: old(id.shard), whole: old(id.shard), headers, ..Horizon::default() };
        let mut deleted = 0u64;
        for _ in 0..slices {
            let writes = pruner.next(&*store, &horizon);
            if writes.is_empty() {
                break;
            }
            deleted += writes.len() as u64;
            store.write(&writes);
        }
        if deleted > 0 {
            self.counts.deleted += deleted;
            self.note(|w| {
                format!(
                    "{} deletes {deleted} rows before epoch {}",
                    w.nodes[node].id, horizon.epoch
                )
            });
        }
    }
}
