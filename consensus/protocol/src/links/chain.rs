//! The credits of one source that a replica holds beyond its cursor, and how they are verified.
//!
//! Credits are checked against the end of their hash chain, which a certified header or a cut names. Those that do not fit one message are
//! *staged* until the chain reaches that end. All that is staged comes from one replica: if it sends a false credit, the next one begins anew.

use crate::planted::{Bug, planted};
use smt_types::Digest;
use smt_types::credit::{Channel, Credit, MAX_BUNDLE_CREDITS};
use smt_types::message::NodeId;
use smt_types::report::SourceCount;
use std::collections::VecDeque;

/// Most credits that are hashed to reach an end. An honest cut has fewer than twice as many payments as its objects can send, and fewer returns.
const STAGED_MAX: u64 = 4 * super::MAX_SENT_BY_OBJECTS as u64;

/// Most of them that are kept, which is as many as any cut consumes. The others are fetched again when cuts have made room.
const KEPT_MAX: usize = 262_144;

/// How long staged credits wait for the next ones, microseconds: a megabyte over a slow line.
const STAGED_US: u64 = 5_000_000;

/// Credits that have not reached the end of their chain yet.
#[derive(Clone, Debug)]
struct Staged {
    from: NodeId,
    is_asked: bool,
    /// When the last ones came.
    at: u64,
    channel: Channel,
    credits: Vec<(Credit, Channel)>,
}

impl Staged {
    fn is_moving(&self, now: u64) -> bool {
        now < self.at.saturating_add(STAGED_US)
    }
}

/// Consecutive credits as a peer has sent them.
#[derive(Clone, Copy)]
pub(super) struct Part<'a> {
    pub(super) from: NodeId,
    /// Whether this replica has requested them from that peer.
    pub(super) is_asked: bool,
    /// The number of the first one.
    pub(super) first: u64,
    pub(super) credits: &'a [Credit],
}

/// Verified credits from a cursor on.
#[derive(Clone, Debug, Default)]
pub(super) struct Chain {
    /// The channel after the last one.
    tip: Channel,
    /// In the order of their numbers, which have no gaps, each with the channel after it.
    credits: VecDeque<(Credit, Channel)>,
    staged: Option<Staged>,
}

impl Chain {
    /// An empty chain that begins at `cursor`.
    pub(super) fn at(cursor: Channel) -> Chain {
        Chain { tip: cursor, ..Chain::default() }
    }

    /// The chain of `credits` from `cursor` on, if it leads to `tip`.
    pub(super) fn restore(cursor: Channel, credits: impl Iterator<Item = Credit>, tip: Channel) -> Option<Chain> {
        let mut chain = Chain::at(cursor);
        for (_, credit) in (cursor.count..tip.count).zip(credits) {
            chain.tip = chain.tip.extend(&credit)?;
            chain.credits.push_back((credit, chain.tip));
        }
        (chain.tip == tip).then_some(chain)
    }

    pub(super) fn tip(&self) -> Channel {
        self.tip
    }

    pub(super) fn len(&self) -> u64 {
        self.credits.len() as u64
    }

    /// The credits from number `first` on, each with its number and the channel after it.
    pub(super) fn from(&self, first: u64) -> impl Iterator<Item = (u64, &Credit, &Channel)> {
        let later = self.credits.range(self.held_below(first)..);
        later.map(|(credit, channel)| (channel.count.saturating_sub(1), credit, channel))
    }

    /// How many of the held credits have lower numbers than this.
    fn held_below(&self, number: u64) -> usize {
        self.credits.partition_point(|(_, after)| after.count <= number)
    }

    /// The channel after the first `count` credits of the source, if the last of them is held.
    pub(super) fn channel(&self, count: u64) -> Option<&Channel> {
        self.from(count.checked_sub(1)?).next().map(|(_, _, channel)| channel).filter(|channel| channel.count == count)
    }

    /// Whether the credits up to a named point are these.
    pub(super) fn has(&self, point: &SourceCount) -> bool {
        self.channel(point.count).is_some_and(|held| held.chain == point.chain || planted(Bug::CountCreditsOnly))
    }

    /// Drops the credits below `count`, which a cut has consumed.
    pub(super) fn consume(&mut self, count: u64) {
        self.credits.drain(..self.held_below(count));
        // A quiet source must not keep the memory of its largest burst.
        self.credits.shrink_to(self.credits.len().saturating_mul(2));
    }

    /// Whether a peer that this replica has asked is still sending credits.
    pub(super) fn is_coming(&self, now: u64) -> bool {
        self.staged.as_ref().is_some_and(|staged| staged.is_asked && staged.is_moving(now))
    }

    /// The number from which `from` has to go on, if it has just added to the staged credits.
    pub(super) fn awaits(&self, from: NodeId, now: u64) -> Option<u64> {
        self.staged.as_ref().filter(|staged| (staged.from, staged.at) == (from, now)).map(|staged| staged.channel.count)
    }

    /// Takes credits that should lead to the digest `chain` after `count` credits. Returns whether the tip has moved.
    pub(super) fn take(&mut self, now: u64, part: Part<'_>, count: u64, chain: Digest) -> bool {
        let Part { from, is_asked, first, credits } = part;
        let reaches = first.saturating_add(credits.len() as u64) >= count;
        // A peer that sent them one by one would keep all others waiting.
        if count <= self.tip.count || (!reaches && credits.len() < MAX_BUNDLE_CREDITS) {
            return false;
        }
        let is_whole = reaches && first <= self.tip.count;
        let next = self.staged.take_if(|staged| !is_whole && staged.from == from && first <= staged.channel.count);
        let is_taken = |staged: &Staged| staged.is_moving(now) && (staged.is_asked || !is_asked);
        if !is_whole && self.staged.as_ref().is_some_and(is_taken) {
            return false;
        }
        let mut staged = next.unwrap_or(Staged { from, is_asked, at: now, channel: self.tip, credits: Vec::new() });
        let Some(old) = staged.channel.count.checked_sub(first) else { return false };
        let end = count.min(self.tip.count.saturating_add(STAGED_MAX));
        for credit in credits.iter().skip(usize::try_from(old).unwrap_or(usize::MAX)) {
            let Some(channel) = staged.channel.extend(credit).filter(|channel| channel.count <= end) else { break };
            (staged.channel, staged.at) = (channel, now);
            if staged.credits.len() < KEPT_MAX {
                staged.credits.push((credit.clone(), channel));
            }
        }
        if staged.channel.count < count {
            self.staged = Some(staged);
            return false;
        }
        let Some((_, tip)) =
            staged.credits.last().filter(|_| (staged.channel.count, staged.channel.chain) == (count, chain))
        else {
            return false;
        };
        self.tip = *tip;
        self.credits.extend(staged.credits);
        self.staged = None;
        true
    }
}
