//! A change of committee, rules or budgets, or a shard's end, under every schedule with one trouble
//! or two: bounded model checking of the real replicas.
//!
//! **A scene** is a network whose first shard is about to announce a change. Owners pay meanwhile,
//! one of them twice at one slot, and a caller calls an object. Time goes in *hops*: all messages
//! on their way arrive, and two milliseconds pass. **A schedule** names a [`Trouble`] for some
//! hops, from the reports of the announcing cut until the first cut after the change. Then troubles
//! end, and all must come to its end ([`Trial::settle`]). All invariants of the seeded runs
//! ([`crate::watch`]) hold at every step.

use crate::callers::{COUNT, add};
use crate::keys;
use crate::lab::{Lab, Mail, pay};
use crate::shape::{Shape, shape};
use crate::watch::{Broken, Check, Watch, guarded};
use smt_consensus::replica::Voting;
use smt_ledger::objects::built_in;
use smt_types::{
    Budgets, Digest, Epoch, Reconfiguration, Rules, ShardAddress, SignedOperation, SignedPayment,
};
use std::sync::Arc;

/// Time of a hop.
const HOP_US: u64 = 2_000;

/// How long a replica is away: longer than a view.
const AWAY_US: u64 = 700_000;

/// Hops in which troubles may begin, at most.
const HOPS_MAX: usize = 100;

/// Longest time until all must be done once troubles have ended.
const SETTLE_S: u64 = 40;

/// A watched network with its clients.
pub struct Trial {
    /// The network.
    pub lab: Lab,
    operations: Vec<SignedOperation>,
}

impl Trial {
    /// All replicas vote, and nothing has happened.
    #[must_use]
    pub fn new(shape: &Arc<Shape>) -> Trial {
        let mut lab = Lab::of(shape);
        lab.watch = Some(Watch::new(shape.clone()));
        Trial { lab, operations: Vec::new() }
    }

    /// What the invariants have seen.
    pub fn watch(&mut self) -> &mut Watch {
        self.lab.watch.as_mut().unwrap()
    }

    /// The running machines of a shard.
    #[must_use]
    pub fn running(&self, shard: ShardAddress) -> Vec<usize> {
        let places = self.lab.places.iter().enumerate();
        places
            .filter(|(_, at)| at.id.shard == shard && at.replica.is_some())
            .map(|(node, _)| node)
            .collect()
    }

    /// One of the replicas that vote in a shard, another one with each `turn`.
    fn voter(&self, shard: ShardAddress, turn: usize) -> Option<usize> {
        let mut voters = self.running(shard);
        voters.retain(|node| *self.lab.replica(*node).voting() == Voting::Yes);
        voters.get(turn % voters.len().max(1)).copied()
    }

    /// All operators of the first shard approve these changes.
    pub fn approve(&mut self, changes: &[Reconfiguration]) {
        for node in 0..self.lab.places.len() {
            if self.lab.places[node].id.shard == self.lab.shape.shards[0] {
                self.lab.approve(node, changes);
            }
        }
    }

    /// An owner hands a payment to a replica of its shard, and repeats it later.
    pub fn pay(&mut self, turn: usize, payment: &SignedPayment) {
        self.watch().signed(payment);
        if let Some(node) =
            self.voter(payment.payment.slot().payer.shard(self.lab.shape.level), turn)
        {
            self.lab.submit(node, payment);
        }
    }

    /// A caller hands its next operation to a replica of the first shard, and repeats it later.
    pub fn call(&mut self, turn: usize) {
        let seq = self.operations.len();
        self.operations.push(add(
            keys::public_key(4, 0),
            built_in(self.lab.shape.shards[0]),
            seq as u64,
            COUNT,
            1,
        ));
        self.repeat_call(turn, seq);
    }

    fn repeat_call(&mut self, turn: usize, seq: usize) {
        if let Some(node) = self.voter(self.lab.shape.shards[0], turn) {
            self.lab.operate(node, seq as u64, &self.operations[seq]);
        }
    }

    /// Whether the invariants have held so far.
    ///
    /// # Errors
    /// The first that has not.
    pub fn check(&self) -> Check {
        self.lab.broken.clone().map_or(Ok(()), Err)
    }

    /// All messages arrive, and clients repeat what is open, until `changes` changes of any kind
    /// have been made and all is done.
    ///
    /// # Errors
    /// The first broken invariant, or what has not come to its end.
    pub fn settle(&mut self, changes: u64) -> Check {
        let mut open = None;
        for turn in 0..4 * SETTLE_S as usize {
            self.check()?;
            open = self.open(changes);
            if open.is_none() {
                let watch = self.lab.watch.as_ref().unwrap();
                let mut running =
                    self.lab.places.iter().filter_map(|at| Some((at.id, at.replica.as_ref()?)));
                return running.try_for_each(|(id, replica)| watch.ledger(id, replica.ledger()));
            }
            self.unpaid().iter().for_each(|payment| self.pay(turn, payment));
            (self.watch().ordered.count()..self.operations.len())
                .for_each(|seq| self.repeat_call(turn, seq));
            self.lab.live(250_000, |_| true);
        }
        Err(("progress", format!("after {SETTLE_S} s without faults {}", open.unwrap_or_default())))
    }

    /// Payments that could be next in a cut.
    fn unpaid(&mut self) -> Vec<SignedPayment> {
        let watch = &*self.watch();
        let is_next = |signed: &&SignedPayment| {
            let (next, balance) = watch.spendable(&signed.payment.slot().payer);
            signed.payment.seq.0 == next && signed.payment.amount <= balance
        };
        watch.payments.values().filter(is_next).cloned().collect()
    }

    fn open(&mut self, changes: u64) -> Option<String> {
        let unpaid = self.unpaid().pop();
        let Lab { places, watch, .. } = &mut self.lab;
        let watch = watch.as_mut()?;
        let made = watch.seats.replaced() + watch.seats.upgrades + watch.seats.resized;
        if made != changes {
            return Some(format!("{made} of {changes} changes are made"));
        }
        if places.iter().filter_map(|at| at.replica.as_ref()).any(|it| it.has_ended()) {
            // What is in no cut by now stays unpaid, and the invariants show that it was not final.
            places.iter().for_each(|at| watch.receipts(&at.store));
            let late =
                places.iter().position(|at| at.replica.as_ref().is_some_and(|it| !it.has_ended()));
            return late.map(|node| format!("machine {node} has not ended")).or(watch.seats.open());
        }
        for (node, at) in places.iter().enumerate() {
            let Some(replica) = &at.replica else { continue };
            watch.receipts(&at.store);
            let (committee, epoch) = (replica.committee(), watch.model.epoch(at.id.shard));
            let has_seat =
                committee.seats(at.id.replica, &keys::replica_keys(at.machine.keys).ed25519);
            // A follower hears of a cut a little later.
            let decided = Epoch(replica.decided().0 + u64::from(!has_seat));
            let is_through = watch.seats.last_cut_by(at.id.shard) == Some(committee.digest())
                && committee.since() <= epoch
                && replica.announced().is_none();
            if !is_through || decided < epoch || (has_seat && *replica.voting() != Voting::Yes) {
                return Some(format!(
                    "machine {node} stands at {} of {epoch}: {:?}",
                    replica.decided(),
                    replica.voting()
                ));
            }
        }
        if watch.ordered.count() < self.operations.len() {
            return Some(format!("operation {} has not run", watch.ordered.count()));
        }
        let flying = watch
            .model
            .in_flight()
            .pop()
            .map(|(from, to)| format!("credits from {from} to {to} are in flight"));
        unpaid
            .map(|signed| format!("{:?} is in no cut", signed.payment))
            .or(flying)
            .or(watch.seats.open())
    }
}

/// What changes.
#[derive(Clone, Copy, Debug)]
enum Change {
    /// The store of this seat is lost.
    Wiped(usize),
    /// This seat's machine takes up other keys.
    Rotated(usize),
    /// A newcomer takes this seat while its machine runs.
    Moved(usize),
    /// The rules of genesis give way to the next ones.
    Rules,
    /// The budgets fall to the lowest that are allowed. A replica that ran one entry by the wrong
    /// ones would get another state.
    Budgets,
    /// The shard ends for a restart.
    End,
}

/// A network, and what changes in its first shard. Replica 0 is the sequencer; replicas 1 and 2
/// propose the two cuts.
#[derive(Clone, Copy, Debug)]
pub struct Scene {
    /// Its name in commands.
    pub name: &'static str,
    level: u8,
    replicas: usize,
    /// So many of the last replicas are dead.
    dead: usize,
    change: Change,
}

/// All scenes. In those of nine, each replica that runs is needed.
pub const SCENES: [Scene; 11] = [
    Scene { name: "wiped", level: 0, replicas: 3, dead: 0, change: Change::Wiped(2) },
    Scene { name: "sequencer", level: 0, replicas: 3, dead: 0, change: Change::Wiped(0) },
    Scene { name: "rotated", level: 0, replicas: 3, dead: 0, change: Change::Rotated(0) },
    Scene { name: "moved", level: 0, replicas: 3, dead: 0, change: Change::Moved(1) },
    Scene { name: "credits", level: 1, replicas: 3, dead: 0, change: Change::Wiped(1) },
    Scene { name: "nine-wiped", level: 0, replicas: 9, dead: 1, change: Change::Wiped(2) },
    Scene { name: "nine-rotated", level: 0, replicas: 9, dead: 2, change: Change::Rotated(0) },
    Scene { name: "drill", level: 0, replicas: 3, dead: 0, change: Change::Rules },
    Scene { name: "budgets", level: 0, replicas: 3, dead: 0, change: Change::Budgets },
    Scene { name: "end", level: 0, replicas: 3, dead: 0, change: Change::End },
    Scene { name: "four-end", level: 0, replicas: 4, dead: 0, change: Change::End },
];

/// What goes wrong in a hop. Messages are counted in the order in which they arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trouble {
    /// This message is lost.
    Lost(usize),
    /// The receiver of this message crashes before its answers leave, and starts again at once.
    Crash(usize),
    /// This machine crashes before the hop, and starts again at once.
    Restart(usize),
    /// This machine is down for longer than a view.
    Down(usize),
    /// For as long, messages from or to a machine are held back or lost.
    #[expect(missing_docs, reason = "the names say it")]
    Away { node: usize, is_mute: bool, is_deaf: bool, loses: bool },
}

/// Hops, each with the number of its trouble among those that are possible there.
pub type Schedule = Vec<(usize, usize)>;

/// A scene under way.
struct Play {
    trial: Trial,
    hop: usize,
    /// Troubles that last, and until when.
    lasting: Vec<(Trouble, u64)>,
}

impl Scene {
    /// The scene with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<Scene> {
        SCENES.into_iter().find(|scene| scene.name == name)
    }

    /// Whether it has more than three replicas.
    #[must_use]
    pub fn is_large(&self) -> bool {
        self.level > 0 || self.replicas > 3
    }

    /// The network when the reports for the announcing cut are on their way. Payments between
    /// shards are in them.
    fn start(&self) -> Play {
        let mut trial = Trial::new(&shape(self.level, self.replicas).with_first_rules());
        let lab = &mut trial.lab;
        (self.replicas - self.dead..self.replicas).for_each(|node| lab.stop(node));
        let change = match self.change {
            Change::Wiped(old) | Change::Moved(old) => lab.newcomer(old).1,
            Change::Rotated(node) => lab.rotate(node, 1_000),
            Change::End => Reconfiguration::End(Digest([7; 32])),
            Change::Rules => Reconfiguration::Rules(Rules::DRILL),
            Change::Budgets => Reconfiguration::Budgets(Budgets {
                number: 1,
                fuel_per_second: 1_000_000,
                bytes_per_second: 64 << 10,
            }),
        };
        let last = lab.shape.shards.len() * self.replicas - 1;
        let (here, there) = (lab.owner(0, 9), lab.owner(last, 8));
        trial.pay(0, &pay(&here, 0, there.address, 5));
        trial.pay(1, &pay(&there, 0, here.address, 6));
        trial.lab.live(900_000, |_| true);
        if let Change::Wiped(old) = self.change {
            trial.lab.stop(old);
        }
        trial.approve(&[change]);
        trial.lab.pass(1_000_000 - trial.lab.now % 1_000_000);
        Play { trial, hop: 0, lasting: Vec::new() }
    }

    /// Plays a schedule to its end. `tell` hears of each trouble.
    ///
    /// # Errors
    /// The first broken invariant, a panic included.
    pub fn run(
        &self,
        schedule: &[(usize, usize)],
        mut tell: impl FnMut(usize, Trouble, &[Mail]),
    ) -> Check {
        let mut play = self.start();
        guarded(|| {
            for (hop, number) in schedule {
                while play.hop < *hop {
                    play.hop(None);
                }
                let trouble = play.troubles().get(*number).copied();
                let trouble =
                    trouble.ok_or(("schedule", format!("hop {hop} has no trouble {number}")))?;
                tell(*hop, trouble, &play.trial.lab.mail);
                play.hop(Some(trouble));
            }
            play.end()
        })
    }

    /// Plays the schedules with exactly `troubles` troubles. `takes` chooses among the last ones.
    pub fn search(&self, troubles: usize, mut takes: impl FnMut(Trouble) -> bool) -> Found {
        let mut found = Found::default();
        found.go(self, self.start(), troubles, &mut Vec::new(), &mut takes);
        found
    }
}

impl Play {
    fn copy(&self) -> Play {
        let trial = Trial { lab: self.trial.lab.copy(), operations: self.trial.operations.clone() };
        Play { trial, hop: self.hop, lasting: self.lasting.clone() }
    }

    /// Whether the first cut after the change is agreed, or all replicas have ended.
    fn is_through(&mut self) -> bool {
        let shard = self.trial.lab.shape.shards[0];
        let watch = self.trial.watch();
        watch.seats.changed_with.is_some_and(|epoch| watch.model.epoch(shard) > epoch)
            || self
                .trial
                .lab
                .places
                .iter()
                .all(|at| at.replica.as_ref().is_some_and(|it| it.has_ended()))
            || self.hop >= HOPS_MAX
    }

    /// The troubles that the next hop can have.
    fn troubles(&self) -> Vec<Trouble> {
        let (lab, shard) = (&self.trial.lab, self.trial.lab.shape.shards[0]);
        let mut troubles = Vec::new();
        for (number, mail) in
            lab.mail.iter().enumerate().filter(|(_, mail)| self.shut(mail).is_none())
        {
            let [from, to] = [mail.from, mail.to].map(|node| &lab.places[node]);
            if to.replica.is_some() && (from.id.shard == shard || to.id.shard == shard) {
                troubles.extend([Trouble::Lost(number), Trouble::Crash(number)]);
            }
        }
        for node in self.trial.running(shard) {
            troubles.extend([Trouble::Restart(node), Trouble::Down(node)]);
            for (is_mute, is_deaf) in [(true, false), (false, true), (true, true)] {
                troubles.extend([false, true].map(|loses| Trouble::Away {
                    node,
                    is_mute,
                    is_deaf,
                    loses,
                }));
            }
        }
        troubles
    }

    /// If the way of a message is shut: whether it is lost.
    fn shut(&self, mail: &Mail) -> Option<bool> {
        self.lasting.iter().find_map(|(trouble, _)| match *trouble {
            Trouble::Away { node, is_mute, is_deaf, loses } => {
                ((is_mute && mail.from == node) || (is_deaf && mail.to == node)).then_some(loses)
            }
            _ => None,
        })
    }

    fn hop(&mut self, trouble: Option<Trouble>) {
        let lab = &mut self.trial.lab;
        let arriving = std::mem::take(&mut lab.mail);
        match trouble {
            Some(Trouble::Restart(node)) => lab.restart(node),
            Some(Trouble::Down(node)) => lab.stop(node),
            _ => {}
        }
        let lasts = |trouble: &Trouble| matches!(trouble, Trouble::Down(_) | Trouble::Away { .. });
        self.lasting.extend(trouble.filter(lasts).map(|trouble| (trouble, lab.now + AWAY_US)));
        for (number, mail) in arriving.into_iter().enumerate() {
            let shut = self.shut(&mail);
            let lab = &mut self.trial.lab;
            if shut == Some(false) {
                lab.mail.push(mail);
            } else if shut.is_none()
                && trouble != Some(Trouble::Lost(number))
                && lab.places[mail.to].replica.is_some()
            {
                let sent = lab.mail.len();
                lab.hand(mail.from, mail.to, mail.message);
                if trouble == Some(Trouble::Crash(number)) {
                    lab.mail.truncate(sent);
                    lab.restart(mail.to);
                }
            }
        }
        self.load();
        self.hop += 1;
        // Hops without messages do not count. A replica asks or reports within a few epochs, unless
        // it is stuck.
        for _ in 0..2_000 {
            self.trial.lab.pass(HOP_US);
            let now = self.trial.lab.now;
            for (trouble, _) in self.lasting.extract_if(.., |(_, until)| *until <= now) {
                if let Trouble::Down(node) = trouble {
                    self.trial.lab.start(node);
                }
            }
            if self.trial.lab.mail.iter().any(|mail| self.shut(mail) != Some(false)) {
                break;
            }
        }
    }

    fn checked_hop(&mut self, trouble: Option<Trouble>) -> Check {
        guarded(|| {
            self.hop(trouble);
            self.trial.check()
        })
    }

    /// What clients do in this hop: something is under way at each report and each cut.
    fn load(&mut self) {
        let (trial, turn) = (&mut self.trial, self.hop / 2);
        let last = trial.lab.shape.shards.len() * trial.lab.shape.replicas - 1;
        let payee = trial.lab.owner(if turn.is_multiple_of(2) { 0 } else { last }, 9).address;
        match self.hop {
            0..16 if self.hop.is_multiple_of(2) => {
                let payer = trial.lab.owner(0, turn);
                trial.pay(turn, &pay(&payer, 0, payee, 300));
                if turn == 1 || turn == 3 {
                    trial.pay(turn + 1, &pay(&payer, 0, payee, 301));
                }
            }
            1 | 5 | 9 | 13 => trial.call(turn / 2),
            _ => {}
        }
    }

    /// No further trouble begins.
    fn end(&mut self) -> Check {
        while self.hop < 16 || !self.lasting.is_empty() {
            self.hop(None);
        }
        self.trial.settle(1)
    }
}

/// What a search has shown.
#[derive(Clone, Debug, Default)]
pub struct Found {
    /// Schedules played to their end.
    pub schedules: u64,
    /// Of those, in how many the cut that made the change was decided in a later view than the
    /// first.
    pub later_views: u64,
    /// The first failures, each with the command that replays it.
    pub failed: Vec<(String, Broken)>,
}

impl Found {
    /// Tries each trouble at each hop from here on.
    fn go(
        &mut self,
        scene: &Scene,
        mut play: Play,
        left: usize,
        schedule: &mut Schedule,
        takes: &mut dyn FnMut(Trouble) -> bool,
    ) {
        if left == 0 {
            let ended = guarded(|| play.end());
            self.schedules += 1;
            self.later_views += u64::from(play.trial.watch().seats.has_changed_views);
            return self.note(scene, schedule, ended);
        }
        while !play.is_through() && self.failed.len() < 5 {
            for (number, trouble) in play.troubles().into_iter().enumerate() {
                if left == 1 && !takes(trouble) {
                    continue;
                }
                let mut next = play.copy();
                schedule.push((play.hop, number));
                match next.checked_hop(Some(trouble)) {
                    Ok(()) => self.go(scene, next, left - 1, schedule, takes),
                    broken => self.note(scene, schedule, broken),
                }
                schedule.pop();
            }
            if let broken @ Err(_) = play.checked_hop(None) {
                return self.note(scene, schedule, broken);
            }
        }
    }

    fn note(&mut self, scene: &Scene, schedule: &Schedule, result: Check) {
        let troubles: String =
            schedule.iter().map(|(hop, number)| format!(" {hop}:{number}")).collect();
        self.failed.extend(
            result
                .err()
                .map(|broken| (format!("smt-sim closing {}{troubles}", scene.name), broken)),
        );
    }
}
