//! The configuration with which the node or the simulator creates a replica: the facts about its
//! network, and its tunable parameters.

use crate::routes::Routes;
use smt_types::crypto::Field;
use smt_types::hierarchy::Tree;
use smt_types::message::NodeId;
use smt_types::{Address, Amount, Committee, Limits, NetworkId, ShardAddress, SnapshotHeader};
use std::sync::Arc;

/// The facts about a network that all of its replicas share.
#[derive(Clone, Debug)]
pub struct Network {
    /// The network's number.
    pub id: NetworkId,
    /// The number of levels of triangles. The network has 3^`level` shards.
    pub level: u8,
    /// The routes that credits take between shards.
    pub routes: Routes,
    /// One committee per shard, in shard order.
    pub committees: Vec<Arc<Committee>>,
    /// The total money supply at genesis.
    pub supply: Amount,
    /// The resource limits of each shard, and the prices.
    pub limits: Limits,
    /// The accounts that collect the fees, in shard order; empty without prices.
    pub fee_accounts: Vec<Address>,
    /// The unsigned epoch-0 headers, in shard order.
    pub genesis_headers: Vec<SnapshotHeader>,
    /// The Merkle tree over the genesis headers, which has a root for each triangle.
    pub genesis_tree: Tree,
}

impl Network {
    /// Returns the genesis committee of a shard, or `None` if the address is not that of a single
    /// shard, for example because it names a triangle.
    #[must_use]
    pub fn committee(&self, shard: ShardAddress) -> Option<&Arc<Committee>> {
        (shard.level() == self.level)
            .then(|| self.committees.get(usize::try_from(shard.index()).ok()?))
            .flatten()
    }

    /// Returns the ids of all seats in a shard's committee.
    pub fn seats(&self, shard: ShardAddress) -> impl Iterator<Item = NodeId> + use<> {
        let indices = self.committee(shard).map(|committee| committee.indices());
        indices.into_iter().flatten().map(move |replica| NodeId { shard, replica })
    }

    /// Returns the Merkle root over the genesis headers of a triangle's shards.
    #[must_use]
    pub fn genesis_root(&self, triangle: ShardAddress) -> Option<Field> {
        self.genesis_tree.root(triangle)
    }

    /// Returns the genesis headers of a triangle's shards.
    #[must_use]
    pub fn genesis_headers_in(&self, triangle: ShardAddress) -> &[SnapshotHeader] {
        self.genesis_headers.get(triangle.indices(self.level)).unwrap_or_default()
    }

    /// Returns the account that collects the fees of a shard; `None` without prices.
    #[must_use]
    pub fn fee_account(&self, shard: ShardAddress) -> Option<Address> {
        self.fee_accounts.get(usize::try_from(shard.index()).ok()?).copied()
    }
}

/// The default of [`Params::answer_bytes`].
pub(crate) const ANSWER_BYTES: usize = 1 << 20;

/// The tunable parameters of a replica. All times are in microseconds. Timeouts that depend on the
/// distance between replicas are in [`crate::timeouts`].
#[derive(Clone, Debug)]
pub struct Params {
    /// The length of an epoch.
    pub epoch_us: u64,
    /// The timeout of a cut's first view. It is extended if the replicas are far apart, and later
    /// views have longer timeouts.
    pub view_timeout_us: u64,
    /// The maximum number of payments in one batch.
    pub batch_max: u16,
    /// How long a new batch or log entry waits for the votes on its predecessor, if that
    /// predecessor is small. The wait is scaled up with the number and the size of the predecessors
    /// that still lack votes.
    pub answer_wait_us: u64,
    /// The maximum number of batches in a replica's [window](crate::certify). Each gateway gets an
    /// equal share.
    pub window_batches: usize,
    /// The maximum number of payments in a replica's window. Each gateway gets an equal share.
    pub window_payments: usize,
    /// How long a batch stays in the window if some of its slots are still not decided by a cut.
    pub keep_open_us: u64,
    /// The number of credits at which a cut stops consuming more. A cut never splits a
    /// [parcel](crate::channels), so it still finishes the last parcel of each source shard.
    /// [`Routes::share`] divides this number among the sources.
    pub cut_credits: u64,
    /// The maximum number of payments in the gateway's mempool.
    pub hold_max: usize,
    /// The maximum number of payments of one payer in the mempool. This is also how far a seq may
    /// be ahead of the payer's next one.
    pub hold_per_payer: u64,
    /// How long a payment may wait for an earlier seq or for funds.
    pub hold_us: u64,
    /// How long a gateway tries to get a payment certified before it gives up.
    pub expire_us: u64,
    /// The delay before an uncertified payment is first batched again. It doubles with each retry.
    pub retry_us: u64,
    /// How many accounts and payments are hashed at a time while a cut is executed, before other
    /// inputs get a turn. The default is about three milliseconds of work.
    pub cut_slice: usize,
    /// The time between two checks for missing data while nothing is missing.
    pub ask_us: u64,
    /// The size in bytes at which a replica stops adding log entries to its answer to a peer's
    /// request.
    pub answer_bytes: usize,
    /// The limit in bytes on log entries that have not run yet. Beyond it, a replica accepts only
    /// the entries that a cut needs.
    pub backlog_bytes: usize,
    /// Whether to index the payments of each account, for clients' queries. The protocol never
    /// reads that index, so replicas may differ in this setting.
    pub account_histories: bool,
    /// How many request ids a replica remembers. It forgets the oldest beyond this number.
    pub retain_ids: u64,
    /// The age below which an id is remembered however many ids there are. Otherwise one payer
    /// could make a replica refuse the ids that others are about to use.
    pub ids_kept_us_min: u64,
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
            retain_ids: 100_000_000,
            ids_kept_us_min: 60_000_000,
        }
    }
}

/// The configuration of one replica.
#[derive(Clone, Debug)]
pub struct Config {
    /// The replica's shard and seat.
    pub node: NodeId,
    /// The network that the replica belongs to.
    pub network: Arc<Network>,
    /// The replica's parameters.
    pub params: Params,
}
