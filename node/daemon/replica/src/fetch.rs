//! State sync: the background task that fetches the shard's state from peers when a running replica
//! is too far behind to catch up cut by cut.
//!
//! A crash must not leave the store with a mix of the old and the new state. So the store has room
//! for two copies of the ledger, called sides. The replica runs on one side, while the fetched
//! state is written to the spare side. The core thread then adopts the new state by switching sides
//! atomically.
//!
//! | step | extra memory | after a crash |
//! | --- | --- | --- |
//! | fetch the state into a file | a few chunks | the fetch resumes from the file |
//! | build its ledger from the file | one copy of the state | the fetch resumes from the file |
//! | write it to the store's spare side, in parts | that copy and one part | the store has the old state, and the spare side is cleared |
//! | the core switches sides, in one write set | none from here on | the store has the old state or the new one |
//! | delete the old state, in parts | | the spare side is cleared |

use crate::handle::ReplicaHandle;
use crate::job::{Adoption, Job};
use crate::peers::PeerBook;
use crate::sync::file;
use crate::sync::lag::{LagTracker, Need};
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

pub(crate) const FILE: &str = "snapshot.part";

const CHECK_INTERVAL: Duration = Duration::from_secs(10);

const CHECK_INTERVAL_WITHOUT_STATE: Duration = Duration::from_millis(200);

const CHECK_INTERVAL_MAX: Duration = Duration::from_secs(600);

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
    #[error(transparent)]
    File(#[from] Box<file::FileError>),
    #[error("the replica is paused for lack of disk space")]
    Paused,
    #[error("the node has stopped")]
    Stopped,
}

pub(crate) struct Fetch {
    pub(crate) handle: Arc<ReplicaHandle>,
    pub(crate) peer_book: Arc<PeerBook>,
    pub(crate) dir: PathBuf,
    pub(crate) network: Arc<Network>,
    pub(crate) epoch_us: u64,
    pub(crate) lacks_state: bool,
    /// Whether the node has a seat or is waiting for one.
    pub(crate) is_for_seat: bool,
}

impl Fetch {
    pub(crate) async fn run(self) {
        let node = self.handle.node();
        let (swarm, peer_book) = (self.handle.swarm().clone(), self.peer_book.clone());
        let roster = self.handle.gate.roster().clone();
        let search = Search { node, swarm, peer_book, roster, is_for_seat: self.is_for_seat };
        let (mut pause, mut tracker) =
            (CHECK_INTERVAL, LagTracker::new(self.epoch_us, self.is_for_seat));
        self.clear_spare_side().await;
        loop {
            let epoch = self.handle.status().epoch;
            let is_empty = self.lacks_state && epoch == 0;
            let need = tracker.assess(epoch, &self.handle.pulse());
            match self.fetch(&search, if is_empty { Need::Yes } else { need }).await {
                Ok(Some(cut)) => {
                    pause = CHECK_INTERVAL;
                    tracker.adopted(cut, &self.handle.pulse());
                }
                Ok(None) => {
                    pause = if is_empty { CHECK_INTERVAL_WITHOUT_STATE } else { CHECK_INTERVAL }
                }
                Err(FetchError::Stopped) => return,
                // The fetched file may be what fills the disk, and a paused replica cannot use it,
                // so delete it. Back off, because the next state may not fit either.
                Err(FetchError::Paused) => {
                    if std::fs::remove_file(self.dir.join(FILE)).is_ok() {
                        pause = pause.saturating_mul(2).min(CHECK_INTERVAL_MAX);
                    }
                }
                Err(error) => {
                    warn!(%node, error = &error as &dyn std::error::Error, "cannot fetch the state")
                }
            }
            // Whatever the outcome, tell the core that no state is coming, so that it resumes
            // signing and requesting cuts.
            if self.push(Job::Expect(false)).await.is_err() {
                return;
            }
            self.handle.with_status(|status| status.syncing = None);
            tokio::time::sleep(pause).await;
        }
    }

    /// Fetches and adopts a state if the replica needs one. Returns the epoch and the time (in
    /// microseconds) of the adopted cut.
    async fn fetch(&self, search: &Search, need: Need) -> Result<Option<(Epoch, u64)>, FetchError> {
        let reach = match need {
            Need::No => return Ok(None),
            Need::Beyond(epochs) => Some(epochs),
            Need::Yes => None,
        };
        let (node, file) = (search.node, self.dir.join(FILE));
        // A damaged download begins again, but that of a later release is left as it is.
        if let Err(later @ file::FileError::Version(_)) = file::Reader::open(&file) {
            return Err(Box::new(later).into());
        }
        let own = Epoch(self.handle.status().epoch);
        let report = |step| match step {
            Step::Needed => {
                info!(
                    %node,
                    epoch = own.0,
                    "peers have pruned the next cut, or catching up would take too long: fetching \
                     the state"
                );
                self.set_sync_status("fetching the shard's state".to_owned(), 0);
                // Use a blocking send, so that this job reaches the core before the state does. An
                // error means that the core thread has exited. We can ignore the error here,
                // because sending the next job fails too.
                drop(block_in_place(|| self.handle.jobs.send(Job::Expect(true))));
            }
            Step::Progress(progress) => {
                info!(%node, has = %progress, "fetching the state");
                self.set_sync_status(
                    format!("fetching the shard's state: {progress}"),
                    progress.percent,
                );
            }
            Step::Credits(shard, missing) => {
                info!(
                    %node,
                    %shard,
                    missing,
                    "fetching the credits that another shard has not consumed"
                );
                self.set_sync_status(
                    format!("fetching the last {missing} credits to shard {shard}"),
                    100,
                );
            }
        };
        let found = tokio::select! {
            biased;
            () = self.until_paused() => return Err(FetchError::Paused),
            found = search.run(own, reach, &file, &report) => found?,
        };
        let mut cut = None;
        if found.is_some() {
            let adopted = self.adopt(own).await;
            self.handle.with_status(|status| status.syncing = None);
            // If the core has ended, the spare side is cleared at the next start instead.
            if !matches!(adopted, Err(FetchError::Stopped)) {
                self.clear_spare_side().await;
            }
            cut = adopted?;
        }
        // Ignore errors, because usually nothing was fetched and the file does not exist.
        drop(block_in_place(|| std::fs::remove_file(&file)));
        Ok(cut)
    }

    /// Replaces the replica's state with that in `FILE`. Returns the epoch and time of the new
    /// state's cut, or `None` if the replica had already reached that cut.
    ///
    /// This future must not be cancelled when the replica pauses. The caller clears the spare side
    /// next, which is safe only once the core has answered whether it has switched to that side.
    async fn adopt(&self, own: Epoch) -> Result<Option<(Epoch, u64)>, FetchError> {
        self.set_sync_status("storing the shard's state".to_owned(), 100);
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
        let header = &state.manifest.opening.certified.header;
        let (done, taken) = oneshot::channel();
        let writes = state.writes(node.replica, own);
        self.push(Job::Adopt(Box::new(Adoption { ledger: state.ledger, writes, done }))).await?;
        let is_taken = taken.await.map_err(|_| FetchError::Stopped)?;
        if !is_taken && self.handle.status().paused.is_some() {
            return Err(FetchError::Paused);
        }
        // The hand-overs are now stored, so add them to the roster of committees. Errors are
        // ignored, because the roster refuses those that it already has.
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

    async fn until_paused(&self) {
        while self.handle.status().paused.is_none() {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    fn set_sync_status(&self, text: String, percent: u8) {
        self.handle.with_status(|status| {
            (status.syncing, status.fetched_percent) = (Some(text), Some(percent))
        });
    }

    /// Queues a job for the core thread. It waits as long as the queue is full, because an error
    /// ends this task for good.
    async fn push(&self, job: Job) -> Result<(), FetchError> {
        self.handle.push_waiting(job).await.map_err(|_| FetchError::Stopped)
    }
}

/// Runs long work on a blocking thread, so that the node can stop in the meantime. The work
/// receives a callback that tells whether its result is still wanted.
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
    should_continue: &dyn Fn() -> bool,
) -> Result<(), FetchError> {
    let disk = Disk::new(store.clone());
    let is_clear =
        store.commit_in_parts(&mut ShardLedger::spare_rows(shard, &disk)?, should_continue)?;
    is_clear.then_some(()).ok_or(FetchError::Paused)
}

fn store_beside(
    store: &Arc<Store>,
    mut state: ShardState,
    should_continue: &dyn Fn() -> bool,
) -> Result<ShardState, FetchError> {
    clear_spare_side(store, state.ledger.shard(), should_continue)?;
    state.ledger.move_beside(&Disk::new(store.clone()))?;
    let is_stored = state.store_bulk(store, should_continue).map_err(Box::new)?;
    if is_stored { Ok(state) } else { Err(FetchError::Paused) }
}
