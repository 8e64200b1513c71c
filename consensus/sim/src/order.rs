//! The ordered log under every short schedule: bounded model checking of the real code
//! ([`smt_consensus::order`]).
//!
//! Three honest replicas run that code. **The network** is everything they have ever signed. A step
//! uses any of it, at any time, any number of times or never: that is loss, delay, repetition and
//! overtaking in one. A crash is a replica that takes no more steps. A restart leaves what was
//! synced. Time is not in it: a replica may suspect whenever the rules allow it.
//!
//! With four replicas one lies. It runs no code: whatever it could have signed counts as signed.
//!
//! **Simplified**, so that there are fewer states:
//! - A cut is decided in one step, by any quorum of reports signed so far. Its votes have a search
//!   of their own ([`crate::twins`]).
//! - The replica whose vote makes an entry final learns it at once, which is the earliest time for
//!   an answer. Others learn it from cuts.
//!
//! After some of the states each quorum must go on alone: with nothing but what it holds it must
//! make a new entry final.

use crate::shape::shape;
use smt_consensus::order::failover::next_cut;
use smt_consensus::order::log::{Log, LogReport, Placement};
use smt_consensus::table::Table;
use smt_types::cut::Phase;
use smt_types::log::{LogCertificate, LogVote};
use smt_types::{Bounded, Committee, Digest, Epoch, LogHead, LogPoint, ReplicaIndex, Signature};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::rc::Rc;

/// Honest replicas.
const HONEST: usize = 3;

/// Bounds of a search.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// The liar's place in a committee of four; of three, nobody lies. Replica 0 is the first
    /// sequencer.
    pub liar: Option<u8>,
    /// Entries in a log.
    pub positions: u64,
    /// Cuts.
    pub epochs: u64,
    /// Different reports that a replica signs in an epoch, each in a later view.
    pub reports: usize,
    /// After how many new states one is checked for progress.
    pub every: usize,
    /// States after which the search gives up.
    pub room: usize,
}

impl Bounds {
    /// Bounds for searches of a few minutes at most.
    #[must_use]
    pub const fn new(liar: Option<u8>, positions: u64, epochs: u64, reports: usize) -> Bounds {
        Bounds { liar, positions, epochs, reports, every: 100, room: 20_000_000 }
    }
}

/// What a search has shown.
#[derive(Clone, Debug, Default)]
pub struct Found {
    /// Different states.
    pub states: usize,
    /// States from which each quorum has gone on alone.
    pub checked: usize,
    /// Steps in the longest schedule.
    pub depth: usize,
    /// All schedules within the bounds are covered.
    pub is_whole: bool,
    /// The broken invariant, and a shortest schedule that breaks it.
    pub failed: Option<(&'static str, Vec<String>)>,
}

/// A broken invariant, and the steps that led to it.
type Broken = (&'static str, Vec<Step>);

/// Reports that a cut joins, by place in the committee.
type Joined = [Option<LogReport>; HONEST + 1];

/// An honest replica, and what it does.
type Step = (usize, Act);

#[derive(Clone, Copy, Debug)]
enum Act {
    /// It signs an entry.
    Sign,
    /// It gets an entry.
    Entry(LogPoint),
    /// It gets all votes that there are for an entry.
    Votes(Phase, LogPoint),
    /// It gets the prepare votes that another replica has stored.
    Proof(usize),
    /// It signs a report, in a new view if it has signed one before. `true`: it wants to suspect.
    Report(bool),
    Execute,
    Restart,
    /// Not of this replica alone: a quorum decides the cut that these reports give.
    Decide(Joined),
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct State {
    logs: [Rc<Log>; HONEST],
    /// Stored with commit votes.
    proofs: [Option<LogCertificate>; HONEST],
    /// The newest cut that each replica has executed.
    epochs: [u64; HONEST],
    /// Different reports that each has signed for the cut after that.
    reports: [Vec<LogReport>; HONEST],
    /// Who has voted: a bit for each honest replica.
    votes: BTreeMap<(Phase, LogPoint), u8>,
    /// Decided cuts that somebody has not executed yet, and the newest.
    cuts: BTreeMap<u64, LogHead>,
    /// The longest log that was ever final somewhere.
    answered: LogPoint,
    /// The same when the first report of the open epoch was signed: its cut must cover it.
    owed: LogPoint,
}

/// A stand-in for digests that spells out the log: one byte for each entry, from the first on. It
/// names term, sequencer and kind.
fn after(end: LogPoint, cut: &LogHead, kind: u8) -> LogPoint {
    let mut entry = end.entry;
    entry.0[end.position as usize] = 1 + kind + 4 * (cut.sequencer.0 + 4 * cut.term.0 as u8);
    LogPoint { position: end.position + 1, entry }
}

fn first(point: LogPoint, position: u64) -> LogPoint {
    let mut entry = Digest::ZERO;
    let length = position.min(point.position) as usize;
    entry.0[..length].copy_from_slice(&point.entry.0[..length]);
    LogPoint { position: length as u64, entry }
}

fn placement(point: LogPoint) -> Placement {
    let code = point.entry.0[point.position as usize - 1] - 1;
    let (term, sequencer) = (Epoch(u64::from(code / 16)), ReplicaIndex(code / 4 % 4));
    Placement { term, sequencer, point, before: first(point, point.position - 1).entry }
}

fn covers(long: LogPoint, short: LogPoint) -> bool {
    first(long, short.position) == short
}

impl State {
    fn log(&mut self, i: usize) -> &mut Log {
        Rc::make_mut(&mut self.logs[i])
    }

    fn newest(&self) -> (u64, LogHead) {
        self.cuts.last_key_value().map(|(epoch, cut)| (*epoch, *cut)).unwrap_or_default()
    }

    /// Nothing that was final anywhere may differ or be missing.
    fn check_final(&mut self, log: LogPoint) -> Result<(), &'static str> {
        let (_, cut) = self.newest();
        if ![self.answered, cut.end].iter().all(|other| covers(log, *other) || covers(*other, log))
        {
            return Err("two entries at one position");
        }
        if log.position > cut.end.position
            && placement(first(log, cut.end.position + 1)).term < cut.term
        {
            return Err("a final entry is lost with its sequencer");
        }
        self.answered = self.answered.max(log);
        Ok(())
    }

    /// Forgets what no replica can use any more.
    fn tidy(&mut self) {
        let (oldest, newest) = (self.epochs.into_iter().min().unwrap_or(0), self.newest().0);
        self.cuts.retain(|epoch, _| *epoch > oldest || *epoch == newest);
        let term = self.logs.iter().map(|log| log.cut().term).min();
        let end = self.logs.iter().map(|log| log.cut().end.position).min();
        self.votes.retain(|(_, point), _| {
            Some(placement(*point).term) >= term && Some(point.position) > end
        });
    }
}

/// Who is there, and what they may do.
struct Net<'a> {
    committee: &'a Committee,
    bounds: Bounds,
    /// Honest replicas that are connected.
    up: &'a [usize],
    /// Everything ever signed can be had, and the liar talks. Otherwise there is only what these
    /// replicas hold.
    is_open: bool,
}

impl Net<'_> {
    fn place(&self, i: usize) -> ReplicaIndex {
        ReplicaIndex(i as u8 + u8::from(self.bounds.liar.is_some_and(|liar| liar <= i as u8)))
    }

    fn start(&self) -> State {
        let log = |i| Rc::new(Log::new(self.committee, self.place(i), LogHead::default()));
        State {
            logs: [0, 1, 2].map(log),
            proofs: [const { None }; HONEST],
            epochs: [0; HONEST],
            reports: [const { Vec::new() }; HONEST],
            votes: BTreeMap::new(),
            cuts: BTreeMap::from([(0, LogHead::default())]),
            answered: LogPoint::default(),
            owed: LogPoint::default(),
        }
    }

    /// Entries of its term that `i` may get.
    fn entries(&self, s: &State, i: usize) -> Vec<LogPoint> {
        let cut = s.logs[i].cut();
        let voted = s
            .votes
            .keys()
            .filter(|(_, point)| placement(*point).term == cut.term && covers(*point, cut.end));
        let ends: Vec<LogPoint> =
            std::iter::once(cut.end).chain(voted.map(|(_, point)| *point)).collect();
        let has = |j: &usize, point| {
            s.logs[*j].missing(point).is_none() || covers(s.logs[*j].cut().end, point)
        };
        let mut entries: Vec<LogPoint> = ends
            .iter()
            .flat_map(|end| {
                (cut.end.position + 1..=end.position).map(|position| first(*end, position))
            })
            .filter(|point| self.is_open || self.up.iter().any(|j| has(j, *point)))
            .collect();
        if self.is_open && self.bounds.liar == Some(cut.sequencer.0) {
            for end in ends.iter().filter(|end| end.position < self.bounds.positions) {
                // The second kind only once somebody has the first: which is which makes no
                // difference.
                let both = [0, 1].map(|kind| after(*end, cut, kind));
                let is_known = self.up.iter().any(|j| has(j, both[0]));
                entries.extend(both.iter().take(1 + usize::from(is_known)));
            }
        }
        entries.sort_unstable();
        entries.dedup();
        entries
    }

    /// All that can happen next; without disturbance, the first is the best.
    fn steps(&self, s: &State) -> Vec<Step> {
        let mut steps = Vec::new();
        let (newest, cut) = s.newest();
        for i in self.up.iter().copied() {
            let log = &s.logs[i];
            if s.epochs[i] < newest {
                steps.push((i, Act::Execute));
            }
            let entries =
                self.entries(s, i).into_iter().filter(|point| log.missing(*point).is_some());
            steps.extend(entries.map(|point| (i, Act::Entry(point))));
            // Votes of other terms must not count. Of this term, prepare votes matter once there
            // are q.
            let fixed = log.fixed().map_or(0, |proof| proof.point.position);
            let votes = s.votes.iter().filter(|((phase, point), bits)| {
                let is_new =
                    *phase == Phase::Prepare && point.position > fixed && self.is_quorum(**bits);
                is_new || placement(*point).term != log.cut().term
            });
            steps.extend(votes.map(|((phase, point), _)| (i, Act::Votes(*phase, *point))));
            if !self.is_open {
                steps.extend(self.up.iter().map(|j| (i, Act::Proof(*j))));
            }
        }
        if newest < self.bounds.epochs {
            steps.extend(self.joins(s).into_iter().map(|joined| (0, Act::Decide(joined))));
        }
        for i in self.up.iter().copied() {
            // One new entry is enough to see progress.
            let may_sign = |end: LogPoint| {
                end.position < self.bounds.positions && (self.is_open || !is_new(end))
            };
            if s.logs[i].next_entry().is_some_and(may_sign) {
                steps.push((i, Act::Sign));
            }
            if s.epochs[i] == newest
                && newest < self.bounds.epochs
                && s.reports[i].len() < self.bounds.reports
            {
                let is_gone = !self.up.iter().any(|j| self.place(*j) == cut.sequencer);
                let suspects: &[bool] = if self.is_open { &[false, true] } else { &[is_gone] };
                steps.extend(suspects.iter().map(|doubt| (i, Act::Report(*doubt))));
            }
            if self.is_open {
                steps.push((i, Act::Restart));
            }
        }
        steps
    }

    /// Sets of reports that a cut can join: of each replica one or none.
    fn joins(&self, s: &State) -> Vec<Joined> {
        let (newest, cut) = s.newest();
        let mut reports: [Vec<LogReport>; HONEST + 1] = Default::default();
        for i in self.up.iter().filter(|i| s.epochs[**i] == newest) {
            reports[usize::from(self.place(*i).0)].clone_from(&s.reports[*i]);
        }
        if let Some(liar) = self.bounds.liar.filter(|_| self.is_open) {
            let prepared = s
                .votes
                .keys()
                .filter(|(phase, _)| *phase == Phase::Prepare)
                .map(|(_, point)| *point);
            let logs = prepared.chain([cut.end]);
            reports[usize::from(liar)] =
                logs.flat_map(|log| [false, true].map(|doubt| LogReport { log, doubt })).collect();
        }
        let mut joins = vec![Joined::default()];
        for (place, reports) in reports.iter().enumerate() {
            for joined in joins.clone() {
                joins.extend(reports.iter().map(|report| {
                    let mut joined = joined;
                    joined[place] = Some(*report);
                    joined
                }));
            }
        }
        joins.retain(|joined| joined.iter().flatten().count() >= self.committee.quorum());
        joins
    }

    /// Takes a step.
    fn take(&self, s: &mut State, (i, act): Step) -> Result<(), &'static str> {
        match act {
            Act::Sign => {
                let Some(end) = s.logs[i].next_entry() else { return Ok(()) };
                let point = after(end, s.logs[i].cut(), if self.is_open { 0 } else { NEW });
                s.log(i).take(placement(point));
            }
            Act::Entry(point) => {
                s.log(i).take(placement(point));
                // Of three, the sequencer's vote comes with it.
                if self.bounds.liar.is_none() {
                    s.log(i).count(&vote(Phase::Commit, point, placement(point).sequencer));
                }
            }
            Act::Votes(phase, point) => self.votes(s, i, phase, point),
            Act::Proof(j) => {
                s.logs[j].fixed().cloned().into_iter().for_each(|proof| s.log(i).prove(proof))
            }
            Act::Report(suspects) => {
                let (newest, _) = s.newest();
                if !(0..HONEST).any(|j| s.epochs[j] == newest && !s.reports[j].is_empty()) {
                    s.owed = s.answered;
                }
                let report = s.log(i).report(suspects);
                if s.reports[i].last() != Some(&report) {
                    s.reports[i].push(report);
                }
            }
            Act::Execute => {
                let cut = s.cuts[&(s.epochs[i] + 1)];
                if s.log(i).execute(cut).is_ok() {
                    s.epochs[i] += 1;
                    s.reports[i].clear();
                    s.proofs[i] = s.proofs[i].take().filter(|proof| proof.term == cut.term);
                    s.tidy();
                }
            }
            Act::Restart => self.restart(s, i),
            Act::Decide(joined) => self.decide(s, joined)?,
        }
        self.sign(s, i)?;
        s.check_final(s.logs[i].last_final())
    }

    /// Who has voted and is there; the liar always has.
    fn voters(&self, bits: u8) -> impl Iterator<Item = ReplicaIndex> + '_ {
        let honest = self.up.iter().filter(move |j| bits >> **j & 1 == 1).map(|j| self.place(*j));
        honest.chain(self.bounds.liar.filter(|_| self.is_open).map(ReplicaIndex))
    }

    fn is_quorum(&self, bits: u8) -> bool {
        self.voters(bits).count() >= self.committee.quorum()
    }

    /// `i` gets all votes for an entry. A quorum comes as a whole: a liar may have sent `i` another
    /// vote for the position. It is kept without its voters, since states that differ in them alone
    /// are one.
    fn votes(&self, s: &mut State, i: usize, phase: Phase, point: LogPoint) {
        let bits = s.votes.get(&(phase, point)).copied().unwrap_or(0);
        if self.is_quorum(bits) {
            let (committee, term, votes) =
                (Digest::ZERO, placement(point).term, Bounded::default());
            s.log(i).prove(LogCertificate { committee, term, point, phase, votes });
        } else {
            self.voters(bits).for_each(|voter| drop(s.log(i).count(&vote(phase, point, voter))));
        }
    }

    /// Signs and stores all votes that `i` may sign now.
    fn sign(&self, s: &mut State, i: usize) -> Result<(), &'static str> {
        while let Some((phase, point)) = s.logs[i].next_vote() {
            if s.reports[i].iter().any(|report| report.doubt) {
                return Err("a vote between a suspecting report and its cut");
            }
            let slot = |other: LogPoint| (placement(other).term, other.position);
            let mut own =
                s.votes.iter().filter(|(_, bits)| **bits >> i & 1 == 1).map(|(key, _)| *key);
            if own.any(|(p, other)| p == phase && slot(other) == slot(point)) {
                return Err("two votes of a replica for one position");
            }
            let bits = s.votes.get(&(phase, point)).copied().unwrap_or(0) | 1 << i;
            s.votes.insert((phase, point), bits);
            s.log(i).count(&vote(phase, point, self.place(i)));
            if phase == Phase::Commit {
                s.proofs[i] = s.logs[i].fixed().cloned();
                // Whoever completes the quorum learns at once that the entry is final. That is the
                // earliest time for an answer.
                if self.is_quorum(bits) {
                    self.votes(s, i, phase, point);
                }
            }
        }
        Ok(())
    }

    /// What `i` has signed is stored, with the entries it has voted for and those of a cut it has
    /// helped to decide.
    fn restart(&self, s: &mut State, i: usize) {
        let old = s.logs[i].clone();
        let cut = *old.cut();
        let mut log = Log::new(self.committee, self.place(i), cut);
        s.proofs[i].clone().into_iter().for_each(|proof| log.prove(proof));
        let own: Vec<_> =
            s.votes.iter().filter(|(_, bits)| **bits >> i & 1 == 1).map(|(key, _)| *key).collect();
        let decided = s.newest().1.end;
        let decided =
            Some(decided).filter(|end| s.epochs[i] < s.newest().0 && old.missing(*end).is_none());
        for end in own
            .iter()
            .map(|(_, point)| *point)
            .filter(|point| covers(*point, cut.end))
            .chain(decided)
        {
            for position in cut.end.position + 1..=end.position {
                log.take(placement(first(end, position)));
            }
        }
        own.into_iter().for_each(|(phase, point)| {
            log.count(&vote(phase, point, self.place(i)));
        });
        s.reports[i].last().into_iter().for_each(|report| log.resume(report));
        s.logs[i] = Rc::new(log);
    }

    /// It needs a quorum that holds what the reports name.
    fn decide(&self, s: &mut State, joined: Joined) -> Result<(), &'static str> {
        let (newest, before) = s.newest();
        let reports = (0..)
            .zip(joined)
            .filter_map(|(place, report)| Some((ReplicaIndex(place), report?)))
            .collect();
        let voters = self.up.iter().filter(|i| s.epochs[**i] == newest);
        let cuts = voters.filter_map(|i| next_cut(&s.logs[*i], Epoch(newest + 1), &reports).ok());
        let cuts: Vec<LogHead> = cuts.collect();
        let liars = usize::from(self.is_open && self.bounds.liar.is_some());
        let is_decided = cuts.len() + liars >= self.committee.quorum();
        let Some(cut) = cuts.first().copied().filter(|_| is_decided) else { return Ok(()) };
        if cuts.iter().any(|other| *other != cut) {
            return Err("the same reports give two cuts");
        }
        if !covers(cut.end, before.end) {
            return Err("the log of a cut does not extend the one before");
        }
        if !covers(cut.end, s.owed) {
            return Err("what was final before all reports of an epoch is not in its cut");
        }
        let suspects = reports.values().filter(|report| report.doubt).count();
        if cut.term != before.term && suspects < self.committee.quorum() {
            return Err("another sequencer without a quorum of suspicions");
        }
        s.cuts.insert(newest + 1, cut);
        s.owed = LogPoint::default();
        s.check_final(s.answered)?;
        s.check_final(cut.end)
    }

    /// Whether these replicas alone make a new entry final, with nothing but what they hold.
    /// Otherwise: the steps that lead nowhere.
    fn go_on(&self, s: &State) -> Result<(), Broken> {
        let (mut s, mut schedule) = (s.clone(), Vec::new());
        while !is_new(s.answered) {
            let mut broken = Some("a quorum cannot go on alone");
            for step in self.steps(&s) {
                let mut next = s.clone();
                let taken = self.take(&mut next, step);
                if taken.is_err() || next != s {
                    schedule.push(step);
                    (s, broken) = (next, taken.err());
                    break;
                }
            }
            if let Some(broken) = broken {
                return Err((broken, schedule));
            }
        }
        Ok(())
    }
}

/// The kind of an entry that is signed to see whether there is progress.
const NEW: u8 = 3;

fn is_new(end: LogPoint) -> bool {
    end.position > 0 && (end.entry.0[end.position as usize - 1] - 1) % 4 == NEW
}

fn vote(phase: Phase, point: LogPoint, replica: ReplicaIndex) -> LogVote {
    LogVote {
        committee: Digest::ZERO,
        term: placement(point).term,
        point,
        phase,
        replica,
        signature: Signature([0; 64]),
    }
}

fn digest(s: &State) -> u64 {
    let mut hasher = DefaultHasher::new();
    s.hash(&mut hasher);
    hasher.finish()
}

/// Every schedule within the bounds, shortest first. `tell` is called after each length.
#[must_use]
pub fn search(bounds: Bounds, mut tell: impl FnMut(&Found)) -> Found {
    let shape = shape(0, HONEST + usize::from(bounds.liar.is_some()));
    let committee = &shape.network.committees[0];
    let net = Net { committee, bounds, up: &[0, 1, 2], is_open: true };
    let wide = Bounds { positions: 30, epochs: 14, reports: usize::MAX, ..bounds };
    let quorums: &[&[usize]] =
        if bounds.liar.is_some() { &[&[0, 1, 2]] } else { &[&[0, 1], &[0, 2], &[1, 2]] };
    let alone = |up| Net { committee, bounds: wide, up, is_open: false };

    let mut found = Found::default();
    let start = net.start();
    // The state before each, and the step from there.
    let mut seen: Table<u64, (u64, Option<Step>)> = Table::new();
    let root = digest(&start);
    seen.insert(root, (root, None));
    let mut level = vec![(root, start)];
    let fail = |found: Found,
                seen: &Table<u64, (u64, Option<Step>)>,
                mut at: u64,
                (broken, rest): Broken| {
        let mut steps = Vec::new();
        while let Some((before, Some(step))) = seen.get(&at) {
            steps.push(*step);
            at = *before;
        }
        let steps = steps.iter().rev().chain(&rest).map(|step| format!("{step:?}"));
        Found { failed: Some((broken, steps.collect())), ..found }
    };
    while !level.is_empty() {
        let mut next = Vec::new();
        for (at, s) in level {
            for step in net.steps(&s) {
                let mut after = s.clone();
                if let Err(broken) = net.take(&mut after, step) {
                    return fail(found, &seen, at, (broken, vec![step]));
                }
                let new = digest(&after);
                if seen.contains_key(&new) {
                    continue;
                }
                seen.insert(new, (at, Some(step)));
                found.states = seen.len();
                if found.states.is_multiple_of(bounds.every) {
                    found.checked += 1;
                    if let Err(broken) = quorums.iter().try_for_each(|up| alone(up).go_on(&after)) {
                        return fail(found, &seen, new, broken);
                    }
                }
                if found.states >= bounds.room {
                    return found;
                }
                next.push((new, after));
            }
        }
        level = next;
        found.depth += 1;
        tell(&found);
    }
    found.is_whole = true;
    found
}
