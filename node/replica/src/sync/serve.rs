//! Serves the state of one cut to other nodes while this replica executes later cuts.
//!
//! The running ledger keeps accounts and objects as they were at the held cut. A reader books a
//! future epoch, so that several replicas hold the same cut. If that epoch does not come, because
//! the next cut needs the reader's own vote, they hold their newest cut. Later readers use the held
//! cut. It is released when its [`Lease`] ends, when it takes too much memory, or when its
//! committee has closed.

use super::lease::Lease;
use super::wire::{Answer, Ask, Standing};
use smt_consensus::{Column, Reader as _, Replica, links, stored};
use smt_ledger::ShardLedger;
use smt_ledger::snapshot::{Held, Outbox};
use smt_store::disk::Disk;
use smt_trie::KeyPath;
use smt_types::{Bounded, Epoch};
use std::thread::{Builder, JoinHandle};

/// How long to wait for a booked cut if no cut comes at all.
const PATIENCE_US: u64 = 2_000_000;

/// How far ahead a cut may be booked.
const AHEAD_MAX: u64 = 16;

/// The bytes of a credit without a memo.
const CREDIT_BYTES: u64 = 117;

/// The held cut, managed by the core's thread beside its ledger.
#[derive(Debug, Default)]
pub(crate) struct StateServer {
    /// The epoch to hold when it becomes the newest cut.
    booked: Option<Epoch>,
    /// The newest cut at the last check, and since when it is the newest.
    newest: (Epoch, u64),
    hold: Hold,
    /// What the held cut cost at the newest one, see [`ShardLedger::held_bytes`].
    held_bytes: usize,
    /// Released cuts, each with the time until which its readers may be catching up.
    released: Vec<(Epoch, u64)>,
}

#[derive(Debug, Default)]
enum Hold {
    #[default]
    Nothing,
    /// Another thread sorts the rows of this cut, see [`Held::prepare`].
    Preparing(Epoch, JoinHandle<usize>),
    Offered(Epoch, Lease),
}

impl StateServer {
    /// Answers a request.
    pub(crate) fn answer(
        &mut self,
        replica: &mut Replica<ShardLedger>,
        disk: &Disk,
        now: u64,
        ask: &Ask,
    ) -> Answer {
        self.look(replica, now);
        let shard = replica.me().shard;
        match ask {
            Ask::Standing => Answer::Standing(self.standing(replica, disk)),
            Ask::Hold(epoch) => {
                let decided = replica.decided();
                let is_ahead = *epoch > decided && epoch.0.saturating_sub(decided.0) <= AHEAD_MAX;
                // The earliest booking counts, so that nobody can put off another reader's.
                if is_ahead && self.booked.is_none_or(|booked| *epoch < booked) {
                    self.booked = Some(*epoch);
                }
                Answer::Standing(self.standing(replica, disk))
            }
            Ask::Head(epoch) => {
                let Some(held) = self.held(replica, now, *epoch) else { return Answer::Gone };
                // The header may lack its quorum for a moment.
                let parts = stored::header(disk, shard, *epoch).zip(stored::decision(disk, *epoch));
                parts.map_or(Answer::Gone, |(header, decision)| {
                    Answer::Head(Box::new(held.head(header, decision)))
                })
            }
            Ask::Chunk(epoch, tree, path) => {
                let Some(path) = KeyPath::from_bytes(path) else { return Answer::Gone };
                let chunk = self
                    .held(replica, now, *epoch)
                    .and_then(|_| replica.ledger().held_chunk(*tree, &path));
                chunk.map_or(Answer::Gone, Answer::Chunk)
            }
            Ask::Outboxes => {
                let outbox = |(destination, _)| Outbox {
                    destination,
                    consumed: replica.consumed_by(destination),
                    shown_by: links::own_header_for(disk, shard, destination),
                };
                Answer::Outboxes(Bounded::truncated(replica.ledger().links().map(outbox).collect()))
            }
            Ask::Parcels(destination, first, count) => {
                // The reader has to catch up from the held cut afterwards.
                if let Hold::Offered(_, lease) = &mut self.hold {
                    lease.asked(now);
                }
                stored::stretch(disk, Column::Outbox, *destination, *first, *count)
                    .map_or(Answer::Gone, Answer::Parcels)
            }
            // Answered elsewhere from the store.
            Ask::Follow(_) | Ask::Cuts(_) | Ask::Segment(..) => Answer::Gone,
        }
    }

    /// The memory that the held cut's old versions take.
    pub(crate) fn held_bytes(&self) -> usize {
        self.held_bytes
    }

    /// The oldest cut that readers may have to catch up from. The store keeps all that follows it.
    pub(crate) fn needed_from(&self) -> Option<Epoch> {
        let held = match self.hold {
            Hold::Nothing => None,
            Hold::Preparing(epoch, _) | Hold::Offered(epoch, _) => Some(epoch),
        };
        self.released.iter().map(|(epoch, _)| *epoch).chain(held).min()
    }

    /// Called after each step: holds a booked cut when it comes, and releases one that is no longer
    /// worth its memory.
    pub(crate) fn look(&mut self, replica: &mut Replica<ShardLedger>, now: u64) {
        self.offer(replica, now);
        // No cut can be held while the next one is being executed.
        if replica.ledger().is_executing() {
            return;
        }
        let decided = replica.decided();
        if self.newest.0 != decided {
            self.newest = (decided, now);
            self.held_bytes = replica.ledger().held_bytes();
            self.released.retain(|(_, until)| now < *until);
        }
        if let Hold::Offered(epoch, lease) = &self.hold {
            // Of a committee that has closed, readers take only the last state.
            let is_closed = replica.committee().since().0 > epoch.0.saturating_add(1);
            if lease.has_ended(now)
                || is_closed
                || self.held_bytes > replica.ledger().held_bytes_max()
            {
                self.release(replica);
            }
        }
        let is_last = now
            >= self.newest.1.saturating_add(PATIENCE_US.max(replica.epoch_us().saturating_mul(2)));
        match self.booked {
            Some(booked) if booked == decided || (booked > decided && is_last) => {
                self.booked = None;
                let is_used = match &self.hold {
                    Hold::Nothing => false,
                    Hold::Preparing(..) => true,
                    Hold::Offered(_, lease) => lease.is_used(now),
                };
                if !is_used {
                    self.hold(replica);
                }
            }
            // Several cuts at once after a pause: wait for the next booking.
            Some(booked) if booked < decided => self.booked = None,
            _ => {}
        }
    }

    fn hold(&mut self, replica: &mut Replica<ShardLedger>) {
        self.release(replica);
        replica.ledger_mut().hold();
        let Some(held) = replica.ledger().held().cloned() else { return };
        let epoch = held.epoch();
        match Builder::new().name("held cut".to_owned()).spawn(move || held.prepare()) {
            Ok(thread) => self.hold = Hold::Preparing(epoch, thread),
            Err(_) => self.release(replica),
        }
    }

    /// Offers the held cut once it is prepared.
    fn offer(&mut self, replica: &mut Replica<ShardLedger>, now: u64) {
        if matches!(&self.hold, Hold::Preparing(_, thread) if thread.is_finished())
            && let Hold::Preparing(epoch, thread) = std::mem::take(&mut self.hold)
        {
            match thread.join() {
                Ok(bytes) => {
                    self.hold = Hold::Offered(
                        epoch,
                        Lease::new(now, bytes.saturating_add(backlog_bytes(replica))),
                    )
                }
                Err(_) => self.release(replica),
            }
        }
    }

    fn release(&mut self, replica: &mut Replica<ShardLedger>) {
        if let Hold::Offered(epoch, lease) = std::mem::take(&mut self.hold) {
            self.released.push((epoch, lease.caught_up_by()));
        }
        self.held_bytes = 0;
        if let Some(held) = replica.ledger_mut().release() {
            // If there is no thread, it is dropped here.
            drop(Builder::new().name("held cut".to_owned()).spawn(move || drop(held)));
        }
    }

    /// The held cut, for a request that names `epoch`.
    fn held<'a>(
        &mut self,
        replica: &'a Replica<ShardLedger>,
        now: u64,
        epoch: Epoch,
    ) -> Option<&'a Held> {
        match &mut self.hold {
            Hold::Offered(offered, lease) if *offered == epoch => lease.asked(now),
            _ => return None,
        }
        replica.ledger().held()
    }

    fn standing(&self, replica: &Replica<ShardLedger>, disk: &Disk) -> Standing {
        // Older ones may be partly deleted.
        let from = stored::epoch_key(stored::pruned(disk));
        let oldest = disk
            .range(Column::Cut, &[], &from, 1)
            .first()
            .and_then(|(key, _)| key.first_chunk::<8>().copied());
        Standing {
            decided: replica.decided(),
            oldest: Epoch(oldest.map_or(u64::MAX, u64::from_be_bytes)),
            held: if let Hold::Offered(epoch, _) = self.hold { Some(epoch) } else { None },
        }
    }
}

/// About how many bytes the credits have that other shards have not consumed. A reader fetches them
/// with the state.
fn backlog_bytes(replica: &Replica<ShardLedger>) -> usize {
    let waiting = replica.unacknowledged().map(|(_, credits)| credits);
    usize::try_from(waiting.fold(0, u64::saturating_add).saturating_mul(CREDIT_BYTES))
        .unwrap_or(usize::MAX)
}
