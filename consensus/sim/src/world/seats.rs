//! Lost stores, new keys, new rules and new budgets: what operators do, and how followers hear of
//! their shard.

use super::*;
use crate::machine::{PACE_US, answer_follower, ask_for_news};
use smt_consensus::replica::Voting;
use smt_types::{Budgets, Rules};

/// Why a seat gets new keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reason {
    /// Its store is lost, and a newcomer starts from genesis.
    Wiped,
    /// Its machine goes on with its store.
    Rotated,
    /// A newcomer takes over while the old machine runs, which follows afterwards.
    Moved,
}

/// What the operators have planned and approved.
pub(super) struct Operators {
    random: Random,
    /// Changes of seats that have not begun.
    left: u64,
    /// All that has been approved in each shard. Nobody withdraws anything.
    approved: BTreeMap<ShardAddress, Vec<Reconfiguration>>,
    /// Shards in which a seat is being replaced, each with the keys that have not voted yet.
    awaited: BTreeMap<ShardAddress, u64>,
}

impl Operators {
    /// A third of all seeds replaces seats, unless `forced` says whether this one does.
    pub(super) fn draw(seed: u64, forced: Option<bool>) -> Operators {
        let mut random = Random::new(seed.rotate_left(16) ^ 0x5ea7);
        let drawn = random.chance(333);
        let left = if forced.unwrap_or(drawn) { random.between(1, 5) } else { 0 };
        Operators { random, left, approved: BTreeMap::new(), awaited: BTreeMap::new() }
    }

    pub(super) fn will_replace(&self) -> bool {
        self.left > 0
    }
}

impl World {
    pub(super) fn plan_changes(&mut self) {
        for number in 1..=2 * u32::from(self.faults.resizes) {
            let delay = self.operators.random.below(self.end - self.now);
            self.at(delay, Event::Resize { number });
        }
        if self.operators.left == 0 {
            return;
        }
        let delay = self.operators.random.below((self.end - self.now) / 3);
        self.at(delay, Event::Replace);
        if self.operators.random.chance(400) {
            let delay = delay + self.operators.random.pick(&[0, 1_500_000, 8_000_000]);
            self.at(delay, Event::Upgrade);
        }
    }

    /// Whether any seat has been replaced in this run, or will be.
    pub(super) fn changes_seats(&self) -> bool {
        self.operators.left > 0
            || self.operators.approved.values().flatten().any(|change| change.seat().is_some())
    }

    /// Whether a newcomer may yet start, which needs every epoch.
    pub(super) fn expects_newcomers(&self) -> bool {
        self.operators.left > 0 && !self.calm
    }

    /// A seat gets new keys, in a shard whose seats are all taken.
    pub(super) fn replace(&mut self) {
        if !self.expects_newcomers() {
            return;
        }
        let shards = self.honest_shards();
        let Operators { random, awaited, .. } = &mut self.operators;
        let wait = random.pick(&[100_000, 1_000_000, 4_000_000]);
        let replica = ReplicaIndex(random.index(self.shape.replicas) as u8);
        let seat = NodeId { shard: random.pick(&shards), replica };
        let reason =
            match random.pick(&[Reason::Wiped, Reason::Wiped, Reason::Rotated, Reason::Moved]) {
                reason if self.watch.liars.is_empty() => reason,
                // Liars use up what the committee bears.
                _ if self.watch.liars.contains(&seat) => Reason::Wiped,
                _ => Reason::Rotated,
            };
        // Beyond what the committee bears, the shard goes on only if liars become honest again. One
        // without a store cannot.
        let is_needed =
            reason == Reason::Wiped && self.faults.liars > self.shape.network.committees[0].liars();
        if !awaited.contains_key(&seat.shard) && !is_needed {
            self.begin_change(seat, reason);
        }
        self.at(wait, Event::Replace);
    }

    fn begin_change(&mut self, seat: NodeId, reason: Reason) {
        let (old, keys) = (self.newest_at(seat), 1_000 + self.operators.left);
        self.operators.left -= 1;
        self.operators.awaited.insert(seat.shard, keys);
        self.note(|_| format!("{seat} is to get keys {keys}: {reason:?}"));
        self.count(match reason {
            Reason::Wiped => "seat: store wiped",
            Reason::Rotated => "seat: keys rotated",
            Reason::Moved => "seat: moved to another machine",
        });
        if reason == Reason::Wiped {
            self.stop(old, 0);
            self.nodes[old].is_gone = true;
        }
        if reason == Reason::Rotated {
            self.nodes[old].machine.next_keys = Some(keys);
        } else {
            let offset = self.operators.random.between(0, 2 * self.faults.skew);
            self.nodes.push(Node::new(&self.shape, seat, keys, offset));
            let delay = self.operators.random.pick(&[1_000, 500_000, 4_000_000]);
            self.at(delay, Event::Restart { node: self.nodes.len() - 1, life: 0 });
        }
        self.approve_in(seat.shard, self.nodes[old].machine.change_to(keys));
    }

    /// One shard after another takes up the newest rules.
    pub(super) fn upgrade(&mut self) {
        for shard in self.honest_shards() {
            self.approve_in(shard, Reconfiguration::Rules(Rules::NEWEST));
        }
    }

    /// The operators of each shard approve two rival budgets with one number. The second change may
    /// be approved before the first.
    pub(super) fn resize(&mut self, number: u32) {
        let genesis = self.shape.genesis.limits;
        // The last budgets are no lower than those of genesis, for which the bounds on recovery are
        // made.
        for halves in if number == 1 { [1, 6] } else { [2, 4] } {
            for shard in self.honest_shards() {
                let [fuel_per_second, bytes_per_second] =
                    [genesis.fuel_per_second, genesis.bytes_per_second]
                        .map(|rate| rate * halves / 2);
                self.approve_in(
                    shard,
                    Reconfiguration::Budgets(Budgets { number, fuel_per_second, bytes_per_second }),
                );
            }
        }
    }

    /// Each operator of a shard approves, sooner or later.
    fn approve_in(&mut self, shard: ShardAddress, change: Reconfiguration) {
        self.operators.approved.entry(shard).or_default().push(change);
        let spread = self.operators.random.pick(&[1, 1_000_000, 3_000_000]);
        for node in self.machines(|node| node.id.shard == shard) {
            let delay = self.operators.random.below(spread);
            self.at(delay, Event::Approve { node });
        }
    }

    pub(super) fn approve(&mut self, node: usize) -> Result<(), Broken> {
        let approved = self.operators.approved.get(&self.nodes[node].id.shard).cloned();
        approved.map_or(Ok(()), |approved| self.step(node, Input::Approve(approved)))
    }

    /// A replica may vote: if its keys were awaited, the next seat of its shard may be replaced.
    pub(super) fn votes(&mut self, node: usize) {
        let Node { id, machine, .. } = &self.nodes[node];
        if self.operators.awaited.get(&id.shard) == Some(&machine.keys) {
            self.operators.awaited.remove(&id.shard);
            if self.nodes.iter().take(node).any(|earlier| earlier.id == *id) {
                self.watch.forget_stamps(*id);
            }
        }
    }

    /// After a start or a step: a machine that has no seat asks for news, or starts again with its
    /// next keys.
    pub(super) fn take_role(&mut self, node: usize) {
        let host = &mut self.nodes[node];
        let Some(replica) = &host.replica else { return };
        host.me = replica.me();
        if host.me.is_follower() && !std::mem::replace(&mut host.is_following, true) {
            let delay = self.operators.random.below(50_000);
            self.at(delay, Event::Follow { node });
        }
    }

    pub(super) fn follow(&mut self, node: usize) {
        let host = &mut self.nodes[node];
        let Some(replica) = host.replica.as_ref().filter(|replica| replica.me().is_follower())
        else {
            host.is_following = false;
            return;
        };
        if host.machine.is_rotated(replica.committee()) {
            host.is_following = false;
            return self.stop(node, 20_000);
        }
        let (shard, ask) = (host.id.shard, Rc::new(ask_for_news(replica)));
        let replica = ReplicaIndex(self.operators.random.index(self.shape.replicas) as u8);
        self.ask_member(node, NodeId { shard, replica }, &ask);
        self.at(PACE_US, Event::Follow { node });
    }

    /// A follower asks the replica of a seat, or another one of its shard if that is not up.
    pub(super) fn ask_member(&mut self, from: usize, to: NodeId, ask: &Rc<Message>) {
        let up = self.machines(|node| {
            node.id.shard == to.shard && node.replica.is_some() && !node.me.is_follower()
        });
        let other = up.get(usize::from(to.replica.0) % up.len().max(1));
        if let Some(to) = up.iter().find(|node| self.nodes[**node].id == to).or(other) {
            self.send(from, *to, ask);
        }
    }

    /// Answers a follower from the store, once all that is in it is durable.
    pub(super) fn answer(
        &mut self,
        node: usize,
        follower: usize,
        message: &Message,
    ) -> Result<(), Broken> {
        let now = self.local(node);
        let (host, Message::Ask(ask)) = (&mut self.nodes[node], message) else { return Ok(()) };
        let answers = answer_follower(&host.store, host.id.shard, now, ask);
        host.answers.extend(answers.into_iter().map(|answer| (follower, answer)));
        if host.flushing { Ok(()) } else { self.send_answers(node) }
    }

    pub(super) fn send_answers(&mut self, node: usize) -> Result<(), Broken> {
        for (follower, answer) in std::mem::take(&mut self.nodes[node].answers) {
            self.watch.leaves(self.nodes[node].id, &answer, &self.nodes[node].store)?;
            self.send(node, follower, &Rc::new(answer));
        }
        Ok(())
    }

    /// The machine that has a seat or is to get it.
    pub(super) fn newest_at(&self, seat: NodeId) -> usize {
        self.nodes.iter().rposition(|node| node.id == seat).unwrap()
    }

    /// What is approved and has not happened: each seat's newest machine votes, and each earlier
    /// one follows.
    pub(super) fn open_seats(&self) -> Option<String> {
        if let Some((shard, keys)) = self.operators.awaited.first_key_value() {
            return Some(format!("keys {keys} do not vote in shard {shard}"));
        }
        for (number, node) in
            self.nodes.iter().enumerate().filter(|(_, node)| !self.watch.liars.contains(&node.id))
        {
            let Some(replica) = &node.replica else { continue };
            if self.newest_at(node.id) != number && !replica.me().is_follower() {
                return Some(format!("the removed machine of {} holds on to its seat", node.id));
            }
            if self.newest_at(node.id) == number && *replica.voting() != Voting::Yes {
                return Some(format!("{} does not vote: {:?}", node.id, replica.voting()));
            }
            let mut approved = self.operators.approved.get(&node.id.shard).into_iter().flatten();
            if approved.any(|change| matches!(change, Reconfiguration::Rules(rules) if *rules > replica.rules())) {
                return Some(format!("{} keeps rules {}", node.id, replica.rules()));
            }
            if self.faults.resizes && replica.budgets().number != 2 {
                return Some(format!("{} keeps {:?}", node.id, replica.budgets()));
            }
        }
        self.watch.seats.open()
    }
}
