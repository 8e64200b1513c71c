//! Sends, receives and verifies the credits between adjacent shards, and chooses the credits that
//! the next cut consumes (protocol.md 4.7).
//!
//! A source shard numbers its credits for each destination shard, and packs them into [`Parcel`]s
//! that form a hash chain. A position in the chain is a count, the number of credits so far. A
//! [point](SourceCount) is a count together with the chain's digest there. Our cursor is the point
//! up to which our cuts have consumed the [`Channel`].
//!
//! Credits usually travel like this, without any gossip:
//!
//! 1. A cut of the source adds credits to a channel. The cut's header lists that channel: it
//!    commits to the count, the sum of money and the chain's digest.
//! 2. Each replica of the source sends the certified header and the credits to its
//!    [partner](crate::topology) in the destination, which verifies the credits against the header.
//! 3. A cut of the destination consumes the credits. Its header goes back to the source as the
//!    acknowledgement.
//!
//! If no acknowledgement arrives, the source requests it ([`Ask::Consumed`]). A replica whose
//! partner is down gets the credits from its own committee. The header proves them, so it does not
//! matter who sends them.
//!
//! A dishonest source can sign several different chains. A replica keeps the first chain that it
//! gets until it has executed a cut, so that the credits which it has reported or voted for stay
//! available. If a cut names another chain, the replica fetches that chain from its peers, without
//! a header.

mod inbox;

use crate::clocks::{Limit, Stamp};
use crate::context::Cx;
use crate::effect::Ignored;
use crate::fetch::Missing;
use crate::planted::{Bug, planted};
use crate::ports::Reader;
use crate::remote_headers::RemoteHeaders;
use crate::stored::{self, Parcels};
use inbox::Inbox;
use smt_types::credit::{ChainPart, Channel, Credit, CreditBundle, MAX_PARCEL_CREDITS, Parcel};
use smt_types::header::{CertifiedHeader, ChannelChange};
use smt_types::message::{Ask, Message, NodeId};
use smt_types::report::{Report, SourceCount};
use smt_types::{Amount, CutValue, Epoch, ReplicaIndex, ShardAddress};
use std::collections::BTreeMap;

/// The number of epochs to wait for an acknowledgement before requesting it. Credits are usually
/// consumed in the second of these epochs.
const ACK_WAIT_EPOCHS: u64 = 3;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Named {
    pub(crate) point: SourceCount,
    /// The replica whose report names the credits, or `None` if the cut's value names them.
    pub(crate) by: Option<ReplicaIndex>,
    /// Whether an honest replica has verified the credits, so that they can be accepted without a
    /// header.
    pub(crate) is_vouched: bool,
}

/// The credits of one source that the next cut could consume.
pub(crate) struct Offer<'a> {
    inbox: &'a Inbox,
    last: Option<u64>,
}

impl Offer<'_> {
    pub(crate) fn last(&self) -> Option<u64> {
        self.last
    }

    pub(crate) fn has(&self, point: &SourceCount) -> bool {
        Some(point.count) <= self.last && self.inbox.holds(point)
    }
}

/// Our newest certified header that changed a channel with one adjacent shard.
#[derive(Clone, Copy, Debug, Default)]
struct SentHeader {
    epoch: Epoch,
    /// The numbers of credits that we had sent and consumed as of this header.
    sent: u64,
    received: u64,
    at: u64,
}

impl SentHeader {
    fn new(epoch: Epoch, change: &ChannelChange, at: u64) -> SentHeader {
        SentHeader { epoch, sent: change.sent.count, received: change.received.count, at }
    }
}

/// The state of this shard's channels with all adjacent shards.
#[derive(Clone, Debug, Default)]
pub(crate) struct Channels {
    inboxes: BTreeMap<ShardAddress, Inbox>,
    sent_headers: BTreeMap<ShardAddress, SentHeader>,
    pub(crate) remote_headers: RemoteHeaders,
}

/// Returns how many credits one cut may consume from `source`.
fn source_limit(cx: &Cx<'_>, source: ShardAddress) -> u64 {
    cx.id.network.routes.share(source, cx.me().shard, cx.id.params.cut_credits)
}

/// Returns whether the next cut may consume credits up to `point`. The source must be adjacent, and
/// the count must be beyond the cursor but within the limit per cut (`source_limit`). A cut never
/// splits a parcel, so the last parcel may extend beyond that limit.
pub(crate) fn is_source(cx: &Cx<'_>, point: &SourceCount) -> bool {
    let new = point.count.saturating_sub(cx.ledger.cursor(point.source).count);
    cx.id.network.routes.are_adjacent(point.source, cx.me().shard)
        && (1..source_limit(cx, point.source).saturating_add(MAX_PARCEL_CREDITS as u64))
            .contains(&new)
}

/// Returns the maximum amount of money that the next cut may receive, given that this shard holds
/// `supply`. That is all the money outside this shard, so honest sources cannot send more.
fn receivable_max(cx: &Cx<'_>, supply: Amount) -> u128 {
    if planted(Bug::ConsumeBeyondSupply) {
        u64::MAX.into()
    } else {
        cx.id.network.supply.0.saturating_sub(supply.0).into()
    }
}

/// Returns whether our peers would accept a cut whose [`Stamp`] is higher than `stamp`, the stamp
/// of another shard's header. They would not if `stamp` is too far ahead of the wall clock.
fn is_adoptable(cx: &Cx<'_>, stamp: Stamp) -> bool {
    cx.clocks.check(cx.now, Limit::Merge, stamp).is_some()
}

/// Returns whether the credits under a header with this stamp should wait for our wall clock to
/// catch up. They wait only if the stamp is slightly ahead. A stamp that is further ahead comes
/// from a wrong clock, so it is ignored and the credits are consumed at once.
fn is_early(cx: &Cx<'_>, stamp: Stamp) -> bool {
    !is_adoptable(cx, stamp) && cx.clocks.check(cx.now, Limit::Vote, stamp).is_some()
}

impl Channels {
    pub(crate) fn unconsumed(&self) -> impl Iterator<Item = &Credit> + '_ {
        self.inboxes.values().flat_map(Inbox::held).flat_map(Parcel::credits)
    }

    /// Returns the points up to which this replica offers to consume credits in the next cut, in
    /// ascending order of source. `supply` is the money that the shard holds.
    ///
    /// A source's credits are available if a header proves them, and they are within the cut's
    /// limits on credits and on money. `choose` picks the count up to which to consume them, or
    /// `None` to skip the source. A source that has certified two headers for one epoch is always
    /// skipped.
    pub(crate) fn offer(
        &self,
        cx: &Cx<'_>,
        supply: Amount,
        choose: impl Fn(ShardAddress, &Offer<'_>) -> Option<u64>,
    ) -> Vec<SourceCount> {
        let is_open = |(source, inbox): &(&ShardAddress, &Inbox)| {
            inbox.held().next().is_some() && !self.remote_headers.is_forked(**source)
        };
        let mut sources: Vec<_> = self.inboxes.iter().filter(is_open).collect();
        // Rotate which source goes first, because `receivable_max` may be less than the money of
        // all sources.
        let turn = cx.ledger.epoch().0.checked_rem(sources.len() as u64).unwrap_or(0);
        sources.rotate_left(usize::try_from(turn).unwrap_or(0));
        let mut room = receivable_max(cx, supply);
        let name = |(source, inbox): (&ShardAddress, &Inbox)| {
            let (cursor, proven) = (inbox.cursor(), inbox.proven(|stamp| !is_early(cx, stamp))?);
            let share_end = cursor.count.saturating_add(source_limit(cx, *source));
            let money = |channel: Channel| channel.sum.saturating_sub(cursor.sum);
            let fits = |parcel: &&Parcel| {
                parcel.before().count < share_end
                    && parcel.after().count <= proven
                    && money(parcel.after()) <= room
            };
            let last = inbox.held().take_while(fits).last().map(|parcel| parcel.after().count);
            let count = choose(*source, &Offer { inbox, last })?;
            let channel = inbox.held().map(Parcel::after).find(|channel| channel.count == count)?;
            room = room.saturating_sub(money(channel));
            Some(SourceCount {
                source: *source,
                count,
                // Name the earliest known header that proves these credits.
                epoch: inbox.header_over(count)?.epoch,
                chain: channel.chain,
            })
        };
        let mut named: Vec<SourceCount> = sources.into_iter().filter_map(name).collect();
        named.sort_unstable();
        named
    }

    /// Returns whether this replica has the credits up to `point`, proven by a header of their
    /// source.
    pub(crate) fn holds(&self, point: &SourceCount) -> bool {
        self.inboxes.get(&point.source).is_some_and(|inbox| inbox.holds(point))
    }

    /// Like `holds`, but with or without a header.
    pub(crate) fn has_fetched(&self, point: &SourceCount) -> bool {
        self.up_to(point).is_some()
    }

    fn up_to(&self, point: &SourceCount) -> Option<impl Iterator<Item = &Parcel>> {
        self.inboxes.get(&point.source)?.up_to(point)
    }

    /// Returns whether, for some source, more replicas than can be Byzantine report credits beyond
    /// those stored here. An honest replica then has those credits, so the proposer waits briefly
    /// to fetch them.
    pub(crate) fn lacks_reported(&self, cx: &Cx<'_>, reports: &[&Report]) -> bool {
        let is_beyond = |point: &&SourceCount| {
            self.inboxes.get(&point.source).is_some_and(|inbox| point.count > inbox.stored())
                && !self.remote_headers.is_forked(point.source)
        };
        let mut sources: Vec<ShardAddress> = reports
            .iter()
            .flat_map(|report| report.sources.iter())
            .filter(is_beyond)
            .map(|point| point.source)
            .collect();
        sources.sort_unstable();
        sources.chunk_by(PartialEq::eq).any(|same| same.len() > cx.id.committee.liars())
    }

    /// Returns whether this replica has all credits that `value` consumes, and their money is
    /// plausible. The shard holds `supply`. Even if it keeps all of that money and relays none, it
    /// must not end up with more than the network's total supply.
    pub(crate) fn keeps_within_supply(
        &self,
        cx: &Cx<'_>,
        supply: Amount,
        value: &CutValue,
    ) -> bool {
        let spend = |room: u128, point: &SourceCount| {
            let channel = self.up_to(point)?.last()?.after();
            room.checked_sub(channel.sum.checked_sub(cx.ledger.cursor(point.source).sum)?)
        };
        value.consumed.iter().try_fold(receivable_max(cx, supply), spend).is_some()
    }

    /// Returns the stamp of the earliest known header that proves the credits up to `point`. A
    /// report or value that names those credits must not be stamped lower. Returns `None` if there
    /// is no such header, or if its stamp is too far ahead of our clock.
    pub(crate) fn stamp(&self, cx: &Cx<'_>, point: &SourceCount) -> Option<Stamp> {
        let stamp = self.inboxes.get(&point.source)?.header_over(point.count)?.stamp;
        (is_adoptable(cx, stamp) && !planted(Bug::ForgetSourceClocks)).then_some(stamp)
    }

    pub(crate) fn credits_of(&self, value: &CutValue) -> Option<Vec<(ShardAddress, Vec<Parcel>)>> {
        value
            .consumed
            .iter()
            .map(|point| Some((point.source, self.up_to(point)?.cloned().collect())))
            .collect()
    }

    pub(crate) fn consume(&mut self, cx: &mut Cx<'_>, value: &CutValue) {
        for (source, inbox) in &mut self.inboxes {
            inbox.consume(cx, value.consumed.iter().find(|point| point.source == *source));
        }
    }

    pub(crate) fn on_credits(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        bundle: CreditBundle,
        named: &[Named],
    ) -> bool {
        self.on_header(cx, &bundle.header);
        self.on_chain(
            cx,
            from,
            &ChainPart { source: bundle.header.header.shard, parcels: bundle.parcels },
            named,
        )
    }

    /// Handles credits that arrive without a header. They are accepted if their hash chain leads to
    /// a known header, or to a point in `named` that an honest replica has verified.
    ///
    /// Returns whether any credits were accepted.
    pub(crate) fn on_chain(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        part: &ChainPart,
        named: &[Named],
    ) -> bool {
        let Some(inbox) = self.inboxes.get_mut(&part.source) else {
            cx.ignore(Ignored::Unfit);
            return false;
        };
        let mut is_taken = inbox.take(cx, from, &part.parcels);
        let is_wanted = |named: &&Named| named.is_vouched && named.point.source == part.source;
        if let Some(named) = named.iter().find(is_wanted).filter(|named| !inbox.holds(&named.point))
        {
            is_taken |= inbox.take_vouched(cx, from, &part.parcels, named.point);
        }
        if !is_taken {
            let is_known =
                part.parcels.0.last().is_some_and(|last| last.after().count <= inbox.stored());
            cx.ignore(if is_known { Ignored::Known } else { Ignored::Gap });
        }
        is_taken
    }

    /// Records another shard's header, which may reveal credits that we lack and acknowledge ours.
    /// Returns whether it was new.
    pub(crate) fn on_header(&mut self, cx: &mut Cx<'_>, certified: &CertifiedHeader) -> bool {
        let is_new = self.remote_headers.take(cx, certified);
        if let Some(change) = certified.changes.with(cx.me().shard)
            && let Some(inbox) = self.inboxes.get_mut(&certified.header.shard)
        {
            inbox.on_header(cx, certified, change.sent);
        }
        is_new
    }

    /// Returns a request for each shard that has not acknowledged our credits for some epochs.
    /// Either the credits or the acknowledgement may have been lost.
    fn overdue_acknowledgements(&self, cx: &Cx<'_>) -> impl Iterator<Item = Ask> {
        // Measure this by the clock rather than in epochs, because our own cuts may be stalled.
        let (of, now) = (cx.me().shard, cx.now);
        let wait_us = cx.id.params.epoch_us.saturating_mul(ACK_WAIT_EPOCHS);
        let is_late = move |(peer, sent_header): &(&ShardAddress, &SentHeader)| {
            now >= sent_header.at.saturating_add(wait_us)
                && self.remote_headers.consumed_by(**peer) < sent_header.sent
        };
        self.sent_headers.iter().filter(is_late).map(move |(by, sent_header)| Ask::Consumed {
            by: *by,
            of,
            sent: sent_header.sent,
        })
    }

    /// Answers a request for an acknowledgement: a header which proves that shard `by` has consumed
    /// the credits of shard `of`. Shard `of` has sent `sent` credits so far.
    ///
    /// A replica of `by` sends its own header, and a replica of `of` the one that it has received.
    pub(crate) fn on_consumed(
        &self,
        cx: &mut Cx<'_>,
        from: NodeId,
        by: ShardAddress,
        of: ShardAddress,
        sent: u64,
    ) {
        let here = cx.me().shard;
        let header = if by == here && of == from.shard {
            if let Some(inbox) = self.inboxes.get(&of).filter(|inbox| inbox.cursor().count < sent) {
                // Request the credits even if we have them all, because the answer brings the
                // source's newest header. The header that we have may be from a committee that has
                // since closed, and our peers would refuse it. If a known header already proves all
                // `sent` credits (`expects`), start at their end, so that the answer repeats none
                // of them.
                let first = if inbox.expects(sent) { sent } else { inbox.stored() };
                cx.send(from, Message::Ask(Ask::Credits { source: of, destination: here, first }));
            }
            own_header_for(cx.reader, here, of)
        } else {
            stored::linked_header(cx.reader, by).filter(|_| of == here)
        };
        if let Some(header) = header {
            cx.send(from, Message::Header(Box::new(header)));
        }
    }

    /// Appends the requests for missing credits and overdue acknowledgements.
    pub(crate) fn missing(&self, cx: &Cx<'_>, named: &[Named], missing: &mut Vec<Missing>) {
        for Named { point, by, is_vouched } in named {
            let Some(inbox) = self.inboxes.get(&point.source).filter(|inbox| !inbox.holds(point))
            else {
                continue;
            };
            if *is_vouched {
                missing.extend(inbox.missing_vouched(cx.now, *point).map(|ask| (ask, None)));
            }
            // No known header proves these credits, so request them together with a header.
            if !inbox.expects(point.count) {
                let ask = Ask::Credits {
                    source: point.source,
                    destination: cx.me().shard,
                    first: inbox.stored(),
                };
                missing.push((ask, *by));
            }
        }
        for (source, inbox) in &self.inboxes {
            let claimant = named
                .iter()
                .filter(|named| named.point.source == *source)
                .max_by_key(|named| named.point);
            missing.extend(
                inbox.missing(cx.now).map(|ask| (ask, claimant.and_then(|named| named.by))),
            );
        }
        missing.extend(self.overdue_acknowledgements(cx).map(|ask| (ask, None)));
    }

    /// Sends a newly certified header of ours, with any new credits, to each shard whose channel has
    /// changed since the last one that we sent there.
    pub(crate) fn push_credits(&mut self, cx: &mut Cx<'_>, certified: &CertifiedHeader) {
        let epoch = certified.header.epoch;
        for change in certified.changes.0.iter() {
            let before = self.sent_headers.get(&change.peer).copied().unwrap_or_default();
            let after = SentHeader::new(epoch, change, cx.now);
            let is_news = (after.sent, after.received) != (before.sent, before.received)
                || certified.header.is_closing();
            // This header can be older than one that we have already sent to that shard, if a peer
            // has supplied signatures that a crash had lost.
            if epoch <= before.epoch || !is_news {
                continue;
            }
            self.sent_headers.insert(change.peer, after);
            cx.write(stored::LAST_CHANGES.put(change.peer, &epoch));
            if let Some(to) =
                cx.id.network.committee(change.peer).map(|committee| cx.id.counterpart(committee))
            {
                cx.send(
                    to,
                    with_credits(
                        cx.reader,
                        cx.me().shard,
                        certified.clone(),
                        change.peer,
                        before.sent,
                    ),
                );
            }
        }
    }

    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>) {
        let here = cx.me().shard;
        self.remote_headers.restore(cx);
        for peer in cx.id.network.routes.adjacent(here) {
            self.inboxes.insert(peer, Inbox::restore(cx, peer));
            if let Some(theirs) = stored::linked_header(cx.reader, peer) {
                self.on_header(cx, &theirs);
            }
            if let Some(ours) = own_header_for(cx.reader, here, peer)
                && let Some(change) = ours.changes.with(peer)
            {
                self.sent_headers.insert(peer, SentHeader::new(ours.header.epoch, change, cx.now));
            }
        }
    }
}

/// Returns a certified header of shard `here` that lists the last change of its channels with
/// `peer`.
#[must_use]
pub fn own_header_for(
    reader: &dyn Reader,
    here: ShardAddress,
    peer: ShardAddress,
) -> Option<CertifiedHeader> {
    let changed = stored::LAST_CHANGES.get(reader, peer);
    // Use the previous committee's last header if it is newer. Other shards accept no other header
    // of a closed committee, which is why that header lists all channels.
    let closing = stored::hand_overs(reader, here).pop().map(|last| last.header.epoch);
    stored::HEADERS
        .get(reader, (here, changed.max(closing)?))
        .filter(|certified| certified.changes.with(peer).is_some())
}

fn storage_of(
    here: ShardAddress,
    source: ShardAddress,
    destination: ShardAddress,
) -> Option<(Parcels, ShardAddress)> {
    if source == here {
        Some((stored::OUTBOX, destination))
    } else {
        (destination == here).then_some((stored::INBOX, source))
    }
}

/// Builds the answer to [`Ask::Chain`].
pub(crate) fn chain_part(
    reader: &dyn Reader,
    here: ShardAddress,
    (source, destination): (ShardAddress, ShardAddress),
    first: u64,
    count: u64,
) -> Option<Message> {
    let (rows, peer) = storage_of(here, source, destination)?;
    let parcels = stored::stretch(reader, rows, peer, first, count)?;
    Some(Message::Chain(Box::new(ChainPart { source, parcels })))
}

/// Builds the answer to [`Ask::Credits`].
pub(crate) fn credits_for(
    reader: &dyn Reader,
    here: ShardAddress,
    (source, destination): (ShardAddress, ShardAddress),
    first: u64,
) -> Option<Message> {
    let header = if source == here {
        own_header_for(reader, here, destination)?
    } else {
        stored::linked_header(reader, source).filter(|_| destination == here)?
    };
    Some(with_credits(reader, here, header, destination, first))
}

/// Builds a message with `header` and its credits from `first` on. If they do not all fit, it has
/// the last of them, because the receiver verifies the chain backwards.
fn with_credits(
    reader: &dyn Reader,
    here: ShardAddress,
    header: CertifiedHeader,
    destination: ShardAddress,
    first: u64,
) -> Message {
    let rows =
        storage_of(here, header.header.shard, destination).zip(header.changes.with(destination));
    match rows.and_then(|((rows, peer), change)| {
        stored::stretch(reader, rows, peer, first, change.sent.count)
    }) {
        Some(parcels) => Message::Credits(Box::new(CreditBundle { header, destination, parcels })),
        None => Message::Header(Box::new(header)),
    }
}
