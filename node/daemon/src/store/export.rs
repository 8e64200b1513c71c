//! Exports the store of a stopped node, from which a new genesis can continue its network.

use super::check::owner;
use crate::run::replica_files::read_genesis;
use anyhow::{Context as _, anyhow};
use smt_archive::ArchivedNetwork;
use smt_base::{durable, output};
use smt_genesis::restart::export_file;
use smt_replica::archiver::seal_all;
use smt_replica::exported;
use smt_replica::past::Past;
use smt_restart::Export;
use smt_store::disk::Disk;
use smt_store::{Examined, Store, StoreContext};
use smt_types::Genesis;
use std::path::Path;
use std::sync::Arc;

/// The block cache for reading a store, in bytes.
const CACHE_BYTES: usize = 64 << 20;

/// Exports the store in `state` into the directory `out`, marks a replica's store as exported, and
/// adds the store's history to `archive`. Each channel keeps its undelivered credits and about
/// `credit_bytes` of delivered ones.
pub fn export(
    state: &Path,
    old: &ArchivedNetwork,
    credit_bytes: usize,
    out: &Path,
    archive: Option<&Path>,
) -> anyhow::Result<()> {
    archive.map_or(Ok(()), smt_archive::version0::refuse)?;
    let (store, export) = read(state, old, credit_bytes)?;
    // A failed disk may be read-only. Its replica then cannot vote anyway.
    if !export.node.is_follower()
        && let Err(error) = exported::record(state)
    {
        output::say(&format!(
            "warning: cannot mark {} as exported, so make sure that its replica never \
                     starts again: {error}",
            state.display()
        ));
    }
    write(out, &old.genesis, &export)?;
    let past = Past::open(store.clone(), old, export.node.shard, archive);
    past.and_then(|past| seal_all(&past, &|_| true)).context("adding to --archive")?;
    Ok(store.check_reads()?)
}

/// Reads the genesis file of the network that has stopped.
pub fn old_network(path: &Path) -> anyhow::Result<ArchivedNetwork> {
    ArchivedNetwork::new(read_genesis(path)?).with_context(|| path.display().to_string())
}

pub(crate) fn store_context() -> StoreContext {
    StoreContext::new(CACHE_BYTES, CACHE_BYTES / 2)
}

/// Opens the unused store in `state` for reading, and returns it with its export.
pub(crate) fn read(
    state: &Path,
    ArchivedNetwork { network, hash, .. }: &ArchivedNetwork,
    credit_bytes: usize,
) -> anyhow::Result<(Arc<Store>, Export)> {
    let Examined { store, identity, .. } = Store::examine(state, &store_context())
        .context("only the store of a stopped node can be exported")?;
    let node = owner(&identity, network, hash)
        .map_err(|text| anyhow!("{} has a store {text}", state.display()))?;
    let store = Arc::new(store);
    let disk = Disk::new(store.clone());
    let export = Export::read(&disk, network, node, credit_bytes);
    // `Export::read` cannot tell an unreadable database record from a missing one, so check for a
    // storage error first.
    store.check_reads().with_context(|| format!("reading {}", state.display()))?;
    Ok((store, export.with_context(|| format!("cannot export {}", state.display()))?))
}

/// Writes an export into the directory `out`, and prints a line about it.
pub fn write(out: &Path, genesis: &Genesis, export: &Export) -> anyhow::Result<()> {
    let (node, bytes) = (export.node, export_file(genesis, export));
    let seat = if node.is_follower() { "follower".to_owned() } else { node.replica.to_string() };
    // Several followers, or a seat's old and new machine, may export the same shard. The hash in
    // the file name keeps their files apart.
    let hash = hex::encode(blake3::hash(&bytes).as_bytes().first_chunk::<4>().unwrap_or(&[0; 4]));
    let path = out.join(format!("{}-{seat}-{hash}.export", node.shard));
    let written = durable::make_dir(out).and_then(|()| durable::replace(&path, &bytes));
    written.with_context(|| format!("writing {}", path.display()))?;
    let (epoch, accounts) = (export.header().epoch, export.state.contents.accounts.len());
    Ok(output::print(&format!(
        "{}: shard {} at epoch {epoch}, {accounts} accounts, {} bytes",
        path.display(),
        node.shard,
        bytes.len()
    ))?)
}
