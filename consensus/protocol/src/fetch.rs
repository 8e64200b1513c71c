//! Fetches missing data from peers (protocol.md 5.4).
//!
//! Each *round* computes from the state what is missing
//! ([`Parts::missing`](crate::parts::Parts::missing)), so nothing is forgotten, and nothing that
//! has arrived is requested again. Responses are ordinary messages, and are verified like any
//! other.
//!
//! A *hint* records that a peer has mentioned a batch which this replica lacks, or lacks votes for.
//! A *claimant* is a peer that claims to have a missing item.

use crate::context::{Cx, Identity};
use crate::planted::{Bug, planted};
use crate::timeouts::{RoundTrip, Wait};
use smt_types::batch::MAX_BATCH_PAYMENTS;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::vote::{Applied, Certificate};
use smt_types::{CutValue, Digest, ReplicaIndex};
use std::collections::{BTreeMap, BTreeSet};

/// The most requests to one replica in one round, given that each answer may be a full batch.
const ASKED_OF_EACH: usize = 16;

/// The most requests to one replica in one round for small batches of a decided cut. A replica that
/// is catching up must fetch them faster than its shard can make them.
const SMALL_OF_EACH: usize = 256;

/// The most times that the delay between requests for one item doubles. It doubles after each pass
/// over all peers that may have the item.
const DOUBLINGS: usize = 5;

/// The longest that it may take to ask every peer that may have an item once, as a multiple of
/// `ask_us`. Perhaps only one peer has the item. Without this cap, the backoff after a long outage
/// would delay reaching that peer.
const ROUND_MAX: u64 = 32;

/// The most hints that one replica can cause at a time.
const HINTS_OF_EACH: usize = 32;

/// How long a hint lasts, in microseconds.
const HINT_US: u64 = 10_000_000;

/// The request for a missing item, and the replica of our shard that claims to have it, if any.
pub(crate) type Missing = (Ask, Option<ReplicaIndex>);

/// An open request.
#[derive(Clone, Copy, Debug, Default)]
struct Request {
    /// The peer to ask next, as an index into those that may have the item.
    next: usize,
    /// The replica that last claimed to have the item.
    claimant: Option<ReplicaIndex>,
    /// How often the request has been sent.
    asked: usize,
    /// The earliest time at which the request is sent again.
    due: u64,
}

/// A batch that a peer has mentioned outside of a cut.
#[derive(Clone, Debug)]
struct Hint {
    by: ReplicaIndex,
    until: u64,
    early: Early,
}

/// The records for a batch that have arrived before the batch itself.
#[derive(Clone, Debug, Default)]
pub(crate) struct Early {
    pub(crate) certificate: Option<Certificate>,
    pub(crate) applied: BTreeMap<ReplicaIndex, Applied>,
}

impl Early {
    /// Returns whether these records prove that all `count` payments of the batch are certified and
    /// final.
    pub(crate) fn is_final(&self, count: u16, quorum: usize) -> bool {
        self.applied
            .values()
            .filter(|record| record.bits.count() == count && record.bits.is_full())
            .count()
            >= quorum
            && self
                .certificate
                .as_ref()
                .is_some_and(|votes| votes.certified(count, quorum).is_full())
    }
}

/// All open requests.
#[derive(Clone, Debug, Default)]
pub(crate) struct Fetcher {
    open: BTreeMap<Ask, Request>,
    hints: BTreeMap<Digest, Hint>,
    /// The replica of our shard that sent the newest message, and so is probably up.
    heard: Option<ReplicaIndex>,
}

impl Fetcher {
    /// Records that replica `by` knows more about a batch than we do. Returns the buffer for the
    /// batch's early records, or `None` if `by` has reached its limit of hints.
    pub(crate) fn hint(
        &mut self,
        cx: &mut Cx<'_>,
        by: ReplicaIndex,
        batch: Digest,
    ) -> Option<&mut Early> {
        cx.ask_soon();
        let has_room = self.hints.values().filter(|hint| hint.by == by).count() < HINTS_OF_EACH;
        (has_room || self.hints.contains_key(&batch)).then(|| self.expect(cx.now, by, batch))
    }

    /// Records a hint regardless of the limit per replica, for a certified batch that the cut in
    /// progress names. Returns the buffer for the batch's early records.
    pub(crate) fn expect(&mut self, now: u64, by: ReplicaIndex, batch: Digest) -> &mut Early {
        let new = || Hint { by, until: now.saturating_add(HINT_US), early: Early::default() };
        &mut self.hints.entry(batch).or_insert_with(new).early
    }

    /// Returns the certificate that has arrived before its batch, if any.
    pub(crate) fn early_certificate(&self, batch: &Digest) -> Option<&Certificate> {
        self.hints.get(batch)?.early.certificate.as_ref()
    }

    /// Removes and returns the records that have arrived before their batch.
    pub(crate) fn take_early(&mut self, batch: &Digest) -> Early {
        self.hints.get_mut(batch).map(|hint| std::mem::take(&mut hint.early)).unwrap_or_default()
    }

    /// Drops the hint for a batch that needs no more fetching. This frees its place at once,
    /// because a backlog can bring many hints between two rounds.
    pub(crate) fn drop_hint(&mut self, batch: &Digest) {
        self.hints.remove(batch);
    }

    pub(crate) fn heard(&mut self, replica: ReplicaIndex) {
        self.heard = Some(replica);
    }

    /// Drops the hints that have expired or whose batches are no longer `wanted`.
    pub(crate) fn drop_hints(&mut self, now: u64, wanted: impl Fn(&Digest) -> bool) {
        self.hints.retain(|digest, hint| now < hint.until && wanted(digest));
    }

    /// Returns a request for each hinted batch.
    pub(crate) fn hinted(&self) -> impl Iterator<Item = Missing> {
        self.hints.iter().map(|(digest, hint)| (Ask::Batch(*digest), Some(hint.by)))
    }

    /// Runs one round: sends each request in `missing` that is due. `missing` lists the most urgent
    /// items first. `decided` is the value of a decided cut that waits for some of them.
    pub(crate) fn ask(
        &mut self,
        cx: &mut Cx<'_>,
        mut missing: Vec<Missing>,
        decided: Option<&CutValue>,
    ) {
        let mut before = std::mem::take(&mut self.open);
        let sizes = decided
            .into_iter()
            .flat_map(|value| value.bits.iter())
            .map(|entry| (entry.header, entry.bits.count()));
        let mut shares = Shares { used: BTreeMap::new(), sizes: sizes.collect() };
        let mut known = BTreeSet::new();
        missing.retain(|(ask, _)| known.insert(ask.clone()));
        // Interleave the claimants' items, so that one which names many items that do not exist
        // cannot delay the others.
        let mut turns: BTreeMap<Option<ReplicaIndex>, usize> = BTreeMap::new();
        missing.sort_by_cached_key(|(_, hint)| {
            let turn = turns.entry(*hint).or_default();
            *turn = turn.saturating_add(1);
            *turn
        });
        for (ask, hint) in missing {
            let mut request = before.remove(&ask);
            // If another peer now claims to have the item, ask it at once, without changing whose
            // turn is next. Otherwise a Byzantine peer could claim the item first and never send
            // it, and so use up the time that we have for fetching.
            if let Some((known, claimant)) =
                request.as_mut().zip(hint.map(|replica| cx.id.peer(replica)))
                && known.claimant != hint
                && claimant != cx.me()
                && shares.take(claimant, &ask)
            {
                known.claimant = hint;
                cx.send(claimant, Message::Ask(ask.clone()));
            }
            let request = match request {
                Some(request) if request.due > cx.now => request,
                Some(request) => send_request(cx, &ask, Some(request), None, &mut shares),
                None => Request {
                    claimant: hint,
                    ..send_request(cx, &ask, None, hint.or(self.heard), &mut shares)
                },
            };
            self.open.insert(ask, request);
        }
        let ask_us = cx.id.params.ask_us;
        cx.ask_within(if self.open.is_empty() { ask_us } else { ask_us / 4 });
    }
}

/// How much has been requested from each replica in this round, measured in payments.
struct Shares {
    used: BTreeMap<NodeId, usize>,
    /// The sizes of the batches that a decided cut names, which can be trusted. Every other answer
    /// counts as a full batch.
    sizes: BTreeMap<Digest, u16>,
}

impl Shares {
    const OF_EACH: usize = ASKED_OF_EACH * MAX_BATCH_PAYMENTS as usize;

    /// Charges a request to `holder`'s quota for this round, and returns whether it fits.
    fn take(&mut self, holder: NodeId, ask: &Ask) -> bool {
        let known =
            if let Ask::Batch(digest) = ask { self.sizes.get(digest).copied() } else { None };
        let size =
            usize::from(known.unwrap_or(MAX_BATCH_PAYMENTS)).max(Self::OF_EACH / SMALL_OF_EACH);
        let used = self.used.entry(holder).or_default();
        *used = used.saturating_add(size);
        *used <= Self::OF_EACH
    }
}

/// Sends a request to the next peer that may have the item and has quota left in this round, and
/// returns the request's new state. A new request goes to `first`.
fn send_request(
    cx: &mut Cx<'_>,
    ask: &Ask,
    known: Option<Request>,
    first: Option<ReplicaIndex>,
    shares: &mut Shares,
) -> Request {
    let ask_us = cx.id.params.ask_us;
    if matches!(ask, Ask::Records | Ask::RecordsIn(_)) {
        // Broadcast this request, because a quorum has to answer it and any peer may have evidence.
        cx.broadcast(Message::Ask(ask.clone()));
        return Request {
            due: cx.now.saturating_add(cx.wait_us(Wait::Records)),
            ..Request::default()
        };
    }
    let holders = holders(cx.id, ask);
    let mut request = known.unwrap_or_else(|| {
        let first = first.map(|replica| cx.id.peer(replica));
        let next = holders.iter().position(|holder| Some(*holder) == first).unwrap_or(0);
        Request { next, ..Request::default() }
    });
    let mut in_turn = (request.next..request.next.saturating_add(holders.len()))
        .filter_map(|turn| Some((turn, *holders.get(turn.checked_rem(holders.len())?)?)));
    let Some((turn, holder)) = in_turn.find(|(_, holder)| shares.take(*holder, ask)) else {
        return request;
    };
    request.next = turn.saturating_add(usize::from(!planted(Bug::AskOneOnly)));
    request.asked = request.asked.saturating_add(1);
    cx.send(holder, Message::Ask(ask.clone()));
    let rounds =
        request.asked.saturating_sub(1).checked_div(holders.len()).unwrap_or(0).min(DOUBLINGS);
    let longest =
        ask_us.saturating_mul(ROUND_MAX).checked_div(holders.len() as u64).unwrap_or(ask_us);
    // A follower ignores the round trip here. Its driver never repeats a request that is still in
    // flight, so resending early is harmless. Only requests that the driver has dropped are really
    // sent again, and those should not wait long.
    let round_trip = if cx.me().is_follower() { RoundTrip::default() } else { cx.round_trip() };
    request.due = cx
        .now
        .saturating_add(round_trip.wait_us(Wait::Answer).saturating_mul(1 << rounds).min(longest));
    request
}

/// Returns all peers that may be able to answer `ask`, always in the same order. The peers that a
/// replica of a large network stays connected to come first.
fn holders(id: &Identity, ask: &Ask) -> Vec<NodeId> {
    let NodeId { shard: here, replica: me } = id.node;
    let source = match ask {
        // A follower asks only its own shard, because it has no reliable connection to any other.
        _ if id.node.is_follower() => here,
        Ask::Credits { source: shard, .. }
        | Ask::Chain { source: shard, .. }
        | Ask::Consumed { by: shard, .. } => *shard,
        _ => here,
    };
    let shards = BTreeSet::from([here, source]).into_iter();
    let mut holders: Vec<NodeId> =
        shards.flat_map(|shard| id.network.seats(shard)).filter(|node| *node != id.node).collect();
    holders.sort_by_key(|node| {
        let is_far = node.shard != here && node.replica != me;
        (is_far, node.shard != source, node.shard != here)
    });
    holders
}
