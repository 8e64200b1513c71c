//! Invariant 28: once faults and load have ended, a replica holds nothing in memory for any
//! payment.

use super::*;

const NAME: &str = "28 windows drain";

/// Longest time that this may take, microseconds. A queue gives a payment up after 20 s, and a
/// batch waits 16 epochs for its receipts.
const DRAIN_US: u64 = 50_000_000;

impl World {
    /// Clients and opponents leave.
    pub(super) fn end_load(&mut self) {
        self.idle_at = Some(self.now);
        for node in &mut self.nodes {
            node.is_liar = false;
        }
        // A replica whose key has forged can be behind for good, and retry old locks for ever.
        let is_behind =
            |it: &Replica<_>| it.decided().0 + 2 < self.watch.model.epoch(it.me().shard).0;
        for node in self.machines(|at| at.has_forged && at.replica.as_ref().is_some_and(is_behind))
        {
            self.stop(node, u32::MAX.into());
        }
        self.adversaries.clear();
        self.note(|_| "the load ends".into());
    }

    /// Whether all windows are empty.
    pub(super) fn is_drained(&self, idle_at: u64) -> Result<bool, Broken> {
        for node in self.nodes.iter().filter(|node| !self.watch.liars.contains(&node.id)) {
            let Some(replica) = &node.replica else { continue };
            let (live, queued, contested) = (replica.live(), replica.queued(), replica.contested());
            if (live, queued, contested) != ((0, 0), 0, 0) {
                hold!(
                    NAME,
                    self.now < idle_at + DRAIN_US,
                    "{} still has {live:?} batches and payments, {queued} queued payments and \
                     {contested} contested slots",
                    node.id
                );
                return Ok(false);
            }
        }
        Ok(true)
    }
}
