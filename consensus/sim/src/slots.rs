//! Contested slots under every short schedule: bounded model checking of the real replicas.
//!
//! One payer signs two payments at one slot, each handed to another replica; with two slots, the
//! one before is an ordinary payment. **A schedule** is a list of rounds. In a round some ways from
//! replica to replica are shut, or one replica is down. Messages on the other ways arrive in order
//! for 30 ms: long enough for payments to become final and for a cut. Messages on shut ways are
//! held back or lost. A round may begin with a silence up to the next epoch, in which every replica
//! signs its report: so messages come before or after reports. At the end all ways open, the payer
//! repeats its payments, and the slots must get free, also for a further payment.
//!
//! All invariants of the seeded runs ([`crate::watch`]) hold at every step, and at the end all
//! replicas stand at one root. Schedules that lead to one state go on together: replicas are
//! functions of their inputs, so the digest of these names the state.

use crate::lab::{Lab, Mail, pay};
use crate::random::Random;
use crate::shape::Owner;
use crate::watch::{Broken, Watch, guarded};
use smt_consensus::Ledger as _;
use smt_types::{Digest, Seq, SignedPayment};
use std::collections::BTreeSet;
use std::fmt;

/// How long replicas talk in a round.
const TALK_US: u64 = 30_000;

/// Length of an epoch.
const EPOCH_US: u64 = 1_000_000;

/// Longest time until the slots must be free once all ways are open.
const FREE_S: u64 = 30;

/// Failures that are kept.
const KEPT: usize = 5;

/// One round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Round {
    /// Ways that are shut: bit `from * replicas + to`.
    pub shut: u128,
    /// What is on a shut way at the end is lost.
    pub loses: bool,
    /// This replica stops, and starts again at the end.
    pub down: Option<usize>,
    /// Silence up to the next epoch comes first.
    pub waits: bool,
}

impl fmt::Display for Round {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let loses = if self.loses { "loses" } else { "holds" };
        write!(f, "{}{loses} {:b}", if self.waits { "waits, " } else { "" }, self.shut)?;
        self.down.map_or(Ok(()), |node| write!(f, ", {node} is down"))
    }
}

/// Which ways the rounds of a search shut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Space {
    /// One replica hears nobody, is heard by nobody, or both: 10 patterns, 44 rounds.
    Replicas,
    /// Any of the six ways: 64 patterns, 260 rounds.
    Ways,
}

/// All rounds of a space, for three replicas.
#[must_use]
pub fn rounds(space: Space) -> Vec<Round> {
    let way = |from: usize, to: usize| 1u128 << (from * 3 + to);
    let pairs =
        (0..3).flat_map(|from| (0..3).map(move |to| (from, to))).filter(|(from, to)| from != to);
    let ways: Vec<u128> = pairs.map(|(from, to)| way(from, to)).collect();
    let mut patterns: Vec<u128> = match space {
        Space::Ways => {
            let of =
                |set: u32| (0..6).filter(|n| set >> n & 1 == 1).fold(0, |shut, n| shut | ways[n]);
            (0..64).map(of).collect()
        }
        Space::Replicas => {
            let one = |node: usize| {
                let (next, last) = ((node + 1) % 3, (node + 2) % 3);
                let (mute, deaf) =
                    (way(node, next) | way(node, last), way(next, node) | way(last, node));
                [mute, deaf, mute | deaf]
            };
            std::iter::once(0).chain((0..3).flat_map(one)).collect()
        }
    };
    patterns.sort_unstable();
    let mut rounds = Vec::new();
    for waits in [false, true] {
        for shut in &patterns {
            let holds = Round { shut: *shut, waits, ..Round::default() };
            rounds.push(holds);
            if *shut != 0 {
                rounds.push(Round { loses: true, ..holds });
            }
        }
        rounds.extend((0..3).map(|node| Round { down: Some(node), waits, ..Round::default() }));
    }
    rounds
}

/// What a search has shown.
#[derive(Clone, Debug, Default)]
pub struct Found {
    /// Schedules covered.
    pub schedules: u64,
    /// Rounds played for them.
    pub rounds: u64,
    /// Different states they lead to, the last ones included.
    pub states: u64,
    /// Of the last ones, in how many a payment kept the contested slot, and in how many it became
    /// void.
    pub kept: u64,
    /// See above.
    pub void: u64,
    /// Numbers of the rounds that led to a failure, and the failure.
    pub failed: Vec<(Vec<usize>, Broken)>,
}

/// The network before the first round, and what the payer has signed.
pub struct Start {
    lab: Lab,
    payer: Owner,
    /// With the replica each was handed to.
    payments: Vec<(usize, SignedPayment)>,
    slots: u64,
}

impl Start {
    /// `slots`: 1, or 2 with an ordinary payment before the contested slot. `gateways`: who gets
    /// the rivals.
    #[must_use]
    pub fn new(replicas: u8, slots: u64, gateways: [usize; 2]) -> Start {
        let mut lab = Lab::with(0, replicas);
        let mut watch = Watch::new(lab.shape.clone());
        let (payer, payee) = (lab.owner(0, 0), lab.owner(0, 1));
        let mut payments: Vec<(usize, SignedPayment)> = Vec::new();
        if slots > 1 {
            payments.push((gateways[0], pay(&payer, 0, payee.address, 40)));
        }
        // Both together are more than there is.
        for (gateway, amount) in gateways.into_iter().zip([200, 210]) {
            payments.push((gateway, pay(&payer, slots - 1, lab.owner(0, 2).address, amount)));
        }
        payments.iter().for_each(|(_, payment)| watch.signed(payment));
        lab.watch = Some(watch);
        for (node, payment) in &payments {
            lab.submit(*node, payment);
        }
        Start { lab, payer, payments, slots }
    }

    fn play(&self, lab: &mut Lab, round: &Round) {
        if round.waits {
            lab.pass(EPOCH_US - lab.now % EPOCH_US);
        }
        if let Some(node) = round.down {
            lab.stop(node);
        }
        let size = lab.places.len();
        let open = |mail: &Mail| round.shut >> (mail.from * size + mail.to) & 1 == 0;
        lab.live(TALK_US, open);
        if round.loses {
            lab.lose(|mail| !open(mail));
        }
        if let Some(node) = round.down {
            lab.start(node);
        }
    }

    /// All ways are open: the slots get free, and nothing final is lost.
    fn settle(&self, lab: &mut Lab) -> Result<(), Broken> {
        let next = pay(&self.payer, self.slots, lab.owner(0, 1).address, 1);
        if let Some(watch) = &mut lab.watch {
            watch.signed(&next);
        }
        let passed = |lab: &Lab, seq: u64| {
            (0..lab.places.len())
                .all(|node| lab.replica(node).ledger().cut_seq(&self.payer.address) >= Seq(seq))
        };
        for turn in 0..2 * FREE_S as usize {
            if passed(lab, self.slots) {
                lab.submit(turn % lab.places.len(), &next);
            } else {
                self.payments.iter().for_each(|(node, payment)| lab.submit(*node, payment));
            }
            lab.live(EPOCH_US / 2, |_| true);
            if let Some(broken) = lab.broken.take() {
                return Err(broken);
            }
            if passed(lab, self.slots + 1) {
                return finish(lab);
            }
        }
        let seqs: Vec<_> =
            lab.places.iter().enumerate().map(|(node, _)| lab.replica(node)).collect();
        let seqs: Vec<_> =
            seqs.iter().map(|r| (r.decided(), r.ledger().cut_seq(&self.payer.address))).collect();
        Err(("progress", format!("after {FREE_S} s without faults the payer stands at {seqs:?}")))
    }

    /// Plays a schedule to its end.
    ///
    /// # Errors
    /// The first broken invariant, a panic included.
    pub fn run(&self, schedule: &[Round]) -> Result<Lab, Broken> {
        let mut lab = self.lab.copy();
        for round in schedule {
            self.step(&mut lab, round)?;
        }
        self.end(&mut lab)?;
        Ok(lab)
    }

    fn step(&self, lab: &mut Lab, round: &Round) -> Result<(), Broken> {
        guarded(|| {
            self.play(lab, round);
            lab.broken.take().map_or(Ok(()), Err)
        })
    }

    fn end(&self, lab: &mut Lab) -> Result<(), Broken> {
        guarded(|| self.settle(lab))
    }
}

fn finish(lab: &Lab) -> Result<(), Broken> {
    let Some(watch) = &lab.watch else { return Ok(()) };
    let ledgers: Vec<_> =
        (0..lab.places.len()).map(|n| (lab.places[n].id, lab.replica(n).ledger())).collect();
    watch.live_states(&ledgers)?;
    ledgers.iter().try_for_each(|(id, ledger)| watch.ledger(*id, ledger))?;
    if let Some(id) = watch.finals.iter().find(|id| !watch.model.joined.contains_key(id)) {
        return Err(("nothing final is taken back", format!("{id} was final and is in no cut")));
    }
    let newest = ledgers.iter().map(|(_, ledger)| ledger.epoch()).max();
    let roots: BTreeSet<Digest> = ledgers
        .iter()
        .filter(|(_, l)| Some(l.epoch()) == newest)
        .map(|(_, l)| l.state_root())
        .collect();
    if roots.len() > 1 {
        return Err(("2 confluence", format!("different roots at one cut: {roots:?}")));
    }
    Ok(())
}

/// Every schedule of `length` rounds of a space. `tell` is called after each first round that is
/// done with.
pub fn every(
    start: &Start,
    space: Space,
    length: usize,
    mut tell: impl FnMut(usize, &Found),
) -> Found {
    let rounds = rounds(space);
    let mut search = Search { start, rounds, seen: BTreeSet::new(), found: Found::default() };
    for first in 0..search.rounds.len() {
        search.go(&start.lab, length, first, &mut Vec::new());
        tell(first, &search.found);
        if search.found.failed.len() >= KEPT {
            break;
        }
    }
    search.found
}

struct Search<'a> {
    start: &'a Start,
    rounds: Vec<Round>,
    seen: BTreeSet<(usize, Digest)>,
    found: Found,
}

impl Search<'_> {
    /// Plays round `number` on a copy of `lab` and all that may follow.
    fn go(&mut self, lab: &Lab, left: usize, number: usize, schedule: &mut Vec<usize>) {
        let following = (self.rounds.len() as u64).pow(left as u32 - 1);
        let mut lab = lab.copy();
        schedule.push(number);
        self.found.rounds += 1;
        let result = self.start.step(&mut lab, &self.rounds[number]);
        if result.is_err() || !self.seen.insert((left, lab.digest())) {
            self.found.schedules += following;
        } else if left > 1 {
            self.found.states += 1;
            for next in 0..self.rounds.len() {
                self.go(&lab, left - 1, next, schedule);
            }
        } else {
            self.found.states += 1;
            self.found.schedules += 1;
            let ended = self.start.end(&mut lab);
            self.found.end(&lab, schedule, ended);
        }
        if let Err(broken) = result {
            self.found.fail(schedule, broken);
        }
        schedule.pop();
    }
}

impl Found {
    fn fail(&mut self, schedule: &[usize], broken: Broken) {
        if self.failed.len() < KEPT {
            self.failed.push((schedule.to_vec(), broken));
        }
    }

    fn end(&mut self, lab: &Lab, schedule: &[usize], ended: Result<(), Broken>) {
        match ended {
            Err(broken) => self.fail(schedule, broken),
            Ok(()) if lab.watch.as_ref().is_some_and(|watch| watch.model.voids.is_empty()) => {
                self.kept += 1
            }
            Ok(()) => self.void += 1,
        }
    }
}

/// `runs` random schedules for a committee of any size, from seed `seed` on; a failure names its
/// seed instead of rounds.
#[must_use]
pub fn some(replicas: u8, runs: u64, seed: u64) -> Found {
    let mut found = Found::default();
    for seed in seed..seed + runs {
        let (start, schedule) = draw(replicas, seed);
        found.schedules += 1;
        found.rounds += schedule.len() as u64;
        match start.run(&schedule) {
            Ok(lab) => found.end(&lab, &[], Ok(())),
            Err(broken) => found.fail(&[seed as usize], broken),
        }
        if found.failed.len() >= KEPT {
            break;
        }
    }
    found
}

/// The start and the rounds that a seed draws.
#[must_use]
pub fn draw(replicas: u8, seed: u64) -> (Start, Vec<Round>) {
    let mut random = Random::new(seed);
    let size = usize::from(replicas);
    let first = random.index(size);
    let second = (first + random.between(1, size as u64 - 1) as usize) % size;
    let start = Start::new(replicas, random.between(1, 2), [first, second]);
    let round = |random: &mut Random| {
        let share = random.pick(&[0, 100, 300, 600]);
        let mut shut = 0u128;
        for way in 0..size * size {
            shut |= u128::from(random.chance(share)) << way;
        }
        // Some replicas hear nobody, or nobody hears them.
        for node in 0..size {
            if random.chance(150) {
                let ways = |way: fn(usize, usize, usize) -> usize| {
                    (0..size).fold(0u128, |shut, other| shut | 1 << way(size, node, other))
                };
                shut |= if random.chance(500) {
                    ways(|n, a, b| a * n + b)
                } else {
                    ways(|n, a, b| b * n + a)
                };
            }
        }
        let down = random.chance(200).then(|| random.index(size));
        Round { shut, loses: random.chance(400), down, waits: random.chance(450) }
    };
    let length = random.between(2, 8);
    (start, (0..length).map(|_| round(&mut random)).collect())
}
