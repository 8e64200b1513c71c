//! Credits between shards: received, checked, and consumed at cuts (protocol.md 4.7).
//!
//! A source's credits for us are numbered, and its certified header commits to their count, sum and hash chain. They are checked against that
//! chain once per header and kept until a cut of ours consumes them. A header goes directly to each shard with which it changed a channel, so
//! credits need no gossip. If either direction is lost, the source asks ([`Ask::Consumed`]).
//!
//! Credits prove themselves, so anybody may send them: the source, or a neighbour here that has had them from it. Those of one header that do
//! not fit one message are *staged* until their chain meets the header's. All that is staged comes from one replica: if it sends a false
//! credit, the next one begins anew.

use crate::archive;
use crate::clocks::{Limit, Stamp};
use crate::context::Cx;
use crate::effect::{Event, Ignored};
use crate::fetch::{Fetcher, Missing};
use crate::planted::{Bug, planted};
use crate::ports::{Column, Reader};
use crate::remote_headers::RemoteHeaders;
use smt_types::batch::MAX_BATCH_PAYMENTS;
use smt_types::credit::{Channel, Credit, CreditBundle, MAX_BUNDLE_CREDITS, MAX_CREDIT_BYTES};
use smt_types::header::CertifiedHeader;
use smt_types::limits::MAX_ARRIVALS;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::report::{MAX_CUT_BATCHES, SourceCount};
use smt_types::{Bounded, Canonical, CutValue, Digest, Epoch, ReplicaIndex, ShardAddress, SnapshotHeader};
use std::collections::BTreeMap;

/// Credits that one header may add: as many as a cut can hold payments, those from objects, and the returns. A source shows its headers
/// one after another, so this is enough however long a shard was away.
const STAGED_MAX: usize = MAX_CUT_BATCHES * MAX_BATCH_PAYMENTS as usize + MAX_SENT_BY_OBJECTS + RETURNED_MAX;

/// A cut can return all that it consumes, and its log all that was waiting to be delivered.
#[expect(clippy::cast_possible_truncation, reason = "both are small constants")]
const RETURNED_MAX: usize = CONSUMED_MAX as usize + MAX_ARRIVALS as usize;

/// Most payments and messages that objects can send with one cut. Their price in fuel sees to that.
pub const MAX_SENT_BY_OBJECTS: usize = 1 << 22;

/// How long staged credits wait for the next ones, microseconds: a megabyte over a slow line.
const STAGED_US: u64 = 5_000_000;

/// Length of so many epochs after which a shard asks what has become of its credits: usually they are consumed in the second.
const PATIENCE_EPOCHS: u64 = 3;

/// Credits that a cut consumes at most, each source having its share. The others wait for later cuts.
const CONSUMED_MAX: u64 = 262_144;

/// Credits under a header that did not come in one message.
#[derive(Clone, Debug)]
struct Staged {
    from: NodeId,
    is_asked: bool,
    /// When the last ones came.
    at: u64,
    channel: Channel,
    credits: Vec<Credit>,
}

impl Staged {
    fn is_moving(&self, now: u64) -> bool {
        now < self.at.saturating_add(STAGED_US)
    }
}

/// What is known of one source's outbox for us.
#[derive(Clone, Debug, Default)]
pub(crate) struct Inbox {
    /// Verified up to here.
    tip: Channel,
    /// The header that shows the tip.
    shown_by: (Epoch, Digest),
    /// Verified and not consumed, by number.
    credits: BTreeMap<u64, Credit>,
    /// Stamps of the headers under which those came, by the count that each showed. A cut that consumes credits is stamped above.
    stamps: BTreeMap<u64, Stamp>,
    staged: Option<Staged>,
    /// The largest count any certified header has shown.
    promised: u64,
}

impl Inbox {
    /// Takes in credits up to `outbox`, which a header shows. Returns those that are verified by now, from the old tip on.
    fn take(&mut self, now: u64, from: NodeId, is_asked: bool, batch: &CreditBundle, outbox: Channel) -> Vec<Credit> {
        let reaches = batch.first.saturating_add(batch.credits.len() as u64) >= outbox.count;
        // Whoever sent them one by one would keep all others waiting.
        if outbox.count <= self.tip.count || (!reaches && batch.credits.len() < MAX_BUNDLE_CREDITS) {
            return Vec::new();
        }
        let is_whole = reaches && batch.first <= self.tip.count;
        let is_next = |staged: &mut Staged| !is_whole && staged.from == from && batch.first <= staged.channel.count;
        let next = self.staged.take_if(is_next);
        let is_taken = |staged: &Staged| staged.is_moving(now) && (staged.is_asked || !is_asked);
        if !is_whole && self.staged.as_ref().is_some_and(is_taken) {
            return Vec::new();
        }
        let new = || Staged { from, is_asked, at: now, channel: self.tip, credits: Vec::new() };
        let mut staged = next.unwrap_or_else(new);
        let Some(old) = staged.channel.count.checked_sub(batch.first) else { return Vec::new() };
        for credit in batch.credits.iter().skip(usize::try_from(old).unwrap_or(usize::MAX)) {
            match staged.channel.extend(credit).filter(|_| staged.credits.len() < STAGED_MAX) {
                Some(channel) if channel.count <= outbox.count => staged.channel = channel,
                _ => break,
            }
            staged.credits.push(credit.clone());
            staged.at = now;
        }
        if staged.channel.count < outbox.count {
            self.staged = Some(staged);
        } else if staged.channel == outbox {
            (self.staged, self.tip) = (None, outbox);
            return staged.credits;
        }
        Vec::new()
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

/// Whether the committee of a header has closed with another one.
fn is_superseded(reader: &dyn Reader, header: &SnapshotHeader) -> bool {
    let closing = archive::hand_overs(reader, header.shard).into_iter().find(|last| last.header.epoch >= header.epoch);
    closing.is_some_and(|last| last.header != *header)
}

impl Links {
    /// Credits that are known and not consumed yet.
    pub(crate) fn unconsumed(&self) -> impl Iterator<Item = &Credit> + '_ {
        self.inboxes.values().flat_map(|inbox| inbox.credits.values())
    }

    /// The newest counts held per source, where they are above the cut's cursors.
    pub(crate) fn source_counts(&self, cx: &Cx<'_>) -> Vec<SourceCount> {
        let named = self.inboxes.iter().map(|(source, inbox)| SourceCount {
            source: *source,
            count: inbox.tip.count.min(cx.ledger.cursor(*source).count.saturating_add(consumed_max(cx))),
            epoch: inbox.shown_by.0,
            header: inbox.shown_by.1,
        });
        named.filter(|named| is_source(cx, named)).collect()
    }

    /// Whether all credits up to a named count are held and verified.
    pub(crate) fn holds(&self, cx: &Cx<'_>, source: &SourceCount) -> bool {
        let cursor = cx.ledger.cursor(source.source).count;
        source.count <= cursor || self.inboxes.get(&source.source).is_some_and(|inbox| inbox.tip.count >= source.count)
    }

    /// The stamp of the first header here that has shown all credits up to a named count.
    pub(crate) fn stamp(&self, source: &SourceCount) -> Option<Stamp> {
        let inbox = self.inboxes.get(&source.source).filter(|_| !planted(Bug::ForgetSourceClocks))?;
        inbox.stamps.range(source.count..).next().map(|(_, stamp)| *stamp)
    }

    /// The credits that a value consumes, per source in number order. `None` if some are not held.
    pub(crate) fn credits_of(&self, cx: &Cx<'_>, value: &CutValue) -> Option<Vec<(ShardAddress, Vec<Credit>)>> {
        let mut all = Vec::new();
        for source in value.consumed.iter() {
            let cursor = cx.ledger.cursor(source.source).count;
            if source.count <= cursor {
                continue;
            }
            let inbox = self.inboxes.get(&source.source)?;
            let wanted = source.count.saturating_sub(cursor);
            let first = if planted(Bug::CreditTwice) { 0 } else { cursor };
            let held = inbox.credits.range(first..source.count).map(|(_, credit)| credit.clone());
            let credits: Vec<Credit> = held.take(usize::try_from(wanted).unwrap_or(usize::MAX)).collect();
            if u64::try_from(credits.len()) != Ok(wanted) {
                return None;
            }
            all.push((source.source, credits));
        }
        Some(all)
    }

    /// Drops what a decided cut has consumed.
    pub(crate) fn consume(&mut self, value: &CutValue) {
        for source in value.consumed.iter() {
            if let Some(inbox) = self.inboxes.get_mut(&source.source)
                && !planted(Bug::CreditTwice)
            {
                inbox.credits = inbox.credits.split_off(&source.count);
                inbox.stamps.retain(|count, _| *count > source.count);
            }
        }
    }

    /// Credits from another shard, under a certified header of it. Returns whether the cut may go on.
    pub(crate) fn on_credits(&mut self, cx: &mut Cx<'_>, fetcher: &Fetcher, from: NodeId, batch: CreditBundle) -> bool {
        let header = &batch.header.header;
        let (source, destination, shown_by) = (header.shard, cx.me().shard, (header.epoch, header.digest()));
        let Some(outbox) = batch.outbox() else {
            cx.ignore(Ignored::Unfit);
            return false;
        };
        // The gate lets members show credits under old headers. One that may lie could have got the old keys, so the source is asked instead.
        let may_lie = from.shard == destination && cx.id.committee.liars() > 0 && !cx.me().is_follower();
        if may_lie && is_superseded(cx.reader, header) {
            cx.ignore(Ignored::OtherCommittee);
            return false;
        }
        let has_news = outbox.count > cx.ledger.cursor(source).count;
        self.remote_headers.take(cx, &batch.header, has_news);
        self.on_header(cx, &batch.header);
        // Our cut will be stamped above this header. A source whose clock is ahead waits until ours has come near.
        let stamp = Stamp::new(header.lamport, header.dense);
        if cx.clocks.check(cx.now, Limit::Credits, stamp).is_none() {
            cx.ignore(Ignored::ClockAhead);
            return false;
        }
        let level = destination.level();
        if !batch.credits.iter().all(|c| c.payer.shard(level) == source && c.payee.shard(level) == destination) {
            // A source beyond its fault bound: its credits stop here, before any cut of ours could name them.
            cx.ignore(Ignored::Unfit);
            return false;
        }
        let (cursor, enough) = (cx.ledger.cursor(source), consumed_max(cx));
        let ask = |first| Ask::Credits { source, destination, first };
        let inbox = self.inboxes.entry(source).or_default();
        if inbox.tip.count < cursor.count {
            // A cut has consumed further than this replica had received: it was caught up by a decision.
            (inbox.tip, inbox.staged) = (cursor, None);
        }
        if u64::try_from(inbox.credits.len()).unwrap_or(u64::MAX) >= enough {
            // Enough for the next cut. The others are asked for after it.
            cx.ignore(Ignored::Full);
            return false;
        }
        let first = inbox.tip.count;
        let is_asked = fetcher.is_asked(&ask(first), from);
        let credits = inbox.take(cx.now, from, is_asked, &batch, outbox);
        if credits.is_empty() {
            match inbox.staged.as_ref().filter(|staged| (staged.from, staged.at) == (from, cx.now)) {
                Some(staged) => cx.send(from, Message::Ask(ask(staged.channel.count))),
                None => cx.ignore(if outbox.count <= first { Ignored::Known } else { Ignored::Gap }),
            }
            return false;
        }
        if shown_by.0 >= inbox.shown_by.0 {
            inbox.shown_by = shown_by;
        }
        inbox.stamps.insert(inbox.tip.count, stamp);
        let tip = (inbox.tip, inbox.shown_by);
        for (number, credit) in (first..).zip(credits) {
            cx.write(archive::put(Column::Inbox, archive::shard_number_key(source, number), &credit));
            if credit.is_payment() {
                cx.event(Event::Incoming { id: credit.payment, payee: credit.payee, amount: credit.amount });
            }
            inbox.credits.insert(number, credit);
        }
        cx.write(archive::put(Column::InboxTip, archive::shard_key(source), &tip));
        true
    }

    /// A certified header of another shard. It may say that credits are missing here, and that ours have been consumed. Returns whether it was
    /// new.
    pub(crate) fn on_header(&mut self, cx: &mut Cx<'_>, header: &CertifiedHeader) -> bool {
        let (here, peer) = (cx.me().shard, header.header.shard);
        let is_new = self.remote_headers.take(cx, header, false);
        let Some(change) = header.changes.0.iter().find(|change| change.peer == here) else { return is_new };
        let inbox = self.inboxes.entry(peer).or_default();
        inbox.promised = inbox.promised.max(change.sent.count);
        if inbox.tip.count < inbox.promised {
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
            let held = self.inboxes.get(&of).map_or(0, |inbox| inbox.tip.count).max(cx.ledger.cursor(of).count);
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
    pub(crate) fn missing(
        &self,
        cx: &Cx<'_>,
        named: Vec<(SourceCount, Option<ReplicaIndex>)>,
        missing: &mut Vec<Missing>,
    ) {
        let (destination, enough) = (cx.me().shard, consumed_max(cx));
        let mut wanted: BTreeMap<ShardAddress, (u64, Option<ReplicaIndex>)> = BTreeMap::new();
        for (source, inbox) in &self.inboxes {
            if u64::try_from(inbox.credits.len()).unwrap_or(u64::MAX) < enough {
                wanted.insert(*source, (inbox.promised, None));
            }
        }
        for (named, by) in named {
            let known = wanted.entry(named.source).or_default();
            *known = (*known).max((named.count, by));
        }
        for (source, (count, by)) in wanted {
            let inbox = self.inboxes.get(&source);
            let first = inbox.map_or(0, |inbox| inbox.tip.count).max(cx.ledger.cursor(source).count);
            let is_coming =
                inbox.and_then(|inbox| inbox.staged.as_ref()).is_some_and(|s| s.is_asked && s.is_moving(cx.now));
            if first < count && !is_coming {
                missing.push((Ask::Credits { source, destination, first }, by));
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
            let Some(bytes) = cx.reader.get(Column::InboxTip, &prefix) else { continue };
            let Ok((tip, shown_by)) = <(Channel, (Epoch, Digest))>::from_bytes(&bytes, 1024) else { continue };
            let cursor = cx.ledger.cursor(shard);
            let mut inbox = Inbox { tip, shown_by, promised: tip.count, ..Inbox::default() };
            if let Some(CertifiedHeader { header, .. }) = archive::header(cx.reader, shard, shown_by.0) {
                inbox.stamps.insert(tip.count, Stamp::new(header.lamport, header.dense));
            }
            let from = archive::shard_number_key(shard, cursor.count);
            for (key, value) in archive::rows(cx.reader, Column::Inbox, &prefix, &from) {
                if let (Some(number), Ok(credit)) =
                    (archive::number_of(&key), Credit::from_bytes(&value, MAX_CREDIT_BYTES))
                {
                    inbox.credits.insert(number, credit);
                }
            }
            if tip.count < cursor.count {
                inbox.tip = cursor;
            }
            self.inboxes.insert(shard, inbox);
        }
    }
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
        let tip = reader.get(Column::InboxTip, &archive::shard_key(source)).filter(|_| destination == here)?;
        let (_, (epoch, _)) = <(Channel, (Epoch, Digest))>::from_bytes(&tip, 1024).ok()?;
        ((Column::Inbox, source), archive::header(reader, source, epoch)?)
    };
    credit_batch(reader, rows, header, destination, first)
}

/// Credits for `destination` under a header, from `first` on. `rows`: the column that has them, and the shard they are filed by. `None` if
/// number `first` is not here: a replica that has fetched its state lacks credits that were consumed before, and later ones would be of no use.
fn credit_batch(
    reader: &dyn Reader,
    (column, peer): (Column, ShardAddress),
    header: CertifiedHeader,
    destination: ShardAddress,
    first: u64,
) -> Option<CreditBundle> {
    let sent = header.changes.0.iter().find(|change| change.peer == destination)?.sent;
    let key = archive::shard_number_key(peer, first);
    let limit = usize::try_from(sent.count.saturating_sub(first)).unwrap_or(usize::MAX).min(MAX_BUNDLE_CREDITS);
    let rows = reader.range(column, &archive::shard_key(peer), &key, limit);
    rows.first().filter(|(number, _)| *number == key)?;
    let credits = rows.iter().filter_map(|(_, value)| Credit::from_bytes(value, MAX_CREDIT_BYTES).ok()).collect();
    Some(CreditBundle { header, destination, first, credits: Bounded::truncated(credits) })
}
