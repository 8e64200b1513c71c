//! The certified headers of other shards (protocol.md 4.7). Those of this replica's triad arrive by
//! gossip. All others arrive only when they change a channel between their shard and this one.

use crate::context::Cx;
use crate::effect::Event;
use crate::ports::Column;
use crate::prune::HEADERS_MIN;
use crate::stored::{self, RemoteShard};
use smt_types::ShardAddress;
use smt_types::header::CertifiedHeader;
use std::collections::{BTreeMap, BTreeSet};

/// All other shards.
#[derive(Clone, Debug, Default)]
pub(crate) struct RemoteHeaders {
    known: BTreeMap<ShardAddress, RemoteShard>,
    /// Those of which two headers of one epoch are certified.
    forked: BTreeSet<ShardAddress>,
}

impl RemoteHeaders {
    /// Stores a certified header of another shard. Returns whether it was new. Very old ones are
    /// not stored, because anybody could fill the disk with history. The exception is the newest
    /// one that lists the channels with this shard, which peers may request.
    pub(crate) fn take(&mut self, cx: &mut Cx<'_>, certified: &CertifiedHeader) -> bool {
        let (shard, epoch) = (certified.header.shard, certified.header.epoch);
        if let Some(known) = stored::header(cx.reader, shard, epoch) {
            // More of its replicas are faulty than its committee bears. Nothing here can mend that.
            if known.header != certified.header && self.forked.insert(shard) {
                cx.event(Event::OtherForked(shard, epoch));
            }
            return false;
        }
        let remote = self.known.entry(shard).or_default();
        let before = *remote;
        remote.newest = remote.newest.max(epoch);
        if let Some(change) = certified.changes.with(cx.id.node.shard) {
            remote.linked = remote.linked.max(epoch);
            remote.consumed = remote.consumed.max(change.received.count);
        }
        let is_old =
            epoch.0.saturating_add(HEADERS_MIN) < remote.newest.0 && epoch != remote.linked;
        let row = stored::put(Column::Other, stored::shard_key(shard), remote);
        if *remote != before {
            cx.write(row);
        }
        if !is_old {
            cx.write(stored::put(
                Column::Header,
                stored::shard_number_key(shard, epoch.0),
                certified,
            ));
        }
        !is_old
    }

    /// Whether this replica has seen two certified headers of one epoch of a shard since its start.
    /// It then names no credits of that shard.
    pub(crate) fn is_forked(&self, shard: ShardAddress) -> bool {
        self.forked.contains(&shard)
    }

    /// How many of this shard's credits `peer` has consumed, as far as its headers here say.
    pub(crate) fn consumed_by(&self, peer: ShardAddress) -> u64 {
        self.known.get(&peer).map_or(0, |remote| remote.consumed)
    }

    /// After a start.
    pub(crate) fn restore(&mut self, cx: &Cx<'_>) {
        self.known = stored::remote_shards(cx.reader);
    }
}
