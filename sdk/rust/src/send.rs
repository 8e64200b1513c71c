//! Sends payments so that none is paid twice, despite crashes, retries and dishonest endpoints. The
//! sender chooses a seq, signs the payment, stores it, and resends the same bytes until the payment
//! has reached the wanted stage.
//!
//! Applications use [`Wallet`](crate::Wallet). This module is for tools that need more control,
//! such as `smt-node wallet`.
//!
//! # Terms
//!
//! - The *journal* stores each of an account's payments, as an `Entry`, before it is sent. Each
//!   device that uses the account has its own journal.
//! - A seq is *settled* once the network has applied a payment at it, or has made it void.
//! - A payment's *outcome* is either *paid*, or *dead* if its seq is settled without it. Until
//!   then, its state in the journal is `Signed`.
//! - A payment is *open* until a caller has received its outcome. It is then *closed*.
//! - A *call* is one invocation of this library. Several calls can use the same journal at once. A
//!   call *claims* the payments that it is sending, so that other calls leave them alone.
//! - A request's *key* is its idempotency key. Requests are *equal* if they have the same payee,
//!   amount and memo.
//! - A *stage* is how far a payment has got, such as certified, final or credited. `Patience` holds
//!   the stage to wait for, and the deadline.
//!
//! # Steps
//!
//! 1. If the request has a key, resume the payment that has this key. A request without a key may
//!    be a retry after a crash. So resume an equal open payment without a key, unless another call
//!    is sending that payment.
//! 2. If there is nothing to resume, take the account's lock, and resend earlier payments in seq
//!    order until each is paid or dead.
//! 3. If the request has a key, search the account's earlier seqs for it, and resume the payment if
//!    another device has made it. A dead payment does not use up its key. The request then starts
//!    over, because the key may have been paid at another seq.
//! 4. Sign the new payment and [record](LockedJournal::record) it before it leaves the process.
//!    Then release the lock.
//! 5. Resend the payment as often as needed until the deadline. It counts as paid only with a
//!    receipt that is verified against the genesis.
//! 6. If the payee is an object and the caller wants a stage after `final`, wait for the object's
//!    reply and verify its receipt too.
//!
//! # Runs
//!
//! Several requests with keys go through these steps together, as a *run*. Their payments get
//! consecutive seqs, and share one search, one write and one submission. A single payment is a run
//! of one.
//!
//! A run is risky if the endpoint reports an outdated next seq. Suppose that it reports 5, although
//! another device has already paid the key B at seq 5. The search in step 3 covers only the seqs
//! below 5, so it misses that payment. A single new payment at seq 5 is harmless, because that seq
//! cannot be paid again. But a run of the keys A and B would put B at the unused seq 6, and B would
//! be paid twice.
//!
//! So payments are signed one at a time until all of the following hold:
//!
//! - A payment that this call has signed is final.
//! - The seq just before the run is paid in this journal.
//! - A recent account proof shows that the run's first seq is still unused.
//!
//! The third condition is needed because a final payment need not be recent. A key determines its
//! payment's nonce, so we may have signed the very payment that another device made long ago, and
//! received its old receipt.
//!
//! # Trust
//!
//! A lying endpoint could report that a payment is dead, so that the user pays again. It could also
//! report a next seq that is too high. A payment at that seq would seem to fail, but could be
//! applied later, once the account has reached the seq. So the sender believes either report only
//! if the committee of the payer's shard has signed a state that proves it.

mod ancestors;
mod delivery;
mod outcome;
mod reply;
mod search;

pub use crate::endpoint::Progress;
pub use outcome::{IDEMPOTENCY_PERIOD, Patience, RUN_MAX, Request, SendError, Sent, Waits};
pub use reply::await_reply;

use crate::endpoint::{Endpoint, Query};
use crate::error::field;
use crate::journal::{Entry, Journal, JournalError, LockedJournal, Plan, PlanError, State, plan};
use crate::lane::now_us;
use crate::network::NextSeq;
use crate::signer::Checked;
use crate::{Error, Network, Signer};
use futures::future::join_all;
use outcome::Backoff;
use smt_types::payment::FormError;
use smt_types::{Address, Amount, Bounded, Payment, PaymentId, Seq, SignedPayment, Slot};
use std::collections::{BTreeMap, BTreeSet};
use std::slice;
use std::time::Duration;

/// The maximum number of seqs that `Sender::balance` looks up in the journal. It bounds the work
/// that an endpoint can cause by reporting a very low next seq.
const UNAPPLIED_MAX: usize = 1_000;

/// An account proof permits a run of several payments only if it is no older than this time plus
/// the length of two epochs.
const PROOF_AGE_MAX: Duration = Duration::from_secs(60);

/// The longest wait for the account proof that permits a run. It equals the time for which a node
/// delays such a proof while it is executing a cut.
const PROOF_WAIT_MAX: Duration = Duration::from_secs(2);

type Result<T> = std::result::Result<T, SendError>;

/// A payment, and the result of sending it.
type Outcome = (Entry, Result<Sent>);

/// The progress and the outcomes of a run of requests.
#[derive(Default)]
pub(crate) struct Run {
    /// The outcomes, by the requests' idempotency keys. A request that has no payment yet has no
    /// entry.
    pub(crate) outcomes: BTreeMap<Option<String>, Result<Sent>>,
    /// Whether this call has signed a payment for any of the requests.
    pub(crate) has_signed: bool,
    /// Whether the journal appears to be up to date with the account. That is so if a payment that
    /// this call signed is final, and no seq has since gone to another journal or become void.
    is_current: bool,
}

/// The result of `Sender::prepare`.
struct Prepared {
    /// The seq for the first new payment.
    sign_at: Seq,
    /// The payments that earlier calls had abandoned and that were resent, with their outcomes.
    resent: Vec<(Seq, PaymentId, State)>,
    /// The payments that other devices have already made for some of the requests, with their
    /// verified receipts.
    found: Vec<(Entry, Vec<u8>)>,
}

/// Sends an account's payments on behalf of one call.
///
/// Once the caller has received an outcome, which is a [`Sent`] or a [settled](SendError::settled)
/// error, it must call [`Journal::reported`]. Until it does, the payment stays open, and the next
/// equal request is treated as a retry.
pub struct Sender<'a> {
    /// Where to send payments.
    pub endpoint: &'a dyn Endpoint,
    /// The network.
    pub network: &'a Network,
    /// The account's journal.
    pub journal: Journal,
    /// A callback that receives the seq and id of each payment that an earlier call abandoned,
    /// before it is resent.
    pub on_resend: &'a (dyn Fn(Seq, PaymentId) + Sync),
}

/// An account's next seq and balance as an endpoint reports them, unverified.
struct ReportedAccount {
    next: Seq,
    balance: Amount,
}

impl Sender<'_> {
    /// Sends a payment by the steps in the module's documentation. After an error,
    /// [`SendError::payment`] tells whether something was signed.
    pub async fn send(
        &self,
        signer: &dyn Signer,
        request: &Request,
        patience: Patience,
    ) -> Result<Sent> {
        let (signer, mut run) = (Checked::new(signer), Run::default());
        // Refuse a malformed request, such as one with an amount of 0, before anything is signed.
        request.check(&signer.public().map_err(SendError::Signer)?.address())?;
        let first = cap_stage_for_object(&request.payee, patience);
        Box::pin(self.send_run(&signer, slice::from_ref(request), first, &mut run)).await?;
        // There was one request, so there is one outcome.
        let (_, sent) = run
            .outcomes
            .pop_first()
            .expect("a run that has ended well has an outcome for each request");
        if first.wait == patience.wait {
            sent
        } else {
            self.await_object_reply(sent, patience).await
        }
    }

    /// Returns the largest amount that `payer` can pay: its reported balance minus the fee.
    ///
    /// A payment of more would block the wallet. So this waits for a proof that the account had
    /// that balance after the journal's settled payments.
    pub async fn payable(&self, payer: &Address, patience: Patience) -> Result<Amount> {
        let recent = self.journal.recent()?;
        let settled =
            recent.iter().rev().find(|(_, state)| **state != State::Signed).map(|(seq, _)| *seq);
        let (mut lowest, mut backoff) = (u64::MAX, Backoff::new(patience));
        let epoch = Duration::from_millis(self.network.genesis().epoch_ms.into());
        let mut since = tokio::time::Instant::now();
        loop {
            // Keep the lowest report, because proofs never catch up with a growing balance.
            lowest = match self.fetch_account(payer, patience).await {
                Err(SendError::Refused { kind: "unknown_account", .. }) => 0,
                reported => lowest.min(reported?.balance.0),
            };
            let amount = lowest.saturating_sub(self.network.fee());
            let confirms =
                |proven: NextSeq| proven.balance.0 >= lowest && Some(proven.seq) > settled;
            if amount == 0 || self.proven_next_seq(payer).await.is_some_and(confirms) {
                return Ok(Amount(amount));
            }
            // An honest endpoint's proof lags by an epoch, so leave only one that is later.
            if since.elapsed() > epoch.saturating_add(crate::watchdog::LATE) {
                self.endpoint.fail_over();
                since = tokio::time::Instant::now();
            }
            if !backoff.pause().await {
                let text = format!("no proof confirms the balance of {lowest}");
                return Err(SendError::Call(Error::transient("timeout", text)));
            }
        }
    }

    /// Sends the payments for at most [`RUN_MAX`] requests, and puts their outcomes into `run`. The
    /// requests must have passed `Request::check`. If there are several, they must have distinct
    /// idempotency keys and the same idempotency period.
    ///
    /// If this fails, the error applies to the requests that have no outcome in `run`. For each of
    /// these requests, this call has either signed nothing, or only payments that are dead.
    pub(crate) async fn send_run(
        &self,
        signer: &Checked,
        requests: &[Request],
        patience: Patience,
        run: &mut Run,
    ) -> Result<()> {
        let mut left: Vec<_> = requests.iter().collect();
        while let Some(first) = left.first() {
            // If the payment of a request with a key is dead, the request stays in `left` and is
            // tried again at another seq, unless the user has chosen the seq.
            let (starts_over, mut dead) =
                (first.idempotency_key.is_some() && first.seq.is_none(), Vec::new());
            for (entry, sent) in Box::pin(self.resume_or_pay(signer, &left, patience, run)).await? {
                run.is_current &= sent.as_ref().is_ok_and(|sent| sent.paid.is_some());
                match sent {
                    Err(SendError::Dead { seq, .. }) if starts_over => dead.push(seq),
                    sent => drop(run.outcomes.insert(entry.key, sent)),
                }
            }
            self.journal.close(&dead)?;
            left.retain(|request| !run.outcomes.contains_key(&request.idempotency_key));
        }
        Ok(())
    }

    /// Checks a whole list of requests before it is split into runs, and signs nothing. Fails if a
    /// key was already used for a different payment, or if the account cannot afford the unpaid
    /// requests. All requests must have keys.
    pub(crate) async fn check_all(
        &self,
        signer: &Checked,
        requests: &[Request],
        patience: Patience,
    ) -> Result<()> {
        let (_lock, mut new) =
            (self.journal.lock(patience.deadline).await?, requests.iter().collect::<Vec<_>>());
        let known: BTreeSet<_> =
            self.payments_by_key(&new)?.into_iter().map(|entry| entry.key).collect();
        new.retain(|request| !known.contains(&request.idempotency_key));
        if new.is_empty() { Ok(()) } else { self.prepare(signer, &new, patience).await.map(drop) }
    }

    /// Makes progress on `requests`. If some of them already have payments in the journal, this
    /// resumes those payments. Otherwise it signs new ones.
    async fn resume_or_pay(
        &self,
        signer: &Checked,
        requests: &[&Request],
        patience: Patience,
        run: &mut Run,
    ) -> Result<Vec<Outcome>> {
        // Look for existing payments before taking the lock, so that a repeated request need not
        // wait for a new payment, which may hold the lock until its deadline.
        let mut known = self.payments_by_key(requests)?;
        while known.is_empty() {
            let lock = self.journal.lock(patience.deadline).await?;
            known = self.payments_by_key(requests)?;
            known.extend(earlier(&self.journal, requests[0])?);
            let Some(entry) = known.first() else {
                return self.pay(lock, signer, requests, patience, run).await;
            };
            drop(lock);
            // `is_accepted` means that an earlier caller did not wait for the outcome, and was told
            // that this payment is on its way. So this equal request is not a retry, but asks for a
            // second payment. Finish the first payment, then check the journal again.
            if entry.key.is_none() && self.journal.note(entry.seq())?.is_accepted {
                let (seq, accepted) = (entry.seq(), std::mem::take(&mut known));
                let outcomes =
                    self.resume(accepted, Patience { wait: Progress::Final, ..patience }).await;
                outcomes.into_iter().try_for_each(|(_, sent)| sent.map(drop))?;
                // Close the first payment, so that it no longer matches this request.
                self.journal.reported(seq)?;
            }
        }
        Ok(self.resume(known, patience).await)
    }

    /// Records and sends a payment that is already signed. If the payment is new to the journal, it
    /// is marked as imported, because it may have been signed elsewhere under an idempotency key
    /// that this journal does not know.
    pub async fn submit(&self, signed: &SignedPayment, patience: Patience) -> Result<Sent> {
        let (lock, seq) = (self.journal.lock(patience.deadline).await?, signed.payment.seq);
        if self.journal.entry(seq)?.is_none() {
            self.journal.mark_imported(seq)?;
        }
        // Proceed even if another call has claimed the payment, because sending it twice is
        // harmless.
        self.journal.claim(seq)?;
        let (entry, first) = (
            Entry { signed: signed.clone(), key: None },
            cap_stage_for_object(&signed.payment.payee, patience),
        );
        let (_, sent) = self.record(lock, vec![entry], Vec::new(), first).await?.remove(0);
        if first.wait == patience.wait {
            sent
        } else {
            self.await_object_reply(sent, patience).await
        }
    }

    /// Resends the open payments, and returns them with their outcomes, in seq order. A payment
    /// without an idempotency key is skipped while another call is sending it. The outcome of a
    /// payment to an object includes the object's reply.
    pub async fn finish(&self, patience: Patience) -> Result<Vec<(Entry, Result<Sent>)>> {
        let (mut unsettled, mut settled) = (Vec::new(), Vec::new());
        for entry in self.journal.open_entries()? {
            if self.journal.claim(entry.seq())? || entry.key.is_some() {
                if self.journal.state(entry.seq())? == State::Signed {
                    &mut unsettled
                } else {
                    &mut settled
                }
                .push(entry);
            }
        }
        // Process both groups concurrently, and wait for all replies concurrently too. If they took
        // turns, one payment about which no node can answer would use up the time of the others.
        let finished = [unsettled, settled].map(|entries| async move {
            // `deliver` submits the payments until each is paid or dead, or until the deadline.
            let delivered =
                self.deliver(entries, Patience { wait: Progress::Final, ..patience }).await;
            let answered = |(entry, sent)| async move {
                (entry, self.await_object_reply(sent, patience).await)
            };
            join_all(delivered.into_iter().map(answered)).await
        });
        let mut outcomes: Vec<Outcome> = join_all(finished).await.into_iter().flatten().collect();
        outcomes.sort_by_key(|(entry, _)| entry.seq());
        Ok(annotate_outcomes(outcomes, true, Vec::new()))
    }

    /// Returns the journal's payments that have the idempotency key of one of `requests`, except
    /// for dead payments. Fails if such a payment does not match its request, for example in the
    /// amount.
    fn payments_by_key(&self, requests: &[&Request]) -> Result<Vec<Entry>> {
        let by_key = requests
            .iter()
            .filter_map(|request| Some((request.idempotency_key.as_deref()?, *request)));
        let by_key: BTreeMap<_, _> = by_key.collect();
        if by_key.is_empty() {
            return Ok(Vec::new());
        }
        let request_of = |entry: &Entry| by_key.get(entry.key.as_deref()?).copied();
        let known = self.journal.by_keys(&by_key.keys().copied().collect::<Vec<_>>())?.into_iter();
        let known = known
            .filter_map(|entry| Some(request_of(&entry)?.accept(entry)))
            .collect::<Result<_>>()?;
        // Close any dead payments under these keys, because the requests replace them.
        let mut dead = Vec::new();
        for (seq, _) in
            self.journal.recent()?.into_iter().filter(|(_, state)| *state == State::Dead)
        {
            dead.extend(self.journal.entry(seq)?.as_ref().and_then(request_of).map(|_| seq));
        }
        self.journal.close(&dead)?;
        Ok(known)
    }

    /// Records payments that another device has made, with their verified receipts, and returns
    /// their outcomes as if this call had sent them.
    async fn adopt(
        &self,
        lock: LockedJournal,
        found: Vec<(Entry, Vec<u8>)>,
        patience: Patience,
    ) -> Result<Vec<Outcome>> {
        // The journal cannot store another device's payment at a seq where it already holds a
        // payment of its own. So record the payments at `free` seqs first, and leave the
        // `conflicting` ones to the next iteration of `send_run`. Once only conflicting payments
        // are left, record them in a temporary journal in memory. A later request finds them by
        // searching again.
        let (mut free, mut conflicting) = (Vec::new(), Vec::new());
        for (entry, receipt) in found {
            let seq = entry.seq();
            if self.journal.entry(seq)?.is_none() { &mut free } else { &mut conflicting }
                .push((entry, (seq, receipt)));
        }
        let lock = if free.is_empty() {
            self.journal.scratch().lock(patience.deadline).await?
        } else {
            lock
        };
        let (entries, receipts) =
            if free.is_empty() { conflicting } else { free }.into_iter().unzip();
        Sender { journal: lock.journal(), ..*self }.record(lock, entries, receipts, patience).await
    }

    /// Resends payments that an earlier call has signed, and returns their outcomes. Any unsettled
    /// payments at lower seqs are settled first, because the network applies seqs in order.
    async fn resume(&self, mut entries: Vec<Entry>, patience: Patience) -> Vec<Outcome> {
        entries.sort_by_key(Entry::seq);
        let cleared = async {
            let Some(last) = entries.last() else { return Ok(Vec::new()) };
            self.journal.claim(last.seq())?;
            let mut before = self.unsettled_before(last).await?;
            // If every unsettled earlier payment is itself among `entries`, there is no need to
            // send the earlier payments first. All of `entries` are then delivered together.
            if before.iter().all(|seq| entries.binary_search_by_key(seq, Entry::seq).is_ok()) {
                before.clear();
            }
            self.settle_earlier(before, patience).await
        };
        match cleared.await {
            Ok(resent) => annotate_outcomes(self.deliver(entries, patience).await, true, resent),
            Err(error) => unfinished_outcomes(entries, &error),
        }
    }

    /// Returns the seqs of the recorded payments before `entry` that may still be unsettled, and
    /// that would therefore hold it up.
    ///
    /// Seqs are settled in order. So this omits all seqs up to the journal's last paid or dead
    /// payment, and all seqs below the account's proven next seq.
    async fn unsettled_before(&self, entry: &Entry) -> Result<Vec<Seq>> {
        let recent = self.journal.recent()?;
        let settled =
            recent.iter().rev().find(|(_, state)| **state != State::Signed).map(|(seq, _)| *seq);
        let mut before: Vec<_> =
            recent.into_keys().filter(|seq| Some(*seq) > settled && *seq < entry.seq()).collect();
        if !before.is_empty()
            && let Some(next) = self.proven_next_seq(&entry.signed.payment.payer.address()).await
        {
            before.retain(|seq| *seq >= next.seq);
        }
        Ok(before)
    }

    /// Signs and sends new payments: one for each request if a run is safe (see the module's
    /// documentation), and otherwise only one for the first request. If another device has already
    /// paid some of the requests, this takes over those payments instead.
    async fn pay(
        &self,
        lock: LockedJournal,
        signer: &Checked,
        requests: &[&Request],
        patience: Patience,
        run: &mut Run,
    ) -> Result<Vec<Outcome>> {
        let Prepared { sign_at, resent, found } =
            Box::pin(self.prepare(signer, requests, patience)).await?;
        run.is_current =
            run.is_current && self.journal.state(Seq(sign_at.0.saturating_sub(1)))? == State::Paid;
        if !found.is_empty() {
            return Ok(annotate_outcomes(self.adopt(lock, found, patience).await?, true, resent));
        }
        let (public, mut payments) = (signer.public().map_err(SendError::Signer)?, Vec::new());
        let is_run = run.is_current
            && requests.len() > 1
            && self.is_recently_unused(&public.address(), sign_at).await;
        for (at, request) in (0..).zip(requests).take(if is_run { RUN_MAX } else { 1 }) {
            let key = request.idempotency_key.as_deref();
            payments.push(Payment {
                network: self.network.genesis().network,
                payer: public,
                seq: Seq(sign_at.0.checked_add(at).ok_or(PlanError::Exhausted)?),
                payee: request.payee,
                amount: request.amount,
                memo: Bounded::new(request.memo.clone())
                    .map_err(|memo| FormError::MemoTooLong(memo.len()))?,
                // Derive the nonce from the key, so that another device's search can recognise the
                // payment.
                nonce: key.map_or_else(
                    || u64::from_le_bytes(crate::key::random()),
                    |key| search::nonce(&public, key),
                ),
            });
        }
        let ids: Vec<_> = payments.iter().map(|payment| payment.id().0).collect();
        let signatures = tokio::time::timeout_at(patience.deadline, signer.sign_all(&ids)).await;
        let signatures = signatures
            .unwrap_or_else(|_| Err(Error::transient("timeout", "the signer has not answered")));
        let signed = payments.into_iter().zip(signatures.map_err(SendError::Signer)?).zip(requests);
        let entries = signed.map(|((payment, signature), request)| Entry {
            signed: SignedPayment { payment, signature },
            key: request.idempotency_key.clone(),
        });
        let outcomes = self.record(lock, entries.collect(), Vec::new(), patience).await?;
        // `send_run` resets `is_current` if any of these payments is not final.
        (run.has_signed, run.is_current) = (true, true);
        Ok(annotate_outcomes(outcomes, false, resent))
    }

    /// Prepares for signing, while the caller holds the account's lock. It chooses the first seq,
    /// finishes earlier payments, searches for the requests' idempotency keys, and checks that the
    /// account can afford the requests that were not found.
    async fn prepare(
        &self,
        signer: &Checked,
        requests: &[&Request],
        patience: Patience,
    ) -> Result<Prepared> {
        let (public, first) = (signer.public().map_err(SendError::Signer)?, requests[0]);
        let payer = public.address();
        let (plan, account) =
            self.choose_seq(&payer, first.seq, &self.journal.recent()?, patience).await?;
        let (sign_at, has_resent) = (plan.sign_at, !plan.resend.is_empty());
        let resent = self.settle_earlier(plan.resend, patience).await?;
        // If the network was restarted with a new genesis, refuse a request that may have been paid
        // before the restart.
        self.check_ancestors(requests, sign_at)?;
        // A payment does not contain its key, but its nonce is derived from the key. So `search`
        // looks for these nonces among the account's earlier payments on the network.
        let nonce_of =
            |request: &&Request| Some(search::nonce(&public, request.idempotency_key.as_ref()?));
        let mut searched = BTreeMap::new();
        if first.idempotency_key.is_some() && !first.idempotency_period.is_zero() {
            let (next, nonces) =
                (Slot { payer, seq: sign_at }, requests.iter().filter_map(nonce_of).collect());
            searched = self.search(next, nonces, first.idempotency_period, patience).await?;
        }
        let (mut found, mut count, mut amount) = (Vec::new(), 0u128, 0u128);
        for request in requests {
            match nonce_of(request).and_then(|nonce| searched.remove(&nonce)) {
                Some((signed, receipt)) => {
                    // `accept` fails if the key's payment differs from the request, for example in
                    // the amount.
                    found.push((
                        request.accept(Entry { signed, key: request.idempotency_key.clone() })?,
                        receipt,
                    ));
                }
                None => (count, amount) = (count + 1, amount + u128::from(request.amount.0)),
            }
        }
        if count > 0 {
            let account =
                if has_resent { self.fetch_account(&payer, patience).await? } else { account };
            let (balance, fees) =
                (self.balance(&account, sign_at)?, count * u128::from(self.network.fee()));
            if u128::from(balance.0) < amount + fees {
                let message = match count {
                    1 => format!(
                        "the account has {balance}, the payment needs {amount} and a fee of {fees}"
                    ),
                    _ => format!(
                        "the account has {balance}, the {count} payments need {amount} and fees \
                         of {fees}"
                    ),
                };
                return Err(SendError::Refused { kind: "insufficient_funds", message });
            }
        }
        Ok(Prepared { sign_at, resent, found })
    }

    /// Returns the balance that the endpoint reports, minus this wallet's paid payments below
    /// `sign_at` that the endpoint has not applied yet. The correction matters because a payment
    /// that the account cannot afford would block all later ones.
    fn balance(&self, reported: &ReportedAccount, sign_at: Seq) -> Result<Amount> {
        let mut balance = reported.balance;
        for seq in (reported.next.0..sign_at.0).rev().take(UNAPPLIED_MAX).map(Seq) {
            if self.journal.state(seq)? == State::Paid
                && let Some(entry) = self.journal.entry(seq)?
            {
                let left =
                    balance.after_paying(entry.signed.payment.amount, Amount(self.network.fee()));
                balance = left.unwrap_or(Amount(0));
            }
        }
        Ok(balance)
    }

    /// Records `entries` and any known `receipts` in the journal, releases the lock, and delivers
    /// the payments. The write runs on another thread that owns the lock, so it completes before
    /// the lock is released even if this future is dropped.
    async fn record(
        &self,
        lock: LockedJournal,
        entries: Vec<Entry>,
        receipts: Vec<(Seq, Vec<u8>)>,
        patience: Patience,
    ) -> Result<Vec<Outcome>> {
        let (journal, wanted) = (lock.journal(), entries.clone());
        let write = move || {
            let held = lock.record_all(&wanted)?;
            if !receipts.is_empty() {
                // Sync the payments and index them by their keys. `finish` then stores the
                // receipts, which marks the payments as paid.
                journal.make_durable(&held).and_then(|()| journal.finish(&receipts))?;
            }
            Ok(held)
        };
        let is_held = |entry: &Entry| {
            self.journal.entry(entry.seq()).is_ok_and(|held| held.as_ref() == Some(entry))
        };
        match off_thread(write).await {
            Ok(held) => Ok(self.deliver(held, patience).await),
            // The write failed half-way, and a later call may send the payments that were stored.
            // So report them as signed and unfinished.
            Err(error) if entries.iter().any(is_held) => {
                Ok(unfinished_outcomes(entries, &error.into()))
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Chooses the seq for a new payment. `asked` is the seq that the user has requested, if any,
    /// and `held` has the states of the journal's recent payments. Returns the plan, which has the
    /// chosen seq and the earlier payments to resend first, and the account as the endpoint reports
    /// it.
    ///
    /// The endpoint may report a higher next seq than this wallet's own payments explain. We
    /// believe that only if a state signed by the committee confirms it. If the account was just
    /// used elsewhere, such a state takes an epoch to appear, so we retry until the deadline.
    async fn choose_seq(
        &self,
        payer: &Address,
        asked: Option<Seq>,
        held: &BTreeMap<Seq, State>,
        patience: Patience,
    ) -> Result<(Plan, ReportedAccount)> {
        let (mut proven_next, mut backoff) = (None, Backoff::new(patience));
        loop {
            let reported = self.fetch_account(payer, patience).await?;
            // `plan` picks `asked`, or else the first seq that is neither known to be settled nor
            // in `held`. It fails with `Gap` if the journal has a later payment, but none at that
            // seq (`missing`). A proof may yet show that seq as settled.
            let plan = plan(proven_next.unwrap_or_default(), asked, held);
            let (sign_at, may_resend_settled) = match &plan {
                Ok(Plan { resend, sign_at }) => {
                    (*sign_at, resend.iter().any(|seq| *seq < reported.next))
                }
                Err(PlanError::Gap { missing, .. }) => (*missing, false),
                Err(error) => return Err((*error).into()),
            };
            // If the endpoint's next seq is above a payment that we would resend, that payment may
            // already be settled, so ask for a proof of the next seq. One attempt is enough,
            // because resending a settled payment is harmless.
            let needs_proof = may_resend_settled && proven_next.is_none();
            let is_endpoint_ahead = reported.next > sign_at;
            if !is_endpoint_ahead && !needs_proof {
                return Ok((plan?, reported));
            }
            let known = self.proven_next_seq(payer).await.map_or(Seq(0), |next| next.seq);
            proven_next = proven_next.max(Some(known));
            if is_endpoint_ahead && known < reported.next {
                self.endpoint.fail_over();
                if !backoff.pause().await {
                    return Err(SendError::NextSeq { said: reported.next, shown: known });
                }
            }
        }
    }

    /// Fetches and verifies the account's next seq in a state that its committee has signed.
    /// Returns `None` on any failure.
    async fn proven_next_seq(&self, payer: &Address) -> Option<NextSeq> {
        let reply = self.endpoint.ask(Query::Proof(self.with_prefix(payer))).await.ok()?;
        self.network.next_seq(self.endpoint, payer, &reply).await.ok()
    }

    /// Returns whether the endpoint proves that `seq` was unused a short time ago, by this device's
    /// clock. It does not retry, because after `false` the caller just signs one payment instead of
    /// a run.
    async fn is_recently_unused(&self, payer: &Address, seq: Seq) -> bool {
        let Ok(Some(next)) =
            tokio::time::timeout(PROOF_WAIT_MAX, self.proven_next_seq(payer)).await
        else {
            return false;
        };
        let epochs =
            Duration::from_millis(self.network.genesis().epoch_ms.into()).saturating_mul(2);
        let age = Duration::from_micros(now_us().saturating_sub(next.time_us));
        next.seq <= seq && age <= PROOF_AGE_MAX.saturating_add(epochs)
    }

    /// Fetches the account's next seq and balance, unverified. After an error it fails over and
    /// retries until the deadline, unless the account does not exist or the network is the wrong
    /// one.
    async fn fetch_account(&self, payer: &Address, patience: Patience) -> Result<ReportedAccount> {
        let mut backoff = Backoff::new(patience);
        loop {
            let reported = self
                .endpoint
                .ask(Query::Account(self.with_prefix(payer)))
                .await
                .and_then(|account| {
                    let (next, balance) =
                        (Seq(field(&account, "next_seq")?), Amount(field(&account, "balance")?));
                    Ok(ReportedAccount { next, balance })
                });
            let Err(error) = reported else { return reported.map_err(SendError::Call) };
            if error.is(&["unknown_account"]) {
                let message = format!(
                    "{} has never received a payment and has nothing to spend",
                    self.with_prefix(payer)
                );
                return Err(SendError::Refused { kind: "unknown_account", message });
            }
            // `fail_over` returns whether a retry is worthwhile, and `pause` whether time is left.
            if !self.endpoint.fail_over() || error.is(&["wrong_network"]) || !backoff.pause().await
            {
                return Err(SendError::Call(error));
            }
        }
    }

    /// Resends the recorded payments at `seqs` until each is paid or dead. Fails with `InTheWay` if
    /// a payment gets no outcome.
    ///
    /// Returns the outcomes of the abandoned payments among them, which are open but claimed by no
    /// call, so that the user can be told about them.
    async fn settle_earlier(
        &self,
        seqs: Vec<Seq>,
        patience: Patience,
    ) -> Result<Vec<(Seq, PaymentId, State)>> {
        let (mut entries, mut abandoned, mut resent) = (Vec::new(), BTreeSet::new(), Vec::new());
        for seq in seqs {
            let Some(entry) = self.journal.entry(seq)? else { continue };
            if self.journal.is_left_over(seq)? {
                (self.on_resend)(seq, entry.id());
                abandoned.insert(seq);
            }
            entries.push(entry);
        }
        if entries.is_empty() {
            return Ok(resent);
        }
        for (entry, sent) in
            self.deliver(entries, Patience { wait: Progress::Final, ..patience }).await
        {
            let (seq, id) = (entry.seq(), entry.id());
            let state = match sent {
                Ok(_) => State::Paid,
                Err(SendError::Dead { .. }) => State::Dead,
                Err(cause) => return Err(SendError::InTheWay { seq, id, cause: Box::new(cause) }),
            };
            resent.extend(abandoned.contains(&seq).then_some((seq, id, state)));
        }
        Ok(resent)
    }

    /// Adds the network's prefix to a raw address, as queries and messages require.
    fn with_prefix(&self, address: &Address) -> crate::Address {
        crate::Address::new(self.network.prefix(), *address)
    }
}

/// Finds and claims the payment that a request without a key should resume. That is the equal open
/// payment with the lowest seq that has no key and that no other call is sending. Returns `None` if
/// there is no such payment, or if the request has a key or explicitly asks to pay `again`.
///
/// Fails with [`SendError::Equal`] if the request names another seq, because that would make a
/// second payment.
pub fn earlier(journal: &Journal, request: &Request) -> Result<Option<Entry>> {
    if request.again || request.idempotency_key.is_some() {
        return Ok(None);
    }
    let mut equal = journal.open_entries()?;
    equal.retain(|entry| entry.key.is_none() && request.is_for(entry));
    if equal.iter().any(|entry| Some(entry.seq()) == request.seq) {
        equal.retain(|entry| Some(entry.seq()) == request.seq);
    }
    for entry in equal {
        if journal.claim(entry.seq())? {
            return match request.seq.filter(|asked| *asked != entry.seq()) {
                Some(asked) => Err(SendError::Equal { asked, seq: entry.seq(), id: entry.id() }),
                None => Ok(Some(entry)),
            };
        }
    }
    Ok(None)
}

/// Lowers the wanted stage to at most `final` if the payee is an object. For such a payment,
/// waiting for a later stage means waiting for the object's reply, which `await_object_reply` does
/// afterwards.
fn cap_stage_for_object(payee: &Address, patience: Patience) -> Patience {
    if payee.is_object() {
        Patience { wait: patience.wait.min(Progress::Final), ..patience }
    } else {
        patience
    }
}

/// Marks each successful outcome with whether an earlier call signed its payment (`resumed`). The
/// list of earlier payments that were `resent` goes into the first successful outcome only, so that
/// it is reported once.
fn annotate_outcomes(
    mut outcomes: Vec<Outcome>,
    resumed: bool,
    mut resent: Vec<(Seq, PaymentId, State)>,
) -> Vec<Outcome> {
    for sent in outcomes.iter_mut().filter_map(|(_, sent)| sent.as_mut().ok()) {
        (sent.resumed, sent.resent) = (resumed, std::mem::take(&mut resent));
    }
    outcomes
}

/// Returns an `Unfinished` outcome for each of the recorded payments that `error` prevents from
/// being sent.
fn unfinished_outcomes(entries: Vec<Entry>, error: &SendError) -> Vec<Outcome> {
    entries.into_iter().map(|entry| (entry.clone(), Err(error.to_unfinished(&entry)))).collect()
}

/// Runs a blocking disk write on another thread, so that it does not hold up other tasks.
async fn off_thread<T: Send + 'static>(
    write: impl FnOnce() -> std::result::Result<T, JournalError> + Send + 'static,
) -> std::result::Result<T, JournalError> {
    let stopped = |error| {
        Err(JournalError::File { path: "the journal".into(), source: std::io::Error::other(error) })
    };
    tokio::task::spawn_blocking(write).await.unwrap_or_else(stopped)
}
