//! The rules for payments: choose a seq, sign, store the payment, and send the same bytes until it
//! has reached the wanted stage.
//!
//! Applications use [`Wallet`](crate::Wallet). This module is for tools that need more control,
//! such as `smt-node wallet`.
//!
//! 1. A request with an idempotency key continues the payment that has this key. One without
//!    continues an equal payment without a key, if no caller has received its outcome and no other
//!    call is sending it: the wallet may have crashed.
//! 2. Otherwise, under the account's lock: send earlier payments again, in seq order, until each is
//!    paid or dead.
//! 3. If the request has a key, search the account's earlier seqs for it, and continue the payment
//!    that another device has made. A dead payment does not use up its key, so the request starts
//!    over: the key may be paid at another seq.
//! 4. Sign the new payment and [record](LockedJournal::record) it before it leaves the process.
//!    Then release the lock.
//! 5. Send the payment as often as needed until the deadline. Only a receipt verified against the
//!    genesis makes it paid.
//! 6. If the payee is an object and the caller wants a stage after `final`, wait for the object's
//!    reply and verify its receipt too.
//!
//! Several requests with keys go through these steps together, as a *run*: their payments get
//! consecutive seqs, one search, one record and one submission. A single payment is a run of one.
//! An endpoint can name an old seq, which hides later payments from the search. Then a run of one
//! loses its seq, but the end of a longer one would be paid. So a longer one is signed only after a
//! payment that this call has signed is final, and only directly after a paid seq of this journal.
//! That payment's receipt may be old, because a key determines its nonce. So the run also needs a
//! recent account proof whose next seq is not above the run's first. Until then, payments go one at
//! a time.
//!
//! **Trust.** A lying endpoint could claim that a payment is void, or that its seq went to another
//! one, so that the user pays again. It could also name a next seq that is too high, so that a
//! signed payment stays behind and can be used later. So both count only if the committee of the
//! payer's shard has signed a state that proves them.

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

/// Most payments by which an endpoint's balance is corrected. It bounds the work that an endpoint
/// can cause.
const UNAPPLIED_MAX: usize = 1_000;

/// An account proof allows a run until it is this old, plus two epochs.
const PROOF_AGE_MAX: Duration = Duration::from_secs(60);

/// Longest wait for that proof. A node waits as long for a cut that is executing.
const PROOF_WAIT_MAX: Duration = Duration::from_secs(2);

type Result<T> = std::result::Result<T, SendError>;

/// A payment and what became of it.
type Outcome = (Entry, Result<Sent>);

/// What became of some requests.
#[derive(Default)]
pub(crate) struct Run {
    /// By their idempotency keys. A request without a payment has none.
    pub(crate) outcomes: BTreeMap<Option<String>, Result<Sent>>,
    /// Whether a payment was signed for them in this call.
    pub(crate) has_signed: bool,
    /// Whether a payment that was signed for them is final, and no seq has gone to another journal
    /// or become void since.
    is_current: bool,
}

/// What is known once new payments can be signed.
struct Prepared {
    sign_at: Seq,
    resent: Vec<(Seq, PaymentId, State)>,
    /// The payments that other devices have made for some of the requests, with their verified
    /// receipts.
    found: Vec<(Entry, Vec<u8>)>,
}

/// One call's work on an account's payments.
///
/// Once the caller has received an outcome, which is a [`Sent`] or a [settled](SendError::settled)
/// error, it must call [`Journal::reported`].
pub struct Sender<'a> {
    /// Where to send payments.
    pub endpoint: &'a dyn Endpoint,
    /// The network.
    pub network: &'a Network,
    /// The account's journal.
    pub journal: Journal,
    /// Called with seq and id of each payment that another call has left behind, before it is sent
    /// again.
    pub on_resend: &'a (dyn Fn(Seq, PaymentId) + Sync),
}

/// An endpoint's data about an account.
struct Said {
    next: Seq,
    balance: Amount,
}

impl Sender<'_> {
    /// Sends a payment as described in the module's head. [`SendError::payment`] tells whether
    /// something was signed.
    pub async fn send(
        &self,
        signer: &dyn Signer,
        request: &Request,
        patience: Patience,
    ) -> Result<Sent> {
        let (signer, mut run) = (Checked::new(signer), Run::default());
        request.check(&signer.public().map_err(SendError::Signer)?.address())?;
        let first = until_reply(&request.payee, patience);
        Box::pin(self.send_run(&signer, slice::from_ref(request), first, &mut run)).await?;
        let (_, sent) = run
            .outcomes
            .pop_first()
            .expect("a run that has ended well has an outcome for each request");
        if first.wait == patience.wait { sent } else { self.answered(sent, patience).await }
    }

    /// Sends the payments of at most [`RUN_MAX`] checked requests. If there are several, they have
    /// different keys and the same period. An error concerns those that have no outcome in `run`,
    /// and for which nothing was signed that can be paid.
    pub(crate) async fn send_run(
        &self,
        signer: &Checked,
        requests: &[Request],
        patience: Patience,
        run: &mut Run,
    ) -> Result<()> {
        let mut left: Vec<_> = requests.iter().collect();
        while let Some(first) = left.first() {
            let (starts_over, mut dead) =
                (first.idempotency_key.is_some() && first.seq.is_none(), Vec::new());
            for (entry, sent) in Box::pin(self.send_some(signer, &left, patience, run)).await? {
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

    /// Fails as a run would before it signs, but for any number of requests with keys. It signs
    /// nothing.
    pub(crate) async fn check_all(
        &self,
        signer: &Checked,
        requests: &[Request],
        patience: Patience,
    ) -> Result<()> {
        let (_lock, mut new) =
            (self.journal.lock(patience.deadline).await?, requests.iter().collect::<Vec<_>>());
        let known: BTreeSet<_> = self.keyed(&new)?.into_iter().map(|entry| entry.key).collect();
        new.retain(|request| !known.contains(&request.idempotency_key));
        if new.is_empty() { Ok(()) } else { self.prepare(signer, &new, patience).await.map(drop) }
    }

    /// Continues the payments that exist for some of the requests, or else signs one for each.
    async fn send_some(
        &self,
        signer: &Checked,
        requests: &[&Request],
        patience: Patience,
        run: &mut Run,
    ) -> Result<Vec<Outcome>> {
        // A repeated request does not wait for the lock, which a new payment may hold until its
        // deadline.
        let mut known = self.keyed(requests)?;
        while known.is_empty() {
            let lock = self.journal.lock(patience.deadline).await?;
            known = self.keyed(requests)?;
            known.extend(earlier(&self.journal, requests[0])?);
            let Some(entry) = known.first() else {
                return self.pay(lock, signer, requests, patience, run).await;
            };
            drop(lock);
            // The user has learned that this payment is on its way. Once it is paid, the request is
            // for another one.
            if entry.key.is_none() && self.journal.note(entry.seq())?.is_accepted {
                let (seq, accepted) = (entry.seq(), std::mem::take(&mut known));
                let outcomes =
                    self.resume(accepted, Patience { wait: Progress::Final, ..patience }).await;
                outcomes.into_iter().try_for_each(|(_, sent)| sent.map(drop))?;
                self.journal.reported(seq)?;
            }
        }
        Ok(self.resume(known, patience).await)
    }

    /// Records and sends a payment that was signed earlier, here or elsewhere.
    pub async fn submit(&self, signed: &SignedPayment, patience: Patience) -> Result<Sent> {
        let (lock, seq) = (self.journal.lock(patience.deadline).await?, signed.payment.seq);
        if self.journal.entry(seq)?.is_none() {
            self.journal.mark_imported(seq)?;
        }
        // Another call may be sending it too, which is harmless.
        self.journal.claim(seq)?;
        let (entry, first) = (
            Entry { signed: signed.clone(), key: None },
            until_reply(&signed.payment.payee, patience),
        );
        let (_, sent) = self.record(lock, vec![entry], Vec::new(), first).await?.remove(0);
        if first.wait == patience.wait { sent } else { self.answered(sent, patience).await }
    }

    /// Sends the open payments, and returns them with their outcomes, in seq order. One without an
    /// idempotency key is left out while another call is sending it. The outcome of a payment to an
    /// object includes the object's reply.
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
        // Together, so that one whose outcome or reply no node knows does not take the others'
        // time.
        let finished = [unsettled, settled].map(|entries| async move {
            let delivered =
                self.deliver(entries, Patience { wait: Progress::Final, ..patience }).await;
            let answered =
                |(entry, sent)| async move { (entry, self.answered(sent, patience).await) };
            join_all(delivered.into_iter().map(answered)).await
        });
        let mut outcomes: Vec<Outcome> = join_all(finished).await.into_iter().flatten().collect();
        outcomes.sort_by_key(|(entry, _)| entry.seq());
        Ok(marked(outcomes, true, Vec::new()))
    }

    /// The payments that have the idempotency keys of some of the requests.
    fn keyed(&self, requests: &[&Request]) -> Result<Vec<Entry>> {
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
        // What is dead and still open under these keys is replaced by the requests.
        let mut dead = Vec::new();
        for (seq, _) in
            self.journal.recent()?.into_iter().filter(|(_, state)| *state == State::Dead)
        {
            dead.extend(self.journal.entry(seq)?.as_ref().and_then(request_of).map(|_| seq));
        }
        self.journal.close(&dead)?;
        Ok(known)
    }

    /// Continues payments that another device has made, and records them with their verified
    /// receipts.
    async fn adopt(
        &self,
        lock: LockedJournal,
        found: Vec<(Entry, Vec<u8>)>,
        patience: Patience,
    ) -> Result<Vec<Outcome>> {
        // If this journal has lost a seq to such a payment, it has no place for it. A later request
        // finds it by searching again.
        let (mut free, mut lost) = (Vec::new(), Vec::new());
        for (entry, receipt) in found {
            let seq = entry.seq();
            if self.journal.entry(seq)?.is_none() { &mut free } else { &mut lost }
                .push((entry, (seq, receipt)));
        }
        let lock = if free.is_empty() {
            self.journal.scratch().lock(patience.deadline).await?
        } else {
            lock
        };
        let (entries, receipts) = if free.is_empty() { lost } else { free }.into_iter().unzip();
        Sender { journal: lock.journal(), ..*self }.record(lock, entries, receipts, patience).await
    }

    /// Continues payments that an earlier call has signed.
    async fn resume(&self, mut entries: Vec<Entry>, patience: Patience) -> Vec<Outcome> {
        entries.sort_by_key(Entry::seq);
        let cleared = async {
            let Some(last) = entries.last() else { return Ok(Vec::new()) };
            self.journal.claim(last.seq())?;
            let mut before = self.before(last).await?;
            // If all of them are among the entries, they are sent with those.
            if before.iter().all(|seq| entries.binary_search_by_key(seq, Entry::seq).is_ok()) {
                before.clear();
            }
            self.clear(before, patience).await
        };
        match cleared.await {
            Ok(resent) => marked(self.deliver(entries, patience).await, true, resent),
            Err(error) => held_up(entries, &error),
        }
    }

    /// The recorded payments that this one may still be waiting for.
    async fn before(&self, entry: &Entry) -> Result<Vec<Seq>> {
        let recent = self.journal.recent()?;
        let settled =
            recent.iter().rev().find(|(_, state)| **state != State::Signed).map(|(seq, _)| *seq);
        let mut before: Vec<_> =
            recent.into_keys().filter(|seq| Some(*seq) > settled && *seq < entry.seq()).collect();
        if !before.is_empty()
            && let Some(next) = self.shown_next(&entry.signed.payment.payer.address()).await
        {
            before.retain(|seq| *seq >= next.seq);
        }
        Ok(before)
    }

    /// Signs and sends a new payment for the first request, or for each if a run is safe, unless
    /// another device has made some.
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
            return Ok(marked(self.adopt(lock, found, patience).await?, true, resent));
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
                nonce: key.map_or_else(
                    || u64::from_le_bytes(crate::key::random()),
                    |key| search::nonce(&public, key),
                ),
            });
        }
        let ids: Vec<_> = payments.iter().map(|payment| payment.id().0).collect();
        let signatures = tokio::time::timeout_at(patience.deadline, signer.sign_all(&ids)).await;
        let signatures = signatures
            .unwrap_or_else(|_| Err(Error::passing("timeout", "the signer has not answered")));
        let signed = payments.into_iter().zip(signatures.map_err(SendError::Signer)?).zip(requests);
        let entries = signed.map(|((payment, signature), request)| Entry {
            signed: SignedPayment { payment, signature },
            key: request.idempotency_key.clone(),
        });
        let outcomes = self.record(lock, entries.collect(), Vec::new(), patience).await?;
        // `send_run` clears `is_current` again unless all of them are final.
        (run.has_signed, run.is_current) = (true, true);
        Ok(marked(outcomes, false, resent))
    }

    /// Does what comes before signing, under the lock: chooses the first seq, finishes earlier
    /// payments, searches for the requests' keys, and checks that the account can afford all those
    /// that it does not find.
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
        let (sign_at, has_cleared) = (plan.sign_at, !plan.resend.is_empty());
        let resent = self.clear(plan.resend, patience).await?;
        self.check_ancestors(requests, sign_at)?;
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
                    found.push((
                        request.accept(Entry { signed, key: request.idempotency_key.clone() })?,
                        receipt,
                    ));
                }
                None => (count, amount) = (count + 1, amount + u128::from(request.amount.0)),
            }
        }
        if count > 0 {
            let account = if has_cleared { self.account(&payer, patience).await? } else { account };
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

    /// The endpoint's balance, less this wallet's payments below `sign_at` that it has not applied
    /// yet. A payment that the account cannot afford would block all later ones.
    fn balance(&self, said: &Said, sign_at: Seq) -> Result<Amount> {
        let mut balance = said.balance;
        for seq in (said.next.0..sign_at.0).rev().take(UNAPPLIED_MAX).map(Seq) {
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

    /// Records payments with the receipts that some have, releases the lock, and delivers them. If
    /// the call is cancelled, the first two still happen in this order.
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
                journal.secure(&held).and_then(|()| journal.finish(&receipts))?;
            }
            Ok(held)
        };
        let is_held = |entry: &Entry| {
            self.journal.entry(entry.seq()).is_ok_and(|held| held.as_ref() == Some(entry))
        };
        match off_thread(write).await {
            Ok(held) => Ok(self.deliver(held, patience).await),
            // The write has failed half-way, so a later call may send the payments.
            Err(error) if entries.iter().any(is_held) => Ok(held_up(entries, &error.into())),
            Err(error) => Err(error.into()),
        }
    }

    /// Chooses the seq to sign, and returns the endpoint's data about the account. If this wallet's
    /// own payments do not explain the endpoint's next seq, a signed state must confirm it. That
    /// takes an epoch if the key was just used elsewhere.
    async fn choose_seq(
        &self,
        payer: &Address,
        asked: Option<Seq>,
        held: &BTreeMap<Seq, State>,
        patience: Patience,
    ) -> Result<(Plan, Said)> {
        let (mut shown, mut backoff) = (None, Backoff::new(patience));
        loop {
            let said = self.account(payer, patience).await?;
            let plan = plan(shown.unwrap_or_default(), asked, held);
            let (sign_at, is_blocked) = match &plan {
                Ok(Plan { resend, sign_at }) => {
                    (*sign_at, resend.iter().any(|seq| *seq < said.next))
                }
                Err(PlanError::Gap { missing, .. }) => (*missing, false),
                Err(error) => return Err((*error).into()),
            };
            // The earlier payment may be settled already. One query is enough, since sending it
            // again is harmless.
            if said.next <= sign_at && (!is_blocked || shown.is_some()) {
                return Ok((plan?, said));
            }
            let known = self.shown_next(payer).await.map_or(Seq(0), |next| next.seq);
            shown = shown.max(Some(known));
            if known < said.next && said.next > sign_at {
                self.endpoint.fail_over();
                if !backoff.pause().await {
                    return Err(SendError::NextSeq { said: said.next, shown: known });
                }
            }
        }
    }

    /// The account's next seq in a state signed by its committee.
    async fn shown_next(&self, payer: &Address) -> Option<NextSeq> {
        let reply = self.endpoint.ask(Query::Proof(self.show(payer))).await.ok()?;
        self.network.next_seq(self.endpoint, payer, &reply).await.ok()
    }

    /// Whether the endpoint proves that `seq` was unused a short time ago, by this device's clock.
    /// It makes one attempt.
    async fn is_recently_unused(&self, payer: &Address, seq: Seq) -> bool {
        let Ok(Some(next)) = tokio::time::timeout(PROOF_WAIT_MAX, self.shown_next(payer)).await
        else {
            return false;
        };
        let epochs =
            Duration::from_millis(self.network.genesis().epoch_ms.into()).saturating_mul(2);
        let age = Duration::from_micros(now_us().saturating_sub(next.time_us));
        next.seq <= seq && age <= PROOF_AGE_MAX.saturating_add(epochs)
    }

    async fn account(&self, payer: &Address, patience: Patience) -> Result<Said> {
        let mut backoff = Backoff::new(patience);
        loop {
            let said =
                self.endpoint.ask(Query::Account(self.show(payer))).await.and_then(|account| {
                    let (next, balance) =
                        (Seq(field(&account, "next_seq")?), Amount(field(&account, "balance")?));
                    Ok(Said { next, balance })
                });
            let Err(error) = said else { return said.map_err(SendError::Call) };
            if error.is(&["unknown_account"]) {
                let message = format!(
                    "{} has never received a payment and has nothing to spend",
                    self.show(payer)
                );
                return Err(SendError::Refused { kind: "unknown_account", message });
            }
            if !self.endpoint.fail_over() || error.is(&["wrong_network"]) || !backoff.pause().await
            {
                return Err(SendError::Call(error));
            }
        }
    }

    /// Sends recorded payments again until each is paid or dead. Returns those that other calls had
    /// left behind.
    async fn clear(
        &self,
        seqs: Vec<Seq>,
        patience: Patience,
    ) -> Result<Vec<(Seq, PaymentId, State)>> {
        let (mut entries, mut left_over, mut resent) = (Vec::new(), BTreeSet::new(), Vec::new());
        for seq in seqs {
            let Some(entry) = self.journal.entry(seq)? else { continue };
            if self.journal.is_left_over(seq)? {
                (self.on_resend)(seq, entry.id());
                left_over.insert(seq);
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
            resent.extend(left_over.contains(&seq).then_some((seq, id, state)));
        }
        Ok(resent)
    }

    fn show(&self, address: &Address) -> crate::Address {
        crate::Address::new(self.network.prefix(), *address)
    }
}

/// The lowest open payment without an idempotency key that equals `request` and that no other call
/// is sending. This call claims it.
///
/// Fails with [`SendError::Equal`] if the request names another seq: it would be a second payment.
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

/// How far to deliver a payment. At an object, every stage after `final` is the object's reply, for
/// which the sender waits afterwards.
fn until_reply(payee: &Address, patience: Patience) -> Patience {
    if payee.is_object() {
        Patience { wait: patience.wait.min(Progress::Final), ..patience }
    } else {
        patience
    }
}

/// Notes whether an earlier call has signed the payments. The first one also names what was sent
/// again before it.
fn marked(
    mut outcomes: Vec<Outcome>,
    resumed: bool,
    mut resent: Vec<(Seq, PaymentId, State)>,
) -> Vec<Outcome> {
    for sent in outcomes.iter_mut().filter_map(|(_, sent)| sent.as_mut().ok()) {
        (sent.resumed, sent.resent) = (resumed, std::mem::take(&mut resent));
    }
    outcomes
}

/// The outcomes of recorded payments that cannot be sent because of an error.
fn held_up(entries: Vec<Entry>, error: &SendError) -> Vec<Outcome> {
    entries.into_iter().map(|entry| (entry.clone(), Err(error.holding_up(&entry)))).collect()
}

/// Runs a write, which waits for the disk, without holding up other tasks.
async fn off_thread<T: Send + 'static>(
    write: impl FnOnce() -> std::result::Result<T, JournalError> + Send + 'static,
) -> std::result::Result<T, JournalError> {
    let stopped = |error| {
        Err(JournalError::File { path: "the journal".into(), source: std::io::Error::other(error) })
    };
    tokio::task::spawn_blocking(write).await.unwrap_or_else(stopped)
}
