//! Fetches the epochs that neither the store nor the archive has.
//!
//! It works from the newest gap backwards. So histories grow without holes, and each segment ends
//! at a header that this node knows already.

use crate::disk_space::free_bytes;
use crate::handle::ReplicaHandle;
use crate::past::{PART_BYTES, Rest};
use crate::peers::PeerBook;
use crate::sync::{Answer, Ask};
use smt_archive::web::Mirror;
use smt_archive::{ArchiveError, Flaw, Folder, Head, Span};
use smt_base::output::chain;
use smt_gossip::{PeerId, SwarmHandle};
use smt_types::message::NodeId;
use std::collections::BTreeMap;
use std::io::{self, Cursor, Read};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;
use tracing::{debug, info, warn};

/// The time between two looks for gaps. It doubles while no source has them.
const PAUSE: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(64);

/// When the pause has grown to this, a gap is reported in the log.
const PAUSE_OF_WARNING: Duration = Duration::from_secs(16);

/// The time limit for a peer's answer. A peer serves one follower at a time.
const PATIENCE: Duration = Duration::from_secs(20);

/// A download that takes longer goes on in the background while the other sources are asked.
const SLOW: Duration = Duration::from_secs(30);

/// The time between two reports of progress in the log.
const REPORT: Duration = Duration::from_secs(60);

/// Where segments come from.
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

/// For each source by name: how long its last download has taken, and that download if it was too
/// slow to wait for.
type Attempts = BTreeMap<String, (Duration, Option<Copying>)>;

/// A download, which returns the epochs that it has added.
type Copying = JoinHandle<Result<Span, ArchiveError>>;

/// The task that fills gaps.
pub(super) struct Filler {
    pub(super) handle: Arc<ReplicaHandle>,
    pub(super) peer_book: Arc<PeerBook>,
    pub(super) folder: Arc<Folder>,
    pub(super) mirrors: Vec<Mirror>,
    pub(super) disk_reserve_mib: u32,
}

impl Filler {
    /// Runs until the task is aborted.
    pub(super) async fn run(self) {
        let (node, mut pause, mut failed) = (self.handle.node(), PAUSE, None);
        let (mut reported, mut retry, mut attempts) =
            (None::<Instant>, Instant::now(), Attempts::new());
        loop {
            let gaps = tokio::task::block_in_place(|| self.handle.past.missing());
            // A new gap is tried at once, however long the older ones have been waiting.
            if gaps.is_empty() || (failed.as_ref() == Some(&gaps) && retry.elapsed() < pause) {
                if gaps.is_empty() && reported.take().is_some() {
                    info!(%node, "the archive has no gaps any more");
                }
                tokio::time::sleep(PAUSE).await;
                continue;
            }
            if reported.is_none_or(|at| at.elapsed() >= REPORT) {
                info!(%node, epochs = gaps.iter().map(|gap| gap.count()).sum::<u64>(), "fetching the epochs that this node has missed");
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
                warn!(%node, gaps = gaps.len(), "this node's history lacks {gap}: {reason}");
            }
            (failed, retry) = (Some(gaps), Instant::now());
        }
    }

    /// Adds one segment of the newest gap that any source can fill. The source that was fastest
    /// last time is asked first.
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
            let (began, mut copying) = (Instant::now(), self.fetch(gap, source.clone()));
            let copied = tokio::time::timeout(SLOW, &mut copying).await;
            *took = began.elapsed();
            let Ok(copied) = copied else {
                *slow = Some(copying);
                continue;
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

    /// A long history must not fill the disk to the point at which the replica pauses.
    fn check_room(&self) -> Result<(), String> {
        let dir = self.folder.path("");
        if !dir.exists() {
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

    /// Begins to copy the newest segment that `source` has of `gap`.
    fn fetch(&self, gap: Span, source: Source) -> Copying {
        // A download may block for long, and must not keep the store of a stopped node open.
        let (handle, folder, swarm) =
            (Arc::downgrade(&self.handle), self.folder.clone(), self.handle.swarm().clone());
        let copy = move || {
            let goes_on = |_| handle.upgrade().is_some_and(|handle| handle.is_running());
            let accept = |head: &Head| match handle.upgrade() {
                Some(handle) if head.span.within(gap).count() > 0 => {
                    check_anchor(&handle, &folder, head)
                }
                _ => Err(Flaw::OtherSpan(head.span)),
            };
            match source {
                Source::Peer(node, peer) => {
                    let mut download =
                        Download { swarm, peer, part: Cursor::default(), next: Some((gap, None)) };
                    folder.copy(
                        &mut download,
                        &format!("the segment from replica {node}"),
                        &goes_on,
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
                        &goes_on,
                        accept,
                    )
                }
            }
        };
        tokio::task::spawn_blocking(copy)
    }
}

/// Verifies that a segment ends on this node's own chain of headers. Where the node knows no header
/// there, the signatures have to be of the present committee, because the keys of a closed one may
/// have leaked.
fn check_anchor(handle: &ReplicaHandle, folder: &Folder, head: &Head) -> Result<(), Flaw> {
    let (last, opening) = (head.span.last, head.before.epoch());
    match handle.past.digest_of(last) {
        Some(known) if head.cut(last).map(|cut| cut.header.digest()) != Some(known) => {
            Err(Flaw::OtherChain(last))
        }
        Some(_) => {
            // This segment is true, so an older one that does not lead to it is false.
            if folder
                .segment_of(opening)
                .is_ok_and(|older| older.head().cut(opening) != Some(&head.before))
            {
                handle.past.discard(opening, &folder.invalid()(Flaw::OtherChain(opening)));
            }
            Ok(())
        }
        // The next segment may be here already, and only wait to be indexed. Adding this one
        // verifies that it leads there.
        None if folder.cut(last).is_err()
            && folder.trust().has_closed(&head.certified().header) =>
        {
            Err(Flaw::Unanchored(last))
        }
        None => Ok(()),
    }
}

/// The bytes of a segment that a peer sends, part by part. Reading blocks.
struct Download {
    swarm: SwarmHandle,
    peer: PeerId,
    part: Cursor<Vec<u8>>,
    /// What to request next, or `None` after the last part.
    next: Option<(Span, Option<u64>)>,
}

impl Download {
    fn request(&self, span: Span, offset: Option<u64>) -> io::Result<(Vec<u8>, Option<Rest>)> {
        let request = self.swarm.request_when_free(
            self.peer,
            Ask::Segment(span, offset).encode(),
            PATIENCE,
            PATIENCE,
        );
        let answer =
            tokio::runtime::Handle::current().block_on(request).map_err(io::Error::other)?;
        match Answer::decode(&answer) {
            // A short part before the end is refused, because a peer could otherwise hold this node
            // up by trickling bytes.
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
