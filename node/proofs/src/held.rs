//! The proofs that a node keeps: for each triangle that contains its shard, one for each recent
//! proof round.
//!
//! Anybody can make valid proofs, so validity is not enough. A proof is kept if
//!
//! - it starts from the triangle's genesis, and shows that no money was made or lost;
//! - it is the proof that the node has for that round or an earlier one, or a newer proof;
//! - a `Step` has no header from after its round, except of shards whose time is ahead;
//! - a `Join` leads down to the node's own `Step` of its round.
//!
//! The caller verifies proofs, compares headers with its store, and asks a `Join`'s other two parts
//! whether they have these proofs.

use crate::round_proof::RoundProof;
use crate::rounds::Rounds;
use smt_types::claim::Tiling;
use smt_types::crypto::Field;
use smt_types::hierarchy::{GlobalPath, Tree, is_ahead};
use smt_types::{ShardAddress, SnapshotHeader};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Most rounds of which a triangle's proof is kept. A global proof may be that many proof rounds
/// late.
pub const ROUNDS_MAX: usize = 64;

/// Why a valid proof is not kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Refusal {
    /// The node is not in the triangle.
    #[error("this node keeps no proofs of triangle {0}")]
    Elsewhere(ShardAddress),
    /// It is of another network or triangle.
    #[error("the proof does not start from the genesis of its triangle")]
    Origin,
    /// A committee has made or destroyed money.
    #[error("the proven money does not follow from that of genesis")]
    Money,
    /// Its round is none of [`Rounds`].
    #[error("round {0} is not a proof round")]
    Round(u64),
    /// Its round is in the future by the node's clock.
    #[error("round {0} has not ended yet")]
    Future(u64),
    /// It might not join the other proofs of its round.
    #[error("the header of shard {0} is from after the proof's round")]
    Late(ShardAddress),
    /// The node could serve no path under it.
    #[error("this node does not have the joined proof of triangle {0} in that round")]
    Path(ShardAddress),
}

/// A proof of the whole network, and the node's shard under it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Top {
    /// The proof.
    pub global: RoundProof,
    /// The proofs between it and the shard, from the `Step` upwards.
    pub lower: Vec<RoundProof>,
    /// The shard's proven header.
    pub header: SnapshotHeader,
    /// The siblings on the way from that header to the global root.
    pub siblings: Vec<[Field; 2]>,
}

/// A node's proofs.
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
    /// Root and supply at genesis.
    origin: Field,
    supply: u128,
    /// By round.
    proofs: BTreeMap<u64, RoundProof>,
}

impl Held {
    /// A node of `shard` without proofs. `genesis`: the first headers of all shards, and `tree` is
    /// over them. `None` if some are missing.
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

    /// Which circuit proves which triangle.
    #[must_use]
    pub fn tiling(&self) -> Tiling {
        self.tiling
    }

    /// The triangles of which it keeps proofs, from the `Step` upwards.
    #[must_use]
    pub fn triangles(&self) -> Vec<ShardAddress> {
        (0..=self.tiling.step_level()).rev().filter_map(|level| self.shard.prefix(level)).collect()
    }

    /// A triangle's root at genesis.
    ///
    /// # Errors
    /// [`Refusal::Elsewhere`].
    pub fn origin(&self, triangle: ShardAddress) -> Result<Field, Refusal> {
        Ok(self.triangle(triangle)?.origin)
    }

    /// The newest proof of the whole network.
    #[must_use]
    pub fn top(&self) -> Option<&Arc<Top>> {
        self.top.as_ref()
    }

    /// A triangle's proofs, by ascending round.
    pub fn all(&self, triangle: ShardAddress) -> impl DoubleEndedIterator<Item = &RoundProof> {
        self.triangles.get(&triangle).into_iter().flat_map(|triangle| triangle.proofs.values())
    }

    /// A triangle's last proof up to `round`; if there is none, its first one after that.
    #[must_use]
    pub fn get(&self, triangle: ShardAddress, round: u64) -> Option<&RoundProof> {
        self.up_to(triangle, round).or_else(|| self.all(triangle).next())
    }

    /// Whether it is worth fetching the proof with `root` that another node has for a round.
    #[must_use]
    pub fn lacks(&self, triangle: ShardAddress, round: u64, root: &Field) -> bool {
        let is_it = |held: &RoundProof| {
            held.root() == *root && (held.round == round || triangle == ShardAddress::ROOT)
        };
        round >= self.first_round() && !self.all(triangle).any(is_it)
    }

    /// Whether [`Held::take`] would change anything. `now_us`: microseconds since 1970.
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
        let is_kept = |old: &RoundProof| {
            triangle != ShardAddress::ROOT && old.root() == claim.root && old.round < round
        };
        if self
            .up_to(triangle, round)
            .is_some_and(|old| !offered.is_newer_than(old) && !is_kept(old))
        {
            return Ok(false);
        }
        self.below(offered).map(|_| true)
    }

    /// Keeps a verified proof, unless it has that or a newer one. Returns whether it does.
    ///
    /// # Errors
    /// [`Refusal`].
    pub fn take(&mut self, offered: &RoundProof, now_us: u64) -> Result<bool, Refusal> {
        if !self.wants(offered, now_us)? {
            return Ok(false);
        }
        let (triangle, round) = (offered.triangle(), self.round_of(offered));
        if triangle == ShardAddress::ROOT {
            let top = Top::new(self.shard, offered.in_round(round), self.below(offered)?);
            self.top = Some(Arc::new(top.ok_or(Refusal::Path(triangle))?));
            self.triangles
                .values_mut()
                .for_each(|triangle| triangle.proofs.retain(|held, _| *held >= round));
        }
        // A proof that still stands has also stood in the rounds between, in which other workers
        // may be waiting for it.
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
        // Anybody can submit an old proof for a later round while this one is being made.
        for (later, held) in
            proofs.range_mut(round..).filter(|(_, held)| offered.is_newer_than(held))
        {
            *held = offered.in_round(*later);
        }
        // The round of the global proof stays, because other nodes accept that proof only with
        // those below it.
        while proofs.len() > ROUNDS_MAX
            && let Some(oldest) = proofs.keys().copied().find(|held| *held != first_round)
        {
            proofs.remove(&oldest);
        }
        Ok(proofs.contains_key(&round))
    }

    /// The round for which a proof would be kept. One that comes after the global proof of a later
    /// round counts for that round.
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

    /// The proofs between `offered` and the own shard, from the `Step` upwards.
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
