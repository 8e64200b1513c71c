//! Byzantine replicas among the others: their messages are altered on the way out.

use super::*;
use crate::liars::Lie;

impl World {
    /// Makes liars of some replicas of a shard.
    pub(super) fn corrupt(&mut self, shard: ShardAddress) {
        let committee = &self.shape.network.committees[0];
        let bearable = committee.size() - committee.quorum();
        let mut chosen = self.machines(|node| node.id.shard == shard);
        self.random.shuffle(&mut chosen);
        let plot = self.faults.plot;
        // Only the first sequencer is certain to be one.
        if let Some(first) = chosen
            .iter()
            .position(|node| self.nodes[*node].id.replica.0 == 0)
            .filter(|_| plot.is_some())
        {
            chosen.swap(0, first);
        }
        for (nth, node) in chosen.into_iter().take(self.faults.liars).enumerate() {
            let own = Liar::draw(node, nth >= bearable, &mut self.random);
            let plotting =
                plot.filter(|_| nth < bearable).map(|lies| Liar::new(node, lies.to_vec()));
            let (id, mut liar) = (self.nodes[node].id, plotting.unwrap_or(own));
            if self.faults.small.is_some() {
                self.nodes[node].improviser =
                    Some(Improviser::draw(&self.shape, id, node as u64, &mut self.random));
                if plot.is_none() && self.random.chance(500) {
                    liar = Liar::new(node, Vec::new());
                }
            }
            self.nodes[node].liar = Some(liar.seated(id.replica));
            self.watch.liars.insert(id);
        }
    }

    pub(super) fn plan_opponents(&mut self) {
        for node in self.machines(|node| node.improviser.is_some()) {
            self.at(200_000, Event::Improvise { node });
        }
        if let Some(rogue) = &self.rogue {
            self.watch.rogue = Some(rogue.shard);
            self.at(200_000, Event::Forge);
        }
    }

    /// A member without a script makes its next move.
    pub(super) fn improvise(&mut self, from: usize) -> Result<(), Broken> {
        if self.idle_at.is_some() {
            return Ok(());
        }
        let (now, Node { id, improviser, replica, store, .. }) = (self.now, &mut self.nodes[from]);
        let (id, Some(improviser)) = (*id, improviser) else { return Ok(()) };
        let epoch = replica.as_ref().map_or(Epoch(0), Replica::decided);
        let (wait, sent) =
            (improviser.pause(&mut self.random), improviser.act(now, epoch, &mut self.random));
        // Its replica must take these batches for its own, or it would stop voting.
        store.write(&improviser.take_writes());
        for (receivers, message) in sent {
            self.count("lie: improvises");
            self.watch.hears(id, &message)?;
            let is_meant =
                |node: &Node| node.id.shard == id.shard && node.id != id && node.me == node.id;
            for to in self.machines(|node| is_meant(node) && receivers.contains(&node.id.replica)) {
                self.send(0, from, to, &message);
            }
        }
        self.at(wait, Event::Improvise { node: from });
        Ok(())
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
                self.send(0, from, to, &message);
            }
        }
        self.at(wait, Event::Forge);
    }

    /// A liar has received a message, and may send something to all that no honest replica could
    /// send yet.
    pub(super) fn run_ahead(&mut self, from: usize, heard: &Message) {
        let Some(liar) = &self.nodes[from].liar else { return };
        let Some((wait, message)) = liar.run_ahead(heard, self.now, &mut self.random) else {
            return;
        };
        self.count(Lie::Early.name());
        let shard = self.nodes[from].id.shard;
        for to in self
            .machines(|node| node.me == node.id && node.id.shard == shard)
            .into_iter()
            .filter(|to| *to != from)
        {
            self.send(wait, from, to, &message);
        }
    }

    /// The first sequencer signs two entries at each position, and the one after it withholds.
    pub(super) fn corrupt_sequencer(&mut self) {
        for (node, lie) in [Lie::Equivocate, Lie::Withhold].into_iter().enumerate() {
            self.nodes[node].liar = Some(Liar::new(node, vec![lie]));
            self.watch.liars.insert(self.nodes[node].id);
        }
    }

    /// A message leaves for one receiver, as it is or altered.
    pub(super) fn speak(
        &mut self,
        from: usize,
        to: usize,
        message: &Rc<Message>,
    ) -> Result<(), Broken> {
        let Some(liar) = &mut self.nodes[from].liar else {
            let id = self.nodes[from].id;
            if self.watch.liars.contains(&id) {
                // It is honest again, but its messages still count as a liar's.
                self.watch.hears(id, message)?;
            }
            self.send(0, from, to, message);
            return Ok(());
        };
        let sent = liar.tell(to, message, self.now, &mut self.random);
        if sent.is_empty() {
            self.count("lie: says nothing");
        }
        for (wait, message, lie) in sent {
            if let Some(lie) = lie {
                self.count(lie.name());
            }
            self.watch.hears(self.nodes[from].id, &message)?;
            self.send(wait, from, to, &message);
        }
        Ok(())
    }

    /// Those who only held back become honest if there are more liars than the committee bears.
    pub(super) fn repent(&mut self) {
        let committee = &self.shape.network.committees[0];
        if self.faults.liars <= committee.size() - committee.quorum() {
            return;
        }
        for node in &mut self.nodes {
            node.liar = node.liar.take().filter(|liar| !liar.can_return());
        }
    }
}
