//! The replica or follower behind the endpoint, as all services see it. It owns no state of theirs.
//!
//! Old epochs are deleted while queries are answered. So a service compares a result with the first
//! kept epoch *after* reading it. That epoch is updated before the first row is deleted
//! ([`smt_consensus::prune`]), so no answer is based on partly deleted data.

use crate::context;
use crate::freshness::Behind;
use crate::getters::{self, Turn};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{MethodDef, Needs};
use smt_api::wire::{AddressText, ShardWord};
use smt_consensus::{Replica, stored};
use smt_ledger::ShardLedger;
use smt_ledger::objects::LiveObjects;
use smt_replica::ReplicaHandle;
use smt_replica::job::Unavailable;
use smt_replica::past::Past;
use smt_replica::peers::NetworkView;
use smt_store::disk::{Committed, Disk};
use smt_types::header::CertifiedHeader;
use smt_types::hierarchy::is_ahead;
use smt_types::message::NodeId;
use smt_types::proof::{HistoryReceipt, Record};
use smt_types::{Address, Bounded, Digest, Epoch, PaymentId, ReplicaIndex, ShardAddress};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;

/// Most questions in the core's queue at once. One payment may wake thousands of subscriptions, and
/// they must not keep out votes.
const QUESTIONS_MAX: usize = 256;

/// Errors that may only mean that this node has missed something.
const MAYBE_MISSED: [ErrorKind; 9] = [
    ErrorKind::UnknownAccount,
    ErrorKind::UnknownTransaction,
    ErrorKind::UnknownObject,
    ErrorKind::UnknownOperation,
    ErrorKind::UnknownProgram,
    ErrorKind::InsufficientFunds,
    ErrorKind::SeqTooHigh,
    ErrorKind::NotYet,
    ErrorKind::Pruned,
];

/// The local replica. Clones are cheap.
#[derive(Clone)]
pub(crate) struct Node {
    pub(crate) handle: Arc<ReplicaHandle>,
    pub(crate) view: Arc<NetworkView>,
    questions: Arc<Semaphore>,
}

impl Node {
    pub(crate) fn new(handle: Arc<ReplicaHandle>, view: Arc<NetworkView>) -> Node {
        Node { handle, view, questions: Arc::new(Semaphore::new(QUESTIONS_MAX)) }
    }

    pub(crate) fn id(&self) -> NodeId {
        self.handle.node()
    }

    /// The number of trits of a shard's word.
    pub(crate) fn level(&self) -> u8 {
        self.view.genesis.level
    }

    /// Whether this node has the shard's cuts.
    pub(crate) fn is_in(&self, shard: ShardAddress) -> bool {
        shard == self.id().shard
    }

    /// Whether this node is a replica of the shard. Only replicas know what is not in a cut yet.
    pub(crate) fn is_replica_of(&self, shard: ShardAddress) -> bool {
        self.is_in(shard) && !self.id().is_follower()
    }

    pub(crate) fn address(&self, text: &AddressText) -> Result<Address, RpcError> {
        smt_api::convert::address(text, self.view.hrp())
    }

    /// The shard of an account or an object.
    pub(crate) fn home(&self, text: &AddressText) -> Result<ShardAddress, RpcError> {
        Ok(self.address(text)?.shard(self.level()))
    }

    pub(crate) fn shard(&self, word: &ShardWord) -> Result<ShardAddress, RpcError> {
        smt_api::convert::shard(word, self.level())
    }

    /// Runs `question` on the core's thread, and charges its time.
    pub(crate) async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(&Replica<ShardLedger>, &Disk) -> T + Send + 'static,
    ) -> Result<T, Unavailable> {
        let (_turn, payer) = (self.questions.acquire().await, context::payer());
        self.handle.ask(move |replica, disk| payer.run(|| question(replica, disk))).await
    }

    pub(crate) fn committed(&self) -> Committed<'_> {
        Committed(self.handle.store())
    }

    pub(crate) fn quorum(&self) -> usize {
        self.view
            .network
            .committee(self.handle.node().shard)
            .map_or(usize::MAX, |committee| committee.quorum())
    }

    /// The connected replicas of the own committee, including this node if it is one.
    pub(crate) fn connected_replicas(&self) -> BTreeSet<ReplicaIndex> {
        let me = self.handle.node();
        let connected = self.handle.swarm().connected();
        let peers = self.view.peer_book.of_shard(me.shard);
        let peers = peers.iter().filter(|(node, _)| *node != me);
        let others =
            peers.filter(|(_, peer)| connected.contains(peer)).map(|(node, _)| node.replica);
        others.chain((!me.is_follower()).then_some(me.replica)).collect()
    }

    /// Evaluates `ask` at the newest cut and returns the result with that cut's certified header.
    /// Waits briefly while there is no result, and if the header is being signed.
    pub(crate) async fn at_certified<T: Send + 'static>(
        &self,
        ask: impl Fn(&Replica<ShardLedger>) -> Option<T> + Clone + Send + 'static,
    ) -> Result<(CertifiedHeader, T), RpcError> {
        for _ in 0..100 {
            let ask = ask.clone();
            let (epoch, answer) =
                self.ask(move |replica, _| (replica.decided(), ask(replica))).await?;
            if let Some(found) = self.certified(self.handle.node().shard, epoch).zip(answer) {
                return Ok(found);
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Err(RpcError::new(
            ErrorKind::NotYet,
            "the newest cut's header is not signed by a quorum yet, or the next cut is being \
             executed",
        ))
    }

    /// A shard's certified header of an epoch, if it is kept here. The genesis header needs no
    /// signatures.
    pub(crate) fn certified(&self, shard: ShardAddress, epoch: Epoch) -> Option<CertifiedHeader> {
        if epoch.0 > 0 {
            return stored::header(&self.committed(), shard, epoch);
        }
        let index = usize::try_from(shard.index()).ok()?;
        let header = self.view.network.genesis_headers.get(index)?.clone();
        Some(CertifiedHeader {
            header,
            changes: smt_types::header::LinkChanges::default(),
            signatures: Bounded::default(),
        })
    }

    /// The first epoch that is not being deleted.
    pub(crate) fn pruned(&self) -> Epoch {
        stored::pruned(&self.committed())
    }

    /// The first epoch from which on the store has no gap.
    pub(crate) fn first_in_store(&self) -> Epoch {
        stored::first_kept(&self.committed())
    }

    /// The first epoch from which on this node has all payments, in its store or its archive; 0 if
    /// it has all payments ever made.
    pub(crate) fn first_kept(&self) -> Epoch {
        self.handle.past.first_complete(self.first_in_store())
    }

    /// Searches the archive for a record that is older than the store. `search` runs only if the
    /// index has the id.
    async fn search_archive<T: Send + 'static>(
        &self,
        id: Digest,
        search: impl FnOnce(&Past) -> Option<T> + Send + 'static,
    ) -> Result<Option<T>, RpcError> {
        if !self.handle.past.may_have(&id) {
            return Ok(None);
        }
        let handle = self.handle.clone();
        getters::run(Turn::Archive, move || search(&handle.past)).await
    }

    /// The record with this id and its epoch, if it is older than the store and in the archive.
    pub(crate) async fn archived(&self, id: Digest) -> Result<Option<(Epoch, Record)>, RpcError> {
        self.search_archive(id, move |past| {
            past.find(&id).map(|(decided, record)| (decided.cut.header.epoch, record))
        })
        .await
    }

    /// The receipt of such a record, if it is of the kind that `is_wanted` accepts.
    pub(crate) async fn archived_receipt(
        &self,
        id: Digest,
        is_wanted: fn(&Record) -> bool,
    ) -> Result<Option<HistoryReceipt>, RpcError> {
        self.search_archive(id, move |past| past.receipt(&id, is_wanted)).await
    }

    /// The error for an unknown payment.
    pub(crate) fn unknown(&self, id: &PaymentId) -> RpcError {
        match self.first_kept() {
            Epoch(0) => RpcError::new(
                ErrorKind::UnknownTransaction,
                format!("this node does not know payment {id}"),
            ),
            first => pruned(&format!("this node does not know payment {id}"), first),
        }
    }

    /// The time by the peers' clocks, as far as it is known, microseconds.
    pub(crate) fn peers_time_us(&self) -> u64 {
        let ahead_us = self.handle.clock().ahead_us.unwrap_or(0);
        self.view.clock.now().saturating_add_signed(ahead_us.saturating_neg())
    }

    /// The shard's time, microseconds. It never goes back, so it is ahead of the clocks for a while
    /// after they were set back.
    pub(crate) fn shard_time_us(&self) -> u64 {
        self.peers_time_us().max(self.handle.pulse().cut_us)
    }

    /// The time at which a call would run next on `live`, microseconds. The core's next entry is
    /// never earlier.
    pub(crate) fn time_for_calls_us(&self, live: &LiveObjects) -> u64 {
        self.view.clock.now().max(self.handle.pulse().cut_us).max(live.time_us())
    }

    /// How far the shard's time is ahead of the peers' clocks, microseconds.
    pub(crate) fn time_ahead_us(&self) -> u64 {
        self.handle.pulse().cut_us.saturating_sub(self.peers_time_us())
    }

    /// Whether the shard's time is far ahead of the peers' clocks.
    pub(crate) fn is_time_ahead(&self) -> bool {
        is_ahead(self.handle.pulse().cut_us, self.peers_time_us())
    }

    /// Why this node is behind, if it is. Never waits.
    pub(crate) fn behind(&self) -> Option<Behind> {
        Behind::judge(
            &self.handle.pulse(),
            self.peers_time_us(),
            u64::from(self.view.genesis.epoch_ms).saturating_mul(1000),
        )
    }

    /// # Errors
    /// [`ErrorKind::Behind`].
    pub(crate) fn check_fresh(&self) -> Result<(), RpcError> {
        let Some(why) = self.behind() else { return Ok(()) };
        let text = format!(
            "node {} is behind: {why}; try again, or use another endpoint",
            self.handle.node()
        );
        Err(RpcError::new(ErrorKind::Behind, text))
    }

    /// Replaces an error that an old state may have caused, if this node is behind.
    pub(crate) fn doubt(&self, error: &mut RpcError) {
        if MAYBE_MISSED.contains(&error.kind)
            && let Err(behind) = self.check_fresh()
        {
            *error = behind;
        }
    }

    /// Runs `answer`, which reads the local state, unless this node is too far behind for what the
    /// method [`Needs`].
    pub(crate) async fn guard<M: MethodDef>(
        &self,
        answer: impl Future<Output = Result<M::Reply, RpcError>>,
    ) -> Result<M::Reply, RpcError> {
        if M::NEEDS == Needs::Present {
            self.check_fresh()?;
        }
        let mut answer = answer.await;
        if let Err(error) = &mut answer
            && M::NEEDS == Needs::Past
        {
            self.doubt(error);
        }
        answer
    }
}

/// The error for data from before `first`, or of unknown age.
pub(crate) fn pruned(what: &str, first: Epoch) -> RpcError {
    let text = format!("{what}; this node keeps data from epoch {first} on");
    RpcError::new(ErrorKind::Pruned, text).with("first_epoch", first)
}

/// The error for a store that cannot be read.
pub(crate) fn store_error(error: smt_store::StoreError) -> RpcError {
    RpcError::new(ErrorKind::Internal, format!("cannot read the store: {error}"))
}

/// The error for an archive that cannot be read. The details name files, so they go only to the
/// log.
pub(crate) fn archive_error(error: smt_archive::ArchiveError) -> RpcError {
    tracing::warn!("cannot answer from the archive: {}", smt_base::output::chain(&error));
    RpcError::new(
        ErrorKind::ShardUnavailable,
        "this node cannot read a part of its archive: try again, or use another endpoint",
    )
}

/// Runs `read`, which reads so many small rows. For more than a few, the runtime's other tasks move
/// to another thread meanwhile.
pub(crate) fn reading<T>(rows: usize, read: impl FnOnce() -> T) -> T {
    if rows > 16 { tokio::task::block_in_place(read) } else { read() }
}
