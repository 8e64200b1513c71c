//! Fetches a state as [`super::plan`] decides, and keeps the received parts in a file.
//!
//! After a crash, the next search continues from the file if a replica still holds that cut. The file is verified like
//! data from peers.

use super::file::{FileError, Part, Reader, Writer};
use super::plan::{News, Plan};
use super::state::ShardState;
use super::wire::{Answer, Ask};
use crate::peers::PeerBook;
use futures::future::BoxFuture;
use smt_consensus::Roster;
use smt_gossip::SwarmHandle;
use smt_ledger::ShardLedger;
use smt_ledger::snapshot::{Assembly, Head, SnapshotError, Unconsumed};
use smt_types::message::NodeId;
use smt_types::{CachedChecker, Epoch, ShardAddress, Succession};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::{JoinSet, block_in_place};
use tracing::{info, warn};

/// Time limit for an answer.
const PATIENCE: Duration = Duration::from_secs(10);

/// How often to decide what to do next if nothing happens.
const TICK: Duration = Duration::from_millis(25);

/// Interval between progress reports.
const TELL: Duration = Duration::from_secs(1);

/// Why there is no state.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SearchError {
    /// The received parts cannot be stored.
    #[error(transparent)]
    File(#[from] FileError),
    /// The state needs a newer program, or verified parts do not fit together. No peer is at fault.
    #[error(transparent)]
    Snapshot(#[from] SnapshotError),
    /// The node has stopped.
    #[error("the node has stopped")]
    Stopped,
}

/// A progress report.
#[derive(Clone, Copy, Debug)]
pub enum Step {
    /// The state must be fetched.
    Needed,
    /// Number of accounts received, and the percentage of the state.
    Progress(usize, u8),
}

/// A search for a shard's state.
pub struct Search {
    /// The searching node.
    pub node: NodeId,
    /// Its network.
    pub swarm: SwarmHandle,
    /// The known replicas.
    pub peer_book: Arc<PeerBook>,
    /// The committees that the node knows. The search adds nothing: what it learns is part of its result.
    pub roster: Roster,
    /// The limits of the genesis.
    pub limits: smt_types::Limits,
    /// The shard's fee account, from the genesis.
    pub fee_account: Option<smt_types::Address>,
}

/// A request and its outcome.
type Asked = (NodeId, Ask, Result<Answer, String>);

impl Search {
    /// Fetches the state of a cut later than `own` and keeps its parts in `file`. Returns `None` if the replica can
    /// catch up by itself, unless `is_wanted`.
    ///
    /// # Errors
    /// [`SearchError`].
    pub fn run<'a>(
        &'a self,
        own: Epoch,
        is_wanted: bool,
        file: &'a Path,
        report: &'a (dyn Fn(Step) + Sync),
    ) -> BoxFuture<'a, Result<Option<ShardState>, SearchError>> {
        // Boxed, so that it is not compiled in the crate of the commands, which is not optimised.
        Box::pin(self.fetch(own, is_wanted, file, report))
    }

    async fn fetch(
        &self,
        own: Epoch,
        is_wanted: bool,
        file: &Path,
        report: &(dyn Fn(Step) + Sync),
    ) -> Result<Option<ShardState>, SearchError> {
        let (node, checker) = (self.node, CachedChecker::default());
        let Some(known) = self.roster.of(node.shard) else { return Ok(None) };
        let mut succession = Succession::clone(&known);
        let kept = block_in_place(|| kept(file, own, &mut succession, &checker));
        let (assembly, mut output) = kept.unzip();
        if let Some(assembly) = &assembly {
            info!(%node, accounts = assembly.accounts(), "continuing with the state that an earlier run has fetched in part");
        }
        let mut plan = Plan::new(own, is_wanted, succession, &checker, assembly);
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
            for news in block_in_place(|| plan.answered(now(), from, &ask, outcome)) {
                match news {
                    News::Near => return Ok(None),
                    News::Far => report(Step::Needed),
                    News::Began => output = self.begin(&plan, file)?,
                    News::Chunk(bytes) => {
                        if let Some(writer) = &mut output {
                            block_in_place(|| writer.append(&Part::Accounts(bytes)))?;
                        }
                    }
                    News::Dropped(peer, why) => {
                        warn!(%node, %peer, why, "a peer has sent invalid data of the state and is not asked again");
                    }
                    News::Unusable(error) => return Err(error.into()),
                    News::Complete => {
                        let (sources, succession) = (plan.sources(), plan.succession().clone());
                        let Some(assembly) = plan.into_assembly() else { return Ok(None) };
                        info!(%node, accounts = assembly.accounts(), ms = now(), "received all accounts");
                        return self.finish(assembly, &succession, &sources, &checker).await.map(Some);
                    }
                }
            }
            if reported.elapsed() >= TELL
                && let Some(assembly) = plan.assembly()
            {
                reported = Instant::now();
                report(Step::Progress(assembly.accounts(), assembly.percent()));
            }
        }
    }

    fn begin(&self, plan: &Plan<'_>, file: &Path) -> Result<Option<Writer>, SearchError> {
        let Some(head) = plan.assembly().map(Assembly::head) else { return Ok(None) };
        let (node, epoch) = (self.node, head.opening.certified.header.epoch.0);
        let from: Vec<String> = plan.sources().iter().map(ToString::to_string).collect();
        info!(%node, epoch, ?from, "fetching the state of a certified cut");
        Ok(Some(Writer::begin(file, plan.succession().hand_overs(), head)?))
    }

    /// Builds the ledger and fetches the unconsumed credits.
    async fn finish(
        &self,
        assembly: Assembly,
        succession: &Succession,
        sources: &[NodeId],
        checker: &CachedChecker,
    ) -> Result<ShardState, SearchError> {
        let Search { limits, fee_account, .. } = *self;
        let built = tokio::task::spawn_blocking(move || assembly.finish(limits, fee_account)).await;
        let (head, ledger): (Head, ShardLedger) = built.map_err(|_| SearchError::Stopped)??;
        let mut unconsumed = Vec::new();
        for link in head.opening.links.0.iter().filter(|link| link.sent.count > 0) {
            match self.unconsumed(&head, succession, link.peer, link.sent.count, sources, checker).await {
                Some(credits) => unconsumed.extend(credits),
                None => warn!(shard = %link.peer, "credits to a shard are missing: other replicas must send them"),
            }
        }
        Ok(ShardState { head, ledger, unconsumed, hand_overs: succession.hand_overs().cloned().collect() })
    }

    /// Credits that another shard has not consumed, from the first replica that has them all; `None` if it has consumed
    /// all `sent`.
    async fn unconsumed(
        &self,
        head: &Head,
        succession: &Succession,
        destination: ShardAddress,
        sent: u64,
        sources: &[NodeId],
        checker: &CachedChecker,
    ) -> Option<Option<Unconsumed>> {
        for source in sources {
            let mut credits: Option<Unconsumed> = None;
            loop {
                let ask = Ask::Outbox(destination, credits.as_ref().map(Unconsumed::next));
                let (_, _, answer) = self.ask(*source, ask).await;
                let Ok(Answer::Outbox(start, batch)) = answer else { break };
                if credits.is_none() && start.count >= sent {
                    return Some(None);
                }
                let have = credits.get_or_insert_with(|| Unconsumed::new(destination, start));
                if batch.is_none_or(|batch| !have.take(head, *batch)) {
                    break;
                }
            }
            if let Some(credits) = credits {
                match credits.verify(head, succession, checker) {
                    Ok(()) => return Some(Some(credits)),
                    Err(error) => info!(%source, %error, "a replica lacks some of the credits"),
                }
            }
        }
        None
    }

    /// Sends a request to one replica.
    pub(crate) fn ask(&self, to: NodeId, ask: Ask) -> impl Future<Output = Asked> + Send + use<> {
        let (swarm, peer_book) = (self.swarm.clone(), self.peer_book.clone());
        async move {
            let answer = async {
                let peer = peer_book.peer(to).ok_or_else(|| "not known".to_owned())?;
                let answer = swarm.request(peer, ask.encode(), PATIENCE).await.map_err(|error| error.to_string())?;
                Answer::decode(&answer).map_err(|error| error.to_string())
            };
            let answer = answer.await;
            (to, ask, answer)
        }
    }

    /// The other connected replicas of the shard.
    fn peers(&self) -> Vec<NodeId> {
        let connected = self.swarm.connected();
        let nodes = connected.iter().filter_map(|peer| self.peer_book.node(peer));
        nodes.filter(|node| node.shard == self.node.shard && *node != self.node).collect()
    }
}

/// The state that an earlier run has partly fetched, if it is ahead of ours, and the file, positioned after its last
/// complete record. The file's hand-overs are added to `succession`.
fn kept(file: &Path, own: Epoch, succession: &mut Succession, checker: &CachedChecker) -> Option<(Assembly, Writer)> {
    let mut reader = Reader::open(file).ok()?;
    let (hand_overs, head) = reader.beginning().ok()??;
    for hand_over in hand_overs.iter().skip(succession.hand_overs().count()) {
        succession.push(hand_over, checker).ok()?;
    }
    if head.opening.certified.header.epoch <= own || head.verify(succession, checker).is_err() {
        return None;
    }
    let mut assembly = Assembly::new(head);
    let (mut at, mut count) = (reader.at(), reader.count());
    while let Ok(Some(Part::Accounts(bytes))) = reader.part() {
        if assembly.take(&bytes, None).is_err() {
            break;
        }
        (at, count) = (reader.at(), reader.count());
    }
    let writer = Writer::resume(file, at, count).ok()?;
    Some((assembly, writer))
}
