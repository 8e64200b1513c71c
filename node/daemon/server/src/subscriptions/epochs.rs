//! Serves subscriptions to the topic `epochs`, which sends a client the certified headers of one
//! shard in order.
//!
//! Headers of this node's shard are read from the store whenever the replica announces a new one.
//! So a client can resume from any epoch, and a slow client loses nothing.
//!
//! Headers can be certified out of order. A header is therefore held back until its predecessor has
//! been sent. If the predecessor is still missing when a header two epochs after it is known, the
//! client gets a gap event that names the missing epochs.

use crate::node::Node;
use crate::router::Router;
use smt_api::EventSink;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{EpochEvent, Event, GapEvent, Snapshot, SnapshotQuery};
use smt_api::wire::Decimal;
use smt_consensus::stored;
use smt_types::header::CertifiedHeader;
use smt_types::{Epoch, ShardAddress};
use std::time::Duration;
use tokio::sync::broadcast::error::RecvError;
use tokio::time::timeout;

const PAGE: usize = 64;

/// The time after which another shard is asked for a header although it has reported no new one.
/// The reports come from a single replica, which may withhold them.
const REPORT_TIMEOUT: Duration = Duration::from_secs(5);

fn event_of(certified: &CertifiedHeader) -> EpochEvent {
    EpochEvent {
        shard: certified.header.shard.into(),
        epoch: Decimal(certified.header.epoch.0),
        digest: certified.header.digest().into(),
        supply: Decimal(u128::from(certified.header.supply.0)),
    }
}

pub(super) async fn follow(node: &Node, from: Option<u64>, sink: EventSink) {
    // Subscribe before reading the store, so that nothing is missed in between.
    let mut announced = node.handle.events.headers();
    // Start at epoch 1 at the earliest, because epoch 0 is the genesis, whose header no committee
    // has signed.
    let mut next = from.map(|from| from.max(1));
    if let Some(next) = &mut next
        && !deliver(node, next, None, &sink).await
    {
        return;
    }
    loop {
        let event = match announced.recv().await {
            Ok(header) => event_of(&header),
            // Missed events do no harm, because the next header triggers a read of the store.
            Err(RecvError::Lagged(_)) => continue,
            Err(RecvError::Closed) => return,
        };
        if !deliver(node, next.get_or_insert(event.epoch.0), Some(event), &sink).await {
            return;
        }
    }
}

/// Requests and verifies the headers of another shard one by one, and sends them until the
/// subscription ends. Fails if the shard's replicas are unreachable or behind.
pub(super) async fn follow_elsewhere(
    router: &Router,
    shard: ShardAddress,
    from: Option<u64>,
    sink: EventSink,
) -> Result<(), RpcError> {
    let mut feed = router.feeds.activity(shard);
    // Ask only the shard's own replicas, because other shards do not keep its past headers.
    let get = async |epoch: Option<u64>| {
        let query = SnapshotQuery { shard: shard.into(), epoch: epoch.map(Decimal), round: None };
        router.snapshots.ask_for_snapshot(shard, &query).await
    };
    let event = |snapshot: Snapshot| EpochEvent {
        shard: snapshot.shard,
        epoch: snapshot.epoch,
        digest: snapshot.digest,
        supply: snapshot.supply,
    };
    let mut next = from.map(|from| from.max(1));
    loop {
        let found = match get(next).await {
            // The wanted header was pruned, so continue with the newest one and report a gap.
            Err(error) if error.kind == ErrorKind::Pruned => get(None).await,
            found => found,
        };
        match found {
            Ok(snapshot) if Some(snapshot.epoch.0) >= next => {
                for event in events_to_send(
                    next.get_or_insert(snapshot.epoch.0),
                    vec![event(snapshot)],
                    true,
                ) {
                    if !sink.send_in_turn(event).await {
                        return Ok(());
                    }
                }
            }
            Err(error) if matches!(error.kind, ErrorKind::Behind | ErrorKind::ShardUnavailable) => {
                return Err(error);
            }
            _ => {
                let reported = feed.changed(|activity| activity.headers);
                timeout(REPORT_TIMEOUT, reported).await.unwrap_or(Ok(()))?;
            }
        }
    }
}

/// Sends the known headers of this node's shard from the epoch `next` on, and advances `next`.
/// Waits for the client to accept each header. `announced` is a new header that is possibly not
/// stored yet. Returns `false` if the client is gone.
async fn deliver(
    node: &Node,
    next: &mut u64,
    mut announced: Option<EpochEvent>,
    sink: &EventSink,
) -> bool {
    let shard = node.handle.node().shard;
    loop {
        let before = *next;
        let expected = announced.as_ref().is_some_and(|event| event.epoch.0 == before);
        let stored = if expected {
            Vec::new()
        } else {
            stored::headers(node.committed(), shard, Epoch(before), PAGE)
        };
        let is_last = stored.len() < PAGE;
        let mut known: Vec<EpochEvent> = stored.iter().map(event_of).collect();
        if is_last
            && let Some(event) = announced
                .take_if(|event| known.last().is_none_or(|last| last.epoch.0 < event.epoch.0))
        {
            known.push(event);
        }
        for event in events_to_send(next, known, false) {
            if !sink.send_in_turn(event).await {
                return false;
            }
        }
        // After sending `announced` without reading the store, loop once more: a later header that
        // arrived early may be stored already.
        if *next == before || (is_last && !expected) {
            return true;
        }
    }
}

/// Returns the events to send for `known`, a list of headers in ascending order, and advances
/// `next`, the next epoch to send.
///
/// With `is_lost`, a gap is reported at once, because the missing headers will never arrive.
fn events_to_send(next: &mut u64, known: Vec<EpochEvent>, is_lost: bool) -> Vec<Event> {
    let newest = known.last().map_or(0, |event| event.epoch.0);
    let mut events = Vec::new();
    for event in known {
        let epoch = event.epoch.0;
        if epoch < *next {
            continue;
        }
        if epoch > *next {
            if newest < next.saturating_add(2) && !is_lost {
                break;
            }
            let last = Decimal(epoch.saturating_sub(1));
            events.push(Event::Gap(GapEvent {
                shard: event.shard.clone(),
                first: Decimal(*next),
                last,
            }));
        }
        *next = epoch.saturating_add(1);
        events.push(Event::Epoch(event));
    }
    events
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_api::describe::Describe as _;

    fn sent(next: &mut u64, known: &[u64]) -> Vec<(u64, u64)> {
        let example: EpochEvent = serde_json::from_value(EpochEvent::example()).unwrap();
        let known =
            known.iter().map(|epoch| EpochEvent { epoch: Decimal(*epoch), ..example.clone() });
        let epochs_of = |event| match event {
            Event::Epoch(event) => (event.epoch.0, event.epoch.0),
            Event::Gap(gap) => (gap.first.0, gap.last.0),
            other => panic!("{other:?}"),
        };
        events_to_send(next, known.collect(), false).into_iter().map(epochs_of).collect()
    }

    #[test]
    fn order_is_kept_and_what_is_missing_is_said_when_two_newer_ones_are_known() {
        let mut next = 5;
        assert_eq!(sent(&mut next, &[3, 4, 5, 6]), [(5, 5), (6, 6)]);
        // 7 may still come.
        assert!(sent(&mut next, &[8]).is_empty());
        assert_eq!(sent(&mut next, &[7]), [(7, 7)]);
        assert_eq!(sent(&mut next, &[8]), [(8, 8)]);
        assert!(sent(&mut next, &[8]).is_empty());
        assert_eq!(sent(&mut next, &[11, 12]), [(9, 10), (11, 11), (12, 12)]);
        assert!(sent(&mut next, &[]).is_empty());
        assert_eq!(next, 13);
    }
}
