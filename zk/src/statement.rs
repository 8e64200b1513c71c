//! The statement of a proof, natively: what `circuits/lib/statement.circom` shows, item by item.
//!
//! 1. State n follows from state n − 1: numbers are consecutive; genesis hash, supply and the verifying key's hash are
//!    the same. Without a state before it, the number is 0, every header is genesis' own with all counters 0, and the
//!    global root is that of genesis. The genesis hash is opened at every number.
//! 2. The previous headers hash to the previous global root. The new header of shard i names shard i. It is the previous
//!    one, or has a higher epoch and q different signatures of the committee that it names. That is the committee which
//!    the previous header names as the next: so no closing header can be skipped. No counter or clock in it is lower.
//! 3. The new headers hash to the new global root; the state's epoch is their smallest, its time their newest.
//! 4. A shard's supply has changed by what it received and sent. In every triangle received ≤ sent for each ordered pair of
//!    children. All supplies and all in flight are the supply of genesis.
//!
//! Only BabyJubJub signatures are asked for: a circuit sees no others. A node takes a header only with both.
//!
//! Not shown: that state n − 1 was proven (who reads a chain of such proofs compares hashes), that a payer signed anything,
//! that no newer cut or no other cut exists, and cursor ≤ outbox for single pairs of shards in different triangles.

use crate::flows;
use crate::state::{Origin, PublicState};
use crate::statement_error::StatementError;
use crate::step::Step;
use smt_types::crypto::Field;
use smt_types::header::CertifiedHeader;
use smt_types::hierarchy::global_root;
use smt_types::signer::Checker;
use smt_types::{Committee, Epoch, ShardAddress, SnapshotHeader};

/// Shapes with a circuit: level of the shards, replicas of each committee.
pub const SHAPES: [(u8, usize); 4] = [(1, 3), (2, 3), (3, 3), (1, 9)];

/// A claim about two states, and everything that it rests on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statement {
    /// What both states go back to.
    pub origin: Origin,
    /// State n − 1; `None` for number 0.
    pub previous: Option<PublicState>,
    /// State n.
    pub current: PublicState,
    /// In shard order.
    pub steps: Vec<Step>,
}

impl Statement {
    /// Number 0: the state of genesis. `headers`: those of epoch 0; `committees`: those that they name. Both in shard
    /// order.
    ///
    /// # Errors
    /// [`StatementError`], as of [`Statement::check`].
    pub fn genesis(
        origin: Origin,
        headers: Vec<SnapshotHeader>,
        committees: &[Committee],
        checker: &dyn Checker,
    ) -> Result<Statement, StatementError> {
        Statement::make(origin, None, headers, &[], committees, checker)
    }

    /// The statement after `previous`, whose headers are `old`; `news`: certified headers that replace theirs. Of several
    /// of one shard the last counts. `committees`: those that the headers of the new cut name, in shard order.
    ///
    /// # Errors
    /// [`StatementError`], as of [`Statement::check`].
    pub fn next(
        origin: Origin,
        previous: PublicState,
        old: Vec<SnapshotHeader>,
        news: &[CertifiedHeader],
        committees: &[Committee],
        checker: &dyn Checker,
    ) -> Result<Statement, StatementError> {
        Statement::make(origin, Some(previous), old, news, committees, checker)
    }

    fn make(
        origin: Origin,
        previous: Option<PublicState>,
        old: Vec<SnapshotHeader>,
        news: &[CertifiedHeader],
        committees: &[Committee],
        checker: &dyn Checker,
    ) -> Result<Statement, StatementError> {
        let step = |(old, committee): (SnapshotHeader, &Committee)| {
            let certified = news.iter().rev().find(|news| news.header.shard == old.shard);
            let new = certified.map_or_else(|| old.clone(), |certified| certified.header.clone());
            let signatures = certified.map(|certified| certified.signatures.to_vec());
            Step { old, new, committee: committee.clone(), signatures }
        };
        let steps: Vec<Step> = old.into_iter().zip(committees).map(step).collect();
        let global_root = root(level(&steps)?, steps.iter().map(|step| &step.new))?;
        let current = origin.next(previous.as_ref(), global_root, least_epoch(&steps), newest_time(&steps))?;
        let statement = Statement { origin, previous, current, steps };
        statement.check(checker)?;
        Ok(statement)
    }

    /// The two public inputs: the hash of state n, and that of state n − 1, or 0 where there is none.
    #[must_use]
    pub fn public(&self) -> [Field; 2] {
        [self.current.hash(), self.previous.as_ref().map_or(Field::ZERO, PublicState::hash)]
    }

    /// Level and committee size, if there is a circuit for them.
    ///
    /// # Errors
    /// [`StatementError::Shape`], [`StatementError::Shards`].
    pub fn shape(&self) -> Result<(u8, usize), StatementError> {
        let level = level(&self.steps)?;
        let mut sizes = self.steps.iter().map(|step| step.committee.size());
        let replicas = sizes.next().unwrap_or_default();
        let other = sizes.find(|size| *size != replicas);
        match other {
            None if SHAPES.contains(&(level, replicas)) => Ok((level, replicas)),
            other => Err(StatementError::Shape { level, replicas: other.unwrap_or(replicas) }),
        }
    }

    /// Whether the statement is true, as the circuit decides it.
    ///
    /// # Errors
    /// [`StatementError`] naming the first fault. Cost: q BabyJubJub verifications and two header digests a shard.
    pub fn check(&self, checker: &dyn Checker) -> Result<(), StatementError> {
        let level = level(&self.steps)?;
        self.check_states(level)?;
        for (shard, step) in ShardAddress::all(level).zip(&self.steps) {
            step.check(self.origin.network, shard, checker)?;
        }
        flows::check(level, &self.steps, self.origin.supply)
    }

    fn check_states(&self, level: u8) -> Result<(), StatementError> {
        let (current, origin) = (&self.current, &self.origin);
        for (name, agrees) in [
            ("verifying key", current.vk_hash == origin.vk_hash),
            ("supply", current.supply == origin.supply),
            ("genesis hash", current.genesis == origin.hash()),
        ] {
            if !agrees {
                return Err(StatementError::Origin(name));
            }
        }
        let new = root(level, self.steps.iter().map(|step| &step.new))?;
        for (name, agrees) in [
            ("global root", current.global_root == new),
            ("epoch", current.epoch == least_epoch(&self.steps)),
            ("time", current.time_us == newest_time(&self.steps)),
        ] {
            if !agrees {
                return Err(StatementError::Summary(name));
            }
        }
        let links = match &self.previous {
            Some(previous) => {
                let old = root(level, self.steps.iter().map(|step| &step.old))?;
                [current.links(previous).as_slice(), &[("headers", previous.global_root == old)]].concat()
            }
            None => vec![
                ("number", current.number == 0),
                ("global root", new == origin.global_root),
                ("headers", self.steps.iter().all(Step::is_genesis)),
            ],
        };
        match links.into_iter().find(|(_, agrees)| !agrees) {
            Some((name, _)) => Err(StatementError::Link(name)),
            None => Ok(()),
        }
    }
}

/// The level of the shards: there are 3^level steps.
fn level(steps: &[Step]) -> Result<u8, StatementError> {
    let fits = |level: &u8| u32::try_from(steps.len()).is_ok_and(|count| ShardAddress::count(*level) == count);
    (0..=ShardAddress::MAX_LEVEL).find(fits).ok_or(StatementError::Shards(steps.len()))
}

fn root<'a>(level: u8, headers: impl Iterator<Item = &'a SnapshotHeader>) -> Result<Field, StatementError> {
    let leaves: Vec<Field> = headers.map(SnapshotHeader::poseidon).collect();
    global_root(level, &leaves).ok_or(StatementError::Shards(leaves.len()))
}

pub(crate) fn least_epoch(steps: &[Step]) -> Epoch {
    steps.iter().map(|step| step.new.epoch).min().unwrap_or_default()
}

pub(crate) fn newest_time(steps: &[Step]) -> u64 {
    steps.iter().map(|step| step.new.dense.time_us).max().unwrap_or_default()
}
