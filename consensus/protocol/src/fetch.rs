//! Fetches missing data from peers, which is how a replica recovers from lost messages (protocol.md
//! 5.4).
//!
//! A timer runs a round of requests several times a second. Each round derives the missing items
//! from the replica's state ([`Parts::missing`](crate::parts::Parts::missing)). So no item is
//! forgotten, and no item is requested again once it has arrived. Responses are ordinary messages,
//! and are verified like any other.
//!
//! An item is first requested from its *claimant*, the peer that claims to have it. After that, all
//! *providers*, the peers that may have the item, are asked in turn with backoff.
//!
//! A peer's message may also mention a batch that this replica lacks, or lacks votes for. The
//! fetcher remembers that as a hint, and requests the batch until the hint expires.

use crate::context::{Cx, Identity};
use crate::planted::{Bug, planted};
use crate::timeouts::{RoundTrip, Wait};
use smt_types::batch::MAX_BATCH_PAYMENTS;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::vote::{Applied, Certificate};
use smt_types::{Digest, ReplicaIndex};
use std::collections::{BTreeMap, BTreeSet};

/// A peer's quota of requests in one round, if each answer may be as large as a full batch.
const REQUESTS_PER_PEER: usize = 16;

/// A peer's quota of requests in one round, if they are all for few payments. It is higher because
/// a replica that is catching up must fetch batches faster than its shard can make them.
const SMALL_REQUESTS_PER_PEER: usize = 256;

/// The maximum number of times that the delay between requests for one item doubles. It doubles
/// after each pass over all peers that may have the item.
const DOUBLINGS: usize = 5;

/// The maximum duration of one pass over all providers of an item, as a multiple of
/// `Params::ask_us`. Perhaps only one peer has the item. Without this cap, the backoff after a long
/// outage would delay reaching that peer.
const PASS_MAX: u64 = 32;

/// The maximum number of hints that one replica can cause at a time.
const HINTS_PER_PEER: usize = 32;

const HINT_US: u64 = 10_000_000;

/// The rate at which a replica answers each peer, in bytes per microsecond.
const ANSWER_BYTES_PER_US: u64 = 64;

/// How far a peer's requests may run ahead of that rate, in microseconds.
const ANSWER_BURST_US: u64 = 500_000;

/// The request for a missing item, and the replica of our shard that claims to have it, if any.
pub(crate) type Missing = (Ask, Option<ReplicaIndex>);

#[derive(Clone, Copy, Debug, Default)]
struct Request {
    /// The peer to ask next, as an index into the item's providers.
    next: usize,
    claimant: Option<ReplicaIndex>,
    asked: usize,
    due: u64,
}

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

#[derive(Clone, Debug, Default)]
pub(crate) struct Fetcher {
    open: BTreeMap<Ask, Request>,
    hints: BTreeMap<Digest, Hint>,
    /// When each peer's leaky bucket for our answers is empty again.
    answered_until: BTreeMap<NodeId, u64>,
    last_sender: Option<ReplicaIndex>,
}

impl Fetcher {
    /// Records a hint that replica `by` has a batch, or votes for it, that we lack, and schedules a
    /// round of requests. Returns the buffer for the batch's early records, or `None` if `by` has
    /// reached its limit of hints.
    pub(crate) fn hint(
        &mut self,
        cx: &mut Cx<'_>,
        by: ReplicaIndex,
        batch: Digest,
    ) -> Option<&mut Early> {
        cx.ask_soon();
        let has_room = self.hints.values().filter(|hint| hint.by == by).count() < HINTS_PER_PEER;
        let new = Hint { by, until: cx.now.saturating_add(HINT_US), early: Early::default() };
        (has_room || self.hints.contains_key(&batch))
            .then(|| &mut self.hints.entry(batch).or_insert(new).early)
    }

    pub(crate) fn take_early(&mut self, batch: &Digest) -> Early {
        self.hints.get_mut(batch).map(|hint| std::mem::take(&mut hint.early)).unwrap_or_default()
    }

    /// Drops a hint at once. A burst of messages could otherwise exhaust the peer's limit of hints
    /// before the next round.
    pub(crate) fn drop_hint(&mut self, batch: &Digest) {
        self.hints.remove(batch);
    }

    /// Records that `replica` has just sent us a message. A new request without a claimant goes to
    /// the latest sender first.
    pub(crate) fn note_sender(&mut self, replica: ReplicaIndex) {
        self.last_sender = Some(replica);
    }

    pub(crate) fn may_answer(&self, now: u64, peer: NodeId) -> bool {
        self.answered_until
            .get(&peer)
            .is_none_or(|until| until.saturating_sub(now) < ANSWER_BURST_US)
    }

    pub(crate) fn charge(&mut self, now: u64, peer: NodeId, data: &impl borsh::BorshSerialize) {
        let bytes = borsh::object_length(data).unwrap_or(0);
        let until = self.answered_until.entry(peer).or_default();
        *until = now.max(*until).saturating_add(bytes as u64 / ANSWER_BYTES_PER_US);
    }

    pub(crate) fn drop_hints(&mut self, now: u64, wanted: impl Fn(&Digest) -> bool) {
        self.hints.retain(|digest, hint| now < hint.until && wanted(digest));
    }

    pub(crate) fn hinted(&self) -> impl Iterator<Item = Missing> {
        self.hints.iter().map(|(digest, hint)| (Ask::Batch(*digest), Some(hint.by)))
    }

    /// Sends each request in `missing` that is due. The most urgent items come first.
    pub(crate) fn ask(&mut self, cx: &mut Cx<'_>, mut missing: Vec<Missing>) {
        let mut before = std::mem::take(&mut self.open);
        let mut quotas =
            Quotas { used: BTreeMap::new(), missing: missing.iter().cloned().collect() };
        // Interleave the claimants' items, so that a claimant which names many items that do not
        // exist cannot delay the others.
        let mut turns: BTreeMap<Option<ReplicaIndex>, usize> = BTreeMap::new();
        missing.sort_by_cached_key(|(_, hint)| {
            let turn = turns.entry(*hint).or_default();
            *turn = turn.saturating_add(1);
            *turn
        });
        let mut known = BTreeSet::new();
        missing.retain(|(ask, _)| known.insert(ask.clone()));
        // Here `hint` is the item's claimant, not a `Hint`.
        for (ask, hint) in missing {
            let mut request = before.remove(&ask);
            // If another peer now claims to have the item, ask it at once, without changing whose
            // turn is next. Without this, a Byzantine peer could claim the item first and never
            // send it, and so use up the time that we have for fetching.
            if let Some((known, claimant)) =
                request.as_mut().zip(hint.map(|replica| cx.id.peer(replica)))
                && known.claimant != hint
                && claimant != cx.me()
                && quotas.take(claimant, &ask)
            {
                known.claimant = hint;
                cx.send(claimant, Message::Ask(ask.clone()));
            }
            let request = match request {
                Some(request) if request.due > cx.now => request,
                Some(request) => send_request(cx, &ask, Some(request), None, &mut quotas),
                None => Request {
                    claimant: hint,
                    ..send_request(cx, &ask, None, hint.or(self.last_sender), &mut quotas)
                },
            };
            self.open.insert(ask, request);
        }
        let ask_us = cx.id.params.ask_us;
        cx.ask_within(if self.open.is_empty() { ask_us } else { ask_us / 4 });
    }
}

/// The peers' quotas for one round, which limit how much data is requested from each peer. A
/// request is charged the number of payments that its answer may contain.
struct Quotas {
    used: BTreeMap<NodeId, usize>,
    missing: BTreeSet<Missing>,
}

impl Quotas {
    /// Each peer's quota, in payments.
    const PER_PEER: usize = REQUESTS_PER_PEER * MAX_BATCH_PAYMENTS as usize;

    /// Charges a request to `provider`'s quota for this round, and returns whether it fits.
    fn take(&mut self, provider: NodeId, ask: &Ask) -> bool {
        let mut size = usize::from(MAX_BATCH_PAYMENTS);
        if let Ask::Excerpt(_, bits) = ask {
            // Until the cut is decided, payments are requested only from the replicas that have
            // named them. So a Byzantine replica cannot make honest peers serve its list.
            if ![None, Some(provider.replica)]
                .iter()
                .any(|by| self.missing.contains(&(ask.clone(), *by)))
            {
                return false;
            }
            size = (bits.ones() as usize).max(Self::PER_PEER / SMALL_REQUESTS_PER_PEER);
        }
        let used = self.used.entry(provider).or_default();
        *used = used.saturating_add(size);
        *used <= Self::PER_PEER
    }
}

/// Sends a request to the next provider that has quota left, and returns its new state. A new
/// request (`known` is `None`) goes to `first` if possible.
fn send_request(
    cx: &mut Cx<'_>,
    ask: &Ask,
    known: Option<Request>,
    first: Option<ReplicaIndex>,
    quotas: &mut Quotas,
) -> Request {
    let ask_us = cx.id.params.ask_us;
    if matches!(ask, Ask::Records | Ask::RecordsIn(_)) {
        // Broadcast the request for our own records, because a quorum has to answer, and any peer
        // may hold a record that we lack.
        cx.broadcast(Message::Ask(ask.clone()));
        return Request {
            due: cx.now.saturating_add(cx.wait_us(Wait::Records)),
            ..Request::default()
        };
    }
    let providers = providers(cx.id, ask);
    let mut request = known.unwrap_or_else(|| {
        let first = first.map(|replica| cx.id.peer(replica));
        let next = providers.iter().position(|provider| Some(*provider) == first).unwrap_or(0);
        Request { next, ..Request::default() }
    });
    let mut in_turn = (request.next..request.next.saturating_add(providers.len()))
        .filter_map(|turn| Some((turn, *providers.get(turn.checked_rem(providers.len())?)?)));
    let Some((turn, provider)) = in_turn.find(|(_, provider)| quotas.take(*provider, ask)) else {
        return request;
    };
    request.next = turn.saturating_add(usize::from(!planted(Bug::AskOneOnly)));
    request.asked = request.asked.saturating_add(1);
    cx.send(provider, Message::Ask(ask.clone()));
    let passes =
        request.asked.saturating_sub(1).checked_div(providers.len()).unwrap_or(0).min(DOUBLINGS);
    let longest =
        ask_us.saturating_mul(PASS_MAX).checked_div(providers.len() as u64).unwrap_or(ask_us);
    // A follower does not stretch the delay by the measured round trip. Its node suppresses a
    // request that is still in flight, so retrying early is harmless. Only requests that the node
    // has dropped are really sent again, and those should not wait long.
    let round_trip = if cx.me().is_follower() { RoundTrip::default() } else { cx.round_trip() };
    request.due = cx
        .now
        .saturating_add(round_trip.wait_us(Wait::Answer).saturating_mul(1 << passes).min(longest));
    request
}

/// Returns all peers that may be able to answer `ask`, always in the same order. Our partners come
/// first, because we stay connected to them.
fn providers(id: &Identity, ask: &Ask) -> Vec<NodeId> {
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
    let mut providers: Vec<NodeId> =
        shards.flat_map(|shard| id.network.seats(shard)).filter(|node| *node != id.node).collect();
    providers.sort_by_key(|node| {
        let is_far = node.shard != here && node.replica != me;
        (is_far, node.shard != source, node.shard != here)
    });
    providers
}
