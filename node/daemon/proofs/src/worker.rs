//! Decides what a [`Worker`] does next. Workers do not talk to each other. They submit their proofs
//! to nodes, and fetch other workers' proofs from nodes.
//!
//! A worker picks the newest [proof round](crate::Rounds). It normally stays with that round until
//! there is a proof of the whole network.
//!
//! The worker first proves its [home](Settings::home), and then climbs towards the root. At each
//! level it waits for the proofs of the two sibling triangles, and then for the [`Join`](Tiling) of
//! all three. If a proof is overdue, the worker makes it itself, so a single surviving worker can
//! finish the round, however slow it is.
//!
//! The worker needs no storage, because all of its state can be fetched or computed again.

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

/// The maximum number of times in a row that a worker leaves an unfinished round to follow other
/// workers to a later round. Without this limit, an attacker could keep the worker from ever
/// finishing a round.
const MOVES_MAX: u8 = 2;

/// The configuration of a worker.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// The tiling, which determines the circuit that proves each triangle.
    pub tiling: Tiling,
    /// The worker's *home*, the triangle in which it makes all proofs. It is a `Step`'s triangle or
    /// a larger one.
    pub home: ShardAddress,
    /// The minimum length of a turn, the unit of waiting for another worker. A turn also lasts at
    /// least twice as long as this worker's last proof took.
    pub patience: Duration,
    /// The time after which a triangle is proven again even if nothing in it has changed.
    pub rest: Duration,
}

/// What a worker does next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Make a proof, and pass it to [`Worker::proved`].
    Prove(Box<Job>),
    /// Send a proof to the nodes of its triangle. The worker repeats this action until they have
    /// it.
    Submit(Box<RoundProof>),
    /// Wait, because another worker still has time to prove this triangle.
    Wait(ShardAddress),
    /// Do nothing, because the newest proof round is finished.
    Rest,
}

/// Plans the proofs of one worker, a process that makes recursive proofs.
#[derive(Debug)]
pub struct Worker {
    settings: Settings,
    last_proof_time: Duration,
    round: Round,
}

#[derive(Debug, Default)]
struct Round {
    number: u64,
    /// Whether the worker is still working on this round, and has neither finished nor abandoned
    /// it.
    is_open: bool,
    /// The number of unfinished rounds that the worker has left in a row to reach this one.
    moves: u8,
    cuts: BTreeMap<ShardAddress, Cut>,
    made: BTreeMap<ShardAddress, RoundProof>,
    /// The time since which the worker has been waiting for each triangle's proof.
    ///
    /// A search for proofs can itself take long, and that time should not count as waiting. So the
    /// search that first misses a proof stores `None`, and the next search starts the timer.
    waiting: BTreeMap<ShardAddress, Option<Duration>>,
    /// The time since which the worker has been stuck, which means that every search has ended in
    /// an error or in yet another proof to submit.
    stuck_since: Option<Duration>,
}

/// The reason why a search has stopped before it found a triangle's proof: the worker has to act
/// first, or a request has failed.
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
    /// Creates a worker that has not picked a round yet.
    #[must_use]
    pub fn new(settings: Settings) -> Worker {
        Worker { settings, last_proof_time: Duration::ZERO, round: Round::default() }
    }

    /// Returns the worker's next action. `now` is the time elapsed since any fixed moment.
    ///
    /// # Errors
    /// [`WorkError`]. Try again after a pause.
    pub fn next(&mut self, source: &dyn Source, now: Duration) -> Result<Action, WorkError> {
        let turn = self.settings.patience.max(self.last_proof_time.saturating_mul(2));
        let limit =
            turn.saturating_mul(u32::from(self.settings.tiling.step_level()).saturating_add(1));
        if !self.round.is_open
            || self.round.stuck_since.is_some_and(|since| now.saturating_sub(since) > limit)
        {
            let newest = source.round()?;
            if newest < self.round.number {
                // The node's clock was set back, so this worker's round may lie hours in the
                // future. Start over.
                self.round = Round::default();
            }
            self.move_to(newest, 0);
        }
        if !self.round.is_open {
            return Ok(Action::Rest);
        }
        let mut search =
            Search { settings: self.settings, round: &mut self.round, source, now, turn };
        // Search for the global proof, without waiting any turns first.
        let found = search.proof(ShardAddress::ROOT, 0);
        let is_stuck = matches!(found, Err(Stop::Fail(_) | Stop::Do(Action::Submit(_))));
        self.round.stuck_since = is_stuck.then(|| self.round.stuck_since.unwrap_or(now));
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
                    // Fetch the cuts again next time, because the sums usually fail for lack of a
                    // header that may be available by then.
                    self.round.cuts.clear();
                }
                // Without `Join`s, no other worker depends on this round. So unless a proof has
                // already been made, retry with the newest round.
                let has_no_work_to_lose =
                    !self.settings.tiling.has_joins() && self.round.made.is_empty();
                if has_no_work_to_lose {
                    self.move_to(source.round()?, 0);
                } else if error == WorkError::Overtaken {
                    self.catch_up(source)?;
                }
                Err(error)
            }
        }
    }

    /// Records the proof of a finished job, and the time that it took.
    pub fn proved(&mut self, job: Job, proof: [u8; PROOF_BYTES], took: Duration) {
        self.round.made.insert(job.triangle, job.with_proof(proof));
        self.last_proof_time = took;
    }

    /// Drops the work on the current round, for instance because one of its jobs has false inputs.
    pub fn abandon(&mut self) {
        self.round = Round { number: self.round.number, ..Round::default() };
    }

    fn move_to(&mut self, number: u64, moves: u8) {
        if number > self.round.number {
            self.round = Round { number, is_open: true, moves, ..Round::default() };
        }
    }

    /// Moves to the newest round after a node has answered with a proof of a later round.
    ///
    /// A proof does not commit to its round, so the answering replica may have lied about the
    /// round. The current round is certainly over only if the worker's own endpoint has a later
    /// global proof. If the endpoint has none, the move counts towards `MOVES_MAX`.
    fn catch_up(&mut self, source: &dyn Source) -> Result<(), WorkError> {
        let Round { number, moves, .. } = self.round;
        if source.proof(ShardAddress::ROOT, number)?.is_some_and(|global| global.round > number) {
            self.move_to(source.round()?, 0);
        } else if moves < MOVES_MAX {
            self.move_to(source.round()?, moves.saturating_add(1));
        }
        Ok(())
    }

    /// Moves to a later round if the `awaited` triangle or one of its siblings has a new proof
    /// there.
    ///
    /// Workers that start at different times pick different rounds. So a worker that has to wait
    /// follows the neighbour that is furthest ahead.
    fn follow(&mut self, source: &dyn Source, awaited: ShardAddress) -> Result<(), WorkError> {
        let neighbours = awaited.siblings().into_iter().flatten().chain([awaited]);
        // Only a new proof counts, because an attacker can resubmit an old one for a later round at
        // no cost. For a given round, nodes return their latest proof up to that round or, if they
        // have none, their earliest later proof. So `newest` is new if they have no proof up to our
        // round, or one with another root.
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

/// One walk through the tree of proofs, which stops at the first proof that the nodes lack.
struct Search<'a> {
    settings: Settings,
    round: &'a mut Round,
    source: &'a dyn Source,
    now: Duration,
    turn: Duration,
}

impl Search<'_> {
    /// Returns a triangle's proof for this round. If the nodes lack it, the search stops with an
    /// action: the worker waits for `turns` turns, and then makes the proof itself.
    fn proof(&mut self, triangle: ShardAddress, turns: u32) -> Result<TriangleProof, Stop> {
        let Settings { tiling, home, .. } = self.settings;
        if tiling.is_step(triangle) {
            return self.step(triangle, turns);
        }
        // The triangle is another worker's job, so fetch only its own proof and not those inside
        // it. This way, a worker's load grows only with the height of the tree.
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

    /// Returns the proofs of a triangle's three parts. `is_above` tells whether one of them
    /// contains the worker's home.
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
        let mut children: Vec<ShardAddress> =
            (0..3).filter_map(|trit| triangle.child(trit)).collect();
        children.sort_by_key(|part| turns_of(*part));
        let mut parts = Vec::new();
        for part in children {
            parts.push(match self.proof(part, turns_of(part)) {
                Err(Stop::Fail(WorkError::Silent(silent))) if silent == part => {
                    self.last_joined(triangle, part)?
                }
                found => found?,
            });
            // The proof was found, so reset its timer. A later search could reach a replica that
            // lacks the proof. With the old timer, the worker would then take over at once.
            self.round.waiting.remove(&part);
        }
        parts.sort_by_key(|part| part.triangle.index());
        Ok(parts.try_into().map_err(|_| WorkError::Silent(triangle))?)
    }

    /// Returns the proof of the part `silent` from the latest `Join` of `triangle`. That proof is
    /// reused while no replica of the part answers.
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
            return self.reuse(held);
        }
        self.wait(triangle, turns)?;
        let (source, tiling, made) =
            (self.source, self.settings.tiling, self.round.made.get(&triangle).cloned());
        let cut = self.cut(triangle, held.as_ref())?;
        // A proof that this worker has made is useless if the nodes have since accepted one with a
        // newer header, because they would refuse ours. The exception is a proof that is not
        // balanced: it is never submitted, and only serves as the start of the next `Step`.
        let is_useful = |made: &RoundProof| {
            !made.proof.claim.balanced || held.iter().all(|held| made.is_newer_than(held))
        };
        Err(Stop::Do(match made.filter(is_useful) {
            Some(made) if cut.is_covered_by(&made) => Action::Submit(Box::new(made)),
            made => Action::Prove(Box::new(cut.job(source, tiling, made.or(held).as_ref())?)),
        }))
    }

    /// Returns the `Join` of `triangle` if the nodes hold one that is at least as new as
    /// `children`, and otherwise waits or proves it. Of two claims, the one with the higher
    /// `epochs`, the sum of its headers' epochs, is newer.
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
            return self.reuse(&held);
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

    /// Reuses a proof that the nodes already hold. A proof of an earlier round is first resubmitted
    /// for this round, unless it is the global proof. This tells the workers of larger triangles
    /// that no new proof will come.
    fn reuse(&self, held: &RoundProof) -> Result<TriangleProof, Stop> {
        if held.round == self.round.number || held.triangle() == ShardAddress::ROOT {
            return Ok(held.proof.clone());
        }
        Err(Stop::Do(Action::Submit(Box::new(held.in_round(self.round.number)))))
    }

    /// Stops the search with `Action::Wait`, unless the triangle's proof has been missing for
    /// `turns` turns or this worker has already made one.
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
