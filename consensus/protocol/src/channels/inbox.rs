//! Fetches, verifies and stores the credits from one adjacent shard, the source, until a cut
//! consumes them. See [`crate::channels`] for counts, points and the cursor.
//!
//! A certified header of the source proves only the end of the chain. So the chain is fetched and
//! verified backwards from that end, one [`Stretch`] at a time. This is called a *walk*.
//!
//! From oldest to newest, the unconsumed credits fall into three groups. All three groups are in
//! the store, so memory use is bounded however many credits wait.
//!
//! 1. The credits that the next cut can consume. These are also held in memory. They are read
//!    forwards from the store, checking that each parcel continues the previous one.
//! 2. Further credits that a finished walk has verified.
//! 3. The credits that the current walk has verified so far. They follow after a gap, which the
//!    walk is closing.
//!
//! A cut may also name a point that is not held, for example because a dishonest source has signed
//! two chains. If an honest replica is known to have verified that point, the point is vouched for
//! and needs no header. A second walk then fetches the credits up to that point, and keeps them in
//! memory (`Fetched`).

use crate::clocks::Stamp;
use crate::context::Cx;
use crate::effect::Event;
use crate::planted::{Bug, planted};
use crate::stored;
use smt_types::credit::{Channel, Descent, MAX_PARCEL_CREDITS, Parcel, Stretch};
use smt_types::header::CertifiedHeader;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::report::SourceCount;
use smt_types::{Epoch, ShardAddress};
use std::collections::{BTreeMap, VecDeque};

/// The maximum number of headers of a source whose [`Stamp`]s are kept. Beyond that, a new header
/// replaces the newest header kept. No proof is lost, because a header also proves all earlier
/// credits.
const HEADERS_MAX: usize = 1024;

/// How long a peer that has sent one stretch gets to send the next before other peers are asked, in
/// microseconds.
const NEXT_STRETCH_US: u64 = 1_000_000;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Proof {
    pub(super) epoch: Epoch,
    pub(super) stamp: Stamp,
}

impl Proof {
    fn of(CertifiedHeader { header, .. }: &CertifiedHeader) -> Proof {
        Proof { epoch: header.epoch, stamp: Stamp::new(header.lamport, header.dense) }
    }
}

/// The progress of fetching and verifying a chain from its end backwards.
#[derive(Clone, Debug)]
struct Walk {
    end: u64,
    /// The point down to which the chain is verified.
    descent: Descent,
    awaited_until: u64,
}

impl Walk {
    fn new(descent: Descent) -> Walk {
        Walk { end: descent.count, descent, awaited_until: 0 }
    }

    fn ask(&self, source: ShardAddress, first: u64) -> Option<Ask> {
        (self.descent.count > first).then_some(Ask::Chain {
            source,
            first,
            count: self.descent.count,
        })
    }

    fn continue_with(&mut self, cx: &mut Cx<'_>, peer: NodeId, source: ShardAddress, first: u64) {
        if let Some(ask) = self.ask(source, first) {
            self.awaited_until = cx.now.saturating_add(NEXT_STRETCH_US);
            cx.send(peer, Message::Ask(ask));
        }
    }
}

/// The credits up to a point that the cut in progress names, as far as they have been fetched.
#[derive(Clone, Debug)]
struct Fetched {
    point: SourceCount,
    walk: Walk,
    parcels: VecDeque<Parcel>,
}

#[derive(Clone, Debug)]
pub(super) struct Inbox {
    source: ShardAddress,
    cursor: Channel,
    /// The parcels that the next cut can consume, oldest first.
    held: VecDeque<Parcel>,
    /// The headers whose credits are all stored, by the number of credits that each proves.
    headers: BTreeMap<u64, Proof>,
    walk: Option<(Walk, Proof)>,
    /// Where the next walk will start: the end of the chain according to the newest header that has
    /// not been walked yet.
    next: Option<(Channel, Proof)>,
    fetched: Option<Fetched>,
    stored_at: u64,
}

impl Inbox {
    /// Reads the inbox from the store. A walk that was in progress starts over.
    pub(super) fn restore(cx: &mut Cx<'_>, source: ShardAddress) -> Inbox {
        let (cursor, held, mut headers) =
            (cx.ledger.cursor(source), VecDeque::new(), BTreeMap::new());
        // This row has the end of the last finished walk, and the epoch of its header.
        let stored = stored::INBOX_TIPS.get(cx.reader, source);
        if let Some((count, epoch)) = stored.filter(|(count, _)| *count > cursor.count) {
            let header = stored::HEADERS.get(cx.reader, (source, epoch));
            headers.insert(
                count,
                header.as_ref().map_or(Proof { epoch, ..Proof::default() }, Proof::of),
            );
        }
        let mut inbox = Inbox {
            source,
            cursor,
            held,
            headers,
            walk: None,
            next: None,
            fetched: None,
            stored_at: 0,
        };
        inbox.fill(cx, &[]);
        inbox
    }

    pub(super) fn cursor(&self) -> Channel {
        self.cursor
    }

    pub(super) fn held(&self) -> impl Iterator<Item = &Parcel> {
        self.held.iter()
    }

    /// Returns the position in the chain up to which every credit is either consumed or stored, as
    /// a number of credits.
    pub(super) fn stored(&self) -> u64 {
        self.headers.last_key_value().map_or(0, |(count, _)| *count).max(self.tip().count)
    }

    fn tip(&self) -> Channel {
        self.held.back().map_or(self.cursor, Parcel::after)
    }

    /// Returns the earliest known header that proves all credits up to `count`.
    pub(super) fn header_over(&self, count: u64) -> Option<Proof> {
        self.headers.range(count..).next().map(|(_, proof)| *proof)
    }

    pub(super) fn proven(&self, is_acceptable: impl Fn(Stamp) -> bool) -> Option<u64> {
        self.headers.iter().rfind(|(_, proof)| is_acceptable(proof.stamp)).map(|(count, _)| *count)
    }

    /// Returns whether the credits up to `point` are in memory, on the chain that the source's
    /// headers prove.
    pub(super) fn holds(&self, point: &SourceCount) -> bool {
        let found =
            self.held.binary_search_by_key(&point.count, |parcel| parcel.after().count).ok();
        let last = found.and_then(|index| self.held.get(index));
        last.is_some_and(|last| last.after().chain == point.chain)
    }

    /// Returns the parcels from the cursor up to `point`, whether held or fetched, or `None` if
    /// some are missing.
    pub(super) fn up_to(&self, point: &SourceCount) -> Option<impl Iterator<Item = &Parcel>> {
        let is_complete = |fetched: &&Fetched| {
            fetched.point == *point && fetched.walk.descent == self.cursor.into()
        };
        let parcels = if self.holds(point) {
            &self.held
        } else {
            &self.fetched.as_ref().filter(is_complete)?.parcels
        };
        let count = point.count;
        Some(parcels.iter().take_while(move |parcel| parcel.after().count <= count))
    }

    /// Starts a walk from `outbox`, the end of the chain according to a header, once the current
    /// walk has finished.
    pub(super) fn on_header(
        &mut self,
        cx: &mut Cx<'_>,
        certified: &CertifiedHeader,
        outbox: Channel,
    ) {
        if self.next.is_none_or(|(known, _)| known.count < outbox.count) {
            self.next = Some((outbox, Proof::of(certified)));
        }
        self.advance(cx, &[]);
    }

    /// Stores the parcels of a stretch that continue the walk, and requests the next stretch from
    /// their sender. Returns whether any parcels were stored.
    pub(super) fn take(&mut self, cx: &mut Cx<'_>, from: NodeId, stretch: &Stretch) -> bool {
        let mut has_taken = false;
        // Loop, because one stretch may contain the credits of several headers.
        loop {
            let stored = self.stored();
            let Some(parcels) =
                self.walk.as_mut().and_then(|(walk, _)| walk.descent.take(stretch, stored))
            else {
                break;
            };
            if parcels.first().is_some_and(|parcel| parcel.before().count < stored)
                || !self.are_valid(cx, parcels)
            {
                // The source has certified a conflicting chain or invalid credits, so it has more
                // faulty replicas than it tolerates. Abandon these credits before any cut of ours
                // can name them.
                self.walk = None;
                self.advance(cx, &[]);
            } else {
                self.store(cx, parcels);
                (has_taken, self.stored_at) = (true, cx.now);
                self.advance(cx, parcels);
            }
        }
        let stored = self.stored();
        if let Some((walk, _)) = self.walk.as_mut().filter(|_| has_taken) {
            walk.continue_with(cx, from, self.source, stored);
        }
        has_taken
    }

    /// Keeps the parcels of a stretch that lead to `point`, which an honest replica has verified.
    pub(super) fn take_vouched(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        stretch: &Stretch,
        point: SourceCount,
    ) -> bool {
        self.fetched.take_if(|fetched| fetched.point != point);
        let new = || Fetched { point, walk: Walk::new(point.into()), parcels: VecDeque::new() };
        let fetched = self.fetched.get_or_insert_with(new);
        let Some(parcels) = fetched.walk.descent.take(stretch, self.cursor.count) else {
            return false;
        };
        parcels.iter().rev().for_each(|parcel| fetched.parcels.push_front(parcel.clone()));
        fetched.walk.continue_with(cx, from, self.source, self.cursor.count);
        true
    }

    pub(super) fn missing(&self, now: u64) -> Option<Ask> {
        let (walk, _) = self.walk.as_ref().filter(|(walk, _)| now >= walk.awaited_until)?;
        walk.ask(self.source, self.stored())
    }

    pub(super) fn missing_vouched(&self, now: u64, point: SourceCount) -> Option<Ask> {
        let fetched = self.fetched.as_ref().filter(|fetched| fetched.point == point);
        let walk = fetched.map_or_else(|| Walk::new(point.into()), |fetched| fetched.walk.clone());
        walk.ask(self.source, self.cursor.count).filter(|_| now >= walk.awaited_until)
    }

    /// Returns whether a known header proves the credits up to `count`, even if they have not
    /// arrived yet.
    pub(super) fn expects(&self, count: u64) -> bool {
        let walked = self.walk.iter().map(|(walk, _)| walk.end);
        walked
            .chain(self.next.map(|(outbox, _)| outbox.count))
            .chain([self.stored()])
            .any(|known| known >= count)
    }

    /// Drops the consumed credits, and reads the next ones. `point` is `None` if the cut took none
    /// of this source.
    pub(super) fn consume(&mut self, cx: &mut Cx<'_>, point: Option<&SourceCount>) {
        let fetched = self.fetched.take();
        if let Some(point) = point.filter(|_| !planted(Bug::CreditTwice)) {
            if self.holds(point) {
                self.held.retain(|parcel| parcel.after().count > point.count);
            } else {
                // The held parcels are either just a prefix of the cut's chain, or another chain of
                // a dishonest source. Replace them with the fetched ones.
                self.held.clear();
                self.store(
                    cx,
                    fetched.map(|fetched| fetched.parcels).unwrap_or_default().make_contiguous(),
                );
            }
            self.cursor = cx.ledger.cursor(self.source);
            self.headers.retain(|count, _| *count > point.count);
        }
        // Load the next credits into memory, unless the current `Replica::step` has stored parcels,
        // because a step cannot read its own writes. In that case, the next header or cut will load
        // them.
        if self.stored_at != cx.now {
            self.advance(cx, &[]);
        }
    }

    /// Returns whether an honest source could have sent these credits: each is well formed, and its
    /// route leads from the source to this shard.
    fn are_valid(&self, cx: &Cx<'_>, parcels: &[Parcel]) -> bool {
        let (routes, here) = (cx.id.network.routes, cx.me().shard);
        let mut credits = parcels.iter().flat_map(Parcel::credits);
        credits.all(|credit| routes.carries(self.source, here, credit) && credit.is_well_formed())
    }

    /// Writes consecutive parcels to the store. A dishonest source may have sent another chain
    /// before, so this first deletes all stored parcels that end within the same range of counts.
    fn store(&self, cx: &mut Cx<'_>, parcels: &[Parcel]) {
        let (Some(first), Some(last)) = (parcels.first(), parcels.last()) else { return };
        // A parcel's key has the number of its last credit, which is its final count minus one.
        let (end, mut from) = (last.after().count, first.before().count);
        let inbox = |reader| stored::INBOX.scan(reader).under(self.source).limit(1);
        while let Some((_, number)) = inbox(cx.reader).from((self.source, from)).keys().next()
            && number < end
        {
            from = number.saturating_add(1);
            cx.write(stored::INBOX.delete((self.source, number)));
        }
        parcels
            .iter()
            .for_each(|parcel| cx.write(stored::put_parcel(stored::INBOX, self.source, parcel)));
    }

    /// Finishes the walk if it has reached the stored credits, and starts the next walk.
    /// `just_stored` are the parcels that this step has written, and so cannot read from the store
    /// yet.
    fn advance(&mut self, cx: &mut Cx<'_>, just_stored: &[Parcel]) {
        let stored = self.stored();
        if let Some((walk, proof)) = self.walk.take_if(|(walk, _)| walk.descent.count <= stored)
            && walk.end > stored
        {
            if self.headers.len() >= HEADERS_MAX {
                self.headers.pop_last();
            }
            self.headers.insert(walk.end, proof);
            cx.write(stored::INBOX_TIPS.put(self.source, &(walk.end, proof.epoch)));
        }
        self.fill(cx, just_stored);
        if self.walk.is_none()
            && let Some((outbox, proof)) = self.next.take()
            && outbox.count > self.stored()
        {
            self.walk = Some((Walk::new(outbox.into()), proof));
            cx.ask_soon();
        }
    }

    /// Loads further stored parcels into memory, up to the furthest point that the next cut may
    /// name.
    fn fill(&mut self, cx: &mut Cx<'_>, just_stored: &[Parcel]) {
        let credits_max =
            super::source_limit(cx, self.source).saturating_add(MAX_PARCEL_CREDITS as u64);
        let (end, here) =
            (self.stored().min(self.cursor.count.saturating_add(credits_max)), cx.me().shard);
        let from = (self.source, self.tip().count);
        let mut rows = stored::INBOX.scan(cx.reader).under(self.source).from(from).rows();
        while self.tip().count < end {
            let tip = self.tip();
            let recent = just_stored
                .get(just_stored.partition_point(|parcel| parcel.after().count <= tip.count));
            let parcel =
                recent.filter(|parcel| parcel.before().count <= tip.count).cloned().or_else(|| {
                    rows.find_map(|((_, number), parcel)| (number >= tip.count).then_some(parcel))
                });
            let Some(parcel) = parcel.filter(|parcel| parcel.before() == tip) else {
                // The next parcel does not continue this chain, so the later headers belong to
                // another chain.
                return self.headers.retain(|count, _| *count <= tip.count);
            };
            let credits = parcel.credits().iter();
            let incoming: Vec<_> = credits
                .filter(|credit| credit.has_money() && here.contains(&credit.payee))
                .map(|credit| (credit.payment, credit.payee, credit.amount))
                .collect();
            if !incoming.is_empty() {
                cx.event(Event::Incoming(incoming));
            }
            self.held.push_back(parcel);
        }
    }
}
