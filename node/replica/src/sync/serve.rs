//! Serves the state of one cut to other nodes while this replica executes later cuts.
//!
//! The running ledger keeps the accounts as they were at the held cut. A reader books a future epoch, so that several replicas hold the
//! same cut. If that epoch does not come, because the next cut needs the reader's own vote, they hold their newest cut. Later readers use
//! the held cut. It is released when it has not been requested for a while, or when it takes too much memory.

use super::wire::{Answer, Ask, Standing};
use smt_consensus::{Column, Reader as _, Replica, archive, links};
use smt_ledger::ShardLedger;
use smt_store::disk::Disk;
use smt_trie::KeyPath;
use smt_types::Epoch;

/// A held cut is released after this time without a request. A reader may restart meanwhile.
const IDLE_US: u64 = 60_000_000;

/// A held cut is released when it takes this much memory: at most some tens of bytes per later payment.
const BYTES_MAX: usize = 512 << 20;

/// How long to wait for a booked cut if no cut comes at all.
const PATIENCE_US: u64 = 2_000_000;

/// How far ahead a cut may be booked.
const AHEAD_MAX: u64 = 16;

/// The held cut, managed by the core's thread beside its ledger.
#[derive(Debug, Default)]
pub(crate) struct StateServer {
    /// The epoch to hold when it becomes the newest cut.
    booked: Option<Epoch>,
    /// The newest cut at the last check, and since when it is the newest.
    newest: (Epoch, u64),
    /// When the held cut was last requested.
    asked_at: u64,
}

impl StateServer {
    /// Answers a request.
    pub(crate) fn answer(&mut self, replica: &mut Replica<ShardLedger>, disk: &Disk, now: u64, ask: &Ask) -> Answer {
        let shard = replica.me().shard;
        match ask {
            Ask::Standing => Answer::Standing(standing(replica, disk)),
            Ask::Hold(epoch) => {
                let decided = replica.decided();
                let is_ahead = *epoch > decided && epoch.0.saturating_sub(decided.0) <= AHEAD_MAX;
                if is_ahead && self.booked.is_none() {
                    self.booked = Some(*epoch);
                }
                Answer::Standing(standing(replica, disk))
            }
            Ask::Head(epoch) => {
                let Some(held) = self.held(replica, now, *epoch) else { return Answer::Gone };
                // The header may lack its quorum for a moment.
                let parts = archive::header(disk, shard, *epoch).zip(archive::decision(disk, *epoch));
                parts.map_or(Answer::Gone, |(header, decision)| Answer::Head(Box::new(held.head(header, decision))))
            }
            Ask::Accounts(epoch, path) => {
                let Some(path) = KeyPath::from_bytes(path) else { return Answer::Gone };
                let chunk = self.held(replica, now, *epoch).and_then(|_| replica.ledger().held_chunk(&path));
                chunk.map_or(Answer::Gone, |chunk| Answer::Accounts(chunk.encode()))
            }
            Ask::Objects(epoch, from) => {
                let page = self.held(replica, now, *epoch).and_then(|_| replica.ledger().held_objects(from));
                page.map_or(Answer::Gone, |(page, is_last)| Answer::Objects(page, is_last))
            }
            Ask::Outbox(destination, first) => {
                let consumed = replica.consumed_by(*destination);
                let credits = links::credits_for(disk, shard, shard, *destination, first.unwrap_or(consumed.count));
                Answer::Outbox(consumed, credits.map(Box::new))
            }
            // Answered elsewhere from the store.
            Ask::Follow(_) => Answer::Gone,
        }
    }

    fn held<'a>(
        &mut self,
        replica: &'a Replica<ShardLedger>,
        now: u64,
        epoch: Epoch,
    ) -> Option<&'a smt_ledger::snapshot::Held> {
        let held = replica.ledger().held().filter(|held| held.epoch() == epoch)?;
        self.asked_at = now;
        Some(held)
    }

    /// Called after each step: holds a booked cut when it comes, and releases one that is no longer worth its memory.
    pub(crate) fn look(&mut self, replica: &mut Replica<ShardLedger>, now: u64) {
        // No cut can be held while the next one is being executed.
        if replica.ledger().is_executing() {
            return;
        }
        let decided = replica.decided();
        if self.newest.0 != decided {
            self.newest = (decided, now);
        }
        let is_last = now >= self.newest.1.saturating_add(PATIENCE_US.max(replica.epoch_us().saturating_mul(2)));
        match self.booked {
            Some(booked) if booked == decided || (booked > decided && is_last) => {
                self.booked = None;
                let is_used = replica.ledger().held().is_some() && now < self.asked_at.saturating_add(IDLE_US / 4);
                if !is_used {
                    replica.ledger_mut().hold();
                    self.asked_at = now;
                }
            }
            // Several cuts at once after a pause: wait for the next booking.
            Some(booked) if booked < decided => self.booked = None,
            _ => {}
        }
        if replica.ledger().held().is_some()
            && (now >= self.asked_at.saturating_add(IDLE_US) || replica.ledger().held_bytes() > BYTES_MAX)
        {
            replica.ledger_mut().release();
        }
    }
}

fn standing(replica: &Replica<ShardLedger>, disk: &Disk) -> Standing {
    // Older ones may be partly deleted.
    let from = archive::epoch_key(archive::pruned(disk));
    let oldest = disk.range(Column::Cut, &[], &from, 1).first().and_then(|(key, _)| key.first_chunk::<8>().copied());
    Standing {
        decided: replica.decided(),
        oldest: Epoch(oldest.map_or(u64::MAX, u64::from_be_bytes)),
        held: replica.ledger().held().map(smt_ledger::snapshot::Held::epoch),
    }
}
