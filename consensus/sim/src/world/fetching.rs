//! State sync: a late replica fetches the state of a certified cut from a peer, and adopts it.
//!
//! The state takes the same way as in the node, through the ledger's chunks and the protocol's
//! writes. Only the choice of peers is left out, because the node's tests cover it with a liar.

use super::*;
use smt_consensus::{Column, Write, adopt, links, stored};
use smt_ledger::snapshot::{Assembly, Outbox};

/// A state on its way to the replica that fetches it.
pub(super) struct Fetched {
    ledger: ShardLedger,
    /// The rows beside the ledger's: the cut, the outboxes with their parcels, and the hand-overs.
    writes: Vec<Write>,
}

impl World {
    /// Lets each replica that is far behind fetch a state, and now and then one that is hardly late.
    pub(super) fn fetch_states(&mut self) -> Result<(), Broken> {
        let is_free = |node: &Node| node.replica.is_some() && node.fetches_in != Some(node.life);
        for node in self.machines(|node| self.faults.fetches && !node.has_forged && is_free(node)) {
            let decided = |node: usize| self.nodes[node].replica.as_ref().unwrap().decided().0;
            let own = decided(node);
            let mut sources = self.machines(|other| self.can_serve(other, node));
            sources.retain(|source| decided(*source) > own);
            self.pruning.shuffle(&mut sources);
            let Some(source) = sources.pop() else { continue };
            if decided(source) - own < 6 && !self.pruning.chance(300) {
                continue;
            }
            let Some(state) = self.download(source, node)?.map(Box::new) else { continue };
            let Node { replica, life, fetches_in, .. } = &mut self.nodes[node];
            replica.as_mut().unwrap().expect_state(true);
            *fetches_in = Some(*life);
            let (life, wait) = (*life, self.pruning.pick(&[10_000, 300_000, 2_000_000]));
            self.at(wait, Event::Adopt { node, life, state });
        }
        Ok(())
    }

    /// Whether `source` is a connected member of the shard of `node`, and rests on a durable cut
    /// with a certified header.
    fn can_serve(&self, source: &Node, node: usize) -> bool {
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
            && stored::header(&source.store, shard, replica.decided()).is_some()
            && !self.blocked.keys().any(is_cut_off)
    }

    /// Transfers the newest cut of `source`, and verifies it as `node` would. Returns `None` if the
    /// cut's committee has been replaced since, because nobody accepts such a state.
    fn download(&mut self, source: usize, node: usize) -> Result<Option<Fetched>, Broken> {
        let refused = |error| ("a fetched state is accepted", format!("{error}"));
        let (me, before) =
            self.nodes[node].replica.as_ref().map(|it| (it.me(), it.decided())).unwrap();
        let (network, checker) = (&self.shape.network, &crate::keys::StandInChecker);
        let Node { store, replica, .. } = &mut self.nodes[source];
        let (store, replica, shard) = (&*store, replica.as_mut().unwrap(), me.shard);
        let (epoch, succession) =
            (replica.decided(), stored::succession(store, network.committee(shard).unwrap()));
        if succession.newest().since().0 > epoch.0 + 1 {
            return Ok(None);
        }

        replica.ledger_mut().hold();
        let (certified, decision) =
            stored::header(store, shard, epoch).zip(stored::decision(store, epoch)).unwrap();
        let head = replica.ledger().held().unwrap().head(certified, decision);
        head.verify(&succession, checker).map_err(refused)?;
        let mut assembly = Assembly::new(head);
        while let Some((tree, path)) = assembly.coverage().first_missing() {
            assembly.take(&replica.ledger().held_chunk(tree, &path).unwrap()).map_err(refused)?;
        }
        replica.ledger_mut().release();
        let (head, ledger) =
            assembly.finish(network.limits, network.fee_account(shard)).map_err(refused)?;

        let mut writes = adopt::cut(me.replica, before, &head.opening.certified, &head.decision);
        for link in head.opening.links.0.iter().filter(|link| link.sent.count > 0) {
            let (destination, consumed) = (link.peer, replica.consumed_by(link.peer));
            let shown_by = links::own_header_for(store, shard, destination);
            let outbox = Outbox { destination, consumed, shown_by };
            let outbox = match outbox.verify(&head, &succession, checker) {
                Ok(_) => outbox,
                Err(_) => Outbox { shown_by: None, ..outbox },
            };
            let mut backlog = outbox.verify(&head, &succession, checker).map_err(refused)?;
            while let missing = backlog.missing()
                && !missing.is_empty()
                && let Some(stretch) =
                    stored::stretch(store, Column::Outbox, destination, missing.start, missing.end)
            {
                backlog.take(&stretch).map_err(refused)?;
                let row = |parcel| stored::put_parcel(Column::Outbox, destination, parcel);
                writes.extend(stretch.0.iter().map(row));
            }
            writes.extend(outbox.writes());
        }
        writes.extend(succession.hand_overs().map(stored::put_hand_over));
        Ok(Some(Fetched { ledger, writes }))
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
        let Fetched { mut ledger, writes } = state;
        host.fetches_in = None;
        let Some(old) = host.replica.take_if(|replica| replica.decided() < ledger.epoch()) else {
            host.replica.as_mut().unwrap().expect_state(false);
            return Ok(());
        };
        let spare =
            ShardLedger::spare_rows(host.id.shard, &host.store).unwrap().collect::<Vec<_>>();
        host.store.write(&spare);
        ledger.move_beside(&host.store).unwrap();
        host.store.write(&[ledger.writes(), writes].concat());
        host.store.sync();
        let (id, keys) = (host.id, host.machine.keys);
        self.count("fetched state");
        self.note(|_| format!("{id} adopts cut {} after {}", ledger.epoch(), old.decided()));
        self.restart(node, life)?;
        // A node that gets new keys starts anew, and so inherits nothing.
        let Node { replica, machine, .. } = &mut self.nodes[node];
        replica.iter_mut().filter(|_| machine.keys == keys).for_each(|it| it.inherit(&old));
        Ok(())
    }
}
