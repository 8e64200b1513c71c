//! Credits between shards: received, checked, and consumed at cuts (protocol.md 4.7).
//!
//! A source's credits for us are numbered, and its certified header commits to their count, sum and hash chain. They are checked against that
//! chain once per header and kept until a cut of ours consumes them. A header goes directly to each shard with which it changed a channel, so
//! credits need no gossip. If either direction is lost, the source asks ([`Ask::Consumed`]).
//!
//! Credits prove themselves, so anybody may send them: the source, or a neighbour here that has had them from it.
//!
//! A dishonest source can sign several chains. A replica holds the first one that it gets, and keeps it until a cut has been executed, so that
//! what it has reported or prepared stays available. If a cut names another chain, the replica fetches that from its peers, without a header.

mod chain;

use crate::archive;
use crate::clocks::{Limit, Stamp};
use crate::context::Cx;
use crate::effect::{Event, Ignored};
use crate::fetch::{Fetcher, Missing};
use crate::planted::{Bug, planted};
use crate::ports::{Column, Reader};
use crate::remote_headers::RemoteHeaders;
use chain::{Chain, Part};
use smt_types::credit::{ChainPart, Channel, Credit, CreditBundle, MAX_BUNDLE_CREDITS, MAX_CREDIT_BYTES};
use smt_types::header::CertifiedHeader;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::report::{Report, SourceCount};
use smt_types::{Amount, Bounded, Canonical, CutValue, Epoch, ReplicaIndex, ShardAddress};
use std::collections::BTreeMap;

/// Most payments and messages that objects can send with one cut. Their price in fuel sees to that.
pub const MAX_SENT_BY_OBJECTS: usize = 1 << 22;

/// Length of so many epochs after which a shard asks what has become of its credits: usually they are consumed in the second.
const PATIENCE_EPOCHS: u64 = 3;

/// Peers that are asked in vain for credits under a header before those that a cut names are requested without one.
const HEADER_TRIES: usize = 2;

/// What is known of one source's outbox for us.
#[derive(Clone, Debug, Default)]
struct Inbox {
    /// The credits that have come under headers and are not consumed. They are stored too.
    held: Chain,
    /// The epochs and stamps of these headers, by the count up to which each has brought credits.
    headers: BTreeMap<u64, (Epoch, Stamp)>,
    /// The largest count any certified header has shown.
    promised: u64,
    /// A point that the cut under way names, and the credits up to it as far as they have been fetched without a header.
    fetched: Option<(SourceCount, Chain)>,
}

impl Inbox {
    /// The first header here over all credits up to `count`.
    fn header_over(&self, count: u64) -> Option<(Epoch, Stamp)> {
        self.headers.range(count..).next().map(|(_, header)| *header)
    }

    /// The chain that has a named point.
    fn chain_with(&self, point: &SourceCount) -> Option<&Chain> {
        let fetched = self.fetched.iter().filter(|(wanted, _)| wanted == point).map(|(_, chain)| chain);
        [&self.held].into_iter().chain(fetched).find(|chain| chain.has(point))
    }
}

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
    held: &'a Chain,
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
        Some(point.count) <= self.last && self.held.has(point)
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

/// All inboxes, by source, and what our own headers have shown.
#[derive(Clone, Debug, Default)]
pub(crate) struct Links {
    inboxes: BTreeMap<ShardAddress, Inbox>,
    /// By peer: our newest certified header that changed a channel with it.
    shown: BTreeMap<ShardAddress, Shown>,
    /// The headers that other shards have shown.
    pub(crate) remote_headers: RemoteHeaders,
}

/// How many credits of one source a cut consumes at most.
fn consumed_max(cx: &Cx<'_>) -> u64 {
    let shards = u64::try_from(cx.id.network.committees.len()).unwrap_or(u64::MAX);
    cx.id.params.cut_credits.checked_div(shards).unwrap_or(0).max(1)
}

/// Whether the next cut can consume up to a named count: another shard's, above the cursor, and not too much at once.
pub(crate) fn is_source(cx: &Cx<'_>, source: &SourceCount) -> bool {
    let cursor = cx.ledger.cursor(source.source).count;
    source.source.level() == cx.id.network.level
        && source.source != cx.me().shard
        && source.count > cursor
        && source.count.saturating_sub(cursor) <= consumed_max(cx)
}

/// The money that the next cut may take in, if the shard holds `supply`. An honest source cannot send more, because no more exists.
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

/// Whether the credits under a header wait for the wall clock. They do if that takes a moment. A header that is further ahead was stamped by
/// a wrong clock, so its credits are consumed without its stamp.
fn is_early(cx: &Cx<'_>, stamp: Stamp) -> bool {
    !is_adoptable(cx, stamp)
        && (cx.clocks.check(cx.now, Limit::Vote, stamp).is_some() || planted(Bug::WaitForSourceClock))
}

impl Links {
    /// Credits that are known and not consumed yet.
    pub(crate) fn unconsumed(&self) -> impl Iterator<Item = &Credit> + '_ {
        self.inboxes.values().flat_map(|inbox| inbox.held.from(0)).map(|(_, credit, _)| credit)
    }

    /// The credits that this replica names for the next cut, ascending by source. The shard holds `supply`, and at most `most` sources are
    /// named. `choose` picks a count from each source's offer.
    pub(crate) fn offer(
        &self,
        cx: &Cx<'_>,
        supply: Amount,
        most: usize,
        choose: impl Fn(ShardAddress, &Offer<'_>) -> Option<u64>,
    ) -> Vec<SourceCount> {
        let is_open = |(source, inbox): &(&ShardAddress, &Inbox)| {
            inbox.held.len() > 0 && !self.remote_headers.is_forked(**source)
        };
        let mut sources: Vec<_> = self.inboxes.iter().filter(is_open).collect();
        // Each source is the first in its turn, in case there is no room for all.
        let turn = cx.ledger.epoch().0.checked_rem(sources.len() as u64).unwrap_or(0);
        sources.rotate_left(usize::try_from(turn).unwrap_or(0));
        let mut room = room(cx, supply);
        let name = |(source, inbox): (&ShardAddress, &Inbox)| {
            let cursor = cx.ledger.cursor(*source);
            let (due, _) = inbox.headers.iter().rfind(|(_, (_, stamp))| !is_early(cx, *stamp))?;
            let end = cursor.count.saturating_add(consumed_max(cx)).min(*due);
            let fits = |channel: &&Channel| channel.count <= end && channel.sum.saturating_sub(cursor.sum) <= room;
            let last = inbox.held.from(cursor.count).map(|(_, _, channel)| channel).take_while(fits).last();
            let count = choose(*source, &Offer { held: &inbox.held, last: last.map(|channel| channel.count) })?;
            let (channel, (epoch, _)) = inbox.held.channel(count).zip(inbox.header_over(count))?;
            room = room.saturating_sub(channel.sum.saturating_sub(cursor.sum));
            Some(SourceCount { source: *source, count, epoch, chain: channel.chain })
        };
        let mut named: Vec<SourceCount> = sources.into_iter().filter_map(name).take(most).collect();
        named.sort_unstable();
        named
    }

    /// Whether the credits up to a named point have come under a header.
    pub(crate) fn holds(&self, point: &SourceCount) -> bool {
        self.inboxes.get(&point.source).is_some_and(|inbox| inbox.held.has(point))
    }

    /// Whether they are here at all, with a header or without.
    pub(crate) fn has_fetched(&self, point: &SourceCount) -> bool {
        self.inboxes.get(&point.source).is_some_and(|inbox| inbox.chain_with(point).is_some())
    }

    /// Whether more replicas than may lie report more credits of some source than are held here.
    pub(crate) fn lacks_reported(&self, cx: &Cx<'_>, reports: &[&Report]) -> bool {
        let is_beyond = |point: &&SourceCount| {
            point.count > self.tip(cx, point.source) && !self.remote_headers.is_forked(point.source)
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

    /// Whether the credits that a value names are here, and leave a shard that holds `supply` with no more than all money.
    pub(crate) fn keeps_within_supply(&self, cx: &Cx<'_>, supply: Amount, value: &CutValue) -> bool {
        let spend = |room: u128, point: &SourceCount| {
            let channel = self.inboxes.get(&point.source)?.chain_with(point)?.channel(point.count)?;
            room.checked_sub(channel.sum.checked_sub(cx.ledger.cursor(point.source).sum)?)
        };
        value.consumed.iter().try_fold(room(cx, supply), spend).is_some()
    }

    /// The stamp that a report or a value has to adopt for a named point: that of the first header here over those credits, unless it is far ahead.
    pub(crate) fn stamp(&self, cx: &Cx<'_>, point: &SourceCount) -> Option<Stamp> {
        let (_, stamp) = self.inboxes.get(&point.source)?.header_over(point.count)?;
        (is_adoptable(cx, stamp) && !planted(Bug::ForgetSourceClocks)).then_some(stamp)
    }

    /// The credits that a value consumes, per source in number order. `None` if some are not here.
    pub(crate) fn credits_of(&self, cx: &Cx<'_>, value: &CutValue) -> Option<Vec<(ShardAddress, Vec<Credit>)>> {
        let of_source = |point: &SourceCount| {
            let cursor = cx.ledger.cursor(point.source).count;
            let wanted = usize::try_from(point.count.checked_sub(cursor)?).ok()?;
            let first = if planted(Bug::CreditTwice) { 0 } else { cursor };
            let credits = self.inboxes.get(&point.source)?.chain_with(point)?.from(first).take(wanted);
            Some((point.source, credits.map(|(_, credit, _)| credit.clone()).collect()))
        };
        value.consumed.iter().map(of_source).collect()
    }

    /// Drops what a cut has consumed, once the ledger has executed it. A chain that was held instead of the cut's is dropped too.
    pub(crate) fn consume(&mut self, cx: &mut Cx<'_>, value: &CutValue) {
        for point in value.consumed.iter() {
            let Some(inbox) = self.inboxes.get_mut(&point.source).filter(|_| !planted(Bug::CreditTwice)) else {
                continue;
            };
            if inbox.held.has(point) {
                inbox.held.consume(point.count);
                inbox.headers.retain(|count, _| *count > point.count);
                continue;
            }
            let fetched = inbox.fetched.take().map(|(_, chain)| chain).unwrap_or_default();
            store(cx, point.source, &fetched, 0, Epoch(0));
            *inbox = Inbox { held: Chain::at(fetched.tip()), promised: inbox.promised, ..Inbox::default() };
        }
        self.inboxes.values_mut().for_each(|inbox| inbox.fetched = None);
    }

    /// The count after the last credit of a source that is consumed or held.
    fn tip(&self, cx: &Cx<'_>, source: ShardAddress) -> u64 {
        self.inboxes.get(&source).map_or_else(|| cx.ledger.cursor(source), |inbox| inbox.held.tip()).count
    }

    fn inbox(&mut self, cx: &Cx<'_>, source: ShardAddress) -> &mut Inbox {
        self.inboxes
            .entry(source)
            .or_insert_with(|| Inbox { held: Chain::at(cx.ledger.cursor(source)), ..Inbox::default() })
    }

    /// Credits from another shard, under a certified header of it. Returns whether the cut may go on.
    pub(crate) fn on_credits(&mut self, cx: &mut Cx<'_>, fetcher: &Fetcher, from: NodeId, batch: CreditBundle) -> bool {
        let header = &batch.header.header;
        let (source, destination) = (header.shard, cx.me().shard);
        let fits = |credit: &Credit| {
            source.contains(&credit.payer) && destination.contains(&credit.payee) && credit.is_well_formed()
        };
        let Some(outbox) = batch.outbox().filter(|_| batch.credits.iter().all(fits)) else {
            // A source beyond its fault bound: its credits stop here, before any cut of ours could name them.
            cx.ignore(Ignored::Unfit);
            return false;
        };
        let is_known = archive::header(cx.reader, source, header.epoch).is_some();
        self.on_header(cx, &batch.header);
        let inbox = self.inbox(cx, source);
        if inbox.held.len() >= consumed_max(cx) {
            // Enough for the next cut. The others are asked for after it.
            cx.ignore(Ignored::Full);
            return false;
        }
        let (ask, tip) = (|first| Ask::Credits { source, destination, first }, inbox.held.tip().count);
        let part =
            Part { from, is_asked: fetcher.is_asked(&ask(tip), from), first: batch.first, credits: &batch.credits };
        if !inbox.held.take(cx.now, part, outbox.count, outbox.chain) {
            match inbox.held.awaits(from, cx.now) {
                Some(next) => cx.send(from, Message::Ask(ask(next))),
                None => cx.ignore(if outbox.count <= tip { Ignored::Known } else { Ignored::Gap }),
            }
            return false;
        }
        if !is_known && self.remote_headers.is_old(source, header.epoch) {
            // Peers may request these credits, so their header is stored however old it is.
            cx.write(archive::put(Column::Header, archive::shard_number_key(source, header.epoch.0), &batch.header));
        }
        let inbox = self.inbox(cx, source);
        inbox.headers.insert(inbox.held.tip().count, (header.epoch, Stamp::new(header.lamport, header.dense)));
        store(cx, source, &inbox.held, tip, header.epoch);
        for (_, credit, _) in inbox.held.from(tip).filter(|(_, credit, _)| credit.has_money()) {
            cx.event(Event::Incoming { id: credit.payment, payee: credit.payee, amount: credit.amount });
        }
        true
    }

    /// Credits without a header, from a peer. They count only up to a point that is vouched for. Returns whether the cut may go on.
    pub(crate) fn on_chain(
        &mut self,
        cx: &mut Cx<'_>,
        fetcher: &Fetcher,
        from: NodeId,
        part: &ChainPart,
        named: &[Named],
    ) -> bool {
        let ChainPart { source, first, ref credits } = *part;
        let Some(Named { point, .. }) = named.iter().find(|named| named.is_vouched && named.point.source == source)
        else {
            cx.ignore(Ignored::Decided);
            return false;
        };
        let (cursor, inbox) = (cx.ledger.cursor(source), self.inbox(cx, source));
        inbox.fetched.take_if(|(wanted, _)| wanted != point);
        let (_, chain) = inbox.fetched.get_or_insert_with(|| (*point, Chain::at(cursor)));
        let ask = |first| Ask::Chain { source, first, count: point.count };
        let part = Part { from, is_asked: fetcher.is_asked(&ask(cursor.count), from), first, credits };
        let is_whole = chain.take(cx.now, part, point.count, point.chain);
        match chain.awaits(from, cx.now) {
            Some(next) => cx.send(from, Message::Ask(ask(next))),
            None if !is_whole => cx.ignore(Ignored::Unfit),
            None => {}
        }
        is_whole
    }

    /// A certified header of another shard. It may say that credits are missing here, and that ours have been consumed. Returns whether it was
    /// new.
    pub(crate) fn on_header(&mut self, cx: &mut Cx<'_>, header: &CertifiedHeader) -> bool {
        let (here, peer) = (cx.me().shard, header.header.shard);
        let is_new = self.remote_headers.take(cx, header);
        let Some(change) = header.changes.0.iter().find(|change| change.peer == here) else { return is_new };
        let inbox = self.inbox(cx, peer);
        inbox.promised = inbox.promised.max(change.sent.count);
        if inbox.held.tip().count < inbox.promised {
            cx.ask_soon();
        }
        // Nobody asks for what is consumed any more. The newest header stays: it says where the next credits begin.
        let before = self.shown.get(&peer).and_then(|shown| shown.sent.checked_sub(1));
        if let Some(consumed) = before.map(|before| change.received.count.min(before)) {
            for (key, _) in archive::rows(cx.reader, Column::LastChange, &archive::shard_key(peer), &[]) {
                if key > archive::shard_number_key(peer, consumed) {
                    break;
                }
                cx.write(archive::delete(Column::LastChange, key));
            }
        }
        is_new
    }

    /// Credits of ours that their shard has not consumed for some epochs: it may not have heard of them, or we not of it.
    fn unconsumed_elsewhere(&self, cx: &Cx<'_>) -> impl Iterator<Item = Ask> {
        // By the clock: our own cuts may stand still.
        let (of, now) = (cx.me().shard, cx.now);
        let patience = cx.id.params.epoch_us.saturating_mul(PATIENCE_EPOCHS);
        let is_late = move |(peer, shown): &(&ShardAddress, &Shown)| {
            now >= shown.at.saturating_add(patience) && self.remote_headers.consumed_by(**peer).count < shown.sent
        };
        self.shown.iter().filter(is_late).map(move |(by, shown)| Ask::Consumed { by: *by, of, sent: shown.sent })
    }

    /// Another replica wants to know whether shard `by` has consumed the credits of shard `of`, which has sent `sent` of them.
    pub(crate) fn on_consumed(&self, cx: &mut Cx<'_>, from: NodeId, by: ShardAddress, of: ShardAddress, sent: u64) {
        let here = cx.me().shard;
        let epoch = if by == here && of == from.shard {
            let held = self.tip(cx, of);
            if held < sent {
                return cx.send(from, Message::Ask(Ask::Credits { source: of, destination: here, first: held }));
            }
            self.shown.get(&of).map(|shown| shown.epoch)
        } else if of == here {
            self.remote_headers.linked(by)
        } else {
            None
        };
        if let Some(header) = epoch.and_then(|epoch| archive::header(cx.reader, by, epoch)) {
            cx.send(from, Message::Header(Box::new(header)));
        }
    }

    /// Credits that a header has promised, or that the cut under way names (`named`).
    pub(crate) fn missing(&self, cx: &Cx<'_>, fetcher: &Fetcher, named: &[Named], missing: &mut Vec<Missing>) {
        let under_header = |source| Ask::Credits { source, destination: cx.me().shard, first: self.tip(cx, source) };
        let mut wanted: BTreeMap<ShardAddress, (u64, Option<ReplicaIndex>)> = BTreeMap::new();
        for (source, inbox) in self.inboxes.iter().filter(|(_, inbox)| inbox.held.len() < consumed_max(cx)) {
            wanted.insert(*source, (inbox.promised, None));
        }
        for Named { point, by, is_vouched } in named.iter().filter(|named| !self.holds(&named.point)) {
            let SourceCount { source, count, .. } = *point;
            let known = wanted.entry(source).or_default();
            *known = (*known).max((count, *by));
            // Credits under a header serve later cuts too. But the source may have signed another chain, or peers may lack the header.
            let inbox = self.inboxes.get(&source);
            let is_of_no_use = count <= self.tip(cx, source)
                || fetcher.times_asked(&under_header(source)) >= HEADER_TRIES
                || inbox.is_some_and(|inbox| inbox.held.is_coming(cx.now));
            let is_coming =
                inbox.and_then(|inbox| inbox.fetched.as_ref()).is_some_and(|(_, chain)| chain.is_coming(cx.now));
            if *is_vouched && is_of_no_use && !is_coming && !self.has_fetched(point) {
                missing.push((Ask::Chain { source, first: cx.ledger.cursor(source).count, count }, None));
            }
        }
        for (source, (count, by)) in wanted {
            let is_coming = self.inboxes.get(&source).is_some_and(|inbox| inbox.held.is_coming(cx.now));
            if self.tip(cx, source) < count && !is_coming {
                missing.push((under_header(source), by));
            }
        }
        missing.extend(self.unconsumed_elsewhere(cx).map(|ask| (ask, None)));
    }

    /// After a certified header of ours: it goes to the replica of the same index in each shard with which it changed a channel, with the new
    /// credits if there are any. So a source learns what has been consumed.
    pub(crate) fn push_credits(&mut self, cx: &mut Cx<'_>, certified: &CertifiedHeader) {
        let epoch = certified.header.epoch;
        for change in certified.changes.0.iter() {
            let (peer, count) = (change.peer, change.sent.count);
            cx.write(archive::put(Column::LastChange, archive::shard_number_key(peer, count), &epoch));
            let before = self.shown.get(&peer).copied().unwrap_or_default();
            if epoch <= before.epoch {
                // An older one, whose certificate had been lost.
                continue;
            }
            self.shown.insert(peer, Shown { epoch, sent: count, at: cx.now });
            let Some(to) = cx.id.network.committee(peer).map(|committee| cx.id.counterpart(committee)) else {
                continue;
            };
            let new = credit_batch(cx.reader, (Column::Outbox, peer), certified.clone(), peer, before.sent);
            cx.send(
                to,
                match new {
                    Some(batch) => Message::Credits(Box::new(batch)),
                    None => Message::Header(Box::new(certified.clone())),
                },
            );
        }
    }

    /// After a start: reads the inboxes, and what our own and others' headers have shown.
    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>) {
        let here = cx.me().shard;
        self.remote_headers.restore(cx);
        for shard in ShardAddress::all(here.level()).filter(|shard| *shard != here) {
            let prefix = archive::shard_key(shard);
            if let Some((key, value)) = archive::rows(cx.reader, Column::LastChange, &prefix, &[]).last()
                && let (Some(count), Ok(epoch)) = (archive::number_of(&key), Epoch::from_bytes(&value, 8))
            {
                self.shown.insert(shard, Shown { epoch, sent: count, at: cx.now });
            }
            let Some((tip, shown_by)) = stored_tip(cx.reader, shard) else { continue };
            let cursor = cx.ledger.cursor(shard);
            let rows =
                archive::rows(cx.reader, Column::Inbox, &prefix, &archive::shard_number_key(shard, cursor.count));
            let credits = rows.map_while(|(_, value)| Credit::from_bytes(&value, MAX_CREDIT_BYTES).ok());
            // A fetched state may have a cursor on another chain, or beyond this one.
            let Some(held) = Chain::restore(cursor, credits, tip) else { continue };
            let header = archive::header(cx.reader, shard, shown_by).map(|certified| certified.header);
            let stamp = header.map(|header| Stamp::new(header.lamport, header.dense)).unwrap_or_default();
            let headers = BTreeMap::from([(tip.count, (shown_by, stamp))]);
            self.inboxes.insert(shard, Inbox { held, headers, promised: tip.count, fetched: None });
        }
    }
}

/// Stores the credits of a chain from number `first` on, and where they end. `shown_by`: the epoch of the header over them, or 0 if none is here.
fn store(cx: &mut Cx<'_>, source: ShardAddress, chain: &Chain, first: u64, shown_by: Epoch) {
    for (number, credit, _) in chain.from(first) {
        cx.write(archive::put(Column::Inbox, archive::shard_number_key(source, number), credit));
    }
    cx.write(archive::put(Column::InboxTip, archive::shard_key(source), &(chain.tip(), shown_by)));
}

/// Where the stored credits of a source end, and the epoch of the header under which the last ones came.
fn stored_tip(reader: &dyn Reader, source: ShardAddress) -> Option<(Channel, Epoch)> {
    Canonical::from_bytes(&reader.get(Column::InboxTip, &archive::shard_key(source))?, 1024).ok()
}

/// The answer to [`Ask::Chain`]. `None` if number `first` is not stored.
pub(crate) fn chain_part(reader: &dyn Reader, source: ShardAddress, first: u64, count: u64) -> Option<ChainPart> {
    Some(ChainPart { source, first, credits: stored_credits(reader, (Column::Inbox, source), first, count)? })
}

/// The credits of `source` for `destination` from `first` on, as a replica of shard `here` has them: as the source, under the newest
/// header with that count, or as the destination, under the newest that has come. `None` if there are none, or none are kept.
#[must_use]
pub fn credits_for(
    reader: &dyn Reader,
    here: ShardAddress,
    source: ShardAddress,
    destination: ShardAddress,
    first: u64,
) -> Option<CreditBundle> {
    let (rows, header) = if source == here {
        // Other shards take no header of a closed committee but its last. That one shows all channels.
        let closing = archive::hand_overs(reader, here).pop().map(|last| last.header.epoch).unwrap_or_default();
        let (prefix, from) =
            (archive::shard_key(destination), archive::shard_number_key(destination, first.saturating_add(1)));
        let changes = archive::rows(reader, Column::LastChange, &prefix, &from);
        let mut epochs = changes.filter_map(|(_, epoch)| Epoch::from_bytes(&epoch, 8).ok());
        ((Column::Outbox, destination), epochs.find_map(|epoch| archive::header(reader, here, epoch.max(closing)))?)
    } else {
        let (_, epoch) = stored_tip(reader, source).filter(|_| destination == here)?;
        ((Column::Inbox, source), archive::header(reader, source, epoch)?)
    };
    credit_batch(reader, rows, header, destination, first)
}

/// Credits for `destination` under a header, from `first` on. `rows`: the column that has them, and the shard they are filed by.
fn credit_batch(
    reader: &dyn Reader,
    rows: (Column, ShardAddress),
    header: CertifiedHeader,
    destination: ShardAddress,
    first: u64,
) -> Option<CreditBundle> {
    let sent = header.changes.0.iter().find(|change| change.peer == destination)?.sent;
    Some(CreditBundle { header, destination, first, credits: stored_credits(reader, rows, first, sent.count)? })
}

/// As many of the credits from number `first` up to `count` as fit a message. `None` if number `first` is not here: a replica that has fetched
/// its state lacks credits that were consumed before, and later ones would be of no use.
fn stored_credits(
    reader: &dyn Reader,
    (column, peer): (Column, ShardAddress),
    first: u64,
    count: u64,
) -> Option<Bounded<Credit, MAX_BUNDLE_CREDITS>> {
    let limit = usize::try_from(count.saturating_sub(first)).unwrap_or(usize::MAX).min(MAX_BUNDLE_CREDITS);
    if column == Column::Outbox {
        return Some(Bounded::truncated(archive::outbox(reader, peer, first, limit))).filter(|found| !found.is_empty());
    }
    let key = archive::shard_number_key(peer, first);
    let rows = reader.range(column, &archive::shard_key(peer), &key, limit);
    rows.first().filter(|(number, _)| *number == key)?;
    Some(Bounded::truncated(
        rows.iter().filter_map(|(_, value)| Credit::from_bytes(value, MAX_CREDIT_BYTES).ok()).collect(),
    ))
}
