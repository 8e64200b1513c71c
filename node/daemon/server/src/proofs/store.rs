//! Verifies and stores the recursive proofs that this node receives from provers and peers, so that
//! it can serve them to clients and other provers.
//!
//! The newest global proof and the proofs below it are saved in a file, so that they survive a
//! restart.
//!
//! [`Held`] keeps the proofs in memory, and decides which are worth keeping. This module adds the
//! two checks that need verifying keys or the database: the proof must verify, and no header in it
//! may contradict what the node knows ([`ProofStore::check_header`]).
//!
//! The second check uses only headers that the node already has. For distant shards, the node
//! therefore relies on the proof. Proofs are not compared with the summaries of the global cut,
//! because no committee certifies summaries and a follower has none.

use crate::lock;
use crate::node::Node;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema;
use smt_api::wire::{Decimal, HexBytes, ShardWord};
use smt_base::output::chain;
use smt_base::version::{Format, optional};
use smt_consensus::stored;
use smt_consensus::verify::Refused;
use smt_genesis::{LightKey, NetworkKey};
use smt_proofs::{Held, Refusal, RoundProof, Rounds, Top};
use smt_types::claim::{Tiling, TriangleProof};
use smt_types::{Epoch, ShardAddress, SnapshotHeader};
use smt_zk::{Keys, Origin};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

/// The name of the proofs' file in the state directory. The file contains replies of
/// `smt_getTriangleProof`, from the `Step` up to the root.
const FILE: &str = "proven.json";
/// In a network with the most levels, the file has about 80 KB.
const FORMAT: Format = Format::new("newest proof", 1);

/// Another shard in this node's smallest triangle counts as silent once its newest header is this
/// many epochs old, and at least [`SILENCE_US_MIN`] microseconds old.
const SILENT_EPOCHS: u64 = 10;
const SILENCE_US_MIN: u64 = 10_000_000;

pub(crate) struct ProofStore {
    node: Node,
    held: OnceLock<Option<Mutex<Held>>>,
    light_key: OnceLock<Option<LightKey>>,
    origin: OnceLock<Origin>,
    /// The number of proofs accepted from provers, and the time of the last one in microseconds.
    submitted: Mutex<(u64, Option<u64>)>,
}

fn without_proofs() -> RpcError {
    RpcError::new(ErrorKind::NotAvailable, "this network runs without proofs")
}

/// Converts the reason for refusing a proof into an RPC error. The error is `NotYet` if a retry can
/// succeed: the proof's round has not ended yet, or a proof below it is still missing here.
fn refused(refusal: Refusal) -> RpcError {
    let is_temporary = matches!(refusal, Refusal::Future(_) | Refusal::Path(_));
    RpcError::new(
        if is_temporary { ErrorKind::NotYet } else { ErrorKind::InvalidParams },
        refusal.to_string(),
    )
}

impl ProofStore {
    pub(crate) fn new(node: Node) -> ProofStore {
        let (held, light_key, origin, submitted) = Default::default();
        ProofStore { node, held, light_key, origin, submitted }
    }

    pub(super) fn count_submitted(&self) {
        let mut submitted = lock(&self.submitted);
        *submitted = (submitted.0.saturating_add(1), Some(self.node.view.clock.now()));
    }

    /// Returns the light client's verifying key, or `None` on a network without proofs. The key is
    /// cached, because validating a key from the genesis is far too slow to repeat for each
    /// request.
    pub(crate) fn light_key(&self) -> Option<&LightKey> {
        // The error can be ignored: with an invalid key, the genesis would have no hash and this
        // replica could not have started.
        self.light_key.get_or_init(|| LightKey::of(&self.node.view.genesis).ok().flatten()).as_ref()
    }

    pub(crate) fn held(&self) -> Result<MutexGuard<'_, Held>, RpcError> {
        let empty = || {
            let genesis = &self.node.view.genesis;
            self.light_key()?;
            let tiling = Tiling::new(genesis.level, genesis.committees.first()?.len())?;
            // The end of round 1 gives the length of a round.
            let rounds = Rounds::new(tiling, self.node.handle.folded().end_us(1));
            let (shard, network) = (self.node.id().shard, &self.node.view.network);
            Held::new(shard, tiling, rounds, &network.genesis_headers, &network.genesis_tree)
                .map(Mutex::new)
        };
        self.held.get_or_init(empty).as_ref().map(lock).ok_or_else(without_proofs)
    }

    fn keys(&self) -> Result<&Keys, RpcError> {
        let key = self
            .node
            .view
            .proof_key
            .get_or_init(|| NetworkKey::of(&self.node.view.genesis).ok().flatten());
        key.as_ref().map(|key| &key.keys).ok_or_else(without_proofs)
    }

    /// Returns the newest global proof, with the Merkle path from this shard's header to its root.
    pub(crate) fn top(&self) -> Result<Arc<Top>, RpcError> {
        self.held()?
            .top()
            .cloned()
            .ok_or_else(|| RpcError::new(ErrorKind::NotYet, "nothing is proven yet"))
    }

    /// Returns the age of the oldest header in the newest global proof, in seconds. Returns `None`
    /// if nothing is proven, or if that header is from genesis and so has no time.
    pub(crate) fn age_s(&self) -> Option<f64> {
        let oldest_us = lock(self.held.get()?.as_ref()?).top()?.global.proof.claim.oldest_us;
        (oldest_us > 0).then(|| self.node.view.clock.now().saturating_sub(oldest_us) as f64 / 1e6)
    }

    pub(crate) fn proven_epoch(&self) -> Option<Epoch> {
        Some(lock(self.held.get()?.as_ref()?).top()?.header.epoch)
    }

    pub(crate) fn proof_file(&self, top: &Top) -> Result<Vec<u8>, RpcError> {
        let keys = self.keys()?;
        let origin = self.origin.get_or_init(|| Origin {
            network: self.node.view.genesis.network,
            file: self.node.view.genesis.file_digest(),
            global_root: top.global.proof.claim.origin,
            supply: self.node.view.network.supply,
            keys: keys.hash(),
            tiling: keys.tiling(),
        });
        let unfit = || {
            RpcError::new(ErrorKind::Internal, "the newest proof is not about the whole network")
        };
        origin.proof_file(&top.global.proof).ok_or_else(unfit)
    }

    pub(crate) async fn get_global_proof(
        &self,
        _: schema::Empty,
    ) -> Result<schema::GlobalProof, RpcError> {
        let top = self.top()?;
        Ok(schema::GlobalProof {
            epochs: Decimal(top.global.proof.claim.epochs),
            bundle: HexBytes(self.proof_file(&top)?),
        })
    }

    pub(crate) async fn get_proof_status(
        &self,
        _: schema::Empty,
    ) -> Result<schema::ProofStatus, RpcError> {
        let (top, (submitted, submitted_us)) = (self.top().ok(), *lock(&self.submitted));
        let claim = top.as_ref().map(|top| &top.global.proof.claim);
        Ok(schema::ProofStatus {
            reason: top.is_none().then(|| self.why_no_proof()),
            epochs: claim.map(|claim| Decimal(claim.epochs)),
            // A genesis header has the time 0.
            time_us: claim.map(|claim| claim.oldest_us).filter(|time| *time > 0).map(Decimal),
            submitted: Decimal(submitted),
            submitted_us: submitted_us.map(Decimal),
        })
    }

    fn why_no_proof(&self) -> String {
        // This is set if the process has started a prover (`Ok`), or knows why it has none (`Err`).
        match self.node.view.about.prover.get() {
            Some(Ok(())) => "A prover was started with this network, and has not finished its \
                             first proof yet."
                .to_owned(),
            Some(Err(why)) => format!("No prover runs, because {why}."),
            None if self.held().is_err() => {
                "This network has no proofs, because its genesis names no verifying key.".to_owned()
            }
            None => "No prover has sent a proof to this node or its peers. Anybody can run one \
                     with `smt-node prove`."
                .to_owned(),
        }
    }

    /// Fails if the triangle `word` has no proof of its own, because it is smaller than the
    /// triangles that a `Step` proves.
    pub(crate) fn provable(&self, word: &ShardWord) -> Result<ShardAddress, RpcError> {
        let longest = self.held()?.tiling().step_level();
        let unknown = |text: String| RpcError::new(ErrorKind::InvalidParams, text);
        let triangle =
            word.0.parse::<ShardAddress>().map_err(|error| unknown(error.to_string()))?;
        match triangle.prefix(longest).filter(|step| *step != triangle) {
            Some(step) => Err(unknown(format!(
                "triangle {triangle} has no proof of its own: it is part of {step}"
            ))),
            None => Ok(triangle),
        }
    }

    /// Decodes and verifies a proof. Returns `None` without verifying it if this node would not
    /// keep it, for example because it has a newer proof.
    ///
    /// Verification takes about 3 ms for the proof, the same for each proof that it joins, and half
    /// a millisecond per header.
    ///
    /// # Errors
    /// [`ErrorKind::InvalidParams`] if it is invalid, or contradicts what this node knows;
    /// [`ErrorKind::NotYet`] if this node is still waiting for a header or a proof below it.
    pub(crate) fn check_proof(
        &self,
        wire: &schema::TriangleProof,
    ) -> Result<Option<RoundProof>, RpcError> {
        let (triangle, keys) = (self.provable(&wire.triangle)?, self.keys()?);
        let origin = self.held()?.origin(triangle).map_err(refused)?;
        let offered = RoundProof::from_wire(wire, keys.tiling(), triangle, Some(origin))
            .map_err(|error| RpcError::new(ErrorKind::InvalidParams, error.to_string()))?;
        if !self.held()?.wants(&offered, self.node.view.clock.now()).map_err(refused)? {
            return Ok(None);
        }
        // Verify each proof against the origin that the proof itself names. That is safe: the
        // origins of the three parts hash to the origin of the whole triangle, and `from_wire` has
        // compared that origin with our genesis.
        let is_invalid = |proof: &&TriangleProof| !keys.verify(proof, &proof.claim.origin);
        if let Some(invalid) = [&offered.proof].into_iter().chain(offered.parts()).find(is_invalid)
        {
            let text = format!(
                "the proof of triangle {} is damaged, or of other headers or another network",
                invalid.triangle
            );
            return Err(RpcError::new(ErrorKind::InvalidParams, text));
        }
        offered.headers().iter().try_for_each(|header| self.check_header(header))?;
        Ok(Some(offered))
    }

    /// Stores a verified proof, unless a newer one has arrived in the meantime.
    pub(crate) fn keep_proof(&self, checked: &RoundProof) -> Result<bool, RpcError> {
        let is_taken = self.held()?.take(checked, self.node.view.clock.now()).map_err(refused)?;
        if is_taken && checked.triangle() == ShardAddress::ROOT {
            let top = self.top()?;
            let path: Vec<_> =
                top.lower.iter().chain([&top.global]).map(RoundProof::to_wire).collect();
            // A lost file only costs a request to another replica, so a full disk is no reason to
            // refuse a proof.
            if let Err(error) =
                FORMAT.replace(&self.proven_file(), &serde_json::to_vec(&path).unwrap_or_default())
            {
                tracing::warn!(error = chain(&error), "cannot store the newest proof");
            }
        }
        Ok(is_taken)
    }

    /// Checks that a header in a proof does not contradict what this node knows of the header's
    /// shard.
    ///
    /// The circuit does not know which committees have been replaced, or which other headers a
    /// committee has signed. So an attacker with leaked or dishonest keys could prove a false
    /// header. If we kept that proof, no proof of the shard's real headers could continue from it.
    ///
    /// If this node has the certified header of that epoch, the two must be equal. But it stores
    /// only some headers of shards outside its smallest triangle. So without a copy, the header
    /// need only be consistent with the next stored header and with the shard's committees, which
    /// every node knows. If a copy is expected to arrive, the error is `NotYet`.
    fn check_header(&self, header: &SnapshotHeader) -> Result<(), RpcError> {
        let (shard, epoch) = (header.shard, header.epoch);
        let contradicts = || {
            let text = format!(
                "headers: that of shard {shard}, epoch {epoch}, contradicts what this node has \
                 seen of the shard"
            );
            Err(RpcError::new(ErrorKind::InvalidParams, text))
        };
        if let Some(seen) = self.node.certified(shard, epoch) {
            return if seen.header == *header { Ok(()) } else { contradicts() };
        }
        // A shard's clocks and counters only grow, so they must not exceed those of a later header.
        match stored::headers(self.node.committed(), shard, epoch, 1)
            .pop()
            .map(|certified| certified.header)
        {
            Some(later)
                if header.lamport > later.lamport
                    || header.dense > later.dense
                    || !header.levels.le(&later.levels) =>
            {
                return contradicts();
            }
            None if self.expects_headers(shard) => {
                let text =
                    format!("this node has no header of shard {shard} from epoch {epoch} on yet");
                return Err(RpcError::new(ErrorKind::NotYet, text));
            }
            _ => {}
        }
        let Some(succession) = self.node.view.roster.of(shard) else { return contradicts() };
        let last = succession.hand_over_after(epoch).map(|hand_over| &hand_over.header);
        let names_known_committee = header.is_of(succession.at(epoch));
        // If we know a hand-over for this epoch, the header must equal the closing header in that
        // hand-over. If we know none, it must not be a closing header, unless the shard has ended
        // with it.
        let hands_over = header.is_closing() && !header.is_end();
        let agrees_on_closing =
            last.filter(|last| last.epoch == epoch) == hands_over.then_some(header);
        if names_known_committee && agrees_on_closing {
            return Ok(());
        }
        // A missed hand-over cannot explain the mismatch if we know how this epoch's committee has
        // ended, or if the header names a known committee that did not serve in this epoch.
        if last.is_some()
            || matches!(self.node.view.roster.signer_of(header), Err(Refused::Closed(_)))
        {
            return contradicts();
        }
        // We may have missed a change of committee. Report an unknown signer, which makes this node
        // request the shard's hand-overs from the shard's replicas.
        for (node, _) in
            self.node.view.peer_book.all().into_iter().filter(|(node, _)| node.shard == shard)
        {
            self.node.handle.refused(node, &Refused::Unknown("header"));
        }
        let text = format!(
            "this node does not know the committees that shard {shard} names in epoch {epoch} yet"
        );
        Err(RpcError::new(ErrorKind::NotYet, text))
    }

    /// Returns whether this node can expect to receive the newest headers of `shard`. That holds
    /// for its own shard and, on a replica, for the other two shards of its smallest triangle.
    ///
    /// Those two shards count only while their newest header's timestamp is close to our clock. If
    /// it is much older, the shard is silent, and will not resend a last header that we have
    /// missed. If it is far in the future, we cannot tell whether the shard is silent.
    fn expects_headers(&self, shard: ShardAddress) -> bool {
        let node = self.node.id();
        if shard == node.shard || node.is_follower() || shard.parent() != node.shard.parent() {
            return shard == node.shard;
        }
        let epoch_us = u64::from(self.node.view.genesis.epoch_ms).saturating_mul(1_000);
        let silence_us = epoch_us.saturating_mul(SILENT_EPOCHS).max(SILENCE_US_MIN);
        let newest = stored::newest_of(self.node.committed(), shard)
            .and_then(|epoch| self.node.certified(shard, epoch));
        newest.is_some_and(|newest| {
            self.node.view.clock.now().abs_diff(newest.header.dense.time_us) < silence_us
        })
    }

    fn proven_file(&self) -> PathBuf {
        self.node.handle.store().dir().join(FILE)
    }

    pub(crate) fn restore_proof(&self) {
        let stored = optional(FORMAT.json::<Vec<_>>(&self.proven_file()));
        let stored = stored.map(Option::unwrap_or_default).map_err(|error| chain(&error));
        let restore = |wire: &schema::TriangleProof| {
            self.check_proof(wire)?.map_or(Ok(()), |checked| self.keep_proof(&checked).map(drop))
        };
        if let Err(error) = stored
            .and_then(|path| path.iter().try_for_each(restore).map_err(|error| error.to_string()))
        {
            tracing::warn!(%error, "cannot use the stored proof; asking other replicas");
        }
    }
}
