//! The bounded queue through which clients' payments reach the core thread. It verifies their
//! signatures on the way, and reports back whether the core has accepted each payment.
//!
//! Clients' calls are verified in groups ([`batcher`](crate::batcher)), and the valid payments of a
//! group go to the core together.
//!
//! A payment holds one of [`WAITING_MAX`] permits from its submission until the core answers. If
//! verification or the core is stuck, further clients are refused, so memory does not grow.
//!
//! A few busy payers could fill the core's mempool and lock everybody else out. So the mempool has
//! some extra space, the [`RESERVE`]. Only a call with a single payment can use the reserve, and
//! only if its payer has submitted nothing for [`WAITED_S`] seconds.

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

/// The core identifies each payment that it answers by a token. This many low bits of a token hold
/// the payment's index within its call, and the other bits hold the call's number.
const INDEX_BITS: u32 = 10;

/// How long a payer must have been idle before it can use the mempool's reserve, in seconds.
pub const WAITED_S: u64 = 2;

const PAYER_BUCKETS: usize = 1 << 16;

/// Tracks which payers have paid recently. Payers whose addresses hash to the same bucket count as
/// one payer, so the table has a fixed size.
#[derive(Debug)]
struct Payers {
    /// For each bucket, the time from which its payers can use the reserve, in seconds since
    /// `start`.
    buckets: Vec<AtomicU64>,
    /// A randomly keyed hasher, so that nobody can choose an address that shares another payer's
    /// bucket.
    hasher: RandomState,
    start: Instant,
}

impl Payers {
    fn new() -> Payers {
        let buckets = std::iter::repeat_with(AtomicU64::default).take(PAYER_BUCKETS).collect();
        Payers { buckets, hasher: RandomState::new(), start: Instant::now() }
    }

    fn bucket(&self, payer: &Address) -> Option<&AtomicU64> {
        self.buckets.get(usize::try_from(self.hasher.hash_one(payer)).ok()? % PAYER_BUCKETS)
    }

    fn record(&self, payers: impl Iterator<Item = Address>) {
        let from = self.start.elapsed().as_secs().saturating_add(WAITED_S);
        payers
            .filter_map(|payer| self.bucket(&payer))
            .for_each(|bucket| bucket.store(from, Ordering::Relaxed));
    }

    fn has_waited(&self, payer: &Address) -> bool {
        self.bucket(payer)
            .is_some_and(|bucket| bucket.load(Ordering::Relaxed) <= self.start.elapsed().as_secs())
    }
}

#[derive(Debug, Default)]
struct Gauge {
    waiting: AtomicUsize,
    room: AtomicUsize,
}

impl Gauge {
    fn room(&self) -> usize {
        self.room.load(Ordering::Relaxed).min(WAITING_MAX)
    }

    fn free(&self) -> usize {
        self.room().saturating_sub(self.waiting.load(Ordering::Relaxed))
    }
}

#[derive(Debug)]
pub(crate) struct Room(Arc<Gauge>);

impl Room {
    pub(crate) fn set(&self, payments: usize) {
        self.0.room.store(payments, Ordering::Relaxed);
    }
}

/// The permits for one call's payments. They are released when this value is dropped.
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

#[derive(Debug)]
struct Call {
    payments: Vec<Submission>,
    answers: Answers,
}

/// Collects whether each payment of a call was accepted. The waiting client gets all results
/// together.
#[derive(Debug)]
pub struct Answers {
    /// For each payment, its stage (such as received or final) or why it was refused.
    outcomes: Vec<Option<Result<Stage, SubmitError>>>,
    missing: usize,
    ticket: Ticket,
    permits: Permits,
    arrived: Instant,
}

impl Answers {
    fn record(&mut self, index: usize, outcome: Result<Stage, SubmitError>) -> bool {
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

/// The submitting end of the queue, owned by the replica's handle. `J` is the type of the core
/// thread's inputs.
pub struct Payments<J> {
    calls: Batcher<Call, J>,
    gauge: Arc<Gauge>,
    payers: Arc<Payers>,
}

impl<J: Send + 'static> Payments<J> {
    /// Starts the queue and its verifier thread. `gate` verifies the payments, and `job` wraps the
    /// verified calls into an input that is sent to `core`. `room` is the initial free space in the
    /// core's mempool.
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
            noted.record(checked.iter().flat_map(Checked::payers));
            (!checked.is_empty()).then(|| job(checked))
        })?;
        Ok(Payments { calls, gauge, payers })
    }

    pub(super) fn submit(&self, mut payments: Vec<Submission>, ticket: Ticket) {
        let has_waited =
            matches!(&payments[..], [only] if self.payers.has_waited(&only.slot().payer));
        let permits = self
            .acquire_permits(payments.len().min(CHECKED_MAX), if has_waited { RESERVE } else { 0 });
        let (missing, mut outcomes) = (permits.count, vec![None; permits.count]);
        outcomes.resize(payments.len(), Some(Err(SubmitError::Busy)));
        payments.truncate(missing);
        let answers = Answers { outcomes, missing, ticket, permits, arrived: Instant::now() };
        if missing == 0 {
            answers.send();
        } else {
            // If the core has exited, the call is dropped with its ticket, which gives the client
            // an error.
            self.calls.push(Call { payments, answers }, missing);
        }
    }

    pub(crate) fn room(&self) -> Room {
        Room(self.gauge.clone())
    }

    /// Returns whether the queue is full, not counting the mempool's reserve.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.gauge.free() == 0
    }

    /// Acquires up to `wanted` permits. The permits in use are limited to the mempool's free space
    /// plus `reserve`, and never exceed `WAITING_MAX`. Payments without a permit are refused before
    /// their signatures are verified, so refusals stay cheap under overload.
    fn acquire_permits(&self, wanted: usize, reserve: usize) -> Permits {
        let room = self.gauge.room().saturating_add(reserve).min(WAITING_MAX);
        let free = |waiting: usize| wanted.min(room.saturating_sub(waiting));
        let grown = |waiting: usize| Some(waiting.saturating_add(free(waiting)));
        let before = self.gauge.waiting.try_update(Ordering::AcqRel, Ordering::Acquire, grown);
        let count = before.map_or(0, free);
        Permits { gauge: self.gauge.clone(), count }
    }

    /// Returns the number of payments that are waiting for the core's answer.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.gauge.waiting.load(Ordering::Relaxed)
    }

    /// Returns the number of payments that are waiting for verification.
    #[must_use]
    pub fn unchecked(&self) -> usize {
        self.calls.queued()
    }
}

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
                Err(_) => done = answers.record(index, Err(SubmitError::Signature)),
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

    pub(crate) fn refuse(mut self, refusal: &SubmitError) {
        for (index, _) in &self.payments {
            self.answers.record(*index, Err(refusal.clone()));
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

    /// Records the core's answer for a token, and returns the time at which the call arrived.
    pub(crate) fn answer(&mut self, token: u64, outcome: Result<Stage, Reject>) -> Option<Instant> {
        let number = token >> INDEX_BITS;
        let index = usize::try_from(token & ((1 << INDEX_BITS) - 1)).unwrap_or_default();
        let answers = self.open.get_mut(&number)?;
        let arrived = answers.arrived;
        if answers.record(index, outcome.map_err(SubmitError::Core))
            && let Some(answers) = self.open.remove(&number)
        {
            answers.send();
        }
        Some(arrived)
    }
}
