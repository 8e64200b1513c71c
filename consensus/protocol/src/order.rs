//! The ordered log of operations on shared objects (protocol.md 9).
//!
//! The sequencer signs numbered entries that list operations and *tasks* (deliveries, scheduled
//! calls and upgrade steps). The other members of the committee vote, and every replica runs the
//! [final](log) entries. A replica that [suspects](complaints) the sequencer of having failed
//! states that in its report for the next cut. The cut may then appoint another sequencer, which
//! begins a new term.
//!
//! The sequencer syncs an entry to disk before it sends it. So an operation waits for two syncs in
//! a row, the sequencer's and then a voter's. There are two reasons not to send the entry sooner:
//!
//! - The sequencer's vote travels with the entry, and a vote must be durable before it is sent.
//! - A replica detects a store that was restored from a backup when peers hold a record of its own
//!   that the store lacks. If entries were sent before the sync, an ordinary crash would look the
//!   same.

pub mod backlog;
mod complaints;
pub mod failover;
pub(crate) mod gateway;
mod invariants;
mod load;
pub mod log;
pub(crate) mod member;
pub(crate) mod mempool;
mod selection;
mod shares;

use crate::clocks::{Limit, Stamp};
use crate::context::{Cx, Identity, Timer};
use crate::effect::Token;
use crate::fetch::Missing;
use crate::planted::{Bug, planted};
use crate::stored;
use crate::timeouts::Wait;
use backlog::Backlog;
use complaints::Term;
use log::{Log, LogReport, Placement};
use mempool::Mempool;
use shares::{Line, Shares};
use smt_types::log::{Entry, Item, LogCertificate, LogVote};
use smt_types::message::{Ask, Message, NodeId};
use smt_types::{Epoch, LogHead, ReplicaIndex, SignedOperation};
use std::collections::BTreeMap;
use std::sync::Arc;

/// With at least this much budget left, in nanoseconds, an honest sequencer can afford any item.
const HEADROOM_NS: u64 = 500_000_000;

/// How long work may wait before members [complain](complaints), however busy the sequencer is.
/// Under overload a term lasts this long, and a new term can take 2 s on slow machines, so a
/// shorter time would cost over a tenth of the calls.
const WAIT_US_MAX: u64 = 25_000_000;

const WAITING_CHECK_US: u64 = 25_000;

/// How long a replica keeps requesting a log position that a client waits for, in microseconds. The
/// time is limited because nothing proves that the position exists.
const AWAIT_US: u64 = 1_000_000;

#[derive(Clone, Debug, Default)]
struct Pace {
    entry_at: u64,
    next_at: Option<u64>,
    tasks_at: u64,
    /// When the sequencer last found the budget too low for the next item.
    held_at: Option<u64>,
    /// When `Timer::Tasks` next wakes the sequencer, for a due task or a refilled budget.
    wake_at: u64,
}

#[derive(Clone, Debug)]
pub(crate) struct Order {
    pub(crate) log: Log,
    /// The entries after the newest cut, by position.
    entries: BTreeMap<u64, Arc<Entry>>,
    backlog: Backlog,
    mempool: Mempool,
    shares: Shares,
    term: Term,
    /// The first task of each [`Line`] that has tasks due, with the time since which the line has
    /// waited for one of them to run.
    tasks: BTreeMap<Line, (u64, Item)>,
    /// The epoch of the newest cut, and whether this replica was voting, at the last check for due
    /// tasks.
    tasks_checked_for: Option<(Epoch, bool)>,
    /// The epoch and the log position of the ledger at the last check for objects that have closed
    /// or opened. Only a cut or an entry can change that.
    objects_checked_for: Option<(Epoch, u64)>,
    pace: Pace,
    /// The operations of this replica's clients that have not been sent to peers yet.
    fresh: Vec<SignedOperation>,
    /// The clients that wait for a confirmed read. This replica has yet to sign the
    /// [confirmation](gateway) for them.
    confirming: Vec<Token>,
    /// The newest quorum of commit votes known.
    newest: Option<LogCertificate>,
    /// The newest vote of each other member.
    seen: BTreeMap<ReplicaIndex, LogVote>,
    /// When an entry last became final or ran here.
    final_at: u64,
    is_flushing: bool,
    is_waiting_check_armed: bool,
    /// When the sequencer next retransmits its entries that are not final, and how often it has
    /// done so.
    resend: (u64, u32),
    /// A log position that a client waits for, and the time until which it is requested from peers.
    awaited: (u64, u64),
}

impl Order {
    pub(crate) fn new(id: &Identity, now: u64) -> Order {
        Order {
            log: Log::new(&id.committee, id.node.replica, LogHead::first(&id.committee)),
            entries: BTreeMap::new(),
            backlog: Backlog::default(),
            mempool: Mempool::default(),
            shares: Shares::default(),
            term: Term::default(),
            tasks: BTreeMap::new(),
            tasks_checked_for: None,
            objects_checked_for: None,
            pace: Pace::default(),
            fresh: Vec::new(),
            confirming: Vec::new(),
            newest: None,
            seen: BTreeMap::new(),
            final_at: now,
            is_flushing: false,
            is_waiting_check_armed: false,
            resend: (0, 0),
            awaited: (0, 0),
        }
    }

    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>, decided: Epoch) {
        // The log does not begin at position 0 if this network continues an earlier one.
        let start = LogHead {
            end: smt_types::LogPoint { position: cx.ledger.ran(), ..Default::default() },
            ..LogHead::first(&cx.id.committee)
        };
        let cut = stored::decision(cx.reader, decided).map_or(start, |decision| decision.value.log);
        self.log = Log::new(&cx.id.committee, cx.me().replica, cut);
        if let Some(fixed) = stored::LOG_PROOF.get(cx.reader, ()) {
            self.log.prove(fixed);
        }
        // Count our stored votes right after adding each entry. The log accepts only entries that
        // are near the newest one voted for, so it would refuse the later entries if all votes came
        // last.
        for entry in stored::entries_from(cx.reader, cut.term, cut.end.position.saturating_add(1)) {
            let placement = Placement::of(&entry.signed.header);
            self.log.take(placement);
            if self.log.holds(placement.point) {
                let header = &entry.signed.header;
                // A stamp that we have issued ourselves may be further ahead of the wall clock.
                let limit = if self.log.is_sequencer() { Limit::Own } else { Limit::Merge };
                cx.clocks.merge_within(cx.now, limit, Stamp::new(header.lamport, header.dense));
                self.entries.insert(placement.point.position, Arc::new(entry));
            }
            for vote in stored::log_votes(cx.reader, cut.term, placement.point.position) {
                self.log.count(&vote);
            }
        }
        // If we have reported a suspicion for the next cut, we must still sign nothing for the log.
        for report in stored::reports(cx.reader, Epoch(decided.0.saturating_add(1))) {
            self.log.resume(&LogReport { log: report.log, doubt: report.doubt });
        }
        self.arm_waiting_check_timer(cx);
    }

    pub(crate) fn begin_committee(&mut self, cx: &Cx<'_>) {
        self.log = Log::new(&cx.id.committee, cx.me().replica, *self.log.cut());
        self.seen.clear();
        self.term = Term::begin(cx);
    }

    pub(crate) fn mempool_len(&self) -> usize {
        self.mempool.len()
    }

    /// Appends requests for log entries to `missing` if the cut (`named`) or a client needs them,
    /// or if peers seem to be ahead of us.
    pub(crate) fn missing(
        &self,
        cx: &Cx<'_>,
        mut named: impl Iterator<Item = smt_types::LogPoint>,
        missing: &mut Vec<Missing>,
    ) {
        let (ready, last) = (self.log.ready(), self.log.last_final());
        let is_open = self.waiting_since(cx).is_some() || self.log.end().position > last.position;
        let is_idle =
            self.caught_up_at(cx) >= self.final_at.saturating_add(cx.wait_us(Wait::Resend));
        let is_stalled = is_open && is_idle && !self.log.is_sequencer();
        let is_awaited = self.awaited.0 > ready.position && cx.now < self.awaited.1;
        let has_room = || !self.is_running() || !self.is_full(cx);
        let is_behind = (is_stalled || is_awaited || !self.log.proves(last)) && has_room();
        let (term, is_needed) = (self.log.cut().term, named.any(|point| !self.log.proves(point)));
        if is_behind || is_needed {
            missing.push((Ask::Log(term, self.log.first_missing()), None));
        }
        // Conflicting entries may fill our positions or our memory, so also fetch backwards from
        // what a quorum has vouched for (the rule "by-digest" in protocol.md).
        if is_needed
            && has_room()
            && !planted(Bug::FetchOnlyForwards)
            && let Some(last) = self.log.lacking()
        {
            // Choose the peer by the clock. Each answer leads to a new request, so a Byzantine peer
            // that was always asked first could send us one entry at a time.
            let turn = cx.now.checked_div(cx.wait_us(Wait::Answer)).unwrap_or(0);
            let seat = turn.checked_rem(cx.id.committee.size() as u64).unwrap_or(0);
            let ask = Ask::LogBack { term, after: ready.position, last };
            missing.push((ask, u8::try_from(seat).ok().map(ReplicaIndex)));
        }
    }

    pub(crate) fn answer(&self, cx: &mut Cx<'_>, from: NodeId, term: Epoch, position: u64) {
        let known =
            self.log.fixed().into_iter().chain(&self.newest).filter(|known| known.term == term);
        for certificate in known.cloned().collect::<Vec<_>>() {
            cx.send(from, Message::LogCertificate(Box::new(certificate)));
        }
        for entry in stored::answer_entries(cx.reader, term, position, cx.id.params.answer_bytes) {
            let point = Placement::of(&entry.signed.header).point;
            cx.send(from, Message::Entry(Box::new(entry), None));
            // Our vote may be the one that the requester lacks, but an entry in a cut needs none.
            if point.position <= self.log.cut().end.position {
                continue;
            }
            let votes = stored::log_votes(cx.reader, term, point.position);
            for vote in votes.into_iter().filter(|vote| vote.point == point) {
                cx.send(from, Message::LogVote(Box::new(vote)));
            }
        }
    }

    /// Returns the newest known vote and entry that `asker` has signed.
    pub(crate) fn records_of(
        &self,
        asker: ReplicaIndex,
    ) -> (Option<LogVote>, Option<smt_types::log::SignedEntryHeader>) {
        let entry = self.entries.values().next_back().map(|entry| &entry.signed);
        let own = entry.filter(|signed| signed.header.sequencer == asker);
        (self.seen.get(&asker).copied(), own.cloned())
    }

    fn arm_waiting_check_timer(&mut self, cx: &mut Cx<'_>) {
        let is_open = self.log.end().position > self.log.last_final().position;
        let is_waiting = self.mempool.len() > 0 || is_open || !self.tasks.is_empty();
        if (is_waiting || self.is_disputed(cx)) && !self.is_waiting_check_armed {
            self.is_waiting_check_armed = true;
            cx.arm(WAITING_CHECK_US, Timer::WaitingCheck);
        }
    }
}

fn entry_row(entry: &Entry) -> crate::ports::Write {
    let header = &entry.signed.header;
    stored::ENTRIES.put((header.position, header.term), entry)
}
