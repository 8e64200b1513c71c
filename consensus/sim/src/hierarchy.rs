//! Hierarchies of up to thousands of shards: the replicas' parts in them ([`smt_hierarchy`]) on a
//! network of delays and losses, where some are dead, late or cut off, and some lie.
//!
//! The headers are drawn first ([`ledger`]), so the right root of each round is known. Gossip is
//! abstract: whatever is published in a triangle reaches each of its replicas by the shortest way
//! between partners, or is lost there.

pub mod ledger;
pub mod print;
pub mod scale;

use crate::keys::{StandIn, StandInChecker};
use crate::random::Random;
use ledger::{EPOCH_US, Ledger, Plan, REPLICAS, certify, key};
use smt_consensus::topology::distance;
use smt_consensus::verify::Gate;
use smt_hierarchy::{Effect, Hierarchy, Input, Message, Params, SignedSummary, Summary, Verified};
use smt_types::committee::quorum;
use smt_types::crypto::Field;
use smt_types::header::ChannelChanges;
use smt_types::message::NodeId;
use smt_types::{Canonical, Digest, ReplicaIndex, ShardAddress};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

/// How to run a hierarchy. Trouble begins with round [`TROUBLE`].
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// h.
    pub level: u8,
    /// Epochs of any length.
    pub is_wild: bool,
    /// Replicas that die, and stay dead.
    pub dead: BTreeSet<NodeId>,
    /// Replicas that say false things of their triangles, all the same ones. From the beginning.
    pub liars: BTreeSet<NodeId>,
    /// The liars sign true summaries, but with a false number of open parts.
    pub inflates_open: bool,
    /// Replicas that start with round [`HEALED`].
    pub late: BTreeSet<NodeId>,
    /// The first half of the shards does not hear the second, until round [`HEALED`].
    pub is_split: bool,
    /// The first shard's headers come so much later than those of the others, microseconds.
    pub lag_us: u64,
    /// The first shard's time jumps so far ahead, and then runs at half speed until the wall clock
    /// has caught up. Microseconds.
    pub ahead_us: u64,
    /// The first shard signs headers with absurd epochs and stamps beside its true ones.
    pub signs_nonsense: bool,
}

impl Options {
    /// Whether a shard loses its quorum.
    fn stops(&self, shard: ShardAddress) -> bool {
        let dead = self.dead.iter().filter(|node| node.shard == shard).count();
        REPLICAS - dead < quorum(REPLICAS)
    }
}

/// The first round with trouble.
pub const TROUBLE: u64 = 5;

/// The first round without a split, and with all replicas.
pub const HEALED: u64 = 10;

/// Rounds that are run.
pub const ROUNDS: u64 = 14;

/// Messages lost, of a thousand.
const LOSS: u64 = 5;

/// What came of one round, among the honest replicas that live to the end.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Round {
    /// Of a hundred, those that have a cut.
    pub cuts: usize,
    /// Of a hundred, those that have the most frequent root.
    pub same: usize,
    /// Of a hundred, those that have the right root: that of each shard's newest header, by the
    /// time when it was made.
    pub right: usize,
    /// Milliseconds from the round's end to its last root: half of them, and all.
    pub ms: (u64, u64),
    /// Summaries published.
    pub said: u64,
    /// Questions.
    pub asks: u64,
    /// Bytes heard by a replica, each message once.
    pub bytes: u64,
    /// Parts that are held for open, at most.
    pub open: u32,
    /// Whether a replica has ever had a false root with nothing open in it.
    pub is_deceived: bool,
}

/// A message that has passed the gate once for all its receivers: checking each copy would take all
/// the time.
struct Sent {
    verified: Verified,
    bytes: u64,
}

enum Event {
    Start(usize),
    Message { to: usize, from: NodeId, message: Rc<Sent> },
    Tick(usize),
}

struct World {
    options: Options,
    ledger: Ledger,
    gate: Gate,
    nodes: Vec<NodeId>,
    replicas: BTreeMap<usize, Hierarchy>,
    events: BTreeMap<(u64, u64), Event>,
    number: u64,
    random: Random,
    /// Last time and root, by round and replica.
    roots: BTreeMap<(u64, usize), (u64, Summary)>,
    /// Every root with nothing open, by round.
    closed: BTreeSet<(u64, Digest)>,
    rounds: BTreeMap<u64, Round>,
}

/// Runs a hierarchy. Equal seeds give equal outcomes.
///
/// # Panics
/// If money does not add up in a round that is over, or an honest replica says what the gate
/// refuses.
#[must_use]
pub fn run(options: Options, seed: u64) -> BTreeMap<u64, Round> {
    let mut random = Random::new(seed);
    let shards: Vec<ShardAddress> = ShardAddress::all(options.level).collect();
    let nodes: Vec<NodeId> = shards
        .iter()
        .flat_map(|shard| {
            (0..REPLICAS)
                .map(|replica| NodeId { shard: *shard, replica: ReplicaIndex(replica as u8) })
        })
        .collect();
    let stops = shards.iter().filter(|shard| options.stops(**shard));
    let plan = Plan {
        level: options.level,
        until_us: (ROUNDS + 4) * EPOCH_US,
        payments: 4,
        is_wild: options.is_wild,
        jump: (TROUBLE * EPOCH_US, options.ahead_us),
        stops: stops.map(|shard| (*shard, TROUBLE * EPOCH_US)).collect(),
    };
    let ledger = Ledger::draw(&plan, &mut random);
    let gate = Gate::new(nodes[0], ledger.network.clone(), Arc::new(StandInChecker))
        .expect("the network has this shard");
    let mut world = World {
        ledger,
        gate,
        replicas: BTreeMap::new(),
        events: BTreeMap::new(),
        number: 0,
        random,
        roots: BTreeMap::new(),
        closed: BTreeSet::new(),
        rounds: BTreeMap::new(),
        options,
        nodes,
    };
    for number in 0..world.nodes.len() {
        let start =
            if world.options.late.contains(&world.nodes[number]) { HEALED * EPOCH_US } else { 0 };
        world.push(start, Event::Start(number));
    }
    for index in 0..world.ledger.headers.len() {
        world.publish_header(index);
    }
    if world.options.signs_nonsense {
        world.publish_nonsense();
    }
    world.play((ROUNDS + 4) * EPOCH_US);
    world.outcome()
}

impl World {
    fn push(&mut self, at: u64, event: Event) {
        self.number += 1;
        self.events.insert((at, self.number), event);
    }

    /// The numbers of a triangle's replicas.
    fn inside(&self, triangle: ShardAddress) -> std::ops::Range<usize> {
        let count = ShardAddress::count(self.options.level - triangle.level()) as usize * REPLICAS;
        let first = triangle.index() as usize * count;
        first..first + count
    }

    fn is_dead(&self, number: usize, now: u64) -> bool {
        now >= TROUBLE * EPOCH_US && self.options.dead.contains(&self.nodes[number])
    }

    /// Whether two shards are on different sides of a split.
    fn is_cut(&self, one: ShardAddress, other: ShardAddress, now: u64) -> bool {
        let half = ShardAddress::count(self.options.level) / 2;
        self.options.is_split
            && (TROUBLE * EPOCH_US..HEALED * EPOCH_US).contains(&now)
            && (one.index() < half) != (other.index() < half)
    }

    /// A header reaches its triad. The last one of a shard that dies reaches half of it.
    fn publish_header(&mut self, index: usize) {
        let issued = &self.ledger.headers[index];
        let (at, certified) = (issued.at, issued.certified.clone());
        let shard = certified.header.shard;
        let late = if shard.index() == 0 { self.options.lag_us } else { 0 };
        let is_last = self.options.stops(shard) && at + EPOCH_US > TROUBLE * EPOCH_US;
        let from = NodeId { shard, replica: ReplicaIndex(0) };
        let message = self.check(Message::Header(Box::new(certified)));
        for to in self.inside(shard.parent().unwrap_or(shard)) {
            let is_lost = self.random.chance(LOSS) || (is_last && self.random.chance(500));
            if self.nodes[to].shard == shard || !is_lost {
                let delay = self.random.between(10_000, 60_000);
                self.push(at + late + delay, Event::Message { to, from, message: message.clone() });
            }
        }
    }

    /// In each round the first shard sends its triad more headers than a replica keeps. The last of
    /// all has the highest epoch there is.
    fn publish_nonsense(&mut self) {
        const FLOOD: u64 = 70;
        let first = self.ledger.network.genesis_headers[0].clone();
        let from = NodeId { shard: first.shard, replica: ReplicaIndex(0) };
        for round in TROUBLE..=ROUNDS {
            let at = round * EPOCH_US + 1_000;
            for left in (0..FLOOD).rev() {
                let mut header = first.clone();
                header.epoch.0 = u64::MAX - (ROUNDS - round) * FLOOD - left;
                header.dense.time_us =
                    [at + 4 * EPOCH_US, u64::MAX, at + EPOCH_US][(round % 3) as usize];
                let message = self
                    .check(Message::Header(Box::new(certify(header, ChannelChanges::default()))));
                for to in self.inside(first.shard.parent().unwrap_or(first.shard)) {
                    self.push(at, Event::Message { to, from, message: message.clone() });
                }
            }
        }
    }

    fn play(&mut self, until: u64) {
        while let Some(((now, _), event)) = self.events.pop_first() {
            match event {
                _ if now > until => return,
                Event::Start(number) => {
                    let (node, signer) = (self.nodes[number], self.signer(number));
                    let params = Params { round_us: EPOCH_US, ..Params::new(EPOCH_US) };
                    let network = self.ledger.network.clone();
                    self.replicas
                        .insert(number, Hierarchy::new(node, network, signer, params, now));
                    self.step(now, number, Input::Tick);
                }
                Event::Message { to, from, message } => {
                    if !self.is_dead(to, now) && !self.is_cut(from.shard, self.nodes[to].shard, now)
                    {
                        self.rounds.entry(now / EPOCH_US).or_default().bytes += message.bytes;
                        self.step(now, to, Input::Message(from, message.verified.clone()));
                    }
                }
                Event::Tick(number) => {
                    if self.replicas.get(&number).is_some_and(|replica| replica.deadline() <= now) {
                        self.step(now, number, Input::Tick);
                    }
                }
            }
        }
    }

    fn signer(&self, number: usize) -> Box<StandIn> {
        Box::new(StandIn::new(key(number / REPLICAS, number % REPLICAS)))
    }

    fn check(&self, message: Message) -> Rc<Sent> {
        let bytes = message.to_bytes().len() as u64;
        Rc::new(Sent {
            verified: smt_hierarchy::verify(&self.gate, message).expect("who lies signs it well"),
            bytes,
        })
    }

    fn step(&mut self, now: u64, number: usize, input: Input) {
        let Some(replica) = self.replicas.get_mut(&number) else { return };
        let (mut effects, before) = (Vec::new(), replica.deadline());
        replica.step(now, input, &mut effects);
        let deadline = replica.deadline().max(now + 1);
        if self.is_dead(number, now) {
            return;
        }
        if deadline != before {
            self.push(deadline, Event::Tick(number));
        }
        let node = self.nodes[number];
        let is_liar = self.options.liars.contains(&node);
        for effect in effects {
            match effect {
                Effect::Send(to, message) => {
                    if matches!(message, Message::Ask(..)) {
                        self.rounds.entry(now / EPOCH_US).or_default().asks += 1;
                    }
                    if !self.random.chance(LOSS) {
                        let delay = self.random.between(10_000, 30_000);
                        let to = to.shard.index() as usize * REPLICAS + usize::from(to.replica.0);
                        self.push(
                            now + delay,
                            Event::Message { to, from: node, message: self.check(message) },
                        );
                    }
                }
                Effect::Publish(triangle, message) if !is_liar => {
                    self.gossip(now, number, triangle, &message)
                }
                Effect::Publish(..) => {}
                Effect::Folded(folded) => {
                    let (whole, _) = *folded;
                    match whole.triangle.parent() {
                        Some(above) if is_liar => {
                            let lie = if self.options.inflates_open {
                                Summary { open: 7, ..whole }
                            } else {
                                Summary { root: Field::from_u64(7), supply: 7, ..whole }
                            };
                            let committee = self
                                .ledger
                                .network
                                .committee(node.shard)
                                .expect("its shard exists");
                            let lie = SignedSummary::new(
                                lie,
                                node,
                                committee,
                                self.signer(number).as_ref(),
                            );
                            self.gossip(now, number, above, &Message::Summary(Box::new(lie)));
                        }
                        None => {
                            if whole.open == 0 {
                                self.closed.insert((whole.round, Digest(*whole.root.as_bytes())));
                            }
                            self.roots.insert((whole.round, number), (now, whole));
                        }
                        Some(_) => {}
                    }
                }
                Effect::Checked(round, sum) => assert_eq!(sum, Ok(()), "{node}, round {round}"),
            }
        }
    }

    fn gossip(&mut self, now: u64, from: usize, triangle: ShardAddress, message: &Message) {
        self.rounds.entry(now / EPOCH_US).or_default().said += 1;
        let message = self.check(message.clone());
        for to in self.inside(triangle).filter(|to| *to != from) {
            let [one, other] = [self.nodes[from], self.nodes[to]];
            if !self.random.chance(LOSS) {
                let hops =
                    distance(one.shard, other.shard) + usize::from(one.replica != other.replica);
                let delay = (0..hops).map(|_| self.random.between(15_000, 35_000)).sum::<u64>();
                self.push(now + delay, Event::Message { to, from: one, message: message.clone() });
            }
        }
    }

    fn outcome(mut self) -> BTreeMap<u64, Round> {
        let counts = |number: &usize| {
            let node = &self.nodes[*number];
            !self.options.dead.contains(node) && !self.options.liars.contains(node)
        };
        let all: Vec<usize> = (0..self.nodes.len()).filter(counts).collect();
        for round in 1..=ROUNDS {
            let is_up = |number: &usize| {
                round >= HEALED || !self.options.late.contains(&self.nodes[*number])
            };
            let up: Vec<usize> = all.iter().copied().filter(is_up).collect();
            let cuts: Vec<&(u64, Summary)> =
                up.iter().filter_map(|number| self.roots.get(&(round, *number))).collect();
            let mut counts: BTreeMap<Digest, usize> = BTreeMap::new();
            for (_, cut) in &cuts {
                *counts.entry(Digest(*cut.root.as_bytes())).or_default() += 1;
            }
            let right = Digest(*self.ledger.root(round).as_bytes());
            let mut times: Vec<u64> =
                cuts.iter().map(|(at, _)| at.saturating_sub(round * EPOCH_US) / 1_000).collect();
            times.sort_unstable();
            let share = |count: usize| 100 * count / up.len().max(1);
            let entry = self.rounds.entry(round).or_default();
            entry.cuts = share(cuts.len());
            entry.same = share(counts.values().max().copied().unwrap_or(0));
            entry.right = share(counts.get(&right).copied().unwrap_or(0));
            entry.ms = (
                times.get(times.len() / 2).copied().unwrap_or(0),
                times.last().copied().unwrap_or(0),
            );
            entry.open = cuts.iter().map(|(_, cut)| cut.open).max().unwrap_or(0);
            entry.is_deceived = self.closed.iter().any(|(of, root)| *of == round && *root != right);
            entry.bytes /= self.nodes.len() as u64;
        }
        self.rounds.split_off(&1).into_iter().filter(|(round, _)| *round <= ROUNDS).collect()
    }
}
