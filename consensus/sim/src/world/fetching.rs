//! Which replicas [fetch a state](crate::state_sync), from whom, and when they adopt it.

use super::*;

/// A replica that is this many cuts behind fetches a state as soon as it can.
const FAR_EPOCHS: u64 = 6;

/// A held cut is released after this many later cuts, as a node's is when its lease ends.
const HELD_EPOCHS: u64 = 32;

impl World {
    /// Lets each replica that is far behind fetch a state, and now and then one that is hardly
    /// late.
    pub(super) fn fetch_states(&mut self) -> Result<(), Broken> {
        let is_free = |node: &Node| node.replica.is_some() && node.fetches_in != Some(node.life);
        for node in self.machines(|node| self.faults.fetches && !node.has_forged && is_free(node)) {
            let decided = |node: usize| self.nodes[node].replica.as_ref().unwrap().decided().0;
            let own = decided(node);
            let mut sources = self.machines(|other| {
                self.is_source(other, node)
                    && other.replica.as_ref().is_some_and(|replica| {
                        Fetched::offer(replica, &other.store).is_some_and(|cut| cut.0 > own)
                    })
            });
            self.pruning.shuffle(&mut sources);
            let Some(source) = sources.pop() else {
                self.hold_cuts_for(node);
                continue;
            };
            if decided(source) - own < FAR_EPOCHS && !self.pruning.chance(300) {
                continue;
            }
            let me = (self.nodes[node].replica.as_ref().unwrap().me(), Epoch(own));
            let Node { replica, store, .. } = &mut self.nodes[source];
            let source = (replica.as_mut().unwrap(), &*store);
            let state = Fetched::download(&self.shape.network, source, me)?;
            let Some(state) = state.map(Box::new) else { continue };
            let Node { replica, life, fetches_in, .. } = &mut self.nodes[node];
            replica.as_mut().unwrap().expect_state(true);
            *fetches_in = Some(*life);
            let (life, wait) = (*life, self.pruning.pick(&[10_000, 300_000, 2_000_000]));
            self.at(wait, Event::Adopt { node, life, state });
        }
        Ok(())
    }

    /// Lets the sources of a replica that is far behind hold their newest cut, so that they can
    /// still serve it once its header has enough signatures.
    fn hold_cuts_for(&mut self, node: usize) {
        let own = self.nodes[node].replica.as_ref().unwrap().decided();
        for source in self.machines(|other| self.is_source(other, node)) {
            let replica = self.nodes[source].replica.as_mut().unwrap();
            let newest = replica.decided();
            let is_useful = |cut: Epoch| cut > own && cut.0 + HELD_EPOCHS > newest.0;
            if newest.0 >= own.0 + FAR_EPOCHS
                && !replica.ledger().held().is_some_and(|held| is_useful(held.epoch()))
            {
                replica.ledger_mut().hold();
            }
        }
    }

    /// Whether `source` is a connected member of the shard of `node`, and rests on a durable cut.
    fn is_source(&self, source: &Node, node: usize) -> bool {
        let (shard, Some(replica)) = (self.nodes[node].id.shard, &source.replica) else {
            return false;
        };
        let is_cut_off =
            |(from, to): &(usize, usize)| *to == node && self.nodes[*from].me == source.me;
        source.me == source.id
            && source.id.shard == shard
            && self.is_honest(source)
            && source.waiting.is_empty()
            && !replica.ledger().is_executing()
            && !self.blocked.keys().any(is_cut_off)
    }

    /// A fetched state has arrived. The replica switches to it between two commits, unless it has
    /// crashed or has reached that cut by itself.
    pub(super) fn adopt(&mut self, node: usize, life: u64, state: Fetched) -> Result<(), Broken> {
        let host = &mut self.nodes[node];
        if host.life != life || host.replica.is_none() {
            return Ok(());
        }
        if host.flushing {
            self.at(1_000, Event::Adopt { node, life, state: Box::new(state) });
            return Ok(());
        }
        let epoch = state.ledger.epoch();
        host.fetches_in = None;
        let Some(old) = host.replica.take_if(|replica| replica.decided() < epoch) else {
            host.replica.as_mut().unwrap().expect_state(false);
            return Ok(());
        };
        state.install(&mut host.store);
        let (id, keys) = (host.id, host.machine.keys);
        self.count("fetched state");
        self.watch.seats.skips_cuts(old.committee().digest());
        self.note(|_| format!("{id} adopts cut {epoch} after {}", old.decided()));
        self.restart(node, life)?;
        // A node that gets new keys starts anew, and so inherits nothing.
        let Node { replica, machine, .. } = &mut self.nodes[node];
        replica.iter_mut().filter(|_| machine.keys == keys).for_each(|it| it.inherit(&old));
        Ok(())
    }
}
