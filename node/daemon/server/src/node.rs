//! Gives the RPC services access to the local replica or follower: its core thread, store, archive
//! and clock. A node that is [`Behind`] refuses to serve the current state.
//!
//! Old epochs are pruned while queries run, so a query may read an epoch that is partly deleted.
//! Pruning records the new first epoch before it deletes anything ([`smt_consensus::prune`]). So a
//! service detects such a read by reading its data first, and checking the first kept epoch
//! afterwards.

use crate::context;
use crate::freshness::{self, Behind};
use crate::getters::{self, LineId};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{MethodDef, Needs};
use smt_api::wire::{AddressText, ShardWord};
use smt_consensus::{Replica, stored};
use smt_genesis::shape::development_key;
use smt_ledger::ShardLedger;
use smt_ledger::objects::LiveObjects;
use smt_replica::ReplicaHandle;
use smt_replica::job::Unavailable;
use smt_replica::lineage::Lineage;
use smt_replica::peers::NetworkView;
use smt_store::Store;
use smt_store::disk::Disk;
use smt_types::header::CertifiedHeader;
use smt_types::hierarchy::is_ahead;
use smt_types::message::NodeId;
use smt_types::proof::{HistoryReceipt, Record};
use smt_types::{Address, Bounded, Digest, Epoch, PaymentId, ReplicaIndex, ShardAddress};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;

/// The maximum number of client queries in the core's queue. One payment may wake thousands of
/// subscriptions, and their queries must not crowd out votes.
const CORE_QUERIES_MAX: usize = 256;

/// The errors that an outdated state can cause. For example, an account may seem unknown only
/// because this node has missed the first payment to it.
const MAYBE_MISSED: [ErrorKind; 10] = [
    ErrorKind::UnknownAccount,
    ErrorKind::UnknownTransaction,
    ErrorKind::UnknownObject,
    ErrorKind::UnknownOperation,
    ErrorKind::UnknownProgram,
    ErrorKind::InsufficientFunds,
    ErrorKind::SeqTooHigh,
    ErrorKind::NotYet,
    ErrorKind::Pruned,
    ErrorKind::Undone,
];

#[derive(Clone)]
pub(crate) struct Node {
    pub(crate) handle: Arc<ReplicaHandle>,
    pub(crate) view: Arc<NetworkView>,
    query_permits: Arc<Semaphore>,
}

impl Node {
    pub(crate) fn new(handle: Arc<ReplicaHandle>, view: Arc<NetworkView>) -> Node {
        Node { handle, view, query_permits: Arc::new(Semaphore::new(CORE_QUERIES_MAX)) }
    }

    pub(crate) fn id(&self) -> NodeId {
        self.handle.node()
    }

    pub(crate) fn level(&self) -> u8 {
        self.view.genesis.level
    }

    /// Returns whether this node belongs to `shard`, as a replica or a follower, and so has its
    /// cuts.
    pub(crate) fn is_in(&self, shard: ShardAddress) -> bool {
        shard == self.id().shard
    }

    /// Returns whether this node is a replica of `shard`. Unlike a follower, a replica also knows
    /// the payments and operations that are not in a cut yet.
    pub(crate) fn is_replica_of(&self, shard: ShardAddress) -> bool {
        self.is_in(shard) && !self.id().is_follower()
    }

    pub(crate) fn address_text(&self, address: &Address) -> AddressText {
        smt_api::convert::address_text(address, self.view.hrp())
    }

    /// Parses an address in a request, which must have this network's prefix. A development network
    /// also takes the name of a development key.
    pub(crate) fn address(&self, text: &AddressText) -> Result<Address, RpcError> {
        if self.view.genesis.is_development()
            && let Some(account) = development_key(&text.0, self.view.genesis.level)
        {
            return Ok(account.key.public().address());
        }
        smt_api::convert::address(text, self.view.hrp())
    }

    pub(crate) fn home(&self, text: &AddressText) -> Result<ShardAddress, RpcError> {
        Ok(self.address(text)?.shard(self.level()))
    }

    pub(crate) fn shard(&self, word: &ShardWord) -> Result<ShardAddress, RpcError> {
        smt_api::convert::shard(word, self.level())
    }

    /// Runs `question` on the core thread, and counts its CPU time against the rate limit of the
    /// current request's client.
    pub(crate) async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(&Replica<ShardLedger>, &Disk) -> T + Send + 'static,
    ) -> Result<T, Unavailable> {
        let (_permit, payer) = (self.query_permits.acquire().await, context::payer());
        self.handle.ask(move |replica, disk| payer.run(|| question(replica, disk))).await
    }

    pub(crate) fn committed(&self) -> &Store {
        self.handle.store()
    }

    pub(crate) fn quorum(&self) -> usize {
        self.view
            .network
            .committee(self.handle.node().shard)
            .map_or(usize::MAX, |committee| committee.quorum())
    }

    pub(crate) fn connected_replicas(&self) -> BTreeSet<ReplicaIndex> {
        let me = self.handle.node();
        let connected = self.handle.swarm().connected();
        let peers = self.view.peer_book.of_shard(me.shard);
        let peers = peers.iter().filter(|(node, _)| *node != me);
        let others =
            peers.filter(|(_, peer)| connected.contains(peer)).map(|(node, _)| node.replica);
        others.chain((!me.is_follower()).then_some(me.replica)).collect()
    }

    /// Evaluates `ask` at the newest cut, and returns the result with that cut's certified header.
    /// Retries for about two seconds while `ask` returns `None` or the header is still being
    /// signed.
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

    /// Returns a shard's certified header of an epoch, if this node has it. For epoch 0, that is
    /// the genesis header, which needs no signatures.
    pub(crate) fn certified(&self, shard: ShardAddress, epoch: Epoch) -> Option<CertifiedHeader> {
        if epoch.0 > 0 {
            return stored::HEADERS.get(self.committed(), (shard, epoch));
        }
        let index = usize::try_from(shard.index()).ok()?;
        let header = self.view.network.genesis_headers.get(index)?.clone();
        Some(CertifiedHeader {
            header,
            changes: smt_types::header::ChannelChanges::default(),
            signatures: Bounded::default(),
        })
    }

    /// Returns the first epoch that pruning has left intact. All earlier epochs are deleted or are
    /// about to be.
    pub(crate) fn pruned(&self) -> Epoch {
        stored::pruned(self.committed())
    }

    /// Returns the epoch from which the store is complete up to the present.
    pub(crate) fn first_in_store(&self) -> Epoch {
        stored::first_kept(self.committed())
    }

    /// Returns the epoch from which this node has all payments, in its store or its archive. It is
    /// 0 if the node has all payments ever made.
    pub(crate) fn first_kept(&self) -> Epoch {
        self.handle.past.first_complete(self.first_in_store())
    }

    /// Returns the running number of an epoch of this network (see [`Lineage`]).
    pub(crate) fn running(&self, epoch: Epoch) -> u64 {
        self.handle.lineage.current().offset.saturating_add(epoch.0)
    }

    /// Returns the error `pruned` for data that may be from before the epoch with the running
    /// number `first`.
    pub(crate) fn pruned_before(&self, what: &str, first: u64) -> RpcError {
        match first.saturating_sub(self.running(Epoch(0))) {
            0 | 1 => {
                let text = format!("{what}; this node lacks history from before a restart");
                RpcError::new(ErrorKind::Pruned, text).with("first_epoch", 1)
            }
            epoch => pruned(what, Epoch(epoch)),
        }
    }

    /// Runs `search` on a getter thread, unless the archive's index rules out `id`.
    async fn search_archive<T: Send + 'static>(
        &self,
        id: Digest,
        search: impl FnOnce(&Lineage) -> Option<T> + Send + 'static,
    ) -> Result<Option<T>, RpcError> {
        if !self.handle.lineage.may_have(&id) {
            return Ok(None);
        }
        let handle = self.handle.clone();
        getters::run(LineId::Archive, move || search(&handle.lineage)).await
    }

    /// Runs `read`, which reads headers from the running number `oldest` on. If the store has
    /// deleted that header, the work waits in the archive's queue, because opening a segment is
    /// costly.
    pub(crate) async fn read_headers<T: Send + 'static>(
        &self,
        oldest: u64,
        read: impl FnOnce(&Lineage) -> T + Send + 'static,
    ) -> Result<T, RpcError> {
        if oldest >= self.running(stored::thinned(self.committed())) {
            return Ok(tokio::task::block_in_place(|| read(&self.handle.lineage)));
        }
        let handle = self.handle.clone();
        getters::run(LineId::Archive, move || read(&handle.lineage)).await
    }

    /// Returns the payment, credit or operation with this id from the archive, with its epoch and
    /// whether that is from before a restart. Epochs that the store still has are not searched.
    pub(crate) async fn archived(
        &self,
        id: Digest,
    ) -> Result<Option<(Record, Epoch, bool)>, RpcError> {
        self.search_archive(id, move |lineage| {
            let (running, record) = lineage.find(&id)?;
            let (generation, epoch) = lineage.locate(running);
            Some((record, Epoch(epoch), generation.last_epoch().is_some()))
        })
        .await
    }

    pub(crate) async fn archived_receipt(
        &self,
        id: Digest,
        is_wanted: fn(&Record) -> bool,
    ) -> Result<Option<HistoryReceipt>, RpcError> {
        self.search_archive(id, move |lineage| lineage.receipt(&id, is_wanted)).await
    }

    /// Fails if a cut has voided the payment's slot, so that it has neither a receipt nor a proof.
    pub(crate) fn check_not_void(&self, id: &PaymentId) -> Result<(), RpcError> {
        let text = "the payment's slot is void: it will never be applied";
        stored::VOIDS
            .get(self.committed(), *id)
            .map_or(Ok(()), |_| Err(RpcError::new(ErrorKind::SlotVoid, text)))
    }

    /// Returns the error for a payment that was not found. It is `pruned` if this node lacks old
    /// epochs, which could contain the payment.
    pub(crate) fn unknown(&self, id: &PaymentId) -> RpcError {
        let text = format!("this node does not know payment {id}");
        match self.handle.lineage.first_complete(self.first_in_store()) {
            1 => RpcError::new(ErrorKind::UnknownTransaction, text),
            first => self.pruned_before(&text, first),
        }
    }

    pub(crate) fn check_not_ended(&self) -> Result<(), RpcError> {
        if !self.handle.pulse().has_ended {
            return Ok(());
        }
        let text = "this network has ended for a restart. Get the new genesis hash from its \
                    operators, and repeat the request there with the same id";
        Err(RpcError::new(ErrorKind::Ended, text))
    }

    /// Returns the current time in microseconds, corrected by this clock's offset from the peers'
    /// clocks if that is known.
    pub(crate) fn peers_time_us(&self) -> u64 {
        let ahead_us = self.handle.clock().ahead_us.unwrap_or(0);
        self.view.clock.now().saturating_add_signed(ahead_us.saturating_neg())
    }

    /// Returns the shard's time, in microseconds: the peers' time or the newest cut's timestamp,
    /// whichever is later. Timestamps never decrease, so the cut's is later for a while after the
    /// clocks have been set back.
    pub(crate) fn shard_time_us(&self) -> u64 {
        self.peers_time_us().max(self.handle.pulse().cut_us)
    }

    /// Returns the time, in microseconds, that a call would see if it ran next on the state `live`.
    /// The next log entry will have at least this time.
    pub(crate) fn time_for_calls_us(&self, live: &LiveObjects) -> u64 {
        self.view.clock.now().max(self.handle.pulse().cut_us).max(live.time_us())
    }

    pub(crate) fn time_ahead_us(&self) -> u64 {
        self.handle.pulse().cut_us.saturating_sub(self.peers_time_us())
    }

    pub(crate) fn is_time_ahead(&self) -> bool {
        is_ahead(self.handle.pulse().cut_us, self.peers_time_us())
    }

    pub(crate) fn behind(&self) -> Option<Behind> {
        Behind::judge(
            &self.handle.pulse(),
            self.peers_time_us(),
            u64::from(self.view.genesis.epoch_ms).saturating_mul(1000),
        )
    }

    pub(crate) fn declines_operations(&self) -> bool {
        freshness::declines_operations(
            &self.handle.pulse(),
            self.peers_time_us(),
            u64::from(self.view.genesis.epoch_ms).saturating_mul(1000),
        )
    }

    /// Fails if this node is [`Behind`].
    pub(crate) fn check_fresh(&self) -> Result<(), RpcError> {
        let Some(why) = self.behind() else { return Ok(()) };
        let text = format!(
            "node {} is behind: {why}; try again, or use another endpoint",
            self.handle.node()
        );
        Err(RpcError::new(ErrorKind::Behind, text))
    }

    pub(crate) fn replace_error_if_behind(&self, error: &mut RpcError) {
        if MAYBE_MISSED.contains(&error.kind)
            && let Err(behind) = self.check_fresh()
        {
            *error = behind;
        }
    }

    /// Runs `answer`, which reads the local state, with the freshness check that the method
    /// [`Needs`].
    ///
    /// While this node is behind, a method that reads the current state is refused. One that reads
    /// history runs anyway, but an error that an outdated state could explain is replaced by
    /// `behind`.
    pub(crate) async fn guard<M: MethodDef>(
        &self,
        answer: impl Future<Output = Result<M::Reply, RpcError>>,
    ) -> Result<M::Reply, RpcError> {
        if M::NEEDS == Needs::Present {
            self.check_fresh()?;
        }
        let mut answer = answer.await;
        // The answer may have taken an unreadable row for a missing one.
        self.handle.store().check_reads().map_err(store_error)?;
        if let Err(error) = &mut answer
            && M::NEEDS == Needs::Past
        {
            self.replace_error_if_behind(error);
        }
        match answer {
            Err(error) if error.kind == ErrorKind::Pruned && self.handle.lineage.is_indexing() => {
                let text =
                    "this node is still reading the history from before the restart; try again";
                Err(RpcError::new(ErrorKind::Behind, text))
            }
            answer => answer,
        }
    }
}

pub(crate) fn pruned(what: &str, first: Epoch) -> RpcError {
    let text = format!("{what}; this node keeps data from epoch {first} on");
    RpcError::new(ErrorKind::Pruned, text).with("first_epoch", first)
}

/// Returns the error for a store that cannot be read. The details contain file paths, so only the
/// replica logs them, when it stops.
pub(crate) fn store_error(_: smt_store::StoreError) -> RpcError {
    RpcError::new(ErrorKind::ShardUnavailable, "this node cannot read its store: use another one")
}

/// Returns the error for an archive that cannot be read. The details contain file paths, so they
/// are logged and not sent to the client.
pub(crate) fn archive_error(error: smt_archive::ArchiveError) -> RpcError {
    tracing::warn!("cannot answer from the archive: {}", smt_base::output::chain(&error));
    RpcError::new(
        ErrorKind::ShardUnavailable,
        "this node cannot read a part of its archive: try again, or use another endpoint",
    )
}

/// Runs `read`, which reads `rows` small key-value pairs from the store. If there are more than a
/// few, the runtime's other tasks move to another thread meanwhile, so that they are not blocked.
pub(crate) fn reading<T>(rows: usize, read: impl FnOnce() -> T) -> T {
    if rows > 16 { tokio::task::block_in_place(read) } else { read() }
}
