//! The safety rules of a shard's log (protocol.md 9). A `Log` tracks which entries one replica
//! holds, what the replica may sign next, and which entries are final.
//!
//! Each entry contains the digest of the previous entry, so the entries form a hash chain, and a
//! quorum for an entry also covers all earlier entries. An entry passes through two stages:
//!
//! 1. It is *fixed* once no other entry can become final at its position. In a triad the
//!    sequencer's signature is enough for that. A larger committee needs a quorum of prepare votes.
//! 2. It is final once it has a quorum of commit votes, or once a decided cut includes it.
//!
//! This module sees only positions, digests and votes. Its caller verifies signatures, stamps and
//! items, and signs, stores and sends the votes.
//!
//! The log accepts only entries and votes of the current term, whose sequencer is named by the
//! newest executed cut. When a cut replaces the sequencer, the entries that it does not include are
//! dropped.

use crate::planted::{Bug, planted};
use smt_types::cut::Phase;
use smt_types::log::{EntryHeader, LogCertificate, LogVote};
use smt_types::{Bounded, Committee, Digest, Epoch, LogHead, LogPoint, ReplicaIndex, Signature};
use std::collections::BTreeMap;

/// The maximum number of open entries: those that the sequencer has signed and that are not final
/// yet.
pub const OPEN_MAX: u64 = 8;

/// The maximum number of entries beyond the newest cut.
pub const UNCUT_MAX: u64 = 4_096;

/// The fields of an entry's header that place it in the chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Placement {
    /// The epoch whose cut appointed the sequencer.
    pub term: Epoch,
    /// The replica that has signed the entry.
    pub sequencer: ReplicaIndex,
    /// The entry's position and digest.
    pub point: LogPoint,
    /// The digest of the previous entry.
    pub before: Digest,
}

impl Placement {
    /// Extracts these fields from an entry's header.
    #[must_use]
    pub fn of(header: &EntryHeader) -> Placement {
        let EntryHeader { term, sequencer, position, before, .. } = *header;
        Placement { term, sequencer, point: LogPoint { position, entry: header.digest() }, before }
    }

    /// Returns the position and digest of the previous entry.
    #[must_use]
    pub fn previous(&self) -> LogPoint {
        LogPoint { position: self.point.position.saturating_sub(1), entry: self.before }
    }
}

/// The part of a replica's report for a cut that concerns the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LogReport {
    /// The newest entry that the reporter has signed a commit vote for, or the end of the last cut.
    pub log: LogPoint,
    /// Whether the reporter suspects the sequencer and wants it replaced. If so, the reporter signs
    /// nothing for the log until it has executed the cut.
    pub doubt: bool,
}

/// The result of passing an entry to the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Taken {
    /// The log now holds the entry.
    Held,
    /// The entry is of another term or sequencer, is in a cut already, or is too far ahead for now.
    Ignored,
    /// The sequencer has signed two entries at this position. The field is the digest of the entry
    /// that arrived first. The log keeps that entry, unless the new entry is known to be fixed.
    Twice(Digest),
}

/// The result of counting a vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Counted {
    /// There is no new quorum. This includes votes that do not count: those of another term or of a
    /// non-member, and those for an entry that is final or too far ahead.
    Open,
    /// The voter has already voted for a different entry at the same position and phase. The field
    /// is that entry's digest. The new vote is not counted.
    Twice(Digest),
    /// The entry has a quorum of votes. In the commit phase they prove that it is final.
    Quorum(LogCertificate),
}

/// What one replica knows of the log after the newest cut it has executed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Log {
    me: ReplicaIndex,
    size: usize,
    pub(super) quorum: usize,
    liars: usize,
    cut: LogHead,
    /// One entry per position. With four or more replicas, an entry is replaced if another one
    /// turns out to be fixed.
    entries: BTreeMap<u64, Placement>,
    /// The votes for entries that are not final. Each member has one per position and phase, so a
    /// Byzantine member cannot make this grow without bound.
    votes: BTreeMap<(u64, Phase, ReplicaIndex), (Digest, Signature)>,
    /// The prepare quorum of the newest entry known to be fixed. Triads do not use it.
    fixed: Option<LogCertificate>,
    /// The newest entry known to be final, whether or not this replica holds it.
    last: LogPoint,
    /// The end of the newest decided cut. `last` may be too far ahead to verify the chain from it.
    covered: LogPoint,
    /// The newest final entry that this replica holds together with all earlier ones.
    ready: LogPoint,
    /// The newest entry that this replica has signed a commit vote for, or the end of the cut.
    committed: LogPoint,
    suspects: bool,
    forked: bool,
}

impl Log {
    /// Creates the log as of a cut. After a restart, the caller then passes in what is stored: the
    /// newest prepare quorum, the entries and our votes in order of position, and our report for
    /// the next cut ([`Log::resume`]).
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
            covered: cut.end,
            ready: cut.end,
            committed: cut.end,
            suspects: false,
            forked: false,
        }
    }

    /// Returns the log's end, term and sequencer as of the newest executed cut.
    #[must_use]
    pub fn cut(&self) -> &LogHead {
        &self.cut
    }

    /// Returns whether this replica signs the entries.
    #[must_use]
    pub fn is_sequencer(&self) -> bool {
        self.me == self.cut.sequencer
    }

    /// Returns the newest entry known to be final.
    #[must_use]
    pub fn last_final(&self) -> LogPoint {
        self.last
    }

    /// Returns the entry up to which the log can be run: it is final, and this replica holds it and
    /// all earlier ones.
    #[must_use]
    pub fn ready(&self) -> LogPoint {
        self.ready
    }

    /// Returns the newest quorum of prepare votes, which a triad never has. Peers fetch it as a
    /// whole, because a Byzantine voter may have sent its vote to only some of them.
    #[must_use]
    pub fn fixed(&self) -> Option<&LogCertificate> {
        self.fixed.as_ref()
    }

    /// Returns whether the log has forked, which can happen only if more members are faulty than
    /// the committee tolerates. This replica then signs nothing more for the log or for a cut.
    #[must_use]
    pub fn is_forked(&self) -> bool {
        self.forked
    }

    /// Returns the newest entry up to `point` that this replica lacks and has to request, or `None`
    /// if it holds them all.
    #[must_use]
    pub fn missing(&self, point: LogPoint) -> Option<LogPoint> {
        let lowest = self.walk_back(point, self.ready.position);
        (self.held_at(lowest.position) != Some(lowest.entry)).then_some(lowest)
    }

    /// Returns the position from which to request entries from a peer.
    ///
    /// The peer's answer is limited in size, so it must begin with an entry that the log can
    /// accept. That is the [lacking](Log::lacking) one, unless an earlier position is empty.
    #[must_use]
    pub fn first_missing(&self) -> u64 {
        let gap = (self.ready.position.saturating_add(1)..u64::MAX)
            .find(|position| !self.entries.contains_key(position));
        self.lacking().map(|point| point.position).into_iter().chain(gap).min().unwrap_or_default()
    }

    /// Returns the lowest entry that is known to be fixed and that the log lacks, possibly because
    /// it holds a conflicting entry there.
    ///
    /// Conflicting entries are replaced from the newest backwards. Each replacement contains its
    /// predecessor's digest, which reveals whether the predecessor must be replaced too.
    #[must_use]
    pub fn lacking(&self) -> Option<LogPoint> {
        // Ignore a certificate that is older than the last cut. The log has dropped its entry, so
        // that entry would always seem to be missing. We would request it again and again, and
        // never get to the later entries.
        let open = self.anchors().filter(|point| point.position > self.ready.position);
        open.filter_map(|point| self.missing(point)).min()
    }

    /// Returns the entries that a quorum has vouched for, which fix all their predecessors too.
    fn anchors(&self) -> impl Iterator<Item = LogPoint> {
        let prepared = self.fixed.as_ref().map(|certificate| certificate.point);
        [self.covered, self.last].into_iter().chain(prepared)
    }

    /// Returns whether the entry at `point` is known to be fixed, even if the log lacks it.
    #[must_use]
    pub fn is_fixed(&self, point: LogPoint) -> bool {
        self.fixed_at(point.position) == Some(point.entry)
    }

    /// Returns whether this replica holds all entries up to `point` and knows that they are fixed.
    /// A report counts towards a cut only if its [`LogPoint`] passes this check.
    #[must_use]
    pub fn proves(&self, point: LogPoint) -> bool {
        self.missing(point).is_none() && self.is_fixed(point)
    }

    /// Follows the hash chain back from `point` to `position`, or to the first entry that the log
    /// lacks.
    fn walk_back(&self, mut point: LogPoint, position: u64) -> LogPoint {
        while point.position > position {
            let Some(placement) =
                self.entries.get(&point.position).filter(|placement| placement.point == point)
            else {
                break;
            };
            point = placement.previous();
        }
        point
    }

    /// Returns whether the committee is a triad. A triad tolerates crashes only, so it has no
    /// prepare phase.
    fn is_triad(&self) -> bool {
        self.liars == 0
    }

    /// Returns the digest of the entry that the log holds at `position`. The last entry of the
    /// newest cut counts as held.
    fn held_at(&self, position: u64) -> Option<Digest> {
        if position == self.cut.end.position {
            return Some(self.cut.end.entry);
        }
        self.entries.get(&position).map(|placement| placement.point.entry)
    }

    fn fixed_at(&self, position: u64) -> Option<Digest> {
        if self.is_triad() || position <= self.ready.position {
            return self.held_at(position);
        }
        let mut fixed = self.anchors().map(|anchor| self.walk_back(anchor, position));
        fixed.find(|point| point.position == position).map(|point| point.entry)
    }

    fn contradicts(&self, point: LogPoint) -> bool {
        self.fixed_at(point.position).is_some_and(|fixed| fixed != point.entry)
    }

    /// Returns whether the log accepts entries and votes that `signer` has signed at `position`.
    /// Our own are accepted however far ahead they are, because after a restart they tell us what
    /// we must never sign again.
    fn accepts_position(&self, position: u64, signer: ReplicaIndex) -> bool {
        let fixed = self.fixed.as_ref().map_or(0, |certificate| certificate.point.position);
        let known = self.last.position.max(self.committed.position).max(fixed);
        // A triad accepts entries further ahead. While this replica suspects the sequencer it does
        // not vote, but the other two may keep making entries final. It must accept those entries
        // even if the votes that prove them final have been lost.
        let open = if self.is_triad() { UNCUT_MAX } else { OPEN_MAX };
        let highest =
            known.saturating_add(open).min(self.cut.end.position.saturating_add(UNCUT_MAX));
        position > self.cut.end.position && (position <= highest || signer == self.me)
    }

    /// Adds an entry to the log, unless it is out of range or conflicts with an entry that the log
    /// keeps.
    pub fn take(&mut self, placement: Placement) -> Taken {
        let LogPoint { position, entry } = placement.point;
        let is_current =
            (placement.term, placement.sequencer) == (self.cut.term, self.cut.sequencer);
        if !is_current || !self.accepts_position(position, placement.sequencer) {
            return Taken::Ignored;
        }
        let other = self.held_at(position).filter(|held| *held != entry);
        if other.is_none() || self.is_fixed(placement.point) {
            self.entries.insert(position, placement);
            self.mark_final(self.last);
        }
        self.forked |= other.is_some() && self.is_triad();
        other.map_or(Taken::Held, Taken::Twice)
    }

    /// Returns the counted vote with the same voter, position and phase as `vote`. If the two
    /// differ, they are evidence of a double vote.
    #[must_use]
    pub fn first_vote(&self, vote: &LogVote) -> Option<LogVote> {
        let (entry, signature) =
            *self.votes.get(&(vote.point.position, vote.phase, vote.replica))?;
        Some(LogVote { point: LogPoint { entry, ..vote.point }, signature, ..*vote })
    }

    /// Returns whether the log holds the entry at `point`.
    #[must_use]
    pub fn holds(&self, point: LogPoint) -> bool {
        self.held_at(point.position) == Some(point.entry)
    }

    /// Returns the newest entry that the log holds, or the last entry of the newest cut if it holds
    /// none.
    #[must_use]
    pub fn end(&self) -> LogPoint {
        self.entries.values().next_back().map_or(self.cut.end, |placement| placement.point)
    }

    /// Counts a peer's vote or our own. If the entry then has a quorum, marks it as fixed or final,
    /// depending on the vote's phase.
    pub fn count(&mut self, vote: &LogVote) -> Counted {
        let LogVote { committee, term, phase, point, replica, signature } = *vote;
        let is_member = usize::from(replica.0) < self.size;
        if term != self.cut.term || !is_member || !self.accepts_position(point.position, replica) {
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
        let keys = (point.position, phase, ReplicaIndex(0))
            ..=(point.position, phase, ReplicaIndex(u8::MAX));
        let votes = self.votes.range(keys);
        let votes = votes.filter(|(_, (entry, _))| *entry == point.entry);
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

    /// Records a quorum of votes: prepare votes fix their entry, and commit votes make it final.
    /// Unlike a single vote, a quorum is accepted however far ahead it is, because honest replicas
    /// are among its signers.
    pub fn prove(&mut self, certificate: LogCertificate) {
        let point = certificate.point;
        if certificate.term != self.cut.term || point.position <= self.cut.end.position {
            return;
        }
        self.forked |= self.contradicts(point);
        if certificate.phase == Phase::Commit || planted(Bug::AnswerAtFixed) {
            self.mark_final(point);
        }
        let known = self.fixed.as_ref().map_or(0, |known| known.point.position);
        if certificate.phase == Phase::Prepare && point.position > known {
            self.fixed = Some(certificate);
        }
    }

    fn mark_final(&mut self, point: LogPoint) {
        if point.position > self.last.position {
            self.last = point;
            self.votes.retain(|(position, _, _), _| *position > point.position);
        }
        if self.missing(self.last).is_none() {
            self.ready = self.last;
        }
    }

    /// Returns the entry that the next one must extend, if this replica is the sequencer and may
    /// sign one now. The caller must store the new entry together with its own vote.
    #[must_use]
    pub fn next_entry(&self) -> Option<LogPoint> {
        let end = self.end();
        let has_room = end.position < self.last.position.saturating_add(OPEN_MAX)
            && end.position < self.cut.end.position.saturating_add(UNCUT_MAX);
        (self.is_sequencer() && has_room && self.may_sign()).then_some(end)
    }

    /// Returns the next vote that this replica may sign. The caller stores it and then passes it to
    /// [`Log::count`].
    ///
    /// A commit vote must be stored together with [`Log::fixed`], the quorum of prepare votes that
    /// justifies it. After a restart we might not get that quorum again, because its Byzantine
    /// members need not resend their votes.
    #[must_use]
    pub fn next_vote(&self) -> Option<(Phase, LogPoint)> {
        if !self.may_sign() {
            return None;
        }
        let commit = self
            .entries
            .range(self.committed.position.saturating_add(1)..)
            .map(|(_, placement)| placement);
        let prepare = self
            .entries
            .range(self.last.position.saturating_add(1)..)
            .map(|(_, placement)| placement);
        let commit = commit
            .filter(|placement| self.may_commit(placement))
            .map(|placement| (Phase::Commit, placement.point));
        commit
            .chain(
                prepare
                    .filter(|placement| self.may_prepare(placement))
                    .map(|placement| (Phase::Prepare, placement.point)),
            )
            .next()
    }

    /// Returns `false` after a fork, or while this replica suspects the sequencer (the rule
    /// "suspicion" in protocol.md).
    fn may_sign(&self) -> bool {
        (!self.suspects || planted(Bug::VoteWhileDoubting)) && !self.forked
    }

    /// Returns whether an entry may get our commit vote: it is fixed, and next in order (the rule
    /// "commit" in protocol.md).
    fn may_commit(&self, placement: &Placement) -> bool {
        let is_next = placement.previous().position == self.committed.position
            && self.missing(placement.point).is_none();
        let covers_entry = |proof: &LogCertificate| {
            self.walk_back(proof.point, placement.point.position) == placement.point
        };
        let is_fixed = || self.is_triad() || self.fixed.as_ref().is_some_and(covers_entry);
        is_next && is_fixed()
    }

    /// Returns whether this replica may sign a prepare vote for an entry (the rule "prepare" in
    /// protocol.md).
    ///
    /// It prepares at most one entry per position. The previous entry must either have our prepare
    /// vote or be fixed. So if the sequencer signs two conflicting chains, this replica switches to
    /// the other chain only after a quorum has voted for that chain.
    fn may_prepare(&self, placement: &Placement) -> bool {
        let prepared = |position| {
            self.votes.get(&(position, Phase::Prepare, self.me)).map(|(entry, _)| *entry)
        };
        let LogPoint { position, entry } = placement.previous();
        let extends_our_chain =
            prepared(position) == Some(entry) || self.fixed_at(position) == Some(entry);
        let is_next = extends_our_chain && self.missing(placement.point).is_none();
        let has_prepared = || prepared(placement.point.position).is_some();
        !self.is_triad() && !has_prepared() && is_next
    }

    /// Returns the log's part of our report for the next cut. If `suspects` is set, this replica
    /// signs nothing for the log until it has executed that cut, and all its later reports for that
    /// cut suspect the sequencer too.
    pub fn report(&mut self, suspects: bool) -> LogReport {
        self.suspects |= suspects;
        let held = self.entries.values().next_back().map(|placement| placement.point);
        let log = match held {
            _ if planted(Bug::ReportOnlyFinal) => self.last,
            Some(held) if planted(Bug::ReportAllHeld) => held,
            _ => self.committed,
        };
        LogReport { log, doubt: self.suspects }
    }

    /// Restores a suspicion after a restart. `report` is one that this replica has signed for the
    /// next cut.
    pub fn resume(&mut self, report: &LogReport) {
        self.suspects |= report.doubt;
    }

    /// Marks the log up to `end` as final, because a decided cut includes it.
    ///
    /// # Errors
    /// The newest entry up to `end` that this replica lacks.
    pub fn cover(&mut self, end: LogPoint) -> Result<(), LogPoint> {
        self.forked |= self.contradicts(end);
        self.covered = end;
        self.mark_final(end);
        if let Some(missing) = self.missing(end) {
            return Err(missing);
        }
        if self.ready.position < end.position {
            self.ready = end;
        }
        Ok(())
    }

    /// Updates the log for a cut that has been executed: drops the cut's entries, and clears our
    /// suspicion of the sequencer. If the cut begins a new term, all later entries and votes are
    /// dropped too.
    ///
    /// # Errors
    /// An entry of the cut that this replica lacks. The cut cannot be executed until that entry has
    /// been fetched.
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
