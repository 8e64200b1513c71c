//! The task that drives changes of a shard's seats, rules and budgets.
//!
//! On a committee member, this task reads the operator's [`Approvals`] and passes them to the core.
//! On a [`Candidate`], it reports the node's newest decided epoch to the members.
//!
//! A member holds back the approval of a seat change until the candidate has caught up, because
//! seating it earlier would weaken the committee.

use super::approvals::{Approval, Approvals, Name};
use super::candidates::{Candidate, Candidates, Progress};
use super::request::Fingerprint;
use crate::ReplicaHandle;
use crate::job::Job;
use crate::peers::NetworkView;
use smt_base::output::chain;
use smt_genesis::keys::ReplicaSecrets;
use smt_types::message::NodeId;
use smt_types::seat::MAX_APPROVALS;
use smt_types::{Budgets, Epoch, PublicKey, Reconfiguration, Rules, Signer as _, Succession};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tracing::{error, info, warn};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// A candidate counts as caught up if it is behind by at most one second plus this many epochs.
const BEHIND_MAX: u64 = 2;

/// An approval, and the reason why this node is holding it back. The reason is `None` if the
/// approval was passed to the core.
pub type ApprovalStatus = (Approval, Option<String>);

/// What a node knows of candidates and of its operator's approvals.
pub struct SeatService {
    handle: Arc<ReplicaHandle>,
    view: Arc<NetworkView>,
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    candidates: Candidates,
    approvals: Vec<ApprovalStatus>,
}

impl SeatService {
    /// Creates the service for a replica or a follower.
    #[must_use]
    pub fn new(handle: Arc<ReplicaHandle>, view: Arc<NetworkView>) -> SeatService {
        SeatService { handle, view, known: Mutex::default() }
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the approvals as of the last time they were read.
    #[must_use]
    pub fn approvals(&self) -> Vec<ApprovalStatus> {
        self.known().approvals.clone()
    }

    /// Returns the candidates that have reported in the last few seconds.
    #[must_use]
    pub fn candidates(&self) -> Vec<Candidate> {
        self.known().candidates.fresh(self.view.clock.now())
    }

    /// Records a candidate's progress report if it is for our shard and validly signed.
    pub fn note_progress(&self, progress: Progress) {
        if progress.node.shard != self.handle.node().shard
            || !progress.is_signed(self.view.genesis_hash)
        {
            return;
        }
        let behind = self.handle.status().epoch.saturating_sub(progress.decided.0);
        let Known { candidates, approvals } = &mut *self.known();
        let is_approved = |key: &PublicKey| {
            approvals
                .iter()
                .any(|(approval, _)| Name::from(&approval.change) == Name::Seat(key.into()))
        };
        candidates
            .record(Candidate { progress, behind, seen_us: self.view.clock.now() }, is_approved);
    }

    /// Periodically submits the approvals in `folder` if this node is a committee member, and
    /// reports its progress if it is a candidate. Runs until the task is aborted.
    ///
    /// `candidate` is set if this node holds keys that have no seat. It contains the seat that they
    /// are meant for, and the keys.
    pub async fn run(
        self: Arc<Self>,
        folder: Approvals,
        candidate: Option<(NodeId, ReplicaSecrets)>,
    ) {
        loop {
            let asked = self.handle.ask(|replica, _| {
                (
                    replica.succession().clone(),
                    (replica.rules(), replica.budgets()),
                    replica.decided(),
                )
            });
            if let Ok((succession, present, decided)) = asked.await {
                if !self.handle.node().is_follower() {
                    self.submit_approvals(&folder, &succession, present, decided).await;
                }
                if let Some((node, secrets)) = &candidate {
                    self.report_candidacy(*node, secrets, &succession, decided).await;
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn submit_approvals(
        &self,
        folder: &Approvals,
        succession: &Succession,
        present: (Rules, Budgets),
        decided: Epoch,
    ) {
        let mut statuses: Vec<ApprovalStatus> = Vec::new();
        let read = folder.read();
        let problem = read.as_ref().err().map(|error| {
            format!("{}. Until that is mended, this replica approves no change", chain(error))
        });
        if problem != self.handle.status().approvals_error {
            problem.iter().for_each(|problem| error!("{problem}"));
            self.handle.with_status(|status| status.approvals_error = problem);
        }
        for approval in read.unwrap_or_default() {
            let name = Name::from(&approval.change);
            if let Some(reason) = obsolete_reason(&approval, succession, present, decided) {
                match folder.remove(name) {
                    Ok(_) => info!(%name, reason, "deleted an approval"),
                    Err(error) => warn!(%name, reason, %error, "cannot delete an approval"),
                }
            } else if statuses.len() < MAX_APPROVALS {
                let waits = self.reason_to_wait(&approval.change);
                statuses.push((approval, waits));
            }
        }
        let ready = statuses
            .iter()
            .filter(|(_, waits)| waits.is_none())
            .map(|(approval, _)| approval.change.clone());
        // Send the approvals every time, because the core loses them when it pauses for lack of
        // disk space or switches to a state fetched from peers.
        if self.handle.push(Job::Approve(ready.collect())).await.is_ok() {
            self.known().approvals = statuses;
        }
    }

    fn reason_to_wait(&self, change: &Reconfiguration) -> Option<String> {
        let Reconfiguration::Seat(change) = change else { return None };
        let has_new_key = |found: &Candidate| {
            (found.progress.node.replica, found.progress.key) == (change.seat, change.new.ed25519)
        };
        let epochs_per_second = 1000u64.checked_div(self.view.genesis.epoch_ms.into()).unwrap_or(0);
        match self.candidates().into_iter().find(has_new_key) {
            None => Some("no node with the new key is heard".to_owned()),
            Some(Candidate { behind, .. })
                if behind > BEHIND_MAX.saturating_add(epochs_per_second) =>
            {
                Some(format!("the node with the new key is {behind} epochs behind"))
            }
            Some(_) => None,
        }
    }

    /// Sends the committee a progress report as a candidate for the seat `node`. No report is sent
    /// if the keys in `secrets` hold that seat or have held it.
    async fn report_candidacy(
        &self,
        node: NodeId,
        secrets: &ReplicaSecrets,
        succession: &Succession,
        decided: Epoch,
    ) {
        let (key, print) = (secrets.key(), Fingerprint::from(&secrets.key()));
        let has_served =
            succession.committees().any(|committee| committee.seats(node.replica, &key));
        let note = if succession.newest().seats(node.replica, &key) {
            format!("key {print} takes seat {node}")
        } else if has_served {
            format!(
                "key {print} has lost seat {node} and never votes again; destroy it and its copies"
            )
        } else {
            // The last sentence of this text is for a node whose store predates the hand-over that
            // gave its key the seat. Such a node connects as a follower, but its peers know its
            // peer id as a replica's and refuse it. So it cannot learn of the hand-over from them.
            format!(
                "key {print} waits for seat {node}: the other operators approve it with `smt-node \
                 seat approve`. If the key has got the seat already, start it with the state \
                 directory in which it waited"
            )
        };
        self.handle.with_status(|status| status.seat = Some(note));
        if has_served {
            return;
        }
        let progress = Progress::sign(self.view.genesis_hash, node, decided, secrets);
        let connected = self.view.peer_book.among(self.handle.swarm().connected());
        let members = connected.into_iter().filter(|(other, _)| other.shard == node.shard);
        let requests: Vec<_> = members
            .map(|(_, peer)| self.handle.swarm().request(peer, progress.encode(), POLL_INTERVAL))
            .collect();
        // Record the report locally too. A committee member that is replacing its own keys is also
        // the candidate, and its approval waits for this report.
        self.note_progress(progress);
        // Failures are ignored, because a member that misses this report gets the next one.
        futures::future::join_all(requests).await;
    }
}

/// Returns why an approval can no longer take effect, or `None` if it still can.
fn obsolete_reason(
    approval: &Approval,
    succession: &Succession,
    (rules, budgets): (Rules, Budgets),
    decided: Epoch,
) -> Option<String> {
    match &approval.change {
        _ if decided >= approval.lapses => Some("it has lapsed".to_owned()),
        Reconfiguration::End(_) => None,
        Reconfiguration::Rules(new) if *new > Rules::NEWEST => {
            Some("this release does not know these rules".to_owned())
        }
        Reconfiguration::Rules(new) => {
            (*new <= rules).then(|| format!("the shard has rules {rules}"))
        }
        Reconfiguration::Budgets(new) => {
            // Changes of budgets are numbered consecutively, and the approval is obsolete once the
            // shard has reached its number. An approval whose number seems too high must be kept,
            // because this node could just be behind after a restart.
            (new.number <= budgets.number)
                .then(|| format!("the shard has {}", Name::Budgets(budgets)))
        }
        Reconfiguration::Seat(change)
            if succession.newest().seats(change.seat, &change.new.ed25519) =>
        {
            Some("the key has its seat".to_owned())
        }
        Reconfiguration::Seat(change) => {
            succession.after(change, decided).err().map(|error| error.to_string())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_api::example;

    #[test]
    fn an_approval_is_over_when_it_lapses_or_is_fulfilled() {
        let succession = Succession::new(Arc::new(example::committee()));
        let approval = Approval { change: Reconfiguration::Rules(Rules::DRILL), lapses: Epoch(10) };
        let old = smt_types::Limits::PUBLIC.budgets();
        assert_eq!(obsolete_reason(&approval, &succession, (Rules::OBJECTS, old), Epoch(9)), None);
        assert!(
            obsolete_reason(&approval, &succession, (Rules::OBJECTS, old), Epoch(10)).is_some()
        );
        assert!(obsolete_reason(&approval, &succession, (Rules::DRILL, old), Epoch(9)).is_some());

        let [new, rival] = [1, 2].map(|more| Budgets {
            number: 1,
            fuel_per_second: old.fuel_per_second + more,
            ..old
        });
        let approval = Approval { change: Reconfiguration::Budgets(new), ..approval };
        let is_over = |budgets| {
            obsolete_reason(&approval, &succession, (Rules::OBJECTS, budgets), Epoch(9)).is_some()
        };
        assert_eq!([old, new, rival].map(is_over), [false, true, true]);
    }
}
