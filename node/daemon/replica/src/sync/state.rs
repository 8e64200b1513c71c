//! Reads and verifies a complete snapshot file, and writes its state to a store.
//!
//! A state can be too large for one atomic write, so it is stored in two steps. `store_bulk` writes
//! the large parts next to the old state, where they have no effect yet. The caller then commits
//! `writes`, which switches the store to the new state.

use super::file::{FileError, Part, Reader};
use smt_consensus::{Network, Write, adopt, stored};
use smt_ledger::ShardLedger;
use smt_ledger::snapshot::{Assembly, Backlog, Manifest, Outbox, SnapshotError};
use smt_store::{Store, StoreError};
use smt_types::limits::MAX_SOURCES;
use smt_types::seat::SeatError;
use smt_types::{Checker, Epoch, HandOver, ReplicaIndex, ShardAddress, Succession};
use std::path::{Path, PathBuf};

/// A shard's verified state. Its unconsumed credits stay in the file, because they may not fit into
/// memory.
pub struct ShardState {
    /// The cut's signed header, and everything else except accounts, objects and credits.
    pub manifest: Manifest,
    /// The ledger with the accounts and objects.
    pub ledger: ShardLedger,
    /// The outboxes, each with the position in the file at which its
    /// [parcels](smt_types::credit::Parcel) begin.
    outboxes: Vec<(Outbox, u64)>,
    file: PathBuf,
    quorum: usize,
    /// The shard's hand-overs from genesis on.
    pub hand_overs: Vec<HandOver>,
}

/// Why a snapshot is refused.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ImportError {
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// The state cannot be stored.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The snapshot belongs to another network, or to a shard that this network does not have.
    #[error(
        "the snapshot {} belongs to shard {shard} of network {network}, not to this network",
        file.display()
    )]
    Foreign {
        /// The file.
        file: PathBuf,
        /// Its shard.
        shard: ShardAddress,
        /// Its network.
        network: u32,
    },
    /// The snapshot's content does not match its header.
    #[error("the snapshot {} is invalid", file.display())]
    Refused {
        /// The file.
        file: PathBuf,
        /// The cause.
        #[source]
        source: SnapshotError,
    },
    /// The snapshot's hand-overs do not follow from the genesis.
    #[error("a hand-over in the snapshot {} is invalid", .0.display())]
    HandOver(PathBuf, #[source] SeatError),
    /// The snapshot's records are not in the order that [the format](super::file) prescribes.
    #[error("the records of the snapshot {} are in a wrong order", .0.display())]
    Order(PathBuf),
}

impl ShardState {
    /// Stores the large parts of the state in several commits: the accounts and objects
    /// ([`ShardLedger::bulk`]), and the parcels of credits in the file. Returns `false` if
    /// `should_continue` has cancelled the work.
    ///
    /// The parcels can safely be stored while the replica still runs on its old state, because the
    /// replica reads only those credits that its own headers list as sent.
    ///
    /// # Errors
    /// [`ImportError::File`] and [`ImportError::Store`].
    pub fn store_bulk(
        &self,
        store: &Store,
        should_continue: &dyn Fn() -> bool,
    ) -> Result<bool, ImportError> {
        let mut reader = Reader::open(&self.file)?;
        for (outbox, at) in &self.outboxes {
            reader.seek(*at)?;
            // Any record other than parcels ends this outbox.
            while let Some(Part::Parcels(stretch)) = reader.part()? {
                let row = |parcel| stored::put_parcel(stored::OUTBOX, outbox.destination, parcel);
                if !store.commit_in_parts(&mut stretch.0.iter().map(row), should_continue)? {
                    return Ok(false);
                }
            }
        }
        Ok(store.commit_in_parts(&mut self.ledger.bulk(), should_continue)?)
    }

    /// Returns the writes for the cut's header and decision, the outboxes and the hand-overs. They
    /// must be committed atomically with [`ShardLedger::replacing`], which activates the new
    /// ledger. `me` is the store's replica, and `before` is the epoch of its newest cut so far.
    #[must_use]
    pub fn writes(&self, me: ReplicaIndex, before: Epoch) -> Vec<Write> {
        let Manifest { opening, decision, .. } = &self.manifest;
        let mut writes = adopt::cut(me, before, self.quorum, &opening.certified, decision);
        writes.extend(self.outboxes.iter().flat_map(|(outbox, _)| outbox.writes()));
        writes.extend(self.hand_overs.iter().map(stored::put_hand_over));
        writes
    }

    /// Reads a snapshot and verifies its signatures, accounts, objects, credits and completeness.
    ///
    /// This takes a few hashes per account and per value of an object, and memory for one copy of
    /// the state.
    ///
    /// # Errors
    /// [`ImportError`].
    pub fn read(
        file: &Path,
        network: &Network,
        checker: &dyn Checker,
    ) -> Result<ShardState, ImportError> {
        let refused = |source| ImportError::Refused { file: file.to_owned(), source };
        let order = || ImportError::Order(file.to_owned());
        let mut reader = Reader::open(file)?;
        let (hand_overs, manifest) = reader.beginning()?.ok_or_else(order)?;
        let header = &manifest.opening.certified.header;
        let foreign = || ImportError::Foreign {
            file: file.to_owned(),
            shard: header.shard,
            network: header.network.0,
        };
        let committee = network
            .committee(header.shard)
            .filter(|_| header.network == network.id)
            .ok_or_else(foreign)?;
        let succession = Succession::verify(committee.clone(), &hand_overs, checker);
        let succession =
            succession.map_err(|error| ImportError::HandOver(file.to_owned(), error))?;
        manifest.verify(&succession, checker).map_err(refused)?;
        let (mut assembly, mut outboxes, mut backlog) =
            (Assembly::new(manifest), Vec::new(), None::<Backlog>);
        loop {
            let count = reader.count();
            let torn = FileError::Torn { file: file.to_owned(), bytes: reader.at() };
            match reader.part()?.ok_or(torn)? {
                Part::Chunk(chunk) if backlog.is_none() => {
                    assembly.take(&chunk).map_err(refused)?
                }
                Part::Outbox(outbox) if outboxes.len() < MAX_SOURCES => {
                    backlog = Some(
                        outbox
                            .verify(assembly.coverage().manifest(), &succession, checker)
                            .map_err(refused)?,
                    );
                    outboxes.push((*outbox, reader.at()));
                }
                Part::Parcels(stretch) => {
                    backlog.as_mut().ok_or_else(order)?.take(&stretch).map_err(refused)?
                }
                Part::End(before) if before == count && reader.part()?.is_none() => break,
                _ => return Err(order()),
            }
        }
        let fee_account =
            network.fee_account(assembly.coverage().manifest().opening.certified.header.shard);
        let (manifest, ledger) = assembly.finish(network.limits, fee_account).map_err(refused)?;
        let (file, quorum) = (file.to_owned(), committee.quorum());
        Ok(ShardState { manifest, ledger, outboxes, file, quorum, hand_overs })
    }
}
