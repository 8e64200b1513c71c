//! Builds the protocol's writes to the store for a replica that *adopts* the state of a later cut
//! from its peers (state sync).
//!
//! To continue from a cut that it has not executed, a replica needs three things:
//!
//! - The cut's [`Decision`]. The next cut's value refers to the digest of the decided value.
//! - The cut's header. If it lacks its quorum, the replica signs it like one that it has computed.
//! - The credits that the shard's outboxes still have to deliver.
//!
//! The replica's batches, its votes and everything else that it has signed stay unchanged in its
//! store, and are never taken from peers. After these writes,
//! [`Replica::recover`](crate::Replica::recover) rebuilds the state in memory.

use crate::ports::Write;
use crate::stored::{self, RemoteShard, StoredHeader};
use smt_types::cut::Decision;
use smt_types::header::CertifiedHeader;
use smt_types::{Epoch, ReplicaIndex, ShardAddress};

/// Returns the writes that make `decision`, with the header `certified`, the newest cut in the
/// store of replica `me`. `before` is the epoch of the store's newest cut so far, and `quorum` the
/// number of signatures that certify a header.
#[must_use]
pub fn cut(
    me: ReplicaIndex,
    before: Epoch,
    quorum: usize,
    certified: &CertifiedHeader,
    decision: &Decision,
) -> Vec<Write> {
    let CertifiedHeader { header, changes, signatures } = certified;
    let epoch = header.epoch;
    let stored = StoredHeader { header: header.clone(), changes: changes.clone(), signed: None };
    let mut writes = vec![
        stored::CUTS.put(epoch, decision),
        stored::OWN_HEADERS.put(epoch, &stored),
        stored::GAPS.put(epoch, &before),
        stored::FETCHED_POSITION.put((), &decision.value.log.end.position),
    ];
    writes.extend((signatures.len() >= quorum).then(|| stored::put_header(certified)));
    // Store the peers' commit votes, as executing the cut would. Leave out our own vote, because
    // our record in `SEEN` must show only a vote that we cast while running on this store.
    let others = decision.commits.votes().filter(|vote| vote.replica != me);
    writes.extend(others.map(|vote| stored::SEEN.put(vote.replica, &vote)));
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
    let remote = RemoteShard { consumed, ..RemoteShard::default() };
    let mut writes = vec![stored::REMOTE_SHARDS.put(destination, &remote)];
    // The write above makes this replica forget the destination's headers. Without those headers,
    // it cannot serve peers the credits that it has received from that shard. So delete the record
    // of how far those credits are stored, and they will be fetched again.
    writes.push(stored::INBOX_TIPS.delete(destination));
    if let Some(certified) = shown_by {
        writes.push(stored::put_header(certified));
        writes.push(stored::LAST_CHANGES.put(destination, &certified.header.epoch));
    }
    writes
}
