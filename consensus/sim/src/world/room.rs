//! Invariants 38 and 39: under attack, an honest replica's memory stays within its limits, and its
//! disk grows only with time and with the fees that are paid.

use super::*;
use smt_consensus::{Column, RESERVE, Reader as _, stored};
use smt_types::batch::{MAX_BATCH_PATH, MAX_BATCH_PAYMENTS};
use smt_types::report::MAX_CONTESTED;

const MEMORY: &str = "38 memory is bounded";
const QUEUE: &str = "38 queues are for payments that can be paid";
const DISK: &str = "39 disk is paid for";

/// What may stay of a batch without its payments: its header, and a vote.
const BATCH_BYTES: usize = 640;

/// What may stay of a batch for each member: a vote, and an applied record.
const MEMBER_BYTES: usize = 512;

/// The rows that a payment, a credit or a void slot causes outside its batch.
const SLOT_BYTES: usize = 2 << 10;

/// The void payments that a replica stores in a second, until it thins their epoch.
const VOID_BYTES: usize = 512 << 10;

/// The rows of one second's cuts and headers, for each member.
const SECOND_BYTES: usize = 4 << 10;

/// Genesis, evidence, and the locks of the few payers that a simulation has.
const FIXED_BYTES: usize = 256 << 10;

impl World {
    /// Junk stays on a disk, so it is enough to measure the disks in the attack's last moment.
    pub(super) fn keeps_room(&mut self, is_last: bool) -> Result<(), Broken> {
        for node in self.machines(|node| self.is_besieged(node)) {
            self.keeps_memory(node)?;
            if is_last {
                self.keeps_disk(&self.nodes[node])?;
            }
        }
        Ok(())
    }

    fn keeps_memory(&mut self, node: usize) -> Result<(), Broken> {
        let Node { id, store, replica: Some(replica), .. } = &self.nodes[node] else {
            return Ok(());
        };
        let (params, members) = (self.params(), self.shape.replicas);
        let (_, payments) = replica.live();
        // The last batch that a gateway's share admits may be a full one.
        let payments_max = params.window_payments + members * usize::from(MAX_BATCH_PAYMENTS);
        for (what, held, max) in [
            ("batches of one gateway", largest_share(store), params.window_batches / members),
            ("payments in its window", payments, payments_max),
            ("payments on its shelf", replica.shelved(), members * payments_max),
            // Receipts are awaited for 16 epochs.
            ("batches in memory", store.len(Column::Live), (members + 17) * params.window_batches),
            ("queued payments", replica.queued(), params.hold_max + RESERVE),
            ("contested slots", replica.contested(), MAX_CONTESTED + payments),
        ] {
            hold!(MEMORY, held <= max, "{id} has {held} {what}, and room for {max}");
        }
        // Payments that wait for funds may have half of a queue. A payer can lose its money at any
        // time, so more is a fault only if it lasts.
        let most = params.hold_max * 3 / 4;
        let unfunded = if replica.queued() > most { self.unfunded_at(replica) } else { 0 };
        if unfunded <= most {
            self.siege.clogged.remove(&node);
        } else {
            hold!(
                QUEUE,
                self.siege.clogged.insert(node),
                "{id} queues {unfunded} payments without funds, and has {} of {} places left",
                replica.room(),
                params.hold_max
            );
        }
        Ok(())
    }

    /// Counts the payments in a gateway's queue that their payers cannot afford.
    fn unfunded_at(&self, replica: &Replica<ShardLedger>) -> usize {
        let found = replica.find_payments(&self.watch.payments.keys().copied().collect());
        let queued = found.values().filter(|(_, batch)| batch.is_none());
        let amounts: BTreeMap<_, _> =
            queued.map(|(signed, _)| (signed.payment.slot(), signed.payment.amount)).collect();
        let (mut balances, mut unfunded) = (BTreeMap::new(), 0);
        for (slot, amount) in amounts {
            let balance = replica.ledger().account(&slot.payer).map(|account| account.balance);
            let left = balances.entry(slot.payer).or_insert(balance);
            *left = left.and_then(|it| it.after_paying(amount, self.shape.genesis.limits.fee()));
            unfunded += usize::from(left.is_none());
        }
        unfunded
    }

    fn keeps_disk(&self, Node { id, store, .. }: &Node) -> Result<(), Broken> {
        let (mut batches, mut void, mut rest) = (0, 0, 0);
        for (column, key, value) in store.rows() {
            let bytes = key.len() + value.len();
            match column {
                // The bound on memory covers these.
                Column::Shelf => {}
                Column::Batch if store.get(Column::Live, key).is_some() => {}
                Column::VoidPayment => void += bytes,
                Column::Batch => batches += bytes.saturating_sub(BATCH_BYTES),
                // Invariant 26 holds the log to its budget.
                Column::Entry | Column::LogVote | Column::LogProof => {}
                Column::Outcome | Column::Outputs | Column::FirstAttempt | Column::Caused => {}
                Column::Object | Column::ObjectLog => {}
                _ => rest += bytes,
            }
        }
        let (model, members) = (&self.watch.model, self.shape.replicas);
        let size = |id| borsh::object_length(&self.watch.payments[id]).unwrap();
        // Each gateway may have batched a payment. It stays with its path, or with as much junk.
        let paid: usize = model.joined.keys().map(|id| 2 * size(id) + 32 * MAX_BATCH_PATH).sum();
        let slots = model.joined.len() + model.credited.len() + model.voids.len();
        let seconds = self.seconds() as usize + 2;
        let by_member = seconds * SECOND_BYTES + store.len(Column::Batch) * MEMBER_BYTES;
        for (what, held, max) in [
            ("batches that have left memory", batches, members * paid),
            ("void payments", void, seconds * VOID_BYTES),
            ("other rows", rest, FIXED_BYTES + members * by_member + slots * SLOT_BYTES),
        ] {
            hold!(DISK, held <= max, "{id} stores {held} bytes of {what}, and {max} are paid for");
        }
        Ok(())
    }
}

/// The most batches that one gateway has in a replica's window.
fn largest_share(store: &Store) -> usize {
    let mut shares: BTreeMap<ReplicaIndex, usize> = BTreeMap::new();
    for (digest, _) in stored::LIVE.scan(store).rows().filter(|(_, taken)| taken.is_none()) {
        let (batch, _) = stored::BATCHES.get(store, digest).unwrap();
        *shares.entry(batch.header.gateway).or_default() += 1;
    }
    shares.into_values().max().unwrap_or(0)
}
