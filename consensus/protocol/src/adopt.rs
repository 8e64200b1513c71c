//! The rows by which a store takes up the state of a later cut, beside those of the ledger.
//!
//! A replica goes on from a cut that it has not executed with the decision (the next value extends
//! its digest), the header, and what its outboxes still have to deliver. Live batches, votes and
//! everything else that it has signed stay as they are in its own store: none of that is ever taken
//! from others. [`Replica::recover`] does the rest, as after any start.
//!
//! [`Replica::recover`]: crate::Replica::recover

use crate::ports::{Column, Write};
use crate::stored::{self, RemoteShard, StoredHeader};
use smt_types::cut::Decision;
use smt_types::header::CertifiedHeader;
use smt_types::{Epoch, ReplicaIndex, ShardAddress};

/// Rows for the cut of `decision`, whose header is `certified`, in the store of replica `me`, whose
/// newest cut is that of `before`.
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
    // Of itself a replica remembers only what it has cast from this store.
    let others = decision.commits.votes().filter(|vote| vote.replica != me);
    writes.extend(others.map(|vote| stored::put(Column::Seen, vec![vote.replica.0], &vote)));
    writes
}

/// Rows for the outbox to `destination`, which has consumed `consumed` of its credits. `shown_by`:
/// the newest header up to the state's epoch that lists this outbox, if it is known.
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
    // The first row forgets that shard's headers, without which its stored credits cannot be passed
    // on to peers. So they are fetched again.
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
