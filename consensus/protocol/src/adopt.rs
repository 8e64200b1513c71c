//! The rows by which a store takes up the state of a later cut, beside those of the ledger.
//!
//! A replica goes on from a cut that it has not executed with the decision (the next value extends its digest), the header and the
//! cursors of its inboxes. Live batches, votes and everything else that it has signed stay as they are in its own
//! store: none of that is ever taken from others. [`Replica::recover`] does the rest, as after any start.
//!
//! [`Replica::recover`]: crate::Replica::recover

use crate::archive::{self, RemoteShard, StoredHeader};
use crate::ports::{Column, Write};
use smt_types::credit::{Channel, Credit};
use smt_types::cut::Decision;
use smt_types::header::{CertifiedHeader, LinkChanges};
use smt_types::{Epoch, ReplicaIndex, ShardAddress};

/// Rows for the cut of `decision`, whose header is `certified`, in the store of replica `me`, whose newest cut is that of `before`.
/// `links`: all channels of the shard then, ascending by peer.
#[must_use]
pub fn cut(
    me: ReplicaIndex,
    before: Epoch,
    certified: &CertifiedHeader,
    links: &LinkChanges,
    decision: &Decision,
) -> Vec<Write> {
    let CertifiedHeader { header, changes, .. } = certified;
    let (shard, epoch) = (header.shard, header.epoch);
    let stored = StoredHeader { header: header.clone(), changes: changes.clone(), signed: None };
    let mut writes = vec![
        archive::put(Column::Cut, archive::epoch_key(epoch), decision),
        archive::put(Column::OwnHeader, archive::epoch_key(epoch), &stored),
        archive::put(Column::Header, archive::shard_number_key(shard, epoch.0), certified),
        archive::put_gap(before, epoch),
        archive::put_fetched_position(decision.value.log.end.position),
    ];
    // Of itself a replica remembers only what it has cast from this store.
    let others = decision.commits.votes().filter(|vote| vote.replica != me);
    writes.extend(others.map(|vote| archive::put(Column::Seen, vec![vote.replica.0], &vote)));
    // All of our credits have been consumed, but for those that [`outbox`] names.
    for link in links.0.iter().filter(|link| link.sent.count > 0) {
        writes.push(consumed(link.peer, link.sent));
    }
    for link in links.0.iter().filter(|link| link.received.count > 0) {
        // Nothing is held beyond what is consumed; the source is asked for the rest.
        let tip = (link.received, Epoch(0));
        writes.push(archive::put(Column::InboxTip, archive::shard_key(link.peer), &tip));
    }
    writes
}

/// What another shard has consumed of our credits.
fn consumed(by: ShardAddress, consumed: Channel) -> Write {
    archive::put(Column::Other, archive::shard_key(by), &RemoteShard { consumed, ..RemoteShard::default() })
}

/// Rows for credits to `destination` that it has not consumed: `credits` from `start` on. `shown_by`: the newest
/// header up to `epoch` that changed this outbox, if it is known.
#[must_use]
pub fn outbox(
    destination: ShardAddress,
    start: Channel,
    credits: &[Credit],
    shown_by: Option<&CertifiedHeader>,
) -> Vec<Write> {
    let key = |number| archive::shard_number_key(destination, number);
    let first = start.count;
    let mut writes: Vec<Write> = archive::put_outbox(destination, &Vec::from_iter((first..).zip(credits))).collect();
    writes.push(consumed(destination, start));
    if let Some(header) = shown_by {
        let (shard, epoch) = (header.header.shard, header.header.epoch);
        let count = first.saturating_add(u64::try_from(credits.len()).unwrap_or(u64::MAX));
        writes.push(archive::put(Column::Header, archive::shard_number_key(shard, epoch.0), header));
        writes.push(archive::put(Column::LastChange, key(count), &epoch));
    }
    writes
}
