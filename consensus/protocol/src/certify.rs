//! Takes payments from their arrival at a gateway to finality (protocol.md 3).
//!
//! A gateway sends a batch of payments, and each replica votes with one bit per payment. A payment
//! with a quorum (q) of votes is *certified*. Replicas then apply it and sign an [`Applied`]
//! record, and q such records make it final.
//!
//! - A voter *locks* the [`Slot`] of each payment that it accepts, and accepts no other payment
//!   there.
//! - A cut passes a slot when it moves the payer's next seq beyond it, either with a payment or by
//!   declaring the slot void. Until then the slot is *open*. It is *frozen* while a cut is deciding
//!   between two payments there.
//! - A batch is *live* while it is in memory. The *window* is the bounded set of live batches,
//!   through which a replica votes and applies payments.
//!
//! Every vote, applied record and batch is synced to disk before it is sent.

pub(crate) mod contest;
pub(crate) mod flight;
pub(crate) mod forget;
pub(crate) mod gateway;
pub(crate) mod locks;
pub(crate) mod mempool;
pub(crate) mod receipts;
pub(crate) mod settle;
pub(crate) mod shelf;
pub(crate) mod slots;
pub(crate) mod thrifty;
pub(crate) mod voter;

use crate::context::Cx;
use crate::ports::{AccountNumber, Known, Ledger, Numbered, Reader};
use crate::requests::Requests;
use crate::stored;
use crate::verify::verified::BatchPayments;
use slots::{Page, Slots};
use smt_types::batch::Batch;
use smt_types::report::BatchBits;
use smt_types::vote::{Applied, Certificate, Vote, VotePart};
use smt_types::{
    Address, BatchHeader, BatchNumber, Bitmap, Digest, Epoch, PaymentId, ReplicaIndex,
    SignedPayment, Slot,
};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The maximum number of times that the retry delay doubles for a payment that keeps missing its
/// quorum.
const RETRY_DOUBLINGS: u32 = 6;

/// The position of a payment: the digest of its batch's header, and its index in that batch.
pub(crate) type Position = (Digest, u16);

/// A live batch, with its votes and progress. Each bitmap has one bit per payment of the batch.
#[derive(Clone, Debug)]
pub(crate) struct BatchState {
    pub(crate) batch: Batch,
    pub(crate) ids: Vec<PaymentId>,
    pub(crate) slots: Vec<Slot>,
    pub(crate) payers: Vec<AccountNumber>,
    pub(crate) payees: Vec<AccountNumber>,
    pub(crate) page: Page,
    pub(crate) votes: Certificate,
    /// The payments that have q votes or are in a decided cut.
    pub(crate) certified: Bitmap,
    /// The payments that are in decided cuts, and the epoch of the newest such cut.
    pub(crate) decided: Bitmap,
    pub(crate) decided_at: Epoch,
    /// The payments whose slots a cut has passed.
    pub(crate) passed: Bitmap,
    /// The applied record with the most bits from each replica, including our own.
    pub(crate) applied: BTreeMap<ReplicaIndex, Applied>,
    /// The payments that this replica has applied, through this batch or another.
    pub(crate) applied_here: Bitmap,
    /// The payments that have q applied records.
    pub(crate) finals: Bitmap,
    /// The payments that this replica has voted for.
    pub(crate) locked: Bitmap,
    /// Whether this replica has voted on the batch or never will. It never votes on a batch whose
    /// gateway has already used the same number for another batch.
    pub(crate) voted: bool,
    /// The certified payments that this replica has already announced to its peers.
    pub(crate) sent: Bitmap,
    /// Whether the uncertified payments have been returned to the mempool for a retry.
    pub(crate) returned: bool,
    pub(crate) since: u64,
    /// When the batch was first sent, if this replica is its gateway.
    pub(crate) opened_at: u64,
    /// The replica that was not asked to vote, if this replica is the gateway and has asked only
    /// one voter.
    pub(crate) spared: Option<thrifty::Spared>,
    pub(crate) resent: u32,
    /// When this replica last explained its refusals to the batch's gateway. If it refuses payments
    /// as already certified, it sends their certificates, and this time limits how often.
    pub(crate) reasons_at: u64,
}

impl BatchState {
    fn new(cx: &Cx<'_>, batch: Batch, payments: BatchPayments, page: Page) -> BatchState {
        let (count, BatchPayments { ids, slots, .. }) = (batch.header.count, payments);
        let payers = Vec::from_iter(slots.iter().map(|slot| slot.payer));
        let payees = Vec::from_iter(batch.payments.iter().map(|signed| signed.payment.payee));
        BatchState {
            votes: Certificate::empty(&batch.header),
            payees: cx.ledger.numbers(&payees),
            payers: cx.ledger.numbers(&payers),
            page,
            batch,
            ids,
            slots,
            certified: Bitmap::zeros(count),
            decided: Bitmap::zeros(count),
            decided_at: Epoch(0),
            passed: Bitmap::zeros(count),
            applied: BTreeMap::new(),
            applied_here: Bitmap::zeros(count),
            finals: Bitmap::zeros(count),
            locked: Bitmap::zeros(count),
            voted: false,
            sent: Bitmap::zeros(count),
            returned: false,
            since: cx.now,
            opened_at: 0,
            spared: None,
            resent: 0,
            reasons_at: 0,
        }
    }

    pub(crate) fn count(&self) -> u16 {
        self.batch.header.count
    }

    /// Returns whether `bits`, which another replica has applied, include a payment that is neither
    /// certified nor applied here.
    pub(crate) fn lacks(&self, bits: &Bitmap) -> bool {
        !bits.without(&self.certified).without(&self.applied_here).is_empty()
    }

    pub(crate) fn applied_bits(&self) -> Bitmap {
        self.certified.both(&self.applied_here)
    }

    pub(crate) fn known(&self, index: u16) -> Option<Known<'_>> {
        let (signed, id, slot) = self.item(index)?;
        let numbers =
            [*self.payers.get(usize::from(index))?, *self.payees.get(usize::from(index))?];
        Some(Known { slot, id, payment: &signed.payment, numbers })
    }

    pub(crate) fn item(&self, index: u16) -> Option<(&SignedPayment, PaymentId, Slot)> {
        let index = usize::from(index);
        Some((self.batch.payments.get(index)?, *self.ids.get(index)?, *self.slots.get(index)?))
    }

    /// Returns whether an executed cut has passed the slot of the payment at `index`.
    pub(crate) fn is_passed(&self, ledger: &dyn Ledger, index: u16) -> bool {
        self.known(index).is_some_and(|it| it.slot.seq < ledger.standing(it.payer()).cut_seq)
    }

    pub(crate) fn vote_of(&self, digest: Digest, part: &VotePart) -> Vote {
        let header = &self.batch.header;
        part.on(header.committee, header.gateway, header.number, digest)
    }
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Load {
    pub(crate) batches: usize,
    pub(crate) payments: usize,
}

#[derive(Clone, Debug)]
pub(crate) struct PendingReceipts {
    header: BatchHeader,
    /// The payments that cuts have taken. If the batch's committee has closed, these are the
    /// payments whose slots a cut has passed.
    passed: Bitmap,
    /// The cut after which this replica stops waiting.
    until: Epoch,
    /// Whether this replica requests the peers' applied records, because a receipt is incomplete.
    lacks_receipts: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Certify {
    pub(crate) batches: BTreeMap<Digest, BatchState>,
    pub(crate) slots: Slots,
    pub(crate) numbers: BTreeMap<(ReplicaIndex, BatchNumber), Digest>,
    pub(crate) load: BTreeMap<ReplicaIndex, Load>,
    pub(crate) shelf: shelf::Shelf,
    pub(crate) pending_receipts: BTreeMap<Digest, PendingReceipts>,
    /// The batches of `pending_receipts` for which we may still owe an applied record.
    pub(crate) unsigned: BTreeSet<Digest>,
    pub(crate) requests: Requests,
    pub(crate) next_number: BatchNumber,
    pub(crate) mempool: mempool::Mempool,
    pub(crate) flush_at: Option<u64>,
    /// A moving average of the time that a quorum takes to answer one of our batches.
    pub(crate) answer_us: u64,
    /// The voter whose vote last completed one of our certificates. It is reset to `None` when a
    /// voter is late or refuses a payment.
    pub(crate) fastest: Option<ReplicaIndex>,
    /// The payers whose next payment is certified, but lacked funds when this replica last tried to
    /// apply it.
    pub(crate) unfunded: BTreeSet<Address>,
    /// The payers whose next certified payment this replica should try to apply, because it may
    /// have become applicable.
    pub(crate) work: VecDeque<Numbered>,
    /// The batches for which this replica may have to sign a new applied record.
    pub(crate) dirty: BTreeSet<Digest>,
    /// The epoch that our applied records carry.
    pub(crate) open_epoch: Epoch,
    /// The contested slots, whose payments have been sent to the peers.
    pub(crate) contested: BTreeSet<Slot>,
    /// The payments for contested slots that this replica has learned outside of batches, at most
    /// two per slot, with the peer that sent the first.
    pub(crate) rivals: BTreeMap<Slot, (ReplicaIndex, Vec<SignedPayment>)>,
    /// The contested slots that our reports for the next cut list.
    pub(crate) frozen: BTreeSet<Slot>,
    pub(crate) locks: locks::Locks,
}

impl Certify {
    pub(crate) fn queue_for_apply(&mut self, payer: Address) {
        if self.work.back().is_none_or(|last| last.0 != payer) {
            self.work.push_back(payer.into());
        }
    }

    /// Returns whether this replica should fetch a batch or its certificate.
    pub(crate) fn lacks(&self, reader: &dyn Reader, digest: &Digest) -> bool {
        let Some(state) = self.batches.get(digest) else {
            return !stored::BATCHES.has(reader, *digest);
        };
        state.applied.values().any(|record| state.lacks(&record.bits))
            || !state.locked.is_subset(&state.certified)
    }

    /// Returns a position in the window at which payment `id` is certified. The position recorded
    /// for the slot is preferred if its batch is still live, and otherwise the other batches are
    /// searched.
    pub(crate) fn certified_position(&self, slot: &Slot, id: &PaymentId) -> Option<Position> {
        let entry = self.slots.get(slot)?;
        let newest = entry.certified_at.filter(|(digest, _)| {
            entry.certified == Some(*id) && self.batches.contains_key(digest)
        });
        newest.or_else(|| {
            entry.positions.iter().find_map(|(other, digest, index)| {
                let is_certified = |state: &BatchState| state.certified.get(*index);
                let here = other == id && self.batches.get(digest).is_some_and(is_certified);
                here.then_some((*digest, *index))
            })
        })
    }

    pub(crate) fn is_final(&self, slot: &Slot, id: &PaymentId) -> bool {
        self.slots.get(slot).is_some_and(|entry| {
            entry.positions.iter().any(|(other, digest, index)| {
                other == id
                    && self.batches.get(digest).is_some_and(|state| state.finals.get(*index))
            })
        })
    }

    /// Records that payment `id` is applied at `slot`, in every batch that names the slot.
    pub(crate) fn mark_applied(&mut self, slot: &Slot, id: PaymentId) {
        let Some(entry) = self.slots.get_mut(slot) else { return };
        entry.applied = Some(id);
        for (other, digest, index) in &entry.positions {
            let Some(state) = self.batches.get_mut(digest) else { continue };
            if *other == id {
                state.applied_here.set(*index);
                self.dirty.insert(*digest);
            } else {
                state.applied_here.clear(*index);
            }
        }
    }

    /// Returns the payments that the next report lists: all that are applied here and are in no
    /// cut, even if an earlier cut included other payments of their batch.
    pub(crate) fn unjoined_bits(&self) -> Vec<BatchBits> {
        let entries = self.batches.iter().map(|(header, state)| {
            let (gateway, number) = (state.batch.header.gateway, state.batch.header.number);
            BatchBits {
                gateway,
                number,
                header: *header,
                bits: state.applied_bits().without(&state.passed),
            }
        });
        let mut entries: Vec<BatchBits> = entries.filter(|entry| !entry.bits.is_empty()).collect();
        entries.sort_by_key(BatchBits::key);
        entries
    }
}
