//! Deletes old epochs from the store of a stopped node, as `--retain-epochs` does while a node
//! runs.
//!
//! A copy of the store is pruned. The copy replaces the original only if it passes
//! `db check` and has the same state. If anything fails before that, the store is unchanged.

use super::check::{check, owner};
use crate::run::replica_files::read_genesis;
use crate::run::settings::check_retained;
use anyhow::{Context, anyhow, bail, ensure};
use smt_base::output::say;
use smt_consensus::prune::{Horizon, Pruner};
use smt_consensus::{Ledger as _, stored};
use smt_genesis::network_of;
use smt_ledger::ShardLedger;
use smt_replica::past::last_archived;
use smt_server::tasks::prune::slice;
use smt_store::disk::Disk;
use smt_store::{Durability, Store, StoreContext, StoreError};
use smt_types::message::NodeId;
use smt_types::{Digest, Epoch};
use std::path::PathBuf;
use std::sync::Arc;

/// The size of the block cache and write buffers, in bytes.
const CACHE_BYTES: usize = 128 << 20;

/// The number of commits between two progress reports.
const REPORT_SLICES: u64 = 4096;

/// A store to prune, and what to keep of it.
#[derive(Debug)]
pub struct Prune {
    /// The node's state directory.
    pub state: PathBuf,
    /// The network's genesis file.
    pub genesis: PathBuf,
    /// The number of epochs to keep.
    pub retain_epochs: u64,
    /// Whether to delete epochs that the node's archive lacks.
    pub also_unarchived: bool,
}

impl Prune {
    /// Prunes the store, and returns a line that tells the result.
    pub fn run(&self) -> anyhow::Result<String> {
        let Prune { state, genesis, retain_epochs, .. } = self;
        check_retained(*retain_epochs)
            .map_err(|broken| anyhow!("--retain-epochs {retain_epochs}: {}", broken.rule))?;
        ensure!(*retain_epochs > 0, "--retain-epochs 0 would delete nothing");
        let (network, genesis_hash) =
            network_of(&read_genesis(genesis)?).context("the genesis file")?;
        let context = StoreContext::new(CACHE_BYTES, CACHE_BYTES / 2);
        // A store's identity names its network and its node, and is needed to open it for writing.
        let identity = Store::identity(state)?.ok_or(StoreError::Missing { dir: state.clone() })?;
        let node = owner(&identity, &network, &genesis_hash)
            .map_err(|text| anyhow!("the store is {text}"))?;
        let identity = hex::decode(&identity)?;
        let original = Arc::new(Store::open(state, &context, &identity)?);
        let before = original.table_bytes();
        let (first, after) = match self.prune_copy(node, &original, &context, &identity) {
            Ok(kept) => kept,
            Err(error) => {
                original.discard_copy()?;
                return Err(error.context("the store is unchanged"));
            }
        };
        Arc::into_inner(original).context("the store is still being read")?.replace_by_copy()?;
        let mib =
            |bytes: Option<u64>| bytes.map_or("?".to_owned(), |bytes| (bytes >> 20).to_string());
        Ok(format!(
            "{node} keeps payments from epoch {first} on; {} MiB before, {} MiB now; checked",
            mib(before),
            mib(after)
        ))
    }

    /// Copies the store, deletes the old epochs from the copy, and checks the copy. Epochs that the
    /// node's archive still lacks are kept, unless `--also-unarchived` is given. Returns the first
    /// remaining epoch and the size of the copy's RocksDB tables in bytes.
    fn prune_copy(
        &self,
        node: NodeId,
        original: &Arc<Store>,
        context: &StoreContext,
        identity: &[u8],
    ) -> anyhow::Result<(Epoch, Option<u64>)> {
        let state = epoch_and_root(node, original)?;
        let copy = Arc::new(original.copy(context, identity)?);
        let archived =
            last_archived(&Disk::new(original.clone())).filter(|_| !self.also_unarchived);
        let unarchived = archived.map_or(0, |last| state.0.0.saturating_sub(last.0));
        if unarchived > self.retain_epochs {
            say(&format!(
                "keeping the last {unarchived} epochs, which are not in the node's archive; \
                 --also-unarchived deletes them"
            ));
        }
        let first = delete_old(node, &copy, state.0, self.retain_epochs.max(unarchived))?;
        let (dir, bytes) = (copy.dir().to_path_buf(), copy.table_bytes());
        drop(copy);
        let findings = check(&dir, &self.genesis)?;
        // The finding "votes" only reports that the replica has stopped voting, which is not
        // damage.
        if let Some(broken) =
            findings.iter().find(|finding| !finding.sound && finding.part != "votes")
        {
            bail!("the copy without old epochs is damaged: {}: {}", broken.part, broken.text);
        }
        let copy = Arc::new(Store::open(&dir, context, identity)?);
        ensure!(
            epoch_and_root(node, &copy)? == state,
            "the copy without old epochs has another state"
        );
        Ok((first, bytes))
    }
}

fn epoch_and_root(node: NodeId, store: &Arc<Store>) -> anyhow::Result<(Epoch, Digest)> {
    let ledger = ShardLedger::open(node.shard, &Disk::new(store.clone()))?;
    Ok((ledger.epoch(), ledger.state_root()))
}

/// Deletes all but the last `retained` epochs up to `decided`, and compacts the store to free their
/// disk space. Returns the first remaining epoch.
fn delete_old(
    node: NodeId,
    store: &Arc<Store>,
    decided: Epoch,
    retained: u64,
) -> anyhow::Result<Epoch> {
    let mut disk = Disk::new(store.clone());
    let horizon = Horizon::new(&disk, node.shard, decided, retained);
    let (mut pruner, mut rows, mut slices) = (Pruner::new(node.shard), 0usize, 0u64);
    loop {
        let deleted = slice(&mut disk, &mut pruner, &horizon)?;
        if deleted == 0 {
            break;
        }
        (rows, slices) = (rows.saturating_add(deleted), slices.saturating_add(1));
        if slices.is_multiple_of(REPORT_SLICES) {
            say(&format!("{rows} rows deleted"));
        }
    }
    say(&format!("{rows} rows deleted; rewriting the tables without them"));
    store.prune_index()?;
    store.rebuild_index()?;
    disk.commit(Durability::Synced)?;
    store.compact();
    Ok(stored::first_kept(&disk))
}
