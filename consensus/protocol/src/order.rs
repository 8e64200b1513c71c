//! The ordered log of operations on shared objects: one sequencer per shard, replaced by the epoch
//! cut (protocol.md 9).
//!
//! | file | holds |
//! | --- | --- |
//! | [`log`] | entries and votes: what this replica may sign, what is final |
//! | [`failover`] | when to suspect the sequencer, and what a cut decides about the log |
//! | [`shares`] | each payer's share of the budget |
//! | [`delays`] | which waiting the sequencer is to blame for |
//! | [`pool`] | operations that wait |
//! | [`load`] | what entries have used, and what waits: operations, deliveries, scheduled calls, upgrades |
//! | [`selection`] | which items go into the next entry |
//! | [`backlog`] | final entries that wait for the executor |
//! | [`gateway`] | clients' operations, and sending them again |
//! | [`member`] | making entries, voting, answering what has run |

pub mod backlog;
mod delays;
pub mod failover;
pub(crate) mod gateway;
mod load;
pub mod log;
pub(crate) mod member;
pub(crate) mod pool;
mod selection;
mod shares;

use crate::clocks::{Limit, Stamp};
use crate::context::{Cx, Identity, Timer};
use crate::effect::Token;
use crate::epoch::EpochState;
use crate::fetch::Missing;
use crate::ports::Column;
use crate::stored;
use crate::timeouts::Wait;
use backlog::Backlog;
use delays::Delays;
use failover::{Progress, suspects_from};
use load::entry_time;
use log::{Link, Log, LogReport};
use pool::Pool;
use shares::Shares;
use smt_types::evidence::TWO_ENTRIES;
use smt_types::log::{Entry, LogCertificate, LogVote};
use smt_types::message::{Ask, Message, NodeId};
use smt_types::{Epoch, LogHead, ReplicaIndex, SignedOperation};
use std::collections::BTreeMap;
use std::sync::Arc;

/// How often a replica looks after what waits, microseconds.
const LOOK_US: u64 = 25_000;

/// How long a position is looked for that only a client names, microseconds.
const AWAIT_US: u64 = 1_000_000;

/// When the sequencer looks for items again.
#[derive(Clone, Debug, Default)]
struct Pace {
    /// When it last made an entry.
    entry_at: u64,
    /// When the next one leaves at the latest, if it waits for those before.
    next_at: Option<u64>,
    /// When it last listed tasks.
    tasks_at: u64,
    /// When it last found too little in the buckets, unless operations have come since.
    held_at: Option<u64>,
    wake_at: u64,
}

/// All that one replica knows of the log and of operations on their way into it.
#[derive(Clone, Debug)]
pub(crate) struct Order {
    pub(crate) log: Log,
    /// The entries that the log holds beyond the newest cut.
    entries: BTreeMap<u64, Arc<Entry>>,
    backlog: Backlog,
    pool: Pool,
    shares: Shares,
    delays: Delays,
    /// The newest cut, and whether this replica voted, when it last looked for tasks that a cut has
    /// made due.
    watched: Option<(Epoch, bool)>,
    pace: Pace,
    /// Operations of this replica's clients that others have not been sent.
    fresh: Vec<SignedOperation>,
    /// Clients that wait for a confirmation which is not signed yet.
    confirming: Vec<Token>,
    /// The newest quorum of commit votes known.
    newest: Option<LogCertificate>,
    /// The newest vote of each other member.
    seen: BTreeMap<ReplicaIndex, LogVote>,
    /// When this replica executed the cut that appointed the sequencer, and when an entry last
    /// became final or ran here.
    appointed_at: u64,
    final_at: u64,
    /// Operations have come, and [`Timer::Order`] is due.
    is_flushing: bool,
    is_looking: bool,
    /// When the sequencer sends its open entries again, and how often it has.
    again: (u64, u32),
    /// A position that a client waits for, and until when it is looked for.
    awaited: (u64, u64),
}

impl Order {
    pub(crate) fn new(id: &Identity, now: u64) -> Order {
        Order {
            log: Log::new(&id.committee, id.node.replica, LogHead::default()),
            entries: BTreeMap::new(),
            backlog: Backlog::default(),
            pool: Pool::default(),
            shares: Shares::default(),
            delays: Delays::default(),
            watched: None,
            pace: Pace::default(),
            fresh: Vec::new(),
            confirming: Vec::new(),
            newest: None,
            seen: BTreeMap::new(),
            appointed_at: now,
            final_at: now,
            is_flushing: false,
            is_looking: false,
            again: (0, 0),
            awaited: (0, 0),
        }
    }

    /// After a start: goes on from the newest cut with what is stored of the log beyond it.
    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>, decided: Epoch) {
        // The log of a network that continues another one does not begin at 0.
        let start = LogHead {
            end: smt_types::LogPoint { position: cx.ledger.ran(), ..Default::default() },
            ..LogHead::default()
        };
        let cut = stored::decision(cx.reader, decided).map_or(start, |decision| decision.value.log);
        self.log = Log::new(&cx.id.committee, cx.me().replica, cut);
        if let Some(fixed) = stored::log_proof(cx.reader) {
            self.log.prove(fixed);
        }
        // An own vote makes room for the entries behind it.
        for entry in stored::entries_from(cx.reader, cut.term, cut.end.position.saturating_add(1)) {
            let link = Link::of(&entry.signed.header);
            self.log.take(link);
            if self.log.holds(link.point) {
                let header = &entry.signed.header;
                let limit = if self.log.is_sequencer() { Limit::Own } else { Limit::Merge };
                cx.clocks.merge_within(cx.now, limit, Stamp::new(header.lamport, header.dense));
                self.entries.insert(link.point.position, Arc::new(entry));
            }
            for vote in stored::log_votes(cx.reader, cut.term, link.point.position) {
                self.log.count(&vote);
            }
        }
        for report in stored::reports(cx.reader, Epoch(decided.0.saturating_add(1))) {
            self.log.resume(&LogReport { log: report.log, doubt: report.doubt });
        }
        self.look(cx);
    }

    /// The next committee has taken over. The closing cut has ended the term, and the new
    /// sequencer's time counts from now.
    pub(crate) fn begin_committee(&mut self, cx: &Cx<'_>) {
        self.log = Log::new(&cx.id.committee, cx.me().replica, *self.log.cut());
        self.seen.clear();
        self.appointed_at = cx.now;
    }

    /// Operations in the pool.
    pub(crate) fn pooled(&self) -> usize {
        self.pool.len()
    }

    /// Since when the oldest operation or task has waited that the sequencer could have listed.
    fn waiting_since(&self, cx: &Cx<'_>) -> Option<u64> {
        self.delays.waiting_since(self.pool.waiting_since(entry_time(cx)))
    }

    /// Whether this replica wants another sequencer now. After an announcement everybody does: the
    /// change holds from the end of a term on.
    pub(crate) fn suspects(&self, cx: &Cx<'_>, epoch: &EpochState) -> bool {
        let suspecting = epoch.reports.values().filter(|report| report.doubt).count();
        let Order { appointed_at, final_at, .. } = *self;
        let progress =
            Progress { appointed_at, final_at, waiting_since: self.waiting_since(cx), suspecting };
        let is_late = || {
            suspects_from(&self.log, &progress, cx.round_trip())
                .is_some_and(|from| from <= self.caught_up_at(cx))
        };
        // A sequencer that has signed two chains can keep one replica busy with replacing entries,
        // while the others see nothing wrong.
        let has_equivocated = cx.misbehaviour.contains(&(self.log.cut().sequencer, TWO_ENTRIES));
        epoch.announced.is_some() || has_equivocated || is_late()
    }

    /// What this replica lacks of the log: what the cut under way names, or what others may have
    /// while nothing goes on here.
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
        if is_behind || named.any(|point| !self.log.proves(point)) {
            missing.push((Ask::Log(self.log.cut().term, self.log.first_missing()), None));
        }
    }

    /// Answers a request for the log.
    pub(crate) fn answer(&self, cx: &mut Cx<'_>, from: NodeId, term: Epoch, position: u64) {
        let known =
            self.log.fixed().into_iter().chain(&self.newest).filter(|known| known.term == term);
        for certificate in known.cloned().collect::<Vec<_>>() {
            cx.send(from, Message::LogCertificate(Box::new(certificate)));
        }
        for entry in stored::answer_entries(cx.reader, term, position, cx.id.params.answer_bytes) {
            // This replica's vote may be what the asker lacks.
            let point = Link::of(&entry.signed.header).point;
            let votes = stored::log_votes(cx.reader, term, point.position);
            cx.send(from, Message::Entry(Box::new(entry), None));
            for vote in votes
                .into_iter()
                .filter(|vote| point.position > self.log.cut().end.position && vote.point == point)
            {
                cx.send(from, Message::LogVote(Box::new(vote)));
            }
        }
    }

    /// The newest vote and entry of a member that are known here.
    pub(crate) fn records_of(
        &self,
        asker: ReplicaIndex,
    ) -> (Option<LogVote>, Option<smt_types::log::SignedEntryHeader>) {
        let entry = self.entries.values().next_back().map(|entry| &entry.signed);
        let own = entry.filter(|signed| signed.header.sequencer == asker);
        (self.seen.get(&asker).copied(), own.cloned())
    }

    /// Has the next look at what waits soon.
    fn look(&mut self, cx: &mut Cx<'_>) {
        let is_open = self.log.end().position > self.log.last_final().position;
        let is_waiting = self.pool.len() > 0 || is_open || self.delays.has_tasks();
        if is_waiting && !self.is_looking {
            self.is_looking = true;
            cx.arm(LOOK_US, Timer::Look);
        }
    }
}

/// The row of an entry, as [`stored::entry`] reads it.
fn entry_row(entry: &Entry) -> crate::ports::Write {
    let header = &entry.signed.header;
    stored::put(Column::Entry, stored::log_key(header.position, header.term), entry)
}
