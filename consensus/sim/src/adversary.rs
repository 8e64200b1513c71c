//! The adversary of one shard: its Byzantine members, called *liars*, and its hostile clients. They
//! share their keys, their accounts and all that they hear. They follow no script.
//!
//! Behind each liar runs an ordinary replica, so that it can take part for as long as that suits
//! it. The adversary drops, hoards or alters that replica's messages for each recipient. It also
//! invents and replays messages, and it may die between any two sends.
//!
//! | module | contains |
//! | --- | --- |
//! | `habits` | the moves, of which a seed draws a few |
//! | `chains` | a sequencer that signs two chains of entries |
//! | `forger` | the trait `Forge`, and the adversary's memory |
//! | `values`, `messages` | its implementations for plain values, and for all messages |
//! | `plausible` | what makes the fields of an invented record fit each other |
//! | `signing` | the signatures of a forgery |

mod chains;
mod forger;
mod habits;
mod messages;
mod plausible;
mod signing;
mod values;

pub use forger::{Name, Scene};
pub use habits::{TOPICS, Topic};
pub use messages::KINDS;

use crate::keys::StandIn;
use crate::random::Random;
use crate::shape::{Owner, Shape};
use chains::Chains;
use forger::{Coalition, Forge, Forger, Taste, Variants};
use habits::{Deed, Filter, Habit, Move};
use smt_types::message::{MAX_MESSAGE_BYTES, Message, NodeId};
use smt_types::{Bounded, Canonical, DenseTime, ReplicaIndex, SignedOperation, SignedPayment};
use std::any::Any;
use std::collections::BTreeMap;
use std::rc::Rc;

/// The kinds that only pass on what a quorum has signed, so that a liar has nothing new to tell in
/// them. A forgery of these counts as accepted once it has passed the gate.
pub const RELAYED: [Name; 3] = ["Header", "Credits", "Chain"];

/// The time between two calls of [`Adversary::act`], in microseconds.
pub const PACE_US: u64 = 20_000;

/// A habit rests so many microseconds for each byte that it has made up, so that seeds stay cheap.
const BYTE_US: u64 = 15;

/// The entry of [`KINDS`] for a message.
#[must_use]
pub fn kind(message: &Message) -> Name {
    message.variant()
}

/// Completes a message and signs it for one seat, which has the keys with the number `keys`.
#[must_use]
pub fn signed_by(seat: ReplicaIndex, keys: u64, mut message: Message) -> Message {
    let keys = BTreeMap::from([(seat, StandIn::new(keys))]);
    Coalition { keys, ..Coalition::default() }.sign(&mut message);
    message
}

/// What an adversary is given.
#[derive(Clone, Debug, Default)]
pub struct Powers {
    /// The seats for which it signs, with the numbers of their keys.
    pub keys: BTreeMap<ReplicaIndex, u64>,
    /// Funded accounts.
    pub accounts: Vec<Owner>,
    /// Whether those accounts call objects too.
    pub signs_calls: bool,
    /// Whether the liars' replicas accept any signature.
    pub deludes: bool,
}

/// A message of a liar.
#[derive(Clone, Debug)]
pub struct Sent {
    /// The liar.
    pub from: ReplicaIndex,
    /// The recipient.
    pub to: NodeId,
    /// How long the message is held back, in microseconds.
    pub wait_us: u64,
    /// The message.
    pub message: Rc<Message>,
    /// Whether it is invented or altered.
    pub is_forged: bool,
}

/// What the driver has to do for the adversary.
#[derive(Debug, Default)]
pub struct Actions {
    /// New payments of its accounts, for the watch.
    pub signed: Vec<SignedPayment>,
    /// Messages to deliver.
    pub sent: Vec<Sent>,
    /// Payments to submit, with their gateways.
    pub payments: Vec<(NodeId, SignedPayment)>,
    /// Calls to submit, with their gateways.
    pub calls: Vec<(NodeId, SignedOperation)>,
}

/// The liars and hostile clients of one shard.
pub struct Adversary {
    coalition: Coalition,
    random: Random,
    /// What happens to the messages of the liars' replicas.
    filters: Vec<Filter>,
    habits: Vec<Habit>,
    chains: Option<Chains>,
    /// Whether the liars' replicas say nothing, so that the shard needs all of its honest members.
    is_mute: bool,
    /// Until this time the liars are honest.
    begins_at: u64,
    /// From this time on, the liars send only `last_sends` more messages.
    dies_at: u64,
    /// If set, that count begins only with their next message of this kind. A death at a random
    /// time would seldom fall into the few messages of a protocol step.
    dies_in: Option<Name>,
    last_sends: usize,
    actions: Actions,
}

impl Adversary {
    /// Draws an adversary that begins soon after `now`.
    #[must_use]
    pub fn draw(shape: &Shape, powers: Powers, now: u64, seed: u64) -> Adversary {
        let mut random = Random::new(seed);
        // More liars than a committee bears could stop it by silence, which would show nothing.
        let may_leave = powers.keys.len() <= shape.network.committees[0].liars();
        let topic = habits::draw_topic(&powers, shape.shards.len(), &mut random);
        let dies = may_leave && random.chance(250);
        let habits = Habit::draw_all(topic, &powers, shape.replicas, &mut random);
        let mut filters = Filter::draw_all(topic, shape.replicas, &mut random);
        for habit in &habits {
            // Inventions that replace the replicas' messages cannot contradict those.
            if let Deed::Invent(kind) = habit.deed
                && may_leave
                && random.chance(400)
            {
                filters.push(Filter::always(Move::Drop, kind, u64::MAX));
            }
        }
        let last_topic = random.pick(topic);
        let dies_in = (dies && random.chance(300)).then_some(last_topic);
        let dies_in = dies_in.or((dies && random.chance(500)).then_some("Proposal"));
        Adversary {
            filters,
            habits,
            chains: Chains::draw(shape, &powers, seed),
            is_mute: may_leave && !powers.deludes && random.chance(500),
            begins_at: now + random.between(300_000, 1_800_000),
            dies_at: if dies { now + random.between(2_000_000, 10_000_000) } else { u64::MAX },
            dies_in,
            last_sends: random.index(if dies_in.is_some() { 2 * shape.replicas } else { 40 }),
            coalition: Coalition {
                keys: powers.keys.iter().map(|(seat, keys)| (*seat, StandIn::new(*keys))).collect(),
                accounts: powers.accounts,
                signs_calls: powers.signs_calls,
                ..Coalition::default()
            },
            random,
            actions: Actions::default(),
        }
    }

    /// Its habits, one in each line.
    #[must_use]
    pub fn describe(&self) -> Vec<String> {
        let (liars, is_mute) = (self.coalition.keys.keys(), self.is_mute);
        let mut lines = vec![format!("liars {liars:?}, mute: {is_mute}")];
        lines.extend(self.dies_in.map(|kind| format!("dies in a {kind}")));
        lines.extend(self.chains.iter().map(|chains| format!("{chains:?}")));
        lines.extend(self.filters.iter().map(|filter| format!("{filter:?}")));
        lines.extend(self.habits.iter().map(|habit| format!("{habit:?}")));
        lines
    }

    /// Whether it has the key of a seat.
    #[must_use]
    pub fn signs_for(&self, seat: ReplicaIndex) -> bool {
        self.coalition.keys.contains_key(&seat)
    }

    /// Its accounts sign nothing from now on.
    pub fn lose_accounts(&mut self) {
        self.coalition.accounts.clear();
    }

    /// A client has given a payment to a liar.
    pub fn learn(&mut self, payment: &SignedPayment) {
        self.coalition.heard.learn(payment.clone());
    }

    /// A message has reached a liar.
    pub fn hear(&mut self, scene: Scene<'_>, message: &Message) -> Actions {
        self.coalition.heard.learn(message.clone());
        if let Message::LogVote(_) = message {
            self.extend_chains(scene);
        }
        self.follow_habits(scene, Some(kind(message)))
    }

    /// Time has passed.
    pub fn act(&mut self, scene: Scene<'_>) -> Actions {
        self.extend_chains(scene);
        self.follow_habits(scene, None)
    }

    /// A liar's replica sends a message.
    pub fn tell(
        &mut self,
        scene: Scene<'_>,
        from: ReplicaIndex,
        recipients: &[NodeId],
        message: &Rc<Message>,
    ) -> Actions {
        let has_begun = scene.now >= self.begins_at;
        // An entry of its own would be a third chain, and give the liar away.
        let is_replaced = self.chains.is_some() && kind(message) == "Entry";
        if has_begun && (self.is_mute || is_replaced) && self.signs_for(from) {
            return Actions::default();
        }
        self.coalition.heard.learn(message.as_ref().clone());
        let sent = |&to| Sent { from, to, wait_us: 0, message: message.clone(), is_forged: false };
        let mut filters = std::mem::take(&mut self.filters);
        let active = if has_begun { &mut filters[..] } else { &mut [] };
        self.send(scene, recipients.iter().map(sent).collect(), active);
        self.filters = filters;
        self.take_actions()
    }

    fn extend_chains(&mut self, scene: Scene<'_>) {
        if let Some(chains) = self.chains.as_mut().filter(|_| scene.now >= self.begins_at) {
            self.actions.sent.extend(chains.extend(scene, &mut self.coalition));
        }
    }

    fn take_actions(&mut self) -> Actions {
        self.actions.signed.append(&mut self.coalition.signed);
        std::mem::take(&mut self.actions)
    }

    fn follow_habits(&mut self, scene: Scene<'_>, cue: Option<Name>) -> Actions {
        if scene.now < self.begins_at || (self.is_dying(scene) && self.last_sends == 0) {
            return Actions::default();
        }
        let mut habits = std::mem::take(&mut self.habits);
        for habit in
            habits.iter_mut().filter(|it| it.rounds > 0 && it.cue == cue && it.due_at <= scene.now)
        {
            let bytes: usize = (0..habit.burst).filter_map(|_| self.follow(scene, habit)).sum();
            habit.rounds -= u64::from(bytes > 0);
            let pause = self.random.between(habit.pause_us * 3 / 4, habit.pause_us * 5 / 4);
            habit.due_at = scene.now + pause.max(bytes as u64 * BYTE_US);
        }
        self.habits = habits;
        self.take_actions()
    }

    /// Does a habit's deed once, and returns the size of what it has made up.
    fn follow(&mut self, scene: Scene<'_>, habit: &mut Habit) -> Option<usize> {
        let liars: Vec<ReplicaIndex> = self.coalition.keys.keys().copied().collect();
        let from = liars.get(self.random.index(liars.len())).copied().unwrap_or_default();
        let mut forger = self.forger(scene, from, &mut habit.taste);
        let shard = if habit.is_abroad { forger.neighbour() } else { forger.here() };
        let message = match habit.deed {
            Deed::Replay(kind) => Rc::new(forger.recall(kind)?),
            Deed::Invent(kind) | Deed::Delude(kind) => {
                let message = Message::invent_variant(&mut forger, kind)?;
                self.finish(message)?
            }
            Deed::Pay => {
                let (bytes, payments) = requests(&mut forger, "payments", Coalition::payment)?;
                self.actions.payments.extend(payments);
                return Some(bytes);
            }
            Deed::Call => {
                let sign = |coalition: &mut Coalition, call: &mut _| coalition.operation(call);
                let (bytes, calls) = requests(&mut forger, "operations", sign)?;
                self.actions.calls.extend(calls);
                return Some(bytes);
            }
        };
        let is_forged = !matches!(habit.deed, Deed::Replay(_));
        let deludes = matches!(habit.deed, Deed::Delude(_));
        let recipients =
            scene.shape.network.seats(shard).filter(|to| self.is_liar(scene, *to) == deludes);
        let sent = |to| Sent { from, to, wait_us: 0, message: message.clone(), is_forged };
        self.send(scene, recipients.map(sent).collect(), &mut habit.filters);
        Some(message.to_bytes().len())
    }

    fn is_dying(&self, scene: Scene<'_>) -> bool {
        scene.now >= self.dies_at && self.dies_in.is_none()
    }

    fn is_liar(&self, scene: Scene<'_>, node: NodeId) -> bool {
        node.shard == scene.replica.me().shard && self.signs_for(node.replica)
    }

    fn forger<'a>(
        &'a mut self,
        scene: Scene<'a>,
        speaker: ReplicaIndex,
        taste: &'a mut Taste,
    ) -> Forger<'a> {
        let Adversary { coalition, random, .. } = self;
        // With prices, the watch runs every prefix of an entry, so long entries would be too slow.
        let room = if scene.shape.genesis.limits.prices.is_some() { 32 } else { 400 };
        Forger { scene, coalition, random, taste, speaker, room, payers: Vec::new() }
    }

    /// Signs a forgery and remembers it, unless no node could decode it.
    fn finish(&mut self, mut message: Message) -> Option<Rc<Message>> {
        self.coalition.sign(&mut message);
        let decoded = Message::from_bytes(&message.to_bytes(), MAX_MESSAGE_BYTES).ok()?;
        self.coalition.forged.learn(message);
        Some(Rc::new(decoded))
    }

    /// Sends the copies of one message through the filters.
    fn send(&mut self, scene: Scene<'_>, mut copies: Vec<Sent>, filters: &mut [Filter]) {
        for filter in filters {
            if copies.first().is_some_and(|sent| filter.kinds.contains(&kind(&sent.message))) {
                copies = self.apply(scene, filter, copies);
            }
        }
        let sent = copies.first().filter(|_| scene.now >= self.dies_at);
        self.dies_in.take_if(|last| sent.is_some_and(|sent| kind(&sent.message) == *last));
        if self.is_dying(scene) {
            copies.truncate(self.last_sends);
            self.last_sends -= copies.len();
        }
        self.actions.sent.extend(copies);
    }

    fn apply(&mut self, scene: Scene<'_>, filter: &mut Filter, copies: Vec<Sent>) -> Vec<Sent> {
        let (mut passed, mut altered) = (Vec::new(), None);
        for sent in copies {
            if self.is_liar(scene, sent.to) || !filter.hits(sent.to.replica, &mut self.random) {
                passed.push(sent);
                continue;
            }
            match filter.action {
                Move::Drop => continue,
                Move::Hoard(period) => {
                    passed.push(Sent { wait_us: period - scene.now % period, ..sent });
                    continue;
                }
                Move::Alter | Move::Equivocate => {}
                Move::Scatter => altered = None,
                Move::Double => passed.push(sent.clone()),
            }
            altered = altered.or_else(|| {
                let mut message = sent.message.as_ref().clone();
                if let Move::Equivocate = filter.action {
                    restamp(&mut message);
                } else {
                    self.forger(scene, sent.from, &mut filter.taste).alter_part(&mut message);
                }
                self.finish(message)
            });
            let is_forged = sent.is_forged || altered.as_ref() != Some(&sent.message);
            passed.extend(altered.clone().map(|message| Sent { message, is_forged, ..sent }));
        }
        passed
    }
}

/// Advances the first stamp in a message by the smallest step.
fn restamp(message: &mut Message) {
    let mut step = 1;
    forger::walk(message, forger::RECORD, &mut |_, part| {
        if let Some(stamp) = (part as &mut dyn Any).downcast_mut::<DenseTime>() {
            stamp.counter = stamp.counter.wrapping_add(std::mem::take(&mut step));
        }
    });
}

/// Invents the requests of a hostile client. Returns their size, and each with its gateway.
fn requests<T: Forge + Canonical + Clone + PartialEq>(
    forger: &mut Forger<'_>,
    name: Name,
    sign: impl Fn(&mut Coalition, &mut T),
) -> Option<(usize, Vec<(NodeId, T)>)> {
    let mut list = Bounded::<T, 1_024>::invent(forger, name)?;
    if forger.likes(name, "altered", 300) {
        list.alter(forger, name);
        forger.alter_part(&mut list);
    }
    values::edit(&mut list, |all| all.iter_mut().for_each(|one| sign(forger.coalition, one)));
    let seats: Vec<NodeId> = forger.scene.shape.network.seats(forger.here()).collect();
    let gateway = forger.choose(name, "gateway", &seats);
    let others = forger.choose(name, "other gateways", &[0, 0, 500, 900, 1_000]);
    let mut requests = Vec::new();
    for request in list.iter() {
        let reached = seats.iter().filter(|seat| **seat == gateway || forger.random.chance(others));
        requests.extend(reached.map(|seat| (*seat, request.clone())));
    }
    let bytes = list.to_bytes().len();
    forger.coalition.forged.learn(list);
    Some((bytes, requests))
}
