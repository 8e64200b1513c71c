//! Moves recursive proofs between the prover processes that make them and the nodes that serve
//! them.
//!
//! A [`TriangleProof`] is identified by the Merkle root over the headers that it proves.
//!
//! A prover may use any endpoint, which forwards its requests to a node inside the triangle. From
//! there a proof spreads to the triangle's other nodes by polling. Each node lies in one triangle
//! per level. Every two seconds, it picks one random replica in each of these triangles, and asks
//! for its list of proofs. So a node's load grows only with the height of the hierarchy.
//!
//! Proofs are pulled instead of gossiped, so the same request also serves followers, and nodes that
//! join late or restart.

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

const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The time limit for a prover's request. The request may have to skip unreachable shards, each of
/// which takes seconds to dial.
const PROVER_TIMEOUT: Duration = Duration::from_secs(12);
const PULL_TIMEOUT: Duration = Duration::from_secs(20);
/// The maximum number of a triangle's shards that a node contacts. If none of them answers, the
/// triangle counts as unreachable.
const CONTACTS: usize = 9;
/// The number of shards that `is_confirmed` normally needs to confirm that they hold a proof.
const CONFIRMING_SHARDS: usize = 2;

/// The roots of a triangle's proofs, each with its rounds, oldest first.
type Listing = Vec<(Hex32, Vec<u64>)>;

pub(crate) struct ProofExchange {
    node: Node,
    forwarder: Arc<Forwarder>,
    store: Arc<ProofStore>,
    /// The lock held while a proof is verified or stored. Anybody can submit proofs, so this limits
    /// all submissions together to one thread.
    verify_lock: tokio::sync::Mutex<()>,
}

impl ProofExchange {
    pub(crate) fn new(
        node: Node,
        forwarder: Arc<Forwarder>,
        store: Arc<ProofStore>,
    ) -> ProofExchange {
        ProofExchange { node, forwarder, store, verify_lock: tokio::sync::Mutex::default() }
    }

    pub(crate) async fn serve_prover(
        &self,
        params: TriangleProofQuery,
    ) -> Result<schema::TriangleProof, RpcError> {
        let triangle = self.store.provable(&params.triangle)?;
        if is_in(&self.node.id().shard, &triangle) {
            return self.get_triangle_proof(params).await;
        }
        // Check that a `Join` starts from this network's genesis. The prover knows the genesis only
        // of its own `Step`s, so it could not detect a `Join` of another network.
        let (tiling, origin) = (
            self.store.held()?.tiling(),
            self.node.view.network.genesis_root(triangle).unwrap_or_default(),
        );
        let check = |wire: schema::TriangleProof| {
            (tiling.is_step(triangle)
                || RoundProof::from_wire(&wire, tiling, triangle, Some(origin)).is_ok())
            .then_some(wire)
        };
        context::within(
            PROVER_TIMEOUT,
            self.forward_into::<GetTriangleProof>(triangle, &params, check),
        )
        .await
    }

    /// A replica inside the proof's triangle handles a prover's proof itself, and any other node
    /// forwards it. Even a follower inside the triangle forwards it, because other nodes never
    /// fetch proofs from followers.
    pub(crate) async fn take_from_prover(
        &self,
        wire: schema::TriangleProof,
    ) -> Result<SubmittedProof, RpcError> {
        let (node, triangle) = (self.node.id(), self.store.provable(&wire.triangle)?);
        let reply = if is_in(&node.shard, &triangle) && !node.is_follower() {
            context::within(PROVER_TIMEOUT, self.submit_triangle_proof(wire)).await?
        } else {
            context::within(
                PROVER_TIMEOUT,
                self.forward_into::<SubmitTriangleProof>(triangle, &wire, Some),
            )
            .await?
        };
        if reply.accepted {
            self.store.count_submitted();
        }
        Ok(reply)
    }

    /// Returns this node's newest proof of a triangle up to the requested round or, failing that,
    /// the earliest later proof.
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
        let accepted = match self.one_at_a_time(|| self.store.check_proof(&wire)).await? {
            Some(checked) => self.confirm_and_keep(&checked).await?,
            None => false,
        };
        Ok(SubmittedProof { accepted })
    }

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

    async fn one_at_a_time<T>(&self, work: impl FnOnce() -> T) -> T {
        let _guard = self.verify_lock.lock().await;
        block_in_place(work)
    }

    /// Stores a verified proof, and returns whether it was stored. A `Join` has two parts that do
    /// not contain this node. Their replicas must first confirm that they hold the joined proofs.
    async fn confirm_and_keep(&self, checked: &RoundProof) -> Result<bool, RpcError> {
        let own = self.node.id().shard;
        let others: Vec<&TriangleProof> =
            checked.parts().iter().filter(|part| !is_in(&own, &part.triangle)).collect();
        // Confirm the parts concurrently. If each has unreachable shards, confirming one after
        // another would exceed the prover's time limit.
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
        self.one_at_a_time(|| self.store.keep_proof(checked)).await
    }

    /// Returns whether the replicas of `part.triangle` confirm that they hold `part`, which is one
    /// of the three proofs that `join` combines.
    ///
    /// Without this check, an attacker could build a `Join` on a proof that those replicas have
    /// never seen or have refused. They would then be unable to accept any proof of a larger
    /// triangle that builds on this `Join`.
    async fn is_confirmed(
        &self,
        join: &RoundProof,
        part: &TriangleProof,
    ) -> Result<bool, RpcError> {
        let (round, triangle_text) =
            (self.store.held()?.round_of(join), ShardWord::from(part.triangle));
        let request = || Request::query(PROVEN, &triangle_text);
        let lists_part = |listing: Listing| {
            listing.iter().any(|(root, rounds)| {
                root.0 == *part.claim.root.as_bytes() && rounds.contains(&round)
            })
        };
        let (contacts, mut confirming, mut is_denied) =
            (self.contacts(part.triangle), Vec::new(), false);
        for shard in self.connected_first(contacts.clone()) {
            let Ok(listing) = self.forwarder.ask_shard::<Listing>(shard, &request()).await else {
                // Dial all contacts at once, so that further unreachable shards do not each add a
                // delay.
                self.forwarder.reach_all(&contacts).await;
                continue;
            };
            if lists_part(listing) {
                confirming.push(shard);
            } else {
                is_denied = true;
            }
            if confirming.len() >= CONFIRMING_SHARDS {
                return Ok(true);
            }
        }
        // Too few shards have confirmed, perhaps because their whole triangle is down. Accept the
        // proof anyway if no shard has denied having it, and it is not new. It counts as not new if
        // the `Join` that we already hold contains it, or if we hold no `Join` yet.
        let is_unchanged = self
            .store
            .held()?
            .get(join.triangle(), round)
            .is_none_or(|held| held.has_part(&part.claim));
        if is_unchanged && !is_denied {
            return Ok(true);
        }
        // At most one shard has confirmed, and the others may be down or Byzantine. A single
        // replica is not enough, so ask so many replicas of that shard that one of them is honest.
        let Some(&shard) = confirming.first() else { return Ok(false) };
        let check = |listing: Listing| lists_part(listing).then_some(());
        Ok(self
            .forwarder
            .quorum_read(shard, &request(), Enough::OneHonest, check)
            .await?
            .has_enough())
    }

    /// Returns up to `CONTACTS` shards, spread evenly over `triangle`. The list starts at an offset
    /// given by this node's own shard, so that different nodes contact different shards.
    fn contacts(&self, triangle: ShardAddress) -> Vec<ShardAddress> {
        let own = self.node.id().shard;
        let shards: Vec<ShardAddress> = triangle.shards(own.level()).collect();
        let from_own_place = shards.iter().cycle().skip(own.index() as usize).take(shards.len());
        from_own_place.step_by(shards.len().div_ceil(CONTACTS).max(1)).copied().collect()
    }

    /// Moves the connected shards to the front, because each attempt to dial an unreachable shard
    /// takes seconds. If fewer than two shards are connected, the order is kept, so that a single
    /// Byzantine shard cannot always come first.
    fn connected_first(&self, mut shards: Vec<ShardAddress>) -> Vec<ShardAddress> {
        let connected = self.node.view.peer_book.among(self.node.handle.swarm().connected());
        let is_connected = |shard: &ShardAddress| connected.keys().any(|node| node.shard == *shard);
        if shards.iter().filter(|shard| is_connected(shard)).count() >= CONFIRMING_SHARDS {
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
                    // Dial all contacts at once, so that unreachable shards do not each add a
                    // delay.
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

    /// Picks a random connected replica in `triangle`.
    ///
    /// It first draws one of the `Step` triangles, and then a replica in it. Most connections stay
    /// within this node's own `Step` triangle, so a uniform draw would rarely leave it.
    fn neighbour(&self, triangle: ShardAddress) -> Option<NodeId> {
        let step_level = self.store.held().ok()?.tiling().step_level();
        let connected = self.node.view.peer_book.among(self.node.handle.swarm().connected());
        let mut by_step: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
        for node in connected.into_keys().filter(|node| is_in(&node.shard, &triangle)) {
            by_step.entry(node.shard.prefix(step_level)).or_default().push(node);
        }
        shuffled(shuffled(by_step.into_values().collect()).next()?).next()
    }

    async fn pull(&self, other: NodeId, triangle: ShardAddress) -> Result<(), RpcError> {
        let listing: Listing = self
            .forwarder
            .ask_replica(other, &Request::query(PROVEN, &ShardWord::from(triangle)))
            .await?;
        let listed =
            listing.iter().flat_map(|(root, rounds)| rounds.iter().map(|round| (root.0, *round)));
        // Bound the work that the peer's list can cause, and fetch the newest proofs first.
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

    /// Fetches the proof with `root` from `other`, unless this node already holds it for some
    /// round.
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

    pub(crate) async fn keep_up(self: Arc<Self>) {
        tokio::time::sleep(POLL_INTERVAL).await;
        let Ok(triangles) = block_in_place(|| self.store.held().map(|held| held.triangles()))
        else {
            return;
        };
        loop {
            for &triangle in &triangles {
                if let Some(other) = self.neighbour(triangle)
                    && let Ok(Err(error)) =
                        tokio::time::timeout(PULL_TIMEOUT, self.pull(other, triangle)).await
                {
                    debug!(%other, %triangle, %error, "cannot get a proof");
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
