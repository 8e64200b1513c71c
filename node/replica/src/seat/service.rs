//! The task behind changes of seats: a member passes its operator's approvals to the core, and a
//! candidate reports its progress.
//!
//! A member holds an approval back while the newcomer does not follow closely, because the change
//! would hurt then.

use super::approvals::{Approval, Approvals, Name};
use super::candidates::{Candidate, Candidates, Progress};
use super::request::Fingerprint;
use crate::ReplicaHandle;
use crate::job::Job;
use crate::peers::NetworkView;
use smt_genesis::keys::ReplicaSecrets;
use smt_types::message::NodeId;
use smt_types::seat::MAX_APPROVALS;
use smt_types::{Budgets, Epoch, PublicKey, Reconfiguration, Rules, Signer as _, Succession};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tracing::{info, warn};

/// Time between two looks at the approvals, and between two words of a candidate.
const LOOK: Duration = Duration::from_millis(500);

/// A candidate follows closely if it is at most this many epochs behind, and those of a second.
const BEHIND_MAX: u64 = 2;

/// An approval, with the reason if this node holds it back.
pub type Standing = (Approval, Option<String>);

/// What a node knows of candidates and of its operator's approvals.
pub struct SeatService {
    handle: Arc<ReplicaHandle>,
    view: Arc<NetworkView>,
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    candidates: Candidates,
    approvals: Vec<Standing>,
}

impl SeatService {
    /// For this replica or follower.
    #[must_use]
    pub fn new(handle: Arc<ReplicaHandle>, view: Arc<NetworkView>) -> SeatService {
        SeatService { handle, view, known: Mutex::default() }
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The approvals as of the last look.
    #[must_use]
    pub fn approvals(&self) -> Vec<Standing> {
        self.known().approvals.clone()
    }

    /// The candidates that have reported lately.
    #[must_use]
    pub fn candidates(&self) -> Vec<Candidate> {
        self.known().candidates.fresh(self.view.clock.now())
    }

    /// Takes a candidate's word. Cost: one signature check.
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
            .note(Candidate { progress, behind, seen_us: self.view.clock.now() }, is_approved);
    }

    /// Runs until the task is aborted. `candidate`: keys of this node that do not have their seat.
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
                    self.pass_on(&folder, &succession, present, decided).await;
                }
                if let Some((node, secrets)) = &candidate {
                    self.apply(*node, secrets, &succession, decided).await;
                }
            }
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Deletes the approvals that are over, and gives the core those that need not wait.
    async fn pass_on(
        &self,
        folder: &Approvals,
        succession: &Succession,
        present: (Rules, Budgets),
        decided: Epoch,
    ) {
        let mut standing: Vec<Standing> = Vec::new();
        for approval in folder.read() {
            let name = Name::from(&approval.change);
            if let Some(reason) = over(&approval, succession, present, decided) {
                match folder.remove(name) {
                    Ok(_) => info!(%name, reason, "deleted an approval"),
                    Err(error) => warn!(%name, reason, %error, "cannot delete an approval"),
                }
            } else if standing.len() < MAX_APPROVALS {
                let waits = self.obstacle(&approval.change);
                standing.push((approval, waits));
            }
        }
        let named = standing
            .iter()
            .filter(|(_, waits)| waits.is_none())
            .map(|(approval, _)| approval.change.clone());
        // At every look: a core that has paused, or has fetched a state, has forgotten them.
        if self.handle.push(Job::Approve(named.collect())).await.is_ok() {
            self.known().approvals = standing;
        }
    }

    /// Why a change has to wait.
    fn obstacle(&self, change: &Reconfiguration) -> Option<String> {
        let Reconfiguration::Seat(change) = change else { return None };
        let is_it = |found: &Candidate| {
            (found.progress.node.replica, found.progress.key) == (change.seat, change.new.ed25519)
        };
        let of_a_second = 1000u64.checked_div(self.view.genesis.epoch_ms.into()).unwrap_or(0);
        match self.candidates().into_iter().find(is_it) {
            None => Some("no node with the new key is heard".to_owned()),
            Some(Candidate { behind, .. }) if behind > BEHIND_MAX.saturating_add(of_a_second) => {
                Some(format!("the node with the new key is {behind} epochs behind"))
            }
            Some(_) => None,
        }
    }

    /// Tells the members that these keys wait for seat `node`, unless they have had their turn.
    /// Notes either in the node's status.
    async fn apply(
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
            // Peers refuse a node that has a replica's identity and does not know of its seat, so
            // it may never learn of that.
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
        let told: Vec<_> = members
            .map(|(_, peer)| self.handle.swarm().request(peer, progress.encode(), LOOK))
            .collect();
        // A member with next keys is its own candidate.
        self.note_progress(progress);
        // A member that has missed it gets the next one.
        futures::future::join_all(told).await;
    }
}

/// Why an approval can never count again.
fn over(
    approval: &Approval,
    succession: &Succession,
    (rules, budgets): (Rules, Budgets),
    decided: Epoch,
) -> Option<String> {
    match &approval.change {
        _ if decided >= approval.lapses => Some("it has lapsed".to_owned()),
        Reconfiguration::Rules(new) if *new > Rules::NEWEST => {
            Some("this release does not know these rules".to_owned())
        }
        Reconfiguration::Rules(new) => {
            (*new <= rules).then(|| format!("the shard has rules {rules}"))
        }
        Reconfiguration::Budgets(new) => {
            // A node that is behind after a restart must keep the approval until it has caught up.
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
        assert_eq!(over(&approval, &succession, (Rules::OBJECTS, old), Epoch(9)), None);
        assert!(over(&approval, &succession, (Rules::OBJECTS, old), Epoch(10)).is_some());
        assert!(over(&approval, &succession, (Rules::DRILL, old), Epoch(9)).is_some());

        let [new, rival] = [1, 2].map(|more| Budgets {
            number: 1,
            fuel_per_second: old.fuel_per_second + more,
            ..old
        });
        let approval = Approval { change: Reconfiguration::Budgets(new), ..approval };
        let is_over =
            |budgets| over(&approval, &succession, (Rules::OBJECTS, budgets), Epoch(9)).is_some();
        assert_eq!([old, new, rival].map(is_over), [false, true, true]);
    }
}
