//! Decides which recursive proofs a node keeps, so that it can serve them to clients and to
//! [workers](crate::Worker).
//!
//! For each recent [proof round](Rounds), a node keeps one proof of each proven triangle that
//! contains its shard. The smallest of these triangles is proven by a [`Step`](Tiling), and each
//! larger triangle by a `Join` of its three parts.
//!
//! Anybody can make valid proofs, so validity is not enough. The node keeps a proof only if:
//!
//! - The proof starts from the triangle's genesis, and shows that no money was made or lost.
//! - The proof is newer than the node's latest proof up to that round, or is that same proof,
//!   resubmitted for a later round because the triangle has not changed.
//! - For a `Step`: no header is stamped after the end of the round, except in shards whose time
//!   runs far ahead of the node's clock.
//! - For a `Join`: the node has, for that round, the chain of joined proofs from the `Join` down to
//!   the `Step` of its own shard. It needs them to serve Merkle paths.
//!
//! Three checks are left to the caller. It verifies the proof, compares the headers with its store,
//! and asks the replicas of a `Join`'s other two parts whether they have the joined proofs.

use crate::round_proof::RoundProof;
use crate::rounds::Rounds;
use smt_types::claim::Tiling;
use smt_types::crypto::Field;
use smt_types::hierarchy::{GlobalPath, Tree, is_ahead};
use smt_types::{ShardAddress, SnapshotHeader};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The maximum number of rounds for which a node keeps a triangle's proof. A global proof is
/// accepted only while the proofs below it are kept, so it can be up to this many proof rounds
/// late.
pub const ROUNDS_MAX: usize = 64;

/// The reason why a node refuses to keep a valid proof.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Refusal {
    /// The triangle does not contain the node's shard.
    #[error("this node keeps no proofs of triangle {0}")]
    Elsewhere(ShardAddress),
    /// The proof belongs to another network or another triangle.
    #[error("the proof does not start from the genesis of its triangle")]
    Origin,
    /// A committee has made or destroyed money.
    #[error("the proven money does not follow from that of genesis")]
    Money,
    /// The proof's round is not a proof round, as [`Rounds`] defines them.
    #[error("round {0} is not a proof round")]
    Round(u64),
    /// The proof's round has not ended yet by the node's clock.
    #[error("round {0} has not ended yet")]
    Future(u64),
    /// A header is stamped after the end of the round. A `Join` might then be unable to combine
    /// this proof with the other proofs of that round.
    #[error("the header of shard {0} is from after the proof's round")]
    Late(ShardAddress),
    /// The node lacks a proof between this `Join` and its own shard, so it could not serve a path
    /// from its shard to the `Join`'s root.
    #[error("this node does not have the joined proof of triangle {0} in that round")]
    Path(ShardAddress),
}

/// A *global proof*, which is the proof of the whole network, with the path from the node's own
/// shard up to its root.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Top {
    /// The proof of the whole network.
    pub global: RoundProof,
    /// The proofs between the node's shard and the global proof, from the `Step` upwards.
    pub lower: Vec<RoundProof>,
    /// The header of the node's shard that the global proof covers.
    pub header: SnapshotHeader,
    /// The siblings on the Merkle path from `header` to the global root.
    pub siblings: Vec<[Field; 2]>,
}

/// The proofs that one node keeps.
#[derive(Clone, Debug)]
pub struct Held {
    shard: ShardAddress,
    tiling: Tiling,
    rounds: Rounds,
    triangles: BTreeMap<ShardAddress, Triangle>,
    top: Option<Arc<Top>>,
}

#[derive(Clone, Debug)]
struct Triangle {
    origin: Field,
    supply: u128,
    proofs: BTreeMap<u64, RoundProof>,
}

impl Held {
    /// Creates an empty set of proofs for a node of `shard`. `genesis` holds the first headers of
    /// all shards, and `tree` is the Merkle tree over them. Returns `None` if headers are missing.
    #[must_use]
    pub fn new(
        shard: ShardAddress,
        tiling: Tiling,
        rounds: Rounds,
        genesis: &[SnapshotHeader],
        tree: &Tree,
    ) -> Option<Held> {
        let at_level = |level| {
            let triangle = shard.prefix(level)?;
            let headers = genesis.get(tiling.indices(triangle))?;
            let supply = headers.iter().map(|header| u128::from(header.supply.0)).sum();
            Some((
                triangle,
                Triangle { origin: tree.root(triangle)?, supply, proofs: BTreeMap::new() },
            ))
        };
        let triangles = (0..=tiling.step_level()).map(at_level).collect::<Option<_>>()?;
        Some(Held { shard, tiling, rounds, triangles, top: None })
    }

    /// Returns the tiling, which determines the circuit that proves each triangle.
    #[must_use]
    pub fn tiling(&self) -> Tiling {
        self.tiling
    }

    /// Returns the triangles whose proofs this node keeps, from the `Step`'s triangle up to the
    /// root.
    #[must_use]
    pub fn triangles(&self) -> Vec<ShardAddress> {
        (0..=self.tiling.step_level()).rev().filter_map(|level| self.shard.prefix(level)).collect()
    }

    /// Returns the root over a triangle's headers at genesis.
    ///
    /// # Errors
    /// [`Refusal::Elsewhere`].
    pub fn origin(&self, triangle: ShardAddress) -> Result<Field, Refusal> {
        Ok(self.triangle(triangle)?.origin)
    }

    /// Returns the newest global proof, with the path to it from the node's shard.
    #[must_use]
    pub fn top(&self) -> Option<&Arc<Top>> {
        self.top.as_ref()
    }

    /// Returns all kept proofs of a triangle, by ascending round.
    pub fn all(&self, triangle: ShardAddress) -> impl DoubleEndedIterator<Item = &RoundProof> {
        self.triangles.get(&triangle).into_iter().flat_map(|triangle| triangle.proofs.values())
    }

    /// Returns a triangle's latest proof for `round` or an earlier round. If there is none, returns
    /// the earliest proof of a later round.
    #[must_use]
    pub fn get(&self, triangle: ShardAddress, round: u64) -> Option<&RoundProof> {
        self.up_to(triangle, round).or_else(|| self.all(triangle).next())
    }

    /// Returns whether this node should fetch the proof with `root`, which another node holds for
    /// `round`. The answer is no if this node already has that proof, or has a global proof of a
    /// later round.
    #[must_use]
    pub fn lacks(&self, triangle: ShardAddress, round: u64, root: &Field) -> bool {
        let is_same_proof = |held: &RoundProof| {
            held.root() == *root && (held.round == round || triangle == ShardAddress::ROOT)
        };
        round >= self.first_round() && !self.all(triangle).any(is_same_proof)
    }

    /// Checks `offered` against the rules in this module's header, without changing anything.
    /// Returns `true` if [`Held::take`] would store it, and `false` if it is no newer than the
    /// proof that the node has. `now_us` is in microseconds since 1970.
    ///
    /// # Errors
    /// [`Refusal`].
    pub fn wants(&self, offered: &RoundProof, now_us: u64) -> Result<bool, Refusal> {
        let (triangle, claim) = (offered.triangle(), &offered.proof.claim);
        let genesis = self.triangle(triangle)?;
        if claim.origin != genesis.origin {
            return Err(Refusal::Origin);
        }
        if !claim.conserves(genesis.supply) {
            return Err(Refusal::Money);
        }
        if self.tiling.has_joins() {
            self.check_round(offered, now_us)?;
        }
        let round = self.round_of(offered);
        let is_resubmitted = |old: &RoundProof| {
            triangle != ShardAddress::ROOT && old.root() == claim.root && old.round < round
        };
        if self
            .up_to(triangle, round)
            .is_some_and(|old| !offered.is_newer_than(old) && !is_resubmitted(old))
        {
            return Ok(false);
        }
        self.below(offered).map(|_| true)
    }

    /// Stores a proof that the caller has verified, unless the node already has the same or a newer
    /// one for that round. Returns whether the proof was stored.
    ///
    /// # Errors
    /// [`Refusal`].
    pub fn take(&mut self, offered: &RoundProof, now_us: u64) -> Result<bool, Refusal> {
        if !self.wants(offered, now_us)? {
            return Ok(false);
        }
        let (triangle, round) = (offered.triangle(), self.round_of(offered));
        if triangle == ShardAddress::ROOT {
            // A new global proof makes all proofs of earlier rounds obsolete.
            let top = Top::new(self.shard, offered.in_round(round), self.below(offered)?);
            self.top = Some(Arc::new(top.ok_or(Refusal::Path(triangle))?));
            self.triangles
                .values_mut()
                .for_each(|triangle| triangle.proofs.retain(|held, _| *held >= round));
        }
        // If the node has this proof for an earlier round, the triangle was unchanged in the rounds
        // between as well. Store it for those rounds too, because other workers may be waiting for
        // it there.
        let since = self
            .up_to(triangle, round)
            .filter(|old| old.root() == offered.root())
            .map_or(round, |old| old.round);
        let rounds =
            self.rounds.back_from(round).take_while(|earlier| *earlier >= since).take(ROUNDS_MAX);
        let first_round = self.first_round();
        let proofs =
            &mut self.triangles.get_mut(&triangle).ok_or(Refusal::Elsewhere(triangle))?.proofs;
        proofs.extend(rounds.map(|round| (round, offered.in_round(round))));
        // Anybody could have submitted an outdated proof for a later round while `offered` was
        // being made. So `offered` also replaces such proofs in later rounds.
        for (later, held) in
            proofs.range_mut(round..).filter(|(_, held)| offered.is_newer_than(held))
        {
            *held = offered.in_round(*later);
        }
        // Drop the oldest rounds, but never the round of the global proof: other nodes accept that
        // proof only together with the proofs below it.
        while proofs.len() > ROUNDS_MAX
            && let Some(oldest) = proofs.keys().copied().find(|held| *held != first_round)
        {
            proofs.remove(&oldest);
        }
        Ok(proofs.contains_key(&round))
    }

    /// Returns the round under which `offered` would be stored. If the node's global proof is of a
    /// later round, the offered proof counts for that later round. A network without `Join`s stores
    /// every proof under round 0.
    #[must_use]
    pub fn round_of(&self, offered: &RoundProof) -> u64 {
        if self.tiling.has_joins() { offered.round.max(self.first_round()) } else { 0 }
    }

    fn first_round(&self) -> u64 {
        self.top.as_ref().map_or(0, |top| top.global.round)
    }

    fn triangle(&self, triangle: ShardAddress) -> Result<&Triangle, Refusal> {
        self.triangles.get(&triangle).ok_or(Refusal::Elsewhere(triangle))
    }

    fn up_to(&self, triangle: ShardAddress, round: u64) -> Option<&RoundProof> {
        self.all(triangle).rfind(|held| held.round <= round)
    }

    fn check_round(&self, offered: &RoundProof, now_us: u64) -> Result<(), Refusal> {
        let (round, end_us) = (offered.round, self.rounds.end_us(offered.round));
        if self.rounds.up_to(round) != round {
            return Err(Refusal::Round(round));
        }
        if end_us > now_us {
            return Err(Refusal::Future(round));
        }
        let is_late = |stamp_us: u64| stamp_us > end_us && !is_ahead(stamp_us, now_us);
        let late = offered.headers().iter().find(|header| is_late(header.dense.time_us));
        late.map_or(Ok(()), |header| Err(Refusal::Late(header.shard)))
    }

    /// Returns the kept proofs between the node's shard and `offered`, from the `Step` upwards.
    /// Fails unless each of them is among the three parts of the next higher `Join`.
    fn below(&self, offered: &RoundProof) -> Result<Vec<RoundProof>, Refusal> {
        let (round, mut path) = (self.round_of(offered), Vec::new());
        for triangle in self
            .triangles()
            .into_iter()
            .rev()
            .filter(|lower| lower.level() > offered.triangle().level())
        {
            let above = path.last().unwrap_or(offered);
            let held = self
                .triangle(triangle)?
                .proofs
                .get(&round)
                .filter(|held| above.has_part(&held.proof.claim));
            path.push(held.ok_or(Refusal::Path(triangle))?.clone());
        }
        path.reverse();
        Ok(path)
    }
}

impl Top {
    /// Builds the Merkle path from the header of `shard` to the root of `global`. Returns `None` if
    /// the proofs do not contain the shard.
    fn new(shard: ShardAddress, global: RoundProof, lower: Vec<RoundProof>) -> Option<Top> {
        let mut upwards = lower.iter().chain([&global]);
        let step = upwards.next()?;
        let (index, header) =
            (0..).zip(step.headers()).find(|(_, header)| header.shard == shard)?;
        let within = ShardAddress::new(shard.level().checked_sub(step.triangle().level())?, index)?;
        let leaves: Vec<Field> = step.headers().iter().map(SnapshotHeader::poseidon).collect();
        let mut siblings = GlobalPath::of(&leaves, within)?.siblings.into_inner();
        for (join, own) in upwards.zip(&lower) {
            let mut others = join.parts().iter().filter(|part| part.triangle != own.triangle());
            siblings.push([others.next()?.claim.root, others.next()?.claim.root]);
        }
        Some(Top { header: header.clone(), siblings, global, lower })
    }
}
