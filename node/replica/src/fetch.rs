//! Fetches the shard's state for a running replica that is too far behind to catch up by itself.

use crate::handle::ReplicaHandle;
use crate::job::{Adoption, Job};
use crate::peers::PeerBook;
use crate::sync::search::{Search, SearchError, Step};
use smt_types::{Epoch, RealChecker};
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

/// Longest interval after fetched states did not fit on the disk.
const LOOK_MAX: Duration = Duration::from_secs(600);

/// The replica and what fetching needs.
pub(crate) struct Fetch {
    pub(crate) handle: Arc<ReplicaHandle>,
    pub(crate) peer_book: Arc<PeerBook>,
    pub(crate) dir: PathBuf,
    pub(crate) limits: smt_types::Limits,
    pub(crate) fee_account: Option<smt_types::Address>,
}

impl Fetch {
    /// Runs until the replica ends.
    pub(crate) async fn run(self) {
        let node = self.handle.node();
        let (swarm, peer_book) = (self.handle.swarm().clone(), self.peer_book.clone());
        let search = Search {
            node,
            swarm,
            peer_book,
            roster: self.handle.gate.roster().clone(),
            limits: self.limits,
            fee_account: self.fee_account,
        };
        let mut pause = LOOK;
        // Its newest cut, if it was behind at the last check.
        let mut stood = None;
        loop {
            let now = (self.handle.pulse().behind > 0).then(|| self.handle.status().epoch);
            let is_stuck = now.is_some() && now == stood;
            stood = now;
            // The next state may not fit either, so wait longer.
            let longer = pause.saturating_mul(2).min(LOOK_MAX);
            let done = tokio::select! {
                biased;
                // The replica cannot use a state now, and the partly fetched one may be what fills the disk.
                () = self.until_paused() => {
                    pause = if std::fs::remove_file(self.dir.join(FILE)).is_ok() { longer } else { pause };
                    self.push(Job::Expect(false)).await
                }
                done = self.fetch(&search, is_stuck) => {
                    pause = match &done {
                        Ok(()) if self.handle.status().paused.is_some() => longer,
                        Ok(()) => LOOK,
                        Err(_) => pause,
                    };
                    done
                }
            };
            match done {
                Ok(()) => {}
                Err(SearchError::Stopped) => return,
                Err(error) => {
                    warn!(%node, error = &error as &dyn std::error::Error, "cannot fetch the state");
                    if self.push(Job::Expect(false)).await.is_err() {
                        return;
                    }
                }
            }
            self.handle.with_status(|status| status.syncing = None);
            tokio::time::sleep(pause).await;
        }
    }

    /// Ends when the replica pauses for lack of disk space.
    async fn until_paused(&self) {
        while self.handle.status().paused.is_none() {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    /// Fetches and uses a state if needed: the replica is too far behind, or it is near but makes no progress.
    async fn fetch(&self, search: &Search, is_stuck: bool) -> Result<(), SearchError> {
        let (node, file) = (search.node, self.dir.join(FILE));
        let own = Epoch(self.handle.status().epoch);
        let report = |step| match step {
            Step::Needed => {
                info!(%node, epoch = own.0, "too far behind to catch up cut by cut: fetching the state");
                self.handle.with_status(|status| status.syncing = Some("fetching the shard's state".to_owned()));
                // Blocks, so that it arrives before the state. If the core has ended, the next job fails.
                drop(block_in_place(|| self.handle.jobs.send(Job::Expect(true))));
            }
            Step::Progress(accounts, percent) => {
                info!(%node, accounts, percent, "fetching the state");
                let text = format!("fetching the shard's state: {accounts} accounts, {percent} %");
                self.handle.with_status(|status| status.syncing = Some(text));
            }
        };
        match search.run(own, is_stuck, &file, &report).await? {
            Some(state) => {
                let (done, taken) = oneshot::channel();
                let writes = state.writes(node.replica, own);
                self.push(Job::Adopt(Box::new(Adoption { ledger: state.ledger, writes, done }))).await?;
                let is_taken = taken.await.map_err(|_| SearchError::Stopped)?;
                // They are stored now. The roster refuses those that it has already.
                for hand_over in state.hand_overs.iter().filter(|_| is_taken) {
                    drop(block_in_place(|| search.roster.take(hand_over, &RealChecker)));
                }
                info!(%node, is_taken, "fetched the state");
            }
            None => self.push(Job::Expect(false)).await?,
        }
        // Usually there is no such file.
        drop(std::fs::remove_file(&file));
        Ok(())
    }

    async fn push(&self, job: Job) -> Result<(), SearchError> {
        self.handle.push(job).await.map_err(|_| SearchError::Stopped)
    }
}
