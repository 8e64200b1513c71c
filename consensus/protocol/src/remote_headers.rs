//! Stores the certified headers of other shards (protocol.md 4.7). A replica learns from them how
//! many of its shard's credits have been consumed, and whether another shard has forked.
//!
//! The headers of the other shards in our triangle arrive by gossip. Any other shard's header
//! arrives only if it changes a channel between that shard and ours.

use crate::context::Cx;
use crate::effect::Event;
use crate::prune::HEADERS_MIN;
use crate::stored::{self, RemoteShard};
use smt_types::ShardAddress;
use smt_types::header::CertifiedHeader;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default)]
pub(crate) struct RemoteHeaders {
    known: BTreeMap<ShardAddress, RemoteShard>,
    /// The shards that have certified two different headers for one epoch.
    forked: BTreeSet<ShardAddress>,
}

impl RemoteHeaders {
    /// Stores a certified header of another shard, and updates what we know of that shard. Returns
    /// `false` if the header is not stored, because its epoch already has one or it is too old.
    ///
    /// Very old headers are not stored, because anybody could fill our disk by replaying them. The
    /// exception is that shard's newest header that has changed a channel with our shard, because
    /// peers may request it.
    pub(crate) fn take(&mut self, cx: &mut Cx<'_>, certified: &CertifiedHeader) -> bool {
        let (shard, epoch) = (certified.header.shard, certified.header.epoch);
        if let Some(known) = stored::HEADERS.get(cx.reader, (shard, epoch)) {
            // Two different headers for one epoch mean that the shard has more faulty replicas than
            // its committee tolerates. We cannot repair that, only report it.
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
        let row = stored::REMOTE_SHARDS.put(shard, remote);
        if *remote != before {
            cx.write(row);
        }
        if !is_old {
            cx.write(stored::put_header(certified));
        }
        !is_old
    }

    /// Returns whether `shard` has been seen to certify two headers for one epoch since this
    /// replica started. If so, this replica leaves that shard's credits out of its reports and
    /// proposals.
    pub(crate) fn is_forked(&self, shard: ShardAddress) -> bool {
        self.forked.contains(&shard)
    }

    pub(crate) fn consumed_by(&self, peer: ShardAddress) -> u64 {
        self.known.get(&peer).map_or(0, |remote| remote.consumed)
    }

    pub(crate) fn restore(&mut self, cx: &Cx<'_>) {
        self.known = stored::remote_shards(cx.reader);
    }
}
