//! The background task that fills gaps in a node's history: ranges of epochs that neither its store
//! nor its archive has, for example because the node skipped them in a state sync.
//!
//! The task downloads the missing [segments](smt_archive::segment::Segment) from peers or from
//! [mirrors](Mirror).
//!
//! The task works backwards from the end of the newest gap. That way, each downloaded segment ends
//! at a header that this node already knows, and can be verified against that header.

use crate::disk_space::free_bytes;
use crate::handle::ReplicaHandle;
use crate::past::{Continuation, PART_BYTES, Past};
use crate::peers::PeerBook;
use crate::sync::{Answer, Ask};
use smt_archive::web::Mirror;
use smt_archive::{ArchiveError, Flaw, Folder, Preface, Span};
use smt_base::output::chain;
use smt_gossip::{PeerId, SwarmHandle};
use smt_types::message::NodeId;
use std::collections::BTreeMap;
use std::io::{self, Cursor, Read};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;
use tracing::{debug, info, warn};

/// The interval between checks for gaps.
const PAUSE: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(64);

const PAUSE_OF_WARNING: Duration = Duration::from_secs(16);

/// The time limit for a peer's answer. It allows for waiting, because a peer serves one follower at
/// a time.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);

/// A download that takes longer than this continues in the background while the other sources are
/// tried.
const SLOW: Duration = Duration::from_secs(30);

const REPORT: Duration = Duration::from_secs(60);

#[derive(Clone)]
enum Source {
    Peer(NodeId, PeerId),
    Web(Mirror),
}

impl Source {
    fn name(&self) -> String {
        match self {
            Source::Peer(node, _) => format!("replica {node}"),
            Source::Web(mirror) => mirror.to_string(),
        }
    }
}

/// Maps each source's name to the duration of its last download, and to that download's task if it
/// was left running in the background.
type Attempts = BTreeMap<String, (Duration, Option<Copying>)>;

type Copying = JoinHandle<Result<Span, ArchiveError>>;

pub(super) struct Filler {
    pub(super) handle: Arc<ReplicaHandle>,
    pub(super) peer_book: Arc<PeerBook>,
    pub(super) past: Arc<Past>,
    pub(super) folder: Arc<Folder>,
    pub(super) mirrors: Vec<Mirror>,
    pub(super) disk_reserve_mib: u32,
}

impl Filler {
    pub(super) async fn run(self) {
        let (node, mut pause, mut failed) = (self.handle.node(), PAUSE, None);
        let (mut reported, mut retry, mut attempts) =
            (None::<Instant>, Instant::now(), Attempts::new());
        loop {
            let gaps = tokio::task::block_in_place(|| self.past.missing());
            // A new gap is tried at once, however long the older ones have been waiting.
            if gaps.is_empty() || (failed.as_ref() == Some(&gaps) && retry.elapsed() < pause) {
                if gaps.is_empty() && reported.take().is_some() {
                    info!(%node, "the archive has no gaps any more");
                }
                tokio::time::sleep(PAUSE).await;
                continue;
            }
            if reported.is_none_or(|at| at.elapsed() >= REPORT) {
                info!(
                    %node,
                    epochs = gaps.iter().map(|gap| gap.count()).sum::<u64>(),
                    "fetching the epochs that this node has missed"
                );
                reported = Some(Instant::now());
            }
            let Err(reason) = self.fill_one(&gaps, &mut attempts).await else {
                (pause, failed) = (PAUSE, None);
                continue;
            };
            pause = if failed.as_ref() == Some(&gaps) {
                pause.saturating_mul(2).min(PAUSE_MAX)
            } else {
                PAUSE
            };
            // Peers may not be connected yet, so only a failure that lasts is worth a warning, and
            // only once.
            if let Some(gap) = gaps.last().filter(|_| pause == PAUSE_OF_WARNING) {
                let (folder, gaps) = (&self.folder, gaps.len());
                warn!(%node, gaps, "this node's history lacks {gap} of {folder}: {reason}");
            }
            (failed, retry) = (Some(gaps), Instant::now());
        }
    }

    /// Adds one segment from the newest gap that any source can fill. Untried sources go first, and
    /// then those that were fastest last time. The error is an explanation for the log.
    async fn fill_one(&self, gaps: &[Span], attempts: &mut Attempts) -> Result<(), String> {
        tokio::task::block_in_place(|| self.check_room())?;
        let replicas = self.peer_book.among(self.handle.swarm().connected());
        let ours = replicas.into_iter().filter(|(node, _)| node.shard == self.handle.node().shard);
        let mut sources: Vec<Source> = ours.map(|(node, peer)| Source::Peer(node, peer)).collect();
        sources.extend(self.mirrors.iter().cloned().map(Source::Web));
        sources.sort_by_key(|source| attempts.get(&source.name()).map(|(took, _)| *took));
        let mut reason =
            "no connected replica has them; name a published archive with --archive-url".to_owned();
        let choices = Vec::from_iter(
            gaps.iter().rev().flat_map(|gap| sources.iter().map(|source| (*gap, source))),
        );
        for (gap, source) in choices {
            let (took, slow) = attempts.entry(source.name()).or_default();
            if slow.as_ref().is_some_and(|copying| !copying.is_finished()) {
                reason = format!("{} is very slow", source.name());
                continue;
            }
            // If a slow download has finished in the background, its result counts as this attempt.
            let copied = if let Some(finished) = slow.take() {
                finished.await
            } else {
                let (began, mut copying) = (Instant::now(), self.fetch(gap, source.clone()));
                let copied = tokio::time::timeout(SLOW, &mut copying).await;
                *took = began.elapsed();
                let Ok(copied) = copied else {
                    *slow = Some(copying);
                    continue;
                };
                copied
            };
            match copied.unwrap_or(Err(ArchiveError::Interrupted)) {
                Ok(span) => {
                    debug!(node = %self.handle.node(), "fetched {span}");
                    return Ok(());
                }
                Err(ArchiveError::Missing(_)) => {}
                Err(ArchiveError::Fetch { source, .. })
                    if source.kind() == io::ErrorKind::NotFound => {}
                Err(error @ ArchiveError::Invalid { .. }) => {
                    warn!(node = %self.handle.node(), "{error}")
                }
                Err(error) => reason = chain(&error),
            }
        }
        Err(reason)
    }

    /// Fails if less than twice the disk reserve is free, so that fetching a long history cannot
    /// fill the disk until the replica pauses.
    fn check_room(&self) -> Result<(), String> {
        let dir = self.folder.path("");
        if !dir.exists() {
            // This creates the folder, which must exist before its free space can be measured.
            self.folder.publish().map_err(|error| chain(&error))?;
        }
        let wanted = u64::from(self.disk_reserve_mib).saturating_mul(2 << 20);
        match free_bytes(&dir) {
            Some(free) if free < wanted => {
                Err(format!("only {} MiB are free in {}", free >> 20, dir.display()))
            }
            _ => Ok(()),
        }
    }

    /// Starts copying the newest segment of `gap` that `source` has.
    fn fetch(&self, gap: Span, source: Source) -> Copying {
        // Hold the replica only weakly, because a download may block for a long time and must not
        // keep a stopped node's store open.
        let (handle, folder, swarm) =
            (Arc::downgrade(&self.handle), self.folder.clone(), self.handle.swarm().clone());
        let (past, wanted) = (Arc::downgrade(&self.past), gap.shifted(self.past.offset));
        let copy = move || {
            let should_continue = |_| handle.upgrade().is_some_and(|handle| handle.is_running());
            let accept = |preface: &Preface| match past.upgrade() {
                Some(past) if preface.span.within(gap).count() > 0 => {
                    check_anchor(&past, &folder, preface)
                }
                _ => Err(Flaw::OtherSpan(preface.span)),
            };
            match source {
                Source::Peer(node, peer) => {
                    let mut download = Download {
                        swarm,
                        peer,
                        part: Cursor::default(),
                        next: Some((wanted, None)),
                    };
                    folder.copy(
                        &mut download,
                        &format!("the segment from replica {node}"),
                        &should_continue,
                        accept,
                    )
                }
                Source::Web(mirror) => {
                    let listing = mirror.listing(folder.trust().shard())?.unwrap_or_default();
                    let newest = gap
                        .among(&listing.epochs())
                        .pop()
                        .and_then(|run| listing.segment_of(run.last));
                    mirror.copy_segment(
                        &folder,
                        newest.ok_or(ArchiveError::Missing(gap))?,
                        &should_continue,
                        accept,
                    )
                }
            }
        };
        tokio::task::spawn_blocking(copy)
    }
}

/// Verifies that a downloaded segment ends on this node's own chain of headers. If the node knows
/// no header for the segment's last epoch, the segment must be signed by the current committee or
/// lead to the next segment in the folder, because a former committee's keys may have leaked.
fn check_anchor(past: &Past, folder: &Folder, preface: &Preface) -> Result<(), Flaw> {
    let (last, opening) = (preface.span.last, preface.before.epoch());
    match past.digest_of(last) {
        Some(known) if preface.cut(last).map(|cut| cut.header.digest()) != Some(known) => {
            Err(Flaw::OtherChain(last))
        }
        Some(_) => {
            // This segment is on our chain. If the preceding segment in our archive does not end
            // with the header that this segment builds on, the preceding segment is wrong. Discard
            // it.
            if folder
                .segment_of(opening)
                .is_ok_and(|older| older.preface().cut(opening) != Some(&preface.before))
            {
                past.discard(opening, &folder.invalid()(Flaw::OtherChain(opening)));
            }
            Ok(())
        }
        // If the folder has the next segment, `Folder::add` verifies that this segment leads to it.
        None if folder.cut(last).is_err()
            && folder.trust().has_closed(&preface.certified().header) =>
        {
            Err(Flaw::Unanchored(last))
        }
        None => Ok(()),
    }
}

struct Download {
    swarm: SwarmHandle,
    peer: PeerId,
    part: Cursor<Vec<u8>>,
    /// The epochs, by [running number](crate::lineage), and the offset to request next, or `None`
    /// after the last part.
    next: Option<(Span, Option<u64>)>,
}

impl Download {
    /// Requests one part, and returns its bytes and where to continue. Without an `offset`, the
    /// peer starts a segment with the newest epochs of `span` that it has.
    fn request(
        &self,
        span: Span,
        offset: Option<u64>,
    ) -> io::Result<(Vec<u8>, Option<Continuation>)> {
        // The first timeout limits the wait while too many of our requests to the peer are in
        // flight, and the second the wait for the answer.
        let request = self.swarm.request_when_free(
            self.peer,
            Ask::Segment(span, offset).encode(),
            REQUEST_TIMEOUT,
            REQUEST_TIMEOUT,
        );
        let answer =
            tokio::runtime::Handle::current().block_on(request).map_err(io::Error::other)?;
        match Answer::decode(&answer) {
            // Only the last part may be short. Without this rule, a peer could stall this node by
            // trickling bytes.
            Ok(Answer::Segment(bytes, rest)) if rest.is_none() || bytes.len() >= PART_BYTES => {
                Ok((bytes, rest))
            }
            Ok(Answer::Gone) => Err(io::ErrorKind::NotFound.into()),
            _ => Err(io::Error::other("the answer is no part of a segment")),
        }
    }
}

impl Read for Download {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let count = self.part.read(buffer)?;
            let Some((span, offset)) = self.next.filter(|_| count == 0 && !buffer.is_empty())
            else {
                return Ok(count);
            };
            let (bytes, rest) = self.request(span, offset)?;
            (self.part, self.next) =
                (Cursor::new(bytes), rest.map(|(span, offset)| (span, Some(offset))));
        }
    }
}
