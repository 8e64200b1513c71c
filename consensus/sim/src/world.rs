//! The kernel: event queue, replicas with their disks, the network between them, the end of faults,
//! progress.

use crate::adversary::{self, Adversary};
use crate::callers::{self, Caller};
use crate::clients::{self, Client};
use crate::describe::{brief, describe, describe_event};
use crate::faults::{Faults, Outage};
use crate::hold;
use crate::machine::Machine;
use crate::options::Options;
use crate::random::Random;
use crate::rogue::Rogue;
use crate::shape::{HOSTILE, PRICED, SHRUNK, START_US, Shape, shape_along};
use crate::state_sync::Fetched;
use crate::store::Store;
use crate::watch::{self, Broken, Fact, Watch, guarded};
use smt_consensus::config::Params;
use smt_consensus::executor::Job;
use smt_consensus::prune::Pruner;
use smt_consensus::routes::Routes;
use smt_consensus::verify::Refused;
use smt_consensus::{Effect, Effects, Input, Ledger, Replica};
use smt_ledger::ShardLedger;
use smt_types::message::{Message, NodeId};
use smt_types::{
    Address, Canonical, Digest, Domain, Epoch, Reconfiguration, ReplicaIndex, ShardAddress,
    SignedPayment, hash,
};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap, VecDeque};
use std::rc::Rc;
use std::sync::Arc;

mod argument;
mod calls;
mod corrupt;
mod cursors;
mod drain;
mod executor;
mod fetching;
mod gas;
mod hostile;
mod ids;
mod lasting;
mod looking;
mod pace;
mod pruning;
mod relays;
mod replicas;
mod restart;
mod restart_plan;
mod room;
mod seats;
mod siege;
mod trouble;
mod wire;

/// Longest time after the end of faults until everything must be done.
const PROGRESS_US: u64 = 60_000_000;

/// A client whose call has waited this many microseconds also asks for confirmed reads.
const IMPATIENCE_US: u64 = 1_500_000;

/// Lines of the event log that a failure shows.
const LOG_LINES: usize = 20_000;

/// What a token stands for.
#[derive(Clone, Copy, Debug)]
enum Call {
    /// An operation: caller and index.
    Operation(usize, usize),
    /// A confirmation, which must show all up to this ordinal.
    Confirmation(u64),
    /// An operation for whose answer nobody waits.
    Stray,
}

/// What happens at a time.
enum Event {
    Deliver { to: usize, from: usize, sender: NodeId, message: Rc<Message>, is_forged: bool },
    Submit { to: usize, payment: Box<SignedPayment> },
    Ran { node: usize, job: Job },
    Tick { node: usize },
    Flush { node: usize, life: u64 },
    Restart { node: usize, life: u64 },
    Burst { client: usize },
    Call { caller: usize },
    Attack,
    Scheme { shard: ShardAddress },
    Lie { shard: ShardAddress, sent: adversary::Sent },
    Forge,
    Leap { shard: ShardAddress },
    Replace,
    Upgrade,
    Resize { number: u32 },
    Approve { node: usize },
    Adopt { node: usize, life: u64, state: Box<Fetched> },
    Follow { node: usize },
    Crash,
    Partition,
    Heal { pairs: Vec<(usize, usize)> },
    TroubleRelay,
    SpoilClock,
    CorrectClock { node: usize },
    Stray { shard: ShardAddress, every: u64, seq: u64 },
    Look,
    Probe,
    Outage,
    Condemn { node: usize },
    NewGenesis,
    End,
}

struct Entry {
    at: u64,
    order: u64,
    event: Event,
}

impl PartialEq for Entry {
    fn eq(&self, other: &Self) -> bool {
        (self.at, self.order) == (other.at, other.order)
    }
}

impl Eq for Entry {}

impl PartialOrd for Entry {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Entry {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (self.at, self.order).cmp(&(other.at, other.order))
    }
}

/// How a replica is to be crashed once it has something to sync.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Doom {
    /// Before the sync: the record may be lost, nothing has left.
    Before,
    /// After it, in the middle of sending.
    After,
}

/// A step whose effects wait for the disk.
struct Waiting {
    sync: bool,
    facts: Vec<Fact>,
    out: Vec<Effect>,
    /// The replica's seat, or a follower.
    by: NodeId,
}

/// A machine. Those of genesis come first, shard by shard, and then newcomers.
struct Node {
    /// Its seat, and what it has last taken itself for: that, or a follower.
    id: NodeId,
    me: NodeId,
    machine: Machine,
    /// Its store is lost, and it never starts again.
    is_gone: bool,
    /// Its next question for news is planned.
    is_following: bool,
    /// Answers to followers that wait for the disk.
    answers: Vec<(usize, Message)>,
    store: Store,
    replica: Option<Replica<ShardLedger>>,
    /// Counts starts; events of earlier lives are void.
    life: u64,
    /// Clock offset: microseconds ahead of true time, minus the largest offset.
    offset: u64,
    /// How far its clock is wrong beyond that, microseconds.
    wrong_us: i64,
    waiting: VecDeque<Waiting>,
    /// Facts that a crash overtook on their way to the disk: some may be there.
    overtaken: Vec<Fact>,
    flushing: bool,
    tick_at: u64,
    doom: Option<Doom>,
    /// If set, it completes only so many more syncs, and then dies for good.
    syncs_left: Option<u64>,
    /// Its messages go through the adversary of its shard.
    is_liar: bool,
    /// The adversary has, or has had, its key.
    has_forged: bool,
    pruner: Pruner,
    /// In which life it has begun to fetch a state, if it is doing so.
    fetches_in: Option<u64>,
}

impl Node {
    fn new(shape: &Shape, id: NodeId, keys: u64, offset: u64) -> Node {
        let is_member = keys < (shape.shards.len() * shape.replicas) as u64;
        Node {
            id,
            me: if is_member { id } else { NodeId::follower(id.shard) },
            machine: Machine::new(shape, id, keys),
            is_gone: false,
            is_following: false,
            answers: Vec::new(),
            store: Store::genesis(shape, id.shard),
            replica: None,
            life: 0,
            offset,
            wrong_us: 0,
            waiting: VecDeque::new(),
            overtaken: Vec::new(),
            flushing: false,
            tick_at: u64::MAX,
            doom: None,
            syncs_left: None,
            is_liar: false,
            has_forged: false,
            pruner: Pruner::new(id.shard),
            fetches_in: None,
        }
    }
}

/// What a run did.
#[derive(Clone, Debug, Default)]
pub struct Counts {
    /// By kind: faults injected.
    pub faults: BTreeMap<&'static str, u64>,
    /// By kind of message: forgeries that an honest replica has neither refused nor ignored.
    pub accepted: BTreeMap<adversary::Name, u64>,
    /// Replicas in each committee.
    pub replicas: usize,
    /// Steps of replicas.
    pub steps: u64,
    /// Messages that left.
    pub messages: u64,
    /// Payments certified.
    pub certified: u64,
    /// Batches that a replica of a triad was told of without being asked.
    pub told: u64,
    /// Payments in cuts.
    pub joined: u64,
    /// Payments credited in another shard.
    pub credited: u64,
    /// How often a shard has passed a credit on.
    pub relayed: u64,
    /// Contested slots that cuts have voided.
    pub voided: u64,
    /// Operations on objects that have run.
    pub operations: u64,
    /// Payments and messages that have reached objects.
    pub delivered: u64,
    /// Those that cuts have returned, because too many were waiting.
    pub overflowed: u64,
    /// Shards whose log has got another sequencer.
    pub handed_over: u64,
    /// Seats replaced.
    pub replaced: u64,
    /// Shards that have changed their rules.
    pub upgraded: u64,
    /// Kinds of evidence that honest replicas hold.
    pub evidence: BTreeSet<&'static str>,
    /// Cuts agreed, over all shards.
    pub cuts: u64,
    /// Rows of old epochs deleted.
    pub deleted: u64,
    /// Cursors that had to match, because both partners were up to date.
    pub compared: u64,
    /// Seconds from the end of faults to the end of the run.
    pub settled_s: u64,
    /// Longest time in which a shard agreed on no cut, seconds.
    pub standstill_s: u64,
    /// Seconds from the end of faults until all shards cut again and all operations were answered.
    pub recovery_s: u64,
}

/// One simulated network.
pub struct World {
    /// The fixed part.
    pub shape: Arc<Shape>,
    faults: Faults,
    random: Random,
    /// Draws what is deleted when.
    pruning: Random,
    /// Draws wrong clocks, deaths and outages.
    lasting: Random,
    /// Draws how long executors take.
    running: Random,
    /// The delays of links, by sender and receiver; machines beyond its size share those of earlier
    /// ones.
    links: Vec<Vec<u64>>,
    /// Kinds of messages that an outage loses now.
    lost_kinds: &'static [&'static str],
    /// Kinds of messages that liars withhold now.
    withheld: adversary::Topic,
    /// Until when the links of a shard with all others are slow.
    slow_until: BTreeMap<ShardAddress, u64>,
    pace: pace::Pace,
    queue: BinaryHeap<Reverse<Entry>>,
    order: u64,
    now: u64,
    end: u64,
    /// No crash, partition or wrong clock begins any more.
    is_ending: bool,
    calm: bool,
    /// When the load has ended too, after which all windows have to drain.
    idle_at: Option<u64>,
    /// Payments that must be certified before the faults may end.
    certified_min: u64,
    rogue: Option<Rogue>,
    adversaries: BTreeMap<ShardAddress, Adversary>,
    siege: siege::Siege,
    cursors: cursors::Cursors,
    terms: Vec<argument::Term>,
    nodes: Vec<Node>,
    blocked: BTreeMap<(usize, usize), u32>,
    clients: Vec<Client>,
    /// Draws what callers of objects do.
    calling: Random,
    callers: Vec<Caller>,
    /// Objects that callers have created.
    traders: Vec<Address>,
    clubs: Vec<Address>,
    /// What each token stands for, from 1.
    tokens: Vec<Call>,
    /// The largest ordinal that each shard has answered.
    heard: BTreeMap<ShardAddress, u64>,
    operators: seats::Operators,
    watch: Watch,
    /// The restart that is still to come.
    restart: Option<restart_plan::Plan>,
    /// Whether a restart has lost entries of a log, so that the counts of programs no longer fit
    /// each other.
    has_lost_entries: bool,
    /// The shard whose time a restart has set back. Its scheduled calls keep their delay, so they
    /// run before the time that they have named.
    set_back: Option<ShardAddress>,
    /// What happened so far.
    pub counts: Counts,
    digest: Option<Digest>,
    log: Option<VecDeque<String>>,
    calm_epochs: Vec<Epoch>,
}

impl World {
    /// The network that `seed` draws.
    #[must_use]
    pub fn new(seed: u64, options: Options) -> World {
        let Options {
            seconds,
            trace,
            liars,
            level,
            digest,
            seats,
            siege,
            small,
            routed,
            restart,
            ..
        } = options;
        let (routed, restart) = (routed && !siege, restart && !siege);
        let small = small && !routed;
        let chosen = level;
        let (liars, level) = match (routed, small) {
            (true, _) => (0, level.or(Some(2))),
            (_, true) => (0, None),
            _ => (liars, level),
        };
        let mut random = Random::new(seed);
        let mut faults = Faults::draw(&mut random);
        if liars > 0 {
            faults.among_liars(&mut random);
            if let Some(level @ 1..) = level {
                faults.with_neighbours(level, &mut random);
            }
        } else if let Some(level) = level {
            faults.over_shards(level, &mut random);
        }
        let mut pruning = Random::new(!seed);
        faults.draw_kept(&mut pruning);
        faults.liars = liars;
        faults.traders &= !faults.rogue;
        if small {
            faults.draw_small(chosen, &mut random);
        } else if routed {
            faults.draw_routed(&mut random);
        }
        let mut lasting = Random::new(seed.rotate_left(48) ^ 0x1a57);
        faults.draw_lasting(faults.liars > 0, &mut lasting);
        let mut running = Random::new(seed.rotate_left(16) ^ 0xe8ec);
        faults.job_max = running.pick(&[200, 200, 5_000, 50_000]);
        (faults.prices, faults.resizes) = (seed % 4 == 1, seed % 18 == 9);
        if (faults.prices || faults.fetches_slowly()) && faults.link_max > 40_000 {
            // Priced or frequent callers add more than one entry in such a round trip. So a late
            // replica could never overtake the log if each answer had a single entry.
            faults.answer_bytes = faults.answer_bytes.max(2_000);
        }
        let restart = restart.then(|| restart_plan::Plan::draw(seed, &mut faults));
        let limits = if faults.prices { PRICED } else { smt_types::Limits::DEVELOPMENT };
        // So few that ordinary traffic makes cuts return payments and messages.
        let limits = if faults.traders && seed.is_multiple_of(2) {
            smt_types::Limits { arrivals_max: 2, ..limits }
        } else {
            limits
        };
        if restart.is_none() {
            faults.draw_hostile(seed);
        }
        let limits = if faults.hostile { HOSTILE } else { limits };
        let limits = if siege {
            faults = Faults::draw_siege(seed, &mut random);
            siege::limits(&faults, &mut random)
        } else {
            limits
        };
        if options.fetch {
            (faults.fetches, faults.retained) = (true, Some(4));
        }
        faults.ids = (options.ids && !siege).then(|| {
            (pruning.pick(&[0, 10, 100, u64::MAX]), pruning.pick(&[0, 2_000_000, 6_000_000]))
        });
        let shape = shape_along(
            faults.level,
            faults.replicas,
            limits,
            if routed { SHRUNK } else { Routes::STANDARD },
        );
        let operators = seats::Operators::draw(seed, if siege { Some(false) } else { seats });
        // Operators who replace seats may also raise the rules.
        let shape = if operators.will_replace() { shape.with_first_rules() } else { shape };
        if faults.fetches && !siege && restart.is_none() && !operators.will_replace() {
            faults.draw_absence(&mut Random::new(seed.rotate_left(24) ^ 0xab5e));
        }
        let mut nodes = Vec::new();
        for shard in &shape.shards {
            for replica in 0..shape.replicas {
                let id = NodeId { shard: *shard, replica: ReplicaIndex(replica as u8) };
                let offset = random.between(0, 2 * faults.skew);
                nodes.push(Node::new(&shape, id, nodes.len() as u64, offset));
            }
        }
        let mut clients =
            if siege { Vec::new() } else { clients::clients(&shape, &faults, &mut random) };
        let mut callers = if faults.call_every > 0 {
            callers::callers(&shape, faults.traders)
        } else {
            Vec::new()
        };
        let rogue = faults.rogue.then(|| Rogue::draw(&shape, &mut random));
        if let Some(Rogue { shard, .. }) = rogue {
            nodes.iter_mut().for_each(|node| node.is_gone = node.id.shard == shard);
            clients.retain(|client| client.owner.shard != shard);
            callers.retain(|caller| caller.shard != shard);
        }
        let mut world = World {
            idle_at: None,
            certified_min: options.certified_min(),
            counts: Counts { replicas: shape.replicas, ..Counts::default() },
            rogue,
            adversaries: BTreeMap::new(),
            siege: siege::Siege::default(),
            cursors: cursors::Cursors::default(),
            terms: Vec::new(),
            restart,
            has_lost_entries: false,
            set_back: None,
            watch: Watch::new(shape.clone()),
            links: lasting::links(nodes.len(), faults.link_max, &mut lasting),
            pace: pace::Pace::new(&shape),
            shape,
            faults,
            random,
            pruning,
            lasting,
            running,
            lost_kinds: &[],
            withheld: &[],
            slow_until: BTreeMap::new(),
            queue: BinaryHeap::new(),
            order: 0,
            now: START_US,
            end: START_US + seconds * 1_000_000,
            is_ending: false,
            calm: false,
            nodes,
            blocked: BTreeMap::new(),
            clients,
            calling: Random::new(seed.rotate_left(32)),
            callers,
            traders: Vec::new(),
            clubs: Vec::new(),
            tokens: Vec::new(),
            heard: BTreeMap::new(),
            operators,
            digest: digest.then_some(Digest::ZERO),
            log: trace.then(VecDeque::new),
            calm_epochs: Vec::new(),
        };
        if siege {
            world.corrupt(world.shape.shards[0]);
        } else if world.faults.liars > 0 {
            world.honest_shards().into_iter().for_each(|shard| world.corrupt(shard));
        }
        if world.faults.ids.is_some() {
            world.add_wallets();
        }
        world.add_patrons();
        world.prepare();
        world.plan_restart();
        world
    }

    fn prepare(&mut self) {
        self.watch.clocks_stray =
            self.faults.wrong_clock + self.faults.leap > 0 || self.faults.liars > 0;
        for node in 0..self.nodes.len() {
            let delay = self.random.below(100_000);
            self.at(delay, Event::Restart { node, life: 0 });
        }
        for client in 0..self.clients.len() {
            let delay = 200_000 + self.random.below(self.faults.burst_every * 2);
            self.at(delay, Event::Burst { client });
        }
        for caller in 0..self.callers.len() {
            let delay = 200_000 + self.calling.below(self.faults.call_every);
            self.at(delay, Event::Call { caller });
        }
        if self.faults.crash > 0 {
            let delay = 300_000 + self.random.wait(self.faults.crash);
            self.at(delay, Event::Crash);
        }
        if self.faults.partition > 0 {
            let delay = self.random.wait(self.faults.partition);
            self.at(delay, Event::Partition);
        }
        if self.faults.hostile {
            self.at(hostile::EVERY_US, Event::Attack);
        }
        self.plan_opponents();
        self.at(1_000_000, Event::Look);
        if self.faults.is_siege {
            self.at(500_000, Event::Probe);
        } else {
            self.at(self.end - self.now, Event::Outage);
        }
        self.plan_changes();
        self.plan_lasting();
    }

    /// The machines that fit.
    fn machines(&self, fits: impl Fn(&Node) -> bool) -> Vec<usize> {
        (0..self.nodes.len()).filter(|node| fits(&self.nodes[*node])).collect()
    }

    /// The shards that run replicas.
    fn honest_shards(&self) -> Vec<ShardAddress> {
        let rogue = self.rogue.as_ref().map(|rogue| rogue.shard);
        self.shape.shards.iter().copied().filter(|shard| Some(*shard) != rogue).collect()
    }

    fn at(&mut self, delay: u64, event: Event) {
        self.order += 1;
        self.queue.push(Reverse(Entry { at: self.now + delay, order: self.order, event }));
    }

    fn note(&mut self, line: impl FnOnce(&World) -> String) {
        if self.log.is_none() {
            return;
        }
        let text = format!("{:>10.6} {}", (self.now - START_US) as f64 / 1e6, line(self));
        if let Some(log) = &mut self.log {
            if log.len() >= LOG_LINES {
                log.pop_front();
            }
            log.push_back(text);
        }
    }

    fn count(&mut self, fault: &'static str) {
        *self.counts.faults.entry(fault).or_default() += 1;
    }

    /// The faults of this run.
    #[must_use]
    pub fn faults(&self) -> &Faults {
        &self.faults
    }

    /// The store of each honest replica that is running.
    pub fn stores(&self) -> impl Iterator<Item = (NodeId, &Store)> {
        let is_honest = |node: &&Node| !node.is_liar && !node.has_forged;
        self.nodes
            .iter()
            .filter(is_honest)
            .filter(|node| !node.is_gone && node.replica.is_some())
            .map(|node| (node.id, &node.store))
    }

    /// The last lines of the event log, if it is kept, and then the adversaries' habits.
    #[must_use]
    pub fn log(&self) -> Vec<String> {
        let Some(log) = &self.log else { return Vec::new() };
        log.iter().cloned().chain(self.adversaries.values().flat_map(Adversary::describe)).collect()
    }

    /// Digest of all effects so far, if asked for.
    #[must_use]
    pub fn digest(&self) -> Option<Digest> {
        self.digest
    }

    /// Seconds since the start.
    #[must_use]
    pub fn seconds(&self) -> f64 {
        (self.now - START_US) as f64 / 1e6
    }

    /// Runs with faults, then without until everything is done, and then without load until all
    /// windows are empty.
    ///
    /// # Errors
    /// The first broken invariant, or what has not come to its end [`PROGRESS_US`] after the end of
    /// faults.
    pub fn run(&mut self) -> Result<(), Broken> {
        // `unchanged` is what was open at the last look, and since when.
        let (mut settled, mut unchanged) = (0, (None, 0));
        while let Some(Reverse(entry)) = self.queue.pop() {
            self.now = entry.at;
            match entry.event {
                Event::Burst { .. } | Event::Call { .. } | Event::Stray { .. }
                    if self.idle_at.is_some() => {}
                Event::Deliver { to, from, sender, message, is_forged } => {
                    self.deliver(to, from, sender, message, is_forged)?
                }
                Event::Submit { to, payment } => self.submit(to, *payment)?,
                Event::Ran { node, job } => self.ran(node, &job)?,
                Event::Tick { node } => self.tick(node)?,
                Event::Flush { node, life } => self.flush(node, life)?,
                Event::Restart { node, life } => self.restart(node, life)?,
                Event::Burst { client } => self.burst(client),
                Event::Call { caller } => self.calls(caller)?,
                Event::Attack => self.attack()?,
                Event::Scheme { shard } => self.scheme(shard)?,
                Event::Lie { shard, sent } => self.lie(shard, &sent)?,
                Event::Forge => self.forge(),
                Event::Leap { shard } => self.leap(shard),
                Event::Replace => self.replace(),
                Event::Upgrade => self.upgrade(),
                Event::Resize { number } => self.resize(number),
                Event::Approve { node } => self.approve(node)?,
                Event::Adopt { node, life, state } => self.adopt(node, life, *state)?,
                Event::Follow { node } => self.follow(node),
                Event::Crash => self.crashes(),
                Event::Partition => self.partition(),
                Event::Heal { pairs } => self.heal(&pairs),
                Event::TroubleRelay => self.trouble_relay(),
                Event::SpoilClock => self.spoil_clock(),
                Event::CorrectClock { node } => self.correct_clock(node),
                Event::Stray { shard, every, seq } => self.stray(shard, every, seq)?,
                Event::Outage => self.outage(),
                Event::Condemn { node } => self.condemn(node),
                Event::NewGenesis => self.restart_network()?,
                Event::Probe => {
                    if self.withstands()? {
                        self.count_results();
                        return self.look();
                    }
                }
                Event::Look => {
                    // Rebuilding tries is slow, so a siege does that only at its end.
                    if self.faults.is_siege {
                        self.keeps_budget()?;
                    } else {
                        self.look()?;
                    }
                    if !self.is_overrun() {
                        self.keeps_pace()?;
                    }
                    self.note_late();
                    self.fetch_states()?;
                    self.learn_ids()?;
                    self.prune();
                    self.revive_liars();
                    if let Some(idle_at) = self.idle_at {
                        // A lock that wakes late may still pay an object, and set its program
                        // going.
                        match (self.is_drained(idle_at)?, self.open_tasks()) {
                            (true, None) => return self.finish(),
                            (true, Some(what)) if self.now > idle_at + 4 * PROGRESS_US => {
                                return Err(("progress", what));
                            }
                            _ => {}
                        }
                    } else if self.calm {
                        let open = self.open();
                        // Twice in a row: what is on its way in the first look must have nothing to
                        // say in the second.
                        settled = if open.is_none() { settled + 1 } else { 0 };
                        // What an outage leaves behind may show only after some seconds.
                        if settled >= if self.faults.outage.is_some() { 6 } else { 2 } {
                            self.counts.settled_s = (self.now - self.end) / 1_000_000;
                            self.end_load();
                        }
                        if open != unchanged.0 {
                            unchanged = (open.clone(), self.now);
                        }
                        let allowed = self.patience_us(open.as_ref(), unchanged.1);
                        if let Some(what) = open.filter(|_| self.now > self.end + allowed) {
                            return Err(("progress", what));
                        }
                    }
                    self.at(1_000_000, Event::Look);
                }
                Event::End => self.calm_down(),
            }
        }
        Err(("progress", "nothing is left to happen".into()))
    }
}
