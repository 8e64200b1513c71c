//! Credits between adjacent shards: sent, received, verified, and offered to cuts (protocol.md
//! 4.7).
//!
//! A source's credits for this shard are numbered, and its certified header commits to their count,
//! their sum and a hash chain over them. A header goes directly to each shard with which it has
//! changed a channel, so credits need no gossip. If the credits or their acknowledgement get lost,
//! the source asks for the latter ([`Ask::Consumed`]).
//!
//! Credits prove themselves, so anybody may send them: the source, or a member of this committee
//! that has had them from it. A replica is connected to only one replica of the source, and depends
//! on its committee when that one is down.
//!
//! A dishonest source can sign several chains. A replica holds the first one that it gets, and
//! keeps it until a cut has been executed, so that what it has reported or prepared stays
//! available. If a cut names another chain, the replica fetches that from its peers, without a
//! header.

mod inbox;

use crate::clocks::{Limit, Stamp};
use crate::context::Cx;
use crate::effect::Ignored;
use crate::fetch::Missing;
use crate::planted::{Bug, planted};
use crate::ports::{Column, Reader};
use crate::remote_headers::RemoteHeaders;
use crate::stored;
use inbox::Inbox;
use smt_types::credit::{ChainPart, Channel, Credit, CreditBundle, MAX_PARCEL_CREDITS, Parcel};
use smt_types::header::CertifiedHeader;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::report::{Report, SourceCount};
use smt_types::{Amount, Canonical, CutValue, Epoch, ReplicaIndex, ShardAddress};
use std::collections::BTreeMap;

/// Epochs to wait for an acknowledgement before requesting it. Credits are usually consumed in the
/// second.
const PATIENCE_EPOCHS: u64 = 3;

/// Credits that the cut under way names.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Named {
    pub(crate) point: SourceCount,
    /// The replica whose report names them, if it is not the value that does.
    pub(crate) by: Option<ReplicaIndex>,
    /// Whether an honest replica has verified them, so that they need no header.
    pub(crate) is_vouched: bool,
}

/// The credits of one source that the next cut could consume.
pub(crate) struct Offer<'a> {
    inbox: &'a Inbox,
    /// The count up to which it could.
    last: Option<u64>,
}

impl Offer<'_> {
    /// The count after all of them; `None` if there are none.
    pub(crate) fn last(&self) -> Option<u64> {
        self.last
    }

    /// Whether a named point lies among them.
    pub(crate) fn has(&self, point: &SourceCount) -> bool {
        Some(point.count) <= self.last && self.inbox.holds(point)
    }
}

/// What a header of ours has shown to another shard.
#[derive(Clone, Copy, Debug, Default)]
struct Shown {
    epoch: Epoch,
    /// The count of our outbox for it.
    sent: u64,
    /// When it was certified, or when this replica started.
    at: u64,
}

/// All inboxes, and what our own headers have shown.
#[derive(Clone, Debug, Default)]
pub(crate) struct Links {
    /// One for each adjacent shard.
    inboxes: BTreeMap<ShardAddress, Inbox>,
    /// By peer: our newest certified header that changed a channel with it.
    shown: BTreeMap<ShardAddress, Shown>,
    /// The headers that other shards have shown.
    pub(crate) remote_headers: RemoteHeaders,
}

/// A cut takes no further parcel of a source once it has this many of its credits.
fn share(cx: &Cx<'_>, source: ShardAddress) -> u64 {
    cx.id.network.routes.share(source, cx.me().shard, cx.id.params.cut_credits)
}

/// Whether the next cut can consume up to a named count: an adjacent shard's, above the cursor, and
/// not too much at once.
pub(crate) fn is_source(cx: &Cx<'_>, point: &SourceCount) -> bool {
    let new = point.count.saturating_sub(cx.ledger.cursor(point.source).count);
    cx.id.network.routes.are_adjacent(point.source, cx.me().shard)
        && (1..share(cx, point.source).saturating_add(MAX_PARCEL_CREDITS as u64)).contains(&new)
}

/// The money that the next cut may take in, if the shard holds `supply`. An honest source cannot
/// send more, because no more exists.
fn room(cx: &Cx<'_>, supply: Amount) -> u128 {
    if planted(Bug::ConsumeBeyondSupply) {
        u64::MAX.into()
    } else {
        cx.id.network.supply.0.saturating_sub(supply.0).into()
    }
}

/// Whether a cut can be stamped above another shard's header without making peers refuse it.
fn is_adoptable(cx: &Cx<'_>, stamp: Stamp) -> bool {
    cx.clocks.check(cx.now, Limit::Merge, stamp).is_some()
}

/// Whether the credits under a header wait for the wall clock. They do if that takes a moment. A
/// header that is further ahead was stamped by a wrong clock, so its credits are consumed without
/// its stamp.
fn is_early(cx: &Cx<'_>, stamp: Stamp) -> bool {
    !is_adoptable(cx, stamp)
        && (cx.clocks.check(cx.now, Limit::Vote, stamp).is_some()
            || planted(Bug::WaitForSourceClock))
}

impl Links {
    /// The credits that the next cut could consume, whether they end here or pass through.
    pub(crate) fn unconsumed(&self) -> impl Iterator<Item = &Credit> + '_ {
        self.inboxes.values().flat_map(Inbox::held).flat_map(Parcel::credits)
    }

    /// The credits that this replica names for the next cut, ascending by source. The shard holds
    /// `supply`. `choose` picks a count from each source's offer.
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
        // Each source is the first in its turn, in case there is no room for the money of all.
        let turn = cx.ledger.epoch().0.checked_rem(sources.len() as u64).unwrap_or(0);
        sources.rotate_left(usize::try_from(turn).unwrap_or(0));
        let mut room = room(cx, supply);
        let name = |(source, inbox): (&ShardAddress, &Inbox)| {
            let (cursor, proven) = (inbox.cursor(), inbox.proven(|stamp| !is_early(cx, stamp))?);
            let share_end = cursor.count.saturating_add(share(cx, *source));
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
                epoch: inbox.header_over(count)?.epoch,
                chain: channel.chain,
            })
        };
        let mut named: Vec<SourceCount> = sources.into_iter().filter_map(name).collect();
        named.sort_unstable();
        named
    }

    /// Whether the credits up to a named point have come under a header.
    pub(crate) fn holds(&self, point: &SourceCount) -> bool {
        self.inboxes.get(&point.source).is_some_and(|inbox| inbox.holds(point))
    }

    /// Whether they are here at all, with a header or without.
    pub(crate) fn has_fetched(&self, point: &SourceCount) -> bool {
        self.up_to(point).is_some()
    }

    fn up_to(&self, point: &SourceCount) -> Option<impl Iterator<Item = &Parcel>> {
        self.inboxes.get(&point.source)?.up_to(point)
    }

    /// Whether more replicas than may lie report more credits of some source than are stored here.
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

    /// Whether the credits that a value names are here, and would leave a shard that holds `supply`
    /// with no more than all money, even if it passed none of them on.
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
        value.consumed.iter().try_fold(room(cx, supply), spend).is_some()
    }

    /// The stamp that a report or a value has to adopt for a named point: that of the first header
    /// here over those credits, unless it is far ahead.
    pub(crate) fn stamp(&self, cx: &Cx<'_>, point: &SourceCount) -> Option<Stamp> {
        let stamp = self.inboxes.get(&point.source)?.header_over(point.count)?.stamp;
        (is_adoptable(cx, stamp) && !planted(Bug::ForgetSourceClocks)).then_some(stamp)
    }

    /// The parcels that a value consumes, by source and oldest first. `None` if some are not here.
    pub(crate) fn credits_of(&self, value: &CutValue) -> Option<Vec<(ShardAddress, Vec<Parcel>)>> {
        value
            .consumed
            .iter()
            .map(|point| Some((point.source, self.up_to(point)?.cloned().collect())))
            .collect()
    }

    /// Drops what a cut has consumed, once the ledger has executed it. A chain that was held
    /// instead of the cut's is dropped too.
    pub(crate) fn consume(&mut self, cx: &mut Cx<'_>, value: &CutValue) {
        for (source, inbox) in &mut self.inboxes {
            inbox.consume(cx, value.consumed.iter().find(|point| point.source == *source));
        }
    }

    /// Credits from another shard, under a certified header of it. Returns whether the cut may go
    /// on.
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

    /// Credits that may lead to a header here, or to a point that the cut under way names. Returns
    /// whether the cut may go on.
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

    /// A certified header of another shard. It may say that credits are missing here, and that ours
    /// have been consumed. Returns whether it was new.
    pub(crate) fn on_header(&mut self, cx: &mut Cx<'_>, certified: &CertifiedHeader) -> bool {
        let is_new = self.remote_headers.take(cx, certified);
        if let Some(change) = certified.changes.with(cx.me().shard)
            && let Some(inbox) = self.inboxes.get_mut(&certified.header.shard)
        {
            inbox.on_header(cx, certified, change.sent);
        }
        is_new
    }

    /// Credits of ours that their shard has not consumed for some epochs: it may not have heard of
    /// them, or we not of it.
    fn unconsumed_elsewhere(&self, cx: &Cx<'_>) -> impl Iterator<Item = Ask> {
        // By the clock: our own cuts may stand still.
        let (of, now) = (cx.me().shard, cx.now);
        let patience = cx.id.params.epoch_us.saturating_mul(PATIENCE_EPOCHS);
        let is_late = move |(peer, shown): &(&ShardAddress, &Shown)| {
            now >= shown.at.saturating_add(patience)
                && self.remote_headers.consumed_by(**peer) < shown.sent
        };
        self.shown.iter().filter(is_late).map(move |(by, shown)| Ask::Consumed {
            by: *by,
            of,
            sent: shown.sent,
        })
    }

    /// Another replica wants to know whether shard `by` has consumed the credits of shard `of`,
    /// which has sent `sent` of them.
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
                // Even if no credit is missing, the header here may be that of a closed committee,
                // which this replica's mates refuse.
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

    /// Credits that a header has promised, or that the cut under way names (`named`).
    pub(crate) fn missing(&self, cx: &Cx<'_>, named: &[Named], missing: &mut Vec<Missing>) {
        for Named { point, by, is_vouched } in named {
            let Some(inbox) = self.inboxes.get(&point.source).filter(|inbox| !inbox.holds(point))
            else {
                continue;
            };
            if *is_vouched {
                missing.extend(inbox.missing_vouched(cx.now, *point).map(|ask| (ask, None)));
            }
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
        missing.extend(self.unconsumed_elsewhere(cx).map(|ask| (ask, None)));
    }

    /// After a certified header of ours: it goes to the replica of the same index in each shard
    /// with which it changed a channel, with the new credits if there are any. So a source learns
    /// what has been consumed.
    pub(crate) fn push_credits(&mut self, cx: &mut Cx<'_>, certified: &CertifiedHeader) {
        let epoch = certified.header.epoch;
        for change in certified.changes.0.iter() {
            let before = self.shown.get(&change.peer).copied().unwrap_or_default();
            if epoch <= before.epoch {
                // This is an older header, whose certificate had been lost.
                continue;
            }
            self.shown.insert(change.peer, Shown { epoch, sent: change.sent.count, at: cx.now });
            cx.write(stored::put(Column::LastChange, stored::shard_key(change.peer), &epoch));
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

    /// After a start: reads the inboxes, and what our own and others' headers have shown.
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
                self.shown.insert(
                    peer,
                    Shown { epoch: ours.header.epoch, sent: change.sent.count, at: cx.now },
                );
            }
        }
    }
}

/// The newest certified header of shard `here` that lists its channels with `peer`.
#[must_use]
pub fn own_header_for(
    reader: &dyn Reader,
    here: ShardAddress,
    peer: ShardAddress,
) -> Option<CertifiedHeader> {
    let changed = reader.get(Column::LastChange, &stored::shard_key(peer));
    let changed = changed.and_then(|row| Epoch::from_bytes(&row, row.len()).ok());
    // Other shards take no header of a closed committee but its last. That one lists all channels.
    let closing = stored::hand_overs(reader, here).pop().map(|last| last.header.epoch);
    stored::header(reader, here, changed.max(closing)?)
        .filter(|certified| certified.changes.with(peer).is_some())
}

/// The rows in which a replica of shard `here` has the channel from `source` to `destination`:
/// their column, and the shard they are filed by.
fn rows_of(
    here: ShardAddress,
    source: ShardAddress,
    destination: ShardAddress,
) -> Option<(Column, ShardAddress)> {
    if source == here {
        Some((Column::Outbox, destination))
    } else {
        (destination == here).then_some((Column::Inbox, source))
    }
}

/// The answer of a replica of shard `here` to [`Ask::Chain`] from a replica of `destination`.
pub(crate) fn chain_part(
    reader: &dyn Reader,
    here: ShardAddress,
    (source, destination): (ShardAddress, ShardAddress),
    first: u64,
    count: u64,
) -> Option<Message> {
    let (column, peer) = rows_of(here, source, destination)?;
    let parcels = stored::stretch(reader, column, peer, first, count)?;
    Some(Message::Chain(Box::new(ChainPart { source, parcels })))
}

/// The answer of a replica of shard `here` to [`Ask::Credits`]: the newest header that it has of
/// that channel, and the last credits under it.
pub(crate) fn credits_for(
    reader: &dyn Reader,
    here: ShardAddress,
    (source, destination): (ShardAddress, ShardAddress),
    first: u64,
) -> Option<Message> {
    let header = match rows_of(here, source, destination)? {
        (Column::Outbox, _) => own_header_for(reader, here, destination)?,
        _ => stored::linked_header(reader, source)?,
    };
    Some(with_credits(reader, here, header, destination, first))
}

/// A message with a header, and with the last of its credits for `destination` from number `first`
/// on, if shard `here` stores any.
fn with_credits(
    reader: &dyn Reader,
    here: ShardAddress,
    header: CertifiedHeader,
    destination: ShardAddress,
    first: u64,
) -> Message {
    let rows =
        rows_of(here, header.header.shard, destination).zip(header.changes.with(destination));
    match rows.and_then(|((column, peer), change)| {
        stored::stretch(reader, column, peer, first, change.sent.count)
    }) {
        Some(parcels) => Message::Credits(Box::new(CreditBundle { header, destination, parcels })),
        None => Message::Header(Box::new(header)),
    }
}
