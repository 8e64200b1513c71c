//! A stranger who uses all of the first shard's budget, by scheduled calls and by operations from
//! many keys, until the faults end.

use super::*;
use crate::{keys, trader};
use smt_consensus::stored;
use smt_ledger::objects::registry_of;

/// The stranger's objects.
const OBJECTS: usize = 3;

/// Time between the stranger's rounds.
pub(super) const EVERY_US: u64 = 500_000;

impl World {
    /// The stranger publishes a program, creates objects and calls them. It repeats what one
    /// replica has no outcome for.
    pub(super) fn attack(&mut self) -> Result<(), Broken> {
        if self.now >= self.end {
            return Ok(());
        }
        self.at(EVERY_US, Event::Attack);
        let (shard, key, round) =
            (self.shape.shards[0], keys::public_key(6, 0), (self.now - START_US) / EVERY_US);
        let machines = self.machines(|node| node.id.shard == shard && !node.is_gone);
        let node = machines[round as usize % machines.len()];
        let module = smt_attacks::greedy_until(self.end / 1_000).module();
        let (publish, mut open) = (trader::publish(&module), Vec::new());
        let first_create = publish.len() as u64;
        for (seq, call) in (0..).zip([publish, vec![trader::create(&module); OBJECTS]].concat()) {
            let signed = callers::sign(key, registry_of(shard), seq, call);
            match stored::OUTCOMES.get(&self.nodes[node].store, signed.operation.id()) {
                None => open.push(signed),
                Some((_, answer)) if seq >= first_create => {
                    let object = Address(*answer.unwrap().last_chunk().unwrap());
                    open.push(callers::sign(key, object, 0, (smt_attacks::START, Vec::new())));
                    let work = callers::sign(
                        keys::public_key(6, 1 + round),
                        object,
                        0,
                        (smt_attacks::WORK, Vec::new()),
                    );
                    open.push(callers::expiring(work, self.now + 30_000_000));
                }
                Some(_) => {}
            }
        }
        open.into_iter().try_for_each(|signed| self.operate(node, Call::Stray, signed))
    }

    /// Invariant 26, for what each honest replica has run.
    pub(super) fn keeps_budget(&mut self) -> Result<(), Broken> {
        for node in self.nodes.iter().filter(|node| !self.watch.liars.contains(&node.id)) {
            let Some(replica) = &node.replica else { continue };
            self.watch.budgets.see(node.id.shard, replica.ledger().live_objects())?;
        }
        Ok(())
    }
}
