//! Reads an [`Export`] from a stopped replica's store.
//!
//! An export holds no secret key, so operators can exchange their exports. The restart does not
//! trust an export, and verifies what it uses.

use crate::error::RestartError;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::{Ledger, Network, Reader, stored};
use smt_ledger::history::StoredHistory;
use smt_ledger::snapshot::Opening;
use smt_ledger::{Contents, ShardLedger, history};
use smt_trie::History;
use smt_types::credit::Parcel;
use smt_types::cut::Decision;
use smt_types::header::{CertifiedHeader, ChannelChanges};
use smt_types::log::{Entry, LogCertificate};
use smt_types::message::NodeId;
use smt_types::report::Report;
use smt_types::vote::Vote;
use smt_types::{Bounded, Digest, Epoch, Excerpt, HandOver, ShardAddress, SnapshotHeader};
use std::collections::BTreeSet;

/// How many bytes of already delivered credits an export keeps per channel by default. This is
/// enough for about 100,000 payments. If an adjacent shard can be recovered only at an older state,
/// these credits explain the money that has moved since.
pub const RECENT_CREDIT_BYTES: usize = 16 << 20;

/// The number of earlier headers in an export. A fork between two exports is detected only if they
/// are at most this many epochs apart.
const EARLIER_HEADERS: usize = 4_096;

/// An *export*: everything that a restart needs from one store.
#[derive(Clone, Debug, BorshSerialize, BorshDeserialize)]
pub struct Export {
    /// The replica or follower that the store belonged to.
    pub node: NodeId,
    /// The state after the newest cut. Its header can have fewer signatures than a quorum.
    pub state: State,
    /// The newest [`Report`] that the store's replica has signed. It proves that the store belonged
    /// to a voting member of the committee, and so holds that member's votes.
    pub report: Option<Report>,
    /// The headers before the newest cut's, newest first.
    pub earlier: Vec<SnapshotHeader>,
    /// The hand-overs of all shards.
    pub hand_overs: Vec<HandOver>,
    /// The batches that may have payments beyond the cut, each with all votes that are known.
    pub batches: Vec<(Excerpt, Vec<Vote>)>,
    /// The log entries that follow `state`, and those that follow `fallback`.
    pub entries: Vec<Entry>,
    /// The newest quorum of prepare votes for a log entry.
    pub fixed: Option<LogCertificate>,
    /// The newest parcels of all channels, in both directions.
    pub parcels: Vec<Parcel>,
    /// The newest headers of other shards.
    pub neighbours: Vec<CertifiedHeader>,
    /// The newest state whose header a quorum has signed, if that is older than `state`.
    pub fallback: Option<State>,
}

/// A shard's state after one cut.
#[derive(Clone, Debug, BorshSerialize, BorshDeserialize)]
pub struct State {
    /// The cut's header, with the roots and channels that its state hash commits to.
    pub opening: Opening,
    /// The cut's decision; `None` at epoch 0.
    pub decision: Option<Decision>,
    /// The shard's history, in compact form.
    pub history: History,
    /// The accounts and objects.
    pub contents: Contents,
}

impl State {
    fn read(store: &dyn Reader, opening: Opening, contents: Contents) -> Option<State> {
        let epoch = opening.certified.header.epoch;
        let (decision, history) =
            (stored::decision(store, epoch), StoredHistory::new(store, epoch).frontier()?);
        let is_decided = decision.is_some() || epoch == Epoch(0);
        is_decided.then_some(State { opening, decision, history, contents })
    }

    fn later_entries(&self, store: &dyn Reader) -> Vec<Entry> {
        let term = self.decision.as_ref().map_or(Epoch(0), |cut| cut.value.log.term);
        let next = self.opening.parts.log.position.saturating_add(1);
        stored::entries_from(store, term, next).collect()
    }

    /// Returns the state at the store's newest certified header, by undoing the later cuts on a
    /// copy. Returns `None` if there are no later cuts, or if they are too many or pruned.
    fn fallback(store: &dyn Reader, network: &Network, ledger: &ShardLedger) -> Option<State> {
        let mut epochs = (0..=ledger.epoch().0).rev().take(EARLIER_HEADERS).map(Epoch);
        let certified = epochs.find_map(|at| certified_header(store, network, ledger.shard(), at));
        let certified = certified.filter(|found| found.header.epoch < ledger.epoch())?;
        let epoch = certified.header.epoch;
        let (contents, channels) = ledger.undo_to(store, epoch)?;
        let opening = Opening { certified, parts: history::PARTS.get(store, epoch)?.0, channels };
        State::read(store, opening, contents)
    }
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
        let certified = certified_header(store, network, node.shard, epoch)
            .or_else(|| own_header(store, epoch))
            .ok_or(RestartError::Store(epoch))?;
        let opening = Opening { certified, parts: ledger.parts(), channels: ledger.channels() };
        let state =
            State::read(store, opening, ledger.contents()).ok_or(RestartError::Store(epoch))?;
        let fallback = State::fallback(store, network, &ledger);
        let entries = [&state].into_iter().chain(&fallback).flat_map(|it| it.later_entries(store));
        let entries = entries.collect();
        let oldest = fallback.as_ref().unwrap_or(&state).opening.certified.header.epoch;
        let earlier = (1..epoch.0)
            .rev()
            .take(EARLIER_HEADERS)
            .map_while(|epoch| stored::OWN_HEADERS.get(store, Epoch(epoch)));
        let hand_overs = stored::HAND_OVERS.scan(store).values();

        let (mut parcels, mut neighbours) = (Vec::new(), Vec::new());
        let remotes = stored::remote_shards(store);
        for peer in network.routes.adjacent(node.shard) {
            let remote = remotes.get(&peer).copied().unwrap_or_default();
            let linked = stored::HEADERS.get(store, (peer, remote.linked));
            let offered = linked
                .as_ref()
                .and_then(|linked| linked.changes.with(node.shard))
                .map(|pair| pair.sent.count);
            let (sent, received) = (ledger.outbox(peer).count, ledger.cursor(peer).count);
            // Export three ranges of credits: those that we have sent, those that we have recently
            // consumed, and those that have arrived but are not consumed yet.
            parcels.extend(newest_parcels(
                store,
                stored::OUTBOX,
                peer,
                remote.consumed,
                sent,
                credit_bytes,
            ));
            parcels.extend(newest_parcels(
                store,
                stored::INBOX,
                peer,
                received,
                received,
                credit_bytes,
            ));
            parcels.extend(newest_parcels(
                store,
                stored::INBOX,
                peer,
                received,
                offered.unwrap_or(0),
                0,
            ));
            neighbours.extend(
                linked.into_iter().chain(stored::HEADERS.get(store, (peer, remote.newest))),
            );
        }
        Ok(Export {
            node,
            state,
            // Search backwards from the next epoch, for which the replica may have reported
            // already.
            report: (0..=epoch.0.saturating_add(1))
                .rev()
                .take(EARLIER_HEADERS)
                .find_map(|epoch| stored::reports(store, Epoch(epoch)).pop()),
            earlier: earlier.map(|own| own.header).collect(),
            hand_overs: hand_overs.collect(),
            batches: batches(store, oldest, epoch),
            entries,
            fixed: stored::LOG_PROOF.get(store, ()),
            parcels,
            neighbours,
            fallback,
        })
    }

    /// Returns an export that has only this one's fallback state, if there is one.
    #[must_use]
    pub fn fallen_back(&self) -> Option<Export> {
        let state = self.fallback.clone()?;
        let mut earlier = self.earlier.clone();
        earlier.retain(|header| header.epoch < state.opening.certified.header.epoch);
        let (hand_overs, batches, entries, parcels, neighbours) = Default::default();
        Some(Export {
            node: self.node,
            state,
            report: None,
            earlier,
            hand_overs,
            batches,
            entries,
            fixed: None,
            parcels,
            neighbours,
            fallback: None,
        })
    }

    /// Returns the header of the newest state, and that of the fallback state if there is one.
    pub fn headers(&self) -> impl Iterator<Item = &SnapshotHeader> {
        let fallback = self.fallback.iter().map(|fallback| &fallback.opening.certified.header);
        std::iter::once(self.header()).chain(fallback)
    }

    /// Returns the header of the exported state.
    #[must_use]
    pub fn header(&self) -> &SnapshotHeader {
        &self.state.opening.certified.header
    }
}

/// Returns the header of `epoch` if the store has a quorum's signatures for it. The genesis header
/// needs none.
fn certified_header(
    store: &dyn Reader,
    network: &Network,
    shard: ShardAddress,
    epoch: Epoch,
) -> Option<CertifiedHeader> {
    if epoch == Epoch(0) {
        let header = network.genesis_headers_in(shard).first()?.clone();
        return Some(CertifiedHeader {
            header,
            changes: ChannelChanges::default(),
            signatures: Bounded::default(),
        });
    }
    stored::HEADERS.get(store, (shard, epoch))
}

fn own_header(store: &dyn Reader, epoch: Epoch) -> Option<CertifiedHeader> {
    let own = stored::OWN_HEADERS.get(store, epoch)?;
    let signatures =
        Bounded::truncated(own.signed.into_iter().map(|signed| signed.signature).collect());
    Some(CertifiedHeader { header: own.header, changes: own.changes, signatures })
}

/// Returns the batches that may still have payments outside any cut, and those of the cuts from
/// `oldest` to `newest`, each with its votes.
fn batches(store: &dyn Reader, oldest: Epoch, newest: Epoch) -> Vec<(Excerpt, Vec<Vote>)> {
    let mut digests: BTreeSet<Digest> = stored::LIVE.scan(store).keys().collect();
    let epochs = oldest.0..=newest.0;
    for cut in epochs.filter_map(|epoch| stored::decision(store, Epoch(epoch))) {
        digests.extend(cut.value.bits.iter().map(|bits| bits.header));
    }
    let with_votes = |digest: &Digest| {
        let (batch, own) = stored::BATCHES.get(store, *digest)?;
        let certificate = stored::CERTIFICATES.get(store, *digest);
        Some((
            batch,
            certificate.iter().flat_map(|certificate| certificate.votes()).chain(own).collect(),
        ))
    };
    let shelved = stored::SHELF
        .scan(store)
        .values()
        .map(|(excerpt, votes)| (excerpt, votes.votes().collect()));
    digests.iter().filter_map(with_votes).chain(shelved).collect()
}

/// Returns parcels of the channel with `peer`, newest first: those with the credits `first..end`,
/// and then about `bytes` bytes of older parcels. Stops early at a missing parcel. `rows` selects
/// the outbox or the inbox.
fn newest_parcels(
    store: &dyn Reader,
    rows: stored::Parcels,
    peer: ShardAddress,
    first: u64,
    mut end: u64,
    mut bytes: usize,
) -> Vec<Parcel> {
    let mut parcels = Vec::new();
    while (end > first || bytes > 0)
        && let Some(parcel) =
            end.checked_sub(1).and_then(|number| stored::parcel(store, rows, peer, number))
    {
        if end <= first {
            bytes = bytes.saturating_sub(borsh::object_length(&parcel).unwrap_or(usize::MAX));
        }
        end = parcel.before().count;
        parcels.push(parcel);
    }
    parcels
}
