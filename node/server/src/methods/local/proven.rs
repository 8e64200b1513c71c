//! The newest proven cut: verified, stored in a file, and exchanged between replicas.
//!
//! Proofs come from a prover (`smt_submitGlobalProof`) or from other replicas: every two seconds a node asks a random one
//! for a newer proof. Nobody asks a follower, so it offers its prover's proof on the same occasion.
//!
//! A proof travels with the headers that it proves. A node accepts it if
//!
//! - it is valid;
//! - it is *newer*: its oldest header is, or else the second oldest, and so on. Neither its number nor its newest header counts, because
//!   anybody can make many proofs that leave most shards behind;
//! - no header in it contradicts what the node knows ([`Local::check_header`]).

use super::Local;
use crate::methods::shuffle::shuffled;
use serde::{Deserialize, Serialize};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{self, GlobalProof};
use smt_api::wire::{Decimal, HexBytes};
use smt_base::durable;
use smt_consensus::archive;
use smt_consensus::verify::Refused;
use smt_genesis::NetworkKey;
use smt_ledger::history::{StoredHistory, Transactions};
use smt_ledger::{CutTrie, light};
use smt_replica::peers::forwarded::{OFFER_PROOF, PROVEN};
use smt_types::crypto::Field;
use smt_types::hierarchy::global_root;
use smt_types::message::NodeId;
use smt_types::{Address, Canonical as _, Epoch, PaymentId, ShardAddress, SnapshotHeader};
use smt_verify::State;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::time::Duration;

/// Name of the file in the state directory: the reply of `smt_getGlobalProof`.
const FILE: &str = "proven.json";
/// Longest such file. With the headers of 81 shards it has some 100 KB.
const FILE_BYTES_MAX: usize = 1 << 20;
/// Longest header: one of a network with the most levels.
const HEADER_BYTES_MAX: usize = 2048;
/// Interval between requests.
const ASK: Duration = Duration::from_secs(2);
/// Time limit for an answer.
const ANSWER: Duration = Duration::from_secs(3);

/// A shard of the own triad counts as silent when its newest header is this many epochs old, and at least [`SILENCE_US_MIN`].
const SILENT_EPOCHS: u64 = 10;
const SILENCE_US_MIN: u64 = 10_000_000;

/// A proven cut.
#[derive(Debug)]
pub(crate) struct ProvenCut {
    /// State and proof.
    pub bundle: Vec<u8>,
    /// The state.
    pub state: State,
    /// The headers of the cut, in shard order.
    pub headers: Vec<SnapshotHeader>,
}

impl ProvenCut {
    /// The times of all headers, oldest first. A newer cut has the greater list.
    fn times(&self) -> Vec<u64> {
        let mut times: Vec<u64> = self.headers.iter().map(|header| header.dense.time_us).collect();
        times.sort_unstable();
        times
    }

    fn is_newer_than(&self, other: &ProvenCut) -> bool {
        let mut pairs = self.headers.iter().zip(&other.headers);
        self.times() > other.times() && pairs.all(|(new, old)| new.epoch != old.epoch || new == old)
    }

    fn reply(&self, with_headers: bool) -> GlobalProof {
        GlobalProof {
            number: Decimal(self.state.number),
            epoch: Decimal(self.state.epoch),
            bundle: HexBytes(self.bundle.clone()),
            headers: with_headers.then(|| self.headers.iter().map(|header| HexBytes(header.to_bytes())).collect()),
        }
    }
}

/// A request of another replica.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Newer {
    /// [`ProvenCut::times`] of the sender's proof; empty without one.
    times: Vec<u64>,
}

/// The shard's accounts in the proven cut, with its epoch.
type Accounts = Option<(Epoch, Arc<CutTrie>)>;

/// The newest proof and what belongs to it.
#[derive(Debug, Default)]
pub(crate) struct Proven {
    /// The key to verify proofs, read when first needed.
    key: OnceLock<Option<NetworkKey>>,
    newest: Mutex<Option<Arc<ProvenCut>>>,
    /// Whether a replica has sent the newest, so that it need not be offered to them.
    is_from_replica: AtomicBool,
    /// Held while a follower's offer is verified. Anybody can be a follower, so they get one thread together.
    offers: Mutex<()>,
    /// How many proofs were accepted from provers, and when the last one was.
    submitted: Mutex<(u64, Option<u64>)>,
    accounts: Mutex<Accounts>,
    transactions: Mutex<Option<Arc<Transactions>>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Local {
    /// The newest proven cut.
    pub(crate) fn proven(&self) -> Option<Arc<ProvenCut>> {
        lock(&self.proven.newest).clone()
    }

    /// The newest epoch of this shard that is proven.
    pub(crate) fn proven_epoch(&self) -> Option<Epoch> {
        let index = usize::try_from(self.handle.node().shard.index()).ok()?;
        Some(self.proven()?.headers.get(index)?.epoch)
    }

    pub(crate) fn global_proof(&self, with_headers: bool) -> Result<GlobalProof, RpcError> {
        self.key()?;
        let none = || RpcError::new(ErrorKind::NotYet, "nothing is proven yet");
        Ok(self.proven().ok_or_else(none)?.reply(with_headers))
    }

    pub(crate) fn proof_status(&self) -> schema::ProofStatus {
        let (newest, (submitted, submitted_us)) = (self.proven(), *lock(&self.proven.submitted));
        let dated = newest.as_ref().filter(|cut| cut.state.epoch > 0);
        schema::ProofStatus {
            reason: newest.is_none().then(|| self.why_no_proof()),
            number: newest.as_ref().map(|cut| Decimal(cut.state.number)),
            time_us: dated.and_then(|cut| cut.times().first().copied()).map(Decimal),
            submitted: Decimal(submitted),
            submitted_us: submitted_us.map(Decimal),
        }
    }

    fn why_no_proof(&self) -> String {
        match self.view.about.prover.get() {
            Some(Ok(())) => {
                "A prover was started with this network, and has not finished its first proof yet.".to_owned()
            }
            Some(Err(why)) => format!("No prover runs, because {why}."),
            None if self.key().is_err() => {
                "This network has no proofs, because its genesis names no verifying key.".to_owned()
            }
            None => "No prover has sent a proof to this node or its peers. Anybody can run one with `smt-node prove`."
                .to_owned(),
        }
    }

    fn key(&self) -> Result<&NetworkKey, RpcError> {
        // With an invalid key there would be no genesis hash and no replica.
        let key = self.proven.key.get_or_init(|| NetworkKey::of(&self.view.genesis).ok().flatten());
        key.as_ref().ok_or_else(|| RpcError::new(ErrorKind::NotAvailable, "this network runs without proofs"))
    }

    /// Accepts a proof if it is newer than the present one. Returns whether it is. Takes some 5 ms, and half a
    /// millisecond per shard.
    ///
    /// # Errors
    /// [`ErrorKind::InvalidParams`] if it is invalid, if `headers` are not those that it proves, or if they contradict what this node knows;
    /// [`ErrorKind::NotYet`] if this node is still waiting for one of them.
    pub(crate) fn take_proof(&self, bundle: HexBytes, headers: &[HexBytes]) -> Result<bool, RpcError> {
        let key = self.key()?;
        let refused = |why: String| RpcError::new(ErrorKind::InvalidParams, format!("bundle: {why}"));
        let state = smt_verify::ProofFile::from_bytes(&bundle.0).map_err(|error| refused(error.to_string()))?.state;
        let shards = self.view.network.committees.len();
        if headers.len() != shards {
            let text = format!("headers has {} items; the network has {shards} shards", headers.len());
            return Err(RpcError::new(ErrorKind::InvalidParams, text));
        }
        let read = |header: &HexBytes| SnapshotHeader::from_bytes(&header.0, HEADER_BYTES_MAX);
        let headers = headers.iter().map(read).collect::<Result<Vec<_>, _>>();
        let headers = headers.map_err(|error| RpcError::new(ErrorKind::InvalidParams, format!("headers: {error}")))?;
        let cut = ProvenCut { bundle: bundle.0, state, headers };
        if self.proven().is_some_and(|newest| !cut.is_newer_than(&newest)) {
            return Ok(false);
        }
        if &state.vk_hash != key.vk_hash.as_bytes() {
            return Err(refused("it belongs to another network".to_owned()));
        }
        let verified = key.verify(&cut.bundle, &self.view.genesis_hash);
        let state = verified.map_err(|error| refused(error.to_string()))?.state;
        let leaves: Vec<Field> = cut.headers.iter().map(SnapshotHeader::poseidon).collect();
        if global_root(self.view.genesis.level, &leaves).map(|root| *root.as_bytes()) != Some(state.global_root) {
            return Err(RpcError::new(ErrorKind::InvalidParams, "headers: the proof is of other headers"));
        }
        let mut shards = cut.headers.iter().zip(ShardAddress::all(self.view.genesis.level));
        shards.try_for_each(|(header, shard)| self.check_header(shard, header))?;
        let cut = Arc::new(cut);
        {
            let mut newest = lock(&self.proven.newest);
            if newest.as_ref().is_some_and(|newest| !cut.is_newer_than(newest)) {
                return Ok(false);
            }
            *newest = Some(cut.clone());
            self.proven.is_from_replica.store(false, Ordering::Relaxed);
        }
        // A lost file only costs a request to another replica, so a full disk is no reason to refuse a proof.
        if let Err(error) =
            durable::replace(&self.proven_file(), &serde_json::to_vec(&cut.reply(true)).unwrap_or_default())
        {
            tracing::warn!(%error, "cannot store the newest proof");
        }
        Ok(true)
    }

    /// Compares a proven header with what this node knows of its shard. The circuit does not know which committees have closed, or what else
    /// a committee has signed. So leaked or dishonest keys could prove a header from which no further proof can start.
    ///
    /// A node knows the committees of all shards, but stores only some headers of shards outside its triad. A header that it has no reason
    /// to expect is accepted on the strength of the proof.
    fn check_header(&self, shard: ShardAddress, header: &SnapshotHeader) -> Result<(), RpcError> {
        let epoch = header.epoch;
        let contradicts = || {
            let text = format!(
                "headers: that of shard {shard}, epoch {epoch}, contradicts what this node has seen of the shard"
            );
            Err(RpcError::new(ErrorKind::InvalidParams, text))
        };
        if let Some(seen) = self.certified(shard, epoch) {
            return if seen.header == *header { Ok(()) } else { contradicts() };
        }
        match archive::headers(&self.committed(), shard, epoch, 1).pop().map(|certified| certified.header) {
            Some(later)
                if header.lamport > later.lamport || header.dense > later.dense || !header.levels.le(&later.levels) =>
            {
                return contradicts();
            }
            None if self.expects_headers(shard) => {
                let text = format!("this node has no header of shard {shard} from epoch {epoch} on yet");
                return Err(RpcError::new(ErrorKind::NotYet, text));
            }
            _ => {}
        }
        let Some(succession) = self.view.roster.of(shard) else { return contradicts() };
        let last = succession.hand_over_after(epoch).map(|hand_over| &hand_over.header);
        if header.is_of(succession.at(epoch))
            && last.filter(|last| last.epoch == epoch) == header.is_closing().then_some(header)
        {
            return Ok(());
        }
        if last.is_some() || matches!(self.view.roster.signer_of(header), Err(Refused::Closed(_))) {
            return contradicts();
        }
        // This makes the node ask the shard's replicas for their hand-overs.
        for (node, _) in self.view.peer_book.all().into_iter().filter(|(node, _)| node.shard == shard) {
            self.handle.refused(node, &Refused::Unknown("header"));
        }
        let text = format!("this node does not know the committees that shard {shard} names in epoch {epoch} yet");
        Err(RpcError::new(ErrorKind::NotYet, text))
    }

    /// Whether the newest headers of a shard reach this node: those of its own shard, and for a replica those of its triad. A silent shard is
    /// not waited for, because nobody repeats its last header for a replica that has missed it.
    fn expects_headers(&self, shard: ShardAddress) -> bool {
        let node = self.handle.node();
        if shard == node.shard || node.is_follower() || shard.parent() != node.shard.parent() {
            return shard == node.shard;
        }
        let epoch_us = u64::from(self.view.genesis.epoch_ms).saturating_mul(1_000);
        let silence_us = epoch_us.saturating_mul(SILENT_EPOCHS).max(SILENCE_US_MIN);
        let newest = archive::newest_of(&self.committed(), shard).and_then(|epoch| self.certified(shard, epoch));
        newest.is_some_and(|newest| self.view.clock.now() < newest.header.dense.time_us.saturating_add(silence_us))
    }

    fn proven_file(&self) -> PathBuf {
        self.handle.store().dir().join(FILE)
    }

    /// Reads the stored proof.
    pub(crate) fn restore_proof(&self) {
        let kept = match durable::read(&self.proven_file(), FILE_BYTES_MAX) {
            Ok(bytes) => serde_json::from_slice::<GlobalProof>(&bytes).map_err(|error| error.to_string()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return,
            Err(error) => Err(error.to_string()),
        };
        let taken = kept.and_then(|kept| self.take_offered(kept).map_err(|error| error.to_string()));
        if let Err(error) = taken {
            tracing::warn!(%error, "cannot use the stored proof; asking other replicas");
        }
    }

    fn take_offered(&self, offered: GlobalProof) -> Result<bool, RpcError> {
        self.take_proof(offered.bundle, &offered.headers.unwrap_or_default())
    }

    /// Accepts a prover's proof like [`Local::take_proof`], and counts it.
    pub(crate) fn take_from_prover(&self, bundle: HexBytes, headers: &[HexBytes]) -> Result<bool, RpcError> {
        let is_taken = self.take_proof(bundle, headers)?;
        if is_taken {
            let mut submitted = lock(&self.proven.submitted);
            *submitted = (submitted.0.saturating_add(1), Some(self.view.clock.now()));
        }
        Ok(is_taken)
    }

    /// Accepts a follower's offer like [`Local::take_proof`], unless another is being verified.
    pub(crate) fn take_from_follower(&self, offered: GlobalProof) -> Result<bool, RpcError> {
        let busy = |_| RpcError::new(ErrorKind::Overloaded, "another follower's proof is being verified");
        let _turn = self.proven.offers.try_lock().map_err(busy)?;
        tokio::task::block_in_place(|| self.take_offered(offered))
    }

    /// Answers another replica's request.
    pub(crate) fn newer(&self, asked: &Newer) -> Option<GlobalProof> {
        let newest = self.proven()?;
        (newest.times() > asked.times).then(|| newest.reply(true))
    }

    /// Asks a random connected replica. If all nodes asked in the same order, a proof would not spread until its holder's turn came.
    async fn ask_newer(&self) {
        let connected = self.handle.swarm().connected();
        let peers = self.view.peer_book.all();
        let others: Vec<NodeId> =
            peers.into_iter().filter(|(_, peer)| connected.contains(peer)).map(|(node, _)| node).collect();
        let Some(other) = shuffled(others).next() else { return };
        let asked = Newer { times: self.proven().map(|newest| newest.times()).unwrap_or_default() };
        match self.ask_replica::<_, Option<GlobalProof>>(other, PROVEN, &asked, ANSWER).await {
            Ok(Some(offered)) => match tokio::task::block_in_place(|| self.take_offered(offered)) {
                Ok(is_taken) => _ = self.proven.is_from_replica.fetch_or(is_taken, Ordering::Relaxed),
                Err(error) => tracing::debug!(%other, %error, "refusing a proof"),
            },
            Ok(None) => self.offer(other).await,
            Err(error) => tracing::debug!(%other, %error, "cannot get a proof"),
        }
    }

    /// Sends a replica the proof that this follower has from a prover. It does so again and again, because a liar may accept and drop it.
    async fn offer(&self, other: NodeId) {
        let is_own = self.handle.node().is_follower() && !self.proven.is_from_replica.load(Ordering::Relaxed);
        let Some(newest) = self.proven().filter(|_| is_own) else { return };
        if let Err(error) = self.ask_replica::<_, bool>(other, OFFER_PROOF, &newest.reply(true), ANSWER).await {
            tracing::debug!(%other, %error, "cannot pass a proof on");
        }
    }

    /// The newest proven cut, this shard, and its epoch in the cut.
    fn proven_here(&self) -> Option<(Arc<ProvenCut>, ShardAddress, Epoch)> {
        let (newest, shard) = (self.proven()?, self.handle.node().shard);
        let epoch = newest.headers.get(usize::try_from(shard.index()).ok()?)?.epoch;
        Some((newest, shard, epoch))
    }

    /// The newest proof with an account's path; `None` if the proven cut is no longer in memory.
    pub(crate) async fn light(&self, address: Address) -> Option<Vec<u8>> {
        let (newest, shard, epoch) = self.proven_here()?;
        let trie = self.accounts_at(epoch).await?;
        let path =
            light::account(&newest.headers, shard, &address, &trie.account_proof(&address), &trie.sums(&address))?;
        Some([newest.bundle.as_slice(), &path].concat())
    }

    /// The newest proof with the path of a value in an object's state; `None` if the state of the proven cut is no longer known.
    pub(crate) async fn light_object(&self, object: Address, key: Vec<u8>) -> Option<Vec<u8>> {
        let (newest, shard, epoch) = self.proven_here()?;
        let asked = key.clone();
        let proof = self.handle.ask(move |replica, _| replica.ledger().object_proof(epoch, &object, &asked));
        let path = light::object(&newest.headers, shard, &object, &key, &proof.await.ok()??)?;
        Some([newest.bundle.as_slice(), &path].concat())
    }

    /// The newest proof with the path of a payment of this shard.
    ///
    /// # Errors
    /// [`ErrorKind::NotYet`] if no proof covers its epoch, or the proven cut is no longer in memory.
    pub(crate) async fn get_payment_proof(&self, params: schema::ById) -> Result<schema::PaymentProof, RpcError> {
        let id: PaymentId = params.id.into();
        self.key()?;
        let not_yet = |text: &str| RpcError::new(ErrorKind::NotYet, text);
        let (newest, shard, proven) = self.proven_here().ok_or_else(|| not_yet("nothing is proven yet"))?;
        let asked =
            self.handle.ask(move |replica, disk| (replica.joined(disk, &id), replica.ledger().parts_at(proven)));
        let (joined, parts) = asked.await?;
        let (batch, index, epoch) = joined
            .filter(|(_, _, epoch)| *epoch <= proven)
            .ok_or_else(|| not_yet("no proof covers the payment yet"))?;
        let parts = parts.ok_or_else(|| {
            not_yet("this node no longer has the state of the newest proof; try again after the next proof")
        })?;
        let path = || {
            let reader = self.committed();
            let (batch, _) = archive::batch(&reader, &batch)?;
            let payment = batch.payments.get(usize::from(index))?;
            let transactions = self.transactions_of(epoch)?;
            let proof = transactions.prove(&payment.payment.slot(), &StoredHistory::new(&reader, proven)).ok()?;
            let path = light::payment(&newest.headers, shard, &parts, payment, &proof)?;
            // Rows may be missing if this node has not executed the epoch itself.
            smt_verify::verify_path(&path, &newest.state.global_root).is_ok().then_some(path)
        };
        let missing = || RpcError::new(ErrorKind::Pruned, "this node has deleted data needed to prove this payment");
        let path = tokio::task::block_in_place(path).ok_or_else(missing)?;
        Ok(schema::PaymentProof {
            number: Decimal(newest.state.number),
            epoch: Decimal(epoch.0),
            light: HexBytes([newest.bundle.as_slice(), &path].concat()),
        })
    }

    /// The transactions of an epoch. The last result is cached, since a caller may ask for several payments of an
    /// epoch. One epoch is read at a time, because that takes up to a tenth of a second.
    pub(crate) fn transactions_of(&self, epoch: Epoch) -> Option<Arc<Transactions>> {
        let mut last = lock(&self.proven.transactions);
        if let Some(kept) = last.as_ref().filter(|kept| kept.epoch() == epoch) {
            return Some(kept.clone());
        }
        let found = Arc::new(Transactions::stored(epoch, &self.committed())?);
        *last = Some(found.clone());
        Some(found)
    }

    async fn accounts_at(&self, epoch: Epoch) -> Option<Arc<CutTrie>> {
        if let Some((_, trie)) = lock(&self.proven.accounts).as_ref().filter(|(kept, _)| *kept == epoch) {
            return Some(trie.clone());
        }
        let accounts = self.handle.ask(move |replica, _| replica.ledger().accounts_at(epoch)).await.ok()??;
        let trie = Arc::new(tokio::task::block_in_place(|| accounts.build()).ok()?);
        *lock(&self.proven.accounts) = Some((epoch, trie.clone()));
        Some(trie)
    }
}

/// Asks others for newer proofs until the replica ends.
pub(crate) async fn keep_up(local: Weak<Local>) {
    if local.upgrade().is_none_or(|local| local.key().is_err()) {
        return;
    }
    loop {
        tokio::time::sleep(ASK).await;
        // Hold it only during one request: a stopping replica waits until its store is free.
        let Some(local) = local.upgrade().filter(|local| local.handle.status().stopped.is_none()) else { return };
        local.ask_newer().await;
    }
}
