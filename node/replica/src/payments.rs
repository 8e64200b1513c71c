//! A bounded queue of client payments whose signatures are verified in batches.
//!
//! A *call* is one client request with one or more payments. Calls are verified in groups
//! ([`batcher`](crate::batcher)), and the valid payments of a group go to the core as one job.
//! Peers' messages are verified elsewhere ([`ingress`](crate::ingress)), so clients and peers do
//! not wait for each other.
//!
//! A payment holds one of [`WAITING_MAX`] permits from its submission until the core answers. If
//! verification or the core is stuck, further clients are refused, so memory does not grow.
//!
//! The core's mempool has a *reserve* that keeps busy payers from locking others out. When the
//! mempool is otherwise full, a call with a single payment may use the reserve if its payer has not
//! paid for [`WAITED_S`] seconds.

use crate::batcher::Batcher;
use crate::watches::{SubmitError, Ticket};
use smt_api::stage::core_stage;
use smt_consensus::verify::{Gate, Submission};
use smt_consensus::{RESERVE, Reject, Stage, Verified};
use smt_types::Address;
use smt_types::message::NodeId;
use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::mpsc::SyncSender;
use std::time::Instant;

/// Maximum number of client payments waiting for the core's answer.
pub const WAITING_MAX: usize = 16_384;

/// Maximum number of payments per call.
pub const CHECKED_MAX: usize = 1 << INDEX_BITS;

/// The number of low bits in a reply token that hold the payment's index within its call.
const INDEX_BITS: u32 = 10;

/// How long a payer must not have paid before it may use the mempool's reserve, in seconds.
pub const WAITED_S: u64 = 2;

/// Number of slots in [`Payers`].
const PAYER_SLOTS: usize = 1 << 16;

/// Tracks which payers have paid recently. Payers whose addresses hash to the same slot count as
/// one, so the table has a fixed size.
#[derive(Debug)]
struct Payers {
    /// For each slot, the time from which its payers may use the reserve, in seconds since `start`.
    slots: Vec<AtomicU64>,
    /// A randomly keyed hasher, so that nobody can choose an address that shares another payer's
    /// slot.
    hasher: RandomState,
    start: Instant,
}

impl Payers {
    fn new() -> Payers {
        let slots = std::iter::repeat_with(AtomicU64::default).take(PAYER_SLOTS).collect();
        Payers { slots, hasher: RandomState::new(), start: Instant::now() }
    }

    fn slot(&self, payer: &Address) -> Option<&AtomicU64> {
        self.slots.get(usize::try_from(self.hasher.hash_one(payer)).ok()? % PAYER_SLOTS)
    }

    /// Records that these payers have just submitted validly signed payments.
    fn note(&self, payers: impl Iterator<Item = Address>) {
        let from = self.start.elapsed().as_secs().saturating_add(WAITED_S);
        payers
            .filter_map(|payer| self.slot(&payer))
            .for_each(|slot| slot.store(from, Ordering::Relaxed));
    }

    fn has_waited(&self, payer: &Address) -> bool {
        self.slot(payer)
            .is_some_and(|slot| slot.load(Ordering::Relaxed) <= self.start.elapsed().as_secs())
    }
}

/// Counts payments on their way to the core.
#[derive(Debug, Default)]
struct Gauge {
    /// The number of payments that are submitted but not answered.
    waiting: AtomicUsize,
    /// The free space in the core's mempool, as last reported.
    room: AtomicUsize,
}

impl Gauge {
    /// Maximum number of payments on their way to the core.
    fn room(&self) -> usize {
        self.room.load(Ordering::Relaxed).min(WAITING_MAX)
    }

    /// Returns how many more payments can be accepted now.
    fn free(&self) -> usize {
        self.room().saturating_sub(self.waiting.load(Ordering::Relaxed))
    }
}

/// The handle through which the core reports the free space in its mempool.
#[derive(Debug)]
pub(crate) struct Room(Arc<Gauge>);

impl Room {
    /// Reports how many more payments the core's mempool can take.
    pub(crate) fn set(&self, payments: usize) {
        self.0.room.store(payments, Ordering::Relaxed);
    }
}

/// Permits for one call's payments. Dropping it returns them.
#[derive(Debug)]
struct Permits {
    gauge: Arc<Gauge>,
    count: usize,
}

impl Drop for Permits {
    fn drop(&mut self) {
        self.gauge.waiting.fetch_sub(self.count, Ordering::AcqRel);
    }
}

/// A client's call.
#[derive(Debug)]
struct Call {
    payments: Vec<Submission>,
    answers: Answers,
}

/// Collects whether each payment of a call was accepted. The waiting client gets all results
/// together.
#[derive(Debug)]
pub struct Answers {
    outcomes: Vec<Option<Result<Stage, SubmitError>>>,
    missing: usize,
    ticket: Ticket,
    permits: Permits,
    arrived: Instant,
}

impl Answers {
    /// Records the result of the payment at `index`. Returns whether the call is complete.
    fn note(&mut self, index: usize, outcome: Result<Stage, SubmitError>) -> bool {
        if let Some(entry @ None) = self.outcomes.get_mut(index) {
            *entry = Some(outcome);
            self.missing = self.missing.saturating_sub(1);
        }
        self.missing == 0
    }

    fn send(self) {
        drop(self.permits);
        self.ticket.start(
            self.outcomes.into_iter().flatten().map(|outcome| Ok(core_stage(outcome?).into())),
        );
    }
}

/// A call's payments with valid signatures, each with its index in the call.
#[derive(Debug)]
pub struct Checked {
    payments: Vec<(usize, Verified<Submission>)>,
    answers: Answers,
}

/// The submitting end of the queue, owned by the replica's handle. `J` is the core's job type.
pub struct Payments<J> {
    calls: Batcher<Call, J>,
    gauge: Arc<Gauge>,
    payers: Arc<Payers>,
}

impl<J: Send + 'static> Payments<J> {
    /// Starts the queue. Verified calls are wrapped by `job` and sent to `core`. `room` is the
    /// initial free space in the core's mempool.
    ///
    /// # Errors
    /// The thread cannot be started.
    pub fn start(
        node: NodeId,
        gate: Gate,
        room: usize,
        core: SyncSender<J>,
        job: fn(Vec<Checked>) -> J,
    ) -> std::io::Result<Self> {
        let gauge = Arc::new(Gauge { room: AtomicUsize::new(room), ..Gauge::default() });
        let payers = Arc::new(Payers::new());
        let noted = payers.clone();
        let calls = Batcher::start(format!("verify {node}"), core, move |calls| {
            let checked = check(&gate, calls);
            noted.note(checked.iter().flat_map(Checked::payers));
            (!checked.is_empty()).then(|| job(checked))
        })?;
        Ok(Payments { calls, gauge, payers })
    }

    /// Queues as many payments as there are permits for, in order, and refuses the rest as busy.
    /// The results go to `ticket`.
    pub(super) fn submit(&self, mut payments: Vec<Submission>, ticket: Ticket) {
        let has_waited =
            matches!(&payments[..], [only] if self.payers.has_waited(&only.slot().payer));
        let permits =
            self.take(payments.len().min(CHECKED_MAX), if has_waited { RESERVE } else { 0 });
        let (missing, mut outcomes) = (permits.count, vec![None; permits.count]);
        outcomes.resize(payments.len(), Some(Err(SubmitError::Busy)));
        payments.truncate(missing);
        let answers = Answers { outcomes, missing, ticket, permits, arrived: Instant::now() };
        if missing == 0 {
            answers.send();
        } else {
            // If the core has ended, the call is dropped with its ticket, which gives the client an
            // error.
            self.calls.push(Call { payments, answers }, missing);
        }
    }

    /// Returns the handle through which the core reports the free space in its mempool.
    pub(crate) fn room(&self) -> Room {
        Room(self.gauge.clone())
    }

    /// Whether any further payment would be refused now, unless it may use the reserve.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.gauge.free() == 0
    }

    /// Takes up to `wanted` permits, allowing `reserve` more than the mempool's reported free
    /// space. Payments without a permit are refused before their signatures are verified, so
    /// refusals stay cheap under overload.
    fn take(&self, wanted: usize, reserve: usize) -> Permits {
        let room = self.gauge.room().saturating_add(reserve).min(WAITING_MAX);
        let free = |waiting: usize| wanted.min(room.saturating_sub(waiting));
        let grown = |waiting: usize| Some(waiting.saturating_add(free(waiting)));
        let before = self.gauge.waiting.fetch_update(Ordering::AcqRel, Ordering::Acquire, grown);
        let count = before.map_or(0, free);
        Permits { gauge: self.gauge.clone(), count }
    }

    /// Number of payments submitted and not answered.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.gauge.waiting.load(Ordering::Relaxed)
    }

    /// Number of payments submitted and not verified.
    #[must_use]
    pub fn unchecked(&self) -> usize {
        self.calls.queued()
    }
}

/// Verifies all calls in one batch. Answers calls without any valid payment at once.
fn check(gate: &Gate, calls: Vec<Call>) -> Vec<Checked> {
    let mut all = Vec::new();
    let mut open = Vec::new();
    for Call { payments, answers } in calls {
        open.push((payments.len(), answers));
        all.extend(payments);
    }
    let mut outcomes = gate.payments(all).into_iter();
    let mut checked = Vec::new();
    for (count, mut answers) in open {
        let mut payments = Vec::with_capacity(count);
        let mut done = false;
        for (index, outcome) in outcomes.by_ref().take(count).enumerate() {
            match outcome {
                Ok(payment) => payments.push((index, payment)),
                Err(_) => done = answers.note(index, Err(SubmitError::Signature)),
            }
        }
        if done {
            answers.send();
        } else {
            checked.push(Checked { payments, answers });
        }
    }
    checked
}

impl Checked {
    pub(crate) fn payers(&self) -> impl Iterator<Item = Address> {
        self.payments.iter().map(|(_, payment)| payment.slot().payer)
    }

    /// Refuses all payments that have no result yet.
    pub(crate) fn refuse(mut self, refusal: &SubmitError) {
        for (index, _) in &self.payments {
            self.answers.note(*index, Err(refusal.clone()));
        }
        self.answers.send();
    }
}

/// The calls that the core is working on. If they are dropped, their waiting clients get an error.
#[derive(Debug, Default)]
pub(crate) struct Replies {
    open: HashMap<u64, Answers>,
    next: u64,
}

impl Replies {
    /// Registers a call, and returns its payments, each with the token to pass to [`Self::answer`].
    pub(crate) fn open(
        &mut self,
        call: Checked,
    ) -> impl Iterator<Item = (u64, Verified<Submission>)> + use<> {
        let number = self.next;
        // Call numbers have 54 bits, so they do not wrap around in practice.
        self.next = number.wrapping_add(1) & (u64::MAX >> INDEX_BITS);
        self.open.insert(number, call.answers);
        let token =
            move |index: usize| (number << INDEX_BITS) | u64::try_from(index).unwrap_or_default();
        call.payments.into_iter().map(move |(index, payment)| (token(index), payment))
    }

    /// Records the core's answer for a token, and replies to the client once the call is complete.
    /// Returns the time at which the call arrived.
    pub(crate) fn answer(&mut self, token: u64, outcome: Result<Stage, Reject>) -> Option<Instant> {
        let number = token >> INDEX_BITS;
        let index = usize::try_from(token & ((1 << INDEX_BITS) - 1)).unwrap_or_default();
        let answers = self.open.get_mut(&number)?;
        let arrived = answers.arrived;
        if answers.note(index, outcome.map_err(SubmitError::Core))
            && let Some(answers) = self.open.remove(&number)
        {
            answers.send();
        }
        Some(arrived)
    }
}
