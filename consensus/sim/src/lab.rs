//! A network under manual control, for crafted schedules: nothing is delivered, and no time passes,
//! unless the test says so.

use crate::keys::{self, StandIn};
use crate::machine::{Machine, PACE_US, answer_follower, ask_for_news};
use crate::random::Random;
use crate::shape::{NETWORK, Owner, START_US, Shape, shape};
use crate::state_sync::Fetched;
use crate::store::{Store, index_at_once};
use crate::watch::{Broken, Watch};
use smt_consensus::config::Params;
use smt_consensus::executor::Job;
use smt_consensus::requests::missing_rows;
use smt_consensus::verify::Refused;
use smt_consensus::{Done, Effect, Effects, Event, Input, Replica, Stage, Unordered};
use smt_ledger::ShardLedger;
use smt_types::message::{Message, NodeId};
use smt_types::{
    Address, Amount, Canonical, Digest, Domain, Epoch, Payment, PaymentId, Reconfiguration,
    ReplicaIndex, Seq, SignedOperation, SignedPayment, hash,
};
use std::collections::VecDeque;
use std::ops::RangeInclusive;
use std::sync::Arc;

/// One replica with its disk.
pub struct Node {
    /// Where it is.
    pub id: NodeId,
    /// Its disk.
    pub store: Store,
    /// The replica, while it runs.
    pub replica: Option<Replica<ShardLedger>>,
    /// Its keys and its gate.
    pub machine: Machine,
    /// How far its clock is ahead, microseconds. To set it back, restart the replica.
    pub ahead_us: i64,
    /// Whether its executor waits for [`Lab::run_job`]. Otherwise it runs each job at once.
    pub is_slow: bool,
    /// Jobs that wait for its executor. They outlive a crash, so that their results can come too
    /// late.
    pub jobs: VecDeque<Job>,
    /// What its operator has approved.
    approved: Vec<Reconfiguration>,
    /// When it asks for news next, if it follows.
    follows_at: u64,
    /// Digest of all its inputs and their times: its state follows from them. Kept where there is a
    /// watch.
    trail: Digest,
}

impl Node {
    /// Whether it runs without a seat.
    fn follows(&self) -> bool {
        self.replica.as_ref().is_some_and(|replica| replica.me().is_follower())
    }
}

/// A message that has left and not arrived.
#[derive(Clone, Debug)]
pub struct Mail {
    /// Sender.
    pub from: usize,
    /// Receiver.
    pub to: usize,
    /// What.
    pub message: Message,
}

/// The network.
pub struct Lab {
    /// The fixed part.
    pub shape: Arc<Shape>,
    /// Replicas, shard by shard, and then newcomers.
    pub places: Vec<Node>,
    /// Messages on their way.
    pub mail: Vec<Mail>,
    /// Events of replicas.
    pub events: Vec<(usize, Event)>,
    /// Answers to operations: replica, token, answer.
    pub done: Vec<(usize, u64, Result<Done, Unordered>)>,
    /// Now.
    pub now: u64,
    /// Looks on, if honest replicas are all there is.
    pub watch: Option<Watch>,
    /// The first invariant that the watch has seen broken.
    pub broken: Option<Broken>,
    /// Accounts and payments of a cut that a replica hashes at a time, from its next start on.
    pub cut_slice: usize,
    /// Its [`Params::backlog_bytes`], likewise.
    pub backlog_bytes: usize,
    /// Its [`Params::epoch_us`], likewise.
    pub epoch_us: u64,
    /// Its [`Params::hold_max`], likewise.
    pub hold_max: usize,
    /// Its [`Params::answer_wait_us`], likewise. With 0, each call gets a batch or an entry of its
    /// own, as crafted schedules need.
    pub answer_wait_us: u64,
    /// Its [`Params::cut_credits`], likewise.
    pub cut_credits: u64,
    /// Its [`Params::retain_ids`], likewise.
    pub retain_ids: u64,
    /// Whether published headers arrive.
    pub gossips: bool,
    /// Whether messages pass only between seats that [`Shape::connects`].
    pub is_sparse: bool,
}

impl Lab {
    /// 3^`level` shards of three, all started, all voting, nothing on its way.
    #[must_use]
    pub fn new(level: u8) -> Lab {
        Lab::with(level, 3)
    }

    /// The same with shards of any size.
    #[must_use]
    pub fn with(level: u8, replicas: u8) -> Lab {
        Lab::of(&shape(level, usize::from(replicas)))
    }

    /// The same for any shape.
    #[must_use]
    pub fn of(shape: &Arc<Shape>) -> Lab {
        Lab::at(shape, START_US + 1_000)
    }

    /// The same at any time, as a restarted network needs it.
    #[must_use]
    pub fn at(shape: &Arc<Shape>, now: u64) -> Lab {
        let mut lab = Lab {
            shape: shape.clone(),
            places: Vec::new(),
            mail: Vec::new(),
            events: Vec::new(),
            done: Vec::new(),
            now,
            watch: None,
            broken: None,
            cut_slice: Params::default().cut_slice,
            backlog_bytes: Params::default().backlog_bytes,
            epoch_us: Params::default().epoch_us,
            hold_max: Params::default().hold_max,
            answer_wait_us: 0,
            cut_credits: Params::default().cut_credits,
            retain_ids: Params::default().retain_ids,
            gossips: true,
            is_sparse: false,
        };
        for shard in &shape.shards {
            for replica in 0..shape.replicas {
                lab.add(NodeId { shard: *shard, replica: ReplicaIndex(replica as u8) });
            }
        }
        lab.pass(1_000);
        lab.deliver(|_| true);
        lab
    }

    /// One shard of three, and its first two owners.
    #[must_use]
    pub fn triad() -> (Lab, Owner, Owner) {
        let lab = Lab::new(0);
        let (first, second) = (lab.owner(0, 0), lab.owner(0, 1));
        (lab, first, second)
    }

    /// Starts a machine from genesis, with keys of its own for a seat. Its number is that of its
    /// keys.
    pub fn add(&mut self, id: NodeId) -> usize {
        let node = self.places.len();
        self.places.push(Node {
            id,
            store: Store::genesis(&self.shape, id.shard),
            replica: None,
            machine: Machine::new(&self.shape, id, node as u64),
            ahead_us: 0,
            is_slow: false,
            jobs: VecDeque::new(),
            approved: Vec::new(),
            follows_at: 0,
            trail: Digest::ZERO,
        });
        self.start(node);
        node
    }

    /// Starts a newcomer for the seat of `old`. Returns its number, and the change that gives it
    /// the seat.
    pub fn newcomer(&mut self, old: usize) -> (usize, Reconfiguration) {
        let new = self.add(self.places[old].id);
        (new, self.places[old].machine.change_to(new as u64))
    }

    /// Gives a machine its next keys. Returns the change that makes it take them up.
    pub fn rotate(&mut self, node: usize, keys: u64) -> Reconfiguration {
        self.places[node].machine.next_keys = Some(keys);
        self.places[node].machine.change_to(keys)
    }

    /// The operator of a machine approves these changes from now on, and no others.
    pub fn approve(&mut self, node: usize, changes: &[Reconfiguration]) {
        self.places[node].approved = changes.to_vec();
        self.step(node, Input::Approve(changes.to_vec()));
    }

    /// The same network once more, without the events so far: to try out how it would go on.
    #[must_use]
    pub fn copy(&self) -> Lab {
        let copy = |node: &Node| Node {
            id: node.id,
            store: node.store.clone(),
            replica: node
                .replica
                .as_ref()
                .map(|replica| replica.copy(Box::new(StandIn::new(node.machine.keys)))),
            machine: node.machine.copy(&self.shape),
            ahead_us: node.ahead_us,
            is_slow: node.is_slow,
            jobs: node.jobs.clone(),
            approved: node.approved.clone(),
            follows_at: node.follows_at,
            trail: node.trail,
        };
        Lab {
            shape: self.shape.clone(),
            places: self.places.iter().map(copy).collect(),
            mail: self.mail.clone(),
            events: Vec::new(),
            done: Vec::new(),
            now: self.now,
            watch: self.watch.clone(),
            broken: self.broken.clone(),
            gossips: self.gossips,
            is_sparse: self.is_sparse,
            cut_credits: self.cut_credits,
            retain_ids: self.retain_ids,
            cut_slice: self.cut_slice,
            backlog_bytes: self.backlog_bytes,
            hold_max: self.hold_max,
            epoch_us: self.epoch_us,
            answer_wait_us: self.answer_wait_us,
        }
    }

    /// Two networks with one digest go on alike: their replicas have had the same inputs, and the
    /// same messages are on their way.
    #[must_use]
    pub fn digest(&self) -> Digest {
        let mut hasher = hash::hasher(Domain::DevelopmentSeed);
        hasher.update(&self.now.to_le_bytes());
        for node in &self.places {
            hasher.update(&node.trail.0);
        }
        // The order matters on each way, not between them.
        let mut ways: Vec<&Mail> = self.mail.iter().collect();
        ways.sort_by_key(|mail| (mail.from, mail.to));
        for mail in ways {
            hasher.update(&[mail.from as u8, mail.to as u8]);
            hasher.update(&hash::hash(Domain::DevelopmentSeed, &mail.message.to_bytes()).0);
        }
        Digest(*hasher.finalize().as_bytes())
    }

    fn note(&mut self, node: usize, what: &[u8]) {
        if self.watch.is_some() {
            let mut hasher = hash::hasher(Domain::DevelopmentSeed);
            hasher.update(&self.places[node].trail.0);
            hasher.update(&self.now.to_le_bytes());
            hasher.update(what);
            self.places[node].trail = Digest(*hasher.finalize().as_bytes());
        }
    }

    /// Gives a replica the genesis store, whatever it had.
    pub fn format(&mut self, node: usize) {
        self.places[node].store = Store::genesis(&self.shape, self.places[node].id.shard);
    }

    /// Starts a replica from its store.
    pub fn start(&mut self, node: usize) {
        self.note(node, b"start");
        let Lab {
            cut_slice, backlog_bytes, hold_max, answer_wait_us, epoch_us, cut_credits, ..
        } = *self;
        let params = Params {
            answer_wait_us,
            cut_slice,
            backlog_bytes,
            hold_max,
            epoch_us,
            cut_credits,
            retain_ids: self.retain_ids,
            ..Params::default()
        };
        let at = &mut self.places[node];
        let now = self.now.saturating_add_signed(at.ahead_us);
        at.replica = Some(at.machine.start(&self.shape, &at.store, params, now).unwrap());
        if !at.approved.is_empty() {
            let approved = at.approved.clone();
            self.step(node, Input::Approve(approved));
        }
    }

    /// Stops a replica; what it has not synced is lost, or some of it.
    pub fn stop(&mut self, node: usize) {
        self.note(node, b"stop");
        self.places[node].replica = None;
        self.places[node].store.crash(&mut Random::new(self.now));
    }

    /// A replica crashes, and starts again at once.
    pub fn restart(&mut self, node: usize) {
        self.stop(node);
        self.start(node);
    }

    /// A replica adopts the newest cut of `source`, which must be later than its own and signed.
    pub fn fetch_state(&mut self, node: usize, source: usize) {
        let me = (self.replica(node).me(), self.replica(node).decided());
        assert!(me.1 < self.replica(source).decided(), "only a later state is adopted");
        let Node { replica, store, .. } = &mut self.places[source];
        let state = Fetched::download(&self.shape.network, (replica.as_mut().unwrap(), store), me);
        state.unwrap().unwrap().install(&mut self.places[node].store);
        self.start(node);
    }

    /// A replica's history gets these epochs, whose cuts have kept `payments`.
    pub fn learn(&mut self, node: usize, epochs: RangeInclusive<Epoch>, payments: &[&Payment]) {
        let store = &mut self.places[node].store;
        let rows: Vec<_> = missing_rows(&*store, payments.iter().copied()).collect();
        store.write(&rows);
        self.step(node, Input::Learned(epochs, rows.len() as u64));
    }

    /// The executor of a replica runs its oldest job. Returns whether it had one.
    pub fn run_job(&mut self, node: usize) -> bool {
        let Some(job) = self.places[node].jobs.pop_front() else { return false };
        let results = job.run();
        if let (Some(watch), Some(replica), None) =
            (&mut self.watch, &self.places[node].replica, &self.broken)
        {
            self.broken = watch.gas.runs(replica.ledger(), &results).err();
        }
        self.take(node, Input::Ran(results));
        true
    }

    fn step(&mut self, node: usize, input: Input) {
        self.take(node, input);
        while !self.places[node].is_slow && self.run_job(node) {}
    }

    fn take(&mut self, node: usize, input: Input) {
        match &input {
            Input::Message(from, message) if self.watch.is_some() => {
                self.note(node, &(*from, message.to_bytes()).to_bytes());
            }
            Input::Submit(_, payment) => self.note(node, &payment.id().0.0),
            Input::Operate(_, signed) => self.note(node, &signed.operation.id().0.0),
            _ => self.note(node, b"tick"),
        }
        let at = &mut self.places[node];
        let Some(replica) = &mut at.replica else { return };
        let mut effects = Effects::default();
        let was = replica.me();
        replica.step(self.now.saturating_add_signed(at.ahead_us), input, &at.store, &mut effects);
        index_at_once(&mut effects);
        let (follows, is_rotated) =
            (was.is_follower() && replica.me() == was, at.machine.is_rotated(replica.committee()));
        if let Some(watch) = self.watch.as_mut().filter(|_| self.broken.is_none()) {
            self.broken = watch.writes(was, &effects.writes, &at.store).err();
        }
        at.store.write(&effects.writes);
        if effects.sync {
            at.store.sync();
        }
        if let Some(watch) = self.watch.as_mut().filter(|_| self.broken.is_none()) {
            self.broken = watch.step(at.id, &effects, &at.store).err();
        }
        let id = at.id;
        at.jobs.extend(effects.run);
        for effect in effects.out {
            match effect {
                Effect::Send(to, ask @ Message::Ask(_)) if follows => {
                    self.ask_member(node, to, ask)
                }
                Effect::Send(..) | Effect::Broadcast(_) | Effect::Publish(_) if follows => {}
                Effect::Send(to, message) => self.post(node, &message, |member| member == to),
                Effect::Broadcast(message) => {
                    self.post(node, &message, |to| to.shard == id.shard && to != id)
                }
                Effect::Publish(_) if !self.gossips => {}
                Effect::Publish(header) => {
                    self.post(node, &Message::Header(header), |to| {
                        to.shard.parent() == id.shard.parent() && to != id
                    });
                }
                Effect::Event(event) => {
                    self.places[node].machine.hear(&event);
                    self.events.push((node, event));
                }
                Effect::Done(token, answer) => self.done.push((node, token, answer)),
                Effect::Reply(..) => {}
            }
        }
        if is_rotated {
            self.start(node);
        }
    }

    /// A message leaves for each machine of a seat that `fits`, unless it follows.
    fn post(&mut self, from: usize, message: &Message, fits: impl Fn(NodeId) -> bool) {
        let is_reached =
            |at: &Node| !self.is_sparse || self.shape.connects(self.places[from].id, at.id);
        let members = self
            .places
            .iter()
            .enumerate()
            .filter(|(_, at)| fits(at.id) && !at.follows() && is_reached(at));
        self.mail.extend(members.map(|(to, _)| Mail { from, to, message: message.clone() }));
    }

    /// A follower asks the replica of a seat, or another one of its shard if that is not up.
    fn ask_member(&mut self, from: usize, seat: NodeId, message: Message) {
        let is_up = |at: &Node| at.id.shard == seat.shard && at.replica.is_some() && !at.follows();
        let up: Vec<usize> =
            (0..self.places.len()).filter(|node| is_up(&self.places[*node])).collect();
        let other = up.get(usize::from(seat.replica.0) % up.len().max(1));
        let to = up.iter().find(|node| self.places[**node].id == seat).or(other);
        self.mail.extend(to.map(|&to| Mail { from, to, message }));
    }

    /// A follower asks for news, each time of another member.
    fn follow(&mut self, node: usize) {
        self.places[node].follows_at = self.now + PACE_US;
        let replica = ReplicaIndex((self.now / PACE_US % self.shape.replicas as u64) as u8);
        self.ask_member(
            node,
            NodeId { replica, ..self.places[node].id },
            ask_for_news(self.replica(node)),
        );
    }

    /// Hands a message to a replica through its gate.
    pub fn hand(&mut self, from: usize, to: usize, message: Message) {
        let sender = self.places[from].id;
        let at = &self.places[to];
        if let (Message::Ask(ask), true) = (&message, self.places[from].follows()) {
            let answers = answer_follower(
                &at.store,
                at.id.shard,
                self.now.saturating_add_signed(at.ahead_us),
                ask,
            );
            return self.mail.extend(answers.into_iter().map(|message| Mail {
                from: to,
                to: from,
                message,
            }));
        }
        match at.machine.gate.message(sender, message) {
            Ok(verified) => self.step(to, Input::Message(sender, verified)),
            Err(Refused::Unknown(_)) => self.mail.push(Mail {
                from: to,
                to: from,
                message: at.machine.ask_for_hand_overs(),
            }),
            Err(Refused::Closed(_)) => {}
            Err(error) => {
                let is_liar =
                    self.watch.as_ref().is_some_and(|watch| watch.liars.contains(&sender));
                assert!(is_liar, "the gate accepts what is well signed: {error}");
            }
        }
    }

    /// Whether the gate of a replica refuses a message.
    #[must_use]
    pub fn is_refused(&self, from: usize, to: usize, message: Message) -> bool {
        self.places[to].machine.gate.message(self.places[from].id, message).is_err()
    }

    /// Delivers what fits, in order, until nothing on its way fits any more.
    pub fn deliver(&mut self, fits: impl Fn(&Mail) -> bool) {
        for _ in 0..20_000 {
            let Some(next) = self.mail.iter().position(&fits) else { return };
            let Mail { from, to, message } = self.mail.remove(next);
            if self.places[to].replica.is_some() {
                self.hand(from, to, message);
            }
        }
        panic!("the replicas never stop talking");
    }

    /// Loses what fits.
    pub fn lose(&mut self, fits: impl Fn(&Mail) -> bool) {
        self.mail.retain(|mail| !fits(mail));
    }

    /// Payments that a replica has reported at this stage, in order.
    #[must_use]
    pub fn stages(&self, node: usize, stage: Stage) -> Vec<PaymentId> {
        let reported = self.events.iter().filter_map(|(at, event)| match event {
            Event::Stages { stage: s, payments, .. } if *at == node && *s == stage => {
                Some(payments)
            }
            _ => None,
        });
        reported.flatten().map(|(id, _)| *id).collect()
    }

    /// Takes the gateways' votes out of the batches on their way: voters have no certificates yet
    /// then.
    pub fn part_votes(&mut self) {
        for mail in &mut self.mail {
            if let Message::Batch(_, vote) = &mut mail.message {
                *vote = None;
            }
        }
    }

    /// Lets time pass, ticking whoever is due, and delivers nothing.
    pub fn pass(&mut self, us: u64) {
        let end = self.now + us;
        loop {
            let places = || self.places.iter().enumerate();
            let due = |at: &Node| {
                Some(at.replica.as_ref()?.deadline()?.saturating_add_signed(-at.ahead_us))
            };
            let ticks = places().filter_map(|(node, at)| Some((due(at)?, node, false)));
            let news = places()
                .filter(|(_, at)| at.follows())
                .map(|(node, at)| (at.follows_at, node, true));
            let Some((at, node, asks)) = ticks.chain(news).min().filter(|(at, ..)| *at <= end)
            else {
                break;
            };
            self.now = self.now.max(at);
            if asks { self.follow(node) } else { self.step(node, Input::Tick) }
        }
        self.now = end;
    }

    /// Lets time pass in small steps and delivers all that fits after each.
    pub fn live(&mut self, us: u64, fits: impl Fn(&Mail) -> bool) {
        for _ in 0..us / 5_000 {
            self.pass(5_000);
            self.deliver(&fits);
        }
    }

    /// A client submits a payment; the gateway makes its batch at once.
    pub fn submit(&mut self, node: usize, payment: &SignedPayment) {
        let verified =
            self.places[node].machine.gate.payment(payment.clone()).expect("payments are signed");
        self.step(node, Input::Submit(1, verified));
    }

    /// A client calls an object.
    pub fn operate(&mut self, node: usize, token: u64, operation: &SignedOperation) {
        let verified = self.places[node]
            .machine
            .gate
            .operations(vec![operation.clone()])
            .remove(0)
            .expect("operations are signed");
        self.step(node, Input::Operate(token, verified));
    }

    /// A client wants to read what has been answered.
    pub fn confirm(&mut self, node: usize, token: u64) {
        self.step(node, Input::Confirm(token));
    }

    /// Owner `n` of the shard of `node`.
    #[must_use]
    pub fn owner(&self, node: usize, n: usize) -> Owner {
        let shard = self.places[node].id.shard;
        *self
            .shape
            .owners
            .iter()
            .filter(|owner| owner.shard == shard)
            .nth(n)
            .expect("every shard has its owners")
    }

    /// The live balance of an account at a replica.
    #[must_use]
    pub fn balance(&self, node: usize, address: &Address) -> u64 {
        use smt_consensus::Ledger;
        let replica = self.places[node].replica.as_ref().expect("the replica runs");
        replica.ledger().account(address).map_or(0, |account| account.balance.0)
    }

    /// A running replica.
    #[must_use]
    pub fn replica(&self, node: usize) -> &Replica<ShardLedger> {
        self.places[node].replica.as_ref().expect("the replica runs")
    }
}

/// A signed payment.
#[must_use]
pub fn pay(owner: &Owner, seq: u64, payee: Address, amount: u64) -> SignedPayment {
    keys::sign_payment(Payment::new(NETWORK, owner.key, Seq(seq), payee, Amount(amount)))
}
