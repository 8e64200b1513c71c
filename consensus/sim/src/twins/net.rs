//! The nodes and what they say to each other, round by round.

use crate::keys::StandIn;
use crate::shape::shape;
use smt_consensus::epoch::vote_keeper::{Counted, Opening, VoteKeeper};
use smt_types::cut::{CutVote, Phase, PhaseCertificate, ViewChange};
use smt_types::{Committee, Digest, Epoch, ReplicaIndex, Signature, Signer, View};
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

/// What never changes.
#[derive(Debug)]
pub struct Cast {
    /// The committee.
    pub committee: Arc<Committee>,
    /// Whose key each node has.
    pub keys: Vec<ReplicaIndex>,
    /// Nodes whose key runs once.
    pub honest: usize,
    /// The epoch that is decided: one whose first proposer is a twin.
    pub epoch: Epoch,
    signers: Vec<StandIn>,
}

/// A proposer's value, with the view changes that open its view.
#[derive(Debug)]
struct Proposed {
    view: View,
    value: Digest,
    changes: Vec<ViewChange>,
}

#[derive(Clone, Debug)]
enum Said {
    Change(Rc<ViewChange>),
    Proposal(Rc<Proposed>),
    Vote(CutVote),
    /// Answer to a node that has not decided.
    Decision(Digest),
    /// A header over the cut of a value, signed with the sender's key.
    Header(Digest),
}

/// One node.
#[derive(Clone, Debug)]
pub struct Node {
    /// What decides.
    pub keeper: VoteKeeper,
    /// The value decided.
    pub decided: Option<Digest>,
    /// Headers seen, by the value they follow from and who has signed them.
    pub headers: Vec<(ReplicaIndex, Digest)>,
    /// Pairs of votes that are evidence against their voter.
    pub twice: Vec<[CutVote; 2]>,
    /// Values whose content has come.
    known: Vec<Digest>,
    /// The proposal taken for the view this node is in.
    proposal: Option<Rc<Proposed>>,
    /// The last view this node has proposed in.
    proposed: Option<View>,
}

/// All nodes, between two rounds.
#[derive(Clone, Debug)]
pub struct Net {
    /// The fixed part.
    pub cast: Rc<Cast>,
    /// The nodes: honest ones first, then both halves of each twin.
    pub nodes: Vec<Node>,
    /// Commits that leave in the next round.
    held: Vec<(usize, CutVote)>,
    queue: VecDeque<(usize, Option<usize>, Said)>,
    /// The number of this round.
    number: u32,
    /// Whether rounds shut single ways, each in one direction, instead of parting the nodes. For
    /// four nodes.
    pub one_way: bool,
    /// Rounds that are over.
    pub rounds: u32,
}

impl Net {
    /// A committee of `size` in which the last `twins` replicas run twice.
    #[must_use]
    pub fn new(size: usize, twins: usize) -> Net {
        let shape = shape(0, size);
        let committee = shape.network.committees[0].clone();
        let honest = size - twins;
        let keys = (0..size)
            .chain(honest..size)
            .map(|replica| ReplicaIndex(replica as u8))
            .collect::<Vec<_>>();
        let node = |key: &ReplicaIndex| Node {
            keeper: VoteKeeper::new(&committee, *key),
            decided: None,
            headers: Vec::new(),
            twice: Vec::new(),
            known: Vec::new(),
            proposal: None,
            proposed: None,
        };
        let nodes = keys.iter().map(node).collect();
        let signers = keys.iter().map(|key| StandIn::new(u64::from(key.0))).collect();
        let cast = Rc::new(Cast { committee, keys, honest, epoch: Epoch(honest as u64), signers });
        Net {
            cast,
            nodes,
            held: Vec::new(),
            queue: VecDeque::new(),
            number: 0,
            one_way: false,
            rounds: 0,
        }
    }

    /// How many different rounds there are.
    #[must_use]
    pub fn choices(&self) -> u32 {
        let nodes = self.nodes.len();
        1 << if self.one_way { nodes * nodes } else { nodes - 1 }
    }

    /// Whether `to` hears `from` in this round. Nodes on one side have equal bits in the round's
    /// number, from the second node on; the first one's bit is always 0, since the other half of
    /// the numbers would be the same partitions.
    fn hears(&self, to: usize, from: usize) -> bool {
        let side = |node: usize| self.number << 1 >> node & 1;
        if self.one_way {
            self.number >> (from * self.nodes.len() + to) & 1 == 1
        } else {
            side(to) == side(from)
        }
    }

    /// Plays the round with this number.
    pub fn round(&mut self, number: u32) {
        self.number = number;
        for (from, vote) in std::mem::take(&mut self.held) {
            self.queue.push_back((from, None, Said::Vote(vote)));
        }
        self.talk();
        for node in 0..self.nodes.len() {
            if self.nodes[node].decided.is_some() {
                continue;
            }
            if self.rounds > 0 {
                self.time_out(node);
            }
            self.propose(node);
        }
        self.talk();
        self.rounds += 1;
    }

    /// The values that honest nodes have decided.
    pub fn decided(&self) -> impl Iterator<Item = Digest> + '_ {
        self.nodes[..self.cast.honest].iter().filter_map(|node| node.decided)
    }

    /// Whether two honest nodes have decided differently.
    #[must_use]
    pub fn is_forked(&self) -> bool {
        let mut values = self.decided();
        values.next().is_some_and(|first| values.any(|other| other != first))
    }

    /// Whether no further round can change what honest nodes decide.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.nodes[..self.cast.honest].iter().all(|node| node.decided.is_some())
    }

    fn talk(&mut self) {
        while let Some((from, to, said)) = self.queue.pop_front() {
            let near = |node: &usize| {
                *node != from && self.hears(*node, from) && to.is_none_or(|to| to == *node)
            };
            for to in (0..self.nodes.len()).filter(near).collect::<Vec<_>>() {
                self.hear(to, from, &said);
            }
        }
    }

    fn say(&mut self, from: usize, said: Said) {
        self.queue.push_back((from, None, said));
    }

    fn hear(&mut self, at: usize, from: usize, said: &Said) {
        let node = &mut self.nodes[at];
        if let Said::Header(value) = said {
            let signed = (self.cast.keys[from], *value);
            if !node.headers.contains(&signed) {
                node.headers.push(signed);
            }
            return;
        }
        if let Some(decided) = node.decided {
            // As a replica answers records of an epoch it has decided.
            if matches!(said, Said::Change(_) | Said::Proposal(_)) {
                self.queue.push_back((at, Some(from), Said::Decision(decided)));
            }
            return;
        }
        match said {
            Said::Change(change) => {
                node.know(change.prepared.as_ref().map(|prepared| prepared.value));
                node.keeper.take(change.as_ref().clone());
                self.follow(at);
            }
            Said::Proposal(proposed) => {
                for change in &proposed.changes {
                    node.keeper.take(change.clone());
                }
                node.know(Some(proposed.value));
                self.follow(at);
                let node = &mut self.nodes[at];
                let known = node.proposal.as_ref().is_some_and(|known| known.view == proposed.view);
                if !known && proposed.view >= node.keeper.view() {
                    node.proposal = Some(proposed.clone());
                }
                self.prepare(at);
            }
            Said::Vote(vote) => self.count(at, vote.clone()),
            Said::Decision(value) => self.decide(at, *value),
            Said::Header(_) => {}
        }
    }

    /// The view has taken too long.
    fn time_out(&mut self, at: usize) {
        match self.nodes[at].keeper.next_view() {
            Some(view) => self.enter(at, view),
            None => {
                // Sends again what it has signed in this view.
                let keeper = &self.nodes[at].keeper;
                if let Some(change) = keeper.own_change().cloned() {
                    self.say(at, Said::Change(Rc::new(change)));
                }
                let (key, view) = (self.cast.keys[at], self.nodes[at].keeper.view());
                let votes =
                    self.nodes[at].keeper.votes(self.cast.committee.digest(), self.cast.epoch);
                let own: Vec<CutVote> =
                    votes.filter(|vote| vote.replica == key && vote.view == view).collect();
                own.into_iter().for_each(|vote| self.say(at, Said::Vote(vote)));
            }
        }
    }

    fn follow(&mut self, at: usize) {
        if let Some(view) = self.nodes[at].keeper.ahead() {
            self.enter(at, view);
        }
        self.propose(at);
    }

    fn enter(&mut self, at: usize, view: View) {
        let mut change = ViewChange {
            committee: self.cast.committee.digest(),
            epoch: self.cast.epoch,
            view,
            prepared: self.nodes[at].keeper.enter(view),
            replica: self.cast.keys[at],
            signature: Signature([0; 64]),
        };
        change.signature = self.cast.signers[at].sign(&change.digest());
        self.nodes[at].keeper.take(change.clone());
        self.say(at, Said::Change(Rc::new(change)));
    }

    fn propose(&mut self, at: usize) {
        let node = &mut self.nodes[at];
        let view = node.keeper.view();
        if self.cast.committee.proposer(self.cast.epoch, view) != self.cast.keys[at]
            || node.proposed >= Some(view)
        {
            return;
        }
        let changes = node.keeper.changes(view, |_| true);
        let value = match node.keeper.opening(view, &changes) {
            None => return,
            Some(Opening::Bound(value)) if node.known.contains(&value) => value,
            Some(Opening::Bound(_)) => return,
            Some(Opening::Free) => {
                // No other node and no other view has this value.
                let mut own = [0; 32];
                (own[0], own[1]) = (at as u8 + 1, view.0 as u8);
                Digest(own)
            }
        };
        node.proposed = Some(view);
        node.know(Some(value));
        let proposed = Rc::new(Proposed { view, value, changes });
        node.proposal = Some(proposed.clone());
        self.say(at, Said::Proposal(proposed));
        self.prepare(at);
    }

    fn prepare(&mut self, at: usize) {
        let node = &self.nodes[at];
        let view = node.keeper.view();
        let Some(proposed) = node.proposal.as_ref().filter(|proposed| proposed.view == view) else {
            return;
        };
        let value = proposed.value;
        let allowed = match node.keeper.opening(view, &proposed.changes) {
            None => false,
            Some(Opening::Free) => true,
            Some(Opening::Bound(bound)) => bound == value,
        };
        if allowed && !node.keeper.has_cast(view, Phase::Prepare) {
            self.vote(at, view, Phase::Prepare, value);
        }
    }

    fn vote(&mut self, at: usize, view: View, phase: Phase, value: Digest) {
        let mut vote = CutVote {
            committee: self.cast.committee.digest(),
            epoch: self.cast.epoch,
            view,
            phase,
            value,
            replica: self.cast.keys[at],
            signature: Signature([0; 64]),
        };
        vote.signature = self.cast.signers[at].sign(&vote.digest());
        match phase {
            Phase::Prepare => self.say(at, Said::Vote(vote.clone())),
            Phase::Commit => self.held.push((at, vote.clone())),
        }
        self.count(at, vote);
    }

    fn count(&mut self, at: usize, vote: CutVote) {
        let node = &mut self.nodes[at];
        if !node.keeper.is_near(vote.view) {
            return;
        }
        match node.keeper.count(vote) {
            Counted::Open => {}
            Counted::Twice(pair) => node.twice.push(*pair),
            Counted::Quorum(certificate) if !node.known.contains(&certificate.value) => {}
            Counted::Quorum(certificate) => match certificate.phase {
                Phase::Prepare => self.prepared(at, certificate),
                Phase::Commit => self.decide(at, certificate.value),
            },
        }
    }

    fn prepared(&mut self, at: usize, certificate: PhaseCertificate) {
        let (view, value) = (certificate.view, certificate.value);
        if self.nodes[at].keeper.prepare(certificate).may_commit {
            self.vote(at, view, Phase::Commit, value);
        }
    }

    fn decide(&mut self, at: usize, value: Digest) {
        let node = &mut self.nodes[at];
        if node.decided.is_none() {
            node.decided = Some(value);
            node.headers.push((self.cast.keys[at], value));
            self.say(at, Said::Header(value));
        }
    }
}

impl Node {
    fn know(&mut self, value: Option<Digest>) {
        if let Some(value) = value.filter(|value| !self.known.contains(value)) {
            self.known.push(value);
        }
    }
}
