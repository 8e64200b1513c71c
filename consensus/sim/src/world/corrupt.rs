//! Byzantine replicas among the others: their messages are altered on the way out.

use super::*;
use crate::liars::Lie;

impl World {
    /// Makes liars of some replicas of the only shard.
    pub(super) fn corrupt(&mut self, liars: usize) {
        let committee = &self.shape.network.committees[0];
        let bearable = committee.size() - committee.quorum();
        let mut chosen: Vec<usize> = (0..self.nodes.len()).collect();
        self.random.shuffle(&mut chosen);
        let plot = self.faults.plot;
        // Only the first sequencer is certain to be one.
        if let Some(first) = chosen.iter().position(|node| *node == 0).filter(|_| plot.is_some()) {
            chosen.swap(0, first);
        }
        for (nth, node) in chosen.into_iter().take(liars).enumerate() {
            let own = Liar::draw(node, nth >= bearable, &mut self.random);
            let plotting = plot.filter(|_| nth < bearable).map(|lies| Liar::new(node, lies.to_vec()));
            self.nodes[node].liar = Some(plotting.unwrap_or(own));
            self.watch.liars.insert(self.nodes[node].id);
        }
    }

    /// A liar has received a message, and may send something to all that no honest replica could send yet.
    pub(super) fn run_ahead(&mut self, from: usize, heard: &Message) {
        let Some(liar) = &self.nodes[from].liar else { return };
        let Some((wait, message)) = liar.run_ahead(heard, self.now, &mut self.random) else { return };
        self.count(Lie::Early.name());
        for to in self.machines(|node| node.me == node.id).into_iter().filter(|to| *to != from) {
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
    pub(super) fn speak(&mut self, from: usize, to: usize, message: &Rc<Message>) -> Result<(), Broken> {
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
        if self.watch.liars.len() <= committee.size() - committee.quorum() {
            return;
        }
        for node in &mut self.nodes {
            node.liar = node.liar.take().filter(|liar| !liar.can_return());
        }
    }
}
