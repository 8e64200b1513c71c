//! A shard with a quorum up goes on, whatever messages were lost before, and even if the other
//! replicas never come back.
//!
//! The seeded runs ([`crate::world`]) let everybody return before they demand progress. Here some
//! never do. A seed draws this:
//!
//! 1. Wallets pay while each kind of message is, on each way and for some hundred milliseconds,
//!    delivered, held back or lost.
//! 2. Replicas stop just after a message of a drawn kind has been delivered, so that crashes hit
//!    the steps of the protocol. Some start again; as many as the committee bears never do. One
//!    member may lie, where the committee bears liars.
//! 3. Then all ways between those who are up are open, and wallets repeat their payments. Within a
//!    minute every payment must be in a cut, every credit must have arrived, cuts must go on, and
//!    all states must be equal.
//!
//! The invariants of the seeded runs ([`crate::watch`]) hold at every step.

use crate::adversary::{Actions, Adversary, Powers, Scene, Sent};
use crate::lab::{Lab, Mail, pay};
use crate::random::Random;
use crate::watch::{Broken, Watch, guarded};
use smt_consensus::{Event, Ledger as _};
use smt_types::cut::Phase;
use smt_types::message::Message;
use smt_types::{Seq, SignedPayment};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

/// Length of a step, microseconds; a message takes one while there is trouble.
const STEP_US: u64 = 5_000;

/// Steps of a second.
const SECOND: u64 = 1_000_000 / STEP_US;

/// Seconds in which everything must be done once all ways are open.
const SETTLED_S: u64 = 60;

/// Messages of one step after which replicas are held to answer answers for ever.
const TALK_MAX: u64 = 40_000;

/// Payments of one account.
const PAYMENTS_MAX: usize = 4;

/// A network to search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kind {
    /// h: there are 3^h shards.
    pub level: u8,
    /// Replicas of a shard.
    pub replicas: u8,
    /// Whether a member of the first shard lies.
    pub lies: bool,
}

impl Kind {
    /// What a seed searches: three, four and nine replicas, three shards, and one liar where the
    /// committee bears one.
    #[must_use]
    pub fn of(seed: u64) -> Kind {
        let (level, replicas, lies) = [
            (0, 3, false),
            (1, 3, false),
            (0, 4, false),
            (0, 9, true),
            (0, 3, false),
            (0, 4, true),
            (0, 9, false),
            (1, 3, false),
        ][(seed % 8) as usize];
        Kind { level, replicas, lies }
    }
}

/// Runs a seed.
///
/// # Errors
/// What did not come to its end, or the invariant that broke, with the story of the crashes.
pub fn run(seed: u64) -> Result<(), String> {
    let mut run = Run::new(seed, Kind::of(seed));
    let outcome = guarded(|| {
        run.trouble();
        run.settle()
    });
    outcome.map_err(|(name, what)| {
        format!("{name}: {what}; gone for good {:?}; {}", run.gone, run.story.join("; "))
    })
}

/// Runs seeds on all cores and hands on what failed as it comes; answers how many did.
pub fn sweep(seeds: Range<u64>, failed: impl Fn(u64, &str) + Sync) -> usize {
    let (next, count) = (AtomicU64::new(seeds.start), AtomicUsize::new(0));
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if seed >= seeds.end {
                        return;
                    }
                    if let Err(what) = run(seed) {
                        count.fetch_add(1, Ordering::Relaxed);
                        failed(seed, &what);
                    }
                }
            });
        }
    });
    count.into_inner()
}

/// What becomes of a kind of message on one way, for a while.
#[derive(Clone, Copy, PartialEq)]
enum Way {
    Open,
    Held,
    Lost,
}

/// A crash to come.
struct Stop {
    /// Not before this step.
    after: u64,
    /// At the `nth` delivered message of this kind from then on.
    kind: &'static str,
    nth: u64,
    node: usize,
    returns: bool,
}

struct Run {
    lab: Lab,
    random: Random,
    size: usize,
    liar: Option<(usize, Adversary)>,
    /// The liar's messages that have not left yet, each with its time.
    lies: Vec<(u64, Sent)>,
    gone: Vec<usize>,
    /// Payments by owner, each with its shard, one a slot; and second payments at some of these
    /// slots.
    signed: BTreeMap<usize, Vec<(usize, SignedPayment)>>,
    rivals: Vec<(usize, SignedPayment)>,
    story: Vec<String>,
}

fn kind(message: &Message) -> &'static str {
    match message {
        Message::CutVote(vote) if vote.phase == Phase::Commit => "commit",
        Message::CutVote(_) => "prepare",
        other => other.kind(),
    }
}

impl Run {
    fn new(seed: u64, kind: Kind) -> Run {
        let mut lab = Lab::with(kind.level, kind.replicas);
        let mut watch = Watch::new(lab.shape.clone());
        let mut random = Random::new(seed);
        let size = usize::from(kind.replicas);
        let liar = kind.lies.then(|| {
            let node = random.index(size);
            watch.liars.insert(lab.places[node].id);
            let keys = BTreeMap::from([(lab.places[node].id.replica, node as u64)]);
            let powers = Powers { keys, ..Powers::default() };
            (node, Adversary::draw(&lab.shape, powers, lab.now, !seed))
        });
        lab.watch = Some(watch);
        let (signed, rivals) = (BTreeMap::new(), Vec::new());
        let story = liar.iter().map(|(node, _)| format!("{node} lies")).collect();
        Run { lab, random, size, liar, lies: Vec::new(), gone: Vec::new(), signed, rivals, story }
    }

    fn is_liar(&self, node: usize) -> bool {
        self.liar.as_ref().is_some_and(|(liar, _)| *liar == node)
    }

    /// The honest replicas of a shard that run.
    fn up(&self, shard: usize) -> Vec<usize> {
        let nodes = shard * self.size..(shard + 1) * self.size;
        nodes
            .filter(|node| self.lab.places[*node].replica.is_some() && !self.is_liar(*node))
            .collect()
    }

    /// An account signs its next payment and hands it to some replica of its shard. One in six
    /// signs two payments at that seq.
    fn pay(&mut self) {
        let owners = self.lab.shape.owners.clone();
        let number = self.random.index(owners.len());
        let owner = owners[number];
        let list = self.signed.entry(number).or_default();
        if list.len() >= PAYMENTS_MAX {
            return;
        }
        let payee = owners[(number + 1 + self.random.index(owners.len() - 1)) % owners.len()];
        let payment = pay(&owner, list.len() as u64, payee.address, self.random.between(1, 90));
        let shard = owner.shard.index() as usize;
        list.push((shard, payment.clone()));
        let mut payments = vec![payment.clone()];
        if self.random.below(6) == 0 {
            let other = pay(&owner, payment.payment.seq.0, owners[number ^ 1].address, 91);
            self.rivals.push((shard, other.clone()));
            payments.push(other);
        }
        for payment in payments {
            if let Some(watch) = &mut self.lab.watch {
                watch.signed(&payment);
            }
            let up = self.up(shard);
            let gateway = self.random.pick(&up);
            self.lab.submit(gateway, &payment);
        }
    }

    fn trouble(&mut self) {
        let until = self.random.between(100, 800);
        let lasts = self.random.pick(&[40, 150, 400, 800]);
        let (badness, pays) = (self.random.below(45), self.random.between(4, 34));
        let mut stops = self.stops(until);
        let mut ways: BTreeMap<(&'static str, usize, usize), Way> = BTreeMap::new();
        for step in 0..until {
            if step % lasts == 0 {
                ways.clear();
            }
            if self.random.below(pays) == 0 {
                self.pay();
            }
            self.pass();
            // What these messages bring about is on its way until the next step.
            for mail in std::mem::take(&mut self.lab.mail) {
                let (what, random) = (kind(&mail.message), &mut self.random);
                let way = *ways.entry((what, mail.from, mail.to)).or_insert_with(|| {
                    match random.below(100) {
                        n if n < badness => Way::Lost,
                        n if n < badness * 3 / 2 => Way::Held,
                        _ => Way::Open,
                    }
                });
                match way {
                    Way::Lost => continue,
                    Way::Held => {
                        self.lab.mail.push(mail);
                        continue;
                    }
                    Way::Open => self.deliver(mail),
                }
                for stop in stops.iter_mut().filter(|stop| stop.after <= step && stop.kind == what)
                {
                    stop.nth -= 1;
                }
                while let Some(at) = stops.iter().position(|stop| stop.nth == 0) {
                    let stop = stops.remove(at);
                    self.stop(step, &stop);
                }
            }
        }
        stops.iter().for_each(|stop| self.stop(until, stop));
        // What is held arrives, or never does.
        if self.random.below(2) == 0 {
            self.lab.lose(|_| true);
        }
    }

    /// As many crashes as each committee bears, most of them for good, and now and then a restart
    /// more.
    fn stops(&mut self, until: u64) -> Vec<Stop> {
        const KINDS: [&str; 8] = [
            "prepare",
            "commit",
            "commit",
            "proposal",
            "report",
            "header_signature",
            "applied",
            "view_change",
        ];
        let bound = self.size - self.lab.shape.network.committees[0].quorum();
        let mut drawn: Vec<(usize, bool)> = Vec::new();
        for shard in 0..self.lab.shape.shards.len() {
            let liars = usize::from(shard == 0 && self.liar.is_some());
            for _ in liars..bound {
                let node = shard * self.size + self.random.index(self.size);
                drawn.push((node, self.random.below(4) == 0));
            }
        }
        if self.random.below(3) == 0 {
            drawn.push((self.random.index(self.lab.places.len()), true));
        }
        let mut known = BTreeSet::new();
        drawn.retain(|(node, returns)| !self.is_liar(*node) && (*returns || known.insert(*node)));
        let random = &mut self.random;
        let stop = |(node, returns)| Stop {
            after: random.below(until),
            kind: random.pick(&KINDS),
            nth: random.between(1, 6),
            node,
            returns,
        };
        drawn.into_iter().map(stop).collect()
    }

    fn stop(&mut self, step: u64, stop: &Stop) {
        let Stop { kind, node, returns, .. } = *stop;
        if self.lab.places[node].replica.is_none() {
            return;
        }
        let back = if returns { " and starts again" } else { "" };
        self.story
            .push(format!("{} ms: {node} stops after a {kind}{back}", step * STEP_US / 1_000));
        self.lab.stop(node);
        if returns {
            self.lab.start(node);
        } else {
            self.gone.push(node);
        }
    }

    /// A message arrives, if its receiver runs; messages of a liar go to its adversary first.
    fn deliver(&mut self, mail: Mail) {
        let Mail { from, to, message } = mail;
        if self.lab.places[to].replica.is_none() {
            return;
        }
        if self.is_liar(from) {
            let (seat, to) = (self.lab.places[from].id.replica, self.lab.places[to].id);
            return self.consult(|liar, scene| liar.tell(scene, seat, &[to], &Rc::new(message)));
        }
        if self.is_liar(to) {
            self.consult(|liar, scene| liar.hear(scene, &message));
        }
        self.lab.hand(from, to, message);
    }

    fn consult(&mut self, decide: impl FnOnce(&mut Adversary, Scene<'_>) -> Actions) {
        let (honest, Lab { shape, now, .. }) = (self.up(0)[0], &self.lab);
        let Some((_, liar)) = &mut self.liar else { return };
        let actions = decide(liar, Scene { shape, replica: self.lab.replica(honest), now: *now });
        self.lies.extend(actions.sent.into_iter().map(|sent| (now + sent.wait_us, sent)));
    }

    /// One step's time passes, and the liar's messages that are due arrive.
    fn pass(&mut self) {
        self.lab.pass(STEP_US);
        self.consult(Adversary::act);
        let due: Vec<_> = self.lies.extract_if(.., |(at, _)| *at <= self.lab.now).collect();
        for (_, Sent { from, to, message, .. }) in due {
            let (from, to) = (usize::from(from.0), usize::from(to.replica.0));
            let id = self.lab.places[from].id;
            if let Some(Err(broken)) = self.lab.watch.as_mut().map(|it| it.hears(id, &message)) {
                self.lab.broken.get_or_insert(broken);
            }
            self.lab.hand(from, to, Rc::unwrap_or_clone(message));
        }
    }

    /// A second with all ways open. Messages take no time here.
    fn live(&mut self) -> Result<(), Broken> {
        for _ in 0..SECOND {
            self.pass();
            let mut talk: BTreeMap<(&'static str, usize, usize), u64> = BTreeMap::new();
            for said in 0.. {
                if self.lab.mail.is_empty() {
                    break;
                }
                let mail = self.lab.mail.remove(0);
                if said > TALK_MAX * 3 / 4 {
                    *talk.entry((kind(&mail.message), mail.from, mail.to)).or_default() += 1;
                }
                if said > TALK_MAX {
                    return Err(("progress", format!("replicas never stop talking: {talk:?}")));
                }
                self.deliver(mail);
            }
        }
        Ok(())
    }

    fn settle(&mut self) -> Result<(), Broken> {
        let start = self.epochs();
        // Epochs that did not exist when the trouble ended.
        let since = start.iter().max().unwrap_or(&0) + 4;
        for second in 0..SETTLED_S as usize {
            for (shard, payment) in
                self.signed.values().flatten().chain(&self.rivals).cloned().collect::<Vec<_>>()
            {
                // A payer that knows its payment to be final does not repeat it.
                if !self
                    .lab
                    .watch
                    .as_ref()
                    .is_some_and(|watch| watch.finals.contains(&payment.payment.id()))
                {
                    let up = self.up(shard);
                    self.lab.submit(up[second % up.len()], &payment);
                }
            }
            self.live()?;
            if let Some(broken) = self.lab.broken.take() {
                return Err(broken);
            }
            if self.open(since).is_none() {
                return self.are_equal();
            }
        }
        let open = self.open(since).unwrap_or_default();
        Err(("progress", format!("{open}; epochs {start:?} -> {:?}", self.epochs())))
    }

    fn epochs(&self) -> Vec<u64> {
        let decided =
            |at: &crate::lab::Node| at.replica.as_ref().map_or(0, |replica| replica.decided().0);
        self.lab.places.iter().map(decided).collect()
    }

    /// What is not done yet: slots in no cut, credits under way, cuts that do not move.
    fn open(&self, since: u64) -> Option<String> {
        let owners = &self.lab.shape.owners;
        for (number, list) in &self.signed {
            let (owner, end) = (&owners[*number], Seq(list.len() as u64));
            // A liar can overstate the run behind a contested slot (rule "void-run").
            let may_skip = self.liar.is_some()
                && self.rivals.iter().any(|(_, rival)| rival.payment.slot().payer == owner.address);
            for node in self.up(owner.shard.index() as usize) {
                let seq = self.lab.replica(node).ledger().cut_seq(&owner.address);
                if seq < end || (seq > end && !may_skip) {
                    return Some(format!(
                        "replica {node} has account {number} at seq {} of {}",
                        seq.0,
                        list.len()
                    ));
                }
            }
        }
        let flying = self.lab.watch.as_ref()?.model.in_flight();
        if !flying.is_empty() {
            return Some(format!("credits under way {flying:?}"));
        }
        let up = (0..self.lab.shape.shards.len()).flat_map(|shard| self.up(shard));
        let behind = up.map(|node| (self.lab.replica(node).decided().0, node)).min()?;
        (behind.0 < since)
            .then(|| format!("replica {} stands at epoch {}, not {since}", behind.1, behind.0))
    }

    fn are_equal(&self) -> Result<(), Broken> {
        if let Some(watch) = &self.lab.watch
            && let Some(id) = watch.finals.iter().find(|id| !watch.model.joined.contains_key(id))
        {
            return Err(("13 final is in a cut", format!("{id} was final and is in no cut")));
        }
        for shard in 0..self.lab.shape.shards.len() {
            let mut roots = BTreeMap::new();
            for node in self.up(shard) {
                let ledger = self.lab.replica(node).ledger();
                if *roots.entry(ledger.epoch()).or_insert(ledger.state_root())
                    != ledger.state_root()
                {
                    return Err((
                        "equal cut, equal root",
                        format!("shard {shard} at {:?}", ledger.epoch()),
                    ));
                }
            }
        }
        let stopped = |(node, event): &&(usize, Event)| {
            !self.is_liar(*node) && matches!(event, Event::NotVoting(_) | Event::Forked(_))
        };
        let stopped = self.lab.events.iter().find(stopped);
        stopped.map_or(Ok(()), |(node, event)| {
            Err(("honest replicas go on", format!("{node}: {event:?}")))
        })
    }
}
