//! One replica's tally of the votes and view changes for one cut, which determines what it may sign
//! next (protocol.md 4.3, 4.4).
//!
//! A quorum (q) of prepare votes makes a value *prepared*, and q commit votes decide it. If a view
//! fails, each replica signs a [`ViewChange`] to enter the next view. The view change carries the
//! replica's highest prepare quorum: the q prepare votes of the latest view in which it knows a
//! value to be prepared.
//!
//! This module sees only digests, voters and views, but no values, disks or keys. Its caller
//! verifies the inputs, and signs, stores and sends the outputs.

use crate::planted::{Bug, planted};
use smt_types::cut::{CutVote, Phase, PhaseCertificate, ViewChange};
use smt_types::{Bounded, Committee, Digest, Epoch, ReplicaIndex, Signature, View};
use std::collections::{BTreeMap, BTreeSet};

/// How many views beyond its own a replica keeps messages for. Further ahead, it keeps only each
/// replica's newest view change.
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

/// The result of counting a vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Counted {
    /// The value has no quorum yet.
    Open,
    /// The voter has already voted for another value in the same phase of the same view. The new
    /// vote is not counted.
    Twice(Box<[CutVote; 2]>),
    /// The value has at least q votes. A commit quorum decides the cut, and a prepare quorum must
    /// be passed to [`VoteKeeper::prepare`].
    Quorum(PhaseCertificate),
}

/// The consequences of a prepare quorum for this replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Prepared {
    /// Whether the quorum is of a higher view than any known before. If so, it must be stored
    /// durably before anything else is signed.
    pub is_highest: bool,
    /// Whether this replica has moved up to the quorum's view.
    pub has_moved: bool,
    /// Whether this replica may sign a commit vote for the value.
    pub may_commit: bool,
}

/// What may be proposed in a view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Opening {
    /// The proposer may choose any valid value.
    Free,
    /// The proposer must repeat the value with this digest, because it may have been decided in a
    /// lower view.
    Bound(Digest),
}

impl VoteKeeper {
    /// Creates an empty tally. `me` need not be a member of `committee`, because followers count
    /// votes too.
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

    /// Resets the tally for the next epoch.
    pub fn clear(&mut self) {
        self.view = View(0);
        self.votes.clear();
        self.view_changes.clear();
        self.prepared = None;
    }

    /// Returns the view this replica is in.
    #[must_use]
    pub fn view(&self) -> View {
        self.view
    }

    /// Returns the known prepare quorum with the highest view.
    #[must_use]
    pub fn prepared(&self) -> Option<&PhaseCertificate> {
        self.prepared.as_ref()
    }

    /// Returns whether `view` is near enough to ours for its messages to be kept.
    #[must_use]
    pub fn is_near(&self, view: View) -> bool {
        view.0 <= self.view.0.saturating_add(VIEWS_AHEAD)
    }

    /// Returns whether this replica has voted in a phase of a view. It must never vote there twice.
    #[must_use]
    pub fn has_cast(&self, view: View, phase: Phase) -> bool {
        self.votes
            .iter()
            .any(|((v, p, _), votes)| *v == view && *p == phase && votes.contains_key(&self.me))
    }

    /// Returns all counted votes as complete records of `committee` and `epoch`.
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

    /// Counts a vote, which may be this replica's own. Returns whether its value now has a quorum,
    /// or its voter has equivocated.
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

    /// Records a prepare quorum, and returns what this replica has to do next.
    pub fn prepare(&mut self, certificate: PhaseCertificate) -> Prepared {
        let view = certificate.view;
        let is_highest = self.prepared.as_ref().is_none_or(|known| known.view < view);
        if is_highest {
            self.prepared = Some(certificate);
        }
        // If the quorum is of a higher view than ours, move up to that view. If we stayed behind,
        // our next view change might be for a lower view, and could not carry this certificate.
        //
        // We enter the view without signing a view change. That is safe, because the view's
        // proposal relies only on the replicas that did sign a view change.
        let has_moved = view > self.view;
        self.view = self.view.max(view);
        // A replica must not commit in a view that it has left, because its view change has already
        // told the others which prepared value it knew.
        Prepared {
            is_highest,
            has_moved,
            may_commit: view == self.view && !self.has_cast(view, Phase::Commit),
        }
    }

    /// Returns the view to enter when the current view times out, or `None` while fewer than q
    /// replicas have reached the current view. A replica never moves on alone, so that peers which
    /// return from an outage can catch up with it.
    #[must_use]
    pub fn next_view(&self) -> Option<View> {
        // In a triad, a peer that is ahead may be the only one left to form a quorum with, so join
        // its view.
        self.has_quorum().then(|| self.view.next().max(self.peer_ahead())).flatten()
    }

    /// Returns whether q replicas, counting this replica, have reached the current view.
    #[must_use]
    pub fn has_quorum(&self) -> bool {
        self.view == View(0) || self.seen(self.view).len().saturating_add(1) >= self.quorum
    }

    /// Returns the highest view above ours that a peer is in, but only in a triad. Larger
    /// committees may have Byzantine members, so there a replica follows only several peers
    /// together ([`VoteKeeper::ahead`]).
    pub(crate) fn peer_ahead(&self) -> Option<View> {
        self.seen(self.view).into_values().max().filter(|view| self.size == 3 && *view > self.view)
    }

    /// Returns whether `replica` seems to be up: it is this replica, or it has signed a vote or a
    /// view change for the previous view or a later view.
    pub(crate) fn is_present(&self, replica: ReplicaIndex) -> bool {
        replica == self.me || self.seen(View(self.view.0.saturating_sub(1))).contains_key(&replica)
    }

    /// Returns the highest view, from `lowest` on, for which each peer has signed a vote or a view
    /// change.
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

    /// Enters `view` and so leaves all lower ones. Returns the prepare quorum that the view change
    /// must carry.
    pub fn enter(&mut self, view: View) -> Option<PhaseCertificate> {
        self.view = view;
        self.prepared.clone()
    }

    /// Records a view change, which may be this replica's own. Only a replica's first view change
    /// for each view counts.
    pub fn take(&mut self, change: ViewChange) {
        // To bound memory, keep only one view change per replica among the views that are far
        // ahead.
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

    /// Returns the highest view above ours that more peers have reached than can be faulty. At
    /// least one of those peers is honest, so this replica should follow them.
    #[must_use]
    pub fn ahead(&self) -> Option<View> {
        let mut views: Vec<View> = self.seen(self.view).into_values().collect();
        views.sort_unstable_by(|a, b| b.cmp(a));
        views.get(self.size.saturating_sub(self.quorum)).copied().filter(|view| *view > self.view)
    }

    /// Returns up to q view changes with which the proposer can justify `view`. View 0 needs none.
    ///
    /// A view change is skipped if it names a prepared value for which `is_known` is false. Honest
    /// replicas send the value along with the view change. A Byzantine replica could withhold it,
    /// and so oblige the proposer to repeat a value that nobody has.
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

    /// Returns what `changes` allow the proposer of `view` to propose, or `None` if they are not a
    /// quorum for that view.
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

    pub(crate) fn newest_change(&self, replica: ReplicaIndex) -> Option<&ViewChange> {
        self.view_changes.values().rev().find_map(|changes| changes.get(&replica))
    }

    /// Returns the view change with which this replica entered its current view, if it signed one.
    #[must_use]
    pub fn own_change(&self) -> Option<&ViewChange> {
        self.view_changes.get(&self.view).and_then(|changes| changes.get(&self.me))
    }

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
