//! Builds the protocol's writes to the store for a replica that *adopts* the state of a later cut
//! from its peers (state sync).
//!
//! To continue from a cut that it has not executed, a replica needs three things:
//!
//! - The cut's [`Decision`]. The next cut's value refers to the digest of the decided value.
//! - The cut's certified header.
//! - The credits that the shard's outboxes still have to deliver.
//!
//! The replica's batches, its votes and everything else that it has signed stay unchanged in its
//! store, and are never taken from peers. After these writes,
//! [`Replica::recover`](crate::Replica::recover) rebuilds the state in memory.

use crate::ports::{Column, Write};
use crate::stored::{self, RemoteShard, StoredHeader};
use smt_types::cut::Decision;
use smt_types::header::CertifiedHeader;
use smt_types::{Epoch, ReplicaIndex, ShardAddress};

/// Returns the writes that make `decision`, with the header `certified`, the newest cut in the
/// store of replica `me`. `before` is the epoch of the store's newest cut so far.
#[must_use]
pub fn cut(
    me: ReplicaIndex,
    before: Epoch,
    certified: &CertifiedHeader,
    decision: &Decision,
) -> Vec<Write> {
    let CertifiedHeader { header, changes, .. } = certified;
    let (shard, epoch) = (header.shard, header.epoch);
    let stored = StoredHeader { header: header.clone(), changes: changes.clone(), signed: None };
    let mut writes = vec![
        stored::put(Column::Cut, stored::epoch_key(epoch), decision),
        stored::put(Column::OwnHeader, stored::epoch_key(epoch), &stored),
        stored::put(Column::Header, stored::shard_number_key(shard, epoch.0), certified),
        stored::put_gap(before, epoch),
        stored::put_fetched_position(decision.value.log.end.position),
    ];
    // Store the peers' commit votes, as executing the cut would. Leave out our own vote, because
    // our record in `Column::Seen` must show only a vote that we cast while running on this store.
    let others = decision.commits.votes().filter(|vote| vote.replica != me);
    writes.extend(others.map(|vote| stored::put(Column::Seen, vec![vote.replica.0], &vote)));
    writes
}

/// Returns the writes that set up the outbox to the shard `destination`. `consumed` is the number
/// of the outbox's credits that the destination has consumed.
///
/// A header mentions an outbox only when the outbox has changed. `shown_by` is the newest header,
/// up to the adopted epoch, that mentions this outbox, if such a header is known.
#[must_use]
pub fn outbox(
    destination: ShardAddress,
    consumed: u64,
    shown_by: Option<&CertifiedHeader>,
) -> Vec<Write> {
    let key = stored::shard_key(destination);
    let mut writes = vec![stored::put(
        Column::Other,
        key.clone(),
        &RemoteShard { consumed, ..RemoteShard::default() },
    )];
    // The write above makes this replica forget the destination's headers. Without those headers,
    // it cannot serve peers the credits that it has received from that shard. So delete the record
    // of how far those credits are stored, and they will be fetched again.
    writes.push(stored::delete(Column::InboxTip, key.clone()));
    if let Some(certified) = shown_by {
        let (shard, epoch) = (certified.header.shard, certified.header.epoch);
        writes.push(stored::put(
            Column::Header,
            stored::shard_number_key(shard, epoch.0),
            certified,
        ));
        writes.push(stored::put(Column::LastChange, key, &epoch));
    }
    writes
}
