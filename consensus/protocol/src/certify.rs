//! Payments on their way from `received` to `final` (protocol.md 3).
//!
//! | file | holds |
//! | --- | --- |
//! | [`pool`] | the gateway's queue |
//! | [`gateway`] | admission, making batches, sending them again |
//! | [`thrifty`] | asking one voter of a triad alone |
//! | [`voter`] | the answer to a batch |
//! | [`locks`] | locks that get no certificate: they sleep on disk, or their payments are batched again |
//! | [`settle`] | certificates, applying, applied records, finality |
//! | [`contest`] | slots at which a payer signed two payments; the cut decides them ([`crate::epoch`]) |
//! | [`forget`] | when a batch leaves the window, guests, and rebuilding the window at a start |
//! | [`closed`] | what is left of batches when their committee has closed |
//!
//! Every vote, applied record and batch is written with `sync` in the step that sends it.

pub(crate) mod closed;
pub(crate) mod contest;
pub(crate) mod forget;
pub(crate) mod gateway;
pub(crate) mod locks;
pub(crate) mod pool;
pub(crate) mod settle;
pub(crate) mod thrifty;
pub(crate) mod voter;

use crate::index::Index;
use crate::planted::{Bug, planted};
use crate::ports::{Known, Ledger, Reader};
use crate::stored;
use crate::table::Table;
use crate::verify::verified::BatchPayments;
use smallvec::SmallVec;
use smt_types::batch::Batch;
use smt_types::report::BatchBits;
use smt_types::vote::{Applied, Certificate, Vote, VotePart};
use smt_types::{
    Address, BatchNumber, Bitmap, Digest, Epoch, PaymentId, ReplicaIndex, SignedPayment, Slot,
};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// How often the wait doubles before a payment that has missed its quorum is batched again.
const RETRY_DOUBLINGS: u32 = 6;

/// Where a payment is: (header digest, index).
pub(crate) type Position = (Digest, u16);

/// Why a batch is in memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    /// It has one of its gateway's places in the window. Payments are voted on and applied only
    /// through such batches, so a report fits.
    Window,
    /// It has found no place, and is here only so that the cut of this epoch can be checked and
    /// executed.
    Guest(Epoch),
}

/// Whether the cut under way names a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Need {
    None,
    /// A report or a proposal does, which proves nothing.
    Claimed,
    /// The decided value does.
    Decided,
}

/// A *live* batch: one that is in memory.
#[derive(Clone, Debug)]
pub(crate) struct BatchState {
    pub(crate) batch: Batch,
    pub(crate) place: Place,
    /// Ids and slots of the payments, computed once.
    pub(crate) ids: Vec<PaymentId>,
    pub(crate) slots: Vec<Slot>,
    /// Votes seen, own included.
    pub(crate) votes: BTreeMap<ReplicaIndex, VotePart>,
    /// Certificates that prove bits which `votes` do not, and all these bits: some voter sent
    /// different votes to different replicas.
    pub(crate) proofs: Vec<Certificate>,
    pub(crate) proved: Bitmap,
    /// Bits with q votes, or in a decided cut.
    pub(crate) certified: Bitmap,
    /// Bits in decided cuts, and the newest of these.
    pub(crate) decided: Bitmap,
    pub(crate) decided_at: Epoch,
    /// Bits whose slots the newest cut has passed, with these payments or others.
    pub(crate) passed: Bitmap,
    /// The largest applied record seen of each replica, own included.
    pub(crate) applied: BTreeMap<ReplicaIndex, Applied>,
    /// Bits whose payments are applied here, by whichever batch.
    pub(crate) applied_here: Bitmap,
    /// Bits with q applied records.
    pub(crate) finals: Bitmap,
    /// Bits that this replica has accepted. Their slots are locked.
    pub(crate) locked: Bitmap,
    /// This replica has voted, or never will: the batch is a guest, or another one has its number.
    pub(crate) voted: bool,
    /// Certified bits that have been sent out from here.
    pub(crate) sent: Bitmap,
    /// Uncertified payments are back in the queue.
    pub(crate) returned: bool,
    /// When it was taken in.
    pub(crate) since: u64,
    /// When it was first sent, if it is ours.
    pub(crate) opened_at: u64,
    /// If it is ours: who was not asked to vote on it.
    pub(crate) spared: Option<thrifty::Spared>,
    /// How often it was sent again.
    pub(crate) resent: u32,
    /// When its gateway was last sent the certificates that are the reason for refusals.
    pub(crate) reasons_at: u64,
}

impl BatchState {
    pub(crate) fn new(now: u64, batch: Batch, payments: BatchPayments, place: Place) -> BatchState {
        let (count, BatchPayments { ids, slots, .. }) = (batch.header.count, payments);
        BatchState {
            batch,
            place,
            ids,
            slots,
            votes: BTreeMap::new(),
            proofs: Vec::new(),
            proved: Bitmap::zeros(count),
            certified: Bitmap::zeros(count),
            decided: Bitmap::zeros(count),
            decided_at: Epoch(0),
            passed: Bitmap::zeros(count),
            applied: BTreeMap::new(),
            applied_here: Bitmap::zeros(count),
            finals: Bitmap::zeros(count),
            locked: Bitmap::zeros(count),
            voted: place != Place::Window,
            sent: Bitmap::zeros(count),
            returned: false,
            since: now,
            opened_at: 0,
            spared: None,
            resent: 0,
            reasons_at: 0,
        }
    }

    pub(crate) fn count(&self) -> u16 {
        self.batch.header.count
    }

    /// Whether some of `bits`, applied by another replica, are neither certified nor applied here.
    pub(crate) fn lacks(&self, bits: &Bitmap) -> bool {
        !bits.without(&self.certified).without(&self.applied_here).is_empty()
    }

    /// The certified bits whose payments are applied here. No report lists a guest, so of its
    /// payments only those in cuts count.
    pub(crate) fn applied_bits(&self) -> Bitmap {
        let bits = self.certified.both(&self.applied_here);
        if self.place == Place::Window { bits } else { bits.both(&self.passed) }
    }

    /// The payment at `index`, with its hashes.
    pub(crate) fn known(&self, index: u16) -> Option<Known<'_>> {
        let (signed, id, slot) = self.item(index)?;
        Some(Known { slot, id, payment: &signed.payment })
    }

    /// Payment, id and slot at `index`.
    pub(crate) fn item(&self, index: u16) -> Option<(&SignedPayment, PaymentId, Slot)> {
        let index = usize::from(index);
        Some((self.batch.payments.get(index)?, *self.ids.get(index)?, *self.slots.get(index)?))
    }

    /// Loads the slots and accounts of its payments into the processor's cache.
    pub(crate) fn prefetch(&self, slots: &Table<Slot, SlotState>, ledger: &dyn Ledger) {
        slots.prefetch_values(&self.slots, SlotState::touch);
        let both = self.slots.iter().zip(self.batch.payments.iter());
        let accounts: Vec<[Address; 2]> =
            both.map(|(slot, signed)| [slot.payer, signed.payment.payee]).collect();
        ledger.prefetch(accounts.as_flattened());
    }

    /// A replica's vote on this batch as a record of its own.
    pub(crate) fn vote_of(&self, digest: Digest, part: &VotePart) -> Vote {
        let header = &self.batch.header;
        part.on(header.committee, header.gateway, header.number, digest)
    }
}

/// What is known of a slot that a live batch names.
#[derive(Clone, Debug, Default)]
pub(crate) struct SlotState {
    /// The payment this replica has voted for.
    pub(crate) lock: Option<PaymentId>,
    /// The payment that has a certificate in the window or is in a cut, and where.
    pub(crate) certified: Option<PaymentId>,
    pub(crate) certified_at: Option<Position>,
    /// The payment applied here.
    pub(crate) applied: Option<PaymentId>,
    /// Its payee has been credited, here or by a cut.
    pub(crate) credited: bool,
    /// A cut has passed the slot without a payment.
    pub(crate) void: bool,
    /// Two different payments are certified: beyond the fault bound. Nothing is voted or applied
    /// here any more.
    pub(crate) forked: bool,
    /// Every payment at this slot in a live batch: (payment, batch, index), ascending. Mostly one.
    pub(crate) positions: SmallVec<[(PaymentId, Digest, u16); 1]>,
}

impl SlotState {
    /// Reads all parts, for [`Table::prefetch_values`].
    pub(crate) fn touch(&self) -> bool {
        self.lock.is_some()
            ^ self.certified.is_some()
            ^ self.applied.is_some()
            ^ self.positions.is_empty()
    }

    pub(crate) fn add_position(&mut self, position: (PaymentId, Digest, u16)) {
        if let Err(at) = self.positions.binary_search(&position) {
            self.positions.insert(at, position);
        }
    }

    /// Whether batches name different payments for this slot.
    pub(crate) fn is_contested(&self) -> bool {
        let mut ids = self.positions.iter().map(|(id, _, _)| *id).chain(self.lock);
        ids.next().is_some_and(|first| ids.any(|id| id != first))
    }
}

/// Batches and payments of one gateway in the window.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Load {
    pub(crate) batches: usize,
    pub(crate) payments: usize,
}

/// A batch that was live when its committee closed.
#[derive(Clone, Debug)]
pub(crate) struct ClosedBatch {
    gateway: ReplicaIndex,
    number: BatchNumber,
    /// Its payments whose slots cuts have passed.
    passed: Bitmap,
    /// Some of these have an applied record here, and fewer than q.
    lacks_receipts: bool,
}

/// All certification state of one replica.
#[derive(Clone, Debug, Default)]
pub(crate) struct Certify {
    pub(crate) batches: BTreeMap<Digest, BatchState>,
    pub(crate) slots: Table<Slot, SlotState>,
    /// (gateway, number) → header digest, for live batches.
    pub(crate) numbers: BTreeMap<(ReplicaIndex, BatchNumber), Digest>,
    /// What each gateway has in the window.
    pub(crate) load: BTreeMap<ReplicaIndex, Load>,
    /// Batches of closed committees, for some epochs.
    pub(crate) closed: BTreeMap<Digest, ClosedBatch>,
    /// Payments in cuts.
    pub(crate) index: Index,
    /// The next number of our own.
    pub(crate) next_number: BatchNumber,
    /// The gateway's queue.
    pub(crate) pool: pool::Pool,
    /// When the next batches are made.
    pub(crate) flush_at: Option<u64>,
    /// How long a quorum takes to answer a batch of ours, smoothed.
    pub(crate) answer_us: u64,
    /// The voter whose answer last completed a certificate of ours. `None` once a voter was late or
    /// has refused a payment.
    pub(crate) fastest: Option<ReplicaIndex>,
    /// Payers whose next payment is certified and was not funded here when last looked at.
    pub(crate) unfunded: BTreeSet<Address>,
    /// Payers whose next certified payment may be applicable.
    pub(crate) work: VecDeque<Address>,
    /// Batches whose applied bits may have grown.
    pub(crate) dirty: BTreeSet<Digest>,
    /// The lowest epoch for which this replica has signed no report: its applied records name it.
    pub(crate) open_epoch: Epoch,
    /// Slots with two known payments. Peers have been sent both.
    pub(crate) contested: BTreeSet<Slot>,
    /// Payments of such slots that are known from outside batches, at most two a slot.
    pub(crate) rivals: BTreeMap<Slot, Vec<SignedPayment>>,
    /// Contested slots that own reports for the next cut list: no votes and nothing applied there
    /// until then.
    pub(crate) frozen: BTreeSet<Slot>,
    /// Payers with locks that have got no certificate in time.
    pub(crate) locks: locks::Locks,
    /// Batches that a cut has listed (for a planted bug only).
    pub(crate) listed: BTreeSet<Digest>,
}

impl Certify {
    /// The payer's next certified payment may be applicable.
    pub(crate) fn look_at(&mut self, payer: Address) {
        if self.work.back() != Some(&payer) {
            self.work.push_back(payer);
        }
    }

    /// Whether others have applied payments of a batch that are neither certified nor applied here,
    /// or a lock in it waits for its certificate.
    pub(crate) fn lacks(&self, reader: &dyn Reader, digest: &Digest) -> bool {
        let Some(state) = self.batches.get(digest) else {
            return !stored::has_batch(reader, digest);
        };
        state.applied.values().any(|record| state.lacks(&record.bits))
            || !state.locked.is_subset(&state.certified)
    }

    /// A batch in the window and an index where `id` is certified.
    pub(crate) fn certified_position(&self, slot: &Slot, id: &PaymentId) -> Option<Position> {
        let entry = self.slots.get(slot)?;
        let newest = entry.certified_at.filter(|(digest, _)| {
            entry.certified == Some(*id) && self.batches.contains_key(digest)
        });
        newest.or_else(|| {
            entry.positions.iter().find_map(|(other, digest, index)| {
                let is_certified = |state: &BatchState| {
                    state.place == Place::Window && state.certified.get(*index)
                };
                let here = other == id && self.batches.get(digest).is_some_and(is_certified);
                here.then_some((*digest, *index))
            })
        })
    }

    /// Whether a payment has q applied records, by whichever batch.
    pub(crate) fn is_final(&self, slot: &Slot, id: &PaymentId) -> bool {
        self.slots.get(slot).is_some_and(|entry| {
            entry.positions.iter().any(|(other, digest, index)| {
                other == id
                    && self.batches.get(digest).is_some_and(|state| state.finals.get(*index))
            })
        })
    }

    /// Notes that the slot's payment `id` is applied here, in every batch that names the slot.
    /// There is more to sign for those.
    pub(crate) fn mark_applied(&mut self, slot: &Slot, id: PaymentId) {
        let entry = self.slots.entry(*slot).or_default();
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

    /// The bits that the next report lists: every applied payment that no cut holds, whichever cut
    /// its batch first appeared in.
    pub(crate) fn unjoined_bits(&self) -> Vec<BatchBits> {
        let is_left_out =
            |header: &Digest| planted(Bug::ForgetLateBits) && self.listed.contains(header);
        let live = self.batches.iter().filter(|(header, _)| !is_left_out(header));
        let entries = live.map(|(header, state)| {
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

    /// The bug [`Bug::UnionByCounts`]: all bits certified here of every batch up to the highest
    /// number named.
    pub(crate) fn bits_up_to_counts(&self, bits: &[BatchBits]) -> Vec<BatchBits> {
        let mut top: BTreeMap<ReplicaIndex, BatchNumber> = BTreeMap::new();
        for entry in bits {
            let known = top.entry(entry.gateway).or_insert(entry.number);
            *known = (*known).max(entry.number);
        }
        let mut out = Vec::new();
        for ((gateway, number), header) in &self.numbers {
            let Some(state) = self.batches.get(header) else { continue };
            if top.get(gateway).is_some_and(|highest| number <= highest)
                && !state.certified.is_empty()
            {
                let entry = BatchBits {
                    gateway: *gateway,
                    number: *number,
                    header: *header,
                    bits: state.certified.clone(),
                };
                out.push(entry);
            }
        }
        out
    }
}
