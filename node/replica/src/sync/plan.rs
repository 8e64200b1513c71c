//! Plans which requests a replica sends to which peers to fetch its shard's state. It uses no
//! clock, network or disk.
//!
//! 1. *Look*: ask all replicas of the shard how far they are. If the shard is near, catch up with
//!    decided cuts instead.
//! 2. *Book*: ask all to hold a certain coming cut, so that several offer the same state. If it
//!    does not come, they hold their newest. If several already hold the same cut, take that one.
//! 3. *Fetch*: get the cut's head, then its chunks from all replicas that hold it, each a different
//!    part. A replica that sends invalid data is never asked again. When nobody holds the cut any
//!    more, start again with another.
//!
//! Replicas may lie about their progress. A claim counts only if more replicas support it than may
//! be faulty. A replica stops voting only when a certified header proves that there is a later
//! state.
//!
//! A head that names an unknown committee may be honest, so its sender is asked for hand-overs. A
//! state whose committee is known to have closed since is given up.
//!
//! Both tries are fetched in parallel *ranges* of their key space. Each range is read from left to
//! right with one request at a time, and each answer tells where the next one starts.
//!
//! A liar can also send valid chunks slowly. So the fastest replica gets the next request, and a
//! cut that only liars may hold is given up if it comes too slowly while other replicas could serve
//! another.

use super::wire::{Answer, Ask, Standing};
use smt_ledger::snapshot::{Coverage, SnapshotError, StateChunk, Tree};
use smt_trie::KeyPath;
use smt_types::message::{self, Message, NodeId};
use smt_types::{Bounded, Checker, Epoch, Succession};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Up to this distance, the replica catches up cut by cut.
const NEAR_EPOCHS: u64 = 64;
/// The same for a replica with only the genesis state, which lacks all batches of those cuts.
const NEAR_GENESIS: u64 = 8;
/// Maximum age of a held cut to fetch without trying to book a newer one. Each epoch of age is one
/// more to catch up with.
const FRESH_EPOCHS: u64 = 48;
/// How far ahead to book a cut: the request must reach all replicas before.
const BOOKED_AHEAD: u64 = 2;

/// Milliseconds.
pub type Time = u64;
/// Wait between two status requests to one replica.
const LOOK_AGAIN: Time = 100;
/// How long to wait for other answers after the first one.
const GRACE: Time = 700;
/// Time limit for a booking.
const BOOKED_MAX: Time = 20_000;
/// How long a replica that did not answer is left alone. It doubles up to sixteen times this.
const PAUSE: Time = 500;

/// Maximum number of concurrent requests for chunks to one replica.
const ASKS_PER_PEER: usize = 2;
/// Number of trits that number the ranges.
const RANGE_TRITS: u8 = 3;

/// How often the speed of the fetch is judged.
const WINDOW: Time = 20_000;
/// Fewest new bytes in that time.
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
    /// When its status was last requested.
    looked: Option<Time>,
    requests: usize,
    failures: u32,
    paused_until: Time,
    /// Bytes per second of its last chunk, if it has sent one in this window.
    speed: Option<u64>,
    is_false: bool,
    /// It has named an unknown committee, and is to be asked for hand-overs.
    knows_more: bool,
}

impl Peer {
    /// It did not answer, or not as announced: leave it alone for a while.
    fn fail(&mut self, now: Time) {
        self.paused_until = now.saturating_add(PAUSE.saturating_mul(1 << self.failures.min(4)));
        self.failures = self.failures.saturating_add(1);
        self.speed = Some(self.speed.unwrap_or(0) / 8);
    }

    fn may(&self, now: Time) -> bool {
        self.is_connected && !self.is_false && self.paused_until <= now
    }

    fn holds(&self, epoch: Epoch) -> bool {
        self.standing.is_some_and(|standing| standing.held == Some(epoch))
    }

    /// Its status. A held cut does not count while the replica is left alone for not providing it.
    fn stands(&self, now: Time) -> Option<Standing> {
        let held = |standing: Standing| standing.held.filter(|_| self.paused_until <= now);
        self.standing.map(|standing| Standing { held: held(standing), ..standing })
    }
}

#[derive(Debug)]
enum Stage {
    /// Since when there is an answer.
    Look(Option<Time>),
    /// The booked epoch, since when, and since when a replica holds it.
    Book(Epoch, Time, Option<Time>),
    /// Requesting the head of this cut.
    Head(Epoch),
    Fetch,
    Done,
}

/// The state of the search; see the module.
pub struct Plan<'a> {
    /// This replica's newest cut.
    own: Epoch,
    /// Whether to fetch any later state, however near.
    is_wanted: bool,
    succession: Succession,
    checker: &'a dyn Checker,
    peers: BTreeMap<NodeId, Peer>,
    stage: Stage,
    coverage: Option<Coverage>,
    /// Ranges being requested, each with its path and since when.
    ranges: BTreeMap<(Tree, u8), (KeyPath, Time)>,
    /// Since when new bytes are counted, and their number.
    window: (Time, usize),
}

impl<'a> Plan<'a> {
    /// For a replica whose newest cut is `own`. `is_wanted`: fetch a later state even if it is
    /// near. `coverage`: a partly fetched state of an earlier run.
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

    /// Takes what the node has learned of the shard's committees meanwhile.
    pub fn learn(&mut self, succession: &Succession) {
        if succession.newest().since() > self.succession.newest().since() {
            self.succession = succession.clone();
            self.drop_closed();
        }
    }

    /// Whether the state of `epoch` is by a committee that has closed later.
    fn is_closed(&self, epoch: Epoch) -> bool {
        self.succession
            .hand_over_after(epoch)
            .is_some_and(|hand_over| hand_over.header.epoch > epoch)
    }

    fn drop_closed(&mut self) {
        let is_void = |coverage: &Coverage| {
            let header = &coverage.head().opening.certified.header;
            self.succession
                .hand_over_after(header.epoch)
                .is_some_and(|hand_over| hand_over.header != *header)
        };
        if self.coverage.as_ref().is_some_and(is_void) {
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

    /// Replicas that are connected and have sent nothing invalid, the fastest first. Those that
    /// have not been tried count as fast.
    fn ranked(&self) -> Vec<NodeId> {
        let mut peers: Vec<_> = self.usable().collect();
        peers.sort_by_key(|(_, peer)| Reverse(peer.speed.unwrap_or(u64::MAX)));
        peers.into_iter().map(|(node, _)| *node).collect()
    }

    fn usable(&self) -> impl Iterator<Item = (&NodeId, &Peer)> {
        self.peers.iter().filter(|(_, peer)| peer.is_connected && !peer.is_false)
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
                let free = self
                    .peers
                    .iter_mut()
                    .find(|(_, peer)| peer.may(now) && peer.holds(epoch) && peer.requests == 0);
                if let Some((node, peer)) = free {
                    peer.requests = 1;
                    return vec![(*node, Ask::Head(epoch))];
                }
                // Replicas that did not provide what they announced are left alone; look for
                // others.
                if !self
                    .peers
                    .values()
                    .any(|peer| peer.requests > 0 || (peer.may(now) && peer.holds(epoch)))
                {
                    self.stage = Stage::Look(None);
                }
                Vec::new()
            }
            Stage::Fetch => {
                if self.gives_up(now) {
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
            self.peers.iter_mut().filter(|(_, peer)| peer.may(now) && peer.requests == 0)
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

    /// Judges a window that has ended. Leaves the sources alone for a while if they are too slow,
    /// and few enough to be liars.
    fn gives_up(&mut self, now: Time) -> bool {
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
        // One for each replica in turn, to spread the load.
        for node in (0..ASKS_PER_PEER).flat_map(|_| &ranked) {
            if let Some(peer) = self.peers.get_mut(node)
                && peer.may(now)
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
        // Other replicas may hold it by now.
        let mut others = Vec::new();
        for (node, peer) in
            self.peers.iter_mut().filter(|(_, peer)| peer.may(now) && !peer.holds(epoch))
        {
            if peer.requests == 0 && peer.looked.is_none_or(|at| now >= at.saturating_add(GRACE)) {
                (peer.requests, peer.looked) = (1, Some(now));
                others.push((*node, Ask::Standing));
            }
        }
        if self.ranges.is_empty() && self.sources().is_empty() {
            // Keep what has arrived: a replica that is left alone may still hold the cut.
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
        if peer.is_false {
            // The replica was excluded after this request.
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
                // For a cut that is no longer fetched.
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
                // The header may still lack its quorum, or the replica has released the cut or
                // never had it. Ask others meanwhile.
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
            peer.is_false = true;
        }
        vec![News::Dropped(node, why)]
    }

    fn completion(&mut self) -> Option<News> {
        self.coverage.as_ref()?.first_missing().is_none().then(|| {
            self.stage = Stage::Done;
            News::Complete
        })
    }

    /// Decides the next stage from the known answers.
    fn choose(&mut self, now: Time) -> Vec<News> {
        let known: Vec<Standing> = self.usable().filter_map(|(_, peer)| peer.stands(now)).collect();
        let (count, all) = (known.len(), self.usable().count());
        // Supported by more replicas than may be faulty.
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
                let is_near =
                    ahead == 0 || (ahead <= near && oldest.0 <= self.own.0.saturating_add(1));
                if is_near && !self.is_wanted {
                    self.stage = Stage::Done;
                    return vec![News::Near];
                }
                // An earlier run has fetched all of a state. It needs no holder, only the cuts
                // after it.
                if let Some(whole) =
                    self.coverage.take_if(|coverage| coverage.first_missing().is_none())
                    && oldest.0 <= epoch_of(&whole).0.saturating_add(1)
                {
                    (self.coverage, self.stage) = (Some(whole), Stage::Done);
                    return vec![News::Far, News::Complete];
                }
                if !self.take_held(now, &known, newest, false) {
                    self.stage =
                        Stage::Book(Epoch(newest.0.saturating_add(BOOKED_AHEAD)), now, None);
                }
            }
            Stage::Book(epoch, since, offered) => {
                // If no cuts come any more, replicas hold their newest one.
                let is_held = |standing: &&Standing| {
                    standing.held.is_some_and(|held| held >= epoch.min(standing.decided))
                };
                let holding = known.iter().filter(is_held).count();
                let offered = offered.or_else(|| (holding > 0).then_some(now));
                self.stage = Stage::Book(epoch, since, offered);
                let has_waited = offered.is_some_and(|at| now >= at.saturating_add(GRACE));
                // A cut that another reader has booked may be held instead.
                let is_late = now >= since.saturating_add(BOOKED_MAX / 2);
                if holding >= all || has_waited || is_late {
                    self.take_held(now, &known, newest, is_late);
                }
            }
            _ => return Vec::new(),
        }
        // An earlier run has verified its head.
        if matches!(self.stage, Stage::Fetch) { vec![News::Far] } else { Vec::new() }
    }

    /// Selects the cut that most replicas hold, if it is recent enough. A partly fetched one comes
    /// first. A cut that only liars may hold is the last resort, when it `is_late`: they could
    /// withhold the rest of it. So is an old one that other readers keep in use.
    fn take_held(&mut self, now: Time, known: &[Standing], newest: Epoch, is_late: bool) -> bool {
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

/// The first missing path of a range.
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
