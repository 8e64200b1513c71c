//! Fetches missing data from peers (protocol.md 5.4).
//!
//! Each round computes from the state what is missing
//! ([`Parts::missing`](crate::parts::Parts::missing)), so nothing is forgotten, and nothing that
//! has arrived is requested again. Responses are ordinary messages, and are verified like any
//! other.

use crate::context::{Cx, Identity};
use crate::planted::{Bug, planted};
use crate::timeouts::{RoundTrip, Wait};
use smt_types::batch::MAX_BATCH_PAYMENTS;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::vote::{Applied, Certificate};
use smt_types::{CutValue, Digest, ReplicaIndex};
use std::collections::{BTreeMap, BTreeSet};

/// Requests to one replica in one round: an answer may be a whole batch.
const ASKED_OF_EACH: usize = 16;

/// The same for the small batches of a decided cut. A replica that catches up must fetch them
/// faster than a shard can make them.
const SMALL_OF_EACH: usize = 256;

/// Times that everybody has been asked before the wait stops to double.
const DOUBLINGS: usize = 5;

/// Longest time until everybody has been asked once more, in `ask_us`. Only one may have it, and a
/// long outage must not delay the answer.
const ROUND_MAX: u64 = 32;

/// Batches that one replica may make this one look for at a time by naming them.
const HINTS_OF_EACH: usize = 32;

/// How long a batch is looked for that only a hint names, microseconds.
const HINT_US: u64 = 10_000_000;

/// Something that is missing, and who of the own shard claims to have it.
pub(crate) type Missing = (Ask, Option<ReplicaIndex>);

/// An open request.
#[derive(Clone, Copy, Debug, Default)]
struct Request {
    /// The next to be asked, among those who may have it.
    next: usize,
    /// Who has last claimed to have it.
    claimant: Option<ReplicaIndex>,
    /// How many were asked.
    asked: usize,
    /// Not before this time.
    due: u64,
}

/// A batch that somebody has named outside of a cut.
#[derive(Clone, Debug)]
struct Hint {
    by: ReplicaIndex,
    until: u64,
    early: Early,
}

/// Records of a batch that came before it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Early {
    pub(crate) certificate: Option<Certificate>,
    pub(crate) applied: BTreeMap<ReplicaIndex, Applied>,
}

impl Early {
    /// Whether they show that all of a batch of `count` payments is certified and final.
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
    /// The replica of the own shard that sent the newest message, and so is probably up.
    heard: Option<ReplicaIndex>,
}

impl Fetcher {
    /// `by` knows more of a batch than this replica does. Returns the place for its records, if
    /// there is room for the hint.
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

    /// The same without a limit, for a certified batch that the cut under way names.
    pub(crate) fn expect(&mut self, now: u64, by: ReplicaIndex, batch: Digest) -> &mut Early {
        let new = || Hint { by, until: now.saturating_add(HINT_US), early: Early::default() };
        &mut self.hints.entry(batch).or_insert_with(new).early
    }

    /// The certificate that came before a batch.
    pub(crate) fn early_certificate(&self, batch: &Digest) -> Option<&Certificate> {
        self.hints.get(batch)?.early.certificate.as_ref()
    }

    /// The records that came before a batch.
    pub(crate) fn take_early(&mut self, batch: &Digest) -> Early {
        self.hints.get_mut(batch).map(|hint| std::mem::take(&mut hint.early)).unwrap_or_default()
    }

    /// Nothing is missing of a batch any more. Its hint makes room at once: a backlog brings many
    /// between two rounds.
    pub(crate) fn drop_hint(&mut self, batch: &Digest) {
        self.hints.remove(batch);
    }

    pub(crate) fn heard(&mut self, replica: ReplicaIndex) {
        self.heard = Some(replica);
    }

    /// Drops hints that are old, or of batches that are not `wanted` any more.
    pub(crate) fn drop_hints(&mut self, now: u64, wanted: impl Fn(&Digest) -> bool) {
        self.hints.retain(|digest, hint| now < hint.until && wanted(digest));
    }

    /// The batches that hints name.
    pub(crate) fn hinted(&self) -> impl Iterator<Item = Missing> {
        self.hints.iter().map(|(digest, hint)| (Ask::Batch(*digest), Some(hint.by)))
    }

    /// One round: asks for each of `missing`, most urgent first, whose time has come. `decided`:
    /// the cut that waits for some of it.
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
        // One of each claimant in turn: one that names many things that do not exist must not delay
        // the others.
        let mut turns: BTreeMap<Option<ReplicaIndex>, usize> = BTreeMap::new();
        missing.sort_by_cached_key(|(_, hint)| {
            let turn = turns.entry(*hint).or_default();
            *turn = turn.saturating_add(1);
            *turn
        });
        for (ask, hint) in missing {
            let mut request = before.remove(&ask);
            // A new claimant is asked at once, and the turns of the others go on: a liar's earlier
            // claim must not have used up the time.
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

/// How much each replica has been asked for in one round, in payments.
struct Shares {
    used: BTreeMap<NodeId, usize>,
    /// The sizes of batches that a quorum vouches for. Every other answer counts as a full batch.
    sizes: BTreeMap<Digest, u16>,
}

impl Shares {
    const OF_EACH: usize = ASKED_OF_EACH * MAX_BATCH_PAYMENTS as usize;

    /// Counts a request to `holder`, unless it has been asked enough.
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

/// Asks the next who may have it and has not been asked too much in this round. A new request goes
/// to `first`.
fn send_request(
    cx: &mut Cx<'_>,
    ask: &Ask,
    known: Option<Request>,
    first: Option<ReplicaIndex>,
    shares: &mut Shares,
) -> Request {
    let ask_us = cx.id.params.ask_us;
    if matches!(ask, Ask::Records | Ask::RecordsIn(_)) {
        // A quorum has to answer, and everybody may have evidence.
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
    // A follower's driver repeats no request that is under way. So only those that it has dropped
    // go out again, and they need not wait.
    let round_trip = if cx.me().is_follower() { RoundTrip::default() } else { cx.round_trip() };
    request.due = cx
        .now
        .saturating_add(round_trip.wait_us(Wait::Answer).saturating_mul(1 << rounds).min(longest));
    request
}

/// Everybody who may have it, always in the same order. First those whom a replica of a large
/// network is connected to.
fn holders(id: &Identity, ask: &Ask) -> Vec<NodeId> {
    let NodeId { shard: here, replica: me } = id.node;
    let source = match ask {
        // A follower is connected to no replica that it could rely on in another shard.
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
