//! Plans the requests with which a replica fetches its shard's state from its peers. It uses no
//! clock, network or disk.
//!
//! A peer serves the state of only one cut at a time, which it is said to *hold*. The plan has
//! three stages:
//!
//! 1. *Look*: ask all replicas of the shard for their progress. If the shard is only slightly
//!    ahead, catch up cut by cut instead.
//! 2. *Book*: ask all replicas to hold the same future cut, so that several offer the same state.
//!    If that cut never comes, they hold their newest. If several already hold the same cut, use
//!    that one.
//! 3. *Fetch*: get the cut's *head*, which has the certified header, and then its chunks from all
//!    replicas that hold it, a different part from each. A replica that sends invalid data is never
//!    asked again. When no replica holds the cut any more, start again with another.
//!
//! Byzantine replicas may lie about their progress, so a claim counts only if more replicas support
//! it than may be faulty (`liars()`). This replica stops voting only when a certified header proves
//! that there is a later state.
//!
//! A head that refers to an unknown committee may be honest, so its sender is asked for hand-overs.
//! A state is abandoned if its committee turns out to have been replaced since.
//!
//! The tries of accounts and of objects are both fetched in parallel *ranges* of their key space.
//! Each range is read from left to right with one request at a time, and each answer tells where
//! the next one starts. The *coverage* records which parts have arrived.
//!
//! A Byzantine replica can also send valid chunks slowly. So the fastest replica gets the next
//! request. A cut is abandoned if it arrives too slowly, all of its holders could be Byzantine, and
//! other replicas could serve another cut.

use super::wire::{Answer, Ask, Standing};
use smt_ledger::snapshot::{Coverage, SnapshotError, StateChunk, Tree};
use smt_trie::KeyPath;
use smt_types::message::{self, Message, NodeId};
use smt_types::{Bounded, Checker, Epoch, Succession};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The most epochs that a replica may be behind and still catch up cut by cut.
const NEAR_EPOCHS: u64 = 64;
/// The most epochs that a replica with only the genesis state catches up cut by cut. The limit is
/// lower because such a replica has none of those cuts' batches.
const NEAR_GENESIS: u64 = 8;
/// The greatest age, in epochs, at which a cut that peers already hold is fetched instead of
/// booking a newer one. The older the cut, the more epochs the replica has to catch up with
/// afterwards.
const FRESH_EPOCHS: u64 = 48;
/// How many epochs ahead a cut is booked, so that the request reaches all replicas before they
/// decide it.
const BOOKED_AHEAD: u64 = 2;

/// A time or duration in milliseconds.
pub type Time = u64;
/// Wait between two status requests to one replica.
const LOOK_AGAIN: Time = 100;
/// How long to wait for other answers after the first one.
const GRACE: Time = 700;
/// Time limit for a booking.
const BOOKED_MAX: Time = 20_000;
/// The initial backoff for a replica that did not answer. It doubles with each failure, up to
/// sixteen times this.
const PAUSE: Time = 500;

/// Maximum number of concurrent requests for chunks to one replica.
const ASKS_PER_PEER: usize = 2;
/// The number of key trits that select a range. Three trits split each trie into 27 ranges.
const RANGE_TRITS: u8 = 3;

/// The length of the window over which the fetch's speed is measured.
const WINDOW: Time = 20_000;
/// The fewest new bytes that must arrive in one window for the fetch not to count as too slow.
const WINDOW_BYTES_MIN: usize = 4 << 20;

/// Why a request has no answer.
pub type Lost = String;

/// An event for the caller.
#[derive(Debug)]
pub enum News {
    /// The replica can catch up cut by cut.
    Near,
    /// The state must be fetched: a certified header proves a cut that the replica cannot reach by
    /// itself.
    Far,
    /// The head of another cut has arrived, and its chunks are being fetched.
    Began,
    /// A verified chunk.
    Chunk(StateChunk),
    /// All chunks have arrived.
    Complete,
    /// A replica has sent invalid data and is not asked again.
    Dropped(NodeId, String),
    /// The state is certified, but this program cannot use it.
    Unusable(SnapshotError),
}

#[derive(Debug, Default)]
struct Peer {
    is_connected: bool,
    standing: Option<Standing>,
    /// When the peer's status was last requested.
    looked: Option<Time>,
    requests: usize,
    failures: u32,
    paused_until: Time,
    /// The speed of the peer's last chunk in bytes per second, if it has sent one in this window.
    speed: Option<u64>,
    is_excluded: bool,
    /// Whether the peer has referred to an unknown committee, and so should be asked for
    /// hand-overs.
    knows_more: bool,
}

impl Peer {
    /// Backs off from a peer that did not answer, or did not deliver what it had announced.
    fn fail(&mut self, now: Time) {
        self.paused_until = now.saturating_add(PAUSE.saturating_mul(1 << self.failures.min(4)));
        self.failures = self.failures.saturating_add(1);
        self.speed = Some(self.speed.unwrap_or(0) / 8);
    }

    fn is_available(&self, now: Time) -> bool {
        self.is_connected && !self.is_excluded && self.paused_until <= now
    }

    fn holds(&self, epoch: Epoch) -> bool {
        self.standing.is_some_and(|standing| standing.held == Some(epoch))
    }

    /// Returns the peer's last reported status. Its held cut is hidden while we back off from the
    /// peer for failing to deliver.
    fn effective_standing(&self, now: Time) -> Option<Standing> {
        let held = |standing: Standing| standing.held.filter(|_| self.paused_until <= now);
        self.standing.map(|standing| Standing { held: held(standing), ..standing })
    }
}

#[derive(Debug)]
enum Stage {
    /// Asking all replicas for their progress. The value is the time of the first answer.
    Look(Option<Time>),
    /// Waiting for replicas to hold a cut. The values are the booked epoch, the time of the
    /// booking, and the time at which a replica first held the cut.
    Book(Epoch, Time, Option<Time>),
    /// Requesting the head of this cut.
    Head(Epoch),
    Fetch,
    Done,
}

/// The state machine that fetches one state. The module documentation describes its stages.
pub struct Plan<'a> {
    /// This replica's newest cut.
    own: Epoch,
    /// Whether to fetch a later state even if the shard is only slightly ahead.
    is_wanted: bool,
    succession: Succession,
    checker: &'a dyn Checker,
    peers: BTreeMap<NodeId, Peer>,
    stage: Stage,
    coverage: Option<Coverage>,
    /// The ranges with a request in flight, each with the requested path and the time of the
    /// request.
    ranges: BTreeMap<(Tree, u8), (KeyPath, Time)>,
    /// The start of the current speed window, and the new bytes received since then.
    window: (Time, usize),
}

impl<'a> Plan<'a> {
    /// Creates the plan for a replica whose newest cut is `own`. If `is_wanted` is set, a later
    /// state is fetched even if the shard is only slightly ahead. `coverage` resumes a partly
    /// fetched state from an earlier run.
    #[must_use]
    pub fn new(
        own: Epoch,
        is_wanted: bool,
        succession: Succession,
        checker: &'a dyn Checker,
        coverage: Option<Coverage>,
    ) -> Plan<'a> {
        let (peers, ranges) = (BTreeMap::new(), BTreeMap::new());
        Plan {
            own,
            is_wanted,
            succession,
            checker,
            peers,
            stage: Stage::Look(None),
            coverage,
            ranges,
            window: (0, 0),
        }
    }

    /// Updates the connected replicas.
    pub fn connected(&mut self, nodes: &[NodeId]) {
        for node in nodes {
            self.peers.entry(*node).or_default();
        }
        for (node, peer) in &mut self.peers {
            peer.is_connected = nodes.contains(node);
        }
    }

    /// The shard's committees, as far as they are known.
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

    /// Returns whether the committee of `epoch` was replaced at a later epoch, which makes the
    /// state of `epoch` unusable.
    fn is_closed(&self, epoch: Epoch) -> bool {
        self.succession
            .hand_over_after(epoch)
            .is_some_and(|hand_over| hand_over.header.epoch > epoch)
    }

    /// Discards the partly fetched state and starts over if its committee has since been replaced,
    /// unless it is the state of that committee's closing header.
    fn drop_closed(&mut self) {
        let is_superseded = |coverage: &Coverage| {
            let header = &coverage.head().opening.certified.header;
            self.succession
                .hand_over_after(header.epoch)
                .is_some_and(|hand_over| hand_over.header != *header)
        };
        if self.coverage.as_ref().is_some_and(is_superseded) {
            (self.coverage, self.stage) = (None, Stage::Look(None));
        }
    }

    /// The partly fetched state.
    #[must_use]
    pub fn coverage(&self) -> Option<&Coverage> {
        self.coverage.as_ref()
    }

    /// The complete state, after [`News::Complete`].
    #[must_use]
    pub fn into_coverage(self) -> Option<Coverage> {
        self.coverage
    }

    /// Replicas that hold the fetched cut.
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

    /// The requests to send now. Report the outcome of each with [`Plan::answered`].
    pub fn next(&mut self, now: Time) -> Vec<(NodeId, Ask)> {
        if let Some((node, peer)) = self.peers.iter_mut().find(|(_, peer)| peer.knows_more) {
            (peer.knows_more, peer.requests) = (false, peer.requests.saturating_add(1));
            let newest = self.succession.newest();
            let known = Bounded::truncated(vec![(newest.shard(), newest.since())]);
            return vec![(*node, Ask::Follow(message::Ask::HandOvers(known)))];
        }
        match self.stage {
            Stage::Done => Vec::new(),
            Stage::Look(_) => self.ask_all(now, &Ask::Standing),
            Stage::Book(epoch, since, _) => {
                if now >= since.saturating_add(BOOKED_MAX) {
                    self.stage = Stage::Look(None);
                }
                self.ask_all(now, &Ask::Hold(epoch))
            }
            Stage::Head(epoch) => {
                let free = self.peers.iter_mut().find(|(_, peer)| {
                    peer.is_available(now) && peer.holds(epoch) && peer.requests == 0
                });
                if let Some((node, peer)) = free {
                    peer.requests = 1;
                    return vec![(*node, Ask::Head(epoch))];
                }
                // Go back to the first stage if no request is pending and we are backing off from
                // every holder of the cut.
                if !self
                    .peers
                    .values()
                    .any(|peer| peer.requests > 0 || (peer.is_available(now) && peer.holds(epoch)))
                {
                    self.stage = Stage::Look(None);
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
            if peer.looked.is_none_or(|at| now >= at.saturating_add(LOOK_AGAIN)) {
                (peer.requests, peer.looked) = (1, Some(now));
                requests.push((*node, ask.clone()));
            }
        }
        requests
    }

    fn begin_fetch(&mut self, now: Time) {
        (self.stage, self.window) = (Stage::Fetch, (now, 0));
    }

    /// Checks the fetch's speed at the end of each measuring window, and returns whether to abandon
    /// the cut. It is abandoned if it arrives too slowly, all replicas that hold it could be
    /// Byzantine, and other replicas are available. We then also back off from those holders.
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
                peer.paused_until = now.saturating_add(BOOKED_MAX);
            }
        }
        if gives_up {
            self.stage = Stage::Look(None);
        }
        gives_up
    }

    /// Returns the next requests for chunks, spread over the replicas that hold the cut, and status
    /// requests for the other replicas.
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
            if peer.requests == 0 && peer.looked.is_none_or(|at| now >= at.saturating_add(GRACE)) {
                (peer.requests, peer.looked) = (1, Some(now));
                others.push((*node, Ask::Standing));
            }
        }
        if self.ranges.is_empty() && self.sources().is_empty() {
            // No source is left, so look again. Keep the chunks so far, because a replica that we
            // are backing off from may still hold the cut.
            self.stage = Stage::Look(None);
        }
        requests.append(&mut others);
        requests
    }

    /// Handles the outcome of a request.
    pub fn answered(
        &mut self,
        now: Time,
        from: NodeId,
        ask: &Ask,
        outcome: Result<Answer, Lost>,
    ) -> Vec<News> {
        let Some(peer) = self.peers.get_mut(&from) else { return Vec::new() };
        peer.requests = peer.requests.saturating_sub(1);
        let is_answered = |(of, _): &(Tree, u8), (asked, _): &mut (KeyPath, Time)| matches!(ask, Ask::Chunk(_, tree, path) if of == tree && asked.to_bytes() == *path);
        let asked_at =
            self.ranges.extract_if(.., is_answered).last().map_or(now, |(_, (_, since))| since);
        if peer.is_excluded {
            // The replica was excluded for invalid data while this request was in flight.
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
                self.choose(now)
            }
            (Ask::Head(epoch), Answer::Head(head)) => {
                let is_asked = head.opening.certified.header.epoch == *epoch;
                match head.verify(&self.succession, self.checker) {
                    Ok(()) if is_asked => {
                        peer.failures = 0;
                        self.coverage = Some(Coverage::new(*head));
                        self.begin_fetch(now);
                        let mut news = vec![News::Far, News::Began];
                        news.extend(self.completion());
                        news
                    }
                    Ok(()) => self
                        .drop_peer(from, "a snapshot of another epoch than requested".to_owned()),
                    Err(error @ (SnapshotError::Unknown(_) | SnapshotError::Closed(_))) => {
                        peer.fail(now);
                        peer.knows_more = matches!(error, SnapshotError::Unknown(_));
                        Vec::new()
                    }
                    Err(error @ SnapshotError::Rules(_)) => vec![News::Unusable(error)],
                    Err(error) => self.drop_peer(from, error.to_string()),
                }
            }
            (Ask::Chunk(epoch, tree, path), Answer::Chunk(chunk)) => {
                let asked = KeyPath::from_bytes(path).map(|path| (*tree, path));
                // Ignore a chunk of a cut that is no longer being fetched.
                let Some(coverage) =
                    self.coverage.as_mut().filter(|coverage| epoch_of(coverage) == *epoch)
                else {
                    return Vec::new();
                };
                match coverage.take(&chunk, asked).map(|fresh| fresh.bytes()) {
                    Ok(fresh) => {
                        let bytes = u64::try_from(chunk.bytes()).unwrap_or(u64::MAX);
                        peer.speed = bytes
                            .saturating_mul(1_000)
                            .checked_div(now.saturating_sub(asked_at).max(1));
                        peer.failures = 0;
                        self.window.1 = self.window.1.saturating_add(fresh);
                        let mut news = vec![News::Chunk(chunk)];
                        news.extend(self.completion());
                        news
                    }
                    Err(error) => self.drop_peer(from, error.to_string()),
                }
            }
            (Ask::Follow(_), Answer::Messages(messages)) => {
                for message in messages {
                    if let Message::HandOver(hand_over) = message
                        && hand_over.header.is_of(self.succession.newest())
                        && let Err(error) = self.succession.push(&hand_over, self.checker)
                    {
                        self.drop_closed();
                        return self.drop_peer(from, error.to_string());
                    }
                }
                self.drop_closed();
                Vec::new()
            }
            (Ask::Head(_), Answer::Gone) => {
                // The header may still lack its quorum, or the replica may have released the cut or
                // never held it. Back off, and ask others in the meantime.
                peer.fail(now);
                Vec::new()
            }
            (Ask::Chunk(..), Answer::Gone) => {
                peer.standing = None;
                peer.fail(now);
                Vec::new()
            }
            _ => self.drop_peer(from, "an answer to another request".to_owned()),
        }
    }

    fn drop_peer(&mut self, node: NodeId, why: String) -> Vec<News> {
        if let Some(peer) = self.peers.get_mut(&node) {
            peer.is_excluded = true;
        }
        vec![News::Dropped(node, why)]
    }

    fn completion(&mut self) -> Option<News> {
        self.coverage.as_ref()?.first_missing().is_none().then(|| {
            self.stage = Stage::Done;
            News::Complete
        })
    }

    /// Advances the stage based on the statuses that the replicas have reported so far.
    fn choose(&mut self, now: Time) -> Vec<News> {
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
            Stage::Look(since) => {
                let since = since.unwrap_or(now);
                self.stage = Stage::Look(Some(since));
                if count < all && now < since.saturating_add(GRACE) {
                    return Vec::new();
                }
                let near = if self.own == Epoch(0) { NEAR_GENESIS } else { NEAR_EPOCHS };
                let ahead = newest.0.saturating_sub(self.own.0);
                let peers_have_next_cut = oldest.0 <= self.own.0.saturating_add(1);
                let is_near = ahead == 0 || (ahead <= near && peers_have_next_cut);
                if is_near && !self.is_wanted {
                    self.stage = Stage::Done;
                    return vec![News::Near];
                }
                // If an earlier run has already fetched a complete state, use it. It does not
                // matter whether any replica still holds that cut, as long as the peers still have
                // the cuts after it.
                if let Some(whole) =
                    self.coverage.take_if(|coverage| coverage.first_missing().is_none())
                    && oldest.0 <= epoch_of(&whole).0.saturating_add(1)
                {
                    (self.coverage, self.stage) = (Some(whole), Stage::Done);
                    return vec![News::Far, News::Complete];
                }
                if !self.select_held_cut(now, &known, newest, false) {
                    self.stage =
                        Stage::Book(Epoch(newest.0.saturating_add(BOOKED_AHEAD)), now, None);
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
                let has_waited = offered.is_some_and(|at| now >= at.saturating_add(GRACE));
                // After half the time limit, settle for any held cut, such as one that another
                // syncing node has booked.
                let is_late = now >= since.saturating_add(BOOKED_MAX / 2);
                if holding >= all || has_waited || is_late {
                    self.select_held_cut(now, &known, newest, is_late);
                }
            }
            _ => return Vec::new(),
        }
        // Reaching `Fetch` directly means that we resume a cut whose head an earlier run has
        // verified.
        if matches!(self.stage, Stage::Fetch) { vec![News::Far] } else { Vec::new() }
    }

    /// Selects a held cut to fetch and returns whether there was one. A partly fetched cut is
    /// preferred. Otherwise it picks the recent cut that the most replicas hold.
    ///
    /// Two kinds of cut are accepted only as a last resort, when `is_late` is set:
    ///
    /// - A cut with so few holders that all of them could be Byzantine. They could stop serving it
    ///   halfway.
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
        self.stage = Stage::Head(*epoch);
        true
    }
}

fn epoch_of(coverage: &Coverage) -> Epoch {
    coverage.head().opening.certified.header.epoch
}

/// Returns the first key path in `range` of `tree` that has not been fetched yet, or `None` if the
/// range is complete.
fn missing_in(coverage: &Coverage, tree: Tree, range: u8) -> Option<KeyPath> {
    let (start, depth) = coverage.start(tree);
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
