//! Fetches what a prover needs from one endpoint, and submits the finished proofs.
//!
//! This file implements [`smt_proofs::Source`] over JSON-RPC.

use anyhow::{Context, ensure};
use smt_api::convert::{hand_overs, header_signatures};
use smt_api::error::ErrorKind;
use smt_api::methods::{self, MethodDef};
use smt_api::schema::{
    GenesisQuery, GenesisShard, GlobalCutQuery, HandOversQuery, Snapshot, SnapshotQuery,
    StatePartsQuery, TriangleProofQuery,
};
use smt_api::wire::{Decimal, HexBytes};
use smt_api::{Client, ClientError};
use smt_client::EndpointUrl;
use smt_genesis::NetworkKey;
use smt_ledger::StateParts;
use smt_proofs::{RoundProof, Rounds, WorkError};
use smt_types::crypto::Field;
use smt_types::genesis::VerifyingKeys;
use smt_types::header::{CertifiedHeader, ChannelChanges};
use smt_types::hierarchy::root_over;
use smt_types::message::MAX_MESSAGE_BYTES;
use smt_types::signer::RealChecker;
use smt_types::{
    Amount, Bounded, Canonical as _, Committee, Digest, Epoch, NetworkId, ReplicaKeys,
    ShardAddress, SnapshotHeader, Succession,
};
use smt_zk::Origin;
use std::collections::BTreeMap;
use std::panic::resume_unwind;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// How many times a request is retried if the node is busy, or lacks a header that should arrive
/// soon.
const RETRIES: usize = 3;
const RETRY_PAUSE: Duration = Duration::from_millis(300);
/// The maximum number of concurrent requests. It is low because several provers may share the 64
/// connections that an endpoint allows per address.
const REQUESTS_MAX: usize = 9;

/// A connection to a node, with what the prover knows about the node's network.
pub struct Source {
    client: Client,
    /// A cache of the genesis state of each triangle for which a `Step` has been needed.
    genesis_cache: Mutex<BTreeMap<ShardAddress, Arc<TriangleGenesis>>>,
    /// The genesis state that the network's proofs start from.
    pub origin: Origin,
    /// The network's circuits and their verifying keys.
    pub key: NetworkKey,
    /// The genesis hash.
    pub genesis_hash: Digest,
}

/// The headers and committees of a triangle's shards at genesis, in shard order.
struct TriangleGenesis {
    headers: Vec<SnapshotHeader>,
    committees: Vec<Arc<Committee>>,
}

/// Builds the query for the header of `shard` in `epoch`.
#[must_use]
pub fn at_epoch(shard: ShardAddress, epoch: Epoch) -> SnapshotQuery {
    SnapshotQuery { shard: shard.into(), epoch: Some(Decimal(epoch.0)), round: None }
}

/// Fetches a shard's certified header without verifying it. The result's `changes`, which lists the
/// channels to other shards that the cut has changed, is left empty. The header of epoch 0 has no
/// signatures.
///
/// # Errors
/// The node does not answer, or its answer is not a header.
pub fn header(client: &Client, query: &SnapshotQuery) -> anyhow::Result<CertifiedHeader> {
    certified(client.call::<methods::GetSnapshot>(query)?)
}

fn certified(Snapshot { header, signatures, .. }: Snapshot) -> anyhow::Result<CertifiedHeader> {
    Ok(CertifiedHeader {
        header: SnapshotHeader::from_bytes(&header.0, MAX_MESSAGE_BYTES)?,
        // Leave `changes` empty, because the circuits do not use it.
        changes: ChannelChanges::default(),
        signatures: Bounded::truncated(header_signatures(&signatures)?),
    })
}

fn failed(error: impl Into<anyhow::Error>) -> WorkError {
    WorkError::Node(format!("{:#}", error.into()))
}

/// Converts a reply to `None` if the endpoint works, but no replica serves the requested part of a
/// shard's state.
fn none_if_unavailable<T>(reply: Result<T, ClientError>) -> Result<Option<T>, WorkError> {
    use ErrorKind::{Behind, NotYet, Pruned, ShardUnavailable};
    match reply {
        Err(error) if matches!(error.kind(), Some(Behind | NotYet | Pruned | ShardUnavailable)) => {
            Ok(None)
        }
        reply => reply.map(Some).map_err(failed),
    }
}

impl Source {
    /// Connects to the node at `url`, and fetches its network's genesis parameters and verifying
    /// keys. A network without keys of its own gets the built-in development keys. The genesis hash
    /// commits to the keys, so it is recomputed to check that these are the right keys.
    ///
    /// # Errors
    /// The node does not answer, no circuit fits the network, or the genesis hash does not match.
    pub fn contact(url: &EndpointUrl) -> anyhow::Result<Source> {
        let client = Client::new(url.clone());
        let reply = client.call::<methods::GetGenesis>(&GenesisQuery::default())?;
        let replicas = reply.shards.first().map_or(0, |shard| shard.replicas.len());
        let key = match &reply.verifying_key {
            None => NetworkKey::development(reply.level, replicas).with_context(|| {
                format!(
                    "there is no key for {} shards of {replicas} replicas",
                    ShardAddress::count(reply.level)
                )
            })?,
            Some(HexBytes(bytes)) => {
                let keys = VerifyingKeys::split(bytes)
                    .context("the network's verifying key has a wrong length")?;
                NetworkKey::own(reply.level, replicas, &keys)?
            }
        };
        let origin = Origin {
            network: NetworkId(reply.network),
            file: Digest(reply.file_digest.0),
            global_root: Field::from_bytes(reply.root.0)?,
            supply: Amount(u64::try_from(reply.supply.0)?),
            keys: key.keys.hash(),
            tiling: key.keys.tiling(),
        };
        let (genesis_hash, found) = (Digest(reply.hash.0), Digest(*origin.hash().as_bytes()));
        ensure!(
            found == genesis_hash,
            "the network's genesis hash is {genesis_hash}, but with its verifying key it would be \
             {found}: the network is not proven, or is by another version"
        );
        Ok(Source { client, genesis_cache: Mutex::default(), origin, key, genesis_hash })
    }

    /// Submits a proof. Returns whether the node accepted it as new.
    ///
    /// # Errors
    /// The node does not answer, or refuses the proof.
    pub fn submit(&self, proof: &RoundProof) -> Result<bool, ClientError> {
        Ok(self
            .call::<methods::SubmitTriangleProof>(&proof.to_wire(), &[ErrorKind::NotYet])?
            .accepted)
    }

    /// Calls a method, and retries after a pause if the node is busy or answers with one of the
    /// `transient` errors.
    fn call<M: MethodDef>(
        &self,
        params: &M::Params,
        transient: &[ErrorKind],
    ) -> Result<M::Reply, ClientError> {
        let is_transient = |kind| {
            matches!(kind, ErrorKind::RateLimited | ErrorKind::Overloaded)
                || transient.contains(&kind)
        };
        for _ in 0..RETRIES {
            match self.client.call::<M>(params) {
                Err(error) if error.kind().is_some_and(is_transient) => {
                    std::thread::sleep(RETRY_PAUSE)
                }
                reply => return reply,
            }
        }
        self.client.call::<M>(params)
    }

    /// Returns the genesis headers and committees of the shards in `triangle`.
    fn triangle_genesis(&self, triangle: ShardAddress) -> anyhow::Result<Arc<TriangleGenesis>> {
        let mut genesis_cache = self.genesis_cache.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = genesis_cache.get(&triangle) {
            return Ok(known.clone());
        }
        let shards = || self.origin.tiling.shards(triangle);
        let header = |shard| {
            Ok(certified(self.call::<methods::GetSnapshot>(&at_epoch(shard, Epoch(0)), &[])?)?
                .header)
        };
        let committee = |(shard, listed): (ShardAddress, GenesisShard)| {
            // The 192 limits the size of one replica's encoded keys, in bytes.
            let keys = listed
                .replicas
                .iter()
                .map(|replica| ReplicaKeys::from_bytes(&replica.record.0, 192));
            // Skip the check that each replica possesses its secret keys. The genesis header
            // commits to this committee, so false keys could not yield a proof.
            Ok(Arc::new(Committee::assume_possessed(
                self.origin.network,
                shard,
                keys.collect::<Result<_, _>>()?,
            )?))
        };
        let query = GenesisQuery { triangle: Some(triangle.into()), offset: None };
        let listed = self.call::<methods::GetGenesis>(&query, &[])?.shards;
        let start = Arc::new(TriangleGenesis {
            headers: shards().map(header).collect::<anyhow::Result<_>>()?,
            committees: shards().zip(listed).map(committee).collect::<anyhow::Result<_>>()?,
        });
        genesis_cache.insert(triangle, start.clone());
        Ok(start)
    }

    /// Fetches the hand-overs of `shard`, and verifies them from its genesis committee on.
    fn committees(&self, shard: ShardAddress) -> anyhow::Result<Succession> {
        let start =
            self.triangle_genesis(shard.prefix(self.origin.tiling.step_level()).unwrap_or(shard))?;
        let first = start
            .committees
            .iter()
            .find(|first| first.shard() == shard)
            .context("the genesis lacks the shard")?;
        let reply =
            self.call::<methods::GetHandOvers>(&HandOversQuery { shard: shard.into() }, &[])?;
        Ok(Succession::verify(first.clone(), &hand_overs(&reply)?, &RealChecker)?)
    }
}

impl smt_proofs::Source for Source {
    /// Returns the newest round that can be proven. Only proofs of the same round can be joined, so
    /// in a network that needs `Join`, all provers round the latest global cut down to the same
    /// schedule of about one round per minute.
    fn round(&self) -> Result<u64, WorkError> {
        let cut = self
            .call::<methods::GetGlobalCut>(&GlobalCutQuery::default(), &[ErrorKind::NotYet])
            .map_err(failed)?;
        // Round r ends at r times the length of a round, which gives that length.
        let round_us =
            cut.end_us.0.checked_div(cut.round.0).context("the node's global cut names no round");
        Ok(Rounds::new(self.origin.tiling, round_us.map_err(failed)?).up_to(cut.round.0))
    }

    /// Fetches and verifies the latest proof of `triangle` up to `round` or, if there is none, the
    /// earliest later proof.
    fn proof(&self, triangle: ShardAddress, round: u64) -> Result<Option<RoundProof>, WorkError> {
        let query = TriangleProofQuery { triangle: triangle.into(), round: Some(Decimal(round)) };
        let wire = match self.call::<methods::GetTriangleProof>(&query, &[]) {
            Err(error) if error.kind() == Some(ErrorKind::NotYet) => return Ok(None),
            Err(error) if error.kind() == Some(ErrorKind::ShardUnavailable) => {
                return Err(WorkError::Silent(triangle));
            }
            reply => reply.map_err(failed)?,
        };
        let tiling = self.origin.tiling;
        // Work out the root of the triangle's genesis state, from which its proof must start. We
        // can do that for a `Step` and for the top triangle. For any other `Join`, `origin` is
        // `None`, and we rely on the endpoint to have checked where the proof starts.
        let of_root = (triangle == ShardAddress::ROOT).then_some(self.origin.global_root);
        let origin =
            if tiling.is_step(triangle) { root_over(&self.genesis(triangle)?) } else { of_root };
        let found = RoundProof::from_wire(&wire, tiling, triangle, origin).map_err(failed)?;
        if !self.key.keys.verify(&found.proof, &found.proof.claim.origin) {
            return Err(WorkError::Node(format!(
                "the node's proof of triangle {triangle} does not verify"
            )));
        }
        Ok(Some(found))
    }

    fn genesis(&self, triangle: ShardAddress) -> Result<Vec<SnapshotHeader>, WorkError> {
        Ok(self.triangle_genesis(triangle).map_err(failed)?.headers.clone())
    }

    /// Fetches the header that `shard` has in the global cut of `round`, without verifying it.
    fn header(
        &self,
        shard: ShardAddress,
        round: u64,
    ) -> Result<Option<CertifiedHeader>, WorkError> {
        let query = SnapshotQuery { shard: shard.into(), epoch: None, round: Some(Decimal(round)) };
        let reply =
            none_if_unavailable(self.call::<methods::GetSnapshot>(&query, &[ErrorKind::NotYet]))?;
        reply.map(certified).transpose().map_err(failed)
    }

    /// Fetches the headers of `shards` for a round. The requests run in parallel, because the node
    /// takes seconds to give up on a dead shard.
    fn cut(
        &self,
        shards: &[ShardAddress],
        round: u64,
    ) -> Result<Vec<Option<CertifiedHeader>>, WorkError> {
        let mut headers = Vec::new();
        for some in shards.chunks(REQUESTS_MAX) {
            std::thread::scope(|scope| {
                let requests: Vec<_> = some
                    .iter()
                    .map(|shard| scope.spawn(move || self.header(*shard, round)))
                    .collect();
                headers.extend(
                    requests
                        .into_iter()
                        .map(|request| request.join().unwrap_or_else(|panic| resume_unwind(panic))),
                );
            });
        }
        headers.into_iter().collect()
    }

    /// Fetches the components from which a shard's state root in `epoch` is hashed, such as the
    /// roots of its accounts and objects.
    fn parts(&self, shard: ShardAddress, epoch: Epoch) -> Result<Option<StateParts>, WorkError> {
        let query = StatePartsQuery { shard: shard.into(), epoch: Decimal(epoch.0) };
        let parts = match self.call::<methods::GetStateParts>(&query, &[]) {
            // Do not fail on an error reply, because the endpoint forwards it from a single
            // replica, which may be Byzantine. The parts of the state only serve to tell whether
            // the shard has changed, so without them the shard just counts as changed.
            Err(error) if error.kind().is_some() => None,
            reply => reply.map_err(failed)?.parts,
        };
        Ok(parts.and_then(|parts| StateParts::from_bytes(&parts.0, MAX_MESSAGE_BYTES).ok()))
    }

    fn succession(&self, shard: ShardAddress) -> Result<Succession, WorkError> {
        self.committees(shard)
            .with_context(|| format!("reading the committees of shard {shard}"))
            .map_err(failed)
    }
}
