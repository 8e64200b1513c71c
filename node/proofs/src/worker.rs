//! Decides what a worker does next.
//!
//! A worker takes the newest proof round and stays with it until the round has a global proof. It
//! proves its own triangle, and then climbs towards the root: at each level it waits for the two
//! siblings and for their `Join`, and makes whatever is overdue itself. So one surviving worker
//! finishes the round, however slow it is. All that it remembers can be fetched or made again.

use crate::cut::Cut;
use crate::job::{Circuit, Job};
use crate::round_proof::RoundProof;
use crate::source::{Source, WorkError};
use crate::turns;
use smt_types::ShardAddress;
use smt_types::claim::{Claim, PROOF_BYTES, Tiling, TriangleProof};
use smt_zk::Join;
use std::collections::btree_map::{BTreeMap, Entry};
use std::time::Duration;

/// How often a worker follows others to a later round before it insists on its own. A stranger
/// could lead it on for ever.
const MOVES_MAX: u8 = 2;

/// What a worker is told.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// Which circuit proves which triangle.
    pub tiling: Tiling,
    /// It makes all proofs inside this triangle, which is that of a `Step` or a larger one.
    pub home: ShardAddress,
    /// The shortest turn of waiting for another worker. A turn also lasts at least twice as long as
    /// this worker's last proof took.
    pub patience: Duration,
    /// After this time a triangle is proven again although nothing in it has changed.
    pub rest: Duration,
}

/// What a worker does next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Make a proof, and pass it to [`Worker::proved`].
    Prove(Box<Job>),
    /// Send a proof to the nodes of its triangle. This is repeated until they have it.
    Submit(Box<RoundProof>),
    /// The proof of this triangle is still another worker's job.
    Wait(ShardAddress),
    /// The newest proof round needs nothing more.
    Rest,
}

/// Plans the proofs of one process.
#[derive(Debug)]
pub struct Worker {
    settings: Settings,
    /// How long the last proof took.
    took: Duration,
    round: Round,
}

/// What a worker remembers of its round.
#[derive(Debug, Default)]
struct Round {
    number: u64,
    is_open: bool,
    /// Unfinished rounds that it has left on its way here.
    moves: u8,
    cuts: BTreeMap<ShardAddress, Cut>,
    /// Its own last proof of each triangle.
    made: BTreeMap<ShardAddress, RoundProof>,
    /// Since when it has waited for the proof of a triangle. A search may take long, so the time of
    /// the next one counts.
    waiting: BTreeMap<ShardAddress, Option<Duration>>,
    /// Since when it has only failed, or submitted without success.
    stuck: Option<Duration>,
}

/// Why the search for a triangle's proof has ended without it.
enum Stop {
    Do(Action),
    Fail(WorkError),
}

impl From<WorkError> for Stop {
    fn from(error: WorkError) -> Stop {
        Stop::Fail(error)
    }
}

impl Worker {
    /// A worker that has just started.
    #[must_use]
    pub fn new(settings: Settings) -> Worker {
        Worker { settings, took: Duration::ZERO, round: Round::default() }
    }

    /// What to do at `now`, the time since any fixed moment.
    ///
    /// # Errors
    /// [`WorkError`]. Try again after a pause.
    pub fn next(&mut self, source: &dyn Source, now: Duration) -> Result<Action, WorkError> {
        let turn = self.settings.patience.max(self.took.saturating_mul(2));
        let limit =
            turn.saturating_mul(u32::from(self.settings.tiling.step_level()).saturating_add(1));
        if !self.round.is_open
            || self.round.stuck.is_some_and(|since| now.saturating_sub(since) > limit)
        {
            let newest = source.round()?;
            if newest < self.round.number {
                // The node's clock was set back, so this worker's round may be hours away.
                self.round = Round::default();
            }
            self.move_to(newest, 0);
        }
        if !self.round.is_open {
            return Ok(Action::Rest);
        }
        let mut search =
            Search { settings: self.settings, round: &mut self.round, source, now, turn };
        let found = search.proof(ShardAddress::ROOT, 0);
        let is_stuck = matches!(found, Err(Stop::Fail(_) | Stop::Do(Action::Submit(_))));
        self.round.stuck = is_stuck.then(|| self.round.stuck.unwrap_or(now));
        match found {
            Ok(_) => {
                self.abandon();
                Ok(Action::Rest)
            }
            Err(Stop::Do(Action::Wait(triangle))) => {
                self.follow(source, triangle)?;
                Ok(Action::Wait(triangle))
            }
            Err(Stop::Do(action)) => Ok(action),
            Err(Stop::Fail(error)) => {
                if matches!(error, WorkError::Sums(..)) {
                    // The missing header may have turned up.
                    self.round.cuts.clear();
                }
                let is_free = !self.settings.tiling.has_joins() && self.round.made.is_empty();
                if is_free {
                    self.move_to(source.round()?, 0);
                } else if error == WorkError::Overtaken {
                    self.catch_up(source)?;
                }
                Err(error)
            }
        }
    }

    /// A job is done, and has taken so long.
    pub fn proved(&mut self, job: Job, proof: [u8; PROOF_BYTES], took: Duration) {
        self.round.made.insert(job.triangle, job.with_proof(proof));
        self.took = took;
    }

    /// Leaves the present round, for instance because a job of it has false inputs.
    pub fn abandon(&mut self) {
        self.round = Round { number: self.round.number, ..Round::default() };
    }

    fn move_to(&mut self, number: u64, moves: u8) {
        if number > self.round.number {
            self.round = Round { number, is_open: true, moves, ..Round::default() };
        }
    }

    /// No proof binds its round, so any replica can claim a later one. Only the endpoint's own
    /// global proof shows that this round is over.
    fn catch_up(&mut self, source: &dyn Source) -> Result<(), WorkError> {
        let Round { number, moves, .. } = self.round;
        if source.proof(ShardAddress::ROOT, number)?.is_some_and(|global| global.round > number) {
            self.move_to(source.round()?, 0);
        } else if moves < MOVES_MAX {
            self.move_to(source.round()?, moves.saturating_add(1));
        }
        Ok(())
    }

    /// Workers that start at different times choose different rounds. One that has to wait follows
    /// the neighbour that is furthest ahead.
    fn follow(&mut self, source: &dyn Source, awaited: ShardAddress) -> Result<(), WorkError> {
        let neighbours = awaited.siblings().into_iter().flatten().chain([awaited]);
        // Only a new proof counts, because submitting an old one again costs a stranger nothing.
        let rounds = neighbours.filter_map(|triangle| {
            let newest = source
                .proof(triangle, u64::MAX)
                .ok()?
                .filter(|newest| newest.round > self.round.number)?;
            let ours = source.proof(triangle, self.round.number).ok()??;
            (ours.round > self.round.number || ours.root() != newest.root()).then_some(newest.round)
        });
        if self.round.moves < MOVES_MAX
            && let Some(ahead) = rounds.max()
        {
            self.move_to(ahead.min(source.round()?), self.round.moves.saturating_add(1));
        }
        Ok(())
    }
}

/// One walk through the tree, up to the first proof that nodes lack.
struct Search<'a> {
    settings: Settings,
    round: &'a mut Round,
    source: &'a dyn Source,
    now: Duration,
    turn: Duration,
}

impl Search<'_> {
    /// A triangle's proof in this round. If it is missing, this worker makes it after so many
    /// `turns`.
    fn proof(&mut self, triangle: ShardAddress, turns: u32) -> Result<TriangleProof, Stop> {
        let Settings { tiling, home, .. } = self.settings;
        if tiling.is_step(triangle) {
            return self.step(triangle, turns);
        }
        // Of another worker's triangle it reads only the top, so its load grows with the height
        // alone.
        if turns > 0 {
            if let Some(held) = self.held(triangle)?.filter(|held| held.round == self.round.number)
            {
                return Ok(held.proof);
            }
            self.wait(triangle, turns)?;
        }
        let is_above =
            triangle.level() < home.level() && home.prefix(triangle.level()) == Some(triangle);
        let parts = self.parts(triangle, is_above)?;
        self.join(triangle, parts, if is_above { turns::before_joining(home, triangle) } else { 0 })
    }

    /// The proofs of a triangle's three parts. `is_above`: whether the worker's own triangle is in
    /// one of them, which then comes first.
    fn parts(
        &mut self,
        triangle: ShardAddress,
        is_above: bool,
    ) -> Result<[TriangleProof; 3], Stop> {
        let Settings { tiling, home, .. } = self.settings;
        let turns_of = |part: ShardAddress| {
            let is_foreign = is_above && home.prefix(part.level()) != Some(part);
            if is_foreign { turns::before_taking_over(tiling, home, part) } else { 0 }
        };
        let mut words: Vec<ShardAddress> = (0..3).filter_map(|trit| triangle.child(trit)).collect();
        words.sort_by_key(|part| turns_of(*part));
        let mut parts = Vec::new();
        for part in words {
            parts.push(match self.proof(part, turns_of(part)) {
                Err(Stop::Fail(WorkError::Silent(silent))) if silent == part => {
                    self.last_joined(triangle, part)?
                }
                found => found?,
            });
            // If one replica lacks the proof later on, that is no reason to take over at once.
            self.round.waiting.remove(&part);
        }
        parts.sort_by_key(|part| part.triangle.index());
        Ok(parts.try_into().map_err(|_| WorkError::Silent(triangle))?)
    }

    /// A triangle that is down stands with the proof that was last joined.
    fn last_joined(
        &self,
        triangle: ShardAddress,
        silent: ShardAddress,
    ) -> Result<TriangleProof, WorkError> {
        let held = self.held(triangle)?;
        let part = held.iter().flat_map(RoundProof::parts).find(|part| part.triangle == silent);
        part.cloned().ok_or(WorkError::Silent(silent))
    }

    fn step(&mut self, triangle: ShardAddress, turns: u32) -> Result<TriangleProof, Stop> {
        let held = self.held(triangle)?;
        if let Some(held) = &held
            && self.cut(triangle, Some(held))?.is_covered_by(held)
        {
            return self.keep(held);
        }
        self.wait(triangle, turns)?;
        let (source, tiling, made) =
            (self.source, self.settings.tiling, self.round.made.get(&triangle).cloned());
        let cut = self.cut(triangle, held.as_ref())?;
        // Its own proof is useless if nodes have meanwhile got a header that it lacks.
        let is_useful = |made: &RoundProof| {
            !made.proof.claim.balanced || held.iter().all(|held| made.is_newer_than(held))
        };
        Err(Stop::Do(match made.filter(is_useful) {
            Some(made) if cut.is_covered_by(&made) => Action::Submit(Box::new(made)),
            made => Action::Prove(Box::new(cut.job(source, tiling, made.or(held).as_ref())?)),
        }))
    }

    fn join(
        &mut self,
        triangle: ShardAddress,
        children: [TriangleProof; 3],
        turns: u32,
    ) -> Result<TriangleProof, Stop> {
        let claim = Claim::join(children.each_ref().map(|child| &child.claim));
        let claim = claim.map_err(|error| WorkError::Sums(triangle, error))?;
        if let Some(held) =
            self.held(triangle)?.filter(|held| held.proof.claim.epochs >= claim.epochs)
        {
            return self.keep(&held);
        }
        self.wait(triangle, turns)?;
        if let Some(made) = self.round.made.get(&triangle).filter(|made| made.proof.claim == claim)
        {
            return Err(Stop::Do(Action::Submit(Box::new(made.clone()))));
        }
        let circuit = Circuit::Join(Box::new(Join { children }));
        Err(Stop::Do(Action::Prove(Box::new(Job {
            round: self.round.number,
            triangle,
            claim,
            circuit,
        }))))
    }

    /// An earlier proof is submitted again for this round, which tells the workers above that no
    /// new one will come.
    fn keep(&self, held: &RoundProof) -> Result<TriangleProof, Stop> {
        if held.round == self.round.number || held.triangle() == ShardAddress::ROOT {
            return Ok(held.proof.clone());
        }
        Err(Stop::Do(Action::Submit(Box::new(held.in_round(self.round.number)))))
    }

    /// Stops the search until a triangle's proof has been missing for so many turns.
    fn wait(&mut self, triangle: ShardAddress, turns: u32) -> Result<(), Stop> {
        let noted = self
            .round
            .waiting
            .entry(triangle)
            .and_modify(|since| *since = since.or(Some(self.now)));
        let since = noted.or_default().unwrap_or(self.now);
        let is_overdue = self.now.saturating_sub(since) >= self.turn.saturating_mul(turns);
        if is_overdue || self.round.made.contains_key(&triangle) {
            Ok(())
        } else {
            Err(Stop::Do(Action::Wait(triangle)))
        }
    }

    fn held(&self, triangle: ShardAddress) -> Result<Option<RoundProof>, WorkError> {
        match self.source.proof(triangle, self.round.number)? {
            Some(held) if held.round > self.round.number => Err(WorkError::Overtaken),
            held => Ok(held),
        }
    }

    fn cut(
        &mut self,
        triangle: ShardAddress,
        held: Option<&RoundProof>,
    ) -> Result<&Cut, WorkError> {
        Ok(match self.round.cuts.entry(triangle) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(Cut::fetch(
                self.source,
                triangle,
                self.round.number,
                held,
                self.settings.rest,
            )?),
        })
    }
}
