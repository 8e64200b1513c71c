//! Reads an *export* from a stopped replica's store: everything that a restart needs from that
//! store to build a new genesis.
//!
//! An export holds no secret key, so operators can exchange their exports. The restart does not
//! trust an export, and verifies what it uses.

use crate::error::RestartError;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::{Column, Ledger, Network, Reader, stored};
use smt_ledger::snapshot::Opening;
use smt_ledger::{Contents, ShardLedger};
use smt_types::credit::Parcel;
use smt_types::cut::Decision;
use smt_types::header::{CertifiedHeader, LinkChanges};
use smt_types::log::{Entry, LogCertificate};
use smt_types::message::NodeId;
use smt_types::report::Report;
use smt_types::vote::Vote;
use smt_types::{
    Bounded, Canonical, Digest, Epoch, Excerpt, HandOver, ShardAddress, SnapshotHeader,
};
use std::collections::BTreeSet;

/// How many bytes of already delivered credits an export keeps per channel by default. This is
/// enough for about 100,000 payments. If an adjacent shard can be recovered only at an older state,
/// these credits explain the money that has moved since.
pub const RECENT_CREDIT_BYTES: usize = 16 << 20;

/// The number of earlier headers in an export. A fork between two exports is detected only if they
/// are at most this many epochs apart.
const EARLIER_HEADERS: usize = 4_096;

/// The number of recent cuts whose batches are exported too. A payment's receipt can name a later
/// epoch than the cut that includes the payment, so such a payment could look lost. With these
/// batches, the restart's report can list it as already made.
const RECENT_CUTS: u64 = 3;

/// What one store knows about the last state of its shard.
#[derive(Clone, Debug, BorshSerialize, BorshDeserialize)]
pub struct Export {
    /// The replica or follower that the store belonged to.
    pub node: NodeId,
    /// The header of the newest cut, with the roots and channels that its state hash commits to.
    /// The header can have fewer signatures than a quorum.
    pub opening: Opening,
    /// The decision of that cut; `None` at epoch 0.
    pub decision: Option<Decision>,
    /// The newest report that the store's replica has signed. It proves that the store belonged to
    /// a voting member of the committee, and so holds that member's votes.
    pub report: Option<Report>,
    /// The headers before the newest cut's, newest first.
    pub earlier: Vec<SnapshotHeader>,
    /// The hand-overs of all shards.
    pub hand_overs: Vec<HandOver>,
    /// The batches that may have payments beyond the cut, each with all votes that are known.
    pub batches: Vec<(Excerpt, Vec<Vote>)>,
    /// The entries of the log beyond the cut.
    pub entries: Vec<Entry>,
    /// The newest quorum of prepare votes for a log entry.
    pub fixed: Option<LogCertificate>,
    /// The newest parcels of all channels, in both directions.
    pub parcels: Vec<Parcel>,
    /// The newest headers of other shards.
    pub neighbours: Vec<CertifiedHeader>,
    /// The accounts and objects at the cut.
    pub contents: Contents,
}

impl Export {
    /// Reads an export from the store of `node`. For each channel, it keeps all undelivered credits
    /// and about `credit_bytes` of the delivered ones.
    ///
    /// # Errors
    /// [`RestartError::Ledger`] or [`RestartError::Store`] if the store is damaged.
    pub fn read(
        store: &dyn Reader,
        network: &Network,
        node: NodeId,
        credit_bytes: usize,
    ) -> Result<Export, RestartError> {
        let ledger = ShardLedger::open(node.shard, store)?;
        let epoch = ledger.epoch();
        let certified =
            newest_header(store, network, node.shard, epoch).ok_or(RestartError::Store(epoch))?;
        let decision = stored::decision(store, epoch);
        let earlier = (1..epoch.0)
            .rev()
            .take(EARLIER_HEADERS)
            .map_while(|epoch| stored::own_header(store, Epoch(epoch)));
        let (term, end) =
            (decision.as_ref().map_or(Epoch(0), |cut| cut.value.log.term), ledger.parts().log);
        let hand_overs = stored::rows(store, Column::HandOver, &[], &[]);

        let (mut parcels, mut neighbours) = (Vec::new(), Vec::new());
        let remotes = stored::remote_shards(store);
        for peer in network.routes.adjacent(node.shard) {
            let remote = remotes.get(&peer).copied().unwrap_or_default();
            // `linked` is the peer's newest header that has changed a channel with us, and
            // `offered` is the number of credits that the peer had sent us by then.
            let linked = stored::header(store, peer, remote.linked);
            let offered = linked
                .as_ref()
                .and_then(|linked| linked.changes.with(node.shard))
                .map(|link| link.sent.count);
            let (sent, received) = (ledger.outbox(peer).count, ledger.cursor(peer).count);
            // Export three ranges of credits: those that we have sent, those that we have recently
            // consumed, and those that have arrived but are not consumed yet.
            parcels.extend(newest_parcels(
                store,
                Column::Outbox,
                peer,
                remote.consumed,
                sent,
                credit_bytes,
            ));
            parcels.extend(newest_parcels(
                store,
                Column::Inbox,
                peer,
                received,
                received,
                credit_bytes,
            ));
            parcels.extend(newest_parcels(
                store,
                Column::Inbox,
                peer,
                received,
                offered.unwrap_or(0),
                0,
            ));
            neighbours.extend(linked.into_iter().chain(stored::header(store, peer, remote.newest)));
        }
        Ok(Export {
            node,
            opening: Opening { certified, parts: ledger.parts(), links: ledger.channels() },
            decision,
            // Search backwards from the next epoch, for which the replica may have reported
            // already.
            report: (0..=epoch.0.saturating_add(1))
                .rev()
                .take(EARLIER_HEADERS)
                .find_map(|epoch| stored::reports(store, Epoch(epoch)).pop()),
            earlier: earlier.map(|own| own.header).collect(),
            hand_overs: hand_overs
                .filter_map(|(_, value)| HandOver::from_bytes(&value, value.len()).ok())
                .collect(),
            batches: batches(store, epoch),
            entries: stored::entries_from(store, term, end.position.saturating_add(1)).collect(),
            fixed: stored::log_proof(store),
            parcels,
            neighbours,
            contents: ledger.contents(),
        })
    }

    /// Returns the header of the exported state.
    #[must_use]
    pub fn header(&self) -> &SnapshotHeader {
        &self.opening.certified.header
    }
}

/// Returns the header of the store's newest cut, which is that of `epoch`. The header has a
/// quorum's signatures if the store has them, and otherwise at most this replica's signature. The
/// genesis header has no signatures.
fn newest_header(
    store: &dyn Reader,
    network: &Network,
    shard: ShardAddress,
    epoch: Epoch,
) -> Option<CertifiedHeader> {
    if epoch == Epoch(0) {
        let header = network.genesis_headers_in(shard).first()?.clone();
        return Some(CertifiedHeader {
            header,
            changes: LinkChanges::default(),
            signatures: Bounded::default(),
        });
    }
    stored::header(store, shard, epoch).or_else(|| {
        let own = stored::own_header(store, epoch)?;
        let signatures =
            Bounded::truncated(own.signed.into_iter().map(|signed| signed.signature).collect());
        Some(CertifiedHeader { header: own.header, changes: own.changes, signatures })
    })
}

/// Returns the batches that may still have payments outside any cut, and the batches of the most
/// recent cuts, each with its votes.
fn batches(store: &dyn Reader, epoch: Epoch) -> Vec<(Excerpt, Vec<Vote>)> {
    // `Column::Live` lists the batches that the replica had in memory.
    let live = stored::rows(store, Column::Live, &[], &[])
        .filter_map(|(key, _)| key.try_into().ok().map(Digest));
    let mut digests: BTreeSet<Digest> = live.collect();
    for cut in (0..RECENT_CUTS)
        .filter_map(|back| stored::decision(store, Epoch(epoch.0.checked_sub(back)?)))
    {
        digests.extend(cut.value.bits.iter().map(|bits| bits.header));
    }
    let with_votes = |digest: &Digest| {
        let (batch, own) = stored::batch(store, digest)?;
        let certificate = stored::certificate(store, digest);
        Some((
            batch,
            certificate.iter().flat_map(|certificate| certificate.votes()).chain(own).collect(),
        ))
    };
    let shelved = stored::shelved(store).map(|(excerpt, votes)| (excerpt, votes.votes().collect()));
    digests.iter().filter_map(with_votes).chain(shelved).collect()
}

/// Returns parcels of the channel with `peer`, newest first: those with the credits `first..end`,
/// and then about `bytes` bytes of older parcels. Stops early at a missing parcel. `column` selects
/// the outbox or the inbox.
fn newest_parcels(
    store: &dyn Reader,
    column: Column,
    peer: ShardAddress,
    first: u64,
    mut end: u64,
    mut bytes: usize,
) -> Vec<Parcel> {
    let mut parcels = Vec::new();
    while (end > first || bytes > 0)
        && let Some(parcel) =
            end.checked_sub(1).and_then(|number| stored::parcel(store, column, peer, number))
    {
        if end <= first {
            bytes = bytes.saturating_sub(borsh::object_length(&parcel).unwrap_or(usize::MAX));
        }
        end = parcel.before().count;
        parcels.push(parcel);
    }
    parcels
}
