//! Connects the adversaries and the rogue shard to the world.

use super::*;
use crate::adversary::{Actions, PACE_US, Powers, Scene, Sent};
use smt_consensus::{Column, stored};

/// The funded accounts of a siege's adversary, at most.
const ACCOUNTS: u64 = 5;

impl World {
    /// Gives a shard its adversary.
    pub(super) fn corrupt(&mut self, shard: ShardAddress) {
        let mut chosen = self.machines(|node| node.id.shard == shard);
        // Only the first sequencer is certain to be one, so it lies more often than the others.
        let first = usize::from(self.random.chance(400));
        self.random.shuffle(&mut chosen[first..]);
        chosen.truncate(self.faults.liars);
        if !self.watch.liars.is_empty() {
            // A dishonest operator has the same seat in every shard.
            let lies = |seat| self.watch.liars.iter().any(|liar| liar.replica == seat);
            chosen = self.machines(|node| node.id.shard == shard && lies(node.id.replica));
        }
        let mut powers = Powers::default();
        if self.faults.is_siege {
            let owners = self.shape.owners.iter().filter(|owner| owner.shard == shard);
            let count = self.random.between(1, ACCOUNTS) as usize;
            powers.accounts = owners.skip(siege::PROBERS).take(count).copied().collect();
            (powers.signs_calls, powers.deludes) = (true, self.faults.deludes);
        } else {
            let wild = self.clients.iter().filter(|it| it.is_wild && it.owner.shard == shard);
            powers.accounts = wild.map(|client| client.owner).collect();
        }
        for node in chosen {
            let Node { id, machine, is_liar, has_forged, .. } = &mut self.nodes[node];
            *is_liar = true;
            self.watch.liars.insert(*id);
            // If the run has to end well, the liars beyond what the committee bears must be able to
            // become honest again. So nothing false is signed with their keys.
            if self.faults.is_siege || powers.keys.len() < self.shape.network.committees[0].liars()
            {
                powers.keys.insert(id.replica, machine.keys);
                *has_forged = true;
            }
            if powers.deludes {
                machine.trust_all_signatures(&self.shape);
            }
        }
        let adversary = Adversary::draw(&self.shape, powers, self.now, self.random.below(u64::MAX));
        self.adversaries.insert(shard, adversary);
    }

    pub(super) fn plan_opponents(&mut self) {
        for shard in self.adversaries.keys().copied().collect::<Vec<_>>() {
            self.at(PACE_US, Event::Scheme { shard });
        }
        if let Some(rogue) = &self.rogue {
            self.watch.rogue = Some(rogue.shard);
            self.at(200_000, Event::Forge);
        }
    }

    /// Lets a shard's adversary decide something, and carries that out.
    fn consult(
        &mut self,
        shard: ShardAddress,
        decide: impl FnOnce(&mut Adversary, Scene<'_>) -> Actions,
    ) -> Result<(), Broken> {
        let honest = self.nodes.iter().filter(|node| node.id.shard == shard && !node.is_liar);
        let newest = honest.filter_map(|node| node.replica.as_ref()).max_by_key(|it| it.decided());
        let Some((adversary, replica)) = self.adversaries.get_mut(&shard).zip(newest) else {
            return Ok(());
        };
        let Actions { signed, sent, payments, calls } =
            decide(adversary, Scene { shape: &self.shape, replica, now: self.now });
        signed.iter().for_each(|payment| self.watch.signed(payment));
        sent.into_iter().for_each(|sent| self.at(sent.wait_us, Event::Lie { shard, sent }));
        for (gateway, payment) in payments {
            let node = self.index_of(gateway);
            if let Ok(payment) = self.nodes[node].machine.gate.payment(payment) {
                self.count("hostile payment");
                self.step(node, Input::Submit(0, payment))?;
            }
        }
        for (gateway, call) in calls {
            let node = self.index_of(gateway);
            if self.nodes[node].machine.gate.operations(vec![call.clone()])[0].is_ok() {
                self.count("hostile call");
                self.siege.has_pooled = true;
                self.operate(node, Call::Stray, call)?;
            }
        }
        Ok(())
    }

    /// An adversary follows its habits.
    pub(super) fn scheme(&mut self, shard: ShardAddress) -> Result<(), Broken> {
        if self.adversaries.contains_key(&shard) {
            self.at(PACE_US, Event::Scheme { shard });
        }
        self.consult(shard, Adversary::act)
    }

    /// A message has reached a liar.
    pub(super) fn overhear(&mut self, liar: usize, message: &Message) -> Result<(), Broken> {
        self.consult(self.nodes[liar].id.shard, |adversary, scene| adversary.hear(scene, message))
    }

    /// A replica's message leaves for these machines. A liar's goes through its adversary.
    pub(super) fn speak(
        &mut self,
        from: usize,
        recipients: &[usize],
        message: &Rc<Message>,
    ) -> Result<(), Broken> {
        let id = self.nodes[from].id;
        if self.nodes[from].is_liar {
            let seats: Vec<NodeId> = recipients.iter().map(|to| self.nodes[*to].id).collect();
            return self.consult(id.shard, |it, scene| it.tell(scene, id.replica, &seats, message));
        }
        if self.watch.liars.contains(&id) {
            // It is honest again, but its messages still count as a liar's.
            self.watch.hears(id, message)?;
        }
        recipients.iter().for_each(|to| self.send(from, *to, message));
        Ok(())
    }

    /// A liar's message leaves, unless the liar has lost its seat.
    pub(super) fn lie(&mut self, shard: ShardAddress, sent: &Sent) -> Result<(), Broken> {
        let seat = NodeId { shard, replica: sent.from };
        let is_it = |node: &Node| node.me == seat && node.is_liar && !node.is_gone;
        let Some(from) = self.nodes.iter().position(is_it) else { return Ok(()) };
        if self.withheld.contains(&adversary::kind(&sent.message)) {
            return Ok(());
        }
        self.count(if sent.is_forged { "forgery" } else { "message of a liar" });
        self.watch.hears(seat, &sent.message)?;
        if sent.is_forged && matches!(*sent.message, Message::Entry(..)) {
            self.watch.budgets.forged_in.insert(shard);
        }
        self.siege.has_pooled |= matches!(*sent.message, Message::Operations(..));
        for to in self.machines(|node| node.me == sent.to) {
            self.transmit(from, to, &sent.message, sent.is_forged);
        }
        Ok(())
    }

    /// A replica retires when it meets a record with its signature that it has not made. A liar
    /// deletes that decision, and restarts its replica.
    pub(super) fn revive_liars(&mut self) {
        for node in self.machines(|node| node.is_liar && node.store.len(Column::Retired) > 0) {
            let store = &mut self.nodes[node].store;
            let rows = stored::RETIRED.scan(store).rows();
            let writes: Vec<_> = rows.map(|(key, _)| stored::RETIRED.delete(key)).collect();
            store.write(&writes);
            store.sync();
            self.stop(node, 1_000);
        }
    }

    /// The rogue shard signs its next header, and sends it to some replicas.
    pub(super) fn forge(&mut self) {
        // It goes on for a while after the faults, but then it lets the objects that it pays finish
        // their work.
        let Some(rogue) =
            self.rogue.as_mut().filter(|_| !self.calm || self.now < self.end + 10_000_000)
        else {
            return;
        };
        let (shard, wait) = (rogue.shard, rogue.pause(&mut self.random));
        let (bundle, trick) = rogue.forge(&self.shape, self.now, &mut self.random);
        self.watch.forges(&bundle);
        self.count("forged header");
        trick.into_iter().for_each(|trick| self.count(trick.name()));
        let (from, share) =
            (self.machines(|node| node.id.shard == shard)[0], self.random.pick(&[300, 600, 1_000]));
        let receivers =
            self.machines(|node| node.id.shard == bundle.destination && node.me == node.id);
        let message = Rc::new(Message::Credits(Box::new(bundle)));
        for to in receivers {
            if self.random.chance(share) {
                self.send(from, to, &message);
            }
        }
        self.at(wait, Event::Forge);
    }

    /// The liars beyond what the committee bears become honest.
    pub(super) fn repent(&mut self) {
        for Node { id, is_liar, .. } in &mut self.nodes {
            *is_liar &= self.adversaries.get(&id.shard).is_some_and(|it| it.signs_for(id.replica));
        }
    }
}
