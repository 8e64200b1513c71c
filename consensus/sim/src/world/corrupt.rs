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
        for (nth, node) in chosen.into_iter().take(liars).enumerate() {
            self.nodes[node].liar = Some(Liar::draw(node, nth >= bearable, &mut self.random));
            self.watch.liars.insert(self.nodes[node].id);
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
        let Some(liar) = &self.nodes[from].liar else {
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
