//! A replica's network and parameters.

use crate::routes::Routes;
use smt_types::crypto::Field;
use smt_types::hierarchy::Tree;
use smt_types::message::NodeId;
use smt_types::{Address, Amount, Committee, Limits, NetworkId, ShardAddress, SnapshotHeader};
use std::sync::Arc;

/// What is the same for every replica of a network.
#[derive(Clone, Debug)]
pub struct Network {
    /// The network's number.
    pub id: NetworkId,
    /// h: there are 3^h shards.
    pub level: u8,
    /// Which way credits take.
    pub routes: Routes,
    /// One committee per shard, in shard order.
    pub committees: Vec<Arc<Committee>>,
    /// Genesis supply.
    pub supply: Amount,
    /// The bounds of each shard, and prices.
    pub limits: Limits,
    /// The accounts that collect the fees, in shard order; empty without prices.
    pub fee_accounts: Vec<Address>,
    /// The unsigned epoch-0 headers, in shard order.
    pub genesis_headers: Vec<SnapshotHeader>,
    /// The tree over them.
    pub genesis_tree: Tree,
}

impl Network {
    /// The committee of a shard; `None` for an address of another level.
    #[must_use]
    pub fn committee(&self, shard: ShardAddress) -> Option<&Arc<Committee>> {
        (shard.level() == self.level)
            .then(|| self.committees.get(usize::try_from(shard.index()).ok()?))
            .flatten()
    }

    /// The seats of a shard.
    pub fn seats(&self, shard: ShardAddress) -> impl Iterator<Item = NodeId> + use<> {
        let indices = self.committee(shard).map(|committee| committee.indices());
        indices.into_iter().flatten().map(move |replica| NodeId { shard, replica })
    }

    /// The root of a triangle at genesis.
    #[must_use]
    pub fn genesis_root(&self, triangle: ShardAddress) -> Option<Field> {
        self.genesis_tree.root(triangle)
    }

    /// The headers of a triangle at genesis.
    #[must_use]
    pub fn genesis_headers_in(&self, triangle: ShardAddress) -> &[SnapshotHeader] {
        self.genesis_headers.get(triangle.indices(self.level)).unwrap_or_default()
    }

    /// The account that collects the fees of a shard; `None` without prices.
    #[must_use]
    pub fn fee_account(&self, shard: ShardAddress) -> Option<Address> {
        self.fee_accounts.get(usize::try_from(shard.index()).ok()?).copied()
    }
}

/// Bytes of entries after which an answer ends, unless [`Params::answer_bytes`] says otherwise.
pub(crate) const ANSWER_BYTES: usize = 1 << 20;

/// Parameters; all times in microseconds. Times that depend on distance are in [`crate::timeouts`].
#[derive(Clone, Debug)]
pub struct Params {
    /// Length of an epoch.
    pub epoch_us: u64,
    /// How long the first view of a cut may take among near replicas; later views take longer.
    pub view_timeout_us: u64,
    /// Most payments in a batch.
    pub batch_max: u16,
    /// Longest time that a batch or an entry waits for the answers to a small one before it. It
    /// waits longer behind several, or a large one.
    pub answer_wait_us: u64,
    /// Most batches in a replica's window. Each gateway has an equal share of them.
    pub window_batches: usize,
    /// Most payments in those batches, shared likewise.
    pub window_payments: usize,
    /// How long a batch stays in the window although cuts have not passed all its slots.
    pub keep_open_us: u64,
    /// The credits that one cut consumes at most, but for the rest of a parcel from each source.
    /// See [`Routes::share`].
    pub cut_credits: u64,
    /// Most payments in the gateway's queue.
    pub hold_max: usize,
    /// Most payments of one payer in the queue; also how far ahead of the next a seq may be.
    pub hold_per_payer: u64,
    /// How long a payment may wait for an earlier seq or for funds.
    pub hold_us: u64,
    /// How long a payment may be without certificate altogether.
    pub expire_us: u64,
    /// First wait before an uncertified payment is batched again; doubles.
    pub retry_us: u64,
    /// Accounts and payments of a cut that are hashed at a time: some three milliseconds' work.
    pub cut_slice: usize,
    /// Time between two rounds of requests while nothing is missing.
    pub ask_us: u64,
    /// Bytes of log entries after which an answer ends.
    pub answer_bytes: usize,
    /// Bytes of log entries that have not run, from which on a replica takes only those that a cut
    /// needs.
    pub backlog_bytes: usize,
    /// Whether the index lists the payments of each account. The protocol never reads these rows,
    /// so replicas may differ in this.
    pub account_histories: bool,
}

impl Default for Params {
    fn default() -> Self {
        Params {
            epoch_us: 1_000_000,
            view_timeout_us: 500_000,
            batch_max: 1024,
            answer_wait_us: 4_000,
            window_batches: 2_048,
            window_payments: 262_144,
            keep_open_us: 10_000_000,
            cut_credits: 262_144,
            hold_max: 10_000,
            hold_per_payer: 1_024,
            hold_us: 2_000_000,
            expire_us: 20_000_000,
            retry_us: 50_000,
            cut_slice: 2_048,
            ask_us: 200_000,
            answer_bytes: ANSWER_BYTES,
            backlog_bytes: 64 << 20,
            account_histories: true,
        }
    }
}

/// One replica.
#[derive(Clone, Debug)]
pub struct Config {
    /// Which one.
    pub node: NodeId,
    /// Its network.
    pub network: Arc<Network>,
    /// Its parameters.
    pub params: Params,
}
