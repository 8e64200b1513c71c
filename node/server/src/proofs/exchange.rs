//! Moves proofs between provers and nodes.
//!
//! A prover may use any endpoint, which forwards its requests into the triangle. From there a proof
//! spreads to the triangle's other nodes: every two seconds, a node asks one random replica of each
//! of its triangles what that has. So its load grows only with the height.

use super::store::ProofStore;
use crate::context;
use crate::forwarder::{Enough, Forwarder, Request, shuffled};
use crate::node::Node;
use futures::future::join_all;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{GetTriangleProof, MethodDef, SubmitTriangleProof};
use smt_api::schema::{self, SubmittedProof, TriangleProofQuery};
use smt_api::wire::{Decimal, Hex32, ShardWord};
use smt_hierarchy::is_in;
use smt_proofs::{ROUNDS_MAX, RoundProof};
use smt_replica::peers::forwarded::PROVEN;
use smt_types::ShardAddress;
use smt_types::claim::TriangleProof;
use smt_types::crypto::Field;
use smt_types::message::NodeId;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::block_in_place;
use tracing::debug;

/// Interval between requests.
const ASK: Duration = Duration::from_secs(2);
/// Time limit for a prover's request. It may have to pass over dead shards, each of which takes
/// seconds to dial.
const PROVER: Duration = Duration::from_secs(12);
/// Time limit for fetching all that one replica offers.
const PULL: Duration = Duration::from_secs(20);
/// Shards of a triangle that a node turns to. If none of them answers, the triangle counts as
/// silent.
const CONTACTS: usize = 9;
/// Shards that must confirm a part of a `Join`, unless several replicas of one do.
const WITNESSES: usize = 2;

/// The roots of a triangle's proofs, each with its rounds, oldest first.
type Listing = Vec<(Hex32, Vec<u64>)>;

/// Serves provers, and keeps this node's proofs up to date.
pub(crate) struct ProofExchange {
    node: Node,
    forwarder: Arc<Forwarder>,
    store: Arc<ProofStore>,
    /// Locked while a proof is verified or stored. Anybody can submit proofs, so they get one
    /// thread together.
    turn: tokio::sync::Mutex<()>,
}

impl ProofExchange {
    pub(crate) fn new(
        node: Node,
        forwarder: Arc<Forwarder>,
        store: Arc<ProofStore>,
    ) -> ProofExchange {
        ProofExchange { node, forwarder, store, turn: tokio::sync::Mutex::default() }
    }

    /// Answers a prover, from this node's proofs or those of a replica in the triangle.
    pub(crate) async fn serve_prover(
        &self,
        params: TriangleProofQuery,
    ) -> Result<schema::TriangleProof, RpcError> {
        let triangle = self.store.provable(&params.triangle)?;
        if is_in(&self.node.id().shard, &triangle) {
            return self.get_triangle_proof(params).await;
        }
        // A prover knows the genesis only of its `Step`s, so it could not tell a `Join` of another
        // network.
        let (tiling, origin) = (
            self.store.held()?.tiling(),
            self.node.view.network.genesis_root(triangle).unwrap_or_default(),
        );
        let check = |wire: schema::TriangleProof| {
            (tiling.is_step(triangle)
                || RoundProof::from_wire(&wire, tiling, triangle, Some(origin)).is_ok())
            .then_some(wire)
        };
        context::within(PROVER, self.forward_into::<GetTriangleProof>(triangle, &params, check))
            .await
    }

    /// Accepts or forwards a prover's proof, and counts it. A follower always forwards it, because
    /// nobody asks a follower for proofs.
    pub(crate) async fn take_from_prover(
        &self,
        wire: schema::TriangleProof,
    ) -> Result<SubmittedProof, RpcError> {
        let (node, triangle) = (self.node.id(), self.store.provable(&wire.triangle)?);
        let reply = if is_in(&node.shard, &triangle) && !node.is_follower() {
            context::within(PROVER, self.submit_triangle_proof(wire)).await?
        } else {
            context::within(PROVER, self.forward_into::<SubmitTriangleProof>(triangle, &wire, Some))
                .await?
        };
        if reply.accepted {
            self.store.count_submitted();
        }
        Ok(reply)
    }

    pub(crate) async fn get_triangle_proof(
        &self,
        params: TriangleProofQuery,
    ) -> Result<schema::TriangleProof, RpcError> {
        let triangle = self.store.provable(&params.triangle)?;
        let found = self
            .store
            .held()?
            .get(triangle, params.round.map_or(u64::MAX, |round| round.0))
            .cloned();
        let none = || {
            RpcError::new(
                ErrorKind::NotYet,
                format!("this node has no proof of triangle {triangle} yet"),
            )
        };
        Ok(found.ok_or_else(none)?.to_wire())
    }

    pub(crate) async fn submit_triangle_proof(
        &self,
        wire: schema::TriangleProof,
    ) -> Result<SubmittedProof, RpcError> {
        let accepted = match self.in_turn(|| self.store.check_proof(&wire)).await? {
            Some(checked) => self.confirm_and_keep(&checked).await?,
            None => false,
        };
        Ok(SubmittedProof { accepted })
    }

    /// Answers another node's [`PROVEN`].
    pub(crate) fn list_proofs(&self, triangle: &ShardWord) -> Result<Listing, RpcError> {
        let (triangle, mut listing) = (self.store.provable(triangle)?, Listing::new());
        for held in self.store.held()?.all(triangle) {
            match listing.last_mut() {
                Some((root, rounds)) if root.0 == *held.root().as_bytes() => {
                    rounds.push(held.round)
                }
                _ => listing.push((Hex32(*held.root().as_bytes()), vec![held.round])),
            }
        }
        Ok(listing)
    }

    async fn in_turn<T>(&self, work: impl FnOnce() -> T) -> T {
        let _turn = self.turn.lock().await;
        block_in_place(work)
    }

    async fn confirm_and_keep(&self, checked: &RoundProof) -> Result<bool, RpcError> {
        let own = self.node.id().shard;
        let others: Vec<&TriangleProof> =
            checked.parts().iter().filter(|part| !is_in(&own, &part.triangle)).collect();
        // Both at once: with dead shards in each, the prover would give up first.
        let requests: Vec<_> = others.iter().map(|part| self.is_confirmed(checked, part)).collect();
        let answers = join_all(requests).await;
        for (part, is_confirmed) in others.into_iter().zip(answers) {
            if !is_confirmed? {
                let text = format!(
                    "the replicas of triangle {} do not have the joined proof in that round",
                    part.triangle
                );
                return Err(RpcError::new(ErrorKind::NotYet, text));
            }
        }
        self.in_turn(|| self.store.keep_proof(checked)).await
    }

    /// Whether the replicas in a part of a `Join` have that part's proof. Without this check, a
    /// stranger could join a proof that they have never seen or have refused. They could not accept
    /// any proof above it.
    async fn is_confirmed(
        &self,
        join: &RoundProof,
        part: &TriangleProof,
    ) -> Result<bool, RpcError> {
        let (round, word) = (self.store.held()?.round_of(join), ShardWord::from(part.triangle));
        let request = || Request::query(PROVEN, &word);
        let has_it = |listing: Listing| {
            listing.iter().any(|(root, rounds)| {
                root.0 == *part.claim.root.as_bytes() && rounds.contains(&round)
            })
        };
        let (contacts, mut confirming, mut is_denied) =
            (self.contacts(part.triangle), Vec::new(), false);
        for shard in self.connected_first(contacts.clone()) {
            let Ok(listing) = self.forwarder.ask_shard::<Listing>(shard, &request()).await else {
                self.forwarder.reach_all(&contacts).await;
                continue;
            };
            if has_it(listing) {
                confirming.push(shard);
            } else {
                is_denied = true;
            }
            if confirming.len() >= WITNESSES {
                return Ok(true);
            }
        }
        // A triangle that is down stands with the proof that was last joined.
        let is_unchanged = self
            .store
            .held()?
            .get(join.triangle(), round)
            .is_none_or(|held| held.has_part(&part.claim));
        if is_unchanged && !is_denied {
            return Ok(true);
        }
        // The other shards may be down or lie, but one replica's word is not enough.
        let Some(&shard) = confirming.first() else { return Ok(false) };
        let check = |listing: Listing| has_it(listing).then_some(());
        Ok(self
            .forwarder
            .ask_witnesses(shard, &request(), Enough::OneHonest, check)
            .await?
            .has_enough())
    }

    /// Some shards from all over a triangle. The first is at this node's own place in it, which
    /// spreads the load.
    fn contacts(&self, triangle: ShardAddress) -> Vec<ShardAddress> {
        let own = self.node.id().shard;
        let shards: Vec<ShardAddress> = triangle.shards(own.level()).collect();
        let from_own_place = shards.iter().cycle().skip(own.index() as usize).take(shards.len());
        from_own_place.step_by(shards.len().div_ceil(CONTACTS).max(1)).copied().collect()
    }

    /// Each attempt to connect to a dead shard takes seconds. With fewer than two connected shards
    /// the order stays, or a single liar would always come first.
    fn connected_first(&self, mut shards: Vec<ShardAddress>) -> Vec<ShardAddress> {
        let connected = self.node.view.peer_book.among(self.node.handle.swarm().connected());
        let is_connected = |shard: &ShardAddress| connected.keys().any(|node| node.shard == *shard);
        if shards.iter().filter(|shard| is_connected(shard)).count() >= WITNESSES {
            shards.sort_by_key(|shard| !is_connected(shard));
        }
        shards
    }

    async fn forward_into<M: MethodDef>(
        &self,
        triangle: ShardAddress,
        params: &M::Params,
        check: impl Fn(M::Reply) -> Option<M::Reply>,
    ) -> Result<M::Reply, RpcError> {
        let contacts = self.contacts(triangle);
        for shard in self.connected_first(shuffled(contacts.clone()).collect()) {
            match self.forwarder.forward_checked::<M, _>(shard, params, &check).await {
                Err(error) if error.kind == ErrorKind::ShardUnavailable => {
                    self.forwarder.reach_all(&contacts).await
                }
                answer => return answer,
            }
        }
        Err(RpcError::new(
            ErrorKind::ShardUnavailable,
            format!("no replica of triangle {triangle} answers"),
        ))
    }

    /// A random connected replica in a triangle. Few connections leave the triangle of the own
    /// `Step`, so such a triangle is drawn first.
    fn neighbour(&self, triangle: ShardAddress) -> Option<NodeId> {
        let step_level = self.store.held().ok()?.tiling().step_level();
        let connected = self.node.view.peer_book.among(self.node.handle.swarm().connected());
        let mut by_step: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
        for node in connected.into_keys().filter(|node| is_in(&node.shard, &triangle)) {
            by_step.entry(node.shard.prefix(step_level)).or_default().push(node);
        }
        shuffled(shuffled(by_step.into_values().collect()).next()?).next()
    }

    /// Fetches the proofs of a triangle that `other` has and this node lacks.
    async fn pull(&self, other: NodeId, triangle: ShardAddress) -> Result<(), RpcError> {
        let listing: Listing = self
            .forwarder
            .ask_replica(other, &Request::query(PROVEN, &ShardWord::from(triangle)))
            .await?;
        let listed =
            listing.iter().flat_map(|(root, rounds)| rounds.iter().map(|round| (root.0, *round)));
        let listed: Vec<_> = listed.take(ROUNDS_MAX).collect();
        for (root, round) in listed.into_iter().rev() {
            let Ok(root) = Field::from_bytes(root) else { break };
            match self.pull_one(other, triangle, round, root).await {
                Err(error) if error.kind == ErrorKind::NotYet => {
                    debug!(%other, %triangle, round, %error, "a proof has to wait")
                }
                pulled => pulled?,
            }
        }
        Ok(())
    }

    async fn pull_one(
        &self,
        other: NodeId,
        triangle: ShardAddress,
        round: u64,
        root: Field,
    ) -> Result<(), RpcError> {
        if !self.store.held()?.lacks(triangle, round, &root) {
            return Ok(());
        }
        let known = self
            .store
            .held()?
            .all(triangle)
            .find(|held| held.root() == root)
            .map(|held| held.in_round(round));
        if let Some(known) = known {
            return self.confirm_and_keep(&known).await.map(drop);
        }
        let query = TriangleProofQuery { triangle: triangle.into(), round: Some(Decimal(round)) };
        let wire =
            self.forwarder.ask_replica(other, &Request::of::<GetTriangleProof>(&query)).await?;
        self.submit_triangle_proof(wire).await.map(drop)
    }

    /// Asks others for newer proofs until the task is aborted.
    pub(crate) async fn keep_up(self: Arc<Self>) {
        tokio::time::sleep(ASK).await;
        let Ok(triangles) = block_in_place(|| self.store.held().map(|held| held.triangles()))
        else {
            return;
        };
        loop {
            for &triangle in &triangles {
                if let Some(other) = self.neighbour(triangle)
                    && let Ok(Err(error)) =
                        tokio::time::timeout(PULL, self.pull(other, triangle)).await
                {
                    debug!(%other, %triangle, %error, "cannot get a proof");
                }
            }
            tokio::time::sleep(ASK).await;
        }
    }
}
