//! The log as one replica knows it: which entries it holds, what it may sign next, and what is
//! final (protocol.md 9).
//!
//! It knows positions, digests and voters, but no operations, disks or keys. Whoever drives it has
//! checked signatures, and hands in an entry once its stamps and items allow a vote. The driver
//! signs, stores and sends what comes out.
//!
//! All entries and votes here are of one term, that of the newest cut executed. Those of other
//! terms are ignored, and a hand-over drops what it does not cover.

use crate::planted::{Bug, planted};
use smt_types::cut::Phase;
use smt_types::log::{EntryHeader, LogCertificate, LogVote};
use smt_types::{Bounded, Committee, Digest, Epoch, LogHead, LogPoint, ReplicaIndex, Signature};
use std::collections::BTreeMap;

/// Entries that may be signed and not final.
pub const OPEN_MAX: u64 = 8;

/// Entries that may be in no cut.
pub const UNCUT_MAX: u64 = 4_096;

/// What the log reads of an entry's header.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Link {
    /// The epoch whose cut appointed the sequencer.
    pub term: Epoch,
    /// Who has signed the entry.
    pub sequencer: ReplicaIndex,
    /// The entry.
    pub point: LogPoint,
    /// Digest of the entry before.
    pub before: Digest,
}

impl Link {
    /// What the log reads of a header.
    #[must_use]
    pub fn of(header: &EntryHeader) -> Link {
        let EntryHeader { term, sequencer, position, before, .. } = *header;
        Link { term, sequencer, point: LogPoint { position, entry: header.digest() }, before }
    }

    /// The entry before.
    #[must_use]
    pub fn previous(&self) -> LogPoint {
        LogPoint { position: self.point.position.saturating_sub(1), entry: self.before }
    }
}

/// What a report says of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LogReport {
    /// The newest entry that the reporter has signed a commit vote for, or the end of the last cut.
    pub log: LogPoint,
    /// The reporter wants another sequencer, and signs nothing for the log until the cut is
    /// executed.
    pub doubt: bool,
}

/// What became of an entry handed in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Taken {
    /// It is held.
    Held,
    /// It is of another term or sequencer, in a cut already, or too far ahead for now.
    Ignored,
    /// The sequencer has signed this other entry at the position too. Of the two, the fixed one is
    /// held, or else the first.
    Twice(Digest),
}

/// What became of a vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Counted {
    /// No quorum yet. A vote of another term, of no member, for a final entry or too far ahead does
    /// not count at all.
    Open,
    /// Its voter has voted for this other entry in the same phase. The vote is not counted.
    Twice(Digest),
    /// q votes, or more. In the commit phase they prove that the entry is final.
    Quorum(LogCertificate),
}

/// What one replica knows of the log after the newest cut it has executed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Log {
    me: ReplicaIndex,
    size: usize,
    quorum: usize,
    liars: usize,
    cut: LogHead,
    /// One entry per position. From four replicas on another one takes its place if that turns out
    /// to be fixed.
    entries: BTreeMap<u64, Link>,
    /// Votes for entries that are not final. Each member has one per position and phase, so a liar
    /// cannot fill this.
    votes: BTreeMap<(u64, Phase, ReplicaIndex), (Digest, Signature)>,
    /// n ≥ 4: the newest entry known to be fixed.
    fixed: Option<LogCertificate>,
    /// The newest entry known to be final, held or not.
    last: LogPoint,
    /// The newest final entry that is held with all before it.
    ready: LogPoint,
    /// The newest entry that this replica has signed a commit vote for, or the end of the cut.
    committed: LogPoint,
    /// Whether this replica wants another sequencer, from its suspecting report until that cut is
    /// executed.
    suspects: bool,
    forked: bool,
}

impl Log {
    /// The log after a cut. After a restart the driver then hands in what is stored: the newest
    /// proof, entries and own votes by position, and the report of the open epoch
    /// ([`Log::resume`]).
    #[must_use]
    pub fn new(committee: &Committee, me: ReplicaIndex, cut: LogHead) -> Log {
        Log {
            me,
            size: committee.size(),
            quorum: committee.quorum(),
            liars: committee.liars(),
            cut,
            entries: BTreeMap::new(),
            votes: BTreeMap::new(),
            fixed: None,
            last: cut.end,
            ready: cut.end,
            committed: cut.end,
            suspects: false,
            forked: false,
        }
    }

    /// What the newest cut executed says.
    #[must_use]
    pub fn cut(&self) -> &LogHead {
        &self.cut
    }

    /// The committee's quorum, and how many liars it bears.
    pub(super) fn committee(&self) -> (usize, usize) {
        (self.quorum, self.liars)
    }

    /// Whether this replica signs the entries.
    #[must_use]
    pub fn is_sequencer(&self) -> bool {
        self.me == self.cut.sequencer
    }

    /// The newest entry known to be final; so is everything before it.
    #[must_use]
    pub fn last_final(&self) -> LogPoint {
        self.last
    }

    /// Operations may be run up to this entry: it is final and held, with all before it.
    #[must_use]
    pub fn ready(&self) -> LogPoint {
        self.ready
    }

    /// n ≥ 4: the newest quorum of prepare votes. Whoever lacks votes that a liar has sent to some
    /// only gets it as a whole.
    #[must_use]
    pub fn fixed(&self) -> Option<&LogCertificate> {
        self.fixed.as_ref()
    }

    /// More members are faulty than the committee bears. This replica signs nothing more for the
    /// log, nor a cut.
    #[must_use]
    pub fn is_forked(&self) -> bool {
        self.forked
    }

    /// The newest entry that is missing here of those up to `point`: to be asked for. `None` if all
    /// are held.
    #[must_use]
    pub fn missing(&self, point: LogPoint) -> Option<LogPoint> {
        let lowest = self.descend(point, self.ready.position);
        (self.held_at(lowest.position) != Some(lowest.entry)).then_some(lowest)
    }

    /// From which position on to ask for entries. Answers are short, so each request has to begin
    /// with an entry that can be taken in: at the first gap, or where a held entry is not the one
    /// known to be fixed. That knowledge spreads downwards, one entry at a time.
    #[must_use]
    pub fn first_missing(&self) -> u64 {
        let gap = (self.ready.position.saturating_add(1)..u64::MAX)
            .find(|position| !self.entries.contains_key(position));
        let known = [Some(self.last), self.fixed.as_ref().map(|certificate| certificate.point)];
        // A certificate can be older than the last cut. Its entry is gone then, and asking for it
        // again and again would bring no later one.
        let open = known.into_iter().flatten().filter(|point| point.position > self.ready.position);
        let replaced = open.filter_map(|point| self.missing(point));
        replaced.map(|point| point.position).chain(gap).min().unwrap_or_default()
    }

    /// Whether the log up to `point` is held and known to be fixed. Only such a point counts in a
    /// report.
    #[must_use]
    pub fn proves(&self, point: LogPoint) -> bool {
        self.missing(point).is_none() && self.fixed_at(point.position) == Some(point.entry)
    }

    /// Follows the chain down from `point` to a position, or to the first entry that is missing.
    fn descend(&self, mut point: LogPoint, position: u64) -> LogPoint {
        while point.position > position {
            let Some(link) = self.entries.get(&point.position).filter(|link| link.point == point)
            else {
                break;
            };
            point = link.previous();
        }
        point
    }

    fn held_at(&self, position: u64) -> Option<Digest> {
        if position == self.cut.end.position {
            return Some(self.cut.end.entry);
        }
        self.entries.get(&position).map(|link| link.point.entry)
    }

    /// The entry known to be fixed at a position: no other one can become final there in this term.
    fn fixed_at(&self, position: u64) -> Option<Digest> {
        // In a committee of three the sequencer's signature is enough.
        if self.liars == 0 || position <= self.ready.position {
            return self.held_at(position);
        }
        let tops = [Some(self.last), self.fixed.as_ref().map(|certificate| certificate.point)];
        let mut fixed = tops.into_iter().flatten().map(|top| self.descend(top, position));
        fixed.find(|point| point.position == position).map(|point| point.entry)
    }

    fn contradicts(&self, point: LogPoint) -> bool {
        self.fixed_at(point.position).is_some_and(|fixed| fixed != point.entry)
    }

    /// Whether entries and votes that a replica has signed at a position are taken in. Own ones
    /// always are: after a restart they tell what must never be signed again.
    fn is_open(&self, position: u64, signer: ReplicaIndex) -> bool {
        let fixed = self.fixed.as_ref().map_or(0, |certificate| certificate.point.position);
        let known = self.last.position.max(self.committed.position).max(fixed);
        // In a committee of three a suspecting replica has to accept what the others have made
        // final, though the proof of that may be lost.
        let open = if self.liars == 0 { UNCUT_MAX } else { OPEN_MAX };
        let highest =
            known.saturating_add(open).min(self.cut.end.position.saturating_add(UNCUT_MAX));
        position > self.cut.end.position && (position <= highest || signer == self.me)
    }

    /// Takes in an entry, this replica's own included.
    pub fn take(&mut self, link: Link) -> Taken {
        let LogPoint { position, entry } = link.point;
        let is_current = (link.term, link.sequencer) == (self.cut.term, self.cut.sequencer);
        if !is_current || !self.is_open(position, link.sequencer) {
            return Taken::Ignored;
        }
        let other = self.held_at(position).filter(|held| *held != entry);
        if other.is_none() || self.fixed_at(position) == Some(entry) {
            self.entries.insert(position, link);
            self.finish(self.last);
        }
        self.forked |= other.is_some() && self.liars == 0;
        other.map_or(Taken::Held, Taken::Twice)
    }

    /// The vote of the same replica, position and phase that came first.
    #[must_use]
    pub fn first_vote(&self, vote: &LogVote) -> Option<LogVote> {
        let (entry, signature) =
            *self.votes.get(&(vote.point.position, vote.phase, vote.replica))?;
        Some(LogVote { point: LogPoint { entry, ..vote.point }, signature, ..*vote })
    }

    /// Whether an entry is held.
    #[must_use]
    pub fn holds(&self, point: LogPoint) -> bool {
        self.held_at(point.position) == Some(point.entry)
    }

    /// The newest entry held, or the end of the cut.
    #[must_use]
    pub fn end(&self) -> LogPoint {
        self.entries.values().next_back().map_or(self.cut.end, |link| link.point)
    }

    /// Counts a vote, this replica's own included.
    pub fn count(&mut self, vote: &LogVote) -> Counted {
        let LogVote { committee, term, phase, point, replica, signature } = *vote;
        let is_member = usize::from(replica.0) < self.size;
        let is_current = term == self.cut.term || planted(Bug::CountLogVotesAcrossTerms);
        if !is_current || !is_member || !self.is_open(point.position, replica) {
            return Counted::Open;
        }
        if replica == self.me && phase == Phase::Commit && point.position > self.committed.position
        {
            self.committed = point;
        }
        if point.position <= self.last.position {
            return Counted::Open;
        }
        let (first, _) =
            *self.votes.entry((point.position, phase, replica)).or_insert((point.entry, signature));
        if first != point.entry {
            return Counted::Twice(first);
        }
        let slot = (point.position, phase, ReplicaIndex(0))
            ..=(point.position, phase, ReplicaIndex(u8::MAX));
        let votes = self.votes.range(slot);
        let votes = votes.filter(|(_, (entry, _))| {
            *entry == point.entry || planted(Bug::CountLogVotesAcrossTerms)
        });
        let votes: BTreeMap<_, _> =
            votes.map(|((_, _, voter), (_, signature))| (*voter, *signature)).collect();
        if votes.len() < self.quorum {
            return Counted::Open;
        }
        let votes = Bounded::truncated(votes.into_iter().collect());
        let certificate = LogCertificate { committee, term, point, phase, votes };
        self.prove(certificate.clone());
        Counted::Quorum(certificate)
    }

    /// Takes in q votes at once, however far ahead: honest replicas are among them.
    pub fn prove(&mut self, certificate: LogCertificate) {
        let point = certificate.point;
        if certificate.term != self.cut.term || point.position <= self.cut.end.position {
            return;
        }
        self.forked |= self.contradicts(point);
        if certificate.phase == Phase::Commit || planted(Bug::AnswerAtFixed) {
            self.finish(point);
        }
        let known = self.fixed.as_ref().map_or(0, |known| known.point.position);
        if certificate.phase == Phase::Prepare && point.position > known {
            self.fixed = Some(certificate);
        }
    }

    /// `point` is final, and so is all before it.
    fn finish(&mut self, point: LogPoint) {
        if point.position > self.last.position {
            self.last = point;
            self.votes.retain(|(position, _, _), _| *position > point.position);
        }
        if self.missing(self.last).is_none() {
            self.ready = self.last;
        }
    }

    /// The entry after which this replica may sign the next one, if it is the sequencer. It stores
    /// that entry with its own vote.
    #[must_use]
    pub fn next_entry(&self) -> Option<LogPoint> {
        let end = self.end();
        let has_room = end.position < self.last.position.saturating_add(OPEN_MAX)
            && end.position < self.cut.end.position.saturating_add(UNCUT_MAX);
        (self.is_sequencer() && has_room && self.may_sign()).then_some(end)
    }

    /// The next vote that this replica may sign. Once stored it goes to [`Log::count`]. A commit
    /// vote is stored together with [`Log::fixed`]: liars need not repeat the votes in it.
    #[must_use]
    pub fn next_vote(&self) -> Option<(Phase, LogPoint)> {
        if !self.may_sign() {
            return None;
        }
        let commit =
            self.entries.range(self.committed.position.saturating_add(1)..).map(|(_, link)| link);
        let prepare =
            self.entries.range(self.last.position.saturating_add(1)..).map(|(_, link)| link);
        let commit =
            commit.filter(|link| self.may_commit(link)).map(|link| (Phase::Commit, link.point));
        commit
            .chain(
                prepare
                    .filter(|link| self.may_prepare(link))
                    .map(|link| (Phase::Prepare, link.point)),
            )
            .next()
    }

    fn may_sign(&self) -> bool {
        (!self.suspects || planted(Bug::VoteWhileDoubting)) && !self.forked
    }

    /// Commit votes are for fixed entries, in order.
    fn may_commit(&self, link: &Link) -> bool {
        let is_next = link.previous().position == self.committed.position
            && self.missing(link.point).is_none();
        let is_behind =
            |proof: &LogCertificate| self.descend(proof.point, link.point.position) == link.point;
        (is_next || planted(Bug::VoteWithoutTheEntryBefore))
            && (self.liars == 0 || self.fixed.as_ref().is_some_and(is_behind))
    }

    /// The entry before must be one that this replica has prepared, or a fixed one: it leaves a
    /// chain only for a fixed entry.
    fn may_prepare(&self, link: &Link) -> bool {
        let prepared = |position| {
            self.votes.get(&(position, Phase::Prepare, self.me)).map(|(entry, _)| *entry)
        };
        let LogPoint { position, entry } = link.previous();
        let follows = prepared(position) == Some(entry) || self.fixed_at(position) == Some(entry);
        let is_next = follows && self.missing(link.point).is_none()
            || planted(Bug::VoteWithoutTheEntryBefore);
        self.liars > 0 && prepared(link.point.position).is_none() && is_next
    }

    /// What a report of the open epoch says. With `suspects`, this replica signs nothing for the
    /// log from now on until it has executed that epoch's cut, and all its later reports of the
    /// epoch suspect the sequencer too.
    pub fn report(&mut self, suspects: bool) -> LogReport {
        self.suspects = suspects || (self.suspects && !planted(Bug::ForgetDoubtInNextView));
        let held = self.entries.values().next_back().map(|link| link.point);
        let log = match held {
            _ if planted(Bug::ReportOnlyFinal) => self.last,
            Some(held) if planted(Bug::ReportAllHeld) => held,
            _ => self.committed,
        };
        LogReport { log, doubt: self.suspects }
    }

    /// After a restart: this replica has signed `report` in the open epoch.
    pub fn resume(&mut self, report: &LogReport) {
        self.suspects |= report.doubt && !planted(Bug::ForgetDoubtAtRestart);
    }

    /// A decided cut covers the log up to `end`: all of that is final.
    ///
    /// # Errors
    /// An entry that is not held here.
    pub fn cover(&mut self, end: LogPoint) -> Result<(), LogPoint> {
        self.forked |= self.contradicts(end);
        self.finish(end);
        if let Some(missing) = self.missing(end) {
            return Err(missing);
        }
        if self.ready.position < end.position {
            self.ready = end;
        }
        Ok(())
    }

    /// Goes on from a decided cut. It ends all suspicions.
    ///
    /// # Errors
    /// An entry of the cut that is not held here: nothing is executed until it has been asked for
    /// and taken in.
    pub fn execute(&mut self, cut: LogHead) -> Result<(), LogPoint> {
        self.cover(cut.end)?;
        if cut.term != self.cut.term {
            (self.entries, self.votes, self.fixed) = Default::default();
            (self.last, self.ready, self.committed) = (cut.end, cut.end, cut.end);
        }
        self.entries.retain(|position, _| *position > cut.end.position);
        if self.committed.position < cut.end.position {
            self.committed = cut.end;
        }
        self.suspects = false;
        self.cut = cut;
        Ok(())
    }
}
