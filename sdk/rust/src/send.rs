//! The rules for payments: choose a seq, sign, store the payment, and send the same bytes until it has reached the wanted stage.
//!
//! Applications use [`Wallet`](crate::Wallet). This module is for tools that need more control, such as `smt-node wallet`.
//!
//! 1. A request with an idempotency key continues the payment that has this key. One without continues an equal payment without a key,
//!    if no caller has received its outcome and no other call is sending it: the wallet may have crashed.
//! 2. Otherwise, under the account's lock: send earlier payments again, in seq order, until each is paid or dead.
//! 3. If the request has a key, search the account's earlier seqs for it, and continue the payment that another device has made. A dead
//!    payment does not use up its key, so the request starts over: the key may be paid at another seq.
//! 4. Sign the new payment and [record](LockedJournal::record) it before it leaves the process. Then release the lock.
//! 5. Send the payment as often as needed until the deadline. Only a receipt verified against the genesis makes it paid.
//! 6. If the payee is an object and the caller wants a stage after `final`, wait for the object's reply and verify its receipt too.
//!
//! **Trust.** A lying endpoint could claim that a payment is void, or that its seq went to another one, so that the user pays again. It
//! could also name a next seq that is too high, so that a signed payment stays behind and can be used later. So both count only if the
//! committee of the payer's shard has signed a state that proves them.

mod delivery;
mod outcome;
mod reply;
mod search;

pub use crate::endpoint::Progress;
pub use outcome::{IDEMPOTENCY_PERIOD, Patience, Request, SendError, Sent, Waits};
pub use reply::await_reply;

use crate::endpoint::{Endpoint, Query};
use crate::error::field;
use crate::journal::{Entry, Journal, JournalError, LockedJournal, Plan, PlanError, State, plan};
use crate::network::NextSeq;
use crate::signer::Checked;
use crate::{Error, Network, Signer};
use outcome::Backoff;
use smt_types::payment::FormError;
use smt_types::{Address, Amount, Bounded, Payment, PaymentId, Seq, SignedPayment, Slot};
use std::collections::BTreeMap;

/// Most payments by which an endpoint's balance is corrected. It bounds the work that an endpoint can cause.
const UNAPPLIED_MAX: usize = 1_000;

type Result<T> = std::result::Result<T, SendError>;

/// One call's work on an account's payments.
///
/// Once the caller has received an outcome, which is a [`Sent`] or a [settled](SendError::settled) error, it must call [`Journal::reported`].
pub struct Sender<'a> {
    /// Where to send payments.
    pub endpoint: &'a dyn Endpoint,
    /// The network.
    pub network: &'a Network,
    /// The account's journal.
    pub journal: Journal,
    /// Called with seq and id of each payment that another call has left behind, before it is sent again.
    pub on_resend: &'a (dyn Fn(Seq, PaymentId) + Sync),
}

/// An endpoint's data about an account.
struct Said {
    next: Seq,
    balance: Amount,
}

impl Sender<'_> {
    /// Sends a payment as described in the module's head. [`SendError::payment`] tells whether something was signed.
    pub async fn send(&self, signer: &dyn Signer, request: &Request, patience: Patience) -> Result<Sent> {
        let signer = Checked::new(signer);
        request.check(&signer.public().map_err(SendError::Signer)?.address())?;
        loop {
            match self.send_once(&signer, request, patience).await {
                Err(SendError::Dead { seq, .. }) if request.idempotency_key.is_some() && request.seq.is_none() => {
                    self.journal.reported(seq)?;
                }
                sent => return sent,
            }
        }
    }

    /// Continues or signs one payment for a request.
    async fn send_once(&self, signer: &Checked, request: &Request, patience: Patience) -> Result<Sent> {
        // A repeated request does not wait for the lock, which a new payment may hold until its deadline.
        if let Some(entry) = self.keyed(request)? {
            return self.resume(&entry, patience).await;
        }
        loop {
            let lock = self.journal.lock(patience.deadline).await?;
            let Some(entry) =
                self.keyed(request)?.map_or_else(|| earlier(&self.journal, request), |own| Ok(Some(own)))?
            else {
                return self.pay(lock, signer, request, patience).await;
            };
            drop(lock);
            if entry.key.is_some() || !self.journal.note(entry.seq())?.is_accepted {
                return self.resume(&entry, patience).await;
            }
            // The user has learned that this payment is on its way. Once it is paid, the request is for another one.
            self.resume(&entry, Patience { wait: Progress::Final, ..patience }).await?;
            self.journal.reported(entry.seq())?;
        }
    }

    /// Records and sends a payment that was signed earlier, here or elsewhere.
    pub async fn submit(&self, signed: &SignedPayment, patience: Patience) -> Result<Sent> {
        let lock = self.journal.lock(patience.deadline).await?;
        if self.journal.entry(signed.payment.seq)?.is_none() {
            self.journal.mark_imported(signed.payment.seq)?;
        }
        let entry = self.record(lock, Entry { signed: signed.clone(), key: None }).await?;
        // Another call may be sending it too, which is harmless.
        self.journal.claim(entry.seq())?;
        self.push(&entry, patience).await.map_err(|error| error.concerning(&entry))
    }

    /// Sends the open payments, and returns them with their outcomes, in seq order. One without an idempotency key is left out while
    /// another call is sending it. The outcome of a payment to an object includes the object's reply.
    pub async fn finish(&self, patience: Patience) -> Result<Vec<(Entry, Result<Sent>)>> {
        let mut claimed = Vec::new();
        for entry in self.journal.open_entries()? {
            if self.journal.claim(entry.seq())? || entry.key.is_some() {
                claimed.push(entry);
            }
        }
        // Together, so that one whose outcome no node knows does not take the others' time.
        let finished = claimed.into_iter().map(|entry| async move {
            let wait = if entry.signed.payment.payee.is_object() { Progress::Credited } else { patience.wait };
            let sent = self.push(&entry, Patience { wait, ..patience }).await.map_err(|error| error.concerning(&entry));
            (entry, sent.map(|sent| Sent { resumed: true, ..sent }))
        });
        Ok(futures::future::join_all(finished).await)
    }

    /// The payment with the request's idempotency key.
    fn keyed(&self, request: &Request) -> Result<Option<Entry>> {
        let Some(key) = &request.idempotency_key else { return Ok(None) };
        match self.journal.by_key(key)? {
            Some(entry) => request.accept(entry).map(Some),
            None => {
                // What is still open under this key is dead, and the request replaces it.
                let open = self.journal.open_entries()?;
                for entry in open.iter().filter(|entry| entry.key.as_ref() == Some(key)) {
                    if self.journal.state(entry.seq())? == State::Dead {
                        self.journal.reported(entry.seq())?;
                    }
                }
                Ok(None)
            }
        }
    }

    /// Continues a payment that another device has made, and records it with its verified receipt.
    async fn adopt(&self, lock: LockedJournal, entry: Entry, receipt: &[u8], patience: Patience) -> Result<Sent> {
        // If this journal has lost that seq to the payment, it has no place for it. A later request finds it by searching again.
        let is_free = self.journal.entry(entry.seq())?.is_none();
        let lock = if is_free { lock } else { self.journal.scratch().lock(patience.deadline).await? };
        let sender = Sender { journal: lock.journal(), ..*self };
        let entry = sender.record(lock, entry).await?;
        let sent = async {
            sender.journal.secure(&entry)?;
            sender.journal.finish(entry.seq(), receipt)?;
            Ok(Sent { resumed: true, ..sender.push(&entry, patience).await? })
        };
        sent.await.map_err(|error: SendError| error.concerning(&entry))
    }

    /// Continues a payment that an earlier call has signed.
    async fn resume(&self, entry: &Entry, patience: Patience) -> Result<Sent> {
        let sent = async {
            self.journal.claim(entry.seq())?;
            let resent = self.clear(self.before(entry).await?, patience).await?;
            Ok(Sent { resumed: true, resent, ..self.push(entry, patience).await? })
        };
        sent.await.map_err(|error: SendError| error.concerning(entry))
    }

    /// The recorded payments that this one may still be waiting for.
    async fn before(&self, entry: &Entry) -> Result<Vec<Seq>> {
        let recent = self.journal.recent()?;
        let settled = recent.iter().rev().find(|(_, state)| **state != State::Signed).map(|(seq, _)| *seq);
        let mut before: Vec<_> = recent.into_keys().filter(|seq| Some(*seq) > settled && *seq < entry.seq()).collect();
        if !before.is_empty()
            && let Some(next) = self.shown_next(&entry.signed.payment.payer.address()).await
        {
            before.retain(|seq| *seq >= next.seq);
        }
        Ok(before)
    }

    /// Signs a new payment and sends it.
    async fn pay(&self, lock: LockedJournal, signer: &Checked, request: &Request, patience: Patience) -> Result<Sent> {
        let public = signer.public().map_err(SendError::Signer)?;
        let payer = public.address();
        let (plan, account) = self.choose_seq(&payer, request.seq, &self.journal.recent()?, patience).await?;
        let has_cleared = !plan.resend.is_empty();
        let resent = self.clear(plan.resend, patience).await?;
        let key = request.idempotency_key.as_deref();
        let nonce = key.map_or_else(|| u64::from_le_bytes(crate::key::random()), |key| search::nonce(&public, key));
        if key.is_some() && !request.idempotency_period.is_zero() {
            // Boxed, because the caller's future would grow by those of a search and a delivery.
            let search =
                Box::pin(self.search(Slot { payer, seq: plan.sign_at }, nonce, request.idempotency_period, patience));
            if let Some((signed, receipt)) = search.await? {
                let entry = request.accept(Entry { signed, key: request.idempotency_key.clone() })?;
                return Ok(Sent { resent, ..Box::pin(self.adopt(lock, entry, &receipt, patience)).await? });
            }
        }
        let account = if has_cleared { self.account(&payer, patience).await? } else { account };
        let (balance, amount, fee) =
            (self.balance(&account, plan.sign_at)?, request.amount, Amount(self.network.fee()));
        if balance.after_paying(amount, fee).is_none() {
            let message = format!("the account has {balance}, the payment needs {amount} and a fee of {fee}");
            return Err(SendError::Refused { kind: "insufficient_funds", message });
        }
        let payment = Payment {
            network: self.network.genesis().network,
            payer: public,
            seq: plan.sign_at,
            payee: request.payee,
            amount,
            memo: Bounded::new(request.memo.clone()).map_err(|memo| FormError::MemoTooLong(memo.len()))?,
            nonce,
        };
        let signature = tokio::time::timeout_at(patience.deadline, signer.sign(payment.id().0)).await;
        let signature = signature.unwrap_or_else(|_| Err(Error::passing("timeout", "the signer has not answered")));
        let signed = SignedPayment { payment, signature: signature.map_err(SendError::Signer)? };
        let entry = self.record(lock, Entry { signed, key: request.idempotency_key.clone() }).await?;
        let sent = self.push(&entry, patience).await.map_err(|error| error.concerning(&entry))?;
        Ok(Sent { resent, ..sent })
    }

    /// The endpoint's balance, less this wallet's payments below `sign_at` that it has not applied yet. A payment that the account cannot
    /// afford would block all later ones.
    fn balance(&self, said: &Said, sign_at: Seq) -> Result<Amount> {
        let mut balance = said.balance;
        for seq in (said.next.0..sign_at.0).rev().take(UNAPPLIED_MAX).map(Seq) {
            if self.journal.state(seq)? == State::Paid
                && let Some(entry) = self.journal.entry(seq)?
            {
                let left = balance.after_paying(entry.signed.payment.amount, Amount(self.network.fee()));
                balance = left.unwrap_or(Amount(0));
            }
        }
        Ok(balance)
    }

    /// Records a payment, and releases the lock. If the call is cancelled, both still happen in this order.
    async fn record(&self, lock: LockedJournal, entry: Entry) -> Result<Entry> {
        let wanted = entry.clone();
        off_thread(move || lock.record(entry)).await.map_err(|error| match self.journal.entry(wanted.seq()) {
            // The write has failed half-way, so a later call may send the payment.
            Ok(Some(held)) if held == wanted => SendError::from(error).concerning(&wanted),
            _ => error.into(),
        })
    }

    /// Chooses the seq to sign, and returns the endpoint's data about the account. If this wallet's own payments do not explain the
    /// endpoint's next seq, a signed state must confirm it. That takes an epoch if the key was just used elsewhere.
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
                Ok(Plan { resend, sign_at }) => (*sign_at, resend.iter().any(|seq| *seq < said.next)),
                Err(PlanError::Gap { missing, .. }) => (*missing, false),
                Err(error) => return Err((*error).into()),
            };
            // The earlier payment may be settled already. One query is enough, since sending it again is harmless.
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

    async fn account(&self, payer: &Address, patience: Patience) -> Result<Said> {
        let mut backoff = Backoff::new(patience);
        loop {
            let said = self.endpoint.ask(Query::Account(self.show(payer))).await.and_then(|account| {
                let (next, balance) = (Seq(field(&account, "next_seq")?), Amount(field(&account, "balance")?));
                Ok(Said { next, balance })
            });
            let Err(error) = said else { return said.map_err(SendError::Call) };
            if error.is(&["unknown_account"]) {
                let message = format!("{} has never received a payment and has nothing to spend", self.show(payer));
                return Err(SendError::Refused { kind: "unknown_account", message });
            }
            if !self.endpoint.fail_over() || error.is(&["wrong_network"]) || !backoff.pause().await {
                return Err(SendError::Call(error));
            }
        }
    }

    /// Sends recorded payments again until each is paid or dead. Returns those that other calls had left behind.
    async fn clear(&self, seqs: Vec<Seq>, patience: Patience) -> Result<Vec<(Seq, PaymentId, State)>> {
        let mut resent = Vec::new();
        for seq in seqs {
            let Some(entry) = self.journal.entry(seq)? else { continue };
            let (id, is_left_over) = (entry.id(), self.journal.is_left_over(seq)?);
            if is_left_over {
                (self.on_resend)(seq, id);
            }
            let state = match self.push(&entry, Patience { wait: Progress::Final, ..patience }).await {
                Ok(_) => State::Paid,
                Err(SendError::Dead { .. }) => State::Dead,
                Err(cause) => return Err(SendError::InTheWay { seq, id, cause: Box::new(cause) }),
            };
            resent.extend(is_left_over.then_some((seq, id, state)));
        }
        Ok(resent)
    }

    fn show(&self, address: &Address) -> crate::Address {
        crate::Address::new(self.network.prefix(), *address)
    }
}

/// The lowest open payment without an idempotency key that equals `request` and that no other call is sending. This call claims it.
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

/// Runs a write, which waits for the disk, without holding up other tasks.
async fn off_thread<T: Send + 'static>(
    write: impl FnOnce() -> std::result::Result<T, JournalError> + Send + 'static,
) -> std::result::Result<T, JournalError> {
    let stopped = |error| Err(JournalError::File { path: "the journal".into(), source: std::io::Error::other(error) });
    tokio::task::spawn_blocking(write).await.unwrap_or_else(stopped)
}
