//! The serving side of state sync. It lets other nodes, the readers, download the state of one cut
//! while this replica goes on executing later cuts.
//!
//! To *hold* a cut, the running ledger keeps its accounts and objects as they were at that cut.
//! Only one cut is held at a time, so a reader that comes later uses the cut that is already held.
//!
//! A reader books a future epoch at several replicas, so that they all hold the same cut. That
//! epoch may never come, because the shard may need the reader's own vote for its next cut. In that
//! case the replicas hold their newest cut instead.
//!
//! The cut is released when its [`Lease`] ends, when it takes too much memory, or when its
//! committee has been replaced.

use super::lease::Lease;
use super::wire::{Answer, Ask, Standing};
use smt_consensus::{Replica, channels, stored};
use smt_ledger::ShardLedger;
use smt_ledger::snapshot::{Held, Outbox};
use smt_store::disk::Disk;
use smt_trie::KeyPath;
use smt_types::{Bounded, Epoch};
use std::thread::{Builder, JoinHandle};

/// If no cut is decided for this many microseconds, and for at least two epochs, the shard counts
/// as stalled.
const STALL_US: u64 = 2_000_000;

const AHEAD_MAX: u64 = 16;

/// The size of a credit without a memo, in bytes.
const CREDIT_BYTES: u64 = 117;

#[derive(Debug, Default)]
pub(crate) struct StateServer {
    booked: Option<Epoch>,
    /// The newest cut at the last check, and the time at which it was first seen, in microseconds.
    newest: (Epoch, u64),
    hold: Hold,
    held_bytes: usize,
    /// Released cuts, each with the time until which its readers may be catching up.
    released: Vec<(Epoch, u64)>,
}

#[derive(Debug, Default)]
enum Hold {
    #[default]
    Nothing,
    /// Another thread is sorting the objects' data of this cut, so that it can be served in chunks.
    /// The thread returns the state's size in bytes. See [`Held::prepare`].
    Preparing(Epoch, JoinHandle<usize>),
    Offered(Epoch, Lease),
}

impl StateServer {
    pub(crate) fn answer(
        &mut self,
        replica: &mut Replica<ShardLedger>,
        disk: &Disk,
        now: u64,
        ask: &Ask,
    ) -> Answer {
        self.update_hold(replica, now);
        let shard = replica.me().shard;
        match ask {
            Ask::Standing => Answer::Standing(self.standing(replica, disk)),
            Ask::Hold(epoch) => {
                let decided = replica.decided();
                let is_ahead = *epoch > decided && epoch.0.saturating_sub(decided.0) <= AHEAD_MAX;
                // The earliest booked epoch wins, so that no reader can postpone another's booking.
                if is_ahead && self.booked.is_none_or(|booked| *epoch < booked) {
                    self.booked = Some(*epoch);
                }
                Answer::Standing(self.standing(replica, disk))
            }
            Ask::Manifest(epoch) => {
                let Some(held) = self.held(replica, now, *epoch) else { return Answer::Gone };
                // The header may not have enough signatures yet.
                let parts = replica.state_header(disk, *epoch).zip(stored::decision(disk, *epoch));
                parts.map_or(Answer::Gone, |(header, decision)| {
                    Answer::Manifest(Box::new(held.manifest(header, decision)))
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
                    shown_by: channels::own_header_for(disk, shard, destination),
                };
                Answer::Outboxes(Bounded::truncated(
                    replica.ledger().channel_pairs().map(outbox).collect(),
                ))
            }
            Ask::Parcels(destination, first, count) => {
                // Count this request as a use of the lease. The reader is still syncing, and will
                // need the cuts after the held one to catch up.
                if let Hold::Offered(_, lease) = &mut self.hold {
                    lease.record_request(now);
                }
                stored::stretch(disk, stored::OUTBOX, *destination, *first, *count)
                    .map_or(Answer::Gone, Answer::Parcels)
            }
            // These requests are answered elsewhere, directly from the store.
            Ask::Follow(_) | Ask::Cuts(_) | Ask::Segment(..) => Answer::Gone,
        }
    }

    pub(crate) fn held_bytes(&self) -> usize {
        self.held_bytes
    }

    /// Returns the oldest cut that readers may still have to catch up from. The store keeps all
    /// later cuts.
    pub(crate) fn needed_from(&self) -> Option<Epoch> {
        let held = match self.hold {
            Hold::Nothing => None,
            Hold::Preparing(epoch, _) | Hold::Offered(epoch, _) => Some(epoch),
        };
        self.released.iter().map(|(epoch, _)| *epoch).chain(held).min()
    }

    /// Releases the held cut when its time is over, and holds the booked cut once it is due.
    pub(crate) fn update_hold(&mut self, replica: &mut Replica<ShardLedger>, now: u64) {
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
            // Once a committee has been replaced, readers accept only its last state, so an earlier
            // one is useless.
            let is_closed = replica.committee().since().0 > epoch.0.saturating_add(1);
            if lease.has_ended(now)
                || is_closed
                || self.held_bytes > replica.ledger().held_bytes_max()
            {
                self.release(replica);
            }
        }
        let is_stalled =
            now >= self.newest.1.saturating_add(STALL_US.max(replica.epoch_us().saturating_mul(2)));
        match self.booked {
            Some(booked) if booked == decided || (booked > decided && is_stalled) => {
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
            // The booked cut was skipped because several cuts were executed at once, so wait for
            // the next booking.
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
            // Free the state on another thread. If that thread cannot be spawned, the state is
            // dropped here.
            drop(Builder::new().name("held cut".to_owned()).spawn(move || drop(held)));
        }
    }

    fn held<'a>(
        &mut self,
        replica: &'a Replica<ShardLedger>,
        now: u64,
        epoch: Epoch,
    ) -> Option<&'a Held> {
        match &mut self.hold {
            Hold::Offered(offered, lease) if *offered == epoch => lease.record_request(now),
            _ => return None,
        }
        replica.ledger().held()
    }

    fn standing(&self, replica: &Replica<ShardLedger>, disk: &Disk) -> Standing {
        // Search from the first epoch that pruning has left complete, because older cuts may be
        // partly deleted.
        let oldest = stored::CUTS.scan(disk).from(stored::pruned(disk)).limit(1).keys().next();
        Standing {
            decided: replica.decided(),
            oldest: oldest.unwrap_or(Epoch(u64::MAX)),
            held: if let Hold::Offered(epoch, _) = self.hold { Some(epoch) } else { None },
        }
    }
}

/// Estimates the size of the credits that other shards have not consumed, in bytes. A reader
/// fetches them with the state.
fn backlog_bytes(replica: &Replica<ShardLedger>) -> usize {
    let waiting = replica.unacknowledged().map(|(_, credits)| credits);
    usize::try_from(waiting.fold(0, u64::saturating_add).saturating_mul(CREDIT_BYTES))
        .unwrap_or(usize::MAX)
}
