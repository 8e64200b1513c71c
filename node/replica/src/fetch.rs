//! Fetches the shard's state for a running replica that is too far behind to catch up by itself.
//!
//! | step | memory beside the replica's | after a crash |
//! | --- | --- | --- |
//! | fetch the state into a file | a few chunks | goes on from the file |
//! | build its ledger from the file | the state, once | the same |
//! | write it to the store's spare side, in parts | a part more | the store has the old state, and the spare side is cleared |
//! | the core changes sides, in one write set | none from here on | the store has the old state or the new one |
//! | delete the old state, in parts | | the spare side is cleared |

use crate::gauges::Pulse;
use crate::handle::ReplicaHandle;
use crate::job::{Adoption, Job};
use crate::peers::PeerBook;
use crate::sync::search::{Search, SearchError, Step};
use crate::sync::state::{ImportError, ShardState};
use smt_consensus::Network;
use smt_ledger::{LedgerError, ShardLedger};
use smt_store::disk::Disk;
use smt_store::{Store, StoreError};
use smt_types::{Epoch, RealChecker, ShardAddress};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::task::block_in_place;
use tracing::{info, warn};

/// Name of the file in the state directory for a partly fetched state.
pub(crate) const FILE: &str = "snapshot.part";

/// Interval between checks whether the replica is too far behind.
const LOOK: Duration = Duration::from_secs(10);

/// The pause between two searches of a node that has no state at all, after a restart of its
/// network.
const EMPTY_LOOK: Duration = Duration::from_millis(200);

/// Longest interval after fetched states did not fit on the disk.
const LOOK_MAX: Duration = Duration::from_secs(600);

/// Why a fetch has ended without a state.
#[derive(Debug, thiserror::Error)]
enum FetchError {
    #[error(transparent)]
    Search(#[from] SearchError),
    #[error(transparent)]
    Import(#[from] Box<ImportError>),
    #[error(transparent)]
    Ledger(#[from] LedgerError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("the replica is paused for lack of disk space")]
    Paused,
    #[error("the node has stopped")]
    Stopped,
}

/// The replica and what fetching needs.
pub(crate) struct Fetch {
    pub(crate) handle: Arc<ReplicaHandle>,
    pub(crate) peer_book: Arc<PeerBook>,
    pub(crate) dir: PathBuf,
    pub(crate) network: Arc<Network>,
    /// Whether the node has started without the start state of its shard, so that it needs a state
    /// however young the network is.
    pub(crate) lacks_state: bool,
}

impl Fetch {
    /// Runs until the replica ends.
    pub(crate) async fn run(self) {
        let node = self.handle.node();
        let (swarm, peer_book) = (self.handle.swarm().clone(), self.peer_book.clone());
        let search = Search { node, swarm, peer_book, roster: self.handle.gate.roster().clone() };
        let (mut pause, mut watch) = (LOOK, Watch::default());
        self.clear_spare_side().await;
        loop {
            let need = watch.look(self.handle.status().epoch, &self.handle.pulse());
            let is_empty = self.lacks_state && self.handle.status().epoch == 0;
            match self.fetch(&search, if is_empty { Need::Yes } else { need }).await {
                Ok(Some(cut)) => (pause, watch) = (LOOK, Watch::after(cut, &self.handle.pulse())),
                Ok(None) => pause = if is_empty { EMPTY_LOOK } else { LOOK },
                Err(FetchError::Stopped) => return,
                // The replica cannot use a state now, and the fetched one may be what fills the
                // disk. The next one may not fit either.
                Err(FetchError::Paused) => {
                    if std::fs::remove_file(self.dir.join(FILE)).is_ok() {
                        pause = pause.saturating_mul(2).min(LOOK_MAX);
                    }
                }
                Err(error) => {
                    warn!(%node, error = &error as &dyn std::error::Error, "cannot fetch the state")
                }
            }
            if self.push(Job::Expect(false)).await.is_err() {
                return;
            }
            self.handle.with_status(|status| status.syncing = None);
            tokio::time::sleep(pause).await;
        }
    }

    /// Fetches and uses a state if it is needed. Returns the epoch and the time of its cut.
    async fn fetch(&self, search: &Search, need: Need) -> Result<Option<(Epoch, u64)>, FetchError> {
        if need == Need::No {
            return Ok(None);
        }
        let (node, file) = (search.node, self.dir.join(FILE));
        let own = Epoch(self.handle.status().epoch);
        let report = |step| match step {
            Step::Needed => {
                info!(%node, epoch = own.0, "too far behind to catch up cut by cut: fetching the state");
                self.tell("fetching the shard's state".to_owned(), 0);
                // Blocks, so that it arrives before the state. If the core has ended, the next job
                // fails.
                drop(block_in_place(|| self.handle.jobs.send(Job::Expect(true))));
            }
            Step::Progress(progress) => {
                info!(%node, has = %progress, "fetching the state");
                self.tell(format!("fetching the shard's state: {progress}"), progress.percent);
            }
            Step::Credits(shard, missing) => {
                info!(%node, %shard, missing, "fetching the credits that another shard has not consumed");
                self.tell(format!("fetching the last {missing} credits to shard {shard}"), 100);
            }
        };
        let found = tokio::select! {
            biased;
            () = self.until_paused() => return Err(FetchError::Paused),
            found = search.run(own, need == Need::Yes, &file, &report) => found?,
        };
        let mut cut = None;
        if found.is_some() {
            let adopted = self.adopt(own).await;
            self.handle.with_status(|status| status.syncing = None);
            // If the core has ended, the next start does it.
            if !matches!(adopted, Err(FetchError::Stopped)) {
                self.clear_spare_side().await;
            }
            cut = adopted?;
        }
        // Usually there is no such file.
        drop(block_in_place(|| std::fs::remove_file(&file)));
        Ok(cut)
    }

    /// Replaces the replica's state by that in the file. Returns the epoch and the time of its cut,
    /// unless the replica was as far already.
    ///
    /// A pause must not cancel this: the spare side may be cleared only once the core has answered.
    async fn adopt(&self, own: Epoch) -> Result<Option<(Epoch, u64)>, FetchError> {
        self.tell("storing the shard's state".to_owned(), 100);
        let (node, file, network) = (self.handle.node(), self.dir.join(FILE), self.network.clone());
        let state = on_thread(move |_| {
            Ok(ShardState::read(&file, &network, &RealChecker).map_err(Box::new)?)
        })
        .await?;
        let handle = self.handle.clone();
        let state = on_thread(move |is_wanted| {
            store_beside(handle.store(), state, &|| is_wanted() && handle.status().paused.is_none())
        })
        .await?;
        let header = &state.head.opening.certified.header;
        let (done, taken) = oneshot::channel();
        let writes = state.writes(node.replica, own);
        self.push(Job::Adopt(Box::new(Adoption { ledger: state.ledger, writes, done }))).await?;
        let is_taken = taken.await.map_err(|_| FetchError::Stopped)?;
        if !is_taken && self.handle.status().paused.is_some() {
            return Err(FetchError::Paused);
        }
        // They are stored now. The roster refuses those that it has already.
        for hand_over in state.hand_overs.iter().filter(|_| is_taken) {
            drop(block_in_place(|| self.handle.gate.roster().take(hand_over, &RealChecker)));
        }
        info!(%node, is_taken, "fetched the state");
        Ok(is_taken.then_some((header.epoch, header.dense.time_us)))
    }

    /// Frees the space of an old state, or of a fetched one that was not used.
    async fn clear_spare_side(&self) {
        let (node, store) = (self.handle.node(), self.handle.store().clone());
        if let Err(error) =
            on_thread(move |is_wanted| clear_spare_side(&store, node.shard, is_wanted)).await
        {
            warn!(%node, error = &error as &dyn std::error::Error, "cannot delete an unused state");
        }
    }

    /// Ends when the replica pauses for lack of disk space.
    async fn until_paused(&self) {
        while self.handle.status().paused.is_none() {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    fn tell(&self, text: String, percent: u8) {
        self.handle.with_status(|status| {
            (status.syncing, status.fetched_percent) = (Some(text), Some(percent))
        });
    }

    async fn push(&self, job: Job) -> Result<(), FetchError> {
        self.handle.push(job).await.map_err(|_| FetchError::Stopped)
    }
}

/// Runs long work so that the node can stop meanwhile. The work can ask whether its result is still
/// wanted.
async fn on_thread<T: Send + 'static>(
    work: impl FnOnce(&dyn Fn() -> bool) -> Result<T, FetchError> + Send + 'static,
) -> Result<T, FetchError> {
    let (sender, result) = oneshot::channel();
    tokio::task::spawn_blocking(move || {
        let done = work(&|| !sender.is_closed());
        drop(sender.send(done));
    });
    result.await.map_err(|_| FetchError::Stopped)?
}

fn clear_spare_side(
    store: &Arc<Store>,
    shard: ShardAddress,
    goes_on: &dyn Fn() -> bool,
) -> Result<(), FetchError> {
    let disk = Disk::new(store.clone());
    let is_clear = store.commit_in_parts(&mut ShardLedger::spare_rows(shard, &disk)?, goes_on)?;
    // An unreadable row looks like the end.
    match disk.failure() {
        Some(failure) => Err(failure.into()),
        None if is_clear => Ok(()),
        None => Err(FetchError::Paused),
    }
}

/// Writes the bulk of a state to the store's spare side.
fn store_beside(
    store: &Arc<Store>,
    mut state: ShardState,
    goes_on: &dyn Fn() -> bool,
) -> Result<ShardState, FetchError> {
    clear_spare_side(store, state.ledger.shard(), goes_on)?;
    state.ledger.move_beside(&Disk::new(store.clone()))?;
    let is_stored = state.store_bulk(store, goes_on).map_err(Box::new)?;
    if is_stored { Ok(state) } else { Err(FetchError::Paused) }
}

/// Whether the replica needs a later state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Need {
    /// It is catching up from a fetched state.
    No,
    /// Its peers' progress will tell.
    IfFar,
    /// It is behind and makes no progress.
    Yes,
}

/// The replica's progress from one check to the next.
#[derive(Debug, Default)]
struct Watch {
    /// Its newest cut at the last check, and whether it was behind.
    last: Option<(u64, bool)>,
    /// After a fetch: the age of its newest cut up to which another fetch would not bring it
    /// nearer.
    lag_us_max: Option<u64>,
}

impl Watch {
    /// For a replica that has just taken the state of a cut. A long fetch leaves it far behind, and
    /// so would the next one.
    fn after((epoch, time_us): (Epoch, u64), pulse: &Pulse) -> Watch {
        let lag_us = pulse.beat_us.saturating_sub(time_us);
        Watch { last: Some((epoch.0, false)), lag_us_max: Some(lag_us.saturating_mul(2)) }
    }

    fn look(&mut self, epoch: u64, pulse: &Pulse) -> Need {
        let is_behind = pulse.behind > 0;
        let is_within =
            self.lag_us_max.is_some_and(|max| pulse.beat_us.saturating_sub(pulse.cut_us) <= max);
        match self.last.replace((epoch, is_behind)) {
            Some((before, true)) if before == epoch && is_behind => Need::Yes,
            Some((before, _)) if before < epoch && is_within => Need::No,
            _ => Need::IfFar,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_that_catches_up_from_a_long_fetch_does_not_fetch_again() {
        // One cut a second.
        let pulse = |epoch, now| Pulse {
            beat_us: now,
            cut_us: epoch,
            behind: now - epoch,
            ..Pulse::default()
        };
        let mut watch = Watch::after((Epoch(100), 100), &pulse(0, 400));
        for (epoch, now, need) in [
            (130, 410, Need::No),
            (135, 420, Need::No),
            (135, 430, Need::Yes),
            (140, 440, Need::No),
            (150, 800, Need::IfFar),
        ] {
            assert_eq!(watch.look(epoch, &pulse(epoch, now)), need, "at {now}");
        }
    }
}
