//! Plans the requests with which a replica that is far behind fetches its shard's state from its
//! peers. The plan uses no clock, network or disk.
//!
//! A peer [holds](super::serve) the state of only one cut at a time. The plan has four stages:
//!
//! 1. **Survey**: ask all replicas of the shard for their status, a [`Standing`]. If the shard is
//!    within the replica's reach, stop here, because the replica can catch up cut by cut.
//! 2. **Book**: ask all replicas to hold the same future cut, so that several offer the same state.
//!    If that cut never comes, they hold their newest cut. This stage is skipped if enough replicas
//!    already hold the same recent cut.
//! 3. **Manifest**: fetch the cut's [`Manifest`](smt_ledger::snapshot::Manifest), which contains
//!    its signed header.
//! 4. **Fetch**: fetch the accounts and objects in chunks, spread over all replicas that hold the
//!    cut. If no replica holds the cut any more, start again at stage 1.
//!
//! Accounts and objects are in two tries. Each trie's key space is split into ranges, which are
//! fetched in parallel. A range is read from left to right with one request at a time, and each
//! answer tells where the next chunk starts.
//!
//! A manifest can be signed by a committee that this replica does not know yet, in which case its
//! sender is asked for hand-overs. If a hand-over shows that the committee of the state being
//! fetched has been replaced, that state is abandoned, unless it is the committee's last.
//!
//! Up to `liars()` replicas of the committee can be Byzantine. The plan guards against them in
//! three ways:
//!
//! - They can lie about their status. So the most extreme claims are disregarded, and only a
//!   verified header makes the plan report that a state is needed. That matters because the
//!   replica stops voting while it fetches a state.
//! - They can send invalid data. A replica that does so is never asked again.
//! - They can send valid chunks slowly. So the fastest replica gets the next request, and a cut
//!   that only a few slow replicas hold is abandoned.

use super::wire::{Answer, Ask, Standing};
use smt_ledger::snapshot::{Coverage, SnapshotError, StateChunk, Tree};
use smt_trie::KeyPath;
use smt_types::message::{self, Message, NodeId};
use smt_types::{Bounded, Checker, Epoch, Succession};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// If peers already hold a cut that is at most this many epochs old, it is fetched without booking
/// a newer cut. The older the cut, the more epochs the replica has to execute afterwards.
const FRESH_EPOCHS: u64 = 48;
/// How many epochs ahead a cut is booked, so that the request reaches all replicas before they
/// decide it.
const BOOKED_AHEAD: u64 = 2;
/// The same after a booking has come too late, as it can with short epochs or distant replicas.
const REBOOKED_AHEAD: u64 = 8;

/// A time or duration in milliseconds.
pub type Time = u64;
const POLL_INTERVAL: Time = 100;
/// How long to wait for the other replicas once the first has answered or holds the booked cut. It
/// is also the interval between status requests in the fetch stage.
const GRACE: Time = 700;
const BOOKING_TIMEOUT: Time = 20_000;
/// The initial backoff for a replica that did not answer. It doubles with each failure, up to
/// sixteen times this.
const BACKOFF_MIN: Time = 500;

const ASKS_PER_PEER: usize = 2;
/// The number of key trits that select a range. Three trits split each trie into 27 ranges.
const RANGE_TRITS: u8 = 3;

/// The length of the window over which the fetch's speed is measured.
const WINDOW: Time = 20_000;
/// The fetch counts as too slow if fewer new bytes than this arrive in one window.
const WINDOW_BYTES_MIN: usize = 4 << 20;

/// Why a request has no answer.
pub type RequestFailure = String;

/// An event for the caller.
#[derive(Debug)]
pub enum Event {
    /// The replica can catch up cut by cut.
    Near,
    /// The state must be fetched: a verified header proves a cut that the replica cannot reach by
    /// itself.
    Far,
    /// The manifest of a cut has arrived, and its chunks are being fetched. Any chunks from before
    /// this event are obsolete.
    Began,
    /// A verified chunk.
    Chunk(StateChunk),
    /// All chunks have arrived.
    Complete,
    /// A replica has sent invalid data and is not asked again.
    Dropped(NodeId, String),
    /// The state is certified, but has rules that this release does not support.
    Unusable(SnapshotError),
}

#[derive(Debug, Default)]
struct Peer {
    is_connected: bool,
    standing: Option<Standing>,
    polled_at: Option<Time>,
    requests: usize,
    failures: u32,
    /// How often the peer's cut was chosen although all replicas that held it could be Byzantine.
    turns: u32,
    paused_until: Time,
    speed: Option<u64>,
    is_excluded: bool,
    /// Whether the peer has referred to an unknown committee, and so should be asked for
    /// hand-overs.
    knows_more: bool,
}

impl Peer {
    fn fail(&mut self, now: Time) {
        self.paused_until =
            now.saturating_add(BACKOFF_MIN.saturating_mul(1 << self.failures.min(4)));
        self.failures = self.failures.saturating_add(1);
        self.speed = Some(self.speed.unwrap_or(0) / 8);
    }

    fn is_available(&self, now: Time) -> bool {
        self.is_connected && !self.is_excluded && self.paused_until <= now
    }

    fn holds(&self, epoch: Epoch) -> bool {
        self.standing.is_some_and(|standing| standing.held == Some(epoch))
    }

    /// Returns the peer's last reported status. While we back off from the peer, its held cut is
    /// left out, so that the plan does not choose a cut that the peer fails to deliver.
    fn effective_standing(&self, now: Time) -> Option<Standing> {
        let held = |standing: Standing| standing.held.filter(|_| self.paused_until <= now);
        self.standing.map(|standing| Standing { held: held(standing), ..standing })
    }
}

#[derive(Debug)]
enum Stage {
    /// Asking all replicas for their status. The value is the time of the first answer.
    Survey(Option<Time>),
    /// Waiting for replicas to hold a cut. The values are the first booked epoch, the time of that
    /// booking, and the time at which a replica first held the cut.
    Book(Epoch, Time, Option<Time>),
    Manifest(Epoch),
    Fetch,
    Done,
}

/// The state machine that fetches one state.
pub struct Plan<'a> {
    own: Epoch,
    reach: Option<u64>,
    succession: Succession,
    checker: &'a dyn Checker,
    peers: BTreeMap<NodeId, Peer>,
    stage: Stage,
    /// The epoch that the booking stage asks for.
    booked: Epoch,
    coverage: Option<Coverage>,
    /// The ranges with a request in flight, each with the requested path and the time of the
    /// request.
    ranges: BTreeMap<(Tree, u8), (KeyPath, Time)>,
    /// The start of the current speed window, and the new bytes received since then.
    window: (Time, usize),
}

impl<'a> Plan<'a> {
    /// Creates the plan for a replica whose newest cut is `own`. It fetches no state if peers have
    /// the next cut and are at most `reach` epochs ahead, and always fetches one without a `reach`.
    /// `coverage` resumes a partly fetched state from an earlier run.
    #[must_use]
    pub fn new(
        own: Epoch,
        reach: Option<u64>,
        succession: Succession,
        checker: &'a dyn Checker,
        coverage: Option<Coverage>,
    ) -> Plan<'a> {
        let (peers, ranges) = (BTreeMap::new(), BTreeMap::new());
        Plan {
            own,
            reach,
            succession,
            checker,
            peers,
            stage: Stage::Survey(None),
            booked: own,
            coverage,
            ranges,
            window: (0, 0),
        }
    }

    /// Records that exactly the replicas in `nodes` are connected.
    pub fn connected(&mut self, nodes: &[NodeId]) {
        for node in nodes {
            self.peers.entry(*node).or_default();
        }
        for (node, peer) in &mut self.peers {
            peer.is_connected = nodes.contains(node);
        }
    }

    /// Returns the shard's committees, as far as they are known.
    #[must_use]
    pub fn succession(&self) -> &Succession {
        &self.succession
    }

    /// Adopts the node's record of the shard's committees if it is newer than the plan's.
    pub fn learn(&mut self, succession: &Succession) {
        if succession.newest().since() > self.succession.newest().since() {
            self.succession = succession.clone();
            self.drop_closed();
        }
    }

    /// Returns whether the committee of `epoch` was replaced at a later epoch. The state of `epoch`
    /// is then unusable, because only the last state of a replaced committee is accepted.
    fn is_closed(&self, epoch: Epoch) -> bool {
        self.succession
            .hand_over_after(epoch)
            .is_some_and(|hand_over| hand_over.header.epoch > epoch)
    }

    /// Discards the partly fetched state and starts over if the state's committee has been
    /// replaced. The exception is the committee's last state, whose header is the one in the
    /// hand-over.
    fn drop_closed(&mut self) {
        let is_superseded = |coverage: &Coverage| {
            let header = &coverage.manifest().opening.certified.header;
            self.succession
                .hand_over_after(header.epoch)
                .is_some_and(|hand_over| hand_over.header != *header)
        };
        if self.coverage.as_ref().is_some_and(is_superseded) {
            (self.coverage, self.stage) = (None, Stage::Survey(None));
        }
    }

    /// Returns the manifest and the progress of the state being fetched.
    #[must_use]
    pub fn coverage(&self) -> Option<&Coverage> {
        self.coverage.as_ref()
    }

    /// Consumes the plan and returns the coverage, which is complete after [`Event::Complete`].
    #[must_use]
    pub fn into_coverage(self) -> Option<Coverage> {
        self.coverage
    }

    /// Returns the usable replicas that hold the cut being fetched.
    #[must_use]
    pub fn sources(&self) -> Vec<NodeId> {
        let Some(epoch) = self.coverage.as_ref().map(epoch_of) else { return Vec::new() };
        self.usable().filter(|(_, peer)| peer.holds(epoch)).map(|(node, _)| *node).collect()
    }

    /// Returns the connected replicas that have sent nothing invalid, fastest first. Untried
    /// replicas count as the fastest.
    fn ranked(&self) -> Vec<NodeId> {
        let mut peers: Vec<_> = self.usable().collect();
        peers.sort_by_key(|(_, peer)| Reverse(peer.speed.unwrap_or(u64::MAX)));
        peers.into_iter().map(|(node, _)| *node).collect()
    }

    fn usable(&self) -> impl Iterator<Item = (&NodeId, &Peer)> {
        self.peers.iter().filter(|(_, peer)| peer.is_connected && !peer.is_excluded)
    }

    /// Returns the requests to send now, and goes back to the survey if the current stage is stuck.
    /// The caller must report the outcome of each request with [`Plan::answered`].
    pub fn next(&mut self, now: Time) -> Vec<(NodeId, Ask)> {
        if let Some((node, peer)) = self.peers.iter_mut().find(|(_, peer)| peer.knows_more) {
            (peer.knows_more, peer.requests) = (false, peer.requests.saturating_add(1));
            let newest = self.succession.newest();
            let known = Bounded::truncated(vec![(newest.shard(), newest.since())]);
            return vec![(*node, Ask::Follow(message::Ask::HandOvers(known)))];
        }
        match self.stage {
            Stage::Done => Vec::new(),
            Stage::Survey(_) => self.ask_all(now, &Ask::Standing),
            Stage::Book(_, since, _) => {
                if now >= since.saturating_add(BOOKING_TIMEOUT) {
                    self.stage = Stage::Survey(None);
                }
                self.ask_all(now, &Ask::Hold(self.booked))
            }
            Stage::Manifest(epoch) => {
                let free = self.peers.iter_mut().find(|(_, peer)| {
                    peer.is_available(now) && peer.holds(epoch) && peer.requests == 0
                });
                if let Some((node, peer)) = free {
                    peer.requests = 1;
                    return vec![(*node, Ask::Manifest(epoch))];
                }
                // Go back to the first stage if no request is pending and we are backing off from
                // every source of the cut.
                if !self
                    .peers
                    .values()
                    .any(|peer| peer.requests > 0 || (peer.is_available(now) && peer.holds(epoch)))
                {
                    self.stage = Stage::Survey(None);
                }
                Vec::new()
            }
            Stage::Fetch => {
                if self.abandon_if_slow(now) {
                    Vec::new()
                } else {
                    self.ask_chunks(now)
                }
            }
        }
    }

    fn ask_all(&mut self, now: Time, ask: &Ask) -> Vec<(NodeId, Ask)> {
        let mut requests = Vec::new();
        for (node, peer) in
            self.peers.iter_mut().filter(|(_, peer)| peer.is_available(now) && peer.requests == 0)
        {
            if peer.polled_at.is_none_or(|at| now >= at.saturating_add(POLL_INTERVAL)) {
                (peer.requests, peer.polled_at) = (1, Some(now));
                requests.push((*node, ask.clone()));
            }
        }
        requests
    }

    fn begin_fetch(&mut self, now: Time) {
        (self.stage, self.window) = (Stage::Fetch, (now, 0));
    }

    /// Returns whether to abandon the cut. It is abandoned if it arrives too slowly, all replicas
    /// that hold it could be Byzantine, and other replicas are available. We then also back off
    /// from those sources.
    fn abandon_if_slow(&mut self, now: Time) -> bool {
        let (since, bytes) = self.window;
        if now < since.saturating_add(WINDOW) {
            return false;
        }
        self.window = (now, 0);
        let sources = self.sources();
        let are_few = sources.len() <= self.succession.newest().liars().max(1)
            && sources.len() < self.usable().count();
        let gives_up = are_few && bytes < WINDOW_BYTES_MIN;
        for (node, peer) in &mut self.peers {
            peer.speed = None;
            if gives_up && sources.contains(node) {
                peer.paused_until = now.saturating_add(BOOKING_TIMEOUT);
            }
        }
        if gives_up {
            self.stage = Stage::Survey(None);
        }
        gives_up
    }

    fn ask_chunks(&mut self, now: Time) -> Vec<(NodeId, Ask)> {
        let Some(coverage) = &self.coverage else { return Vec::new() };
        let (epoch, ranked) = (epoch_of(coverage), self.ranked());
        let mut requests = Vec::new();
        let ranges = (0..3u8.pow(u32::from(RANGE_TRITS)))
            .flat_map(|range| Tree::ALL.map(|tree| (tree, range)));
        let mut ranges = ranges
            .filter(|range| !self.ranges.contains_key(range))
            .filter_map(|(tree, range)| Some((tree, range, missing_in(coverage, tree, range)?)));
        let mut given = Vec::new();
        // Assign ranges round-robin, to spread the load.
        for node in (0..ASKS_PER_PEER).flat_map(|_| &ranked) {
            if let Some(peer) = self.peers.get_mut(node)
                && peer.is_available(now)
                && peer.holds(epoch)
                && peer.requests < ASKS_PER_PEER
                && let Some((tree, range, path)) = ranges.next()
            {
                peer.requests = peer.requests.saturating_add(1);
                given.push(((tree, range), (path, now)));
                requests.push((*node, Ask::chunk(epoch, tree, &path)));
            }
        }
        self.ranges.extend(given);
        // Poll the other replicas, because they may hold the cut by now.
        let mut others = Vec::new();
        for (node, peer) in
            self.peers.iter_mut().filter(|(_, peer)| peer.is_available(now) && !peer.holds(epoch))
        {
            if peer.requests == 0 && peer.polled_at.is_none_or(|at| now >= at.saturating_add(GRACE))
            {
                (peer.requests, peer.polled_at) = (1, Some(now));
                others.push((*node, Ask::Standing));
            }
        }
        if self.ranges.is_empty() && self.sources().is_empty() {
            // No replica holds the cut. Keep the chunks so far, because a replica that we are
            // backing off from could still hold it.
            self.stage = Stage::Survey(None);
        }
        requests.append(&mut others);
        requests
    }

    /// Handles the outcome of the request `ask` to the replica `from`, and returns the resulting
    /// events. Manifests, chunks and hand-overs are verified. The plan backs off from a replica
    /// that fails to deliver, and excludes a replica that sends invalid data.
    pub fn answered(
        &mut self,
        now: Time,
        from: NodeId,
        ask: &Ask,
        outcome: Result<Answer, RequestFailure>,
    ) -> Vec<Event> {
        let Some(peer) = self.peers.get_mut(&from) else { return Vec::new() };
        peer.requests = peer.requests.saturating_sub(1);
        let is_answered = |(of, _): &(Tree, u8), (asked, _): &mut (KeyPath, Time)| {
            matches!(
                ask,
                Ask::Chunk(_, tree, path) if of == tree && asked.to_bytes() == *path
            )
        };
        let asked_at =
            self.ranges.extract_if(.., is_answered).last().map_or(now, |(_, (_, since))| since);
        if peer.is_excluded {
            return Vec::new();
        }
        let answer = match outcome {
            Ok(answer) => answer,
            Err(_) => {
                peer.fail(now);
                return Vec::new();
            }
        };
        match (ask, answer) {
            (Ask::Standing | Ask::Hold(_), Answer::Standing(standing)) => {
                peer.standing = Some(standing);
                self.advance_stage(now)
            }
            (Ask::Manifest(epoch), Answer::Manifest(manifest)) => {
                let is_asked = manifest.opening.certified.header.epoch == *epoch;
                let is_awaited =
                    matches!(self.stage, Stage::Manifest(awaited) if awaited == *epoch);
                match manifest.verify(&self.succession, self.checker) {
                    // Several replicas may have been asked for the manifest. A late answer must not
                    // discard the chunks that have arrived since the first one.
                    Ok(()) if is_asked && !is_awaited => Vec::new(),
                    Ok(()) if is_asked => {
                        peer.failures = 0;
                        self.coverage = Some(Coverage::new(*manifest));
                        self.begin_fetch(now);
                        let mut events = vec![Event::Far, Event::Began];
                        events.extend(self.completion());
                        events
                    }
                    Ok(()) => self.exclude_peer(
                        from,
                        "a snapshot of another epoch than requested".to_owned(),
                    ),
                    // The manifest's committee is not known here yet, or has been replaced. The
                    // peer may be honest in both cases.
                    Err(error @ (SnapshotError::Unknown(_) | SnapshotError::Closed(_))) => {
                        peer.fail(now);
                        peer.knows_more = matches!(error, SnapshotError::Unknown(_));
                        Vec::new()
                    }
                    Err(error @ SnapshotError::Rules(_)) => vec![Event::Unusable(error)],
                    Err(error) => self.exclude_peer(from, error.to_string()),
                }
            }
            (Ask::Chunk(epoch, tree, path), Answer::Chunk(chunk)) => {
                let asked = KeyPath::from_bytes(path).map(|path| (*tree, path));
                let Some(coverage) =
                    self.coverage.as_mut().filter(|coverage| epoch_of(coverage) == *epoch)
                else {
                    return Vec::new();
                };
                // `fresh` counts only the chunk's new bytes.
                match coverage.take(&chunk, asked).map(|fresh| fresh.bytes()) {
                    Ok(fresh) => {
                        let bytes = u64::try_from(chunk.bytes()).unwrap_or(u64::MAX);
                        peer.speed = bytes
                            .saturating_mul(1_000)
                            .checked_div(now.saturating_sub(asked_at).max(1));
                        peer.failures = 0;
                        self.window.1 = self.window.1.saturating_add(fresh);
                        let mut events = vec![Event::Chunk(chunk)];
                        events.extend(self.completion());
                        events
                    }
                    Err(error) => self.exclude_peer(from, error.to_string()),
                }
            }
            (Ask::Follow(_), Answer::Messages(messages)) => {
                for message in messages {
                    if let Message::HandOver(hand_over) = message
                        && hand_over.header.is_of(self.succession.newest())
                        && let Err(error) = self.succession.push(&hand_over, self.checker)
                    {
                        self.drop_closed();
                        return self.exclude_peer(from, error.to_string());
                    }
                }
                self.drop_closed();
                Vec::new()
            }
            (Ask::Manifest(_), Answer::Gone) => {
                // The header may still lack signatures, or the replica may have released the cut or
                // never held it. Back off, and ask others in the meantime.
                peer.fail(now);
                Vec::new()
            }
            (Ask::Chunk(..), Answer::Gone) => {
                peer.standing = None;
                peer.fail(now);
                Vec::new()
            }
            _ => self.exclude_peer(from, "an answer to another request".to_owned()),
        }
    }

    fn exclude_peer(&mut self, node: NodeId, why: String) -> Vec<Event> {
        if let Some(peer) = self.peers.get_mut(&node) {
            peer.is_excluded = true;
        }
        vec![Event::Dropped(node, why)]
    }

    fn completion(&mut self) -> Option<Event> {
        self.coverage.as_ref()?.first_missing().is_none().then(|| {
            self.stage = Stage::Done;
            Event::Complete
        })
    }

    /// Ends the survey or the booking stage once the replicas' statuses allow it.
    fn advance_stage(&mut self, now: Time) -> Vec<Event> {
        let known: Vec<Standing> =
            self.usable().filter_map(|(_, peer)| peer.effective_standing(now)).collect();
        let (count, all) = (known.len(), self.usable().count());
        // Byzantine replicas may exaggerate what they have. So each list below is sorted with the
        // boldest claim first: the highest `decided` epoch, and the lowest `oldest` one. Skip as
        // many claims as there may be Byzantine replicas, and believe the next. If there are too
        // few answers for that, believe the last.
        let believed = |epochs: &[Epoch]| {
            epochs.get(self.succession.newest().liars()).or(epochs.last()).copied()
        };
        let mut decided: Vec<Epoch> = known.iter().map(|standing| standing.decided).collect();
        decided.sort_unstable_by(|a, b| b.cmp(a));
        let mut oldest: Vec<Epoch> = known.iter().map(|standing| standing.oldest).collect();
        oldest.sort_unstable();
        let (Some(newest), Some(oldest)) = (believed(&decided), believed(&oldest)) else {
            return Vec::new();
        };
        match self.stage {
            Stage::Survey(since) => {
                let since = since.unwrap_or(now);
                self.stage = Stage::Survey(Some(since));
                if count < all && now < since.saturating_add(GRACE) {
                    return Vec::new();
                }
                let is_near = self.is_near(newest, oldest);
                // Byzantine replicas may be the quickest. So if all replicas that support this
                // conclusion could be Byzantine, wait until the others have answered or failed.
                let agrees = |standing: &&Standing| {
                    self.is_near(standing.decided, standing.oldest) == is_near
                };
                if known.iter().filter(agrees).count() <= self.succession.newest().liars()
                    && self.usable().any(|(_, peer)| peer.standing.is_none() && peer.failures == 0)
                {
                    return Vec::new();
                }
                if is_near && self.reach.is_some() {
                    self.stage = Stage::Done;
                    return vec![Event::Near];
                }
                // If an earlier run has already fetched a complete state, use it. It does not
                // matter whether any replica still holds that cut, as long as the peers still have
                // the cuts after it.
                if let Some(whole) =
                    self.coverage.take_if(|coverage| coverage.first_missing().is_none())
                    && oldest.0 <= epoch_of(&whole).0.saturating_add(1)
                {
                    (self.coverage, self.stage) = (Some(whole), Stage::Done);
                    return vec![Event::Far, Event::Complete];
                }
                if !self.select_held_cut(now, &known, newest, false) {
                    self.booked = Epoch(newest.0.saturating_add(BOOKED_AHEAD));
                    self.stage = Stage::Book(self.booked, now, None);
                }
            }
            Stage::Book(epoch, since, offered) => {
                // If the shard has stopped deciding cuts, replicas hold their newest cut instead of
                // the booked one.
                let is_held = |standing: &&Standing| {
                    standing.held.is_some_and(|held| held >= epoch.min(standing.decided))
                };
                let holding = known.iter().filter(is_held).count();
                let offered = offered.or_else(|| (holding > 0).then_some(now));
                self.stage = Stage::Book(epoch, since, offered);
                // Replicas that are still preparing the first booked cut ignore the new booking.
                if holding == 0 && newest > self.booked {
                    self.booked = Epoch(newest.0.saturating_add(REBOOKED_AHEAD));
                }
                let has_waited = offered.is_some_and(|at| now >= at.saturating_add(GRACE));
                // After half the time limit, settle for any held cut, such as one that another
                // syncing node has booked.
                let is_late = now >= since.saturating_add(BOOKING_TIMEOUT / 2);
                // Replicas ignore a booking while their held cut is in use. The survey may have
                // rejected that cut only because too few of its sources were connected yet.
                let first = known.first().and_then(|standing| standing.held);
                let is_shared = first.is_some()
                    && count >= all
                    && count > self.succession.newest().liars()
                    && known.iter().all(|standing| standing.held == first);
                if holding >= all || has_waited || is_late || is_shared {
                    self.select_held_cut(now, &known, newest, is_late);
                }
            }
            _ => return Vec::new(),
        }
        // Reaching `Fetch` directly means that we resume a cut whose manifest an earlier run has
        // verified.
        if matches!(self.stage, Stage::Fetch) { vec![Event::Far] } else { Vec::new() }
    }

    fn is_near(&self, newest: Epoch, oldest: Epoch) -> bool {
        let ahead = newest.0.saturating_sub(self.own.0);
        let peers_have_next_cut = oldest.0 <= self.own.0.saturating_add(1);
        ahead == 0 || (Some(ahead) <= self.reach && peers_have_next_cut)
    }

    /// Selects a held cut to fetch, enters the manifest or fetch stage for it, and returns whether
    /// there was such a cut. A partly fetched cut is preferred, and otherwise the recent cut with
    /// the most sources.
    ///
    /// Two kinds of cut are accepted only as a last resort, when `is_late` is set:
    ///
    /// - A cut with so few sources that all of them could be Byzantine. They could stop serving it
    ///   halfway, so each attempt chooses the cut of another replica.
    /// - An old cut, which replicas still hold because other nodes keep fetching it. It leaves many
    ///   epochs to catch up with.
    fn select_held_cut(
        &mut self,
        now: Time,
        known: &[Standing],
        newest: Epoch,
        is_late: bool,
    ) -> bool {
        let mut offered: BTreeMap<Epoch, usize> = BTreeMap::new();
        for epoch in known
            .iter()
            .filter_map(|standing| standing.held)
            .filter(|epoch| !self.is_closed(*epoch))
        {
            let count = offered.entry(epoch).or_default();
            *count = count.saturating_add(1);
        }
        let liars = self.succession.newest().liars();
        if !is_late || offered.values().any(|count| *count > liars) {
            offered.retain(|_, count| *count > liars);
        } else {
            // A Byzantine replica can book a different cut at each honest one, and then claim to
            // hold the newest. So choose the cut of the replica that has had the fewest turns.
            let (own, begun) = (self.own, self.coverage.as_ref().map(epoch_of));
            let next = self
                .peers
                .values_mut()
                .filter(|peer| peer.is_available(now))
                .filter_map(|peer| Some((peer.standing?.held?, peer)))
                .filter(|(epoch, _)| *epoch > own && offered.contains_key(epoch))
                .max_by_key(|(epoch, peer)| (Reverse(peer.turns), Some(*epoch) == begun, *epoch));
            let Some((chosen, peer)) = next else { return false };
            peer.turns = peer.turns.saturating_add(1);
            offered.retain(|epoch, _| *epoch == chosen);
        }
        if let Some(begun) = self.coverage.as_ref().map(epoch_of)
            && offered.contains_key(&begun)
        {
            self.begin_fetch(now);
            return true;
        }
        let fresh = |epoch: &Epoch| {
            *epoch > self.own && (is_late || newest.0.saturating_sub(epoch.0) <= FRESH_EPOCHS)
        };
        let best = offered
            .iter()
            .filter(|(epoch, _)| fresh(epoch))
            .max_by_key(|(epoch, count)| (**count, **epoch));
        let Some((epoch, _)) = best else { return false };
        self.stage = Stage::Manifest(*epoch);
        true
    }
}

fn epoch_of(coverage: &Coverage) -> Epoch {
    coverage.manifest().opening.certified.header.epoch
}

/// Returns the first key path in `range` of `tree` that has not been fetched yet, or `None` if the
/// range is complete.
fn missing_in(coverage: &Coverage, tree: Tree, range: u8) -> Option<KeyPath> {
    // `start` is the trie's lowest path, and `depth` the number of trits that all its paths share.
    let (start, depth) = coverage.start(tree);
    // A range starts at the path whose first trits below the root are its number in base 3.
    let start_of = |number: u8| {
        let trits = (0..RANGE_TRITS).map(|position| {
            let weight = 3u8.pow(u32::from(RANGE_TRITS.saturating_sub(position).saturating_sub(1)));
            (depth.saturating_add(position), number.checked_div(weight).unwrap_or_default() % 3)
        });
        trits.fold(start, |path, (position, trit)| path.with_trit(position, trit))
    };
    let path = coverage.missing(tree, &start_of(range))?;
    let next = range.saturating_add(1);
    let is_last = next >= 3u8.pow(u32::from(RANGE_TRITS));
    (is_last || path < start_of(next)).then_some(path)
}

#[cfg(test)]
mod tests;
