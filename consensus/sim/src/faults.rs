//! Which faults a run uses, and how strongly: drawn per run (swarm testing), so that runs differ in
//! kind.

use crate::adversary::{TOPICS, Topic};
use crate::random::Random;
use smt_types::ShardAddress;

/// Kinds of messages that a run may lose more of than of others.
const KINDS: [&str; 14] = [
    "vote",
    "certificate",
    "applied",
    "report",
    "proposal",
    "cut_vote",
    "header_signature",
    "credits",
    "decision",
    "operations",
    "entry",
    "log_vote",
    "excerpt",
    "standing",
];

/// A fault that lasts longer than every timeout and back-off. It ends a run's faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outage {
    /// All replicas of a shard but one are down.
    Quorum,
    /// All messages of these kinds are lost.
    Kinds(&'static [&'static str]),
    /// One replica is down until it needs a state, and liars withhold all messages of a topic.
    Absence(Topic),
}

/// Limits so small that a run fills them, as in [`smt_consensus::Params`].
#[derive(Clone, Copy, Debug)]
pub struct SmallLimits {
    /// Batches of one gateway in the window.
    pub batches: usize,
    /// Payments of one gateway in the window.
    pub payments: usize,
    /// How long a batch stays in the window without a cut, microseconds.
    pub keep_open_us: u64,
    /// Credits that one cut consumes.
    pub credits: u64,
    /// Payments in a gateway's queue.
    pub queue: usize,
}

/// Times in microseconds, chances in permille.
#[derive(Clone, Debug, Default)]
pub struct Faults {
    /// 3^h shards.
    pub level: u8,
    /// Replicas per shard.
    pub replicas: usize,
    /// One-way delay inside a shard and its spread.
    pub delay: (u64, u64),
    /// Extra delay between shards.
    pub far: u64,
    /// Messages lost.
    pub loss: u64,
    /// Further messages lost, of one kind.
    pub mute: Option<(&'static str, u64)>,
    /// Messages repeated.
    pub duplicate: u64,
    /// Messages that take up to a second more, and so are overtaken.
    pub straggle: u64,
    /// Mean time between partitions; 0 for none.
    pub partition: u64,
    /// Mean time between crashes of one replica; 0 for none.
    pub crash: u64,
    /// Longest time down.
    pub down: u64,
    /// Of crashes, how many take a whole shard.
    pub shard_crash: u64,
    /// Of crashes, how many take the whole network.
    pub all_crash: u64,
    /// Of crashes, how many hit just when a record of the victim is being written.
    pub aimed: u64,
    /// A slow replica: (node, delay of everything it sends and receives).
    pub slow: Option<(usize, u64)>,
    /// Largest clock offset to either side.
    pub skew: u64,
    /// Longest sync.
    pub sync: u64,
    /// Owners that sign two payments at one seq.
    pub double_spend: bool,
    /// Payments that exceed the balance, permille.
    pub overdraft: u64,
    /// Payments that take nearly all there is, permille.
    pub tight: u64,
    /// Payments per batch.
    pub batch_max: u16,
    /// Longest wait of a batch for the answers to the one before.
    pub answer_wait: u64,
    /// Mean time between an owner's bursts.
    pub burst_every: u64,
    /// Most payments of a burst.
    pub burst_max: u64,
    /// Largest amount of an ordinary payment.
    pub amount_max: u64,
    /// Payments that are sent to several gateways at once, permille.
    pub everywhere: u64,
    /// Mean time between calls of an object by one caller; 0 for none.
    pub call_every: u64,
    /// Whether each shard gets objects that hold money, call each other and act by themselves.
    pub traders: bool,
    /// Whether payments cost a fee, storage a deposit, and work gas: with seeds 1, 5, 9 and so on.
    pub prices: bool,
    /// Whether the operators change the budgets twice: with seeds 9, 27, 45 and so on.
    pub resizes: bool,
    /// Whether the budget is tiny, and a stranger uses all of the first shard's.
    pub hostile: bool,
    /// Accounts and payments of a cut that a replica hashes at a time.
    pub cut_slice: usize,
    /// Epochs that are kept beyond those that are still needed; older ones are deleted.
    pub retained: Option<u64>,
    /// Whether late replicas fetch a later state, so that pruning need not wait for them.
    pub fetches: bool,
    /// Each link has a delay of its own, from 1 ms up to this; 0 for none.
    pub link_max: u64,
    /// Whether the links of liars have no such delay.
    pub quick_liars: bool,
    /// Whether the run is a siege: an attack that never ends, on a timely network.
    pub is_siege: bool,
    /// Whether the liars' replicas accept any signature, so that the adversary can delude them.
    pub deludes: bool,
    /// Whether an honest sequencer's messages are held up now and then, so that it is suspected.
    pub hiccups: bool,
    /// Mean time between two clocks that go wrong; 0 for none.
    pub wrong_clock: u64,
    /// A long fault, and its length.
    pub outage: Option<(Outage, u64)>,
    /// Whether as many replicas as each committee bears die at some time and never come back.
    pub deaths: bool,
    /// Longest time that the executor takes for a job, unless it straggles.
    pub job_max: u64,
    /// Bytes of entries in one answer.
    pub answer_bytes: usize,
    /// Small limits. With them, some owners sign any payments at all.
    pub small: Option<SmallLimits>,
    /// Byzantine replicas in each committee.
    pub liars: usize,
    /// Whether the keys of the last shard sign any header, instead of running replicas.
    pub rogue: bool,
    /// How far all clocks of one shard are ahead for a few seconds; 0 for not at all.
    pub leap: u64,
    /// Whether districts have three shards, and messages between shards pass only between partners.
    pub is_routed: bool,
    /// Mean time between two shards that die or become slow for some seconds; 0 for none.
    pub relay_trouble: u64,
    /// Credits that one cut consumes, if that is fewer than usual although the other limits are not
    /// small.
    pub cut_credits: Option<u64>,
    /// If the run has wallets: how many request ids replicas remember, and for how long at least.
    pub ids: Option<(u64, u64)>,
}

impl Faults {
    /// Draws a run's faults.
    #[must_use]
    pub fn draw(random: &mut Random) -> Faults {
        let level = u8::from(!random.chance(80));
        let replicas = if level == 0 && random.chance(250) { 9 } else { 3 };
        let shards = if level == 0 { 1 } else { 3 };
        let mut faults = Faults {
            level,
            replicas,
            delay: (random.between(100, 3_000), random.between(100, 8_000)),
            far: random.between(0, 30_000),
            sync: random.pick(&[200, 1_000, 5_000, 20_000]),
            batch_max: random.pick(&[2, 4, 16, 64]),
            answer_wait: random.pick(&[0, 4_000, 40_000]),
            burst_every: if level == 0 { 350_000 } else { 1_600_000 },
            burst_max: 5,
            amount_max: 60,
            everywhere: random.pick(&[0, 50, 300]),
            ..Faults::default()
        };
        while !faults.any() {
            if random.chance(450) {
                faults.loss = random.pick(&[5, 20, 80, 200]);
            }
            if random.chance(350) {
                faults.duplicate = random.pick(&[10, 50, 200]);
            }
            if random.chance(400) {
                faults.straggle = random.pick(&[5, 30, 120]);
            }
            if random.chance(450) {
                faults.partition = random.pick(&[1_500_000, 4_000_000]);
            }
            if random.chance(600) {
                faults.crash = random.pick(&[400_000, 1_000_000, 3_000_000]);
                faults.down = random.pick(&[20_000, 300_000, 2_000_000, 5_000_000]);
                faults.shard_crash = random.pick(&[0, 100, 300]);
                faults.all_crash = random.pick(&[0, 0, 50]);
                faults.aimed = random.pick(&[0, 500, 900]);
            }
        }
        if random.chance(250) {
            let node = random.index(shards * replicas);
            faults.slow = Some((node, random.pick(&[20_000, 150_000, 700_000])));
        }
        if random.chance(400) {
            faults.skew = random.pick(&[5_000, 150_000, 2_000_000]);
        }
        if random.chance(350) {
            faults.overdraft = random.pick(&[3, 15]);
        }
        if random.chance(300) {
            faults.mute = Some((random.pick(&KINDS), random.pick(&[200, 500])));
        }
        if random.chance(400) {
            faults.tight = random.pick(&[30, 120]);
        }
        faults.double_spend = random.chance(400);
        faults
    }

    /// The same faults for 3^`level` shards of three, which share the payments that three shards
    /// have otherwise.
    pub fn over_shards(&mut self, level: u8, random: &mut Random) {
        let shards = u64::from(ShardAddress::count(level));
        (self.level, self.replicas, self.burst_every) =
            (level, 3, if level == 0 { 350_000 } else { 533_000 * shards });
        if let Some((node, _)) = &mut self.slow {
            *node = random.index(shards as usize * 3);
        }
    }

    /// The same faults for one committee of nine with Byzantine members; in half of the runs those
    /// are all the trouble there is.
    pub fn among_liars(&mut self, random: &mut Random) {
        if random.chance(500) {
            let Faults {
                delay,
                sync,
                batch_max,
                answer_wait,
                everywhere,
                double_spend,
                overdraft,
                tight,
                ..
            } = *self;
            let kept = Faults {
                delay,
                sync,
                batch_max,
                answer_wait,
                everywhere,
                double_spend,
                overdraft,
                tight,
                ..Faults::default()
            };
            *self = kept;
        }
        // Liars slow the shard down, and each batch costs some hundred messages. So bursts are
        // longer, and seldom lack funds.
        (self.level, self.replicas, self.burst_every, self.burst_max, self.amount_max) =
            (0, 9, 700_000, 10, 20);
        (self.tight, self.overdraft) = (self.tight / 8, self.overdraft / 3);
        // Beside the liars, each further fault takes the quorum away. The shard needs time in
        // between to get anything done.
        (self.crash, self.partition, self.loss) =
            (self.crash * 4, self.partition * 3, self.loss / 2);
    }

    /// Spreads the same load over 3^`level` shards. In half of the runs, the last is a rogue.
    pub fn with_neighbours(&mut self, level: u8, random: &mut Random) {
        (self.level, self.rogue) = (level, random.chance(500));
        self.burst_every *= u64::from(ShardAddress::count(level) - u32::from(self.rogue));
    }

    /// Draws small limits, a network, and its opponents. Windows fill with few payments, so the
    /// load is light. The network has 3^`level` shards, if that is given.
    pub fn draw_small(&mut self, level: Option<u8>, random: &mut Random) {
        (self.level, self.replicas) =
            random.pick(&[(0, 3), (0, 3), (1, 3), (1, 3), (0, 4), (0, 4), (0, 4), (1, 4), (0, 9)]);
        self.level = level.unwrap_or(self.level);
        self.liars = (self.replicas - 1) / 3;
        self.rogue = self.level == 1 && random.chance(600);
        self.small = Some(SmallLimits {
            batches: random.pick(&[3, 6, 16]),
            payments: random.pick(&[12, 48, 1_024]),
            keep_open_us: random.pick(&[1_000_000, 3_000_000, 10_000_000]),
            credits: random.pick(&[9, 30, 3_000]),
            queue: random.pick(&[24, 100, 10_000]),
        });
        self.retained = random.chance(800).then(|| random.pick(&[1, 1, 4]));
        (self.burst_every, self.amount_max) =
            (if self.level == 0 { 2_000_000 } else { 5_000_000 }, 20);
        self.call_every = random.pick(&[0, 0, 2_000_000]);
        self.traders =
            self.call_every > 0 && !self.rogue && self.replicas < 9 && random.chance(300);
        self.slow = self.slow.map(|(_, wait)| (random.index(self.replicas), wait));
        self.leap = random.pick(&[0, 0, 0, 0, 0, 0, 12_000_000, 240_000_000]);
        if self.liars > 0 {
            // Beside the liars, each further fault takes the quorum away.
            (self.crash, self.partition, self.loss) =
                (self.crash * 4, self.partition * 3, self.loss / 2);
        }
    }

    /// Draws a siege. Committees of five, six and nine stay safe with more liars than they can go
    /// on with, so they expose a threshold that confuses the two numbers.
    #[must_use]
    pub fn draw_siege(seed: u64, random: &mut Random) -> Faults {
        let replicas = if random.chance(700) { 4 } else { random.pick(&[3, 5, 5, 5, 6, 6, 7, 9]) };
        let quorum = smt_types::committee::quorum(replicas);
        let safe = 2 * quorum - replicas - 1;
        let live = safe.min(replicas - quorum);
        let liars = random.pick(&[live, safe, safe.min(live + 1)]);
        Faults {
            is_siege: true,
            level: u8::from(random.chance(200)),
            replicas,
            liars,
            deludes: random.chance(if liars > 1 { 600 } else { 100 }),
            prices: seed % 4 == 1,
            hiccups: seed % 5 == 2,
            delay: (random.between(100, 3_000), random.between(100, 8_000)),
            far: random.between(0, 30_000),
            link_max: random.pick(&[0, 0, 40_000, 0, 150_000, 40_000]),
            quick_liars: random.chance(600),
            skew: random.pick(&[0, 5_000, 150_000]),
            sync: random.pick(&[200, 1_000, 5_000]),
            job_max: random.pick(&[200, 5_000]),
            // Beside the liars, each crash takes the quorum away, so it has to be short.
            crash: random.pick(&[0, 0, 0, 6_000_000]),
            down: 20_000,
            aimed: 700,
            deaths: random.chance(300),
            batch_max: random.pick(&[16, 64]),
            answer_wait: 4_000,
            answer_bytes: 1 << 20,
            cut_slice: random.pick(&[3, 2_048]),
            retained: random.chance(150).then_some(4),
            small: Some(SmallLimits {
                batches: random.pick(&[2, 4, 16, 64]),
                payments: random.pick(&[48, 1_024]),
                keep_open_us: random.pick(&[1_000_000, 3_000_000, 10_000_000]),
                credits: random.pick(&[30, 3_000]),
                queue: random.pick(&[24, 100]),
            }),
            ..Faults::default()
        }
    }

    /// Draws what troubles credits on long routes. Few operations are called, because many shards
    /// are costly to simulate.
    pub fn draw_routed(&mut self, random: &mut Random) {
        self.is_routed = true;
        self.relay_trouble = random.pick(&[0, 3_000_000, 3_000_000, 10_000_000]);
        self.cut_credits = random.pick(&[None, Some(36), Some(120)]);
        self.rogue = self.level > 0 && random.chance(200);
        self.call_every = random.pick(&[0, 2_000_000, 2_000_000]);
        self.traders = self.call_every > 0 && !self.rogue && random.chance(700);
        if random.chance(300) {
            self.mute = Some((
                random.pick(&["credits", "chain", "header", "ask"]),
                random.pick(&[200, 500]),
            ));
        }
    }

    /// Draws what is kept of old epochs, and how cuts are executed. From numbers of its own, so
    /// that all else of a run is as it was without.
    pub fn draw_kept(&mut self, random: &mut Random) {
        self.retained = random.chance(500).then(|| random.pick(&[1, 4]));
        self.cut_slice = random.pick(&[1, 3, 2_048]);
        self.call_every = random.pick(&[0, 30_000, 300_000, 300_000, 2_000_000]);
        self.traders = self.call_every > 0 && random.chance(500);
    }

    /// Draws what slows a shard down, and what lasts long.
    pub fn draw_lasting(&mut self, has_liars: bool, random: &mut Random) {
        self.link_max = random.pick(&[0, 0, 0, 40_000, 150_000]);
        self.quick_liars = random.chance(600);
        self.wrong_clock = random.pick(&[0, 0, 0, 6_000_000]) * u64::from(self.leap == 0);
        let outages = [
            Outage::Quorum,
            Outage::Quorum,
            Outage::Kinds(&["proposal", "entry"]),
            Outage::Kinds(&["cut_vote", "log_vote"]),
            Outage::Kinds(&["report", "operations"]),
        ];
        self.outage = random
            .chance(150)
            .then(|| (random.pick(&outages), random.between(21_000_000, 45_000_000)));
        self.deaths = random.chance(if self.outage.is_some() { 600 } else { 200 });
        self.answer_bytes = random.pick(&[1, 2_000, 1 << 20]);
        if has_liars && self.call_every > 0 {
            // An entry costs nine replicas some hundred and fifty messages.
            self.call_every = self.call_every.max(100_000);
        }
        if has_liars && random.chance(300) {
            (self.quick_liars, self.link_max) = (true, random.pick(&[10_000, 40_000, 150_000]));
        }
    }

    /// Lets half of the runs with fetched states end with an absence.
    pub fn draw_absence(&mut self, random: &mut Random) {
        if random.chance(500) && !self.hostile {
            let outage = Outage::Absence(random.pick(&TOPICS));
            (self.outage, self.deaths) = (Some((outage, 21_000_000)), false);
        }
    }

    /// Seeds 3, 11, 19 and so on have a stranger, unless they have an outage. Honest callers then
    /// stay within their share of the tiny budget.
    pub fn draw_hostile(&mut self, seed: u64) {
        self.hostile = seed % 8 == 3 && self.outage.is_none();
        if self.hostile {
            (self.traders, self.call_every, self.answer_bytes) =
                (false, self.call_every.max(500_000), 1 << 20);
        }
    }

    /// Whether many entries meet tiny answers. A replica that has missed hundreds of entries then
    /// takes as long as it otherwise would for hundreds of megabytes.
    pub fn fetches_slowly(&self) -> bool {
        self.answer_bytes < 1 << 20 && (1..300_000).contains(&self.call_every)
    }

    /// Whether messages or replicas suffer at all.
    #[must_use]
    pub fn any(&self) -> bool {
        self.loss + self.duplicate + self.straggle + self.partition + self.crash > 0
    }
}
