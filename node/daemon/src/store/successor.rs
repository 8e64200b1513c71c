//! Prepares the state directories of a restarted network's replicas from the operator's old stores.
//!
//! A new directory gets the old shard's history as an archive, its request ids, and the permission
//! for a first start. That permission is given only once for each new network, because a replica
//! that has lost its store must not vote as if it were new.

use super::export;
use crate::seat::node::OwnNode;
use anyhow::ensure;
use smt_archive::rows::time_text;
use smt_archive::{ArchivedNetwork, Span};
use smt_base::durable;
use smt_base::output::say;
use smt_consensus::{requests, stored};
use smt_genesis::AddressBook;
use smt_replica::archiver::{DEFAULT_DIR, seal_all};
use smt_replica::past::Past;
use smt_replica::{first_start, start};
use smt_restart::{Export, RECENT_CREDIT_BYTES};
use smt_store::disk::Disk;
use smt_store::{Durability, Store};
use smt_types::message::NodeId;
use smt_types::{Digest, Epoch, Reconfiguration};
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A copy of a running node's store. It is deleted when this value is dropped.
pub struct OldStore {
    network: ArchivedNetwork,
    /// The node that the store belongs to.
    pub node: NodeId,
    epoch: Epoch,
    store: Arc<Store>,
    /// The node's state directory, as an absolute path.
    state: PathBuf,
    /// The archive that the operator has named for the node, if any.
    archive: Option<PathBuf>,
}

impl OldStore {
    /// Lets the node copy its store, and returns that copy with its export.
    pub fn copy(node: &OwnNode, old: &ArchivedNetwork) -> anyhow::Result<(OldStore, Export)> {
        let state = node.state().canonicalize()?;
        let archive = node.copy_store()?.map(fs::canonicalize).transpose()?;
        let (store, export) = export::read(&Store::copy_dir(&state), old, RECENT_CREDIT_BYTES)?;
        let (network, node, epoch) = (old.clone(), export.node, export.header().epoch);
        Ok((OldStore { network, node, epoch, store, state, archive }, export))
    }

    /// Returns the digest of the restart plan for which the shard has ended. The second-to-last cut
    /// announced it.
    pub fn plan(&self) -> Option<Digest> {
        let before = Epoch(self.epoch.0.checked_sub(1)?);
        match stored::decision(&Disk::new(self.store.clone()), before)?.value.announced? {
            Reconfiguration::End(plan) => Some(plan),
            _ => None,
        }
    }

    fn has_contained(&self, seat: &Seat) -> bool {
        seat.node.shard.prefix(self.node.shard.level()) == Some(self.node.shard)
    }

    fn past(&self, archive: Option<&Path>) -> anyhow::Result<Past> {
        Ok(Past::open(self.store.clone(), &self.network, self.node.shard, archive)?)
    }

    /// Describes the history that neither the store nor the archive has, if there is any.
    pub fn lacking_history(&self) -> anyhow::Result<Option<String>> {
        let past = self.past(Some(self.archive.as_ref().unwrap_or(&self.inner_archive())))?;
        let known = &past.in_store() | &past.in_files();
        let all = Span { first: 1, last: known.last().map_or(0, |run| *run.end()) };
        Ok(all.without(&known).last().map(|gap| {
            let next = gap.last.saturating_add(1);
            let time = past.header(next).map(|header| time_text(header.dense.time_us));
            format!("history from before epoch {next} ({})", time.as_deref().unwrap_or("undated"))
        }))
    }

    /// Returns the archive that lies within the state directory, which may not exist.
    fn inner_archive(&self) -> PathBuf {
        self.archive
            .clone()
            .filter(|dir| dir.starts_with(&self.state))
            .unwrap_or(self.state.join(DEFAULT_DIR))
    }

    /// Returns the flag with which a node in the new directory `state` continues this archive.
    pub fn archive_flag(&self, state: &Path) -> String {
        let outer = self.archive.clone().filter(|dir| !dir.starts_with(&self.state));
        format!(" --archive {}", outer.unwrap_or(state.join(DEFAULT_DIR)).display())
    }

    /// Gives the new state directory `dir` the shard's history and its request ids. `sibling` is a
    /// directory that has the same history already.
    fn hand_down(
        &self,
        dir: &Path,
        identity: &[u8],
        sibling: Option<&PathBuf>,
    ) -> anyhow::Result<()> {
        let archive = dir.join(DEFAULT_DIR);
        link_all(
            &sibling.map_or_else(|| self.inner_archive(), |it| it.join(DEFAULT_DIR)),
            &archive,
        )?;
        seal_all(&self.past(Some(&archive))?, &|_| true)?;
        let old = Disk::new(self.store.clone());
        let Some(mut ids) = requests::inherit(&old, self.epoch) else { return Ok(()) };
        Store::create(dir, &export::store_context(), identity, |store| {
            store.commit_in_parts(&mut ids, &|| true)?;
            self.store.check_reads()?;
            Ok(Disk::new(store).commit(Durability::Synced).map(drop)?)
        })
    }
}

impl Drop for OldStore {
    fn drop(&mut self) {
        // Ignore an error, because the node deletes the copy at its next start.
        drop(fs::remove_dir_all(self.store.dir()));
    }
}

/// A seat of the new network.
pub struct Seat {
    node: NodeId,
    /// The name of its key file.
    pub keys: String,
}

impl Seat {
    /// Returns the name of the seat's key file, without its extension.
    pub fn name(&self) -> PathBuf {
        Path::new(&self.keys).with_extension("")
    }
}

/// Returns the seats that the address book gives to `operator`.
pub fn seats_of(book: &AddressBook, operator: &str) -> Vec<Seat> {
    let own = book
        .assignments
        .iter()
        .filter(|(_, assignment)| assignment.operator.to_string() == operator);
    own.map(|(node, assignment)| Seat { node: *node, keys: assignment.keys.clone() }).collect()
}

/// Returns the old store from which `seat` continues. `own` lists all the operator's new seats. The
/// store's shard must contain the seat's shard. If the operator has several seats in that shard,
/// the replica index must match too.
pub fn source_of<'a>(seat: &Seat, own: &[Seat], stores: &'a [OldStore]) -> Option<&'a OldStore> {
    let is_only = own.iter().filter(|other| other.node.shard == seat.node.shard).count() == 1;
    let fitting = stores.iter().filter(|old| is_only || old.node.replica == seat.node.replica);
    fitting.filter(|old| old.has_contained(seat)).min_by_key(|old| old.node)
}

/// Makes the state directory `dir` for a seat of the network with the genesis hash `hash`, unless
/// it exists. `sibling` is a directory that was made from the same `source`.
///
/// The directory is completed under a temporary name. A marker file in the shard's old state
/// directories then records that the first start is granted, and only after that is the directory
/// renamed to `dir`.
pub fn prepare(
    (seat, hash): (&Seat, Digest),
    (source, stores): (&OldStore, &[OldStore]),
    dir: &Path,
    sibling: Option<&PathBuf>,
) -> anyhow::Result<()> {
    let (part, name) =
        (dir.with_added_extension("part"), format!("continued-{hash}-{}", seat.keys));
    let marks =
        stores.iter().filter(|old| old.has_contained(seat)).map(|old| old.state.join(&name));
    if !marks.clone().any(|mark| mark.exists()) {
        ensure!(!dir.exists(), "it exists already and is not overwritten");
        say(&format!("preparing {}", dir.display()));
        drop(fs::remove_dir_all(&part));
        first_start::permit(&part)?;
        source.hand_down(&part, &start::identity(hash, seat.node), sibling)?;
    }
    for mark in marks {
        durable::replace(&mark, b"`smt-node restart` has granted this key its first start.\n")?;
    }
    if dir.exists() {
        return Ok(());
    }
    ensure!(
        part.exists(),
        "it is missing, and a first start is granted only once. If its replica has never run, use \
         `smt-node init --first-start`. Otherwise its seat needs new keys"
    );
    fs::rename(part, dir)?;
    Ok(dir.parent().map_or(Ok(()), durable::sync_dir)?)
}

/// Copies the tree `from` to `to`, with hard links where possible. Files that vanish meanwhile are
/// skipped, because the old node may still merge its segments.
fn link_all(from: &Path, to: &Path) -> io::Result<()> {
    let linked = if from.is_dir() {
        durable::make_dir(to)?;
        for entry in fs::read_dir(from)? {
            let name = entry?.file_name();
            link_all(&from.join(&name), &to.join(&name))?;
        }
        durable::sync_dir(to)
    } else {
        fs::hard_link(from, to)
            .or_else(|_| fs::copy(from, to).and_then(|_| fs::File::open(to)?.sync_all()))
    };
    linked.or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) })
}
