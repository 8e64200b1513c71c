//! Downloads a shard's state from its replicas into a snapshot file.
//!
//! The search first fetches the snapshot's [`Manifest`], and then the accounts and objects in
//! chunks. [`super::plan`] chooses these requests. Each chunk is verified and written at once, so a
//! state of any size takes only a few megabytes of memory.
//!
//! After the accounts and objects, the search fetches each outbox's [`Backlog`], the credits that
//! its destination has not consumed.
//!
//! After a crash, the next search reuses the file if the file has all chunks or a replica still
//! serves the same cut. The file is verified like data from peers.

use super::file::{FileError, Part, Reader, Writer};
use super::plan::{Event, Plan};
use super::wire::{Answer, Ask};
use crate::peers::PeerBook;
use futures::future::{BoxFuture, join_all};
use smt_consensus::Roster;
use smt_gossip::SwarmHandle;
use smt_ledger::snapshot::{Backlog, Coverage, Manifest, Outbox, SnapshotError, Tree};
use smt_types::credit::Stretch;
use smt_types::message::NodeId;
use smt_types::{CachedChecker, Committee, Epoch, ShardAddress, Succession};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::{JoinSet, block_in_place};
use tracing::{info, warn};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum number of rounds in which all replicas are asked for one [`Stretch`] of credits. The
/// rounds are a second apart.
const CREDITS_ROUNDS: usize = 10;

const TICK: Duration = Duration::from_millis(25);

const REPORT_INTERVAL: Duration = Duration::from_secs(1);

/// Why a search failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SearchError {
    /// The received parts cannot be stored.
    #[error(transparent)]
    File(#[from] FileError),
    /// The state needs a newer release of the node. No peer is at fault.
    #[error(transparent)]
    Snapshot(#[from] SnapshotError),
    /// The replicas did not answer the requests for the credits to the given shard. The state is
    /// incomplete without those credits, but a later search can try again.
    #[error("too few replicas have answered when asked for the credits to shard {0}")]
    Credits(ShardAddress),
}

/// A progress report.
#[derive(Clone, Copy, Debug)]
pub enum Step {
    /// The state must be fetched.
    Needed,
    /// Parts of the state have arrived.
    Progress(Progress),
    /// All accounts and objects have arrived, and the given number of credits to the given shard is
    /// still missing.
    Credits(ShardAddress, u64),
}

/// How much of a state has arrived.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    /// The epoch of its cut.
    pub epoch: Epoch,
    /// The number of accounts received.
    pub accounts: usize,
    /// The number of objects' key-value pairs received.
    pub rows: usize,
    /// The percentage of the state.
    pub percent: u8,
}

impl Progress {
    fn of(coverage: &Coverage) -> Progress {
        let [accounts, rows] = Tree::ALL.map(|tree| coverage.count(tree));
        Progress {
            epoch: coverage.manifest().opening.certified.header.epoch,
            accounts,
            rows,
            percent: coverage.percent(),
        }
    }
}

impl std::fmt::Display for Progress {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} accounts, {} rows of objects, {} %", self.accounts, self.rows, self.percent)
    }
}

/// A search for a shard's state.
pub struct Search {
    /// The searching node.
    pub node: NodeId,
    /// The node's connections to its peers.
    pub swarm: SwarmHandle,
    /// The known replicas.
    pub peer_book: Arc<PeerBook>,
    /// The committees that the node knows. The search does not add to them, and writes the
    /// hand-overs that it learns to the file instead.
    pub roster: Roster,
    /// Whether the node has a seat or is waiting for one. Other shards will then depend on it for
    /// their credits, so it never relies on so few replicas that all of them could be Byzantine.
    pub is_for_seat: bool,
}

type Asked = (NodeId, Ask, Result<Answer, String>);

impl Search {
    /// Fetches the state of a cut later than `own`, this node's newest cut, into `file`. Calls
    /// `report` with the progress, and returns the final totals.
    ///
    /// Returns `None` without fetching if the node can catch up cut by cut, because peers have its
    /// next cut and are at most `reach` epochs ahead. Without a `reach`, it always fetches.
    ///
    /// # Errors
    /// [`SearchError`].
    pub fn run<'a>(
        &'a self,
        own: Epoch,
        reach: Option<u64>,
        file: &'a Path,
        report: &'a (dyn Fn(Step) + Sync),
    ) -> BoxFuture<'a, Result<Option<Progress>, SearchError>> {
        // Box the future, so that it is compiled here and not in the crate of the commands, which
        // is not optimised.
        Box::pin(self.fetch(own, reach, file, report))
    }

    async fn fetch(
        &self,
        own: Epoch,
        reach: Option<u64>,
        file: &Path,
        report: &(dyn Fn(Step) + Sync),
    ) -> Result<Option<Progress>, SearchError> {
        let (node, checker) = (self.node, CachedChecker::default());
        let Some(known) = self.roster.of(node.shard) else { return Ok(None) };
        let mut succession = Succession::clone(&known);
        let kept = block_in_place(|| resume_from_file(file, own, &mut succession, &checker));
        let (coverage, mut output) = kept.unzip();
        if let Some(coverage) = &coverage {
            info!(
                %node,
                has = %Progress::of(coverage),
                "continuing with the state that an earlier run has fetched in part"
            );
        }
        let mut plan = Plan::new(own, reach, succession, &checker, coverage);
        let started = Instant::now();
        let now = || u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX);
        let mut asked: JoinSet<Asked> = JoinSet::new();
        let mut reported = Instant::now();
        loop {
            plan.connected(&self.peers());
            if let Some(known) = self.roster.of(node.shard) {
                plan.learn(&known);
            }
            for (to, ask) in plan.next(now()) {
                asked.spawn(self.ask(to, ask));
            }
            let answer = tokio::select! {
                Some(answer) = asked.join_next() => answer,
                () = tokio::time::sleep(TICK) => continue,
            };
            let Ok((from, ask, outcome)) = answer else { continue };
            for event in block_in_place(|| plan.answered(now(), from, &ask, outcome)) {
                match event {
                    Event::Near => return Ok(None),
                    Event::Far => report(Step::Needed),
                    Event::Began => output = self.begin(&plan, file)?,
                    Event::Chunk(chunk) => {
                        if let Some(writer) = &mut output {
                            block_in_place(|| writer.append(&Part::Chunk(chunk)))?;
                        }
                    }
                    Event::Dropped(peer, why) => {
                        warn!(
                            %node,
                            %peer,
                            why,
                            "a peer has sent invalid data of the state and is not asked again"
                        );
                    }
                    Event::Unusable(error) => return Err(error.into()),
                    Event::Complete => {
                        let Some((coverage, writer)) = plan.coverage().zip(output) else {
                            return Ok(None);
                        };
                        let progress = Progress::of(coverage);
                        info!(
                            %node,
                            has = %progress,
                            ms = now(),
                            "received all accounts and objects"
                        );
                        self.finish(
                            coverage.manifest(),
                            plan.succession(),
                            &checker,
                            writer,
                            report,
                        )
                        .await?;
                        return Ok(Some(progress));
                    }
                }
            }
            if reported.elapsed() >= REPORT_INTERVAL
                && let Some(coverage) = plan.coverage()
            {
                reported = Instant::now();
                report(Step::Progress(Progress::of(coverage)));
            }
        }
    }

    fn begin(&self, plan: &Plan<'_>, file: &Path) -> Result<Option<Writer>, SearchError> {
        let Some(manifest) = plan.coverage().map(Coverage::manifest) else { return Ok(None) };
        let (node, epoch) = (self.node, manifest.opening.certified.header.epoch.0);
        let from: Vec<String> = plan.sources().iter().map(ToString::to_string).collect();
        info!(%node, epoch, ?from, "fetching the state of a certified cut");
        Ok(Some(Writer::begin(file, plan.succession().hand_overs(), manifest)?))
    }

    /// Appends the outboxes and their unconsumed credits to the file, and ends it.
    async fn finish(
        &self,
        manifest: &Manifest,
        succession: &Succession,
        checker: &CachedChecker,
        mut writer: Writer,
        report: &(dyn Fn(Step) + Sync),
    ) -> Result<(), SearchError> {
        let (mut spent, mut reported) = (BTreeMap::new(), Instant::now());
        let liars = liars_assumed(succession.newest(), self.is_for_seat);
        for outbox in self.outboxes(manifest, succession, checker).await? {
            let mut backlog = block_in_place(|| outbox.verify(manifest, succession, checker))?;
            block_in_place(|| writer.append(&Part::Outbox(Box::new(outbox))))?;
            while let missing = backlog.missing()
                && !missing.is_empty()
            {
                let (shard, credits) =
                    (backlog.destination(), missing.end.saturating_sub(missing.start));
                if reported.elapsed() >= REPORT_INTERVAL {
                    reported = Instant::now();
                    report(Step::Credits(shard, credits));
                }
                let Some(stretch) = self.next_stretch(&mut backlog, liars, &mut spent).await?
                else {
                    // Usually the destination shard has consumed these credits in the meantime.
                    warn!(
                        node = %self.node,
                        %shard,
                        credits,
                        "no replica has the oldest credits to a shard any more"
                    );
                    break;
                };
                block_in_place(|| writer.append(&Part::Parcels(stretch)))?;
            }
        }
        Ok(block_in_place(|| writer.finish())?)
    }

    /// Returns a description of each outbox that has ever been used. It has the number of credits
    /// that the destination has consumed, which need not be fetched. It also has the newest valid
    /// header that proves the outbox's content to the destination (`shown_by`).
    ///
    /// The consumed number cannot be proven. A Byzantine replica could overstate it to hide
    /// credits, or understate it to make this node fetch the whole history. So all connected
    /// replicas are asked, and `believed_consumed` chooses among their answers.
    async fn outboxes(
        &self,
        manifest: &Manifest,
        succession: &Succession,
        checker: &CachedChecker,
    ) -> Result<Vec<Outbox>, SearchError> {
        let used: Vec<_> =
            manifest.opening.channels.0.iter().filter(|link| link.sent.count > 0).collect();
        if used.is_empty() {
            return Ok(Vec::new());
        }
        let peers = self.peers();
        let liars = liars_assumed(succession.newest(), self.is_for_seat);
        let needed = confirmations_needed(liars, peers.len(), self.is_for_seat);
        let answers = join_all(peers.into_iter().map(|peer| self.ask(peer, Ask::Outboxes))).await;
        let list = |(_, _, answer)| {
            if let Ok(Answer::Outboxes(list)) = answer { Some(list) } else { None }
        };
        let lists: Vec<_> = answers.into_iter().filter_map(list).collect();
        let agreed = |destination: ShardAddress| {
            let claimed = lists
                .iter()
                .filter_map(|list| list.iter().find(|outbox| outbox.destination == destination));
            let claimed: Vec<&Outbox> = claimed.collect();
            let claims = claimed.iter().map(|outbox| outbox.consumed).collect();
            let consumed = believed_consumed(claims, lists.len(), needed)
                .ok_or(SearchError::Credits(destination))?;
            let valid = claimed
                .iter()
                .filter(|outbox| outbox.verify(manifest, succession, checker).is_ok());
            let newest = valid
                .filter_map(|outbox| outbox.shown_by.as_ref())
                .max_by_key(|shown| shown.header.epoch);
            Ok(Outbox { destination, consumed, shown_by: newest.cloned() })
        };
        block_in_place(|| used.iter().map(|link| agreed(link.peer)).collect())
    }

    /// Fetches and verifies the next stretch of a backlog. Returns `None` if enough replicas answer
    /// that they do not have it.
    ///
    /// `spent` tracks the total time that each replica has taken to answer. The replica with the
    /// lowest total is asked first, so that a slow replica gets few requests.
    async fn next_stretch(
        &self,
        backlog: &mut Backlog,
        liars: usize,
        spent: &mut BTreeMap<NodeId, Duration>,
    ) -> Result<Option<Stretch>, SearchError> {
        let ask =
            Ask::Parcels(backlog.destination(), backlog.missing().start, backlog.missing().end);
        let mut is_denied = false;
        for _ in 0..CREDITS_ROUNDS {
            let mut peers = self.peers();
            peers.sort_by_key(|peer| spent.get(peer).copied());
            let mut denials = 0usize;
            for peer in &peers {
                let started = Instant::now();
                let (_, _, answer) = self.ask(*peer, ask.clone()).await;
                let total = spent.entry(*peer).or_default();
                *total = total.saturating_add(started.elapsed());
                match answer {
                    Ok(Answer::Parcels(stretch)) if backlog.take(&stretch).is_ok() => {
                        return Ok(Some(stretch));
                    }
                    Ok(_) => denials = denials.saturating_add(1),
                    Err(_) => {}
                }
            }
            is_denied = denials >= confirmations_needed(liars, peers.len(), self.is_for_seat);
            if is_denied && denials == peers.len() {
                return Ok(None);
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        // Some replicas never answered, but a silent replica must not block this node for ever. So
        // believe the denial if enough others agree on it.
        if is_denied { Ok(None) } else { Err(SearchError::Credits(backlog.destination())) }
    }

    pub(crate) fn ask(&self, to: NodeId, ask: Ask) -> impl Future<Output = Asked> + Send + use<> {
        let (swarm, peer_book) = (self.swarm.clone(), self.peer_book.clone());
        async move {
            let answer = async {
                let peer = peer_book.peer(to).ok_or_else(|| "not known".to_owned())?;
                let answer = swarm
                    .request(peer, ask.encode(), REQUEST_TIMEOUT)
                    .await
                    .map_err(|error| error.to_string())?;
                Answer::decode(&answer).map_err(|error| error.to_string())
            };
            let answer = answer.await;
            (to, ask, answer)
        }
    }

    fn peers(&self) -> Vec<NodeId> {
        let connected = self.swarm.connected();
        let nodes = connected.iter().filter_map(|peer| self.peer_book.node(peer));
        nodes.filter(|node| node.shard == self.node.shard && *node != self.node).collect()
    }
}

/// Returns how many replicas may lie about credits. A replica with a seat could never deliver
/// credits that it has left out, so it assumes the most Byzantine replicas with which the shard
/// stays safe. Other nodes deliver no credits, and may know too few replicas for that assumption.
fn liars_assumed(committee: &Committee, is_for_seat: bool) -> usize {
    if is_for_seat { committee.liars_max() } else { committee.liars() }
}

/// Returns how many replicas must agree before the search leaves credits out. That is one more than
/// the `liars` that can be Byzantine. But a follower or an export may know only a single replica,
/// so all `connected` replicas are enough unless the state is for a seat.
fn confirmations_needed(liars: usize, connected: usize, is_for_seat: bool) -> usize {
    let needed = liars.saturating_add(1);
    if is_for_seat { needed } else { needed.min(connected.max(1)) }
}

/// Chooses how many credits of an outbox count as consumed: the lower median of the `claims`,
/// capped at the highest number that `needed` replicas confirm. Returns `None` if there is no
/// claim, or if fewer than `needed` replicas have answered. There can be more `answers` than
/// claims, because a replica that is behind may not know the outbox yet.
fn believed_consumed(mut claims: Vec<u64>, answers: usize, needed: usize) -> Option<u64> {
    claims.sort_unstable();
    let median = *claims.get(claims.len().saturating_sub(1) / 2)?;
    let confirmed = claims.iter().nth_back(needed.saturating_sub(1)).copied().unwrap_or(0);
    (answers >= needed).then_some(median.min(confirmed))
}

fn resume_from_file(
    file: &Path,
    own: Epoch,
    succession: &mut Succession,
    checker: &CachedChecker,
) -> Option<(Coverage, Writer)> {
    let mut reader = Reader::open(file).ok()?;
    let (hand_overs, manifest) = reader.beginning().ok()??;
    for hand_over in hand_overs.iter().skip(succession.hand_overs().count()) {
        succession.push(hand_over, checker).ok()?;
    }
    if manifest.opening.certified.header.epoch <= own
        || manifest.verify(succession, checker).is_err()
    {
        return None;
    }
    let mut coverage = Coverage::new(manifest);
    let (mut at, mut count) = (reader.at(), reader.count());
    while let Ok(Some(Part::Chunk(chunk))) = reader.part() {
        // With `None`, the chunk may cover any part of the state.
        if coverage.take(&chunk, None).is_err() {
            break;
        }
        (at, count) = (reader.at(), reader.count());
    }
    let writer = Writer::resume(file, at, count).ok()?;
    Some((coverage, writer))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_node_without_a_seat_relies_on_a_single_replica() {
        assert_eq!([0, 1, 2, 3].map(|connected| confirmations_needed(1, connected, true)), [2; 4]);
        assert_eq!(
            [0, 1, 2, 3].map(|connected| confirmations_needed(1, connected, false)),
            [1, 1, 2, 2]
        );
        assert_eq!(confirmations_needed(0, 1, true), 1, "a triad has no liars");
    }

    #[test]
    fn liars_cannot_pass_credits_off_as_consumed() {
        // The destination has consumed 5 credits, and `needed - 1` replicas may lie.
        for (claims, answers, needed, believed) in [
            (vec![99], 1, 2, None),
            (vec![99], 2, 2, Some(0)),
            (vec![99, 5], 2, 2, Some(5)),
            (vec![99, 5, 99], 3, 3, Some(5)),
            (vec![5, 0, 5], 3, 2, Some(5)),
            (vec![5], 1, 1, Some(5)),
            (vec![], 2, 2, None),
        ] {
            assert_eq!(believed_consumed(claims.clone(), answers, needed), believed, "{claims:?}");
        }
    }

    #[test]
    fn a_seat_leaves_credits_out_only_on_the_word_of_enough_replicas_to_fork() {
        for (size, needed) in [(3, 1), (4, 2), (9, 5)] {
            let genesis = smt_genesis::Shape::new(0, size, 1, 500).genesis();
            let (network, _) = smt_genesis::network_of(&genesis).unwrap();
            let liars = liars_assumed(&network.committees[0], true);
            assert_eq!(confirmations_needed(liars, 1, true), needed);
        }
    }
}
