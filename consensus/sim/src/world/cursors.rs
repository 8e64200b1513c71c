//! Invariant 41: honest partners that are both up to date raise no alarm about their channel.
//!
//! An alarm takes seven cursors that do not match, which is longer than most faults of a run last.
//! So this check is stricter: of any two cursors in a row, the outbox must have one.

use super::*;

const NAME: &str = "41 no false alarm";

/// What the check remembers.
#[derive(Default)]
pub(super) struct Cursors {
    /// Each shard's newest agreed cut at the last look.
    agreed: BTreeMap<ShardAddress, Epoch>,
    /// By sender and receiver: the cursors that have arrived since either was last down or late.
    in_time: BTreeMap<(usize, usize), u64>,
}

impl World {
    /// Notes the machines that lack a cut which their shard had agreed at the last look.
    pub(super) fn note_late(&mut self) {
        let Cursors { agreed, in_time } = &mut self.cursors;
        let is_current = |node: &usize| {
            let Node { id, replica, .. } = &self.nodes[*node];
            replica.as_ref().is_some_and(|it| Some(&it.decided()) >= agreed.get(&id.shard))
        };
        in_time.retain(|(from, to), _| is_current(from) && is_current(to));
        *agreed = self.shape.shards.iter().map(|it| (*it, self.watch.model.epoch(*it))).collect();
    }

    /// The replica of machine `to` has just compared a cursor of machine `from`.
    pub(super) fn raises_no_false_alarm(&mut self, from: usize, to: usize) -> Result<(), Broken> {
        let [sender, receiver] = [from, to].map(|node| &self.nodes[node]);
        if !self.is_honest(sender) || !self.is_honest(receiver) {
            return Ok(());
        }
        let in_time = self.cursors.in_time.entry((from, to)).or_default();
        *in_time += 1;
        // The first of them may have been sent while its sender was still late.
        let Some(replica) = receiver.replica.as_ref().filter(|_| *in_time >= 3) else {
            return Ok(());
        };
        self.counts.compared += 1;
        for (_, end) in replica.partner_ends().filter(|(shard, _)| **shard == sender.id.shard) {
            let (misses, id) = (&end.misses, receiver.id);
            hold!(NAME, misses.len() < 2, "{id} finds none of {misses:?} of {}", sender.id);
        }
        Ok(())
    }
}
