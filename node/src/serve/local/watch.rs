//! Checks the disk space regularly, and compares the clock with the peers' clocks.

use super::Local;
use crate::replica::space::free_bytes;
use crate::rpc::forwarded::CLOCK;
use crate::serve::health::{DISK_FREE_BYTES_MIN, clock_text};
use smt_types::message::NodeId;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

/// Interval between checks of the disk space, and between attempts at the first comparison of clocks.
const LOOK: Duration = Duration::from_secs(5);

/// Number of checks between two comparisons of clocks.
const CLOCK_LOOKS: u32 = 12;

/// Number of peers to ask for their time.
const CLOCKS_ASKED: usize = 8;

/// Longest round trip of a usable answer. Half of it may be an error.
const WAY_MAX: Duration = Duration::from_secs(1);

/// Difference that causes a warning: half an epoch by default, far below the 5 s from which timestamps are refused.
const AHEAD_WARNED_US: u64 = 500_000;

/// The last results. Special values mean "not yet known".
#[derive(Debug)]
pub(crate) struct Watch {
    disk_free_bytes: AtomicU64,
    clock_ahead_us: AtomicI64,
}

impl Default for Watch {
    fn default() -> Watch {
        Watch { disk_free_bytes: AtomicU64::new(u64::MAX), clock_ahead_us: AtomicI64::new(i64::MIN) }
    }
}

impl Watch {
    /// Bytes available to an unprivileged process.
    pub(crate) fn disk_free_bytes(&self) -> Option<u64> {
        Some(self.disk_free_bytes.load(Ordering::Relaxed)).filter(|free| *free != u64::MAX)
    }

    /// How far this clock is ahead of the others, microseconds.
    pub(crate) fn clock_ahead_us(&self) -> Option<i64> {
        Some(self.clock_ahead_us.load(Ordering::Relaxed)).filter(|ahead| *ahead != i64::MIN)
    }

    fn look_at_disk(&self, dir: &Path) {
        let free = free_bytes(dir);
        let before = self.disk_free_bytes.swap(free.unwrap_or(u64::MAX), Ordering::Relaxed);
        if let Some(free) = free.filter(|free| *free < DISK_FREE_BYTES_MIN && before >= DISK_FREE_BYTES_MIN) {
            let free_mib = free >> 20;
            tracing::error!(dir = %dir.display(), free_mib, "the disk is nearly full; soon the replica will pause until there is space");
        }
    }

    fn note_clock(&self, node: NodeId, ahead_us: i64) {
        let is_wrong = |ahead: i64| ahead != i64::MIN && ahead.unsigned_abs() > AHEAD_WARNED_US;
        let before = self.clock_ahead_us.swap(ahead_us, Ordering::Relaxed);
        if is_wrong(ahead_us) && !is_wrong(before) {
            let text = clock_text(ahead_us);
            tracing::warn!(%node, "{text}; correct the clock and restart the node, which ignores changes of the clock while it runs");
        }
    }
}

/// Runs until the task is aborted.
pub(crate) async fn run(local: Arc<Local>) {
    let node = local.handle.node();
    let dir = local.handle.store().dir().to_owned();
    let mut due = 0u32;
    loop {
        local.watch.look_at_disk(&dir);
        // Peers may not be connected yet. And a fast clock makes every cut look old.
        due = due.saturating_sub(1);
        if (due == 0 || local.behind().is_some())
            && let Some(ahead) = clock_ahead(&local).await
        {
            local.watch.note_clock(node, ahead);
            due = CLOCK_LOOKS;
        }
        tokio::time::sleep(LOOK).await;
    }
}

/// Asks peers for their time, the own committee first; `None` if nobody answers.
async fn clock_ahead(local: &Local) -> Option<i64> {
    let me = local.handle.node();
    let connected = local.handle.swarm().connected();
    let nodes = local.view.places.all();
    let mut others: Vec<NodeId> =
        nodes.iter().filter(|(node, peer)| *node != me && connected.contains(peer)).map(|(node, _)| *node).collect();
    others.sort_by_key(|node| (node.shard != me.shard, *node));
    let clock = local.view.clock;
    let ask = |node| async move {
        let sent = clock.now();
        let theirs: u64 = local.ask_replica(node, CLOCK, &(), WAY_MAX).await.ok()?;
        let middle = sent.midpoint(clock.now());
        i64::try_from(i128::from(middle).saturating_sub(i128::from(theirs))).ok()
    };
    let asked = others.into_iter().take(CLOCKS_ASKED).map(ask);
    median(futures::future::join_all(asked).await.into_iter().flatten().collect())
}

/// The median of all clocks, including this one (0). With an even number, the middle value nearer to ours, so that a
/// single peer with a wrong clock has no effect.
fn median(mut ahead: Vec<i64>) -> Option<i64> {
    if ahead.is_empty() {
        return None;
    }
    ahead.push(0);
    ahead.sort_unstable();
    let middle = ahead.len() / 2;
    let two = [ahead.get(ahead.len().saturating_sub(1) / 2), ahead.get(middle)];
    two.into_iter().flatten().copied().min_by_key(|value| value.unsigned_abs())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_wrong_clock_accuses_nobody_and_is_told_itself() {
        assert_eq!(median(vec![]), None);
        assert_eq!(median(vec![7_000_000]), Some(0));
        assert_eq!(median(vec![2_000_000, 2_001_000]), Some(2_000_000));
        assert_eq!(median(vec![-2_000_000, 5]), Some(0));
        assert_eq!(median(vec![-9, -8, -7, 1]), Some(-7));
        assert_eq!(median(vec![-9, -8, -7]), Some(-7));
    }

    #[test]
    fn space_is_unknown_until_somebody_has_looked() {
        let dir = tempfile::tempdir().unwrap();
        let watch = Watch::default();
        assert_eq!((watch.disk_free_bytes(), watch.clock_ahead_us()), (None, None));
        watch.look_at_disk(dir.path());
        assert!(watch.disk_free_bytes().is_some());
    }
}
