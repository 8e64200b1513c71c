//! The votes for the cut of one epoch, as one replica knows them: two phases, views, and what it
//! may sign next (protocol.md 4.3, 4.4).
//!
//! It knows digests, voters and views, but no values, disks or keys. Whoever drives it has checked
//! what comes in, and signs, stores and sends what goes out. A replica is one driver; the search
//! for forks in the simulator is the other.

use crate::planted::{Bug, planted};
use smt_types::cut::{CutVote, Phase, PhaseCertificate, ViewChange};
use smt_types::{Bounded, Committee, Digest, Epoch, ReplicaIndex, Signature, View};
use std::collections::{BTreeMap, BTreeSet};

/// Views a replica remembers messages for beyond its own. Of view changes further ahead it
/// remembers the newest of each replica.
const VIEWS_AHEAD: u32 = 16;

/// What one replica knows of an epoch's votes.
#[derive(Clone, Debug)]
pub struct VoteKeeper {
    me: ReplicaIndex,
    size: usize,
    quorum: usize,
    view: View,
    votes: BTreeMap<(View, Phase, Digest), BTreeMap<ReplicaIndex, Signature>>,
    view_changes: BTreeMap<View, BTreeMap<ReplicaIndex, ViewChange>>,
    prepared: Option<PhaseCertificate>,
}

/// What a vote leads to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Counted {
    /// No quorum yet.
    Open,
    /// Its voter has voted for another value in the same phase of the same view. This vote is not
    /// counted.
    Twice(Box<[CutVote; 2]>),
    /// q votes, or more: a commit quorum decides, a prepare quorum goes to [`VoteKeeper::prepare`].
    Quorum(PhaseCertificate),
}

/// What q prepares mean for this replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Prepared {
    /// The highest known: must be durable before anything else is signed.
    pub is_highest: bool,
    /// This replica has moved up to their view.
    pub has_moved: bool,
    /// This replica may sign its commit.
    pub may_commit: bool,
}

/// What may be proposed in a view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Opening {
    /// Any valid value.
    Free,
    /// A value that may have been decided in a lower view.
    Bound(Digest),
}

impl VoteKeeper {
    /// Nothing voted yet. `me` need not be a member of `committee`: followers count too.
    #[must_use]
    pub fn new(committee: &Committee, me: ReplicaIndex) -> VoteKeeper {
        VoteKeeper {
            me,
            size: committee.size(),
            quorum: committee.quorum(),
            view: View(0),
            votes: BTreeMap::new(),
            view_changes: BTreeMap::new(),
            prepared: None,
        }
    }

    /// The next epoch begins.
    pub fn clear(&mut self) {
        self.view = View(0);
        self.votes.clear();
        self.view_changes.clear();
        self.prepared = None;
    }

    /// The view this replica is in.
    #[must_use]
    pub fn view(&self) -> View {
        self.view
    }

    /// The highest quorum of prepares known.
    #[must_use]
    pub fn prepared(&self) -> Option<&PhaseCertificate> {
        self.prepared.as_ref()
    }

    /// Whether messages of a view are remembered.
    #[must_use]
    pub fn is_near(&self, view: View) -> bool {
        view.0 <= self.view.0.saturating_add(VIEWS_AHEAD)
    }

    /// Whether anybody has voted for a value.
    #[must_use]
    pub fn is_voted(&self, value: &Digest) -> bool {
        self.votes.keys().any(|(_, _, voted)| voted == value)
    }

    /// Whether this replica has voted in a phase of a view: one vote each, ever.
    #[must_use]
    pub fn has_cast(&self, view: View, phase: Phase) -> bool {
        self.votes
            .iter()
            .any(|((v, p, _), votes)| *v == view && *p == phase && votes.contains_key(&self.me))
    }

    /// All votes counted, as the committee with this digest has signed them in this epoch.
    pub fn votes(&self, committee: Digest, epoch: Epoch) -> impl Iterator<Item = CutVote> + '_ {
        self.votes.iter().flat_map(move |((view, phase, value), votes)| {
            votes.iter().map(move |(replica, signature)| CutVote {
                committee,
                epoch,
                view: *view,
                phase: *phase,
                value: *value,
                replica: *replica,
                signature: *signature,
            })
        })
    }

    /// Adds a vote, this replica's own included.
    pub fn count(&mut self, vote: CutVote) -> Counted {
        let other = self.votes.iter().find_map(|((view, phase, value), votes)| {
            let differs = *view == vote.view && *phase == vote.phase && *value != vote.value;
            differs
                .then(|| votes.get(&vote.replica).map(|signature| (*value, *signature)))
                .flatten()
        });
        if let Some((value, signature)) = other {
            let first = CutVote { value, signature, ..vote.clone() };
            return Counted::Twice(Box::new([first, vote]));
        }
        let votes = self.votes.entry((vote.view, vote.phase, vote.value)).or_default();
        votes.insert(vote.replica, vote.signature);
        if votes.len() < self.quorum {
            return Counted::Open;
        }
        Counted::Quorum(PhaseCertificate {
            committee: vote.committee,
            epoch: vote.epoch,
            view: vote.view,
            phase: vote.phase,
            value: vote.value,
            votes: Bounded::truncated(
                votes.iter().map(|(replica, signature)| (*replica, *signature)).collect(),
            ),
        })
    }

    /// Takes in q prepares.
    pub fn prepare(&mut self, certificate: PhaseCertificate) -> Prepared {
        let view = certificate.view;
        let is_highest = self.prepared.as_ref().is_none_or(|known| known.view < view);
        if is_highest {
            self.prepared = Some(certificate);
        }
        // q replicas are in that view, so follow them: a view change to anything lower could not
        // carry this certificate. Nothing is promised by entering without a view change; safety
        // rests on those who sent one.
        let has_moved = view > self.view;
        self.view = self.view.max(view);
        // A replica that has left the view has promised to carry what it knew then; it must not
        // commit there any more.
        Prepared {
            is_highest,
            has_moved,
            may_commit: view == self.view && !self.has_cast(view, Phase::Commit),
        }
    }

    /// The view to enter when this one has taken too long. `None` while too few others are in this
    /// view: nobody goes on alone, so that replicas that come back can follow.
    #[must_use]
    pub fn next_view(&self) -> Option<View> {
        // Of three, the one that is ahead may be the only one left to make a quorum with, so go to
        // its view.
        self.has_quorum().then(|| self.view.next().max(self.peer_ahead())).flatten()
    }

    /// Whether q replicas have reached this view, this one included.
    #[must_use]
    pub fn has_quorum(&self) -> bool {
        self.view == View(0) || self.seen(self.view).len().saturating_add(1) >= self.quorum
    }

    /// In a committee of three: a higher view that a peer is in. Larger committees may have
    /// Byzantine members, so there only enough replicas together are followed
    /// ([`VoteKeeper::ahead`]).
    pub(crate) fn peer_ahead(&self) -> Option<View> {
        self.seen(self.view).into_values().max().filter(|view| self.size == 3 && *view > self.view)
    }

    /// Whether a replica has taken part in this view or the one before.
    pub(crate) fn is_present(&self, replica: ReplicaIndex) -> bool {
        replica == self.me || self.seen(View(self.view.0.saturating_sub(1))).contains_key(&replica)
    }

    /// The highest view, from `lowest` on, in which each other replica has been seen.
    fn seen(&self, lowest: View) -> BTreeMap<ReplicaIndex, View> {
        let changed = self.view_changes.range(lowest..);
        let changed =
            changed.flat_map(|(view, changes)| changes.keys().map(|replica| (*replica, *view)));
        let voted = self.votes.iter().filter(|((view, _, _), _)| *view >= lowest);
        let voted =
            voted.flat_map(|((view, _, _), votes)| votes.keys().map(|replica| (*replica, *view)));
        let mut seen = BTreeMap::new();
        for (replica, view) in changed.chain(voted).filter(|(replica, _)| *replica != self.me) {
            let known = seen.entry(replica).or_insert(view);
            *known = view.max(*known);
        }
        seen
    }

    /// Leaves all lower views. Returns what the view change must carry.
    pub fn enter(&mut self, view: View) -> Option<PhaseCertificate> {
        self.view = view;
        self.prepared.clone()
    }

    /// Remembers a view change, this replica's own included; for each view the first of each
    /// replica counts.
    pub fn take(&mut self, change: ViewChange) {
        if !self.is_near(change.view) {
            if self.newest_change(change.replica).is_some_and(|newest| newest.view >= change.view) {
                return;
            }
            let near = self.view.0.saturating_add(VIEWS_AHEAD);
            self.view_changes.retain(|view, changes| {
                view.0 <= near || changes.remove(&change.replica).is_none() || !changes.is_empty()
            });
        }
        self.view_changes.entry(change.view).or_default().entry(change.replica).or_insert(change);
    }

    /// A higher view with so many replicas that an honest one is among them: to be followed.
    #[must_use]
    pub fn ahead(&self) -> Option<View> {
        let mut views: Vec<View> = self.seen(self.view).into_values().collect();
        views.sort_unstable_by(|a, b| b.cmp(a));
        views.get(self.size.saturating_sub(self.quorum)).copied().filter(|view| *view > self.view)
    }

    /// q view changes that open a view to its proposer; none are needed in view 0. Those are left
    /// out that name a prepared value which `is_known` denies: an honest replica sends the value
    /// along, and a liar must not bind the proposer to one that nobody has.
    #[must_use]
    pub fn changes(&self, view: View, is_known: impl Fn(&Digest) -> bool) -> Vec<ViewChange> {
        let all = self
            .view_changes
            .get(&view)
            .filter(|_| view > View(0))
            .into_iter()
            .flat_map(BTreeMap::values);
        let usable = all.filter(|change| {
            change.prepared.as_ref().is_none_or(|prepared| is_known(&prepared.value))
        });
        usable.take(self.quorum).cloned().collect()
    }

    /// What may be proposed in `view` by these view changes; `None` if they do not open it.
    #[must_use]
    pub fn opening(&self, view: View, changes: &[ViewChange]) -> Option<Opening> {
        if view == View(0) {
            return Some(Opening::Free);
        }
        let distinct: BTreeSet<ReplicaIndex> =
            changes.iter().map(|change| change.replica).collect();
        if distinct.len() < self.quorum || changes.iter().any(|change| change.view != view) {
            return None;
        }
        let prepared = changes.iter().filter_map(|change| change.prepared.as_ref());
        let highest = prepared
            .max_by_key(|certificate| certificate.view)
            .filter(|_| !planted(Bug::IgnorePrepared));
        Some(highest.map_or(Opening::Free, |certificate| Opening::Bound(certificate.value)))
    }

    /// The newest vote of a replica in a phase: view, value, signature.
    pub(crate) fn newest_vote(
        &self,
        replica: ReplicaIndex,
        phase: Phase,
    ) -> Option<(View, Digest, Signature)> {
        let mut newest = self.votes.iter().rev().filter(|((_, p, _), _)| *p == phase);
        newest.find_map(|((view, _, value), votes)| {
            votes.get(&replica).map(|signature| (*view, *value, *signature))
        })
    }

    /// The newest view change of a replica.
    pub(crate) fn newest_change(&self, replica: ReplicaIndex) -> Option<&ViewChange> {
        self.view_changes.values().rev().find_map(|changes| changes.get(&replica))
    }

    /// This replica's own view change to the view it is in.
    #[must_use]
    pub fn own_change(&self) -> Option<&ViewChange> {
        self.view_changes.get(&self.view).and_then(|changes| changes.get(&self.me))
    }

    /// After a start: what this replica has signed in this epoch, and the highest quorum of
    /// prepares it has stored.
    pub(crate) fn restore(
        &mut self,
        changes: Vec<ViewChange>,
        votes: Vec<CutVote>,
        prepared: Option<PhaseCertificate>,
    ) {
        for change in changes {
            self.view = self.view.max(change.view);
            self.view_changes.entry(change.view).or_default().insert(self.me, change);
        }
        for vote in votes {
            self.votes
                .entry((vote.view, vote.phase, vote.value))
                .or_default()
                .insert(self.me, vote.signature);
        }
        self.view =
            self.view.max(prepared.as_ref().map_or(View(0), |certificate| certificate.view));
        self.prepared = prepared;
    }
}
