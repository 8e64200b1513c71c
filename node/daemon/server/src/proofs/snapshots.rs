//! Serves the RPC methods for snapshot headers, global cuts, hand-overs and
//! [links](smt_ledger::light::link).
//!
//! Each method has two functions. The function whose name begins with `get_` answers from this
//! node's own data. Its counterpart without that prefix serves clients, and asks other nodes if
//! necessary.
//!
//! In each round, a replica computes the [`Fold`] only of the triangles that contain it.
//!
//! To serve any other triangle, the node walks down from a larger triangle that it knows. On each
//! level it requests the three parts of the next triangle from replicas inside that triangle. It
//! accepts the parts once two replicas agree and the parts fold to the known summary. An accepted
//! result never changes, so it is cached.

use crate::convert;
use crate::forwarder::{Enough, Forwarder, Request, shuffled};
use crate::node::{self, Node};
use futures::future::join_all;
use smt_api::convert::header_signatures;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{GetGlobalCut, GetHandOvers, GetLink, GetSnapshot};
use smt_api::schema;
use smt_api::wire::{Decimal, Hex32, HexBytes};
use smt_consensus::stored;
use smt_consensus::topology::district;
use smt_hierarchy::{Summary, is_in};
use smt_ledger::history::StoredHistory;
use smt_ledger::light;
use smt_replica::folded::Fold;
use smt_types::header::{CertifiedHeader, ChannelChanges};
use smt_types::hierarchy::is_ahead;
use smt_types::message::MAX_MESSAGE_BYTES;
use smt_types::{
    Bounded, Canonical as _, Epoch, RealChecker, ShardAddress, SnapshotHeader, Succession,
};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// The maximum length of an encoded summary, in bytes. It suffices for nine levels.
const SUMMARY_BYTES_MAX: usize = 1024;

/// A round counts as old this many microseconds after its end. A replica may lack the headers of an
/// old round, because it may have skipped them by state sync.
const OLD_ROUND_US: u64 = 30_000_000;

const ASKED_MAX: usize = 3;

fn part(summary: &Summary) -> schema::Part {
    schema::Part {
        triangle: summary.triangle.into(),
        round: Decimal(summary.round),
        root: Hex32(*summary.root.as_bytes()),
        epoch: Decimal(summary.epoch.0),
        supply: Decimal(summary.supply),
        in_flight: Decimal(summary.in_flight),
        early: Decimal(summary.early),
        open: summary.open,
        time_us: Decimal(summary.dense.time_us),
        record: HexBytes(summary.to_bytes()),
    }
}

/// Returns the triangle that a request names, by default the whole network. A single shard is
/// refused, unless it is the whole network.
fn requested_triangle(
    params: &schema::GlobalCutQuery,
    level: u8,
) -> Result<ShardAddress, RpcError> {
    let Some(word) = &params.triangle else { return Ok(ShardAddress::ROOT) };
    let parsed = word.0.parse::<ShardAddress>();
    let triangle =
        parsed.map_err(|error| RpcError::new(ErrorKind::InvalidParams, error.to_string()))?;
    match triangle.level() {
        own if own > level => {
            let text = format!(
                "there is no triangle {triangle}: shards of this network have {level} trits"
            );
            Err(RpcError::new(ErrorKind::InvalidParams, text))
        }
        own if own == level && level > 0 => {
            let text =
                format!("{triangle} is a single shard: smt_getSnapshot has its header of a round");
            Err(RpcError::new(ErrorKind::InvalidParams, text))
        }
        _ => Ok(triangle),
    }
}

fn fold_of(reply: &schema::GlobalCut) -> Option<Fold> {
    let parts =
        reply.parts.iter().map(|part| Summary::from_bytes(&part.record.0, SUMMARY_BYTES_MAX).ok());
    let parts: Vec<Summary> = parts.collect::<Option<_>>()?;
    let summary = Summary::fold(reply.round.0, &parts.clone().try_into().ok()?)?;
    Some((summary, parts))
}

/// Decodes the header in a reply. Returns `None` unless a quorum of its epoch's committee has
/// signed it, and all other fields of the reply match it.
fn certified_header(
    succession: &Succession,
    snapshot: &schema::Snapshot,
) -> Option<SnapshotHeader> {
    let header = SnapshotHeader::from_bytes(&snapshot.header.0, MAX_MESSAGE_BYTES).ok()?;
    let signatures = header_signatures(&snapshot.signatures).ok()?;
    header.check_quorum(&signatures, succession.at(header.epoch), &RealChecker).ok()?;
    let signatures = Bounded::truncated(signatures);
    let certified = CertifiedHeader { header, changes: ChannelChanges::default(), signatures };
    (convert::snapshot(&certified) == *snapshot).then_some(certified.header)
}

pub(crate) struct Snapshots {
    pub(crate) node: Node,
    pub(crate) forwarder: Arc<Forwarder>,
}

impl Snapshots {
    fn cut_reply(&self, (summary, parts): &Fold) -> schema::GlobalCut {
        schema::GlobalCut {
            round: Decimal(summary.round),
            end_us: Decimal(self.node.handle.folded().end_us(summary.round)),
            root: Hex32(*summary.root.as_bytes()),
            epoch: Decimal(summary.epoch.0),
            supply: Decimal(summary.supply),
            in_flight: Decimal(summary.in_flight),
            early: Decimal(summary.early),
            open: summary.open,
            parts: parts.iter().map(part).collect(),
        }
    }

    fn local_fold(
        &self,
        params: &schema::GlobalCutQuery,
        triangle: ShardAddress,
    ) -> Result<Fold, RpcError> {
        let folded = self.node.handle.folded();
        let round = params.round.map(|round| round.0).or_else(|| Some(folded.cut()?.round));
        let found = round.and_then(|round| folded.triangle(round, triangle));
        found.ok_or_else(|| {
            RpcError::new(ErrorKind::NotYet, "there is no cut of that round yet, or no longer")
        })
    }

    pub(crate) async fn get_global_cut(
        &self,
        params: schema::GlobalCutQuery,
    ) -> Result<schema::GlobalCut, RpcError> {
        let triangle = requested_triangle(&params, self.node.level())?;
        Ok(self.cut_reply(&self.local_fold(&params, triangle)?))
    }

    /// Returns the header that represents `shard` in `round`. Normally that is the newest certified
    /// header known here whose timestamp is not after the round's end. So a shard that has stopped
    /// is represented by its last header.
    ///
    /// If a shard's stamps run far ahead of real time, they cannot be matched to rounds. The result
    /// is then the header that this replica has itself used for the round's summary.
    ///
    /// For this node's own shard, returns `None` while a later header of the round may still
    /// arrive, or this node may have missed one.
    pub(crate) fn snapshot_of_round(
        &self,
        shard: ShardAddress,
        round: u64,
    ) -> Option<CertifiedHeader> {
        if let Some(epoch) = self.node.handle.folded().epoch_ahead(round, shard) {
            return self.node.certified(shard, epoch);
        }
        let reader = self.node.committed();
        // `from` returns the first stored header at or after an epoch.
        let from = |epoch: u64| stored::headers(reader, shard, Epoch(epoch), 1).pop();
        let end_us = self.node.handle.folded().end_us(round);
        let is_own = shard == self.node.id().shard;
        let newest = || stored::newest_of(reader, shard).map_or(0, |epoch| epoch.0);
        // Timestamps increase with epochs, so a binary search finds the header.
        let (mut found, mut first, mut last) =
            (None, 0, if is_own { self.node.handle.status().epoch } else { newest() });
        while first <= last {
            let middle = first.midpoint(last);
            match from(middle).filter(|certified| certified.header.dense.time_us <= end_us) {
                Some(certified) => {
                    // A Byzantine shard can sign a header for any epoch, even the highest possible
                    // one, which has no successor.
                    let Some(next) = certified.header.epoch.next() else { return Some(certified) };
                    (first, found) = (next.0, Some(certified));
                }
                None if middle == 0 => break,
                None => last = middle.saturating_sub(1),
            }
        }
        let patience_us =
            u64::from(self.node.view.genesis.epoch_ms).saturating_mul(2_000).max(1_000_000);
        // For our own shard, the header counts as the round's last only once a later header exists
        // or we have waited long enough. For another shard we return what we have, because we are
        // asked only when that shard itself does not answer.
        let has_waited = || {
            self.node.view.clock.now() > end_us.saturating_add(patience_us)
                && self.node.behind().is_none()
        };
        let has_later_header = || {
            from(first).is_some_and(|next| {
                !is_ahead(next.header.dense.time_us, self.node.view.clock.now())
            })
        };
        let is_settled = !is_own || has_later_header() || has_waited();
        found.filter(|_| is_settled)
    }

    pub(crate) async fn global_cut(
        &self,
        params: schema::GlobalCutQuery,
    ) -> Result<schema::GlobalCut, RpcError> {
        let own = self.node.id();
        let wanted = requested_triangle(&params, self.node.level())?;
        let above = (0..=wanted.level()).rev().filter_map(|level| wanted.prefix(level));
        let start =
            above.into_iter().find(|above| is_in(&own.shard, above)).unwrap_or(ShardAddress::ROOT);
        let mut fold = if own.is_follower() {
            // A follower takes no part in the hierarchy, so it trusts its shard's replicas for the
            // starting triangle.
            let query = schema::GlobalCutQuery { triangle: Some(start.into()), ..params };
            let reply = self.forwarder.forward::<GetGlobalCut>(own.shard, &query).await?;
            match fold_of(&reply) {
                Some(fold) if start != wanted => fold,
                _ => return Ok(reply),
            }
        } else {
            // Refuse if this replica is behind. A replica that has lost contact with its shard
            // still computes a summary for each round, but from an outdated header.
            self.node.check_fresh()?;
            self.local_fold(&params, start)?
        };
        while fold.0.triangle != wanted {
            let next = fold.1.iter().find(|part| is_in(&wanted, &part.triangle));
            let Some(next) = next else {
                return Err(RpcError::new(ErrorKind::Internal, "a triangle lacks a part"));
            };
            fold = self.parts_of(next).await?;
        }
        Ok(self.cut_reply(&fold))
    }

    /// Fetches the three parts of a triangle whose summary is known. The parts must fold to that
    /// summary. In addition, replicas of two shards must agree on them, because a single replica
    /// could shift money from one part to another without changing the summary.
    async fn parts_of(&self, summary: &Summary) -> Result<Fold, RpcError> {
        let folded = self.node.handle.folded();
        let fits = |(known, _): &Fold| known.is_same_state(summary);
        if let Some(known) = folded.triangle(summary.round, summary.triangle).filter(fits) {
            return Ok(known);
        }
        let query = schema::GlobalCutQuery {
            round: Some(Decimal(summary.round)),
            triangle: Some(summary.triangle.into()),
        };
        let shards: Vec<ShardAddress> = summary.triangle.shards(self.node.level()).collect();
        // Ask one shard in each of the three parts, because a whole part may be silent.
        let stride = shards.len().checked_div(ASKED_MAX).unwrap_or(1).max(1);
        let mut served: Vec<Fold> = Vec::new();
        let mut why = RpcError::new(
            ErrorKind::NotYet,
            "no two replicas show the same state of that triangle",
        );
        for shard in shards.into_iter().step_by(stride) {
            let check = |reply: schema::GlobalCut| fold_of(&reply).filter(fits);
            match self.forwarder.forward_checked::<GetGlobalCut, _>(shard, &query, check).await {
                Ok(fold) => {
                    let is_same = |(_, parts): &Fold| {
                        parts.iter().zip(&fold.1).all(|(a, b)| a.is_same_state(b))
                    };
                    if served.iter().any(is_same) {
                        folded.keep(fold.0.clone(), fold.1.clone());
                        return Ok(fold);
                    }
                    served.push(fold);
                }
                Err(error) => why = error,
            }
        }
        Err(why)
    }

    /// Returns a shard's header of a round or an epoch.
    ///
    /// If the shard does not answer, other shards are asked for their copies: first the two others
    /// of its smallest triangle, then the rest of its [`district`], which may have exchanged
    /// credits with it. One honest answer is enough, because headers are signed.
    pub(crate) async fn snapshot(
        &self,
        params: schema::SnapshotQuery,
    ) -> Result<schema::Snapshot, RpcError> {
        let shard = self.node.shard(&params.shard)?;
        if let Some(found) = self.snapshot_of_old_round(shard, &params).await {
            return Ok(found);
        }
        // A follower finds a round's header only by its stamp, because it computes no summaries. So
        // it cannot answer for a round while its shard's time is ahead.
        if self.node.is_replica_of(shard)
            || (self.node.is_in(shard) && (params.round.is_none() || !self.node.is_time_ahead()))
        {
            return self.node.guard::<GetSnapshot>(self.get_snapshot(params)).await;
        }
        // Check the local store first: every node knows the genesis headers, and this node may have
        // received the requested one.
        if let Some(seen) =
            params.epoch.and_then(|epoch| self.node.certified(shard, Epoch(epoch.0)))
        {
            return Ok(convert::snapshot(&seen));
        }
        let found = self.ask_for_snapshot(shard, &params).await;
        let Err(error) = found else { return found };
        if error.kind != ErrorKind::ShardUnavailable {
            return Err(error);
        }
        let (near, far): (Vec<ShardAddress>, Vec<ShardAddress>) = district(shard)
            .shards(self.node.level())
            .filter(|other| *other != shard)
            .partition(|other| other.parent() == shard.parent());
        let known = self.known_succession(shard)?;
        for others in [near, far] {
            let asked = others.into_iter().map(|other| self.snapshot_from(other, &params));
            let served = join_all(asked).await.into_iter().flatten();
            let valid = served.filter(|snapshot| self.is_valid(&known, &params, snapshot));
            if let Some(newest) = valid.max_by_key(|snapshot| snapshot.epoch.0) {
                return Ok(newest);
            }
        }
        Err(error)
    }

    /// Requests a header from the shard's own replicas, and verifies it. Nothing proves that a
    /// header is the newest, or the last of its round. So unless the request names an epoch,
    /// several replicas are asked, and the newest header wins.
    pub(crate) async fn ask_for_snapshot(
        &self,
        shard: ShardAddress,
        params: &schema::SnapshotQuery,
    ) -> Result<schema::Snapshot, RpcError> {
        let enough = if params.epoch.is_some() { Enough::Any } else { Enough::OneHonest };
        let mut succession = self.known_succession(shard)?;
        let served = loop {
            let has_invalid = AtomicBool::new(false);
            let check = |snapshot: schema::Snapshot| {
                let is_valid = self.is_valid(&succession, params, &snapshot);
                has_invalid.fetch_or(!is_valid, Ordering::Relaxed);
                is_valid.then_some(snapshot)
            };
            let request = Request::of::<GetSnapshot>(params);
            let served = self.forwarder.quorum_read(shard, &request, enough, check).await?;
            if served.has_enough() || !has_invalid.load(Ordering::Relaxed) {
                break served;
            }
            // The header may be signed by a committee that this node does not know yet.
            match self.later_succession(shard, &succession).await {
                Some(later) => succession = Arc::new(later),
                None => break served,
            }
        };
        // If the shard fails to serve a round's header, and waiting will not help, report it as
        // unavailable. `snapshot` then asks other shards for their copies.
        served.best(|snapshot| snapshot.epoch.0).map_err(|error| match error.kind {
            _ if params.round.is_none() || params.epoch.is_some() => error,
            ErrorKind::NotYet | ErrorKind::ShardUnavailable => error,
            _ => {
                let text =
                    format!("shard {shard} serves no header of that round: {}", error.message);
                RpcError::new(ErrorKind::ShardUnavailable, text)
            }
        })
    }

    /// Returns whether a reply's header is certified, and is of the requested epoch or was not
    /// stamped after the requested round. A stamp that is far ahead of our clock is accepted too,
    /// because the stamps of a shard whose time runs ahead cannot be matched to rounds.
    fn is_valid(
        &self,
        succession: &Succession,
        params: &schema::SnapshotQuery,
        snapshot: &schema::Snapshot,
    ) -> bool {
        if params.epoch.is_some_and(|epoch| epoch != snapshot.epoch) {
            return false;
        }
        let round = params.round.filter(|_| params.epoch.is_none());
        if round.is_none() && snapshot.epoch.0 == 0 {
            // Nobody has signed the genesis header, but every node knows it.
            let genesis = self.node.certified(succession.newest().shard(), Epoch(0));
            return genesis.is_some_and(|genesis| convert::snapshot(&genesis) == *snapshot);
        }
        let end_us = round.map_or(u64::MAX, |round| self.node.handle.folded().end_us(round.0));
        let stamp_us = certified_header(succession, snapshot).map(|header| header.dense.time_us);
        stamp_us.is_some_and(|stamp_us| {
            stamp_us <= end_us || is_ahead(stamp_us, self.node.view.clock.now())
        })
    }

    /// Asks all replicas of the shard for the header of an old round (see `OLD_ROUND_US`), and
    /// returns the newest valid one. Provers request such rounds. Returns `None` if the request is
    /// not for an old round, or no replica has a valid header.
    async fn snapshot_of_old_round(
        &self,
        shard: ShardAddress,
        params: &schema::SnapshotQuery,
    ) -> Option<schema::Snapshot> {
        let end_us =
            self.node.handle.folded().end_us(params.round.filter(|_| params.epoch.is_none())?.0);
        if self.node.view.clock.now() < end_us.saturating_add(OLD_ROUND_US) {
            return None;
        }
        self.node.handle.visits.reach(shard).await;
        let replicas = self.node.view.network.seats(shard);
        let request = Request::of::<GetSnapshot>(params);
        let asked = replicas.map(|node| self.forwarder.ask_replica(node, &request));
        let mut served: Vec<schema::Snapshot> =
            join_all(asked).await.into_iter().flatten().collect();
        served.extend(
            self.get_snapshot(params.clone()).await.ok().filter(|_| self.node.is_in(shard)),
        );
        let known = self.node.view.roster.of(shard)?;
        served
            .into_iter()
            .filter(|snapshot| self.is_valid(&known, params, snapshot))
            .max_by_key(|snapshot| snapshot.epoch.0)
    }

    /// Returns a shard's hand-overs. For another shard, this asks its replicas, because they learn
    /// of a new hand-over first.
    pub(crate) async fn hand_overs(
        &self,
        params: schema::HandOversQuery,
    ) -> Result<schema::HandOvers, RpcError> {
        let shard = self.node.shard(&params.shard)?;
        let known = self.known_succession(shard)?;
        if !self.node.is_in(shard)
            && let Some(later) = self.later_succession(shard, &known).await
        {
            let encoded = later.hand_overs().map(|hand_over| HexBytes(hand_over.to_bytes()));
            return Ok(schema::HandOvers { hand_overs: encoded.collect() });
        }
        self.get_hand_overs(params).await
    }

    fn known_succession(&self, shard: ShardAddress) -> Result<Arc<Succession>, RpcError> {
        let unknown =
            || RpcError::new(ErrorKind::InvalidParams, format!("there is no shard {shard}"));
        self.node.view.roster.of(shard).ok_or_else(unknown)
    }

    /// Extends `known` with the later hand-overs that the replicas of `shard` serve. Returns `None`
    /// if they serve no valid one. Several replicas are asked, because one could withhold them.
    async fn later_succession(
        &self,
        shard: ShardAddress,
        known: &Succession,
    ) -> Option<Succession> {
        let count = known.hand_overs().count();
        let check = |served: schema::HandOvers| {
            let mut succession = known.clone();
            for later in smt_api::convert::hand_overs(&served).ok()?.iter().skip(count) {
                succession.push(later, &RealChecker).ok()?;
            }
            Some(succession)
        };
        let request = Request::of::<GetHandOvers>(&schema::HandOversQuery { shard: shard.into() });
        let served = self.forwarder.quorum_read(shard, &request, Enough::OneHonest, check).await;
        let longest = served.ok()?.best(|succession| succession.hand_overs().count()).ok()?;
        (longest.hand_overs().count() > count).then_some(longest)
    }

    /// Asks the shard `other` for its copy of the requested header, because the header's own shard
    /// does not answer. The caller must verify the result.
    async fn snapshot_from(
        &self,
        other: ShardAddress,
        params: &schema::SnapshotQuery,
    ) -> Option<schema::Snapshot> {
        let found = match self.node.is_in(other) {
            true => self.get_snapshot(params.clone()).await,
            false => {
                // A time limit of zero leaves the replica only the forwarder's grace period to
                // answer.
                self.forwarder
                    .ask_shard(other, &Request::of::<GetSnapshot>(params).within(Duration::ZERO))
                    .await
            }
        };
        found.ok()
    }

    pub(crate) async fn get_hand_overs(
        &self,
        params: schema::HandOversQuery,
    ) -> Result<schema::HandOvers, RpcError> {
        let succession = self.node.view.roster.of(self.node.shard(&params.shard)?);
        let hand_overs = succession.iter().flat_map(|succession| succession.hand_overs());
        Ok(schema::HandOvers {
            hand_overs: hand_overs.map(|hand_over| HexBytes(hand_over.to_bytes())).collect(),
        })
    }

    /// Returns a shard's header from this node's own store. Besides its own shard's headers, a
    /// replica has those of the other shards in its smallest triangle, and those that came with
    /// credits that it has handled.
    pub(crate) async fn get_snapshot(
        &self,
        params: schema::SnapshotQuery,
    ) -> Result<schema::Snapshot, RpcError> {
        let shard = self.node.shard(&params.shard)?;
        let is_own = shard == self.node.id().shard;
        let newest = self.node.handle.status().epoch;
        // Epochs before `thinned` have lost their headers.
        let first = self.node.first_in_store().max(stored::thinned(self.node.committed()));
        let certified = match (&params.epoch, &params.round) {
            (Some(epoch), _) => self.node.certified(shard, Epoch(epoch.0)),
            (None, Some(round)) => self.snapshot_of_round(shard, round.0),
            // The newest cuts may not have a certified header yet, so look back a few epochs.
            (None, None) if is_own => (newest.saturating_sub(8)..=newest)
                .rev()
                .find_map(|epoch| self.node.certified(shard, Epoch(epoch))),
            (None, None) => stored::newest_of(self.node.committed(), shard)
                .and_then(|epoch| self.node.certified(shard, epoch)),
        };
        let is_deleted = is_own && params.epoch.is_some_and(|epoch| epoch.0 < first.0);
        let missing = || match is_deleted {
            true => node::pruned("the header of that epoch was deleted here", first),
            false => RpcError::new(
                ErrorKind::NotYet,
                "this node has no certified header of that time yet",
            ),
        };
        Ok(convert::snapshot(&certified.ok_or_else(missing)?))
    }

    /// Returns a link from any replica of the shard that can build it. A replica that has joined by
    /// state sync cannot build links from before the sync, because it lacks that history.
    pub(crate) async fn link(&self, params: schema::LinkQuery) -> Result<schema::Link, RpcError> {
        let shard = self.node.shard(&params.shard)?;
        let mut answer = match self.node.is_in(shard) {
            true => self.get_link(params.clone()).await,
            false => Err(RpcError::new(
                ErrorKind::ShardUnavailable,
                format!("no replica of shard {shard} answers"),
            )),
        };
        // Only the client can verify a link. So ask the replicas in random order: if one returns a
        // false link, the client's next request can reach another.
        self.node.handle.visits.reach(shard).await;
        let replicas = self.node.view.network.seats(shard);
        for node in shuffled(replicas.collect()) {
            if answer.is_ok() {
                break;
            }
            match self.forwarder.ask_replica(node, &Request::of::<GetLink>(&params)).await {
                // Keep the previous error, because the error of a replica that did answer is more
                // informative.
                Err(error) if error.kind == ErrorKind::ShardUnavailable => {}
                other => answer = other,
            }
        }
        answer
    }

    pub(crate) async fn get_link(
        &self,
        params: schema::LinkQuery,
    ) -> Result<schema::Link, RpcError> {
        let (from, to) = (Epoch(params.from.0), Epoch(params.to.0));
        let shard = self.node.shard(&params.shard)?;
        let succession = self.node.view.roster.of(shard).filter(|_| shard == self.node.id().shard);
        let succession = succession.ok_or_else(|| {
            RpcError::new(ErrorKind::InvalidParams, format!("this node is not in shard {shard}"))
        })?;
        if to.0 > self.node.handle.status().epoch {
            return Err(RpcError::new(
                ErrorKind::NotYet,
                format!("shard {shard} has not reached epoch {to} at this node yet"),
            ));
        }
        let link = tokio::task::block_in_place(|| {
            light::link(&StoredHistory::new(self.node.committed(), to), &succession, from)
        });
        let missing = || {
            RpcError::new(
                ErrorKind::Pruned,
                format!("this node lacks the history of shard {shard} from epoch {from} on"),
            )
        };
        Ok(schema::Link { link: HexBytes(link.ok_or_else(missing)?) })
    }
}
